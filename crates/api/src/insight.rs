//! AI insights: the analysis of an incident by a language model.

use crate::Number;
use crate::kind_info::{ISSUE, KindInfo, NAMESPACE, SearchFields};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt};
use utoipa::ToSchema;

pub static INSIGHTS: KindInfo = KindInfo {
    kind: "AIInsight",
    api_kind: "AIInsight",
    noun: "AI insight",
    label: "AI insights",
    list: "/aiinsights",
    page: "/insights",
    page_query: "",
    default_namespace: Some("default"),
    filters: &[NAMESPACE, ISSUE],
    has_period: false,
    sort_fields: &["issueRef", "provider", "model", "confidence", "generatedAt"],
    csv_columns: &[
        "name",
        "namespace",
        "issueRef",
        "provider",
        "model",
        "confidence",
        "analysis",
        "recommendations",
        "suggestedActions",
        "logAnalysis",
        "metricsContext",
        "sourceCodeContext",
        "gitOpsContext",
        "cascadeAnalysis",
        "blastRadiusPrediction",
        "generatedAt",
        "creationTimestamp",
        "certainty",
    ],
    search: SearchFields {
        title: "/issueRef",
        texts: &["/analysis", "/provider", "/model"],
        ..SearchFields::DEFAULT
    },
};

/// Provider of the insights that the diagnosis writes.
pub const RULES_PROVIDER: &str = "rules";
/// Start of each line of [`QuotedEvidence`].
const INDENT: &str = "  ";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct InsightItem {
    pub name: String,
    pub namespace: String,
    pub issue_ref: String,
    pub provider: String,
    pub model: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub analysis: String,
    /// From 0 to 1.
    pub confidence: Number,
    /// Present if the rules of Opsdeck have made the diagnosis, except in earlier releases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certainty: Option<crate::diagnosis::Certainty>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recommendations: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub suggested_actions: Vec<SuggestedAction>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub log_analysis: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub metrics_context: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub source_code_context: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub git_ops_context: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cascade_analysis: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub blast_radius_prediction: String,
    /// Absent while the analysis is pending.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub generated_at: Option<String>,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SuggestedAction {
    pub name: String,
    pub action: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub params: BTreeMap<String, String>,
}

/// A fact that supports the analysis of the diagnosis, such as an event or the end of a log.
///
/// Insights have no field for evidence. It follows the analysis as text, and each line of a fact is
/// indented.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct QuotedEvidence {
    /// Place of the fact, such as `event of pod checkout-7d4b`.
    pub source: String,
    /// RFC 3339.
    pub time: Option<String>,
    pub text: String,
}

// === impl QuotedEvidence ===

impl QuotedEvidence {
    /// Separates an analysis from its evidence.
    pub fn split(analysis: &str) -> (String, Vec<Self>) {
        let mut paragraphs = analysis.split("\n\n");
        let conclusion = paragraphs.next().unwrap_or_default().trim().to_owned();
        (conclusion, paragraphs.filter_map(Self::parse).collect())
    }

    fn parse(paragraph: &str) -> Option<Self> {
        let (heading, text) = paragraph.split_once(":\n")?;
        let (time, source) = match heading.split_once(' ') {
            Some((time, source)) if time.starts_with(|c: char| c.is_ascii_digit()) => (Some(time.to_owned()), source),
            _ => (None, heading),
        };
        let lines = text.lines().map(|line| line.strip_prefix(INDENT).unwrap_or(line));
        Some(Self {
            source: source.to_owned(),
            time,
            text: lines.collect::<Vec<_>>().join("\n"),
        })
    }
}

impl fmt::Display for QuotedEvidence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(time) = &self.time {
            write!(f, "{time} ")?;
        }
        write!(f, "{}:", self.source)?;
        self.text.lines().try_for_each(|line| write!(f, "\n{INDENT}{line}"))
    }
}

/// Returns whether the insights of a provider only store a run, and have no analysis.
pub fn stores_run(provider: &str) -> bool {
    [crate::investigation::RUN_PROVIDER, crate::code_fix::CODE_FIX_PROVIDER].contains(&provider)
}

#[cfg(test)]
mod tests {
    use super::QuotedEvidence;

    #[test]
    fn evidence_is_separated_from_analysis() {
        let log = QuotedEvidence {
            source: "log of container app".into(),
            time: None,
            text: "error: no database\n\nexit".into(),
        };
        let event = QuotedEvidence {
            source: "event of pod checkout".into(),
            time: Some("2026-09-23T12:00:00Z".into()),
            text: "Back-off restarting".into(),
        };
        let (conclusion, evidence) = QuotedEvidence::split(&format!("It crashes.\n\n{event}\n\n{log}"));
        assert_eq!(conclusion, "It crashes.");
        assert_eq!(evidence, [event, log]);
    }
}
