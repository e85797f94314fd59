//! `opsdeck diagnose --investigate`: a run that only reads, about the first printed problem.

use super::{DiagnoseArgs, DiagnoseFormat, explain::tokens, print_warnings, report::Report};
use crate::{
    cli::{
        local_run::{Event, LocalRun, NO_INCIDENT, with_server},
        model_finding, print,
        progress::show_progress,
        terminal::{self, BOLD, PLAIN, Text, printable},
    },
    config::{Config, DiagnosisInput},
};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_api::investigation::{Investigation, RunEnding};
use opsdeck_cluster::recording::Recording;
use opsdeck_diagnosis::{Cluster, Finding, ResourceRef};
use opsdeck_domain::investigations::NOT_CONFINED;
use opsdeck_model::Model;
use opsdeck_server::state::AppState;
use serde::Serialize;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct InvestigationList<'a> {
    kind: &'static str,
    /// Empty without problems.
    items: Vec<Item<'a>>,
    not_asked: usize,
}

#[derive(Serialize)]
struct Item<'a> {
    resource: &'a ResourceRef,
    #[serde(flatten)]
    run: Option<Investigation>,
    /// Tells why there is no finding.
    failure: Option<String>,
}

pub(super) async fn investigate(
    args: &DiagnoseArgs,
    model: &Model,
    report: &Report,
    cluster: &Cluster,
) -> Result<(), BoxError> {
    let mut items = Vec::new();
    let in_namespace = report
        .findings
        .iter()
        .find(|finding| !finding.resource.namespace.is_empty());
    if let Some(finding) = in_namespace {
        let config = config(args, report, cluster, &finding.resource.namespace)?;
        let run = with_server(config, async |app| take_steps(args, model, finding, app).await).await;
        show_progress("");
        items.push(Item::new(finding, run?, NO_INCIDENT));
    } else if let Some(finding) = report.findings.first() {
        items.push(Item::new(finding, None, &format!("{NOT_CONFINED} Use --explain.")));
    }
    let list = InvestigationList {
        kind: "InvestigationList",
        not_asked: report.findings.len() - items.len(),
        items,
    };
    print(&match args.output {
        DiagnoseFormat::Text => list.text().to_string(),
        DiagnoseFormat::Json => terminal::to_json(&list)?,
        DiagnoseFormat::Yaml => format!("---\n{}", terminal::to_yaml(&list)?),
    })?;
    Ok(())
}

fn config(args: &DiagnoseArgs, report: &Report, cluster: &Cluster, namespace: &str) -> Result<Config, BoxError> {
    let input = match &report.access {
        Some(access) => DiagnosisInput::Cluster(access.clone(), vec![namespace.to_owned()]),
        // Standard input cannot be read again.
        None => DiagnosisInput::Recording(Box::new(Recording {
            cluster: cluster.clone(),
            namespace: args.namespace.clone(),
            time: report.now,
            ..Recording::default()
        })),
    };
    Ok(Config {
        prometheus_signals: args.signals.for_terminal()?,
        rules: args.rules.open()?,
        workload_logs: true,
        read_objects: true,
        ..Config::for_diagnosis(input)?
    })
}

async fn take_steps(args: &DiagnoseArgs, model: &Model, finding: &Finding, app: &AppState) -> Option<Investigation> {
    let progress = |step| show_progress(&printable(&format!("Investigating {}: step {step}", finding.resource)));
    progress(1);
    // The server receives the signals.
    let interrupted = &app.shutdown.requested;
    let started = LocalRun::start(app, model, finding, args.run.limits());
    let mut local = interrupted.run_until_cancelled(started).await??;
    local.run.only_reads = true;
    while let Some(Some(Event::Reply(number, answer))) = interrupted.run_until_cancelled(local.advance()).await {
        match answer {
            Ok(_) => progress(number + 1),
            Err(error) if local.run.end.is_none() => {
                show_progress("");
                print_warnings(&[format!("asking again, because {error}")]);
            }
            Err(_) => {}
        }
    }
    local.run.end(RunEnding::Stopped, Timestamp::now());
    Some(local.view())
}

impl<'a> Item<'a> {
    fn new(finding: &'a Finding, run: Option<Investigation>, why_no_run: &str) -> Self {
        let failure = match &run {
            Some(run) => run.finding.is_none().then(|| run.message.to_string()),
            None => Some(why_no_run.to_owned()),
        };
        Self {
            resource: &finding.resource,
            run,
            failure,
        }
    }
}

impl InvestigationList<'_> {
    fn text(&self) -> Text {
        let mut text = Text::for_stdout();
        for item in &self.items {
            text.line("");
            text.heading((BOLD, "MODEL"), (PLAIN, &item.resource.to_string()));
            text.entry("No finding: ", &item.failure);
            if let Some(run) = &item.run {
                model_finding::write(&mut text, run);
                if item.failure.is_none() && run.ending != Some(RunEnding::Concluded) {
                    text.entry("Ended: ", [run.message.as_str()]);
                }
                text.entry("Tokens: ", [tokens(&run.usage)]);
            }
        }
        if self.not_asked > 0 {
            text.line("");
            text.line(format!(
                "Problems not investigated: {}. To choose one, add KIND/NAME.",
                self.not_asked
            ));
        }
        text
    }
}
