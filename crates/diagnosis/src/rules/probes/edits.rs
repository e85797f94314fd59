//! Remedies that let a probe check what its container serves.

use k8s_openapi::api::core::v1::Probe;
use opsdeck_api::{Phrase, phrase};
use serde_json::{Value, json};

use super::{
    failure::Failure,
    mistakes::{Mistake, is_hang_up, service_ports, speaks_http},
    spec::{self, ProbeKind, handler, path, port_number},
};
use crate::{
    facts::{event::event_message, pod::not_ready_since, revisions::earlier_specs},
    model::{Remedy, spelling::is_misspelling},
    rules::{patch, probes},
};

const HEALTH_PATHS: [&str; 6] = ["/healthz", "/health", "/readyz", "/ready", "/livez", "/ping"];

impl Failure<'_, '_, '_> {
    /// Returns the changes of port, protocol and path that can let the probe succeed, best first.
    pub(super) fn edits(&self, probe: &Probe) -> Option<Vec<Remedy>> {
        let container = self.container.spec.filter(|spec| self.kind.probe(spec).is_some())?;
        if patch::has_new_program(self.pod.index, self.pod.workload) {
            return None;
        }
        let checked = port_number(container, probe);
        let is_http = checked.and_then(|port| speaks_http(self.pod, container, port)) == Some(true);
        let edits = match &self.mistake {
            Mistake::UnknownPortName => {
                let declared = container.ports.iter().flatten();
                declared
                    .flat_map(|port| self.move_to(probe, port.container_port))
                    .collect()
            }
            // The pod would be ready, while the Service still sends to the closed port.
            Mistake::Port(..) if service_ports(self.pod, container).contains(&checked?) => return None,
            Mistake::Port(used, _) => used.iter().flat_map(|port| self.move_to(probe, *port)).collect(),
            Mistake::Protocol(Some(scheme)) if probe.grpc.is_none() => {
                let reason = phrase!("The container answers with {scheme}.");
                vec![self.set(probe, &[("httpGet.scheme", json!(scheme))], &reason)]
            }
            Mistake::Protocol(_) if probe.grpc.is_some() || !is_http => vec![self.connect_to(probe, checked?)],
            Mistake::Unknown if !is_http && is_hang_up(probe, event_message(self.event?)) && self.is_untried(probe) => {
                vec![self.connect_to(probe, checked?)]
            }
            Mistake::Status(404) if self.is_untried(probe) => {
                let wrong = path(probe)?;
                let is_meant = |usual: &&str| !HEALTH_PATHS.contains(&wrong) && is_misspelling(wrong, usual);
                let paths = HEALTH_PATHS
                    .into_iter()
                    .filter(is_meant)
                    .chain(self.other_path(probe, checked?));
                let reason = "The application does not know the path of the probe.";
                paths
                    .map(|path| self.set(probe, &[("httpGet.path", json!(path))], reason))
                    .collect()
            }
            _ => return None,
        };
        Some(edits.into_iter().flatten().collect())
    }

    /// A probe with a wrong port can also have a wrong protocol or path, which no error shows yet.
    fn move_to(&self, probe: &Probe, port: i32) -> Vec<Option<Remedy>> {
        let reason = phrase!("The container uses port {port}.");
        let field = format!("{}.port", handler(probe));
        let moved = self.set(probe, &[(&field, json!(port))], &reason);
        if probe.http_get.is_none() || self.has_reported_failure() {
            return vec![moved];
        }
        match self.container.spec.and_then(|spec| speaks_http(self.pod, spec, port)) {
            Some(false) => vec![self.connect_to(probe, port)],
            None => vec![moved, self.connect_to(probe, port)],
            Some(true) => {
                let other = self.other_path(probe, port).unwrap_or("/");
                let both = self.set(probe, &[(&field, json!(port)), ("httpGet.path", json!(other))], &reason);
                vec![moved, both.filter(|_| path(probe) != Some(other))]
            }
        }
    }

    fn connect_to(&self, probe: &Probe, port: i32) -> Option<Remedy> {
        let reason = phrase!(
            "Nothing shows that port {port} speaks {}. A TCP probe works with any protocol.",
            spec::protocol(probe)
        );
        let fields = [(handler(probe), Value::Null), ("tcpSocket", json!({"port": port}))];
        self.set(probe, &fields, reason)
            .filter(|_| !self.has_reported_failure())
    }

    /// Sets fields in all probes of the container that have the mistake of the failing one.
    fn set(&self, failing: &Probe, fields: &[(&str, Value)], reason: impl Into<Phrase>) -> Option<Remedy> {
        let (workload, container) = (self.pod.workload, self.container.spec?);
        let is_of_path = matches!(self.mistake, Mistake::Status(_));
        let target = |probe: &Probe| (spec::protocol(probe), port_number(container, probe));
        let is_same = |probe: &Probe| {
            probe.exec.is_none() && target(probe) == target(failing) && (!is_of_path || path(probe) == path(failing))
        };
        let kinds = ProbeKind::ALL
            .into_iter()
            .filter(|kind| kind.probe(container).is_some_and(is_same));
        let fields = kinds.flat_map(|kind| {
            fields.iter().map(move |(path, value)| {
                patch::field(
                    workload,
                    &container.name,
                    &format!("{}Probe.{path}", kind.name()),
                    value.clone(),
                )
            })
        });
        patch::pod(workload, fields, reason)
    }

    /// Returns the path with which another probe checks a port without failing.
    fn other_path(&self, failing: &Probe, port: i32) -> Option<&str> {
        let container = self.container.spec?;
        let works = |kind: &ProbeKind| {
            probes::last_failure(self.pod, &self.container, *kind, None)
                .is_none_or(|event| !event_message(event).contains("statuscode"))
        };
        let others = ProbeKind::ALL
            .into_iter()
            .filter(works)
            .filter_map(|kind| kind.probe(container));
        let mut paths = others
            .filter(|other| port_number(container, other) == Some(port))
            .filter_map(path);
        paths.find(|other| Some(*other) != path(failing))
    }

    /// Returns false if the probe has worked before. Then the application has the fault.
    fn is_untried(&self, probe: &Probe) -> bool {
        let earlier = earlier_specs(self.pod.index, self.pod.workload).next();
        let mut old = earlier
            .iter()
            .flat_map(|spec| &spec.containers)
            .filter_map(|old| self.kind.probe(old));
        let times = not_ready_since(self.pod.pod).zip(self.container.started_at());
        let was_ready = self.kind == ProbeKind::Readiness && times.is_some_and(|(since, started)| since > started);
        !was_ready && !old.any(|old| old.http_get == probe.http_get)
    }

    /// Returns whether a pod has answered a probe with 5xx, for example during an earlier fix.
    fn has_reported_failure(&self) -> bool {
        let (_, namespace, name) = self.pod.workload.resource.key();
        self.pod.index.cluster.trusted_events().any(|event| {
            let pod = &event.involved_object;
            pod.namespace.as_deref() == Some(namespace)
                && pod.name.as_ref().is_some_and(|pod| pod.starts_with(name))
                && event_message(event).contains("statuscode: 5")
        })
    }
}
