//! Asks a language model about incidents. No other controller waits for it.

mod automatic;
mod controller;
mod metrics;
pub(crate) mod selection;

pub use controller::Explanations;
pub use metrics::ModelMetrics;

use crate::{Name, runtime::Statuses};
use jiff::Timestamp;
use opsdeck_api::{Phrase, controller::ControllerState, fix::Fix, investigation::RunLimits};
use opsdeck_domain::{
    access::principal::Principal,
    fixes::{Plan, signature, view},
    incidents::{
        evidence::redaction,
        explanations::{self, budget, explanation, spending::Prices},
        record::status::is_open,
    },
};
use opsdeck_model::{Facts, Model, Question, was_tried};
use opsdeck_resources::{Issue, RemediationPlan, Typed as _};
use opsdeck_store::{
    catalog::{Catalog, Selection},
    explanations::BudgetStore,
};
use std::{cmp::Reverse, sync::Arc};

pub const DEFAULT_DAILY_TOKENS: u64 = 200_000;

const CONTROLLER_OFF: &str = "Opsdeck asks no model, because its controller explanations is off. Add it to \
                              --controllers.";
pub(crate) const RESOLVED: &str = "The model is only asked about open incidents.";

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Settings {
    /// Findings without a known cause are explained without a request.
    pub is_automatic: bool,
    /// The automatic questions also cover findings with a known cause.
    pub explains_all: bool,
    pub daily_tokens: u64,
    pub prices: Option<Prices>,
    pub run_limits: RunLimits,
    /// An incident that pages, or whose fix has a remark, gets a run without a request.
    pub starts_runs: bool,
    /// Channels get the words of runs.
    pub sends_words: bool,
}

/// The model of an installation, which the handlers and the controller share.
#[derive(Debug)]
pub struct Explainer {
    pub model: Model,
    pub settings: Settings,
    pub budget: BudgetStore,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            is_automatic: false,
            explains_all: false,
            daily_tokens: DEFAULT_DAILY_TOKENS,
            prices: None,
            run_limits: RunLimits::DEFAULT,
            starts_runs: false,
            sends_words: false,
        }
    }
}

impl Explainer {
    /// Returns the present question about an incident. It has only what every viewer of the
    /// incident may see, so the stored question and its answer need no redaction.
    pub fn question(&self, issue: &Issue, catalog: &Catalog) -> Question {
        self.model.question(&facts(issue, catalog))
    }

    pub(crate) async fn correct_budget(&self, reservation: budget::Reservation, spent: u64) {
        if let Err(error) = self.budget.correct(reservation, spent).await {
            tracing::warn!(%error, "failed to correct the budget of the model: the reserved tokens stay counted");
        }
    }

    /// Tells why a new question would not be sent.
    pub async fn refusal(
        &self,
        issue: &Issue,
        catalog: &Catalog,
        controllers: &Statuses,
        now: Timestamp,
    ) -> Option<Phrase> {
        if !is_open(issue) {
            return Some(RESOLVED.into());
        }
        let controller = Name::Explanations.status(controllers)?;
        match controller.state {
            ControllerState::Off => return Some(CONTROLLER_OFF.into()),
            ControllerState::Blocked => return Some(controller.message),
            _ => {}
        }
        let (tokens, usage) = (self.question(issue, catalog).max_tokens(), self.budget.read().await);
        (!usage.allows(tokens, self.settings.daily_tokens, now)).then(|| budget::used_up(tokens))
    }
}

/// Returns the facts that every viewer of an incident may see.
pub fn facts(issue: &Issue, catalog: &Catalog) -> Facts {
    let snapshot = catalog.snapshot();
    let mut report = redaction::report(issue, snapshot.insight_of(issue), &explanations::audience(issue));
    opsdeck_domain::incidents::evidence::errors::read_traces(&mut report);
    Facts::of_issue(issue, report, fixes(issue, catalog))
}

/// Returns the id of the present question about an incident.
pub fn current_id(issue: &Issue, catalog: &Catalog) -> String {
    let fixes = fixes(issue, catalog);
    let tried = fixes.iter().filter(|fix| was_tried(fix));
    explanation::id(issue, tried.map(|fix| fix.name.as_str()))
}

/// Returns the fixes that every viewer of an incident may see, newest first. Their signatures are
/// not checked, so that the id does not depend on whether a replica has read the key.
fn fixes(issue: &Issue, catalog: &Catalog) -> Vec<Fix> {
    let scope = explanations::audience(issue);
    let snapshot = catalog.snapshot_of(scope.clone());
    let of_incident = Selection::default()
        .filter("namespace", [issue.namespace()])
        .filter("issue", [issue.name()]);
    let rows = snapshot.table::<RemediationPlan>().matching(&of_incident);
    let plans = rows.filter_map(|row| {
        Some(Plan {
            object: row.stored().clone(),
            record: Arc::new(signature::unverified(row.stored())?),
            is_intact: true,
        })
    });
    let mut plans: Vec<_> = plans.collect();
    plans.sort_by_key(|plan| Reverse(plan.record.proposed_at));
    let nobody = Principal::key("");
    let shown = |plan| redaction::fix(view::fix(plan, &nobody), &scope);
    plans.iter().map(shown).collect()
}
