//! Decisions about fixes that need no cluster.

mod alerts;
mod analytics;
mod commits;
mod containment;
mod endings;
mod gate;
mod investigations;
mod limits;
mod matching;
mod merges;
mod opinions;
mod parts;
mod people;
mod policy_changes;
mod protected;
mod released;
pub(crate) mod remarks;
mod restraint;
mod runbooks;
mod storage;
mod suggestions;
mod terms;
mod texts;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::fix::Freeze;
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_domain::access::principal::Principal;
use opsdeck_domain::fixes::{
    AutomaticFixes, FixRecord, FixState, FixSubject, IncidentRef, Mode, Observed, Origin, Plan, Proposed, Settings,
    incident::Incident,
    names::request_name,
    pull_request::{self, PullRequest, Review},
    signature::Signer,
    waiting,
};
use opsdeck_remediation::{
    Caution, DiffLine, LineChange, Manager, ObjectRef, Operation, PreparedFix, Request, Rights, Risk, Tool,
    proof::Verdict,
};
use opsdeck_resources::{
    ActionType, ApprovalMode, ApprovalPolicy, RemediationPlan, Severity, Verb, approval_policy::AutoApproveConditions,
    approval_request::ApprovalDecision,
};
use opsdeck_testkit::fixtures::{self, Fixture, action, noon};
use std::sync::Arc;

fn mira() -> Principal {
    Principal::key("mira")
}

fn record(origin: Origin) -> FixRecord {
    let incident = IncidentRef::of(&fixtures::incident());
    let proposal = Proposed {
        origin,
        target: incident.problem.clone(),
        actions: vec![action(ActionType::RestartDeployment, &[])],
        reason: "It hangs.".into(),
        undoes: None,
        revert: None,
        runbook: None,
        suggested_by: None,
        steps_of: None,
        is_prepared: false,
        seat: None,
        run: None,
        phrases: Default::default(),
    };
    FixRecord::new(incident, proposal, noon())
}

fn fix(risk: Risk) -> PreparedFix {
    PreparedFix {
        target: record(Origin::Rules).proposal.target,
        operations: vec![Operation {
            object: ObjectRef::new("Deployment", "shop", "checkout"),
            ..Operation::default()
        }],
        is_checked_by_server: true,
        risk,
        ..PreparedFix::default()
    }
}

fn settings(rights: Rights, mode: Mode) -> Settings {
    Settings {
        rights,
        mode,
        own_namespace: "opsdeck".into(),
        ..Settings::default()
    }
}

/// Returns the record after the dry run with `first`, and after a later round with `then`.
fn waited(first: &Settings, then: &Settings, later: Timestamp) -> [FixRecord; 2] {
    let issue = fixtures::incident().with(|issue| issue.metadata.uid = Some(String::new()));
    let observed = Observed::new(Cluster::default(), Diagnosis::default(), Vec::new(), noon());
    let incident = |settings, now| Incident {
        namespace: "shop",
        name: "checkout-oom",
        subject: Some(FixSubject::Incident(&issue)),
        all_plans: &[],
        open_issues: &[],
        merged_issues: &[],
        runbooks: &[],
        aiops: None,
        is_silenced: false,
        opinions: &[],
        automatic: AutomaticFixes::NONE,
        policies: Vec::new(),
        observed: Some(&observed),
        freezes: Vec::new(),
        settings,
        now,
    };
    let proposed = record(Origin::Person(mira()));
    let prepared = waiting::prepared(&proposed, Ok(fix(Risk::Low)), "a".into(), &incident(first, noon()));
    let plan = Plan {
        object: Arc::new(RemediationPlan::clone(&fixtures::plan())),
        record: Arc::new(prepared.clone()),
        is_intact: true,
    };
    [prepared, waiting::next(&plan, &incident(then, later))]
}

#[test]
fn missing_rights_only_suggest() {
    let allowed = settings(Rights::Workloads, Mode::Approve);
    for (first, hint) in [
        (settings(Rights::None, Mode::Auto), "permissions.remediation"),
        (settings(Rights::All, Mode::Observe), "remediation.mode"),
    ] {
        let [suggested, upgraded] = waited(&first, &allowed, noon());
        assert_eq!((suggested.state(), &suggested.approval), (FixState::Suggested, &None));
        assert!(suggested.message.contains(hint), "{}", suggested.message);
        assert_eq!((upgraded.state(), upgraded.is_outdated), (FixState::Withdrawn, true));
    }
}

#[test]
fn request_expires_after_one_day() {
    let allowed = settings(Rights::Workloads, Mode::Auto);
    for (hours, state) in [(23, FixState::WaitingForApproval), (24, FixState::Expired)] {
        let [_, later] = waited(&allowed, &allowed, noon() + SignedDuration::from_hours(hours));
        assert_eq!(later.state(), state);
    }
}

#[test]
fn automatic_approval_has_limits() {
    let of_rollout = PreparedFix {
        owner: Some("Argo Rollouts".into()),
        ..fix(Risk::Low)
    };
    let managed = |tool| PreparedFix {
        manager: Some(Manager {
            tool,
            name: "shop".into(),
            warning: String::new(),
            phrases: Default::default(),
        }),
        ..fix(Risk::Low)
    };
    let enabled = |mode| fixtures::policy(mode).with(|policy| policy.spec.enabled = true);
    let auto = || enabled(ApprovalMode::Auto);
    let naming = auto().with(|policy| policy.spec.rules[0].matches.action_types = vec![ActionType::RestartDeployment]);
    let up_to = |max_severity| {
        let conditions = AutoApproveConditions {
            min_confidence: 0.0,
            max_severity,
            historical_success_rate: 0.0,
        };
        auto().with(|policy| policy.spec.rules[0].auto_approve_conditions = Some(conditions))
    };
    let manual = enabled(ApprovalMode::Manual);
    let migrated = PreparedFix {
        caution: Some(Caution::Migration),
        ..fix(Risk::Low)
    };
    let cases = [
        (Mode::Auto, vec![auto()], Origin::Rules, migrated, false),
        (Mode::Approve, vec![], Origin::Rules, fix(Risk::Low), false),
        (Mode::Auto, vec![], Origin::Rules, fix(Risk::Medium), true),
        (Mode::Auto, vec![], Origin::Rules, fix(Risk::High), false),
        (Mode::Auto, vec![], Origin::Rules, managed(Tool::Flux), false),
        (Mode::Auto, vec![], Origin::Rules, managed(Tool::Helm), false),
        (Mode::Auto, vec![], Origin::Rules, of_rollout, false),
        (Mode::Auto, vec![auto()], Origin::Manifest, fix(Risk::Low), false),
        (Mode::Auto, vec![auto(), manual], Origin::Rules, fix(Risk::Low), false),
        (Mode::Approve, vec![auto()], Origin::Rules, fix(Risk::Low), true),
        (Mode::Approve, vec![auto()], Origin::Rules, fix(Risk::High), false),
        (Mode::Approve, vec![naming], Origin::Rules, fix(Risk::High), true),
        (
            Mode::Approve,
            vec![up_to(Severity::High)],
            Origin::Rules,
            fix(Risk::Low),
            true,
        ),
        (
            Mode::Approve,
            vec![up_to(Severity::Low)],
            Origin::Rules,
            fix(Risk::Low),
            false,
        ),
    ];
    for (number, (mode, policies, origin, fix, expected)) in cases.into_iter().enumerate() {
        let policies: Vec<_> = policies.iter().map(|policy| &**policy).collect();
        with_incident(&policies, |incident| {
            let settings = &settings(Rights::All, mode);
            let high = fixtures::incident().with(|issue| issue.spec.severity = Severity::High);
            let terms = Incident {
                settings,
                open_issues: &[&high],
                ..incident
            }
            .terms(&record(origin.clone()), &fix);
            assert_eq!(terms.allows_automatic, expected, "case {number}");
        });
    }
}

#[test]
fn signature_binds_plan_and_generation() {
    let (signer, record) = (Signer::new(b"one"), record(Origin::Rules));
    let mut plan = RemediationPlan::clone(&fixtures::plan());
    (plan.metadata.uid, plan.metadata.generation) = (Some("a".into()), Some(4));
    let Verb::Patch(mut patch) = signer.store(&plan, &record).unwrap().verb else {
        panic!("not a patch");
    };
    plan.metadata.annotations = serde_json::from_value(patch["metadata"]["annotations"].take()).unwrap();
    plan.metadata.generation = Some(5);
    assert_eq!(signer.verify(&plan), Some(record));
    assert_eq!(Signer::new(b"other").verify(&plan), None);
    let changes: [fn(&mut RemediationPlan); 3] = [
        |plan| plan.metadata.generation = Some(6),
        |plan| plan.metadata.uid = Some("b".into()),
        |plan| plan.metadata.namespace = Some("other".into()),
    ];
    for change in changes {
        let mut changed = plan.clone();
        change(&mut changed);
        assert_eq!(signer.verify(&changed), None);
    }
}

#[test]
fn request_names_are_valid_and_distinct() {
    let [one, other] = ['1', '2'].map(|last| request_name(&format!("{}{last}", "a.".repeat(126))));
    assert!(one != other && one.len() <= 253 && !one.contains(".-"), "{one}");
}

fn opened_at_noon() -> PullRequest {
    PullRequest {
        repository: "https://git.test/acme/deploy".into(),
        number: 1,
        url: "https://git.test/acme/deploy/pulls/1".into(),
        opened_at: noon(),
        merged_at: None,
        synced_at: None,
    }
}

#[test]
fn wait_for_merge_always_ends() {
    let allowed = settings(Rights::Workloads, Mode::Approve);
    let [mut opened, _] = waited(&allowed, &allowed, noon());
    opened.add_pull_request(opened_at_noon(), &mira(), noon());
    let issue = fixtures::incident().with(|issue| issue.metadata.uid = Some(String::new()));
    let next = |record: &FixRecord, review, is_synced: bool, is_open: bool, hours| {
        let plan = Plan {
            object: Arc::new(RemediationPlan::clone(&fixtures::plan())),
            record: Arc::new(record.clone()),
            is_intact: true,
        };
        let incident = Incident {
            namespace: "shop",
            name: "checkout-oom",
            subject: is_open.then_some(FixSubject::Incident(&issue)),
            all_plans: &[],
            open_issues: &[],
            merged_issues: &[],
            runbooks: &[],
            aiops: None,
            is_silenced: false,
            opinions: &[],
            automatic: AutomaticFixes::NONE,
            policies: Vec::new(),
            observed: None,
            freezes: Vec::new(),
            settings: &allowed,
            now: noon() + SignedDuration::from_hours(hours),
        };
        pull_request::next(&plan, review, is_synced.then(|| fix(Risk::Low)), &incident)
    };
    let merged = next(&opened, Some(Review::Merged), false, true, 1);
    let synced = next(&merged, Some(Review::Synced { is_direct: true }), false, true, 2);
    let mut revert = opened.clone();
    revert.proposal.revert = Some(Default::default());
    let unknown = || Some(Review::Unknown("The token has expired.".into()));
    for (record, expected) in [
        (
            next(&opened, Some(Review::Open), true, true, 99),
            FixState::WaitingForMerge,
        ),
        (next(&opened, Some(Review::Open), true, false, 1), FixState::Withdrawn),
        (next(&opened, unknown(), false, true, 1), FixState::WaitingForMerge),
        (next(&opened, unknown(), true, true, 1), FixState::Verifying),
        (
            next(&opened, Some(Review::Closed), false, false, 1),
            FixState::Withdrawn,
        ),
        (next(&synced, None, false, true, 2), FixState::WaitingForMerge),
        (next(&synced, None, true, true, 3), FixState::Verifying),
        (next(&synced, None, false, true, 3), FixState::Failed),
        (
            next(&revert, Some(Review::Merged), true, false, 1),
            FixState::WaitingForMerge,
        ),
        (
            next(&revert, Some(Review::Synced { is_direct: false }), false, false, 1),
            FixState::Verifying,
        ),
        (next(&merged, None, true, false, 2), FixState::Verifying),
        (next(&merged, None, false, true, 24), FixState::WaitingForMerge),
        (
            next(&merged, Some(Review::Merged), false, true, 25),
            FixState::Inconclusive,
        ),
    ] {
        assert_eq!(record.state(), expected, "{}", record.message);
    }
}

#[test]
fn direct_repair_keeps_pull_request_open() {
    let allowed = settings(Rights::Workloads, Mode::Approve);
    let [mut direct, _] = waited(&allowed, &allowed, noon());
    let mut opened = direct.clone();
    opened.add_pull_request(opened_at_noon(), &mira(), noon());
    let change = direct.change.as_mut().unwrap();
    change.results.push(None);
    change.fix.manager = Some(Manager {
        tool: Tool::ArgoCd,
        name: "shop".into(),
        warning: String::new(),
        phrases: Default::default(),
    });
    for (state, expected) in [(FixState::Fixed, false), (FixState::Failed, true)] {
        fixtures::force_state(&mut direct, state);
        let plans = [stored(opened.clone(), 1), stored(direct.clone(), 2)];
        with_incident(&[], |open| {
            assert!(!pull_request::is_needless(&plans[0], &open));
            let mut issue = open.issue().unwrap().clone();
            issue.status.get_or_insert_default().state = opsdeck_resources::IssueState::Resolved;
            let resolved = Incident {
                subject: Some(FixSubject::Incident(&issue)),
                all_plans: &plans,
                ..open
            };
            assert_eq!(pull_request::is_needless(&plans[0], &resolved), expected);
        });
    }
}

fn stored(record: FixRecord, number: usize) -> Plan {
    let object = fixtures::plan().named(&format!("checkout-oom-plan-{number}"));
    Plan {
        object: Arc::new(RemediationPlan::clone(&object)),
        record: Arc::new(record),
        is_intact: true,
    }
}

/// Calls `check` with an open incident that has no plans, at noon on a Wednesday.
fn with_incident<T>(policies: &[&ApprovalPolicy], check: impl Fn(Incident<'_>) -> T) -> T {
    let issue = fixtures::incident().with(|issue| issue.metadata.uid = Some(String::new()));
    let observed = Observed::new(Cluster::default(), Diagnosis::default(), Vec::new(), noon());
    check(Incident {
        namespace: "shop",
        name: "checkout-oom",
        subject: Some(FixSubject::Incident(&issue)),
        all_plans: &[],
        open_issues: &[],
        merged_issues: &[],
        runbooks: &[],
        aiops: None,
        is_silenced: false,
        opinions: &[],
        automatic: AutomaticFixes::NONE,
        policies: policies.to_vec(),
        observed: Some(&observed),
        freezes: Vec::new(),
        settings: &settings(Rights::All, Mode::Auto),
        now: noon(),
    })
}

fn approved(fix: PreparedFix, incident: &Incident<'_>) -> Plan {
    let mut record = waiting::prepared(&record(Origin::Person(mira())), Ok(fix), "a".into(), incident);
    record.approval.as_mut().unwrap().votes = ["ines", "tomasz"]
        .map(|name| ApprovalDecision {
            approver: name.into(),
            decision: "approved".into(),
            ..ApprovalDecision::default()
        })
        .into();
    stored(record, 1)
}

/// Returns a fix that was applied, and has ended some minutes before noon.
fn applied(mut record: FixRecord, state: FixState, minutes_ago: i64) -> Plan {
    let at = noon() - SignedDuration::from_mins(minutes_ago);
    record.change = Some(opsdeck_domain::fixes::Execution::new(fix(Risk::Low)));
    fixtures::force_state(&mut record, FixState::Applying);
    record.finish_operation(None, at);
    fixtures::force_state(&mut record, state);
    record.end(state, "", at);
    stored(record, 1)
}

fn enabled_policy(name: &str, required: i32) -> Fixture<ApprovalPolicy> {
    fixtures::policy(ApprovalMode::Quorum).named(name).with(|policy| {
        policy.spec.enabled = true;
        policy.spec.rules[0].required_approvers = required;
        policy.spec.rules[0].timeout_minutes = 30;
        policy.spec.rules[0].matches.action_types = vec![ActionType::RestartDeployment];
    })
}

#[test]
fn every_change_window_holds() {
    let (quorum, day) = (enabled_policy("quorum", 2), enabled_policy("day", 1).window(8, 18));
    let night = enabled_policy("night", 1).window(22, 2);
    for (policies, state) in [
        (vec![&*quorum, &day], FixState::Applying),
        (vec![&*quorum, &night], FixState::Approved),
        (vec![&*day, &night], FixState::Approved),
    ] {
        with_incident(&policies, |mut incident| {
            let plan = approved(fix(Risk::Low), &incident);
            assert_eq!(waiting::next(&plan, &incident).state(), state);
            incident.policies.clear();
            assert_eq!(waiting::next(&plan, &incident).state(), FixState::WaitingForApproval);
        });
    }
}

#[test]
fn undo_needs_quorum_of_its_fix() {
    with_incident(&[&enabled_policy("quorum", 2)], |incident| {
        let all_plans = &[approved(fix(Risk::Low), &incident)];
        let mut undo = record(Origin::Person(mira()));
        (undo.proposal.actions, undo.proposal.undoes) = (Vec::new(), Some("checkout-oom-plan-1".into()));
        let undo = waiting::prepared(
            &undo,
            Ok(fix(Risk::Low)),
            "b".into(),
            &Incident { all_plans, ..incident },
        );
        assert_eq!(undo.approval.unwrap().terms.required, 2);
    });
}

#[test]
fn frozen_namespace_holds_back_drain() {
    with_incident(&[], |mut incident| {
        let mut drain = fix(Risk::High);
        drain.operations[0].object.namespace = "payments".into();
        let plan = approved(drain, &incident);
        incident.freezes.push(Freeze {
            namespace: Some("payments".into()),
            ..Freeze::default()
        });
        assert_eq!(waiting::next(&plan, &incident).state(), FixState::Approved);
    });
}

#[test]
fn diagnostic_command_replaces_no_proposal() {
    with_incident(&[], |incident| {
        let mut command = fix(Risk::Low);
        command.operations[0].request = Request::Exec {
            container: "app".into(),
            command: vec!["df".into()],
        };
        for (later, state) in [(command, FixState::Applying), (fix(Risk::Low), FixState::Withdrawn)] {
            let mut later = FixRecord::clone(&approved(later, &incident).record);
            later.proposed_at += SignedDuration::from_secs(1);
            let all_plans = &[approved(fix(Risk::Low), &incident), stored(later, 2)];
            let incident = Incident {
                all_plans,
                policies: Vec::new(),
                ..incident.clone()
            };
            assert_eq!(waiting::next(&all_plans[0], &incident).state(), state);
        }
    });
}

#[test]
fn suggestion_replaces_only_suggestion() {
    with_incident(&[], |incident| {
        let unchecked = PreparedFix {
            is_checked_by_server: false,
            ..fix(Risk::Low)
        };
        let proposed = |fix| waiting::prepared(&record(Origin::Manifest), Ok(fix), "a".into(), &incident);
        let mut suggestion = proposed(unchecked.clone());
        suggestion.proposed_at += SignedDuration::from_secs(1);
        for (first, state) in [
            (fix(Risk::Low), FixState::WaitingForApproval),
            (unchecked, FixState::Withdrawn),
        ] {
            let all_plans = &[stored(proposed(first), 1), stored(suggestion.clone(), 2)];
            let incident = Incident {
                all_plans,
                policies: Vec::new(),
                ..incident.clone()
            };
            assert_eq!(waiting::next(&all_plans[0], &incident).state(), state);
        }
    });
}

#[test]
fn missing_plan_prevents_automatic_approval() {
    with_incident(&[], |incident| {
        let record = waiting::prepared(&record(Origin::Rules), Ok(fix(Risk::Low)), "a".into(), &incident);
        let message = |number| waiting::next(&stored(record.clone(), number), &incident).message;
        assert!(message(2).starts_with("An earlier plan"), "{}", message(2));
        assert!(!message(1).starts_with("An earlier plan"));
    });
}

#[test]
fn hand_made_plan_reveals_no_variables() {
    with_incident(&[], |incident| {
        let mut rollback = fix(Risk::Low);
        let line = |text: &str| DiffLine {
            change: LineChange::Added,
            text: text.into(),
        };
        rollback.operations[0].diff = vec![line("  env:"), line("    DSN: hunter2")];
        let refused = waiting::prepared(&record(Origin::Manifest), Ok(rollback), "a".into(), &incident);
        assert_eq!((refused.state(), refused.change), (FixState::Refused, None));
    });
}

#[test]
fn undiagnosed_problem_is_never_fixed() {
    for (cause, state) in [(Some("OutOfMemory"), FixState::Fixed), (None, FixState::Inconclusive)] {
        let mut record = record(Origin::Manifest);
        record.incident.cause = cause.map(str::to_owned);
        fixtures::force_state(&mut record, FixState::Verifying);
        record.set_verdict(Verdict::Fixed("Gone.".into()), noon());
        assert_eq!(record.state(), state);
    }
}
