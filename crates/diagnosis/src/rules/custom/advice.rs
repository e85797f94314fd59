//! The cause, effect and fix for the problem of a custom resource.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};

use super::{default_severity, objects::Object};
use crate::{
    facts::{
        Index,
        dynamic::{Level, Problem, Product},
    },
    logs::{messages::Messages, servers::unresolved_name},
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb},
    rules::{dns, reasons, removed_apis},
};

/// The texts for the problems of a kind.
struct Advice {
    cause: Cause,
    effect: &'static str,
    messages: Option<Messages>,
    default_fix: &'static str,
}

fn advice(product: Product) -> Advice {
    let (cause, effect, messages, default_fix) = match product {
        Product::ApiService => (
            Cause::APIServiceUnavailable,
            "Requests to this API fail, and so do API discovery and the deletion of namespaces.",
            None,
            "Repair the pods behind the Service, and let the API server reach their port.",
        ),
        Product::ArgoApplication => (
            Cause::GitOpsSyncFailed,
            "Argo CD cannot bring the Application to its desired state.",
            Some(Messages::ArgoApplications),
            "Correct the error in the manifests or in the Application, then sync it.",
        ),
        Product::ArgoRollout => (
            Cause::ResourceFailed,
            "Argo Rollouts does not release the new revision.",
            None,
            "Correct the new revision, or roll back to the previous one.",
        ),
        Product::Certificate => (
            Cause::CertificateNotIssued,
            "cert-manager cannot issue the certificate.",
            Some(Messages::Certificates),
            "Correct the error in the Certificate or at its issuer.",
        ),
        Product::Issuer => (
            Cause::CertificateNotIssued,
            "The issuer can neither issue nor renew certificates.",
            Some(Messages::Issuers),
            "Correct the settings of the issuer.",
        ),
        Product::ExternalSecret => (
            Cause::SecretSyncFailed,
            "External Secrets can neither create nor update the Secret.",
            Some(Messages::ExternalSecrets),
            "Correct the ExternalSecret, or its access to the provider.",
        ),
        Product::SecretStore => (
            Cause::SecretSyncFailed,
            "The ExternalSecrets of this store cannot read from the provider.",
            None,
            "Correct the address or the credentials of the provider in the store.",
        ),
        Product::FluxSource => (
            Cause::GitOpsSyncFailed,
            "Flux cannot fetch the source, so changes in it are not applied.",
            Some(Messages::Flux),
            "Correct the address, version or credentials of the source.",
        ),
        Product::FluxKustomization => (
            Cause::GitOpsSyncFailed,
            "Flux cannot bring the Kustomization to its desired state.",
            Some(Messages::Flux),
            "Correct the error in the manifests. Flux tries again by itself.",
        ),
        Product::FluxHelmRelease => (
            Cause::HelmReleaseFailed,
            "Flux cannot install or upgrade the release.",
            Some(Messages::Flux),
            "Correct the error in the chart or its values.",
        ),
        Product::Gateway => (
            Cause::GatewayNotReady,
            "Requests to the affected listeners do not reach their routes.",
            Some(Messages::Gateways),
            "Correct the Gateway.",
        ),
        Product::Route => (
            Cause::RouteNotAccepted,
            "Requests for the affected rules do not reach their backends.",
            Some(Messages::Gateways),
            "Correct the route.",
        ),
    };
    Advice {
        cause,
        effect,
        messages,
        default_fix,
    }
}

/// Returns the texts for a kind that only the conventions describe.
fn general_advice(level: Level) -> Advice {
    let (cause, effect, default_fix) = match level {
        Level::Failed => (
            Cause::ResourceFailed,
            "The controller of this object reports a failure.",
            "Correct the error that the status names. The log of the controller can tell more.",
        ),
        Level::NotReady => (
            Cause::ResourceNotReady,
            "The controller of this object reports that it is not ready.",
            "Check the objects that this one refers to, and the log of its controller.",
        ),
        Level::Progressing => (
            Cause::ResourceStuck,
            "The controller of this object has not finished its work.",
            "Find out what the controller waits for, and check that it runs.",
        ),
        Level::Unobserved => (
            Cause::ResourceStuck,
            "No controller has processed the latest change of this object.",
            "Check that the controller runs, and that it watches this namespace.",
        ),
        Level::Warning => (
            Cause::ResourceNotReady,
            "The controller of this object reports a warning.",
            "Correct what the warning names, unless it is expected.",
        ),
    };
    Advice {
        cause,
        effect,
        messages: None,
        default_fix,
    }
}

pub(super) fn symptom(
    index: &Index<'_>,
    object: &Object<'_>,
    problem: &Problem,
    mut evidence: Vec<Evidence>,
) -> Symptom {
    let resource = object.resource();
    let product = Product::of(object.object);
    let general = general_advice(problem.level);
    let specific = product.map(advice);
    let messages = specific.as_ref().and_then(|advice| advice.messages);
    // Work in progress gets a longer time to settle.
    let advice = specific.filter(|_| problem.level >= Level::NotReady).unwrap_or(general);

    let known = evidence.iter().enumerate().find_map(|(position, quote)| {
        let text = messages.and_then(|table| table.advice(&quote.text));
        Some((position, text.or_else(|| reasons::advice(&quote.text))?))
    });
    // For an unknown kind, a later quote can be about something else, such as a backup.
    let known = known.filter(|(position, _)| *position == 0 || product.is_some());
    if let Some((position, _)) = known {
        evidence[..=position].rotate_right(1);
    }
    let text = known.map_or(advice.default_fix, |(_, text)| text);
    let error = evidence.first().map_or("", |evidence| &evidence.text);
    let specific = removed_apis::advise(error).or_else(|| qualify_host(index, &resource, error));
    let fix = match specific {
        Some(text) => Fix::new(text).describe(&resource),
        None => command(product, &resource, problem).unwrap_or_else(|| Fix::new(text).describe(&resource)),
    };

    let (mut cause, mut severity, mut detail) = (advice.cause, severity(product, problem), Phrase::from(advice.effect));
    if let Some(expires) = object.links().and_then(|links| links.expires) {
        let (expiry, expiry_severity, sentence) = validity(index, expires);
        if expiry == Cause::CertificateExpired {
            (cause, severity) = (expiry, expiry_severity);
        }
        detail = phrase!("{detail} {sentence}");
    }
    // Without a time, a change cannot be told from one that was made a moment ago.
    let is_uncertain = problem.level == Level::Unobserved && problem.since.is_none();
    let symptom = Symptom::new(cause, resource, severity, detail)
        .evidence(evidence)
        .fix(fix);
    if is_uncertain { symptom.confidence(0.4) } else { symptom }
}

/// Returns the advice for a controller that cannot resolve the short name of a Service.
fn qualify_host(index: &Index<'_>, resource: &ResourceRef, error: &str) -> Option<Phrase> {
    if !error.contains("no such host") || dns::is_unanswered(error) {
        return None;
    }
    let host = unresolved_name(error)?;
    let namespace = &resource.namespace;
    index.service(namespace, &host)?;
    Some(phrase!(
        "The controller looks for {host} in its own namespace. Use the fully qualified name {host}.{namespace}.svc."
    ))
}

fn severity(product: Option<Product>, problem: &Problem) -> Severity {
    let serves_requests = matches!(product, Some(Product::ApiService | Product::Gateway | Product::Route));
    if serves_requests && !problem.is_partial && problem.level >= Level::Progressing {
        Severity::High
    } else {
        default_severity(problem)
    }
}

/// Returns the cause, severity and sentence for a certificate that is not renewed.
pub(super) fn validity(index: &Index<'_>, expires: Timestamp) -> (Cause, Severity, Phrase) {
    let time = expires.strftime("%Y-%m-%d %H:%M UTC");
    if expires <= index.now {
        (
            Cause::CertificateExpired,
            Severity::High,
            phrase!("It expired at {time}."),
        )
    } else {
        (
            Cause::CertificateExpiring,
            Severity::Medium,
            phrase!("It expires at {time}."),
        )
    }
}

/// Returns a fix whose command does more than show the object.
fn command(product: Option<Product>, resource: &ResourceRef, problem: &Problem) -> Option<Fix> {
    let ResourceRef { namespace, name, .. } = resource;
    Some(match product? {
        Product::ApiService if problem.mentions(&["ServiceNotFound"]) => {
            Fix::new("Install the server of this API again. If it was removed on purpose, delete the APIService.")
                .command(Verb::Delete.of(resource))
        }
        Product::ArgoRollout if problem.mentions(&["RolloutAborted", "ProgressDeadlineExceeded"]) => {
            Fix::new("Correct the new revision, or roll back to the previous one.")
                .command(Verb::ArgoUndo.with(&[name, "-n", namespace]))
        }
        Product::FluxHelmRelease if problem.mentions(&["RetriesExceeded", "retries exhausted"]) => {
            Fix::new("Flux has stopped trying. Correct the error, then reset its count of failures.")
                .command(Verb::FluxReconcile.within(namespace, &["helmrelease", name, "--reset"]))
        }
        _ => return None,
    })
}
