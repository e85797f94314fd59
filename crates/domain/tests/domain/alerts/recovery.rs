//! The end of an outage, and the alerts that arrive after it.

use super::{Store, firing, resolved};
use jiff::SignedDuration;
use opsdeck_domain::incidents::alerts::Outcome::{Joined, Opened, Repeated};
use opsdeck_resources::{
    Typed as _, Verb,
    issue::{CAUSE_LABEL, annotation::RECOVERED_AT},
};
use opsdeck_testkit::fixtures::noon;
use serde_json::json;

impl Store {
    /// Lets the diagnosis take over the first incident, and resolve it in the present minute.
    pub(super) fn repair(&mut self, severity: &str) {
        let ended =
            json!({"type": "opsdeck.io/Ended", "status": "True", "reason": "Fixed", "lastTransitionTime": self.now});
        let patch = json!({
            "metadata": {"labels": {CAUSE_LABEL: "ApplicationCrash"}, "annotations": {RECOVERED_AT: self.now}},
            "spec": {"severity": severity},
            "status": {"state": "Resolved", "resolvedAt": self.now, "resolution": "fixed: Roll back", "conditions": [ended]},
        });
        self.write(&self.issues[0].address(), Verb::Patch(patch));
    }

    /// Returns an incident that was repaired five minutes after noon.
    fn repaired(severity: &str) -> Self {
        let mut store = Self::new();
        store.send(&[firing("First", 0)]);
        store.wait(5);
        store.send(&[resolved("First", 0)]);
        store.repair(severity);
        store.wait(1);
        store
    }
}

#[test]
fn outage_ends_with_its_alerts() {
    let mut store = Store::new();
    store.send(&[firing("Slow", 0)]);
    store.wait(3);
    store.send(&[resolved("Slow", 0)]);
    let minute = |minute| noon() + SignedDuration::from_mins(minute);
    assert_eq!(store.issues[0].annotation(RECOVERED_AT), Some(&*minute(1).to_string()));
    store.wait(3);
    store.send(&[firing("Slow", 5)]);
    assert_eq!(store.issues[0].annotation(RECOVERED_AT), None);
    assert_eq!(
        opsdeck_domain::incidents::record::annotations::served_periods(&store.issues[0]),
        [(minute(1), minute(5))]
    );
}

#[test]
fn late_alert_joins_repaired_incident() {
    for severity in ["critical", "medium"] {
        let mut store = Store::repaired(severity);
        assert_eq!(store.send(&[firing("Late", 4)]), [Joined]);
        assert_eq!(store.send(&[firing("Late", 4)]), [Repeated]);
        assert_eq!(store.states(), ["Resolved"]);
        store.send(&[resolved("Late", 4)]);
        store.wait(60);
        assert_eq!(store.states(), ["Resolved"]);
    }
}

#[test]
fn lasting_late_alert_is_not_lost() {
    for (severity, expected) in [("medium", &["Detected"][..]), ("critical", &["Resolved", "Detected"])] {
        let mut store = Store::repaired(severity);
        store.send(&[firing("Late", 4)]);
        store.wait(8);
        assert_eq!(store.states(), ["Resolved"]);
        store.wait(1);
        store.send(&[firing("Late", 4)]);
        assert_eq!(store.states(), expected);
        assert_eq!(store.issues.last().unwrap().annotation(RECOVERED_AT), None);
    }
}

#[test]
fn new_or_worse_alert_opens_incident() {
    for (severity, start) in [("critical", 6), ("low", 4)] {
        let mut store = Store::repaired(severity);
        assert_eq!(store.send(&[firing("Other", start)]), [Opened]);
        assert_eq!(store.states(), ["Resolved", "Detected"]);
    }
}

#[test]
fn end_of_alert_keeps_incident_contained() {
    let mut store = Store::new();
    store.send(&[firing("Slow", 0)]);
    let address = store.issues[0].address();
    store.write(&address, Verb::Patch(json!({"status": {"state": "Contained"}})));
    store.wait(3);
    store.send(&[resolved("Slow", 0)]);
    store.wait(60);
    assert_eq!(store.states(), ["Contained"]);
    assert_eq!(store.issues[0].annotation(RECOVERED_AT), None);

    let ended = json!({"type": "Contained", "status": "False", "lastTransitionTime": store.now});
    store.write(
        &address,
        Verb::Patch(json!({"status": {"state": "Detected", "conditions": [ended]}})),
    );
    store.wait(0);
    assert_eq!(store.states(), ["Resolved"]);
    assert_eq!(store.issues[0].annotation(RECOVERED_AT), Some("2026-09-23T13:03:00Z"));
}
