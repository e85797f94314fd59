//! Watches one kind and keeps its objects in the catalog up to date.

use super::{
    Signing, api_as,
    backup::is_custom,
    manifest,
    watch_status::{WatchId, WatchStatus},
};
use crate::{
    catalog::Catalog,
    source::{BoxError, CatalogUpdate, SyncState, UnavailableReason},
};
use backon::ExponentialBuilder;
use futures_util::{
    FutureExt as _, StreamExt as _,
    future::{self, select},
};
use http::Request;
use http_body_util::{BodyStream, StreamBody};
use jiff::Timestamp;
use kube::{
    Api, Client,
    api::DynamicObject,
    client::Body,
    runtime::{
        WatchStreamExt as _,
        watcher::{self, Event, ExponentialBackoff, watcher},
    },
};
use opsdeck_cluster::{
    Unparsed,
    client::{WATCH_TIMEOUT, with_small_pages},
    object_limits::MAX_VALUES,
};
use opsdeck_domain::{maintenance::restore::is_unfinished, storage::object::is_managed};
use opsdeck_resources::{Address, ApprovalRequest, COST_LEDGER, Kind, Object, limits::JsonShape};
use serde::Deserialize;
use std::{mem, ops::ControlFlow, pin::pin, sync::Arc, time::Duration};
use tokio::{
    task::{spawn_blocking, yield_now},
    time::{Instant, sleep},
};
use tower::service_fn;

/// Events that are applied to the catalog in one step.
const MAX_EVENTS_PER_UPDATE: usize = 256;
/// Until that step, the catalog also has the earlier versions of the objects.
const MAX_BYTES_PER_UPDATE: usize = 8 << 20;

/// Half of the limit of etcd, so that Opsdeck can add its records to every object that it reads.
const MAX_OBJECT_BYTES: usize = 768 << 10;

/// A parsed workload needs about 50 kB, and the allocator keeps the memory of a page.
const WORKLOAD_PAGE_SIZE: u32 = 50;

/// Interval at which a missing or forbidden kind is listed again.
const UNAVAILABLE_RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Interval at which a watch checks whether its ignored objects fit again.
const ROOM_CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// A synced kind is unavailable after two refusals within this time. A single one can come from an
/// API server that is still starting.
const REFUSAL_WINDOW: Duration = Duration::from_secs(30);

pub(super) struct Watch {
    id: WatchId,
    /// A parsed page can take a hundred times its text, so objects are parsed one at a time.
    api: Api<Unparsed>,
    catalog: Arc<Catalog>,
    status: Arc<WatchStatus>,
    /// None for other kinds than Issue and AIInsight.
    signing: Option<Arc<Signing>>,
}

/// The reason why an object of the cluster is not in the catalog.
enum Skipped {
    TooLarge,
    Unfinished,
    Invalid(BoxError),
}

// === impl Watch ===

impl Watch {
    pub(super) fn new(
        client: &Client,
        id: WatchId,
        catalog: Arc<Catalog>,
        status: Arc<WatchStatus>,
        signing: Option<Arc<Signing>>,
    ) -> Self {
        let client = report_connection(client.clone(), id.clone(), status.clone());
        Self {
            api: api_as(&with_small_pages(client), id.0, id.1.as_deref()),
            id,
            catalog,
            status,
            signing,
        }
    }

    pub(super) async fn run(self) {
        if self.id.0 == Kind::ReplicaSet {
            self.wait_for_foreign_request().await;
        }
        let name = (self.id.0 == Kind::ConfigMap).then_some(COST_LEDGER);
        loop {
            let sync = async {
                match &self.signing {
                    Some(signing) => {
                        let mut relist = signing.ready().await;
                        select(pin!(self.sync(name)), pin!(relist.changed())).await;
                    }
                    None => self.sync(name).await,
                }
            };
            select(pin!(sync), pin!(self.wait_for_room())).await;
            tracing::debug!(kind = %self.id.0, namespace = self.id.1, "restarting watch");
        }
    }

    /// Resolves when the objects that this watch has set aside fit again.
    async fn wait_for_room(&self) {
        loop {
            sleep(ROOM_CHECK_INTERVAL).await;
            if self.catalog.has_regained_room(self.id.0, self.id.1.as_deref()) {
                return;
            }
        }
    }

    /// Only the approval requests of others need the ReplicaSets, which are many. Until the first
    /// one, a watch without objects tells whether the kind can be read.
    async fn wait_for_foreign_request(&self) {
        while self.status.sync_state(Kind::ApprovalRequest) == SyncState::Syncing {
            sleep(Duration::from_millis(50)).await;
        }
        let mut revisions = self.catalog.subscribe();
        let mut appears = pin!(async {
            while self.catalog.snapshot().objects::<ApprovalRequest>().all(is_managed) {
                // The sender lives as long as the catalog.
                let _ = revisions.changed().await;
            }
        });
        while let future::Either::Right(_) = select(&mut appears, pin!(self.sync(Some("-")))).await {}
    }

    /// Lists the kind and applies its changes until it has to be listed again.
    async fn sync(&self, only_name: Option<&str>) {
        let mut config = watcher::Config::default().timeout(WATCH_TIMEOUT);
        config.field_selector = only_name.map(|name| format!("metadata.name={name}"));
        if matches!(self.id.0, Kind::Deployment | Kind::ReplicaSet) {
            config = config.page_size(WORKLOAD_PAGE_SIZE);
        }
        // The short maximum makes data current soon after an outage.
        let backoff = ExponentialBuilder::default()
            .with_max_delay(Duration::from_secs(5))
            .with_jitter()
            .without_max_times();
        let events = watcher(self.api.clone(), config).backoff(ExponentialBackoff::from(backoff));
        let mut events = pin!(events.fuse());
        let mut listed = CatalogUpdate::default();
        let mut last_refusal = None;
        let signing = self.signing.as_deref().filter(|_| self.id.0 == Kind::Issue);
        let namespace = self.id.1.as_deref();
        let mut listed_bytes = 0;
        while let Some(first) = events.next().await {
            let (mut update, mut next) = (CatalogUpdate::default(), Some(first));
            let (mut count, mut bytes) = (0, 0);
            while let Some(event) = next.take() {
                match event {
                    Ok(Event::Apply(object)) => bytes += self.admit(object.text(), &mut update),
                    Ok(Event::Delete(object)) => {
                        let address = self.address_in(object.text());
                        signing.inspect(|signing| signing.forget(&address));
                        update.release(&self.catalog, address, false);
                    }
                    Ok(Event::Init) => {
                        signing.inspect(|signing| signing.begin_list(namespace));
                        self.catalog.release_room(self.id.0, namespace);
                        listed.0.clear();
                    }
                    Ok(Event::InitApply(object)) => {
                        listed_bytes += self.admit(object.text(), &mut listed);
                        if listed_bytes > MAX_BYTES_PER_UPDATE {
                            listed_bytes = 0;
                            listed.drop_displaced(&self.catalog);
                            yield_now().await;
                        }
                    }
                    Ok(Event::InitDone) => {
                        signing.inspect(|signing| signing.end_list(namespace));
                        // The list is newer than the previous events.
                        update = CatalogUpdate::default();
                        listed.drop_displaced(&self.catalog);
                        self.reset(mem::take(&mut listed).into_objects()).await;
                        self.status.set_synced(&self.id);
                    }
                    Err(error) => {
                        if self.handle_error(&error, &mut last_refusal).await.is_break() {
                            return;
                        }
                    }
                }
                count += 1;
                if count < MAX_EVENTS_PER_UPDATE && bytes < MAX_BYTES_PER_UPDATE {
                    next = events.next().now_or_never().flatten();
                }
            }
            update.drop_displaced(&self.catalog);
            update.publish(&self.catalog);
        }
    }

    /// Adds an object, or its deletion if it is invalid, too large, or not completely imported.
    /// Returns the memory that the object takes.
    fn admit(&self, json: &str, update: &mut CatalogUpdate) -> usize {
        let (kind, address) = (self.id.0, self.address_in(json));
        match self.parse(&address, json) {
            Ok((object, json_bytes)) => return update.admit(&self.catalog, object, json_bytes),
            Err(Skipped::TooLarge) => {
                self.catalog.set_aside(&address);
                update.delete(address);
            }
            Err(Skipped::Unfinished) => update.release(&self.catalog, address, true),
            Err(Skipped::Invalid(error)) => {
                tracing::warn!(%kind, address.namespace, address.name, %error, "skipping invalid object");
                update.release(&self.catalog, address, true);
            }
        }
        0
    }

    /// Returns an object, and the length of its JSON without the bookkeeping of the cluster.
    fn parse(&self, address: &Address, json: &str) -> Result<(Object, usize), Skipped> {
        let kind = self.id.0;
        if json.len() > MAX_VALUES && JsonShape::of(json).values > MAX_VALUES {
            return Err(Skipped::TooLarge);
        }
        let mut object: DynamicObject = serde_json::from_str(json).map_err(|error| Skipped::Invalid(error.into()))?;
        if let Some(signing) = &self.signing {
            signing.admit(address, &mut object.metadata);
        }
        if is_custom(kind) && is_unfinished(&object.metadata) {
            return Err(Skipped::Unfinished);
        }
        let manifest = manifest(kind, object);
        let bytes = serde_json::to_vec(&manifest).map_or(0, |json| json.len());
        // The only ConfigMap of a namespace in the catalog is its cost ledger.
        if bytes > MAX_OBJECT_BYTES && kind != Kind::ConfigMap {
            return Err(Skipped::TooLarge);
        }
        let object = Object::parse(kind, manifest).map_err(|error| Skipped::Invalid(error.into()))?;
        Ok((object, bytes))
    }

    /// Reads the address of an object, without allocating anything for its other fields.
    fn address_in(&self, json: &str) -> Address {
        #[derive(Default, Deserialize)]
        struct Named {
            metadata: Names,
        }
        #[derive(Default, Deserialize)]
        #[serde(default)]
        struct Names {
            namespace: String,
            name: String,
        }
        let Named { metadata } = serde_json::from_str(json).unwrap_or_default();
        Address::new(self.id.0, metadata.namespace, metadata.name)
    }

    /// Replaces all objects of the watch. Runs on a blocking thread, because indexing a long list
    /// would delay requests.
    async fn reset(&self, objects: Vec<Object>) {
        let (catalog, (kind, namespace)) = (self.catalog.clone(), self.id.clone());
        let reset = move || catalog.reset_namespace(kind, namespace.as_deref(), objects, Timestamp::now());
        if let Err(error) = spawn_blocking(reset).await {
            tracing::error!(kind = %self.id.0, %error, "updating the catalog failed");
        }
        self.catalog.end_list(self.id.0, self.id.1.as_deref());
    }

    /// Updates the status. Breaks if the kind has to be listed again.
    async fn handle_error(&self, error: &watcher::Error, last_refusal: &mut Option<Instant>) -> ControlFlow<()> {
        let (kind, namespace) = (self.id.0, self.id.1.as_deref());
        let response = match error {
            watcher::Error::InitialListFailed(kube::Error::Api(status))
            | watcher::Error::WatchStartFailed(kube::Error::Api(status))
            | watcher::Error::WatchFailed(kube::Error::Api(status))
            | watcher::Error::WatchError(status) => Some(status),
            _ => None,
        };
        let reason = match response.map(|status| status.code) {
            Some(404) => UnavailableReason::NotInstalled,
            Some(403) => UnavailableReason::Forbidden,
            // The resourceVersion has expired. kube lists again by itself after a `WatchError`.
            Some(410) if matches!(error, watcher::Error::WatchError(_)) => return ControlFlow::Continue(()),
            Some(410) => return ControlFlow::Break(()),
            code => {
                // The probe reports an unreachable API server, once for all watches.
                if self.status.set_stale(&self.id) && code.is_some() {
                    tracing::warn!(%kind, namespace, %error, "watch failed, retrying");
                }
                return ControlFlow::Continue(());
            }
        };
        let previous = last_refusal.replace(Instant::now());
        if self.status.is_synced(&self.id) && previous.is_none_or(|previous| previous.elapsed() > REFUSAL_WINDOW) {
            self.status.set_stale(&self.id);
            return ControlFlow::Continue(());
        }
        self.reset(Vec::new()).await;
        if self.status.set_unavailable(&self.id, reason) {
            tracing::warn!(%kind, namespace, %error, "kind unavailable, retrying periodically");
        }
        sleep(UNAVAILABLE_RETRY_INTERVAL).await;
        ControlFlow::Break(())
    }
}

/// Returns a client that updates the status when the API server accepts a watch. kube's watcher
/// emits no event for that. A watch ends after an outage, so that the next one proves its
/// connection.
fn report_connection(client: Client, id: WatchId, status: Arc<WatchStatus>) -> Client {
    let service = service_fn(move |request: Request<Body>| {
        let is_watch = request.uri().query().is_some_and(|query| query.contains("watch=true"));
        let (client, id, status) = (client.clone(), id.clone(), status.clone());
        async move {
            let mut outage_ends = status.outage_ends.subscribe();
            let response = client.send(request).await?;
            if is_watch && response.status().is_success() {
                status.set_connected(&id);
            }
            let end = async move {
                if !is_watch || outage_ends.changed().await.is_err() {
                    std::future::pending::<()>().await;
                }
            };
            Ok::<_, kube::Error>(response.map(|body| StreamBody::new(BodyStream::new(body).take_until(end))))
        }
    });
    Client::new(service, "default")
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use futures_util::{Stream, stream};
    use http::{Response, StatusCode};
    use http_body_util::{Either, Full};
    use hyper::body::Frame;
    use opsdeck_resources::Issue;
    use std::{
        convert::Infallible,
        sync::atomic::{AtomicBool, Ordering},
    };
    use tokio::{task::JoinSet, time::timeout};

    const LIST: &str = r#"{"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": "7"},
        "items": [{"metadata": {"name": "oom", "namespace": "shop", "uid": "1", "resourceVersion": "5"},
                   "spec": {"severity": "high", "source": "watcher", "description": "out of memory",
                            "resource": {"kind": "Deployment", "name": "cart", "namespace": "shop"}}}]}"#;
    const FORBIDDEN: &str = r#"{"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Forbidden", "message": "", "code": 403}"#;

    /// The body of a watch that stays open.
    fn no_events() -> impl Stream<Item = Result<Frame<Bytes>, Infallible>> {
        stream::pending()
    }

    #[tokio::test(start_paused = true)]
    async fn forbidden_kind_is_removed_from_catalog() {
        let is_forbidden = Arc::new(AtomicBool::new(false));
        let forbidden = is_forbidden.clone();
        let api_server = service_fn(move |request: Request<Body>| {
            let is_watch = request.uri().query().is_some_and(|query| query.contains("watch=true"));
            let (status, body) = match forbidden.load(Ordering::Relaxed) {
                true => (StatusCode::FORBIDDEN, Either::Left(Full::from(FORBIDDEN))),
                false if is_watch => (StatusCode::OK, Either::Right(StreamBody::new(no_events()))),
                false => (StatusCode::OK, Either::Left(Full::from(LIST))),
            };
            let mut response = Response::new(body);
            *response.status_mut() = status;
            std::future::ready(Ok::<_, Infallible>(response))
        });
        let id = (Kind::Issue, None);
        let status = Arc::new(WatchStatus::new([id.clone()].into_iter()));
        let catalog = Arc::new(Catalog::new(1));
        let client = Client::new(api_server, "default");
        let mut tasks = JoinSet::new();
        tasks.spawn(Watch::new(&client, id, catalog.clone(), status.clone(), None).run());

        let wait_for = async |count: usize, state: SyncState| {
            let reached = async {
                while catalog.snapshot().table::<Issue>().len() != count || status.sync_state(Kind::Issue) != state {
                    sleep(Duration::from_millis(100)).await;
                }
            };
            assert!(
                timeout(Duration::from_secs(WATCH_TIMEOUT.into()) * 2, reached)
                    .await
                    .is_ok(),
                "never {state:?}"
            );
        };
        wait_for(1, SyncState::Current).await;
        is_forbidden.store(true, Ordering::Relaxed);
        wait_for(0, SyncState::Unavailable(UnavailableReason::Forbidden)).await;
    }
}
