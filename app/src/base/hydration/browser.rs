//! Starts the hydration, with an executor that lets it finish first.

use any_spawner::{CustomExecutor, Executor, PinnedFuture, PinnedLocalFuture};
use gloo_timers::future::TimeoutFuture;
use js_sys::futures::spawn_local;
use leptos::{
    attr::any_attribute::AnyAttribute,
    mount::hydrate_from_async,
    prelude::*,
    tachys::{
        dom::body,
        html::attribute::Attribute,
        hydration::Cursor,
        view::{Position, PositionState, any_view::AnyViewState},
    },
};
use std::cell::RefCell;
use wasm_bindgen::JsValue;

thread_local! {
    /// Tasks that wait for the end of the hydration. `None` afterwards.
    static WAITING_TASKS: RefCell<Option<Vec<PinnedLocalFuture<()>>>> = const { RefCell::new(Some(Vec::new())) };
}

/// Starts tasks only after the hydration. Otherwise, an effect could change data, and the remaining
/// sections would no longer match the HTML of the server.
struct DeferredExecutor;

/// A view that yields to the browser before it is hydrated.
pub(super) struct HydrationSection(pub(super) AnyView);

pub(crate) fn start(app: fn() -> AnyView) -> js_sys::Promise {
    console_error_panic_hook::set_once();
    Executor::init_custom_executor(DeferredExecutor).expect("the page is hydrated only once");
    js_sys::futures::future_to_promise(async move {
        yield_to_browser().await;
        hydrate_from_async(body(), app).await.forget();
        yield_to_browser().await;
        WAITING_TASKS.take().into_iter().flatten().for_each(spawn_local);
        Ok(JsValue::UNDEFINED)
    })
}

async fn yield_to_browser() {
    // In hidden tabs, each timer can take a second.
    if !document().hidden() {
        TimeoutFuture::new(0).await;
    }
}

// === impl DeferredExecutor ===

impl CustomExecutor for DeferredExecutor {
    fn spawn(&self, task: PinnedFuture<()>) {
        self.spawn_local(task);
    }

    fn spawn_local(&self, task: PinnedLocalFuture<()>) {
        WAITING_TASKS.with_borrow_mut(|waiting| match waiting {
            Some(waiting) => waiting.push(task),
            None => spawn_local(task),
        });
    }

    fn poll_local(&self) {}
}

// === impl HydrationSection ===

// All methods except `hydrate_async` only delegate to the inner view.
impl RenderHtml for HydrationSection {
    type AsyncOutput = AnyView;
    type Owned = Self;

    const MIN_LENGTH: usize = 0;

    async fn hydrate_async(self, cursor: &Cursor, position: &PositionState) -> AnyViewState {
        yield_to_browser().await;
        self.hydrate::<true>(cursor, position)
    }

    fn hydrate<const FROM_SERVER: bool>(self, cursor: &Cursor, position: &PositionState) -> AnyViewState {
        self.0.hydrate::<FROM_SERVER>(cursor, position)
    }

    fn dry_resolve(&mut self) {
        self.0.dry_resolve();
    }

    async fn resolve(self) -> AnyView {
        self.0.resolve().await
    }

    fn to_html_with_buf(
        self,
        html: &mut String,
        position: &mut Position,
        escape: bool,
        mark_branches: bool,
        attributes: Vec<AnyAttribute>,
    ) {
        self.0
            .to_html_with_buf(html, position, escape, mark_branches, attributes);
    }

    fn into_owned(self) -> Self {
        self
    }
}

impl Render for HydrationSection {
    type State = AnyViewState;

    fn build(self) -> AnyViewState {
        self.0.build()
    }

    fn rebuild(self, state: &mut AnyViewState) {
        self.0.rebuild(state);
    }
}

impl AddAnyAttr for HydrationSection {
    type Output<A: Attribute> = <AnyView as AddAnyAttr>::Output<A>;

    fn add_any_attr<A: Attribute>(self, attribute: A) -> Self::Output<A> {
        self.0.add_any_attr(attribute)
    }
}
