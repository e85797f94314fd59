//! Tells whether, when and how the outage of an incident has ended.

use crate::{
    incidents::{
        evidence::{
            earlier,
            measure::{MAX_RECOVERY_LAG, Measure},
            members,
            observation::{Observation, find, is_deleted},
            report,
        },
        record::{
            annotations::{self, Edit, recovered_at},
            containment::is_contained,
            ending::{self, Ending},
            origin,
            responses::Response,
            status::{closed_at, is_open},
        },
    },
    storage::object,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use opsdeck_diagnosis::{Cause, Cluster, IGNORE_ANNOTATION, Infrastructure, REVISION_ANNOTATION, Recoveries};
use opsdeck_resources::{AIInsight, Issue, ResourceRef, Typed as _, issue::CAUSE_LABEL};

/// A pod in a crash loop can be ready for moments. A shorter recovery is part of the outage.
pub(super) const MIN_SERVED_TIME: SignedDuration = SignedDuration::from_mins(1);
const MAX_SERVED_PERIODS: usize = 20;

#[derive(Debug, Eq, PartialEq)]
pub(crate) enum Health {
    /// The object or a workload that it has affected is stopped, is starting, or has a new problem.
    /// Or its signal does not show a recovery.
    Failing,
    /// Another finding covers the object. Contains the text for the note.
    Superseded(Phrase),
    Serving,
}

/// Returns the edit that starts another outage of an incident. `since` is the start of the
/// problem, which for a crash loop can lie before the recovery.
pub(crate) fn relapse(issue: &Issue, since: Option<Timestamp>, now: Timestamp) -> Edit {
    let mut edit = Edit::new().without_end();
    // An edit with kubectl names no outage until the next diagnosis, and would count for the new one.
    if !is_open(issue) {
        edit = Response::remove_all(edit, issue);
    }
    let Some(period) = served_period(issue, since, now) else {
        return edit;
    };
    let mut periods = annotations::served_periods(issue);
    periods.push(period);
    edit.served(&periods[periods.len().saturating_sub(MAX_SERVED_PERIODS)..])
}

/// Returns the edit that ends an outage. A person can reopen an incident whose workload still
/// serves. That has started no outage, so the earlier recovery counts again.
pub(crate) fn recovered(issue: &Issue, since: Timestamp) -> Edit {
    let reopened_at = annotations::reopening(issue).and_then(|reopening| reopening.at);
    let mut periods = annotations::served_periods(issue);
    match periods.pop() {
        Some((from, to)) if Some(to) == reopened_at && since.duration_since(to) < MAX_RECOVERY_LAG => {
            Edit::new().served(&periods).recovered(from)
        }
        _ => Edit::new().recovered(since),
    }
}

fn served_period(issue: &Issue, since: Option<Timestamp>, now: Timestamp) -> Option<(Timestamp, Timestamp)> {
    let is_proven = ending::of(issue) == Some(Ending::Fixed);
    let from = match recovered_at(issue) {
        Some(at) => at,
        // Opsdeck does not watch the incidents of others, so their outage has ended with their
        // closing.
        None if is_proven || !object::is_managed(issue) => closed_at(issue)?,
        None => return None,
    };
    let to = since.filter(|since| (from..now).contains(since)).unwrap_or(now);
    // The proof of a fix has shown that the workload served, however soon it was undone.
    let min_time = if is_proven {
        SignedDuration::from_secs(1)
    } else {
        MIN_SERVED_TIME
    };
    (to.duration_since(from) >= min_time).then_some((from, to))
}

/// Returns the affected workloads of the incidents whose outage lasts.
///
/// A tenant can edit the report of its incident, so a report speaks only for its own namespace.
pub fn restore<'a>(incidents: impl Iterator<Item = (&'a Issue, &'a AIInsight)>, own_namespace: &str) -> Recoveries {
    let mut recoveries = Recoveries::default();
    let lasts = |issue: &Issue| origin::is_diagnosed(issue) && is_open(issue) && recovered_at(issue).is_none();
    for (issue, insight) in incidents.filter(|(issue, _)| lasts(issue)) {
        let cause = origin::problem(issue);
        for workload in report::stored(insight).affected {
            if [own_namespace, &workload.namespace].contains(&issue.namespace()) {
                let workload = opsdeck_diagnosis::ResourceRef::new(&workload.kind, &workload.namespace, &workload.name);
                recoveries.add(&workload, &cause);
            }
        }
    }
    recoveries
}

/// Returns the object, the cause and the latest start of each incident whose outage lasts.
pub fn lasting<'a>(
    issues: impl Iterator<Item = &'a Issue>,
) -> Vec<(opsdeck_diagnosis::ResourceRef, Cause, Option<Timestamp>)> {
    let problem = |issue: &Issue| {
        let cause = Cause::ALL.iter().find(|it| Some(it.name()) == origin::cause(issue))?;
        // The first start would make the deploy that has brought the problem back seem a repair.
        let relapsed_at = annotations::served_periods(issue).last().map(|(_, until)| *until);
        let since = relapsed_at.or(issue.status.as_ref()?.detected_at);
        Some((origin::problem(issue), *cause, since))
    };
    let open = issues.filter(|issue| is_open(issue) && recovered_at(issue).is_none());
    open.filter_map(problem).collect()
}

/// Returns the health of the object of an incident whose own problem is not found.
pub(crate) fn health(issue: &Issue, observation: Observation<'_>) -> Health {
    let Observation {
        cluster,
        diagnosis,
        time,
        ..
    } = observation;
    let resource = &issue.spec.resource;
    let is_object = |other: &opsdeck_diagnosis::ResourceRef| {
        (&other.kind, &other.namespace, &other.name) == (&resource.kind, &resource.namespace, &resource.name)
    };
    // An imported recording can be older than the incident.
    let is_outdated = issue.status.as_ref().and_then(|status| status.detected_at) > Some(time);
    let mut unsettled = diagnosis.unsettled.iter();
    if is_outdated
        || is_contained(issue)
        || unsettled.any(|finding| finding.is_relevant() && is_object(&finding.resource))
    {
        return Health::Failing;
    }
    let mut findings = diagnosis
        .findings
        .iter()
        .filter(|it| it.is_relevant() && it.part_of.is_none());
    let other = findings.find(|other| is_object(&other.resource) || other.affected.iter().any(is_object));
    let mut starting = diagnosis.starting.iter().chain(&diagnosis.recovering);
    let is_unproven = || {
        Measure::of(issue, cluster).is_some_and(|it| !it.shows_recovery(observation) && !is_excluded(issue, cluster))
    };
    match other.filter(|_| !is_excluded(issue, cluster)) {
        Some(other) if is_object(&other.resource) => {
            Health::Superseded(phrase!("another problem remains ({})", other.title_phrase()))
        }
        Some(other) => Health::Superseded(phrase!("caused by another problem ({})", other.summary)),
        // After the recovery, a rollout or a further replica is no relapse.
        None if recovered_at(issue).is_none() && (starting.any(is_object) || is_unproven()) => Health::Failing,
        None => Health::Serving,
    }
}

/// Returns the health of an outside host or a group, which only its workloads tell. They show no
/// recovery if all of them now fail for other reasons.
pub(crate) fn health_by_members(issue: &Issue, insight: Option<&AIInsight>, observation: Observation<'_>) -> Health {
    let problem = origin::problem(issue);
    let is_unseen = problem.has_parts() || Infrastructure::of(&problem) == Some(Infrastructure::Host);
    if !is_unseen || recovered_at(issue).is_some() {
        return Health::Serving;
    }
    let members = members::as_written(insight);
    if !members::are_all_down(issue, &members, observation) {
        return Health::Serving;
    }
    match members::any_problem(&members, observation) {
        Some(other) => Health::Superseded(phrase!("another problem remains ({})", other.title_phrase())),
        None => Health::Failing,
    }
}

/// Returns the ending of an incident whose problem is gone. The deletion of other objects than
/// workloads, such as a policy or a dead node, is a repair.
pub(crate) fn ending(issue: &Issue, cluster: &Cluster) -> Ending {
    let resource = &issue.spec.resource;
    let is_workload = WorkloadKind::is_top_level(&resource.kind) || resource.kind == "Pod";
    if is_workload && is_deleted(cluster, resource) {
        Ending::Deleted
    } else {
        Ending::Recovered
    }
}

/// Returns a text such as "new revision 49 at 14:20 UTC".
pub(crate) fn describe(issue: &Issue, cluster: &Cluster, recovered_at: Timestamp) -> Phrase {
    let resource = &issue.spec.resource;
    let how = match (annotations::broken_revision(issue), revision(cluster, resource)) {
        _ if is_deleted(cluster, resource) => phrase!("deleted"),
        (Some(broken), Some(revision)) if broken != revision => phrase!("new revision {revision}"),
        _ => phrase!("healthy again"),
    };
    let recovery = phrase!("{how} at {} UTC", recovered_at.strftime("%H:%M"));
    match earlier::last_change(issue, cluster, recovered_at) {
        Some(change) if !is_deleted(cluster, resource) => phrase!("{recovery}, {change}"),
        _ => recovery,
    }
}

/// Returns whether [`IGNORE_ANNOTATION`] of the object or its namespace has the incident's cause.
pub(crate) fn is_excluded(issue: &Issue, cluster: &Cluster) -> bool {
    let namespace = object::resource("Namespace", "", &issue.spec.resource.namespace);
    let objects = [&issue.spec.resource, &namespace].into_iter();
    let values = objects.filter_map(|object| annotation_of(cluster, object, IGNORE_ANNOTATION));
    let mut causes = values.flat_map(|value| value.split(',').map(str::trim));
    causes.any(|cause| cause == "true" || Some(cause) == issue.label(CAUSE_LABEL))
}

/// Returns the revision of a Deployment.
pub(crate) fn revision<'a>(cluster: &'a Cluster, resource: &ResourceRef) -> Option<&'a str> {
    annotation_of(cluster, resource, REVISION_ANNOTATION)
}

fn annotation_of<'a>(cluster: &'a Cluster, resource: &ResourceRef, key: &str) -> Option<&'a str> {
    Some(find(cluster, resource)?.annotations.as_ref()?.get(key)?)
}
