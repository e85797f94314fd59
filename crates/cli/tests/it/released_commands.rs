//! The behavior of released flags and variables, of `config check`, and of the completions.

use crate::compatibility::fixture_path;
use opsdeck_testkit::client;
use serde_json::Value;
use std::{
    fs::{self, File},
    io::{BufRead as _, BufReader, Write as _},
    net::{SocketAddr, TcpListener},
    path::Path,
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};
use tempfile::TempDir;

const EXIT_USAGE: i32 = 64;
const START_TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) fn opsdeck(args: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    command.args(args).env_clear().env("HOME", "/nowhere");
    command
}

/// Returns the exit code, the standard output and the standard error.
fn run(args: &[&str], variables: &[(&str, &str)]) -> (i32, String, String) {
    let output = opsdeck(args).envs(variables.iter().copied()).output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

/// `opsdeck serve` on an embedded store, with the keys of the fixture `keys.yaml`.
pub(crate) struct Server {
    process: Child,
    address: String,
    directory: TempDir,
}

impl Server {
    pub(crate) fn start(directory: TempDir, mut command: Command) -> Self {
        let log = directory.path().join("log");
        command.args(["--listen", "127.0.0.1:0", "--metrics-listen", "127.0.0.1:0"]);
        command.arg("--data-dir").arg(directory.path());
        command.arg("--api-keys-file").arg(fixture_path("keys.yaml"));
        command.stdout(Stdio::null()).stderr(File::create(&log).unwrap());
        let mut server = Self {
            process: command.spawn().unwrap(),
            address: String::new(),
            directory,
        };
        let started = Instant::now();
        loop {
            let log = fs::read_to_string(&log).unwrap();
            let rest = log.split_once("server started address=").map(|(_, rest)| rest);
            if let Some((address, _)) = rest.and_then(|rest| rest.split_once(' ')) {
                server.address = address.to_owned();
                return server;
            }
            let is_running = server.process.try_wait().unwrap().is_none();
            assert!(is_running && started.elapsed() < START_TIMEOUT, "{log}");
            thread::sleep(Duration::from_millis(20));
        }
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.address.parse().unwrap()
    }

    pub(crate) fn data_dir(&self) -> &Path {
        self.directory.path()
    }

    pub(crate) fn get(&self, path: &str, key: &str) -> (u16, Value) {
        self.request("GET", path, key, "")
    }

    pub(crate) fn post(&self, path: &str, key: &str, body: &Value) -> (u16, Value) {
        self.request("POST", path, key, &body.to_string())
    }

    fn request(&self, method: &str, path: &str, key: &str, body: &str) -> (u16, Value) {
        let (address, target) = (self.address(), format!("/api/v1{path}"));
        let response = client::send(address, method, &target, &[("X-API-Key", key)], body).unwrap();
        (response.status, response.body)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn serve(args: &[&str], variables: &[(&str, &str)]) -> Server {
    let mut command = opsdeck(&[&["serve"], args].concat());
    command.envs(variables.iter().copied());
    Server::start(TempDir::new().unwrap(), command)
}

/// Returns the address of a listener that answers every request with this status. Without a status,
/// the listener closes each connection.
fn mock_listener(status: Option<u16>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    thread::spawn(move || {
        for mut stream in listener.incoming().map_while(Result::ok) {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            lines.take_while(|line| !line.is_empty()).for_each(drop);
            if let Some(status) = status {
                let _ = write!(stream, "HTTP/1.1 {status} Mock\r\nContent-Length: 0\r\n\r\n");
            }
        }
    });
    address
}

/// Asserts that `opsdeck healthcheck` succeeds, and that `url` has answered.
fn assert_healthy(args: &[&str], variables: &[(&str, &str)], url: &str) {
    let (code, output, error) = run(&[&["healthcheck"], args].concat(), variables);
    assert_eq!(code, 0, "{args:?}: {error}");
    assert!(output.starts_with(&format!("{url}: ")), "{args:?}: {output}");
}

fn decides_approvals(args: &[&str], variables: &[(&str, &str)]) -> bool {
    let (_, body) = serve(args, variables).get("/controllers", "fixture-hashed");
    let mut controllers = body["spec"]["controllers"].as_array().unwrap().iter();
    controllers.find(|status| status["name"] == "approvals").unwrap()["state"] != "off"
}

#[test]
fn flag_stops_approval_controller() {
    const VARIABLE: &str = "OPSDECK_NO_APPROVAL_CONTROLLER";
    assert!(decides_approvals(&[], &[]));
    assert!(decides_approvals(&[], &[(VARIABLE, "false")]));
    assert!(!decides_approvals(&["--no-approval-controller"], &[]));
    assert!(!decides_approvals(&[], &[(VARIABLE, "1")]));
}

#[test]
fn config_check_accepts_released_values() {
    for args in [
        &["--no-approval-controller"][..],
        &["--drain-delay", "0"],
        &["--trusted-proxies", "10.0.0.0/8, ,192.0.2.1,"],
        &["--port", " 9000 "],
    ] {
        let (code, _, error) = run(&[&["config", "check"], args].concat(), &[]);
        assert_eq!(code, 0, "{args:?}: {error}");
    }
    assert_eq!(
        run(&["config", "check"], &[("OPSDECK_NO_APPROVAL_CONTROLLER", "maybe")]).0,
        EXIT_USAGE
    );
}

#[test]
fn healthcheck_flags_select_api_listener() {
    let certified = rcgen::generate_simple_self_signed(["opsdeck.example".to_owned()]).unwrap();
    let directory = TempDir::new().unwrap();
    let [cert, key] = ["tls.crt", "tls.key"].map(|name| directory.path().join(name).display().to_string());
    fs::write(&cert, certified.cert.pem()).unwrap();
    fs::write(&key, certified.signing_key.serialize_pem()).unwrap();
    let server = serve(&["--base-path", "/ops", "--tls-cert", &cert, "--tls-key", &key], &[]);
    let (address, url) = (&server.address, format!("https://{}/ops", server.address));

    let flags = ["--listen", address, "--base-path", "/ops/", "--tls-cert", "/not/read"];
    assert_healthy(&flags, &[], &format!("{url}/livez"));
    let port = address.rsplit(':').next().unwrap();
    let variables = [("OPSDECK_BASE_PATH", "/ops"), ("CHATCLI_AIOPS_TLS_CERT", &cert)];
    assert_healthy(&["--port", port, "--ready"], &variables, &format!("{url}/readyz"));

    // A healthy metrics address must not hide that the selected listener fails.
    let metrics = mock_listener(Some(200));
    let variables = [("OPSDECK_METRICS_LISTEN", metrics.as_str())];
    assert_eq!(run(&["healthcheck", "--listen", address], &variables).0, 1);
    let invalid = ["healthcheck", "--listen", address, "--base-path", "ops"];
    assert_eq!(run(&invalid, &variables).0, EXIT_USAGE);
}

#[test]
fn healthcheck_in_pod_uses_metrics_listener() {
    let (metrics, api) = (mock_listener(Some(200)), mock_listener(Some(500)));
    for listen in [api.as_str(), "not an address"] {
        let variables = [
            ("OPSDECK_METRICS_LISTEN", metrics.as_str()),
            ("OPSDECK_LISTEN", listen),
            ("OPSDECK_BASE_PATH", "/ops"),
            ("CHATCLI_AIOPS_TLS_CERT", "/etc/opsdeck/tls/tls.crt"),
        ];
        assert_healthy(&[], &variables, &format!("http://{metrics}/livez"));
    }
}

#[test]
fn healthcheck_variables_are_the_fallback() {
    let api = mock_listener(Some(200));
    for (status, expected) in [(None, 0), (Some(404), 0), (Some(503), 1)] {
        let metrics = mock_listener(status);
        let variables = [("OPSDECK_METRICS_LISTEN", metrics.as_str()), ("OPSDECK_LISTEN", &api)];
        assert_eq!(run(&["healthcheck"], &variables).0, expected, "{status:?}");
        assert_eq!(run(&["healthcheck", "--metrics-listen", &metrics], &variables).0, 1);
    }
}

#[test]
fn healthcheck_url_is_endpoint_or_dashboard() {
    let server = serve(&["--base-path", "/ops"], &[]);
    let url = format!("http://{}/ops", server.address);
    let ready = format!("{url}/readyz");
    assert_healthy(&["--url", &ready], &[], &ready);
    assert_healthy(&["--url", &url, "--ready"], &[], &ready);
    assert_healthy(&["--url", &url], &[], &format!("{url}/livez"));
    assert_eq!(run(&["healthcheck", "--url", &ready, "--ready"], &[]).0, EXIT_USAGE);
    let (code, _, error) = run(&["healthcheck", "--url", &server.address.to_string()], &[]);
    assert!(code == 1 && error.contains("start the URL with http://"), "{error}");
}

#[test]
fn config_check_warns_about_unknown_role() {
    let file = fixture_path("keys.yaml").display().to_string();
    let (code, output, error) = run(&["config", "check", "--api-keys-file", &file], &[("RUST_LOG", "off")]);
    assert_eq!((code, output.as_str()), (0, "The configuration is valid.\n"));
    assert!(error.starts_with("warning: the API key \"typo\" (id "), "{error}");
    assert!(error.contains(
        "role \"Admin\" and no permissions. Valid roles: viewer, operator, admin, alerts, agent, commenter\n"
    ));
    assert!(error.contains("unknown fields, which are ignored: entry 2."), "{error}");
    assert_eq!(error.lines().count(), 2, "{error}");
    assert!(!error.contains("fixture-"), "{error}");
}

#[test]
fn misspelled_namespaces_is_explained() {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, "- {key: team, role: admin, name: shop, namespace: shop}").unwrap();
    let flag = format!("--api-keys-file={}", file.path().display());
    let (code, _, error) = run(&["config", "check", &flag], &[("RUST_LOG", "off")]);
    assert!(
        code == 0 && error.contains("resembles `namespaces` and no permissions"),
        "{error}"
    );
}

#[test]
fn unknown_role_returns_403_with_roles() {
    let (status, body) = serve(&[], &[]).get("/incidents", "fixture-unknown-role");
    assert_eq!(status, 403);
    assert_eq!(
        body["message"],
        "insufficient permissions: the API key has the unknown role \"Admin\". Valid roles: viewer, operator, admin, alerts, agent, commenter"
    );
}

#[test]
fn config_check_validates_controllers() {
    for (value, message) in [
        ("incidents,approvals", None),
        ("all", None),
        ("none", None),
        (" incidents, approvals ", None),
        ("none,approvals", Some("either `all`, `none` or a list")),
        ("repairs", Some("possible values: incidents, approvals, ")),
        ("simulator", Some("invalid value 'simulator'")),
        ("incidents approvals", Some("invalid value")),
    ] {
        for (code, _, error) in [
            run(&["config", "check", "--controllers", value], &[]),
            run(&["config", "check"], &[("OPSDECK_CONTROLLERS", value)]),
        ] {
            assert_eq!(code, message.map_or(0, |_| EXIT_USAGE), "{value}: {error}");
            assert!(error.contains(message.unwrap_or_default()), "{value}: {error}");
        }
    }
}

#[test]
fn controllers_select_what_runs() {
    assert!(decides_approvals(&["--controllers", "incidents, approvals"], &[]));
    assert!(!decides_approvals(&["--controllers", "incidents"], &[]));
    assert!(!decides_approvals(&[], &[("OPSDECK_CONTROLLERS", "none")]));
    assert!(decides_approvals(&[], &[("OPSDECK_CONTROLLERS", "")]));
}

#[test]
fn help_and_completions_omit_hidden_flags() {
    for args in [
        ["serve", "--help"],
        ["completions", "bash"],
        ["completions", "zsh"],
        ["completions", "fish"],
    ] {
        let (code, output, error) = run(&args, &[]);
        assert_eq!(code, 0, "{error}");
        assert!(
            output.contains("no-approval-controller") && !output.contains("cors-origin"),
            "{args:?}"
        );
    }
    assert_eq!(run(&["completions", "tcsh"], &[]).0, EXIT_USAGE);
}

#[test]
fn short_server_help_fits_a_screen() {
    let (_, all, _) = run(&["serve", "--help"], &[]);
    for args in [&["serve", "-h"][..], &["config", "check", "-h"]] {
        let (_, short, _) = run(args, &[]);
        assert!(short.lines().count() <= 24 && short.contains("--listen"), "{short}");
        for flag in short.split_whitespace().filter(|word| word.starts_with("--")) {
            assert!(all.split_whitespace().any(|word| word == flag), "{flag}");
        }
    }
}

#[test]
fn long_server_help_groups_all_flags() {
    let (_, help, _) = run(&["serve", "--help"], &[]);
    let (mut heading, mut flags) = ("", Vec::new());
    for line in help.lines() {
        if !line.starts_with(' ') && line.ends_with(':') {
            heading = line;
        } else if let Some(flag) = line.strip_prefix("      --") {
            flags.push((heading, flag.split(' ').next().unwrap()));
        }
    }
    for expected in [
        ("Network:", "listen"),
        ("Access:", "api-keys-file"),
        ("Models:", "model-url"),
    ] {
        assert!(flags.contains(&expected), "{expected:?}");
    }
    flags.retain(|(heading, _)| *heading == "Options:");
    assert_eq!(flags, [("Options:", "log")]);
}

#[test]
fn help_has_no_private_words() {
    let private = regex::Regex::new(r"(?i)\b(a sign|signs of|twins?|traps?|settle time|containment)\b").unwrap();
    for command in crate::compatibility::interface::commands() {
        for text in command.flags.iter().map(|flag| &flag.help).chain([&command.about]) {
            assert!(!private.is_match(text), "{}: {text}", command.name);
        }
    }
}
