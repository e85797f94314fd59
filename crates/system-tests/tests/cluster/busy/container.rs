//! The life of a pod's only container, with the back-offs and the events of the kubelet.

use super::{
    workload::{Call, Program, REGISTRY, Reaction, Workload},
    world::{Fault, Time, World},
};
use k8s_openapi::api::core::v1::Pod;
use std::{collections::BTreeMap, sync::Arc};

const MAX_BACK_OFF: i64 = 300;
const BACK_OFF_RESET: i64 = 600;
const PROBE_PERIOD: i64 = 5;
const SCRIPT_SECONDS: i64 = 15;
/// The kubelet drops most events of an object after a burst of this size.
const EVENT_BURST: u32 = 25;

/// The variants of a waiting container are named after their reasons.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub(super) enum State {
    #[default]
    ContainerCreating,
    ErrImagePull,
    ImagePullBackOff,
    CreateContainerConfigError,
    CrashLoopBackOff,
    Running,
    Exited,
    /// Exited, and never restarts.
    Ended,
}

#[derive(Clone, Copy)]
pub(super) struct Exit {
    pub started: Time,
    pub finished: Time,
    pub code: u8,
}

#[derive(Default)]
pub(super) struct Event {
    pub count: u32,
    pub first: Time,
    pub last: Time,
    pub is_unsent: bool,
}

#[derive(Default)]
pub(super) struct Container {
    pub workload: Arc<Workload>,
    pub pod: String,
    pub uid: String,
    pub node: String,
    pub image: String,
    pub ip: String,
    pub scheduled: Time,
    pub state: State,
    /// Explains the state of a waiting container.
    pub message: String,
    pub started: Time,
    pub is_ready: bool,
    pub ready_changed: Time,
    pub restarts: u32,
    /// The latest exit comes first.
    pub exits: [Option<Exit>; 2],
    /// The key is the reason and the message.
    pub events: BTreeMap<(&'static str, String), Event>,
    pub is_deleted: bool,
    pub is_unsent: bool,
    /// The time of the next step. None while only a fault or a repair can change the state.
    due: Option<Time>,
    back_off: i64,
    /// Replicas notice the failure of their dependency at different times.
    delay: i64,
    has_lost_node: bool,
}

impl Container {
    pub(super) fn new(pod: &Pod, workload: Arc<Workload>, scheduled: Time) -> Self {
        let (spec, uid) = (pod.spec.as_ref().unwrap(), pod.metadata.uid.clone().unwrap());
        let random = hex::decode(&uid[..8]).unwrap();
        Self {
            workload,
            pod: pod.metadata.name.clone().unwrap(),
            uid,
            node: spec.node_name.clone().unwrap(),
            image: spec.containers[0].image.clone().unwrap(),
            ip: format!("10.{}.{}.{}", random[0] | 128, random[1], random[2]),
            scheduled,
            ready_changed: scheduled,
            is_unsent: true,
            due: Some(scheduled + 2 + i64::from(random[3] % 4)),
            delay: i64::from(random[3] % 12),
            ..Self::default()
        }
    }

    /// Takes all steps until `now`. An old pod thereby gets the restarts of its whole life.
    pub(super) fn advance(&mut self, world: &World, now: Time) {
        if world.is_down(&self.node, now) {
            self.has_lost_node = true;
            return self.set_ready(false, now);
        }
        if std::mem::take(&mut self.has_lost_node) && self.state == State::Running {
            self.exit(255, now);
        }
        if self.is_deleted && self.state != State::Ended {
            self.record("Killing", format!("Stopping container {}", self.workload.name), now);
            self.exit(if self.is_ready { 0 } else { 143 }, now);
        }
        while let Some(due) = self.due.take_if(|due| *due <= now) {
            self.step(world, due);
        }
        if self.state == State::Running && self.due.is_none() {
            self.step(world, now);
        }
    }

    pub(super) fn failed_call(&self, world: &World, at: Time) -> Option<&Call> {
        self.workload.call.as_ref().filter(|call| world.is_down(&call.host, at))
    }

    fn step(&mut self, world: &World, now: Time) {
        match self.state {
            State::Running => self.run(world, now),
            State::ErrImagePull => {
                let text = format!("Back-off pulling image \"{}\"", self.image);
                self.message = format!("{text}: ErrImagePull: {}", self.message);
                self.record("BackOff", text, now);
                self.record("Failed", "Error: ImagePullBackOff".into(), now);
                self.enter(State::ImagePullBackOff, Some(now + self.back_off - 8));
            }
            State::Exited if self.back_off > 0 => {
                let name = &self.workload.name;
                let pod = format!("{}_{}({})", self.pod, self.workload.namespace, self.uid);
                let time = match self.back_off {
                    seconds @ ..60 => format!("{seconds}s"),
                    seconds => format!("{}m{}s", seconds / 60, seconds % 60),
                };
                self.message = format!("back-off {time} restarting failed container={name} pod={pod}");
                let text = format!("Back-off restarting failed container {name} in pod {pod}");
                self.record("BackOff", text, now);
                self.enter(State::CrashLoopBackOff, Some(now + self.back_off));
            }
            State::Exited | State::CrashLoopBackOff => {
                self.restarts += 1;
                self.lengthen_back_off();
                let text = format!("Container image \"{}\" already present on machine", self.image);
                self.record("Pulled", text, now);
                self.start(now);
            }
            _ => self.create(world, now),
        }
    }

    fn create(&mut self, world: &World, now: Time) {
        let (image, fault) = (self.image.clone(), world.fault(&self.image, now));
        if fault == Some(Fault::SecretMissing) {
            self.message = format!("secret \"{}\" not found", self.workload.name);
            self.record("Failed", format!("Error: {}", self.message), now);
            return self.enter(State::CreateContainerConfigError, Some(now + MAX_BACK_OFF));
        }
        self.record("Pulling", format!("Pulling image \"{image}\""), now);
        let failure = format!("failed to pull and unpack image \"{image}\": failed to resolve reference \"{image}\"");
        self.message = if world.is_down(REGISTRY, now) {
            let url = image.replacen('/', "/v2/", 1).replace(':', "/manifests/");
            match self.delay % 3 {
                0 => {
                    format!("{failure}: unexpected status from HEAD request to https://{url}: 503 Service Unavailable")
                }
                _ => format!(
                    "{failure}: failed to do request: Head \"https://{url}\": dial tcp 192.0.2.7:443: i/o timeout"
                ),
            }
        } else if fault == Some(Fault::ImageMissing) {
            format!("rpc error: code = NotFound desc = {failure}: {image}: not found")
        } else {
            let text = format!("Successfully pulled image \"{image}\" in 1.4s (1.4s including waiting)");
            self.record("Pulled", text, now);
            self.back_off = 0;
            return self.start(now);
        };
        self.record(
            "Failed",
            format!("Failed to pull image \"{image}\": {}", self.message),
            now,
        );
        self.record("Failed", "Error: ErrImagePull".into(), now);
        self.lengthen_back_off();
        self.enter(State::ErrImagePull, Some(now + 12));
    }

    fn start(&mut self, now: Time) {
        self.record("Created", format!("Created container: {}", self.workload.name), now);
        self.record("Started", format!("Started container {}", self.workload.name), now);
        self.started = now;
        self.set_ready(self.workload.ip.is_none(), now);
        let seconds = if self.workload.program == Program::Script {
            SCRIPT_SECONDS
        } else {
            2
        };
        self.enter(State::Running, Some(now + seconds));
    }

    fn run(&mut self, world: &World, now: Time) {
        let (fault, listens_at) = (
            world.fault(&self.image, now),
            self.started + self.workload.start_seconds,
        );
        // A starting program notices a failure at once.
        let reacts = |reaction, delay: i64| {
            let has_failed = |at| {
                self.failed_call(world, at)
                    .is_some_and(|call| call.reaction == reaction)
            };
            has_failed(now) && (!self.is_ready || has_failed(now - delay))
        };
        let (exits, is_unready) = (
            reacts(Reaction::Exits, self.delay),
            reacts(Reaction::Unready, 3 * PROBE_PERIOD),
        );
        if fault == Some(Fault::OutOfMemory) {
            return self.exit(137, now);
        } else if fault == Some(Fault::Crash) || exits {
            return self.exit(1, now);
        } else if self.workload.program == Program::Script {
            return self.exit(0, now);
        }
        let is_listening = now >= listens_at && world.fault(&self.image, self.started) != Some(Fault::Hang);
        self.due = (now < listens_at).then_some(listens_at.min(now + PROBE_PERIOD));
        self.set_ready(
            self.workload.ip.is_none() || (is_listening && fault.is_none() && !is_unready),
            now,
        );
        if !self.is_ready && (now - self.started) % PROBE_PERIOD == 2 {
            let address = format!("{}:{}", self.ip, self.workload.port());
            let request = format!("Get \"http://{address}/ready\"");
            let error = match (is_listening, self.workload.port()) {
                (false, 8080) => format!("{request}: dial tcp {address}: connect: connection refused"),
                (false, _) => format!("dial tcp {address}: connect: connection refused"),
                _ if is_unready => "HTTP probe failed with statuscode: 503".into(),
                _ => format!("{request}: context deadline exceeded (Client.Timeout exceeded while awaiting headers)"),
            };
            self.record("Unhealthy", format!("Readiness probe failed: {error}"), now);
        }
    }

    fn exit(&mut self, code: u8, finished: Time) {
        let started = self.started.max(self.scheduled);
        self.exits = [
            Some(Exit {
                started,
                finished,
                code,
            }),
            self.exits[0],
        ];
        if finished - started > BACK_OFF_RESET {
            self.back_off = 0;
        }
        self.set_ready(false, finished);
        match self.is_deleted || self.workload.program == Program::Script {
            true => self.enter(State::Ended, None),
            false => self.enter(State::Exited, Some(finished + 1)),
        }
    }

    fn lengthen_back_off(&mut self) {
        self.back_off = (self.back_off * 2).clamp(10, MAX_BACK_OFF);
    }

    fn enter(&mut self, state: State, due: Option<Time>) {
        (self.state, self.due, self.is_unsent) = (state, due, true);
    }

    fn set_ready(&mut self, is_ready: bool, now: Time) {
        if self.is_ready != is_ready {
            (self.is_ready, self.ready_changed, self.is_unsent) = (is_ready, now, true);
        }
    }

    fn record(&mut self, reason: &'static str, message: String, now: Time) {
        let event = self.events.entry((reason, message)).or_default();
        event.count += 1;
        if event.count == 1 {
            event.first = now;
        }
        if event.count <= EVENT_BURST || now - event.last >= MAX_BACK_OFF {
            (event.last, event.is_unsent) = (now, true);
        }
    }
}
