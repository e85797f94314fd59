//! Success rates of the fixes that have ended, by runbook and by action.

use super::{
    Scope, elapsed,
    remediation::{Counts, most_frequent_first, strategy},
};
use crate::{fixes::signature, incidents::record::history::is_only_proposed};
use opsdeck_api::analytics::RemediationStat;
use opsdeck_resources::{PlanState, RemediationPlan};
use std::collections::BTreeMap;

/// Returns the results of finished plans per runbook, most frequent first.
pub fn runbook_stats<'a>(plans: impl IntoIterator<Item = &'a RemediationPlan>, scope: &Scope) -> Vec<RemediationStat> {
    results(plans, scope, runbook)
}

/// Returns the results of finished fixes per first action. An undo or a diagnostic is no fix.
pub fn fix_stats<'a>(plans: impl IntoIterator<Item = &'a RemediationPlan>, scope: &Scope) -> Vec<RemediationStat> {
    results(plans, scope, |plan| match signature::unverified(plan) {
        Some(record) if record.proposal.revert.is_some() => Some("RevertCommit".into()),
        Some(record) if !record.is_attempt() && record.pull_request.is_none() => None,
        _ => Some(strategy(plan).to_owned()),
    })
}

fn results<'a>(
    plans: impl IntoIterator<Item = &'a RemediationPlan>,
    scope: &Scope,
    name: fn(&RemediationPlan) -> Option<String>,
) -> Vec<RemediationStat> {
    let mut results: BTreeMap<String, Counts> = BTreeMap::new();
    for plan in scope.select(plans).filter(|plan| !is_only_proposed(plan)) {
        let (Some(name), Some(status)) = (name(plan), &plan.status) else {
            continue;
        };
        let is_successful = match status.state {
            PlanState::Completed => true,
            PlanState::Failed | PlanState::RolledBack => false,
            _ => continue,
        };
        let counts = results.entry(name).or_default();
        counts.successful += u64::from(is_successful);
        counts.total += 1;
        if let (Some(started), Some(completed)) = (status.started_at, status.completed_at) {
            counts.duration.add(elapsed(started, completed));
        }
    }
    most_frequent_first(results)
}

/// Returns the name of the runbook that a plan follows.
fn runbook(plan: &RemediationPlan) -> Option<String> {
    match signature::unverified(plan) {
        Some(record) => record.proposal.steps_of,
        None => named_in_strategy(&plan.spec.strategy).map(str::to_owned),
    }
}

/// Reads a strategy of the operator: `Attempt 1 via runbook 'restart'. AI analysis: …`, or
/// `Runbook restart: …`.
fn named_in_strategy(strategy: &str) -> Option<&str> {
    let quoted = strategy
        .split_once("runbook '")
        .and_then(|(_, rest)| rest.split_once('\''));
    let named = || strategy.strip_prefix("Runbook ")?.split_once(':');
    quoted.or_else(named).map(|(name, _)| name)
}

#[cfg(test)]
mod tests {
    use super::{named_in_strategy, runbook_stats};
    use crate::views::analytics::Scope;
    use opsdeck_resources::{PlanState, RemediationPlan};
    use opsdeck_testkit::fixtures::{Fixture, plan};

    #[test]
    fn strategy_names_runbook() {
        for (strategy, expected) in [
            (
                "Attempt 2 via runbook 'oom-raise'. AI analysis: it's full",
                Some("oom-raise"),
            ),
            ("Runbook oom-raise: raise the limit", Some("oom-raise")),
            ("Agentic AI-driven remediation", None),
            ("Restart all pods", None),
        ] {
            assert_eq!(named_in_strategy(strategy), expected, "{strategy}");
        }
    }

    #[test]
    fn only_finished_plans_count() {
        let follows = |runbook: &str, state| -> Fixture<RemediationPlan> {
            let strategy = format!("Attempt 1 via runbook '{runbook}'.");
            plan().state(state).with(|plan| plan.spec.strategy = strategy)
        };
        let plans = [
            follows("restart", PlanState::Completed),
            follows("scale", PlanState::Completed),
            follows("scale", PlanState::RolledBack),
            follows("scale", PlanState::Executing),
            plan().state(PlanState::Completed),
        ];
        let stats = runbook_stats(plans.iter().map(|plan| &**plan), &Scope::default());
        let stats: Vec<_> = stats
            .iter()
            .map(|stat| (&*stat.action, stat.total, stat.success_rate.0))
            .collect();
        assert_eq!(stats, [("scale", 2, 0.5), ("restart", 1, 1.0)]);
    }
}
