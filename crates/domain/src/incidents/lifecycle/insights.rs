//! The writes that create the AIInsight of an incident, and keep it up to date.

use super::matching::Incidents;
use crate::{
    incidents::{
        evidence::{
            graph, insight, knowledge,
            measure::Measure,
            members,
            observation::{Observation, StoredIncidents},
            report,
        },
        record::{annotations::cause_changed_at, origin, state::State, status},
    },
    storage::{
        object::{MANAGED_BY_LABEL, MANAGER, is_managed},
        planned_write::annotations_patch,
    },
};
use opsdeck_api::insight::RULES_PROVIDER;
use opsdeck_diagnosis::{Finding, Trend, inspect};
use opsdeck_resources::{AIInsight, Address, Change, Issue, Kind, Typed as _, Verb};
use serde_json::{Value, json};

/// Returns the writes of the replicas, members and graphs of the incidents that have no finding.
pub(super) fn update_reports(
    absent: &Incidents<'_>,
    stored: &StoredIncidents<'_>,
    observation: Observation<'_>,
) -> Vec<Change> {
    let mut writes: Vec<_> = update_replicas(absent, stored, observation).collect();
    for issue in absent.values() {
        let is_followed = State::of(issue).problem_ended_at().is_none();
        let is_live = graph::is_live(issue, observation.time);
        if !is_followed && !is_live {
            continue;
        }
        // Two writes of one report would overwrite each other.
        let address = insight_address(issue);
        if writes.iter().all(|write| write.address != address)
            && let Some(insight) = (stored.insight_at)(&address)
        {
            let members = is_followed.then(|| update_members(issue, insight, observation));
            let graph = || is_live.then(|| update_graph(issue, insight, &[], observation, stored.own_namespace))?;
            writes.extend(members.flatten().or_else(graph));
        }
    }
    writes
}

fn update_members(issue: &Issue, insight: &AIInsight, observation: Observation<'_>) -> Option<Change> {
    if !report::may_have_members(insight) {
        return None;
    }
    let next = |known| members::without_finding(issue, known, observation);
    let annotations = report::with_members(insight, next, observation.time)?;
    Some(annotate_insight(issue, annotations))
}

/// Returns the writes that keep the replicas in the reports true, while the outages last but no
/// finding describes them.
fn update_replicas(
    absent: &Incidents<'_>,
    stored: &StoredIncidents<'_>,
    observation: Observation<'_>,
) -> impl Iterator<Item = Change> {
    let Observation { cluster, time, .. } = observation;
    let lasting = (absent.values()).filter(|issue| status::outage(issue).ended_at.is_none());
    let problems: Vec<_> = lasting.clone().map(|issue| (origin::problem(issue), time)).collect();
    let inspections = inspect(cluster, &problems, problems.len(), time);
    lasting.filter_map(move |issue| {
        let situation = &inspections.get(&origin::problem(issue))?.situation;
        let missing = Measure::of(issue, cluster).and_then(|it| it.missing_data(observation));
        let next_members = |known: &[_]| {
            let updated = members::updated(issue, known, None, observation, stored.own_namespace);
            members::without_finding(issue, updated, observation)
        };
        let insight = (stored.insight_at)(&insight_address(issue))?;
        let annotations = report::with_replicas(insight, situation, missing, next_members, time)?;
        Some(annotate_insight(issue, annotations))
    })
}

pub(super) fn update_insight(
    issue: &Issue,
    finding: &Finding,
    stored: &StoredIncidents<'_>,
    observation: Observation<'_>,
) -> Option<Change> {
    let now = observation.time;
    let (cluster, trends) = (
        observation.cluster,
        &graph::trends_with_callers(finding, observation.cluster),
    );
    let current = (stored.insight_at)(&insight_address(issue));
    let known = members::as_written(current);
    let members = members::updated(issue, &known, Some(finding), observation, stored.own_namespace);
    if let Some(current) = current.filter(|insight| knowledge::outlasts(issue, insight, finding, now)) {
        let write = report::with_present(current, finding, members, now).map(|it| annotate_insight(issue, it));
        return write.or_else(|| update_graph(issue, current, trends, observation, stored.own_namespace));
    }
    let has_new_members = members::have_news(&known, &members);
    let annotations = |insight| {
        report::annotations(issue.namespace(), insight, finding, members, cluster, now, |earlier| {
            graph::updated(issue, earlier, trends, cluster, stored.own_namespace, now)
        })
    };
    let Some(current) = current else {
        return Some(create_insight(issue, &annotations(None).unwrap_or_default()));
    };
    // The analysis of the operator's model stays beside the report.
    let is_own = is_managed(current) || !origin::is_adopted(issue);
    if is_own && insight::is_outdated(current.status.as_ref(), finding, cause_changed_at(issue), now) {
        let patch = json!({"status": insight::status(finding, now)});
        return Some(Change::unconditional(insight_address(issue), Verb::PatchStatus(patch)));
    }
    // The last report before a relapse has the replicas of the recovery.
    let changed_at = cause_changed_at(issue).max(status::outage(issue).relapsed_at());
    if report::is_outdated(current, finding, changed_at, now)
        || (has_new_members && report::may_update_members(current, now))
    {
        return Some(annotate_insight(issue, annotations(Some(current))?));
    }
    update_graph(issue, current, trends, observation, stored.own_namespace)
}

/// Returns the write that adds the new points to the graph of an incident, if it is due.
/// `found` are the series of its finding.
pub fn update_graph(
    issue: &Issue,
    insight: &AIInsight,
    found: &[Trend],
    Observation { cluster, time, .. }: Observation<'_>,
    own_namespace: &str,
) -> Option<Change> {
    let annotations = report::with_graph(insight, |earlier| {
        let is_due = graph::is_live(issue, time) && graph::is_due(issue, earlier, time);
        is_due.then(|| graph::updated(issue, earlier, found, cluster, own_namespace, time))?
    })?;
    Some(annotate_insight(issue, annotations))
}

pub(crate) fn insight_address(issue: &Issue) -> Address {
    Address::new(Kind::AIInsight, issue.namespace(), report::insight_name(issue))
}

pub(crate) fn annotate_insight(issue: &Issue, annotations: Value) -> Change {
    Change::unconditional(insight_address(issue), Verb::Patch(annotations_patch(annotations)))
}

pub(crate) fn create_insight(issue: &Issue, annotations: &Value) -> Change {
    let owner = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Issue", "controller": true,
        "name": issue.name(), "uid": issue.metadata.uid,
    });
    let manifest = json!({
        "metadata": {"labels": {MANAGED_BY_LABEL: MANAGER}, "annotations": annotations, "ownerReferences": [owner]},
        "spec": {"issueRef": {"name": issue.name()}, "provider": RULES_PROVIDER, "model": MANAGER},
    });
    Change::unconditional(insight_address(issue), Verb::Create(manifest))
}
