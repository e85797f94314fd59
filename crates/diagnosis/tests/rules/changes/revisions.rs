use opsdeck_diagnosis::{Cause, Finding};
use serde_json::{Value, json};

use super::{
    ago, cluster, descriptions, first_finding, manager,
    workload::{DAY, State, Workload, deployment, owner},
};

fn data_write(name: &str, minutes_ago: i64) -> Value {
    manager(name, minutes_ago, json!({"f:data": {"f:MODE": {}}}))
}

/// Returns the revision that the fix returns to.
fn offered(finding: &Finding) -> Option<String> {
    let command = finding.fix.as_ref()?.command.as_ref()?.to_string();
    Some(command.split_once("--to-revision=")?.1.into())
}

fn fix_text(finding: &Finding) -> &str {
    &finding.fix.as_ref().unwrap().text
}

#[test]
fn lowered_limit_has_values_time_and_manager() {
    let finding = deployment()
        .limit(6, "20Mi")
        .managed_by("helm", 3 * DAY, json!({"f:image": {}, "f:resources": {}}))
        .managed_by("kubectl-set", 6, json!({"f:resources": {"f:limits": {"f:memory": {}}}}))
        .managed_by("kubectl-edit", 2, json!({"f:workingDir": {}}))
        .pod(6, State::OutOfMemory)
        .finding();
    assert_eq!(
        descriptions(&finding),
        ["container app: memory limit 128Mi → 20Mi, 6 min ago, by kubectl-set"]
    );
    assert_eq!(
        finding.changes[0].field,
        "spec.template.spec.containers[app].resources.limits.memory"
    );
    let fix = finding.fix.unwrap();
    assert_eq!(
        fix.command.unwrap().to_string(),
        "kubectl rollout undo -n shop deployment/web --to-revision=1"
    );
    assert_eq!(
        (fix.action.as_deref(), fix.params["toRevision"].as_str()),
        (Some("RollbackDeployment"), "1")
    );
    assert!(
        fix.text
            .starts_with("Roll back to revision 1, which undoes the change to the memory limit. Otherwise: ")
    );
}

#[test]
fn change_that_fits_the_cause_comes_first() {
    let workload = deployment().revise(6, |template| {
        template["metadata"]["labels"]["version"] = "2".into();
        template["spec"]["containers"][0]["env"] = json!([{"name": "MODE", "value": "fast"}]);
        template["spec"]["containers"][0]["resources"]["limits"]["memory"] = "20Mi".into();
    });
    assert_eq!(
        descriptions(&workload.pod(6, State::OutOfMemory).finding()),
        [
            "container app: memory limit 128Mi → 20Mi, 6 min ago",
            "container app: variable MODE set to fast, 6 min ago",
            "label version set to 2, 6 min ago",
        ]
    );
}

#[test]
fn changes_are_bounded_in_number_and_length() {
    let variables: Value = (0..20)
        .map(|number| json!({"name": format!("V{number}"), "value": "x".repeat(9000)}))
        .collect();
    let finding = deployment().set(6, "env", variables).pod(6, State::Crashing).finding();
    assert_eq!(finding.changes.len(), 5);
    assert_eq!(
        descriptions(&finding)[0],
        "container app: variable V0 changed, 6 min ago"
    );
}

#[test]
fn repeated_variable_keeps_its_name() {
    let variables = |last: &str| json!([{"name": "TOKEN", "value": "a"}, {"name": "TOKEN", "value": last}]);
    let workload = deployment()
        .set(DAY, "env", variables("b"))
        .set(6, "env", variables("c"));
    let finding = workload.pod(6, State::Crashing).finding();
    assert_eq!(
        finding.changes[0].field,
        "spec.template.spec.containers[app].env[TOKEN].value"
    );
}

#[test]
fn old_crash_loop_finds_its_change() {
    let finding = deployment()
        .set(DAY, "args", json!(["--mode", "fast"]))
        .pod(DAY, State::Crashing)
        .finding();
    assert_eq!(
        descriptions(&finding),
        ["container app: args set to --mode fast, 24 h ago"]
    );
    assert_eq!(offered(&finding).as_deref(), Some("1"));
}

#[test]
fn revision_that_ran_well_is_kept() {
    let finding = |minutes_ago| {
        deployment()
            .set(minutes_ago, "image", "shop/web:2".into())
            .pod(4, State::Crashing)
            .finding()
    };
    assert_eq!(offered(&finding(5)).as_deref(), Some("1"));
    assert_eq!((offered(&finding(40)).as_deref(), finding(40).changes.len()), (None, 1));
    assert_eq!(
        (offered(&finding(DAY)).as_deref(), finding(DAY).changes.len()),
        (None, 0)
    );
}

#[test]
fn unrelated_change_is_not_undone() {
    let finding = deployment().limit(6, "20Mi").pod(6, State::NoImage).finding();
    assert_eq!((finding.cause, offered(&finding)), (Cause::ImageNotFound, None));
}

#[test]
fn failed_repair_is_skipped() {
    let finding = deployment()
        .limit(9, "20Mi")
        .limit(3, "30Mi")
        .pod(3, State::OutOfMemory)
        .finding();
    assert_eq!(
        descriptions(&finding),
        ["container app: memory limit 128Mi → 30Mi, 3 min ago"]
    );
    assert_eq!(offered(&finding).as_deref(), Some("1"));
}

#[test]
fn revision_that_still_serves_is_preferred() {
    let workload = deployment()
        .pod(3 * DAY, State::Ready)
        .set(DAY, "image", "shop/web:2".into());
    let finding = workload
        .set(300, "image", "shop/web:3".into())
        .pod(3, State::Crashing)
        .finding();
    assert_eq!(
        descriptions(&finding),
        ["container app: image shop/web:1 → shop/web:3, 5 h ago"]
    );
    assert_eq!(offered(&finding).as_deref(), Some("1"));
}

#[test]
fn restart_is_never_rolled_back() {
    for key in ["kubectl.kubernetes.io/restartedAt", "checksum/config"] {
        let upgraded = deployment().set(8, "image", "shop/web:2".into()).pod(8, State::Ready);
        let workload = upgraded.annotate(3, key).pod(3, State::Crashing);
        let finding = first_finding(&workload.with_settings(&[data_write("kubectl-edit", 4)]));
        assert_eq!(
            descriptions(&finding),
            ["data changed, 4 min ago, by kubectl-edit", "pods restarted, 3 min ago"]
        );
        assert_eq!(offered(&finding).as_deref(), None);
        assert!(fix_text(&finding).starts_with("Undo the change to ConfigMap shop/settings."));

        let finding = workload.finding();
        assert_eq!(offered(&finding).as_deref(), None);
        assert!(fix_text(&finding).contains("at their start: ConfigMap shop/settings."));
    }
}

#[test]
fn restart_is_skipped_if_config_is_unchanged() {
    let workload = deployment()
        .set(8, "image", "shop/web:2".into())
        .restart(3)
        .pod(3, State::Crashing);
    let finding = |write| first_finding(&workload.with_settings(&[write]));
    assert_eq!(offered(&finding(data_write("helm", 3 * DAY))).as_deref(), Some("1"));
    assert_eq!(offered(&finding(data_write("kubectl-edit", 4))).as_deref(), None);
    assert_eq!(offered(&workload.finding()).as_deref(), None);
    let out_of_memory = deployment().limit(8, "20Mi").restart(3).pod(3, State::OutOfMemory);
    assert_eq!(offered(&out_of_memory.finding()).as_deref(), Some("1"));
}

#[test]
fn config_change_can_take_effect_later() {
    let workload = deployment().pod(3, State::Crashing);
    let label = manager("kubectl-label", 5, json!({"f:metadata": {"f:labels": {}}}));
    let managers = [data_write("kubectl-edit", 300), label];
    let finding = first_finding(&workload.with_settings(&managers));
    assert_eq!(descriptions(&finding), ["data changed, 5 h ago, by kubectl-edit"]);
    let tested = workload.pod(200, State::Ready);
    assert_eq!(first_finding(&tested.with_settings(&managers)).changes, []);
}

#[test]
fn rollback_is_dated_by_its_manager() {
    let workload = deployment().limit(DAY, "512Mi").undo();
    let workload = workload.managed_by("kubectl", 6, json!({"f:resources": {"f:limits": {"f:memory": {}}}}));
    let finding = workload.pod(5, State::OutOfMemory).finding();
    assert_eq!(
        descriptions(&finding),
        ["container app: memory limit 512Mi → 128Mi, 6 min ago, by kubectl"]
    );
}

#[test]
fn repeated_change_has_latest_rollout() {
    for (kind, has_manager) in [("Deployment", true), ("Deployment", false), ("StatefulSet", true)] {
        let mut workload = Workload::new(kind).set(40, "image", "shop/web:2".into());
        if has_manager {
            workload = workload.managed_by("kubectl-set", 2, json!({"f:image": {}}));
        }
        let mut objects = workload.pod(2, State::NoImage).objects();
        let reused = &mut objects[1]["metadata"];
        match kind {
            "Deployment" => reused["annotations"]["deployment.kubernetes.io/revision-history"] = "2".into(),
            _ => reused["managedFields"] = json!([manager("kube-controller-manager", 2, json!({"f:revision": {}}))]),
        }
        let finding = first_finding(&cluster(&objects));
        let by = if has_manager { ", by kubectl-set" } else { "" };
        let expected = format!("container app: image shop/web:1 → shop/web:2, 2 min ago{by}");
        assert_eq!(descriptions(&finding), [expected]);
        assert_eq!(offered(&finding).as_deref(), Some("1"));
    }
}

/// Builds the releases 1, 2, 1, 3 and 2, or without a rollback 1, 2, 3 and 2.
fn deployed_again(kind: &'static str, was_rolled_back: bool) -> Vec<Value> {
    let releases = Workload::new(kind).set(40, "image", "shop/web:2".into());
    let releases = releases.set(12, "image", "shop/web:3".into());
    let mut objects = releases.return_to(1).pod(2, State::Crashing).objects();
    for (object, number) in objects.iter_mut().zip([if was_rolled_back { 3 } else { 1 }, 4, 5]) {
        match kind {
            "Deployment" => {
                object["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = number.to_string().into()
            }
            _ => object["revision"] = number.into(),
        }
    }
    let first_rollouts = [(2, "2", 2)].into_iter().chain(was_rolled_back.then_some((0, "1", 35)));
    for (position, number, minutes_ago) in first_rollouts {
        let reused = &mut objects[position]["metadata"];
        let write = manager("kube-controller-manager", minutes_ago, json!({"f:revision": {}}));
        match kind {
            "Deployment" => reused["annotations"]["deployment.kubernetes.io/revision-history"] = number.into(),
            _ => reused["managedFields"] = json!([write]),
        }
    }
    objects
}

#[test]
fn returned_release_yields_to_its_predecessor() {
    for kind in ["Deployment", "StatefulSet", "DaemonSet"] {
        let finding = first_finding(&cluster(&deployed_again(kind, true)));
        assert_eq!(
            descriptions(&finding),
            ["container app: image shop/web:3 → shop/web:2, 2 min ago"]
        );
        assert_eq!(offered(&finding).as_deref(), Some("4"), "{kind}");
    }
}

#[test]
fn rollback_skips_no_revision_of_unknown_health() {
    for kind in ["Deployment", "StatefulSet", "DaemonSet"] {
        let finding = first_finding(&cluster(&deployed_again(kind, false)));
        assert_eq!(
            descriptions(&finding),
            ["container app: image shop/web:3 → shop/web:2, 2 min ago"]
        );
        assert_eq!(offered(&finding), None, "{kind}");
    }
}

#[test]
fn crash_loop_has_its_first_failure() {
    let since = |objects: &[Value]| first_finding(&cluster(objects)).since.unwrap().to_string();
    let mut objects = deployment().pod(30, State::Crashing).objects();
    assert_eq!(since(&objects), ago(30));
    // The pod has worked for days, and its restarts can be from any of them.
    objects[2]["metadata"]["creationTimestamp"] = ago(2 * DAY).into();
    assert_eq!(since(&objects), ago(1));
    objects.push(json!({
        "kind": "Event", "metadata": {"name": "back-off", "namespace": "shop"}, "reason": "BackOff",
        "involvedObject": {"kind": "Pod", "namespace": "shop", "name": "web-0"},
        "firstTimestamp": ago(12), "lastTimestamp": ago(1),
    }));
    assert_eq!(since(&objects), ago(12));
}

#[test]
fn abandoned_revision_is_not_offered() {
    let workload = deployment().set(9, "image", "shop/web:2".into()).undo();
    assert_eq!(offered(&workload.pod(5, State::Crashing).finding()).as_deref(), None);
}

#[test]
fn controller_revisions_are_rolled_back() {
    for (kind, keeps_pod) in [("StatefulSet", true), ("DaemonSet", false)] {
        let finding = Workload::new(kind)
            .set(6, "image", "shop/web:2".into())
            .pod(6, State::NoImage)
            .finding();
        assert_eq!(
            descriptions(&finding),
            ["container app: image shop/web:1 → shop/web:2, 6 min ago"]
        );
        assert_eq!(offered(&finding).as_deref(), Some("1"));
        assert_eq!(fix_text(&finding).contains("Then delete the pod web-0"), keeps_pod);
        assert_eq!(finding.fix.unwrap().action, Some(format!("Rollback{kind}")));
    }
}

#[test]
fn stuck_pod_is_deleted_after_rollback() {
    let workload = Workload::new("StatefulSet").set(6, "image", "shop/web:2".into());
    let fix = workload.pod(6, State::NoImage).undo().finding().fix.unwrap();
    assert_eq!(fix.command.unwrap().to_string(), "kubectl delete -n shop pod/web-0");
}

#[test]
fn custom_owner_gets_no_rollout_command() {
    let finding = Workload::new("Rollout")
        .limit(6, "20Mi")
        .pod(6, State::OutOfMemory)
        .finding();
    assert_eq!(
        descriptions(&finding),
        ["container app: memory limit 128Mi → 20Mi, 6 min ago"]
    );
    assert_eq!(offered(&finding).as_deref(), None);
    assert!(fix_text(&finding).starts_with("Undo the change to the memory limit."));
}

#[test]
fn raised_request_explains_exceeded_quota() {
    let requests = json!({"requests": {"memory": "4Gi"}, "limits": {"memory": "128Mi"}});
    let mut objects = deployment()
        .pod(DAY, State::Ready)
        .set(6, "resources", requests)
        .objects();
    let message = "pods \"web-h6-x\" is forbidden: exceeded quota: team, requested: requests.memory=4Gi, \
                   used: requests.memory=1Gi, limited: requests.memory=2Gi";
    let failure = json!({
        "type": "ReplicaFailure",
        "status": "True",
        "reason": "FailedCreate",
        "message": message,
        "lastTransitionTime": ago(6),
    });
    for object in &mut objects[1..=2] {
        object["status"] = json!({"replicas": 0, "conditions": [failure]});
    }
    let finding = first_finding(&cluster(&objects));
    assert_eq!(finding.cause, Cause::MemoryQuotaExceeded);
    assert_eq!(
        descriptions(&finding),
        ["container app: memory request set to 4Gi, 6 min ago"]
    );
    assert_eq!(offered(&finding).as_deref(), Some("1"));
}

#[test]
fn changed_pod_label_explains_empty_service() {
    let relabeled = deployment().revise(6, |template| template["metadata"]["labels"]["app"] = "webs".into());
    let mut objects = relabeled.pod(6, State::Ready).objects();
    objects[2]["status"] = json!({"readyReplicas": 1});
    objects[3]["metadata"]["labels"]["app"] = "webs".into();
    let metadata = json!({"name": "web", "namespace": "shop", "creationTimestamp": ago(3 * DAY)});
    objects.push(json!({"kind": "Service", "metadata": metadata, "spec": {"selector": {"app": "web"}}}));
    let finding = first_finding(&cluster(&objects));
    assert_eq!(descriptions(&finding), ["label app web → webs, 6 min ago"]);
    // An action would apply to the Service.
    assert_eq!(
        (offered(&finding).as_deref(), &finding.fix.as_ref().unwrap().action),
        (Some("1"), &None)
    );
}

#[test]
fn failed_job_is_compared_with_last_success() {
    let template = |name: &str, image: &str| {
        json!({
            "metadata": {"labels": {"job-name": name}},
            "spec": {"containers": [{"name": "app", "image": image}]},
        })
    };
    let job = |name: &str, minutes_ago: i64, image: &str, result: &str| {
        json!({
            "kind": "Job",
            "metadata": {
                "name": name,
                "namespace": "shop",
                "creationTimestamp": ago(minutes_ago),
                "ownerReferences": owner("CronJob", "backup"),
            },
            "spec": {"template": template(name, image)},
            "status": {
                "conditions": [{
                    "type": result,
                    "status": "True",
                    "reason": "BackoffLimitExceeded",
                    "lastTransitionTime": ago(minutes_ago - 2),
                }],
            },
        })
    };
    let spec = json!({"f:spec": {"f:containers": {"k:{\"name\":\"app\"}": {"f:image": {}}}}});
    let fields = json!({"f:spec": {"f:jobTemplate": {"f:spec": {"f:template": spec}}}});
    let finding = |earlier_image: &str| {
        first_finding(&cluster(&[
            json!({
                "kind": "CronJob",
                "metadata": {
                    "name": "backup",
                    "namespace": "shop",
                    "managedFields": [manager("kubectl-set", 600, fields.clone())],
                },
                "spec": {"schedule": "50 11 * * *", "jobTemplate": {"spec": {"template": template("", "backup:2")}}},
                "status": {"lastScheduleTime": ago(10)},
            }),
            job("backup-1", DAY + 10, earlier_image, "Complete"),
            job("backup-2", 10, "backup:2", "Failed"),
        ]))
    };
    let changed = finding("backup:1");
    assert_eq!(
        descriptions(&changed),
        ["container app: image backup:1 → backup:2, 10 h ago, by kubectl-set"]
    );
    assert_eq!(
        changed.changes[0].field,
        "spec.jobTemplate.spec.template.spec.containers[app].image"
    );
    assert_eq!(finding("backup:2").changes, []);
}
