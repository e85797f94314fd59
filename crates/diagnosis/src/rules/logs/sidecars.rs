//! Remedies for a sidecar that listens on the port of the main container.

use k8s_openapi::api::core::v1::Container;
use opsdeck_api::phrase;
use opsdeck_resources::built_in::Json;

use crate::{
    facts::{
        PodContext, Workload,
        address::has_number,
        service::{offered_ports, target_number},
    },
    model::Remedy,
    rules::{patch, probes::spec as probes, services::mentions_port},
};

/// Moves the sidecar to a free port, or else removes it. The container that starts later fails, so
/// `failing` can be either of the two.
pub(super) fn free_port(pod: &PodContext<'_, '_>, failing: &str, error: &str) -> Option<Vec<Remedy>> {
    let workload = pod.workload;
    let all = &workload
        .template?
        .spec
        .as_ref()
        .filter(|spec| spec.host_network != Some(true))?
        .containers;
    let main = all
        .iter()
        .min_by_key(|it| (it.name != workload.resource.name, probes::all(it).next().is_none()))?;
    let targets = workload
        .services
        .iter()
        .flat_map(|service| offered_ports(service))
        .filter_map(target_number);
    let ports = declared(main).chain(targets.filter(|_| main.ports.is_none()));
    let port = ports.min_by_key(|port| !has_number(error, *port))?;
    let mut rivals = all.iter().filter(|other| {
        let is_twin = other.image == main.image && other.command.is_none() && other.args.is_none();
        let has_failed = other.name == failing && has_number(error, port);
        let is_involved = other.name != main.name && (failing == main.name || failing == other.name);
        is_involved && (is_twin || has_failed || claims(other, port))
    });
    let sidecar = rivals.next().filter(|_| rivals.next().is_none())?;
    let reason = phrase!(
        "The container {} claims port {port}, on which {} serves.",
        sidecar.name,
        main.name
    );
    let free = (port..=i32::from(u16::MAX))
        .skip(1)
        .find(|free| !all.iter().any(|it| claims(it, *free)))?;
    let moved = patch::pod(workload, move_port(workload, sidecar, port, free), &reason);
    let removed = patch::remove(workload, &format!("containers[{}]", sidecar.name), &reason);
    Some(moved.into_iter().chain(removed).collect())
}

fn declared(container: &Container) -> impl Iterator<Item = i32> {
    container.ports.iter().flatten().map(|port| port.container_port)
}

fn claims(container: &Container, port: i32) -> bool {
    declared(container).any(|own| own == port) || (mentions_port(container, port) && !calls(container, port))
}

/// Returns whether a container is a client of a port of its pod, as proxies and exporters are.
fn calls(container: &Container, port: i32) -> bool {
    let settings = container.to_value().to_string();
    ["localhost", "127.0.0.1"]
        .iter()
        .any(|host| settings.contains(&format!("{host}:{port}")))
}

/// Returns the fields that change a port, if exactly one setting has its number.
fn move_port(workload: &Workload<'_>, sidecar: &Container, port: i32, free: i32) -> Vec<patch::Field> {
    let lists = [("command", &sidecar.command), ("args", &sidecar.args)].into_iter();
    let words = lists.flat_map(|(list, words)| {
        let words = words.iter().flatten().enumerate();
        words.map(move |(position, word)| (format!("{list}[{position}]"), word))
    });
    let variables = sidecar.env.iter().flatten();
    let variables = variables.filter_map(|it| Some((format!("env[{}].value", it.name), it.value.as_ref()?)));
    let settings: Vec<_> = words
        .chain(variables)
        .filter(|(_, text)| has_number(text, port))
        .collect();
    let number = port.to_string();
    let is_movable = !calls(sidecar, port) && probes::all(sidecar).next().is_none();
    match settings.as_slice() {
        [(path, text)] if is_movable && text.matches(&number).count() == 1 => {
            let setting = patch::field(workload, &sidecar.name, path, text.replace(&number, &free.to_string()));
            let path = declared(sidecar)
                .position(|own| own == port)
                .map(|at| format!("ports[{at}].containerPort"));
            [setting]
                .into_iter()
                .chain(path.map(|path| patch::field(workload, &sidecar.name, &path, free)))
                .collect()
        }
        _ => Vec::new(),
    }
}
