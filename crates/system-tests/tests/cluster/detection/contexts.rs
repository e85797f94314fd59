//! Runs `opsdeck diagnose` on several contexts.

use super::*;
use opsdeck_testkit::{client, process::Process};
use std::net::TcpListener;

/// Writes a kubeconfig whose contexts `eu` and `us` reach the cluster. The server of `down` is
/// silent, and the user of `denied` has no rights.
fn kubeconfig(cluster: &TestCluster, silent: &TcpListener) -> NamedTempFile {
    let mut config = json!(kube::config::Kubeconfig::read_from(cluster.kubeconfig(ADMIN)).unwrap());
    let down = json!({"name": "down", "cluster": {"server": format!("http://{}", silent.local_addr().unwrap())}});
    config["clusters"].as_array_mut().unwrap().push(down);
    config["users"] = json!([ADMIN, OPSDECK].map(|token| json!({"name": token, "user": {"token": token}})));
    let contexts = [
        ("down", "down", ADMIN),
        ("eu", "test", ADMIN),
        ("us", "test", ADMIN),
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
#[ignore = "needs kube-apiserver"]
async fn several_contexts_are_diagnosed_together() {
    let (cluster, client) = start_cluster().await;
    create_checkout(&client).await;
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let kubeconfig = kubeconfig(&cluster, &silent);
    json_names_each_cluster(kubeconfig.path());
    dashboards_share_one_session(kubeconfig.path()).await;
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

async fn dashboards_share_one_session(kubeconfig: &Path) {
    let output = NamedTempFile::new().unwrap();
    let mut process = Process::start(diagnose(kubeconfig, "--all-contexts --web").stdout(output.reopen().unwrap()));
    let line = |name: &str| {
        let text = fs::read_to_string(&output).unwrap();
        text.lines().find(|line| line.starts_with(name)).map(str::to_owned)
    };
    let starts = ["eu:", "us:", "denied: Not checked"];
    wait_until("the links are printed", async || {
        starts.iter().all(|start| line(start).is_some())
    })
    .await;
    let [(eu, _), (us, cookie)] = ["eu:", "us:"].map(|name| {
        let link: http::Uri = line(name).unwrap().rsplit(' ').next().unwrap().parse().unwrap();
        let address = link.authority().unwrap().as_str().parse().unwrap();
        let response = client::get(address, link.path()).unwrap();
        let cookie = response.header("set-cookie").unwrap().split(';').next().unwrap();
        (address, cookie.to_owned())
    });
    for address in [eu, us] {
        wait_until("the incident is listed", async || {
            let response = client::send(address, "GET", "/api/v1/incidents", &[("cookie", &cookie)], "");
            response.unwrap().text.contains("checkout")
        })
        .await;
    }
    process.send_sigterm();
    assert_eq!(process.wait().code(), Some(2));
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
}
