//! The numbers on the overview page.

use super::{ApprovalFacts, PostMortemFacts, Reported, ReportedIncident, ReportedPlan, Scope, increment};
use crate::monitoring::slo;
use foldhash::HashSet;
use opsdeck_api::analytics::AnalyticsSummary;
use opsdeck_resources::{ApprovalState, IssueState, PlanState, Runbook, ServiceLevelObjective, Severity};

/// The objects for the summary, in any order.
#[derive(Clone, Debug)]
pub struct SummaryObjects<I, R, P, B, S, A> {
    pub issues: I,
    pub plans: R,
    pub postmortems: P,
    pub runbooks: B,
    pub objectives: S,
    pub approvals: A,
}

/// Returns the summary.
pub fn summary<'a>(
    objects: SummaryObjects<
        impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
        impl IntoIterator<Item: Into<ReportedPlan<'a>>>,
        impl IntoIterator<Item: Into<Reported<'a, PostMortemFacts>>>,
        impl IntoIterator<Item = &'a Runbook>,
        impl IntoIterator<Item = &'a ServiceLevelObjective>,
        impl IntoIterator<Item: Into<Reported<'a, ApprovalFacts>>>,
    >,
    scope: &Scope,
) -> AnalyticsSummary {
    let mut figures = AnalyticsSummary::default();
    count_issues(objects.issues, scope, &mut figures);
    count_plans(objects.plans, scope, &mut figures);
    for facts in scope.select::<Reported<'_, PostMortemFacts>>(objects.postmortems) {
        figures.total_post_mortems += 1;
        figures.post_mortems_requiring_human_action += u64::from(facts.requires_action);
    }
    figures.total_runbooks = scope.in_namespaces(objects.runbooks).count() as u64;
    for objective in scope.in_namespaces(objects.objectives) {
        figures.total_slos += 1;
        figures.slos_at_risk += u64::from(slo::at_risk(objective));
    }
    let requests = scope.of_any_time::<Reported<'_, ApprovalFacts>>(objects.approvals);
    figures.pending_approvals = requests.filter(|it| it.state == ApprovalState::Pending).count() as u64;
    figures
}

fn count_issues<'a>(
    issues: impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
    scope: &Scope,
    figures: &mut AnalyticsSummary,
) {
    let mut risk = 0.0;
    for ReportedIncident { facts, .. } in scope.select(issues) {
        risk += f64::from(facts.risk_score);
        figures.total_issues += 1;
        figures.resolved_issues += u64::from(facts.state == Some(IssueState::Resolved));
        figures.contained_issues += u64::from(facts.state == Some(IssueState::Contained));
        figures.open_issues += u64::from(facts.is_open);
        figures.critical_issues += u64::from(facts.severity == Severity::Critical);
        figures.chaos_induced_issues += u64::from(facts.is_chaos);
        increment(&mut figures.severity_breakdown, facts.severity.as_str());
    }
    if figures.total_issues > 0 {
        figures.avg_risk_score = (risk / figures.total_issues as f64).into();
    }
}

fn count_plans<'a>(
    plans: impl IntoIterator<Item: Into<ReportedPlan<'a>>>,
    scope: &Scope,
    figures: &mut AnalyticsSummary,
) {
    let mut remedied = HashSet::default();
    for facts in scope.started_plans(plans) {
        figures.total_remediations += 1;
        figures.successful_remediations += u64::from(facts.state == Some(PlanState::Completed));
        figures.failed_remediations +=
            u64::from(matches!(facts.state, Some(PlanState::Failed | PlanState::RolledBack)));
        if let Some(is_resolved) = facts.is_incident_resolved
            && remedied.insert(facts.incident)
        {
            figures.remediated_issues += 1;
            figures.resolved_by_remediation += u64::from(is_resolved);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{SummaryObjects, summary};
    use crate::views::analytics::Origin;
    use crate::views::analytics::{
        Scope,
        generators::{self, all, between, find, within},
    };
    use opsdeck_api::{Number, analytics::AnalyticsSummary};
    use opsdeck_resources::{
        ApprovalRequest, ApprovalState, Issue, IssueState, PlanState, PostMortem, PostMortemState, RemediationPlan,
        Runbook, ServiceLevelObjective, Severity,
    };
    use opsdeck_testkit::fixtures::{Fixture, at, incident, objective, plan, postmortem, request, runbook};
    use proptest::prelude::*;

    #[derive(Default)]
    struct SummaryData {
        issues: Vec<Fixture<Issue>>,
        plans: Vec<Fixture<RemediationPlan>>,
        postmortems: Vec<Fixture<PostMortem>>,
        runbooks: Vec<Fixture<Runbook>>,
        objectives: Vec<Fixture<ServiceLevelObjective>>,
        approvals: Vec<Fixture<ApprovalRequest>>,
    }

    impl SummaryData {
        fn figures(&self, scope: &Scope) -> AnalyticsSummary {
            let issue = |namespace: &str, name: &str| find(&self.issues, namespace, name);
            let objects = SummaryObjects {
                issues: all(&self.issues),
                plans: all(&self.plans).map(|plan| generators::reported(plan, issue)),
                postmortems: all(&self.postmortems),
                runbooks: all(&self.runbooks),
                objectives: all(&self.objectives),
                approvals: all(&self.approvals),
            };
            summary(objects, scope)
        }
    }

    fn of_issues(issues: Vec<Fixture<Issue>>) -> AnalyticsSummary {
        SummaryData {
            issues,
            ..SummaryData::default()
        }
        .figures(&Scope::default())
    }

    #[test]
    fn no_objects_give_zeros() {
        assert_eq!(
            SummaryData::default().figures(&Scope::default()),
            AnalyticsSummary::default()
        );
    }

    #[test]
    fn resolved_and_failed_are_not_open() {
        let states = [
            "",
            "Detected",
            "Analyzing",
            "Remediating",
            "Contained",
            "Escalated",
            "Failed",
            "Resolved",
        ];
        let issues = states.into_iter().map(|state| incident().state(state.into()));
        let figures = of_issues(issues.chain([incident()]).collect());
        assert_eq!((figures.total_issues, figures.open_issues), (9, 7));
        assert_eq!((figures.resolved_issues, figures.contained_issues), (1, 1));
    }

    #[test]
    fn risk_is_the_mean() {
        let risky = |severity, risk| incident().severity(severity).with(|issue| issue.spec.risk_score = risk);
        let figures = of_issues(vec![
            risky(Severity::Critical, 100).resolved(),
            risky(Severity::Critical, 50),
            risky(Severity::Low, 0),
        ]);
        assert_eq!((figures.critical_issues, figures.avg_risk_score), (2, Number(50.0)));
        assert_eq!(
            figures.severity_breakdown,
            [("critical".to_owned(), 2), ("low".to_owned(), 1)].into()
        );
    }

    #[test]
    fn chaos_label_is_counted() {
        assert_eq!(
            of_issues(vec![incident().raised_by_experiment("kill"), incident()]).chaos_induced_issues,
            1
        );
    }

    #[test]
    fn remediated_incident_counts_once() {
        let data = SummaryData {
            issues: vec![
                incident().named("a").resolved().created("2020-01-01T00:00:00Z"),
                incident().named("b"),
                incident().named("c").in_namespace("other").resolved(),
            ],
            plans: vec![
                plan().for_incident("a").state(PlanState::Failed),
                plan().for_incident("a").state(PlanState::Completed),
                plan().for_incident("b").state(PlanState::RolledBack),
                plan().for_incident("c").state(PlanState::Executing),
                plan().for_incident("gone"),
            ],
            ..SummaryData::default()
        };
        let figures = data.figures(&between(Some(at("2026-01-01T00:00:00Z")), None));
        assert_eq!(figures.total_remediations, 5);
        assert_eq!((figures.successful_remediations, figures.failed_remediations), (1, 2));
        assert_eq!(
            (figures.remediated_issues, figures.resolved_by_remediation),
            (2, 1),
            "the incident in the other namespace is ignored"
        );
    }

    #[test]
    fn closed_postmortem_has_no_action() {
        let data = SummaryData {
            postmortems: vec![
                postmortem(),
                postmortem().requires_human_action(),
                postmortem().requires_human_action().state(PostMortemState::Closed),
            ],
            ..SummaryData::default()
        };
        let figures = data.figures(&Scope::default());
        assert_eq!(
            (figures.total_post_mortems, figures.post_mortems_requiring_human_action),
            (3, 1)
        );
    }

    #[test]
    fn runbooks_ignore_the_period() {
        let data = SummaryData {
            runbooks: vec![runbook(), runbook().in_namespace("other")],
            objectives: vec![
                objective(),
                objective().with_error_budget(0.5).alerting(),
                objective().with_error_budget(0.0).in_namespace("other"),
            ],
            approvals: vec![
                request(),
                request().state(ApprovalState::from("")).in_namespace("other"),
                request().state(ApprovalState::Pending),
                request().state(ApprovalState::Expired),
            ],
            ..SummaryData::default()
        };
        let long_ago = between(None, Some(at("2000-01-01T00:00:00Z")));
        for (scope, expected) in [(long_ago, (2, 3, 2, 3)), (within(&["shop"]), (1, 2, 1, 2))] {
            let it = data.figures(&scope);
            let counts = (it.total_runbooks, it.total_slos, it.slos_at_risk, it.pending_approvals);
            assert_eq!(counts, expected, "{scope:?}");
        }
    }

    proptest! {
        #[test]
        fn breakdowns_add_up(
            issues in generators::incidents(), plans in generators::plans(), scope in generators::scopes(),
        ) {
            let has_failed = |issue: &Issue| issue.status.as_ref().is_some_and(|it| it.state == IssueState::Failed);
            let failed = issues.iter().filter(|issue| scope.matches(&Origin::of(&***issue)) && has_failed(issue)).count() as u64;
            let figures = SummaryData { issues, plans, ..SummaryData::default() }.figures(&scope);
            prop_assert_eq!(figures.open_issues + figures.resolved_issues + failed, figures.total_issues);
            prop_assert_eq!(figures.severity_breakdown.values().sum::<u64>(), figures.total_issues);
            prop_assert!(figures.chaos_induced_issues <= figures.total_issues);
            prop_assert!(figures.resolved_by_remediation <= figures.remediated_issues);
            prop_assert!(figures.remediated_issues <= figures.total_remediations);
            prop_assert!(figures.successful_remediations + figures.failed_remediations <= figures.total_remediations);
        }
    }
}
