//! Diagnoses the cluster again and again while fixes are in progress.

use jiff::Timestamp;
use opsdeck_controllers::diagnoser::Diagnoser;
use opsdeck_domain::fixes::Observed;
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
pub(super) struct Observer(watch::Receiver<Snapshot>);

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
        Ok(Self(receiver))
    }

    pub(super) fn latest(&self) -> Arc<Observed> {
        self.0.borrow().0.clone()
    }

    /// Returns the kinds that could not be read.
    pub(super) fn unchecked(&self) -> Vec<String> {
        self.0.borrow().1.clone()
    }

    /// Waits for the next diagnosis. Returns None if the cluster cannot be read.
    pub(super) async fn next(&self) -> Option<Arc<Observed>> {
        let mut receiver = self.0.clone();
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
