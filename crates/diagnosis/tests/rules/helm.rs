//! Helm releases, as the labels of their Secrets describe them.

use opsdeck_diagnosis::Cause;

use crate::{
    assert_cause, assert_healthy,
    custom::{broken_checkout, not_ready, object},
    products::assert_one,
};

const LATEST: &str = "sh.helm.release.v1.web.v10";

/// Builds the revisions of the release `web`. The last one is revision 10.
fn release(statuses: &[&str]) -> String {
    let revisions = statuses.iter().zip(11 - statuses.len()..).map(|(status, number)| {
        format!(
            "
---
apiVersion: v1
kind: Secret
metadata:
  name: sh.helm.release.v1.web.v{number}
  namespace: shop
  creationTimestamp: '2026-01-01T11:00:00Z'
  labels: {{owner: helm, name: web, status: {status}, version: '{number}'}}
"
        )
    });
    revisions.collect()
}

#[track_caller]
fn command(yaml: &str, cause: Cause) -> String {
    assert_cause(yaml, LATEST, cause)
        .fix
        .unwrap()
        .command
        .unwrap()
        .to_string()
}

#[test]
fn pending_upgrade_offers_last_deployed_revision() {
    let yaml = release(&["superseded", "deployed", "failed", "pending-upgrade"]);
    assert_eq!(command(&yaml, Cause::HelmReleasePending), "helm -n shop rollback web 8");
    assert_healthy(&yaml.replace("11:00", "11:55"));
}

#[test]
fn pending_install_has_no_rollback() {
    let yaml = release(&["pending-install"]);
    assert_eq!(command(&yaml, Cause::HelmReleasePending), "helm -n shop uninstall web");
}

#[test]
fn only_latest_revision_counts() {
    let yaml = release(&["deployed", "failed"]);
    assert_eq!(command(&yaml, Cause::HelmReleaseFailed), "helm -n shop rollback web 9");
    assert_healthy(&yaml.replace("2026-01-01", "2025-12-01"));
    assert_healthy(&release(&["failed", "deployed"]));
}

#[test]
fn config_map_storage_selects_its_driver() {
    let yaml = release(&["deployed", "failed"]).replace("Secret", "ConfigMap");
    assert!(command(&yaml, Cause::HelmReleaseFailed).starts_with("HELM_DRIVER=configmap helm "));
}

#[test]
fn failed_release_folds_under_workload() {
    let yaml = broken_checkout("labels: {app.kubernetes.io/instance: web}") + &release(&["deployed", "failed"]);
    assert_one(&yaml, "checkout", Cause::ImageNotFound, &[LATEST]);
}

#[test]
fn flux_release_is_one_finding() {
    let flux = object(
        "helm.toolkit.fluxcd.io/HelmRelease",
        "web",
        "",
        &not_ready("UpgradeFailed", ""),
    );
    assert_one(
        &(release(&["deployed", "failed"]) + &flux),
        "web",
        Cause::HelmReleaseFailed,
        &[],
    );
    let pending = release(&["deployed", "pending-upgrade"]) + &flux;
    assert_one(&pending, LATEST, Cause::HelmReleasePending, &["web"]);
}

#[test]
fn release_of_flux_gets_no_command() {
    let pending = release(&["deployed", "pending-upgrade"]);
    let status = not_ready("UpgradeFailed", "");
    let linked = pending.clone() + &object("helm.toolkit.fluxcd.io/HelmRelease", "web", "", &status);
    let written = pending.replace("  labels:", "  managedFields: [{manager: helm-controller}]\n  labels:");
    for yaml in [linked, written] {
        let fix = assert_cause(&yaml, LATEST, Cause::HelmReleasePending).fix.unwrap();
        assert_eq!(fix.command, None);
    }
}
