//! Child processes that end with their test.

use crate::{
    client,
    wait::{TIMEOUT, wait_until},
};
use std::{
    io::{BufRead as _, BufReader},
    net::SocketAddr,
    process::{Child, ChildStderr, Command, ExitStatus, Stdio},
    sync::{Arc, Mutex},
    thread,
};
use tokio::{task::spawn_blocking, time::timeout};

const SERVER_STARTED: &str = "server started";
const METRICS_STARTED: &str = "metrics listener started";

/// A child process that is killed on drop.
#[derive(Debug)]
pub struct Process(Child);

/// A running `opsdeck serve` or `opsdeck preview`. Prints its log if the test fails.
#[derive(Debug)]
pub struct ServerProcess {
    pub process: Process,
    pub address: SocketAddr,
    /// Serves metrics and health checks, by default without TLS.
    pub metrics_address: SocketAddr,
    log: Arc<Mutex<String>>,
}

// === impl Process ===

impl Process {
    pub fn start(command: &mut Command) -> Self {
        let child = command.stdin(Stdio::null()).spawn();
        Self(child.unwrap_or_else(|error| panic!("{}: {error}", command.get_program().display())))
    }

    pub fn id(&self) -> u32 {
        self.0.id()
    }

    /// Returns None while the process runs.
    pub fn exit_status(&mut self) -> Option<ExitStatus> {
        self.0.try_wait().unwrap()
    }

    pub fn wait(&mut self) -> ExitStatus {
        self.0.wait().unwrap()
    }

    pub fn send_sigterm(&self) {
        // Minimal images have `kill` only as a command of the shell.
        let kill = format!("kill -TERM {}", self.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    }

    /// Sends SIGKILL and waits for the exit.
    pub fn kill(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

// === impl ServerProcess ===

impl ServerProcess {
    /// Starts a server and waits until it listens. It may not be ready yet.
    pub async fn start(command: &mut Command) -> Self {
        let (server, pipe) = Self::start_with_log_pipe(command).await;
        let log = server.log.clone();
        thread::spawn(move || {
            for line in pipe.lines().map_while(Result::ok) {
                log.lock().unwrap().extend([line.as_str(), "\n"]);
            }
        });
        server
    }

    /// Starts a server, and leaves the log after the start to the caller.
    pub async fn start_with_log_pipe(command: &mut Command) -> (Self, BufReader<ChildStderr>) {
        // Only the test itself may set the filter, not its environment.
        if command.get_envs().all(|(name, _)| name != "RUST_LOG") {
            command.env_remove("RUST_LOG");
        }
        // The server chooses the ports: another process could take a port that the test released.
        command
            .args(["--listen", "127.0.0.1:0", "--metrics-listen", "127.0.0.1:0"])
            .env_remove("OPSDECK_LOG")
            .stdout(Stdio::null())
            .stderr(Stdio::piped());
        let mut process = Process::start(command);
        let mut pipe = BufReader::new(process.0.stderr.take().unwrap());
        let read = spawn_blocking(move || {
            let mut log = String::new();
            while !log.contains(SERVER_STARTED) && pipe.read_line(&mut log).unwrap() > 0 {}
            (pipe, log)
        });
        let (pipe, log) = timeout(TIMEOUT, read).await.expect("the server starts").unwrap();
        let address_of = |message| logged_address(&log, message).unwrap_or_else(|| panic!("no {message:?} in:\n{log}"));
        let server = Self {
            process,
            address: address_of(SERVER_STARTED),
            metrics_address: address_of(METRICS_STARTED),
            log: Arc::new(Mutex::new(log)),
        };
        (server, pipe)
    }

    pub async fn wait_until_ready(&self) {
        let is_ready = async || client::get(self.metrics_address, "/readyz").unwrap().status == 200;
        wait_until("the server is ready", is_ready).await;
    }

    /// Returns the metrics in the text format of Prometheus.
    pub fn metrics(&self) -> String {
        client::get(self.metrics_address, "/metrics").unwrap().text
    }

    pub fn log(&self) -> String {
        self.log.lock().unwrap().clone()
    }
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("server log:\n{}", self.log());
        }
    }
}

fn logged_address(log: &str, message: &str) -> Option<SocketAddr> {
    let line = log.lines().find(|line| line.contains(message))?;
    let address = line.split(' ').find_map(|field| field.strip_prefix("address="))?;
    address.parse().ok()
}
