//! Tells why an incident gets no proposal. It repeats the decision of the leader, without a write.

use super::Workflow;
use crate::remediation::propose::is_held_by_commit;
use opsdeck_api::why::{WhyAnswer, WhyQuestion};
use opsdeck_domain::{
    fixes::{FixSubject, IncidentRef, NoFix, Observed, incident::Incident, parts},
    incidents::record::{responses::merged_into, status::outage},
    views::why,
};
use opsdeck_resources::{Issue, RemediationPlan, Runbook, Typed as _};
use opsdeck_store::catalog::Mark;
use opsdeck_store::fixes::of_incident;

impl Workflow<'_> {
    /// Returns None if the incident has a fix, is about to get one, or needs none any more.
    pub async fn why_no_fix(&self, issue: &Issue, observed: Option<&Observed>) -> Option<WhyAnswer> {
        if outage(issue).ended_at.is_some() {
            return None;
        }
        self.store.load_key().await;
        // The leader decides with all objects. The answer names none of them.
        let snapshot = self.catalog.snapshot();
        let plans = self.store.plans(&snapshot);
        let merged = merged_into(issue, snapshot.believed_issues_with(&[Mark::Merged]));
        // These include the plans of the ChatCLI operator.
        let stored = of_incident::<RemediationPlan>(&snapshot, issue.namespace(), issue.name());
        let is_open = |plan: &RemediationPlan| plan.status.as_ref().is_none_or(|it| it.completed_at.is_none());
        if stored.into_iter().any(is_open)
            || plans
                .iter()
                .any(|plan| parts::is_listed_by(&plan.record, issue, &merged))
        {
            return None;
        }
        let runbooks: Vec<_> = snapshot.objects::<Runbook>().collect();
        let subject = FixSubject::Incident(issue);
        let incident = Incident {
            runbooks: &runbooks,
            aiops: snapshot.aiops(),
            observed: observed.filter(|it| it.sees(&IncidentRef::of(issue))),
            ..self.incident(&subject, &plans)
        };
        if let Some(obstacle) = self.obstacle(&incident) {
            return Some(WhyQuestion::NoFix.answer(obstacle, ""));
        }
        let reason = match incident.next_proposals() {
            Err(reason) => reason,
            Ok(_) if is_held_by_commit(Some(issue), &snapshot, []) => NoFix::Hold,
            Ok(proposals) if proposals.iter().all(|it| incident.needs_comparison(it)) => NoFix::SameChange,
            Ok(_) => return None,
        };
        why::no_fix(&incident, &reason)
    }
}
