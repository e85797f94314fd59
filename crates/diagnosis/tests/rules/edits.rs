//! Tests of the edits that the evidence implies without any history.

use crate::{
    assert_says,
    fixtures::{self, NEW, crashing, event, newly_created, running, waiting},
    logs, patch_of,
};
use opsdeck_diagnosis::{Remedy, is_misspelling};
use serde_json::json;

const REFUSED: &str = "dial tcp 10.0.0.5:8080: connect: connection refused";
const NO_LABELS: &str = "node(s) didn't match Pod's node affinity/selector";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

/// Checks the remedies of the first finding. Paths begin in the pod or in the container `app`.
#[track_caller]
fn assert_edits(yaml: &str, log: &[&str], expected: &[&str]) {
    let finding = logs::findings(yaml, log).remove(0);
    let edits = finding.remedies.iter().map(|remedy| {
        let Remedy::Correct { fields, .. } = remedy else {
            panic!("{remedy:?}")
        };
        let fields: Vec<_> = fields.iter().map(|(path, value)| format!("{path}={value}")).collect();
        fields
            .join(" ")
            .replace("spec.template.spec.", "")
            .replace("containers[app].", "")
            .replace('"', "")
    });
    assert_eq!(edits.collect::<Vec<_>>(), expected, "{}", finding.detail);
}

fn object(kind: &str, name: &str, rest: &str) -> String {
    format!("\n---\nkind: {kind}\nmetadata: {{name: {name}, namespace: shop}}\n{rest}\n")
}

fn service(port: u16) -> String {
    object(
        "Service",
        "checkout",
        &format!("spec: {{selector: {{app: checkout}}, ports: [{{port: {port}}}]}}"),
    )
}

fn checkout(containers: &str, statuses: &str) -> String {
    newly_created(&fixtures::checkout(containers, statuses))
}

fn unready(container: &str, error: &str) -> String {
    checkout(&format!("{{name: app, {container}}}"), &running("11:30:00", false))
        + &event("Unhealthy", "11:59:00", &format!("Readiness probe failed: {error}"))
}

fn pending(spec: &str, container: &str, reason: &str) -> String {
    let condition = format!("PodScheduled, status: 'False', message: \"0/1 nodes are available: 1 {reason}.\"");
    let node = "---
kind: Node
metadata: {name: one, labels: {disk: fast}}
status: {allocatable: {cpu: '4', memory: 8Gi}, conditions: [{type: Ready, status: 'True'}]}";
    checkout(&format!("{{name: app, {container}}}"), "{name: app, ready: false}")
        .replace("nodeName: one, ", "")
        .replace("containers: [", &format!("{spec} containers: ["))
        .replace("Running", "Pending")
        .replace("PodScheduled, status: 'True'", &condition)
        + node
}

#[test]
fn probes_with_same_mistake_move_together() {
    let probes = "readinessProbe: {tcpSocket: {port: 8080}}, livenessProbe: {tcpSocket: {port: 8080}}";
    let both = "livenessProbe.tcpSocket.port=80 readinessProbe.tcpSocket.port=80";
    assert_edits(&(unready(probes, REFUSED) + &service(80)), &[], &[both]);
}

#[test]
fn http_probe_of_database_becomes_tcp() {
    for (port, error) in [(8080, REFUSED), (6379, "Get \"http://10.0.0.5:6379/\": EOF")] {
        let container = format!("ports: [{{containerPort: 6379}}], readinessProbe: {{httpGet: {{port: {port}}}}}");
        assert_edits(
            &unready(&container, error),
            &[],
            &["readinessProbe.httpGet=null readinessProbe.tcpSocket={port:6379}"],
        );
    }
}

#[test]
fn server_error_rules_out_tcp_probe() {
    let container = "ports: [{containerPort: 9090}], readinessProbe: {httpGet: {port: 8080}}";
    let edits = [
        "readinessProbe.httpGet.port=9090",
        "readinessProbe.httpGet=null readinessProbe.tcpSocket={port:9090}",
    ];
    let error = "HTTP probe failed with statuscode: 503";
    assert_edits(&unready(container, REFUSED), &[], &edits);
    assert_edits(
        &(unready(container, REFUSED) + &event("Unhealthy", "11:50:00", error)),
        &[],
        &edits[..1],
    );
    assert_edits(&unready(container, error), &[], &[]);
}

#[test]
fn probe_stays_on_port_of_service() {
    let yaml = unready("readinessProbe: {httpGet: {port: 8080}}", REFUSED) + &service(8080);
    assert_edits(&yaml, &["listening on :9000"], &[]);
}

#[test]
fn unknown_path_follows_other_probe() {
    let probes = "readinessProbe: {httpGet: {port: 80, path: /x}}, livenessProbe: {httpGet: {port: 80, path: /up}}";
    assert_edits(
        &unready(probes, "statuscode: 404"),
        &[],
        &["readinessProbe.httpGet.path=/up"],
    );
}

#[test]
fn impossible_demands_are_relaxed() {
    let selector = pending("nodeSelector: {disk: fsat, pool: x},", "", NO_LABELS);
    assert_edits(&selector, &[], &["nodeSelector.disk=fast nodeSelector.pool=null"]);
    let terms = "{nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]}";
    let affinity = pending(
        &format!("affinity: {{nodeAffinity: {{{REQUIRED}: {terms}}}}},"),
        "",
        NO_LABELS,
    );
    assert_edits(&affinity, &[], &[&format!("affinity.nodeAffinity.{REQUIRED}=null")]);
    let request = |amount| {
        pending(
            "",
            &format!("resources: {{requests: {{cpu: '{amount}'}}}}"),
            "Insufficient cpu",
        )
    };
    assert_edits(&request(64), &[], &["resources.requests.cpu=100m"]);
    assert_edits(&request(3), &[], &[]);
}

#[test]
fn anti_affinity_becomes_preference() {
    let spec = format!("affinity: {{podAntiAffinity: {{{REQUIRED}: [{{topologyKey: disk}}]}}}},");
    let findings = crate::findings(&pending(&spec, "", "node(s) didn't match pod anti-affinity rules"));
    let terms = json!([{"weight": 100, "podAffinityTerm": {"topologyKey": "disk"}}]);
    assert_eq!(
        patch_of(&findings[0])["template"]["spec"]["affinity"]["podAntiAffinity"],
        json!({REQUIRED: null, "preferredDuringSchedulingIgnoredDuringExecution": terms})
    );
}

#[test]
fn spread_constraint_becomes_preference() {
    let spec = "topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}],";
    let yaml = pending(spec, "", "node(s) didn't match pod topology spread constraints");
    assert_edits(
        &yaml,
        &[],
        &["topologySpreadConstraints[0].whenUnsatisfiable=ScheduleAnyway"],
    );
}

#[test]
fn unknown_scheduler_and_node_are_dropped() {
    let unseen = |spec| {
        pending(spec, "", "")
            .replace("PodScheduled", "Other")
            .replace("{name: app, ready: false}", "")
    };
    assert_edits(
        &unseen("schedulerName: batch,"),
        &[],
        &["schedulerName=default-scheduler"],
    );
    assert_edits(&unseen("nodeName: two,"), &[], &["nodeName=null"]);
}

#[test]
fn old_safeguards_stay() {
    let anti_affinity = format!("affinity: {{podAntiAffinity: {{{REQUIRED}: [{{topologyKey: disk}}]}}}},");
    let terms = "{nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: Exists}]}]}";
    let affinity = format!("affinity: {{nodeAffinity: {{{REQUIRED}: {terms}}}}},");
    let spread = "topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}],";
    let probe = "ports: [{containerPort: 6379}], readinessProbe: {httpGet: {port: 6379}}";
    let host_port = "ports: [{containerPort: 80, hostPort: 80}]";
    #[rustfmt::skip]
    let table = [
        (pending("nodeSelector: {pool: payments},", "", NO_LABELS), "the nodes that it asks for have gone"),
        (pending("nodeSelector: {disk: fsat},", "", NO_LABELS), "the nodeSelector of"),
        (pending(&affinity, "", NO_LABELS), "the nodeAffinity of"),
        (pending("", "resources: {requests: {cpu: '64'}}", "Insufficient cpu"), "the requests of"),
        (pending(&anti_affinity, "", "node(s) didn't match pod anti-affinity rules"), "the podAntiAffinity of"),
        (pending(spread, "", "node(s) didn't match pod topology spread constraints"), "Provide nodes that meet it"),
        (pending("", host_port, "node(s) didn't have free ports for the requested pod ports") + &service(80), "the hostPort of"),
        (unready(probe, "Get \"http://10.0.0.5:6379/\": EOF"), "the readinessProbe of"),
    ];
    for (yaml, text) in table {
        assert_eq!(crate::findings(&yaml)[0].remedies.len(), 1, "{text}");
        let finding = crate::findings(&yaml.replace(NEW, "creationTimestamp: '2025-11-12T12:00:00Z'")).remove(0);
        assert_eq!(finding.remedies, [], "{text}");
        assert_says(&finding, &[text]);
        assert!(finding.fix.unwrap().is_read_only(), "{text}");
    }
}

#[test]
fn host_port_is_removed_behind_service() {
    let reason = "node(s) didn't have free ports for the requested pod ports";
    let yaml = pending("", "ports: [{containerPort: 80, hostPort: 80}]", reason);
    assert_edits(&yaml, &[], &[]);
    assert_says(
        &crate::findings(&(yaml + &service(80)))[0],
        &[r#"[{"containerPort":80,"hostPort":null}]"#],
    );
}

#[test]
fn sidecar_gives_up_port() {
    let pod = |args| {
        let containers = format!("{{name: app, ports: [{{containerPort: 80}}]}}, {{name: side, args: [{args}]}}");
        checkout(&containers, &crashing("exitCode: 1"))
    };
    let log = ["nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)"];
    assert_edits(
        &pod("nc -lk -p 80"),
        &log,
        &["containers[side].args[0]=nc -lk -p 81", "containers[side]=null"],
    );
    assert_says(&logs::findings(&pod("nc -lk -p 80"), &log)[0], &["opsdeck fix -n shop"]);
    assert_edits(&pod("'--scrape=localhost:80'"), &log, &[]);
}

#[test]
fn namespace_gets_demanded_resources() {
    for (error, edit) in [
        (
            "failed quota: q: must specify memory for: app",
            "resources.requests.memory=128Mi",
        ),
        (
            "failed quota: q: must specify limits.memory for: app",
            "resources.limits.memory=200Mi resources.requests.memory=128Mi",
        ),
        (
            "maximum cpu usage per Container is 1, but limit is 2",
            "resources.limits.cpu=1",
        ),
    ] {
        let rest = format!(
            "spec: {{template: {{spec: {{containers: [{{name: app, resources: {{limits: {{cpu: '2'}}}}}}]}}}}}}
status: {{conditions: [{{type: ReplicaFailure, status: 'True', message: 'pods is forbidden: {error}'}}]}}"
        );
        let quota = object("ResourceQuota", "q", "status: {hard: {limits.memory: 400Mi}}");
        assert_edits(&(object("Deployment", "web", &rest) + &quota), &[], &[edit]);
    }
}

#[test]
fn only_unused_claim_replaces_missing_one() {
    let volumes = |claim| format!("volumes: [{{name: v, persistentVolumeClaim: {{claimName: {claim}}}}}],");
    let yaml = pending(&volumes("data-x"), "", r#"persistentvolumeclaim \"data-x\" not found"#)
        + &object("PersistentVolumeClaim", "data", "");
    assert_edits(&yaml, &[], &["volumes[v].persistentVolumeClaim.claimName=data"]);
    let user = format!("spec: {{replicas: 0, template: {{spec: {{{}}}}}}}", volumes("data"));
    assert_edits(&(yaml + &object("Deployment", "db", &user)), &[], &[]);
}

#[test]
fn misspelled_config_is_corrected() {
    let pod = |name: &str, error| {
        let variable = format!("{{name: A, valueFrom: {{configMapKeyRef: {{name: {name}, key: db_url}}}}}}");
        let keys = "settings, managedFields: [{fieldsV1: {'f:data': {'f:DB_URL': {}, 'f:DB_USER': {}}}}]";
        checkout(
            &format!("{{name: app, env: [{variable}]}}"),
            &waiting("CreateContainerConfigError", error),
        ) + &object("ConfigMap", keys, "")
    };
    assert_edits(
        &pod("setings", "configmap \"setings\" not found"),
        &[],
        &["env[A].valueFrom.configMapKeyRef.name=settings"],
    );
    assert_edits(
        &pod("settings", "couldn't find key db_url in ConfigMap shop/settings"),
        &[],
        &["env[A].valueFrom.configMapKeyRef.key=DB_URL"],
    );
}

#[test]
fn ingress_backend_is_corrected() {
    for (backend, edit) in [
        ("chekout, port: {number: 80}", "name=checkout"),
        ("checkout, port: {name: x}", "port={number:80}"),
    ] {
        let ingress = object(
            "Ingress",
            "web",
            &format!("spec: {{defaultBackend: {{service: {{name: {backend}}}}}}}"),
        );
        assert_edits(
            &(ingress + &service(80)),
            &[],
            &[&format!("spec.defaultBackend.service.{edit}")],
        );
    }
}

#[test]
fn foreign_resolver_is_replaced() {
    let settings = "dnsPolicy: None, dnsConfig: {nameservers: [192.0.2.1]}, containers:";
    let yaml = checkout("{name: app}", &crashing("exitCode: 1")).replace("containers:", settings);
    let log = ["nginx: [emerg] host not found in upstream \"cart\" in /etc/nginx/nginx.conf:9"];
    assert_edits(
        &(yaml + &object("Service", "cart", "")),
        &log,
        &["dnsPolicy=ClusterFirst dnsConfig=null"],
    );
}

#[test]
fn missing_right_is_only_printed() {
    let advice = |account: &str| {
        let line = format!(
            r#"jobs is forbidden: User "system:serviceaccount:shop:{account}" cannot list resource "jobs" in API group "batch" in the namespace "shop""#
        );
        let spec = format!("nodeName: one, serviceAccountName: {account}");
        let yaml = checkout("{name: app}", &crashing("exitCode: 1")).replace("nodeName: one", &spec);
        assert_edits(&yaml, &[&line], &[]);
        logs::findings(&yaml, &[&line]).remove(0).fix.unwrap().text
    };
    assert!(advice("web").contains("create role web-list-jobs -n shop --verb=list --resource=jobs.batch"));
    assert!(advice("default").contains("Otherwise: Give the workload a service account of its own"));
}

#[test]
fn other_names_are_no_misspellings() {
    for (wrong, right) in [("data", "data-old"), ("data-1", "data-0"), ("api-config", "app-config")] {
        assert!(!is_misspelling(wrong, right), "{wrong}");
    }
}
