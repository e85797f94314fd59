//! The state machine of a running fix: its operations, its proof and its undo.
//!
//! The controller stores the record after each step, and `opsdeck fix` keeps it in memory.

use crate::runtime::Clock;
use opsdeck_api::{Phrase, phrase};
use opsdeck_cluster::executor::{ExecutorError, FixCluster, FixContext};
use opsdeck_domain::fixes::{Execution, FixRecord, FixState, Proposed, incident::Incident};
use opsdeck_remediation::{Progress, Request};

const LOST_OUTPUT: &str = "Opsdeck was interrupted. The command may have run, and is not run again.";

pub(super) struct Machine<'a> {
    pub cluster: &'a dyn FixCluster,
    pub clock: &'a Clock,
    pub incident: &'a Incident<'a>,
    /// The namespace of the server. Empty for `opsdeck fix`.
    pub installed_in: &'a str,
}

impl<'a> Machine<'a> {
    /// Takes the next step that needs no write. Returns true if the record has the intent to send
    /// an operation, which the caller passes to [`Self::send`].
    pub(super) async fn step(&self, record: &mut FixRecord) -> bool {
        if record.state() == FixState::Verifying {
            self.prove(record).await;
        } else if record.is_sending() && !self.may_send_again(record).await {
            return false;
        } else if let Some(freeze) = record.freeze(&self.incident.freezes, self.incident.namespace) {
            record.hold_back(freeze);
        } else if let Some(execution) = record.execution() {
            match self.cluster.may_start(&execution.fix, execution.applied()).await {
                Ok(Progress::Done) => {
                    record.set_sending(true);
                    return true;
                }
                Ok(Progress::Pending(condition)) => self.wait_for(record, condition),
                Ok(Progress::Overwritten(reason)) => record.object_changed(reason, self.clock.now()),
                Ok(Progress::Failed(reason)) => record.fail(reason, self.clock.now()),
                Err(error) => self.handle(record, error),
            }
        } else if let Some(change) = &record.change {
            // An undo creates no object, so it needs no key.
            let context = self.fix_context(&record.proposal, "");
            match self.cluster.prepare_undo(&change.fix, change.applied(), context).await {
                Ok(undo) => record.undo = Some(Execution::new(undo)),
                Err(ExecutorError::Refused(it)) if record.is_reverted() && it.is_needless => {
                    record.end_reverted(self.clock.now());
                }
                Err(error) => self.handle(record, error),
            }
        }
        false
    }

    /// Checks the objects and the warnings of a fix before its first write.
    pub(super) async fn check_before_write(&self, record: &mut FixRecord) -> Result<(), ExecutorError> {
        let (proposal, is_automatic) = (
            &record.proposal,
            record.approval.as_ref().is_some_and(|it| it.is_automatic),
        );
        let Some(Execution { fix, .. }) = &mut record.change else {
            return Ok(());
        };
        self.cluster.check_unchanged(fix).await?;
        if proposal.undoes.is_some() {
            return Ok(());
        }
        let context = FixContext {
            dry_run: false,
            ..self.fix_context(proposal, "warnings")
        };
        match self.cluster.prepare(&proposal.target, &proposal.actions, context).await {
            Ok(current) => (fix.update_warnings(&current, is_automatic))
                .map_or(Ok(()), |reason| Err(ExecutorError::Changed(reason))),
            // The approved requests stay valid when their source is gone, such as an old revision.
            Err(ExecutorError::Refused(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Sends the next operation once, and records the result.
    pub(super) async fn send(&self, record: &mut FixRecord) {
        let Some(operation) = record.next_operation() else {
            return;
        };
        match self.cluster.apply(operation).await {
            Ok(output) => record.finish_operation(output.as_deref(), self.clock.now()),
            // No time limit applies until the next step has looked whether the request has arrived.
            Err(ExecutorError::Unavailable(reason)) => record.set_message(reason),
            Err(error) => self.handle(record, error),
        }
    }

    pub(super) fn fix_context(&self, proposal: &'a Proposed, key: &'a str) -> FixContext<'a> {
        let target = &proposal.target;
        FixContext {
            namespace: &target.namespace,
            own_namespace: self.installed_in,
            key,
            time: self.clock.now(),
            dry_run: self.incident.settings.covers(&target.namespace),
            is_from_rules: proposal.has_values_of_rules(),
            cluster: self.incident.observed.map(|observed| &observed.cluster),
        }
    }

    /// Asks the cluster about a request without a response. Returns true if the request has not
    /// arrived, and there is time for another.
    async fn may_send_again(&self, record: &mut FixRecord) -> bool {
        let Some(operation) = record.next_operation() else {
            return false;
        };
        if matches!(operation.request, Request::Exec { .. }) {
            record.finish_operation(Some(LOST_OUTPUT), self.clock.now());
            return false;
        }
        match self.cluster.is_applied(operation).await {
            Ok(true) => {
                // A handover changes no value, so a freeze does not hold it back.
                let notice = self.cluster.hand_over(operation).await;
                record.finish_operation(notice.as_deref(), self.clock.now());
            }
            Err(ExecutorError::Unavailable(_)) => {}
            Err(ExecutorError::Refused(refusal)) => record.end_unknown(&refusal.reason, self.clock.now()),
            Ok(false) | Err(ExecutorError::Changed(_)) => {
                self.wait_for(record, record.phrases.get(&record.message));
                return record.is_sending();
            }
        }
        false
    }

    async fn prove(&self, record: &mut FixRecord) {
        let Some(fix) = record.fix().filter(|_| record.proof.is_some()) else {
            let message = "The effect of the change was not checked.";
            return record.end(FixState::Inconclusive, message, self.clock.now());
        };
        match self.cluster.progress(fix).await {
            Err(ExecutorError::Refused(refusal)) => {
                let message = phrase!("The effect of the change cannot be checked. {}", refusal);
                record.end(FixState::Inconclusive, message, self.clock.now());
            }
            Ok(Progress::Overwritten(reason)) => match self.cluster.reversal(fix).await {
                Err(ExecutorError::Unavailable(_)) => self.incident.check_proof(record, None),
                reversal => record.overwritten(reason, reversal.ok().flatten(), self.clock.now()),
            },
            progress => self.incident.check_proof(record, progress.ok().as_ref()),
        }
    }

    /// Handles an error after which the next operation has certainly not run.
    fn handle(&self, record: &mut FixRecord, error: ExecutorError) {
        match error {
            ExecutorError::Unavailable(reason) => self.wait_for(record, reason),
            ExecutorError::Changed(reason) => record.object_changed(reason, self.clock.now()),
            ExecutorError::Refused(refusal) => record.fail(&refusal.reason, self.clock.now()),
        }
    }

    /// Waits for a condition. The time limit runs only while Opsdeck sees the cluster.
    fn wait_for(&self, record: &mut FixRecord, condition: Phrase) {
        match self.incident.observed {
            Some(_) => record.wait_for(condition, self.incident.settings.times.timeout, self.clock.now()),
            None => record.set_message(condition),
        }
    }
}
