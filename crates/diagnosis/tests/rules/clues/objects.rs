//! The most specific message of an object, its owner, its children and the objects that they name.

use opsdeck_diagnosis::Cause;

use super::{clues, only, shown, warning};
use crate::{
    assert_says,
    custom::{condition, not_ready, object, owned_by},
    fixtures::{checkout, crashing, waiting},
};

const LASTING: [&str; 2] = ["11:00", "11:58"];
const VOLUME: &str = "pvc-0a1b2c3d-1111-4222-8333-444455556666";

fn topic(body: &str) -> String {
    object("kafka.strimzi.io/KafkaTopic", "orders", "", body)
}

#[test]
fn event_with_reason_beats_summaries() {
    let reason = "creating topic: Invalid username or password";
    let yaml = topic(&not_ready("ReconcileFailed", "failed to reconcile the resource"))
        + &warning("KafkaTopic", "orders", "ApplyFailed", LASTING, reason)
        + &warning(
            "KafkaTopic",
            "orders",
            "Failed",
            ["11:00", "11:59"],
            "Reconciliation failed: see the logs",
        );
    let finding = only(&yaml);
    assert_eq!(finding.evidence[0].text, reason);
    assert_says(&finding, &["credentials"]);
    assert_eq!(clues(&finding), [reason]);
    let clue = &finding.clues[0];
    let times = ["2026-01-01T11:00:00Z", "2026-01-01T11:58:00Z"].map(|time| time.parse().ok());
    assert_eq!((clue.count, [clue.first_time, clue.last_time]), (9, times));
}

#[test]
fn failed_step_beats_waiting_step() {
    let conditions = [
        condition("Ready", "False", "Dependents", "Valid=False, BrokersReady=False"),
        condition(
            "Valid",
            "False",
            "Dependents",
            "Awaiting broker, schema and topic resolution",
        ),
        condition(
            "BrokersReady",
            "False",
            "BrokersNotFound",
            "Selector did not match any brokers",
        ),
    ];
    let finding = only(&topic(&format!("status: {{conditions: [{}]}}", conditions.join(", "))));
    assert!(finding.evidence[0].text.ends_with("did not match any brokers"));
    assert_eq!(finding.clues[0].text, finding.evidence[0].text);
}

#[test]
fn old_or_ended_warning_is_no_clue() {
    let failing = topic(&not_ready("ReconcileFailed", "failed to reconcile the resource"));
    let error = |times| warning("KafkaTopic", "orders", "ApplyFailed", times, "connection refused");
    let success = warning("KafkaTopic", "orders", "Synced", ["11:30", "11:30"], "ok").replace("Warning", "Normal");
    for events in [error(["09:00", "09:30"]), error(["11:00", "11:20"]) + &success] {
        assert_eq!(only(&(failing.clone() + &events)).clues, []);
    }
}

#[test]
fn reason_is_found_in_any_shape() {
    let summary = condition("Ready", "False", "Failed", "Cluster Is Not Ready");
    let second = condition("Archiving", "False", "Failing", "bucket wal does not exist");
    let cases = [
        (
            format!("conditions: [{summary}, {second}]"),
            "Archiving is False (Failing)",
        ),
        (
            "phase: Failed, phaseReason: bucket wal does not exist".into(),
            "phaseReason",
        ),
        (
            "phase: Failed, message: Sync failed, lastError: bucket wal does not exist".into(),
            "lastError",
        ),
        ("lastError: bucket wal does not exist".into(), "lastError is set"),
        (
            format!("conditions: [{summary}], sync: {{failureMessage: bucket wal does not exist}}"),
            "sync.failureMessage",
        ),
        (
            format!(
                r#"conditions: [{summary}], sink: {{tasks: [{{state: RUNNING}}, {{state: FAILED, trace: "bucket wal does not exist\n at a.B"}}]}}"#
            ),
            "sink.tasks[1].state is FAILED",
        ),
        (
            "targets: [{name: eu, state: Ready}, {name: us, state: Error, message: bucket wal does not exist}]".into(),
            "targets[us].state is Error",
        ),
    ];
    for (status, place) in cases {
        let finding = only(&topic(&format!("status: {{{status}}}")));
        let expected = format!("{place}: bucket wal does not exist");
        assert_eq!(
            (finding.evidence[0].text.as_str(), clues(&finding)[0]),
            (&*expected, &*expected)
        );
    }
    for status in [
        "phase: Running, lastError: bucket wal does not exist",
        "history: [{state: Failed, message: bucket wal does not exist}]",
    ] {
        assert_eq!(shown(&topic(&format!("status: {{{status}}}"))), []);
    }
}

#[test]
fn failed_task_of_ready_object_is_reported() {
    let with = |state: &str| {
        let ready = condition("Ready", "True", "", "");
        let task =
            format!(r#"{{state: {state}, trace: "Tolerance exceeded\n at a.B\nCaused by: Unknown magic byte"}}"#);
        topic(&format!("status: {{conditions: [{ready}], sink: {{tasks: [{task}]}}}}"))
    };
    let expected = "sink.tasks[0].state is FAILED: Tolerance exceeded Caused by: Unknown magic byte";
    assert_eq!(only(&with("FAILED")).evidence[0].text, expected);
    assert_eq!(shown(&with("RUNNING")), []);
}

#[test]
fn unmet_requirement_of_pending_object_is_clue() {
    let status = "status: {phase: Pending, conditions: [{phase: Pending}], requirements: [
        {name: a, status: Present, message: the CRD is present},
        {name: b, status: NotPresent, message: the CRD is not present}]}";
    let created = "creationTimestamp: '2026-01-01T11:00:00Z'";
    let finding = only(&object("example.com/Operator", "vault", created, status));
    assert_eq!(clues(&finding), ["requirements[b].message: the CRD is not present"]);
}

#[test]
fn names_lead_to_last_failing_object() {
    let claim = object(
        "example.com/Store",
        "media",
        "",
        &not_ready("Creating", "Unready resources: media-x7k"),
    );
    let waiting = not_ready("Waiting", "waiting for Role media-writer");
    let bucket = object("s3.example.com/Bucket", "media-x7k", "", &waiting);
    let young = "creationTimestamp: '2026-01-01T11:59:50Z'";
    let error = "status: {state: Failed, message: 'create: AccessDenied for iam:CreateRole'}";
    let role = object("iam.example.com/Role", "media-writer", young, error);
    let finding = only(&(claim.clone() + &bucket + &role));
    assert_eq!(
        (finding.resource.name.as_str(), finding.affected.len()),
        ("media-writer", 2)
    );

    let foreign = role
        .replace("namespace: shop", "namespace: bank")
        .replace("11:59:50", "10:00:00");
    let findings = shown(&(claim + &bucket + &foreign));
    let own = findings.iter().find(|it| it.resource.namespace == "shop").unwrap();
    assert!(!format!("{own:?}").contains("AccessDenied"), "{own:#?}");
}

#[test]
fn named_object_needs_no_conditions() {
    let reason = "login to vault: permission denied";
    let yaml = topic(&not_ready("Pending", "Credential kafka-admin is not ready"))
        + &object("example.com/Credential", "kafka-admin", "", "spec: {}")
        + &warning("Credential", "kafka-admin", "Sync", ["11:58", "11:58"], reason);
    let finding = only(&yaml);
    assert_eq!(finding.evidence[0].text, reason);
    assert_eq!(finding.clues[0].object.name, "kafka-admin");
}

#[test]
fn reference_explains_only_a_summary() {
    let cluster = object(
        "example.com/KafkaCluster",
        "main",
        "",
        &not_ready("Failed", "license has expired"),
    );
    let with = |message| {
        topic(&format!(
            "spec: {{clusterRef: {{name: main}}}}, {}",
            not_ready("Failed", message)
        ))
    };
    assert_eq!(only(&(with("reconcile failed") + &cluster)).resource.name, "main");
    assert_eq!(shown(&(with("partitions must be positive") + &cluster)).len(), 2);
}

#[test]
fn lasting_warning_without_status_is_reported() {
    let with =
        |body, times| topic(body) + &warning("KafkaTopic", "orders", "SyncFailed", times, "secret tls not found");
    assert_eq!(only(&with("spec: {}", LASTING)).cause, Cause::ResourceFailed);
    assert_eq!(shown(&with("spec: {}", ["11:00", "11:10"])), []);
    assert_eq!(shown(&with("spec: {}", ["11:57", "11:58"])), []);
    assert_eq!(shown(&with("status: {ready: true}", LASTING)), []);
}

#[test]
fn owner_explains_crash_without_error() {
    let owner = owned_by("example.com/Database", "orders");
    let pods = checkout("{name: app}", &crashing("exitCode: 3"));
    let pods = pods.replacen("name: checkout,", &format!("name: checkout, {owner},"), 1)
        + &warning(
            "Pod",
            "checkout-7d4b-x2x7p",
            "BackOff",
            LASTING,
            "Back-off restarting failed container app in pod x",
        );
    let with = |message| {
        let conditions = [
            condition("Ready", "False", "NotReady", "Not ready"),
            condition("Resized", "False", "Failed", message),
        ];
        let status = format!("status: {{conditions: [{}]}}", conditions.join(", "));
        only(&(pods.clone() + &object("example.com/Database", "orders", "", &status)))
    };
    let finding = with("resizing: exceeded quota: storage");
    assert_eq!(
        clues(&finding),
        ["Resized is False (Failed): resizing: exceeded quota: storage"]
    );
    assert_eq!(finding.evidence[0].object.kind, "Database");
    assert_says(&finding, &["Raise the quota"]);
    assert_eq!(
        with("dial tcp 10.0.0.7:5432: connection refused").evidence[0]
            .object
            .kind,
        "Pod"
    );
}

#[test]
fn record_of_driver_explains_own_volume() {
    let pods = checkout("{name: app}", &waiting("ContainerCreating", ""))
        .replace(
            "nodeName: one,",
            "nodeName: one, volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],",
        )
        .replace("phase: Running", "phase: Pending");
    let message = format!("MountVolume.SetUp failed for volume \"{VOLUME}\" : volume is not ready to be mounted");
    let status = "status: {state: Failed, error: {message: pool has insufficient free space}}";
    let record = object("zfs.example.com/ZFSVolume", VOLUME, "", status).replace("shop", "storage");
    let with_holder = |holder: &str| {
        format!(
            "{pods}{record}{}---
{{kind: PersistentVolumeClaim, metadata: {{name: data, namespace: shop}}, spec: {{volumeName: {VOLUME}}}, status: {{phase: Bound}}}}
---
{{kind: PersistentVolume, metadata: {{name: {VOLUME}}}, spec: {{claimRef: {{namespace: {holder}, name: data}}}}}}",
            warning("Pod", "checkout-7d4b-x2x7p", "FailedMount", LASTING, &message)
        )
    };
    let finding = only(&with_holder("shop"));
    assert_eq!(finding.resource.name, "checkout");
    assert_eq!(
        finding.evidence[0].text,
        "state is Failed: pool has insufficient free space"
    );
    assert_says(&finding, &["free space in the storage system"]);
    assert_eq!(shown(&with_holder("bank")).len(), 2);

    let without_volume = |uid: &str| {
        let yaml = with_holder("shop");
        let (rest, _) = yaml.rsplit_once("---").unwrap();
        let claim = format!("{{name: data, uid: {uid}, namespace: shop}}");
        let findings = shown(&rest.replace("{name: data, namespace: shop}", &claim));
        let own = findings.iter().filter(|it| it.resource.namespace == "shop");
        own.flat_map(|it| &it.evidence)
            .any(|it| it.text.contains("insufficient free space"))
    };
    assert!(without_volume(VOLUME.trim_start_matches("pvc-")));
    assert!(!without_volume("other"));
}
