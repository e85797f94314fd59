//! The incident about Secrets of the server that were emptied, and that it could not restore.

use super::manifest::issue_name;
use crate::{
    incidents::record::{
        annotations::{self, Edit},
        ending::Ending,
        origin::LOST_STATE_CAUSE,
        status::{detected, detected_at_creation, is_open, resolved},
    },
    storage::{
        imported,
        object::{self, MANAGED_BY_LABEL, MANAGER},
    },
};
use jiff::Timestamp;
use opsdeck_resources::{Address, AuditEvent, Change, Issue, Kind, Typed as _, Verb, issue::CAUSE_LABEL};
use serde_json::{Value, json};
use std::{collections::BTreeSet, fmt};

/// The audit events of what only the Secret of the fixes has stored.
const FIXES_EVENTS: [&str; 3] = ["fixes_frozen", "silence_created", "log_rule_saved"];
const KEY_EVENT: &str = "key_created";

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Loss {
    ApiKeys,
    AdminKey,
    SigningKey,
    /// None stands for the whole cluster.
    Freeze(Option<String>),
    Silences(usize),
    LogRules(usize),
    Channels,
    /// No replica has a copy that tells what the Secret had beside the signing key.
    Settings,
}

/// The part of the state that a Secret has. That of the channels is missing here, because the
/// manual has people delete it for a restore.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Content {
    Keys,
    Fixes,
}

/// The signs in the stored objects that Opsdeck has run here before this process.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct EarlierUse {
    has_keys: bool,
    has_fixes: bool,
}

/// The changes of the incident's explanation. Each replica adds and removes only its own parts.
#[derive(Debug, Default)]
pub struct News {
    pub added: Vec<String>,
    pub removed: Vec<String>,
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ApiKeys => f.write_str("API keys are lost or outdated, so alerts may be refused."),
            Self::AdminKey => f.write_str("The admin key has changed."),
            Self::SigningKey => f.write_str("The signing key is lost, so running fixes are not verified or undone."),
            Self::Freeze(None) => f.write_str("The freeze of the whole cluster has ended."),
            Self::Freeze(Some(namespace)) => write!(f, "The freeze of the namespace {namespace} has ended."),
            Self::Silences(count) => write!(f, "Lost silences: {count}."),
            Self::LogRules(count) => write!(f, "Lost log rules: {count}."),
            Self::Channels => f.write_str("The state of the channels is lost, so pager alerts may stay open."),
            Self::Settings => f.write_str("Any freezes, silences and log rules have ended."),
        }
    }
}

impl EarlierUse {
    /// `has_signatures` tells whether an Issue was signed before `started_at`. The objects of an
    /// import and those of the ChatCLI operator say nothing about this installation.
    pub fn of<'a>(
        issues: impl Iterator<Item = &'a Issue>,
        events: impl Iterator<Item = &'a AuditEvent>,
        has_signatures: bool,
        started_at: Timestamp,
    ) -> Self {
        let started_at = object::whole_second(started_at);
        let (mut has_incidents, mut has_import) = (false, false);
        for issue in issues {
            has_import |= imported::is_copy(issue);
            has_incidents |=
                !imported::is_copy(issue) && object::is_managed(issue) && issue.created_or_zero() < started_at;
        }
        // An import does not mark audit events.
        let earlier = events.filter(|event| !has_import && event.created_or_zero() < started_at);
        let types = BTreeSet::from_iter(earlier.map(|event| event.spec.event_type.as_str()));
        let has_fixes = has_signatures || FIXES_EVENTS.iter().any(|it| types.contains(it));
        Self {
            has_keys: has_fixes || has_incidents || types.contains(KEY_EVENT),
            has_fixes,
        }
    }

    /// Returns the explanation for a Secret that had no data at the start of the process, or None
    /// if it is just new.
    pub fn describe(self, secret: &str, content: Content) -> Option<String> {
        let (was_used, [first, second]) = match content {
            Content::Keys => (self.has_keys, [Loss::ApiKeys, Loss::AdminKey]),
            Content::Fixes => (self.has_fixes, [Loss::SigningKey, Loss::Settings]),
        };
        was_used.then(|| {
            format!("The Secret {secret} was emptied while no pod ran. {first} {second} Restore it from your backup.")
        })
    }
}

pub fn describe_losses(secret: &str, losses: &[Loss]) -> String {
    let losses: Vec<_> = losses.iter().map(Loss::to_string).collect();
    let losses = losses.join(" ");
    format!("The Secret {secret} was emptied, and has other data now. {losses} Restore it from your backup.")
}

pub fn describe_unwritable(secret: &str) -> String {
    format!(
        "Opsdeck cannot write its state back into the Secret {secret}. Run `helm upgrade` or apply the output of \
         `opsdeck rbac` before any pod restarts, or that state is lost."
    )
}

/// Returns the writes that open, update or resolve the incident. `newest` is the last such Issue.
pub fn changes(news: &News, newest: Option<&Issue>, cluster: &str, namespace: &str, now: Timestamp) -> Vec<Change> {
    let open = newest.filter(|issue| is_open(issue));
    let before = open.and_then(annotations::first_cause).unwrap_or_default();
    let mut text = before.to_owned();
    for part in &news.removed {
        text = text.replace(part.as_str(), "").replace("  ", " ");
    }
    for part in &news.added {
        if !text.contains(part.as_str()) {
            text = format!("{} {part}", text.trim());
        }
    }
    let text = text.trim();
    let Some(issue) = open else {
        if text.is_empty() {
            return Vec::new();
        }
        return opening(text, newest, cluster, namespace, now);
    };
    if text.is_empty() {
        let end = resolved(issue, Ending::Recovered, "Opsdeck has written its state back", now);
        return vec![object::conditional(issue, end.verb)];
    }
    let mut changes = Vec::new();
    if text != before {
        changes.push(Edit::new().first_cause(text).write(issue));
    }
    if issue.status.is_none() {
        changes.push(Change::unconditional(issue.address(), detected(issue, now)));
    }
    changes
}

fn opening(text: &str, previous: Option<&Issue>, cluster: &str, namespace: &str, now: Timestamp) -> Vec<Change> {
    let manifest = json!({
        "metadata": {
            "labels": {MANAGED_BY_LABEL: MANAGER, CAUSE_LABEL: LOST_STATE_CAUSE},
            "annotations": Value::from(Edit::new().first_cause(text)),
        },
        "spec": {
            "severity": "critical", "source": "watcher", "signalType": "state_lost",
            "resource": object::resource("Cluster", "", cluster),
            "description": "Opsdeck's state Secrets were emptied",
        },
    });
    // All replicas derive the same name, so they open one incident.
    let name = issue_name("opsdeck-state-lost", &[cluster, previous.map_or("", Issue::name)]);
    let status = detected_at_creation(now);
    let address = Address::new(Kind::Issue, namespace, name);
    let change = |verb| Change::unconditional(address.clone(), verb);
    vec![change(Verb::Create(manifest)), change(status)]
}
