//! Edits of plain manifests.

use crate::{assert_edits, assert_refused, container, deployment, field, fix, fix_of, rollback, web};
use opsdeck_remediation::{FieldChange, Request};
use serde_json::{Value, json};

const NONE: Value = Value::Null;

#[track_caller]
fn assert_container_edit(field: FieldChange, marked: &str) {
    let text = deployment(marked);
    assert_edits(&fix(field.clone()), &[("web.yaml", &text)]);
    assert_edits(&fix(field), &[("web.yaml", &text.replace('\n', "\r\n"))]);
}

#[test]
fn only_the_value_changes() {
    let other = web().replace("name: web", "name: worker").replace("«2.0→1.9»", "2.0");
    let text = format!(
        "\u{feff}# Größe: café ☕\n---\n{other}---\n\n---   # web\n{}",
        web().trim_end()
    );
    let template = "{{- if .Values.enabled }}\nkind: Deployment\n{{- end }}\n";
    assert_edits(&rollback(), &[("all.yaml", &text), ("templates/web.yaml", template)]);
    assert_edits(&rollback(), &[("all.yaml", &text.replace('\n', "\r\n"))]);
}

#[test]
fn quotes_stay_and_are_added_if_needed() {
    for (new, marked) in [
        ("b", "«a→b»   # comment"),
        ("b", "\"«a→b»\"   # comment"),
        ("it's", "'«a→it''s»' # comment"),
        ("1.10", "«a→\"1.10\"»"),
        ("no", "«a→\"no\"»"),
        ("0x1f", "«a→\"0x1f\"»"),
        ("2026-01-01", "«a→\"2026-01-01\"»"),
        ("x: y # z", "«a→\"x: y # z\"»"),
        ("one\ntwo", "«'a'→\"one\\ntwo\"»"),
        ("b", "!!str «a→b»"),
        ("b", "&unused «a→b»"),
        ("b", "«>-\n      a→b»"),
    ] {
        let marked = format!("- name: app\n  env:\n  - name: MODE\n    value: {marked}\n  image: web");
        assert_container_edit(container("env name=MODE value", "a", new), &marked);
    }
}

#[test]
fn quantities_match_in_any_notation() {
    let marked = "- name: app\n  resources: {limits: {memory: «1024Mi→2Gi», cpu: 0.5}}";
    assert_container_edit(container("resources limits memory", "1Gi", "2Gi"), marked);
    let marked = "- name: app\n  resources: {limits: {cpu: «0.5→750m»}}";
    assert_container_edit(container("resources limits cpu", "500m", "750m"), marked);
}

#[test]
fn missing_fields_are_added() {
    let memory = || container("resources limits memory", NONE, "1Gi");
    for marked in [
        "- name: app # main«→\n  resources:\n    limits:\n      memory: 1Gi»\n- name: sidecar",
        "- name: app\n  resources:\n      limits:\n          cpu: 1 # one«→\n          memory: 1Gi»",
        "- name: app\n  resources:« {}→\n    limits:\n      memory: 1Gi»\n  image: web",
        "- name: app\n  resources:«→\n    limits:\n      memory: 1Gi»\n  image: web",
        "- {name: app, resources: {limits: {cpu: 1«→, memory: 1Gi»}}}",
    ] {
        assert_container_edit(memory(), marked);
    }
    let variable = container("env name=B", NONE, json!({"value": "2", "name": "B"}));
    let marked = "- name: app\n  env:\n    - name: A«→\n    - name: B\n      value: \"2\"»\n  image: web";
    assert_container_edit(variable, marked);
    let marked = "- name: app\n  livenessProbe:\n    exec: {}«→\n    timeoutSeconds: 5»";
    assert_container_edit(container("livenessProbe timeoutSeconds", 1, 5), marked);
}

#[test]
fn removed_fields_take_their_lines() {
    let probe = json!({"httpGet": {"port": 80, "scheme": "HTTP"}, "periodSeconds": 10});
    let marked = "- name: app\n«  livenessProbe:\n    httpGet: {port: 80} # new\n→»  # the image\n  image: web";
    assert_container_edit(container("livenessProbe", probe, NONE), marked);
    for marked in [
        "- name: app\n  env:\n  - name: A\n«  - name: B\n    value: x\n→»  image: web",
        "- name: app\n  env: [{name: A}«, {name: B, value: x}→»]",
        "- name: app\n  env:«\n  - {name: B, value: x}→ []»",
    ] {
        assert_container_edit(
            container("env name=B", json!({"name": "B", "value": "x"}), NONE),
            marked,
        );
    }
    assert_container_edit(
        container("command", json!(["x"]), NONE),
        "- «command: [x]\n  →»name: app",
    );
}

#[test]
fn lists_keep_their_other_items() {
    for (from, to, items) in [
        ("a b c", "a c", "  - a # first\n«  - b\n→»  - c # last"),
        ("a c", "a b c", "  - a # first\n«→  - b\n»  - c # last"),
        ("b", "a b", "«→  - a\n»  - b # last"),
        ("a b", "a x y", "  - a # first\n  - «b→x\n  - y»"),
    ] {
        let list = |words: &str| words.split(' ').collect::<Value>();
        let items = items.replace("- y", "- \"y\"");
        assert_container_edit(
            container("args", list(from), list(to)),
            &format!("- name: app\n  args:\n{items}"),
        );
    }
}

#[test]
fn block_of_text_keeps_its_indentation() {
    let text =
        "kind: ConfigMap\nmetadata: {name: web}\ndata:\n  app.conf: | # main\n      a=1\n\n      b=«2→3»\n\n  z: x\n";
    let change = field("data app.conf", "a=1\n\nb=2\n", "a=1\n\nb=3\n");
    assert_edits(&fix_of("ConfigMap", vec![change]), &[("config.yaml", text)]);
}

#[test]
fn rollback_ignores_generated_metadata() {
    let mut fix = rollback();
    let Request::Patch { fields } = &mut fix.operations[0].request else {
        panic!("not a patch");
    };
    let restart = "spec template metadata annotations kubectl.kubernetes.io/restartedAt";
    fields.push(field(restart, "2026-01-01T00:00:00Z", NONE));
    fields.push(field("spec template metadata annotations checksum/config", "a", "b"));
    assert_edits(&fix, &[("web.yaml", &web())]);
}

#[test]
fn several_places_are_refused() {
    let files = [("prod/web.yaml", &*web()), ("staging/web.yaml", &*web())];
    assert_refused(
        &rollback(),
        &files,
        "in 2 places: prod/web.yaml:10, staging/web.yaml:10. Limit spec.paths",
    );
}

#[test]
fn other_namespace_is_not_a_place() {
    let staging = web()
        .replace("name: web", "name: web\n  namespace: staging")
        .replace("«2.0→1.9»", "2.0");
    assert_edits(
        &rollback(),
        &[("prod/web.yaml", &web()), ("staging/web.yaml", &staging)],
    );
}

#[test]
fn unsafe_edits_are_refused() {
    let image = "registry.test:5000/acme/web";
    for (text, reason) in [
        (
            deployment(&format!("- {{name: app, image: '{image}:1.9'}}")),
            "already has the new value",
        ),
        (
            deployment(&format!("- {{name: app, image: '{image}:3.0'}}")),
            "web.yaml:9 has another value",
        ),
        (
            deployment(&format!("- {{name: app, image: &web '{image}:2.0'}}\n- image: *web")),
            "alias",
        ),
        (web() + "sops: {mac: x}\n", "SOPS"),
        ("[".repeat(10_000), "no manifest"),
    ] {
        assert_refused(&rollback(), &[("web.yaml", &text)], reason);
    }
    let secret = fix_of("Secret", vec![field("data password", "a", "b")]);
    assert_refused(&secret, &[], "values of a Secret");
    let restart = field(
        "spec template metadata annotations kubectl.kubernetes.io/restartedAt",
        NONE,
        "now",
    );
    assert_refused(&fix(restart), &[("web.yaml", &web())], "no value that stands in Git");
}
