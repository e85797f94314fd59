//! The state of the controllers, for the API and the metrics.

use super::{
    Fallback, Isolation,
    authority::{Authority, Permission, Role},
};
use opsdeck_api::controller::{ControllerReport, ControllerState, ControllerStatus};
use opsdeck_resources::Address;
use opsdeck_store::lock;
use std::{
    mem,
    sync::{Arc, Mutex, MutexGuard},
};
use tokio::sync::watch;

const NO_LEASE: &str =
    "Opsdeck cannot use its Lease. The log of the server has the reason, and `opsdeck rbac` prints the permissions.";
const NO_WRITES: &str = "Opsdeck cannot write to the cluster. The overview has the reason.";
const NOT_IN_LEADER: &str =
    "A controller is off or failing in the leader. The Lease names that replica: check its log and its --controllers.";

/// Reads the current state of all controllers. The default has no controllers.
#[derive(Clone, Debug)]
pub struct Statuses {
    pub(super) authority: watch::Receiver<Authority>,
    /// None for a controller that is off.
    pub(super) controllers: Vec<(&'static str, Option<Health>)>,
    pub(super) isolation: Option<Isolation>,
    pub fallback: Arc<Fallback>,
}

/// The state of one controller. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct Health {
    pub permission: Permission,
    pub namespaces: Vec<String>,
    failures: Arc<Mutex<Failures>>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Failures {
    problem: Option<&'static str>,
    restarts: u64,
}

// === impl Statuses ===

impl Statuses {
    /// Returns the objects that a controller skips because it has failed on them, and its name.
    pub fn set_aside(&self) -> Vec<(String, Address)> {
        self.isolation.iter().flat_map(Isolation::all).collect()
    }

    pub(super) fn are_all_off(&self) -> bool {
        self.controllers.iter().all(|(_, health)| health.is_none())
    }

    /// Returns the controllers that are neither off nor failing.
    pub(super) fn working(&self) -> Vec<&'static str> {
        let is_working = |health: &Health| health.failures().problem.is_none();
        let working = self
            .controllers
            .iter()
            .filter(|(_, health)| health.as_ref().is_some_and(is_working));
        working.map(|(name, _)| *name).collect()
    }

    pub fn report(&self) -> ControllerReport {
        let authority = self.authority.borrow().clone();
        let status = |(name, health): &(&str, Option<Health>)| {
            let failures = health.as_ref().map(|health| *health.failures()).unwrap_or_default();
            let (state, message) = match (health, failures.problem) {
                (None, _) => (ControllerState::Off, ""),
                (_, Some(problem)) => (ControllerState::Failing, problem),
                (Some(health), _) if health.permission.is_paused() => (ControllerState::Paused, ""),
                _ if authority.is_leader() => (ControllerState::Running, ""),
                _ => match &authority.role {
                    Role::Follower {
                        controllers: Some(working),
                    } if !working.iter().any(|other| other == name) => (ControllerState::Blocked, NOT_IN_LEADER),
                    Role::LeaseUnavailable if self.fallback.failure().is_some() => {
                        (ControllerState::Blocked, NO_WRITES)
                    }
                    Role::LeaseUnavailable => (ControllerState::Blocked, NO_LEASE),
                    // A leader whose renewal is late waits as any other replica does.
                    _ => (ControllerState::Standby, ""),
                },
            };
            ControllerStatus {
                name: (*name).to_owned(),
                state,
                restarts: failures.restarts,
                message: message.into(),
                namespaces: health.iter().flat_map(|health| health.namespaces.clone()).collect(),
            }
        };
        ControllerReport {
            leader: authority.is_leader(),
            operator_active: authority.is_operator_active,
            controllers: self.controllers.iter().map(status).collect(),
        }
    }
}

impl Default for Statuses {
    fn default() -> Self {
        Self {
            authority: watch::channel(Authority::SOLE).1,
            controllers: Vec::new(),
            isolation: None,
            fallback: Arc::default(),
        }
    }
}

// === impl Health ===

impl Health {
    pub(super) fn new(permission: Permission) -> Self {
        Self {
            permission,
            namespaces: Vec::new(),
            failures: Arc::default(),
        }
    }

    /// Returns the previous problem.
    pub(super) fn set_problem(&self, problem: Option<&'static str>) -> Option<&'static str> {
        mem::replace(&mut self.failures().problem, problem)
    }

    pub(super) fn count_restart(&self) {
        self.failures().restarts += 1;
    }

    fn failures(&self) -> MutexGuard<'_, Failures> {
        lock(&self.failures)
    }
}
