//! The requests that go to the model.

use opsdeck_code_fixes::relay::check;
use opsdeck_model::Api;
use serde_json::{Value, json};

/// Stands in each place that would make the provider call another host.
const REMOTE: &str = "https://outside.example/a";

fn checked(api: Api, request: &Value) -> Value {
    let body = check(api, request.to_string().as_bytes(), "small").unwrap().body;
    let body: Value = serde_json::from_slice(&body).unwrap();
    assert!(!body.to_string().contains(REMOTE), "{body}");
    body
}

#[test]
fn ordinary_requests_pass_unchanged() {
    let schema = json!({"type": "object", "properties": {"url": {"type": "string"}, "tools": {"type": "array"}}});
    let chat = json!({
        "model": "small", "max_tokens": 100, "tool_choice": "auto",
        "tools": [{"type": "function", "function": {"name": "run", "parameters": schema}}],
        "messages": [
            {"role": "user", "content": "Fix it."},
            {"role": "assistant", "content": null, "tool_calls": [{"id": "1", "type": "function"}]},
            {"role": "tool", "tool_call_id": "1", "content": [{"type": "text", "text": "ok"}]},
        ],
    });
    let responses = json!({
        "model": "small", "max_output_tokens": 100, "store": false, "stream": true, "instructions": "Be brief.",
        "include": ["reasoning.encrypted_content"],
        "tools": [
            {"type": "function", "name": "run", "description": "Runs.", "strict": false, "parameters": schema},
            {"type": "custom", "name": "apply_patch", "format": {"type": "grammar"}},
        ],
        "input": [
            {"type": "message", "role": "user", "content": [{"type": "input_text", "text": "Fix it."}]},
            {"type": "reasoning", "summary": [], "content": null, "encrypted_content": "a"},
            {"type": "function_call", "call_id": "1", "name": "run", "arguments": "{}"},
            {"type": "function_call_output", "call_id": "1", "output": "ok"},
        ],
    });
    let messages = json!({
        "model": "small", "max_tokens": 100, "stream": true, "system": [{"type": "text", "text": "Be brief."}],
        "tools": [{"name": "run", "input_schema": schema, "cache_control": {"type": "ephemeral"}}],
        "messages": [
            {"role": "assistant", "content": [
                {"type": "thinking", "thinking": "Hm.", "signature": "a"},
                {"type": "tool_use", "id": "1", "name": "run", "input": {"content": {"type": "image"}}},
            ]},
            {"role": "user", "content": [{"type": "tool_result", "tool_use_id": "1", "content": "ok"}]},
        ],
    });
    for (api, request) in [
        (Api::Chat, chat),
        (Api::Responses, responses),
        (Api::Messages, messages),
    ] {
        assert_eq!(checked(api, &request), request);
    }
}

#[test]
fn provider_tools_are_removed() {
    let own = json!({"type": "function", "name": "run"});
    let tools = json!([
        {"type": "web_search"},
        {"type": "web_fetch_20250910", "name": "web_fetch", "input_schema": {}},
        {"type": "mcp", "server_url": REMOTE},
        {"type": "code_interpreter"},
        {"googleSearch": {}},
        "web_search",
        own,
    ]);
    for api in Api::ALL {
        let request = json!({
            "tools": tools, "web_search_options": {"a": REMOTE}, "mcp_servers": [{"url": REMOTE}],
            "plugins": [{"id": REMOTE}], "api_base": REMOTE,
        });
        assert_eq!(checked(api, &request)["tools"], json!([own]));
    }
    let group = |tools| json!([{"type": "additional_tools", "tools": [{"type": "namespace", "tools": tools}]}]);
    assert_eq!(
        checked(Api::Responses, &json!({"input": group(tools)}))["input"],
        group(json!([own]))
    );
}

/// A gateway can take any member of a tool for a tool of the provider.
#[test]
fn unknown_members_of_tools_are_removed() {
    let request = json!({"tools": [{"type": "function", "function": {}, "urlContext": {}}]});
    assert_eq!(
        checked(Api::Chat, &request)["tools"],
        json!([{"type": "function", "function": {}}])
    );
}

#[test]
fn absent_values_become_no_empty_lists() {
    let request = json!({"instructions": null, "tools": null, "input": "Fix it."});
    let expected = json!({"input": "Fix it.", "model": "small", "store": false, "max_output_tokens": 32_000});
    assert_eq!(checked(Api::Responses, &request), expected);
    let request = json!({"tools": [{"type": "web_search"}], "tool_choice": "auto", "parallel_tool_calls": true});
    assert_eq!(
        checked(Api::Chat, &request),
        json!({"model": "small", "max_tokens": 32_000})
    );
}

#[test]
fn remote_parts_are_replaced_by_text() {
    let image = json!({"type": "image", "source": {"type": "url", "url": REMOTE}});
    for (api, list, part, kind) in [
        (
            Api::Chat,
            "messages",
            json!({"type": "image_url", "image_url": {"url": REMOTE}}),
            "text",
        ),
        (
            Api::Responses,
            "input",
            json!({"type": "input_file", "file_url": REMOTE}),
            "input_text",
        ),
        (Api::Messages, "messages", image, "text"),
    ] {
        let items = json!([
            {"role": "user", "content": [part]},
            {"role": "user", "content": part},
            {"role": "user", "content": [{"type": "tool_result", "content": [part]}]},
            {"type": "function_call_output", "output": [part]},
        ]);
        let body = checked(api, &json!({list: items, "system": [part], "instructions": items}));
        assert_eq!(body[list][0]["content"][0]["type"], kind);
        assert_eq!(body[list].as_array().unwrap().len(), 4);
    }
}

#[test]
fn stored_data_is_out_of_reach() {
    let request = json!({
        "store": true, "background": true, "previous_response_id": "a", "conversation": "a", "prompt": {"id": "a"},
        "input": [{"id": "a"}, {"type": "item_reference", "id": "a"}, {"type": "web_search_call", "id": "a"}],
    });
    let expected = json!({"input": [], "model": "small", "store": false, "max_output_tokens": 32_000});
    assert_eq!(checked(Api::Responses, &request), expected);
}

#[test]
fn model_and_output_are_fixed() {
    for (api, limit) in [
        (Api::Chat, "max_tokens"),
        (Api::Chat, "max_completion_tokens"),
        (Api::Responses, "max_output_tokens"),
        (Api::Messages, "max_tokens"),
    ] {
        for (wanted, expected) in [
            (json!(7), 7),
            (json!(1 << 30), 32_000),
            (json!(0), 32_000),
            (json!(-1), 32_000),
        ] {
            let request = json!({"model": "large", "models": ["large"], "n": 100, limit: wanted});
            let mut body = checked(api, &request);
            body.as_object_mut().unwrap().remove("store");
            assert_eq!(body, json!({"model": "small", limit: expected}));
            let sent = check(api, request.to_string().as_bytes(), "small").unwrap();
            assert!(sent.max_tokens > sent.body.len() as u64 + expected);
        }
    }
}

#[test]
fn thinking_stays_below_the_output() {
    let request = json!({"max_tokens": 64_000, "thinking": {"type": "enabled", "budget_tokens": 63_999}});
    assert_eq!(checked(Api::Messages, &request)["thinking"]["budget_tokens"], 31_999);
}

#[test]
fn chat_stream_asks_for_usage() {
    let request = json!({"stream": true, "stream_options": {"include_usage": false}});
    assert_eq!(checked(Api::Chat, &request)["stream_options"]["include_usage"], true);
}

#[test]
fn malformed_requests_are_refused() {
    let many = json!({"messages": vec![0; 50_000]}).to_string();
    for request in ["", "[]", "{\"a\":", &"{\"a\":".repeat(200), &many] {
        assert!(check(Api::Chat, request.as_bytes(), "small").is_err(), "{request:.20}");
    }
}
