//! Serves the dashboard: its pages, forms and files. Pages read their data from the REST API in
//! process, with the permissions of the caller.

mod assets;
mod editors;
mod forms;
mod reads;
mod redirect;
mod reference;
mod single_sign_on;
mod unsent;

pub use single_sign_on::{CALLBACK_PATH, START_PATH, TOKEN_PATH};

use self::{
    reads::{Turn, call_api},
    redirect::{local_path, see_other},
};
use crate::{
    auth::authentication::{AuthResult, cookies},
    http::{
        headers::{CachePolicy, Compressible, PagePolicy, with_cookies},
        load_limits::ResponsePermit,
        origin::{self, request_host},
        rate_limits::RateLimited,
    },
    state::AppState,
};
use axum::{
    Router,
    body::{Body, to_bytes},
    extract::{Request, State},
    response::{Html, IntoResponse, Response},
    routing::{any, get, post},
};
use cookie::{Cookie, SameSite, time::Duration};
use http::{HeaderMap, Method, StatusCode, Uri, header};
use jiff::Timestamp;
use leptos::{
    context::provide_context,
    nonce::{Nonce, use_nonce},
};
use leptos_axum::render_app_async_with_context;
use opsdeck_api::{
    Phrase, Query, Single,
    incident::{IncidentItem, NUMBER_PREFIX},
    member::is_share,
};
use opsdeck_app::{
    Assets, Editor, Language, PageContext, PageStatus, ProviderFailure, PublicUrl, ServerApi, Submission, Theme,
    session, shell, wallboard,
};
use std::sync::{Arc, Mutex};

/// State of the page handlers.
#[derive(Clone, Debug)]
pub struct Pages {
    app: AppState,
    /// The REST API for requests in process.
    api: Router,
    /// The page about the API in each theme, rendered on the first request.
    reference: Arc<[reference::CachedPage; Theme::ALL.len()]>,
}

/// The result of a form, which the next page shows.
#[derive(Debug, Default)]
struct FormOutcome {
    sign_in_error: Option<(StatusCode, Phrase)>,
    provider_failure: Option<ProviderFailure>,
    action: Option<Submission>,
    page: Option<Editor>,
}

/// Returns the routes of the dashboard.
pub fn router(app: AppState, api: Router) -> Router {
    // Fails if another router has initialized the executor already.
    let _ = any_spawner::Executor::init_tokio();
    assets::warn_if_missing();
    let pages = Pages {
        app,
        api,
        reference: Arc::default(),
    };
    Router::new()
        .route("/index.html", any(redirect_to_home))
        .route("/sign-in/{token}", get(forms::follow_sign_in_link))
        .route("/session", post(forms::sign_in).get(forms::redirect_home))
        .route(START_PATH, get(single_sign_on::start))
        .route(CALLBACK_PATH, get(single_sign_on::callback))
        .route(TOKEN_PATH, post(single_sign_on::token))
        .route("/docs/api", get(reference::reference))
        .route("/session/end", post(forms::sign_out).get(forms::redirect_home))
        .route("/act", post(forms::act).get(forms::redirect_home))
        .route("/incidents/{namespace}/{name}/fix", editors::handlers())
        .merge(editors::proposal_routes())
        .route("/runbooks/new", editors::handlers())
        .route("/runbooks/{namespace}/{name}/edit", editors::handlers())
        .route("/pkg-{hash}/{*file}", get(assets::bundled_file))
        .fallback(page_or_file)
        .with_state(pages)
}

async fn page_or_file(State(pages): State<Pages>, request: Request) -> Response {
    let path = request.uri().path();
    // In a link of the page, `//host/x` would be the address of another host. Links are normalized,
    // so `/.//host/x` and `/\host/x` would become the same.
    if path.contains("//") || path.contains('\\') {
        return not_found();
    }
    if let Some(file) = assets::public_file(path, request.headers()) {
        return file;
    }
    // Names in object paths, `/<list>/<namespace>/<name>` and `/nodes/<name>`, may contain dots.
    let is_object = path.trim_matches('/').split('/').count() == 3 || path.starts_with("/nodes/");
    let has_extension = path.rsplit('/').next().is_some_and(|name| name.contains('.'));
    if has_extension && !is_object {
        return not_found();
    }
    // The other pages would be empty, as if the clusters had no incidents.
    if opsdeck_app::lists_contexts(pages.app.about.source) && path != "/clusters" {
        return see_other(&pages.app.base_path, "/clusters");
    }
    let accepts_html = accepts_html(request.headers());
    let access = &pages.app.access;
    let (auth, client) = access.identify(&request).await;
    let has_rate_limit = access.has_credentials(request.headers());
    if has_rate_limit && let Err(limited) = access.check_rate_limit(auth.caller(), client.0) {
        return rate_limited(limited);
    }
    let number = path
        .strip_prefix("/incidents/")
        .filter(|it| it.starts_with(NUMBER_PREFIX));
    if let Some(number) = number.filter(|_| auth.0.is_ok()) {
        return redirect_to_incident(&pages, auth, number).await;
    }
    let uri = request.uri();
    if let Some(page) = page_of_whole_incident(&pages, &auth, uri).await {
        return see_other(&pages.app.base_path, &page);
    }
    let completed = cookies(request.headers()).find_map(|cookie| pages.completed_action(cookie));
    let clear_cookie = completed.is_some().then(|| pages.completed_action_cookie(""));
    let outcome = FormOutcome {
        action: completed.map(|path| Submission {
            path,
            ..Submission::default()
        }),
        ..FormOutcome::default()
    };
    let mut page = with_cookies(pages.show(request, auth, outcome).await, clear_cookie);
    if page.status() == StatusCode::NOT_FOUND && !accepts_html {
        return not_found();
    }
    if has_rate_limit {
        page.extensions_mut().insert(Compressible);
    }
    page
}

/// Leads to the incident with this number, or to the search if there are none or several.
async fn redirect_to_incident(pages: &Pages, auth: AuthResult, number: &str) -> Response {
    let (base, target) = (&pages.app.base_path, format!("/api/v1/incidents/{number}"));
    let (_, body) = call_api(pages.api.clone(), auth, Request::default(), target).await;
    let page = match serde_json::from_slice::<Single<IncidentItem>>(&body) {
        Ok(Single { spec, .. }) => format!("{base}/incidents/{}/{}", spec.namespace, spec.name),
        Err(_) => format!("{base}/incidents?q={number}"),
    };
    see_other(base, &page)
}

/// Returns the address that replaces that of a share for a caller who sees the whole incident.
async fn page_of_whole_incident(pages: &Pages, auth: &AuthResult, uri: &Uri) -> Option<String> {
    let (namespace, rest) = uri.path().strip_prefix("/incidents/")?.split_once('/')?;
    let (name, subpage) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    if !is_share(name) || auth.0.is_err() {
        return None;
    }
    let target = format!("/api/v1/incidents/{name}?namespace={namespace}");
    let (_, body) = call_api(pages.api.clone(), auth.clone(), Request::default(), target).await;
    let incident = serde_json::from_slice::<Single<IncidentItem>>(&body).ok()?.spec;
    if incident.is_share() {
        return None;
    }
    let base = &pages.app.base_path;
    let page = format!("{base}/incidents/{}/{}{subpage}", incident.namespace, incident.name);
    Some(Query::parse(uri.query().unwrap_or_default()).on(&page))
}

/// Redirects bookmarks of upstream's dashboard, as upstream does.
async fn redirect_to_home(State(pages): State<Pages>, request: Request) -> Response {
    redirect_to_base_path(StatusCode::MOVED_PERMANENTLY, &pages.app.base_path, request.uri())
}

/// Responds to a URI without a path below the base path. Adds the missing slash to the base path.
pub fn outside_base_path(base_path: &str, uri: &Uri) -> Response {
    if !base_path.is_empty() && uri.path() == base_path {
        redirect_to_base_path(StatusCode::PERMANENT_REDIRECT, base_path, uri)
    } else {
        not_found()
    }
}

fn redirect_to_base_path(status: StatusCode, base_path: &str, uri: &Uri) -> Response {
    let query = uri.query().map_or_else(String::new, |query| format!("?{query}"));
    (status, [(header::LOCATION, format!("{base_path}/{query}"))]).into_response()
}

/// Returns the response to a panic outside the API.
pub fn internal_error() -> Response {
    let message = "Internal error. The log of the server has details.\n";
    (StatusCode::INTERNAL_SERVER_ERROR, message).into_response()
}

fn not_found() -> Response {
    (StatusCode::NOT_FOUND, "404 page not found\n").into_response()
}

fn accepts_html(headers: &HeaderMap) -> bool {
    let accept = headers.get(header::ACCEPT).and_then(|value| value.to_str().ok());
    accept.is_none_or(|types| types.contains("text/html") || types.contains("*/*"))
}

/// Responds with text, because the limit protects the rendering of pages.
fn rate_limited(limited: RateLimited) -> Response {
    let (limit, wait) = (limited.per_minute, limited.retry_after());
    (
        StatusCode::TOO_MANY_REQUESTS,
        [(header::RETRY_AFTER, wait.to_string())],
        format!("Too many requests, the limit is {limit} per minute. Wait {wait} s and reload the page.\n"),
    )
        .into_response()
}

// === impl Pages ===

impl Pages {
    /// Renders the page at the URI of the request.
    async fn render(&self, request: Request, auth: AuthResult, outcome: FormOutcome) -> Response {
        let FormOutcome {
            sign_in_error,
            provider_failure,
            action,
            page,
        } = outcome;
        let (auth, provider_failure) = match single_sign_on::failure_of(&auth) {
            Some(failure) => (AuthResult::default(), Some(failure)),
            None => (auth, provider_failure),
        };
        let failure_status = provider_failure.as_ref().map(single_sign_on::failure_status);
        let sign_in_status = sign_in_error.as_ref().map(|(status, _)| *status).or(failure_status);
        let action_status = action.as_ref().and_then(forms::failure_status);
        let permit = match self.app.load_limits.open_response(&auth).await {
            Ok(permit) => permit,
            Err(message) => return (StatusCode::TOO_MANY_REQUESTS, format!("{message}\n")).into_response(),
        };
        let language = language(&request);
        // The contexts of Leptos can outlive this function, so they must not own the turn.
        let turn = Arc::new(Turn::default());
        let weak_turn = Arc::downgrade(&turn);
        let api = self.api_client_with(auth.clone(), move || weak_turn.upgrade());
        let api = api.in_language(language);
        let is_read = request.method().is_safe();
        let context = PageContext {
            base: self.app.base_path.clone(),
            now: Timestamp::now().as_second(),
            theme: theme(&request),
            session: session(&api).await,
            sign_in_error: sign_in_error.map(|(_, message)| crate::rest::translate(&message, language)),
            sign_in_hint: self.app.sign_in_hint.map(str::to_owned),
            provider: (self.app.access.single_sign_on.as_ref()).map(|sign_on| sign_on.options.name.clone()),
            submission: action,
        };
        let assets = Assets(assets::bundle_directory());
        if request.uri().path() == "/wallboard" && context.session.is_ok() {
            let nonce = Nonce::new();
            let html = wallboard(&api, &context, &assets, language, &nonce).await;
            return self.page_response(Html(html).into_response(), Some(&nonce), permit);
        }
        let is_signed_out = context
            .session
            .as_ref()
            .is_err_and(|error| error.status == StatusCode::UNAUTHORIZED.as_u16());
        let preference_cookies = self.preference_cookies(&request);
        let public_url = PublicUrl(origin::of_server(&request, &self.app.access));
        let installation = opsdeck_app::Installation {
            links: self.app.links.iter().map(|link| link.title().to_owned()).collect(),
            opens_issues: self.app.tracker.is_some(),
            ..self.app.installation.clone()
        };
        let is_home = request.uri().path() == "/";
        let page_status = PageStatus::default();
        let nonce: Arc<Mutex<Option<String>>> = Arc::default();
        let provide_contexts = {
            let (page_status, nonce) = (page_status.clone(), nonce.clone());
            move || {
                provide_context(api.clone());
                provide_context(context.clone());
                provide_context(assets.clone());
                provide_context(language);
                provide_context(public_url.clone());
                provide_context(installation.clone());
                provide_context(page_status.clone());
                if let Some(page) = &page {
                    provide_context(page.clone());
                }
                if let Some(failure) = &provider_failure {
                    provide_context(failure.clone());
                }
                if let Ok(mut nonce) = nonce.lock() {
                    *nonce = use_nonce().map(|nonce| nonce.to_string());
                }
            }
        };
        let request = to_page_request(request, &self.app.base_path);
        let page = render_app_async_with_context(provide_contexts, shell)(request).await;
        // Leptos keeps the data of a page until its body is read, and a client can be slow.
        let (parts, body) = page.into_parts();
        let html = to_bytes(body, usize::MAX).await.unwrap_or_default();
        drop(turn);
        let mut response = Response::from_parts(parts, html.into());
        if is_read {
            response = match self.app.load_limits.hold(&auth, response) {
                Ok(response) => response,
                Err(message) => return (StatusCode::TOO_MANY_REQUESTS, format!("{message}\n")).into_response(),
            };
        }
        *response.status_mut() = match (sign_in_status, action_status) {
            (Some(status), _) => status,
            (None, _) if is_signed_out && is_home => StatusCode::OK,
            (None, _) if is_signed_out => StatusCode::UNAUTHORIZED,
            (None, Some(status)) => status,
            (None, None) => StatusCode::from_u16(page_status.get()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR),
        };
        let nonce = nonce.lock().ok().and_then(|nonce| nonce.clone());
        self.page_response(with_cookies(response, preference_cookies), nonce.as_deref(), permit)
    }

    /// Adds the headers and the permit of a page. `nonce` is the nonce of its scripts.
    fn page_response(&self, mut page: Response, nonce: Option<&str>, permit: Option<ResponsePermit>) -> Response {
        let sign_on = self.app.access.single_sign_on.as_ref();
        let origin = sign_on.and_then(|sign_on| sign_on.provider.sign_in_origin(Timestamp::now()));
        let provider = origin.as_deref();
        page.extensions_mut().insert(permit);
        CachePolicy::NoStore.apply(page.headers_mut());
        PagePolicy { nonce, provider }.apply(page.headers_mut());
        page
    }

    /// Returns the API client of a page, with the permissions of the caller.
    fn api_client(&self, auth: AuthResult) -> ServerApi {
        let turn = Arc::new(Turn::default());
        self.api_client_with(auth, move || Some(turn.clone()))
    }

    /// Like [`Self::api_client`]. `turn` returns None once the page is rendered.
    fn api_client_with(
        &self,
        auth: AuthResult,
        turn: impl Fn() -> Option<Arc<Turn>> + Send + Sync + 'static,
    ) -> ServerApi {
        let (app, router) = (self.app.clone(), self.api.clone());
        ServerApi(Arc::new(move |target| {
            let (app, router, auth, turn) = (app.clone(), router.clone(), auth.clone(), turn().unwrap_or_default());
            Box::pin(async move {
                let response = call_api(router, auth.clone(), Request::new(Body::empty()), target).await;
                turn.admit(&app, &auth, response).await
            })
        }))
    }

    /// Returns cookies that keep the theme and the language of a link.
    fn preference_cookies(&self, request: &Request) -> Vec<Cookie<'static>> {
        let theme = parameter(request, "theme", Theme::parse).map(|theme| (Theme::COOKIE, theme.as_str()));
        let language = parameter(request, "lang", Language::parse).map(|language| (Language::COOKIE, language.tag()));
        let cookies = theme.into_iter().chain(language).map(|cookie| {
            Cookie::build(cookie)
                .path(format!("{}/", self.app.base_path))
                .same_site(SameSite::Lax)
                .max_age(Duration::days(365))
                .build()
        });
        cookies.collect()
    }
}

/// Converts a request to the form that Leptos expects: GET, with the base path, without a host.
fn to_page_request(mut request: Request, base_path: &str) -> Request {
    let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
    *request.uri_mut() = format!("{base_path}{path}")
        .parse()
        .unwrap_or_else(|_| Uri::from_static("/"));
    *request.method_mut() = Method::GET;
    *request.body_mut() = Body::empty();
    request
}

fn parameter<T>(request: &Request, name: &str, parse: fn(&str) -> Option<T>) -> Option<T> {
    parse(Query::parse(request.uri().query()?).first(name)?)
}

fn cookie<T>(request: &Request, name: &str, parse: fn(&str) -> Option<T>) -> Option<T> {
    let mut cookies = cookies(request.headers()).filter_map(|cookie| Cookie::parse(cookie).ok());
    parse(cookies.find(|cookie| cookie.name() == name)?.value())
}

/// Returns the theme of the query or else of the cookie.
fn theme(request: &Request) -> Theme {
    parameter(request, "theme", Theme::parse)
        .or_else(|| cookie(request, Theme::COOKIE, Theme::parse))
        .unwrap_or_default()
}

/// Returns the language of the query, else of the cookie, else of the browser.
fn language(request: &Request) -> Language {
    parameter(request, "lang", Language::parse)
        .or_else(|| cookie(request, Language::COOKIE, Language::parse))
        .or_else(|| Language::parse(request.headers().get(header::ACCEPT_LANGUAGE)?.to_str().ok()?))
        .unwrap_or_default()
}
