//! Compares a fault alone with the same one after a good deploy, or after a repair.

use std::sync::Arc;

use opsdeck_api::verdict::VerdictState;
use opsdeck_diagnosis::{Change, Past, Remedy, manifest_changes};

use super::*;

const ERROR: &str = "ERROR the ledger is closed";
const LONG_LOG: i64 = 900;
/// Such a log has too few successes to clear a change.
const SHORT_LOG: i64 = 150;

/// The cause, the severity, the proposal and the suspects.
#[derive(Debug, PartialEq)]
struct Answer(Cause, Severity, Vec<Remedy>, String, Vec<Change>);

#[track_caller]
fn answer(shop: &Shop) -> Answer {
    let mut finding = shop.only("orders", Cause::RequestsFail);
    finding.changes.retain(|change| change.blame.is_some());
    let advice = finding.fix.unwrap().text.into();
    Answer(
        finding.cause,
        finding.severity,
        finding.remedies,
        advice,
        finding.changes,
    )
}

impl Shop {
    /// Lets `orders` fail at the end of a log of some seconds.
    fn with_fault(self, seconds: i64) -> Self {
        self.log("orders", seconds, |second| {
            if second > FAULT {
                OK.into()
            } else {
                format!("{ERROR}\n{FAILED}")
            }
        })
    }

    /// Adds an edit of the ConfigMap of `orders` to the journal and to its metadata.
    fn with_edit(mut self, manager: &str, seconds: i64, verdict: Option<VerdictState>) -> Self {
        let metadata = json!({"namespace": "shop", "name": "orders", "creationTimestamp": ago(DAY * 3),
            "managedFields": [{"manager": manager, "time": ago(seconds), "fieldsV1": {"f:data": {}}}]});
        let version = |value: i64| json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"banner": format!("v{value}")}});
        let mut change = manifest_changes(&version(0), Some(&version(seconds))).remove(0);
        (change.time, change.manager, change.verdict) = (Some(ago(seconds)), Some(manager.into()), verdict);
        self.0.observed_changes.push(change);
        self.0.config_maps.retain(|it| it.name.as_deref() != Some("orders"));
        self.0
            .config_maps
            .extend([Arc::new(serde_json::from_value(metadata).unwrap())]);
        self
    }
}

fn deployed(rollouts: &[(&str, i64)]) -> Shop {
    Shop::new(|app| {
        app.rollout = rollouts
            .iter()
            .find(|it| it.0 == app.name)
            .map_or(app.rollout, |it| it.1)
    })
}

#[test]
fn unrelated_good_deploy_changes_nothing() {
    for own in [DAY, FAULT + 5] {
        let with =
            |others: &[(&str, i64)]| answer(&deployed(&[&[("orders", own)], others].concat()).with_fault(LONG_LOG));
        let alone = with(&[]);
        for other in [("mail", FAULT + 5), ("mail", 600), ("web", 600), ("store", 600)] {
            assert_eq!(with(&[other]), alone, "{other:?}");
        }
    }
}

#[test]
fn own_deploy_that_served_changes_nothing() {
    let alone = answer(&Shop::unchanged().with_fault(LONG_LOG));
    assert_eq!(answer(&deployed(&[("orders", 600)]).with_fault(LONG_LOG)), alone);
}

#[test]
fn earlier_fix_changes_nothing() {
    for seconds in [LONG_LOG, SHORT_LOG] {
        let fault = |shop: Shop| shop.with_fault(seconds);
        let alone = answer(&fault(Shop::unchanged()));
        assert_eq!(answer(&fault(Shop::unchanged().with_edit("opsdeck", 840, None))), alone);
    }
}

#[test]
fn healthy_verdict_clears_an_edit() {
    let with = |verdict| {
        answer(
            &Shop::unchanged()
                .with_edit("kubectl", 600, verdict)
                .with_fault(SHORT_LOG),
        )
    };
    assert_eq!(
        with(Some(VerdictState::Healthy)),
        answer(&Shop::unchanged().with_fault(SHORT_LOG))
    );
    assert_eq!(with(None).4.len(), 1);
}

#[test]
fn repair_by_a_person_changes_nothing() {
    // The outage lasts from the seconds 500 to 300, and the edit comes shortly before its end.
    let mut past = Past::default();
    for second in [400, 300, 200] {
        let mut shop = Shop::unchanged();
        let line = |at| format!("{} {}\n", ago(at), if at > 500 || second == 200 { OK } else { FAILED });
        let log: String = (second + 1..800).rev().map(line).collect();
        read(&mut shop.0.log_counts, "orders", ago(800)..ago(second), &log);
        shop.0.past = past.into();
        past = Past::after(&shop.0, &diagnose(&shop.0, ago(second)), ago(second));
    }
    let mut shop = Shop::unchanged().with_edit("kubectl", 320, None).with_fault(SHORT_LOG);
    assert_eq!(answer(&shop).4.len(), 1);
    shop.0.past = past.into();
    assert_eq!(answer(&shop), answer(&Shop::unchanged().with_fault(SHORT_LOG)));
}
