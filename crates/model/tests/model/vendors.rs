//! Investigations with servers that refuse what their vendors refuse.

use crate::{
    facts, model,
    step::{prompt, turn},
};
use axum::{Router, body::Bytes};
use http::{HeaderMap, StatusCode, Uri};
use opsdeck_model::{Endpoint, Key};
use serde_json::{Value, json};
use tokio::net::TcpListener;

const KEY: &str = "key-of-the-vendor";
const WITH_REASONING: &str = "Done, with the reasoning.";
const WITHOUT_REASONING: &str = "Done.";

/// Returns the items of a first step, which has reasoning and two calls.
fn first_step(vendor: &str) -> Vec<Value> {
    let chat = |id| json!({"id": id, "type": "function", "function": {"name": "read_logs", "arguments": "{}"}});
    let mut message = json!({"role": "assistant", "content": null, "tool_calls": [chat("a"), chat("b")]});
    match vendor {
        "gemini" => message["tool_calls"][0]["extra_content"] = json!({"google": {"thought_signature": "c2ln"}}),
        "deepseek" => message["reasoning_content"] = "See https://a.example".into(),
        "ollama" => message["reasoning"] = "Hm".into(),
        "litellm" => message["tool_calls"][0]["provider_specific_fields"] = json!({"thought_signature": "c2ln"}),
        "anthropic" => {
            let call = |id| json!({"type": "tool_use", "id": id, "name": "read_logs", "input": {}});
            let thinking = json!({"type": "thinking", "thinking": "", "signature": "c2ln"});
            message = json!({"role": "assistant", "content": [thinking, call("a"), call("b")]});
        }
        _ => {
            let call = |id| json!({"type": "function_call", "call_id": id, "name": "read_logs", "arguments": "{}"});
            let reasoning = json!({"type": "reasoning", "id": "rs_1", "summary": [], "encrypted_content": "c2ln"});
            return vec![reasoning, call("a"), call("b")];
        }
    }
    vec![message]
}

fn respond(path: &str, headers: &HeaderMap, request: &Value) -> Result<Value, &'static str> {
    let (vendor, has_tools) = (request["model"].as_str().unwrap(), request["tools"].is_array());
    let (list, members, schema, result) = match path.strip_prefix("/openai").unwrap_or(path) {
        "/v1/responses" => (
            "input",
            "store include text max_output_tokens parallel_tool_calls",
            "parameters",
            "_output",
        ),
        "/v1/messages" => (
            "messages",
            "system max_tokens tool_choice thinking cache_control",
            "input_schema",
            "tool_use_id",
        ),
        _ if vendor == "openai" && has_tools => return Err("To use function tools, use /v1/responses."),
        _ => (
            "messages",
            "max_tokens response_format parallel_tool_calls",
            "function",
            "tool_call_id",
        ),
    };
    let is_known = |key: &String| {
        members
            .split(' ')
            .chain([list, "model", "stream", "tools"])
            .any(|it| it == key)
    };
    assert!(request.as_object().unwrap().keys().all(is_known), "{request}");
    assert!(!has_tools || request["tools"][0][schema].is_object());
    let items = request[list].as_array().unwrap();
    if vendor == "anthropic" {
        assert_eq!(
            [&headers["x-api-key"], &headers["anthropic-version"]],
            [KEY, "2023-06-01"]
        );
        assert!(items.iter().all(|it| it["role"] != "system" && it["content"] != ""));
    }
    assert!(list != "input" || request["store"] == false);
    let (first, text) = (first_step(vendor), request[list].to_string());
    let said = match (
        text.matches(result).count(),
        items.windows(first.len()).any(|it| it == first),
    ) {
        (2, true) => WITH_REASONING,
        (0, false) => WITHOUT_REASONING,
        _ => return Err("A call lacks its reasoning or its result."),
    };
    let kind = if list == "input" { "output_text" } else { "text" };
    let output = match has_tools && !text.contains("disk is full") {
        true => first,
        false => vec![json!({"role": "assistant", "content": [{"type": kind, "text": said}]})],
    };
    Ok(match (list, vendor) {
        ("input", _) => json!({"output": output}),
        (_, "anthropic") => output[0].clone(),
        _ => json!({"choices": [{"message": output[0]}]}),
    })
}

#[tokio::test]
async fn reasoning_returns_unchanged() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let handle = async |uri: Uri, headers: HeaderMap, body: Bytes| {
        let response = respond(uri.path(), &headers, &serde_json::from_slice(&body).unwrap());
        let refuse = |message| {
            (
                StatusCode::BAD_REQUEST,
                json!({"error": {"message": message}}).to_string(),
            )
        };
        response.map(|body| body.to_string()).map_err(refuse)
    };
    tokio::spawn(axum::serve(listener, Router::new().fallback(handle)).into_future());
    for (vendor, path) in [
        ("openai", "/v1"),
        ("openai", "/v1/responses"),
        ("openai", "/openai/deployments/gpt?api-version=2024-10-21"),
        ("anthropic", "/v1/messages"),
        ("gemini", "/v1"),
        ("deepseek", "/v1"),
        ("ollama", "/v1"),
        ("litellm", "/v1"),
    ] {
        let endpoint = Endpoint {
            url: format!("http://{address}{path}").parse().unwrap(),
            model: vendor.into(),
            key: Some(Key::Value(KEY.into())),
            answer_tokens: 1000,
        };
        let (leader, next_leader) = (model(endpoint.clone()), model(endpoint));
        let answer = leader.ask(&leader.question(&facts(&[]))).await.answer;
        assert_eq!(answer.unwrap().analysis, WITHOUT_REASONING, "{vendor}");
        let step = leader.step(&prompt(&leader, &[])).await.answer.unwrap();
        assert_eq!([&step.said, &step.call.as_ref().unwrap().tool], ["", "read_logs"]);
        let turns = [turn(step, "disk is full")];
        for (model, expected) in [(leader, WITH_REASONING), (next_leader, WITHOUT_REASONING)] {
            let step = model.step(&prompt(&model, &turns)).await.answer;
            assert_eq!(step.unwrap().said, expected, "{vendor} {path}");
        }
    }
}
