//! The life of a pod with one container, with the back-offs and messages of the kubelet.

use super::{
    behavior::{Behavior, Crash, Sidecar},
    nodes::Nodes,
    objects::text,
};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

pub(super) const PODS: &str = "/api/v1/pods";

const SECOND: SignedDuration = SignedDuration::from_secs(1);
const SHUTDOWN_TIME: SignedDuration = SignedDuration::from_secs(2);
const GRACE_SECONDS: i64 = 30;
/// The default toleration for a node that does not respond.
const EVICTION_DELAY: SignedDuration = SignedDuration::from_mins(5);
/// A run of this length resets the back-off.
const STABLE_TIME: SignedDuration = SignedDuration::from_mins(10);
const PROBE_SECONDS: i64 = 10;

#[derive(Clone, PartialEq)]
pub(super) struct Pod {
    pub name: String,
    pub hash: String,
    /// Empty until the pod is scheduled.
    pub node: String,
    pub is_ready: bool,
    pub deleted_at: Option<Timestamp>,
    /// The seconds for which the container ran between its last two crashes in a row.
    pub looping_run: i64,
    /// The first line that the last crash has logged, until the pod is ready again.
    pub error: Option<String>,
    scheduled_at: Timestamp,
    ready_changed_at: Timestamp,
    state: State,
    /// The time at which the pod has entered its state.
    since: Timestamp,
    restarts: u32,
    /// The failed pulls or runs in a row.
    failures: u32,
    /// The state `terminated` of the previous run.
    last_run: Option<Value>,
    sidecar: Option<Sidecar>,
}

#[derive(Clone, PartialEq)]
enum State {
    Unscheduled(String),
    Creating,
    PullFailed(String),
    PullBackOff(String),
    Running,
    Terminated(Value),
    CrashBackOff,
}

/// The things that decide what a pod does next.
pub(super) struct Surroundings<'a> {
    pub spec: &'a Value,
    pub behaviors: Vec<&'a Behavior>,
    pub startup: SignedDuration,
    pub preferred_nodes: &'a [String],
    pub now: Timestamp,
}

/// The things that a pod leaves behind in one second.
#[derive(Default)]
pub(super) struct Traces {
    /// The reason and the message of a warning.
    pub event: Option<(&'static str, String)>,
    pub lines: Vec<String>,
}

impl Pod {
    pub(super) fn new(name: String, hash: String, now: Timestamp) -> Self {
        Self {
            name,
            hash,
            node: String::new(),
            is_ready: false,
            deleted_at: None,
            scheduled_at: now,
            ready_changed_at: now,
            state: State::Unscheduled(String::new()),
            since: now,
            restarts: 0,
            failures: 0,
            last_run: None,
            looping_run: 0,
            error: None,
            sidecar: None,
        }
    }

    /// Returns whether the pod has left the cluster.
    pub(super) fn is_gone(&self, nodes: &Nodes, now: Timestamp) -> bool {
        let has_stopped = self.deleted_at.is_some_and(|time| now >= time + SHUTDOWN_TIME) && !nodes.is_down(&self.node);
        has_stopped || !(self.node.is_empty() || nodes.exists(&self.node))
    }

    pub(super) fn advance(&mut self, around: &Surroundings<'_>, nodes: &mut Nodes) -> Traces {
        let (now, mut traces) = (around.now, Traces::default());
        if self.node.is_empty() {
            self.sidecar = around.behaviors.iter().rev().find_map(|behavior| match behavior {
                Behavior::Inject(sidecar) => Some(sidecar.clone()),
                _ => None,
            });
        }
        let down_since = nodes.down_since(&self.node);
        if down_since.is_some_and(|since| now >= since + EVICTION_DELAY) {
            self.deleted_at.get_or_insert(now);
        }
        let is_managed = down_since.is_none() && self.deleted_at.is_none();
        if is_managed && let Some(state) = self.next_state(around, nodes, &mut traces) {
            (self.state, self.since) = (state, now);
        }
        let age = now.duration_since(self.since);
        let has_started = is_managed && self.state == State::Running && age >= around.startup;
        let probe_error = around.behaviors.iter().rev().find_map(|behavior| match behavior {
            Behavior::Unready { message } => {
                Some(message.as_deref().unwrap_or("HTTP probe failed with statuscode: 503"))
            }
            _ => None,
        });
        let is_ready = has_started && probe_error.is_none() && self.sidecar.as_ref().is_none_or(|it| !it.crashes);
        if let Some(error) = probe_error
            && has_started
            && age.as_secs() % PROBE_SECONDS == 0
        {
            traces.event = Some(("Unhealthy", format!("Readiness probe failed: {error}")));
        }
        if is_ready {
            self.error = None;
        }
        if is_ready != self.is_ready {
            (self.is_ready, self.ready_changed_at) = (is_ready, now);
        }
        traces
    }

    fn next_state(&mut self, around: &Surroundings<'_>, nodes: &mut Nodes, traces: &mut Traces) -> Option<State> {
        let (age, container) = (around.now.duration_since(self.since), &around.spec["containers"][0]);
        let image = text(&container["image"]);
        match self.state.clone() {
            State::Unscheduled(earlier) if !earlier.is_empty() && !nodes.retries_pods() => None,
            State::Unscheduled(earlier) => match nodes.schedule(around.spec, around.preferred_nodes) {
                Ok(node) => {
                    (self.node, self.scheduled_at) = (node, around.now);
                    Some(State::Creating)
                }
                Err(message) if message == earlier => None,
                Err(message) => {
                    traces.event = Some(("FailedScheduling", message.clone()));
                    Some(State::Unscheduled(message))
                }
            },
            State::Creating => Some(self.pull(image, around, traces)),
            State::PullFailed(error) if age >= back_off(1) => {
                traces.event = Some(("BackOff", format!("Back-off pulling image \"{image}\"")));
                Some(State::PullBackOff(error))
            }
            State::PullBackOff(_) if age + back_off(1) >= back_off(self.failures) => {
                Some(self.pull(image, around, traces))
            }
            State::Running => {
                let crash = around.behaviors.iter().rev().find_map(|behavior| match behavior {
                    Behavior::Crash(crash) => Some(crash),
                    _ => None,
                });
                let Crash {
                    lines,
                    exit,
                    reason,
                    probe,
                    ..
                } = crash.filter(|crash| age >= crash.after)?;
                traces.lines.clone_from(lines);
                self.error = lines.first().cloned();
                traces.event = probe
                    .as_ref()
                    .map(|error| ("Unhealthy", format!("Liveness probe failed: {error}")));
                self.failures = if age >= STABLE_TIME { 1 } else { self.failures + 1 };
                self.looping_run = if self.failures > 1 { age.as_secs() } else { 0 };
                let run =
                    json!({"exitCode": exit, "reason": reason, "startedAt": self.since, "finishedAt": around.now});
                // The kubelet starts a container that it has stopped before it reports the end.
                if probe.is_some() && self.failures == 1 {
                    self.last_run = Some(run);
                    return Some(self.restart());
                }
                Some(State::Terminated(run))
            }
            State::Terminated(run) => {
                self.last_run = Some(run);
                // The first restart has no back-off.
                if self.failures == 1 {
                    return Some(self.restart());
                }
                let message = format!("Back-off restarting failed container {}", text(&container["name"]));
                traces.event = Some(("BackOff", format!("{message} in pod {}", self.name)));
                Some(State::CrashBackOff)
            }
            State::CrashBackOff if age + SECOND >= back_off(self.failures - 1) => Some(self.restart()),
            _ => None,
        }
    }

    fn restart(&mut self) -> State {
        self.restarts += 1;
        State::Running
    }

    fn pull(&mut self, image: &str, around: &Surroundings<'_>, traces: &mut Traces) -> State {
        let error = around.behaviors.iter().rev().find_map(|behavior| match behavior {
            Behavior::FailPull { message } => Some(message.clone().unwrap_or_else(|| format!("{image}: not found"))),
            _ => None,
        });
        let Some(error) = error else {
            self.failures = 0;
            return State::Running;
        };
        self.failures += 1;
        let error =
            format!("failed to pull and unpack image \"{image}\": failed to resolve reference \"{image}\": {error}");
        traces.event = Some(("Failed", format!("Failed to pull image \"{image}\": {error}")));
        State::PullFailed(error)
    }

    /// Returns the pod as an object, without its namespace and owner.
    pub(super) fn manifest(&self, template: &Value) -> Value {
        let mut pod = template.clone();
        (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
        pod["metadata"]["name"] = json!(self.name);
        if let Some(time) = self.deleted_at {
            pod["metadata"]["deletionTimestamp"] = json!(time + SignedDuration::from_secs(GRACE_SECONDS));
            pod["metadata"]["deletionGracePeriodSeconds"] = json!(GRACE_SECONDS);
        }
        if !self.node.is_empty() {
            pod["spec"]["nodeName"] = json!(self.node);
        }
        pod["status"] = self.status(&template["spec"]["containers"][0]);
        if let Some(sidecar) = &self.sidecar {
            self.add_sidecar(sidecar, &mut pod);
        }
        pod
    }

    fn add_sidecar(&self, Sidecar { image, crashes }: &Sidecar, pod: &mut Value) {
        let container = json!({"name": "proxy", "image": image});
        pod["spec"]["containers"].as_array_mut().unwrap().push(container);
        let mut status = json!({
            "name": "proxy", "image": image, "imageID": "", "ready": !crashes, "restartCount": 0,
            "state": {"running": {"startedAt": self.since}},
        });
        if *crashes && self.state == State::Running {
            let run = json!({"exitCode": 1, "reason": "Error", "startedAt": self.since, "finishedAt": self.since});
            (status["restartCount"], status["lastState"]) = (json!(2), json!({ "terminated": run }));
            status["state"] = json!({"waiting": {"reason": "CrashLoopBackOff"}});
        }
        if let Some(statuses) = pod["status"].get_mut("containerStatuses").and_then(Value::as_array_mut) {
            statuses.push(status);
        }
    }

    fn status(&self, container: &Value) -> Value {
        let (name, image) = (text(&container["name"]), text(&container["image"]));
        let waiting = |reason: &str, message: &str| json!({"waiting": {"reason": reason, "message": message}});
        let (phase, state) = match &self.state {
            State::Unscheduled(message) => {
                return json!({"phase": "Pending", "conditions": [{
                    "type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message,
                    "lastTransitionTime": self.scheduled_at,
                }]});
            }
            State::Creating => ("Pending", waiting("ContainerCreating", "")),
            State::PullFailed(error) => ("Pending", waiting("ErrImagePull", error)),
            State::PullBackOff(error) => {
                let message = format!("Back-off pulling image \"{image}\": ErrImagePull: {error}");
                ("Pending", waiting("ImagePullBackOff", &message))
            }
            State::Running => ("Running", json!({"running": {"startedAt": self.since}})),
            State::Terminated(run) => ("Running", json!({ "terminated": run })),
            State::CrashBackOff => {
                let seconds = back_off(self.failures - 1).as_secs();
                let message = format!(
                    "back-off {seconds}s restarting failed container={name} pod={}",
                    self.name
                );
                ("Running", waiting("CrashLoopBackOff", &message))
            }
        };
        let ready = if self.is_ready { "True" } else { "False" };
        let conditions = [
            ("PodScheduled", "True", self.scheduled_at),
            ("Initialized", "True", self.scheduled_at),
            ("ContainersReady", ready, self.ready_changed_at),
            ("Ready", ready, self.ready_changed_at),
        ];
        let conditions =
            conditions.map(|(kind, is, time)| json!({"type": kind, "status": is, "lastTransitionTime": time}));
        json!({
            "phase": phase, "startTime": self.scheduled_at, "conditions": conditions,
            "containerStatuses": [{
                "name": name, "image": image, "imageID": "", "ready": self.is_ready, "restartCount": self.restarts,
                "started": self.state == State::Running, "state": state,
                "lastState": self.last_run.as_ref().map_or(json!({}), |run| json!({ "terminated": run })),
            }],
        })
    }
}

/// Returns the pause after a number of failures: 10 seconds at first, and at most five minutes.
fn back_off(failures: u32) -> SignedDuration {
    SignedDuration::from_secs((5 << failures.min(6)).min(300))
}
