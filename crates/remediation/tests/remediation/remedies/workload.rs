//! Builds a workload with its revisions and pods.

use super::{DAY, ago, cluster, object};
use opsdeck_diagnosis::Cluster;
use serde_json::{Value, json};

#[derive(Clone, Copy)]
pub(crate) enum State {
    Ready,
    Restarted,
    Starting,
    Crashing,
    OutOfMemory,
    Evicted,
    NoRegistry,
    NoSecret,
    Unschedulable(&'static str),
}

#[derive(Clone)]
pub(crate) struct Workload {
    pub object: Value,
    /// The age in minutes and the template of each revision, oldest first.
    revisions: Vec<(i64, Value)>,
    others: Vec<Value>,
}

impl Workload {
    pub(crate) fn new(kind: &str, name: &str) -> Self {
        let container = json!({
            "name": "app",
            "image": "shop/web:1",
            "ports": [{"name": "http", "containerPort": 8080}],
            "resources": {"requests": {"memory": "64Mi"}, "limits": {"memory": "256Mi"}},
        });
        let labels = json!({"app": name, "tier": "front"});
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
        Self {
            object: object(kind, name, json!({"selector": {}, "template": template})),
            revisions: vec![(3 * DAY, template)],
            others: Vec::new(),
        }
    }

    fn text(&self, pointer: &str) -> &str {
        self.object.pointer(pointer).unwrap().as_str().unwrap()
    }

    fn revision_name(&self, number: usize) -> String {
        format!("{}-h{number}", self.text("/metadata/name"))
    }

    pub(crate) fn revise(mut self, minutes_ago: i64, patch: Value) -> Self {
        let template = &mut self.object["spec"]["template"];
        json_patch::merge(template, &patch);
        self.revisions.push((minutes_ago, template.clone()));
        self
    }

    /// Adds a revision with other fields of the container.
    pub(crate) fn set(self, minutes_ago: i64, fields: Value) -> Self {
        let mut container = self.object["spec"]["template"]["spec"]["containers"][0].clone();
        json_patch::merge(&mut container, &fields);
        self.revise(minutes_ago, json!({"spec": {"containers": [container]}}))
    }

    pub(crate) fn restart(self, minutes_ago: i64) -> Self {
        let annotations = json!({"kubectl.kubernetes.io/restartedAt": ago(minutes_ago)});
        self.revise(minutes_ago, json!({"metadata": {"annotations": annotations}}))
    }

    pub(crate) fn patch(mut self, patch: Value) -> Self {
        json_patch::merge(&mut self.object, &patch);
        self
    }

    pub(crate) fn with(mut self, others: impl IntoIterator<Item = Value>) -> Self {
        self.others.extend(others);
        self
    }

    /// Adds a pod of the newest revision.
    pub(crate) fn pod(mut self, minutes_ago: i64, state: State) -> Self {
        let ended = |reason: &str| {
            let ended = json!({"exitCode": 1, "reason": reason, "startedAt": ago(1), "finishedAt": ago(1)});
            json!({"restartCount": 4, "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": ended}})
        };
        let waiting =
            |reason: &str, message: &str| json!({"state": {"waiting": {"reason": reason, "message": message}}});
        let mut container = match state {
            State::Ready => json!({"ready": true, "state": {"running": {}}}),
            State::Restarted => json!({"ready": true, "restartCount": 1, "state": {"running": {}}}),
            State::Starting | State::Evicted | State::Unschedulable(_) => waiting("ContainerCreating", ""),
            State::Crashing => ended("Error"),
            State::OutOfMemory => ended("OOMKilled"),
            State::NoRegistry => waiting("ErrImagePull", "dial tcp 10.0.0.9:443: connect: connection refused"),
            State::NoSecret => waiting("CreateContainerConfigError", "secret \"login\" not found"),
        };
        container["name"] = "app".into();
        let is_ready = container["ready"] == true;
        let since = ago(minutes_ago);
        let (number, template) = (self.revisions.len(), &self.object["spec"]["template"]);
        let name = format!("{}-{}", self.revision_name(number), self.others.len());
        let mut pod = object("Pod", &name, template["spec"].clone());
        pod["status"] = match state {
            State::Unschedulable(message) => json!({"phase": "Pending", "conditions": [{
                "type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message,
                "lastTransitionTime": since,
            }]}),
            _ => {
                pod["spec"]["nodeName"] = "one".into();
                let ready = json!({"type": "Ready", "status": if is_ready { "True" } else { "False" }, "lastTransitionTime": since});
                json!({"phase": "Running", "conditions": [ready], "containerStatuses": [container]})
            }
        };
        if matches!(state, State::Evicted) {
            let message = "Pod ephemeral local storage usage exceeds the total limit of containers 1Mi. ";
            json_patch::merge(
                &mut pod["status"],
                &json!({"phase": "Failed", "reason": "Evicted", "message": message}),
            );
        }
        let metadata = &mut pod["metadata"];
        metadata["creationTimestamp"] = json!(since);
        metadata["labels"] = template["metadata"]["labels"].clone();
        metadata["ownerReferences"] = match self.text("/kind") {
            "Deployment" => owner("ReplicaSet", &self.revision_name(number)),
            kind => {
                metadata["labels"]["controller-revision-hash"] = format!("h{number}").into();
                owner(kind, self.text("/metadata/name"))
            }
        };
        let ready = self.object["status"]["readyReplicas"].as_i64().unwrap_or(0);
        self.others.push(pod);
        self.patch(json!({"status": {"replicas": 1, "readyReplicas": ready + i64::from(is_ready)}}))
    }

    pub(crate) fn objects(&self) -> Vec<Value> {
        let revisions = self.revisions.iter().zip(1..).map(|((minutes_ago, template), number)| {
            let name = self.revision_name(number);
            let mut revision = if self.text("/kind") == "Deployment" {
                let replicas = i32::from(number == self.revisions.len());
                object(
                    "ReplicaSet",
                    &name,
                    json!({"replicas": replicas, "selector": {}, "template": template}),
                )
            } else {
                let metadata = json!({"name": name, "namespace": "shop"});
                let data = json!({"spec": {"template": template}});
                json!({"kind": "ControllerRevision", "metadata": metadata, "revision": number, "data": data})
            };
            let metadata = &mut revision["metadata"];
            metadata["creationTimestamp"] = json!(ago(*minutes_ago));
            metadata["annotations"] = json!({"deployment.kubernetes.io/revision": number.to_string()});
            metadata["ownerReferences"] = owner(self.text("/kind"), self.text("/metadata/name"));
            revision
        });
        revisions
            .chain([self.object.clone()])
            .chain(self.others.clone())
            .collect()
    }

    pub(crate) fn cluster(&self) -> Cluster {
        cluster(self.objects())
    }
}

pub(crate) fn deployment() -> Workload {
    Workload::new("Deployment", "web")
}

pub(crate) fn service(selector: Value, target_port: Value) -> Value {
    let ports = json!([{"port": 80, "targetPort": target_port}]);
    object(
        "Service",
        "web",
        json!({"type": "NodePort", "selector": selector, "ports": ports}),
    )
}

pub(crate) fn owner(kind: &str, name: &str) -> Value {
    json!([{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "a", "controller": true}])
}
