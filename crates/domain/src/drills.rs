//! Drills: when a ChaosExperiment runs, what it does, and its result.
//!
//! The state is one signed [`DrillRecord`] in the experiment. Its status, approval requests and
//! audit events are derived from the record, and never start anything.

pub mod approval;
mod attribution;
pub mod incident;
pub mod plan;
mod record;
pub mod report;
mod running;
pub mod stress;
pub mod target;
pub mod vote;
mod waiting;

pub use record::{DrillRecord, Ending, Run, Started};

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{ApprovalPolicy, ChaosExperiment, Issue};
use std::collections::BTreeSet;

/// Name of the controller in audit events.
pub const CONTROLLER: &str = "drills";
/// Label of the incidents, approval requests and pods of an experiment.
pub const EXPERIMENT_LABEL: &str = "platform.chatcli.io/chaos-experiment";

#[derive(Clone, Debug, Default)]
pub struct Settings {
    pub namespaces: BTreeSet<String>,
    /// The image of Opsdeck, for stress pods.
    pub image: Option<String>,
}

/// The inputs of the decisions about one experiment.
#[derive(Clone, Debug)]
pub struct Situation<'a> {
    pub experiment: &'a ChaosExperiment,
    pub settings: &'a Settings,
    pub own_namespace: &'a str,
    pub policies: Vec<&'a ApprovalPolicy>,
    /// The incidents of the experiment's namespace.
    pub issues: Vec<&'a Issue>,
    /// The runs of all experiments that have started and not ended.
    pub running: Vec<Run>,
    pub is_frozen: bool,
    /// In whole seconds, like the times of pods.
    pub now: Timestamp,
}

impl Settings {
    pub fn why_off(&self, namespace: &str) -> Option<Phrase> {
        (!self.namespaces.contains(namespace)).then(|| {
            phrase!(
                "Opsdeck runs no drills in the namespace {}. An admin can list it in permissions.chaos of the chart, \
                 or in --chaos-namespaces. Then create the experiment again.",
                namespace
            )
        })
    }
}
