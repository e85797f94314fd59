//! The listener over real sockets: TLS, certificate reload, limits for slow clients, shutdown.

use crate::test_app::{KEYS, TestApp, VIEWER, access_control};
use axum::{Router, body::Body};
use bytes::Bytes;
use futures_util::stream;
use http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use hyper::client::conn::http2::{self, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo};
use opsdeck_server::{
    auth::authentication::AccessControl,
    http::{
        listen::{
            ConnectionLimits, Listener,
            tls::{Certificate, CertificateFiles},
        },
        payload,
    },
    telemetry::metrics::{ConnectionMetrics, Metrics},
};
use opsdeck_testkit::wait::wait_until;
use rcgen::{CertifiedKey, KeyPair, generate_simple_self_signed};
use rustls::{
    ClientConfig, RootCertStore, SupportedProtocolVersion,
    pki_types::{CertificateDer, ServerName},
    version::{TLS12, TLS13},
};
use serde_json::Value;
use std::{fs, io, net::SocketAddr, sync::Arc, time::Duration};
use tempfile::TempDir;
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _},
    net::{TcpListener, TcpSocket, TcpStream},
    sync::oneshot,
    task::JoinHandle,
    time::{self, timeout},
};
use tokio_rustls::{TlsConnector, client::TlsStream};

/// Shorter than the default timeouts of the listener, which must not end a wait.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A self-signed certificate in files.
pub(crate) struct TestCertificate {
    directory: TempDir,
    der: CertificateDer<'static>,
}

// === impl TestCertificate ===

impl TestCertificate {
    pub(crate) fn new() -> Self {
        let directory = tempfile::tempdir().expect("a directory");
        let der = write_certificate(&directory);
        Self { directory, der }
    }

    fn renew(&mut self) {
        self.der = write_certificate(&self.directory);
    }

    pub(crate) fn files(&self) -> CertificateFiles {
        CertificateFiles {
            cert: self.directory.path().join("tls.crt"),
            key: self.directory.path().join("tls.key"),
        }
    }

    pub(crate) fn load(&self) -> Arc<Certificate> {
        Certificate::load(self.files()).expect("a valid certificate")
    }

    /// Connects as a client that trusts this certificate only.
    async fn connect(
        &self,
        address: SocketAddr,
        version: &'static SupportedProtocolVersion,
        alpn: &str,
    ) -> io::Result<TlsStream<TcpStream>> {
        let mut roots = RootCertStore::empty();
        roots.add(self.der.clone()).expect("a certificate");
        let mut config = ClientConfig::builder_with_provider(opsdeck_outgoing::tls_provider())
            .with_protocol_versions(&[version])
            .expect("a supported version")
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = vec![alpn.into()];
        let stream = TcpStream::connect(address).await?;
        let name = ServerName::try_from("localhost").expect("a name");
        TlsConnector::from(Arc::new(config)).connect(name, stream).await
    }

    async fn http1(&self, address: SocketAddr) -> io::Result<TlsStream<TcpStream>> {
        self.connect(address, &TLS13, "http/1.1").await
    }

    pub(crate) async fn http2(&self, address: SocketAddr) -> SendRequest<Body> {
        self.http2_with_window(address, None).await
    }

    /// Connects as a client that receives at most `window` bytes of each response before it reads.
    pub(crate) async fn http2_with_window(&self, address: SocketAddr, window: Option<u32>) -> SendRequest<Body> {
        let stream = self.connect(address, &TLS13, "h2").await.expect("a TLS connection");
        let (client, connection) = http2::Builder::new(TokioExecutor::new())
            .initial_stream_window_size(window)
            .handshake(TokioIo::new(stream))
            .await
            .expect("an HTTP/2 connection");
        tokio::spawn(connection);
        client
    }
}

fn write_certificate(directory: &TempDir) -> CertificateDer<'static> {
    let CertifiedKey { cert, signing_key } =
        generate_simple_self_signed(["localhost".to_owned()]).expect("a certificate");
    fs::write(directory.path().join("tls.crt"), cert.pem()).expect("a file");
    fs::write(directory.path().join("tls.key"), signing_key.serialize_pem()).expect("a file");
    cert.der().clone()
}

/// A server with its own port.
pub(crate) struct TestListener {
    pub(crate) address: SocketAddr,
    pub(crate) metrics: ConnectionMetrics,
    shutdown: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl TestListener {
    pub(crate) async fn start(certificate: Option<&Arc<Certificate>>, limits: ConnectionLimits) -> Self {
        let app = TestApp::with_access(access_control(KEYS, "")).await;
        Self::with_router(app.router, certificate, limits).await
    }

    pub(crate) async fn with_router(
        router: Router,
        certificate: Option<&Arc<Certificate>>,
        limits: ConnectionLimits,
    ) -> Self {
        let socket = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = socket.local_addr().expect("an address");
        let metrics = ConnectionMetrics::default();
        let listener = Listener {
            socket,
            tls: certificate.map(|certificate| certificate.server_config().expect("a usable certificate")),
            limits,
            metrics: metrics.clone(),
        };
        let (shutdown, requested) = oneshot::channel();
        let task = tokio::spawn(async move {
            listener.serve(router, async { drop(requested.await) }).await;
        });
        Self {
            address,
            metrics,
            shutdown,
            task,
        }
    }

    pub(crate) async fn connect(&self) -> TcpStream {
        TcpStream::connect(self.address).await.expect("a connection")
    }
}

/// Sends a GET request on a connection that stays open.
async fn get(stream: &mut (impl AsyncRead + AsyncWrite + Unpin), path: &str) -> String {
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");
    stream.write_all(request.as_bytes()).await.expect("the request is sent");
    read_response(stream).await
}

/// Reads a response with a Content-Length.
async fn read_response(stream: &mut (impl AsyncRead + Unpin)) -> String {
    let read = async {
        let mut text = String::new();
        let mut buffer = [0; 4096];
        loop {
            let count = stream.read(&mut buffer).await.expect("a response");
            assert!(count > 0, "the connection ended after {text:?}");
            text.push_str(std::str::from_utf8(&buffer[..count]).expect("text"));
            let length = text
                .lines()
                .find_map(|line| line.strip_prefix("content-length: ")?.parse::<usize>().ok());
            if let (Some((_, body)), Some(length)) = (text.split_once("\r\n\r\n"), length)
                && body.len() >= length
            {
                return text;
            }
        }
    };
    timeout(TIMEOUT, read).await.expect("a response")
}

/// Advances the clock, so that a timeout of the listener ends without a tight limit in real time.
/// The clock runs otherwise, because a paused clock would jump whenever the test waits for a
/// socket.
pub(crate) async fn skip_time(duration: Duration) {
    time::pause();
    time::advance(duration).await;
    time::resume();
}

async fn assert_closed(stream: &mut TcpStream) {
    let mut rest = Vec::new();
    // A reset is an error, but closes the connection, too.
    let _ = timeout(TIMEOUT, stream.read_to_end(&mut rest))
        .await
        .expect("the server closes the connection");
}

#[tokio::test]
async fn tls_requires_version_1_3() {
    let certificate = TestCertificate::new();
    let server = TestListener::start(Some(&certificate.load()), ConnectionLimits::default()).await;
    certificate.connect(server.address, &TLS13, "h2").await.unwrap();
    let error = certificate.connect(server.address, &TLS12, "h2").await.unwrap_err();
    assert!(error.to_string().contains("ProtocolVersion"), "{error}");
}

#[tokio::test]
async fn pages_and_forms_work_over_http2() {
    let certificate = TestCertificate::new();
    let access = AccessControl {
        tls: true,
        ..access_control(KEYS, "/ops")
    };
    let app = TestApp::with_access_and_base_path(access, "/ops").await;
    let server = TestListener::with_router(app.router, Some(&certificate.load()), ConnectionLimits::default()).await;
    let mut client = certificate.http2(server.address).await;

    let page = Request::get("https://localhost/ops/incidents").header("x-api-key", VIEWER);
    let response = client.send_request(page.body(Body::empty()).unwrap()).await.unwrap();
    assert_eq!(response.status(), StatusCode::OK);

    for (origin, status) in [
        ("https://localhost", StatusCode::SEE_OTHER),
        ("https://evil.example", StatusCode::FORBIDDEN),
    ] {
        let form = Request::post("https://localhost/ops/session")
            .header("origin", origin)
            .header("content-type", "application/x-www-form-urlencoded")
            .body(Body::from(format!("key={VIEWER}&next=/ops/incidents")))
            .unwrap();
        assert_eq!(client.send_request(form).await.unwrap().status(), status, "{origin}");
    }
}

#[tokio::test]
async fn renewed_certificate_serves_new_connections() {
    let mut certificate = TestCertificate::new();
    let loaded = certificate.load();
    let server = TestListener::start(Some(&loaded), ConnectionLimits::default()).await;
    tokio::spawn(loaded.follow(Metrics::default()));
    let mut old = certificate.http1(server.address).await.unwrap();
    assert!(get(&mut old, "/healthz").await.starts_with("HTTP/1.1 200"));

    certificate.renew();
    let is_reloaded = async || certificate.http1(server.address).await.is_ok();
    wait_until("the certificate is reloaded", is_reloaded).await;
    let mut new = certificate.http1(server.address).await.unwrap();
    assert!(get(&mut new, "/healthz").await.starts_with("HTTP/1.1 200"));
    assert!(get(&mut old, "/healthz").await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
async fn certificate_expiry_is_a_metric() {
    let certificate = TestCertificate::new().load();
    let metrics = Metrics::default();
    let expires_at = certificate.expires_at().unwrap().as_second();
    tokio::spawn(certificate.follow(metrics.clone()));
    wait_until("the metric is set", async || metrics.certificate_end.get() != 0).await;
    assert_eq!(metrics.certificate_end.get(), expires_at);
}

#[test]
fn invalid_certificate_files_are_named() {
    let certificate = TestCertificate::new();
    let files = certificate.files();
    let load_with_key = |key: &str| {
        fs::write(&files.key, key).unwrap();
        Certificate::load(files.clone()).unwrap_err().to_string()
    };
    let other_key = KeyPair::generate().unwrap().serialize_pem();
    assert!(load_with_key(&other_key).contains("is not the private key of the certificate in"));
    assert!(load_with_key("nothing").contains("contains no PEM private key"));
    fs::remove_file(&files.key).unwrap();
    let error = Certificate::load(files.clone()).unwrap_err().to_string();
    assert!(error.starts_with("cannot read "), "{error}");
    assert!(error.contains("tls.key"), "{error}");
}

#[tokio::test]
async fn incomplete_request_times_out() {
    let limits = ConnectionLimits {
        idle_timeout: Duration::from_millis(50),
        ..ConnectionLimits::default()
    };
    let server = TestListener::start(None, limits).await;
    let (mut silent, mut slow) = (server.connect().await, server.connect().await);
    slow.write_all(b"GET /healthz HTTP/1.1\r\nHost: loc").await.unwrap();
    assert_closed(&mut silent).await;
    assert_closed(&mut slow).await;
}

#[tokio::test]
async fn incomplete_tls_handshake_times_out() {
    let limits = ConnectionLimits {
        handshake_timeout: Duration::from_millis(50),
        ..ConnectionLimits::default()
    };
    let server = TestListener::start(Some(&TestCertificate::new().load()), limits).await;
    assert_closed(&mut server.connect().await).await;
}

#[tokio::test]
async fn silent_http2_client_times_out() {
    let limits = ConnectionLimits {
        idle_timeout: Duration::from_millis(50),
        ..ConnectionLimits::default()
    };
    let certificate = TestCertificate::new();
    let server = TestListener::start(Some(&certificate.load()), limits).await;
    let mut stream = certificate.connect(server.address, &TLS13, "h2").await.unwrap();
    let mut rest = Vec::new();
    let _ = timeout(TIMEOUT, stream.read_to_end(&mut rest))
        .await
        .expect("the server closes the connection");
}

#[tokio::test]
async fn idle_connection_times_out() {
    let limits = ConnectionLimits::default();
    let server = TestListener::start(None, limits).await;
    let mut stream = server.connect().await;
    assert!(get(&mut stream, "/healthz").await.starts_with("HTTP/1.1 200"));
    skip_time(limits.idle_timeout).await;
    assert_closed(&mut stream).await;
}

#[tokio::test]
async fn http1_request_requires_one_host() {
    let server = TestListener::start(None, ConnectionLimits::default()).await;
    for (version, hosts, status) in [
        ("HTTP/1.1", "", "400"),
        ("HTTP/1.1", "Host: localhost\r\nHost: evil.example\r\n", "400"),
        ("HTTP/1.1", "Host: localhost\r\n", "200"),
        ("HTTP/1.0", "", "200"),
    ] {
        let mut stream = server.connect().await;
        let request = format!("GET /healthz {version}\r\n{hosts}\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        let response = read_response(&mut stream).await;
        assert_eq!(response.split(' ').nth(1), Some(status), "{version} {hosts:?}");
    }
}

#[tokio::test]
async fn connection_beyond_limit_is_closed() {
    let limits = ConnectionLimits {
        max_connections: 1,
        ..ConnectionLimits::default()
    };
    let server = TestListener::start(None, limits).await;
    let mut first = server.connect().await;
    assert!(get(&mut first, "/healthz").await.starts_with("HTTP/1.1 200"));
    assert_closed(&mut server.connect().await).await;
    assert_eq!(server.metrics.open.get(), 1);
    assert_eq!(server.metrics.refused.get(), 1);
    assert!(get(&mut first, "/healthz").await.starts_with("HTTP/1.1 200"));
}

#[tokio::test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a second loopback address")]
async fn greedy_client_leaves_connections_to_others() {
    let limits = ConnectionLimits {
        max_connections: 2,
        ..ConnectionLimits::default()
    };
    let server = TestListener::start(None, limits).await;
    let mut greedy = [server.connect().await, server.connect().await];
    assert_closed(&mut server.connect().await).await;

    let socket = TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.2:0".parse().unwrap()).unwrap();
    let mut other = socket.connect(server.address).await.unwrap();
    assert!(get(&mut other, "/healthz").await.starts_with("HTTP/1.1 200"));
    assert_closed(&mut greedy[0]).await;
    assert!(get(&mut greedy[1], "/healthz").await.starts_with("HTTP/1.1 200"));
}

/// Longer than the limit and the buffers of the sockets.
const LARGE_BODY: usize = 4 * 1024 * 1024;

fn post(headers: &str) -> String {
    format!("POST /api/v1/session HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n")
}

fn assert_too_large(response: &str) {
    assert!(response.starts_with("HTTP/1.1 413"), "{response}");
}

#[tokio::test]
async fn announced_large_body_returns_413() {
    let server = TestListener::start(None, ConnectionLimits::default()).await;
    for expect in ["", "Expect: 100-continue\r\n"] {
        let mut stream = server.connect().await;
        let request = post(&format!(
            "X-API-Key: {VIEWER}\r\n{expect}Content-Length: {LARGE_BODY}\r\n"
        ));
        stream.write_all(request.as_bytes()).await.unwrap();
        assert_too_large(&read_response(&mut stream).await);
    }
}

#[tokio::test]
async fn chunked_large_body_returns_413() {
    let server = TestListener::start(None, ConnectionLimits::default()).await;
    let mut stream = server.connect().await;
    let chunk = vec![b' '; payload::MAX_BODY_BYTES + 1];
    let request = post(&format!("X-API-Key: {VIEWER}\r\nTransfer-Encoding: chunked\r\n"));
    let request = format!("{request}{:x}\r\n", chunk.len());
    stream.write_all(request.as_bytes()).await.unwrap();
    stream.write_all(&chunk).await.unwrap();
    assert_too_large(&read_response(&mut stream).await);
}

#[tokio::test]
async fn response_follows_completely_sent_body() {
    let server = TestListener::start(None, ConnectionLimits::default()).await;
    let mut stream = server.connect().await;
    let request = post(&format!("X-API-Key: {VIEWER}\r\nContent-Length: {LARGE_BODY}\r\n"));
    stream.write_all(request.as_bytes()).await.unwrap();
    let send = timeout(TIMEOUT, stream.write_all(&vec![b' '; LARGE_BODY])).await;
    send.expect("the server reads the body").unwrap();
    assert_too_large(&read_response(&mut stream).await);
}

#[tokio::test]
async fn unread_small_body_keeps_connection_open() {
    let server = TestListener::start(None, ConnectionLimits::default()).await;
    let mut stream = server.connect().await;
    let request = post("Content-Length: 2\r\n") + "{}";
    for _ in 0..2 {
        stream.write_all(request.as_bytes()).await.unwrap();
        assert!(read_response(&mut stream).await.starts_with("HTTP/1.1 401"));
    }
}

#[tokio::test]
async fn http2_connection_survives_refused_bodies() {
    let certificate = TestCertificate::new();
    let server = TestListener::start(Some(&certificate.load()), ConnectionLimits::default()).await;
    let mut client = certificate.http2(server.address).await;
    let chunk = || Ok::<_, io::Error>(Bytes::from_static(&[b' '; 16 * 1024]));
    let chunked = |length: usize| Body::from_stream(stream::iter((0..length / (16 * 1024)).map(move |_| chunk())));
    // The server does not read the last body to its end.
    for body in [
        Body::from(vec![b' '; LARGE_BODY]),
        chunked(LARGE_BODY),
        chunked(16 * LARGE_BODY),
    ] {
        let request = Request::post("https://localhost/api/v1/session").header("x-api-key", VIEWER);
        let response = timeout(TIMEOUT, client.send_request(request.body(body).unwrap())).await;
        let response = response.expect("a response").unwrap();
        assert_eq!(response.status(), StatusCode::PAYLOAD_TOO_LARGE);
        let body = timeout(TIMEOUT, response.into_body().collect()).await.expect("a body");
        let error: Value = serde_json::from_slice(&body.unwrap().to_bytes()).unwrap();
        assert_eq!(error["reason"], "too_large");
    }
    let request = Request::get("https://localhost/healthz").body(Body::empty()).unwrap();
    assert_eq!(client.send_request(request).await.unwrap().status(), StatusCode::OK);
}

#[tokio::test]
async fn too_many_headers_return_431() {
    let server = TestListener::start(None, ConnectionLimits::default()).await;
    let mut stream = server.connect().await;
    let headers = "A: b\r\n".repeat(101);
    let request = format!("GET /healthz HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    assert!(read_response(&mut stream).await.starts_with("HTTP/1.1 431"));
}

#[tokio::test]
async fn shutdown_closes_idle_connections_and_the_port() {
    let server = TestListener::start(None, ConnectionLimits::default()).await;
    let mut idle = server.connect().await;
    assert!(get(&mut idle, "/healthz").await.starts_with("HTTP/1.1 200"));
    server.shutdown.send(()).unwrap();
    timeout(TIMEOUT, server.task).await.expect("the listener ends").unwrap();
    assert_closed(&mut idle).await;
    assert!(TcpStream::connect(server.address).await.is_err());
}

#[tokio::test]
async fn shutdown_asks_clients_to_close_connections() {
    let limits = ConnectionLimits {
        close_delay: TIMEOUT * 2,
        shutdown_timeout: TIMEOUT * 2,
        ..ConnectionLimits::default()
    };
    let server = TestListener::start(None, limits).await;
    let mut stream = server.connect().await;
    assert!(!get(&mut stream, "/healthz").await.contains("connection: close"));
    server.shutdown.send(()).unwrap();
    let is_closed = async || TcpStream::connect(server.address).await.is_err();
    wait_until("the port is closed", is_closed).await;

    let response = get(&mut stream, "/healthz").await;
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");
    assert!(response.contains("connection: close"), "{response}");
    timeout(TIMEOUT, server.task).await.expect("the listener ends").unwrap();
}
