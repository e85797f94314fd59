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
