//! Diagnoses a cluster while the server runs, and keeps its incidents up to date.

use crate::{
    catalog::{Catalog, Indexed, Snapshot},
    incidents::{IncidentController, Observation},
    progress::show_progress,
    resources::{AIInsight, Issue, moment},
    rules::masking,
    source::{
        Source, WriteError,
        embedded::Embedded,
        kubernetes::{ClusterAccess, LeaseRef, ObjectWatches, Unreachable},
        recording::Recording,
    },
};
use axum::BoxError;
use futures_util::{StreamExt as _, stream};
use jiff::Timestamp;
use k8s_openapi::{ClusterResourceScope, NamespaceResourceScope};
use opsdeck_api::diagnosis::DiagnosisStatus;
use opsdeck_diagnosis::{BuiltInKind, Cluster, Diagnosis, Visitor, diagnose, visit_kinds};
use regex::Regex;
use serde::Serialize;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    future::pending,
    mem,
    sync::{Arc, LazyLock},
    time::Duration,
};
use tokio::{
    sync::watch,
    task::spawn_blocking,
    time::{Instant, sleep, sleep_until},
};

/// Delay after a change, so that one diagnosis covers related changes.
const CHANGE_DELAY: Duration = Duration::from_millis(500);
/// Pause after a diagnosis, as a multiple of its duration. Limits the CPU use to a fifth of a core.
const PAUSE_FACTOR: u32 = 4;
/// Time between two diagnoses if no object changes. Settle times end without a change.
const RESYNC_INTERVAL: Duration = Duration::from_secs(10);
/// A new incident needs four writes: the Issue, its status, the AIInsight and its status.
const MAX_WRITE_ROUNDS: usize = 8;
const PARALLEL_WRITES: usize = 8;

/// A message for the pages that says why incidents are missing, and details for the log.
type Notice = (&'static str, String);

const UNREACHABLE: &str = "Opsdeck cannot read the cluster. The log of the server has the reason.";
const NO_PERMISSION: &str = "Opsdeck may not read pods. `opsdeck rbac` prints the permissions that it needs.";
const OPERATOR_RUNS: &str = "The ChatCLI operator runs, and opens the incidents instead of Opsdeck.";
const NOT_WRITTEN: &str = "Some incidents cannot be stored. The log of the server has the reason.";

/// Colors of a terminal, and control characters other than line breaks and tabs.
static CONTROL_CHARACTERS: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"\x1b\[[0-9;?]*[A-Za-z]|[\x00-\x08\x0b-\x1f\x7f]";
    Regex::new(pattern).expect("a valid pattern")
});
/// Commands without characters that start another command in a shell.
static SAFE_COMMAND: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"^[A-Za-z0-9 ._/:=@,-]+(\| grep [A-Za-z0-9 '-]+)?$";
    Regex::new(pattern).expect("a valid pattern")
});

/// Selects whether this server opens incidents.
#[derive(Clone, Copy, Debug, Eq, PartialEq, clap::ValueEnum)]
pub enum DetectMode {
    /// Unless the ChatCLI operator runs, which opens incidents itself.
    Auto,
    On,
    Off,
}

/// Diagnoses one cluster.
#[derive(Debug)]
pub struct Detector {
    pub watches: ObjectWatches,
    pub mode: DetectMode,
    /// In the namespace of the operator. None if no other replica writes to the store.
    pub lease: Option<LeaseRef>,
    pub status: watch::Sender<DiagnosisStatus>,
}

impl Detector {
    /// Runs until the server stops.
    pub async fn run(
        mut self,
        catalog: Arc<Catalog>,
        source: Arc<dyn Source>,
        clock: impl Fn() -> Timestamp + Send + Sync,
    ) {
        let mut leader = self.lease.as_ref().map(|lease| self.watches.elect_leader(lease));
        let mut controller = IncidentController::new(source.default_namespace().to_owned());
        loop {
            let next_check = Instant::now() + RESYNC_INTERVAL;
            let mut pause = CHANGE_DELAY;
            let mut result = self.check_access().await;
            let now = clock();
            if result.is_ok()
                && let Some((cluster, diagnosis)) = self.diagnose(now, &mut pause).await
            {
                let observation = Observation {
                    cluster: &cluster,
                    findings: &diagnosis.findings,
                    time: now,
                };
                let is_leader = leader.as_ref().is_none_or(|leader| *leader.borrow());
                if is_leader && source.has_synced() {
                    result = self.write(&mut controller, observation, &catalog, &*source).await;
                } else {
                    // A new leader must know since when a problem is gone.
                    controller.next_changes(observation, &catalog.snapshot());
                }
            }
            self.report(result.err());
            tokio::select! {
                () = self.watches.changed() => sleep(pause).await,
                () = leader_changed(&mut leader) => {}
                () = sleep_until(next_check) => {}
            }
        }
    }

    async fn check_access(&mut self) -> Result<(), Notice> {
        let unreachable = |error: Unreachable| (UNREACHABLE, error.to_string());
        self.watches.wait_until_listed(|_, _| {}).await.map_err(unreachable)?;
        self.watches.probe().await.map_err(unreachable)?;
        if self.watches.refused().contains(&"pods") {
            return Err((NO_PERMISSION, String::new()));
        }
        Ok(())
    }

    async fn write(
        &self,
        controller: &mut IncidentController,
        observation: Observation<'_>,
        catalog: &Catalog,
        source: &dyn Source,
    ) -> Result<(), Notice> {
        match (self.mode, &self.lease) {
            (DetectMode::Off, _) => return Ok(()),
            (DetectMode::Auto, Some(lease)) => match self.watches.is_operator_active(&lease.namespace).await {
                Ok(false) => {}
                Ok(true) => return Err((OPERATOR_RUNS, String::new())),
                Err(error) => return Err((UNREACHABLE, error.to_string())),
            },
            _ => {}
        }
        let written = write_incidents(controller, observation, catalog, source).await;
        written.map_err(|error| (NOT_WRITTEN, error.to_string()))
    }

    /// Shows the notice on the pages, and logs it once.
    fn report(&self, notice: Option<Notice>) {
        let (notice, detail) = notice.unwrap_or_default();
        let is_new = self.status.borrow().notice != notice;
        if is_new && !notice.is_empty() {
            tracing::warn!(detail, "diagnosis: {notice}");
        }
        if is_new {
            self.status.send_modify(|status| status.notice = notice.to_owned());
        }
    }

    /// Returns the objects and their problems. Sets the pause until the next diagnosis.
    async fn diagnose(&mut self, now: Timestamp, pause: &mut Duration) -> Option<(Cluster, Diagnosis)> {
        let mut cluster = self.watches.cluster();
        self.watches.add_logs(&mut cluster, now).await;
        let diagnosed = spawn_blocking(move || {
            let started = Instant::now();
            let diagnosis = find_problems(&cluster, now);
            (cluster, diagnosis, started.elapsed())
        });
        let (cluster, diagnosis, took) = diagnosed
            .await
            .inspect_err(|error| tracing::error!(%error, "the diagnosis failed"))
            .ok()?;
        *pause = CHANGE_DELAY.max(took * PAUSE_FACTOR);
        let new = status(&cluster, &diagnosis, now, self.watches.refused());
        self.status.send_modify(|status| {
            let notice = mem::take(&mut status.notice);
            *status = DiagnosisStatus { notice, ..new };
        });
        Some((cluster, diagnosis))
    }
}

/// Resolves when the leader changes.
async fn leader_changed(leader: &mut Option<watch::Receiver<bool>>) {
    if let Some(leader) = leader
        && leader.changed().await.is_ok()
    {
        return;
    }
    pending().await
}

/// Reads a cluster, and shows the progress. Fails if the user may not list pods, because a cluster
/// without pods would seem healthy.
pub async fn read_cluster(access: &ClusterAccess, namespaces: &[String]) -> Result<ObjectWatches, BoxError> {
    let mut watches = ObjectWatches::connect(access, namespaces).await?;
    let progress = |done: usize, total: usize| show_progress(&format!("Reading the cluster: {done} of {total} kinds"));
    let listed = watches.wait_until_listed(progress).await;
    show_progress("");
    listed?;
    if !watches.refused().contains(&"pods") {
        return Ok(watches);
    }
    Err(match namespaces {
        [] => "you may not list the pods of all namespaces. Select a namespace with --namespace, or ask for the \
               permissions that `opsdeck rbac` prints"
            .into(),
        names => {
            let names = names.join(", ");
            format!(
                "you may not list the pods in the namespace {names}. Ask for the permissions that `opsdeck rbac` prints"
            )
            .into()
        }
    })
}

/// Diagnoses a cluster. The findings are free of credentials, control characters and unsafe
/// commands.
///
/// Commands can contain text from events, which any user of the cluster may have written.
pub fn find_problems(cluster: &Cluster, now: Timestamp) -> Diagnosis {
    let mut diagnosis = diagnose(cluster, now);
    for finding in diagnosis.findings.iter_mut().chain(&mut diagnosis.unsettled) {
        let evidence = finding.evidence.iter_mut().map(|evidence| &mut evidence.text);
        for text in evidence.chain([&mut finding.detail]) {
            // Colors can separate the name of a credential from its value.
            let plain = CONTROL_CHARACTERS.replace_all(text, "").into_owned();
            *text = masking::text(&plain).into_owned();
        }
        if let Some(fix) = &mut finding.fix {
            fix.command = fix.command.take().filter(|command| SAFE_COMMAND.is_match(command));
        }
    }
    diagnosis
}

/// Returns the result of a diagnosis for the API. `unchecked` are the kinds that could not be read.
pub fn status(cluster: &Cluster, diagnosis: &Diagnosis, now: Timestamp, unchecked: Vec<&str>) -> DiagnosisStatus {
    let mut counter = ObjectCounter {
        cluster,
        counts: BTreeMap::new(),
    };
    visit_kinds(&mut counter);
    DiagnosisStatus {
        checked_at: Some(moment::format(now)),
        notice: String::new(),
        healthy_workloads: diagnosis.healthy_workloads,
        problems: diagnosis
            .findings
            .iter()
            .filter(|finding| finding.is_relevant())
            .count(),
        checked: counter.counts,
        unchecked: unchecked.into_iter().map(str::to_owned).collect(),
    }
}

/// Counts the objects of each kind.
struct ObjectCounter<'a> {
    cluster: &'a Cluster,
    counts: BTreeMap<String, usize>,
}

impl ObjectCounter<'_> {
    fn add<K: BuiltInKind>(&mut self) {
        let list = K::list(self.cluster);
        // Events only explain problems.
        if list.is_known() && K::KIND != "Event" {
            self.counts.insert(K::URL_PATH_SEGMENT.to_owned(), list.len());
        }
    }
}

impl Visitor for ObjectCounter<'_> {
    fn visit_namespaced<K: BuiltInKind<Scope = NamespaceResourceScope>>(&mut self) {
        self.add::<K>();
    }

    fn visit_cluster_scoped<K: BuiltInKind<Scope = ClusterResourceScope>>(&mut self) {
        self.add::<K>();
    }
}

/// Writes until all incidents are up to date. An incident that cannot be written does not stop the
/// others: its error is returned at the end.
pub async fn write_incidents(
    controller: &mut IncidentController,
    observation: Observation<'_>,
    catalog: &Catalog,
    source: &dyn Source,
) -> Result<(), WriteError> {
    let mut failed = BTreeSet::new();
    let mut first_error = None;
    for _ in 0..MAX_WRITE_ROUNDS {
        let mut changes = controller.next_changes(observation, &catalog.snapshot());
        changes.retain(|change| !failed.contains(&change.address));
        if changes.is_empty() {
            break;
        }
        let writes = changes.into_iter().map(|change| async {
            let address = change.address.clone();
            (address, source.write(change).await)
        });
        let mut results = stream::iter(writes).buffer_unordered(PARALLEL_WRITES);
        while let Some((address, result)) = results.next().await {
            match result {
                // Somebody else has changed the object. The next step starts from its new state.
                Ok(_) | Err(WriteError::Conflict(..) | WriteError::Exists(_) | WriteError::NotFound(_)) => {}
                Err(error @ (WriteError::Unavailable(_) | WriteError::Timeout(_) | WriteError::DatabaseLost(_))) => {
                    return Err(error);
                }
                Err(error) => {
                    failed.insert(address);
                    first_error.get_or_insert(error);
                }
            }
        }
    }
    first_error.map_or(Ok(()), Err)
}

/// Diagnoses a recorded cluster, and writes its incidents at the time of the recording.
pub async fn write_recorded_incidents(
    recording: &Recording,
    catalog: &Catalog,
    store: &Embedded,
) -> Result<Diagnosis, WriteError> {
    let diagnosis = find_problems(&recording.cluster, recording.time);
    let before = catalog.snapshot();
    let mut controller = IncidentController::new(store.default_namespace().to_owned());
    let observation = Observation {
        cluster: &recording.cluster,
        findings: &diagnosis.findings,
        time: recording.time,
    };
    write_incidents(&mut controller, observation, catalog, store).await?;
    let after = catalog.snapshot();
    let issues = new_objects::<Issue>(&before, &after, recording.time);
    let insights = new_objects::<AIInsight>(&before, &after, recording.time);
    store.load([issues, insights].concat()).await?;
    Ok(diagnosis)
}

/// Returns the objects that are only in `after`, with their creation time set to `created_at`.
fn new_objects<K: Indexed + Serialize>(before: &Snapshot, after: &Snapshot, created_at: Timestamp) -> Vec<Value> {
    let rows = after.table::<K>().iter().map(|row| &*row.object);
    let new = rows.filter(|object| before.table::<K>().get(object.namespace(), object.name()).is_none());
    let objects = new.map(|object| {
        let mut object = json!(object);
        object["metadata"]["creationTimestamp"] = moment::format(created_at).into();
        object
    });
    objects.collect()
}
