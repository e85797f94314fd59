//! The disk of the embedded store fills up while a server runs.

use opsdeck_testkit::{
    client::{self, TestResponse},
    process::ServerProcess,
    receivers::{Receiver, Vendor},
    wait::{wait_until, wait_until_within},
};
use serde_json::{Value, json};
use std::{
    fs::{self, File},
    io,
    path::PathBuf,
    process::Command,
    time::Duration,
};
use tempfile::TempDir;

/// The page from memory comes after a minute.
const PAGE_TIMEOUT: Duration = Duration::from_secs(100);

struct Site {
    server: ServerProcess,
    directory: TempDir,
    /// False on a machine without user namespaces, where a limit of the file size stands in.
    has_own_disk: bool,
}

impl Site {
    async fn start(slack: &Receiver, heartbeat: &Receiver) -> Self {
        let directory = TempDir::new().unwrap();
        fs::write(directory.path().join("keys"), "- {key: root, role: admin}").unwrap();
        fs::create_dir(directory.path().join("data")).unwrap();
        let with_disk = |then: &str| {
            let mut command = Command::new("unshare");
            let script = format!("mount -t tmpfs -o size=8m disk data && {then}");
            command.args(["-Urm", "sh", "-c", &script]).current_dir(&directory);
            command
        };
        let has_own_disk = with_disk("true").output().is_ok_and(|it| it.status.success());
        let start = r#"echo $$ > pid; trap '' XFSZ; exec "$0" "$@""#;
        let mut command = with_disk(start);
        if !has_own_disk {
            command = Command::new("sh");
            command.args(["-c", start]).current_dir(&directory);
        }
        command.arg(crate::preview::binary());
        command.args("serve --source=embedded --data-dir=data --api-keys-file=keys".split(' '));
        command.args(["--allowed-networks", "127.0.0.0/8"]);
        command.args(["--slack-webhook-url", &slack.url(), "--heartbeat-url", &heartbeat.url()]);
        let server = ServerProcess::start(&mut command).await;
        server.wait_until_ready().await;
        Self {
            server,
            directory,
            has_own_disk,
        }
    }

    fn set_full(&self, is_full: bool) {
        let pid = fs::read_to_string(self.directory.path().join("pid")).unwrap();
        let filler = PathBuf::from(format!("/proc/{}/cwd/data/filler", pid.trim()));
        if !self.has_own_disk {
            let limit = if is_full { "--fsize=1:" } else { "--fsize=unlimited:" };
            let status = Command::new("prlimit").args(["--pid", pid.trim(), limit]).status();
            assert!(status.unwrap().success());
        } else if is_full {
            let mut zeros = io::Read::take(io::repeat(0), 16 << 20);
            io::copy(&mut zeros, &mut File::create(filler).unwrap()).unwrap_err();
        } else {
            fs::remove_file(filler).unwrap();
        }
    }

    fn send(&self, method: &str, path: &str, body: &str) -> TestResponse {
        let path = format!("/api/v1{path}");
        client::send(self.server.address, method, &path, &[("x-api-key", "root")], body).unwrap()
    }

    fn fire(&self) -> u16 {
        let labels = json!({"alertname": "WebDown", "namespace": "shop", "deployment": "web", "severity": "critical"});
        let body = json!({"alerts": [{"labels": labels, "startsAt": "2026-09-23T12:00:00Z"}]});
        self.send("POST", "/alerts", &body.to_string()).status
    }

    fn items(&self, path: &str) -> Vec<Value> {
        serde_json::from_value(self.send("GET", path, "").body["items"].take()).unwrap()
    }

    fn first_check(&self) -> Value {
        self.send("POST", "/doctor", "{}").body["spec"]["checks"][0].take()
    }
}

#[tokio::test]
#[ignore = "slow: waits a minute for the page"]
async fn full_disk_pages_warns_and_recovers() {
    let (slack, heartbeat) = (
        Receiver::start(Vendor::SlackWebhook).without_rate_limit(),
        Receiver::start(Vendor::Webhook),
    );
    let site = Site::start(&slack, &heartbeat).await;
    let count = |words: [&str; 2]| {
        let texts = slack.accepted().into_iter().map(|it| it.json.to_string());
        texts
            .filter(|text| words.iter().all(|word| text.contains(word)))
            .count()
    };
    wait_until("the first heartbeat", async || heartbeat.requests().len() == 1).await;
    assert_eq!(site.first_check()["state"], "works");

    site.set_full(true);
    assert_eq!(site.fire(), 503);
    wait_until("the warning", async || site.items("/warnings").len() == 1).await;
    let (warning, check) = (site.items("/warnings")[0]["message"].take(), site.first_check());
    let reason = if site.has_own_disk {
        "database is full"
    } else {
        "refuses writes"
    };
    assert!(warning.as_str().unwrap().contains(reason), "{warning}");
    assert_eq!((&check["state"], &check["message"]), (&json!("failed"), &warning));
    let pages = [
        ["Incident opened", "Opsdeck cannot write"],
        ["Incident opened", "WebDown"],
    ];
    wait_until_within(PAGE_TIMEOUT, "both pages", async || pages.map(count) == [1, 1]).await;
    assert_eq!((heartbeat.requests().len(), site.fire()), (1, 503));

    site.set_full(false);
    wait_until("the end", async || {
        count(["Incident resolved", "Opsdeck cannot write"]) == 1
    })
    .await;
    wait_until("the next heartbeat", async || heartbeat.requests().len() == 2).await;
    assert_eq!(
        (site.fire(), site.items("/incidents").len(), pages.map(count)),
        (200, 2, [1, 1])
    );
    assert!(site.items("/warnings").is_empty());
    assert_eq!(site.first_check()["state"], "works");
}
