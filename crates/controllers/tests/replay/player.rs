//! Plays a timeline on tokio's paused clock.

use super::{
    api,
    cluster::Shared,
    defects::{Defect, Defects},
    fix_judge::FixJudge,
    history_judge::HistoryJudge,
    judge::{Incident, Judge, Moment},
    objects::text,
    outcome::{Outcome, STEP},
    pager::Actor,
    people::{self, Deed, Does, Reach, object_of},
    server::{self, OWN_NAMESPACE},
    services::Services,
    timeline::{Action, QuotaState, Step, Timeline, show},
    truth::{Truth, check_verdicts, check_why},
};
use crate::{notifications::Directory, remediation::Latest, testing::Harness};
use http::StatusCode;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{access::Scope, controller::ControllerState, fix::Freeze};
use opsdeck_cluster::journal::{Journal, SHARDS, Shard};
use opsdeck_domain::{
    incidents::record::status::{is_open, opened_at},
    notifications::silences::request::requested,
};
use opsdeck_resources::{GROUP, Issue, Severity, moment, vocabulary::VoteChoice};
use opsdeck_store::{fixes::FixStore, lock};
use serde_json::Value;
use std::{collections::VecDeque, mem, ops::RangeInclusive, sync::Arc, time::Duration};
use tempfile::TempDir;
use tokio::{
    runtime,
    sync::watch,
    time::{Instant, interval_at, sleep},
};

/// A paused clock jumps to the next timer while a socket is read. Ticks keep these jumps short.
const TICKS_PER_SECOND: u32 = 10;
/// Keeps the steps apart from the timers of the controllers, whose order would be left to chance.
const OFFSET: Duration = Duration::from_millis(10);
/// The age of the cluster at the start. New objects would get more time from the rules.
const AGE: SignedDuration = SignedDuration::from_hours(24);
/// The cluster runs for this time after its creation, and again before the start.
const WARM_UP_SECONDS: i64 = 20 * 60;
/// A controller that has failed to write reports that until its next attempt.
const RETRY_TIME: SignedDuration = SignedDuration::from_mins(1);
/// The record of a request is written within this many seconds.
const RECORD_DELAY: i64 = 2;

pub(super) struct Player {
    timeline: Timeline,
    pub harness: Harness,
    pub cluster: Shared,
    services: Services,
    pub fixes: Arc<FixStore>,
    pub directory: Arc<Directory>,
    pub state: TempDir,
    pub journal: Journal,
    pub latest: watch::Receiver<Latest>,
    pub outcome: Outcome,
    judge: Judge,
    pub fix_judge: FixJudge,
    pub history_judge: HistoryJudge,
    pub defects: Defects,
    /// The last time at which the server was stopped, or could not write.
    hindered_at: Option<Timestamp>,
    /// The second since which writes fail.
    unwritable_since: Option<i64>,
    /// The periods in which a process has paged from memory, and at whose end it was stopped.
    unrecorded: Vec<RangeInclusive<i64>>,
}

/// Fails for a step that cannot be applied, a controller that fails, and an untrue message.
pub(super) fn play(timeline: Timeline) -> Result<Outcome, String> {
    with_player(timeline, async |mut player: Player| match player.run().await {
        Ok(()) => Ok(player.outcome),
        Err(error) => Err(format!("{error}\n\n{}", player.outcome.story())),
    })
}

/// Sets up the cluster of a timeline, and starts the controllers.
pub(super) fn with_player<T>(
    timeline: Timeline,
    run: impl AsyncFnOnce(Player) -> Result<T, String>,
) -> Result<T, String> {
    let mut builder = runtime::Builder::new_current_thread();
    builder
        .enable_all()
        .start_paused(true)
        .build()
        .unwrap()
        .block_on(async {
            let (harness, cluster) = (Harness::at(timeline.start), Shared::default());
            let mut player = Player {
                services: Services::start(cluster.clone(), harness.clock.clone()).await,
                outcome: Outcome::new(timeline.start),
                fixes: Arc::default(),
                directory: Arc::default(),
                state: TempDir::new().unwrap(),
                journal: Journal::default(),
                latest: watch::channel(None).1,
                judge: Judge::new(timeline.judged_pagers.clone().unwrap_or_default()),
                fix_judge: FixJudge::default(),
                history_judge: HistoryJudge::default(),
                hindered_at: None,
                defects: Defects::default(),
                unwritable_since: None,
                unrecorded: Vec::new(),
                timeline,
                harness,
                cluster,
            };
            player.set_up().await?;
            // Boxed, because a debug build copies a future into each wrapper on the stack.
            Box::pin(run(player)).await
        })
}

impl Player {
    async fn set_up(&mut self) -> Result<(), String> {
        let start = self.timeline.start;
        let created = start - AGE;
        self.harness.catalog.set_own_namespace(OWN_NAMESPACE);
        self.store(&server::policy(), created).await?;
        let steps = mem::take(&mut self.timeline.setup);
        for step in &steps {
            let applied = self.apply(step, created).await;
            applied.map_err(|error| format!("start: {}: {error}", step.label))?;
        }
        // The server asks Prometheus for the signals that any step names.
        self.timeline.setup = steps;
        let age = AGE.as_secs();
        for second in (0..WARM_UP_SECONDS).chain(age - WARM_UP_SECONDS..age) {
            lock(&self.cluster).tick(created + SignedDuration::from_secs(second));
        }
        self.add_captured(start)?;
        self.start_server();
        Ok(())
    }

    /// Replaces the running controllers, so only the stored objects remain.
    fn start_server(&mut self) {
        let api = api::client(self.cluster.clone(), self.harness.clock.clone());
        let (url, state) = (&self.services.url, self.state.path());
        (self.fixes, self.journal, self.directory, self.latest) =
            server::start(&mut self.harness, &self.timeline, api, url, state);
    }

    async fn run(&mut self) -> Result<(), String> {
        let mut steps = VecDeque::from(mem::take(&mut self.timeline.steps));
        let mut truth = Truth::default();
        let mut ticks = interval_at(Instant::now() + OFFSET, Duration::from_secs(1) / TICKS_PER_SECOND);
        ticks.tick().await;
        for elapsed in (0..self.timeline.end.as_secs()).map(SignedDuration::from_secs) {
            let now = self.timeline.start + elapsed;
            let mut approvals = Vec::new();
            while let Some(step) = steps.pop_front_if(|step| step.at <= elapsed) {
                if matches!(step.action, Action::Approve {} | Action::Person { .. }) {
                    approvals.push(step);
                } else {
                    self.take(step, now).await?;
                }
            }
            let news = lock(&self.cluster).tick(now);
            news.into_iter().for_each(|line| self.outcome.note(now, "pods", line));
            // A fix can be applied while its vote is stored, so it would race with the tick above.
            for step in approvals {
                self.take(step, now).await?;
            }
            for _ in 1..TICKS_PER_SECOND {
                self.add_captured(self.harness.clock.now())?;
                ticks.tick().await;
            }
            // The clock advances only when no task is left, so no write is half done afterwards.
            sleep(OFFSET).await;
            let snapshot = self.harness.catalog.snapshot();
            self.outcome.observe(&snapshot, &self.fixes.plans(&snapshot), now);
            self.outcome.observe_verdicts(&self.journal, now);
            let observed = truth.observe(&snapshot, lock(&self.cluster).stopped(), now);
            observed.map_err(|error| format!("at {}: contradiction: {error}", show(elapsed)))?;
            for notification in self.services.take() {
                let checked = truth.check(&notification.body, notification.time);
                if let Some(delivered) = self.defects.deliver(notification, &self.outcome.pagers) {
                    self.outcome.receive(delivered);
                }
                checked.map_err(|error| format!("at {}: untrue message: {error}", show(elapsed)))?;
            }
            self.check_controllers(now)?;
            if self.timeline.judged_pagers.is_some() {
                let judged = self.check_invariants(now);
                judged.map_err(|error| format!("at {}: {error}", show(elapsed)))?;
                if steps.is_empty() && self.timeline.must_end && self.judge.is_over(elapsed.as_secs()) {
                    break;
                }
            }
            ticks.tick().await;
        }
        let (snapshot, now) = (self.harness.catalog.snapshot(), self.harness.clock.now());
        if self.timeline.judged_pagers.is_some() {
            if self.timeline.must_end && !self.judge.is_over(self.second(now)) {
                return Err("at the end: invariant 4: an incident or an alert is still open".into());
            }
            let routes = self.directory.routes(&snapshot, now).await;
            let pagers = &self.outcome.pagers;
            check_why(&snapshot, &routes, pagers, &self.unrecorded, &self.defects, now)
                .map_err(|error| format!("at the end: {error}"))?;
            let judged = self.history_judge.check_end(&self.harness, &self.defects, now).await;
            judged.map_err(|error| format!("at the end: {error}"))?;
        }
        check_verdicts(&self.journal, &snapshot)
    }

    /// Sets the wall clock to `start` after the start of the replay, and plays the steps of `part`
    /// from there. Checks only the controllers, because the other checks read all kept incidents.
    pub(super) async fn skip_to_and_run(&mut self, start: SignedDuration, part: Timeline) -> Result<(), String> {
        let (start, mut steps) = (self.timeline.start + start, VecDeque::from(part.steps));
        self.harness.jump(start.duration_since(self.harness.clock.now()));
        lock(&self.cluster).collect_garbage();
        let mut ticks = interval_at(Instant::now() + OFFSET, Duration::from_secs(1) / TICKS_PER_SECOND);
        ticks.tick().await;
        for elapsed in (0..part.end.as_secs()).map(SignedDuration::from_secs) {
            let now = start + elapsed;
            while let Some(step) = steps.pop_front_if(|step| step.at <= elapsed) {
                self.take(step, now).await?;
            }
            lock(&self.cluster).tick(now);
            for _ in 0..TICKS_PER_SECOND {
                ticks.tick().await;
            }
            for notification in self.services.take() {
                self.outcome.receive(notification);
            }
            self.check_controllers(now)?;
        }
        Ok(())
    }

    fn check_invariants(&mut self, now: Timestamp) -> Result<(), String> {
        let snapshot = self.harness.catalog.snapshot();
        if self.hindered_at == Some(now) {
            self.fix_judge.disturb(now);
        }
        let (catalog, is_hindered) = (&self.harness.catalog, self.hindered_at == Some(now));
        self.history_judge
            .check(catalog, &lock(&self.cluster), is_hindered, &self.defects, now)?;
        let plans = self.fixes.plans(&snapshot);
        self.fix_judge
            .check(&plans, &mut lock(&self.cluster), &self.defects, now)?;
        let open = snapshot.objects::<Issue>().filter(|it| is_open(it));
        let mut incidents = Vec::from_iter(open.map(|issue| Incident {
            object: object_of(issue),
            opened_at: self.second(opened_at(issue)),
            is_critical: issue.spec.severity == Severity::Critical,
        }));
        self.defects.change_incidents(&mut incidents);
        self.judge.check(&Moment {
            now: self.second(now),
            pods: lock(&self.cluster).pods(),
            pagers: &self.outcome.pagers,
            incidents,
            under_repair: self.fix_judge.under_repair.clone(),
            is_disturbed: self.hindered_at == Some(now) || !lock(&self.services.pager_status).is_success(),
        })
    }

    fn second(&self, now: Timestamp) -> i64 {
        now.duration_since(self.timeline.start).as_secs()
    }

    async fn take(&mut self, step: Step, now: Timestamp) -> Result<(), String> {
        let applied = self.apply(&step, now).await;
        applied.map_err(|error| format!("at {}: {}: {error}", show(step.at), step.label))?;
        self.outcome.note(now, STEP, step.label);
        Ok(())
    }

    /// Without this check, a controller that does not work would pass as one that is quiet.
    fn check_controllers(&mut self, now: Timestamp) -> Result<(), String> {
        if self.harness.is_hindered() {
            self.hindered_at = Some(now);
        }
        if self.hindered_at >= Some(now - RETRY_TIME) {
            return Ok(());
        }
        let elapsed = now.duration_since(self.timeline.start);
        let controllers = self.harness.runtime().statuses().report().controllers;
        match controllers.iter().find(|it| it.state == ControllerState::Failing) {
            Some(it) => Err(format!(
                "at {}: the controller {} fails: {}",
                show(elapsed),
                it.name,
                it.message
            )),
            None => Ok(()),
        }
    }

    fn add_captured(&mut self, now: Timestamp) -> Result<(), String> {
        while let Some(record) = self.timeline.capture.next_due(now) {
            let added = lock(&self.cluster).add_captured(record.content, record.time);
            added.map_err(|error| format!("capture: {}: {error}", record.time))?;
        }
        Ok(())
    }

    async fn apply(&mut self, step: &Step, now: Timestamp) -> Result<(), String> {
        let (is_setup, second) = (now < self.timeline.start, self.second(now));
        for target in &step.targets {
            match &step.action {
                Action::Apply(object) if text(&object["apiVersion"]).starts_with(GROUP) => {
                    self.store(object, now).await?
                }
                Action::Patch { with } if target.starts_with("Issue/") => {
                    server::edit_incident(&self.harness, target, Some(with)).await?
                }
                Action::Delete {} if target.starts_with("Issue/") => {
                    server::edit_incident(&self.harness, target, None).await?
                }
                Action::Silence { with, after } if !is_setup => {
                    let delay = after
                        .as_deref()
                        .map_or(SignedDuration::ZERO, |text| text.parse().unwrap());
                    let mut body = with.clone();
                    body["reason"] = target.as_str().into();
                    let body = serde_json::from_value(body).map_err(|error| error.to_string())?;
                    let silence =
                        requested(&body, "on-call", now + delay).map_err(|error| error.message.to_string())?;
                    if let Some((namespace, end)) = silence.namespace.as_ref().zip(silence.ends_at.as_deref()) {
                        self.judge.silence(namespace, self.second(moment::parse(end).unwrap()));
                    }
                    self.harness.catalog.edit_silences(now, |it| it.all.push(silence));
                }
                Action::Rule { title, text } if !is_setup => {
                    let mut rules = self.harness.catalog.snapshot().log_rules().all.clone();
                    rules.push(opsdeck_api::log_rule::LogRule {
                        id: format!("rule-{}", rules.len()),
                        title: title.clone(),
                        advice: "Ask the team.".into(),
                        text: text.clone(),
                        namespace: Some(target.clone()),
                        author: "on-call".into(),
                        ..Default::default()
                    });
                    self.harness
                        .catalog
                        .set_log_rules(opsdeck_domain::incidents::evidence::log_rules::SavedRules::new(rules));
                }
                Action::Acknowledge {} if !is_setup => {
                    let deeds = server::acknowledge(&self.harness, target).await?;
                    deeds.into_iter().for_each(|deed| self.judge.add_deed(deed, second));
                }
                Action::Person {
                    does,
                    rights,
                    commenter,
                } if !is_setup => {
                    match self
                        .act(target, *does, &people::grants(rights.clone(), *commenter), now)
                        .await
                    {
                        Some(deed) if *does == Does::Comment => {
                            self.fix_judge.add_note(&deed.object, &self.harness.catalog.snapshot())
                        }
                        Some(deed) => {
                            if *does == Does::Delete {
                                self.fix_judge.delete_notes(&deed.object);
                            }
                            self.judge.add_deed(deed, second);
                        }
                        None => self.outcome.note(now, STEP, format!("{does:?} has no effect")),
                    }
                }
                Action::InPager { does, channel, webhook } if !is_setup => {
                    let channel = channel.as_deref().unwrap_or("pager");
                    self.act_in_pager(channel, target, *does, *webhook, now).await?;
                }
                Action::Pagers {} if !is_setup => {
                    *lock(&self.services.pager_status) = match target.as_str() {
                        "up" => StatusCode::ACCEPTED,
                        "down" => StatusCode::SERVICE_UNAVAILABLE,
                        "refusing" => StatusCode::BAD_REQUEST,
                        _ => return Err("use up, down or refusing".into()),
                    }
                }
                Action::Writes {} if !is_setup => {
                    if !["up", "down", "flaky"].contains(&target.as_str()) {
                        return Err("use up, down or flaky".into());
                    }
                    self.harness.set_faults(|faults| {
                        faults.is_down = target == "down";
                        faults.is_flaky = target == "flaky";
                    });
                    self.unwritable_since = (target != "up").then(|| self.unwritable_since.unwrap_or(second));
                }
                Action::Quota { is } if !is_setup => {
                    let mut full = lock(&self.harness.source.full_namespaces);
                    match is {
                        QuotaState::Full => full.insert(target.clone()),
                        QuotaState::Free => full.remove(target),
                    };
                }
                Action::Plant {} if !is_setup => {
                    if let Some(request) = self.defects.plant(target, &self.outcome.pagers, now)? {
                        self.outcome.receive(request);
                    }
                }
                Action::Stop {} | Action::Restart { .. } if !is_setup => {
                    self.unrecorded
                        .extend(self.unwritable_since.map(|since| since - RECORD_DELAY..=second));
                    if matches!(step.action, Action::Stop {}) {
                        self.harness.stop();
                    } else {
                        let shards = (0..SHARDS).filter_map(|it| Shard::decode(&self.journal.shard(it).encode().ok()?));
                        let shards = shards.collect();
                        self.start_server();
                        self.fix_judge.disturb(now);
                        if matches!(step.action, Action::Restart { journal: true }) {
                            self.journal.restore(shards, now);
                        }
                    }
                }
                Action::Freeze {} if !is_setup => {
                    let is_stored = target == "start" && !self.defects.has(Defect::LostFreeze);
                    let freezes = Vec::from_iter(is_stored.then(Freeze::default));
                    let changed = self.fixes.change_control(|it| it.freezes.clone_from(&freezes)).await;
                    changed.map_err(|error| error.to_string())?;
                    self.fix_judge.is_frozen = target == "start";
                }
                Action::Approve {} if !is_setup => {
                    self.vote(target, VoteChoice::Approved, now).await?;
                    let deed = Deed {
                        does: Does::Approve,
                        object: target.clone(),
                        rights: Scope::Cluster,
                        reach: Reach::Operated,
                        is_critical: false,
                    };
                    self.judge.add_deed(deed, second);
                }
                action => {
                    lock(&self.cluster).apply(action, target, is_setup, now)?;
                    if let Action::Behave(behavior, _) = action {
                        self.judge.inject(target, behavior, second);
                    }
                }
            }
        }
        Ok(())
    }

    async fn act_in_pager(
        &mut self,
        channel: &str,
        object: &str,
        does: Does,
        has_webhook: bool,
        now: Timestamp,
    ) -> Result<(), String> {
        let second = self.second(now);
        let Some(alert) = self.outcome.pagers.find(channel, object) else {
            self.outcome.note(now, STEP, format!("{does:?} has no effect"));
            return Ok(());
        };
        let state = match does {
            Does::Acknowledge => &mut alert.acknowledged,
            Does::Resolve => &mut alert.resolved,
            _ => return Err("use acknowledge or resolve".into()),
        };
        let is_new = state.is_none();
        state.get_or_insert((second, Actor::Person));
        if is_new {
            self.judge.add_deed_in_pager(alert, does, second);
        }
        if is_new && has_webhook && does == Does::Acknowledge {
            let key = alert.key.clone();
            let deeds = self.report_acknowledgement(channel, &key, now).await;
            deeds.into_iter().for_each(|deed| self.judge.add_deed(deed, second));
        }
        Ok(())
    }

    /// Stores one of Opsdeck's own objects, such as a policy.
    async fn store(&mut self, object: &Value, now: Timestamp) -> Result<(), String> {
        self.judge.apply_policy(object);
        let text = object.to_string().replace("$RECEIVER", &self.services.url);
        let mut object: Value = serde_json::from_str(&text).unwrap();
        object["metadata"]["creationTimestamp"] = now.to_string().into();
        let stored = self.harness.store.load(vec![object]).await;
        stored.map_err(|error| error.to_string())
    }
}
