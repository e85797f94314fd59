//! Plays the pod of a run on this machine, with the tokens that its Job has.

use super::lab::{Lab, WORK};
use crate::{
    measure::binary,
    testbed::{free_port, wait_until},
};
use serde_json::{Value, json};
use std::{
    fs,
    net::SocketAddr,
    path::PathBuf,
    process::{Child, Command, Output, Stdio},
};
use tempfile::TempDir;

pub(super) struct Pod {
    object: Value,
    /// Has the volumes.
    root: TempDir,
}

#[track_caller]
pub(super) fn assert_succeeds(output: &Output) {
    assert!(output.status.success(), "{output:?}");
}

#[track_caller]
pub(super) fn assert_fails(output: &Output, reason: &str) {
    let has_reason = String::from_utf8_lossy(&output.stderr).contains(reason);
    assert!(!output.status.success() && has_reason, "{output:?}");
}

impl Pod {
    /// Waits for the pod of a team's newest run, which has passed the restricted standard and the
    /// quota of its namespace.
    pub(super) async fn of(lab: &Lab, team: &str, incident: &str) -> Self {
        let mut found = None;
        wait_until("the Job has a pod", async || {
            let run = lab.newest(team, incident);
            assert!(run["endedAt"].is_null(), "{run}");
            let is_wanted = |pod: &Value| {
                pod["metadata"]["labels"]["opsdeck.io/team"] == team && pod["status"]["phase"] == "Pending"
            };
            found = lab.list(WORK, "pods").into_iter().find(is_wanted);
            found.is_some()
        })
        .await;
        let (object, root) = (found.unwrap(), TempDir::new().unwrap());
        for volume in ["work", "base", "exchange"] {
            fs::create_dir(root.path().join(volume)).unwrap();
        }
        Self { object, root }
    }

    pub(super) fn name(&self) -> &str {
        self.object["metadata"]["name"].as_str().unwrap()
    }

    pub(super) fn path(&self, path: &str) -> PathBuf {
        self.root.path().join(path)
    }

    pub(super) fn write(&self, path: &str, text: &str) {
        fs::create_dir_all(self.path(path).parent().unwrap()).unwrap();
        fs::write(self.path(path), text).unwrap();
    }

    fn container(&self, name: &str) -> &Value {
        let lists = ["initContainers", "containers"].map(|list| self.object["spec"][list].as_array().unwrap());
        lists.into_iter().flatten().find(|it| it["name"] == name).unwrap()
    }

    pub(super) fn variable(&self, container: &str, name: &str) -> &str {
        let mut variables = self.container(container)["env"].as_array().unwrap().iter();
        variables.find(|it| it["name"] == name).unwrap()["value"]
            .as_str()
            .unwrap()
    }

    /// Starts a container of Opsdeck with its arguments, in which `dashboard` replaces that port.
    pub(super) fn spawn(&self, step: &str, uid: &str, dashboard: SocketAddr) -> Child {
        let mut arguments: Vec<String> = serde_json::from_value(self.container(step)["args"].clone()).unwrap();
        let flag = arguments.iter().position(|it| it == "--dashboard").unwrap();
        arguments[flag + 1] = dashboard.to_string();
        arguments.insert(1, format!("--root={}", self.root.path().display()));
        let mut command = Command::new(binary());
        // In a cluster, the environment of the test would name an API server to probe.
        command.args(arguments).env_clear().env("OPSDECK_POD_UID", uid);
        command.env("OPSDECK_RUN_TOKEN", self.variable(step, "OPSDECK_RUN_TOKEN"));
        command.stderr(Stdio::piped()).spawn().unwrap()
    }

    /// A closed port takes the place of the NetworkPolicy.
    pub(super) fn run(&self, step: &str, uid: &str) -> Output {
        let closed = ([127, 0, 0, 1], free_port()).into();
        self.spawn(step, uid, closed).wait_with_output().unwrap()
    }

    /// Uploads the edits, and lets the Job complete.
    pub(super) fn finish(&self, lab: &Lab) {
        assert_succeeds(&self.run("collect", "first"));
        self.set_status(lab, &json!({"phase": "Succeeded"}));
    }

    pub(super) fn set_status(&self, lab: &Lab, status: &Value) {
        let arguments = format!(
            "-n {WORK} patch pod {} --subresource status --patch-file FILE",
            self.name()
        );
        lab.kubectl(&arguments, &json!({"status": status}));
    }
}
