//! Checks an Instance against the production checklist.

use crate::{
    certificate::{Certificate, covers},
    condition::TLS,
    connection,
    objects::pod::has_digest,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    instance::{
        ChecklistItem,
        ChecklistStatus::{self, Failed, NotChecked, Passed},
    },
    phrase,
};
use opsdeck_resources::{ConditionStatus, Instance};

/// A certificate that is renewed automatically does not get this close to its expiry.
const MIN_VALIDITY: SignedDuration = SignedDuration::from_hours(14 * 24);

/// The result of a check, with what was found and what to do.
type Finding = (ChecklistStatus, Phrase);

pub fn checklist(instance: &Instance, now: Timestamp) -> Vec<ChecklistItem> {
    let (names, expiry) = match certificate(instance) {
        Ok(certificate) => (names(instance, &certificate), expiry(&certificate, now)),
        Err(finding) => (finding.clone(), finding),
    };
    let findings = [
        ("certificateNames", "Certificate names", names),
        ("certificateExpiry", "Certificate expiry", expiry),
        ("limits", "Resource limits", limits(instance)),
        ("pinnedImage", "Pinned image", image(instance)),
        ("replicasAndVolume", "Replicas and volume", volume(instance)),
    ];
    let items = findings.map(|(id, title, (status, message))| ChecklistItem {
        id: id.into(),
        title: title.into(),
        status,
        message,
    });
    items.into()
}

fn certificate(instance: &Instance) -> Result<Certificate, Finding> {
    let Some(secret) = instance.tls_secret() else {
        let message = "The server has no certificate. Set spec.server.tls.enabled and spec.server.tls.secretName.";
        return Err((Failed, message.into()));
    };
    let mut conditions = instance.status.iter().flat_map(|status| &status.conditions);
    let message = if conditions.any(|it| it.type_ == TLS && it.status == ConditionStatus::False) {
        phrase!("Opsdeck has no certificate from Secret {secret}. See the condition {TLS}.")
    } else {
        "Opsdeck has not read a certificate. It does so only for the Instances that it runs.".into()
    };
    Certificate::stored(instance).ok_or((NotChecked, message))
}

fn names(instance: &Instance, certificate: &Certificate) -> Finding {
    let host = connection(instance).host;
    if certificate.names.iter().any(|name| covers(name, &host)) {
        return (Passed, phrase!("The certificate is valid for {host}."));
    }
    let found = match certificate.names.as_slice() {
        [] => "has no DNS name".into(),
        names => phrase!("is valid only for {}", names.join(", ")),
    };
    (Failed, phrase!("The certificate {found}. Issue one for {host}."))
}

fn expiry(certificate: &Certificate, now: Timestamp) -> Finding {
    let (date, secret) = (certificate.not_after.strftime("%Y-%m-%d"), &certificate.source);
    match certificate.not_after.duration_since(now) {
        left if left >= MIN_VALIDITY => (Passed, phrase!("The certificate is valid until {date}.")),
        left if left.is_negative() => (
            Failed,
            phrase!("The certificate expired on {date}. Renew it in Secret {secret}."),
        ),
        _ => (
            Failed,
            phrase!("The certificate expires on {date}. Renew it in Secret {secret}."),
        ),
    }
}

fn limits(instance: &Instance) -> Finding {
    let limits = instance.spec.resources.as_ref().and_then(|it| it.limits.as_ref());
    // Kubernetes uses a limit also as the request if there is none.
    let missing: Vec<Phrase> = (["cpu", "memory"].into_iter())
        .filter(|name| limits.is_none_or(|limits| !limits.contains_key(*name)))
        .map(|name| Phrase::verbatim(format!("spec.resources.limits.{name}")))
        .collect();
    if missing.is_empty() {
        return (Passed, "CPU and memory have limits.".into());
    }
    let missing = Phrase::join(missing, " and ");
    (
        Failed,
        phrase!("The server can use up the resources of its node. Set {missing}."),
    )
}

fn image(instance: &Instance) -> Finding {
    let image = instance.spec.image.clone().unwrap_or_default();
    if has_digest(&image.repository) || has_digest(&image.tag) {
        return (Passed, "The image is pinned by its digest.".into());
    }
    let found = match image.tag.as_str() {
        "" => "The image has no tag of its own, so it changes with the default tag".into(),
        tag if is_full_version(tag) => return (Passed, phrase!("The image is pinned to {tag}.")),
        tag => phrase!("The tag {tag} can move to another image"),
    };
    (
        Failed,
        phrase!("{found}. Set spec.image.tag to a full version, or add a digest."),
    )
}

/// Returns whether a tag starts with three numbers, as in `1.2.3` or `v1.2.3-rc1`.
fn is_full_version(tag: &str) -> bool {
    let version = tag.trim_start_matches('v').split('-').next().unwrap_or_default();
    version.split('.').count() == 3 && version.split('.').all(|number| number.parse::<u32>().is_ok())
}

fn volume(instance: &Instance) -> Finding {
    // The status also shows the replicas that an autoscaler has added.
    let running = instance.status.as_ref().map_or(0, |status| status.replicas);
    match (instance.persistence(), instance.spec.replicas.max(running)) {
        (None, _) => (Passed, "The Instance has no volume for sessions.".into()),
        (Some(_), ..=1) => (Passed, "At most one replica uses the ReadWriteOnce volume.".into()),
        (Some(_), replicas) => (
            Failed,
            phrase!(
                "{replicas} replicas share a ReadWriteOnce volume, which only one node can mount. Run one replica, \
                 or switch off spec.persistence."
            ),
        ),
    }
}
