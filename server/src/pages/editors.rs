//! Serves the editors of runbooks, fixes and proposals, whose forms post to their own page.

use super::{FormOutcome, Pages, forms::PostedForm, language, rate_limited, see_other};
use crate::auth::authentication::AuthResult;
use axum::{
    Router,
    extract::{Request, State},
    response::Response,
    routing::{MethodRouter, get},
};
use http::{StatusCode, Uri};
use opsdeck_api::{Query, operation::WorkloadOperation};
use opsdeck_app::{Editor, EditorChoices, Language};
use opsdeck_domain::fixes::actions::ACTIONS;
use opsdeck_remediation::actions;
use opsdeck_resources::Signal;

/// `app/js/editor.js` sends this header, because `fetch` hides the fragment of a redirect.
const SCRIPT_HEADER: &str = "x-opsdeck-script";

pub(super) fn handlers() -> MethodRouter<Pages> {
    get(show).post(submit)
}

pub(super) fn proposal_routes() -> Router<Pages> {
    WorkloadOperation::ALL
        .into_iter()
        .fold(Router::new(), |router, operation| {
            let path = format!("/workloads/{{namespace}}/{{name}}/{}", operation.as_str());
            router.route(&path, handlers())
        })
}

async fn show(State(pages): State<Pages>, request: Request) -> Response {
    let access = &pages.app.access;
    let (auth, client) = access.identify(&request).await;
    if let Err(limited) = access.check_rate_limit(auth.caller(), client.0) {
        return rate_limited(limited);
    }
    let (uri, language) = (request.uri().clone(), language(&request));
    let outcome = FormOutcome {
        page: Some(open(&pages, &auth, language, &uri).await),
        ..FormOutcome::default()
    };
    pages.show(request, auth, outcome).await
}

async fn submit(State(pages): State<Pages>, uri: Uri, form: PostedForm) -> Response {
    let base_path = &pages.app.base_path;
    let mut editor = open(&pages, &form.auth, form.language, &uri).await;
    let error = match editor.apply_form(&form.fields) {
        Ok(Some(write)) => match editor.apply_response(form.send(&pages, &write).await) {
            Ok(next) => {
                let mut response = see_other(base_path, &format!("{base_path}{next}"));
                if form.headers.contains_key(SCRIPT_HEADER) {
                    *response.status_mut() = StatusCode::NO_CONTENT;
                }
                return response;
            }
            Err(error) => Some(error),
        },
        Ok(None) => None,
        Err(error) => Some(error),
    };
    let button = form.fields.first("button").unwrap_or_default();
    let outcome = FormOutcome {
        action: editor.refusal(error, button, form.auth.caller().is_ok()),
        page: Some(editor),
        ..FormOutcome::default()
    };
    let page = uri.path_and_query().map_or("/", |it| it.as_str());
    let page = pages.page_request(&format!("{base_path}{page}"), form.headers);
    pages.render(page, form.auth, outcome).await
}

async fn open(pages: &Pages, auth: &AuthResult, language: Language, uri: &Uri) -> Editor {
    let api = pages.api_client(auth.clone()).in_language(language);
    let choices = EditorChoices {
        language,
        signals: Signal::KNOWN,
        actions: &ACTIONS,
        param_errors: |step| {
            let spec = actions::find(&step.action.as_str().into());
            spec.map(|spec| spec.param_errors(&step.params)).unwrap_or_default()
        },
    };
    let query = Query::parse(uri.query().unwrap_or_default());
    let mut editor = Editor::open(&api, uri.path(), query, choices).await;
    if let Editor::Proposal(proposal) = &mut editor
        && let Some(reason) = pages.app.fixes.why_not_simulated(proposal.namespace())
    {
        proposal.refuse(reason.into());
    }
    editor
}
