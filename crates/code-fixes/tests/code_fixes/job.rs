//! The manifest of a run's Job, and the meaning of its status.

use crate::{agent_of, cipher, requested, settings_of, stored};
use k8s_openapi::api::batch::v1::Job;
use opsdeck_code_fixes::{
    job::{self, JobState, Progress, RUN_LABEL, Server},
    protocol::{Holder, Token},
};
use serde_json::{Value, json};
use std::{fs, process::Command};
use tempfile::TempDir;

fn manifest(agent: Value) -> Value {
    let (settings, run) = (settings_of(&[agent]), stored("shop", "a", &requested()));
    let [port, dashboard] = ["[fd00::7]:8091", "[fd00::7]:8090"].map(|address| address.parse().unwrap());
    job::manifest(
        &run,
        &settings.agents[0],
        &settings,
        Server { port, dashboard },
        &cipher(),
    )
}

fn pod(agent: Value) -> Value {
    manifest(agent)["spec"]["template"]["spec"].take()
}

fn containers(pod: &Value) -> [&Value; 3] {
    [
        &pod["initContainers"][0],
        &pod["initContainers"][1],
        &pod["containers"][0],
    ]
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().unwrap().iter()
}

/// `end` is the type and the reason of the Job's condition.
fn progress(end: Option<(&str, &str)>, status: Value) -> Progress {
    let mut job = manifest(agent_of("shop"));
    let conditions =
        Vec::from_iter(end.map(|(kind, reason)| json!({"type": kind, "status": "True", "reason": reason})));
    job["status"] = json!({"conditions": conditions});
    let pods = json!([
        {"metadata": {"labels": {RUN_LABEL: "other"}}, "status": {"reason": "Evicted", "message": "Not this one."}},
        {"metadata": job["spec"]["template"]["metadata"], "status": status},
    ]);
    let pods: Vec<_> = serde_json::from_value(pods).unwrap();
    let state = JobState::of(&serde_json::from_value(job).unwrap(), &pods);
    assert_eq!(state.team, "shop");
    state.progress
}

fn with_container(name: &str, state: Value) -> Value {
    let status = json!({"name": name, "image": "", "imageID": "", "ready": false, "restartCount": 0, "state": state});
    json!({"initContainerStatuses": [status]})
}

fn failure(status: Value) -> (String, String) {
    match progress(Some(("FailureTarget", "BackoffLimitExceeded")), status) {
        Progress::Ended { reason, log } => (reason.to_string(), log),
        running => panic!("{running:?}"),
    }
}

#[test]
fn kubernetes_knows_each_member() {
    let mut agent = agent_of("shop");
    agent["scheduling"] = json!({"runtimeClassName": "gvisor", "nodeSelector": {"pool": "agents"}});
    let manifest = manifest(agent);
    assert_eq!(
        json!(serde_json::from_value::<Job>(manifest.clone()).unwrap()),
        manifest
    );
    assert_eq!(manifest["spec"]["template"]["spec"]["runtimeClassName"], "gvisor");
    assert_eq!(
        (
            &manifest["spec"]["backoffLimit"],
            &manifest["spec"]["activeDeadlineSeconds"]
        ),
        (&json!(0), &json!(1800))
    );
}

#[test]
fn pod_is_confined() {
    let pod = pod(agent_of("shop"));
    assert!(pod["automountServiceAccountToken"] == false && pod["enableServiceLinks"] == false);
    assert!(pod["dnsPolicy"] == "None" && pod["securityContext"]["runAsNonRoot"] == true);
    assert!(items(&pod["volumes"]).all(|volume| volume["emptyDir"]["sizeLimit"].is_string()));
    let expected =
        json!({"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": {"drop": ["ALL"]}});
    for container in containers(&pod) {
        assert_eq!(container["securityContext"], expected);
        assert!(container["resources"]["limits"]["memory"].is_string());
    }
    let [_, agent, collect] = containers(&pod);
    assert!(items(&agent["volumeMounts"]).all(|mount| mount["name"] != "base"));
    assert!(items(&collect["volumeMounts"]).all(|mount| mount["readOnly"] == true));
}

#[test]
fn agent_has_only_its_relay_token() {
    let pod = pod(agent_of("shop"));
    let has_token = |container: &Value, holder| {
        let text = container.to_string();
        text.split('"')
            .any(|value| Token::verify(value, holder, &cipher()).is_some())
    };
    assert_eq!(
        containers(&pod).map(|it| has_token(it, Holder::Agent)),
        [false, true, false]
    );
    assert_eq!(
        containers(&pod).map(|it| has_token(it, Holder::Opsdeck)),
        [true, false, true]
    );
    let agent = containers(&pod)[1];
    assert!(agent["envFrom"].is_null() && items(&agent["env"]).all(|variable| variable["value"].is_string()));
    assert!(items(&agent["env"]).any(|variable| variable["value"] == "http://[fd00::7]:8091/v1"));
}

#[test]
fn command_gets_task_and_keeps_exit_code() {
    let (exchange, mut agent) = (TempDir::new().unwrap(), agent_of("shop"));
    agent["command"] = "task=$(cat); echo \"Read: $task\"; exit 3 # a comment".into();
    fs::write(exchange.path().join("task.md"), "Fix it.").unwrap();
    let script = pod(agent)["initContainers"][1]["command"][2].take();
    // As the kubelet does.
    let script = script.as_str().unwrap().replace("$$", "$").replace("/exchange/", "");
    let output = Command::new("sh")
        .args(["-c", &script])
        .current_dir(&exchange)
        .output()
        .unwrap();
    assert_eq!(
        (output.status.code(), &*output.stderr),
        (Some(3), &b"Read: Fix it.\n"[..])
    );
    assert_eq!(fs::read(exchange.path().join("summary.md")).unwrap(), output.stderr);
}

#[test]
fn waiting_pod_names_its_obstacle() {
    let unscheduled = json!({"type": "PodScheduled", "status": "False", "message": "no nodes"});
    for (status, obstacle) in [
        (json!({"conditions": [unscheduled]}), Some("no nodes")),
        (
            with_container("agent", json!({"waiting": {"message": "no image"}})),
            Some("no image"),
        ),
        (
            with_container("agent", json!({"waiting": {"reason": "PodInitializing"}})),
            None,
        ),
    ] {
        let obstacle = obstacle.map(String::from);
        assert_eq!(progress(None, status), Progress::Running { obstacle });
    }
}

#[test]
fn refused_pod_is_an_obstacle() {
    let start = "2026-01-01T12:00:00Z";
    for (status, is_refused) in [
        (json!({}), false),
        (json!({"startTime": start, "active": 1}), false),
        (json!({"startTime": start}), true),
    ] {
        let mut job = manifest(agent_of("shop"));
        job["status"] = status;
        let progress = JobState::of(&serde_json::from_value(job).unwrap(), &[]).progress;
        let has_obstacle =
            matches!(progress, Progress::Running { obstacle: Some(why) } if why.contains("describe job"));
        assert_eq!(has_obstacle, is_refused);
    }
}

#[test]
fn ended_job_names_its_reason() {
    let exited = |name, reason| with_container(name, json!({"terminated": {"exitCode": 2, "reason": reason}}));
    for (status, expected) in [
        (exited("agent", "Error"), "The agent exited with code 2."),
        (exited("fetch", "Error"), "The step fetch failed with exit code 2."),
        (exited("agent", "OOMKilled"), "The container agent ran out of memory."),
        (
            json!({"reason": "Evicted", "message": "No space."}),
            "Kubernetes ended the pod: No space.",
        ),
        (json!({}), "The pod was deleted, or its node was lost."),
    ] {
        let (reason, _) = failure(status);
        assert!(reason.starts_with(expected), "{reason}");
    }
    let late = progress(Some(("Failed", "DeadlineExceeded")), exited("agent", "Error"));
    assert!(matches!(late, Progress::Ended { reason, .. } if reason == "The run did not finish within 30 minutes."));
}

#[test]
fn log_is_masked_and_starts_with_whole_line() {
    let log = |text: &str| {
        failure(with_container(
            "agent",
            json!({"terminated": {"exitCode": 1, "message": text}}),
        ))
        .1
    };
    assert_eq!(log("\u{1b}[31mpassword=hunter2\n"), "password=***");
    let rest = "a b\n".repeat(510);
    assert_eq!(log(&format!("hunter2\n{rest}")), rest.trim_end());
}
