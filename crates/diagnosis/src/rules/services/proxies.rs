//! Policies that block a proxy of another namespace, such as an ingress controller or a tunnel.
//!
//! Any team can write such a log. So it counts only if the objects in the namespace of the policy
//! ask for the connection themselves.

use std::collections::BTreeSet;

use super::{
    endpoints::MAX_LINES,
    policies::{blocked_connection, is_closed},
};
use crate::{
    facts::{
        Index, Workload,
        lean::Pod,
        metadata::{TUNNEL_ANNOTATION, namespaced_name},
        pod::{containers, is_active, is_ready},
        service::{offered_ports, target_in},
    },
    graph::Relation,
    logs::{built_in::is_timeout, lines::split_time, servers::servers},
    model::{Evidence, ResourceRef, Symptom},
};

const MIN_REPETITIONS: usize = 3;
/// The annotation of the pods that a mesh connects through a tunnel, and the port of that tunnel.
const TUNNELS: &[(&str, i32)] = &[(TUNNEL_ANNOTATION, 15008)];

/// A pod whose address is in a line.
struct Peer<'i, 'a> {
    workload: &'i Workload<'a>,
    pod: &'a Pod,
    port: i32,
}

/// Returns each proxy that repeats timeouts, with the policy that explains them.
pub(crate) fn blocked_proxies(index: &Index<'_>) -> Vec<(ResourceRef, Symptom)> {
    if index.cluster.network_policies.is_empty() {
        return Vec::new();
    }
    let logged: BTreeSet<(&str, &str)> = index.cluster.logs.pods().collect();
    let mut blocked = Vec::new();
    for proxy in &index.workloads {
        let pods = proxy.pods.iter().copied();
        let mut read = pods.filter(|pod| logged.contains(&namespaced_name(&pod.metadata)) && is_ready(pod));
        if let Some(symptom) = read.find_map(|pod| check_log(index, proxy, pod)) {
            blocked.push((proxy.resource.clone(), symptom));
        }
    }
    blocked
}

fn check_log(index: &Index<'_>, proxy: &Workload<'_>, pod: &Pod) -> Option<Symptom> {
    for container in containers(pod) {
        let reference = container.reference();
        let lines = index.cluster.logs.lines(&reference).rev().take(MAX_LINES);
        // A policy drops packets, so the proxy waits in vain.
        let timeouts: Vec<&str> = lines.filter(|line| is_timeout(line)).collect();
        if timeouts.len() < MIN_REPETITIONS {
            continue;
        }
        let (time, text) = split_time(timeouts[0]);
        if let Some(symptom) = check_line(index, proxy, text) {
            let fact = Evidence::log(ResourceRef::of(pod), text).in_container(&container.status.name);
            return Some(symptom.evidence([fact.at(time)]));
        }
    }
    None
}

fn check_line(index: &Index<'_>, proxy: &Workload<'_>, line: &str) -> Option<Symptom> {
    let mut peers = Vec::new();
    for (address, port) in servers(line) {
        peers.extend(port.and_then(|port| find_peer(index, &address, port.into())));
    }
    let mut others = peers
        .iter()
        .filter(|it| it.workload.resource.namespace != proxy.resource.namespace);
    others.find_map(|server| {
        let client = if is_routed_but_closed(index, server) {
            proxy
        } else {
            peers.iter().find(|client| shares_tunnel(client, server))?.workload
        };
        blocked_connection(
            index,
            client,
            Some(server.workload),
            &server.workload.resource,
            server.port,
        )
    })
}

fn find_peer<'i, 'a>(index: &'i Index<'a>, address: &str, port: i32) -> Option<Peer<'i, 'a>> {
    index.workloads.iter().find_map(|workload| {
        let pod = workload.pods.iter().copied().find(|pod| {
            let own = pod.status.as_ref().and_then(|status| status.pod_ip.as_deref());
            // Policies do not apply to pods in the network of their node.
            own == Some(address) && is_active(pod) && pod.spec.as_ref().is_none_or(|it| it.host_network != Some(true))
        })?;
        Some(Peer { workload, pod, port })
    })
}

/// Returns whether a route leads to the port, through a Service to which the policies admit nobody.
fn is_routed_but_closed(index: &Index<'_>, server: &Peer<'_, '_>) -> bool {
    let workload = server.workload;
    workload.services.iter().copied().any(|service| {
        let targets = offered_ports(service).filter_map(|port| target_in(port, workload.containers()));
        let targets: Vec<i32> = targets.collect();
        targets.contains(&server.port)
            && targets.iter().all(|port| is_closed(index, workload, *port))
            && !index.users(&ResourceRef::of(service), Relation::RoutesTo).is_empty()
    })
}

/// Returns whether two pods of one namespace talk through the port that was dialled.
fn shares_tunnel(client: &Peer<'_, '_>, server: &Peer<'_, '_>) -> bool {
    let Some((annotation, _)) = TUNNELS.iter().find(|(_, port)| *port == server.port) else {
        return false;
    };
    let is_member = |pod: &Pod| {
        let value = pod.metadata.annotations.as_ref().and_then(|all| all.get(*annotation));
        value.is_some_and(|value| value == "enabled")
    };
    !std::ptr::eq(client.pod, server.pod)
        && client.workload.resource.namespace == server.workload.resource.namespace
        && is_member(client.pod)
        && is_member(server.pod)
}
