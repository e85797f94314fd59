//! The command `opsdeck diagnose`.

mod contexts;
mod document;
mod excerpt;
mod explain;
pub(super) mod finding;
mod investigate;
mod live;
mod report;
mod web;

use self::{
    contexts::ContextArgs,
    explain::{ExplainArgs, Explainer},
    finding::format_time,
    live::LiveCluster,
    report::Report,
};
use super::{
    explanations::RunArgs,
    progress::show_progress,
    prometheus::SignalArgs,
    rules::RuleArgs,
    scope::{NamedObject, Scope},
    terminal::printable,
};
use crate::config::{ConfigError, parse_namespace};
use axum::BoxError;
use clap::{Args, ValueEnum};
use opsdeck_cluster::{
    ClusterAccess, ObjectWatches, ReadMode, Unreachable,
    recording::{self, Recording, RecordingError},
};
use opsdeck_controllers::decisions::DecisionLog;
use opsdeck_diagnosis::{Cluster, LogRules};
use opsdeck_domain::incidents::evidence::findings::find_problems;
use opsdeck_model::Model;
use std::{
    io::{self, Write as _},
    path::PathBuf,
    process::ExitCode,
    time::Instant,
};

/// Exit codes, in addition to 0 for a healthy cluster.
pub(super) const PROBLEMS_FOUND: u8 = 1;
const NOT_CHECKED: u8 = 2;

#[derive(Clone, Debug, Args)]
pub struct DiagnoseArgs {
    /// Print only the problems of this object, for example deploy/checkout.
    #[arg(value_name = "KIND/NAME", conflicts_with = "web")]
    object: Option<NamedObject>,
    /// Read a recorded cluster instead of a live one: the output of `opsdeck record`, `kubectl get`
    /// or `kubectl describe`, a log, a support bundle, a must-gather, or a folder. - stands for
    /// standard input. Repeat it to add more files, such as signals.csv.
    #[arg(short, long, conflicts_with_all = ["kubeconfig", "context", "all_contexts", "watch"])]
    pub file: Vec<PathBuf>,
    /// Namespace to check [default: all].
    #[arg(short, long)]
    pub namespace: Option<String>,
    /// Check all namespaces. Unlike the default, this fails if you can read only some of them.
    #[arg(short = 'A', long, conflicts_with = "namespace")]
    all_namespaces: bool,
    #[command(flatten)]
    contexts: ContextArgs,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = DiagnoseFormat::Text)]
    pub output: DiagnoseFormat,
    /// Also print problems that have just begun or have no effect, and causes with weak evidence.
    #[arg(long)]
    pub all: bool,
    /// Keep running, and print the problems again when they change.
    #[arg(short, long)]
    pub watch: bool,
    /// Show the problems in the dashboard, on this machine only. Prints a link to sign in.
    #[arg(long, conflicts_with_all = ["output", "all", "watch"])]
    pub web: bool,
    #[command(flatten)]
    explain: ExplainArgs,
    /// Let the model at --model-url investigate the first problem. The model has read-only access
    /// to the masked logs and objects in the problem's namespace.
    #[arg(long, conflicts_with_all = ["explain", "dry_run", "watch", "web"])]
    pub investigate: bool,
    #[command(flatten)]
    run: RunArgs,
    #[command(flatten)]
    signals: SignalArgs,
    #[command(flatten)]
    rules: RuleArgs,
    #[command(flatten)]
    pub lists: super::lists::ListArgs,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum DiagnoseFormat {
    Text,
    Json,
    Yaml,
}

enum ModelTask {
    Explain(Explainer),
    Investigate(Model),
}

impl DiagnoseArgs {
    pub(crate) fn has_several_contexts(&self) -> bool {
        self.contexts.are_several()
    }

    fn model_task(&self) -> Result<Option<ModelTask>, ConfigError> {
        if self.investigate {
            return Ok(Some(ModelTask::Investigate(self.explain.investigator()?)));
        }
        Ok(self.explain.explainer()?.map(ModelTask::Explain))
    }

    fn namespaces(&self) -> Result<Vec<String>, ConfigError> {
        self.namespace
            .iter()
            .map(|name| parse_namespace(name, "--namespace"))
            .collect()
    }
}

/// Prints the problems of a cluster or recording.
pub fn run(args: &DiagnoseArgs) -> ExitCode {
    exit_code(diagnose(args))
}

/// Returns the exit code for a command that tells whether there are problems, and prints its error.
pub(super) fn exit_code(result: Result<bool, BoxError>) -> ExitCode {
    match result {
        Ok(true) => PROBLEMS_FOUND.into(),
        Ok(false) => ExitCode::SUCCESS,
        Err(error) => {
            // `eprintln!` panics if standard error cannot be written.
            let _ = writeln!(io::stderr(), "opsdeck: {}", printable(&error.to_string()));
            NOT_CHECKED.into()
        }
    }
}

/// Returns whether there are problems.
fn diagnose(args: &DiagnoseArgs) -> Result<bool, BoxError> {
    let task = args.model_task()?;
    // With several contexts, each would fail with the error of the file.
    let rules = args.rules.open()?.subscribe().borrow().clone();
    if args.web {
        return web::serve(args, rules).map(|()| false);
    }
    // The allocator keeps freed memory for each thread, and the API server sets the pace.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    if args.contexts.are_several() {
        if args.investigate {
            return Err("--investigate takes one context. Choose it with --context".into());
        }
        if args.watch || task.is_some() {
            return Err("--watch and --explain take one context. For several, use --web".into());
        }
        runtime.block_on(contexts::diagnose(args))
    } else if args.file.is_empty() {
        runtime.block_on(diagnose_cluster(args, task))
    } else {
        runtime.block_on(diagnose_recording(args, rules, task))
    }
}

/// Reads a cluster. A user who may not list the pods of all namespaces gets the namespace of the
/// context. Fails if the user may not list pods, because a cluster without pods would seem healthy.
pub(crate) async fn read_cluster(
    access: &ClusterAccess,
    namespaces: &[String],
    mode: ReadMode,
) -> Result<ObjectWatches, BoxError> {
    let mut watches = ObjectWatches::read(access, namespaces, mode).await?;
    wait_with_progress(&mut watches).await?;
    if namespaces.is_empty() && !watches.may_list_pods() {
        watches = watches.limit_to_context_namespace();
        wait_with_progress(&mut watches).await?;
    }
    if watches.may_list_pods() {
        watches.add_cluster_dns().await;
        return Ok(watches);
    }
    Err(match namespaces {
        [] => "you may not list the pods of all namespaces. Select a namespace with --namespace, or ask for the \
               permissions that `opsdeck rbac` prints"
            .into(),
        names => {
            let names = names.join(", ");
            format!(
                "you may not list the pods in the namespace {names}. Ask for the permissions that `opsdeck rbac` prints"
            )
            .into()
        }
    })
}

async fn wait_with_progress(watches: &mut ObjectWatches) -> Result<(), Unreachable> {
    let progress = |done: usize, total: usize| show_progress(&format!("Reading the cluster: {done} of {total} kinds"));
    let listed = watches.wait_until_listed(progress).await;
    show_progress("");
    listed
}

fn read_recording(args: &DiagnoseArgs, rules: LogRules) -> Result<Recording, RecordingError> {
    show_progress("Reading the recording");
    let recording = if args.investigate {
        recording::read_whole(&args.file, rules)
    } else {
        recording::read_all(&args.file, rules)
    };
    show_progress("");
    let mut recording = recording?;
    print_warnings(&recording.warnings);
    if let Some(namespace) = &args.namespace {
        recording.select_namespace(namespace)?;
    }
    Ok(recording)
}

fn print_warnings(warnings: &[String]) {
    for warning in warnings {
        let _ = writeln!(io::stderr(), "warning: {}", printable(warning));
    }
}

async fn diagnose_recording(args: &DiagnoseArgs, rules: LogRules, task: Option<ModelTask>) -> Result<bool, BoxError> {
    let started = Instant::now();
    let recording = match read_recording(args, rules) {
        Err(RecordingError::Excerpt(_, excerpt)) if args.object.is_none() => return excerpt::report(args, *excerpt),
        recording => recording?,
    };
    let scope = Scope::find(args.namespace.clone(), args.object.as_ref(), None, &recording.cluster)?;
    let diagnosis = find_problems(&recording.cluster, recording.time);
    DecisionLog::default().diagnosis(&diagnosis);
    let mut report = Report {
        origin: format!("recorded at {}", format_time(recording.time)),
        took: started.elapsed(),
        unrecorded: recording.missing_kinds(),
        skipped: recording.skipped,
        warnings: recording.warnings,
        has_damage: recording.has_damage,
        ..Report::new(&scope, args.all, diagnosis, &recording.cluster, recording.time)
    };
    let has_lost_objects = recording.excerpt.has_lost_objects;
    if args.object.is_none() {
        excerpt::add_to(&mut report, args, recording.excerpt);
    }
    if recording.is_truncated && recording.cluster.pods.is_empty() && !report.has_problems() {
        return Err("the recording is cut off before its pods, so they were not checked. Copy it again".into());
    }
    let has_checked =
        report.healthy_workloads > 0 || !recording.cluster.pods.is_empty() || !recording.cluster.nodes.is_empty();
    if has_lost_objects && !has_checked && !report.has_problems() {
        return Err(excerpt::UNREADABLE.into());
    }
    print_first(args, &report, &recording.cluster, task).await?;
    Ok(report.has_problems())
}

async fn diagnose_cluster(args: &DiagnoseArgs, task: Option<ModelTask>) -> Result<bool, BoxError> {
    let mut live = LiveCluster::connect(args, args.contexts.first(), args.signals.for_terminal()?).await?;
    let (mut report, cluster) = live.diagnose().await?;
    let mut is_output_open = print_first(args, &report, &cluster, task).await?;
    // A watch would keep the first version of every object in memory.
    drop(cluster);
    while args.watch && is_output_open {
        report = live.next_report(&report).await?;
        is_output_open = report.print(args.output, true)?;
        report.print_fix_command(args.output)?;
    }
    Ok(report.has_problems())
}

/// Prints the first report and the answer of a model. Returns false if nobody reads the output.
async fn print_first(
    args: &DiagnoseArgs,
    report: &Report,
    cluster: &Cluster,
    task: Option<ModelTask>,
) -> Result<bool, BoxError> {
    let is_output_open = report.print(args.output, false)?;
    match task {
        Some(ModelTask::Explain(explainer)) if is_output_open => {
            explainer.explain(report, cluster, args.output).await?
        }
        Some(ModelTask::Investigate(model)) if is_output_open => {
            investigate::investigate(args, &model, report, cluster).await?
        }
        _ => {}
    }
    report.print_fix_command(args.output)?;
    Ok(is_output_open)
}

/// Fails if the namespace does not exist.
pub(super) fn check_namespace(cluster: &Cluster, namespace: Option<&str>) -> Result<(), String> {
    let namespaces = cluster.namespaces.iter();
    let mut names = namespaces.filter_map(|namespace| namespace.metadata.name.as_deref());
    match namespace {
        Some(name) if cluster.namespaces.is_known() && !names.any(|known| known == name) => {
            Err(format!("the namespace {name} does not exist"))
        }
        _ => Ok(()),
    }
}
