//! Follows a run from its fault to its end.

use super::{Ending, Run, Situation, Started, plan::Fault, stress, target::Target};
use jiff::Timestamp;
use opsdeck_api::phrase;
use opsdeck_resources::ChaosState;
use serde_json::Value;

impl Run {
    /// Updates a started run from what the cluster has after the fault was sent.
    pub fn observe(&mut self, target: Option<&Target>, stress_pod: Option<&Value>, situation: &Situation<'_>) {
        let now = situation.now;
        let Some(started) = &mut self.started else { return };
        // Later failures can have another cause, and must count as real.
        let Some(target) = target.filter(|target| target.revision == started.revision) else {
            started.is_target_changed = true;
            return self.end(Ending::Aborted, phrase!("The target was changed or deleted."), now);
        };
        started.measure(self.plan.fault, target, stress_pod, now);
        self.stop_if_needed(target, stress_pod, situation);
        self.end_if_over(target, now);
    }

    /// Ends a run whose end is in the audit log already. Either the write of its record has failed,
    /// or somebody has put back an earlier record, which must not explain a later outage.
    pub fn keep_audited_end(&mut self, at: Timestamp) {
        self.end(Ending::Aborted, phrase!("This run has started before."), at);
        if let Some(started) = &mut self.started {
            started.recovered_at.take_if(|recovered_at| *recovered_at > at);
        }
    }

    pub fn stop_for_freeze(&mut self, now: Timestamp) {
        self.stop(Ending::Aborted, phrase!("A freeze has stopped the drill."), now);
    }

    pub fn has_fault(&self, now: Timestamp) -> bool {
        self.started.as_ref().is_some_and(|started| now < started.fault_ends_at)
    }

    fn stop_if_needed(&mut self, target: &Target, stress_pod: Option<&Value>, situation: &Situation<'_>) {
        let Situation { experiment, now, .. } = *situation;
        let Some(started) = self.started.as_ref().filter(|_| self.has_fault(now)) else {
            return;
        };
        let checks = experiment.spec.safety_checks.clone().unwrap_or_default();
        let mut status = experiment.status.iter();
        if situation.is_frozen {
            self.stop_for_freeze(now);
        } else if status.any(|it| it.state == ChaosState::Aborted && it.started_at == Some(started.at)) {
            self.stop(Ending::Aborted, phrase!("Somebody has set the state to Aborted."), now);
        } else if self.plan.fault.is_stress() && self.meets_real_outage(situation) {
            self.stop(
                Ending::Aborted,
                phrase!("A real outage of the target has stopped the drill."),
                now,
            );
        } else if checks.abort_on_issue_detected && started.response.is_some() {
            self.stop(
                Ending::Aborted,
                phrase!("An incident of the target has stopped the drill."),
                now,
            );
        } else if target.ready().count() < checks.min_healthy_pods.max(0) as usize {
            self.stop(
                Ending::Aborted,
                phrase!("Fewer pods than minHealthyPods were ready."),
                now,
            );
        } else if self.plan.fault.is_stress() && stress_pod.is_none_or(|pod| pod["status"]["phase"] == "Failed") {
            self.stop(
                Ending::Failed,
                phrase!("The stress pod has failed or is gone. See its events."),
                now,
            );
        }
    }

    fn end_if_over(&mut self, target: &Target, now: Timestamp) {
        let recovered_at = self.effects().and_then(|started| started.recovered_at);
        let (ending, message) = if self.effects().is_none() && !self.plan.fault.is_stress() {
            (
                Ending::Aborted,
                phrase!("Opsdeck was interrupted before the fault, and does not repeat it."),
            )
        } else if self.has_fault(now) {
            return;
        } else if self.effects().is_none() {
            (
                Ending::Failed,
                phrase!("The stress pod did not start in time. See its events."),
            )
        } else if target.is_ready() && recovered_at <= self.deadline() {
            (Ending::Completed, phrase!("All pods of the target are ready."))
        } else if Some(now) < self.deadline() {
            return;
        } else {
            if let Some(started) = &mut self.started {
                started.has_timed_out = true;
            }
            let ending = if self.plan.must_recover {
                Ending::Failed
            } else {
                Ending::Completed
            };
            (ending, phrase!("The target did not recover within recoveryTimeout."))
        };
        self.end(ending, message, now);
    }
}

impl Started {
    /// Uses the times in the pods, so that a gap between two readings hides nothing.
    fn measure(&mut self, fault: Fault, target: &Target, stress_pod: Option<&Value>, now: Timestamp) {
        let is_present = |uid: &str| target.pods.iter().any(|pod| pod.uid == uid);
        let gone = self.pods.iter().filter(|pod| !is_present(&pod.uid)).count();
        if self.pods_affected == 0 {
            self.pods_affected = match fault.is_stress() {
                true => stress_pod.is_some_and(stress::has_run).into(),
                false => gone,
            };
        }
        let unbroken = target.ready().filter(|pod| pod.ready_since <= Some(self.at)).count();
        self.stayed_ready = self
            .stayed_ready
            .min(unbroken)
            .min(self.ready_before.saturating_sub(gone));
        self.ready_after = target.ready().count();
        // An eviction happens once, so a failure after its recovery is not part of it.
        if fault.is_stress() || self.recovered_at.is_none() {
            let last_ready = target.ready().filter_map(|pod| pod.ready_since).max();
            let recovered_at = last_ready.filter(|_| target.is_ready());
            self.recovered_at = recovered_at.map(|at| at.min(now).max(self.at));
        }
    }
}
