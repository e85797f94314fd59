//! Tells the channels that pages or alerts are refused, outside their queues, so that no page waits
//! for a warning.

use super::{Destination, Directory};
use crate::runtime::Context;
use futures_util::future::join_all;
use opsdeck_channels::Verdict;
use opsdeck_domain::notifications::{
    channels::SharedState,
    warnings::{News, Situation},
};
use opsdeck_resources::Kind;
use std::{collections::BTreeMap, convert::Infallible, time::Duration};
use tokio::time::{Instant, sleep};

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// A team can make its own key or pager fail and work in turns.
const MESSAGE_INTERVAL: Duration = Duration::from_secs(30);

pub(super) async fn run(context: &Context, directory: &Directory) -> Infallible {
    let mut sent_at = BTreeMap::<String, Instant>::new();
    loop {
        sleep(CHECK_INTERVAL).await;
        sent_at.retain(|_, at| at.elapsed() < MESSAGE_INTERVAL);
        // Without the Issues, the warning about a pager would seem to have ended.
        if context.is_current(&[Kind::Issue]) {
            send_due(context, directory, &mut sent_at).await;
        }
    }
}

async fn send_due(context: &Context, directory: &Directory, sent_at: &mut BTreeMap<String, Instant>) {
    let warned = directory.store.reconcile(|_| {}).await.warned;
    let (snapshot, now) = (context.catalog.snapshot(), context.now());
    let refusals = directory.refusals(&snapshot, now);
    if refusals.is_empty() && warned.is_empty() {
        return;
    }
    let destinations = directory.destinations(&snapshot, now).await;
    let routes = Vec::from_iter(destinations.iter().map(|it| it.route.clone()));
    let situation = Situation {
        refusals: &refusals,
        routes: &routes,
        own_namespace: snapshot.own_namespace(),
    };
    let mut requests = Vec::new();
    for destination in destinations {
        let id = &destination.route.id;
        let told = warned.get(id).cloned().unwrap_or_default();
        if !sent_at.contains_key(id)
            && let Some(news) = situation.news(&destination.route, &told, directory.sender(), now)
        {
            sent_at.insert(id.clone(), Instant::now());
            requests.push(send(context, directory, destination, news));
        }
    }
    join_all(requests).await;
}

async fn send(context: &Context, directory: &Directory, Destination { route, channel }: Destination, news: News) {
    let Ok(channel) = channel else { return };
    let outcome = directory.send(&channel, &news.message, None, context.now()).await;
    directory.record(&route.id, &outcome, context.now());
    if !matches!(outcome.verdict, Verdict::Retry { .. }) {
        let note = |state: &mut SharedState| state.warned.extend([(route.id.clone(), news.warned.clone())]);
        directory.store.reconcile(note).await;
    }
}
