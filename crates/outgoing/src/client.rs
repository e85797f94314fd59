//! Sends requests with a deadline and a limit on the size of the response.

use crate::{
    dialer::Dialer,
    guard::{Guard, Refusal},
    pacing::{Pacing, Pauses},
    proxy::{self, Connector, InvalidProxy},
    root_cause,
    trust::{self, ExtraCaError},
};
use bytes::Bytes;
use http::{HeaderValue, Request, Response, Uri, header};
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited, combinators::BoxBody};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder, MaybeHttpsStream};
use hyper_util::{
    client::legacy,
    rt::{TokioExecutor, TokioIo},
};
use ipnet::IpNet;
use opsdeck_api::{Phrase, Phrased};
use opsdeck_macros::OpaqueDebug;
use rustls::{
    CertificateError, ClientConfig, RootCertStore,
    pki_types::{CertificateDer, ServerName},
};
use std::{
    io,
    net::IpAddr,
    sync::{Arc, LazyLock},
    time::{Duration, Instant},
};
use tokio::{net::TcpStream, time::timeout};
use tokio_rustls::{TlsConnector, client::TlsStream};
use tower::{BoxError, Service as _, service_fn};

const NETWORK_POLICY: &str =
    "the NetworkPolicy (chart values notifications.ports, gitops.ports, prometheus.ports, oidc.ports, model.ports)";
const USER_AGENT: &str = concat!("opsdeck/", env!("CARGO_PKG_VERSION"));

pub type Connection = TokioIo<MaybeHttpsStream<proxy::Stream>>;

/// Clones share their connections and pauses.
#[derive(Clone, OpaqueDebug)]
pub struct Client {
    pool: legacy::Client<HttpsConnector<Connector>, Full<Bytes>>,
    connector: HttpsConnector<Connector>,
    dialer: Arc<Dialer>,
    pauses: Arc<Pauses>,
}

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Covers everything from the DNS lookup to the last byte of the response.
    pub timeout: Duration,
    pub max_response_bytes: usize,
}

/// The body of a response that is still arriving.
#[derive(OpaqueDebug)]
pub struct Chunks {
    body: BoxBody<Bytes, BoxError>,
    exchange: Exchange,
}

struct Exchange {
    host: String,
    deadline: Instant,
    limits: Limits,
}

/// The messages name the host, but never the path, which can be a credential.
#[derive(Debug, Phrased, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    ExtraCa(#[from] ExtraCaError),
    #[error("invalid TLS settings: {0}. Check $OPSDECK_EXTRA_CA_FILE")]
    TlsSettings(#[from] rustls::Error),
    #[error("{host} has the address {address}. Opsdeck never calls link-local and metadata addresses")]
    Refused { host: String, address: IpAddr },
    #[error(
        "{host} has the private address {address}. To allow it, add its network to --allowed-networks or the chart \
         value notifications.allowedNetworks"
    )]
    NotAllowed { host: String, address: IpAddr },
    #[error(
        "the certificate of {host} is not valid: {cause}. For a private CA, set $OPSDECK_EXTRA_CA_FILE or the chart \
         value extraCaBundle"
    )]
    Certificate { host: String, cause: String },
    #[error(
        "the certificate of {host} is marked as that of a CA, so a server cannot use it. With openssl req -x509, add \
         -addext basicConstraints=critical,CA:FALSE and -addext subjectAltName=DNS:NAME"
    )]
    CaAsServer { host: String },
    #[error("the certificate of {host} is not valid: {cause}. Use a name of the certificate, or replace it")]
    CertificateName { host: String, cause: String },
    #[error(
        "cannot reach {host}: {cause}. Check the address, $HTTPS_PROXY and {}",
        Phrase::from(NETWORK_POLICY)
    )]
    Unreachable { host: String, cause: String },
    #[error(
        "{host} did not respond within {timeout:?}. Check the server, $HTTPS_PROXY and {}",
        Phrase::from(NETWORK_POLICY)
    )]
    Timeout { host: String, timeout: Duration },
    #[error("the response of {host} is larger than {limit} bytes")]
    TooLarge { host: String, limit: usize },
}

// === impl Client ===

impl Client {
    /// Creates a client that follows `$OPSDECK_EXTRA_CA_FILE`, `$HTTPS_PROXY`, `$HTTP_PROXY` and
    /// `$NO_PROXY`. All such clients share their pauses.
    pub fn from_environment() -> Result<Self, Error> {
        static PAUSES: LazyLock<Arc<Pauses>> = LazyLock::new(Arc::default);
        Ok(Self {
            pauses: PAUSES.clone(),
            ..Self::new(trust::extra_certificates()?, proxy::from_environment)?
        })
    }

    /// Creates a client that trusts the authorities of the system and `extra_roots`.
    pub fn new(
        extra_roots: Vec<CertificateDer<'static>>,
        select_proxy: impl Fn(&Uri) -> Result<Option<Uri>, InvalidProxy> + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        let mut store = RootCertStore::empty();
        let mut roots = rustls_native_certs::load_native_certs().certs;
        roots.retain(|root| store.add(root.clone()).is_ok());
        extra_roots.iter().try_for_each(|root| store.add(root.clone()))?;
        roots.extend(extra_roots);
        let tls = ClientConfig::builder_with_provider(crate::tls_provider())
            .with_safe_default_protocol_versions()?
            .with_root_certificates(store)
            .with_no_client_auth();
        Ok(Self::with_dialer(Dialer {
            guard: Guard::Unrestricted,
            select_proxy: Arc::new(select_proxy),
            tls,
            roots,
        }))
    }

    /// Returns a client that refuses loopback and private addresses outside of `allowed`. It has
    /// its own connections, because the guard checks a connection only when it is opened.
    pub fn restricted_to(&self, allowed: Vec<IpNet>) -> Self {
        Self::with_dialer(Dialer {
            guard: Guard::Restricted(allowed),
            ..Dialer::clone(&self.dialer)
        })
    }

    fn with_dialer(dialer: Dialer) -> Self {
        let dialer = Arc::new(dialer);
        let shared = dialer.clone();
        let guarded = service_fn(move |target| shared.clone().connect_for_http(target));
        let connector = HttpsConnectorBuilder::new()
            .with_tls_config(dialer.tls.clone())
            .https_or_http()
            .enable_http1()
            .wrap_connector(Connector::new(guarded));
        let pool = legacy::Client::builder(TokioExecutor::new()).build(connector.clone());
        Self {
            pool,
            connector,
            dialer,
            pauses: Arc::default(),
        }
    }

    /// Opens a connection for a WebSocket, with the guard, the proxy and the TLS of a request.
    pub async fn connect_for_upgrade(&self, url: Uri) -> Result<Connection, Error> {
        let host = url.host().unwrap_or_default().to_owned();
        // The connector is always ready. With `oneshot`, the compiler cannot prove `Send`.
        let connecting = self.connector.clone().call(url);
        let stream = connecting.await;
        stream
            .map(TokioIo::new)
            .map_err(|error| Error::from_cause(&host, &*error))
    }

    /// Opens a guarded connection for another protocol than HTTP, and therefore without a proxy.
    pub async fn connect(&self, host: &str, port: u16) -> Result<TcpStream, Error> {
        let stream = self.dialer.connect(host, port).await;
        stream.map_err(|error| Error::from_cause(host, &*error))
    }

    /// Opens a connection like [`Self::connect`], with TLS from the first byte.
    pub async fn connect_tls(&self, host: &str, port: u16) -> Result<TlsStream<TcpStream>, Error> {
        let name = ServerName::try_from(host.to_owned()).map_err(|error| Error::from_cause(host, &error))?;
        let connector = TlsConnector::from(Arc::new(self.dialer.tls.clone()));
        let stream = connector.connect(name, self.connect(host, port).await?).await;
        stream.map_err(|error| Error::from_cause(host, &error))
    }

    /// Returns the trusted authorities, for a protocol that starts TLS by itself.
    pub fn roots(&self) -> &[CertificateDer<'static>] {
        &self.dialer.roots
    }

    /// Returns the response, whatever its status is. During a pause that the destination has asked
    /// for, or after a lasting 404, returns that status again without a request. See [`Pacing`].
    pub async fn send(&self, mut request: Request<Bytes>, limits: Limits) -> Result<Response<Bytes>, Error> {
        let pacing = request.extensions_mut().remove::<Pacing>().unwrap_or_default();
        let destination = self.pauses.destination(&request, &pacing);
        if let Some(refusal) = self.pauses.refusal(destination, Instant::now()) {
            return Ok(refusal);
        }
        let (head, body) = self.stream(request, limits).await?.into_parts();
        let response = Response::from_parts(head, body.all().await?);
        self.pauses.note(destination, &pacing, &response, Instant::now());
        Ok(response)
    }

    /// Returns a response as soon as its head has arrived, and ignores pauses. The limits also apply
    /// to its body.
    pub async fn stream(&self, mut request: Request<Bytes>, limits: Limits) -> Result<Response<Chunks>, Error> {
        let user_agent = HeaderValue::from_static(USER_AGENT);
        request.headers_mut().entry(header::USER_AGENT).or_insert(user_agent);
        let exchange = Exchange {
            host: request.uri().host().unwrap_or_default().to_owned(),
            deadline: Instant::now() + limits.timeout,
            limits,
        };
        let response = exchange.in_time(self.pool.request(request.map(Full::new))).await?;
        let response = response.map_err(|error| Error::from_cause(&exchange.host, &error))?;
        Ok(response.map(|body| Chunks {
            body: Limited::new(body, limits.max_response_bytes).boxed(),
            exchange,
        }))
    }
}

// === impl Chunks ===

impl Chunks {
    /// Returns None at the end of the body.
    pub async fn next(&mut self) -> Result<Option<Bytes>, Error> {
        while let Some(frame) = self.exchange.in_time(self.body.frame()).await? {
            let frame = frame.map_err(|error| self.exchange.explain(&*error))?;
            if let Ok(bytes) = frame.into_data() {
                return Ok(Some(bytes));
            }
        }
        Ok(None)
    }

    pub async fn all(self) -> Result<Bytes, Error> {
        let collected = self.exchange.in_time(self.body.collect()).await?;
        Ok(collected.map_err(|error| self.exchange.explain(&*error))?.to_bytes())
    }
}

// === impl Exchange ===

impl Exchange {
    async fn in_time<F: Future>(&self, step: F) -> Result<F::Output, Error> {
        let rest = self.deadline.saturating_duration_since(Instant::now());
        timeout(rest, step).await.map_err(|_| Error::Timeout {
            host: self.host.clone(),
            timeout: self.limits.timeout,
        })
    }

    fn explain(&self, error: &(dyn std::error::Error + 'static)) -> Error {
        match find_cause::<LengthLimitError>(error) {
            Some(_) => Error::TooLarge {
                host: self.host.clone(),
                limit: self.limits.max_response_bytes,
            },
            None => Error::from_cause(&self.host, error),
        }
    }
}

// === impl Error ===

impl Error {
    /// Explains why a connection to `host` has failed.
    pub fn from_cause(host: &str, error: &(dyn std::error::Error + 'static)) -> Self {
        let (host, cause) = (host.to_owned(), root_cause(error));
        match (find_cause(error), find_cause(error)) {
            (Some(&Refusal::Always(address)), _) => Self::Refused { host, address },
            (Some(&Refusal::Private(address)), _) => Self::NotAllowed { host, address },
            (None, Some(rustls::Error::InvalidCertificate(error))) => match error {
                // rustls has no variant for this error of webpki.
                CertificateError::Other(_) if cause.contains("CaUsedAsEndEntity") => Self::CaAsServer { host },
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                    Self::CertificateName { host, cause }
                }
                _ => Self::Certificate { host, cause },
            },
            (None, _) => Self::Unreachable { host, cause },
        }
    }
}

fn find_cause<'a, E: std::error::Error + 'static>(error: &'a (dyn std::error::Error + 'static)) -> Option<&'a E> {
    // The `source` of an I/O error skips the error that it wraps.
    let cause = || match error.downcast_ref::<io::Error>() {
        Some(error) => error.get_ref().map(|inner| inner as &(dyn std::error::Error + 'static)),
        None => error.source(),
    };
    error.downcast_ref().or_else(|| find_cause(cause()?))
}
