//! The parts of a step that need no stored object: the question, the reply and the tools.

use crate::explanations;
use jiff::Timestamp;
use opsdeck_api::{finding::SuggestedFix, investigation::RunEnding};
use opsdeck_domain::{
    fixes::choices::Choice,
    investigations::{CONCLUDE, Call, PROPOSE_FIX, Run, SOURCE_TOOLS},
};
use opsdeck_mcp::{
    Backend,
    run::{self as tools, Surroundings},
};
use opsdeck_model::{
    Error, Facts, Model, Reply,
    step::{self, Prompt, Step, Tool, Transcript, Turn},
};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::catalog::Catalog;
use std::sync::LazyLock;

const LEFT_OUT: &str = "Left out to save tokens.";

static TOOLS: LazyLock<Vec<Tool>> = LazyLock::new(|| {
    let reading = tools::definitions().map(|tool| Tool {
        name: tool.name,
        description: tool.description,
        parameters: tool.parameters,
    });
    reading.chain([Tool::propose_fix(), Tool::conclude()]).collect()
});

/// Returns the facts of a run. `backend` is that of its tools.
pub async fn facts(backend: &dyn Backend, issue: &Issue, catalog: &Catalog, prepared: Vec<Choice>) -> Facts {
    let facts = explanations::facts(issue, catalog);
    let around = Surroundings::read(backend, [issue.namespace(), issue.name()], &facts.resource).await;
    Facts {
        is_waiting_unknown: around.waiting.is_err(),
        waiting: around.waiting.unwrap_or_default(),
        workloads: around.workloads,
        incidents: around.incidents,
        has_source_code: backend.has_source_code(issue.namespace()),
        prepared,
        ..facts
    }
}

/// Returns the prompt of a step that no limit affects.
pub fn prompt(model: &Model, facts: &Facts, run: &Run) -> Prompt {
    build(model, facts, run, None, 0)
}

/// Returns the prompt that demands the conclusion, because no tokens are left for another step.
pub fn last_prompt(model: &Model, facts: &Facts, run: &Run) -> Prompt {
    build(model, facts, run, Some(RunEnding::TokenLimit), 0)
}

/// Returns the prompt to send, which demands the conclusion if any limit allows no further step.
/// Returns None if the tokens of the run do not even allow that.
pub fn next_prompt(model: &Model, facts: &Facts, run: &Run, now: Timestamp) -> Option<Prompt> {
    let ending = run.coming_ending(now);
    if ending.is_none() {
        let usual = prompt(model, facts, run);
        if run.allows(usual.likely_tokens_with_conclusion()) {
            return Some(usual);
        }
    }
    // A step can cost more than its estimate. The conclusion then does without the oldest results.
    let ending = ending.or(Some(RunEnding::TokenLimit));
    let mut prompts = (0..=run.steps.len()).map(|left_out| build(model, facts, run, ending, left_out));
    prompts.find(|prompt| run.allows(prompt.likely_tokens()))
}

/// Adds the reply to a prompt. A finding is verified at once, because the stored run does not keep
/// all that was sent.
pub fn add_reply(run: &mut Run, prompt: &Prompt, reply: &Reply<Step>, now: Timestamp) {
    run.add_usage(&reply.usage.clone().unwrap_or_default());
    if prompt.is_restricted() {
        run.restrict();
    }
    match &reply.answer {
        Ok(step) => add_step(run, prompt, step, now),
        Err(error @ Error::TokenLimit) => run.add_cut_reply(error.public(), now),
        Err(error) if error.is_permanent() => run.fail(error.public(), now),
        Err(error) => run.add_failure(error.public(), now),
    }
}

/// Returns the answer of a reading tool, or its error as a text for the model.
pub async fn read(backend: &dyn Backend, namespace: &str, incident: &str, call: &Call) -> String {
    let answer = match call.tool.as_str() {
        CONCLUDE => Err("The arguments must be a JSON object with a `cause`.".into()),
        PROPOSE_FIX => Err("This run only reads.".into()),
        tool => tools::call(backend, [namespace, incident], tool, &call.arguments).await,
    };
    answer.unwrap_or_else(|error| format!("Error: {error}"))
}

/// Returns the fix of a proposal, if a model may suggest all of it.
pub fn suggestion(prompt: &Prompt, call: &Call) -> Result<SuggestedFix, String> {
    prompt.suggestion(&call.arguments)
}

fn build(model: &Model, facts: &Facts, run: &Run, ending: Option<RunEnding>, left_out: usize) -> Prompt {
    let turns = run.steps.iter().enumerate().map(|(position, step)| Turn {
        said: step.said.clone(),
        call: step
            .call
            .clone()
            .map(|Call { tool, arguments }| step::Call { tool, arguments }),
        result: if position < left_out {
            LEFT_OUT
        } else {
            step.result_for_model()
        }
        .to_owned(),
    });
    let mut prompt = model.prompt(&Transcript {
        facts,
        tools: &offered_tools(facts, run),
        turns: &turns.collect::<Vec<_>>(),
        max_steps: run.limits.steps,
        ending,
    });
    if run.has_longer_answers {
        prompt.allow_longer_answer();
    }
    prompt
}

fn offered_tools(facts: &Facts, run: &Run) -> Vec<Tool> {
    let mut tools = TOOLS.clone();
    tools.retain(|tool| !run.only_reads || tool.name != PROPOSE_FIX);
    tools.retain(|tool| facts.has_source_code || !SOURCE_TOOLS.contains(&tool.name.as_str()));
    tools
}

fn add_step(run: &mut Run, prompt: &Prompt, step: &Step, now: Timestamp) {
    let (mut said, mut finding) = (step.said.clone(), prompt.finding(step));
    if finding.is_none() && prompt.ending.is_none() {
        let call = (step.call.clone()).map(|step::Call { tool, arguments }| Call { tool, arguments });
        return run.add_step(said, call, now);
    }
    if let Some(draft) = finding.take_if(|finding| prompt.ending.is_none() && run.may_correct(finding)) {
        return run.ask_for_correction(said, draft, now);
    }
    if let Some(finding) = &mut finding {
        finding.suggestion.take_if(|fix| was_proposed(fix, run, prompt));
        if said.is_empty() {
            said.clone_from(&finding.cause);
        }
    }
    run.conclude(said, finding, prompt.ending, now);
}

fn was_proposed(fix: &SuggestedFix, run: &Run, prompt: &Prompt) -> bool {
    let steps = run.steps.iter().filter(|step| step.fix.is_some());
    let mut proposed = steps.filter_map(|step| suggestion(prompt, step.call.as_ref()?).ok());
    proposed.any(|other| (&other.target, &other.actions, &other.prepared) == (&fix.target, &fix.actions, &fix.prepared))
}
