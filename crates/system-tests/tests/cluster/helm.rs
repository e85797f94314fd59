//! Renders and installs the Helm chart. `scripts/tools.sh cluster` installs helm.

use crate::{
    rbac::NAMESPACE,
    testbed::{ADMIN, TestCluster},
};
use serde_json::Value;
use std::{
    env,
    io::Write as _,
    path::PathBuf,
    process::{Command, Stdio},
};

pub(crate) const CHART: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../deploy/chart");

/// Returns the command that `scripts/tools.sh cluster` installs.
pub(crate) fn helm() -> Command {
    let settings = include_str!("../../../../scripts/env.sh");
    let version = settings.lines().find_map(|line| line.strip_prefix("HELM="));
    let cache = env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let cache = cache.unwrap_or_else(|| PathBuf::from(env::var_os("HOME").unwrap_or_default()).join(".cache"));
    let directory = format!("opsdeck/tools/helm-{}", version.expect("a version"));
    let program = cache.join(directory).join("helm");
    assert!(
        program.is_file(),
        "{} is missing: run scripts/tools.sh cluster",
        program.display()
    );
    Command::new(program)
}

/// Returns the objects of a release, or the reason why the values are refused.
pub(crate) fn render(release: &str, namespace: &str, values: &str) -> Result<Vec<Value>, String> {
    let text = template(release, namespace, values)?;
    Ok(serde_saphyr::from_multiple(&text).expect("valid YAML"))
}

/// Returns the output of `helm template`.
pub(crate) fn template(release: &str, namespace: &str, values: &str) -> Result<String, String> {
    let mut process = helm()
        // Otherwise, helm assumes a version that depends on how it was built.
        .args(["--kube-version", "1.34.0"])
        .args(["template", release, "--namespace", namespace, "--values", "-"])
        .arg(CHART)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("helm starts");
    let mut stdin = process.stdin.take().expect("a pipe");
    stdin.write_all(values.as_bytes()).expect("helm reads the values");
    drop(stdin);
    let output = process.wait_with_output().expect("helm exits");
    let text = |bytes| String::from_utf8(bytes).expect("text");
    if output.status.success() {
        Ok(text(output.stdout))
    } else {
        Err(text(output.stderr))
    }
}

/// Runs helm in the cluster, and returns its output.
pub(crate) fn run_helm(cluster: &TestCluster, args: &[&str]) -> String {
    let output = helm()
        .env("KUBECONFIG", cluster.kubeconfig(ADMIN))
        .args(["--namespace", NAMESPACE])
        .args(args)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}
