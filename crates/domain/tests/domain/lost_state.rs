//! The incident about emptied Secrets.

use jiff::SignedDuration;
use opsdeck_domain::{
    incidents::lifecycle::lost_state::{Content, EarlierUse, News, changes},
    storage::{
        object::{MANAGED_BY_LABEL, MANAGER},
        stored::keys::IMPORTED_AT,
    },
};
use opsdeck_resources::{Issue, IssueState, Verb};
use opsdeck_testkit::fixtures::{event, incident, noon};
use serde_json::Value;

const CAUSE: &str = "opsdeck.io/first-cause";

fn bodies(added: &[&str], removed: &[&str], newest: Option<&Issue>) -> Vec<Value> {
    let [added, removed] = [added, removed].map(|parts| parts.iter().map(ToString::to_string).collect());
    let changes = changes(&News { added, removed }, newest, "prod", "opsdeck", noon());
    let bodies = changes.into_iter().map(|change| match change.verb {
        Verb::Create(body) | Verb::Patch(body) | Verb::PatchStatus(body) => body,
        Verb::Delete => Value::Null,
    });
    bodies.collect()
}

#[test]
fn loss_opens_critical_incident() {
    let closed = incident().annotated(CAUSE, "Old.").resolved();
    for newest in [None, Some(&*closed)] {
        let opening = bodies(&["Lost."], &[], newest);
        assert_eq!(opening[0]["spec"]["severity"], "critical");
        assert_eq!(opening[0]["metadata"]["annotations"][CAUSE], "Lost.");
        assert!(bodies(&[], &["Old."], newest).is_empty());
    }
}

#[test]
fn only_last_removed_part_resolves() {
    let open = incident().annotated(CAUSE, "Stuck. Lost.").state(IssueState::Detected);
    assert!(bodies(&["Lost."], &[], Some(&open)).is_empty());
    let update = bodies(&["More."], &["Stuck."], Some(&open));
    assert_eq!(update[0]["metadata"]["annotations"][CAUSE], "Lost. More.");
    let end = bodies(&[], &["Stuck.", "Lost."], Some(&open));
    assert_eq!(end[0]["status"]["state"], "Resolved");
}

#[test]
fn only_own_past_shows_a_loss() {
    let own = || incident().labelled(MANAGED_BY_LABEL, MANAGER);
    let [of_operator, earlier, later, imported] = [
        incident(),
        own(),
        own().created("2026-09-23T14:00:00Z"),
        own().annotated(IMPORTED_AT, "2026-09-23T12:30:00Z"),
    ];
    let (freeze, key) = (event("fixes_frozen"), event("key_created"));
    for (issue, audit_event, has_signatures, expected) in [
        (None, None, false, [false, false]),
        (Some(&of_operator), None, false, [false, false]),
        (Some(&later), None, false, [false, false]),
        (Some(&imported), Some(&freeze), false, [false, false]),
        // A release that has signed nothing has had no signing key.
        (Some(&earlier), None, false, [true, false]),
        (Some(&earlier), None, true, [true, true]),
        (None, Some(&key), false, [true, false]),
        (None, Some(&freeze), false, [true, true]),
    ] {
        let (issues, events) = (
            issue.into_iter().map(|it| &**it),
            audit_event.into_iter().map(|it| &**it),
        );
        let started_at = noon() + SignedDuration::from_hours(1);
        let past = EarlierUse::of(issues, events, has_signatures, started_at);
        let is_lost = [Content::Keys, Content::Fixes].map(|content| past.describe("state", content).is_some());
        assert_eq!(is_lost, expected, "{past:?}");
    }
}
