//! The stack trace of the preview's release with a bug, before and after its rollback.

use crate::{
    operations::{run, start},
    preview::{VIEWER_KEY, get},
};
use opsdeck_testkit::{client, mcp, wait::wait_until};
use serde_json::json;

const KEY: &str = "preview-operator";
const FRAME: &str = "at /app/basket/pricing.py:8 in discount";
const COMMIT: &str = "Commit 9f3c2ab by travel-dev: Simplify coupon discounts (changed src/basket/pricing.py:8)";

#[tokio::test]
#[ignore = "slow: waits for the proof of a fix"]
async fn every_view_keeps_the_stack_trace() {
    let server = start().await;
    let incident = || get(server.address, "/api/v1/incidents?resource=basket").body["items"][0].take();
    run(&server, KEY, "approve basket --yes --wait", 0);
    wait_until("the post-mortem is written", async || {
        incident()["postMortem"].is_string()
    })
    .await;
    let incident = incident();
    let (name, number) = (&incident["name"], &incident["labels"]["platform.chatcli.io/inc-id"]);
    let (name, number) = (name.as_str().unwrap(), number.as_str().unwrap());

    for command in ["show basket", "issue basket --dry-run", "postmortem basket"] {
        let [output, _] = run(&server, KEY, command, 0);
        for expected in [
            "KeyError: 'percent'",
            FRAME,
            "POST /orders?coupon=WELCOME5 returned 500",
        ] {
            assert!(output.contains(expected), "{command} lacks {expected}: {output}");
        }
        // Everybody who sees the incident reads its post-mortem.
        assert_eq!(output.contains(COMMIT), !command.starts_with("postmortem"), "{output}");
    }
    let [output, _] = run(&server, VIEWER_KEY, "show basket", 0);
    assert!(output.contains(FRAME) && !output.contains("9f3c2ab"), "{output}");
    assert_eq!(
        get(server.address, &format!("/api/v1/incidents/{name}/code")).status,
        403
    );

    for key in [KEY, VIEWER_KEY] {
        let [output, _] = run(&server, key, &format!("logs {number}"), 0);
        assert!(
            output.contains("x2k4q (deleted)") && output.contains("line 8, in discount"),
            "{output}"
        );
    }
    let call = mcp::call("get_problem", &json!({"namespace": "travel", "problem": name}));
    let headers = [("x-api-key", KEY), ("accept", mcp::ACCEPT)];
    let problem = client::send(server.address, "POST", "/mcp", &headers, &call).unwrap();
    assert!(problem.text.contains(FRAME), "{}", problem.text);
}

#[tokio::test]
async fn issue_without_repository_names_the_setting() {
    let [_, error] = run(&start().await, KEY, "issue basket --yes", 2);
    assert!(error.contains("--dry-run prints the draft"), "{error}");
}
