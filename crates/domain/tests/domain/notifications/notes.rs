//! The notes and corrections of people in the channels of an incident.

use super::{
    Case,
    messages::{last_facts, last_message},
    minutes,
};
use opsdeck_api::{
    access::Scope,
    incident::{Comment, CommentKind},
    notification::EventKind::*,
};
use opsdeck_domain::incidents::{people::triage::Triage, record::annotations};
use opsdeck_domain::{notifications::outbox::can_have_news, storage::stored::keys};
use opsdeck_resources::{
    ChannelType::{Email, Pagerduty, Slack, Webhook},
    IssueState, Severity,
    issue::annotation,
    moment,
};
use serde_json::json;

impl Case {
    fn comment(&mut self, text: &str) -> &mut Self {
        let mut comments = annotations::comments(&self.issue);
        comments.push(Comment {
            by: "mira".into(),
            at: moment::format(self.now),
            text: text.into(),
            ..Comment::default()
        });
        self.annotate(annotation::COMMENTS, &json!(comments).to_string())
    }
}

#[test]
fn note_reaches_told_chats_only() {
    let mut case = Case::new(&[Slack, Pagerduty, Webhook, Email]);
    case.issue.spec.severity = Severity::Critical;
    // This webhook is a pager, and the e-mail does not select the incident.
    case.routes[2].rules[0].severities = vec![Severity::Critical];
    case.routes[3].rules[0].severities = vec![Severity::Low];
    assert_eq!(case.send_all(), [vec![Opened], vec![Opened], vec![Opened], vec![]]);
    let message = last_message(case.at(1).comment("It is password=hunter2"), None);
    assert!(message.title.starts_with("Note on incident: "));
    assert_eq!(message.text, "From mira\nIt is password=***");
    assert_eq!(case.send_all(), [vec![Commented], vec![], vec![], vec![]]);
    assert_eq!(case.at(2).send(), []);
}

#[test]
fn later_messages_carry_the_correction() {
    let mut case = Case::new(&[Slack]);
    case.issue.spec.severity = Severity::Critical;
    case.send();
    case.issue.spec.severity = Severity::High;
    let mut correction = json!({
        "cause": "Licence expired", "severity": "high", "originalSeverity": "critical", "by": "mira", "at": minutes(1),
    });
    case.at(1).annotate(keys::CORRECTION, &correction.to_string());
    let expected = "Licence expired. Severity high instead of critical. Corrected by mira.";
    assert_eq!(last_message(&mut case, None).text, expected);
    assert_eq!(case.send(), [Corrected]);
    assert_eq!(last_facts(case.at(2).acknowledge(), None).correction, expected);
    case.send();
    // Opsdeck removes the severity when the problem spreads, which is no news from a person.
    correction["severity"].take();
    assert_eq!(case.annotate(keys::CORRECTION, &correction.to_string()).send(), []);
}

#[test]
fn note_after_the_end_is_sent() {
    let mut case = Case::new(&[Slack]);
    case.send();
    case.at(1).set_state(IssueState::Resolved).send();
    case.advance();
    assert!(!can_have_news(&case.issue, case.now));
    case.at(90).comment("It was the licence");
    assert!(can_have_news(&case.issue, case.now) && !can_have_news(&case.issue, minutes(151)));
    assert_eq!(case.send(), [Commented]);
}

#[test]
fn commenters_leave_room_for_operators() {
    let mut case = Case::new(&[Slack]);
    case.send();
    let mut sent = 0;
    for number in 0..30 {
        let comment = Triage::Comment(number.to_string(), CommentKind::Commenter);
        sent += case.at(1).decide(&comment, &Scope::Cluster).send().len();
    }
    assert_eq!(sent, 10);
    assert_eq!(case.comment("Do not roll back").send(), [Commented]);
}

#[test]
fn flood_of_notes_holds_nothing_back() {
    let mut case = Case::new(&[Slack]);
    case.routes[0].throttle = serde_json::from_value(json!({"maxPerHour": 2})).unwrap();
    case.send();
    let sent: usize = (0..30)
        .map(|number| case.at(1).comment(&number.to_string()).send().len())
        .sum();
    assert_eq!(sent, 20);
    case.issue.spec.severity = Severity::Critical;
    assert_eq!(case.send(), [MoreSevere]);
    assert_eq!(case.at(62).comment("later").send(), [Commented]);
}
