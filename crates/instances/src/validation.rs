//! Finds specifications that the CRD accepts, but that cannot become a valid and restricted pod.

use crate::{
    Problem,
    objects::{claim, pod::security::violations},
    watching::watched_namespaces,
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::quantity::{bytes, millicores};
use opsdeck_resources::{Instance, Typed as _, is_dns_label};

const INVALID_SPEC: &str = "InvalidSpec";

/// Checks that the name is valid for a Service and as the value of a label.
pub(crate) fn check_name(instance: &Instance) -> Result<(), Problem> {
    let name = instance.name();
    if is_dns_label(name) && name.starts_with(|first: char| first.is_ascii_lowercase()) {
        return Ok(());
    }
    let message = "The name of the Instance is not valid for a Service. Create the Instance again with a name that \
                   starts with a letter and has at most 63 lower-case letters, digits and hyphens.";
    Err(Problem::new(INVALID_SPEC, message))
}

pub(crate) fn check_spec(instance: &Instance) -> Result<(), Problem> {
    let checks = [ports, size, resources, pull_policy, watched];
    let errors: Vec<Phrase> = checks.iter().filter_map(|check| check(instance)).collect();
    if !errors.is_empty() {
        return Err(Problem::new(INVALID_SPEC, Phrase::join(errors, " ")));
    }
    let violations = violations(instance);
    if !violations.is_empty() {
        let message = phrase!(
            "The pod would violate the restricted Pod Security Standard. Change or remove {}.",
            violations.join(", ")
        );
        return Err(Problem::new("PodSecurityViolation", message));
    }
    Ok(())
}

fn ports(instance: &Instance) -> Option<Phrase> {
    let (grpc, metrics) = (instance.port(), instance.metrics_port());
    if u16::try_from(grpc.max(metrics)).is_err() {
        return Some("Set spec.server.port and spec.server.metricsPort to at most 65535.".into());
    }
    (grpc == metrics).then(|| phrase!("spec.server.port and spec.server.metricsPort are both {grpc}. Change one."))
}

fn size(instance: &Instance) -> Option<Phrase> {
    let is_valid = bytes(claim::size(instance.persistence()?)).is_some_and(|size| size > 0);
    (!is_valid).then(|| "Set spec.persistence.size to a quantity such as 1Gi.".into())
}

fn resources(instance: &Instance) -> Option<Phrase> {
    let resources = instance.spec.resources.as_ref()?;
    for (group, amounts) in [("requests", &resources.requests), ("limits", &resources.limits)] {
        let mut amounts = amounts.iter().flatten();
        if let Some((name, _)) = amounts.find(|(_, amount)| millicores(&amount.0).is_none_or(i64::is_negative)) {
            return Some(phrase!(
                "Set spec.resources.{group}.{name} to a quantity such as 500m or 1Gi."
            ));
        }
    }
    let requests = resources.requests.as_ref()?;
    let (name, _) = resources.limits.iter().flatten().find(|(name, limit)| {
        (requests.get(*name)).is_some_and(|request| millicores(&request.0) > millicores(&limit.0))
    })?;
    Some(phrase!(
        "spec.resources.requests.{name} is above its limit. Lower it, or raise the limit."
    ))
}

fn pull_policy(instance: &Instance) -> Option<Phrase> {
    let policy = instance.spec.image.as_ref()?.pull_policy.as_str();
    let is_valid = matches!(policy, "" | "Always" | "IfNotPresent" | "Never");
    (!is_valid).then(|| "Set spec.image.pullPolicy to Always, IfNotPresent or Never.".into())
}

fn watched(instance: &Instance) -> Option<Phrase> {
    let is_valid = watched_namespaces(instance).into_iter().all(is_dns_label);
    (!is_valid).then(|| "A namespace in spec.watcher is not a valid name. Correct it.".into())
}
