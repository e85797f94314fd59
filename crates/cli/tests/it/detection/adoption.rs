//! The Issues of the ChatCLI operator and of people, together with the findings.

use super::{MINUTE, Test, missing_image};
use opsdeck_domain::{
    fixes::takeover,
    incidents::{evidence::signals, people::triage::Triage, record::responses::is_acknowledged},
};
use opsdeck_resources::{Address, Change, Issue, IssueState, Kind, Typed as _, Verb};
use opsdeck_store::source::Source as _;
use opsdeck_testkit::fixtures::{instance, noon};
use serde_json::{from_value, json};

impl Test {
    fn adopting() -> Self {
        let mut test = Self::new();
        test.tracker.adopts = true;
        test.roll_out("1");
        test
    }

    /// Creates an open Issue. One whose name starts with `operator` has the operator's label.
    async fn add_foreign(&self, name: &str, workload: &str, signal: &str, state: &str) {
        let resource = json!({"kind": "Deployment", "namespace": "shop", "name": workload});
        let mut issue = json!({"spec": {
            "severity": "low", "source": "watcher", "signalType": signal, "resource": resource, "description": "mine",
        }});
        if name.starts_with("operator") {
            issue["metadata"]["labels"]["platform.chatcli.io/resource"] = workload.into();
        }
        let status = json!({"status": {"state": state, "detectedAt": self.now, "remediationAttempts": 0}});
        for verb in [Verb::Create(issue), Verb::PatchStatus(status)] {
            let change = Change::unconditional(Address::new(Kind::Issue, "shop", name), verb);
            self.store.write(change).await.unwrap();
        }
    }

    fn resolution_of(&self, name: &str) -> String {
        let snapshot = self.catalog.snapshot();
        snapshot
            .get::<Issue>("shop", name)
            .unwrap()
            .status
            .clone()
            .unwrap()
            .resolution
            .into()
    }
}

#[tokio::test]
async fn health_ends_only_verifiable_issues() {
    let mut test = Test::adopting();
    let cases = [
        (
            "operator-1",
            "checkout",
            "latency",
            "Escalated",
            "recovered: healthy again at 12:01 UTC",
        ),
        ("operator-2", "gone", "oom_kill", "Detected", "deleted at 12:01 UTC"),
        (
            "restarts",
            "checkout",
            "pod_restart",
            "Detected",
            "recovered: healthy again at 12:01 UTC",
        ),
        ("slow", "checkout", "latency", "Detected", ""),
    ];
    for (name, workload, signal, state, _) in cases {
        test.add_foreign(name, workload, signal, state).await;
    }
    test.after(1, &[]).await;
    assert!(!test.states().contains(&IssueState::Resolved));
    test.after(2, &[]).await;
    for (name, .., resolution) in cases {
        assert_eq!(test.resolution_of(name), resolution, "{name}");
    }
}

#[tokio::test]
async fn own_incident_supersedes_only_duplicates() {
    let mut test = Test::adopting();
    let findings = missing_image("checkout", test.now);
    test.after(1, &findings).await;
    let own = test.incidents().remove(0);
    test.add_foreign("operator", "checkout", "pod_not_ready", "Detected")
        .await;
    test.add_foreign("slow", "checkout", "latency", "Detected").await;
    test.after(1, &findings).await;
    assert_eq!(
        test.resolution_of("operator"),
        format!("superseded: continues as {}", own.name())
    );
    assert_eq!(test.resolution_of("slow"), "");
}

#[tokio::test]
async fn hand_made_issue_keeps_text_and_signal() {
    let mut test = Test::adopting();
    test.add_foreign("mine", "checkout", "pod_restart", "Detected").await;
    test.after(1, &missing_image("checkout", test.now)).await;
    let [issue] = &test.incidents()[..] else {
        panic!("a second incident");
    };
    assert_eq!(issue.spec.description, "mine");
    assert!(test.insight().analysis.contains("shop:1 does not exist"));
    let named = ["image_pull_error", "deploy_failing", "pod_restart", "oom_kill"];
    assert_eq!(
        named.map(|signal| signals::matches(issue, signal)),
        [true, true, true, false]
    );
}

#[tokio::test]
async fn wrong_kind_of_operator_is_corrected() {
    let mut test = Test::adopting();
    test.add_foreign("operator", "db", "pod_not_ready", "Detected").await;
    let mut findings = missing_image("db", test.now);
    findings[0].resource.kind = "StatefulSet".into();
    test.after(1, &findings).await;
    let kinds = Vec::from_iter(test.incidents().into_iter().map(|issue| issue.spec.resource.kind));
    assert_eq!(kinds, ["StatefulSet"]);
}

#[tokio::test]
async fn duplicate_ends_without_auto_resolve() {
    let mut test = Test::without_auto_resolve("main").await;
    test.tracker.adopts = true;
    for name in ["operator-1", "operator-2"] {
        test.add_foreign(name, "checkout", "pod_not_ready", "Escalated").await;
    }
    test.after(1, &missing_image("checkout", test.now)).await;
    assert_eq!(test.resolution_of("operator-1"), "superseded: continues as operator-2");
}

#[tokio::test]
async fn later_problem_ends_acknowledgement() {
    for (minutes, stays) in [(-5, true), (5, false)] {
        let mut test = Test::adopting();
        test.add_foreign("mine", "checkout", "pod_restart", "Detected").await;
        test.now = test.incidents()[0].created().unwrap();
        let findings = missing_image("checkout", test.now + MINUTE * minutes);
        let critical = Verb::Patch(json!({"spec": {"severity": "critical"}}));
        let change = Change::unconditional(test.incidents()[0].address(), critical);
        test.store.write(change).await.unwrap();
        test.triage(Triage::Acknowledge).await;
        test.after(10, &findings).await;
        assert_eq!(Vec::from_iter(test.incidents().iter().map(is_acknowledged)), [stays]);
    }
}

#[test]
fn instance_with_watcher_is_released_later() {
    for (watcher, minutes) in [(None, 0), (Some(Default::default()), 1)] {
        let metadata = json!({"deletionTimestamp": noon(), "finalizers": ["platform.chatcli.io/finalizer"]});
        let deleted =
            instance("main").with(|it| (it.metadata, it.spec.watcher) = (from_value(metadata).unwrap(), watcher));
        assert_eq!(takeover::release(&deleted).unwrap().1, noon() + MINUTE * minutes);
    }
}
