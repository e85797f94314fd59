//! A stand-in for the ChatCLI server, for tests. It speaks the documented part of the protocol and
//! enforces TLS and credentials. It watches nothing and asks no model.

mod login;
mod service;
mod wire;

pub use wire::{AnalysisRequest, HistoryEntry, StepRequest};

use hyper::{server::conn::http2, service::service_fn};
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::{
    RootCertStore, ServerConfig,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _},
    server::WebPkiClientVerifier,
    version::{TLS12, TLS13},
};
use serde_json::{Value, json};
use service::Service;
use std::{
    convert::Infallible,
    net::{Ipv4Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpListener,
    task::{JoinHandle, JoinSet},
};
use tokio_rustls::TlsAcceptor;

pub type Error = Box<dyn std::error::Error + Send + Sync>;

/// The version that the stand-in reports.
pub const VERSION: &str = "stand-in";

#[derive(Clone, Debug)]
pub struct Config {
    pub listen: SocketAddr,
    pub tls: Option<Tls>,
    pub token: Option<String>,
    pub jwt: Option<Jwt>,
    pub provider: String,
    pub model: String,
    pub is_serving: bool,
    /// False for a server before 1.211, which lacks `StreamAlerts`.
    pub has_stream: bool,
    pub heartbeat: Duration,
    /// A list of `WatcherAlert`, with the field names of the protocol.
    pub alerts: Value,
    /// The response of `AnalyzeIssue`, without model and provider. `AgenticStep` returns its
    /// actions one by one.
    pub analysis: Value,
}

/// Certificates and keys as PEM.
#[derive(Clone, Debug, Default)]
pub struct Tls {
    pub certificate: String,
    pub key: String,
    /// Makes a client certificate from this authority necessary.
    pub client_ca: Option<String>,
    pub only_tls12: bool,
}

/// The HS256 tokens to accept.
#[derive(Clone, Debug)]
pub struct Jwt {
    pub secret: String,
    pub issuer: Option<String>,
    pub audience: Option<String>,
}

/// A running server. It closes all connections on drop.
#[derive(Debug)]
pub struct StandIn {
    address: SocketAddr,
    service: Arc<Service>,
    task: JoinHandle<()>,
}

// === impl Config ===

impl Default for Config {
    fn default() -> Self {
        Self {
            listen: (Ipv4Addr::LOCALHOST, 0).into(),
            tls: None,
            token: None,
            jwt: None,
            provider: "OPENAI".to_owned(),
            model: "test-model".to_owned(),
            is_serving: true,
            has_stream: true,
            heartbeat: Duration::from_secs(15),
            alerts: json!([]),
            analysis: json!({"analysis": "This text is from the stand-in.", "confidence": 0.5}),
        }
    }
}

impl Config {
    fn has_credential(&self) -> bool {
        self.token.is_some() || self.jwt.is_some() || self.tls.as_ref().is_some_and(|tls| tls.client_ca.is_some())
    }
}

// === impl StandIn ===

impl StandIn {
    pub async fn start(config: Config) -> Result<Self, Error> {
        if !config.has_credential() && !config.listen.ip().is_loopback() {
            return Err("a server without a credential may only listen on loopback".into());
        }
        let tls = config.tls.as_ref().map(acceptor).transpose()?;
        let listener = TcpListener::bind(config.listen).await?;
        let service = Arc::new(Service::new(config)?);
        Ok(Self {
            address: listener.local_addr()?,
            task: tokio::spawn(accept(listener, tls, service.clone())),
            service,
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Replaces the alerts, and streams the new ones.
    pub fn set_alerts(&self, alerts: Value) {
        let alerts = serde_json::from_value(alerts).expect("a list of alerts");
        self.service.set_alerts(alerts);
    }

    /// Returns the number of answered calls with a name such as `GetAlerts`. Refused logins do not
    /// count.
    pub fn calls(&self, name: &str) -> usize {
        self.service.state().calls.iter().filter(|call| *call == name).count()
    }

    pub fn analysis_requests(&self) -> Vec<AnalysisRequest> {
        self.service.state().analysis_requests.clone()
    }

    pub fn step_requests(&self) -> Vec<StepRequest> {
        self.service.state().step_requests.clone()
    }

    /// Lets the calls that need a model fail with this message.
    pub fn fail_provider(&self, message: &str) {
        self.service.state().provider_error = Some(message.to_owned());
    }

    /// Returns when the port is free again.
    pub async fn stop(mut self) {
        self.task.abort();
        let _ = (&mut self.task).await;
    }
}

impl Drop for StandIn {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn acceptor(tls: &Tls) -> Result<TlsAcceptor, Error> {
    #[expect(deprecated, reason = "ring is the provider of the whole binary")]
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let version = if tls.only_tls12 { &TLS12 } else { &TLS13 };
    let builder = ServerConfig::builder_with_provider(provider.clone()).with_protocol_versions(&[version])?;
    let builder = match &tls.client_ca {
        None => builder.with_no_client_auth(),
        Some(pem) => {
            let mut roots = RootCertStore::empty();
            for certificate in CertificateDer::pem_slice_iter(pem.as_bytes()) {
                roots.add(certificate?)?;
            }
            let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider);
            builder.with_client_cert_verifier(verifier.build()?)
        }
    };
    let chain = CertificateDer::pem_slice_iter(tls.certificate.as_bytes()).collect::<Result<_, _>>()?;
    let mut config = builder.with_single_cert(chain, PrivateKeyDer::from_pem_slice(tls.key.as_bytes())?)?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(Arc::new(config).into())
}

async fn accept(listener: TcpListener, tls: Option<TlsAcceptor>, service: Arc<Service>) {
    let mut connections = JoinSet::new();
    loop {
        let Ok((socket, _)) = listener.accept().await else {
            continue;
        };
        let (tls, service) = (tls.clone(), service.clone());
        connections.spawn(async move {
            socket.set_nodelay(true)?;
            match tls {
                Some(tls) => serve(tls.accept(socket).await?, service).await,
                None => serve(socket, service).await,
            }
        });
        while connections.try_join_next().is_some() {}
    }
}

async fn serve(io: impl AsyncRead + AsyncWrite + Send + Unpin + 'static, service: Arc<Service>) -> Result<(), Error> {
    let handler = service_fn(move |request| {
        let service = service.clone();
        async move { Ok::<_, Infallible>(service.respond(request).await) }
    });
    let connection = http2::Builder::new(TokioExecutor::new()).serve_connection(TokioIo::new(io), handler);
    Ok(connection.await?)
}
