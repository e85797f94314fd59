//! Reading Applications, Kustomizations and HelmReleases.

use super::*;
use opsdeck_gitops::sources::{Checkout, Revision};

fn history(checkout: &Checkout) -> Vec<String> {
    let entries = checkout.history.iter();
    entries
        .map(|entry| format!("{} {}", entry.commit, entry.at.strftime("%H")))
        .collect()
}

fn hour(hour: u8) -> String {
    format!("2026-01-01T{hour:02}:00:00Z")
}

#[test]
fn each_source_has_its_own_history() {
    let mut owner = application("web", json!({}));
    let sources = json!([
        {"repoURL": "https://charts.test", "chart": "web"},
        {"repoURL": "https://ci:hunter2@git.test/acme/deploy.git", "targetRevision": "main", "ref": "values"},
    ]);
    owner["spec"]["sources"] = sources.clone();
    owner["status"]["sync"] = json!({"status": "Synced", "revisions": ["1.0.0", "ccccccc"]});
    owner["status"]["history"] = json!([
        {"revisions": ["1.0.0", "aaaaaaa"], "deployedAt": hour(1), "sources": [{}, {"repoURL": "https://old.test/a"}]},
        {"revisions": ["1.0.0", "bbbbbbb"], "deployStartedAt": hour(2), "deployedAt": hour(3), "sources": sources},
    ]);
    let [checkout] = under_argo(&[owner.clone()]).owner.checkouts.try_into().unwrap();
    assert_eq!(history(&checkout), ["bbbbbbb 02"]);
    assert_eq!((&*checkout.url, checkout.synced.as_deref()), (URL, Some("ccccccc")));
    assert_eq!(checkout.revision, Revision::Branch("main".into()));
    owner["status"]["sync"]["status"] = "OutOfSync".into();
    assert_eq!(under_argo(&[owner]).checkouts()[0].synced.as_deref(), Some("bbbbbbb"));
}

#[test]
fn unhealthy_revision_of_flux_is_deployed() {
    let mut cluster = flux("./prod", "shop_web_apps_Deployment");
    cluster[0]["metadata"]["creationTimestamp"] = hour(0).into();
    let status = &mut cluster[0]["status"];
    status["lastAppliedRevision"] = "main@sha1:aaaaaaa".into();
    status["lastAttemptedRevision"] = "main@sha1:bbbbbbb".into();
    status["conditions"] = json!([{"type": "Ready", "reason": "HealthCheckFailed", "lastTransitionTime": hour(5)}]);
    assert_eq!(
        history(under_flux(&cluster).checkouts()[0]),
        ["aaaaaaa 00", "bbbbbbb 05"]
    );

    let entry = |commit: &str, first, last, result: &str| {
        let metadata = json!({"revision": format!("main@sha1:{commit}")});
        json!({
            "firstReconciled": hour(first), "lastReconciled": hour(last),
            "lastReconciledStatus": result, "metadata": metadata,
        })
    };
    cluster[0]["status"]["history"] = json!([
        entry("bbbbbbb", 1, 5, "HealthCheckFailed"),
        entry("fffffff", 4, 4, "ReconciliationFailed"),
        entry("aaaaaaa", 2, 3, "ReconciliationSucceeded"),
    ]);
    assert_eq!(
        history(under_flux(&cluster).checkouts()[0]),
        ["aaaaaaa 02", "bbbbbbb 03"]
    );
}

#[test]
fn claim_of_one_side_is_ignored() {
    let mut remote = application("web", json!({}));
    remote["spec"]["destination"]["server"] = "https://staging.test".into();
    let release = json!({"kind": "HelmRelease", "metadata": {"name": "web", "namespace": "bank"}});
    for (labels, cluster) in [
        (argo_labels("bank"), vec![application("bank", json!({}))]),
        (argo_labels("other"), vec![application("web", json!({}))]),
        (argo_labels("web"), vec![remote]),
        (
            flux_labels("kustomize", "flux", "apps"),
            flux("", "bank_web_apps_Deployment"),
        ),
        (flux_labels("helm", "bank", "web"), vec![release]),
    ] {
        assert!(Sources::of(&live(labels), &cluster).unwrap().is_none(), "{cluster:?}");
    }
}

#[test]
fn two_owners_are_refused() {
    let mut cluster = vec![application("web", json!({})); 2];
    cluster[1]["metadata"]["namespace"] = "shop".into();
    let error = Sources::of(&live(argo_labels("web")), &cluster).unwrap_err();
    assert!(
        error.to_string().contains("list Deployment web as their own"),
        "{error}"
    );
    let qualified = Sources::of(&live(argo_labels("shop_web")), &cluster).unwrap().unwrap();
    assert_eq!(qualified.owner.reference.namespace, "shop");
}

#[test]
fn parent_elsewhere_needs_its_childs_word() {
    for (namespace, is_followed) in [("gitops", true), ("tenant", false)] {
        let mut cluster = with_parent(application("web", json!({"path": "web"})));
        cluster[0]["status"]["controllerNamespace"] = "gitops".into();
        cluster[1]["metadata"]["namespace"] = namespace.into();
        let read = tree(&under_argo(&cluster), &[("apps/web.yaml", "kind: Application")]).texts;
        assert_eq!(read.contains_key("apps/web.yaml"), is_followed);
    }
}

#[test]
fn operation_counts_if_it_applied_objects() {
    let web = |status: &str| json!({"kind": "Deployment", "namespace": "shop", "name": "web", "status": status});
    let hook = json!({"kind": "Job", "hookType": "PreSync", "status": "Synced"});
    for (phase, is_dry_run, resource, entries, synced) in [
        ("Failed", false, web("SyncFailed"), 1, "aaaaaaa"),
        ("Failed", false, hook, 1, "aaaaaaa"),
        ("Running", false, web("Synced"), 2, "aaaaaaa"),
        ("Succeeded", false, web("Synced"), 2, "bbbbbbb"),
        ("Succeeded", true, web("Synced"), 1, "aaaaaaa"),
    ] {
        let mut owner = application("web", json!({}));
        owner["status"]["history"] = json!([{"revision": "aaaaaaa", "deployedAt": hour(1)}]);
        owner["status"]["operationState"] = json!({
            "phase": phase, "startedAt": hour(2), "operation": {"sync": {"dryRun": is_dry_run}},
            "syncResult": {"revision": "bbbbbbb", "resources": [resource]},
        });
        let checkout = under_argo(&[owner]).owner.checkouts.remove(0);
        assert_eq!(history(&checkout), ["aaaaaaa 01", "bbbbbbb 02"][..entries]);
        assert_eq!(checkout.synced.as_deref(), Some(synced));
    }
}

#[test]
fn moved_source_starts_a_new_history() {
    for (branch, path, first) in [
        ("main", "./prod", "aaaaaaa 01"),
        ("next", "prod", "bbbbbbb 02"),
        ("main", "staging", "bbbbbbb 02"),
    ] {
        let mut owner = application("web", json!({"targetRevision": "main", "path": "prod"}));
        let earlier = json!({"repoURL": URL, "targetRevision": branch, "path": path});
        owner["status"]["history"] = json!([
            {"revision": "aaaaaaa", "deployedAt": hour(1), "source": earlier},
            {"revision": "bbbbbbb", "deployedAt": hour(2), "source": owner["spec"]["source"]},
        ]);
        assert_eq!(history(under_argo(&[owner]).checkouts()[0]), [first, "bbbbbbb 02"]);
    }
}
