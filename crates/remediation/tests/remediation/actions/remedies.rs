//! The actions that only the rules may use, and the fixes that need a person.

use super::{
    World, action, assert_contains, context,
    objects::{deployment, object, stateful_set, template},
    titles,
};
use opsdeck_diagnosis::{Cluster, ContainerRef, ResourceRef};
use opsdeck_remediation::{Caution, FixContext, PreparedFix, Refusal, Risk, actions};
use opsdeck_resources::Action;
use serde_json::{Value, json};

fn by_rules(world: &World, kind: &str, name: &str, actions: &[Action]) -> Result<PreparedFix, Refusal> {
    let context = FixContext {
        is_from_rules: true,
        ..context()
    };
    world.finish(|objects| actions::resolve(&ResourceRef::new(kind, "shop", name), actions, context, objects))
}

fn set(field: &str, value: Value) -> Action {
    let field = format!("spec.template.spec.{field}");
    action("RevertField", &[("field", &field), ("value", &value.to_string())])
}

#[test]
fn many_fields_are_one_write() {
    let actions = Vec::from_iter((0..25).map(|number| set(&format!("containers[app].env[V{number}]"), json!("a"))));
    let fix = by_rules(&stateful_set(), "StatefulSet", "db", &actions).unwrap();
    assert_eq!(titles(&fix), ["Change 25 fields of StatefulSet db", "Delete Pod db-1"]);
    assert_eq!((fix.risk, fix.caution), (Risk::Medium, Some(Caution::UnprovenValue)));
}

#[test]
fn rules_restore_no_access_to_nodes() {
    let prepare = |action| by_rules(&deployment(), "Deployment", "web", &[action]);
    let claim = set(
        "volumes[data]",
        json!({"name": "data", "persistentVolumeClaim": {"claimName": "data"}}),
    );
    let fix = prepare(claim.clone()).unwrap();
    assert_contains(&fix.warnings[0], "privileges: PersistentVolumeClaim data");
    assert_eq!(fix.caution, Some(Caution::UnprovenValue));
    assert_contains(
        &deployment().prepare_all(&[claim]).unwrap_err().reason,
        "new privileges",
    );
    assert_contains(
        &prepare(set("hostPID", json!(true))).unwrap_err().reason,
        "new privileges: hostPID",
    );
}

#[test]
fn only_rules_delete_a_guard() {
    let world = World(vec![object(
        "ResourceQuota",
        "small",
        json!({"spec": {"hard": {"pods": "1"}}}),
    )]);
    let params = [("field", "object")];
    assert_contains(&world.refusal("RevertField", &params), "cannot set object");
    let actions = [action("RevertField", &params)];
    let fix = by_rules(&world, "ResourceQuota", "small", &actions).unwrap();
    assert_eq!((fix.risk, fix.caution), (Risk::High, Some(Caution::Guard)));
    assert_contains(&world.undo(&fix).unwrap_err().reason, "exists again");
    let refusal = by_rules(&deployment(), "Deployment", "web", &actions).unwrap_err();
    assert_eq!(refusal.reason, "Opsdeck does not delete Deployment web.");
}

#[test]
fn image_that_has_run_needs_person() {
    for (state, expected) in [
        (json!({"waiting": {"reason": "ErrImagePull"}}), None),
        (json!({"terminated": {"reason": "StartError"}}), None),
        (json!({"terminated": {"reason": "Completed"}}), Some(Caution::Migration)),
        (json!({"running": {}}), Some(Caution::Migration)),
    ] {
        let mut world = deployment();
        world.0[4]["spec"]["initContainers"] = template("mirror.test/web:2")["spec"]["containers"].take();
        world.0[4]["status"]["initContainerStatuses"] = json!([{"name": "app", "state": state}]);
        let fix = world.prepare("RollbackDeployment", &[]);
        assert_eq!(fix.caution, expected, "{state}");
        assert_eq!(
            fix.warnings.concat().contains("may have migrated data"),
            expected.is_some()
        );
    }
}

#[test]
fn read_log_decides_migration_warning() {
    let mut world = deployment();
    world.0[4]["spec"] = template("web:2")["spec"].take();
    world.0[4]["status"]["containerStatuses"] = json!([{
        "name": "app", "image": "web:2", "imageID": "", "ready": false, "restartCount": 0, "state": {"running": {}},
    }]);
    let target = ResourceRef::new("Deployment", "shop", "web");
    let rollback = [action("RollbackDeployment", &[])];
    for (line, has_migrated) in [("listening on :8080", false), ("INFO 3 migrations applied", true)] {
        let mut cluster = Cluster::default();
        cluster.add("Pod", vec![world.0[4].clone()]).unwrap();
        let container = ContainerRef::new("shop", "web-2-b", "app");
        cluster.logs.add(container, [line.to_owned()], false);
        let context = FixContext {
            cluster: Some(&cluster),
            ..context()
        };
        let fix = world
            .finish(|objects| actions::resolve(&target, &rollback, context, objects))
            .unwrap();
        let warnings = fix.warnings.concat();
        assert_eq!(warnings.contains("tells of a migration"), has_migrated, "{warnings}");
        assert!(!warnings.contains("may have migrated"), "{warnings}");
        assert_eq!(fix.caution, Some(Caution::Migration));
    }
}

#[test]
fn risk_follows_from_diff() {
    let mut world = deployment();
    let container = &mut world.0[0]["spec"]["template"]["spec"]["containers"][0];
    container["env"] =
        json!([{"name": "DB_PASSWORD", "value": "swordfish"}, {"name": "AUTH_ENABLED", "value": "true"}]);
    container["args"] = json!(["--requirepass", "swordfish"]);
    container["securityContext"] = json!({"readOnlyRootFilesystem": true});
    for (field, value, risk, warning) in [
        ("env[AUTH_ENABLED]", json!("false"), Risk::High, "authentication off"),
        ("args", Value::Null, Risk::High, "authentication off"),
        (
            "args",
            json!(["--requirepass", "hunter2"]),
            Risk::High,
            "Do not restore a leaked one",
        ),
        (
            "env[DB_PASSWORD]",
            json!("hunter2"),
            Risk::Medium,
            "changes a credential",
        ),
        (
            "securityContext.readOnlyRootFilesystem",
            json!(false),
            Risk::Medium,
            "can loosen",
        ),
    ] {
        let fix = by_rules(
            &world,
            "Deployment",
            "web",
            &[set(&format!("containers[app].{field}"), value)],
        )
        .unwrap();
        assert_contains(&fix.warnings.concat(), warning);
        assert_eq!(
            (fix.risk, fix.ends_authentication),
            (risk, warning == "authentication off"),
            "{field}"
        );
    }
    assert!(world.prepare("RollbackDeployment", &[]).ends_authentication);
}

#[test]
fn requested_credential_has_high_risk() {
    let world = World(vec![object(
        "ConfigMap",
        "web",
        json!({"data": {"API_TOKEN": "swordfish"}}),
    )]);
    let risk = |key| {
        world
            .prepare("PatchConfig", &[("configmap", "web"), (key, "hunter2")])
            .risk
    };
    assert_eq!([risk("API_TOKEN"), risk("THEME")], [Risk::High, Risk::Medium]);
}

#[test]
fn only_new_danger_voids_approval() {
    for (caution, is_automatic, is_void) in [
        (Caution::Migration, false, true),
        (Caution::Guard, true, true),
        (Caution::Guard, false, false),
    ] {
        let mut shown = deployment().prepare("RollbackDeployment", &[]);
        let current = PreparedFix {
            caution: Some(caution),
            warnings: vec!["New.".into()],
            ..shown.clone()
        };
        assert_eq!(shown.update_warnings(&current, is_automatic).is_some(), is_void);
        assert_eq!(shown.warnings.is_empty(), is_void);
    }
}
