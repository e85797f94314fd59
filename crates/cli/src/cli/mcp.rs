//! The command `opsdeck mcp`.

use super::{
    connection::ConnectionArgs,
    prometheus::SignalArgs,
    values::{parse_proof_timeout, parse_soak_time},
};
mod local;

pub(super) use self::local::open_in_browser;

use self::local::{Browser, LocalServer};
use crate::config::{Config, ConfigError, DiagnosisInput, parse_namespace};

use axum::BoxError;
use clap::Args;
use jiff::SignedDuration;
use opsdeck_cluster::recording;
use opsdeck_controllers::Name;
use opsdeck_domain::fixes::Settings;
use opsdeck_remediation::{Rights, proof::ProofTimes};
use std::{path::PathBuf, pin::pin, sync::Arc};
use tokio::{runtime::Runtime, task::spawn_blocking};

#[derive(Clone, Debug, Args)]
pub struct McpArgs {
    /// Read a recorded cluster instead of a live one, as `opsdeck diagnose` does.
    #[arg(short, long, conflicts_with_all = ["kubeconfig", "context"])]
    pub file: Option<PathBuf>,
    /// Namespace that the agent sees [default: all].
    #[arg(short, long)]
    pub namespace: Option<String>,
    #[command(flatten)]
    pub connection: ConnectionArgs,
    /// Time for which a read is repeated while the API server is slow.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_proof_timeout)]
    timeout: SignedDuration,
    /// Objects that approved fixes may change. `all` adds nodes, configuration and commands in
    /// containers.
    #[arg(long, value_name = "RIGHTS", default_value = "workloads", value_parser = super::remediation::rights())]
    pub remediation: Rights,
    /// Time for which a problem must stay away before it counts as fixed.
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_soak_time)]
    pub soak_time: SignedDuration,
    /// Time after which a fix that has not ended its problem is undone.
    #[arg(long, value_name = "DURATION", default_value = "5m", value_parser = parse_proof_timeout)]
    pub proof_timeout: SignedDuration,
    /// Write the link that signs in to standard error, instead of opening it in the browser. An
    /// agent that can read this log can approve fixes.
    #[arg(long)]
    pub no_browser: bool,
    /// Let the agent read the masked logs of all workloads, and not only those with a problem.
    #[arg(long)]
    pub workload_logs: bool,
    #[command(flatten)]
    signals: SignalArgs,
    #[command(flatten)]
    pub lists: super::lists::ListArgs,
}

/// Serves one agent until the end of standard input, or a signal.
pub fn run(args: &McpArgs) -> Result<(), BoxError> {
    if args.file.as_ref().is_some_and(|path| path.as_os_str() == "-") {
        return Err(ConfigError("--file: standard input carries the protocol, so name a file".into()).into());
    }
    let namespace = args.namespace.as_ref().map(|name| parse_namespace(name, "--namespace"));
    let namespace = namespace.transpose()?;
    let runtime = Runtime::new()?;
    let result = runtime.block_on(serve(args, namespace.as_deref()));
    // After a signal, a thread still reads standard input.
    runtime.shutdown_background();
    result
}

async fn serve(args: &McpArgs, namespace: Option<&str>) -> Result<(), BoxError> {
    let browser = if args.no_browser { Browser::Skip } else { Browser::Open };
    let server = Arc::new(LocalServer::new(browser)?);
    let mut running = pin!(server.run(async || config(args, namespace).await));
    tokio::select! {
        () = &mut running => Ok(()),
        result = opsdeck_mcp::serve_stdio(server.clone()) => {
            if server.stop() {
                running.await;
            }
            result
        }
    }
}

async fn config(args: &McpArgs, namespace: Option<&str>) -> Result<Config, BoxError> {
    if let Some(path) = args.file.clone() {
        let mut recording = spawn_blocking(move || recording::read(&path)).await??;
        if let Some(namespace) = namespace {
            recording.select_namespace(namespace)?;
        }
        let mut config = Config::for_diagnosis(DiagnosisInput::Recording(Box::new(recording)))?;
        config.workload_logs = args.workload_logs;
        return Ok(config);
    }
    let namespaces = namespace.into_iter().map(str::to_owned).collect();
    let access = args.connection.access_with_retries(args.timeout);
    let mut config = Config::for_diagnosis(DiagnosisInput::Cluster(access, namespaces))?;
    config.prometheus_signals = args.signals.for_terminal()?;
    config.workload_logs = args.workload_logs;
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
