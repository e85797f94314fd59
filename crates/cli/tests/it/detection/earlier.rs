//! Earlier incidents, and the changes before their recovery.

use super::{MINUTE, Test, missing_image};
use opsdeck_diagnosis::{Change, FIELD_MANAGER, ResourceRef};

#[tokio::test]
async fn next_incident_lists_repair_by_hand() {
    let by_hand =
        ", after a change of Deployment shop/checkout by kubectl-set: container app: variable DB_PASSWORD changed";
    for (namespace, name, manager, minute, expected) in [
        ("shop", "checkout", "kubectl-set", 1, by_hand),
        ("shop", "checkout", "kubectl-set", 0, ""),
        ("shop", "checkout", "kubectl-set", 3, ""),
        ("shop", "checkout", FIELD_MANAGER, 1, ""),
        ("shop", "cart", "kubectl-set", 1, ""),
        ("bank", "checkout", "kubectl-set", 1, ""),
    ] {
        let mut test = Test::new();
        test.cluster.observed_changes.push(Change {
            resource: ResourceRef::new("Deployment", namespace, name),
            field: "spec.template.spec.containers[app].env[DB_PASSWORD].value".into(),
            from: Some("first-password".into()),
            to: Some("second-password".into()),
            time: Some(test.now + MINUTE * minute),
            manager: Some(manager.into()),
            ..Change::default()
        });
        // The incident lists an earlier edit of the object, but does not suspect it.
        let mut findings = missing_image("checkout", test.now);
        findings[0].changes.push(Change {
            resource: ResourceRef::new("Deployment", namespace, name),
            field: "spec.replicas".into(),
            ..Change::default()
        });
        test.after(1, &findings).await;
        test.after(1, &[]).await;
        test.after(2, &[]).await;
        let findings = ["checkout", "cart"].map(|name| missing_image(name, test.now + MINUTE * 59));
        test.after(60, &findings.concat()).await;

        let issues = test.incidents();
        let listed = issues
            .iter()
            .flat_map(|issue| opsdeck_domain::views::related::earlier(issue.into(), issues.iter().map(Into::into)));
        let listed: Vec<_> = listed.map(|incident| incident.resolution).collect();
        assert_eq!(listed, [format!("recovered: healthy again at 12:02 UTC{expected}")]);
    }
}
