//! Diagnoses the cluster again and again while fixes are in progress.

use jiff::Timestamp;
use opsdeck_controllers::diagnoser::Diagnoser;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::fixes::{Observed, repair};
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    task::JoinError,
    time::{sleep, timeout},
};

const INTERVAL: Duration = Duration::from_secs(1);
/// The cluster counts as unreadable after this time without a diagnosis.
const MAX_WAIT: Duration = Duration::from_secs(15);

/// A diagnosis, and all that it has not seen.
type Snapshot = (Arc<Observed>, Vec<String>);

#[derive(Clone, Debug)]
pub(super) struct Observer {
    snapshots: watch::Receiver<Snapshot>,
    started_at: Timestamp,
}

impl Observer {
    /// Returns after the first diagnosis. The watches end with the last clone.
    pub(super) async fn start(mut diagnoser: Diagnoser) -> Result<Self, JoinError> {
        let (sender, receiver) = watch::channel(diagnose(&mut diagnoser).await?);
        let unread = diagnoser.watches.unread_kinds();
        tokio::spawn(async move {
            while !sender.is_closed() {
                sleep(INTERVAL.max(diagnoser.pause())).await;
                // Outdated objects could make a problem seem gone.
                if diagnoser.check_access().await.is_ok()
                    && diagnoser.watches.check_current().is_ok()
                    && diagnoser
                        .watches
                        .unread_kinds()
                        .iter()
                        .all(|kind| unread.contains(kind))
                    && let Ok(snapshot) = diagnose(&mut diagnoser).await
                {
                    sender.send_replace(snapshot);
                }
            }
        });
        Ok(Self {
            snapshots: receiver,
            started_at: Timestamp::now(),
        })
    }

    pub(super) fn latest(&self) -> Arc<Observed> {
        self.snapshots.borrow().0.clone()
    }

    /// Describes somebody's repair of an object, while its effect is open.
    pub(super) fn repair(&self, snapshot: &Observed, object: &ResourceRef) -> Option<String> {
        let all = snapshot.diagnosis.findings.iter().chain(&snapshot.diagnosis.unsettled);
        let mut own = all.filter(|finding| finding.resource == *object);
        own.find_map(|finding| Some(repair::of_finding(finding, self.started_at)?.describe().into()))
    }

    /// Returns the kinds that could not be read.
    pub(super) fn unchecked(&self) -> Vec<String> {
        self.snapshots.borrow().1.clone()
    }

    /// Waits for the next diagnosis. Returns None if the cluster cannot be read.
    pub(super) async fn next(&self) -> Option<Arc<Observed>> {
        let mut receiver = self.snapshots.clone();
        receiver.mark_unchanged();
        if !matches!(timeout(MAX_WAIT, receiver.changed()).await, Ok(Ok(()))) {
            // Keeps callers from spinning if the task has ended.
            sleep(INTERVAL).await;
            return None;
        }
        Some(self.latest())
    }
}

async fn diagnose(diagnoser: &mut Diagnoser) -> Result<Snapshot, JoinError> {
    let time = Timestamp::now();
    let (cluster, diagnosis) = diagnoser.diagnose(time).await?;
    let observed = Observed::new(cluster, diagnosis, diagnoser.watches.unread_kinds(), time);
    Ok((Arc::new(observed), diagnoser.watches.unchecked()))
}
