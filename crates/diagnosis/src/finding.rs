//! Results of a diagnosis.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::{
    Metadata, Resource,
    apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference},
};
use opsdeck_api::{Phrase, dependency::PathStep};
use opsdeck_fields::WorkloadKind;
use serde::{Deserialize, Serialize, Serializer, ser::SerializeStruct};

use crate::{
    Cause, Certainty, Change, Command, Evidence, Expectation, Remedy, Signal, Situation, Verb,
    metadata::{name, namespace},
};

/// A problem with its cause.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Finding {
    pub cause: Cause,
    /// The object to fix.
    pub resource: ResourceRef,
    pub severity: Severity,
    /// Object and cause in one line: "Deployment shop/checkout: image not found".
    pub summary: String,
    #[serde(skip)]
    pub(crate) title: String,
    pub detail: Phrase,
    pub since: Option<Timestamp>,
    /// The current revision, if the resource is a Deployment.
    #[serde(skip)]
    pub revision: Option<i64>,
    /// From 0 to 1. Below [`Finding::MIN_CONFIDENCE`], the evidence is weak.
    pub confidence: f32,
    pub certainty: Certainty,
    /// The deciding fact comes first.
    pub evidence: Vec<Evidence>,
    /// The changes that can explain the problem, most likely first.
    pub changes: Vec<Change>,
    /// Workloads that have problems because of this one.
    pub affected: Vec<ResourceRef>,
    /// Empty unless the finding is relevant.
    pub path: Vec<PathStep>,
    /// The reason why the problem is no incident.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected: Option<Expectation>,
    pub fix: Option<Fix>,
    /// The web page that a team's rule names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link: Option<String>,
    /// The changes that can end the problem, best first.
    #[serde(skip)]
    pub remedies: Vec<Remedy>,
    /// The remedies that undo a change for which nothing but its time speaks.
    #[serde(skip)]
    pub by_time_alone: Vec<Remedy>,
    /// The signals on which the finding rests, the deciding one first.
    #[serde(skip)]
    pub signals: Vec<(ResourceRef, Signal)>,
    /// Empty unless the finding is relevant.
    #[serde(skip)]
    pub situation: Situation,
    /// The time since which all replicas are ready, if the finding lasts only because a container
    /// may crash again.
    #[serde(skip)]
    pub serving_since: Option<Timestamp>,
    /// The name of the current revision, if its rollout is the first suspect.
    #[serde(skip)]
    pub(crate) failed_revision: Option<String>,
    /// The start of a crash loop. A pod can be ready between its crashes.
    #[serde(skip)]
    pub(crate) first_failure: Option<Timestamp>,
    /// Resources whose problems explain this one.
    #[serde(skip)]
    pub(crate) consequence_of: Vec<ResourceRef>,
    /// The Service, outside host or registry that the error names.
    #[serde(skip)]
    pub blames: Option<ResourceRef>,
    /// True if the problem is reported before the settle time of its cause has passed.
    #[serde(skip)]
    pub(crate) is_overdue: bool,
}

impl Finding {
    /// Findings with less confidence are only shown on request.
    pub const MIN_CONFIDENCE: f32 = 0.5;

    pub(crate) fn new(cause: Cause, resource: ResourceRef, severity: Severity, detail: impl Into<Phrase>) -> Self {
        Self {
            cause,
            severity,
            summary: format!("{resource}: {}", cause.title()),
            title: cause.title().into(),
            detail: detail.into(),
            since: None,
            revision: None,
            confidence: 0.9,
            certainty: Certainty::Likely,
            by_time_alone: Vec::new(),
            evidence: Vec::new(),
            changes: Vec::new(),
            affected: Vec::new(),
            path: Vec::new(),
            expected: None,
            blames: None,
            fix: None,
            link: None,
            remedies: Vec::new(),
            signals: Vec::new(),
            situation: Situation::default(),
            serving_since: None,
            first_failure: None,
            failed_revision: None,
            consequence_of: Vec::new(),
            is_overdue: false,
            resource,
        }
    }

    /// Replaces the title of the cause by one that fits the case better.
    pub fn titled(mut self, title: &str) -> Self {
        self.summary = format!("{}: {title}", self.resource);
        self.title = title.into();
        self
    }

    /// Blames another object. The former one becomes an affected object.
    pub(crate) fn move_to(&mut self, resource: ResourceRef) {
        self.summary = format!("{resource}: {}", self.title);
        self.affected.push(std::mem::replace(&mut self.resource, resource));
    }

    pub(crate) fn since(mut self, since: Option<Timestamp>) -> Self {
        self.since = since;
        self
    }

    pub(crate) fn confidence(mut self, confidence: f32) -> Self {
        self.confidence = confidence;
        self
    }

    pub(crate) fn evidence(mut self, evidence: impl IntoIterator<Item = Evidence>) -> Self {
        self.evidence.extend(evidence);
        self
    }

    pub(crate) fn affects(mut self, affected: impl IntoIterator<Item = ResourceRef>) -> Self {
        self.affected.extend(affected);
        self
    }

    pub(crate) fn consequence_of(mut self, causes: impl IntoIterator<Item = ResourceRef>) -> Self {
        self.consequence_of.extend(causes);
        self
    }

    pub(crate) fn fix(mut self, fix: Fix) -> Self {
        self.fix = Some(fix);
        self
    }

    /// Returns the start of the problem, which for a crash loop is before the last crash.
    pub(crate) fn start(&self) -> Option<Timestamp> {
        self.since.into_iter().chain(self.first_failure).min()
    }

    /// Returns the objects whose owners the problem concerns. Those of a cluster-wide object
    /// include the Service behind it.
    pub fn concerns(&self) -> impl Iterator<Item = &ResourceRef> {
        let needed = self.consequence_of.iter();
        let behind = needed.filter(|_| self.cause == Cause::APIServiceUnavailable);
        self.affected.iter().chain([&self.resource]).chain(behind)
    }

    /// Returns the summary without the object: "image not found".
    pub fn title(&self) -> &str {
        &self.title
    }

    /// Returns whether the finding is shown by default.
    pub fn is_relevant(&self) -> bool {
        self.severity > Severity::Low && self.confidence >= Self::MIN_CONFIDENCE
    }
}

/// Reference to a Kubernetes object. The namespace of cluster-scoped objects is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize)]
pub struct ResourceRef {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// The API group of a custom resource. Empty for the kinds of Kubernetes.
    #[serde(rename = "apiGroup", default, skip_serializing_if = "String::is_empty")]
    pub group: String,
}

impl ResourceRef {
    pub fn new(kind: &str, namespace: &str, name: &str) -> Self {
        Self {
            kind: kind.into(),
            namespace: namespace.into(),
            name: name.into(),
            group: String::new(),
        }
    }

    /// Sets the API group from an `apiVersion`, unless the group is part of Kubernetes.
    pub(crate) fn in_api(mut self, api_version: &str) -> Self {
        const BUILT_IN: [&str; 4] = [
            "admissionregistration.k8s.io",
            "networking.k8s.io",
            "storage.k8s.io",
            "apiregistration.k8s.io",
        ];
        let group = api_version.rsplit_once('/').map_or("", |(group, _)| group);
        // The group of a custom resource must contain a dot.
        if group.contains('.') && !BUILT_IN.contains(&group) {
            self.group = group.into();
        }
        self
    }

    pub(crate) fn of<K: Resource + Metadata<Ty = ObjectMeta>>(object: &K) -> Self {
        let metadata = object.metadata();
        Self::new(K::KIND, namespace(metadata), name(metadata))
    }

    pub(crate) fn of_owner(owner: &OwnerReference, namespace: &str) -> Self {
        Self::new(&owner.kind, namespace, &owner.name).in_api(&owner.api_version)
    }

    /// Returns whether the object has a pod template that `kubectl rollout` manages.
    pub(crate) fn has_rollouts(&self) -> bool {
        self.group.is_empty() && WorkloadKind::has_rollouts(&self.kind)
    }

    /// Returns kind, namespace and name.
    pub fn key(&self) -> (&str, &str, &str) {
        (&self.kind, &self.namespace, &self.name)
    }
}

impl std::fmt::Display for ResourceRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.namespace.is_empty() {
            write!(f, "{} {}", self.kind, self.name)
        } else {
            write!(f, "{} {}/{}", self.kind, self.namespace, self.name)
        }
    }
}

opsdeck_api::words! {
    /// Effect of a problem.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
    #[serde(rename_all = "lowercase")]
    pub enum Severity: name {
        /// No present effect.
        Low = "low",
        /// Redundancy is lost, or a deadline is near.
        Medium = "medium",
        /// Fewer replicas serve than desired.
        High = "high",
        /// No replica serves.
        Critical = "critical",
    }
}

/// A suggestion to solve the problem.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Fix {
    pub text: Phrase,
    pub command: Option<Command>,
    /// The action type of a RemediationPlan for the first remedy, with its parameters. Only for
    /// readers: proposals come from [`Finding::remedies`].
    pub action: Option<String>,
    pub params: BTreeMap<String, String>,
    /// The changes that the rule suggests, best first. They move to [`Finding::remedies`].
    pub(crate) remedies: Vec<Remedy>,
    /// True if the fault is in stored state, which an earlier pod template would also find.
    pub(crate) rules_out_rollback: bool,
}

impl Serialize for Fix {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fix = serializer.serialize_struct("Fix", 5)?;
        fix.serialize_field("text", &self.text)?;
        fix.serialize_field("command", &self.command)?;
        fix.serialize_field("readOnly", &self.is_read_only())?;
        fix.serialize_field("action", &self.action)?;
        fix.serialize_field("params", &self.params)?;
        fix.end()
    }
}

impl Fix {
    pub(crate) fn new(text: impl Into<Phrase>) -> Self {
        Self {
            text: text.into(),
            ..Self::default()
        }
    }

    /// Returns whether the fix has a command that only shows something.
    pub fn is_read_only(&self) -> bool {
        self.command.as_ref().is_some_and(Command::is_read_only)
    }

    pub(crate) fn command(mut self, command: Command) -> Self {
        self.command = Some(command);
        self
    }

    /// Sets a `kubectl get`. The namespace can be empty.
    pub(crate) fn list(self, namespace: &str, arguments: &[&str]) -> Self {
        self.command(Verb::Get.within(namespace, arguments))
    }

    pub(crate) fn edit(self, object: &ResourceRef) -> Self {
        self.command(Verb::Edit.of(object))
    }

    pub(crate) fn describe(self, object: &ResourceRef) -> Self {
        self.command(Verb::Describe.of(object))
    }

    /// Adds alternatives that the text describes. The first one that can work gives the command.
    pub(crate) fn remedies(mut self, remedies: impl IntoIterator<Item = Remedy>) -> Self {
        self.remedies.extend(remedies);
        self
    }

    pub(crate) fn without_rollback(mut self) -> Self {
        self.rules_out_rollback = true;
        self
    }
}
