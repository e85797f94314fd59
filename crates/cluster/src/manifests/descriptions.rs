//! Adds the text of `helm upgrade --description` to the changes that a server has observed.

use super::{
    READ_TIMEOUT, RETRY_INTERVAL,
    helm::{label, read_revision},
    name, namespace,
};
use crate::ObjectWatches;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Client;
use opsdeck_diagnosis::{Change, Cluster, Release};
use opsdeck_macros::OpaqueDebug;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};
use tokio::time::{Instant, timeout_at};

/// Helm stores a revision before it runs the hooks, and writes the objects after them.
const MAX_UPGRADE_TIME: SignedDuration = SignedDuration::from_mins(15);
/// Further revisions wait for the next diagnosis.
const MAX_READS: usize = 10;

/// The revisions that can have made an observed change. Their manifests are not kept.
#[derive(OpaqueDebug)]
pub struct HelmDescriptions {
    client: Client,
    /// By namespace, and then by the creation and the name of their Secret.
    revisions: BTreeMap<String, BTreeMap<(Timestamp, String), Revision>>,
}

enum Revision {
    Read {
        description: Option<String>,
        /// The kind and the name of each object.
        objects: BTreeSet<(String, String)>,
    },
    Unread(Instant),
}

impl HelmDescriptions {
    pub fn new(watches: &ObjectWatches) -> Self {
        Self {
            client: watches.client(),
            revisions: BTreeMap::new(),
        }
    }

    /// Reads the revisions that are new, the latest first.
    pub async fn update(&mut self, cluster: &Cluster) {
        let mut earlier = std::mem::take(&mut self.revisions);
        let (now, mut reads) = (Instant::now(), 0);
        for (created, secret) in upgrades(cluster) {
            let key = (created, name(secret).to_owned());
            let known = earlier.get_mut(namespace(secret)).and_then(|it| it.remove(&key));
            let revision = match known {
                Some(read @ Revision::Read { .. }) => read,
                Some(Revision::Unread(at)) if at.elapsed() < RETRY_INTERVAL => Revision::Unread(at),
                _ if reads == MAX_READS => continue,
                _ => {
                    reads += 1;
                    let read = timeout_at(now + READ_TIMEOUT, read_revision(&self.client, secret)).await;
                    read.ok().flatten().map_or(Revision::Unread(now), Revision::of)
                }
            };
            let of_namespace = self.revisions.entry(namespace(secret).to_owned()).or_default();
            of_namespace.insert(key, revision);
        }
    }

    pub fn add_to(&self, cluster: &mut Cluster) {
        for change in &mut cluster.observed_changes {
            if let Some(description) = self.of(change) {
                let reasons: Vec<&str> = [description].into_iter().chain(change.reason.as_deref()).collect();
                change.reason = Some(reasons.join("; "));
            }
        }
    }

    /// Returns the description of the last revision before a change that has its object.
    fn of(&self, change: &Change) -> Option<&str> {
        let (time, resource) = (time_of_helm(change)?, &change.resource);
        let revisions = self.revisions.get(&resource.namespace)?.iter().rev();
        let mut earlier = revisions.filter(|((created, _), _)| is_during_upgrade(time, *created));
        let object = (resource.kind.clone(), resource.name.clone());
        earlier.find_map(|(_, revision)| match revision {
            Revision::Read { description, objects } if objects.contains(&object) => Some(description.as_deref()),
            _ => None,
        })?
    }
}

impl Revision {
    fn of(release: Release) -> Self {
        let objects = release.manifests.iter().filter_map(|object| {
            let (kind, name) = (object["kind"].as_str()?, object["metadata"]["name"].as_str()?);
            Some((kind.to_owned(), name.to_owned()))
        });
        Self::Read {
            objects: objects.collect(),
            description: release.description,
        }
    }
}

/// Returns the Secrets of the finished revisions during which Helm has changed something.
fn upgrades(cluster: &Cluster) -> Vec<(Timestamp, &ObjectMeta)> {
    let mut writes = BTreeMap::<&str, BTreeSet<Timestamp>>::new();
    for change in &cluster.observed_changes {
        if let Some(time) = time_of_helm(change) {
            writes.entry(&change.resource.namespace).or_default().insert(time);
        }
    }
    let mut found = Vec::new();
    for secret in cluster.secrets.iter().map(|secret| &**secret) {
        let (Some(times), Some(created)) = (writes.get(namespace(secret)), &secret.creation_timestamp) else {
            continue;
        };
        let is_finished = matches!(label(secret, "status"), Some("deployed" | "superseded"));
        if label(secret, "owner") == Some("helm")
            && is_finished
            && times.iter().any(|time| is_during_upgrade(*time, created.0))
        {
            found.push((created.0, secret));
        }
    }
    found.sort_by_key(|(created, _)| Reverse(*created));
    found
}

fn time_of_helm(change: &Change) -> Option<Timestamp> {
    // A removed field has no manager.
    let is_of_other = change.manager.as_ref().is_some_and(|it| !it.contains("helm"));
    if is_of_other { None } else { change.time }
}

fn is_during_upgrade(time: Timestamp, start: Timestamp) -> bool {
    (SignedDuration::ZERO..=MAX_UPGRADE_TIME).contains(&time.duration_since(start))
}
