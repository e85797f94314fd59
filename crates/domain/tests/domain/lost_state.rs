//! The incident about emptied Secrets.

use opsdeck_domain::incidents::lifecycle::lost_state::{News, changes};
use opsdeck_resources::{Issue, IssueState, Verb};
use opsdeck_testkit::fixtures::{incident, noon};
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
