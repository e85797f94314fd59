//! Reads the Secrets that channels name. Each read is a task of its own, so a slow one delays no
//! other.

use crate::lock;
use k8s_openapi::api::core::v1::Secret;
use kube::{Api, Client};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::StringMap;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{Notify, watch},
    time::{Instant, timeout, timeout_at},
};

const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// A Secret that nobody has asked for in this time is forgotten, because it may have been rotated.
const MAX_UNUSED_TIME: Duration = Duration::from_secs(60);

type Content = Result<StringMap, SecretError>;

/// The default has no cluster.
/// `Debug` leaves out the content of the Secrets.
#[derive(Default, OpaqueDebug)]
pub struct SecretCache {
    client: Option<Client>,
    /// Namespace and name of Opsdeck's own Secrets.
    reserved: Vec<(String, String)>,
    /// Namespace and name of the Secrets that an admin has allowed.
    listed: Vec<(String, String)>,
    entries: Mutex<BTreeMap<(String, String), Entry>>,
    changed: Arc<Notify>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum SecretError {
    NoCluster,
    InvalidName,
    /// The Secret is one of Opsdeck's own.
    Reserved,
    Unlisted,
    Missing,
    Forbidden,
    /// The API server has not responded yet, or with an error that can pass.
    Unavailable,
}

#[derive(Clone)]
struct Entry {
    read_started: Instant,
    cached: watch::Sender<Cached>,
}

struct Cached {
    content: Content,
    is_reading: bool,
}

impl SecretCache {
    /// Reads only the `listed` Secrets, each `NAME` in `own_namespace` or `NAMESPACE/NAME`, and
    /// never the `reserved` ones of `own_namespace`.
    pub fn new(client: Client, own_namespace: &str, listed: &[String], reserved: &[String]) -> Self {
        let listed = listed
            .iter()
            .map(|entry| entry.split_once('/').unwrap_or((own_namespace, entry)));
        let reserved = reserved.iter().map(|name| (own_namespace.to_owned(), name.clone()));
        Self {
            client: Some(client),
            reserved: reserved.collect(),
            listed: listed
                .map(|(namespace, name)| (namespace.into(), name.into()))
                .collect(),
            ..Self::default()
        }
    }

    /// Returns the entries of a Secret, and reads them again if they are older than `max_age`. A
    /// read that takes longer than `max_wait` continues, and its callers get the earlier result.
    pub async fn get(&self, namespace: &str, name: &str, max_age: Duration, max_wait: Duration) -> Content {
        let client = self.client.as_ref().ok_or(SecretError::NoCluster)?;
        let key = (namespace.to_owned(), name.to_owned());
        // The name becomes a part of a URL, in which `..` or `?` could select another object.
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if !name
            .split('.')
            .all(|part| !part.is_empty() && part.chars().all(is_plain))
        {
            return Err(SecretError::InvalidName);
        }
        if self.reserved.contains(&key) {
            return Err(SecretError::Reserved);
        }
        // The rights for fixes and Instances cover Secrets that no policy may name.
        if !self.listed.contains(&key) {
            return Err(SecretError::Unlisted);
        }
        let entry = self.entry(client, key, max_age);
        let mut cached = entry.cached.subscribe();
        let deadline = entry.read_started + max_wait;
        drop(timeout_at(deadline, cached.wait_for(|cached| !cached.is_reading)).await);
        entry.cached.borrow().content.clone()
    }

    /// Resolves when a read has a new result.
    pub async fn changed(&self) {
        self.changed.notified().await;
    }

    /// Returns the entry of a Secret, and starts a read if it is missing or old.
    fn entry(&self, client: &Client, key: (String, String), max_age: Duration) -> Entry {
        let mut entries = lock(&self.entries);
        entries.retain(|_, entry| entry.read_started.elapsed() < MAX_UNUSED_TIME);
        let known = entries.get(&key);
        let is_current = |entry: &&Entry| entry.read_started.elapsed() < max_age || entry.cached.borrow().is_reading;
        if let Some(entry) = known.filter(is_current) {
            return entry.clone();
        }
        let content = known.map_or(Err(SecretError::Unavailable), |entry| {
            entry.cached.borrow().content.clone()
        });
        let entry = Entry {
            read_started: Instant::now(),
            cached: watch::Sender::new(Cached {
                content,
                is_reading: true,
            }),
        };
        let api = Api::namespaced(client.clone(), &key.0);
        tokio::spawn(refresh(api, key.1.clone(), entry.cached.clone(), self.changed.clone()));
        entries.insert(key, entry.clone());
        entry
    }
}

async fn refresh(api: Api<Secret>, name: String, cached: watch::Sender<Cached>, changed: Arc<Notify>) {
    let content = match timeout(READ_TIMEOUT, api.get_opt(&name)).await {
        Ok(Ok(secret)) => secret.map(entries).ok_or(SecretError::Missing),
        Ok(Err(kube::Error::Api(status))) if status.code == 403 => Err(SecretError::Forbidden),
        _ => Err(SecretError::Unavailable),
    };
    // An outage of the API server keeps the earlier result.
    let is_new = content != Err(SecretError::Unavailable) && content != cached.borrow().content;
    cached.send_modify(|cached| {
        cached.is_reading = false;
        if is_new {
            cached.content = content;
        }
    });
    if is_new {
        changed.notify_one();
    }
}

/// Removes the line break that `echo` and editors add to a value.
fn entries(secret: Secret) -> StringMap {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim_end_matches(['\r', '\n']).to_owned();
    let data = secret.data.into_iter().flatten();
    data.map(|(key, value)| (key, text(&value.0))).collect()
}
