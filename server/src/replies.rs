//! Turns the answers of people in Slack and PagerDuty into requests to the REST API, in process.

pub(crate) mod pagerduty;
pub mod slack;

use crate::{
    auth::authentication::{AuthResult, Caller},
    rest::Error,
    state::AppState,
};
use axum::{Router, body::Body};
use http::{Request, header};
use jiff::Timestamp;
use opsdeck_domain::notifications::texts::replies::why_not_acknowledged;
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

impl Api {
    /// Acknowledges an incident, or returns why the answer from the time `at` is ignored.
    async fn acknowledge(&self, caller: &Caller, issue: &Issue, at: Timestamp) -> Result<Option<&'static str>, Error> {
        let (snapshot, namespace, name) = (self.app.catalog.snapshot(), issue.namespace(), issue.name());
        let events = of_incident::<AuditEvent>(&snapshot, namespace, name);
        if let Some(reason) = why_not_acknowledged(issue, &events, at, Timestamp::now()) {
            return Ok(Some(reason));
        }
        let target = format!("incidents/{name}/acknowledge?namespace={namespace}");
        self.post(caller, &target, json!({})).await?;
        Ok(None)
    }

    async fn post(&self, caller: &Caller, target: &str, body: Value) -> Result<(), Error> {
        let request = Request::post(format!("/api/v1/{target}"))
            .header(header::CONTENT_TYPE, "application/json")
            .extension(AuthResult(Ok(Arc::new(caller.clone()))))
            .body(Body::from(body.to_string()))
            .map_err(Error::internal)?;
        let Ok(mut response) = self.routes.clone().oneshot(request).await;
        match response.extensions_mut().remove::<Error>() {
            Some(error) => Err(error),
            None if response.status().is_success() => Ok(()),
            None => Err(Error::unavailable(response.status().to_string())),
        }
    }
}
