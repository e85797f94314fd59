//! Rollouts whose new pod needs the room of an old pod, which stays until the new one is ready.

use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use opsdeck_api::phrase;
use serde_json::json;

use super::fit::{requested, usable_nodes};
use crate::{
    facts::{
        PodContext,
        lean::Pod,
        metadata::name,
        pod::{is_active, is_ready, node_name, revision},
        revisions::earlier_specs,
    },
    model::Remedy,
    rules::explanation::Explanation,
};

/// Adds the old pod to the explanation of a shortage, if the new pod would fit in its place.
pub(super) fn explain(pod: &PodContext<'_, '_>, resource: &str, mut shortage: Explanation) -> Explanation {
    let Some(old) = holder(pod, resource) else {
        return shortage;
    };
    let reason = phrase!("The old pod {old} holds that room, and the rollout keeps it until the new one is ready.");
    shortage.detail = phrase!("{} {reason}", shortage.detail);
    let otherwise = &shortage.fix.text;
    if pod.workload.desired == 1 {
        shortage.fix.text =
            phrase!("Set maxUnavailable to 1, if the only replica may be down for a moment. Otherwise: {otherwise}");
        return shortage;
    }
    shortage.fix.text = phrase!("Set maxUnavailable to 1, so that an old pod goes first. Otherwise: {otherwise}");
    let field = ("spec.strategy.rollingUpdate.maxUnavailable", json!(1));
    shortage.remedies(Remedy::correct(&pod.workload.resource, [field], reason))
}

fn holder<'a>(pod: &PodContext<'_, 'a>, resource: &str) -> Option<&'a str> {
    let workload = pod.workload;
    let strategy = pod
        .index
        .deployment(&workload.resource)?
        .spec
        .as_ref()?
        .strategy
        .as_ref()?;
    let unavailable = match strategy.rolling_update.as_ref()?.max_unavailable.as_ref()? {
        IntOrString::Int(count) => *count,
        IntOrString::String(share) => workload.desired.saturating_mul(share.strip_suffix('%')?.parse().ok()?) / 100,
    };
    // Watches drop the requests of running pods.
    let earlier = Pod {
        spec: Some(earlier_specs(pod.index, workload).next()?.into()),
        ..Pod::default()
    };
    let has_grown = |resource: &&str| requested(pod.pod, resource) > requested(&earlier, resource);
    if unavailable > 0 || workload.ready < workload.desired || [resource, "cpu", "memory"].iter().any(has_grown) {
        return None;
    }
    let nodes = usable_nodes(pod);
    let is_usable = |old: &Pod| {
        !pod.index.cluster.nodes.is_known() || nodes.iter().any(|it| Some(name(&it.metadata)) == node_name(old))
    };
    let is_holder = |it: &&Pod| is_ready(it) && is_active(it) && revision(it) != revision(pod.pod) && is_usable(it);
    workload
        .pods
        .iter()
        .copied()
        .filter(is_holder)
        .map(|it| name(&it.metadata))
        .min()
}
