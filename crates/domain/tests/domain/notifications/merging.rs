//! One message for the start with its fix, and one for the end with the success of that fix.

use super::{Case, messages::last_message, minutes};
use jiff::SignedDuration;
use opsdeck_api::notification::EventKind::*;
use opsdeck_domain::{
    notifications::{
        record::RECORD,
        texts::message::{FixStage, IncidentFacts, Subject},
    },
    storage::stored::keys,
};
use opsdeck_resources::{
    AIInsight, ApprovalRequest, ApprovalState,
    ChannelType::{self, Email, Pagerduty, Slack, Webhook},
    Issue, IssueState, PlanState, RemediationPlan,
    issue::{CAUSE_LABEL, annotation},
    moment,
};
use opsdeck_testkit::fixtures::{self, noon, texts};
use serde_json::json;

/// Returns an incident of the diagnosis, for which a proposal can follow.
fn diagnosed(kinds: &[ChannelType]) -> Case {
    let mut case = Case::new(kinds);
    let issue = fixtures::incident().labelled("app.kubernetes.io/managed-by", "opsdeck");
    case.issue = Issue::clone(&issue.labelled(CAUSE_LABEL, "ApplicationCrashes"));
    case
}

fn insight() -> AIInsight {
    let report = json!({
        "checkedAt": noon(), "replicas": {"ready": 0, "desired": 1}, "cause": "No pod is ready.",
        "fix": {"text": "Roll back to revision 1.", "readOnly": false},
        "evidence": [{"source": "status", "text": "exit code 1"}],
        "log": {
            "namespace": "shop", "pod": "web-1", "container": "app", "previous": true, "totalLines": 2,
            "lines": ["starting", "FATAL cannot reach postgres://app:hunter2@db"], "decidingLine": 1,
        },
    });
    AIInsight::clone(&fixtures::insight().annotated(keys::REPORT, &report.to_string()))
}

impl Case {
    fn wait(&mut self, seconds: i64) -> &mut Self {
        self.now += SignedDuration::from_secs(seconds);
        self
    }

    fn set_fix(&mut self, state: PlanState) -> &mut Self {
        self.requests.clear();
        if state == PlanState::WaitingApproval {
            self.requests.push(ApprovalRequest::clone(&fixtures::request()));
        }
        let mut plan = RemediationPlan::clone(&fixtures::plan().state(state));
        plan.spec.strategy = "Roll back".into();
        plan.status.as_mut().unwrap().started_at = self.requests.is_empty().then_some(self.now);
        self.plans = vec![plan];
        self
    }

    fn facts(&mut self) -> IncidentFacts {
        match last_message(self, Some(&insight())).subject {
            Subject::Incident(_, facts) => *facts,
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn only_people_get_merged_messages() {
    let mut case = diagnosed(&[Slack, Webhook, Pagerduty]);
    assert_eq!(case.send_all(), [vec![], vec![Opened], vec![Opened]]);
    assert_eq!(
        case.wait(1).set_fix(PlanState::WaitingApproval).send_all(),
        [vec![Opened], vec![ApprovalWaiting], vec![]]
    );
    assert_eq!(
        case.at(5).set_fix(PlanState::Completed).send_all(),
        [vec![], vec![FixSucceeded], vec![]]
    );
    assert_eq!(case.wait(1).set_state(IssueState::Resolved).send_all(), [[Resolved]; 3]);
    assert_eq!(case.wait(10).send(), []);
}

#[test]
fn late_proposal_gets_its_own_message() {
    let mut case = diagnosed(&[Email]);
    assert_eq!(case.send(), []);
    assert_eq!(case.next_at, Some(noon() + SignedDuration::from_secs(3)));
    assert_eq!(case.wait(3).send(), [Opened]);
    assert_eq!(case.at(2).set_fix(PlanState::WaitingApproval).send(), [ApprovalWaiting]);
    assert_eq!(case.set_fix(PlanState::Failed).send(), [FixFailed]);
}

#[test]
fn start_in_flight_replaces_no_request() {
    let mut case = diagnosed(&[Slack]);
    case.advance();
    case.wait(3).advance();
    assert_eq!(
        case.set_fix(PlanState::WaitingApproval).send(),
        [Opened, ApprovalWaiting]
    );
}

#[test]
fn decided_approval_is_skipped_for_people() {
    let mut case = Case::new(&[Slack, Webhook]);
    case.send();
    case.set_fix(PlanState::WaitingApproval).advance();
    case.requests[0] = ApprovalRequest::clone(&fixtures::request().state(ApprovalState::Approved));
    assert_eq!(case.send_all(), [vec![], vec![ApprovalWaiting]]);
}

#[test]
fn other_event_releases_start_in_order() {
    let mut case = diagnosed(&[Slack]);
    case.advance();
    assert_eq!(case.acknowledge().send(), [Opened, Acknowledged]);
    assert_eq!(diagnosed(&[Slack]).set_fix(PlanState::Executing).send(), [Opened]);
}

#[test]
fn subscriber_of_one_event_gets_it() {
    let mut case = diagnosed(&[Slack, Email]);
    case.routes[0].rules[0].states = vec![IssueState::Remediating];
    case.routes[1].rules[0].states = vec![IssueState::Detected, IssueState::Resolved];
    assert_eq!(case.send_all(), [vec![], vec![Opened]]);
    assert_eq!(case.set_fix(PlanState::WaitingApproval).send(), [ApprovalWaiting]);
    case.set_fix(PlanState::Completed).set_state(IssueState::Resolved);
    assert_eq!(case.send_all(), [[FixSucceeded], [Resolved]]);
}

#[test]
fn event_with_template_keeps_its_message() {
    let mut case = diagnosed(&[Slack]);
    case.routes[0].templates = texts(&[("remediation_started", "Vote"), ("remediation_completed", "Done")]);
    assert_eq!(
        case.set_fix(PlanState::WaitingApproval).send(),
        [Opened, ApprovalWaiting]
    );
    case.set_fix(PlanState::Completed).set_state(IssueState::Resolved);
    assert_eq!(case.send(), [FixSucceeded, Resolved]);
}

#[test]
fn success_is_sent_only_without_end() {
    for (state, expected) in [
        (IssueState::Resolved, vec![]),
        (IssueState::Detected, vec![FixSucceeded]),
    ] {
        let mut case = diagnosed(&[Slack]);
        case.set_fix(PlanState::Verifying).send();
        case.set_state(state).send();
        assert_eq!(case.set_fix(PlanState::Completed).send(), []);
        assert_eq!(case.wait(3).send(), expected);
    }
}

#[test]
fn released_record_repeats_nothing() {
    let mut case = diagnosed(&[Slack]);
    case.routes[0].id = "opsdeck/team/hook".into();
    let released =
        include_str!("../../../src/maintenance/records/released/notifications.json").replace("webhook", "slack");
    case.record = RECORD.decode(&released).unwrap();
    assert_eq!((case.send(), case.wait(5).send()), (vec![], vec![]));
    assert_eq!(case.set_state(IssueState::Resolved).send(), [Resolved]);
}

#[test]
fn start_has_line_fix_and_link() {
    let mut case = diagnosed(&[Slack]);
    let facts = case.set_fix(PlanState::WaitingApproval).facts();
    assert_eq!(case.send(), [Opened]);
    assert!(facts.evidence.starts_with("FATAL cannot reach") && !facts.evidence.contains("hunter2"));
    assert_eq!((&*facts.fix, facts.fix_stage), ("Roll back", FixStage::Proposed));
    let link = facts.approval_link.unwrap();
    assert!(link.ends_with("/approvals/shop/approval-checkout-oom-plan-1"), "{link}");
}

#[test]
fn end_has_outage_and_no_symptoms() {
    let mut case = diagnosed(&[Slack]);
    case.at(3).set_fix(PlanState::Completed);
    case.annotate(annotation::RECOVERED_AT, &moment::format(minutes(4)));
    let facts = case.at(6).set_state(IssueState::Resolved).facts();
    assert_eq!((&*facts.outage, &*facts.impact, &*facts.evidence), ("4m", "", ""));
    assert_eq!(
        (&*facts.fix, facts.fix_stage, facts.is_over),
        ("Roll back", FixStage::Applied, true)
    );

    case.plans.clear();
    assert_eq!(case.facts().fix, "", "the advice of the report is no fix");
}

#[test]
fn reopening_proposes_no_earlier_fix() {
    let mut case = diagnosed(&[Slack]);
    case.at(3)
        .set_fix(PlanState::Completed)
        .set_state(IssueState::Resolved)
        .send();
    let facts = case.at(9).set_state(IssueState::Detected).facts();
    assert_eq!((&*facts.fix, &*facts.impact), ("", ""));
    assert_eq!(case.wait(3).send(), [Reopened]);
}

#[test]
fn message_has_link_of_team_rule() {
    let report = json!({
        "checkedAt": noon(), "cause": "Its log matches the rule licence.", "link": "https://wiki.example.com/licence",
        "fix": {"text": "Renew the licence.", "readOnly": true},
    });
    let insight = AIInsight::clone(&fixtures::insight().annotated(keys::REPORT, &report.to_string()));
    let mut case = diagnosed(&[Webhook]);
    case.send_all();
    let Subject::Incident(_, facts) = last_message(&mut case, Some(&insight)).subject else {
        panic!("the message is about no incident");
    };
    assert_eq!(facts.fix, "Renew the licence.\nhttps://wiki.example.com/licence");
}
