//! The waiting deliveries of one channel. Channels share nothing, so none can delay another.

#[cfg(test)]
mod tests;

use super::Destination;
use crate::runtime::IncidentKey;
use jiff::{SignedDuration, Timestamp};
use opsdeck_channels::{Channel, Verdict};
use opsdeck_domain::{
    formats::duration::later,
    notifications::{
        pacing::{
            MAX_NOT_FOUND_TIME, Next, StormLimit, ends_pause, is_read_by_people, max_delay, not_found_delay,
            retry_delay, summary_interval,
        },
        record::{DeliveryRecord, Entry, alert::Batch},
    },
};
use opsdeck_resources::Severity;
use std::collections::{BTreeMap, BTreeSet};

const MAX_PARALLEL_REQUESTS: usize = 8;
const MIN_YIELD: SignedDuration = SignedDuration::from_secs(1);
const MAX_YIELD: SignedDuration = SignedDuration::from_secs(30);
/// A smaller correction of the clock delays no message noticeably.
const MIN_CLOCK_STEP: SignedDuration = SignedDuration::from_secs(1);
/// No summary is planned this far ahead, unless the clock has gone back since.
const MAX_BATCH_WAIT: SignedDuration = SignedDuration::from_mins(2);

/// By the id of the channel.
pub(super) type Lanes = BTreeMap<String, Lane>;

#[derive(Debug)]
pub(super) struct Lane {
    pub destination: Destination,
    /// The jobs whose first entry waits for its summary.
    batched: BTreeMap<IncidentKey, (Batch, Job)>,
    waiting: BTreeMap<IncidentKey, (Position, Job)>,
    order: BTreeMap<Position, IncidentKey>,
    /// The incidents with a request in progress, or with a result that is not stored. They get no
    /// further request, because a new leader would repeat the earlier message after the later one.
    busy: BTreeSet<IncidentKey>,
    added: u64,
    requests: usize,
    paused_until: Option<Timestamp>,
    failing_since: Option<Timestamp>,
    /// The first and the last time of an unbroken series of 404.
    missing: Option<(Timestamp, Timestamp)>,
    /// The pages that have ended a pause since `failing_since`. Each one does so only once.
    early_pages: BTreeSet<(IncidentKey, String)>,
    /// The failures since the last success. Parallel requests count as one.
    failed_rounds: u32,
    /// The number of requests that the receiver has accepted or refused for good.
    answered: u64,
    retries: BTreeMap<IncidentKey, Retry>,
    storm: StormLimit<IncidentKey>,
    /// The time of the last call. All other times of the lane derive from such times.
    seen_at: Timestamp,
}

/// The pending entries of one incident, oldest first. There is at least one.
#[derive(Debug)]
pub(super) struct Job {
    pub key: IncidentKey,
    pub entries: Vec<Entry>,
    pub reference: Option<String>,
    severity: Severity,
}

/// The content of one request.
#[derive(Debug)]
pub(super) enum Load {
    /// The first entry of the job.
    Message(Job),
    /// All entries of the jobs.
    Summary(Vec<Job>),
    /// The first entry of each job.
    Batch(Vec<Job>),
}

#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
struct Position {
    severity: Severity,
    number: u64,
}

/// A message whose last attempt has failed.
#[derive(Debug)]
struct Retry {
    /// [`Lane::answered`] at that attempt.
    answered: u64,
    /// Grows with each failure that follows the success of another message.
    pause: SignedDuration,
    /// Other messages go first until this time.
    yields_until: Timestamp,
}

impl Load {
    pub(super) fn jobs(&self) -> &[Job] {
        match self {
            Self::Message(job) => std::slice::from_ref(job),
            Self::Summary(jobs) | Self::Batch(jobs) => jobs,
        }
    }

    pub(super) fn entries_per_job(&self) -> usize {
        if matches!(self, Self::Summary(_)) {
            usize::MAX
        } else {
            1
        }
    }
}

impl Job {
    fn is_critical_news(&self) -> bool {
        self.severity == Severity::Critical && self.entries.first().is_some_and(Entry::is_worsening)
    }

    fn is_edit(&self) -> bool {
        self.entries.first().is_some_and(Entry::is_edit)
    }
}

impl Lane {
    pub(super) fn new(destination: Destination) -> Self {
        Self {
            destination,
            batched: BTreeMap::new(),
            waiting: BTreeMap::new(),
            order: BTreeMap::new(),
            busy: BTreeSet::new(),
            added: 0,
            requests: 0,
            paused_until: None,
            failing_since: None,
            missing: None,
            early_pages: BTreeSet::new(),
            failed_rounds: 0,
            answered: 0,
            retries: BTreeMap::new(),
            storm: StormLimit::default(),
            seen_at: Timestamp::MIN,
        }
    }

    /// Drops the deliveries, which another leader may send. The limits stay, because a storm can
    /// slow the API server so much that the same replica loses and regains the Lease.
    pub(super) fn end_term(&mut self) {
        *self = Self {
            paused_until: self.paused_until,
            seen_at: self.seen_at,
            storm: std::mem::take(&mut self.storm).without_due_summary(),
            ..Self::new(self.destination.clone())
        };
    }

    pub(super) fn has(&self, key: &IncidentKey, id: &str) -> bool {
        let job = self.waiting.get(key).map(|(_, job)| job);
        let job = job.or(self.batched.get(key).map(|(_, job)| job));
        self.busy.contains(key) || job.is_some_and(|job| job.entries.iter().any(|entry| entry.id == id))
    }

    pub(super) fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.busy.is_empty()
    }

    /// Takes over the pending entries of a record that has just been stored.
    pub(super) fn set(&mut self, key: &IncidentKey, record: &DeliveryRecord, severity: &Severity) {
        self.resume_for_new_page(key, record);
        self.batched.remove(key);
        let former = self.waiting.remove(key).map(|(position, _)| position);
        let former = former.filter(|position| self.order.remove(position).is_some());
        let id = &self.destination.route.id;
        let entries: Vec<_> = record.pending().filter(|entry| entry.channel == *id).cloned().collect();
        if entries.is_empty() {
            self.retries.remove(key);
        } else if !self.busy.contains(key) {
            let job = Job {
                key: key.clone(),
                entries,
                reference: record.references.get(id).cloned(),
                severity: severity.clone(),
            };
            self.insert(job, former.map(|position| position.number));
        }
    }

    fn resume_for_new_page(&mut self, key: &IncidentKey, record: &DeliveryRecord) {
        if self.failing_since.is_none() {
            return;
        }
        let route = &self.destination.route;
        for page in record
            .pending()
            .filter(|entry| entry.channel == route.id && ends_pause(route, entry))
        {
            if !self.has(key, &page.id) && self.early_pages.insert((key.clone(), page.id.clone())) {
                self.paused_until = None;
            }
        }
    }

    /// Allows the next request about an incident.
    pub(super) fn release(&mut self, key: &IncidentKey) {
        self.busy.remove(key);
    }

    /// Returns the content of the next request. The error has the time at which there is one,
    /// unless that depends on a new entry or on the end of a request.
    pub(super) fn take(&mut self, now: Timestamp) -> Result<Load, Option<Timestamp>> {
        self.follow_clock(now);
        let route = &self.destination.route;
        let is_read = is_read_by_people(&route.kind);
        let is_serial = is_read || self.failing_since.is_some();
        let is_empty = self.waiting.is_empty() && self.batched.is_empty();
        if is_empty || self.requests >= if is_serial { 1 } else { MAX_PARALLEL_REQUESTS } {
            return Err(None);
        }
        if self.paused_until > Some(now) {
            return Err(self.paused_until);
        }
        let batch = self
            .batched
            .values()
            .map(|(batch, _)| *batch)
            .min_by_key(|batch| batch.due());
        // While the channel fails, summaries and messages take turns, so that neither blocks.
        let has_turn = self.failed_rounds.is_multiple_of(2) || self.waiting.is_empty();
        let due = batch.map(Batch::due);
        let load = match batch.filter(|batch| batch.due() <= now || batch.due() > later(now, MAX_BATCH_WAIT)) {
            Some(batch) if has_turn => self.take_batch(batch),
            Some(batch) => self.take_waiting(now).unwrap_or_else(|_| self.take_batch(batch)),
            None => self.take_waiting(now).map_err(|at| at.into_iter().chain(due).min())?,
        };
        self.requests += 1;
        Ok(load)
    }

    /// Forgets the pauses and limits after the clock has gone back, which would prolong them.
    fn follow_clock(&mut self, now: Timestamp) {
        let before = std::mem::replace(&mut self.seen_at, now);
        if before.duration_since(now) >= MIN_CLOCK_STEP {
            self.paused_until = None;
            self.failing_since = self.failing_since.and(Some(now));
            self.missing = None;
            (self.retries, self.storm) = Default::default();
        }
    }

    fn take_batch(&mut self, batch: Batch) -> Load {
        let members = self.batched.extract_if(.., |_, (other, _)| *other == batch);
        let jobs = Vec::from_iter(members.map(|(_, (_, job))| job));
        self.busy.extend(jobs.iter().map(|job| job.key.clone()));
        Load::Batch(jobs)
    }

    fn take_waiting(&mut self, now: Timestamp) -> Result<Load, Option<Timestamp>> {
        if self.waiting.is_empty() {
            return Err(None);
        }
        let route = &self.destination.route;
        let is_read = is_read_by_people(&route.kind);
        let interval = summary_interval(route);
        if is_read && let Some(job) = self.pop_critical(now) {
            return Ok(Load::Message(job));
        }
        let next = match is_read {
            true => self.storm.next(self.waiting.keys(), interval, now),
            false => Next::Message,
        };
        Ok(match next {
            Next::WaitUntil(at) => Load::Message(self.pop_edit().ok_or(Some(at))?),
            Next::Summary if self.waiting.len() > 1 => {
                // Keeps the search of `pop` short.
                (self.failed_rounds, self.retries) = Default::default();
                Load::Summary(std::iter::from_fn(|| self.pop(now)).collect())
            }
            Next::Summary => {
                self.storm.sent_summary(1, now);
                Load::Message(self.pop(now).ok_or(None)?)
            }
            Next::Message => Load::Message(self.pop(now).ok_or(None)?),
        })
    }

    /// Turns a 404 into a retry, or into a refusal once it lasts. Each later message then gets one
    /// attempt. Other verdicts stay as they are.
    pub(super) fn judge(&mut self, verdict: Verdict, now: Timestamp) -> Verdict {
        match verdict {
            Verdict::NotFound => {
                // The receiver can have worked during a long time without requests.
                let series = self
                    .missing
                    .filter(|(_, last)| now.duration_since(*last) < MAX_NOT_FOUND_TIME);
                let first = series.map_or(now, |(first, _)| first);
                self.missing = Some((first, now));
                match not_found_delay(&self.destination.route, now.duration_since(first)) {
                    Some(delay) => Verdict::Retry {
                        after: Some(delay.unsigned_abs()),
                    },
                    None => Verdict::Refused,
                }
            }
            Verdict::Skipped => verdict,
            _ => {
                self.missing = None;
                verdict
            }
        }
    }

    /// Ends a request. After a failure, returns the time of the next one.
    pub(super) fn finish(&mut self, load: &Load, verdict: &Verdict, now: Timestamp) -> Option<Timestamp> {
        self.follow_clock(now);
        self.requests = self.requests.saturating_sub(1);
        let interval = self.destination.channel.as_ref().map(Channel::min_interval);
        let interval = SignedDuration::try_from(interval.unwrap_or_default()).unwrap_or_default();
        self.paused_until = self.paused_until.max(Some(later(now, interval)));
        if let Verdict::Retry { after } = verdict {
            let failing_for = now.duration_since(*self.failing_since.get_or_insert(now));
            let delay = retry_delay(failing_for, after.and_then(|after| after.try_into().ok()));
            let delay = delay.min(max_delay(&self.destination.route));
            self.paused_until = self.paused_until.max(Some(later(now, delay)));
            self.failed_rounds += u32::from(self.requests == 0);
            if let Load::Message(job) = load {
                self.note_failure(&job.key, now);
            }
            return self.paused_until;
        }
        (self.failing_since, self.failed_rounds) = (None, 0);
        self.early_pages.clear();
        self.answered += 1;
        if let Load::Message(job) = load {
            self.retries.remove(&job.key);
        }
        if !is_read_by_people(&self.destination.route.kind) || matches!(load, Load::Batch(_)) {
            return None;
        }
        let critical = load.jobs().iter().filter(|job| job.is_critical_news());
        self.storm.sent_critical(critical.count(), now);
        match load {
            Load::Message(job) if job.is_edit() => {}
            Load::Message(job) => self.storm.sent_message(job.key.clone(), now),
            Load::Summary(jobs) | Load::Batch(jobs) => self.storm.sent_summary(jobs.len(), now),
        }
        None
    }

    /// Puts back a job whose request has changed nothing in its record.
    pub(super) fn put_back(&mut self, job: Job) {
        self.release(&job.key);
        self.insert(job, None);
    }

    /// Without a `number`, the job is the last of its severity.
    fn insert(&mut self, job: Job, number: Option<u64>) {
        if let Some(batch) = job.entries.first().and_then(|entry| entry.batch) {
            self.batched.insert(job.key.clone(), (batch, job));
            return;
        }
        self.added += 1;
        let position = Position {
            severity: job.severity.clone(),
            number: number.unwrap_or(self.added),
        };
        self.order.insert(position.clone(), job.key.clone());
        self.waiting.insert(job.key.clone(), (position, job));
    }

    /// An outage fails all messages, so only a failure after another's success is its own.
    fn note_failure(&mut self, key: &IncidentKey, now: Timestamp) {
        let retry = self.retries.entry(key.clone()).or_insert(Retry {
            answered: self.answered,
            pause: SignedDuration::ZERO,
            yields_until: now,
        });
        if retry.answered < self.answered {
            retry.answered = self.answered;
            retry.pause = (retry.pause * 2).clamp(MIN_YIELD, MAX_YIELD);
            retry.yields_until = later(now, retry.pause);
        }
    }

    /// Takes the most severe job that does not yield. While the channel fails, every second request
    /// tries the job with the fewest attempts, so that a message that always fails blocks no other.
    fn pop(&mut self, now: Timestamp) -> Option<Job> {
        let attempts = |key: &IncidentKey| Some(self.waiting.get(key)?.1.entries.first()?.attempts);
        let yields = |key: &IncidentKey| self.retries.get(key).is_some_and(|retry| now < retry.yields_until);
        let key = match self.failed_rounds > 0 && self.failed_rounds.is_multiple_of(2) {
            true => self.order.values().min_by_key(|key| attempts(key)),
            false => (self.order.values().find(|key| !yields(key))).or(self.order.values().next()),
        };
        self.start(&key?.clone())
    }

    /// Takes a new critical incident past the summaries of a chat, unless there are many.
    fn pop_critical(&mut self, now: Timestamp) -> Option<Job> {
        let mut critical = self.waiting.values().filter(|(_, job)| job.is_critical_news());
        let key = critical.next()?.1.key.clone();
        let is_admitted = self.storm.admits_critical(1 + critical.count(), now) && !self.retries.contains_key(&key);
        is_admitted.then(|| self.start(&key))?
    }

    /// Takes an edit, which must not wait for a summary, because a summary removes no buttons.
    fn pop_edit(&mut self) -> Option<Job> {
        let (_, job) = self.waiting.values().find(|(_, job)| job.is_edit())?;
        self.start(&job.key.clone())
    }

    fn start(&mut self, key: &IncidentKey) -> Option<Job> {
        let (position, job) = self.waiting.remove(key)?;
        self.order.remove(&position);
        self.busy.insert(job.key.clone());
        Some(job)
    }
}
