//! List item of post-mortems.

use super::{
    Context, Project, Projection,
    incident::{chaos_experiment, urgency},
};
use crate::catalog::row::Facts;
use opsdeck_api::{
    incident::TimelineItem,
    postmortem::{AffectedResource, ExecutedAction, Feedback, PostMortemItem},
};
use opsdeck_domain::{
    masking,
    postmortem::{content, editing, follow_ups, redacted, review_notes},
    shares::AnyIncident,
    storage::{object::is_managed, wire},
    views::analytics::PostMortemFacts,
};
use opsdeck_resources::{Typed as _, moment, post_mortem::PostMortem, vocabulary::PostMortemState};

/// `incident` gives its title to a post-mortem that has none.
pub fn postmortem_item(postmortem: &PostMortem, incident: Option<AnyIncident<'_>>) -> PostMortemItem {
    let (meta, spec) = (&postmortem.metadata, &postmortem.spec);
    let status = postmortem.status.clone().unwrap_or_default();
    let chaos_experiment = chaos_experiment(postmortem);
    let title = postmortem.annotation(content::TITLE).map(str::to_owned);
    PostMortemItem {
        translations: opsdeck_api::StringMap::new(),
        name: wire::name(meta),
        namespace: wire::namespace(meta),
        title: title
            .or(incident.map(content::title))
            .unwrap_or_else(|| spec.issue_ref.name.clone()),
        cluster: postmortem.annotation(content::CLUSTER).unwrap_or_default().to_owned(),
        revision: editing::revision(postmortem),
        issue_ref: spec.issue_ref.name.clone(),
        resource: wire::resource(&spec.resource),
        severity: spec.severity.to_string(),
        state: status.state.to_string(),
        summary: status.summary,
        root_cause: status.root_cause,
        evidence: status.log_analysis_summary,
        impact: status.impact,
        duration: status.duration,
        lessons_learned: status.lessons_learned,
        prevention_actions: status.prevention_actions,
        follow_ups: follow_ups::list(postmortem),
        timeline: timeline(postmortem),
        actions_executed: status
            .actions_executed
            .into_iter()
            .map(|executed| ExecutedAction {
                params: masking::params(&executed.action, &executed.params),
                action: executed.action,
                result: executed.result,
                detail: executed.detail,
                timestamp: wire::time_or_zero(executed.timestamp),
            })
            .collect(),
        cascade_chain: status.cascade_chain,
        blast_radius: status
            .blast_radius
            .into_iter()
            .map(|affected| AffectedResource {
                resource: wire::resource(&affected.resource),
                impact: affected.impact,
                severity: affected.severity,
            })
            .collect(),
        feedback: status.feedback.map(|feedback| Feedback {
            override_root_cause: feedback.override_root_cause,
            // Imported objects can contain other values, which break upstream's page.
            remediation_accuracy: Some(feedback.remediation_accuracy)
                .filter(|stars| (1..=5).contains(stars))
                .map(|stars| f64::from(stars).into()),
            comments: feedback.comments,
            provided_by: feedback.provided_by,
            provided_at: feedback.provided_at.map(moment::format),
        }),
        review_notes: review_notes::list(postmortem),
        generated_at: status.generated_at.map(moment::format),
        reviewed_at: status.reviewed_at.map(moment::format),
        creation_timestamp: wire::created_or_zero(meta),
        requires_human_action: status.requires_human_action,
        required_action: status.required_action,
        chaos_induced: chaos_experiment.is_some(),
        chaos_experiment: chaos_experiment.unwrap_or_default().to_owned(),
        reopened: is_managed(postmortem) && incident.is_some_and(AnyIncident::is_open),
        picture: None,
        events: Vec::new(),
    }
}

/// Returns the timeline of the incident.
pub fn timeline(postmortem: &PostMortem) -> Vec<TimelineItem> {
    let entries = postmortem.status.iter().flat_map(|status| &status.timeline);
    entries
        .map(|entry| TimelineItem {
            timestamp: wire::time_or_zero(entry.timestamp),
            kind: entry.kind.clone(),
            detail: entry.detail.clone(),
        })
        .collect()
}

impl Project for PostMortem {
    fn redacted(&self) -> Option<Self> {
        redacted(self)
    }

    fn project(&self, context: &Context<'_>) -> Projection {
        let incident = context.incident(self.namespace(), &self.spec.issue_ref.name);
        let item = postmortem_item(self, incident);
        let closed = item.state == PostMortemState::Closed.as_str() && !item.requires_human_action;
        Projection::of(&item)
            .text([
                &*item.issue_ref,
                &item.title,
                &item.summary,
                &format!("{}/{}", item.resource.kind, item.resource.name),
            ])
            .facts(Facts::PostMortem(PostMortemFacts::of(self).into()))
            .urgency(urgency(closed, &self.spec.severity))
            .filter_value("severity", item.severity)
            .filter_value("state", item.state)
            .filter_value("issue", item.issue_ref)
    }
}

#[cfg(test)]
mod tests {
    use super::postmortem_item;
    use opsdeck_resources::post_mortem::{ExecutedAction, Feedback, TimelineEntry};
    use opsdeck_testkit::fixtures::{noon, postmortem, texts};
    use serde_json::json;

    #[test]
    fn postmortem_without_status_has_empty_state() {
        assert_eq!(
            serde_json::to_value(postmortem_item(&postmortem(), None)).unwrap(),
            json!({
                "name": "pm-checkout-oom", "namespace": "shop", "issueRef": "checkout-oom", "resource": {"kind": "", "name": "", "namespace": ""},
                "title": "checkout-oom", "revision": "6cfebf804e787d7f", "severity": "high", "state": "", "creationTimestamp": "2026-09-23T12:00:00Z",
            })
        );
    }

    #[test]
    fn executed_actions_are_masked() {
        let written = postmortem().with(|postmortem| {
            let status = postmortem.status.get_or_insert_default();
            status.timeline = vec![TimelineEntry {
                timestamp: Some(noon()),
                kind: "detected".into(),
                detail: "slow".into(),
            }];
            status.actions_executed = vec![ExecutedAction {
                action: "PatchConfig".into(),
                params: texts(&[("replicas", "4"), ("token", "t")]),
                result: "success".into(),
                timestamp: Some(noon()),
                ..ExecutedAction::default()
            }];
            status.feedback = Some(Box::new(Feedback {
                remediation_accuracy: 2,
                provided_by: "bo".into(),
                ..Feedback::default()
            }));
        });
        let item = serde_json::to_value(postmortem_item(&written, None)).unwrap();
        let noon = "2026-09-23T12:00:00Z";
        assert_eq!(
            item["timeline"],
            json!([{"timestamp": noon, "type": "detected", "detail": "slow"}])
        );
        assert_eq!(
            item["actionsExecuted"],
            json!([{"action": "PatchConfig", "params": {"replicas": "4", "token": "***"}, "result": "success", "detail": "", "timestamp": noon}])
        );
        assert_eq!(item["feedback"], json!({"remediationAccuracy": 2, "providedBy": "bo"}));
    }

    #[test]
    fn invalid_rating_is_omitted() {
        for (stored, shown) in [(-1, None), (0, None), (1, Some(1)), (5, Some(5)), (6, None)] {
            let rated = postmortem().with(|postmortem| {
                postmortem.status.get_or_insert_default().feedback = Some(Box::new(Feedback {
                    remediation_accuracy: stored,
                    ..Feedback::default()
                }));
            });
            let item = serde_json::to_value(postmortem_item(&rated, None)).unwrap();
            assert_eq!(
                item["feedback"].get("remediationAccuracy"),
                shown.map(|stars| json!(stars)).as_ref(),
                "{stored}"
            );
        }
    }
}
