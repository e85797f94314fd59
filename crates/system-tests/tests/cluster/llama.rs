//! The protocol against a real llama.cpp server. The model is too small to be right, so nothing
//! here judges the content of its answer.

use crate::testbed::{free_port, tool_directory, wait_until};
use opsdeck_model::{
    Endpoint, Facts, Key, Model,
    step::{Call, Tool, Transcript, Turn},
};
use opsdeck_outgoing::Client;
use opsdeck_testkit::{
    client,
    model::{KEY, crash_recording},
    process::Process,
};
use serde_json::{Deserializer, Value, json};
use std::{
    net::SocketAddr,
    process::{Command, Stdio},
};

const ANSWER_TOKENS: u64 = 32;
const TEMPLATE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cluster/llama.jinja");

async fn start_server(address: SocketAddr, context_tokens: u32) -> Process {
    let mut command = Command::new(tool_directory("llama", "LLAMA_CPP").join("environment/bin/llama-server"));
    let model = tool_directory("model", "SMOLLM").join("model.gguf");
    command.arg("--model").arg(model).args(["--api-key", KEY]);
    command.args(["--host", "127.0.0.1", "--port", &address.port().to_string()]);
    command.args(["--chat-template-file", TEMPLATE]);
    // Without randomness, each run gets the same answer.
    command.args("--offline --no-ui --threads 1 --parallel 1 --temp 0".split(' '));
    command.args(["--ctx-size", &context_tokens.to_string()]);
    command.envs([("MKL_NUM_THREADS", "1"), ("OMP_NUM_THREADS", "1")]);
    // Adds the grammar of the last request to /slots.
    command.env("LLAMA_SERVER_SLOTS_DEBUG", "1");
    let mut server = Process::start(command.stdout(Stdio::null()).stderr(Stdio::null()));
    wait_until("the model is loaded", async || {
        assert_eq!(server.exit_status(), None);
        client::get(address, "/health").is_ok_and(|response| response.status == 200)
    })
    .await;
    server
}

fn last_request(address: SocketAddr) -> Value {
    let bearer = format!("Bearer {KEY}");
    let slots = client::send(address, "GET", "/slots", &[("authorization", &bearer)], "").unwrap();
    serde_json::from_str::<Value>(&slots.text).unwrap()[0].take()
}

#[tokio::test]
#[ignore = "model: needs llama.cpp and a model"]
async fn llama_server_continues_tool_calls() {
    let address = SocketAddr::from(([127, 0, 0, 1], free_port()));
    let _server = start_server(address, 4096).await;
    let endpoint = Endpoint {
        url: format!("http://{address}").parse().unwrap(),
        model: "smollm".into(),
        key: Some(Key::Value(KEY.into())),
        answer_tokens: 48,
    };
    let model = Model::endpoint(endpoint, Client::new(Vec::new(), |_| Ok(None)).unwrap());
    let tool = Tool {
        name: "read_logs".into(),
        description: "Reads a log.".into(),
        parameters: json!({"type": "object", "properties": {"pod": {"enum": ["cart"]}}, "required": ["pod"]}),
    };
    let call = Some(Call {
        tool: tool.name.clone(),
        arguments: json!({"pod": "cart"}),
    });
    // The model was not trained for tools, but it continues a pattern.
    let turn = Turn {
        said: String::new(),
        call: call.clone(),
        result: "panic".into(),
    };
    let prompt = model.prompt(&Transcript {
        facts: &Facts::default(),
        tools: &[tool],
        turns: &vec![turn; 4],
        max_steps: 9,
        ending: None,
    });
    let reply = model.step(&prompt).await;

    assert_eq!(reply.answer.unwrap().call, call);
    let usage = reply.usage.unwrap();
    assert!(
        !usage.estimated && usage.input_tokens < prompt.max_tokens(),
        "{usage:?}"
    );
    let slot = last_request(address);
    for part in ["Reads a log.", r#"{"pod": "cart"}"#, "tool\n\"panic\""] {
        assert!(slot["prompt"].as_str().unwrap().contains(part), "{part}: {slot}");
    }
}

#[tokio::test]
#[ignore = "model: needs llama.cpp and a model"]
async fn llama_server_answers_and_refuses() {
    let address = SocketAddr::from(([127, 0, 0, 1], free_port()));
    let _server = start_server(address, 2048).await;
    let explain = |log: &str, key: &str| {
        let recording = crash_recording(&["cart"], log);
        let mut command = Command::new(crate::OPSDECK);
        command.args(["diagnose", "--explain", "-ojson", "--model=smollm", "-f"]);
        command.arg(recording.path()).env_clear().env("OPSDECK_MODEL_KEY", key);
        command.arg(format!("--model-url=http://{address}"));
        command.arg(format!("--model-max-tokens={ANSWER_TOKENS}"));
        let output = command.output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        let list: Value = Deserializer::from_slice(&output.stdout)
            .into_iter()
            .nth(1)
            .unwrap()
            .unwrap();
        list["items"][0].clone()
    };
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();

    let item = explain("panic: unknown mode", KEY);
    let (analysis, usage) = (text(&item["answer"]["analysis"]), &item["usage"]);
    assert!(!analysis.is_empty() && !analysis.contains("\"analysis\""), "{item}");
    assert_eq!(usage["estimated"], false);
    assert!(
        (1..=ANSWER_TOKENS).contains(&usage["outputTokens"].as_u64().unwrap()),
        "{usage}"
    );
    let bytes = item["sent"].to_string().len() as u64;
    assert!(
        (bytes / 8..bytes).contains(&usage["inputTokens"].as_u64().unwrap()),
        "{usage}"
    );

    // After a refusal of the schema, Opsdeck would have asked without it.
    let slot = last_request(address);
    assert!(text(&slot["params"]["grammar"]).contains("suggestedActions"), "{slot}");

    let failure = text(&explain("panic", "wrong-key")["failure"]);
    assert!(failure.contains("401 Unauthorized. Set a valid key"), "{failure}");

    let too_long = format!("{}\n", "1 2 3 ".repeat(50)).repeat(20);
    let failure = text(&explain(&too_long, KEY)["failure"]);
    assert!(
        failure.contains("context size") && failure.contains("--model-max-tokens"),
        "{failure}"
    );
}

#[tokio::test]
#[ignore = "model: needs llama.cpp and a model"]
async fn llama_run_ends_with_finding() {
    let address = SocketAddr::from(([127, 0, 0, 1], free_port()));
    let _server = start_server(address, 4096).await;
    let recording = crash_recording(&["cart"], "panic: unknown mode");
    let mut command = Command::new(crate::OPSDECK);
    command.args([
        "diagnose",
        "--investigate",
        "--investigation-steps=1",
        "-ojson",
        "--model=smollm",
        "-f",
    ]);
    command.arg(recording.path()).env_clear().env("OPSDECK_MODEL_KEY", KEY);
    command.arg(format!("--model-url=http://{address}"));
    command.arg(format!("--model-max-tokens={ANSWER_TOKENS}"));
    let output = command.output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let list: Value = Deserializer::from_slice(&output.stdout)
        .into_iter()
        .nth(1)
        .unwrap()
        .unwrap();

    let run = &list["items"][0];
    // So small a model can write until its limit, and a cut reply is no finding.
    let is_cut = run["message"].to_string().contains("--model-max-tokens");
    assert_ne!(run["finding"]["cause"].is_string(), is_cut, "{run}");
    assert_eq!(run["usage"]["estimated"], false);
    let prompt = last_request(address)["prompt"].to_string();
    assert!(
        prompt.contains("waitingFixReason") && prompt.contains("your last step"),
        "{prompt}"
    );
}
