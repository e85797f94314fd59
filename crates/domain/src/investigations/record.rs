//! Stores a run in an AIInsight of its own, which the schemas of the ChatCLI operator accept, and
//! which retention and backups treat as a part of the incident.
//!
//! The record has authenticated encryption: the right to read the object is not the right to read
//! logs, and the right to edit it is not the right to steer the model. As with fixes, every write
//! increases the generation, so an earlier record cannot continue a run.

use super::{Run, Step};
use crate::{
    fixes::names::run_name,
    masking::cut,
    storage::{
        cipher::Cipher,
        object::{MANAGED_BY_LABEL, MANAGER, uid},
        planned_write::PlannedWrite,
        stored::{RecordKind, WriteError, keys},
    },
};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use opsdeck_api::investigation::{RUN_PROVIDER, RunEnding};
use opsdeck_resources::{AIInsight, API_VERSION, Address, Change, Issue, Kind, Typed as _, Verb};
use serde::{Deserialize, Serialize};
use serde_json::json;

pub const MAX_RUNS: usize = 5;
/// Base64 adds a third.
const KIND: RecordKind<Record> = RecordKind::new(keys::RUN, 1, 128 * 1024);
const SHRUNK_BYTES: usize = 120;

const LEFT_OUT: &str = "Left out, because the run is too long to store. The same call returns it again.";
const NOT_CONTINUED: &str = "The run was changed outside of Opsdeck or restored from a backup, and is not continued.";
/// The ChatCLI operator asks its model about an AIInsight without an analysis.
const ANALYSIS: &str = "An investigation by a model. The page of the incident shows its steps.";

#[derive(Debug, Deserialize, Serialize)]
struct Record {
    uid: String,
    generation: i64,
    run: Run,
}

/// Returns the places of the runs of an incident, oldest first.
pub fn addresses(namespace: &str, incident: &str) -> [Address; MAX_RUNS] {
    std::array::from_fn(|index| Address::new(Kind::AIInsight, namespace, run_name(incident, index + 1)))
}

/// Returns the write that creates the object of a run. It gets its record when it has a UID.
pub fn create(address: Address, issue: &Issue, model: &str) -> Change {
    let owner = json!({"apiVersion": API_VERSION, "kind": "Issue", "name": issue.name(), "uid": uid(issue)});
    let manifest = json!({
        "metadata": {"labels": {MANAGED_BY_LABEL: MANAGER}, "ownerReferences": [owner]},
        "spec": {"issueRef": {"name": issue.name()}, "provider": RUN_PROVIDER, "model": model},
    });
    Change::unconditional(address, Verb::Create(manifest))
}

/// Returns whether an object has a record, which may be forged or from a later release.
pub fn is_taken(object: &AIInsight) -> bool {
    object.annotation(keys::RUN).is_some()
}

pub fn read(object: &AIInsight, cipher: &Cipher) -> Option<Run> {
    let record = KIND.decode(&decrypt(object, cipher)?).ok()?;
    let mut run = record.run;
    if record.uid != uid(object) || Some(record.generation) != object.metadata.generation {
        let at = run.steps.last().map_or(run.started_at, |step| step.at);
        run.end_with(RunEnding::Failed, Some(NOT_CONTINUED.into()), at);
    }
    Some(run)
}

/// Returns the write of a run, which is valid only for this version of the object.
pub fn write(object: &AIInsight, run: &Run, cipher: &Cipher) -> Result<PlannedWrite, WriteError> {
    let mut record = Record {
        uid: uid(object).to_owned(),
        generation: object.metadata.generation.unwrap_or_default() + 1,
        run: run.clone(),
    };
    let previous = decrypt(object, cipher);
    let json = loop {
        match KIND.encode(previous.as_deref(), &record) {
            Err(WriteError::TooLarge { .. }) if record.run.steps.iter_mut().any(shrink) => {}
            result => break result?,
        }
    };
    let text = BASE64_STANDARD.encode(cipher.encrypt_bytes(&object.address().to_string(), json.into_bytes()));
    // The text starts with a random nonce, so the spec always changes.
    let model = format!("{} ({text:.8})", run.model);
    let spec = json!({"issueRef": {"name": run.incident}, "provider": RUN_PROVIDER, "model": model});
    let patch = json!({"metadata": {"annotations": {keys::RUN: text}}, "spec": spec});
    let ending = run.end.as_ref().map(|end| format!("{:?}", end.ending));
    let write = PlannedWrite::new(Verb::Patch(patch))
        .with_audit_detail("model", &run.model)
        .with_audit_detail("ending", ending.unwrap_or_default());
    Ok(match previous {
        Some(_) => write,
        None => write.followed_by(Verb::PatchStatus(json!({"status": {"analysis": ANALYSIS}}))),
    })
}

fn decrypt(object: &AIInsight, cipher: &Cipher) -> Option<String> {
    let bytes = BASE64_STANDARD.decode(object.annotation(keys::RUN)?).ok()?;
    String::from_utf8(cipher.decrypt_bytes(&object.address().to_string(), bytes)?).ok()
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
