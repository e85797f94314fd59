//! Success rates of remediation strategies. The result of the incident counts, not that of the
//! plan: the plan of an open incident counts as failed, and the duration of all plans of an
//! incident counts for each of its strategies.

use super::{Mean, ReportedPlan, Scope};
use foldhash::{HashMap, HashSet};
use opsdeck_api::analytics::RemediationStat;
use std::{cmp::Reverse, collections::BTreeMap};

/// The results of one strategy or runbook.
#[derive(Default)]
pub(super) struct Counts {
    pub total: u64,
    pub successful: u64,
    pub duration: Mean,
}

/// Returns the statistics per strategy, most frequent first. Plans without an incident are ignored.
pub fn remediation_stats<'a>(
    plans: impl IntoIterator<Item: Into<ReportedPlan<'a>>>,
    scope: &Scope,
) -> Vec<RemediationStat> {
    let plans: Vec<_> = scope.started_plans(plans).collect();
    let mut durations = HashMap::<_, Mean>::with_capacity_and_hasher(plans.len(), Default::default());
    for facts in &plans {
        if let Some(duration) = facts.duration {
            durations.entry(facts.incident).or_default().add(duration);
        }
    }
    let mut counted = HashSet::with_capacity_and_hasher(plans.len(), Default::default());
    let mut strategies: BTreeMap<&str, Counts> = BTreeMap::new();
    for facts in &plans {
        if let Some(is_resolved) = facts.is_incident_resolved
            && counted.insert((facts.incident, facts.strategy.as_str()))
        {
            let counts = strategies.entry(&facts.strategy).or_default();
            counts.total += 1;
            counts.successful += u64::from(is_resolved);
            counts
                .duration
                .merge(durations.get(&facts.incident).copied().unwrap_or_default());
        }
    }
    most_frequent_first(strategies)
}

pub(super) fn most_frequent_first(counts: BTreeMap<impl Into<String>, Counts>) -> Vec<RemediationStat> {
    let stats = counts.into_iter().map(|(name, counts)| RemediationStat {
        action: name.into(),
        total: counts.total,
        successful: counts.successful,
        failed: counts.total - counts.successful,
        success_rate: (counts.successful as f64 / counts.total as f64).into(),
        avg_duration: counts.duration.seconds(),
    });
    let mut stats: Vec<_> = stats.collect();
    // A stable sort keeps names of equal frequency in alphabetical order.
    stats.sort_by_key(|stat| Reverse(stat.total));
    stats
}

#[cfg(test)]
mod tests {
    use super::{super::plan_facts::strategy, remediation_stats};
    use crate::views::analytics::{
        Scope,
        generators::{self, all, find, within},
    };
    use opsdeck_api::analytics::RemediationStat;
    use opsdeck_resources::{ActionType, Issue, PlanState, RemediationPlan, Typed, remediation_plan::AgenticStep};
    use opsdeck_testkit::fixtures::{Fixture, action, at, incident, plan};
    use proptest::prelude::*;

    fn stats(plans: &[Fixture<RemediationPlan>], issues: &[Fixture<Issue>], scope: &Scope) -> Vec<RemediationStat> {
        let issue = |namespace: &str, name: &str| find(issues, namespace, name);
        remediation_stats(all(plans).map(|plan| generators::reported(plan, issue)), scope)
    }

    fn does(issue: &str, what: ActionType) -> Fixture<RemediationPlan> {
        plan()
            .for_incident(issue)
            .with(|plan| plan.spec.actions = vec![action(what, &[])])
    }

    fn took(plan: Fixture<RemediationPlan>, minutes: u32) -> Fixture<RemediationPlan> {
        plan.with(|plan| {
            let status = plan.status.get_or_insert_default();
            status.started_at = Some(at("2026-09-23T12:00:00Z"));
            status.completed_at = Some(at(&format!("2026-09-23T12:{minutes:02}:00Z")));
        })
    }

    #[test]
    fn incident_result_decides_success() {
        let issues = [
            incident().named("a").resolved(),
            incident().named("b"),
            incident().named("c").in_namespace("edge").resolved(),
        ];
        let plans = [
            took(does("a", ActionType::RestartDeployment).state(PlanState::Failed), 10),
            took(does("a", ActionType::ScaleDeployment).state(PlanState::Completed), 20),
            // A second, unfinished plan of the same incident.
            does("a", ActionType::ScaleDeployment),
            took(does("b", ActionType::ScaleDeployment).state(PlanState::Completed), 3),
            does("gone", ActionType::ScaleDeployment),
            // The incident of this name is in another namespace.
            does("c", ActionType::ScaleDeployment),
        ];
        let actual: Vec<_> = stats(&plans, &issues, &Scope::default())
            .into_iter()
            .map(|row| {
                let counts = [row.total, row.successful, row.failed];
                (row.action, counts, row.success_rate.0, row.avg_duration.0)
            })
            .collect();
        // Restarting: (10 + 20) / 2 minutes on a. Scaling: (10 + 20 + 3) / 3 minutes on a and b.
        assert_eq!(
            actual,
            [
                ("ScaleDeployment".to_owned(), [2, 1, 1], 0.5, 660.0),
                ("RestartDeployment".to_owned(), [1, 1, 0], 1.0, 900.0),
            ]
        );
        assert_eq!(stats(&[], &issues, &Scope::default()), []);
    }

    #[test]
    fn unfinished_plans_have_no_duration() {
        let row = &stats(&[plan().for_incident("a")], &[incident().named("a")], &Scope::default())[0];
        assert_eq!(
            (row.action.as_str(), row.avg_duration.0, row.failed),
            ("Unknown", 0.0, 1)
        );
    }

    #[test]
    fn scope_applies_to_plans() {
        let issues = [incident().named("a").created("2020-01-01T00:00:00Z")];
        let plans = [
            does("a", ActionType::DeletePod),
            does("a", ActionType::DrainNode).created("2026-09-01T00:00:00Z"),
        ];
        let scope = |namespace: &str| Scope {
            namespaces: [namespace.into()].into(),
            from: Some(at("2026-09-20T00:00:00Z")),
            ..Scope::default()
        };
        let rows = stats(&plans, &issues, &scope("shop"));
        assert_eq!(
            rows.iter().map(|row| row.action.as_str()).collect::<Vec<_>>(),
            ["DeletePod"]
        );
        assert_eq!(stats(&plans, &issues, &scope("edge")), []);
    }

    #[test]
    fn agentic_plan_counts_by_strategy() {
        let step = |what: Option<ActionType>| AgenticStep {
            action: what.map(|what| action(what, &[])),
            ..AgenticStep::default()
        };
        let agentic = does("a", ActionType::DeletePod).with(|plan| plan.spec.agentic_mode = true);
        assert_eq!(strategy(&agentic), "Agentic", "actions are ignored in agentic mode");
        let looked = agentic.with(|plan| plan.spec.agentic_history = vec![step(None)]);
        assert_eq!(strategy(&looked), "Agentic");
        let acted = looked.with(|plan| {
            let history = &mut plan.spec.agentic_history;
            history.extend([step(Some(ActionType::AdjustHpa)), step(Some(ActionType::DeletePod))]);
        });
        assert_eq!(strategy(&acted), "AdjustHPA");
        assert_eq!(
            strategy(&acted.with(|plan| plan.spec.strategy = "raise the ceiling".into())),
            "raise the ceiling"
        );
        assert_eq!(
            strategy(&plan().with(|plan| plan.spec.strategy = "unheard".into())),
            "Unknown"
        );
    }

    proptest! {
        #[test]
        fn incident_counts_once_per_strategy(
            issues in generators::incidents(), plans in generators::plans(), scope in generators::scopes(),
        ) {
            let rows = stats(&plans, &issues, &scope);
            for row in &rows {
                prop_assert_eq!(row.successful + row.failed, row.total);
                prop_assert!(0.0 <= row.success_rate.0 && row.success_rate.0 <= 1.0);
                prop_assert!(0 < row.total && row.total <= issues.len() as u64);
            }
            prop_assert!(rows.is_sorted_by(|a, b| a.total > b.total || (a.total == b.total && a.action < b.action)));
            let mut others = plans.clone();
            others.reverse();
            prop_assert_eq!(stats(&others, &issues, &scope), rows);
        }

        /// The statistics of two namespaces are independent, even if names are equal.
        #[test]
        fn namespaces_are_independent(issues in generators::incidents(), plans in generators::plans()) {
            let shop = within(&["shop"]);
            let of_shop = |namespace: &str| namespace == "shop";
            let own_issues: Vec<_> = issues.iter().filter(|issue| of_shop(issue.namespace())).cloned().collect();
            let own_plans: Vec<_> = plans.iter().filter(|plan| of_shop(plan.namespace())).cloned().collect();
            prop_assert_eq!(stats(&plans, &issues, &shop), stats(&own_plans, &own_issues, &Scope::default()));
        }
    }
}
