//! The team behind a workload. Whoever may edit a workload chooses its owner, so an owner selects
//! messages and rows, and never grants a right.

use opsdeck_diagnosis::{Cluster, Finding, ResourceRef};
use opsdeck_resources::{Issue, ObjectMeta, Typed};
use std::collections::HashMap;

/// The label of workloads and namespaces, unless `--owner-label` names another.
pub const DEFAULT_LABEL: &str = "team";
/// Label of an Issue with its owner.
pub const ISSUE_LABEL: &str = "opsdeck.io/owner";
/// An annotation, because the definitions of the ChatCLI operator would drop an unknown field.
const POLICY_ANNOTATION: &str = "opsdeck.io/owners";

/// The owners that labels name. The map has the custom resources, by kind, namespace and name.
#[derive(Debug)]
pub struct Owners<'a>(HashMap<[&'a str; 3], &'a str>, &'a Cluster);

impl<'a> Owners<'a> {
    pub fn new(cluster: &'a Cluster) -> Self {
        let custom = cluster.dynamic_objects.iter().map(|it| (&*it.kind, &it.metadata));
        let owners = custom.filter_map(|(kind, meta)| {
            let owner = in_labels(meta, cluster)?;
            let namespace = meta.namespace.as_deref().unwrap_or_default();
            Some(([kind, namespace, meta.name.as_deref()?], owner))
        });
        Self(owners.collect(), cluster)
    }

    /// Returns the owner that the object itself names.
    pub(crate) fn named_by(&self, object: &ResourceRef) -> Option<&'a str> {
        let custom = self.0.get(&[&*object.kind, &*object.namespace, &*object.name]).copied();
        custom.or_else(|| in_labels(self.1.find_metadata(object)?, self.1))
    }

    pub fn of(&self, object: &ResourceRef) -> Option<&'a str> {
        (self.named_by(object)).or_else(|| self.named_by(&ResourceRef::new("Namespace", "", &object.namespace)))
    }

    /// A Service or a ConfigMap seldom has the label, so it gets the owner of its workloads.
    pub(crate) fn of_finding(&self, finding: &Finding) -> Option<&'a str> {
        let root = &finding.resource;
        let mut users = finding.affected.iter().filter(|it| it.namespace == root.namespace);
        self.of(root).or_else(|| users.find_map(|it| self.named_by(it)))
    }
}

fn in_labels<'a>(metadata: &'a ObjectMeta, cluster: &Cluster) -> Option<&'a str> {
    let label = cluster.owner_label.as_deref().unwrap_or(DEFAULT_LABEL);
    Some(metadata.labels.as_ref()?.get(label)?.as_str()).filter(|owner| is_name(owner))
}

/// Returns whether a text is the value of a label. That of a recording can be anything.
pub fn is_name(text: &str) -> bool {
    !text.is_empty() && crate::storage::object::is_label_value(text)
}

pub fn of_incident(issue: &Issue) -> Option<&str> {
    issue.label(ISSUE_LABEL).filter(|owner| !owner.is_empty())
}

/// Returns the owners to which a policy is limited. Empty for a policy without that limit.
pub(crate) fn of_policy(policy: &impl Typed) -> Vec<String> {
    let names = policy
        .annotation(POLICY_ANNOTATION)
        .unwrap_or_default()
        .split([',', ' ']);
    names.filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

pub(crate) fn selects(owners: &[String], issue: &Issue) -> bool {
    owners.is_empty() || owners.iter().any(|owner| Some(&**owner) == of_incident(issue))
}
