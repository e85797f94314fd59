//! The controllers, which act without a request, and the runtime that they share.

pub mod alerts;
pub mod approvals;
pub mod code_fixes;
pub mod decisions;
pub mod diagnoser;
pub mod doctor;
pub mod drills;
mod escalations;
pub mod explanations;
pub mod fleet;
pub mod heartbeat;
pub mod incidents;
pub mod instance_alerts;
pub mod instances;
pub mod investigations;
pub mod lost_state;
pub mod metrics;
pub mod notifications;
pub mod on_call;
mod postmortems;
pub mod prometheus;
pub mod remediation;
pub mod retention;
pub mod runtime;
mod simulator;
pub mod slos;
pub mod source_code;
pub mod sources;
pub mod takeover;
pub mod tracker;
mod verdicts;
pub mod verification;
pub mod warnings;

// One binary for all tests of this crate saves the time of linking another.
#[cfg(test)]
#[path = "../tests/replay/mod.rs"]
mod replay;
#[cfg(test)]
#[path = "../tests/testing/mod.rs"]
mod testing;

pub use postmortems::Readers;
pub use simulator::{
    SimulatedCluster, sample_code, sample_log, write_sample_code_fix, write_sample_finding, write_sample_history,
};

use incidents::{Detector, Relocation};
use opsdeck_api::controller::ControllerStatus;
use opsdeck_store::{catalog::Catalog, source::embedded::Embedded};
use runtime::{Clock, Controller, Statuses};
use std::{collections::BTreeSet, sync::Arc};

opsdeck_api::words! {
    /// The list of all controllers.
    #[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
    pub enum Name {
        Incidents = "incidents",
        Approvals = "approvals",
        Remediation = "remediation",
        PostMortems = "postmortems",
        Notifications = "notifications",
        Alerts = "alerts",
        Escalations = "escalations",
        Slos = "slos",
        Instances = "instances",
        InstanceAlerts = "instance-alerts",
        Explanations = "explanations",
        Investigations = "investigations",
        Drills = "drills",
        Retention = "retention",
        Fleet = "fleet",
        Takeover = "takeover",
        Tracker = "issue-tracker",
        SourceRepositories = "source-repositories",
        CodeFixes = "code-fixes",
        Simulator = "simulator",
    }
}

/// The inputs from which the controllers of one server are built.
#[derive(Debug)]
pub struct Setup {
    pub selected: BTreeSet<Name>,
    pub catalog: Arc<Catalog>,
    /// None if there is no cluster to diagnose.
    pub detector: Option<Detector>,
    /// None for an embedded store.
    pub relocation: Option<Arc<Relocation>>,
    /// None if there is no cluster to change.
    pub remediation: Option<remediation::Remediation>,
    /// The cluster of the preview.
    pub simulated: Option<Arc<SimulatedCluster>>,
    /// None if the objects are stored in a cluster.
    pub embedded: Option<Arc<Embedded>>,
    pub directory: Arc<notifications::Directory>,
    /// None if all SLOs are computed from incidents.
    pub prometheus: Option<prometheus::Prometheus>,
    /// None if no Alertmanager is asked what still fires.
    pub alertmanager: Option<alerts::Alertmanager>,
    /// None if no namespace is managed.
    pub instances: Option<instances::Instances>,
    /// None if no Instance is named.
    pub instance_alerts: Option<instance_alerts::InstanceAlerts>,
    /// None if no model is configured.
    pub explanations: Option<explanations::Explanations>,
    /// None without a model, or without fixes.
    pub investigations: Option<investigations::Investigations>,
    /// None for an embedded store, and without fixes.
    pub drills: Option<drills::Drills>,
    /// None if everything is kept for ever.
    pub retention: Option<retention::Retention>,
    /// None for an embedded store.
    pub hub: Option<fleet::Hub>,
    /// None for an embedded store, whose objects of the ChatCLI operator are copies.
    pub takeover: Option<takeover::Takeover>,
    /// None for an embedded store.
    pub events: Option<opsdeck_cluster::events::Events>,
    /// None if no repository is allowed for issues.
    pub tracker: Option<Arc<tracker::Tracker>>,
    /// None for an embedded store, whose SourceRepositories are copies.
    pub source_code: Option<Arc<source_code::SourceCode>>,
    /// None if no coding agent is set up.
    pub code_fixes: Option<Arc<code_fixes::Runner>>,
    /// None if nobody is limited to namespaces.
    pub readers: Option<Arc<dyn Readers>>,
    pub clock: Clock,
}

impl Name {
    pub fn status(self, statuses: &Statuses) -> Option<ControllerStatus> {
        let mut all = statuses.report().controllers.into_iter();
        all.find(|status| status.name == self.as_str())
    }

    /// Returns what the controller does, for `--controllers`. None if users cannot select it.
    pub const fn help(self) -> Option<&'static str> {
        match self {
            Self::Incidents => Some("Diagnoses the cluster, and opens and resolves incidents"),
            Self::Approvals => Some("Decides approval requests"),
            Self::Remediation => Some("Proposes, applies, verifies and undoes fixes. Needs `incidents`"),
            Self::PostMortems => Some("Writes post-mortems of repaired and of critical incidents"),
            Self::Notifications => Some("Sends notifications about incidents"),
            Self::Alerts => Some("Resolves and reopens the incidents of alerts"),
            Self::Escalations => Some("Escalates incidents that nobody acknowledges, and judges SLAs"),
            Self::Slos => Some("Measures SLOs, and opens incidents for their burn rates"),
            Self::Instances => Some("Runs the servers of Instances. Needs --manage-instances"),
            Self::InstanceAlerts => Some("Reads the alerts of an Instance. Needs --aiops-instance and `alerts`"),
            Self::Explanations => Some("Asks a language model. Needs --model-url or --model-from-instance"),
            Self::Investigations => Some("Lets that model investigate step by step. Needs `remediation`"),
            Self::Drills => Some("Runs ChaosExperiments. Needs --chaos-namespaces and `remediation`"),
            Self::Retention => Some("Deletes old objects. Needs --keep-incidents or --keep-audit-events"),
            Self::Fleet => Some("Watches the clusters that are registered in the namespace of the server"),
            Self::Takeover => Some("Takes Anomalies, hand-made Issues, and what the ChatCLI operator has left"),
            Self::Tracker => Some("Follows the issues that people have opened. Needs --issue-repositories"),
            Self::SourceRepositories => Some("Writes into each SourceRepository whether it can be read"),
            Self::CodeFixes => Some("Runs coding agents, and opens their pull requests. Needs --code-fixes"),
            Self::Simulator => None,
        }
    }
}

impl Setup {
    /// Returns every name with its controller, or with None if the controller is off.
    pub fn controllers(mut self) -> Vec<(&'static str, Option<Box<dyn Controller>>)> {
        // Silences wait for the labels of objects only if a diagnosis will bring them.
        let (now, diagnoses) = (self.clock.now(), self.detector.is_some());
        (self.catalog).edit_silences(now, |it| (it.facts, it.started_at) = (None, diagnoses.then_some(now)));
        let remediation = (self.remediation.as_ref()).filter(|_| self.selected.contains(&Name::Remediation));
        let git_secrets = remediation.map_or(Vec::new(), |it| it.store.settings.git_secrets.clone());
        Name::ALL
            .map(|name| (name.as_str(), self.build(name, &git_secrets)))
            .into()
    }

    fn build(&mut self, name: Name, git_secrets: &[String]) -> Option<Box<dyn Controller>> {
        if !self.selected.contains(&name) {
            return None;
        }
        Some(match name {
            Name::Incidents => Box::new(Detector {
                directory: Some(self.directory.clone()),
                ..self.detector.take()?
            }),
            Name::Approvals => Box::new(approvals::Approvals::new(self)),
            Name::Remediation => Box::new(self.remediation.take()?),
            Name::PostMortems => Box::new(postmortems::PostMortems::new(
                self.directory.clone(),
                self.readers.clone(),
            )),
            Name::Notifications => Box::new(notifications::Notifications {
                directory: self.directory.clone(),
                git_secrets: git_secrets.to_vec(),
                memory_mark: None,
                escalates: self.selected.contains(&Name::Escalations),
            }),
            Name::Alerts => Box::new(alerts::Alerts {
                alertmanager: self.alertmanager.take(),
                relocation: self.relocation.clone(),
                ..Default::default()
            }),
            Name::Escalations => Box::new(escalations::Escalations::new(self)),
            Name::Slos => Box::new(slos::Objectives::new(self)),
            Name::Instances => Box::new(self.instances.take()?),
            Name::InstanceAlerts => Box::new(self.instance_alerts.take()?),
            Name::Explanations => Box::new(self.explanations.take()?),
            Name::Investigations => Box::new(self.investigations.take()?),
            Name::Drills => Box::new(self.drills.take()?),
            Name::Retention => Box::new(self.retention.take()?),
            Name::Fleet => Box::new(self.hub.take()?),
            Name::Takeover => Box::new(self.takeover.take()?),
            Name::Tracker => Box::new(tracker::Follower::new(
                self.tracker.take()?,
                self.directory.dashboard_url.clone(),
            )),
            Name::SourceRepositories => Box::new(source_code::SourceRepositories::new(self.source_code.take()?)),
            Name::CodeFixes => Box::new(code_fixes::CodeFixes(self.code_fixes.take()?)),
            Name::Simulator => Box::new(simulator::Simulator::new(
                self.embedded.clone()?,
                self.simulated.take()?,
            )),
        })
    }
}
