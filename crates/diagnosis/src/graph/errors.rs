//! The edges that only an error shows, because the address is in a Secret or in the program.

use std::{collections::BTreeMap, net::Ipv4Addr};

use super::{Infrastructure, Relation, hosts::resolve};
use crate::{
    Cause, Finding, ResourceRef,
    cause::{Basis, Depth},
    claims,
    index::Index,
    rules::{self, dns, hosts},
    workload::Workload,
};

/// Notes for each finding the Service or the outside host that its error names.
pub(crate) fn link(index: &Index<'_>, findings: &mut [Finding]) {
    let mut names = BTreeMap::<String, BTreeMap<ResourceRef, Vec<&ResourceRef>>>::new();
    for finding in findings.iter_mut().filter(|finding| may_be_of_callee(finding.cause)) {
        let Some((workload, line)) = index.workload(&finding.resource).zip(logged_line(finding)) else {
            continue;
        };
        if dns::gets_no_answer(index, finding) {
            finding.blames = Some(dns::reference(index));
            continue;
        }
        let target = target(index, workload, line);
        // Some clients print the name with its address, and others only the address.
        if let Some(host) = target.as_ref().filter(|it| is_host(it) && !is_address(&it.name)) {
            for (address, _) in hosts::servers(line).into_iter().filter(|(it, _)| is_address(it)) {
                let witnesses = names.entry(address).or_default().entry(host.clone()).or_default();
                witnesses.push(&workload.resource);
            }
        }
        finding.blames = target;
    }
    for finding in findings {
        let address = finding.blames.as_ref().filter(|it| is_host(it));
        let mut stated = address.and_then(|it| names.get(&it.name)).into_iter().flatten();
        if let Some((named, _)) = stated.find(|(_, all)| claims::are_enough(all.iter().copied(), &finding.resource)) {
            finding.consequence_of.extend(finding.blames.replace(named.clone()));
        }
    }
}

/// Returns the Service of another workload, or the outside host, that a line of a log names.
pub(crate) fn target(index: &Index<'_>, workload: &Workload<'_>, line: &str) -> Option<ResourceRef> {
    if let Some(inside) = hosts::look_up(index, workload, line) {
        let service = ResourceRef::of(inside.service()?);
        let target = resolve(index, &service.namespace, &service.name).pop()?;
        return (!index.with_backends(&target).contains(&workload.resource)).then_some(target);
    }
    let servers = hosts::servers(line).into_iter().filter_map(|(name, port)| {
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

/// Returns whether the log of a failing workload names an error that no other server explains.
pub(crate) fn has_own_error(finding: &Finding) -> bool {
    !points_elsewhere(finding) && logged_line(finding).and_then(rules::error_text).is_some()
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

/// Returns the ports of the servers in the error of a finding.
pub(crate) fn ports(finding: &Finding) -> impl Iterator<Item = u16> + use<> {
    let servers = hosts::servers(logged_line(finding).unwrap_or_default());
    servers.into_iter().filter_map(|(_, port)| port)
}

/// Returns whether the error of a finding points to another server.
pub(crate) fn points_elsewhere(finding: &Finding) -> bool {
    finding.blames.is_some()
        || !finding.consequence_of.is_empty()
        || logged_line(finding).is_some_and(is_about_connection)
}

fn is_about_connection(line: &str) -> bool {
    const WORDS: &[&str] = &[
        "connect",
        "econn",
        "timedout",
        "timeout",
        "unreach",
        "unavailable",
        "upstream",
        "gateway",
    ];
    let lower = line.to_lowercase();
    rules::names_cause(line) || WORDS.iter().any(|word| lower.contains(word))
}

fn logged_line(finding: &Finding) -> Option<&str> {
    let fact = finding.evidence.iter().find(|fact| fact.is_from_log())?;
    (fact.object.namespace == finding.resource.namespace).then_some(fact.text.as_str())
}

fn is_host(resource: &ResourceRef) -> bool {
    Infrastructure::of(resource) == Some(Infrastructure::Host)
}

pub(crate) fn is_address(host: &str) -> bool {
    host.parse::<Ipv4Addr>().is_ok()
}
