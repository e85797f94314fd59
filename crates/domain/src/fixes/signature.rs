//! Signs the record of a fix, so that the right to write plans is not the right to run them.
//!
//! The signature covers the record, the UID of the plan and its generation. Every write of a record
//! also changes the spec, so the API server increases the generation. Nobody can decrease it, so
//! an earlier record cannot be put back.

use super::{FixRecord, FixState, sealed, storable::SHRINKING_STEPS};
use crate::storage::object::MEMORY_UID_PREFIX;
use crate::storage::{
    cipher::Cipher,
    object::{MANAGED_BY_LABEL, MANAGER},
    stored::{MAX_ANNOTATIONS_BYTES, RecordKind, Unreadable, WriteError, keys},
};
use hmac::{Hmac, KeyInit as _, Mac as _};
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{API_VERSION, Address, Change, RemediationPlan, Typed, Verb};
use serde_json::{Value, json};
use sha2::Sha256;
use std::{fmt, sync::Arc};

const SIGNATURE: &str = "opsdeck.io/fix-signature";
/// The rest is for the signature, and for the annotations of a restore.
const KIND: RecordKind<FixRecord> = RecordKind::new(keys::FIX, 1, MAX_ANNOTATIONS_BYTES - 2048);
/// Starts the signed text of a record with encrypted values. A release that would run the outline
/// instead of the values cannot verify such a record.
const SEALED_PREFIX: &str = "sealed\n";
const BY_ADDRESS_PREFIX: &str = "address\n";

/// The key that all replicas share.
#[derive(Clone, Eq, PartialEq)]
pub struct Signer(Arc<[u8]>);

impl Signer {
    pub fn new(key: &[u8]) -> Self {
        Self(key.into())
    }

    /// Returns the record of a plan, unless it is missing, changed by somebody else or unreadable.
    pub fn verify(&self, plan: &RemediationPlan) -> Option<FixRecord> {
        self.read(plan).ok().flatten()
    }

    /// Returns None if the record is missing or somebody else has changed the plan. An unreadable
    /// record has a valid signature, so another release of Opsdeck has written it.
    pub fn read(&self, plan: &RemediationPlan) -> Result<Option<FixRecord>, Unreadable> {
        let Some(json) = self.signed_json(plan) else {
            return Ok(None);
        };
        let stored = in_present_form(KIND.decode(json)?);
        let is_sealed = stored.sealed.is_some();
        let opened = sealed::open(stored, &self.cipher()).ok_or(Unreadable::Damaged { key: keys::FIX })?;
        let mut record = opened.clone().storable();
        record.needs_rewrite = record != opened || (!is_sealed && sealed::has_values(&record));
        Ok(Some(record))
    }

    /// Returns the write that creates a plan. Its record has neither votes nor operations, so a
    /// copy of it is a mere proposal, too.
    pub fn create(&self, address: Address, attempt: usize, record: &FixRecord) -> Result<Change, WriteError> {
        debug_assert_eq!(record.state(), FixState::Preparing);
        let mut manifest = self.content(&address, None, 1, record, None)?;
        let incident = &record.incident;
        let owner = json!({"apiVersion": API_VERSION, "kind": "Issue", "name": incident.name, "uid": incident.uid});
        // Kubernetes deletes an object whose owner does not exist in its namespace.
        if super::parts::root_uid(incident).is_none() && !incident.uid.starts_with(MEMORY_UID_PREFIX) {
            manifest["metadata"]["ownerReferences"] = json!([owner]);
        }
        manifest["spec"]["attempt"] = attempt.into();
        Ok(Change::unconditional(address, Verb::Create(manifest)))
    }

    /// Returns the write that replaces the record of this version of the plan.
    pub fn store(&self, plan: &RemediationPlan, record: &FixRecord) -> Result<Change, WriteError> {
        let (address, metadata) = (plan.address(), &plan.metadata);
        let generation = metadata.generation.unwrap_or_default() + 1;
        // The unknown members of a forged record must not get a signature.
        let previous = self.signed_json(plan);
        Ok(Change {
            verb: Verb::Patch(self.content(&address, metadata.uid.as_deref(), generation, record, previous)?),
            precondition: metadata.resource_version.clone(),
            address,
        })
    }

    fn signed_json<'a>(&self, plan: &'a RemediationPlan) -> Option<&'a str> {
        let (json, signature) = (
            plan.annotation(keys::FIX)?,
            hex::decode(plan.annotation(SIGNATURE)?).ok()?,
        );
        let generation = plan.metadata.generation?;
        // A plan has no UID before it is created.
        let uid = plan.metadata.uid.as_deref().filter(|_| generation > 1);
        let mut macs = (["", SEALED_PREFIX].into_iter())
            .filter_map(|prefix| self.mac(prefix, &plan.address(), uid, generation, json));
        macs.any(|mac| mac.verify_slice(&signature).is_ok()).then_some(json)
    }

    fn content(
        &self,
        address: &Address,
        uid: Option<&str>,
        generation: i64,
        record: &FixRecord,
        previous: Option<&str>,
    ) -> Result<Value, WriteError> {
        let mut record = record.clone().storable();
        let is_sealed = sealed::has_values(&record);
        let json = self.encode(&mut record, is_sealed, previous)?;
        let mac = self.mac(
            if is_sealed { SEALED_PREFIX } else { "" },
            address,
            uid,
            generation,
            &json,
        );
        let signature = mac
            .map(|mac| hex::encode(mac.finalize().into_bytes()))
            .unwrap_or_default();
        // Nobody can write this text in advance, which would keep the generation from increasing.
        let constraint = constraint(&signature).to_string();
        Ok(json!({
            "metadata": {"labels": {MANAGED_BY_LABEL: MANAGER}, "annotations": {keys::FIX: json, SIGNATURE: signature}},
            "spec": {
                "issueRef": {"name": record.incident.name},
                "strategy": record.proposal.reason,
                "actions": sealed::stored_actions(&record),
                "safetyConstraints": [constraint],
            },
        }))
    }

    /// Shrinks the record until it fits.
    fn encode(&self, record: &mut FixRecord, is_sealed: bool, previous: Option<&str>) -> Result<String, WriteError> {
        let previous_values = previous
            .map(|json| KIND.decode(json))
            .transpose()?
            .and_then(|record| record.sealed);
        let mut steps = SHRINKING_STEPS.iter();
        loop {
            let outline = is_sealed.then(|| sealed::seal(record, previous_values.as_deref(), &self.cipher()));
            let encoded = KIND.encode(previous, outline.transpose()?.as_ref().unwrap_or(record));
            match (encoded, steps.next()) {
                (Err(WriteError::TooLarge { .. }), Some(shrink)) => shrink(record),
                (encoded, _) => return encoded,
            }
        }
    }

    /// Returns the cipher of the stored changes and healthy states, from which fixes are proposed.
    pub fn memory_cipher(&self) -> Cipher {
        Cipher::new(&self.0, "opsdeck memory", "shards")
    }

    /// Returns the cipher of the records of investigations.
    pub fn run_cipher(&self) -> Cipher {
        Cipher::new(&self.0, "opsdeck investigations", keys::RUN)
    }

    /// Returns the cipher of the records and the tokens of code fixes.
    pub fn code_fix_cipher(&self) -> Cipher {
        Cipher::new(&self.0, "opsdeck code fixes", keys::CODE_FIX)
    }

    /// Signs a record for an object whose spec belongs to its author, and so without a generation.
    pub(crate) fn sign_record(&self, object: &impl Typed, json: &str) -> Option<String> {
        Some(hex::encode(self.record_mac(object, json)?.finalize().into_bytes()))
    }

    pub(crate) fn has_signed(&self, object: &impl Typed, json: &str, signature: &str) -> bool {
        let both = self.record_mac(object, json).zip(hex::decode(signature).ok());
        both.is_some_and(|(mac, signature)| mac.verify_slice(&signature).is_ok())
    }

    /// Signs a record that stays valid in a restored copy of its object, which has another UID.
    pub(crate) fn sign_by_address(&self, address: &Address, json: &str) -> Option<String> {
        let mac = self.mac(BY_ADDRESS_PREFIX, address, None, 0, json)?;
        Some(hex::encode(mac.finalize().into_bytes()))
    }

    pub(crate) fn has_signed_by_address(&self, address: &Address, json: &str, signature: &str) -> bool {
        let both = (self.mac(BY_ADDRESS_PREFIX, address, None, 0, json)).zip(hex::decode(signature).ok());
        both.is_some_and(|(mac, signature)| mac.verify_slice(&signature).is_ok())
    }

    fn record_mac(&self, object: &impl Typed, json: &str) -> Option<Hmac<Sha256>> {
        self.mac("record\n", &object.address(), object.meta().uid.as_deref(), 0, json)
    }

    fn cipher(&self) -> Cipher {
        Cipher::new(&self.0, "opsdeck fixes", keys::FIX)
    }

    fn mac(
        &self,
        prefix: &str,
        address: &Address,
        uid: Option<&str>,
        generation: i64,
        json: &str,
    ) -> Option<Hmac<Sha256>> {
        let mut mac = Hmac::new_from_slice(&self.0).ok()?;
        mac.update(format!("{prefix}{address}\n{}\n{generation}\n", uid.unwrap_or_default()).as_bytes());
        mac.update(json.as_bytes());
        Some(mac)
    }
}

impl fmt::Debug for Signer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Signer(…)")
    }
}

/// Returns the record without checking its signature, and without its encrypted values. Nothing may
/// run because of it.
pub fn unverified(plan: &RemediationPlan) -> Option<FixRecord> {
    KIND.read(plan).ok().flatten().map(in_present_form)
}

/// Returns the safety constraint that Opsdeck has written with the signature of a plan.
pub fn constraint_of(plan: &RemediationPlan) -> Option<Phrase> {
    plan.annotation(SIGNATURE).map(constraint)
}

fn constraint(signature: &str) -> Phrase {
    phrase!("Runs only with the record that Opsdeck has signed as {signature:.16}")
}

/// Converts a record of the earlier form, which has the name of its runbook only in the reason.
fn in_present_form(mut record: FixRecord) -> FixRecord {
    let proposal = &mut record.proposal;
    if proposal.steps_of.is_none()
        && let Some(rest) = proposal.reason.strip_prefix("Steps of the runbook ")
    {
        proposal.steps_of = rest.strip_suffix('.').map(str::to_owned);
    }
    record
}
