//! Masks and bounds the texts of a record, so that every step of a fix can be stored.

use super::{FixRecord, FixState};
use crate::masking::{Credentials, cut, without_values};
use opsdeck_api::{Phrases, phrase};
use opsdeck_remediation::{PathSegment, PreparedFix, Request, stated};
use opsdeck_resources::Action;
use serde_json::{Value, json};

const MAX_TEXT_BYTES: usize = 4096;
/// Has room for the longest reason that the API accepts, in any script.
const MAX_REASON_BYTES: usize = 16 * 1024;
/// The limit for the history of a record that is too large.
const MAX_SHRUNK_TEXT_BYTES: usize = 200;
/// Twice the limit for parameters, because JSON escapes their quotes.
const MAX_ACTIONS_BYTES: usize = 64 * 1024;

/// Returns whether the actions leave room for their change and its undo.
pub(super) fn actions_fit(actions: &[Action]) -> bool {
    json!(actions).to_string().len() <= MAX_ACTIONS_BYTES
}

impl FixRecord {
    /// Returns the record as it is stored and shown.
    #[must_use]
    pub fn storable(mut self) -> Self {
        self.needs_rewrite = false;
        let actions = (!self.proposal.has_values_of_rules()).then_some(&self.proposal.actions[..]);
        for execution in self.change.iter_mut().chain(&mut self.undo) {
            // Earlier releases stored no credentials.
            if execution.fix.credentials.is_empty() {
                let credentials = Credentials::of(&changed_parts(&execution.fix));
                let guessed = stated::guessed(actions.unwrap_or_default(), &credentials);
                execution.fix.set_credentials(&credentials.without(&guessed));
            }
        }
        let credentials = self.fix().map(|fix| fix.credentials.clone()).unwrap_or_default();
        let steps = self.steps.iter_mut().map(|step| &mut step.text);
        let optional = [&mut self.history, &mut self.failure, &mut self.pull_request_refusal];
        for text in steps.chain(optional.into_iter().flatten()).chain([&mut self.message]) {
            *text = credentials.mask(&without_values(text));
            cut(text, MAX_TEXT_BYTES);
        }
        self.proposal.reason = actions.map_or(credentials, stated::marked).mask(&self.proposal.reason);
        cut(&mut self.proposal.reason, MAX_REASON_BYTES);
        self.command.take_if(|command| command.len() > MAX_TEXT_BYTES);
        self.drop_unused_phrases();
        self
    }

    /// A phrase holds its text as it was before the masking.
    pub(super) fn drop_unused_phrases(&mut self) {
        let texts = [&self.message].into_iter().chain(&self.failure).chain(&self.history);
        let steps = self
            .steps
            .iter()
            .rev()
            .flat_map(|step| step.details.values().chain([&step.text]));
        self.phrases
            .retain(texts.chain(&self.pull_request_refusal).chain(steps));
        self.proposal.phrases.retain([&self.proposal.reason]);
    }

    /// Refuses a hand-made plan whose actions no record can hold.
    #[must_use]
    pub(super) fn unless_too_large(mut self) -> Self {
        if !actions_fit(&self.proposal.actions) {
            self.proposal.actions.clear();
            let reason = phrase!("The actions of a fix may have {MAX_ACTIONS_BYTES} bytes. Use fewer or shorter ones.");
            self.end(FixState::Refused, reason, self.proposed_at);
        }
        self
    }
}

/// The steps that make a record smaller, the most harmless first. None of them removes what is
/// needed to approve, apply or undo the fix.
pub(super) const SHRINKING_STEPS: [fn(&mut FixRecord); 6] = [
    drop_commands_and_phrases,
    shorten_history,
    drop_applied_diff,
    drop_past_remarks,
    |record| record.remarks.drop_folded(),
    |record| record.alternatives.clear(),
];

fn drop_commands_and_phrases(record: &mut FixRecord) {
    for execution in record.change.iter_mut().chain(&mut record.undo) {
        execution.fix.phrases = Phrases::default();
        execution.fix.commands.clear();
        execution.fix.undo_commands.clear();
    }
}

fn shorten_history(record: &mut FixRecord) {
    let steps = (record.steps.iter_mut()).flat_map(|step| step.details.values_mut().chain([&mut step.text]));
    let votes = record.approval.iter_mut().flat_map(|approval| &mut approval.votes);
    let outputs = record.change.iter_mut().flat_map(|change| &mut change.results);
    let texts = steps.chain(votes.map(|vote| &mut vote.reason)).chain(outputs.flatten());
    for text in texts.chain([&mut record.proposal.reason]) {
        cut(text, MAX_SHRUNK_TEXT_BYTES);
    }
}

fn drop_applied_diff(record: &mut FixRecord) {
    if record.applied_at().is_some() || record.has_ended() {
        for execution in record.change.iter_mut().chain(&mut record.undo) {
            execution.fix.actions.clear();
            (execution.fix.operations.iter_mut()).for_each(|operation| operation.diff.clear());
        }
    }
}

fn drop_past_remarks(record: &mut FixRecord) {
    if record.applied_at().is_some() || record.has_ended() {
        record.remarks = record.remarks.outline();
    }
}

/// Returns the old and new values of a fix, each within the fields that lead to it.
fn changed_parts(fix: &PreparedFix) -> Vec<Value> {
    let wrap = |inner: Value, segment: &PathSegment| match (segment, inner) {
        (PathSegment::Key(key), inner) => json!({ key: inner }),
        (PathSegment::Item { key, value }, Value::Object(mut item)) => {
            item.entry(key).or_insert_with(|| value.clone());
            json!([item])
        }
        (_, inner) => json!([inner]),
    };
    let mut parts = Vec::new();
    for operation in &fix.operations {
        if let Request::Create { manifest } = &operation.request {
            parts.push(manifest.clone());
        }
        for change in operation.stored_changes() {
            let values = change.from.iter().chain(&change.to).cloned();
            parts.extend(values.map(|value| change.path.iter().rev().fold(value, wrap)));
        }
    }
    parts
}
