//! Runs the `opsdeck` binary against the test cluster and sends HTTP requests to it.

pub(crate) use opsdeck_testkit::client::TestResponse;

use crate::{OPSDECK, measure::binary};
use opsdeck_controllers::Name;
use opsdeck_testkit::{client, process::ServerProcess, wait::wait_until};
use std::{fs, path::Path, process::Command};
use tempfile::TempDir;

/// API keys. Each one is also the name of its owner.
pub(crate) const MIRA: &str = "sre-mira";
pub(crate) const TOMASZ: &str = "sre-tomasz";
pub(crate) const INES: &str = "sre-ines";
pub(crate) const KEYS: &str = "
- {key: sre-mira, role: admin, name: sre-mira}
- {key: sre-tomasz, role: operator, name: sre-tomasz}
- {key: sre-ines, role: operator, name: sre-ines}
- {key: team-lead, role: operator, name: team-lead, namespaces: [team]}
";

pub(crate) struct TestServer {
    server: ServerProcess,
    _directory: TempDir,
}

/// Returns the flag with which a server leaves the objects of a test as they are.
pub(crate) fn without_takeover() -> String {
    let names = Name::ALL
        .into_iter()
        .filter(|name| name.help().is_some() && ![Name::Takeover, Name::SourceRepositories].contains(name));
    format!("--controllers={}", Vec::from_iter(names.map(Name::as_str)).join(","))
}

// === impl TestServer ===

impl TestServer {
    /// Starts a server and waits until it accepts connections. It may not be ready yet.
    pub(crate) async fn start(kubeconfig: &Path) -> Self {
        Self::start_with_keys(kubeconfig, KEYS).await
    }

    pub(crate) async fn start_with_keys(kubeconfig: &Path, keys: &str) -> Self {
        Self::start_with(kubeconfig, keys, &[]).await
    }

    /// Starts a server that stores votes but leaves the requests pending, as beside the operator.
    pub(crate) async fn start_without_approvals(kubeconfig: &Path) -> Self {
        Self::start_with(kubeconfig, KEYS, &["--no-approval-controller", &without_takeover()]).await
    }

    pub(crate) async fn start_with(kubeconfig: &Path, keys: &str, args: &[&str]) -> Self {
        let mut command = Self::command(kubeconfig);
        command.args(args);
        Self::run(command, keys).await
    }

    pub(crate) fn command(kubeconfig: &Path) -> Command {
        let mut command = Command::new(binary());
        command.args(["serve", "--kubeconfig"]).arg(kubeconfig);
        command
    }

    /// Returns the command of a server that aborts if it allocates more memory.
    pub(crate) fn capped_command(kubeconfig: &Path, mebibytes: u64) -> Command {
        const SCRIPT: &str = "ulimit -c 0 && ulimit -d $0 && exec \"$@\"";
        let (server, mut command) = (Self::command(kubeconfig), Command::new("sh"));
        command.args(["-c", SCRIPT, &(mebibytes << 10).to_string()]);
        command.arg(server.get_program()).args(server.get_args());
        command
    }

    /// Starts a server with a host name, as in a pod.
    pub(crate) async fn start_replica(kubeconfig: &Path, host: &str) -> Self {
        Self::start_replica_with(kubeconfig, host, &[]).await
    }

    pub(crate) async fn start_replica_with(kubeconfig: &Path, host: &str, args: &[&str]) -> Self {
        let mut command = Self::command(kubeconfig);
        command.args(args).env("HOSTNAME", host);
        Self::run(command, KEYS).await
    }

    /// Starts a server that reads this memory limit as its container's. Nothing enforces it.
    pub(crate) async fn start_with_memory(kubeconfig: &Path, mebibytes: u64, args: &[&str]) -> Self {
        let mut command = Self::with_container_limit(&Self::command(kubeconfig), mebibytes);
        command.args(args);
        Self::run(command, KEYS).await
    }

    /// Returns the command of a server that knows its memory limit, and aborts beyond it. The
    /// allocator has the settings of the image.
    pub(crate) fn command_with_enforced_memory(kubeconfig: &Path, mebibytes: u64) -> Command {
        let mut command = Self::with_container_limit(&Self::capped_command(kubeconfig, mebibytes), mebibytes);
        command.envs([("MALLOC_ARENA_MAX", "2"), ("MALLOC_MMAP_THRESHOLD_", "131072")]);
        command
    }

    fn with_container_limit(server: &Command, mebibytes: u64) -> Command {
        const SCRIPT: &str = "mount -t tmpfs none /sys/fs/cgroup && echo $0 > /sys/fs/cgroup/memory.max && exec \"$@\"";
        let mut command = Command::new("unshare");
        command.args(["--mount", "sh", "-c", SCRIPT, &(mebibytes << 20).to_string()]);
        command.arg(server.get_program()).args(server.get_args());
        command
    }

    /// Starts a server with a mounted service account, as in a pod.
    pub(crate) async fn start_in_pod(service_account: &Path, api_port: u16) -> Self {
        const MOUNT: &str = "mount -t tmpfs none /run && mkdir -p /run/secrets/kubernetes.io/serviceaccount && \
                             mount --bind \"$1\" /run/secrets/kubernetes.io/serviceaccount";
        let unshare = |script: &str| {
            let mut command = Command::new("unshare");
            command.args(["--mount", "sh", "-c", script, "sh"]).arg(service_account);
            command
        };
        let probe = unshare(MOUNT).output();
        let can_mount = probe.as_ref().is_ok_and(|output| output.status.success());
        assert!(can_mount, "unshare --mount failed, run this test as root: {probe:?}");
        let mut command = unshare(&format!("{MOUNT} && shift && exec \"$@\""));
        command
            .args([OPSDECK, "serve"])
            .env("KUBERNETES_SERVICE_HOST", "127.0.0.1")
            .env("KUBERNETES_SERVICE_PORT", api_port.to_string())
            .env_remove("KUBECONFIG");
        Self::run(command, KEYS).await
    }

    pub(crate) async fn run(mut command: Command, keys: &str) -> Self {
        let directory = TempDir::new().unwrap();
        let key_file = directory.path().join("keys.yaml");
        fs::write(&key_file, keys).unwrap();
        command
            .arg("--api-keys-file")
            .arg(&key_file)
            .env("XDG_DATA_HOME", directory.path());
        Self {
            server: ServerProcess::start(&mut command).await,
            _directory: directory,
        }
    }

    /// Returns the metrics in the text format of Prometheus.
    pub(crate) fn metrics(&self) -> String {
        self.server.metrics()
    }

    /// Sends SIGTERM and waits until the process has exited successfully.
    pub(crate) fn terminate(mut self) {
        // The server responds only after its signal handlers are installed.
        self.get("/livez");
        self.server.process.send_sigterm();
        let status = self.server.process.wait();
        assert!(status.success(), "{status}");
    }

    pub(crate) fn get(&self, target: &str) -> TestResponse {
        self.send(MIRA, "GET", target, "")
    }

    pub(crate) fn post(&self, key: &str, target: &str, body: &str) -> TestResponse {
        self.send(key, "POST", target, body)
    }

    pub(crate) fn send(&self, key: &str, method: &str, target: &str, body: &str) -> TestResponse {
        self.send_with_headers(&[("x-api-key", key)], method, target, body)
    }

    /// Sends a request as the browser does, with a session cookie.
    pub(crate) fn send_with_session(&self, cookie: &str, method: &str, target: &str) -> TestResponse {
        let headers = [("cookie", cookie), ("sec-fetch-site", "same-origin")];
        self.send_with_headers(&headers, method, target, "")
    }

    pub(crate) async fn wait_until_ready(&self) {
        self.server.wait_until_ready().await;
    }

    /// Repeats a GET request until its response meets the condition.
    pub(crate) async fn wait_until(&self, target: &str, condition: impl Fn(&TestResponse) -> bool) {
        wait_until(target, async || condition(&self.get(target))).await;
    }

    pub(crate) fn url(&self) -> String {
        format!("http://{}", self.server.address)
    }

    pub(crate) fn peak_memory(&self) -> String {
        crate::measure::peak_memory(&self.server)
    }

    pub(crate) fn log(&self) -> String {
        self.server.log()
    }

    pub(crate) fn send_with_headers(
        &self,
        headers: &[(&str, &str)],
        method: &str,
        target: &str,
        body: &str,
    ) -> TestResponse {
        client::send(self.server.address, method, target, headers, body)
            .unwrap_or_else(|error| panic!("no response to {method} {target}: {error}"))
    }
}
