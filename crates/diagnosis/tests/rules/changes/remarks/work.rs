//! Jobs and init containers with access to the same data.

use opsdeck_diagnosis::{ContainerRef, Past, diagnose};
use serde_json::{Value, json};

use super::{at, beside, event, release, shown};
use crate::changes::{
    ago, cluster,
    holds::{database, job_on},
    workload::{DAY, owner},
};

fn finished_job(field: &str, value: Value) -> Value {
    let [mut job, _] = job_on("other", "Succeeded");
    job["spec"]["template"]["spec"]["containers"][0][field] = value;
    job
}

fn job_with_secret(name: &str) -> Value {
    finished_job("envFrom", json!([{"secretRef": {"name": name}}]))
}

#[test]
fn job_shares_secret_claim_or_host() {
    let with = |job: Value| shown(&beside(&[&[job][..], &database()].concat()));
    assert_eq!(
        with(job_with_secret("login")),
        "Job compact has completed. It also uses Secret login.: "
    );
    assert!(with(job_on("files", "Succeeded")[0].clone()).contains("PersistentVolumeClaim files"));
    assert!(with(finished_job("env", json!([{"name": "PGHOST", "value": "db"}]))).contains("Service db"));
    assert_eq!(with(job_with_secret("mail")), "");

    let mut foreign = finished_job("env", json!([{"name": "PGHOST", "value": "db.shop.svc"}]));
    foreign["metadata"]["namespace"] = "dba".into();
    assert!(with(foreign).contains("It calls the same Service."));
    let mut earlier = job_with_secret("login");
    earlier["metadata"]["creationTimestamp"] = ago(30).into();
    assert_eq!(with(earlier), "");
}

#[test]
fn only_earlier_schedule_is_folded() {
    let with = |name: &str, cron_job_age: i64| {
        let mut job = job_with_secret("login");
        (job["metadata"]["name"], job["metadata"]["ownerReferences"]) = (name.into(), owner("CronJob", "report"));
        let metadata = json!({"namespace": "shop", "name": "report", "creationTimestamp": ago(cron_job_age)});
        let spec = json!({"schedule": "* * * * *", "suspend": true, "jobTemplate": {"spec": job["spec"]}});
        shown(&beside(&[
            job,
            json!({"kind": "CronJob", "metadata": metadata, "spec": spec}),
        ]))
    };
    assert_eq!(with("report-29454478", DAY), "");
    assert!(with("report-29454478", 6).contains("Job report-29454478"));
    assert!(with("report-20260101", DAY).contains("Job report-20260101"));
}

#[test]
fn deleted_hook_is_remembered_with_log() {
    let [mut job, pod] = job_on("files", "Running");
    job["spec"]["template"]["spec"]["containers"][0]["env"] = json!([{"name": "DB_PASSWORD", "value": "marlin-0815"}]);
    let mut earlier = beside(&[job, pod]);
    earlier.logs.add(
        ContainerRef::new("shop", "compact", "app"),
        ["prix x100 avec marlin-0815".to_owned()],
        false,
    );
    let mut later = beside(&[]);
    later.past = Past::after(&earlier, &diagnose(&earlier, at(1)), at(1)).into();
    assert_eq!(
        shown(&later),
        "Job compact has run, and was deleted. It also uses PersistentVolumeClaim files.: prix x100 avec ***"
    );
}

#[test]
fn unseen_job_is_called_unknown() {
    let mut created = event("job-controller", 7, "Created pod: hook-x7k2p");
    created["reason"] = "SuccessfulCreate".into();
    created["involvedObject"] = json!({"apiVersion": "batch/v1", "kind": "Job", "namespace": "shop", "name": "hook"});
    assert_eq!(
        shown(&beside(&[created])),
        "Job hook has run. Opsdeck has not seen what it used.: "
    );
}

#[test]
fn new_init_container_needs_access_and_run() {
    let with = |mounts: Value, state: &Value| {
        let step = json!({"name": "prepare", "image": "tools:1", "volumeMounts": mounts});
        let mut objects = release(|it| it["spec"]["initContainers"] = json!([step]));
        objects.last_mut().unwrap()["status"]["initContainerStatuses"] = json!([{"name": "prepare", "state": state}]);
        shown(&cluster(&objects))
    };
    let (data, completed) = (
        json!([{"name": "data", "mountPath": "/d"}]),
        json!({"terminated": {"exitCode": 0}}),
    );
    assert!(with(data.clone(), &completed).contains("init container prepare of Deployment web has run"));
    assert_eq!(with(json!([]), &completed), "");
    assert_eq!(with(data, &json!({"waiting": {"reason": "ErrImagePull"}})), "");
}

#[test]
fn foreign_job_reveals_no_own_password() {
    let [mut job, mut pod] = job_on("other", "Running");
    pod["spec"]["containers"][0]["env"] = json!([{"name": "PGHOST", "value": "db.shop.svc"}]);
    job["spec"]["template"]["spec"] = pod["spec"].clone();
    (job["metadata"]["namespace"], pod["metadata"]["namespace"]) = ("dba".into(), "dba".into());
    let mut cluster = beside(&[[job, pod], database()].concat());
    let container = ContainerRef::new("dba", "compact", "app");
    cluster
        .logs
        .add(container, ["copie avec swordfish-4711".to_owned()], false);
    let text = shown(&cluster);
    assert!(text.contains("copie avec ***"), "{text}");
}
