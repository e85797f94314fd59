//! The past week of the sample cluster. The real rules open and resolve its incidents.

use super::cluster::add_objects;
use crate::incidents::{write_incidents, write_recorded_incidents};
use jiff::SignedDuration;
use opsdeck_cluster::recording::Recording;
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_domain::incidents::lifecycle::{IncidentTracker, Observation};
use opsdeck_store::{
    catalog::Catalog,
    source::{WriteError, embedded::Embedded, sample::shop},
    writer::Writer,
};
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

/// Writes the resolved incidents. The store must not have open ones yet.
pub async fn write_sample_history(
    present: &Recording,
    catalog: &Catalog,
    store: &Arc<Embedded>,
) -> Result<(), WriteError> {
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
        let (mut tracker, writer) = (IncidentTracker::default(), Writer::new(store.clone()));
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
    Ok(())
}
