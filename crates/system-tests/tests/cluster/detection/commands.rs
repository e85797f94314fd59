//! Runs `opsdeck diagnose` and `opsdeck record` on a cluster.

use super::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn diagnose_command_prints_problems() {
    let cluster = TestCluster::start().await;
    cluster.create_namespace(NAMESPACE).await;
    let client = cluster.client(ADMIN).await;
    create_node(&client).await;
    let diagnose = |user: &str, args: &[&str]| {
        let mut command = Command::new(crate::OPSDECK);
        let command = command.args(["diagnose", "--kubeconfig"]).arg(cluster.kubeconfig(user));
        let output = command.args(args).output().unwrap();
        let text = [output.stdout, output.stderr].concat();
        (output.status.code(), String::from_utf8(text).unwrap())
    };
    let (status, text) = diagnose(ADMIN, &[]);
    assert_eq!(status, Some(0), "{text}");
    assert!(text.starts_with("No problems"), "{text}");
    create_broken_pod(&client, "checkout").await;
    let (status, text) = diagnose(ADMIN, &[]);
    assert_eq!(status, Some(1), "{text}");
    assert!(text.contains("CRITICAL  Pod shop/checkout: image not found"), "{text}");
    let (_, text) = diagnose(ADMIN, &["--explain", "--dry-run"]);
    assert!(text.contains("QUESTION  Pod shop/checkout: not sent"), "{text}");

    let (status, text) = diagnose(OPSDECK, &["--namespace", NAMESPACE]);
    assert_eq!(status, Some(2), "{text}");
    assert!(
        text.contains("you may not list the pods in the namespace shop"),
        "{text}"
    );
    let rules = json!([{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]}]);
    let role = json!({"metadata": {"name": "view"}, "rules": rules});
    create(&client, "Role", "rbac.authorization.k8s.io/v1", role).await;
    let role_ref = json!({"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "view"});
    let subjects = json!([{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "opsdeck"}]);
    let binding = json!({"metadata": {"name": "view"}, "roleRef": role_ref, "subjects": subjects});
    create(&client, "RoleBinding", "rbac.authorization.k8s.io/v1", binding).await;
    wait_until("the permission is granted", async || {
        let (status, text) = diagnose(OPSDECK, &["--namespace", NAMESPACE]);
        status == Some(1) && text.contains("Not checked, because you may not read them: nodes")
    })
    .await;
    let (status, text) = diagnose(OPSDECK, &[]);
    assert_eq!(status, Some(2), "{text}");
    assert!(text.contains("Select a namespace with --namespace"), "{text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn recording_gives_the_same_findings() {
    let (cluster, client) = start_cluster().await;
    create_checkout(&client).await;
    let (folder, kubeconfig) = (tempfile::tempdir().unwrap(), cluster.kubeconfig(ADMIN));
    let file = folder.path().join("shop.tar.gz");
    let opsdeck = || Command::new(crate::OPSDECK);
    let record = |flags: &[&str]| {
        let mut command = opsdeck();
        command.args(["record", "--kubeconfig"]).arg(&kubeconfig);
        command.args(flags).arg(&file).output().unwrap().status.code()
    };
    assert_eq!([record(&[]), record(&[]), record(&["--force"])], [0, 2, 0].map(Some));
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);

    let diagnose = |flag: &str, path: &Path| {
        let output = opsdeck().args(["diagnose", "-o", "json", flag]).arg(path).output();
        serde_json::from_slice::<Value>(&output.unwrap().stdout).unwrap()
    };
    let (live, recorded) = (diagnose("--kubeconfig", &kubeconfig), diagnose("--file", &file));
    assert_eq!(recorded["items"][0]["cause"], "ImageNotFound", "{recorded:#}");
    for field in ["resource", "cause", "severity", "evidence", "fix"] {
        assert_eq!(recorded["items"][0][field], live["items"][0][field]);
    }
    assert_eq!(recorded["unchecked"], live["unchecked"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn diagnose_watch_prints_new_problem() {
    let (cluster, client) = start_cluster().await;
    let output = NamedTempFile::new().unwrap();
    let _process = tokio::process::Command::new(crate::OPSDECK)
        .args(["diagnose", "--watch", "--kubeconfig"])
        .arg(cluster.kubeconfig(ADMIN))
        .stdout(output.reopen().unwrap())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let has_printed = |text| fs::read_to_string(output.path()).unwrap().contains(text);
    wait_until("the first report", async || has_printed("No problems")).await;
    create_broken_pod(&client, "checkout").await;
    wait_until("the second report", async || has_printed("checkout: image not found")).await;
}
