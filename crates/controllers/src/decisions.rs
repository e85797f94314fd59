//! Writes the reasons that `diagnosis` and `domain` return to the log, at debug level.
//!
//! Controllers repeat their decisions every few seconds, so a line is written only if the last
//! round did not have it.

use opsdeck_api::notification::EventKind;
use opsdeck_diagnosis::{Cause, Diagnosis, ResourceRef};
use opsdeck_domain::{
    fixes::NoFix,
    incidents::{lifecycle::SkippedFinding, record::origin},
    notifications::record::{Entry, unsent::Unsent},
};
use opsdeck_resources::{Address, Issue};
use std::{
    collections::{HashMap, HashSet},
    mem,
};
use tracing::Level;

/// The name by which `RUST_LOG` selects these lines. The manual has it.
const TARGET: &str = "opsdeck::decisions";
const NO_MESSAGE: &str = "no message";
/// A controller can miss the deletion of an incident, so only this limit bounds the memory.
const MAX_INCIDENTS: usize = 10_000;

/// The lines of the last round of one decision. Empty while the level is off.
#[derive(Debug, Default)]
pub struct DecisionLog {
    written: HashSet<Line>,
}

/// One [`DecisionLog`] for each incident whose last reconciliation had lines.
#[derive(Debug, Default)]
pub(crate) struct IncidentLogs {
    logs: HashMap<Address, DecisionLog>,
}

#[derive(Debug, Default, Eq, Hash, PartialEq)]
struct Line {
    message: &'static str,
    resource: Option<String>,
    cause: Option<&'static str>,
    channel: Option<String>,
    event: Option<EventKind>,
    reason: String,
}

pub(crate) fn is_enabled() -> bool {
    tracing::enabled!(target: TARGET, Level::DEBUG)
}

/// Logs a message that was dropped when its turn had come. That happens once, so nothing is kept.
pub(crate) fn skipped_message(issue: Option<&Issue>, entry: &Entry, reason: &str) {
    let line = Line {
        message: NO_MESSAGE,
        resource: issue.map(|issue| origin::problem(issue).to_string()),
        channel: Some(entry.channel.clone()),
        event: Some(entry.event),
        reason: reason.to_owned(),
        ..Line::default()
    };
    line.write();
}

// === impl DecisionLog ===

impl DecisionLog {
    /// Logs why findings were folded, expected or withheld, or have no remedy.
    pub fn diagnosis(&mut self, diagnosis: &Diagnosis) {
        self.replace(lines_of(diagnosis));
    }

    /// Logs a diagnosis of some namespaces, and keeps the lines of the others.
    pub(crate) fn partial_diagnosis(&mut self, diagnosis: &Diagnosis) {
        self.add(lines_of(diagnosis), &HashSet::new());
    }

    pub(crate) fn skipped_findings(&mut self, skipped: &[SkippedFinding]) {
        let line = |it: &SkippedFinding| Line::of_finding("no incident", &it.resource, it.cause, it.reason.to_string());
        self.replace(skipped.iter().map(line));
    }

    /// Logs that no incident is looked at, because the installation has no channel.
    pub(crate) fn channels(&mut self, count: usize) {
        if count > 0 {
            self.written.clear();
            return;
        }
        self.replace(std::iter::once_with(|| Line {
            message: NO_MESSAGE,
            reason: "No channel is turned on.".into(),
            ..Line::default()
        }));
    }

    fn replace(&mut self, lines: impl Iterator<Item = Line>) {
        let earlier = mem::take(&mut self.written);
        self.add(lines, &earlier);
    }

    /// `lines` is lazy, so no text is built while the level is off.
    fn add(&mut self, lines: impl Iterator<Item = Line>, earlier: &HashSet<Line>) {
        if !is_enabled() {
            return;
        }
        for line in lines {
            if !earlier.contains(&line) && !self.written.contains(&line) {
                line.write();
            }
            self.written.insert(line);
        }
    }
}

fn lines_of(diagnosis: &Diagnosis) -> impl Iterator<Item = Line> {
    let decisions = diagnosis.decisions.iter();
    decisions.map(|it| Line::of_finding(it.outcome.name(), &it.resource, it.cause, it.outcome.to_string()))
}

// === impl IncidentLogs ===

impl IncidentLogs {
    pub(crate) fn no_fix(&mut self, incident: &Address, problem: &ResourceRef, reason: &NoFix) {
        let line = || Line {
            message: "no fix",
            resource: Some(problem.to_string()),
            reason: reason.to_string(),
            ..Line::default()
        };
        self.replace(incident, std::iter::once_with(line));
    }

    pub(crate) fn unsent(&mut self, incident: &Address, issue: &Issue, unsent: Vec<Unsent>) {
        let line = |unsent: Unsent| Line {
            message: NO_MESSAGE,
            resource: Some(origin::problem(issue).to_string()),
            channel: unsent.channel,
            event: unsent.event,
            reason: unsent.reason.to_string(),
            ..Line::default()
        };
        self.replace(incident, unsent.into_iter().map(line));
    }

    pub(crate) fn forget(&mut self, incident: &Address) {
        self.logs.remove(incident);
    }

    fn replace(&mut self, incident: &Address, lines: impl Iterator<Item = Line>) {
        if !is_enabled() {
            return;
        }
        let mut log = self.logs.remove(incident).unwrap_or_default();
        log.replace(lines);
        if log.written.is_empty() {
            return;
        }
        if self.logs.len() >= MAX_INCIDENTS {
            self.logs.clear();
        }
        self.logs.insert(incident.clone(), log);
    }
}

// === impl Line ===

impl Line {
    fn of_finding(message: &'static str, resource: &ResourceRef, cause: Cause, reason: String) -> Self {
        Self {
            message,
            resource: Some(resource.to_string()),
            cause: Some(cause.name()),
            reason,
            ..Self::default()
        }
    }

    fn write(&self) {
        // The API and the webhooks call an event by its serialized name.
        let event = serde_json::json!(self.event);
        // The text format escapes strings, but not values with `%`. So no name can start a line.
        tracing::debug!(
            target: TARGET,
            resource = self.resource.as_deref(),
            cause = self.cause,
            channel = self.channel.as_deref(),
            event = event.as_str(),
            reason = self.reason.as_str(),
            "{}",
            self.message
        );
    }
}
