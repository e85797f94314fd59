//! Opens and resolves incidents according to the findings of the diagnosis.
//!
//! The state is in the Issues themselves, so a restart or another replica continues where this one
//! stopped. [`IncidentController::next_changes`] returns the next writes, and none if all incidents
//! are up to date.

mod insight;
mod recovery;

use crate::{
    catalog::Snapshot,
    resources::{AIInsight, Issue, IssueState, Kind, ResourceRef, Typed as _, issue::annotation, moment},
    rules::{planned_write::annotations_patch, triage},
    source::{Address, Change, Verb},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{incident::NUMBER_LABEL, insight::RULES_PROVIDER};
use opsdeck_diagnosis::{Cluster, Finding};
use serde_json::json;
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// Label with the cause of an incident.
pub const CAUSE_LABEL: &str = "platform.chatcli.io/cause";
const MANAGED_BY_LABEL: &str = "app.kubernetes.io/managed-by";
const MANAGER: &str = "opsdeck";

/// A problem must be gone for this long before its incident is resolved.
const RECOVERY_TIME: SignedDuration = SignedDuration::from_mins(2);
/// A problem that returns within this time reopens its incident.
const REOPEN_TIME: SignedDuration = SignedDuration::from_mins(10);
/// Limit of Kubernetes for names that are also used as labels.
const MAX_NAME_LENGTH: usize = 63;

/// A cluster at one time, and the problems that the diagnosis has found in it.
#[derive(Clone, Copy, Debug)]
pub struct Observation<'a> {
    pub cluster: &'a Cluster,
    pub findings: &'a [Finding],
    pub time: Timestamp,
}

/// Compares findings with the stored incidents.
#[derive(Debug)]
pub struct IncidentController {
    /// Namespace for incidents of cluster-scoped objects, such as nodes.
    default_namespace: String,
    /// Open incidents without a finding, and since when.
    recovering: BTreeMap<Address, Timestamp>,
}

/// Identity of a problem: the object and the cause.
type ProblemKey = (ResourceRef, String);

impl IncidentController {
    pub fn new(default_namespace: String) -> Self {
        Self {
            default_namespace,
            recovering: BTreeMap::new(),
        }
    }

    /// Returns the writes that bring the incidents up to date.
    ///
    /// Call it again after the writes: a new incident gets its status and its insight in later steps.
    pub fn next_changes(&mut self, observation: Observation<'_>, snapshot: &Snapshot) -> Vec<Change> {
        let now = observation.time;
        let latest = latest_incidents(snapshot);
        let mut changes = Vec::new();
        let mut present = BTreeSet::new();
        let mut numbers = free_numbers(snapshot, now);
        let mut next_number = || numbers.next().unwrap_or_default();
        for finding in observation.findings.iter().filter(|finding| finding.is_relevant()) {
            let problem = problem_of_finding(finding);
            match latest.get(&problem).copied() {
                Some(issue) if is_open(issue) => changes.extend(update(issue, finding, snapshot, now)),
                Some(issue) => match problem_ended_at(issue) {
                    None => {}
                    // An imported recording can be older than the resolution.
                    Some(ended_at) if now < ended_at => {}
                    Some(ended_at) if now.duration_since(ended_at) <= REOPEN_TIME => changes.push(reopen(issue)),
                    Some(_) => changes.push(self.create(finding, Some(issue), &next_number(), observation.cluster)),
                },
                None => changes.push(self.create(finding, None, &next_number(), observation.cluster)),
            }
            present.insert(problem);
        }
        let mut recovering = BTreeMap::new();
        for (_, issue) in latest.into_iter().filter(|(problem, _)| !present.contains(problem)) {
            if !is_open(issue) {
                if problem_ended_at(issue).is_none() {
                    let annotations = json!({annotation::RECOVERED_AT: moment::format(now)});
                    changes.push(change(issue, Verb::Patch(annotations_patch(annotations))));
                }
                continue;
            }
            // If a person has reopened the incident, only a person resolves it again.
            if issue.annotation(annotation::REOPENED_BY).is_some() {
                continue;
            }
            let address = issue.address();
            let since = self.recovering.get(&address).copied().unwrap_or(now);
            recovering.insert(address, since);
            if now.duration_since(since) >= RECOVERY_TIME {
                changes.push(resolve(issue, observation, since));
            }
        }
        self.recovering = recovering;
        changes
    }

    fn create(&self, finding: &Finding, previous: Option<&Issue>, number: &str, cluster: &Cluster) -> Change {
        let (resource, cause) = problem_of_finding(finding);
        let signal = finding.cause.signal();
        let revision = recovery::revision(cluster, &resource);
        let annotations: BTreeMap<_, _> = revision
            .map(|revision| (recovery::BROKEN_REVISION, revision))
            .into_iter()
            .collect();
        let manifest = json!({
            "metadata": {
                "labels": {
                    CAUSE_LABEL: cause,
                    MANAGED_BY_LABEL: MANAGER,
                    NUMBER_LABEL: number,
                    "platform.chatcli.io/signal": signal,
                },
                "annotations": annotations,
            },
            "spec": {
                "severity": finding.severity.name(),
                "source": "watcher",
                "signalType": signal,
                "resource": resource,
                "description": title(finding),
            },
        });
        let namespace = match resource.kind.as_str() {
            "Namespace" => resource.name,
            _ if resource.namespace.is_empty() => self.default_namespace.clone(),
            _ => resource.namespace,
        };
        let address = Address {
            kind: Kind::Issue,
            name: issue_name(finding, previous.map(Issue::name)),
            namespace,
        };
        Change {
            address,
            precondition: None,
            verb: Verb::Create(manifest),
        }
    }
}

/// Returns the latest incident of each problem that the diagnosis has found.
fn latest_incidents(snapshot: &Snapshot) -> BTreeMap<ProblemKey, &Issue> {
    let mut latest: BTreeMap<ProblemKey, &Issue> = BTreeMap::new();
    let issues = snapshot.table::<Issue>().iter().map(|row| &*row.object);
    for issue in issues.filter(|issue| issue.label(MANAGED_BY_LABEL) == Some(MANAGER)) {
        let problem = (
            issue.spec.resource.clone(),
            issue.label(CAUSE_LABEL).unwrap_or_default().to_owned(),
        );
        let is_latest = |other: &&Issue| other.created() < issue.created();
        if latest.get(&problem).is_none_or(is_latest) {
            latest.insert(problem, issue);
        }
    }
    latest
}

fn problem_of_finding(finding: &Finding) -> ProblemKey {
    let opsdeck_diagnosis::ResourceRef { kind, namespace, name } = finding.resource.clone();
    (ResourceRef { kind, name, namespace }, finding.cause.name().to_owned())
}

/// Returns the title of an incident: "checkout: image not found".
fn title(finding: &Finding) -> String {
    format!("{}: {}", finding.resource.name, finding.title())
}

/// Returns a name that all replicas derive from the problem and its previous incident.
///
/// If two replicas create the same incident, the second write fails.
fn issue_name(finding: &Finding, previous: Option<&str>) -> String {
    let resource = &finding.resource;
    let identity = [
        &resource.kind,
        &resource.namespace,
        &resource.name,
        finding.cause.name(),
        previous.unwrap_or(""),
    ];
    let hash = hex::encode(&Sha256::digest(identity.join("/"))[..4]);
    let cause: String = finding.cause.title().to_lowercase().replace(' ', "-");
    let mut name = format!("{}-{cause}", resource.name);
    // The names in a recording can be invalid.
    name.retain(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c));
    name.truncate(MAX_NAME_LENGTH - hash.len() - 1);
    format!("{}-{hash}", name.trim_matches(['-', '.']))
}

/// Returns the next writes for an open incident with a finding.
fn update(issue: &Issue, finding: &Finding, snapshot: &Snapshot, now: Timestamp) -> Option<Change> {
    if issue.status.as_ref().is_none_or(|status| status.detected_at.is_none()) {
        let since = finding.since.unwrap_or(now).min(now);
        let status = json!({
            "state": "Detected", "detectedAt": moment::format(since), "remediationAttempts": 0, "maxRemediationAttempts": 3,
        });
        return Some(change(issue, Verb::PatchStatus(json!({ "status": status }))));
    }
    let leftovers = [annotation::RESOLVED_BY, annotation::RECOVERED_AT];
    if leftovers.iter().any(|key| issue.annotation(key).is_some()) {
        return Some(change(
            issue,
            Verb::Patch(annotations_patch(triage::without_resolution())),
        ));
    }
    let severity = finding.severity.name();
    if severity_rank(severity) > severity_rank(issue.spec.severity.as_str()) {
        return Some(change(issue, Verb::Patch(json!({"spec": {"severity": severity}}))));
    }
    let address = Address {
        kind: Kind::AIInsight,
        namespace: issue.namespace().to_owned(),
        name: format!("{}-insight", issue.name()),
    };
    let Some(row) = snapshot.table::<AIInsight>().get(&address.namespace, &address.name) else {
        return Some(create_insight(issue, address));
    };
    insight::is_outdated(row.object.status.as_ref(), finding, now).then(|| Change {
        address,
        precondition: None,
        verb: Verb::PatchStatus(json!({"status": insight::status(finding, now)})),
    })
}

fn severity_rank(severity: &str) -> usize {
    ["low", "medium", "high", "critical"]
        .iter()
        .position(|name| *name == severity)
        .unwrap_or(0)
}

fn create_insight(issue: &Issue, address: Address) -> Change {
    let owner = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Issue", "controller": true,
        "name": issue.name(), "uid": issue.metadata.uid,
    });
    let manifest = json!({
        "metadata": {"labels": {MANAGED_BY_LABEL: MANAGER}, "ownerReferences": [owner]},
        "spec": {"issueRef": {"name": issue.name()}, "provider": RULES_PROVIDER, "model": MANAGER},
    });
    Change {
        address,
        precondition: None,
        verb: Verb::Create(manifest),
    }
}

fn reopen(issue: &Issue) -> Change {
    let status = json!({"state": "Detected", "resolvedAt": null, "resolution": null});
    change(issue, Verb::PatchStatus(json!({ "status": status })))
}

fn resolve(issue: &Issue, observation: Observation<'_>, recovered_at: Timestamp) -> Change {
    let status = json!({
        "state": "Resolved",
        "resolvedAt": moment::format(observation.time),
        "resolution": recovery::describe(issue, observation, recovered_at),
    });
    change(issue, Verb::PatchStatus(json!({ "status": status })))
}

fn change(issue: &Issue, verb: Verb) -> Change {
    Change {
        address: issue.address(),
        precondition: issue.metadata.resource_version.clone(),
        verb,
    }
}

/// Returns when the problem of a closed incident ended, or None if it may remain.
///
/// Other people and controllers can close an incident although its problem remains. The incident
/// stays closed until the problem has ended and returns.
fn problem_ended_at(issue: &Issue) -> Option<Timestamp> {
    let status = issue.status.as_ref()?;
    if recovery::is_automatic(&status.resolution) {
        return status.resolved_at;
    }
    issue.annotation(annotation::RECOVERED_AT).and_then(moment::parse)
}

fn is_open(issue: &Issue) -> bool {
    let state = issue.status.as_ref().map(|status| &status.state);
    !matches!(state, Some(IssueState::Resolved | IssueState::Failed))
}

/// Returns the free incident numbers of the day: INC-20260923-004 and the following.
fn free_numbers(snapshot: &Snapshot, now: Timestamp) -> impl Iterator<Item = String> + use<> {
    let prefix = now.strftime("INC-%Y%m%d-").to_string();
    let issues = snapshot.table::<Issue>().iter();
    let used = issues.filter_map(|row| {
        row.object
            .label(NUMBER_LABEL)?
            .strip_prefix(&prefix)?
            .parse::<u32>()
            .ok()
    });
    let first = used.max().unwrap_or(0) + 1;
    (first..).map(move |number| format!("{prefix}{number:03}"))
}
