//! Old problems, and merges across namespaces.

use super::*;
use opsdeck_domain::{
    incidents::{lifecycle::OldProblems, record::responses::is_acknowledged},
    storage::stored::keys::IMPACT,
};
use opsdeck_resources::Verb;

/// Returns a problem in the namespace `data` that explains `effect`.
fn root_of(effect: &Finding, now: Timestamp) -> Vec<Finding> {
    let mut root = missing_image("database", now);
    root[0].resource.namespace = "data".into();
    root[0].affected.push(effect.resource.clone());
    root
}

#[tokio::test]
async fn only_early_first_findings_are_old() {
    let mut test = Test::new();
    let [old, recent, later] = [("old", 600), ("recent", 5), ("later", 600)].map(|(name, minutes)| {
        let mut finding = missing_image(name, test.now).remove(0);
        finding.since = Some(test.now - MINUTE * minutes);
        finding
    });
    let diagnosis = Diagnosis {
        findings: vec![old.clone(), recent.clone()],
        ..Diagnosis::default()
    };
    let first = Observation {
        cluster: &test.cluster,
        diagnosis: &diagnosis,
        unread_kinds: &[],
        time: test.now,
    };
    test.tracker.old_problems = Some(OldProblems::new(test.now, first, [].into_iter()));
    test.after(1, &[old, recent, later]).await;
    assert_eq!(test.incidents().len(), 3);
    for issue in test.incidents() {
        assert_eq!(issue.annotation(IMPACT).is_some(), issue.spec.resource.name == "old");
    }
}

#[tokio::test]
async fn milder_foreign_root_closes_no_incident() {
    for (severity, is_merged) in [(Severity::Medium, false), (Severity::Critical, true)] {
        let mut test = Test::new();
        let mut own = missing_image("checkout", test.now);
        let mut root = root_of(&own[0], test.now);
        (own[0].severity, root[0].severity) = (Severity::Critical, severity);
        test.after(1, &own).await;
        for _ in 0..2 {
            test.after(5, &root).await;
            assert_eq!(test.states().contains(&IssueState::Resolved), is_merged);
        }
    }
}

#[tokio::test]
async fn foreign_outage_ends_silence_of_root() {
    let mut test = Test::new();
    let root = root_of(&missing_image("checkout", test.now)[0], test.now);
    let mut alone = root.clone();
    alone[0].affected.clear();
    test.after(1, &alone).await;
    for verb in [
        Verb::Patch(json!({"metadata": {"annotations": {annotation::ACKNOWLEDGED: "true"}}})),
        Verb::PatchStatus(json!({"status": {"state": "Resolved"}})),
    ] {
        test.store
            .write(Change::unconditional(test.incidents()[0].address(), verb))
            .await
            .unwrap();
    }
    test.after(1, &alone).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
    test.after(1, &root).await;
    assert_eq!(test.states(), [IssueState::Detected]);
    assert!(!is_acknowledged(&test.incidents()[0]));
}
