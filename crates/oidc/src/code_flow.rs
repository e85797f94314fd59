//! The authorization code flow with PKCE.

use crate::{
    Error, Identity, Provider, cache,
    claims::{Claims, Expected},
    discovery::Metadata,
    text::detail,
};
use http::{Request, header};
use jiff::{SignedDuration, Timestamp};
use openidconnect::{
    AccessToken, AuthType, AuthorizationCode, ClientId, ClientSecret, CsrfToken, EndpointMaybeSet, EndpointNotSet,
    EndpointSet, Nonce, OAuth2TokenResponse as _, PkceCodeChallenge, PkceCodeVerifier, RequestTokenError, Scope,
    TokenResponse as _, UserInfoUrl,
    core::{
        CoreAuthPrompt, CoreAuthenticationFlow, CoreClient, CoreClientAuthMethod, CoreErrorResponseType,
        CoreRequestTokenError, CoreTokenResponse,
    },
};
use opsdeck_macros::OpaqueDebug;
use secrecy::ExposeSecret as _;
use serde::{Deserialize, Serialize};

const GOOGLE: &str = "https://accounts.google.com";

type Client =
    CoreClient<EndpointSet, EndpointNotSet, EndpointNotSet, EndpointNotSet, EndpointMaybeSet, EndpointMaybeSet>;

/// The secrets of one sign-in, which the browser keeps until it returns from the provider.
#[derive(Clone, Deserialize, OpaqueDebug, Serialize)]
pub struct PendingSignIn {
    pub state: String,
    pub nonce: String,
    pub verifier: String,
}

/// Tells the provider whether it may ask the person for anything.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Prompt {
    IfNeeded,
    /// The provider returns an error instead of showing a page.
    Never,
    /// The person chooses an account or signs in again.
    Always,
}

// === impl Provider ===

impl Provider {
    /// Returns the URL to send the browser to. Fails if the provider does not respond at present,
    /// so that the person stays on a page that offers API keys.
    pub async fn start_sign_in(&self, prompt: Prompt, now: Timestamp) -> Result<(String, PendingSignIn), Error> {
        let metadata = self.cache.reload(cache::MIN_INTERVAL, now).await?;
        let client = self.client(&metadata);
        let (challenge, verifier) = PkceCodeChallenge::new_random_sha256();
        let scopes = self.settings.scopes.iter().filter(|&scope| scope != "openid");
        let flow = CoreAuthenticationFlow::AuthorizationCode;
        let mut request = client
            .authorize_url(flow, CsrfToken::new_random, Nonce::new_random)
            .add_scopes(scopes.cloned().map(Scope::new))
            .set_pkce_challenge(challenge);
        if let Some(prompt) = prompt.parameter(&self.settings.issuer) {
            request = request.add_prompt(prompt);
        }
        let (url, state, nonce) = request.url();
        let pending = PendingSignIn {
            state: state.secret().clone(),
            nonce: nonce.secret().clone(),
            verifier: verifier.secret().clone(),
        };
        Ok((url.into(), pending))
    }

    /// Exchanges the code and verifies the ID token. The caller has compared the state.
    pub async fn finish_sign_in(&self, code: &str, pending: PendingSignIn, now: Timestamp) -> Result<Identity, Error> {
        let result = self.identity_for(code, pending, now).await;
        match &result {
            Ok(_) => drop(self.sign_in_error.send_replace(None)),
            Err(Error::Unavailable(cause)) => drop(self.sign_in_error.send_replace(Some(cause.clone()))),
            // Anybody can send an invalid code.
            Err(Error::Refused(_)) => {}
        }
        result
    }

    async fn identity_for(&self, code: &str, pending: PendingSignIn, now: Timestamp) -> Result<Identity, Error> {
        let metadata = match self.cache.get(now) {
            Some(metadata) => metadata,
            None => self.cache.reload(cache::MIN_INTERVAL, now).await?,
        };
        let tokens = self.exchange(&metadata, code, pending.verifier).await?;
        let id_token = tokens.id_token().map(ToString::to_string).ok_or_else(|| {
            Error::Unavailable("the provider sent no ID token. Allow the scope openid for the client".into())
        })?;
        // The provider itself has sent this token, so an unknown key is worth a load at once.
        let expected = Expected::id_token(&self.settings, &pending.nonce);
        let claims = self
            .verified_claims(&id_token, &expected, SignedDuration::ZERO, now)
            .await?;

        let groups_claims = &self.settings.groups_claims;
        let user_info = match metadata.userinfo_endpoint() {
            Some(url) if claims.omits_groups(groups_claims) => {
                Some(self.user_info(url, tokens.access_token(), claims.subject()).await?)
            }
            _ => None,
        };
        claims.identity(groups_claims, user_info.as_ref())
    }

    async fn exchange(&self, metadata: &Metadata, code: &str, verifier: String) -> Result<CoreTokenResponse, Error> {
        let client = self.client(metadata);
        let request = client
            .exchange_code(AuthorizationCode::new(code.to_owned()))
            .map_err(|_| Error::Unavailable("the provider has no token endpoint".into()))?
            .set_pkce_verifier(PkceCodeVerifier::new(verifier));
        request.request_async(&self.transport).await.map_err(explain)
    }

    async fn user_info(&self, url: &UserInfoUrl, token: &AccessToken, subject: &str) -> Result<Claims, Error> {
        let unusable = |cause: &str| {
            Error::Unavailable(format!(
                "the ID token has no groups, and the userinfo endpoint {cause}. Add the groups to the ID token"
            ))
        };
        let request = Request::get(url.url().as_str())
            .header(header::ACCEPT, "application/json")
            .header(header::AUTHORIZATION, format!("Bearer {}", token.secret()))
            .body(Vec::new());
        let request = request.map_err(|_| unusable("cannot be called"))?;
        let response = self.transport.send(request).await?;
        if !response.status().is_success() {
            return Err(unusable(&format!("responded with {}", response.status())));
        }
        let claims: Claims = serde_json::from_slice(response.body()).map_err(|_| unusable("sent no JSON"))?;
        // OpenID Connect Core 1.0, section 5.3.2.
        if claims.subject() != subject {
            return Err(unusable("describes another person"));
        }
        Ok(claims)
    }

    fn client(&self, metadata: &Metadata) -> Client {
        let id = ClientId::new(self.settings.client_id.clone());
        let secret = self.settings.client_secret.as_ref();
        let secret = secret.map(|secret| ClientSecret::new(secret.expose_secret().to_owned()));
        CoreClient::from_provider_metadata(metadata.clone(), id, secret)
            .set_auth_type(client_authentication(metadata))
            .set_redirect_uri(self.redirect_url.clone())
    }
}

/// Returns `client_secret_basic`, which is the default of the standard, unless the provider lists
/// only `client_secret_post`.
fn client_authentication(metadata: &Metadata) -> AuthType {
    let methods = metadata.token_endpoint_auth_methods_supported();
    let lists = |method| methods.is_some_and(|methods| methods.contains(&method));
    if lists(CoreClientAuthMethod::ClientSecretPost) && !lists(CoreClientAuthMethod::ClientSecretBasic) {
        AuthType::RequestBody
    } else {
        AuthType::BasicAuth
    }
}

fn explain(error: CoreRequestTokenError<Error>) -> Error {
    let unusable = |cause| Error::Unavailable(format!("the response of the token endpoint is invalid: {cause}"));
    match error {
        RequestTokenError::Request(error) => error,
        RequestTokenError::ServerResponse(response) if *response.error() == CoreErrorResponseType::InvalidGrant => {
            Error::Refused(format!(
                "the provider refused the code ({}). Sign in again",
                detail(response)
            ))
        }
        RequestTokenError::ServerResponse(response) => Error::Unavailable(format!(
            "the provider refused the client ({}). Check the client id and the client secret",
            detail(response)
        )),
        RequestTokenError::Parse(cause, _) => unusable(detail(cause)),
        RequestTokenError::Other(cause) => unusable(detail(cause)),
    }
}

// === impl Prompt ===

impl Prompt {
    fn parameter(self, issuer: &str) -> Option<CoreAuthPrompt> {
        match self {
            Self::IfNeeded => None,
            Self::Never => Some(CoreAuthPrompt::None),
            // Google documents no `login`, and other providers refuse `select_account`.
            Self::Always if issuer == GOOGLE => Some(CoreAuthPrompt::SelectAccount),
            Self::Always => Some(CoreAuthPrompt::Login),
        }
    }
}
