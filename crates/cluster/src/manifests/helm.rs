//! Reads Helm's releases from their Secrets. The format is in `pkg/storage/driver/util.go` of Helm.

use super::{READ_TIMEOUT, RETRY_INTERVAL, name, namespace};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use flate2::read::GzDecoder;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{api::core::v1::Secret, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use kube::{Api, Client};
use opsdeck_diagnosis::{Cluster, Release};
use opsdeck_resources::manifest;
use serde::Deserialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    io::{BufReader, Read as _},
};
use tokio::time::{Instant, timeout_at};

const MAX_RELEASES_PER_NAMESPACE: usize = 30;
/// Applies after the decompression. A release also contains its chart.
const MAX_RELEASE_BYTES: u64 = 16 << 20;
/// Applies to the manifests of all releases together.
const MAX_MANIFEST_BYTES: usize = 16 << 20;
/// The descriptions that Helm writes by itself.
const OWN_DESCRIPTIONS: [&str; 6] = [
    "Release \"",
    "Rollback \"",
    "Upgrade \"",
    "Install complete",
    "Upgrade complete",
    "Rollback to",
];
const RECENT_UPGRADE: SignedDuration = SignedDuration::from_hours(1);

/// The deployed releases, by the namespace and the UID of their Secret.
#[derive(Default)]
pub(super) struct Releases(BTreeMap<(String, Option<String>), Cached>);

struct Cached {
    at: Instant,
    bytes: usize,
    release: Option<Release>,
}

#[derive(Deserialize)]
struct StoredRelease {
    name: String,
    version: u32,
    manifest: String,
    info: Info,
}

#[derive(Deserialize)]
struct Info {
    #[serde(default)]
    description: String,
}

impl Releases {
    /// Reads the releases that are new in some namespaces. Returns whether any has come or gone.
    pub(super) async fn update(
        &mut self,
        client: &Client,
        cluster: &Cluster,
        namespaces: &BTreeSet<String>,
        now: Timestamp,
    ) -> bool {
        let mut deployed = BTreeMap::new();
        for name in namespaces {
            let secrets = secrets(cluster, name, "deployed").take(MAX_RELEASES_PER_NAMESPACE);
            deployed.extend(secrets.map(|secret| ((name.clone(), secret.uid.clone()), secret)));
        }
        let mut has_changed = self.0.keys().any(|key| !deployed.contains_key(key));
        (self.0)
            .retain(|key, it| deployed.contains_key(key) && (it.release.is_some() || it.at.elapsed() < RETRY_INTERVAL));
        deployed.retain(|key, _| !self.0.contains_key(key));
        let at = Instant::now();
        let mut room = MAX_MANIFEST_BYTES - self.0.values().map(|cached| cached.bytes).sum::<usize>();
        for (key, secret) in deployed {
            let before = room;
            let read = read_deployed(client, secret, predecessor(cluster, secret, now), &mut room);
            let release = timeout_at(at + READ_TIMEOUT, read).await.ok().flatten();
            let bytes = before - room;
            has_changed |= release.is_some();
            self.0.insert(key, Cached { at, bytes, release });
        }
        has_changed
    }

    pub(super) fn in_namespace(&self, name: &str) -> Vec<&Release> {
        let own = self.0.iter().filter(|((namespace, _), _)| namespace == name);
        own.filter_map(|(_, cached)| cached.release.as_ref()).collect()
    }
}

fn secrets<'a>(cluster: &'a Cluster, place: &'a str, status: &'a str) -> impl Iterator<Item = &'a ObjectMeta> {
    let all = cluster.secrets.iter().map(|secret| &**secret);
    all.filter(move |it| {
        namespace(it) == place && (label(it, "owner"), label(it, "status")) == (Some("helm"), Some(status))
    })
}

/// Returns the Secret of the revision that a recent upgrade has replaced.
fn predecessor<'a>(cluster: &'a Cluster, deployed: &'a ObjectMeta, now: Timestamp) -> Option<&'a ObjectMeta> {
    let is_recent = now.duration_since(deployed.creation_timestamp.as_ref()?.0) <= RECENT_UPGRADE;
    secrets(cluster, namespace(deployed), "superseded")
        .filter(|secret| is_recent && label(secret, "name") == label(deployed, "name"))
        .max_by_key(|secret| label(secret, "version")?.parse::<u32>().ok())
}

pub(super) fn label<'a>(secret: &'a ObjectMeta, key: &str) -> Option<&'a str> {
    Some(secret.labels.as_ref()?.get(key)?)
}

async fn read_deployed(
    client: &Client,
    deployed: &ObjectMeta,
    previous: Option<&ObjectMeta>,
    room: &mut usize,
) -> Option<Release> {
    let (mut release, info) = read(client, deployed, room).await?;
    // Somebody had a reason to leave the revision before a rollback.
    if let Some(previous) = previous.filter(|_| !info.description.starts_with("Rollback")) {
        release.previous = read(client, previous, room).await.map(|(it, _)| Box::new(it));
    }
    Some(release)
}

pub(super) async fn read_revision(client: &Client, secret: &ObjectMeta) -> Option<Release> {
    let mut room = MAX_MANIFEST_BYTES;
    read(client, secret, &mut room).await.map(|(release, _)| release)
}

/// Reads one revision, and subtracts the size of its manifests from `room`.
async fn read(client: &Client, secret: &ObjectMeta, room: &mut usize) -> Option<(Release, Info)> {
    let secrets = Api::<Secret>::namespaced(client.clone(), namespace(secret));
    let data = secrets.get(name(secret)).await.ok()?.data?;
    let compressed = BASE64_STANDARD.decode(&data.get("release")?.0).ok()?;
    let json = GzDecoder::new(compressed.as_slice()).take(MAX_RELEASE_BYTES);
    let stored: StoredRelease = serde_json::from_reader(BufReader::new(json)).ok()?;
    *room = room.checked_sub(stored.manifest.len())?;
    let objects = stored
        .manifest
        .split_inclusive("\n---\n")
        .flat_map(manifest::read_rendered);
    let description = &stored.info.description;
    let is_stated = !description.is_empty() && !OWN_DESCRIPTIONS.iter().any(|it| description.starts_with(it));
    let release = Release {
        description: is_stated.then(|| description.clone()),
        name: stored.name,
        revision: stored.version,
        time: secret.creation_timestamp.as_ref().map(|time| time.0),
        manifests: objects.filter(|object| object["kind"] != "Secret").collect(),
        previous: None,
    };
    Some((release, stored.info))
}
