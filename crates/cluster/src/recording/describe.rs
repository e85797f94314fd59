//! Converts the output of `kubectl describe` to objects and events.
//!
//! The format is defined in `pkg/describe/describe.go` of <https://github.com/kubernetes/kubectl>.

pub(super) mod events;
mod field;
mod indentation;
pub(super) mod other;
mod pod;

use self::{
    events::{Event, duration},
    field::{Field, time},
};
use jiff::Timestamp;
use opsdeck_diagnosis::{Finding, diagnose_pod_count};
use opsdeck_remediation::WorkloadKind;
use serde_json::{Value, json};

/// A field that only one kind has, with the apiVersion and the kind. The first match counts.
const KINDS: &[(&str, &str, &str)] = &[
    ("Unschedulable", "v1", "Node"),
    workload_with("StrategyType", WorkloadKind::Deployment),
    workload_with("Update Strategy", WorkloadKind::StatefulSet),
    workload_with("Desired Number of Nodes Scheduled", WorkloadKind::DaemonSet),
    workload_with("Pods Status", WorkloadKind::ReplicaSet),
    workload_with("Pods Statuses", WorkloadKind::Job),
    // Without indentation, a workload has this field too.
    ("Containers", "v1", "Pod"),
];

const fn workload_with(field: &str, kind: WorkloadKind) -> (&str, &str, &str) {
    (field, kind.api_version(), kind.name())
}

/// The description of one object.
pub(super) struct Description {
    api_version: &'static str,
    pub kind: &'static str,
    /// The namespace in the command. Most versions of kubectl do not print that of a DaemonSet.
    selected_namespace: String,
    lines: Vec<String>,
}

/// Returns whether the lines begin with a description of any kind.
pub(super) fn is_start(lines: &[String]) -> bool {
    let has_key = |line: &String, keys: &[&str]| keys.iter().any(|key| line.trim_start().starts_with(key));
    let [name, rest @ ..] = lines else { return false };
    let is_next = |next: &String| has_key(next, &["Namespace:", "Roles:", "Labels:", "Selector:"]);
    has_key(name, &["Name:"]) && rest.iter().find(|line| !line.trim().is_empty()).is_some_and(is_next)
}

/// Returns the number of lines of the description at the start of a text. Other text can follow.
pub(super) fn length(lines: &[String]) -> usize {
    let is_last_field = |line: &str| {
        ["Events:", "Tolerations:"]
            .iter()
            .any(|key| line.trim_start().starts_with(key))
    };
    let is_event = |line: &str| super::event_rows::parse(line, "").is_some_and(|(object, _)| object.is_none());
    let Some(last) = lines.iter().rposition(|line| is_last_field(line) || is_event(line)) else {
        return lines.len();
    };
    if lines[last].split_whitespace().eq(["Events:", "<none>"]) {
        return last + 1;
    }
    (last..lines.len())
        .find(|index| lines[*index].trim().is_empty())
        .unwrap_or(lines.len())
}

impl Description {
    /// Returns None for other kinds, and for a text that ends before the state of its object.
    pub(super) fn new(lines: &[String], selected_namespace: Option<&str>) -> Option<Self> {
        let lines = lines.iter().filter(|line| !line.trim().is_empty());
        let mut lines: Vec<_> = lines.map(|line| line.replace('\t', "  ")).collect();
        indentation::repair(&mut lines);
        let root = Field {
            line: "",
            below: &lines,
        };
        let &(_, api_version, kind) = KINDS.iter().find(|(key, ..)| root.has(key))?;
        let has_state = match kind {
            "Pod" => root.text("Status").is_some_and(|phase| phase != "Running") || pod::is_ready(root).is_some(),
            "Node" => conditions(root.get("Conditions"))
                .iter()
                .any(|row| row["type"] == "Ready"),
            _ => match WorkloadKind::of(kind) {
                Some(WorkloadKind::DaemonSet) => root.has("Number of Nodes Scheduled with Available Pods"),
                Some(WorkloadKind::StatefulSet) => root.has("Pods Status"),
                _ => true,
            },
        };
        has_state.then(|| Self {
            api_version,
            kind,
            selected_namespace: selected_namespace.unwrap_or("default").to_owned(),
            lines,
        })
    }

    fn root(&self) -> Field<'_> {
        Field {
            line: "",
            below: &self.lines,
        }
    }

    fn events(&self) -> Vec<Event<'_>> {
        let lines = self
            .lines
            .iter()
            .skip_while(|line| !line.trim_start().starts_with("Events:"));
        Event::parse_table(lines)
    }

    /// Returns the earliest time at which kubectl can have run. Events only have an age, but none
    /// is older than its object.
    pub(super) fn earliest_time(&self) -> Option<Timestamp> {
        let root = self.root();
        let start = root.time("CreationTimestamp").or(root.time("Start Time"));
        // A pod starts after the scheduler has found a node for it.
        let events = self.events();
        let scheduled = events.iter().find(|event| event.reason == "Scheduled");
        let after_start = events.iter().filter(|event| event.reason != "FailedScheduling");
        let age = scheduled
            .map(|event| event.first_age)
            .or(after_start.map(|event| event.first_age).max());
        let by_events = start.zip(age).and_then(|(start, age)| start.checked_add(age).ok());
        // Variables and annotations can contain any time.
        let keys = ["Started:", "Finished:", "RenewTime:", "Completed At:"];
        let lines = self.lines.iter().map(|line| line.trim());
        let times = lines.filter_map(|line| time(keys.iter().find_map(|key| line.strip_prefix(key))?.trim()));
        times.chain(start).chain(by_events).max()
    }

    /// Returns the object and its events. `all` has the descriptions of its pods, if there are any.
    pub(super) fn objects(&self, all: &[Self], now: Timestamp) -> Vec<Value> {
        let (root, events) = (self.root(), self.events());
        let conditions = conditions(root.get("Conditions"));
        let (spec, status) = match self.kind {
            "Pod" => (pod::spec(root), pod::status(root, conditions, &events)),
            "Node" => node(root, conditions),
            "Job" => job(root, &events, now),
            _ => self.workload(conditions, all),
        };
        let oldest_event = events.iter().map(|event| event.first_age).max();
        let created = root.time("CreationTimestamp").or(root.time("Start Time"));
        let created = created.or_else(|| now.checked_sub(oldest_event?).ok());
        let deleted = root.text("Status").and_then(|status| {
            let age = status.strip_prefix("Terminating (lasts ")?.trim_end_matches(')');
            now.checked_sub(duration(age).unwrap_or_default()).ok()
        });
        let owner = root.text("Controlled By").and_then(|owner| owner.split_once('/'));
        let owners = owner.map(|(kind, name)| json!([{"kind": kind, "name": name, "controller": true}]));
        let namespace = root
            .text("Namespace")
            .or_else(|| self.pods(all).next()?.text("Namespace"));
        let namespace = (self.kind != "Node").then_some(namespace.unwrap_or(&self.selected_namespace));
        let metadata = json!({
            "name": root.text("Name"), "namespace": namespace, "ownerReferences": owners,
            "labels": root.get("Labels").map('='), "annotations": root.get("Annotations").map(':'),
            "creationTimestamp": created, "deletionTimestamp": deleted,
        });
        let object = json!({
            "apiVersion": self.api_version, "kind": self.kind, "metadata": metadata, "spec": spec, "status": status,
        });
        let events = events.iter().enumerate();
        let mut objects: Vec<_> = events
            .map(|(number, event)| event.to_json(&object, number, now))
            .collect();
        objects.push(object);
        objects
    }

    fn workload(&self, conditions: Vec<Value>, all: &[Self]) -> (Value, Value) {
        let root = self.root();
        let replicas = root.get("Replicas");
        let labels = root.text("Selector").unwrap_or_default().split(',');
        let labels: Value = labels.filter_map(|label| label.split_once('=')).collect();
        let spec = json!({
            "replicas": replicas.count("desired"), "selector": {"matchLabels": labels}, "template": template(root),
        });
        if WorkloadKind::runs_per_node(self.kind) {
            let available = root.number("Number of Nodes Scheduled with Available Pods");
            let status = json!({
                "desiredNumberScheduled": root.number("Desired Number of Nodes Scheduled"),
                "currentNumberScheduled": root.number("Current Number of Nodes Scheduled"),
                "updatedNumberScheduled": root.number("Number of Nodes Scheduled with Up-to-date Pods"),
                "numberReady": available, "numberAvailable": available,
            });
            return (spec, status);
        }
        // Only a Deployment tells how many of the running pods are ready.
        let running = root.get("Pods Status").count("Running");
        let ready = replicas.count("available").or_else(|| {
            let pods = self.pods(all).filter(|pod| pod.text("Status") == Some("Running"));
            let unready = pods.filter(|pod| pod::is_ready(*pod) == Some(false)).count();
            Some(running?.saturating_sub(i32::try_from(unready).ok()?).max(0))
        });
        let status = json!({
            "replicas": replicas.count("total").or(replicas.count("current")), "conditions": conditions,
            "updatedReplicas": replicas.count("updated"), "readyReplicas": ready, "availableReplicas": ready,
        });
        (spec, status)
    }

    /// Returns a finding for a node that has no room for another pod.
    pub(super) fn full_node(&self) -> Option<Finding> {
        let root = self.root();
        let pods = root.get("Non-terminated Pods").count("in total")?;
        diagnose_pod_count(root.text("Name")?, pods, root.get("Allocatable").number("pods")?)
    }

    /// Returns whether running pods count as ready, although they may crash.
    pub(super) fn hides_readiness(&self, all: &[Self]) -> bool {
        matches!(
            WorkloadKind::of(self.kind),
            Some(WorkloadKind::StatefulSet | WorkloadKind::ReplicaSet)
        ) && self.root().get("Pods Status").count("Running") != Some(0)
            && self.pods(all).next().is_none()
    }

    fn pods<'a>(&'a self, all: &'a [Self]) -> impl Iterator<Item = Field<'a>> {
        let root = self.root();
        let owner = format!("{}/{}", self.kind, root.text("Name").unwrap_or_default());
        let namespace = root.text("Namespace");
        all.iter().map(Self::root).filter(move |pod| {
            pod.text("Controlled By") == Some(owner.as_str())
                && (namespace.is_none() || pod.text("Namespace") == namespace)
        })
    }
}

fn template(workload: Field<'_>) -> Value {
    let template = workload.get("Pod Template");
    json!({"metadata": {"labels": template.get("Labels").map('=')}, "spec": pod::spec(template)})
}

fn conditions(table: Field<'_>) -> Vec<Value> {
    let rows = table.lines().into_iter().filter_map(|row| {
        let cells: Vec<_> = row.split_whitespace().collect();
        let [type_, status @ ("True" | "False" | "Unknown"), ref rest @ ..] = *cells else {
            return None;
        };
        // A node has two times, of six words each.
        Some(match rest.split_at_checked(12) {
            Some((times, texts)) => json!({
                "type": type_, "status": status, "reason": texts.first(),
                "message": texts.get(1..).map(|texts| texts.join(" ")),
                "lastHeartbeatTime": time(&times[..6].join(" ")), "lastTransitionTime": time(&times[6..].join(" ")),
            }),
            None => json!({"type": type_, "status": status, "reason": rest.first()}),
        })
    });
    rows.collect()
}

fn node(node: Field<'_>, conditions: Vec<Value>) -> (Value, Value) {
    let taints: Vec<_> = node.get("Taints").lines().into_iter().map(pod::taint).collect();
    let [capacity, allocatable] = ["Capacity", "Allocatable"].map(|key| node.get(key).map(':'));
    (
        json!({"taints": taints, "unschedulable": node.text("Unschedulable") == Some("true")}),
        json!({"conditions": conditions, "capacity": capacity, "allocatable": allocatable}),
    )
}

fn job(job: Field<'_>, events: &[Event<'_>], now: Timestamp) -> (Value, Value) {
    let (pods, completed) = (job.get("Pods Statuses"), job.time("Completed At"));
    let (active, failed) = (pods.count("Active").or(pods.count("Running")), pods.count("Failed"));
    let suspended = job.text("Suspend") == Some("true");
    // The conditions of a Job are not printed, and its events expire an hour after it has ended.
    let has_given_up = events.is_empty() && active == Some(0) && failed > Some(0) && completed.is_none() && !suspended;
    let is_failure = |event: &&Event<'_>| matches!(event.reason, "BackoffLimitExceeded" | "DeadlineExceeded");
    let condition = match events.iter().find(is_failure) {
        Some(event) => Some(json!({
            "type": "Failed", "status": "True", "reason": event.reason, "message": event.message,
            "lastTransitionTime": event.time(now),
        })),
        None if has_given_up => Some(json!({"type": "Failed", "status": "True"})),
        None => completed.map(|time| json!({"type": "Complete", "status": "True", "lastTransitionTime": time})),
    };
    let spec = json!({
        "parallelism": job.number("Parallelism"), "completions": job.number("Completions"),
        "backoffLimit": job.number("Backoff Limit"), "activeDeadlineSeconds": job.number("Active Deadline Seconds"),
        "suspend": suspended, "template": template(job),
    });
    let status = json!({
        "active": active, "ready": pods.count("Ready"), "succeeded": pods.count("Succeeded"), "failed": failed,
        "startTime": job.time("Start Time"), "completionTime": completed, "conditions": Vec::from_iter(condition),
    });
    (spec, status)
}
