//! The credentials of a namespace in the texts of alerts.

use super::{Joined, Opened, Store, firing, labelled, stack};
use opsdeck_diagnosis::ConfigCredentials;
use opsdeck_domain::incidents::alerts::stored;
use opsdeck_resources::Issue;
use serde_json::json;

/// Each namespace has one password, which no name or shape reveals in a text.
fn store() -> Store {
    let mut store = Store::new();
    for (namespace, password) in [("shop", "swordfish"), ("argocd", "goldfish")] {
        let found = ConfigCredentials::new(Some(namespace), &json!({ "DB_PASSWORD": password }));
        store.cluster.config_credentials.extend(found);
    }
    store
}

fn summaries(issue: &Issue) -> Vec<String> {
    stored::alerts(issue).iter().map(|it| it.summary.clone()).collect()
}

#[test]
fn repeated_password_is_masked_everywhere() {
    let (mut store, mut alert) = (store(), firing("Slow", 0));
    alert["labels"]["error"] = "refused swordfish".into();
    alert["generatorURL"] = "https://prometheus/graph/swordfish".into();
    alert["annotations"] = json!({
        "summary": "refused swordfish and goldfish",
        // The summary is cut within this password.
        "description": format!("{} swordfish", "a".repeat(562)),
        "runbook_url": "https://wiki/swordfish", "dashboard_url": "https://grafana/swordfish",
    });
    assert_eq!(store.send(&[alert]), [Opened]);
    let text = json!(store.issues).to_string();
    assert!(!text.contains("sword"), "{text}");
    assert!(summaries(&store.issues[0])[0].starts_with("refused *** and goldfish\n"));
}

#[test]
fn only_namespace_of_incident_masks() {
    let mut degraded = labelled("namespace=argocd name=store dest_namespace=shop health_status=Degraded");
    degraded["annotations"] = json!({"summary": "refused swordfish and goldfish"});
    let (inventory, degraded) = (stack::inventory(), [degraded]);

    let mut alone = store();
    assert_eq!(alone.send_with(&inventory, &degraded), [Opened]);
    assert_eq!(summaries(&alone.issues[0]), ["refused swordfish and ***"]);

    let mut joined = store();
    joined.send(&[firing("Slow", 0)]);
    assert_eq!(joined.send_with(&inventory, &degraded), [Joined]);
    assert!(summaries(&joined.issues[0]).contains(&"refused *** and goldfish".to_owned()));
}
