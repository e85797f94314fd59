//! Each hold on a fix, beside similar cases in which the fix is still proposed.

mod migration;
mod people;
mod unsaved;
mod work;

use std::sync::Arc;

use opsdeck_diagnosis::{
    Change, Cluster, ContainerRef, Drift, FIELD_MANAGER, Finding, GoodState, ObjectVersion, Remedy, ResourceRef,
    manifest_changes,
};
use serde_json::{Value, json};

use super::{
    ago, cluster, first_finding, manager,
    workload::{DAY, State, deployment, owner},
};

fn add_log(cluster: &mut Cluster, pod: &str, lines: &[&str]) {
    let lines = lines.iter().map(|line| (*line).to_owned());
    cluster.logs.add(ContainerRef::new("shop", pod, "app"), lines, true);
}

#[track_caller]
fn assert_held(finding: &Finding, sign: &str) {
    assert_eq!(finding.remedies, [], "{sign}");
    let fix = finding.fix.clone().unwrap();
    assert!(fix.text.contains(sign), "{sign:?} is not in {:?}", fix.text);
    assert!(fix.command.is_none() || fix.is_read_only(), "{fix:?}");
}

#[track_caller]
fn assert_proposes(finding: &Finding, case: &str) {
    assert_eq!(finding.holds, [], "{case}");
    assert!(!finding.remedies.is_empty(), "{case}: {finding:#?}");
}

/// Returns the finding after a person has scaled `web` to zero.
fn stopped(annotations: Value, others: &[Value]) -> Finding {
    first_finding(&stopped_cluster(annotations, others))
}

fn stopped_cluster(annotations: Value, others: &[Value]) -> Cluster {
    let volumes = json!([
        {"name": "data", "persistentVolumeClaim": {"claimName": "files"}},
        {"name": "login", "secret": {"secretName": "login"}},
    ]);
    let workload = deployment().revise(DAY, |it| it["spec"]["volumes"] = volumes.clone());
    let mut objects = workload.objects();
    let web = objects.last_mut().unwrap();
    web["apiVersion"] = "apps/v1".into();
    web["spec"]["replicas"] = 2.into();
    let before = ObjectVersion::new(web.clone()).unwrap();
    web["spec"]["replicas"] = 0.into();
    web["metadata"]["annotations"] = annotations;
    web["metadata"]["managedFields"] = json!([manager("kubectl", 3, json!({"f:spec": {"f:replicas": {}}}))]);
    let after = ObjectVersion::new(web.clone()).unwrap();
    let service = |kind: &str, spec: Value| {
        let metadata = json!({"namespace": "shop", "name": "web", "creationTimestamp": ago(DAY)});
        json!({"kind": kind, "metadata": metadata, "spec": spec})
    };
    let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
    objects.push(service(
        "Service",
        json!({"selector": {"app": "web"}, "ports": [{"port": 80}]}),
    ));
    objects.push(service("Ingress", json!({ "defaultBackend": backend })));
    let mut cluster = cluster(&[&objects, others].concat());
    cluster.observed_changes = after.changes_since(&before.manifest, None, ago(3).parse().unwrap());
    cluster
}

/// Returns the pod and the Service of the database `db`.
pub(super) fn database() -> [Value; 2] {
    let metadata = json!({"namespace": "shop", "name": "db", "labels": {"app": "db"}, "creationTimestamp": ago(DAY)});
    let spec = json!({"nodeName": "one", "containers": [{"name": "app", "image": "postgres:17"}]});
    let container = json!({"name": "app", "image": "postgres:17", "imageID": "", "ready": true, "restartCount": 0});
    let ready = json!({"type": "Ready", "status": "True"});
    let status = json!({"phase": "Running", "conditions": [ready], "containerStatuses": [container]});
    let service = json!({"selector": {"app": "db"}, "ports": [{"port": 5432}]});
    [
        json!({"kind": "Pod", "metadata": metadata, "spec": spec, "status": status}),
        json!({"kind": "Service", "metadata": metadata, "spec": service}),
    ]
}

/// Returns the finding after a bad release, beside a Job that has begun with it.
fn released_beside(job: [Value; 2], log: &[&str]) -> Finding {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "files"}}]);
    let earlier = deployment().revise(DAY, |it| it["spec"]["volumes"] = volumes.clone());
    let released = earlier.pod(DAY, State::Ready).set(6, "image", "shop/web:2".into());
    let mut objects = released.pod(6, State::Crashing).objects();
    let web = objects.iter_mut().find(|it| it["kind"] == "Deployment").unwrap();
    web["metadata"]["creationTimestamp"] = ago(3 * DAY).into();
    let mut cluster = cluster(&[objects, job.into()].concat());
    add_log(&mut cluster, "compact", log);
    add_log(&mut cluster, "web-1", &["panic: index out of range"]);
    first_finding(&cluster)
}

pub(super) fn job_on(claim: &str, phase: &str) -> [Value; 2] {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]);
    let spec = json!({"nodeName": "one", "containers": [{"name": "app", "image": "tools:1"}], "volumes": volumes});
    let metadata = json!({"namespace": "shop", "name": "compact", "uid": "a", "creationTimestamp": ago(2)});
    let (job_status, ready) = match phase {
        "Running" => (json!({"active": 1}), "True"),
        _ => (
            json!({"succeeded": 1, "conditions": [{"type": "Complete", "status": "True"}]}),
            "False",
        ),
    };
    let job = json!({"kind": "Job", "metadata": metadata, "spec": {"template": {"spec": spec}}, "status": job_status});
    let status = json!({"phase": phase, "conditions": [{"type": "Ready", "status": ready}]});
    let mut pod = json!({"kind": "Pod", "metadata": metadata, "spec": spec, "status": status});
    pod["metadata"]["ownerReferences"] = owner("Job", "compact");
    pod["metadata"]["ownerReferences"][0]["apiVersion"] = "batch/v1".into();
    [job, pod]
}

#[test]
fn failed_revision_is_not_offered_again() {
    let old = deployment().set(DAY, "image", "shop/web:2".into());
    let new = old.set(6, "image", "shop/web:3".into()).pod(6, State::Crashing);
    let mut cluster = cluster(&new.objects());
    let remedies = first_finding(&cluster).remedies;
    assert!(matches!(remedies[0], Remedy::Rollback { revision: 2, .. }));

    // A new process gets the failed revisions from the journal in this way.
    let web = ResourceRef::new("Deployment", "shop", "web");
    let failed = [(format!("web-h{DAY}"), ago(7).parse().unwrap())];
    Arc::make_mut(&mut cluster.past).add_failed_revisions(web, failed.into());
    let finding = first_finding(&cluster);
    let is_older = |remedy: &Remedy| matches!(remedy, Remedy::Rollback { revision: 1, .. });
    assert!(finding.remedies.iter().all(is_older), "{finding:#?}");
    assert!(!finding.fix.unwrap().text.contains("Roll back to revision 2"));
}

#[test]
fn undone_fix_is_not_offered_again() {
    let undone_by = |author: &str| {
        let write = |from: &str, to: &str, minutes_ago: i64| Change {
            resource: ResourceRef::new("Deployment", "shop", "web"),
            field: "spec.template.spec.containers[app].image".into(),
            from: Some(from.into()),
            to: Some(to.into()),
            earlier: Some(json!(from)),
            time: Some(ago(minutes_ago).parse().unwrap()),
            manager: Some(author.into()),
            ..Change::default()
        };
        let released = deployment().pod(DAY, State::Ready).set(6, "image", "shop/web:2".into());
        let mut cluster = cluster(&released.pod(6, State::Crashing).objects());
        cluster.observed_changes = vec![
            write("shop/web:2", "shop/web:1", 4),
            write("shop/web:1", "shop/web:2", 2),
        ];
        first_finding(&cluster)
    };
    assert_held(&undone_by(FIELD_MANAGER), "a fix with them was undone");
    assert_proposes(&undone_by("kubectl"), "the writes of a person");
}

#[test]
fn version_label_alone_is_not_set_back() {
    let release = |image: &str| {
        let labeled = |version: &'static str, image: String| {
            move |it: &mut Value| {
                it["metadata"]["labels"]["app.kubernetes.io/version"] = version.into();
                it["spec"]["containers"][0]["image"] = image.as_str().into();
            }
        };
        let earlier = deployment()
            .revise(DAY, labeled("1", "shop/web:1".into()))
            .pod(DAY, State::Ready);
        let manifest = |objects: &[Value]| objects.iter().find(|it| it["kind"] == "Deployment").unwrap().clone();
        let healthy = manifest(&earlier.objects());
        let mut objects = earlier
            .revise(6, labeled("2", image.into()))
            .pod(6, State::Ready)
            .objects();
        let status = &mut objects.last_mut().unwrap()["status"];
        status["conditions"][1]["status"] = "False".into();
        // Any change of the template is a suspect for an unknown cause.
        status["phase"] = "Pending".into();
        status["containerStatuses"][0] =
            json!({"name": "app", "ready": false, "state": {"waiting": {"reason": "ContainerCreating"}}});
        let mut changes = manifest_changes(&healthy, Some(&manifest(&objects)));
        changes.iter_mut().for_each(|it| it.time = ago(6).parse().ok());
        let mut cluster = cluster(&objects);
        let source = GoodState::Healthy(ago(DAY).parse().unwrap());
        cluster.drifts.push(Drift { source, changes });
        first_finding(&cluster)
    };
    let remedies = release("shop/web:2").remedies;
    assert!(matches!(remedies[..], [Remedy::Rollback { .. }]), "{remedies:?}");
    assert_held(&release("shop/web:1"), "only the version labels");
}
