use super::{action, assert_contains, objects::deployment};
use opsdeck_remediation::actions;
use opsdeck_resources::ActionType;

fn invalid(kind: &str, params: &[(&str, &str)]) -> Vec<&'static str> {
    let action = action(kind, params);
    let errors = actions::find(&action.action).unwrap().param_errors(&action.params);
    errors.into_iter().map(|error| error.param).collect()
}

#[test]
fn table_has_each_type_once() {
    let types: Vec<_> = actions::all().iter().map(|spec| spec.action.as_str()).collect();
    assert_eq!(types, ActionType::KNOWN);
}

#[test]
fn refused_actions_print_their_command() {
    let refused = actions::all().iter().filter(|spec| spec.refusal.is_some());
    let refused: Vec<_> = refused.map(|spec| spec.action.as_str()).collect();
    assert_eq!(refused, ["HelmRollback", "Custom"]);
    let mut world = deployment();
    world.0[0]["metadata"]["annotations"]["meta.helm.sh/release-name"] = "store".into();
    let refusal = world.prepare_all(&[action("HelmRollback", &[("revision", "3; reboot")])]);
    assert_eq!(
        refusal.unwrap_err().command.unwrap(),
        "helm rollback -n shop store '3; reboot'"
    );
}

#[test]
fn missing_parameters_are_invalid() {
    assert_eq!(invalid("ResizePVC", &[]), ["pvc", "size"]);
    assert_eq!(invalid("AdjustJobResources", &[("cpu_limit", " ")]), ["memory_limit"]);
    assert!(invalid("UpdateIngress", &[("annotation.a", "b")]).is_empty());
}

#[test]
fn malformed_values_are_invalid() {
    let resources = [("memory_limit", "1GB"), ("cpu_limit", "0.5"), ("cpu_request", "250m")];
    assert_eq!(invalid("AdjustResources", &resources), ["memory_limit"]);
    assert_eq!(invalid("RollbackDeployment", &[("toRevision", "last")]), ["toRevision"]);
    let refusal = actions::validate(&action("AdjustJobParallelism", &[("parallelism", "0")]));
    assert_eq!(
        refusal.unwrap_err().reason,
        "AdjustJobParallelism: parallelism must be at least 1."
    );
}

#[test]
fn minimum_above_maximum_is_invalid() {
    let replicas = |min| invalid("AdjustHPA", &[("minReplicas", min), ("maxReplicas", "9")]);
    assert_eq!(replicas("10"), ["maxReplicas"]);
    assert!(replicas("9").is_empty());
}

#[test]
fn zero_replicas_need_containment() {
    assert_eq!(invalid("ScaleDeployment", &[("replicas", "0")]), ["containment"]);
    assert!(invalid("ScaleDeployment", &[("replicas", "0"), ("containment", "true")]).is_empty());
}

#[test]
fn unusable_actions_are_refused_with_reason() {
    let world = deployment();
    for (kind, params, reason) in [
        ("Reboot", &[][..], "There is no action"),
        ("SuspendJob", &[], "applies to Job"),
        ("ScaleDeployment", &[("replicas", "2")], "would change nothing"),
        (
            "RollbackDeployment",
            &[("toRevision", "7")],
            "revision 7 does not exist",
        ),
        (
            "AdjustResources",
            &[("memory_limit", "1Mi"), ("memory_request", "1Gi")],
            "below the request",
        ),
        (
            "PatchConfig",
            &[("configmap", "../secrets/a"), ("a", "b")],
            "is not the name of a ConfigMap",
        ),
        ("ExecDiagnostic", &[("command", "env")], "runs only the commands"),
        ("ExecDiagnostic", &[("command", "df -h; env")], "runs only the commands"),
    ] {
        assert_contains(&world.refusal(kind, params), reason);
    }
    let twice = world.prepare_all(&[action("DeletePod", &[]), action("DeletePod", &[])]);
    assert_contains(&twice.unwrap_err().reason, "only once");
}

#[test]
fn limit_range_bounds_resources() {
    let mut world = deployment();
    world.0.push(serde_json::json!({
        "apiVersion": "v1",
        "kind": "LimitRange",
        "metadata": {"name": "small", "namespace": "shop"},
        "spec": {"limits": [{"type": "Container", "max": {"memory": "1Gi"}}]},
    }));
    world.prepare("AdjustResources", &[("memory_limit", "1024Mi")]);
    let refusal = world.refusal("AdjustResources", &[("memory_limit", "2Gi")]);
    assert_contains(&refusal, "LimitRange small allows at most 1Gi of memory");
}

#[test]
fn unknown_parameter_is_reported() {
    let fix = deployment().prepare("RollbackDeployment", &[("revision", "1")]);
    assert_eq!(
        fix.warnings,
        ["RollbackDeployment has no parameter revision, so it is ignored."]
    );
}

#[test]
fn millibytes_and_overflows_are_refused() {
    let validate = |name, value| actions::validate(&action("AdjustResources", &[(name, value)]));
    assert!(validate("memory_limit", "512m").is_err());
    assert!(validate("cpu_limit", "1e999").is_err());
    assert!(validate("memory_limit", "512M").is_ok());
    assert!(validate("cpu_limit", "512m").is_ok());
}
