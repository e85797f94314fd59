//! The alerts of the Instance that `--aiops-instance` names, from a stand-in for its server.

use crate::{
    leadership::operator_lease,
    objects::objects,
    rbac::{NAMESPACE, apply_rbac},
    server::{KEYS, TestServer},
    testbed::{ADMIN, TestCluster, free_port, wait_until},
};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    core::v1::Secret,
    rbac::v1::{Role, RoleBinding},
};
use kube::{
    Api, Resource,
    api::{Patch, PatchParams},
    core::NamespaceResourceScope,
};
use opsdeck_chatcli_stand_in::{Config, StandIn, Tls};
use opsdeck_resources::Kind;
use opsdeck_testkit::authority::Authority;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::{fmt::Debug, fs, net::SocketAddr};
use tempfile::NamedTempFile;

fn instance(name: &str, namespaces: &[&str]) -> Value {
    let targets = namespaces
        .iter()
        .map(|namespace| json!({"name": "api", "namespace": namespace}));
    json!({
        "apiVersion": Kind::Instance.api_version(), "kind": "Instance", "metadata": {"name": name, "namespace": "ai"},
        "spec": {
            "provider": "OPENAI", "watcher": {"enabled": true, "targets": Vec::from_iter(targets)},
            "server": {"tls": {"enabled": true, "secretName": "login"}, "token": {"name": "login", "key": "token"}},
        },
    })
}

fn alert(namespace: &str, workload: &str, object: &str) -> Value {
    json!({
        "type": "OOMKilled", "severity": "CRITICAL", "message": "out of memory", "object": object,
        "namespace": namespace, "deployment": workload, "timestamp_unix": Timestamp::now().as_second(),
    })
}

fn tls(authority: &Authority) -> Tls {
    let issued = authority.issue(&["main.ai.svc.cluster.local"]);
    Tls {
        certificate: issued.certificate,
        key: issued.key,
        ..Tls::default()
    }
}

/// Applies the object `login` of a kind in the namespace `ai`.
pub(crate) async fn apply<K>(cluster: &TestCluster, mut object: Value)
where
    K: Resource<DynamicType = (), Scope = NamespaceResourceScope> + Clone + Debug + DeserializeOwned,
{
    (object["apiVersion"], object["kind"]) = (K::api_version(&()).into(), K::kind(&()).into());
    object["metadata"]["name"] = "login".into();
    let api = Api::<K>::namespaced(cluster.client(ADMIN).await, "ai");
    let (params, patch) = (PatchParams::apply("test"), Patch::Apply(object));
    api.patch("login", &params, &patch).await.unwrap();
}

pub(crate) async fn allow_get_on_secret(cluster: &TestCluster) {
    let rule = json!({"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["login"], "verbs": ["get"]});
    apply::<Role>(cluster, json!({ "rules": [rule] })).await;
    let binding = json!({
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "login"},
        "subjects": [{"kind": "Group", "name": format!("system:serviceaccounts:{NAMESPACE}")}],
    });
    apply::<RoleBinding>(cluster, binding).await;
}

async fn patch_instance(cluster: &TestCluster, patch: Value) {
    let instances = objects(&cluster.client(ADMIN).await, Kind::Instance, Some("ai"));
    let (params, patch) = (PatchParams::default(), Patch::Merge(patch));
    instances.patch("main", &params, &patch).await.unwrap();
}

/// Makes the controller read the Instance at once, instead of within 30 seconds.
async fn touch(cluster: &TestCluster) {
    let annotations = json!({"chatcli.io/reprobe": Timestamp::now()});
    patch_instance(cluster, json!({"metadata": {"annotations": annotations}})).await;
}

async fn wait_for_state(server: &TestServer, state: &str, message: &str) {
    let has_state = |status: &Value| {
        let text = status["message"].as_str().unwrap_or_default();
        status["name"] == "instance-alerts" && status["state"] == state && text.contains(message)
    };
    wait_until(&format!("the controller is {state}: {message}"), async || {
        let report = server.get("/api/v1/controllers").body;
        (report["spec"]["controllers"].as_array()).is_some_and(|all| all.iter().any(has_state))
    })
    .await;
}

/// Waits until these are the objects of all open incidents.
async fn wait_for_incidents(server: &TestServer, expected: &[&str]) {
    let object = |incident: &Value| {
        let part = |name: &str| incident["resource"][name].as_str().unwrap_or_default();
        format!("{} {}/{}", part("kind"), part("namespace"), part("name"))
    };
    server
        .wait_until("/api/v1/incidents?state=Detected&severity=critical", |list| {
            let mut found = Vec::from_iter(list.body["items"].as_array().into_iter().flatten().map(object));
            found.sort();
            found == expected
        })
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: waits for timers"]
async fn named_instance_feeds_incidents() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace("shop").await;
    let instances = vec![
        instance("main", &["ai", "shop", "denied"]),
        instance("another", &["unwatched"]),
    ];
    cluster.create_objects(instances).await;
    let (authority, file_authority) = (Authority::new("ca"), Authority::new("file"));
    let ca_file = NamedTempFile::new().unwrap();
    fs::write(&ca_file, file_authority.pem()).unwrap();
    let set_secret = async |ca: &str, token: &str| {
        apply::<Secret>(&cluster, json!({"stringData": {"ca.crt": ca, "token": token}})).await;
    };
    set_secret(&authority.pem(), "first").await;
    let mut alerts = vec![
        alert("shop", "api", "api-1"),
        alert("shop", "api", "Node/n1"),
        alert("denied", "api", "api-1"),
        alert("unwatched", "api", "api-1"),
    ];
    let config = Config {
        listen: SocketAddr::from(([127, 0, 0, 1], free_port())),
        tls: Some(tls(&authority)),
        token: Some("first".into()),
        alerts: json!(alerts),
        ..Config::default()
    };
    let stand_in = StandIn::start(config.clone()).await.unwrap();
    let flags = format!(
        "--aiops-instance ai/main --instance-address {} --controllers alerts,instance-alerts \
         --instance-watch-namespaces ai/main=shop,ai/main=unwatched,ai/another=denied",
        config.listen
    );
    let kubeconfig = cluster.kubeconfig(&apply_rbac(&cluster).await);
    let mut command = TestServer::command(&kubeconfig);
    command
        .args(flags.split(' '))
        .env("CHATCLI_GRPC_TLS_CA", ca_file.path());
    let server = TestServer::run(command, KEYS).await;

    wait_for_state(&server, "failing", "needs the right").await;
    allow_get_on_secret(&cluster).await;
    wait_for_incidents(&server, &["Deployment shop/api"]).await;
    wait_for_state(&server, "running", "").await;
    wait_until("the list is read after the stream has opened", async || {
        stand_in.calls("StreamAlerts") == 1 && stand_in.calls("GetAlerts") >= 2
    })
    .await;

    // Only the stream has this alert, because it leaves the list at once.
    stand_in.set_alerts(json!([alert("ai", "db", "StatefulSet/db")]));
    stand_in.set_alerts(json!(alerts));
    wait_for_incidents(&server, &["Deployment shop/api", "StatefulSet ai/db"]).await;

    set_secret(&authority.pem(), "second").await;
    touch(&cluster).await;
    wait_for_state(&server, "failing", "refused the credential").await;
    stand_in.stop().await;
    // Without ca.crt, the file counts.
    set_secret("", "second").await;
    let older = Config {
        tls: Some(tls(&file_authority)),
        token: Some("second".into()),
        has_stream: false,
        ..config
    };
    let stand_in = StandIn::start(older).await.unwrap();
    wait_until("the stream is refused", async || stand_in.calls("StreamAlerts") == 1).await;
    alerts.push(alert("shop", "web", "web-1"));
    stand_in.set_alerts(json!(alerts));
    touch(&cluster).await;
    let all = ["Deployment shop/api", "Deployment shop/web", "StatefulSet ai/db"];
    wait_for_incidents(&server, &all).await;
    wait_for_state(&server, "running", "").await;
    assert_eq!(stand_in.calls("StreamAlerts"), 1);

    // A request for this Secret would be forbidden.
    let token = json!({"name": "../../shop/secrets/login"});
    patch_instance(&cluster, json!({"spec": {"server": {"token": token}}})).await;
    wait_for_state(&server, "failing", "Secrets is missing").await;

    operator_lease(&cluster, SignedDuration::ZERO).await;
    wait_for_state(&server, "paused", "").await;
}
