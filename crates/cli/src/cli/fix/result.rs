//! The results of `opsdeck fix`. All their texts are masked.

use opsdeck_api::{
    access::Scope,
    diagnosis::Basis,
    fix::FixOperation,
    remark::{FixEffect, FixRemark},
};
use opsdeck_diagnosis::{Finding, ResourceRef};
use opsdeck_domain::fixes::{
    FixRecord, FixState,
    remarks::{QuoteRights, Remarks},
    view,
};
use opsdeck_remediation::PreparedFix;
use opsdeck_resources::Action;
use serde::Serialize;

#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename = "FixList")]
pub(super) struct Report {
    /// One item for each fix, and for each problem without one.
    pub items: Vec<Item>,
    /// The number of problems that remain in the scope.
    pub remaining: usize,
    /// Workloads that lack replicas, or whose problem is too new to be fixed.
    pub starting: Vec<ResourceRef>,
    /// Kinds that could not be read.
    pub unchecked: Vec<String>,
    /// Ready workloads that repeat an error.
    #[serde(skip)]
    pub hints: Vec<ResourceRef>,
    pub basis: Basis,
    pub interrupted: bool,
}

#[derive(Debug, Serialize)]
pub(super) struct Item {
    pub problem: Finding,
    pub fix: Option<ShownFix>,
    pub result: Outcome,
    pub message: String,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
pub(super) enum Outcome {
    /// Any remedy would be a guess.
    NoFix,
    /// Shown by a dry run.
    Proposed,
    /// Not confirmed, or stopped by a freeze, a hold or a rejection.
    Skipped,
    /// Not applied, because of the API server or a missing permission.
    Refused,
    /// Not applied, because the object has changed since its diff was shown.
    Outdated,
    Fixed,
    /// Applied with an unknown effect, or sent without a response.
    Inconclusive,
    /// Applied, and then replaced by other values.
    #[serde(rename = "Inconclusive")]
    Overwritten,
    /// Applied, but somebody has restored the old values.
    Reverted,
    /// Has not helped, and was undone.
    Undone,
    /// Has not helped, and is still in place.
    Failed,
}

impl Outcome {
    /// Returns the result of a fix that has ended, with its message.
    pub(super) fn of(record: &FixRecord) -> (Self, String) {
        let outcome = match record.state() {
            FixState::Withdrawn => Self::Outdated,
            FixState::Refused => Self::Refused,
            FixState::Fixed => Self::Fixed,
            FixState::Inconclusive if record.overwrite.is_some() => Self::Overwritten,
            FixState::Failed if record.is_reverted() => Self::Reverted,
            FixState::Failed if record.is_undone() => Self::Undone,
            FixState::Failed => Self::Failed,
            _ => Self::Inconclusive,
        };
        let stays = outcome == Self::Inconclusive && record.next_operation().is_none() && record.undo.is_none();
        let ending = if stays { " The change stays." } else { "" };
        let results = record.change.iter().chain(&record.undo).flat_map(|it| &it.results);
        let notices: String = results.flatten().flat_map(|notice| [" ", notice]).collect();
        (outcome, format!("{}{ending}{notices}", record.message))
    }

    /// Returns the state in which a fix with this result would end on the server.
    pub(super) fn state(self) -> FixState {
        match self {
            Self::Fixed => FixState::Fixed,
            Self::Inconclusive | Self::Overwritten => FixState::Inconclusive,
            Self::Undone | Self::Reverted | Self::Failed => FixState::Failed,
            Self::Skipped => FixState::Rejected,
            Self::Refused => FixState::Refused,
            Self::NoFix | Self::Proposed | Self::Outdated => FixState::Withdrawn,
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Fixed => "Fixed",
            Self::Inconclusive | Self::Overwritten => "Inconclusive",
            Self::Undone | Self::Reverted | Self::Failed => "Failed",
            _ => "Not applied",
        }
    }

    pub(super) fn was_sent(self) -> bool {
        !matches!(
            self,
            Self::NoFix | Self::Proposed | Self::Skipped | Self::Refused | Self::Outdated
        )
    }

    /// Returns whether the change is in the cluster.
    pub(super) fn is_in_place(self) -> bool {
        matches!(self, Self::Fixed | Self::Inconclusive | Self::Failed)
    }

    pub(super) fn has_failed(self) -> bool {
        matches!(self, Self::Undone | Self::Failed)
    }
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ShownFix {
    pub title: String,
    pub reason: String,
    pub target: ResourceRef,
    pub actions: Vec<Action>,
    pub operations: Vec<FixOperation>,
    pub checked_by_server: bool,
    pub risk: &'static str,
    pub availability: Option<String>,
    pub remarks: Vec<FixRemark>,
    pub more_remarks: usize,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub further_remarks: Vec<FixRemark>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub routine_remarks: Vec<FixRemark>,
    pub effects: Vec<FixEffect>,
    pub success: Vec<String>,
    pub warnings: Vec<String>,
    pub undo: String,
    pub commands: Vec<String>,
    pub undo_commands: Vec<String>,
}

impl ShownFix {
    pub(super) fn new(fix: &PreparedFix, reason: &str) -> Self {
        let masked = |texts: &[String]| texts.iter().map(|text| view::masked(text)).collect::<Vec<_>>();
        let mut warnings = fix.warnings.clone();
        let of_manager = fix.manager.iter().map(|manager| manager.warning.clone());
        warnings.extend(of_manager.filter(|warning| !fix.warnings.contains(warning)));
        Self {
            title: view::masked(&fix.title),
            reason: fix.credentials.mask(reason),
            target: fix.target.clone(),
            actions: view::masked_actions(&fix.actions, &fix.credentials),
            operations: fix
                .operations
                .iter()
                .map(|operation| view::operation(fix, operation))
                .collect(),
            checked_by_server: fix.is_checked_by_server,
            risk: fix.risk.name(),
            availability: fix.availability.clone(),
            remarks: Vec::new(),
            more_remarks: 0,
            further_remarks: Vec::new(),
            routine_remarks: Vec::new(),
            effects: view::effects(fix),
            success: masked(&fix.success),
            warnings: masked(&warnings),
            undo: view::masked(&fix.undo),
            commands: view::usable_commands(fix, &fix.commands),
            undo_commands: view::usable_commands(fix, &fix.undo_commands),
        }
    }

    /// The remarks were read with the rights of the user, so none is withheld.
    pub(super) fn set_remarks(&mut self, remarks: &Remarks) {
        self.remarks = remarks.shown(&Scope::Cluster, &QuoteRights::ALL);
        self.more_remarks = remarks.more();
        self.further_remarks = remarks.further(&Scope::Cluster, &QuoteRights::ALL);
        self.routine_remarks = remarks.routine(&Scope::Cluster, &QuoteRights::ALL);
    }
}
