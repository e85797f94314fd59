//! Incidents that stay open although their problem is not found.

use super::{Test, missing_image};
use opsdeck_diagnosis::Cause;
use opsdeck_domain::instances::active::{InstanceChoice, InstanceName};
use opsdeck_resources::{Change, IssueState, Typed as _, Verb, issue::annotation::RECOVERED_AT};
use opsdeck_store::{catalog::Catalog, source::Source as _};
use serde_json::json;

impl Test {
    /// Selects the Instance `main`, and turns the setting off in the Instance `name`.
    pub(super) async fn without_auto_resolve(name: &str) -> Self {
        let named = InstanceName {
            namespace: "ai".into(),
            name: "main".into(),
        };
        let test = Self::with_catalog(Catalog::new(1).with_instance_choice(InstanceChoice::Named(named)));
        let instance = json!({
            "apiVersion": opsdeck_resources::API_VERSION, "kind": "Instance",
            "metadata": {"namespace": "ai", "name": name},
            "spec": {"provider": "OPENAI", "aiops": {"enableAutoResolve": false}},
        });
        test.store.load(vec![instance]).await.unwrap();
        test
    }
}

async fn set_state(test: &Test, state: &IssueState) {
    let patch = Verb::PatchStatus(json!({"status": {"state": state}}));
    let change = Change::unconditional(test.incidents()[0].address(), patch);
    test.store.write(change).await.unwrap();
}

#[tokio::test]
async fn contained_incident_keeps_cause_and_outage() {
    let mut test = Test::new();
    let mut findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    set_state(&test, &IssueState::Contained).await;
    findings[0].cause = Cause::ScaledToZero;
    for found in [&[][..], &[], &findings] {
        test.after(5, found).await;
        assert_eq!(test.states(), [IssueState::Contained]);
        assert_eq!(test.incidents()[0].annotation(RECOVERED_AT), None);
        assert_eq!(test.incidents()[0].spec.description, "checkout: image not found");
    }
    set_state(&test, &IssueState::Detected).await;
    test.after(1, &[]).await;
    test.after(3, &[]).await;
    assert_eq!(test.states(), [IssueState::Resolved]);
}

#[tokio::test]
async fn named_instance_turns_off_auto_resolve() {
    use IssueState::{Detected, Escalated, Resolved};
    for (name, state, expected) in [
        ("main", Escalated, Escalated),
        ("main", Detected, Resolved),
        ("other", Escalated, Resolved),
    ] {
        let mut test = Test::without_auto_resolve(name).await;
        test.after(1, &missing_image("checkout", test.now)).await;
        set_state(&test, &state).await;
        test.after(1, &[]).await;
        test.after(3, &[]).await;
        assert_eq!(test.states(), [expected], "{name} {state}");
        assert!(test.incidents()[0].annotation(RECOVERED_AT).is_some());
    }
}
