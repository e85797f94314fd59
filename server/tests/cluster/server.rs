//! Runs the `opsdeck` binary against the test cluster and sends HTTP requests to it.

use crate::testbed::wait_until;
use serde_json::Value;
use std::{
    fs::{self, File},
    io::{self, BufRead, BufReader, Write as _},
    net::{TcpListener, TcpStream},
    path::Path,
    process::{Child, Command, Stdio},
    time::Duration,
};
use tempfile::TempDir;

const OPSDECK: &str = env!("CARGO_BIN_EXE_opsdeck");

/// API keys. Each one is also the name of its owner.
pub(crate) const MIRA: &str = "sre-mira";
pub(crate) const TOMASZ: &str = "sre-tomasz";
pub(crate) const INES: &str = "sre-ines";
const KEYS: &str = "
- {key: sre-mira, role: admin, name: sre-mira}
- {key: sre-tomasz, role: operator, name: sre-tomasz}
- {key: sre-ines, role: operator, name: sre-ines}
";

pub(crate) struct TestServer {
    process: Child,
    port: u16,
    directory: TempDir,
}

#[derive(Debug)]
pub(crate) struct TestResponse {
    pub(crate) status: u16,
    head: String,
    pub(crate) body: Value,
}

// === impl TestServer ===

impl TestServer {
    /// Starts a server and waits until it accepts connections. It may not be ready yet.
    pub(crate) async fn start(kubeconfig: &Path) -> Self {
        Self::start_with_keys(kubeconfig, KEYS).await
    }

    pub(crate) async fn start_with_keys(kubeconfig: &Path, keys: &str) -> Self {
        let mut command = Command::new(OPSDECK);
        command.args(["serve", "--kubeconfig"]).arg(kubeconfig);
        Self::run(command, keys).await
    }

    /// Starts a server with a host name, as in a pod.
    pub(crate) async fn start_replica(kubeconfig: &Path, host: &str) -> Self {
        let mut command = Command::new(OPSDECK);
        command
            .args(["serve", "--kubeconfig"])
            .arg(kubeconfig)
            .env("HOSTNAME", host);
        Self::run(command, KEYS).await
    }

    /// Starts a server with a mounted service account, as in a pod. Returns None if this machine
    /// does not allow mount namespaces.
    pub(crate) async fn start_in_pod(service_account: &Path, api_port: u16) -> Option<Self> {
        const MOUNT: &str = "mount -t tmpfs none /run && mkdir -p /run/secrets/kubernetes.io/serviceaccount && \
                             mount --bind \"$1\" /run/secrets/kubernetes.io/serviceaccount";
        let unshare = |script: &str| {
            let mut command = Command::new("unshare");
            command.args(["--mount", "sh", "-c", script, "sh"]).arg(service_account);
            command
        };
        if !unshare(MOUNT).output().is_ok_and(|output| output.status.success()) {
            let is_ci = std::env::var("CI").as_deref() == Ok("true");
            assert!(!is_ci, "unshare --mount is not permitted");
            let _ = writeln!(io::stderr(), "SKIPPED: unshare --mount is not permitted");
            return None;
        }
        let mut command = unshare(&format!("{MOUNT} && shift && exec \"$@\""));
        command
            .args([OPSDECK, "serve"])
            .env("KUBERNETES_SERVICE_HOST", "127.0.0.1")
            .env("KUBERNETES_SERVICE_PORT", api_port.to_string())
            .env_remove("KUBECONFIG");
        Some(Self::run(command, KEYS).await)
    }

    async fn run(mut command: Command, keys: &str) -> Self {
        let directory = TempDir::new().unwrap();
        let key_file = directory.path().join("keys.yaml");
        fs::write(&key_file, keys).unwrap();
        let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
        let process = command
            .args(["--listen", &format!("127.0.0.1:{port}")])
            .args(["--metrics-listen", "127.0.0.1:0"])
            .arg("--api-keys-file")
            .arg(&key_file)
            .env("XDG_DATA_HOME", directory.path())
            .stdout(Stdio::null())
            .stderr(File::create(directory.path().join("log")).unwrap())
            .spawn()
            .unwrap();
        let server = Self {
            process,
            port,
            directory,
        };
        let is_listening = async || server.try_send("", "GET", "/livez", "").is_some();
        wait_until("the server listens", is_listening).await;
        server
    }

    pub(crate) fn get(&self, target: &str) -> TestResponse {
        self.send(MIRA, "GET", target, "")
    }

    pub(crate) fn post(&self, key: &str, target: &str, body: &str) -> TestResponse {
        self.send(key, "POST", target, body)
    }

    pub(crate) fn send(&self, key: &str, method: &str, target: &str, body: &str) -> TestResponse {
        self.try_send(&format!("X-API-Key: {key}\r\n"), method, target, body)
            .unwrap_or_else(|| panic!("no response to {method} {target}"))
    }

    /// Sends a request as the browser does, with a session cookie.
    pub(crate) fn send_with_session(&self, cookie: &str, method: &str, target: &str) -> TestResponse {
        let headers = format!("Cookie: {cookie}\r\nSec-Fetch-Site: same-origin\r\n");
        self.try_send(&headers, method, target, "")
            .unwrap_or_else(|| panic!("no response to {method} {target}"))
    }

    pub(crate) async fn wait_until_ready(&self) {
        self.wait_until("/readyz", |response| response.status == 200).await;
    }

    /// Repeats a GET request until its response meets the condition.
    pub(crate) async fn wait_until(&self, target: &str, condition: impl Fn(&TestResponse) -> bool) {
        wait_until(target, async || condition(&self.get(target))).await;
    }

    pub(crate) fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(self.directory.path().join("log")).unwrap_or_default()
    }

    fn try_send(&self, headers: &str, method: &str, target: &str, body: &str) -> Option<TestResponse> {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).ok()?;
        stream.set_read_timeout(Some(Duration::from_secs(60))).ok()?;
        let length = body.len();
        write!(
            stream,
            "{method} {target} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}Content-Type: application/json\r\n\
             Content-Length: {length}\r\nConnection: close\r\n\r\n{body}"
        )
        .ok()?;
        TestResponse::read(BufReader::new(stream))
    }
}

impl Drop for TestServer {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        if std::thread::panicking() {
            eprintln!("server log:\n{}", self.log());
        }
    }
}

// === impl TestResponse ===

impl TestResponse {
    /// Reads a response. The body of an event stream is skipped, because it does not end.
    fn read(mut stream: impl BufRead) -> Option<Self> {
        let mut head = String::new();
        while stream.read_line(&mut head).ok()? > 2 {}
        let mut response = Self {
            status: head.split(' ').nth(1)?.parse().ok()?,
            head,
            body: Value::Null,
        };
        if response.header("content-type") != Some("text/event-stream") {
            let mut body = String::new();
            stream.read_to_string(&mut body).ok()?;
            response.body = serde_json::from_str(&body).unwrap_or_default();
        }
        Some(response)
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        let mut headers = self.head.lines().filter_map(|line| line.split_once(':'));
        let (_, value) = headers.find(|(header, _)| header.eq_ignore_ascii_case(name))?;
        Some(value.trim())
    }

    pub(crate) fn reason(&self) -> &str {
        self.body["reason"].as_str().unwrap_or_default()
    }

    pub(crate) fn assert_error(&self, status: u16, reason: &str) {
        assert_eq!((self.status, self.reason()), (status, reason), "{self:?}");
    }
}
