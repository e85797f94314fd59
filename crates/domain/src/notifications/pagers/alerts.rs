//! Collects the facts about the two alerts that an incident can have in one pager, and applies the
//! table to each: first to the alert of the outage, and then to that of the latest call.

use super::{
    Pagers,
    calls::{Call, Force, MAX_CLOCK_SKEW},
    entries::Entries,
    headline,
    inheritance::{self, Heir},
    need::{Need, Situation},
    table::{self, Facts, Ring, Role, Row},
};
use crate::{
    formats::duration::later,
    incidents::record::impact,
    notifications::{
        pacing,
        record::{
            MAX_AGE,
            alert::{AlertState, Pager, PagerAlert},
            unsent::Reason,
        },
        reminder::Audience,
        routing::is_pager,
    },
    storage::object::whole_second,
};
use jiff::Timestamp;
use std::mem;

pub(super) struct Alerts<'a> {
    pub entries: Entries<'a>,
    pub pagers: &'a mut Pagers,
    pub pager: Pager,
    /// The record had no state of the pager.
    pub is_new: bool,
    pub situation: Situation,
    /// The calls that select the pager, oldest first.
    pub calls: Vec<Call>,
}

impl Alerts<'_> {
    /// Stores the next state of the pager in the record. Returns the time of the next step.
    pub(super) fn advance(mut self) -> Option<Timestamp> {
        let now = self.entries.inputs.now;
        self.follow_clock(now);
        let (need, has_new_settings) = (self.need(), self.follow_settings());
        let row = self.advance_first(need.clone(), has_new_settings);
        self.advance_further(row, has_new_settings);
        if need == Need::End {
            return None;
        }
        let due_at = |alert: &PagerAlert| match alert.state {
            AlertState::Open { repeat_at } if matches!(need, Need::Page | Need::Relapse) => repeat_at,
            AlertState::Refused { retry_at } => Some(retry_at),
            _ => None,
        };
        let throttled_until = match &need {
            Need::Wait(Reason::Throttled { until, .. }) => Some(*until),
            _ => None,
        };
        let times = (self.pager.alerts().filter_map(due_at))
            .chain(self.situation.changes_at())
            .chain(throttled_until);
        let next_at = times.filter(|at| now < *at).min();
        (self.entries.record.pagers).insert(self.entries.route.id.clone(), self.pager);
        next_at.map(|at| at.min(later(now, MAX_AGE)))
    }

    /// The throttle of a policy holds back only the first page of an outage, and no escalation.
    fn need(&self) -> Need {
        let Entries { inputs, route, .. } = self.entries;
        let need = self.situation.need(inputs.now);
        let is_named = self.calls.iter().any(|call| call.audience != Audience::Rules);
        if !matches!(need, Need::Page | Need::Relapse) || self.pager.alert.is_some() || self.pager.is_notice || is_named
        {
            return need;
        }
        let (event, subject) = headline::of_outage(&self.entries, Row::Nothing, &self.situation.outage, None);
        let (issue, record) = (inputs.incident.issue, &*self.entries.record);
        let throttled = pacing::throttled_page(route, (event, &subject), issue, record, inputs.now);
        throttled.map_or(need, Need::Wait)
    }

    fn advance_first(&mut self, need: Need, has_new_settings: bool) -> Row {
        let Entries { inputs, route, .. } = self.entries;
        let outage = &self.situation.outage;
        let heir = Heir {
            incident: inputs.incident,
            before: inputs.before,
            channel: &route.id,
            is_notice: self.pager.is_notice,
            outage,
        };
        let stored = self.pager.alert.as_ref();
        let facts = Facts {
            need,
            outage: outage.clone(),
            role: Role::First {
                repeats: is_pager(&route.kind) && !impact::is_old(inputs.incident.issue),
                inheritance: match stored {
                    Some(_) => None,
                    None => inheritance::find(&heir, &self.pagers.holders, inputs.now).map(Box::new),
                },
            },
            called_at: self.latest_call(|force| force == Force::RingsAgain).map(|it| it.at),
            answer: self.entries.answer(stored),
            has_new_settings,
            now: inputs.now,
        };
        let new_key = |ring| self.entries.new_key((ring, &facts), (&self.pager, stored), self.pagers);
        let step = table::step(&facts, stored.cloned(), new_key);
        let headline = headline::of_outage(&self.entries, step.reason, outage, self.calls.last());
        let why_no_page = match step.reason {
            Row::Inherit => Some(Reason::Covered),
            _ if self.is_new => facts.need.why_no_page(),
            _ => None,
        };
        if let Some(reason) = why_no_page {
            self.entries.skip(&headline, reason);
        }
        self.entries.add(&step, &facts.need, &headline);
        self.pager.alert = step.alert;
        step.reason
    }

    /// `first` is the row that has just applied to the alert of the outage.
    fn advance_further(&mut self, first: Row, has_new_settings: bool) {
        let now = self.entries.inputs.now;
        let (stored, acknowledged_at) = (self.pager.further.as_ref(), self.situation.acknowledged_at);
        let has_alert = self.pager.alerts().next().is_some();
        let rings = |force| force == Force::RingsAgain || (force == Force::RingsOnce && !has_alert);
        let is_answered = |call: &Call| self.pager.alert.as_ref().is_some_and(|it| it.answers_call(call.at));
        let call = self.latest_call(rings).filter(|call| !is_answered(call)).cloned();
        let is_replaced = matches!(first, Row::Ring(ring) if ring != Ring::Refused);
        // Whoever has acknowledged before a call has not seen that call.
        let is_unanswered = |call: &Call| stored.is_none_or(|alert| !alert.answers_call(call.at));
        let is_called = call.as_ref().is_some_and(is_unanswered);
        let is_acknowledged = !is_called && self.situation.answers_further(&self.pager);
        let need = self.situation.need_if(is_acknowledged, now);
        let facts = Facts {
            need: if is_replaced { Need::End } else { need.clone() },
            outage: self.situation.outage.clone(),
            role: Role::Further,
            called_at: call.as_ref().map(|call| call.at),
            answer: self.entries.answer(stored),
            has_new_settings,
            now,
        };
        let new_key = |ring| self.entries.new_key((ring, &facts), (&self.pager, stored), self.pagers);
        let step = table::step(&facts, stored.cloned(), new_key);
        let headline = match call.as_ref().or(self.calls.last()) {
            Some(call) => headline::of_call(call),
            None => headline::of_outage(&self.entries, Row::Nothing, &facts.outage, None),
        };
        self.entries.add(&step, &need, &headline);
        if step.reason == Row::Ring(Ring::Called) {
            self.pager.acknowledged_before_further = acknowledged_at;
        } else if step.alert.is_none() {
            self.pager.acknowledged_before_further = None;
        }
        self.pager.further = step.alert;
    }

    /// Returns the latest call with such a force that nobody has acknowledged.
    fn latest_call(&self, has_force: impl Fn(Force) -> bool) -> Option<&Call> {
        let mut calls = self.calls.iter();
        calls.rfind(|call| has_force(call.force) && !call.is_acknowledged(self.situation.acknowledged_at))
    }

    /// Returns whether the channel has other settings than at the last step.
    fn follow_settings(&mut self) -> bool {
        let settings = &self.entries.route.settings;
        if settings.is_empty() {
            return false;
        }
        let former = mem::replace(&mut self.pager.settings, settings.clone());
        !former.is_empty() && former != *settings
    }

    /// After the clock has gone back, an alert would answer the calls of the next hours.
    fn follow_clock(&mut self, now: Timestamp) {
        for alert in [&mut self.pager.alert, &mut self.pager.further].into_iter().flatten() {
            if alert.rang_at > Some(later(now, MAX_CLOCK_SKEW)) {
                alert.rang_at = Some(whole_second(now));
            }
        }
    }
}
