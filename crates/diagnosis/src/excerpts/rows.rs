//! Explains the state in a row of a table.

use jiff::SignedDuration;
use opsdeck_api::WorkloadKind;

use super::table::{HELM_RELEASE, Row, UNKNOWN_KIND, ratio};
use crate::{
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom},
    report::Finding,
};

/// A younger object that only waits is still starting.
const START_TIME: SignedDuration = SignedDuration::from_mins(1);
const MIN_RESTARTS: u32 = 3;
/// Columns with a condition that is False after a failure.
const CONDITIONS: [&str; 7] = [
    "READY",
    "AVAILABLE",
    "HEALTHY",
    "SYNCED",
    "PROGRAMMED",
    "ACCEPTED",
    "INSTALLED",
];
/// Last words of the columns that name a state.
const STATE_COLUMNS: [&str; 5] = ["STATUS", "STATE", "PHASE", "HEALTH", "SYNC"];
/// Parts of the states of any kind that tell a failure.
#[rustfmt::skip]
const FAILURES: &[&str] = &[
    "backoff", "crash", "degraded", "error", "fail", "invalid", "missing", "not ready", "notready", "unavailable",
    "unhealthy",
];

/// Parts of the column STATUS, with their cause and meaning. The first match counts.
#[rustfmt::skip]
const STATUSES: &[(&str, Cause, &str)] = &[
    ("InvalidImageName", Cause::InvalidImageName, "The name of an image is invalid."),
    ("Image", Cause::ImagePullFailed, "An image cannot be pulled. Check its name, the login and the registry."),
    ("OOMKilled", Cause::OutOfMemory, "A container was killed, because it ran out of memory."),
    ("ConfigError", Cause::ContainerStartFailed, "A Secret, ConfigMap or key is missing, or a setting is invalid."),
    ("ContainerError", Cause::ContainerStartFailed, "The runtime cannot start a container."),
    ("StartError", Cause::ContainerStartFailed, "The runtime cannot start a container."),
    ("Init:CrashLoop", Cause::InitContainerFailed, "An init container fails again and again. Its log tells why."),
    ("Init:Error", Cause::InitContainerFailed, "An init container has failed. Its log tells why."),
    ("Init", Cause::UnknownCause, "The pod waits for its init containers, or for a volume or image."),
    ("CrashLoop", Cause::ApplicationCrash, "A container ends again and again. Its previous log tells why."),
    ("Error", Cause::PodFailed, "A container has ended with an error. Its log tells why."),
    ("Evicted", Cause::Evicted, "The node has evicted the pod, usually for lack of memory or disk space."),
    ("Pending", Cause::UnknownCause, "The pod has not started. Usually no node fits it, or a claim has no volume."),
    ("Creating", Cause::UnknownCause, "The pod waits for a volume, an image or its network."),
    ("Terminating", Cause::UnknownCause, "The pod is being deleted. A finalizer or a lost node can delay this."),
    ("Unknown", Cause::UnknownCause, "The node does not report the state."),
    ("Running", Cause::UnknownCause, "A container is not ready. It still starts, or fails its readiness probe."),
    ("SchedulingDisabled", Cause::NodeCordoned, "The node is cordoned, and gets no new pods."),
];

/// The result for a row.
#[derive(Debug)]
pub enum RowState {
    Fine,
    Starting,
    Failing(Box<Finding>),
}

struct Problem {
    title: String,
    cause: Cause,
    detail: &'static str,
    /// True for a state that each new object passes through.
    is_waiting: bool,
}

impl Problem {
    fn new(title: impl Into<String>, cause: Cause, detail: &'static str) -> Self {
        Self {
            title: title.into(),
            cause,
            detail,
            is_waiting: false,
        }
    }

    fn waiting(self, is_waiting: bool) -> Self {
        Self { is_waiting, ..self }
    }
}

impl Row {
    /// Judges the row. Without an age, a state counts as lasting.
    pub fn state(&self, age: Option<SignedDuration>) -> RowState {
        let status = self.cell("STATUS").unwrap_or_default();
        let problem = match &*self.resource.kind {
            "Pod" => self.of_pod(status),
            "Node" => of_node(status),
            "PersistentVolumeClaim" => matches!(status, "Pending" | "Lost").then(|| {
                Problem::new(status, Cause::VolumePending, "The claim has no volume.").waiting(status == "Pending")
            }),
            "HorizontalPodAutoscaler" => self.of_autoscaler(),
            HELM_RELEASE if self.cell("CHART").is_some() => of_release(status),
            kind => match WorkloadKind::of(kind) {
                Some(WorkloadKind::Job) => (status == "Failed")
                    .then(|| Problem::new(status, Cause::JobFailed, "The logs of its pods tell why.")),
                // Its Deployment has the same numbers.
                Some(WorkloadKind::ReplicaSet) => None,
                _ => self.of_any_kind().or_else(|| self.of_replicas()),
            },
        };
        match problem {
            None => RowState::Fine,
            Some(problem) if problem.is_waiting && age.is_some_and(|age| age < START_TIME) => RowState::Starting,
            Some(problem) => RowState::Failing(Box::new(self.finding(&problem))),
        }
    }

    fn of_pod(&self, status: &str) -> Option<Problem> {
        let (ready, desired) = ratio(self.cell("READY")?)?;
        if status == "Running" && self.cell("RESTARTS").is_some_and(keeps_restarting) {
            return Some(Problem::new(
                "restarts",
                Cause::ApplicationCrash,
                "A container ends again and again.",
            ));
        }
        if matches!(status, "Completed" | "Succeeded") || (status == "Running" && ready >= desired) {
            return None;
        }
        let (cause, detail) = meaning(status);
        let is_waiting = cause == Cause::UnknownCause && status != "Terminating";
        Some(Problem::new(format!("{status}, {ready} of {desired} ready"), cause, detail).waiting(is_waiting))
    }

    fn of_replicas(&self) -> Option<Problem> {
        let number = |column: &str| self.cell(column)?.parse::<u32>().ok();
        let in_two_columns = || number("READY").zip(number("DESIRED").or(number("INSTANCES")));
        let (ready, desired) = ratio(self.cell("READY")?).or_else(in_two_columns)?;
        let (title, detail) = (
            format!("{ready} of {desired} ready"),
            "Fewer replicas are ready than desired.",
        );
        (ready < desired).then(|| Problem::new(title, Cause::UnknownCause, detail).waiting(true))
    }

    fn of_autoscaler(&self) -> Option<Problem> {
        let targets = self.cell("TARGETS")?;
        // Only an external metric, which has no percentage, scales a workload to zero.
        let is_idle = self.cell("REPLICAS") == Some("0") && !targets.contains('%');
        if targets.contains("<unknown>") && !is_idle {
            let (cause, detail) = (Cause::AutoscalerMetricsUnavailable, "The value of a metric is unknown.");
            return Some(Problem::new(cause.title(), cause, detail).waiting(true));
        }
        let is_above = |target: &str| ratio(&target.replace(['%', ','], "")).is_some_and(|(now, goal)| now > goal);
        let is_at_maximum =
            self.cell("REPLICAS")? == self.cell("MAXPODS")? && self.cell("MINPODS") != self.cell("MAXPODS");
        let (cause, detail) = (
            Cause::AutoscalerAtMaximum,
            "It runs maxReplicas, and a metric is above its target.",
        );
        (is_at_maximum && targets.split(' ').any(is_above)).then(|| Problem::new(cause.title(), cause, detail))
    }

    fn of_any_kind(&self) -> Option<Problem> {
        // A reason can follow, as in `False (ServiceNotFound)`.
        let first_word = |column: &str| self.cell(column)?.split(' ').next();
        let is = |column: &str, value: &str| first_word(column).is_some_and(|word| word.eq_ignore_ascii_case(value));
        if is("SUSPENDED", "True") {
            return None;
        }
        if let Some(column) = CONDITIONS.iter().find(|column| is(column, "False")) {
            let title = format!("not {}", column.to_lowercase());
            return Some(
                Problem::new(title, Cause::ResourceNotReady, "Its controller reports this state.").waiting(true),
            );
        }
        let failed = |state: &str| Problem::new(state, Cause::ResourceFailed, "Its controller reports a failure.");
        if is("DEGRADED", "True") {
            return Some(failed("Degraded"));
        }
        // Beside READY, the column STATUS has a message, which can contain any word.
        if is("READY", "True") {
            return None;
        }
        let is_state = |column: &str| STATE_COLUMNS.iter().any(|end| column.ends_with(end));
        let mut states = self.cells.iter().filter(|(column, _)| is_state(column));
        states.find_map(|(_, state)| {
            let lower = state.to_lowercase();
            if lower == "red" || FAILURES.iter().any(|word| lower.contains(word)) {
                return Some(failed(state));
            }
            let pending = || Problem::new(state, Cause::ResourceNotReady, "Its controller reports this state.");
            (lower == "pending").then(|| pending().waiting(true))
        })
    }

    fn finding(&self, problem: &Problem) -> Finding {
        let resource = &self.resource;
        let mut fix = Fix::new(match problem.cause {
            Cause::HelmReleasePending => {
                "If no Helm command still runs, return to the last deployed revision with helm rollback."
            }
            Cause::HelmReleaseFailed => "Read the reason with helm history.",
            _ => "Look at its state and events.",
        });
        let is_name = |name: &str| name.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c));
        let is_object = resource.kind != UNKNOWN_KIND && self.cell("CHART").is_none();
        if is_object && is_name(&resource.kind) && is_name(&resource.name) && is_name(&resource.namespace) {
            fix = fix.describe(resource);
        }
        let cells = self
            .cells
            .iter()
            .filter(|(column, text)| column != "LABELS" && !text.is_empty());
        let texts: Vec<_> = cells.map(|(_, text)| text.as_str()).collect();
        let evidence = Evidence::status(resource.clone(), texts.join("  ")).named("table");
        let symptom = Symptom::new(problem.cause, resource.clone(), Severity::Medium, problem.detail);
        Finding::of_excerpt(symptom.titled(&problem.title).evidence([evidence]).fix(fix))
    }
}

fn meaning(status: &str) -> (Cause, &'static str) {
    let known = STATUSES.iter().find(|(part, ..)| status.contains(part));
    known.map_or((Cause::UnknownCause, "The pod does not run."), |&(_, cause, text)| {
        (cause, text)
    })
}

fn of_node(status: &str) -> Option<Problem> {
    if status.starts_with("NotReady") {
        let detail = "The kubelet does not respond, or reports a fault of the runtime or the network.";
        return Some(Problem::new(status, Cause::UnknownCause, detail).waiting(true));
    }
    let (cause, detail) = meaning(status);
    (status == "Unknown" || status.starts_with("Ready,")).then(|| Problem::new(status, cause, detail))
}

fn of_release(status: &str) -> Option<Problem> {
    if status.starts_with("pending-") {
        let detail = "Helm has begun this operation and has not finished it. It refuses another until then.";
        return Some(Problem::new(status, Cause::HelmReleasePending, detail));
    }
    (status == "failed").then(|| {
        Problem::new(
            status,
            Cause::HelmReleaseFailed,
            "The last operation of Helm has failed.",
        )
    })
}

/// Recognizes `12 (40s ago)`. A crashing container waits up to five minutes for its next start, and
/// kubectl prints seconds for ages below ten minutes.
fn keeps_restarting(restarts: &str) -> bool {
    restarts.split_once(" (").is_some_and(|(count, age)| {
        age.ends_with("s ago)") && count.parse().is_ok_and(|count: u32| count >= MIN_RESTARTS)
    })
}

/// Returns a finding if a described node runs as many pods as it allows.
pub fn diagnose_pod_count(node: &str, pods: i32, allowed: i32) -> Option<Finding> {
    if allowed == 0 || pods < allowed {
        return None;
    }
    let resource = ResourceRef::new("Node", "", node);
    let detail = format!("The node is full: it runs {pods} of {allowed} pods, and takes no further one.");
    let evidence = Evidence::status(resource.clone(), format!("Non-terminated Pods: ({pods} in total)"));
    let fix = Fix::new("Add a node, move pods away, or raise maxPods of the kubelet if the node has enough addresses.");
    let symptom = Symptom::new(Cause::TooManyPods, resource, Severity::Medium, detail).titled("no room for more pods");
    Some(Finding::of_excerpt(
        symptom.evidence([evidence.named("description")]).fix(fix),
    ))
}
