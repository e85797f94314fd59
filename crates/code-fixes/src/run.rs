//! A run, and the events that change its state.
//!
//! A run is `Requested` until a pod claims it, and `Working` until that pod uploads its result.
//! Only a person moves it from `Ready` to `Publishing`, with the hash of the diff that they have
//! read. If the forge refuses the pull request, the run is `Ready` again. No event leads back to
//! `Requested`, so a run never gets a second agent.

use crate::patch::{Patch, Refusal};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Phrased,
    code_fix::{CodeFixState, FollowUpRef, OpenedPullRequest},
};
use serde::{Deserialize, Serialize};

/// Each request writes the record twice.
pub const MAX_MODEL_REQUESTS: u32 = 500;

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Run {
    pub incident: String,
    pub number: usize,
    pub follow_up: Option<FollowUpRef>,
    pub started_by: String,
    pub requested_at: Timestamp,
    pub title: String,
    pub text: String,
    pub note: String,
    /// The page of the issue.
    pub issue: String,
    pub repository: String,
    /// The paths that the agent may change. Empty for all.
    pub paths: Vec<String>,
    pub model: String,
    pub budget: Budget,
    pub state: State,
    /// None until a pod has claimed the run.
    pub claim: Option<Claim>,
    /// The time at which the run has left `Requested` and `Working`.
    pub ended_at: Option<Timestamp>,
    pub summary: String,
    /// Stays after a decision, so that people can read it later.
    pub patch: Option<Patch>,
    pub is_simulated: bool,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(tag = "type", rename_all = "camelCase")]
pub enum State {
    Requested {
        wait: Wait,
    },
    Working {
        /// The reason why a container cannot start.
        obstacle: Option<String>,
    },
    Ready {
        /// The reason why an attempt to open the pull request has failed.
        failure: Option<Phrase>,
    },
    Publishing {
        by: String,
        since: Timestamp,
    },
    Opened {
        by: String,
        pull: OpenedPullRequest,
    },
    NoChange,
    Refused {
        reason: Phrase,
    },
    Failed {
        reason: Phrase,
        log: String,
    },
    Stopped {
        by: String,
    },
    Discarded {
        by: String,
    },
}

/// The reason why no pod has claimed a run yet.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(tag = "for", rename_all = "camelCase")]
pub enum Wait {
    /// The leader has not seen the run yet.
    Leader,
    /// Another run of the team goes first.
    Turn,
    DailyLimit {
        until: Timestamp,
    },
    Pod {
        obstacle: Option<String>,
    },
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Claim {
    /// The UID of the pod.
    pub pod: String,
    pub branch: String,
    pub commit: String,
    pub at: Timestamp,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Budget {
    pub max_tokens: u64,
    pub used_tokens: u64,
    /// The most that the requests in progress can cost. That of a lost response stays.
    pub reserved_tokens: u64,
    pub requests: u32,
    /// A request has been refused for the budget.
    pub is_exhausted: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    Waits(Wait),
    Claimed(Claim),
    Obstructed(Option<String>),
    /// None if the agent has changed nothing.
    Uploaded {
        summary: String,
        patch: Result<Option<Patch>, Refusal>,
    },
    Failed {
        reason: Phrase,
        log: String,
    },
    Stopped {
        by: String,
    },
    Approved {
        by: String,
    },
    Discarded {
        by: String,
    },
    Published(OpenedPullRequest),
    NotPublished(Phrase),
}

/// The state of a run does not allow an event.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Unexpected {
    #[error("another pod has claimed this run")]
    Claimed,
    #[error("the run has ended or changed meanwhile: reload it")]
    Changed,
}

// === impl Run ===

impl Run {
    /// Changes the state. A repetition of the latest event changes nothing, and is no error.
    pub fn apply(&mut self, event: Event, now: Timestamp) -> Result<(), Unexpected> {
        self.state = match (&self.state, event) {
            (State::Requested { .. }, Event::Waits(wait)) => State::Requested { wait },
            (State::Requested { .. }, Event::Claimed(claim)) => {
                self.claim = Some(claim);
                State::Working { obstacle: None }
            }
            (State::Working { .. }, Event::Claimed(claim)) => {
                if self.claim.as_ref().is_some_and(|first| first.pod != claim.pod) {
                    return Err(Unexpected::Claimed);
                }
                return Ok(());
            }
            (State::Working { .. }, Event::Obstructed(obstacle)) => State::Working { obstacle },
            (State::Working { .. }, Event::Uploaded { summary, patch }) => {
                self.summary = summary;
                match patch {
                    Ok(None) => State::NoChange,
                    Ok(patch) => {
                        self.patch = patch;
                        State::Ready { failure: None }
                    }
                    Err(refusal) => State::Refused {
                        reason: refusal.phrase(),
                    },
                }
            }
            (_, Event::Failed { reason, log }) if !self.is_final() => State::Failed { reason, log },
            (State::Requested { .. } | State::Working { .. }, Event::Stopped { by }) => State::Stopped { by },
            (State::Ready { .. }, Event::Approved { by }) => State::Publishing { by, since: now },
            (State::Ready { .. }, Event::Discarded { by }) => State::Discarded { by },
            (State::Publishing { by, .. }, Event::Published(pull)) => State::Opened { by: by.clone(), pull },
            (State::Publishing { .. }, Event::NotPublished(reason)) => State::Ready { failure: Some(reason) },
            (State::Publishing { .. } | State::Opened { .. }, Event::Approved { .. })
            | (State::Discarded { .. }, Event::Discarded { .. })
            | (State::Stopped { .. }, Event::Stopped { .. }) => return Ok(()),
            (_, Event::Uploaded { .. }) if self.has_result() => return Ok(()),
            _ => return Err(Unexpected::Changed),
        };
        if !self.needs_pod() {
            self.ended_at.get_or_insert(now);
        }
        Ok(())
    }

    pub fn needs_pod(&self) -> bool {
        matches!(self.state, State::Requested { .. } | State::Working { .. })
    }

    pub fn is_working(&self) -> bool {
        matches!(self.state, State::Working { .. })
    }

    /// Returns whether a pod has uploaded its result.
    pub fn has_result(&self) -> bool {
        self.patch.is_some() || matches!(self.state, State::NoChange | State::Refused { .. })
    }

    fn is_final(&self) -> bool {
        !self.needs_pod() && !matches!(self.state, State::Ready { .. } | State::Publishing { .. })
    }
}

// === impl State ===

impl Default for State {
    fn default() -> Self {
        Self::Requested { wait: Wait::Leader }
    }
}

impl State {
    pub fn name(&self) -> CodeFixState {
        match self {
            Self::Requested { .. } => CodeFixState::Requested,
            Self::Working { .. } => CodeFixState::Working,
            Self::Ready { .. } => CodeFixState::Ready,
            Self::Publishing { .. } => CodeFixState::Publishing,
            Self::Opened { .. } => CodeFixState::Opened,
            Self::NoChange => CodeFixState::NoChange,
            Self::Refused { .. } => CodeFixState::Refused,
            Self::Failed { .. } => CodeFixState::Failed,
            Self::Stopped { .. } => CodeFixState::Stopped,
            Self::Discarded { .. } => CodeFixState::Discarded,
        }
    }
}

// === impl Budget ===

impl Budget {
    /// Sets aside the most that a request can cost. Returns false if the budget has no room for it.
    pub fn reserve(&mut self, tokens: u64) -> bool {
        let total = (self.used_tokens.saturating_add(self.reserved_tokens)).saturating_add(tokens);
        if total > self.max_tokens || self.requests >= MAX_MODEL_REQUESTS {
            self.is_exhausted = true;
            return false;
        }
        self.reserved_tokens += tokens;
        self.requests += 1;
        true
    }

    /// Replaces a reservation by the tokens that the request has cost.
    pub fn settle(&mut self, reserved: u64, used: u64) {
        self.reserved_tokens = self.reserved_tokens.saturating_sub(reserved);
        self.used_tokens = self.used_tokens.saturating_add(used);
    }
}

// === impl Event ===

impl Event {
    /// Returns a failure without a log.
    pub fn failure(reason: impl Into<Phrase>) -> Self {
        Self::Failed {
            reason: reason.into(),
            log: String::new(),
        }
    }
}
