//! A repository that is registered for all namespaces.

use crate::{assert_edits_in, registration::repository, rollback, versions, web};
use opsdeck_gitops::{
    edit::{self, Scope},
    registration::Registration,
};
use serde_json::json;

const VALUES: &str = "image: registry.test:5000/acme/web:«2.0→1.9»\n";

fn scope(resource: &str) -> Scope {
    let spec = json!({"url": "https://git.test/acme/deploy"});
    let registration = Registration::new(&repository("opsdeck", "deploy", resource, spec));
    registration.unwrap().scope
}

fn overlay(namespace: &str) -> String {
    format!("namespace: {namespace}\nresources: [../base]\n")
}

#[test]
fn file_of_another_team_is_not_edited() {
    let (manifest, shop, bank) = (web(), overlay("shop"), overlay("bank"));
    let base = ("base/web.yaml", manifest.as_str());
    let images = "images: [{name: registry.test:5000/acme/web, newTag: '2.0'}]";
    let release =
        format!("apiVersion: v2\nkind: HelmRelease\nmetadata: {{namespace: bank}}\nspec:\n  values:\n    {VALUES}");
    for files in [
        &[("bank/web.yaml", manifest.as_str())][..],
        &[("clusters/shop/bank/web.yaml", &manifest)],
        &[("bank/values.yaml", VALUES)],
        &[("bank/kustomization.yaml", images)],
        &[("release.yaml", &release)],
        &[base, ("bank/kustomization.yaml", &bank)],
        &[
            base,
            ("bank/kustomization.yaml", &bank),
            ("shop/kustomization.yaml", &shop),
        ],
        &[base, ("base/kustomization.yaml", "resources: [web.yaml, .]")],
    ] {
        let files = files.iter().map(|(path, text)| (path.to_string(), versions(text).0));
        let files = files.collect();
        for resource in ["*/*/*", "Deployment/*/web"] {
            let error = edit::apply(&rollback(), &files, scope(resource)).unwrap_err();
            assert!(error.to_string().contains("register the paths of shop"), "{error}");
        }
    }
}

#[test]
fn file_of_own_namespace_is_edited() {
    let (manifest, shop) = (web(), overlay("shop"));
    let named = manifest.replace("name: web", "name: web\n  namespace: shop");
    let foreign = versions(&manifest).0;
    let flux = "kind: Kustomization\nspec: {path: ./apps/web/, targetNamespace: shop}";
    let argo = "kind: Application\nspec:\n  destination: {namespace: shop}\n  \
                source: {path: chart, helm: {valueFiles: [../prod/values.yaml]}}";
    for files in [
        &[("web.yaml", named.as_str())][..],
        &[
            ("base/app/web.yaml", &manifest),
            ("base/kustomization.yaml", "resources: [app/web.yaml]"),
            ("prod/kustomization.yaml", &shop),
        ],
        &[("apps/web/web.yaml", &manifest), ("flux.yaml", flux)],
        &[("prod/values.yaml", VALUES), ("argo.yaml", argo)],
    ] {
        let files = [files, &[("bank/web.yaml", &foreign)]].concat();
        assert_edits_in(scope("*/*/*"), &rollback(), &files);
    }
    assert_edits_in(scope("*/shop/*"), &rollback(), &[("web.yaml", &manifest)]);
}
