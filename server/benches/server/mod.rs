//! Starts a server in the process of the benchmark.

use axum::Router;
use opsdeck_server::{
    auth::{authentication::AccessControl, keys::KeySet},
    http::{
        listen::{ConnectionLimits, Listener},
        rate_limits::RateLimits,
        router::router,
    },
    state::{About, App},
    telemetry::metrics::{ConnectionMetrics, Metrics},
};
use opsdeck_store::{catalog::Catalog, source::embedded::Embedded};
use serde_json::Value;
use std::{future::pending, net::SocketAddr, num::NonZeroU32, sync::Arc};
use tokio::net::TcpListener;

/// The API keys of the server, which have no rate limit.
pub(crate) const KEYS: [&str; 5] = ["k", "l", "m", "n", "o"];

/// Patterns of namespaces. Each is also an API key that is limited to it.
pub(crate) const LIMITED_KEYS: [&str; 2] = ["team-1*", "team-*"];

/// Starts a server with these objects. Returns its address and catalog.
pub(crate) async fn serve(objects: Vec<Value>) -> (SocketAddr, Arc<Catalog>) {
    let app = app(objects).await;
    (listen(router(app.clone())).await, app.catalog.clone())
}

pub(crate) async fn app(objects: Vec<Value>) -> Arc<App> {
    let catalog = Arc::new(Catalog::new(1));
    let source = Embedded::temporary(catalog.clone()).expect("a temporary store");
    source.load(objects).await.expect("objects that are valid");
    let keys = KEYS.map(|key| format!("- {{key: {key}, role: viewer}}\n")).concat();
    let limited = LIMITED_KEYS.map(|key| format!("- {{key: {key}, role: viewer, namespaces: [{key}]}}\n"));
    let keys = KeySet::parse(&(keys + &limited.concat()), None).expect("a list of keys");
    let access = AccessControl {
        limits: RateLimits::new(NonZeroU32::MAX, NonZeroU32::MAX),
        ..AccessControl::new(keys)
    };
    let about = About {
        source: "embedded",
        context: None,
    };
    Arc::new(App::new(catalog, Arc::new(source), access, Metrics::default(), about))
}

/// Serves a router on a free port, with the same listener as the server.
pub(crate) async fn listen(router: Router) -> SocketAddr {
    let socket = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = socket.local_addr().expect("an address");
    let listener = Listener {
        socket,
        tls: None,
        limits: ConnectionLimits::default(),
        metrics: ConnectionMetrics::default(),
    };
    tokio::spawn(listener.serve(router, pending()));
    address
}

/// Returns the resident memory from `/proc`, or 0 on other systems.
pub(crate) fn resident_kib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    line.and_then(|text| text.trim().trim_end_matches(" kB").parse().ok())
        .unwrap_or(0)
}
