//! Finds incidents in a cluster: failures that the test writes into the status of pods.

mod commands;
mod contexts;

use crate::{
    catalog::new_catalog,
    rbac::NAMESPACE as OPERATOR_NAMESPACE,
    server::TestServer,
    testbed::{ADMIN, OPSDECK, TestCluster, wait_until},
    watches::access,
};
use futures_util::future::join_all;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    apps::v1::Deployment,
    coordination::v1::Lease,
    core::v1::{Event, Namespace, Pod},
};
use kube::{
    Api, Client,
    api::{ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch, PatchParams, PostParams},
};
use opsdeck_api::diagnosis::DiagnosisStatus;
use opsdeck_cluster::{
    ObjectWatches,
    lease::{Candidate, LeaseRef},
    signals::Pace,
};
use opsdeck_controllers::{
    diagnoser::Diagnoser,
    incidents::Detector,
    runtime::{Clock, Environment, Runtime},
};
use opsdeck_domain::incidents::people::triage::Triage;
use opsdeck_resources::{AIInsight, Change, Issue, IssueState, Kind, Typed as _, issue::annotation::RECOVERED_AT};
use opsdeck_store::{
    catalog::Catalog,
    source::{Source as _, kubernetes::Kubernetes},
};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fs,
    os::unix::fs::PermissionsExt as _,
    path::Path,
    process::Command,
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Instant,
};
use tempfile::NamedTempFile;
use tokio::sync::watch;

const NAMESPACE: &str = "shop";

/// A server that finds incidents, with a clock that the test can advance.
struct DetectingReplica {
    catalog: Arc<Catalog>,
    source: Arc<Kubernetes>,
    /// Minutes between the real time and the time of the server.
    minutes_ahead: Arc<AtomicI64>,
    status: watch::Receiver<DiagnosisStatus>,
    _runtime: Runtime,
}

impl DetectingReplica {
    async fn start(cluster: &TestCluster) -> Self {
        let access = access(cluster.kubeconfig(ADMIN));
        let catalog = new_catalog();
        catalog.set_own_namespace(OPERATOR_NAMESPACE);
        let source = Kubernetes::connect(&access, Vec::new(), catalog.clone()).await.unwrap();
        let source = Arc::new(source);
        let (status_sender, status) = watch::channel(DiagnosisStatus::default());
        let detector = Detector {
            directory: None,
            diagnoser: Diagnoser::with_pace(
                ObjectWatches::connect(&access, &[]).await.unwrap(),
                Pace::Server { requests_per_second: 4 },
            ),
            beside_operator: false,
            adopts: false,
            relocation: None,
            status: status_sender,
            latest: watch::channel(None).0,
        };
        let minutes_ahead = Arc::new(AtomicI64::new(0));
        let minutes = minutes_ahead.clone();
        let clock = move || Timestamp::now() + SignedDuration::from_mins(minutes.load(Ordering::Relaxed));
        let lease = LeaseRef {
            namespace: "default".into(),
            name: "opsdeck-diagnosis".into(),
        };
        let environment = Environment {
            catalog: catalog.clone(),
            source: source.clone(),
            candidate: Some(Candidate::connect(&access, &lease).await.unwrap()),
            clock: Clock::new(clock),
            metrics: Default::default(),
            set_aside: Default::default(),
        };
        let runtime = Runtime::start(environment, vec![("incidents", Some(Box::new(detector)))]);
        Self {
            catalog,
            source,
            minutes_ahead,
            status,
            _runtime: runtime,
        }
    }

    /// Returns the incidents about an object.
    fn incidents(&self, resource: &str) -> Vec<Arc<Issue>> {
        let snapshot = self.catalog.snapshot();
        let issues = snapshot.table::<Issue>().iter().map(|row| row.object.clone());
        issues.filter(|issue| issue.spec.resource.name == resource).collect()
    }

    async fn wait_for(&self, resource: &str, state: IssueState) -> Arc<Issue> {
        wait_until(&format!("the incident of {resource} is {state}"), async || {
            let incidents = self.incidents(resource);
            incidents.iter().any(|issue| has_state(issue, &state))
        })
        .await;
        let incidents = self.incidents(resource);
        assert_eq!(incidents.len(), 1, "{incidents:?}");
        incidents[0].clone()
    }
}

fn has_state(issue: &Issue, state: &IssueState) -> bool {
    issue.status.as_ref().is_some_and(|status| status.state == *state)
}

/// Creates an object, by default in the namespace `shop`, and writes its status.
pub(crate) async fn create(client: &Client, kind: &str, api_version: &str, mut object: Value) {
    let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
    let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
    let namespace = object["metadata"]["namespace"].as_str().unwrap_or(NAMESPACE);
    let api: Api<DynamicObject> = match kind {
        "Node" => Api::all_with(client.clone(), &resource),
        _ => Api::namespaced_with(client.clone(), namespace, &resource),
    };
    object["apiVersion"] = api_version.into();
    object["kind"] = kind.into();
    let status = object["status"].take();
    let object: DynamicObject = serde_json::from_value(object).unwrap();
    api.create(&PostParams::default(), &object).await.unwrap();
    if !status.is_null() {
        let name = object.metadata.name.unwrap_or_default();
        let status = Patch::Merge(json!({ "status": status }));
        api.patch_status(&name, &PatchParams::default(), &status).await.unwrap();
    }
}

async fn create_node(client: &Client) {
    let conditions = json!([{"type": "Ready", "status": "True"}]);
    let node = json!({"metadata": {"name": "one"}, "status": {"conditions": conditions}});
    create(client, "Node", "v1", node).await;
}

/// Returns the status of a pod that is ready, or whose image does not exist.
fn pod_status(is_ready: bool) -> Value {
    let state = if is_ready {
        json!({"running": {}, "waiting": null})
    } else {
        json!({"waiting": {"reason": "ErrImagePull", "message": "shop:9: not found"}, "running": null})
    };
    let ready = if is_ready { "True" } else { "False" };
    let container = json!({
        "name": "app", "image": "shop:9", "imageID": "", "ready": is_ready, "restartCount": 0, "state": state,
    });
    json!({
        "phase": if is_ready { "Running" } else { "Pending" },
        "conditions": [{"type": "PodScheduled", "status": "True"}, {"type": "Ready", "status": ready}],
        "containerStatuses": [container],
    })
}

async fn create_pod(client: &Client, name: &str, owner: Value, is_ready: bool) {
    let pod = json!({
        "metadata": {"name": name, "ownerReferences": owner},
        "spec": {"nodeName": "one", "containers": [{"name": "app", "image": "shop:9"}]},
        "status": pod_status(is_ready),
    });
    create(client, "Pod", "v1", pod).await;
}

pub(crate) async fn create_broken_pod(client: &Client, name: &str) {
    create_pod(client, name, json!([]), false).await;
}

/// Creates a pod that gets an incident of its own. Those that lack the same image share one.
async fn create_pod_with_own_image(client: &Client, name: &str) {
    let spec = json!({"nodeName": "one", "containers": [{"name": "app", "image": format!("{name}:9")}]});
    let pod = json!({"metadata": {"name": name}, "spec": spec, "status": pod_status(false)});
    create(client, "Pod", "v1", pod).await;
}

async fn set_ready(client: &Client, pod: &str, is_ready: bool) {
    let pods: Api<Pod> = Api::namespaced(client.clone(), NAMESPACE);
    let status = Patch::Merge(json!({"status": pod_status(is_ready)}));
    pods.patch_status(pod, &PatchParams::default(), &status).await.unwrap();
}

fn owner(kind: &str, name: &str) -> Value {
    json!([{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "a", "controller": true}])
}

async fn set_ready_replicas(client: &Client, count: i32) {
    let deployments: Api<Deployment> = Api::namespaced(client.clone(), NAMESPACE);
    let status = Patch::Merge(json!({"status": {"replicas": 2, "readyReplicas": count}}));
    let patched = deployments
        .patch_status("checkout", &PatchParams::default(), &status)
        .await;
    patched.unwrap();
}

async fn annotate_checkout(client: &Client, name: &str, value: &str) {
    let deployments: Api<Deployment> = Api::namespaced(client.clone(), NAMESPACE);
    let patch = Patch::Merge(json!({"metadata": {"annotations": {name: value}}}));
    deployments
        .patch("checkout", &PatchParams::default(), &patch)
        .await
        .unwrap();
}

/// Creates the Deployment `checkout` with two pods. The image of the second does not exist.
async fn create_checkout(client: &Client) {
    let labels = json!({"app": "checkout"});
    let containers = json!([{"name": "app", "image": "shop:9"}]);
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": containers}});
    let spec = json!({"replicas": 2, "selector": {"matchLabels": labels}, "template": template});
    let annotations = json!({"deployment.kubernetes.io/revision": "48"});
    let deployment = json!({"metadata": {"name": "checkout", "annotations": annotations}, "spec": spec});
    create(client, "Deployment", "apps/v1", deployment).await;
    set_ready_replicas(client, 1).await;
    let metadata = json!({
        "name": "checkout-1", "annotations": annotations, "ownerReferences": owner("Deployment", "checkout"),
    });
    let replica_set = json!({"metadata": metadata, "spec": spec});
    create(client, "ReplicaSet", "apps/v1", replica_set).await;
    create_pod(client, "checkout-1-a", owner("ReplicaSet", "checkout-1"), true).await;
    create_pod(client, "checkout-1-b", owner("ReplicaSet", "checkout-1"), false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn incident_follows_the_cluster() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace(NAMESPACE).await;
    let client = cluster.client(ADMIN).await;
    create_node(&client).await;
    create_checkout(&client).await;
    let replica = DetectingReplica::start(&cluster).await;

    let opened = replica.wait_for("checkout", IssueState::Detected).await;
    assert_eq!(opened.spec.description, "checkout: image not found");
    assert_eq!(opened.spec.severity.as_str(), "high");
    set_ready(&client, "checkout-1-a", false).await;
    set_ready_replicas(&client, 0).await;
    wait_until("the severity rises", async || {
        replica.incidents("checkout")[0].spec.severity.as_str() == "critical"
    })
    .await;

    annotate_checkout(&client, "deployment.kubernetes.io/revision", "49").await;
    set_ready(&client, "checkout-1-a", true).await;
    set_ready(&client, "checkout-1-b", true).await;
    set_ready_replicas(&client, 2).await;
    wait_until("the recovery is noticed", async || {
        let status = replica.status.borrow();
        (status.problems, status.healthy_workloads) == (0, 1)
    })
    .await;
    // Longer than the recovery time, and shorter than the time in which an incident is reopened.
    replica.minutes_ahead.store(3, Ordering::Relaxed);
    // A change starts the next diagnosis.
    annotate_checkout(&client, "example.com/note", "later").await;
    let resolved = replica.wait_for("checkout", IssueState::Resolved).await;
    let resolution = &resolved.status.as_ref().unwrap().resolution;
    assert!(resolution.starts_with("recovered: new revision 49 at "), "{resolution}");

    set_ready(&client, "checkout-1-b", false).await;
    let reopened = replica.wait_for("checkout", IssueState::Detected).await;
    assert_eq!(reopened.name(), opened.name());

    let planned = Triage::Resolve("known".into()).decide(
        &reopened,
        "mira",
        &opsdeck_api::access::Scope::Cluster,
        Timestamp::now(),
    );
    let change = Change {
        address: reopened.address(),
        precondition: None,
        verb: planned.unwrap().verb,
    };
    replica.source.write(change).await.unwrap();
    create_broken_pod(&client, "search").await;
    replica.wait_for("search", IssueState::Detected).await;
    replica.wait_for("checkout", IssueState::Resolved).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: kills and restarts servers"]
async fn new_leader_lets_caller_recover() {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace(NAMESPACE).await;
    let client = cluster.client(ADMIN).await;
    create_node(&client).await;
    let (labels, metadata) = (json!({"app": "sessions"}), json!({"name": "sessions"}));
    let mut container = json!({"name": "app", "image": "shop:9"});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
    let spec = json!({"replicas": 0, "selector": {"matchLabels": labels}, "template": template});
    create(
        &client,
        "Deployment",
        "apps/v1",
        json!({"metadata": metadata, "spec": spec}),
    )
    .await;
    let spec = json!({"selector": labels, "ports": [{"port": 80}]});
    create(&client, "Service", "v1", json!({"metadata": metadata, "spec": spec})).await;
    let (mut status, since) = (pod_status(true), Timestamp::now() - SignedDuration::from_mins(10));
    status["conditions"][1] = json!({"type": "Ready", "status": "False", "lastTransitionTime": since});
    status["containerStatuses"][0]["ready"] = false.into();
    container["env"] = json!([{"name": "SESSIONS_URL", "value": "http://sessions:80"}]);
    let spec = json!({"nodeName": "one", "containers": [container]});
    let frontend = json!({"metadata": {"name": "frontend"}, "spec": spec, "status": status});
    create(&client, "Pod", "v1", frontend).await;
    let first = DetectingReplica::start(&cluster).await;
    first.wait_for("sessions", IssueState::Detected).await;
    let has_report = async || first.catalog.snapshot().table::<AIInsight>().iter().next().is_some();
    wait_until("the report is stored", has_report).await;
    drop(first);

    let spec = json!({"nodeName": "one", "containers": [{"name": "app", "image": "shop:9"}]});
    let metadata = json!({"name": "sessions-a", "labels": labels, "ownerReferences": owner("Deployment", "sessions")});
    create(
        &client,
        "Pod",
        "v1",
        json!({"metadata": metadata, "spec": spec, "status": pod_status(true)}),
    )
    .await;
    let deployments: Api<Deployment> = Api::namespaced(client.clone(), NAMESPACE);
    let scale = Patch::Merge(json!({"spec": {"replicas": 1}}));
    deployments
        .patch("sessions", &PatchParams::default(), &scale)
        .await
        .unwrap();
    create_broken_pod(&client, "search").await;
    let second = DetectingReplica::start(&cluster).await;
    second.wait_for("search", IssueState::Detected).await;
    assert!(second.incidents("frontend").is_empty());
    assert_eq!(second.incidents("sessions")[0].annotation(RECOVERED_AT), None);

    // The pod was just created, so it also has the five minutes of a new application.
    second.minutes_ahead.store(6, Ordering::Relaxed);
    second.wait_for("frontend", IssueState::Detected).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: writes many or large objects"]
async fn unusual_objects_do_not_hide_incidents() {
    const EVENTS: usize = 1000;
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace(NAMESPACE).await;
    let client = cluster.client(ADMIN).await;
    create_node(&client).await;
    create(&client, "Node", "v1", json!({"metadata": {"name": "without-status"}})).await;
    let spec = json!({"containers": [{"name": "app", "image": "shop:9"}]});
    let pod = json!({"metadata": {"name": "without-status"}, "spec": spec});
    create(&client, "Pod", "v1", pod).await;

    cluster.create_namespace("deleted").await;
    let pod = json!({
        "metadata": {"name": "aaa", "namespace": "deleted"},
        "spec": {"nodeName": "one", "containers": spec["containers"]},
        "status": pod_status(false),
    });
    create(&client, "Pod", "v1", pod).await;
    // Without a controller manager, the pod remains. No incident can be created in its namespace.
    let namespaces: Api<Namespace> = Api::all(client.clone());
    namespaces.delete("deleted", &DeleteParams::default()).await.unwrap();

    let long_name = "a".repeat(63);
    create_broken_pod(&client, &long_name).await;
    let events: Api<Event> = Api::namespaced(client.clone(), NAMESPACE);
    let replica = DetectingReplica::start(&cluster).await;
    let flood = (0..EVENTS).map(|number| {
        let object = json!({"kind": "Pod", "namespace": NAMESPACE, "name": long_name});
        let event = json!({
            "metadata": {"name": format!("event-{number}")}, "involvedObject": object, "type": "Warning",
            "reason": "BackOff", "message": "Back-off pulling image", "lastTimestamp": Timestamp::now(),
        });
        let event: Event = serde_json::from_value(event).unwrap();
        let events = &events;
        async move { events.create(&PostParams::default(), &event).await.unwrap() }
    });
    join_all(flood).await;
    let incident = replica.wait_for(&long_name, IssueState::Detected).await;
    assert!(incident.name().len() <= 63, "{}", incident.name());
}

/// Kills the leading server `rounds` times while pods fail. Then there must be one incident for
/// each pod.
async fn kill_leaders_during_storm(rounds: usize, pods_per_round: usize) {
    let cluster = TestCluster::start().await;
    cluster.install_crds(|_| true).await;
    cluster.create_namespace(NAMESPACE).await;
    cluster.create_namespace(OPERATOR_NAMESPACE).await;
    let client = cluster.client(ADMIN).await;
    create_node(&client).await;
    let start = async |number: usize| {
        let name = format!("replica-{number}");
        (TestServer::start_replica(&cluster.kubeconfig(ADMIN), &name).await, name)
    };
    let mut servers = [start(0).await, start(1).await];
    let leases: Api<Lease> = Api::namespaced(client.clone(), OPERATOR_NAMESPACE);
    for round in 0..rounds {
        let pods = (0..pods_per_round).map(|pod| format!("pod-{round}-{pod}"));
        join_all(pods.map(async |pod| create_pod_with_own_image(&client, &pod).await)).await;
        let prefix = format!("pod-{round}-");
        wait_until("an incident of this round is open", async || {
            let issues = cluster.versions(Kind::Issue).await;
            issues.keys().any(|issue| issue.name.starts_with(&prefix))
        })
        .await;
        let lease = leases.get("opsdeck-diagnosis").await.unwrap();
        let leader = lease.spec.unwrap().holder_identity.unwrap();
        let position = servers
            .iter()
            .position(|(_, name)| leader.starts_with(&format!("{name}_")))
            .unwrap();
        // Dropping the server kills its process.
        servers[position] = start(round + 2).await;
    }
    let expected = rounds * pods_per_round;
    let issues: Api<Issue> = Api::all(client.clone());
    let detected_pods = async || {
        let issues = issues.list(&ListParams::default()).await.unwrap().into_iter();
        let detected = issues.filter(|issue| has_state(issue, &IssueState::Detected));
        detected.map(|issue| issue.spec.resource.name).collect::<BTreeSet<_>>()
    };
    wait_until("each pod has an incident", async || {
        detected_pods().await.len() == expected
    })
    .await;
    assert_eq!(cluster.versions(Kind::Issue).await.len(), expected);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: kills and restarts servers"]
async fn killed_leader_leaves_each_incident_once() {
    kill_leaders_during_storm(1, 20).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "soak: takes minutes"]
async fn soak_killed_leaders_leave_each_incident_once() {
    kill_leaders_during_storm(20, 10).await;
}

/// Starts a cluster with one node and the namespaces of the tests, without custom resources.
pub(crate) async fn start_cluster() -> (TestCluster, Client) {
    let cluster = TestCluster::start().await;
    cluster.create_namespace(NAMESPACE).await;
    cluster.create_namespace(OPERATOR_NAMESPACE).await;
    let client = cluster.client(ADMIN).await;
    create_node(&client).await;
    (cluster, client)
}

async fn wait_for_incidents(server: &TestServer, count: usize) {
    let list = "/api/v1/incidents?state=Detected";
    server
        .wait_until(list, |response| response.body["metadata"]["totalCount"] == count)
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn cluster_without_crds_gets_incidents() {
    let (cluster, client) = start_cluster().await;
    let server = TestServer::start(&cluster.kubeconfig(ADMIN)).await;
    create_broken_pod(&client, "checkout").await;
    wait_for_incidents(&server, 1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver"]
async fn operator_lease_pauses_detection() {
    let (cluster, client) = start_cluster().await;
    cluster.install_crds(|_| true).await;
    let lease = json!({
        "metadata": {"name": "chatcli-operator-lock", "namespace": OPERATOR_NAMESPACE},
        "spec": {"holderIdentity": "operator", "leaseDurationSeconds": 3600, "renewTime": format!("{:.6}", Timestamp::now())},
    });
    create(&client, "Lease", "coordination.k8s.io/v1", lease).await;
    create_broken_pod(&client, "checkout").await;
    let server = TestServer::start(&cluster.kubeconfig(ADMIN)).await;
    server
        .wait_until("/api/v1/diagnosis", |response| {
            response.body.to_string().contains("operator runs")
        })
        .await;
    assert!(cluster.versions(Kind::Issue).await.is_empty());

    let leases: Api<Lease> = Api::namespaced(client.clone(), OPERATOR_NAMESPACE);
    leases
        .delete("chatcli-operator-lock", &DeleteParams::default())
        .await
        .unwrap();
    create_broken_pod(&client, "search").await;
    wait_for_incidents(&server, 2).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "measure: a benchmark"]
async fn measure_time_until_incident() {
    let (cluster, client) = start_cluster().await;
    cluster.install_crds(|_| true).await;
    let server = TestServer::start(&cluster.kubeconfig(ADMIN)).await;
    // The first incident also waits for the start of the server.
    create_pod_with_own_image(&client, "pod-1").await;
    wait_for_incidents(&server, 1).await;
    for count in 2..=6 {
        let started = Instant::now();
        create_pod_with_own_image(&client, &format!("pod-{count}")).await;
        wait_for_incidents(&server, count).await;
        println!("broken pod to incident in the API: {:?}", started.elapsed());
    }
}
