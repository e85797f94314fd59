//! The diagnosis of several contexts of a kubeconfig at once.

use super::{
    DiagnoseArgs, DiagnoseFormat, document,
    live::{Absent, LiveCluster},
    report::Report,
};
use crate::cli::{
    print,
    progress::show_progress,
    terminal::{BOLD, PLAIN, RED, Text},
    values::parse_proof_timeout,
};
use axum::BoxError;
use clap::Args;
use futures_util::future::try_join_all;
use jiff::SignedDuration;
use opsdeck_cluster::ClusterAccess;
use opsdeck_controllers::prometheus::SignalSettings;
use std::{collections::BTreeSet, io, path::PathBuf, time::Duration};
use tokio::time::timeout;
use tracing::Instrument as _;

/// A sign-in command can wait for a person forever, and JSON needs the results of all clusters.
const SIGN_IN_TIME: Duration = Duration::from_secs(60);
const ABSENT: &str = "Not in this cluster";

#[derive(Clone, Debug, Args)]
pub(super) struct ContextArgs {
    /// Path of the kubeconfig [default: $KUBECONFIG or ~/.kube/config].
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig [default: the current context]. Repeat it to check several
    /// clusters at once.
    #[arg(long)]
    context: Vec<String>,
    /// Check all contexts of the kubeconfig at once.
    #[arg(long, conflicts_with = "context")]
    all_contexts: bool,
    /// How long to retry reads while the API server is slow.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_proof_timeout)]
    timeout: SignedDuration,
}

pub(super) struct ContextResult {
    pub name: String,
    pub outcome: Outcome,
}

pub(super) enum Outcome {
    Checked(Box<Report>),
    /// The cluster lacks the selected namespace or object.
    Absent,
    Failed(String),
}

impl ContextResult {
    pub(super) fn report(&self) -> Option<&Report> {
        match &self.outcome {
            Outcome::Checked(report) => Some(report),
            _ => None,
        }
    }

    pub(super) fn error(&self) -> Option<&str> {
        match &self.outcome {
            Outcome::Failed(error) => Some(error),
            _ => None,
        }
    }
}

impl ContextArgs {
    /// Depends only on the flags, so that a script gets the same JSON for every kubeconfig.
    pub(super) fn are_several(&self) -> bool {
        self.all_contexts || self.context.len() > 1
    }

    pub(super) fn first(&self) -> ClusterAccess {
        ClusterAccess {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.first().cloned(),
            retry_time: self.timeout.unsigned_abs(),
        }
    }

    pub(super) fn access(&self, name: &str) -> ClusterAccess {
        ClusterAccess {
            context: Some(name.to_owned()),
            ..self.first()
        }
    }

    pub(super) fn names(&self) -> Result<BTreeSet<String>, BoxError> {
        let names = match self.all_contexts {
            true => self.first().context_names()?,
            false => self.context.clone(),
        };
        if names.is_empty() {
            return Err("the kubeconfig has no contexts. Select another one with --kubeconfig".into());
        }
        Ok(names.into_iter().collect())
    }
}

/// Returns whether there are problems. Fails after the output if a cluster was not checked.
pub(super) async fn diagnose(args: &DiagnoseArgs) -> Result<bool, BoxError> {
    crate::run::raise_open_files_limit();
    let prometheus = args.signals.for_several_clusters()?;
    let checks = args.contexts.names()?.into_iter().map(async |name| {
        let outcome = match check(args, &name, prometheus.clone()).await {
            Ok(report) => Outcome::Checked(Box::new(report)),
            Err(error) if error.is::<Absent>() => Outcome::Absent,
            Err(error) => Outcome::Failed(error.to_string()),
        };
        let result = ContextResult { name, outcome };
        print_progress(&result, args.output).map(|_| result)
    });
    let results = try_join_all(checks).await?;
    print(&match args.output {
        DiagnoseFormat::Text => summary(&results).to_string(),
        format => document::of_contexts(&results, format)?,
    })?;
    let failed = results.iter().filter(|result| result.error().is_some());
    require_all_checked(&Vec::from_iter(failed.map(|result| result.name.as_str())))?;
    let reports: Vec<_> = results.iter().filter_map(ContextResult::report).collect();
    if reports.is_empty() {
        return Err("no context has the selected object or namespace. Check the name and --namespace".into());
    }
    Ok(reports.into_iter().any(Report::has_problems))
}

pub(super) fn require_all_checked(failed: &[&str]) -> Result<(), BoxError> {
    match failed {
        [] => Ok(()),
        names => Err(format!("contexts that were not checked: {}", names.join(", ")).into()),
    }
}

async fn check(args: &DiagnoseArgs, name: &str, prometheus: Option<SignalSettings>) -> Result<Report, BoxError> {
    // The lines of the reader name no cluster, so the report shows its warning instead.
    let prometheus = prometheus.map(|settings| SignalSettings {
        report: |_| {},
        ..settings
    });
    let connect = LiveCluster::connect(args, args.contexts.access(name), prometheus);
    let limit = SIGN_IN_TIME + args.contexts.timeout.unsigned_abs();
    let connected = timeout(limit, connect).await;
    let too_slow = |_| format!("no result after {} s. Check this context alone", limit.as_secs());
    let mut cluster = connected.map_err(too_slow)??;
    let span = tracing::info_span!("diagnose", context = name);
    let (report, _) = cluster.diagnose().instrument(span).await?;
    Ok(report)
}

/// Prints the text of a cluster as soon as it is ready.
fn print_progress(result: &ContextResult, format: DiagnoseFormat) -> io::Result<bool> {
    show_progress("");
    if format != DiagnoseFormat::Text {
        return Ok(true);
    }
    let mut text = Text::for_stdout();
    text.styled(BOLD, format!("== {} ==", result.name));
    match &result.outcome {
        Outcome::Checked(report) => {
            report.write(&mut text);
            text.entry("Warning: ", &report.warnings);
        }
        Outcome::Absent => text.line(ABSENT),
        Outcome::Failed(error) => text.styled(RED, format!("Not checked: {error}")),
    }
    print(&format!("{text}\n"))
}

fn summary(results: &[ContextResult]) -> Text {
    let mut text = Text::for_stdout();
    let width = results.iter().map(|result| result.name.chars().count()).max();
    let width = width.unwrap_or_default();
    text.styled(BOLD, "== Summary ==");
    for ContextResult { name, outcome } in results {
        let (style, result) = match outcome {
            Outcome::Checked(report) => report.result(),
            Outcome::Absent => (PLAIN, ABSENT.into()),
            Outcome::Failed(_) => (RED, "Not checked".into()),
        };
        let is_partial = matches!(outcome, Outcome::Checked(report) if report.is_partial());
        let note = if is_partial {
            " (not everything was checked)"
        } else {
            ""
        };
        text.styled(style, format!("{name:width$}  {result}{note}"));
    }
    for report in results.iter().filter_map(ContextResult::report) {
        report.write_fix_command(&mut text);
    }
    text
}
