//! The state of one watched cluster. Its size is bounded, whatever the cluster sends.

use super::{
    registration,
    summary::{Digest, Summary, digest, line},
};
use crate::{fixes, incidents::record::state::stage_of_fix};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, fleet::FleetCluster, incident::Stage, phrase};
use opsdeck_diagnosis::shares;
use opsdeck_resources::{ClusterRegistration, Issue, PlanState, RemediationPlan, Typed, moment};
use std::{cmp::Reverse, collections::HashMap, sync::Arc};

const MAX_OPEN: usize = 2000;
const MAX_CLOSED: usize = 200;
/// Longer than a change of the leader, and shorter than the default time between two checks.
const MAX_LEASE_IDLE_TIME: SignedDuration = SignedDuration::from_secs(25);

#[derive(Debug, Default)]
pub struct Member {
    pub incidents: Incidents,
    pub fixes: Fixes,
    url: Option<String>,
    /// The last time at which the incidents were known to be current.
    current_at: Timestamp,
    is_current: bool,
    /// The watches have lasted until a health check. A list alone does not end an outage.
    pub(super) is_stable: bool,
    /// The time of the last health check or failure.
    pub(super) checked_at: Timestamp,
    pub(super) health: Health,
    /// The last failure since the incidents were current.
    pub(super) failure: Option<Failure>,
    /// Number of failures since the member was stable.
    pub(super) failures: usize,
    /// The `renewTime` of the member's Lease, and since when it is unchanged by the hub's clock.
    lease: Option<(Option<Timestamp>, Timestamp)>,
}

#[derive(Clone, Debug, Default)]
pub struct Health {
    pub version: String,
    pub nodes: i32,
    pub unready_nodes: i32,
    pub namespaces: i32,
}

#[derive(Clone, Debug)]
pub struct Failure {
    pub reason: Reason,
    pub message: Phrase,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Reason {
    /// The admin has not given the hub the right to read the Secret.
    NotGranted,
    /// The hub's own API server has failed, which says nothing about the member.
    Hub,
    Kubeconfig,
    Nodes,
    Namespaces,
    Watch,
    Lease,
    /// The API server responds, but Opsdeck does not renew its Lease.
    Stopped,
}

/// The part of one kind that a hub keeps.
pub trait Mirror: Default {
    type Object: Typed;

    fn remove(&mut self, namespace: &str, name: &str);

    /// Adds an object that is new or was just removed. None stands for an invalid one.
    fn insert(&mut self, object: Option<&Self::Object>);
}

#[derive(Debug, Default)]
pub struct Incidents {
    pub(super) open: HashMap<Digest, Arc<Summary>>,
    /// The newest ones that followed a change.
    closed: HashMap<Digest, Arc<Summary>>,
    is_incomplete: bool,
}

/// The fixes that wait or run.
#[derive(Debug, Default)]
pub struct Fixes {
    all: HashMap<Digest, Fix>,
    is_incomplete: bool,
}

#[derive(Debug)]
struct Fix {
    namespace: String,
    incident: Digest,
    stage: Stage,
    is_active: bool,
}

// === impl Member ===

impl Member {
    /// Creates a member that is stale until its incidents are read.
    pub fn new(registration: &ClusterRegistration, now: Timestamp) -> Self {
        Self {
            url: registration::dashboard_url(registration),
            current_at: registration::disconnected_at(registration).map_or(now, |at| at.min(now)),
            ..Self::default()
        }
    }

    pub fn stale_since(&self) -> Option<Timestamp> {
        (!self.is_current).then_some(self.current_at)
    }

    pub fn is_incomplete(&self) -> bool {
        self.incidents.is_incomplete || self.fixes.is_incomplete
    }

    pub fn is_granted(&self) -> bool {
        self.reason() != Some(Reason::NotGranted)
    }

    /// Returns whether the failure can be a single lost connection.
    pub fn is_first_failure(&self) -> bool {
        self.failures == 1 && self.reason().is_some_and(|reason| reason != Reason::Hub)
    }

    fn reason(&self) -> Option<Reason> {
        self.failure.as_ref().map(|failure| failure.reason)
    }

    pub fn set_current(&mut self, now: Timestamp) {
        (self.current_at, self.is_current, self.failure) = (now, true, None);
    }

    pub fn set_checked(&mut self, mut health: Health, now: Timestamp) {
        health.version = line(&health.version);
        (self.checked_at, self.health) = (now, health);
        if self.is_current {
            (self.current_at, self.is_stable, self.failures) = (now, true, 0);
        }
    }

    /// Fails if the Lease is not renewed. A released Lease has no `renewed_at`.
    pub fn check_lease(&mut self, renewed_at: Option<Timestamp>, now: Timestamp) -> Result<(), Failure> {
        let since = match self.lease {
            Some((known, since)) if known == renewed_at => since,
            Some(_) => now,
            // A restart of the hub must not end an outage.
            None => renewed_at
                .map_or(self.current_at, |at| at.max(self.current_at))
                .min(now),
        };
        self.lease = Some((renewed_at, since));
        if now.duration_since(since) < MAX_LEASE_IDLE_TIME {
            return Ok(());
        }
        Err(Failure::new(
            Reason::Stopped,
            "its Lease is not renewed. Check its pods",
        ))
    }

    pub fn set_failed(&mut self, failure: Failure, now: Timestamp) {
        match failure.reason {
            Reason::NotGranted => self.failures = 0,
            Reason::Hub if !self.is_granted() => return,
            Reason::Hub => {}
            _ => self.failures += 1,
        }
        (self.is_current, self.is_stable) = (false, false);
        (self.checked_at, self.failure) = (now, Some(failure));
    }

    /// Returns the state without the counts, which [`super::View`] adds.
    pub fn cluster(&self, name: &str) -> FleetCluster {
        FleetCluster {
            name: name.to_owned(),
            url: self.url.clone(),
            stale_since: self.stale_since().map(moment::format),
            problem: self.failure.as_ref().map(|failure| failure.message.clone()),
            incomplete: self.is_incomplete(),
            ..FleetCluster::default()
        }
    }

    /// Returns the incidents, each with the stage that its fixes give it.
    pub fn summaries(&self) -> Vec<(Arc<Summary>, Stage)> {
        let mut stages = HashMap::<_, Stage>::new();
        for fix in self.fixes.all.values() {
            let stage = stages.entry(fix.incident).or_default();
            *stage = fix.stage.max(*stage);
        }
        let of_fixes = |key| stages.get(key).copied().unwrap_or_default();
        (self.incidents.open.iter().chain(&self.incidents.closed))
            .map(|(key, summary)| (summary.clone(), summary.item.stage.max(of_fixes(key))))
            .collect()
    }
}

// === impl Failure ===

impl Failure {
    /// `detail` can come from the member.
    pub fn new(reason: Reason, detail: impl Into<Phrase>) -> Self {
        let detail = detail.into().edited(line);
        let message = match reason {
            Reason::NotGranted => {
                phrase!("Opsdeck may not read the Secret. Add it to fleet.secrets of the chart: {detail}")
            }
            Reason::Hub => phrase!("The Secret cannot be read: {detail}"),
            Reason::Kubeconfig => phrase!("The kubeconfig cannot be used: {detail}"),
            Reason::Nodes => phrase!("The nodes cannot be listed: {detail}"),
            Reason::Namespaces => phrase!("The namespaces cannot be listed: {detail}"),
            Reason::Watch => phrase!("The incidents and fixes cannot be watched: {detail}"),
            Reason::Lease => phrase!("The Lease of Opsdeck cannot be read: {detail}"),
            Reason::Stopped => phrase!("Opsdeck does not seem to run in the cluster: {detail}"),
        };
        Self { reason, message }
    }
}

// === impl Incidents ===

impl Mirror for Incidents {
    type Object = Issue;

    fn remove(&mut self, namespace: &str, name: &str) {
        let key = digest(&[namespace, name]);
        self.open.remove(&key);
        self.closed.remove(&key);
    }

    fn insert(&mut self, issue: Option<&Issue>) {
        self.is_incomplete |= issue.is_none();
        let Some(issue) = issue else { return };
        let (key, summary) = (digest(&[issue.namespace(), issue.name()]), Arc::new(Summary::of(issue)));
        if summary.is_open {
            self.open.insert(key, summary);
            self.is_incomplete |= evict(&mut self.open, MAX_OPEN, |it| (Reverse(it.rank), &it.item.namespace));
        } else if !summary.changes.is_empty() {
            self.closed.insert(key, summary);
            evict(&mut self.closed, MAX_CLOSED, |it| (it.began_at, &it.item.namespace));
        }
    }
}

/// Removes one entry if there are too many, and returns whether it has. `claim` returns the
/// priority and the namespace of an entry.
fn evict<T, P: Ord>(entries: &mut HashMap<Digest, T>, max: usize, claim: fn(&T) -> (P, &str)) -> bool {
    if entries.len() <= max {
        return false;
    }
    let mut all = Vec::from_iter(entries.iter().map(|(key, entry)| (claim(entry), *key)));
    all.sort_unstable_by(|a, b| b.cmp(a));
    let excess = shares::remove_excess(&mut all, max, |((_, namespace), _)| (namespace, 1));
    let key = excess.first().map(|(_, key)| *key);
    key.and_then(|key| entries.remove(&key)).is_some()
}

// === impl Fixes ===

impl Fixes {
    pub(super) fn active(&self) -> usize {
        self.all.values().filter(|fix| fix.is_active).count()
    }
}

impl Mirror for Fixes {
    type Object = RemediationPlan;

    fn remove(&mut self, namespace: &str, name: &str) {
        self.all.remove(&digest(&[namespace, name]));
    }

    fn insert(&mut self, plan: Option<&RemediationPlan>) {
        use PlanState::{Executing, Pending, Verifying};
        self.is_incomplete |= plan.is_none();
        let Some(plan) = plan else { return };
        let fix = Fix {
            namespace: line(plan.namespace()),
            incident: digest(&[plan.namespace(), &plan.spec.issue_ref.name]),
            stage: stage_of_fix(fixes::state(plan)),
            is_active: (plan.status.iter()).any(|status| matches!(status.state, Pending | Executing | Verifying)),
        };
        if fix.is_active || fix.stage != Stage::Broken {
            self.all.insert(digest(&[plan.namespace(), plan.name()]), fix);
            self.is_incomplete |= evict(&mut self.all, MAX_OPEN, |fix| (fix.stage, &fix.namespace));
        }
    }
}
