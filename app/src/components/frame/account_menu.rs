//! The account menu, with the switches for theme and language.

use crate::{
    Language, Theme,
    base::{
        access::{limit, roles},
        page::PageContext,
    },
    components::text::{
        icon::Icon,
        link::{href, use_query},
        time::{DateTime, ZoneSwitch},
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_router::hooks::use_location;
use opsdeck_api::{Role, whoami::WhoAmI};

/// Menu with the user, the theme and the sign-out button.
#[component]
pub(crate) fn AccountMenu(user: WhoAmI) -> impl IntoView {
    let sign_out = href("/session/end");
    // The highest role applies everywhere, unless it is limited to namespaces.
    let role = user.grants.highest_role().filter(|role| *role >= Role::Viewer);
    let is_limited = role.is_some_and(|role| limit(role).is_some());
    let permissions = match role {
        _ if is_limited && limit(Role::Viewer).is_some() => tr("Other namespaces are not shown."),
        _ if is_limited => tr("Can read everything. Other rights depend on the namespace."),
        Some(Role::Viewer) => tr("Can read everything except source code."),
        Some(Role::Commenter) => tr("Can read everything except source code, and comment on incidents."),
        Some(Role::Agent) => tr("Can read everything, and propose fixes through the API."),
        Some(Role::Operator) => tr("Can read everything, handle incidents and decide on approvals."),
        Some(Role::Admin) => tr("Can do everything."),
        // A key for alerts cannot open pages.
        Some(Role::Alerts) | None => tr("This role is unknown and has no permissions."),
    };
    let session_end = match user.person {
        Some(_) => tr("Access is checked again at "),
        None => tr("Session expires at "),
    };
    let has_session = user.via == "session";
    view! {
        <details class="menu who" name="account">
            <summary>
                {Icon::Person.view()}
                <b>{user.identity.clone()}</b>
                <span class="faint">{user.role.clone()}</span>
                <span class="vh">{tr("account and theme")}</span>
            </summary>
            <div class="fold">
                <p>
                    <b>{user.identity}</b>
                    " "
                    {(!is_limited).then(|| view! { <span class="tag">{user.role}</span> })}
                </p>
                {is_limited.then(|| roles(&user.grants))}
                <p class="dim">{permissions}</p>
                {user.expires_at.map(|at| view! { <p class="faint">{session_end} <DateTime at=at /></p> })}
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
                            <form method="post" action=sign_out>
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
