//! Runs the examples of the README's section about the API, and compares their output.

use crate::preview::binary;
use opsdeck_testkit::{client, process::ServerProcess, wait::wait_until};
use regex::Regex;
use std::process::{Command, Output};
use tempfile::TempDir;

const README: &str = include_str!("../../../../README.md");
const CURL_HANDSHAKE_FAILED: i32 = 35;

fn section() -> &'static str {
    let (_, rest) = README.split_once("\n## Use the API\n").unwrap();
    rest.split("\n## ").next().unwrap()
}

/// Starts the server of `make run ARGS=…`.
async fn make_run(arguments: &str, folder: &TempDir) -> ServerProcess {
    let mut command = Command::new(binary());
    command
        .args(["preview", "--samples", "own"])
        .args(arguments.split_whitespace());
    let server = ServerProcess::start(command.current_dir(folder)).await;
    server.wait_until_ready().await;
    server
}

fn shell(script: &str, folder: &TempDir) -> Output {
    let mut command = Command::new("sh");
    command.args(["-c", script]).current_dir(folder).env("no_proxy", "*");
    command.output().unwrap()
}

/// Runs the `console` blocks of a text, and returns the number of compared outputs. `…` in an
/// output stands for any text.
fn run_examples(text: &str, server: &ServerProcess, folder: &TempDir) -> usize {
    let text = text.replace("127.0.0.1:8085", &server.address.to_string());
    let mut variables = String::new();
    let mut compared = 0;
    for example in text.split("\n$ ").skip(1) {
        let example = example.split("\n```").next().unwrap();
        let Some((command, expected)) = example.split_once('\n') else {
            variables.extend([example, "\n"]);
            continue;
        };
        let output = shell(&format!("{variables}{command}"), folder);
        let printed = String::from_utf8_lossy(&output.stdout).replace('\r', "");
        let pattern = Regex::new(&format!("(?s)^{}$", regex::escape(expected).replace('…', ".*"))).unwrap();
        assert!(pattern.is_match(printed.trim_end()), "$ {command}\n{output:?}");
        compared += 1;
    }
    compared
}

#[tokio::test]
async fn keys_have_their_roles() {
    let folder = TempDir::new().unwrap();
    let server = make_run("", &folder).await;
    let row = Regex::new(r"(?m)^\| `(\w+)` \|.*\| `(.+)` \|$").unwrap();
    let mut roles = Vec::new();
    for (_, [role, key]) in row.captures_iter(section()).map(|found| found.extract()) {
        let caller = client::send(server.address, "GET", "/api/v1/whoami", &[("x-api-key", key)], "").unwrap();
        assert_eq!(caller.body["spec"]["role"], role);
        roles.push(role);
    }
    assert_eq!(roles, ["viewer", "operator", "admin"]);
}

#[tokio::test]
async fn requests_print_as_documented() {
    let folder = TempDir::new().unwrap();
    let server = make_run("", &folder).await;
    // With a key of its own, so that the wait uses up no rate limit of the examples.
    let has_proposal = async || {
        let path = "/api/v1/approvals?state=Pending";
        let list = client::send(server.address, "GET", path, &[("x-api-key", "preview-agent")], "").unwrap();
        list.body["items"][0].is_object()
    };
    wait_until("the preview has proposed a fix", has_proposal).await;
    let (without_tls, _) = section().split_once("```sh\n").unwrap();
    assert_eq!(run_examples(without_tls, &server, &folder), 6);
}

#[tokio::test]
async fn tls_command_serves_only_tls_1_3() {
    let folder = TempDir::new().unwrap();
    let (_, with_tls) = section().split_once("```sh\n").unwrap();
    let (openssl, rest) = with_tls.split_once(" && make run ARGS='").unwrap();
    let (arguments, examples) = rest.split_once('\'').unwrap();
    let created = shell(openssl, &folder);
    assert!(created.status.success(), "{created:?}");

    let server = make_run(arguments, &folder).await;
    assert_eq!(run_examples(examples, &server, &folder), 1);
    let old_client = format!("curl --tls-max 1.2 --cacert tls.crt https://{}/livez", server.address);
    assert_eq!(shell(&old_client, &folder).status.code(), Some(CURL_HANDSHAKE_FAILED));
}
