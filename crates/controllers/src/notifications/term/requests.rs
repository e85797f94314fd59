//! Sends the messages of the lanes, and notes the result of each attempt.

use super::{Done, Term, records::incident};
use crate::{
    metrics::SendResult,
    notifications::{
        Destination,
        lane::{Job, Load},
    },
};
use jiff::Timestamp;
use opsdeck_api::notification::{DeliveryState, EventKind};
use opsdeck_channels::{Outcome, Verdict};
use opsdeck_domain::notifications::{
    message::{Message, Subject},
    page_key::PageKey,
    record::Attempted,
    render::Sender,
    replies::Buttons,
};
use opsdeck_resources::ApprovalState;
use opsdeck_store::catalog::Snapshot;
use tokio::time::Instant;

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
            let message = self.render(&load, &destination, snapshot, now);
            self.start_request(destination, load, message);
        }
        next_times.into_iter().min()
    }

    /// Returns None if the incident is gone.
    fn render(&self, load: &Load, destination: &Destination, snapshot: &Snapshot, now: Timestamp) -> Option<Message> {
        let sender = Sender {
            cluster: &self.directory.cluster,
            dashboard_url: self.directory.dashboard_url.as_deref(),
        };
        match load {
            Load::Message(job) => {
                let issue = self.issue(&job.key, snapshot)?;
                let incident = incident(&issue, snapshot, now);
                let (entry, route) = (job.entries.first()?, &destination.route);
                let mut message = sender.message(entry, &incident, snapshot.insight_of(&issue), route);
                if let Subject::Incident(_, facts) = &mut message.subject {
                    facts.page_key = PageKey::of(&issue, snapshot.own_namespace());
                    if route.has_buttons {
                        facts.buttons = Buttons::of(entry, &incident, &self.directory.fixes.plans(snapshot));
                    }
                }
                Some(message)
            }
            Load::Summary(jobs) => {
                let with_issue = |job: &Job| {
                    let (issue, mut entries) = (self.issue(&job.key, snapshot)?, job.entries.to_vec());
                    let waits = (incident(&issue, snapshot, now).requests.iter())
                        .any(|(it, _)| it.current_state() == ApprovalState::Pending);
                    // A start includes the request to approve its fix, and a line has only a title.
                    if let Some(start) = entries.last_mut().filter(|last| waits && last.is_start()) {
                        start.event = EventKind::ApprovalWaiting;
                    }
                    Some((issue, entries))
                };
                let issues: Vec<_> = jobs.iter().filter_map(with_issue).collect();
                let waiting: Vec<_> = issues.iter().map(|(issue, entries)| (&**issue, &**entries)).collect();
                (!waiting.is_empty()).then(|| sender.summary(&waiting, now))
            }
        }
    }

    fn start_request(&mut self, Destination { route, channel }: Destination, load: Load, message: Option<Message>) {
        let (context, directory) = (self.context, self.directory);
        let reference = match &load {
            Load::Message(job) => job.reference.clone(),
            Load::Summary(_) => None,
        };
        self.tasks.push(Box::pin(async move {
            let started = Instant::now();
            let without_request = |verdict, answer: &str| Outcome {
                verdict,
                answer: answer.to_owned(),
            };
            let outcome = match (&message, &channel) {
                (None, _) => without_request(Verdict::Skipped, "The incident was deleted."),
                (Some(_), Err(invalid)) => without_request(Verdict::Retry { after: None }, &invalid.0),
                (Some(message), Ok(channel)) => {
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
                Some(Subject::Incident(_, facts)) => Some(&facts.severity),
                _ => None,
            };
            if let Some(result) = result {
                (context.metrics).notification(&route.kind, severity, result, started.elapsed());
            }
            let channel = route.id;
            Done::Request { channel, load, outcome }
        }));
    }

    pub(super) fn finish_request(&mut self, channel: &str, load: Load, outcome: Outcome) {
        let now = self.context.now();
        let lane = self.lanes.get_mut(channel);
        let retry_at = lane.and_then(|lane| lane.finish(&load, &outcome.verdict, now));
        let is_summary = matches!(load, Load::Summary(_));
        let (state, reference) = match &outcome.verdict {
            Verdict::Accepted { .. } if is_summary => (DeliveryState::Summarized, None),
            Verdict::Accepted { reference } => (DeliveryState::Sent, reference.clone()),
            Verdict::Retry { .. } => (DeliveryState::Pending, None),
            Verdict::Refused => (DeliveryState::Failed, None),
            Verdict::Skipped => (DeliveryState::Skipped, None),
        };
        let error = (!outcome.is_accepted()).then_some(outcome.answer.as_str());
        if state != DeliveryState::Skipped {
            let is_retry = matches!(&load, Load::Message(job) if job.entries.iter().any(|entry| entry.attempts > 0));
            self.publish(channel, &outcome, is_retry, now);
        }
        let (jobs, entries_per_job) = match load {
            Load::Message(job) => (vec![job], 1),
            Load::Summary(jobs) => (jobs, usize::MAX),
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
                    message: error.unwrap_or_default().to_owned(),
                    reference: reference.clone(),
                }),
            }
        }
    }

    /// Shows an attempt in the log, in the list of channels, and in the status of the policy.
    fn publish(&mut self, channel: &str, outcome: &Outcome, is_retry: bool, now: Timestamp) {
        let answer = outcome.answer.as_str();
        let error = (!outcome.is_accepted()).then_some(answer);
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
