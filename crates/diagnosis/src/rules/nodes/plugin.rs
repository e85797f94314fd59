//! Links the network problems of a node to the pod of its network plugin.

use foldhash::{HashMap, HashSet};
use opsdeck_api::{WorkloadKind, phrase};

use super::sandbox::lacks_specific_fix;
use crate::{
    facts::{
        Index, Workload,
        lean::Pod,
        metadata::{name, namespace},
        node::lacks_network,
        pod::{is_ready, node_name},
    },
    logs::programs::Role,
    model::{Cause, Fix, ResourceRef, Symptom, Verb},
};

/// Makes a failing network plugin the cause of the problems of its nodes. Otherwise names its pod.
pub(crate) fn blame_network_plugin(index: &Index<'_>, symptoms: &mut [Symptom]) {
    let is_about_network = |symptom: &Symptom| symptom.cause == Cause::NodeNetworkUnavailable;
    if !symptoms.iter().any(is_about_network) {
        return;
    }
    let pods = plugin_pods(index);
    if pods.is_empty() {
        return explain_absence(index, symptoms);
    }
    let relevant = symptoms.iter().filter(|symptom| symptom.is_relevant());
    let failing: HashSet<ResourceRef> = relevant.map(|symptom| symptom.resource.clone()).collect();
    for symptom in symptoms.iter_mut().filter(|symptom| is_about_network(symptom)) {
        let Some((plugin, pod)) = pods.get(symptom.resource.name.as_str()) else {
            continue;
        };
        if !is_ready(pod) && failing.contains(&plugin.resource) {
            symptom.affected.retain(|affected| *affected != plugin.resource);
            symptom.consequence_of.push(plugin.resource.clone());
        }
        if lacks_specific_fix(symptom) {
            let (namespace, pod) = (namespace(&pod.metadata), name(&pod.metadata));
            let fix = Fix::new(phrase!(
                "Check {pod}, the pod of the network plugin on the node. A restart of it renews the plugin's \
                 configuration and credentials there."
            ))
            .command(Verb::Logs.within(namespace, &[pod, "--all-containers"]));
            symptom.fix = Some(fix);
        }
    }
}

/// Makes one problem of a cluster in which no node has a network, and no plugin has a pod.
fn explain_absence(index: &Index<'_>, symptoms: &mut [Symptom]) {
    let cluster = index.cluster;
    let is_visible = cluster.daemon_sets.is_known() && index.has_system_workloads();
    if !is_visible || !cluster.nodes.iter().all(|node| lacks_network(node)) {
        return;
    }
    let of_nodes = symptoms
        .iter_mut()
        .filter(|symptom| symptom.cause == Cause::NodeNetworkUnavailable);
    let mut of_nodes: Vec<_> = of_nodes.collect();
    of_nodes.sort_by(|left, right| left.resource.cmp(&right.resource));
    let Some((first, others)) = of_nodes.split_first_mut() else {
        return;
    };
    for other in others {
        other.consequence_of.push(first.resource.clone());
    }
    let advice = match index.workloads.iter().find(|workload| is_plugin(&workload.resource)) {
        Some(plugin) => {
            first.consequence_of.push(plugin.resource.clone());
            phrase!("Find out why {} has no pods.", plugin.resource)
        }
        None => "Install a network plugin, such as Calico, Cilium or Flannel.".into(),
    };
    first.detail = "No node has a pod network, and no known network plugin runs in the cluster.".into();
    first.fix = Some(Fix::new(advice).list("", &["daemonsets", "--all-namespaces"]));
}

/// Returns the pod of a network plugin for each node. Prefers a pod that is not ready.
fn plugin_pods<'i, 'a>(index: &'i Index<'a>) -> HashMap<&'a str, (&'i Workload<'a>, &'a Pod)> {
    let plugins = index.workloads.iter().filter(|workload| is_plugin(&workload.resource));
    let mut pods: Vec<_> = plugins
        .flat_map(|plugin| plugin.pods.iter().map(move |&pod| (plugin, pod)))
        .collect();
    pods.sort_by_key(|&(_, pod)| (!is_ready(pod), std::cmp::Reverse(name(&pod.metadata))));
    let pods = pods.into_iter();
    pods.filter_map(|(plugin, pod)| Some((node_name(pod)?, (plugin, pod))))
        .collect()
}

pub(crate) fn is_plugin(workload: &ResourceRef) -> bool {
    WorkloadKind::runs_per_node(&workload.kind) && Role::NetworkPlugin.is_named_in(&workload.name)
}
