//! `opsdeck fix` from the first write to its result.

use super::{
    lab::{Case, Lab, WEB},
    workloads::pod_status,
};
use crate::{
    OPSDECK,
    server::INES,
    shared::scenarios,
    testbed::{ADMIN, wait_until},
};
use jiff::Timestamp;
use opsdeck_testkit::process::Process;
use serde_json::{Value, json};
use std::{fs, process::Command};
use tempfile::NamedTempFile;

scenarios! {
    #[ignore = "needs kube-apiserver"]
    Lab = Lab::start(1, &[]), Lab::case;
    helpful_fix_is_proven,
    useless_fix_is_undone,
    interrupted_proof_keeps_change,
    server_and_command_offer_next_remedy,
}

/// A run of the command that rolls back a bad image.
pub(super) struct Run {
    process: Process,
    report: NamedTempFile,
    progress: NamedTempFile,
}

impl Run {
    async fn start(case: &Case<'_>, args: &[&str]) -> Self {
        case.break_web().await;
        Self::spawn(case, args)
    }

    pub(super) fn spawn(case: &Case<'_>, args: &[&str]) -> Self {
        Self::spawn_as(ADMIN, case, args)
    }

    pub(super) fn spawn_as(token: &str, case: &Case<'_>, args: &[&str]) -> Self {
        let [report, progress] = [(); 2].map(|()| NamedTempFile::new().unwrap());
        let mut command = Command::new(OPSDECK);
        (command.args(["fix", "--yes", "--output", "json", "--namespace", &case.namespace])).args(args);
        command.arg("--kubeconfig").arg(case.lab.cluster.kubeconfig(token));
        command
            .stdout(report.reopen().unwrap())
            .stderr(progress.reopen().unwrap());
        Self {
            process: Process::start(&mut command),
            report,
            progress,
        }
    }

    pub(super) async fn wait_for(&self, text: &str) {
        wait_until(text, async || {
            fs::read_to_string(&self.progress).unwrap().contains(text)
        })
        .await;
    }

    /// Checks the exit status and the result of the only fix, and returns its message.
    pub(super) async fn assert_ends(&mut self, status: i32, result: &str) -> String {
        wait_until("the command has ended", async || self.process.exit_status().is_some()).await;
        let report: Value = serde_json::from_slice(&fs::read(&self.report).unwrap()).unwrap();
        let item = &report["items"][0];
        assert_eq!(
            (self.process.wait().code(), &item["result"]),
            (Some(status), &json!(result)),
            "{report}"
        );
        item["message"].to_string()
    }
}

async fn helpful_fix_is_proven(case: &Case<'_>) {
    case.break_web().await;
    let with_note = |text: &str| json!({"metadata": {"name": WEB, "annotations": {"example.com/note": text}}});
    case.apply("Deployment", with_note("Das neue Format liegt schon in der Ablage."))
        .await;
    let mut skipped = Run::spawn(case, &[&format!("deployment/{WEB}")]);
    assert!(skipped.assert_ends(1, "Skipped").await.contains("a fix with remarks"));
    skipped.wait_for("Das neue Format").await;
    case.apply("Deployment", with_note("")).await;

    let mut run = Run::spawn(case, &["--soak-time", "1s"]);
    run.assert_ends(0, "Fixed").await;
    run.wait_for("Applied: Roll back").await;
    // Each of the two annotations has also raised the generation.
    assert_eq!(case.web().await, ("good".into(), 5));
}

async fn useless_fix_is_undone(case: &Case<'_>) {
    let mut run = Run::start(case, &["--soak-time", "1h", "--proof-timeout", "5s"]).await;
    run.wait_for("The problem is gone. Watching for 1h.").await;
    let pod = json!({"metadata": {"name": format!("{WEB}-good")}, "status": pod_status("shop:good", false)});
    case.apply("Pod", pod).await;
    let message = run.assert_ends(1, "Undone").await;
    assert!(message.contains("The change was undone."), "{message}");
    assert_eq!(case.web().await, ("bad".into(), 4));
}

async fn interrupted_proof_keeps_change(case: &Case<'_>) {
    let mut run = Run::start(case, &["--soak-time", "1h"]).await;
    run.wait_for("Applied:").await;
    run.process.send_sigterm();
    let message = run.assert_ends(1, "Inconclusive").await;
    assert!(message.contains("applied, but not verified"), "{message}");
    run.wait_for("To undo: kubectl").await;
    assert_eq!(case.web().await, ("good".into(), 3));
}

async fn server_and_command_offer_next_remedy(server: &Case<'_>) {
    // The failing pod of the first remedy ends its proof. A short time limit would also end that of
    // the second one.
    let terminal = server.lab.case("terminal").await;
    terminal.break_web_with(json!(["serve"])).await;
    let incident = server.break_web_with(json!(["serve"])).await;
    // A proof knows new pods by their creation time, which has whole seconds.
    let broken_at = Timestamp::now().as_second();
    wait_until("the next second", async || Timestamp::now().as_second() > broken_at).await;
    let mut run = Run::spawn(&terminal, &["--soak-time", "1s"]);
    for (number, action, state) in [(1, "RevertField", "Failed"), (2, "RollbackDeployment", "Fixed")] {
        let fix = server.proposal(&incident, number).await;
        assert_eq!(fix["actions"][0]["type"], action, "{fix}");
        server.approve(INES, &fix).await;
        server.wait_for_state(&fix, state).await;
    }
    run.assert_ends(0, "Undone").await;
    for case in [&terminal, server] {
        assert_eq!(case.web().await, ("good".into(), 5));
    }
}
