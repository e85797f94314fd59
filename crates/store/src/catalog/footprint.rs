//! Measures the memory that an object takes in the catalog.
//!
//! The length of its JSON says little: a long text takes three times as much, and a map with one
//! short entry a hundred times. So this module counts the allocations of the parsed object, and
//! computes its row.

use super::{Context, Project, Snapshot, project::Policy, row::Facts};
use jiff::Timestamp;
use opsdeck_api::access::Scope;
use opsdeck_resources::Object;
use serde::Serialize;
use serde_json::Value;

/// The row itself, and its entries in the indexes of names, dependencies and claimed room, and in
/// the forms of its block.
const ROW_BYTES: usize = 1344;
/// The entry of a row for one filter value, and its part of that value's bitmap.
const FILTER_VALUE_BYTES: usize = 48;
/// A `BTreeMap` allocates nodes for eleven entries. JSON does not tell a map from a struct, but no
/// struct in a list is larger than a node.
const NODE_BYTES: usize = 640;
const NODE_ENTRIES: usize = 11;
/// Keys that arrive in order leave each node half empty, and the nodes have parents.
const ENTRIES_PER_SPLIT_NODE: usize = 5;

impl Snapshot {
    /// Returns the bytes of a parsed object and its rows. Leaves out the text of a Deployment,
    /// which is as long as its JSON.
    pub fn memory_of(&self, object: &Object) -> usize {
        let tables = self.tables.with_scope(Scope::Cluster);
        let context = Context::new(&tables, Timestamp::now());
        match object {
            Object::ApprovalPolicy(it) => policy_bytes(&**it, &context),
            Object::EscalationPolicy(it) => policy_bytes(&**it, &context),
            Object::IncidentSLA(it) => policy_bytes(&**it, &context),
            Object::NotificationPolicy(it) => policy_bytes(&**it, &context),
            Object::AIInsight(it) => resource_bytes(&**it, &context),
            Object::Anomaly(it) => resource_bytes(&**it, &context),
            Object::ApprovalRequest(it) => resource_bytes(&**it, &context),
            Object::AuditEvent(it) => resource_bytes(&**it, &context),
            Object::ChaosExperiment(it) => resource_bytes(&**it, &context),
            Object::ClusterRegistration(it) => resource_bytes(&**it, &context),
            Object::Instance(it) => resource_bytes(&**it, &context),
            Object::Issue(it) => resource_bytes(&**it, &context),
            Object::PostMortem(it) => resource_bytes(&**it, &context),
            Object::RemediationPlan(it) => resource_bytes(&**it, &context),
            Object::Runbook(it) => resource_bytes(&**it, &context),
            Object::ServiceLevelObjective(it) => resource_bytes(&**it, &context),
            Object::SourceRepository(it) => resource_bytes(&**it, &context),
            Object::ConfigMap(it) => ROW_BYTES + heap_bytes(&to_value(&**it)),
            Object::Deployment(it) => ROW_BYTES + heap_bytes(&to_value(&it.metadata)),
            Object::ReplicaSet(it) => ROW_BYTES + heap_bytes(&to_value(&it.metadata)) + it.spec.template.len(),
        }
    }
}

/// A policy also keeps its original JSON, with the fields that this release does not know.
fn policy_bytes<P: Policy + Project + Serialize>(policy: &P, context: &Context<'_>) -> usize {
    let stored = policy.stored();
    resource_bytes(policy, context) + heap_bytes(&stored.spec) + heap_bytes(&stored.status)
}

fn resource_bytes<K: Project + Serialize>(object: &K, context: &Context<'_>) -> usize {
    let parsed = size_of::<K>() + field_bytes(&to_value(object));
    let projection = object.project(context);
    let values = projection.filter_values.iter();
    let filters: usize = values.map(|(_, value)| FILTER_VALUE_BYTES + value.len()).sum();
    let facts = match &projection.facts {
        Facts::Incident(facts) => facts.byte_count(),
        Facts::Plan(facts) => facts.byte_count(),
        Facts::PostMortem(facts) => size_of_val(&**facts),
        Facts::Approval(facts) => size_of_val(&**facts),
        Facts::Audit(facts) => size_of_val(&**facts),
        Facts::None => 0,
    };
    // The block of a row has a copy of its facts.
    let row = projection.item.len() + projection.text.len() + filters + 2 * facts;
    if object.redacted().is_some() {
        ROW_BYTES + 2 * (parsed + row)
    } else if context.needs_redacted_row() {
        ROW_BYTES + parsed + 2 * row
    } else {
        ROW_BYTES + parsed + row
    }
}

fn to_value(value: &impl Serialize) -> Value {
    serde_json::to_value(value).unwrap_or_default()
}

/// Returns the allocations of the fields of `metadata`, `spec` and `status`, which are structs
/// within the object.
fn field_bytes(object: &Value) -> usize {
    let parts = ["metadata", "spec", "status"].map(|name| object[name].as_object());
    let fields = parts.into_iter().flatten().flat_map(|part| part.values());
    fields.map(heap_bytes).sum()
}

fn heap_bytes(value: &Value) -> usize {
    match value {
        Value::Null | Value::Bool(_) | Value::Number(_) => 0,
        Value::String(text) => allocation(text.len()),
        Value::Array(items) => allocation(size_of_val(&items[..])) + items.iter().map(heap_bytes).sum::<usize>(),
        Value::Object(members) => {
            let nodes = match members.len() {
                ..=NODE_ENTRIES => 1,
                entries => entries.div_ceil(ENTRIES_PER_SPLIT_NODE),
            };
            let entries = (members.iter()).map(|(key, value)| allocation(key.len()) + heap_bytes(value));
            nodes * NODE_BYTES + entries.sum::<usize>()
        }
    }
}

/// Adds the header and the alignment of `malloc`.
fn allocation(bytes: usize) -> usize {
    match bytes {
        0 => 0,
        _ => (bytes + 8).next_multiple_of(16).max(32),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalog::Catalog;
    use k8s_openapi::api::core::v1::EnvVar;
    use opsdeck_resources::{Kind, NamedStep, approval_policy::ApprovalRule};
    use serde_json::{Map, json};

    /// The keys and values of the smallest map of texts.
    const MAP_BYTES: usize = NODE_ENTRIES * size_of::<(String, String)>();

    fn memory(kind: Kind, spec: Value) -> usize {
        let manifest = json!({"metadata": {"name": "large", "namespace": "shop"}, "spec": spec});
        let object = Object::parse(kind, manifest).unwrap();
        Catalog::new(1).snapshot().memory_of(&object)
    }

    fn runbook(description: &str, steps: Vec<Value>) -> usize {
        let trigger = json!({"signalType": "latency", "severity": "low", "resourceKind": "Deployment"});
        let spec = json!({"description": description, "trigger": trigger, "steps": steps});
        memory(Kind::Runbook, spec)
    }

    #[test]
    fn text_counts_in_object_item_and_search() {
        assert!((300_000..305_000).contains(&runbook(&"x".repeat(100_000), Vec::new())));
    }

    #[test]
    fn each_small_map_counts_a_node() {
        let step = json!({"name": "a", "action": "b", "params": {"c": "d"}});
        assert!(runbook("", vec![step; 1000]) > 1000 * (size_of::<NamedStep>() + MAP_BYTES + 4 * 32));
    }

    #[test]
    fn each_entry_counts_its_allocations() {
        let params: Map<_, _> = (0..1000).map(|key| (key.to_string(), json!("v"))).collect();
        let step = json!({"name": "a", "action": "b", "params": params});
        assert!(runbook("", vec![step]) > 1000 / 6 * MAP_BYTES + 1000 * 2 * 32);
    }

    #[test]
    fn unknown_fields_of_a_policy_count() {
        let nested = vec![json!({"a": {"b": {"c": 1}}}); 1000];
        let spec = json!({"channels": [], "rules": [], "unknown": nested});
        assert!(memory(Kind::NotificationPolicy, spec) > 3000 * MAP_BYTES);
    }

    #[test]
    fn largest_list_items_fit_a_node() {
        assert!(size_of::<EnvVar>().max(size_of::<ApprovalRule>()) <= NODE_BYTES);
    }
}
