//! Checks the promise of paging in each second of a timeline. `developers/replay.md` numbers the
//! invariants.
//!
//! The judge knows the pods, the pagers, and what people have done or can read. It never reads the
//! records of Opsdeck.

use super::{
    behavior::Behavior,
    pager::{Actor, Alert, Pagers},
    people::{Deed, Does, SNOOZE_TIME},
};
use opsdeck_api::access::Scope;
use std::collections::{BTreeMap, BTreeSet};

// All times are in seconds.
const DETECTION: i64 = 120;
const SUMMARY: i64 = 60;
const RELAPSE: i64 = 300;
const REPETITION: i64 = 900;
/// The longest pause after a failed write or request.
const RETRY: i64 = 60;
const ACKNOWLEDGEMENT: i64 = 10;
/// A workload that was healthy for this long has a new outage when it fails.
const OUTAGE_GAP: i64 = 150;
/// A pod that has crashed often counts as healthy only after this time.
const STABLE_TIME: i64 = 180;
const INCIDENT_END: i64 = OUTAGE_GAP + STABLE_TIME;
const QUIET_TIME: i64 = 20;

/// An object, and the servers that its errors name. Objects that share one have the same fault.
type Faults = BTreeSet<String>;

#[derive(Default)]
pub(super) struct Judge {
    /// A pager with the name of a namespace selects only that. Others select all.
    pagers: Vec<String>,
    workloads: BTreeMap<String, Workload>,
    answers: Vec<Answer>,
    /// By namespace, the end of its last silence.
    silences: BTreeMap<String, i64>,
    /// One entry for each thing that may open an alert.
    reasons: Vec<Faults>,
    /// The time since which a pager has not rung for a workload, although it should.
    quiet_since: BTreeMap<(String, String), i64>,
    /// The objects whose incident an admin has acknowledged, with the time.
    acknowledged: Vec<(i64, String)>,
    /// The objects whose incident only a person can close.
    reopened: BTreeSet<String>,
    /// The last time at which Opsdeck or a pager did not work.
    disturbed_at: Option<i64>,
    failed_at: i64,
    busy_at: i64,
}

#[derive(Default)]
struct Workload {
    servers: Faults,
    ready: usize,
    has_crashed: bool,
    down_since: Option<i64>,
    /// The last time at which a pod was missing, or a fault was injected.
    failed_at: Option<i64>,
    /// An earlier outage has ended, or somebody has closed its incident.
    can_relapse: bool,
}

/// A reason for which a workload that is down needs no ringing alert.
struct Answer {
    deed: Deed,
    faults: Faults,
    /// None if it counts for all pagers.
    pager: Option<String>,
    until: i64,
}

/// The state of a timeline at the end of a second.
pub(super) struct Moment<'a> {
    pub now: i64,
    /// The name, the ready pods and the replicas of each workload.
    pub pods: Vec<(String, usize, usize)>,
    pub has_unready_pod: bool,
    pub pagers: &'a Pagers,
    /// The objects of the open incidents.
    pub incidents: Vec<String>,
    pub is_disturbed: bool,
}

impl Judge {
    pub(super) fn new(pagers: Vec<String>) -> Self {
        Self {
            pagers,
            ..Self::default()
        }
    }

    pub(super) fn inject(&mut self, target: &str, behavior: &Behavior, now: i64) {
        let workload = self.workloads.entry(target.into()).or_default();
        workload.failed_at = Some(now);
        if let Behavior::Crash(crash) = behavior {
            workload.has_crashed = true;
            workload
                .servers
                .extend(crash.lines.iter().filter_map(|line| server(line)));
        }
        self.reasons.push(self.faults(target));
    }

    pub(super) fn silence(&mut self, namespace: &str, until: i64) {
        let end = self.silences.entry(namespace.into()).or_default();
        *end = until.max(*end);
        self.reasons.push(self.workloads.keys().cloned().collect());
    }

    pub(super) fn add_deed(&mut self, deed: Deed, now: i64) {
        let (faults, object) = (self.faults(&deed.object), deed.object.clone());
        self.reasons.push(faults.clone());
        self.acknowledged.retain(|(_, other)| *other != object);
        match deed.does {
            Does::Acknowledge if deed.rights == Scope::Cluster => self.acknowledged.push((now, object.clone())),
            Does::Unacknowledge => self.withdraw(&object, &[Does::Acknowledge], now),
            Does::Reopen => {
                self.withdraw(&object, &[Does::Acknowledge, Does::Snooze, Does::Resolve], now);
                self.reopened.insert(object);
            }
            Does::Resolve | Does::Delete => {
                self.reopened.remove(&object);
                let related: Vec<_> = self.related(&faults).map(|(name, _)| name.clone()).collect();
                for name in related {
                    self.workloads.entry(name).or_default().can_relapse = true;
                }
            }
            _ => {}
        }
        let until = match deed.does {
            Does::Acknowledge | Does::Resolve => i64::MAX,
            Does::Snooze => now + SNOOZE_TIME.as_secs(),
            _ => return,
        };
        self.answers.push(Answer {
            deed,
            faults,
            pager: None,
            until,
        });
    }

    /// Adds a deed with the rights of the pager.
    pub(super) fn add_deed_in_pager(&mut self, alert: &Alert, does: Does, now: i64) {
        let faults = self.faults_of(|object| alert.names(object));
        self.reasons.push(faults.clone());
        self.answers.push(Answer {
            deed: Deed {
                does,
                object: alert.key.clone(),
                rights: Scope::Cluster,
                is_critical: alert.is_critical(),
            },
            faults,
            pager: Some(alert.channel.clone()),
            until: if does == Does::Resolve {
                now + REPETITION
            } else {
                i64::MAX
            },
        });
    }

    /// Fails with the first violated invariant.
    pub(super) fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        self.observe(moment);
        self.check_pages(moment)?;
        self.check_acknowledgements(moment)?;
        self.check_triggers(moment)?;
        self.check_incidents(moment)
    }

    /// Returns whether everything has ended, and no request has followed.
    pub(super) fn is_over(&self, now: i64) -> bool {
        now - self.busy_at >= QUIET_TIME
    }

    fn observe(&mut self, moment: &Moment<'_>) {
        let now = moment.now;
        // The new pods of a bad deploy fail while the old ones keep all replicas ready.
        if moment.has_unready_pod {
            self.failed_at = now;
        }
        for (name, ready, replicas) in &moment.pods {
            let faults = self.faults(name);
            let workload = self.workloads.entry(name.clone()).or_default();
            if *ready < workload.ready {
                self.reasons.push(faults);
            }
            // A rollout that has waited for the end of a fault starts new pods.
            if std::mem::replace(&mut workload.ready, *ready) != *ready {
                self.failed_at = now;
            }
            let gap = OUTAGE_GAP + if workload.has_crashed { STABLE_TIME } else { 0 };
            workload.down_since = (*ready == 0).then(|| workload.down_since.unwrap_or(now));
            if ready < replicas {
                (workload.failed_at, self.failed_at) = (Some(now), now);
            } else if workload.failed_at.take_if(|at| now - *at >= gap).is_some() {
                workload.can_relapse = true;
            }
        }
        let mut answers = std::mem::take(&mut self.answers);
        answers.retain(|it| now < it.until && self.related(&it.faults).any(|(_, it)| it.failed_at.is_some()));
        self.answers = answers;
        if moment.is_disturbed {
            self.disturbed_at = Some(now);
        }
        let has_alert = moment.pagers.alerts.iter().any(|alert| alert.resolved.is_none());
        if has_alert || moment.is_disturbed || !moment.incidents.is_empty() {
            self.busy_at = now;
        }
        self.busy_at = self.busy_at.max(self.failed_at).max(moment.pagers.last_request_at);
    }

    fn check_pages(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        let mut quiet = BTreeMap::new();
        for name in self.down(moment.now, 0) {
            let faults = self.faults(name);
            let is_silenced = self.silences.get(namespace(name)).is_some_and(|end| moment.now < *end);
            for pager in self.pagers.iter().filter(|pager| self.selects(pager, name)) {
                let mut alerts = moment.pagers.alerts.iter().filter(|it| it.channel == *pager);
                let rings = alerts.any(|alert| alert.rings() && faults.iter().any(|it| alert.names(it)));
                let is_answered = self
                    .answers_for(name, pager)
                    .any(|it| it.is_critical || it.does != Does::Acknowledge);
                if rings || is_answered || is_silenced || moment.is_disturbed {
                    continue;
                }
                let key = (pager.clone(), name.clone());
                let since = self.quiet_since.get(&key).copied().unwrap_or(moment.now);
                let can_relapse = self.related(&faults).any(|(_, it)| it.can_relapse);
                let limit = DETECTION + SUMMARY + if can_relapse { RELAPSE } else { 0 } + self.retry_time(since);
                if moment.now - since > limit {
                    return Err(format!("invariant 1: {pager} has not rung for {name} for {limit} s"));
                }
                quiet.insert(key, since);
            }
        }
        self.quiet_since = quiet;
        Ok(())
    }

    fn check_acknowledgements(&self, moment: &Moment<'_>) -> Result<(), String> {
        let now = moment.now;
        for alert in &moment.pagers.alerts {
            let is_new = alert.acknowledged == Some((now, Actor::Opsdeck)) && self.retry_time(now) == 0;
            for name in self
                .down(now, ACKNOWLEDGEMENT)
                .filter(|name| is_new && alert.names(name))
            {
                if !self.answers_for(name, &alert.channel).any(|it| it.does != Does::Snooze) {
                    return Err(format!("invariant 2: {} is acknowledged, but {name} is not", alert.key));
                }
            }
        }
        let due = self.acknowledged.iter();
        let due = due.filter(|(at, _)| now - at == ACKNOWLEDGEMENT && self.retry_time(*at) == 0);
        for (at, object) in due.filter(|(_, object)| moment.incidents.contains(object)) {
            let is_own = |alert: &&Alert| {
                let mut triggers = alert.triggers.iter();
                triggers.all(|it| it.object() == *object && it.at < *at && !it.is_notice())
            };
            // An outage that gets worse meanwhile has another alert.
            let was_down = self.down(now, ACKNOWLEDGEMENT * 2).any(|name| name == object);
            let is_alone = self.related(&self.faults(object)).count() == 1;
            // An earlier alert belongs to an incident that has ended, and stays open for a while.
            let own = moment.pagers.alerts.iter().filter(is_own);
            let newest: BTreeMap<_, _> = own.map(|alert| (&alert.channel, alert)).collect();
            let mut alerts = newest.into_values();
            if let Some(alert) = alerts.find(|it| it.rings() && it.is_critical() && was_down && is_alone) {
                return Err(format!(
                    "invariant 2: {object} is acknowledged, but {} is not",
                    alert.key
                ));
            }
        }
        Ok(())
    }

    fn check_triggers(&self, moment: &Moment<'_>) -> Result<(), String> {
        let alerts = &moment.pagers.alerts;
        for alert in alerts {
            let (first, last) = (&alert.triggers[0], &alert.triggers[alert.triggers.len() - 1]);
            if last.at != moment.now {
                continue;
            }
            let named = self.faults_of(|object| first.names(object));
            let is_foreign = |name: &&String| last.names(name) && self.faults(name).is_disjoint(&named);
            if let Some(name) = self.workloads.keys().find(is_foreign)
                && !named.is_empty()
            {
                return Err(format!("invariant 3: {name} is added to the sent alert {}", alert.key));
            }
            let has_reason = |object: &String| {
                let faults = self.faults(object);
                let pages = alerts.iter().filter(|it| it.channel == alert.channel);
                let reasons = self.reasons.iter().filter(|it| !it.is_disjoint(&faults));
                pages.filter(|it| it.triggers[0].names(object)).count() <= reasons.count()
            };
            let mut objects = self.objects().into_iter().filter(|it| first.names(it)).peekable();
            if first.at == moment.now && objects.peek().is_some() && !objects.any(|it| has_reason(&it)) {
                return Err(format!("invariant 3: nothing has happened that explains {}", alert.key));
            }
        }
        Ok(())
    }

    fn check_incidents(&self, moment: &Moment<'_>) -> Result<(), String> {
        let now = moment.now;
        if self.retry_time(now - INCIDENT_END) > 0 {
            return Ok(());
        }
        let lasting = moment.incidents.iter().find(|object| !self.reopened.contains(*object));
        if let Some(object) = lasting
            && now - self.failed_at > INCIDENT_END
        {
            return Err(format!("invariant 4: the incident of {object} outlasts all faults"));
        }
        for name in self.down(now, DETECTION) {
            let faults = self.faults(name);
            let own = moment.incidents.iter().filter(|object| *object == name).count();
            let is_shown = moment
                .incidents
                .iter()
                .any(|object| !self.faults(object).is_disjoint(&faults));
            let was_closed = self.related(&faults).any(|(_, it)| it.can_relapse);
            if own > 1 || !(is_shown || was_closed) {
                return Err(format!("invariant 5: {name} is down, and has {own} open incidents"));
            }
        }
        Ok(())
    }

    /// An acknowledgement that is on its way to the pager still arrives.
    fn withdraw(&mut self, object: &str, deeds: &[Does], now: i64) {
        for answer in &mut self.answers {
            if answer.deed.object == object && deeds.contains(&answer.deed.does) {
                answer.until = answer.until.min(now + ACKNOWLEDGEMENT);
            }
        }
    }

    fn answers_for<'a>(&'a self, name: &'a str, pager: &'a str) -> impl Iterator<Item = &'a Deed> {
        let faults = self.faults(name);
        let answers = self.answers.iter().filter(move |answer| {
            answer.deed.rights.contains(namespace(name))
                && answer.pager.as_ref().is_none_or(|only| only == pager)
                && !answer.faults.is_disjoint(&faults)
        });
        answers.map(|answer| &answer.deed)
    }

    /// Returns the workloads that have had no ready pod for this time.
    fn down(&self, now: i64, time: i64) -> impl Iterator<Item = &String> {
        let workloads = self.workloads.iter();
        workloads.filter_map(move |(name, it)| (now - it.down_since? >= time).then_some(name))
    }

    fn selects(&self, pager: &str, workload: &str) -> bool {
        pager == namespace(workload) || self.workloads.keys().all(|name| namespace(name) != pager)
    }

    /// Returns the extra time for a wait that has begun at `since`.
    fn retry_time(&self, since: i64) -> i64 {
        if self.disturbed_at >= Some(since - RETRY) {
            RETRY
        } else {
            0
        }
    }

    fn objects(&self) -> Faults {
        self.workloads.keys().flat_map(|name| self.faults(name)).collect()
    }

    fn faults(&self, object: &str) -> Faults {
        let mut faults = self
            .workloads
            .get(object)
            .map(|it| it.servers.clone())
            .unwrap_or_default();
        faults.insert(object.into());
        faults
    }

    fn faults_of(&self, is_named: impl Fn(&str) -> bool) -> Faults {
        let named = self.objects().into_iter().filter(|object| is_named(object));
        named.flat_map(|object| self.faults(&object)).collect()
    }

    fn related<'a>(&'a self, faults: &'a Faults) -> impl Iterator<Item = (&'a String, &'a Workload)> {
        self.workloads
            .iter()
            .filter(|(name, _)| !self.faults(name).is_disjoint(faults))
    }
}

fn namespace(workload: &str) -> &str {
    workload.split_once('/').map_or("", |(namespace, _)| namespace)
}

/// Returns the object for the host in an error such as `dial tcp postgres.data.svc:5432: …`.
fn server(line: &str) -> Option<String> {
    let (host, _) = line.split_once("dial tcp ")?.1.split_once(':')?;
    Some(match host.split('.').collect::<Vec<_>>()[..] {
        [name, namespace, "svc", ..] => format!("{namespace}/{name}"),
        _ => host.to_owned(),
    })
}
