//! Loads and checks the metadata and the keys of the provider.

use crate::{Error, settings::is_loopback_http, text::detail, transport::Transport};
use openidconnect::{
    DiscoveryError, IssuerUrl, JsonWebKey as _, JsonWebKeyUse as _,
    core::{CoreJsonWebKey, CoreProviderMetadata},
};

const NO_KEY: &str = "the provider lists no usable signing key. Add an RSA, P-256, P-384 or Ed25519 key";

/// The discovery document together with the key set.
pub(crate) type Metadata = CoreProviderMetadata;

pub(crate) async fn load(issuer: IssuerUrl, transport: &Transport) -> Result<Metadata, Error> {
    let metadata = Metadata::discover_async(issuer, transport).await.map_err(explain)?;
    check(&metadata).map_err(Error::Unavailable)?;
    Ok(metadata)
}

fn check(metadata: &Metadata) -> Result<(), String> {
    let endpoints = [
        Some(metadata.authorization_endpoint().url()),
        Some(metadata.jwks_uri().url()),
        metadata.token_endpoint().map(|endpoint| endpoint.url()),
        metadata.userinfo_endpoint().map(|endpoint| endpoint.url()),
    ];
    let is_local = is_loopback_http(metadata.issuer().url());
    for url in endpoints.into_iter().flatten() {
        if !(url.scheme() == "https" || is_local && is_loopback_http(url)) {
            return Err(format!(
                "the provider names the endpoint {}, which does not use https. Check the public URL of the provider",
                detail(url)
            ));
        }
    }
    let is_for_signatures = |key: &CoreJsonWebKey| key.key_use().is_none_or(|usage| usage.allows_signature());
    if !metadata.jwks().keys().iter().any(is_for_signatures) {
        return Err(NO_KEY.into());
    }
    Ok(())
}

fn explain(error: DiscoveryError<Error>) -> Error {
    Error::Unavailable(match error {
        DiscoveryError::Request(error) => return error,
        DiscoveryError::Validation(mismatch) => format!(
            "the provider reports an {}. Set --oidc-issuer to exactly the reported value; a trailing slash counts",
            detail(mismatch)
        ),
        DiscoveryError::Response(_, _, cause) => format!("discovery failed: {}. Check --oidc-issuer", detail(cause)),
        // Authentik serves `{}` until a signing key is selected.
        DiscoveryError::Parse(cause) if cause.to_string().contains("missing field `keys`") => NO_KEY.into(),
        DiscoveryError::Parse(cause) => format!("the metadata of the provider is invalid: {}", detail(cause)),
        other => format!("discovery failed: {}", detail(other)),
    })
}
