//! Turns received alerts into at most one write for each incident.
//!
//! Every write is conditional, and planning the same alerts again after it gives no further write.

use super::lifecycle;
use crate::{
    access::visibility::Visibility,
    incidents::{
        alerts::{
            Outcome,
            alert::Alert,
            index::AlertIndex,
            stored::{AlertRecord, has_room, is_as_severe, may_have},
            subject::NO_OBJECT,
        },
        evidence::signals::risk_score,
        lifecycle::{REOPEN_TIME, imported, manifest::issue_name},
        record::{
            annotations::Edit,
            correction,
            origin::{self, ALERT_CAUSE},
            status::is_open,
        },
    },
    masking::Credentials,
    storage::{
        object::{MANAGED_BY_LABEL, MANAGER},
        planned_write::annotations_patch,
    },
};
use jiff::Timestamp;
use opsdeck_resources::{Address, Change, Issue, Kind, ResourceRef, Typed as _, Verb, issue::CAUSE_LABEL};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

const SIGNAL: &str = "alert";

/// The incidents in the store that have a say about their resource.
pub trait Incidents {
    fn at(&self, address: &Address) -> Option<&Issue>;

    /// Returns the incidents of an object, newest first.
    fn about(&self, resource: &ResourceRef) -> Vec<&Issue>;

    /// Returns whether an ignored Issue has a name, or a deleted one has left objects under it.
    fn is_name_used(&self, address: &Address) -> bool;

    /// Returns the namespace for incidents that cannot be stored beside their object.
    fn own_namespace(&self) -> &str;

    /// Returns the credentials of the namespace of a subject, or of an object related to one.
    fn credentials(&self, namespace: &str) -> Arc<Credentials>;
}

#[derive(Debug, Default)]
pub struct Plan {
    pub steps: Vec<Step>,
    /// Positions of the alerts that belong to no incident: late ones, and unknown resolved ones.
    pub ignored: Vec<usize>,
}

/// The effect of the alerts on one incident.
#[derive(Debug)]
pub struct Step {
    pub incident: Address,
    /// None if the incident is up to date.
    pub change: Option<Change>,
    /// The outcomes of the alerts at these positions, once the change is stored.
    pub outcomes: Vec<(usize, Outcome)>,
}

/// An incident with the alerts that were applied so far.
struct Draft<'a> {
    /// None for a new incident.
    issue: Option<&'a Issue>,
    record: AlertRecord,
    is_changed: bool,
    /// An alert shows that the problem of an imported incident still exists.
    confirms_import: bool,
    /// The most severe one of the added alerts.
    worst: Option<&'a Alert>,
    outcomes: Vec<(usize, Outcome)>,
}

struct Planner<'a, I> {
    incidents: &'a I,
    index: &'a AlertIndex,
    now: Timestamp,
    drafts: BTreeMap<Address, Draft<'a>>,
    /// The incident that takes the new alerts of an object.
    targets: HashMap<&'a ResourceRef, Address>,
}

/// Splits alerts into batches of at most `max_objects` objects, most severe alerts first within
/// each object. A plan for a small batch is still current when it is written.
pub fn batches(mut alerts: Vec<Alert>, max_objects: usize) -> Vec<Vec<Alert>> {
    alerts.sort_by(|a, b| (&a.subject.resource, &a.severity).cmp(&(&b.subject.resource, &b.severity)));
    let (mut batches, mut objects) = (Vec::<Vec<Alert>>::new(), 0_usize);
    for alert in alerts {
        let previous = batches.last().and_then(|batch| batch.last());
        if previous.is_none_or(|previous| previous.subject.resource != alert.subject.resource) {
            if objects.is_multiple_of(max_objects) {
                batches.push(Vec::new());
            }
            objects += 1;
        }
        if let Some(batch) = batches.last_mut() {
            batch.push(alert);
        }
    }
    batches
}

pub fn plan(alerts: &[Alert], incidents: &impl Incidents, index: &AlertIndex, now: Timestamp) -> Plan {
    let mut planner = Planner {
        incidents,
        index,
        now,
        drafts: BTreeMap::new(),
        targets: HashMap::new(),
    };
    // Ends come first, because they make room for other alerts.
    let (resolved, firing): (Vec<_>, Vec<_>) = alerts.iter().enumerate().partition(|(_, alert)| alert.is_resolved);
    let mut ignored = Vec::new();
    for (position, alert) in resolved.into_iter().chain(firing) {
        let has_incident = match alert.is_resolved {
            true => planner.end(position, alert),
            false => planner.repeat(position, alert) || planner.fire(position, alert),
        };
        ignored.extend((!has_incident).then_some(position));
    }
    let drafts = planner
        .drafts
        .into_iter()
        .filter(|(_, draft)| !draft.outcomes.is_empty());
    let steps = drafts.map(|(address, draft)| draft.into_step(address, now)).collect();
    Plan { steps, ignored }
}

// === impl Planner ===

/// The methods for an alert return whether they have assigned it to an incident.
impl<'a, I: Incidents> Planner<'a, I> {
    fn end(&mut self, position: usize, alert: &Alert) -> bool {
        let (index, now, mut has_ended) = (self.index, self.now, false);
        for address in index.incidents_of(alert) {
            let Some(draft) = self.stored_draft(address) else {
                continue;
            };
            // Without a namespace in its labels, the object of an alert is unknown once it is gone.
            let is_unplaced = Visibility::of_resource(&alert.subject.resource) == Visibility::cluster();
            let issue = draft.issue.filter(|issue| is_unplaced || may_have(issue, alert));
            let Some((issue, id)) = issue.zip(draft.record.firing_id(alert)) else {
                continue;
            };
            let is_earlier_end =
                id != alert.id && (index.has_ended(alert, now) || draft.record.has_started_after(alert));
            if !is_earlier_end {
                draft.record.end(id, alert, issue, now);
                draft.outcomes.push((position, Outcome::Resolved));
                (draft.is_changed, has_ended) = (true, true);
            }
        }
        has_ended
    }

    fn repeat(&mut self, position: usize, alert: &Alert) -> bool {
        let (index, now) = (self.index, self.now);
        for address in index.incidents_of(alert) {
            let Some(draft) = self.stored_draft(address) else {
                continue;
            };
            if draft.has(alert) {
                draft.is_changed |=
                    (draft.issue).is_some_and(|issue| is_open(issue) && draft.record.refresh(alert, issue, now));
                draft.confirm_import(alert);
                draft.outcomes.push((position, Outcome::Repeated));
                return true;
            }
        }
        false
    }

    fn fire(&mut self, position: usize, alert: &'a Alert) -> bool {
        let is_refuted = alert.is_contradicted && !self.incidents_of(alert).any(is_open);
        if is_refuted || self.index.has_ended(alert, self.now) || self.is_listed_after_end(alert) {
            return false;
        }
        let repaired = self.repaired_incident(alert);
        let is_late = repaired.is_some();
        let address = repaired.unwrap_or_else(|| self.target(alert));
        let issue = self.incidents.at(&address);
        let draft = self.drafts.entry(address).or_insert_with(|| Draft::new(issue));
        let opens = !is_late && !issue.is_some_and(is_open) && draft.worst.is_none();
        // A tenant can write a rule with any labels, and reads the result in its incident. A mask
        // from another namespace would confirm its guess of a password there.
        let object = issue.map_or(&alert.subject.resource, |issue| &issue.spec.resource);
        let known = self.incidents.credentials(&object.namespace);
        let outcome = draft.record.fire(alert, &known, self.now);
        if outcome == Outcome::Joined {
            draft.is_changed = true;
            if let Some(issue) = issue {
                draft.record.confirm(alert.id, issue, self.now);
            }
            draft.confirm_import(alert);
            draft.worst = draft
                .worst
                .filter(|worst| worst.severity <= alert.severity)
                .or(Some(alert));
        }
        (draft.outcomes).push((
            position,
            if opens && outcome == Outcome::Joined {
                Outcome::Opened
            } else {
                outcome
            },
        ));
        true
    }

    /// Returns the incidents of the alert's object and of the objects that belong to it.
    fn incidents_of(&self, alert: &'a Alert) -> impl Iterator<Item = &'a Issue> + use<'a, I> {
        let (incidents, subject) = (self.incidents, &alert.subject);
        let objects = subject.related.iter().chain([&subject.resource]);
        objects.flat_map(|object| incidents.about(object))
    }

    /// An Instance repeats an alert for hours after Opsdeck has ended it or its incident. It also
    /// raises it anew for the same old facts, such as the restart count of a pod.
    fn is_listed_after_end(&self, alert: &'a Alert) -> bool {
        let has_ended = |issue: &Issue| {
            let record = AlertRecord::of(issue).unwrap_or_default();
            let repaired_at = lifecycle::repaired_at(issue);
            let delay = repaired_at
                .zip(alert.starts_at)
                .map(|(at, start)| start.duration_since(at));
            if alert.is_contradicted {
                let has_joined = !is_open(issue) && record.firing_id(alert).is_some();
                record.has_fired_before(alert) || has_joined || delay.is_some_and(|delay| delay <= REOPEN_TIME)
            } else {
                record.ended.contains(&alert.id) || delay.is_some_and(|delay| delay.is_negative())
            }
        };
        alert.is_from_instance && self.incidents_of(alert).any(has_ended)
    }

    /// Returns the just repaired incident during which an alert began, unless another one is open.
    fn repaired_incident(&self, alert: &'a Alert) -> Option<Address> {
        let is_late = |at| alert.starts_at.is_some_and(|start| start < at) && self.now.duration_since(at) < REOPEN_TIME;
        // Severities are ordered from critical to low. A worse alert is news.
        let repaired = self.incidents_of(alert).find(|issue| {
            lifecycle::repaired_at(issue).is_some_and(is_late)
                && alert.severity >= issue.spec.severity
                && has_room(issue)
        });
        repaired
            .filter(|_| !self.incidents_of(alert).any(is_open))
            .map(Issue::address)
    }

    fn stored_draft(&mut self, address: &Address) -> Option<&mut Draft<'a>> {
        let issue = self.incidents.at(address)?;
        let draft = self.drafts.entry(address.clone());
        Some(draft.or_insert_with(|| Draft::new(Some(issue))))
    }

    /// Returns the incident for a new alert: an open one, one that has just ended, or a new one.
    fn target(&mut self, alert: &'a Alert) -> Address {
        let (incidents, resource) = (self.incidents, &alert.subject.resource);
        // An imported incident that this alert does not confirm would page nobody.
        let can_join =
            |issue: &Issue| has_room(issue) && (!imported::awaits_confirmation(issue) || is_as_severe(alert.id, issue));
        let mut related = alert.subject.related.iter().flat_map(|object| incidents.about(object));
        if let Some(open) = related.find(|issue| is_open(issue) && can_join(issue)) {
            return open.address();
        }
        let now = self.now;
        let target = self.targets.entry(resource).or_insert_with(|| {
            let stored = incidents.about(resource);
            let usable = || stored.iter().filter(|issue| can_join(issue));
            let open = usable().find(|issue| is_open(issue));
            let found = open.or_else(|| usable().find(|issue| reopens(alert, issue, now)));
            found.map_or_else(|| new_address(resource, &stored, incidents), |issue| issue.address())
        });
        target.clone()
    }
}

/// Only a return of the same problem may keep the description and the acknowledgement.
fn reopens(alert: &Alert, issue: &Issue, now: Timestamp) -> bool {
    let is_recent = |at: Timestamp| now.duration_since(at) <= REOPEN_TIME;
    let is_return = |record: AlertRecord| {
        let is_reopening = record.ended_at(issue).is_none();
        is_reopening || (record.has_fired_before(alert) && is_as_severe(alert.id, issue))
    };
    origin::is_from_alert(issue)
        && lifecycle::has_recovered(issue)
        && resolved_at(issue).is_some_and(is_recent)
        && AlertRecord::of(issue).is_some_and(is_return)
}

fn resolved_at(issue: &Issue) -> Option<Timestamp> {
    issue.status.as_ref()?.resolved_at
}

/// Returns an address that all replicas derive from the object and its last incident.
fn new_address(resource: &ResourceRef, stored: &[&Issue], incidents: &impl Incidents) -> Address {
    let ResourceRef { kind, namespace, name } = resource;
    let readable = format!("{name}-alert");
    let stored_in = match namespace.as_str() {
        "" => incidents.own_namespace(),
        namespace => namespace,
    };
    let mut address = Address::new(Kind::Issue, stored_in, stored.first().map_or("", |issue| issue.name()));
    loop {
        address.name = issue_name(&readable, &[kind, namespace, name, ALERT_CAUSE, &address.name]);
        let is_stored = incidents.at(&address).is_some() || stored.iter().any(|issue| issue.name() == address.name);
        if !is_stored && !incidents.is_name_used(&address) {
            return address;
        }
    }
}

// === impl Draft ===

impl<'a> Draft<'a> {
    fn new(issue: Option<&'a Issue>) -> Self {
        Self {
            issue,
            record: issue.and_then(AlertRecord::of).unwrap_or_default(),
            is_changed: false,
            confirms_import: false,
            worst: None,
            outcomes: Vec::new(),
        }
    }

    /// Returns whether this incident accounts for a firing alert.
    fn has(&self, alert: &Alert) -> bool {
        let issue = self.issue.filter(|issue| may_have(issue, alert));
        let Some((issue, id)) = issue.zip(self.record.firing_id(alert)) else {
            return false;
        };
        if is_open(issue) {
            true
        } else if lifecycle::has_recovered(issue) {
            // The controller reopens the incident if the alert goes on.
            (origin::is_from_alert(issue) || lifecycle::repaired_at(issue).is_some()) && is_as_severe(id, issue)
        } else {
            // A person has resolved the incident. Only a later start is news.
            id == alert.id || alert.starts_at < resolved_at(issue)
        }
    }

    /// Skips less severe alerts, so that a chronic warning revives no critical outage.
    fn confirm_import(&mut self, alert: &Alert) {
        let confirms = |issue| imported::is_unconfirmed(issue) && is_as_severe(alert.id, issue);
        if self.issue.is_some_and(confirms) {
            (self.confirms_import, self.is_changed) = (true, true);
        }
    }

    fn into_step(mut self, incident: Address, now: Timestamp) -> Step {
        self.record.received_at = now;
        let annotations = self.is_changed.then(|| self.record.into_annotations(self.issue));
        let verb = match (annotations, self.issue) {
            (None, _) => None,
            (Some(None), _) => {
                (self.outcomes.iter_mut()).for_each(|(_, outcome)| *outcome = Outcome::Untracked);
                None
            }
            (Some(Some(annotations)), Some(issue)) => {
                let mut patch = patch(issue, annotations, self.worst);
                if self.confirms_import {
                    imported::with_confirmation(Edit::new(), issue).add_to(&mut patch);
                }
                Some(Verb::Patch(patch))
            }
            (Some(Some(annotations)), None) => (self.worst).map(|worst| Verb::Create(manifest(&annotations, worst))),
        };
        Step {
            change: verb.map(|verb| Change {
                address: incident.clone(),
                precondition: self.issue.and_then(|issue| issue.metadata.resource_version.clone()),
                verb,
            }),
            incident,
            outcomes: self.outcomes,
        }
    }
}

fn manifest(annotations: &Value, worst: &Alert) -> Value {
    let (source, signal) = match &worst.anomaly {
        Some((source, signal)) => (source.as_str(), signal.as_str()),
        None if worst.is_from_instance => ("watcher", SIGNAL),
        None => ("prometheus", SIGNAL),
    };
    json!({
        "metadata": {
            "labels": {MANAGED_BY_LABEL: MANAGER, CAUSE_LABEL: ALERT_CAUSE, "platform.chatcli.io/signal": signal},
            "annotations": annotations,
        },
        "spec": {
            "severity": worst.severity, "riskScore": risk_score(&worst.severity),
            "source": source, "signalType": signal,
            "resource": worst.subject.resource, "description": description(&worst.subject.resource, worst),
        },
    })
}

fn patch(issue: &Issue, annotations: Value, worst: Option<&Alert>) -> Value {
    let mut patch = annotations_patch(annotations);
    if let Some(worst) = worst.filter(|worst| correction::is_worse(&worst.severity, issue)) {
        patch["spec"]["severity"] = json!(worst.severity);
        patch["spec"]["riskScore"] = risk_score(&worst.severity).into();
        if origin::is_from_alert(issue) {
            patch["spec"]["description"] = description(&issue.spec.resource, worst).into();
        }
        // Alerts also work without the controller that stores the values of an edit with kubectl.
        Edit::new()
            .without_acknowledgement()
            .without_snooze()
            .add_to(&mut patch);
    }
    patch
}

fn description(resource: &ResourceRef, alert: &Alert) -> String {
    match resource.kind.as_str() {
        NO_OBJECT => resource.name.clone(),
        _ => format!("{}: {}", resource.name, alert.name()),
    }
}
