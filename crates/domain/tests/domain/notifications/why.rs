//! The answers about pages.

use super::Case;
use jiff::SignedDuration;
use opsdeck_api::{
    access::Scope,
    notification::{DeliveryState, PolicyRef},
    why::{Why, WhyAnswer, WhyQuestion::*},
};
use opsdeck_domain::notifications::{silences::Silences, view::why::Setup};
use opsdeck_resources::{
    ChannelType::{Pagerduty, Slack, Webhook},
    IssueState, Severity,
    issue::annotation::SNOOZED_UNTIL,
};
use std::sync::Arc;

fn answers(case: &Case, scope: &Scope) -> Vec<WhyAnswer> {
    let setup = Setup {
        channels: &[],
        routes: &case.routes,
        off: None,
        silences: Silences::NONE,
        scope,
        now: case.now,
    };
    setup.answers(Arc::new(case.issue.clone()))
}

fn team() -> Scope {
    Scope::Namespaces(vec!["shop".into()])
}

#[test]
fn page_is_known_after_the_end() {
    let mut case = Case::new(&[Slack, Pagerduty]);
    case.advance();
    assert_eq!(answers(&case, &Scope::Cluster)[0].question, Paging);
    case.send_all();
    case.issue.status.get_or_insert_default().state = IssueState::Resolved;
    case.advance();
    case.routes.clear();
    let [answer] = answers(&case, &Scope::Cluster).try_into().unwrap();
    assert_eq!((answer.question, answer.subject_list().as_str()), (Paged, "pagerduty"));
}

#[test]
fn missed_pager_names_its_setting() {
    let mut case = Case::new(&[Slack, Pagerduty]);
    case.routes[1].rules[0].severities = vec![Severity::Critical];
    case.routes[1].policy = Some(PolicyRef {
        namespace: "opsdeck".into(),
        name: "all".into(),
    });
    case.send_all();
    case.advance();
    let [chat, pager] = answers(&case, &Scope::Cluster).try_into().unwrap();
    assert_eq!([chat.question, pager.question], [NotPaged; 2]);
    assert!(pager.text.contains("severity low") && pager.setting.contains("rules[].severities"));
    assert_eq!(answers(&case, &team()), [chat]);
}

#[test]
fn snooze_explains_missing_page_after_worsening() {
    let mut case = Case::new(&[Slack, Pagerduty]);
    case.routes[1].rules[0].severities = vec![Severity::Critical];
    case.send_all();
    let until = (case.now + SignedDuration::from_hours(1)).to_string();
    let annotations = case.issue.metadata.annotations.get_or_insert_default();
    annotations.insert(SNOOZED_UNTIL.into(), until);
    case.issue.spec.severity = Severity::Critical;
    case.advance();
    let answers = answers(&case, &Scope::Cluster);
    assert_eq!(answers.last().unwrap().text, "The incident is snoozed.", "{answers:?}");
}

#[test]
fn ended_incident_admits_missing_page() {
    let mut case = Case::new(&[Slack, Pagerduty]);
    case.routes[1].rules[0].severities = vec![Severity::Critical];
    case.send_all();
    case.annotate(SNOOZED_UNTIL, &(case.now + SignedDuration::from_hours(1)).to_string());
    case.issue.spec.severity = Severity::Critical;
    case.advance();
    case.issue.status.get_or_insert_default().state = IssueState::Resolved;
    case.advance();
    let [_, pager] = answers(&case, &Scope::Cluster).try_into().unwrap();
    assert!(pager.text.starts_with("No page is on record.") && pager.setting.contains("snooze"));
}

#[test]
fn trimmed_record_still_names_missed_pager() {
    let mut case = Case::new(&[Slack, Pagerduty]);
    case.routes[1].rules[0].severities = vec![Severity::Critical];
    case.send_all();
    case.issue.status.get_or_insert_default().state = IssueState::Resolved;
    case.advance();
    case.record.deliveries.remove(0);
    case.advance();
    let [record, pager] = answers(&case, &Scope::Cluster).try_into().unwrap();
    assert_eq!([record.question, pager.question], [Paging, NotPaged]);
    assert!(pager.text.contains("severity low"), "{pager:?}");
}

#[test]
fn team_sees_no_foreign_channel() {
    let mut case = Case::new(&[Pagerduty]);
    case.routes[0].id = "bank/vault/pager".into();
    case.advance();
    let delivery = &mut case.record.deliveries[0];
    (delivery.state, delivery.message) = (DeliveryState::Failed, "500 vault".into());
    case.advance();
    assert_eq!(
        answers(&case, &Scope::Cluster)[0].text,
        "The delivery has failed. 500 vault"
    );
    let [answer] = answers(&case, &team()).try_into().unwrap();
    assert!(answer.question == NotPaged && !format!("{answer:?}").contains("vault"));
}

#[test]
fn formerly_grouped_incident_has_not_paged() {
    let mut case = Case::new(&[Pagerduty]);
    case.send_all();
    case.record.deliveries[0].is_grouped = true;
    case.advance();
    let [answer] = answers(&case, &team()).try_into().unwrap();
    assert_eq!(answer.question, NotPaged);
    assert!(answer.text.contains("added to another alert"), "{answer:?}");
}

#[test]
fn later_failure_keeps_page_of_webhook() {
    let mut case = Case::new(&[Webhook]);
    case.issue.spec.severity = Severity::High;
    case.routes[0].rules[0].severities = vec![Severity::High];
    case.send_all();
    let mut later = case.record.deliveries[0].clone();
    (later.id, later.state) = ("later".into(), DeliveryState::Failed);
    case.record.deliveries.push(later);
    case.advance();
    let [answer] = answers(&case, &Scope::Cluster).try_into().unwrap();
    assert_eq!(answer.question, Paged);
}

#[test]
fn each_channel_keeps_its_own_setting() {
    let mut case = Case::new(&[Slack, Pagerduty]);
    for route in &mut case.routes {
        route.rules[0].severities = vec![Severity::Critical];
    }
    case.routes[1].policy = Some(PolicyRef {
        namespace: "opsdeck".into(),
        name: "all".into(),
    });
    case.advance();
    let why: Why = answers(&case, &Scope::Cluster).into_iter().collect();
    let [chat, pager] = why.answers.try_into().unwrap();
    assert!(chat.setting.contains("notifications.slack.channels"));
    assert!(pager.setting.contains("rules[].severities"));
}
