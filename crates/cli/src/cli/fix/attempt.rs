//! Runs a confirmed fix, and prints its progress.

use super::{
    observer::Observer,
    output::Output,
    result::Outcome,
    team::{Decisions, STOPPED_BY_FREEZE, Team},
};
use jiff::Timestamp;
use opsdeck_cluster::executor::Executor;
use opsdeck_controllers::{
    remediation::{LocalFix, Restrictions},
    runtime::Clock,
};
use opsdeck_diagnosis::Finding;
use opsdeck_domain::fixes::{FixRecord, FixState, Plan, StepKind, view};
use opsdeck_remediation::{PreparedFix, proof::ProofTimes};
use opsdeck_resources::Typed as _;
use opsdeck_store::fixes::installation::FreezeState;
use tokio_util::sync::CancellationToken;

/// The connection to the cluster and to the user, which all fixes share.
#[derive(Debug)]
pub(super) struct Runner {
    pub executor: Executor,
    pub observer: Observer,
    pub team: Team,
    pub ignores_freeze: bool,
    pub output: Output,
    pub times: ProofTimes,
    pub interrupted: CancellationToken,
}

impl Runner {
    /// Returns the result with its message, and reports both the change and the result to the team.
    /// The user has read the `overruled` rejections before the confirmation.
    pub(super) async fn run(&self, problem: &Finding, fix: &PreparedFix, overruled: &[Plan]) -> (Outcome, String) {
        // Somebody can have frozen or rejected the fix while the question was open.
        let Decisions { freeze, rejected } = self.team.decisions(problem, fix).await;
        let mut restrictions = Restrictions {
            freezes: Vec::new(),
            rejected: rejected.unwrap_or_default(),
        };
        (restrictions.rejected).retain(|plan| overruled.iter().all(|it| it.object.address() != plan.object.address()));
        let remark = match freeze {
            Ok(FreezeState::Free) => "",
            Ok(FreezeState::Unknown) => " Freezes could not be read.",
            _ if self.ignores_freeze => " A freeze was ignored.",
            Ok(FreezeState::Frozen { freeze, .. }) => {
                restrictions.freezes.push(freeze);
                ""
            }
            Err(error) => return (Outcome::Skipped, view::masked(&format!("{error} {STOPPED_BY_FREEZE}"))),
        };
        let mut reporter = self.team.reporter(problem, self.output);
        let mut report = async |news: &str| {
            reporter
                .report(&fix.credentials.mask(&format!("{}.{remark} {news}", fix.title)))
                .await;
        };
        let (outcome, message) = self
            .apply(problem, fix, restrictions, async || {
                report("Applied without an approval.").await
            })
            .await;
        if outcome.was_sent() {
            report(&format!("{}. {message}", outcome.label())).await;
        }
        (outcome, message)
    }

    /// Calls `on_applied` after the last write. An interruption ends the proof, never a write.
    async fn apply(
        &self,
        problem: &Finding,
        fix: &PreparedFix,
        restrictions: Restrictions,
        mut on_applied: impl AsyncFnMut(),
    ) -> (Outcome, String) {
        if self.interrupted.is_cancelled() {
            return (Outcome::Skipped, "Interrupted. Nothing was changed.".into());
        }
        let (record, before) = (
            FixRecord::confirmed(problem, fix.clone(), Timestamp::now()),
            self.observer.latest(),
        );
        if let Some(repair) = self.observer.repair(&before, &problem.resource) {
            return (Outcome::Outdated, repair);
        }
        let is_frozen = !restrictions.freezes.is_empty();
        let started = LocalFix::start(
            record,
            &before,
            restrictions,
            &self.executor,
            self.times,
            Clock::system(),
        );
        let mut running = match started.await {
            Ok(running) => running,
            Err(reason) if is_frozen => {
                return (Outcome::Skipped, view::masked(&format!("{reason} {STOPPED_BY_FREEZE}")));
            }
            Err(reason) => return (Outcome::Skipped, view::masked(reason.as_str())),
        };
        let (mut observed, mut waits, mut shown) = (Some(before), false, String::new());
        while running.record.is_running() {
            let (is_proof, logged) = (
                running.record.state() == FixState::Verifying,
                running.record.steps.len(),
            );
            let step = async {
                if waits {
                    observed = self.observer.next().await;
                }
                running.step(observed.as_deref()).await;
            };
            if !is_proof {
                step.await;
            } else if self.interrupted.run_until_cancelled(step).await.is_none() {
                let message = "Interrupted. The change is applied, but not verified.";
                return (Outcome::Inconclusive, message.into());
            }
            let record = &running.record;
            for step in &record.steps[logged..] {
                if matches!(step.kind, StepKind::Applied | StepKind::Reverted) {
                    self.output.step(&fix.target, &format!("Applied: {}", step.text));
                }
            }
            if !is_proof && record.state() == FixState::Verifying {
                on_applied().await;
            }
            waits = record.steps.len() == logged;
            if waits && self.progress(record) != shown {
                shown = self.progress(record);
                self.output.step(&fix.target, &shown);
            }
        }
        Outcome::of(&running.record)
    }

    fn progress(&self, record: &FixRecord) -> String {
        let soak_end = record.proof.as_ref().and_then(|proof| proof.soak_end(self.times));
        match record.until {
            Some(until) if Some(until) == soak_end => {
                format!("The problem is gone. Watching for {:#}.", self.times.soak)
            }
            Some(_) if !record.message.starts_with("Waiting") => format!("Waiting: {}", record.message),
            _ => record.message.clone(),
        }
    }
}
