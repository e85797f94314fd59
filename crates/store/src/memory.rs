//! Stores the journal of changes. Every replica reads it at its start, and the leader writes it.

use crate::{document::Location, fixes::Control, source::BoxError, state_secrets::StateSecrets};
use futures_util::future::try_join_all;
use jiff::Timestamp;
use k8s_openapi::{ByteString, api::core::v1::Secret};
use kube::{
    Api, Client,
    api::{Patch, PatchParams, PostParams},
};
use opsdeck_cluster::files::{self, Access};
use opsdeck_cluster::journal::{
    Journal, MAX_SEGMENT_BYTES, MAX_SHARD_BYTES, SEGMENTS, SHARD_KEY, SHARDS, Shard, shard_names,
};
use opsdeck_domain::fixes::signature::Signer;
use serde_json::json;
use std::{io, path::PathBuf, pin::pin, time::Duration};
use tokio::{
    task::spawn_blocking,
    time::{Instant, sleep, timeout},
};

const IDLE_PAUSE: Duration = Duration::from_secs(1);
/// The pause after a write keeps to this rate, as long as it delays a change by at most this time.
const USUAL_BYTES_PER_SECOND: usize = 1500;
const MAX_USUAL_PAUSE: Duration = Duration::from_secs(15);
const MAX_RETRY_PAUSE: Duration = Duration::from_secs(300);
/// Replaces shards that others have damaged or deleted.
const REWRITE_INTERVAL: Duration = Duration::from_mins(30);
const ROUND_TIMEOUT: Duration = Duration::from_secs(60);
/// Applies to the round that is running at a shutdown, and again to the last save.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);
const MAX_BYTES_PER_SECOND: usize = 30_000;
// etcd holds the shards, and their earlier versions of up to ten minutes.
const _: () =
    assert!(2 * (SHARDS * MAX_SHARD_BYTES + SEGMENTS * MAX_SEGMENT_BYTES) + 600 * MAX_BYTES_PER_SECOND < 50_000_000);

#[derive(Debug)]
pub struct MemoryStore {
    journal: Journal,
    place: Place,
    names: Vec<String>,
    /// The key of the Secrets, as last read. Files have none.
    key: Option<Signer>,
    /// The last write of all shards. None unless each write since then has succeeded.
    rewritten: Option<Instant>,
    /// None before the first read.
    has_read_as_leader: Option<bool>,
    state_secrets: StateSecrets,
    /// The count of `state_secrets` at the last round.
    times_emptied: u64,
}

#[derive(Debug)]
enum Place {
    Secrets(Box<Api<Secret>>, Location<Control>),
    /// The path of the embedded store.
    Beside(PathBuf),
}

impl MemoryStore {
    /// Uses the Secrets `PREFIX-0` and following, encrypted with the key in `fixes_secret`.
    pub fn in_secrets(journal: Journal, client: Client, namespace: &str, prefix: &str, fixes_secret: &str) -> Self {
        let control = Location::secret(client.clone(), namespace, fixes_secret);
        let place = Place::Secrets(Box::new(Api::namespaced(client, namespace)), control);
        Self::new(journal, place, prefix)
    }

    /// Uses files beside the embedded store.
    pub fn beside(journal: Journal, store: PathBuf) -> Self {
        Self::new(journal, Place::Beside(store), "memory")
    }

    fn new(journal: Journal, place: Place, prefix: &str) -> Self {
        Self {
            journal,
            place,
            names: shard_names(prefix),
            key: None,
            rewritten: None,
            has_read_as_leader: None,
            state_secrets: StateSecrets::default(),
            times_emptied: 0,
        }
    }

    /// Writes all shards again when the other Secrets of the server were emptied.
    #[must_use]
    pub fn kept_by(mut self, secrets: &StateSecrets) -> Self {
        if let Place::Secrets(api, control) = self.place {
            self.place = Place::Secrets(api, control.kept_by(secrets));
        }
        self.state_secrets = secrets.clone();
        self
    }

    /// Keeps the stored journal current until `stop`, and then saves the last changes.
    pub async fn run(mut self, is_leader: impl Fn() -> bool + Sync, stop: impl Future<Output = ()>) {
        let (mut stop, mut failures) = (pin!(stop), 0);
        loop {
            let mut round = pin!(self.round(&is_leader, &mut failures));
            let pause = tokio::select! {
                pause = &mut round => pause,
                () = &mut stop => {
                    // After a cancelled round, the last save would have to write all shards again.
                    if timeout(SHUTDOWN_TIMEOUT, round).await.is_err() {
                        return;
                    }
                    break;
                }
            };
            tokio::select! {
                () = sleep(pause) => {}
                () = &mut stop => break,
            }
        }
        if self.journal.is_stored() {
            // The next leader finds unsaved changes by comparing the objects.
            let _ = timeout(SHUTDOWN_TIMEOUT, self.sync(&is_leader, &mut 0)).await;
        }
    }

    /// Syncs once, and returns the pause before the next round.
    async fn round(&mut self, is_leader: &(dyn Fn() -> bool + Sync), failures: &mut u32) -> Duration {
        let mut written = 0;
        let synced = timeout(ROUND_TIMEOUT, self.sync(is_leader, &mut written)).await;
        let synced = synced.unwrap_or_else(|elapsed| Err(elapsed.into()));
        self.journal.set_stored(synced.is_ok());
        *failures = if synced.is_ok() { 0 } else { *failures + 1 };
        let pause = match synced {
            Ok(()) => Duration::ZERO,
            Err(error) => {
                // The first attempt of a new installation can precede the key.
                if *failures == 2 {
                    tracing::warn!(
                        %error,
                        "cannot store the memory of changes, so a restart loses it. `opsdeck rbac` prints the \
                         Secrets and the permissions, and `helm upgrade` creates them again"
                    );
                }
                MAX_RETRY_PAUSE.min(Duration::from_secs(2_u64.saturating_pow(*failures)))
            }
        };
        // A retry writes all shards again, so it must keep to the rate, too.
        pause.max(write_pause(written))
    }

    /// Adds the stored bytes to `written`, also if another write fails.
    async fn sync(&mut self, is_leader: &(dyn Fn() -> bool + Sync), written: &mut usize) -> Result<(), BoxError> {
        let leads = is_leader();
        // A new leader must not overwrite what only the last one has seen.
        if self.has_read_as_leader.is_none_or(|has_led| leads && !has_led) {
            self.load().await?;
        }
        self.has_read_as_leader = Some(leads);
        let times_emptied = self.state_secrets.times_emptied();
        if self.times_emptied != times_emptied {
            (self.times_emptied, self.rewritten) = (times_emptied, None);
        }
        let rewritten = self.rewritten.take().filter(|at| at.elapsed() < REWRITE_INTERVAL);
        if !leads {
            return Ok(());
        }
        let journal = self.journal.clone();
        let writes = spawn_blocking(move || journal.take_writes(rewritten.is_some())).await??;
        let (is_rewrite, old_key) = (writes.len() > 1, self.key.clone());
        if !writes.is_empty() {
            self.read_key().await?;
        }
        let mut failure = None;
        for (number, encoded) in writes {
            if !is_leader() {
                return Ok(());
            } else if number >= SHARDS && failure.is_some() {
                // The segments still have what a shard lacks.
                break;
            }
            let (name, bytes) = (&self.names[number], encoded.len());
            match self.write(name, encoded).await {
                Ok(()) => *written += bytes,
                Err(error) => failure = Some(format!("{name}: {error}")),
            }
        }
        let rewritten = if is_rewrite { Some(Instant::now()) } else { rewritten };
        self.rewritten = rewritten.filter(|_| failure.is_none() && self.key == old_key);
        failure.map_or(Ok(()), |failure| Err(failure.into()))
    }

    async fn read_key(&mut self) -> Result<(), BoxError> {
        if let Place::Secrets(_, location) = &self.place {
            let control = Control::read_with_key(location).await?;
            self.key = Some(control.ok_or_else(|| format!("{location} has no key"))?.signer());
        }
        Ok(())
    }

    async fn load(&mut self) -> Result<(), BoxError> {
        self.read_key().await?;
        let stored = try_join_all((0..self.names.len()).map(|number| self.read(number))).await?;
        let mut shards = Vec::new();
        for (number, bytes) in stored.into_iter().enumerate() {
            let (Some(bytes), name) = (bytes, &self.names[number]) else {
                continue;
            };
            let encoded = match &self.key {
                Some(key) => key.memory_cipher().decrypt_bytes(name, bytes),
                None => Some(bytes),
            };
            if let Some(shard) = spawn_blocking(|| Shard::decode(&encoded?)).await? {
                shards.push(shard);
            } else {
                tracing::warn!(
                    name,
                    "ignoring a part of the memory of changes: it is damaged, or has another key or format"
                );
            }
        }
        let journal = self.journal.clone();
        Ok(spawn_blocking(move || journal.restore(shards, Timestamp::now())).await?)
    }

    async fn read(&self, number: usize) -> Result<Option<Vec<u8>>, BoxError> {
        let name = &self.names[number];
        match &self.place {
            Place::Secrets(api, _) => {
                let secret = api.get_opt(name).await?;
                Ok(secret.and_then(|secret| Some(secret.data?.remove(SHARD_KEY)?.0)))
            }
            Place::Beside(store) => match tokio::fs::read(store.with_file_name(name)).await {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
                read => Ok(Some(read?)),
            },
        }
    }

    async fn write(&self, name: &str, encoded: Vec<u8>) -> Result<(), BoxError> {
        let api = match &self.place {
            Place::Secrets(api, _) => api,
            Place::Beside(store) => {
                let path = store.with_file_name(name);
                return Ok(spawn_blocking(move || files::replace(&path, &encoded, Access::Private)).await??);
            }
        };
        let key = self.key.as_ref().ok_or("the key is not read yet")?;
        let sealed = ByteString(key.memory_cipher().encrypt_bytes(name, encoded));
        let secret = json!({"metadata": {"name": name}, "data": {SHARD_KEY: sealed}});
        let patched = api.patch(name, &PatchParams::default(), &Patch::Merge(&secret)).await;
        match patched {
            Err(kube::Error::Api(status)) if status.code == 404 => {
                api.create(&PostParams::default(), &serde_json::from_value(secret)?)
                    .await?
            }
            patched => patched?,
        };
        Ok(())
    }
}

/// Returns the pause after a write of this many bytes.
pub fn write_pause(bytes: usize) -> Duration {
    let at_rate = |rate| Duration::from_secs(bytes.div_ceil(rate) as u64);
    let usual = at_rate(USUAL_BYTES_PER_SECOND).clamp(IDLE_PAUSE, MAX_USUAL_PAUSE);
    usual.max(at_rate(MAX_BYTES_PER_SECOND))
}
