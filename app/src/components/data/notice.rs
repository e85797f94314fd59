//! Messages for missing data: errors and empty lists.

use crate::{
    base::{access::limit, client::ApiError, page::set_status},
    components::{
        data::refresh::Refresh,
        text::{copy::with_code, link::href},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::Role;

/// Error message for a part of the page. `what` names the part: `the incidents`.
#[component]
pub(crate) fn ErrorNotice(#[prop(into)] what: String, error: ApiError) -> impl IntoView {
    let refresh = expect_context::<Refresh>();
    let (cause, advice) = error_message(&error);
    if error.status >= 500 || error.status == 0 {
        set_status(502);
    } else if error.status != 401 {
        set_status(error.status);
    }
    view! {
        <div class="notice bad" role="alert">
            <p>
                <b>{tr_format!("Could not show {}: ", what)}</b>
                {cause}
            </p>
            <p class="dim">
                {advice} " "
                <a class="go" href="" rel="external" on:click=move |event| refresh.on_click(&event)>
                    {tr("Try again")}
                </a>
            </p>
            {error
                .request_id
                .map(|id| view! { <p class="faint">{tr("Request ID ")} <span class="mono">{id}</span></p> })}
        </div>
    }
}

/// Message for an empty list.
#[component]
pub(crate) fn EmptyNotice(
    #[prop(into)] why: String,
    /// Advice on what to do next.
    children: Children,
) -> impl IntoView {
    view! {
        <div class="empty">
            <p>{why}</p>
            <p class="dim">{children()}</p>
        </div>
    }
}

/// Renders a message with a link to a section of the settings.
pub(crate) fn settings_notice(class: &'static str, message: &str, section: &str) -> AnyView {
    let href = href(&format!("/settings#{section}"));
    view! { <p class=class>{with_code(tr(message))} " " <a class="go" href=href rel="external">{tr("Settings")}</a></p> }
}

/// Returns the cause and advice.
fn error_message(error: &ApiError) -> (String, &'static str) {
    let message = format!("{}.", tr(&error.message));
    match (error.status, error.reason.as_deref()) {
        (0, _) => (message, tr("The data on this page may be out of date.")),
        (_, Some("kind_unavailable")) => (
            message,
            tr("The cluster does not serve this kind. Other pages still work."),
        ),
        (401, _) => (tr("your session has expired.").into(), tr("Sign in again.")),
        (403, _) => (message, tr("Ask for a role that may read this.")),
        (404, _) if limit(Role::Viewer).is_some() => (
            tr("not found.").into(),
            tr("It may have been deleted, or be outside your namespaces."),
        ),
        (404, _) => (tr("not found.").into(), tr("It may have been deleted.")),
        (409, Some("ambiguous")) => (message, tr("Open it from its list, which includes the namespace.")),
        (429, _) => (tr("too many requests.").into(), tr("Wait a minute, then try again.")),
        (500.., _) => (message, tr("Other parts of the page may still work.")),
        _ => (message, tr("Check the URL.")),
    }
}
