//! Success rates of the fixes that have ended, by runbook and by action.

use super::{
    PlanFacts, ReportedPlan, Scope, entry,
    remediation::{Counts, most_frequent_first},
};
use opsdeck_api::analytics::RemediationStat;
use opsdeck_resources::PlanState;
use std::collections::BTreeMap;

/// Returns the results of finished plans per runbook, most frequent first.
pub fn runbook_stats<'a>(
    plans: impl IntoIterator<Item: Into<ReportedPlan<'a>>>,
    scope: &Scope,
) -> Vec<RemediationStat> {
    results(plans, scope, |facts| facts.runbook.as_deref())
}

/// Returns the results of finished fixes per first action. An undo or a diagnostic is no fix.
pub fn fix_stats<'a>(plans: impl IntoIterator<Item: Into<ReportedPlan<'a>>>, scope: &Scope) -> Vec<RemediationStat> {
    results(plans, scope, |facts| facts.fix.as_deref())
}

fn results<'a>(
    plans: impl IntoIterator<Item: Into<ReportedPlan<'a>>>,
    scope: &Scope,
    name: fn(&PlanFacts) -> Option<&str>,
) -> Vec<RemediationStat> {
    let mut results: BTreeMap<String, Counts> = BTreeMap::new();
    for facts in scope.started_plans(plans) {
        let Some(name) = name(&facts) else { continue };
        let is_successful = match facts.state {
            Some(PlanState::Completed) => true,
            Some(PlanState::Failed | PlanState::RolledBack) => false,
            _ => continue,
        };
        let counts = entry(&mut results, name);
        counts.successful += u64::from(is_successful);
        counts.total += 1;
        if let Some(duration) = facts.duration {
            counts.duration.add(duration);
        }
    }
    most_frequent_first(results)
}

#[cfg(test)]
mod tests {
    use super::{super::plan_facts::named_in_strategy, runbook_stats};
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
