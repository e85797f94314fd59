//! Applies the steps of the table to the share of one incident in the alert of one pager.

mod entries;

use super::{
    Pagers,
    need::{Need, Situation},
    table::{self, Step},
};
use crate::{
    formats::duration::later,
    incidents::{impact, status},
    notifications::{
        events::{Incident, affected},
        record::{
            DeliveryRecord, Entry, MAX_AGE, Phase, REPEATED, REPLACED,
            alert::{AlertKey, AlertState, Batch, Outage, Pager, PagerAlert},
            unsent::{Reason, Unsent},
        },
        reminder::reminders,
        routing::{is_pager, route::Route, selects_start},
    },
    storage::object::whole_second,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::notification::{DeliveryState, EventKind};
use opsdeck_resources::Issue;

/// A repetition makes up for a lost request, and for a resolve in the pager that came too early.
const REPEAT_INTERVAL: SignedDuration = SignedDuration::from_mins(15);
/// The shortest time between two triggers for a failure that keeps returning.
const RETURN_INTERVAL: SignedDuration = SignedDuration::from_mins(1);

pub(super) struct Share<'a> {
    pub pagers: &'a mut Pagers,
    /// Lacks `pager`, and the new triggers of its channel.
    pub record: &'a mut DeliveryRecord,
    pub incident: &'a Incident<'a>,
    pub route: &'a Route,
    pub pager: Pager,
    pub unsent: &'a mut Vec<Unsent>,
    pub now: Timestamp,
}

impl Share<'_> {
    /// `calls` are the new events that ask the pager for a person. Returns the time of the next
    /// step.
    pub(super) fn advance(mut self, calls: &[Entry]) -> Option<Timestamp> {
        let (now, call) = (self.now, calls.first());
        if let Some(call) = call {
            self.pager.is_notice = call.is_notice;
            self.record
                .notices
                .retain(|id, _| call.is_notice || *id != self.route.id);
        }
        let situation = Situation::of(
            self.incident,
            self.record,
            (self.route, &self.pager),
            call.is_some(),
            now,
        );
        let (need, outage) = (situation.need(now), &situation.outage);
        if call.is_some() && !selects_start(self.route, self.incident.issue) {
            self.pager.called_in = Some(outage.opened_at);
        }
        self.read_answer();
        self.follow_settings();
        let is_copied = matches!(need, Need::Page | Need::Relapse | Need::Acknowledged) && self.copy_alert(outage);
        let urgent = calls.iter().find(|call| self.is_urgent(call, &need, is_copied));
        let step = table::step(&need, outage, self.pager.alert.as_ref(), urgent.is_some(), now);
        match step {
            Step::Ring => self.ring(call, &need, outage),
            Step::Repeat if is_copied && urgent.is_none() => self.repeat(self.entry(EventKind::CauseFound, "")),
            Step::Repeat => self.repeat(
                urgent
                    .cloned()
                    .unwrap_or_else(|| self.entry(EventKind::Opened, REPEATED)),
            ),
            Step::Forget | Step::Leave => self.leave(need == Need::End, &need),
            Step::Acknowledge | Step::Nothing => {}
        }
        let used = match step {
            Step::Ring => call,
            Step::Repeat => urgent,
            _ => None,
        };
        for other in calls.iter().filter(|other| used != Some(other)) {
            self.pass_on(other.clone(), &need, is_copied);
        }
        if table::step(&need, outage, self.pager.alert.as_ref(), false, now) == Step::Acknowledge {
            self.acknowledge();
        }
        if need == Need::End {
            self.record.followers.remove(&self.route.id);
            return None;
        }
        if matches!(need, Need::Wait(Reason::Recovering | Reason::Closed)) {
            self.expect_return();
        }
        let times = situation.changes_at().chain(self.due_at(&need));
        let next_at = times.filter(|at| now < *at).min();
        self.record.pagers.insert(self.route.id.clone(), self.pager);
        next_at.map(|at| at.min(later(now, MAX_AGE)))
    }

    /// A reopening and the first level of an escalation are no news beside the outage itself. An
    /// acknowledged incident is urgent only when it escalates.
    fn is_urgent(&self, call: &Entry, need: &Need, is_copied: bool) -> bool {
        if call.is_worsening() {
            return call.event != EventKind::Reopened && *need != Need::Acknowledged && !is_copied;
        }
        !reminders(self.incident.issue)
            .iter()
            .any(|it| it.is_first_level && it.key() == call.subject)
    }

    /// Takes over the result of the first trigger.
    fn read_answer(&mut self) {
        let Some(alert) = self
            .pager
            .alert
            .as_ref()
            .filter(|alert| alert.state == AlertState::Unsent)
        else {
            return;
        };
        let trigger = self
            .record
            .deliveries
            .iter()
            .rfind(|entry| self.is_trigger_of(entry, &alert.key));
        let answered_at = trigger.and_then(|entry| entry.attempted_at).unwrap_or(self.now);
        match trigger.map(|entry| entry.state) {
            Some(DeliveryState::Pending) => {}
            Some(DeliveryState::Sent | DeliveryState::Summarized) => self.set_triggered(answered_at),
            Some(DeliveryState::Failed) => self.set_state(AlertState::Refused {
                retry_at: later(answered_at, REPEAT_INTERVAL),
            }),
            Some(DeliveryState::Skipped) | None => self.pager.alert = None,
        }
    }

    /// New settings can be a correction, or another destination that lacks the alert.
    fn follow_settings(&mut self) {
        if self.route.settings.is_empty() {
            return;
        }
        let former = std::mem::replace(&mut self.pager.settings, self.route.settings.clone());
        let at = whole_second(self.now);
        match self.pager.alert.as_ref().map(|alert| alert.state) {
            _ if former.is_empty() || former == self.route.settings => {}
            Some(AlertState::Refused { .. }) => self.set_state(AlertState::Refused { retry_at: at }),
            Some(AlertState::Open { .. }) if self.repeats() => self.set_state(AlertState::Open { repeat_at: Some(at) }),
            _ => {}
        }
    }

    /// Lets a root continue the alert that has paged for its outage already. Returns whether it
    /// does.
    fn copy_alert(&mut self, outage: &Outage) -> bool {
        let (incident, holders, channel) = (self.incident, &self.pagers.holders, &self.route.id);
        if self.pager.alert.is_some() {
            return false;
        }
        let newest = |issues: &[&Issue]| {
            let issues = issues.iter().copied();
            let alerts = issues.filter_map(|issue| holders.alert_of(issue, channel));
            alerts.max_by_key(|alert| (alert.outage.opened_at, alert.triggered_at))
        };
        // Earlier releases have let the alert of a merged incident stand for its root at any age.
        let was_open = || DeliveryRecord::of(incident.issue).seen.phase == Phase::Open;
        let is_migrated = |alert: &PagerAlert| alert.triggered_at.is_none() && was_open();
        let predecessor = holders.notice_of_predecessor(incident.issue, channel);
        let alert = if let Some(alert) = predecessor
            && self.pager.is_notice
        {
            alert
        } else if let Some(mut alert) = newest(&incident.merged).filter(is_migrated) {
            (alert.outage.opened_at, alert.state) = (outage.opened_at, AlertState::Open { repeat_at: None });
            alert
        } else if let Some(mut alert) = newest(&incident.joined) {
            alert.outage.opened_at = outage.opened_at;
            if let AlertState::Open { repeat_at } = &mut alert.state {
                *repeat_at = Some(whole_second(self.now));
            }
            alert
        } else {
            return false;
        };
        self.pager.alert = Some(alert);
        true
    }

    fn ring(&mut self, call: Option<&Entry>, need: &Need, outage: &Outage) {
        let mut entry = call.cloned().unwrap_or_else(|| self.entry_for_change(outage));
        let (issue, now) = (self.incident.issue, self.now);
        // A refused page has passed the limit already.
        let was_admitted = |it: &PagerAlert| matches!(it.state, AlertState::Refused { .. }) && it.key.batch().is_none();
        let is_retry = self.pager.alert.as_ref().is_some_and(was_admitted);
        let limit = self.pagers.limit(&self.route.id);
        entry.batch = if impact::is_old(issue) {
            Some(limit.installation(now))
        } else if is_retry || *need == Need::Acknowledged {
            None
        } else {
            limit.admit(&entry.id, (issue, &outage.severity), self.route, now)
        };
        let reason = entry.batch.map(|batch| match batch {
            Batch::Storm(_) => Reason::InStormSummary,
            Batch::Installation(_) => Reason::InInstallationSummary,
        });
        self.unsent.extend(reason.map(|it| Unsent::of_entry(&entry, it)));
        if self
            .pager
            .alert
            .as_ref()
            .is_some_and(|alert| table::is_unknown(alert, now))
        {
            self.leave(false, need);
        }
        let key = entry.batch.map_or_else(|| self.unused_key(), AlertKey::Summary);
        self.push(entry, &key);
        self.leave(false, need);
        self.pager.alert = Some(PagerAlert {
            key,
            outage: outage.clone(),
            // Otherwise the next step would acknowledge the page at once.
            state: if *need == Need::Acknowledged {
                AlertState::Acknowledged
            } else {
                AlertState::Unsent
            },
            triggered_at: Some(whole_second(now)),
        });
    }

    fn repeat(&mut self, entry: Entry) {
        let Some(key) = self.pager.alert.as_ref().map(|alert| alert.key.clone()) else {
            return;
        };
        self.set_triggered(whole_second(self.now));
        let is_waiting = self.record.pending().any(|other| self.is_trigger_of(other, &key));
        if !entry.is_repetition() || !is_waiting {
            let is_replaced = |it: &Entry| it.channel == entry.channel && it.is_repetition() && !it.is_pending();
            self.record.deliveries.retain(|other| !is_replaced(other));
            self.push(Entry { batch: None, ..entry }, &key);
        }
    }

    fn acknowledge(&mut self) {
        self.set_state(AlertState::Acknowledged);
        if let Some(alert) = self.pager.alert.clone()
            && self.wants_end()
        {
            let mut entry = self.entry(EventKind::Acknowledged, "");
            if status::is_open(self.incident.issue) && !entry.is_notice {
                entry.incident_state = status::state(self.incident.issue);
            }
            self.push(entry, &alert.key);
        }
    }

    /// Gives up the alert. `is_end` is false if the incident goes on.
    fn leave(&mut self, is_end: bool, need: &Need) {
        let Some(alert) = self.pager.alert.take() else {
            return;
        };
        if table::is_unknown(&alert, self.now) {
            let waiting = self
                .record
                .deliveries
                .iter()
                .position(|it| it.is_pending() && self.is_trigger_of(it, &alert.key));
            if let Some(entry) = waiting.map(|position| self.record.deliveries.remove(position)) {
                self.skip(
                    Entry {
                        batch: None,
                        alert: None,
                        ..entry
                    },
                    need,
                    false,
                );
            }
        } else if self.wants_end() {
            let mut entry = self.entry(EventKind::Resolved, if is_end { "" } else { REPLACED });
            if is_end && !entry.is_notice {
                entry.incident_state = status::state(self.incident.issue);
            }
            self.push(entry, &alert.key);
        }
    }

    /// Makes the next failure repeat the trigger, in case somebody has resolved the alert
    /// meanwhile.
    fn expect_return(&mut self) {
        if let Some(alert) = &self.pager.alert
            && self.repeats()
            && matches!(alert.state, AlertState::Open { .. })
        {
            let repeat_at = Some(later(alert.triggered_at.unwrap_or_default(), RETURN_INTERVAL));
            self.set_state(AlertState::Open { repeat_at });
        }
    }

    /// Handles an event that has made no trigger. A webhook still gets it with its open alert,
    /// because the receiver can wait for exactly that event.
    fn pass_on(&mut self, call: Entry, need: &Need, is_copied: bool) {
        let is_news = !is_pager(&self.route.kind) && !call.is_worsening() && self.is_urgent(&call, need, is_copied);
        match self.pager.alert.clone() {
            Some(alert) if is_news && !table::is_unknown(&alert, self.now) => self.push(call, &alert.key),
            _ => self.skip(call, need, is_copied),
        }
    }

    /// Tells why an event has made no trigger. "Why" shows the entry.
    fn skip(&mut self, mut entry: Entry, need: &Need, is_copied: bool) {
        let reason = match need {
            _ if is_copied && entry.is_start() => Reason::Covered,
            _ if self.pager.alert.is_some() => return self.unsent.push(Unsent::of_entry(&entry, Reason::AlertOpen)),
            Need::End => Reason::Closed,
            Need::Acknowledged => Reason::Reacted,
            Need::Wait(reason) => reason.clone(),
            Need::Relapse | Need::Page => return,
        };
        entry.end(DeliveryState::Skipped, reason.to_string());
        self.unsent.push(Unsent::of_entry(&entry, reason));
        self.record.push(entry);
    }

    fn due_at(&self, need: &Need) -> Option<Timestamp> {
        match self.pager.alert.as_ref()?.state {
            AlertState::Open { repeat_at } if matches!(need, Need::Page | Need::Relapse) => repeat_at,
            AlertState::Refused { retry_at } => Some(retry_at),
            _ => None,
        }
    }

    fn set_triggered(&mut self, at: Timestamp) {
        let repeat_at = self.repeats().then(|| later(at, REPEAT_INTERVAL));
        if let Some(alert) = &mut self.pager.alert {
            alert.triggered_at = Some(at);
            if alert.state != AlertState::Acknowledged {
                alert.state = AlertState::Open { repeat_at };
            }
        }
    }

    fn set_state(&mut self, state: AlertState) {
        if let Some(alert) = &mut self.pager.alert {
            alert.state = state;
        }
    }

    /// A webhook may not deduplicate, and an old problem asks for nobody's attention again.
    fn repeats(&self) -> bool {
        is_pager(&self.route.kind) && !impact::is_old(self.incident.issue)
    }

    /// The rules of a webhook can leave out the end.
    fn wants_end(&self) -> bool {
        if self.pager.is_notice {
            return affected::wants_end(self.incident.issue, self.route);
        }
        is_pager(&self.route.kind) || self.record.followers.contains(&self.route.id)
    }
}
