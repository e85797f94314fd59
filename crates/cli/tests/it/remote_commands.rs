//! The commands that work against a server process.

use axum::Router;
use http::{StatusCode, Uri};
use opsdeck_testkit::{client, process::ServerProcess};
use serde_json::{Value, json};
use std::{fs, process::Command};
use tempfile::TempDir;
use tokio::{net::TcpListener, task::spawn_blocking};

const OPSDECK: &str = env!("CARGO_BIN_EXE_opsdeck");
const KEYS: &str = "
- {key: mira, role: operator, name: mira}
- {key: root, role: admin, name: root}
- {key: ines, role: operator, name: ines}
- {key: viewer, role: viewer, namespaces: [shop]}
";
const ESCAPES: &str = "\u{1b}[2J\u{9b}2J\u{7}\r\u{202e}é";
/// More than one page.
const MINOR_INCIDENTS: usize = 101;

struct Site {
    server: ServerProcess,
    directory: TempDir,
}

fn object(kind: &str, namespace: &str, name: &str, spec: Value) -> Value {
    let metadata = json!({"name": name, "namespace": namespace});
    json!({"apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind, "metadata": metadata, "spec": spec})
}

fn incident(namespace: &str, name: &str, severity: &str, number: usize) -> Value {
    let resource = json!({"kind": "Deployment", "name": "api", "namespace": namespace});
    let description = format!("slow {ESCAPES}");
    let spec = json!({"severity": severity, "source": "webhook", "resource": resource, "description": description});
    let mut issue = object("Issue", namespace, name, spec);
    issue["metadata"]["labels"] = json!({"platform.chatcli.io/inc-id": format!("INC-20260923-{number:03}")});
    issue["metadata"]["labels"]["opsdeck.io/owner"] = namespace.into();
    issue
}

fn ended(mut issue: Value) -> Value {
    issue["status"] = json!({"state": "Resolved", "resolvedAt": "2026-09-23T12:00:00Z"});
    issue
}

fn objects() -> Vec<Value> {
    let actions = json!([{"type": "ScaleDeployment", "params": {"replicas": "5", "note": ESCAPES}}]);
    let issue = json!({"name": "latency"});
    let plan = json!({"issueRef": issue, "attempt": 1, "strategy": "scale", "actions": actions});
    let request = json!({
        "issueRef": issue, "remediationPlanRef": "plan", "policyRef": "production", "ruleName": "any",
        "requestedActions": actions, "requester": "operator", "requiredApprovers": 2,
    });
    let mut objects = vec![
        incident("shop", "latency", "critical", 7),
        incident("edge", "latency", "high", 8),
        ended(incident("shop", "slow", "high", 3)),
        crate::week::postmortem(),
        object("RemediationPlan", "shop", "plan", plan),
        object("ApprovalRequest", "shop", "scale", request),
        object("Instance", "edge", "chat", json!({"provider": "OPENAI"})),
    ];
    objects.extend((0..MINOR_INCIDENTS).map(|index| incident("batch", &format!("job-{index}"), "low", 100 + index)));
    objects
}

impl Site {
    async fn start() -> Self {
        let directory = TempDir::new().unwrap();
        let list = json!({"apiVersion": "v1", "kind": "List", "items": objects()});
        fs::write(
            directory.path().join("objects.json"),
            list.to_string().replace('\u{9b}', r"\u009b"),
        )
        .unwrap();
        fs::write(directory.path().join("keys"), KEYS).unwrap();
        let command = |line: &str| {
            let mut command = Command::new(OPSDECK);
            command.current_dir(&directory).args(line.split(' '));
            command
        };
        let import = command("import -f objects.json --data-dir=data").output().unwrap();
        assert!(import.status.success(), "{import:?}");
        let server = ServerProcess::start(&mut command(
            "serve --source=embedded --data-dir=data --api-keys-file=keys",
        ))
        .await;
        server.wait_until_ready().await;
        Self { server, directory }
    }

    /// Returns standard output and standard error, which must have no control characters.
    #[track_caller]
    fn run(&self, key: &str, line: &str, status: i32) -> [String; 2] {
        let mut command = Command::new(OPSDECK);
        command
            .env_clear()
            .env("HOME", self.directory.path())
            .env("OPSDECK_API_KEY", key);
        command.env("OPSDECK_SERVER", format!("http://{}/", self.server.address));
        let output = command.args(line.split(' ')).output().unwrap();
        assert_eq!(output.status.code(), Some(status), "{line}: {output:?}");
        let texts = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        assert!(
            texts.concat().chars().all(|c| c == '\n' || !c.is_control()),
            "{texts:?}"
        );
        // A backup keeps every character.
        assert!(
            line.starts_with("export") || !texts.concat().contains('\u{202e}'),
            "{texts:?}"
        );
        texts
    }

    #[track_caller]
    fn assert_prints(&self, key: &str, line: &str, status: i32, expected: &str) {
        let output = self.run(key, line, status).concat();
        assert!(output.contains(expected), "{line}: {output}");
    }

    #[track_caller]
    fn json(&self, key: &str, line: &str) -> Value {
        serde_json::from_str(&self.run(key, &format!("{line} -o json"), 0)[0]).unwrap()
    }
}

/// Returns the URL of a proxy that refuses the paths with an ending, and reads others as `mira`.
async fn refusing_proxy(site: &Site, ending: &'static str, status: StatusCode, reason: &'static str) -> String {
    let (listener, server) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), site.server.address);
    let url = format!("http://{}", listener.local_addr().unwrap());
    let forward = move |uri: Uri| async move {
        if uri.path().ends_with(ending) {
            let error = json!({
                "apiVersion": "v1", "kind": "Error", "error": "", "code": status.as_u16(), "reason": reason,
                "message": "the server is busy", "requestId": "1",
            });
            return (status, error.to_string());
        }
        let send = move || client::send(server, "GET", &uri.to_string(), &[("x-api-key", "mira")], "");
        (StatusCode::OK, spawn_blocking(send).await.unwrap().unwrap().text)
    };
    tokio::spawn(axum::serve(listener, Router::new().fallback(forward)).into_future());
    url
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn busy_server_is_no_empty_result() {
    let site = Site::start().await;
    for (line, ending) in [
        ("show 7", "/investigations"),
        ("show 7", "/why"),
        ("show 7", "/code-fixes"),
        ("show checkout", "/workloads"),
        ("incidents", "/approvals"),
    ] {
        for (status, reason) in [
            (StatusCode::TOO_MANY_REQUESTS, "rate_limited"),
            (StatusCode::SERVICE_UNAVAILABLE, "unavailable"),
        ] {
            let url = refusing_proxy(&site, ending, status, reason).await;
            site.assert_prints("mira", &format!("{line} --server {url}"), 2, "the server is busy");
        }
    }
    let url = refusing_proxy(&site, "/approvals", StatusCode::SERVICE_UNAVAILABLE, "kind_unavailable").await;
    site.assert_prints(
        "mira",
        &format!("incidents --server {url}"),
        0,
        "waiting fixes are not shown",
    );
}

#[tokio::test]
async fn terminal_silences_dismisses_corrects_and_declares() {
    let site = Site::start().await;
    let silence = site.json("mira", "silence -n shop --for 2h --reason Tests");
    site.assert_prints("viewer", "incidents", 0, "silenced");
    let data = site.directory.path().join("data").display().to_string();
    let [backup, _] = site.run("", &format!("export --data-dir={data}"), 0);
    site.run("mira", &format!("silence --end {}", silence["id"].as_str().unwrap()), 0);
    site.assert_prints("viewer", "silence", 0, "Silences: 0");
    site.assert_prints("mira", "silence -n shop --reason Tests", 2, "add --for 2h");
    site.assert_prints(
        "mira",
        "silence -n shpo --for 1h --reason Tests",
        0,
        "no workload and no open incident",
    );
    fs::write(format!("{data}.yaml"), backup).unwrap();
    site.run("", &format!("import -f {data}.yaml --data-dir={data}2"), 0);
    site.assert_prints("", &format!("export --data-dir={data}2"), 0, "opsdeck-silences");

    assert_eq!(site.json("mira", "correct 7 --severity low")["severity"], "low");
    site.assert_prints(
        "mira",
        "dismiss 7 --reason Tests",
        0,
        "opsdeck silence --namespace=shop",
    );
    site.assert_prints("viewer", "show latency -n shop", 0, "dismissed");
    let first = site.json("mira", "declare Down -n shop");
    site.run("mira", &format!("resolve {}", first["name"].as_str().unwrap()), 0);
    let next = site.json("mira", "declare Down -n shop");
    assert_eq!(first["cause"], "Declared");
    let [first, next] = [&first, &next].map(|it| it["name"].as_str().unwrap());
    site.run("mira", &format!("correct {first} --cause Backup"), 0);
    site.assert_prints("viewer", &format!("show {next}"), 0, "corrected by mira: Backup");
    let other = site.json("mira", "declare Slow -n shop");
    let shown = site.json("viewer", &format!("show {}", other["name"].as_str().unwrap()));
    assert_eq!(shown["diagnosis"]["earlierCorrection"], Value::Null);
}

#[tokio::test]
async fn incidents_are_listed_and_acknowledged() {
    let site = Site::start().await;
    let items = site.json("mira", "incidents -A")["items"].take();
    assert_eq!(items.as_array().unwrap().len(), MINOR_INCIDENTS + 2);
    assert_eq!([&items[0]["severity"], &items[1]["severity"]], ["critical", "high"]);
    for name in ["7", "inc-20260923-007", "INC-20260923-007-shop", "latency -n shop"] {
        let incident = site.json("mira", &format!("ack {name}"));
        assert_eq!(
            [&incident["namespace"], &incident["acknowledged"]["by"]],
            ["shop", "mira"]
        );
    }
    for (key, line, status, expected) in [
        (
            "viewer",
            "incidents",
            0,
            "\n1 open incident in your namespaces (shop) at",
        ),
        ("viewer", "incidents -n edge", 2, "cannot see the namespace edge"),
        ("mira", "incidents -n A/b", 64, "expected the name of a namespace"),
        ("viewer", "incidents", 0, "acknowledged by mira"),
        ("mira", "incidents -n other", 0, "No open incidents in namespace other"),
        (
            "mira",
            "ack latency",
            2,
            "INC-20260923-007-shop -n shop, INC-20260923-008-edge -n edge",
        ),
        ("mira", "ack laten", 2, "there is no incident laten"),
        ("viewer", "ack 8", 2, "there is no incident 8"),
        ("viewer", "ack 7", 2, "operator"),
        ("wrong", "incidents", 2, "invalid API key"),
        ("", "incidents", 2, "not signed in"),
        ("", "login --no-browser", 2, "has no single sign-on"),
        ("mira", "incidents --server /ops", 64, "expected a URL"),
    ] {
        site.assert_prints(key, line, status, expected);
    }
}

#[tokio::test]
async fn vote_needs_confirmation_and_matching_hash() {
    let site = Site::start().await;
    let shown = site.json("viewer", "approve 7 --dry-run");
    assert_eq!(shown["approval"], Value::Null);
    let bound = format!("approve 7 --yes --hash {}", shown["fix"]["hash"].as_str().unwrap());
    for (line, status, expected) in [
        ("approve 7 --dry-run", 0, "replicas=5"),
        ("approve 7 --dry-run", 0, r"\u{202e}é"),
        ("incidents", 0, "Next: opsdeck approve INC-20260923-007-shop -n shop"),
        ("approve 7", 2, "Add --yes"),
        ("approve 7 --yes --hash 0123456789abcdef", 2, "another hash"),
        ("approve 7 --yes --hash=", 2, "another hash"),
        ("approve 7 --yes --approval other", 2, "one of these: scale"),
        ("approve 8 --yes", 2, "no fix of INC-20260923-008-edge waits"),
        (&bound, 0, "The fix needs 1 more."),
        (&bound, 2, "already"),
    ] {
        site.assert_prints("mira", line, status, expected);
    }
    let vote = site.json("ines", "reject 7 --yes --reason costly")["approval"]["votes"][1].take();
    assert_eq!([&vote["decision"], &vote["reason"]], ["rejected", "costly"]);
}

#[tokio::test]
async fn approvals_are_listed_until_decided() {
    let site = Site::start().await;
    assert_eq!(site.json("viewer", "approvals")["items"][0]["name"], "scale");
    for (key, line, status, expected) in [
        ("viewer", "approvals", 0, "CRITICAL  ScaleDeployment"),
        ("viewer", "approvals", 0, "0/2 approvals"),
        ("viewer", "approvals", 0, "1 pending approval in your namespaces (shop)"),
        ("viewer", "approvals -n edge", 2, "cannot see the namespace edge"),
        ("mira", "approvals -n edge", 0, "No pending approvals in namespace edge"),
        ("mira", "approve 7 --yes", 0, "The fix needs 1 more."),
        ("viewer", "approvals", 0, "Votes: approved by mira"),
        ("mira", "approvals --ended", 0, "No ended approvals"),
    ] {
        site.assert_prints(key, line, status, expected);
    }
}

#[tokio::test]
async fn instances_are_listed_with_problems() {
    let site = Site::start().await;
    assert_eq!(site.json("mira", "instances -n edge")["items"][0]["name"], "chat");
    for (key, line, status, expected) in [
        ("mira", "instances", 0, "NOT READY edge/chat"),
        ("mira", "instances", 0, "Problem: TLSConfigured"),
        ("viewer", "instances", 0, "No Instances in your namespaces (shop)"),
        ("viewer", "instances -n edge", 2, "cannot see the namespace edge"),
    ] {
        site.assert_prints(key, line, status, expected);
    }
}

#[tokio::test]
async fn team_reviews_its_week() {
    let site = Site::start().await;
    site.assert_prints("mira", "incidents --owner shop", 0, "1 open incident of shop");
    site.assert_prints("viewer", "oncall", 0, "onCall.calendars");
    let saved = site.json("mira", "follow-up pm --add Resize --owner Ana --due 2020-01-31");
    site.assert_prints("viewer", "week", 0, "Resize (Ana, 2020-01-31, overdue)");
    site.assert_prints("mira", "follow-up 3 --add Cache", 0, "Saved");
    site.assert_prints("viewer", "week", 0, "Cache");
    site.assert_prints("mira", "follow-up 7 --add Cache", 2, "has no post-mortem");
    let done = format!("follow-up {} --done", saved["followUps"][1]["id"].as_str().unwrap());
    site.assert_prints("mira", &done, 0, "Saved");
    assert!(!site.run("viewer", "week", 0)[0].contains("Resize"));
}

#[tokio::test]
async fn incident_is_shown_snoozed_and_resolved() {
    let site = Site::start().await;
    for (line, status, expected) in [
        ("show 7", 0, "/incidents/shop/latency"),
        ("snooze 7 soon", 2, "invalid duration"),
        ("snooze 7 2h", 0, "snoozed until"),
        ("undo 7", 2, "Add --yes"),
        ("undo 7 --yes", 2, "no fix that can be undone"),
        ("resolve 7 --reason rebooted", 0, "Resolved."),
        ("show INC-20260923-007 -o json", 0, "rebooted"),
        ("--help", 0, "through a server:\n  incidents"),
    ] {
        site.assert_prints("mira", line, status, expected);
    }
}

#[tokio::test]
async fn numbers_and_workloads_name_incidents() {
    let site = Site::start().await;
    for (line, status, expected) in [
        ("show api -n shop", 0, "INC-20260923-007"),
        ("show deploy/api -n edge", 0, "INC-20260923-008"),
        ("show sts/api -n edge", 2, "there is no incident sts/api"),
        ("show api", 2, "several incidents match api"),
        ("show 3", 0, "INC-20260923-003"),
        ("undo 3 --yes", 2, "INC-20260923-003-shop has no fix"),
        ("comment api Restarted -n shop", 0, "Note added."),
        ("show 7", 0, "ago: Comment by mira: Restarted"),
        (
            "incidents --severity critical,high",
            0,
            "2 open incidents with severity critical or high",
        ),
        ("incidents --ended", 0, "1 ended incident at"),
        ("resolve 8", 0, "Resolved."),
        ("show api -n edge", 0, "INC-20260923-008"),
        ("incidents --ended --limit 1", 0, "The latest 1 of 2 ended incidents"),
    ] {
        site.assert_prints("mira", line, status, expected);
    }
    let incident = site.json("mira", "show 7")["incident"].take();
    assert_eq!(incident["number"], "INC-20260923-007-shop");
    assert!(incident["description"].as_str().unwrap().contains('\u{202e}'));
}

#[tokio::test]
async fn unknown_name_gets_warning() {
    let site = Site::start().await;
    for (line, expected) in [
        ("incidents --owner shpo", "the owner shpo"),
        ("incidents -n nope", "the namespace nope"),
        ("incidents --workload apo", "the workload apo"),
        ("week --owner shpo", "the owner shpo"),
        ("oncall --owner shpo", "the owner shpo"),
        ("incidents --owner shop -n edge --workload api", ""),
    ] {
        let [_, warning] = site.run("mira", line, 0);
        assert!(warning.contains(expected), "{line}: {warning}");
        assert_eq!(warning.is_empty(), expected.is_empty(), "{line}: {warning}");
    }
}

#[tokio::test]
async fn created_keys_share_vote_of_creator() {
    let site = Site::start().await;
    let [key, _] = site.run("root", "keys create --name noor --role operator --expires-in 1d", 0);
    site.assert_prints("root", "keys list", 0, "\nnoor ");
    let vote = site.json(&key, "approve 7 --yes --reason fine")["approval"]["votes"][0].take();
    assert_eq!(vote["approver"], "noor (created-for: noor) (api-key: root)");
    let [child, _] = site.run("root", "keys create --name shop --role admin --namespaces shop", 0);
    let [grandchild, _] = site.run(&child, "keys create --name ci --role operator --namespaces shop", 0);
    for other in ["root", &child, &grandchild] {
        site.assert_prints(other, "approve 7 --yes", 2, "the vote of noor counts for you");
    }
    site.assert_prints(&grandchild, "reject 7 --yes", 0, "Rejected.");
    site.assert_prints(&key, "keys revoke mira", 2, "needs the admin role");
    site.assert_prints("root", "keys revoke noor", 0, "Revoked noor.");
    site.assert_prints(&key, "incidents", 2, "invalid API key");
}
