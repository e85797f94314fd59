//! Services that do not reach their pods, and workloads that use a wrong address.

mod balancers;
mod clients;
mod endpoints;
mod listeners;
mod policies;
mod ports;
mod proxies;
mod resolvers;
mod selectors;
mod strays;

use std::cmp::Reverse;

use k8s_openapi::api::core::v1::{Container, PodSpec, Service};

use self::clients::Client;
pub(crate) use self::{
    balancers::check_sync,
    clients::{explain_address, meant_service, named_service, similar_service},
    endpoints::blocked_endpoint,
    listeners::{containers_to_confirm, mentions_port},
    policies::{blocked_dns, blocked_exit, blocking_policy},
    proxies::blocked_proxies,
    resolvers::use_cluster_dns,
};
use crate::{
    facts::{
        Index, Workload,
        metadata::controller,
        selection::{Labels, key, selector},
        service::{is_headless, offered_ports},
    },
    graph::{Relation, claims},
    model::{ResourceRef, Severity, Symptom},
    rules::settle::unless_new,
};

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let clients = clients::by_service(index);
    let services = index.cluster.services.iter();
    // Controllers correct the Services that they own.
    let services = services.filter(|service| controller(&service.metadata).is_none());
    let mut symptoms: Vec<Symptom> = services
        .filter_map(|service| {
            let clients = clients.get(&key(service)).map(Vec::as_slice).unwrap_or_default();
            let is_needed = || {
                let resource = ResourceRef::of(&**service);
                let mut routes = index.users(&resource, Relation::RoutesTo).iter();
                routes.any(|route| route.namespace.is_empty())
                    || claims::are_enough(clients.iter().map(|it| &it.workload.resource), &resource)
            };
            let symptom = unless_new(index, &service.metadata, || {
                check_service(index, service, clients, is_needed)
            })?;
            Some(symptom.affects(clients.iter().map(|client| client.workload.resource.clone())))
        })
        .collect();
    let balancers = index.cluster.services.iter();
    symptoms.extend(balancers.filter_map(|service| balancers::check(index, service)));
    symptoms.extend(clients::check(index, &clients));
    symptoms.extend(policies::check(index, &clients));
    symptoms
}

fn check_service<'a>(
    index: &Index<'a>,
    service: &Service,
    clients: &[Client<'_, 'a>],
    is_needed: impl Fn() -> bool,
) -> Option<Symptom> {
    let selector = selector(service)?;
    let selected: Vec<_> = index.selected_by(service).collect();
    if selected.is_empty() {
        return selectors::check(index, service, selector, is_needed());
    }
    if is_headless(service) {
        return None;
    }
    let problems = offered_ports(service).filter_map(|port| ports::check(index, service, port, &selected, clients));
    let problems: Vec<Symptom> = problems.collect();
    if problems.is_empty() {
        return strays::check(index, service, &selected);
    }
    let works_partly = problems.len() < offered_ports(service).count();
    let mut symptom = problems.into_iter().min_by_key(|symptom| Reverse(symptom.severity))?;
    if works_partly {
        symptom.severity = Severity::Medium;
    }
    Some(symptom)
}

pub(crate) fn containers(spec: &PodSpec) -> impl Iterator<Item = &Container> {
    spec.containers.iter().chain(spec.init_containers.iter().flatten())
}

/// Returns the labels of the pods that a workload creates.
fn labels<'a>(workload: &Workload<'a>) -> Option<&'a Labels> {
    match workload.template {
        Some(template) => template.metadata.as_ref()?.labels.as_ref(),
        None if workload.resource.kind == "Pod" => workload.metadata?.labels.as_ref(),
        None => None,
    }
}
