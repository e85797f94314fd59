//! Advice for pods that are refused for their access to the node, which can be their purpose.

use opsdeck_api::{WorkloadKind, phrase};

use crate::{
    facts::{Index, Workload},
    logs::vocabulary::TEXTS,
    model::{Fix, ResourceRef, text::contains_any},
};

const PRIVILEGED_LEVEL: &str = "pod-security.kubernetes.io/enforce=privileged";

/// Returns a fix that leaves a workload the access for which it is refused. It lowers a
/// protection, so it has no command that changes anything.
pub(super) fn keep(index: &Index<'_>, workload: &Workload<'_>, message: &str) -> Option<Fix> {
    if !TEXTS.host_access.occur_in(&message.to_lowercase()) {
        return None;
    }
    let resource = &workload.resource;
    let is_agent = WorkloadKind::runs_per_node(&resource.kind);
    if message.contains("violates PodSecurity") {
        return Some(if is_agent {
            raise_level(index, resource)
        } else {
            let text = "Remove the access to the node only if the pods work without it. Otherwise run them in a \
                        namespace of their own with the level privileged.";
            Fix::new(text).edit(resource)
        });
    }
    let is_policy = contains_any(message, &["denied", "security context constraint", "PodSecurityPolicy"]);
    let text = "An agent of the node usually needs this access. Exempt it or its service account from the policy. \
                Remove the access only if it works without.";
    (is_agent && is_policy).then(|| Fix::new(text).describe(resource))
}

fn raise_level(index: &Index<'_>, agent: &ResourceRef) -> Fix {
    let namespace = &agent.namespace;
    let mut advice = phrase!(
        "An agent of the node usually needs this access. If you trust it, label the namespace {namespace} with \
         {}.",
        PRIVILEGED_LEVEL
    );
    let mut neighbors = index.workloads_in(namespace);
    if neighbors.any(|other| !WorkloadKind::runs_per_node(&other.resource.kind)) {
        advice =
            phrase!("{advice} That also lifts the rules for its other workloads, so a namespace of its own is safer.");
    }
    Fix::new(advice).describe(&ResourceRef::new("Namespace", "", namespace))
}
