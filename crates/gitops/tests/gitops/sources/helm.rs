//! Edits of the values of releases.

use super::*;
use crate::{container, fix, rollback};

const CHART: (&str, &str) = ("chart/Chart.yaml", "name: web\nappVersion: '2.0'\n");
const TEMPLATE: (&str, &str) = (
    "chart/templates/web.yaml",
    "{{ .Values.image.tag | default .Chart.AppVersion }} {{ toYaml .Values.resources }} {{ toYaml .Values.env }}",
);
const DEFAULTS: (&str, &str) = (
    "chart/values.yaml",
    "image: {repository: acme/web, tag: ''}\nresources: {}\nenv: []\n",
);
const RELEASE: &str = "kind: HelmRelease\nmetadata: {name: web}\nspec:\n  interval: 1m\n";

fn release(name: &str, files: &[&str]) -> Value {
    application(name, json!({"path": "chart", "helm": {"valueFiles": files}}))
}

#[test]
fn missing_key_joins_the_own_values() {
    let sources = under_argo(&[
        release("web", &["prod.yaml", "/all.yaml"]),
        release("cart", &["../all.yaml"]),
    ]);
    let variable = fix(container("env name=B", Value::Null, json!({"name": "B", "value": "b"})));
    for (fix, own) in [
        (rollback(), "debug: false\n«→image:\n  tag: \"1.9\"\n»"),
        (rollback(), "# Nothing yet.\n«→image:\n  tag: \"1.9\"\n»"),
        (
            more_memory(Value::Null),
            "«{}→resources:\n  limits:\n    memory: 1Gi»\n",
        ),
        (variable, "env:\n- name: A\n«→- name: B\n  value: b\n»"),
    ] {
        let (staging, shared) = (
            ("chart/staging.yaml", "image: {tag: '2.0'}"),
            ("all.yaml", "region: eu"),
        );
        let files = [CHART, TEMPLATE, DEFAULTS, staging, shared, ("chart/prod.yaml", own)];
        assert_eq!(assert_edits(&sources, &fix, &files), "");
    }
}

#[test]
fn shared_defaults_get_no_new_key() {
    let sources = under_argo(&[release("web", &[]), release("cart", &[])]);
    assert_refused(
        &sources,
        &rollback(),
        &[CHART, TEMPLATE, DEFAULTS],
        "no values of its own",
    );
}

#[test]
fn equal_values_of_other_components_stay() {
    let mut owner = release("web", &[]);
    let worker = json!({"kind": "Deployment", "namespace": "shop", "name": "web-mail-worker"});
    owner["status"]["resources"].as_array_mut().unwrap().push(worker);
    let sources = under_argo(&[owner]);
    let section = |name: &str| format!("{name}: {{resources: {{limits: {{memory: 64Mi}}}}}}\n");
    let others = section("mailWorker") + &section("proxy");
    let values = format!(
        "{others}{}resources: {{limits: {{memory: «64Mi→1Gi»}}}}",
        section("hook")
    );
    assert_edits(&sources, &more_memory("64Mi"), &[CHART, (DEFAULTS.0, &values)]);
    for values in [others, section("hook") + "resources: {}"] {
        assert_refused(
            &sources,
            &more_memory("64Mi"),
            &[CHART, (DEFAULTS.0, &values)],
            "no value of the release",
        );
    }
}

#[test]
fn values_have_tag_and_digest() {
    let change = fix(container(
        "image",
        format!("{IMAGE}:v2@sha256:bb"),
        format!("{IMAGE}:v1@sha256:aa"),
    ));
    for own in [
        "image: {tag: «v2@sha256:bb→v1@sha256:aa»}",
        "image: {tag: «v2→v1», digest: sha256:«bb→aa»}",
    ] {
        let files = [
            CHART,
            DEFAULTS,
            ("chart/prod/a.yaml", "image: {tag: v0}"),
            ("chart/prod/b.yaml", own),
        ];
        assert_edits(&under_argo(&[release("web", &["prod/*.yaml"])]), &change, &files);
    }
}

#[test]
fn inline_values_change_in_the_parent() {
    for helm in [
        "values: |\n  image:\n    tag: '«2.0→1.9»'\n",
        "values: 'image: {tag: \"2.0\"}'\nvaluesObject: {image: {tag: '«2.0→1.9»'}}",
        "valuesObject: {image: {tag: '2.0'}}\nparameters: [{name: image.tag, value: '«2.0→1.9»'}]",
    ] {
        let settings: Value = serde_saphyr::from_str(&versions(helm).0).unwrap();
        let cluster = with_parent(application("web", json!({"chart": "web", "helm": settings})));
        let head = "kind: Application\nmetadata: {name: web}\nspec:\n  source:\n    helm:\n";
        assert_edits(
            &under_argo(&cluster),
            &rollback(),
            &[("apps/web.yaml", &(head.to_owned() + &indented(helm, 6)))],
        );
    }
}

#[test]
fn file_of_image_updater_wins() {
    let parameters = "helm: {parameters: [{name: image.tag, value: '«2.0→1.9»'}]}";
    let files = [
        CHART,
        (DEFAULTS.0, "image: {tag: '2.0'}"),
        ("chart/.argocd-source-web.yaml", parameters),
    ];
    assert_edits(&under_argo(&[release("web", &[])]), &rollback(), &files);
}

#[test]
fn unread_values_above_prevent_the_edit() {
    let sources = under_argo(&[release("web", &["https://values.test/web.yaml"])]);
    assert_refused(
        &sources,
        &rollback(),
        &[CHART, (DEFAULTS.0, "image: {tag: '2.0'}")],
        "outside of Git",
    );
}

#[test]
fn release_follows_its_config_map() {
    let from = |name: &str| under_release("prod", json!({"valuesFrom": [{"kind": "ConfigMap", "name": name}]}));
    let (release, values) = (("prod/web.yaml", RELEASE), "image: {tag: '«2.0→1.9»'}\n");
    let config_map = format!("kind: ConfigMap\nmetadata: {{name: own}}\ndata:\n  values.yaml: |\n    {values}");
    assert_edits(&from("own"), &rollback(), &[release, ("prod/own.yaml", &config_map)]);
    let generator = "resources: [web.yaml]\nconfigMapGenerator: [{name: own, files: [values.yaml=own.yaml]}]";
    let files = [
        release,
        ("prod/kustomization.yaml", generator),
        ("prod/own.yaml", values),
    ];
    assert_edits(&from("own-5f7h8k9m2t"), &rollback(), &files);
}

#[test]
fn key_for_remote_chart_has_warning() {
    let release = format!("{RELEASE}«→  values:\n    resources:\n      limits:\n        memory: 1Gi\n»");
    let warning = assert_edits(
        &under_release("prod", json!({})),
        &more_memory("64Mi"),
        &[("prod/web.yaml", &release)],
    );
    assert!(warning.contains("uses the value resources.limits.memory"), "{warning}");
}

#[test]
fn packaged_chart_is_overridden_inline() {
    let chart =
        json!({"chart": "./chart", "sourceRef": {"kind": "GitRepository", "name": "apps", "namespace": "flux"}});
    let release = format!("{RELEASE}  chart:\n    spec: {chart}\n«→  values:\n    image:\n      tag: \"1.9\"\n»");
    let files = [CHART, (DEFAULTS.0, "image: {tag: '2.0'}"), ("prod/web.yaml", &release)];
    assert_edits(
        &under_release("prod", json!({"chart": {"spec": chart}})),
        &rollback(),
        &files,
    );
}

#[test]
fn tenants_paths_need_definition_in_git() {
    let spec = |chart: &str, files: &[&str]| {
        let source = json!({"kind": "GitRepository", "name": "apps", "namespace": "flux"});
        json!({"chart": {"spec": {"chart": chart, "valuesFiles": files, "sourceRef": source}}})
    };
    let release = format!("{RELEASE}  chart: {}\n", spec("./chart", &["own.yaml"])["chart"]);
    let overlay = "resources: [web.yaml]\npatches: [{path: patch.yaml, target: {name: web}}]";
    let files = [
        CHART,
        ("own.yaml", "a: 1"),
        ("added.yaml", "b: 1"),
        ("other/Chart.yaml", "name: other"),
        ("other/values.yaml", "c: 1"),
        ("prod/web.yaml", &release),
        ("prod/kustomization.yaml", overlay),
        (
            "prod/patch.yaml",
            "- {op: add, path: '/spec/chart/spec/valuesFiles/-', value: added.yaml}",
        ),
    ];
    for (live, expected) in [
        (
            spec("chart", &["own.yaml", "added.yaml"]),
            vec!["added.yaml", CHART.0, "own.yaml"],
        ),
        (spec("chart", &["other/values.yaml", "other/*"]), vec![CHART.0]),
        (spec("other", &[]), vec![]),
    ] {
        let sources = under_release("prod", live);
        let feed = sources.feed(sources.checkouts()[0], &tree(&sources, &files));
        assert_eq!(
            Vec::from_iter(feed.paths().filter(|path| !path.starts_with("prod/"))),
            expected
        );
    }
}
