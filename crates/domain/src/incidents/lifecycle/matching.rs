//! Matches the findings of one diagnosis to the stored incidents.

use super::{
    NoIncident, SkippedFinding, closing,
    faults::{self, Fault},
    insight_address,
    table::Seen,
    writes::is_more_severe,
};
use crate::incidents::{
    alerts::stored::is_firing,
    evidence::{
        knowledge,
        observation::{Observation, StoredIncidents, problem_of_finding},
    },
    lifecycle::adoption::Foreign,
    record::{
        annotations,
        containment::is_contained,
        origin,
        state::State,
        status::{is_open, opened_at},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cause, Finding};
use opsdeck_resources::{Issue, ResourceRef, Typed as _, issue::CAUSE_LABEL};
use std::collections::{BTreeMap, BTreeSet};

/// An alert can fire this long before the diagnosis sees the start of the same problem.
const MAX_ALERT_LEAD: SignedDuration = SignedDuration::from_mins(2);

/// Incidents by their object and cause.
pub(super) type Incidents<'a> = BTreeMap<(ResourceRef, String), &'a Issue>;

pub(super) struct Matches<'a> {
    /// The latest incident of each problem, unless its finding goes to another one.
    pub latest: Incidents<'a>,
    pub found: Vec<Match<'a>>,
    pub skipped: Vec<SkippedFinding>,
    /// The latest incidents that no finding has taken.
    pub absent: Incidents<'a>,
    /// The Issues of others that no finding has taken, and whose end the diagnosis decides.
    pub foreign: Vec<&'a Issue>,
}

pub(super) struct Match<'a> {
    pub finding: &'a Finding,
    /// None for a problem that has had no incident.
    pub incident: Option<(&'a Issue, Seen)>,
    /// The incident has another cause, or is of an alert or of others.
    pub continues_other: bool,
    /// The Issues of others about the problem of an open incident.
    pub duplicates: Vec<&'a Issue>,
}

/// The open incidents that a finding can continue with its own cause.
struct Candidates<'a> {
    absent: Incidents<'a>,
    of_alerts: BTreeMap<&'a ResourceRef, &'a Issue>,
    foreign: Foreign<'a>,
}

// === impl Matches ===

impl<'a> Matches<'a> {
    /// With `adopts`, findings also continue the Issues of the ChatCLI operator and of people.
    pub(super) fn new(
        believed: &[&'a Issue],
        adopts: bool,
        observation: Observation<'a>,
        stored: &StoredIncidents<'_>,
    ) -> Self {
        let mut latest = latest_incidents(believed);
        let (findings, skipped) = distinct_findings(observation, believed);
        let present: BTreeSet<_> = findings.iter().copied().map(problem_of_finding).collect();
        for finding in findings.iter().filter(|finding| finding.cause.is_general()) {
            if let Some(problem) = better_known(finding, &latest, &present, observation, stored)
                && let Some(issue) = latest.remove(&problem)
            {
                latest.insert(problem_of_finding(finding), issue);
            }
        }
        let mut absent = latest.clone();
        absent.retain(|problem, issue| !present.contains(problem) && !is_unverifiable(issue, observation));
        let of_alerts = (believed.iter().copied()).filter(|issue| origin::is_from_alert(issue) && is_open(issue));
        let mut candidates = Candidates {
            absent,
            of_alerts: of_alerts.map(|issue| (&issue.spec.resource, issue)).collect(),
            foreign: Foreign::new(if adopts { believed } else { &[] }, observation.cluster),
        };
        let found = findings.into_iter().map(|finding| {
            let previous = latest.get(&problem_of_finding(finding)).copied();
            Match::new(finding, previous, &mut candidates, observation, stored)
        });
        let found: Vec<_> = found.collect();
        // The earlier incident would otherwise tell other teams of the new outage, with its own
        // number and acknowledgement.
        for matched in found.iter().filter(|matched| matched.leaves_previous()) {
            latest.remove(&problem_of_finding(matched.finding));
        }
        Self {
            found,
            latest,
            skipped,
            absent: candidates.absent,
            foreign: candidates.foreign.into_verifiable().collect(),
        }
    }
}

// === impl Match ===

impl<'a> Match<'a> {
    fn new(
        finding: &'a Finding,
        previous: Option<&'a Issue>,
        candidates: &mut Candidates<'a>,
        observation: Observation<'_>,
        stored: &StoredIncidents<'_>,
    ) -> Self {
        let mut matched = Self {
            finding,
            incident: None,
            continues_other: false,
            duplicates: Vec::new(),
        };
        if let Some(issue) = previous {
            let seen = if is_open(issue) {
                other_fault(issue, finding, stored).unwrap_or(Seen::Problem)
            } else {
                closing::compare(issue, finding, stored, observation.time)
            };
            if seen == Seen::Problem {
                matched.duplicates = candidates.foreign.take_duplicates(finding);
            }
            matched.incident = Some((issue, seen));
            if is_open(issue) || matches!(seen, Seen::Unchanged | Seen::Outdated) {
                return matched;
            }
        }
        // One outage is one incident, so an open one comes before a reopening or a new one.
        if let Some(issue) = candidates.take(finding) {
            matched.incident = Some((issue, other_fault(issue, finding, stored).unwrap_or(Seen::OtherCause)));
            matched.continues_other = true;
        }
        matched
    }

    fn leaves_previous(&self) -> bool {
        self.continues_other || matches!(self.incident, Some((_, Seen::ReturnedLate | Seen::OtherFault)))
    }
}

// === impl Candidates ===

impl<'a> Candidates<'a> {
    fn take(&mut self, finding: &Finding) -> Option<&'a Issue> {
        let (resource, _) = problem_of_finding(finding);
        let open = (self.absent.range((resource.clone(), String::new())..))
            .take_while(|((other, _), _)| *other == resource)
            .find(|(_, issue)| is_open(issue));
        if let Some(problem) = open.map(|(problem, _)| problem.clone()) {
            return self.absent.remove(&problem);
        }
        match self.of_alerts.get(&resource) {
            Some(issue) if is_later_fault(finding, issue) => None,
            Some(_) => self.of_alerts.remove(&resource),
            None => self.foreign.take(finding),
        }
    }
}

/// Returns whether a problem has begun long after the incident of an alert, and would not page as
/// a part of it. Whoever has acknowledged that alert has not seen the problem.
fn is_later_fault(finding: &Finding, issue: &Issue) -> bool {
    let is_late = |since: Timestamp| since.duration_since(opened_at(issue)) > MAX_ALERT_LEAD;
    finding.since.is_some_and(is_late) && !is_more_severe(finding, issue)
}

/// Returns the problem of a lasting incident whose cause a finding lacks only for want of data. The
/// finding then continues that incident, and does not change its cause.
fn better_known(
    finding: &Finding,
    latest: &Incidents<'_>,
    present: &BTreeSet<(ResourceRef, String)>,
    observation: Observation<'_>,
    stored: &StoredIncidents<'_>,
) -> Option<(ResourceRef, String)> {
    let own = problem_of_finding(finding);
    let lasts = |issue: &Issue| is_open(issue) || State::of(issue).problem_ended_at().is_none();
    if latest.get(&own).is_some_and(|issue| lasts(issue)) {
        return None;
    }
    let following = latest.range((own.0.clone(), String::new())..);
    let mut of_object = following.take_while(|((resource, _), _)| *resource == own.0);
    let (problem, _) = of_object.find(|(problem, issue)| {
        let knows_more = |insight| knowledge::outlasts(issue, insight, finding, observation.time);
        !present.contains(*problem)
            && lasts(issue)
            && (stored.insight_at)(&insight_address(issue)).is_some_and(knows_more)
    })?;
    Some(problem.clone())
}

/// Returns whether the diagnosis can no longer see the problem of an incident.
pub(super) fn is_unverifiable(issue: &Issue, observation: Observation<'_>) -> bool {
    observation.unread_kinds.contains(&issue.spec.resource.kind) && !annotations::is_found_indirectly(issue)
}

/// Returns None unless the finding ends a recovering incident.
fn other_fault(issue: &Issue, finding: &Finding, stored: &StoredIncidents<'_>) -> Option<Seen> {
    let is_recovering = matches!(State::of(issue), State::Recovering { .. });
    let may_end = is_recovering && origin::is_diagnosed(issue) && !is_firing(issue);
    (may_end && faults::compare(issue, finding, stored) == Fault::Other).then_some(Seen::OtherFault)
}

/// Returns the findings that need an incident, and the other relevant ones. The decisions of the
/// diagnosis tell why a finding is not relevant.
fn distinct_findings<'a>(observation: Observation<'a>, issues: &[&Issue]) -> (Vec<&'a Finding>, Vec<SkippedFinding>) {
    let (mut findings, mut skipped, mut problems) = (Vec::new(), Vec::new(), BTreeSet::new());
    for finding in (observation.diagnosis.findings.iter()).filter(|finding| finding.is_relevant()) {
        if finding.part_of.is_some() {
            skipped.push(SkippedFinding::new(finding, NoIncident::PartOfChange));
        } else if is_containment(finding, issues) {
            skipped.push(SkippedFinding::new(finding, NoIncident::Contained));
        } else if problems.insert(problem_of_finding(finding)) {
            findings.push(finding);
        } else {
            // Kinds of two API groups can have the same name, and an Issue has no group.
            skipped.push(SkippedFinding::new(finding, NoIncident::Duplicate));
        }
    }
    (findings, skipped)
}

/// Returns whether a finding only says that the object of a contained incident has no replicas.
fn is_containment(finding: &Finding, issues: &[&Issue]) -> bool {
    let is_its_incident = |issue: &&Issue| is_contained(issue) && origin::problem(issue) == finding.resource;
    finding.cause == Cause::ScaledToZero && issues.iter().any(is_its_incident)
}

fn latest_incidents<'a>(issues: &[&'a Issue]) -> Incidents<'a> {
    let mut latest = Incidents::new();
    for issue in issues.iter().filter(|issue| origin::is_diagnosed(issue)) {
        let problem = (
            issue.spec.resource.clone(),
            issue.label(CAUSE_LABEL).unwrap_or_default().to_owned(),
        );
        // After a change of cause, the open incident can be older than a closed one.
        let is_latest = |other: &&Issue| (is_open(other), other.created()) < (is_open(issue), issue.created());
        if latest.get(&problem).is_none_or(is_latest) {
            latest.insert(problem, issue);
        }
    }
    latest
}
