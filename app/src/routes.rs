//! The root component and its routes.

use crate::{
    Session, Theme,
    base::{hydration::with_cleanup, page::PageContext},
    components::{
        data::{live::Live, refresh::Refresh},
        frame::Frame,
        text::time::Clock,
    },
    pages::{
        analytics::analytics,
        approval::Approval,
        cause::cause,
        changes::changes,
        clusters::clusters,
        code_fix::{follow_up_code_fix, incident_code_fix},
        declare::declare,
        drills::drills,
        fix::fix,
        incident::{incident, incident_logs},
        investigations::investigations,
        list::ListPage,
        node::node,
        not_found::NotFound,
        object::ObjectPage,
        overview::Overview,
        reports::reports,
        search::search,
        settings::{settings, share_installation},
        sign_in::SignIn,
        silences::{new_silence, silences},
        tracker::{follow_up_issue, incident_issue},
        unavailable::Unavailable,
        workloads::{workload, workloads},
    },
    view,
};
use leptos::prelude::*;
use leptos_meta::{Title, provide_meta_context};
use leptos_router::{
    components::{FlatRoutes, Route, Router},
    path,
};

/// The dashboard.
#[component]
pub fn App() -> impl IntoView {
    provide_meta_context();
    let page = SharedValue::new(expect_context::<PageContext>).into_inner();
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
    share_installation(page.session.is_ok());
    provide_context(page);
    #[cfg(not(feature = "ssr"))]
    crate::base::session::adopt_upstream_key(session);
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

/// A page stays mounted while its parameters or its query change, so it must track them.
fn pages() -> AnyView {
    #[cfg(feature = "ssr")]
    if let Some(editor) = use_context::<crate::Editor>() {
        return editor.view();
    }
    view! {
        <FlatRoutes fallback=NotFound>
            <Route path=path!("/") view=Overview />
            <Route path=path!("/approvals/:namespace/:name") view=Approval />
            <Route path=path!("/remediations/:namespace/:name") view=fix />
            <Route path=path!("/incidents/:namespace/:name") view=incident />
            <Route path=path!("/incidents/:namespace/:name/investigations") view=investigations />
            <Route path=path!("/incidents/:namespace/:name/cause") view=cause />
            <Route path=path!("/incidents/:namespace/:name/logs") view=incident_logs />
            <Route path=path!("/incidents/:namespace/:name/issue") view=incident_issue />
            <Route path=path!("/postmortems/:namespace/:name/issue") view=follow_up_issue />
            <Route path=path!("/incidents/:namespace/:name/code-fix") view=incident_code_fix />
            <Route path=path!("/postmortems/:namespace/:name/code-fix") view=follow_up_code_fix />
            <Route path=path!("/analytics") view=analytics />
            <Route path=path!("/analytics/reports") view=reports />
            <Route path=path!("/changes") view=changes />
            <Route path=path!("/clusters") view=clusters />
            <Route path=path!("/declare") view=declare />
            <Route path=path!("/silences") view=silences />
            <Route path=path!("/silences/new") view=new_silence />
            <Route path=path!("/drills") view=drills />
            <Route path=path!("/nodes/:name") view=node />
            <Route path=path!("/search") view=search />
            <Route path=path!("/settings") view=settings />
            <Route path=path!("/workloads") view=workloads />
            <Route path=path!("/workloads/:namespace/:name") view=workload />
            <Route path=path!("/:list") view=ListPage />
            <Route path=path!("/:list/:namespace/:name") view=ObjectPage />
        </FlatRoutes>
    }
}
