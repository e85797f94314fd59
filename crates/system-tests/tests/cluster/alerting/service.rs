//! A program of this stage on a free local port, with a temporary directory.

use crate::testbed::{free_port, wait_until};
use opsdeck_testkit::{client, process::Process};
use serde_json::Value;
use std::{
    fs::{self, File},
    net::SocketAddr,
    path::Path,
    process::Command,
    thread,
};
use tempfile::TempDir;

const LOG: &str = "output.log";

/// Prints its log if the test fails.
pub(super) struct Service {
    pub address: SocketAddr,
    process: Process,
    directory: TempDir,
}

pub(super) fn free_address() -> SocketAddr {
    ([127, 0, 0, 1], free_port()).into()
}

impl Service {
    /// Runs `program` in a directory with `files`, until the path `ready` responds. `{address}` in
    /// `arguments` stands for the address of the service.
    pub(super) async fn start(program: &Path, arguments: &str, files: &[(&str, &str)], ready: &str) -> Self {
        let (directory, address) = (TempDir::with_prefix("opsdeck-alerting-").unwrap(), free_address());
        for (name, text) in files {
            fs::write(directory.path().join(name), text).unwrap();
        }
        let log = File::create(directory.path().join(LOG)).unwrap();
        let mut command = Command::new(program);
        command
            .args(arguments.replace("{address}", &address.to_string()).split_whitespace())
            .current_dir(&directory)
            .env_clear()
            .stdout(log.try_clone().unwrap())
            .stderr(log);
        let mut service = Self {
            address,
            process: Process::start(&mut command),
            directory,
        };
        wait_until(&format!("{} is ready", program.display()), async || {
            assert_eq!(service.process.exit_status(), None);
            client::get(address, ready).is_ok_and(|response| response.status == 200)
        })
        .await;
        service
    }

    pub(super) fn write(&self, file: &str, text: &str) {
        fs::write(self.directory.path().join(file), text).unwrap();
    }

    pub(super) fn get(&self, target: &str) -> Value {
        let response = client::get(self.address, target).unwrap();
        assert_eq!(response.status, 200, "{target}: {response:?}");
        response.body
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        if thread::panicking() {
            let log = fs::read_to_string(self.directory.path().join(LOG)).unwrap_or_default();
            eprintln!("log of {}:\n{log}", self.address);
        }
    }
}
