//! Dependencies across namespaces: the path, the health of workloads, and claims.

use opsdeck_api::workload::WorkloadHealth;
use opsdeck_diagnosis::{CallGraph, Cause, Finding, Past, Reason, ResourceRef, Severity, Webhooks, census, profile};
use serde_json::json;

use crate::{
    NOW,
    causes::recording,
    cluster, diagnose, findings,
    fixtures::{checkout, crashing, running},
};

const CLIENT: &str = "{name: app, env: [{name: DB_URL, value: 'postgres://db.data.svc:5432/shop'}]}";
const SERVICE: &str =
    "{kind: Service, metadata: {name: db, namespace: data}, spec: {selector: {app: db}, ports: [{port: 5432}]}}";

fn database(status: &str) -> String {
    checkout("{name: app}", status)
        .replace("checkout", "db")
        .replace("shop", "data")
}

fn stopped_database() -> String {
    let deployment = database(&crashing("exitCode: 1"))
        .split("---")
        .next()
        .unwrap()
        .to_owned();
    deployment.replace("replicas: 1", "replicas: 0")
}

fn join(documents: &[&str]) -> String {
    documents.join("\n---\n")
}

fn relevant(yaml: &str) -> Vec<Finding> {
    findings(yaml).into_iter().filter(Finding::is_relevant).collect()
}

fn outage() -> String {
    join(&[
        &database(&crashing("exitCode: 1")),
        SERVICE,
        &checkout(CLIENT, &crashing("exitCode: 1")),
        "{kind: Service, metadata: {name: checkout, namespace: shop}, spec: {selector: {app: checkout}, ports: [{port: 80}]}}",
        "{kind: Ingress, metadata: {name: www, namespace: shop}, spec: {defaultBackend: {service: {name: checkout, port: {number: 80}}}}}",
        &checkout("{name: app}", &running("11:00:00", true))
            .replace("checkout", "mail")
            .replace("readyReplicas", "updatedReplicas: 1, readyReplicas"),
    ])
}

#[test]
fn path_leads_from_cause_to_route() {
    let path = relevant(&outage()).remove(0).path.into_iter();
    let steps = path.map(|it| {
        format!(
            "{:?} {} {} {}",
            it.role,
            it.resource.kind,
            it.resource.name,
            it.field.unwrap_or_default()
        )
    });
    assert_eq!(
        Vec::from_iter(steps),
        [
            "Cause Deployment db ",
            "Route Service db spec.selector",
            "Affected Deployment checkout env[DB_URL]",
            "Route Service checkout spec.selector",
            "Route Ingress www spec.rules",
        ]
    );
}

#[test]
fn health_tells_cause_from_effect() {
    let starting = checkout("{name: app}", &running("11:59:50", false)).replace("11:30:00", "11:59:50");
    let cluster = cluster(&join(&[&outage(), &starting.replace("checkout", "search")]));
    let now = NOW.parse().unwrap();
    let listed = census(&cluster, &diagnose(&cluster, now), now).workloads;
    assert_eq!(
        Vec::from_iter(listed.iter().map(|it| (it.resource.name.as_str(), it.health))),
        [
            ("db", WorkloadHealth::Failing),
            ("checkout", WorkloadHealth::Affected),
            ("mail", WorkloadHealth::Healthy),
            ("search", WorkloadHealth::RollingOut),
        ]
    );
}

#[test]
fn profile_has_calls_across_namespaces() {
    let (cluster, now) = (cluster(&outage()), NOW.parse().unwrap());
    let calls = CallGraph::new(&cluster, now);
    let client = ResourceRef::new("Deployment", "shop", "checkout");
    let server = ResourceRef::new("Deployment", "data", "db");
    let [of_client, of_server] = [&client, &server].map(|it| profile(&cluster, &calls, it, now).unwrap());
    assert!(of_client.callers.is_empty() && of_client.hosts.is_empty() && of_server.callees.is_empty());
    assert_eq!(Vec::from_iter(of_server.callers), [client]);
    assert_eq!(
        Vec::from_iter(of_client.callees),
        [server, ResourceRef::new("Service", "data", "db")]
    );
}

#[test]
fn foreign_variables_change_nothing() {
    let healthy = running("11:00:00", true);
    let client = checkout(CLIENT, &healthy);
    let policy = "{kind: NetworkPolicy, metadata: {name: closed, namespace: data}, spec: {podSelector: {}}}";
    for target in [
        join(&[&database(&healthy), &SERVICE.replace("5432", "80")]),
        join(&[
            &database(&healthy),
            "{kind: Service, metadata: {name: other, namespace: shop}}",
        ]),
        join(&[&database(&healthy), SERVICE, policy]),
        join(&[&stopped_database(), SERVICE]),
    ] {
        for finding in relevant(&join(&[&target, &client, &client.replace("checkout", "cart")])) {
            let mut objects = finding
                .remedies
                .iter()
                .map(|it| it.resource())
                .chain([&finding.resource]);
            assert!(objects.all(|it| it.namespace == "shop"), "{finding:#?}");
        }
    }
}

#[test]
fn outage_never_joins_milder_foreign_problem() {
    let healthy = database(&running("11:00:00", true));
    let service = SERVICE.replace("app: db", "app: database");
    let found = relevant(&join(&[
        &healthy,
        &service,
        &checkout(CLIENT, &crashing("exitCode: 1")),
    ]));
    assert_eq!(
        Vec::from_iter(found.iter().map(|it| (it.resource.name.as_str(), it.severity))),
        [("checkout", Severity::Critical), ("db", Severity::High)]
    );
    assert_eq!(found[1].affected, []);
}

#[test]
fn api_service_concerns_namespace_of_its_service() {
    let api = "
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.example.com}
spec: {service: {name: db, namespace: data}}
status:
  conditions:
  - {type: Available, status: 'False', reason: MissingEndpoints, lastTransitionTime: '2026-01-01T11:00:00Z'}";
    for yaml in [
        api.to_owned(),
        join(&[api, SERVICE]),
        join(&[api, SERVICE, &stopped_database()]),
    ] {
        let found = relevant(&yaml);
        assert_eq!(found.len(), 1, "{found:#?}");
        assert!(found[0].concerns().any(|it| it.namespace == "data"), "{found:#?}");
    }
}

#[test]
fn required_webhook_needs_its_workload() {
    for (policy, is_needed) in [("Fail", true), ("Ignore", false)] {
        let mut cluster = cluster(&join(&[&stopped_database(), SERVICE]));
        let webhooks =
            json!([{"failurePolicy": policy, "clientConfig": {"service": {"namespace": "data", "name": "db"}}}]);
        cluster
            .webhooks
            .push(Webhooks::new("ValidatingWebhookConfiguration", "gate", &webhooks).into());
        let finding = diagnose(&cluster, NOW.parse().unwrap()).findings.remove(0);
        assert_eq!((finding.cause, finding.is_relevant()), (Cause::ScaledToZero, is_needed));
    }
}

#[test]
fn errors_name_their_outside_host() {
    for (line, host) in [
        ("Error: connect ETIMEDOUT 192.0.2.7:5432", Some("192.0.2.7")),
        (
            "PSQLException: Connection to db.example.com:5432 refused.",
            Some("db.example.com"),
        ),
        (
            "ConnectException: Connection refused: mq.example.com/192.0.2.7:5672",
            Some("mq.example.com"),
        ),
        (
            "ERROR 2003 (HY000): Can't connect to MySQL server on 'db.example.com' (111)",
            Some("db.example.com"),
        ),
        (
            "error: Get \"https://pay.example.com/v1\": context deadline exceeded",
            Some("pay.example.com"),
        ),
        ("Error: getaddrinfo ENOTFOUND pay.example.com", Some("pay.example.com")),
        ("ERROR connection lost, see https://docs.example.com/errors", None),
        (
            "error: could not connect to amqp://app.user:4711@mq.example.com:5672",
            Some("mq.example.com"),
        ),
        ("main.go:42: error: connection refused", None),
        ("dial tcp 127.0.0.1:5432: connect: connection refused", None),
    ] {
        let log = json!({"kind": "Log", "namespace": "shop", "pod": "checkout-7d4b-x2x7p", "container": "app", "previous": line});
        let cluster = recording(&join(&[
            &checkout("{name: app}", &crashing("exitCode: 1")),
            &log.to_string(),
        ]));
        let finding = diagnose(&cluster, NOW.parse().unwrap()).findings.remove(0);
        assert_eq!(
            finding.blames,
            host.map(|host| ResourceRef::new("Host", "", host)),
            "{line}"
        );
    }
}

#[test]
fn single_run_is_shown_but_withheld() {
    let cluster = recording(include_str!("causes/PodFailed.yaml"));
    for (is_wanted, incidents) in [(false, 0), (true, 1)] {
        let mut diagnosis = diagnose(&cluster, NOW.parse().unwrap());
        assert_eq!(diagnosis.findings[0].expected.unwrap().reason, Reason::SingleRun);
        diagnosis.withhold_expected(is_wanted);
        assert_eq!(diagnosis.findings.len(), incidents);
    }
}

#[test]
fn deleted_pod_has_time_for_its_replacement() {
    let (yaml, now) = (
        checkout("{name: app}", &running("11:00:00", true)),
        NOW.parse().unwrap(),
    );
    let before = cluster(&yaml);
    let mut after = cluster(&yaml.replace("readyReplicas: 1", "readyReplicas: 0"));
    after.pods.retain(|_| false);
    after.past = Past::after(&before, &diagnose(&before, now), now).into();
    assert_eq!(diagnose(&after, now).findings, []);
    assert_eq!(
        diagnose(&after, now + jiff::SignedDuration::from_mins(5))
            .findings
            .len(),
        1
    );
}
