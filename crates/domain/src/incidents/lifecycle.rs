//! Opens and resolves incidents according to the findings of the diagnosis.
//!
//! The state is in the Issues themselves, so a restart or another replica continues where this one
//! stopped. [`IncidentTracker::next_writes`] returns the next writes, and none if all incidents
//! are up to date.

mod closing;
mod faults;
mod impacts;
mod insights;
mod installation;
mod skipped;

pub use insights::update_graph;
pub(crate) use insights::{annotate_insight, create_insight, insight_address};
pub use installation::OldProblems;
pub use skipped::{NoIncident, SkippedFinding};

use self::{
    faults::Fault,
    impacts::Roots,
    insights::{update_insight, update_replicas},
};
use super::{
    adoption::{self, Foreign},
    annotations::{self, Edit, cause_changed_at, recovered_at},
    changes,
    containment::is_contained,
    ending::{self, Ending},
    graph, impact, imported, manifest,
    measure::{self, Measure},
    members,
    recovery::{self, Health},
    signals::risk_score,
    state::State,
    status::{self, is_open},
};
use crate::{
    access::{audit::AuditAction, tenancy},
    formats::text::shorten,
    incidents::{alerts::stored::is_firing, correction, origin, owners},
    storage::{object::conditional, planned_write::PlannedWrite},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cause, Cluster, Diagnosis, Finding, IGNORE_ANNOTATION};
use opsdeck_resources::{
    AIInsight, Address, Change, Issue, IssueState, ResourceRef, Severity, Typed as _, Verb, issue::CAUSE_LABEL,
};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    sync::Arc,
};

/// Limits the writes and audit events of a problem that alternates between two causes.
const MIN_CAUSE_TIME: SignedDuration = SignedDuration::from_mins(1);
/// A problem must be gone for this long before its incident is resolved.
pub(crate) const RECOVERY_TIME: SignedDuration = SignedDuration::from_mins(2);
/// One diagnosis alone resolves no incident: it can be of a recording, or fall between the two
/// writes with which a person reopens the incident.
const MIN_WATCH_TIME: SignedDuration = SignedDuration::from_secs(5);
/// A problem that returns within this time reopens its incident.
pub(crate) const REOPEN_TIME: SignedDuration = SignedDuration::from_mins(10);
const MAX_FIRST_CAUSE_CHARS: usize = 500;

/// A cluster at one time, and the problems that the diagnosis has found in it.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    pub cluster: &'a Cluster,
    pub diagnosis: &'a Diagnosis,
    /// Kinds whose objects could not be read, such as `Node`.
    pub unread_kinds: &'a [String],
    pub time: Timestamp,
}

/// The incidents in the store.
#[expect(missing_debug_implementations, reason = "contains closures")]
pub struct StoredIncidents<'a> {
    /// Includes the Issues without a say, which only use up their names.
    pub issues: Vec<&'a Issue>,
    /// Gets the incidents that cannot be stored beside their object.
    pub own_namespace: &'a str,
    pub insight_at: &'a dyn Fn(&Address) -> Option<&'a AIInsight>,
    /// Tells whether a deleted incident has left objects under a name, such as its post-mortem.
    pub is_name_used: &'a dyn Fn(&Address) -> bool,
}

/// One write that brings an incident up to date.
#[derive(Debug)]
pub enum IncidentWrite {
    /// Opens an incident or updates its details.
    Update(Change),
    /// Resolves an incident, with an audit event.
    Resolution(Arc<Issue>, Ending, PlannedWrite),
    /// Reopens an incident or changes its cause, with an audit event.
    Transition(Arc<Issue>, AuditAction, PlannedWrite),
}

/// Compares findings with the stored incidents.
#[derive(Clone, Debug, Default)]
pub struct IncidentTracker {
    /// Also continue the Issues of the ChatCLI operator and of people.
    pub adopts: bool,
    /// True if the findings are those of the running cluster, and not of a recording.
    pub is_live: bool,
    /// True while a watch is interrupted. Outdated objects can show a problem, but not its end.
    pub is_outdated: bool,
    /// None until the time of the installation is known.
    pub old_problems: Option<OldProblems>,
    /// The objects of which the store has refused a change after the last diagnosis.
    pub refused: BTreeSet<Address>,
    watched: BTreeMap<Address, Watch>,
    skipped: Vec<SkippedFinding>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Watch {
    /// None while the problem is found.
    gone_since: Option<Timestamp>,
    /// None while the object has another problem.
    serving_since: Option<Timestamp>,
}

/// Identity of a problem: the object and the cause.
type ProblemKey = (ResourceRef, String);
type Incidents<'a> = BTreeMap<ProblemKey, &'a Issue>;

impl IncidentWrite {
    pub(super) fn resolve(issue: &Issue, ending: Ending, text: &str, now: Timestamp) -> Self {
        Self::Resolution(
            Arc::new(issue.clone()),
            ending,
            status::resolved(issue, ending, text, now),
        )
    }

    pub fn address(&self) -> Address {
        match self {
            Self::Update(change) => change.address.clone(),
            Self::Resolution(issue, ..) | Self::Transition(issue, ..) => issue.address(),
        }
    }
}

impl IncidentTracker {
    /// Returns the writes that bring the incidents up to date.
    ///
    /// Call it again after the writes: a new incident gets its status and insight in later steps.
    pub fn next_writes(&mut self, observation: Observation<'_>, stored: &StoredIncidents<'_>) -> Vec<IncidentWrite> {
        let now = observation.time;
        let mut believed = stored.issues.clone();
        believed.retain(|issue| tenancy::is_believed(issue, stored.own_namespace));
        let latest = latest_incidents(&believed);
        self.skipped.clear();
        let (mut findings, mut present) = (Vec::new(), BTreeSet::new());
        // The decisions of the diagnosis tell why a finding is not relevant.
        for finding in observation.diagnosis.findings.iter().filter(|it| it.is_relevant()) {
            if finding.part_of.is_some() {
                self.skip(finding, NoIncident::PartOfChange);
            } else if is_containment(finding, &believed) {
                self.skip(finding, NoIncident::Contained);
            } else if present.insert(problem_of_finding(finding)) {
                findings.push(finding);
            } else {
                // Kinds of two API groups can have the same name, and an Issue has no group.
                self.skip(finding, NoIncident::Duplicate);
            }
        }
        let roots = Roots::new(&findings, &latest, observation, stored.own_namespace);
        let mut absent = latest.clone();
        absent.retain(|problem, issue| !present.contains(problem) && !is_unverifiable(issue, observation));
        let mut alerted = open_alert_incidents(&believed);
        let mut foreign = Foreign::new(if self.adopts { &believed } else { &[] }, observation.cluster);
        let earlier = mem::take(&mut self.watched);
        let mut writes = Vec::new();
        for finding in findings {
            let previous = latest.get(&problem_of_finding(finding)).copied();
            if let Some(issue) = previous.filter(|issue| is_open(issue)) {
                if let Some(end) = end_before(issue, finding, stored, observation) {
                    writes.push(end);
                    continue;
                }
                self.watched.entry(issue.address()).or_default().serving_since = finding.serving_since;
                let write = update(issue, finding, stored, observation);
                writes.extend(self.confirm_import(issue, finding, write).map(IncidentWrite::Update));
                writes.extend(foreign.merge_into(issue, finding, now));
                continue;
            }
            let ended_at = previous.and_then(|it| closing::outage_ended_at(it, finding, stored.own_namespace, now));
            if previous.is_some() && ended_at.is_none() {
                self.skip(finding, NoIncident::StaysClosed);
                continue;
            }
            // An imported recording can be older than the resolution.
            if ended_at.is_some_and(|ended_at| now < ended_at) {
                self.skip(finding, NoIncident::Outdated);
                continue;
            }
            let open = take_open_incident(&mut absent, finding);
            let open = open.or_else(|| alerted.remove(&problem_of_finding(finding).0));
            if let Some(issue) = open.or_else(|| foreign.take(finding)) {
                let relapse = end_before(issue, finding, stored, observation)
                    .or_else(|| relapse(issue, finding.since, now).map(IncidentWrite::Update));
                writes.extend(relapse.or_else(|| change_cause(issue, finding, observation)));
                self.skip(finding, NoIncident::Continued);
                continue;
            }
            let fault = previous.map(|issue| faults::compare(issue, finding, stored));
            writes.push(match previous.zip(ended_at) {
                Some((issue, ended_at)) if is_relapse(issue, ended_at, now) && fault != Some(Fault::Other) => {
                    let mark = closing::mark_outgrown(finding, issue, stored.own_namespace);
                    mark.map_or_else(|| reopen(issue, finding, now), IncidentWrite::Update)
                }
                _ => IncidentWrite::Update(with_cause(
                    manifest::create(finding, previous, stored, observation.cluster),
                    finding,
                    roots.owners.of_finding(finding),
                    previous.filter(|_| fault == Some(Fault::Same)),
                )),
            });
        }
        let mut reports: Vec<_> = update_replicas(&absent, stored, observation).collect();
        for issue in absent.values().filter(|issue| graph::is_live(issue, now)) {
            // Two writes of one report would overwrite each other.
            let address = insight_address(issue);
            let insight = (stored.insight_at)(&address).filter(|_| reports.iter().all(|it| it.address != address));
            let update = |insight| update_graph(issue, insight, &[], observation, stored.own_namespace);
            reports.extend(insight.and_then(update));
        }
        writes.extend(reports.into_iter().map(IncidentWrite::Update));
        for issue in absent.into_values().chain(foreign.into_verifiable()) {
            let watch = earlier.get(&issue.address()).copied().unwrap_or_default();
            if self.is_outdated {
                self.watched.insert(issue.address(), watch);
                continue;
            }
            writes.extend(self.recover(issue, watch, roots.may_merge(issue), observation));
        }
        roots.store_owners(&mut writes, &believed, self.adopts);
        roots.store_own_causes(&mut writes, &believed);
        roots.store_first(
            &mut writes,
            stored,
            self.old_problems.as_ref().unwrap_or(&OldProblems::default()),
            self.adopts,
        );
        writes
    }

    /// Returns the findings that the last call of [`Self::next_writes`] has given no incident.
    pub fn skipped(&self) -> &[SkippedFinding] {
        &self.skipped
    }

    fn skip(&mut self, finding: &Finding, reason: NoIncident) {
        self.skipped.push(SkippedFinding::new(finding, reason));
    }

    /// Puts the confirmation of an imported incident after the writes of its status and severity,
    /// and before those of its report, which can change with every diagnosis.
    fn confirm_import(&self, issue: &Issue, finding: &Finding, write: Option<Change>) -> Option<Change> {
        let writes_issue = write.as_ref().is_some_and(|it| it.address == issue.address());
        if writes_issue || !self.is_live || finding.serving_since.is_some() {
            return write;
        }
        imported::confirm(issue).or(write)
    }

    /// Returns the next write for an incident whose problem is not found.
    fn recover(
        &mut self,
        issue: &Issue,
        earlier: Watch,
        may_merge: Option<bool>,
        observation: Observation<'_>,
    ) -> Option<IncidentWrite> {
        let now = observation.time;
        let mark = |at| IncidentWrite::Update(Edit::new().recovered(at).write(issue));
        if !is_open(issue) {
            let has_ended = State::of(issue).problem_ended_at().is_none()
                && recovery::health(issue, observation) != Health::Failing;
            return has_ended.then(|| mark(now));
        }
        if annotations::is_reopened_by_alert(issue) && is_firing(issue) {
            return None;
        }
        // If a person has reopened the incident, only a person tells that it is over.
        if origin::is_reopened_by_person(issue) {
            return match recovery::health(issue, observation) {
                Health::Serving => recovered_at(issue).is_none().then(|| mark(now)),
                _ => relapse(issue, None, now).map(IncidentWrite::Update),
            };
        }
        let (state, stored) = (recovery::health(issue, observation), recovered_at(issue));
        let is_serving = state == Health::Serving;
        if is_serving && stored.is_none() && recovery::is_excluded(issue, observation.cluster) {
            let text = format!("excluded by the annotation {IGNORE_ANNOTATION}");
            return (!is_firing(issue)).then(|| IncidentWrite::resolve(issue, Ending::Unwatched, &text, now));
        }
        if state == Health::Failing || (!is_serving && stored.is_some()) {
            return relapse(issue, None, now).map(IncidentWrite::Update);
        }
        let measured = || {
            let began = Measure::of(issue, observation.cluster)?.successes_began(observation)?;
            Some(began.max(status::opened_at(issue)))
        };
        let serving_since = stored
            .or(earlier.serving_since)
            .or_else(measured)
            .unwrap_or(now)
            .min(now);
        let gone_since = earlier
            .gone_since
            .filter(|_| earlier.serving_since.is_some() == is_serving);
        let continued = stored.map(|at| at.max(now.checked_sub(RECOVERY_TIME - MIN_WATCH_TIME).unwrap_or(now)));
        let gone_since = gone_since.or(continued).unwrap_or(now).min(now);
        let watch = Watch {
            gone_since: Some(gone_since),
            serving_since: is_serving.then_some(serving_since),
        };
        self.watched.insert(issue.address(), watch);
        let is_watched = now.duration_since(gone_since) >= RECOVERY_TIME;
        let is_due = may_merge
            .filter(|_| !is_serving && origin::is_diagnosed(issue))
            .unwrap_or(is_watched);
        // The resolution comes first, because a full Issue refuses the annotation.
        if !is_due || is_firing(issue) {
            return (is_serving && stored.is_none()).then(|| mark(serving_since));
        }
        let (ending, text) = match state {
            Health::Superseded(text) => (Ending::Superseded, text),
            _ => (
                recovery::ending(issue, observation.cluster),
                recovery::describe(issue, observation.cluster, serving_since),
            ),
        };
        Some(IncidentWrite::resolve(issue, ending, &text, now))
    }
}

/// Resolves a recovering incident at once if its object has another fault, which then gets its own.
fn end_before(
    issue: &Issue,
    finding: &Finding,
    stored: &StoredIncidents<'_>,
    Observation { cluster, time, .. }: Observation<'_>,
) -> Option<IncidentWrite> {
    let recovery = recovered_at(issue)?;
    let may_end = origin::is_diagnosed(issue) && !origin::is_reopened_by_person(issue) && !is_firing(issue);
    (may_end && faults::compare(issue, finding, stored) == Fault::Other).then(|| {
        IncidentWrite::resolve(
            issue,
            Ending::Recovered,
            &recovery::describe(issue, cluster, recovery),
            time,
        )
    })
}

/// Returns whether a problem reopens its incident. It does as long as the alert is open.
fn is_relapse(issue: &Issue, ended_at: Timestamp, now: Timestamp) -> bool {
    now.duration_since(ended_at) <= REOPEN_TIME || Some(now) < impact::alert_ends_at(issue)
}

/// Adds the cause to the creation of an Issue, because a slow API server delays the report.
/// `earlier` is the last incident of the same fault.
fn with_cause(mut change: Change, finding: &Finding, owner: Option<&str>, earlier: Option<&Issue>) -> Change {
    if let Verb::Create(manifest) = &mut change.verb {
        let mut edit = Edit::new()
            .first_cause(&shorten(&finding.detail, MAX_FIRST_CAUSE_CHARS))
            .own_cause(finding.has_own_cause);
        if let Some(earlier) = earlier {
            edit = edit.same_fault_as(earlier.name());
        }
        edit.add_to(manifest);
        if let Some(owner) = owner {
            manifest["metadata"]["labels"][owners::ISSUE_LABEL] = owner.into();
        }
    }
    change
}

/// Returns the write that removes the end of an earlier outage, if the incident has one.
fn relapse(issue: &Issue, since: Option<Timestamp>, now: Timestamp) -> Option<Change> {
    annotations::has_end(issue).then(|| recovery::relapse(issue, since, now).write(issue))
}

/// Returns whether a finding only says that the object of a contained incident has no replicas.
fn is_containment(finding: &Finding, issues: &[&Issue]) -> bool {
    let is_its_incident = |issue: &&Issue| is_contained(issue) && origin::problem(issue) == finding.resource;
    finding.cause == Cause::ScaledToZero && issues.iter().any(is_its_incident)
}

/// Returns the latest incident of each problem that the diagnosis has found.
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

/// Returns the open incidents of alerts by their object. They continue with the cause of a finding.
fn open_alert_incidents<'a>(issues: &[&'a Issue]) -> BTreeMap<&'a ResourceRef, &'a Issue> {
    let open = (issues.iter().copied()).filter(|issue| origin::is_from_alert(issue) && is_open(issue));
    open.map(|issue| (&issue.spec.resource, issue)).collect()
}

/// Removes and returns an open incident of the finding's object.
fn take_open_incident<'a>(incidents: &mut Incidents<'a>, finding: &Finding) -> Option<&'a Issue> {
    let (resource, _) = problem_of_finding(finding);
    let (problem, _) = incidents
        .range((resource.clone(), String::new())..)
        .take_while(|((other, _), _)| *other == resource)
        .find(|(_, issue)| is_open(issue))?;
    incidents.remove(&problem.clone())
}

pub(super) fn problem_of_finding(finding: &Finding) -> ProblemKey {
    let opsdeck_diagnosis::ResourceRef {
        kind, namespace, name, ..
    } = finding.resource.clone();
    (ResourceRef { kind, name, namespace }, finding.cause.name().to_owned())
}

/// Returns the next writes for an open incident with a finding.
fn update(
    issue: &Issue,
    finding: &Finding,
    stored: &StoredIncidents<'_>,
    observation: Observation<'_>,
) -> Option<Change> {
    let now = observation.time;
    if issue.status.as_ref().is_none_or(|status| status.detected_at.is_none()) {
        // The restarts of a pod also count those of its earlier crash loops.
        let earlier = (stored.issues.iter().copied()).filter(|other| {
            (other.namespace(), &other.spec.resource) == (issue.namespace(), &issue.spec.resource)
                && origin::cause(other) == origin::cause(issue)
        });
        let last_recovery = earlier.filter_map(recovered_at).max();
        let since = finding.since.filter(|since| Some(*since) >= last_recovery);
        return Some(conditional(
            issue,
            status::detected(issue, since.unwrap_or(now).min(now)),
        ));
    }
    let reset = ending::reset(issue, now).map(|verb| conditional(issue, verb));
    if let Some(write) = reset.or_else(|| relapse(issue, finding.since, now)) {
        return Some(write);
    }
    // Before the annotations, which a full Issue refuses.
    if is_more_severe(finding, issue) {
        let spec = severity_fields(finding);
        return Some(conditional(issue, Verb::Patch(json!({ "spec": spec }))));
    }
    if let Some(title) = new_title(issue, finding, stored) {
        return Some(conditional(issue, Verb::Patch(json!({"spec": {"description": title}}))));
    }
    if let Some(changes) = changes::updated(issue, &finding.changes) {
        return Some(Edit::new().record(&changes::RECORD, Some(changes)).write(issue));
    }
    if is_unverifiable(issue, observation) {
        return Some(Edit::new().found_indirectly().write(issue));
    }
    update_insight(issue, finding, stored, observation).or_else(|| {
        // The series of a finding can be unknown when its incident opens.
        let lacks_measure = finding.cause.is_measured() && annotations::measure(issue).is_none();
        let measure = lacks_measure.then(|| measure::annotation(finding, observation.cluster))??;
        Some(Edit::new().measure(Some(measure)).write(issue))
    })
}

/// Returns the next title of a shared incident. It follows the spread of the outage but not the
/// recovery, so that a resolved incident tells its whole extent.
fn new_title(issue: &Issue, finding: &Finding, stored: &StoredIncidents<'_>) -> Option<String> {
    let title = manifest::description(finding);
    if !finding.resource.has_parts() || title == issue.spec.description {
        return None;
    }
    let known = members::stored((stored.insight_at)(&insight_address(issue)));
    if members::common_image(&known).is_some() && members::affected(issue, finding).len() < known.len() {
        return None;
    }
    let failing: BTreeSet<_> = finding.foreign_objects().map(|it| &it.namespace).collect();
    let reached = impact::Impact::of(issue).spread.unwrap_or_default().namespaces;
    (failing.len() >= reached.len()).then_some(title)
}

/// Returns whether the diagnosis can no longer see the problem of an incident.
fn is_unverifiable(issue: &Issue, observation: Observation<'_>) -> bool {
    observation.unread_kinds.contains(&issue.spec.resource.kind) && !annotations::is_found_indirectly(issue)
}

fn is_more_severe(finding: &Finding, issue: &Issue) -> bool {
    correction::is_worse(&finding.severity.name().into(), issue)
}

fn severity_fields(finding: &Finding) -> Value {
    let severity = Severity::from(finding.severity.name());
    json!({"severity": severity, "riskScore": risk_score(&severity)})
}

/// Lets an incident continue with another cause, so that one outage is counted once.
fn change_cause(issue: &Issue, finding: &Finding, observation: Observation<'_>) -> Option<IncidentWrite> {
    let now = observation.time;
    if cause_changed_at(issue).is_some_and(|changed_at| now.duration_since(changed_at) < MIN_CAUSE_TIME) {
        return None;
    }
    let mut patch = manifest::cause_fields(finding);
    adoption::complete(&mut patch, issue, finding);
    let mut edit = Edit::new()
        .cause_changed(now)
        .measure(measure::annotation(finding, observation.cluster))
        .record(&changes::RECORD, None);
    // A snooze or acknowledgement must not hide a later problem than the person has seen.
    if adoption::is_reported_before(issue, finding) {
        edit = edit.without_acknowledgement().without_snooze();
    }
    edit.add_to(&mut patch);
    let plan = PlannedWrite::new(Verb::Patch(patch))
        .with_audit_detail("from", issue.label(CAUSE_LABEL).unwrap_or_default())
        .with_audit_detail("to", finding.cause.name());
    let action = AuditAction::IssueCauseChanged;
    Some(IncidentWrite::Transition(Arc::new(issue.clone()), action, plan))
}

fn reopen(issue: &Issue, finding: &Finding, now: Timestamp) -> IncidentWrite {
    let mut edit = recovery::relapse(issue, finding.since, now);
    let reason = if closing::is_outgrown(issue) {
        edit = edit.outgrown_closing(None);
        "the problem has become worse"
    } else {
        "the problem has returned"
    };
    let plan = status::reopened(issue, &IssueState::Detected, reason, now);
    let plan = plan.followed_by(edit.patch());
    IncidentWrite::Transition(Arc::new(issue.clone()), AuditAction::IssueReopened, plan)
}
