//! The change by hand that came before a recovery.

use super::findings::mask_changes;
use crate::{
    formats::text,
    incidents::record::{annotations, changes, origin},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::{Change, Cluster, FIELD_MANAGER, ResourceRef};
use opsdeck_resources::Issue;

pub(crate) const MAX_TEXT_CHARS: usize = 400;
/// Covers a rollout, and the longest pause of a crash loop.
const MAX_RECOVERY_DELAY: SignedDuration = SignedDuration::from_mins(15);
/// The field manager of autoscalers.
const CONTROLLER_MANAGER: &str = "kube-controller-manager";

/// Describes the last related change during an outage, unless Opsdeck has made it. The order of
/// the events is all that is known, so the text claims no effect.
pub(crate) fn last_change(issue: &Issue, cluster: &Cluster, recovered_at: Timestamp) -> Option<Phrase> {
    let relapse = annotations::served_periods(issue).pop().map(|(_, end)| end);
    let began = relapse.or(issue.status.as_ref()?.detected_at)?;
    let is_timely =
        |time| began < time && time <= recovered_at && recovered_at.duration_since(time) <= MAX_RECOVERY_DELAY;
    let (problem, mut suspects) = (origin::problem(issue), changes::stored(issue));
    suspects.retain(|change| change.blame.is_some());
    let workload = opsdeck_remediation::workload(cluster, &problem).unwrap_or_default();
    let spec = workload["spec"].to_string();
    let is_config = |object: &ResourceRef| matches!(&*object.kind, "ConfigMap" | "Secret");
    let is_related = |object: &ResourceRef| {
        (&object.kind, &object.name) == (&problem.kind, &problem.name)
            || suspects.iter().any(|suspect| suspect.resource == *object)
            || (is_config(object) && spec.contains(&format!("\"{}\"", object.name)))
    };
    // Everybody who sees the incident reads the text, so it names no other namespace.
    let namespace = if problem.kind == "Namespace" {
        &problem.name
    } else {
        &problem.namespace
    };
    let related = cluster.observed_changes.iter().filter(|change| {
        (change.resource.namespace == *namespace || change.resource == problem)
            && change.time.is_some_and(is_timely)
            && change.manager.as_deref() != Some(CONTROLLER_MANAGER)
            && is_related(&change.resource)
    });
    let last = related.clone().max_by_key(|change| change.time);
    let last = last.filter(|change| change.manager.as_deref() != Some(FIELD_MANAGER))?;
    let update = related.filter(|change| (&change.resource, change.time) == (&last.resource, last.time));
    let mut update: Vec<_> = update.cloned().collect();
    for change in update.iter_mut().filter(|change| is_config(&change.resource)) {
        (change.from, change.to) = (None, None);
    }
    let credentials = mask_changes(&mut update, cluster.credentials(&last.resource.namespace));
    let (object, fields) = (&last.resource, Phrase::join(update.iter().map(Change::summary), "; "));
    let clause = match &last.manager {
        Some(manager) => phrase!("after a change of {object} by {manager}: {fields}"),
        None => phrase!("after a change of {object}: {fields}"),
    };
    Some(clause.edited(|text| text::shorten(&credentials.mask(text), MAX_TEXT_CHARS)))
}
