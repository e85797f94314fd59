//! Passes an agent's requests to the model, with Opsdeck's key and within the run's budget.
//!
//! The most that a request can cost is stored before it is sent. So neither parallel requests, nor
//! several replicas, nor a crash can exceed the budget.

use super::{Call, Port, Rejection, read_body};
use axum::{
    body::Body,
    extract::State,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use futures_util::stream;
use http::{HeaderMap, StatusCode, header};
use opsdeck_code_fixes::{
    protocol::Holder,
    relay::{self, Checked, MAX_REQUEST_BYTES, Meter},
    run::Unexpected,
};
use opsdeck_model::Key;
use opsdeck_outgoing::{Chunks, Limits};
use secrecy::ExposeSecret as _;
use std::{sync::Arc, time::Duration};
use tokio::sync::{mpsc, oneshot};

const LIMITS: Limits = Limits {
    timeout: Duration::from_mins(10),
    // A stream has an event of some hundred bytes for each token.
    max_response_bytes: 32 << 20,
};
const MAX_ERROR_BYTES: usize = 16 << 10;
/// Claude Code selects features with the first. Those that reach other hosts also need a member
/// that [`relay::check`] leaves out. Codex sends the second if its tools are in the conversation.
const PASSED_HEADERS: [&str; 2] = ["anthropic-beta", "x-openai-internal-codex-responses-lite"];
const NO_BUDGET: &str = "the run has no tokens or requests left for this request";

pub(super) async fn relay(
    State(port): State<Arc<Port>>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Rejection> {
    let call = port.admit(&headers, Holder::Agent, true).await?;
    call.require_working()?;
    let body = read_body(body, MAX_REQUEST_BYTES).await?;
    let (api, model) = (call.port.runner.model.url.api(), call.stored.run.model.clone());
    let checked = call.port.compute(move || relay::check(api, &body, &model)).await?;
    let checked = checked.map_err(Rejection::invalid)?;
    // The task goes on if the agent disconnects, because the provider charges for the answer anyway.
    let (respond, response) = oneshot::channel();
    tokio::spawn(exchange(call, checked, headers, respond));
    response.await.map_err(Rejection::unavailable)
}

async fn exchange(call: Call, request: Checked, headers: HeaderMap, respond: oneshot::Sender<Response>) {
    let reserved = request.max_tokens;
    let (head, chunks) = match send(&call, request, &headers).await {
        Ok(response) => response.into_parts(),
        Err(refusal) => return drop(respond.send(*refusal)),
    };
    let content_type = head.headers.get(header::CONTENT_TYPE);
    let meter = Meter::new(content_type.is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream")));
    let (sender, mut receiver) = mpsc::channel(1);
    let mut response = Response::new(Body::from_stream(stream::poll_fn(move |task| receiver.poll_recv(task))));
    (response.headers_mut()).extend(content_type.map(|kind| (header::CONTENT_TYPE, kind.clone())));
    drop(respond.send(response));
    let used = forward(chunks, meter, &sender).await;
    // The response ends after the write, so that the next request finds the room in the budget.
    settle(&call, reserved, used.unwrap_or(reserved)).await;
}

/// Returns the model's successful response, or else the response for the agent.
async fn send(call: &Call, request: Checked, headers: &HeaderMap) -> Result<http::Response<Chunks>, Box<Response>> {
    let reject = |rejection: Rejection| Box::new(rejection.into_response());
    let (runner, reserved) = (&call.port.runner, request.max_tokens);
    let key = runner.model.key.as_ref().map(Key::read).transpose();
    let key = key.map_err(|error| reject(failed(&error)))?;
    let key = key.as_ref().map(|key| key.expose_secret());
    let request = runner.model.post(runner.model.url.api(), request.body.into(), key);
    let mut request = request.map_err(|error| reject(failed(&error)))?;
    for name in PASSED_HEADERS {
        if let Some(value) = headers.get(name) {
            request.headers_mut().insert(name, value.clone());
        }
    }
    let has_room = call.change(|run| {
        if !run.is_working() {
            return Err(Unexpected::Changed);
        }
        Ok(run.budget.reserve(reserved))
    });
    if !has_room.await.map_err(reject)? {
        return Err(reject(Rejection(StatusCode::PAYMENT_REQUIRED, NO_BUDGET.into())));
    }
    let (used, refusal) = match runner.client.stream(request, LIMITS).await {
        Ok(response) if response.status().is_success() => return Ok(response),
        Ok(response) => (0, without_key(response, key).await),
        // The model can have worked on the request.
        Err(error @ opsdeck_outgoing::Error::Timeout { .. }) => (reserved, failed(&error).into_response()),
        Err(error) => (0, failed(&error).into_response()),
    };
    settle(call, reserved, used).await;
    Err(Box::new(refusal))
}

/// Returns the tokens of the response, or None if it has ended without them.
async fn forward(
    mut chunks: Chunks,
    mut meter: Meter,
    agent: &mpsc::Sender<Result<Bytes, &'static str>>,
) -> Option<u64> {
    loop {
        match chunks.next().await {
            Ok(Some(chunk)) => {
                meter.add(&chunk);
                let _ = agent.send(Ok(chunk)).await;
            }
            Ok(None) => return meter.finish(),
            Err(_) => {
                let _ = agent.send(Err("the response of the model has broken off")).await;
                return None;
            }
        }
    }
}

/// Passes an error of the provider on. Some providers repeat the key in it.
async fn without_key(response: http::Response<Chunks>, key: Option<&str>) -> Response {
    let (head, mut chunks) = response.into_parts();
    let mut bytes = Vec::new();
    while let Ok(Some(chunk)) = chunks.next().await {
        bytes.extend(chunk);
        if bytes.len() > MAX_ERROR_BYTES {
            bytes.clear();
            break;
        }
    }
    let mut text = String::from_utf8_lossy(&bytes).into_owned();
    if let Some(key) = key {
        text = text.replace(key, opsdeck_domain::masking::MASK);
    }
    if head.status == StatusCode::UNAUTHORIZED {
        return Rejection(head.status, "the provider does not accept Opsdeck's model key".into()).into_response();
    }
    let mut response = (head.status, text).into_response();
    for name in [header::CONTENT_TYPE, header::RETRY_AFTER] {
        if let Some(value) = head.headers.get(&name) {
            response.headers_mut().insert(name, value.clone());
        }
    }
    response
}

/// If the write fails, the reservation stays, and counts as used.
async fn settle(call: &Call, reserved: u64, used: u64) {
    let settled = call.change(|run| {
        run.budget.settle(reserved, used);
        Ok(())
    });
    let _ = settled.await;
}

/// Only the log gets the error, because it names hosts and files.
fn failed(error: &dyn std::error::Error) -> Rejection {
    tracing::warn!(%error, "the model request of a coding agent has failed");
    let message = "Opsdeck cannot ask the model. The log of the server has the reason";
    Rejection(StatusCode::BAD_GATEWAY, message.into())
}
