//! The work of one leader, from its election until it may no longer write.
//!
//! A lane gets its entries only from a conditional write that has succeeded. So a delivery is
//! stored before it is sent, and a catalog that lags behind the former leader repeats nothing.

mod abandoned;
mod findings;
mod records;
mod requests;

use super::{
    Destination, Directory, Notifications, key_of,
    lane::{Lane, Lanes, Load},
    policy_status::PolicyStatuses,
};
use crate::{
    decisions::{DecisionLog, IncidentLogs},
    runtime::{ChangeFeed, Context, IncidentKey, Problem, Queue, changed_incidents, ticks},
};
use futures_util::{FutureExt as _, StreamExt as _, future::BoxFuture, stream::FuturesUnordered};
use jiff::Timestamp;
use opsdeck_api::notification::PolicyRef;
use opsdeck_channels::Outcome;
use opsdeck_domain::{
    notifications::{
        channels::status::Tally,
        outbox::can_have_news,
        pagers::Pagers,
        record::{MAX_AGE, alert::AlertKey},
        routing::route::Route,
    },
    storage::stored::keys::DELIVERIES,
};
use opsdeck_resources::{Address, Issue, Kind, RemediationPlan, Typed as _};
use opsdeck_store::{catalog::Snapshot, source::WriteError};
use records::{Memory, RecordWrite};
use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    pin::pin,
    sync::Arc,
    time::Duration,
};
use tokio::{
    task::yield_now,
    time::{Instant, sleep},
};

const MAX_PARALLEL_WRITES: usize = 8;

const NOT_STORED: &str = "Some notifications cannot be stored in their incident, so they can be late or repeated. \
    `opsdeck rbac` prints the permissions that Opsdeck needs, and the log of the server has the reason.";

pub(super) struct Term<'a> {
    context: &'a Context,
    directory: &'a Directory,
    settings: &'a Notifications,
    routes: Vec<Route>,
    lanes: &'a mut Lanes,
    queue: Queue<IncidentKey>,
    /// The last state of the catalog with current Issues. None while there is no channel.
    previous: Option<Arc<Snapshot>>,
    /// `previous` is from the last round.
    is_previous_current: bool,
    memories: BTreeMap<IncidentKey, Memory>,
    pagers: &'a mut Pagers,
    abandoned: abandoned::Search,
    /// The deleted Issues whose messages do not count for their successors yet.
    uncounted: Vec<Arc<Issue>>,
    statuses: PolicyStatuses,
    channel_log: DecisionLog,
    incident_logs: IncidentLogs,
    /// Not spawned, so that no request outlives the term.
    tasks: FuturesUnordered<BoxFuture<'a, Done>>,
}

enum Done {
    Record(Box<RecordWrite>, Result<(), WriteError>),
    Request {
        channel: String,
        load: Load,
        /// The key of a trigger, or with `true` that of a resolve.
        change: Option<(AlertKey, bool)>,
        outcome: Outcome,
    },
    Status(PolicyRef, Tally, Result<(), WriteError>),
}

impl<'a> Term<'a> {
    pub(super) fn new(
        context: &'a Context,
        settings: &'a Notifications,
        lanes: &'a mut Lanes,
        pagers: &'a mut Pagers,
    ) -> Self {
        Self {
            context,
            directory: &settings.directory,
            settings,
            routes: Vec::new(),
            lanes,
            queue: Queue::new(context.clock.clone(), MAX_PARALLEL_WRITES),
            previous: None,
            is_previous_current: false,
            memories: BTreeMap::new(),
            pagers,
            abandoned: abandoned::Search::default(),
            uncounted: Vec::new(),
            statuses: PolicyStatuses::default(),
            channel_log: DecisionLog::default(),
            incident_logs: IncidentLogs::default(),
            tasks: FuturesUnordered::new(),
        }
    }

    pub(super) async fn run(mut self) -> Infallible {
        let (context, directory) = (self.context, self.directory);
        let (mut feed, mut ticks, mut due) = (ChangeFeed::new(context.catalog.clone()), ticks(), None);
        let (mut refreshed_at, mut is_tick) = (Instant::now(), false);
        loop {
            let (snapshot, changed) = feed.read().await;
            // Most rounds are idle, and building the channels would be nearly all of their work.
            let is_idle = std::mem::take(&mut is_tick) && changed.as_ref().is_some_and(BTreeSet::is_empty);
            let mut has_other_channels = false;
            if !is_idle || directory.is_refresh_due(refreshed_at) {
                has_other_channels = self.refresh_channels(&snapshot).await;
                refreshed_at = Instant::now();
            }
            self.follow(&snapshot, changed, has_other_channels);
            if !self.uncounted.is_empty() {
                let (issues, routes) = (std::mem::take(&mut self.uncounted), self.routes.clone());
                self.meanwhile(directory.count_deleted(issues, routes, context.now()))
                    .await;
                if self.refresh_channels(&snapshot).await {
                    self.recheck_all(&snapshot, context.now());
                }
            }
            self.end_abandoned_alerts(&snapshot, context.now());
            let next_at = self.start_work(&snapshot, due.take());
            let pause = next_at.map(|at| at.duration_since(context.now()).try_into().unwrap_or_default());
            yield_now().await;
            tokio::select! {
                Some(done) = self.tasks.next() => self.finish(done),
                () = feed.changed() => {}
                () = directory.changed() => {}
                // The next round reconciles the incident, after it has read the changes.
                key = self.queue.start() => due = Some(key),
                () = sleep(pause.unwrap_or(Duration::MAX)) => {}
                _ = ticks.tick() => {
                    is_tick = true;
                    self.report(&snapshot);
                }
            }
            while let Some(Some(done)) = self.tasks.next().now_or_never() {
                self.finish(done);
            }
        }
    }

    /// Returns whether a channel was turned on or off, or has new settings or rules.
    async fn refresh_channels(&mut self, snapshot: &Snapshot) -> bool {
        let (directory, now) = (self.directory, self.context.now());
        let destinations = self.meanwhile(directory.destinations(snapshot, now)).await;
        self.set_channels(destinations)
    }

    /// Awaits a future while the writes and requests continue.
    async fn meanwhile<T>(&mut self, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        loop {
            tokio::select! {
                biased;
                output = &mut future => return output,
                Some(done) = self.tasks.next() => self.finish(done),
            }
        }
    }

    /// Queues the incidents that the changes of objects and channels affect. `changed` is None if
    /// the changes are unknown.
    fn follow(&mut self, snapshot: &Arc<Snapshot>, changed: Option<BTreeSet<Address>>, has_other_channels: bool) {
        let now = self.context.now();
        if has_other_channels || (changed.is_none() && !self.routes.is_empty()) {
            self.recheck_all(snapshot, now);
        }
        let unstored = self.directory.activity.unstored.take_changed();
        self.channel_log.channels(self.routes.len());
        if self.routes.is_empty() {
            self.previous = None;
            return;
        }
        unstored.into_iter().for_each(|key| self.queue.add(key));
        for Address { namespace, name, .. } in changed_incidents(changed.iter().flatten(), snapshot) {
            self.queue.add((namespace, name));
        }
        // The catalog drops the Issues when it may not read them, and that must resolve no page.
        let is_current = self.context.is_current(&[Kind::Issue]);
        let was_current = std::mem::replace(&mut self.is_previous_current, is_current);
        let Some(before) = is_current.then(|| self.previous.replace(snapshot.clone())).flatten() else {
            return;
        };
        let changed = changed.filter(|_| was_current);
        let changed = changed.map_or_else(|| before.addresses(Kind::Issue), Vec::from_iter);
        for former in changed.iter().filter_map(|address| before.object::<Issue>(address)) {
            self.remember_former(former, snapshot, now);
        }
    }

    /// Queues the incidents that can have news, for a new leader or a new channel.
    fn recheck_all(&mut self, snapshot: &Snapshot, now: Timestamp) {
        for issue in snapshot.objects::<Issue>().filter(|issue| can_have_news(issue, now)) {
            self.load_alerts(&key_of(issue), snapshot, now);
            self.queue.recheck(key_of(issue));
        }
        // An Issue can have been deleted while there was no channel.
        for key in self.pagers.holders.incidents() {
            self.queue.recheck(key.clone());
        }
        // A fix can be undone after the end of its incident.
        let plans = snapshot.objects::<RemediationPlan>();
        for plan in plans.filter(|plan| now.duration_since(plan.created_or_zero()) < MAX_AGE) {
            (self.queue).recheck((plan.namespace().to_owned(), plan.spec.issue_ref.name.clone()));
        }
    }

    fn report(&self, snapshot: &Snapshot) {
        let kept = self.directory.activity.unstored.causes(DELIVERIES, snapshot);
        let failure = self.queue.failures().pop().or(kept.first().map(|cause| &**cause));
        (self.context).report(failure.map(|failure| Problem::new(NOT_STORED, failure)));
    }

    /// Starts the writes and requests that are due. Returns the time of the next request.
    fn start_work(&mut self, snapshot: &Snapshot, due: Option<IncidentKey>) -> Option<Timestamp> {
        let now = self.context.now();
        for (policy, tally, change) in self.statuses.take_writes(snapshot, now) {
            let written = self.context.writer.write(change);
            (self.tasks).push(Box::pin(
                written.map(|result| Done::Status(policy, tally, result.map(drop))),
            ));
        }
        self.start_writes(due, snapshot, now);
        self.start_requests(snapshot, now)
    }

    /// Returns whether a channel was turned on or off, or has new settings or rules.
    fn set_channels(&mut self, destinations: Vec<Destination>) -> bool {
        let routes: Vec<_> = destinations
            .iter()
            .map(|destination| destination.route.clone())
            .collect();
        let is_same = |(old, new): (&Route, &Route)| {
            let selects_alike = old.rules == new.rules && old.owners == new.owners && old.throttle == new.throttle;
            old.id == new.id && old.since == new.since && old.settings == new.settings && selects_alike
        };
        let is_unchanged = self.routes.len() == routes.len() && self.routes.iter().zip(&routes).all(is_same);
        let mut former = std::mem::take(self.lanes);
        for destination in destinations {
            let id = destination.route.id.clone();
            let lane = match former.remove(&id) {
                Some(mut lane) => {
                    lane.destination = destination;
                    lane
                }
                None => Lane::new(destination),
            };
            self.lanes.insert(id, lane);
        }
        self.pagers.retain_channels(&routes);
        self.abandoned.refused_at.retain(|_, _| is_unchanged);
        self.routes = routes;
        !is_unchanged
    }

    fn finish(&mut self, done: Done) {
        match done {
            Done::Record(write, result) => self.finish_write(*write, result),
            Done::Request {
                channel,
                load,
                change,
                outcome,
            } => {
                if let Some((key, is_resolved)) = change {
                    self.note_answer(&channel, &key, is_resolved, &outcome.verdict);
                }
                self.finish_request(&channel, load, outcome);
            }
            Done::Status(_, _, Ok(())) => {}
            Done::Status(policy, tally, Err(WriteError::Conflict(..) | WriteError::Unavailable(_))) => {
                self.statuses.tally(&policy).merge(tally);
            }
            // The status is only information, so its failure must not stop any message.
            Done::Status(policy, _, Err(error)) => {
                tracing::warn!(policy.namespace, policy.name, %error, "cannot write the status of a NotificationPolicy");
            }
        }
    }
}
