//! A test cluster: etcd and kube-apiserver on free local ports, with a temporary directory.

pub use crate::wait::wait_until;

use crate::{certificate, client, process::Process};
use kube::{
    Client, Config,
    config::{KubeConfigOptions, Kubeconfig},
};
use rcgen::{KeyPair, generate_simple_self_signed};
use serde_json::Value;
use std::{
    fs::{self, File},
    net::TcpListener,
    ops::Range,
    path::{Path, PathBuf},
    process::Command,
    sync::{LazyLock, Mutex},
};
use tempfile::TempDir;

/// Token of a cluster administrator.
pub const ADMIN: &str = "admin-token";
/// Token of the user `opsdeck`, who has no permissions by default.
pub const OPSDECK: &str = "opsdeck-token";

/// Below the ports that the system assigns, so that no connection and no server on port 0 takes
/// the port of an API server while that is starting or stopped.
const PORT_RANGE: Range<u16> = 10_000..32_768;

#[derive(Debug)]
pub struct TestCluster {
    pub ports: Ports,
    binaries: PathBuf,
    flags: &'static [&'static str],
    etcd: Process,
    api_server: Process,
    directory: TempDir,
}

#[derive(Clone, Copy, Debug)]
pub struct Ports {
    etcd: u16,
    peer: u16,
    pub api: u16,
}

// === impl TestCluster ===

impl TestCluster {
    /// Starts a cluster. Panics if its binaries are not installed.
    pub async fn start() -> Self {
        Self::start_with(&[]).await
    }

    /// Starts a cluster whose API server has further flags.
    pub async fn start_with(flags: &'static [&'static str]) -> Self {
        let binaries = tool_directory("cluster", "KUBERNETES");
        // Another process may take a free port before the API server binds it.
        for _ in 0..3 {
            if let Some(cluster) = Self::try_start(&binaries, flags).await {
                return cluster;
            }
        }
        panic!("etcd or kube-apiserver exited three times");
    }

    async fn try_start(binaries: &Path, flags: &'static [&'static str]) -> Option<Self> {
        let directory = TempDir::with_prefix("opsdeck-cluster-").unwrap();
        let ports = Ports::free();
        let path = directory.path();
        let account_key = KeyPair::generate().unwrap();
        let admin_key = KeyPair::generate().unwrap();
        // The API server would take longer to create an RSA certificate.
        let serving = generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let tokens = format!("{ADMIN},admin,admin,system:masters\n{OPSDECK},opsdeck,opsdeck\n");
        for (name, text) in [
            ("sa.key", account_key.serialize_pem()),
            ("sa.pub", account_key.public_key_pem()),
            ("tls.crt", serving.cert.pem()),
            ("tls.key", serving.signing_key.serialize_pem()),
            ("admin.crt", certificate::version_1_admin(&admin_key)),
            ("admin.key", admin_key.serialize_pem()),
            ("tokens.csv", tokens),
        ] {
            fs::write(path.join(name), text).unwrap();
        }
        let mut cluster = Self {
            ports,
            binaries: binaries.to_owned(),
            flags,
            etcd: start_etcd(binaries, path, ports),
            api_server: start_api_server(binaries, path, ports, flags),
            directory,
        };
        cluster.wait_until_ready().await.then_some(cluster)
    }

    /// Returns false if a process has exited.
    async fn wait_until_ready(&mut self) -> bool {
        let client = self.client(ADMIN).await;
        let mut has_exited = false;
        wait_until("the API server is ready", async || {
            has_exited = self.etcd.exit_status().or(self.api_server.exit_status()).is_some();
            let request = http::Request::get("/readyz").body(Vec::new()).unwrap();
            has_exited || client.request_text(request).await.is_ok_and(|text| text == "ok")
        })
        .await;
        if has_exited {
            eprintln!("API server log:\n{}", self.log());
        }
        !has_exited
    }

    /// Returns a shell whose `kubectl` is an administrator of the cluster.
    pub fn shell(&self, script: &str) -> Command {
        let mut shell = Command::new("/bin/sh");
        shell.args(["-ec", script]).env("PATH", &self.binaries);
        shell
            .env("HOME", self.directory.path())
            .env("KUBECONFIG", self.kubeconfig(ADMIN));
        shell
    }

    /// Starts the controller manager and the scheduler.
    pub fn start_controllers(&self) -> [Process; 2] {
        let path = self.directory.path();
        let plugins = format!("--flex-volume-plugin-dir={}", path.join("plugins").display());
        [("kube-controller-manager", Some(plugins)), ("kube-scheduler", None)].map(|(name, flag)| {
            let mut arguments = vec![
                format!("--kubeconfig={}", self.kubeconfig(ADMIN).display()),
                "--leader-elect=false".into(),
                "--secure-port=0".into(),
                "--kube-api-qps=200".into(),
            ];
            arguments.extend(flag);
            start_process(&self.binaries.join(name), &arguments, &path.join(format!("{name}.log")))
        })
    }

    pub fn kill_api_server(&mut self) {
        self.api_server.kill();
    }

    /// Starts the API server again, on the same port and data.
    pub async fn restart_api_server(&mut self) {
        self.api_server = start_api_server(&self.binaries, self.directory.path(), self.ports, self.flags);
        assert!(self.wait_until_ready().await, "the API server has exited");
    }

    pub fn certificate(&self) -> PathBuf {
        self.directory.path().join("tls.crt")
    }

    /// Returns the files with the client certificate (X.509 v1) and the key of an administrator.
    pub fn admin_certificate(&self) -> (PathBuf, PathBuf) {
        let path = self.directory.path();
        (path.join("admin.crt"), path.join("admin.key"))
    }

    pub fn kubeconfig(&self, token: &str) -> PathBuf {
        self.kubeconfig_via(token, self.ports.api)
    }

    /// Writes a kubeconfig that connects through a proxy on `port`.
    pub fn kubeconfig_via(&self, token: &str, port: u16) -> PathBuf {
        // Tokens of service accounts are too long for a file name.
        let suffix = &token[token.len().saturating_sub(16)..];
        let path = self.directory.path().join(format!("kubeconfig-{suffix}-{port}"));
        let certificate = self.certificate();
        let text = format!(
            "apiVersion: v1\nkind: Config\ncurrent-context: test\n\
             clusters: [{{name: test, cluster: {{server: 'https://127.0.0.1:{port}', certificate-authority: '{}'}}}}]\n\
             users: [{{name: user, user: {{token: {token}}}}}]\n\
             contexts: [{{name: test, context: {{cluster: test, user: user}}}}]\n",
            certificate.display()
        );
        // A server may be reading the file.
        if !path.exists() {
            fs::write(&path, text).unwrap();
        }
        path
    }

    pub async fn client(&self, token: &str) -> Client {
        let kubeconfig = Kubeconfig::read_from(self.kubeconfig(token)).unwrap();
        let config = Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await;
        Client::try_from(config.unwrap()).unwrap()
    }

    /// Calls etcd directly. See <https://etcd.io/docs/v3.5/dev-guide/api_grpc_gateway/>.
    pub fn post_to_etcd(&self, path: &str, body: &Value) -> Value {
        let address = ([127, 0, 0, 1], self.ports.etcd).into();
        let response = client::send(address, "POST", path, &[], &body.to_string()).unwrap();
        assert_eq!(response.status, 200, "{body}: {response:?}");
        response.body
    }

    /// Returns the end of the API server's log.
    fn log(&self) -> String {
        let text = fs::read_to_string(self.directory.path().join("api.log")).unwrap_or_default();
        let lines: Vec<_> = text.lines().collect();
        lines[lines.len().saturating_sub(20)..].join("\n")
    }
}

impl Drop for TestCluster {
    /// Kills the API server first, because it exits slowly without etcd.
    fn drop(&mut self) {
        self.api_server.kill();
        self.etcd.kill();
    }
}

// === impl Ports ===

impl Ports {
    fn free() -> Self {
        let [etcd, peer, api] = [(); 3].map(|()| free_port());
        Self { etcd, peer, api }
    }
}

/// Returns a port for a program that cannot listen on port 0.
pub fn free_port() -> u16 {
    // No port is used twice in a process. The random start separates concurrent processes.
    static UNUSED: LazyLock<Mutex<Range<u16>>> =
        LazyLock::new(|| Mutex::new(fastrand::u16(PORT_RANGE.start..PORT_RANGE.end - 2000)..PORT_RANGE.end));
    let is_free = |port: &u16| TcpListener::bind(("127.0.0.1", *port)).is_ok();
    UNUSED.lock().unwrap().find(is_free).expect("a free port")
}

fn start_process(program: &Path, arguments: &[String], log: &Path) -> Process {
    let log = File::options().create(true).append(true).open(log).unwrap();
    let mut command = Command::new(program);
    // Fewer garbage collections shorten the start.
    command.args(arguments).env("GOGC", "400");
    Process::start(command.stdout(log.try_clone().unwrap()).stderr(log))
}

/// Returns the directory in which `scripts/tools.sh` installs a tool. `variable` has its version.
pub fn tool_directory(tool: &str, variable: &str) -> PathBuf {
    let settings = include_str!("../../../scripts/env.sh");
    let version = settings
        .lines()
        .find_map(|line| line.strip_prefix(variable)?.strip_prefix('='));
    let cache = match std::env::var_os("XDG_CACHE_HOME") {
        Some(cache) => PathBuf::from(cache),
        None => PathBuf::from(std::env::var_os("HOME").unwrap_or_default()).join(".cache"),
    };
    let directory = cache.join(format!("opsdeck/tools/{tool}-{}", version.unwrap()));
    assert!(
        directory.is_dir(),
        "{} is missing: install it with scripts/tools.sh",
        directory.display()
    );
    directory
}

fn start_etcd(binaries: &Path, directory: &Path, ports: Ports) -> Process {
    let client = format!("http://127.0.0.1:{}", ports.etcd);
    let arguments = [
        format!("--data-dir={}", directory.join("etcd").display()),
        format!("--listen-client-urls={client}"),
        format!("--advertise-client-urls={client}"),
        format!("--listen-peer-urls=http://127.0.0.1:{}", ports.peer),
        "--unsafe-no-fsync".into(),
    ];
    start_process(&binaries.join("etcd"), &arguments, &directory.join("etcd.log"))
}

fn start_api_server(binaries: &Path, directory: &Path, ports: Ports, flags: &[&str]) -> Process {
    let file = |name: &str| directory.join(name).display().to_string();
    let mut arguments = vec![
        format!("--etcd-servers=http://127.0.0.1:{}", ports.etcd),
        "--bind-address=127.0.0.1".into(),
        format!("--secure-port={}", ports.api),
        format!("--tls-cert-file={}", file("tls.crt")),
        format!("--tls-private-key-file={}", file("tls.key")),
        "--service-cluster-ip-range=10.0.0.0/24".into(),
        "--service-account-issuer=https://kubernetes.default.svc".into(),
        format!("--service-account-key-file={}", file("sa.pub")),
        format!("--service-account-signing-key-file={}", file("sa.key")),
        format!("--token-auth-file={}", file("tokens.csv")),
        format!("--client-ca-file={}", file("admin.crt")),
        "--authorization-mode=RBAC".into(),
        "--disable-admission-plugins=ServiceAccount".into(),
        // Otherwise privileged pods are rejected before the pod security standard is checked.
        "--allow-privileged=true".into(),
    ];
    arguments.extend(flags.iter().map(ToString::to_string));
    start_process(&binaries.join("kube-apiserver"), &arguments, &directory.join("api.log"))
}
