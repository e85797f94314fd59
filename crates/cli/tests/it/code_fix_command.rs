//! The command `opsdeck code-fix`, with the simulated run of the preview and with a scripted server.

use crate::{
    operations::{run, start},
    preview::{VIEWER_KEY, binary},
};
use axum::{Router, body::Bytes, http::Uri};
use opsdeck_api::{
    List, Single,
    code_fix::{CodeFix, CodeFixState, CodingAgent, IncidentCodeFixes, OpenedPullRequest},
    incident::IncidentItem,
    tracker::{IssueDraft, IssueRepository},
    whoami::WhoAmI,
};
use serde::Serialize;
use serde_json::{Value, json};
use std::{
    process::{Command, Stdio},
    sync::{Arc, Mutex},
};
use tokio::net::TcpListener;

const KEY: &str = "preview-operator";
const ADDED_LINE: &str = r#"11 +         amount = coupon["cents"]"#;
const REPOSITORY: &str = "https://git.example.com/acme/web";

#[tokio::test]
async fn simulated_diff_is_discarded_not_published() {
    let server = start().await;
    let [output, _] = run(&server, KEY, "code-fix basket", 0);
    for expected in [
        "Run 1 (simulated): Ready for review",
        "unverified",
        ADDED_LINE,
        "(new file, +6 -0)",
    ] {
        assert!(output.contains(expected), "{expected}: {output}");
    }
    let hash = output.lines().find_map(|line| line.strip_prefix("Hash: ")).unwrap();
    let [shown, _] = run(&server, KEY, "show basket", 0);
    assert!(
        shown.contains("Code fix: Run 1 (simulated): Ready for review"),
        "{shown}"
    );

    let [_, error] = run(&server, KEY, "code-fix basket --publish", 2);
    assert!(error.contains(ADDED_LINE) && error.contains("no terminal"), "{error}");
    for (flags, expected) in [
        ("--publish --yes".to_owned(), "--yes needs --hash"),
        ("--publish --yes --hash 00".to_owned(), "no diff with this hash"),
        (format!("--publish --yes --hash {hash}"), "This run is simulated"),
        ("--start --yes".to_owned(), "No coding agent is set up"),
        ("--stop".to_owned(), "is queued or working"),
        ("--run 2".to_owned(), "has no run 2"),
    ] {
        let [_, error] = run(&server, KEY, &format!("code-fix basket {flags}"), 2);
        assert!(error.contains(expected), "{flags}: {error}");
    }
    run(&server, KEY, "code-fix basket --note Again", 64);
    let [output, _] = run(
        &server,
        KEY,
        &format!("code-fix basket --discard --yes --hash {hash}"),
        0,
    );
    assert!(output.contains("Discarded by"), "{output}");
}

#[tokio::test]
async fn viewer_reads_state_without_code() {
    let server = start().await;
    for line in ["code-fix basket", "code-fix basket -o json"] {
        let [output, _] = run(&server, VIEWER_KEY, line, 0);
        assert!(output.contains("Ready") && !output.contains("coupon"), "{output}");
    }
    let [_, error] = run(&server, VIEWER_KEY, "code-fix basket --discard", 2);
    assert!(error.contains("no diff for you"), "{error}");
    let [_, error] = run(&server, VIEWER_KEY, "code-fix basket --discard --yes --hash 00", 2);
    assert!(error.contains("needs the operator role"), "{error}");
}

#[tokio::test]
async fn start_sends_draft_and_note() {
    let (status, output, writes) =
        scripted("--start --yes --note Shorter --follow-up 1f", None, CodeFix::default()).await;
    assert!(
        status == 0 && output.contains("is public") && output.contains("Queued"),
        "{output}"
    );
    let body = json!({"repository": REPOSITORY, "title": "web fails", "text": "KeyError", "note": "Shorter"});
    let target = "/api/v1/postmortems/pm-1/code-fixes?namespace=shop&followUp=1f";
    assert_eq!(writes, [(target.to_owned(), body)]);

    let (status, output, writes) = scripted("--start", None, CodeFix::default()).await;
    assert!(
        status == 2 && output.contains("KeyError") && writes.is_empty(),
        "{output}"
    );
}

#[tokio::test]
async fn further_run_keeps_edited_task() {
    let (.., writes) = scripted("--start --yes", Some(ready()), CodeFix::default()).await;
    assert_eq!(writes[0].1, json!({"repository": REPOSITORY, "note": null}));
}

#[tokio::test]
async fn publish_waits_for_the_pull_request() {
    let url = format!("{REPOSITORY}/pulls/7");
    let opened = CodeFix {
        state: CodeFixState::Opened,
        pull_request: Some(OpenedPullRequest { number: 7, url }),
        ..ready()
    };
    let (status, output, writes) = scripted("--publish --yes --hash 5f1d", Some(ready()), opened).await;
    assert!(status == 0 && output.contains("/pulls/7"), "{output}");
    assert_eq!(writes[0].1, json!({"hash": "5f1d"}));
    let (status, output, _) = scripted("--publish --yes --hash 5f1d", Some(ready()), ready()).await;
    assert_eq!(status, 1, "{output}");
}

fn ready() -> CodeFix {
    CodeFix {
        state: CodeFixState::Ready,
        hash: Some("5f1d".into()),
        ..CodeFix::default()
    }
}

/// Runs the command against a server whose run is `before` until a write, and then `after`. Returns
/// the exit code, all output, and the writes.
async fn scripted(flags: &str, before: Option<CodeFix>, after: CodeFix) -> (i32, String, Vec<(String, Value)>) {
    let writes = Arc::new(Mutex::new(Vec::new()));
    let recorded = writes.clone();
    let respond = move |uri: Uri, body: Bytes| {
        let mut writes = recorded.lock().unwrap();
        let run = if writes.is_empty() {
            before.clone()
        } else {
            Some(after.clone())
        };
        let response = match serde_json::from_slice::<Value>(&body) {
            Ok(body) => {
                writes.push((uri.to_string(), body));
                let mut run = after.clone();
                if uri.path().ends_with("/publish") {
                    (run.state, run.pull_request) = (CodeFixState::Publishing, None);
                }
                report(run)
            }
            Err(_) => read(uri.path(), run),
        };
        async move { ([("content-type", "application/json")], response.to_string()) }
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut command = Command::new(binary());
    command.env_clear().env("OPSDECK_API_KEY", KEY).stdin(Stdio::null());
    command.env("OPSDECK_SERVER", format!("http://{}", listener.local_addr().unwrap()));
    command.args(["code-fix", "web-1"]).args(flags.split(' '));
    tokio::spawn(async { axum::serve(listener, Router::new().fallback(respond)).await });
    let output = tokio::task::spawn_blocking(move || command.output().unwrap())
        .await
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    let writes = writes.lock().unwrap().clone();
    (output.status.code().unwrap(), text, writes)
}

fn read(path: &str, run: Option<CodeFix>) -> Value {
    match path.rsplit('/').next().unwrap() {
        "whoami" => report(WhoAmI::default()),
        "incidents" => {
            let incident = IncidentItem {
                name: "web-1".into(),
                namespace: "shop".into(),
                post_mortem: Some("pm-1".into()),
                ..IncidentItem::default()
            };
            json!(List::whole("IncidentList", vec![incident]))
        }
        "issue" => report(IssueDraft {
            title: "web fails".into(),
            text: "KeyError".into(),
            repository: Some(IssueRepository {
                public: true,
                ..IssueRepository::default()
            }),
            ..IssueDraft::default()
        }),
        _ => report(IncidentCodeFixes {
            items: Vec::from_iter(run),
            agent: Some(CodingAgent {
                repository: REPOSITORY.into(),
                ..CodingAgent::default()
            }),
            accepts_requests: true,
            notice: None,
        }),
    }
}

fn report(spec: impl Serialize) -> Value {
    json!(Single::<_, ()>::report("Report", spec))
}
