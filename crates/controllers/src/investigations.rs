//! Lets a model investigate an incident step by step. Any replica starts and stops a run, and the
//! leader takes its steps.

mod automatic;
mod controller;
mod queue;
pub mod step;

pub use controller::{Api, Investigations};

use crate::{
    Name,
    explanations::{Explainer, RESOLVED},
    remediation::Workflow,
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, controller::ControllerState, investigation::RunLimits, phrase};
use opsdeck_domain::{
    access::principal::Principal,
    incidents::{
        explanations::budget::{Account, RunBudget, Wait},
        record::status::is_open,
    },
    investigations::{NOT_CONFINED, Run, is_confined, queue::describe, record},
    storage::cipher::Cipher,
};
use opsdeck_model::Facts;
use opsdeck_resources::{AIInsight, Address, Issue, Typed as _, instance_pipeline::Aiops};
use opsdeck_store::{catalog::Snapshot, fixes::FixStore};
use std::sync::Arc;

const CONTROLLER_OFF: &str = "Opsdeck starts no run, because its controller investigations is off. Add it to \
                              --controllers.";

#[derive(Clone, Debug)]
pub struct StoredRun {
    pub object: Arc<AIInsight>,
    pub run: Run,
}

impl StoredRun {
    pub fn read(object: &Arc<AIInsight>, cipher: &Cipher) -> Option<Self> {
        Some(Self {
            run: record::read(object, cipher)?,
            object: object.clone(),
        })
    }
}

/// Returns None while the key cannot be read.
pub async fn cipher(fixes: &FixStore) -> Option<Cipher> {
    fixes.load_key().await;
    Some(fixes.control()?.signer().run_cipher())
}

/// Returns the runs of an incident, newest first.
pub fn runs(issue: &Issue, snapshot: &Snapshot, cipher: &Cipher) -> Vec<StoredRun> {
    let read = |address: &Address| StoredRun::read(snapshot.object(address)?, cipher);
    let addresses = record::addresses(issue.namespace(), issue.name());
    let mut runs: Vec<_> = addresses.iter().filter_map(read).collect();
    runs.sort_by_key(|stored| std::cmp::Reverse(stored.run.started_at));
    runs
}

/// Returns a new run of the caller with its place, or the reason why none can start. Requests at
/// the same time get the same place.
pub async fn prepare(
    issue: &Issue,
    snapshot: &Snapshot,
    fixes: &Workflow<'_>,
    now: Timestamp,
) -> Result<(Address, Run), Phrase> {
    let explainer = fixes.explainer?;
    if let Some(reason) = why_off(fixes) {
        return Err(reason);
    }
    if !is_open(issue) {
        return Err(RESOLVED.into());
    }
    if !is_confined(issue) {
        return Err(NOT_CONFINED.into());
    }
    let address = free_address(issue, snapshot);
    let address = address.ok_or_else(|| phrase!("An incident has at most {} runs.", record::MAX_RUNS))?;
    let usage = explainer.budget.read().await;
    if let Some(wait) = usage.why_no_run(&Account::new(issue, false), run_budget(explainer), now) {
        return Err(describe(wait));
    }
    let run = queued_run(issue, explainer, fixes.caller.clone(), &fixes.catalog.snapshot(), now);
    Ok((address, run))
}

/// Tells why this server starts no run for any incident.
pub fn why_off(fixes: &Workflow<'_>) -> Option<Phrase> {
    let controller = Name::Investigations.status(fixes.controllers);
    let is_off = controller.is_some_and(|status| status.state == ControllerState::Off);
    fixes.why_off().or_else(|| is_off.then(|| CONTROLLER_OFF.into()))
}

/// Returns the day's tokens and the likely cost of a run. That cost is the same for all incidents,
/// so that a small one cannot pass a more severe one.
pub fn run_budget(Explainer { model, settings, .. }: &Explainer) -> RunBudget {
    let mut run = Run::default();
    run.limits = settings.run_limits;
    let prompt = step::prompt(model, &Facts::default(), &run);
    RunBudget {
        daily_tokens: settings.daily_tokens,
        run_tokens: prompt.likely_run_tokens().min(settings.run_limits.tokens),
    }
}

fn free_address(issue: &Issue, snapshot: &Snapshot) -> Option<Address> {
    let is_free = |address: &Address| (snapshot.object::<AIInsight>(address)).is_none_or(|it| !record::is_taken(it));
    (record::addresses(issue.namespace(), issue.name()).into_iter()).find(is_free)
}

fn queued_run(issue: &Issue, explainer: &Explainer, by: Principal, snapshot: &Snapshot, now: Timestamp) -> Run {
    let limits = limits(explainer.settings.run_limits, snapshot.aiops());
    let mut run = Run::new(issue.name(), explainer.model.name(), by, limits, now);
    run.queued = Some(Wait::Turn);
    run
}

/// The owner of the Instance can only lower the limit of the admin.
fn limits(of_admin: RunLimits, aiops: Option<&Aiops>) -> RunLimits {
    let steps = aiops.and_then(|aiops| usize::try_from(aiops.agentic_max_steps).ok());
    let steps = steps.filter(|steps| (1..of_admin.steps).contains(steps));
    RunLimits {
        steps: steps.unwrap_or(of_admin.steps),
        ..of_admin
    }
}

#[cfg(test)]
mod tests {
    use super::{RunLimits, limits};
    use serde_json::{from_value, json};

    #[test]
    fn instance_only_lowers_the_step_limit() {
        for (steps, expected) in [(3, 3), (30, 12), (0, 12), (-1, 12)] {
            let aiops = from_value(json!({ "agenticMaxSteps": steps })).unwrap();
            assert_eq!(limits(RunLimits::DEFAULT, Some(&aiops)).steps, expected);
        }
    }
}
