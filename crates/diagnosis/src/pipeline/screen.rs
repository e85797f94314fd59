//! Tells from the objects of one namespace whether a change needs a diagnosis of the whole cluster.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::{
    expected::{self, Assessed},
    facts::{Cluster, Index, selection::DNS_NAMESPACE},
    model::{Cause, ResourceRef, Severity},
    report::Diagnosis,
    rules::{self, settle::has_settled},
};

/// Keeps the names of deleted namespaces from piling up.
const MAX_OUTDATED: usize = 10_000;

#[derive(Debug, Default)]
pub struct Screen {
    /// The problems of each namespace at its last change.
    parts: BTreeMap<String, Problems>,
    /// The problems of the last full diagnosis.
    reported: BTreeSet<(ResourceRef, Cause)>,
    /// Namespaces whose problems have changed since their last change, for example with a node.
    outdated: BTreeSet<String>,
}

/// The problems that the objects of one namespace show without logs and signals.
#[derive(Debug, Default, PartialEq)]
pub struct Problems(BTreeSet<Problem>);

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Problem {
    object: ResourceRef,
    cause: Cause,
    severity: Severity,
    is_relevant: bool,
    has_settled: bool,
    serves: bool,
}

impl Problems {
    /// `part` has the objects of the namespace, and the built-in ones without a namespace.
    pub fn of(namespace: &str, part: &Cluster, now: Timestamp) -> Self {
        let index = Index::new(part, now);
        let assessed = expected::assess(&index, rules::check(&index).symptoms, &mut Vec::new());
        let mut problems = BTreeSet::new();
        for Assessed { symptom, .. } in assessed.iter().filter(|it| it.expected.is_none()) {
            let is_own = |it: &&ResourceRef| it.namespace == namespace || it.key() == ("Namespace", "", namespace);
            problems.extend(symptom.concerns().filter(is_own).map(|object| Problem {
                object: object.clone(),
                cause: symptom.cause,
                severity: symptom.severity,
                is_relevant: symptom.is_relevant(),
                has_settled: has_settled(&index, symptom),
                serves: symptom.serving_since.is_some(),
            }));
        }
        Self(problems)
    }
}

impl Screen {
    /// Returns whether a change of a built-in object can be a problem for other namespaces alone.
    pub fn concerns_all(kind: &str, namespace: &str) -> bool {
        namespace.is_empty()
            || matches!(kind, "Service" | "NetworkPolicy")
            || (namespace == DNS_NAMESPACE && kind != "Event")
    }

    /// Notes the problems of a namespace. Returns whether they have changed.
    pub fn update(&mut self, namespace: String, problems: Problems) -> bool {
        let has_changed = self.parts.remove(&namespace).unwrap_or_default() != problems;
        let is_outdated = self.outdated.remove(&namespace);
        if !problems.0.is_empty() {
            self.parts.insert(namespace, problems);
        }
        has_changed || is_outdated
    }

    /// Notes the result of a full diagnosis.
    pub fn follow(&mut self, diagnosis: &Diagnosis) {
        let mut reported = BTreeSet::new();
        for finding in diagnosis.findings.iter().filter(|it| it.is_relevant()) {
            reported.extend(finding.concerns().map(|object| (object.clone(), finding.cause)));
        }
        if self.outdated.len() > MAX_OUTDATED {
            self.outdated.clear();
        }
        let changed = self.reported.symmetric_difference(&reported);
        self.outdated
            .extend(changed.map(|(object, _)| object.namespace.clone()));
        self.reported = reported;
    }

    /// Returns the namespaces in which a settle time runs. It ends without a change of an object.
    pub fn unsettled(&self) -> impl Iterator<Item = &String> {
        let waits = |problems: &Problems| problems.0.iter().any(|it| it.is_relevant && !it.has_settled);
        (self.parts.iter()).filter_map(move |(namespace, problems)| waits(problems).then_some(namespace))
    }
}
