//! Paths, comparisons and patches of `opsdeck_fields`.

use opsdeck_diagnosis::manifest_changes;
use opsdeck_remediation::fields::{self, FieldPath};
use proptest::{collection, prelude::*, sample::select};
use serde_json::{Value, json};

/// Few different words, so that two objects have much in common.
fn object() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![select(&["a", "b"]).prop_map(Value::from), Just(json!(1))];
    let value = leaf.prop_recursive(3, 24, 3, |inner| {
        let keys = select(&["env", "labels", "taints", "a.b/c~d", "a[b", "a=b", "0", ""]);
        let map = collection::btree_map(keys, inner.clone(), 1..4).prop_map(|map| json!(map));
        let list = |key: &'static str, ids: Value| {
            let item = (select(ids.as_array().unwrap().clone()), inner.clone());
            let item = item.prop_map(move |(id, value)| json!({key: id, "value": value}));
            collection::vec(item, 1..4).prop_map(Value::from)
        };
        prop_oneof![
            map,
            list("name", json!(["a", "b.c", "80", "a=b"])),
            list("key", json!(["a/b", "80", "c"])),
            list("port", json!([80, 81, "http"])),
            collection::vec(inner.clone(), 1..3).prop_map(Value::from),
        ]
    });
    let spec = collection::btree_map(select(&["env", "taints"]), value, 1..3);
    spec.prop_map(|spec| json!({"spec": spec}))
}

proptest! {
    #[test]
    fn printed_path_resolves_to_its_field(before in object(), after in object()) {
        let reported = fields::reported_changes(Vec::new(), &before, &after);
        for change in reported.iter().chain(&fields::changes(&before, &after)) {
            let (object, value) = if change.to.is_some() { (&after, &change.to) } else { (&before, &change.from) };
            let path = FieldPath::from(fields::text(&change.path)).resolve(object).unwrap();
            prop_assert_eq!(&path, &change.path);
            prop_assert_eq!(fields::get(object, &path), value.as_ref());
        }
    }

    #[test]
    fn any_text_is_stored_unchanged(text in r"[a0.=\[\]é]{0,12}") {
        let path: FieldPath = serde_json::from_value(json!(text)).unwrap();
        prop_assert_eq!(json!(path), json!(text));
        prop_assert_eq!(path.to_string(), text);
    }

    #[test]
    fn changes_lead_to_the_new_object(before in object(), after in object()) {
        let mut object = before.clone();
        for change in fields::changes(&before, &after) {
            prop_assert!(fields::set(&mut object, &change.path, change.to));
        }
        // Removing all entries leaves an empty map or list, which equals an absent one.
        prop_assert_eq!(without_empty(&object), after);
    }

    #[test]
    fn patches_lead_to_the_new_object(before in object(), after in object()) {
        let (mut patched, mut merged) = (before.clone(), before.clone());
        let patch: json_patch::Patch = serde_json::from_value(fields::json_patch(&before, &after)).unwrap();
        json_patch::patch(&mut patched, &patch).unwrap();
        json_patch::merge(&mut merged, &fields::merge_patch(&before, &after));
        prop_assert_eq!([&patched, &merged], [&after; 2]);
    }
}

fn without_empty(value: &Value) -> Value {
    match value {
        Value::Array(items) => items.iter().map(without_empty).collect(),
        Value::Object(members) => (members.iter())
            .map(|(key, member)| (key, without_empty(member)))
            .filter(|(_, member)| *member != json!({}) && *member != json!([]))
            .collect(),
        _ => value.clone(),
    }
}

#[test]
fn reported_name_with_equals_sign_resolves() {
    let object = |value| json!({"kind": "Service", "spec": {"rules": [{"name": "a=b", "value": value}]}});
    let change = manifest_changes(&object(1), Some(&object(2))).remove(0);
    assert_eq!(change.field, "spec.rules[name=a=b].value");
    let path = change.field.resolve(&object(2)).unwrap();
    assert_eq!(fields::get(&object(2), &path), Some(&json!(2)));
}

#[test]
fn custom_arguments_may_be_a_map() {
    let object = |spec| json!({"apiVersion": "example.com/v1", "kind": "Task", "spec": spec});
    let after = object(json!({"command": true, "step": {"args": {"size": 1}}}));
    let changes = manifest_changes(&object(json!({})), Some(&after));
    let values = Vec::from_iter(changes.iter().filter_map(|change| change.to.as_deref()));
    assert_eq!(values, ["true", r#"{"args":{"size":1}}"#]);
}

#[test]
fn overlong_path_is_not_reported() {
    let object = |value| json!({"a".repeat(fields::MAX_PATH_BYTES + 1): value, "b": value});
    let changes = fields::reported_changes(Vec::new(), &object(1), &object(2));
    assert_eq!(Vec::from_iter(changes.iter().map(|it| fields::text(&it.path))), ["b"]);
}

#[test]
fn strategic_patch_names_items_by_merge_key() {
    let present = json!({
        "ports": [{"name": "http", "port": 80}, {"name": "a", "port": 53}, {"name": "b", "port": 53}],
        "env": [{"name": "80", "value": "a"}],
        "tolerations": [{"key": "gpu"}],
        "probe": {"exec": {}},
    });
    let patch = |path: &str, value: Value| {
        let (mut patch, path) = (Value::Null, FieldPath::from(path).resolve(&present).unwrap());
        fields::add_to_strategic_patch(&mut patch, &present, &path, &value).map(|()| patch)
    };
    let port = json!({"ports": [{"port": 80, "targetPort": 81}]});
    for item in ["http", "port=80", "0"] {
        assert_eq!(patch(&format!("ports[{item}].targetPort"), json!(81)).unwrap(), port);
    }
    let deletion = json!({"env": [{"name": "80", "$patch": "delete"}]});
    assert_eq!(patch("env[name=80]", Value::Null).unwrap(), deletion);
    let probe = json!({"probe": {"exec": null, "grpc": {}}});
    assert_eq!(patch("probe", json!({"grpc": {}})).unwrap(), probe);
    // A new key, an ambiguous key, a list without a merge key, and a whole list that is merged.
    assert_eq!(patch("ports[http].port", json!(81)), None);
    assert_eq!(patch("ports[a].targetPort", json!(81)), None);
    assert_eq!(patch("tolerations[key=gpu]", Value::Null), None);
    assert_eq!(patch("env", json!([{"name": "B"}])), None);
}
