//! `opsdeck diagnose --explain`: asks a model about findings that are printed already.

use super::{DiagnoseFormat, report::Report};
use crate::{
    cli::{
        model::EndpointArgs,
        print,
        progress::show_progress,
        terminal::{self, BOLD, PLAIN, Text, printable},
    },
    config::ConfigError,
};
use axum::BoxError;
use clap::{Args, value_parser};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, ResourceRef,
    explanation::{ModelAnswer, SentPart, TokenUsage},
    insight::SuggestedAction,
};
use opsdeck_diagnosis::{Cluster, Finding};
use opsdeck_domain::incidents::evidence::report::of_finding;
use opsdeck_model::{Facts, Model, Question};
use serde::Serialize;

#[derive(Clone, Debug, Args)]
pub(super) struct ExplainArgs {
    /// Also ask the model at --model-url about the first N problems [default: 3].
    #[arg(
        long,
        value_name = "N",
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "3",
        value_parser = value_parser!(u8).range(1..=20),
        conflicts_with = "watch"
    )]
    explain: Option<u8>,
    /// Print what --explain would send, and send nothing.
    #[arg(long, requires = "explain", conflicts_with_all = ["watch", "web"])]
    dry_run: bool,
    #[command(flatten)]
    endpoint: EndpointArgs,
}

#[derive(Debug)]
pub(super) struct Explainer {
    /// None for a dry run.
    pub(super) model: Option<Model>,
    max_findings: usize,
    answer_tokens: u32,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ExplanationList<'a> {
    kind: &'static str,
    /// Null for a dry run.
    model: Option<&'a str>,
    /// In the order of the findings.
    items: Vec<Explained<'a>>,
    /// The number of findings after the limit, or after a failure.
    not_asked: usize,
}

#[derive(Serialize)]
struct Explained<'a> {
    resource: &'a opsdeck_diagnosis::ResourceRef,
    sent: Vec<SentPart>,
    answer: Option<ModelAnswer>,
    failure: Option<String>,
    usage: Option<TokenUsage>,
}

// === impl ExplainArgs ===

impl ExplainArgs {
    pub(super) fn investigator(&self) -> Result<Model, ConfigError> {
        const MISSING: &str = "--investigate requires --model-url and --model, for example: --model-url \
            http://localhost:11434 --model qwen3";
        self.endpoint.model()?.ok_or_else(|| ConfigError(MISSING.into()))
    }

    /// Returns None without `--explain`, whatever the variables of a model say.
    pub(super) fn explainer(&self) -> Result<Option<Explainer>, ConfigError> {
        const MISSING: &str = "--explain requires --model-url and --model, for example: --model-url \
            http://localhost:11434 --model qwen3. To see only what would be sent, add --dry-run";
        let Some(max_findings) = self.explain else {
            if self.endpoint.has_url_flag() {
                return Err(ConfigError(
                    "--model-url has no effect without --explain or --investigate. Add one".into(),
                ));
            }
            return Ok(None);
        };
        let model = match self.dry_run {
            true => None,
            false => Some(self.endpoint.model()?.ok_or_else(|| ConfigError(MISSING.into()))?),
        };
        Ok(Some(Explainer {
            model,
            max_findings: max_findings.into(),
            answer_tokens: self.endpoint.model_max_tokens,
        }))
    }
}

// === impl Explainer ===

impl Explainer {
    /// Asks one question after the other, because a local server would queue them anyway. Stops at
    /// the first failure, which the next question would most likely repeat.
    pub(super) async fn explain(
        &self,
        report: &Report,
        cluster: &Cluster,
        format: DiagnoseFormat,
    ) -> Result<(), BoxError> {
        let mut items = Vec::new();
        for finding in report.findings.iter().take(self.max_findings) {
            let item = self.ask(finding, &facts(finding, cluster, report.now)).await;
            let is_text = format == DiagnoseFormat::Text;
            if is_text && !print(&self.text(&item).to_string())? {
                return Ok(());
            }
            if items.push_mut(item).failure.is_some() {
                break;
            }
        }
        let list = ExplanationList {
            kind: "ExplanationList",
            model: self.model.as_ref().map(Model::name),
            not_asked: report.findings.len() - items.len(),
            items,
        };
        let text = match format {
            DiagnoseFormat::Text => list.footer(),
            DiagnoseFormat::Json => terminal::to_json(&list)?,
            DiagnoseFormat::Yaml => format!("---\n{}", terminal::to_yaml(&list)?),
        };
        print(&text)?;
        Ok(())
    }

    async fn ask<'a>(&self, finding: &'a Finding, facts: &Facts) -> Explained<'a> {
        let question = Question::for_chat(facts, self.answer_tokens);
        let mut item = Explained {
            resource: &finding.resource,
            sent: question.parts.clone(),
            answer: None,
            failure: None,
            usage: None,
        };
        if let Some(model) = &self.model {
            show_progress(&printable(&format!(
                "Asking {} about {}",
                model.name(),
                finding.resource
            )));
            let reply = model.ask(&question).await;
            show_progress("");
            item.usage = reply.usage;
            match reply.answer {
                Ok(answer) => item.answer = Some(answer),
                Err(error) => item.failure = Some(error.to_string()),
            }
        }
        item
    }

    fn text(&self, item: &Explained<'_>) -> Text {
        let mut text = Text::for_stdout();
        text.line("");
        let mut heading =
            |label: &str, title: &str| text.heading((BOLD, label), (PLAIN, &format!("{}: {title}", item.resource)));
        match (self.model.as_ref().map(Model::name), &item.answer) {
            (None, _) => {
                heading("QUESTION", "not sent");
                for part in &item.sent {
                    text.verbatim(&format!("{}: ", part.name), [&part.text]);
                }
            }
            (Some(model), None) => {
                heading("MODEL", &format!("no answer from {model}"));
                text.entry("Failed: ", &item.failure);
            }
            (Some(model), Some(answer)) => {
                heading("MODEL", &format!("answer of {model}, which can be wrong"));
                text.entry("", [&answer.analysis]);
                text.entry("Advice: ", &answer.recommendations);
                text.entry("Suggested, not run: ", answer.actions.iter().map(action));
                text.entry("Refused: ", answer.refused_actions.iter().map(Phrase::as_str));
                text.entry("Tokens: ", item.usage.as_ref().map(tokens));
            }
        }
        text
    }
}

// === impl ExplanationList ===

impl ExplanationList<'_> {
    fn footer(&self) -> String {
        let has_failed = self.items.iter().any(|item| item.failure.is_some());
        match self.not_asked {
            0 => String::new(),
            count if has_failed => format!("\nProblems not asked about after the failure: {count}.\n"),
            count => format!("\nProblems not asked about: {count}. Use --explain=N or --namespace.\n"),
        }
    }
}

fn facts(finding: &Finding, cluster: &Cluster, now: Timestamp) -> Facts {
    let resource = &finding.resource;
    Facts {
        resource: ResourceRef::new(&resource.kind, &resource.namespace, &resource.name),
        title: finding.title().into(),
        diagnosis: of_finding(finding, cluster, now),
        ..Facts::default()
    }
}

fn action(action: &SuggestedAction) -> String {
    let params = action.params.iter().map(|(name, value)| format!(" {name}={value}"));
    let text = action.action.clone() + &params.collect::<String>();
    match action.description.as_str() {
        "" => text,
        reason => format!("{text}: {reason}"),
    }
}

pub(super) fn tokens(usage: &TokenUsage) -> String {
    let note = if usage.estimated { " (estimated)" } else { "" };
    format!("{} in, {} out{note}", usage.input_tokens, usage.output_tokens)
}
