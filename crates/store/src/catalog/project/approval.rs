//! The row of an approval request.

use super::incident::urgency;
use crate::catalog::row::Facts;
use crate::catalog::{Context, Indexed, Project, Projection};
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_domain::views::analytics::ApprovalFacts;
use opsdeck_domain::{
    access::tenancy,
    drills::{
        EXPERIMENT_LABEL,
        approval::{effect, unverified_evaluation},
    },
    fixes::requests::{ApprovalContext, item::approval_item},
    incidents::evidence::redaction,
    storage::object,
};
use opsdeck_resources::{ApprovalPolicy, ApprovalRequest, ApprovalState, Typed as _};
use std::sync::Arc;

/// Looks up the objects that an approval request refers to.
pub fn approval_context<'a>(request: &ApprovalRequest, catalog: &Context<'a>) -> ApprovalContext<'a> {
    let (namespace, spec) = (request.namespace(), &request.spec);
    let issue = &spec.issue_ref.name;
    let experiment = request.label(EXPERIMENT_LABEL).unwrap_or_default();
    let mut context = ApprovalContext {
        policy: get(catalog, namespace, &spec.policy_ref),
        floor: floor(request, catalog),
        issue: get(catalog, namespace, issue),
        plan: get(catalog, namespace, &spec.remediation_plan_ref),
        insight: get(catalog, namespace, &format!("{issue}-insight")),
        experiment: get(catalog, namespace, experiment),
        drill: None,
        deployment: None,
    };
    let drill = context.experiment.filter(|_| object::is_managed(request));
    context.drill = drill.and_then(|experiment| unverified_evaluation(experiment, request));
    context.deployment = context
        .target()
        .filter(|target| target.kind == "Deployment" && tenancy::has_say(namespace, target, catalog.own_namespace()))
        .and_then(|target| get(catalog, &target.namespace, &target.name));
    context
}

/// The record of a fix has the floor in its terms.
fn floor<'a>(request: &ApprovalRequest, catalog: &Context<'a>) -> Vec<&'a ApprovalPolicy> {
    if request.current_state() != ApprovalState::Pending || object::is_managed(request) {
        return Vec::new();
    }
    let own = catalog.own_namespace();
    let policies = catalog.all::<ApprovalPolicy>().map(Arc::as_ref);
    policies
        .filter(|policy| policy.namespace() == own && own != request.namespace())
        .collect()
}

fn get<'a, K: Indexed>(catalog: &Context<'a>, namespace: &str, name: &str) -> Option<&'a K> {
    if name.is_empty() {
        return None;
    }
    catalog.get(namespace, name).map(Arc::as_ref)
}

impl Project for ApprovalRequest {
    fn redacted(&self) -> Option<Self> {
        redaction::approval(self)
    }

    fn project(&self, catalog: &Context<'_>) -> Projection {
        let context = approval_context(self, catalog);
        let mut item = approval_item(self, &context, catalog.now);
        item.fix_state = context
            .plan
            .and_then(opsdeck_domain::fixes::outline)
            .map(|record| record.state());
        if context.drill.is_some() {
            item.effects.extend(effect(self));
        }
        item.issue_title = catalog.issue_title(self, &self.spec.issue_ref.name);
        if item.issue_title.is_some() {
            item.issue_number = context.issue.and_then(|it| it.label(NUMBER_LABEL)).map(str::to_owned);
        }
        let is_undecided = item.state == ApprovalState::Pending.as_str() && !item.expired;
        let is_running = item.state == ApprovalState::Approved.as_str()
            && matches!(
                item.plan_state.as_deref(),
                Some("Pending" | "WaitingApproval" | "Executing" | "Verifying")
            );
        let severity = context
            .issue
            .map(|issue| issue.spec.severity.clone())
            .unwrap_or_default();
        item.severity = context.issue.map(|_| severity.to_string());
        let target = context
            .target()
            .map(|target| format!("{}/{}", target.kind, target.name))
            .unwrap_or_default();
        let actions = item.actions.iter().map(|action| action.kind.as_str());
        let rule = item.rule.as_deref().unwrap_or_default();
        Projection::of(&item)
            .text([&*item.resource, &target, &item.reason, rule])
            .text(actions)
            .urgency(urgency(!is_undecided, &severity))
            .until(context.evaluate(self).next_change(catalog.now))
            .facts(Facts::Approval(ApprovalFacts::of(self).into()))
            .flag("waiting", is_undecided)
            .flag("expired", item.expired)
            .flag("running", is_running)
            .filter_value("state", item.state)
            .filter_value("issue", item.resource)
    }
}

#[cfg(test)]
mod tests {
    use crate::catalog::{Catalog, Selection};
    use opsdeck_api::{Number, approval::ApprovalItem};
    use opsdeck_resources::{ActionType as A, ApprovalMode, ApprovalRequest};
    use opsdeck_testkit::fixtures::{action, at, deployment, incident, insight, noon, plan, policy, request};

    fn stored_item(catalog: &Catalog) -> ApprovalItem {
        let snapshot = catalog.snapshot();
        serde_json::from_slice(&snapshot.table::<ApprovalRequest>().iter().next().unwrap().item).unwrap()
    }

    #[test]
    fn workload_of_other_namespace_is_not_read() {
        let foreign = deployment(3, &["api"]).with(|it| it.metadata.namespace = Some("bank".into()));
        let claim = incident().with(|issue| issue.spec.resource.namespace = "bank".into());
        let request = request().with_action(action(A::ScaleDeployment, &[("replicas", "5")]));
        let catalog = Catalog::new(1);
        catalog.apply(vec![request.object(), claim.object(), foreign.object()], noon());
        assert_eq!(stored_item(&catalog).actions[0].before, None);
    }

    #[test]
    fn item_follows_related_objects() {
        let catalog = Catalog::new(1);
        let scale = action(A::ScaleDeployment, &[("replicas", "5")]);
        catalog.apply(vec![request().with_action(scale).object()], noon());
        let alone = stored_item(&catalog);
        assert_eq!((alone.actions[0].target.is_some(), alone.confidence), (false, None));

        catalog.apply(
            vec![
                incident().object(),
                insight().confidence(0.7).object(),
                deployment(3, &["api"]).object(),
            ],
            noon(),
        );
        let known = stored_item(&catalog);
        assert_eq!(known.confidence, Some(Number(0.7)));
        assert_eq!(known.actions[0].before.as_ref().unwrap()["replicas"], "3");

        catalog.apply(vec![deployment(4, &["api"]).object(), plan().object()], noon());
        let moved = stored_item(&catalog);
        assert_eq!(moved.actions[0].before.as_ref().unwrap()["replicas"], "4");
        assert_ne!(moved.plan_hash, known.plan_hash);

        catalog.apply(vec![policy(ApprovalMode::Manual).window(22, 23).object()], noon());
        let waiting = stored_item(&catalog);
        assert_eq!(
            waiting.change_window.unwrap().opens_at.as_deref(),
            Some("2026-09-23T20:00:00Z")
        );
        catalog.tick(at("2026-09-23T20:00:00Z"));
        assert!(stored_item(&catalog).change_window.unwrap().open);
        catalog.tick(at("2026-09-23T20:30:00Z"));
        assert!(stored_item(&catalog).expired);
        let expired = Selection::default()
            .filter("expired", ["true"])
            .filter("issue", ["checkout-oom"]);
        assert_eq!(catalog.snapshot().table::<ApprovalRequest>().count(&expired), 1);
    }
}
