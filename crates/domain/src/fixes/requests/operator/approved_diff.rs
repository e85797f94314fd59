//! Keeps the diff of a request as it was approved. After the plan has started, the workload no
//! longer tells what it was before.

use crate::{
    fixes::requests::{ApprovalContext, plan_hash::current_hash},
    storage::{
        planned_write::PlannedWrite,
        stored::{RecordKind, keys::APPROVED_HASH},
    },
};
use opsdeck_api::approval::ApprovalDiff;
use opsdeck_resources::{ApprovalRequest, ApprovalState};
use serde_json::json;

/// Annotation of a request with the diff of its last approving vote, as JSON.
pub(crate) const RECORD: RecordKind<ApprovalDiff> =
    RecordKind::new(crate::storage::stored::keys::APPROVED_DIFF, 1, 64 * 1024);

/// Adds the diff and the hash of the plan to the write of a vote. The vote counts also if the diff
/// cannot be stored.
pub fn store(
    vote: PlannedWrite,
    request: &ApprovalRequest,
    context: &ApprovalContext<'_>,
    diff: &ApprovalDiff,
) -> PlannedWrite {
    let mut annotations = json!({ APPROVED_HASH: current_hash(request, context) });
    if let Ok(text) = RECORD.write(request, diff)
        && !diff.lines.is_empty()
    {
        annotations[RECORD.key] = text.into();
    }
    vote.with_annotations(annotations)
}

/// Returns the stored diff of an approved request.
pub fn read(request: &ApprovalRequest) -> Option<ApprovalDiff> {
    let diff = RECORD.read(request).ok().flatten();
    diff.filter(|_| request.current_state() == ApprovalState::Approved)
}
