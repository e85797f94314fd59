//! An error that Opsdeck recognizes must not lose the rollback that an unknown one gets.

use opsdeck_diagnosis::{Cause, ContainerRef, Finding, Remedy};
use serde_json::{Value, json};

use super::{
    cluster, first_finding,
    workload::{DAY, State, deployment},
};

const EXHAUSTED: &str = "FATAL: sorry, too many clients already";

/// Returns the finding for a rollout whose new pod crashes with a line, while the old one serves.
fn after_rollout(field: &str, value: Value, line: &str, others: &[Value]) -> Finding {
    let old = deployment().pod(DAY, State::Ready);
    let new = old.set(6, field, value).pod(6, State::Crashing);
    let mut cluster = cluster(&[&new.objects(), others].concat());
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "web-1".into(),
        container: "app".into(),
    };
    cluster.logs.add(container, [line.to_owned()], true);
    first_finding(&cluster)
}

fn variable(name: &str, value: &str) -> Value {
    json!([{"name": name, "value": value}])
}

#[track_caller]
fn assert_rolls_back(finding: &Finding) {
    let is_rollback =
        |it: &Remedy| matches!(it, Remedy::Rollback { workload, revision: 1, .. } if workload.name == "web");
    assert!(finding.remedies.first().is_some_and(is_rollback), "{finding:#?}");
    assert!(!finding.changes.is_empty());
    assert!(
        finding
            .fix
            .as_ref()
            .unwrap()
            .text
            .starts_with("Roll back to revision 1")
    );
}

#[test]
fn recognized_error_keeps_the_rollback() {
    use Cause::*;
    for (field, value, line, cause) in [
        (
            "env",
            variable("DB_POOL_SIZE", "500"),
            "error: no luck",
            ApplicationCrash,
        ),
        (
            "env",
            variable("DB_POOL_SIZE", "500"),
            EXHAUSTED,
            DatabaseConnectionsExhausted,
        ),
        ("image", json!("shop/web:2"), EXHAUSTED, DatabaseConnectionsExhausted),
        (
            "env",
            variable("DB_POOL_SIZE", "1"),
            "TimeoutError: QueuePool limit of size 1 overflow 0 reached, connection timed out",
            DatabaseConnectionsExhausted,
        ),
        (
            "env",
            variable("TLS_CERT", "/certs/2019.pem"),
            "fatal: x509: certificate has expired or is not yet valid",
            CertificateExpired,
        ),
        (
            "image",
            json!("shop/web:2"),
            "fatal: dial tcp 127.0.0.1:5432: connect: connection refused",
            DatabaseUnreachable,
        ),
    ] {
        let finding = after_rollout(field, value, line, &[]);
        assert_eq!(finding.cause, cause, "{line}");
        assert_rolls_back(&finding);
    }
}

#[test]
fn finding_of_database_rolls_client_back() {
    let spec = json!({"containers": [{"name": "db", "image": "postgres:17", "ports": [{"containerPort": 5432}]}]});
    let database = json!({
        "kind": "StatefulSet",
        "metadata": {"name": "db", "namespace": "shop"},
        "spec": {"replicas": 1, "selector": {}, "template": {"spec": spec}},
        "status": {"replicas": 1, "readyReplicas": 1},
    });
    let finding = after_rollout("env", variable("DB_POOL_SIZE", "500"), EXHAUSTED, &[database]);
    assert_eq!(finding.resource.name, "db");
    assert_rolls_back(&finding);
}

#[test]
fn placement_does_not_explain_logged_error() {
    let moved = deployment().revise(6, |template| template["spec"]["priorityClassName"] = "high".into());
    let mut cluster = cluster(&moved.pod(6, State::Crashing).objects());
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "web-0".into(),
        container: "app".into(),
    };
    cluster.logs.add(container, [EXHAUSTED.to_owned()], true);
    assert_eq!(first_finding(&cluster).remedies, []);
}

#[test]
fn foreign_log_blames_no_rollout() {
    let server = deployment()
        .set(6, "env", variable("MODE", "items"))
        .pod(6, State::Ready);
    let mut objects = server.objects();
    let workload = objects.iter_mut().find(|object| object["kind"] == "Deployment");
    workload.unwrap()["status"] = json!({"replicas": 1, "readyReplicas": 1});
    let mut client = objects.last().unwrap().clone();
    client["metadata"] = json!({"name": "client", "namespace": "other"});
    let service = json!({
        "kind": "Service",
        "metadata": {"name": "web", "namespace": "shop"},
        "spec": {"clusterIP": "10.96.0.3", "ports": [{"port": 80}], "selector": {"app": "web"}},
    });
    objects.extend([client, service]);
    let mut cluster = cluster(&objects);
    let container = ContainerRef {
        namespace: "other".into(),
        pod: "client".into(),
        container: "app".into(),
    };
    let line = "java.net.SocketTimeoutException: Read timed out executing GET http://web.shop.svc:80/items";
    cluster.logs.add(container, vec![line.to_owned(); 10], false);
    let finding = first_finding(&cluster);
    assert_eq!(finding.resource.namespace, "other");
    assert_eq!((finding.cause, finding.remedies), (Cause::RequestsFail, Vec::new()));
}

/// The values are words of Opsdeck's sentences about this crash, such as "No pod is ready."
#[test]
fn own_sentences_blame_no_variable() {
    let finding_with = |role: &str| {
        let old = deployment().pod(DAY, State::Ready);
        let new = old.revise(6, |template| {
            let container = &mut template["spec"]["containers"][0];
            container["image"] = json!("shop/web:2");
            container["env"] = variable("DB_ROLE", role);
        });
        let mut cluster = cluster(&new.pod(6, State::Crashing).objects());
        let line = "ModuleNotFoundError: No module named 'orders'";
        cluster
            .logs
            .add(ContainerRef::new("shop", "web-1", "app"), [line.to_owned()], true);
        first_finding(&cluster)
    };
    let plain = finding_with("standby");
    assert_rolls_back(&plain);
    let words = plain.detail.split(|c: char| !c.is_alphabetic());
    let words: Vec<_> = words.filter(|word| word.len() > 3).collect();
    assert!(words.contains(&"ready"), "{words:?}");
    for word in words {
        assert_eq!(finding_with(word).remedies, plain.remedies, "DB_ROLE={word}");
    }
}
