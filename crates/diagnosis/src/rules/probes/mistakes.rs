//! Finds out why a probe fails.

use std::collections::BTreeSet;

use k8s_openapi::{
    api::core::v1::{Container, Probe},
    apimachinery::pkg::util::intstr::IntOrString,
};

use super::{
    CERTAIN, LIKELY, UNCERTAIN,
    spec::{self, ProbeKind, path, port, port_number, port_text, protocol},
};
use crate::{
    facts::{
        PodContext,
        pod::{ContainerView, not_ready_since},
        service::{offered_ports, target_in, target_number},
    },
    logs::{programs::Program, vocabulary::TEXTS},
    model::{Evidence, text::contains_any},
    rules::{
        logs::{self, Listening},
        patch,
    },
};

/// Errors of probes that cannot connect. The gRPC probe gives the second one also if the container
/// does not speak gRPC.
const CONNECTION_ERRORS: &[&str] = &["dial tcp", "failed to connect"];
/// Errors of container runtimes that cannot start the command of a probe.
const EXEC_ERRORS: &[&str] = &["failed to exec", "exec failed", "command error: "];
const TIMEOUTS: &[&str] = &[
    "deadline exceeded",
    "Client.Timeout",
    "timed out",
    "did not complete within",
];

/// The reason why a probe fails.
#[derive(Debug)]
pub(super) enum Mistake {
    UnknownPortName,
    /// The container uses these ports. The evidence is the line of its log that says so.
    Port(Vec<i32>, Option<Evidence>),
    /// The application accepts connections only from its own pod.
    Loopback(Evidence),
    /// The container speaks another protocol, with this scheme if it is known.
    Protocol(Option<&'static str>),
    MissingCommand,
    /// The shell of the probe does not find this program.
    MissingProgram(String),
    /// The probe stops the container before it listens.
    TooEarly,
    Timeout,
    /// The probe has worked before, and now times out.
    Overload,
    Status(u16),
    NotListening,
    /// Only the length of the run tells that the probe has stopped the container.
    Unrecorded,
    Unknown,
}

impl Mistake {
    pub(super) fn confidence(&self) -> f32 {
        match self {
            Self::UnknownPortName | Self::Protocol(_) | Self::MissingCommand | Self::MissingProgram(_) => CERTAIN,
            // An application that is not ready answers with 5xx, and one that is busy with 429.
            Self::Status(400..429) => CERTAIN,
            Self::Port(..) | Self::Loopback(_) => LIKELY,
            _ => UNCERTAIN,
        }
    }

    /// Returns whether the probe fails however long the application has to start.
    pub(super) fn is_permanent(&self) -> bool {
        matches!(
            self,
            Self::UnknownPortName | Self::Protocol(_) | Self::MissingCommand | Self::MissingProgram(_)
        )
    }
}

/// Compares a probe with its error, the ports of the container, its log and the other probes.
///
/// `has_worked` tells that the probe began to fail long after the start of the container.
pub(super) fn find(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    kind: ProbeKind,
    message: &str,
    has_worked: bool,
) -> Mistake {
    let is_late = is_timeout(message);
    if is_late && has_worked {
        return Mistake::Overload;
    }
    if TEXTS.response_without_tls.occur_in(message) {
        return Mistake::Protocol(Some("HTTP"));
    }
    if TEXTS.wrong_protocol.occur_in(message) {
        // A TLS alert begins with these bytes.
        return Mistake::Protocol(message.contains(r"\x15\x03").then_some("HTTPS"));
    }
    // Recordings can lack the probe.
    let specified = container.spec.and_then(|spec| Some((spec, kind.probe(spec)?)));
    if let Some(mistake) = specified.and_then(|(spec, probe)| compare(pod, container, spec, probe, message)) {
        return mistake;
    }
    let cannot_connect = specified.is_some() && contains_any(message, CONNECTION_ERRORS);
    if cannot_connect && kind != ProbeKind::Readiness && !has_worked {
        Mistake::TooEarly
    } else if contains_any(message, EXEC_ERRORS)
        && contains_any(
            message,
            &["no such file", "not found in $PATH", "executable file not found"],
        )
    {
        Mistake::MissingCommand
    } else if let Some(program) = missing_program(message) {
        Mistake::MissingProgram(program.into())
    } else if let Some(status) = status(message) {
        Mistake::Status(status)
    } else if is_late {
        Mistake::Timeout
    } else if cannot_connect {
        Mistake::NotListening
    } else {
        Mistake::Unknown
    }
}

/// Reads `sh: 1: curl: not found` and `bash: curl: command not found`. A script can go on after
/// such an error, so only the last line counts.
fn missing_program(message: &str) -> Option<&str> {
    let line = message.trim_end().lines().next_back()?;
    let endings = [": not found", ": command not found"];
    let start = endings.iter().find_map(|ending| line.strip_suffix(ending))?;
    let (shell, program) = start.rsplit_once(": ")?;
    let is_of_shell = shell
        .split(": ")
        .any(|part| part.ends_with("sh") || part.starts_with("line "));
    (is_of_shell && !program.contains(' ')).then_some(program)
}

/// Compares a probe whose error is not known with the ports and the log of its container.
pub(super) fn without_events(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, kind: ProbeKind) -> Mistake {
    let specified = container.spec.and_then(|spec| Some((spec, kind.probe(spec)?)));
    let mistake = specified.and_then(|(spec, probe)| compare(pod, container, spec, probe, CONNECTION_ERRORS[0]));
    mistake.unwrap_or(Mistake::Unrecorded)
}

/// The way in which a probe gets no answer.
#[derive(PartialEq)]
pub(super) enum Silence {
    NoConnection,
    Timeout,
}

pub(super) fn silence(message: &str) -> Option<Silence> {
    let timeout = contains_any(message, TIMEOUTS).then_some(Silence::Timeout);
    contains_any(message, CONNECTION_ERRORS)
        .then_some(Silence::NoConnection)
        .or(timeout)
}

fn status(message: &str) -> Option<u16> {
    message.split_once("statuscode: ")?.1.get(..3)?.parse().ok()
}

/// Finds a difference between a probe and its container.
fn compare(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    spec: &Container,
    probe: &Probe,
    message: &str,
) -> Option<Mistake> {
    port(probe)?;
    let Some(checked) = port_number(spec, probe) else {
        return Some(Mistake::UnknownPortName);
    };
    let reference = container.reference();
    // Web servers answer 400 if a port expects TLS.
    let is_tls = || {
        let mut log = pod.index.cluster.logs.lines(&reference);
        checked % 1000 == 443 || port_text(probe) == "https" || log.any(|line| TEXTS.request_without_tls.occur_in(line))
    };
    if protocol(probe) == "HTTP" && status(message) == Some(400) && is_tls() {
        return Some(Mistake::Protocol(Some("HTTPS")));
    }
    if is_hang_up(probe, message) && speaks_http(pod, spec, checked) == Some(false) {
        return Some(Mistake::Protocol(None));
    }
    // Istio answers these probes for the application.
    let is_rewritten = path(probe).is_some_and(|path| path.starts_with("/app-health/"));
    if is_rewritten || !contains_any(message, CONNECTION_ERRORS) {
        return None;
    }
    if probe.grpc.is_some() && serves_http(pod, spec, checked) {
        return Some(Mistake::Protocol(None));
    }
    match logs::listening(pod.index, container, checked) {
        Listening::Loopback(line) => Some(Mistake::Loopback(line)),
        Listening::Other(used, line) => Some(Mistake::Port(vec![used], Some(line))),
        Listening::Expected | Listening::Unknown => {
            let used = other_ports(pod, container, spec, checked);
            (!used.is_empty()).then_some(Mistake::Port(used, None))
        }
    }
}

/// Returns whether a server has closed the connection of an HTTP probe without an answer, as Redis
/// and PostgreSQL do.
pub(super) fn is_hang_up(probe: &Probe, message: &str) -> bool {
    probe.http_get.is_some() && contains_any(message, &[": EOF", "connection reset by peer"])
}

/// Tells by its names, its number and the image whether a port serves HTTP. None if nothing tells.
pub(super) fn speaks_http(pod: &PodContext<'_, '_>, container: &Container, port: i32) -> Option<bool> {
    let declared = container.ports.iter().flatten().filter(|it| it.container_port == port);
    let offered = pod.workload.services.iter().flat_map(|service| offered_ports(service));
    let offered = offered
        .filter(|it| target_number(it) == Some(port))
        .flat_map(|it| [&it.app_protocol, &it.name]);
    let names: Vec<_> = declared.map(|it| &it.name).chain(offered).flatten().collect();
    let is_named = |protocol: &str| names.iter().any(|name| name.starts_with(protocol) && *name != "http2");
    let image = patch::image_name(container);
    let is_other = |program: &Program| {
        let mut schemes = program.schemes.iter();
        schemes.any(|scheme| program.has_port(port) || is_named(scheme) || (image == Some(scheme) && !is_named("http")))
    };
    if Program::all().any(is_other) {
        return Some(false);
    }
    (is_named("http") || matches!(port, 80 | 443)).then_some(true)
}

/// Returns the ports of a container to which Services send.
pub(super) fn service_ports(pod: &PodContext<'_, '_>, container: &Container) -> Vec<i32> {
    let offered = pod.workload.services.iter().flat_map(|service| offered_ports(service));
    let ports = offered.filter_map(|offered| target_in(offered, [container]));
    Vec::from_iter(ports.collect::<BTreeSet<_>>())
}

/// Returns whether another probe or the name of a port says that the port serves HTTP.
fn serves_http(pod: &PodContext<'_, '_>, container: &Container, port: i32) -> bool {
    // By convention, the name of a port starts with its protocol.
    let is_http = |name: &Option<String>| name.as_ref().is_some_and(|name| name.starts_with("http"));
    let mut declared = container.ports.iter().flatten();
    let mut offered = pod.workload.services.iter().flat_map(|service| offered_ports(service));
    spec::all(container).any(|other| other.http_get.is_some() && port_number(container, other) == Some(port))
        || declared.any(|declared| declared.container_port == port && is_http(&declared.name))
        || offered.any(|offered| offered.target_port == Some(IntOrString::Int(port)) && is_http(&offered.name))
}

/// Returns the ports that the container uses, if a probe checks another one.
fn other_ports(pod: &PodContext<'_, '_>, container: &ContainerView<'_>, spec: &Container, checked: i32) -> Vec<i32> {
    // A container that gets ready listens on the port of its readiness probe.
    let readiness_port = spec.readiness_probe.as_ref().and_then(|probe| port_number(spec, probe));
    if let Some(used) = readiness_port.filter(|port| *port != checked && gets_ready(container)) {
        return vec![used];
    }
    // All containers of a pod share one address.
    let containers = pod.pod.spec.iter().flat_map(|spec| &spec.containers);
    let mut declared = containers.flat_map(|container| container.ports.iter().flatten());
    let own = spec.ports.iter().flatten().map(|port| port.container_port);
    if declared.any(|port| port.container_port == checked) || own.clone().any(|port| port == checked) {
        return Vec::new();
    }
    let targets = service_ports(pod, spec);
    let is_alone = pod.pod.spec.as_ref().is_some_and(|spec| spec.containers.len() == 1);
    if spec.ports.is_none() && is_alone && !targets.contains(&checked) {
        return targets;
    }
    let mut own: Vec<_> = own.collect();
    own.sort_by_key(|port| !targets.contains(port));
    own
}

/// Returns whether a container is ready, or was ready in its last run.
fn gets_ready(container: &ContainerView<'_>) -> bool {
    let last_start = container.terminated().and_then(|ended| ended.started_at.as_ref());
    let times = last_start.zip(not_ready_since(container.pod));
    container.status.ready || times.is_some_and(|(started, not_ready)| not_ready > started.0)
}

pub(super) fn is_timeout(message: &str) -> bool {
    contains_any(message, TIMEOUTS)
}
