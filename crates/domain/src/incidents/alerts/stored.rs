//! The alerts of an incident, which are stored in its Issue.

use super::{
    Outcome,
    alert::Alert,
    id::{AlertId, joined},
    subject::{self, CLUSTER_KINDS, NO_OBJECT},
};
use crate::{
    access::visibility::Visibility,
    masking::Credentials,
    storage::stored::{MAX_ANNOTATIONS_BYTES, RecordKind, keys},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, alert::IncidentAlert, phrase};
use opsdeck_resources::{Issue, IssueState, ResourceRef, Typed as _, moment};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeSet, VecDeque};

pub(crate) const RECORD: RecordKind<AlertRecord> = RecordKind::new(keys::ALERTS, 1, keys::ALERTS_BYTES);
/// An Issue with less room for annotations takes no new alerts.
const MIN_FREE_BYTES: usize = 8 * 1024;

/// These ids need 110 KB.
pub const MAX_TRACKED: usize = 10_000;
/// These ids are stored twice.
const MAX_FROM_INSTANCE: usize = 1000;
/// These ids are stored twice, too. Further alerts cannot be outweighed.
const MAX_ABOUT_STATE: usize = 500;
const MAX_DETAILS: usize = 10;
/// No further details are added above this size.
const MAX_DETAILS_BYTES: usize = 12_000;
/// Alerts count as ended after this time without news. Alertmanager repeats them every 4 hours by
/// default, and kube-prometheus every 12 hours.
pub const EXPIRY: SignedDuration = SignedDuration::from_hours(48);
/// A repeat is written only if the last write is older than this.
const REFRESH_INTERVAL: SignedDuration = SignedDuration::from_hours(12);
/// While a fix runs, the news that an alert still fires is written this often.
const CONFIRM_INTERVAL: SignedDuration = SignedDuration::from_mins(1);

/// The state of all alerts of an incident.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct AlertState {
    /// Start of the first alert.
    pub started_at: Timestamp,
    /// End of the last alert that is as severe as the incident. None while such an alert fires.
    pub ended_at: Option<Timestamp>,
    /// The last time during a fix at which a sender has said that such an alert fires.
    pub confirmed_at: Option<Timestamp>,
}

/// The content of [`keys::ALERTS`].
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct AlertRecord {
    started_at: Option<Timestamp>,
    /// The latest end of an alert that is as severe as the incident.
    last_end: Option<Timestamp>,
    /// The time at which the last end of any alert has arrived.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end_received_at: Option<Timestamp>,
    pub received_at: Timestamp,
    /// See [`AlertState::confirmed_at`].
    #[serde(skip_serializing_if = "Option::is_none")]
    confirmed_at: Option<Timestamp>,
    /// The last alerts have ended by [`EXPIRY`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub expired: bool,
    count: usize,
    #[serde(with = "joined")]
    pub(crate) firing: BTreeSet<AlertId>,
    /// The firing alerts of a ChatCLI Instance, which Opsdeck must end itself.
    #[serde(with = "joined", skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) from_instance: BTreeSet<AlertId>,
    /// The firing alerts of Anomalies, which end together.
    #[serde(with = "joined", skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) from_anomalies: BTreeSet<AlertId>,
    /// The time at which the last Anomaly has arrived.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) anomaly_at: Option<Timestamp>,
    /// The firing alerts that the diagnosis can outweigh.
    #[serde(with = "joined", skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) about_state: BTreeSet<AlertId>,
    /// Oldest first.
    #[serde(with = "joined")]
    pub(crate) ended: VecDeque<AlertId>,
    details: Vec<Details>,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
struct Details {
    id: AlertId,
    #[serde(flatten)]
    alert: IncidentAlert,
}

/// Returns None for an incident without alerts.
pub fn state(issue: &Issue) -> Option<AlertState> {
    let record = AlertRecord::of(issue)?;
    Some(AlertState {
        started_at: record.started_at(),
        ended_at: record.ended_at(issue),
        confirmed_at: record.confirmed_at,
    })
}

/// Returns when the firing alerts end, unless their sender repeats one.
pub fn expires_at(issue: &Issue) -> Option<Timestamp> {
    AlertRecord::of(issue)?.expires_at()
}

/// Returns the alerts whose details are stored, the firing ones first.
pub fn alerts(issue: &Issue) -> Vec<IncidentAlert> {
    let details = AlertRecord::of(issue).into_iter().flat_map(|record| record.details);
    let mut alerts: Vec<_> = details.map(|details| details.alert).collect();
    alerts.sort_by_key(|alert| alert.ends_at.is_some());
    alerts
}

/// Returns the number of all alerts, with and without details.
pub fn count(issue: &Issue) -> usize {
    AlertRecord::of(issue).map_or(0, |record| record.count)
}

/// Returns whether a new alert can be stored in an incident. Otherwise it opens another one, so
/// that a full Issue or an unreadable record hides no alert.
pub(crate) fn has_room(issue: &Issue) -> bool {
    let annotations = issue.meta().annotations.iter().flatten();
    let used: usize = annotations.map(|(key, value)| key.len() + value.len()).sum();
    used + MIN_FREE_BYTES <= MAX_ANNOTATIONS_BYTES && RECORD.read(issue).is_ok()
}

/// Returns whether an incident and an alert are about the same namespace. The author of an Issue
/// can list the fingerprint of any alert in it.
pub(crate) fn may_have(issue: &Issue, alert: &Alert) -> bool {
    let (own, subject) = (&issue.spec.resource, &alert.subject.resource);
    // The labels have no namespace, and the objects of the cluster are not read yet.
    let is_unplaced_workload = subject.namespace.is_empty() && !CLUSTER_KINDS.contains(&subject.kind.as_str());
    // An address names no node once the node is gone. Only an admin can write the Issue of a node.
    let is_unplaced_node = own.kind == "Node" && subject.kind == NO_OBJECT;
    Visibility::of_resource(own) == Visibility::of_resource(subject)
        || (is_unplaced_workload && own.name == subject.name)
        || is_unplaced_node
        || alert.destination.as_ref() == Some(&own.namespace)
}

pub(crate) fn has_running_fix(issue: &Issue) -> bool {
    (issue.status.as_ref()).is_some_and(|status| status.state == IssueState::Remediating)
}

/// Severities are ordered from critical to low.
pub(crate) fn is_as_severe(id: AlertId, issue: &Issue) -> bool {
    id.severity() <= crate::incidents::record::correction::found_severity(issue)
}

impl AlertRecord {
    pub(crate) fn of(issue: &Issue) -> Option<Self> {
        RECORD.read(issue).ok().flatten()
    }

    /// Drops details until the record fits. `issue` is None for a new incident.
    pub(crate) fn into_annotations(mut self, issue: Option<&Issue>) -> Option<Value> {
        let previous = issue.and_then(|issue| issue.annotation(keys::ALERTS));
        loop {
            match RECORD.encode(previous, &self) {
                Ok(text) => return Some(json!({ keys::ALERTS: text })),
                Err(_) => drop(self.details.pop()?),
            }
        }
    }

    pub(crate) fn started_at(&self) -> Timestamp {
        self.started_at.unwrap_or(self.received_at)
    }

    /// Skips less severe alerts, so that a chronic warning keeps no critical incident open.
    pub(crate) fn ended_at(&self, issue: &Issue) -> Option<Timestamp> {
        let fires = self.firing.iter().any(|id| is_as_severe(*id, issue));
        (!fires).then(|| self.last_end.unwrap_or(self.started_at()))
    }

    /// Returns None if no alert fires.
    pub(crate) fn expires_at(&self) -> Option<Timestamp> {
        let at = self.received_at.checked_add(EXPIRY).ok();
        at.filter(|_| !self.firing.is_empty())
    }

    /// Notes the repeat of a firing alert, and returns whether the record must be written.
    pub(crate) fn refresh(&mut self, alert: &Alert, issue: &Issue, now: Timestamp) -> bool {
        if alert.anomaly.is_some() && alert.starts_at > self.anomaly_at {
            self.anomaly_at = Some(now);
            self.confirm(alert.id, issue, now);
            return true;
        }
        // An Anomaly that is read again says nothing about the present.
        let is_confirmed = alert.anomaly.is_none() && self.confirm(alert.id, issue, now);
        is_confirmed || now.duration_since(self.received_at) >= REFRESH_INTERVAL
    }

    /// Notes for the proof of a running fix that an alert still fires, and returns whether the
    /// record must be written.
    pub(crate) fn confirm(&mut self, id: AlertId, issue: &Issue, now: Timestamp) -> bool {
        let is_recent = (self.confirmed_at).is_some_and(|at| now.duration_since(at) < CONFIRM_INTERVAL);
        if is_recent || !has_running_fix(issue) || !is_as_severe(id, issue) {
            return false;
        }
        self.confirmed_at = Some(now);
        true
    }

    /// Returns the id under which the alert fires. Its start can differ, for example after a
    /// restart of Prometheus.
    pub(crate) fn firing_id(&self, alert: &Alert) -> Option<AlertId> {
        self.firing.range(alert.id.with_any_start()).next().copied()
    }

    pub(crate) fn has_fired_before(&self, alert: &Alert) -> bool {
        self.ended.iter().any(|id| id.fingerprint() == alert.id.fingerprint())
    }

    /// Returns the first start of the firing alerts whose details are stored.
    pub(crate) fn firing_since(&self) -> Option<Timestamp> {
        let firing = self.details.iter().filter(|details| details.alert.ends_at.is_none());
        firing
            .filter_map(|details| moment::parse(&details.alert.starts_at))
            .min()
    }

    /// Returns whether a resolved alert ended before the start that is stored for it.
    pub(crate) fn has_started_after(&self, alert: &Alert) -> bool {
        let start = self.details_position(alert).map(|at| &self.details[at].alert.starts_at);
        let start = start.and_then(|start| moment::parse(start));
        start.zip(alert.ends_at).is_some_and(|(start, end)| end < start)
    }

    pub(crate) fn fire(&mut self, alert: &Alert, known: &Credentials, now: Timestamp) -> Outcome {
        if self.firing_id(alert).is_some() {
            return Outcome::Repeated;
        }
        if self.firing.len() >= MAX_TRACKED || (alert.is_from_instance && self.from_instance.len() >= MAX_FROM_INSTANCE)
        {
            return Outcome::Untracked;
        }
        self.firing.insert(alert.id);
        self.from_instance.extend(alert.is_from_instance.then_some(alert.id));
        if alert.anomaly.is_some() {
            self.from_anomalies.insert(alert.id);
            self.anomaly_at = Some(now);
        }
        if alert.is_about_state && self.about_state.len() < MAX_ABOUT_STATE {
            self.about_state.insert(alert.id);
        }
        self.forget_oldest_ends();
        self.expired = false;
        let start = alert.starts_at.unwrap_or(now);
        self.started_at = Some(self.started_at.map_or(start, |first| first.min(start)));
        self.add_details(alert, known, now);
        Outcome::Joined
    }

    /// Ends an alert that fires under `id`.
    pub(crate) fn end(&mut self, id: AlertId, alert: &Alert, issue: &Issue, now: Timestamp) {
        self.end_received_at = Some(now);
        self.firing.remove(&id);
        self.from_instance.remove(&id);
        self.from_anomalies.remove(&id);
        self.about_state.remove(&id);
        self.ended.push_back(id);
        if alert.id != id {
            self.ended.push_back(alert.id);
        }
        self.forget_oldest_ends();
        let end = alert.ends_at.unwrap_or(now).max(self.started_at());
        if is_as_severe(id, issue) {
            self.last_end = self.last_end.max(Some(end));
        }
        if let Some(at) = self.details_position(alert) {
            self.details[at].alert.ends_at = Some(moment::format(end));
        }
    }

    /// Returns the annotations in which alerts have ended without a message from their sender, or
    /// None without such alerts. `reason` is a sentence for their summaries.
    pub(crate) fn with_ends(mut self, ids: Vec<AlertId>, reason: &str, issue: &Issue, now: Timestamp) -> Option<Value> {
        if ids.is_empty() {
            return None;
        }
        for id in ids {
            let end = Alert::end_of(id, issue.spec.resource.clone(), now);
            self.end(id, &end, issue, now);
            if let Some(at) = self.details_position(&end) {
                let summary = &mut self.details[at].alert.summary;
                *summary = format!("{summary}\n{reason}").trim_start().to_owned();
            }
        }
        self.into_annotations(Some(issue))
    }

    /// Returns the firing alerts about the state of a Job, each with its Job.
    pub(crate) fn job_alerts(&self) -> impl Iterator<Item = (AlertId, ResourceRef)> {
        let firing = (self.details.iter()).filter(|details| self.about_state.contains(&details.id));
        firing.filter_map(|details| Some((details.id, subject::job(&details.alert.labels)?)))
    }

    /// Ends all alerts. They are not remembered as ended, so a repeat fires again.
    pub(crate) fn expire(&mut self, now: Timestamp) {
        self.firing.clear();
        self.from_instance.clear();
        self.from_anomalies.clear();
        self.about_state.clear();
        self.last_end = Some(now);
        self.expired = true;
        for details in &mut self.details {
            details.alert.ends_at.get_or_insert_with(|| moment::format(now));
        }
    }

    fn forget_oldest_ends(&mut self) {
        let excess = (self.firing.len() + self.ended.len()).saturating_sub(MAX_TRACKED);
        self.ended.drain(..excess.min(self.ended.len()));
    }

    fn details_position(&self, alert: &Alert) -> Option<usize> {
        let mut ids = self.details.iter().map(|details| details.id);
        ids.position(|id| id.fingerprint() == alert.id.fingerprint())
    }

    /// Stores the details if there is room. Those of an ended alert make room.
    fn add_details(&mut self, alert: &Alert, known: &Credentials, now: Timestamp) {
        match self.details_position(alert) {
            Some(earlier) => drop(self.details.remove(earlier)),
            None => self.count += 1,
        }
        while self.details.len() >= MAX_DETAILS || self.details_bytes() > MAX_DETAILS_BYTES {
            match self.details.iter().position(|details| details.alert.ends_at.is_some()) {
                Some(ended) => drop(self.details.remove(ended)),
                None => return,
            }
        }
        self.details.push(Details {
            id: alert.id,
            alert: alert.details(known, now),
        });
    }

    fn details_bytes(&self) -> usize {
        let texts = self.details.iter().flat_map(|Details { alert, .. }| {
            let labels = alert.labels.iter().flat_map(|(name, value)| [name, value]);
            let links = alert.url.iter().chain(&alert.runbook_url).chain(&alert.dashboard_url);
            labels.chain(links).chain([&alert.name, &alert.summary])
        });
        texts.map(String::len).sum()
    }
}

/// Returns whether an alert that is as severe as the incident has not ended.
pub fn is_firing(issue: &Issue) -> bool {
    state(issue).is_some_and(|state| state.ended_at.is_none())
}

/// Tells what is wrong, in the words of the first alert.
pub fn text(issue: &Issue) -> Phrase {
    match alerts(issue).first() {
        Some(alert) if alert.summary.is_empty() => phrase!("Alert {}.", alert.name),
        Some(alert) => phrase!("Alert {}: {}", alert.name, alert.summary),
        None => Phrase::default(),
    }
}
