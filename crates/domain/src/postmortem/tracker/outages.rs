//! Finds the outages of a workload that can be the fault for which an issue was opened.

use crate::incidents::{
    lifecycle::faults::{Fault, compare_incidents},
    record::{ending, origin, state::State, status},
};
use jiff::Timestamp;
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_resources::{AIInsight, Issue, Typed as _};

/// An incident with the insight that has its report.
pub type Reported<'a> = (&'a Issue, Option<&'a AIInsight>);

/// One period in which an incident's workload was failing.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct FaultPeriod {
    /// The number and the title of the incident.
    pub incident: String,
    pub began_at: Timestamp,
    /// False if the facts show neither the same fault nor another one.
    pub is_same_fault: bool,
    /// The diagnosis or an alert still reports the fault. A declared incident has neither.
    pub persists: bool,
    pub is_open: bool,
}

/// Returns the periods of the `original` incident, and of the `later` ones of its workload that do
/// not have another fault. `original` is None if it is deleted.
pub fn of_fault(original: Option<Reported<'_>>, later: &[Reported<'_>]) -> Vec<FaultPeriod> {
    let mut all = original.map(|(issue, _)| periods(issue, true)).unwrap_or_default();
    for &other in later.iter().filter(|(issue, _)| !ending::is_discarded(issue)) {
        let fault = match original {
            Some((issue, _)) if issue.name() == other.0.name() => continue,
            Some(original) => compare_incidents(original, other),
            None => Fault::Unknown,
        };
        if fault != Fault::Other {
            all.extend(periods(other.0, fault == Fault::Same));
        }
    }
    all
}

fn periods(issue: &Issue, is_same_fault: bool) -> Vec<FaultPeriod> {
    let (outage, state) = (status::outage(issue), State::of(issue));
    let persists = match &state {
        State::Open => !origin::is_declared(issue),
        State::Closed(closure) => closure.problem_persists(),
        State::Recovering { .. } | State::HealthyAwaitingPerson { .. } => false,
    };
    let number = issue.label(NUMBER_LABEL).unwrap_or(issue.name());
    let relapses = outage.served.iter().map(|(_, relapsed_at)| *relapsed_at);
    let period = |began_at| FaultPeriod {
        incident: format!("{number}, {}", issue.spec.description),
        began_at,
        is_same_fault,
        persists,
        is_open: state.is_open(),
    };
    [outage.began_at].into_iter().chain(relapses).map(period).collect()
}
