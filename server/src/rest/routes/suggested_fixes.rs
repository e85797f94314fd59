//! The fix that the finding of a model suggests.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{Single, fix::Fix};
use opsdeck_controllers::investigations::runs;
use opsdeck_domain::fixes::{FixSubject, Proposed};
use opsdeck_resources::{Issue, Typed as _};

/// Propose the fix that an investigation suggests
///
/// The caller counts as its proposer, and a person must approve it. It replaces the proposal that
/// waits. A repeated request returns the same fix, unless that is withdrawn, refused or expired.
#[utoipa::path(
    post,
    path = "/incidents/{name}/investigations/{run}/fix",
    responses((status = 200, body = Single<Fix>)),
)]
pub(crate) async fn propose_suggested_fix(
    Path((name, run)): Path<(String, String)>,
    request: ApiRequest,
) -> Result<Response, Error> {
    let issue = request.find_for_write::<Issue>(&name)?;
    let cipher = request.run_cipher().await?;
    let stored = runs(&issue, &request.snapshot(), &cipher)
        .into_iter()
        .find(|it| it.object.name() == run);
    let stored = stored.ok_or_else(|| Error::not_found("investigation not found; the incident lists its runs"))?;
    let confirm = |proposal: &Proposed| request.confirm_proposal(&FixSubject::Incident(&issue), &proposal.actions);
    request.fix_response(&request.fixes().review_suggestion(&issue, &stored, confirm).await?)
}
