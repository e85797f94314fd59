//! The frame around every page: navigation and top bar.

mod account_menu;
mod live_status;
mod navigation;

pub(crate) use self::account_menu::{LanguageSwitch, ThemeSwitch};
pub(crate) use self::navigation::other_pages;

use self::{
    account_menu::AccountMenu,
    live_status::{ClusterNotice, LiveStatus},
    navigation::{clusters_only, nav_items},
};
use crate::{
    components::{
        details::cluster_name::{cluster_badge, cluster_name, lists_contexts},
        form::{FormState, escape_html, focus},
        installation::diagnosis::subject,
        lists::search::{SEARCH_PAGE, Search},
        text::{
            icon::Icon,
            link::{href, use_query},
        },
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use leptos_router::hooks::use_location;
use opsdeck_api::whoami::WhoAmI;

#[component]
pub(crate) fn Frame(user: WhoAmI, children: Children) -> impl IntoView {
    FormState::provide();
    #[cfg(not(feature = "ssr"))]
    crate::components::data::live::connect(&user);
    focus_new_pages();
    let page = use_query().get_untracked().on(&use_location().pathname.get_untracked());
    // Two people can have the same name, and a key keeps its name when it is replaced.
    let owner = if user.person.is_some() {
        &user.key_id
    } else {
        &user.identity
    }
    .clone();
    let saved = expect_context::<crate::PageContext>().submission;
    let saved = saved.filter(|it| it.error.is_none()).map(|it| it.path);
    let has_pages = !lists_contexts(&user.server.source);
    let has_no_keys = user.via == "dev";
    // Not an `RwSignal`: Leptos may not find one when it formats the title on the server.
    let pending_approvals = ArcRwSignal::new(0);
    mark_tab_icon(pending_approvals.clone());
    let title_count = pending_approvals.clone();
    let cluster = cluster_name(&user.server).map(str::to_owned);
    let formatter = move |title: String| tab_title(&title, cluster.as_deref(), title_count.get());
    view! {
        <Title formatter=formatter />
        // `external` keeps the router from handling the link, which would not move the focus.
        <a class="skip" href="#main" rel="external">
            {tr("Skip to content")}
        </a>
        <a class="skip to-decision" href="#decision" rel="external">{tr("Skip to the decision")}</a>
        <div class="frame">
            <section class="rail" aria-label="Opsdeck">
                <a class="brand" href=href("/")>
                    {Icon::Logo.view()}
                    "Opsdeck"
                </a>
                <nav aria-label=tr("Pages")>{if has_pages { nav_items(pending_approvals, &user.server.kinds_in_use) } else { clusters_only() }}</nav>
                <div class="foot">
                    <p class="faint">{source_label(&user)}</p>
                    <p class="faint">{format!("Opsdeck {}", user.server.version)}</p>
                </div>
            </section>
            <div class="body">
                <header class="bar">
                    <a class="brand phone" href=href("/") aria-label=tr("Opsdeck, overview")>
                        {Icon::Logo.view()}
                        <span>"Opsdeck"</span>
                    </a>
                    {cluster_badge()}
                    {has_pages.then(|| view! {
                        <Search id="search" />
                        <a class="search-link" href=href(SEARCH_PAGE) aria-label=tr("Search")>{Icon::Lens.view()}</a>
                    })}
                    <LiveStatus />
                    <AccountMenu user=user />
                </header>
                <ClusterNotice />
                {has_no_keys.then(|| {
                    view! {
                        <p class="notice needs" role="status">
                            {tr("No API keys are configured, so everyone who can reach this page is an admin. Configure keys before you expose it.")}
                        </p>
                    }
                })}
                <main id="main" tabindex="-1" data-page=page data-user=owner data-saved=saved>
                    {children()}
                </main>
            </div>
        </div>
    }
}

/// Formats the title of the tab: `(2) production · Incidents · Opsdeck`. The number of pending
/// approvals and the cluster come first, because a narrow tab shows only the start.
fn tab_title(title: &str, cluster: Option<&str>, pending_approvals: u64) -> String {
    let title = cluster.map_or_else(|| title.to_owned(), |cluster| format!("{cluster} · {title}"));
    // Leptos does not escape the title on the server.
    let title = if cfg!(feature = "ssr") {
        escape_html(&title)
    } else {
        title
    };
    match pending_approvals {
        0 => format!("{title} · Opsdeck"),
        count => format!("({count}) {title} · Opsdeck"),
    }
}

/// Shows a dot in the icon of the tab while approvals are pending.
fn mark_tab_icon(pending_approvals: ArcRwSignal<u64>) {
    let icons = ["/favicon.svg", "/favicon-pending.svg"].map(href);
    Effect::new(move || {
        let icon = &icons[usize::from(pending_approvals.get() > 0)];
        if let Ok(Some(link)) = document().query_selector("link[rel=icon]") {
            let _ = link.set_attribute("href", icon);
        }
    });
}

/// Returns the name of the cluster or recording that the data comes from.
pub(crate) fn source_label(user: &WhoAmI) -> String {
    let server = &user.server;
    if lists_contexts(&server.source) {
        return "opsdeck diagnose".into();
    }
    subject(server.origin, server.recording.as_deref().or(cluster_name(server)))
}

/// Moves the focus to the content after navigation, so that screen readers start there.
fn focus_new_pages() {
    let pathname = use_location().pathname;
    Effect::new(move |previous: Option<String>| {
        let path = pathname.get();
        if previous.is_some_and(|previous| previous != path) {
            focus(document().get_element_by_id("main"));
        }
        path
    });
}
