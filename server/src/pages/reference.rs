//! The page `/docs/api`: the OpenAPI document as HTML. Works without JavaScript and API key.

use super::{
    Pages,
    assets::{accepts_encoding, bundle_directory},
    internal_error, theme,
};
use crate::{
    http::headers::{CachePolicy, PagePolicy},
    rest,
};
use axum::{
    extract::{Request, State},
    response::{Html, IntoResponse as _, Response},
};
use bytes::Bytes;
use flate2::{Compression, bufread::GzEncoder};
use http::{HeaderValue, header};
use leptos::prelude::*;
use opsdeck_app::Theme;
use serde_json::{Map, Value};
use std::{collections::BTreeMap, io::Read as _, sync::Arc};
use tokio::{
    sync::Mutex,
    task::{JoinError, spawn_blocking},
};

/// The other resources follow in alphabetical order.
const FIRST_RESOURCES: [&str; 4] = ["incidents", "approvals", "instances", "keys"];

pub(super) type CachedPage = Mutex<Option<ReferencePage>>;

/// The complete page. All responses share its memory, because anybody can request it.
#[derive(Clone, Debug)]
pub(super) struct ReferencePage {
    bundle_directory: Arc<str>,
    html: Bytes,
    gzip: Bytes,
}

pub(super) async fn reference(State(pages): State<Pages>, request: Request) -> Response {
    let theme = theme(&request);
    let accepts_gzip = accepts_encoding(request.headers(), "gzip");
    let Ok(page) = current_page(&pages, theme).await else {
        return internal_error();
    };
    let mut response = if accepts_gzip {
        ([(header::CONTENT_ENCODING, "gzip")], Html(page.gzip)).into_response()
    } else {
        Html(page.html).into_response()
    };
    let headers = response.headers_mut();
    headers.insert(header::VARY, HeaderValue::from_static("Accept-Encoding"));
    CachePolicy::NoStore.apply(headers);
    PagePolicy::default().apply(headers);
    response
}

/// Renders the page once for each bundle, because it has the URL of the bundle's styles.
async fn current_page(pages: &Pages, theme: Theme) -> Result<ReferencePage, JoinError> {
    let mut cached = pages.reference[theme as usize].lock().await;
    if let Some(page) = &*cached
        && page.bundle_directory == bundle_directory()
    {
        return Ok(page.clone());
    }
    let pages = pages.clone();
    // Rendering takes too long for a thread that serves requests.
    let page = spawn_blocking(move || ReferencePage::new(&pages, theme)).await?;
    *cached = Some(page.clone());
    Ok(page)
}

// === impl ReferencePage ===

impl ReferencePage {
    fn new(pages: &Pages, theme: Theme) -> Self {
        let base = &pages.app.base_path;
        let bundle_directory = bundle_directory();
        let theme = match theme {
            Theme::System => None,
            theme => Some(theme.as_str()),
        };
        let page = view! {
            <html lang="en" data-theme=theme>
                <head>
                    <meta charset="utf-8" />
                    <meta name="viewport" content="width=device-width, initial-scale=1" />
                    <meta name="color-scheme" content="light dark" />
                    <title>"REST API · Opsdeck"</title>
                    <link rel="icon" href=format!("{base}/favicon.svg") type="image/svg+xml" />
                    <link rel="stylesheet" href=format!("{base}/{bundle_directory}/main.css") />
                    <link rel="stylesheet" href=format!("{base}/reference.css") />
                </head>
                <body class="reference" inner_html=render(&rest::document(base))></body>
            </html>
        };
        let html = format!("<!DOCTYPE html>{}", to_html(page));
        let mut gzip = Vec::new();
        GzEncoder::new(html.as_bytes(), Compression::default())
            .read_to_end(&mut gzip)
            .expect("reading from memory does not fail");
        Self {
            bundle_directory,
            html: html.into(),
            gzip: gzip.into(),
        }
    }
}

/// Returns the content of the page.
fn render(document: &Value) -> String {
    let server = text(&document["servers"][0]["url"]);
    let mut resources = BTreeMap::<_, Vec<_>>::new();
    for (path, methods) in members(&document["paths"]) {
        for (method, operation) in members(methods) {
            let operations = resources.entry(text(&operation["tags"][0])).or_default();
            operations.push((path, method, operation));
        }
    }
    let mut resources = Vec::from_iter(resources);
    resources.sort_by_key(|(name, _)| FIRST_RESOURCES.map(|first| first != name.as_str()));
    let contents = resources.iter().map(|(resource, operations)| {
        let links = operations.iter().map(|(_, _, operation)| {
            let id = text(&operation["operationId"]);
            view! { <li><a href=format!("#{id}")>{text(&operation["summary"])}</a></li> }
        });
        view! {
            <li><a href=format!("#resource-{resource}")><b>{resource.clone()}</b></a><ul>{links.collect_view()}</ul></li>
        }
    });
    let sections = resources.iter().map(|(resource, operations)| {
        let operations = operations.iter();
        let operations = operations.map(|(path, method, _)| describe_operation(document, path, method));
        folded(
            format!("resource-{resource}"),
            resource.clone(),
            operations.collect_view(),
        )
    });
    let schemas = members(&document["components"]["schemas"]).map(|(name, schema)| describe_schema(name, schema));
    let page = view! {
        <header><a href=format!("{}/", server.trim_end_matches("/api/v1"))>"Opsdeck"</a></header>
        <nav aria-label="Contents">
            <ul>{contents.collect_view()}<li><a href="#schemas"><b>"schemas"</b></a></li></ul>
        </nav>
        <main>
            <h1>"REST API"</h1>
            {paragraphs(&document["info"]["description"])}
            <p>
                "Requests need an API key in the header " <code>"X-API-Key"</code>
                ", or with single sign-on a token in " <code>"Authorization: Bearer"</code>
                ". The examples expect the address of the server in " <code>"$OPSDECK"</code>
                " and the key in " <code>"$KEY"</code> ". This page is also available as "
                <a class="go" href=format!("{server}/openapi.json")>"OpenAPI document"</a> "."
            </p>
            <pre><code>{example(document, "/incidents", "get")}</code></pre>
            {sections.collect_view()}
            {folded("schemas".into(), "schemas".into(), schemas.collect_view())}
        </main>
    };
    to_html(page)
}

/// The id is inside the `details`, so that the browser opens it for a link.
fn folded(id: String, title: String, content: impl IntoView) -> impl IntoView {
    view! { <details><summary><h2>{title}</h2></summary><div id=id>{content}</div></details> }
}

fn describe_operation(document: &Value, path: &str, method: &str) -> impl IntoView + use<> {
    let operation = &document["paths"][path][method];
    let id = text(&operation["operationId"]);
    let access = match operation["x-required-role"].as_str() {
        Some(role) => format!("Role: {role}"),
        None if operation["security"].is_null() => "Role: any".into(),
        None => "No API key required".into(),
    };
    let parameters = list(&operation["parameters"]).iter().map(|parameter| {
        view! {
            <tr>
                <td><code>{text(&parameter["name"])}</code></td>
                <td>{describe_type(&parameter["schema"])}</td>
                <td>{markdown(&parameter["description"])}</td>
            </tr>
        }
        .into_any()
    });
    let body = &operation["requestBody"]["content"]["application/json"]["schema"];
    let responses = members(&operation["responses"]).map(|(status, response)| {
        let types = members(&response["content"]).map(|(_, content)| view! { " " {describe_type(&content["schema"])} });
        view! { <dt><code>{status.clone()}</code></dt><dd>{markdown(&response["description"])}{types.collect_view()}</dd> }
    });
    view! {
        <article id=id.clone()>
            <h3><a href=format!("#{id}")><code>{format!("{} {path}", method.to_uppercase())}</code></a></h3>
            {paragraphs(&operation["summary"])}
            {paragraphs(&operation["description"])}
            <p class="dim">{access}</p>
            {table(["Parameter", "Type", "Description"], parameters.collect())}
            {body.is_object().then(|| view! { <p>"Body: " {describe_type(body)}</p> })}
            <dl>{responses.collect_view()}</dl>
            <pre><code>{example(document, path, method)}</code></pre>
        </article>
    }
}

/// Returns a curl command for an operation.
fn example(document: &Value, path: &str, method: &str) -> String {
    let (server, operation) = (text(&document["servers"][0]["url"]), &document["paths"][path][method]);
    let method = match method {
        "get" => String::new(),
        method => format!(" -X {}", method.to_uppercase()),
    };
    let key = if operation["security"].is_null() {
        " -H \"X-API-Key: $KEY\""
    } else {
        ""
    };
    let path = path.replace("{name}", "NAME").replace("{kind}", "approval");
    let query = if path.contains("NAME") && !path.starts_with("/keys") {
        "?namespace=NAMESPACE"
    } else {
        ""
    };
    let body = operation["requestBody"]["content"]["application/json"]["schema"]["$ref"].as_str();
    let body = body.and_then(|reference| document.pointer(reference.trim_start_matches('#'))?.get("example"));
    let body = body.map(|body| format!(" \\\n  -d '{body}'")).unwrap_or_default();
    format!("curl{method}{key} \"$OPSDECK{server}{path}{query}\"{body}")
}

fn describe_schema(name: &str, schema: &Value) -> impl IntoView + use<> {
    // Types with a flattened member are `allOf` the type of this member and their own members.
    let (base, own) = match list(&schema["allOf"]) {
        [base, own] => (Some(base), own),
        _ => (None, schema),
    };
    let required = list(&own["required"]);
    let members = members(&own["properties"]).map(|(name, member)| {
        let is_required = required.iter().any(|required| required == name);
        view! {
            <tr>
                <td><code>{name.clone()}</code></td>
                <td>{describe_type(member)}</td>
                <td>{is_required.then_some("Required. ")}{markdown(&member["description"])}</td>
            </tr>
        }
        .into_any()
    });
    let variants = list(&schema["oneOf"]);
    let links = variants.iter().map(|it| view! { <li>{describe_type(it)}</li> });
    let id = format!("schema-{name}");
    view! {
        <article id=id.clone()>
            <h3><a href=format!("#{id}")><code>{name.to_owned()}</code></a></h3>
            {paragraphs(&schema["description"])}
            {base.map(|base| view! { <p>"Includes the members of " {describe_type(base)} "."</p> })}
            {table(["Member", "Type", "Description"], members.collect())}
            {(!variants.is_empty()).then(|| view! { <p>"One of:"</p> <ul>{links.collect_view()}</ul> })}
        </article>
    }
}

/// Describes the type of a schema in a few words.
fn describe_type(schema: &Value) -> AnyView {
    if let Some((_, name)) = schema["$ref"].as_str().and_then(|reference| reference.rsplit_once('/')) {
        return view! { <a class="go" href=format!("#schema-{name}")>{name.to_owned()}</a> }.into_any();
    }
    if let Some(options) = schema["oneOf"].as_array().or(schema["allOf"].as_array()) {
        let mut options = options.iter().filter(|option| option["type"] != "null");
        return options.next().map(describe_type).into_any();
    }
    if let Some(values) = schema["enum"].as_array() {
        let values: Vec<_> = values.iter().filter_map(Value::as_str).collect();
        return view! { <code>{values.join(" | ")}</code> }.into_any();
    }
    let name = match &schema["type"] {
        Value::Array(types) => text(&types[0]),
        name => text(name),
    };
    match (name.as_str(), schema["format"].as_str()) {
        ("array", _) => view! { "list of " {describe_type(&schema["items"])} }.into_any(),
        ("string", Some(format)) => format.to_owned().into_any(),
        _ => name.into_any(),
    }
}

fn table(columns: [&'static str; 3], rows: Vec<AnyView>) -> Option<impl IntoView> {
    let columns = columns.map(|column| view! { <th>{column}</th> }).collect_view();
    let is_empty = rows.is_empty();
    let table = view! { <table><thead><tr>{columns}</tr></thead><tbody>{rows}</tbody></table> };
    (!is_empty).then_some(table)
}

fn paragraphs(value: &Value) -> impl IntoView + use<> {
    let text = text(value);
    let parts = text.split("\n\n").filter(|part| !part.is_empty());
    parts
        .map(|part| view! { <p>{markdown(&part.into())}</p> })
        .collect_view()
}

/// Renders a view without the markers for hydration.
fn to_html(view: impl IntoView) -> String {
    view.to_html().replace("<!>", "")
}

/// Renders text in which backticks mark code.
fn markdown(value: &Value) -> impl IntoView + use<> {
    let text = text(value);
    let parts = text.split('`').enumerate().map(|(index, part)| {
        let part = part.to_owned();
        if index % 2 == 0 {
            part.into_any()
        } else {
            view! { <code>{part}</code> }.into_any()
        }
    });
    parts.collect_view()
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flat_map(Map::iter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn links_have_targets() {
        let page = render(&rest::document(""));
        let links = page.split("href=\"#").skip(1).filter_map(|rest| rest.split('"').next());
        let links: Vec<_> = links.collect();
        assert!(links.contains(&"list_incidents"));
        for target in links {
            assert!(page.contains(&format!(" id=\"{target}\"")), "#{target}");
        }
    }

    #[test]
    fn examples_are_complete_commands() {
        let document = rest::document("/ops");
        let example = |path: &str, method: &str| example(&document, path, method);
        assert_eq!(
            example("/incidents", "get"),
            "curl -H \"X-API-Key: $KEY\" \"$OPSDECK/ops/api/v1/incidents\""
        );
        assert_eq!(
            example("/incidents/{name}/snooze", "post"),
            "curl -X POST -H \"X-API-Key: $KEY\" \"$OPSDECK/ops/api/v1/incidents/NAME/snooze?namespace=NAMESPACE\" \
             \\\n  -d '{\"duration\":\"1h30m\"}'"
        );
        assert_eq!(
            example("/openapi.json", "get"),
            "curl \"$OPSDECK/ops/api/v1/openapi.json\""
        );
    }

    #[test]
    fn text_is_escaped() {
        let page = render(&json!({ "info": { "description": "<b onclick=\"x\">" } }));
        assert!(page.contains("&lt;b onclick="), "{page}");
    }
}
