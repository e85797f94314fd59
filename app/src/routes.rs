//! The root component and its routes.

use crate::{
    Session, Theme,
    codec::PageCodec,
    components::{frame::Frame, refresh::Refresh, time::Clock},
    hydration::with_cleanup,
    live::Live,
    pages::{
        approval::Approval, approvals::Approvals, incident::Incident, list::ListPage, not_found::NotFound,
        object::ObjectPage, overview::Overview, sign_in::SignIn, unavailable::Unavailable,
    },
    shell::PageContext,
    view,
};
use leptos::prelude::*;
use leptos_meta::{Title, provide_meta_context};
use leptos_router::{
    SsrMode,
    components::{FlatRoutes, Route, Router},
    path,
};

/// The dashboard.
#[component]
pub fn App() -> impl IntoView {
    provide_meta_context();
    let page = SharedValue::<_, PageCodec>::new_with_encoding(expect_context::<PageContext>).into_inner();
    let base = page.base.clone();
    let session: RwSignal<Session> = RwSignal::new(page.session.clone());
    let theme: RwSignal<Theme> = RwSignal::new(page.theme);
    let data_as_of = page
        .session
        .as_ref()
        .ok()
        .and_then(|user| user.server.data_as_of.clone());
    provide_context(session);
    provide_context(theme);
    Clock::provide(page.now);
    Refresh::provide(page.now);
    Live::provide(data_as_of);
    provide_context(page);
    #[cfg(not(feature = "ssr"))]
    crate::session::adopt_upstream_key(session);
    view! {
        <Title formatter=|title| format!("{title} · Opsdeck") text="Console" />
        <Router base=base>
            {move || match session.get() {
                Ok(user) => with_cleanup(|| view! { <Frame user=user>{pages()}</Frame> }),
                Err(error) if error.status == 401 => view! { <SignIn /> },
                Err(error) => view! { <Unavailable error=error /> },
            }}
        </Router>
    }
}

fn pages() -> AnyView {
    #[cfg(feature = "ssr")]
    if let Some(page) = use_context::<crate::ServerPage>() {
        return page.view();
    }
    view! {
        <FlatRoutes fallback=NotFound>
            <Route path=path!("/") view=Overview ssr=SsrMode::Async />
            <Route path=path!("/approvals") view=Approvals ssr=SsrMode::Async />
            <Route path=path!("/approvals/:namespace/:name") view=Approval ssr=SsrMode::Async />
            <Route path=path!("/incidents/:namespace/:name") view=Incident ssr=SsrMode::Async />
            <Route path=path!("/:list") view=ListPage ssr=SsrMode::Async />
            <Route path=path!("/:list/:namespace/:name") view=ObjectPage ssr=SsrMode::Async />
        </FlatRoutes>
    }
}
