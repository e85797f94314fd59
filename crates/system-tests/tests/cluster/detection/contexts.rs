//! Runs `opsdeck diagnose` on several contexts.

use super::*;
use opsdeck_testkit::{client, process::Process};
use std::net::{SocketAddr, TcpListener};

/// Writes a kubeconfig whose contexts `eu` and `us` reach the cluster. The server of `down` is
/// silent, the user of `denied` has no rights, and `lab` is the other cluster.
fn kubeconfig(cluster: &TestCluster, other: &TestCluster, silent: &TcpListener) -> NamedTempFile {
    let mut config = json!(kube::config::Kubeconfig::read_from(cluster.kubeconfig(ADMIN)).unwrap());
    let down = json!({"name": "down", "cluster": {"server": format!("http://{}", silent.local_addr().unwrap())}});
    let other = json!(kube::config::Kubeconfig::read_from(other.kubeconfig(ADMIN)).unwrap());
    let lab = json!({"name": "lab", "cluster": other["clusters"][0]["cluster"]});
    config["clusters"].as_array_mut().unwrap().extend([down, lab]);
    config["users"] = json!([ADMIN, OPSDECK].map(|token| json!({"name": token, "user": {"token": token}})));
    let contexts = [
        ("down", "down", ADMIN),
        ("eu", "test", ADMIN),
        ("us", "test", ADMIN),
        ("lab", "lab", ADMIN),
        ("denied", "test", OPSDECK),
    ];
    let contexts =
        contexts.map(|(name, cluster, user)| json!({"name": name, "context": {"cluster": cluster, "user": user}}));
    config["contexts"] = json!(contexts);
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, config.to_string()).unwrap();
    file
}

fn diagnose(kubeconfig: &Path, args: &str) -> Command {
    let mut command = Command::new(crate::OPSDECK);
    command
        .args(["diagnose", "--kubeconfig"])
        .arg(kubeconfig)
        .args(args.split(' '));
    command
}

fn run(kubeconfig: &Path, args: &str, code: i32) -> String {
    let output = diagnose(kubeconfig, args).output().unwrap();
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: starts several API servers"]
async fn several_contexts_are_diagnosed_together() {
    let (cluster, client) = start_cluster().await;
    let (lab, lab_client) = start_cluster().await;
    create_checkout(&client).await;
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let kubeconfig = kubeconfig(&cluster, &lab, &silent);
    json_names_each_cluster(kubeconfig.path());
    absent_object_is_no_failure(kubeconfig.path());
    silent_cluster_delays_no_other(kubeconfig.path()).await;
    one_list_follows_all_contexts(kubeconfig.path(), lab, &lab_client).await;
    create_earlier_revision(&client).await;
    commands_name_their_context(kubeconfig.path());
}

fn json_names_each_cluster(kubeconfig: &Path) {
    let text = run(
        kubeconfig,
        "pod/checkout-1-b --context us --context eu --context denied -o json",
        2,
    );
    let list: Value = serde_json::from_str(&text).unwrap();
    let column =
        |name: &str, field: &str| Value::from_iter(list[name].as_array().unwrap().iter().map(|it| it[field].clone()));
    assert_eq!(column("items", "cluster"), json!(["eu", "us"]), "{text}");
    assert_eq!(column("clusters", "name"), json!(["denied", "eu", "us"]));
    let errors = column("clusters", "error");
    assert_eq!([0, 1, 2].map(|index| errors[index].is_string()), [true, false, false]);
    assert_eq!(list["clusters"][2]["basis"]["pods"], 2);
}

fn absent_object_is_no_failure(kubeconfig: &Path) {
    let text = run(kubeconfig, "deploy/checkout --context eu --context lab", 1);
    assert!(text.contains("\nlab  Not in this cluster"), "{text}");
    let text = run(kubeconfig, "-n typo --context eu --context lab -o json", 2);
    let list: Value = serde_json::from_str(&text).unwrap();
    assert_eq!(list["clusters"][0], json!({"name": "eu", "absent": true}));
}

/// Starts the command, and returns its output as soon as it has `expected`.
async fn start_until(command: &mut Command, expected: &str) -> (Process, String) {
    let output = NamedTempFile::new().unwrap();
    let process = Process::start(command.stdout(output.reopen().unwrap()));
    let text = || fs::read_to_string(&output).unwrap();
    wait_until(expected, async || text().contains(expected)).await;
    (process, text())
}

async fn silent_cluster_delays_no_other(kubeconfig: &Path) {
    let (_process, text) = start_until(&mut diagnose(kubeconfig, "--context down --context eu"), "== eu ==").await;
    assert!(text.starts_with("== eu =="), "{text}");
}

fn split_url(url: &str) -> (SocketAddr, String) {
    let url: http::Uri = url.parse().unwrap();
    (
        url.authority().unwrap().as_str().parse().unwrap(),
        url.path().to_owned(),
    )
}

async fn one_list_follows_all_contexts(kubeconfig: &Path, lab: TestCluster, lab_client: &Client) {
    let errors = NamedTempFile::new().unwrap();
    let mut command = diagnose(kubeconfig, "--all-contexts --web");
    let (mut process, text) = start_until(command.stderr(errors.reopen().unwrap()), "denied: Not checked").await;
    let links: Vec<_> = text.lines().filter_map(|line| line.strip_prefix("Open ")).collect();
    assert_eq!(links.len(), 1, "{text}");
    let (list, sign_in) = split_url(links[0]);
    let signed_in = client::get(list, &sign_in).unwrap();
    let cookie = signed_in.header("set-cookie").unwrap().split(';').next().unwrap();
    let get = |address, path: &str| client::send(address, "GET", path, &[("cookie", cookie)], "").unwrap();
    let api =
        |address, path: &str| -> Value { serde_json::from_str(&get(address, &format!("/api/v1{path}")).text).unwrap() };
    let incident = |name: &str| api(list, &format!("/fleet/incidents?cluster={name}"))["items"][0].clone();
    let stale = || {
        let fleet = api(list, "/fleet");
        let clusters = fleet["spec"]["clusters"].as_array().unwrap().iter();
        Vec::from_iter(
            clusters
                .filter(|it| it["staleSince"].is_string())
                .map(|it| it["name"].clone()),
        )
    };
    assert_eq!(get(list, "/").header("location"), Some("/clusters"));
    wait_until("three contexts are current", async || stale() == ["denied", "down"]).await;

    create_checkout(lab_client).await;
    for name in ["eu", "us", "lab"] {
        wait_until("the incident is listed", async || incident(name).is_object()).await;
        let (incident, page) = (incident(name), get(list, "/clusters").text);
        let url = incident["url"].as_str().unwrap();
        assert!(
            page.contains(url) && page.contains("you may not list the pods"),
            "{page}"
        );
        let (dashboard, path) = split_url(url);
        wait_until("its page has a command for the context", async || {
            let page = get(dashboard, &path).text;
            (page.split(['<', '>', '"']))
                .any(|it| it.starts_with("kubectl ") && it.contains(&format!("--context {name}")))
        })
        .await;
    }

    drop(lab);
    wait_until("the incident is stale", async || {
        incident("lab")["staleSince"].is_string()
    })
    .await;
    process.send_sigterm();
    assert_eq!(process.wait().code(), Some(2));
    let errors = fs::read_to_string(&errors).unwrap();
    assert!(errors.contains("not checked: denied, down\n"), "{errors}");
}

async fn create_earlier_revision(client: &Client) {
    let labels = json!({"app": "checkout"});
    let template =
        json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": "shop:8"}]}});
    let metadata = json!({
        "name": "checkout-0", "annotations": {"deployment.kubernetes.io/revision": "47"},
        "ownerReferences": owner("Deployment", "checkout"),
    });
    let spec = json!({"replicas": 1, "selector": {"matchLabels": labels}, "template": template});
    let status = json!({"replicas": 1, "readyReplicas": 1});
    create(
        client,
        "ReplicaSet",
        "apps/v1",
        json!({"metadata": metadata, "spec": spec, "status": status}),
    )
    .await;
    let pods = Api::<Pod>::namespaced(client.clone(), NAMESPACE);
    let moved = Patch::Merge(json!({"metadata": {"ownerReferences": owner("ReplicaSet", "checkout-0")}}));
    pods.patch("checkout-1-a", &PatchParams::default(), &moved)
        .await
        .unwrap();
}

fn commands_name_their_context(kubeconfig: &Path) {
    let text = run(kubeconfig, "deploy/checkout --context eu --context us", 1);
    let flags = format!("--context us --kubeconfig {}", kubeconfig.display());
    assert!(text.contains("\neu  1 problem with Deployment shop/checkout"), "{text}");
    assert!(
        text.lines()
            .any(|line| line.contains("kubectl ") && line.ends_with(&flags)),
        "{text}"
    );
    let last = format!("To fix 1 problem: opsdeck fix deployment/checkout -n shop {flags}\n");
    assert!(text.ends_with(&last), "{text}");
    let of_pod = run(kubeconfig, "pod/checkout-1-b --context us", 1);
    assert!(of_pod.ends_with(&last), "{of_pod}");
    assert_eq!(of_pod.matches(&flags).count(), 2, "{of_pod}");
}
