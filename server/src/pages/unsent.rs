//! The page for a form that the rate limit has refused. It reads no data, because the limit
//! protects the rendering of pages.

use super::{Pages, assets};
use crate::{http::rate_limits::RateLimited, rest::translate};
use axum::response::{Html, IntoResponse as _, Response};
use http::{StatusCode, header};
use leptos::prelude::*;
use opsdeck_api::{Query, form, phrase};
use opsdeck_app::Language;

/// Shows the typed texts, with a button that sends the same fields to the same address again.
pub(super) fn rate_limited_form(pages: &Pages, limited: RateLimited, fields: &Query, language: Language) -> Response {
    let wait = limited.retry_after();
    let title = translate(&phrase!("Not sent: too many requests"), language);
    let advice = translate(
        &phrase!("Your text is kept. Wait {wait} s, and send it again."),
        language,
    );
    let button = translate(&phrase!("Send again"), language);
    let hidden = fields
        .pairs()
        .map(|(name, value)| view! { <input type="hidden" name=name.to_owned() value=value.to_owned() /> });
    let texts = form::values(fields).into_iter().filter_map(|(name, text)| {
        let label = fields.first(&format!("{}{name}", form::LABEL))?.to_owned();
        (!text.is_empty()).then(|| view! { <h2>{label}</h2> <p class="pre">{text}</p> })
    });
    let style = format!("{}/{}/main.css", pages.app.base_path, assets::bundle_directory());
    let content = view! {
        <main class="alone">
            <h1>{title.clone()}</h1>
            <p role="alert">{advice}</p>
            {texts.collect_view()}
            <form method="post">{hidden.collect_view()} <button class="btn go" type="submit">{button}</button></form>
        </main>
    };
    let html = format!(
        r#"<!DOCTYPE html><html lang="{}"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1"><meta name="referrer" content="same-origin"><title>{title}</title><link rel="stylesheet" href="{style}"></head><body>{}</body></html>"#,
        language.tag(),
        content.to_html(),
    );
    let headers = [(header::RETRY_AFTER, wait.to_string())];
    pages.page_response(
        (StatusCode::TOO_MANY_REQUESTS, headers, Html(html)).into_response(),
        None,
        None,
    )
}
