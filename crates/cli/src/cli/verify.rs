//! The command `opsdeck verify`.

mod command;
mod markdown;
mod report;
mod text;

use self::{command::Ending, report::Report, text::Progress};
use super::{
    connection::ConnectionArgs,
    diagnose::{check_namespace, exit_code, read_cluster},
    print,
    prometheus::SignalArgs,
    remote::{ManifestCheck, ServerArgs},
    rules::RuleArgs,
    scope::{NamedObject, Scope},
    terminal::{Text, printable},
    values::{parse_proof_timeout, parse_soak_time},
};
use crate::config::parse_namespace;
use axum::BoxError;
use clap::{Args, ValueEnum};
use jiff::SignedDuration;
use opsdeck_cluster::{ClusterAccess, ObjectWatches, ReadMode, caller_namespaces};
use opsdeck_controllers::{
    diagnoser::Diagnoser,
    verification::{Settings, Stage, Verification},
};
use std::{
    collections::BTreeSet,
    ffi::OsString,
    io::{self, Write as _},
    path::PathBuf,
    process::ExitCode,
};
use tokio::sync::watch;

#[derive(Clone, Debug, Args)]
pub struct VerifyArgs {
    /// Verify only changes to this object and its dependencies, for example deploy/checkout.
    #[arg(value_name = "KIND/NAME")]
    object: Option<NamedObject>,
    /// Namespace to watch [default: that of the context].
    #[arg(short, long)]
    namespace: Option<String>,
    /// Other namespaces with callers [default: those that reference a Service, if you can read all
    /// namespaces].
    #[arg(long, value_name = "NAMESPACE,…", value_delimiter = ',')]
    caller_namespaces: Vec<String>,
    #[command(flatten)]
    connection: ConnectionArgs,
    /// Age of the oldest change to verify. If a command is given, only changes after its start
    /// count.
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = parse_proof_timeout, conflicts_with = "command")]
    since: SignedDuration,
    /// How long the workloads and their callers must stay healthy after the rollout.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_soak_time)]
    soak_time: SignedDuration,
    /// Exit with 2 if there is no verdict after this time. The timer starts when the command exits.
    /// Slow reads are retried for the same time.
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = parse_proof_timeout)]
    timeout: SignedDuration,
    /// Exit with 0 instead of 2 if nothing has changed.
    #[arg(long)]
    allow_unchanged: bool,
    /// Check these manifests instead of a cluster, and warn about values that an Opsdeck server has
    /// seen fail. - is standard input.
    #[arg(short, long, conflicts_with_all = ["object", "command", "since", "soak_time", "timeout", "allow_unchanged", "caller_namespaces"])]
    file: Vec<PathBuf>,
    /// Exit with 1 if the manifests contain a value that has failed before.
    #[arg(long, requires = "file")]
    strict: bool,
    #[command(flatten)]
    server: ServerArgs,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = VerifyFormat::Text)]
    output: VerifyFormat,
    #[command(flatten)]
    signals: SignalArgs,
    #[command(flatten)]
    rules: RuleArgs,
    /// The deploy command. If it fails, its exit code is passed on.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum VerifyFormat {
    Text,
    Json,
    Markdown,
}

pub fn run(args: &VerifyArgs) -> ExitCode {
    if !args.file.is_empty() {
        let check = ManifestCheck {
            files: &args.file,
            namespace: args.namespace.as_deref(),
            server: &args.server,
            is_strict: args.strict,
            format: args.output,
        };
        return check.run();
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = runtime
        .map_err(BoxError::from)
        .and_then(|it| it.block_on(Box::pin(verify(args))));
    result.map_or_else(|error| exit_code(Err(error)), ExitCode::from)
}

async fn verify(args: &VerifyArgs) -> Result<u8, BoxError> {
    let (mut verification, scope) = start(args).await?;
    let first = if args.command.is_empty() {
        Stage::Deployed
    } else {
        Stage::Deploying
    };
    let (stage, stages) = watch::channel(first);
    let mut deploy = command::Deploy::start(&args.command, args.output == VerifyFormat::Text)?;
    let mut progress = Progress::new(verification.now());
    let watched = tokio::select! {
        watched = verification.run(stages, |state| progress.show(state)) => watched,
        never = deploy.supervise(&stage) => match never {},
    };
    // A deploy that is killed can stay half done, so it outlasts an error of the watches.
    let ending = deploy.finish().await;
    let printed = match watched {
        Ok(()) => print_report(args, &verification, &scope, ending),
        Err(error) => Err(error.into()),
    };
    let Some(code) = ending.failure_code() else {
        return printed;
    };
    if let Err(error) = printed {
        let _ = writeln!(io::stderr(), "opsdeck: {}", printable(&error.to_string()));
    }
    Ok(code)
}

async fn start(args: &VerifyArgs) -> Result<(Verification, Scope), BoxError> {
    let (access, is_afterwards) = (
        args.connection.access_with_retries(args.timeout),
        args.command.is_empty(),
    );
    let (rules, prometheus) = (args.rules.open()?.subscribe(), args.signals.for_terminal()?);
    let namespace = match &args.namespace {
        Some(name) => parse_namespace(name, "--namespace")?,
        None => ObjectWatches::default_namespace(&access).await?,
    };
    // Afterwards, only the manifests of Helm and kubectl have the earlier values.
    let mode = if is_afterwards {
        ReadMode::Watch
    } else {
        ReadMode::Remember
    };
    let others = other_namespaces(args, &access, &namespace).await?;
    let all: Vec<_> = [&namespace]
        .into_iter()
        .chain(others.iter().flatten())
        .cloned()
        .collect();
    let watches = read_cluster(&access, &all, mode).await?;
    let scope = Scope::new(Some(namespace.clone()), args.object.as_ref(), "");
    // A command can create both.
    if is_afterwards {
        let cluster = watches.cluster();
        check_namespace(&cluster, Some(&namespace))?;
        scope.check_object(&cluster)?;
    }
    for name in others.iter().flatten() {
        check_namespace(&watches.cluster(), Some(name))?;
    }
    let settings = Settings {
        namespace,
        caller_namespaces: others,
        object: scope.object().cloned(),
        since: is_afterwards.then_some(args.since),
        soak: args.soak_time,
        timeout: args.timeout,
    };
    let diagnoser = Diagnoser::new(watches).with_prometheus(prometheus).with_rules(rules);
    Ok((Verification::start(diagnoser, settings).await?, scope))
}

/// Returns the other namespaces whose callers count, or None if they cannot be found.
async fn other_namespaces(
    args: &VerifyArgs,
    access: &ClusterAccess,
    own: &str,
) -> Result<Option<Vec<String>>, BoxError> {
    if args.caller_namespaces.is_empty() {
        return Ok(caller_namespaces(access, own).await?.map(Vec::from_iter));
    }
    let names = args.caller_namespaces.iter().filter(|name| *name != own);
    let names: Result<BTreeSet<_>, _> = names.map(|name| parse_namespace(name, "--caller-namespaces")).collect();
    Ok(Some(names?.into_iter().collect()))
}

/// Returns the exit code for the verdict.
fn print_report(args: &VerifyArgs, verification: &Verification, scope: &Scope, ending: Ending) -> Result<u8, BoxError> {
    let report = Report::new(verification, ending, &args.connection.access());
    if report.changes.is_empty() && ending.failure_code().is_none() && verification.outage.is_none() {
        scope.check_object(&verification.cluster)?;
        if !args.allow_unchanged {
            let advice = match args.command.is_empty() {
                true => "Check --namespace and --since, or run the deploy behind --",
                false => "Check --namespace, or accept that with --allow-unchanged",
            };
            return Err(format!("{}. {advice}", report::unchanged(&verification.settings)).into());
        }
    }
    print(&match args.output {
        VerifyFormat::Text => text::write(&report, Text::for_stdout()),
        VerifyFormat::Json => serde_json::to_string_pretty(&report)? + "\n",
        VerifyFormat::Markdown => markdown::write(&report),
    })?;
    Ok(report.exit_code)
}
