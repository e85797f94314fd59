//! The requests of the containers `fetch` and `collect`. Each of them can be repeated.

use super::{Call, Port, Rejection, read_body};
use axum::{
    body::Body,
    extract::State,
    response::{IntoResponse as _, Response},
};
use futures_util::stream;
use http::{HeaderMap, header};
use jiff::Timestamp;
use opsdeck_code_fixes::{
    patch::{Patch, Refusal, check_paths},
    protocol::{ChangedFile, ClaimRequest, Holder, MAX_SUMMARY_BYTES, MAX_UPLOAD_BYTES, Upload},
    run::{Claim, Event},
    task,
};
use opsdeck_domain::{formats::text::visible, masking::cut};
use opsdeck_gitops::forge::Repository;
use opsdeck_resources::Typed as _;
use std::sync::Arc;

const MAX_CLAIM_BYTES: usize = 256;

/// Binds the run to a pod and to the newest commit. Returns the task.
pub(super) async fn claim(State(port): State<Arc<Port>>, headers: HeaderMap, body: Body) -> Result<String, Rejection> {
    let call = port.admit(&headers, Holder::Opsdeck, false).await?;
    let body = read_body(body, MAX_CLAIM_BYTES).await?;
    let ClaimRequest { pod } = serde_json::from_slice(&body).map_err(Rejection::invalid)?;
    if !call.stored.run.needs_pod() {
        call.require_working()?;
    }
    let (branch, commit) = call.port.runner.head(call.agent()?).await?;
    let claim = Claim {
        pod,
        branch,
        commit,
        at: Timestamp::now(),
    };
    call.change(|run| run.apply(Event::Claimed(claim.clone()), claim.at))
        .await?;
    Ok(task::of(&call.stored.run))
}

pub(super) async fn archive(State(port): State<Arc<Port>>, headers: HeaderMap) -> Result<Response, Rejection> {
    let call = port.admit(&headers, Holder::Opsdeck, true).await?;
    let (repository, commit) = call.repository().await?;
    let chunks = repository.archive(&commit).await?;
    let body = stream::try_unfold((chunks, call), async |(mut chunks, call)| {
        let chunk = chunks.next().await;
        // The pod sees only a broken connection, and a retry would not help.
        if let Err(opsdeck_outgoing::Error::TooLarge { limit, .. }) = &chunk {
            let reason = opsdeck_api::phrase!("The archive of the repository is larger than {} MiB.", limit >> 20);
            let failure = Event::failure(reason);
            let _ = call.change(|run| run.apply(failure.clone(), Timestamp::now())).await;
        }
        chunk.map(|chunk| Some((chunk?, (chunks, call))))
    });
    Ok(([(header::CONTENT_TYPE, "application/gzip")], Body::from_stream(body)).into_response())
}

/// Stores the result before the response. The first result stays.
pub(super) async fn take_result(
    State(port): State<Arc<Port>>,
    headers: HeaderMap,
    body: Body,
) -> Result<(), Rejection> {
    let call = port.admit(&headers, Holder::Opsdeck, true).await?;
    if call.stored.run.has_result() {
        return Ok(());
    }
    call.require_working()?;
    let body = read_body(body, MAX_UPLOAD_BYTES).await?;
    let Upload { summary, files } = serde_json::from_slice(&body).map_err(Rejection::invalid)?;
    let patch = call.patch(files).await?;
    let credentials = call.port.app.credentials(call.stored.object.namespace());
    let masked = call.port.compute(move || credentials.mask(visible(&summary).trim()));
    let mut summary = masked.await?;
    cut(&mut summary, MAX_SUMMARY_BYTES);
    let event = Event::Uploaded { summary, patch };
    call.change(|run| run.apply(event.clone(), Timestamp::now())).await
}

impl Call {
    /// Returns the repository and the commit of a working run.
    async fn repository(&self) -> Result<(Repository, String), Rejection> {
        self.require_working()?;
        let claim = self.stored.run.claim.as_ref();
        let claim = claim.ok_or_else(|| Rejection::invalid("no pod has claimed the run"))?;
        let repository = self.port.runner.repository(self.agent()?, &claim.branch).await?;
        Ok((repository, claim.commit.clone()))
    }

    async fn patch(&self, files: Vec<ChangedFile>) -> Result<Result<Option<Patch>, Refusal>, Rejection> {
        if let Err(refusal) = check_paths(&files, &self.agent()?.grant.paths) {
            return Ok(Err(refusal));
        }
        let (repository, commit) = self.repository().await?;
        let mut pairs = Vec::new();
        for file in files {
            let original = repository.original(&commit, &file.path).await?;
            pairs.push((file, original));
        }
        let credentials = self.port.app.credentials(self.stored.object.namespace());
        self.port.compute(move || Patch::new(&pairs, &credentials)).await
    }
}
