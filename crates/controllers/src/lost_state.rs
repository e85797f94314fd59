//! Opens an incident if an emptied Secret of the server cannot be restored. Runs in every replica,
//! because the leader may be a new pod that has never seen the lost state.

use jiff::Timestamp;
use opsdeck_api::incident::{LOST_STATE_CAUSE, NUMBER_LABEL};
use opsdeck_domain::incidents::lifecycle::lost_state::{self, News, describe_losses, describe_unwritable};
use opsdeck_resources::{Issue, Verb};
use opsdeck_store::{
    catalog::{Catalog, Selection},
    source::WriteError,
    state_secrets::StateSecrets,
    writer::Writer,
};
use std::time::Duration;
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_secs(4);

pub async fn report(secrets: &StateSecrets, catalog: &Catalog, writer: &Writer, cluster: &str) {
    let (mut losses, mut reported) = (Vec::new(), Vec::<String>::new());
    loop {
        sleep(INTERVAL).await;
        for (secret, lost) in secrets.take_losses() {
            let text = describe_losses(&secret, &lost);
            tracing::error!("{text}");
            losses.push(text);
        }
        let unwritable = Vec::from_iter(secrets.unwritable().iter().map(|name| describe_unwritable(name)));
        if losses.is_empty() && unwritable == reported {
            continue;
        }
        let news = News {
            added: losses.iter().chain(&unwritable).cloned().collect(),
            removed: reported.iter().filter(|it| !unwritable.contains(it)).cloned().collect(),
        };
        match store(&news, catalog, writer, cluster, Timestamp::now()).await {
            Ok(()) => (losses, reported) = (Vec::new(), unwritable),
            Err(error) => {
                tracing::warn!(%error, "cannot store the incident about emptied Secrets, retrying");
                sleep(RETRY_PAUSE).await;
            }
        }
    }
}

async fn store(
    news: &News,
    catalog: &Catalog,
    writer: &Writer,
    cluster: &str,
    now: Timestamp,
) -> Result<(), WriteError> {
    let snapshot = catalog.snapshot();
    let namespace = snapshot.own_namespace();
    let own = Selection::default().filter("namespace", [namespace]);
    let selection = own.filter("cause", [LOST_STATE_CAUSE]);
    let newest = (snapshot.table::<Issue>().matching(&selection).next()).map(|row| row.object.clone());
    for mut change in lost_state::changes(news, newest.as_deref(), cluster, namespace, now) {
        if let Verb::Create(manifest) = &mut change.verb {
            manifest["metadata"]["labels"][NUMBER_LABEL] = catalog.next_incident_number(now).into();
        }
        writer.write(change).await?;
    }
    Ok(())
}
