//! Chooses the new or stricter quotas, policies and webhooks with which a problem began.

use super::{search::Search, suspect::Suspect};
use crate::{
    changes::{
        Distance, Facts, Fit,
        objects::KINDS,
        weight::{MAX_DELAY, PROVEN_AFTER},
    },
    facts::{Workload, metadata::created},
    model::{Cause, Change, Remedy, ResourceRef, change::CREATED, remedy::FIELD_MANAGER, time::TIME_TOLERANCE},
};

const POD_SECURITY_LABEL: &str = "pod-security.kubernetes.io/enforce";

/// Returns the restrictions that have stopped an unchanged workload.
pub(super) fn suspects(search: &Search<'_, '_>, workload: &Workload<'_>) -> Vec<Suspect> {
    let (symptom, objects, namespace) = (search.symptom, search.objects, workload.resource.namespace.as_str());
    let mut suspects = Vec::new();
    if symptom.cause == Cause::PodSecurityViolation {
        let is_level = |change: &Change| change.field.contains(POD_SECURITY_LABEL);
        suspects.extend(search.edited(&ResourceRef::new("Namespace", "", namespace), is_level));
    }
    // A log can name any quota or webhook, so only a refusal of the API server counts.
    let is_refused = symptom.cause.info().changes.kinds.contains(&"ResourceQuota")
        || matches!(
            symptom.cause,
            Cause::AdmissionDenied | Cause::AdmissionWebhookUnavailable | Cause::LimitRangeViolation
        );
    let is_of_network = symptom.cause.info().changes.kinds.contains(&"NetworkPolicy");
    let is_of_named_webhook = |change: &Change| {
        let webhook = change.field.key_after("webhooks");
        webhook.is_some_and(|name| symptom.mentions(name))
    };
    for &kind in KINDS {
        let is_webhook = kind.ends_with("WebhookConfiguration");
        let namespace = if is_webhook { "" } else { namespace };
        let is_blamed = |object: &ResourceRef| match kind {
            "LimitRange" => symptom.cause == Cause::LimitRangeViolation,
            "NetworkPolicy" if symptom.resource.kind == kind => symptom.resource == *object,
            "NetworkPolicy" => is_of_network,
            _ if !is_refused => false,
            "ResourceQuota" => symptom.mentions("quota") && symptom.mentions(&object.name),
            _ => symptom.mentions("webhook") && objects.of(object).any(is_of_named_webhook),
        };
        // A restriction of admission has no effect until the next pod is needed.
        let delay = if kind == "NetworkPolicy" {
            PROVEN_AFTER
        } else {
            MAX_DELAY
        };
        let is_new = |change: &&Change| {
            let times = change.time.zip(workload.metadata.and_then(created));
            change.field == CREATED
                && change.manager.as_deref() != Some(FIELD_MANAGER)
                && objects.of(&change.resource).all(|other| other.time == change.time)
                && times.is_some_and(|(time, installed)| {
                    time.duration_since(installed) > TIME_TOLERANCE && search.onset.follows(time, delay)
                })
        };
        let creation = (objects.of_kind(kind, namespace).filter(is_new)).find(|change| is_blamed(&change.resource));
        if let Some(creation) = creation {
            let resource = creation.resource.clone();
            let changes = vec![creation.clone()];
            let fit = Fit::if_named(kind != "NetworkPolicy" || symptom.resource == resource);
            let facts = Facts {
                acts_late: true,
                ..search.facts(fit, &changes)
            };
            suspects.push(Suspect::new(facts, changes, vec![Remedy::Delete { resource }]));
        } else if kind != "ResourceQuota" {
            // `revert` knows which changes of a quota make it stricter.
            let changed = search.differences.objects(kind, namespace).into_iter();
            suspects.extend(changed.filter(|object| is_blamed(object)).filter_map(|object| {
                let edited = search.edited(object, |change| !is_webhook || is_of_named_webhook(change));
                edited.or_else(|| search.deleted(object).filter(|_| kind == "NetworkPolicy"))
            }));
        }
    }
    suspects.into_iter().map(|it| it.at(Distance::Dependency)).collect()
}
