//! Property: a workload that lacks replicas is never healthy, and gets a finding in time.

use crate::{NOW, diagnose};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cluster, Finding};
use proptest::{collection::vec, option, prelude::*, sample::select};
use serde_json::{Value, json};

/// The ages of generated problems in minutes. The last one is beyond every limit.
const AGES: &[i64] = &[0, 1, 3, 10, 40, OLD];
const OLD: i64 = 180;
const KINDS: &[&str] = &["Deployment", "StatefulSet", "DaemonSet", "Rollout"];
const WAITING_REASONS: &[&str] = &[
    "ContainerCreating",
    "CrashLoopBackOff",
    "CreateContainerConfigError",
    "ErrImagePull",
    "ReasonOfNextRelease",
];
const FAILURE_REASONS: &[&str] = &["Evicted", "OutOfcpu", "SysctlForbidden", "Terminated"];
const EVENT_REASONS: &[&str] = &[
    "FailedCreatePodSandBox",
    "FailedMount",
    "FailedPrepareDynamicResources",
    "FailedScheduling",
    "Nominated",
    "Pulling",
    "TriggeredScaleUp",
    "Unhealthy",
];
const MESSAGES: &[&str] = &[
    "",
    "a message that no rule knows",
    "0/3 nodes are available: 3 Insufficient cpu.",
    "0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims.",
    "failed to sync secret cache: timed out waiting for the condition",
    "Startup probe failed: connection refused",
];
/// The node `gone` is not among the objects.
const NODES: &[&str] = &["ready", "dead", "removed", "gone"];

#[derive(Clone, Debug)]
enum State {
    Ready,
    Unscheduled,
    Gated,
    Waiting(&'static str),
    Unready,
    Failed(&'static str),
    Terminating,
}

#[derive(Clone, Debug)]
struct Pod {
    state: State,
    node: &'static str,
    message: &'static str,
    /// The reason of an event that is still repeated.
    event: Option<&'static str>,
}

#[derive(Clone, Debug)]
struct Workload {
    kind: &'static str,
    desired: usize,
    pods: Vec<Pod>,
    age: i64,
}

fn any_workload() -> impl Strategy<Value = Workload> {
    let state = prop_oneof![
        3 => Just(State::Ready),
        1 => select(vec![State::Unscheduled, State::Gated, State::Unready, State::Terminating]),
        1 => select(vec![State::Unscheduled, State::Unready]),
        1 => select(WAITING_REASONS).prop_map(State::Waiting),
        1 => select(FAILURE_REASONS).prop_map(State::Failed),
    ];
    let pod = (
        state,
        select(NODES),
        select(MESSAGES),
        option::of(select(EVENT_REASONS)),
    );
    let pod = pod.prop_map(|(state, node, message, event)| Pod {
        state,
        node,
        message,
        event,
    });
    let workload = (select(KINDS), 1..3_usize, vec(pod, 0..4), select(AGES));
    workload.prop_map(|(kind, desired, pods, age)| Workload {
        kind,
        desired,
        pods,
        age,
    })
}

fn minutes_ago(minutes: i64) -> String {
    (NOW.parse::<Timestamp>().unwrap() - SignedDuration::from_mins(minutes)).to_string()
}

fn owned_by(api_version: &str, kind: &str, name: &str) -> Value {
    json!([{"apiVersion": api_version, "kind": kind, "name": name, "uid": "a", "controller": true}])
}

impl Workload {
    fn ready(&self) -> usize {
        self.pods.iter().filter(|pod| matches!(pod.state, State::Ready)).count()
    }

    fn add_to(&self, cluster: &mut Cluster, name: &str) {
        let mut add = |kind: &str, object: Value| assert!(cluster.add(kind, vec![object]).unwrap());
        let since = minutes_ago(self.age);
        let (desired, ready) = (self.desired, self.ready());
        let mut object = json!({
            "metadata": {"name": name, "namespace": "shop", "creationTimestamp": since},
            "spec": {"replicas": desired, "template": {"spec": {"containers": [{"name": "app"}]}}},
            "status": {"readyReplicas": ready, "desiredNumberScheduled": desired, "numberReady": ready},
        });
        if self.kind != "Rollout" {
            add(self.kind, object.clone());
        }
        let mut owner = owned_by("apps/v1", self.kind, name);
        if matches!(self.kind, "Deployment" | "Rollout") {
            let api_version = if self.kind == "Rollout" {
                "argoproj.io/v1alpha1"
            } else {
                "apps/v1"
            };
            object["metadata"]["ownerReferences"] = owned_by(api_version, self.kind, name);
            add("ReplicaSet", object);
            owner = owned_by("apps/v1", "ReplicaSet", name);
        }
        for (number, pod) in self.pods.iter().enumerate() {
            let pod_name = format!("{name}-{number}");
            add("Pod", pod.object(&pod_name, &owner, &since));
            if let Some(reason) = pod.event {
                let event = json!({
                    "metadata": {"name": pod_name, "namespace": "shop"},
                    "involvedObject": {"kind": "Pod", "namespace": "shop", "name": pod_name},
                    "type": "Warning", "reason": reason, "message": pod.message,
                    "firstTimestamp": since, "lastTimestamp": NOW,
                });
                add("Event", event);
            }
        }
    }
}

impl Pod {
    fn object(&self, name: &str, owner: &Value, since: &str) -> Value {
        let condition = |type_: &str, is_true: bool, reason: &str| {
            let status = if is_true { "True" } else { "False" };
            json!([{"type": type_, "status": status, "reason": reason, "message": self.message, "lastTransitionTime": since}])
        };
        let started = |phase: &str, is_ready: bool, state: Value| {
            let containers = json!([{"name": "app", "ready": is_ready, "state": state}]);
            json!({"phase": phase, "conditions": condition("Ready", is_ready, ""), "containerStatuses": containers})
        };
        let unscheduled = |reason| json!({"phase": "Pending", "conditions": condition("PodScheduled", false, reason)});
        let running = json!({"running": {"startedAt": since}});
        let status = match self.state {
            State::Ready => started("Running", true, running),
            State::Unready | State::Terminating => started("Running", false, running),
            State::Unscheduled => unscheduled("Unschedulable"),
            State::Gated => unscheduled("SchedulingGated"),
            State::Waiting(reason) => started(
                "Pending",
                false,
                json!({"waiting": {"reason": reason, "message": self.message}}),
            ),
            State::Failed(reason) => json!({"phase": "Failed", "reason": reason, "message": self.message}),
        };
        let node = (!matches!(self.state, State::Unscheduled | State::Gated)).then_some(self.node);
        let deleted = matches!(self.state, State::Terminating).then_some(since);
        json!({
            "metadata": {
                "name": name, "namespace": "shop", "ownerReferences": owner,
                "creationTimestamp": since, "deletionTimestamp": deleted,
            },
            "spec": {"nodeName": node, "containers": [{"name": "app"}]},
            "status": status,
        })
    }
}

fn nodes(age: i64) -> Vec<Value> {
    let node = |name: &str, status: &str, taints: Value| {
        let ready = json!({"type": "Ready", "status": status, "lastTransitionTime": minutes_ago(age)});
        json!({"metadata": {"name": name}, "spec": {"taints": taints}, "status": {"conditions": [ready]}})
    };
    let removal = json!([{"key": "karpenter.sh/disrupted", "effect": "NoSchedule"}]);
    vec![
        node("ready", "True", json!([])),
        node("dead", "Unknown", json!([])),
        node("removed", "Unknown", removal),
    ]
}

fn covers(findings: &[Finding], name: &str) -> bool {
    let relevant = findings.iter().filter(|finding| finding.is_relevant());
    let mut resources = relevant.flat_map(|finding| finding.affected.iter().chain([&finding.resource]));
    resources.any(|resource| resource.name == name)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 1024, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn missing_replicas_are_never_silent(
        workloads in vec(any_workload(), 1..4),
        node_age in option::of(select(AGES)),
        time_is_lower_limit: bool,
    ) {
        let mut cluster = Cluster { time_is_lower_limit, ..Cluster::default() };
        if let Some(age) = node_age {
            cluster.add("Node", nodes(age)).unwrap();
        }
        let name = |number| format!("app{number}");
        for (number, workload) in workloads.iter().enumerate() {
            workload.add_to(&mut cluster, &name(number));
        }
        let diagnosis = diagnose(&cluster, NOW.parse().unwrap());

        let complete = workloads.iter().filter(|workload| workload.ready() >= workload.desired);
        prop_assert!(diagnosis.healthy_workloads <= complete.count());
        for (number, workload) in workloads.iter().enumerate() {
            let name = name(number);
            let waits = covers(&diagnosis.unsettled, &name) || diagnosis.starting.iter().any(|other| other.name == name);
            let is_accounted_for = covers(&diagnosis.findings, &name) || (waits && workload.age < OLD);
            prop_assert!(workload.ready() >= workload.desired || is_accounted_for, "{name}: {diagnosis:#?}");
        }
    }
}
