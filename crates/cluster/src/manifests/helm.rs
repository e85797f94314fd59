//! Reads Helm's releases from their Secrets.

use super::{
    READ_TIMEOUT, RETRY_INTERVAL, name, namespace,
    release::{Decoded, Keep, decode},
};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{api::core::v1::Secret, apimachinery::pkg::apis::meta::v1::ObjectMeta};
use kube::{Api, Client};
use opsdeck_diagnosis::{Cluster, Release};
use opsdeck_resources::limits::Size;
use std::collections::{BTreeMap, BTreeSet};
use tokio::{
    task::spawn_blocking,
    time::{Instant, timeout_at},
};

const MAX_RELEASES_PER_NAMESPACE: usize = 30;
/// Applies to the manifests of all releases together.
const MAX_KEPT: Size = Size {
    values: 1_000_000,
    bytes: 16 << 20,
};
const RECENT_UPGRADE: SignedDuration = SignedDuration::from_hours(1);

/// The deployed releases, by the namespace and the UID of their Secret.
#[derive(Default)]
pub(super) struct Releases(BTreeMap<(String, Option<String>), Cached>);

struct Cached {
    at: Instant,
    size: Size,
    release: Option<Release>,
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
        let mut room = self.0.values().fold(MAX_KEPT, |room, cached| room - cached.size);
        for (key, secret) in deployed {
            let before = room;
            let read = read_deployed(client, secret, predecessor(cluster, secret, now), &mut room);
            let release = timeout_at(at + READ_TIMEOUT, read).await.ok().flatten();
            let size = before - room;
            has_changed |= release.is_some();
            self.0.insert(key, Cached { at, size, release });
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
    room: &mut Size,
) -> Option<Release> {
    let Decoded {
        mut release,
        is_rollback,
    } = read(client, deployed, room).await?;
    // Somebody had a reason to leave the revision before a rollback.
    if !is_rollback && let Some(previous) = previous {
        release.previous = read(client, previous, room).await.map(|it| Box::new(it.release));
    }
    Some(release)
}

/// Returns the encoded release of a Secret, or None if the request fails.
pub(super) async fn fetch(client: &Client, secret: &ObjectMeta) -> Option<Vec<u8>> {
    let secrets = Api::<Secret>::namespaced(client.clone(), namespace(secret));
    let mut data = secrets.get(name(secret)).await.ok()?.data.unwrap_or_default();
    Some(data.remove("release").unwrap_or_default().0)
}

/// Reads one revision, and subtracts the size of its manifests from `room`.
async fn read(client: &Client, secret: &ObjectMeta, room: &mut Size) -> Option<Decoded> {
    let entry = fetch(client, secret).await?;
    let mut decoded = spawn_blocking(move || decode(&entry, Keep::Manifest))
        .await
        .ok()?
        .ok()?;
    let sizes = decoded.release.manifests.iter().map(|it| Size::of(it.real_value()));
    room.spend(sizes.sum()).ok()?;
    decoded.release.time = secret.creation_timestamp.as_ref().map(|time| time.0);
    Some(decoded)
}
