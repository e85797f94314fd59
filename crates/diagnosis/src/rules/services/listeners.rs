//! Finds the port on which an application listens from its log, its settings and its probes.
//!
//! The ports that a container declares are only informational. They can be missing or wrong.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Container, Probe, Service, ServicePort};
use opsdeck_api::phrase;

use super::labels;
use crate::{
    facts::{
        Cluster, Index, Workload,
        address::{ListenAddress, addresses, has_number, is_auxiliary},
        metadata::name,
        pod::{containers, is_ready},
        selection::Labels,
        service::{is_headless, offered_ports, target_number},
    },
    model::{ContainerRef, Evidence, ResourceRef},
    rules::{
        logs::{self, Listening},
        probes::spec as probes,
    },
};

/// Variables with the address of the main server.
const LISTEN_VARIABLES: &[&str] = &[
    "PORT",
    "APP_PORT",
    "HTTP_PORT",
    "SERVER_PORT",
    "LISTEN",
    "LISTEN_PORT",
    "LISTEN_ADDR",
    "LISTEN_ADDRESS",
    "BIND_ADDR",
    "BIND_ADDRESS",
    "ASPNETCORE_URLS",
    "ASPNETCORE_HTTP_PORTS",
];
/// Arguments in front of the address of the main server, without dashes.
const LISTEN_ARGUMENTS: &[&str] = &[
    "p",
    "port",
    "http-port",
    "server.port",
    "listen",
    "listen-addr",
    "listen-address",
    "bind",
    "http.server",
];
/// Ports on which applications serve their users, rather than only their health checks.
const WEB_PORTS: &[i32] = &[80, 3000, 5000, 8000, 8080];
/// The most healthy workloads whose logs are read to find their port.
const MAX_UNCONFIRMED: usize = 10;

#[derive(Clone, Copy, Debug)]
pub(super) enum Source {
    Log,
    Settings,
    Probe,
}

/// The place where an application listens, if it is not the target of a Service.
#[derive(Debug)]
pub(super) enum Listener {
    /// Another port, with the sources that name it.
    Other(i32, Vec<(Source, Evidence)>),
    /// The right port, but only for connections from the same pod.
    Loopback(Box<Evidence>),
}

/// Returns the only container of a workload. With several, any of them can serve a port.
fn only_container<'a>(workload: &Workload<'a>) -> Option<&'a Container> {
    let spec = workload.spec()?;
    let mut init = spec.init_containers.iter().flatten();
    match spec.containers.as_slice() {
        [only] if !init.any(|init| init.restart_policy.is_some()) => Some(only),
        _ => None,
    }
}

/// Compares the target of a port of a Service with the port on which the application listens.
pub(super) fn find(
    index: &Index<'_>,
    service: &Service,
    port: &ServicePort,
    target: i32,
    workload: &Workload<'_>,
) -> Option<Listener> {
    let container = only_container(workload).filter(|container| !is_probed(container, target))?;
    let from_log = match in_log(index, workload, container, target) {
        Listening::Expected => return None,
        Listening::Loopback(line) => return Some(Listener::Loopback(line.into())),
        Listening::Other(port, line) => Some((port, Source::Log, line)),
        Listening::Unknown => None,
    };
    if mentions_port(container, target) {
        return None;
    }
    let probed = probes::all(container).filter_map(|probe| Some((probes::port_number(container, probe)?, probe)));
    let mut probed = probed.filter(|_| workload.ready > 0);
    let from_settings = in_settings(workload, container).map(|(port, setting)| (port, Source::Settings, setting));
    let mut sources: Vec<_> = from_log.into_iter().chain(from_settings).collect();
    let from_probe = probed.find(|(number, probe)| {
        sources.iter().any(|(known, ..)| known == number)
            || checks_main_port(port, *number, probe)
            || was_target(index, service, *number)
    });
    sources.extend(from_probe.map(|(number, _)| {
        let source = phrase!("probe of container {}", container.name);
        let evidence = Evidence::spec(workload.resource.clone(), source, phrase!("succeeds on port {number}"));
        (number, Source::Probe, evidence.in_container(&container.name))
    }));
    let actual = sources.first()?.0;
    let agreeing = sources.into_iter().filter(|(number, ..)| *number == actual);
    Some(Listener::Other(
        actual,
        agreeing.map(|(_, source, evidence)| (source, evidence)).collect(),
    ))
}

/// Returns the statement of the log of a ready pod about a port.
pub(super) fn in_log(index: &Index<'_>, workload: &Workload<'_>, container: &Container, port: i32) -> Listening {
    let ready = workload.pods.iter().filter(|pod| is_ready(pod));
    // Of a live cluster, only the log of this pod is read.
    let first = ready.min_by_key(|pod| name(&pod.metadata));
    let mut views = first.into_iter().flat_map(|pod| containers(pod));
    let Some(logged) = views.find(|view| view.status.name == container.name) else {
        return Listening::Unknown;
    };
    match logs::listening(index, &logged, port) {
        // The proxy of a service mesh can forward to the loopback address.
        Listening::Loopback(_) if containers(logged.pod).filter(|view| view.is_running()).count() > 1 => {
            Listening::Expected
        }
        listening => listening,
    }
}

/// Returns the port in the arguments or variables of a container.
fn in_settings(workload: &Workload<'_>, container: &Container) -> Option<(i32, Evidence)> {
    // In a script with several commands, an argument can be that of a client.
    let is_script = |text: &&String| text.contains([';', '&', '|']) || text.trim().contains('\n');
    let texts = || container.command.iter().chain(&container.args).flatten();
    let words = texts()
        .filter(|text| !is_script(text))
        .flat_map(|text| text.split([' ', '=']));
    let words: Vec<_> = words.map(str::trim).collect();
    let pairs = words.iter().zip(words.iter().skip(1));
    let arguments = pairs
        .filter(|(flag, _)| LISTEN_ARGUMENTS.contains(&flag.trim_start_matches('-')))
        .map(|(flag, value)| ("arguments", *flag, ' ', *value));
    let variables = container.env.iter().flatten();
    let variables = variables
        .filter(|variable| LISTEN_VARIABLES.contains(&variable.name.as_str()))
        .filter_map(|variable| Some(("environment", variable.name.as_str(), '=', variable.value.as_deref()?)));
    arguments.chain(variables).find_map(|(place, name, separator, value)| {
        let address = ListenAddress::parse(value).filter(|address| !address.is_loopback)?;
        let source = phrase!("{place:tr} of container {}", container.name);
        let evidence = Evidence::spec(workload.resource.clone(), source, format!("{name}{separator}{value}"));
        Some((address.port, evidence.in_container(&container.name)))
    })
}

/// Returns whether a probe checks the port that serves the clients of a port of a Service. Many
/// applications have a second port for health checks.
fn checks_main_port(port: &ServicePort, probed: i32, probe: &Probe) -> bool {
    let name = port.name.as_deref().unwrap_or_default();
    let is_web = port.port == 80 || name == "http" || name == "web";
    !is_auxiliary(name)
        && (probed == port.port
            || (is_web && WEB_PORTS.contains(&probed))
            || probes::path(probe).is_none_or(|path| path == "/"))
}

/// Returns whether a watch has seen that the Service sent to the port before.
fn was_target(index: &Index<'_>, service: &Service, port: i32) -> bool {
    let resource = ResourceRef::of(service);
    index
        .cluster
        .observed_changes
        .iter()
        .any(|change| change.resource == resource && change.from.as_deref().is_some_and(|from| has_number(from, port)))
}

pub(super) fn is_probed(container: &Container, port: i32) -> bool {
    probes::all(container).any(|probe| probes::port_number(container, probe) == Some(port))
}

/// Returns whether a probe, variable or argument tells the container to use the port.
pub(crate) fn mentions_port(container: &Container, port: i32) -> bool {
    let variables = container
        .env
        .iter()
        .flatten()
        .filter_map(|variable| variable.value.as_ref());
    let mut texts = variables.chain(container.command.iter().chain(&container.args).flatten());
    // The port of another host is not a port of the container.
    let is_remote = |text: &str| addresses(text).any(|address| address.port.map(i32::from) == Some(port));
    is_probed(container, port) || texts.any(|text| has_number(text, port) && !is_remote(text))
}

/// Returns one ready container of each workload whose port only its log can confirm.
pub(crate) fn containers_to_confirm(cluster: &Cluster, now: Timestamp) -> Vec<ContainerRef> {
    // An index without pods and events is small.
    let templates = Cluster {
        services: cluster.services.clone(),
        deployments: cluster.deployments.clone(),
        stateful_sets: cluster.stateful_sets.clone(),
        daemon_sets: cluster.daemon_sets.clone(),
        ..Cluster::default()
    };
    let index = Index::new(&templates, now);
    let workloads = index.workloads.iter();
    let mut workloads: Vec<_> = workloads
        .filter(|workload| workload.ready > 0 && has_unconfirmed_port(workload))
        .collect();
    workloads.sort_unstable_by_key(|workload| workload.resource.key());
    let found = workloads.into_iter().take(MAX_UNCONFIRMED).filter_map(|workload| {
        let (wanted, container) = (labels(workload)?, only_container(workload)?);
        let has_labels = |own: &Labels| wanted.iter().all(|(key, value)| own.get(key) == Some(value));
        let pods = cluster.pods.in_namespace(&workload.resource.namespace);
        let pods = pods.filter(|pod| pod.metadata.labels.as_ref().is_some_and(has_labels) && is_ready(pod));
        let views = pods
            .flat_map(containers)
            .filter(|view| view.status.name == container.name);
        views.map(|view| view.reference()).min()
    });
    found.collect()
}

/// Returns whether only the log can tell if the application listens on the target of a Service.
fn has_unconfirmed_port(workload: &Workload<'_>) -> bool {
    let Some(container) = only_container(workload) else {
        return false;
    };
    let services = workload.services.iter().filter(|service| !is_headless(service));
    let mut targets = services
        .flat_map(|service| offered_ports(service))
        .filter_map(target_number);
    targets.any(|target| {
        let mut declared = container.ports.iter().flatten();
        !declared.any(|port| port.container_port == target) && !mentions_port(container, target)
    })
}
