//! The webhook of a PagerDuty channel. It can acknowledge only the incidents that this channel has
//! paged, because the author of a policy knows its secret.

use super::{Api, Outcome, is_loading};
use crate::{
    auth::authentication::Caller,
    http::{client_ip::ClientIp, payload},
    rest::{self, Error},
    state::AppState,
};
use axum::{
    Extension, Router,
    body::Body,
    extract::{Path, State},
    routing::post,
};
use http::{HeaderMap, StatusCode};
use opsdeck_api::{
    Reason, Role,
    access::{Grant, Grants},
};
use opsdeck_channels::Acknowledgement;
use opsdeck_domain::{access::principal::Principal, incidents::record::responses::Responder};

/// The id of the channel follows.
pub(crate) const PREFIX: &str = "/hooks/pagerduty/";

const NOT_SIGNED: &str = "invalid signature: check the channel in the URL, and its webhook_secret";

/// `routes` is the REST API without layers.
pub(crate) fn router(app: &AppState, routes: Router) -> Router {
    let api = Api {
        app: app.clone(),
        routes,
    };
    let hook = Router::new().route(&format!("{PREFIX}{{*channel}}"), post(receive));
    rest::with_public_layers(hook.with_state(api), app)
}

/// PagerDuty repeats a request after 429 and 5xx, and turns the webhook off after other errors. So
/// a signed event without an effect is accepted, too.
async fn receive(
    State(api): State<Api>,
    Path(id): Path<String>,
    Extension(ClientIp(client)): Extension<ClientIp>,
    headers: HeaderMap,
    body: Body,
) -> Result<StatusCode, Error> {
    let body = payload::read_in_time(body, payload::MAX_BODY_BYTES).await?;
    if is_loading(&api.app) {
        return Err(Error::unavailable("the incidents are still being loaded"));
    }
    let (directory, snapshot) = (&api.app.notifications, api.app.catalog.snapshot());
    let channel = match directory.pagerduty(&snapshot, &id).await {
        Some(Ok(channel)) if channel.verifies(&headers, &body) => channel,
        unverified => {
            api.app.access.limits.check_host(client)?;
            return Err(match unverified {
                Some(Err(_)) => Error::unavailable("the channel is not ready: see Settings in Opsdeck"),
                _ => Error::unauthorized(NOT_SIGNED),
            });
        }
    };
    let Some(event) = Acknowledgement::parse(&body) else {
        return Ok(StatusCode::ACCEPTED);
    };
    let caller = caller(&event, &id, directory.scope_of(&snapshot, &id)?);
    let issues = directory.paged_incidents(&snapshot, &id, &channel, &event);
    if issues.is_empty() {
        let reason = "The channel has paged no open incident with this key or title.";
        tracing::info!(channel = id, reason, "acknowledgement in PagerDuty ignored");
    }
    for issue in issues {
        let responder = Responder::in_pager(&caller.grants.scope(Role::Operator));
        let result = api.acknowledge(&caller, responder, &issue, event.at).await;
        let ignored = match result {
            Err(error) if error.status().is_server_error() || error.reason() == Reason::Conflict => {
                return Err(error.into_retryable());
            }
            Err(ref error) => Some(error.message()),
            Ok(Outcome::Ignored(reason)) => Some(reason),
            Ok(Outcome::Acknowledged(_)) => None,
        };
        if let Some(reason) = ignored {
            tracing::info!(channel = id, reason, "acknowledgement in PagerDuty ignored");
        }
    }
    Ok(StatusCode::ACCEPTED)
}

fn caller(event: &Acknowledgement, channel: &str, namespaces: Option<Vec<String>>) -> Caller {
    // The suffix keeps a name from PagerDuty apart from the people and keys of Opsdeck.
    let principal = Principal {
        via: Some(format!("PagerDuty, user {}, channel {channel}", event.user_id)),
        ..Principal::key(format!("{} (PagerDuty)", event.user_name))
    };
    let grant = Grant {
        role: Role::Operator,
        namespaces,
    };
    Caller::of_reply(principal, Grants(vec![grant]))
}
