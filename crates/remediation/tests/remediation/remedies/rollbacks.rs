//! Proposals that restore an earlier template.

use super::{
    DAY, ago, cluster, event, object, proposed,
    workload::{State, Workload, deployment, owner, service},
};
use serde_json::{Value, json};

const NONE: [&str; 0] = [];

fn image(tag: u32) -> Value {
    json!({"image": format!("shop/web:{tag}")})
}

fn to_revision(number: u32) -> String {
    format!("Deployment: RollbackDeployment toRevision={number}")
}

#[test]
fn broken_rollout_returns_to_serving_revision() {
    let healthy = deployment().pod(DAY, State::Ready);
    let twice = healthy
        .set(9, image(2))
        .set(6, image(3))
        .restart(5)
        .pod(5, State::Crashing);
    assert_eq!(proposed(&twice.cluster()), [to_revision(1)]);
}

#[test]
fn short_lived_revision_gets_an_alternative() {
    let twice = deployment().set(9, image(2)).set(5, image(3)).pod(5, State::Crashing);
    assert_eq!(proposed(&twice.cluster()), [to_revision(2), to_revision(1)]);
}

#[test]
fn revision_whose_pods_failed_is_skipped() {
    let twice = deployment().set(9, image(2)).set(5, image(3)).pod(5, State::Crashing);
    let events = [
        event("ReplicaSet", "web-h2", 9, "SuccessfulCreate", "Created pod: web-h2-x"),
        event("Pod", "web-h2-x", 8, "Started", ""),
        event("Pod", "web-h2-x", 7, "BackOff", ""),
    ];
    assert_eq!(proposed(&twice.with(events).cluster()), [to_revision(1)]);
}

#[test]
fn unreachable_registry_allows_earlier_image() {
    let new_tag = deployment().set(5, image(2)).pod(5, State::NoRegistry);
    assert_eq!(proposed(&new_tag.cluster()), [to_revision(1)]);
    let same_tag = deployment().set(5, json!({"args": ["-v"]})).pod(5, State::NoRegistry);
    assert_eq!(proposed(&same_tag.cluster()), NONE);
}

#[test]
fn innocent_rollout_is_kept() {
    let serving = || deployment().pod(DAY, State::Ready);
    for workload in [
        serving().restart(5).pod(5, State::Crashing),
        serving().set(5, image(2)).pod(5, State::NoSecret),
        deployment().set(DAY, image(2)).pod(5, State::Crashing),
        deployment().pod(5, State::Crashing),
    ] {
        assert_eq!(proposed(&workload.cluster()), NONE, "{}", workload.object);
    }
}

#[test]
fn workload_of_operator_gets_no_proposal() {
    let owned = json!({"metadata": {"ownerReferences": owner("Database", "web")}});
    let workload = deployment().set(5, image(2)).pod(5, State::OutOfMemory).patch(owned);
    assert_eq!(proposed(&workload.cluster()), NONE);
}

#[test]
fn paused_rollout_is_also_resumed() {
    let broken = deployment().set(5, image(2)).pod(5, State::Crashing);
    let paused = broken.patch(json!({"spec": {"paused": true}}));
    let expected = format!("{}, RevertField field=spec.paused", to_revision(1));
    assert_eq!(proposed(&paused.cluster()), [expected]);
}

#[test]
fn stateful_set_returns_to_completed_revision() {
    let broken = Workload::new("StatefulSet", "web")
        .set(9, image(2))
        .pod(9, State::Crashing);
    let broken = broken.patch(json!({"status": {"currentRevision": "web-h1"}}));
    let rollback = "StatefulSet: RollbackStatefulSet toRevision=1";
    assert_eq!(proposed(&broken.clone().restart(5).cluster()), [rollback]);
    // The newest template has not been tried yet.
    let deletion = "StatefulSet: DeleteStatefulSetPod pod=web-h2-0";
    assert_eq!(proposed(&broken.set(5, image(3)).cluster()), [deletion, rollback]);
}

#[test]
fn rollout_that_breaks_service_is_undone() {
    let service = || [service(json!({"app": "web", "tier": "front"}), json!("http"))];
    let relabeled = deployment().revise(5, json!({"metadata": {"labels": {"tier": "back"}}}));
    let renamed = deployment().set(5, json!({"ports": [{"name": "web", "containerPort": 8080}]}));
    for workload in [relabeled, renamed] {
        let workload = workload.pod(5, State::Ready).with(service());
        assert_eq!(proposed(&workload.cluster())[0], to_revision(1));
    }
}

#[test]
fn rollout_beyond_quota_is_undone() {
    let message = "pods \"web-h2-x\" is forbidden: exceeded quota: shop, requested: limits.memory=4Gi, used: \
                   limits.memory=256Mi, limited: limits.memory=1Gi";
    let raised = deployment()
        .pod(DAY, State::Ready)
        .set(5, json!({"resources": {"limits": {"memory": "4Gi"}}}));
    let failure = json!({"type": "ReplicaFailure", "status": "True", "message": message, "lastTransitionTime": ago(5)});
    let refused = raised.patch(json!({"status": {"conditions": [failure]}}));
    assert_eq!(proposed(&refused.cluster()), [to_revision(1)]);
}

#[test]
fn cron_job_returns_to_completed_job() {
    let spec = |tag: u32, deadline: Option<u32>| {
        let containers = json!([{"name": "app", "image": format!("shop/report:{tag}")}]);
        json!({"activeDeadlineSeconds": deadline, "template": {"spec": {"containers": containers}}})
    };
    let job = |name: &str, minutes_ago: i64, spec: &Value, result: &str| {
        let mut job = object("Job", name, spec.clone());
        job["metadata"]["creationTimestamp"] = json!(ago(minutes_ago));
        job["metadata"]["ownerReferences"] = owner("CronJob", "report");
        job["status"] =
            json!({"conditions": [{"type": result, "status": "True", "lastTransitionTime": ago(minutes_ago)}]});
        job
    };
    let propose = |failed: Value, desired: Value| {
        let mut cron_job = object(
            "CronJob",
            "report",
            json!({"schedule": "0 * * * *", "jobTemplate": {"spec": desired}}),
        );
        cron_job["status"] = json!({"lastScheduleTime": ago(5)});
        let jobs = [
            job("good", 65, &spec(1, None), "Complete"),
            job("bad", 5, &failed, "Failed"),
        ];
        proposed(&cluster(jobs.into_iter().chain([cron_job])))
    };
    let restore = ["CronJob: ReplaceCronJobTemplate job=good"];
    assert_eq!(propose(spec(2, None), spec(2, None)), restore);
    assert_eq!(propose(spec(1, Some(1)), spec(1, Some(1))), restore);
    assert_eq!(propose(spec(2, None), spec(3, None)), NONE, "somebody has corrected it");
    assert_eq!(propose(spec(1, None), spec(1, None)), NONE);
}
