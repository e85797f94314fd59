//! The state of an incident. "Recovering" and "healthy" describe the workload, and "closed"
//! describes the incident, so a closed incident also tells what is known about its problem.

use super::{
    annotations,
    ending::{self, Ending},
    origin, status,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    fix::FixState,
    incident::{Stage, WaitsFor},
};
use opsdeck_resources::{Issue, IssueState};

/// People often resolve an incident right after their repair, before its new pods are ready.
const MAX_RECOVERY_DELAY: SignedDuration = SignedDuration::from_mins(2);

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum State {
    /// The outage lasts.
    Open,
    /// The workload serves again. Opsdeck resolves the incident if that holds.
    Recovering {
        since: Timestamp,
    },
    /// The workload serves again, but a person has reopened the incident. That person may see a
    /// fault that Opsdeck does not, so pages and escalations go on, and only a person resolves it.
    HealthyAwaitingPerson {
        since: Timestamp,
    },
    Closed(Closure),
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Closure {
    pub at: Timestamp,
    /// None if a controller has closed the incident, and for a moment after a person has.
    pub by: Option<String>,
    /// None if the ChatCLI operator has given up.
    pub ending: Option<Ending>,
    pub problem: Problem,
}

/// The problem of a closed incident. People can close an incident while its workload is down.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Problem {
    /// Opsdeck has seen the end. The time is that of the closing, if Opsdeck has closed it.
    Ended { at: Timestamp },
    /// Another problem has replaced it, so the workload has not recovered.
    Superseded { at: Timestamp },
    /// The diagnosis has found the problem, and has not seen it end.
    Persists,
    /// The incident rests on an alert or on a person's word.
    Unknown,
}

// === impl State ===

impl State {
    pub fn of(issue: &Issue) -> Self {
        if let Some(at) = status::closed_at(issue) {
            return Self::Closed(Closure::of(issue, at));
        }
        match annotations::recovered_at(issue) {
            None => Self::Open,
            Some(since) if origin::is_reopened_by_person(issue) => Self::HealthyAwaitingPerson { since },
            Some(since) => Self::Recovering { since },
        }
    }

    /// Returns the nearest state of the ChatCLI operator, for an incident without an Issue.
    pub fn issue_state(&self) -> IssueState {
        if self.is_open() {
            IssueState::Detected
        } else {
            IssueState::Resolved
        }
    }

    pub fn is_open(&self) -> bool {
        self.closure().is_none()
    }

    /// Returns whether the incident will not end, or has not ended, without somebody's action.
    pub fn needs_person(&self) -> bool {
        matches!(self, Self::Open | Self::HealthyAwaitingPerson { .. })
    }

    pub fn closure(&self) -> Option<&Closure> {
        match self {
            Self::Closed(closure) => Some(closure),
            _ => None,
        }
    }

    /// Returns whether the incident was closed while its workload stayed down. The length of that
    /// outage is unknown, because a closed incident follows neither its members nor a new cause.
    pub fn is_closed_early(&self) -> bool {
        self.closure().is_some_and(|closure| match closure.problem {
            Problem::Ended { at } => at.duration_since(closure.at) > MAX_RECOVERY_DELAY,
            Problem::Superseded { .. } | Problem::Persists => true,
            Problem::Unknown => false,
        })
    }

    /// Returns when the problem of a closed incident has ended, or None if it may remain.
    pub fn problem_ended_at(&self) -> Option<Timestamp> {
        match self.closure()?.problem {
            Problem::Ended { at } | Problem::Superseded { at } => Some(at),
            Problem::Persists | Problem::Unknown => None,
        }
    }

    /// Returns the stage of an incident whose fixes have these states.
    pub fn stage(&self, fixes: impl IntoIterator<Item = FixState>) -> (Stage, Option<WaitsFor>) {
        match self {
            Self::Open => stage_of_fixes(fixes),
            Self::Recovering { .. } => (Stage::Recovering, None),
            Self::HealthyAwaitingPerson { .. } => (Stage::Recovering, Some(WaitsFor::Resolution)),
            Self::Closed(Closure { ending: Some(_), .. }) => (Stage::Resolved, None),
            Self::Closed(Closure { ending: None, .. }) => (Stage::Closed, None),
        }
    }
}

fn stage_of_fixes(fixes: impl IntoIterator<Item = FixState>) -> (Stage, Option<WaitsFor>) {
    // Among the fixes that wait, one that needs a person counts before an approved one.
    let rank = |fix: &FixState| (stage_of_fix(*fix), *fix != FixState::Approved);
    match fixes.into_iter().max_by_key(rank) {
        Some(FixState::Approved) => (Stage::FixReady, Some(WaitsFor::FixStart)),
        Some(fix) => (stage_of_fix(fix), None),
        None => (Stage::Broken, None),
    }
}

pub(crate) fn stage_of_fix(fix: FixState) -> Stage {
    use FixState as F;
    match fix {
        F::Applying | F::Verifying | F::Undoing => Stage::Applying,
        F::Suggested | F::WaitingForApproval | F::Approved | F::WaitingForMerge => Stage::FixReady,
        _ => Stage::Broken,
    }
}

// === impl Closure ===

impl Closure {
    fn of(issue: &Issue, at: Timestamp) -> Self {
        let (by, recovered_at) = (annotations::resolved_by(issue), annotations::recovered_at(issue));
        let mut closure = Self::of_diagnosed(at, by, ending::of(issue), recovered_at);
        if closure.problem_persists() {
            closure.problem = match annotations::superseded_at(issue) {
                Some(at) => Problem::Superseded { at },
                None if origin::is_diagnosed(issue) => Problem::Persists,
                None => Problem::Unknown,
            };
        }
        closure
    }

    /// Returns the closure of an incident that rests on a finding.
    pub(crate) fn of_diagnosed(
        at: Timestamp,
        by: Option<String>,
        ending: Option<Ending>,
        recovered_at: Option<Timestamp>,
    ) -> Self {
        let problem = match recovered_at {
            _ if ending.is_some_and(Ending::is_verified) => Problem::Ended { at },
            Some(at) => Problem::Ended { at },
            None => Problem::Persists,
        };
        Self {
            at,
            by,
            ending,
            problem,
        }
    }

    pub fn problem_persists(&self) -> bool {
        self.problem == Problem::Persists
    }
}
