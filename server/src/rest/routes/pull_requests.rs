//! Fixes of objects that come from Git: a pull request, or a patch to download.

use crate::rest::{Error, request::ApiRequest};
use axum::{
    extract::Path,
    response::{IntoResponse as _, Response},
};
use http::header;
use opsdeck_api::{Single, fix::Fix};

/// Open a pull request with a fix
///
/// Changes the values in the repository that is registered for the object. A repeated request
/// returns the same pull request.
#[utoipa::path(post, path = "/remediations/{name}/pull-request", responses((status = 200, body = Single<Fix>)))]
pub(crate) async fn open_pull_request(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let plan = request.find_fix(&name).await?;
    request.require_role_for_fix(&plan)?;
    // The task continues if the client disconnects, so that no pull request lacks its audit event.
    let opened = tokio::spawn(async move {
        let credentials = request.app.credentials(&plan.record.proposal.target.namespace);
        request.fix_response(&request.fixes().open_pull_request(plan, &credentials).await?)
    });
    opened.await.map_err(Error::internal)?
}

/// Download a fix as a patch
///
/// The first line is a comment with the kubectl command that applies the file.
#[utoipa::path(
    get,
    path = "/remediations/{name}/patch",
    responses((status = 200, body = String, content_type = "text/yaml")),
)]
pub(crate) async fn get_patch(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let plan = request.find_fix(&name).await?;
    let (file_name, text) = request.fixes().patch(&plan).await?;
    let headers = [
        (header::CONTENT_TYPE, "text/yaml".to_owned()),
        (header::CONTENT_DISPOSITION, format!("attachment; filename={file_name}")),
    ];
    Ok((headers, text).into_response())
}
