//! The status and the events of a pod, as the kubelet writes them.

use super::{
    container::{Container, Exit, State},
    world::{Time, timestamp},
};
use crate::{bad_commits::digest, fixes::workloads::pod_status};
use serde_json::{Value, json};

const EVENT_LIFETIME: i64 = 3600;

pub(super) fn status(container: &Container) -> Value {
    let ([last, earlier], name) = (container.exits, &container.workload.name);
    let (state, last_state) = match container.state {
        State::Running => (json!({"running": {"startedAt": timestamp(container.started)}}), last),
        State::Exited | State::Ended => (terminated(last), earlier),
        reason => (
            json!({"waiting": {"reason": format!("{reason:?}"), "message": container.message}}),
            last,
        ),
    };
    let (phase, reason) = match container.state {
        State::Ended if last.is_some_and(|exit| exit.code == 0) => ("Succeeded", "PodCompleted"),
        State::Ended => ("Failed", "PodFailed"),
        State::Running | State::Exited | State::CrashLoopBackOff => ("Running", "ContainersNotReady"),
        _ => ("Pending", "ContainersNotReady"),
    };
    let condition = |kind: &str, holds: bool, since| {
        json!({
            "type": kind, "status": if holds { "True" } else { "False" }, "lastTransitionTime": timestamp(since),
            "reason": (!holds).then_some(reason),
            "message": (!holds).then(|| format!("containers with unready status: [{name}]")),
        })
    };
    let mut status = pod_status(&container.image, container.is_ready);
    let current = &mut status["containerStatuses"][0];
    (current["name"], current["restartCount"]) = (json!(name), container.restarts.into());
    (current["state"], current["lastState"]) = (state, terminated(last_state));
    current["started"] = (container.state == State::Running).into();
    if phase != "Pending" {
        let repository = container.image.split(':').next().unwrap();
        current["imageID"] = format!("{repository}@{}", digest(&json!(container.image))).into();
        let id = digest(&json!([container.uid, container.restarts]));
        current["containerID"] = id.replace("sha256:", "containerd://").into();
    }
    if container.state != State::ContainerCreating {
        (status["podIP"], status["podIPs"]) = (json!(container.ip), json!([{"ip": container.ip}]));
    }
    (status["phase"], status["startTime"]) = (phase.into(), json!(timestamp(container.scheduled)));
    status["conditions"] = json!([
        condition("Initialized", true, container.scheduled),
        condition("Ready", container.is_ready, container.ready_changed),
        condition("ContainersReady", container.is_ready, container.ready_changed),
    ]);
    status
}

fn terminated(exit: Option<Exit>) -> Value {
    let Some(exit) = exit else { return json!({}) };
    let reason = match exit.code {
        0 => "Completed",
        137 => "OOMKilled",
        255 => "Unknown",
        _ => "Error",
    };
    let (started, finished) = (timestamp(exit.started), timestamp(exit.finished));
    json!({"terminated": {"reason": reason, "exitCode": exit.code, "startedAt": started, "finishedAt": finished}})
}

/// Returns the events that have changed since the last call.
pub(super) fn take_events(container: &mut Container, now: Time) -> Vec<Value> {
    let mut events = Vec::new();
    container.events.retain(|_, event| now - event.last < EVENT_LIFETIME);
    for ((reason, message), event) in container.events.iter_mut().filter(|(_, event)| event.is_unsent) {
        event.is_unsent = false;
        let is_warning = matches!(*reason, "Failed" | "Unhealthy") || message.starts_with("Back-off restarting");
        let suffix = digest(&json!([container.uid, message])).split_off(55);
        events.push(json!({
            "apiVersion": "v1", "kind": "Event", "metadata": {"name": format!("{}.{suffix}", container.pod)},
            "involvedObject": {
                "apiVersion": "v1", "kind": "Pod", "namespace": container.workload.namespace, "name": container.pod,
                "uid": container.uid, "fieldPath": format!("spec.containers{{{}}}", container.workload.name),
            },
            "type": if is_warning { "Warning" } else { "Normal" }, "reason": reason, "message": message,
            "count": event.count, "firstTimestamp": timestamp(event.first), "lastTimestamp": timestamp(event.last),
            "source": {"component": "kubelet", "host": container.node}, "reportingComponent": "kubelet",
        }));
    }
    events
}
