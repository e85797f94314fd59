//! A waiting fix follows its policies, and no deletion of one starts it.

use super::{enabled_policy, fix, mira, record, remarks::of_rules, restraint::with_finding, stored, with_incident};
use opsdeck_api::fix::Freeze;
use opsdeck_domain::{
    access::principal::Principal,
    approvals::{
        approver,
        vote::{NewVote, VoteError},
    },
    fixes::{FixRecord, FixState, FixSubject, Origin, approval, incident::Incident, mirror, waiting},
};
use opsdeck_remediation::Risk;
use opsdeck_resources::{ApprovalMode, ApprovalPolicy, ApprovalState, Severity, vocabulary::VoteChoice};
use opsdeck_testkit::fixtures::{Fixture, noon};

fn under<'a>(policies: &[&'a ApprovalPolicy], incident: &Incident<'a>) -> Incident<'a> {
    Incident {
        policies: policies.to_vec(),
        ..incident.clone()
    }
}

fn proposed(incident: &Incident<'_>) -> FixRecord {
    waiting::prepared(
        &record(Origin::Person(mira())),
        Ok(fix(Risk::Low)),
        "a".into(),
        incident,
    )
}

fn approve(record: &FixRecord, key: &str) -> Result<FixRecord, VoteError> {
    let by = Principal::key(key);
    let vote = NewVote {
        choice: VoteChoice::Approved,
        approver: approver::of_approval(key, &by).unwrap(),
        reason: String::new(),
        plan_hash: None,
    };
    approval::vote(&stored(record.clone(), 1), &vote, &by, noon())
}

fn next(record: &FixRecord, incident: &Incident<'_>) -> FixRecord {
    waiting::next(&stored(record.clone(), 1), incident)
}

/// Returns the state, and the given and the required approvals.
fn progress(record: &FixRecord) -> (FixState, usize, usize) {
    let votes = record.evaluation().unwrap();
    (record.state(), votes.given(), votes.required())
}

fn with_mode(mode: ApprovalMode) -> Fixture<ApprovalPolicy> {
    enabled_policy("changes", 1).with(|policy| {
        let rule = &mut policy.spec.rules[0];
        rule.mode = mode;
        rule.matches.action_types.clear();
    })
}

#[test]
fn deleted_policy_lets_proposer_approve() {
    with_incident(&[&enabled_policy("two", 2)], |incident| {
        let (waiting, free) = (proposed(&incident), under(&[], &incident));
        assert_eq!(approve(&waiting, "mira").unwrap_err(), VoteError::OwnProposal);
        let freed = next(&waiting, &free);
        assert_eq!(progress(&freed), (FixState::WaitingForApproval, 0, 1));
        let request = mirror::request(&stored(freed.clone(), 1)).unwrap();
        assert_eq!((&*request.spec.policy_ref, request.spec.required_approvers), ("", 1));
        assert_eq!(
            next(&approve(&freed, "mira").unwrap(), &free).state(),
            FixState::Applying
        );
    });
}

#[test]
fn deleted_policy_voids_earlier_approvals() {
    with_incident(&[&enabled_policy("two", 2)], |incident| {
        let (half, free) = (approve(&proposed(&incident), "ines").unwrap(), under(&[], &incident));
        let asked = next(&half, &free);
        assert_eq!(progress(&asked), (FixState::WaitingForApproval, 0, 1));
        assert!(asked.message.starts_with("A policy was deleted"), "{}", asked.message);
        assert_eq!(next(&asked, &free), asked);
        assert_eq!(progress(&next(&asked, &incident)), (FixState::WaitingForApproval, 0, 2));
        assert_eq!(
            next(&approve(&asked, "ines").unwrap(), &free).state(),
            FixState::Applying
        );
    });
}

#[test]
fn deleted_lax_policy_keeps_approvals() {
    let (two, one) = (enabled_policy("two", 2), enabled_policy("one", 1));
    with_incident(&[&two, &one], |incident| {
        let half = approve(&proposed(&incident), "ines").unwrap();
        let kept = next(&half, &under(&[&two], &incident));
        assert_eq!(progress(&kept), (FixState::WaitingForApproval, 1, 2));
    });
}

#[test]
fn lowered_quorum_counts_earlier_approvals() {
    let lowered = enabled_policy("changes", 2);
    with_incident(&[&enabled_policy("changes", 3)], |incident| {
        let (one, incident) = (
            approve(&proposed(&incident), "ines").unwrap(),
            under(&[&lowered], &incident),
        );
        let one = next(&one, &incident);
        assert_eq!(progress(&one), (FixState::WaitingForApproval, 1, 2));
        assert_eq!(
            next(&approve(&one, "ana").unwrap(), &incident).state(),
            FixState::Applying
        );
    });
}

#[test]
fn tenant_cannot_ease_the_floor() {
    let floor = enabled_policy("floor", 2).with(|policy| policy.metadata.namespace = Some("opsdeck".into()));
    let (own, auto) = (enabled_policy("changes", 3), with_mode(ApprovalMode::Auto));
    with_incident(&[&floor, &own], |incident| {
        let half = approve(&proposed(&incident), "ines").unwrap();
        for (policies, given) in [(vec![&*floor, &*auto], 1), (vec![&*floor], 0)] {
            let eased = next(&half, &under(&policies, &incident));
            assert_eq!(progress(&eased), (FixState::WaitingForApproval, given, 2));
        }
    });
}

#[test]
fn lowered_severity_eases_nothing() {
    let critical = enabled_policy("two", 2).with(|it| it.spec.rules[0].matches.severities = vec![Severity::Critical]);
    with_incident(&[&critical], |incident| {
        let [before, after] = [Severity::Critical, Severity::Low].map(|severity| {
            let mut issue = incident.issue().unwrap().clone();
            issue.spec.severity = severity;
            issue
        });
        let [before, after] = [&before, &after].map(|issue| Incident {
            subject: Some(FixSubject::Incident(issue)),
            ..incident.clone()
        });
        assert_eq!(progress(&proposed(&after)).2, 1);
        let half = approve(&proposed(&before), "ines").unwrap();
        assert_eq!(progress(&next(&half, &after)), (FixState::WaitingForApproval, 1, 2));
        let unrelated = enabled_policy("other", 1);
        let edited = next(&half, &under(&[&critical, &unrelated], &after));
        assert_eq!(progress(&edited), (FixState::WaitingForApproval, 1, 2));
    });
}

#[test]
fn stricter_policy_reopens_frozen_fix() {
    let two = enabled_policy("two", 2);
    with_incident(&[], |incident| {
        let frozen = Incident {
            freezes: vec![Freeze::default()],
            ..incident.clone()
        };
        let approved = next(&approve(&proposed(&incident), "ines").unwrap(), &frozen);
        assert_eq!(approved.state(), FixState::Approved);
        let strict = under(&[&two], &incident);
        let reopened = next(&approved, &strict);
        assert_eq!(progress(&reopened), (FixState::WaitingForApproval, 1, 2));
        assert_eq!(reopened.approval.as_ref().unwrap().state, ApprovalState::Pending);
        assert_eq!(
            next(&approve(&reopened, "ana").unwrap(), &strict).state(),
            FixState::Applying
        );
    });
}

/// The mode is `auto`, so without a policy a new proposal runs at once.
#[test]
fn auto_rule_approves_but_deletion_never() {
    let (manual, auto) = (with_mode(ApprovalMode::Manual), with_mode(ApprovalMode::Auto));
    with_finding(
        |_| {},
        &[],
        |incident| {
            let waiting = of_rules(fix(Risk::Low), &under(&[&manual], incident));
            assert_eq!(next(&waiting, &under(&[&auto], incident)).state(), FixState::Applying);
            let freed = next(&waiting, incident);
            assert_eq!(next(&freed, incident).state(), FixState::WaitingForApproval);
        },
    );
}

#[test]
fn new_policy_takes_back_automatic_approval() {
    let manual = with_mode(ApprovalMode::Manual);
    with_finding(
        |_| {},
        &[],
        |incident| {
            let mut held = next(&of_rules(fix(Risk::Low), incident), incident);
            held.hold_back("A freeze has begun.".into());
            let reopened = next(&held, &under(&[&manual], incident));
            assert_eq!(progress(&reopened), (FixState::WaitingForApproval, 0, 1));
        },
    );
}

#[test]
fn replaced_policy_voids_earlier_approvals() {
    let other = enabled_policy("other", 1);
    with_incident(&[&enabled_policy("two", 2)], |incident| {
        let half = approve(&proposed(&incident), "ines").unwrap();
        let asked = next(&half, &under(&[&other], &incident));
        assert_eq!(progress(&asked), (FixState::WaitingForApproval, 0, 1));
    });
}

/// A deploy tool deletes two policies, and creates the lax one first.
#[test]
fn change_after_a_deletion_starts_nothing() {
    let manual = with_mode(ApprovalMode::Manual);
    let auto = with_mode(ApprovalMode::Auto).with(|policy| policy.metadata.name = Some("lax".into()));
    let edited = auto.clone().with(|policy| policy.spec.rules[0].timeout_minutes += 1);
    with_finding(
        |_| {},
        &[],
        |incident| {
            let mut record = of_rules(fix(Risk::Low), &under(&[&manual, &auto], incident));
            for policies in [vec![], vec![&*auto], vec![&*edited]] {
                record = next(&record, &under(&policies, incident));
                assert_eq!(record.state(), FixState::WaitingForApproval);
            }
        },
    );
}
