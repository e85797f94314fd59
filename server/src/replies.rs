//! Turns the answers of people in Slack and PagerDuty into requests to the REST API, in process.

pub(crate) mod pagerduty;
pub mod slack;

use crate::{
    auth::authentication::{AuthResult, Caller},
    rest::Error,
    state::AppState,
};
use axum::{
    Router,
    body::{Body, to_bytes},
};
use http::{Request, header};
use jiff::Timestamp;
use opsdeck_api::Role;
use opsdeck_domain::{
    incidents::record::responses::Responder, notifications::texts::replies::why_not_acknowledged, shares,
};
use opsdeck_resources::{AuditEvent, Issue, Kind, Typed as _};
use opsdeck_store::{fixes::of_incident, source::SyncState};
use serde_json::{Value, json};
use std::sync::Arc;
use tower::ServiceExt as _;

#[derive(Clone)]
struct Api {
    app: AppState,
    /// Without layers, so that a response still has its [`Error`].
    routes: Router,
}

/// Returns whether the catalog can still lack the objects that decide about an answer.
fn is_loading(app: &AppState) -> bool {
    let kinds = [
        Kind::Issue,
        Kind::AuditEvent,
        Kind::NotificationPolicy,
        Kind::RemediationPlan,
        Kind::ApprovalRequest,
    ];
    (kinds.into_iter()).any(|kind| matches!(app.source.sync_state(kind), SyncState::Syncing))
}

/// The effect of an acknowledgement from a chat or a pager.
enum Outcome {
    /// Has the sentences about the alerts.
    Acknowledged(String),
    /// Has the reason.
    Ignored(&'static str),
}

impl Api {
    /// Acknowledges an incident, unless the answer from the time `at` is outdated.
    async fn acknowledge(
        &self,
        caller: &Caller,
        responder: Responder,
        issue: &Issue,
        at: Timestamp,
    ) -> Result<Outcome, Error> {
        let (snapshot, namespace, name) = (self.app.catalog.snapshot(), issue.namespace(), issue.name());
        let events = of_incident::<AuditEvent>(&snapshot, namespace, name);
        if let Some(reason) = why_not_acknowledged(issue, &responder, &events, at, Timestamp::now()) {
            return Ok(Outcome::Ignored(reason));
        }
        let visible = self.app.catalog.snapshot_of(caller.grants.scope(Role::Viewer));
        let target = match responder.affected_namespaces(issue).first() {
            Some(own) if visible.get::<Issue>(namespace, name).is_none() => {
                format!("incidents/{}/acknowledge?namespace={own}", shares::name(issue))
            }
            _ => format!("incidents/{name}/acknowledge?namespace={namespace}"),
        };
        let mut request = request(caller, &target, &json!({}))?;
        request.extensions_mut().insert(responder);
        let body = to_bytes(self.send(request).await?, usize::MAX).await;
        let body: Value = serde_json::from_slice(&body.map_err(Error::internal)?).map_err(Error::internal)?;
        let message = body["spec"]["result"]["message"].as_str().unwrap_or_default();
        Ok(Outcome::Acknowledged(message.to_owned()))
    }

    async fn post(&self, caller: &Caller, target: &str, body: Value) -> Result<(), Error> {
        self.send(request(caller, target, &body)?).await.map(drop)
    }

    async fn send(&self, request: Request<Body>) -> Result<Body, Error> {
        let Ok(mut response) = self.routes.clone().oneshot(request).await;
        match response.extensions_mut().remove::<Error>() {
            Some(error) => Err(error),
            None if response.status().is_success() => Ok(response.into_body()),
            None => Err(Error::unavailable(response.status().to_string())),
        }
    }
}

fn request(caller: &Caller, target: &str, body: &Value) -> Result<Request<Body>, Error> {
    Request::post(format!("/api/v1/{target}"))
        .header(header::CONTENT_TYPE, "application/json")
        .extension(AuthResult(Ok(Arc::new(caller.clone()))))
        .body(Body::from(body.to_string()))
        .map_err(Error::internal)
}
