//! The command `opsdeck mcp`.

use super::{
    prometheus::SignalArgs,
    values::{parse_proof_timeout, parse_soak_time},
};
mod detached;
mod local;

pub(super) use self::local::open_in_browser;

use self::local::{Browser, LocalServer};
use crate::config::{Config, ConfigError, DiagnosisInput, parse_namespace};

use axum::BoxError;
use clap::Args;
use futures_util::future::join_all;
use jiff::SignedDuration;
use opsdeck_cluster::{ClusterAccess, recording};
use opsdeck_controllers::Name;
use opsdeck_domain::fixes::Settings;
use opsdeck_mcp::Backend;
use opsdeck_remediation::{Rights, proof::ProofTimes};
use opsdeck_server::state::SignInLink;
use std::{collections::BTreeMap, path::PathBuf, pin::pin, sync::Arc};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

#[derive(Clone, Debug, Args)]
pub struct McpArgs {
    /// Read a recorded cluster instead of a live one, as `opsdeck diagnose` does.
    #[arg(short, long, conflicts_with_all = ["kubeconfig", "context"])]
    pub file: Option<PathBuf>,
    /// Namespace that the agent sees [default: all].
    #[arg(short, long)]
    pub namespace: Option<String>,
    /// Path of the kubeconfig [default: $KUBECONFIG or ~/.kube/config].
    #[arg(long, value_name = "FILE")]
    kubeconfig: Option<PathBuf>,
    /// Context of the kubeconfig [default: the current context]. Repeat it to let the agent choose
    /// among several clusters.
    #[arg(long)]
    context: Vec<String>,
    /// How long to retry reads while the API server is slow.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_proof_timeout)]
    timeout: SignedDuration,
    /// Objects that approved fixes may change. `all` adds nodes, configuration and commands in
    /// containers.
    #[arg(long, value_name = "RIGHTS", default_value = "workloads", value_parser = super::remediation::rights())]
    pub remediation: Rights,
    /// How long the workload must stay healthy before the problem counts as fixed.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_soak_time)]
    pub soak_time: SignedDuration,
    /// Undo a fix if it has not resolved the problem within this time.
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = parse_proof_timeout)]
    pub proof_timeout: SignedDuration,
    /// Write the sign-in link to standard error, instead of opening it in the browser. An agent
    /// that can read this log can approve fixes.
    #[arg(long)]
    pub no_browser: bool,
    /// Show logs and lists of objects only where there is a problem, and never show custom
    /// resources or ConfigMap values.
    #[arg(long)]
    pub incidents_only: bool,
    /// With --incidents-only, still let the agent read the masked logs of all workloads.
    #[arg(long)]
    pub workload_logs: bool,
    #[command(flatten)]
    signals: SignalArgs,
    #[command(flatten)]
    pub lists: super::lists::ListArgs,
}

/// Serves one agent until the end of standard input, or a signal. Running fixes are finished.
pub fn run(args: &McpArgs) -> Result<(), BoxError> {
    if args.file.as_ref().is_some_and(|path| path.as_os_str() == "-") {
        return Err(ConfigError("--file: standard input carries the protocol, so name a file".into()).into());
    }
    let namespace = args.namespace.as_ref().map(|name| parse_namespace(name, "--namespace"));
    let namespace = namespace.transpose()?;
    if args.context.len() > 1 {
        args.signals.for_several_clusters()?;
    }
    detached::run(async || serve(args, namespace.as_deref()).await)
}

async fn serve(args: &McpArgs, namespace: Option<&str>) -> Result<(), BoxError> {
    let browser = if args.no_browser { Browser::Skip } else { Browser::Open };
    // Browsers share cookies between ports, so one key gives one session for all servers.
    let person_key = SignInLink::random_token()?;
    let mut contexts: Vec<_> = args.context.iter().map(|name| Some(name.as_str())).collect();
    if contexts.is_empty() {
        contexts.push(None);
    }
    let (mut servers, mut backends) = (BTreeMap::new(), BTreeMap::<_, Arc<dyn Backend>>::new());
    for context in contexts {
        let server = Arc::new(LocalServer::new(browser, &person_key)?);
        backends.insert(context.unwrap_or_default().to_owned(), server.clone());
        servers.insert(context, server);
    }
    let ended = &CancellationToken::new();
    let running = servers.into_iter().map(|(context, server)| async move {
        let mut running = pin!(server.run(async || config(args, context, namespace).await));
        // Only a server that has started notices a signal.
        if ended.run_until_cancelled(&mut running).await.is_some() {
            ended.cancel();
        } else if server.stop() {
            running.await;
        }
    });
    let agent = async {
        let result = ended.run_until_cancelled(opsdeck_mcp::serve_stdio(backends)).await;
        ended.cancel();
        result.unwrap_or(Ok(()))
    };
    tokio::join!(join_all(running), agent).1
}

async fn config(args: &McpArgs, context: Option<&str>, namespace: Option<&str>) -> Result<Config, BoxError> {
    let read_objects = !args.incidents_only;
    let configure = |input| -> Result<Config, BoxError> {
        Ok(Config {
            read_objects,
            workload_logs: read_objects || args.workload_logs,
            ..Config::for_diagnosis(input)?
        })
    };
    if let Some(path) = args.file.clone() {
        let read = move || {
            if read_objects {
                recording::read_whole(&[path], Default::default())
            } else {
                recording::read(&path)
            }
        };
        let mut recording = spawn_blocking(read).await??;
        if let Some(namespace) = namespace {
            recording.select_namespace(namespace)?;
        }
        return configure(DiagnosisInput::Recording(Box::new(recording)));
    }
    let namespaces = namespace.into_iter().map(str::to_owned).collect();
    let access = ClusterAccess {
        kubeconfig: args.kubeconfig.clone(),
        context: context.map(Into::into),
        retry_time: args.timeout.unsigned_abs(),
    };
    let mut config = configure(DiagnosisInput::Cluster(access, namespaces))?;
    config.prometheus_signals = args.signals.for_terminal()?;
    config.controllers.insert(Name::Remediation);
    config.fixes.settings = Settings {
        rights: args.remediation,
        times: ProofTimes {
            soak: args.soak_time,
            timeout: args.proof_timeout,
        },
        ..Settings::default()
    };
    Ok(config)
}
