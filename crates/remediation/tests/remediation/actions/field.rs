use super::{
    World, action, assert_contains,
    objects::{deployment, object},
};
use opsdeck_remediation::{
    Rights, Risk,
    fields::{self, FieldPath},
};
use serde_json::{Value, json};

const CONTAINER: &str = "spec.template.spec.containers[app]";

fn service() -> World {
    let spec = json!({"selector": {"app": "wbe"}, "ports": [{"port": 80, "targetPort": "http"}]});
    World(vec![object("Service", "web", json!({"spec": spec}))])
}

/// Returns the value that the field has after the action.
fn set(mut world: World, field: &str, value: &str) -> Value {
    let fix = world.prepare("RevertField", &[("field", field), ("value", value)]);
    world.patch(&fix);
    let path = FieldPath::from(field).resolve(&world.0[0]).unwrap();
    assert_eq!(fields::text(&path), field);
    fields::get(&world.0[0], &path).cloned().unwrap_or_default()
}

#[test]
fn value_gets_type_of_its_field() {
    assert_eq!(set(service(), "spec.ports[port=80].targetPort", "8080"), 8080);
    assert_eq!(set(service(), "spec.ports[0].targetPort", "web"), "web");
    assert_eq!(set(service(), "spec.selector[example.com/version]", "2"), "2");
    assert_eq!(set(service(), "spec.selector.app", r#""web""#), "web");
    assert_eq!(
        set(service(), "spec.selector", r#"{"tier": "web"}"#),
        json!({"tier": "web"})
    );
    let variable = set(deployment(), &format!("{CONTAINER}.env[PORT]"), "80");
    assert_eq!(variable, json!({"name": "PORT", "value": "80"}));
}

#[test]
fn changes_of_one_object_are_joined() {
    let actions = [
        action("RevertField", &[("field", "spec.selector.app")]),
        action("RevertField", &[("field", "spec.selector.tier"), ("value", "web")]),
    ];
    let fix = service().prepare_all(&actions).unwrap();
    assert_eq!(fix.operations.len(), 1);
    let patch = r#"'{"spec":{"selector":{"app":null,"tier":"web"}}}'"#;
    assert_eq!(
        fix.commands,
        [format!("kubectl patch -n shop service/web --type=merge -p {patch}")]
    );
}

#[test]
fn risk_follows_kind_and_field() {
    let rate = |world: World, field: &str, value| {
        let fix = world.prepare("RevertField", &[("field", field), ("value", value)]);
        (fix.risk, fix.rights)
    };
    let (medium, high) = ((Risk::Medium, Rights::Workloads), (Risk::High, Rights::Workloads));
    assert_eq!(rate(service(), "spec.selector.app", "web"), medium);
    assert_eq!(
        rate(deployment(), &format!("{CONTAINER}.resources.limits.memory"), "1Gi"),
        medium
    );
    assert_eq!(rate(deployment(), &format!("{CONTAINER}.image"), "web:1"), medium);
    assert_eq!(rate(deployment(), &format!("{CONTAINER}.image"), "other:1"), high);
    let quota = World(vec![object("ResourceQuota", "all", json!({}))]);
    assert_eq!(rate(quota, "spec.hard[limits.cpu]", "4"), (Risk::High, Rights::All));
}

#[test]
fn privileges_come_only_from_revisions() {
    let world = deployment();
    let pull_secrets = [
        ("field", "spec.template.spec.imagePullSecrets"),
        ("value", r#"[{"name": "registry"}]"#),
    ];
    assert_eq!(world.prepare("RevertField", &pull_secrets).operations.len(), 1);
    for (field, value, reason) in [
        ("metadata.ownerReferences", "[]", "cannot set metadata.ownerReferences"),
        ("spec", "{}", "cannot set spec"),
        ("spec.replicas", "0", "containment"),
        (
            "spec.template.spec.serviceAccountName",
            "admin",
            "service account admin",
        ),
        (
            "spec.template.spec.volumes[root]",
            r#"{"name": "root", "hostPath": {"path": "/"}}"#,
            "hostPath volume",
        ),
        (
            "spec.template.spec.containers[app].securityContext.privileged",
            "true",
            "privileged",
        ),
        (
            "spec.template.spec.containers[app].envFrom",
            r#"[{"secretRef": {"name": "keys"}}]"#,
            "Secret keys",
        ),
        (
            "spec.template.spec.containers[other].image",
            "a",
            "has no spec.template",
        ),
    ] {
        assert_contains(
            &world.refusal("RevertField", &[("field", field), ("value", value)]),
            reason,
        );
    }
}

#[test]
fn own_pod_runs_no_other_code() {
    let mut world = deployment();
    world.0[0]["metadata"]["labels"]["app.kubernetes.io/name"] = "opsdeck".into();
    let refusal = world.refusal(
        "RevertField",
        &[("field", &format!("{CONTAINER}.image")), ("value", "other:1")],
    );
    assert_contains(&refusal, "can affect Opsdeck itself");
}

#[test]
fn path_beyond_limits_is_refused() {
    for (path, reason) in [
        (".a".repeat(15_000), "longer than 1024 bytes"),
        (".a".repeat(30), "more than 32 parts"),
        (".containers[app".into(), "[ without a ]"),
        (".containers]".into(), "] without a ["),
    ] {
        let field = format!("spec.template.spec{path}");
        let refusal = deployment().refusal("RevertField", &[("field", &field), ("value", "1")]);
        assert_contains(&refusal, reason);
    }
}

#[test]
fn deeply_nested_value_is_refused() {
    let nested = |levels: usize| r#"{"a":"#.repeat(levels) + "1" + &"}".repeat(levels);
    let field = format!("spec.template.spec{}", ".a".repeat(29));
    let refusal = deployment().refusal("RevertField", &[("field", &field), ("value", &nested(33))]);
    assert_contains(&refusal, "more than 64 levels");

    let policy = World(vec![object("NetworkPolicy", "web", json!({"spec": {}}))]);
    let patch = format!(r#"{{"spec": {}}}"#, nested(125));
    let refusal = policy.refusal("PatchNetworkPolicy", &[("networkPolicy", "web"), ("patch", &patch)]);
    assert_contains(&refusal, "more than 64 levels");

    // Each alias nests the one before.
    let levels = (1..100).map(|level| {
        format!(
            "a{level}: &a{level} {}*a{}{}\n",
            "[".repeat(40),
            level - 1,
            "]".repeat(40)
        )
    });
    let manifest = format!("a0: &a0 1\n{}", levels.collect::<String>());
    let config = World(vec![object(
        "ConfigMap",
        "web",
        json!({"data": {"manifest.yaml": manifest}}),
    )]);
    assert_contains(&config.refusal("ApplyManifest", &[("configmap", "web")]), "64 levels");
}

#[test]
fn map_of_wrong_type_stays_unchanged() {
    let world = World(vec![object("ConfigMap", "web", json!({"data": {}}))]);
    let actions = [
        action("RevertField", &[("field", "data"), ("value", "1")]),
        action("PatchConfig", &[("configmap", "web"), ("mode", "safe")]),
    ];
    let fix = world.prepare_all(&actions).unwrap();
    assert_eq!(super::titles(&fix), ["Set data of ConfigMap web"]);
}

#[test]
fn changes_and_their_reversal_are_exact() {
    let names = |names: &[&str]| Value::from_iter(names.iter().map(|name| json!({"name": name})));
    let lists = [
        names(&["a"]),
        names(&["a", "b"]),
        names(&["b", "a"]),
        names(&["c", "a", "b"]),
        names(&["a", "a"]),
        json!([1]),
    ];
    for (before, after) in lists
        .iter()
        .flat_map(|before| lists.iter().map(move |after| (before, after)))
    {
        let (changes, mut list) = (fields::changes(before, after), before.clone());
        assert!(
            changes
                .iter()
                .all(|change| fields::set(&mut list, &change.path, change.to.clone()))
        );
        assert_eq!(list, *after);
        assert!(
            changes
                .iter()
                .all(|change| fields::set(&mut list, &change.path, change.from.clone()))
        );
        assert_eq!(list, *before);
    }
}

#[test]
fn title_has_short_name_of_field() {
    let field = format!("{CONTAINER}.resources.limits.memory");
    let fix = deployment().prepare("RevertField", &[("field", &field), ("value", "2Gi")]);
    assert_eq!(fix.title, "Set memory limit of Deployment web");
}

#[test]
fn title_drops_start_of_path() {
    let template_label = "spec.template.metadata.labels[app]";
    for (field, name) in [
        ("spec.selector", "selector"),
        ("spec.template.spec.serviceAccountName", "serviceAccountName"),
        ("spec.template.spec.containers[app]", "container app"),
        (template_label, template_label),
    ] {
        assert_eq!(&*opsdeck_diagnosis::Change::name_of_field(field), name);
    }
}
