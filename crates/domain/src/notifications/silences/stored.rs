//! The document with the silences that people have created.

use super::ends_at;
use crate::{
    access::{audit::Author, principal::Principal},
    formats::duration::later,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrased, Silence};
use opsdeck_resources::{AuditEventSpec, StringMap, Verb, audit_event::AuditedResource, moment};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub const CREATED_EVENT: &str = "silence_created";
pub const EDITED_EVENT: &str = "silence_edited";
pub const EXTENDED_EVENT: &str = "silence_extended";
pub const ENDED_EVENT: &str = "silence_ended";

/// A new selector needs a new version, because a release that ignores it would silence too much.
const VERSION: u64 = 1;
const MAX_PER_NAMESPACE: usize = 50;
const MAX_NAMESPACE_BYTES: usize = 24 * 1024;
/// The document shares the 1 MiB of a Secret. Silences without a namespace have their own room.
const MAX_BYTES: usize = 320 * 1024;
/// Further room for the namespaces with few silences, so that no team can use up that of others.
const RESERVED_BYTES: usize = 192 * 1024;
const FEW_SILENCES_BYTES: usize = 4 * 1024;
const CROWDED_BYTES: usize = MAX_BYTES / 5 * 4;
const MAX_PENDING_EVENTS: usize = 16;

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct StoredSilences {
    version: u64,
    pub silences: Vec<Silence>,
    /// The audit events, from the write of their change until they are stored.
    pub pending_events: Vec<Value>,
}

/// A change of a silence, for the audit log.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    Created,
    /// An edit can change the id, so the event names the former one.
    Edited {
        replaces: &'a str,
    },
    Extended,
    Ended,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Refusal {
    #[error("the silences were stored by a later release: upgrade Opsdeck")]
    Newer,
    #[error("there are too many silences: end some, or replace them with a wider one")]
    Full,
    #[error("the silences of all namespaces have used up their room: ask an admin to end some")]
    Crowded,
    #[error("the silence has ended already")]
    Ended,
}

impl StoredSilences {
    pub fn check_version(&self) -> Result<(), Refusal> {
        (self.version <= VERSION).then_some(()).ok_or(Refusal::Newer)
    }

    /// Adds a silence or replaces the one with its id, and drops those that have ended.
    ///
    /// `exists` tells whether its namespace exists. It is None if Opsdeck cannot know that.
    pub fn add(&mut self, new: &Silence, exists: Option<bool>, now: Timestamp) -> Result<(), Refusal> {
        let mut all = self.silences.clone();
        all.retain(|it| it.id != new.id);
        all.push(new.clone());
        all.retain(|it| now < ends_at(it));
        let own = Vec::from_iter(all.iter().filter(|it| it.namespace == new.namespace));
        let own_bytes = bytes(own.iter().copied());
        if own.len() > MAX_PER_NAMESPACE || own_bytes > MAX_NAMESPACE_BYTES {
            return Err(Refusal::Full);
        }
        // A role for a pattern such as `shop-*` covers any number of made-up namespaces.
        let is_modest = || bytes(all.iter().filter(|it| it.author == new.author)) <= MAX_NAMESPACE_BYTES;
        let has_reserve = own_bytes <= FEW_SILENCES_BYTES && exists.unwrap_or_else(is_modest);
        let room = MAX_BYTES + if has_reserve { RESERVED_BYTES } else { 0 };
        if new.namespace.is_some() && bytes(&all) > room {
            return Err(Refusal::Crowded);
        }
        (self.version, self.silences) = (VERSION, all);
        Ok(())
    }

    /// Moves the stored end, so that simultaneous extensions add up. Returns the changed silence.
    pub fn extend(&mut self, id: &str, length: SignedDuration) -> Result<Silence, Refusal> {
        let silence = self.silences.iter_mut().find(|it| it.id == id).ok_or(Refusal::Ended)?;
        if silence.ends_at.is_some() {
            silence.ends_at = Some(moment::format(later(ends_at(silence), length)));
        }
        Ok(silence.clone())
    }

    pub fn end(&mut self, id: &str) -> Result<(), Refusal> {
        let position = self.silences.iter().position(|it| it.id == id);
        self.silences.remove(position.ok_or(Refusal::Ended)?);
        Ok(())
    }

    /// Keeps the audit event of a change. Without a namespace, it goes to `own_namespace`.
    pub fn audit(&mut self, event: Event<'_>, silence: &Silence, by: &Principal, own_namespace: &str, now: Timestamp) {
        let (event_type, replaces) = match event {
            Event::Created => (CREATED_EVENT, None),
            Event::Edited { replaces } => (EDITED_EVENT, Some(replaces.to_owned())),
            Event::Extended => (EXTENDED_EVENT, None),
            Event::Ended => (ENDED_EVENT, None),
        };
        let details = [
            ("silence", Some(silence.id.clone())),
            ("replaces", replaces),
            ("author", (silence.author != by.name).then(|| silence.author.clone())),
            ("selectors", Some(silence.selectors())),
            ("reason", Some(silence.reason.clone())),
            ("maxSeverity", silence.max_severity.clone()),
            ("startsAt", silence.starts_at.clone()),
            ("endsAt", silence.ends_at.clone()),
            ("window", silence.window.as_ref().map(ToString::to_string)),
        ];
        let details = details
            .into_iter()
            .filter_map(|(key, text)| Some((key.to_owned(), text?)));
        let namespace = silence.namespace.as_deref();
        let resource = AuditedResource::new(
            namespace.map_or("Cluster", |_| "Namespace"),
            namespace.unwrap_or(own_namespace),
            namespace.unwrap_or("cluster"),
        );
        let spec = AuditEventSpec {
            details: StringMap::from_iter(details.chain(by.audit_detail())),
            ..AuditEventSpec::new(event_type, resource, now)
        };
        let name = format!("audit-{}-{}", now.as_nanosecond(), silence.id);
        if let Verb::Create(event) = Author::User(by.clone()).create_event(name, spec).verb {
            self.pending_events.insert(0, event);
            self.pending_events.truncate(MAX_PENDING_EVENTS);
        }
    }
}

/// Returns the author of the most silences and their number, if the shared room is nearly used up.
pub fn crowding_author(all: &[Silence], now: Timestamp) -> Option<(&str, usize)> {
    let stored = || all.iter().filter(|it| !it.configured && now < ends_at(it));
    if bytes(stored()) <= CROWDED_BYTES {
        return None;
    }
    let mut counts = BTreeMap::new();
    for silence in stored() {
        *counts.entry(silence.author.as_str()).or_default() += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count)
}

fn bytes<'a>(silences: impl IntoIterator<Item = &'a Silence>) -> usize {
    silences.into_iter().map(|it| json!(it).to_string().len()).sum()
}
