//! Diagnoses a cluster while the server runs, and keeps its incidents up to date.

mod alerts;
mod failed_values;
mod recording;
mod relocation;
mod slow_writes;
#[cfg(test)]
mod tests;
mod writes;

pub(crate) use alerts::inspect_incidents;
pub(crate) use recording::new_objects;
pub use recording::{import_recording, write_findings, write_recorded_incidents};
pub use relocation::Relocation;
pub use writes::{stored_recoveries, write_incidents};

use crate::{
    decisions::DecisionLog,
    diagnoser::{AccessError, Diagnoser},
    notifications::Directory,
    remediation::Latest,
    runtime::{Context, Controller, Problem, Run},
    verdicts::Verdicts,
};
use jiff::Timestamp;
use opsdeck_api::diagnosis::DiagnosisStatus;
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_domain::{
    fixes::Observed,
    incidents::{
        evidence::{findings::status, observation::Observation},
        lifecycle::{IncidentTracker, OldProblems, from_alerts::evidence::AlertEvidence},
    },
    notifications::silences::Facts,
};
use opsdeck_remediation::proof::Diagnosed;
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::{catalog::Snapshot, source::BoxError};
use slow_writes::SlowWrites;
use std::{mem, sync::Arc};
use tokio::{
    sync::watch,
    task::spawn_blocking,
    time::{Instant, sleep},
};
use tracing::Instrument as _;

const UNREACHABLE: &str = "Opsdeck cannot read the cluster. The log of the server has the reason.";
const NO_PERMISSION: &str = "Opsdeck may not read pods. `opsdeck rbac` prints the permissions that it needs.";
const OPERATOR_RUNS: &str =
    "The ChatCLI operator runs, or ran within the last ten minutes. It opens the incidents instead of Opsdeck.";
const NOT_WRITTEN: &str = "Some incidents cannot be stored. The log of the server has the reason.";
const DIAGNOSIS_FAILED: &str = "The diagnosis has failed. The log of the server has the reason.";

/// The controller `incidents`.
#[derive(Debug)]
pub struct Detector {
    pub diagnoser: Diagnoser,
    /// Open incidents although the ChatCLI operator opens its own.
    pub beside_operator: bool,
    /// Continue the Issues of others while the ChatCLI operator does not run.
    pub adopts: bool,
    /// None for an embedded store.
    pub relocation: Option<Arc<Relocation>>,
    /// Knows the time of the installation, and the fixes. [`crate::Setup`] sets it.
    pub directory: Option<Arc<Directory>>,
    pub status: watch::Sender<DiagnosisStatus>,
    /// Shares each diagnosis with the controller `remediation`.
    pub latest: watch::Sender<Latest>,
}

impl Controller for Detector {
    fn run<'a>(&'a mut self, context: &'a mut Context) -> Run<'a> {
        Box::pin(async move {
            let (mut tracker, mut slow) = (None, SlowWrites::in_background());
            let (mut log, mut verdicts) = (DecisionLog::default(), Verdicts::default());
            loop {
                let (catalog, snapshot) = (context.catalog.clone(), context.catalog.snapshot());
                // Boxed, because a debug build copies a future into each wrapper on the stack.
                let check = Box::pin(self.check(
                    context,
                    &mut tracker,
                    &mut slow,
                    &mut log,
                    &mut verdicts,
                    snapshot.clone(),
                ));
                check.instrument(context.span(None)).await?;
                let pause = self.diagnoser.pause();
                tokio::select! {
                    () = self.diagnoser.wait() => {}
                    () = alerts::new_incident(&catalog, &snapshot) => sleep(pause).await,
                    () = slow.next_success() => sleep(pause).await,
                    () = context.permission_changed() => {}
                }
            }
        })
    }

    fn acts_beside_operator(&self) -> bool {
        self.beside_operator
    }
}

impl Detector {
    /// Diagnoses the cluster once and updates its incidents. `tracker` is None until the stored
    /// incidents have been read.
    async fn check(
        &mut self,
        context: &Context,
        tracker: &mut Option<IncidentTracker>,
        slow: &mut SlowWrites,
        log: &mut DecisionLog,
        verdicts: &mut Verdicts,
        snapshot: Arc<Snapshot>,
    ) -> Result<(), BoxError> {
        if let Err(error) = self.diagnoser.check_access().await {
            let (message, detail) = match error {
                AccessError::Unreachable(error) => (UNREACHABLE, error.to_string()),
                AccessError::PodsForbidden => (NO_PERMISSION, String::new()),
            };
            self.latest.send_replace(None);
            self.report(context, Some(Problem { message, detail }));
            return Ok(());
        }
        if tracker.is_none() && context.has_synced() {
            let stored = context.catalog.snapshot();
            let lasting = opsdeck_domain::incidents::lifecycle::recovery::lasting(stored.believed_issues());
            self.diagnoser
                .resume(lasting, stored_recoveries(&stored), context.now());
            *tracker = Some(IncidentTracker::default());
        }
        let now = context.now();
        let unread_kinds = self.diagnoser.watches.unread_kinds();
        let is_outdated = self.diagnoser.watches.check_current().is_err();
        let diagnosed = self.diagnose(context, snapshot, now).await;
        let (cluster, diagnosis, alerts) = diagnosed.inspect_err(|_| self.set_notice(DIAGNOSIS_FAILED))?;
        if let Some(directory) = &self.directory {
            let (journal, snapshot) = (self.diagnoser.watches.journal(), context.catalog.snapshot());
            failed_values::remember(&journal, &directory.fixes, &snapshot, &cluster, now);
        }
        let facts = Facts::new(&context.catalog.snapshot().silences().all, &cluster, &diagnosis, now);
        context.catalog.edit_silences(now, |it| it.facts = Some(facts));
        let observation = Observation {
            cluster: &cluster,
            diagnosis: &diagnosis,
            unread_kinds: &unread_kinds,
            time: now,
        };
        if let Some(tracker) = tracker {
            tracker.adopts = self.adopts && !context.is_operator_active();
            (tracker.is_live, tracker.is_outdated) = (true, is_outdated);
            tracker.refused = slow.take_refused();
            if let (None, Some(directory)) = (&tracker.old_problems, &self.directory) {
                let (installed_at, snapshot) = (directory.installed_at().await, context.catalog.snapshot());
                let old = installed_at.map(|at| OldProblems::new(at, observation, snapshot.believed_issues()));
                tracker.old_problems = Some(old.unwrap_or_default());
            }
        }
        let mut next = |snapshot: &Snapshot| match tracker {
            Some(tracker) => writes::next_isolated_writes(tracker, observation, snapshot, &context.isolation),
            None => Vec::new(),
        };
        let mut problem = None;
        if context.may_write() {
            if let Some(relocation) = &self.relocation {
                relocation.run(context).await;
            }
            let written = writes::write_until_done(next, now, &context.catalog, &context.writer, slow).await;
            let of_alerts = alerts::write_evidence(&alerts, now, &context.catalog, &context.writer, slow).await;
            problem = written
                .and(of_alerts)
                .err()
                .map(|error| Problem::new(NOT_WRITTEN, error));
            // The Issues of the ChatCLI operator stay as they are.
            if !context.is_operator_active() {
                writes::explain_ignored(now, &context.catalog, &context.writer, slow).await;
            }
        } else if let Some(store) = context.fallback.store() {
            store.copy_silences(context);
            writes::write_urgent(next, observation, &store).await;
        } else {
            // A new leader must know since when a problem is gone.
            next(&context.catalog.snapshot());
        }
        if let Some(tracker) = tracker {
            log.skipped_findings(tracker.skipped());
        }
        self.report(context, problem);
        let (watches, started) = (&self.diagnoser.watches, Instant::now());
        let diagnosed = Diagnosed {
            cluster: &cluster,
            diagnosis: &diagnosis,
            time: now,
        };
        if !is_outdated {
            verdicts.update(&watches.journal(), diagnosed, &context.catalog.snapshot(), |it| {
                watches.part(it)
            });
        }
        let alerts = alerts.sparing_victims(&diagnosis.findings);
        self.diagnoser.took += started.elapsed();
        if !self.latest.is_closed() {
            let mut observed = spawn_blocking(move || Observed::new(cluster, diagnosis, unread_kinds, now)).await?;
            observed.is_outdated = is_outdated;
            observed.alerts = alerts;
            observed.skipped = tracker.iter().flat_map(IncidentTracker::skipped).cloned().collect();
            observed.prometheus = self.diagnoser.prometheus.as_ref().and_then(|it| it.coverage(now));
            let observed = Arc::new(observed);
            context.fallback.keep_diagnosis(observed.clone());
            self.latest.send_replace(Some(observed));
        }
        Ok(())
    }

    async fn diagnose(
        &mut self,
        context: &Context,
        snapshot: Arc<Snapshot>,
        now: Timestamp,
    ) -> Result<(Cluster, Diagnosis, AlertEvidence), BoxError> {
        self.diagnoser.saved_rules = snapshot.log_rules().matcher.clone();
        let (cluster, diagnosis) = self.diagnoser.diagnose(now).await?;
        let (isolation, started) = (context.isolation.clone(), Instant::now());
        let inspected = spawn_blocking(move || {
            let collect = |issues: &[&Issue]| AlertEvidence::collect(issues.iter().copied(), &cluster, now);
            let alerts = isolation.decide_all(snapshot.believed_issues().collect(), |issue| issue.address(), collect);
            (cluster, alerts)
        });
        let (cluster, alerts) = inspected.await?;
        self.diagnoser.took += started.elapsed();
        let unchecked = self.diagnoser.watches.unchecked();
        let mut new = match self.diagnoser.is_complete {
            true => status(&cluster, &diagnosis, now, unchecked),
            false => with_counts_of(
                status(&Cluster::default(), &diagnosis, now, unchecked),
                &self.status.borrow(),
            ),
        };
        new.log_pass_seconds = self.diagnoser.sampler.pass_seconds();
        new.list_failed = !self.diagnoser.watches.unavailable().is_empty();
        self.status.send_modify(|status| {
            let notice = mem::take(&mut status.notice);
            *status = DiagnosisStatus { notice, ..new };
        });
        Ok((cluster, diagnosis, alerts))
    }

    /// Tells on the pages why incidents are missing.
    fn report(&self, context: &Context, problem: Option<Problem>) {
        self.set_notice(match &problem {
            Some(problem) => problem.message,
            None if context.is_paused() => OPERATOR_RUNS,
            None => "",
        });
        context.report(problem);
    }

    fn set_notice(&self, notice: &str) {
        self.status.send_modify(|status| status.notice = notice.into());
    }
}

/// Adds the numbers and the hints of an earlier status. Finding them reads every object.
fn with_counts_of(mut status: DiagnosisStatus, earlier: &DiagnosisStatus) -> DiagnosisStatus {
    (status.checked, status.basis) = (earlier.checked.clone(), earlier.basis.clone());
    status.hints.clone_from(&earlier.hints);
    for (name, earlier) in &earlier.namespaces {
        let own = status.namespaces.entry(name.clone()).or_default();
        own.hints.clone_from(&earlier.hints);
        (own.checked, own.basis) = (earlier.checked.clone(), earlier.basis.clone());
    }
    status
}
