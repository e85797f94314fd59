//! The behavior that PagerDuty and Opsgenie share.

use crate::{
    InvalidSettings, Outcome, Verdict,
    settings::{Settings, invalid},
};
use jiff::Timestamp;
use opsdeck_api::{notification::EventKind, phrase};
use opsdeck_domain::{
    incidents::record::status::CLOSED_STATES,
    notifications::{
        record::page_key::PageKey,
        texts::message::{IncidentFacts, Message, Subject},
    },
};
use opsdeck_outgoing::Client;
use opsdeck_resources::{IssueState, Severity};
use sha2::{Digest as _, Sha256};
use std::time::Duration;

pub(crate) const PREFIX_KEY: &str = "dedup_prefix";
/// The prefix of the ChatCLI operator, so that Opsdeck can resolve the alerts that it takes over.
const DEFAULT_PREFIX: &str = "chatcli";
const MAX_PREFIX_LENGTH: usize = 63;
/// The limit of PagerDuty. That of Opsgenie is higher.
const MAX_KEY_LENGTH: usize = 255;
/// Both vendors process requests asynchronously, and drop a resolve that overtakes its trigger. So
/// the next request about an alert waits this long after a trigger.
pub const TRIGGER_TIME: Duration = Duration::from_secs(2);

pub(crate) trait Pager {
    fn prefix(&self) -> &str;

    fn page(&self, client: &Client, page: &Page<'_>, now: Timestamp) -> impl Future<Output = Outcome> + Send;
}

/// A change of one alert.
pub(crate) struct Page<'a> {
    pub(crate) action: Action,
    /// Identifies the alert. It needs no encoding in a URL.
    pub(crate) key: String,
    pub(crate) message: &'a Message,
}

#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum Action {
    Trigger,
    Acknowledge,
    Resolve,
}

impl Page<'_> {
    /// Returns None for a test, and for a summary.
    pub(crate) fn incident(&self) -> Option<&IncidentFacts> {
        match &self.message.subject {
            Subject::Incident(_, incident) => Some(incident),
            _ => None,
        }
    }

    pub(crate) fn severity(&self) -> &Severity {
        match &self.message.subject {
            Subject::Incident(_, incident) => &incident.severity,
            Subject::Summary(summary) => &summary.facts.severity,
            Subject::Review(_) | Subject::Warning | Subject::Test => &Severity::Low,
        }
    }
}

pub(crate) fn prefix(settings: Settings<'_>) -> Result<String, InvalidSettings> {
    let prefix = settings.optional(PREFIX_KEY).unwrap_or(DEFAULT_PREFIX);
    if prefix.len() > MAX_PREFIX_LENGTH || !prefix.chars().all(is_key_character) {
        let problem = phrase!("must have at most {MAX_PREFIX_LENGTH} letters, digits, dots, dashes and underscores");
        return Err(invalid(PREFIX_KEY, problem));
    }
    Ok(prefix.to_owned())
}

pub(crate) async fn send(pager: &impl Pager, client: &Client, message: &Message, now: Timestamp) -> Outcome {
    let test_page = |action| Page {
        action,
        key: key(pager.prefix(), "test", &message.id),
        message,
    };
    match &message.subject {
        Subject::Incident(event, incident) => match action(*event, &incident.state) {
            Ok(action) => {
                let key = incident_key(pager.prefix(), &incident.namespace, &incident.name, &incident.page_key);
                pager.page(client, &Page { action, key, message }, now).await
            }
            Err(reason) => skipped(reason),
        },
        Subject::Summary(summary) => {
            let (action, facts) = (Action::Trigger, &summary.facts);
            let key = incident_key(pager.prefix(), &facts.namespace, &facts.name, &facts.page_key);
            pager.page(client, &Page { action, key, message }, now).await
        }
        Subject::Review(_) => skipped("A pager gets no weekly review"),
        Subject::Warning => skipped("A pager gets no warning"),
        Subject::Test => {
            let opened = pager.page(client, &test_page(Action::Trigger), now).await;
            if !opened.is_accepted() {
                return opened;
            }
            tokio::time::sleep(TRIGGER_TIME).await;
            let closed = pager.page(client, &test_page(Action::Resolve), now).await;
            if closed.is_accepted() {
                closed
            } else {
                closed.with_hint("The test alert is still open. Close it by hand")
            }
        }
    }
}

/// Returns the action for an event, or the reason why there is none. A trigger opens a new alert if
/// the last one is resolved, also if somebody has resolved it in the pager.
fn action(event: EventKind, state: &IssueState) -> Result<Action, &'static str> {
    match event {
        // If the incident is resolved by now, the resolve follows this message.
        EventKind::Opened | EventKind::Reopened | EventKind::MoreSevere | EventKind::CauseFound => Ok(Action::Trigger),
        EventKind::Escalated | EventKind::SlaBreached | EventKind::FixFailed => match CLOSED_STATES.contains(state) {
            true => Err("The incident is closed"),
            false => Ok(Action::Trigger),
        },
        EventKind::Acknowledged => Ok(Action::Acknowledge),
        EventKind::Resolved => Ok(Action::Resolve),
        EventKind::ApprovalWaiting
        | EventKind::ApprovalExpiring
        | EventKind::ApprovalEnded
        | EventKind::FixSucceeded
        | EventKind::FixUndone
        | EventKind::Commented
        | EventKind::Corrected
        | EventKind::SlaWarning => Err("This event pages nobody"),
    }
}

pub(crate) fn incident_key(prefix: &str, namespace: &str, name: &str, page_key: &PageKey) -> String {
    key(prefix, &page_key.namespace(namespace), name)
}

/// Returns `PREFIX-NAMESPACE-NAME`. A hash replaces the end of a key that a pager would not take.
fn key(prefix: &str, namespace: &str, name: &str) -> String {
    let mut key = format!("{prefix}-{namespace}-{name}");
    if key.len() > MAX_KEY_LENGTH || !key.chars().all(is_key_character) {
        let hash = hex::encode(&Sha256::digest(format!("{namespace}/{name}"))[..8]);
        key.retain(is_key_character);
        key.truncate(MAX_KEY_LENGTH - hash.len() - 1);
        key = format!("{key}-{hash}");
    }
    key
}

fn is_key_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || "-._".contains(c)
}

fn skipped(reason: &str) -> Outcome {
    Outcome {
        verdict: Verdict::Skipped,
        answer: reason.into(),
    }
}
