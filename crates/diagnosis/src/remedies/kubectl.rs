//! The kubectl command of a remedy.

use opsdeck_fields::{FieldPath, add_to_strategic_patch};
use opsdeck_resources::built_in::Json;
use serde_json::{Value, json};

use crate::{
    facts::{Index, address::variable_addresses},
    model::{Command, Remedy, ResourceRef, Verb},
};

const MAX_PATCH_LENGTH: usize = 500;
/// Kinds beside workloads and Services whose values everybody who sees a finding may read.
const PUBLIC_KINDS: &[&str] = &[
    "HorizontalPodAutoscaler",
    "Ingress",
    "Node",
    "PodDisruptionBudget",
    "ResourceQuota",
];
/// Fields with free text. Masking does not recognize a credential in the JSON of a patch.
const FREE_TEXTS: &[&str] = &["annotations", "args", "command", "options", "value", "volumeAttributes"];

impl Remedy {
    /// Returns the command that makes the change. None unless one short command can, without
    /// showing a credential.
    pub(crate) fn command(&self, index: &Index<'_>) -> Option<Command> {
        let resource = self.resource();

        match self {
            Self::Rollback { revision, .. } => {
                let paused = index.deployment(resource).and_then(|it| it.spec.as_ref()?.paused);
                (paused != Some(true)).then(|| Command::rollback(resource, *revision))
            }
            Self::RestoreJob { .. } | Self::RetryJob { .. } => None,
            Self::Revert { restarts, .. } | Self::Recreate { restarts, .. } if !restarts.is_empty() => None,
            Self::Revert { .. } | Self::Correct { .. } if !resource.group.is_empty() => None,
            Self::Revert { fields, .. } | Self::Correct { fields, .. } => {
                set(resource, fields).or_else(|| patch(index, resource, fields))
            }
            Self::Recreate { manifest, .. } => expose(index, resource, manifest),
            Self::Restart { .. } | Self::ReplacePods { .. } => Some(Verb::Restart.of(resource)),
            Self::SuspendJob { .. } => Some(Verb::Patch.of(resource).with(&["-p", r#"{"spec":{"suspend":true}}"#])),
            Self::Delete { .. } => Some(Verb::Delete.of(resource)),
            Self::DeleteOutdatedPod { pod, .. } | Self::ResetVolume { pod, .. } => {
                Some(Verb::Delete.of(&ResourceRef::new("Pod", &resource.namespace, pod)))
            }
            Self::Scale { replicas, .. } => Some(Verb::Scale.of(resource).with(&[&format!("--replicas={replicas}")])),
            Self::RaiseMemoryLimit { container, limit, .. } => {
                let limit = format!("--limits=memory={limit}");
                Some(Verb::Set("resources").of(resource).with(&["-c", container, &limit]))
            }
            Self::Uncordon { node } => Some(Verb::Uncordon.with(&[&node.name])),
            Self::RaiseMaximum { maximum, .. } => {
                let patch = json!({"spec": {"maxReplicas": maximum}}).to_string();
                Some(Verb::Patch.of(resource).with(&["-p", &patch]))
            }
        }
    }
}

/// Returns the short form that kubectl has for some single fields.
fn set(object: &ResourceRef, fields: &[(FieldPath, Value)]) -> Option<Command> {
    let [(path, value)] = fields else { return None };
    if *path == "spec.replicas" {
        let replicas = format!("--replicas={}", value.as_i64()?);
        return Some(Verb::Scale.of(object).with(&[&replicas]));
    }
    let is_plain = |text: &&str| text.chars().all(|c| c.is_ascii_alphanumeric() || "./:,_-".contains(c));
    let (container, value) = (path.key_after("containers")?, value.as_str().filter(is_plain)?);
    let names: Vec<_> = path.after("containers").skip(1).collect();
    let set = |field, arguments: &[&str]| Some(Verb::Set(field).of(object).with(arguments));
    match names[..] {
        ["image"] => set("image", &[&format!("{container}={value}")]),
        ["resources", side, name] => set("resources", &["-c", container, &format!("--{side}={name}={value}")]),
        ["env", name, "value"] if variable_addresses(name, value).next().is_some() => {
            set("env", &["-c", container, &format!("{name}={value}")])
        }
        _ => None,
    }
}

/// Returns the command for a Service that has nothing but one port and the pods of its Deployment.
fn expose(index: &Index<'_>, service: &ResourceRef, manifest: &Value) -> Option<Command> {
    let deployment = ResourceRef::new("Deployment", &service.namespace, &service.name);
    let selector = &index.deployment(&deployment)?.spec.as_ref()?.selector.match_labels;
    let [port, target] = ["port", "targetPort"].map(|field| manifest["spec"]["ports"][0][field].as_i64());
    let (port, target) = port.zip(target)?;
    let spec = json!({"selector": selector, "ports": [{"port": port, "targetPort": target}]});
    (manifest["spec"] == spec && manifest["metadata"]["labels"].is_null()).then(|| {
        let (port, target) = (format!("--port={port}"), format!("--target-port={target}"));
        Verb::Expose.of(&deployment).with(&[&port, &target])
    })
}

fn patch(index: &Index<'_>, resource: &ResourceRef, fields: &[(FieldPath, Value)]) -> Option<Command> {
    let template = index
        .workload(resource)
        .map(|workload| json!({"spec": {"template": workload.template}}));
    let has_plain_values = fields.iter().all(|(_, value)| !value.is_object());
    let present = match resource.kind.as_str() {
        "Service" => index.service(&resource.namespace, &resource.name)?.to_value(),
        "Deployment" => json!(index.deployment(resource).map(Json::to_value)),
        "CronJob" => json!({"spec": {"jobTemplate": template?}}),
        kind if PUBLIC_KINDS.contains(&kind) && has_plain_values => Value::Null,
        _ => template?,
    };
    let mut patch = Value::Null;
    for (path, value) in fields {
        add_to_strategic_patch(&mut patch, &present, &path.resolve(&present).ok()?, value)?;
    }
    let patch = patch.to_string();
    let has_text = |field: &&str| {
        patch
            .split(&format!("\"{field}\":"))
            .skip(1)
            .any(|rest| !rest.starts_with("null"))
    };
    let is_safe = patch.is_ascii() && !patch.contains(['\'', '?']) && !FREE_TEXTS.iter().any(has_text);
    (is_safe && patch.len() <= MAX_PATCH_LENGTH).then(|| Verb::Patch.of(resource).with(&["-p", &patch]))
}
