//! The actions that only the rules may use, and the fixes that need a person.

use crate::{
    World, action, assert_contains, context,
    objects::{deployment, object, stateful_set, template},
    titles,
};
use opsdeck_diagnosis::ResourceRef;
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
