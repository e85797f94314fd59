//! Problems of the cluster DNS, which many workloads report at the same time.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Service;
use opsdeck_api::phrase;

use super::services::{containers, use_cluster_dns};
use crate::{
    changes::releases::fails_after_own_change,
    facts::{
        Index, Workload,
        config::{config_maps, last_config_change},
        entrances::ENDPOINT_DELAY,
        metadata::namespace,
        pod,
        service::{is_headless, offered_ports, target_in},
    },
    graph::{
        claims,
        errors::{logged_line, may_be_of_callee},
        hosts,
    },
    logs::{
        built_in::connection_fault, lines::split_time, pattern::ConnectionFault, servers::unresolved_name,
        vocabulary::TERMS,
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, settings::words, text::contains_any},
};

/// Namespace and name of the Service of the cluster DNS in Kubernetes, OpenShift, RKE2 and
/// Kubespray.
const SERVICES: &[(&str, &str)] = &[
    ("kube-system", "kube-dns"),
    (OPENSHIFT_NAMESPACE, "dns-default"),
    ("kube-system", "rke2-coredns-rke2-coredns"),
    ("kube-system", "coredns"),
];
const OPENSHIFT_NAMESPACE: &str = "openshift-dns";
const PORT: i32 = 53;
/// Ports of DNS pods that do not run as root.
const UNPRIVILEGED_PORTS: [i32; 3] = [5353, 1053, 8053];

/// Number of failing workloads that points to the cluster DNS. One workload alone can be blocked by
/// a network policy.
const MIN_WORKLOADS: usize = 2;
/// So many teams do not mistype a name at the same time.
const MANY_WORKLOADS: usize = 5;
/// Number of errors in the log of a DNS pod that points to its upstream. Single packets get lost.
const MIN_UPSTREAM_ERRORS: usize = 5;
/// Clients fail when their cached answers and their connections expire.
const MAX_CACHE_TIME: SignedDuration = SignedDuration::from_mins(10);

/// Returns the Service of the cluster DNS.
pub(crate) fn service<'a>(index: &Index<'a>) -> Option<&'a Service> {
    SERVICES
        .iter()
        .find_map(|(namespace, name)| index.service(namespace, name))
}

/// Returns the Service of the cluster DNS, or its usual name if it was not read.
pub(crate) fn reference(index: &Index<'_>) -> ResourceRef {
    service(index).map_or_else(
        || ResourceRef::new("Service", "kube-system", "kube-dns"),
        ResourceRef::of,
    )
}

/// Returns whether an object is the Service of the cluster DNS, or a workload behind it.
pub(crate) fn is_server(index: &Index<'_>, object: &ResourceRef) -> bool {
    index.with_backends(&reference(index)).contains(object)
}

/// Returns whether the DNS server shows a failure of its own, or has been changed.
fn is_suspect(index: &Index<'_>, server: &Workload<'_>) -> bool {
    let mut objects = config_maps(server).chain([server.resource.clone(), reference(index)]);
    server.ready < server.desired.max(1)
        || logs_upstream_errors(index)
        || last_config_change(index, server).is_some_and(|time| index.age(time) <= claims::RECENT)
        || objects.any(|object| claims::changes_of(index, &object).any(|it| it.field != "spec.replicas"))
}

/// Returns the Service of the cluster DNS, unless the pods of a workload ask another server.
pub(crate) fn service_of<'a>(index: &Index<'a>, workload: &Workload<'_>) -> Option<&'a Service> {
    service(index).filter(|_| use_cluster_dns(index, workload).is_none())
}

/// Returns whether a distribution gives this name to the Service of its cluster DNS.
pub(crate) fn is_service_name(name: &str) -> bool {
    SERVICES.iter().any(|(_, known)| *known == name)
}

/// Returns the ports to which DNS requests can go, most likely first. Network policies apply to the
/// port of the pod, not to that of the Service.
pub(crate) fn pod_ports(index: &Index<'_>) -> Vec<i32> {
    let known = service(index).and_then(|service| {
        let port = offered_ports(service).find(|port| port.port == PORT)?;
        let specs = index.selected_by(service).filter_map(|workload| workload.spec());
        let target = target_in(port, specs.flat_map(containers))?;
        Some((namespace(&service.metadata), target))
    });
    match known {
        Some((OPENSHIFT_NAMESPACE, target)) => vec![target],
        // A cache on the node can answer in place of the pods.
        Some((_, target)) => vec![target, PORT],
        None => [PORT].into_iter().chain(UNPRIVILEGED_PORTS).collect(),
    }
}

/// Replaces the symptoms of workloads that get no answer by one about the cluster DNS.
pub(crate) fn merge(index: &Index<'_>, symptoms: Vec<Symptom>) -> Vec<Symptom> {
    let (failed, mut others): (Vec<Symptom>, Vec<_>) = symptoms.into_iter().partition(|it| gets_no_answer(index, it));
    let service = service(index);
    let workload = service.and_then(|service| index.selected_by(service).next());
    // The problem of a DNS server without ready pods explains those of its clients.
    let causes = || workload.map(|workload| workload.resource.clone());
    let affected: BTreeSet<&ResourceRef> = failed.iter().map(|symptom| &symptom.resource).collect();
    let is_confirmed = || {
        let dns = reference(index);
        let witnesses = failed
            .iter()
            .filter(|it| affected.len() >= MANY_WORKLOADS || !can_be_typo(index, it));
        claims::are_enough(witnesses.map(|it| &it.resource), &dns)
            || workload.map_or(service.is_some(), |it| is_suspect(index, it))
            || index
                .cluster
                .past
                .is_resuming(&causes().unwrap_or(dns), Cause::DNSResolutionFailed)
    };
    // The server is a witness itself, unless only the domain of this client gets no answer.
    let has_enough_witnesses = affected.len() >= MIN_WORKLOADS
        || failed
            .iter()
            .any(|it| !can_be_typo(index, it) && fails_for_other_domains(index, it));
    if !has_enough_witnesses || !is_confirmed() {
        others.extend(failed.into_iter().map(|symptom| symptom.consequence_of(causes())));
        return others;
    }
    let server = causes().unwrap_or_else(|| reference(index));
    let detail = match affected.len() {
        1 => phrase!("A workload gets no answer from the DNS of the cluster."),
        count => phrase!("{count} workloads get no answer from the DNS of the cluster."),
    };
    let upstream = failed.iter().map(|symptom| {
        let error = &symptom.evidence.first()?.text;
        fix_upstream(index, &symptom.resource.namespace, error)
    });
    // If names of the cluster fail too, the upstream is not the cause.
    let fix = upstream.reduce(Option::and).flatten().unwrap_or_else(|| {
        Fix::new("Check the pods of the cluster DNS, and the network between them and the other pods.")
            .list(&server.namespace, &["pods", "-o", "wide"])
    });
    let severity = failed
        .iter()
        .map(|symptom| symptom.severity)
        .max()
        .unwrap_or(Severity::Medium);
    let symptom = Symptom::new(Cause::DNSResolutionFailed, server, severity, detail)
        .since(failed.iter().filter_map(|symptom| symptom.since).min())
        .evidence(
            failed
                .iter()
                .flat_map(|symptom| symptom.evidence.first().cloned())
                .take(3),
        )
        .evidence(failed.iter().take(3).find_map(|it| upstream_error_about(index, it)))
        .affects(affected.into_iter().cloned())
        .consequence_of(causes())
        .fix(fix);
    others.push(symptom);
    others
}

/// A resolver whose upstream is silent also fails to answer for a mistyped name.
fn can_be_typo(index: &Index<'_>, symptom: &Symptom) -> bool {
    let client = &symptom.resource;
    let mut names = symptom.evidence.iter().filter_map(|it| unresolved_name(&it.text));
    !names.any(|name| hosts::by_name(index, &client.namespace, &name).is_some())
        && fails_after_own_change(index, client, symptom.start().unwrap_or(index.now))
}

/// Returns the fix for a name outside of the cluster for which the cluster DNS gets no answer.
pub(crate) fn fix_upstream(index: &Index<'_>, own_namespace: &str, error: &str) -> Option<Fix> {
    let host = unresolved_name(error)?;
    let is_outside = host.contains('.')
        && !contains_any(&host, &[".svc", ".cluster.local"])
        && hosts::by_name(index, own_namespace, &host).is_none();
    let is_server_failure = contains_any(&error.to_lowercase(), &["server misbehaving", "servfail"]);
    if !is_outside || !(is_server_failure || logs_upstream_errors(index)) {
        return None;
    }
    let text = "Check the upstream servers of the cluster DNS: forward in the Corefile of CoreDNS, or else \
                /etc/resolv.conf of the nodes. The DNS pods must reach them on port 53, and log those that fail.";
    let place = service(index).map_or("kube-system", |service| namespace(&service.metadata));
    let fix = Fix::new(text).list(place, &["pods,configmaps"]);
    Some(fix.without_rollback())
}

/// Recognizes `[ERROR] plugin/errors: 2 example.com. A: read udp 10.0.0.5:4123->10.1.0.2:53: ...`.
fn is_upstream_error(line: &str) -> bool {
    line.contains("plugin/errors") && line.contains(":53: ")
}

/// Returns the errors about its upstream of each container of the cluster DNS that has many.
fn upstream_errors(index: &Index<'_>) -> Vec<Evidence> {
    let servers = service(index).into_iter().flat_map(|it| index.selected_by(it));
    let mut found = Vec::new();
    for container in servers.flat_map(|it| &it.pods).flat_map(|it| pod::containers(it)) {
        let reference = container.reference();
        let lines: Vec<_> = index
            .cluster
            .logs
            .lines(&reference)
            .filter(|it| is_upstream_error(it))
            .collect();
        if lines.len() >= MIN_UPSTREAM_ERRORS {
            let quote = |line| Evidence::log(ResourceRef::of(container.pod), split_time(line).1);
            found.extend(lines.into_iter().map(quote));
        }
    }
    found
}

fn logs_upstream_errors(index: &Index<'_>) -> bool {
    !upstream_errors(index).is_empty()
}

/// Returns the error of the cluster DNS about the name that a client cannot resolve.
fn upstream_error_about(index: &Index<'_>, client: &Symptom) -> Option<Evidence> {
    let host = unresolved_name(logged_line(client)?)?;
    upstream_errors(index).into_iter().rfind(|it| it.text.contains(&host))
}

/// Returns whether the cluster DNS gets no answer for the name of a client, nor for another domain.
fn fails_for_other_domains(index: &Index<'_>, client: &Symptom) -> bool {
    const LAST_ERRORS: usize = 20;
    let errors = upstream_errors(index);
    let last = errors.iter().rev().take(LAST_ERRORS);
    let names = last.filter_map(|it| it.text.split_whitespace().find_map(|word| word.strip_suffix('.')));
    let domains: BTreeSet<Vec<_>> = names.map(|name| name.rsplit('.').take(2).collect()).collect();
    domains.len() > 1 && upstream_error_about(index, client).is_some()
}

/// Returns whether the cluster DNS does not answer a client, or does not know an existing Service.
pub(crate) fn gets_no_answer(index: &Index<'_>, symptom: &Symptom) -> bool {
    let mut evidence = symptom.evidence.iter();
    let is_wrong_answer = |error: &str| {
        let service = unresolved_name(error).and_then(|host| hosts::by_name(index, &symptom.resource.namespace, &host));
        // A headless Service has no records without ready pods.
        service.is_some_and(|service| !is_headless(service))
    };
    let is_of_node = symptom.consequence_of.iter().any(|cause| cause.kind == "Node");
    let blames_server = symptom.cause == Cause::DNSResolutionFailed
        && evidence.any(|evidence| is_unanswered(&evidence.text) || is_wrong_answer(&evidence.text));
    let has_failing_server = || began_without_server(index, symptom) || began_with_upstream_errors(index, symptom);
    (blames_server || (is_about_lookup(symptom) && has_failing_server()))
        && !is_of_node
        && (index.workload(&symptom.resource)).is_none_or(|client| use_cluster_dns(index, client).is_none())
}

/// Returns whether a symptom began while the cluster DNS had no ready pod. Many clients have the
/// same words for a missing answer and for an unknown name.
fn began_without_server(index: &Index<'_>, symptom: &Symptom) -> bool {
    let (dns, start) = (reference(index), symptom.start().unwrap_or(index.now));
    let mut losses = index.losses(&dns.namespace).iter();
    losses.any(|it| {
        it.entrance == dns
            && !it.workloads.contains(&symptom.resource)
            && it.period.until.is_none()
            && it.period.since.duration_since(start) <= ENDPOINT_DELAY
    })
}

/// Returns whether an unchanged client has begun to fail while the cluster DNS reports new errors.
fn began_with_upstream_errors(index: &Index<'_>, symptom: &Symptom) -> bool {
    let start = symptom.start().unwrap_or(index.now);
    let servers = service(index).into_iter().flat_map(|it| index.selected_by(it));
    let mut errors = servers.flat_map(|it| index.cluster.log_counts.open_errors(&it.resource));
    let is_present = errors.any(|it| {
        is_upstream_error(it.line())
            && (-ENDPOINT_DELAY..=MAX_CACHE_TIME).contains(&start.duration_since(it.latest.start))
            && it.goes_on(index.now, MIN_UPSTREAM_ERRORS)
    });
    is_present && !is_server(index, &symptom.resource) && !fails_after_own_change(index, &symptom.resource, start)
}

fn is_about_lookup(symptom: &Symptom) -> bool {
    symptom.cause == Cause::DNSResolutionFailed
        || (may_be_of_callee(symptom.cause) && logged_line(symptom).is_some_and(tells_of_lookup))
}

/// Returns whether an error is about a lookup, also in words that no pattern knows.
pub(crate) fn tells_of_lookup(error: &str) -> bool {
    let is_known = matches!(
        connection_fault(error),
        Some(ConnectionFault::Unresolved | ConnectionFault::UnansweredLookup)
    );
    is_known || error.contains(":53: ") || TERMS.lookup.occur_in(&words(error))
}

/// Returns whether the error of a lookup blames the DNS server, and not the name.
pub(crate) fn is_unanswered(error: &str) -> bool {
    connection_fault(error).is_some_and(|fault| fault == ConnectionFault::UnansweredLookup || fault.is_unanswered())
}
