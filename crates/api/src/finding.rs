//! The conclusion of an investigation. Its texts are masked, and only its quotes are checked.

use crate::{Action, Phrase, ResourceRef};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct ModelFinding {
    /// One sentence.
    pub cause: String,
    /// The object that the model blames, if Opsdeck has shown it to the model.
    pub object: Option<ResourceRef>,
    /// At most three. A finding without any is unverified.
    pub quotes: Vec<FindingQuote>,
    /// The number of quotes that are left out, because the model was given no such text.
    pub rejected_quotes: usize,
    /// The conclusions for which the model has seen no evidence.
    pub inferred: String,
    /// The next steps for a person.
    pub advice: String,
    /// The whole answer, if it was plain text or its cause had to be shortened.
    pub text: String,
    pub suggestion: Option<SuggestedFix>,
    /// Tells why the fix that the model has suggested is left out.
    pub refused_suggestion: String,
    /// Null if no fix was waiting, or the model has no opinion on it.
    pub stance: Option<FixStance>,
    /// Null until a person has judged the finding.
    pub verdict: Option<FindingVerdict>,
    /// The model's words are left out, because they can quote data that the caller may not read.
    pub hidden: bool,
}

/// A text that Opsdeck has found in what it gave to the model.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default)]
pub struct FindingQuote {
    pub text: String,
    /// The whole quote, if `text` is only its start.
    pub full: String,
    /// The number of the step whose result has the text, from 1. Null for the first question.
    pub step: Option<usize>,
    /// The tool of that step.
    pub tool: Option<String>,
    /// The name of the object or the file that the tool has read.
    pub subject: Option<String>,
}

/// Actions that become a proposal when a person asks for that.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default)]
#[schema(as = ModelSuggestion)]
pub struct SuggestedFix {
    /// A workload in the namespace of the incident. Null for the object of the incident.
    pub target: Option<ResourceRef>,
    pub actions: Vec<Action>,
    /// The name of a fix that Opsdeck has prepared, instead of `actions`.
    pub prepared: Option<String>,
    /// The change in Opsdeck's words.
    #[schema(value_type = String)]
    pub summary: Phrase,
    /// The model's words.
    pub reason: String,
}

/// The model's opinion on the fix that it was shown.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(default)]
pub struct FixStance {
    /// Name of the remediation plan.
    pub fix: String,
    pub opposes: bool,
    pub reason: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FindingVerdict {
    #[serde(default)]
    pub correct: bool,
    #[serde(default)]
    pub by: String,
    #[serde(default)]
    #[schema(format = DateTime)]
    pub at: String,
}

impl ModelFinding {
    /// Returns the sentences that say what the finding lacks, for terminals and agents.
    pub fn caveats(&self) -> Vec<String> {
        if self.hidden {
            return vec!["Its words can quote logs, so they need the operator role.".into()];
        }
        let mut caveats = Vec::new();
        if self.quotes.is_empty() {
            caveats.push("Unverified: no quote supports this finding.".into());
        }
        if self.rejected_quotes > 0 {
            let count = self.rejected_quotes;
            caveats.push(format!(
                "Quotes left out, because the model was given no such text: {count}"
            ));
        }
        caveats
    }
}

impl FindingQuote {
    /// Returns a text such as `step 2, search_logs, web`.
    pub fn source(&self) -> String {
        let Some(step) = self.step else {
            return "facts of the incident".into();
        };
        let mut parts = vec![format!("step {step}")];
        parts.extend(self.tool.iter().chain(&self.subject).cloned());
        parts.join(", ")
    }
}
