//! Keeps fixes from changing Opsdeck's own installation, which decides who may approve them.

use super::privileges::belongs_to_opsdeck;
use crate::{
    FieldChange, Request,
    draft::{Draft, Step, is_restart},
    fields,
    object::Object as _,
    reads::{Objects, Stop, refuse},
    revisions::Revisions,
};
use opsdeck_api::{Phrase, phrase};
use serde_json::Value;

const NAME: &str = "opsdeck";

/// Refuses every change of the installation but resources, replicas, restarts and earlier images.
pub(super) fn require_allowed(draft: &Draft, own_namespace: &str, objects: &Objects) -> Result<(), Stop> {
    for step in &draft.steps {
        let object = &step.operation.object;
        let namespace = if object.kind == "Namespace" {
            &object.name
        } else {
            &object.namespace
        };
        let is_beside = !own_namespace.is_empty() && namespace == own_namespace;
        if [&step.before, &step.after]
            .into_iter()
            .any(|version| is_part(version, is_beside))
            && let Some(change) = forbidden_change(step, objects)?
        {
            return refuse(phrase!(
                "{object} can affect Opsdeck itself, so a fix cannot {change}. There, fixes only change resources \
                 and replicas, restart pods, and restore an earlier image. Make this change yourself."
            ));
        }
    }
    Ok(())
}

/// In Opsdeck's namespace, any ConfigMap can hold its settings and any Service can take its
/// traffic, so only the workloads of other programs are exempt.
fn is_part(object: &Value, is_beside: bool) -> bool {
    let pod = if object.kind() == "Pod" {
        object
    } else {
        object.template()
    };
    let images = pod
        .items("/spec/containers")
        .iter()
        .map(|container| container.text("/image"));
    let mut names = images.chain([object.name(), pod.text("/spec/serviceAccountName")]);
    let is_other_program = !pod.is_null() && !names.any(|name| name.contains(NAME));
    belongs_to_opsdeck(object) || belongs_to_opsdeck(pod) || (is_beside && !object.is_null() && !is_other_program)
}

fn forbidden_change(step: &Step, objects: &Objects) -> Result<Option<Phrase>, Stop> {
    let changes = match &step.operation.request {
        Request::Patch { fields } => fields,
        Request::Delete { .. } | Request::Evict if step.live.kind() == "Pod" => return Ok(None),
        Request::Delete { .. } | Request::Evict => return Ok(Some("delete it".into())),
        Request::Create { .. } => return Ok(Some("create it".into())),
        Request::CopySecret { .. } => return Ok(Some("replace its values".into())),
        Request::Exec { .. } => return Ok(Some("run a command in it".into())),
    };
    for change in changes {
        if !is_allowed(change, &step.live, objects)? {
            return Ok(Some(phrase!("set {} to this value", fields::text(&change.path))));
        }
    }
    Ok(None)
}

fn is_allowed(change: &FieldChange, live: &Value, objects: &Objects) -> Result<bool, Stop> {
    let names: Vec<_> = fields::names(&change.path).collect();
    Ok(match names[..] {
        // Nobody would be left to prove or undo the fix.
        ["spec", "replicas" | "minReplicas" | "maxReplicas"] => change.to != Some(0.into()),
        ["spec", "template", "spec", "containers", "resources", ..] => true,
        ["spec", "template", "spec", "containers", "image"] => {
            let in_template = FieldChange {
                path: change.path[2..].to_vec(),
                ..change.clone()
            };
            let revisions = Revisions::read(live, objects)?.all;
            revisions
                .iter()
                .any(|revision| in_template.stands_in(&revision.template))
        }
        ["spec", "template", "metadata", "annotations", _] => is_restart(change),
        _ => false,
    })
}
