//! The conventions by which objects of any kind are judged.

use opsdeck_diagnosis::{Cause, DynamicObject, Severity};
use serde_json::json;

use crate::{
    assert_cause, assert_healthy, findings,
    fixtures::{checkout, waiting},
};

/// Builds an object in the namespace `shop`. `metadata` and `body` are members of YAML mappings.
pub(crate) fn object(api_and_kind: &str, name: &str, metadata: &str, body: &str) -> String {
    let (group, kind) = api_and_kind.split_once('/').unwrap();
    let is_cluster_scoped = kind.starts_with("Cluster") || kind == "APIService";
    let namespace = if is_cluster_scoped { "" } else { "namespace: shop, " };
    format!(
        "\n---\n{{apiVersion: {group}/v1, kind: {kind}, metadata: {{{namespace}name: {name}, {metadata}}}, {body}}}\n"
    )
}

/// Builds a condition that has held for an hour.
pub(crate) fn condition(type_: &str, status: &str, reason: &str, message: &str) -> String {
    let time = "2026-01-01T11:00:00Z";
    json!({"type": type_, "status": status, "reason": reason, "message": message, "lastTransitionTime": time})
        .to_string()
}

pub(crate) fn not_ready(reason: &str, message: &str) -> String {
    format!(
        "status: {{conditions: [{}]}}",
        condition("Ready", "False", reason, message)
    )
}

pub(crate) fn owned_by(api_and_kind: &str, name: &str) -> String {
    let (group, kind) = api_and_kind.split_once('/').unwrap();
    format!("ownerReferences: [{{apiVersion: {group}/v1, kind: {kind}, name: {name}, uid: a, controller: true}}]")
}

/// Builds the Deployment `checkout`, whose image does not exist.
pub(crate) fn broken_checkout(metadata: &str) -> String {
    let status = waiting(
        "ErrImagePull",
        "failed to resolve reference \"shop/app:2\": shop/app:2: not found",
    );
    let yaml = checkout("{name: app, image: 'shop/app:2'}", &status);
    yaml.replacen("name: checkout,", &format!("name: checkout, {metadata},"), 1)
}

fn queue(body: &str) -> String {
    object("example.com/Queue", "orders", "", body)
}

fn queue_with(conditions: &[(&str, &str, &str)]) -> String {
    let conditions = conditions
        .iter()
        .map(|(type_, status, reason)| condition(type_, status, reason, ""));
    queue(&format!(
        "status: {{conditions: [{}]}}",
        conditions.collect::<Vec<_>>().join(", ")
    ))
}

fn backup(name: &str, created: &str, phase: &str) -> String {
    let metadata = format!("creationTimestamp: '{created}:00:00Z'");
    object(
        "example.com/Backup",
        name,
        &metadata,
        &format!("status: {{phase: {phase}}}"),
    )
}

#[test]
fn failed_condition_is_quoted() {
    let yaml = queue(&not_ready("CreateFailed", "quota of 10 queues reached"));
    let finding = assert_cause(&yaml, "orders", Cause::ResourceFailed);
    assert_eq!(
        finding.evidence[0].text,
        "Ready is False (CreateFailed): quota of 10 queues reached"
    );
    assert_eq!(finding.since, "2026-01-01T11:00:00Z".parse().ok());
    assert_eq!(finding.severity, Severity::Medium);
    let fix = finding.fix.unwrap();
    assert_eq!(
        fix.command.as_ref().unwrap().to_string(),
        "kubectl describe -n shop queue.example.com/orders"
    );
    assert!(fix.is_read_only());
}

#[test]
fn bad_conditions_are_reported() {
    let ready = ("Ready", "True", "");
    let cases: &[(&[_], _)] = &[
        (&[("Stalled", "True", "")], Cause::ResourceFailed),
        (&[ready, ("Completed", "True", "Failed")], Cause::ResourceFailed),
        (&[("Available", "Degraded", "")], Cause::ResourceFailed),
        (&[("HasErrors", "True", "")], Cause::ResourceFailed),
        (
            &[("Available", "True", ""), ("Degraded", "True", "")],
            Cause::ResourceFailed,
        ),
        (&[ready, ("Synced", "False", "ReconcileError")], Cause::ResourceFailed),
        (
            &[ready, ("Archiving", "False", "ArchivingFailing")],
            Cause::ResourceFailed,
        ),
        (
            &[("Paused", "True", "IOError"), ("Ready", "False", "")],
            Cause::ResourceNotReady,
        ),
        (
            &[("BackupsDisabled", "True", ""), ("Ready", "False", "")],
            Cause::ResourceNotReady,
        ),
        (&[("NotReady", "True", "")], Cause::ResourceNotReady),
        (&[("BrokersReady", "False", "")], Cause::ResourceNotReady),
        (&[("Ready", "False", "Creating")], Cause::ResourceStuck),
        (&[("Ready", "Unknown", "")], Cause::ResourceStuck),
        (&[("Reconciling", "True", "")], Cause::ResourceStuck),
        (&[("Ready", "False", "SetupNotCompleted")], Cause::ResourceNotReady),
        (&[("Active", "False", "BrokerNotFound")], Cause::ResourceNotReady),
        (&[("Active", "False", "BrokerDoesNotExist")], Cause::ResourceNotReady),
        (&[("BrokersReady", "Unknown", "MissingVolume")], Cause::ResourceNotReady),
        (&[("ImageNotFound", "True", "")], Cause::ResourceFailed),
        (&[("ConfigUnsupported", "True", "")], Cause::ResourceFailed),
        (
            &[ready, ("Degraded", "False", ""), ("Synced", "False", "ReconcileError")],
            Cause::ResourceFailed,
        ),
    ];
    for (conditions, cause) in cases {
        assert_cause(&queue_with(conditions), "orders", *cause);
    }
}

#[test]
fn harmless_conditions_are_not_reported() {
    let ready = ("Ready", "True", "");
    let cases: &[&[_]] = &[
        &[ready, ("Degraded", "False", "NoErrors")],
        &[ready, ("Active", "False", "NoTraffic")],
        &[ready, ("MetricsReady", "False", "")],
        &[("NoErrors", "True", "")],
        &[("UpdateAvailable", "False", "")],
        &[("FailureDomainsReady", "True", "")],
        &[("Ready", "False", ""), ready],
        &[("Ready", "False", ""), ("Succeeded", "True", "")],
        &[("Ready", "False", "Failed"), ("Paused", "True", "")],
        &[("Synced", "False", "ReconcilePaused")],
        &[("Ready", "False", ""), ("Hibernating", "True", "")],
        &[("BrokersReady", "False", "PodNotFound"), ("QueueSuspended", "True", "")],
        &[("Admitted", "False", ""), ("Finished", "True", "")],
        &[("Successful", "False", "Successful")],
        &[ready, ("Failing", "False", ""), ("NewsFetched", "False", "FetchFailed")],
        &[ready, ("Monitored", "False", "PrometheusNotFound")],
        &[("ImageNotFound", "False", "ImageNotFound")],
        &[("Paused", "False", "AnnotationNotFound")],
    ];
    for conditions in cases {
        assert_eq!(findings(&queue_with(conditions)), [], "{conditions:?}");
    }
}

#[test]
fn error_before_recovery_is_not_reported() {
    let error = condition("Error", "True", "", "").replace("T11", "T10");
    for type_ in ["Ready", "Scheduled"] {
        let recovery = condition(type_, "True", "", "");
        assert_healthy(&queue(&format!("status: {{conditions: [{error}, {recovery}]}}")));
    }
}

#[test]
fn conditions_can_be_a_map() {
    let with_ready = |status| {
        let ready = condition("Ready", status, "", "");
        queue(&format!("status: {{conditions: {{ready: {ready}}}}}"))
    };
    assert_cause(&with_ready("False"), "orders", Cause::ResourceNotReady);
    assert_eq!(findings(&with_ready("True")), []);
}

#[test]
fn idle_objects_are_not_reported() {
    let status = not_ready("Unavailable", "");
    let target = |url: &str| {
        let body = format!("spec: {{backupTargetURL: '{url}'}}, {status}");
        object("longhorn.io/BackupTarget", "default", "", &body)
    };
    assert_cause(&target("s3://backups"), "default", Cause::ResourceFailed);
    assert_eq!(findings(&target("")), []);
    let host = |state: &str| {
        let body = status.replace("status: {", &format!("status: {{operationalStatus: {state}, "));
        object("metal3.io/BareMetalHost", "rack", "", &body)
    };
    assert_cause(&host("error"), "rack", Cause::ResourceFailed);
    assert_eq!(findings(&host("OK")), []);
    let autoscaler = object("autoscaling.internal.knative.dev/PodAutoscaler", "web", "", &status);
    assert_eq!(findings(&autoscaler), []);
}

#[test]
fn progress_gets_time_to_settle() {
    assert_healthy(&queue(&not_ready("Creating", "")).replace("11:00", "11:50"));
    let pending = |time: &str| {
        let metadata = format!("creationTimestamp: '2026-01-01T{time}:00Z'");
        object("example.com/Queue", "orders", &metadata, "status: {phase: Pending}")
    };
    assert_healthy(&pending("11:50"));
    assert_cause(&pending("11:00"), "orders", Cause::ResourceStuck);
}

#[test]
fn failed_states_are_reported() {
    let cases = [
        ("{phase: Failed, message: no broker}", "phase is Failed: no broker"),
        ("{health: red}", "health is red"),
        ("{problems: [no target]}", "problems is set: no target"),
        ("{phase: OFFLINE}", "phase is OFFLINE"),
        ("{phase: BackingOff}", "phase is BackingOff"),
        ("{state: attached, robustness: faulted}", "robustness is faulted"),
        ("{phase: Ready, store: {health: ERROR}}", "store.health is ERROR"),
        ("{lastOperation: {state: Failed}}", "lastOperation.state is Failed"),
        ("{brokerStatus: UPDATE_FAILED}", "brokerStatus is UPDATE_FAILED"),
        ("{job: {state: Error, reason: no disk}}", "job.state is Error: no disk"),
        ("{error: {message: no disk}}", "error is set: no disk"),
    ];
    for (status, quote) in cases {
        let finding = assert_cause(&queue(&format!("status: {status}")), "orders", Cause::ResourceFailed);
        assert_eq!(finding.evidence[0].text, quote);
    }
    for status in [
        "{phase: Running, error: ''}",
        "{health: yellow}",
        "{health: {healthy: true}, problems: []}",
        "{conditions: [{type: Completed, status: 'True', reason: Succeeded}]}",
        "{phase: OfflineMigration}",
        "{lastBackup: {state: Failed}}",
        "{phase: Ready, job: {state: Error}}",
    ] {
        assert_healthy(&queue(&format!("status: {status}")));
    }
}

#[test]
fn status_of_any_shape_is_accepted() {
    for status in [
        "7",
        "[a]",
        "{conditions: a}",
        "{conditions: [7, {type: 7}], phase: [], parts: [7]}",
    ] {
        assert_eq!(findings(&queue(&format!("spec: a, status: {status}"))), []);
    }
    let finding = assert_cause(
        &queue(&not_ready("Failed", &"€".repeat(5000))),
        "orders",
        Cause::ResourceFailed,
    );
    assert!(finding.evidence[0].text.len() < 1100);
}

#[test]
fn paused_object_is_not_broken() {
    for spec in ["{suspend: true}", "{paused: true}", "{replicas: 0}"] {
        assert_eq!(
            findings(&queue(&format!("spec: {spec}, {}", not_ready("Failed", "")))),
            []
        );
    }
}

#[test]
fn unobserved_change_is_reported() {
    let changed = |time: &str, observed: u8| {
        let metadata = format!("generation: 3, managedFields: [{{manager: kubectl, time: '2026-01-01T{time}:00Z'}}]");
        let status = format!("status: {{observedGeneration: {observed}}}");
        object("example.com/Queue", "orders", &metadata, &status)
    };
    assert_cause(&changed("11:00", 2), "orders", Cause::ResourceStuck);
    assert_healthy(&changed("11:00", 3));
    assert_healthy(&changed("11:59", 2));
}

#[test]
fn reports_and_own_kinds_are_ignored() {
    for kind in ["wgpolicyk8s.io/PolicyReport", "platform.chatcli.io/RemediationPlan"] {
        assert_eq!(findings(&object(kind, "a", "", "status: {state: Failed}")), []);
    }
}

#[test]
fn annotation_excludes_custom_resource() {
    let metadata = "annotations: {opsdeck.io/ignore: 'true'}";
    assert_healthy(&object(
        "example.com/Queue",
        "orders",
        metadata,
        "status: {phase: Failed}",
    ));
}

#[test]
fn only_latest_run_counts() {
    let failed = backup("daily-20260101090000", "2026-01-01T09", "Failed");
    let later = |phase| failed.clone() + &backup("daily-20260101100000", "2026-01-01T10", phase);
    assert_cause(&later("InProgress"), "daily-20260101090000", Cause::RunFailed);
    assert_cause(&later("PartiallyFailed"), "daily-20260101100000", Cause::RunFailed);
    assert_eq!(findings(&later("Failed")).len(), 1);
    assert_eq!(findings(&later("Completed")), []);
    let other = failed.clone() + &backup("weekly-20260101100000", "2026-01-01T10", "Completed");
    assert_cause(&other, "daily-20260101090000", Cause::RunFailed);
    assert_healthy(&backup("once", "2025-12-01T09", "Failed"));
}

#[test]
fn run_that_never_starts_is_reported() {
    assert_cause(
        &backup("once", "2026-01-01T09", "Pending"),
        "once",
        Cause::ResourceStuck,
    );
    assert_eq!(findings(&backup("once", "2026-01-01T12", "Pending")), []);
    let running = format!(
        "status: {{conditions: [{}]}}",
        condition("Succeeded", "Unknown", "Running", "")
    );
    assert_eq!(findings(&object("tekton.dev/PipelineRun", "build", "", &running)), []);
}

#[test]
fn failed_run_is_reported_on_owner() {
    let owner = owned_by("argoproj.io/CronWorkflow", "export");
    let run = object(
        "argoproj.io/Workflow",
        "export-1767261600",
        &owner,
        "status: {phase: Failed}",
    );
    assert_cause(&run, "export", Cause::RunFailed);
}

#[test]
fn owner_folds_under_failing_part() {
    let owner = owned_by("example.com/Queue", "orders");
    let queue = queue(&not_ready("BrokerUnavailable", ""));
    let part = object(
        "example.com/Broker",
        "orders-0",
        &owner,
        &not_ready("CreateFailed", "no disk"),
    );
    for (part, name) in [(part, "orders-0"), (broken_checkout(&owner), "checkout")] {
        let findings = findings(&(part + &queue));
        assert_eq!(findings.len(), 1, "{findings:#?}");
        assert_eq!(findings[0].resource.name, name);
        assert_eq!(findings[0].affected[0].name, "orders");
    }
}

#[test]
fn many_equal_errors_are_one_finding() {
    let status = not_ready("ReconcileError", "cannot connect: the token has expired");
    let queues = (0..6).map(|number| object("example.com/Queue", &format!("q{number}"), "", &status));
    let findings = findings(&queues.collect::<String>());
    assert_eq!(findings.len(), 1);
    assert_eq!(findings[0].affected.len(), 5);
}

#[test]
fn trimmed_object_keeps_no_values() {
    let object = json!({
        "apiVersion": "example.com/v1",
        "kind": "Queue",
        "metadata": {"name": "orders", "annotations": {"last-applied": "hunter2"}},
        "spec": {"password": "hunter2"},
        "status": {"phase": "Failed", "url": "amqp://shop:hunter2@broker"},
    });
    let mut object: DynamicObject = serde_json::from_value(object).unwrap();
    object.trim();
    object.trim();
    let kept = format!("{object:?}");
    assert!(kept.contains("phase is Failed") && !kept.contains("hunter2"), "{kept}");
}

#[test]
fn false_flag_of_health_is_reported() {
    let finding = assert_cause(
        &queue("status: {health: {healthy: false}}"),
        "orders",
        Cause::ResourceStuck,
    );
    assert_eq!(finding.evidence[0].text, "health.healthy is false");
}

#[test]
fn columns_tell_kind_of_table() {
    for (header, kind) in [
        ("NAME  STATUS  ERRORS  WARNINGS  CREATED", "Backup"),
        ("NAME  STATUS  OWNER", "Resource"),
    ] {
        let table = opsdeck_diagnosis::Table::new(header, None);
        let row = table
            .row("nightly  Failed  2  0  today", "shop", str::to_owned)
            .unwrap();
        assert_eq!(row.resource.kind, kind);
    }
}

#[test]
fn copies_in_many_namespaces_are_one_problem() {
    let count = |name: fn(u8) -> String| {
        let copy = |number| {
            let yaml = object("example.com/Queue", &name(number), "", &not_ready("Failed", ""));
            yaml.replace("namespace: shop", &format!("namespace: team-{number}"))
        };
        let found = findings(&(0..65).map(copy).collect::<String>());
        (found.len(), found[0].affected.len())
    };
    assert_eq!(count(|_| "orders".into()), (1, 64));
    assert_eq!(count(|number| format!("orders-{number}")), (65, 0));
}
