//! The Job of a run: `fetch` gets the repository, the team's `agent` edits it, and `collect` uploads
//! the edits. They run one after the other, and share only folders.

mod status;

pub use status::{JobState, Progress};

use crate::{
    protocol::{Holder, Token},
    record::StoredRun,
    settings::{Agent, Settings},
    workspace::{BASE, EXCHANGE, SUMMARY_FILE, TASK_FILE, WORK},
};
use jiff::SignedDuration;
use opsdeck_domain::storage::{
    cipher::Cipher,
    object::{MANAGED_BY_LABEL, MANAGER},
};
use opsdeck_instances::container_context;
use serde_json::{Value, json};
use std::net::SocketAddr;

/// Has the name of the Job, on the Job and on its pod.
pub const RUN_LABEL: &str = "opsdeck.io/code-fix";
const TEAM_LABEL: &str = "opsdeck.io/team";
pub const TOKEN_VARIABLE: &str = "OPSDECK_RUN_TOKEN";
pub const MAX_MINUTES: u64 = 30;
/// The leader counts the Jobs of this period, because a tenant can delete the records of its runs.
pub const KEPT_TIME: SignedDuration = SignedDuration::from_hours(24);
const AGENT_CONTAINER: &str = "agent";
const USER: i64 = 10001;
const HOME: &str = "/home/agent";

/// The ports of Opsdeck, at the address of its Service.
#[derive(Clone, Copy, Debug)]
pub struct Server {
    pub port: SocketAddr,
    /// The pod must not be able to reach it.
    pub dashboard: SocketAddr,
}

pub fn manifest(stored: &StoredRun, agent: &Agent, settings: &Settings, server: Server, cipher: &Cipher) -> Value {
    let token = |holder| Token::issue(&stored.object, holder, cipher);
    build(&stored.id(), &stored.run.model, token, agent, settings, server)
}

/// Returns a Job without a run and without tokens, for a dry run.
pub fn sample(agent: &Agent, settings: &Settings, server: Server) -> Value {
    build("code-fix-sample", "", |_| String::new(), agent, settings, server)
}

fn build(
    name: &str,
    model: &str,
    token: impl Fn(Holder) -> String,
    agent: &Agent,
    settings: &Settings,
    server: Server,
) -> Value {
    let labels = json!({MANAGED_BY_LABEL: MANAGER, RUN_LABEL: name, TEAM_LABEL: agent.team()});
    let own = |step: &str, mounts: Value| {
        let [port, dashboard] = [server.port, server.dashboard].map(|address| address.to_string());
        container(json!({
            "name": step,
            "image": settings.image,
            "args": ["code-fix-pod", "--server", port, "--dashboard", dashboard, step],
            "env": [
                {"name": TOKEN_VARIABLE, "value": token(Holder::Opsdeck)},
                {"name": "OPSDECK_POD_UID", "valueFrom": {"fieldRef": {"fieldPath": "metadata.uid"}}},
            ],
            "resources": {"requests": {"cpu": "100m", "memory": "64Mi"}, "limits": {"memory": "512Mi"}},
            "volumeMounts": mounts,
        }))
    };
    let volumes = [
        ("work", WORK, "4Gi"),
        ("base", BASE, "2Gi"),
        ("exchange", EXCHANGE, "64Mi"),
        ("tmp", "/tmp", "2Gi"),
        ("home", HOME, "2Gi"),
    ];
    let mounts = |names: &[&str], is_read_only: bool| -> Value {
        let chosen = volumes.iter().filter(|(name, ..)| names.contains(name));
        let mount =
            |(name, path, _): &(&str, &str, &str)| json!({"name": name, "mountPath": path, "readOnly": is_read_only});
        chosen.map(mount).collect()
    };
    let mut team = agent_container(agent, model, server, &token(Holder::Agent));
    team["volumeMounts"] = mounts(&["work", "exchange", "tmp", "home"], false);
    let mut pod = json!({
        "restartPolicy": "Never",
        "automountServiceAccountToken": false,
        "enableServiceLinks": false,
        // The pod needs no DNS, through which it could send data. Nothing listens at this address.
        "dnsPolicy": "None",
        "dnsConfig": {"nameservers": ["127.0.0.1"]},
        "terminationGracePeriodSeconds": 5,
        "imagePullSecrets": Value::from_iter(settings.image_pull_secrets.iter().map(|name| json!({"name": name}))),
        "securityContext": {
            "runAsNonRoot": true,
            "runAsUser": USER,
            "runAsGroup": USER,
            "fsGroup": USER,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "volumes": volumes.map(|(name, _, size)| json!({"name": name, "emptyDir": {"sizeLimit": size}})),
        "initContainers": [own("fetch", mounts(&["work", "base", "exchange", "tmp"], false)), team],
        "containers": [own("collect", mounts(&["work", "base", "exchange"], true))],
    });
    if let (Some(pod), Value::Object(scheduling)) = (pod.as_object_mut(), json!(agent.scheduling)) {
        pod.extend(scheduling);
    }
    // A mesh's sidecar would bring its own identity and network.
    let annotations = json!({"sidecar.istio.io/inject": "false", "linkerd.io/inject": "disabled"});
    json!({
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {"name": name, "namespace": settings.namespace, "labels": labels},
        "spec": {
            "backoffLimit": 0,
            "activeDeadlineSeconds": MAX_MINUTES * 60,
            "ttlSecondsAfterFinished": KEPT_TIME.as_secs(),
            "template": {"metadata": {"labels": labels, "annotations": annotations}, "spec": pod},
        },
    })
}

fn agent_container(agent: &Agent, model: &str, server: Server, token: &str) -> Value {
    let (task, summary) = (format!("{EXCHANGE}/{TASK_FILE}"), format!("{EXCHANGE}/{SUMMARY_FILE}"));
    // Claude Code prints its errors to standard output, and the log must show them.
    let script = format!(
        "(\n{}\n) <{task} >{summary} || {{ status=$?; cat {summary} >&2; exit $status; }}",
        agent.command
    );
    let url = format!("http://{}", server.port);
    let variables = [
        ("HOME", HOME),
        ("ANTHROPIC_BASE_URL", &url),
        ("ANTHROPIC_API_KEY", token),
        ("ANTHROPIC_MODEL", model),
        ("CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC", "1"),
        ("OPENAI_BASE_URL", &format!("{url}/v1")),
        ("OPENAI_API_KEY", token),
        ("OPENAI_MODEL", model),
    ];
    let default_resources = json!({"requests": {"cpu": "250m", "memory": "512Mi"}, "limits": {"memory": "2Gi"}});
    container(json!({
        "name": AGENT_CONTAINER,
        "image": agent.image,
        // The kubelet would replace `$(NAME)`, and turns `$$` into `$`.
        "command": ["sh", "-c", script.replace('$', "$$")],
        "workingDir": WORK,
        "env": variables.map(|(name, value)| json!({"name": name, "value": value})),
        "resources": agent.resources.as_ref().map_or(default_resources, |resources| json!(resources)),
    }))
}

fn container(mut container: Value) -> Value {
    container["securityContext"] = json!(container_context());
    // The status of the pod then has the end of the log, so Opsdeck needs no right to logs.
    container["terminationMessagePolicy"] = "FallbackToLogsOnError".into();
    container
}
