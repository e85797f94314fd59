//! The command `opsdeck import`.

use super::serve::StoreArgs;
use crate::config::{self, ConfigError};
use axum::BoxError;
use clap::Args;
use opsdeck_cluster::recording::{Content, Input, Recording};
use opsdeck_controllers::incidents;
use opsdeck_resources::Issue;
use opsdeck_store::{
    catalog::Catalog,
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

#[derive(Debug, Args)]
pub struct ImportArgs {
    /// Output of `kubectl get … -o yaml`, support bundle, must-gather or folder. - stands for
    /// standard input.
    #[arg(short, long)]
    pub file: PathBuf,
    /// Skip invalid objects instead of importing nothing.
    #[arg(long)]
    pub skip_invalid: bool,
    #[command(flatten)]
    pub store: StoreArgs,
}

/// Stores custom resources, or the incidents that the diagnosis finds in a recorded cluster.
pub fn run(args: &ImportArgs) -> Result<(), BoxError> {
    let store_file = config::store_file(&args.store)?;
    let input = Input::open(&args.file).map_err(|error| ConfigError(format!("--file: {error}")))?;
    match input.read_content()? {
        Content::Manifest(manifest) if manifest.trim_ascii().is_empty() => {
            Err(ConfigError("--file: the input is empty. Check the command that wrote it".into()).into())
        }
        Content::Manifest(manifest) => {
            let options = import::Options {
                skip_invalid: args.skip_invalid,
            };
            import_manifest(&manifest, options, &store_file)
        }
        Content::Recording(recording) => import_recording(&recording, &store_file),
    }
}

fn import_recording(recording: &Recording, store_file: &Path) -> Result<(), BoxError> {
    for warning in &recording.warnings {
        eprintln!("warning: {warning}");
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
    for (warning, count) in &report.warnings {
        eprintln!("warning: {warning} ({count})");
    }
    for object in &report.invalid.listed {
        eprintln!("skipped: {object}");
    }
    println!("{report}");
    if report.notification_policies > 0 {
        eprintln!("{POLICIES_ARE_OFF}");
    }
    Ok(())
}
