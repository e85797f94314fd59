//! The outages and the channels for which an acknowledgement or a snooze counts.

use super::*;
use EventKind::{Acknowledged, Escalated, MoreSevere, Opened, Resolved};
use opsdeck_domain::{incidents::record::responses::is_acknowledged, storage::stored::keys::IMPACT};
use opsdeck_resources::{
    ChannelType::{Pagerduty, Slack},
    Severity,
};
use serde_json::{Value, json};

fn scope(namespaces: &[&str]) -> Scope {
    Scope::Namespaces(namespaces.iter().map(|name| (*name).to_owned()).collect())
}

fn spread_to_bank(case: &mut Case) {
    let stored = case.issue.metadata.annotations.as_ref().and_then(|all| all.get(IMPACT));
    let mut impact: Value = stored.map_or(json!({}), |text| serde_json::from_str(text).unwrap());
    impact["spread"] = json!({"isOfTenant": true, "namespaces": {"bank": [["Deployment", "web"]]}});
    case.annotate(IMPACT, &impact.to_string());
}

#[test]
fn higher_severity_ends_acknowledgement_and_snooze() {
    for action in [Triage::Acknowledge, Triage::Snooze(SignedDuration::from_hours(1))] {
        let mut case = Case::new(&[Pagerduty]);
        case.issue.spec.severity = Severity::High;
        assert_eq!(case.send(), [Opened]);
        case.decide(&action, &Scope::Cluster).send();
        case.issue.spec.severity = Severity::Critical;
        assert!(!is_acknowledged(&case.issue));
        assert_eq!(case.at(2).send(), [MoreSevere, Resolved]);
    }
}

#[test]
fn spread_beyond_rights_pages_shared_channels() {
    for (rights, is_enough) in [
        (Scope::Cluster, true),
        (scope(&["shop", "ba*"]), true),
        (scope(&["shop"]), false),
    ] {
        let mut case = Case::new(&[Pagerduty, Pagerduty, Slack]);
        (case.routes[1].id, case.routes[1].namespaces) = ("shop".into(), Some(vec!["shop".into()]));
        case.send_all();
        assert_eq!(case.decide(&Triage::Acknowledge, &rights).send(), [Acknowledged; 3]);
        spread_to_bank(case.at(2));
        let expected = if is_enough {
            [vec![], vec![], vec![]]
        } else {
            [vec![Escalated, Resolved], vec![], vec![Escalated]]
        };
        assert_eq!(case.send_all(), expected);
    }
}

#[test]
fn team_cannot_narrow_acknowledgement_of_admin() {
    let mut case = Case::new(&[Pagerduty]);
    spread_to_bank(&mut case);
    case.send();
    assert_eq!(case.decide(&Triage::Acknowledge, &scope(&["shop"])).send(), []);
    assert_eq!(
        case.decide(&Triage::Acknowledge, &Scope::Cluster).send(),
        [Acknowledged]
    );
    assert_eq!(case.at(1).decide(&Triage::Acknowledge, &scope(&["shop"])).send(), []);
}

#[test]
fn kubectl_cannot_prolong_snooze_of_admin() {
    let mut case = Case::new(&[Pagerduty]);
    spread_to_bank(&mut case);
    case.send();
    case.decide(&Triage::Snooze(SignedDuration::from_mins(30)), &Scope::Cluster);
    assert_eq!(case.at(20).send(), []);
    case.annotate(annotation::SNOOZED_UNTIL, &moment::format(minutes(600)));
    assert_eq!(case.send(), [Opened]);
}

#[test]
fn team_cannot_stop_pager_of_nodes() {
    let mut case = Case::new(&[Pagerduty]);
    case.routes[0].rules[0].namespaces = vec!["opsdeck".into()];
    case.issue.metadata.namespace = Some("opsdeck".into());
    case.issue.spec.resource = opsdeck_domain::storage::object::resource("Node", "", "one");
    spread_to_bank(&mut case);
    assert_eq!(case.send(), [Opened]);
    assert_eq!(case.decide(&Triage::Acknowledge, &scope(&["shop"])).send(), []);
    let acknowledged = case.decide(&Triage::Acknowledge, &Scope::Cluster).send();
    assert_eq!(acknowledged, [Acknowledged]);
}
