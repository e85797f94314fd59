//! Turns a failing probe into a symptom with its fix.

use k8s_openapi::api::core::v1::Probe;
use opsdeck_api::{Phrase, phrase};
use serde_json::{Value, json};

use super::{
    UNCERTAIN,
    mistakes::Mistake,
    overload::logs_shortage,
    spec::{self, ProbeKind, budget, failure_threshold, path, port_text, protocol, timeout_seconds},
};
use crate::{
    facts::{
        PodContext, SourceState,
        event::{event_evidence, event_message},
        lean::Event,
        pod::{ContainerView, run_time},
    },
    model::{Cause, Fix, Symptom, Verb, quantity},
    rules::{
        logs::{self, Run},
        patch,
        waiting::START_TIME,
    },
};

/// The shortest timeout that a fix proposes.
const MIN_PROPOSED_TIMEOUT_SECONDS: i32 = 5;
/// With so little CPU, most runtimes need several times as long to start.
const SMALL_CPU_MILLICORES: i64 = 250;

/// A probe that fails.
#[derive(Debug)]
pub(super) struct Failure<'p, 'i, 'a> {
    pub pod: &'p PodContext<'i, 'a>,
    pub container: ContainerView<'p>,
    pub kind: ProbeKind,
    pub event: Option<&'a Event>,
    pub mistake: Mistake,
    pub run: Run,
}

impl Failure<'_, '_, '_> {
    /// Returns the symptom. `impact` is the last sentence of its detail.
    pub(super) fn symptom(&self, impact: &Phrase) -> Symptom {
        // Recordings can lack the probe.
        let default = Probe::default();
        let probe = self.probe().unwrap_or(&default);
        let confidence = self.mistake.confidence();
        let quote = logs::deciding_quote(self.pod.index, &self.container, self.run);
        let has_error = quote.as_ref().is_some_and(|quote| quote.is_error);
        let mut evidence = [self.event.map(event_evidence), quote.map(|quote| quote.evidence)];
        match &self.mistake {
            Mistake::Port(_, Some(line)) | Mistake::Loopback(line) => {
                evidence = [Some(line.clone()), evidence[0].take()]
            }
            Mistake::Timeout | Mistake::Overload => {}
            // If the probe is right, the application tells why it fails.
            _ if has_error && confidence <= UNCERTAIN => evidence.reverse(),
            _ => {}
        }
        let mut symptom = self
            .pod
            .symptom(self.cause(), phrase!("{} {impact}", self.problem(probe)));
        // Without a limit, nothing but the timeout points to the CPU.
        if matches!(self.mistake, Mistake::Overload) && (self.container.limit("cpu").is_none() || self.lacks_other()) {
            symptom = symptom.titled("health check times out");
        }
        symptom
            .confidence(confidence)
            .evidence(evidence.into_iter().flatten())
            .fix(
                self.fix(probe, has_error)
                    .remedies(self.edits(probe).unwrap_or_default()),
            )
    }

    /// Returns whether the log tells of another shortage than that of CPU time.
    fn lacks_other(&self) -> bool {
        logs_shortage(self.pod, &self.container, self.run)
    }

    fn probe(&self) -> Option<&Probe> {
        self.kind.probe(self.container.spec?)
    }

    fn cause(&self) -> Cause {
        use ProbeKind::{Liveness, Readiness, Startup};
        match (self.kind, &self.mistake) {
            (Startup, _) => Cause::StartupProbeFailed,
            (Liveness, Mistake::Port(..) | Mistake::UnknownPortName) => Cause::LivenessProbePort,
            (Liveness, Mistake::Protocol(_)) => Cause::LivenessProbeProtocol,
            (Liveness, Mistake::TooEarly | Mistake::Timeout | Mistake::Unrecorded) => Cause::LivenessProbeTiming,
            (Readiness, Mistake::Port(..) | Mistake::UnknownPortName) => Cause::ReadinessProbePort,
            (Readiness, Mistake::Protocol(_)) => Cause::ReadinessProbeProtocol,
            (Readiness, Mistake::Timeout) => Cause::ReadinessProbeTiming,
            (_, Mistake::Overload) => Cause::CPUOverload,
            _ => Cause::ProbeFailed,
        }
    }

    fn problem(&self, probe: &Probe) -> Phrase {
        let (name, port, timeout) = (self.kind.name(), port_text(probe), timeout_seconds(probe));
        let is_known = self.probe().is_some();
        match &self.mistake {
            Mistake::UnknownPortName => {
                phrase!("The {name:tr} probe checks the port \"{port}\", but no port of the container has this name.")
            }
            Mistake::Port(used, _) => {
                phrase!(
                    "The {name:tr} probe checks port {port}, but the container uses port {}.",
                    list(used)
                )
            }
            Mistake::Loopback(_) => phrase!(
                "The application listens on port {port} only at the loopback address, which the {name:tr} probe \
                 cannot reach."
            ),
            Mistake::Protocol(_) if !is_known => {
                phrase!("The {name:tr} probe uses another protocol than the container.")
            }
            Mistake::Protocol(scheme) => phrase!(
                "The {name:tr} probe uses {}, but the container uses {} on port {port}.",
                protocol(probe),
                Phrase::from(scheme.unwrap_or("another protocol"))
            ),
            Mistake::MissingCommand => phrase!("The image does not contain the command of the {name:tr} probe."),
            Mistake::MissingProgram(program) => {
                phrase!("The image does not contain {program}, which the {name:tr} probe calls.")
            }
            Mistake::TooEarly => phrase!(
                "The container does not answer on port {port}. The {name:tr} probe stops it after {} s.",
                budget(probe).as_secs()
            ),
            Mistake::Timeout if !is_known => phrase!("The container does not answer the {name:tr} probe in time."),
            Mistake::Timeout => phrase!("The container does not answer the {name:tr} probe within {timeout} s."),
            Mistake::Overload => {
                let limit = self.container.limit("cpu");
                let limit = limit.map(|limit| phrase!(" It may use {limit} CPU."));
                phrase!(
                    "The container no longer answers the {name:tr} probe within {timeout} s, so it is overloaded or hangs.{}",
                    limit.unwrap_or_default()
                )
            }
            Mistake::Status(status) => {
                let path = path(probe).map(|path| phrase!(" of {path}")).unwrap_or_default();
                phrase!("The application answers the {name:tr} probe{path} with status {status}.")
            }
            Mistake::NotListening => {
                phrase!("The container does not listen on port {port}, which the {name:tr} probe checks.")
            }
            Mistake::Unrecorded => {
                let events = self
                    .pod
                    .index
                    .cluster
                    .events
                    .state_in(&self.pod.workload.resource.namespace);
                events.note_on_events(phrase!(
                    "The container is killed at the time when its {name:tr} probe gives up: {} s after its start, plus \
                     the grace period. No events tell why the probe fails.",
                    budget(probe).as_secs()
                ))
            }
            Mistake::Unknown => phrase!("The {name:tr} probe fails."),
        }
    }

    /// Returns a fix that gives the container more time.
    fn allow_time(&self, text: Phrase, path: &str, value: Value) -> Fix {
        if self.probe().is_none() {
            return self.edit(text);
        }
        let field = patch::field(self.pod.workload, &self.container.status.name, path, value);
        let reason = "The container can need more time than the probe gives it.";
        Fix::new(text).remedies(patch::pod(self.pod.workload, [field], reason))
    }

    fn edit(&self, text: Phrase) -> Fix {
        Fix::new(text).edit(&self.pod.workload.resource)
    }

    fn fix(&self, probe: &Probe, has_error: bool) -> Fix {
        let (name, port) = (self.kind.name(), port_text(probe));
        let path = path(probe).map_or("its path".into(), Phrase::verbatim);
        match &self.mistake {
            Mistake::UnknownPortName => {
                let declared = self
                    .container
                    .spec
                    .into_iter()
                    .flat_map(|spec| spec.ports.iter().flatten());
                self.set_port(&declared.map(|port| port.container_port).collect::<Vec<_>>())
            }
            Mistake::Port(used, _) => self.set_port(used),
            Mistake::Loopback(_) => self.edit(phrase!("Let the application listen on 0.0.0.0:{port}.")),
            Mistake::Protocol(Some(scheme)) if probe.grpc.is_none() => {
                self.edit(phrase!("Set the scheme of the {name} probe to {scheme}."))
            }
            Mistake::Protocol(_) => self.edit(phrase!(
                "Let the {name} probe use the protocol of the container. A TCP probe works with any protocol."
            )),
            Mistake::MissingCommand => self.edit(phrase!(
                "Use a command of the image in the {name} probe, or httpGet, tcpSocket or grpc, which need no program."
            )),
            Mistake::MissingProgram(program) => self.edit(phrase!(
                "Add {program} to the image, or let the {name} probe use httpGet, tcpSocket or grpc, which need no program."
            )),
            Mistake::Status(401 | 403) => self.edit(phrase!(
                "Let the {name} probe check a path that needs no login instead of {path}."
            )),
            // The kubelet sends the address of the pod as the host.
            Mistake::Status(400) => self.edit(phrase!(
                "Check that the scheme of the {name} probe fits port {port}. If the application accepts only certain \
                 host names, add a Host header to the probe."
            )),
            Mistake::Status(402..429) => self.edit(phrase!(
                "Let the {name} probe check a path that the application serves instead of {path}.{}",
                self.other_ports(probe).unwrap_or_default()
            )),
            Mistake::Timeout => {
                let timeout = timeout_seconds(probe);
                let raised = timeout.saturating_mul(2).max(MIN_PROPOSED_TIMEOUT_SECONDS);
                self.allow_time(
                    phrase!(
                        "Raise the timeout of the {name} probe from {timeout} s to {raised} s, or let the \
                         application answer faster."
                    ),
                    &format!("{name}Probe.timeoutSeconds"),
                    json!(raised),
                )
            }
            Mistake::Overload if self.lacks_other() => {
                let text = "Raise the limit that the log names, or add replicas. With a longer timeout, requests \
                            still wait.";
                Fix::new(text).command(logs::command(&self.container))
            }
            Mistake::Overload => self.add_cpu(),
            Mistake::TooEarly if !has_error => self.allow_slow_start(probe),
            Mistake::Unrecorded if !has_error => {
                let fix = self.allow_slow_start(probe);
                let text = phrase!("Check what the {name} probe requests. {}", fix.text);
                Fix { text, ..fix }
            }
            Mistake::Status(500..) if !has_error && self.is_stopped_at_start(probe) => {
                let fix = self.allow_slow_start(probe);
                let text = phrase!("{} Otherwise its log tells what it waits for.", fix.text);
                Fix { text, ..fix }
            }
            _ => self
                .fix_for_output(has_error)
                .unwrap_or_else(|| correct_application(self.pod, &self.container, self.run, has_error)),
        }
    }

    /// Names the ports that the probe does not check. Health checks often have a port of their own.
    fn other_ports(&self, probe: &Probe) -> Option<Phrase> {
        let container = self.container.spec?;
        let mut ports = logs::logged_ports(self.pod.index, &self.container);
        ports.extend(container.ports.iter().flatten().map(|port| port.container_port));
        ports.retain(|port| Some(*port) != spec::port_number(container, probe));
        ports.sort_unstable();
        ports.dedup();
        (!ports.is_empty()).then(|| phrase!(" The path can also be on another of its ports: {}.", list(&ports)))
    }

    /// Returns whether the probe has ended a run in which the application can still have started.
    fn is_stopped_at_start(&self, probe: &Probe) -> bool {
        let time = self.container.terminated().and_then(run_time);
        self.run == Run::Ended && time.is_some_and(|time| time <= budget(probe) + START_TIME)
    }

    /// Returns the fix for an error that the command of a probe prints.
    fn fix_for_output(&self, has_error: bool) -> Option<Fix> {
        self.probe()?.exec.as_ref()?;
        let words: Vec<&str> = event_message(self.event?).split_whitespace().collect();
        let output = words.join(" ");
        logs::remedy_for_output(&self.container, &output).or_else(|| {
            let (_, printed) = output.split_once("probe failed: ")?;
            let log_tells_more = has_error || logs::fix_for_warning(self.pod, &self.container, self.run).is_some();
            let text = "Correct what the command of the probe reports. The log can tell how it came about.";
            (printed.contains(' ') && !log_tells_more).then(|| Fix::new(text).command(logs::command(&self.container)))
        })
    }

    fn set_port(&self, used: &[i32]) -> Fix {
        let name = self.kind.name();
        match used {
            [] => self.edit(phrase!("Use the number of the port in the {name} probe.")),
            [port] => self.edit(phrase!("Set the port of the {name} probe to {port}.")),
            _ => self.edit(phrase!("Set the port of the {name} probe to one of {}.", list(used))),
        }
    }

    fn allow_slow_start(&self, probe: &Probe) -> Fix {
        let startup = self.container.spec.and_then(|spec| spec.startup_probe.as_ref());
        let mut longer = startup.cloned().unwrap_or_else(|| Probe {
            period_seconds: Some(10),
            ..probe.clone()
        });
        let attempts = START_TIME.as_secs() / spec::period(&longer).as_secs().max(1);
        let attempts = i32::try_from(attempts).unwrap_or(i32::MAX);
        longer.failure_threshold = Some(attempts.max(failure_threshold(&longer).saturating_mul(2)));
        let seconds = budget(&longer).as_secs();
        let text = phrase!("If the application only starts slowly, give it {seconds} s with a startup probe.");
        let is_small = |limit: &&str| quantity::millicores(limit).is_some_and(|it| it <= SMALL_CPU_MILLICORES);
        let text = match self.container.limit("cpu").filter(is_small) {
            Some(limit) => phrase!("{text} A CPU limit above {limit} can also speed up the start."),
            None => text,
        };
        self.allow_time(text, "startupProbe", json!(longer))
    }

    fn add_cpu(&self) -> Fix {
        let workload = self.pod.workload;
        let limit = self.container.limit("cpu");
        let Some((limit, millicores)) = limit.zip(limit.and_then(quantity::millicores)) else {
            let text = "Compare the CPU use of the pods with their request. Raise it, or add replicas. If the CPU \
                        suffices, look in the log for what the requests wait for, such as a free worker.";
            return Fix::new(text).command(Verb::Top.with(&[
                "pods",
                "-n",
                &workload.resource.namespace,
                "--containers",
            ]));
        };
        let raised = format!("{}m", millicores.saturating_mul(2));
        Fix::new(phrase!(
            "Raise the CPU limit from {limit} to {raised}, or add replicas."
        ))
        .remedies(patch::limit(workload, &self.container.status.name, "cpu", &raised))
    }
}

/// Returns the fix for an application that fails its probe for a reason of its own.
pub(super) fn correct_application(
    pod: &PodContext<'_, '_>,
    container: &ContainerView<'_>,
    run: Run,
    has_error: bool,
) -> Fix {
    if has_error {
        return logs::fix_for_error(pod, container, run);
    }
    if let Some(fix) = logs::fix_for_warning(pod, container, run) {
        return fix;
    }
    let text = match pod.index.cluster.log_state(&container.reference()) {
        SourceState::Read => {
            "The log names no error. Check the configuration of the application and what it waits for.".into()
        }
        SourceState::Empty => {
            "The log is empty. Check the configuration of the application and what it waits for.".into()
        }
        unread @ SourceState::NotRead(_) => unread.note_on_log("Read the log of the container."),
    };
    Fix::new(text).command(logs::command(container))
}

fn list(ports: &[i32]) -> String {
    ports.iter().map(i32::to_string).collect::<Vec<_>>().join(", ")
}
