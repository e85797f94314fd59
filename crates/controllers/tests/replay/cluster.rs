//! The simulated cluster, and the effect of each step on it.

use super::{
    behavior::{Behavior, Period},
    capture::Content,
    deployments::{self, Access, Deployment},
    logs::Lines,
    metrics::Metrics,
    nodes::{self, NODES, Nodes},
    objects::{self, Key, Objects, text},
    timeline::{Action, Limits, Loss, NewDeployment, expand},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_domain::monitoring::prometheus::points::STEP_SECONDS;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    sync::{Arc, Mutex},
};

/// The field manager of the steps.
const MANAGER: Option<&str> = Some("kubectl");
const STARTUP: SignedDuration = SignedDuration::from_secs(5);

pub(super) type Shared = Arc<Mutex<Cluster>>;

#[derive(Default)]
pub(super) struct Cluster {
    pub objects: Objects,
    pub nodes: Nodes,
    pub lines: Lines,
    pub metrics: Metrics,
    /// The time that each request for a log takes.
    pub log_delay: std::time::Duration,
    /// The workloads whose logs are empty, and those whose pods get no Events.
    pub without_logs: BTreeSet<String>,
    without_events: BTreeSet<String>,
    /// True after a step or a write, which can concern any Deployment.
    pub is_changed: bool,
    /// The writes of Opsdeck in this second.
    pub written: Vec<Write>,
    /// The Deployments of the step `deployment`, by `namespace/name`. Others get no pods.
    deployments: BTreeMap<String, Deployment>,
    /// By target, in the order of the steps.
    periods: BTreeMap<String, Vec<Period>>,
}

/// A change of the specification of an object.
#[derive(Clone)]
pub(super) struct Write {
    pub object: String,
    pub before: Value,
    pub after: Value,
}

/// The numbers of pods of a Deployment.
pub(super) struct Pods {
    pub name: String,
    pub replicas: usize,
    pub ready: usize,
    pub unready: usize,
    /// The longest time for which one of them ran between its last two crashes, in seconds.
    pub looping_run: i64,
    /// The errors of the pods that have crashed, and have not been ready since.
    pub errors: Vec<String>,
}

impl Cluster {
    /// Runs one second. Returns a line for each Deployment whose number of ready pods has changed.
    pub(super) fn tick(&mut self, now: Timestamp) -> Vec<String> {
        let (is_changed, mut news) = (mem::take(&mut self.is_changed), Vec::new());
        if is_changed {
            self.nodes.refresh(&self.objects);
        }
        for (name, deployment) in self.deployments.iter_mut().filter(|(_, it)| is_changed || it.is_active) {
            let before = deployment.ready();
            deployment.tick(&mut Access {
                objects: &mut self.objects,
                nodes: &mut self.nodes,
                lines: &mut self.lines,
                periods: self.periods.get(name).map(Vec::as_slice).unwrap_or_default(),
                now,
            });
            if deployment.ready() != before {
                news.push(format!("{name} has {} ready", deployment.ready()));
            }
        }
        for workload in &self.without_events {
            let is_own = |key: &Key| format!("{}/{}", key.name.0, key.name.1).starts_with(&format!("{workload}-"));
            let events = self.objects.list("/api/v1/events").map(Key::of);
            for event in events.filter(is_own).collect::<Vec<_>>() {
                self.objects.delete(&event);
            }
        }
        if now.as_second() % STEP_SECONDS == 0 {
            for (target, periods) in &self.periods {
                let pods = self.deployments.get(target).map(|deployment| &deployment.pods);
                let serves =
                    |it: &&Period| pods.is_none_or(|pods| pods.iter().any(|pod| pod.is_ready && it.covers(&pod.hash)));
                self.metrics.scrape(target, periods.iter().filter(serves), now);
            }
        }
        news
    }

    /// Deletes what Kubernetes would have deleted after a quiet day: Events and surplus revisions.
    pub(super) fn collect_garbage(&mut self) {
        for event in Vec::from_iter(self.objects.list("/api/v1/events").map(Key::of)) {
            self.objects.delete(&event);
        }
        for deployment in self.deployments.values_mut() {
            deployment.limit_history(&mut self.objects);
        }
    }

    /// Returns the names of the Deployments that have no ready pod.
    pub(super) fn stopped(&self) -> impl Iterator<Item = &String> {
        let stopped = self.deployments.iter().filter(|(_, it)| it.ready() == 0);
        stopped.map(|(name, _)| name)
    }

    pub(super) fn pods(&self) -> Vec<Pods> {
        let count = |(name, deployment): (&String, &Deployment)| {
            Some(Pods {
                name: name.clone(),
                replicas: self.objects.get(&deployment.key)?["spec"]["replicas"].as_u64()? as usize,
                ready: deployment.ready(),
                unready: deployment.pods.len() - deployment.ready(),
                looping_run: deployment.pods.iter().map(|pod| pod.looping_run).max().unwrap_or(0),
                errors: deployment.pods.iter().filter_map(|pod| pod.error.clone()).collect(),
            })
        };
        self.deployments.iter().filter_map(count).collect()
    }

    pub(super) fn periods(&self, target: &str) -> &[Period] {
        self.periods.get(target).map(Vec::as_slice).unwrap_or_default()
    }

    /// Deletes an object, and the contents of a namespace.
    pub(super) fn delete(&mut self, key: &Key) {
        if key.collection == "/api/v1/namespaces" {
            let all = self.objects.collections.values().flat_map(|it| &it.items);
            let contents = all.filter(|((namespace, _), _)| *namespace == key.name.1);
            for content in Vec::from_iter(contents.map(|(_, object)| Key::of(object))) {
                self.objects.delete(&content);
            }
        }
        self.objects.delete(key);
        self.is_changed = true;
    }

    pub(super) fn add_captured(&mut self, content: Content, time: Timestamp) -> Result<(), String> {
        match content {
            Content::Object(object) => objects::check(&object).map(|()| self.objects.put(object))?,
            Content::Deleted(object) => self.objects.delete(&Key::of(&object)),
            Content::Log { container, line } => self.lines.entry(container).or_default().push((time, line)),
            Content::End(_) => {}
        }
        Ok(())
    }

    /// Applies a step to one of its targets. `is_setup` is true before the start.
    pub(super) fn apply(
        &mut self,
        action: &Action,
        target: &str,
        is_setup: bool,
        now: Timestamp,
    ) -> Result<(), String> {
        self.is_changed = true;
        match action {
            Action::Node { zone, labels } => {
                let mut node = nodes::manifest(target, zone.as_ref(), labels);
                nodes::set_state(&mut node, true, false, now);
                self.write(node, now)?;
            }
            Action::SlowLogs {} => {
                let delay: SignedDuration = target.parse().map_err(|_| "use a time such as 1s")?;
                self.log_delay = delay.unsigned_abs();
            }
            Action::Lose { what } => {
                let deployment = self.deployments.get_mut(target).ok_or("name a `deployment`")?;
                match what {
                    Loss::Events => self.without_events.extend([target.to_owned()]),
                    Loss::Logs => self.without_logs.extend([target.to_owned()]),
                    Loss::Pods => {
                        for pod in &mut deployment.pods {
                            pod.deleted_at.get_or_insert(now);
                        }
                    }
                }
            }
            Action::Print { lines } => {
                let log = self.lines.entry(target.into()).or_default();
                log.extend(lines.iter().map(|line| (now, line.clone())));
            }
            Action::Deployment(new) => self.create(target, new, now)?,
            Action::Rollout { image, env, replicas } => {
                let key = self.objects.find(&format!("Deployment/{target}"))?;
                let mut object = self.objects.get(&key).unwrap().clone();
                deployments::set_env(&mut object, env);
                if let Some(image) = image {
                    object["spec"]["template"]["spec"]["containers"][0]["image"] = json!(image);
                }
                if let Some(replicas) = replicas {
                    object["spec"]["replicas"] = json!(replicas);
                }
                if self.objects.get(&key) == Some(&object) {
                    return Err("nothing changes. Give another image, env or replicas".into());
                }
                self.write(object, now)?;
            }
            Action::NotReady {} => self.set_node(target, Some(false), None, now)?,
            Action::Unreachable {} => {
                self.objects.find(&format!("Node/{target}"))?;
                self.nodes.unreachable.insert(target.into());
            }
            Action::Drain {} => {
                self.set_node(target, None, Some(true), now)?;
                let pods = self.deployments.values_mut().flat_map(|it| &mut it.pods);
                for pod in pods.filter(|pod| pod.node == target) {
                    pod.deleted_at.get_or_insert(now);
                }
            }
            Action::Recover {} => {
                let periods = self.periods.get_mut(target).into_iter().flatten();
                let ended = periods.filter(|it| !it.is_normal && it.includes(now));
                let ended = ended.map(|period| period.until = now).count();
                if !target.contains('/') {
                    self.set_node(target, Some(true), Some(false), now)?;
                } else if ended == 0 {
                    return Err(format!("{target} has no fault to recover from"));
                }
            }
            Action::Apply(object) => self.write(object.clone(), now)?,
            Action::Patch { with } => {
                let mut object = self.objects.get(&self.objects.find(target)?).unwrap().clone();
                json_patch::merge(&mut object, with);
                self.write(object, now)?;
            }
            Action::Delete {} => self.delete(&self.objects.find(target)?),
            Action::Prometheus {} if ["up", "down"].contains(&target) => self.metrics.is_down = target == "down",
            Action::Prometheus {} => return Err("use up or down".into()),
            Action::Behave(behavior, limits) => self.behave(target, behavior, *limits, is_setup, now)?,
            Action::Rule { .. } => return Err("save a rule after the start".into()),
            Action::Restart { .. } | Action::Stop {} => return Err("restart Opsdeck after the start".into()),
            Action::Freeze {} => return Err("freeze fixes after the start".into()),
            Action::Pagers {} | Action::Writes {} | Action::Quota { .. } | Action::Plant {} => {
                return Err("nothing can fail before the start".into());
            }
            Action::Silence { .. } => return Err("create a silence after the start".into()),
            Action::Acknowledge {} | Action::Person { .. } | Action::InPager { .. } => {
                return Err("there is no incident before the start".into());
            }
            Action::Approve {} => return Err("nothing waits for an approval before the start".into()),
        }
        Ok(())
    }

    /// Stores an object, and creates its namespace if that is missing.
    fn write(&mut self, object: Value, now: Timestamp) -> Result<(), String> {
        objects::check(&object)?;
        let namespace = text(&object["metadata"]["namespace"]);
        if !namespace.is_empty()
            && self
                .objects
                .get(&Key::new("/api/v1/namespaces", "", namespace))
                .is_none()
        {
            let metadata = json!({"name": namespace, "labels": {"kubernetes.io/metadata.name": namespace}});
            let account = json!({"name": "default", "namespace": namespace});
            let objects = [
                json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata, "status": {"phase": "Active"}}),
                json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": account}),
            ];
            objects
                .into_iter()
                .for_each(|object| self.objects.write(object, None, now));
        }
        self.objects.write(object, MANAGER, now);
        Ok(())
    }

    fn create(&mut self, target: &str, new: &NewDeployment, now: Timestamp) -> Result<(), String> {
        let (namespace, name) = target.split_once('/').ok_or("write namespace/name")?;
        if self.objects.find(&format!("Deployment/{target}")).is_ok() {
            return Err(format!("{target} exists already. Change it with `rollout` or `patch`"));
        }
        if self.objects.list(NODES).next().is_none() {
            return Err("there is no node. Add one first, such as `node: node-1`".into());
        }
        let nodes = new.nodes.as_deref().map(expand).transpose()?.unwrap_or_default();
        for node in &nodes {
            self.objects.find(&format!("Node/{node}"))?;
        }
        let image = (new.image.clone()).unwrap_or_else(|| format!("registry.example.com/{name}:1.0"));
        let [mut deployment, service] = deployments::manifests(namespace, name, new.replicas.unwrap_or(1), &image);
        deployments::set_env(&mut deployment, &new.env);
        self.write(deployment, now)?;
        self.write(service, now)?;
        let deployment = Deployment::new(namespace, name, new.startup.unwrap_or(STARTUP), nodes);
        self.deployments.insert(target.into(), deployment);
        Ok(())
    }

    /// None keeps that part of the state.
    fn set_node(
        &mut self,
        name: &str,
        is_ready: Option<bool>,
        is_cordoned: Option<bool>,
        now: Timestamp,
    ) -> Result<(), String> {
        let mut node = self
            .objects
            .get(&self.objects.find(&format!("Node/{name}"))?)
            .unwrap()
            .clone();
        let is_ready = is_ready.unwrap_or(node["status"]["conditions"][0]["status"] == "True");
        let is_cordoned = is_cordoned.unwrap_or(node["spec"]["unschedulable"] == true);
        nodes::set_state(&mut node, is_ready, is_cordoned, now);
        self.nodes.unreachable.remove(name);
        self.write(node, now)
    }

    fn behave(
        &mut self,
        target: &str,
        behavior: &Behavior,
        limits: Limits,
        is_setup: bool,
        now: Timestamp,
    ) -> Result<(), String> {
        let kinds = [
            "Deployment",
            "StatefulSet",
            "DaemonSet",
            "PersistentVolumeClaim",
            "Node",
        ];
        let exists = || {
            kinds
                .iter()
                .any(|kind| self.objects.find(&format!("{kind}/{target}")).is_ok())
        };
        let hash = match self.deployments.get_mut(target) {
            Some(deployment) => limits.revision.map(|it| deployment.hash_of(it, &self.objects, now)),
            None if matches!(behavior, Behavior::Metric(_)) && limits.revision.is_none() && exists() => None,
            None => return Err(format!("no step `deployment` has created {target}")),
        };
        self.periods.entry(target.into()).or_default().push(Period {
            behavior: behavior.clone(),
            from: now,
            until: limits.duration.map_or(Timestamp::MAX, |duration| now + duration),
            hash: hash.transpose()?,
            pod: limits.pod,
            is_normal: is_setup && matches!(behavior, Behavior::Log(_) | Behavior::Metric(_)),
        });
        Ok(())
    }
}
