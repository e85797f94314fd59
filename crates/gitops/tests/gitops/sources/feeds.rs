//! The files and lines that feed an object.

use super::*;

/// Asserts that exactly the lines that end in `# own` concern the object.
#[track_caller]
fn assert_feed(sources: &Sources, files: &[(&str, &str)]) {
    let feed = sources.feed(sources.checkouts()[0], &tree(sources, files));
    for (path, text) in files {
        assert_eq!(feed.has(path), text.contains("# own"), "{path}");
        for (index, line) in text.lines().enumerate() {
            assert_eq!(feed.concerns(path, index), line.ends_with("# own"), "{path}: {line}");
        }
    }
}

#[test]
fn entries_of_other_objects_are_excluded() {
    let overlay = "\
resources: # own
- all.yaml # own
- cart.yaml
images: # own
- name: envoy # own
  newTag: v2 # own
- name: cart
  newTag: v2
configMapGenerator: # own
- {name: cart, envs: [cart.env]}
- {name: settings, envs: [web.env]} # own
patches: # own
- target: {name: web} # own
  patch: | # own
    spec: {replicas: 2} # own
- target: {name: cart}
  patch: |
    spec: {replicas: 2}
";
    let all = "kind: Service\n--- # own\nkind: Deployment # own\nmetadata: {name: web} # own\n---\nkind: Job\n";
    let files = [
        ("prod/kustomization.yaml", overlay),
        ("prod/all.yaml", all),
        ("prod/cart.yaml", "kind: Deployment\nmetadata: {name: cart}"),
        ("prod/web.env", "A=1 # own"),
        ("prod/cart.env", "A=1"),
    ];
    assert_feed(&under_flux(&flux("./prod", "shop_web_apps_Deployment")), &files);
}

#[test]
fn chart_feeds_without_other_environments() {
    let mut owner = application("web", json!({"path": "chart", "helm": {"valueFiles": ["prod.yaml"]}}));
    let worker = json!({"kind": "Deployment", "namespace": "shop", "name": "web-worker"});
    owner["status"]["resources"].as_array_mut().unwrap().push(worker);
    let files = [
        ("chart/Chart.yaml", "appVersion: v2 # own"),
        ("chart/prod.yaml", "tag: v2 # own\nworker:\n  tag: v2\nport: 80 # own"),
        ("chart/staging.yaml", "tag: v2"),
        ("chart/templates/config.yaml", "{{ .Files.Get \"app.conf\" }} # own"),
        (
            "chart/templates/b.yaml",
            "metadata:\n  name: {{ .Release.Name }}-worker",
        ),
        ("chart/app.conf", "a=1 # own"),
        ("apps/web.yaml", "{kind: Application, metadata: {name: web}} # own"),
        ("apps/cart.yaml", "{kind: Application, metadata: {name: cart}}"),
    ];
    assert_feed(&under_argo(&with_parent(owner)), &files);
}

#[test]
fn shared_base_names_its_other_owners() {
    let mut cluster = ["web", "staging", "fork"].map(|name| application(name, json!({"path": name})));
    cluster[1]["spec"]["source"]["repoURL"] = "git@git.test:acme/deploy".into();
    cluster[2]["spec"]["source"]["repoURL"] = "https://git.test/acme/fork".into();
    let overlays = [
        "web/kustomization.yaml",
        "staging/kustomization.yaml",
        "fork/kustomization.yaml",
    ];
    let mut files = overlays.map(|path| (path, "resources: [../base]")).to_vec();
    files.extend([
        ("base/kustomization.yaml", "resources: [web.yaml]"),
        ("base/web.yaml", ""),
    ]);
    let sources = under_argo(&cluster);
    let fed = |path| sources.also_fed(sources.checkouts()[0], &tree(&sources, &files), path);
    assert_eq!(
        Vec::from_iter(fed("base/web.yaml").iter().map(|owner| &owner.name)),
        ["staging"]
    );
    assert_eq!(fed("web/kustomization.yaml"), []);
}
