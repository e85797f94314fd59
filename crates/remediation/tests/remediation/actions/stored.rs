//! Paths and hashes as released versions have stored them.
//!
//! Never update these snapshots: a stored path would name another field, and a fix that waits for
//! approval would lose its votes.

use super::{
    World, action,
    objects::{object, with},
};
use opsdeck_diagnosis::manifest_changes;
use opsdeck_remediation::{
    diff,
    fields::{self, FieldPath},
};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

const POD: &str = "spec.template.spec";

fn deployment() -> Value {
    let container = json!({
        "name": "app",
        "image": "web:2",
        "args": ["-v"],
        "env": [{"name": "MODE", "value": "a"}, {"name": "80", "value": "b"}],
        "ports": [{"containerPort": 80}],
        "volumeMounts": [{"name": "data", "mountPath": "/var/lib.d"}],
    });
    let pod = json!({
        "containers": [container],
        "hostAliases": [{"ip": "10.0.0.1", "hostnames": ["db"]}],
        "tolerations": [{"key": "example.com/gpu", "effect": "NoSchedule"}],
        "volumes": [{"name": "data", "configMap": {"name": "web", "items": [{"key": "a", "path": "a"}]}}],
    });
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": pod});
    let spec = json!({"replicas": 2, "template": template});
    object("Deployment", "web", json!({"spec": spec}))
}

fn service() -> Value {
    let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": "http"}]});
    object("Service", "web", json!({"spec": spec}))
}

/// Returns every form in which two versions are compared.
fn comparisons(before: &Value, after: &Value) -> String {
    let reported = manifest_changes(before, Some(after)).into_iter();
    let reported = Vec::from_iter(reported.map(|it| json!([it.field, it.from, it.to, it.earlier])));
    format!(
        "  reported: {}\n  written: {}\n  shown: {}\n  JSON patch: {}\n  merge patch: {}\n",
        json!(reported),
        json!(fields::changes(before, after)),
        json!(Vec::from_iter(
            diff::lines(before, after, |_| {})
                .iter()
                .map(|line| format!("{:?} {}", line.change, line.text))
        )),
        fields::json_patch(before, after),
        fields::merge_patch(before, after),
    )
}

#[test]
fn paths_parse_and_print_as_released() {
    let object = json!({"data": {"0": "a"}, "spec": {"ports": [{"port": 80}], "map": {"a.b": 1}}});
    let (deep, long) = ("a.".repeat(33), "a".repeat(1025));
    let paths = "spec.replicas .spec..replicas. spec.containers[app].env[MODE].value spec.ports[port=80].targetPort \
        spec.ports[port=-1] spec.ports[port=http] spec.ports[0] spec.ports[+1] spec.ports[007] spec.ports[http] \
        spec.ports[name=http] spec.env[name=80] spec.env[name=a=b] spec.taints[key=80] spec.ports[] spec.ports[=] \
        spec.taints[key=example.com/gpu].effect spec.volumeMounts[mountPath=/var/lib.d] spec.rules[0][1]host \
        spec.map[a.b] spec.map[a=b] spec.map[] spec.map[a[b] spec.map.a/b spec.absent[a.b] data[0] data.0 \
        data[app.yaml] metadata.annotations[example.com/a~b] spec.selector[app.kubernetes.io/name] \
        spec.resources.limits[nvidia.com/gpu] spec.labels[a][b] [spec].ports spec.größe . \
        spec.ports[0 spec.ports[0. spec.ports] data[a]b] a]b[";
    let lines = paths.split(' ').chain(["", &deep[2..], &deep, &long]).map(|text| {
        let result = match FieldPath::from(text).resolve(&object) {
            Ok(path) => format!("{} {}", fields::text(&path), json!(path)),
            Err(error) => error.to_string(),
        };
        format!("{text:.70}\n  {result}\n")
    });
    insta::assert_snapshot!("paths", lines.collect::<String>());
}

#[test]
fn fixes_keep_their_hashes() {
    let taints = json!({"spec": {"taints": [{"key": "gpu", "effect": "NoSchedule"}]}});
    let rules = json!({"spec": {"rules": [{"host": "a.example.com", "http": {"paths": [{"path": "/"}]}}]}});
    let config = object("ConfigMap", "web", json!({"data": {"app.yaml": "a: 1\nb: 2\n"}}));
    let of_pod = [
        ("containers[app].image", "web:1"),
        ("containers[app].args", r#"["-q", "-v"]"#),
        ("containers[app].env[MODE]", "b"),
        ("containers[app].env[name=80].value", "c"),
        ("containers[app].env[NEW]", "1"),
        ("containers[app].ports[containerPort=81]", r#"{"containerPort": 81}"#),
        ("containers[app].resources.limits[nvidia.com/gpu]", "1"),
        ("containers[0].volumeMounts[mountPath=/var/lib.d].readOnly", "true"),
        ("securityContext.runAsUser", "1000"),
        ("tolerations[key=example.com/gpu]", "null"),
        ("volumes[data].configMap.items[0].path", "b"),
    ];
    let of_pod = of_pod.map(|(field, value)| (deployment(), format!("{POD}.{field}"), value));
    let others = [
        (service(), "spec.ports[port=80].targetPort", "8080"),
        (service(), "spec.ports[port=81]", r#"{"port": 81}"#),
        (service(), "spec.selector[app.kubernetes.io/name]", "web"),
        (object("Node", "node-1", taints), "spec.taints[key=gpu]", "null"),
        (
            object("Ingress", "web", rules),
            "spec.rules[0].http.paths[path=/].path",
            "/a",
        ),
        (config, "data[app.yaml]", r#""a: 1\nb: 3\n""#),
    ];
    let others = others.map(|(object, field, value)| (object, field.to_owned(), value));
    let lines = of_pod.into_iter().chain(others).map(|(object, field, value)| {
        let actions = [action("RevertField", &[("field", &field), ("value", value)])];
        let fix = World(vec![object]).prepare_all(&actions).unwrap();
        let request = json!(fix.operations[0].request);
        format!("{field} = {value}\n  {}\n  {request}\n", fix.hash())
    });
    insta::assert_snapshot!("hashes", lines.collect::<String>());
}

#[test]
fn keyed_lists_compare_as_released() {
    let cases = json!([
        ["containers", [{"name": "a", "image": "a:1"}], [{"name": "b", "image": "b:1"}, {"name": "a", "image": "a:2"}]],
        ["env", [{"name": "A", "value": "1"}, {"name": "A", "value": "2"}], [{"name": "A"}, {"name": "7"}]],
        ["taints", [{"key": "a/b", "value": "1"}], [{"key": "a/b", "value": "2"}, {"key": "c"}]],
        ["volumeMounts", [{"name": "a", "mountPath": "/a"}], [{"name": "b", "mountPath": "/a"}]],
        ["ports", [{"port": 80}], [{"port": 81}]],
        ["ports", [{"port": 80}, {"port": 81}], [{"port": 81}]],
        ["rules", [{"host": "a.b"}], [{"host": "a.b"}, {"host": "c[d]"}]],
        ["args", ["-a", "-b", "-c"], ["-b"]],
        ["labels", null, {"a.b/c": "1", "d[e]": "2", "f~g": "3"}],
        ["securityContext", {"runAsUser": 1}, null],
    ]);
    let lines = cases.as_array().unwrap().iter().map(|case| {
        let [before, after] = [1, 2].map(|at| with_field(case[0].as_str().unwrap(), &case[at]));
        format!("{case}\n{}", comparisons(&before, &after))
    });
    insta::assert_snapshot!("lists", lines.collect::<String>());
}

/// Each line of the snapshot covers all pairs of the values under one name.
#[test]
fn all_pairs_compare_as_released() {
    let values = json!([
        null, "a", 1, {}, {"a": 1}, {"a": {"b": 1}, "c.d": {"e": 1}}, {"limits": {"cpu": "1"}}, [], ["a"], ["a", "b"],
        [{}], [{"a": 1}], [{"a": 2}, {"a": 1}], [["a"]], [{"name": "a"}, "b"],
        [{"name": "a", "value": "1"}], [{"name": "a", "value": "2"}, {"name": "b"}], [{"name": "b"}, {"name": "a"}],
        [{"name": "a", "image": "1"}, {"name": "a", "image": "2"}], [{"name": "10"}, {"name": "9"}], [{"name": "a[0]"}],
        [{"name": 1}], [{"name": true}], [{"name": "a", "key": "k", "mountPath": "/a", "port": 80}],
        [{"key": "k", "value": "1"}], [{"key": "k"}, {"key": "7"}], [{"key": "k"}, {"key": "k", "effect": "a"}],
        [{"name": "b", "mountPath": "/a"}, {"name": "b", "mountPath": "/b"}], [{"port": 80}], [{"port": 80}, {"port": 9}],
        [{"port": {"number": 80}}], [{"containerPort": 80}], [{"containerPort": 80}, {"containerPort": 81}],
        [{"host": "a.b"}], [{"host": "a.b", "path": "/"}, {"host": "a.b", "path": "/a"}], [{"ip": "10.0.0.1"}],
        [{"name": "a", "args": ["-a"], "env": [{"name": "A", "value": "1"}]}],
    ]);
    let names = "containers env hostAliases labels other other.key ports resources securityContext selector taints \
        tolerations volumeMounts";
    let lines = names.split(' ').map(|name| {
        let objects = Vec::from_iter(values.as_array().unwrap().iter().map(|value| with_field(name, value)));
        let mut hash = Sha256::new();
        for before in &objects {
            objects.iter().for_each(|after| hash.update(comparisons(before, after)));
        }
        format!("{name} {}\n", hex::encode(hash.finalize()))
    });
    insta::assert_snapshot!("pairs", lines.collect::<String>());
}

fn with_field(name: &str, value: &Value) -> Value {
    with(json!({"kind": "Service", "spec": {}}), json!({"spec": {name: value}}))
}
