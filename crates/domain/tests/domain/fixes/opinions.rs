//! The reasons and objections of models: their place, their readers, and their effect on votes.

use super::{
    approved, fix, record,
    remarks::{of_rules, quotes, remark, requested},
    restraint::with_finding,
    storage::{signed, signer, written},
    stored, with_incident,
};
use opsdeck_api::{
    access::Scope,
    finding::{FindingVerdict, FixStance, ModelFinding, SuggestedFix},
    investigation::RunLimits,
    remark::{
        RemarkKind::{Log, Note},
        Stance::{self, Opposes, Suggests, Supports},
    },
};
use opsdeck_domain::{
    fixes::{
        FixRecord, FixState, Origin, Plan,
        incident::Incident,
        mirror,
        remarks::{Opinion, QuoteRights},
        waiting,
    },
    investigations::{Call, Run, SOURCE_TOOLS},
    notifications::texts::{
        briefing::{Briefing, Readers},
        replies::ShownFix,
    },
};
use opsdeck_remediation::{PreparedFix, Risk};
use opsdeck_resources::ActionType;
use opsdeck_testkit::fixtures::noon;
use serde_json::json;

const PLAN: &str = "checkout-oom-plan-1";
const WORDS: &str = "The ledger is lost";

fn run() -> Run {
    Run::new("checkout-oom", "large", super::mira(), RunLimits::DEFAULT, noon())
}

fn opinion(name: &str, stance: Stance) -> Opinion {
    run().opinion(name, "shop", stance, WORDS)
}

pub(super) fn with_plans<'a>(all_plans: &'a [Plan], incident: &Incident<'a>) -> Incident<'a> {
    Incident {
        all_plans,
        policies: Vec::new(),
        ..incident.clone()
    }
}

/// Returns the record after a round in which a run has the opinion.
fn after(opinion: Opinion, record: &FixRecord, incident: &Incident<'_>) -> FixRecord {
    let (plans, opinions) = (&[stored(record.clone(), 1)], &[(PLAN.to_owned(), opinion)]);
    let incident = Incident {
        opinions,
        ..with_plans(plans, incident)
    };
    if record.is_running() {
        return incident.with_remarks(record.clone());
    }
    waiting::next(&plans[0], &incident)
}

#[test]
fn opinion_follows_notes_beyond_the_limit() {
    let mut record = requested();
    record.remarks.add_opinion(&opinion("one", Opposes));
    record.add_remarks(&[remark(Log, "line"), remark(Note, "note")], "shop", noon());
    assert_eq!(quotes(&record.remarks), ["note", WORDS, "line"]);
    record.add_remarks(&["a", "b", "c", "d", "e"].map(|it| remark(Note, it)), "shop", noon());
    assert_eq!(quotes(&record.remarks), ["a", "b", "c", "d", WORDS, "line"]);
}

#[test]
fn only_first_objection_voids_votes() {
    with_incident(&[], |incident| {
        let given = approved(fix(Risk::Low), &incident).record;
        let mut record = after(opinion("one", Opposes), &given, &incident);
        assert_eq!(record.state(), FixState::WaitingForApproval);
        assert!(record.message.contains("advises against"), "{}", record.message);
        assert_eq!(after(opinion("one", Opposes), &record, &incident), record);

        let (before, approval) = (given.approval.clone().unwrap(), record.approval.as_mut().unwrap());
        assert!(approval.votes.is_empty() && approval.hash != before.hash);
        approval.votes = before.votes;
        assert_eq!(
            after(opinion("two", Opposes), &record, &incident).state(),
            FixState::Applying
        );
    });
}

#[test]
fn objection_keeps_started_fix() {
    with_incident(&[], |incident| {
        let mut started = waiting::next(&approved(fix(Risk::Low), &incident), &incident);
        started.set_sending(true);
        let record = after(opinion("one", Opposes), &started, &incident);
        assert_eq!(quotes(&record.remarks), [WORDS]);
        assert_eq!((record.state(), record.approval), (started.state(), started.approval));
    });
}

#[test]
fn objection_stops_automatic_approval_despite_support() {
    with_finding(
        |_| {},
        &[],
        |incident| {
            let waiting = of_rules(fix(Risk::Low), incident);
            let automatic = after(opinion("one", Supports), &waiting, incident);
            assert_eq!(automatic.state(), FixState::Applying);
            for record in [waiting, automatic] {
                let opposed = after(opinion("two", Opposes), &record, incident);
                assert_eq!(
                    after(opinion("three", Supports), &opposed, incident).state(),
                    FixState::WaitingForApproval
                );
            }
        },
    );
}

#[test]
fn support_approves_and_removes_nothing() {
    with_incident(&[], |incident| {
        let mut before = requested();
        before.add_remarks(&[remark(Log, "line")], "shop", noon());
        let record = after(opinion("one", Supports), &before, &incident);
        assert_eq!(quotes(&record.remarks), [WORDS, "line"]);
        assert_eq!(
            (record.state(), record.approval.unwrap().votes.len()),
            (FixState::WaitingForApproval, 0)
        );
    });
}

#[test]
fn only_same_change_inherits_objection() {
    with_incident(&[], |incident| {
        let mut earlier = after(opinion("one", Opposes), &requested(), &incident);
        waiting::withdraw_outdated(&mut earlier, "Changed.", noon());
        let (plans, mut next) = ([stored(earlier, 1)], record(Origin::Rules));
        let inherited = |next: &FixRecord| {
            let result = Ok(PreparedFix::default());
            quotes(&waiting::prepared(next, result, "b".into(), &with_plans(&plans, &incident)).remarks)
        };
        assert_eq!(inherited(&next), [WORDS]);
        next.proposal.actions[0].action = ActionType::RollbackDeployment;
        assert!(inherited(&next).is_empty());
    });
}

#[test]
fn finding_has_opinions_on_waiting_fix() {
    with_incident(&[], |incident| {
        let plans = [stored(record(Origin::Rules), 1)];
        let (incident, mut run) = (with_plans(&plans, &incident), run());
        run.finding = Some(ModelFinding {
            stance: Some(FixStance {
                fix: PLAN.into(),
                opposes: true,
                reason: WORDS.into(),
            }),
            suggestion: Some(SuggestedFix {
                prepared: Some(incident.choices().remove(0).name),
                reason: WORDS.into(),
                ..SuggestedFix::default()
            }),
            ..ModelFinding::default()
        });
        let expected = [Opposes, Suggests].map(|stance| (PLAN.to_owned(), opinion("one", stance)));
        assert_eq!(run.opinions("one", &incident), expected);
    });
}

#[test]
fn stored_objects_have_stance_without_words() {
    let plan = signed(&json!(requested()));
    let record = with_incident(&[], |incident| after(opinion("one", Opposes), &requested(), &incident));
    let plan = written(&plan, &record);
    assert_eq!(signer().verify(&plan).unwrap().remarks, record.remarks);
    let opened = stored(record, 1);
    let derived = (
        mirror::request(&opened),
        mirror::plan_write(&opened),
        mirror::audit_events(&opened),
    );
    let text = format!("{plan:?} {derived:?}");
    assert_eq!(
        [WORDS, "opposes", "investigations?run=one"].map(|it| text.contains(it)),
        [false, true, true]
    );
}

#[test]
fn channel_gets_words_or_link() {
    const LINK: &str = "https://ops.example/incidents/shop/checkout-oom/investigations?run=one";
    let shop = Scope::Namespaces(vec!["shop".into()]);
    for (scope, get_model_words, tool, has_words) in [
        (&Scope::Cluster, true, "read_logs", true),
        (&Scope::Cluster, false, "read_logs", false),
        (&Scope::Cluster, true, SOURCE_TOOLS[0], false),
        (&shop, true, "read_logs", false),
    ] {
        let (mut record, mut run) = (requested(), run());
        run.add_step(
            String::new(),
            Some(Call {
                tool: tool.into(),
                arguments: json!({}),
            }),
            noon(),
        );
        record.remarks.add_opinion(&run.opinion("one", "shop", Opposes, WORDS));
        let readers = Readers {
            scope,
            get_model_words,
            dashboard_url: Some("https://ops.example"),
        };
        let text = Briefing::of_record(&record, readers).remarks.concat();
        assert_eq!(
            ["advises against", WORDS, LINK].map(|it| text.contains(it)),
            [true, has_words, !has_words]
        );
        if *scope == Scope::Cluster {
            assert_eq!(ShownFix::of(&stored(record, 1), get_model_words).is_ok(), has_words);
        }
    }
}

#[test]
fn remark_follows_the_verdict() {
    with_incident(&[], |incident| {
        for stance in [Opposes, Suggests, Supports] {
            let (mut record, mut run) = (requested(), run());
            for is_wrong in [false, true, false] {
                run.finding.get_or_insert_default().verdict = is_wrong.then(FindingVerdict::default);
                record = after(run.opinion("one", "shop", stance, WORDS), &record, &incident);
                let shown = record.remarks.shown(&Scope::Cluster, &QuoteRights::NONE);
                assert_eq!(shown[0].source.contains("marked as wrong"), is_wrong);
                assert_eq!(quotes(&record.remarks), [WORDS]);
            }
        }
    });
}
