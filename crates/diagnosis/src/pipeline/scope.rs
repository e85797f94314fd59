//! Limits the regular diagnoses of a large cluster to the namespaces in which something happens.
//!
//! The root of a problem can be anywhere. So the result of that part counts only after it has been
//! equal to that of the whole cluster, and only while its problems stay the same.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

use super::diagnose;
use crate::{
    facts::{Cluster, selection::DNS_NAMESPACE},
    model::{Cause, Reason, ResourceRef, Severity},
    report::{Diagnosis, Finding},
};

/// A change can start a timer that no finding shows yet.
const CHANGE_TIME: SignedDuration = SignedDuration::from_mins(1);

#[derive(Debug, Default)]
pub struct Scope {
    changed: BTreeMap<String, Timestamp>,
    /// The namespaces with findings, starting workloads or logs in the last diagnosis.
    eventful: BTreeSet<String>,
    /// The problems with which the part has been equal to the whole.
    confirmed: Option<Vec<Outline>>,
    healthy_by_namespace: BTreeMap<String, usize>,
}

type Outline = (Vec<ResourceRef>, Cause, Severity, bool, Option<Reason>);

impl Scope {
    /// Notes the namespaces of the latest changes. Returns those that the next part must have.
    pub fn namespaces(&mut self, changed: BTreeSet<String>, now: Timestamp) -> BTreeSet<String> {
        self.changed.retain(|_, time| now.duration_since(*time) < CHANGE_TIME);
        self.changed.extend(changed.into_iter().map(|name| (name, now)));
        let names = self.changed.keys().chain(&self.eventful).cloned();
        names.chain(["", DNS_NAMESPACE].map(String::from)).collect()
    }

    /// Makes the next diagnosis read the whole cluster.
    pub fn reset(&mut self) {
        self.confirmed = None;
    }

    /// Returns the problems of the whole cluster, and true if the part was enough to find them.
    pub fn diagnose(&mut self, whole: &Cluster, part: Option<&Cluster>, now: Timestamp) -> (Diagnosis, bool) {
        let suspects = whole.log_counts.suspects(&whole.log_rules);
        self.eventful = suspects.map(|it| it.namespace.clone()).collect();
        let entrances = whole.past.entrances.iter();
        let lost = entrances.filter(|(_, it)| it.present_loss().is_some());
        self.eventful.extend(lost.map(|(key, _)| key.namespace().to_owned()));
        let part = part.filter(|part| self.eventful.iter().all(|name| part.covers(name)));
        let (diagnosis, is_partial) = match part.map(|part| (part, diagnose(part, now))) {
            Some((part, mut partial)) if self.confirmed == Some(outline(&partial)) => {
                self.healthy_by_namespace.retain(|name, _| !part.covers(name));
                partial.healthy_by_namespace.append(&mut self.healthy_by_namespace);
                partial.healthy_workloads = partial.healthy_by_namespace.values().sum();
                (partial, true)
            }
            partial => {
                let full = diagnose(whole, now);
                let equal = partial.filter(|(_, it)| it.findings == full.findings && it.unsettled == full.unsettled);
                self.confirmed = equal.map(|_| outline(&full));
                (full, false)
            }
        };
        let findings = diagnosis.findings.iter().chain(&diagnosis.unsettled);
        let objects = findings.flat_map(|it| it.concerns().chain(&it.blames).chain(&it.consequence_of));
        let names = objects.chain(&diagnosis.starting).map(|it| &it.namespace);
        let logs = whole.logs.iter().map(|(it, _)| it).chain(whole.logs.unread.keys());
        self.eventful.extend(names.chain(logs.map(|it| &it.namespace)).cloned());
        self.healthy_by_namespace.clone_from(&diagnosis.healthy_by_namespace);
        (diagnosis, is_partial)
    }
}

fn outline(diagnosis: &Diagnosis) -> Vec<Outline> {
    let of = |it: &Finding| {
        let (objects, reason) = (Vec::from_iter(it.concerns().cloned()), it.expected.map(|it| it.reason));
        (objects, it.cause, it.severity, it.is_relevant(), reason)
    };
    diagnosis.findings.iter().map(of).collect()
}
