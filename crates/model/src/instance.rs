//! Asks a ChatCLI server through `AnalyzeIssue` and `AgenticStep`.

use crate::{
    Error, Question, Said,
    answer::{Unchecked, UncheckedAction, parse_action},
    reported_usage,
    step::{CONCLUDE, PROPOSE_FIX, Prompt, Step, Turn, written_conclusion},
    text::{quoted, shown_line},
};
use futures_util::future::BoxFuture;
use opsdeck_api::{
    Number, Phrase,
    explanation::{AnswerSource, ModelAnswer, TokenUsage},
};
use opsdeck_chatcli::{
    Target, agentic_step, analyze_issue,
    messages::{
        self, AgenticHistoryEntry, AgenticStepRequest, AgenticStepResponse, AnalyzeIssueRequest, AnalyzeIssueResponse,
    },
};
use opsdeck_macros::OpaqueDebug;
use serde_json::json;
use std::sync::Arc;

const MAX_MESSAGE_BYTES: usize = 500;
const MAX_NAME_BYTES: usize = 100;
const MAX_REASONING_BYTES: usize = 1500;

/// Finds the address and the credentials of the Instance.
#[derive(Clone, OpaqueDebug)]
pub(crate) struct Instance(pub(crate) Arc<dyn Fn() -> BoxFuture<'static, Result<Target, Phrase>> + Send + Sync>);

impl Instance {
    pub(crate) async fn ask(&self, question: &Question) -> Result<Said<ModelAnswer>, Error> {
        let response = analyze_issue(&self.target().await?, request(question)).await;
        Ok(said(response.map_err(failure)?, question))
    }

    pub(crate) async fn step(&self, prompt: &Prompt) -> Result<Said<Step>, Error> {
        let response = agentic_step(&self.target().await?, step_request(prompt)).await;
        Ok(step(response.map_err(failure)?, prompt))
    }

    async fn target(&self) -> Result<Target, Error> {
        let target = self.0().await;
        target.map_err(|message| unanswered(&message))
    }
}

fn failure(error: opsdeck_chatcli::Error) -> Error {
    let has_401 = |message: &str| message.split(|c: char| !c.is_alphanumeric()).any(|word| word == "401");
    match (&error, error.internal_message()) {
        (opsdeck_chatcli::Error::Timeout(timeout), _) => Error::Timeout(*timeout),
        // This message often quotes a part of the key.
        (_, Some(message)) if has_401(message) => Error::ProviderKey,
        (_, Some(message)) => Error::Provider(shown_line(message, MAX_MESSAGE_BYTES)),
        (_, None) => unanswered(&error.phrase()),
    }
}

fn unanswered(cause: &Phrase) -> Error {
    Error::Instance(cause.edited(|text| shown_line(text, MAX_MESSAGE_BYTES)))
}

fn field(question: &Question, name: &str) -> String {
    let part = question.parts.iter().find(|part| part.name == name);
    part.map(|part| part.text.clone()).unwrap_or_default()
}

/// Leaves provider and model to the Instance.
fn request(question: &Question) -> AnalyzeIssueRequest {
    let field = |name| field(question, name);
    AnalyzeIssueRequest {
        issue_name: field("issue_name"),
        namespace: field("namespace"),
        resource_kind: field("resource_kind"),
        resource_name: field("resource_name"),
        signal_type: field("signal_type"),
        severity: field("severity"),
        description: field("description"),
        risk_score: field("risk_score").parse().unwrap_or_default(),
        kubernetes_context: field("kubernetes_context"),
        previous_failure_context: field("previous_failure_context"),
        ..AnalyzeIssueRequest::default()
    }
}

fn step_request(prompt: &Prompt) -> AgenticStepRequest {
    let incident = request(&prompt.question);
    let number = |count: usize| i32::try_from(count).unwrap_or(i32::MAX);
    AgenticStepRequest {
        issue_name: incident.issue_name,
        namespace: incident.namespace,
        resource_kind: incident.resource_kind,
        resource_name: incident.resource_name,
        signal_type: incident.signal_type,
        severity: incident.severity,
        description: incident.description,
        risk_score: incident.risk_score,
        kubernetes_context: incident.kubernetes_context,
        history: (1..).zip(&prompt.turns).map(history_entry).collect(),
        max_steps: number(prompt.max_steps),
        current_step: number(prompt.turns.len() + 1),
        insight_analysis: field(&prompt.question, "insight_analysis"),
        insight_recommendations: vec![field(&prompt.question, "insight_recommendations")],
    }
}

/// The server puts each field on a line of its prompt, so none may have a line feed.
fn history_entry((step_number, turn): (i32, &Turn)) -> AgenticHistoryEntry {
    let action = turn
        .call
        .as_ref()
        .map(|call| parse_action(&call.arguments["actions"][0]));
    let UncheckedAction { action, params, .. } = action.unwrap_or_default();
    let line = |text: &str| text.replace('\n', " ");
    AgenticHistoryEntry {
        step_number,
        ai_message: quoted(&turn.said, MAX_REASONING_BYTES),
        action: line(&action),
        params: params.iter().map(|(name, value)| (line(name), line(value))).collect(),
        observation: turn.result.clone(),
    }
}

/// Reads a step. One without an action concludes, and so does one whose action can only be a
/// suggestion. `Observe` reads the problem again.
fn step(response: AgenticStepResponse, prompt: &Prompt) -> Said<Step> {
    let text = format!("{}\n{}", response.root_cause, response.reasoning);
    let action = response
        .next_action
        .filter(|action| !response.resolved && !action.action.is_empty());
    let call = action.map(|action| {
        if action.action == "Observe" {
            return written_conclusion(&text).map_or(("get_problem", json!({})), |conclusion| (CONCLUDE, conclusion));
        }
        let reason = Some(&action.description).filter(|text| !text.trim().is_empty());
        let actions = json!([{"type": action.action, "params": action.params}]);
        let fix = json!({"reason": reason.unwrap_or(&response.reasoning), "actions": actions});
        if prompt.may_propose && prompt.ending.is_none() {
            return (PROPOSE_FIX, fix);
        }
        let mut conclusion = written_conclusion(&text).unwrap_or_else(|| json!({ "cause": text }));
        if conclusion["fix"].is_null() {
            conclusion["fix"] = fix;
        }
        (CONCLUDE, conclusion)
    });
    let said = if matches!(call, Some((CONCLUDE, _))) { "" } else { &text };
    Said {
        usage: response.usage.and_then(usage),
        bytes: said.len() + json!(call).to_string().len(),
        answer: Step::checked(said, call),
    }
}

fn usage(usage: messages::TokenUsage) -> Option<TokenUsage> {
    let count = |tokens: i32| u64::try_from(tokens).unwrap_or_default();
    Some(TokenUsage {
        estimated: usage.estimated,
        ..reported_usage(count(usage.prompt), count(usage.completion))?
    })
}

fn said(response: AnalyzeIssueResponse, question: &Question) -> Said<ModelAnswer> {
    let confidence = Some(f64::from(response.confidence)).filter(|value| (0.0..=1.0).contains(value));
    let source = AnswerSource {
        provider: shown_line(&response.provider, MAX_NAME_BYTES),
        model: shown_line(&response.model, MAX_NAME_BYTES),
        confidence: Number((confidence.unwrap_or_default() * 100.0).round() / 100.0),
    };
    let actions = response.suggested_actions.into_iter().map(|action| UncheckedAction {
        action: action.action,
        params: action.params,
        reason: action.description,
    });
    Said {
        usage: response.usage.and_then(usage),
        bytes: response.analysis.len() + response.recommendations.iter().map(String::len).sum::<usize>(),
        answer: Unchecked {
            analysis: response.analysis,
            recommendations: response.recommendations,
            actions: actions.collect(),
            is_cut: false,
            source: Some(source),
        }
        .check(&question.scope),
    }
}
