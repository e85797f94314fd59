//! Edits of Kustomizations and of the values of charts.

use crate::{assert_edits, assert_edits_in, assert_refused, container, deployment, field, fix, fix_of, rollback, web};
use opsdeck_gitops::edit::Scope;

const IMAGE: &str = "registry.test:5000/acme/web";

fn base() -> String {
    deployment("- {name: app, image: web}")
}

#[test]
fn kustomization_gets_the_tag() {
    let overlay = |namespace: &str, tag: &str| {
        format!(
            "namespace: {namespace}\nresources: [../base/web.yaml]\nimages:\n- {{name: db, newTag: '2.0'}}\n- name: web\n  newName: {IMAGE}\n  newTag: {tag} # CI\n"
        )
    };
    let (prod, staging) = (overlay("shop", "\"«2.0→1.9»\""), overlay("staging", "\"2.0\""));
    let files = [
        ("base/web.yaml", &*base()),
        ("prod/kustomization.yaml", &prod),
        ("staging/kustomization.yaml", &staging),
    ];
    assert_edits(&rollback(), &files);
}

#[test]
fn kustomization_gets_name_and_digest() {
    let change = fix(container("image", "new/web@sha256:bb", "old/web@sha256:aa"));
    let text = "resources: [../base]\nimages:\n- name: new/web\n  digest: sha256:«bb→aa\n  newName: old/web»\n";
    assert_edits(&change, &[("kustomization.yml", text)]);
}

#[test]
fn renamed_image_changes_in_its_manifest() {
    let kustomization = format!("resources: [web.yaml]\nnamePrefix: w\nimages: [{{name: app, newName: '{IMAGE}'}}]\n");
    let manifest = deployment("- {name: app, image: 'app:«2.0→1.9»'}").replace("name: web", "name: eb");
    assert_edits(
        &rollback(),
        &[("kustomization.yaml", &kustomization), ("web.yaml", &manifest)],
    );
}

#[test]
fn overlay_wins_over_its_base() {
    let overlay = format!("resources: [../base/web.yaml]\nimages:\n- name: {IMAGE}\n  newTag: '«2.0→1.9»'\n");
    let base = crate::versions(&web()).0;
    assert_edits(
        &rollback(),
        &[("base/web.yaml", &base), ("prod/kustomization.yaml", &overlay)],
    );
}

#[test]
fn one_fix_changes_several_files() {
    let fields = vec![
        field("spec replicas", 2, 4),
        container("resources limits memory", "64Mi", "1Gi"),
    ];
    let patch = deployment("- name: app\n  resources: {limits: {memory: «64Mi→1Gi»}}");
    let files = [
        ("base/web.yaml", &*base()),
        (
            "prod/kustomization.yaml",
            "resources: [../base/web.yaml]\npatches: [{path: memory.yaml}]\n\
             replicas:\n- {name: db, count: 2}\n- {name: web, count: «2→4»}\n",
        ),
        ("prod/memory.yaml", &patch),
    ];
    assert_edits(&fix_of("Deployment", fields), &files);
}

#[test]
fn values_have_images_in_many_forms() {
    for text in [
        format!("image: {IMAGE}:«2.0→1.9»\n"),
        format!(
            "image:\n  repository: {IMAGE}\n  tag: «2.0→\"1.9\"» # CI\nredis:\n  image: {{repository: redis, tag: '2.0'}}\n"
        ),
        "image: {registry: 'registry.test:5000', repository: acme/web, tag: '«2.0→1.9»'}\n".into(),
        format!("image: {IMAGE}\nimageTag: '«2.0→1.9»'\n"),
        format!("worker:\n  image: {IMAGE}:2.0\nweb:\n  image: {IMAGE}:«2.0→1.9»\n"),
    ] {
        assert_edits(&rollback(), &[("chart/values.yaml", &text)]);
    }
}

#[test]
fn values_change_registry_or_repository() {
    for (from, text) in [
        (
            "old.test/web:1",
            "image: {registry: «old→new».test, repository: web, tag: 1}\n",
        ),
        (
            "new.test/wbe:1",
            "image: {registry: new.test, name: «wbe→web»}\nservice: {name: wbe}\n",
        ),
    ] {
        assert_edits(
            &fix(container("image", from, "new.test/web:1")),
            &[("Chart.yaml", "name: web"), ("values.yaml", text)],
        );
    }
}

#[test]
fn environment_values_set_the_tag_alone() {
    let defaults = format!("image: {{repository: '{IMAGE}', tag: latest}}\n");
    let files = [
        ("web/values.yaml", &*defaults),
        ("web/values-prod.yaml", "image:\n  tag: '«2.0→1.9»'\n"),
        ("cart/values-prod.yaml", "image:\n  tag: '2.0'\n"),
    ];
    assert_edits(&rollback(), &files);
}

#[test]
fn values_have_other_fields() {
    for (change, text) in [
        (field("spec replicas", 2, 4), "replicaCount: «2→4»\nretries: 2\n"),
        (
            container("resources limits memory", "64Mi", "1Gi"),
            "resources:\n  requests: {memory: 64Mi}\n  limits: {memory: «64Mi→1Gi»}\n",
        ),
        (
            container("env name=MODE value", "a", "b"),
            "env:\n  MODE: «a→b»\n  OTHER: a\n",
        ),
        (
            container("env name=MODE value", "a", "b"),
            "extraEnv:\n- {name: MODE, value: «a→b»}\n",
        ),
        (
            field("spec ports port=80 targetPort", 81, 80),
            "service: {port: 81, targetPort: «81→80»}\n",
        ),
        (field("spec maxReplicas", 3, 6), "autoscaling:\n  maxReplicas: «3→6»\n"),
    ] {
        let other_chart = crate::versions(text).0;
        assert_edits(
            &fix(change),
            &[
                ("charts/web/Chart.yaml", "name: web"),
                ("charts/web/values.yaml", text),
                ("charts/cart/values.yaml", &other_chart),
            ],
        );
    }
}

#[test]
fn helm_release_contains_values() {
    let release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: web}\nspec:\n  values:\n    replicaCount: «2→4»\n";
    assert_edits(&fix(field("spec replicas", 2, 4)), &[("apps.yaml", release)]);
}

#[test]
fn unrelated_values_need_a_dedicated_registration() {
    let (scale, files) = (
        fix(field("spec replicas", 2, 4)),
        [("web/values-web.yaml", "replicaCount: «2→4»\n")],
    );
    assert_refused(&scale, &files, "no manifest, Kustomization or values file");
    assert_edits_in(Scope::Workload, &scale, &files);
}

#[test]
fn values_of_unknown_environment_are_refused() {
    let chart = ("web/Chart.yaml", "name: web\nappVersion: '2.0'");
    let staging = ("web/values-staging.yaml", "image: {tag: '2.0'}\nreplicaCount: 2");
    let reason = "nothing shows that the release uses web/values-staging.yaml";
    assert_refused(&rollback(), &[chart, staging], reason);
    let files = [chart, staging, ("web/values-prod.yaml", "debug: false")];
    assert_refused(&fix(field("spec replicas", 2, 4)), &files, reason);
}
