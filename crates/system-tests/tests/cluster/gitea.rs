//! A Gitea on a free local port, with the repository `ana/deploy`.

use crate::testbed::{free_port, tool_directory, wait_until};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use opsdeck_testkit::{
    client::{self, TestResponse},
    process::Process,
};
use serde_json::{Value, json};
use std::{
    fs,
    net::SocketAddr,
    os::unix::{
        fs::{MetadataExt as _, chown},
        process::CommandExt as _,
    },
    path::Path,
    process::{Command, Stdio},
};
use tempfile::TempDir;

/// Gitea does not run as root.
const NOBODY: u32 = 65_534;
pub(crate) const BRANCH: &str = "release/prod";
const REPOSITORY: &str = "/api/v1/repos/ana/deploy";

pub(crate) struct Gitea {
    address: SocketAddr,
    pub token: String,
    _process: Process,
    _directory: TempDir,
}

impl Gitea {
    pub(crate) async fn start(files: &[(String, String)]) -> Self {
        // Pages of ten entries make the list of all files span several pages.
        let gitea = Self::start_empty(10).await;
        let create = |(path, text): &(String, String)| json!({"operation": "create", "path": path, "content": BASE64_STANDARD.encode(text)});
        let files: Value = files.iter().map(create).collect();
        assert_eq!(gitea.call("POST", "/contents", &json!({"files": files})).status, 201);
        gitea
    }

    pub(crate) async fn start_empty(files_per_page: usize) -> Self {
        let directory = TempDir::with_prefix("opsdeck-gitea-").unwrap();
        let (home, address) = (directory.path(), SocketAddr::from(([127, 0, 0, 1], free_port())));
        install(home, address, files_per_page);
        let run = |arguments: &str| {
            let output = command(home, arguments).output().unwrap();
            assert!(output.status.success(), "gitea {arguments}: {output:?}");
            String::from_utf8(output.stdout).unwrap()
        };
        run("migrate");
        let user = "--username ana --email ana@example.test --password ana-test-1234 --must-change-password=false";
        let created = run(&format!("admin user create {user} --access-token"));
        let gitea = Self {
            address,
            token: created
                .split_whitespace()
                .find(|word| word.len() == 40)
                .unwrap()
                .to_owned(),
            _process: Process::start(command(home, "web").stdout(Stdio::null())),
            _directory: directory,
        };
        wait_until("Gitea listens", async || client::get(address, "/api/healthz").is_ok()).await;
        let repository = json!({"name": "deploy", "private": true, "auto_init": true, "default_branch": BRANCH});
        assert_eq!(gitea.send("POST", "/api/v1/user/repos", &repository).status, 201);
        gitea
    }

    pub(crate) fn repository_url(&self) -> String {
        format!("http://{}/ana/deploy.git", self.address)
    }

    /// `path` is below the URL of the repository in the API.
    pub(crate) fn call(&self, method: &str, path: &str, body: &Value) -> TestResponse {
        self.send(method, &format!("{REPOSITORY}{path}"), body)
    }

    pub(crate) fn get(&self, path: &str) -> TestResponse {
        self.call("GET", path, &Value::Null)
    }

    fn send(&self, method: &str, target: &str, body: &Value) -> TestResponse {
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        let authorization = format!("token {}", self.token);
        client::send(
            self.address,
            method,
            target,
            &[("authorization", &authorization)],
            &body,
        )
        .unwrap()
    }
}

fn install(home: &Path, address: SocketAddr, files_per_page: usize) {
    let settings = format!(
        "WORK_PATH = {}\n\
         [server]\nHTTP_ADDR = 127.0.0.1\nHTTP_PORT = {}\nROOT_URL = http://{address}/\n\
         DISABLE_SSH = true\nOFFLINE_MODE = true\n\
         [api]\nDEFAULT_GIT_TREES_PER_PAGE = {files_per_page}\n\
         [database]\nDB_TYPE = sqlite3\nSQLITE_JOURNAL_MODE = WAL\nSQLITE_TIMEOUT = 60000\n\
         [security]\nINSTALL_LOCK = true\n\
         [cron.update_checker]\nENABLED = false\n\
         [actions]\nENABLED = false\n",
        home.display(),
        address.port()
    );
    fs::write(home.join("app.ini"), settings).unwrap();
    // The home directory of root, with its tools, is closed to other users.
    let (program, copy) = (tool_directory("gitea", "GITEA").join("gitea"), home.join("gitea"));
    fs::hard_link(&program, &copy)
        .or_else(|_| fs::copy(&program, &copy).map(drop))
        .unwrap();
    if home.metadata().unwrap().uid() == 0 {
        for path in [home, &home.join("app.ini")] {
            chown(path, Some(NOBODY), Some(NOBODY)).unwrap();
        }
    }
}

/// Returns a command of Gitea that runs as the owner of `home`.
fn command(home: &Path, arguments: &str) -> Command {
    let (mut command, owner) = (Command::new(home.join("gitea")), home.metadata().unwrap());
    command
        .args(["--config"])
        .arg(home.join("app.ini"))
        .args(arguments.split(' '));
    command
        .current_dir(home)
        .env("HOME", home)
        .uid(owner.uid())
        .gid(owner.gid());
    command
}
