//! Chooses the changes that can end a problem, and writes the advice and the command for the best.

mod advice;
mod choice;
mod commands;
mod creation;
mod data_access;
pub(crate) mod holds;
mod kubectl;
mod last_resort;
pub(crate) mod remarks;
mod shared_store;
pub(crate) mod surroundings;

use self::{advice::Advisor, choice::Choice, commands::can_work, holds::Hold};
use crate::{
    facts::Index,
    model::{Fix, NoRemedyReason, Remedy, text::join},
    roots::Root,
    suspects::Suspects,
};

/// The ways to end one problem.
pub(crate) struct Remedies {
    pub fix: Option<Fix>,
    /// The changes to propose, best first, or the reason why there is none.
    pub proposed: Result<Vec<Remedy>, NoRemedyReason>,
    /// The remedies that undo a change for which nothing but its time speaks.
    pub by_time_alone: Vec<Remedy>,
    pub holds: Vec<Hold>,
}

pub(crate) fn choose(index: &Index<'_>, root: &Root, suspects: &Suspects) -> Remedies {
    let mut remedies = if root.is_maintenance() {
        // An uncordon would send the pods back to a node shortly before its reboot.
        let text = "Wait for the end of the maintenance. If there is none, uncordon the node.";
        Remedies::none(
            Some(Fix::new(text).describe(&root.resource)),
            NoRemedyReason::Maintenance,
        )
    } else if root.is_of_infrastructure() {
        Remedies::none(root.fix.clone(), NoRemedyReason::Infrastructure)
    } else {
        let choice = Choice::new(index, root, suspects);
        Remedies {
            fix: Advisor::new(index, root, suspects, &choice).fix(choice.remedies()),
            proposed: choice.outcome,
            by_time_alone: choice.by_time_alone,
            holds: choice.holds,
        }
    };
    remedies.fit_to_object(index, root);
    if let Some(fix) = &mut remedies.fix {
        fix.remedies.clear();
        if remedies.proposed.is_err()
            && let Some(clients) = shared_store::describe(index, root)
        {
            fix.text = join([fix.text.clone(), clients]);
        }
    }
    remedies
}

impl Remedies {
    fn none(fix: Option<Fix>, reason: NoRemedyReason) -> Self {
        Self {
            fix,
            proposed: Err(reason),
            by_time_alone: Vec::new(),
            holds: Vec::new(),
        }
    }

    /// Drops the remedies, and replaces the command, that cannot work on their object.
    fn fit_to_object(&mut self, index: &Index<'_>, root: &Root) {
        let mut dropped = None;
        if let Ok(proposed) = &mut self.proposed {
            let best = proposed.first().cloned();
            proposed.retain(|remedy| can_work(index, remedy));
            if proposed.is_empty() {
                dropped = best;
                self.proposed = Err(NoRemedyReason::CannotWork);
            }
        }
        let Some(fix) = &self.fix else { return };
        if let Some(other) = creation::replacement(index, root, fix) {
            self.fix = Some(other);
            self.proposed = Err(NoRemedyReason::CreatedByOwner);
        } else if let Some(other) = commands::replacement(index, root, fix, dropped.as_ref()) {
            self.fix = Some(other);
        }
    }
}
