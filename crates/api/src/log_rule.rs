//! The log rules that people save with "I know the cause".

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

pub const LOG_RULES_PATH: &str = "/log-rules";

/// Gives a title and advice to the incidents whose log has a text. It names no action.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct LogRule {
    /// Derives from the text, the namespace and the workload.
    pub id: String,
    pub title: String,
    pub advice: String,
    /// Matches whole words, in any case.
    pub text: String,
    /// Absent if the rule applies to the whole cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// Absent if the rule applies to the whole namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workload: Option<String>,
    pub author: String,
    #[schema(format = DateTime)]
    pub created_at: String,
}

/// The workloads to which a new rule applies, around that of the incident.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum RuleScope {
    Workload,
    Namespace,
    Cluster,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({
    "cause": "The signing key is not active", "advice": "Activate it at the gateway.",
    "recognize": true, "text": "unknown signing key",
}))]
#[serde(deny_unknown_fields)]
pub struct CauseBody {
    /// As the title of a rule, it can have 80 characters.
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 300)]
    pub cause: String,
    /// Required for a rule. Without a rule, it follows the cause in the correction.
    #[schema(max_length = 500)]
    pub advice: Option<String>,
    /// Saves a rule with `text` and `scope`.
    pub recognize: Option<bool>,
    #[schema(max_length = 200)]
    pub text: Option<String>,
    /// The default is the narrowest one that the incident has.
    pub scope: Option<RuleScope>,
}

/// The lines of an incident from which a rule can start, and what a text matches among them.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentPatterns {
    /// The most telling one comes first. At most 5.
    pub patterns: Vec<IncidentPattern>,
    /// The text of the request, or else that of the first pattern.
    pub text: String,
    /// Number of the different lines that the incident has stored.
    pub stored_lines: usize,
    /// Number of those that a rule with `text` matches.
    pub matching_lines: usize,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentPattern {
    pub line: String,
    /// Number of such lines, among those that the diagnosis has read.
    pub count: u32,
    /// The longest part of the line without values.
    pub text: String,
}

impl LogRule {
    /// Returns the namespace, or the empty name that stands for the whole cluster.
    pub fn namespace(&self) -> &str {
        self.namespace.as_deref().unwrap_or_default()
    }

    /// Returns the rule as an entry of the file of `--rules`. A JSON string is a YAML scalar.
    pub fn to_yaml(&self) -> String {
        let mut entry = format!("- id: {}\n  any: [{}]\n", json!(self.id), json!(self.text));
        for (key, value) in [
            ("title", Some(&self.title)),
            ("advice", Some(&self.advice)),
            ("namespace", self.namespace.as_ref()),
            ("workload", self.workload.as_ref()),
            ("author", Some(&self.author)),
        ] {
            entry.extend(value.map(|text| format!("  {key}: {}\n", json!(text))));
        }
        entry
    }
}
