//! The command `opsdeck import`.

pub(super) mod cluster;

use super::storage::{StorageArgs, needs_cluster};
use crate::cli::terminal::printable;
use crate::config::{self, ConfigError};
use axum::BoxError;
use clap::Args;
use opsdeck_cluster::recording::{Content, Input, Recording};
use opsdeck_controllers::incidents;
use opsdeck_resources::Issue;
use opsdeck_store::{
    catalog::Catalog,
    document::Location,
    log_rules, silences,
    source::{
        embedded::{Embedded, Store},
        import,
    },
};
use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

const POLICIES_ARE_OFF: &str = "An imported NotificationPolicy sends nothing until an admin enables it, and again \
                                after its channels have changed. Enable it in Settings → Notifications, or with POST \
                                /api/v1/notifications/policies/NAME/enable.";
const RECORDING_IN_CLUSTER: &str =
    "--file: a recording can only be imported into the embedded store. For a cluster, use a file of `opsdeck export`";

#[derive(Debug, Args)]
pub struct ImportArgs {
    /// Output of `kubectl get … -o yaml`, support bundle, must-gather or folder. - stands for
    /// standard input.
    #[arg(short, long)]
    pub file: PathBuf,
    /// Skip invalid objects instead of aborting the import.
    #[arg(long)]
    pub skip_invalid: bool,
    /// Show what an import into a cluster would do, and write nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// Secret in the cluster with the key that has signed the fixes in the file.
    #[arg(long, value_name = "NAMESPACE/NAME", default_value = "opsdeck/opsdeck-fixes")]
    pub fixes_secret: String,
    #[command(flatten)]
    pub storage: StorageArgs,
}

impl ImportArgs {
    fn options(&self) -> import::Options {
        import::Options {
            skip_invalid: self.skip_invalid,
        }
    }
}

/// Stores custom resources, or the incidents that the diagnosis finds in a recorded cluster.
pub fn run(args: &ImportArgs) -> Result<(), BoxError> {
    let access = args.storage.cluster()?;
    if args.dry_run && access.is_none() {
        return Err(needs_cluster("--dry-run").into());
    }
    let store_file = || config::store_file(&args.storage.embedded);
    let input = Input::open(&args.file).map_err(|error| ConfigError(format!("--file: {error}")))?;
    match (input.read_content()?, access) {
        (Content::Manifest(manifest), _) if manifest.trim_ascii().is_empty() => {
            Err(ConfigError("--file: the input is empty. Check the command that wrote it".into()).into())
        }
        (Content::Manifest(manifest), None) => import_manifest(&manifest, args.options(), &store_file()?),
        (Content::Manifest(manifest), Some(access)) => {
            tokio::runtime::Runtime::new()?.block_on(cluster::run(args, &access, &manifest))
        }
        (Content::Recording(recording), None) => import_recording(&recording, &store_file()?),
        (Content::Recording(_), Some(_)) => Err(ConfigError(RECORDING_IN_CLUSTER.into()).into()),
    }
}

fn import_recording(recording: &Recording, store_file: &Path) -> Result<(), BoxError> {
    for warning in &recording.warnings {
        eprintln!("{}", printable(&format!("warning: {warning}")));
    }
    let catalog = Arc::new(Catalog::new(0));
    let store = Arc::new(Embedded::open(store_file, catalog.clone())?);
    let count_incidents = || catalog.snapshot().table::<Issue>().len();
    let known = count_incidents();
    let runtime = tokio::runtime::Runtime::new()?;
    let status = runtime.block_on(incidents::import_recording(recording, &catalog, &store))?;
    let (problems, missing) = (status.problems, status.unchecked);
    let created = count_incidents() - known;
    println!("problems: {problems}, new incidents: {created}");
    if !missing.is_empty() {
        eprintln!("Not checked, because the recording lacks them: {}", missing.join(", "));
    }
    eprintln!("To see the incidents, run `opsdeck serve --source embedded` with the same data directory.");
    Ok(())
}

fn import_manifest(manifest: &[u8], options: import::Options, store_file: &Path) -> Result<(), BoxError> {
    let mut store = Store::open(store_file)?;
    let report = import::import(&mut store, manifest, options)?;
    print_problems(&report);
    println!("{report}");
    if !report.silences.is_empty() {
        let location = Location::file(store_file.with_file_name(silences::FILE));
        tokio::runtime::Runtime::new()?.block_on(silences::import(&location, &report.silences))?;
    }
    if !report.log_rules.is_empty() {
        let location = Location::file(store_file.with_file_name(log_rules::FILE));
        tokio::runtime::Runtime::new()?.block_on(log_rules::import(&location, &report.log_rules))?;
    }
    if report.notification_policies > 0 {
        eprintln!("{POLICIES_ARE_OFF}");
    }
    Ok(())
}

fn print_problems(report: &import::ImportReport) {
    for silence in &report.silences {
        eprintln!("silence: {:?}", silence.selectors());
    }
    for rule in &report.log_rules {
        eprintln!("log rule: {:?}", rule.title);
    }
    for (warning, count) in &report.warnings {
        eprintln!("{}", printable(&format!("warning: {warning} ({count})")));
    }
    for object in &report.invalid.listed {
        eprintln!("{}", printable(&format!("skipped: {object}")));
    }
}
