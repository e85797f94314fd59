//! Lets a model investigate an incident step by step. Any replica starts and stops a run, and the
//! leader takes its steps.

mod controller;
pub mod step;

pub use controller::{Api, Investigations};

use crate::{
    Name,
    explanations::{RESOLVED, facts},
    remediation::Workflow,
};
use jiff::Timestamp;
use opsdeck_api::{controller::ControllerState, investigation::RunLimits, phrase};
use opsdeck_domain::{
    cipher::Cipher,
    explanations::budget,
    incidents::status::is_open,
    investigations::{NOT_CONFINED, Run, is_confined, record},
};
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
) -> Result<(Address, Run), String> {
    let explainer = fixes.explainer?;
    let controller = Name::Investigations.status(fixes.controllers);
    let refusal = match controller {
        _ if !is_open(issue) => Some(RESOLVED.to_owned()),
        _ if !is_confined(issue) => Some(NOT_CONFINED.to_owned()),
        Some(status) if status.state == ControllerState::Off => Some(CONTROLLER_OFF.to_owned()),
        _ => None,
    };
    if let Some(reason) = fixes.why_off().or(refusal) {
        return Err(reason);
    }
    let is_free = |address: &Address| (snapshot.object::<AIInsight>(address)).is_none_or(|it| !record::is_taken(it));
    let address = (record::addresses(issue.namespace(), issue.name()).into_iter()).find(is_free);
    let address = address.ok_or_else(|| phrase!("An incident has at most {} runs.", record::MAX_RUNS).to_string())?;
    let (model, settings) = (&explainer.model, explainer.settings);
    let limits = limits(settings.run_limits, fixes.catalog.snapshot().aiops());
    let run = Run::new(issue.name(), model.name(), fixes.caller.clone(), limits, now);
    let tokens = step::prompt(model, &facts(issue, fixes.catalog), &run).max_tokens();
    match explainer.budget.read().await.allows(tokens, settings.daily_tokens, now) {
        true => Ok((address, run)),
        false => Err(budget::used_up(tokens)),
    }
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
