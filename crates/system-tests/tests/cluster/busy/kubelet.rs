//! Plays the kubelets of all nodes: watches the scheduled pods, and writes their changes.

use super::{
    container::{Container, State},
    status::{status, take_events},
    workload::host,
    world::{Fault, Time, World, clock},
};
use crate::{bad_commits::text, fixes::workloads::api};
use futures_util::{StreamExt as _, stream};
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api, Client, ResourceExt as _,
    api::{DeleteParams, Patch, PatchParams, Preconditions},
    runtime::{WatchStreamExt as _, watcher},
};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{MissedTickBehavior, interval};

const CONCURRENT_WRITES: usize = 16;
/// Longer than the slowest start.
const SKIPPED_SECONDS: i64 = 120;

pub(super) type Shared = Arc<Mutex<Kubelet>>;

#[derive(Default)]
pub(super) struct Kubelet {
    pub world: World,
    /// The key is the UID of the pod.
    pub containers: BTreeMap<String, Container>,
    /// The nodes that renew their Leases.
    pub nodes: BTreeSet<String>,
    /// Skips the start of each pod and all events, to build a snapshot quickly.
    pub is_building: bool,
    pub has_listed: bool,
}

struct Update {
    namespace: String,
    pod: String,
    uid: String,
    status: Option<Value>,
    events: Vec<Value>,
    is_deleted: bool,
}

impl Kubelet {
    fn admit(&mut self, pod: &Pod) {
        let conditions = pod.status.as_ref().unwrap().conditions.as_ref().unwrap();
        let condition = |kind| conditions.iter().find(|it| it.type_ == kind && it.status == "True");
        let container = self.containers.entry(pod.uid().unwrap()).or_insert_with(|| {
            let scheduled = condition("PodScheduled").unwrap().last_transition_time.as_ref();
            let workload = &self.world.workloads[&host(&pod.namespace().unwrap(), &pod.labels()["app"])];
            let mut container = Container::new(pod, workload.clone(), scheduled.unwrap().0.as_second());
            if condition("Ready").is_some() {
                // The snapshot already has the status that results.
                container.advance(&self.world, clock());
                container.is_unsent = false;
            }
            container
        });
        container.is_deleted = pod.metadata.deletion_timestamp.is_some();
        // The node controller can mark a pod as not ready after its node has returned.
        container.is_unsent |= container.is_ready && condition("Ready").is_none();
    }

    fn advance(&mut self, now: Time) -> Vec<Update> {
        let (mut updates, mut serving) = (Vec::new(), BTreeSet::new());
        for container in self.containers.values_mut() {
            if self.is_building {
                container.advance(&self.world, container.scheduled + SKIPPED_SECONDS);
                container.events.clear();
            } else {
                container.advance(&self.world, now);
            }
            if self.world.is_down(&container.node, now) {
                continue;
            }
            if container.is_ready {
                serving.insert(Arc::as_ptr(&container.workload));
            }
            let events = take_events(container, now);
            if container.is_unsent || container.is_deleted || !events.is_empty() {
                updates.push(Update {
                    namespace: container.workload.namespace.clone(),
                    pod: container.pod.clone(),
                    uid: container.uid.clone(),
                    // A stopped pod stays for one round, as in a graceful shutdown.
                    is_deleted: container.is_deleted && container.state == State::Ended && !container.is_unsent,
                    status: std::mem::take(&mut container.is_unsent).then(|| status(container)),
                    events,
                });
            }
        }
        for (host, workload) in self.world.workloads.clone() {
            let is_down = !self.is_building && !serving.contains(&Arc::as_ptr(&workload));
            self.world.set(&host, is_down.then_some(Fault::Down), now);
        }
        updates
    }
}

pub(super) async fn watch_pods(client: Client, kubelet: Shared) {
    let scheduled = watcher::Config::default().fields("spec.nodeName!=");
    let mut events = watcher(Api::<Pod>::all(client), scheduled).default_backoff().boxed();
    while let Some(event) = events.next().await {
        let mut kubelet = kubelet.lock().unwrap();
        match event {
            Ok(watcher::Event::Apply(pod) | watcher::Event::InitApply(pod)) => kubelet.admit(&pod),
            Ok(watcher::Event::Delete(pod)) => drop(kubelet.containers.remove(&pod.uid().unwrap())),
            Ok(watcher::Event::InitDone) => kubelet.has_listed = true,
            Ok(watcher::Event::Init) | Err(_) => {}
        }
    }
}

/// Checks all containers once a second, as the kubelet does.
pub(super) async fn sync_pods(client: Client, kubelet: Shared) {
    let (client, kubelet, mut rounds) = (&client, &kubelet, interval(Duration::from_secs(1)));
    rounds.set_missed_tick_behavior(MissedTickBehavior::Skip);
    loop {
        rounds.tick().await;
        let updates = kubelet.lock().unwrap().advance(clock());
        let send = |update: Update| async move {
            match write(client, &update).await {
                Ok(()) => {}
                Err(kube::Error::Api(status)) if status.code == 404 => {}
                Err(error) => {
                    eprintln!("kubelet: retrying {}: {error}", update.pod);
                    let containers = &mut kubelet.lock().unwrap().containers;
                    containers
                        .entry(update.uid)
                        .and_modify(|container| container.is_unsent = true);
                }
            }
        };
        stream::iter(updates).for_each_concurrent(CONCURRENT_WRITES, send).await;
    }
}

async fn write(client: &Client, update: &Update) -> kube::Result<()> {
    let [pods, events] = ["Pod", "Event"].map(|kind| api(client, kind, Some(&update.namespace)));
    let params = PatchParams::apply("kubelet");
    if let Some(status) = &update.status {
        let patch = Patch::Strategic(json!({"metadata": {"uid": update.uid}, "status": status}));
        pods.patch_status(&update.pod, &params, &patch).await?;
    }
    for event in &update.events {
        // A namespace that is being deleted refuses events.
        let _ = events
            .patch(text(&event["metadata"]["name"]), &params, &Patch::Apply(event))
            .await;
    }
    if update.is_deleted {
        let same_pod = Preconditions {
            uid: Some(update.uid.clone()),
            resource_version: None,
        };
        let params = DeleteParams::default().grace_period(0).preconditions(same_pod);
        pods.delete(&update.pod, &params).await?;
    }
    Ok(())
}
