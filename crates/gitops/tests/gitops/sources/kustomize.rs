//! Edits of directories and overlays.

use super::*;
use crate::{container, deployment, fix, rollback};

fn sources() -> Sources {
    under_argo(&[application("web", json!({"path": "prod"}))])
}

#[track_caller]
fn assert_overlay(fix: &PreparedFix, base: &str, settings: &str) -> String {
    let overlay = format!("resources: [../base]\n{settings}");
    let files = [
        ("base/kustomization.yaml", "resources: [web.yaml]"),
        ("base/web.yaml", base),
        ("prod/kustomization.yaml", &overlay),
    ];
    assert_edits(&sources(), fix, &files)
}

#[test]
fn inline_patch_takes_two_values() {
    let mut both = rollback();
    both.operations.extend(more_memory("64Mi").operations);
    let patch = indented(&manifest("«2.0→1.9»", "«64Mi→1Gi»"), 4);
    assert_overlay(
        &both,
        &manifest("2.0", "64Mi"),
        &format!("patches:\n- patch: |-\n{patch}"),
    );
}

#[test]
fn json_patch_needs_target_and_container() {
    let patch = |target: &str, container: u8, value: &str| {
        let path = format!("/spec/template/spec/containers/{container}/resources/limits/memory");
        format!("- target: {{{target}}}\n  patch: |\n    - {{op: replace, path: {path}, value: {value}}}\n")
    };
    let patches = [
        patch("name: w.*, labelSelector: 'tier notin (a,b),!canary'", 0, "«64Mi→1Gi»"),
        patch("name: web", 1, "64Mi"),
        patch("name: we", 0, "64Mi"),
        patch("labelSelector: tier=db", 0, "64Mi"),
    ];
    let settings = format!("patches:\n{}", patches.concat());
    let warning = assert_overlay(&more_memory("64Mi"), &manifest("2.0", "64Mi"), &settings);
    assert!(warning.contains("can select other objects"), "{warning}");
}

#[test]
fn tag_and_digest_change_together() {
    let change = fix(container(
        "image",
        format!("{IMAGE}:v2@sha256:bb"),
        format!("{IMAGE}:v1@sha256:aa"),
    ));
    for version in [
        "newTag: «v2@sha256:bb→v1@sha256:aa»",
        "newTag: «v2→v1», digest: sha256:«bb→aa»",
    ] {
        assert_overlay(
            &change,
            &manifest("v0", "1"),
            &format!("images: [{{name: {IMAGE}, {version}}}]"),
        );
    }
}

#[test]
fn image_policy_is_named() {
    let entry = |name, tag, policy| format!("- name: {name}\n  newTag: '{tag}' # {{\"$imagepolicy\": \"{policy}\"}}\n");
    let images = entry(IMAGE, "«2.0→1.9»", "flux:web:tag") + &entry("db", "2.0", "flux:db:tag");
    let warning = assert_overlay(&rollback(), &manifest("2.0", "1"), &format!("images:\n{images}"));
    assert!(
        warning.contains("ImagePolicy flux/web.") && !warning.contains("flux/db"),
        "{warning}"
    );
}

#[test]
fn missing_field_joins_the_patch() {
    let patch = indented(
        &deployment("- {name: app, resources: {limits: {cpu: 1«→, memory: 1Gi»}}}"),
        4,
    );
    assert_overlay(
        &more_memory(Value::Null),
        &deployment("- name: app"),
        &format!("patches:\n- patch: |\n{patch}"),
    );
}

#[test]
fn image_of_application_changes_in_parent() {
    let mut owner = application(
        "web",
        json!({"path": "prod", "kustomize": {"images": [format!("{IMAGE}:2.0")]}}),
    );
    let definition = owner.to_string().replace("2.0", "«2.0→1.9»");
    let files = [
        ("prod/kustomization.yaml", "resources: [web.yaml]"),
        ("prod/web.yaml", &manifest("2.0", "1")),
        ("apps/web.yaml", &definition),
    ];
    assert_edits(&under_argo(&with_parent(owner.clone())), &rollback(), &files);
    let reason = "spec.source.kustomize.images[0] of Application web, which no Application";
    assert_refused(&under_argo(&[owner.clone()]), &rollback(), &files, reason);
    owner["metadata"]["ownerReferences"] = json!([{"kind": "ApplicationSet", "name": "all"}]);
    assert_refused(&under_argo(&[owner]), &rollback(), &files, "the ApplicationSet all");
}

#[test]
fn directory_has_only_its_selected_files() {
    let (own, other) = (manifest("«2.0→1.9»", "1"), manifest("2.0", "1"));
    let files = [
        ("prod/web.yaml", &*own),
        ("prod/old/a/web.yaml", &other),
        ("prod-eu/web.yaml", &other),
    ];
    assert_edits(&sources(), &rollback(), &files);
    let with = |directory: Value| under_argo(&[application("web", json!({"path": "prod", "directory": directory}))]);
    assert_edits(
        &with(json!({"recurse": true, "exclude": "{old/*,x}"})),
        &rollback(),
        &files,
    );
    assert_refused(
        &with(json!({"recurse": true})),
        &rollback(),
        &files,
        "several of its sources",
    );
}

#[test]
fn refusals_give_the_true_reason() {
    for (tag, settings, reason) in [
        (
            "${TAG}",
            "resources: [web.yaml]",
            "prod/web.yaml:10 takes it from a variable",
        ),
        ("1.9", "resources: [web.yaml]", "already has the new value"),
        ("3.0", "resources: [web.yaml]", "has another value than the cluster"),
        ("2.0", "resources: [., ../prod]", "no file of its sources defines"),
        ("2.0", "resources: ['https://git.test/base']", "remote or missing"),
        ("2.0", "resources: [web.yaml]\npatches: [{patch: '['}]", "is not YAML"),
    ] {
        let files = [
            ("prod/kustomization.yaml", settings),
            ("prod/web.yaml", &manifest(tag, "1")),
        ];
        assert_refused(&sources(), &rollback(), &files, reason);
    }
}
