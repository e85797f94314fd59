//! The device plugin that should offer a resource which no node has.

use opsdeck_api::{WorkloadKind, phrase};

use crate::{
    facts::{PodContext, Workload, pod::containers},
    model::{Fix, Symptom, Verb},
    rules::logs::{self, Run},
};

/// Adds the state of the plugin for a resource such as `nvidia.com/gpu` to a symptom.
pub(super) fn explain(pod: &PodContext<'_, '_>, resource: &str, symptom: &mut Symptom) -> Option<()> {
    let index = pod.index;
    let vendor = resource.split_once('/')?.0.rsplit('.').nth(1)?;
    let is_plugin = |workload: &&Workload<'_>| {
        let (kind, namespace, name) = workload.resource.key();
        // A tenant's DaemonSet must not speak for the plugin in the symptoms of others.
        let is_system = namespace == "kube-system" || namespace.contains("gpu") || namespace.contains(vendor);
        WorkloadKind::runs_per_node(kind) && is_system && name.contains(vendor) && name.contains("device-plugin")
    };
    let plugins = index.workloads.iter().filter(is_plugin);
    let plugin = plugins.max_by_key(|plugin| plugin.desired)?;
    let (state, advice) = match (plugin.desired, plugin.ready) {
        (0, _) => (
            "runs on no node",
            "Add a node with the device. If one exists, compare its labels and taints with what the plugin needs.",
        ),
        (_, 0) => ("has no ready pod", "Repair the device plugin."),
        _ => (
            "runs, but has registered no device there",
            "Check the driver on the node, and that its container runtime is set up for the device. NVIDIA needs its \
             Container Toolkit as the default runtime, or as the runtimeClassName of the plugin.",
        ),
    };
    symptom.detail = phrase!(
        "{} The device plugin {} {state:tr}.",
        symptom.detail.trim_end(),
        plugin.resource
    );
    symptom.fix = Some(Fix::new(advice).command(Verb::Describe.with(&["nodes"])));
    if plugin.ready == 0 {
        symptom.consequence_of.push(plugin.resource.clone());
        return Some(());
    }
    let running = plugin.pods.iter().flat_map(|pod| containers(pod));
    let mut quotes = running.filter_map(|container| logs::deciding_quote(index, &container, Run::Current));
    symptom
        .evidence
        .insert(0, quotes.find(|quote| quote.is_error)?.evidence);
    symptom.affected.push(plugin.resource.clone());
    Some(())
}
