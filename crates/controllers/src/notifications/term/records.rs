//! Stores new deliveries and the results of attempts in the record of each incident.

use super::{Done, Term, findings};
use crate::{
    notifications::key_of,
    remediation::{COMMITS_TIMEOUT, awaits_commits},
    runtime::{Failure, IncidentKey, Next, incident_address},
};
use futures_util::FutureExt as _;
use jiff::Timestamp;
use opsdeck_domain::{
    formats::duration::later,
    incidents::record::{
        impact::{affects_other_tenants, with_found_severity},
        responses,
        status::is_open,
        team_responses,
    },
    notifications::{
        events::Incident,
        outbox::{self, Advanced},
        pagers::migrate,
        record::{Attempted, DeliveryRecord, RECORD, page_key::PageKey},
    },
    storage::stored::keys::DELIVERIES,
};
use opsdeck_resources::{Address, ApprovalRequest, EscalationPolicy, Issue, Severity, Typed as _};
use opsdeck_store::{
    catalog::{Mark, Snapshot, project::approval_context},
    fixes::of_incident,
    source::WriteError,
};
use std::{future::Ready, sync::Arc};
use tracing::Instrument as _;

/// Keeps a pass over all incidents from blocking the requests.
const MAX_INCIDENTS_PER_ROUND: usize = 100;

/// The facts about an incident that its Issue does not have yet.
#[derive(Debug, Default)]
pub(super) struct Memory {
    pub attempts: Vec<Attempted>,
    /// Replaces a deleted Issue until its last message is sent.
    deleted: Option<Arc<Issue>>,
    /// The record of the last write. An Issue can be deleted before the catalog has shown it.
    written: Option<DeliveryRecord>,
    /// The record with the resolve of an alert that has no Issue.
    abandoned: Option<DeliveryRecord>,
    was_closed: bool,
    first_seen_at: Option<Timestamp>,
}

pub(super) struct RecordWrite {
    key: IncidentKey,
    record: DeliveryRecord,
    severity: Severity,
    /// The number of attempts in the memory that the record has.
    attempts: usize,
    /// The deleted Issue that the written one has replaced. A deletion during the write is another.
    replaced: Option<Arc<Issue>>,
}

pub(super) fn incident<'a>(issue: &'a Issue, snapshot: &'a Snapshot, now: Timestamp) -> Incident<'a> {
    let requests = of_incident::<ApprovalRequest>(snapshot, issue.namespace(), issue.name());
    let with_context = |request| (request, approval_context(request, &snapshot.context(now)));
    Incident {
        plans: of_incident(snapshot, issue.namespace(), issue.name()),
        requests: requests.into_iter().map(with_context).collect(),
        ..Incident::new(issue, snapshot.silences(), snapshot.own_namespace())
    }
}

/// Also looks for the incidents of the same outage.
fn incident_with_others<'a>(issue: &'a Issue, snapshot: &'a Snapshot, now: Timestamp) -> Incident<'a> {
    incident(issue, snapshot, now).with_others(|| snapshot.believed_issues())
}

impl Term<'_> {
    /// Returns the Issue of an incident, or the replacement of a deleted one. None if the Issue has
    /// no say about its resource.
    pub(super) fn issue(&self, key: &IncidentKey, snapshot: &Snapshot) -> Option<Arc<Issue>> {
        let stored = snapshot.table::<Issue>().get(&key.0, &key.1);
        let issue = (stored.map(|row| self.directory.activity.unstored.overlay(&row.object)))
            .or_else(|| self.memories.get(key)?.deleted.clone());
        let issue = issue.filter(|issue| snapshot.believes(issue))?;
        Some(
            snapshot
                .silences()
                .capped(with_found_severity(issue), self.context.now()),
        )
    }

    /// Learns the stored alerts of an incident, before another one changes a key that they share.
    pub(super) fn load_alerts(&mut self, key: &IncidentKey, snapshot: &Snapshot, now: Timestamp) {
        // The alerts of an incident with a memory can be newer than the stored ones.
        if !self.memories.contains_key(key)
            && let Some(issue) = self.issue(key, snapshot)
        {
            let mut record = DeliveryRecord::of(&issue);
            migrate(&mut record, &incident(&issue, snapshot, now), &self.routes, now);
            self.pagers.holders.set(&issue, &record);
        }
    }

    pub(super) fn remember_abandoned(&mut self, key: IncidentKey, record: DeliveryRecord) {
        self.memories.entry(key.clone()).or_default().abandoned = Some(record);
        self.queue.add(key);
    }

    pub(super) fn is_abandoned(&self, key: &IncidentKey) -> bool {
        self.memories.get(key).is_some_and(|memory| memory.abandoned.is_some())
    }

    /// Keeps what only the former version of a changed or deleted Issue tells.
    pub(super) fn remember_former(&mut self, former: &Arc<Issue>, snapshot: &Snapshot, now: Timestamp) {
        let (key, unstored) = (key_of(former), &self.directory.activity.unstored);
        let current = snapshot.table::<Issue>().get(&key.0, &key.1);
        let is_deleted = current.is_none_or(|row| row.object.metadata.uid != former.metadata.uid);
        if is_deleted && self.routes.iter().any(|route| route.throttle.is_some()) {
            self.uncounted.push(unstored.overlay(former));
        }
        // A team's acknowledgement counts for its merged incidents, and is no event of the root.
        if let Some(row) = current
            && team_responses::differ(former, &row.object)
        {
            for merged in responses::merged_into(&row.object, snapshot.believed_issues_with(&[Mark::Merged])) {
                self.queue.add(key_of(merged));
            }
        }
        match current {
            None => {
                let deleted = outbox::as_deleted(&unstored.overlay(former), now);
                self.memories.entry(key.clone()).or_default().deleted = Some(Arc::new(deleted));
                unstored.forget(key.clone(), DELIVERIES);
            }
            Some(row) if !is_deleted && !is_open(former) && is_open(&row.object) => {
                self.memories.entry(key.clone()).or_default().was_closed = true;
            }
            Some(_) => return,
        }
        self.queue.add(key);
    }

    /// Reconciles `first`, and the other incidents that are due.
    pub(super) fn start_writes(&mut self, mut first: Option<IncidentKey>, snapshot: &Snapshot, now: Timestamp) {
        for _ in 0..MAX_INCIDENTS_PER_ROUND {
            let Some(key) = first.take().or_else(|| self.queue.start().now_or_never()) else {
                break;
            };
            let (context, issue) = (self.context, incident_address(&key.0, &key.1));
            let _span = context.span(Some(&issue)).entered();
            let decided = (context.isolation).decide(&issue, || self.reconcile(key.clone(), &issue, snapshot, now));
            if let Some(next) = decided.unwrap_or(Some(Err(Failure::Shown(None)))) {
                self.queue.finish(key, next);
            }
        }
    }

    /// Returns None if it has started a write, whose end is that of the reconciliation.
    fn reconcile(&mut self, key: IncidentKey, address: &Address, snapshot: &Snapshot, now: Timestamp) -> Option<Next> {
        let issue = self.issue(&key, snapshot);
        let memory = self.memories.entry(key.clone()).or_default();
        let is_deleted = snapshot.get::<Issue>(&key.0, &key.1).is_none();
        let mut write = RecordWrite {
            key: key.clone(),
            record: DeliveryRecord::default(),
            severity: Severity::default(),
            attempts: memory.attempts.len(),
            replaced: memory.deleted.clone().filter(|_| !is_deleted),
        };
        if let Some(record) = &mut memory.abandoned {
            memory.attempts.iter().for_each(|attempt| record.apply(attempt));
            let is_awaited = record.is_awaited();
            write.record = record.clone();
            self.hand_over(write);
            if !is_awaited {
                self.memories.remove(&key);
            }
            return Some(Ok(None));
        }
        let current = (snapshot.table::<Issue>().get(&key.0, &key.1)).map(|row| row.object.clone());
        let written = memory.written.as_ref().filter(|_| is_deleted).cloned();
        let stored = written
            .or_else(|| Some(DeliveryRecord::of(issue.as_ref()?)))
            .unwrap_or_default();
        let Some(issue) = issue.filter(|_| !is_deleted || stored.is_awaited()) else {
            // A request in progress comes back here with its result.
            self.hand_over(write);
            self.memories.remove(&key);
            self.incident_logs.forget(address);
            // An Issue that has lost its say ends no alert, and its successor must repeat no
            // notice.
            match current.filter(|issue| affects_other_tenants(issue)) {
                Some(issue) => self.pagers.holders.set(&issue, &DeliveryRecord::of(&issue)),
                None => self.pagers.holders.remove(&key),
            }
            return Some(Ok(None));
        };
        let awaits_commits = awaits_commits(&issue, &self.settings.git_secrets, snapshot);
        if let Some(mut timeout) =
            outbox::report_timeout(&issue, snapshot.insight_of(&issue).is_some() && !awaits_commits)
        {
            if awaits_commits && issue.status.is_some() {
                timeout = COMMITS_TIMEOUT;
            }
            let deadline = later(*memory.first_seen_at.get_or_insert(now), timeout);
            if now < deadline {
                return Some(Ok(Some(deadline)));
            }
        }
        (write.record, write.severity) = (stored.clone(), issue.spec.severity.clone());
        if stored == DeliveryRecord::default() {
            let at = |namespace: &str, name: &str| snapshot.get::<Issue>(namespace, name);
            write.record.has_separate_key = PageKey::choose(&issue, snapshot.own_namespace(), at) == PageKey::Separated;
        }
        // A lasting root is opened again under the name of its deleted Issue.
        if !is_deleted
            && memory.deleted.is_some()
            && let Some(former) = &memory.written
        {
            write.record.keep_notices(former);
        }
        memory.attempts.iter().for_each(|attempt| write.record.apply(attempt));
        let findings = findings::of(&issue, snapshot, self.directory, false);
        let next_read_at =
            (findings.is_none() && is_open(&issue)).then(|| self.context.after(findings::KEY_RETRY_DELAY));
        let policies = snapshot.table::<EscalationPolicy>().iter().map(|row| &row.object);
        let incident = Incident {
            findings: findings.unwrap_or_default(),
            was_closed: memory.was_closed,
            escalations: policies.filter(|_| self.settings.escalates).collect(),
            ..incident_with_others(&issue, snapshot, now)
        };
        let Advanced { next_at, unsent } =
            outbox::advance(&mut write.record, &incident, &self.routes, self.pagers, now);
        let next_at = next_at.into_iter().chain(next_read_at).min();
        self.incident_logs.unsent(address, &issue, unsent);
        // The acknowledgement of a root counts for its merged incidents, and theirs for the root.
        if write.record.seen != stored.seen {
            let former_roots = responses::former_roots(&issue, snapshot.believed_issues());
            let roots = incident.root.into_iter().chain(former_roots);
            let others = incident.merged.iter().copied().chain(roots).map(key_of);
            for other in others.filter(|other| self.pagers.holders.contains(other)) {
                self.queue.add(other);
            }
        }
        let Some(current) = current else {
            if !write.record.is_awaited() {
                self.queue.add(key);
            }
            self.hand_over(write);
            return Some(Ok(next_at));
        };
        let has = |channel: &String, id: &str| self.lanes.get(channel).is_some_and(|lane| lane.has(&key, id));
        let is_handed_over = write.record.pending().all(|entry| has(&entry.channel, &entry.id));
        let (context, unstored) = (self.context, &self.directory.activity.unstored);
        let retry_at = unstored.retry_at(&current, DELIVERIES);
        if write.record == stored && write.attempts == 0 && is_handed_over && retry_at.is_none_or(|at| now < at) {
            self.memories.remove(&key);
            return Some(Ok(next_at.into_iter().chain(retry_at).min()));
        }
        let store = async move {
            let result = (unstored.store(context, &current, &RECORD, &write.record, None::<Ready<_>>)).await;
            Done::Record(Box::new(write), result.map(drop))
        };
        self.tasks.push(Box::pin(store.in_current_span()));
        None
    }

    pub(super) fn finish_write(&mut self, write: RecordWrite, result: Result<(), WriteError>) {
        let key = write.key.clone();
        if result.is_ok() {
            self.queue.add(key.clone());
            self.hand_over(write);
        }
        self.queue.finish(key, result.map(|()| None).map_err(Failure::Write));
    }

    /// Gives the pending entries of a stored record to their lanes.
    fn hand_over(&mut self, write: RecordWrite) {
        let memory = self.memories.entry(write.key.clone()).or_default();
        for attempt in memory.attempts.drain(..write.attempts) {
            if let Some(lane) = self.lanes.get_mut(&attempt.channel) {
                lane.release(&write.key);
            }
        }
        for lane in self.lanes.values_mut() {
            lane.set(&write.key, &write.record, &write.severity);
        }
        memory
            .deleted
            .take_if(|deleted| write.replaced.is_some_and(|it| Arc::ptr_eq(&it, deleted)));
        memory.written = Some(write.record);
    }
}
