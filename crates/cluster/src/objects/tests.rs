//! Reads a simulated API server, with a paused clock.

use super::{Clock, ObjectWatches, ReadMode, Touched};
use crate::client::retry;
use http::{Request, Response, header::ACCEPT};
use kube::{Client, client::Body};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    convert::Infallible,
    future::pending,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{Instant, sleep};
use tower::service_fn;

const VERBS: [&str; 4] = ["deletecollection", "get", "list", "watch"];
const WIDGETS: &str = "/apis/example.com/v1/widgets";

#[derive(Clone)]
enum Reply {
    Json(Value),
    Text(String),
    Status(u16),
    Silence,
    /// One event of a watch, after a second.
    Modified(Value),
}

/// Replies by path. By default, lists are empty and watches are idle.
#[derive(Clone, Default)]
struct ApiServer {
    replies: Arc<Mutex<BTreeMap<String, Reply>>>,
    /// The URL and the header `Accept` of each request.
    requests: Arc<Mutex<Vec<String>>>,
}

impl ApiServer {
    /// Sets the reply for a path. That for its watch has the key `watch PATH`.
    fn reply(&self, key: &str, reply: Reply) {
        self.replies.lock().unwrap().insert(key.into(), reply);
    }

    fn serve_groups(&self, groups: &[Value]) {
        self.reply("/apis", Reply::Json(json!({ "items": groups })));
    }

    fn requests(&self, part: &str) -> Vec<String> {
        let mut requests = self.requests.lock().unwrap().clone();
        requests.retain(|request| request.contains(part));
        requests
    }

    async fn respond(self, request: Request<Body>) -> Result<Response<Body>, Infallible> {
        let url = request.uri().to_string();
        let accept = request.headers().get(ACCEPT);
        self.requests.lock().unwrap().push(format!("{url} {accept:?}"));
        let (key, default) = match request.uri().path() {
            path if url.contains("watch=true") => (format!("watch {path}"), Reply::Silence),
            path if url.ends_with("&continue=b") => (format!("second {path}"), list(&[])),
            path => (path.to_owned(), list(&[])),
        };
        let reply = self.replies.lock().unwrap().get(&key).cloned().unwrap_or(default);
        let (status, body) = match reply {
            Reply::Json(body) => (200, body.to_string()),
            Reply::Text(body) => (200, body),
            Reply::Status(status) => (status, String::new()),
            Reply::Modified(object) => {
                sleep(Duration::from_secs(1)).await;
                (200, format!("{}\n", json!({"type": "MODIFIED", "object": object})))
            }
            Reply::Silence => pending().await,
        };
        Ok(Response::builder()
            .status(status)
            .body(body.into_bytes().into())
            .unwrap())
    }

    async fn read(&self, namespaces: &[&str], mode: ReadMode) -> ObjectWatches {
        let server = self.clone();
        let client = Client::new(service_fn(move |request| server.clone().respond(request)), "shop");
        let namespaces = namespaces.iter().map(|&name| name.to_owned()).collect();
        let mut watches = ObjectWatches::start(retry::client(client), namespaces, mode, Clock::system());
        watches.wait_until_listed(|_, _| {}).await.unwrap();
        watches
    }
}

fn list(items: &[Value]) -> Reply {
    Reply::Json(json!({"metadata": {"resourceVersion": "1"}, "items": items}))
}

fn object(name: &str) -> Value {
    json!({"metadata": {"name": name, "namespace": "shop", "resourceVersion": "1"}})
}

fn version(name: &str, plurals: &[&str], verbs: &[&str]) -> Value {
    let resource =
        |plural| json!({"resource": plural, "responseKind": {"kind": "Widget"}, "scope": "Namespaced", "verbs": verbs});
    json!({"version": name, "resources": plurals.iter().map(resource).collect::<Vec<_>>()})
}

fn group(name: &str, plurals: &[&str]) -> Value {
    json!({"metadata": {"name": name}, "versions": [version("v1", plurals, &VERBS)]})
}

fn dynamic_objects(watches: &ObjectWatches) -> Vec<String> {
    let cluster = watches.cluster();
    let objects = cluster.dynamic_objects.iter();
    objects
        .map(|object| format!("{} {}", object.api_version, object.metadata.name.as_ref().unwrap()))
        .collect()
}

#[tokio::test(start_paused = true)]
async fn single_read_opens_no_watch() {
    let server = ApiServer::default();
    server.serve_groups(&[group("example.com", &["widgets"])]);
    server.reply(WIDGETS, list(&[object("one")]));
    let watches = server.read(&[], ReadMode::Once).await;
    sleep(Duration::from_secs(600)).await;
    assert_eq!(dynamic_objects(&watches), ["example.com/v1 one"]);
    assert_eq!(watches.unchecked(), [""; 0]);
    assert_eq!(server.requests("watch=true"), [""; 0]);
    assert_eq!(server.requests(WIDGETS).len(), 1);
}

#[tokio::test(start_paused = true)]
async fn cluster_dns_is_read_if_permitted() {
    for (reply, pods) in [(list(&[object("coredns")]), 1), (Reply::Status(403), 0)] {
        let server = ApiServer::default();
        server.reply("/api/v1/namespaces/kube-system/pods", reply);
        let mut watches = server.read(&["shop"], ReadMode::Once).await;
        watches.add_cluster_dns().await;
        assert!(server.requests("kube-system/pods")[0].contains("kube-dns"));
        assert_eq!(watches.cluster().pods.len(), pods);
        assert!(watches.cluster().pods.is_known() && watches.refused().is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn only_custom_resources_are_discovered() {
    let server = ApiServer::default();
    let versions = [
        version("v2", &["widgets"], &VERBS),
        version("v1", &["widgets", "old-widgets"], &VERBS),
    ];
    server.serve_groups(&[
        json!({"metadata": {"name": "gateway.networking.k8s.io"}, "versions": versions}),
        json!({"metadata": {"name": "computed.example.com"}, "versions": [version("v1", &["widgets"], &["list"])]}),
        group("apps", &["widgets"]),
        group("networking.k8s.io", &["widgets"]),
        group("platform.chatcli.io", &["widgets"]),
        group("aggregated.example.com", &["widgets"]),
    ]);
    let spec = json!({
        "group": "aggregated.example.com", "service": {"name": "api"}, "groupPriorityMinimum": 1, "versionPriority": 1,
    });
    let service = json!({"metadata": {"name": "aggregated"}, "spec": spec});
    server.reply("/apis/apiregistration.k8s.io/v1/apiservices", list(&[service]));
    let watches = server.read(&[], ReadMode::Once).await;
    let requests = server.requests("widgets");
    let mut paths: Vec<_> = requests.iter().filter_map(|url| url.split('?').next()).collect();
    paths.sort_unstable();
    assert_eq!(
        paths,
        ["v1/old-widgets", "v2/widgets"].map(|path| format!("/apis/gateway.networking.k8s.io/{path}"))
    );
    assert_eq!(dynamic_objects(&watches), ["apiregistration.k8s.io/v1 aggregated"]);
}

#[tokio::test(start_paused = true)]
async fn discovery_of_old_servers_is_read() {
    let server = ApiServer::default();
    let groups = ["example.com", "silent.example.com"]
        .map(|name| json!({"name": name, "versions": [{"groupVersion": format!("{name}/v1"), "version": "v1"}]}));
    server.reply("/apis", Reply::Json(json!({ "groups": groups })));
    let resource = json!({"name": "widgets", "singularName": "", "kind": "Widget", "namespaced": true, "verbs": VERBS});
    let resources = json!({"groupVersion": "example.com/v1", "resources": [resource]});
    server.reply("/apis/example.com/v1", Reply::Json(resources));
    server.reply("/apis/silent.example.com/v1", Reply::Silence);
    server.reply(WIDGETS, list(&[object("one")]));
    let watches = server.read(&[], ReadMode::Once).await;
    assert_eq!(dynamic_objects(&watches), ["example.com/v1 one"]);
    assert_eq!(watches.unavailable(), ["*.silent.example.com"]);
}

#[tokio::test(start_paused = true)]
async fn broken_groups_are_named_and_skipped() {
    let server = ApiServer::default();
    let silent: Vec<_> = (0..40).map(|number| format!("kind{number}")).collect();
    let silent: Vec<_> = silent.iter().map(String::as_str).collect();
    for plural in &silent {
        server.reply(&format!("/apis/a.example.com/v1/{plural}"), Reply::Silence);
    }
    server.serve_groups(&[
        group("a.example.com", &silent),
        json!({"metadata": {"name": "b.example.com"}, "versions": [{"version": "v1", "freshness": "Stale"}]}),
        group("example.com", &["failing", "refused", "removed", "widgets"]),
    ]);
    for (plural, status) in [("failing", 500), ("refused", 403), ("removed", 404)] {
        server.reply(&format!("/apis/example.com/v1/{plural}"), Reply::Status(status));
    }
    server.reply(WIDGETS, list(&[object("one")]));
    let started = Instant::now();
    let watches = server.read(&[], ReadMode::Once).await;
    assert!(started.elapsed() < Duration::from_secs(10));
    assert_eq!(dynamic_objects(&watches), ["example.com/v1 one"]);
    assert_eq!(watches.refused(), ["refused.example.com"]);
    assert_eq!(
        watches.unavailable(),
        ["*.a.example.com", "*.b.example.com", "failing.example.com"]
    );
}

#[tokio::test(start_paused = true)]
async fn failed_discovery_is_named() {
    for reply in [Reply::Status(500), Reply::Status(403), Reply::Silence] {
        let server = ApiServer::default();
        server.reply("/apis", reply);
        let watches = server.read(&[], ReadMode::Once).await;
        assert_eq!(watches.unchecked(), ["custom resources"]);
    }
}

#[tokio::test(start_paused = true)]
async fn kinds_follow_the_discovery() {
    let server = ApiServer::default();
    server.reply(WIDGETS, list(&[object("one")]));
    let watches = server.read(&[], ReadMode::Watch).await;
    let after = async |discovery| {
        server.reply("/apis", discovery);
        sleep(Duration::from_secs(30)).await;
        dynamic_objects(&watches).len()
    };
    assert_eq!(after(list(&[group("example.com", &["widgets"])])).await, 1);
    assert_eq!(after(Reply::Status(503)).await, 1);
    assert_eq!(after(list(&[])).await, 0);
}

#[tokio::test(start_paused = true)]
async fn kinds_over_watch_limit_are_polled() {
    let server = ApiServer::default();
    let names: Vec<_> = (0..300).map(|number| format!("group{number}.example.com")).collect();
    server.serve_groups(&Vec::from_iter(names.iter().map(|name| group(name, &["widgets"]))));
    let watches = server.read(&[], ReadMode::Watch).await;
    for name in &names {
        server.reply(&format!("/apis/{name}/v1/widgets"), list(&[object("one")]));
    }
    sleep(Duration::from_secs(40)).await;
    let mut watched = server.requests("widgets");
    watched.retain(|request| request.contains("watch=true"));
    assert!((100..=128).contains(&watched.len()), "{}", watched.len());
    assert_eq!(dynamic_objects(&watches).len(), names.len() - watched.len());
}

#[tokio::test(start_paused = true)]
async fn values_of_secrets_are_never_requested() {
    let server = ApiServer::default();
    let mut secret = object("token");
    secret["metadata"]["annotations"] = json!({"kubectl.kubernetes.io/last-applied-configuration": "value"});
    server.reply("/api/v1/secrets", list(&[secret]));
    let watches = server.read(&[], ReadMode::Watch).await;
    sleep(Duration::from_secs(1)).await;
    for path in ["/secrets", "/configmaps"] {
        let requests = server.requests(path);
        assert_eq!(requests.len(), 2, "a list and a watch: {requests:?}");
        for request in requests {
            let has_fallback = request.contains(',');
            assert!(
                request.contains("as=PartialObjectMetadata") && !has_fallback,
                "{request}"
            );
        }
    }
    let cluster = watches.cluster();
    assert!(cluster.config_maps.is_known());
    assert_eq!(cluster.secrets[0].name.as_deref(), Some("token"));
    assert_eq!(cluster.secrets[0].annotations, None);
}

#[tokio::test(start_paused = true)]
async fn partly_readable_kind_is_not_known() {
    let server = ApiServer::default();
    server.reply("/api/v1/namespaces/shop/services", list(&[object("cart")]));
    server.reply("/api/v1/namespaces/edge/services", Reply::Status(403));
    let watches = server.read(&["shop", "edge"], ReadMode::Once).await;
    let cluster = watches.cluster();
    assert_eq!((cluster.services.is_known(), cluster.services.len()), (false, 1));
    assert!(cluster.pods.is_known());
    assert_eq!(watches.refused(), ["services"]);
}

#[tokio::test(start_paused = true)]
async fn refused_watch_lists_again() {
    const PATH: &str = "/apis/apps/v1/deployments";
    let deployment = |replicas: u8| {
        let mut deployment = object("cart");
        deployment["metadata"]["resourceVersion"] = replicas.to_string().into();
        deployment["spec"] = json!({"replicas": replicas, "selector": {}, "template": {}});
        list(&[deployment])
    };
    let server = ApiServer::default();
    server.reply(&format!("watch {PATH}"), Reply::Status(403));
    server.reply(PATH, deployment(3));
    let watches = server.read(&[], ReadMode::Watch).await;
    let after = async |reply| {
        server.reply(PATH, reply);
        sleep(Duration::from_secs(60)).await;
        watches.cluster()
    };
    let scaled = after(deployment(1)).await;
    assert_eq!(scaled.deployments[0].spec.as_ref().unwrap().replicas, Some(1));
    let changes = scaled.observed_changes.iter().map(|change| change.to.as_deref());
    assert_eq!(changes.collect::<Vec<_>>(), [Some("1")]);

    let during_outage = after(Reply::Status(500)).await;
    assert_eq!(
        (during_outage.deployments.is_known(), during_outage.deployments.len()),
        (true, 1)
    );
    let revoked = after(Reply::Status(403)).await;
    assert_eq!((revoked.deployments.is_known(), revoked.deployments.len()), (false, 0));
    assert_eq!(watches.refused(), ["deployments"]);
}

#[tokio::test(start_paused = true)]
async fn lasting_list_failure_stops_the_diagnosis() {
    let server = ApiServer::default();
    server.reply("watch /api/v1/pods", Reply::Status(403));
    let mut watches = server.read(&[], ReadMode::Watch).await;
    server.reply("/api/v1/pods", Reply::Status(500));
    sleep(Duration::from_secs(40)).await;
    watches.wait_until_listed(|_, _| {}).await.unwrap();
    sleep(Duration::from_secs(120)).await;
    watches.wait_until_listed(|_, _| {}).await.unwrap_err();
    assert_eq!(watches.unread_kinds(), ["Pod"]);
}

#[tokio::test(start_paused = true)]
async fn objects_are_outdated_until_watch_resumes() {
    const WATCH: &str = "watch /api/v1/pods";
    // The client repeats a throttled request without an error.
    for status in [429, 503] {
        let server = ApiServer::default();
        server.reply(WATCH, Reply::Status(status));
        let watches = server.read(&[], ReadMode::Watch).await;
        sleep(Duration::from_secs(5)).await;
        server.reply(WATCH, Reply::Modified(object("web")));
        watches.probe().await.unwrap();
        let error = watches.check_current().unwrap_err().to_string();
        assert!(error.ends_with("the watch of pods is interrupted"), "{error}");

        let deadline = Instant::now() + Duration::from_secs(90);
        while watches.check_current().is_err() {
            assert!(Instant::now() < deadline, "the watch has not resumed");
            sleep(Duration::from_millis(100)).await;
        }
        assert_eq!(watches.cluster().pods.len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn interrupted_config_watch_counts_on_request() {
    for (status, is_current) in [(503, false), (403, true)] {
        let server = ApiServer::default();
        server.reply("/api/v1/secrets", Reply::Status(403));
        server.reply("watch /api/v1/configmaps", Reply::Status(status));
        let watches = server.read(&[], ReadMode::Watch).await;
        sleep(Duration::from_secs(5)).await;
        watches.check_current().unwrap();
        assert_eq!(watches.check_current_with_config().is_ok(), is_current);
    }
}

#[tokio::test(start_paused = true)]
async fn lists_replace_watch_that_keeps_failing() {
    let server = ApiServer::default();
    server.reply("watch /api/v1/pods", Reply::Status(502));
    let watches = server.read(&[], ReadMode::Watch).await;
    server.reply("/api/v1/pods", list(&[object("web")]));
    sleep(Duration::from_mins(4)).await;
    for _ in 0..60 {
        watches.check_current().unwrap();
        sleep(Duration::from_secs(1)).await;
    }
    assert_eq!(watches.cluster().pods.len(), 1);
}

#[tokio::test(start_paused = true)]
async fn polled_kind_is_current_while_listed() {
    let server = ApiServer::default();
    server.reply("watch /api/v1/pods", Reply::Status(403));
    let watches = server.read(&[], ReadMode::Watch).await;
    for (reply, is_current) in [(list(&[]), true), (Reply::Status(500), false), (list(&[]), true)] {
        server.reply("/api/v1/pods", reply);
        sleep(Duration::from_secs(65)).await;
        assert_eq!(watches.check_current().is_ok(), is_current);
    }
}

#[tokio::test(start_paused = true)]
async fn invalid_object_interrupts_no_watch() {
    let (server, mut pod) = (ApiServer::default(), object("web"));
    pod["spec"] = "invalid".into();
    server.reply("watch /api/v1/pods", Reply::Modified(pod));
    let watches = server.read(&[], ReadMode::Watch).await;
    sleep(Duration::from_secs(20)).await;
    watches.check_current().unwrap();
}

#[tokio::test(start_paused = true)]
async fn object_above_limits_fails_no_list() {
    let server = ApiServer::default();
    let (mut deep, mut wide) = (object("deep"), object("wide"));
    deep["spec"] = (0..130).fold(json!(1), |inner, _| Value::Array(vec![inner]));
    deep["data"] = deep["spec"].clone();
    wide["data"] = json!({"spec": {"template": {"a": vec![1; crate::object_limits::MAX_VALUES]}}});
    server.serve_groups(&[group("example.com", &["widgets"])]);
    server.reply(WIDGETS, list(&[deep.clone(), object("one")]));
    server.reply("/apis/apps/v1/controllerrevisions", list(&[deep, wide]));
    let watches = server.read(&[], ReadMode::Once).await;
    assert_eq!(dynamic_objects(&watches), ["example.com/v1 deep", "example.com/v1 one"]);
    let revisions = watches.cluster().controller_revisions;
    assert!(revisions.len() == 2 && revisions.iter().all(|it| it.data.is_none()));
}

#[tokio::test(start_paused = true)]
async fn server_without_pods_is_an_error() {
    let server = ApiServer::default();
    server.reply("/api/v1/pods", Reply::Status(404));
    let client = Client::new(service_fn(move |request| server.clone().respond(request)), "shop");
    let mut watches = ObjectWatches::start(client, Vec::new(), ReadMode::Once, Clock::system());
    let error = watches.wait_until_listed(|_, _| {}).await.unwrap_err();
    assert!(error.to_string().contains("it serves no pods"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn selected_namespace_is_read_by_name() {
    let server = ApiServer::default();
    let reply = |metadata| server.reply("/api/v1/namespaces/shop", Reply::Json(json!({ "metadata": metadata })));
    server.reply("/api/v1/namespaces", Reply::Status(403));
    reply(json!({"name": "shop"}));
    let watches = server.read(&["shop"], ReadMode::Watch).await;
    let is_terminating = || watches.cluster().namespaces[0].metadata.deletion_timestamp.is_some();
    assert!(!is_terminating() && !watches.cluster().namespaces.is_known());

    reply(json!({"name": "shop", "deletionTimestamp": "2026-01-01T12:00:00Z"}));
    sleep(Duration::from_secs(15)).await;
    assert!(is_terminating());
}

#[tokio::test(start_paused = true)]
async fn old_replica_set_becomes_revision() {
    let replica_set = |revision: &str, replicas: i32| {
        let owner =
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "a", "controller": true});
        let mut object = object(revision);
        object["metadata"]["ownerReferences"] = json!([owner]);
        object["metadata"]["annotations"] = json!({"deployment.kubernetes.io/revision": revision});
        object["spec"] = json!({"replicas": replicas, "selector": {}, "template": {}});
        object
    };
    let server = ApiServer::default();
    server.reply(
        "/apis/apps/v1/replicasets",
        list(&[replica_set("1", 0), replica_set("2", 3)]),
    );
    let cluster = server.read(&[], ReadMode::Once).await.cluster();
    assert_eq!((cluster.replica_sets.len(), cluster.old_replica_sets.len()), (1, 1));
    assert_eq!(cluster.old_replica_sets[0].get().revision, 1);
}

#[tokio::test(start_paused = true)]
async fn command_reads_credentials_of_config_maps() {
    let (server, mut map) = (ApiServer::default(), object("settings"));
    map["data"] = json!({"DB_PASSWORD": "swordfish"});
    server.reply("/api/v1/namespaces/shop/configmaps", list(&[map]));
    let watches = server.read(&["shop"], ReadMode::Once).await;
    let (mut cluster, mut reader) = (watches.cluster(), crate::credentials::CredentialReader::default());
    let container = json!({"namespace": "shop", "pod": "web", "container": "app"});
    cluster
        .logs
        .add(serde_json::from_value(container).unwrap(), ["swordfish".into()], true);
    reader.add_to(&mut cluster, &watches).await;
    assert_eq!(cluster.logs.iter().next().unwrap().1[0], ["***"]);
    assert_eq!(cluster.credentials("shop").mask("swordfish"), "***");
}

#[tokio::test(start_paused = true)]
async fn only_kept_fields_touch_a_namespace() {
    let heartbeat = |time| json!({"conditions": [{"type": "Ready", "status": "True", "lastHeartbeatTime": time}]});
    let lock = json!({"name": "web", "namespace": "shop", "annotations": {"leader": "a"}});
    for (plural, field, value, expected) in [
        ("configmaps", "metadata", lock, (0, false)),
        ("nodes", "status", heartbeat("2026-01-01T12:05:00Z"), (0, false)),
        ("configmaps", "data", json!({"mode": "fast"}), (1, false)),
        ("pods", "status", json!({"phase": "Failed"}), (1, false)),
        ("services", "spec", json!({"type": "NodePort"}), (1, true)),
    ] {
        let (server, mut item) = (ApiServer::default(), object("web"));
        if plural == "nodes" {
            item["status"] = heartbeat("2026-01-01T12:00:00Z");
        }
        server.reply(&format!("/api/v1/{plural}"), list(&[item.clone()]));
        item[field] = value;
        item["metadata"]["resourceVersion"] = "2".into();
        server.reply(&format!("watch /api/v1/{plural}"), Reply::Modified(item));
        let (watches, mut touched) = (server.read(&[], ReadMode::Remember).await, Touched::default());
        sleep(Duration::from_millis(500)).await;
        watches.move_touched(&mut Touched::default());
        sleep(Duration::from_secs(1)).await;
        watches.move_touched(&mut touched);
        assert_eq!(
            (touched.namespaces.len(), touched.everything),
            expected,
            "{plural} {field}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn part_has_one_namespace_and_nodes() {
    let server = ApiServer::default();
    let pods = ["bank", "shop", "shop-2"].map(|namespace| json!({"metadata": {"name": "web", "namespace": namespace}}));
    server.reply("/api/v1/pods", list(&pods));
    server.reply("/api/v1/nodes", list(&[json!({"metadata": {"name": "one"}})]));
    let part = server.read(&[], ReadMode::Once).await.part(["shop".to_owned()].into());
    assert_eq!(
        (
            part.pods.len(),
            part.pods.in_namespace("shop").count(),
            part.nodes.len()
        ),
        (1, 1, 1)
    );
}

#[tokio::test(start_paused = true)]
async fn prefetched_page_is_requested_once() {
    let server = ApiServer::default();
    let first = format!(r#"{{"metadata":{{"continue":"b"}},"items":[{}]}}"#, object("a"));
    server.reply("/api/v1/pods", Reply::Text(first));
    server.reply("second /api/v1/pods", list(&[object("b")]));
    assert_eq!(server.read(&[], ReadMode::Once).await.cluster().pods.len(), 2);
    assert_eq!(server.requests("/api/v1/pods").len(), 2);
}

#[tokio::test(start_paused = true)]
async fn cluster_is_private_only_on_request() {
    let mut watches = ApiServer::default().read(&[], ReadMode::Watch).await;
    assert!(!watches.cluster().is_private);
    watches.is_private = true;
    assert!(watches.cluster().is_private);
    assert!(watches.part(["shop".to_owned()].into()).is_private);
}

#[tokio::test(start_paused = true)]
async fn long_list_shares_specs() {
    let replica = |number: usize| {
        let mut pod = object(&format!("web-{number:04}"));
        pod["spec"] = json!({"nodeName": format!("node-{number}"), "containers": [{"name": "app"}]});
        pod
    };
    let server = ApiServer::default();
    server.reply("/api/v1/pods", list(&Vec::from_iter((0..1100).map(replica))));
    let cluster = server.read(&[], ReadMode::Once).await.cluster();
    let [first, last] = [0, 1099].map(|number| &cluster.pods[number]);
    assert!(Arc::ptr_eq(first.spec.as_ref().unwrap(), last.spec.as_ref().unwrap()));
    assert_eq!(last.node_name.as_deref(), Some("node-1099"));
}
