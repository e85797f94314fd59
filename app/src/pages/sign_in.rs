//! The sign-in page. It replaces the requested page, and returns to it afterwards.

use crate::{
    base::{
        client::{Api, ApiError},
        page::{PageContext, set_status},
    },
    components::{
        form::unsent_texts,
        frame::{LanguageSwitch, ThemeSwitch},
        text::{format::capitalize, icon::Icon, link::href},
    },
    tr, tr_format, view,
};
use leptos::{ev::SubmitEvent, html::Input, prelude::*, task::spawn_local};
use leptos_meta::Title;
use leptos_router::hooks::use_location;
use opsdeck_api::Query;

#[component]
pub(crate) fn SignIn() -> impl IntoView {
    let PageContext {
        base,
        sign_in_error,
        sign_in_hint,
        provider,
        submission,
        ..
    } = expect_context();
    let location = use_location();
    let path = location.pathname.get_untracked();
    let is_home = path.trim_end_matches('/') == base;
    set_status(if is_home { 200 } else { 401 });
    let next = match location.search.get_untracked() {
        search if search.is_empty() => path.clone(),
        search => format!("{path}?{search}"),
    };
    let error = RwSignal::new(sign_in_error.map(|error| capitalize(tr(&error))));
    // Without JavaScript, the browser does not keep the text.
    let unsent = submission
        .filter(|submission| submission.error.as_ref().is_some_and(|error| error.status == 401))
        .and_then(|submission| unsent_texts(&submission));
    // Only the server renders the page after a failed sign-in with the provider.
    #[cfg(feature = "ssr")]
    let (failure, is_temporary) = {
        let failure = use_context::<super::provider_failure::ProviderFailure>();
        let is_temporary = failure == Some(super::provider_failure::ProviderFailure::Unavailable);
        let name = provider.as_deref().unwrap_or_default();
        (failure.map(|failure| failure.view(name)), is_temporary)
    };
    #[cfg(not(feature = "ssr"))]
    let (failure, is_temporary) = (None::<AnyView>, false);
    let is_unattended = is_temporary && path == format!("{base}/wallboard");
    let has_provider = provider.is_some();
    let resend = (has_provider && unsent.is_some())
        .then(|| tr("Or sign in with the provider, which opens a new tab, and reload this page to send it again."));
    let links = provider.map(|name| provider_links(&name, &next, resend.is_some(), failure.is_none()));
    let key = NodeRef::<Input>::new();
    let remember = NodeRef::<Input>::new();
    view! {
        <Title text=tr("Sign in") />
        <main id="main" class="alone">
            <p class="brand">{Icon::Logo.view()} "Opsdeck"</p>
            <h1>{tr("Sign in")}</h1>
            {(!is_home)
                .then(|| view! { <p class="dim destination">{tr("Sign in to open ")} <span class="mono">{path}</span></p> })}
            {unsent
                .map(|texts| {
                    view! {
                        <section class="unsent">
                            <h2>{tr("Not sent: the session has ended")}</h2>
                            <p class="dim">{tr("Copy your text before you sign in.")} " " {resend}</p>
                            {texts}
                        </section>
                    }
                })}
            {failure}
            {links}
            <form method="post" action=format!("{base}/session") on:submit=sign_in(key, remember, error)>
                <input type="hidden" name="next" value=next data-retry=is_unattended.then_some("") />
                // Password managers need a user name.
                <input type="text" name="username" value="opsdeck" autocomplete="username" hidden />
                <label for="key">{tr("API key")}</label>
                <input
                    node_ref=key
                    id="key"
                    name="key"
                    type="password"
                    required
                    autofocus=!has_provider
                    autocomplete="current-password"
                    autocapitalize="off"
                    spellcheck="false"
                    aria-describedby="key-help"
                    aria-invalid=move || error.with(Option::is_some).then_some("true")
                />
                <p id="key-help" class="faint">
                    {tr("Ask the administrator of Opsdeck for a key. The browser stores a session, not the key.")}
                </p>
                <p class="error" role="alert">
                    {move || error.get()}
                </p>
                <label class="check">
                    <input node_ref=remember type="checkbox" name="remember" value="true" />
                    {tr("Stay signed in for 30 days")}
                </label>
                <button class=if has_provider { "btn" } else { "btn go" } type="submit">{tr("Sign in")}</button>
            </form>
            {sign_in_hint.map(|hint| view! { <p class="notice">{hint}</p> })}
            <ThemeSwitch />
            <LanguageSwitch />
        </main>
    }
}

/// Renders links, because the content security policy limits the redirects after a form.
fn provider_links(name: &str, next: &str, opens_tab: bool, has_focus: bool) -> AnyView {
    let start = |query: Query| href(&query.with("next", next).on("/oidc/start"));
    let target = opens_tab.then_some("_blank");
    view! {
        <a class="btn go provider" href=start(Query::default()) rel="external" target=target autofocus=has_focus>
            {tr_format!("Sign in with {}", name)}
        </a>
        // After a sign-out, the provider still knows the previous person.
        <a class="go provider" href=start(Query::parse("prompt=login")) rel="external" target=target>
            {tr("Use another account")}
        </a>
        <p class="separator">{tr("or")}</p>
    }
}

/// Signs in without leaving the page, so that the form keeps its values if this fails.
fn sign_in(key: NodeRef<Input>, remember: NodeRef<Input>, error: RwSignal<Option<String>>) -> impl FnMut(SubmitEvent) {
    let api = Api::current();
    move |event| {
        let (Some(key), Some(remember)) = (key.get_untracked(), remember.get_untracked()) else {
            return;
        };
        event.prevent_default();
        let api = api.clone();
        spawn_local(async move {
            match api.sign_in(key.value().trim(), remember.checked()).await {
                Ok(()) => drop(window().location().reload()),
                Err(cause) => error.set(Some(error_message(&cause))),
            }
        });
    }
}

fn error_message(error: &ApiError) -> String {
    match error.status {
        // Only the error about an expired key has a time.
        401 if error.at.is_some() => tr("This API key has expired. Ask an admin for a new one.").into(),
        401 => tr("Unknown API key. Check that it is complete.").into(),
        // For example, the key may only send alerts.
        400 | 403 => capitalize(tr(&error.message)),
        429 => tr("Too many attempts. Wait a minute, then try again.").into(),
        0 => tr("The server did not respond. Try again.").into(),
        _ => tr_format!("The server could not check the key: {}. Try again.", error.message),
    }
}
