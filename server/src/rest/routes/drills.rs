//! Drills, and the votes on their runs.

use crate::rest::{Error, items::Items, listing::list_start, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{List, drill::DrillItem};
use opsdeck_domain::{
    access::audit::AuditAction,
    approvals::vote::NewVote,
    drills::{
        DrillRecord, EXPERIMENT_LABEL, approval, report,
        vote::{self, Refusal},
    },
    storage::object::is_managed,
};
use opsdeck_resources::{Address, ApprovalRequest, ChaosExperiment, ChaosState, Kind, Typed as _};
use opsdeck_store::{catalog::Row, writer::UpdateError};
use std::sync::Arc;

/// List drills
///
/// Returns the ChaosExperiments with the results of their last runs, running ones first.
/// `kind` is that of the target.
#[utoipa::path(get, path = "/drills", responses((status = 200, body = List<DrillItem>)))]
pub(crate) async fn list_drills(request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<ChaosExperiment>()?;
    let store = &request.app.fixes;
    store.load_key().await;
    let (snapshot, matches) = (request.snapshot(), request.params.object_filter());
    let all = snapshot.table::<ChaosExperiment>().iter();
    let found = all.filter(|row| matches(&row.object.spec.target.kind, row.namespace(), row.name()));
    let mut found = Vec::from_iter(found);
    found.sort_by_key(|row| (row.object.status.as_ref()).is_none_or(|status| status.state != ChaosState::Running));
    let (metadata, page) = request.params.page_of(found)?;
    let signer = store.control().map(|control| control.signer());
    let has_operator = request.app.controllers.report().operator_active;
    let items = Items::new(page, move |request, _, row: &Row<ChaosExperiment>| {
        let record = signer.as_ref().and_then(|it| DrillRecord::verified(&row.object, it));
        let why_off = request.app.fixes.drills.why_off(row.namespace());
        let why_off = if has_operator { None } else { why_off };
        request
            .to_json(&report::item(&row.object, record.as_ref(), why_off))
            .into()
    });
    Ok(items.into_list(&request, &snapshot, list_start("Drill", metadata, 0)))
}

/// Returns the experiment for which Opsdeck has created a request.
pub(super) fn experiment_of(request: &ApiRequest, approval: &ApprovalRequest) -> Option<Arc<ChaosExperiment>> {
    let name = approval.label(EXPERIMENT_LABEL).filter(|_| is_managed(approval))?;
    let address = Address::new(Kind::ChaosExperiment, approval.namespace(), name);
    request.snapshot().object(&address).cloned()
}

/// Stores a vote in the record of the experiment. The caller has the role for `shown`.
pub(super) async fn vote(
    request: &ApiRequest,
    experiment: Arc<ChaosExperiment>,
    shown: Arc<ApprovalRequest>,
    vote: NewVote,
) -> Result<Response, Error> {
    let signer = request.app.fixes.control().map(|control| control.signer());
    let signer = signer.ok_or_else(|| Error::unavailable("the signing key has not been read; try again"))?;
    let (key, read, writer) = (signer.clone(), shown.clone(), &request.app.writer);
    let fingerprint = request.caller.principal.fingerprint.clone();
    let rule = move |experiment: &ChaosExperiment, now| {
        vote::record(experiment, &read, &vote, fingerprint.as_deref(), &key, now)
    };
    let updated = writer.update(experiment, request.author(), AuditAction::ApprovalVoted, rule);
    let experiment = updated.await.map_err(|error| match error {
        UpdateError::Refused(Refusal::Vote(error)) => error.into(),
        UpdateError::Refused(refusal) => Error::not_possible(refusal),
        UpdateError::Replaced => Error::replaced(),
        UpdateError::Contended(by) => Error::conflict(by),
        UpdateError::Unreadable(error) => Error::internal(error),
        UpdateError::Write(error) => error.into(),
    })?;
    let record = DrillRecord::verified(&experiment, &signer).unwrap_or_default();
    let wanted = record.current().and_then(|run| approval::request(&experiment, run));
    let mut voted = ApprovalRequest::clone(&shown);
    voted.status = wanted.and_then(|wanted| wanted.status).or(voted.status);
    if let Some(change) = approval::request_write(&voted, Some(&shown)) {
        // The next page shows the vote at once. After a failure, the controller repeats the write.
        let _ = writer.write(change).await;
    }
    Ok(request.write_response(&voted))
}
