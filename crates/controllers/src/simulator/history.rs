//! The past week of the sample cluster. The real rules open and resolve its incidents.

use super::cluster::add_objects;
use crate::{
    incidents::{new_objects, write_incidents, write_recorded_incidents},
    postmortems::write_postmortem,
};
use jiff::SignedDuration;
use opsdeck_cluster::recording::Recording;
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_domain::{
    incidents::{evidence::observation::Observation, lifecycle::IncidentTracker},
    notifications::record::RECORD,
    postmortem::writing::resolved_at,
};
use opsdeck_resources::{Issue, PostMortem, Severity, Typed as _, moment};
use opsdeck_store::{
    catalog::Catalog,
    source::{WriteError, embedded::Embedded, sample::shop},
    writer::Writer,
};
use serde_json::{Value, json};
use std::sync::Arc;

const MEMORY: (&str, &str) = ("recording/memory-limit.yaml", "booking-api");
pub(super) const IMAGE: (&str, &str) = ("recording/image-tag.yaml", "fare-search");

struct PastIncident {
    failure: (&'static str, &'static str),
    workload: (&'static str, &'static str),
    hours_ago: i64,
    minutes_to_repair: i64,
}

#[rustfmt::skip]
const INCIDENTS: [PastIncident; 5] = [
    PastIncident { failure: MEMORY, workload: ("analytics", "reports"), hours_ago: 200, minutes_to_repair: 48 },
    PastIncident { failure: IMAGE, workload: ("billing", "invoices"), hours_ago: 146, minutes_to_repair: 12 },
    PastIncident { failure: MEMORY, workload: ("media", "thumbnails"), hours_ago: 101, minutes_to_repair: 35 },
    PastIncident { failure: IMAGE, workload: ("shop", "coupons"), hours_ago: 52, minutes_to_repair: 4 },
    PastIncident { failure: MEMORY, workload: ("media", "thumbnails"), hours_ago: 19, minutes_to_repair: 9 },
];

/// Writes the resolved incidents, and the pages and post-mortems of the critical ones. The store
/// must not have open incidents yet.
pub async fn write_sample_history(
    present: &Recording,
    cluster_name: &str,
    catalog: &Catalog,
    store: &Arc<Embedded>,
) -> Result<(), WriteError> {
    let writer = Writer::new(store.clone());
    for past in INCIDENTS {
        let (namespace, name) = past.workload;
        let time = present.time - SignedDuration::from_hours(past.hours_ago);
        let mut cluster = Cluster {
            namespaces: present.cluster.namespaces.clone(),
            ..Cluster::default()
        };
        add_objects(&mut cluster, &shop::failure(past.failure, namespace, name, time));
        write_recorded_incidents(
            &Recording {
                cluster,
                time,
                ..Recording::default()
            },
            catalog,
            store,
        )
        .await?;
        let mut tracker = IncidentTracker::default();
        // An incident ends when its problem has stayed away for a while.
        for minutes in [past.minutes_to_repair, past.minutes_to_repair + 3] {
            let time = time + SignedDuration::from_mins(minutes);
            let (cluster, diagnosis) = (&Cluster::default(), &Diagnosis::default());
            let observation = Observation {
                cluster,
                diagnosis,
                unread_kinds: &[],
                time,
            };
            write_incidents(&mut tracker, observation, catalog, &writer).await?;
        }
    }
    let ended = catalog.snapshot();
    let critical: Vec<_> = ended
        .objects::<Issue>()
        .filter(|it| it.spec.severity == Severity::Critical)
        .collect();
    store.load(critical.iter().copied().map(with_page).collect()).await?;
    for issue in critical {
        let before = catalog.snapshot();
        let paged = before.get::<Issue>(issue.namespace(), issue.name()).unwrap_or(issue);
        let end = resolved_at(issue.into()).unwrap_or(present.time);
        write_postmortem(catalog, &writer, paged.into(), cluster_name, end, end).await?;
        let backdated = new_objects::<PostMortem>(&before, &catalog.snapshot(), end);
        store.load(backdated).await?;
    }
    Ok(())
}

/// Returns the manifest of an incident with the record of a page at its start.
fn with_page(issue: &Issue) -> Value {
    let page = json!({
        "id": "1", "event": "opened", "at": moment::format(issue.created_or_zero()),
        "channel": "opsdeck/sample/pager", "type": "pagerduty", "state": "sent", "attempts": 1,
    });
    let mut manifest = json!(issue);
    manifest["metadata"]["annotations"][RECORD.key] = json!({"deliveries": [page]}).to_string().into();
    manifest
}
