//! Accepts connections, with TLS if a certificate is configured. Limits slow and idle clients, and
//! finishes open requests at shutdown.

mod drain;
mod slots;
pub mod tls;
mod unread;

use crate::telemetry::metrics::ConnectionMetrics;
use axum::{
    BoxError, Router,
    body::Body,
    extract::ConnectInfo,
    response::{IntoResponse as _, Response},
};
use drain::DrainOnDrop;
use http::{HeaderValue, Request, StatusCode, Version, header, request::Parts};
use hyper::{body::Incoming, service::service_fn};
use hyper_util::{
    rt::{TokioExecutor, TokioIo, TokioTimer},
    server::{
        conn::auto,
        graceful::{GracefulShutdown, Watcher},
    },
};
use rustls::ServerConfig;
use slots::Slots;
use std::{convert::Infallible, net::SocketAddr, pin::pin, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    time::{sleep, timeout},
};
use tokio_io_timeout::TimeoutStream;
use tokio_rustls::TlsAcceptor;
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tower::ServiceExt as _;
use unread::UnsentParts;

#[derive(Clone, Copy, Debug)]
pub struct ConnectionLimits {
    /// Limits the TLS handshake.
    pub handshake_timeout: Duration,
    /// Limits the pause before a request including its headers, and stalled writes.
    pub idle_timeout: Duration,
    /// Limits the time in which the client reads no part of a response.
    pub unread_timeout: Duration,
    /// Limits the time that open requests have to finish at shutdown.
    pub shutdown_timeout: Duration,
    /// Part of `shutdown_timeout` in which idle connections stay open for one more request.
    pub close_delay: Duration,
    /// Beyond this number, a connection of the host with the most is closed.
    pub max_connections: usize,
}

#[derive(Debug)]
pub struct Listener {
    pub socket: TcpListener,
    pub tls: Option<Arc<ServerConfig>>,
    pub limits: ConnectionLimits,
    pub metrics: ConnectionMetrics,
}

#[derive(Clone)]
struct ConnectionHandler {
    router: Router,
    tls: Option<TlsAcceptor>,
    limits: ConnectionLimits,
    metrics: ConnectionMetrics,
    stopping: CancellationToken,
}

/// Avoids a busy loop while the process has no free file descriptors.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);
const MAX_HEADER_BYTES: u16 = 32 * 1024;
const MAX_HEADERS: usize = 100;
const MAX_HTTP2_STREAMS: u32 = 100;
/// Limits the unsent data of each HTTP/2 stream.
const MAX_HTTP2_SEND_BUFFER: usize = 64 * 1024;

// === impl ConnectionLimits ===

impl Default for ConnectionLimits {
    fn default() -> Self {
        Self {
            handshake_timeout: Duration::from_secs(10),
            idle_timeout: Duration::from_secs(60),
            unread_timeout: Duration::from_secs(30),
            shutdown_timeout: Duration::from_secs(10),
            close_delay: Duration::from_secs(1),
            max_connections: 2048,
        }
    }
}

// === impl Listener ===

impl Listener {
    /// Serves until `shutdown` resolves, then waits for open requests.
    pub async fn serve(self, router: Router, shutdown: impl Future<Output = ()>) {
        let handler = ConnectionHandler {
            router,
            tls: self.tls.map(TlsAcceptor::from),
            limits: self.limits,
            metrics: self.metrics.clone(),
            stopping: CancellationToken::new(),
        };
        let slots = Slots::new(self.limits.max_connections);
        let graceful = GracefulShutdown::new();
        let connections = TaskTracker::new();
        let mut shutdown = pin!(shutdown);
        loop {
            let accepted = tokio::select! {
                accepted = self.socket.accept() => accepted,
                () = &mut shutdown => break,
            };
            let (stream, peer) = match accepted {
                Ok(accepted) => accepted,
                Err(error) => {
                    tracing::warn!(%error, "failed to accept connection");
                    sleep(ACCEPT_RETRY_DELAY).await;
                    continue;
                }
            };
            let Some(slot) = slots.acquire(peer.ip()) else {
                self.metrics.refused.inc();
                tracing::debug!(%peer, "connection refused: limit reached");
                continue;
            };
            let (handler, watcher, metrics) = (handler.clone(), graceful.watcher(), self.metrics.clone());
            connections.spawn(async move {
                metrics.open.inc();
                let connection = handler.serve_connection(stream, peer, watcher);
                match slot.revoked.run_until_cancelled(connection).await {
                    Some(Ok(())) => {}
                    Some(Err(error)) => tracing::debug!(%peer, %error, "connection failed"),
                    None => {
                        metrics.refused.inc();
                        tracing::debug!(%peer, "connection closed for another host: limit reached");
                    }
                }
                metrics.open.dec();
                drop(slot);
            });
        }
        handler.stopping.cancel();
        drop(self.socket);
        connections.close();
        let closed = async {
            // Closing an idle HTTP/1 connection loses a request that is already on its way
            // (RFC 9112, section 9.5). Busy clients get a response with `Connection: close` first.
            let _ = timeout(self.limits.close_delay, connections.wait()).await;
            graceful.shutdown().await;
        };
        if timeout(self.limits.shutdown_timeout, closed).await.is_err() {
            tracing::warn!("shutdown timeout: open requests were aborted");
        }
    }
}

// === impl ConnectionHandler ===

impl ConnectionHandler {
    async fn serve_connection(self, stream: TcpStream, peer: SocketAddr, watcher: Watcher) -> Result<(), BoxError> {
        // Send small responses at once.
        let _ = stream.set_nodelay(true);
        let mut stream = TimeoutStream::new(stream);
        stream.set_write_timeout(Some(self.limits.idle_timeout));
        let stream = Box::pin(stream);
        let Some(tls) = &self.tls else {
            return self.serve_http(stream, false, peer, watcher).await;
        };
        let mut stream = timeout(self.limits.handshake_timeout, tls.accept(stream)).await??;
        let is_http2 = stream.get_ref().1.alpn_protocol() == Some(b"h2".as_slice());
        if is_http2 {
            // Clients answer pings, so that only dead connections time out. An HTTP/1 client sends
            // nothing while it reads an event stream.
            let idle_timeout = Some(self.limits.idle_timeout);
            stream.get_mut().0.as_mut().set_read_timeout_pinned(idle_timeout);
        }
        self.serve_http(stream, is_http2, peer, watcher).await
    }

    async fn serve_http(
        self,
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
        is_http2: bool,
        peer: SocketAddr,
        watcher: Watcher,
    ) -> Result<(), BoxError> {
        let mut builder = auto::Builder::new(TokioExecutor::new());
        builder
            .http1()
            .timer(TokioTimer::new())
            .header_read_timeout(self.limits.idle_timeout)
            .max_buf_size(MAX_HEADER_BYTES.into())
            .max_headers(MAX_HEADERS);
        builder
            .http2()
            .timer(TokioTimer::new())
            .keep_alive_interval(self.limits.idle_timeout / 3)
            .max_concurrent_streams(MAX_HTTP2_STREAMS)
            .max_send_buf_size(MAX_HTTP2_SEND_BUFFER)
            .max_header_list_size(MAX_HEADER_BYTES.into());
        let builder = if is_http2 {
            builder.http2_only()
        } else {
            builder.http1_only()
        };
        let unsent_parts = UnsentParts::default();
        let (router, unsent, stopping) = (self.router, unsent_parts.clone(), self.stopping);
        let service = service_fn(move |request: Request<Incoming>| {
            let (router, unsent, stopping) = (router.clone(), unsent.clone(), stopping.clone());
            async move {
                let mut response = respond(router, request, peer).await?;
                if !is_http2 && stopping.is_cancelled() {
                    let close = HeaderValue::from_static("close");
                    response.headers_mut().insert(header::CONNECTION, close);
                }
                Ok::<_, Infallible>(unsent.track(response))
            }
        });
        let connection = builder.serve_connection(TokioIo::new(stream), service).into_owned();
        tokio::select! {
            result = watcher.watch(connection) => result,
            () = unsent_parts.unread_for(self.limits.unread_timeout) => {
                self.metrics.cut.inc();
                Err("the client does not read a response".into())
            }
        }
    }
}

async fn respond(router: Router, request: Request<Incoming>, peer: SocketAddr) -> Result<Response, Infallible> {
    let (mut parts, body) = request.into_parts();
    parts.extensions.insert(ConnectInfo(peer));
    let body = Body::new(DrainOnDrop::new(Body::new(body), &parts.headers));
    if !has_valid_host(&parts) {
        return Ok((StatusCode::BAD_REQUEST, "HTTP/1.1 requires one Host header\n").into_response());
    }
    router.oneshot(Request::from_parts(parts, body)).await
}

/// Checks that HTTP/1.1 requests have exactly one `Host` header (RFC 9112, section 3.2). Otherwise,
/// a proxy and the server could disagree about the host.
fn has_valid_host(request: &Parts) -> bool {
    request.version != Version::HTTP_11 || request.headers.get_all(header::HOST).iter().count() == 1
}
