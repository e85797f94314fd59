//! The reach of a rollout of shop/orders, which `web` calls, and which calls `stock`.

use std::sync::Arc;

use jiff::Timestamp;
use opsdeck_diagnosis::{Change, Cluster, Diagnosis, Past, Reach, Reaches, ResourceRef, Write, WriteKind};

use super::{NOW, cluster};

const WRITTEN: &str = "11:57:00";
const LONG_AGO: &str = "10:00:00";
const OF_SHOP: &str = "annotations: {meta.helm.sh/release-name: shop}";
const RUNNING: &str = "{name: app, ready: true, restartCount: 0, state: {running: {}}}";

fn at(time: &str) -> Timestamp {
    format!("2026-01-01T{time}Z").parse().unwrap()
}

fn deployment(name: &str) -> ResourceRef {
    ResourceRef::new("Deployment", "shop", name)
}

/// Builds a Deployment and its Service, whose only port has the name `port`.
fn application(name: &str, callee: &str, port: &str) -> String {
    format!(
        "
---
kind: Deployment
metadata: {{name: {name}, namespace: shop}}
spec:
  selector: {{}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec: {{containers: [{{name: app, env: [{{name: UPSTREAM, value: 'http://{callee}:8080'}}]}}]}}
---
kind: Service
metadata: {{name: {name}, namespace: shop}}
spec: {{selector: {{app: {name}}}, ports: [{{name: {port}, port: 8080}}]}}
"
    )
}

/// Builds a ready pod. `created` and `ready` are times of day.
fn pod(name: &str, hash: &str, created: &str, ready: &str) -> String {
    let suffix = created.replace(':', "");
    format!(
        "
---
kind: Pod
metadata:
  name: {name}-{hash}-{suffix}
  namespace: shop
  creationTimestamp: '2026-01-01T{created}Z'
  labels: {{app: {name}, pod-template-hash: {hash}}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: {name}-{hash}, uid: a, controller: true}}]
spec: {{containers: [{{name: app}}]}}
status:
  phase: Running
  conditions: [{{type: Ready, status: 'True', lastTransitionTime: '2026-01-01T{ready}Z'}}]
  containerStatuses: [{RUNNING}]
"
    )
}

fn shop(port: &str, pods: &str) -> Cluster {
    let applications = [
        application("web", "orders", "http"),
        application("orders", "stock", port),
        application("stock", "localhost", "http"),
    ];
    cluster(&(applications.concat() + pods))
}

fn reach(cluster: &Cluster) -> Reach {
    Reaches::new(cluster, NOW.parse().unwrap()).of(&Write {
        object: deployment("orders"),
        time: at(WRITTEN),
        kind: WriteKind::Rollout,
    })
}

/// Returns whether `web` counts as changed, given its pods at the time of the write and now.
fn is_caller_changed(earlier: &str, present: &str) -> bool {
    let mut cluster = shop("http", present);
    cluster.past = Arc::new(Past::after(&shop("http", earlier), &Diagnosis::default(), at(WRITTEN)));
    let reach = reach(&cluster);
    assert!(reach.callers.contains(&deployment("web")));
    reach.changed_callers.contains(&deployment("web"))
}

#[test]
fn other_clients_of_a_store_are_near() {
    let users = |image: &str| {
        let store =
            application("stock", "localhost", "http").replace("{name: app,", &format!("{{name: app, image: {image},"));
        let clients = ["orders", "feeder"].map(|name| application(name, "stock", "http"));
        reach(&cluster(&(clients.concat() + &store))).store_users
    };
    assert_eq!(users("rabbitmq"), [deployment("feeder")].into());
    assert!(users("stock").is_empty());
}

#[test]
fn further_replica_of_callee_is_no_change() {
    let changes = |pods: &str| reach(&shop("http", pods)).callee_changes;
    let old = pod("stock", "aa", LONG_AGO, LONG_AGO);
    let new = |hash: &str| pod("stock", hash, "11:58:00", "11:58:05");
    assert!(changes(&format!("{old}{}", new("aa"))).is_empty());
    assert_eq!(changes(&format!("{old}{}", new("bb"))), [at("11:58:00")], "a rollout");
    assert_eq!(changes(&new("aa")), [at("11:58:00")], "the only replica is replaced");
}

#[test]
fn autoscaling_of_callee_is_no_change() {
    let changes = |manager: &str| {
        let mut cluster = shop("http", "");
        cluster.observed_changes = vec![Change {
            resource: deployment("stock"),
            field: "spec.replicas".into(),
            time: Some(at("11:58:00")),
            manager: Some(manager.into()),
            ..Change::default()
        }];
        reach(&cluster).callee_changes
    };
    assert!(changes("kube-controller-manager").is_empty());
    assert_eq!(changes("kubectl"), [at("11:58:00")]);
}

#[test]
fn recovered_young_caller_is_not_changed() {
    let present = pod("web", "bb", "11:55:00", "11:58:00");
    assert!(!is_caller_changed(&pod("web", "bb", "11:55:00", "11:55:05"), &present));
    let old_revision = pod("web", "aa", LONG_AGO, LONG_AGO);
    assert!(is_caller_changed(&old_revision, &present), "a slow start");
}

#[test]
fn further_replica_of_caller_is_no_change() {
    let old = pod("web", "aa", LONG_AGO, LONG_AGO);
    let new = |hash: &str| pod("web", hash, "11:58:00", "11:58:05");
    assert!(!is_caller_changed(&old, &format!("{old}{}", new("aa"))));
    assert!(is_caller_changed(&old, &format!("{old}{}", new("bb"))), "a rollout");
    assert!(is_caller_changed(&old, &new("aa")), "the only replica is replaced");
}

#[test]
fn exit_of_monitored_worker_is_no_crash() {
    let crashes = |port: &str, code: i32| {
        let restarted = format!(
            "{{name: app, ready: true, restartCount: 2, state: {{running: {{}}}}, lastState: {{terminated:
            {{exitCode: {code}, startedAt: '2026-01-01T11:58:00Z', finishedAt: '2026-01-01T11:59:00Z'}}}}}}"
        );
        let pod = pod("orders", "bb", WRITTEN, "11:59:05").replace(RUNNING, &restarted);
        reach(&shop(port, &pod)).workloads[0].crash_count
    };
    assert_eq!(crashes("http-metrics", 0), 0);
    assert_eq!(crashes("http-metrics", 1), 2);
    assert_eq!(crashes("http", 0), 2);
}

/// Returns the command that undoes the third release. `second` is Helm's status of the one before.
fn undo(manager: &str, second: &str, serving: &str) -> String {
    undo_of(OF_SHOP, manager, second, serving)
}

/// Like [`undo`], for a Deployment with this metadata.
fn undo_of(metadata: &str, manager: &str, second: &str, serving: &str) -> String {
    let releases = [
        (1, LONG_AGO, "superseded"),
        (2, "11:00:00", second),
        (3, WRITTEN, "deployed"),
    ];
    let history = releases.map(|(number, time, status)| {
        format!(
            "
---
kind: Secret
metadata:
  name: sh.helm.release.v1.shop.v{number}
  namespace: shop
  creationTimestamp: '2026-01-01T{time}Z'
  labels: {{owner: helm, name: shop, version: '{number}', status: {status}}}
---
kind: ReplicaSet
metadata:
  name: orders-v{number}
  namespace: shop
  creationTimestamp: '2026-01-01T{time}Z'
  annotations: {{deployment.kubernetes.io/revision: '{number}'}}
  ownerReferences: [{{apiVersion: apps/v1, kind: Deployment, name: orders, uid: a, controller: true}}]
spec: {{selector: {{}}, template: {{spec: {{containers: [{{name: app, image: 'orders:{number}'}}]}}}}}}
"
        )
    });
    let orders = application("orders", "stock", "http");
    let orders = orders.replacen("namespace: shop", &format!("namespace: shop, {metadata}"), 1);
    let cluster = cluster(&(orders + &history.concat() + serving));
    let write = Write {
        object: deployment("orders"),
        time: at(WRITTEN),
        kind: WriteKind::Rollout,
    };
    let change = Change {
        field: "spec.template.spec.containers[app].image".into(),
        manager: Some(manager.into()),
        ..Change::default()
    };
    let command = Reaches::new(&cluster, NOW.parse().unwrap()).undo(&write, &[change]);
    command.unwrap().to_string()
}

#[test]
fn undo_skips_failed_helm_revision() {
    assert_eq!(undo("helm", "superseded", ""), "helm -n shop rollback shop 2");
    for status in ["failed", "pending-upgrade"] {
        assert_eq!(undo("helm", status, ""), "helm -n shop rollback shop 1");
    }
}

#[test]
fn undo_names_only_the_owning_release() {
    let other = format!(
        "
---
kind: Secret
metadata:
  name: sh.helm.release.v1.postgres.v9
  namespace: shop
  creationTimestamp: '2026-01-01T{WRITTEN}Z'
  labels: {{owner: helm, name: postgres, version: '9', status: deployed}}
"
    );
    for manager in ["helm", "terraform-provider-helm_v3.0.2_x5"] {
        assert_eq!(undo(manager, "superseded", &other), "helm -n shop rollback shop 2");
    }
    let of_flux = format!("{OF_SHOP}, labels: {{helm.toolkit.fluxcd.io/name: shop}}");
    for metadata in [
        "labels: {}",
        "annotations: {meta.helm.sh/release-name: unseen}",
        &of_flux,
    ] {
        let command = undo_of(metadata, "helm", "superseded", "");
        assert!(command.starts_with("kubectl rollout undo"), "{metadata}: {command}");
    }
}

#[test]
fn undo_skips_revision_that_never_served() {
    let first = pod("orders", "v1", LONG_AGO, LONG_AGO);
    assert_eq!(undo("helm", "superseded", &first), "helm -n shop rollback shop 1");
    assert!(undo("kubectl", "superseded", &first).ends_with("--to-revision=1"));
}

#[test]
fn undo_skips_revision_that_broke_another_workload() {
    let revisions = [(1, LONG_AGO), (2, "11:00:00"), (3, WRITTEN)].map(|(number, time)| {
        format!(
            "
---
kind: ReplicaSet
metadata:
  name: mail-v{number}
  namespace: shop
  creationTimestamp: '2026-01-01T{time}Z'
  annotations: {{deployment.kubernetes.io/revision: '{number}'}}
  ownerReferences: [{{apiVersion: apps/v1, kind: Deployment, name: mail, uid: a, controller: true}}]
spec: {{selector: {{}}, template: {{spec: {{containers: [{{name: app, image: 'mail:{number}'}}]}}}}}}
"
        )
    });
    for (metadata, target) in [
        (OF_SHOP, 1),
        ("labels: {app.kubernetes.io/instance: shop}", 1),
        (
            "annotations: {meta.helm.sh/release-name: other}, labels: {release: shop}",
            2,
        ),
    ] {
        let labeled = format!("namespace: shop, {metadata}");
        let mail = application("mail", "localhost", "http").replace("namespace: shop", &labeled);
        let objects = [mail, revisions.concat(), pod("mail", "v1", LONG_AGO, LONG_AGO)].concat();
        assert_eq!(
            undo("helm", "superseded", &objects),
            format!("helm -n shop rollback shop {target}")
        );
    }
}
