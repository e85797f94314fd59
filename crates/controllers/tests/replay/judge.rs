//! Checks the promise of paging in each second of a timeline. `developers/replay.md` numbers the
//! invariants.
//!
//! The judge knows the pods, the policies, the pagers, and what people have done or can read. It
//! never reads the records of Opsdeck.

mod escalations;
mod policies;
mod workloads;

use self::{
    policies::Policies,
    workloads::{Faults, MAX_OUTAGE_GAP, STABLE_TIME, Workloads, namespace},
};
use super::{
    behavior::Behavior,
    cluster::Pods,
    pager::{Actor, Alert, Pagers},
    people::{Deed, Does, Reach, SNOOZE_TIME},
};
use opsdeck_api::access::Scope;
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};

// All times are in seconds.
const DETECTION: i64 = 120;
const SUMMARY: i64 = 60;
const RELAPSE: i64 = 300;
const REPETITION: i64 = 900;
/// The longest pause after a failed write or request.
const RETRY: i64 = 60;
const ACKNOWLEDGEMENT: i64 = 10;
const INCIDENT_END: i64 = MAX_OUTAGE_GAP + STABLE_TIME;
const QUIET_TIME: i64 = 20;

#[derive(Default)]
pub(super) struct Judge {
    /// The channels that must keep the promise.
    pagers: Vec<String>,
    policies: Policies,
    workloads: Workloads,
    answers: Vec<Answer>,
    /// By namespace, the end of its last silence.
    silences: BTreeMap<String, i64>,
    reasons: Vec<Reason>,
    /// By pager and workload, the waits for a page that is due.
    waits: BTreeMap<(String, String), Wait>,
    /// The time since which a workload that is down has lacked an incident.
    hidden_since: BTreeMap<String, i64>,
    /// By the object and the start of an outage, the time since which its escalation has run.
    unattended_since: BTreeMap<(String, i64), i64>,
    /// By the position of an alert, the workloads that had only a bug of their own at its start.
    own_bugs: BTreeMap<usize, BTreeSet<String>>,
    /// The objects whose incident an admin has acknowledged, with the time.
    acknowledged: Vec<(i64, String)>,
    /// The objects whose incident only a person can close.
    reopened: BTreeSet<String>,
    /// The last time at which Opsdeck or a pager did not work.
    disturbed_at: Option<i64>,
    busy_at: i64,
}

/// Something that may open one alert at each pager.
struct Reason {
    faults: Faults,
    /// None if it counts for all pagers.
    pager: Option<String>,
}

/// A reason for which a workload that is down needs no ringing alert.
struct Answer {
    deed: Deed,
    faults: Faults,
    /// None if it counts for all pagers.
    pager: Option<String>,
    /// The namespaces that were failing when a person closed the incident. None for other deeds.
    closed_for: Option<BTreeSet<String>>,
    at: i64,
    until: i64,
}

#[derive(Clone, Copy)]
struct Wait {
    since: i64,
    /// The start of a relapse for which the pager has held an earlier alert.
    relapse_at: Option<i64>,
}

/// The state of a timeline at the end of a second.
pub(super) struct Moment<'a> {
    pub now: i64,
    pub pods: Vec<Pods>,
    pub pagers: &'a Pagers,
    pub incidents: Vec<Incident>,
    /// The objects with an approved fix that has not ended.
    pub under_repair: Vec<String>,
    pub is_disturbed: bool,
}

/// An open incident, as people see it.
pub(super) struct Incident {
    pub object: String,
    pub opened_at: i64,
    pub is_critical: bool,
}

impl Judge {
    pub(super) fn new(pagers: Vec<String>) -> Self {
        Self {
            pagers,
            ..Self::default()
        }
    }

    pub(super) fn apply_policy(&mut self, object: &Value) {
        self.policies.apply(object);
    }

    pub(super) fn inject(&mut self, target: &str, behavior: &Behavior, now: i64) {
        // The faults of `start` last until the first second.
        if self.workloads.entry(target).inject(behavior, now.max(0)) {
            self.add_reason(self.workloads.faults(target), None);
        }
    }

    pub(super) fn silence(&mut self, silenced: &str, until: i64) {
        let end = self.silences.entry(silenced.into()).or_default();
        *end = until.max(*end);
        self.add_reason(self.workloads.faults_of(|it| namespace(it) == silenced), None);
    }

    pub(super) fn add_deed(&mut self, deed: Deed, now: i64) {
        let (faults, object) = (self.workloads.faults(&deed.object), deed.object.clone());
        // An approved fix can fail, and a snooze ends.
        if !matches!(deed.does, Does::Acknowledge | Does::Reject | Does::Comment) {
            self.add_reason(faults.clone(), None);
        }
        match deed.does {
            Does::Acknowledge => self.add_team_answer(&deed, &faults, now),
            Does::Unacknowledge => self.withdraw_team_answers(&deed, now),
            _ => {}
        }
        if deed.reach == Reach::Team {
            return;
        }
        self.acknowledged.retain(|(_, other)| *other != object);
        match deed.does {
            Does::Acknowledge if deed.rights == Scope::Cluster => self.acknowledged.push((now, object)),
            Does::Unacknowledge => self.withdraw(&object, &[Does::Acknowledge], now),
            Does::Reopen => {
                self.withdraw(&object, &[Does::Acknowledge, Does::Snooze, Does::Resolve], now);
                self.reopened.insert(object);
            }
            Does::Resolve | Does::Delete => {
                self.reopened.remove(&object);
            }
            _ => {}
        }
        let until = match deed.does {
            Does::Acknowledge | Does::Resolve => i64::MAX,
            Does::Snooze => now + SNOOZE_TIME.as_secs(),
            _ => return,
        };
        let failing = self.workloads.related(&faults).filter(|(_, it)| it.is_in_outage(now));
        let failing = BTreeSet::from_iter(failing.map(|(name, _)| namespace(name).to_owned()));
        self.answers.push(Answer {
            closed_for: (deed.does == Does::Resolve).then_some(failing),
            deed,
            faults,
            pager: None,
            at: now,
            until,
        });
    }

    /// Adds a deed with the rights of the pager.
    pub(super) fn add_deed_in_pager(&mut self, alert: &Alert, does: Does, now: i64) {
        let faults = self.workloads.faults_of(|object| alert.names(object));
        let mut until = i64::MAX;
        if does == Does::Resolve {
            until = now + REPETITION;
            self.add_reason(faults.clone(), Some(alert.channel.clone()));
        }
        self.answers.push(Answer {
            deed: Deed {
                does,
                object: alert.key.clone(),
                rights: Scope::Cluster,
                reach: Reach::Operated,
                is_critical: alert.is_critical(),
            },
            faults,
            pager: Some(alert.channel.clone()),
            closed_for: None,
            at: now,
            until,
        });
    }

    /// Fails with the first violated invariant.
    pub(super) fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        self.observe(moment);
        self.check_pages(moment)?;
        self.check_escalations(moment)?;
        self.check_acknowledgements(moment)?;
        self.check_triggers(moment)?;
        self.check_ends(moment)?;
        self.check_incidents(moment)
    }

    /// Returns whether everything has ended, and no request has followed.
    pub(super) fn is_over(&self, now: i64) -> bool {
        now - self.busy_at >= QUIET_TIME
    }

    fn observe(&mut self, moment: &Moment<'_>) {
        let now = moment.now;
        for pods in &moment.pods {
            let (is_shown, workload) = (self.is_shown(&pods.name, moment), self.workloads.entry(&pods.name));
            workload.shown_seconds += i64::from(is_shown);
            let is_worse = workload.observe(pods, now);
            self.busy_at = self.busy_at.max(workload.unsettled_at);
            if is_worse {
                self.add_reason(self.workloads.faults(&pods.name), None);
            }
        }
        let mut answers = mem::take(&mut self.answers);
        answers.retain(|it| now < it.until && self.workloads.related(&it.faults).any(|(_, it)| it.is_in_outage(now)));
        self.answers = answers;
        if moment.is_disturbed {
            self.disturbed_at = Some(now);
            // The time of a relapse starts when Opsdeck can store it.
            let returns = self.workloads.iter_mut().filter_map(|it| it.returned_at.as_mut());
            returns
                .filter(|at| now - **at <= DETECTION + RETRY)
                .for_each(|at| *at = now);
        }
        let has_alert = moment.pagers.alerts.iter().any(|alert| alert.resolved.is_none());
        if has_alert || moment.is_disturbed || !moment.incidents.is_empty() {
            self.busy_at = now;
        }
        self.busy_at = self.busy_at.max(moment.pagers.last_request_at);
    }

    fn check_pages(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let (now, mut waits) = (moment.now, BTreeMap::new());
        for name in self.workloads.down(now, 0) {
            let faults = self.workloads.faults(name);
            for pager in &self.pagers {
                let mut alerts = moment.pagers.of(pager).filter(|alert| alert.names_any(&faults));
                let news_at = self.news_at(name, pager, moment);
                let counts = |answer: &Answer| answer.deed.is_critical && Some(answer.at) >= news_at;
                if moment.is_disturbed
                    || self.is_silenced(name, now)
                    || !self.policies.selects(pager, namespace(name))
                    || self.answers_at(name, pager).any(counts)
                    || alerts.clone().any(Alert::rings)
                {
                    continue;
                }
                let key = (pager.clone(), name.clone());
                let mut wait = self.waits.get(&key).copied().unwrap_or(Wait {
                    since: now,
                    relapse_at: None,
                });
                let related = self.workloads.related(&faults);
                let returned_at = related.filter_map(|(_, it)| it.returned_at).max();
                if alerts.any(|it| it.is_held && it.is_critical() && Some(it.opened_at()) < returned_at) {
                    wait.relapse_at = returned_at;
                }
                let start = wait.relapse_at.map_or(wait.since, |at| wait.since.max(at + RELAPSE));
                if now - start > DETECTION + SUMMARY + self.retry_time(wait.relapse_at.unwrap_or(now).min(wait.since)) {
                    let time = now - wait.since;
                    return Err(format!("invariant 1: {pager} has not rung for {name} for {time} s"));
                }
                waits.insert(key, wait);
            }
        }
        self.waits = waits;
        Ok(())
    }

    fn check_acknowledgements(&self, moment: &Moment<'_>) -> Result<(), String> {
        let now = moment.now;
        let is_new = |alert: &&Alert| alert.acknowledged == Some((now, Actor::Opsdeck)) && self.retry_time(now) == 0;
        for alert in moment.pagers.alerts.iter().filter(is_new) {
            let counts = |deed: &Deed| deed.does != Does::Snooze && (deed.is_critical || !alert.is_critical());
            for name in self.workloads.down(now, ACKNOWLEDGEMENT) {
                // An affected team may stop its own escalation at a pager that lacks the cause.
                let at_pager = || moment.pagers.alerts.iter().filter(|it| it.channel == alert.channel);
                let of_team = self.answers_about(name).map(|it| &it.deed).filter(|deed| {
                    deed.rights.contains(namespace(name)) && !at_pager().any(|it| it.names(&deed.object))
                });
                let of_team = of_team.filter(|deed| deed.reach == Reach::Team);
                let answers = self.answers_at(name, &alert.channel).map(|it| &it.deed);
                if alert.names(name) && !answers.chain(of_team).any(counts) {
                    return Err(format!("invariant 2: {} is acknowledged, but {name} is not", alert.key));
                }
            }
        }
        let due = self.acknowledged.iter();
        for (at, object) in due.filter(|(at, _)| now - at == ACKNOWLEDGEMENT && self.retry_time(*at) == 0) {
            let Some(incident) = moment.incidents.iter().find(|it| it.object == *object) else {
                continue;
            };
            // An outage that gets worse meanwhile has another alert.
            let was_down = self.workloads.down(now, ACKNOWLEDGEMENT * 2).any(|name| name == object);
            if !was_down || self.workloads.related(&self.workloads.faults(object)).count() > 1 {
                continue;
            }
            let is_own = |alert: &&Alert| {
                let mut triggers = alert.triggers.iter();
                triggers.all(|it| it.object() == *object && it.at < *at && !it.is_notice())
            };
            // An alert from before this outage can belong to an incident that has ended, and stays
            // open for a while. It is that of a relapse only if no later one exists.
            let own = moment.pagers.alerts.iter().filter(is_own);
            let newest: BTreeMap<_, _> = own.clone().map(|alert| (&alert.channel, alert)).collect();
            let present = own.filter(|alert| alert.opened_at() >= incident.opened_at);
            let mut alerts = newest.into_values().chain(present);
            if let Some(Alert { key, .. }) = alerts.find(|it| it.rings() && it.is_critical()) {
                return Err(format!("invariant 2: {object} is acknowledged, but {key} is not"));
            }
        }
        Ok(())
    }

    fn check_triggers(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        for (position, alert) in moment.pagers.alerts.iter().enumerate() {
            let (first, last) = (&alert.triggers[0], &alert.triggers[alert.triggers.len() - 1]);
            if last.at != moment.now {
                continue;
            }
            let objects = Vec::from_iter(self.workloads.objects().into_iter().filter(|it| first.names(it)));
            if objects.is_empty() {
                continue;
            }
            if first.at == moment.now {
                if !objects.iter().any(|it| self.has_reason(it, &alert.channel, moment)) {
                    return Err(format!("invariant 3: nothing has happened that explains {}", alert.key));
                }
                let buggy = self.workloads.iter().filter(|(_, it)| it.has_own_bug());
                self.own_bugs
                    .insert(position, buggy.map(|(name, _)| name.clone()).collect());
            }
            // A workload with a bug loses its database later. Its alert is still about the bug.
            let own_bugs = self.own_bugs.get(&position);
            let mut named = Faults::from_iter(objects.iter().cloned());
            for object in objects
                .iter()
                .filter(|it| own_bugs.is_none_or(|all| !all.contains(*it)))
            {
                named.extend(self.workloads.faults(object));
            }
            let mut added = self.workloads.iter().filter(|(name, _)| last.names(name));
            if let Some((name, _)) = added.find(|(name, _)| self.workloads.faults(name).is_disjoint(&named)) {
                return Err(format!("invariant 3: {name} is added to the sent alert {}", alert.key));
            }
        }
        Ok(())
    }

    /// Returns whether enough has happened to explain all alerts of an object at a pager.
    fn has_reason(&self, object: &str, pager: &str, moment: &Moment<'_>) -> bool {
        let faults = self.workloads.faults(object);
        let counts = |it: &&Reason| !it.faults.is_disjoint(&faults) && it.pager.as_ref().is_none_or(|it| it == pager);
        let reasons = self.reasons.iter().filter(counts).count();
        let seconds = self.workloads.related(&faults).map(|(_, it)| it.shown_seconds).max();
        let further = self.policies.further_alerts(pager, reasons, seconds.unwrap_or(0));
        let alerts = moment.pagers.of(pager).filter(|it| it.triggers[0].names(object));
        alerts.count() <= reasons + further
    }

    fn check_ends(&self, moment: &Moment<'_>) -> Result<(), String> {
        let now = moment.now;
        if self.retry_time(now - INCIDENT_END) > 0 {
            return Ok(());
        }
        for Incident { object, .. } in &moment.incidents {
            let faults = self.workloads.faults(object);
            let own = self.workloads.related(&faults).map(|(_, it)| it.settles_at()).max();
            // The judge does not know the workloads of a node or of a shared change.
            let settles_at = own.or_else(|| self.workloads.iter().map(|(_, it)| it.settles_at()).max());
            if now - settles_at.unwrap_or(0) > INCIDENT_END && !self.reopened.contains(object) {
                return Err(format!("invariant 4: the incident of {object} outlasts its faults"));
            }
        }
        Ok(())
    }

    fn check_incidents(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let (now, mut hidden) = (moment.now, BTreeMap::new());
        for name in self.workloads.down(now, DETECTION) {
            let own = moment.incidents.iter().filter(|it| it.object == *name).count();
            if own > 1 && self.retry_time(now - INCIDENT_END) == 0 {
                return Err(format!("invariant 5: {name} has {own} open incidents"));
            }
        }
        for name in self.workloads.down(now, 0) {
            let mut answers = self.answers_for(name);
            let is_closed = answers.any(|it| it.closed_for.is_some() && it.deed.is_critical);
            if moment.is_disturbed || is_closed || self.is_shown(name, moment) {
                continue;
            }
            let since = self.hidden_since.get(name).copied().unwrap_or(now);
            if now - since > DETECTION + self.retry_time(since) {
                return Err(format!("invariant 5: {name} is down, and no open incident shows it"));
            }
            hidden.insert(name.clone(), since);
        }
        self.hidden_since = hidden;
        Ok(())
    }

    fn add_reason(&mut self, faults: Faults, pager: Option<String>) {
        self.reasons.push(Reason { faults, pager });
    }

    /// An acknowledgement that is on its way to the pager still arrives.
    fn withdraw(&mut self, object: &str, deeds: &[Does], now: i64) {
        for answer in &mut self.answers {
            if answer.deed.object == object && answer.deed.reach != Reach::Team && deeds.contains(&answer.deed.does) {
                answer.until = answer.until.min(now + ACKNOWLEDGEMENT);
            }
        }
    }

    /// An operator of an affected namespace answers for its own pager. The owner of the incident
    /// cannot withdraw that, so it is an answer of its own.
    fn add_team_answer(&mut self, deed: &Deed, faults: &Faults, now: i64) {
        self.answers.push(Answer {
            deed: Deed {
                object: deed.object.clone(),
                rights: deed.rights.clone(),
                reach: Reach::Team,
                ..*deed
            },
            faults: faults.clone(),
            pager: None,
            closed_for: None,
            at: now,
            until: i64::MAX,
        });
    }

    fn withdraw_team_answers(&mut self, deed: &Deed, now: i64) {
        for answer in &mut self.answers {
            let is_own = deed.rights == Scope::Cluster || deed.rights == answer.deed.rights;
            if is_own && answer.deed.reach == Reach::Team && answer.deed.object == deed.object {
                answer.until = answer.until.min(now + ACKNOWLEDGEMENT);
            }
        }
    }

    /// Returns all answers to the fault of a workload, whatever their rights are.
    fn answers_about<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Answer> {
        let (faults, namespace) = (self.workloads.faults(name), namespace(name));
        self.answers.iter().filter(move |answer| {
            answer.closed_for.as_ref().is_none_or(|all| all.contains(namespace)) && !answer.faults.is_disjoint(&faults)
        })
    }

    /// Returns the answers that count for the incident of a workload, and for the shared pagers.
    fn answers_for<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Answer> {
        self.answers_about(name)
            .filter(move |Answer { deed, .. }| match deed.reach {
                Reach::Team => false,
                Reach::Commented if self.workloads.faults(name).contains(&deed.object) => true,
                Reach::Operated | Reach::Commented => deed.rights.contains(namespace(name)),
            })
    }

    fn answers_at<'a>(&'a self, name: &'a str, pager: &'a str) -> impl Iterator<Item = &'a Answer> {
        let is_of_team = self.policies.team_of(pager).is_some();
        let has_rights = move |answer: &&Answer| answer.deed.rights.contains(namespace(name));
        // Once its owner has closed the incident, a shared pager can have a notice too.
        let has_notice = is_of_team || self.answers.iter().any(|it| it.closed_for.is_some());
        let is_of_victim = move |it: &&Answer| it.deed.reach == Reach::Team && it.deed.object != name && has_notice;
        let of_teams = self.answers_about(name).filter(is_of_victim).filter(has_rights);
        let others = self.answers_for(name).filter(move |it| !is_of_team || has_rights(it));
        let answers = others.chain(of_teams);
        answers.filter(move |answer| answer.pager.as_ref().is_none_or(|only| only == pager))
    }

    /// Returns the start of a failure that earlier answers do not cover: another error of the
    /// workload, or for a team's own pager its failure after a recovery.
    fn news_at(&self, name: &str, pager: &str, moment: &Moment<'_>) -> Option<i64> {
        let team = self.policies.team_of(pager);
        let returned_at = team.and_then(|team| self.workloads.returned_at(team, moment.now));
        // The outage of the clients goes on, whatever their server logs. A fix has its own pages.
        if self.workloads.has_clients(name) || moment.under_repair.iter().any(|it| it == name) {
            return returned_at;
        }
        returned_at.max(self.workloads.get(name)?.other_fault_at)
    }

    fn is_shown(&self, name: &str, moment: &Moment<'_>) -> bool {
        let (faults, mut incidents) = (self.workloads.faults(name), moment.incidents.iter());
        incidents.any(|it| !self.workloads.faults(&it.object).is_disjoint(&faults))
    }

    fn is_silenced(&self, name: &str, now: i64) -> bool {
        self.silences.get(namespace(name)).is_some_and(|end| now < *end)
    }

    /// Returns the extra time for a wait that has begun at `since`.
    fn retry_time(&self, since: i64) -> i64 {
        if self.disturbed_at >= Some(since - RETRY) {
            RETRY
        } else {
            0
        }
    }
}
