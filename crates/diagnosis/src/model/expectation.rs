//! The reasons for which a problem is meant to happen.

use jiff::{SignedDuration, Timestamp};
use serde::Serialize;

use super::time::after;

opsdeck_api::words! {
    /// The reason why a problem is no incident.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum Reason: text {
        Maintenance = "a node is in maintenance",
        Reclaimed = "a spot node is probably being replaced",
        NodeStarting = "its node has just started",
        Moved = "its only replica is being replaced",
        Switchover = "another pod is taking over a Service",
        UsualStart = "its pods usually need this long to start",
        NewApplication = "the application is new",
        DependencyStarting = "a workload that it needs is starting, or has just started",
        SingleRun = "it is a single run that nothing is known to need",
        Interrupted = "its pod was removed, and the next run is due soon",
        Unconfirmed = "it is too new to tell what else it concerns",
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Expectation {
    pub reason: Reason,
    /// None for a single run, which causes no outage.
    pub until: Option<Timestamp>,
}

impl Reason {
    pub(crate) fn lasts(self, since: Timestamp, duration: SignedDuration) -> Expectation {
        self.until(after(since, duration))
    }

    pub(crate) fn until(self, end: Timestamp) -> Expectation {
        Expectation {
            reason: self,
            until: Some(end),
        }
    }

    /// Returns whether the failures of the workload's clients are expected, too.
    pub(crate) fn covers_clients(self) -> bool {
        matches!(self, Self::Moved | Self::Switchover | Self::DependencyStarting)
    }
}

impl Expectation {
    pub(crate) fn holds(&self, now: Timestamp) -> bool {
        self.until.is_none_or(|until| now < until)
    }
}
