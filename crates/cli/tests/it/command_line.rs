//! The command line: exit codes, error messages and the output of the small commands.

use crate::listener::TestCertificate;
use clap::Parser as _;
use flate2::{Compression, write::GzEncoder};
use opsdeck::{
    cli::{self, Cli},
    config::Config,
};
use opsdeck_testkit::process::ServerProcess;
use serde_json::{Value, json};
use std::{
    fs,
    io::{BufRead as _, BufReader, Write as _},
    net::TcpListener,
    os::unix::fs::symlink,
    path::Path,
    process::{Command, Output},
    thread,
};
use tempfile::{NamedTempFile, TempDir};

const EXIT_USAGE: i32 = 64;

fn opsdeck(args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    command.args(args).env_clear().env("HOME", "/nowhere");
    command
}

fn run(args: &[&str]) -> Output {
    opsdeck(args).output().expect("a command that runs")
}

fn check_config(args: &[&str]) -> Output {
    run(&[&["config", "check"], args].concat())
}

/// Returns the error message of a command that exits with `EXIT_USAGE`.
fn usage_error(output: &Output) -> String {
    let message = String::from_utf8(output.stderr.clone()).expect("text");
    assert_eq!(output.status.code(), Some(EXIT_USAGE), "{message}");
    assert!(output.stdout.is_empty());
    message
}

fn temporary_file(content: &str) -> NamedTempFile {
    let file = NamedTempFile::new().expect("a file");
    fs::write(file.path(), content).expect("a file");
    file
}

async fn start_server(args: &[&str]) -> ServerProcess {
    ServerProcess::start(&mut opsdeck(args)).await
}

fn healthcheck(server: &ServerProcess, args: &[&str]) -> Output {
    let address = server.metrics_address.to_string();
    run(&[&["healthcheck", "--metrics-listen", &address], args].concat())
}

#[test]
fn default_configuration_is_valid() {
    let output = check_config(&[]);
    assert!(output.status.success(), "{output:?}");
    assert_eq!(output.stdout, b"The configuration is valid.\n");
}

#[test]
fn plain_http_stays_on_loopback() {
    let certificate = TestCertificate::new();
    let files = certificate.files();
    let tls = format!("--tls-cert={} --tls-key={}", files.cert.display(), files.key.display());
    for (flags, expected) in [
        ("", "127.0.0.1:8090"),
        ("--port=9000", "127.0.0.1:9000"),
        (tls.as_str(), "[::]:8090"),
        ("--all-interfaces --port=9000", "[::]:9000"),
        ("--all-interfaces --listen=127.0.0.1:9000", "127.0.0.1:9000"),
        ("--listen=0.0.0.0:9000", "0.0.0.0:9000"),
    ] {
        let line = format!("opsdeck serve --source=embedded --data-dir=unused {flags}");
        let cli::Command::Serve(args) = Cli::parse_from(line.split_whitespace()).command else {
            unreachable!("the command is serve");
        };
        assert_eq!(Config::try_from(args).unwrap().listen.to_string(), expected, "{flags}");
    }
}

#[test]
fn agents_need_namespace_of_their_own() {
    for namespace in ["kube-system", "kube-public", "default", "ops"] {
        let agent = json!({"namespaces": ["shop"], "url": "https://git.example/a/b", "image": "a", "command": "a"});
        let settings = json!({"namespace": namespace, "image": "a", "service": "a", "agents": [agent]});
        let mut check = opsdeck(&["config", "check", "--source=kubernetes", "--git-secrets=git"]);
        check.args(["--model-url=http://127.0.0.1:1/v1", "--model=m"]);
        check
            .env("POD_NAMESPACE", "ops")
            .env("OPSDECK_CODE_FIXES", settings.to_string());
        let rights = run(&["rbac", "--namespace=ops", "--code-fix-namespace", namespace]);
        for output in [check.output().unwrap(), rights] {
            let error = usage_error(&output);
            assert!(
                error.contains(&format!("the namespace {namespace} belongs to")),
                "{error}"
            );
        }
    }
}

#[test]
fn invalid_configuration_names_the_flag() {
    for (args, message) in [
        (&["--tls-cert", "some.pem"][..], "--tls-key"),
        (
            &["--tls-cert", "/nowhere/tls.crt", "--tls-key", "/nowhere/tls.key"],
            "--tls-cert, --tls-key: cannot read /nowhere/tls.crt",
        ),
        (
            &["--api-keys-file", "/nowhere/keys"],
            "--api-keys-file: cannot read /nowhere/keys",
        ),
        (
            &["--session-secret-file", "/nowhere/s"],
            "--session-secret-file: cannot read /nowhere/s",
        ),
        (&["--base-path", "ops"], "--base-path"),
        (&["--public-url", "ops.example"], "--public-url"),
        (&["--trusted-proxies", "proxy.example"], "--trusted-proxies"),
        (&["--drain-delay", "soon"], "--drain-delay"),
        (&["--team-namespaces", "Shop-*"], "--team-namespaces"),
        (&["--port", "http"], "CHATCLI_AIOPS_PORT"),
    ] {
        let error = usage_error(&check_config(args));
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn invalid_key_list_is_reported_without_keys() {
    let keys = temporary_file("- {key: planted-secret, role: viewer}\n- {key: [planted-secret\n");
    let error = usage_error(&check_config(&["--api-keys-file", keys.path().to_str().unwrap()]));
    assert!(error.contains("line 2") || error.contains("line 3"), "{error}");
    assert!(!error.contains("planted"), "{error}");
}

#[test]
fn empty_variable_counts_as_not_set() {
    let mut command = opsdeck(&["config", "check"]);
    for name in [
        "OPSDECK_LISTEN",
        "OPSDECK_SOURCE",
        "OPSDECK_DATA_DIR",
        "OPSDECK_NO_APPROVAL_CONTROLLER",
        "OPSDECK_API_KEYS_FILE",
        "OPSDECK_SESSION_SECRET_FILE",
        "OPSDECK_METRICS_LISTEN",
        "OPSDECK_DRAIN_DELAY",
        "OPSDECK_PUBLIC_URL",
        "OPSDECK_BASE_PATH",
        "OPSDECK_TRUSTED_PROXIES",
        "OPSDECK_RATE_LIMIT_HOST",
        "OPSDECK_RATE_LIMIT_KEY",
        "OPSDECK_LOG",
        "CHATCLI_AIOPS_PORT",
        "CHATCLI_AIOPS_TLS_CERT",
        "CHATCLI_AIOPS_TLS_KEY",
        "CHATCLI_CORS_ALLOWED_ORIGINS",
        "CHATCLI_CORS_ORIGIN",
        "CHATCLI_CORS_ALLOWED_METHODS",
        "CHATCLI_CORS_ALLOW_CREDENTIALS",
    ] {
        command.env(name, "");
    }
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn generated_entry_is_a_valid_key_list() {
    let output = run(&["keys", "generate", "--role", "operator", "--name", "sre-mira"]);
    let stdout = String::from_utf8(output.stdout).unwrap();
    let (key, entry) = stdout.split_once('\n').unwrap();
    assert!(key.starts_with("opsdeck_"), "{stdout}");
    let keys = temporary_file(entry);
    let output = check_config(&["--api-keys-file", keys.path().to_str().unwrap()]);
    assert!(output.status.success(), "{entry}");
}

#[test]
fn empty_import_is_rejected() {
    let directory = TempDir::new().unwrap();
    let output = run(&["import", "--data-dir", directory.path().to_str().unwrap(), "-f", "-"]);
    assert!(usage_error(&output).contains("the input is empty"));
}

#[test]
fn unknown_role_lists_valid_roles() {
    let output = run(&["keys", "generate", "--role", "root", "--name", "x"]);
    assert!(usage_error(&output).contains("viewer, operator or admin"));
}

#[test]
fn rbac_can_be_limited_to_namespaces() {
    let output = run(&["rbac", "--namespace", "ops", "--watch-namespaces", "shop,edge"]);
    let manifests = String::from_utf8(output.stdout).unwrap();
    for namespace in ["ops", "shop", "edge"] {
        assert!(
            manifests.contains(&format!("\n  namespace: {namespace}\n")),
            "{manifests}"
        );
    }
    assert!(!manifests.contains("ClusterRoleBinding"), "{manifests}");
    let output = run(&["rbac", "--watch-namespaces", "a/b"]);
    assert!(usage_error(&output).contains("--watch-namespaces: invalid namespace \"a/b\""));
}

#[test]
fn rbac_refuses_groups_of_kubernetes() {
    let with = |group| run(&["rbac", "--remediation", "all", "--remediation-groups", group]);
    assert!(with("cluster.x-k8s.io").status.success());
    assert!(usage_error(&with("rbac.authorization.k8s.io")).contains("belongs to Kubernetes"));
}

#[tokio::test]
async fn healthcheck_fails_without_server() {
    let mut server = start_server(&["preview", "--no-simulation", "--base-path", "/ops"]).await;
    for args in [&[][..], &["--ready"]] {
        let output = healthcheck(&server, args);
        assert!(output.status.success(), "{output:?}");
    }
    server.process.kill();
    let output = healthcheck(&server, &[]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
}

/// Returns a kubeconfig for an API server.
fn kubeconfig(address: &str) -> NamedTempFile {
    temporary_file(&format!(
        "{{apiVersion: v1, kind: Config, current-context: a, contexts: [{{name: a, context: {{cluster: a, user: a}}}}],
          clusters: [{{name: a, cluster: {{server: 'http://{address}'}}}}], users: [{{name: a, user: {{}}}}]}}"
    ))
}

#[tokio::test]
async fn missing_keys_are_reported_at_start() {
    let directory = TempDir::new().unwrap();
    let directory = directory.path().to_str().unwrap();
    let embedded = start_server(&["serve", "--data-dir", directory]).await;
    assert!(embedded.log().contains("no API keys"), "{}", embedded.log());

    // The keys of a cluster are read after the start.
    let kubeconfig = kubeconfig("127.0.0.1:1");
    let cluster = start_server(&["serve", "--kubeconfig", kubeconfig.path().to_str().unwrap()]).await;
    assert!(!cluster.log().contains("no API keys"), "{}", cluster.log());
}

#[tokio::test]
async fn disconnected_server_is_alive_but_unready() {
    let kubeconfig = kubeconfig("127.0.0.1:1");
    let server = start_server(&["serve", "--kubeconfig", kubeconfig.path().to_str().unwrap()]).await;
    assert!(healthcheck(&server, &[]).status.success());
    let output = healthcheck(&server, &["--ready"]);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(error.contains("503 Service Unavailable"), "{error}");
}

#[test]
fn openapi_document_is_printed() {
    let output = run(&["openapi"]);
    assert!(output.status.success(), "{output:?}");
    let document: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(document, opsdeck_server::rest::document(""));
}

/// Returns a recorded pod whose image does not exist.
fn broken_pod() -> Value {
    let waiting = json!({"reason": "ErrImagePull", "message": "shop:9: not found"});
    let container = json!({
        "name": "app", "image": "shop:9", "imageID": "", "ready": false, "restartCount": 0, "state": {"waiting": waiting},
    });
    let conditions = json!([{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": "False"}]);
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "checkout", "namespace": "shop", "creationTimestamp": "2026-01-01T12:00:00Z"},
        "spec": {"nodeName": "one", "containers": [{"name": "app", "image": "shop:9"}]},
        "status": {"phase": "Pending", "conditions": conditions, "containerStatuses": [container]},
    })
}

fn write_file(path: &Path, content: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}

/// Runs `opsdeck diagnose` and returns its exit code, its output and its error message.
fn diagnose(recording: &Path, args: &[&str]) -> (Option<i32>, String, String) {
    let output = run(&[&["diagnose", "-f", recording.to_str().unwrap()], args].concat());
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code(), text(output.stdout), text(output.stderr))
}

#[test]
fn recorded_problem_is_printed_as_json() {
    let recording = temporary_file(&broken_pod().to_string());
    let (status, output, _) = diagnose(recording.path(), &["-o", "json"]);
    assert_eq!(status, Some(1), "{output}");
    let list: Value = serde_json::from_str(&output).unwrap();
    assert_eq!(list["kind"], "DiagnosisList");
    assert_eq!(list["items"][0]["cause"], "ImageNotFound");
    let resource = json!({"kind": "Pod", "namespace": "shop", "name": "checkout"});
    assert_eq!(list["items"][0]["resource"], resource);
}

/// Returns a recorded Deployment without ready replicas.
fn unready_deployment() -> Value {
    let annotations = json!({"deployment.kubernetes.io/revision": "48"});
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"name": "checkout", "namespace": "shop", "annotations": annotations},
        "spec": {"replicas": 1}, "status": {"replicas": 1},
    })
}

#[test]
fn text_output_names_start_and_revision() {
    let mut pod = broken_pod();
    pod["metadata"]["name"] = "checkout-7d4b-x2x7p".into();
    pod["metadata"]["labels"] = json!({"pod-template-hash": "7d4b"});
    let recording = temporary_file(&json!([unready_deployment(), pod]).to_string());
    let (_, output, _) = diagnose(recording.path(), &[]);
    assert!(output.contains("Since 12:00 UTC (0 s), revision 48.\n"), "{output}");
}

#[test]
fn recording_without_pods_is_not_called_healthy() {
    let recording = temporary_file(&unready_deployment().to_string());
    let (_, output, _) = diagnose(recording.path(), &[]);
    assert!(output.contains(" 0 workloads healthy"), "{output}");
    assert!(
        output.contains("the recording lacks them: pods, events, nodes"),
        "{output}"
    );
    assert!(
        output.contains(" more. Show them with --all.") && !output.contains("secrets"),
        "{output}"
    );
    let (_, output, _) = diagnose(recording.path(), &["--all"]);
    assert!(output.contains(", configmaps, secrets\n"), "{output}");
}

#[test]
fn new_problem_is_listed_with_all() {
    let pod = broken_pod().to_string().replace("not found", "i/o timeout");
    // The heartbeat tells that the recording is as new as the problem.
    let lease = json!({
        "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
        "metadata": {"name": "one"}, "spec": {"renewTime": "2026-01-01T12:00:00Z"},
    });
    let recording = temporary_file(&format!("{pod}{lease}"));
    let (status, output, _) = diagnose(recording.path(), &[]);
    assert_eq!(status, Some(0), "{output}");
    assert!(output.contains("may end by themselves: 1."), "{output}");
    let (status, output, _) = diagnose(recording.path(), &["--all", "-o", "yaml"]);
    assert_eq!(status, Some(1), "{output}");
    assert!(output.contains("cause: RegistryUnreachable"), "{output}");
}

#[test]
fn must_gather_is_read_without_duplicates() {
    let folder = TempDir::new().unwrap();
    let namespace = folder.path().join("must-gather/namespaces/shop");
    let mut healthy = broken_pod();
    healthy["metadata"]["name"] = "search".into();
    healthy["status"] = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]});
    let list = json!({"apiVersion": "v1", "kind": "PodList", "items": [broken_pod(), healthy]});
    write_file(&namespace.join("core/pods.yaml"), &format!("---\n{list}"));
    write_file(&namespace.join("pods/search/search.yaml"), &healthy.to_string());
    // The configuration of OpenShift has the kinds Node and Ingress, too.
    let node =
        json!({"apiVersion": "config.openshift.io/v1", "kind": "Node", "metadata": {"name": "cluster"}, "spec": {}});
    write_file(
        &folder.path().join("must-gather/cluster-scoped-resources/nodes.yaml"),
        &node.to_string(),
    );
    symlink("..", namespace.join("parent")).unwrap();
    let (status, output, error) = diagnose(folder.path(), &[]);
    assert_eq!(status, Some(1), "{error}");
    assert!(output.starts_with("1 problem, 1 workload healthy"), "{output}");
    assert!(output.contains("Skipped objects of other kinds: Node (1)"), "{output}");
}

/// Returns the recorded pod after a crash. Only its log tells the reason.
fn crashed_pod() -> Value {
    let mut pod = broken_pod();
    pod["status"]["phase"] = "Running".into();
    let container = &mut pod["status"]["containerStatuses"][0];
    container["state"] = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    container["lastState"] = json!({"terminated": {"exitCode": 1, "finishedAt": "2026-01-01T12:00:00Z"}});
    pod
}

/// Checks that the reason of the crash is found.
#[track_caller]
fn assert_log_is_read(recording: &Path) {
    let (_, output, error) = diagnose(recording, &["-o", "json"]);
    let list: Value = serde_json::from_str(&output).expect(&error);
    assert_eq!(list["items"][0]["cause"], "PortConflict", "{output}");
}

const LOG: &str = "listen tcp :8080: bind: address already in use\n";

#[test]
fn old_support_bundle_is_read() {
    let folder = TempDir::new().unwrap();
    let mut pod = crashed_pod();
    // Old bundles have lists without kinds, and logs without a namespace in their path.
    pod.as_object_mut()
        .unwrap()
        .retain(|key, _| key != "kind" && key != "apiVersion");
    let pods = Value::from(vec![pod]).to_string();
    write_file(&folder.path().join("bundle/cluster-resources/pods/shop.json"), &pods);
    write_file(&folder.path().join("bundle/cluster-resources/services/shop.json"), "[]");
    write_file(&folder.path().join("bundle/app-logs/checkout/app.log"), LOG);
    write_file(&folder.path().join("bundle/other/journal.log"), "no log of a pod");
    assert_log_is_read(folder.path());
}

#[test]
fn cluster_info_dump_is_read() {
    let mut pod = crashed_pod();
    pod.as_object_mut()
        .unwrap()
        .retain(|key, _| key != "kind" && key != "apiVersion");
    let pods = json!({"kind": "PodList", "apiVersion": "v1", "items": [pod]}).to_string();
    let marker = |name: &str| format!("==== {name} logs for container app of pod shop/checkout ====\n");
    let logs = marker("START") + LOG + &marker("END");
    let nodes = "{\"kind\": \"NodeList\", \"apiVersion\": \"v1\", \"items\": []}\n";
    assert_log_is_read(temporary_file(&format!("{nodes}{pods}\n{logs}")).path());
    let folder = TempDir::new().unwrap();
    write_file(&folder.path().join("shop/pods.json"), &pods);
    write_file(&folder.path().join("shop/checkout/logs.txt"), &logs);
    assert_log_is_read(folder.path());
}

#[test]
fn invalid_collector_output_is_ignored() {
    let folder = TempDir::new().unwrap();
    write_file(
        &folder.path().join("cluster-resources/pods/shop.json"),
        &broken_pod().to_string(),
    );
    write_file(&folder.path().join("app/status.json"), "curl: error: refused");
    assert_eq!(diagnose(folder.path(), &[]).0, Some(1));
    write_file(&folder.path().join("cluster-resources/nodes.json"), "{");
    let (status, _, error) = diagnose(folder.path(), &[]);
    assert_eq!(status, Some(1), "{error}");
    assert!(
        error.contains("nodes.json") && !error.contains("status.json"),
        "{error}"
    );
}

#[test]
fn damaged_file_in_archive_is_named() {
    let file = NamedTempFile::new().unwrap();
    let mut archive = tar::Builder::new(GzEncoder::new(file.reopen().unwrap(), Compression::fast()));
    for (name, content) in [
        ("bundle/pods.json", broken_pod().to_string()),
        ("bundle/nodes.json", "{\"a\": [".into()),
    ] {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        archive.append_data(&mut header, name, content.as_bytes()).unwrap();
    }
    archive.into_inner().unwrap().finish().unwrap();
    let (status, _, error) = diagnose(file.path(), &[]);
    assert_eq!(status, Some(1), "{error}");
    assert!(
        error.contains("bundle/nodes.json: line 1: the text is incomplete"),
        "{error}"
    );
}

#[test]
fn unusable_recording_exits_with_2() {
    let mut manifest = broken_pod();
    manifest["status"] = Value::Null;
    for (content, args, message) in [
        (manifest.to_string(), &[][..], "contains no recorded objects"),
        ("hello".into(), &[], "contains no recorded objects"),
        (
            broken_pod().to_string(),
            &["-n", "shopp"],
            "no objects in the namespace shopp",
        ),
    ] {
        let (status, output, error) = diagnose(temporary_file(&content).path(), args);
        assert_eq!((status, output.as_str()), (Some(2), ""), "{error}");
        assert!(error.contains(message), "{error}");
    }
}

/// Starts an API server that responds to each request with the same status.
fn start_api_server(status: &'static str) -> NamedTempFile {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    thread::spawn(move || {
        for connection in listener.incoming() {
            // The client can open connections without a request.
            thread::spawn(move || {
                let mut connection = connection.unwrap();
                let request = BufReader::new(connection.try_clone().unwrap()).lines();
                let headers = request.map_while(Result::ok).take_while(|line| !line.is_empty());
                headers.for_each(drop);
                let response = format!("HTTP/1.1 {status}\r\ncontent-length: 0\r\nconnection: close\r\n\r\n");
                let _ = connection.write_all(response.as_bytes());
            });
        }
    });
    kubeconfig(&address.to_string())
}

#[test]
fn unreadable_cluster_is_not_healthy() {
    for (status, message) in [
        ("401 Unauthorized", "Sign in to the cluster again"),
        ("403 Forbidden", "you may not list the pods"),
        ("503 Service Unavailable", "503 Service Unavailable"),
    ] {
        let kubeconfig = start_api_server(status);
        let output = run(&["diagnose", "--kubeconfig", kubeconfig.path().to_str().unwrap()]);
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn import_names_skipped_objects() {
    let recording = temporary_file(&format!("{}\n{{\"kind\": \"Node\", ", broken_pod()));
    let directory = TempDir::new().unwrap();
    let [file, data_dir] = [recording.path(), directory.path()].map(|path| path.to_str().unwrap());
    let output = run(&["import", "-f", file, "--data-dir", data_dir]);
    assert!(output.status.success(), "{output:?}");
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(error.contains("line 2: the text is incomplete"), "{error}");
    assert!(error.contains("the recording lacks them: events, nodes"), "{error}");
}

#[test]
fn import_of_recording_creates_incidents_once() {
    let recording = temporary_file(&broken_pod().to_string());
    let directory = TempDir::new().unwrap();
    let data_dir = ["--data-dir", directory.path().to_str().unwrap()];
    for expected in ["problems: 1, new incidents: 1\n", "problems: 1, new incidents: 0\n"] {
        let output = run(&[&["import", "-f", recording.path().to_str().unwrap()], &data_dir[..]].concat());
        assert_eq!(
            String::from_utf8(output.stdout.clone()).unwrap(),
            expected,
            "{output:?}"
        );
    }
    let output = run(&[&["export", "-o", "json"], &data_dir[..]].concat());
    let list: Value = serde_json::from_slice(&output.stdout).unwrap();
    let issue = list["items"]
        .as_array()
        .unwrap()
        .iter()
        .find(|object| object["kind"] == "Issue")
        .unwrap();
    assert_eq!(issue["spec"]["description"], "checkout: image not found");
    assert_eq!(issue["status"]["state"], "Detected");
    assert_eq!(issue["metadata"]["creationTimestamp"], "2026-01-01T12:00:00Z");
}

#[test]
fn written_samples_give_the_same_findings() {
    let original = opsdeck_store::source::sample::recording(jiff::Timestamp::now());
    let file = NamedTempFile::new().unwrap();
    opsdeck_cluster::recording::write(&original.cluster, &[], original.time, Vec::new(), file.as_file()).unwrap();
    let copy = opsdeck_cluster::recording::read(file.path()).unwrap();
    let [original, copy] = [original, copy].map(|recording| {
        let diagnosis =
            opsdeck_domain::incidents::evidence::findings::find_problems(&recording.cluster, recording.time);
        (json!(diagnosis.findings), recording.warnings)
    });
    assert_eq!(copy, original);
}
