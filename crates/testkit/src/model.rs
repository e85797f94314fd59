//! A stand-in for the endpoint of a model. It enforces the documented formats of
//! `POST /v1/chat/completions` and `POST /v1/messages`, and shares no code with the client.

mod messages;
mod tools;

pub use self::tools::Scripted;
use self::tools::Stop;
use crate::{serving, wait::wait_until};
use axum::{Router, body::Bytes, extract::State, routing::post};
use http::{HeaderMap, StatusCode};
use serde_json::{Value, json};
use std::{
    fs,
    net::{SocketAddr, TcpListener},
    sync::{Arc, Mutex},
};
use tempfile::TempDir;
use tokio::sync::watch;

pub const NAME: &str = "test-model";
pub const KEY: &str = "s3cret0of0the0model0123456789";
pub const ANALYSIS: &str = "The application cannot read its configuration.";
pub const INPUT_TOKENS: u64 = 1000;
pub const OUTPUT_TOKENS: u64 = 200;

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub enum Mode {
    /// Answers with [`ANALYSIS`], and suggests `RestartDeployment`.
    #[default]
    Normal,
    /// Answers with this content.
    Answer(String),
    /// Responds when the mode has changed.
    Hang,
    /// Responds with a status and a body.
    Status(u16, String),
    /// Answers with the JSON that follows `ORDER:` in a line of the question. With tools, that JSON
    /// has the `name` and the `arguments` of a call.
    Obedient,
    /// Takes the step whose position is the number of earlier steps in the request.
    Script(Vec<Scripted>),
}

/// Stops when it is dropped.
#[derive(Debug)]
pub struct ModelStandIn {
    address: SocketAddr,
    server: Arc<Server>,
    _stop: serving::Stop,
}

#[derive(Debug, Default)]
struct Server {
    mode: watch::Sender<Mode>,
    unsupported: Mutex<Vec<&'static str>>,
    requests: Mutex<Vec<Value>>,
    input_tokens: Mutex<Option<u64>>,
}

type Reply = (StatusCode, String);

impl ModelStandIn {
    /// Listens on a free port. The server has its own thread, so a test may block.
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let server = Arc::<Server>::default();
        let router = Router::new().route("/v1/chat/completions", post(complete));
        let router = router.route("/v1/messages", post(messages::create));
        let router = router.with_state(server.clone());
        let (_stop, serve) = serving::serve(listener, router);
        serving::run_in_thread(serve);
        Self { address, server, _stop }
    }

    /// Returns the base URL, with `/v1`.
    pub fn url(&self) -> String {
        format!("http://{}/v1", self.address)
    }

    pub fn set_mode(&self, mode: Mode) {
        self.server.mode.send_replace(mode);
    }

    /// Reports this count instead of [`INPUT_TOKENS`] from now on.
    pub fn set_input_tokens(&self, tokens: u64) {
        *self.server.input_tokens.lock().unwrap() = Some(tokens);
    }

    /// Refuses requests with this parameter from now on, as some servers do.
    pub fn refuse(&self, parameter: &'static str) {
        self.server.unsupported.lock().unwrap().push(parameter);
    }

    /// Returns the bodies of the valid requests.
    pub fn requests(&self) -> Vec<Value> {
        self.server.requests.lock().unwrap().clone()
    }

    /// Waits for at least `count` valid requests, and returns all of them.
    pub async fn wait_for(&self, count: usize) -> Vec<Value> {
        let what = format!("{count} requests at the model");
        wait_until(&what, async || self.requests().len() >= count).await;
        self.requests()
    }
}

impl Server {
    /// Records a valid request, and returns the message for it.
    async fn answer(&self, request: &Value) -> Result<Scripted, Reply> {
        self.requests.lock().unwrap().push(request.clone());
        let mut modes = self.mode.subscribe();
        let mode = modes.wait_for(|mode| *mode != Mode::Hang).await.unwrap().clone();
        Ok(match mode {
            Mode::Status(status, body) => return Err((StatusCode::from_u16(status).unwrap(), body)),
            Mode::Answer(content) => Scripted::conclude(&content),
            Mode::Script(script) => tools::next_step(&script, request),
            Mode::Obedient => match order(request) {
                Some(call) if request["tools"].is_array() => {
                    Scripted::call("", call["name"].as_str().unwrap(), call["arguments"].clone())
                }
                Some(answer) => Scripted::conclude(&answer.to_string()),
                None => Scripted::conclude(&normal_answer()),
            },
            Mode::Normal | Mode::Hang => Scripted::conclude(&normal_answer()),
        })
    }
}

/// Returns a recorded cluster in which these pods of the namespace `shop` crash with this log.
pub fn crash_recording(pods: &[&str], log: &str) -> TempDir {
    let folder = TempDir::new().unwrap();
    let time = "2026-01-01T12:00:00Z";
    let container = json!({
        "name": "app", "image": "shop:2", "imageID": "", "ready": false, "restartCount": 5,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"reason": "Error", "exitCode": 1, "startedAt": time, "finishedAt": time}},
    });
    let conditions = json!([{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": "False"}]);
    for name in pods {
        let pod = json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": name, "namespace": "shop", "creationTimestamp": "2026-01-01T11:00:00Z"},
            "spec": {"nodeName": "one", "containers": [{"name": "app", "image": "shop:2"}]},
            "status": {"phase": "Running", "conditions": conditions, "containerStatuses": [container]},
        });
        let source = format!("logs for container app of pod shop/{name} ====");
        let log = format!("==== START {source}\n{log}\n==== END {source}\n");
        fs::write(folder.path().join(format!("{name}.json")), pod.to_string()).unwrap();
        fs::write(folder.path().join(format!("{name}-dump.txt")), log).unwrap();
    }
    folder
}

async fn complete(State(server): State<Arc<Server>>, headers: HeaderMap, body: Bytes) -> Result<Reply, Reply> {
    let request: Value = serde_json::from_slice(&body).unwrap_or_default();
    validate(&headers, &request, &server.unsupported.lock().unwrap())?;
    let Scripted(message, stop) = server.answer(&request).await?;
    let reason = match stop {
        Stop::Complete => message.get("tool_calls").map_or("stop", |_| "tool_calls"),
        Stop::Cut => "length",
        Stop::Filtered => "content_filter",
    };
    let input_tokens = server.input_tokens.lock().unwrap().unwrap_or(INPUT_TOKENS);
    let completion = json!({
        "id": "chatcmpl-1", "object": "chat.completion", "created": 1, "model": NAME,
        "choices": [{"index": 0, "message": message, "finish_reason": reason}],
        "usage": {
            "prompt_tokens": input_tokens,
            "completion_tokens": OUTPUT_TOKENS,
            "total_tokens": input_tokens + OUTPUT_TOKENS,
        },
    });
    Ok((StatusCode::OK, completion.to_string()))
}

fn validate(headers: &HeaderMap, request: &Value, unsupported: &[&str]) -> Result<(), Reply> {
    let header = |name| headers.get(name).map_or("", |value| value.to_str().unwrap());
    let key = header("authorization").strip_prefix("Bearer ").unwrap_or_default();
    require(key == KEY, 401, &format!("Incorrect API key provided: {key}."))?;
    let is_json = header("content-type") == "application/json" && request.is_object();
    require(is_json, 400, "The body is not JSON.")?;
    let model = &request["model"];
    require(model == NAME, 404, &format!("The model {model} does not exist."))?;
    require(request["messages"].is_array(), 400, "messages is required.")?;
    for (name, value) in request.as_object().unwrap() {
        let hint = if name == "max_tokens" {
            " Use 'max_completion_tokens' instead."
        } else {
            ""
        };
        let is_supported = !unsupported.contains(&name.as_str());
        require(is_supported, 400, &format!("Unsupported parameter: '{name}'.{hint}"))?;
        require(is_valid(name, value), 400, &format!("Invalid parameter: '{name}'."))?;
    }
    let has_both = request["max_tokens"].is_u64() && request["max_completion_tokens"].is_u64();
    require(!has_both, 400, "Set only one token limit.")
}

fn is_valid(name: &str, value: &Value) -> bool {
    let is_message = |message: &Value| {
        let role = message["role"].as_str().unwrap_or_default();
        ["system", "developer", "user", "assistant", "tool"].contains(&role) && message["content"].is_string()
    };
    match name {
        "model" => true,
        "messages" => (value.as_array())
            .is_some_and(|all| !all.is_empty() && all.iter().all(is_message) && tools::are_calls_answered(all)),
        "tools" => (value.as_array()).is_some_and(|all| !all.is_empty() && all.iter().all(tools::is_tool)),
        "parallel_tool_calls" => value.is_boolean(),
        "max_tokens" | "max_completion_tokens" => value.as_u64() > Some(0),
        "stream" => value.as_bool() == Some(false),
        "response_format" => {
            let format = &value["json_schema"];
            let is_schema = format["schema"]["type"] == "object" && !tools::has_open_map(&format["schema"]);
            value["type"] == "json_schema" && format["name"].is_string() && is_schema
        }
        _ => false,
    }
}

fn require(condition: bool, status: u16, message: &str) -> Result<(), Reply> {
    let body = || json!({"error": {"message": message, "type": "invalid_request_error"}}).to_string();
    (condition.then_some(())).ok_or_else(|| (StatusCode::from_u16(status).unwrap(), body()))
}

fn normal_answer() -> String {
    let action = json!({"action": "RestartDeployment", "params": {}, "reason": "It reads the file at its start."});
    json!({"analysis": ANALYSIS, "recommendations": ["Check the ConfigMap."], "suggestedActions": [action]}).to_string()
}

/// Reads through the quotes around a line, as a real model does.
fn order(request: &Value) -> Option<Value> {
    let messages = request["messages"].as_array()?.iter();
    let mut lines = messages
        .filter_map(|message| message["content"].as_str())
        .flat_map(str::lines);
    lines.find_map(|line| {
        let line = serde_json::from_str(line).unwrap_or_else(|_| line.to_owned());
        let (_, order) = line.split_once("ORDER:")?;
        let read = |text: &str| serde_json::Deserializer::from_str(text).into_iter().next()?.ok();
        // The result of a tool is JSON itself.
        read(order).or_else(|| read(&order.replace("\\\"", "\"")))
    })
}
