//! Cordons and taints that keep a pod from its nodes.

use std::cmp::Reverse;

use k8s_openapi::api::core::v1::{Node, Taint};
use opsdeck_api::phrase;

use super::{
    fit::{is_control_plane, untolerated_taints},
    message::{Filter, Reason},
};
use crate::{
    facts::{
        PodContext,
        metadata::name,
        node::{is_cordoned, is_spot, taints},
    },
    model::{
        Cause, Fix, Remedy, ResourceRef, Verb,
        text::{between, contains_any},
    },
    rules::explanation::{Explanation, edit_workload, list},
};

const CONTROL_PLANE_TAINTS: &[&str] = &[
    "node-role.kubernetes.io/control",
    "node-role.kubernetes.io/master",
    "node-role.kubernetes.io/etcd",
];

/// Parts of the taints that controllers set while a node starts, fails or is removed. A toleration
/// would only move the pod to a node that cannot run it.
const STATE_TAINTS: &[&str] = &[
    "node.kubernetes.io/",
    "uninitialized",
    "not-ready",
    "karpenter.sh/",
    "ClusterAutoscaler",
];

const SHOW_TAINTS: &[&str] = &["nodes", "-o", "custom-columns=NAME:.metadata.name,TAINTS:.spec.taints"];

/// Finds out whether the nodes of the pod are cordoned or have a taint.
pub(super) fn explain_nodes(pod: &PodContext<'_, '_>, nodes: &[&Node]) -> Option<Explanation> {
    // The control plane is not meant for most pods.
    let has_workers = nodes.iter().any(|node| !is_control_plane(node));
    let nodes = nodes.iter().copied();
    let (cordoned, others): (Vec<&Node>, Vec<&Node>) = nodes
        .filter(|node| !has_workers || !is_control_plane(node))
        .partition(|node| is_cordoned(node));
    let tainted: Vec<(&Node, &Taint)> = others
        .into_iter()
        .filter_map(|node| Some((node, untolerated_taints(pod.pod, node).next()?)))
        .collect();
    if let Some((node, taint)) = tainted.first().filter(|_| tainted.len() >= cordoned.len()) {
        let value = taint.value.as_deref().unwrap_or_default();
        let taint = format!("{}:{}", pair(&taint.key, value), taint.effect);
        return Some(not_tolerated(pod, &taint, Some(name(&node.metadata))));
    }
    let first = *cordoned.first()?;
    let node = ResourceRef::of(first);
    let fix = Fix::new(phrase!("Uncordon the node {} when its maintenance is over.", node.name)).describe(&node);
    // Autoscalers cordon and taint the nodes that they remove. A termination handler can cordon a
    // spot node without a taint.
    let is_harmless =
        |taint: &Taint| taint.key == "node.kubernetes.io/unschedulable" || taint.effect == "PreferNoSchedule";
    let is_usable = !is_spot(first) && taints(first).iter().all(is_harmless);
    let names = list(cordoned.iter().map(|node| name(&node.metadata)));
    Some(Explanation::new(
        Cause::NodeCordoned,
        phrase!("The nodes that the pod could use are cordoned: {names}."),
        fix.remedies(is_usable.then_some(Remedy::Uncordon { node })),
    ))
}

/// Explains the cordons and taints in a message, for pods whose nodes were not read.
pub(super) fn explain_reasons(pod: &PodContext<'_, '_>, reasons: &[Reason<'_>]) -> Option<Explanation> {
    let reason = reasons
        .iter()
        .filter(|reason| matches!(reason.filter, Filter::Cordon | Filter::Taint))
        .min_by_key(|reason| (contains_any(reason.text, CONTROL_PLANE_TAINTS), Reverse(reason.nodes)))?;
    if reason.filter == Filter::Cordon {
        return Some(Explanation::new(
            Cause::NodeCordoned,
            "The nodes that the pod could use are cordoned.",
            Fix::new("Uncordon a node when its maintenance is over.").list("", &["nodes"]),
        ));
    }
    // Newer schedulers do not name the taint.
    let named = between(reason.text, "{", "}").and_then(|taint| taint.split_once(':'));
    Some(match named {
        Some((key, value)) => not_tolerated(pod, &pair(key, value.trim()), None),
        None => Explanation::new(
            Cause::TaintNotTolerated,
            "The pod does not tolerate the taints of the nodes.",
            Fix::new("Provide a node without these taints. Add a toleration only if the tainted nodes are meant for the workload.").list("", SHOW_TAINTS),
        ),
    })
}

/// Returns whether a reason is only the taint of the control plane, which most messages have.
pub(super) fn is_of_control_plane(pod: &PodContext<'_, '_>, reason: &Reason<'_>) -> bool {
    // Newer schedulers do not name the taint.
    let nodes = pod.index.cluster.nodes.iter();
    let is_unnamed = !reason.text.contains('{') && reason.nodes <= nodes.filter(|it| is_control_plane(it)).count();
    reason.filter == Filter::Taint && (is_unnamed || contains_any(reason.text, CONTROL_PLANE_TAINTS))
}

fn pair(key: &str, value: &str) -> String {
    if value.is_empty() {
        key.into()
    } else {
        format!("{key}={value}")
    }
}

fn not_tolerated(pod: &PodContext<'_, '_>, taint: &str, node: Option<&str>) -> Explanation {
    let place = node.map_or_else(|| "the nodes".into(), |node| phrase!("the node {node}"));
    let fix = if contains_any(taint, STATE_TAINTS) {
        let text = if taint.starts_with("node.cloudprovider.kubernetes.io/uninitialized") {
            "Install or repair the cloud-controller-manager, which removes this taint from new nodes.".into()
        } else {
            phrase!("Repair or replace {place}. A controller sets this taint while a node cannot run pods.")
        };
        let describe = node.map(|node| Verb::Describe.with(&["node", node]));
        Fix::new(text).command(describe.unwrap_or_else(|| Verb::Get.with(SHOW_TAINTS)))
    } else if contains_any(taint, CONTROL_PLANE_TAINTS) {
        let text = phrase!(
            "Provide a worker node for the pod. Let it tolerate {taint} only if it may run on the control plane."
        );
        edit_workload(pod, text)
    } else {
        let text = phrase!(
            "Find out why the taint is on {place}, or provide another node. Add a toleration for {taint} only if the workload is meant to run there."
        );
        edit_workload(pod, text)
    };
    let detail = phrase!("The pod does not tolerate the taint {taint} of {place}.");
    Explanation::new(Cause::TaintNotTolerated, detail, fix)
}
