use super::{
    World, action,
    objects::{condition, deployment, job, stateful_set, with},
};
use opsdeck_remediation::{PreparedFix, Progress, Request};
use serde_json::{Value, json};

fn progress(world: &World, fix: &PreparedFix) -> Progress {
    world.decide(|objects| fix.progress(objects)).unwrap()
}

fn pending(text: &str) -> Progress {
    Progress::Pending(text.into())
}

fn counts(observed: u32, updated: u32, available: u32, existing: u32) -> Value {
    json!({"observedGeneration": observed, "updatedReplicas": updated, "availableReplicas": available, "replicas": existing})
}

#[test]
fn rollout_needs_new_generation_and_pods() {
    let mut world = deployment();
    let fix = world.prepare("RollbackDeployment", &[]);
    world.patch(&fix);
    world.0[0]["metadata"]["generation"] = 3.into();
    for (status, expected) in [
        (
            counts(2, 2, 2, 2),
            pending("the controller of Deployment web has not seen the change yet"),
        ),
        (counts(3, 1, 2, 3), pending("1 of 2 replicas are updated")),
        (counts(3, 2, 1, 2), pending("1 of 2 replicas are ready")),
        (counts(3, 2, 2, 3), pending("3 replicas exist, and 2 are wanted")),
        (counts(3, 2, 2, 2), Progress::Done),
    ] {
        world.0[0]["status"] = status;
        assert_eq!(progress(&world, &fix), expected);
    }
    world.0[0]["spec"]["template"]["spec"]["containers"][0]["image"] = "web:3".into();
    assert!(matches!(progress(&world, &fix), Progress::Overwritten(_)));
}

#[test]
fn next_action_waits_for_proof() {
    let mut world = deployment();
    let actions = [
        action("ScaleDeployment", &[("replicas", "3")]),
        action("DeletePod", &[]),
    ];
    let fix = world.prepare_all(&actions).unwrap();
    world.patch(&fix);
    for (available, expected) in [(2, pending("2 of 3 replicas are ready")), (3, Progress::Done)] {
        world.0[0]["status"] = counts(0, 3, available, 3);
        assert_eq!(world.decide(|objects| fix.may_start(1, objects)).unwrap(), expected);
    }
}

#[test]
fn stuck_pod_waits_only_for_controller() {
    let mut world = stateful_set();
    let fix = world.prepare("RollbackStatefulSet", &[]);
    world.patch(&fix);
    let may_start = |world: &World| world.decide(|objects| fix.may_start(1, objects)).unwrap();
    assert!(matches!(may_start(&world), Progress::Pending(_)));
    world.0[0]["status"]["observedGeneration"] = 2.into();
    assert_eq!(may_start(&world), Progress::Done);
}

#[test]
fn partitioned_rollout_ends() {
    let mut world = stateful_set();
    world.0.truncate(1);
    world.0[0]["spec"]["updateStrategy"]["rollingUpdate"]["partition"] = 1.into();
    world.0[0]["status"] = json!({"observedGeneration": 2, "updatedReplicas": 1, "readyReplicas": 2});
    let fix = world.prepare("RestartStatefulSet", &[]);
    world.patch(&fix);
    assert_eq!(progress(&world, &fix), Progress::Done);
}

#[test]
fn retry_is_proven_by_new_job() {
    let fix = World(vec![job("import", "Failed")]).prepare("RetryJob", &[]);
    let Request::Create { manifest } = &fix.operations[0].request else {
        panic!("{fix:?}");
    };
    let after = |state| progress(&World(vec![with(manifest.clone(), condition(state))]), &fix);
    assert!(matches!(after("Other"), Progress::Pending(_)));
    assert!(matches!(after("Failed"), Progress::Failed(_)));
    assert_eq!(after("Complete"), Progress::Done);
}
