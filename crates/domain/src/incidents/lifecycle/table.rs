//! The table of an incident's transitions: its state and what the diagnosis shows decide the next
//! write. The actions of people, proven fixes and alerts change an incident elsewhere.

use super::NoIncident;
use crate::incidents::record::state::{Closure, Problem, State};

/// The part of one diagnosis that concerns one incident.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Seen {
    /// A finding has the object and the cause of the incident.
    Problem,
    /// A finding has the object of the incident, but another cause.
    OtherCause,
    /// The error or the suspect of a finding shows that it is not the fault that has ended.
    OtherFault,
    /// Another fault has followed that of the incident, without a recovery in between.
    NextFault(Wait),
    /// The problem of a closed incident has never ended, and is no worse than at the closing.
    Unchanged,
    /// The problem has a higher severity, or fails in more namespaces, than at the closing.
    Worse,
    /// A tenant has closed the incident, but its problem makes other namespaces fail.
    HarmsOthers,
    /// The problem has ended, and is back while the incident or its alert is recent.
    Returned,
    ReturnedLate,
    /// The diagnosis is older than the end of the incident, as that of a recording can be.
    Outdated,
    /// No finding, but the object is stopped or starting, or its signal shows no recovery.
    Failing,
    /// No finding, and the object serves.
    Serving(Wait),
    /// No finding, because that of another incident covers the object.
    Covered(Wait),
    /// No finding, because an annotation excludes the object.
    Excluded,
    /// No finding, but an alert or a person contradicts the diagnosis.
    Disputed,
}

/// The wait before an incident is resolved or replaced.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Wait {
    /// Also while an alert fires, and after a person has reopened the incident.
    Lasts,
    Over,
}

impl Wait {
    pub(super) fn until(is_over: bool) -> Self {
        if is_over { Self::Over } else { Self::Lasts }
    }
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Transition {
    Stay,
    /// Leaves the incident closed, and gives the finding no other.
    Skip(NoIncident),
    /// Brings the severity, the changes and the report up to date.
    Update,
    ChangeCause,
    /// Stores the end of the outage, or that another problem continues it.
    Recover,
    /// Starts the next outage of an open incident.
    Relapse,
    Resolve,
    Supersede,
    Unwatch,
    Reopen,
    /// Leaves the incident closed, and opens a new one.
    OpenAnother,
    /// Opens a new incident, which then ends this one.
    Replace,
}

#[rustfmt::skip]
pub(super) fn transition(state: &State, seen: Seen) -> Transition {
    use State::{Closed, HealthyAwaitingPerson as Healthy, Open, Recovering};
    use Transition as T;
    match (state, seen) {
        // The report keeps the evidence of its own fault.
        (_, Seen::NextFault(Wait::Lasts))       => T::Stay,
        (_, Seen::NextFault(Wait::Over))        => T::Replace,

        (Open, Seen::Problem)                   => T::Update,
        (Open, Seen::OtherCause)                => T::ChangeCause,
        // Removes what is left of a resolution that another client has undone.
        (Open, Seen::Failing)                   => T::Relapse,
        (Open, Seen::Serving(Wait::Lasts))      => T::Recover,
        // Without storing the recovery first, because a full Issue refuses the annotation.
        (Open, Seen::Serving(Wait::Over))       => T::Resolve,
        (Open, Seen::Covered(Wait::Over))       => T::Supersede,
        (Open, Seen::Excluded)                  => T::Unwatch,

        (Recovering { .. }, Seen::Serving(Wait::Over)) => T::Resolve,
        // The other fault then gets an incident of its own.
        (Recovering { .. }, Seen::OtherFault)          => T::Resolve,
        (
            Recovering { .. } | Healthy { .. },
            Seen::Problem | Seen::OtherCause | Seen::Failing | Seen::Covered(_),
        )                                              => T::Relapse,

        (Closed(_), Seen::Unchanged)            => T::Skip(NoIncident::StaysClosed),
        (Closed(_), Seen::Outdated)             => T::Skip(NoIncident::Outdated),
        // A closing counts only for the severity and the namespaces that the person has seen.
        (Closed(_), Seen::Worse)                => T::Reopen,
        (Closed(_), Seen::HarmsOthers)          => T::Reopen,
        (Closed(_), Seen::Returned)             => T::Reopen,
        (Closed(_), Seen::ReturnedLate)         => T::OpenAnother,
        (Closed(_), Seen::OtherFault)           => T::OpenAnother,
        (
            Closed(Closure { problem: Problem::Persists | Problem::Unknown, .. }),
            Seen::Serving(_) | Seen::Covered(_),
        )                                       => T::Recover,

        _                                       => T::Stay,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::incidents::record::ending::Ending;
    use opsdeck_testkit::fixtures::noon;

    #[test]
    fn only_person_resolves_reopened_incident() {
        let state = State::HealthyAwaitingPerson { since: noon() };
        assert_eq!(transition(&state, Seen::Serving(Wait::Over)), Transition::Stay);
        assert_eq!(transition(&state, Seen::Problem), Transition::Relapse);
    }

    #[test]
    fn closing_holds_until_problem_worsens() {
        let state = State::Closed(Closure {
            at: noon(),
            by: Some("ana".into()),
            ending: Some(Ending::Manual),
            problem: Problem::Persists,
        });
        assert_eq!(
            transition(&state, Seen::Unchanged),
            Transition::Skip(NoIncident::StaysClosed)
        );
        assert_eq!(transition(&state, Seen::Worse), Transition::Reopen);
        assert_eq!(transition(&state, Seen::Failing), Transition::Stay);
    }
}
