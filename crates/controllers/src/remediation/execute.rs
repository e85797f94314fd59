//! Starts an approved fix, and stores each step of its state machine.

use super::reconcile::{Interruption, Worker};
use jiff::SignedDuration;
use opsdeck_api::{Phrase, phrase};
use opsdeck_cluster::executor::ExecutorError;
use opsdeck_domain::{
    fixes::{
        FixRecord, FixState, Plan, approval,
        incident::{Incident, objects},
        waiting,
    },
    storage::object::uid,
};
use opsdeck_resources::Typed as _;
use opsdeck_store::{
    fixes::{Control, KeyState, Search},
    source::WriteError,
    writer::ConflictRetries,
};

/// Time between two checks whether the objects of a waiting fix have changed.
const CHANGE_CHECK_INTERVAL: SignedDuration = SignedDuration::from_secs(10);
/// The same while the diagnosis no longer calls for the fix, which a change can have caused.
const URGENT_CHECK_INTERVAL: SignedDuration = SignedDuration::from_secs(1);
const RESEND_INTERVAL: SignedDuration = SignedDuration::from_secs(1);

const FREEZE_UNKNOWN: &str = "The fix waits until Opsdeck can check for a freeze.";
const CLOSING: &str = "The fix does not start, because Opsdeck is exiting.";

impl Worker<'_> {
    /// Takes the next step of a fix that waits or runs.
    pub(super) async fn execute(&self, plan: &Plan, incident: &Incident<'_>) -> Result<(), Interruption> {
        let mut incident = incident.clone();
        match self.server_freezes(plan, Search::UnlessFound).await {
            Ok(freezes) => incident.freezes.extend(freezes),
            Err(error) => {
                tracing::debug!(%error, "failed to read the freezes of the cluster, retrying");
                let mut record = FixRecord::clone(&plan.record);
                record.set_message(FREEZE_UNKNOWN);
                return self.save(plan, record).await.map(drop);
            }
        }
        if plan.record.is_running() {
            self.run(plan, &incident).await
        } else if self.store.closing.is_cancelled() {
            Ok(())
        } else {
            self.wait(plan, &incident).await
        }
    }

    /// Moves a waiting fix on: withdraws it, records the decision, or starts it.
    async fn wait(&self, plan: &Plan, incident: &Incident<'_>) -> Result<(), Interruption> {
        let is_revoked = |key: &str| self.store.key_state(key) == KeyState::Revoked;
        if let Some(record) = approval::without_revoked_keys(&plan.record, is_revoked, incident.now) {
            return self.save(plan, record).await.map(drop);
        }
        let (mut record, now) = (waiting::next(plan, incident), incident.now);
        let is_missing = |key: &str| self.store.key_state(key) != KeyState::Listed;
        if let Some(held) = approval::held_for_missing_key(&plan.record, &record, is_missing) {
            return self.save(plan, held).await.map(drop);
        }
        let starts = record.state() == FixState::Applying;
        let (check, interval) = match record.unsupported_since {
            Some(_) => (format!("urgent {}", uid(&*plan.object)), URGENT_CHECK_INTERVAL),
            None => (uid(&*plan.object).to_owned(), CHANGE_CHECK_INTERVAL),
        };
        let needs_check = starts || (record.is_waiting() && self.is_check_due(check, interval));
        let unchanged = match plan.record.fix().filter(|_| needs_check && !record.is_revert()) {
            Some(_) if starts => self.machine(incident).check_before_write(&mut record).await,
            Some(fix) => self.cluster.check_unchanged(fix).await,
            None => Ok(()),
        };
        if is_automatic(&record) && !is_automatic(&plan.record) && !matches!(unchanged, Err(ExecutorError::Changed(_)))
        {
            self.count_automatic(plan, incident).await?;
        }
        match unchanged {
            Err(ExecutorError::Changed(reason)) => {
                // Without the decision, because an approval of the old diff is void.
                record = FixRecord::clone(&plan.record);
                waiting::withdraw_outdated(&mut record, &reason, now);
            }
            Err(ExecutorError::Refused(refusal)) if starts => record.fail(&refusal.reason, now),
            Err(error) if starts => record.hold_back(phrase!("The fix waits for the cluster: {}", error)),
            Ok(()) if starts => return self.start(plan, record, incident).await,
            Ok(()) | Err(_) => {}
        }
        self.save(plan, record).await.map(drop)
    }

    async fn start(&self, plan: &Plan, mut record: FixRecord, incident: &Incident<'_>) -> Result<(), Interruption> {
        incident.start_proof(&mut record);
        let is_ready = self.machine(incident).step(&mut record).await;
        let claim = self.claim(objects(&record), incident.all_plans)?;
        let plan = self.save(plan, record).await?;
        drop(claim);
        if is_ready {
            self.send(&plan, incident).await
        } else {
            Ok(())
        }
    }

    /// Takes a place in the hourly limit. If none is left, the next round asks for a person.
    async fn count_automatic(&self, plan: &Plan, incident: &Incident<'_>) -> Result<(), Interruption> {
        let (plan, settings) = (uid(&*plan.object), incident.settings);
        let count = |control: &mut Control| control.automatic.add(incident.namespace, plan, settings, incident.now);
        let control = self.store.change_control(count).await;
        let control = control.map_err(WriteError::Unavailable)?;
        control.automatic.has(plan).then_some(()).ok_or(Interruption::Contended)
    }

    /// Takes the next step of a running fix.
    async fn run(&self, plan: &Plan, incident: &Incident<'_>) -> Result<(), Interruption> {
        // A remark can come while the first operation waits for the cluster.
        let mut record = incident.with_remarks(FixRecord::clone(&plan.record));
        if !record.is_running() {
            return self.save(plan, record).await.map(drop);
        }
        if record.is_sending() && !self.is_check_due(format!("resend {}", uid(&*plan.object)), RESEND_INTERVAL) {
            return Ok(());
        }
        if !self.machine(incident).step(&mut record).await {
            return self.save(plan, record).await.map(drop);
        }
        // Also if the record is the same: the write shows that it is still the latest one.
        let plan = self.store.store(&self.context.writer, &plan.object, record).await?;
        self.send(&plan, incident).await
    }

    /// Sends the operation whose intent this round has just stored, and stores the result.
    async fn send(&self, plan: &Plan, incident: &Incident<'_>) -> Result<(), Interruption> {
        let mut record = FixRecord::clone(&plan.record);
        let in_progress = self.store.writes_in_progress.read().await;
        if let Some(reason) = self.why_held_back(plan).await {
            drop(in_progress);
            record.hold_back(reason);
            return self.save(plan, record).await.map(drop);
        }
        if !self.context.may_write() {
            return Ok(());
        }
        self.machine(incident).send(&mut record).await;
        drop(in_progress);
        self.save_result(plan, record).await
    }

    /// Reads the freezes just before a write.
    async fn why_held_back(&self, plan: &Plan) -> Option<Phrase> {
        // The process may have seen no running fix, and so be about to exit.
        if self.store.closing.is_cancelled() && plan.record.is_untouched() {
            return Some(CLOSING.into());
        }
        let of_servers = self.server_freezes(plan, Search::Again).await;
        let (Ok(mut freezes), Ok(control)) = (of_servers, self.store.refresh().await) else {
            return Some(FREEZE_UNKNOWN.into());
        };
        freezes.extend(control.freezes);
        plan.record.freeze(&freezes, plan.object.namespace())
    }

    /// Stores the result of a request, also if the status of the plan has changed meanwhile. The
    /// output of a command cannot be read again.
    pub(super) async fn save_result(&self, plan: &Plan, record: FixRecord) -> Result<(), Interruption> {
        let (mut plan, mut retries) = (plan.clone(), ConflictRetries::start());
        loop {
            match self.store_if_changed(&plan, record.clone()).await {
                Ok(_) => return Ok(()),
                Err(WriteError::Conflict(_, stored)) if retries.try_again() => {
                    let current = self.store.plan_after_conflict(&plan, *stored)?;
                    let current = current.filter(|current| current.record == plan.record);
                    plan = current.ok_or(Interruption::Contended)?;
                }
                Err(error) => return Err(error.into()),
            }
        }
    }
}

fn is_automatic(record: &FixRecord) -> bool {
    record.approval.as_ref().is_some_and(|approval| approval.is_automatic)
}
