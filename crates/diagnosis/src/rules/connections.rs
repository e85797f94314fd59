//! Services with ready pods to which other pods cannot connect, or that answer too slowly.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::Service;
use opsdeck_api::phrase;

use super::{
    logs,
    services::{blocked_endpoint, blocked_proxies, blocking_policy, named_service},
};
use crate::{
    facts::{
        Index, PodContext, Workload,
        pod::node_name,
        pod_context::needs_check,
        service::{offered_ports, target_in, target_number},
    },
    graph::{claims, hosts},
    logs::{built_in::connection_fault, pattern::ConnectionFault},
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb, symptom::MIN_CONFIDENCE},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ConnectionProblem {
    /// The connection reaches a pod that does not listen on the port.
    Refused,
    /// The cause is often on the node of the client.
    NoAnswer,
    /// The server takes longer than the client waits.
    Slow,
}

/// Repeated errors of a client of a Service whose pods are ready.
struct ConnectionError<'i, 'a> {
    client: PodContext<'i, 'a>,
    service: &'a Service,
    problem: ConnectionProblem,
    evidence: Evidence,
}

impl<'a> ConnectionError<'_, 'a> {
    /// Returns the node of the client.
    fn client_node(&self) -> Option<&'a str> {
        node_name(self.client.pod)
    }

    /// Returns the nodes of the pods behind the Service.
    fn server_nodes(&self) -> BTreeSet<&'a str> {
        let workloads = self.client.index.selected_by(self.service);
        let pods = workloads.flat_map(|workload| &workload.pods);
        pods.filter_map(|pod| node_name(pod)).collect()
    }
}

/// Reports Services that their clients name in repeated connection errors.
pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let (proxies, mut symptoms): (Vec<ResourceRef>, Vec<Symptom>) = blocked_proxies(index).into_iter().unzip();
    let mut logged = Vec::new();
    for (client, evidence) in logs::connection_errors(index) {
        if proxies.contains(&client.workload.resource) {
            continue;
        }
        match blocked_endpoint(&client) {
            Some(policy) => symptoms.push(policy),
            None => logged.push((client, evidence)),
        }
    }
    let errors = errors(index, logged);
    symptoms.extend(errors.iter().filter_map(|error| explain(error, &errors)));
    symptoms
}

fn errors<'i, 'a>(index: &'i Index<'a>, logged: Vec<(PodContext<'i, 'a>, Evidence)>) -> Vec<ConnectionError<'i, 'a>> {
    let errors = logged.into_iter().filter_map(|(client, evidence)| {
        let addressed = hosts::look_up(index, client.workload, &evidence.text).and_then(|target| {
            let offers =
                |service: &&Service| offered_ports(service).any(|it| Some(it.port) == target.port.map(i32::from));
            target.service().filter(offers)
        });
        let service = addressed.or_else(|| named_service(index, client.workload, &evidence.text))?;
        let problem = match connection_fault(&evidence.text) {
            Some(ConnectionFault::Refused) => ConnectionProblem::Refused,
            Some(fault) if fault.is_of_network() => ConnectionProblem::NoAnswer,
            _ => ConnectionProblem::Slow,
        };
        has_healthy_pods(index, service).then_some(ConnectionError {
            client,
            service,
            problem,
            evidence,
        })
    });
    errors.collect()
}

/// Returns whether all pods behind a Service are healthy.
fn has_healthy_pods(index: &Index<'_>, service: &Service) -> bool {
    let mut workloads = index.selected_by(service).peekable();
    let is_healthy =
        |workload: &Workload<'_>| workload.ready > 0 && !workload.pods.iter().any(|pod| needs_check(index, pod));
    workloads.peek().is_some() && workloads.all(is_healthy)
}

fn explain(error: &ConnectionError<'_, '_>, all: &[ConnectionError<'_, '_>]) -> Option<Symptom> {
    let index = error.client.index;
    let resource = ResourceRef::of(error.service);
    let port = hosts::look_up(index, error.client.workload, &error.evidence.text).and_then(|target| target.port);
    let policy = blocking_policy(index, error.client.workload, error.service, port);
    // A line in a log must not cause a finding about a policy of another namespace.
    if let Some(policy) = policy.filter(|it| it.resource.namespace == error.client.workload.resource.namespace) {
        return Some(policy.evidence([error.evidence.clone()]));
    }
    let similar = || all.iter().filter(|other| other.problem == error.problem);
    let same_service = || similar().filter(|other| std::ptr::eq(other.service, error.service));
    let clients = same_service().map(|other| &other.client.workload.resource);
    let symptom = match error.problem {
        _ if !claims::are_enough(clients, &resource) => {
            let detail = phrase!("The log repeats that connections to {resource} fail, although its pods are ready.");
            let fix = Fix::new("Check the address in the configuration, and the network policies of both sides.");
            Symptom::new(
                Cause::RequestsFail,
                error.client.workload.resource.clone(),
                Severity::Medium,
                detail,
            )
            .fix(fix)
        }
        ConnectionProblem::Refused => {
            if let Some(symptom) = silent_server(error) {
                return Some(symptom);
            }
            let targets = offered_ports(error.service).map(target_number);
            let port = match targets.collect::<Vec<_>>().as_slice() {
                [Some(only)] => phrase!("port {only}"),
                _ => "the port".into(),
            };
            let detail = phrase!("The pods are ready, but refuse connections to {port}, to which the Service sends.");
            let fix = Fix::new("Compare the port of the Service with the one on which the application listens.")
                .edit(&resource);
            Symptom::new(Cause::ServicePortMismatch, resource, Severity::Medium, detail).fix(fix)
        }
        ConnectionProblem::NoAnswer if same_service().all(|other| other.client_node() == error.client_node()) => {
            let node = error.client_node()?;
            let detail = phrase!("Pods on the node {node} cannot connect to {resource}, although its pods are ready.");
            let fix = Fix::new("Check kube-proxy on the node. It can be a pod or a service of the machine.").list(
                "kube-system",
                &["pods", "--field-selector", &format!("spec.nodeName={node}")],
            );
            let node = ResourceRef::new("Node", "", node);
            Symptom::new(Cause::KubeProxyUnavailable, node, Severity::Medium, detail).fix(fix)
        }
        ConnectionProblem::NoAnswer | ConnectionProblem::Slow => {
            let nodes = error.server_nodes();
            let is_common =
                similar().all(|other| other.server_nodes() == nodes) && same_service().count() < similar().count();
            match nodes.first().filter(|_| is_common && nodes.len() == 1) {
                Some(node) => unreliable_node(node),
                None => slow_service(index, &resource, error.service)?,
            }
        }
    };
    let symptom = symptom
        .confidence(MIN_CONFIDENCE)
        .evidence([error.evidence.clone()])
        .affects([error.client.workload.resource.clone()]);
    Some(symptom.consequence_of(index.with_workloads(error.service)))
}

/// Blames the workload behind a Service if its log ends with an error, or if the Service sends to
/// the ports that the workload declares.
fn silent_server(error: &ConnectionError<'_, '_>) -> Option<Symptom> {
    let (index, service) = (error.client.index, ResourceRef::of(error.service));
    let server = index.selected_by(error.service).next()?;
    let declared = || server.containers().flat_map(|it| it.ports.iter().flatten());
    let mut targets = offered_ports(error.service).map(|port| target_in(port, server.containers()));
    let has_ports = targets.all(|target| declared().any(|it| Some(it.container_port) == target));
    let (own_error, fix) = match logs::final_error(index, server) {
        Some((line, fix)) if has_ports || declared().next().is_none() => (Some(line), fix),
        _ if has_ports => {
            let text = "The Service sends to the declared port. Check in the log that the program listens there, and on 0.0.0.0.";
            (None, Fix::new(text).command(Verb::Logs.of(&server.resource)))
        }
        _ => return None,
    };
    let detail = phrase!("The pods are ready, but refuse the connections to {service}.");
    let symptom = Symptom::new(Cause::RequestsFail, server.resource.clone(), Severity::Medium, detail)
        .confidence(MIN_CONFIDENCE)
        .evidence(own_error.into_iter().chain([error.evidence.clone()]))
        .affects([error.client.workload.resource.clone()]);
    Some(symptom.consequence_of([service]).fix(fix))
}

/// Reports a node that runs all pods of several slow Services.
fn unreliable_node(node: &str) -> Symptom {
    let detail = phrase!("Several Services answer too slowly or not at all. All of their pods run on the node {node}.");
    let fix = Fix::new("Check the network and the load of the node, or move its pods to another one.")
        .command(Verb::Describe.with(&["node", node]));
    let node = ResourceRef::new("Node", "", node);
    Symptom::new(Cause::NodeNetworkDegraded, node, Severity::Medium, detail).fix(fix)
}

fn slow_service(index: &Index<'_>, resource: &ResourceRef, service: &Service) -> Option<Symptom> {
    let workload = &index.selected_by(service).next()?.resource;
    let detail = phrase!("Clients of {resource} get no answer in time, although its pods are ready.");
    let fix = Fix::new("Check the load of the pods, and the network between them and their clients.")
        .command(Verb::Top.with(&["pods", "-n", &workload.namespace]));
    Some(Symptom::new(Cause::NetworkLatency, workload.clone(), Severity::Medium, detail).fix(fix))
}
