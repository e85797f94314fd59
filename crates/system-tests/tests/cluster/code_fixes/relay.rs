//! The model requests of an agent, and a model that streams the Messages API.

use super::{
    lab::{Lab, MODEL_KEY, SHOP},
    pod::Pod,
};
use axum::{
    Router,
    body::{Body, Bytes},
    extract::State,
    response::{IntoResponse as _, Response},
    routing::post,
};
use futures_util::{StreamExt as _, stream};
use http::{HeaderMap, Request, StatusCode};
use opsdeck_outgoing::{Chunks, Client, Limits};
use opsdeck_testkit::{client, wait::TIMEOUT};
use serde_json::{Value, json};
use std::{
    convert::Infallible,
    net::SocketAddr,
    sync::{Arc, Mutex},
};
use tokio::{net::TcpListener, sync::Semaphore};

/// The tokens of the answers in [`check`].
pub(super) const USED_TOKENS: u64 = PARALLEL_REQUESTS as u64 * 1007;
const PARALLEL_REQUESTS: usize = 4;
const PATH: &str = "/v1/messages";
const FIRST_EVENT: &str = "data: {\"message\":{\"usage\":{\"input_tokens\":1000,\"output_tokens\":1}}}\n\n";
const LAST_EVENT: &str = "data: {\"usage\":{\"output_tokens\":7}}\n\n";
const LIMITS: Limits = Limits {
    timeout: TIMEOUT,
    max_response_bytes: 1 << 20,
};

#[derive(Clone)]
pub(super) struct Model {
    pub address: SocketAddr,
    requests: Arc<Mutex<Vec<(HeaderMap, Value)>>>,
    /// Each answer needs a permit for its last event.
    endings: Arc<Semaphore>,
}

impl Model {
    pub(super) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let model = Self {
            address: listener.local_addr().unwrap(),
            requests: Arc::default(),
            endings: Arc::new(Semaphore::new(0)),
        };
        let router = Router::new().route(PATH, post(answer)).with_state(model.clone());
        tokio::spawn(axum::serve(listener, router).into_future());
        model
    }
}

/// Refuses a request without `stream`, and repeats its key as some providers do.
async fn answer(State(model): State<Model>, headers: HeaderMap, body: Bytes) -> Response {
    let body: Value = serde_json::from_slice(&body).unwrap();
    model.requests.lock().unwrap().push((headers.clone(), body.clone()));
    if body["stream"] != true {
        return (
            StatusCode::BAD_REQUEST,
            format!("Not for the key {:?}", headers["x-api-key"]),
        )
            .into_response();
    }
    let last = stream::once(async move {
        model.endings.acquire().await.unwrap().forget();
        LAST_EVENT
    });
    let events = stream::iter([FIRST_EVENT]).chain(last).map(Ok::<_, Infallible>);
    ([("content-type", "text/event-stream")], Body::from_stream(events)).into_response()
}

fn question(text: &str, is_stream: bool) -> Value {
    json!({
        "model": "large", "max_tokens": 100, "stream": is_stream, "messages": [{"role": "user", "content": text}],
        "tools": [{"type": "web_search_20250305", "name": "web_search"}],
    })
}

async fn send(pod: &Pod, token: &str, body: &Value) -> http::Response<Chunks> {
    let url = format!("{}{PATH}?beta=true", pod.variable("agent", "ANTHROPIC_BASE_URL"));
    let request = Request::post(url).header("x-api-key", token).header("cookie", "a=1");
    let client = Client::new(Vec::new(), |_| Ok(None)).unwrap();
    client
        .stream(request.body(body.to_string().into()).unwrap(), LIMITS)
        .await
        .unwrap()
}

pub(super) async fn check(lab: &Lab, pod: &Pod) {
    let (token, own_token) = (
        pod.variable("agent", "ANTHROPIC_API_KEY"),
        pod.variable("fetch", "OPSDECK_RUN_TOKEN"),
    );
    for (method, path, status) in [
        ("GET", "/run/archive", 401),
        ("POST", "/run/claim", 401),
        ("POST", "/run/result", 401),
        ("POST", "/v1/files", 404),
        ("GET", "/api/v1/incidents", 404),
    ] {
        let response = client::send(lab.port, method, path, &[("x-api-key", token)], "");
        assert_eq!(response.unwrap().status, status, "{path}");
    }
    for (token, body, status) in [
        (own_token, question("", true), 401),
        (token, json!([]), 400),
        (token, question(&"a".repeat(2 << 20), true), 413),
        (token, question(&"a".repeat(100_000), true), 402),
    ] {
        assert_eq!(send(pod, token, &body).await.status(), status);
    }
    assert_eq!(lab.model.requests.lock().unwrap().len(), 0);

    let mut answers = Vec::new();
    for _ in 0..PARALLEL_REQUESTS {
        let mut answer = send(pod, token, &question("Fix it.", true)).await;
        assert_eq!(answer.headers()["content-type"], "text/event-stream");
        assert_eq!(answer.body_mut().next().await.unwrap().unwrap(), FIRST_EVENT);
        answers.push(answer.into_body());
    }
    assert_eq!(send(pod, token, &question("", true)).await.status(), 429);
    lab.model.endings.add_permits(PARALLEL_REQUESTS);
    for answer in answers {
        assert_eq!(answer.all().await.unwrap(), LAST_EVENT);
    }
    let (headers, body) = lab.model.requests.lock().unwrap().remove(0);
    assert!(
        headers["x-api-key"] == MODEL_KEY && !headers.contains_key("cookie"),
        "{headers:?}"
    );
    assert!(body["model"] == "small" && body["tools"] == json!([]), "{body}");

    let (head, refusal) = send(pod, token, &question("", false)).await.into_parts();
    assert_eq!(
        (head.status.as_u16(), refusal.all().await.unwrap()),
        (400, "Not for the key \"***\"".into())
    );
    assert_eq!(lab.newest(SHOP, "first")["usedTokens"], USED_TOKENS);
}

/// Checks that the tokens of a run have ended with its work.
pub(super) async fn is_closed(lab: &Lab, pod: &Pod) {
    let token = pod.variable("agent", "ANTHROPIC_API_KEY");
    assert_eq!(send(pod, token, &question("", true)).await.status(), 403);
    let headers = [("x-api-key", pod.variable("fetch", "OPSDECK_RUN_TOKEN"))];
    assert_eq!(
        client::send(lab.port, "GET", "/run/archive", &headers, "")
            .unwrap()
            .status,
        403
    );
}
