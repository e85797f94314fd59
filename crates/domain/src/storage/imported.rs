//! Marks the objects that were copied from elsewhere, so that their past is not sent and their
//! status is not computed again.

use crate::{formats::duration::later, storage::stored::keys};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Issue, Kind, Typed, moment};
use serde_json::Value;

/// The kinds that an import marks.
pub const KINDS: [Kind; 4] = [
    Kind::Issue,
    Kind::ServiceLevelObjective,
    Kind::IncidentSLA,
    Kind::EscalationPolicy,
];

/// A manifest with later times describes the present.
const MIN_AGE: SignedDuration = SignedDuration::from_mins(1);
const MAX_IMPORT_TIME: SignedDuration = SignedDuration::from_mins(10);

/// Prepares a manifest for an import. It is marked if it is a copy or has a past. An update keeps
/// the mark and records of `stored`, so that nothing is sent twice.
pub fn prepare(manifest: &mut Value, stored: Option<&Value>, now: Timestamp) {
    let time = |pointer| {
        manifest
            .pointer(pointer)
            .and_then(Value::as_str)
            .and_then(moment::parse)
    };
    let (created, resolved_at) = (time("/metadata/creationTimestamp"), time("/status/resolvedAt"));
    let has_uid = manifest["metadata"]["uid"].is_string();
    let is_newer_copy = |stored: &Value| {
        let differs = |part: &str| manifest.get(part).is_some_and(|value| *value != stored[part]);
        has_uid
            && stored["metadata"]["annotations"][keys::IMPORTED_AT].is_string()
            && (differs("spec") || differs("status"))
    };
    if let Some(stored) = stored.filter(|stored| !is_newer_copy(stored)) {
        for key in [
            keys::IMPORTED_AT,
            opsdeck_resources::issue::annotation::IMPORT_CONFIRMED,
            keys::DELIVERIES,
            keys::IMPACT,
            keys::REMINDERS,
        ] {
            if let Some(value) = stored["metadata"]["annotations"].get(key) {
                manifest["metadata"]["annotations"][key] = value.clone();
            }
        }
    } else if has_uid
        || created
            .into_iter()
            .chain(resolved_at)
            .any(|at| now.duration_since(at) > MIN_AGE)
    {
        // The times of objects have whole seconds, so the end could look like a new event.
        let after_end = resolved_at.map(|at| later(at, SignedDuration::from_secs(1)));
        mark(manifest, after_end.map_or(now, |at| at.max(now)));
    }
}

pub fn mark(manifest: &mut Value, now: Timestamp) {
    manifest["metadata"]["annotations"][keys::IMPORTED_AT] = moment::format(now).into();
}

pub fn is_copy(object: &impl Typed) -> bool {
    object.annotation(keys::IMPORTED_AT).is_some()
}

/// Returns whether the import of an incident may still be adding the objects that it refers to.
pub fn is_recent(issue: &Issue, now: Timestamp) -> bool {
    imported_at(issue).is_some_and(|at| now.duration_since(at) < MAX_IMPORT_TIME)
}

pub(crate) fn imported_at(issue: &Issue) -> Option<Timestamp> {
    issue.annotation(keys::IMPORTED_AT).and_then(moment::parse)
}
