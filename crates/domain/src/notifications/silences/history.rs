//! The silences that have ended. Only their audit events remain.

use super::{
    ends_at,
    stored::{CREATED_EVENT, EDITED_EVENT, ENDED_EVENT, EXTENDED_EVENT},
};
use crate::formats::duration::later;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::Silence;
use opsdeck_resources::{AuditEvent, Typed as _};
use std::{cmp::Reverse, collections::BTreeMap};

const PERIOD: SignedDuration = SignedDuration::from_hours(7 * 24);

/// Returns the silences that have ended in the last seven days, newest first. Recurring ones, and
/// those that were cancelled before their start, are left out.
pub fn ended<'a>(events: impl Iterator<Item = &'a AuditEvent>, own_namespace: &str, now: Timestamp) -> Vec<Silence> {
    let mut events: Vec<_> = events
        .filter(|it| [CREATED_EVENT, EDITED_EVENT, EXTENDED_EVENT, ENDED_EVENT].contains(&it.spec.event_type.as_str()))
        .collect();
    // The name has the time in nanoseconds.
    events.sort_by(|a, b| a.name().cmp(b.name()));
    let mut by_id = BTreeMap::<_, Silence>::new();
    for event in events {
        if let Some(id) = event.spec.details.get("replaces") {
            by_id.remove(&(event.namespace(), id.clone()));
        }
        // A tenant can write an audit event, which is then a claim about their namespace alone.
        let Some(silence) = read(event) else { continue };
        if silence.namespace.as_deref().unwrap_or(own_namespace) != event.namespace() {
            continue;
        }
        let key = (event.namespace(), silence.id.clone());
        let is_new_end = [EXTENDED_EVENT, ENDED_EVENT].contains(&event.spec.event_type.as_str());
        match by_id.get_mut(&key) {
            Some(known) if is_new_end => known.ends_at = silence.ends_at,
            _ => {
                by_id.insert(key, silence);
            }
        }
    }
    let period = later(now, -PERIOD)..=now;
    let mut ended: Vec<_> = (by_id.into_values())
        .filter(|it| period.contains(&ends_at(it)) && it.starts_at <= it.ends_at)
        .collect();
    ended.sort_by_cached_key(|it| Reverse(ends_at(it)));
    ended
}

fn read(event: &AuditEvent) -> Option<Silence> {
    let detail = |name: &str| event.spec.details.get(name).cloned();
    if detail("window").is_some() {
        return None;
    }
    let mut silence = Silence {
        id: detail("silence")?,
        reason: detail("reason")?,
        author: detail("author").unwrap_or_else(|| event.spec.actor.name.clone()),
        max_severity: detail("maxSeverity"),
        starts_at: detail("startsAt"),
        ends_at: detail("endsAt"),
        ..Silence::default()
    };
    for selector in detail("selectors")?.split(' ') {
        let (name, value) = selector.split_once('=')?;
        let value = value.to_owned();
        match name {
            "namespace" => silence.namespace = Some(value),
            "workload" => silence.workload = Some(value),
            "node" => silence.node = Some(value),
            "cause" => silence.cause = Some(value),
            _ => {
                silence.labels.insert(name.strip_prefix("label:")?.to_owned(), value);
            }
        }
    }
    Some(silence)
}
