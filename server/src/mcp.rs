//! Connects the tools of `opsdeck_mcp` to the REST API, in process.

mod endpoint;

pub use endpoint::{PATH, is_mcp, router};

use crate::{
    auth::authentication::{AuthResult, Caller},
    http::load_limits::{MAX_PARSED_BYTES, MAX_WAITS_PER_KEY},
    rest,
    state::{App, AppState},
};
use axum::{
    Router,
    body::{Body, to_bytes},
};
use bytes::Bytes;
use http::{Request, Response};
use opsdeck_api::{
    Role,
    access::{Grant, Grants},
};
use opsdeck_controllers::{investigations, runtime::Statuses};
use opsdeck_domain::access::principal::Principal;
use opsdeck_mcp::{Backend, BoxFuture};
use std::sync::Arc;
use tower::ServiceExt as _;

/// The API with the permissions of one caller, who cannot vote whatever its role is.
#[derive(Debug)]
pub struct Agent {
    pub app: AppState,
    api: Router,
    caller: Arc<Caller>,
    /// Scheme, host and port of the dashboard.
    origin: String,
}

impl Agent {
    pub fn new(app: AppState, api: Router, caller: Caller, origin: String) -> Self {
        Self {
            app,
            api,
            caller: Arc::new(caller.into_agent()),
            origin,
        }
    }

    /// Returns the API for the reading tools of an investigation. Live logs need the role operator,
    /// which the person who starts a run has.
    pub fn of_run(app: AppState, namespace: &str) -> Self {
        let grant = Grant {
            role: Role::Operator,
            namespaces: Some(vec![namespace.to_owned()]),
        };
        let caller = Caller::of_reply(Principal::key("investigation"), Grants(vec![grant]));
        let api = rest::with_internal_layers(rest::router(app.clone()), &app);
        Self::new(app, api, caller, String::new())
    }
}

impl investigations::Api for App {
    fn confined_to(self: Arc<Self>, namespace: &str) -> Box<dyn Backend> {
        Box::new(Agent::of_run(self, namespace))
    }

    fn controllers(&self) -> &Statuses {
        &self.controllers
    }
}

impl Backend for Agent {
    fn send(&self, mut request: Request<Bytes>) -> BoxFuture<'_, Result<Response<Bytes>, String>> {
        request.extensions_mut().insert(AuthResult(Ok(self.caller.clone())));
        Box::pin(async move {
            let Ok(response) = self.api.clone().oneshot(request.map(Body::from)).await;
            let (parts, body) = response.into_parts();
            let body = to_bytes(body, MAX_PARSED_BYTES).await;
            let body = body.map_err(|error| format!("The response cannot be read ({error}). Select less."))?;
            Ok(Response::from_parts(parts, body))
        })
    }

    fn url(&self, page: &str) -> String {
        format!("{}{}{page}", self.origin, self.app.base_path)
    }

    fn has_source_code(&self, namespace: &str) -> bool {
        self.app
            .source_code
            .as_ref()
            .is_some_and(|code| code.grants.covers(namespace))
    }

    fn start_wait(&self) -> Result<BoxFuture<'static, ()>, String> {
        let permit = self.app.load_limits.waits.acquire(&self.caller.id).ok_or_else(|| {
            format!("You have {MAX_WAITS_PER_KEY} waits in progress. Wait until one has ended, or pass `seconds: 0`.")
        })?;
        let shutdown = self.app.shutdown.started.clone();
        Ok(Box::pin(async move {
            shutdown.cancelled().await;
            drop(permit);
        }))
    }
}
