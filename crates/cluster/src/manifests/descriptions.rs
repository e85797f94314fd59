//! Adds the text of `helm upgrade --description` to the changes that a server has observed.

use super::{
    READ_TIMEOUT, RETRY_INTERVAL,
    helm::{fetch, label},
    name, namespace,
    release::{Keep, decode},
};
use crate::ObjectWatches;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Client;
use opsdeck_diagnosis::{Change, Cluster, MAX_UPGRADE_TIME, Note, NotePlace, Release, shares::take_turns};
use opsdeck_macros::OpaqueDebug;
use opsdeck_masking::UnmaskedText;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    hash::{DefaultHasher, Hash as _, Hasher as _},
    time::Duration,
};
use tokio::{
    task::{JoinSet, spawn_blocking},
    time::{Instant, timeout, timeout_at},
};

/// Further revisions wait for the next diagnosis.
const MAX_READS: usize = 10;
/// The time for the reads of one namespace in each `RETRY_INTERVAL`.
const READ_TIME_PER_NAMESPACE: Duration = Duration::from_secs(1);
/// A diagnosis waits this long for the reads that it starts, so that a change usually has its
/// description from the start. Slower reads continue in the background.
const MAX_WAIT: Duration = Duration::from_secs(1);
const MAX_REVISIONS_PER_NAMESPACE: usize = 200;
const MAX_OBJECTS_PER_REVISION: usize = 2000;
/// A removal has the time at which the watch has delivered it.
const END_TOLERANCE: SignedDuration = SignedDuration::from_mins(1);

/// The revisions of a namespace, by the creation and the name of their Secret.
type Revisions = BTreeMap<(Timestamp, String), Revision>;

/// The revisions that can have made an observed change. Their manifests are not kept.
#[derive(OpaqueDebug)]
pub struct HelmDescriptions {
    client: Client,
    /// By namespace.
    revisions: BTreeMap<String, Revisions>,
    read_times: ReadTimes,
    /// Has at most one task, so that only one release is in memory.
    reading: JoinSet<Batch>,
}

/// The results of one task.
struct Batch {
    revisions: Vec<(Timestamp, ObjectMeta, Revision)>,
    read_times: ReadTimes,
}

/// The start of the present interval of each namespace, and the time that its reads have taken.
#[derive(Clone, Default)]
struct ReadTimes(BTreeMap<String, (Instant, Duration)>);

enum Revision {
    Read {
        /// The number of the revision, and its text.
        description: Option<(u32, UnmaskedText)>,
        /// The [`object_id`] of each object.
        objects: BTreeSet<u64>,
        ended: Option<Timestamp>,
    },
    Unread(Instant),
    /// The release is invalid or too large, and is not read again.
    Refused,
    /// The upgrade is running or has failed, or a later diagnosis reads it.
    Skipped,
}

impl HelmDescriptions {
    pub fn new(watches: &ObjectWatches) -> Self {
        Self::with_client(watches.client())
    }

    fn with_client(client: Client) -> Self {
        Self {
            client,
            revisions: BTreeMap::new(),
            read_times: ReadTimes::default(),
            reading: JoinSet::new(),
        }
    }

    /// Reads the revisions that are new. The namespaces take turns, each with its latest first.
    pub async fn update(&mut self, cluster: &Cluster) {
        if let Some(Ok(batch)) = self.reading.try_join_next() {
            self.store(batch);
        }
        let due = self.select(cluster);
        if due.is_empty() || !self.reading.is_empty() {
            return;
        }
        self.reading
            .spawn(Batch::read(self.client.clone(), due, self.read_times.clone()));
        if let Ok(Some(Ok(batch))) = timeout(MAX_WAIT, self.reading.join_next()).await {
            self.store(batch);
        }
    }

    /// Keeps the revisions that can have made a change, and returns those to read next.
    fn select(&mut self, cluster: &Cluster) -> Vec<(Timestamp, ObjectMeta)> {
        let (mut earlier, mut due) = (std::mem::take(&mut self.revisions), Vec::new());
        self.read_times.expire(Instant::now());
        for (created, secret) in upgrades(cluster) {
            let key = (created, name(secret).to_owned());
            let known = earlier.get_mut(namespace(secret)).and_then(|it| it.remove(&key));
            let revision = known.unwrap_or(Revision::Skipped);
            let is_due = match revision {
                Revision::Read { .. } | Revision::Refused => false,
                Revision::Unread(at) => at.elapsed() >= RETRY_INTERVAL,
                Revision::Skipped => has_succeeded(secret),
            };
            if is_due && due.len() < MAX_READS && !self.read_times.is_used_up(namespace(secret)) {
                due.push((created, secret.clone()));
            }
            let of_namespace = self.revisions.entry(namespace(secret).to_owned()).or_default();
            of_namespace.insert(key, revision);
        }
        due
    }

    fn store(&mut self, batch: Batch) {
        self.read_times = batch.read_times;
        for (created, secret, revision) in batch.revisions {
            let of_namespace = self.revisions.entry(namespace(&secret).to_owned()).or_default();
            of_namespace.insert((created, name(&secret).to_owned()), revision);
        }
    }

    pub fn add_to(&self, cluster: &mut Cluster) {
        for change in &mut cluster.observed_changes {
            let revisions = self.revisions.get(&change.resource.namespace);
            if let Some((number, description)) = revisions.and_then(|it| description_of(it, change)) {
                let reasons: Vec<&str> = [description].into_iter().chain(change.reason.as_deref()).collect();
                change.reason = Some(reasons.join("; "));
                change.notes.push(Note::new(
                    &change.resource,
                    NotePlace::Release(number),
                    description,
                    change.time,
                ));
            }
        }
    }
}

impl Batch {
    async fn read(client: Client, due: Vec<(Timestamp, ObjectMeta)>, mut read_times: ReadTimes) -> Self {
        let (deadline, mut revisions) = (Instant::now() + READ_TIMEOUT, Vec::new());
        for (created, secret) in due {
            let started = Instant::now();
            if started >= deadline || read_times.is_used_up(namespace(&secret)) {
                continue;
            }
            let revision = match timeout_at(deadline, fetch(&client, &secret)).await {
                Ok(Some(entry)) => Revision::decode(entry, &secret).await,
                Ok(None) | Err(_) => Revision::Unread(started),
            };
            read_times.add(namespace(&secret), started, Instant::now());
            revisions.push((created, secret, revision));
        }
        Self { revisions, read_times }
    }
}

impl ReadTimes {
    fn expire(&mut self, now: Instant) {
        self.0
            .retain(|_, (start, _)| now.duration_since(*start) < RETRY_INTERVAL);
    }

    fn add(&mut self, namespace: &str, start: Instant, end: Instant) {
        let (_, used) = self.0.entry(namespace.to_owned()).or_insert((start, Duration::ZERO));
        *used += end.duration_since(start);
    }

    fn is_used_up(&self, namespace: &str) -> bool {
        self.0
            .get(namespace)
            .is_some_and(|(_, used)| *used >= READ_TIME_PER_NAMESPACE)
    }
}

impl Revision {
    async fn decode(entry: Vec<u8>, secret: &ObjectMeta) -> Self {
        match spawn_blocking(move || decode(&entry, Keep::KindAndName)).await {
            Ok(Ok(decoded)) => Self::of(&decoded.release, end_of_upgrade(secret)),
            Ok(Err(error)) => {
                let (namespace, secret) = (namespace(secret), name(secret));
                tracing::warn!(namespace, secret, %error, "cannot read the description of a Helm release");
                Self::Refused
            }
            Err(_) => Self::Refused,
        }
    }

    fn of(release: &Release, ended: Option<Timestamp>) -> Self {
        let objects = release.manifests.iter().filter_map(|manifest| {
            let object = manifest.real_value();
            let (kind, name) = (object["kind"].as_str()?, object["metadata"]["name"].as_str()?);
            Some(object_id(kind, name))
        });
        Self::Read {
            objects: objects.take(MAX_OBJECTS_PER_REVISION).collect(),
            ended,
            description: release.description.clone().map(|text| (release.revision, text)),
        }
    }
}

/// Returns a hash, because a tenant can write names of any length.
fn object_id(kind: &str, name: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    (kind, name).hash(&mut hasher);
    hasher.finish()
}

/// Returns the description of the last revision before a change that has its object.
fn description_of<'a>(revisions: &'a Revisions, change: &Change) -> Option<(u32, &'a str)> {
    let time = time_of_helm(change)?;
    let object = object_id(&change.resource.kind, &change.resource.name);
    let mut releases = BTreeSet::new();
    for ((created, secret), revision) in revisions.iter().rev() {
        // Helm names the Secret `sh.helm.release.v1.RELEASE.vREVISION`.
        let release = secret.rsplit_once('.').map(|(release, _)| release);
        // Only the last revision of a release can have made the change, even if it is not read.
        if !is_during_upgrade(time, *created) || !releases.insert(release) {
            continue;
        }
        if let Revision::Read {
            description,
            objects,
            ended,
        } = revision
            && objects.contains(&object)
        {
            // Without a manager, only the time tells a removal by Helm from one by somebody else.
            let is_later = ended.is_some_and(|end| time.duration_since(end) > END_TOLERANCE);
            if change.manager.is_none() && is_later {
                return None;
            }
            return description.as_ref().map(|(number, text)| (*number, text.real_value()));
        }
    }
    None
}

/// A running or failed revision has Helm's own description.
fn has_succeeded(secret: &ObjectMeta) -> bool {
    matches!(label(secret, "status"), Some("deployed" | "superseded"))
}

/// Helm writes the Secret at the end of the upgrade, and again when it supersedes the revision.
/// The label `modifiedAt` can be a copy from the revision before.
fn end_of_upgrade(secret: &ObjectMeta) -> Option<Timestamp> {
    let writes = secret.managed_fields.iter().flatten();
    writes.filter_map(|entry| Some(entry.time.as_ref()?.0)).max()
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
    in_turns(found)
}

/// Returns the latest revisions of each namespace, in the order in which they are read.
fn in_turns(mut found: Vec<(Timestamp, &ObjectMeta)>) -> Vec<(Timestamp, &ObjectMeta)> {
    found.sort_by_key(|(created, _)| Reverse(*created));
    let mut counts = BTreeMap::<&str, usize>::new();
    found.retain(|&(_, secret)| {
        let count = counts.entry(namespace(secret)).or_default();
        *count += 1;
        *count <= MAX_REVISIONS_PER_NAMESPACE
    });
    take_turns(found, |(_, secret)| namespace(secret))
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
    use super::*;
    use kube::client::Body;
    use serde_json::json;
    use std::{
        convert::Infallible,
        sync::{
            Arc,
            atomic::{AtomicUsize, Ordering},
        },
    };

    fn at(minute: u8) -> Timestamp {
        format!("2026-01-01T12:{minute:02}:00Z").parse().expect("a time")
    }

    #[test]
    fn later_upgrade_gets_no_earlier_description() {
        let first = Revision::Read {
            description: Some((1, "Do not roll back".into())),
            objects: [object_id("Deployment", "web")].into(),
            ended: None,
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
            assert_eq!(
                description_of(&revisions, &change).map(|(_, text)| text),
                expected,
                "{minute}"
            );
        }
    }

    fn release(names: impl Iterator<Item = String>) -> Release {
        let manifest = |name: String| json!({"kind": "Deployment", "metadata": {"name": name}});
        Release {
            name: "shop".into(),
            revision: 1,
            time: None,
            description: Some("Do not roll back".into()),
            manifests: names.map(|name| manifest(name).into()).collect(),
            previous: None,
        }
    }

    #[test]
    fn removal_after_upgrade_gets_no_description() {
        let secret = json!({"managedFields": [{"manager": "helm", "time": at(3).to_string()}]});
        let secret: ObjectMeta = serde_json::from_value(secret).expect("metadata");
        let revision = Revision::of(&release(["web".to_owned()].into_iter()), end_of_upgrade(&secret));
        let revisions = Revisions::from([((at(0), "sh.helm.release.v1.shop.v1".to_owned()), revision)]);
        for (minute, manager, is_described) in [(3, None, true), (5, None, false), (5, Some("helm"), true)] {
            let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "web"});
            let time = at(minute).to_string();
            let change = json!({"resource": resource, "field": "spec.paused", "time": time, "manager": manager});
            let change: Change = serde_json::from_value(change).expect("a change");
            assert_eq!(description_of(&revisions, &change).is_some(), is_described, "{minute}");
        }
    }

    #[test]
    fn many_revisions_displace_no_other_namespace() {
        let [noisy, shop] = ["noisy", "shop"].map(|name| ObjectMeta {
            namespace: Some(name.into()),
            ..ObjectMeta::default()
        });
        let mut found = vec![(at(1), &noisy); 1000];
        found.push((at(0), &shop));
        let turns = in_turns(found);
        assert_eq!(namespace(turns[1].1), "shop");
        assert_eq!(turns.len(), MAX_REVISIONS_PER_NAMESPACE + 1);
    }

    #[test]
    fn slow_reads_pause_only_their_namespace() {
        let (mut times, start) = (ReadTimes::default(), Instant::now());
        for is_used_up in [false, true] {
            times.add("noisy", start, start + READ_TIME_PER_NAMESPACE / 2);
            assert_eq!(times.is_used_up("noisy"), is_used_up);
        }
        assert!(!times.is_used_up("shop"));
        times.expire(start + RETRY_INTERVAL);
        assert!(!times.is_used_up("noisy"));
    }

    #[tokio::test(start_paused = true)]
    async fn invalid_release_is_read_once_in_background() {
        let responses = Arc::new(AtomicUsize::new(0));
        let counter = responses.clone();
        let server = tower::service_fn(move |_: http::Request<Body>| {
            let counter = counter.clone();
            async move {
                tokio::time::sleep(MAX_WAIT * 3).await;
                counter.fetch_add(1, Ordering::SeqCst);
                let secret = json!({"apiVersion": "v1", "kind": "Secret", "data": {"release": "AAAA"}});
                Ok::<_, Infallible>(http::Response::new(Body::from(secret.to_string().into_bytes())))
            }
        });
        let (mut cluster, time) = (Cluster::default(), at(0).to_string());
        let labels = json!({"owner": "helm", "status": "deployed"});
        let secret = json!({"namespace": "shop", "name": "shop.v1", "labels": labels, "creationTimestamp": time});
        cluster
            .add_trimmed("Secret", &json!({"metadata": secret}))
            .expect("a Secret");
        let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "web"});
        let change = json!({"resource": resource, "field": "spec.replicas", "time": time});
        cluster
            .observed_changes
            .push(serde_json::from_value(change).expect("a change"));

        let mut descriptions = HelmDescriptions::with_client(Client::new(server, "shop"));
        for expected in [0, 1, 1] {
            descriptions.update(&cluster).await;
            assert_eq!(responses.load(Ordering::SeqCst), expected);
            tokio::time::sleep(RETRY_INTERVAL * 2).await;
        }
    }

    #[test]
    fn objects_of_revision_are_limited() {
        let names = (0..=MAX_OBJECTS_PER_REVISION).map(|number| format!("web-{number}"));
        let revision = Revision::of(&release(names), None);
        assert!(matches!(revision, Revision::Read { objects, .. } if objects.len() == MAX_OBJECTS_PER_REVISION));
    }

    #[test]
    fn long_description_is_cut_between_words() {
        let text = format!("Do not roll back {}", "é".repeat(5000));
        assert_eq!(opsdeck_diagnosis::first_words(&text), "Do not roll back");
    }
}
