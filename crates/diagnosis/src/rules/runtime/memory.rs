//! Containers that need more memory than they may use.

use k8s_openapi::api::core::v1::ResourceRequirements;
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use super::end_evidence;
use crate::{
    facts::{
        PodContext,
        limits::measured_memory,
        metadata::created,
        pod::{ContainerView, node_name, resize_evidence},
    },
    model::{Cause, Fix, Remedy, Symptom, quantity},
    rules::{
        logs::{self, Run},
        patch,
    },
};

const MEBIBYTE: u64 = 1 << 20;
/// Twice a tiny limit is still too little for most programs.
const MIN_PROPOSED_MEBIBYTES: u64 = 128;
/// A larger share of the memory limit leaves too little for threads, code and buffers.
const MAX_HEAP_PERCENT: i64 = 85;
/// A container gets at most this share of the memory of its node.
const MAX_NODE_PERCENT: i64 = 75;
/// A smaller raise only delays the next failure.
const MIN_RAISE_PERCENT: i64 = 25;

/// Returns the memory limit of a container, and the one that all containers of its pod share.
fn limits<'a>(container: &ContainerView<'a>) -> (Option<&'a str>, Option<&'a str>) {
    let resources = container.pod.spec.as_ref().and_then(|spec| spec.resources.as_ref());
    (container.limit("memory"), memory_limit(resources))
}

pub(super) fn out_of_memory(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Symptom {
    let name = &container.status.name;
    let detail = match limits(container) {
        (Some(own), None) => phrase!("The container {name} needs more memory than its limit of {own}."),
        (Some(own), Some(shared)) => {
            phrase!("The container {name} runs out of memory. Its limit is {own}, and that of its pod is {shared}.")
        }
        (None, Some(shared)) => phrase!("The container {name} runs out of memory. The limit of its pod is {shared}."),
        (None, None) => phrase!("The container {name} needs more memory than its node has left."),
    };
    let last_line = logs::deciding_quote(pod.index, container, Run::Ended);
    pod.symptom(Cause::OutOfMemory, phrase!("{detail} {}", pod.workload.replicas()))
        .evidence(end_evidence(container))
        .evidence(resize_evidence(container.pod))
        .evidence(last_line.filter(|it| it.is_error || it.is_hint).map(|it| it.evidence))
        .fix(raise_memory_limit(pod, container))
}

/// Returns the fix for a lack of memory. Names a heap that leaves too little for the rest.
pub(crate) fn raise_memory_limit(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Fix {
    if let Some(fix) = apply_higher_limit(pod, container) {
        return fix;
    }
    let fix = double_limit(pod, container);
    let sizes = heap(pod, container).zip(container.limit("memory").and_then(quantity::bytes));
    let fits = |heap: i64, limit: i64| heap / MAX_HEAP_PERCENT <= limit / 100;
    let Some(((option, heap), limit)) = sizes.filter(|((_, heap), limit)| !fits(*heap, *limit)) else {
        return fix;
    };
    let (size, proposed) = (heap >> 20, (limit >> 20) * 2 / 3);
    let advice = phrase!("{option} allows a heap of {size}Mi, and the runtime needs memory beside it.");
    let advice = phrase!("{advice} Lower the heap to about {proposed}Mi");
    if fits(heap, limit.saturating_mul(2)) {
        let text = Phrase::join([fix.text, phrase!("Otherwise: {}", advice.into_sentence())], " ");
        return Fix { text, ..fix };
    }
    Fix::new(phrase!("{advice}, or raise the memory limit well above it.")).edit(&pod.workload.resource)
}

/// Returns the advice if a higher limit is already set, but is not in force. Twice the present
/// limit could then be less than that one.
fn apply_higher_limit(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Fix> {
    let is_higher = |(present, set): &(&str, &str)| {
        let sizes = quantity::bytes(present).zip(quantity::bytes(set));
        sizes.is_some_and(|(present, set)| set > present)
    };
    let (own, shared) = limits(container);
    if let Some((_, wanted)) = own.zip(container.wanted_limit("memory")).filter(is_higher) {
        let text = phrase!(
            "The resize of the pod to {wanted} is not applied yet. Make room on its node, or start a new pod with \
             that limit on another one."
        );
        return Some(Fix::new(text).edit(&pod.workload.resource));
    }
    let of_container = logs::template(pod, container).and_then(|it| memory_limit(it.resources.as_ref()));
    let of_pod = memory_limit(pod.workload.template?.spec.as_ref()?.resources.as_ref());
    let pairs = [own.zip(of_container), shared.zip(of_pod)];
    let (present, declared) = pairs.into_iter().flatten().find(is_higher)?;
    Some(Fix::new(phrase!(
        "The pod has a memory limit of {present}, but its template has {declared}. If a VerticalPodAutoscaler lowers \
         it, raise minAllowed there. Otherwise, replace the pod."
    )))
}

fn memory_limit(resources: Option<&ResourceRequirements>) -> Option<&str> {
    Some(&resources?.limits.as_ref()?.get("memory")?.0)
}

/// Returns the option that sets the size of the heap, and the size in bytes.
fn heap(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<(&'static str, i64)> {
    let spec = logs::template(pod, container)?;
    let values = spec.env.iter().flatten().filter_map(|variable| variable.value.as_ref());
    let texts = values.chain([&spec.command, &spec.args].into_iter().flatten().flatten());
    // The last option counts.
    texts.flat_map(|text| text.split_whitespace()).rev().find_map(|word| {
        if let Some(size) = word.strip_prefix("-Xmx") {
            return Some(("-Xmx", quantity::bytes(&format!("{}i", size.to_uppercase()))?));
        }
        let size = word.strip_prefix("--max-old-space-size=")?;
        Some(("--max-old-space-size", quantity::bytes(&format!("{size}Mi"))?))
    })
}

fn double_limit(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Fix {
    let name = &container.status.name;
    let raise = |what: &str, from: &str, to: &str| {
        Fix::new(phrase!(
            "Raise {what:tr} from {from} to {to}, or reduce the use of memory."
        ))
    };
    match limits(container) {
        (Some(own), None) => match affordable_limit(pod, container, own) {
            Some(limit) => raise("the memory limit", own, &limit).remedies([Remedy::RaiseMemoryLimit {
                workload: pod.workload.resource.clone(),
                container: name.clone(),
                limit,
            }]),
            None => Fix::new("Reduce the use of memory. A higher memory limit needs a larger node or quota.")
                .edit(&pod.workload.resource),
        },
        (None, Some(shared)) => {
            let field = ("resources.limits.memory".into(), json!(doubled(shared)));
            let remedy = patch::pod(pod.workload, [field], "The pod needs more memory than its limit.");
            raise("the memory limit of the pod", shared, &doubled(shared)).remedies(remedy)
        }
        // The status does not tell which of the two limits was reached.
        (Some(own), Some(shared)) => Fix::new(phrase!(
            "Raise the memory limit of the container to {}, and that of the pod to {}.",
            doubled(own),
            doubled(shared)
        ))
        .edit(&pod.workload.resource),
        (None, None) => {
            Fix::new("Set a memory request that matches the real use, so that the node reserves the memory.")
                .edit(&pod.workload.resource)
        }
    }
}

/// Returns twice a limit, or as much as nodes and quotas have room for. None if that is too little.
fn affordable_limit(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, limit: &str) -> Option<String> {
    let (index, workload) = (pod.index, pod.workload);
    let present = quantity::bytes(limit)?;
    // The pods can have had a higher limit before.
    let sets = index.replica_sets(&workload.resource).iter().map(|set| &set.metadata);
    let starts = sets
        .chain(workload.pods.iter().map(|pod| &pod.metadata))
        .filter_map(created);
    let used = starts.filter_map(|start| measured_memory(index, workload, start)).max();
    let needed = used.unwrap_or(0).max(present);
    let wanted = doubled(&needed.to_string());
    let nodes = workload
        .pods
        .iter()
        .filter_map(|pod| index.node(node_name(pod)?)?.status.as_ref());
    let sizes = nodes.filter_map(|node| quantity::bytes(&node.allocatable.as_ref()?.get("memory")?.0));
    // A request that is not set follows the limit.
    let request = logs::template(pod, container).and_then(|it| it.resources.as_ref()?.requests.as_ref()?.get("memory"));
    let keys: &[&str] = match request {
        Some(_) => &["limits.memory"],
        None => &["limits.memory", "requests.memory", "memory"],
    };
    let rooms = keys
        .iter()
        .filter_map(|key| index.quota_room(&workload.resource.namespace, key, quantity::bytes));
    // A rollout runs one pod more than the replicas.
    let replicas = i64::try_from(workload.pods.len()).ok()?;
    let by_quotas = rooms.map(|room| room.saturating_add(present.saturating_mul(replicas)) / (replicas + 1));
    match sizes.map(|size| size / 100 * MAX_NODE_PERCENT).chain(by_quotas).min() {
        Some(highest) if highest < quantity::bytes(&wanted)? => {
            (highest >= needed.saturating_add(needed / 100 * MIN_RAISE_PERCENT)).then(|| format!("{}Mi", highest >> 20))
        }
        _ => Some(wanted),
    }
}

/// Returns the advice for a full heap. A higher limit alone does not enlarge a heap of fixed size.
pub(crate) fn enlarge_heap(container: &ContainerView<'_>) -> Phrase {
    const ADVICE: &str = "Enlarge the heap, for example with -Xmx or --max-old-space-size.";
    let (own, shared) = limits(container);
    match own.or(shared) {
        Some(limit) => phrase!("{ADVICE:tr} It must fit into the memory limit of {limit}."),
        None => ADVICE.into(),
    }
}

/// Returns twice an amount of memory or storage, in whole `Mi` or `Gi`.
pub(super) fn doubled(amount: &str) -> String {
    let bytes = quantity::bytes(amount).unwrap_or(0).unsigned_abs();
    match bytes.div_ceil(MEBIBYTE / 2).max(MIN_PROPOSED_MEBIBYTES) {
        mebibytes if mebibytes.is_multiple_of(1024) => format!("{}Gi", mebibytes / 1024),
        mebibytes => format!("{mebibytes}Mi"),
    }
}
