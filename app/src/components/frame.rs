//! The frame around every page: navigation and top bar.

use crate::{
    Language, Theme,
    components::{
        form::{FormState, escape_html, focus},
        format::format_count,
        icon::Icon,
        link::{href, use_query},
        refresh::Refresh,
        resource::{ApiResource, transition_with, use_count},
        search::Search,
        time::{Clock, DateTime, ZoneSwitch},
    },
    live::{Connection, Live},
    shell::PageContext,
    tr, tr_format, view,
};
use leptos::{ev, prelude::*};
use leptos_meta::Title;
use leptos_router::hooks::use_location;
use opsdeck_api::{
    Query, Role,
    approval::APPROVALS,
    audit::AUDIT_EVENTS,
    cluster::CLUSTERS,
    incident::{INCIDENTS, active},
    insight::INSIGHTS,
    instance::INSTANCES,
    kinds::KindInfo,
    postmortem::POSTMORTEMS,
    remediation::REMEDIATIONS,
    runbook::RUNBOOKS,
    slo::SLOS,
    whoami::WhoAmI,
};
use wasm_bindgen::JsCast as _;
use web_sys::Node;

#[component]
pub(crate) fn Frame(user: WhoAmI, children: Children) -> impl IntoView {
    FormState::provide();
    #[cfg(not(feature = "ssr"))]
    crate::live::connect(&user);
    close_menus_automatically();
    focus_new_pages();
    let has_no_keys = user.via == "dev";
    let is_preview = user.server.source == "preview";
    // Not an `RwSignal`: Leptos may not find one when it formats the title on the server.
    let pending_approvals = ArcRwSignal::new(0);
    mark_tab_icon(pending_approvals.clone());
    let title_count = pending_approvals.clone();
    let formatter = move |title: String| tab_title(&title, title_count.get());
    view! {
        <Title formatter=formatter />
        // `external` keeps the router from handling the link, which would not move the focus.
        <a class="skip" href="#main" rel="external">
            {tr("Skip to content")}
        </a>
        <div class="frame">
            <section class="rail" aria-label="Opsdeck">
                <a class="brand" href=href("/")>
                    {Icon::Logo.view()}
                    "Opsdeck"
                </a>
                <nav aria-label=tr("Pages")>{nav_items(pending_approvals)}</nav>
                <div class="foot">
                    {is_preview.then(|| view! { <p class="tag">{tr("Sample data")}</p> })}
                    <p class="faint">{source_label(&user)}</p>
                    <p class="faint">{format!("Opsdeck {}", user.server.version)}</p>
                </div>
            </section>
            <div class="body">
                <header class="bar">
                    <a class="brand phone" href=href("/") aria-label=tr("Opsdeck, overview")>
                        {Icon::Logo.view()}
                        "Opsdeck"
                    </a>
                    <Search id="search" />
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
                <main id="main" tabindex="-1">
                    {children()}
                </main>
            </div>
        </div>
    }
}

/// Formats the title of the tab: `(2) Incidents · Opsdeck`. The number tells people who look at
/// another tab that approvals are pending.
fn tab_title(title: &str, pending_approvals: u64) -> String {
    // Leptos does not escape the title on the server.
    let title = if cfg!(feature = "ssr") {
        escape_html(title)
    } else {
        title.to_owned()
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

/// Renders the links to all pages. The most important ones show counts. Updates the number of
/// pending approvals.
fn nav_items(pending_approvals: ArcRwSignal<u64>) -> AnyView {
    let count_path = |query: Query, path: &str| query.with("pageSize", "1").on(path);
    let open_incidents = use_count(move || count_path(active(), INCIDENTS.list));
    let pending = use_count(move || count_path(Query::parse("state=Pending&expired=false"), APPROVALS.list));
    let ready = use_count(move || count_path(Query::parse("ready=true"), INSTANCES.list));
    let instances = use_count(move || count_path(Query::default(), INSTANCES.list));
    let open_incidents = open_incidents.view_or_empty(|count| count_badge(count, tr("unresolved"), ""));
    let pending = pending.view_or_empty(move |count| {
        pending_approvals.set(count);
        count_badge(count, tr("pending"), "needs")
    });
    let kind_item = |kind: &KindInfo, icon, count| nav_item(kind.page, icon, tr(kind.label), count);
    view! {
        <ul class="now">
            {nav_item("/", Icon::Home, tr("Overview"), ().into_any())}
            {kind_item(&INCIDENTS, Icon::Alert, open_incidents)}
            {kind_item(&APPROVALS, Icon::Stamp, pending)}
            {kind_item(&INSTANCES, Icon::Server, ready_count(ready, instances))}
        </ul>
        <div class="groups">{nav_groups()}</div>
        // Phones have no room for the groups.
        <details class="menu others" name="pages">
            <summary>
                {Icon::Dots.view()}
                <span>{tr("More")}</span>
            </summary>
            <div class="fold">{nav_groups()}</div>
        </details>
    }
}

fn nav_groups() -> AnyView {
    let link = |kind: &KindInfo, icon| (kind.page, icon, tr(kind.label));
    let groups = [
        (
            tr("Understand"),
            vec![
                link(&INSIGHTS, Icon::Spark),
                link(&REMEDIATIONS, Icon::Tool),
                link(&RUNBOOKS, Icon::Book),
                link(&POSTMORTEMS, Icon::Page),
                ("/analytics", Icon::Chart, tr("Analytics")),
            ],
        ),
        (
            tr("Govern"),
            vec![
                link(&SLOS, Icon::Target),
                ("/policies", Icon::Shield, tr("Policies")),
                link(&CLUSTERS, Icon::Cubes),
                link(&AUDIT_EVENTS, Icon::List),
            ],
        ),
    ];
    let groups = groups.into_iter().map(|(name, links)| {
        let links = links
            .into_iter()
            .map(|(path, icon, label)| nav_item(path, icon, label, ().into_any()));
        view! {
            <p class="group">{name}</p>
            <ul>{links.collect_view()}</ul>
        }
    });
    groups.collect_view().into_any()
}

fn nav_item(path: &'static str, icon: Icon, label: &'static str, count: AnyView) -> AnyView {
    let pathname = use_location().pathname;
    let target = href(path);
    let is_current = {
        let target = target.clone();
        move || {
            pathname.with(|current| match current.strip_prefix(target.trim_end_matches('/')) {
                Some(rest) if path == "/" => matches!(rest, "" | "/"),
                Some(rest) => rest.is_empty() || rest.starts_with('/'),
                None => false,
            })
        }
    };
    view! {
        <li>
            <a href=target aria-current=move || is_current().then_some("page")>
                {icon.view()}
                <span>{label}</span>
                {count}
            </a>
        </li>
    }
}

/// Renders a count, or nothing if it is zero. `label` is for screen readers.
fn count_badge(count: u64, label: &'static str, class: &'static str) -> AnyView {
    match count {
        0 => ().into_any(),
        count => view! {
            <span class=format!("count {class}")>
                {format_count(count)} <span class="vh">" " {label}</span>
            </span>
        },
    }
}

fn ready_count(ready: ApiResource<u64>, instances: ApiResource<u64>) -> AnyView {
    transition_with(
        || ().into_any(),
        move || async move {
            let (Ok(ready), Ok(all)) = (ready.get().await, instances.get().await) else {
                return ().into_any();
            };
            view! {
                <span class="count">
                    {format!("{}/{}", format_count(ready), format_count(all))} <span class="vh">{tr(" ready")}</span>
                </span>
            }
        },
    )
}

/// Warns that the server cannot reach the cluster.
#[component]
fn ClusterNotice() -> impl IntoView {
    let live = expect_context::<Live>();
    move || {
        live.data_as_of().map(|at| {
            view! {
                <p class="notice needs" role="status">
                    {tr("The cluster is not reachable. The data is from ")} <DateTime at=at /> {tr(". Changes are not possible.")}
                </p>
            }
        })
    }
}

/// Shows whether the page is up to date, and a link to reload it.
#[component]
fn LiveStatus() -> impl IntoView {
    let refresh = expect_context::<Refresh>();
    let live = expect_context::<Live>();
    let clock = Clock::current();
    let status = move || match live.connection() {
        _ if refresh.has_failed() => (
            "stale",
            tr_format!("Reload failed, data from {}", clock.time_of_day(refresh.updated_at())),
        ),
        Connection::Lost(since) => ("stale", tr_format!("Not live since {}", clock.time_of_day(since))),
        Connection::Open => ("live", tr("Live").to_owned()),
        Connection::Closed => (
            "faint",
            tr_format!("Data from {}", clock.time_of_day(refresh.updated_at())),
        ),
    };
    let new_version = move || {
        live.has_new_version().then(|| {
            view! {
                <a class="go" href="" rel="external">
                    {tr("New version: reload")}
                </a>
            }
        })
    };
    view! {
        <p class="fresh">
            {new_version} <span class=move || status().0 role="status">
                {move || status().1}
            </span>
            <a
                href=""
                rel="external"
                aria-label=tr("Reload")
                on:click=move |event| {
                    event.prevent_default();
                    refresh.trigger();
                }
            >
                {Icon::Spin.view()}
                <span>{tr("Reload")}</span>
            </a>
        </p>
    }
}

/// Menu with the user, the theme and the sign-out button.
#[component]
fn AccountMenu(user: WhoAmI) -> impl IntoView {
    let sign_out = href("/session/end");
    let permissions = match user.role.parse::<Role>() {
        Ok(Role::Viewer) => tr("Can read everything."),
        Ok(Role::Operator) => tr("Can read everything, handle incidents and decide on approvals."),
        Ok(Role::Admin) => tr("Can do everything."),
        Err(_) => tr("This role is unknown and has no permissions."),
    };
    let has_session = user.via == "session";
    let forms = expect_context::<FormState>();
    view! {
        <details class="menu who" name="account">
            <summary aria-label=tr_format!("{}, {}: account and theme", user.identity, user.role)>
                {Icon::Person.view()}
                <b>{user.identity.clone()}</b>
                <span class="faint">{user.role.clone()}</span>
            </summary>
            <div class="fold">
                <p>
                    <b>{user.identity}</b>
                    " "
                    <span class="tag">{user.role}</span>
                </p>
                <p class="dim">{permissions}</p>
                {user.expires_at.map(|at| view! { <p class="faint">{tr("Session expires at ")} <DateTime at=at /></p> })}
                <ThemeSwitch />
                <LanguageSwitch />
                <ZoneSwitch />
                // Defined in `app/js/notifications.js`.
                <notification-settings></notification-settings>
                <p class="faint scripted">{tr("Press ")} <kbd>"?"</kbd> {tr(" for the keyboard shortcuts.")}</p>
                // `external`, because the router does not know these pages.
                <p>
                    <a class="go" href=href("/wallboard") rel="external">{tr("Wallboard")}</a>
                    " · "
                    <a class="go" href=href("/docs/api") rel="external">{tr("REST API")}</a>
                </p>
                {has_session
                    .then(|| {
                        view! {
                            <form method="post" action=sign_out on:submit=move |_| forms.clear_drafts()>
                                <button class="btn" type="submit">
                                    {tr("Sign out")}
                                </button>
                            </form>
                        }
                    })}
            </div>
        </details>
    }
}

/// Links that select the theme. Without JavaScript, the server stores the choice.
#[component]
pub(crate) fn ThemeSwitch() -> impl IntoView {
    let selected = expect_context::<RwSignal<Theme>>();
    let location = use_location();
    let query = use_query();
    let link = move |theme: Theme, label: &'static str| {
        let base = expect_context::<PageContext>().base;
        view! {
            <a
                href=move || query.get().with("theme", theme.as_str()).on(&location.pathname.get())
                rel="external"
                aria-current=move || (selected.get() == theme).then_some("true")
                on:click=move |event| {
                    event.prevent_default();
                    selected.set(theme);
                    theme.apply(&base);
                }
            >
                {label}
            </a>
        }
    };
    view! {
        <div class="switch" role="group" aria-label=tr("Theme")>
            {link(Theme::System, tr("System"))} {link(Theme::Light, tr("Light"))} {link(Theme::Dark, tr("Dark"))}
        </div>
    }
}

/// Links that load the page in another language. The server stores the choice.
#[component]
pub(crate) fn LanguageSwitch() -> impl IntoView {
    let pathname = use_location().pathname;
    let query = use_query();
    let link = move |language: Language| {
        view! {
            <a
                href=move || query.get().with("lang", language.tag()).on(&pathname.get())
                rel="external"
                lang=language.tag()
                aria-current=(language == Language::current()).then_some("true")
            >
                {language.native_name()}
            </a>
        }
    };
    view! {
        <div class="switch" role="group" aria-label=tr("Language")>
            {Language::ALL.map(link).collect_view()}
        </div>
    }
}

/// Returns the name of the cluster or store that the data comes from.
pub(crate) fn source_label(user: &WhoAmI) -> String {
    match (user.server.source.as_str(), user.server.context.as_deref()) {
        ("kubernetes", Some(context)) => format!("Cluster {context}"),
        ("kubernetes", None) => "Kubernetes".into(),
        ("embedded", _) => tr("Embedded store").into(),
        ("preview", _) => tr("Preview").into(),
        (other, _) => other.into(),
    }
}

/// Moves the focus to the content after navigation, so that screen readers start there.
fn focus_new_pages() {
    let pathname = use_location().pathname;
    Effect::new(move |previous: Option<String>| {
        let path = pathname.get();
        if previous.is_some_and(|previous| previous != path) {
            close_menus(None);
            focus(document().get_element_by_id("main"));
        }
        path
    });
}

/// Closes open menus on Escape and on clicks outside.
fn close_menus_automatically() {
    Effect::new(|| {
        let click = window_event_listener(ev::click, |event| {
            let target = event.target().and_then(|target| target.dyn_into().ok());
            close_menus(target.as_ref());
        });
        let keydown = window_event_listener(ev::keydown, |event| {
            if event.key() == "Escape" {
                close_menus(None);
            }
        });
        on_cleanup(move || {
            click.remove();
            keydown.remove();
        });
    });
}

/// Closes all menus except the one that contains `clicked`.
fn close_menus(clicked: Option<&Node>) {
    let menus = document().get_elements_by_class_name("menu");
    for menu in (0..menus.length()).filter_map(|index| menus.item(index)) {
        if !menu.has_attribute("open") || clicked.is_some_and(|clicked| menu.contains(Some(clicked))) {
            continue;
        }
        let has_focus = document()
            .active_element()
            .is_some_and(|focused| menu.contains(Some(&focused)));
        let _ = menu.remove_attribute("open");
        if has_focus {
            focus(menu.query_selector("summary").ok().flatten());
        }
    }
}
