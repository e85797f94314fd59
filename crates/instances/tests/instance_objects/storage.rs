//! The claim, and the key that encrypts its data.

use crate::{Cluster, parse};
use opsdeck_instances::key_secret;
use serde_json::{Value, json};

const CREATED: &str = "platform.chatcli.io/atrest-key-created";
const KEY_SECRET: &str = "main-atrest-key";
const KEY_VARIABLE: &str = "CHATCLI_ENCRYPTION_KEY";

fn persistent(mut patch: Value) -> Cluster {
    patch["persistence"]["enabled"] = true.into();
    Cluster::with(patch)
}

fn with_claim(mut cluster: Cluster) -> Cluster {
    cluster.claim = parse(json!({
        "spec": {"accessModes": ["ReadWriteOnce"], "storageClassName": "slow", "resources": {"requests": {"storage": "2Gi"}}},
    }));
    cluster
}

#[test]
fn claim_grows_and_never_shrinks() {
    for (size, expected, problems) in [
        ("3Gi", "3Gi", &[][..]),
        ("2048Mi", "2Gi", &[][..]),
        ("1Gi", "2Gi", &["ClaimCannotShrink"][..]),
    ] {
        let cluster = with_claim(persistent(json!({"persistence": {"size": size}})));
        assert_eq!(
            cluster.get("PersistentVolumeClaim", "/spec/resources/requests/storage"),
            expected
        );
        assert_eq!(cluster.problems(), problems);
        assert_eq!(cluster.get("Deployment", "/spec/strategy"), json!({"type": "Recreate"}));
    }
}

#[test]
fn claim_keeps_its_storage_class() {
    let cluster = with_claim(persistent(
        json!({"persistence": {"size": "2Gi", "storageClassName": "fast"}}),
    ));
    assert_eq!(cluster.get("PersistentVolumeClaim", "/spec/storageClassName"), "slow");
    assert_eq!(cluster.problems(), ["StorageClassImmutable"]);
}

#[test]
fn new_claim_gets_one_key() {
    let first = persistent(json!({}));
    assert!(first.desired().needs_key);
    assert_eq!(first.desired().annotations[CREATED].as_deref(), Some(KEY_SECRET));
    assert_eq!(
        first.variable(KEY_VARIABLE).unwrap()["valueFrom"],
        json!({"secretKeyRef": {"name": KEY_SECRET, "key": "encryption-key"}})
    );
    let secret = key_secret(&first.instance, [0; 32]);
    assert_eq!(secret.metadata.owner_references, None);
    assert_eq!(
        secret.data.as_ref().unwrap()["encryption-key"].0,
        format!("{}=", "A".repeat(43)).as_bytes()
    );

    let mut second = with_claim(persistent(json!({}))).annotated(CREATED, KEY_SECRET);
    second.secrets.push(secret);
    assert!(!second.desired().needs_key && second.desired().annotations.is_empty());
    assert_eq!(
        second.get("Deployment", ""),
        first.get("Deployment", ""),
        "the pods do not roll"
    );
}

#[test]
fn takeover_encrypts_only_what_was_encrypted() {
    let is_encrypted = |cluster: Cluster| with_claim(cluster).variable(KEY_VARIABLE).is_some();
    let key = |cluster: Cluster| cluster.secret(KEY_SECRET, &[("encryption-key", "key")]);
    assert!(!is_encrypted(persistent(json!({}))));
    assert!(is_encrypted(key(persistent(json!({})))));
    assert!(is_encrypted(persistent(
        json!({"features": {"encryptionAtRest": true}})
    )));
    assert!(!is_encrypted(key(persistent(
        json!({"features": {"encryptionAtRest": false}})
    ))));
}

#[test]
fn own_key_is_not_overridden() {
    let in_api_keys = persistent(json!({"apiKeys": {"name": "keys"}})).secret("keys", &[(KEY_VARIABLE, "own")]);
    assert_eq!(in_api_keys.variable(KEY_VARIABLE), None);
    for cluster in [
        in_api_keys,
        persistent(json!({"features": {"encryptionKeyRef": {"name": "own", "key": "key"}}})),
        persistent(json!({"extraEnv": [{"name": KEY_VARIABLE, "value": "own"}]})),
    ] {
        assert!(!cluster.desired().needs_key);
        assert!(!cluster.container().to_string().contains(KEY_SECRET));
    }
}

#[test]
fn lost_key_is_reported_and_not_replaced() {
    let deleted = persistent(json!({})).annotated(CREATED, KEY_SECRET);
    for cluster in [deleted, persistent(json!({})).secret(KEY_SECRET, &[])] {
        assert_eq!(cluster.refusal().reason, "EncryptionKeyLost");
        assert!(!cluster.desired().needs_key);
    }
}
