//! Signs the records of an Issue that decide about messages and questions to a model, so that the
//! right to edit the Issue is not the right to change them.
//!
//! One signature covers the UID of the Issue, a serial and all such records. Each replica keeps the
//! records with the highest serial, so a removed or earlier record changes nothing.

use super::sealing;
use crate::{
    incidents::evidence::report,
    storage::{cipher::Cipher, stored::keys},
};
use hmac::{Hmac, KeyInit as _, Mac as _};
use jiff::Timestamp;
use opsdeck_resources::{Address, ObjectMeta, StringMap};
use serde_json::{Value, json};
use sha2::Sha256;
use std::fmt;

/// The key that all replicas share.
#[derive(Clone)]
pub struct RecordKey(Hmac<Sha256>);

/// The records of one Issue that a replica believes.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct TrustedRecords {
    /// Zero if the records were never signed.
    serial: i64,
    records: StringMap,
}

/// The result of comparing an Issue with its trusted records.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Admission {
    /// The Issue lacks trusted records, or their signature.
    pub needs_write: bool,
    /// The Issue has records that nothing vouches for.
    pub has_ignored: bool,
}

/// Returns whether an annotation is a record that counts only with a signature.
pub fn is_signed(key: &str) -> bool {
    [keys::DELIVERIES, keys::DRILLED, keys::IMPACT, keys::REMINDERS].contains(&key) || keys::is_of_explanations(key)
}

/// Returns whether a server has signed the records of an Issue before a time, with whichever key.
/// An import signs with the key that it finds, so its Issues do not count.
pub fn was_signed_before(metadata: &ObjectMeta, time: Timestamp) -> bool {
    let Some(annotations) = &metadata.annotations else {
        return false;
    };
    // The serial is the time of the signature.
    let serial = annotations
        .get(keys::SIGNATURE)
        .and_then(|it| it.split(' ').next()?.parse::<i64>().ok());
    serial.is_some_and(|serial| serial < time.as_microsecond()) && !annotations.contains_key(keys::IMPORTED_AT)
}

/// The mark of an import keeps messages from being sent. An import may lack the key, so the mark
/// counts without a signature until the Issue has a record.
fn is_covered(key: &str) -> bool {
    is_signed(key) || key == keys::IMPORTED_AT
}

/// Encrypts the logs and causes of other namespaces in a manifest or a merge patch of an AIInsight,
/// and signs its report. Without a key, it removes them.
pub fn protect_report(address: &Address, object: &mut Value, key: Option<&RecordKey>) {
    let cipher = key.map(RecordKey::cipher);
    let report = object["metadata"]["annotations"][keys::REPORT].as_str();
    if let Some(sealed) = report.and_then(|text| sealing::seal_report(text, &address.namespace, cipher.as_ref())) {
        object["metadata"]["annotations"][keys::REPORT] = sealed.into();
    }
    if let Some(key) = key {
        key.sign_report(address, object);
    }
}

// === impl RecordKey ===

impl RecordKey {
    /// Derives the key from the one that signs fixes.
    pub fn derive(secret: &[u8]) -> Option<Self> {
        let derived = Hmac::<Sha256>::new_from_slice(secret)
            .ok()?
            .chain_update(keys::SIGNATURE);
        Hmac::new_from_slice(&derived.finalize().into_bytes()).ok().map(Self)
    }

    /// Identifies the key without revealing it.
    pub fn id(&self) -> String {
        hex::encode(&self.0.clone().finalize().into_bytes()[..8])
    }

    /// Signs the report in a manifest or a merge patch of an AIInsight.
    pub fn sign_report(&self, address: &Address, object: &mut Value) {
        if let Some(text) = object["metadata"]["annotations"][keys::REPORT].as_str() {
            let signature = hex::encode(self.report_mac(address, text).finalize().into_bytes());
            object["metadata"]["annotations"][keys::SIGNATURE] = signature.into();
        }
    }

    /// Marks the report of an AIInsight, unless it has a valid signature. Decrypts its logs.
    pub fn check_report(&self, address: &Address, annotations: &mut StringMap) {
        let signature = annotations.get(keys::SIGNATURE).and_then(|it| hex::decode(it).ok());
        let mac = annotations.get(keys::REPORT).map(|text| self.report_mac(address, text));
        if mac.is_some_and(|mac| mac.verify_slice(&signature.unwrap_or_default()).is_err()) {
            annotations.insert(report::DIGEST.into(), report::UNVERIFIED.into());
        }
        if let Some(report) = annotations.get_mut(keys::REPORT)
            && let Some(opened) = sealing::open_report(report, &self.cipher())
        {
            *report = opened;
        }
    }

    fn cipher(&self) -> Cipher {
        let secret = self.0.clone().chain_update(keys::IMPACT).finalize().into_bytes();
        Cipher::new(&secret, "opsdeck records", keys::IMPACT)
    }

    fn report_mac(&self, address: &Address, text: &str) -> Hmac<Sha256> {
        self.0.clone().chain_update(format!("{address}\n")).chain_update(text)
    }

    fn mac(&self, uid: &str, TrustedRecords { serial, records }: &TrustedRecords) -> Hmac<Sha256> {
        self.0.clone().chain_update(json!([uid, serial, records]).to_string())
    }

    fn verify(&self, metadata: &ObjectMeta) -> Option<TrustedRecords> {
        let annotations = metadata.annotations.as_ref()?;
        let mut words = annotations.get(keys::SIGNATURE)?.split(' ');
        let (serial, signature) = (words.next()?.parse().ok()?, hex::decode(words.next()?).ok()?);
        let mut records = StringMap::new();
        for key in words {
            // Repeats of a key would make a small Issue expensive to check.
            if records.insert(key.to_owned(), annotations.get(key)?.clone()).is_some() {
                return None;
            }
        }
        let mut signed = TrustedRecords { serial, records };
        let mac = self.mac(metadata.uid.as_deref()?, &signed);
        mac.verify_slice(&signature).ok()?;
        // A later release may sign more.
        signed.records.retain(|key, _| is_covered(key));
        Some(signed)
    }
}

impl fmt::Debug for RecordKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecordKey(…)")
    }
}

// === impl TrustedRecords ===

impl TrustedRecords {
    /// Trusts the records of an Issue without a check.
    pub fn unchecked(metadata: &ObjectMeta) -> Self {
        let annotations = metadata.annotations.iter().flatten();
        let covered = annotations.filter(|(key, _)| is_covered(key));
        Self {
            serial: 0,
            records: covered.map(|(key, value)| (key.clone(), value.clone())).collect(),
        }
    }

    pub fn is_empty(&self) -> bool {
        !self.records.keys().any(|key| is_signed(key))
    }

    /// Takes over the records of a new version of the Issue as far as they are trusted, and puts
    /// the trusted ones into `metadata`. Until signatures are required, all records are trusted.
    pub fn admit(&mut self, metadata: &mut ObjectMeta, key: Option<&RecordKey>, is_required: bool) -> Admission {
        let stored = Self::unchecked(metadata).records;
        let signed = key.and_then(|key| key.verify(metadata));
        match &signed {
            _ if !is_required => {
                self.serial = self.serial.max(signed.as_ref().map_or(0, |signed| signed.serial));
                self.records.clone_from(&stored);
            }
            Some(signed) if signed.serial >= self.serial => self.clone_from(signed),
            _ if self.is_empty() => {
                self.records.clone_from(&stored);
                self.records.retain(|key, _| !is_signed(key));
            }
            _ => {}
        }
        if stored != self.records {
            let annotations = metadata.annotations.get_or_insert_default();
            annotations.retain(|key, _| !is_covered(key));
            annotations.extend(self.records.clone());
        }
        if let (Some(annotations), Some(key)) = (&mut metadata.annotations, key) {
            sealing::open(annotations, &key.cipher());
        }
        Admission {
            needs_write: !self.is_empty() && signed.as_ref() != Some(self),
            has_ignored: stored.keys().any(|key| !self.records.contains_key(key)),
        }
    }

    /// Completes a merge patch of the Issue with the records that it leaves alone, and signs all.
    pub fn sign(&self, patch: &mut Value, uid: &str, key: &RecordKey, now: Timestamp) {
        let annotations = &mut patch["metadata"]["annotations"];
        let mut next = Self {
            // A replica that has found no valid signature does not know the last serial.
            serial: now.as_microsecond().max(self.serial.saturating_add(1)),
            records: self.records.clone(),
        };
        let changes = annotations.as_object().into_iter().flatten();
        for (key, value) in changes.filter(|(key, _)| is_covered(key)) {
            match value.as_str() {
                Some(text) => next.records.insert(key.clone(), text.to_owned()),
                None => next.records.remove(key),
            };
        }
        sealing::seal(&mut next.records, &key.cipher());
        let signature = hex::encode(key.mac(uid, &next).finalize().into_bytes());
        let mut words = vec![next.serial.to_string(), signature];
        for (key, text) in next.records {
            annotations[&key] = text.into();
            words.push(key);
        }
        annotations[keys::SIGNATURE] = words.join(" ").into();
    }
}
