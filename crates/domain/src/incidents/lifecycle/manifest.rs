//! The Issue of a new incident: its name, namespace and fields.

use super::recovery;
use crate::{
    incidents::{
        evidence::{
            measure,
            observation::{StoredIncidents, problem_of_finding},
            signals::risk_score,
        },
        record::{
            annotations::{self, Edit},
            origin,
        },
    },
    storage::object::{MANAGED_BY_LABEL, MANAGER},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::{Cause, Cluster, Finding};
use opsdeck_resources::{Address, Change, Issue, Kind, Typed as _, Verb, issue::CAUSE_LABEL, phrases};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

/// Limit of Kubernetes for names that are also used as labels.
const MAX_NAME_LENGTH: usize = 63;
/// The causes that stand for crashes both with and without an explanation.
const CRASHES: [Cause; 2] = [Cause::ApplicationCrash, Cause::InitContainerFailed];

/// Returns the namespace of a finding's object, if it has one in which an Issue can be created.
fn namespace_of<'a>(finding: &'a Finding, cluster: &Cluster) -> Option<&'a str> {
    let resource = &finding.resource;
    let name = match resource.kind.as_str() {
        "Namespace" => &resource.name,
        _ => &resource.namespace,
    };
    let mut all = cluster.namespaces.iter().map(|namespace| &namespace.metadata);
    let is_terminating = all.any(|other| other.name.as_ref() == Some(name) && other.deletion_timestamp.is_some());
    (!name.is_empty() && !is_terminating).then_some(name)
}

/// Returns the write that opens an incident under a name that no stored one uses. `previous` is the
/// last incident of the same problem.
pub(crate) fn create(
    finding: &Finding,
    previous: Option<&Issue>,
    stored: &StoredIncidents<'_>,
    cluster: &Cluster,
) -> Change {
    let (resource, _) = problem_of_finding(finding);
    let mut manifest = cause_fields(finding);
    manifest["metadata"]["labels"][MANAGED_BY_LABEL] = MANAGER.into();
    if let Some(revision) = recovery::revision(cluster, &resource) {
        Edit::new().broken_revision(revision).add_to(&mut manifest);
    }
    if let Some(measure) = measure::annotation(finding, cluster) {
        Edit::new().measure(Some(measure)).add_to(&mut manifest);
    }
    manifest["spec"]["severity"] = finding.severity.name().into();
    manifest["spec"]["riskScore"] = risk_score(&finding.severity.name().into()).into();
    manifest["spec"]["source"] = "watcher".into();
    manifest["spec"]["resource"] = json!(resource);
    let namespace = namespace_of(finding, cluster).unwrap_or(stored.own_namespace);
    let name = name_of_problem(finding, previous.map_or("", Issue::name));
    let mut address = Address::new(Kind::Issue, namespace, name);
    // An incident keeps its name when its cause changes.
    while stored.issues.iter().any(|issue| issue.name() == address.name) || (stored.is_name_used)(&address) {
        address.name = name_of_problem(finding, &address.name);
    }
    Change::unconditional(address, Verb::Create(manifest))
}

/// Returns the fields of an Issue that follow from the cause.
pub(crate) fn cause_fields(finding: &Finding) -> Value {
    let signal = finding.cause.signal();
    let mut fields = json!({
        "metadata": {"labels": {CAUSE_LABEL: finding.cause.name(), "platform.chatcli.io/signal": signal}},
        "spec": {"signalType": signal},
    });
    set_title(&mut fields, &description(finding));
    if CRASHES.contains(&finding.cause) {
        let is_explained = finding.title() != finding.cause.title();
        Edit::new().crash_explained(is_explained).add_to(&mut fields);
    }
    fields
}

/// Returns whether an incident is about a crash that no rule explains.
pub(crate) fn is_unexplained_crash(issue: &Issue) -> bool {
    let cause = origin::cause(issue);
    let Some(crash) = CRASHES.into_iter().find(|crash| cause == Some(crash.name())) else {
        return false;
    };
    !annotations::is_crash_explained(issue, crash.title())
}

/// Returns the title of an incident. That of a shared change or error is complete without a name.
pub(crate) fn description(finding: &Finding) -> Phrase {
    if finding.resource.has_parts() {
        return finding.title_phrase().clone();
    }
    phrase!("{}: {}", finding.resource.name, finding.title_phrase())
}

/// Sets the title in the manifest or the merge patch of an Issue.
pub(crate) fn set_title(fields: &mut Value, title: &Phrase) {
    fields["spec"]["description"] = title.as_str().into();
    phrases::annotate(fields, &[title.clone()].into_iter().collect());
}

/// Returns a name that all replicas derive from the problem and its previous incident.
///
/// If two replicas create the same incident, the second write fails.
fn name_of_problem(finding: &Finding, previous: &str) -> String {
    let resource = &finding.resource;
    let identity = [
        &resource.kind,
        &resource.namespace,
        &resource.name,
        finding.cause.name(),
        previous,
    ];
    if resource.has_parts() {
        return issue_name(finding.cause.title(), &identity);
    }
    issue_name(&format!("{}-{}", resource.name, finding.cause.title()), &identity)
}

/// Returns a valid name that starts with a readable text and ends with a hash of `identity`.
pub(crate) fn issue_name(readable: &str, identity: &[&str]) -> String {
    let hash = hex::encode(&Sha256::digest(identity.join("/"))[..4]);
    let mut name = readable.to_lowercase().replace(' ', "-");
    // Names in recordings and alerts can be invalid.
    name.retain(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c));
    name.truncate(MAX_NAME_LENGTH - hash.len() - 1);
    let parts = name.split('.').map(|part| part.trim_matches('-'));
    let parts: Vec<_> = parts.filter(|part| !part.is_empty()).collect();
    format!("{}-{hash}", parts.join(".")).trim_start_matches('-').to_owned()
}
