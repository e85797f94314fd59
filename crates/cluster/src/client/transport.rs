//! Opens connections: through a proxy, with TLS, and with a client certificate.
//!
//! The default client of kube is not used, because it refuses X.509 v1 client certificates.

use super::{
    CONNECT_TIMEOUT, ClusterConfigError, HTTP1_WATCH_TIMEOUT, PING_INTERVAL, PING_TIMEOUT, READ_TIMEOUT,
    limit_parameter,
};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use http::{Request, Response, Version};
use hyper::body::Incoming;
use hyper_rustls::{DefaultServerNameResolver, FixedServerNameResolver, HttpsConnector, ResolveServerName};
use hyper_timeout::TimeoutConnector;
use hyper_util::{
    client::legacy,
    rt::{TokioExecutor, TokioTimer},
};
use kube::{
    Client, Config,
    client::{Body, ConfigExt as _},
    config::AuthInfo,
};
use opsdeck_outgoing::proxy;
use rustls::{
    ClientConfig, InconsistentKeys,
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject as _},
    sign::{CertifiedKey, SingleCertAndKey},
};
use secrecy::ExposeSecret as _;
use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tower::{BoxError, ServiceBuilder, ServiceExt as _, service_fn, util::BoxCloneService};

/// Each connection keeps the buffer of its largest response, by default up to 400 kB.
const MAX_BUFFER_BYTES: usize = 64 << 10;
/// The time that kubectl gives a connection.
const MAX_CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
/// By default, the API server ends a request after a minute.
const MAX_READ_TIMEOUT: Duration = Duration::from_secs(65);

/// The limits of one attempt.
#[derive(Clone, Copy)]
pub(super) struct Timeouts {
    connect: Duration,
    read: Duration,
}

impl Timeouts {
    pub(super) const SHORT: Self = Self {
        connect: CONNECT_TIMEOUT,
        read: READ_TIMEOUT,
    };

    /// Returns the limits for a caller that can wait. Short attempts would all fail under load.
    pub(super) fn within(retry_time: Duration) -> Self {
        Self {
            connect: retry_time.clamp(CONNECT_TIMEOUT, MAX_CONNECT_TIMEOUT),
            read: retry_time.clamp(READ_TIMEOUT, MAX_READ_TIMEOUT),
        }
    }
}

pub(super) type HttpClient = BoxCloneService<Request<Body>, Response<Incoming>, BoxError>;

/// Returns a client of the API server that always sends the credentials of `config`.
pub(super) fn api_client(config: &Config, timeouts: Timeouts) -> Result<Client, ClusterConfigError> {
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .service(http_client(config, timeouts)?);
    Ok(Client::new(service, config.default_namespace.clone()))
}

/// Returns a client for absolute URLs, with the proxy and TLS settings of `config`.
pub(super) fn http_client(config: &Config, timeouts: Timeouts) -> Result<HttpClient, ClusterConfigError> {
    let tls = tls_config(config)?;
    let requests = connections(config, tls.clone(), timeouts, false)?;
    let (watches, has_pings) = (
        connections(config, tls, timeouts, true)?,
        Arc::new(AtomicBool::new(false)),
    );
    Ok(HttpClient::new(service_fn(move |mut request: Request<Body>| {
        let is_watch = request.uri().query().is_some_and(|query| query.contains("watch=true"));
        if is_watch && !has_pings.load(Ordering::Relaxed) {
            limit_parameter(request.uri_mut(), "timeoutSeconds", HTTP1_WATCH_TIMEOUT);
        }
        let (client, has_pings) = (if is_watch { &watches } else { &requests }, has_pings.clone());
        let note_version = move |response: Response<Incoming>| {
            if is_watch {
                has_pings.store(response.version() == Version::HTTP_2, Ordering::Relaxed);
            }
            response
        };
        client.clone().map_response(note_version).oneshot(request)
    })))
}

fn connections(
    config: &Config,
    mut tls: ClientConfig,
    timeouts: Timeouts,
    for_watches: bool,
) -> Result<HttpClient, ClusterConfigError> {
    let mut names: Arc<dyn ResolveServerName + Send + Sync> = Arc::new(DefaultServerNameResolver::default());
    if let Some(name) = config.tls_server_name.clone().filter(|name| !name.is_empty()) {
        let name = ServerName::try_from(name).map_err(|error| ClusterConfigError::Client(error.into()))?;
        names = Arc::new(FixedServerNameResolver::new(name));
    }
    let connector = proxy::connector(config.proxy_url.as_ref(), &config.cluster_url, tls.clone())?;
    let mut builder = legacy::Client::builder(TokioExecutor::new());
    builder.http1_max_buf_size(MAX_BUFFER_BYTES);
    if for_watches {
        tls.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        // On a shared connection, the watches beyond the server's limit of streams would wait.
        builder.pool_max_idle_per_host(0).timer(TokioTimer::new());
        builder
            .http2_keep_alive_interval(PING_INTERVAL)
            .http2_keep_alive_timeout(PING_TIMEOUT)
            .http2_keep_alive_while_idle(true);
    }
    let mut connector = TimeoutConnector::new(HttpsConnector::new(connector, tls, false, names));
    connector.set_connect_timeout(Some(timeouts.connect));
    connector.set_read_timeout(Some(if for_watches { READ_TIMEOUT } else { timeouts.read }));
    connector.set_write_timeout(Some(READ_TIMEOUT));
    connector.set_reset_reader_on_write(true);
    let client: legacy::Client<_, Body> = builder.build(connector);
    Ok(client.map_err(BoxError::from).boxed_clone())
}

fn tls_config(config: &Config) -> Result<ClientConfig, ClusterConfigError> {
    let mut anonymous = config.clone();
    anonymous.auth_info = AuthInfo::default();
    let mut tls = anonymous.rustls_client_config()?;
    if let Some(identity) = identity(&config.auth_info, &tls).map_err(ClusterConfigError::Identity)? {
        tls.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(identity));
    }
    Ok(tls)
}

/// Returns the client certificate with its key.
fn identity(user: &AuthInfo, tls: &ClientConfig) -> Result<Option<CertifiedKey>, BoxError> {
    let key_data = user.client_key_data.as_ref().map(|data| data.expose_secret());
    let certificate = read_pem(
        user.client_certificate_data.as_deref(),
        user.client_certificate.as_deref(),
    )?;
    let (certificate, key) = match (certificate, read_pem(key_data, user.client_key.as_deref())?) {
        (Some(certificate), Some(key)) => (certificate, key),
        (None, None) => return Ok(None),
        _ => return Err("one of them is missing".into()),
    };
    let chain: Vec<_> = CertificateDer::pem_slice_iter(&certificate).collect::<Result<_, _>>()?;
    let key = PrivateKeyDer::from_pem_slice(&key)?;
    let identity = CertifiedKey::new(chain, tls.crypto_provider().key_provider.load_private_key(key)?);
    match identity.keys_match() {
        // rustls cannot parse X.509 v1, which MicroK8s issues. Only the server has to parse it.
        Ok(())
        | Err(rustls::Error::InvalidCertificate(_) | rustls::Error::InconsistentKeys(InconsistentKeys::Unknown)) => {
            Ok(Some(identity))
        }
        Err(error) => Err(error.into()),
    }
}

/// Reads a setting that a kubeconfig has either as Base64 or as the path of a file.
pub(super) fn read_pem(data: Option<&str>, file: Option<&str>) -> Result<Option<Vec<u8>>, BoxError> {
    match (
        data.filter(|data| !data.is_empty()),
        file.filter(|file| !file.is_empty()),
    ) {
        (Some(data), _) => Ok(Some(BASE64_STANDARD.decode(data.replace(['\r', '\n'], ""))?)),
        (None, Some(file)) => Ok(Some(fs::read(file).map_err(|error| format!("{file}: {error}"))?)),
        (None, None) => Ok(None),
    }
}
