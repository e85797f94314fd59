use crate::{
    NOW, assert_cause, assert_healthy, assert_says, cluster, diagnose, findings,
    fixtures::{crashing, event, waiting},
};
use opsdeck_diagnosis::{Cause, Severity, containers_to_explain};

const BACKOFF: &str = "reason: BackoffLimitExceeded, message: Job has reached the specified backoff limit";
const COMPLETE: &str = "{type: Complete, status: 'True'}";

fn failed(reason: &str, time: &str) -> String {
    format!("{{type: Failed, status: 'True', {reason}, lastTransitionTime: '{time}'}}")
}

/// Builds a Job of the CronJob shop/report, created at a time of day, with a condition.
fn job(created: &str, condition: &str) -> String {
    format!(
        "
---
kind: Job
metadata:
  name: report-{}
  namespace: shop
  creationTimestamp: '2026-01-01T{created}Z'
  ownerReferences: [{{apiVersion: batch/v1, kind: CronJob, name: report, uid: a, controller: true}}]
spec: {{template: {{spec: {{containers: [{{name: report}}]}}}}}}
status: {{conditions: [{condition}]}}
",
        &created[..2]
    )
}

/// Builds the CronJob shop/report that has last started a Job at a time of day.
fn cron_job(spec: &str, last: &str, status: &str) -> String {
    format!(
        "
kind: CronJob
metadata: {{name: report, namespace: shop, creationTimestamp: '2025-06-01T08:00:00Z'}}
spec: {{{spec}, jobTemplate: {{spec: {{template: {{spec: {{containers: [{{name: report}}]}}}}}}}}}}
status: {{lastScheduleTime: '2026-01-01T{last}Z', {status}}}
"
    )
}

const HOURLY: &str = "schedule: '0 * * * *'";

#[test]
fn failed_job_is_reported() {
    let yaml = cron_job(HOURLY, "11:00:00", "") + &job("11:00:00", &failed(BACKOFF, "2026-01-01T11:10:00Z"));
    let finding = assert_cause(&yaml, "report", Cause::JobFailed);
    assert_eq!(finding.severity, Severity::Medium);
    assert_eq!(finding.evidence[0].text, "Job has reached the specified backoff limit");
}

#[test]
fn interrupted_run_awaits_the_next() {
    let until = |schedule: &str, success: &str, policy: &str| {
        let status = format!("lastSuccessfulTime: '2026-01-01T{success}Z'");
        let run = job("11:55:00", &failed(BACKOFF, "2026-01-01T11:57:00Z"));
        let run = run.replace("{containers:", &format!("{{restartPolicy: {policy}, containers:"));
        let mut cluster = cluster(&(cron_job(schedule, "11:55:00", &status) + &run));
        cluster.add("Pod", Vec::new()).unwrap();
        let findings = diagnose(&cluster, NOW.parse().unwrap()).findings;
        assert_eq!(findings[0].cause, Cause::JobFailed);
        findings[0].expected.map(|it| it.until.unwrap().to_string())
    };
    let frequent = "schedule: '*/5 * * * *'";
    assert_eq!(until(frequent, "11:51:00", "Never").unwrap(), "2026-01-01T12:06:00Z");
    assert_eq!(until(frequent, "11:41:00", "Never"), None);
    assert_eq!(until(frequent, "11:51:00", "OnFailure"), None);
    assert_eq!(until("schedule: '55 * * * *'", "11:51:00", "Never"), None);
}

#[test]
fn failed_pod_explains_failed_job() {
    let pod = |end: &str| {
        format!(
            "
---
kind: Pod
metadata:
  name: report-11-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:05:00Z'
  ownerReferences: [{{apiVersion: batch/v1, kind: Job, name: report-11, uid: a, controller: true}}]
spec: {{nodeName: one, containers: [{{name: report}}]}}
status:
  phase: Failed
  containerStatuses: [{{name: report, ready: false, state: {{terminated: {{{end}}}}}}}]
"
        )
    };
    let yaml = cron_job(HOURLY, "11:00:00", "") + &job("11:00:00", &failed(BACKOFF, "2026-01-01T11:10:00Z"));
    let logs = containers_to_explain(&cluster(&(yaml.clone() + &pod("exitCode: 1"))), NOW.parse().unwrap());
    assert_eq!(logs[0].pod, "report-11-x2x7p");
    for (end, cause, detail) in [
        (
            "exitCode: 3, reason: Error",
            Cause::JobFailed,
            "terminated with exit code 3",
        ),
        (
            "exitCode: 137, reason: OOMKilled",
            Cause::OutOfMemory,
            "ran out of memory",
        ),
        (
            "exitCode: 1, message: 'FATAL:  password authentication failed for user \"shop\"'",
            Cause::DatabaseAuthenticationFailed,
            "terminated with exit code 1",
        ),
    ] {
        let finding = assert_cause(&(yaml.clone() + &pod(end)), "report", cause);
        assert!(finding.detail.contains(detail), "{}", finding.detail);
    }
}

#[test]
fn old_failures_are_healthy() {
    let cron_job = cron_job(HOURLY, "11:00:00", "");
    let failure = job("09:00:00", &failed(BACKOFF, "2026-01-01T09:10:00Z"));
    // A later Job has succeeded. Its position in the list does not matter.
    let success = job("10:00:00", COMPLETE);
    assert_healthy(&[&cron_job, &failure, &success].map(String::as_str).concat());
    assert_healthy(&[&cron_job, &success, &failure].map(String::as_str).concat());
    let yesterday = job("09:00:00", &failed(BACKOFF, "2025-12-31T09:10:00Z"));
    assert_healthy(&(cron_job + &yesterday));
}

#[test]
fn missed_schedule_is_reported() {
    for schedule in [
        HOURLY,
        "schedule: '@hourly'",
        "schedule: 'CRON_TZ=Asia/Tokyo 0 * ? jan,dec *'",
        "schedule: '30 5 * * *', timeZone: Asia/Kolkata",
    ] {
        let yaml = cron_job(schedule, "08:00:00", "").replace("2026-01-01T08", "2025-12-30T08");
        assert_cause(&yaml, "report", Cause::CronJobMissed);
    }
    let finding = assert_cause(&cron_job(HOURLY, "08:00:00", ""), "report", Cause::CronJobMissed);
    let detail = "No Job was started at 2026-01-01 09:00 UTC and at 2026-01-01 10:00 UTC.";
    assert_eq!(finding.detail, detail);
}

#[test]
fn cron_job_on_schedule_is_healthy() {
    for (spec, last, status) in [
        (HOURLY, "11:00:00", ""),
        // 10:30 in Tokyo is 1:30 UTC.
        ("schedule: '0,30 10 * * *', timeZone: Asia/Tokyo", "01:30:00", ""),
        ("schedule: '0 * * * *', suspend: true", "03:00:00", ""),
        (
            "schedule: '0 * * * *', concurrencyPolicy: Forbid",
            "03:00:00",
            "active: [{name: report-03}]",
        ),
    ] {
        assert_healthy(&cron_job(spec, last, status));
    }
}

/// Builds a pod of the Job report-11 with the fields of its specification and of its status.
fn pod_of_job(spec: &str, status: &str) -> String {
    format!(
        "
---
kind: Pod
metadata:
  name: report-11-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  ownerReferences: [{{apiVersion: batch/v1, kind: Job, name: report-11, uid: a, controller: true}}]
spec: {{nodeName: one, {spec}}}
status: {{{status}}}
"
    )
}

fn retrying(restarts: u32) -> String {
    let status = crashing("exitCode: 1").replace("restartCount: 12", &format!("restartCount: {restarts}"));
    let pod = pod_of_job(
        "containers: [{name: app}]",
        &format!("phase: Running, containerStatuses: [{status}]"),
    );
    job("11:00:00", "") + &pod
}

#[test]
fn job_with_tries_is_healthy() {
    let cron_job = cron_job(HOURLY, "11:00:00", "");
    assert_healthy(&(cron_job.clone() + &retrying(3)));
    assert_cause(&(cron_job.clone() + &retrying(20)), "report", Cause::ApplicationCrash);
    let with_failures = |count: u32| job("11:00:00", "").replace("conditions: []", &format!("failed: {count}"));
    assert_healthy(&(cron_job.clone() + &with_failures(3)));
    assert_cause(&(cron_job + &with_failures(20)), "report", Cause::JobFailed);
}

#[test]
fn failing_cron_job_is_one_finding() {
    let failure = job("10:00:00", &failed(BACKOFF, "2026-01-01T10:10:00Z"));
    let no_image = waiting("ErrImagePull", "report:2: not found");
    let no_image = pod_of_job(
        "containers: [{name: app}]",
        &format!("phase: Pending, containerStatuses: [{no_image}]"),
    );
    for next_run in [retrying(3), retrying(20), job("11:00:00", "") + &no_image] {
        for last_start in ["11:00:00", "08:00:00"] {
            let findings = findings(&(cron_job(HOURLY, last_start, "") + &failure + &next_run));
            assert_eq!(findings.len(), 1, "{findings:#?}");
        }
    }
}

#[test]
fn stopped_sidecar_is_not_blamed() {
    let pod = pod_of_job(
        "initContainers: [{name: tunnel, restartPolicy: Always}], containers: [{name: report}]",
        "phase: Failed, initContainerStatuses: [{name: tunnel, state: {terminated: {exitCode: 143}}}], \
         containerStatuses: [{name: report, state: {terminated: {exitCode: 137, reason: OOMKilled}}}]",
    );
    let yaml = job("11:00:00", &failed(BACKOFF, "2026-01-01T11:10:00Z")) + &pod;
    assert_says(
        &assert_cause(&yaml, "report", Cause::OutOfMemory),
        &["container report"],
    );
}

#[test]
fn sidecar_that_blocks_job_is_reported() {
    let yaml = |other: &str, finished: &str| {
        let status = format!(
            "phase: Running, containerStatuses: [{{name: {other}, ready: true, state: {{running: {{}}}}}}, \
             {{name: report, state: {{terminated: {{exitCode: 0, finishedAt: '2026-01-01T{finished}Z'}}}}}}]"
        );
        let pod = pod_of_job(&format!("containers: [{{name: report}}, {{name: {other}}}]"), &status);
        cron_job(HOURLY, "11:00:00", "") + &job("11:00:00", "") + &pod
    };
    let finding = assert_cause(&yaml("mesh", "11:05:00"), "report", Cause::JobBlockedBySidecar);
    assert_says(&finding, &["sidecar mesh", "kubectl delete -n shop job/report-11"]);
    assert_healthy(&yaml("mesh", "11:59:00"));
    // A second container of the template has work of its own.
    assert_healthy(&yaml("upload", "11:05:00").replace("[{name: report}]", "[{name: report}, {name: upload}]"));
}

#[test]
fn failure_of_deleted_job_is_reported() {
    let yaml = |result: &str| {
        let message = format!("Saw completed job: report-11, condition: {result}");
        let event = event("SawCompletedJob", "11:10:00", &message).replace("\"Pod\"", "\"CronJob\"");
        cron_job(HOURLY, "11:00:00", "") + &event.replace("checkout-7d4b-x2x7p", "report")
    };
    assert_cause(&yaml("Failed"), "report", Cause::JobFailed);
    assert_healthy(&yaml("Complete"));
}

#[test]
fn active_job_blocks_schedule_one_day() {
    let spec = "schedule: '0 * * * *', concurrencyPolicy: Forbid";
    let yaml = cron_job(spec, "03:00:00", "active: [{name: report-03}]").replace("2026-01-01T03", "2025-12-30T03");
    assert_says(&assert_cause(&yaml, "report", Cause::CronJobMissed), &["Forbid"]);
}

#[test]
fn failed_pod_without_owner_is_reported() {
    let pod = |created: &str| {
        format!(
            "
kind: Pod
metadata: {{name: migrate, namespace: shop, creationTimestamp: '2026-01-01T{created}Z'}}
status: {{phase: Failed, containerStatuses: [{{name: app, state: {{terminated: {{exitCode: 2}}}}}}]}}
"
        )
    };
    assert_says(
        &assert_cause(&pod("11:50:00"), "migrate", Cause::PodFailed),
        &["terminated with exit code 2"],
    );
    assert_healthy(&pod("08:00:00"));
}

#[test]
fn failed_pods_stand_for_unread_job() {
    let pod = |job: &str, time: &str, exit_code: i32| {
        let phase = if exit_code == 0 { "Succeeded" } else { "Failed" };
        format!(
            "
---
kind: Pod
metadata:
  name: '{job}-{time}'
  namespace: shop
  creationTimestamp: '2026-01-01T{time}Z'
  ownerReferences: [{{apiVersion: batch/v1, kind: Job, name: {job}, uid: a, controller: true}}]
status:
  phase: {phase}
  containerStatuses:
  - {{name: app, ready: false, restartCount: 0, state: {{terminated: {{exitCode: {exit_code}}}}}}}"
        )
    };
    let failed = pod("report-10", "10:00:00", 1);
    assert_cause(&failed, "report-10", Cause::JobFailed);
    assert_healthy(&(failed.clone() + &pod("report-10", "10:01:00", 0)));
    assert_healthy(&(failed + &pod("report-11", "11:00:00", 0)));
    assert_healthy(&pod("report-11", "11:58:00", 1));
}

#[test]
fn invalid_schedule_is_reported() {
    let warning = "
---
kind: Event
metadata: {name: a, namespace: shop}
involvedObject: {kind: CronJob, namespace: shop, name: report}
type: Warning
reason: UnparseableSchedule
message: 'unparseable schedule: end of range (25) above maximum (23)'
lastTimestamp: '2026-01-01T11:30:00Z'
";
    let invalid = cron_job("schedule: '0 25 * * *'", "11:00:00", "") + warning;
    let finding = assert_cause(&invalid, "report", Cause::CronJobMissed);
    assert_says(&finding, &["schedule \"0 25 * * *\"", "kubectl edit"]);
    let unknown_zone = "{kind: CronJob, metadata: {name: report, creationTimestamp: '2026-01-01T11:00:00Z'},
      spec: {schedule: '0 3 * * *', timeZone: Europe/Munich, jobTemplate: {}}}";
    assert_says(
        &assert_cause(unknown_zone, "report", Cause::CronJobMissed),
        &["timeZone \"Europe/Munich\""],
    );

    // The schedule was corrected, has a form that only the controller knows, or never comes.
    assert_healthy(&(cron_job(HOURLY, "11:00:00", "") + warning));
    assert_healthy(&cron_job("schedule: '@every 2h'", "11:00:00", ""));
    assert_healthy(&cron_job("schedule: '0 0 31 2 *'", "11:00:00", ""));
}
