//! Node selectors and node affinities that no node matches.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::NodeSelectorRequirement;
use opsdeck_api::{Phrase, phrase};

use super::{
    edits,
    fit::{label, matches_requirement, matches_selector, node_selector, required_terms, selected_nodes},
};
use crate::{
    facts::PodContext,
    model::Cause,
    rules::explanation::{Explanation, edit_workload, list},
};

/// Compares the selector and the affinity of a pod with the nodes. Returns None if a node matches,
/// or if the nodes are unknown.
pub(super) fn explain_nodes(pod: &PodContext<'_, '_>) -> Option<Explanation> {
    let nodes = &pod.index.cluster.nodes;
    if nodes.is_empty() || !selected_nodes(pod).is_empty() {
        return None;
    }
    if !nodes.iter().any(|node| matches_selector(pod.pod, node)) {
        let is_missing = |(key, value): &(&str, &str)| !nodes.iter().any(|node| label(node, key) == Some(*value));
        let (labels, detail) = match node_selector(pod.pod).find(is_missing) {
            Some((key, value)) => {
                let detail = phrase!("No node has the label {key}={value}.{}", existing_values(pod, key));
                (phrase!("{key}={value}"), detail)
            }
            None => (
                selector(pod),
                phrase!("No node has all of the labels {}.", selector(pod)),
            ),
        };
        return Some(selector_mismatch(pod, detail, &labels).remedies(edits::selector(pod)));
    }
    let is_unmet = |rule: &&NodeSelectorRequirement| {
        !nodes
            .iter()
            .any(|node| matches_requirement(rule, label(node, &rule.key)))
    };
    let detail = match affinity_rules(pod).find(is_unmet) {
        Some(rule) => phrase!(
            "No node matches the required node affinity {}.{}",
            describe(rule),
            existing_values(pod, &rule.key)
        ),
        None => phrase!("No node matches the required node affinity{}.", affinity(pod)),
    };
    Some(affinity_mismatch(pod, detail).remedies(edits::node_affinity(pod)))
}

/// Explains from the pod alone why the scheduler rejects the labels of the nodes.
pub(super) fn explain_pod(pod: &PodContext<'_, '_>) -> Explanation {
    let labels = selector(pod);
    if !labels.is_empty() && pod.index.cluster.nodes.is_empty() {
        let detail = phrase!("No node that the pod can use has the labels {labels}.");
        return selector_mismatch(pod, detail, &labels);
    }
    let detail = phrase!("No free node matches the required node affinity{}.", affinity(pod));
    affinity_mismatch(pod, detail)
}

fn selector_mismatch(pod: &PodContext<'_, '_>, detail: Phrase, labels: &Phrase) -> Explanation {
    let fix = phrase!("Correct the node selector of the workload, or provide a node with {labels}.");
    Explanation::new(Cause::NodeSelectorMismatch, detail, edit_workload(pod, fix))
}

fn affinity_mismatch(pod: &PodContext<'_, '_>, detail: Phrase) -> Explanation {
    let fix = "Correct the node affinity of the workload, or provide a node with these labels.";
    Explanation::new(Cause::NodeAffinityMismatch, detail, edit_workload(pod, fix))
}

fn selector(pod: &PodContext<'_, '_>) -> Phrase {
    list(node_selector(pod.pod).map(|(key, value)| format!("{key}={value}")))
}

fn affinity_rules<'a>(pod: &PodContext<'_, 'a>) -> impl Iterator<Item = &'a NodeSelectorRequirement> + use<'a> {
    let terms = required_terms(pod).unwrap_or_default().iter();
    terms.flat_map(|term| term.match_expressions.iter().flatten())
}

/// Returns the rules of the affinity for the end of a sentence.
fn affinity(pod: &PodContext<'_, '_>) -> Phrase {
    match list(affinity_rules(pod).map(describe)) {
        rules if rules.is_empty() => " of the pod".into(),
        rules => phrase!(" {rules}"),
    }
}

/// Formats a rule: "disk In (ssd, nvme)".
fn describe(rule: &NodeSelectorRequirement) -> String {
    match rule.values.as_deref().unwrap_or_default() {
        [] => format!("{} {}", rule.key, rule.operator),
        values => format!("{} {} ({})", rule.key, rule.operator, list(values)),
    }
}

/// Returns a sentence with the values that the nodes have for a label, or an empty string.
fn existing_values(pod: &PodContext<'_, '_>, key: &str) -> Phrase {
    let nodes = pod.index.cluster.nodes.iter();
    let values: BTreeSet<&str> = nodes.filter_map(|node| label(node, key)).collect();
    if values.is_empty() {
        return Phrase::default();
    }
    phrase!(" Existing values: {}.", list(values))
}
