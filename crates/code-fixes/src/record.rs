//! The stored form of a run. [`opsdeck_domain::storage::runs`] explains its protection.

use crate::run::{Event, Run};
use opsdeck_api::code_fix::{CODE_FIX_PROVIDER, MAX_RUNS};
use opsdeck_domain::{
    fixes::names::code_fix_name,
    storage::{
        cipher::Cipher,
        object::uid,
        planned_write::PlannedWrite,
        runs::RunKind,
        stored::{RecordKind, WriteError, keys},
    },
};
use opsdeck_resources::{AIInsight, Address, Change, Issue, Kind};
use sha2::{Digest as _, Sha256};
use std::sync::Arc;

/// Has room for the largest task, note, summary and patch together.
const KIND: RunKind<Run> = RunKind {
    record: RecordKind::new(keys::CODE_FIX, 1, 176 * 1024),
    provider: CODE_FIX_PROVIDER,
    analysis: "The run of a coding agent. The page of the incident shows its diff.",
};
const NOT_CONTINUED: &str = "The run was changed outside of Opsdeck or restored from a backup, and is not continued.";

/// A run with the version of the object from which it was read.
#[derive(Clone, Debug)]
pub struct StoredRun {
    pub object: Arc<AIInsight>,
    pub run: Run,
}

/// Returns the places of the runs of an incident, oldest first.
pub fn addresses(namespace: &str, incident: &str) -> [Address; MAX_RUNS] {
    std::array::from_fn(|index| Address::new(Kind::AIInsight, namespace, code_fix_name(incident, index + 1)))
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
        // A run that has reached a final state keeps it.
        let _ = run.apply(Event::failure(NOT_CONTINUED), run.requested_at);
    }
    Some(run)
}

/// Returns the write of a run, which is valid only for this version of the object.
pub fn write(object: &AIInsight, run: &Run, cipher: &Cipher) -> Result<PlannedWrite, WriteError> {
    let write = KIND.write(object, run.clone(), (&run.incident, &run.model), cipher, |_| false)?;
    Ok(write
        .with_audit_detail("run", run.number.to_string())
        .with_audit_detail("state", format!("{:?}", run.state.name()))
        .with_audit_detail("hash", hash(object, run).unwrap_or_default()))
}

/// Identifies the diff of a run. Two runs with the same diff have different hashes.
pub fn hash(object: &AIInsight, run: &Run) -> Option<String> {
    let content = serde_json::to_vec(&(uid(object), &run.repository, &run.claim, run.patch.as_ref()?)).ok()?;
    Some(hex::encode(&Sha256::digest(content)[..16]))
}

impl StoredRun {
    pub fn read(object: &Arc<AIInsight>, cipher: &Cipher) -> Option<Self> {
        Some(Self {
            run: read(object, cipher)?,
            object: object.clone(),
        })
    }

    /// Returns the name of the run's Job and branch. It derives from the UID, so that a new leader
    /// finds what the previous one has created. The time tells it from an earlier run whose record
    /// a tenant has removed from the object.
    pub fn id(&self) -> String {
        let identity = format!("{} {}", uid(&*self.object), self.run.requested_at.as_millisecond());
        format!("code-fix-{}", hex::encode(&Sha256::digest(identity)[..6]))
    }
}
