//! Opens an incident if an emptied Secret of the server cannot be restored. Runs in every replica,
//! because the leader may be a new pod that has never seen the lost state.

use jiff::Timestamp;
use opsdeck_api::incident::{LOST_STATE_CAUSE, NUMBER_LABEL};
use opsdeck_domain::incidents::lifecycle::lost_state::{self, EarlierUse, News, describe_losses, describe_unwritable};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{Issue, Verb};
use opsdeck_store::{
    catalog::{Catalog, Selection},
    source::{Source, WriteError},
    state_secrets::StateSecrets,
    writer::Writer,
};
use std::time::Duration;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_secs(4);

#[derive(OpaqueDebug)]
pub struct Reporter<'a> {
    pub secrets: &'a StateSecrets,
    pub catalog: &'a Catalog,
    pub source: &'a dyn Source,
    pub writer: &'a Writer,
    pub cluster: &'a str,
    /// The start of the process. None for an installation that only shows the incidents of another,
    /// which say nothing about its own Secrets.
    pub started_at: Option<Timestamp>,
}

impl Reporter<'_> {
    pub async fn run(&self) {
        let (mut losses, mut reported) = (Vec::new(), Vec::<String>::new());
        loop {
            sleep(INTERVAL).await;
            let copied = self.secrets.take_losses();
            let described = copied.iter().map(|(secret, lost)| describe_losses(secret, lost));
            for text in Vec::from_iter(described.chain(self.losses_before_start())) {
                tracing::error!("{text}");
                losses.push(text);
            }
            let unwritable = Vec::from_iter(self.secrets.unwritable().iter().map(|name| describe_unwritable(name)));
            if losses.is_empty() && unwritable == reported {
                continue;
            }
            let news = News {
                added: losses.iter().chain(&unwritable).cloned().collect(),
                removed: reported.iter().filter(|it| !unwritable.contains(it)).cloned().collect(),
            };
            match self.store(&news, Timestamp::now()).await {
                Ok(()) => (losses, reported) = (Vec::new(), unwritable),
                Err(error) => {
                    tracing::warn!(%error, "cannot store the incident about emptied Secrets, retrying");
                    sleep(RETRY_PAUSE).await;
                }
            }
        }
    }

    /// Describes the Secrets that had no data at the start, although the installation is not new.
    fn losses_before_start(&self) -> Vec<String> {
        let (Some(started_at), true) = (self.started_at, self.source.has_synced()) else {
            return Vec::new();
        };
        let unused = self.secrets.take_unused();
        if unused.is_empty() {
            return Vec::new();
        }
        let snapshot = self.catalog.snapshot();
        let has_signatures = self.source.signing().is_some_and(|it| it.has_earlier_signatures());
        let earlier = EarlierUse::of(snapshot.objects(), snapshot.objects(), has_signatures, started_at);
        let texts = unused
            .iter()
            .filter_map(|(secret, content)| earlier.describe(secret, *content));
        texts.collect()
    }

    async fn store(&self, news: &News, now: Timestamp) -> Result<(), WriteError> {
        let snapshot = self.catalog.snapshot();
        let namespace = snapshot.own_namespace();
        let own = Selection::default().filter("namespace", [namespace]);
        let selection = own.filter("cause", [LOST_STATE_CAUSE]);
        let newest = (snapshot.table::<Issue>().matching(&selection).next()).map(|row| row.object.clone());
        for mut change in lost_state::changes(news, newest.as_deref(), self.cluster, namespace, now) {
            if let Verb::Create(manifest) = &mut change.verb {
                manifest["metadata"]["labels"][NUMBER_LABEL] = self.catalog.next_incident_number(now).into();
            }
            self.writer.write(change).await?;
        }
        Ok(())
    }
}
