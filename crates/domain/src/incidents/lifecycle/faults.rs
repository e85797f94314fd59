//! Tells whether a finding is the fault of an incident, or another one.

use super::{insight_address, recovery::MIN_SERVED_TIME};
use crate::{
    formats::duration::later,
    incidents::{
        evidence::{errors, observation::StoredIncidents, report},
        record::{
            annotations::{gone_at, recovered_at, same_fault_as},
            changes, origin,
            responses::failed_at,
            status,
        },
    },
};
use jiff::SignedDuration;
use opsdeck_api::diagnosis::EvidenceOrigin;
use opsdeck_diagnosis::{Change, ErrorOrigin, Finding, FirstError, has_same_pattern, is_same_error};
use opsdeck_resources::{AIInsight, Issue, Typed as _, issue::CAUSE_LABEL, moment};

/// The errors that appear this soon after a page belong to its fault. Logs are read a little late.
pub(super) const ONSET_TIME: SignedDuration = SignedDuration::from_secs(20);
/// The first errors of a fault can come this long before its failures.
const MAX_ERROR_LEAD: SignedDuration = SignedDuration::from_mins(1);
/// A later error of a container that has logged nothing before is news.
const MAX_UNREAD_TIME: SignedDuration = SignedDuration::from_mins(5);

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

/// Compares a finding with an incident whose outage has ended.
pub(super) fn compare(issue: &Issue, finding: &Finding, stored: &StoredIncidents<'_>) -> Fault {
    if let Some(error) = deciding_error(finding)
        && !is_brief_recovery(issue, error)
        && is_new_error(issue, finding, error, stored)
    {
        return Fault::Other;
    }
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

/// A hotfix ends the failing pods, and its own pods fail a moment later. The incident has then not
/// recovered, so the rules for a lasting outage decide about the error.
fn is_brief_recovery(issue: &Issue, error: &FirstError) -> bool {
    let times = recovered_at(issue).zip(error.time);
    status::is_open(issue)
        && times.is_some_and(|(recovered, logged)| logged.duration_since(recovered) < MIN_SERVED_TIME)
}

/// Returns the workload's own error on which a finding rests. The evidence of a shared cause is that
/// of any client, so such a finding has none.
pub(super) fn deciding_error(finding: &Finding) -> Option<&FirstError> {
    let error = finding.situation.errors.first()?;
    let mut quotes = finding.evidence.iter().filter(|it| it.origin == EvidenceOrigin::Log);
    let decides = error.is_previous || quotes.any(|it| has_same_pattern(&it.text, &error.message));
    let is_own = error.workload == finding.resource && finding.foreign_objects().next().is_none();
    (decides && is_own && !error.occurrence.error.is_empty()).then_some(error)
}

/// Returns whether the fault of an incident does not include an error. It includes those with which
/// its outage has begun, and those on which its report rests.
pub(super) fn is_new_error(issue: &Issue, finding: &Finding, error: &FirstError, stored: &StoredIncidents<'_>) -> bool {
    let Some(report) = (stored.insight_at)(&insight_address(issue)).map(report::stored) else {
        return false;
    };
    let outage = status::outage(issue);
    let began_at = outage.relapsed_at().unwrap_or(outage.began_at);
    let onset_end = later(failed_at(issue), ONSET_TIME);
    let is_of_onset = |at| at <= onset_end && began_at.duration_since(at) <= MAX_ERROR_LEAD;
    // The logs of a crash can be unreadable at first.
    let was_unread = report.logs().next().is_none()
        && !error.while_ready
        && origin::cause(issue) == Some(finding.cause.name())
        && error.time < Some(later(onset_end, MAX_UNREAD_TIME))
        && finding.changes.iter().all(|change| change.time <= Some(onset_end));
    if report.certainty.is_none() || was_unread || error.time.is_some_and(is_of_onset) {
        return false;
    }
    let found = ErrorOrigin::of(&error.message, &error.occurrence.error);
    let facts = report
        .evidence
        .iter()
        .filter(|it| it.origin == Some(EvidenceOrigin::Log));
    let mut quotes: Vec<_> = facts.map(|it| it.text.to_string()).collect();
    for (log, known) in report.logs().filter_map(|log| Some((log, log.error.as_ref()?))) {
        let same_quotes = quotes.extract_if(.., |quote| has_same_pattern(quote, &known.message));
        let is_own = same_quotes.count() > 0 || known.time.as_deref().and_then(moment::parse) <= Some(onset_end);
        let is_same = ErrorOrigin::of(&known.message, log.error_lines()).is_same(&found);
        if is_own && is_same.unwrap_or_else(|| errors::has(log, error)) {
            return false;
        }
    }
    // A report has room for only a few errors with their stack traces.
    !quotes.iter().any(|quote| {
        let is_same = ErrorOrigin::of(quote, std::slice::from_ref(quote)).is_same(&found);
        is_same.unwrap_or_else(|| has_same_pattern(quote, &error.message))
    })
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
