//! `opsdeck fix` and `opsdeck approve` beside a server.

use super::{
    command::Run,
    lab::{Case, WEB, text},
    workloads::{api, deployment, image},
};
use crate::{
    OPSDECK,
    rbac::NAMESPACE,
    server::INES,
    testbed::{self, ADMIN, wait_until},
};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Api;
use opsdeck_domain::fixes::public_freezes;
use opsdeck_testkit::pty::Pty;
use serde_json::json;
use std::process::Command;

fn freeze(case: &Case<'_>) {
    let response = case.post(INES, "/fix-settings/freeze", json!({"reason": "release"}));
    assert_eq!(response.status, 200, "{response:?}");
}

pub(super) async fn command_respects_freeze_and_reports(case: &Case<'_>) {
    let incident = case.break_web().await;
    let request = text(&case.proposal(&incident, 1).await["approval"]["name"]);
    case.wait_for("ApprovalRequest", &request, "/status/state", json!("Pending"))
        .await;
    freeze(case);
    let missing = format!("--fixes-secret={NAMESPACE}/missing");
    Run::spawn(case, &[&missing]).wait_for("cannot look for freezes").await;
    let mut run = Run::spawn(case, &[]);
    assert!(run.assert_ends(1, "Skipped").await.contains("--ignore-freeze"));
    run.wait_for("sre-ines has frozen all fixes in the namespace").await;
    run.wait_for(&format!("waits for approval on the server: opsdeck approve {incident}"))
        .await;
    assert_eq!(case.web().await, ("bad".into(), 2));

    let secret = format!("--fixes-secret={NAMESPACE}/opsdeck-fixes");
    Run::spawn(case, &["--ignore-freeze", "--soak-time=1s", &secret])
        .assert_ends(0, "Fixed")
        .await;
    let (server, page) = (
        &case.lab.servers()[0],
        format!("/incidents/{}/{incident}", case.namespace),
    );
    server
        .wait_until(&page, |page| page.text.contains("A freeze was ignored. Fixed."))
        .await;
    let page = server.get(&page).text;
    for part in [
        "Fix reported, not verified",
        "admin (opsdeck fix): Roll back",
        "Applied without an approval.",
    ] {
        assert!(page.contains(part), "{part}");
    }
    assert!(!page.contains("Approved by"));
    assert!(case.fixes(&incident).iter().all(|fix| fix["appliedAt"].is_null()));
}

pub(super) async fn command_respects_rejection(case: &Case<'_>) {
    let fix = case.proposal(&case.break_web().await, 1).await;
    let ask = async || {
        let mut command = Command::new(OPSDECK);
        command.args(["fix", "--soak-time=1s", "-n", &case.namespace, "--kubeconfig"]);
        let terminal = Pty::start(command.arg(case.lab.cluster.kubeconfig(ADMIN)));
        terminal.wait_for("[y/N]").await;
        terminal
    };
    let mut unaware = ask().await;
    assert_eq!(case.vote(INES, &fix, "reject").await.status, 200);
    case.wait_for_state(&fix, "Rejected").await;
    unaware.type_line("y");
    assert_eq!(unaware.exit_code().await, Some(1), "{}", unaware.screen());

    let mut run = Run::spawn(case, &[]);
    run.assert_ends(1, "Skipped").await;
    run.wait_for("sre-ines").await;
    assert_eq!(case.web().await, ("bad".into(), 2));

    let mut informed = ask().await;
    assert!(informed.screen().contains("sre-ines"), "{}", informed.screen());
    informed.type_line("y");
    assert_eq!(informed.exit_code().await, Some(0), "{}", informed.screen());
}

pub(super) async fn command_of_tenant_respects_freeze(case: &Case<'_>) {
    let metadata = json!({"name": "developer"});
    // The second rule names a copy of freezes that the tenant cannot read.
    let rules = json!([{"apiGroups": ["", "apps"], "resources": ["*"], "verbs": ["*"]}, {
        "apiGroups": [""], "resources": ["configmaps"], "verbs": ["get"],
        "resourceNames": ["second-fixes.closed.freezes"],
    }]);
    case.apply("Role", json!({"metadata": metadata, "rules": rules})).await;
    let (role, user) = (
        json!({"kind": "Role", "name": "developer"}),
        json!({"kind": "User", "name": "opsdeck"}),
    );
    case.apply(
        "RoleBinding",
        json!({"metadata": metadata, "roleRef": role, "subjects": [user]}),
    )
    .await;
    case.break_web().await;
    let deployments = api(
        &case.lab.cluster.client(testbed::OPSDECK).await,
        "Deployment",
        Some(&case.namespace),
    );
    wait_until("the role applies", async || deployments.get(WEB).await.is_ok()).await;

    freeze(case);
    wait_for_copy(case, 1).await;
    let mut run = Run::spawn_as(testbed::OPSDECK, case, &[]);
    assert!(run.assert_ends(1, "Skipped").await.contains("--ignore-freeze"));
    run.wait_for("Somebody has frozen all fixes in the namespace").await;
    assert_eq!(case.web().await, ("bad".into(), 2));
    copy_is_anonymous_and_read_only(case).await;

    assert_eq!(case.post(INES, "/fix-settings/unfreeze", json!({})).status, 200);
    wait_for_copy(case, 0).await;
    let mut run = Run::spawn_as(testbed::OPSDECK, case, &["--soak-time=1s", "--context=test"]);
    run.assert_ends(0, "Fixed").await;
    run.wait_for("To undo: kubectl --context test --kubeconfig ").await;
    run.wait_for("you cannot read whether it has frozen fixes").await;
    run.wait_for("Not noted in the incident's timeline").await;
}

/// After a slow write, the server responds first and repairs the copy later.
async fn wait_for_copy(case: &Case<'_>, freezes: usize) {
    let config_maps = Api::<ConfigMap>::namespaced(case.lab.client.clone(), NAMESPACE);
    let name = format!("opsdeck-fixes.{NAMESPACE}.freezes");
    wait_until("the copy of the freezes is current", async || {
        let copy = json!(config_maps.get(&name).await.unwrap());
        let frozen = copy["data"]["frozen"].as_str().unwrap_or_default();
        public_freezes::decode(frozen, &case.namespace).len() == freezes
    })
    .await;
}

async fn copy_is_anonymous_and_read_only(case: &Case<'_>) {
    let config_maps = Api::<ConfigMap>::namespaced(case.lab.cluster.client(testbed::OPSDECK).await, NAMESPACE);
    let name = format!("opsdeck-fixes.{NAMESPACE}.freezes");
    let copy = config_maps.get(&name).await.unwrap();
    let text = json!(copy).to_string();
    assert!(
        [INES, "release", &case.namespace]
            .iter()
            .all(|part| !text.contains(part)),
        "{text}"
    );
    let written = config_maps.replace(&name, &Default::default(), &copy).await;
    assert!(matches!(written, Err(kube::Error::Api(status)) if status.code == 403));
}

pub(super) async fn command_starts_fix_before_next_answer(case: &Case<'_>) {
    // The Secret of another release of the chart.
    let metadata = json!({"name": "second-fixes", "labels": {"app.kubernetes.io/name": "opsdeck"}});
    case.apply("Secret", json!({"metadata": metadata})).await;
    case.apply("Deployment", deployment("cart", true)).await;
    case.wait_for("Deployment", "cart", "/status/readyReplicas", json!(1))
        .await;
    case.set_image("cart", "bad-cart").await;
    case.break_web().await;
    wait_until("both have an incident", async || case.list("Issue").await.len() == 2).await;
    let repaired = async || {
        case.list("Deployment")
            .await
            .iter()
            .filter(|it| image(it) == "shop:good")
            .count()
    };

    let mut command = Command::new(OPSDECK);
    command.args(["fix", "--soak-time=1s", "-n", &case.namespace, "--kubeconfig"]);
    let mut terminal = Pty::start(command.arg(case.lab.cluster.kubeconfig(ADMIN)));
    terminal.wait_for("[y/N]").await;
    terminal.type_line("y");
    terminal.wait_for(": Fixed.").await;
    wait_until("the next question is open", async || {
        terminal.screen().ends_with("[y/N] ")
    })
    .await;
    assert_eq!(repaired().await, 1);

    let control = json!({"freezes": [{"namespace": case.namespace, "by": "Ana", "reason": ""}]});
    case.apply(
        "Secret",
        json!({"metadata": metadata, "stringData": {"control.json": control.to_string()}}),
    )
    .await;
    terminal.type_line("y");
    terminal.wait_for("Not applied. Ana has frozen").await;
    assert_eq!((terminal.exit_code().await, repaired().await), (Some(1), 1));
}

pub(super) async fn ask_in_terminal(case: &Case<'_>, line: &str, incident: &str) -> Pty {
    let (mut command, server) = (Command::new(OPSDECK), case.lab.servers()[0].url());
    command
        .args(line.split(' '))
        .args([incident, "-n", &case.namespace, "--server", &server]);
    let terminal = Pty::start(command.env("OPSDECK_API_KEY", INES));
    terminal.wait_for("Approve this fix? [y/N]").await;
    terminal
}

pub(super) async fn show_explains_missing_incident(case: &Case<'_>) {
    let mut web = deployment(WEB, true);
    web["metadata"]["annotations"]["opsdeck.io/ignore"] = "true".into();
    case.apply("Deployment", web).await;
    case.set_image(WEB, "bad").await;
    let server = case.lab.servers()[0].url();
    wait_until("the command names the annotation", async || {
        let mut command = Command::new(OPSDECK);
        command.args(["show", WEB, "-n", &case.namespace, "--server", &server]);
        let output = command.env("OPSDECK_API_KEY", INES).output().unwrap();
        String::from_utf8_lossy(&output.stderr).contains("Remove the annotation `opsdeck.io/ignore`.")
    })
    .await;
}

pub(super) async fn command_approves_only_shown_diff(case: &Case<'_>) {
    let incident = case.break_web().await;
    case.proposal(&incident, 1).await;
    let ask = async |verb: &str| ask_in_terminal(case, verb, &incident).await;
    let mut outdated = ask("approve").await;
    assert!(outdated.screen().contains("image: shop:good"));
    let replacement = case.propose_image(&incident, "other").await;
    case.wait_for_fix(&format!("{incident}-plan-1"), "Withdrawn").await;
    outdated.type_line("y");
    assert_eq!(outdated.exit_code().await, Some(2));

    for (answer, status) in [("", 1), ("y", 0)] {
        let mut terminal = ask("approve").await;
        assert_eq!(case.web().await, ("bad".into(), 2));
        terminal.type_line(answer);
        assert_eq!(terminal.exit_code().await, Some(status));
        terminal.wait_for(if status == 0 { "Fixed" } else { "No vote" }).await;
    }
    let fix = case.wait_for_state(&replacement, "Fixed").await;
    assert_eq!(fix["approval"]["approvedBy"], json!([INES]));

    let mut undo = ask("undo").await;
    undo.type_line("y");
    assert_eq!(undo.exit_code().await, Some(0), "{}", undo.screen());
    assert_eq!(case.web().await.0, "bad");
}
