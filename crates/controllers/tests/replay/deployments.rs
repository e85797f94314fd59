//! The controllers of Deployments and ReplicaSets. They follow the stored Deployment, so a fix of
//! Opsdeck rolls out like a step of the timeline.

use super::{
    behavior::{Behavior, Period},
    logs::Lines,
    nodes::Nodes,
    objects::{Key, Objects, items, text},
    pods::{PODS, Pod, Surroundings, Traces},
    timeline::Texts,
};
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

const DEPLOYMENTS: &str = "/apis/apps/v1/deployments";
const REPLICA_SETS: &str = "/apis/apps/v1/replicasets";
const REVISION: &str = "deployment.kubernetes.io/revision";
const REVISION_HISTORY: &str = "deployment.kubernetes.io/revision-history";
const PROGRESS_DEADLINE: SignedDuration = SignedDuration::from_mins(10);
/// The default of `revisionHistoryLimit`.
const MAX_OLD_REVISIONS: usize = 10;
const PORT: u16 = 8080;

pub(super) struct Deployment {
    pub key: Key,
    pub pods: Vec<Pod>,
    /// False while nothing changes without a step or a write.
    pub is_active: bool,
    startup: SignedDuration,
    preferred_nodes: Vec<String>,
    /// The current one is the last.
    revisions: Vec<Revision>,
    created_pods: usize,
    /// The generation and the [`Self::counts`] that were last stored.
    stored: (Value, Vec<(usize, usize)>),
    /// The time of the last progress. None after the rollout has completed.
    progress_at: Option<Timestamp>,
}

struct Revision {
    number: usize,
    earlier_numbers: Vec<String>,
    hash: String,
    template: Value,
    replicas: usize,
}

/// The parts of the cluster that a Deployment reads and writes.
pub(super) struct Access<'a> {
    pub objects: &'a mut Objects,
    pub nodes: &'a mut Nodes,
    pub lines: &'a mut Lines,
    pub periods: &'a [Period],
    pub now: Timestamp,
}

impl Deployment {
    pub(super) fn new(namespace: &str, name: &str, startup: SignedDuration, preferred_nodes: Vec<String>) -> Self {
        Self {
            key: Key::new(DEPLOYMENTS, namespace, name),
            pods: Vec::new(),
            is_active: true,
            startup,
            preferred_nodes,
            revisions: Vec::new(),
            created_pods: 0,
            stored: Default::default(),
            progress_at: None,
        }
    }

    pub(super) fn hash_of(&mut self, number: usize, objects: &Objects, now: Timestamp) -> Result<String, String> {
        self.follow_template(&objects.get(&self.key).ok_or("the Deployment is deleted")?["spec"], now);
        let found = self.revisions.iter().find(|revision| revision.number == number);
        let numbers = Vec::from_iter(self.revisions.iter().map(|revision| revision.number));
        let found =
            found.ok_or_else(|| format!("there is no revision {number}, only {numbers:?}. Put the rollout first"))?;
        Ok(found.hash.clone())
    }

    pub(super) fn ready(&self) -> usize {
        self.pods.iter().filter(|pod| pod.is_ready).count()
    }

    /// Runs one second.
    pub(super) fn tick(&mut self, access: &mut Access<'_>) {
        let now = access.now;
        let Some(object) = access.objects.get(&self.key).cloned() else {
            return self.collect_garbage(access.objects);
        };
        let before = self.pods.clone();
        for pod in &before {
            let key = self.key_in(PODS, &pod.name);
            if access.objects.get(&key).is_none() || pod.is_gone(access.nodes, now) {
                access.objects.delete(&key);
                self.pods.retain(|other| other.name != pod.name);
            }
        }
        self.follow_template(&object["spec"], now);
        self.roll(&object["spec"]);
        self.scale(now);
        let traces = self.advance_pods(access);
        self.store_status(&object, access);
        for (pod, traces) in self.pods.iter().zip(traces) {
            self.store_pod(pod, !before.contains(pod), traces, access);
        }
        let can_crash = |period: &Period| matches!(period.behavior, Behavior::Crash(_)) && period.includes(now);
        self.is_active = self.pods != before
            || self.pods.iter().any(|pod| !pod.is_ready || pod.deleted_at.is_some())
            || access.periods.iter().any(can_crash);
    }

    /// Deletes the oldest ReplicaSets without pods.
    pub(super) fn limit_history(&mut self, objects: &mut Objects) {
        while self.revisions.len() > MAX_OLD_REVISIONS + 1 {
            let oldest = &self.revisions[0];
            if oldest.replicas > 0 || self.pods.iter().any(|pod| pod.hash == oldest.hash) {
                return;
            }
            objects.delete(&self.key_in(REPLICA_SETS, &self.replica_set(&oldest.hash)));
            self.revisions.remove(0);
        }
    }

    fn key_in(&self, collection: &str, name: &str) -> Key {
        Key::new(collection, &self.key.name.0, name)
    }

    fn replica_set(&self, hash: &str) -> String {
        format!("{}-{hash}", self.key.name.1)
    }

    fn collect_garbage(&mut self, objects: &mut Objects) {
        let pods = self.pods.iter().map(|pod| self.key_in(PODS, &pod.name));
        let sets = (self.revisions.iter()).map(|it| self.key_in(REPLICA_SETS, &self.replica_set(&it.hash)));
        pods.chain(sets).for_each(|key| objects.delete(&key));
        (self.pods, self.revisions, self.is_active) = (Vec::new(), Vec::new(), false);
    }

    /// Makes the revision with the template of the Deployment the current one.
    fn follow_template(&mut self, spec: &Value, now: Timestamp) {
        let (template, last) = (&spec["template"], self.revisions.last());
        if last.is_some_and(|last| last.template == *template) {
            return;
        }
        let number = last.map_or(0, |last| last.number) + 1;
        let revision = match self.revisions.iter().position(|it| it.template == *template) {
            Some(earlier) => {
                let mut reused = self.revisions.remove(earlier);
                reused.earlier_numbers.push(reused.number.to_string());
                reused
            }
            None => Revision {
                number,
                earlier_numbers: Vec::new(),
                hash: generated(&format!("{:?} {number}", self.key.name), 10),
                template: template.clone(),
                replicas: 0,
            },
        };
        self.revisions.push(Revision { number, ..revision });
        self.progress_at = Some(now);
    }

    /// Returns the numbers of wanted and of ready pods of each revision.
    fn counts(&self) -> Vec<(usize, usize)> {
        let ready = |hash: &str| self.pods.iter().filter(|pod| pod.is_ready && pod.hash == hash).count();
        Vec::from_iter(self.revisions.iter().map(|it| (it.replicas, ready(&it.hash))))
    }

    /// Moves replicas to the current revision, with the default limits of 25 %.
    fn roll(&mut self, spec: &Value) {
        let (desired, counts) = (desired(spec), self.counts());
        let (current, old) = self.revisions.split_last_mut().unwrap();
        let old_replicas: usize = old.iter().map(|revision| revision.replicas).sum();
        let (surge, min_available) = match spec["strategy"]["type"] == "Recreate" {
            true => (0, 0),
            false => (desired.div_ceil(4), desired - desired / 4),
        };
        let room = (desired + surge).saturating_sub(old_replicas);
        current.replicas = current.replicas.max(room).min(desired);
        let mut spare = (old_replicas + counts[old.len()].1).saturating_sub(min_available);
        for keeps_ready in [true, false] {
            for (revision, (_, ready)) in old.iter_mut().zip(&counts) {
                let removed = spare.min(revision.replicas.saturating_sub(if keeps_ready { *ready } else { 0 }));
                (revision.replicas, spare) = (revision.replicas - removed, spare - removed);
            }
        }
    }

    /// Creates and deletes pods until each revision has its number.
    fn scale(&mut self, now: Timestamp) {
        for Revision { hash, replicas, .. } in &self.revisions {
            let prefix = self.replica_set(hash);
            let mut pods = Vec::from_iter(
                self.pods
                    .iter_mut()
                    .filter(|it| it.hash == *hash && it.deleted_at.is_none()),
            );
            pods.sort_by_key(|pod| !pod.is_ready);
            let count = pods.len();
            for pod in pods.into_iter().skip(*replicas) {
                pod.deleted_at = Some(now);
            }
            for _ in count..*replicas {
                self.created_pods += 1;
                let suffix = generated(&format!("{prefix} {}", self.created_pods), 5);
                self.pods
                    .push(Pod::new(format!("{prefix}-{suffix}"), hash.clone(), now));
            }
        }
    }

    fn advance_pods(&mut self, access: &mut Access<'_>) -> Vec<Traces> {
        let now = access.now;
        let advance = |(pod, number): (&mut Pod, usize)| {
            let revision = self.revisions.iter().find(|it| it.hash == pod.hash).unwrap();
            let periods = access
                .periods
                .iter()
                .filter(|it| it.includes(now) && it.covers(&pod.hash) && it.pod.is_none_or(|only| only == number));
            let surroundings = Surroundings {
                spec: &revision.template["spec"],
                behaviors: periods.map(|period| &period.behavior).collect(),
                startup: self.startup,
                preferred_nodes: &self.preferred_nodes,
                now,
            };
            pod.advance(&surroundings, access.nodes)
        };
        self.pods.iter_mut().zip(1..).map(advance).collect()
    }

    fn store_pod(&self, pod: &Pod, is_changed: bool, traces: Traces, access: &mut Access<'_>) {
        let (namespace, now) = (&self.key.name.0, access.now);
        let set = access
            .objects
            .get(&self.key_in(REPLICA_SETS, &self.replica_set(&pod.hash)));
        let Some(set) = set else { return };
        let container = text(&set["spec"]["template"]["spec"]["containers"][0]["name"]).to_owned();
        if is_changed {
            let mut object = pod.manifest(&set["spec"]["template"]);
            object["metadata"]["namespace"] = json!(namespace);
            object["metadata"]["ownerReferences"] = owned_by(set);
            access.objects.write(object, None, now);
        }
        for line in traces.lines {
            let lines = access.lines.entry(format!("{namespace}/{}/{container}", pod.name));
            lines.or_default().push((now, line));
        }
        let Some((reason, message)) = traces.event else { return };
        let name = format!("{}.{}", pod.name, generated(&message, 8));
        let earlier = access.objects.get(&self.key_in("/api/v1/events", &name));
        let uid = access
            .objects
            .get(&self.key_in(PODS, &pod.name))
            .map(|it| &it["metadata"]["uid"]);
        let event = json!({
            "apiVersion": "v1", "kind": "Event", "metadata": {"name": name, "namespace": namespace},
            "type": "Warning", "reason": reason, "message": message, "lastTimestamp": now,
            "firstTimestamp": earlier.map_or(json!(now), |it| it["firstTimestamp"].clone()),
            "count": earlier.and_then(|it| it["count"].as_u64()).unwrap_or(0) + 1,
            "involvedObject": {
                "apiVersion": "v1", "kind": "Pod", "namespace": namespace, "name": pod.name, "uid": uid,
                "fieldPath": (!pod.node.is_empty()).then(|| format!("spec.containers{{{container}}}")),
            },
        });
        access.objects.write(event, None, now);
    }

    /// Stores the ReplicaSets and the status of the Deployment.
    fn store_status(&mut self, object: &Value, access: &mut Access<'_>) {
        let (now, desired, counts) = (access.now, desired(&object["spec"]), self.counts());
        let state = (object["metadata"]["generation"].clone(), counts.clone());
        let is_due = self.progress_at == Some(now - PROGRESS_DEADLINE);
        if state == self.stored && !is_due {
            return;
        }
        let (total, ready) = (counts.iter().map(|count| count.0).sum::<usize>(), self.ready());
        if counts.last() == Some(&(desired, desired)) && total == desired {
            self.progress_at = None;
        } else if counts != self.stored.1 {
            self.progress_at = self.progress_at.map(|_| now);
        }
        self.stored = state;
        for (revision, (_, ready)) in self.revisions.iter().zip(counts) {
            let mut set = access
                .objects
                .prepare(self.manifest_of(revision, ready, object), None, now);
            set["status"]["observedGeneration"] = set["metadata"]["generation"].clone();
            access.objects.put(set);
        }
        let current = self.revisions.last().unwrap();
        let available = match ready >= desired - desired / 4 {
            true => (
                "True",
                "MinimumReplicasAvailable",
                "Deployment has minimum availability.",
            ),
            false => (
                "False",
                "MinimumReplicasUnavailable",
                "Deployment does not have minimum availability.",
            ),
        };
        let (status, reason, result) = match self.progress_at {
            None => ("True", "NewReplicaSetAvailable", "has successfully progressed"),
            Some(time) if now >= time + PROGRESS_DEADLINE => {
                ("False", "ProgressDeadlineExceeded", "has timed out progressing")
            }
            Some(_) => ("True", "ReplicaSetUpdated", "is progressing"),
        };
        let message = format!("ReplicaSet \"{}\" {result}.", self.replica_set(&current.hash));
        let mut progressing = condition(object, "Progressing", (status, reason, &message), now);
        if reason == "ReplicaSetUpdated" {
            progressing["lastUpdateTime"] = json!(self.progress_at);
        }
        let patch = json!({
            "metadata": {"annotations": {REVISION: current.number.to_string()}},
            "status": {
                "observedGeneration": object["metadata"]["generation"], "replicas": total,
                "updatedReplicas": current.replicas, "readyReplicas": ready, "availableReplicas": ready,
                "unavailableReplicas": total.saturating_sub(ready),
                "conditions": [condition(object, "Available", available, now), progressing],
            },
        });
        access.objects.patch(&self.key, &patch, None, now);
    }

    fn manifest_of(&self, revision: &Revision, ready: usize, deployment: &Value) -> Value {
        let (mut template, mut selector) = (revision.template.clone(), deployment["spec"]["selector"].clone());
        template["metadata"]["labels"]["pod-template-hash"] = json!(revision.hash);
        selector["matchLabels"]["pod-template-hash"] = json!(revision.hash);
        let mut annotations = json!({REVISION: revision.number.to_string()});
        if !revision.earlier_numbers.is_empty() {
            annotations[REVISION_HISTORY] = revision.earlier_numbers.join(",").into();
        }
        json!({
            "apiVersion": "apps/v1", "kind": "ReplicaSet",
            "metadata": {
                "name": self.replica_set(&revision.hash), "namespace": self.key.name.0,
                "labels": template["metadata"]["labels"], "annotations": annotations,
                "ownerReferences": owned_by(deployment),
            },
            "spec": {"replicas": revision.replicas, "selector": selector, "template": template},
            "status": {"replicas": revision.replicas, "readyReplicas": ready, "availableReplicas": ready},
        })
    }
}

/// Returns a Deployment without variables, and its Service.
pub(super) fn manifests(namespace: &str, name: &str, replicas: usize, image: &str) -> [Value; 2] {
    let labels = json!({ "app": name });
    let metadata = json!({"name": name, "namespace": namespace, "labels": labels});
    let container = json!({
        "name": "app", "image": image, "ports": [{"containerPort": PORT, "protocol": "TCP"}],
        "readinessProbe": {"httpGet": {"path": "/healthz", "port": PORT}, "periodSeconds": 10, "failureThreshold": 3},
    });
    let template =
        json!({"metadata": {"labels": labels}, "spec": {"containers": [container], "restartPolicy": "Always"}});
    let ports = json!([{"port": PORT, "targetPort": PORT, "protocol": "TCP"}]);
    [
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata,
            "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template},
        }),
        json!({
            "apiVersion": "v1", "kind": "Service", "metadata": metadata,
            "spec": {"type": "ClusterIP", "selector": labels, "ports": ports},
        }),
    ]
}

/// Sets variables of the container of a Deployment, and keeps the others.
pub(super) fn set_env(deployment: &mut Value, env: &Texts) {
    let container = &mut deployment["spec"]["template"]["spec"]["containers"][0];
    for (name, value) in env {
        let (mut variables, variable) = (items(&container["env"]).to_vec(), json!({"name": name, "value": value}));
        match variables.iter_mut().find(|other| other["name"] == *name) {
            Some(other) => *other = variable,
            None => variables.push(variable),
        }
        container["env"] = variables.into();
    }
}

fn desired(spec: &Value) -> usize {
    spec["replicas"].as_u64().unwrap_or(1) as usize
}

fn condition(object: &Value, kind: &str, (status, reason, message): (&str, &str, &str), now: Timestamp) -> Value {
    let mut conditions = items(&object["status"]["conditions"]).iter();
    let old = conditions.find(|old| old["type"] == kind && old["status"] == status);
    let unchanged = old.filter(|old| old["message"] == message);
    json!({
        "type": kind, "status": status, "reason": reason, "message": message,
        "lastTransitionTime": old.map_or(json!(now), |old| old["lastTransitionTime"].clone()),
        "lastUpdateTime": unchanged.map_or(json!(now), |old| old["lastUpdateTime"].clone()),
    })
}

fn owned_by(owner: &Value) -> Value {
    json!([{
        "apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": owner["metadata"]["name"],
        "uid": owner["metadata"]["uid"], "controller": true,
    }])
}

/// Returns a suffix like those of Kubernetes, which is the same in every run.
fn generated(seed: &str, length: usize) -> String {
    const CHARACTERS: &[u8] = b"bcdfghjklmnpqrstvwxz2456789";
    let character = |byte: &u8| char::from(CHARACTERS[usize::from(*byte) % CHARACTERS.len()]);
    Sha256::digest(seed).iter().take(length).map(character).collect()
}
