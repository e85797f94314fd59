//! Serves the pages that restart, roll back or scale a workload, and sends their form to the REST
//! API.

use super::{FormOutcome, Pages, forms::PostedForm, rate_limited, see_other};
use axum::{
    Router,
    extract::{Path, Request, State},
    response::Response,
    routing::get,
};
use http::{Method, Uri};
use opsdeck_api::{Query, operation::WorkloadOperation};
use opsdeck_app::{Editor, ProposalEditor};

/// Namespace and name of the workload.
type WorkloadPath = Path<(String, String)>;

pub(super) fn routes() -> Router<Pages> {
    WorkloadOperation::ALL.into_iter().fold(Router::new(), add_route)
}

fn add_route(router: Router<Pages>, operation: WorkloadOperation) -> Router<Pages> {
    let on_get =
        move |State(pages): State<Pages>, path: WorkloadPath, request: Request| show(pages, path, operation, request);
    let on_post = move |State(pages): State<Pages>, path: WorkloadPath, uri: Uri, form: PostedForm| {
        submit(pages, path, operation, uri, form)
    };
    let path = format!("/workloads/{{namespace}}/{{name}}/{}", operation.as_str());
    router.route(&path, get(on_get).post(on_post))
}

async fn show(
    pages: Pages,
    Path((namespace, name)): WorkloadPath,
    operation: WorkloadOperation,
    request: Request,
) -> Response {
    let access = &pages.app.access;
    let (auth, client) = access.identify(&request).await;
    if let Err(limited) = access.check_rate_limit(auth.caller(), client.0) {
        return rate_limited(limited);
    }
    let query = Query::parse(request.uri().query().unwrap_or_default());
    let api = pages.api_client(auth.clone()).in_language(super::language(&request));
    let mut editor = ProposalEditor::open(&api, (&namespace, &name), operation, query).await;
    if let Some(reason) = pages.app.fixes.why_not_simulated(&namespace) {
        editor.refuse(reason.into());
    }
    pages.show(request, auth, outcome(editor)).await
}

async fn submit(
    pages: Pages,
    Path((namespace, name)): WorkloadPath,
    operation: WorkloadOperation,
    uri: Uri,
    form: PostedForm,
) -> Response {
    let base_path = &pages.app.base_path;
    let query = Query::parse(uri.query().unwrap_or_default());
    let api = pages.api_client(form.auth.clone()).in_language(form.language);
    let mut editor = ProposalEditor::open(&api, (&namespace, &name), operation, query).await;
    if let Some(proposal) = editor.apply_form(&form.fields) {
        let (status, body) = form.send(&pages, Method::POST, &editor.api_path(), &proposal).await;
        if let Some(next) = editor.apply_response(status, &body) {
            return see_other(base_path, &format!("{base_path}{next}"));
        }
    }
    let page = pages.page_request(&format!("{base_path}{}", form.path), form.headers);
    pages.render(page, form.auth, outcome(editor)).await
}

fn outcome(editor: ProposalEditor) -> FormOutcome {
    FormOutcome {
        page: Some(Editor::Proposal(editor.into())),
        ..FormOutcome::default()
    }
}
