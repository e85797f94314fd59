//! Stores the incidents of a recorded cluster.

use super::write_incidents;
use crate::decisions::DecisionLog;
use jiff::Timestamp;
use opsdeck_api::diagnosis::DiagnosisStatus;
use opsdeck_cluster::recording::Recording;
use opsdeck_diagnosis::Diagnosis;
use opsdeck_domain::{
    incidents::{
        evidence::{
            findings::{find_problems, status},
            observation::Observation,
        },
        lifecycle::IncidentTracker,
        record::imports,
    },
    storage::imported,
};
use opsdeck_resources::{AIInsight, Issue, Kind, Verb, moment};
use opsdeck_store::{
    catalog::{Catalog, Indexed, Snapshot},
    source::{Batch, CommitFuture, Source, WriteError, embedded::Embedded},
    writer::Writer,
};
use serde::Serialize;
use serde_json::{Value, json};
use std::sync::Arc;

/// A store that marks its new Issues as imported, so that a running server tells nobody about them.
struct Marking(Arc<Embedded>);

impl Source for Marking {
    fn commit(&self, mut batch: Batch) -> CommitFuture<'_> {
        if let (Kind::Issue, Verb::Create(manifest)) = (batch.first.address.kind, &mut batch.first.verb) {
            imported::mark(manifest, Timestamp::now());
        }
        self.0.commit(batch)
    }
}

/// Writes the incidents of a recording, and notes what was checked in it.
pub async fn import_recording(
    recording: &Recording,
    catalog: &Catalog,
    store: &Arc<Embedded>,
) -> Result<DiagnosisStatus, WriteError> {
    let diagnosis = write_recorded_incidents(recording, catalog, store).await?;
    let missing = recording.missing_kinds().into_iter().map(Into::into).collect();
    let status = DiagnosisStatus {
        name: Some(recording.name.clone()),
        ..status(&recording.cluster, &diagnosis, recording.time, missing)
    };
    let event = imports::record(&status, store.default_namespace(), Timestamp::now());
    store.write(event).await?;
    Ok(status)
}

/// Diagnoses a recorded cluster, and writes its incidents at the time of the recording.
pub async fn write_recorded_incidents(
    recording: &Recording,
    catalog: &Catalog,
    store: &Arc<Embedded>,
) -> Result<Diagnosis, WriteError> {
    let diagnosis = find_problems(&recording.cluster, recording.time);
    DecisionLog::default().diagnosis(&diagnosis);
    write_findings(recording, &diagnosis, catalog, store).await?;
    Ok(diagnosis)
}

/// Writes the incidents of a recording that is already diagnosed.
pub async fn write_findings(
    recording: &Recording,
    diagnosis: &Diagnosis,
    catalog: &Catalog,
    store: &Arc<Embedded>,
) -> Result<(), WriteError> {
    let before = catalog.snapshot();
    let mut tracker = IncidentTracker::default();
    let observation = Observation {
        cluster: &recording.cluster,
        diagnosis,
        unread_kinds: &[],
        time: recording.time,
    };
    write_incidents(
        &mut tracker,
        observation,
        catalog,
        &Writer::new(Arc::new(Marking(store.clone()))),
    )
    .await?;
    let after = catalog.snapshot();
    let issues = new_objects::<Issue>(&before, &after, recording.time);
    let insights = new_objects::<AIInsight>(&before, &after, recording.time);
    store.load([issues, insights].concat()).await?;
    Ok(())
}

/// Returns the objects that are only in `after`, with their creation time set to `created_at`.
pub(crate) fn new_objects<K: Indexed + Serialize>(
    before: &Snapshot,
    after: &Snapshot,
    created_at: Timestamp,
) -> Vec<Value> {
    let new = (after.objects::<K>()).filter(|object| before.get::<K>(object.namespace(), object.name()).is_none());
    let objects = new.map(|object| {
        let mut object = json!(object);
        object["metadata"]["creationTimestamp"] = moment::format(created_at).into();
        object
    });
    objects.collect()
}
