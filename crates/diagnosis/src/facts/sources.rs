//! The state of a source of evidence. Only a source that was read can prove an absence.

use opsdeck_api::{Phrase, phrase};
use serde::{Deserialize, Serialize};

use super::cluster::Cluster;
use crate::{logs::vocabulary::TEXTS, model::ContainerRef};

/// Starts of the errors of the API server. A container that runs kubectl can log them too.
const SERVER_ERRORS: [&str; 2] = ["Error from server", r#"{"kind":"Status""#];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceState {
    Read,
    Empty,
    NotRead(Unread),
}

/// The reason why a source was not read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Unread {
    Forbidden,
    Failed,
    OverBudget,
    /// One of the next diagnoses reads the log.
    Queued,
    #[serde(other)]
    NotRecorded,
}

impl Unread {
    /// Returns the end of the sentence "It was not read, because".
    fn reason(self) -> &'static str {
        match self {
            Self::Forbidden => "Opsdeck lacks the permission",
            Self::Failed => "the request failed",
            Self::OverBudget | Self::Queued => "too many containers have problems",
            Self::NotRecorded => "the recording is incomplete",
        }
    }
}

impl SourceState {
    /// Adds to a text why the log was not read, if that is so.
    pub(crate) fn note_on_log(self, text: impl Into<Phrase>) -> Phrase {
        let text: Phrase = text.into();
        match self {
            Self::NotRead(why) => phrase!(
                "{text} {}",
                phrase!("The log was not read, because {:tr}.", why.reason())
            ),
            Self::Read | Self::Empty => text,
        }
    }

    /// Adds to a text why the events were not read, if that is so.
    pub(crate) fn note_on_events(self, text: Phrase) -> Phrase {
        match self {
            Self::NotRead(why) => phrase!(
                "{text} {}",
                phrase!("The events were not read, because {:tr}.", why.reason())
            ),
            Self::Read | Self::Empty => text,
        }
    }
}

impl Cluster {
    /// Returns the state of the log of a container, with both of its runs.
    pub fn log_state(&self, container: &ContainerRef) -> SourceState {
        let mut lines = self.logs.lines(container);
        if self.logs.lines(container).any(is_output) {
            SourceState::Read
        } else if lines.any(|line| !line.trim().is_empty()) {
            SourceState::NotRead(Unread::Failed)
        } else if self.logs.runs(container).is_some() {
            SourceState::Empty
        } else if let Some(why) = self.logs.unread.get(container) {
            SourceState::NotRead(*why)
        } else if self.refused_logs.contains(&container.namespace) {
            SourceState::NotRead(Unread::Forbidden)
        } else {
            SourceState::NotRead(Unread::NotRecorded)
        }
    }
}

/// Returns whether the program in a container has written a line of its log.
pub fn is_output(line: &str) -> bool {
    let line = line.strip_prefix("Error: ").unwrap_or(line);
    let is_of_server = SERVER_ERRORS.iter().any(|start| line.starts_with(start));
    let is_refusal = is_of_server && TEXTS.log_requests.occur_in(line);
    !line.trim().is_empty() && !TEXTS.read_errors.start(line) && !is_refusal
}
