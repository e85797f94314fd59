//! Keeps the settings with which an object has worked, and which can protect something.
//!
//! A workload has selected the nodes for card data for weeks, and that pool goes away. Without the
//! selector its pods would run again, but on nodes that were not meant for them, and stay there.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_fields::FieldPath;
use serde_json::Value;

use super::{Review, effect::Effect};
use crate::{
    changes::weight::PROVEN_AFTER,
    facts::{
        Workload,
        managers::last_write,
        metadata::created,
        pod::{is_active, node_name, revision},
        selection::selector,
    },
    graph::is_pool_label,
    model::{
        Change, Remedy, ResourceRef,
        change::{DELETED, overlaps},
        quantity,
    },
};

/// The settings that a correction only ever loosens.
const SAFEGUARDS: [(&str, Purpose); 9] = [
    ("nodeSelector", Purpose::Nodes),
    ("nodeAffinity", Purpose::Nodes),
    ("nodeName", Purpose::Nodes),
    ("podAffinity", Purpose::Spread),
    ("podAntiAffinity", Purpose::Spread),
    ("topologySpreadConstraints", Purpose::Spread),
    ("automountServiceAccountToken", Purpose::Other),
    ("dnsPolicy", Purpose::Other),
    ("schedulerName", Purpose::Other),
];
const PROBES: [&str; 3] = ["livenessProbe", "readinessProbe", "startupProbe"];

#[derive(Clone, Copy, PartialEq)]
enum Purpose {
    /// Chooses the nodes.
    Nodes,
    /// Keeps pods together or apart.
    Spread,
    Other,
}

impl Review<'_, '_> {
    /// Returns the hold on a correction that loosens a setting, unless that is the recent change.
    pub(super) fn safeguard(&self, effect: &Effect<'_, '_>) -> Option<Phrase> {
        let Remedy::Correct { resource, fields, .. } = effect.remedy else {
            return None;
        };
        let (setting, purpose) = fields.iter().find_map(|(field, value)| {
            let (setting, purpose) = match effect.workload {
                Some(workload) => of_template(workload, field, value)?,
                None => (self.of_routing(resource, field, value)?, Purpose::Other),
            };
            let is_suspected = (self.changes.iter()).any(|it| it.resource == *resource && overlaps(field, &it.field));
            let has_lost_nodes = purpose == Purpose::Nodes && effect.workload.is_some_and(|it| self.has_had_nodes(it));
            let is_recent = is_suspected || (self.has_never_worked(resource) && !has_lost_nodes);
            (!is_recent).then_some((setting, purpose))
        })?;
        Some(match purpose {
            Purpose::Nodes => phrase!(
                "Opsdeck does not propose to change the {setting} of {resource}, because the nodes that it asks for have gone, or have changed. Restore these nodes."
            ),
            Purpose::Spread => phrase!(
                "Opsdeck does not propose to relax the {setting} of {resource}, because no recent change has set it. Provide nodes that meet it."
            ),
            Purpose::Other => phrase!(
                "Opsdeck does not propose to change the {setting} of {resource}, because it can be a safeguard, and no recent change has set it. Find out what else has changed."
            ),
        })
    }

    /// Returns the setting if a field would send traffic where its owner has kept it from, such as
    /// to the replicas of a database, or through a public ingress controller.
    fn of_routing<'f>(&self, resource: &ResourceRef, field: &'f FieldPath, value: &Value) -> Option<&'f str> {
        let is_loosened = match field.as_str() {
            "spec.selector" => {
                let present = selector(self.index.service(&resource.namespace, &resource.name)?)?;
                present.keys().any(|key| value.get(key).is_none())
            }
            "spec.ingressClassName" => {
                let ingress = self.index.cluster.ingresses.find(resource)?;
                ingress.spec.as_ref()?.ingress_class_name.is_some()
            }
            _ => false,
        };
        is_loosened.then(|| field.last_name())
    }

    /// Returns whether the problem began soon after all settings of an object were written.
    fn has_never_worked(&self, resource: &ResourceRef) -> bool {
        let start = self.start.unwrap_or(self.index.now);
        self.written(resource)
            .is_some_and(|time| start.duration_since(time) <= PROVEN_AFTER)
    }

    /// The revisions of a workload tell its later changes. Other objects have only their last
    /// write.
    fn written(&self, resource: &ResourceRef) -> Option<Timestamp> {
        let metadata = match resource.kind.as_str() {
            "Service" => &self.index.service(&resource.namespace, &resource.name)?.metadata,
            "Ingress" => &self.index.cluster.ingresses.find(resource)?.metadata,
            _ => return created(self.index.workload(resource)?.metadata?),
        };
        last_write(&resource.kind, metadata).or(created(metadata))
    }

    /// Returns whether a new workload has had its nodes, or names a pool that can be empty.
    fn has_had_nodes(&self, workload: &Workload<'_>) -> bool {
        let cluster = self.index.cluster;
        let served = cluster
            .past
            .served
            .get(&workload.resource)
            .and_then(|it| it.revision.as_deref());
        let mut waiting = workload
            .pods
            .iter()
            .filter(|pod| is_active(pod) && node_name(pod).is_none());
        if served.is_some() && waiting.any(|pod| revision(pod) == served) {
            return true;
        }
        let Some(spec) = workload.spec() else { return false };
        let affinity = spec.affinity.iter().filter_map(|it| it.node_affinity.as_ref());
        let terms = affinity.filter_map(|it| it.required_during_scheduling_ignored_during_execution.as_ref());
        let rules = terms
            .flat_map(|it| &it.node_selector_terms)
            .flat_map(|it| it.match_expressions.iter().flatten());
        let of_rules = rules.flat_map(|rule| rule.values.iter().flatten().map(move |value| (&rule.key, value)));
        let mut labels = spec.node_selector.iter().flatten().chain(of_rules);
        labels.any(|(key, value)| {
            let had_label = |change: &Change| {
                let labels = change.earlier.as_ref().map(|node| &node["metadata"]["labels"]);
                change.resource.kind == "Node" && change.field == DELETED && labels.is_some_and(|it| it[key] == **value)
            };
            is_pool_label(key) || cluster.observed_changes.iter().any(had_label)
        })
    }
}

/// Returns the setting of a pod template that a new value of a field loosens or removes.
fn of_template<'f>(workload: &Workload<'_>, field: &'f FieldPath, value: &Value) -> Option<(&'f str, Purpose)> {
    if !field.touches(&["template"]) {
        return None;
    }
    if let Some(key) = field.key_after("nodeSelector")
        && !workload.spec()?.node_selector.as_ref()?.contains_key(key)
    {
        return None;
    }
    if let Some(known) = SAFEGUARDS.into_iter().find(|(name, _)| field.touches(&[name])) {
        return Some(known);
    }
    if lowers_request(workload, field, value) == Some(true) {
        return Some(("requests", Purpose::Nodes));
    }
    let probe = field.field_names().find(|name| PROBES.contains(name));
    value
        .is_null()
        .then(|| (probe.unwrap_or(field.last_name()), Purpose::Other))
}

/// Returns whether a field lets pods without a node fit on a smaller one.
fn lowers_request(workload: &Workload<'_>, field: &FieldPath, value: &Value) -> Option<bool> {
    let name = field.key_after("containers").or(field.key_after("initContainers"))?;
    let resources = workload.containers().find(|it| it.name == name)?.resources.as_ref()?;
    let present = resources.requests.as_ref()?.get(field.key_after("requests")?)?;
    let lacks_node = workload
        .pods
        .iter()
        .any(|pod| is_active(pod) && node_name(pod).is_none());
    Some(lacks_node && quantity::millicores(value.as_str()?)? < quantity::millicores(&present.0)?)
}
