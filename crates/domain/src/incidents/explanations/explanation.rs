//! Decides what a model is asked about an incident, and when, and copies its answer.

use crate::incidents::{
    lifecycle::{create_insight, manifest::is_unexplained_crash},
    record::{changes, origin, status::is_open},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    explanation::{COPY_SUFFIX, ModelAnswer},
    insight::RULES_PROVIDER,
};
use opsdeck_diagnosis::Cause;
use opsdeck_resources::{AIInsight, Address, Change, Issue, Kind, Typed as _, Verb, moment};
use serde_json::json;
use sha2::{Digest as _, Sha256};

/// Older incidents are a backlog, which is explained only on request.
const MAX_AUTOMATIC_AGE: SignedDuration = SignedDuration::from_hours(24);

/// Identifies the question about an incident with its changes, after the fixes with these names.
/// The UID is no part of it, because a restore changes the UID.
pub fn id<'a>(issue: &Issue, tried_fixes: impl IntoIterator<Item = &'a str>) -> String {
    let changes = changes::stored(issue).into_iter();
    let changes: Vec<_> = changes.map(|it| (it.resource, it.field, it.from, it.to)).collect();
    let mut tried: Vec<_> = tried_fixes.into_iter().collect();
    tried.sort_unstable();
    let identity = json!([issue.namespace(), issue.name(), changes, tried]);
    hex::encode(&Sha256::digest(identity.to_string())[..6])
}

/// Returns whether the rules have found the problem of a recent incident, but not its cause.
pub fn lacks_cause(issue: &Issue, now: Timestamp) -> bool {
    (origin::cause(issue) == Some(Cause::UnknownCause.name()) || is_unexplained_crash(issue)) && is_recent(issue, now)
}

/// Returns whether an incident is open, and new enough for a question without a request.
pub fn is_recent(issue: &Issue, now: Timestamp) -> bool {
    is_open(issue) && now.duration_since(issue.created_or_zero()) < MAX_AUTOMATIC_AGE
}

/// Returns the writes that show the answer of an Instance in `kubectl get aiinsights`. Nothing acts
/// on this copy. There is none if the operator has written the incident's `insight`, or if the
/// answer is about another namespace.
pub fn copy(issue: &Issue, insight: Option<&AIInsight>, answer: &ModelAnswer, now: Timestamp) -> Vec<Change> {
    let is_own = insight.is_some_and(|it| it.spec.provider == RULES_PROVIDER)
        && issue.spec.resource.namespace == issue.namespace();
    let source = answer.source.as_ref().filter(|_| is_own);
    let (Some(source), Verb::Create(mut manifest)) = (source, create_insight(issue, &json!({})).verb) else {
        return Vec::new();
    };
    // In capitals, the name cannot be that of the rules or of a run.
    manifest["spec"]["provider"] = source.provider.to_uppercase().into();
    manifest["spec"]["model"] = source.model.clone().into();
    let spec = json!({"spec": manifest["spec"]});
    let status = json!({"status": {
        "analysis": answer.analysis, "confidence": source.confidence, "recommendations": answer.recommendations,
        "generatedAt": moment::format(now),
    }});
    let address = Address::new(
        Kind::AIInsight,
        issue.namespace(),
        format!("{}{COPY_SUFFIX}", issue.name()),
    );
    let verbs = [Verb::Create(manifest), Verb::Patch(spec), Verb::PatchStatus(status)];
    verbs.map(|verb| Change::unconditional(address.clone(), verb)).into()
}
