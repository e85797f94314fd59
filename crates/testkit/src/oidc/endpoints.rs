//! The HTTP endpoints of the stand-in provider.

use super::{CLIENT_ID, CLIENT_SECRET, Endpoint, Mode, Server, merge, random_text, signing};
use axum::{
    extract::{Query, State},
    response::{IntoResponse as _, Redirect, Response},
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use http::{HeaderMap, Method, StatusCode, Uri, header};
use ring::digest::{SHA256, digest};
use serde_json::{Value, json};
use std::{
    collections::HashMap,
    future,
    sync::{Arc, Mutex},
};

pub(super) const BASE_PATH: &str = "/realms/test";

/// The facts that an authorization code stands for.
#[derive(Debug)]
pub(super) struct Grant {
    redirect_uri: String,
    code_challenge: String,
    claims: Value,
}

/// The parameters of a query or a form.
struct Parameters(HashMap<String, String>);

/// The error is a code of RFC 6749.
type Handled<T> = Result<T, &'static str>;

pub(super) fn metadata(issuer: &str) -> Value {
    json!({
        "issuer": issuer,
        "authorization_endpoint": format!("{issuer}/authorize"),
        "token_endpoint": format!("{issuer}/token"),
        "userinfo_endpoint": format!("{issuer}/userinfo"),
        "jwks_uri": format!("{issuer}/keys"),
        "response_types_supported": ["code"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["ES256"],
        "token_endpoint_auth_methods_supported": ["client_secret_basic"],
        "code_challenge_methods_supported": ["S256"],
    })
}

pub(super) async fn respond(
    State(server): State<Arc<Mutex<Server>>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Response {
    let endpoint = match (method.as_str(), uri.path().strip_prefix(BASE_PATH)) {
        ("GET", Some("/.well-known/openid-configuration")) => Endpoint::Discovery,
        ("GET", Some("/keys")) => Endpoint::Keys,
        ("GET", Some("/authorize")) => Endpoint::Authorize,
        ("POST", Some("/token")) => Endpoint::Token,
        ("GET", Some("/userinfo")) => Endpoint::UserInfo,
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    let authorization = headers.get(header::AUTHORIZATION).map(|value| value.to_str().unwrap());
    let input = uri.query().unwrap_or(&body);
    let response = server.lock().unwrap().receive(endpoint, authorization, input);
    match response {
        Some(response) => response,
        None => future::pending().await,
    }
}

// === impl Server ===

impl Server {
    fn receive(&mut self, endpoint: Endpoint, authorization: Option<&str>, input: &str) -> Option<Response> {
        self.requests.push(endpoint);
        Some(match (self.mode, endpoint) {
            (Mode::Hang, _) => return None,
            (Mode::Down, _) => StatusCode::SERVICE_UNAVAILABLE.into_response(),
            (_, Endpoint::Discovery) => json_response(Ok(self.metadata.clone())),
            (_, Endpoint::Keys) if self.keys.is_empty() => json_response(Ok(json!({}))),
            (_, Endpoint::Keys) => json_response(Ok(self.key_set())),
            (_, Endpoint::Token) => json_response(self.exchange(authorization, input)),
            (_, Endpoint::UserInfo) => json_response(self.describe_user(authorization)),
            (_, Endpoint::Authorize) => match self.authorize(input) {
                Ok(callback) => Redirect::to(&callback).into_response(),
                Err(code) => json_response(Err(code)),
            },
        })
    }

    /// Includes keys that a client must skip, as the set of Keycloak does.
    fn key_set(&self) -> Value {
        let unusable = [
            json!({ "kty": "RSA", "use": "enc", "alg": "RSA-OAEP", "kid": "encryption", "n": "AQAB", "e": "AQAB" }),
            json!({ "kty": "AKP", "alg": "ML-DSA-44", "kid": "unknown-type", "pub": "AQAB" }),
        ];
        let keys = unusable.into_iter().chain(self.keys.iter().map(signing::Key::jwk));
        json!({ "keys": keys.collect::<Value>() })
    }

    /// Returns the URL of the callback.
    pub(super) fn authorize(&mut self, query: &str) -> Handled<String> {
        let request = Parameters::parse(query);
        let redirect_uri = request.get("redirect_uri").to_owned();
        require(request.get("client_id") == CLIENT_ID, "unauthorized_client")?;
        require(self.redirect_uris.contains(&redirect_uri), "invalid_redirect_uri")?;
        require(request.get("response_type") == "code", "unsupported_response_type")?;
        require(
            request.get("scope").split(' ').any(|scope| scope == "openid"),
            "invalid_scope",
        )?;
        require(request.get("code_challenge_method") == "S256", "invalid_request")?;
        let has_secrets = ["state", "nonce", "code_challenge"].map(|name| !request.get(name).is_empty());
        require(has_secrets == [true; 3], "invalid_request")?;

        let state: String = request.get("state").bytes().map(percent_encode).collect();
        let callback = format!("{redirect_uri}?state={state}");
        let Some(user) = self.user.clone() else {
            let is_silent = request.get("prompt") == "none";
            let error = if is_silent { "login_required" } else { "access_denied" };
            return Ok(format!("{callback}&error={error}"));
        };
        // A `null` must reach `Server::token`, which removes the default.
        let mut claims = user;
        let nonce = claims.as_object_mut().unwrap().entry("nonce");
        nonce.or_insert(request.get("nonce").into());
        let grant = Grant {
            redirect_uri,
            code_challenge: request.get("code_challenge").to_owned(),
            claims,
        };
        let code = random_text();
        self.codes.insert(code.clone(), grant);
        Ok(format!("{callback}&code={code}"))
    }

    fn exchange(&mut self, authorization: Option<&str>, form: &str) -> Handled<Value> {
        let request = Parameters::parse(form);
        require(self.is_client(authorization, &request), "invalid_client")?;
        require(
            request.get("grant_type") == "authorization_code",
            "unsupported_grant_type",
        )?;
        let grant = self.codes.remove(request.get("code")).ok_or("invalid_grant")?;
        require(request.get("redirect_uri") == grant.redirect_uri, "invalid_grant")?;
        let challenge = signing::encode(digest(&SHA256, request.get("code_verifier").as_bytes()));
        require(challenge == grant.code_challenge, "invalid_grant")?;

        let access_token = random_text();
        self.access_tokens
            .insert(access_token.clone(), grant.claims["sub"].clone());
        let id_token = self.token(json!({}), grant.claims);
        Ok(json!({ "token_type": "Bearer", "access_token": access_token, "id_token": id_token }))
    }

    /// Accepts only the methods that the discovery document lists, and one of them at a time.
    fn is_client(&self, authorization: Option<&str>, request: &Parameters) -> bool {
        let methods = self.metadata["token_endpoint_auth_methods_supported"].as_array();
        let supports = |method: &str| methods.is_none_or(|methods| methods.contains(&method.into()));
        let is_named = request.get("client_id") == CLIENT_ID;
        match (self.has_client_secret, authorization, request.get("client_secret")) {
            (false, None, "") => is_named,
            (true, None, CLIENT_SECRET) => is_named && supports("client_secret_post"),
            (true, Some(header), "") => has_basic_credentials(header) && supports("client_secret_basic"),
            _ => false,
        }
    }

    fn describe_user(&self, authorization: Option<&str>) -> Handled<Value> {
        let token = authorization.and_then(|value| value.strip_prefix("Bearer "));
        let subject = token.and_then(|token| self.access_tokens.get(token));
        let claims = json!({ "sub": subject.ok_or("invalid_token")? });
        Ok(merge(claims, self.user_info.clone()))
    }
}

// === impl Parameters ===

impl Parameters {
    fn parse(text: &str) -> Self {
        Self(Query::try_from_uri(&format!("/?{text}").parse().unwrap()).unwrap().0)
    }

    fn get(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }
}

/// Both parts are form-encoded (RFC 6749, section 2.3.1).
fn has_basic_credentials(header: &str) -> bool {
    let decoded = STANDARD.decode(header.strip_prefix("Basic ").unwrap_or_default());
    let credentials = String::from_utf8(decoded.unwrap()).unwrap();
    Parameters::parse(&credentials.replacen(':', "=", 1)).get(CLIENT_ID) == CLIENT_SECRET
}

fn percent_encode(byte: u8) -> String {
    if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
        char::from(byte).into()
    } else {
        format!("%{byte:02X}")
    }
}

fn require(condition: bool, code: &'static str) -> Handled<()> {
    condition.then_some(()).ok_or(code)
}

fn json_response(result: Handled<Value>) -> Response {
    let (status, body) = match result {
        Ok(body) => (StatusCode::OK, body),
        Err(code @ ("invalid_client" | "invalid_token")) => (StatusCode::UNAUTHORIZED, json!({ "error": code })),
        Err(code) => (StatusCode::BAD_REQUEST, json!({ "error": code })),
    };
    (status, [(header::CONTENT_TYPE, "application/json")], body.to_string()).into_response()
}
