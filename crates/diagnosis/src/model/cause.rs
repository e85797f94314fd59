//! The causes that the rules can name, and their properties.

pub(crate) mod dependencies;
mod table;

use std::time::Duration;

use self::dependencies::Dependencies;
pub use self::table::Cause;
use super::signal::Signal;

/// The declaration of a cause.
#[derive(Debug)]
pub struct CauseInfo {
    name: &'static str,
    title: &'static str,
    /// `make generate` copies this title to the translations of the dashboard.
    pub portuguese_title: &'static str,
    /// One sentence for the manual.
    pub explanation: &'static str,
    /// The sections of the manual that list the cause.
    pub seen: &'static [Sight],
    signal: &'static str,
    /// In seconds.
    settle: u64,
    pub(crate) depth: Depth,
    pub(crate) basis: Basis,
    pub(crate) lacks: Lack,
    /// The signals that the cause changes, most telling first.
    pub(crate) graph: &'static [Signal],
    pub(crate) changes: Dependencies,
}

/// Distance of a cause from the effect. A deeper cause of the same object explains the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Depth {
    /// Names no cause.
    Unknown,
    /// Says only that pods fail.
    Effect,
    /// Often follows from another problem.
    Symptom,
    Root,
}

/// The kind of fact that is enough for a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Basis {
    /// The state of an object.
    State,
    /// Signals that have changed, while the pods are ready.
    Signals,
    /// An error of the environment, which an application can log while it keeps running.
    RepeatedError,
    /// The verdict of a controller on its workloads. One failing pod can lead to it.
    Verdict,
    /// A wait that is normal for longer than a start. The settle time is its limit.
    Wait,
}

/// The amount of which a cause has too little.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lack {
    Nothing,
    /// A limit of the container. A higher one helps, and a lower one matters only under load.
    Limit,
    /// Room on the nodes or in a quota. Fewer or smaller pods help.
    Room,
}

/// A state that people see with kubectl or in their monitoring.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sight {
    Crashing,
    ImagePull,
    Pending,
    PendingClaim,
    Creating,
    ConfigError,
    Killed,
    NotReady,
    NoPods,
    Rollout,
    Errors,
    Slow,
    NoTraffic,
    Tls,
    Node,
    Job,
    Autoscaler,
    Terminating,
    Resource,
}

impl Cause {
    /// Returns the name for labels and the API.
    pub fn name(self) -> &'static str {
        self.info().name
    }

    /// Returns a short phrase for people, for example "image not found".
    pub fn title(self) -> &'static str {
        self.info().title
    }

    /// Returns the `signalType` of an Issue with this cause.
    pub fn signal(self) -> &'static str {
        self.info().signal
    }

    /// Returns how long a problem must last before it is reported.
    pub fn settle_time(self) -> Duration {
        Duration::from_secs(self.info().settle)
    }

    /// Returns whether the cause does not usually follow from another one.
    pub(crate) fn is_root(self) -> bool {
        self.info().depth == Depth::Root
    }

    /// Returns whether the cause says only that something fails. The rules fall back on it
    /// when they lack a log, an Event or a pod.
    pub fn is_general(self) -> bool {
        let info = self.info();
        (info.depth < Depth::Root && info.changes.is_general) || self == Self::PodFailed
    }

    /// Returns whether fewer or smaller pods would fit on the nodes or into the quota.
    pub fn is_lack_of_room(self) -> bool {
        self.info().lacks == Lack::Room
    }

    /// Returns whether the pods are ready, and only signals show the problem.
    pub fn is_measured(self) -> bool {
        self.info().basis == Basis::Signals
    }
}
