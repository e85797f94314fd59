//! Tells whether a finding is the fault of an incident that has ended, or another one.

use super::insight_address;
use crate::incidents::{
    evidence::{observation::StoredIncidents, report},
    record::{
        annotations::{gone_at, same_fault_as},
        changes,
    },
};
use opsdeck_api::diagnosis::EvidenceOrigin;
use opsdeck_diagnosis::{Change, Finding, is_same_error};
use opsdeck_resources::{AIInsight, Issue, Typed as _, issue::CAUSE_LABEL};

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Fault {
    /// The finding has the error or the suspect of the incident.
    Same,
    Other,
    Unknown,
}

/// The facts by which a fault is recognized.
struct Marks {
    /// The first quote of a log among the evidence.
    error: Option<String>,
    /// The evidence and the clues.
    facts: Vec<String>,
    suspects: Vec<Change>,
}

pub(super) fn compare(issue: &Issue, finding: &Finding, stored: &StoredIncidents<'_>) -> Fault {
    let insight = (stored.insight_at)(&insight_address(issue));
    let (earlier, present) = (Marks::of_incident(issue, insight), Marks::of_finding(finding));
    let is_same_change = |one: &Change, other: &Change| {
        (&one.resource, &one.field) == (&other.resource, &other.field)
            && (one.time == other.time || (one.to.is_some() && one.to == other.to))
    };
    let suspect = present.suspects.first();
    let has_same_suspect = suspect.is_some_and(|it| earlier.suspects.iter().any(|known| is_same_change(known, it)));
    if has_same_suspect || earlier.has_error_of(&present) || present.has_error_of(&earlier) {
        return Fault::Same;
    }
    // The evidence of a shared cause is that of any client, and a crash loop keeps its start.
    let recovery = gone_at(issue);
    if finding.foreign_objects().next().is_some() || finding.since.is_some_and(|since| Some(since) <= recovery) {
        return Fault::Unknown;
    }
    let has_other_suspect = suspect.is_some_and(|it| !earlier.suspects.is_empty() || it.time > recovery);
    if has_other_suspect || (earlier.error.is_some() && present.error.is_some()) {
        Fault::Other
    } else {
        Fault::Unknown
    }
}

/// Compares two incidents of one object, each with its report. The suspects do not count, because
/// a deploy lies between the incidents.
pub(crate) fn compare_incidents(
    (earlier, earlier_report): (&Issue, Option<&AIInsight>),
    (later, later_report): (&Issue, Option<&AIInsight>),
) -> Fault {
    let first = Marks::of_incident(earlier, earlier_report);
    let second = Marks::of_incident(later, later_report);
    if first.error.is_some() && second.error.is_some() {
        let is_same = first.has_error_of(&second) || second.has_error_of(&first);
        return if is_same { Fault::Same } else { Fault::Other };
    }
    match (earlier.label(CAUSE_LABEL), later.label(CAUSE_LABEL)) {
        _ if same_fault_as(later) == Some(earlier.name()) => Fault::Same,
        (Some(one), Some(other)) if one != other => Fault::Other,
        _ if first.has_error_of(&second) || second.has_error_of(&first) => Fault::Same,
        // An alert has no report.
        (None, None) if earlier.spec.description == later.spec.description => Fault::Same,
        _ => Fault::Unknown,
    }
}

impl Marks {
    fn of_incident(issue: &Issue, insight: Option<&AIInsight>) -> Self {
        let report = insight.map(report::stored).unwrap_or_default();
        let evidence = report
            .evidence
            .iter()
            .filter_map(|it| Some((it.origin?, it.text.as_str())));
        let clues = report.clues.iter().map(|it| it.text.as_str());
        Self::new(&evidence.collect::<Vec<_>>(), clues, changes::stored(issue))
    }

    fn of_finding(finding: &Finding) -> Self {
        let evidence = finding.evidence.iter().map(|it| (it.origin, it.text.as_str()));
        let clues = finding.clues.iter().map(|it| it.text.as_str());
        Self::new(&evidence.collect::<Vec<_>>(), clues, finding.changes.clone())
    }

    fn new<'a>(
        evidence: &[(EvidenceOrigin, &'a str)],
        clues: impl Iterator<Item = &'a str>,
        mut changes: Vec<Change>,
    ) -> Self {
        // A callee that keeps losing its pod has another one at each flap.
        changes.retain(|it| it.blame.is_some() && it.resource.kind != "Pod");
        let error = evidence.iter().find(|(origin, _)| *origin == EvidenceOrigin::Log);
        // All figures of a signal read alike.
        let telling = evidence.iter().filter(|(origin, _)| *origin != EvidenceOrigin::Signal);
        Self {
            error: error.map(|(_, text)| (*text).to_owned()),
            facts: telling.map(|(_, text)| *text).chain(clues).map(str::to_owned).collect(),
            suspects: changes,
        }
    }

    /// Without a log, the deciding fact stands for the error.
    fn has_error_of(&self, other: &Self) -> bool {
        let error = other.error.as_ref().or(other.facts.first());
        error.is_some_and(|error| self.facts.iter().any(|fact| is_same_error(fact, error)))
    }
}
