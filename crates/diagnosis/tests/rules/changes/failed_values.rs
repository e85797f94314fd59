//! A manifest sets a failed value again only if it has all that the fix has replaced.

use opsdeck_api::failed_value::{FailedIncident, FailedValue};
use opsdeck_diagnosis::{FailureText, ResourceRef, failed_fields, sets_failed_value};
use serde_json::{Value, json};

fn deployment(container: Value) -> Value {
    let mut containers = json!([container]);
    containers[0]["name"] = "app".into();
    let spec = json!({"selector": {}, "template": {"spec": {"containers": containers}}});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec})
}

fn learned(failed: &Value, repaired: &Value) -> FailedValue {
    let object = ResourceRef::new(failed["kind"].as_str().unwrap(), "shop", "web");
    FailedValue {
        fields: failed_fields(&object, &opsdeck_fields::changes(failed, repaired)),
        incident: FailedIncident {
            number: Some("INC-20261224-002".into()),
            outage_seconds: 14 * 60,
            ..FailedIncident::default()
        },
        ..FailedValue::default()
    }
}

#[test]
fn amount_matches_in_any_notation() {
    let limit = |memory: Value, image| deployment(json!({"image": image, "resources": {"limits": {"memory": memory}}}));
    let mut value = learned(&limit("64Mi".into(), "web:1"), &limit("512Mi".into(), "web:1"));
    for (memory, is_set) in [
        (json!("64Mi"), true),
        (json!(67_108_864), true),
        (json!("65Mi"), false),
        (json!(null), false),
    ] {
        assert_eq!(
            sets_failed_value(&limit(memory.clone(), "web:2"), &value),
            is_set,
            "{memory}"
        );
    }
    value.affected.push("cart".into());
    assert_eq!(
        FailureText::new(&value).of_return(),
        "This has failed before: a memory limit of 64Mi caused INC-20261224-002 (14 min, cart failed too). \
         512Mi repaired it."
    );
}

#[test]
fn missing_variable_needs_its_container() {
    let with = deployment(json!({"env": [{"name": "REGION", "value": "eu"}]}));
    let mut without = deployment(json!({}));
    let value = learned(&without, &with);
    assert!(sets_failed_value(&without, &value) && !sets_failed_value(&with, &value));
    without["spec"]["template"]["spec"]["containers"][0]["name"] = "other".into();
    assert!(!sets_failed_value(&without, &value));
}

#[test]
fn values_of_one_fix_count_together() {
    let release = |image: &str, mode: &str| deployment(json!({"image": image, "args": [mode]}));
    let value = learned(&release("web:2", "--fast"), &release("web:1", "--safe"));
    assert!(sets_failed_value(&release("web:2", "--fast"), &value));
    assert!(!sets_failed_value(&release("web:3", "--fast"), &value));
}

#[test]
fn file_matches_by_its_changed_lines() {
    let file = |stock: u32, mail: u32| {
        let text = format!("stock:\n  timeout: {stock}\nmail:\n  password: hunter2\n  timeout: {mail}\n");
        json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"app.yaml": text}})
    };
    let value = learned(&file(5, 3000), &file(3000, 3000));
    assert_eq!(value.fields[0].failed, json!(["stock: timeout: 5"]));
    assert!(sets_failed_value(&file(5, 10), &value));
    assert!(!sets_failed_value(&file(3000, 5), &value));
}

#[test]
fn restart_teaches_no_value() {
    let (before, mut after) = (deployment(json!({})), deployment(json!({})));
    after["spec"]["template"]["metadata"]["annotations"]["kubectl.kubernetes.io/restartedAt"] = "now".into();
    assert_eq!(learned(&before, &after).fields, []);
}

#[test]
fn limit_below_failed_one_matches() {
    let limit = |memory: &str| deployment(json!({"resources": {"limits": {"memory": memory}}}));
    let too_low = learned(&limit("64Mi"), &limit("512Mi"));
    assert!(sets_failed_value(&limit("32Mi"), &too_low) && !sets_failed_value(&limit("0"), &too_low));
    let too_high = learned(&limit("64Gi"), &limit("512Mi"));
    assert!(!sets_failed_value(&limit("512Mi"), &too_high));
}
