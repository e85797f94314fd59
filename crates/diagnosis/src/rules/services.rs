//! Services that do not reach their pods, and workloads that use a wrong address.

mod balancers;
mod clients;
mod listeners;
mod policies;
mod ports;
mod resolvers;
mod selectors;

use std::cmp::Reverse;

use k8s_openapi::{
    api::core::v1::{Container, PodSpec, Service, ServicePort},
    apimachinery::pkg::util::intstr::IntOrString,
};

pub(crate) use self::{
    balancers::check_sync,
    clients::{explain_address, meant_service, named_service, similar_service},
    listeners::{containers_to_confirm, mentions_port},
    policies::{blocked_dns, blocked_exit, blocking_policy},
    resolvers::use_cluster_dns,
};
use crate::{
    Finding, ResourceRef, Severity, claims,
    graph::Relation,
    index::Index,
    metadata::controller,
    selection::{Labels, key, selector},
    workload::Workload,
};

pub(crate) fn check(index: &Index<'_>) -> Vec<Finding> {
    let clients = clients::by_service(index);
    let services = index.cluster.services.iter();
    // Controllers correct the Services that they own.
    let services =
        services.filter(|service| !index.is_new(&service.metadata) && controller(&service.metadata).is_none());
    let mut findings: Vec<Finding> = services
        .filter_map(|service| {
            let clients = clients.get(&key(service)).map(Vec::as_slice).unwrap_or_default();
            let is_needed = || {
                let resource = ResourceRef::of(&**service);
                let mut routes = index.users(&resource, Relation::RoutesTo).iter();
                routes.any(|route| route.namespace.is_empty())
                    || claims::are_enough(clients.iter().map(|it| &it.workload.resource), &resource)
            };
            let finding = check_service(index, service, is_needed)?;
            Some(finding.affects(clients.iter().map(|client| client.workload.resource.clone())))
        })
        .collect();
    let balancers = index.cluster.services.iter();
    findings.extend(balancers.filter_map(|service| balancers::check(index, service)));
    findings.extend(clients::check(index, &clients));
    findings.extend(policies::check(index, &clients));
    findings
}

fn check_service(index: &Index<'_>, service: &Service, is_needed: impl Fn() -> bool) -> Option<Finding> {
    let selector = selector(service)?;
    let selected: Vec<_> = index.selected_by(service).collect();
    if selected.is_empty() {
        return selectors::check(index, service, selector, is_needed());
    }
    if is_headless(service) {
        return None;
    }
    let problems = offered_ports(service).filter_map(|port| ports::check(index, service, port, &selected));
    let problems: Vec<Finding> = problems.collect();
    let works_partly = problems.len() < offered_ports(service).count();
    let mut finding = problems.into_iter().min_by_key(|finding| Reverse(finding.severity))?;
    if works_partly {
        finding.severity = Severity::Medium;
    }
    Some(finding)
}

/// Returns whether clients connect to the pods or to another host, without a port of the Service.
pub(crate) fn is_headless(service: &Service) -> bool {
    let spec = service.spec.as_ref();
    spec.is_some_and(|spec| spec.cluster_ip.as_deref() == Some("None") || spec.type_.as_deref() == Some("ExternalName"))
}

pub(crate) fn offered_ports(service: &Service) -> impl Iterator<Item = &ServicePort> {
    service.spec.iter().flat_map(|spec| spec.ports.iter().flatten())
}

pub(crate) fn containers(spec: &PodSpec) -> impl Iterator<Item = &Container> {
    spec.containers.iter().chain(spec.init_containers.iter().flatten())
}

/// Returns the number of the port to which a Service sends, or None for a name.
pub(crate) fn target_number(port: &ServicePort) -> Option<i32> {
    match &port.target_port {
        Some(IntOrString::Int(number)) => Some(*number),
        Some(IntOrString::String(_)) => None,
        None => Some(port.port),
    }
}

/// Returns the port to which a Service sends, also if it names a port of one of the containers.
pub(crate) fn target_in<'c>(port: &ServicePort, containers: impl IntoIterator<Item = &'c Container>) -> Option<i32> {
    let Some(IntOrString::String(name)) = &port.target_port else {
        return target_number(port);
    };
    let mut declared = containers.into_iter().flat_map(|it| it.ports.iter().flatten());
    Some(declared.find(|it| it.name.as_ref() == Some(name))?.container_port)
}

/// Returns the labels of the pods that a workload creates.
fn labels<'a>(workload: &Workload<'a>) -> Option<&'a Labels> {
    match workload.template {
        Some(template) => template.metadata.as_ref()?.labels.as_ref(),
        None if workload.resource.kind == "Pod" => workload.metadata?.labels.as_ref(),
        None => None,
    }
}
