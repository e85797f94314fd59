//! Network policies that block the connections between workloads.

use k8s_openapi::{
    api::{
        core::v1::{Service, ServicePort},
        networking::v1::{NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec},
    },
    apimachinery::pkg::util::intstr::IntOrString,
};
use opsdeck_api::{Phrase, phrase};

use super::{clients::Clients, containers, labels};
use crate::{
    facts::{
        Index, Workload,
        metadata::name,
        selection::Labels,
        selector,
        service::{offered_ports, target_in, target_number},
    },
    graph::claims,
    model::{Cause, Fix, ResourceRef, Severity, Symptom},
    rules::dns,
};

/// Each namespace has its name as this label.
const NAME_LABEL: &str = "kubernetes.io/metadata.name";

/// Reports connections that no policy allows. Some network plugins ignore policies.
pub(super) fn check(index: &Index<'_>, clients: &Clients<'_, '_>) -> Vec<Symptom> {
    if index.cluster.network_policies.is_empty() {
        return Vec::new();
    }
    let dns_ports = dns::pod_ports(index);
    let connections = clients.iter().flat_map(|((service_namespace, service_name), clients)| {
        let service = index.service(service_namespace, service_name);
        clients.iter().filter_map(move |client| Some((client, service?)))
    });
    let symptoms = connections.filter_map(|(client, service)| {
        let server = index.selected_by(service).next()?;
        blocked_dns(index, client.workload, &dns_ports).or_else(|| {
            // Named ports are not resolved.
            let port = target_number(offered_port(service, client.port)?)?;
            let mut symptom = blocked_ingress(index, client.workload, server, port)?;
            // A policy is meant to keep other namespaces out.
            let is_changed = claims::changes_of(index, &symptom.resource).next().is_some();
            if !is_changed && !claims::has_say(&client.workload.resource, &symptom.resource) {
                let fix = Fix::new("Correct the address, or ask the owner of the policy to admit this workload.");
                let detail = phrase!("{} blocks the connection. {}", symptom.resource, symptom.detail);
                let resource = client.workload.resource.clone();
                symptom = Symptom::new(Cause::ServiceAddressWrong, resource, symptom.severity, detail)
                    .confidence(symptom.confidence)
                    .fix(fix);
            }
            Some(symptom.evidence([client.evidence()]))
        })
    });
    symptoms.collect()
}

/// Finds the policy that blocks a connection of which a client reports that it fails.
pub(crate) fn blocking_policy(
    index: &Index<'_>,
    client: &Workload<'_>,
    service: &Service,
    port: Option<u16>,
) -> Option<Symptom> {
    let server = index.selected_by(service).next();
    let serving = server.and_then(Workload::spec).into_iter().flat_map(containers);
    let port = target_in(offered_port(service, port)?, serving)?;
    blocked_connection(index, client, server, &ResourceRef::of(service), port)
}

/// Finds the policy that keeps a client from a port of the pods behind `target`.
pub(super) fn blocked_connection(
    index: &Index<'_>,
    client: &Workload<'_>,
    server: Option<&Workload<'_>>,
    target: &ResourceRef,
    port: i32,
) -> Option<Symptom> {
    // Policies do not apply to pods in the network of their node.
    if client.spec()?.host_network == Some(true) {
        return None;
    }
    let policies = policies(index, client, "Egress");
    let mut rules = specs(&policies).flat_map(|spec| spec.egress.iter().flatten());
    let is_allowed = rules.any(|rule| {
        let peers = rule.to.as_deref().unwrap_or_default();
        let is_server = |peer| server.is_none_or(|server| includes(index, peer, client, server));
        allows_port(rule.ports.as_deref(), port) && (peers.is_empty() || peers.iter().any(is_server))
    });
    let Some(policy) = policies.first().filter(|_| !is_allowed) else {
        return blocked_ingress(index, client, server?, port);
    };
    let policy = ResourceRef::of(*policy);
    let detail = phrase!("The policy allows no connections from {} to {target}.", client.resource);
    let advice = phrase!("Allow egress to port {port} of the endpoints of {target}.");
    Some(blocked(Cause::ServiceSelectorMismatch, policy, client, detail, advice))
}

/// Finds the policy that keeps a client from a host outside of the cluster.
pub(crate) fn blocked_exit(index: &Index<'_>, client: &Workload<'_>, host: &str, port: u16) -> Option<Symptom> {
    let policies = policies(index, client, "Egress");
    // A private address can be that of a Service which was not read.
    let may_be_inside = host.contains(".svc") || host.parse().is_ok_and(|it: std::net::Ipv4Addr| it.is_private());
    let is_allowed = specs(&policies)
        .flat_map(|spec| spec.egress.iter().flatten())
        .any(|rule| {
            let peers = rule.to.as_deref().unwrap_or_default();
            let has_host = may_be_inside || peers.is_empty() || peers.iter().any(|peer| peer.ip_block.is_some());
            has_host && allows_port(rule.ports.as_deref(), port.into())
        });
    if is_allowed || client.spec()?.host_network == Some(true) {
        return None;
    }
    let detail = phrase!("The policy allows no connections from {} to {host}.", client.resource);
    let advice = phrase!("Allow egress to port {port} of {host}.");
    Some(blocked(
        Cause::ServiceSelectorMismatch,
        ResourceRef::of(*policies.first()?),
        client,
        detail,
        advice,
    ))
}

/// Returns the policies for one direction, `Ingress` or `Egress`, that select a workload.
fn policies<'a>(index: &Index<'a>, workload: &Workload<'_>, direction: &str) -> Vec<&'a NetworkPolicy> {
    let Some(labels) = labels(workload) else {
        return Vec::new();
    };
    let (all, namespace) = (&index.cluster.network_policies, &workload.resource.namespace);
    let selects = |policy: &&NetworkPolicy| {
        let Some(spec) = &policy.spec else { return false };
        let has_direction = match &spec.policy_types {
            Some(types) => types.iter().any(|type_| type_ == direction),
            None => direction == "Ingress" || spec.egress.is_some(),
        };
        let matches = spec
            .pod_selector
            .as_ref()
            .is_none_or(|pods| selector::matches(pods, labels));
        has_direction && matches
    };
    all.in_namespace(namespace).filter(selects).collect()
}

/// Reports a workload whose policies allow no requests to the cluster DNS.
pub(crate) fn blocked_dns(index: &Index<'_>, client: &Workload<'_>, ports: &[i32]) -> Option<Symptom> {
    let policies = policies(index, client, "Egress");
    let mut rules = specs(&policies).flat_map(|spec| spec.egress.iter().flatten());
    if rules.any(|rule| ports.iter().any(|port| allows_port(rule.ports.as_deref(), *port))) {
        return None;
    }
    let policy = ResourceRef::of(*policies.first()?);
    let detail = phrase!(
        "The policy allows {} no DNS requests, so it finds no Service.",
        client.resource
    );
    let advice = phrase!(
        "Allow egress to port {} of the cluster DNS, for UDP and TCP.",
        ports.first()?
    );
    Some(blocked(Cause::DNSResolutionFailed, policy, client, detail, advice))
}

/// Returns whether the policies of a workload admit nobody to a port.
pub(super) fn is_closed(index: &Index<'_>, server: &Workload<'_>, port: i32) -> bool {
    let policies = policies(index, server, "Ingress");
    let mut rules = specs(&policies).flat_map(|spec| spec.ingress.iter().flatten());
    !policies.is_empty() && !rules.any(|rule| allows_port(rule.ports.as_deref(), port))
}

fn blocked_ingress(index: &Index<'_>, client: &Workload<'_>, server: &Workload<'_>, port: i32) -> Option<Symptom> {
    let policies = policies(index, server, "Ingress");
    let first = policies.first()?;
    let rules = || specs(&policies).flat_map(|spec| spec.ingress.iter().flatten());
    let from_client = || {
        rules().filter(|rule| {
            let peers = rule.from.as_deref().unwrap_or_default();
            peers.is_empty() || peers.iter().any(|peer| includes(index, peer, server, client))
        })
    };
    let client_name = &client.resource;
    let (cause, detail) = if from_client().next().is_none() {
        let detail = phrase!(
            "The policy allows no connections from {client_name} to {}.",
            server.resource
        );
        (Cause::ServiceSelectorMismatch, detail)
    } else if !from_client().any(|rule| allows_port(rule.ports.as_deref(), port)) {
        let detail = phrase!(
            "The policy allows no connections from {client_name} to port {port} of {}.",
            server.resource
        );
        (Cause::ServicePortMismatch, detail)
    } else {
        return None;
    };
    let advice = phrase!("Allow ingress from the pods of {client_name} to port {port}.");
    Some(blocked(cause, ResourceRef::of(*first), client, detail, advice))
}

fn specs<'a>(policies: &[&'a NetworkPolicy]) -> impl Iterator<Item = &'a NetworkPolicySpec> {
    policies.iter().filter_map(|policy| policy.spec.as_ref())
}

fn blocked(cause: Cause, policy: ResourceRef, client: &Workload<'_>, detail: Phrase, advice: Phrase) -> Symptom {
    let fix = Fix::new(phrase!(
        "Change the policy only if this connection is intended: {advice}"
    ))
    .edit(&policy);
    Symptom::new(cause, policy, Severity::Medium, detail)
        .titled("blocks connections")
        .confidence(0.7)
        .affects([client.resource.clone()])
        .fix(fix)
}

/// Returns whether a rule of a policy that selects `own` is for the pods of `other`.
fn includes(index: &Index<'_>, peer: &NetworkPolicyPeer, own: &Workload<'_>, other: &Workload<'_>) -> bool {
    // The addresses of pods change.
    if peer.ip_block.is_some() {
        return true;
    }
    let other_namespace = &other.resource.namespace;
    let has_namespace = match &peer.namespace_selector {
        None => *other_namespace == own.resource.namespace,
        Some(namespaces) => {
            let mut objects = index.cluster.namespaces.iter().map(|object| &object.metadata);
            let found = objects.find(|metadata| name(metadata) == other_namespace);
            let expressions = namespaces.match_expressions.iter().flatten();
            let keys = namespaces.match_labels.iter().flat_map(Labels::keys);
            let mut keys = keys.chain(expressions.map(|expression| &expression.key));
            // The other labels of a namespace that was not read can match.
            let is_unknown = found.is_none() && keys.any(|key| key != NAME_LABEL);
            let default = || Labels::from([(NAME_LABEL.into(), other_namespace.clone())]);
            let namespace_labels = found
                .and_then(|metadata| metadata.labels.clone())
                .unwrap_or_else(default);
            is_unknown || selector::matches(namespaces, &namespace_labels)
        }
    };
    let has_labels = |pods| labels(other).is_none_or(|labels| selector::matches(pods, labels));
    has_namespace && peer.pod_selector.as_ref().is_none_or(has_labels)
}

fn offered_port(service: &Service, port: Option<u16>) -> Option<&ServicePort> {
    let mut ports = offered_ports(service);
    match port {
        Some(port) => ports.find(|offered| offered.port == i32::from(port)),
        None => ports.next(),
    }
}

fn allows_port(allowed: Option<&[NetworkPolicyPort]>, port: i32) -> bool {
    let allowed = allowed.unwrap_or_default();
    allowed.is_empty()
        || allowed.iter().any(|allowed| match (&allowed.port, allowed.end_port) {
            (Some(IntOrString::Int(first)), Some(last)) => (*first..=last).contains(&port),
            (Some(IntOrString::Int(number)), None) => *number == port,
            // A name can stand for any port.
            _ => true,
        })
}
