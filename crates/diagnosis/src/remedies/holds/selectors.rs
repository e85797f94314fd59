//! The facts against the former selector of a Service.

use opsdeck_api::{Phrase, phrase};

use super::Review;
use crate::{
    facts::{
        Workload,
        lean::Pod,
        metadata::label,
        pod::{is_active, is_ready},
        stores::is_store,
    },
    logs::built_in,
    model::{Cause, Remedy, ResourceRef, settings::words, text::has_any},
};

/// Words in the labels that an operator moves to the new primary.
const ROLE_LABELS: &str = "leader|role";
/// Words that tell the instances of one data store apart.
const INSTANCE_WORDS: &str = "blue|green|main|master|new|old|primary|replica|secondary|slave|standby";

impl<'a> Review<'_, 'a> {
    pub(super) fn former_selector(&self, remedy: &Remedy) -> Option<Phrase> {
        let Remedy::Revert { resource, fields, .. } = remedy else {
            return None;
        };
        let of_selector = fields.iter().filter(|(field, _)| field.starts_with("spec.selector"));
        let labels = of_selector.filter_map(|(field, value)| field.key_after("selector").zip(value.as_str()));
        let labels: Vec<(&str, &str)> = labels.collect();
        if resource.kind != "Service" || labels.is_empty() || !self.index.cluster.pods.is_known_in(&resource.namespace)
        {
            return None;
        }
        let was_selected = |pod: &Pod| {
            let has = |&(key, value): &(&str, &str)| label(&pod.metadata, key) == Some(value);
            is_active(pod) && labels.iter().all(has)
        };
        let neighbors = || self.index.workloads_in(&resource.namespace);
        let Some(former) = neighbors().find(|it| it.pods.iter().any(|pod| was_selected(pod))) else {
            return Some(phrase!(
                "Opsdeck does not propose the earlier selector of {resource}, because no pod has these labels any more."
            ));
        };

        // A switchover first takes the Service from the primary, whose return can give two.
        let follows_role = labels.iter().any(|(key, _)| has_any(&words(key), ROLE_LABELS));
        if !is_store(former) || follows_role || self.reaches_read_only_server() {
            return None;
        }
        let has_other_pod = |it: &&Workload<'a>| it.pods.iter().any(|pod| is_ready(pod) && !was_selected(pod));
        let peer = neighbors()
            .filter(has_other_pod)
            .find(|it| is_peer(it, former, resource))?;
        Some(phrase!(
            "Opsdeck does not propose the earlier selector of {resource}, because another instance in {} can have become the primary. Find out which one takes writes.",
            peer.resource
        ))
    }

    /// Returns whether the errors show that the other instance is no primary.
    fn reaches_read_only_server(&self) -> bool {
        let mut lines = self.evidence.iter().filter(|fact| fact.is_from_log());
        lines.any(|fact| built_in::cause(&fact.text) == Some(Cause::DatabaseReadOnly))
    }
}

/// Returns whether a workload can hold the same data as a store that a Service has left.
fn is_peer(other: &Workload<'_>, store: &Workload<'_>, service: &ResourceRef) -> bool {
    let is_selected = other.services.iter().any(|it| ResourceRef::of(*it) == *service);
    other.image().is_some() && other.image() == store.image() && (is_selected || stem(other) == stem(store))
}

/// Returns the name without the parts that tell an instance: `db` for `db-2` and `db-standby`.
fn stem<'w>(workload: &'w Workload<'_>) -> Vec<&'w str> {
    let is_of_instance = |part: &str| part.len() == 1 || INSTANCE_WORDS.split('|').any(|word| word == part);
    let parts = workload.resource.name.split('-');
    let parts = parts.map(|part| part.trim_end_matches(|c: char| c.is_ascii_digit()));
    parts.filter(|part| !part.is_empty() && !is_of_instance(part)).collect()
}
