//! The AIInsight of an incident: the explanation, the evidence and the suggested action.

use super::report;
use crate::masking;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{diagnosis::IncidentEvidence, insight::QuotedEvidence};
use opsdeck_diagnosis::Finding;
use opsdeck_resources::{AIInsightStatus, moment};
use serde_json::{Value, json};

/// Limits the writes, because some texts change with each restart of a container.
const MIN_UPDATE_INTERVAL: SignedDuration = SignedDuration::from_secs(30);

/// Returns the status of the insight.
pub(crate) fn status(finding: &Finding, now: Timestamp) -> Value {
    let facts = finding.evidence.iter().filter(|fact| !fact.text.trim().is_empty());
    let facts = facts.map(|fact| IncidentEvidence {
        text: masking::text(&fact.text).into_owned(),
        ..report::evidence(fact)
    });
    let (logs, others) = report::quotes(&Vec::from_iter(facts));
    let affected: Vec<_> = finding.affected.iter().map(ToString::to_string).collect();
    let fixes = finding.fix.iter();
    let recommendations = fixes.clone().map(|fix| match &fix.command {
        Some(command) => format!("{}\n{command}", fix.text),
        None => fix.text.to_string(),
    });
    let actions = fixes.filter_map(|fix| {
        let action = fix.action.as_deref()?;
        Some(json!({"name": fix.text, "action": action, "description": fix.text, "params": fix.params}))
    });
    json!({
        "analysis": format!("{}{others}", finding.detail.trim()),
        "confidence": (f64::from(finding.confidence) * 100.0).round() / 100.0,
        "recommendations": recommendations.collect::<Vec<_>>(),
        "suggestedActions": actions.collect::<Vec<_>>(),
        "logAnalysis": logs,
        "blastRadiusPrediction": affected.join("\n"),
        "generatedAt": moment::format(now),
    })
}

/// Returns whether the insight misses something that the finding says. New evidence alone is no
/// reason to write, because there is always more of it.
pub(crate) fn is_outdated(
    status: Option<&AIInsightStatus>,
    finding: &Finding,
    cause_changed_at: Option<Timestamp>,
    now: Timestamp,
) -> bool {
    let Some((status, generated_at)) = status.and_then(|status| Some((status, status.generated_at?))) else {
        return true;
    };
    let new = self::status(finding, now);
    let conclusion = |analysis: &str| QuotedEvidence::split(analysis).0;
    let has_old_cause = cause_changed_at.is_some_and(|changed_at| generated_at <= changed_at);
    (has_old_cause || now.duration_since(generated_at) >= MIN_UPDATE_INTERVAL)
        && (conclusion(&status.analysis) != conclusion(new["analysis"].as_str().unwrap_or_default())
            || new["recommendations"] != json!(status.recommendations)
            || new["blastRadiusPrediction"] != json!(status.blast_radius_prediction))
}
