//! Loads API data for pages. The server renders the first response into the page. The browser loads
//! the data again when the key changes, when objects change and when the user refreshes the page.

use crate::{
    base::client::{Api, ApiError, convert},
    components::{
        data::{
            live::{Connection, Live},
            notice::ErrorNotice,
            range::resolve_range,
            refresh::{RETRY_DELAY, Refresh},
        },
        text::time::Clock,
    },
    tr, view,
};
use leptos::{prelude::*, tachys::reactive_graph::OwnedView};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::{future::Future, marker::PhantomData, mem, pin::Pin, sync::Arc, time::Duration};

/// Delay after a request without response, if the event stream proves that the server is reachable.
const LOST_REQUEST_RETRY_DELAY: Duration = Duration::from_secs(3);

/// The interval for data that changes without an event, such as pods and graphs.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// API data of type `T` that stays current.
pub(crate) struct ApiResource<T> {
    resource: Resource<Loaded>,
    _data: PhantomData<fn() -> T>,
}

/// A loaded response. The server serializes it into the page for hydration.
#[derive(Clone, Debug, Deserialize, Serialize)]
struct Loaded {
    key: String,
    /// API paths that the data depends on.
    paths: Vec<String>,
    /// Shared, because Leptos clones a resource for each reader.
    data: Result<Arc<Value>, ApiError>,
}

type BoxFuture<T> = Pin<Box<dyn Future<Output = T> + Send>>;
type LoadFn = dyn Fn(Api, String, i64) -> BoxFuture<Result<Value, ApiError>> + Send + Sync;
type RenderFn = dyn Fn() -> BoxFuture<AnyView> + Send + Sync;
type ViewFn = dyn Fn(&Value) -> Result<AnyView, ApiError> + Send + Sync;

// === impl ApiResource ===

impl<T> Clone for ApiResource<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for ApiResource<T> {}

impl<T: DeserializeOwned + 'static> ApiResource<T> {
    pub(crate) async fn get(self) -> Result<T, ApiError> {
        convert(&*data(self.resource).await?)
    }

    /// Returns the key and the data of the last load, for a view that does not wait for it. It is
    /// None on the server.
    pub(crate) fn latest(self) -> Signal<Option<(String, Result<T, ApiError>)>>
    where
        T: Send + Sync,
    {
        let latest = RwSignal::new(None);
        Effect::new(move || {
            if let Some(Loaded { key, data, .. }) = self.resource.get() {
                latest.set(Some((key, data.and_then(|data| convert(&data)))));
            }
        });
        latest.into()
    }

    /// Returns the same data as another type, which can leave out what a view does not need.
    pub(crate) fn read_as<U>(self) -> ApiResource<U> {
        ApiResource {
            resource: self.resource,
            _data: PhantomData,
        }
    }

    /// Also loads the data periodically while the page is visible.
    pub(crate) fn reload_every(self, interval: Duration) -> Self {
        self.reload_while(interval, || true)
    }

    pub(crate) fn reload_while(self, interval: Duration, is_wanted: impl Fn() -> bool + Copy + 'static) -> Self {
        Effect::new(move || {
            let reload = move || {
                if !document().hidden() && is_wanted() {
                    self.resource.refetch();
                }
            };
            let interval = set_interval_with_handle(reload, interval);
            on_cleanup(move || {
                if let Ok(interval) = interval {
                    interval.clear();
                }
            });
        });
        self
    }

    /// Renders the data, or an error that says what is missing, such as `the incidents`.
    pub(crate) fn view_or_error(
        self,
        what: &'static str,
        view: impl Fn(T) -> AnyView + Send + Sync + 'static,
    ) -> AnyView {
        data_view(
            self.resource,
            Some(what),
            Arc::new(move |data| convert(data).map(&view)),
        )
    }

    /// Renders the data, or nothing while it is missing.
    pub(crate) fn view_or_empty(self, view: impl Fn(T) -> AnyView + Send + Sync + 'static) -> AnyView {
        data_view(self.resource, None, Arc::new(move |data| convert(data).map(&view)))
    }
}

// These functions are not generic, so that their code exists only once in the bundle.

fn data(resource: Resource<Loaded>) -> BoxFuture<Result<Arc<Value>, ApiError>> {
    Box::pin(async move {
        // A new URL can remove a view, and in the same moment ask that view to render again.
        if cfg!(not(feature = "ssr")) && resource.is_disposed() {
            std::future::pending::<()>().await;
        }
        resource.await.data
    })
}

fn data_view(resource: Resource<Loaded>, what: Option<&'static str>, view: Arc<ViewFn>) -> AnyView {
    let fallback: fn() -> AnyView = if what.is_some() { loading } else { nothing };
    let render = move || -> BoxFuture<AnyView> {
        let view = view.clone();
        Box::pin(async move {
            match (data(resource).await.and_then(|data| view(&data)), what) {
                (Ok(view), _) => view,
                (Err(error), Some(what)) => view! { <ErrorNotice what=what error=error /> },
                (Err(_), None) => ().into_any(),
            }
        })
    };
    render_transition(fallback, Arc::new(render))
}

fn nothing() -> AnyView {
    ().into_any()
}

fn loading() -> AnyView {
    view! {
        <p class="loading" aria-busy="true">
            {tr("Loading")}
        </p>
    }
}

/// Loads the data at an API path.
pub(crate) fn use_api<T: DeserializeOwned>(path: impl Fn() -> String + Send + Sync + 'static) -> ApiResource<T> {
    ApiResource {
        resource: load(Box::new(path), Arc::new(fetch_path)),
        _data: PhantomData,
    }
}

fn fetch_path(api: Api, path: String, now: i64) -> BoxFuture<Result<Value, ApiError>> {
    Box::pin(async move { api.get_value(&resolve_range(&path, now)).await })
}

/// Loads the `spec` of the object or report at an API path.
pub(crate) fn use_spec<T: DeserializeOwned>(path: impl Fn() -> String + Send + Sync + 'static) -> ApiResource<T> {
    ApiResource {
        resource: load(Box::new(path), Arc::new(fetch_spec)),
        _data: PhantomData,
    }
}

/// Like [`use_spec`], but loads only when the path changes. For a draft that the user edits.
pub(crate) fn use_spec_once<T: DeserializeOwned>(path: impl Fn() -> String + Send + Sync + 'static) -> ApiResource<T> {
    let (api, clock) = (Api::current(), Clock::current());
    let resource = Resource::new(path, move |key: String| {
        let data = fetch_spec(api.fork(false), key.clone(), clock.now_untracked());
        async move {
            let (paths, data) = (Vec::new(), data.await.map(Arc::new));
            Loaded { key, paths, data }
        }
    });
    ApiResource {
        resource,
        _data: PhantomData,
    }
}

fn fetch_spec(api: Api, path: String, now: i64) -> BoxFuture<Result<Value, ApiError>> {
    Box::pin(async move { api.spec(&resolve_range(&path, now)).await })
}

/// Loads the number of items in a list. The path should ask for a page of one item.
pub(crate) fn use_count(path: impl Fn() -> String + Send + Sync + 'static) -> ApiResource<u64> {
    use_api_with(path, fetch_count)
}

async fn fetch_count(api: Api, path: String, now: i64) -> Result<u64, ApiError> {
    api.count(&resolve_range(&path, now)).await
}

/// Loads data with any number of requests. `fetch` gets the key and the current time in Unix
/// seconds.
pub(crate) fn use_api_with<T: Serialize, Fut>(
    key: impl Fn() -> String + Send + Sync + 'static,
    fetch: impl Fn(Api, String, i64) -> Fut + Send + Sync + 'static,
) -> ApiResource<T>
where
    Fut: Future<Output = Result<T, ApiError>> + Send + 'static,
{
    let fetch = move |api: Api, key: String, now: i64| -> BoxFuture<Result<Value, ApiError>> {
        let data = fetch(api, key, now);
        Box::pin(async move { data.await.map(|data| json!(data)) })
    };
    ApiResource {
        resource: load(Box::new(key), Arc::new(fetch)),
        _data: PhantomData,
    }
}

fn load(key: Box<dyn Fn() -> String + Send + Sync>, fetch: Arc<LoadFn>) -> Resource<Loaded> {
    let api = Api::current();
    let clock = Clock::current();
    let refresh = expect_context::<Refresh>();
    let live = expect_context::<Live>();
    // Status of the last request, if it failed and can succeed later.
    let failed_status = RwSignal::new(None::<u16>);
    let is_reload = StoredValue::new(false);
    let last_success = StoredValue::new(None::<Loaded>);
    let resource = Resource::new(
        move || (refresh.triggered.get(), key()),
        move |(_, key)| {
            let now = clock.now_untracked();
            let api = api.fork(is_reload.try_update_value(mem::take).unwrap_or_default());
            let data = fetch(api.clone(), key.clone(), now);
            async move {
                let data = data.await.map(Arc::new);
                let temporary_error = data.as_ref().err().filter(|error| error.is_temporary());
                let status = temporary_error.map(|error| error.status);
                // The page keeps its content until the session is renewed.
                let keeps_previous = status.is_some() || data.as_ref().is_err_and(|error| error.status == 401);
                let loaded = Loaded {
                    key,
                    paths: api.requested_paths(),
                    data,
                };
                // The signals no longer exist if the user has left the page.
                failed_status.try_set(status);
                if !keeps_previous {
                    refresh.updated_at.try_set(now);
                }
                let previous = last_success.try_get_value().flatten();
                previous
                    .filter(|previous| keeps_previous && previous.key == loaded.key)
                    .unwrap_or(loaded)
            }
        },
    );
    let reload = move || {
        is_reload.set_value(true);
        resource.refetch();
    };
    Effect::new(move || {
        let loaded = resource.get().filter(|loaded| loaded.data.is_ok());
        last_success.set_value(loaded);
    });
    Effect::new(move || {
        let changed = live.changes();
        let is_stale = resource.with_untracked(|loaded| {
            let paths = loaded.iter().flat_map(|loaded| &loaded.paths);
            paths
                .into_iter()
                .any(|path| changed.iter().any(|change| change.affects(path)))
        });
        if is_stale {
            reload();
        }
    });
    Effect::new(move || {
        let Some(status) = failed_status.get() else {
            return;
        };
        refresh.failures.update(|count| *count += 1);
        let delay = match (status, live.connection()) {
            (0, Connection::Open) => LOST_REQUEST_RETRY_DELAY,
            _ => RETRY_DELAY,
        };
        let retry = set_timeout_with_handle(reload, delay);
        on_cleanup(move || {
            refresh.failures.update(|count| *count -= 1);
            if let Ok(retry) = retry {
                retry.clear();
            }
        });
    });
    resource
}

/// Renders the result of `view`. While data is loading, the previous result stays on the page.
///
/// `view` must read signals after its last `.await`. Leptos subscribes to them only when the future
/// ends, so a change during an await starts no new render.
pub(crate) fn transition<Fut>(view: impl Fn() -> Fut + Send + Sync + 'static) -> AnyView
where
    Fut: Future<Output = AnyView> + Send + 'static,
{
    // Boxed, so that the code of the component exists only once in the bundle.
    render_transition(loading, Arc::new(move || -> BoxFuture<AnyView> { Box::pin(view()) }))
}

/// Like [`transition`], but shows nothing during the first load.
pub(crate) fn quiet_transition<Fut>(view: impl Fn() -> Fut + Send + Sync + 'static) -> AnyView
where
    Fut: Future<Output = AnyView> + Send + 'static,
{
    render_transition(nothing, Arc::new(move || -> BoxFuture<AnyView> { Box::pin(view()) }))
}

/// Leptos would dispose of the signals of a result when the next render starts, while that result
/// is still on the page. So each result has an owner of its own, which ends when it is replaced.
#[cfg(not(feature = "ssr"))]
fn render_transition(fallback: fn() -> AnyView, view: Arc<RenderFn>) -> AnyView {
    let results = move || {
        let parent = Owner::current().unwrap_or_default();
        move || {
            let (owner, view) = (parent.child(), view.clone());
            Suspend::new(async move {
                let result = owner.with(|| ScopedFuture::new(view())).await;
                OwnedView::new_with_owner(result, owner)
            })
        }
    };
    let transition = view! { <Transition fallback=fallback>{results()}</Transition> };
    crate::base::hydration::hydration_section(transition)
}

/// Renders the same HTML as `Transition`. That component would build the view three times, to find
/// the resources that it reads, but `view` awaits them itself.
#[cfg(feature = "ssr")]
fn render_transition(_fallback: fn() -> AnyView, view: Arc<RenderFn>) -> AnyView {
    // The browser finds the data of a resource by its number, and `Transition` takes one too.
    if let Some(page) = Owner::current_shared_context() {
        page.next_id();
    }
    Owner::new().with(|| OwnedView::new(Suspend::new(async move { OwnedView::new(view().await) })).into_any())
}
