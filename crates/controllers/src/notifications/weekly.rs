//! Sends the weekly review, outside the queues of the channels, so that no page waits for it.

use super::{Destination, Directory};
use crate::runtime::Context;
use jiff::{Timestamp, Zoned};
use opsdeck_channels::Verdict;
use opsdeck_domain::{
    notifications::{
        channels::{FLAG_CHANNEL, SharedState},
        pacing::MAX_NOT_FOUND_TIME,
        routing::route::Route,
        texts::{
            message::Message,
            weekly::{self, Schedule},
        },
    },
    views::analytics::{self, Scope},
};
use opsdeck_resources::NotificationPolicy;
use std::{convert::Infallible, time::Duration};

const CHECK_INTERVAL: Duration = Duration::from_secs(60);

pub(super) async fn run(context: &Context, directory: &Directory) -> Infallible {
    loop {
        send_due(context, directory).await;
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

async fn send_due(context: &Context, directory: &Directory) {
    let (snapshot, now) = (context.catalog.snapshot(), context.now());
    let local = now.to_zoned(directory.time_zone.clone());
    let of_flag = directory.weekly_review.and_then(|schedule| schedule.due(&local));
    let of_policy = |policy: &NotificationPolicy| Schedule::of(policy)?.ok()?.due(&local);
    if of_flag.or_else(|| snapshot.objects().find_map(of_policy)).is_none() {
        return;
    }
    let (state, _) = directory.store.read().await;
    for Destination { route, channel } in directory.destinations(&snapshot, now).await {
        let of_flag = of_flag.filter(|_| route.id == FLAG_CHANNEL);
        let due = (route.policy.as_ref()).map_or(of_flag, |it| of_policy(snapshot.get(&it.namespace, &it.name)?));
        let due = due.filter(|due| state.reviewed_at.get(&route.id) < Some(due));
        let (Some(message), Ok(channel)) = (
            due.and_then(|due| review(context, directory, &route, &local, due)),
            channel,
        ) else {
            continue;
        };
        let outcome = directory.send(&channel, &message, None, context.now()).await;
        directory.record(&route.id, &outcome, context.now());
        let is_retried = match outcome.verdict {
            Verdict::Retry { .. } => true,
            Verdict::NotFound => now.duration_since(message.at) < MAX_NOT_FOUND_TIME,
            _ => false,
        };
        if !is_retried {
            let note = |state: &mut SharedState| state.reviewed_at.extend([(route.id.clone(), message.at)]);
            directory.store.reconcile(note).await;
        }
    }
}

/// The channel of a tenant gets the review that a key of its namespace would get.
fn review(context: &Context, directory: &Directory, route: &Route, now: &Zoned, due: Timestamp) -> Option<Message> {
    let snapshot = context.catalog.snapshot_of(route.scope());
    let mut scope = Scope::default();
    if route.rules.iter().all(|rule| !rule.namespaces.is_empty()) {
        (scope.namespaces).extend(route.rules.iter().flat_map(|rule| rule.namespaces.clone()));
    }
    let mut silences = Vec::from_iter(snapshot.silences().list(now.timestamp()));
    silences.retain(|it| route.scope().contains(it.namespace.as_deref().unwrap_or_default()));
    let review = analytics::week(
        snapshot.reported_incidents(),
        snapshot.reported_post_mortems(),
        silences,
        (&scope, &route.owners),
        now,
    );
    weekly::message(directory.sender(), route, analytics::describe_week(&review), due)
}
