//! The production checklist.

use crate::{Cluster, noon};
use opsdeck_api::instance::ChecklistStatus::{self, Failed, NotChecked, Passed};
use opsdeck_instances::checklist;
use serde_json::json;

const ANNOTATION: &str = "opsdeck.io/certificate";

fn check(cluster: &Cluster, id: &str) -> (ChecklistStatus, String) {
    let item = checklist(&cluster.instance, noon())
        .into_iter()
        .find(|item| item.id == id)
        .unwrap();
    (item.status, item.message.into())
}

/// Returns a cluster after a reconcile, with a certificate that expires in 2026.
fn with_certificate(name: &str, month: u8, day: u8) -> Cluster {
    let mut params = rcgen::CertificateParams::new([name.to_owned()]).unwrap();
    params.not_after = rcgen::date_time_ymd(2026, month, day);
    let pem = params.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().pem();
    let cluster = Cluster::plain().secret("tls", &[("tls.crt", &pem), ("tls.key", "key")]);
    let facts = cluster.desired().annotations[ANNOTATION].clone().unwrap();
    cluster.annotated(ANNOTATION, &facts)
}

#[test]
fn certificate_must_cover_the_service() {
    let names = |name| check(&with_certificate(name, 12, 1), "certificateNames");
    assert_eq!(names("main.chat.svc.cluster.local").0, Passed);
    assert_eq!(names("*.chat.svc.cluster.local").0, Passed);
    assert_eq!(names("*.svc.cluster.local").0, Failed);
    assert_eq!(
        names("main.chat.svc").1,
        "The certificate is valid only for main.chat.svc. Issue one for main.chat.svc.cluster.local."
    );
}

#[test]
fn certificate_fails_two_weeks_before_expiry() {
    for (month, day, status, message) in [
        (10, 8, Passed, "The certificate is valid until 2026-10-08."),
        (
            10,
            7,
            Failed,
            "The certificate expires on 2026-10-07. Renew it in Secret tls.",
        ),
        (
            9,
            1,
            Failed,
            "The certificate expired on 2026-09-01. Renew it in Secret tls.",
        ),
    ] {
        let found = check(&with_certificate("main", month, day), "certificateExpiry");
        assert_eq!(found, (status, message.into()));
    }
}

#[test]
fn unread_certificate_is_not_checked() {
    assert_eq!(check(&Cluster::plain(), "certificateExpiry").0, NotChecked);
    assert_eq!(
        check(&Cluster::with(json!({"server": {"tls": null}})), "certificateExpiry").0,
        Failed
    );

    let mut cluster = with_certificate("main", 12, 1);
    assert!(cluster.desired().annotations.is_empty());
    cluster.instance.spec = Cluster::with(json!({"server": {"tls": {"secretName": "other"}}}))
        .instance
        .spec;
    assert_eq!(check(&cluster, "certificateExpiry").0, NotChecked);
    assert_eq!(cluster.desired().annotations[ANNOTATION], None);
}

#[test]
fn spec_decides_limits_image_and_volume() {
    let persistence = json!({"enabled": true});
    for (patch, id, status) in [
        (
            json!({"resources": {"limits": {"cpu": "1", "memory": "1Gi"}}}),
            "limits",
            Passed,
        ),
        (json!({"resources": {"limits": {"cpu": "1"}}}), "limits", Failed),
        (json!({"image": {"tag": "v1.221.2"}}), "pinnedImage", Passed),
        (json!({"image": {"tag": "latest@sha256:ab"}}), "pinnedImage", Passed),
        (json!({"image": {"tag": "1.221"}}), "pinnedImage", Failed),
        (json!({"image": {"tag": "latest"}}), "pinnedImage", Failed),
        (json!({}), "pinnedImage", Failed),
        (json!({"replicas": 2}), "replicasAndVolume", Passed),
        (
            json!({"replicas": 1, "persistence": persistence}),
            "replicasAndVolume",
            Passed,
        ),
        (
            json!({"replicas": 2, "persistence": persistence}),
            "replicasAndVolume",
            Failed,
        ),
    ] {
        assert_eq!(check(&Cluster::with(patch.clone()), id).0, status, "{patch}");
    }
}
