//! A run as the API shows it.

use super::{End, PROPOSE_FIX, Run, Step};
use opsdeck_api::{
    investigation::{Investigation, InvestigationStep, RunEnding},
    phrase,
};
use opsdeck_resources::moment;

/// The tools whose answers every viewer can get from the API. A new tool is hidden by default.
const TOOLS_OF_VIEWERS: [&str; 5] = [
    "get_problem",
    "get_workload",
    "list_changes",
    "list_problems",
    PROPOSE_FIX,
];

impl Run {
    /// Once the model has read a log, all its words can quote that log. So without `may_read_all`,
    /// the later steps show only their time and their fix.
    pub fn view(&self, name: &str, namespace: &str, may_read_all: bool) -> Investigation {
        let is_restricted = |step: &Step| step.call.iter().any(|call| !TOOLS_OF_VIEWERS.contains(&&*call.tool));
        let first_hidden = self.steps.iter().position(is_restricted).filter(|_| !may_read_all);
        let steps = self
            .steps
            .iter()
            .enumerate()
            .map(|(position, step)| match first_hidden {
                Some(first) if position > first => hidden(step),
                Some(first) if position == first => InvestigationStep {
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
                None => self.activity(),
            },
            steps: steps.collect(),
            usage: self.usage.clone(),
            limits: self.limits,
        }
    }

    fn activity(&self) -> String {
        let sentence = match self.pending() {
            Some(Step { fix: Some(_), .. }) => phrase!("Waits for the approval and the result of the fix."),
            Some(_) => phrase!("Waits for the answer of a tool."),
            None => phrase!("Waits for the model."),
        };
        sentence.to_string()
    }

    fn describe(&self, ending: RunEnding) -> String {
        let limits = self.limits;
        let sentence = match ending {
            RunEnding::Fixed => phrase!("A fix of this run is proven."),
            RunEnding::Resolved => phrase!("The incident has ended without a proven fix of this run."),
            RunEnding::Concluded if self.is_contained => phrase!("The incident is contained, and needs a person."),
            RunEnding::Concluded => phrase!("The model has no further step. No fix of this run is proven."),
            RunEnding::StepLimit => phrase!("The run has reached its limit of {} steps.", limits.steps),
            RunEnding::TimeLimit => phrase!("The run has reached its time limit."),
            RunEnding::TokenLimit => phrase!("The next step could exceed the limit of {} tokens.", limits.tokens),
            RunEnding::Repeated => phrase!("The model has repeated itself."),
            RunEnding::Stopped => phrase!("The run was stopped."),
            RunEnding::Failed => phrase!("The run could not continue."),
        };
        sentence.to_string()
    }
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
