//! A coding agent's request to the model.

use crate::Target;
use opsdeck_code_fixes::relay;
use opsdeck_model::Api;
use serde_json::{Value, json};

pub const TARGET: Target = Target {
    name: "agent_requests",
    check,
    seeds,
};

fn check(bytes: &[u8]) {
    for api in Api::ALL {
        let Ok(checked) = relay::check(api, bytes, "small") else {
            return;
        };
        let body: Value = serde_json::from_slice(&checked.body).unwrap();
        assert!(body["model"] == "small" && body["store"] != true && body["mcp_servers"].is_null());
        let mut tools = body["tools"].as_array().into_iter().flatten();
        assert!(tools.all(|tool| tool["type"] != "web_search" && tool["server_url"].is_null()));
        let limits = ["max_tokens", "max_completion_tokens", "max_output_tokens"].map(|name| body[name].as_u64());
        let limits = Vec::from_iter(limits.into_iter().flatten());
        assert!(matches!(limits[..], [limit @ 1..=32_000] if checked.max_tokens > limit + checked.body.len() as u64));
        // A second check finds nothing more to remove.
        if let Ok(again) = relay::check(api, &checked.body, "small") {
            assert_eq!(serde_json::from_slice::<Value>(&again.body).unwrap(), body);
        }
    }
}

fn seeds() -> Vec<Vec<u8>> {
    let parts = json!([{"type": "text", "text": "Fix it."}, {"type": "image", "source": {"url": "https://a.example"}}]);
    let tools = json!([
        {"type": "web_search"},
        {"type": "namespace", "tools": [{"type": "function", "name": "run"}, {"type": "mcp", "server_url": "a"}]},
        {"name": "edit", "input_schema": {}},
    ]);
    crate::seeds([
        json!({
            "model": "large", "max_tokens": 64_000, "thinking": {"budget_tokens": 63_999}, "stream": true,
            "system": parts, "messages": [{"role": "user", "content": [{"type": "tool_result", "content": parts}]}],
            "tools": tools, "mcp_servers": [],
        }),
        json!({
            "store": true, "instructions": "Be brief.", "max_completion_tokens": 1,
            "input": [{"id": "a"}, {"type": "additional_tools", "tools": tools}, {"type": "message", "content": parts}],
        }),
    ])
}
