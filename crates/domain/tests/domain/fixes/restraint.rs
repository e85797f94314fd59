//! The fixes that Opsdeck holds back, although a rule or a model has them.

use super::{applied, fix, mira, record, stored, with_incident};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::fix::Suggester;
use opsdeck_diagnosis::{Change, Cluster, Edit, Finding, Hold, Remedy, ResourceRef, diagnose};
use opsdeck_domain::{
    fixes::{FixState, FixSubject, NoFix, Observed, Origin, Plan, incident::Incident, repair, waiting},
    views::why,
};
use opsdeck_remediation::{PreparedFix, Risk};
use opsdeck_resources::{IssueState, Runbook, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::json;

fn ago(minutes: i64) -> Timestamp {
    noon() - SignedDuration::from_mins(minutes)
}

/// Calls `check` with an incident that is ten minutes old, and whose remedy is a restart.
pub(super) fn with_finding(edit: impl Fn(&mut Finding), all_plans: &[Plan], check: impl Fn(&Incident<'_>)) {
    let mut cluster = Cluster::default();
    let node = json!({"metadata": {"name": "one"}, "status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}});
    cluster.add("Node", vec![node]).unwrap();
    let mut diagnosis = diagnose(&cluster, noon());
    let (finding, workload) = (&mut diagnosis.findings[0], fix(Risk::Low).target);
    (finding.resource, finding.since) = (workload.clone(), Some(ago(10)));
    finding.remedies = vec![Remedy::Restart {
        workload,
        input: settings(),
    }];
    edit(finding);
    let observed = Observed::new(cluster, diagnosis, Vec::new(), noon());
    let issue = fixtures::incident()
        .state(IssueState::Detected)
        .labelled("app.kubernetes.io/managed-by", "opsdeck")
        .labelled(CAUSE_LABEL, "OutOfMemory")
        .with(|issue| {
            (issue.metadata.uid, issue.metadata.creation_timestamp) = (Some(String::new()), None);
            issue.status.as_mut().unwrap().detected_at = Some(ago(10));
        });
    with_incident(&[], |incident| {
        check(&Incident {
            subject: Some(FixSubject::Incident(&issue)),
            observed: Some(&observed),
            all_plans,
            ..incident
        })
    });
}

fn settings() -> ResourceRef {
    ResourceRef::new("ConfigMap", "shop", "settings")
}

#[test]
fn blame_by_time_needs_person() {
    for is_by_time in [false, true] {
        let edit = |it: &mut Finding| it.by_time_alone.extend(is_by_time.then(|| it.remedies[0].clone()));
        with_finding(edit, &[], |incident| {
            assert_eq!(
                incident.next_proposals().unwrap()[0].reason.contains("Only the timing"),
                is_by_time
            );
            assert_eq!(
                incident.terms(&record(Origin::Rules), &fix(Risk::Low)).allows_automatic,
                !is_by_time
            );
        });
    }
}

#[test]
fn returning_problem_gets_no_restart() {
    for (minutes_ago, offers) in [(90, 0), (7 * 60, 2)] {
        let mut earlier = record(Origin::Rules);
        (earlier.incident.name, earlier.incident.uid) = ("other".into(), "other".into());
        let edit = |it: &mut Finding| {
            it.remedies.push(Remedy::ReplacePods {
                workload: it.resource.clone(),
            })
        };
        with_finding(edit, &[applied(earlier, FixState::Fixed, minutes_ago)], |incident| {
            assert_eq!(incident.next_proposals().unwrap_or_default().len(), offers);
        });
    }
}

#[test]
fn repair_withdraws_all_but_undo() {
    let edit = |it: &mut Finding| {
        it.situation.edit = Some(Edit {
            resource: settings(),
            time: ago(1),
        })
    };
    with_finding(edit, &[], |incident| {
        assert_eq!(incident.next_proposals(), Err(NoFix::Repairing));
        for (origin, minutes_ago, is_undo, is_withdrawn) in [
            (Origin::Rules, 5, false, true),
            (Origin::Person(mira()), 5, false, true),
            (Origin::Person(mira()), 0, false, false),
            (Origin::Person(mira()), 5, true, false),
        ] {
            let mut record = waiting::prepared(&record(origin), Ok(fix(Risk::Low)), "a".into(), incident);
            (record.proposed_at, record.proposal.undoes) = (ago(minutes_ago), is_undo.then(String::new));
            let next = waiting::next(&stored(record, 1), incident);
            assert_eq!(next.state() == FixState::Withdrawn, is_withdrawn);
            assert_eq!(next.message.contains("watches that repair"), is_withdrawn);
        }
        let mut finding = incident.finding().unwrap().clone();
        assert!(repair::of_finding(&finding, noon()).is_some());
        finding.changes = vec![Change {
            time: Some(ago(1)),
            ..Change::default()
        }];
        assert!(repair::of_finding(&finding, noon()).is_none() && repair::of_finding(&finding, ago(2)).is_some());
    });
}

#[test]
fn only_requests_switch_authentication_off() {
    for (origin, suggester, state) in [
        (Origin::Rules, None, FixState::Refused),
        (Origin::Manifest, None, FixState::Refused),
        (Origin::Person(mira()), Some(Suggester::Model), FixState::Refused),
        (
            Origin::Person(mira()),
            Some(Suggester::Agent),
            FixState::WaitingForApproval,
        ),
        (Origin::Person(mira()), None, FixState::WaitingForApproval),
    ] {
        let mut record = record(origin.clone());
        record.proposal.suggested_by = suggester;
        record.proposal.runbook = (origin == Origin::Manifest).then(|| "open".into());
        let fix = PreparedFix {
            ends_authentication: true,
            ..fix(Risk::High)
        };
        with_incident(&[], |incident| {
            assert_eq!(
                waiting::prepared(&record, Ok(fix.clone()), "a".into(), &incident).state(),
                state
            )
        });
    }
}

#[test]
fn change_at_opening_is_no_repair() {
    let time = ago(1) + SignedDuration::from_millis(300);
    let edit = |it: &mut Finding| {
        it.situation.edit = Some(Edit {
            resource: settings(),
            time,
        })
    };
    with_finding(edit, &[], |incident| {
        let mut issue = incident.issue().unwrap().clone();
        issue.metadata.creation_timestamp = serde_json::from_value(json!(ago(1))).unwrap();
        with_incident(&[], |other| {
            let opened = Incident {
                subject: Some(FixSubject::Incident(&issue)),
                observed: incident.observed,
                ..other
            };
            assert_eq!(opened.next_proposals().unwrap_or_default().len(), 1);
        });
    });
}

fn is_automatic(expected: bool) -> impl Fn(&Incident<'_>) {
    move |incident| {
        let mut record = record(Origin::Rules);
        record.proposal = incident.next_proposals().unwrap().remove(0);
        let mut fix = fix(Risk::Low);
        fix.target.clone_from(&record.proposal.target);
        assert_eq!(incident.terms(&record, &fix).allows_automatic, expected);
    }
}

#[test]
fn undo_of_one_edit_can_be_automatic() {
    with_finding(|_| (), &[], is_automatic(true));
}

#[test]
fn undo_of_several_edits_needs_person() {
    let revert = |minutes: [i64; 2]| {
        move |it: &mut Finding| {
            let fields = ["data.ALLOW_REFUNDS", "data.DB_HOST"];
            let change = |(field, minutes): (&str, i64)| Change {
                resource: settings(),
                field: field.into(),
                time: Some(ago(minutes)),
                ..Change::default()
            };
            it.changes = fields.into_iter().zip(minutes).map(change).collect();
            it.remedies = vec![Remedy::Revert {
                resource: settings(),
                fields: fields.map(|field| (field.into(), json!("old"))).into(),
                subject: "keys".into(),
                restarts: Vec::new(),
            }];
        }
    };
    let rollback = |revision| {
        move |it: &mut Finding| {
            it.revision = Some(3);
            it.remedies = vec![Remedy::Rollback {
                workload: it.resource.clone(),
                revision,
                subject: "image".into(),
            }];
        }
    };
    with_finding(revert([11, 11]), &[], is_automatic(true));
    with_finding(revert([12, 11]), &[], is_automatic(false));
    with_finding(rollback(2), &[], is_automatic(true));
    with_finding(rollback(1), &[], is_automatic(false));
}

#[test]
fn sign_of_harm_holds_back_runbook() {
    for (does_harm, step, expected) in [
        (true, json!({"action": "RestartDeployment"}), 0),
        (false, json!({"action": "RestartDeployment"}), 1),
        (
            true,
            json!({"action": "ExecDiagnostic", "params": {"command": "df -h"}}),
            1,
        ),
    ] {
        let object = |finding: &mut Finding| {
            finding.holds = vec![Hold {
                remedy: finding.remedies.remove(0),
                text: "It would lose unsaved data.".into(),
                does_harm,
            }];
        };
        with_finding(object, &[], |incident| {
            let signal = &incident.issue().unwrap().spec.signal_type;
            let spec = json!({"trigger": {"signalType": signal}, "steps": [step]});
            let mut runbook = Runbook::new("usual", serde_json::from_value(spec).unwrap());
            runbook.metadata.namespace = Some("shop".into());
            let incident = Incident {
                runbooks: &[&runbook],
                policies: Vec::new(),
                ..incident.clone()
            };
            assert_eq!(incident.next_proposals().unwrap_or_default().len(), expected, "{step}");
        });
    }
}

#[test]
fn hold_withdraws_only_plan_of_rules() {
    let object = |finding: &mut Finding| {
        finding.holds = vec![Hold {
            remedy: finding.remedies.remove(0),
            text: "It would lose unsaved data.".into(),
            does_harm: true,
        }];
    };
    with_finding(object, &[], |incident| {
        let [of_rules, of_person] = [Origin::Rules, Origin::Person(mira())].map(|origin| {
            let record = waiting::prepared(&record(origin), Ok(fix(Risk::Low)), "a".into(), incident);
            waiting::next(&stored(record, 1), incident)
        });
        assert_eq!(of_rules.state(), FixState::Withdrawn);
        assert!(of_rules.message.contains("unsaved data"), "{}", of_rules.message);
        assert_eq!(of_person.state(), FixState::WaitingForApproval);
    });
}

#[test]
fn missing_fix_names_its_setting() {
    with_finding(
        |finding| finding.remedies.clear(),
        &[],
        |incident| {
            let answer = why::no_fix(incident, &incident.next_proposals().unwrap_err()).unwrap();
            assert!(answer.setting.contains("runbook"), "{answer:?}");
            assert_eq!(why::no_fix(incident, &NoFix::Busy), None);
        },
    );
}
