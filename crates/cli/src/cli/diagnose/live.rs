//! The diagnosis of one live cluster.

use super::{DiagnoseArgs, check_namespace, read_cluster, report::Report};
use crate::cli::{progress::show_progress, scope::Scope};
use axum::BoxError;
use jiff::Timestamp;
use opsdeck_cluster::{ClusterAccess, ReadMode};
use opsdeck_controllers::{diagnoser::Diagnoser, prometheus::SignalSettings};
use opsdeck_diagnosis::Cluster;
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// Delay before the next try to reach the cluster.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// The cluster was read, and lacks the selected namespace or object.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct Absent(String);

pub(super) struct LiveCluster<'a> {
    args: &'a DiagnoseArgs,
    access: ClusterAccess,
    diagnoser: Diagnoser,
    scope: Scope,
    origin: String,
    started: Instant,
}

impl<'a> LiveCluster<'a> {
    pub(super) async fn connect(
        args: &'a DiagnoseArgs,
        access: ClusterAccess,
        prometheus: Option<SignalSettings>,
    ) -> Result<Self, BoxError> {
        let started = Instant::now();
        let mode = if args.watch { ReadMode::Watch } else { ReadMode::Once };
        let mut watches = read_cluster(&access, &args.namespaces()?, mode).await?;
        watches.is_private = true;
        let namespace = watches.namespaces().first().cloned();
        let limit = match &namespace {
            Some(_) if args.all_namespaces => {
                return Err("you may not list the pods of all namespaces. Leave out -A".into());
            }
            Some(name) if args.namespace.is_none() => format!(", only namespace {name}"),
            _ => String::new(),
        };
        let cluster = watches.cluster();
        let missing = check_namespace(&cluster, namespace.as_deref());
        let lacks_object = (args.object.iter()).any(|object| object.is_absent(&cluster, namespace.as_deref()));
        // With a limit, the object can be in a namespace that the user may not read.
        let is_absent = limit.is_empty() && (missing.is_err() || lacks_object);
        let preferred = (!args.all_namespaces).then(|| watches.context_namespace());
        let scope = match missing.and_then(|()| Scope::find(namespace, args.object.as_ref(), preferred, &cluster)) {
            Err(message) if is_absent => return Err(Absent(message).into()),
            scope => scope?,
        };
        Ok(Self {
            args,
            access,
            scope,
            origin: format!("context {}{limit}", watches.context.as_deref().unwrap_or("this pod")),
            diagnoser: Diagnoser::new(watches)
                .with_prometheus(prometheus)
                .with_rules(args.rules.open()?.subscribe()),
            started,
        })
    }

    pub(super) async fn diagnose(&mut self) -> Result<(Report, Cluster), BoxError> {
        let now = Timestamp::now();
        let (cluster, diagnosis) = self.diagnoser.diagnose(now).await?;
        let watches = &self.diagnoser.watches;
        let mut report = Report {
            context: watches.context.clone(),
            access: Some(self.access.clone()),
            origin: self.origin.clone(),
            took: self.started.elapsed(),
            unchecked: watches.refused(),
            unavailable: watches.unavailable(),
            warnings: self.diagnoser.prometheus_warning().into_iter().collect(),
            ..Report::new(&self.scope, self.args.all, diagnosis, &cluster, now)
        };
        report.add_context_to_commands(&self.access);
        Ok((report, cluster))
    }

    /// Waits until the problems differ from those of `last`. New evidence alone does not count.
    pub(super) async fn next_report(&mut self, last: &Report) -> Result<Report, BoxError> {
        let result = |report: &Report| {
            let findings = report.findings.iter();
            let problems = findings.map(|finding| (finding.cause, finding.resource.clone(), finding.severity));
            (
                Vec::from_iter(problems),
                report.unchecked.clone(),
                report.unavailable.clone(),
            )
        };
        loop {
            self.diagnoser.wait().await;
            while let Err(error) = self.diagnoser.check_access().await {
                show_progress(&format!("{}: {error}", self.origin));
                sleep(RETRY_DELAY).await;
            }
            show_progress("");
            self.started = Instant::now();
            let (report, _) = self.diagnose().await?;
            if result(&report) != result(last) {
                return Ok(report);
            }
        }
    }
}
