//! The edges that only an error shows, because the address is in a Secret or in the program.

use std::net::Ipv4Addr;

use super::{Relation, hosts, named_hosts::resolve};
use crate::{
    facts::{Index, Workload},
    logs::{
        built_in::{cause, connection_fault},
        sampled::error_text,
        servers,
    },
    model::{Basis, Cause, Depth, Infrastructure, ResourceRef, Symptom},
};

/// Returns the Service of another workload, or the outside host, that a line of a log names.
pub(crate) fn target(index: &Index<'_>, workload: &Workload<'_>, line: &str) -> Option<ResourceRef> {
    if let Some(inside) = hosts::look_up(index, workload, line) {
        let service = ResourceRef::of(inside.service()?);
        let target = resolve(index, &service.namespace, &service.name).pop()?;
        return (!index.with_backends(&target).contains(&workload.resource)).then_some(target);
    }
    let servers = servers::servers(line).into_iter().filter_map(|(name, port)| {
        let host = resolve(index, &workload.resource.namespace, &name)
            .pop()
            .filter(is_host)?;
        let is_configured = !index.users(&host, Relation::Calls).is_empty();
        // Errors also link to manuals, but never with a port.
        let is_link = port.is_none() && line.contains(&format!("://{name}/")) && !line.contains("\": ");
        let is_server = is_configured || (!is_link && is_about_connection(line));
        is_server.then_some((!is_configured, is_address(&name), host, port))
    });
    let (_, is_address, host, port) = servers.min()?;
    let mut configured = index.needs(&workload.resource, Relation::Calls);
    // `DB_HOST` has its port in another variable.
    let mut variables = workload.containers().flat_map(|it| it.env.iter().flatten());
    let has_port = variables.any(|it| it.value.is_some() && it.value == port.map(|port| port.to_string()));
    configured.retain(|edge| is_host(&edge.to) && edge.port.map_or(has_port, |own| Some(own) == port));
    match configured.as_slice() {
        [only] if is_address => Some(only.to.clone()),
        _ => Some(host),
    }
}

/// Returns the Service or the host in the settings of a workload, if they have no other one.
pub(crate) fn only_server(index: &Index<'_>, workload: &ResourceRef) -> Option<ResourceRef> {
    let mut servers = index.needs(workload, Relation::Calls).into_iter().map(|edge| edge.to);
    let first = servers.next()?;
    servers.all(|it| it == first).then_some(first)
}

/// Returns whether the log of a failing workload names an error that no other server explains.
pub(crate) fn has_own_error(symptom: &Symptom) -> bool {
    !points_elsewhere(symptom) && logged_line(symptom).and_then(error_text).is_some()
}

/// Returns whether the failure of a server can give its clients this cause.
pub(crate) fn may_be_of_callee(cause: Cause) -> bool {
    let info = cause.info();
    match cause {
        Cause::DatabaseConnectionsExhausted | Cause::DatabaseReadOnly | Cause::CertificateExpired => true,
        Cause::DeletionStuck => false,
        _ => info.depth != Depth::Root && info.basis != Basis::Verdict,
    }
}

/// Returns the ports of the servers in the error of a symptom.
pub(crate) fn ports(symptom: &Symptom) -> impl Iterator<Item = u16> + use<> {
    let servers = servers::servers(logged_line(symptom).unwrap_or_default());
    servers.into_iter().filter_map(|(_, port)| port)
}

/// Returns whether the error of a symptom points to another server.
pub(crate) fn points_elsewhere(symptom: &Symptom) -> bool {
    symptom.blames.is_some()
        || !symptom.consequence_of.is_empty()
        || logged_line(symptom).is_some_and(is_about_connection)
}

fn is_about_connection(line: &str) -> bool {
    cause(line).is_some() || connection_fault(line).is_some()
}

pub(crate) fn logged_line(symptom: &Symptom) -> Option<&str> {
    let fact = symptom.evidence.iter().find(|fact| fact.is_from_log())?;
    (fact.object.namespace == symptom.resource.namespace).then_some(fact.text.as_str())
}

pub(crate) fn is_host(resource: &ResourceRef) -> bool {
    Infrastructure::of(resource) == Some(Infrastructure::Host)
}

pub(crate) fn is_address(host: &str) -> bool {
    host.parse::<Ipv4Addr>().is_ok()
}
