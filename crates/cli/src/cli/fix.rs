//! The command `opsdeck fix`.

mod attempt;
mod observer;
mod output;
mod releases;
mod result;
mod session;
mod team;

use self::{attempt::Runner, output::Output, session::Session, team::Team};
use super::{
    connection::ConnectionArgs,
    diagnose::{PROBLEMS_FOUND, check_namespace, exit_code, read_cluster},
    explanations::RunArgs,
    import::cluster::parse_secret,
    model::EndpointArgs,
    prometheus::SignalArgs,
    rules::RuleArgs,
    scope::{self, NamedObject, Scope},
    values::{parse_proof_timeout, parse_soak_time},
};
use crate::config::{ConfigError, parse_namespace};
use axum::BoxError;
use clap::{Args, ValueEnum};
use jiff::SignedDuration;
use opsdeck_cluster::{ReadMode, executor::Executor};
use opsdeck_controllers::diagnoser::Diagnoser;
use opsdeck_model::Model;
use opsdeck_remediation::proof::ProofTimes;
use opsdeck_store::fixes::installation::Installation;
use std::{
    io::{self, IsTerminal as _, Write as _},
    process::ExitCode,
};
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

#[derive(Clone, Debug, Args)]
pub struct FixArgs {
    /// Fix only the problems of this object, for example deploy/checkout.
    #[arg(value_name = "KIND/NAME")]
    pub object: Option<NamedObject>,
    /// Namespace to fix [default: all, or that of the context for KIND/NAME].
    #[arg(short, long)]
    pub namespace: Option<String>,
    /// Fix all namespaces, which is the default.
    #[arg(short = 'A', long, conflicts_with_all = ["namespace", "object"])]
    pub all_namespaces: bool,
    #[command(flatten)]
    pub connection: ConnectionArgs,
    /// Apply the fixes without asking. Skips high-risk fixes, other namespaces, and objects that
    /// Argo CD, Flux or Helm manage, unless KIND/NAME names the object. Always skips fixes that
    /// have remarks or destroy data.
    #[arg(short, long)]
    pub yes: bool,
    /// Show the fixes, and change nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// Apply fixes even during a freeze set by an Opsdeck server in the cluster.
    #[arg(long)]
    pub ignore_freeze: bool,
    /// Secret with the freezes of the server [default: those found in all namespaces].
    #[arg(long, value_name = "NAMESPACE/NAME", value_parser = parse_secret)]
    pub fixes_secret: Option<(String, String)>,
    /// Output format. With json, the progress goes to standard error.
    #[arg(short, long, value_enum, default_value_t = FixFormat::Text)]
    pub output: FixFormat,
    /// How long the workload must stay healthy before the problem counts as fixed.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_soak_time)]
    pub soak_time: SignedDuration,
    /// Undo a fix if it has not resolved the problem within this time.
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = parse_proof_timeout)]
    pub proof_timeout: SignedDuration,
    /// Let the model at --model-url investigate the first problem. You confirm each change.
    #[arg(long, conflicts_with = "yes")]
    pub investigate: bool,
    #[command(flatten)]
    endpoint: EndpointArgs,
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
pub enum FixFormat {
    Text,
    Json,
}

/// Proposes, applies and verifies fixes.
pub fn run(args: &FixArgs) -> ExitCode {
    let result = tokio::runtime::Runtime::new().map_err(Into::into).and_then(|runtime| {
        let result = runtime.block_on(fix(args));
        // After Ctrl+C, a thread can still wait for the answer to a question.
        runtime.shutdown_background();
        result
    });
    exit_code(result)
}

/// Returns whether a problem remains.
async fn fix(args: &FixArgs) -> Result<bool, BoxError> {
    let output = Output(args.output);
    let model = model(args)?;
    let interrupted = catch_signals()?;
    let session = interrupted
        .run_until_cancelled(connect(args, output, &interrupted))
        .await;
    let session = session.ok_or("interrupted. Nothing was changed")??;
    let report = match &model {
        Some(model) => session.investigate(model).await?,
        None => session.run().await,
    };
    output.summary(&report)?;
    Ok(report.remaining > 0)
}

/// Returns None without `--investigate`, whatever the variables of a model say.
fn model(args: &FixArgs) -> Result<Option<Model>, ConfigError> {
    let error = |message: &str| Err(ConfigError(message.into()));
    if !args.investigate {
        return match args.endpoint.has_url_flag() {
            true => error("--model-url has no effect without --investigate. Add it"),
            false => Ok(None),
        };
    }
    match args.endpoint.model()? {
        None => error("--investigate requires --model-url and --model"),
        Some(_) if !args.dry_run && !io::stdin().is_terminal() => {
            error("--investigate needs a terminal to confirm each change. Run it in one, or add --dry-run")
        }
        model => Ok(model),
    }
}

async fn connect<'a>(
    args: &'a FixArgs,
    output: Output,
    interrupted: &CancellationToken,
) -> Result<Session<'a>, BoxError> {
    let access = args.connection.access();
    let selected = args.namespace.as_ref().map(|name| parse_namespace(name, "--namespace"));
    let selected = selected.transpose()?;
    let prometheus = args.signals.for_terminal()?;
    let rules = args.rules.open()?.subscribe();
    let executor = Executor::connect(&access).await?;
    let mut scope = Scope::new(selected, args.object.as_ref(), executor.client.default_namespace());
    let mut watches = read_cluster(&access, scope.namespace.as_slice(), ReadMode::Watch).await?;
    // A user who may not read all namespaces gets that of the context.
    scope.namespace = watches.namespaces().first().cloned();
    let cluster = watches.cluster();
    check_namespace(&cluster, scope.namespace.as_deref())?;
    scope.check_object(&cluster)?;
    // Only its clients in other namespaces show that the cluster DNS fails.
    if scope
        .object()
        .is_some_and(|it| it.namespace == opsdeck_diagnosis::DNS_NAMESPACE && it.name.ends_with("dns"))
        && let Ok(all) = read_cluster(&access, &[], ReadMode::Watch).await
        && all.namespaces().is_empty()
    {
        watches = all;
    }
    output.start(watches.context.as_deref(), &scope);
    let installation = Installation::find(executor.client.clone(), args.fixes_secret.clone()).await;
    let installation = installation.or_else(|error| {
        if !args.ignore_freeze && !args.dry_run {
            return Err(format!(
                "cannot look for freezes: {error}. Check --fixes-secret, or add --ignore-freeze"
            ));
        }
        output.print(format!(
            "Cannot look for a server, so no change is reported to it: {error}"
        ));
        Ok(None)
    })?;
    let runner = Runner {
        team: Team(installation),
        ignores_freeze: args.ignore_freeze,
        executor,
        observer: observer::Observer::start(Diagnoser::new(watches).with_prometheus(prometheus).with_rules(rules))
            .await?,
        output,
        times: ProofTimes {
            soak: args.soak_time,
            timeout: args.proof_timeout,
        },
        interrupted: interrupted.clone(),
    };
    Ok(Session::new(args, scope, runner))
}

/// Returns a token that the first signal cancels. A second one ends the process.
fn catch_signals() -> io::Result<CancellationToken> {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    let token = CancellationToken::new();
    let cancelled = token.clone();
    tokio::spawn(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
        cancelled.cancel();
        let _ = writeln!(io::stderr(), "\nInterrupted. Writes in progress are finished first.");
        interrupt.recv().await;
        let _ = writeln!(
            io::stderr(),
            "\nStopped. A change can be incomplete: check it with opsdeck diagnose."
        );
        std::process::exit(PROBLEMS_FOUND.into());
    });
    Ok(token)
}
