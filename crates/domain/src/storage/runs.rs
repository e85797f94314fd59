//! Stores the run of a model or a coding agent in an AIInsight of its own, which the schemas of the
//! ChatCLI operator accept, and which retention and backups treat as a part of the incident.
//!
//! The record has authenticated encryption: the right to read the object is not the right to read
//! logs or code, and the right to edit it is not the right to steer the run. As with fixes, every
//! write increases the generation, so an earlier record cannot continue a run.

use super::{
    cipher::Cipher,
    object::{MANAGED_BY_LABEL, MANAGER, uid},
    planned_write::PlannedWrite,
    stored::{RecordKind, WriteError},
};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use opsdeck_resources::{AIInsight, API_VERSION, Address, Change, Issue, Typed as _, Verb};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::json;

/// A kind of run, whose content is a `T`.
#[derive(Debug)]
pub struct RunKind<T> {
    /// Base64 adds a third to its size.
    pub record: RecordKind<Record<T>>,
    pub provider: &'static str,
    /// The ChatCLI operator asks its model about an AIInsight without an analysis.
    pub analysis: &'static str,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct Record<T> {
    uid: String,
    generation: i64,
    pub run: T,
}

impl<T> Record<T> {
    /// Returns false if somebody else has changed the object, or has restored it from a backup.
    pub fn belongs_to(&self, object: &AIInsight) -> bool {
        self.uid == uid(object) && Some(self.generation) == object.metadata.generation
    }
}

impl<T: DeserializeOwned + Serialize> RunKind<T> {
    /// Returns the write that creates the object of a run. It gets its record when it has a UID.
    pub fn create(&self, address: Address, issue: &Issue, model: &str) -> Change {
        let owner = json!({"apiVersion": API_VERSION, "kind": "Issue", "name": issue.name(), "uid": uid(issue)});
        let manifest = json!({
            "metadata": {"labels": {MANAGED_BY_LABEL: MANAGER}, "ownerReferences": [owner]},
            "spec": {"issueRef": {"name": issue.name()}, "provider": self.provider, "model": model},
        });
        Change::unconditional(address, Verb::Create(manifest))
    }

    /// Returns whether an object has a record, which may be forged or from a later release.
    pub fn is_taken(&self, object: &AIInsight) -> bool {
        object.annotation(self.record.key).is_some()
    }

    pub fn read(&self, object: &AIInsight, cipher: &Cipher) -> Option<Record<T>> {
        self.record.decode(&self.decrypt(object, cipher)?).ok()
    }

    /// Returns the write of a run, which is valid only for this version of the object. Calls
    /// `shrink` until the run fits, or until `shrink` returns false.
    pub fn write(
        &self,
        object: &AIInsight,
        run: T,
        (incident, model): (&str, &str),
        cipher: &Cipher,
        shrink: fn(&mut T) -> bool,
    ) -> Result<PlannedWrite, WriteError> {
        let mut record = Record {
            uid: uid(object).to_owned(),
            generation: object.metadata.generation.unwrap_or_default() + 1,
            run,
        };
        let previous = self.decrypt(object, cipher);
        let json = loop {
            match self.record.encode(previous.as_deref(), &record) {
                Err(WriteError::TooLarge { .. }) if shrink(&mut record.run) => {}
                result => break result?,
            }
        };
        let text = BASE64_STANDARD.encode(cipher.encrypt_bytes(&object.address().to_string(), json.into_bytes()));
        // The text starts with a random nonce, so the spec always changes.
        let model = format!("{model} ({text:.8})");
        let spec = json!({"issueRef": {"name": incident}, "provider": self.provider, "model": model});
        let patch = json!({"metadata": {"annotations": {self.record.key: text}}, "spec": spec});
        let write = PlannedWrite::new(Verb::Patch(patch));
        Ok(match previous {
            Some(_) => write,
            None => write.followed_by(Verb::PatchStatus(json!({"status": {"analysis": self.analysis}}))),
        })
    }

    fn decrypt(&self, object: &AIInsight, cipher: &Cipher) -> Option<String> {
        let bytes = BASE64_STANDARD.decode(object.annotation(self.record.key)?).ok()?;
        String::from_utf8(cipher.decrypt_bytes(&object.address().to_string(), bytes)?).ok()
    }
}
