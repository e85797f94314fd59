//! The import into a cluster, and its report.

use super::{ImportArgs, print_problems};
use crate::cli::terminal::printable;
use crate::config::{ConfigError, parse_namespace};
use axum::BoxError;
use opsdeck_cluster::ClusterAccess;
use opsdeck_store::source::{
    import,
    kubernetes::restore::{RestoreOptions, RestoreReport, restore},
};
use opsdeck_store::{document::Location, log_rules, silences};

/// Further objects are only counted.
const MAX_LISTED_OBJECTS: usize = 20;

pub(super) async fn run(args: &ImportArgs, access: &ClusterAccess, manifest: &[u8]) -> Result<(), BoxError> {
    let options = RestoreOptions {
        is_dry_run: args.dry_run,
        fixes_secret: parse_secret(&args.fixes_secret)?,
    };
    let (objects, input) = import::read(manifest, args.options())?;
    print_problems(&input);
    let cluster = access.config().await.map_err(ConfigError::from)?;
    let client = cluster.client().await.map_err(ConfigError::from)?;
    let action = if args.dry_run { "Comparing" } else { "Importing" };
    eprintln!("{action} {} objects, cluster {}", objects.len(), cluster.server());
    let report = restore(&client, objects, &options).await?;
    print_details(&report, &args.fixes_secret);
    println!(
        "{} created, {} already there, {} in conflict, {} rejected, {} skipped{}",
        report.created,
        report.existing,
        report.conflicts.len(),
        report.rejected.len(),
        report.skipped + input.skipped(),
        if args.dry_run { " (dry run)" } else { "" }
    );
    if !args.dry_run && !input.log_rules.is_empty() {
        let (namespace, name) = &options.fixes_secret;
        log_rules::import(&Location::secret(client.clone(), namespace, name), &input.log_rules).await?;
    }
    if !args.dry_run && !input.silences.is_empty() {
        let (namespace, name) = &options.fixes_secret;
        silences::import(&Location::secret(client, namespace, name), &input.silences).await?;
    }
    if !report.rejected.is_empty() {
        return Err("the cluster has rejected objects. Correct them in the file, and repeat the import".into());
    }
    Ok(())
}

pub(crate) fn parse_secret(text: &str) -> Result<(String, String), ConfigError> {
    let parts = text.split_once('/');
    let (namespace, name) = (parts.filter(|(_, name)| !name.is_empty() && !name.contains('/')))
        .ok_or_else(|| ConfigError("--fixes-secret: expected NAMESPACE/NAME, such as opsdeck/opsdeck-fixes".into()))?;
    Ok((parse_namespace(namespace, "--fixes-secret")?, name.to_owned()))
}

fn print_details(report: &RestoreReport, secret: &str) {
    if !report.new_namespaces.is_empty() {
        eprintln!("new namespaces: {}", report.new_namespaces.join(", "));
    }
    for address in report.conflicts.iter().take(MAX_LISTED_OBJECTS) {
        eprintln!("conflict: {address}: the cluster keeps another object with this name");
    }
    for (address, message) in report.rejected.iter().take(MAX_LISTED_OBJECTS) {
        eprintln!("{}", printable(&format!("rejected: {address}: {message}")));
    }
    let unverified = format!(
        "fixes lose their details, because the Secret {secret} is missing, forbidden or has another key. Restore it \
         or set --fixes-secret, and repeat the import"
    );
    let unsigned = format!(
        "a server that has run before ignores the deliveries, reminders and explanations of incidents, because the \
         Secret {secret} is missing or forbidden. Set --fixes-secret, and delete these Issues before you repeat \
         the import"
    );
    for (count, text) in [
        (report.unsigned_incidents, unsigned.as_str()),
        (report.unverified_fixes, unverified.as_str()),
        (report.stopped_plans, "plans that had not ended are stored as failed"),
        (report.without_owner, "objects lose their reference to a missing owner"),
        (
            report.notification_policies,
            "NotificationPolicies send new events at once",
        ),
    ] {
        if count > 0 {
            eprintln!("{}", printable(&format!("warning: {text} ({count})")));
        }
    }
}
