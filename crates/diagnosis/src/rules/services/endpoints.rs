//! Tests policies with the port that an error names. A mesh dials its own port of the server's pod.

use super::policies::blocked_connection;
use crate::{
    facts::{PodContext, pod::is_active},
    logs::{built_in::connection_fault, lines::split_time, pattern::ConnectionFault, servers::servers},
    model::{Evidence, ResourceRef, Symptom},
};

/// The lines at the end of each log that are searched.
pub(super) const MAX_LINES: usize = 50;
/// Linux gives these ports to the client's side of a connection.
const FIRST_EPHEMERAL_PORT: u16 = 32768;

/// Finds the policy that blocks a pod address which any container of a client fails to dial.
pub(crate) fn blocked_endpoint(client: &PodContext<'_, '_>) -> Option<Symptom> {
    let PodContext { index, workload, pod } = *client;
    let namespace = &workload.resource.namespace;
    // A line in a log must not cause a finding about a policy of another namespace.
    index.cluster.network_policies.in_namespace(namespace).next()?;
    client.containers().find_map(|container| {
        let reference = container.reference();
        let mut lines = index.cluster.logs.lines(&reference).rev().take(MAX_LINES);
        // A policy drops packets, so a refusal has passed it.
        let line = lines.find(|line| connection_fault(line).is_some_and(ConnectionFault::is_of_network))?;
        let symptom = servers(line).into_iter().find_map(|(address, port)| {
            let port = port.filter(|port| *port < FIRST_EPHEMERAL_PORT)?;
            let server = index.workloads_in(namespace).find(|server| {
                let others = server
                    .pods
                    .iter()
                    .filter(|other| is_active(other) && !std::ptr::eq(**other, pod));
                let mut addresses = others.filter_map(|other| other.status.as_ref()?.pod_ip.as_ref());
                addresses.any(|own| *own == address)
            })?;
            blocked_connection(index, workload, Some(server), &server.resource, port.into())
        })?;
        let (time, text) = split_time(line);
        let fact = Evidence::log(ResourceRef::of(pod), text).in_container(&container.status.name);
        Some(symptom.evidence([fact.at(time)]))
    })
}
