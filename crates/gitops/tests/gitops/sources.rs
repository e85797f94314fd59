//! The sources that owners name, and edits in them.

mod blame;
mod feeds;
mod generated;
mod helm;
mod indirect;
mod kustomize;
mod owners;
mod shared;

use crate::versions;
use opsdeck_gitops::{
    Error,
    edit::{self, Edit, Files},
    sources::{Sources, Tree},
};
use opsdeck_remediation::PreparedFix;
use serde_json::{Value, json};

const URL: &str = "https://git.test/acme/deploy.git";
const IMAGE: &str = "registry.test:5000/acme/web";

/// Returns the Deployment shop/web as the cluster has it.
fn live(labels: Value) -> Value {
    let container = json!({
        "name": "app",
        "image": format!("{IMAGE}:2.0"),
        "envFrom": [{"configMapRef": {"name": "settings-5f7h8k9m2t"}}],
    });
    json!({
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web", "namespace": "shop", "labels": labels},
        "spec": {"template": {"spec": {"containers": [container, {"name": "proxy", "image": "envoy:2.0"}]}}},
    })
}

fn argo_labels(application: &str) -> Value {
    json!({"app.kubernetes.io/instance": application})
}

fn flux_labels(group: &str, namespace: &str, name: &str) -> Value {
    json!({format!("{group}.toolkit.fluxcd.io/name"): name, format!("{group}.toolkit.fluxcd.io/namespace"): namespace})
}

/// Returns an Application that lists the Deployment of its own name.
fn application(name: &str, mut source: Value) -> Value {
    source["repoURL"] = URL.into();
    json!({
        "kind": "Application",
        "metadata": {"name": name, "namespace": "argocd"},
        "spec": {"source": source, "destination": {"server": "https://kubernetes.default.svc"}},
        "status": {"resources": [{"kind": "Deployment", "namespace": "shop", "name": name}]},
    })
}

/// Returns an Application with a parent, which deploys it from the directory `apps`.
fn with_parent(mut child: Value) -> Vec<Value> {
    let mut parent = application("root", json!({"path": "apps"}));
    parent["status"]["resources"] = json!([{"kind": "Application", "namespace": "argocd", "name": "web"}]);
    child["metadata"]["labels"] = argo_labels("root");
    vec![child, parent]
}

/// Returns the Kustomization flux/apps with one object, and its GitRepository.
fn flux(path: &str, member: &str) -> Vec<Value> {
    let metadata = json!({"name": "apps", "namespace": "flux"});
    let kustomization = json!({
        "kind": "Kustomization",
        "metadata": metadata,
        "spec": {"path": path, "sourceRef": {"kind": "GitRepository", "name": "apps"}},
        "status": {"inventory": {"entries": [{"id": member}]}},
    });
    let spec = json!({"url": URL, "ref": {"branch": "main"}});
    vec![
        kustomization,
        json!({"kind": "GitRepository", "metadata": metadata, "spec": spec}),
    ]
}

fn under_argo(cluster: &[Value]) -> Sources {
    Sources::of(&live(argo_labels("web")), cluster).unwrap().unwrap()
}

fn under_flux(cluster: &[Value]) -> Sources {
    Sources::of(&live(flux_labels("kustomize", "flux", "apps")), cluster)
        .unwrap()
        .unwrap()
}

/// Returns the sources under the HelmRelease shop/web, which Flux deploys from `path`.
fn under_release(path: &str, spec: Value) -> Sources {
    let mut cluster = flux(path, "shop_web_helm.toolkit.fluxcd.io_HelmRelease");
    let metadata = json!({"name": "web", "namespace": "shop", "labels": flux_labels("kustomize", "flux", "apps")});
    cluster.push(json!({"kind": "HelmRelease", "metadata": metadata, "spec": spec}));
    Sources::of(&live(flux_labels("helm", "shop", "web")), &cluster)
        .unwrap()
        .unwrap()
}

/// Reads only the files that the sources ask for.
fn tree(sources: &Sources, marked: &[(&str, &str)]) -> Tree {
    let files: Files = marked
        .iter()
        .map(|(path, text)| (path.to_string(), versions(text).0))
        .collect();
    let (checkout, mut tree) = (sources.checkouts()[0], Tree::default());
    tree.paths.extend(files.keys().cloned());
    loop {
        let wanted = [
            sources.wanted(checkout, &tree),
            sources.wanted_by_others(checkout, &tree),
        ]
        .concat();
        if wanted.is_empty() {
            return tree;
        }
        tree.texts
            .extend(wanted.iter().map(|path| (path.clone(), Some(files[path].clone()))));
    }
}

fn edit(sources: &Sources, fix: &PreparedFix, marked: &[(&str, &str)]) -> Result<Edit, Error> {
    edit::in_sources(fix, sources, sources.checkouts()[0], &tree(sources, marked))
}

/// Asserts that the fix makes exactly the marked edits, and returns the warnings.
#[track_caller]
fn assert_edits(sources: &Sources, fix: &PreparedFix, marked: &[(&str, &str)]) -> String {
    let changed = marked.iter().filter(|(_, text)| text.contains('→'));
    let expected: Files = changed
        .map(|(path, text)| (path.to_string(), versions(text).1))
        .collect();
    let edit = edit(sources, fix, marked);
    assert_eq!(edit.as_ref().map(|edit| &edit.files), Ok(&expected), "{marked:#?}");
    opsdeck_api::Phrase::join(edit.unwrap().warnings, "\n").into()
}

#[track_caller]
fn assert_refused(sources: &Sources, fix: &PreparedFix, files: &[(&str, &str)], reason: &str) {
    let error = edit(sources, fix, files).unwrap_err();
    assert!(error.to_string().contains(reason), "{error}");
}

fn more_memory(from: impl Into<Value>) -> PreparedFix {
    crate::fix(crate::container("resources limits memory", from, "1Gi"))
}

fn manifest(tag: &str, memory: &str) -> String {
    crate::deployment(&format!(
        "- name: app\n  image: {IMAGE}:{tag}\n  resources: {{limits: {{memory: {memory}}}}}"
    ))
}

fn indented(text: &str, spaces: usize) -> String {
    text.lines().map(|line| " ".repeat(spaces) + line + "\n").collect()
}
