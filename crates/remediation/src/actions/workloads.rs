//! Actions on the spec of a workload and on its autoscaler.

use super::{Edit, Input};
use crate::{
    ObjectRef, PathSegment, Refusal, Rights, Risk, commands,
    draft::Builder,
    fields,
    object::{Object as _, RESTARTED_AT, put, put_entry},
    owner,
    reads::{Stop, if_readable, refuse},
    revisions::Revisions,
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::quantity;
use serde_json::{Value, json};

const AUTOSCALER: &str = "HorizontalPodAutoscaler";

/// Each parameter with the group and the resource that it sets.
pub const RESOURCE_PARAMS: [(&str, &str, &str); 4] = [
    ("memory_limit", "limits", "memory"),
    ("memory_request", "requests", "memory"),
    ("cpu_limit", "limits", "cpu"),
    ("cpu_request", "requests", "cpu"),
];

pub(super) fn edit_target(builder: &mut Builder<'_>, input: Input<'_>, edit: Edit) -> Result<(), Stop> {
    let mut target = builder.target()?;
    let title = edit(&mut target, input)?;
    if input.number("replicas") == Some(0) {
        builder.raise(Risk::High, Rights::Workloads);
    }
    if input
        .number("startingDeadlineSeconds")
        .is_some_and(|seconds| seconds < 10)
    {
        builder.warn("With a deadline under 10 seconds, the CronJob may never start a Job.");
    }
    check_limit_ranges(builder, input)?;
    builder.patch(title, target).map(drop)
}

/// A LimitRange refuses the pods, which the dry run of their workload does not show.
fn check_limit_ranges(builder: &Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    for (param, _, resource) in RESOURCE_PARAMS {
        let Some(value) = input.get(param) else { continue };
        let ranges = if_readable(builder.list("LimitRange"))?;
        for range in ranges {
            let mut maximums = range
                .items("/spec/limits")
                .iter()
                .map(|limit| limit["max"][resource].text(""));
            let is_exceeded = |maximum: &&str| {
                quantity::millicores(maximum).is_some_and(|maximum| quantity::millicores(value) > Some(maximum))
            };
            if let Some(maximum) = maximums.find(is_exceeded) {
                let range = range.label();
                return refuse(phrase!(
                    "{range} allows at most {maximum} of {resource:tr}. Set a lower {param}."
                ));
            }
        }
    }
    Ok(())
}

pub(super) fn scale(workload: &mut Value, input: Input<'_>) -> Result<Phrase, Refusal> {
    input.write_fields(workload);
    Ok(match workload.replicas() {
        1 => phrase!("Scale {} to 1 replica", workload.label()),
        count => phrase!("Scale {} to {} replicas", workload.label(), count),
    })
}

pub(super) fn restart(workload: &mut Value, input: Input<'_>) -> Result<Phrase, Refusal> {
    put_entry(workload, "spec.template.metadata.annotations", RESTARTED_AT, input.time);
    Ok(phrase!("Restart {}", workload.label()))
}

/// Returns the position of the named container, or of the first one if the name is empty.
pub(super) fn container_index(pod_spec: &Value, name: &str) -> Option<usize> {
    let mut containers = pod_spec.items("/containers").iter();
    containers.position(|container| name.is_empty() || container["name"] == name)
}

pub(super) fn set_resources(workload: &mut Value, input: Input<'_>) -> Result<Phrase, Refusal> {
    let (name, pod) = (input.text("container"), &workload.template()["spec"]);
    let init_container = || {
        pod.items("/initContainers")
            .iter()
            .position(|container| container["name"] == name)
    };
    let found = container_index(pod, name).map(|index| ("containers", index));
    let Some((list, index)) = found.or_else(|| Some(("initContainers", init_container()?))) else {
        return refuse(phrase!(
            "The change of resources will fail, because there is no container {name}."
        ));
    };
    let mut container = pod[list][index].clone();
    let (mut changed, mut unchanged) = (Vec::new(), Vec::new());
    for (param, group, resource) in RESOURCE_PARAMS {
        if let Some(value) = input.get(param) {
            let is_new = container["resources"][group][resource] != value;
            let values = if is_new { &mut changed } else { &mut unchanged };
            put(&mut container, &format!("resources.{group}.{resource}"), value);
            values.push(phrase!(
                "{} to {}",
                Phrase::from(param.replace('_', " ").replace("cpu", "CPU")),
                value
            ));
        }
    }
    for resource in ["cpu", "memory"] {
        let [limit, request] = ["limits", "requests"].map(|group| container["resources"][group][resource].text(""));
        let sizes = quantity::millicores(limit).zip(quantity::millicores(request));
        if sizes.is_some_and(|(limit, request)| limit < request) {
            return refuse(phrase!(
                "The {resource:tr} limit {limit} is below the request {request}. Change {resource}_limit and \
                 {resource}_request together."
            ));
        }
    }
    let mut path = fields::keys(&format!("{}.spec.{list}", workload.template_path()));
    path.push(PathSegment::Index(index));
    fields::set(workload, &path, Some(container));
    Ok(set_title(
        workload,
        if changed.is_empty() { &unchanged } else { &changed },
    ))
}

/// Returns for example "Set parallelism to 2 in Job import".
pub(super) fn set_title(object: &Value, values: &[Phrase]) -> Phrase {
    phrase!(
        "Set {} in {}",
        Phrase::join(values.iter().cloned(), " and "),
        object.label()
    )
}

pub(super) fn set_strategy(workload: &mut Value, input: Input<'_>) -> Result<Phrase, Refusal> {
    input.write_fields(workload);
    if input.text("type") == "OnDelete" {
        put(workload, "spec.updateStrategy", json!({"type": "OnDelete"}));
    }
    Ok(phrase!(
        "Set the update strategy of {} to {}",
        workload.label(),
        input.text("type")
    ))
}

pub(super) fn set_partition(set: &mut Value, input: Input<'_>) -> Result<Phrase, Refusal> {
    if input.number("partition").map(i64::from) >= Some(set.replicas()) {
        return refuse(phrase!(
            "partition must be below the number of replicas, {}.",
            set.replicas()
        ));
    }
    put(set, "spec.updateStrategy.type", "RollingUpdate");
    let values = input.write_fields(set);
    Ok(set_title(set, &values))
}

/// A DaemonSet has no field for a pause, and the API server refuses `maxUnavailable: 0`.
pub(super) fn pause_rollout(set: &mut Value, _: Input<'_>) -> Result<Phrase, Refusal> {
    put(set, "spec.updateStrategy", json!({"type": "OnDelete"}));
    Ok(phrase!("Pause the rollout of {}", set.label()))
}

pub(super) fn roll_back(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let mut workload = builder.target()?;
    let object = ObjectRef::of(&workload);
    // Earlier actions do not change which revision is the previous one.
    let live = builder.objects.find(&object)?.unwrap_or(&workload);
    let revisions = Revisions::read(live, builder.objects)?;
    let revision = revisions.find(input.text("toRevision"))?;
    let before = workload.clone();
    revision.restore(&mut workload);
    owner::warn_of_pruning(builder, &before, &workload)?;
    let title = phrase!("Roll back {} to revision {}", object, revision.number);
    if let Some(step) = builder.patch(title, workload)? {
        step.command = Some(commands::rollback(&object, revision.number));
        step.undo_command = revisions.current.map(|current| commands::rollback(&object, current));
    }
    Ok(())
}

pub(super) fn adjust_autoscaler(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let target = builder.target()?;
    let name = match input.get("hpa") {
        Some(name) => name,
        None if target.kind() == AUTOSCALER => target.name(),
        None => match autoscaler_of(builder, &target)? {
            Some(autoscaler) => autoscaler.name(),
            None => return refuse(phrase!("{} has no autoscaler. Name one in hpa.", target.label())),
        },
    };
    let mut autoscaler = builder.get(AUTOSCALER, name)?;
    let mut values = input.write_fields(&mut autoscaler);
    if let Some(percent) = input.number("targetCPUUtilization") {
        let target = json!({"type": "Utilization", "averageUtilization": percent});
        let cpu = json!({"type": "Resource", "resource": {"name": "cpu", "target": target}});
        let mut metrics = autoscaler.items("/spec/metrics").to_vec();
        match metrics.iter_mut().find(|metric| metric.text("/resource/name") == "cpu") {
            Some(metric) => *metric = cpu,
            None => metrics.push(cpu),
        }
        put(&mut autoscaler, "spec.metrics", metrics);
        values.push(phrase!("the CPU target to {} %", percent));
    }
    let (min, max) = autoscaler.replica_range();
    if min > max {
        return refuse(phrase!(
            "minReplicas would be {min}, above maxReplicas {max}. Set both."
        ));
    }
    builder.patch(set_title(&autoscaler, &values), autoscaler).map(drop)
}

fn autoscaler_of<'a>(builder: &Builder<'a>, workload: &Value) -> Result<Option<&'a Value>, Stop> {
    Ok(builder.list(AUTOSCALER)?.iter().find(|autoscaler| {
        let scaled = autoscaler.at("/spec/scaleTargetRef");
        scaled["kind"] == workload.kind() && scaled["name"] == workload.name()
    }))
}

/// An autoscaler leaves a workload with 0 replicas alone, unless it may scale to zero itself or
/// belongs to a controller such as KEDA.
pub(super) fn warn_of_autoscaler(builder: &mut Builder<'_>) -> Result<(), Stop> {
    let (replicas, zero) = (fields::keys("spec.replicas"), Some(json!(0)));
    let scaled = builder.steps.iter().filter_map(|step| {
        let mut changes = step.operation.stored_changes().iter();
        let change = changes.find(|change| change.path == replicas && change.from != zero)?;
        Some((step.live.clone(), change.to == zero))
    });
    for (workload, is_stopped) in scaled.collect::<Vec<_>>() {
        let Some(autoscaler) = if_readable(autoscaler_of(builder, &workload))? else {
            continue;
        };
        if !is_stopped {
            builder.warn(phrase!(
                "{} controls the replicas of {} and will change them again. Use AdjustHPA instead.",
                autoscaler.label(),
                workload.label()
            ));
        } else if autoscaler.controller().is_some() || *autoscaler.at("/spec/minReplicas") == 0 {
            builder.warn(phrase!(
                "{} or its owner can start {} again. Pause the autoscaling first.",
                autoscaler.label(),
                workload.label()
            ));
        }
    }
    Ok(())
}
