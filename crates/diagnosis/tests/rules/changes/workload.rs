//! Builds a workload with its revisions and pods.

use std::sync::Arc;

use opsdeck_diagnosis::{Cluster, Finding, trim_config_metadata};
use serde_json::{Value, json};

use super::{ago, cluster, first_finding, manager};

pub(super) const DAY: i64 = 24 * 60;

#[derive(Clone, Copy)]
pub(super) enum State {
    Ready,
    Crashing,
    OutOfMemory,
    NoImage,
}

/// The workload shop/web with its revisions, oldest first.
pub(super) struct Workload {
    kind: &'static str,
    revisions: Vec<(i64, Value)>,
    pods: Vec<Value>,
    managers: Vec<Value>,
}

impl Workload {
    /// Creates a workload whose first revision is three days old.
    pub(super) fn new(kind: &'static str) -> Self {
        let container = json!({
            "name": "app",
            "image": "shop/web:1",
            "envFrom": [{"configMapRef": {"name": "settings"}}],
            "resources": {"limits": {"memory": "128Mi"}},
        });
        let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}});
        Self {
            kind,
            revisions: vec![(3 * DAY, template)],
            pods: Vec::new(),
            managers: Vec::new(),
        }
    }

    fn template(&self) -> &Value {
        &self.revisions.last().unwrap().1
    }

    pub(super) fn revise(mut self, minutes_ago: i64, edit: impl Fn(&mut Value)) -> Self {
        let mut template = self.template().clone();
        edit(&mut template);
        self.revisions.push((minutes_ago, template));
        self
    }

    pub(super) fn set(self, minutes_ago: i64, field: &str, value: Value) -> Self {
        self.revise(minutes_ago, |template| {
            template["spec"]["containers"][0][field] = value.clone()
        })
    }

    pub(super) fn limit(self, minutes_ago: i64, memory: &str) -> Self {
        self.set(minutes_ago, "resources", json!({"limits": {"memory": memory}}))
    }

    pub(super) fn annotate(self, minutes_ago: i64, key: &str) -> Self {
        self.revise(minutes_ago, |template| {
            template["metadata"]["annotations"][key] = ago(minutes_ago).into()
        })
    }

    pub(super) fn restart(self, minutes_ago: i64) -> Self {
        self.annotate(minutes_ago, "kubectl.kubernetes.io/restartedAt")
    }

    /// Makes the first revision the newest one, as a rollback does.
    pub(super) fn undo(mut self) -> Self {
        self.revisions.rotate_left(1);
        self
    }

    /// Makes the revision at a position the newest one.
    pub(super) fn return_to(mut self, position: usize) -> Self {
        self.revisions[position..].rotate_left(1);
        self
    }

    pub(super) fn managed_by(mut self, name: &str, minutes_ago: i64, container: Value) -> Self {
        let spec = json!({"f:spec": {"f:containers": {"k:{\"name\":\"app\"}": container}}});
        let fields = json!({"f:spec": {"f:template": spec}});
        self.managers.push(manager(name, minutes_ago, fields));
        self
    }

    /// Adds a pod of the newest revision that has been in its state since its creation.
    pub(super) fn pod(mut self, minutes_ago: i64, state: State) -> Self {
        let hash = format!("h{}", self.revisions.last().unwrap().0);
        let (owner, label) = match self.kind {
            "Deployment" | "Rollout" => (owner("ReplicaSet", &format!("web-{hash}")), "pod-template-hash"),
            kind => (owner(kind, "web"), "controller-revision-hash"),
        };
        let ended = |reason: &str| {
            let ended = json!({"exitCode": 1, "reason": reason, "startedAt": ago(1), "finishedAt": ago(1)});
            json!({
                "restartCount": minutes_ago / 5 + 4,
                "state": {"waiting": {"reason": "CrashLoopBackOff"}},
                "lastState": {"terminated": ended},
            })
        };
        let mut status = match state {
            State::Ready => json!({"ready": true, "state": {"running": {}}}),
            State::Crashing => ended("Error"),
            State::OutOfMemory => ended("OOMKilled"),
            State::NoImage => json!({"state": {"waiting": {"reason": "ErrImagePull", "message": "manifest unknown"}}}),
        };
        status["name"] = "app".into();
        let (ready, since) = match state {
            State::Ready => ("True", minutes_ago),
            State::NoImage => ("False", minutes_ago),
            // Without a readiness probe, the pod was ready until its last crash.
            State::Crashing | State::OutOfMemory => ("False", 1),
        };
        let mut spec = self.template()["spec"].clone();
        spec["nodeName"] = "one".into();
        self.pods.push(json!({
            "kind": "Pod",
            "metadata": {
                "name": format!("web-{}", self.pods.len()),
                "namespace": "shop",
                "creationTimestamp": ago(minutes_ago),
                "labels": {"app": "web", label: hash},
                "ownerReferences": owner,
            },
            "spec": spec,
            "status": {
                "phase": "Running",
                "conditions": [
                    {"type": "PodScheduled", "status": "True"},
                    {"type": "Ready", "status": ready, "lastTransitionTime": ago(since)},
                ],
                "containerStatuses": [status],
            },
        }));
        self
    }

    pub(super) fn objects(&self) -> Vec<Value> {
        let revisions = self.revisions.iter().zip(1..).map(|((minutes_ago, template), number)| {
            let mut template = template.clone();
            let mut revision = if matches!(self.kind, "Deployment" | "Rollout") {
                template["metadata"]["labels"]["pod-template-hash"] = format!("h{minutes_ago}").into();
                json!({"kind": "ReplicaSet", "spec": {"selector": {}, "template": template}})
            } else {
                template["$patch"] = "replace".into();
                json!({"kind": "ControllerRevision", "revision": number, "data": {"spec": {"template": template}}})
            };
            let annotation = match self.kind {
                "Rollout" => "rollout.argoproj.io/revision",
                _ => "deployment.kubernetes.io/revision",
            };
            revision["metadata"] = json!({
                "name": format!("web-h{minutes_ago}"),
                "namespace": "shop",
                "creationTimestamp": ago(*minutes_ago),
                "annotations": {annotation: format!("{number}")},
                "ownerReferences": owner(self.kind, "web"),
            });
            revision
        });
        let workload = json!({
            "kind": self.kind,
            "metadata": {"name": "web", "namespace": "shop", "managedFields": self.managers},
            "spec": {"selector": {}, "template": self.template()},
        });
        let workload = (self.kind != "Rollout").then_some(workload);
        revisions.chain(workload).chain(self.pods.clone()).collect()
    }

    #[track_caller]
    pub(super) fn finding(&self) -> Finding {
        first_finding(&cluster(&self.objects()))
    }

    /// Returns the cluster with the ConfigMap `settings`, whose managers are given.
    pub(super) fn with_settings(&self, managers: &[Value]) -> Cluster {
        let mut cluster = cluster(&self.objects());
        let metadata = json!({
            "name": "settings",
            "namespace": "shop",
            "creationTimestamp": ago(3 * DAY),
            "managedFields": managers,
        });
        let mut metadata = serde_json::from_value(metadata).unwrap();
        trim_config_metadata(&mut metadata);
        cluster.config_maps.extend([Arc::new(metadata)]);
        cluster
    }
}

pub(super) fn deployment() -> Workload {
    Workload::new("Deployment")
}

pub(super) fn owner(kind: &str, name: &str) -> Value {
    let api_version = match kind {
        "Rollout" => "argoproj.io/v1alpha1",
        "CronJob" => "batch/v1",
        _ => "apps/v1",
    };
    json!([{"apiVersion": api_version, "kind": kind, "name": name, "uid": "a", "controller": true}])
}
