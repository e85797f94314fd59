//! Values that reach an object through another object, or through a source that is not followed.

use super::{
    blame::{Repository, new_image},
    *,
};

fn deployed(members: &[&str]) -> Vec<Value> {
    let mut cluster = flux("prod", "");
    cluster[0]["status"]["inventory"]["entries"] = members.iter().map(|id| json!({"id": id})).collect();
    cluster
}

#[tokio::test]
async fn searched_value_is_reverted_if_unique() {
    let plugin = || {
        let sources = under_argo(&[application("web", json!({"path": "web", "plugin": {"name": "cue"}}))]);
        Repository::new((sources, Files::new()))
            .amend("web/app.cue", "", "tag: 1.9\npool: 5\n")
            .amend("cart/app.cue", "", "tag: 1.9\n")
    };
    let own = || plugin().commit("web/app.cue", "1.9", "2.0");
    let git = own().commit("web/app.cue", "5", "6");
    let outcome = git.judge(&[0, 2], &new_image()).await;
    outcome.assert("1", Some(&git.head_with("web/app.cue", "2.0", "1.9")));
    assert_eq!(outcome.unfollowed, "a plugin renders Application web");
    let foreign = plugin().commit("cart/app.cue", "1.9", "2.0");
    foreign.judge(&[0, 1], &new_image()).await.assert("", None);
    for doubtful in [
        own().amend("cart/app.cue", "1.9", "2.0"),
        own().amend("web/override.cue", "", "tag: 2.0\n"),
        own().amend("web/app.cue", "5", "6"),
    ] {
        doubtful.judge(&[0, 1], &new_image()).await.assert("1 untraced", None);
    }
}

#[tokio::test]
async fn umbrella_chart_outweighs_equal_tag() {
    let cluster = ["web", "webhook"].map(|name| application(name, json!({"path": format!("charts/{name}")})));
    let chart = "name: web\ndependencies:\n- name: service\n  version: 7.1.0\n  repository: https://charts.test\n";
    let git = Repository::new((under_argo(&cluster), Files::new()))
        .amend("charts/web/Chart.yaml", "", chart)
        .amend("charts/webhook/values.yaml", "", "tag: 1.9\n")
        .commit("charts/web/Chart.yaml", "7.1.0", "8.0.0")
        .commit("charts/webhook/values.yaml", "1.9", "2.0");
    let reverted = git.head_with("charts/web/Chart.yaml", "8.0.0", "7.1.0");
    let outcome = git.judge(&[0, 2], &new_image()).await;
    outcome.assert("1 by time", Some(&reverted));
}

#[tokio::test]
async fn remote_chart_outweighs_equal_tag() {
    let cluster = with_parent(application("web", json!({"chart": "service"})));
    let definition = "kind: Application\nmetadata: {name: web}\nspec:\n  source:\n    targetRevision: 7.1.0\n";
    let git = Repository::new((under_argo(&cluster), Files::new()))
        .amend("apps/web.yaml", "", definition)
        .amend("values/cart.yaml", "", "tag: 1.9\n")
        .commit("apps/web.yaml", "7.1.0", "8.0.0")
        .commit("values/cart.yaml", "1.9", "2.0");
    assert_eq!(git.judge(&[0, 2], &new_image()).await.named, "1 by time");
}

/// Returns the sources of a Kustomization whose ExternalArtifact is not followed.
fn under_unfollowed_artifact() -> Sources {
    let mut cluster = deployed(&["shop_web_apps_Deployment", "shop_web-admin_apps_Deployment"]);
    cluster[0]["spec"]["sourceRef"]["kind"] = "ExternalArtifact".into();
    cluster[0]["metadata"]["labels"] = flux_labels("kustomize", "flux", "root");
    let mut parent = flux("cluster", "flux_apps_kustomize.toolkit.fluxcd.io_Kustomization").remove(0);
    parent["metadata"]["name"] = "root".into();
    cluster.push(parent);
    under_flux(&cluster)
}

#[tokio::test]
async fn search_names_only_own_lines() {
    for (path, marked, named) in [
        ("apps/web/values.yaml", "tag: «1.9→2.0»\n", "1 untraced"),
        ("apps/web-patch.yaml", "pool: 5\n«→tag: 2.0\n»", "1 untraced"),
        (
            "apps/web/release.yaml",
            "version: «7.1.0→8.0.0»\n",
            "1 by time untraced",
        ),
        ("apps/tags.yaml", "cart: 1.0\nweb:\n  tag: «1.9→2.0»\n", "1 untraced"),
        (
            "apps/tags.yaml",
            "- name: web\n  pool: 5\n  tag: «1.9→2.0»\n",
            "1 untraced",
        ),
        ("apps/tags.yaml", "- name: web\n- name: cart\n  tag: «1.9→2.0»\n", ""),
        ("apps/tags.yaml", "web: 1.0\ncart: «1.9→2.0»\n", ""),
        ("apps/web/values.yaml", "webAdmin:\n  tag: «1.9→2.0»\n", ""),
        ("apps/web/README.md", "«a→b»\n", ""),
    ] {
        let (old, new) = versions(marked);
        let mut git = Repository::new((under_unfollowed_artifact(), Files::new())).amend(path, "", &old);
        let others = ["shop/cart", "webhook", "web-admin"].map(|name| format!("apps/{name}/values.yaml"));
        for other in &others {
            git = git.amend(other, "", "tag: 1.9\n");
        }
        git = git.commit(path, &old, &new);
        for other in &others {
            git = git.commit(other, "1.9", "2.0");
        }
        let outcome = git.judge(&[0, 4], &new_image()).await;
        assert_eq!((&*outcome.named, outcome.files), (named, None), "{path}: {marked}");
    }
}

#[tokio::test]
async fn unseen_secret_outweighs_earlier_commit() {
    let mut object = live(flux_labels("kustomize", "flux", "apps"));
    object["spec"]["template"]["spec"]["volumes"] = json!([{"secret": {"secretName": "login"}}]);
    let sources = Sources::of(&object, &deployed(&["shop_web_apps_Deployment", "shop_login__Secret"]));
    let secret = |name: &str| format!("---\nkind: Secret\nmetadata: {{name: {name}}}\ndata:\n  key: {name}-1\n");
    let git = Repository::new((sources.unwrap().unwrap(), Files::new()))
        .amend("prod/web.yaml", "", &manifest("1.9", "64Mi"))
        .amend("prod/secrets.yaml", "", &["login", "other"].map(secret).concat())
        .commit("prod/web.yaml", "64Mi", "96Mi")
        .commit("prod/secrets.yaml", "other-1", "other-2")
        .commit("prod/secrets.yaml", "login-1", "login-2");
    git.judge(&[0, 1, 3], &[]).await.assert("3 by time secret", None);
    git.judge(&[0, 3], &[])
        .await
        .assert("3 by time secret, 1 by time untraced", None);
    assert_eq!(git.judge(&[0, 1, 2], &[]).await.named, "1 by time");
}

#[tokio::test]
async fn foreign_chart_needs_definition_in_git() {
    let mut cluster = deployed(&["shop_web_helm_HelmRelease", "charts_app_source_OCIRepository"]);
    let spec = json!({"chartRef": {"kind": "OCIRepository", "name": "app", "namespace": "charts"}});
    cluster.extend(["web", "cart"].map(|name| {
        let metadata = json!({"name": name, "namespace": "shop", "labels": flux_labels("kustomize", "flux", "apps")});
        json!({"kind": "HelmRelease", "metadata": metadata, "spec": spec})
    }));
    let judge = async |defined: &Value| {
        let sources = Sources::of(&live(flux_labels("helm", "shop", "web")), &cluster);
        let git = Repository::new((sources.unwrap().unwrap(), Files::new()))
            .amend(
                "prod/web.yaml",
                "",
                &format!("kind: HelmRelease\nmetadata: {{name: web}}\nspec: {defined}\n"),
            )
            .amend(
                "prod/app.yaml",
                "",
                "kind: OCIRepository\nmetadata: {name: app}\nspec: {ref: {tag: v7}}\n",
            )
            .commit("prod/app.yaml", "v7", "v8");
        git.judge(&[0, 1], &new_image()).await
    };
    assert_eq!(
        judge(&spec).await.warnings,
        "prod/app.yaml also feeds HelmRelease shop/cart."
    );
    judge(&json!({})).await.assert("", None);
}

#[test]
fn parent_vouches_only_for_defined_kustomization() {
    let source = |name: &str| json!({"kind": "GitRepository", "name": name, "namespace": "flux"});
    let defined = json!({"path": "prod", "sourceRef": source("apps")});
    let definition = format!("kind: Kustomization\nmetadata: {{name: web}}\nspec: {defined}\n");
    let files = [
        ("cluster/web.yaml", definition),
        ("prod/web.yaml", manifest("1", "1")),
        ("bank/web.yaml", manifest("1", "1")),
    ];
    let tree = Tree::from(Files::from(files.map(|(path, text)| (path.to_owned(), text))));
    for (key, value, count) in [
        ("path", json!("prod"), 2),
        ("path", json!("bank"), 1),
        ("components", json!(["../bank"]), 1),
        ("sourceRef", source("twin"), 1),
    ] {
        let mut cluster = [
            flux("cluster", "shop_web_kustomize_Kustomization"),
            flux("", "shop_web_apps_Deployment"),
        ]
        .concat();
        let labels = flux_labels("kustomize", "flux", "apps");
        cluster[2]["metadata"] = json!({"name": "web", "namespace": "shop", "labels": labels});
        cluster[2]["spec"] = defined.clone();
        cluster[2]["spec"][key] = value;
        cluster[3]["metadata"]["name"] = "twin".into();
        let sources = Sources::of(&live(flux_labels("kustomize", "shop", "web")), &cluster)
            .unwrap()
            .unwrap();
        let checkout = sources.through_parent(sources.checkouts()[0]).unwrap();
        assert_eq!(checkout.owner.namespace, "flux");
        assert_eq!(
            Vec::from_iter(sources.feed(&checkout, &tree).paths()),
            ["cluster/web.yaml", "prod/web.yaml"][..count]
        );
    }
}

#[test]
fn rearranged_artifact_is_only_named() {
    for (base, is_followed) in [
        ("@git/apps/base/**", true),
        ("@git/other/base/**", false),
        ("@oci/apps/base/**", false),
        ("@git/apps/base/*.yaml", false),
    ] {
        let mut cluster = deployed(&["shop_web_apps_Deployment"]);
        cluster[0]["spec"]["sourceRef"]["kind"] = "ExternalArtifact".into();
        let copy =
            json!([{"from": base, "to": "@artifact/base/"}, {"from": "@git/apps/prod/**", "to": "@artifact/prod/"}]);
        let spec = json!({
            "sources": [{"alias": "git", "kind": "GitRepository", "name": "apps"}],
            "artifacts": [{"name": "apps", "originRevision": "@git", "copy": copy}],
        });
        let metadata = cluster[0]["metadata"].clone();
        cluster.push(json!({"kind": "ArtifactGenerator", "metadata": metadata, "spec": spec}));
        cluster.push(json!({"kind": "ExternalArtifact", "metadata": metadata, "spec": {"sourceRef": metadata}}));
        let sources = under_flux(&cluster);
        match is_followed {
            true => drop(assert_edits(
                &sources,
                &more_memory("64Mi"),
                &[("apps/prod/web.yaml", &manifest("2.0", "«64Mi→1Gi»"))],
            )),
            false => assert_eq!(
                sources.unfollowed(),
                ["Kustomization apps takes its files from ExternalArtifact apps"]
            ),
        }
    }
}

#[tokio::test]
async fn failed_health_check_is_not_reverted() {
    for (reason, named) in [
        ("HealthCheckFailed", "1 by time untraced"),
        ("BuildFailed", "1 by time"),
    ] {
        let mut object = live(flux_labels("kustomize", "flux", "apps"));
        object["kind"] = "Kustomization".into();
        object["status"]["conditions"] = json!([{"type": "Ready", "reason": reason}]);
        let sources = Sources::of(&object, &deployed(&["shop_web_kustomize_Kustomization"]));
        let git = Repository::new((sources.unwrap().unwrap(), Files::new()))
            .amend(
                "prod/web.yaml",
                "",
                "kind: Kustomization\nmetadata: {name: web}\nspec: {wait: false}\n",
            )
            .commit("prod/web.yaml", "false", "true");
        assert_eq!(git.judge(&[0, 1], &[]).await.named, named);
    }
}
