//! The edges that only an error shows, because the address is in a Secret or in the program.

use std::net::Ipv4Addr;

use jiff::{SignedDuration, Timestamp};

use super::{Relation, hosts, named_hosts::resolve, proxies};
use crate::{
    facts::{
        Index, Workload,
        lean::Pod,
        pod::{containers, is_ready, newest},
    },
    logs::{
        built_in::{cause, connection_fault},
        records::{Record, records},
        sampled::{error_text, example, problem},
        servers,
    },
    model::{Basis, Cause, Depth, Infrastructure, ResourceRef, Symptom},
};

/// The end of a log that can belong to the present failure.
const RECENT_LINES: usize = 60;
const MAX_RECENT_ERRORS: usize = 3;
/// The first errors come before the status of a pod shows the failure.
const MAX_ERROR_LEAD: SignedDuration = SignedDuration::from_mins(1);

/// Returns the Service of another workload, or the outside host, that a line of a log names.
pub(crate) fn target(index: &Index<'_>, workload: &Workload<'_>, line: &str) -> Option<ResourceRef> {
    if let Some(proxy) = proxies::in_error(index, &workload.resource, line) {
        return Some(proxy);
    }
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

/// Returns whether a line has the name of a server outside of the cluster. An IP address can be
/// that of a deleted pod.
pub(crate) fn names_outside_host(index: &Index<'_>, workload: &Workload<'_>, line: &str) -> bool {
    target(index, workload, line).is_some_and(|it| is_host(&it) && !is_address(&it.name))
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

/// Returns the deciding error of a symptom, and then the others that have come with it. An
/// exception often has the address only in its cause.
pub(crate) fn recent_errors(index: &Index<'_>, symptom: &Symptom) -> Vec<String> {
    let (Some(line), Some(workload)) = (logged_line(symptom), index.workload(&symptom.resource)) else {
        return Vec::new();
    };
    let mut errors = errors_since(index, workload, symptom.start().unwrap_or(index.now));
    errors.retain(|it| it != line);
    errors.insert(0, line.to_owned());
    errors
}

/// Returns the last errors of the newest failing pod, or else those that ready pods have begun to
/// repeat.
pub(crate) fn errors_since(index: &Index<'_>, workload: &Workload<'_>, start: Timestamp) -> Vec<String> {
    let cluster = index.cluster;
    let is_recent = |time: Timestamp| start.duration_since(time) <= MAX_ERROR_LEAD;
    let failing = workload.pods.iter().copied().filter(|pod| !is_ready(pod));
    let is_read = |pod: &&Pod| containers(pod).any(|it| cluster.logs.runs(&it.reference()).is_some());
    let mut errors: Vec<String> = Vec::new();
    for container in newest(failing.filter(is_read)).into_iter().flat_map(containers) {
        let [previous, current] = cluster.logs.runs(&container.reference()).unwrap_or_default();
        let has_ended = container.terminated().is_some() && (container.is_running() || current.is_empty());
        let lines = if has_ended { previous } else { current };
        let last = lines[lines.len().saturating_sub(RECENT_LINES)..].iter();
        let found = records(last.map(String::as_str)).filter(|it| it.time().is_none_or(is_recent));
        let found: Vec<_> = found.collect();
        // The text of an exception can go on below it, for example with the body of a response.
        let is_error =
            |it: &&Record<'_>| it.is_cause || problem(it).is_some() || connection_fault(&it.line.text).is_some();
        let found = found.iter().rev().filter(is_error);
        errors.extend(found.take(MAX_RECENT_ERRORS).map(example));
    }
    if errors.is_empty() {
        let open = cluster.log_counts.open_errors(&workload.resource);
        let new = open.filter(|it| is_recent(it.latest.start));
        errors.extend(new.take(MAX_RECENT_ERRORS).map(|it| it.line().to_owned()));
    }
    errors.dedup();
    errors
}

pub(crate) fn is_host(resource: &ResourceRef) -> bool {
    Infrastructure::of(resource) == Some(Infrastructure::Host)
}

pub(crate) fn is_address(host: &str) -> bool {
    host.parse::<Ipv4Addr>().is_ok()
}
