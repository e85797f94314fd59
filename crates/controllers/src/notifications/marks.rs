//! Keeps the stored time from which the keys of pages from memory derive, and ends the alert of a
//! write outage that a restart has lost.

use super::{Destination, Directory};
use crate::runtime::Context;
use jiff::Timestamp;
use opsdeck_domain::{
    incidents::lifecycle::write_outage,
    notifications::{
        pagers::memory_keys::{self, PERIOD, WriteFailure},
        routing::is_pager,
    },
    storage::object::whole_second,
};
use opsdeck_resources::{Issue, Typed as _};
use std::{convert::Infallible, future::pending, time::Duration};
use tokio::time::sleep;

const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Returns the facts of an outage that has begun at `since`.
pub(super) async fn failure(context: &Context, directory: &Directory, since: Timestamp) -> WriteFailure {
    directory.store.refresh().await;
    WriteFailure {
        writable_at: directory.store.writable_at(),
        started_at: context.responsible_since(),
        since,
    }
}

/// Stores once in each term that writes work, so that the next outage gets other keys.
pub(super) async fn renew(context: &Context, directory: &Directory) -> Infallible {
    while !try_renew(context, directory).await {
        sleep(RETRY_INTERVAL).await;
    }
    pending().await
}

async fn try_renew(context: &Context, directory: &Directory) -> bool {
    if directory.channel_ids(&context.catalog.snapshot()).is_empty() || context.fallback.failure().is_some() {
        return false;
    }
    let elapsed = context.fallback.since_first_failure();
    let first_failure = match elapsed.and_then(|elapsed| context.now().checked_sub(elapsed).ok()) {
        Some(since) => Some(failure(context, directory, since).await),
        None => None,
    };
    if !directory.store.set_writable_at(whole_second(context.now())).await {
        return false;
    }
    if let Some(failure) = first_failure {
        list_lost_keys(context, directory, failure).await;
    }
    true
}

/// Lists the keys that an earlier process can have used as open, so that the search for abandoned
/// alerts resolves them. A pager ignores the end of a key that it does not know.
async fn list_lost_keys(context: &Context, directory: &Directory, failure: WriteFailure) {
    let (snapshot, now) = (context.catalog.snapshot(), context.now());
    let destinations = directory.destinations(&snapshot, now).await;
    let own = snapshot.own_namespace();
    let is_earlier = |issue: &&Issue| issue.namespace() == own && issue.created_or_zero() < failure.started_at;
    let address = write_outage::address(&directory.cluster, own, snapshot.objects::<Issue>().filter(is_earlier));
    // The next outage would continue a key with a recent trigger.
    let triggered_at = now.checked_sub(PERIOD).unwrap_or(now);
    let known = directory.store.open_keys();
    for Destination { route, .. } in destinations {
        if !is_pager(&route.kind) || route.namespaces.is_some() {
            continue;
        }
        for mark in failure.former_marks() {
            let key = memory_keys::of_outage(&address, mark, &route);
            if !known.is_taken(&route.id, &key, now) {
                directory.store.add_key(&route.id, &key, false, triggered_at);
            }
        }
    }
}
