//! A run as the API shows it.

use super::{CONCLUDE, End, PROPOSE_FIX, Run, Step};
use opsdeck_api::{
    Phrase,
    finding::{FixStance, ModelFinding},
    investigation::{Investigation, InvestigationStep, RunEnding},
    phrase,
};
use opsdeck_resources::moment;

/// The tools whose answers every viewer can get from the API. A new tool is hidden by default.
const TOOLS_OF_VIEWERS: [&str; 6] = [
    "get_problem",
    "list_changes",
    "list_problems",
    "list_workloads",
    CONCLUDE,
    PROPOSE_FIX,
];

impl Run {
    /// Returns whether the model's words can quote a text that viewers may not read.
    pub fn has_restricted_words(&self) -> bool {
        self.first_restricted_reply().is_some()
    }

    /// Returns the finding, or only its stance and verdict if the caller may not read its words.
    pub fn shown_finding(&self, may_read_all: bool) -> Option<ModelFinding> {
        let finding = self.finding.clone()?;
        if may_read_all || !self.has_restricted_words() {
            return Some(finding);
        }
        Some(ModelFinding {
            stance: finding.stance.map(|stance| FixStance {
                reason: String::new(),
                ..stance
            }),
            verdict: finding.verdict,
            hidden: true,
            ..ModelFinding::default()
        })
    }

    /// Once the model has read a log, all its words can quote that log. So without `may_read_all`,
    /// the later steps show only their time and their fix.
    pub fn view(&self, name: &str, namespace: &str, may_read_all: bool) -> Investigation {
        let first_hidden = if may_read_all {
            None
        } else {
            self.first_restricted_reply()
        };
        let steps = self
            .steps
            .iter()
            .enumerate()
            .map(|(position, step)| match first_hidden {
                Some(first) if position >= first => hidden(step),
                Some(_) if has_restricted_result(step) => InvestigationStep {
                    result: None,
                    hidden: true,
                    ..shown(step)
                },
                _ => shown(step),
            });
        Investigation {
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            incident: self.incident.clone(),
            model: self.model.clone(),
            started_by: self.started_by.name.clone(),
            started_at: moment::format(self.started_at),
            ended_at: self.end.as_ref().map(|end| moment::format(end.at)),
            ending: self.end.as_ref().map(|end| end.ending),
            message: match &self.end {
                // The error of an endpoint can quote the question.
                Some(end) if end.ending == RunEnding::Failed && first_hidden.is_some() => self.describe(end.ending),
                Some(End { ending, message, .. }) => message.clone().unwrap_or_else(|| self.describe(*ending)),
                None => self.queued.map_or_else(|| self.activity(), super::queue::describe),
            },
            steps: steps.collect(),
            usage: self.usage.clone(),
            limits: self.limits,
            automatic: self.is_automatic,
            finding: self.shown_finding(may_read_all),
            has_read_source: self.has_read_source(),
        }
    }

    fn first_restricted_reply(&self) -> Option<usize> {
        let after_result = self
            .steps
            .iter()
            .position(has_restricted_result)
            .map(|position| position + 1);
        after_result.into_iter().chain(self.restricted_from).min()
    }

    fn activity(&self) -> Phrase {
        match self.pending() {
            Some(Step { fix: Some(_), .. }) => phrase!("Waits for the approval and the result of the fix."),
            Some(_) => phrase!("Waits for the answer of a tool."),
            None => phrase!("Waits for the model."),
        }
    }

    fn describe(&self, ending: RunEnding) -> Phrase {
        let limits = self.limits;
        match ending {
            RunEnding::Fixed => phrase!("A fix of this run is verified."),
            RunEnding::Resolved => phrase!("The incident has ended without a verified fix of this run."),
            RunEnding::Concluded if self.is_contained => phrase!("The incident is contained, and needs a person."),
            RunEnding::Concluded if self.finding.is_some() => phrase!("The run has ended with a finding."),
            RunEnding::Concluded => phrase!("The model has no further step. No fix of this run is verified."),
            RunEnding::StepLimit => phrase!("The run has reached its limit of {} steps.", limits.steps),
            RunEnding::TimeLimit => phrase!("The run has reached its time limit."),
            RunEnding::TokenLimit => phrase!("The next step could exceed the limit of {} tokens.", limits.tokens),
            RunEnding::Repeated => phrase!("The model has repeated itself."),
            RunEnding::Stopped => phrase!("The run was stopped."),
            RunEnding::Failed => phrase!("The run could not continue."),
        }
    }
}

fn has_restricted_result(step: &Step) -> bool {
    step.call.iter().any(|call| !TOOLS_OF_VIEWERS.contains(&&*call.tool))
}

fn shown(step: &Step) -> InvestigationStep {
    let call = step.call.as_ref();
    InvestigationStep {
        said: step.said.clone(),
        tool: call.map(|call| call.tool.clone()),
        arguments: call.map(|call| call.arguments.to_string()).unwrap_or_default(),
        result: step.result.clone(),
        hidden: false,
        ..hidden(step)
    }
}

/// Even the name of a tool is a text of the model.
fn hidden(step: &Step) -> InvestigationStep {
    let tool = if step.fix.is_some() { PROPOSE_FIX } else { "…" };
    InvestigationStep {
        at: moment::format(step.at),
        tool: step.call.as_ref().map(|_| tool.to_owned()),
        fix: step.fix.clone(),
        hidden: true,
        ..InvestigationStep::default()
    }
}
