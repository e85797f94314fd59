//! A run in which a model investigates an incident: its state, its next step and its ending.

mod opinions;
mod outcome;
pub mod queue;
pub mod record;
mod source;
pub mod verdict;
mod view;

pub use source::SOURCE_TOOLS;

use crate::{
    access::principal::Principal,
    formats::duration::later,
    incidents::explanations::{audience, budget::Wait},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    access::Scope,
    explanation::TokenUsage,
    finding::ModelFinding,
    investigation::{RunEnding, RunLimits},
    phrase,
};
use opsdeck_resources::{Issue, Typed as _};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

pub const CONCLUDE: &str = "conclude";
pub const PROPOSE_FIX: &str = "propose_fix";
/// The highest limit of steps. A record has room for the start of that many.
pub const MAX_STEPS: usize = 40;
pub const NOT_CONFINED: &str = "A run reads only one namespace, and this incident is about an object outside of it.";

/// A second read can show a change. A third one is a loop.
const MAX_SAME_READS: usize = 2;
/// The deletion of a fix wakes no run.
const FIX_POLL_INTERVAL: SignedDuration = SignedDuration::from_secs(30);
/// The rate limits of providers last a minute.
const RETRY_DELAYS: [SignedDuration; 2] = [SignedDuration::from_secs(5), SignedDuration::from_mins(1)];

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Run {
    pub incident: String,
    pub model: String,
    pub started_by: Principal,
    pub started_at: Timestamp,
    pub limits: RunLimits,
    pub steps: Vec<Step>,
    pub usage: TokenUsage,
    /// The most that the question in progress can cost.
    pub reserved_tokens: Option<u64>,
    pub end: Option<End>,
    pub finding: Option<ModelFinding>,
    /// The model gets no tool that proposes.
    pub only_reads: bool,
    pub is_automatic: bool,
    /// The model has reached the limit of an answer, so the next questions have a higher one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_longer_answers: bool,
    /// None once the run may take steps.
    pub queued: Option<Wait>,
    /// A finding whose fix was refused. It becomes the finding unless the model gives another one.
    draft: Option<Box<ModelFinding>>,
    /// The ending that has demanded the conclusion.
    reached: Option<RunEnding>,
    /// The position of the first step whose question had a text that viewers may not read.
    restricted_from: Option<usize>,
    is_proven: bool,
    /// A fix has scaled the workload to zero, and a person must go on.
    is_contained: bool,
    /// The questions without a reply since the last step.
    failures: u8,
    retry_at: Option<Timestamp>,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default)]
pub struct Step {
    pub at: Timestamp,
    pub said: String,
    /// None if the model concludes.
    pub call: Option<Call>,
    pub result: Option<String>,
    /// Name of the proposed plan.
    pub fix: Option<String>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Call {
    pub tool: String,
    pub arguments: Value,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct End {
    pub ending: RunEnding,
    pub at: Timestamp,
    /// Replaces the usual sentence of the ending.
    pub message: Option<Phrase>,
}

/// The state of the incident.
#[derive(Clone, Copy, Debug)]
pub struct Situation {
    pub is_open: bool,
    /// Any fix of the incident is being applied, proven or undone.
    pub is_fix_running: bool,
    pub now: Timestamp,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Next {
    Ask,
    Read(Call),
    Propose(Call),
    /// Wait until this time, or until the incident or a fix changes.
    Wait(Timestamp),
    End(RunEnding),
    Done,
}

/// Returns whether an incident is only about its own namespace.
pub fn is_confined(issue: &Issue) -> bool {
    matches!(audience(issue), Scope::Namespaces(all) if all.iter().all(|name| name == issue.namespace()))
}

impl Run {
    pub fn new(incident: &str, model: &str, by: Principal, limits: RunLimits, now: Timestamp) -> Self {
        Self {
            incident: incident.to_owned(),
            model: model.to_owned(),
            started_by: by,
            started_at: now,
            limits,
            ..Self::default()
        }
    }

    pub fn next(&self, situation: Situation) -> Next {
        if self.end.is_some() {
            return Next::Done;
        }
        if self.queued.is_some() {
            return self.next_in_queue(situation);
        }
        if let Some(ending) = self.ending(situation) {
            return Next::End(ending);
        }
        let is_late = situation.now >= self.deadline();
        let pending = self.pending();
        if !is_late && (situation.is_fix_running || pending.is_some_and(|step| step.fix.is_some())) {
            return Next::Wait(self.deadline().min(later(situation.now, FIX_POLL_INTERVAL)));
        }
        if let Some(at) = self.retry_at.filter(|at| *at > situation.now) {
            return Next::Wait(at);
        }
        if is_late || self.repeats_itself() {
            return Next::Ask;
        }
        match pending.and_then(|step| step.call.clone()) {
            Some(call) if call.tool == PROPOSE_FIX && !self.only_reads => Next::Propose(call),
            Some(call) => Next::Read(call),
            None => Next::Ask,
        }
    }

    /// Returns the ending because of which the next reply must conclude. The caller checks the
    /// tokens, because they depend on the question.
    pub fn coming_ending(&self, now: Timestamp) -> Option<RunEnding> {
        first_ending([
            (self.is_proven, RunEnding::Fixed),
            (self.is_contained, RunEnding::Concluded),
            (now >= self.deadline(), RunEnding::TimeLimit),
            (self.repeats_itself(), RunEnding::Repeated),
            (self.steps.len() + 1 >= self.limits.steps, RunEnding::StepLimit),
        ])
    }

    pub fn used_tokens(&self) -> u64 {
        self.usage.input_tokens.saturating_add(self.usage.output_tokens)
    }

    /// Returns whether the limit of the run has room for a question.
    pub fn allows(&self, tokens: u64) -> bool {
        self.used_tokens().saturating_add(tokens) <= self.limits.tokens
    }

    /// Replaces the reserved tokens by the spent ones.
    pub fn add_usage(&mut self, spent: &TokenUsage) {
        let costs = [self.usage.cost, spent.cost].into_iter().flatten();
        self.reserved_tokens = None;
        self.usage = TokenUsage {
            input_tokens: self.usage.input_tokens.saturating_add(spent.input_tokens),
            output_tokens: self.usage.output_tokens.saturating_add(spent.output_tokens),
            estimated: self.usage.estimated || spent.estimated,
            cost: costs.reduce(|one, other| (one.0 + other.0).into()),
        };
    }

    /// Counts a question whose reply is lost, because the model may have charged for it.
    pub fn count_lost_question(&mut self) {
        if let Some(input_tokens) = self.reserved_tokens {
            self.add_usage(&TokenUsage {
                input_tokens,
                estimated: true,
                ..TokenUsage::default()
            });
        }
    }

    /// Adds a reply of the model. After a proven fix, the model can only conclude.
    pub fn add_step(&mut self, said: String, call: Option<Call>, at: Timestamp) {
        if self.end.is_none() {
            (self.failures, self.retry_at) = (0, None);
            self.steps.push(Step {
                at,
                said,
                call: call.filter(|_| !self.is_proven),
                ..Step::default()
            });
        }
    }

    /// Adds the last reply of the model. `reached` is the ending that has demanded it.
    pub fn conclude(&mut self, said: String, finding: Option<ModelFinding>, reached: Option<RunEnding>, at: Timestamp) {
        if self.end.is_some() {
            return;
        }
        if let Some(result) = self.pending().map(|step| step.result_for_model().to_owned()) {
            self.set_result(&result);
        }
        self.add_step(said, None, at);
        (self.finding, self.reached) = (finding, reached);
        // A short second reply, such as an apology, must not cost the cause or the objection.
        match (&mut self.finding, self.draft.take()) {
            (Some(new), Some(draft)) if new.suggestion.is_some() => new.stance = new.stance.take().or(draft.stance),
            (Some(new), Some(_)) if new.stance.is_some() => {}
            (finding, Some(draft)) => *finding = Some(*draft),
            (_, None) => {}
        }
        if self.is_proven
            && let Some(finding) = &mut self.finding
        {
            finding.suggestion = None;
        }
    }

    /// Returns whether the model gets a second try for a refused fix. In other runs, it has learned
    /// of refusals from its proposals.
    pub fn may_correct(&self, finding: &ModelFinding) -> bool {
        self.only_reads && self.end.is_none() && self.draft.is_none() && !finding.refused_suggestion.is_empty()
    }

    /// Adds a conclusion as a step that has failed. Its quotes are left out, because the page shows
    /// the arguments without a check.
    pub fn ask_for_correction(&mut self, said: String, finding: ModelFinding, at: Timestamp) {
        let call = Call {
            tool: CONCLUDE.into(),
            arguments: json!({"cause": finding.cause}),
        };
        self.add_step(said, Some(call), at);
        self.set_result(&format!("Error: the fix is refused. {}", finding.refused_suggestion));
        self.draft = Some(Box::new(finding));
    }

    /// Hides the next replies from viewers.
    pub fn restrict(&mut self) {
        self.restricted_from.get_or_insert(self.steps.len());
    }

    /// Notes that the model has not replied. The question is repeated a few times.
    pub fn add_failure(&mut self, message: Phrase, now: Timestamp) {
        match RETRY_DELAYS.get(usize::from(self.failures)) {
            Some(delay) => self.retry_at = Some(later(now, *delay)),
            None => self.fail(message, now),
        }
        self.failures = self.failures.saturating_add(1);
    }

    /// Notes that a reply was cut at its limit. Only a higher limit is worth another question.
    pub fn add_cut_reply(&mut self, message: Phrase, now: Timestamp) {
        if self.has_longer_answers {
            self.fail(message, now);
        }
        self.has_longer_answers = true;
    }

    pub fn fail(&mut self, message: Phrase, now: Timestamp) {
        self.end_with(RunEnding::Failed, Some(message), now);
    }

    /// Completes the last step.
    pub fn set_result(&mut self, result: &str) {
        if let Some(step) = self.steps.last_mut() {
            step.result = Some(result.to_owned());
        }
    }

    pub fn stop(&mut self, by: &str, now: Timestamp) {
        self.end_with(RunEnding::Stopped, Some(phrase!("Stopped by {}.", by)), now);
    }

    pub fn end(&mut self, ending: RunEnding, now: Timestamp) {
        self.end_with(ending, None, now);
    }

    /// The first ending stays. A run with a proven fix always ends as fixed.
    pub fn end_with(&mut self, ending: RunEnding, message: Option<Phrase>, at: Timestamp) {
        let (ending, message) = match self.is_proven {
            true => (RunEnding::Fixed, None),
            false => (ending, message),
        };
        self.end.get_or_insert(End { ending, at, message });
        if let Some(draft) = self.draft.take() {
            self.finding = Some(*draft);
        }
    }

    fn ending(&self, situation: Situation) -> Option<RunEnding> {
        // An incident can end before the proof of its fix.
        let is_resolved = !situation.is_open && !situation.is_fix_running && !self.is_proven;
        let has_concluded = self.steps.last().is_some_and(|step| step.call.is_none());
        let is_full = self.steps.len() >= self.limits.steps && self.pending().is_none();
        // A run with steps still gets its conclusion, because no reply comes at a known time.
        let is_late = situation.now >= self.deadline() && self.steps.is_empty();
        first_ending([
            (is_resolved, RunEnding::Resolved),
            (has_concluded, self.reached.unwrap_or(RunEnding::Concluded)),
            (is_late, RunEnding::TimeLimit),
            (is_full, RunEnding::StepLimit),
        ])
    }

    fn repeats_itself(&self) -> bool {
        let Some(last) = self.pending().and_then(|step| step.call.as_ref()) else {
            return false;
        };
        let earlier = self.steps.iter().rev().skip(1);
        if last.tool == PROPOSE_FIX {
            let mut calls = earlier.filter_map(|step| step.call.as_ref());
            let change = |call: &Call| ["target", "actions", "prepared"].map(|name| call.arguments[name].clone());
            return calls.any(|call| call.tool == last.tool && change(call) == change(last));
        }
        // A fix changes the answers of the tools.
        let since_fix = earlier.take_while(|step| step.fix.is_none());
        since_fix.filter(|step| step.call.as_ref() == Some(last)).count() >= MAX_SAME_READS
    }

    /// Returns the last step if its call has no result yet.
    fn pending(&self) -> Option<&Step> {
        (self.steps.last()).filter(|step| step.call.is_some() && step.result.is_none())
    }

    fn deadline(&self) -> Timestamp {
        later(self.started_at, SignedDuration::from_secs(self.limits.seconds))
    }
}

impl Step {
    /// Returns the result, or the reason why the run concludes without one.
    pub fn result_for_model(&self) -> &str {
        match (&self.result, &self.fix) {
            (Some(result), _) => result,
            (None, Some(_)) => "The fix had no outcome when the run reached its limit.",
            (None, None) => "Not run, because the run has reached a limit.",
        }
    }
}

fn first_ending<const N: usize>(endings: [(bool, RunEnding); N]) -> Option<RunEnding> {
    (endings.into_iter()).find_map(|(applies, ending)| applies.then_some(ending))
}
