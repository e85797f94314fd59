//! The flags of the retention, and the command `opsdeck prune`.

use super::{
    progress::show_progress,
    serve::{ClusterArgs, SourceChoice, StoreArgs},
    values::parse_duration,
};
use crate::config::{self, ConfigError};
use axum::BoxError;
use clap::Args;
use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::{ClusterAccess, serves_custom_resources};
use opsdeck_controllers::retention::{NO_PERMISSION, Readiness, Run, decide, readiness};
use opsdeck_domain::{
    formats::text::printable,
    maintenance::retention::{ClosedIncident, Counts, Decision, MIN_PERIOD, Periods, Subject, format_period},
    masking,
};
use opsdeck_resources::audit_event::Actor;
use opsdeck_store::{
    catalog::Catalog,
    source::{
        Source, WriteError,
        embedded::{Embedded, Store},
        kubernetes::Kubernetes,
    },
    writer::Writer,
};
use std::{
    io::{self, Write},
    path::Path,
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, sleep};

const READ_TIMEOUT: Duration = Duration::from_secs(120);
const READ_POLL_INTERVAL: Duration = Duration::from_millis(50);

#[derive(Clone, Copy, Debug, Args)]
pub struct RetentionArgs {
    /// Delete closed incidents this long after they close, such as 90d, with their plans, approvals
    /// and deliveries. Post-mortems are kept [default: keep forever].
    #[arg(long, env = "OPSDECK_KEEP_INCIDENTS", value_name = "DURATION", value_parser = parse_period)]
    pub keep_incidents: Option<SignedDuration>,
    /// Delete audit events after this time, such as 400d [default: keep forever].
    #[arg(long, env = "OPSDECK_KEEP_AUDIT_EVENTS", value_name = "DURATION", value_parser = parse_period)]
    pub keep_audit_events: Option<SignedDuration>,
}

#[derive(Debug, Args)]
pub struct PruneArgs {
    #[command(flatten)]
    pub retention: RetentionArgs,
    /// Print what would be deleted, and delete nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// Storage backend of the custom resources.
    #[arg(long, env = "OPSDECK_SOURCE", value_enum, default_value_t = SourceChoice::Auto)]
    pub source: SourceChoice,
    #[command(flatten)]
    pub cluster: ClusterArgs,
    #[command(flatten)]
    pub store: StoreArgs,
}

impl RetentionArgs {
    pub fn periods(self) -> Periods {
        Periods {
            incidents: self.keep_incidents,
            audit_events: self.keep_audit_events,
        }
    }
}

fn parse_period(text: &str) -> Result<SignedDuration, String> {
    let period = parse_duration(text).ok().and_then(|period| period.try_into().ok());
    period.filter(|period| *period >= MIN_PERIOD).ok_or_else(|| {
        let minimum = format_period(MIN_PERIOD);
        format!("expected days or weeks, at least {minimum}: 90d, or 365d for a year. Leave it out to keep everything")
    })
}

pub fn run(args: &PruneArgs) -> Result<(), BoxError> {
    let periods = args.retention.periods();
    if periods.is_off() {
        let message = "give --keep-incidents, --keep-audit-events or both, for example --keep-incidents 90d";
        return Err(ConfigError(message.into()).into());
    }
    tokio::runtime::Runtime::new()?.block_on(async {
        let catalog = Arc::new(Catalog::new(0));
        let source = open(args, &catalog).await?;
        if !args.dry_run {
            return prune(periods, &catalog, source).await;
        }
        wait_until_read(&*source).await?;
        let decision = decide(periods, &catalog.snapshot(), Timestamp::now());
        match print_decision(&decision, &mut io::BufWriter::new(io::stdout().lock())) {
            // The reader, such as `head`, has exited.
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
            result => Ok(result?),
        }
    })
}

/// Opens the source that `opsdeck serve` uses with the same flags.
async fn open(args: &PruneArgs, catalog: &Arc<Catalog>) -> Result<Arc<dyn Source>, BoxError> {
    if !config::uses_cluster(args.source, &args.cluster)? {
        return open_file(&config::store_file(&args.store)?, catalog);
    }
    let namespaces = config::parse_namespaces(&args.cluster.watch_namespaces)?;
    let access = ClusterAccess {
        kubeconfig: args.cluster.kubeconfig.clone(),
        context: args.cluster.context.clone(),
        ..ClusterAccess::default()
    };
    let server = access.server_name().await.map_err(ConfigError::from)?;
    if !serves_custom_resources(&access).await.map_err(ConfigError::from)? {
        let directory = config::store_directory(&args.store)?.join(server);
        return open_file(&directory.join(config::STORE_FILE), catalog);
    }
    eprintln!("Cluster: {server}");
    let cluster = Kubernetes::connect(&access, namespaces, catalog.clone()).await;
    Ok(Arc::new(cluster.map_err(ConfigError::from)?))
}

fn open_file(file: &Path, catalog: &Arc<Catalog>) -> Result<Arc<dyn Source>, BoxError> {
    // A mistyped directory must not get a new store.
    drop(Store::open_existing(file)?);
    eprintln!("Embedded store: {}", file.display());
    Ok(Arc::new(Embedded::open(file, catalog.clone())?))
}

async fn wait_until_read(source: &dyn Source) -> Result<(), BoxError> {
    let deadline = Instant::now() + READ_TIMEOUT;
    loop {
        let state = readiness(|kind| source.sync_state(kind));
        show_progress(if state == Readiness::Waiting {
            "Reading the cluster…"
        } else {
            ""
        });
        let reason = match state {
            Readiness::Ready => return Ok(()),
            Readiness::Unreadable(kind) => {
                format!(
                    "{} are not readable. `opsdeck rbac` prints the permissions",
                    kind.plural()
                )
            }
            Readiness::Waiting if Instant::now() > deadline => "timeout. Check the connection".into(),
            Readiness::Waiting => {
                sleep(READ_POLL_INTERVAL).await;
                continue;
            }
        };
        show_progress("");
        return Err(format!("cannot read the cluster: {reason}").into());
    }
}

/// Repeats runs until nothing is due.
async fn prune(periods: Periods, catalog: &Catalog, source: Arc<dyn Source>) -> Result<(), BoxError> {
    let run = Run {
        catalog,
        writer: &Writer::new(source.clone()),
        periods,
        actor: Actor {
            kind: "system".into(),
            name: "opsdeck prune".into(),
            controller: "opsdeck".into(),
        },
        namespace: source.default_namespace(),
    };
    let mut deleted = Counts::new();
    let error = loop {
        wait_until_read(&*source).await?;
        let decision = decide(periods, &catalog.snapshot(), Timestamp::now());
        show_progress(&format!("{} objects left", decision.counts().values().sum::<usize>()));
        let outcome = run.delete(decision.due, Timestamp::now).await;
        for (kind, count) in outcome.deleted {
            *deleted.entry(kind).or_default() += count;
        }
        if !outcome.has_more {
            break outcome.error;
        }
    };
    show_progress("");
    print_counts("Deleted", &deleted, &mut io::stdout())?;
    match error {
        None => Ok(()),
        Some(error @ WriteError::ForbiddenByCluster(_)) => Err(format!("{error}\n{NO_PERMISSION}").into()),
        Some(error) => Err(format!("{error}. Run the command again to delete the rest").into()),
    }
}

fn print_decision(decision: &Decision, out: &mut impl Write) -> io::Result<()> {
    let due = decision.due.iter().filter_map(|removal| match &removal.subject {
        Subject::Incident(incident) => Some((incident, incident.description.as_str())),
        _ => None,
    });
    print_incidents("Incidents to delete, by their end:", &due.collect::<Vec<_>>(), out)?;
    let kept = decision.kept.iter().map(|(incident, reason)| (incident, reason.text()));
    print_incidents("Older than the period, but kept:", &kept.collect::<Vec<_>>(), out)?;
    print_counts("Would delete", &decision.counts(), out)?;
    out.flush()
}

fn print_incidents(title: &str, incidents: &[(&ClosedIncident, &str)], out: &mut impl Write) -> io::Result<()> {
    let name = |incident: &ClosedIncident| format!("{}/{}", incident.namespace, incident.name);
    let Some(width) = incidents.iter().map(|(incident, _)| name(incident).len()).max() else {
        return Ok(());
    };
    writeln!(out, "{title}")?;
    for (incident, text) in incidents {
        let (day, text) = (incident.ended_at.strftime("%Y-%m-%d"), printable(text));
        let text = masking::text(&text);
        let line = format!(
            "  {day}  {:width$}  {}",
            name(incident),
            text.lines().next().unwrap_or_default()
        );
        writeln!(out, "{}", super::terminal::printable(&line))?;
    }
    writeln!(out)
}

fn print_counts(verb: &str, counts: &Counts, out: &mut impl Write) -> io::Result<()> {
    if counts.is_empty() {
        return writeln!(out, "{verb} nothing.");
    }
    writeln!(out, "{verb}:")?;
    (counts.iter()).try_for_each(|(kind, count)| writeln!(out, "{count:>8}  {}", kind.plural()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn period_has_a_minimum() {
        assert_eq!(parse_period("90d").map(format_period).unwrap(), "90d");
        assert_eq!(parse_period("1w").map(format_period).unwrap(), "7d");
        for text in ["6d", "12m", "0", "90", "-90d", "1y"] {
            assert!(parse_period(text).unwrap_err().contains("at least 7d"), "{text}");
        }
    }
}
