//! `RevertField`: sets one field of the target.

use super::{Input, MAX_ACTIONS, WHOLE_OBJECT, jobs, whole_object, workloads};
use crate::{
    Caution, PathSegment, Refusal, Rights,
    Risk::{self, High, Medium},
    Wait,
    draft::Builder,
    fields::{self, FieldPath},
    object::{Object as _, is_guard, known_kind, writable},
    reads::{Stop, refuse},
    revisions::Revisions,
};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use serde_json::{Value, json};

/// Fields of a kind that `RevertField` may set, with everything below them.
#[derive(Debug)]
pub struct RevertibleFields {
    pub kind: &'static str,
    pub risk: Risk,
    pub fields: &'static [&'static str],
}

const fn allow(kind: &'static str, risk: Risk, fields: &'static [&'static str]) -> RevertibleFields {
    RevertibleFields { kind, risk, fields }
}

#[rustfmt::skip]
pub const REVERTIBLE_FIELDS: [RevertibleFields; 13] = [
    allow(WorkloadKind::Deployment.name(), Medium, &[
        "spec.replicas", "spec.template", "spec.paused", "spec.strategy", "spec.minReadySeconds",
        "spec.progressDeadlineSeconds",
    ]),
    allow(WorkloadKind::StatefulSet.name(), Medium, &[
        "spec.replicas", "spec.template", "spec.updateStrategy", "spec.minReadySeconds",
    ]),
    allow(WorkloadKind::DaemonSet.name(), Medium, &["spec.template", "spec.updateStrategy", "spec.minReadySeconds"]),
    allow(WorkloadKind::Job.name(), Medium, &[
        "spec.suspend", "spec.parallelism", "spec.activeDeadlineSeconds", "spec.backoffLimit",
    ]),
    allow(WorkloadKind::CronJob.name(), Medium, &[
        "spec.suspend", "spec.schedule", "spec.timeZone", "spec.concurrencyPolicy", "spec.startingDeadlineSeconds",
        "spec.successfulJobsHistoryLimit", "spec.failedJobsHistoryLimit", "spec.jobTemplate.spec",
    ]),
    allow("Service", Medium, &[
        "spec.selector", "spec.ports", "spec.sessionAffinity", "spec.externalTrafficPolicy", "spec.internalTrafficPolicy",
    ]),
    allow("HorizontalPodAutoscaler", Medium, &[
        "spec.minReplicas", "spec.maxReplicas", "spec.metrics", "spec.behavior", "spec.scaleTargetRef",
    ]),
    allow("ConfigMap", Medium, &["data"]),
    allow("Ingress", High, &["spec", "metadata.annotations"]),
    allow("NetworkPolicy", High, &["spec"]),
    allow("PodDisruptionBudget", High, &["spec"]),
    allow("ResourceQuota", High, &["spec.hard"]),
    allow("Node", High, &["spec.unschedulable", "spec.taints", "metadata.labels"]),
];

/// Further fields that only the rules may set.
const FIELDS_OF_RULES: [RevertibleFields; 4] = [
    allow("LimitRange", High, &["spec"]),
    allow("MutatingWebhookConfiguration", High, &["webhooks"]),
    allow("Namespace", High, &["metadata.labels"]),
    allow("ValidatingWebhookConfiguration", High, &["webhooks"]),
];
const MAX_FIELDS_IN_TITLE: usize = 2;

pub(super) const KINDS: &[&str] = &{
    let mut kinds = [""; REVERTIBLE_FIELDS.len()];
    let mut index = 0;
    while index < kinds.len() {
        kinds[index] = REVERTIBLE_FIELDS[index].kind;
        index += 1;
    }
    kinds
};

/// Fields of a container that do not decide which code runs, except for the command of a probe.
const TUNING_FIELDS: [&str; 5] = ["livenessProbe", "ports", "readinessProbe", "resources", "startupProbe"];
/// Maps whose values are always text.
const TEXT_MAPS: [&str; 9] = [
    "annotations",
    "data",
    "hard",
    "labels",
    "limits",
    "matchLabels",
    "nodeSelector",
    "requests",
    "selector",
];
/// Fields that hold a number, or a name or percentage.
const NUMBERS_OR_TEXTS: [&str; 5] = ["maxSurge", "maxUnavailable", "minAvailable", "port", "targetPort"];

pub(super) fn revert(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let target = builder.fix.target.clone();
    let mut rows = REVERTIBLE_FIELDS.iter().chain(&FIELDS_OF_RULES);
    let (risk, allowed) = match rows.find(|row| row.kind == target.kind) {
        _ if !target.group.is_empty() => {
            builder.require_person(Caution::UnprovenValue);
            (High, &["spec"][..])
        }
        Some(row) => (row.risk, row.fields),
        None => return refuse(phrase!("Fixes cannot change objects of kind {}.", target.kind)),
    };
    builder.raise(risk, Rights::Workloads);
    if is_guard(&target.kind) {
        builder.require_person(Caution::Guard);
    }
    let is_whole = builder.context.is_from_rules && input.text("field") == WHOLE_OBJECT;
    match input.get("value") {
        Some(manifest) if is_whole => whole_object::create(builder, manifest)?,
        None if is_whole => whole_object::delete(builder)?,
        _ => set(builder, input, allowed)?,
    }
    restart(builder, input)
}

/// Completes a fix in which the rules set `count` fields of the target.
pub(super) fn finish_remedy(builder: &mut Builder<'_>, count: usize) -> Result<(), Stop> {
    let Some(step) = builder.steps.first_mut() else {
        return Ok(());
    };
    if count > MAX_FIELDS_IN_TITLE {
        let title = phrase!("Change {} fields of {}", count, step.operation.object);
        step.operation.title = builder.fix.phrases.add(title);
    }
    let after = step.after.clone();
    match after.kind() == "CronJob" && after.template() != step.before.template() {
        true => jobs::delete_stuck(builder, &after),
        false => Ok(()),
    }
}

fn restart(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    for (index, named) in input.text("restart").split_terminator(',').enumerate() {
        let named = named.trim().split_once('/').filter(|_| index < MAX_ACTIONS);
        let Some((kind, name)) = named.filter(|(kind, _)| WorkloadKind::has_rollouts(kind)) else {
            return refuse(phrase!(
                "restart must list up to {MAX_ACTIONS} workloads, such as Deployment/web,StatefulSet/db."
            ));
        };
        let mut workload = builder.get(kind, name)?;
        let title = workloads::restart(&mut workload, input)?;
        builder.wait = Wait::Observed;
        builder.patch(title, workload)?;
    }
    Ok(())
}

fn set(builder: &mut Builder<'_>, input: Input<'_>, allowed: &[&str]) -> Result<(), Stop> {
    let (before, is_from_rules) = (builder.target()?, builder.context.is_from_rules);
    let path = FieldPath::from(input.text("field")).resolve(&before);
    let path = path.map_err(Refusal::new)?;
    let field = fields::text(&path);
    if !allowed.iter().any(|prefix| path.starts_with(&fields::keys(prefix))) {
        return refuse(phrase!(
            "RevertField cannot set {field} of a {}. It can set: {}.",
            before.kind(),
            allowed.join(", ")
        ));
    }
    let value = input
        .verbatim("value")
        .and_then(|text| parse_value(text, &path, &before));
    let title = match value {
        Some(_) => phrase!("Set {} of {}", Phrase::verbatim(&field), before.label()),
        None => phrase!("Remove {} of {}", Phrase::verbatim(&field), before.label()),
    };
    let mut after = before.clone();
    if !fields::set(&mut after, &path, value) {
        return refuse(phrase!("{} has no {field}.", before.label()));
    }
    if after.replicas() == 0 && before.replicas() != 0 {
        return refuse("Only the scale actions stop a workload, with containment set to true.");
    }
    if !is_from_rules && opsdeck_masking::unmasks(&writable(&before), &writable(&after)) {
        return refuse(
            "After this change, Opsdeck would no longer recognize a credential, and would show it. Keep a name that \
             marks it, such as DB_PASSWORD, or make the change with kubectl.",
        );
    }
    match runs_new_code(builder, &before, &after)? {
        true if is_from_rules => builder.require_person(Caution::UnprovenValue),
        true => builder.raise(High, Rights::Workloads),
        false => {}
    }
    builder.patch(title, after).map(drop)
}

/// Reads a value as JSON, unless the field holds text. Returns None for `null`.
fn parse_value(text: &str, path: &[PathSegment], object: &Value) -> Option<Value> {
    let json = serde_json::from_str(text).unwrap_or_else(|_| Value::from(text));
    let as_text = || Value::from(json.as_str().unwrap_or(text));
    let is_key =
        |segment: &PathSegment, names: &[&str]| matches!(segment, PathSegment::Key(key) if names.contains(&&**key));
    let value = match path {
        // The diagnosis shows a variable by its value.
        [.., list, PathSegment::Item { value: name, .. }] if is_key(list, &["env"]) && json["name"] != *name => {
            json!({"name": name, "value": as_text()})
        }
        // The names of the fields of a custom resource do not tell their types.
        _ if known_kind(object.kind()).is_none() => json.clone(),
        [.., map, last] if is_key(map, &TEXT_MAPS) && !is_key(last, &["matchLabels", "matchExpressions"]) => as_text(),
        [.., last] if is_key(last, &["value"]) => as_text(),
        [.., last] if !is_key(last, &NUMBERS_OR_TEXTS) && fields::get(object, path).is_some_and(Value::is_string) => {
            as_text()
        }
        _ => json.clone(),
    };
    Some(value).filter(|value| !value.is_null())
}

/// Returns whether the pod template gets a value that is neither tuning nor from a revision.
fn runs_new_code(builder: &Builder<'_>, before: &Value, after: &Value) -> Result<bool, Stop> {
    let mut changes = fields::changes(before.template(), after.template());
    changes.retain(|change| {
        let names: Vec<_> = fields::names(&change.path).collect();
        let has_command = names.contains(&"exec") || change.to.as_ref().is_some_and(|to| to["exec"].is_object());
        has_command || !names.get(2).is_some_and(|name| TUNING_FIELDS.contains(name))
    });
    if changes.is_empty() {
        return Ok(false);
    }
    let revisions = Revisions::read(before, builder.objects)?.all;
    let is_known = |change: &crate::FieldChange| revisions.iter().any(|revision| change.stands_in(&revision.template));
    Ok(!changes.iter().all(is_known))
}
