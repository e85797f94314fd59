//! The smallest part of an earlier state that can end a problem.

use super::{
    DAY, ago, now, object,
    workload::{State, Workload, deployment, service},
};
use opsdeck_diagnosis::{Cluster, Drift, FIELD_MANAGER, GoodState, Remedy, diagnose, manifest_changes};
use serde_json::{Value, json};

const NONE: [&str; 0] = [];

/// Describes the remedies of the first finding that undo a change.
fn undoing(cluster: &Cluster) -> Vec<String> {
    let describe = |remedy: &Remedy| {
        let (text, restarts) = match remedy {
            Remedy::Rollback { revision, .. } => return Some(format!("revision {revision}")),
            Remedy::Delete { resource } => return Some(format!("delete {resource}")),
            Remedy::Recreate { resource, restarts, .. } => (format!("create {resource}"), restarts),
            Remedy::Revert { fields, restarts, .. } => {
                let fields = fields.iter().map(|(field, value)| format!("{field}={value}"));
                (Vec::from_iter(fields).join(" "), restarts)
            }
            _ => return None,
        };
        let restarts: String = restarts.iter().map(|it| format!(", restart {}", it.name)).collect();
        Some(text.replace("spec.template.spec.containers[app].", "") + &restarts)
    };
    let diagnosis = diagnose(cluster, now());
    diagnosis.findings[0].remedies.iter().filter_map(describe).collect()
}

/// Returns the cluster in which an object differs from its applied manifest.
fn drifted(workload: &Workload, old: &Value, new: Option<&Value>, minutes_ago: i64) -> Cluster {
    let mut changes = manifest_changes(old, new);
    changes.iter_mut().for_each(|it| it.time = Some(ago(minutes_ago)));
    let mut cluster = workload.cluster();
    let source = GoodState::LastApplied;
    cluster.drifts.push(Drift { source, changes });
    cluster
}

fn config_map(mode: &str) -> Value {
    let metadata = json!({"name": "settings", "namespace": "shop"});
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"mode": mode, "port": "80"}})
}

fn reader() -> Workload {
    let sources = json!({"envFrom": [{"configMapRef": {"name": "settings"}}]});
    deployment().set(2 * DAY, sources).pod(5, State::Crashing)
}

fn refused(workload: Workload, message: &str) -> Workload {
    let failure = json!({"type": "ReplicaFailure", "status": "True", "message": message, "lastTransitionTime": ago(5)});
    workload.patch(json!({"status": {"conditions": [failure]}}))
}

const OVER_QUOTA: &str = "pods \"web-h2-x\" is forbidden: exceeded quota: tight, requested: requests.memory=2Gi, \
                          used: requests.memory=64Mi, limited: requests.memory=1Gi";

#[test]
fn blamed_field_goes_back_before_the_image() {
    let resources = json!({"requests": {"memory": "2Gi"}, "limits": {"memory": "4Gi"}});
    let release = json!({"image": "shop/web:2", "resources": resources});
    let workload = refused(deployment().pod(DAY, State::Ready).set(5, release), OVER_QUOTA);
    let memory = r#"resources.limits.memory="256Mi" resources.requests.memory="64Mi""#;
    assert_eq!(undoing(&workload.cluster()), [memory, "revision 1"]);
}

#[test]
fn unexplained_crash_keeps_the_image_at_first() {
    let release = json!({"image": "shop/web:2", "args": ["-x"]});
    let workload = deployment().set(5, release).pod(5, State::Crashing);
    assert_eq!(undoing(&workload.cluster()), ["args=null", "revision 1"]);
}

#[test]
fn strategy_of_the_same_change_goes_back() {
    let strategy = |name: &str| json!({"spec": {"strategy": {"type": name}}});
    let before = deployment().patch(strategy("RollingUpdate"));
    let after = before.clone().patch(strategy("Recreate"));
    let after = after.set(5, json!({"args": ["-x"]})).pod(5, State::Crashing);
    let cluster = drifted(&after, &before.object, Some(&after.object), 5);
    assert_eq!(undoing(&cluster), [r#"spec.strategy.type="RollingUpdate" args=null"#]);
}

#[test]
fn workload_without_revisions_gets_its_field_back() {
    let before = deployment().set(DAY, json!({"args": ["serve"]})).object;
    let after = deployment().pod(5, State::Crashing);
    let cluster = |minutes_ago| drifted(&after, &before, Some(&after.object), minutes_ago);
    assert_eq!(undoing(&cluster(5)), [r#"args=["serve"]"#]);
    assert_eq!(undoing(&cluster(DAY)), NONE, "it has worked with the change");
    let mut fixed = cluster(5);
    fixed.drifts[0].changes[0].manager = Some(FIELD_MANAGER.into());
    assert_eq!(undoing(&fixed), NONE);
}

#[test]
fn config_map_is_restored_with_a_restart() {
    let cluster = drifted(&reader(), &config_map("safe"), Some(&config_map("fast")), 6);
    assert_eq!(undoing(&cluster), [r#"data.mode="safe", restart web"#]);
    let finding = &diagnose(&cluster, now()).findings[0];
    assert_eq!(finding.changes[0].summary(), "key mode changed");
    let advice = "Undo the change to the key mode of ConfigMap shop/settings. Then restart Deployment shop/web.";
    assert!(finding.fix.as_ref().unwrap().text.starts_with(advice));
}

#[test]
fn config_map_of_another_workload_stays() {
    let other = deployment().pod(5, State::Crashing);
    let cluster = drifted(&other, &config_map("safe"), Some(&config_map("fast")), 6);
    assert_eq!(undoing(&cluster), NONE);
}

#[test]
fn deleted_config_map_is_created_again() {
    let cluster = drifted(&reader(), &config_map("safe"), None, 6);
    assert_eq!(undoing(&cluster), ["create ConfigMap shop/settings, restart web"]);
}

#[test]
fn deleted_service_is_created_for_its_callers() {
    let mut cache = service(json!({"app": "cache"}), json!(6379));
    cache["metadata"]["name"] = "cache".into();
    let calling = |host: &str| {
        let caller = deployment().set(2 * DAY, json!({"args": [format!("--store={host}:6379")]}));
        undoing(&drifted(&caller.pod(5, State::Crashing), &cache, None, 6))
    };
    assert_eq!(
        calling("cache"),
        ["create Service shop/cache", "create Service shop/cache, restart web"]
    );
    assert_eq!(calling("sessions"), NONE);
}

#[test]
fn only_a_new_quota_is_deleted() {
    let with_quota = |minutes_ago| {
        let mut quota = object("ResourceQuota", "tight", json!({"hard": {"requests.memory": "1Gi"}}));
        quota["metadata"]["creationTimestamp"] = json!(ago(minutes_ago));
        undoing(&refused(deployment(), OVER_QUOTA).with([quota]).cluster())
    };
    assert_eq!(with_quota(6), ["delete ResourceQuota shop/tight"]);
    assert_eq!(with_quota(DAY), NONE);
}

#[test]
fn operator_gets_its_resource_set_back() {
    let [old, new] = ["fast", "wrong"].map(|mode| {
        let mut database = object("Database", "main", json!({"mode": mode}));
        database["apiVersion"] = "example.com/v1".into();
        database
    });
    let owner =
        json!({"apiVersion": "example.com/v1", "kind": "Database", "name": "main", "uid": "a", "controller": true});
    let workload = deployment().set(5, json!({"args": ["wrong"]})).pod(5, State::Crashing);
    let workload = workload.patch(json!({"metadata": {"ownerReferences": [owner]}}));
    assert_eq!(
        undoing(&drifted(&workload, &old, Some(&new), 5)),
        [r#"spec.mode="fast""#]
    );
}
