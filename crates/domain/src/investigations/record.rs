//! The stored form of an investigation. [`crate::storage::runs`] explains its protection.

use super::{Run, Step};
use crate::{
    fixes::names::run_name,
    masking::cut,
    storage::{
        cipher::Cipher,
        planned_write::PlannedWrite,
        runs::RunKind,
        stored::{RecordKind, WriteError, keys},
    },
};
use opsdeck_api::investigation::{RUN_PROVIDER, RunEnding};
use opsdeck_resources::{AIInsight, Address, Change, Issue, Kind};
use serde_json::json;

pub const MAX_RUNS: usize = 5;
const KIND: RunKind<Run> = RunKind {
    record: RecordKind::new(keys::RUN, 1, 128 * 1024),
    provider: RUN_PROVIDER,
    analysis: "An investigation by a model. The page of the incident shows its steps.",
};
const SHRUNK_BYTES: usize = 120;

const LEFT_OUT: &str = "Left out, because the run is too long to store. The same call returns it again.";
const NOT_CONTINUED: &str = "The run was changed outside of Opsdeck or restored from a backup, and is not continued.";

/// Returns the places of the runs of an incident, oldest first.
pub fn addresses(namespace: &str, incident: &str) -> [Address; MAX_RUNS] {
    std::array::from_fn(|index| Address::new(Kind::AIInsight, namespace, run_name(incident, index + 1)))
}

/// Returns the write that creates the object of a run. It gets its record when it has a UID.
pub fn create(address: Address, issue: &Issue, model: &str) -> Change {
    KIND.create(address, issue, model)
}

/// Returns whether an object has a record, which may be forged or from a later release.
pub fn is_taken(object: &AIInsight) -> bool {
    KIND.is_taken(object)
}

pub fn read(object: &AIInsight, cipher: &Cipher) -> Option<Run> {
    let record = KIND.read(object, cipher)?;
    let (is_current, mut run) = (record.belongs_to(object), record.run);
    if !is_current {
        let at = run.steps.last().map_or(run.started_at, |step| step.at);
        run.end_with(RunEnding::Failed, Some(NOT_CONTINUED.into()), at);
    }
    Some(run)
}

/// Returns the write of a run, which is valid only for this version of the object.
pub fn write(object: &AIInsight, run: &Run, cipher: &Cipher) -> Result<PlannedWrite, WriteError> {
    let shrink_steps = |run: &mut Run| run.steps.iter_mut().any(shrink);
    let write = KIND.write(object, run.clone(), (&run.incident, &run.model), cipher, shrink_steps)?;
    let ending = run.end.as_ref().map(|end| format!("{:?}", end.ending));
    Ok(write
        .with_audit_detail("model", &run.model)
        .with_audit_detail("ending", ending.unwrap_or_default()))
}

/// Returns false if the step is as short as it gets.
fn shrink(step: &mut Step) -> bool {
    let before = step.clone();
    // The outcome of a fix cannot be read again.
    match &mut step.result {
        Some(outcome) if step.fix.is_some() => cut(outcome, 8 * SHRUNK_BYTES),
        Some(result) if result.len() > SHRUNK_BYTES => *result = LEFT_OUT.into(),
        _ => {}
    }
    cut(&mut step.said, SHRUNK_BYTES);
    if let Some(call) = &mut step.call
        && call.arguments.to_string().len() > 4 * SHRUNK_BYTES
    {
        call.arguments = json!({});
    }
    *step != before
}
