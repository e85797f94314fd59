//! Adds a vote to the record of an experiment.

use super::{DrillRecord, approval};
use crate::{
    approvals::vote::{NewVote, VoteError},
    fixes::{requests::plan_hash::plan_hash, signature::Signer},
    formats::text::shorten,
    storage::{planned_write::PlannedWrite, stored::WriteError},
};
use jiff::Timestamp;
use opsdeck_api::Phrased;
use opsdeck_resources::{ApprovalRequest, ChaosExperiment, Typed as _, vocabulary::VoteChoice};

/// The record has the votes of ten runs. The audit event has the whole reason.
const MAX_REASON_CHARS: usize = 200;

#[derive(Debug, Phrased, thiserror::Error)]
pub enum Refusal {
    #[error(transparent)]
    Vote(#[from] VoteError),
    #[error("the experiment or its request has changed; see the list of approvals for its new request")]
    Changed,
    #[error(transparent)]
    NotStorable(#[from] WriteError),
}

/// Returns the write of a vote on the request that the voter has read. `fingerprint` is that of
/// the voter's API key.
pub fn record(
    experiment: &ChaosExperiment,
    shown: &ApprovalRequest,
    vote: &NewVote,
    fingerprint: Option<&str>,
    signer: &Signer,
    now: Timestamp,
) -> Result<PlannedWrite, Refusal> {
    let record = DrillRecord::verified(experiment, signer);
    let mut record =
        (record.filter(|it| Some(it.generation) == experiment.metadata.generation)).ok_or(Refusal::Changed)?;
    let run = record.runs.iter_mut().find(|run| run.object_name() == shown.name());
    let run = run.ok_or(Refusal::Changed)?;
    let actions = &shown.spec.requested_actions;
    let own = approval::request(experiment, run).filter(|own| own.spec.requested_actions == *actions);
    let (own, evaluation) = own.zip(run.evaluation()).ok_or(Refusal::Changed)?;
    let mut write = vote.record_with(&own, evaluation, plan_hash(actions, None::<&()>), now)?;
    let mut decision = vote.decision(now);
    decision.reason = shorten(&decision.reason, MAX_REASON_CHARS);
    let approval = run.approval.get_or_insert_default();
    approval.votes.push(decision);
    if let (VoteChoice::Approved, Some(fingerprint)) = (&vote.choice, fingerprint) {
        approval.keys.insert(vote.approver.clone(), fingerprint.to_owned());
    }
    write.verb = record.patch(experiment, signer)?;
    Ok(write.with_audit_detail("request", shown.name()))
}
