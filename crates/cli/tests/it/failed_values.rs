//! `opsdeck verify -f` against a server that remembers a failed value.

use crate::test_app::TestApp;
use jiff::Timestamp;
use opsdeck_diagnosis::ResourceRef;
use serde_json::json;
use std::{
    io::Write as _,
    net::SocketAddr,
    process::{Command, Stdio},
};
use tokio::net::TcpListener;

const KEYS: &str = "- {key: key-of-the-pipeline, role: viewer, namespaces: [shop, shoq]}";
const WARNING: &str = "\
Deployment checkout: a memory limit of 64Mi caused INC-20261224-002 (14 min, web failed too).
512Mi repaired it. These manifests set 64Mi again.
";

pub(crate) fn chart(memory: &str) -> String {
    format!(
        "---
# Source: shop/templates/empty.yaml
---
apiVersion: apps/v1
kind: Deployment
metadata: {{name: checkout}}
spec:
  selector: {{}}
  template: {{spec: {{containers: [{{name: app, resources: {{limits: {{memory: {memory}}}}}}}]}}}}
"
    )
}

pub(crate) async fn start() -> SocketAddr {
    let app = TestApp::with_keys(Vec::new(), KEYS).await;
    let (journal, now) = (&app.state.journal, Timestamp::now());
    let resource = json!({"kind": "Deployment", "namespace": "shop", "name": "checkout"});
    let manifest = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": resource});
    journal.record_manifests(None, Some(&manifest), "helm", now);
    let field = "spec.template.spec.containers[app].resources.limits.memory";
    let value = json!({
        "resource": resource, "problem": resource, "cause": "OOMKilled", "affected": ["web"], "provenAt": now,
        "fields": [{"field": field, "failed": "64Mi", "repaired": "512Mi"}],
        "incident": {"name": "checkout-oom", "number": "INC-20261224-002", "outageSeconds": 840},
    });
    let object = ResourceRef::new("Deployment", "shop", "checkout");
    journal.add_failed_value(&object, "", serde_json::from_value(value).unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let service = app.router.into_make_service_with_connect_info::<SocketAddr>();
    tokio::spawn(axum::serve(listener, service).into_future());
    address
}

/// Returns the exit code, and standard output followed by standard error.
fn verify(server: SocketAddr, flags: &str, input: &impl AsRef<[u8]>) -> (i32, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    command.env_clear().env("OPSDECK_API_KEY", "key-of-the-pipeline");
    command.args(format!("verify -f - --server http://{server} {flags}").split_whitespace());
    let piped = command.stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = piped.stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(input.as_ref()).unwrap();
    let output = child.wait_with_output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), text)
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_value_warns_and_fails_when_strict() {
    let server = start().await;
    assert_eq!(verify(server, "-n shop", &chart("64Mi")), (0, WARNING.into()));
    assert_eq!(verify(server, "-n shop --strict", &chart("64Mi")), (1, WARNING.into()));
    let (code, text) = verify(server, "-n shop --strict", &chart("512Mi"));
    assert!(code == 0 && text.contains("Objects: 1, known values: 1."), "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn aliases_tags_and_utf_16_are_read() {
    let server = start().await;
    let aliased = chart("*low").replace("name: checkout", "name: checkout, labels: {size: &low 64Mi}");
    let marked = format!("\u{feff}{}", chart("64Mi"));
    let utf_16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for input in [aliased.into_bytes(), chart("!!str 64Mi").into_bytes(), utf_16] {
        assert_eq!(verify(server, "-n shop", &input), (0, WARNING.into()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unchecked_manifests_never_pass() {
    let server = start().await;
    for (flags, input, advice) in [
        ("-n shop", String::new(), "has no Kubernetes objects"),
        ("-n shop", "kind: [".into(), "cannot read standard input: line"),
        ("", chart("64Mi"), "Add --namespace"),
        ("-n Shop", chart("64Mi"), "invalid namespace"),
        ("-n bank", chart("64Mi"), "no role in the namespace bank"),
    ] {
        let (code, text) = verify(server, flags, &input);
        assert!(code == 2 && text.contains(advice), "{flags}: {text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn unknown_namespace_gets_warning() {
    let (code, text) = verify(start().await, "-n shoq", &chart("64Mi"));
    assert!(code == 0 && text.contains("matches the namespace shoq"), "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn lower_limit_fails_when_strict() {
    let (code, text) = verify(start().await, "-n shop --strict", &chart("32Mi"));
    assert!(code == 1 && text.ends_with("set an even lower limit.\n"), "{text}");
}
