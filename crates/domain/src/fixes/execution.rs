//! A fix from its first write to its result.

use super::{Execution, FixRecord, FixState, StepKind, freeze_of, pull_request, view, waiting::withdraw_outdated};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, fix::Freeze, phrase};
use opsdeck_remediation::{
    Operation,
    proof::{PAUSED, Sightings, Verdict},
};

const SOAKING: &str = "The problem is gone. Opsdeck checks that it stays away.";
/// Longer output of a command is cut.
const MAX_OUTPUT_CHARS: usize = 8192;

const NOT_DIAGNOSED: &str = "The change is applied, and has broken nothing. The diagnosis has not seen the problem of \
                             this incident, so it cannot tell whether the problem is gone.";

impl FixRecord {
    /// Returns the operations in progress: those of the automatic undo, or else of the fix.
    pub fn execution(&self) -> Option<&Execution> {
        match self.state() {
            FixState::Undoing => self.undo.as_ref(),
            _ => self.change.as_ref(),
        }
    }

    pub fn next_operation(&self) -> Option<&Operation> {
        let execution = self.execution()?;
        execution.fix.operations.get(execution.applied())
    }

    /// Describes a freeze of the plan's `namespace`, or of one in which a drain evicts pods.
    pub fn freeze(&self, freezes: &[Freeze], namespace: &str) -> Option<Phrase> {
        (self.namespaces(namespace)).find_map(|namespace| freeze_of(freezes, namespace))
    }

    /// Returns the namespaces whose freeze holds the fix back. `namespace` is that of its plan.
    pub fn namespaces<'a>(&'a self, namespace: &'a str) -> impl Iterator<Item = &'a str> {
        let operations = self.fix().into_iter().flat_map(|fix| &fix.operations);
        (operations.map(|operation| operation.object.namespace.as_str())).chain([namespace])
    }

    /// Returns whether the fix is about to write, unless a freeze holds it back.
    pub fn is_due(&self) -> bool {
        let is_approved = || (self.evaluation()).is_some_and(|votes| votes.has_quorum() && !votes.is_rejected());
        matches!(self.state(), FixState::Applying | FixState::Undoing) || (self.is_waiting() && is_approved())
    }

    /// Returns whether no operation of the fix has been applied.
    pub fn is_untouched(&self) -> bool {
        self.change.as_ref().is_some_and(|change| change.applied() == 0)
    }

    /// Returns whether the next operation may have been sent.
    pub fn is_sending(&self) -> bool {
        self.execution().is_some_and(|execution| execution.is_sending)
    }

    /// Sets or clears the intent to send the next operation.
    pub fn set_sending(&mut self, is_sending: bool) {
        if let Some(execution) = self.execution_mut() {
            execution.is_sending = is_sending;
        }
    }

    /// Holds back the next operation, which was not sent. A fix that has written nothing yet is
    /// checked again before it starts.
    pub fn hold_back(&mut self, reason: Phrase) {
        self.set_sending(false);
        self.set_state(
            if self.is_untouched() {
                FixState::Approved
            } else {
                self.state()
            },
            reason,
        );
    }

    /// Waits for the condition of the next operation, and fails after `timeout`. The time between
    /// two calls counts unless it is so long that Opsdeck cannot have seen the cluster.
    pub fn wait_for(&mut self, condition: Phrase, timeout: SignedDuration, now: Timestamp) {
        if self.is_wait_over(timeout, now) {
            return self.fail(phrase!("The next step could not start in time: {}", condition), now);
        }
        self.set_message(condition);
    }

    /// Pauses a proof while the diagnosis lacks the kind of its object, for at most `timeout`.
    pub(super) fn wait_for_kind(&mut self, timeout: SignedDuration, now: Timestamp) {
        self.until = self.until.filter(|_| self.sightings.is_some());
        self.set_message(phrase!(
            "Opsdeck cannot read objects of kind {}.",
            self.incident.problem.kind
        ));
        if self.is_wait_over(timeout, now) {
            let message = phrase!(
                "{} The effect of the change is unknown.",
                self.phrases.get(&self.message)
            );
            self.end(FixState::Inconclusive, message, now);
        }
    }

    fn is_wait_over(&mut self, timeout: SignedDuration, now: Timestamp) -> bool {
        let unseen = self.sightings.get_or_insert(Sightings::since(now)).add(now);
        let until = (self.until).map_or(now.saturating_add(timeout), |until| until.saturating_add(unseen));
        self.until = until.ok();
        self.until <= Some(now)
    }

    /// Ends a fix whose last request got no response, and whose object cannot be read.
    pub fn end_unknown(&mut self, reason: impl Into<Phrase>, now: Timestamp) {
        let title = self.next_operation().map_or("", |operation| &operation.title);
        let message = phrase!(
            "It is unknown whether this step has run: {}. {} Check the object.",
            view::phrases(self).get(title),
            reason.into().into_sentence()
        );
        self.set_sending(false);
        self.end(FixState::Inconclusive, message, now);
    }

    /// Records that the cluster has the effect of the next operation.
    pub fn finish_operation(&mut self, output: Option<&str>, now: Timestamp) {
        let title = self.next_operation().map(|operation| operation.title.clone());
        let is_undoing = self.state() == FixState::Undoing;
        if let Some(execution) = self.execution_mut() {
            let output = output.map(|output| view::masked(output).chars().take(MAX_OUTPUT_CHARS).collect());
            execution.results.push(output);
            execution.is_sending = false;
        }
        let kind = if is_undoing {
            StepKind::Reverted
        } else {
            StepKind::Applied
        };
        self.log(kind, title.unwrap_or_default(), now);
        (self.until, self.sightings) = (None, None);
        if self.next_operation().is_some() {
            return;
        }
        // The warnings of an undo name the fields that stay, because somebody has changed them.
        let warnings = self
            .execution()
            .into_iter()
            .flat_map(|Execution { fix, .. }| fix.warnings.iter().map(|text| phrase!(" {}", fix.phrases.get(text))));
        let warnings = Phrase::join(warnings, "");
        if is_undoing {
            self.end_after_undo(&phrase!("The change was undone.{}", warnings), now);
        } else if let Some(plan) = &self.proposal.undoes {
            self.end(
                FixState::Undone,
                phrase!("The change of {} was undone.{}", plan, warnings),
                now,
            );
        } else if self.change.as_ref().is_some_and(Execution::is_diagnostic) {
            self.end(FixState::Inconclusive, "The command has run. It changes nothing.", now);
        } else {
            self.set_state(
                FixState::Verifying,
                "The change is applied. Opsdeck checks whether it helps.",
            );
            // A freeze or a new leader must not use up the time limit.
            self.proof.iter_mut().for_each(|proof| proof.started_at = now);
        }
    }

    /// Handles an operation whose object is no longer the one that was shown.
    pub fn object_changed(&mut self, reason: impl Into<Phrase>, now: Timestamp) {
        self.set_sending(false);
        match self.execution().map(Execution::applied) {
            // The undo is computed again, for the values that still stand.
            Some(0) if self.state() == FixState::Undoing => self.undo = None,
            Some(0) => withdraw_outdated(self, reason, now),
            _ => self.fail(reason, now),
        }
    }

    /// Ends the fix as failed, after the undo if there is something to undo.
    pub fn fail(&mut self, reason: impl Into<Phrase>, now: Timestamp) {
        self.set_sending(false);
        let reason = reason.into().into_sentence();
        if self.state() == FixState::Undoing {
            return self.end_after_undo(&phrase!("The change was not undone: {}", reason), now);
        }
        match &self.change {
            Some(change) if change.applied() == 0 => {
                self.end(FixState::Refused, phrase!("{} Nothing was applied.", reason), now);
            }
            Some(change) if self.is_attempt() && change.fix.is_reversible => {
                self.set_state(FixState::Undoing, phrase!("{} Opsdeck undoes the change.", reason));
                self.failure = Some(self.phrases.add(reason));
            }
            _ if self.pull_request.is_some() => {
                self.end(
                    FixState::Failed,
                    phrase!("{} {}", reason, Phrase::from(pull_request::UNDO)),
                    now,
                );
            }
            _ => self.end(
                FixState::Failed,
                phrase!("{} The change cannot be undone.", reason),
                now,
            ),
        }
    }

    /// Ends the present wait, because the cluster has not been seen for too long.
    pub fn give_up(&mut self, now: Timestamp) {
        if self.state() == FixState::Verifying {
            self.end(
                FixState::Inconclusive,
                "The cluster could not be checked after the change.",
                now,
            );
        } else if self.is_sending() {
            self.end_unknown(self.phrases.get(&self.message), now);
        } else {
            self.fail("The cluster could not be checked for too long.", now);
        }
    }

    pub fn set_verdict(&mut self, verdict: Verdict, now: Timestamp) {
        match verdict {
            Verdict::Waiting { text, until } => {
                self.set_message(text);
                self.until = Some(until);
            }
            Verdict::Paused => (self.message, self.until) = (PAUSED.into(), None),
            Verdict::Soaking { until } if self.incident.is_standalone() => {
                self.set_message(phrase!(
                    "The change is applied. Opsdeck checks that the workload stays healthy."
                ));
                self.until = Some(until);
            }
            Verdict::Soaking { until } => (self.message, self.until) = (SOAKING.into(), Some(until)),
            Verdict::Fixed(text) if self.has_contained => self.end(FixState::Fixed, text, now),
            Verdict::Fixed(_) if self.incident.is_standalone() => {
                self.end(
                    FixState::Fixed,
                    phrase!("The change is applied, and the workload is healthy."),
                    now,
                );
            }
            Verdict::Fixed(_) if self.incident.cause.is_none() => self.end(FixState::Inconclusive, NOT_DIAGNOSED, now),
            Verdict::Fixed(text) => {
                let checks = self
                    .proof
                    .as_ref()
                    .and_then(|proof| Some(proof.phrases.get(proof.checks.as_ref()?)));
                let sentences = Phrase::join([text].into_iter().chain(checks), " ");
                self.end(FixState::Fixed, sentences, now);
            }
            Verdict::Inconclusive(text) => self.end(FixState::Inconclusive, text, now),
            Verdict::Failed(text) => self.fail(text, now),
        }
    }

    /// Returns whether the automatic undo is complete.
    pub fn is_undone(&self) -> bool {
        (self.undo.as_ref()).is_some_and(|undo| undo.applied() == undo.fix.operations.len())
    }

    /// Returns whether a person can request the undo of this fix.
    pub fn can_undo(&self) -> bool {
        matches!(
            self.state(),
            FixState::Fixed | FixState::Inconclusive | FixState::Failed
        ) && self.is_attempt()
            && !self.is_undone()
            && self.fix().is_some_and(|fix| fix.is_reversible)
    }

    fn execution_mut(&mut self) -> Option<&mut Execution> {
        match self.state() {
            FixState::Undoing => self.undo.as_mut(),
            _ => self.change.as_mut(),
        }
    }

    fn end_after_undo(&mut self, result: &Phrase, now: Timestamp) {
        let failure = self.phrases.get(self.failure.as_deref().unwrap_or_default());
        self.end(FixState::Failed, phrase!("{} {}", failure, result), now);
    }
}
