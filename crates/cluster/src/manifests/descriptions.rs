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
/// Each change gets a copy, and a tenant can write a description of any length.
const MAX_DESCRIPTION_BYTES: usize = 2000;

/// The revisions of a namespace, by the creation and the name of their Secret.
type Revisions = BTreeMap<(Timestamp, String), Revision>;

/// The revisions that can have made an observed change. Their manifests are not kept.
#[derive(OpaqueDebug)]
pub struct HelmDescriptions {
    client: Client,
    /// By namespace.
    revisions: BTreeMap<String, Revisions>,
}

enum Revision {
    Read {
        description: Option<String>,
        /// The kind and the name of each object.
        objects: BTreeSet<(String, String)>,
    },
    Unread(Instant),
    /// The upgrade is running or has failed, or a later diagnosis reads it.
    Skipped,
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
                _ if reads == MAX_READS || !has_succeeded(secret) => Revision::Skipped,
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
            let revisions = self.revisions.get(&change.resource.namespace);
            if let Some(description) = revisions.and_then(|it| description_of(it, change)) {
                let reasons: Vec<&str> = [description].into_iter().chain(change.reason.as_deref()).collect();
                change.reason = Some(reasons.join("; "));
            }
        }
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
            description: release.description.as_deref().map(|text| first_words(text).to_owned()),
        }
    }
}

/// Returns the description of the last revision before a change that has its object.
fn description_of<'a>(revisions: &'a Revisions, change: &Change) -> Option<&'a str> {
    let time = time_of_helm(change)?;
    let object = (change.resource.kind.clone(), change.resource.name.clone());
    let mut releases = BTreeSet::new();
    for ((created, secret), revision) in revisions.iter().rev() {
        // Helm names the Secret `sh.helm.release.v1.RELEASE.vREVISION`.
        let release = secret.rsplit_once('.').map(|(release, _)| release);
        // Only the last revision of a release can have made the change, even if it is not read.
        if !is_during_upgrade(time, *created) || !releases.insert(release) {
            continue;
        }
        if let Revision::Read { description, objects } = revision
            && objects.contains(&object)
        {
            return description.as_deref();
        }
    }
    None
}

/// Cuts between words, because a part of a password would not be masked.
fn first_words(text: &str) -> &str {
    if text.len() <= MAX_DESCRIPTION_BYTES {
        return text;
    }
    let start = &text[..text.floor_char_boundary(MAX_DESCRIPTION_BYTES)];
    start.rsplit_once(char::is_whitespace).map_or("…", |(words, _)| words)
}

/// A running or failed revision has Helm's own description.
fn has_succeeded(secret: &ObjectMeta) -> bool {
    matches!(label(secret, "status"), Some("deployed" | "superseded"))
}

/// Returns the Secrets of the revisions during which Helm has changed something.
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
        if label(secret, "owner") == Some("helm") && times.iter().any(|time| is_during_upgrade(*time, created.0)) {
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

#[cfg(test)]
mod tests {
    use super::{Revision, Revisions, description_of, first_words};
    use jiff::Timestamp;
    use opsdeck_diagnosis::Change;
    use serde_json::json;

    fn at(minute: u8) -> Timestamp {
        format!("2026-01-01T12:{minute:02}:00Z").parse().expect("a time")
    }

    #[test]
    fn later_upgrade_gets_no_earlier_description() {
        let first = Revision::Read {
            description: Some("Do not roll back".into()),
            objects: [("Deployment".to_owned(), "web".to_owned())].into(),
        };
        let revisions = Revisions::from([
            ((at(0), "sh.helm.release.v1.shop.v1".to_owned()), first),
            ((at(1), "sh.helm.release.v1.other.v7".to_owned()), Revision::Skipped),
            ((at(5), "sh.helm.release.v1.shop.v2".to_owned()), Revision::Skipped),
        ]);
        for (minute, expected) in [(2, Some("Do not roll back")), (6, None)] {
            let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "web"});
            let change = json!({"resource": resource, "field": "spec.replicas", "time": at(minute).to_string()});
            let change: Change = serde_json::from_value(change).expect("a change");
            assert_eq!(description_of(&revisions, &change), expected, "{minute}");
        }
    }

    #[test]
    fn long_description_is_cut_between_words() {
        let text = format!("Do not roll back {}", "é".repeat(5000));
        assert_eq!(first_words(&text), "Do not roll back");
    }
}
