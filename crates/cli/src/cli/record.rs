//! The command `opsdeck record`.

use super::{
    connection::ConnectionArgs,
    diagnose::{check_namespace, exit_code, read_cluster},
    print,
    prometheus::SignalArgs,
};
use crate::config::parse_namespace;
use axum::BoxError;
use clap::Args;
use jiff::Timestamp;
use opsdeck_cluster::{
    ReadMode,
    files::{self, Access},
    recording,
};
use opsdeck_controllers::diagnoser::Diagnoser;
use opsdeck_remediation::commands::quote;
use std::{io, path::PathBuf, process::ExitCode};

#[derive(Debug, Args)]
pub struct RecordArgs {
    /// The archive to write, for example incident.tar.gz.
    pub file: PathBuf,
    /// Namespace to record [default: all].
    #[arg(short, long)]
    pub namespace: Option<String>,
    #[command(flatten)]
    pub connection: ConnectionArgs,
    /// Replace the file if it exists.
    #[arg(long)]
    pub force: bool,
    #[command(flatten)]
    signals: SignalArgs,
}

/// Writes a recording of a cluster.
pub fn run(args: &RecordArgs) -> ExitCode {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let result = runtime
        .map_err(BoxError::from)
        .and_then(|runtime| runtime.block_on(record(args)));
    exit_code(result.map(|()| false))
}

async fn record(args: &RecordArgs) -> Result<(), BoxError> {
    let path = args.file.display();
    if args.file.as_os_str() == "-" || args.file.exists() && !args.file.is_file() {
        return Err(format!("{path} is not a file. Give a name such as incident.tar.gz").into());
    }
    if args.file.exists() && !args.force {
        return Err(format!("{path} exists. Choose another name, or replace it with --force").into());
    }
    let namespaces = args.namespace.iter().map(|name| parse_namespace(name, "--namespace"));
    let namespaces = namespaces.collect::<Result<Vec<_>, _>>()?;
    let prometheus = args.signals.for_terminal()?;
    let watches = read_cluster(&args.connection.access(), &namespaces, ReadMode::Once).await?;
    check_namespace(&watches.cluster(), watches.namespaces().first().map(String::as_str))?;
    let mut diagnoser = Diagnoser::new(watches).without_manifests().with_prometheus(prometheus);
    let now = Timestamp::now();
    let (cluster, _) = diagnoser.diagnose(now).await?;
    let mut unchecked = diagnoser.watches.unchecked();
    unchecked.extend(
        diagnoser
            .prometheus_warning()
            .map(|_| "metrics from Prometheus".to_owned()),
    );
    let mut archive = Vec::new();
    let pods = diagnoser.watches.logged_pods().await;
    recording::write(&cluster, &pods, now, unchecked.clone(), &mut archive)?;
    save(args, &archive).map_err(|error| format!("cannot write {path}: {error}"))?;
    let quoted = quote(&path.to_string());
    print(&format!(
        "Wrote {path}. Read it with `opsdeck diagnose -f {quoted}`.\n\
         It has no values of Secrets, and known credentials are masked. Check its logs before you publish it.\n"
    ))?;
    if !unchecked.is_empty() {
        let kinds = unchecked.join(", ");
        print(&format!("Not recorded, because they could not be read: {kinds}\n"))?;
    }
    Ok(())
}

/// Creates a file that only its owner can read. An existing one stays if the write fails.
fn save(args: &RecordArgs, archive: &[u8]) -> io::Result<()> {
    // The recording has taken some time since the first check.
    if !args.force && args.file.exists() {
        return Err(io::ErrorKind::AlreadyExists.into());
    }
    files::replace(&args.file, archive, Access::Private)
}
