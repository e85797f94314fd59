//! Keeps a copy of each Secret with the state of the server, and writes it back if a tool empties
//! the Secret, as Argo CD does with `Replace=true`.
//!
//! All reads of those Secrets pass through here, so that no part of the server takes an emptied
//! Secret for a new installation.

mod losses;
mod memory;
#[cfg(test)]
mod tests;

use crate::lock;
use k8s_openapi::api::core::v1::Secret;
use kube::{
    Api,
    api::{Patch, PatchParams, PostParams},
};
use memory::{Fill, Memory, Step};
use opsdeck_domain::incidents::lifecycle::lost_state::{Content, Loss};
use opsdeck_macros::OpaqueDebug;
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    mem,
    sync::{Arc, Mutex, OnceLock},
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};

const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const CHECK_TIMEOUT: Duration = Duration::from_secs(5);

/// Clones share the copies. The default keeps none.
#[derive(Clone, Default, OpaqueDebug)]
pub struct StateSecrets {
    memories: Arc<Mutex<BTreeMap<String, Memory>>>,
    is_leader: Arc<OnceLock<Box<IsLeader>>>,
}

type IsLeader = dyn Fn() -> bool + Send + Sync;

/// The result of a read.
pub(crate) struct Reading {
    pub secret: Option<Secret>,
    /// The Secret is emptied, and `secret` is its copy. A write would prevent the write-back.
    pub is_copy: bool,
}

impl StateSecrets {
    /// Starts to keep a copy of a Secret in the namespace of the server.
    pub(crate) fn keep(&self, name: &str, content: Option<Content>) {
        lock(&self.memories).entry(name.to_owned()).or_default().content = content;
    }

    /// Lets this replica write a copy back at once while it leads.
    pub fn follow_election(&self, is_leader: impl Fn() -> bool + Send + Sync + 'static) {
        let _ = self.is_leader.set(Box::new(is_leader));
    }

    /// Returns the Secrets that stay emptied or missing, although this replica has a copy.
    pub fn unwritable(&self) -> Vec<String> {
        let (memories, now) = (lock(&self.memories), Instant::now());
        let unwritable = memories.iter().filter(|(_, memory)| memory.is_unwritable(now));
        unwritable.map(|(name, _)| name.clone()).collect()
    }

    /// Returns what each Secret has lost since the last call.
    pub fn take_losses(&self) -> Vec<(String, Vec<Loss>)> {
        let mut memories = lock(&self.memories);
        let damaged = memories.iter_mut().filter(|(_, memory)| !memory.losses.is_empty());
        damaged
            .map(|(name, memory)| (name.clone(), mem::take(&mut memory.losses)))
            .collect()
    }

    /// Returns each Secret once that had no data at the start, and that nobody has written back.
    /// It is new, or was emptied while no pod ran.
    pub fn take_unused(&self) -> Vec<(String, Content)> {
        let (mut memories, now) = (lock(&self.memories), Instant::now());
        let unused = memories
            .iter_mut()
            .filter_map(|(name, memory)| Some((name.clone(), memory.take_unused(now)?)));
        unused.collect()
    }

    /// Returns how often this replica has found a Secret emptied.
    pub(crate) fn times_emptied(&self) -> u64 {
        lock(&self.memories).values().map(|memory| memory.times_emptied).sum()
    }

    /// Reads the Secrets that nothing else has read lately, so that their copies stay current.
    pub(crate) async fn watch(self, api: Api<Secret>) {
        loop {
            sleep(CHECK_INTERVAL).await;
            let names: Vec<String> = lock(&self.memories).keys().cloned().collect();
            for name in names {
                if self.with(&name, |memory| memory.take_check(Instant::now())) == Some(true) {
                    // The other readers of the Secret report a failure.
                    let _ = timeout(CHECK_TIMEOUT, self.read(&api, &name)).await;
                }
            }
        }
    }

    /// Reads a Secret. If it is emptied, writes the copy back or returns that.
    pub(crate) async fn read(&self, api: &Api<Secret>, name: &str) -> kube::Result<Reading> {
        let sent = Instant::now();
        let found = api.get_opt(name).await?;
        let is_leader = self.is_leader.get().is_some_and(|is_leader| is_leader());
        let step = self.with(name, |memory| {
            memory.observe(found.as_ref(), sent, Instant::now(), is_leader)
        });
        let (secret, is_copy) = match step.unwrap_or(Step::UseFound) {
            Step::UseFound => (found, false),
            Step::UseNewer(copy) => (Some(copy), false),
            Step::Wait(copy) => (Some(copy), true),
            Step::WriteBack(copy) => match self.write_back(api, name, found.as_ref(), &copy).await {
                Ok(written) => (Some(written), false),
                Err(error) => {
                    tracing::warn!(secret = name, %error, "cannot write the state back into its Secret, retrying");
                    (Some(copy), true)
                }
            },
        };
        Ok(Reading { secret, is_copy })
    }

    /// Sends a write of a Secret, and makes its result the copy.
    pub(crate) async fn write(
        &self,
        name: &str,
        request: impl Future<Output = kube::Result<Secret>>,
    ) -> kube::Result<Secret> {
        let sent = Instant::now();
        // A read can overtake the response, and would then find data.
        let is_first = self.with(name, |memory| memory.has_seen_no_data()) == Some(true);
        let written = request.await?;
        self.with(name, |memory| {
            if is_first {
                memory.note_first_write();
            }
            memory.observe(Some(&written), sent, Instant::now(), false);
        });
        Ok(written)
    }

    /// Both requests fail with a conflict if somebody has filled the Secret since it was `found`.
    async fn write_back(
        &self,
        api: &Api<Secret>,
        name: &str,
        found: Option<&Secret>,
        copy: &Secret,
    ) -> kube::Result<Secret> {
        let written = if let Some(empty) = found {
            let mut patch =
                json!({"metadata": {"resourceVersion": empty.metadata.resource_version}, "data": copy.data});
            Fill::of(empty, Some(copy)).add_to(&mut patch);
            let (params, patch) = (PatchParams::default(), Patch::Merge(patch));
            self.write(name, api.patch(name, &params, &patch)).await?
        } else {
            let mut secret = Secret {
                data: copy.data.clone(),
                ..Secret::default()
            };
            // Helm continues only an object with its labels and annotations.
            secret.metadata.name = Some(name.to_owned());
            secret.metadata.labels.clone_from(&copy.metadata.labels);
            secret.metadata.annotations.clone_from(&copy.metadata.annotations);
            self.write(name, api.create(&PostParams::default(), &secret)).await?
        };
        tracing::warn!(secret = name, "the Secret was emptied, so its state was written back");
        Ok(written)
    }

    fn with<T>(&self, name: &str, action: impl FnOnce(&mut Memory) -> T) -> Option<T> {
        lock(&self.memories).get_mut(name).map(action)
    }
}

/// Marks a patch that gives a Secret its first data. A replica that still has a copy of earlier
/// data can then tell this new start from a change that an admin has made on purpose.
pub(crate) fn mark_first_data(found: &Secret, patch: &mut Value) {
    if !memory::has_data(found) {
        Fill::of(found, None).add_to(patch);
    }
}
