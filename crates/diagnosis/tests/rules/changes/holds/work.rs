//! Other work on the same data speaks against new pods.

use opsdeck_diagnosis::{Cluster, ResourceRef, logs_to_sample};
use serde_json::{Value, json};

use super::{assert_held, assert_proposes, database, job_on, released_beside, stopped, stopped_cluster};
use crate::changes::{ago, first_finding, workload::owner};

#[test]
fn job_on_same_claim() {
    let finding = stopped(json!({}), &job_on("files", "Running"));
    assert_held(&finding, "Job shop/compact is at work on the same data");
    assert_proposes(&stopped(json!({}), &job_on("files", "Succeeded")), "ended");
    assert_proposes(&stopped(json!({}), &job_on("other", "Running")), "other claim");
}

#[test]
fn foreign_job_on_database() {
    let calling = |host: &str| {
        let [mut job, mut pod] = job_on("other", "Running");
        pod["spec"]["containers"][0]["env"] = json!([{"name": "PGHOST", "value": host}]);
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        (job["metadata"]["namespace"], pod["metadata"]["namespace"]) = ("dba".into(), "dba".into());
        stopped(json!({}), &[[job, pod], database()].concat())
    };
    let finding = calling("db.shop.svc.cluster.local");
    assert_held(&finding, "of another namespace calls its database");
    assert!(!finding.fix.unwrap().text.contains("compact"));
    assert_proposes(&calling("db.example.com"), "another database");
}

#[test]
fn running_cron_job() {
    let running_since = |minutes: i64| {
        let [mut job, mut pod] = job_on("other", "Running");
        pod["spec"]["containers"][0]["env"] = json!([{"name": "PGHOST", "value": "db"}]);
        pod["metadata"]["creationTimestamp"] = ago(minutes).into();
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        job["metadata"]["ownerReferences"] = owner("CronJob", "merge");
        job["metadata"]["ownerReferences"][0]["apiVersion"] = "batch/v1".into();
        let spec = json!({"schedule": "0 0 1 1 *", "suspend": true, "jobTemplate": {"spec": job["spec"]}});
        let cron_job = json!({"kind": "CronJob", "metadata": {"namespace": "shop", "name": "merge"}, "spec": spec});
        stopped(json!({}), &[&[cron_job, job, pod][..], &database()].concat())
    };
    assert_held(&running_since(2), "CronJob shop/merge is at work on the same data");
    assert_proposes(&running_since(90), "it has run beside the workload");
}

#[test]
fn job_beside_release() {
    let finding = released_beside(job_on("files", "Running"), &[]);
    assert_held(&finding, "Job shop/compact is at work on the same data");
    assert_proposes(&released_beside(job_on("other", "Running"), &[]), "other claim");
}

#[test]
fn start_waits_for_work_after_stop() {
    let just_stopped = |others: &[Value]| {
        let mut cluster = stopped_cluster(json!({}), others);
        for change in &mut cluster.observed_changes {
            change.time = ago(0).parse().ok();
        }
        cluster
    };
    assert_held(&first_finding(&just_stopped(&[])), "in the first minute after its stop");
    let with_job = just_stopped(&job_on("files", "Running"));
    assert_held(&first_finding(&with_job), "Job shop/compact is at work");
    assert_proposes(&stopped(json!({}), &[]), "after the wait");
}

#[test]
fn job_with_same_settings() {
    let job_with = |config_map: &str| {
        let [mut job, mut pod] = job_on("other", "Running");
        pod["spec"]["containers"][0]["envFrom"] = json!([{"configMapRef": {"name": config_map}}]);
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        [job, pod]
    };
    let finding = stopped(json!({}), &job_with("settings"));
    assert_held(&finding, "both use ConfigMap shop/settings");
    assert_proposes(&stopped(json!({}), &job_with("reports")), "other settings");
}

#[test]
fn addresses_in_files() {
    let file = |name: &str| ResourceRef::new("ConfigMap", "shop", name);
    let beside_job = |phase: &str| {
        let [mut job, mut pod] = job_on("other", phase);
        pod["spec"]["containers"][0]["envFrom"] = json!([{"configMapRef": {"name": "copy"}}]);
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        stopped_cluster(json!({}), &[[job, pod], database()].concat())
    };
    assert_eq!(config_maps_of_maintenance(&beside_job("Succeeded")), []);
    let mut cluster = beside_job("Running");
    assert_proposes(&first_finding(&cluster), "the files are not read yet");
    assert_eq!(config_maps_of_maintenance(&cluster), [file("copy"), file("settings")]);
    cluster.config_hosts = ["copy", "settings"].map(|name| (file(name), vec!["db".into()])).into();
    assert_held(&first_finding(&cluster), "Job shop/compact is at work on the same data");
}

#[test]
fn single_pod_on_same_claim() {
    let started = |minutes: i64| {
        let [mut job, mut pod] = job_on("files", "Running");
        job["metadata"]["namespace"] = "other".into();
        pod["metadata"]["ownerReferences"] = json!([]);
        pod["metadata"]["creationTimestamp"] = ago(minutes).into();
        released_beside([job, pod], &[])
    };
    assert_held(&started(6), "Pod shop/compact is at work on the same data");
    assert_proposes(&started(1), "somebody looks into the problem");
}

#[test]
fn only_its_mounts_make_job_harmless() {
    let beside = |name: &str, is_read_only: bool| {
        let [mut job, mut pod] = job_on("files", "Running");
        pod["spec"]["volumes"][0]["persistentVolumeClaim"]["readOnly"] = is_read_only.into();
        job["spec"]["template"]["spec"] = pod["spec"].clone();
        (job["metadata"]["name"], pod["metadata"]["ownerReferences"][0]["name"]) = (name.into(), name.into());
        released_beside([job, pod], &[])
    };
    for name in ["checkout-backfill", "backup", "smoke-test"] {
        assert_held(&beside(name, false), &format!("Job shop/{name} is at work"));
        assert_proposes(&beside(name, true), name);
    }
}

fn config_maps_of_maintenance(cluster: &Cluster) -> Vec<ResourceRef> {
    logs_to_sample(cluster, &[].into(), [].into(), &[].into(), jiff::Timestamp::UNIX_EPOCH).config_maps_of_maintenance
}
