//! Renews credentials when they expire, or when the API server refuses them.

use super::{ClusterConfig, ClusterConfigError, exec, oidc::Oidc, transport};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use http::{Request, Response, StatusCode};
use jiff::Timestamp;
use kube::{Client, Config, client::Body, config::ExecConfig};
use serde::Deserialize;
use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{sync::Mutex, time::Instant};
use tower::service_fn;

/// Pause after a renewal that has not helped. Otherwise each request would start a sign-in.
const RENEWAL_RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// A token or a client certificate, in the format of an `ExecCredential`'s status.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Credentials {
    pub(super) token: Option<String>,
    pub(super) client_certificate_data: Option<String>,
    pub(super) client_key_data: Option<String>,
    pub(super) expiration_timestamp: Option<Timestamp>,
}

pub(super) enum CredentialSource {
    Exec(ExecConfig),
    Oidc(Oidc),
}

/// The connections that use one set of credentials. A certificate is bound to its connections.
struct Session {
    client: Client,
    expires_at: Option<Timestamp>,
    is_accepted: AtomicBool,
}

struct Renewer {
    config: Config,
    timeouts: transport::Timeouts,
    source: CredentialSource,
    session: Arc<Session>,
    last_renewal: Option<Renewal>,
}

struct Renewal {
    time: Instant,
    has_failed: bool,
}

/// Signs in, and returns a client that signs in again when it has to.
pub(super) async fn client(
    config: Config,
    mut source: CredentialSource,
    timeouts: transport::Timeouts,
) -> Result<Client, ClusterConfigError> {
    let namespace = config.default_namespace.clone();
    let session = Session::new(&config, timeouts, source.credentials().await?)?;
    let renewer = Arc::new(Mutex::new(Renewer {
        config,
        timeouts,
        source,
        session,
        last_renewal: None,
    }));
    Ok(Client::new(
        service_fn(move |request| send(renewer.clone(), request)),
        namespace,
    ))
}

async fn send(renewer: Arc<Mutex<Renewer>>, request: Request<Body>) -> kube::Result<Response<Body>> {
    let (head, body) = request.into_parts();
    let body = body.collect_bytes().await?;
    let request = || Request::from_parts(head.clone(), Body::from(body.clone()));
    let session = current_session(&renewer, None).await?;
    let response = session.send(request()).await?;
    if response.status() != StatusCode::UNAUTHORIZED {
        return Ok(response);
    }
    // The server has not processed the request, so a write can be repeated, too.
    let renewed = current_session(&renewer, Some(&session)).await?;
    if Arc::ptr_eq(&renewed, &session) {
        return Ok(response);
    }
    renewed.send(request()).await
}

/// Returns the session for the next request. Concurrent requests share one renewal.
async fn current_session(renewer: &Arc<Mutex<Renewer>>, refused: Option<&Arc<Session>>) -> kube::Result<Arc<Session>> {
    let mut renewer = renewer.clone().lock_owned().await;
    let is_refused = refused.is_some_and(|session| Arc::ptr_eq(session, &renewer.session));
    let has_expired = renewer.session.expires_at.is_some_and(|time| time <= Timestamp::now());
    if !((is_refused || has_expired) && renewer.may_renew()) {
        return Ok(renewer.session.clone());
    }
    // The timeout of one request must not cancel a sign-in, which can wait for a person.
    let renewal = tokio::spawn(async move {
        renewer.renew().await;
        renewer.session.clone()
    });
    renewal.await.map_err(|error| kube::Error::Service(error.into()))
}

// === impl CredentialSource ===

impl CredentialSource {
    /// Returns None for credentials that do not expire, or that kube reloads.
    pub(super) fn of(config: &ClusterConfig) -> Option<Self> {
        let user = &config.api.auth_info;
        if let Some(provider) = &user.auth_provider {
            let oidc = || Self::Oidc(Oidc::new(provider.config.clone(), config.user.clone()));
            return (provider.name == "oidc").then(oidc);
        }
        let has_own_credentials = user.token.is_some() || user.token_file.is_some() || user.password.is_some();
        user.exec.clone().filter(|_| !has_own_credentials).map(Self::Exec)
    }

    async fn credentials(&mut self) -> Result<Credentials, ClusterConfigError> {
        match self {
            Self::Exec(plugin) => exec::run(plugin).await.map_err(|cause| ClusterConfigError::SignIn {
                command: plugin.command.clone().unwrap_or_default(),
                cause: cause.to_string(),
            }),
            Self::Oidc(oidc) => match oidc.next_token().await {
                Ok(token) => Ok(Credentials {
                    token: Some(token),
                    ..Credentials::default()
                }),
                Err(cause) => Err(ClusterConfigError::Oidc(super::root_cause(&*cause))),
            },
        }
    }
}

// === impl Session ===

impl Session {
    fn new(
        config: &Config,
        timeouts: transport::Timeouts,
        credentials: Credentials,
    ) -> Result<Arc<Self>, ClusterConfigError> {
        let mut config = config.clone();
        let user = &mut config.auth_info;
        user.exec = None;
        user.auth_provider = None;
        user.token = credentials.token.filter(|token| !token.is_empty()).map(Into::into);
        if let (Some(certificate), Some(key)) = (credentials.client_certificate_data, credentials.client_key_data)
            && !certificate.is_empty()
        {
            user.client_certificate_data = Some(BASE64_STANDARD.encode(certificate));
            user.client_key_data = Some(BASE64_STANDARD.encode(key).into());
        }
        Ok(Arc::new(Self {
            client: transport::api_client(&config, timeouts)?,
            // If the clock is ahead, new credentials seem to have expired. Then the server decides.
            expires_at: credentials.expiration_timestamp.filter(|time| *time > Timestamp::now()),
            is_accepted: AtomicBool::new(false),
        }))
    }

    async fn send(&self, request: Request<Body>) -> kube::Result<Response<Body>> {
        let response = self.client.send(request).await?;
        if response.status() != StatusCode::UNAUTHORIZED {
            self.is_accepted.store(true, Ordering::Relaxed);
        }
        Ok(response)
    }
}

// === impl Renewer ===

impl Renewer {
    fn may_renew(&self) -> bool {
        self.last_renewal.as_ref().is_none_or(|last| {
            let has_helped = !last.has_failed && self.session.is_accepted.load(Ordering::Relaxed);
            has_helped || last.time.elapsed() >= RENEWAL_RETRY_INTERVAL
        })
    }

    /// Keeps the old credentials after a failure. Callers then get the refusal of the API server.
    async fn renew(&mut self) {
        let credentials = self.source.credentials().await;
        let session = credentials.and_then(|credentials| Session::new(&self.config, self.timeouts, credentials));
        self.last_renewal = Some(Renewal {
            time: Instant::now(),
            has_failed: session.is_err(),
        });
        match session {
            Ok(session) => self.session = session,
            Err(error) => tracing::warn!(%error, "cannot renew the credentials of the kubeconfig"),
        }
    }
}
