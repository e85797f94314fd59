//! The differences to the manifests of the real `kubectl apply` and Helm.

use crate::{
    OPSDECK,
    helm::helm,
    testbed::{self, ADMIN, TestCluster, wait_until},
    watches::access,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::{ObjectWatches, ReadMode};
use opsdeck_controllers::diagnoser::Diagnoser;
use serde_json::Value;
use std::{fs, process::Command};
use tempfile::TempDir;

const SHOP: &str = "
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  strategy: {}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      hostNetwork: false
      serviceAccountName: web
      tolerations: []
      volumes: [{name: settings, configMap: {name: settings, defaultMode: 0755}}]
      containers:
      - name: app
        image: shop:1
        ports: [{containerPort: 80}]
        env:
        - {name: EMPTY, value: ''}
        - {name: DB_PASSWORD, value: first-password}
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources: {limits: {cpu: 0.5, memory: 1024Mi}}
        readinessProbe: {httpGet: {port: 80}, initialDelaySeconds: 0}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {mode: fast}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec: {maxReplicas: 5, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
";
/// Helm accepts another namespace, a repeated key and an unknown field.
const UNUSUAL: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: foreign, namespace: default}
---
apiVersion: v1
kind: Service
metadata: {name: cache, labels: {app: cache, app: cache}}
spec: {unknown: 1, ports: [{port: 6379}]}
";
const INSTALL: &str = "$HELM upgrade --install shop . -n shop";

struct Shop {
    cluster: TestCluster,
    chart: TempDir,
}

impl Shop {
    async fn start() -> Self {
        let (cluster, chart) = (TestCluster::start().await, TempDir::new().unwrap());
        cluster.create_namespace("shop").await;
        fs::create_dir(chart.path().join("templates")).unwrap();
        let shop = Self { cluster, chart };
        shop.write("Chart.yaml", "{apiVersion: v2, name: shop, version: 1.0.0}");
        shop.write("templates/shop.yaml", SHOP);
        shop.write("templates/unusual.yaml", UNUSUAL);
        shop
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.chart.path().join(file), text).unwrap();
    }

    fn run(&self, script: &str) {
        let mut shell = self.cluster.shell(script);
        shell.current_dir(&self.chart).env("HELM", helm().get_program());
        let output = shell.output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    /// Returns the sorted result of `opsdeck changes`.
    fn changes(&self, token: &str) -> Vec<String> {
        let mut command = Command::new(OPSDECK);
        command.args(["changes", "-n", "shop", "-o", "json", "--kubeconfig"]);
        let output = command.arg(self.cluster.kubeconfig(token)).output().unwrap();
        assert!(
            output.status.success() && !format!("{output:?}").contains("-password"),
            "{output:?}"
        );
        let list: Value = serde_json::from_slice(&output.stdout).unwrap();
        let line = |it: &Value| {
            [&it["resource"]["name"], &it["field"], &it["manager"]]
                .map(|it| it.as_str().unwrap_or("?"))
                .join(" ")
        };
        let mut lines: Vec<_> = list["items"].as_array().unwrap().iter().map(line).collect();
        lines.sort();
        lines
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn edits_differ_from_last_applied() {
    let shop = Shop::start().await;
    shop.run("kubectl -n shop apply -f templates/shop.yaml");
    assert_eq!(shop.changes(ADMIN), [""; 0]);

    shop.run(
        r#"kubectl -n shop scale deploy/web --replicas 4
        kubectl -n shop set env deploy/web DB_PASSWORD=second-password
        kubectl -n shop patch service web -p '{"spec": {"externalTrafficPolicy": "Local"}}'
        kubectl -n shop patch configmap settings -p '{"data": {"mode": "slow"}}'"#,
    );
    let expected = [
        "settings data.mode kubectl-patch",
        "web spec.externalTrafficPolicy kubectl-patch",
        "web spec.template.spec.containers[app].env[DB_PASSWORD].value kubectl-set",
    ];
    // Only `managedFields` tell of the replicas, without a value to go back to.
    let mut changes = shop.changes(ADMIN);
    changes.retain(|line| line != "web spec.replicas kubectl");
    assert_eq!(changes, expected);

    let access = access(shop.cluster.kubeconfig(ADMIN));
    let watches = ObjectWatches::read(&access, &["shop".into()], ReadMode::Watch).await;
    let mut diagnoser = Diagnoser::new(watches.unwrap());
    diagnoser.check_access().await.unwrap();
    // Nothing creates pods here, so the Deployment has a problem after a while.
    let later = Timestamp::now() + SignedDuration::from_mins(20);
    let mut drifted = async || {
        let (cluster, _) = diagnoser.diagnose(later).await.unwrap();
        cluster.drifts.iter().map(|drift| drift.changes.len()).sum::<usize>()
    };
    assert_eq!(drifted().await, expected.len());
    shop.run("kubectl -n shop apply -f templates/shop.yaml");
    wait_until("only the added field differs", async || drifted().await == 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn release_reveals_replaced_and_deleted_objects() {
    let shop = Shop::start().await;
    shop.run(INSTALL);
    assert_eq!(shop.changes(ADMIN), [""; 0]);

    shop.write(
        "broken.yaml",
        &SHOP.replace("tolerations: []", "nodeSelector: {disk: tape}"),
    );
    shop.run(
        "kubectl -n shop replace --force --cascade=background -f broken.yaml
        kubectl -n shop delete service cache
        kubectl -n shop create role lister --verb list --resource pods,services,deployments,secrets
        kubectl -n shop create rolebinding lister --role lister --group system:authenticated",
    );
    let expected = [
        "cache metadata.deletionTimestamp ?",
        "web spec.template.spec.nodeSelector.disk kubectl-replace",
    ];
    assert_eq!(shop.changes(ADMIN), expected);
    assert_eq!(shop.changes(testbed::OPSDECK), [""; 0]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn upgrade_differs_from_previous_revision() {
    let shop = Shop::start().await;
    shop.run(INSTALL);
    shop.write("templates/shop.yaml", &SHOP.replace("fast", "slow"));
    shop.run(INSTALL);
    let upgrade = "settings data.mode helm".to_owned();
    assert!(shop.changes(ADMIN).contains(&upgrade));

    shop.run("$HELM rollback shop -n shop");
    assert!(!shop.changes(ADMIN).contains(&upgrade));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn server_reads_description_of_upgrade() {
    let shop = Shop::start().await;
    shop.run(INSTALL);
    let watches = ObjectWatches::connect(&access(shop.cluster.kubeconfig(ADMIN)), &[]).await;
    let mut diagnoser = Diagnoser::new(watches.unwrap()).reading_helm_descriptions(true);
    diagnoser.check_access().await.unwrap();

    shop.write("templates/shop.yaml", &SHOP.replace("shop:1", "shop:2"));
    shop.run(&format!("{INSTALL} --description 'Do not roll back'"));
    wait_until("the change has its reason", async || {
        let (cluster, _) = diagnoser.diagnose(Timestamp::now()).await.unwrap();
        let mut changes = cluster.observed_changes.iter();
        changes.any(|it| it.resource.name == "web" && it.reason.as_deref() == Some("Do not roll back"))
    })
    .await;
}
