//! List item of AI insights.

use super::{Context, Project, Projection};
use crate::catalog::Mark;
use opsdeck_api::insight::{InsightItem, RULES_PROVIDER, SuggestedAction};
use opsdeck_domain::{
    incidents::evidence::{redaction, report},
    investigations, masking,
    storage::wire,
};
use opsdeck_resources::{
    ai_insight::{AIInsight, AIInsightStatus},
    moment,
};

pub fn insight_item(insight: &AIInsight) -> InsightItem {
    let (meta, spec) = (&insight.metadata, &insight.spec);
    let status = insight_status(insight);
    InsightItem {
        name: wire::name(meta),
        namespace: wire::namespace(meta),
        issue_ref: spec.issue_ref.name.clone(),
        provider: spec.provider.clone(),
        model: spec.model.clone(),
        analysis: status.analysis,
        confidence: status.confidence.into(),
        certainty: (spec.provider == RULES_PROVIDER)
            .then(|| report::stored(insight).certainty)
            .flatten(),
        recommendations: status.recommendations,
        suggested_actions: status
            .suggested_actions
            .into_iter()
            .map(|step| SuggestedAction {
                name: step.name,
                action: step.action,
                description: step.description,
                params: step.params,
            })
            .collect(),
        log_analysis: status.log_analysis,
        metrics_context: status.metrics_context,
        source_code_context: status.source_code_context,
        git_ops_context: status.git_ops_context,
        cascade_analysis: status.cascade_analysis,
        blast_radius_prediction: status.blast_radius_prediction,
        generated_at: status.generated_at.map(moment::format),
        creation_timestamp: wire::created_or_zero(meta),
    }
}

/// Returns the stored status with masked parameters.
pub fn insight_status(insight: &AIInsight) -> AIInsightStatus {
    let mut status = insight.status.clone().unwrap_or_default();
    for step in &mut status.suggested_actions {
        step.params = masking::params(&step.action, &step.params);
    }
    status
}

impl Project for AIInsight {
    fn redacted(&self) -> Option<Self> {
        redaction::insight(self)
    }

    fn project(&self, _context: &Context<'_>) -> Projection {
        let item = insight_item(self);
        Projection::of(&item)
            .text([&*item.issue_ref, &item.provider, &item.model])
            .mark(Mark::Investigation, investigations::record::is_taken(self))
            .filter_value("issue", item.issue_ref)
    }
}

#[cfg(test)]
mod tests {
    use super::{insight_item, insight_status};
    use opsdeck_testkit::fixtures::insight;
    use serde_json::json;

    #[test]
    fn insight_without_status_has_zero_confidence() {
        let item = serde_json::to_value(insight_item(&insight())).unwrap();
        assert_eq!(
            item,
            json!({
                "name": "checkout-oom-insight", "namespace": "shop", "issueRef": "checkout-oom", "provider": "", "model": "",
                "confidence": 0, "creationTimestamp": "2026-09-23T12:00:00Z",
            })
        );
        assert_eq!(serde_json::to_value(insight_status(&insight())).unwrap(), json!({}));
    }

    #[test]
    fn suggested_actions_are_masked() {
        let insight = insight()
            .confidence(0.9)
            .with_suggested_action("PatchConfig", &[("configmap", "app"), ("db_password", "hunter2")]);
        for shown in [
            serde_json::to_value(insight_item(&insight)).unwrap(),
            serde_json::to_value(insight_status(&insight)).unwrap(),
        ] {
            assert_eq!(
                shown["suggestedActions"][0]["params"],
                json!({"configmap": "app", "db_password": "***"})
            );
            assert_eq!(shown["confidence"], 0.9);
        }
    }
}
