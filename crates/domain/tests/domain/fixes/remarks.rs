//! The remarks on a fix: their order, their readers, and their effect on votes.

use super::{
    approved, fix, record,
    restraint::with_finding,
    storage::{signed, signer, written},
    stored, with_incident,
};
use jiff::SignedDuration;
use opsdeck_api::{
    access::Scope,
    remark::{
        EffectKind, FixEffect,
        RemarkKind::{self, Event, InitContainer, Job, Log, Note},
    },
};
use opsdeck_diagnosis::{Remark, ResourceRef};
use opsdeck_domain::{
    fixes::{
        FixRecord, FixState, FixSubject, Origin,
        incident::Incident,
        mirror,
        remarks::{QuoteRights, Remarks},
        view, waiting,
    },
    notifications::texts::{
        briefing::{Briefing, Readers},
        replies::{NoVote, ShownFix},
    },
    storage::stored::keys,
};
use opsdeck_remediation::{PreparedFix, Risk};
use opsdeck_resources::{Issue, issue::annotation};
use opsdeck_testkit::fixtures::noon;
use serde_json::json;

pub(crate) fn remark(kind: RemarkKind, text: &str) -> Remark {
    Remark {
        quote: text.into(),
        time: Some(noon()),
        ..Remark::new(
            text.into(),
            kind,
            ResourceRef::new("Deployment", "shop", "checkout"),
            "Source".into(),
        )
    }
}

pub(crate) fn requested() -> FixRecord {
    with_incident(&[], |it| {
        waiting::prepared(&record(Origin::Manifest), Ok(fix(Risk::Low)), "a".into(), &it)
    })
}

fn foreign(kind: RemarkKind) -> Remark {
    Remark {
        object: ResourceRef::new("Job", "bank", "ledger"),
        ..remark(kind, "ledger")
    }
}

pub(super) fn quotes(remarks: &Remarks) -> Vec<String> {
    let shown = remarks.shown(&Scope::Cluster, &QuoteRights::ALL);
    shown.into_iter().map(|it| it.quote).collect()
}

fn next(record: &FixRecord, incident: &Incident<'_>) -> FixRecord {
    waiting::next(&stored(record.clone(), 1), incident)
}

pub(super) fn of_rules(fix: PreparedFix, incident: &Incident<'_>) -> FixRecord {
    let mut record = record(Origin::Rules);
    record.proposal = incident.next_proposals().unwrap().remove(0);
    waiting::prepared(&record, Ok(fix), "a".into(), incident)
}

#[test]
fn new_note_precedes_five_old_ones() {
    let (mut remarks, old) = (Remarks::default(), ["a", "b", "c", "d", "e"].map(|it| remark(Note, it)));
    remarks.add(&old, "shop", noon());
    remarks.add(&[remark(Log, "line"), remark(Note, "new")], "shop", noon());
    assert!(remarks.add(&old, "shop", noon()).is_empty());
    assert_eq!(quotes(&remarks), ["new", "a", "b", "c", "line"]);

    remarks.add(
        &[Remark {
            id: "e".into(),
            ..remark(Note, "edited")
        }],
        "shop",
        noon(),
    );
    assert_eq!((&*quotes(&remarks)[0], remarks.more()), ("edited", 2));
}

#[test]
fn counting_line_is_updated_each_minute() {
    let line = |text| {
        [Remark {
            id: "line".into(),
            ..remark(Log, text)
        }]
    };
    let mut remarks = Remarks::default();
    remarks.add(&line("batch 1"), "shop", noon());
    let before = remarks.clone();
    remarks.add(&line("batch 2"), "shop", noon() + SignedDuration::from_secs(59));
    assert_eq!(remarks, before);
    assert!(
        remarks
            .add(&line("batch 3"), "shop", noon() + SignedDuration::from_secs(60))
            .is_empty()
    );
    assert_eq!(quotes(&remarks), ["batch 3"]);
}

#[test]
fn many_long_remarks_stay_small() {
    let mut remarks = Remarks::default();
    for number in 0..300 {
        remarks.add(
            &[remark(Note, &format!("{number}\n\u{202e}{}", "語".repeat(400)))],
            "shop",
            noon(),
        );
        assert!(json!(remarks).to_string().len() < 32 * 1024);
    }
    assert!(quotes(&remarks)[0].starts_with("299 語"));
    assert_eq!(remarks.more(), 295);
}

#[test]
fn comments_leave_room_for_other_remarks() {
    with_incident(&[], |incident| {
        let comments = ["a", "b", "c", "d", "e"].map(|text| json!({"by": "ana", "at": noon(), "text": text}));
        let (mut issue, mut record) = (incident.issue().unwrap().clone(), requested());
        issue.metadata.annotations = Some([(annotation::COMMENTS.into(), json!(comments).to_string())].into());
        record.add_remarks(&[remark(Job, "job"), remark(Note, "helm")], "shop", noon());
        let record = next(
            &record,
            &Incident {
                subject: Some(FixSubject::Incident(&issue)),
                ..incident
            },
        );
        assert_eq!(quotes(&record.remarks), ["e", "d", "c", "helm", "job"]);
    });
}

#[test]
fn status_notes_and_commenters_keep_votes() {
    let comment = |kind| json!({"by": "ana", "at": noon(), "text": "do not roll back", "kind": kind});
    for (kind, is_remark) in [("status", false), ("commenter", false), ("note", true)] {
        with_incident(&[], |incident| {
            let mut record = waiting::next(&approved(fix(Risk::Low), &incident), &incident);
            record.hold_back("Frozen.".into());
            // Later comments must not hide the first.
            let comments = [vec![comment(kind)], vec![comment("commenter"); 30]].concat();
            let mut issue = incident.issue().unwrap().clone();
            issue.metadata.annotations = Some([(annotation::COMMENTS.into(), json!(comments).to_string())].into());
            let commented = Incident {
                subject: Some(FixSubject::Incident(&issue)),
                ..incident
            };
            let after = commented.with_remarks(record.clone());
            assert_eq!(quotes(&after.remarks).len(), usize::from(is_remark), "{kind}");
            assert_eq!(after.approval != record.approval, is_remark, "{kind}");
        });
    }
}

#[test]
fn shared_note_reaches_fix_of_merged_member() {
    with_incident(&[], |incident| {
        let with = |namespace: &str, text: &str, impact: serde_json::Value| -> Issue {
            let comments = json!([{"by": "ana", "at": noon(), "text": text}]).to_string();
            let annotations = [(annotation::COMMENTS, comments), (keys::IMPACT, impact.to_string())];
            let mut issue = incident.issue().unwrap().clone();
            issue.metadata.namespace = Some(namespace.into());
            issue.metadata.annotations = Some(annotations.map(|(key, value)| (key.to_owned(), value)).into());
            issue
        };
        let member = with("shop", "own", json!({"merge": {"root": "cache", "isForeign": true}}));
        let root = with("opsdeck", "shared", json!({"spread": {"root": "cache"}}));
        let other = with("opsdeck", "unrelated", json!({"spread": {"root": "dns"}}));
        let joined = Incident {
            subject: Some(FixSubject::Incident(&member)),
            open_issues: &[&other, &root],
            ..incident
        };
        let mut notes = quotes(&next(&requested(), &joined).remarks);
        notes.sort();
        assert_eq!(notes, ["own", "shared"]);
    });
}

#[test]
fn note_voids_votes_once() {
    with_incident(&[], |incident| {
        let mut record = waiting::next(&approved(fix(Risk::Low), &incident), &incident);
        record.hold_back("Frozen.".into());
        let before = record.approval.clone().unwrap();
        record.add_remarks(&[remark(Note, "first")], "shop", noon());
        let mut record = next(&record, &incident);
        assert_eq!(record.state(), FixState::WaitingForApproval);
        assert!(record.message.contains("added a note"), "{}", record.message);
        let approval = record.approval.as_mut().unwrap();
        assert!(approval.votes.is_empty() && approval.hash != before.hash);

        approval.votes = before.votes;
        record.add_remarks(&[remark(Note, "second")], "shop", noon());
        assert_eq!(next(&record, &incident).state(), FixState::Applying);
    });
}

#[test]
fn note_before_votes_leaves_the_reset() {
    with_incident(&[], |incident| {
        let (mut record, given) = (requested(), approved(fix(Risk::Low), &incident));
        record.add_remarks(&[remark(Note, "first")], "shop", noon());
        let renewed = record.approval.clone();
        record.add_remarks(&[remark(Note, "second")], "shop", noon());
        assert_eq!(record.approval, renewed);

        record.approval.as_mut().unwrap().votes = given.record.approval.clone().unwrap().votes;
        record.add_remarks(&[remark(Note, "third")], "shop", noon());
        assert!(record.approval.unwrap().votes.is_empty());
    });
}

#[test]
fn other_tenant_displaces_no_remark() {
    let (mut remarks, own) = (Remarks::default(), ["a", "b", "c", "d", "e"]);
    remarks.add(&own.map(|it| remark(Log, it)), "shop", noon());
    remarks.add(&[foreign(Job)], "shop", noon());
    assert_eq!(quotes(&remarks), own);
    assert_eq!(remarks.more(), 1);
}

#[test]
fn other_remarks_keep_votes() {
    with_incident(&[], |incident| {
        for found in [Event, Job, InitContainer, Log]
            .map(|kind| remark(kind, "a"))
            .into_iter()
            .chain([foreign(Note)])
        {
            let mut record = FixRecord::clone(&approved(fix(Risk::Low), &incident).record);
            record.add_remarks(&[found], "shop", noon());
            assert_eq!(next(&record, &incident).state(), FixState::Applying);
        }
    });
}

#[test]
fn note_keeps_rejection_and_started_fix() {
    with_incident(&[], |incident| {
        let mut rejected = FixRecord::clone(&approved(fix(Risk::Low), &incident).record);
        let mut started = next(&rejected, &incident);
        started.set_sending(true);
        rejected.approval.as_mut().unwrap().votes[0].decision = "rejected".into();
        for mut record in [rejected, started] {
            let before = record.approval.clone();
            record.add_remarks(&[remark(Note, "a")], "shop", noon());
            assert_eq!(record.approval, before);
        }
    });
}

#[test]
fn any_remark_stops_automatic_approval() {
    with_finding(
        |_| {},
        &[],
        |incident| {
            let waiting = of_rules(fix(Risk::Low), incident);
            let approved = next(&waiting, incident);
            assert_eq!(approved.state(), FixState::Applying);
            for mut record in [waiting, approved] {
                record.add_remarks(&[foreign(Log)], "shop", noon());
                let record = next(&record, incident);
                assert_eq!(record.state(), FixState::WaitingForApproval);
                assert!(record.message.contains("has remarks"), "{}", record.message);
            }
        },
    );
}

#[test]
fn missing_diagnosis_stops_automatic_approval() {
    with_finding(
        |_| {},
        &[],
        |incident| {
            let blind = Incident {
                observed: None,
                policies: Vec::new(),
                ..incident.clone()
            };
            assert_eq!(
                next(&of_rules(fix(Risk::Low), incident), &blind).state(),
                FixState::WaitingForApproval
            );
        },
    );
}

#[test]
fn data_loss_needs_person() {
    with_finding(
        |_| {},
        &[],
        |incident| {
            for (kind, is_harmless) in [(EffectKind::EndedPods, true), (EffectKind::DataLoss, false)] {
                let mut fix = fix(Risk::Low);
                (fix.is_reversible, fix.operations[0].is_reversible) = (true, true);
                fix.effects.push(FixEffect {
                    kind,
                    text: "ends a pod".into(),
                });
                let shown = view::fix(&stored(next(&of_rules(fix, incident), incident), 1), &super::mira());
                assert_eq!([shown.state == FixState::Applying, shown.reversible], [is_harmless; 2]);
            }
        },
    );
}

#[test]
fn stored_objects_reveal_no_remark() {
    let mut record = requested();
    let plan = signed(&json!(record));
    record.add_remarks(&[foreign(Job), remark(Note, "Keep the ledger")], "shop", noon());
    let plan = written(&plan, &record);
    assert_eq!(signer().verify(&plan).as_ref(), Some(&record));
    let opened = stored(record, 1);
    let derived = (
        mirror::request(&opened),
        mirror::plan_write(&opened),
        mirror::audit_events(&opened),
    );
    assert!(!format!("{plan:?} {derived:?}").contains("ledger"));
}

#[test]
fn log_of_job_needs_its_own_right() {
    let mut record = requested();
    record.add_remarks(&[remark(Job, "end"), remark(Log, "line")], "shop", noon());
    let viewer = QuoteRights {
        logs: Scope::Cluster,
        ..QuoteRights::NONE
    };
    for (rights, expected) in [(QuoteRights::ALL, ["end", "line"]), (viewer, ["", "line"])] {
        let shown = record.remarks.shown(&Scope::Cluster, &rights);
        assert_eq!(shown.iter().map(|it| &it.quote).collect::<Vec<_>>(), expected);
    }
}

#[test]
fn quotes_follow_rights_of_reader() {
    let (mut record, shop) = (requested(), Scope::Namespaces(vec!["shop".into()]));
    let value = Remark {
        quotes_config_map: true,
        ..remark(Note, "value")
    };
    let node = Remark {
        object: ResourceRef::new("Node", "", "one"),
        ..remark(Event, "node")
    };
    record.add_remarks(
        &[remark(Note, "note"), value, node, foreign(Job), remark(Log, "line")],
        "shop",
        noon(),
    );
    for (rights, expected) in [
        (QuoteRights::ALL, ["note", "value", "", "line", ""]),
        (QuoteRights::NONE, ["note", "", "", "", ""]),
    ] {
        let shown = record.remarks.shown(&shop, &rights);
        assert_eq!(shown.iter().map(|it| &it.quote).collect::<Vec<_>>(), expected);
        assert_eq!(
            (&*shown[4].source, &shown[4].object),
            ("A Job outside your namespaces", &None)
        );
    }
    for (scope, expected) in [
        (Scope::Cluster, [true, false, true, true]),
        (shop, [true, false, false, false]),
    ] {
        let readers = Readers {
            scope: &scope,
            get_model_words: false,
            dashboard_url: None,
        };
        let message = Briefing::of_record(&record, readers).remarks.concat();
        assert_eq!(
            ["note", "value", "ledger", "line"].map(|it| message.contains(it)),
            expected
        );
    }
    assert_eq!(ShownFix::of(&stored(record, 1), false), Err(NoVote::NotShown));
}
