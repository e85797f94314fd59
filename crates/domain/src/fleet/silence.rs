//! The incident that a hub opens for a member that it cannot read.

use super::{Member, registration::disconnected_at};
use crate::{
    incidents::{
        evidence::report::encode_slots,
        lifecycle::{
            create_insight, imported, insight_address,
            manifest::{issue_name, set_title},
        },
        record::{
            ending::Ending,
            origin,
            status::{detected, is_open, resolved},
        },
    },
    storage::{
        object::{self, MANAGED_BY_LABEL, MANAGER, conditional, uid},
        planned_write::PlannedWrite,
        stored::keys::{REPORT, REPORT_SLOTS},
    },
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, incident::SILENT_CLUSTER_CAUSE, phrase};
use opsdeck_resources::{
    Address, Change, ClusterRegistration, Issue, Kind, Typed as _, Verb, issue::CAUSE_LABEL, moment, vocabulary::Tier,
};
use serde_json::json;

/// A restart of an API server must not page anybody.
const MIN_FAILURES: usize = 4;
const SIGNAL: &str = "cluster_unreachable";
const ADVICE: &str = "Check the cluster's API server, the network between the clusters, and the kubeconfig.";

/// Returns the next writes for a silent member. `issues` are the hub's incidents about it.
///
/// The first call creates the Issue, which still needs its number. The second call completes it.
pub fn open(registration: &ClusterRegistration, member: &Member, issues: &[&Issue], now: Timestamp) -> Vec<Change> {
    let (Some(since), Some(failure), MIN_FAILURES..) = (member.stale_since(), &member.failure, member.failures) else {
        return Vec::new();
    };
    // Only the stored time is the same for all replicas, and after a restart.
    let Some(outage) = disconnected_at(registration) else {
        return Vec::new();
    };
    let readable = format!("cluster-{}-silent", registration.name());
    let name = issue_name(&readable, &[uid(registration), &moment::format(outage)]);
    // The name keeps an incident resolved that a person has resolved during this outage.
    match issues.iter().find(|issue| is_open(issue) || issue.name() == name) {
        None => vec![create(registration, name)],
        Some(issue) if issue.status.is_none() => describe(issue, &failure.message, since, now),
        Some(issue) => Vec::from_iter(imported::confirm(issue)),
    }
}

/// Returns the write that resolves the incident. `member` is None if its registration is deleted.
pub fn resolve(issue: &Issue, member: Option<&Member>, now: Timestamp) -> Option<PlannedWrite> {
    let (ending, text) = match member.map(|member| member.is_stable) {
        None => (Ending::Unwatched, "The registration was deleted"),
        Some(true) => (Ending::Recovered, "the cluster responds again"),
        Some(false) => return None,
    };
    let may_end = is_open(issue) && !origin::is_reopened_by_person(issue);
    may_end.then(|| resolved(issue, ending, text, now))
}

fn create(registration: &ClusterRegistration, name: String) -> Change {
    let severity = match registration.spec.tier {
        Tier::Critical => "critical",
        Tier::NonCritical => "medium",
        _ => "high",
    };
    // Without a namespace in the resource, only callers with a cluster-wide role see the incident.
    let resource = object::resource("Cluster", "", registration.name());
    let labels =
        json!({MANAGED_BY_LABEL: MANAGER, CAUSE_LABEL: SILENT_CLUSTER_CAUSE, "platform.chatcli.io/signal": SIGNAL});
    let mut manifest = json!({
        "metadata": {"labels": labels},
        "spec": {
            "severity": severity, "source": "watcher", "signalType": SIGNAL, "resource": resource,
        },
    });
    set_title(
        &mut manifest,
        &phrase!("{}: Cluster cannot be read", registration.name()),
    );
    let address = Address::new(Kind::Issue, registration.namespace(), name);
    Change::unconditional(address, Verb::Create(manifest))
}

fn describe(issue: &Issue, failure: &Phrase, since: Timestamp, now: Timestamp) -> Vec<Change> {
    let (cluster, at) = (&issue.spec.resource.name, moment::format(now));
    let cause = phrase!("The incidents of the cluster {cluster} are unknown. {failure}");
    let slots = encode_slots(&cause, None, []);
    let report = json!({"checkedAt": at, "cause": cause, "confidence": 1.0, "fix": {"text": ADVICE, "readOnly": true}});
    let status = json!({"analysis": cause, "confidence": 1.0, "recommendations": [ADVICE], "generatedAt": at});
    // The status of the Issue comes last, because notifications wait for it.
    vec![
        create_insight(issue, &json!({REPORT: report.to_string(), REPORT_SLOTS: slots})),
        Change::unconditional(insight_address(issue), Verb::PatchStatus(json!({"status": status}))),
        conditional(issue, detected(issue, since)),
    ]
}
