//! The conditions, and when the status changes.

use crate::{Cluster, noon, parse};
use jiff::{Timestamp, ToSpan as _};
use opsdeck_instances::{Probe, ProbeOutcome, Problem, REPROBE, checklist, should_probe, status};
use opsdeck_resources::{InstanceStatus, Kind, validation_errors};
use serde_json::json;

fn ready(mut cluster: Cluster) -> Cluster {
    let counts = json!({"replicas": 1, "updatedReplicas": 1, "readyReplicas": 1});
    cluster.deployment = parse(json!({"spec": {"replicas": 1}, "status": counts}));
    cluster
}

fn serving(at: Timestamp) -> Probe {
    Probe {
        at,
        is_requested: false,
        outcome: ProbeOutcome::Serving {
            version: "1.2.3".into(),
            provider: "OPENAI".into(),
            model: "large".into(),
        },
    }
}

fn status_of(cluster: &Cluster, probe: Option<Probe>) -> InstanceStatus {
    let now = probe.as_ref().map_or(noon() + 1.hour(), |probe| probe.at);
    status(
        &cluster.instance,
        &cluster.observed(),
        &cluster.desired(),
        &[],
        probe.as_ref(),
        now,
    )
}

/// Returns a cluster whose server answered at noon, and the stored status.
fn reached() -> (Cluster, InstanceStatus) {
    let mut cluster = ready(Cluster::plain());
    let stored = status_of(&cluster, Some(serving(noon() + 300.milliseconds())));
    cluster.instance.status = Some(stored.clone());
    (cluster, stored)
}

fn summary(status: &InstanceStatus) -> Vec<String> {
    let conditions = status.conditions.iter();
    conditions
        .map(|it| format!("{} {} {}", it.type_, it.status, it.reason))
        .collect()
}

/// Returns the first condition that is not met, with its message.
fn first_problem(cluster: &Cluster) -> String {
    let conditions = status_of(cluster, None).conditions;
    let first = conditions.iter().find(|it| it.status.as_str() != "True").unwrap();
    format!("{} {}: {}", first.type_, first.reason, first.message)
}

#[test]
fn serving_instance_has_five_true_conditions() {
    let (_, status) = reached();
    assert_eq!(
        summary(&status),
        [
            "TLSConfigured True SecretConfigured",
            "AuthenticationConfigured True CredentialConfigured",
            "OperatorCredentialConfigured True CredentialAvailable",
            "Available True DeploymentReady",
            "ServerReachable True Serving",
        ]
    );
    assert!(status.ready && status.conditions.iter().all(|it| it.observed_generation == 3));
    assert_eq!(
        (&*status.server_version, status.server_probe_time),
        ("1.2.3", Some(noon()))
    );
}

#[test]
fn same_result_leaves_the_status_unchanged() {
    let (cluster, stored) = reached();
    assert_eq!(status_of(&cluster, Some(serving(noon() + 1.hour()))), stored);
    assert_eq!(status_of(&cluster, None), stored, "after a restart");
}

#[test]
fn requested_probe_is_recorded_once() {
    let (cluster, _) = reached();
    let at = noon() + 1.minute();
    let requested = Probe {
        is_requested: true,
        ..serving(at)
    };
    assert_eq!(status_of(&cluster, Some(requested)).server_probe_time, Some(at));

    let mut cluster = cluster.annotated(REPROBE, "2026-09-23T12:01:00Z");
    let earlier = serving(noon() + 30.seconds());
    assert_eq!(status_of(&cluster, Some(earlier)).server_probe_time, Some(noon()));
    cluster.instance.status = Some(status_of(&cluster, Some(serving(at))));
    assert_eq!(
        status_of(&cluster, Some(serving(at + 5.minutes()))).server_probe_time,
        Some(at)
    );
}

#[test]
fn failed_probe_changes_only_its_condition() {
    let (mut cluster, stored) = reached();
    let at = noon() + 5.minutes();
    let failed = Probe {
        outcome: ProbeOutcome::Failed("é".repeat(40_000).into()),
        ..serving(at)
    };
    let status = status_of(&cluster, Some(failed));
    assert_eq!(status.conditions[..4], stored.conditions[..4]);
    assert_eq!(summary(&status)[4], "ServerReachable False ProbeFailed");
    assert_eq!(status.conditions[4].last_transition_time, Some(at));
    assert_eq!((&*status.server_version, status.server_probe_time), ("1.2.3", Some(at)));
    cluster.instance.status = Some(status);
    assert_eq!(validation_errors(Kind::Instance, &json!(cluster.instance)), []);
}

#[test]
fn missing_prerequisite_says_what_to_add() {
    let server = |server| Cluster::with(json!({"server": server}));
    for (cluster, expected) in [
        (
            server(json!({"tls": {"secretName": null}})),
            "TLSConfigured SecretNameMissing: TLS is enabled without a certificate. Name its Secret",
        ),
        (
            Cluster::plain().without_secret("tls"),
            "TLSConfigured SecretMissing: Secret tls does not exist. Create it with the keys tls.crt, tls.key and",
        ),
        (
            server(json!({"token": null})),
            "AuthenticationConfigured CredentialMissing: The server has no credential. Set spec.server.token",
        ),
        (
            Cluster::plain().secret("token", &[("token", "")]),
            "AuthenticationConfigured CredentialMissing: Secret token has no value for the key token.",
        ),
        (
            server(json!({"port": 9090})),
            "Available InvalidSpec: The Deployment is not created. spec.server.port",
        ),
    ] {
        cluster.refusal();
        assert!(
            first_problem(&cluster).starts_with(expected),
            "{}",
            first_problem(&cluster)
        );
        assert!(!status_of(&ready(cluster), None).ready);
    }
}

#[test]
fn missing_client_credential_does_not_block() {
    let public_key = json!({"token": null, "security": {"jwtPublicKeyRef": {"name": "token", "key": "token"}}});
    let mutual = json!({"tls": {"clientCASecretName": "ca"}});
    for (server, field) in [
        (public_key, "operatorTokenRef"),
        (mutual, "operatorClientCertSecretName"),
    ] {
        let cluster = Cluster::with(json!({"server": server})).secret("ca", &[("ca.crt", "crt")]);
        let problem = first_problem(&cluster);
        assert!(
            problem.starts_with("OperatorCredentialConfigured") && problem.contains(field),
            "{problem}"
        );
        assert_eq!(cluster.desired().refusal, None);
    }
}

#[test]
fn only_loopback_server_needs_no_credential() {
    for (address, expected) in [
        ("0.0.0.0", "OperatorCredentialConfigured False CredentialMissing"),
        ("127.0.0.1", "OperatorCredentialConfigured True CredentialAvailable"),
    ] {
        let cluster = Cluster::with(json!({"server": {"token": null, "security": {"bindAddress": address}}}));
        assert_eq!(summary(&status_of(&cluster, None))[2], expected);
    }
}

#[test]
fn server_is_probed_when_ready_with_tls() {
    let is_probed = |cluster: &Cluster| should_probe(&cluster.instance, &cluster.observed(), &cluster.desired());
    let mut scaling = ready(Cluster::with(json!({"replicas": 2})));
    assert!(!is_probed(&scaling));
    assert_eq!(
        first_problem(&scaling),
        "Available DeploymentNotReady: 1/2 replicas ready"
    );
    scaling.is_autoscaled = true;
    assert!(is_probed(&scaling), "the autoscaler wants one replica");

    let without_tls = ready(Cluster::with(json!({"server": {"tls": null}})));
    assert!(!is_probed(&without_tls));
    assert!(first_problem(&without_tls).starts_with("ServerReachable ProbeFailed: Opsdeck connects only with TLS."));
}

#[test]
fn failed_apply_adds_a_sixth_condition() {
    let (mut cluster, stored) = reached();
    let failures = [Problem::new("NameTaken", "Service main exists.")];
    let failed = status(
        &cluster.instance,
        &cluster.observed(),
        &cluster.desired(),
        &failures,
        None,
        noon(),
    );
    assert_eq!(summary(&failed)[5], "Reconciled False NameTaken");
    cluster.instance.status = Some(failed);
    assert_eq!(status_of(&cluster, None), stored);
}

#[test]
fn stuck_rollout_is_available_but_incomplete() {
    let (mut cluster, stored) = reached();
    assert_eq!(stored.conditions[3].message, "All replicas are ready.");
    cluster.deployment = parse(json!({"status": {"replicas": 2, "updatedReplicas": 1, "readyReplicas": 1}}));
    let status = status_of(&cluster, None);
    assert_eq!(summary(&status), summary(&stored));
    assert!(status.conditions[3].message.contains("the rollout is not complete"));
}

#[test]
fn missing_api_keys_do_not_block() {
    let cluster = ready(Cluster::with(json!({"apiKeys": {"name": "keys"}})));
    let status = status_of(&cluster, None);
    assert!(status.ready);
    assert_eq!(summary(&status)[5], "Reconciled False SecretMissing");
    assert!(status.conditions[5].message.starts_with("Secret keys does not exist"));
    assert!(cluster.secret("keys", &[]).problems().is_empty());
}

#[test]
fn deleted_token_suspends_the_probe() {
    let cluster = Cluster::plain().without_secret("token");
    let reachable = |cluster: &Cluster| summary(&status_of(cluster, None)).remove(4);
    assert_eq!(reachable(&cluster), "ServerReachable Unknown DeploymentNotReady");
    assert_eq!(reachable(&ready(cluster)), "ServerReachable Unknown ProbeSuspended");
}

#[test]
fn checklist_names_missing_tls_secret() {
    let mut cluster = Cluster::plain().without_secret("tls");
    cluster.instance.status = Some(status_of(&cluster, None));
    assert_eq!(
        checklist(&cluster.instance, noon())[0].message,
        "Opsdeck has no certificate from Secret tls. See the condition TLSConfigured."
    );
}

#[test]
fn condition_names_aiops_fields_without_effect() {
    let mut cluster = Cluster::plain();
    cluster.instance.spec.aiops = parse(json!({"dedupTTLMinutes": 60}));
    for (drives_aiops, expected, named) in [
        (true, "AIOpsApplied True SomeFieldsIgnored", "dedupTTLMinutes"),
        (false, "AIOpsApplied False NotSelected", "instances.aiops"),
    ] {
        let mut observed = cluster.observed();
        observed.drives_aiops = drives_aiops;
        let status = status(&cluster.instance, &observed, &cluster.desired(), &[], None, noon());
        assert_eq!(summary(&status).last().unwrap(), expected);
        assert!(status.conditions.last().unwrap().message.contains(named));
    }
}
