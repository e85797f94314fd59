//! A server with the rights and the Secret of keys of an installed chart.

use crate::{
    fixes::workloads::{self, api, apply, deployment},
    helm::{CHART, render, run_helm},
    rbac::{NAMESPACE, create_token, wait_for_permissions},
    server::{MIRA, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use jiff::Timestamp;
use k8s_openapi::api::authorization::v1::SelfSubjectAccessReview;
use kube::{Api, Client, api::PostParams};
use opsdeck_testkit::{
    client::{self, TestResponse},
    process::ServerProcess,
};
use serde_json::{Value, json};
use std::{
    fs,
    path::{Path, PathBuf},
};

struct Release {
    server: ServerProcess,
    admin: Client,
    own: Client,
    kubeconfig: PathBuf,
    _cluster: TestCluster,
}

impl Release {
    /// Also starts a healthy workload with a ConfigMap.
    async fn install(values: &str, rights: &str) -> Self {
        let (cluster, file) = (TestCluster::start().await, format!("{CHART}/{values}"));
        run_helm(
            &cluster,
            &["install", "opsdeck", CHART, "--create-namespace", "--values", &file],
        );
        let admin = cluster.client(ADMIN).await;
        let token = create_token(&admin, Value::Null).await;
        let objects = render("opsdeck", NAMESPACE, &fs::read_to_string(file).unwrap()).unwrap();
        wait_for_permissions(&cluster, &token, &objects).await;
        cluster.create_namespace("shop").await;
        let mut web = deployment("web", true);
        web["spec"]["template"]["spec"]["containers"][0]["envFrom"] = json!([{"configMapRef": {"name": "web"}}]);
        web["metadata"]["labels"]["squad"] = "payments".into();
        web["metadata"]["labels"]["team"] = "other".into();
        let ready = json!({"conditions": [{"type": "Ready", "status": "True"}]});
        let keys = json!({"metadata": {"name": "opsdeck-keys"}, "stringData": {"admin-key": MIRA}});
        for (kind, namespace, object) in [
            ("Node", None, json!({"metadata": {"name": "one"}, "status": ready})),
            ("Secret", Some(NAMESPACE), keys),
            ("ConfigMap", Some("shop"), settings("8080")),
            ("Deployment", Some("shop"), web),
        ] {
            apply(&admin, kind, namespace, object).await.unwrap();
        }
        tokio::spawn(workloads::run(admin.clone()));
        let kubeconfig = cluster.kubeconfig(&token);
        let release = Self {
            server: serve(&kubeconfig, "one", rights).await,
            kubeconfig,
            admin,
            own: cluster.client(&token).await,
            _cluster: cluster,
        };
        let workload = || release.send(MIRA, "GET", "/workloads/web", "").body;
        wait_until("web is ready", async || workload()["spec"]["replicas"]["ready"] == 1).await;
        release
    }

    fn send(&self, key: &str, method: &str, path: &str, body: &str) -> TestResponse {
        let query = if path.starts_with("/keys") {
            ""
        } else {
            "?namespace=shop"
        };
        client::send(
            self.server.address,
            method,
            &format!("/api/v1{path}{query}"),
            &[("x-api-key", key)],
            body,
        )
        .unwrap()
    }

    async fn wait_for_text(&self, path: &str, pointer: &str) -> String {
        let read = || {
            Some(
                self.send(MIRA, "GET", path, "")
                    .body
                    .pointer(pointer)?
                    .as_str()?
                    .to_owned(),
            )
        };
        wait_until(&format!("{pointer} of {path}"), async || read().is_some()).await;
        read().unwrap()
    }

    /// Returns the path of the incident.
    async fn break_config_map(&self) -> String {
        apply(&self.admin, "ConfigMap", Some("shop"), settings("99999"))
            .await
            .unwrap();
        let now = Timestamp::now().to_string();
        let mut status = workloads::pod_status("shop:good", false);
        (status["phase"], status["conditions"][1]["lastTransitionTime"]) = (json!("Running"), json!(now));
        let container = &mut status["containerStatuses"][0];
        container["restartCount"] = 5.into();
        container["state"] = json!({"waiting": {"reason": "CrashLoopBackOff"}});
        container["lastState"]["terminated"] =
            json!({"exitCode": 1, "startedAt": now, "finishedAt": now, "message": "error: invalid PORT 99999"});
        let unready = json!({"readyReplicas": 0, "availableReplicas": 0});
        for (kind, name, status) in [("Pod", "web-good", status), ("Deployment", "web", unready)] {
            let object = json!({"metadata": {"name": name}, "status": status});
            apply(&self.admin, kind, Some("shop"), object).await.unwrap();
        }
        format!("/incidents/{}", self.wait_for_text("/incidents", "/items/0/name").await)
    }
}

async fn serve(kubeconfig: &Path, host: &str, rights: &str) -> ServerProcess {
    let mut command = TestServer::command(kubeconfig);
    command.args(["--api-keys-secret=opsdeck-keys", "--rate-limit-key=1000000"]);
    command.args(["--owner-label=squad", "--remediation", rights]);
    ServerProcess::start(command.envs([("OPSDECK_CREATE_ADMIN_KEY", "true"), ("HOSTNAME", host)])).await
}

fn settings(port: &str) -> Value {
    json!({"metadata": {"name": "web"}, "data": {"PORT": port}})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: installs the chart"]
async fn created_key_restores_config_map() {
    let release = Release::install("recommended.yaml", "configmaps").await;
    for (verb, resource, subresource) in [
        ("patch", "nodes", ""),
        ("create", "pods", "exec"),
        ("get", "secrets", ""),
    ] {
        let attributes = json!({"verb": verb, "resource": resource, "subresource": subresource, "namespace": "shop"});
        let review = serde_json::from_value(json!({"spec": {"resourceAttributes": attributes}})).unwrap();
        let reviews = Api::<SelfSubjectAccessReview>::all(release.own.clone());
        let review = reviews.create(&PostParams::default(), &review).await.unwrap();
        assert!(!review.status.unwrap().allowed, "{attributes}");
    }
    release.break_config_map().await;
    let approval = release.wait_for_text("/approvals", "/items/0/name").await;

    assert_eq!(release.send(MIRA, "DELETE", "/keys/admin", "").status, 409);
    let created = release.send(MIRA, "POST", "/keys", r#"{"name": "ana", "role": "admin"}"#);
    let key = created.body["spec"]["key"].as_str().expect(&created.text);
    assert_eq!(release.send(key, "DELETE", "/keys/admin", "").status, 200);
    assert_eq!(release.send(MIRA, "GET", "/keys", "").status, 401);

    assert_eq!(
        release
            .send(key, "POST", &format!("/approvals/{approval}/approve"), "")
            .status,
        200
    );
    let config_maps = api(&release.admin, "ConfigMap", Some("shop"));
    let is_restored = async || config_maps.get("web").await.unwrap().data["data"]["PORT"] == "8080";
    wait_until("the ConfigMap is restored", is_restored).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: installs the chart"]
async fn incident_names_value_for_unread_kind() {
    let release = Release::install("values.yaml", "none").await;
    let incident = release.break_config_map().await;
    let value = release
        .wait_for_text(&format!("{incident}/diagnosis"), "/spec/unread/0/value")
        .await;
    assert_eq!(value, "permissions.configMaps");
    let page = incident.replace("/incidents", "/incidents/shop") + "?tab=changes";
    let page = client::send(release.server.address, "GET", &page, &[("x-api-key", MIRA)], "").unwrap();
    assert!(page.text.contains("could not see whether a ConfigMap changed"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: installs the chart"]
async fn replicas_share_silences_keys_and_owners() {
    let release = Release::install("values.yaml", "none").await;
    let second = serve(&release.kubeconfig, "two", "none").await;
    second.wait_until_ready().await;
    let send = |key: &str, method: &str, path: &str, body: &str| {
        client::send(
            second.address,
            method,
            &format!("/api/v1{path}"),
            &[("x-api-key", key)],
            body,
        )
        .unwrap()
    };
    let created = release.send(MIRA, "POST", "/keys", r#"{"name": "ana", "role": "operator"}"#);
    let key = created.body["spec"]["key"].as_str().expect(&created.text);
    wait_until("the key arrives", async || {
        send(MIRA, "GET", "/keys", "").text.contains(r#""ana""#)
    })
    .await;
    let body = r#"{"namespace": "shop", "labels": {"squad": "payments"}, "reason": "Tests", "duration": "1h"}"#;
    let id = send(key, "POST", "/silences", body).body["spec"]["id"].take();
    let incident = release.break_config_map().await;
    release.wait_for_text(&incident, "/spec/silenced/until").await;
    assert_eq!(release.wait_for_text(&incident, "/spec/owner").await, "payments");
    let health = || send(key, "GET", "/workloads?owner=payments", "").body["items"][0]["health"].clone();
    wait_until("web is silenced", async || health() == "Silenced").await;

    release.send(MIRA, "DELETE", &format!("/silences/{}", id.as_str().unwrap()), "");
    wait_until("the silence ends", async || health() == "Failing").await;
    release.send(MIRA, "DELETE", "/keys/ana", "");
    wait_until("the key ends", async || send(key, "GET", "/whoami", "").status == 401).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver and helm"]
async fn doctor_names_right_that_role_lacks() {
    let release = Release::install("recommended.yaml", "all").await;
    let report = release.send(MIRA, "POST", "/doctor", "").text;
    assert!(report.contains("The diagnosis can read the cluster."), "{report}");
    assert!(report.contains("Fixes may not patch secrets."), "{report}");
}
