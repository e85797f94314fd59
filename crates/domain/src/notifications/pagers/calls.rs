//! Finds the reasons, beside the outage itself, for which an incident asks for a person.
//!
//! Each call is read from what is stored: the record of the escalation and the SLA, the plans, and
//! the state of the incident. So a pager that is turned on later finds them too.

use crate::{
    formats::duration::later,
    incidents::record::{
        impact, owners,
        status::{self, is_open},
    },
    notifications::{
        events::{self, Incident},
        record::{EntrySubject, MAX_AGE, Seen},
        reminder::{self, Audience},
        routing::{has_rule, route::Route, selects_start, states_of},
    },
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::EventKind;
use opsdeck_resources::{Issue, Typed as _};

/// A call that is dated further ahead is from before the clock was set back.
pub(super) const MAX_CLOCK_SKEW: SignedDuration = SignedDuration::from_mins(1);

#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub event: EventKind,
    pub subject: EntrySubject,
    pub at: Timestamp,
    pub audience: Audience,
    pub force: Force,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum Force {
    /// The call is over, and only keeps its pagers selected, as an earlier level does.
    Selects,
    /// The call wakes a pager that has no alert. The first level starts together with the outage,
    /// and the end of the automatic repair follows a failed fix, so neither is news beside those.
    RingsOnce,
    RingsAgain,
}

/// Returns the calls of the present outage, oldest first. `routes` cover the incident.
pub(super) fn of_incident(incident: &Incident<'_>, seen: &Seen, routes: &[&Route], now: Timestamp) -> Vec<Call> {
    let issue = incident.issue;
    if !is_open(issue) {
        return Vec::new();
    }
    let opened_at = status::opened_at(issue);
    let mut calls = Vec::new();
    for plan in &incident.plans {
        if let Some(at) = events::failed_at(plan)
            && at >= opened_at
            && now.duration_since(at) < MAX_AGE
        {
            let subject = EntrySubject::Plan(plan.name().to_owned());
            calls.push(Call::by_rules(EventKind::FixFailed, subject, at, Force::RingsAgain));
        }
    }
    // After its summary, a problem from before the installation asks for nobody's attention.
    if !impact::is_old(issue) {
        calls.extend(of_reminders(issue, routes, opened_at));
        if seen.needs_person.is_some() {
            let at = seen.needs_person_at.unwrap_or(opened_at);
            calls.push(Call::by_rules(
                EventKind::Escalated,
                EntrySubject::Incident,
                at,
                Force::RingsOnce,
            ));
        }
    }
    calls.retain(|call| call.at <= later(now, MAX_CLOCK_SKEW));
    calls.sort_by_key(|call| call.at);
    calls
}

fn of_reminders(issue: &Issue, routes: &[&Route], opened_at: Timestamp) -> Vec<Call> {
    let current = reminder::reminders(issue);
    let mut calls = Vec::new();
    for reminder in reminder::history(issue) {
        let force = match current.contains(&reminder) {
            _ if reminder.kind == EventKind::SlaWarning => continue,
            true if reminder.is_first_level => Force::RingsOnce,
            true => Force::RingsAgain,
            false if reminder.at >= opened_at => Force::Selects,
            false => continue,
        };
        calls.push(Call {
            event: reminder.kind,
            subject: EntrySubject::Reminder(reminder.key()),
            at: reminder.at,
            audience: reminder.audience.or_rules(issue, routes),
            force,
        });
    }
    calls
}

/// Returns whether the rules of a channel select an incident at its start or in its present state.
pub(super) fn is_selected_by_rules(route: &Route, issue: &Issue) -> bool {
    selects_start(route, issue) || (is_open(issue) && has_rule(route, issue, &[status::state(issue)]))
}

impl Call {
    /// Returns the call of a level that the policy of an affected team has reached.
    pub(crate) fn of_notice(route: &Route, at: Timestamp) -> Self {
        Self {
            audience: Audience::Channels(vec![route.name.clone()]),
            ..Self::by_rules(EventKind::Escalated, EntrySubject::Incident, at, Force::RingsAgain)
        }
    }

    pub(super) fn selects(&self, route: &Route, issue: &Issue) -> bool {
        if self.audience == Audience::Rules {
            return has_rule(route, issue, &states_of(self.event, &status::state(issue)));
        }
        self.audience.names(route) && owners::selects(&route.owners, issue)
    }

    /// Returns whether an acknowledgement that counts for a pager answers this call.
    pub(super) fn is_acknowledged(&self, acknowledged_at: Option<Timestamp>) -> bool {
        // A team has done its part, while a policy of the whole cluster waits for the other teams.
        let is_level_for_all =
            self.event == EventKind::Escalated && !self.subject.is_incident() && self.audience == Audience::Rules;
        acknowledged_at.is_some_and(|at| self.at <= at || is_level_for_all)
    }

    fn by_rules(event: EventKind, subject: EntrySubject, at: Timestamp, force: Force) -> Self {
        Self {
            event,
            subject,
            at,
            audience: Audience::Rules,
            force,
        }
    }
}
