//! The sign-in form. It replaces the requested page, and returns to it afterwards.

use crate::{
    client::{Api, ApiError},
    components::{
        form::draft_texts,
        format::capitalize,
        frame::{LanguageSwitch, ThemeSwitch},
        icon::Icon,
    },
    shell::{PageContext, set_status},
    tr, tr_format, view,
};
use leptos::{ev::SubmitEvent, html::Input, prelude::*, task::spawn_local};
use leptos_meta::Title;
use leptos_router::hooks::use_location;

#[component]
pub(crate) fn SignIn() -> impl IntoView {
    let PageContext {
        base,
        sign_in_error,
        sign_in_hint,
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
        .map(|submission| submission.values);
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
                            <p class="dim">{tr("Copy your text before you sign in.")}</p>
                            {draft_texts(texts)}
                        </section>
                    }
                })}
            <form method="post" action=format!("{base}/session") on:submit=sign_in(key, remember, error)>
                <input type="hidden" name="next" value=next />
                // Password managers need a user name.
                <input type="text" name="username" value="opsdeck" autocomplete="username" hidden />
                <label for="key">{tr("API key")}</label>
                <input
                    node_ref=key
                    id="key"
                    name="key"
                    type="password"
                    required
                    autofocus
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
                <button class="btn go" type="submit">{tr("Sign in")}</button>
            </form>
            {sign_in_hint.map(|hint| view! { <p class="notice">{hint}</p> })}
            <ThemeSwitch />
            <LanguageSwitch />
        </main>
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
            match api.sign_in(&key.value(), remember.checked()).await {
                Ok(()) => drop(window().location().reload()),
                Err(cause) => error.set(Some(error_message(&cause))),
            }
        });
    }
}

fn error_message(error: &ApiError) -> String {
    match error.status {
        401 => tr("Unknown API key. Check that it is complete.").into(),
        // For example, the key may only send alerts.
        403 => capitalize(tr(&error.message)),
        429 => tr("Too many attempts. Wait a minute, then try again.").into(),
        0 => tr("The server did not respond. Try again.").into(),
        _ => tr_format!("The server could not check the key: {}. Try again.", error.message),
    }
}
