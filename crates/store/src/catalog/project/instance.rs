//! List item and details of instances.

mod commands;
#[cfg(test)]
mod tests;

use super::{Context, Project, Projection};
use commands::fix_commands;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{EnvVar, ResourceRequirements};
use opsdeck_api::{
    Phrase, StringMap,
    instance::{Condition, InstanceDetail, InstanceItem, Tls},
    phrase,
};
use opsdeck_domain::{
    instances::active::{ActiveInstance, InstanceName, LabelledObject, MAX_LABEL_AGE},
    masking,
    storage::{object, wire},
};
use opsdeck_instances::{
    checklist,
    condition::{AIOPS, CHAIN, REACHABLE, RECONCILED, TLS},
    connection,
};
use opsdeck_resources::{
    AIInsight, Instance, Issue, Typed, instance_pod::ServerTls, moment, shared::Condition as StoredCondition,
    vocabulary::ConditionStatus,
};
use serde_json::Value;
use std::{collections::BTreeMap, sync::Arc};

const INSTANCE_LABEL: &str = "platform.chatcli.io/instance";
const INSTANCE_NAMESPACE_LABEL: &str = "platform.chatcli.io/instance-namespace";
const NO_STATUS: &str = "No controller has written a status. Opsdeck does so only in the namespaces of \
                         --manage-instances (permissions.instances in the chart).";
const HIDDEN_REASON: &str = "The reason can name other namespaces, so it needs a cluster-wide role.";

pub fn instance_item(instance: &Instance, active_instance: &ActiveInstance) -> InstanceItem {
    let (meta, spec, status) = (&instance.metadata, &instance.spec, instance.status.as_ref());
    let ready = is_ready(instance);
    let (drives_aiops, drives_aiops_reason) = active_instance.status_of(&name_of(instance), ready);
    InstanceItem {
        name: wire::name(meta),
        namespace: wire::namespace(meta),
        ready,
        replicas: status.map_or(spec.replicas, |status| status.replicas),
        ready_replicas: status.map_or(0, |status| status.ready_replicas),
        provider: spec.provider.clone(),
        model: wire::non_empty(&spec.model),
        version: status.and_then(|status| wire::non_empty(&status.server_version)),
        server_reachable: reachable(instance),
        conditions: condition_types(instance)
            .map(|type_| condition(instance, type_))
            .collect(),
        first_failed: first_failed(instance).map(str::to_owned),
        drives_aiops,
        drives_aiops_reason,
        creation_timestamp: wire::created_or_zero(meta),
        labels: wire::labels(meta),
        annotations: wire::annotations(meta),
    }
}

/// Extends a list item with the fields of the detail response.
pub fn instance_detail(instance: &Instance, item: InstanceItem, now: Timestamp) -> InstanceDetail {
    let (spec, status) = (&instance.spec, instance.status.as_ref());
    let (tls, connection) = (server_tls(instance), connection(instance));
    InstanceDetail {
        image: spec.image.as_ref().map(|image| match &*image.tag {
            "" => image.repository.clone(),
            tag => format!("{}:{tag}", image.repository),
        }),
        endpoint: format!("{}:{}", connection.host, connection.port),
        tls: Tls {
            enabled: tls.enabled,
            secret_name: wire::non_empty(&tls.secret_name),
            client_ca_secret_name: wire::non_empty(&tls.client_ca_secret_name),
        },
        probed_at: status.and_then(|status| status.server_probe_time).map(moment::format),
        observed_generation: status
            .map(|status| status.observed_generation)
            .filter(|&generation| generation != 0),
        resources: spec.resources.as_deref().map(resources).unwrap_or_default(),
        env: spec
            .extra_env
            .iter()
            .map(|variable| (variable.name.clone(), describe_env_var(variable)))
            .collect(),
        settings: settings(instance),
        fix_commands: (item.conditions.iter())
            .find(|condition| condition.status == "False")
            .map(|condition| fix_commands(instance, condition))
            .unwrap_or_default(),
        checklist: checklist(instance, now),
        item,
    }
}

/// Returns the instance that drives the AIOps pipeline.
fn active_instance<'a>(context: &'a Context<'_>) -> &'a ActiveInstance {
    // Read outside `get_or_init`, so that every row records its dependency on these kinds.
    let instances = context.ready_instances();
    let issues = context.newest_first::<Issue>();
    let insights = context.newest_first::<AIInsight>();
    context.active_instance.get_or_init(|| {
        let ready: Vec<InstanceName> = instances.map(|instance| name_of(instance)).collect();
        let issue = newest_labelled(issues, "incident", context.now);
        let insight = newest_labelled(insights, "insight", context.now);
        let newest = issue.into_iter().chain(insight).max_by_key(|labelled| labelled.at);
        ActiveInstance::find(&ready, newest.as_ref(), context.now).overridden_by(context.instance_choice())
    })
}

/// Finds the newest object that an instance has created recently.
fn newest_labelled<'a, K: Typed>(
    objects: impl Iterator<Item = &'a Arc<K>>,
    kind: &str,
    now: Timestamp,
) -> Option<LabelledObject> {
    objects
        .map_while(|object| Some((object, object.created()?)))
        .take_while(|(_, created)| now.duration_since(*created) <= MAX_LABEL_AGE)
        .find_map(|(object, created)| {
            let namespace = object.label(INSTANCE_NAMESPACE_LABEL).unwrap_or(object.namespace());
            Some(LabelledObject {
                object: format!("{kind} {}/{}", object.namespace(), object.name()),
                at: created,
                instance: InstanceName::new(namespace, object.label(INSTANCE_LABEL)?),
            })
        })
}

fn name_of(instance: &Instance) -> InstanceName {
    InstanceName::new(instance.namespace(), instance.name())
}

pub(in crate::catalog) fn is_ready(instance: &Instance) -> bool {
    instance.status.as_ref().is_some_and(|status| status.ready)
}

fn condition_types(instance: &Instance) -> impl Iterator<Item = &'static str> {
    let optional = [RECONCILED, AIOPS].into_iter();
    (CHAIN.into_iter()).chain(optional.filter(|type_| stored_condition(instance, type_).is_some()))
}

fn stored_condition<'a>(instance: &'a Instance, type_: &str) -> Option<&'a StoredCondition> {
    object::find(&instance.status.as_ref()?.conditions, type_)
}

/// Returns whether the server is reachable, or `None` if it was not probed.
fn reachable(instance: &Instance) -> Option<bool> {
    match stored_condition(instance, REACHABLE)?.status {
        ConditionStatus::True => Some(true),
        ConditionStatus::False => Some(false),
        _ => None,
    }
}

/// Returns the first condition that is missing or not `True`.
fn first_failed(instance: &Instance) -> Option<&'static str> {
    let holds = |type_: &str| {
        stored_condition(instance, type_).is_some_and(|condition| condition.status == ConditionStatus::True)
    };
    condition_types(instance).find(|type_| !holds(type_))
}

fn condition(instance: &Instance, type_: &str) -> Condition {
    match stored_condition(instance, type_) {
        Some(condition) => Condition {
            kind: type_.to_owned(),
            status: condition.status.to_string(),
            reason: wire::non_empty(&condition.reason),
            message: (!condition.message.is_empty()).then(|| condition.message.clone()),
            last_transition_time: condition.last_transition_time.map(moment::format),
        },
        None => {
            // The operator removes this condition if TLS is disabled.
            let cause = if type_ == TLS && !server_tls(instance).enabled {
                Some(("TLSDisabled", "TLS is disabled for this instance"))
            } else {
                instance.status.is_none().then_some(("NoStatus", NO_STATUS))
            };
            Condition {
                kind: type_.to_owned(),
                status: "Unknown".into(),
                reason: cause.map(|(reason, _)| reason.into()),
                message: cause.map(|(_, message)| message.into()),
                last_transition_time: None,
            }
        }
    }
}

fn server_tls(instance: &Instance) -> ServerTls {
    let server = instance.spec.server.as_deref();
    server.and_then(|server| server.tls.clone()).unwrap_or_default()
}

fn resources(resources: &ResourceRequirements) -> StringMap {
    let groups = [("requests", &resources.requests), ("limits", &resources.limits)];
    groups
        .into_iter()
        .flat_map(|(group, quantities)| {
            quantities
                .iter()
                .flatten()
                .map(move |(name, quantity)| (format!("{group}.{name}"), quantity.0.clone()))
        })
        .collect()
}

/// Describes the source of an environment variable. Its value can be a secret and is masked.
fn describe_env_var(variable: &EnvVar) -> Phrase {
    let Some(source) = &variable.value_from else {
        return variable
            .value
            .as_deref()
            .filter(|value| !value.is_empty())
            .map_or(Phrase::default(), |_| masking::MASK.into());
    };
    if let Some(key) = &source.secret_key_ref {
        return phrase!("Secret {}, key {}", key.name, key.key);
    }
    if let Some(key) = &source.config_map_key_ref {
        return phrase!("ConfigMap {}, key {}", key.name, key.key);
    }
    if let Some(field) = &source.field_ref {
        return phrase!("field {}", field.field_path);
    }
    match &source.resource_field_ref {
        Some(field) => phrase!("resource {}", field.resource),
        None => "unknown source".into(),
    }
}

/// Returns the remaining fields of the specification, by path.
fn settings(instance: &Instance) -> BTreeMap<String, Phrase> {
    const SHOWN_ELSEWHERE: &[&str] = &["replicas", "provider", "model", "image", "resources", "extraEnv"];
    let mut lines = BTreeMap::new();
    if let Ok(Value::Object(spec)) = serde_json::to_value(&instance.spec) {
        for (name, value) in spec
            .iter()
            .filter(|(name, _)| !SHOWN_ELSEWHERE.contains(&name.as_str()))
        {
            flatten(name, name, value, &mut lines);
        }
    }
    lines.retain(|path, _| path != "server.port" && !path.starts_with("server.tls."));
    lines
}

/// Adds a value and its nested fields to `lines`. `name` decides whether the value is masked.
fn flatten(path: &str, name: &str, value: &Value, lines: &mut BTreeMap<String, Phrase>) {
    match value {
        Value::Object(members) => match secret_reference(members).filter(|_| name != "env") {
            Some(reference) => {
                lines.insert(path.to_owned(), reference);
            }
            None => {
                for (member, value) in members {
                    let inherited = if name == "env" { name } else { member };
                    flatten(&format!("{path}.{member}"), inherited, value, lines);
                }
            }
        },
        Value::Array(elements) if elements.iter().all(|element| !element.is_object()) => {
            let words: Vec<String> = elements.iter().map(|element| format_masked(name, element)).collect();
            if !words.is_empty() {
                lines.insert(path.to_owned(), Phrase::verbatim(words.join(", ")));
            }
        }
        Value::Array(elements) => {
            for (index, element) in elements.iter().enumerate() {
                flatten(&format!("{path}.{}", index + 1), name, element, lines);
            }
        }
        Value::Null => {}
        scalar => {
            lines.insert(path.to_owned(), Phrase::verbatim(format_masked(name, scalar)));
        }
    }
}

/// Describes a reference to a key of a Secret, which needs no masking.
fn secret_reference(members: &serde_json::Map<String, Value>) -> Option<Phrase> {
    let (name, key) = (members.get("name")?.as_str()?, members.get("key")?.as_str()?);
    (members.len() == 2).then(|| phrase!("Secret {name}, key {key}"))
}

/// Formats a value. Environment variables, arguments and URLs can contain secrets and are masked.
fn format_masked(name: &str, value: &Value) -> String {
    let hidden = matches!(name, "env" | "args") || masking::is_sensitive_name(name);
    match value {
        _ if hidden => masking::MASK.into(),
        Value::String(text) => masking::mask_urls(text),
        other => other.to_string(),
    }
}

fn next_minute(now: Timestamp) -> Option<Timestamp> {
    let minute = now.as_second().div_euclid(60) + 1;
    Timestamp::from_second(minute.checked_mul(60)?).ok()
}

impl Project for Instance {
    fn project(&self, context: &Context<'_>) -> Projection {
        let mut item = instance_item(self, active_instance(context));
        if context.is_redacted() {
            item.drives_aiops_reason = HIDDEN_REASON.into();
        }
        let failing = item.conditions.iter().any(|condition| condition.status == "False");
        let urgency = match (item.ready, failing) {
            (false, _) => 0,
            (true, true) => 1,
            (true, false) => 2,
        };
        Projection::of(&item)
            .text([&*item.provider, item.model.as_deref().unwrap_or_default()])
            .urgency(urgency)
            .until(next_minute(context.now))
            .flag("ready", item.ready)
            .flag("usable", item.ready && item.is_usable())
            .filter_value("provider", item.provider)
    }

    /// Leaves out the watched workloads of other namespaces, and messages that can name them.
    fn redacted(&self) -> Option<Self> {
        let is_own = |namespace: &str| namespace.is_empty() || namespace == self.namespace();
        let mut redacted = self.clone();
        let watcher = redacted.spec.watcher.as_mut()?;
        watcher.targets.retain(|target| is_own(&target.namespace));
        if !is_own(&watcher.namespace) {
            watcher.namespace.clear();
            watcher.deployment.clear();
        }
        let conditions = redacted.status.iter_mut().flat_map(|status| &mut status.conditions);
        for condition in conditions.filter(|condition| condition.type_ == RECONCILED) {
            condition.message = HIDDEN_REASON.into();
        }
        (redacted.spec.watcher != self.spec.watcher).then_some(redacted)
    }
}
