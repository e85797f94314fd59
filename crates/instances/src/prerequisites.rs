//! The checks of certificates and credentials.

use crate::{
    Problem,
    connection::{BearerSource, connection},
    references::{Observed, SecretKey, ServerCredentials},
    spec::non_empty,
};
use k8s_openapi::api::core::v1::EnvVar;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::Instance;
use std::net::{IpAddr, SocketAddr};

const SECRET_MISSING: &str = "SecretMissing";
const CREDENTIAL_MISSING: &str = "CredentialMissing";
const CREDENTIAL_VARIABLES: [&str; 4] = [
    "CHATCLI_SERVER_TOKEN",
    "CHATCLI_JWT_SECRET",
    "CHATCLI_JWT_PUBLIC_KEY",
    "CHATCLI_SERVER_TLS_CLIENT_CA",
];

/// The message of a condition that is met, or the problem.
pub(crate) type Check = Result<Phrase, Problem>;

/// Checks that the pod can mount its certificate. None if TLS is off.
pub(crate) fn tls(instance: &Instance, observed: &Observed<'_>) -> Option<Check> {
    instance.tls()?;
    let Some(secret) = instance.tls_secret() else {
        let message = "TLS is enabled without a certificate. Name its Secret in spec.server.tls.secretName.";
        return Some(Err(Problem::new("SecretNameMissing", message)));
    };
    if observed.secret(secret).is_none() {
        let message = phrase!("Secret {secret} does not exist. Create it with the keys tls.crt, tls.key and ca.crt.");
        return Some(Err(Problem::new(SECRET_MISSING, message)));
    }
    let mut entries = (SecretKey::key_pair(secret).into_iter()).chain(ServerCredentials::of(instance).client_ca);
    Some(match entries.find_map(|entry| observed.missing(entry)) {
        Some(message) => Err(Problem::new(SECRET_MISSING, message)),
        None => Ok(phrase!("The certificate is in Secret {secret}.")),
    })
}

/// Checks that the server would start: it refuses to listen on the network without a credential.
pub(crate) fn authentication(instance: &Instance, observed: &Observed<'_>) -> Check {
    let missing = missing_credentials(instance, observed);
    if missing.contains(&None) {
        return Ok("The server has a credential.".into());
    }
    if (instance.security()).is_some_and(|security| is_loopback(&security.bind_address)) {
        return Ok("The server listens only on the loopback interface.".into());
    }
    let message = missing.into_iter().flatten().next().unwrap_or_else(|| {
        "The server has no credential. Set spec.server.token, spec.server.security.jwtSecretRef, \
         spec.server.security.jwtPublicKeyRef or spec.server.tls.clientCASecretName, or set \
         spec.server.security.bindAddress to 127.0.0.1."
            .into()
    });
    Err(Problem::new(CREDENTIAL_MISSING, message))
}

/// Checks that Opsdeck has a credential for the server.
pub(crate) fn client_credential(instance: &Instance, observed: &Observed<'_>) -> Check {
    let (connection, server) = (connection(instance), ServerCredentials::of(instance));
    let missing = |message: &str| Err(Problem::new(CREDENTIAL_MISSING, message));
    if let Some(message) = (connection.secret_keys().into_iter()).find_map(|entry| observed.missing(entry)) {
        return Err(Problem::new(CREDENTIAL_MISSING, message));
    }
    let field = match (connection.bearer, connection.client_certificate_secret) {
        (_, None) if server.client_ca.is_some() => {
            return missing(
                "The server requires a client certificate. Set spec.server.security.operatorClientCertSecretName.",
            );
        }
        (Some(BearerSource::Token(_)), _) if server.token.is_some() => "spec.server.token",
        (Some(BearerSource::Token(_)), _) => "spec.server.security.operatorTokenRef",
        (Some(BearerSource::Jwt { .. }), _) => "spec.server.security.jwtSecretRef",
        (None, Some(_)) => "spec.server.security.operatorClientCertSecretName",
        (None, None) if missing_credentials(instance, observed).is_empty() => {
            // Only a server on the loopback interface starts without a credential.
            authentication(instance, observed)?;
            return Ok("The server requires no credential.".into());
        }
        (None, None) => {
            return missing(
                "Opsdeck has no credential that the server accepts. Set spec.server.security.operatorTokenRef or \
                 spec.server.token.",
            );
        }
    };
    Ok(phrase!("Opsdeck authenticates with {field}."))
}

/// Reports a missing Secret of `apiKeys`. The pod starts without it.
pub(crate) fn missing_api_keys(instance: &Instance, observed: &Observed<'_>) -> Option<Problem> {
    let secret = instance
        .api_keys_secret()
        .filter(|name| observed.secret(name).is_none())?;
    let message = phrase!("Secret {secret} does not exist, so the server gets no keys from spec.apiKeys. Create it.");
    Some(Problem::new(SECRET_MISSING, message))
}

/// Returns one entry per configured credential: what it lacks, or None if it has a value.
fn missing_credentials(instance: &Instance, observed: &Observed<'_>) -> Vec<Option<Phrase>> {
    let typed = ServerCredentials::of(instance)
        .all()
        .map(|entry| observed.missing(entry));
    let has_value =
        |variable: &&EnvVar| variable.value_from.is_some() || variable.value.as_deref().and_then(non_empty).is_some();
    let extra = (instance.spec.extra_env.iter())
        .filter(|variable| CREDENTIAL_VARIABLES.contains(&variable.name.as_str()))
        .filter(has_value)
        .map(|variable| {
            let selector = variable.value_from.as_ref()?.secret_key_ref.as_ref()?;
            observed.missing(SecretKey::new(&selector.name, &selector.key))
        });
    typed.chain(extra).collect()
}

/// Accepts a host with or without a port. An invalid address counts as reachable.
fn is_loopback(address: &str) -> bool {
    let address = address.trim();
    let host = address.strip_suffix(']').and_then(|host| host.strip_prefix('['));
    let with_port = address.parse::<SocketAddr>().map(|socket| socket.ip());
    match with_port.or_else(|_| host.unwrap_or(address).parse::<IpAddr>()) {
        Ok(ip) => ip.to_canonical().is_loopback(),
        Err(_) => (address.split_once(':').map_or(address, |(host, _)| host)).eq_ignore_ascii_case("localhost"),
    }
}
