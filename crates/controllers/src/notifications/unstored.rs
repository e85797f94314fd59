//! Keeps the deliveries and reminders that their Issue does not take, so that no full Issue and no
//! unreadable record stops a page. A new leader lacks them, and sends their messages once more.

use super::key_of;
use crate::runtime::{self, Context, IncidentKey};
use jiff::{SignedDuration, Timestamp};
use opsdeck_domain::{
    formats::duration::later,
    incidents::record::status::is_open,
    notifications::{record as deliveries, reminder},
    storage::{
        object::conditional,
        planned_write::annotations_patch,
        stored::{RecordKind, keys},
    },
};
use opsdeck_resources::{Invalid, Issue, Typed as _, Verb};
use opsdeck_store::{catalog::Snapshot, lock, source::WriteError};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::json;
use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex},
};

/// Somebody who keeps changing an Issue can make every write conflict, and etcd refuses an object
/// that is too large with the status of an internal error.
const MAX_ATTEMPTS: u32 = 5;
const RETRY_INTERVAL: SignedDuration = SignedDuration::from_secs(30);

#[derive(Debug, Default)]
pub(crate) struct Unstored {
    /// By the incident and the key of the annotation.
    failures: Mutex<HashMap<(IncidentKey, &'static str), Failure>>,
    changed: Mutex<BTreeSet<IncidentKey>>,
}

/// The failed writes of one record.
#[derive(Debug)]
struct Failure {
    uid: Option<String>,
    /// The stored record that the writes would have replaced.
    replaced: Option<String>,
    attempts: u32,
    /// None while further attempts come first.
    kept: Option<Kept>,
}

#[derive(Clone, Debug)]
struct Kept {
    record: String,
    retry_at: Timestamp,
    cause: Arc<runtime::Failure>,
}

impl Unstored {
    /// Returns the Issue with the kept records. An open one loses the records that cannot be read.
    pub(crate) fn overlay(&self, issue: &Arc<Issue>) -> Arc<Issue> {
        let mut result = issue.clone();
        for (key, is_unreadable) in [
            (keys::DELIVERIES, deliveries::RECORD.read(&**issue).is_err()),
            (keys::REMINDERS, reminder::RECORD.read(&**issue).is_err()),
        ] {
            let kept = self.kept(issue, key);
            if kept.is_some() || (is_unreadable && is_open(issue)) {
                let annotations = Arc::make_mut(&mut result).metadata.annotations.get_or_insert_default();
                annotations.remove(key);
                annotations.extend(kept.map(|kept| (key.to_owned(), kept.record)));
            }
        }
        result
    }

    /// Returns the time of the next write of a kept record.
    pub(crate) fn retry_at(&self, issue: &Issue, key: &'static str) -> Option<Timestamp> {
        self.kept(issue, key).map(|kept| kept.retry_at)
    }

    /// Returns the reasons why records of this annotation are only in memory.
    pub(crate) fn causes(&self, key: &str, snapshot: &Snapshot) -> Vec<Arc<runtime::Failure>> {
        let failures = lock(&self.failures);
        let current = failures.iter().filter(|(((namespace, name), other), failure)| {
            let issue = snapshot.get::<Issue>(namespace, name);
            *other == key && issue.is_some_and(|issue| failure.applies_to(issue, key))
        });
        (current.filter_map(|(_, failure)| Some(failure.kept.as_ref()?.cause.clone()))).collect()
    }

    /// Returns the incidents whose kept records have changed, which the catalog does not show.
    pub(crate) fn take_changed(&self) -> BTreeSet<IncidentKey> {
        std::mem::take(&mut lock(&self.changed))
    }

    pub(crate) fn forget(&self, incident: IncidentKey, key: &'static str) {
        lock(&self.failures).remove(&(incident, key));
    }

    /// Stores a record in this version of the Issue, or else keeps it and returns the time of its
    /// next write. `write` replaces the plain write of the annotation. After an error, nothing may
    /// be sent because of the record.
    pub(crate) async fn store<T: DeserializeOwned + Serialize>(
        &self,
        context: &Context,
        issue: &Issue,
        kind: &RecordKind<T>,
        record: &T,
        write: Option<impl Future<Output = Result<(), WriteError>>>,
    ) -> Result<Option<Timestamp>, WriteError> {
        let written = match (kind.write(issue, record), write) {
            (Ok(_), Some(write)) => write.await,
            (Ok(text), None) => {
                let patch = Verb::Patch(annotations_patch(json!({ kind.key: text })));
                context.writer.write(conditional(issue, patch)).await.map(drop)
            }
            (Err(error), _) => Err(Invalid::new("metadata.annotations", error.to_string()).into()),
        };
        let Err(error) = written else {
            self.forget(key_of(issue), kind.key);
            return Ok(None);
        };
        let attempts = match &error {
            _ if !is_current(issue, kind.key, &error, context) => return Err(error),
            WriteError::Conflict(..) | WriteError::Timeout(_) => 1,
            WriteError::Invalid { .. } | WriteError::Rejected(_) | WriteError::ForbiddenByCluster(_) => MAX_ATTEMPTS,
            _ => return Err(error),
        };
        let (mut failures, id) = (lock(&self.failures), (key_of(issue), kind.key));
        let earlier = failures.get(&id).filter(|failure| failure.applies_to(issue, kind.key));
        let attempts = earlier.map_or(0, |failure| failure.attempts).saturating_add(attempts);
        let failure = Failure {
            uid: issue.metadata.uid.clone(),
            replaced: issue.annotation(kind.key).map(str::to_owned),
            attempts,
            kept: None,
        };
        let failure = failures.entry(id).insert_entry(failure).into_mut();
        if attempts < MAX_ATTEMPTS {
            return Err(error);
        }
        let retry_at = later(context.now(), RETRY_INTERVAL);
        failure.kept = Some(Kept {
            record: json!(record).to_string(),
            retry_at,
            cause: Arc::new(error.into()),
        });
        lock(&self.changed).insert(key_of(issue));
        Ok(Some(retry_at))
    }

    fn kept(&self, issue: &Issue, key: &'static str) -> Option<Kept> {
        let failures = lock(&self.failures);
        let failure = failures.get(&(key_of(issue), key))?;
        failure.kept.clone().filter(|_| failure.applies_to(issue, key))
    }
}

impl Failure {
    /// Returns false for another Issue of this name, and after another leader has stored a record.
    fn applies_to(&self, issue: &Issue, key: &str) -> bool {
        let stored = issue.annotation(key);
        self.uid == issue.metadata.uid && (stored.is_none() || stored == self.replaced.as_deref())
    }
}

/// Returns whether the record that a failed write was based on is still the stored one.
fn is_current(issue: &Issue, key: &str, error: &WriteError, context: &Context) -> bool {
    let expected = (issue.metadata.uid.as_deref(), issue.annotation(key));
    if let WriteError::Conflict(_, stored) = error {
        let metadata = &stored["metadata"];
        return (metadata["uid"].as_str(), metadata["annotations"][key].as_str()) == expected;
    }
    let snapshot = context.catalog.snapshot();
    let row = snapshot.table::<Issue>().get(issue.namespace(), issue.name());
    row.is_some_and(|row| (row.object.metadata.uid.as_deref(), row.object.annotation(key)) == expected)
}
