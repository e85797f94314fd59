//! Workloads that use Services: wrong addresses, and crashes because of a Service.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{EnvVar, Service};
use opsdeck_api::{Phrase, phrase};
use serde_json::json;

use super::{containers, resolvers};
use crate::{
    facts::{
        Index, PodContext, Workload,
        address::{NetworkAddress, has_number, is_auxiliary, is_similar, variable_addresses},
        managers::last_write,
        metadata::created,
        selection::{ServiceKey, key},
        service::{is_headless, offered_ports},
    },
    graph::{claims, errors::names_outside_host, hosts},
    model::{
        Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Symptom, Verb,
        spelling::{is_misspelling, is_typo},
    },
    rules::{dns, patch},
};

/// A variable of a workload with the address of a Service.
#[derive(Clone, Copy, Debug)]
pub(super) struct Client<'i, 'a> {
    pub workload: &'i Workload<'a>,
    container: &'a str,
    variable: &'a EnvVar,
    pub port: Option<u16>,
}

/// The clients of each Service, by namespace and name. The Service does not have to exist.
pub(super) type Clients<'i, 'a> = BTreeMap<ServiceKey<'i>, Vec<Client<'i, 'a>>>;

pub(super) fn by_service<'i, 'a>(index: &'i Index<'a>) -> Clients<'i, 'a> {
    let is_new = |workload: &Workload<'_>| workload.metadata.is_some_and(|metadata| index.is_new(metadata));
    // Jobs that have ended no longer need their addresses.
    let is_running = |workload: &&Workload<'_>| workload.is_running() && !is_new(workload);
    let mut clients = Clients::new();
    for workload in index.workloads.iter().filter(is_running) {
        for (service, client) in used_services(index, workload) {
            clients.entry(service).or_default().push(client);
        }
    }
    clients
}

/// Reports addresses that cannot work. Their severity rises if their workload fails.
pub(super) fn check(index: &Index<'_>, clients: &Clients<'_, '_>) -> Vec<Symptom> {
    let mut symptoms: Vec<Symptom> = clients
        .iter()
        .flat_map(|(service, clients)| match index.service(service.0, service.1) {
            Some(service) => check_ports(index, service, clients),
            None => missing_service(index, *service, clients),
        })
        .collect();
    symptoms.extend(
        index
            .workloads
            .iter()
            .filter_map(|workload| resolvers::check(index, workload)),
    );
    // Clients can get an address from elsewhere, for example from a Secret.
    let has_port = |workload: &Workload<'_>| {
        let mut containers = workload.spec().into_iter().flat_map(containers);
        containers.any(|container| container.ports.iter().flatten().next().is_some())
    };
    let running = index.workloads.iter().filter(|workload| workload.is_running());
    let servers = running.filter(|workload| workload.services.is_empty() && has_port(workload));
    let servers = servers.filter(|workload| index.cluster.services.is_known_in(&workload.resource.namespace));
    symptoms.extend(servers.filter_map(|workload| refused_service(index, workload)));
    symptoms
}

/// Explains why a workload has no Service, if the quota of its namespace allows no more.
fn refused_service(index: &Index<'_>, workload: &Workload<'_>) -> Option<Symptom> {
    let namespace = &workload.resource.namespace;
    let quota = index.exhausted_quota(namespace, "services", 1)?;
    let detail = phrase!(
        "{} has no Service, and the quota {quota} allows no more Services.",
        workload.resource
    );
    let resource = ResourceRef::new("Namespace", "", namespace);
    let fix = Fix::new("Raise the quota, and create the Service.")
        .command(Verb::Describe.within(namespace, &["resourcequota", quota]));
    let symptom = Symptom::new(Cause::ServiceQuotaExceeded, resource, Severity::Medium, detail);
    Some(symptom.affects([workload.resource.clone()]).fix(fix))
}

/// Returns the Services in the environment of a workload. They do not have to exist.
pub(super) fn used_services<'i, 'a>(
    index: &'i Index<'a>,
    workload: &'i Workload<'a>,
) -> impl Iterator<Item = (ServiceKey<'i>, Client<'i, 'a>)> {
    let containers = workload.spec().into_iter().flat_map(containers);
    let variables = containers.flat_map(|container| {
        let variables = container.env.iter().flatten();
        variables.map(|variable| (container.name.as_str(), variable))
    });
    variables.flat_map(move |(container, variable)| {
        let value = variable.value.as_deref().unwrap_or_default();
        variable_addresses(&variable.name, value).filter_map(move |address| {
            let port = address.port;
            Some((
                resolve(index, workload, address)?,
                Client {
                    workload,
                    container,
                    variable,
                    port,
                },
            ))
        })
    })
}

/// Returns the Service that an address stands for, or None for hosts outside of the cluster.
fn resolve<'i>(index: &Index<'_>, workload: &'i Workload<'_>, address: NetworkAddress<'i>) -> Option<ServiceKey<'i>> {
    let own_namespace = workload.resource.namespace.as_str();
    let (name, namespace) = address.service(own_namespace)?;
    if index.service(namespace, name).is_some() {
        return Some((namespace, name));
    }
    // `mysql-0.mysql` is a pod of the headless Service mysql.
    if address.host.contains('.') && index.service(own_namespace, namespace).is_some() {
        return Some((own_namespace, namespace));
    }
    let aliases = workload.spec()?.host_aliases.iter().flatten();
    let mut aliases = aliases.flat_map(|alias| alias.hostnames.iter().flatten());
    if aliases.any(|alias| alias == address.host) {
        return None;
    }
    // Without workloads, the namespace does not exist, as in `example.com`, or cannot be read.
    index.workloads_in(namespace).next()?;
    Some((namespace, name))
}

/// Reports clients that use a port that the Service does not have.
fn check_ports(index: &Index<'_>, service: &Service, clients: &[Client<'_, '_>]) -> Vec<Symptom> {
    let ports: Vec<_> = offered_ports(service).map(|port| port.port).collect();
    if is_headless(service) || ports.is_empty() {
        return Vec::new();
    }
    let wrong: Vec<_> = clients
        .iter()
        .filter_map(|client| Some((client, client.port.filter(|port| !ports.contains(&i32::from(*port)))?)))
        .collect();
    let Some((first, port)) = wrong.first() else {
        return Vec::new();
    };
    let numbers: Vec<_> = ports.iter().map(i32::to_string).collect();
    let ports = numbers.join(", ");
    let resource = ResourceRef::of(service);
    let mut own = clients
        .iter()
        .map(|client| client.workload)
        .filter(|it| claims::has_say(&it.resource, &resource));
    let is_shown = own.next().is_some_and(|first| {
        let start = first.pods.iter().filter_map(|pod| created(&pod.metadata)).max();
        own.any(|other| other.resource != first.resource)
            || (start.is_some() && last_write("Service", &service.metadata) > created(&service.metadata).max(start))
    });
    let had_port = claims::changes_of(index, &resource).any(|it| {
        it.field.starts_with("spec.ports") && it.from.as_ref().is_some_and(|from| has_number(from, (*port).into()))
    });
    if (is_shown || had_port) && clients.iter().all(|client| client.port == Some(*port)) {
        let detail = phrase!("All clients use port {port} of the Service, but it has port {ports}.");
        let field = (numbers.len() == 1).then(|| ("spec.ports[0].port", json!(port)));
        let fix = Fix::new(phrase!("Set the port of the Service to {port}."))
            .edit(&resource)
            .remedies(Remedy::correct(&resource, field, "All known clients use this port."));
        let symptom = Symptom::new(Cause::ServicePortMismatch, resource, Severity::Medium, detail);
        let affected = clients.iter().map(|client| client.workload.resource.clone());
        return vec![
            symptom
                .confidence(0.8)
                .evidence([first.evidence()])
                .affects(affected)
                .fix(fix),
        ];
    }
    let (_, name) = key(service);
    let symptoms = wrong.iter().map(|(client, port)| {
        let corrected = match numbers.as_slice() {
            [only] => client.corrected(&format!(":{port}"), &format!(":{only}")),
            _ => None,
        };
        wrong_address(
            client,
            phrase!("The Service {name} has port {ports}, not {port}."),
            corrected,
        )
        .confidence(0.8)
    });
    symptoms.collect()
}

impl Client<'_, '_> {
    fn value(&self) -> &str {
        self.variable.value.as_deref().unwrap_or_default()
    }

    pub(super) fn evidence(&self) -> Evidence {
        let source = phrase!("environment of {}", self.workload.resource);
        let text = format!("{}={}", self.variable.name, self.value());
        Evidence::spec(self.workload.resource.clone(), source, text)
    }

    /// Returns the value with one part replaced. Returns None if the part is ambiguous, or if the
    /// value can contain credentials.
    fn corrected(&self, wrong: &str, right: &str) -> Option<String> {
        let value = self.value();
        let is_plain = value.chars().all(|c| c.is_ascii_alphanumeric() || "./:,_-".contains(c));
        (is_plain && value.matches(wrong).count() == 1).then(|| value.replace(wrong, right))
    }
}

fn wrong_address(client: &Client<'_, '_>, detail: Phrase, corrected: Option<String>) -> Symptom {
    let resource = client.workload.resource.clone();
    let (name, container) = (&client.variable.name, client.container);
    let fix = match corrected {
        Some(value) => {
            let field = patch::field(
                client.workload,
                container,
                &format!("env[{name}].value"),
                value.as_str(),
            );
            Fix::new(phrase!("Set the variable {name} to {value}.")).remedies(patch::pod(
                client.workload,
                [field],
                &detail,
            ))
        }
        None => Fix::new(phrase!("Correct the variable {name}.")).edit(&resource),
    };
    Symptom::new(Cause::ServiceAddressWrong, resource, Severity::Medium, detail)
        .evidence([client.evidence()])
        .fix(fix)
}

fn missing_service(index: &Index<'_>, service: ServiceKey<'_>, clients: &[Client<'_, '_>]) -> Vec<Symptom> {
    let (namespace, name) = service;
    if !index.cluster.services.is_known_in(namespace) {
        return Vec::new();
    }
    let mut workloads = index.workloads_in(namespace);
    let Some(target) = workloads.find(|workload| workload.resource.name == name && !workload.is_batch()) else {
        let similar = similar_service(index, service);
        // Without a similar name, the Service can belong to an optional component, and a single
        // word need not be a host at all.
        let confidence = if similar.is_some() { 0.8 } else { 0.4 };
        let clients = clients
            .iter()
            .filter(|client| similar.is_some() || client.value() != name);
        let symptoms = clients.map(|client| unknown_service(index, client, service));
        return symptoms.map(|symptom| symptom.confidence(confidence)).collect();
    };
    let resource = ResourceRef::new("Service", namespace, name);
    let has_existed = claims::changes_of(index, &resource).next().is_some();
    if !has_existed
        && !clients
            .iter()
            .any(|it| claims::has_say(&it.workload.resource, &resource))
    {
        let symptoms = clients.iter().map(|client| unknown_service(index, client, service));
        return symptoms.map(|symptom| symptom.confidence(0.7)).collect();
    }
    let symptom = refused_service(index, target).unwrap_or_else(|| {
        let detail = phrase!(
            "{} has no Service, but other workloads use its address.",
            target.resource
        );
        let fix = Fix::new("Create the Service.").remedies(expose(index, target, clients));
        Symptom::new(Cause::ServiceAddressWrong, resource, Severity::Medium, detail)
            .titled("service does not exist")
            .evidence(clients.first().map(Client::evidence))
            .fix(fix)
    });
    let affected = clients.iter().map(|client| client.workload.resource.clone());
    vec![symptom.confidence(0.7).affects(affected)]
}

/// Returns the remedy that gives a workload the Service that its clients call.
fn expose(index: &Index<'_>, workload: &Workload<'_>, clients: &[Client<'_, '_>]) -> Option<Remedy> {
    let deployment = index
        .deployment(&workload.resource)
        .filter(|_| workload.services.is_empty())?;
    let selector = deployment.spec.as_ref()?.selector.match_labels.as_ref()?;
    let declared = containers(workload.spec()?).flat_map(|container| container.ports.iter().flatten());
    let declared: Vec<_> = declared.map(|port| port.container_port).collect();
    let only = declared.first().copied().filter(|_| declared.len() == 1);
    let called = clients
        .iter()
        .filter(|it| claims::has_say(&it.workload.resource, &workload.resource))
        .find_map(|it| it.port.or(it.value().starts_with("http://").then_some(80)));
    let port = called.map(i32::from).or(only)?;
    let target = only.or((declared.is_empty() || declared.contains(&port)).then_some(port))?;
    let (_, namespace, name) = workload.resource.key();
    let manifest = json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"selector": selector, "ports": [{"port": port, "targetPort": target}]},
    });
    Some(Remedy::Recreate {
        resource: ResourceRef::new("Service", namespace, name),
        manifest,
        restarts: Vec::new(),
    })
}

/// Returns a Service whose name is close to that of a missing one.
pub(crate) fn similar_service<'a>(index: &Index<'a>, (namespace, name): ServiceKey<'_>) -> Option<&'a str> {
    let services = index.cluster.services.in_namespace(namespace).map(|it| (it, key(it).1));
    let similar = services.filter(|(_, other)| is_similar(other, name) || is_typo(name, other));
    // Charts add Services for peers and metrics beside the one for clients.
    let ranks = similar.map(|(service, name)| (is_auxiliary(name), is_headless(service), name.len(), name));
    ranks.min().map(|(.., name)| name)
}

/// Returns the Service whose name a client has misspelled.
pub(crate) fn meant_service<'a>(index: &Index<'a>, service: ServiceKey<'_>, port: Option<i32>) -> Option<&'a str> {
    let (namespace, name) = service;
    let similar = similar_service(index, service).filter(|similar| is_misspelling(name, similar))?;
    let has_port = offered_ports(index.service(namespace, similar)?).any(|it| port.is_none_or(|port| port == it.port));
    // If a workload has the name, its Service is missing.
    (has_port
        && index
            .workloads_in(namespace)
            .all(|workload| workload.resource.name != name))
    .then_some(similar)
}

fn unknown_service(index: &Index<'_>, client: &Client<'_, '_>, service: ServiceKey<'_>) -> Symptom {
    let (name, similar) = (service.1, similar_service(index, service));
    let meant = meant_service(index, service, client.port.map(i32::from));
    let hint = similar.map(|similar| phrase!(" {similar} has a similar name."));
    let detail = phrase!("There is no Service {name}.{}", hint.unwrap_or_default());
    wrong_address(client, detail, meant.and_then(|meant| client.corrected(name, meant)))
}

/// Returns the words of a text that can be host names.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '-')
}

/// Returns the Service of another workload that a log names.
pub(crate) fn named_service<'a>(index: &Index<'a>, workload: &Workload<'_>, log: &str) -> Option<&'a Service> {
    let is_own = |service: &&Service| workload.services.iter().any(|own| key(own) == key(service));
    words(log)
        .filter_map(|word| index.service(&workload.resource.namespace, word))
        .find(|service| !is_own(service))
}

/// Explains a crash by the address that the application cannot reach.
///
/// An unknown host without a Service is a wrong address. If the Service exists, its problem is the
/// reason for the crash.
pub(crate) fn explain_address(pod: &PodContext<'_, '_>, symptom: &mut Symptom) {
    let PodContext { index, workload, .. } = pod;
    let texts: Vec<_> = symptom.evidence.iter().map(|evidence| evidence.text.as_str()).collect();
    let log = texts.join(" ");
    let is_unknown_host = symptom.cause == Cause::DNSResolutionFailed;
    let addressed = || hosts::look_up(index, workload, &log)?.service();
    // `postgres.example.com` is not the Service `postgres`, unless that name is mistyped.
    let may_be_inside = is_unknown_host || !names_outside_host(index, workload, &log);
    let mentioned = || may_be_inside.then(|| named_service(index, workload, &log))?;
    if let Some(service) = addressed().or_else(mentioned) {
        let cluster_dns = dns::service_of(index, workload).filter(|_| is_unknown_host);
        let services = [service].into_iter().chain(cluster_dns);
        symptom
            .consequence_of
            .extend(services.flat_map(|service| index.with_workloads(service)));
        return;
    }
    let mut services = used_services(index, workload)
        .filter(|((namespace, _), _)| is_unknown_host && index.cluster.services.is_known_in(namespace));
    let missing = services.find(|((namespace, name), _)| {
        index.service(namespace, name).is_none() && words(&log).any(|word| word == *name)
    });
    if let Some((service, client)) = missing {
        let wrong = unknown_service(index, &client, service);
        *symptom = Symptom {
            severity: symptom.severity,
            since: symptom.since,
            evidence: [symptom.evidence.as_slice(), &wrong.evidence].concat(),
            ..wrong
        };
    }
}
