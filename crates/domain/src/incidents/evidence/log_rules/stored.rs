//! The document with the log rules that people have saved.

use crate::access::{audit::Author, principal::Principal};
use jiff::Timestamp;
use opsdeck_api::{Phrased, log_rule::LogRule};
use opsdeck_resources::{AuditEventSpec, StringMap, Verb, audit_event::AuditedResource};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub const SAVED_EVENT: &str = "log_rule_saved";
pub const DELETED_EVENT: &str = "log_rule_deleted";

/// A new selector needs a new version, because a release that ignores it would match too much.
const VERSION: u64 = 1;
const MAX_NAMESPACE_BYTES: usize = 12 * 1024;
/// The document shares the 1 MiB of a Secret. Rules without a namespace have their own room.
const MAX_BYTES: usize = 96 * 1024;
/// Further room for the namespaces with few rules, so that no team can use up that of others.
const RESERVED_BYTES: usize = 64 * 1024;
const FEW_RULES_BYTES: usize = 2 * 1024;
const CROWDED_BYTES: usize = MAX_BYTES / 5 * 4;
const MAX_PENDING_EVENTS: usize = 8;

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct StoredRules {
    version: u64,
    /// Oldest first.
    pub rules: Vec<LogRule>,
    /// The audit events, from the write of their change until they are stored.
    pub pending_events: Vec<Value>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Refusal {
    #[error("the log rules were stored by a later release: upgrade Opsdeck")]
    Newer,
    #[error("there are too many log rules: delete some in the settings, or move them to --rules")]
    Full,
    #[error("the log rules of all namespaces have used up their room: ask an admin to move some to --rules")]
    Crowded,
}

impl StoredRules {
    pub fn check_version(&self) -> Result<(), Refusal> {
        if self.version > VERSION {
            return Err(Refusal::Newer);
        }
        Ok(())
    }

    /// Adds a rule, or replaces the one with its id.
    pub fn add(&mut self, new: &LogRule) -> Result<(), Refusal> {
        let mut all = self.rules.clone();
        all.retain(|it| it.id != new.id);
        all.push(new.clone());
        let own_bytes = bytes(all.iter().filter(|it| it.namespace == new.namespace));
        if own_bytes > MAX_NAMESPACE_BYTES {
            return Err(Refusal::Full);
        }
        // A role for a pattern such as `shop-*` covers any number of namespaces.
        let is_modest = bytes(all.iter().filter(|it| it.author == new.author)) <= MAX_NAMESPACE_BYTES;
        let has_reserve = own_bytes <= FEW_RULES_BYTES && is_modest;
        let room = MAX_BYTES + if has_reserve { RESERVED_BYTES } else { 0 };
        if new.namespace.is_some() && bytes(&all) > room {
            return Err(Refusal::Crowded);
        }
        (self.version, self.rules) = (VERSION, all);
        Ok(())
    }

    /// Keeps the audit event of a change. Without a namespace, it goes to `own_namespace`.
    pub fn audit(&mut self, event_type: &str, rule: &LogRule, by: &Principal, own_namespace: &str, now: Timestamp) {
        let details = [
            ("rule", Some(&rule.id)),
            ("title", Some(&rule.title)),
            ("advice", Some(&rule.advice)),
            ("text", Some(&rule.text)),
            ("workload", rule.workload.as_ref()),
        ];
        let details = details
            .into_iter()
            .filter_map(|(key, text)| Some((key.to_owned(), text?.clone())));
        let resource = match &rule.namespace {
            Some(namespace) => AuditedResource::new("Namespace", namespace, namespace),
            None => AuditedResource::new("Cluster", own_namespace, "cluster"),
        };
        let spec = AuditEventSpec {
            details: StringMap::from_iter(details.chain(by.audit_detail())),
            ..AuditEventSpec::new(event_type, resource, now)
        };
        let name = format!("audit-{}-{}", now.as_nanosecond(), rule.id);
        if let Verb::Create(event) = Author::User(by.clone()).create_event(name, spec).verb {
            self.pending_events.insert(0, event);
            self.pending_events.truncate(MAX_PENDING_EVENTS);
        }
    }
}

/// Returns the author of the most rules and their number, if the shared room is nearly used up.
pub fn crowding_author(all: &[LogRule]) -> Option<(&str, usize)> {
    if bytes(all) <= CROWDED_BYTES {
        return None;
    }
    let mut counts = BTreeMap::new();
    for rule in all {
        *counts.entry(rule.author.as_str()).or_default() += 1;
    }
    counts.into_iter().max_by_key(|(_, count)| *count)
}

fn bytes<'a>(rules: impl IntoIterator<Item = &'a LogRule>) -> usize {
    rules.into_iter().map(|it| json!(it).to_string().len()).sum()
}
