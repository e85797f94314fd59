//! A running `opsdeck preview`, and helpers for tests of a server process.

use std::{
    env,
    ffi::OsString,
    io::{Read as _, Write as _},
    net::{SocketAddr, TcpListener, TcpStream},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

/// An API key of the preview, with the role viewer.
pub(crate) const VIEWER_KEY: &str = "preview-viewer";
const TIMEOUT: Duration = Duration::from_secs(30);

/// A server that is stopped when it is dropped.
pub(crate) struct Preview {
    pub(crate) process: Child,
    pub(crate) address: SocketAddr,
    /// Serves metrics and health checks, always without TLS.
    pub(crate) metrics_address: SocketAddr,
}

// === impl Preview ===

impl Preview {
    /// Starts the binary of this build, or `$OPSDECK_BIN`, and waits until it is ready.
    pub(crate) fn start(args: &[&str], log: Stdio) -> Self {
        let [address, metrics_address] = free_addresses();
        let binary = env::var_os("OPSDECK_BIN").unwrap_or_else(|| OsString::from(env!("CARGO_BIN_EXE_opsdeck")));
        let process = Command::new(binary)
            .args(["preview", "--no-simulation"])
            .args(["--listen", &address.to_string()])
            .args(["--metrics-listen", &metrics_address.to_string()])
            .args(args)
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()
            .expect("a process");
        let server = Self {
            process,
            address,
            metrics_address,
        };
        let is_ready = || get(metrics_address, "/readyz").is_some_and(|response| response.starts_with("HTTP/1.1 200"));
        wait_until("the server is ready", is_ready);
        server
    }
}

impl Drop for Preview {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Returns two local addresses with unused ports.
pub(crate) fn free_addresses() -> [SocketAddr; 2] {
    [(); 2]
        .map(|()| TcpListener::bind("127.0.0.1:0").expect("a port"))
        .map(|listener| listener.local_addr().expect("an address"))
}

pub(crate) fn wait_until(event: &str, mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < TIMEOUT, "timeout: {event}");
        thread::yield_now();
    }
}

/// Sends a GET request with [`VIEWER_KEY`]. Returns the response, or None if the server is
/// unreachable.
pub(crate) fn get(address: SocketAddr, path: &str) -> Option<String> {
    let mut stream = TcpStream::connect(address).ok()?;
    stream.set_read_timeout(Some(TIMEOUT)).ok()?;
    write!(
        stream,
        "GET {path} HTTP/1.1\r\nHost: {address}\r\nX-API-Key: {VIEWER_KEY}\r\nConnection: close\r\n\r\n"
    )
    .ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    Some(response)
}
