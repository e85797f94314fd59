//! Votes of signed-in people and of API keys on a fix.

use super::{enabled_policy, fix, mira, record, stored, with_incident};
use opsdeck_api::{access::Person, fix::Suggester, policy::REQUIRE_SIGN_IN};
use opsdeck_domain::{
    access::{
        audit::person_of,
        principal::{Creator, Principal, person_id},
    },
    approvals::{
        approver,
        vote::{NewVote, VoteError},
    },
    fixes::{
        FixRecord, FixState, Origin, Plan, Proposed, approval, incident::Incident, mirror, proposal, signature::Signer,
        view, waiting,
    },
    notifications::texts::replies::progress,
    storage::stored::keys::FIX,
};
use opsdeck_remediation::Risk;
use opsdeck_resources::{ApprovalMode, AuditEvent, Verb, vocabulary::VoteChoice};
use opsdeck_testkit::fixtures::{self, noon};

fn person(name: &str, subject: &str) -> Principal {
    let (issuer, subject) = ("https://id.example".into(), subject.into());
    Principal::person(name, Person { issuer, subject })
}

fn proposed(by: Principal, incident: &Incident<'_>) -> Plan {
    let mut record = record(Origin::Rules);
    let Proposed {
        target,
        actions,
        reason,
        ..
    } = record.proposal;
    record.proposal = Proposed::new(Origin::Person(by), target, actions, reason);
    stored(waiting::prepared(&record, Ok(fix(Risk::Low)), "a".into(), incident), 1)
}

fn vote(plan: &Plan, by: &Principal, choice: VoteChoice) -> Result<Plan, VoteError> {
    let vote = NewVote {
        choice,
        approver: approver::of_approval("Somebody", by).unwrap(),
        reason: String::new(),
        plan_hash: None,
    };
    approval::vote(plan, &vote, by, noon()).map(|record| stored(record, 1))
}

fn approve(plan: &Plan, by: &Principal) -> Result<Plan, VoteError> {
    vote(plan, by, VoteChoice::Approved)
}

#[test]
fn two_people_complete_quorum() {
    with_incident(&[&enabled_policy("two", 2)], |incident| {
        let (first, renamed, namesake) = (person("Ana", "1"), person("Ana Lima", "1"), person("Ana", "2"));
        let plan = approve(&proposed(mira(), &incident), &first).unwrap();
        assert!(matches!(approve(&plan, &renamed), Err(VoteError::AlreadyVoted { .. })));
        let with_key = approve(&plan, &Principal::key("ana"));
        assert!(matches!(with_key, Err(VoteError::NamesakeVoted { .. })));
        let is_refused = |caller| view::fix(&plan, caller).approval.unwrap().vote_refusal.is_some();
        assert_eq!([&renamed, &namesake].map(is_refused), [true, false]);
        assert_eq!(waiting::next(&plan, &incident).state(), FixState::WaitingForApproval);

        let plan = approve(&plan, &namesake).unwrap();
        assert_eq!(waiting::next(&plan, &incident).state(), FixState::Applying);
        let json = serde_json::to_string(&*plan.record).unwrap();
        assert_eq!(serde_json::from_str::<FixRecord>(&json).unwrap(), *plan.record);
        let people = mirror::audit_events(&plan).into_iter().map(|change| match change.verb {
            Verb::Create(event) => person_of(&serde_json::from_value::<AuditEvent>(event).unwrap()),
            _ => panic!("not a create"),
        });
        assert_eq!(people.collect::<Vec<_>>(), [None, None, first.person, namesake.person]);
    });
}

#[test]
fn slack_user_shares_seat_without_sign_in() {
    let ana = person("ana@example.com", "1");
    let in_slack = |name| Principal {
        linked_id: ana.person.as_ref().map(person_id),
        ..Principal::key(name)
    };
    let (click, other_account) = (in_slack("ana"), in_slack("lima"));
    with_incident(&[&enabled_policy("two", 2)], |incident| {
        for (first, second) in [(&ana, &click), (&click, &ana), (&click, &other_account)] {
            let plan = approve(&proposed(mira(), &incident), first).unwrap();
            assert!(matches!(approve(&plan, second), Err(VoteError::AlreadyVoted { .. })));
            let plan = approve(&plan, &person("Bo", "2")).unwrap();
            assert_eq!(waiting::next(&plan, &incident).state(), FixState::Applying);
        }
        for proposer in [ana.clone(), Principal::key("ana")] {
            assert_eq!(
                approve(&proposed(proposer, &incident), &click).unwrap_err(),
                VoteError::OwnProposal
            );
        }
    });
    let strict = enabled_policy("strict", 1).annotated(REQUIRE_SIGN_IN, "true");
    with_incident(&[&strict], |incident| {
        assert_eq!(
            approve(&proposed(mira(), &incident), &click).unwrap_err(),
            VoteError::SignInRequired
        );
    });
}

#[test]
fn progress_names_closed_window() {
    with_incident(&[&enabled_policy("night", 1).window(22, 23)], |incident| {
        let plan = approve(&proposed(mira(), &incident), &person("Ana", "1")).unwrap();
        let text = progress(&plan.record.evaluation().unwrap(), false, noon());
        assert_eq!(text, "Approvals: 1 of 1. The fix waits for its change window.");
    });
}

#[test]
fn own_proposal_goes_by_principal() {
    with_incident(&[&enabled_policy("one", 1)], |incident| {
        let plan = proposed(person("Ana", "1"), &incident);
        for proposer in [person("Ana Lima", "1"), Principal::key("ana")] {
            assert_eq!(approve(&plan, &proposer).unwrap_err(), VoteError::OwnProposal);
        }
        approve(&plan, &person("Ana", "2")).unwrap();
    });
}

#[test]
fn agent_replaces_only_undecided_proposals() {
    with_incident(&[&enabled_policy("two", 2)], |incident| {
        let waiting = |record| stored(waiting::prepared(&record, Ok(fix(Risk::Low)), "a".into(), &incident), 1);
        let mut by_agent = record(Origin::Person(Principal::key("assistant")));
        by_agent.proposal.suggested_by = Some(Suggester::Agent);
        let (by_agent, by_rules) = (waiting(by_agent), waiting(record(Origin::Rules)));
        let by_person = proposed(mira(), &incident);
        let mut ended = FixRecord::clone(&by_person.record);
        fixtures::force_state(&mut ended, FixState::Expired);
        ended.end(FixState::Expired, "", noon());
        for (plans, is_refused) in [
            (vec![by_rules.clone(), stored(ended, 2)], false),
            (vec![approve(&by_rules, &mira()).unwrap()], true),
            (vec![by_person], true),
            (vec![by_agent.clone(); 19], false),
            (vec![by_agent; 20], true),
        ] {
            let incident = Incident {
                all_plans: &plans,
                policies: Vec::new(),
                ..incident.clone()
            };
            assert_eq!(proposal::refusal(&incident, true).is_some(), is_refused);
        }
    });
}

#[test]
fn key_of_agent_cannot_approve() {
    with_incident(&[], |incident| {
        let (key, ana) = (Principal::key("assistant"), person("Ana", "1"));
        let by_agent = |by: &Principal| {
            let mut record = record(Origin::Person(by.clone()));
            record.proposal.suggested_by = Some(Suggester::Agent);
            stored(waiting::prepared(&record, Ok(fix(Risk::Low)), "a".into(), &incident), 1)
        };
        let plan = by_agent(&key);
        assert_eq!(approve(&plan, &key).unwrap_err(), VoteError::AgentCredentials);
        assert!(view::fix(&plan, &key).approval.unwrap().vote_refusal.is_some());
        let Verb::Create(event) = mirror::audit_events(&plan).remove(0).verb else {
            panic!("not a create");
        };
        assert_eq!(event["spec"]["details"]["suggestedBy"], "agent");
        vote(&plan, &key, VoteChoice::Rejected).unwrap();
        approve(&plan, &mira()).unwrap();
        approve(&by_agent(&ana), &ana).unwrap();
        // Without an agent, only a policy asks for a second person.
        approve(&proposed(key.clone(), &incident), &key).unwrap();
    });
}

#[test]
fn later_sign_in_rule_discards_keys() {
    let strict = enabled_policy("strict", 1).annotated(REQUIRE_SIGN_IN, "true");
    with_incident(&[&strict], |incident| {
        let lax = Incident {
            policies: Vec::new(),
            ..incident.clone()
        };
        let before = approve(&proposed(mira(), &lax), &Principal::key("ana")).unwrap();
        let plan = stored(waiting::next(&before, &incident), 1);
        let shown = view::fix(&plan, &mira()).approval.unwrap();
        assert_eq!((shown.requires_sign_in, shown.approved_by), (true, Vec::new()));
        // Deleting the policy does not revive the vote of the key.
        assert_eq!(waiting::next(&plan, &lax).state(), FixState::WaitingForApproval);

        let key = Principal::key("ci");
        assert_eq!(approve(&plan, &key).unwrap_err(), VoteError::SignInRequired);
        let rejected = vote(&plan, &key, VoteChoice::Rejected).unwrap();
        assert_eq!(waiting::next(&rejected, &incident).state(), FixState::Rejected);
        let approved = approve(&plan, &person("Ana", "1")).unwrap();
        assert_eq!(waiting::next(&approved, &incident).state(), FixState::Applying);
    });
}

#[test]
fn request_mirrors_sign_in_rule() {
    let strict = enabled_policy("strict", 1).annotated(REQUIRE_SIGN_IN, "true");
    with_incident(&[&strict], |incident| {
        let plan = proposed(mira(), &incident);
        let wanted = mirror::request(&plan).unwrap();
        assert!(mirror::request_write(&plan, &wanted, Some(&wanted)).is_none());
        let mut changed = wanted.clone();
        changed.metadata.annotations = None;
        for stored in [None, Some(&changed)] {
            let write = mirror::request_write(&plan, &wanted, stored).unwrap();
            let (Verb::Create(manifest) | Verb::Patch(manifest)) = write.verb else {
                panic!("the metadata is not written");
            };
            assert_eq!(manifest["metadata"]["annotations"][REQUIRE_SIGN_IN], "true");
        }
    });
}

#[test]
fn sign_in_rule_prevents_automatic_approval() {
    let (record, fix) = (record(Origin::Rules), fix(Risk::Low));
    for (value, is_automatic) in [("false", true), ("true", false), ("no", false), ("", false)] {
        let policy = fixtures::policy(ApprovalMode::Auto).with(|policy| policy.spec.enabled = true);
        with_incident(&[&policy.annotated(REQUIRE_SIGN_IN, value)], |incident| {
            assert_eq!(incident.terms(&record, &fix).allows_automatic, is_automatic, "{value}");
        });
    }
}

/// The record has the format of the release before single sign-on.
#[test]
fn released_record_verifies_and_counts() {
    const SIGNATURE: &str = "3c64f597cc7cf35e23e14735ab0f79686e7107cd624e08cf47ea68cb85ebeba8";
    let object = fixtures::plan()
        .annotated(FIX, include_str!("released_record.json"))
        .annotated("opsdeck.io/fix-signature", SIGNATURE)
        .with(|plan| (plan.metadata.uid, plan.metadata.generation) = (Some("a".into()), Some(4)));
    let plan = stored(Signer::new(b"one").verify(&object).unwrap(), 1);
    assert_eq!(approve(&plan, &mira()).unwrap_err(), VoteError::OwnProposal);
    let again = approve(&plan, &Principal::key("pay-ines"));
    assert!(matches!(again, Err(VoteError::AlreadyVoted { .. })));
    // A replica of that release must still read the records of API keys.
    assert_eq!(serde_json::json!(*plan.record)["steps"][2]["by"], "pay-ines");
    let plan = approve(&plan, &person("Ana", "1")).unwrap();
    with_incident(&[], |incident| {
        assert_eq!(waiting::next(&plan, &incident).state(), FixState::Applying)
    });
}

fn created_key(name: &str, creator: &Principal) -> Principal {
    Principal {
        fingerprint: Some(format!("{name}:7f3a")),
        creator: Some(Creator {
            name: creator.name.clone(),
            id: creator.person.as_ref().map(person_id),
        }),
        ..Principal::key(name)
    }
}

#[test]
fn proposal_of_key_counts_as_creators() {
    for (admin, later) in [
        (Principal::key("ana"), Principal::key("ana")),
        (person("Ana", "1"), person("Lima", "1")),
    ] {
        with_incident(&[&enabled_policy("one", 1)], |incident| {
            let plan = proposed(created_key("helper", &admin), &incident);
            let json = serde_json::to_string(&*plan.record).unwrap();
            let plan = stored(serde_json::from_str(&json).unwrap(), 1);
            for voter in [&admin, &later, &created_key("second", &later)] {
                let refusal = approve(&plan, voter).unwrap_err();
                assert_eq!(refusal, VoteError::SharedProposal("helper".into()));
                assert!(view::fix(&plan, voter).approval.unwrap().vote_refusal.is_some());
            }
            for colleague in [person("Bo", "2"), created_key("ci", &person("Bo", "2"))] {
                assert_eq!(
                    waiting::next(&approve(&plan, &colleague).unwrap(), &incident).state(),
                    FixState::Applying
                );
            }
        });
        with_incident(&[], |incident| {
            approve(&proposed(created_key("helper", &admin), &incident), &admin).unwrap();
        });
    }
}

#[test]
fn key_cannot_pass_for_person() {
    with_incident(&[&enabled_policy("two", 2)], |incident| {
        let approvers = |plan: &Plan| view::fix(plan, &mira()).approval.unwrap().approved_by;
        let plan = approve(&proposed(mira(), &incident), &created_key("Bo", &person("Ana", "1"))).unwrap();
        let creators = |plan: &Plan| view::fix(plan, &mira()).approval.unwrap().key_creators;
        assert_eq!(approvers(&plan), ["Bo"]);
        assert_eq!(creators(&plan)["Bo"], "Ana");
        assert!(creators(&approve(&plan, &person("Bo", "2")).unwrap()).is_empty());
        vote(&plan, &person("Bo", "2"), VoteChoice::Rejected).unwrap();
        // Bo may be the holder of the key, so the two votes fill one seat.
        assert_eq!(approvers(&approve(&plan, &person("Bo", "2")).unwrap()), ["Bo"]);
    });
}

#[test]
fn approval_ends_with_its_key() {
    with_incident(&[&enabled_policy("two", 2)], |incident| {
        let revoke = |record: &FixRecord, key| approval::without_revoked_keys(record, |it| it == key, noon());
        let plan = approve(&proposed(mira(), &incident), &created_key("ci", &person("Ana", "1"))).unwrap();
        let plan = approve(&plan, &person("Bo", "2")).unwrap();
        assert_eq!(revoke(&plan.record, "other:7f3a"), None);
        let next = waiting::next(&plan, &incident);
        assert_eq!(approval::held_for_missing_key(&plan.record, &next, |_| false), None);
        let kept = approval::held_for_missing_key(&plan.record, &next, |_| true).unwrap();
        assert_eq!(kept.state(), FixState::WaitingForApproval);
        assert_eq!(waiting::next(&stored(kept, 1), &incident).state(), FixState::Applying);
        let revoked = stored(revoke(&plan.record, "ci:7f3a").unwrap(), 1);
        assert_eq!(revoked.record.approved_by(), "Bo");
        assert_eq!(waiting::next(&revoked, &incident).state(), FixState::WaitingForApproval);

        let unseen = Incident {
            observed: None,
            ..incident
        };
        let held = waiting::next(&plan, &unseen);
        assert_eq!(held.state(), FixState::Approved);
        assert_eq!(revoke(&held, "ci:7f3a").unwrap().state(), FixState::Withdrawn);
    });
}
