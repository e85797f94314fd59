//! The command `opsdeck export`.

use super::storage::{StorageArgs, needs_cluster};
use crate::config::{self, ConfigError};
use axum::BoxError;
use clap::{Args, ValueEnum};
use opsdeck_cluster::ClusterAccess;
use opsdeck_domain::{
    incidents::evidence::log_rules::stored::StoredRules, notifications::silences::stored::StoredSilences,
};
use opsdeck_store::{
    document::Location,
    log_rules, silences,
    source::{embedded::Store, export, kubernetes::backup},
};
use std::{collections::BTreeSet, io};

#[derive(Debug, Args)]
pub struct ExportArgs {
    /// Output format.
    #[arg(short, long, value_enum, default_value_t = ExportFormat::Yaml)]
    pub output: ExportFormat,
    /// Namespaces of the cluster to export [default: all].
    #[arg(short, long, value_name = "NAMESPACE,…", value_delimiter = ',')]
    pub namespace: Vec<String>,
    /// Secret in the cluster with the silences and the saved log rules.
    #[arg(long, value_name = "NAMESPACE/NAME", default_value = "opsdeck/opsdeck-fixes")]
    pub fixes_secret: String,
    #[command(flatten)]
    pub storage: StorageArgs,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub enum ExportFormat {
    Yaml,
    Json,
}

pub fn run(args: &ExportArgs) -> Result<(), BoxError> {
    let format = match args.output {
        ExportFormat::Yaml => export::ExportFormat::Yaml,
        ExportFormat::Json => export::ExportFormat::Json,
    };
    if let Some(access) = args.storage.cluster()? {
        return tokio::runtime::Runtime::new()?.block_on(export_cluster(&access, args, format));
    }
    if !args.namespace.is_empty() {
        return Err(needs_cluster("--namespace").into());
    }
    let file = config::store_file(&args.storage.embedded)?;
    let store = Store::open_existing(&file)?;
    let silences = Location::file(file.with_file_name(silences::FILE));
    let rules = Location::file(file.with_file_name(log_rules::FILE));
    let documents = tokio::runtime::Runtime::new()?.block_on(read_documents(&silences, &rules, &[]));
    match export::export(&store, documents, format, io::BufWriter::new(io::stdout().lock())) {
        // The reader, such as `head`, has exited.
        Err(export::ExportError::Output(error)) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        result => Ok(result?),
    }
}

async fn export_cluster(
    access: &ClusterAccess,
    args: &ExportArgs,
    format: export::ExportFormat,
) -> Result<(), BoxError> {
    let (home, secret) = super::import::cluster::parse_secret(&args.fixes_secret)?;
    let namespaces = args
        .namespace
        .iter()
        .map(|name| config::parse_namespace(name.trim(), "--namespace"));
    let namespaces = Vec::from_iter(namespaces.collect::<Result<BTreeSet<_>, _>>()?);
    let cluster = access.config().await.map_err(ConfigError::from)?;
    let client = cluster.client().await.map_err(ConfigError::from)?;
    let silences = Location::secret(client.clone(), &home, &secret);
    let rules = Location::secret(client.clone(), &home, &secret);
    let documents = read_documents(&silences, &rules, &namespaces).await;
    let exported = backup::export(
        &client,
        &namespaces,
        documents,
        format,
        io::BufWriter::new(io::stdout().lock()),
    )
    .await;
    let exported = exported.map_err(|error| format!("the export is incomplete: {error}"))?;
    for kind in exported.missing_kinds {
        eprintln!("warning: the cluster lacks the custom resource {kind}");
    }
    for name in exported.empty_namespaces {
        eprintln!("warning: the namespace {name} is missing or has no custom resources");
    }
    eprintln!("{} objects exported from {}", exported.objects, cluster.server());
    Ok(())
}

/// A user who may read only the custom resources can still export these.
async fn read_documents(
    silences: &Location<StoredSilences>,
    rules: &Location<StoredRules>,
    namespaces: &[String],
) -> Vec<serde_json::Value> {
    let mut items = Vec::new();
    match silences::export(silences, namespaces).await {
        Ok(item) => items.extend(item),
        Err(error) => eprintln!("warning: the export lacks the silences in {silences}: {error}"),
    }
    match log_rules::export(rules, namespaces).await {
        Ok(item) => items.extend(item),
        Err(error) => eprintln!("warning: the export lacks the log rules in {rules}: {error}"),
    }
    items
}
