//! Sends the messages of the lanes, and notes the result of each attempt.

use super::{Done, Term, findings, records::incident};
use crate::{
    decisions,
    metrics::SendResult,
    notifications::{
        Destination,
        lane::{Job, Load},
    },
    runtime::{IncidentKey, incident_address},
};
use jiff::Timestamp;
use opsdeck_api::{
    access::Scope,
    notification::{DeliveryState, EventKind},
};
use opsdeck_channels::{Outcome, TRIGGER_TIME, Verdict};
use opsdeck_domain::incidents::record::{responses::root_of, status::is_open};
use opsdeck_domain::notifications::{
    pagers::Request,
    record::{
        Attempted, DeliveryRecord, Entry, EntrySubject,
        alert::{AlertKey, Batch},
    },
    routing::{is_pager, route::Route},
    texts::{
        briefing::{Briefing, Readers},
        message::{Message, Subject},
        replies::Buttons,
        summary::Member,
    },
};
use opsdeck_resources::{ApprovalState, Issue, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};
use tracing::{Instrument as _, Span};

const DELETED: &str = "The incident was deleted.";
const LATE: &str = "The summary was sent already, so the incident waits for the next one.";
const SHARED: &str = "The alert also stands for another incident.";

struct Rendered {
    message: Message,
    /// The key that the message triggers or, with `true`, resolves.
    change: Option<(AlertKey, bool)>,
    /// The rest of [`TRIGGER_TIME`], for an acknowledgement or a resolve that follows its trigger.
    pause: Duration,
}

/// Lets a summary trigger the alert with this key. That of a chat has none.
fn under_key(mut message: Message, key: Option<AlertKey>) -> Rendered {
    if let (Subject::Summary(summary), Some(key)) = (&mut message.subject, &key) {
        summary.facts.set_alert(key);
    }
    Rendered {
        message,
        change: key.map(|key| (key, false)),
        pause: Duration::ZERO,
    }
}

impl Term<'_> {
    /// Returns the time of the next request, unless it waits for the end of a write or request.
    pub(super) fn start_requests(&mut self, snapshot: &Snapshot, now: Timestamp) -> Option<Timestamp> {
        let (mut loads, mut next_times) = (Vec::new(), Vec::new());
        for lane in self.lanes.values_mut() {
            loop {
                match lane.take(now) {
                    Ok(load) => loads.push((lane.destination.clone(), load)),
                    Err(next_at) => break next_times.extend(next_at),
                }
            }
        }
        for (destination, load) in loads {
            let message = self.render(&load, &destination.route, snapshot, now);
            self.start_request(destination, load, message);
        }
        next_times.into_iter().min()
    }

    /// The error tells why nothing is sent.
    fn render(
        &mut self,
        load: &Load,
        route: &Route,
        snapshot: &Snapshot,
        now: Timestamp,
    ) -> Result<Rendered, &'static str> {
        let first = load.jobs().first().and_then(|job| job.entries.first()).ok_or(DELETED)?;
        let summary = first
            .alert
            .clone()
            .filter(|key| first.batch.is_some() && key.batch() == first.batch);
        if summary
            .as_ref()
            .is_some_and(|key| self.pagers.has_sent(&route.id, key, now))
        {
            return Err(LATE);
        }
        let message = match load {
            Load::Message(job) if self.is_abandoned(&job.key) => return self.render_abandoned(first, route, now),
            Load::Message(job) => return self.render_entry(job, route, snapshot, now),
            // A summary has no details, and a pager has room for those of one incident.
            Load::Batch(jobs)
                if jobs.len() == 1 && is_pager(&route.kind) && matches!(first.batch, Some(Batch::Storm(_))) =>
            {
                return self.render_entry(&jobs[0], route, snapshot, now);
            }
            Load::Batch(jobs) | Load::Summary(jobs) => {
                let entries = jobs.iter().map(|job| {
                    (
                        &job.key,
                        job.entries.get(..load.entries_per_job()).unwrap_or(&job.entries),
                    )
                });
                self.render_summary(entries, route, snapshot, now)?
            }
        };
        Ok(under_key(message, summary))
    }

    fn render_entry(
        &mut self,
        job: &Job,
        route: &Route,
        snapshot: &Snapshot,
        now: Timestamp,
    ) -> Result<Rendered, &'static str> {
        let (issue, entry) = self.issue(&job.key, snapshot).zip(job.entries.first()).ok_or(DELETED)?;
        let own_key = || incident(&issue, snapshot, now).own_key(&DeliveryRecord::of(&issue));
        let key = entry.alert.clone().unwrap_or_else(own_key);
        let (issue, entry) = match self.pagers.request(entry, &key, &issue, now) {
            Request::None => return Err(SHARED),
            Request::AsStored => (issue, entry.clone()),
            Request::Acknowledgement { incident, is_notice } => (
                self.issue(&incident, snapshot).ok_or(SHARED)?,
                entry.as_acknowledgement(is_notice),
            ),
        };
        let is_resolve = entry.event == EventKind::Resolved;
        let change = (is_resolve || entry.is_trigger()).then(|| (key.clone(), is_resolve));
        let pause = self.pause_before(&entry, &key, route, now);
        // If somebody has resolved a summary, its next trigger opens an alert for all its
        // incidents.
        if entry.is_trigger() && entry.batch.is_none() && key.batch().is_some() && is_pager(&route.kind) {
            let holders: Vec<_> = self.pagers.holders.of_key(&route.id, &key).collect();
            let issues: Vec<_> = holders
                .iter()
                .filter_map(|it| self.issue(it.incident, snapshot))
                .collect();
            // A root stands for the incidents that it has replaced.
            let is_replaced = |it: &Issue| !is_open(it) && root_of(it, issues.iter().map(Arc::as_ref)).is_some();
            let lines = holders.iter().filter_map(|holding| {
                let other = self.issue(holding.incident, snapshot).filter(|it| !is_replaced(it))?;
                let is_own = *holding.incident == job.key;
                Some((holding.incident, [entry.as_line_of(&other, holding.is_notice, is_own)]))
            });
            let lines: Vec<_> = lines.collect();
            if lines.len() > 1 {
                let entries = lines.iter().map(|(incident, entries)| (*incident, &entries[..]));
                return Ok(under_key(
                    self.render_summary(entries, route, snapshot, now)?,
                    Some(key),
                ));
            }
        }
        let mut message = self.render_incident(&entry, &issue, route, snapshot, now);
        if let Subject::Incident(_, facts) = &mut message.subject {
            facts.set_alert(&key);
        }
        Ok(Rendered { message, change, pause })
    }

    fn render_abandoned(&self, entry: &Entry, route: &Route, now: Timestamp) -> Result<Rendered, &'static str> {
        let key = entry.alert.clone().ok_or(DELETED)?;
        // An incident can have taken the key while the resolve has waited.
        if self.pagers.holders.of_key(&route.id, &key).next().is_some() {
            return Err(SHARED);
        }
        Ok(Rendered {
            message: self.directory.sender().end_of_abandoned(entry, &key),
            pause: self.pause_before(entry, &key, route, now),
            change: Some((key, true)),
        })
    }

    fn pause_before(&self, entry: &Entry, key: &AlertKey, route: &Route, now: Timestamp) -> Duration {
        match self.pagers.open_keys.triggered_at(&route.id, key) {
            Some(triggered_at) if is_pager(&route.kind) && !entry.is_trigger() => {
                TRIGGER_TIME.saturating_sub(now.duration_since(triggered_at).unsigned_abs())
            }
            _ => Duration::ZERO,
        }
    }

    fn render_incident(
        &self,
        entry: &Entry,
        issue: &Issue,
        route: &Route,
        snapshot: &Snapshot,
        now: Timestamp,
    ) -> Message {
        let (sender, mut incident) = (self.directory.sender(), incident(issue, snapshot, now));
        // The words can quote logs, which the author of a tenant's policy may not read.
        let get_model_words = self.directory.sends_model_words && route.scope() == Scope::Cluster;
        incident.findings = findings::of(issue, snapshot, self.directory, get_model_words).unwrap_or_default();
        let mut message = sender.message(entry, &incident, snapshot.insight_of(issue), route, now);
        self.directory.on_call.add_to(&mut message, &route.scope(), now);
        if let Subject::Incident(_, facts) = &mut message.subject
            && !entry.is_notice
            && !entry.is_only_about_alert()
        {
            let plans = self.directory.fixes.plans(snapshot);
            let readers = Readers {
                scope: &route.scope(),
                get_model_words,
                dashboard_url: sender.dashboard_url,
            };
            facts.briefing = Briefing::of(entry, &incident, &plans, readers);
            if route.has_buttons {
                facts.buttons = Buttons::of(entry, &incident, &plans, readers.get_model_words);
            }
        }
        message
    }

    fn render_summary<'a>(
        &self,
        incidents: impl Iterator<Item = (&'a IncidentKey, &'a [Entry])>,
        route: &Route,
        snapshot: &Snapshot,
        now: Timestamp,
    ) -> Result<Message, &'static str> {
        let sender = self.directory.sender();
        let members = incidents.filter_map(|(key, entries)| {
            let (issue, mut last) = (self.issue(key, snapshot)?, entries.last()?.clone());
            let incident = incident(&issue, snapshot, now);
            let waiting = (incident.requests.iter()).find(|(it, _)| it.current_state() == ApprovalState::Pending);
            // A start includes the request to approve its fix, and a line has only one title.
            if let Some((request, _)) = waiting
                && last.is_start()
                && !last.is_notice
            {
                last.event = EventKind::ApprovalWaiting;
                last.subject = EntrySubject::Request(request.name().to_owned());
            }
            let mut message = sender.message(&last, &incident, snapshot.insight_of(&issue), route, now);
            self.directory.on_call.add_to(&mut message, &route.scope(), now);
            Some(Member { entries, message })
        });
        sender.summary(&members.collect::<Vec<_>>(), now).ok_or(DELETED)
    }

    fn start_request(
        &mut self,
        Destination { route, channel }: Destination,
        load: Load,
        rendered: Result<Rendered, &'static str>,
    ) {
        let change = rendered.as_ref().ok().and_then(|rendered| rendered.change.clone());
        let pause = rendered.as_ref().map_or(Duration::ZERO, |rendered| rendered.pause);
        let message = rendered.map(|rendered| rendered.message);
        let (context, directory) = (self.context, self.directory);
        let reference = match &load {
            Load::Message(job) => job.reference.clone(),
            Load::Summary(_) | Load::Batch(_) => None,
        };
        let span = self.span_of(&load);
        let request = async move {
            if !pause.is_zero() {
                sleep(pause).await;
            }
            let started = Instant::now();
            let without_request = |verdict, answer| Outcome { verdict, answer };
            let outcome = match (&message, &channel) {
                (Err(reason), _) => without_request(Verdict::Skipped, reason.into()),
                (Ok(_), Err(invalid)) => without_request(Verdict::Retry { after: None }, invalid.0.clone()),
                (Ok(message), Ok(channel)) => {
                    (directory.send(channel, message, reference.as_deref(), context.now())).await
                }
            };
            let result = match outcome.verdict {
                Verdict::Skipped => None,
                Verdict::Accepted { .. } => Some(SendResult::Sent),
                _ if channel.is_err() => Some(SendResult::InvalidSettings),
                _ => Some(SendResult::Failed),
            };
            let severity = match message.as_ref().map(|message| &message.subject) {
                Ok(Subject::Incident(_, facts)) => Some(&facts.severity),
                _ => None,
            };
            if let Some(result) = result {
                (context.metrics).notification(&route.kind, severity, result, started.elapsed());
            }
            let channel = route.id;
            Done::Request {
                channel,
                load,
                change,
                outcome,
            }
        };
        self.tasks.push(Box::pin(request.instrument(span)));
    }

    /// A summary belongs to several incidents, so its span has no object.
    fn span_of(&self, load: &Load) -> Span {
        match load {
            Load::Message(job) => self.context.span(Some(&incident_address(&job.key.0, &job.key.1))),
            Load::Summary(_) | Load::Batch(_) => self.context.span(None),
        }
    }

    fn log_skipped(&self, load: &Load, reason: &str) {
        if !decisions::is_enabled() {
            return;
        }
        let snapshot = self.context.catalog.snapshot();
        for job in load.jobs() {
            for entry in job.entries.iter().take(load.entries_per_job()) {
                decisions::skipped_message(snapshot.get::<Issue>(&job.key.0, &job.key.1), entry, reason);
            }
        }
    }

    pub(super) fn finish_request(&mut self, channel: &str, load: Load, mut outcome: Outcome) {
        let _span = self.span_of(&load).entered();
        let now = self.context.now();
        let mut retry_at = None;
        if let Some(lane) = self.lanes.get_mut(channel) {
            outcome.verdict = lane.judge(outcome.verdict, now);
            retry_at = lane.finish(&load, &outcome.verdict, now);
        }
        let is_summary = !matches!(load, Load::Message(_));
        let (state, reference) = match &outcome.verdict {
            Verdict::Accepted { .. } if is_summary => (DeliveryState::Summarized, None),
            Verdict::Accepted { reference } => (DeliveryState::Sent, reference.clone()),
            Verdict::Retry { .. } | Verdict::NotFound => (DeliveryState::Pending, None),
            Verdict::Refused => (DeliveryState::Failed, None),
            Verdict::Skipped => (DeliveryState::Skipped, None),
        };
        let error = (!outcome.is_accepted()).then_some(&outcome.answer);
        if state == DeliveryState::Skipped {
            self.log_skipped(&load, &outcome.answer);
        } else {
            let is_retry = matches!(&load, Load::Message(job) if job.entries.iter().any(|entry| entry.attempts > 0));
            self.publish(channel, &outcome, is_retry, now);
        }
        let entries_per_job = load.entries_per_job();
        let jobs = match load {
            Load::Message(job) => vec![job],
            Load::Summary(jobs) | Load::Batch(jobs) => jobs,
        };
        for job in jobs {
            self.queue.add(job.key.clone());
            match self.lanes.get_mut(channel) {
                // Otherwise each attempt would write to every incident of the summary.
                Some(lane) if is_summary && state == DeliveryState::Pending => lane.put_back(job),
                _ => self.memories.entry(job.key).or_default().attempts.push(Attempted {
                    channel: channel.to_owned(),
                    ids: job
                        .entries
                        .into_iter()
                        .take(entries_per_job)
                        .map(|entry| entry.id)
                        .collect(),
                    at: now,
                    state,
                    retry_at,
                    message: error.cloned().unwrap_or_default(),
                    reference: reference.clone(),
                }),
            }
        }
    }

    /// Shows an attempt in the log, in the list of channels, and in the status of the policy.
    fn publish(&mut self, channel: &str, outcome: &Outcome, is_retry: bool, now: Timestamp) {
        let answer = outcome.answer.as_str();
        let error = (!outcome.is_accepted()).then_some(&outcome.answer);
        if error.is_some() {
            tracing::warn!(channel, answer, "notification not delivered");
        }
        self.directory.record(channel, outcome, now);
        let route = self.routes.iter().find(|route| route.id == channel);
        if let Some((policy, name)) = route.and_then(|route| Some((route.policy.as_ref()?, &route.name))) {
            self.statuses.tally(policy).add(name, error, is_retry, now);
        }
    }
}
