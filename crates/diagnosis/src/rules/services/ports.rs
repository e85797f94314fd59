//! Ports of Services that lead to no port of a container.

use k8s_openapi::{
    api::core::v1::{Container, ContainerPort, Service, ServicePort},
    apimachinery::pkg::util::intstr::IntOrString,
};
use opsdeck_api::{Phrase, phrase};
use serde_json::Value;

use super::{
    clients::Client,
    containers,
    listeners::{self, Listener, Source, is_probed, mentions_port},
};
use crate::{
    changes::weight::MAX_CHANGE_AGE,
    facts::{
        Index, Workload,
        address::is_auxiliary,
        managers::last_write,
        metadata::created,
        pod::is_active,
        revisions::earlier_specs,
        service::{is_headless, offered_ports, target_number},
    },
    graph::{claims, errors::errors_since},
    model::{Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Symptom, time::TIME_TOLERANCE},
    rules::{logs::Listening, patch, probes::spec as probes},
};

/// Words in the names of ports that use TCP.
const TCP_PORTS: &[&str] = &["tcp", "http", "grpc"];

#[derive(Clone, Copy, Debug)]
enum Certainty {
    Certain,
    Likely,
    Weak,
}

impl Certainty {
    fn at_least_likely(is_certain: bool) -> Self {
        if is_certain { Self::Certain } else { Self::Likely }
    }
}

/// A port of a Service, and the workloads behind it.
struct Route<'r, 'a> {
    index: &'r Index<'a>,
    service: &'r Service,
    port: &'r ServicePort,
    workloads: &'r [&'r Workload<'a>],
    clients: &'r [Client<'r, 'a>],
}

/// Compares a port of a Service with the ports of the containers of its workloads.
pub(super) fn check<'a>(
    index: &Index<'a>,
    service: &Service,
    port: &ServicePort,
    workloads: &[&Workload<'a>],
    clients: &[Client<'_, 'a>],
) -> Option<Symptom> {
    let route = Route {
        index,
        service,
        port,
        workloads,
        clients,
    };
    let is_offered = |declared: &&ContainerPort| is_target(port, declared) && has_same_protocol(port, declared);
    if let Some(declared) = declared_ports(workloads).find(is_offered) {
        return route.other_listener(declared.container_port, true);
    }
    if let Some(declared) = declared_ports(workloads).find(|declared| is_target(port, declared)) {
        return route.wrong_protocol(declared);
    }
    match target_number(port) {
        Some(number) => route
            .moved_port(number)
            .or_else(|| route.wrong_number(number))
            .or_else(|| route.other_listener(number, false)),
        None => route.wrong_name(),
    }
}

impl<'a> Route<'_, 'a> {
    fn symptom(&self, cause: Cause, certainty: Certainty, detail: Phrase) -> Symptom {
        let (severity, confidence) = match certainty {
            Certainty::Certain => (Severity::High, 0.9),
            Certainty::Likely => (Severity::Medium, 0.6),
            Certainty::Weak => (Severity::Medium, 0.4),
        };
        Symptom::new(cause, ResourceRef::of(self.service), severity, detail).confidence(confidence)
    }

    /// Returns whether more than the declared ports shows a problem. These are only information, so
    /// a program can listen on other ports, and with another protocol.
    fn is_shown(&self) -> bool {
        let (index, resource) = (self.index, ResourceRef::of(self.service));
        let mut errors = (self.clients.iter()).flat_map(|client| errors_since(index, client.workload, index.now));
        claims::changes_of(index, &resource).any(|it| it.field.starts_with("spec.ports"))
            || errors.any(|line| line.contains(&resource.name))
    }

    /// Returns whether the Service and its workloads have not changed for so long that somebody
    /// would have noticed a mismatch. One that is already reported does not end with its age.
    fn is_established(&self, cause: Cause) -> bool {
        if self
            .index
            .cluster
            .past
            .has_reported(&ResourceRef::of(self.service), cause)
        {
            return false;
        }
        let workloads = self.workloads.iter().map(|it| (it.resource.kind.as_str(), it.metadata));
        let mut objects = workloads.chain([("Service", Some(&self.service.metadata))]);
        objects.all(|(kind, metadata)| {
            let written = metadata.and_then(|it| last_write(kind, it).or(created(it)));
            written.is_some_and(|time| self.index.age(time) > MAX_CHANGE_AGE)
        })
    }

    /// Returns a fix that sets a field of the port of the Service.
    fn set(&self, field: &str, value: Value) -> Fix {
        let (resource, number) = (ResourceRef::of(self.service), self.port.port);
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let fix = Fix::new(phrase!("Set the {field} of port {number} of the Service to {text}."));
        // A patch finds a port by its number, which one port for TCP and one for UDP can share.
        if offered_ports(self.service).filter(|port| port.port == number).count() > 1 {
            return fix.edit(&resource);
        }
        if value.is_number() && !self.is_meant(&value) {
            let text = phrase!(
                "Check that the pods run the right program with the right port. If so: {}",
                fix.text
            );
            return Fix::new(text).edit(&resource);
        }
        let reason = phrase!("The pod template has only this {field} for the Service.");
        fix.remedies(Remedy::correct(
            &resource,
            [(format!("spec.ports[port={number}].{field}"), value)],
            &reason,
        ))
    }

    /// Returns whether the templates offer this port and no other. Whatever else listens can be the
    /// wrong program.
    fn is_meant(&self, port: &Value) -> bool {
        let mut offered: Vec<_> = self.left_overs().map(|declared| declared.container_port).collect();
        if declared_ports(self.workloads).next().is_none() {
            offered.extend(
                self.specs()
                    .filter_map(|it| probes::port_number(it, it.readiness_probe.as_ref()?)),
            );
        }
        !offered.is_empty()
            && offered.iter().all(|offered| port == offered)
            && !self
                .workloads
                .iter()
                .any(|workload| patch::has_new_program(self.index, workload))
    }

    /// Returns the ports that the containers declare.
    fn declarations(&self) -> Evidence {
        let ports = self.specs().flat_map(|container| container.ports.iter().flatten());
        let ports = ports.map(|port| {
            let name = port.name.as_ref().map(|name| format!(" ({name})")).unwrap_or_default();
            format!("{}/{}{name}", port.container_port, protocol(&port.protocol))
        });
        let text = match ports.collect::<Vec<_>>().as_slice() {
            [] => phrase!("no ports declared"),
            ports => ports.join(", ").into(),
        };
        let object = self.workloads.first().map(|workload| workload.resource.clone());
        let object = object.unwrap_or_else(|| ResourceRef::of(self.service));
        Evidence::spec(object, "ports of the containers", text)
    }

    /// Returns the containers that the workloads specify.
    fn specs(&self) -> impl Iterator<Item = &'a Container> {
        let specs = self.workloads.iter().filter_map(|workload| workload.spec());
        specs.flat_map(containers)
    }

    /// Returns the Services of the workloads that send to a port.
    fn users(&self, declared: &ContainerPort) -> impl Iterator<Item = &'a Service> {
        let services = self.workloads.iter().flat_map(|workload| &workload.services);
        services.copied().filter(move |service| {
            offered_ports(service).any(|port| is_target(port, declared) && has_same_protocol(port, declared))
        })
    }

    /// Returns the declared ports that can be meant for the port of the Service.
    fn left_overs(&self) -> impl Iterator<Item = &'a ContainerPort> {
        declared_ports(self.workloads).filter(|declared| {
            // A StatefulSet has a headless Service with the same ports as its other one.
            let is_twin = |service: &Service| is_headless(service) && declared.container_port == self.port.port;
            has_same_protocol(self.port, declared)
                && !declared.name.as_deref().is_some_and(is_auxiliary)
                && self.users(declared).all(is_twin)
        })
    }

    fn wrong_protocol(&self, declared: &ContainerPort) -> Option<Symptom> {
        // Kubernetes looks up a named port together with its protocol. For numbers, the declaration
        // is only informational.
        let is_named = target_number(self.port).is_none();
        if !is_named && self.users(declared).next().is_some() {
            return None;
        }
        let mut names = [&self.port.name, &declared.name].into_iter().flatten();
        let (number, actual) = (declared.container_port, protocol(&declared.protocol));
        // TCP can also mean that nobody has set the protocol.
        let is_certain = is_named
            || actual != "TCP"
            || names.any(|name| TCP_PORTS.iter().any(|word| name.contains(word)))
            || self.specs().any(|container| is_probed(container, number));
        let is_shown = is_named || self.is_shown();
        if !is_shown && (!is_certain || self.is_established(Cause::ServiceProtocolMismatch)) {
            return None;
        }
        let used = protocol(&self.port.protocol);
        let detail = phrase!("The Service uses {used} for port {number}, but the container uses {actual}.");
        let symptom = self.symptom(
            Cause::ServiceProtocolMismatch,
            Certainty::at_least_likely(is_certain),
            detail,
        );
        let mut fix = self.set("protocol", actual.into());
        let metadata = &self.service.metadata;
        let times = last_write("Service", metadata).zip(created(metadata));
        let is_edited = times.is_some_and(|(written, created)| written.duration_since(created) > TIME_TOLERANCE);
        if !is_shown && !is_edited {
            let text = phrase!("Check that the program does not listen on {used}. If so: {}", fix.text);
            fix = Fix::new(text).edit(&ResourceRef::of(self.service));
        }
        Some(symptom.evidence([self.declarations()]).fix(fix))
    }

    fn wrong_name(&self) -> Option<Symptom> {
        let Some(IntOrString::String(name)) = self.specs().next().and(self.port.target_port.as_ref()) else {
            return None;
        };
        let detail = phrase!("The Service sends to a port named {name}, but the containers have no such port.");
        let fix = match self.left_overs().next() {
            Some(declared) => self.set("targetPort", declared.container_port.into()),
            None => Fix::new(phrase!(
                "Replace {name} in the Service by the number of the port of the application."
            ))
            .edit(&ResourceRef::of(self.service)),
        };
        let symptom = self.symptom(Cause::ServicePortMismatch, Certainty::Certain, detail);
        Some(symptom.evidence([self.declarations()]).fix(fix))
    }

    /// Reports a rollout that has replaced the port, in the probes or settings too. Then the old
    /// number in a log or in another variable proves nothing.
    fn moved_port(&self, number: i32) -> Option<Symptom> {
        let [workload] = self.workloads else { return None };
        if self.specs().any(|container| is_probed(container, number)) {
            return None;
        }
        let ports = |container: &Container| -> Vec<i32> {
            let declared = container.ports.iter().flatten().map(|port| port.container_port);
            let probed = probes::all(container).filter_map(|probe| probes::port_number(container, probe));
            declared.chain(probed).collect()
        };
        let actual = earlier_specs(self.index, workload).find_map(|spec| {
            let old = containers(&spec).find(|old| ports(old).contains(&number))?;
            let new = self.specs().find(|new| new.name == old.name)?;
            // A probe can also move to a second port, while the settings keep the first one.
            let keeps_both = new.ports.is_none() && mentions_port(new, number);
            let mut added = ports(new).into_iter().filter(|port| !ports(old).contains(port));
            added.find(|port| mentions_port(new, *port) && !keeps_both)
        })?;
        let is_declared = declared_ports(self.workloads).any(|port| port.container_port == actual);
        let text = phrase!("port {number} became {actual}");
        let evidence = Evidence::spec(workload.resource.clone(), "revisions of the pod template", text);
        let symptom = self.other_port(number, actual, Certainty::at_least_likely(is_declared));
        Some(symptom.evidence([self.declarations(), evidence]))
    }

    /// A container can listen on ports that it does not declare. The number is only wrong if a
    /// declared port is left over that no Service uses.
    fn wrong_number(&self, number: i32) -> Option<Symptom> {
        let left_over = self.left_overs().next()?;
        let is_logged = self.workloads.iter().any(|workload| {
            let mut specs = workload.spec().into_iter().flat_map(containers);
            specs.any(|spec| {
                matches!(
                    listeners::in_log(self.index, workload, spec, number),
                    Listening::Expected
                )
            })
        });
        if is_logged || self.specs().any(|container| mentions_port(container, number)) {
            return None;
        }
        if self.is_established(Cause::ServicePortMismatch) && !self.is_shown() {
            return None;
        }
        let actual = left_over.container_port;
        // Some containers declare a port on which they do not listen.
        let is_certain = self.port.port == actual || (self.port.name.is_some() && self.port.name == left_over.name);
        let symptom = self.other_port(number, actual, Certainty::at_least_likely(is_certain));
        Some(symptom.evidence([self.declarations()]))
    }

    fn other_port(&self, number: i32, actual: i32, certainty: Certainty) -> Symptom {
        let detail = phrase!("The Service sends to port {number}, but the container listens on port {actual}.");
        self.symptom(Cause::ServicePortMismatch, certainty, detail)
            .fix(self.set("targetPort", actual.into()))
    }

    /// Reports an application that listens elsewhere, whatever its container declares.
    fn other_listener(&self, number: i32, is_declared: bool) -> Option<Symptom> {
        let ([workload], "TCP") = (self.workloads, protocol(&self.port.protocol)) else {
            return None;
        };
        let (actual, sources) = match listeners::find(self.index, self.service, self.port, number, workload)? {
            Listener::Loopback(line) => return Some(self.loopback(workload, number, *line)),
            Listener::Other(actual, sources) => (actual, sources),
        };
        // An application can have a second server. Then a Service or the container names both.
        let mut offered = workload.services.iter().flat_map(|service| offered_ports(service));
        let mut declared = declared_ports(self.workloads);
        if offered.any(|port| target_number(port) == Some(actual))
            || declared.any(|port| port.container_port == actual)
            || offered_ports(self.service).count() > 1
        {
            return None;
        }
        let certainty = match sources.as_slice() {
            [_, _, ..] => Certainty::Certain,
            [(Source::Probe, _)] if is_declared => return None,
            [(Source::Log, _)] if is_declared => Certainty::Weak,
            _ => Certainty::Likely,
        };
        let evidence = sources.into_iter().map(|(_, evidence)| evidence);
        Some(self.other_port(number, actual, certainty).evidence(evidence))
    }

    fn loopback(&self, workload: &Workload<'_>, number: i32, line: Evidence) -> Symptom {
        let detail = phrase!(
            "The application listens on port {number} only at the loopback address, which {} cannot reach.",
            ResourceRef::of(self.service)
        );
        let resource = workload.resource.clone();
        let fix = Fix::new(phrase!("Let the application listen on 0.0.0.0:{number}.")).edit(&resource);
        Symptom::new(Cause::ServicePortMismatch, resource, Severity::Medium, detail)
            .titled("application listens only on the loopback address")
            .confidence(0.6)
            .evidence([line])
            .affects([ResourceRef::of(self.service)])
            .fix(fix)
    }
}

fn protocol(protocol: &Option<String>) -> &str {
    protocol.as_deref().unwrap_or("TCP")
}

fn has_same_protocol(port: &ServicePort, declared: &ContainerPort) -> bool {
    protocol(&port.protocol) == protocol(&declared.protocol)
}

/// Returns whether a port of a Service stands for a port of a container.
pub(super) fn declares(workload: &Workload<'_>, port: &ServicePort) -> bool {
    declared_ports(&[workload]).any(|declared| is_target(port, declared))
}

fn is_target(port: &ServicePort, declared: &ContainerPort) -> bool {
    match &port.target_port {
        Some(IntOrString::Int(number)) => declared.container_port == *number,
        Some(IntOrString::String(name)) => declared.name.as_ref() == Some(name),
        None => declared.container_port == port.port,
    }
}

fn declared_ports<'a>(workloads: &[&Workload<'a>]) -> impl Iterator<Item = &'a ContainerPort> {
    let specs = workloads.iter().flat_map(|workload| {
        let template = workload.template.and_then(|template| template.spec.as_ref());
        // Admission webhooks add containers to pods, for example those of a service mesh.
        let active = workload.pods.iter().filter(|pod| is_active(pod));
        template.into_iter().chain(active.filter_map(|pod| pod.spec.as_deref()))
    });
    specs
        .flat_map(containers)
        .flat_map(|container| container.ports.iter().flatten())
}
