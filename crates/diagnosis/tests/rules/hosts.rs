//! Tests of advice that follows from the hosts and addresses in an error.

use crate::{
    assert_no_advice, assert_says,
    fixtures::{checkout, crashing, running},
    logs::{crash, findings, server},
};
use opsdeck_diagnosis::Finding;

const REFUSED: &str = "psql: error: connection to server at \"db\" (10.96.0.7), port 5432 failed: Connection refused";

fn beside_database(line: &str) -> Finding {
    crash("{name: app}", &server("db", 5432, 1), line)
}

#[test]
fn ready_server_changes_advice() {
    for (line, advice) in [
        (REFUSED, "Service shop/db has ready pods"),
        ("dial tcp 10.0.0.5:4123->10.96.0.7:5432: i/o timeout", "kube-proxy"),
        ("could not connect to server", "StatefulSet shop/db is ready"),
        (
            "ERROR Get \"http://db.shop.svc:81/\": i/o timeout",
            "has port 5432, not 81",
        ),
        ("dial tcp [::1]:5432: connect: connection refused", "Set the host to db"),
        ("FATAL:  database \"shop\" does not exist", "lacks the database"),
    ] {
        assert_says(&beside_database(line), &[advice]);
    }
    assert_no_advice(&beside_database("ERROR db:12 pay.example refused the card"));
    assert_says(
        &crash("{name: app}", "", REFUSED),
        &["Check that the database is running"],
    );
}

#[test]
fn address_of_node_or_pod_is_named() {
    let others = "
---
kind: Node
metadata: {name: one}
status: {addresses: [{type: InternalIP, address: 10.0.1.11}]}
---
kind: Pod
metadata: {name: peer, namespace: shop}
status: {phase: Running, podIP: 10.244.0.9, conditions: [{type: Ready, status: 'True'}]}
";
    for (address, owner) in [("10.0.1.11", "Node one"), ("10.244.0.9", "Pod shop/peer")] {
        let line = format!("ERROR dial tcp {address}:8126: connect: connection refused");
        assert_says(&crash("{name: app}", others, &line), &[owner]);
    }
}

#[test]
fn init_container_waits_for_mesh_proxy() {
    let advice = |later: &str| {
        let statuses = format!(
            "initContainerStatuses: [{}{later}]\n  containerStatuses",
            crashing("exitCode: 1")
        );
        let proxy = "{name: istio-proxy, ready: false, state: {waiting: {reason: PodInitializing}}}";
        let yaml = checkout("{name: web}", proxy).replace("containerStatuses", &statuses) + &server("db", 5432, 1);
        findings(&yaml, &[REFUSED]).remove(0)
    };
    assert_says(&advice(""), &["istio-proxy, which starts after it", "native sidecar"]);
    assert_says(&advice(", {name: istio-init, ready: false}"), &["has ready pods"]);
}

#[test]
fn unknown_name_is_compared_with_services() {
    let others = [
        server("payments", 80, 1),
        "\n---\nkind: Service\nmetadata: {name: peers, namespace: shop}\n\
         spec: {clusterIP: None, selector: {app: checkout}}"
            .into(),
        server("broker", 80, 1).replace("shop", "queues"),
        server("rke2-coredns-rke2-coredns", 53, 1).replace("shop", "kube-system"),
    ];
    for (name, advice) in [
        (
            "kube-dns.kube-system.svc.cluster.local",
            "The DNS of this cluster is Service kube-system/rke2",
        ),
        ("payment", "Service shop/payments has a similar name"),
        ("broker", "Service queues/broker is in another namespace"),
        ("peers-0.peers", "publishNotReadyAddresses"),
        ("search", "There is no Service search"),
        ("pay.example", "upstream DNS servers"),
    ] {
        let line = format!("nginx: [emerg] host not found in resolver \"{name}\" in /etc/nginx/nginx.conf:25");
        let yaml = checkout("{name: app}", &crashing("exitCode: 1")) + &others.concat();
        let found = findings(&yaml, &[&line]);
        assert_says(
            found.iter().find(|it| it.resource.name == "checkout").unwrap(),
            &[advice],
        );
    }
}

#[test]
fn service_link_names_variable() {
    let finding = beside_database("ValueError: invalid literal for int() with base 10: 'tcp://10.96.0.7:5432'");
    assert_says(&finding, &["DB_PORT", "enableServiceLinks: false"]);
    let finding = beside_database("Error: cannot connect to tcp://10.96.0.7:5432");
    assert_says(&finding, &["Service shop/db has ready pods"]);
}

#[test]
fn older_claim_explains_refused_password() {
    let variable = "env: [{name: DB_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}]";
    let advice = |claimed: &str| {
        let mounts = format!("name: app, {variable}, volumeMounts: [{{name: data, mountPath: /data}}], ports");
        let database = server("db", 5432, 1).replace("name: app, ports", &mounts);
        let others = format!(
            "{database}
---
kind: Secret
metadata: {{name: db, namespace: shop, creationTimestamp: '2026-01-01T11:00:00Z'}}
---
kind: PersistentVolumeClaim
metadata: {{name: data-db-0, namespace: shop, creationTimestamp: '{claimed}T11:00:00Z'}}
status: {{phase: Bound}}
"
        );
        crash(
            &format!("{{name: app, {variable}}}"),
            &others,
            "FATAL: password authentication failed for user \"shop\"",
        )
    };
    assert_says(&advice("2025-12-10"), &["claim data-db-0 is older"]);
    assert_says(&advice("2026-01-01"), &["Correct the login in the Secret db"]);
}

#[test]
fn short_name_in_trigger_is_one_problem() {
    let yaml = checkout("{name: app}", &running("11:00:00", true))
        + &server("broker", 8161, 1)
        + "
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: {name: checkout, namespace: shop}
status: {conditions: [{type: Ready, status: 'False', reason: TriggerError, message: Triggers are not working}]}
---
kind: Event
metadata: {name: trigger, namespace: shop}
involvedObject: {kind: ScaledObject, namespace: shop, name: checkout}
type: Warning
message: 'dial tcp: lookup broker on 10.96.0.10:53: no such host'
---
kind: HorizontalPodAutoscaler
metadata:
  name: keda-hpa-checkout
  namespace: shop
  ownerReferences: [{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, name: checkout, uid: a, controller: true}]
spec: {maxReplicas: 3, scaleTargetRef: {kind: Deployment, name: checkout}}
status: {desiredReplicas: 1, conditions: [{type: ScalingActive, status: 'False', reason: FailedGetExternalMetric}]}
";
    let found = findings(&yaml, &[]);
    assert_eq!(found.len(), 1, "{found:#?}");
    assert!(found[0].evidence[0].text.contains("no such host"));
    assert_says(&found[0], &["broker.shop.svc"]);
}

#[test]
fn blocking_policy_is_named() {
    let advice = |spec: &str| {
        let policy =
            format!("\n---\nkind: NetworkPolicy\nmetadata: {{name: rules, namespace: shop}}\nspec: {{{spec}}}");
        crash(
            "{name: app}",
            &(server("db", 5432, 1) + &policy),
            "dial tcp 10.96.0.7:5432: i/o timeout",
        )
    };
    assert_says(
        &advice("policyTypes: [Ingress]"),
        &["NetworkPolicy shop/rules", "Allow ingress"],
    );
    let egress = |app: &str| {
        format!("policyTypes: [Egress], egress: [{{to: [{{podSelector: {{matchLabels: {{app: {app}}}}}}}]}}]")
    };
    assert_says(
        &advice(&egress("cart")),
        &["NetworkPolicy shop/rules", "Allow egress to port 5432"],
    );
    assert_says(&advice(&egress("db")), &["has ready pods"]);
}

#[test]
fn variable_with_localhost_is_named() {
    let container = "{name: app, env: [{name: SELF, value: 'localhost:80'}, {name: DB, value: 'localhost:5432'}]}";
    let finding = crash(
        container,
        &server("db", 5432, 1),
        "Error: connect ECONNREFUSED 127.0.0.1:5432",
    );
    assert_says(&finding, &["The variable DB has", "Set the host to db"]);
}

#[test]
fn earlier_line_gives_unassigned_address() {
    let node = "\n---\n{kind: Node, metadata: {name: one}, spec: {podCIDR: 10.244.2.0/24}}";
    let system = server("dns", 53, 1).replace("shop", "kube-system");
    for (address, others, is_unassigned) in [
        ("10.244.2.9", &*system, true),
        ("10.244.3.9", &*system, false),
        ("10.244.2.9", "", false),
    ] {
        let yaml = checkout("{name: app}", &crashing("exitCode: 1")) + others + node;
        let finding = findings(
            &yaml,
            &[&format!("Connecting to {address}:7000"), "ERROR sync: No route to host"],
        )
        .remove(0);
        assert!(finding.evidence[0].text.contains(address));
        assert_eq!(
            finding.fix.unwrap().text.contains("No pod has the address"),
            is_unassigned
        );
    }
}
