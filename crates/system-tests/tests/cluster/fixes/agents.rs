//! `opsdeck mcp` with the user's own kubeconfig.

use super::lab::{Case, WEB, text};
use crate::{
    server::INES,
    testbed::{ADMIN, wait_until},
};
use opsdeck_testkit::{client, mcp::StdioServer};
use serde_json::{Value, json};
use std::{fs, net::SocketAddr, os::unix::fs::PermissionsExt as _, process::Command};
use tempfile::TempDir;

/// An agent whose fix waits for approval.
struct Proposal {
    agent: StdioServer,
    fix: Value,
    /// The sign-in link that the browser has got.
    address: SocketAddr,
    token: String,
    _browser: TempDir,
}

impl Proposal {
    /// Breaks the workload, and proposes an action for its problem.
    async fn new(case: &Case<'_>, action: Value) -> Self {
        case.break_web().await;
        // The browser notes its URL, and writes to standard output as real ones do.
        let directory = tempfile::tempdir().unwrap();
        let (opener, opened) = (directory.path().join("xdg-open"), directory.path().join("xdg-open.url"));
        fs::write(&opener, "#!/bin/sh\necho opening\necho \"$1\" >\"$0.url\"").unwrap();
        fs::set_permissions(&opener, fs::Permissions::from_mode(0o755)).unwrap();
        let mut command = Command::new(crate::OPSDECK);
        command.args([
            "mcp",
            "--soak-time=1s",
            "--proof-timeout=20s",
            "-n",
            &case.namespace,
            "--kubeconfig",
        ]);
        command.arg(case.lab.cluster.kubeconfig(ADMIN));
        let mut agent = StdioServer::start(command.env("PATH", directory.path()));

        let mut listed = Value::Null;
        wait_until("the problem is listed", async || {
            listed = agent.call("list_problems", &json!({})).unwrap_or_default();
            listed["problems"][0]["cause"] == "ImageNotFound"
        })
        .await;
        let problem = &listed["problems"][0]["problem"];
        let proposal =
            json!({"problem": problem, "namespace": case.namespace, "reason": "A test.", "actions": [action]});
        let fix = agent.call("propose_fix", &proposal).unwrap();
        wait_for_outcome(&mut agent, &fix, "waiting_for_approval").await;
        let read_link = || fs::read_to_string(&opened).unwrap_or_default();
        wait_until("the browser is opened", async || read_link().ends_with('\n')).await;
        let link = read_link();
        let (address, token) = link
            .trim()
            .trim_start_matches("http://")
            .split_once("/sign-in/")
            .unwrap();
        Self {
            agent,
            fix,
            address: address.parse().unwrap(),
            token: token.to_owned(),
            _browser: directory,
        }
    }

    /// Signs in with the link, and approves.
    async fn approve(&self, case: &Case<'_>) {
        let (address, fix, token) = (self.address, &self.fix, &*self.token);
        let as_key = client::send(address, "GET", "/api/v1/whoami", &[("x-api-key", token)], "");
        assert_eq!(as_key.unwrap().status, 401);

        let sign_in = || client::get(address, &format!("/sign-in/{token}")).unwrap();
        let signed_in = sign_in();
        assert_eq!(
            fix["url"],
            format!("http://{address}{}", signed_in.header("location").unwrap())
        );
        assert_eq!(sign_in().header("set-cookie"), None, "the link works once");
        let cookie = signed_in.header("set-cookie").unwrap().split(';').next().unwrap();
        let headers = [("cookie", cookie), ("sec-fetch-site", "same-origin")];
        let shown = client::send(
            address,
            "GET",
            &format!(
                "/api/v1/remediations/{}/fix?namespace={}",
                text(&fix["fix"]),
                case.namespace
            ),
            &headers,
            "",
        );
        let approval = shown.unwrap().body["spec"]["approval"].take();
        let target = format!(
            "/api/v1/approvals/{}/approve?namespace={}",
            text(&approval["name"]),
            case.namespace
        );
        let vote = json!({"approver": "Ana", "planHash": approval["planHash"]}).to_string();
        assert_eq!(client::send(address, "POST", &target, &[], &vote).unwrap().status, 401);
        assert_eq!(
            case.web().await,
            ("bad".into(), 2),
            "nothing is changed before the approval"
        );
        assert_eq!(
            client::send(address, "POST", &target, &headers, &vote).unwrap().status,
            200
        );
    }
}

pub(super) async fn person_approves_fix_of_local_agent(case: &Case<'_>) {
    let proposal = Proposal::new(case, json!({"type": "RollbackDeployment"})).await;
    proposal.approve(case).await;
    let Proposal {
        mut agent,
        fix,
        token,
        _browser,
        ..
    } = proposal;
    wait_for_outcome(&mut agent, &fix, "proven").await;
    assert_eq!(case.web().await.0, "good");

    let (target, actions) = (
        json!({"kind": "Deployment", "name": WEB}),
        json!([{"type": "RestartDeployment"}]),
    );
    let proposal = json!({"target": target, "namespace": case.namespace, "reason": "A test.", "actions": actions});
    let without_problem = agent.call("propose_fix", &proposal).unwrap();
    wait_for_outcome(&mut agent, &without_problem, "waiting_for_approval").await;
    assert!(!agent.received.contains(&token));
    let log = agent.close();
    assert!(log.contains("server started") && !log.contains(&token), "{log}");
}

pub(super) async fn local_agent_respects_freeze(case: &Case<'_>) {
    let mut proposal = Proposal::new(case, json!({"type": "RollbackDeployment"})).await;
    assert_eq!(case.post(INES, "/fix-settings/freeze", json!({})).status, 200);
    proposal.approve(case).await;
    let arguments = json!({"fix": proposal.fix["fix"], "namespace": case.namespace, "seconds": 0});
    wait_until("the agent learns of the freeze", async || {
        let answer = proposal.agent.call("wait_for_fix", &arguments).unwrap();
        answer["message"].to_string().contains("sre-ines has frozen")
    })
    .await;
    assert_eq!(case.web().await, ("bad".into(), 2));

    assert_eq!(case.post(INES, "/fix-settings/unfreeze", json!({})).status, 200);
    wait_for_outcome(&mut proposal.agent, &proposal.fix, "proven").await;
}

/// Returns an agent whose approved fix is applied, and does not help.
async fn with_useless_fix(case: &Case<'_>) -> StdioServer {
    let params = json!({"field": "spec.template.spec.containers[name=app].image", "value": case.image("bad-2")});
    let proposal = Proposal::new(case, json!({"type": "RevertField", "params": params})).await;
    proposal.approve(case).await;
    wait_until("the fix is applied", async || case.web().await.0 == "bad-2").await;
    proposal.agent
}

async fn wait_for_undo(case: &Case<'_>) {
    wait_until("the fix is undone", async || case.web().await == ("bad".into(), 4)).await;
}

pub(super) async fn local_fix_outlives_end_of_input(case: &Case<'_>) {
    let agent = with_useless_fix(case).await;
    let log = tokio::task::spawn_blocking(move || agent.close()).await.unwrap();
    assert!(
        log.contains("finishing the running fixes") && log.contains("The change was undone."),
        "{log}"
    );
    wait_for_undo(case).await;
}

pub(super) async fn local_fix_outlives_sigterm(case: &Case<'_>) {
    let agent = with_useless_fix(case).await;
    agent.send_sigterm();
    wait_for_undo(case).await;
}

pub(super) async fn local_fix_outlives_sigkill(case: &Case<'_>) {
    drop(with_useless_fix(case).await);
    wait_for_undo(case).await;
}

async fn wait_for_outcome(agent: &mut StdioServer, fix: &Value, outcome: &str) {
    let arguments = json!({"fix": fix["fix"], "namespace": fix["namespace"], "seconds": 0});
    wait_until(outcome, async || {
        agent.call("wait_for_fix", &arguments).unwrap()["outcome"] == outcome
    })
    .await;
}
