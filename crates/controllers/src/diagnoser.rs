//! Gathers the inputs of the diagnosis from a live cluster, and diagnoses them. The controller
//! `incidents` and the commands `diagnose` and `fix` all use it, so they see the same problems.

mod changes;

use self::changes::Changes;
use crate::{
    decisions::DecisionLog,
    prometheus::{SignalReader, SignalSettings},
};
use jiff::Timestamp;
use opsdeck_cluster::{
    ObjectWatches, Touched, Unreachable,
    credentials::CredentialReader,
    manifests::{HelmDescriptions, Manifests},
    signals::{Pace, Sampler},
};
use opsdeck_diagnosis::{
    Cause, Cluster, Diagnosis, LogRules, MetricsSource, Past, Recoveries, ResourceRef, Scope, Standings, Unread,
};
use opsdeck_domain::incidents::evidence::findings::sanitized;
use std::{mem, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    task::{JoinError, spawn_blocking},
    time::{Instant, sleep, sleep_until, timeout_at},
};

/// Delay after a change, so that one diagnosis covers related changes.
const MIN_PAUSE: Duration = Duration::from_millis(500);
/// Pause after a diagnosis, as a multiple of its duration. Limits the CPU use to a fifth of a core.
const PAUSE_FACTOR: u32 = 4;
/// Time between two diagnoses if no object changes. Settle times end without a change.
const RESYNC_INTERVAL: Duration = Duration::from_secs(10);
/// Up to this size, a server diagnoses everything after each change, so its pages follow at once.
const MAX_UNSCREENED_PODS: usize = 500;
/// Time between two complete diagnoses of a large cluster. They see what no change announces, such
/// as a missed schedule.
const COMPLETE_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub struct Diagnoser {
    pub watches: ObjectWatches,
    pub(crate) sampler: Sampler,
    credentials: CredentialReader,
    recoveries: Recoveries,
    past: Arc<Past>,
    /// The terminal shows expected states, and a server opens no incidents for them.
    shows_expected: bool,
    reports_single_runs: bool,
    /// The namespace of the Jobs of coding agents, whose runs show their own failures.
    work_namespace: Option<String>,
    owner_label: Option<String>,
    /// The first end of an expected state.
    expected_until: Option<Instant>,
    /// The time that the last diagnosis has taken.
    pub(crate) took: Duration,
    checked_at: Instant,
    /// None in the terminal and in a small cluster.
    changes: Option<Changes>,
    /// The next regular diagnosis of a large cluster. Earlier ones sample nothing, and keep no
    /// states.
    regular_at: Instant,
    is_early: bool,
    scope: Scope,
    complete_at: Instant,
    /// False if the last diagnosis has followed only the workloads of its scope.
    pub(crate) is_complete: bool,
    pub(crate) prometheus: Option<SignalReader>,
    rules: watch::Receiver<LogRules>,
    /// The rules that people have saved. They follow those of the file.
    pub(crate) saved_rules: LogRules,
    /// None in a server, which has its journal instead.
    manifests: Option<Manifests>,
    descriptions: Option<HelmDescriptions>,
    log: DecisionLog,
}

#[derive(Debug, thiserror::Error)]
pub enum AccessError {
    #[error(transparent)]
    Unreachable(#[from] Unreachable),
    #[error("you may not list the pods any more")]
    PodsForbidden,
}

impl Diagnoser {
    /// Returns the diagnoser of a command in the terminal.
    pub fn new(watches: ObjectWatches) -> Self {
        Self::with_pace(watches, Pace::Terminal)
    }

    pub fn with_pace(watches: ObjectWatches, pace: Pace) -> Self {
        Self {
            sampler: Sampler::new(&watches, pace),
            manifests: (pace == Pace::Terminal && !watches.remembers()).then(|| Manifests::new(&watches)),
            descriptions: None,
            watches,
            credentials: CredentialReader::default(),
            recoveries: Recoveries::default(),
            past: Arc::default(),
            shows_expected: pace == Pace::Terminal,
            reports_single_runs: false,
            work_namespace: None,
            owner_label: None,
            expected_until: None,
            took: Duration::ZERO,
            checked_at: Instant::now(),
            changes: None,
            regular_at: Instant::now(),
            is_early: false,
            scope: Scope::default(),
            complete_at: Instant::now(),
            is_complete: true,
            prometheus: None,
            rules: watch::channel(LogRules::default()).1,
            saved_rules: LogRules::default(),
            log: DecisionLog::default(),
        }
    }

    pub fn without_manifests(mut self) -> Self {
        self.manifests = None;
        self
    }

    /// Helm keeps the description of an upgrade in a Secret, so this needs the right to read those.
    pub fn reading_helm_descriptions(mut self, is_on: bool) -> Self {
        self.descriptions = (is_on && self.manifests.is_none()).then(|| HelmDescriptions::new(&self.watches));
        self
    }

    /// Each diagnosis uses the latest rules of the channel.
    pub fn with_rules(mut self, rules: watch::Receiver<LogRules>) -> Self {
        self.rules = rules;
        self
    }

    pub fn with_owner_label(mut self, label: Option<String>) -> Self {
        self.owner_label = label;
        self
    }

    pub fn reporting_single_runs(mut self, is_on: bool) -> Self {
        self.reports_single_runs = is_on;
        self
    }

    #[must_use]
    pub fn with_work_namespace(mut self, namespace: Option<String>) -> Self {
        self.work_namespace = namespace;
        self
    }

    pub fn with_prometheus(mut self, settings: Option<SignalSettings>) -> Self {
        let (namespaces, proxy) = (self.watches.namespaces(), self.watches.service_proxy());
        self.prometheus = settings.map(|settings| SignalReader::new(settings, namespaces, Some(proxy)));
        self
    }

    /// Continues the incidents that another process has opened. See [`Past::resume`].
    pub(crate) fn resume(
        &mut self,
        incidents: Vec<(ResourceRef, Cause, Option<Timestamp>)>,
        recoveries: Recoveries,
        now: Timestamp,
    ) {
        let objects = incidents.iter().map(|(object, ..)| object);
        self.sampler.resume(objects.chain(recoveries.workloads()));
        self.recoveries = recoveries;
        Arc::make_mut(&mut self.past).resume(incidents, now);
    }

    /// Fails if the objects are outdated or lack the pods, because the cluster could seem healthy.
    pub async fn check_access(&mut self) -> Result<(), AccessError> {
        self.checked_at = Instant::now();
        self.watches.wait_until_listed(|_, _| {}).await?;
        self.watches.probe().await?;
        let may_list_pods = self.watches.may_list_pods();
        may_list_pods.then_some(()).ok_or(AccessError::PodsForbidden)
    }

    /// Returns the objects with their logs and signals, and their problems. Fails if a rule panics.
    pub async fn diagnose(&mut self, now: Timestamp) -> Result<(Cluster, Diagnosis), JoinError> {
        let started = Instant::now();
        let mut cluster = self.watches.cluster();
        let is_large = !self.shows_expected && cluster.pods.len() > MAX_UNSCREENED_PODS;
        self.changes = is_large.then(|| self.changes.take().unwrap_or_else(Changes::new));
        self.is_early = is_large && started < self.regular_at;
        cluster.log_rules = self.rules.borrow().and(&self.saved_rules);
        cluster.owner_label.clone_from(&self.owner_label);
        if self.watches.remembers() && !self.is_early {
            self.watches.journal().share_past(&mut self.past);
        }
        cluster.past = self.past.clone();
        let mut part = self.part(&cluster, now);
        self.took = started.elapsed();
        self.add_signals(&mut cluster, &mut part, now).await;
        if let Some(descriptions) = &mut self.descriptions {
            descriptions.update(&cluster).await;
            descriptions.add_to(&mut cluster);
            if let Some(part) = &mut part {
                descriptions.add_to(part);
            }
        }
        let compared = part.as_ref().filter(|_| !self.is_early).cloned();
        let (mut diagnosis, mut cluster) = self.find_problems(cluster, compared, now).await?;
        // The findings tell which manifests to read, and the manifests add to the findings.
        if self
            .manifests
            .as_mut()
            .is_some_and(|it| it.follow(&cluster, &diagnosis))
        {
            (diagnosis, cluster) = self.find_problems(cluster, None, now).await?;
        }
        self.credentials
            .add_for_fixes(&diagnosis, &mut cluster, &self.watches)
            .await;
        if let Some(namespace) = &self.work_namespace {
            diagnosis.findings.retain(|it| it.resource.namespace != *namespace);
        }
        let mut expected_until = None;
        if !self.shows_expected {
            expected_until = diagnosis.withhold_expected(self.reports_single_runs);
        }
        let diagnosed = Instant::now();
        self.recoveries.apply(&mut diagnosis, now);
        if self.is_complete {
            self.log.diagnosis(&diagnosis);
        } else {
            self.log.partial_diagnosis(&diagnosis);
        }
        let followed = part.as_ref().filter(|_| !self.is_complete).unwrap_or(&cluster);
        self.past = Arc::new(Past::after(followed, &diagnosis, now));
        let until = expected_until.into_iter().chain(self.past.next_deadline()).min();
        self.expected_until = until.and_then(|until| started.checked_add(until.duration_since(now).unsigned_abs()));
        self.sampler.follow(&diagnosis);
        if let Some(changes) = &mut self.changes {
            changes.screen.follow(&diagnosis);
        }
        self.took += diagnosed.elapsed();
        match &mut self.changes {
            Some(changes) if self.is_early => changes.add_work(self.took),
            _ => {
                self.regular_at = self
                    .sampler
                    .next_round()
                    .unwrap_or(started)
                    .max(Instant::now() + self.pause())
            }
        }
        Ok((cluster, diagnosis))
    }

    /// Returns the objects of the scope, unless they are too many to save work.
    fn part(&mut self, cluster: &Cluster, now: Timestamp) -> Option<Cluster> {
        self.is_complete = true;
        let changes = self.changes.as_mut()?;
        changes.collect(&self.watches);
        let touched = mem::take(&mut changes.undiagnosed);
        let mut part = self.watches.part(self.scope.namespaces(touched.namespaces, now));
        if part.pods.len() > cluster.pods.len() / 3 {
            return None;
        }
        self.is_complete = touched.everything || (!self.is_early && self.complete_at <= Instant::now());
        if self.is_complete {
            self.complete_at = Instant::now() + COMPLETE_INTERVAL;
            self.scope.reset();
        }
        self.watches.journal().add_to(&mut part, now);
        (part.log_rules, part.past) = (cluster.log_rules.clone(), cluster.past.clone());
        Some(part)
    }

    async fn add_signals(&mut self, cluster: &mut Cluster, part: &mut Option<Cluster>, now: Timestamp) {
        let followed = part.as_mut().filter(|_| !self.is_complete).unwrap_or(&mut *cluster);
        self.watches.add_logs(followed, now).await;
        self.sampler.note_states(followed, now);
        let logs = mem::take(&mut followed.logs);
        cluster.logs = logs;
        self.credentials.add_known(cluster);
        if let Some(prometheus) = &mut self.prometheus {
            let signals = prometheus.read(cluster, self.sampler.has_problems(), now).await;
            cluster.unread_metrics = prometheus.warning().map(|_| Unread::Failed);
            self.sampler.merge(MetricsSource::Prometheus, &signals);
            if signals.end().is_some() {
                self.scope.reset();
            }
        }
        match self.is_early {
            true => self.sampler.copy_to(cluster),
            false => self.sampler.add_to(cluster, now).await,
        }
        self.credentials.add_to(cluster, &self.watches).await;
        if let Some(part) = part.as_mut().filter(|_| !self.is_early) {
            part.config_credentials.clone_from(&cluster.config_credentials);
            part.credential_cache = cluster.credential_cache.clone();
            self.sampler.copy_to(part);
            (part.logs, part.unread_metrics) = (cluster.logs.clone(), cluster.unread_metrics);
        }
    }

    async fn find_problems(
        &mut self,
        mut cluster: Cluster,
        part: Option<Cluster>,
        now: Timestamp,
    ) -> Result<(Diagnosis, Cluster), JoinError> {
        if let Some(manifests) = &mut self.manifests {
            cluster.drifts = manifests.drifts(&cluster, now).await;
        }
        let started = Instant::now();
        let journal = (self.watches.remembers() && !self.is_early).then(|| self.watches.journal());
        let mut scope = mem::take(&mut self.scope);
        let diagnosed = spawn_blocking(move || {
            let (diagnosis, is_partial) = scope.diagnose(&cluster, part.as_ref(), now);
            // scripts/costs counts these lines.
            tracing::debug!(is_partial, "diagnosed");
            if let Some(journal) = journal.filter(|_| !is_partial) {
                journal.follow(&Standings::new(&cluster, &diagnosis), now);
            }
            (sanitized(diagnosis, &cluster), cluster, scope)
        });
        let diagnosed = diagnosed.await;
        self.took += started.elapsed();
        let (diagnosis, cluster, scope) = diagnosed?;
        self.scope = scope;
        Ok((diagnosis, cluster))
    }

    /// Counts the logs that a rollout is about to delete.
    pub(crate) async fn read_leaving_logs(&mut self, now: Timestamp) {
        let mut cluster = self.watches.cluster();
        cluster.log_rules = self.rules.borrow().clone();
        self.credentials.add_known(&mut cluster);
        self.sampler.read_leaving_logs(&cluster, now).await;
    }

    pub fn prometheus_warning(&self) -> Option<String> {
        self.prometheus.as_ref()?.warning().map(str::to_owned)
    }

    /// Returns the shortest time until the next diagnosis.
    pub fn pause(&self) -> Duration {
        MIN_PAUSE.max(self.took * PAUSE_FACTOR)
    }

    /// Waits until the next diagnosis can have another result.
    pub async fn wait(&mut self) {
        // A round stays due while the cluster cannot be read.
        let next_round = self
            .changes
            .as_ref()
            .map_or(self.sampler.next_round(), |_| Some(self.regular_at));
        let next_round = next_round.filter(|next| *next > self.checked_at);
        let next = next_round.unwrap_or(self.checked_at + RESYNC_INTERVAL);
        let expected_until = self
            .expected_until
            .take()
            .map(|until| until.max(Instant::now() + self.pause()));
        let next = expected_until.map_or(next, |until| until.min(next));
        if let Some(changes) = &mut self.changes {
            let _ = timeout_at(next, changes.wait(&mut self.watches, &self.past)).await;
            return;
        }
        self.watches.move_touched(&mut Touched::default());
        tokio::select! {
            () = self.watches.changed() => sleep(self.pause()).await,
            () = sleep_until(next) => {}
        }
    }
}
