//! Limits for expensive requests: CPU-bound work, and responses that clients read for a long time.

use super::shares::{Share, Shares};
use crate::auth::authentication::{AuthResult, Caller};
use axum::{body::HttpBody as _, response::Response};
use opsdeck_api::{Role, access::Grants};
use opsdeck_resources::limits::JsonShape;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
    thread::available_parallelism,
    time::Duration,
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::timeout,
};

pub(crate) const MAX_EXPORTS_PER_KEY: usize = 4;
/// Calls of `wait_for_fix` in progress. Each is an open response, and must leave room for others.
pub(crate) const MAX_WAITS_PER_KEY: usize = 8;
/// Responses that clients have not read yet, apart from exports and event streams.
const MAX_OPEN_RESPONSES_PER_KEY: usize = 32;
/// The bytes of the large responses that clients have not read yet. Teams share them.
const MAX_UNREAD_BYTES: usize = 128 << 20;
/// For smaller responses, the limit on their number is enough.
const LARGE_RESPONSE_BYTES: usize = 256 << 10;
/// A streamed response holds one chunk, which can end with the largest item.
const STREAMED_BYTES: usize = 1 << 20;
/// The largest response that a page or the tool of an agent reads.
pub(crate) const MAX_PARSED_BYTES: usize = 8 << 20;
/// A parsed key or value takes up to 250 bytes.
const MANY_VALUES: usize = 10_000;
/// Pages whose data is costly to parse.
const MAX_LARGE_PAGES: usize = 2;
const MAX_LARGE_PAGES_PER_TEAM: usize = 1;
/// How long a request waits for a thread for CPU-bound work, or for the end of other requests.
pub(crate) const WAIT_TIMEOUT: Duration = Duration::from_secs(2);
/// The time for a whole request that only reads, including its waits.
pub(crate) const READ_TIMEOUT: Duration = Duration::from_secs(30);
/// The largest webhook, and the sum of all webhooks in progress. Enough for 10 000 alerts of
/// Grafana.
pub(crate) const MAX_ALERT_BYTES: usize = 32 << 20;
/// The largest signed webhook. Twice as much can wait for the check of its signature.
pub(crate) const MAX_SIGNED_ALERT_BYTES: usize = 16 << 20;

/// Requests for the logs of a workload. Each holds 1 MiB for each run of ten containers, its masked
/// copy, and the matches of a search.
const MAX_LOG_READS: usize = 4;
const MAX_LOG_READS_PER_TEAM: usize = 2;
const MAX_LOG_READS_PER_NAMESPACE: usize = 1;
/// Searches of a whole period take much longer, so they have their own turns.
const MAX_LOG_SCANS: usize = 2;
const MAX_LOG_SCANS_PER_TEAM: usize = 1;
/// Requests for source code. Each holds up to 15 files of 512 KiB.
const MAX_SOURCE_READS: usize = 3;
const MAX_SOURCE_READS_PER_TEAM: usize = 2;
/// Longer than a read that waits for a broken node.
const LOG_WAIT_TIMEOUT: Duration = Duration::from_secs(8);

/// The limits that all requests share.
#[derive(Debug)]
pub struct LoadLimits {
    pub(crate) threads: Threads,
    pub(crate) exports: KeyPermits,
    pub(crate) waits: KeyPermits,
    responses: KeyPermits,
    unread_bytes: Shares,
    pub(crate) large_pages: LogLimits,
    pub(crate) logs: LogLimits,
    pub(crate) log_scans: LogLimits,
    pub(crate) source_code: LogLimits,
    /// One permit for each byte of the webhooks in progress.
    pub(crate) alert_bytes: Arc<Semaphore>,
    pub(crate) unverified_alert_bytes: Arc<Semaphore>,
}

/// Permit for a response. It is stored in the extensions of the response, and released when the
/// client has read the body.
#[derive(Clone, Debug)]
pub struct ResponsePermit(#[expect(dead_code, reason = "released on drop")] Arc<OwnedSemaphorePermit>);

/// Marks a response whose body is a list or an export in chunks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Streamed;

/// The memory of a large response, which is released like a [`ResponsePermit`].
#[derive(Clone, Debug)]
struct UnreadBytes(#[expect(dead_code, reason = "released on drop")] Arc<Share>);

/// Returns whether a parsed JSON text can take megabytes.
pub(crate) fn is_costly_to_parse(json: &[u8]) -> bool {
    json.len() > 2 * LARGE_RESPONSE_BYTES || (json.len() > MANY_VALUES && JsonShape::of(json).values > MANY_VALUES)
}

/// A number of permits for each API key and each person.
#[derive(Debug)]
pub(crate) struct KeyPermits {
    per_key: usize,
    /// Entries are never removed, because there are only as many as callers with a role.
    by_key: Mutex<HashMap<String, Arc<Semaphore>>>,
}

/// The callers whose grants name the same namespaces, also if they may read or comment everywhere.
/// Each other caller with a cluster-wide role is a team of its own.
#[derive(Debug, Eq, PartialEq)]
pub(crate) struct Team(String);

/// The threads for CPU-bound work. Two busy teams leave one for the others.
#[derive(Debug)]
pub(crate) struct Threads {
    teams: KeyPermits,
    all: Arc<Semaphore>,
}

/// The turns for reading logs, source code or large objects. No namespace and no team can take all
/// of them.
#[derive(Debug)]
pub(crate) struct LogLimits {
    teams: KeyPermits,
    namespaces: KeyPermits,
    all: Arc<Semaphore>,
}

// === impl LoadLimits ===

impl Default for LoadLimits {
    fn default() -> Self {
        // The other half of the cores serves requests.
        let threads_per_team = available_parallelism().map_or(1, |cores| cores.get().div_ceil(2));
        Self {
            threads: Threads::new(threads_per_team),
            exports: KeyPermits::new(MAX_EXPORTS_PER_KEY),
            waits: KeyPermits::new(MAX_WAITS_PER_KEY),
            responses: KeyPermits::new(MAX_OPEN_RESPONSES_PER_KEY),
            unread_bytes: Shares::new(MAX_UNREAD_BYTES),
            large_pages: LogLimits::new(MAX_LARGE_PAGES, MAX_LARGE_PAGES_PER_TEAM),
            logs: LogLimits::new(MAX_LOG_READS, MAX_LOG_READS_PER_TEAM),
            log_scans: LogLimits::new(MAX_LOG_SCANS, MAX_LOG_SCANS_PER_TEAM),
            source_code: LogLimits::new(MAX_SOURCE_READS, MAX_SOURCE_READS_PER_TEAM),
            alert_bytes: Arc::new(Semaphore::new(MAX_ALERT_BYTES)),
            unverified_alert_bytes: Arc::new(Semaphore::new(2 * MAX_SIGNED_ALERT_BYTES)),
        }
    }
}

impl LoadLimits {
    /// Waits until a caller is below its limit of open responses. Fails after a timeout.
    ///
    /// Clients without a key get no permit: their responses are small and rate-limited.
    pub async fn open_response(&self, caller: &AuthResult) -> Result<Option<ResponsePermit>, &'static str> {
        let Ok(caller) = caller.caller() else {
            return Ok(None);
        };
        let permit = self.responses.semaphore(&caller.id).acquire_owned();
        match timeout(WAIT_TIMEOUT, permit).await {
            Ok(Ok(permit)) => Ok(Some(ResponsePermit::new(permit))),
            _ => Err("too many requests of this API key or person at the same time; try again"),
        }
    }

    /// Counts the memory of a response against its team's share, until the client has read it.
    pub(crate) fn hold(&self, auth: &AuthResult, mut response: Response) -> Result<Response, &'static str> {
        let bytes = match response.extensions().get::<Streamed>() {
            Some(Streamed) => STREAMED_BYTES,
            None => usize::try_from(response.body().size_hint().lower()).unwrap_or(usize::MAX),
        };
        if bytes > LARGE_RESPONSE_BYTES
            && let Ok(caller) = auth.caller()
        {
            let share = self.unread_bytes.take(caller, bytes);
            let share = share.ok_or("too many large responses are in progress; try again")?;
            response.extensions_mut().insert(UnreadBytes(Arc::new(share)));
        }
        Ok(response)
    }
}

// === impl Team ===

impl Team {
    pub(crate) fn of(caller: &Caller) -> Self {
        Self::new(&caller.grants, &caller.id)
    }

    fn new(grants: &Grants, caller_id: &str) -> Self {
        let reading = grants.0.iter().filter(|grant| grant.role.includes(Role::Viewer));
        let mut patterns = Vec::from_iter(reading.flat_map(|grant| grant.namespaces.clone().unwrap_or_default()));
        if grants.allows(Role::Operator, "") || (patterns.is_empty() && grants.allows(Role::Viewer, "")) {
            return Self(format!("caller:{caller_id}"));
        }
        patterns.sort();
        patterns.dedup();
        Self(format!("namespaces:{}", patterns.join(",")))
    }

    /// Returns a name that no namespace has.
    pub(crate) fn name(&self) -> &str {
        &self.0
    }
}

// === impl Threads ===

impl Threads {
    fn new(per_team: usize) -> Self {
        Self {
            teams: KeyPermits::new(per_team),
            all: Arc::new(Semaphore::new(2 * per_team + 1)),
        }
    }

    /// Waits for a thread. Returns None after a timeout.
    pub(crate) async fn acquire(&self, team: &Team) -> Option<[OwnedSemaphorePermit; 2]> {
        // The shared permit comes last, so that a request holds none while it waits for its team's.
        let permits = async {
            let of_team = self.teams.semaphore(team.name()).acquire_owned().await.ok()?;
            Some([of_team, self.all.clone().acquire_owned().await.ok()?])
        };
        timeout(WAIT_TIMEOUT, permits).await.ok()?
    }
}

// === impl LogLimits ===

impl LogLimits {
    fn new(all: usize, per_team: usize) -> Self {
        Self {
            teams: KeyPermits::new(per_team),
            namespaces: KeyPermits::new(MAX_LOG_READS_PER_NAMESPACE),
            all: Arc::new(Semaphore::new(all)),
        }
    }

    /// Waits for a turn. Returns None after a timeout.
    pub(crate) async fn acquire(&self, team: &Team, namespace: &str) -> Option<[OwnedSemaphorePermit; 3]> {
        // The shared permit comes last, so that a request holds none while it waits for its own.
        let permits = async {
            let of_team = self.teams.semaphore(team.name()).acquire_owned().await.ok()?;
            let of_namespace = self.namespaces.semaphore(namespace).acquire_owned().await.ok()?;
            Some([of_team, of_namespace, self.all.clone().acquire_owned().await.ok()?])
        };
        timeout(LOG_WAIT_TIMEOUT, permits).await.ok()?
    }
}

// === impl ResponsePermit ===

impl ResponsePermit {
    pub(crate) fn new(permit: OwnedSemaphorePermit) -> Self {
        Self(Arc::new(permit))
    }
}

// === impl KeyPermits ===

impl KeyPermits {
    pub(crate) fn new(per_key: usize) -> Self {
        Self {
            per_key,
            by_key: Mutex::default(),
        }
    }

    /// Returns a permit that is released when it is dropped, or None if the key has used all.
    pub(crate) fn acquire(&self, key_id: &str) -> Option<OwnedSemaphorePermit> {
        self.semaphore(key_id).try_acquire_owned().ok()
    }

    fn semaphore(&self, key_id: &str) -> Arc<Semaphore> {
        let mut by_key = self.by_key.lock().unwrap_or_else(PoisonError::into_inner);
        let permits = by_key
            .entry(key_id.to_owned())
            .or_insert_with(|| Arc::new(Semaphore::new(self.per_key)));
        permits.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::{Grants, KeyPermits, LoadLimits, Role, Team, Threads};
    use opsdeck_api::access::Grant;

    fn operator_in(namespaces: &[&str]) -> Grants {
        let (role, namespaces) = (
            Role::Operator,
            Some(namespaces.iter().map(|&name| name.into()).collect()),
        );
        Grants(vec![Grant { role, namespaces }])
    }

    fn team(namespaces: &[&str]) -> Team {
        Team::new(&operator_in(namespaces), "key")
    }

    #[test]
    fn further_key_gets_no_further_share() {
        assert_eq!(team(&["a", "b"]), Team::new(&operator_in(&["b", "a", "b"]), "other"));
        let viewer = Grants::cluster_wide(Role::Viewer);
        assert_ne!(Team::new(&viewer, "ana"), Team::new(&viewer, "ben"));
    }

    #[tokio::test(start_paused = true)]
    async fn busy_teams_leave_a_thread() {
        let (threads, [shop, bank, zoo]) = (Threads::new(1), ["shop", "bank", "zoo"].map(|name| team(&[name])));
        let (first, second) = (threads.acquire(&shop).await, threads.acquire(&bank).await);
        assert!(first.is_some() && second.is_some());
        let (own, other) = tokio::join!(threads.acquire(&shop), threads.acquire(&zoo));
        assert!(own.is_none() && other.is_some());
        let (waited, ()) = tokio::join!(threads.acquire(&shop), async { drop(first) });
        assert!(waited.is_some(), "a released permit goes to the next request");
    }

    #[tokio::test(start_paused = true)]
    async fn busy_tenant_leaves_log_turns() {
        let limits = LoadLimits::default().logs;
        let first = limits.acquire(&team(&["a"]), "shop").await;
        assert!(limits.acquire(&team(&["b"]), "shop").await.is_none());
        let second = limits.acquire(&team(&["a"]), "shop-staging").await;
        assert!(first.is_some() && second.is_some());
        assert!(limits.acquire(&team(&["a"]), "shop-test").await.is_none());
        assert!(limits.acquire(&team(&["c"]), "bank").await.is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn scan_leaves_turn_of_its_namespace() {
        let limits = LoadLimits::default();
        let scan = limits.log_scans.acquire(&team(&["a"]), "shop").await;
        assert!(scan.is_some() && limits.logs.acquire(&team(&["a"]), "shop").await.is_some());
        assert!(limits.log_scans.acquire(&team(&["a"]), "bank").await.is_none());
    }

    #[test]
    fn keys_have_separate_permits() {
        let permits = KeyPermits::new(1);
        let permit = permits.acquire("a");
        assert!(permit.is_some() && permits.acquire("a").is_none());
        assert!(permits.acquire("b").is_some());
        drop(permit);
        assert!(permits.acquire("a").is_some());
    }
}
