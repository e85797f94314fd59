//! `opsdeck config convert`.

use serde_json::{Value, json};
use std::{fs, process::Command};
use tempfile::NamedTempFile;

const VALUES: &str = include_str!("../../../../deploy/tests/operator-values.yaml");

fn convert(content: impl AsRef<[u8]>) -> Result<String, String> {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, content).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    let output = command.args(["config", "convert"]).arg(file.path()).output().unwrap();
    match output.status.success() {
        true => Ok(String::from_utf8(output.stdout).unwrap()),
        false => Err(String::from_utf8(output.stderr).unwrap()),
    }
}

fn dropped(output: &str) -> String {
    let lines = output.strip_prefix("# Not converted:\n").unwrap().lines();
    let mut keys = Vec::from_iter(lines.map_while(|line| line.strip_prefix("#   ")?.split(':').next()));
    keys.sort_unstable();
    keys.join(" ")
}

#[test]
fn each_value_is_converted_or_listed() {
    let output = convert(VALUES).unwrap();
    let labels = json!({"node-role.kubernetes.io/infra": ""});
    let expected = json!({
        "replicas": 3, "clusterName": "produção", "nodeSelector": labels,
        "image": {"pullPolicy": "Always", "pullSecrets": [{"name": "registry"}]},
        "service": {"port": 9443}, "tls": {"secretName": "api-tls"}, "instances": {"imageTag": "1.210"},
        "prometheus": {"url": "http://prometheus.monitoring:9090"},
        "monitoring": {"serviceMonitor": true, "labels": labels},
        "networkPolicy": {"metrics": [{"namespaceSelector": {}}]},
        "notifications": {"ports": [443, 25, 465, 587, 2525]},
        "env": {
            "CHATCLI_ALLOWED_RESOURCE_TYPES": "NetworkPolicy",
            "CHATCLI_CORS_ALLOWED_ORIGINS": "https://a.example.com,https://b.example.com",
            "CHATCLI_LOG_SCRUB_PATTERNS": r"card-\d{4,6},cpf=\S+",
        },
    });
    assert_eq!(serde_saphyr::from_str::<Value>(&output).unwrap(), expected);
    assert_eq!(
        dropped(&output),
        "apiKeys.create apiKeys.entries extraEnv.GOMEMLIMIT extraEnv.HTTPS_PROXY extraVolumeMounts extraVolumes \
         image.repository leaderElect security.allowedResourceTypes serviceMonitor.interval"
    );
    assert!(output.contains("#   networkPolicy.apiIngressFrom\n") && !output.contains("hunter2"));
}

#[test]
fn tag_and_kinds_convert_with_notes() {
    let output = convert("{image: {tag: 1.188.0}, security: {allowedResourceTypes: Secret}}").unwrap();
    assert_eq!(
        serde_saphyr::from_str::<Value>(&output).unwrap(),
        json!({"instances": {"imageTag": "1.188.0"}, "env": {"CHATCLI_ALLOWED_RESOURCE_TYPES": "Secret"}})
    );
    assert!(output.contains("such as Secret, have no effect"), "{output}");
}

#[test]
fn unknown_keys_and_forms_are_listed() {
    let values = "{replicaCount: 0, api: 1, security: {cors: a, apiTLS: {certFile: /a.pem}}, \"a\\nb\": 1, \
        networkPolicy: {egressExtraPorts: [{port: 514, protocol: UDP}]}}";
    let output = convert(values).unwrap();
    assert_eq!(
        dropped(&output),
        "a b api networkPolicy.egressExtraPorts replicaCount security.apiTLS security.cors"
    );
    assert_eq!(serde_saphyr::from_str::<Value>(&output).unwrap(), json!({}));
}

#[test]
fn helm_output_saved_by_powershell_converts() {
    let text = format!("\u{feff}USER-SUPPLIED VALUES:\n{VALUES}").replace('\n', "\r\n");
    assert_eq!(
        convert(Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes))),
        convert(VALUES)
    );
    assert_eq!(
        convert("USER-SUPPLIED VALUES:\nnull\n").unwrap(),
        convert("{}").unwrap()
    );
}

#[test]
fn errors_name_cause_without_values() {
    for (values, expected) in [
        ("key: hunter2\nkey: hunter2", "line 2"),
        ("", "is empty"),
        ("key: [hunter2", "line 1"),
        ("a: 1\n---\nb: 2", "expected one map"),
        (
            "{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease}",
            "helm get values",
        ),
    ] {
        let error = convert(values).unwrap_err();
        assert!(error.contains(expected) && !error.contains("hunter2"), "{error}");
    }
}
