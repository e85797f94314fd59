//! Runbooks that match an incident, and become its proposals.

use super::{applied, fix, record, stored, with_incident};
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_domain::fixes::{FixRecord, FixState, FixSubject, Observed, Origin, Plan, incident::Incident, waiting};
use opsdeck_remediation::Risk;
use opsdeck_resources::{ActionType, IssueState, Runbook, Typed as _, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::{self, noon};
use serde_json::{from_value, json};

const CRASH: &str = "crashloop_backoff";

fn runbook(namespace: &str, name: &str, signal: &str) -> Runbook {
    let spec = json!({"trigger": {"signalType": signal}, "steps": [{"action": "RestartDeployment"}]});
    let mut runbook = Runbook::new(name, from_value(spec).unwrap());
    runbook.metadata.namespace = Some(namespace.into());
    runbook
}

/// Calls `check` with a crash that a person has reported, and with five attempts for it.
fn with_runbooks<T>(runbooks: &[Runbook], all_plans: &[Plan], check: impl Fn(Incident<'_>) -> T) -> T {
    let issue = fixtures::incident().state(IssueState::Detected).with(|issue| {
        (issue.metadata.uid, issue.spec.signal_type) = (Some(String::new()), CRASH.into());
        issue.status.as_mut().unwrap().detected_at = Some(noon());
    });
    with_incident(&[], |incident| {
        check(Incident {
            subject: Some(FixSubject::Incident(&issue)),
            runbooks: &Vec::from_iter(runbooks),
            aiops: Some(&from_value(json!({})).unwrap()),
            all_plans,
            ..incident
        })
    })
}

#[test]
fn runbooks_match_by_signal_and_namespace() {
    let mut of_other_kind = runbook("shop", "sets", CRASH);
    of_other_kind.spec.trigger.resource_kind = "StatefulSet".into();
    let runbooks = [
        runbook("shop", "a-symptom", "pod_not_ready"),
        runbook("opsdeck", "b-shared", CRASH),
        runbook("shop", "c-local", CRASH),
        runbook("shop", "slow", "latency"),
        runbook("bank", "foreign", CRASH),
        of_other_kind,
    ];
    let diagnosed = fixtures::incident()
        .labelled("app.kubernetes.io/managed-by", "opsdeck")
        .labelled(CAUSE_LABEL, "ApplicationCrash")
        .with(|issue| issue.spec.signal_type = CRASH.into());
    with_runbooks(&runbooks, &[], |incident| {
        let incident = Incident {
            subject: Some(FixSubject::Incident(&diagnosed)),
            ..incident
        };
        let names = Vec::from_iter(incident.matching_runbooks().iter().map(|it| incident.runbook_name(it)));
        assert_eq!(names, ["c-local", "opsdeck/b-shared", "a-symptom"]);
    });
}

#[test]
fn name_finds_matching_or_readable_runbook() {
    let runbooks = [
        runbook("shop", "restart", CRASH),
        runbook("opsdeck", "restart", CRASH),
        runbook("opsdeck", "slow", "latency"),
        runbook("bank", "foreign", CRASH),
    ];
    for (name, reads_all, expected) in [
        ("restart", true, Some("shop")),
        ("opsdeck/restart", false, Some("opsdeck")),
        ("slow", true, Some("opsdeck")),
        ("slow", false, None),
        ("foreign", true, None),
        ("bank/foreign", true, None),
    ] {
        with_runbooks(&runbooks, &[], |incident| {
            let readable = runbooks.iter().filter(|it| reads_all || it.namespace() == "shop");
            assert_eq!(
                incident.find_runbook(name, readable).map(Runbook::namespace),
                expected,
                "{name}"
            );
        });
    }
}

#[test]
fn runbook_needs_person_in_mode_auto() {
    let runbooks = [runbook("shop", "restart", CRASH), runbook("shop", "second", CRASH)];
    let waits = with_runbooks(&runbooks, &[], |incident| {
        let proposal = incident.next_proposals().unwrap().remove(0);
        assert_eq!(proposal.reason, "Steps of the runbook restart.");
        assert_eq!(proposal.steps_of.as_deref(), Some("restart"));
        let record = FixRecord::new(record(Origin::Rules).incident, proposal, noon());
        waiting::prepared(&record, Ok(fix(Risk::Low)), "a".into(), &incident)
    });
    assert!(!waits.approval.as_ref().unwrap().terms.allows_automatic);
    assert_eq!(
        with_runbooks(&runbooks, &[stored(waits, 1)], |it| it
            .next_proposals()
            .unwrap_or_default()),
        []
    );
}

#[test]
fn runbook_repeats_up_to_max_attempts() {
    for (max_attempts, state, count, expected) in [
        (3, FixState::Failed, 2, 1),
        (3, FixState::Failed, 3, 0),
        (9, FixState::Failed, 5, 0),
        (3, FixState::Rejected, 1, 0),
        (3, FixState::Inconclusive, 1, 0),
    ] {
        let mut runbook = runbook("shop", "restart", CRASH);
        runbook.spec.max_attempts = max_attempts;
        let plans = vec![applied(record(Origin::Manifest), state, 1); count];
        let proposals = with_runbooks(&[runbook], &plans, |it| it.next_proposals().unwrap_or_default());
        assert_eq!(proposals.len(), expected, "{count} of {max_attempts} {state:?}");
    }
}

#[test]
fn unconfirmed_crash_gets_no_runbook() {
    for deployments in [vec![], vec![json!(*fixtures::deployment(2, &["app"]))]] {
        let mut cluster = Cluster::default();
        cluster.add("Deployment", deployments).unwrap();
        let observed = Observed::new(cluster, Diagnosis::default(), Vec::new(), noon());
        for (signal, expected) in [(CRASH, 0), ("latency", 1)] {
            with_runbooks(&[runbook("shop", "restart", signal)], &[], |incident| {
                let mut issue = incident.issue().unwrap().clone();
                issue.spec.signal_type = signal.into();
                let incident = Incident {
                    subject: Some(FixSubject::Incident(&issue)),
                    observed: Some(&observed),
                    ..incident
                };
                assert_eq!(
                    incident.next_proposals().unwrap_or_default().len(),
                    expected,
                    "{signal}"
                );
            });
        }
    }
}

#[test]
fn unusable_runbook_is_not_proposed() {
    for action in [
        "Reboot",
        "HelmRollback",
        "RestartStatefulSet",
        "ScaleDeployment",
        "DrainNode",
    ] {
        let mut runbook = runbook("shop", "broken", CRASH);
        runbook.spec.steps[0].action = action.into();
        assert_eq!(
            with_runbooks(&[runbook], &[], |it| it.next_proposals().unwrap_or_default()),
            [],
            "{action}"
        );
    }
}

#[test]
fn leftovers_do_not_hide_shared_runbook() {
    let mut runbooks = vec![runbook("opsdeck", "shared", CRASH)];
    for number in 0..3 {
        let [mut generated, mut off] = ["auto", "off"].map(|name| runbook("shop", &format!("{name}-{number}"), CRASH));
        generated.metadata.labels = from_value(json!({"platform.chatcli.io/auto-generated": "true"})).unwrap();
        off.spec.max_attempts = 0;
        runbooks.extend([generated, off]);
    }
    let proposals = with_runbooks(&runbooks, &[], |it| it.next_proposals().unwrap_or_default());
    assert_eq!(proposals[0].runbook.as_deref(), Some("opsdeck/shared"));
}

#[test]
fn reported_incident_gets_no_configuration_diff() {
    let mut record = record(Origin::Manifest);
    record.proposal.runbook = Some("opsdeck/shared".into());
    record.proposal.actions[0].action = ActionType::PatchConfig;
    let record = with_runbooks(&[], &[], |it| {
        waiting::prepared(&record, Ok(fix(Risk::Low)), "a".into(), &it)
    });
    assert_eq!((record.state(), record.fix()), (FixState::Refused, None));
}
