//! Turns what a model has said into an answer that may be stored and shown.

mod parse;

pub(crate) use self::parse::{action as parse_action, as_text, objects, parse, without_reasoning};
use crate::{
    Error,
    scope::Scope,
    text::{shown, shown_line},
};
use opsdeck_api::{
    Phrase,
    explanation::{AnswerSource, ModelAnswer},
    insight::SuggestedAction,
    phrase,
};
use opsdeck_resources::{Action, StringMap};
use serde_json::Value;

pub(crate) const MAX_ACTIONS: usize = 3;
const MAX_REFUSED_ACTIONS: usize = 8;
const MAX_RECOMMENDATIONS: usize = 5;
const MAX_ANALYSIS_BYTES: usize = 3000;
const MAX_SENTENCE_BYTES: usize = 400;
const MAX_REFUSAL_BYTES: usize = 200;
const MAX_TYPE_BYTES: usize = 40;
const CUT_NOTE: &str = "\n\n[The model has reached its token limit before the end of its answer.]";

/// An answer as the model has given it.
#[derive(Debug, Default)]
pub(crate) struct Unchecked {
    pub(crate) analysis: String,
    pub(crate) recommendations: Vec<String>,
    pub(crate) actions: Vec<UncheckedAction>,
    pub(crate) is_cut: bool,
    pub(crate) source: Option<AnswerSource>,
}

#[derive(Debug, Default)]
pub(crate) struct UncheckedAction {
    pub(crate) action: String,
    pub(crate) params: StringMap,
    pub(crate) reason: String,
}

/// Accepts all actions of a proposal or none, because they are meant to run together.
pub(crate) fn check_all(actions: &[Value], scope: &Scope) -> Result<Vec<SuggestedAction>, Phrase> {
    let mut accepted = Vec::new();
    for action in actions.iter().map(parse_action) {
        accepted.push(action.check_named(scope, &accepted)?);
    }
    Ok(accepted)
}

impl Unchecked {
    pub(crate) fn check(self, scope: &Scope) -> Result<ModelAnswer, Error> {
        let analysis = shown(&self.analysis, MAX_ANALYSIS_BYTES);
        if !analysis.contains(char::is_alphanumeric) {
            return Err(if self.is_cut {
                Error::TokenLimit
            } else {
                Error::NoAnalysis
            });
        }
        let recommendations = self.recommendations.iter().take(MAX_RECOMMENDATIONS);
        let recommendations = recommendations.map(|text| shown(text, MAX_SENTENCE_BYTES));
        let mut answer = ModelAnswer {
            analysis: analysis + if self.is_cut { CUT_NOTE } else { "" },
            recommendations: recommendations.filter(|text| !text.is_empty()).collect(),
            source: self.source,
            ..ModelAnswer::default()
        };
        let mut actions = self.actions.into_iter();
        while answer.refused_actions.len() < MAX_REFUSED_ACTIONS
            && let Some(action) = actions.next()
        {
            match action.check_named(scope, &answer.actions) {
                Ok(action) => answer.actions.push(action),
                Err(refusal) => answer.refused_actions.push(refusal),
            }
        }
        if let count @ 1.. = actions.count() {
            answer
                .refused_actions
                .push(phrase!("Further actions were not read: {count}."));
        }
        Ok(answer)
    }
}

impl UncheckedAction {
    /// The error names the action, and may be shown.
    fn check_named(self, scope: &Scope, accepted: &[SuggestedAction]) -> Result<SuggestedAction, Phrase> {
        let name = shown_line(&self.action, MAX_TYPE_BYTES);
        let refusal = |reason: Phrase| phrase!("{name}: {}", reason.edited(|text| shown_line(text, MAX_REFUSAL_BYTES)));
        self.check(scope, accepted).map_err(refusal)
    }

    fn check(mut self, scope: &Scope, accepted: &[SuggestedAction]) -> Result<SuggestedAction, Phrase> {
        // Models often fill in parameters that say nothing. An empty `value` is a value.
        self.params.retain(|name, value| match name.as_str() {
            "namespace" => *value != scope.target.namespace,
            "value" => true,
            _ => !value.is_empty(),
        });
        scope.unmask(&mut self.params);
        let action = Action {
            action: self.action.trim().into(),
            params: self.params,
        };
        let spec = scope.check(&action)?;
        if (accepted.iter()).any(|other| other.action == spec.action.as_str() && other.params == action.params) {
            return Err("It is suggested twice.".into());
        }
        if accepted.len() >= MAX_ACTIONS {
            return Err(phrase!("An answer may have {MAX_ACTIONS} actions at most."));
        }
        Ok(SuggestedAction {
            // A title of the model could hide what the action does.
            name: spec.title.into(),
            action: spec.action.as_str().into(),
            description: shown_line(&self.reason, MAX_SENTENCE_BYTES),
            params: action.params,
        })
    }
}
