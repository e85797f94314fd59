//! Decides whether a controller may write at this moment.

use opsdeck_resources::{Kind, Verb};
use opsdeck_store::source::{Batch, CommitFuture, Source, WriteError, kubernetes::Journal, memory::Memory};
use std::{
    future::{pending, ready},
    sync::Arc,
};
use tokio::{sync::watch, time::Instant};

/// The result of the latest election round.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct Authority {
    pub role: Role,
    pub is_operator_active: bool,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum Role {
    /// No other replica writes to the source.
    Sole,
    /// Holds the Lease, and may write until `until`. A process that was frozen has missed the
    /// rounds that would have told it of a new leader.
    Leader { until: Instant },
    Follower {
        /// The controllers that work in the leader. None if unknown.
        controllers: Option<Vec<String>>,
    },
    /// The Lease cannot be read or written.
    LeaseUnavailable,
}

/// The authority of this replica, as it applies to one controller.
#[derive(Clone, Debug)]
pub(super) struct Permission {
    authority: watch::Receiver<Authority>,
    acts_beside_operator: bool,
}

/// A source that refuses the writes of a controller without permission.
pub(super) struct Guarded {
    pub source: Arc<dyn Source>,
    pub permission: Permission,
}

// === impl Authority ===

impl Authority {
    pub(super) const SOLE: Self = Self {
        role: Role::Sole,
        is_operator_active: false,
    };
    pub(super) const FOLLOWER: Self = Self {
        role: Role::Follower { controllers: None },
        is_operator_active: false,
    };

    pub(super) fn is_leader(&self) -> bool {
        match self.role {
            Role::Sole => true,
            Role::Leader { until } => Instant::now() < until,
            Role::Follower { .. } | Role::LeaseUnavailable => false,
        }
    }
}

// === impl Permission ===

impl Permission {
    pub(super) fn new(authority: watch::Receiver<Authority>, acts_beside_operator: bool) -> Self {
        Self {
            authority,
            acts_beside_operator,
        }
    }

    pub(super) fn is_granted(&self) -> bool {
        let is_leader = self.authority.borrow().is_leader();
        is_leader && !self.is_paused()
    }

    /// Returns whether the ChatCLI operator does the work of this controller.
    pub(super) fn is_paused(&self) -> bool {
        self.is_operator_active() && !self.acts_beside_operator
    }

    pub(super) fn is_operator_active(&self) -> bool {
        self.authority.borrow().is_operator_active
    }

    pub(super) async fn changed(&mut self) {
        // Without an election, there is no sender.
        if self.authority.changed().await.is_err() {
            pending().await
        }
    }
}

// === impl Guarded ===

impl Source for Guarded {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        // An audit event records a change that is stored already, so it must not be lost.
        let is_audit_event =
            batch.first.address.kind == Kind::AuditEvent && matches!(batch.first.verb, Verb::Create(_));
        if is_audit_event || self.permission.is_granted() {
            return self.source.commit(batch);
        }
        Box::pin(ready(Err(WriteError::Unavailable(
            "another replica or the operator has taken over".into(),
        ))))
    }

    fn journal(&self) -> Option<&Journal> {
        self.source.journal()
    }

    fn memory(&self) -> Option<&Memory> {
        self.source.memory()
    }
}
