//! The report, the rollback and the proof for an incident that an alert has opened.

use super::{fix, settings, stored};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::diagnosis::IncidentDiagnosis;
use opsdeck_diagnosis::{Cluster, ContainerRef, Diagnosis, Point, Signal};
use opsdeck_domain::storage::stored::keys::ALERTS;
use opsdeck_domain::{
    fixes::{
        AutomaticFixes, FixRecord, FixState, FixSubject, IncidentRef, Mode, Observed, Plan, Settings,
        incident::Incident, waiting,
    },
    incidents::{
        evidence::report,
        lifecycle::from_alerts::evidence::{AlertEvidence, MAX_WORKLOADS},
        record::origin::ALERT_CAUSE,
    },
};
use opsdeck_remediation::{PreparedFix, Progress, Rights, Risk};
use opsdeck_resources::{ActionType, ApprovalMode, Issue, IssueState, Verb, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::{self, Fixture, action, noon};
use serde_json::{Value, json};
use std::ops::RangeInclusive;

/// The alert begins five minutes before noon, and the fix is applied at noon.
fn at(minutes: i64) -> Timestamp {
    noon() + SignedDuration::from_mins(minutes)
}

fn alerted(ended: Option<i64>) -> Fixture<Issue> {
    let id = "0123456789a";
    let alerts = json!({
        "startedAt": at(-5), "lastEnd": ended.map(at), "firing": if ended.is_some() { "" } else { id },
        "details": [{"id": id, "name": "HighLatency", "summary": "Responses take 3 s.", "startsAt": at(-5)}],
    });
    fixtures::incident()
        .state(IssueState::Detected)
        .labelled("app.kubernetes.io/managed-by", "opsdeck")
        .labelled(CAUSE_LABEL, ALERT_CAUSE)
        .annotated(ALERTS, &alerts.to_string())
        .with(|issue| {
            issue.metadata.uid = Some("a".into());
            issue.status.as_mut().unwrap().detected_at = Some(at(-5));
        })
}

/// Returns the incident of an alert that was last reported as firing some minutes after noon.
fn confirmed(minutes: i64) -> Fixture<Issue> {
    alerted(None).with(|issue| {
        let text = issue.metadata.annotations.as_mut().unwrap().get_mut(ALERTS).unwrap();
        let mut alerts: Value = serde_json::from_str(text).unwrap();
        alerts["confirmedAt"] = json!(at(minutes));
        *text = alerts.to_string();
    })
}

/// Adds a Deployment whose image and password have changed four minutes before the alert.
fn add_workload(cluster: &mut Cluster, name: &str) {
    let template = |revision: i64| {
        let env = json!([{"name": "PASSWORD", "value": format!("hunter{revision}")}]);
        json!({"spec": {"containers": [{"name": "app", "image": format!("shop:{revision}"), "env": env}]}})
    };
    let set = |(revision, created)| {
        let owner =
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": "a", "controller": true});
        let metadata = json!({
            "name": format!("{name}-{revision}"), "namespace": "shop", "creationTimestamp": at(created),
            "annotations": {"deployment.kubernetes.io/revision": format!("{revision}")}, "ownerReferences": [owner],
        });
        json!({"metadata": metadata, "spec": {"selector": {}, "template": template(revision)}})
    };
    let deployment = json!({
        "metadata": {"name": name, "namespace": "shop"},
        "spec": {"replicas": 1, "selector": {}, "template": template(2)},
    });
    cluster.add("Deployment", vec![deployment]).unwrap();
    cluster
        .add("ReplicaSet", [(1, -9000), (2, -9)].map(set).into())
        .unwrap();
}

fn observed(issue: &Issue, now: Timestamp) -> Observed {
    let mut cluster = Cluster::default();
    add_workload(&mut cluster, "checkout");
    for time in [at(-6), at(-4)] {
        let point = Point { time, value: 1.0 };
        (cluster.signals).add(&IncidentRef::of(issue).problem, Signal::ReadyReplicas, point);
    }
    let alerts = AlertEvidence::collect([issue].into_iter(), &cluster, now);
    let mut observed = Observed::new(cluster, Diagnosis::default(), Vec::new(), now);
    observed.alerts = alerts;
    observed
}

/// Calls `decide` with the incident in the mode `auto`, some minutes after noon.
fn with<T>(issue: &Issue, minutes: i64, decide: impl FnOnce(Incident<'_>) -> T) -> T {
    let settings: Settings = settings(Rights::All, Mode::Auto);
    decide(Incident {
        namespace: "shop",
        name: "checkout-oom",
        subject: Some(FixSubject::Incident(issue)),
        all_plans: &[],
        open_issues: &[],
        merged_issues: &[],
        runbooks: &[],
        aiops: None,
        is_silenced: false,
        opinions: &[],
        automatic: AutomaticFixes::NONE,
        policies: Vec::new(),
        observed: Some(&observed(issue, at(minutes))),
        freezes: Vec::new(),
        settings: &settings,
        now: at(minutes),
    })
}

fn proposed(incident: &Incident<'_>) -> Plan {
    let proposal = incident.next_proposals().unwrap().remove(0);
    let record = FixRecord::new(IncidentRef::of(incident.issue().unwrap()), proposal, noon());
    let reversible = PreparedFix {
        is_reversible: true,
        ..fix(Risk::Low)
    };
    stored(waiting::prepared(&record, Ok(reversible), "a".into(), incident), 1)
}

/// Proposes the rollback for a firing alert, and applies it at noon to the incident `then`.
fn applied(then: &Issue) -> FixRecord {
    let mut record = FixRecord::clone(&with(&alerted(None), 0, |incident| proposed(&incident)).record);
    with(then, 0, |incident| incident.start_proof(&mut record));
    fixtures::force_state(&mut record, FixState::Applying);
    record.finish_operation(None, noon());
    record
}

/// Checks the proof twice a minute.
fn check(record: &mut FixRecord, issue: &Issue, minutes: RangeInclusive<i64>) -> FixState {
    for half_minutes in minutes.start() * 2..=minutes.end() * 2 {
        let now = noon() + SignedDuration::from_secs(half_minutes * 30);
        let observed = Some(&observed(issue, now));
        with(issue, 0, |incident| {
            if record.state() == FixState::Verifying {
                Incident {
                    observed,
                    now,
                    ..incident
                }
                .check_proof(record, Some(&Progress::Done));
            }
        });
    }
    record.state()
}

/// Stores the changes in the incident, and returns its first report.
fn write_report(issue: &mut Issue, evidence: &AlertEvidence) -> IncidentDiagnosis {
    let next_write = |issue: &Issue| evidence.of(issue).unwrap().next_write(issue, None).unwrap().verb;
    let Verb::Patch(patch) = next_write(issue) else {
        panic!("the changes do not come first");
    };
    let annotations = patch["metadata"]["annotations"].clone();
    let annotations: opsdeck_resources::StringMap = serde_json::from_value(annotations).unwrap();
    issue.metadata.annotations.as_mut().unwrap().extend(annotations);
    let Verb::Create(manifest) = next_write(issue) else {
        panic!("no insight is created");
    };
    let insight = fixtures::insight().with(|insight| {
        insight.metadata = serde_json::from_value(manifest["metadata"].clone()).unwrap();
    });
    report::of(issue, Some(&insight))
}

#[test]
fn report_has_alert_and_masked_changes() {
    let mut issue = Issue::clone(&alerted(None));
    let evidence = observed(&issue, noon()).alerts;
    let report = write_report(&mut issue, &evidence);
    assert_eq!(report.cause, "Alert HighLatency: Responses take 3 s.");
    assert_eq!(report.graph.as_ref().unwrap().views().count(), 1);
    let changes: Value = report.changes.iter().map(|change| json!(change.to)).collect();
    assert_eq!(changes, json!(["shop:2", "***"]));
    let command = "kubectl rollout undo -n shop deployment/checkout --to-revision=1";
    assert_eq!(report.fix.unwrap().command.as_deref(), Some(command));
    assert_eq!(report::of(&issue, None).cause, report.cause);
}

#[test]
fn hold_stops_rollback_of_alert() {
    for (line, has_migrated) in [("listening on :8080", false), ("INFO 3 migrations applied", true)] {
        let mut cluster = Cluster::default();
        add_workload(&mut cluster, "checkout");
        let status = json!({"name": "app", "image": "shop:2", "imageID": "", "ready": true, "restartCount": 0});
        let pod = json!({
            "metadata": {"name": "setup", "namespace": "shop", "creationTimestamp": at(-9)},
            "spec": {"containers": [{"name": "app", "image": "shop:2"}]},
            "status": {"phase": "Running", "containerStatuses": [status]},
        });
        cluster.add("Pod", vec![pod]).unwrap();
        let container = ContainerRef::new("shop", "setup", "app");
        cluster.logs.add(container, [line.to_owned()], false);

        let mut issue = Issue::clone(&alerted(None));
        let evidence = AlertEvidence::collect([&issue].into_iter(), &cluster, noon());
        assert_eq!(evidence.of(&issue).unwrap().rollback.is_none(), has_migrated, "{line}");
        let advice = write_report(&mut issue, &evidence).fix.unwrap();
        assert_eq!(advice.text.contains(line), has_migrated, "{advice:?}");
        assert_eq!(advice.command.is_none(), has_migrated, "{advice:?}");
    }
}

#[test]
fn storm_leaves_evidence_to_others() {
    let names: Vec<_> = (0..=MAX_WORKLOADS).map(|number| format!("web-{number}")).collect();
    let mut cluster = Cluster::default();
    names.iter().for_each(|name| add_workload(&mut cluster, name));
    let ledger = json!({"metadata": {"name": "ledger", "namespace": "bank"}, "spec": {"selector": {}, "template": {}}});
    cluster.add("Deployment", vec![ledger]).unwrap();
    let about = |name: &str| alerted(None).named(name).on("Deployment", name);
    let mut issues: Vec<_> = names[1..].iter().map(|name| about(name)).collect();
    issues.push(about("web-0").critical());
    issues.push(
        about("ledger")
            .in_namespace("bank")
            .with(|issue| issue.spec.resource.namespace = "bank".into()),
    );
    let evidence = AlertEvidence::collect(issues.iter().map(|issue| &**issue), &cluster, noon());
    assert!(issues[MAX_WORKLOADS..].iter().all(|issue| evidence.of(issue).is_some()));
}

#[test]
fn storm_inspects_only_newest_workloads() {
    let names: Vec<_> = (0..=MAX_WORKLOADS).map(|number| format!("web-{number}")).collect();
    let mut cluster = Cluster::default();
    names.iter().for_each(|name| add_workload(&mut cluster, name));
    let about = |name: &String| alerted(None).named(name).on("Deployment", name);
    let issues: Vec<_> = names.iter().map(about).collect();
    let evidence = AlertEvidence::collect(issues.iter().map(|issue| &**issue), &cluster, noon());
    assert_eq!(evidence.incidents().count(), MAX_WORKLOADS);
    assert!(evidence.of(&issues[MAX_WORKLOADS]).is_none());
}

#[test]
fn rollback_always_needs_a_person() {
    let auto = fixtures::policy(ApprovalMode::Auto).with(|policy| {
        (policy.spec.enabled, policy.spec.rules[0].timeout_minutes) = (true, 60);
    });
    for policies in [vec![], vec![&*auto]] {
        with(&alerted(None), 0, |incident| {
            let incident = Incident { policies, ..incident };
            let record = waiting::next(&proposed(&incident), &incident);
            let rollback = action(ActionType::RollbackDeployment, &[("toRevision", "1")]);
            assert_eq!(record.proposal.actions, [rollback]);
            let reason =
                "The alert began 4 min after a rollout that changed the image. Only the timing points to this change";
            assert!(record.proposal.reason.starts_with(reason), "{record:?}");
            assert_eq!(
                (record.state(), record.unsupported_since),
                (FixState::WaitingForApproval, None)
            );
            assert!(!record.approval.unwrap().terms.allows_automatic);
        });
    }
}

#[test]
fn later_policy_raises_the_quorum() {
    let quorum = fixtures::policy(ApprovalMode::Quorum).with(|policy| {
        (policy.spec.enabled, policy.spec.rules[0].required_approvers) = (true, 2);
    });
    with(&alerted(None), 0, |incident| {
        let (plan, policies) = (proposed(&incident), vec![&*quorum]);
        let record = waiting::next(&plan, &Incident { policies, ..incident });
        assert_eq!(record.approval.unwrap().terms.required, 2);
    });
}

#[test]
fn ended_alert_has_no_proposal() {
    let plan = with(&alerted(None), 0, |incident| proposed(&incident));
    with(&alerted(Some(0)), 1, |incident| {
        assert_eq!(incident.next_proposals().unwrap_or_default(), []);
        assert_eq!(waiting::next(&plan, &incident).state(), FixState::Withdrawn);
    });
}

#[test]
fn end_of_alert_decides_the_proof() {
    use FixState::{Fixed, Inconclusive, Undoing, Verifying};
    for (case, issue, minutes, expected) in [
        ("ended", alerted(Some(6)), 11, Fixed),
        ("ended and resolved", alerted(Some(6)).resolved(), 11, Fixed),
        ("ended within the soak time", alerted(Some(1)), 2, Verifying),
        ("firing after the usual limit", alerted(None), 19, Verifying),
        ("firing", confirmed(19), 20, Undoing),
        ("no news", alerted(None), 20, Inconclusive),
        ("repeated only soon after the change", confirmed(3), 20, Inconclusive),
        ("firing and closed", alerted(None).resolved(), 20, Inconclusive),
        ("ended before the change", alerted(Some(-2)), 4, Inconclusive),
    ] {
        let mut record = applied(&alerted(None));
        assert_eq!(check(&mut record, &alerted(None), 0..=1), Verifying, "{case}");
        assert_eq!(
            check(&mut record, &issue, 1..=minutes),
            expected,
            "{case}: {}",
            record.message
        );
    }
}

#[test]
fn outage_does_not_fail_alert_proof() {
    let mut record = applied(&alerted(None));
    check(&mut record, &alerted(None), 0..=3);
    assert_eq!(check(&mut record, &alerted(None), 60..=76), FixState::Verifying);
    assert_eq!(check(&mut record, &confirmed(76), 76..=77), FixState::Undoing);
}

#[test]
fn diagnosed_cause_is_proven_without_alert() {
    let diagnosed = alerted(None).labelled(CAUSE_LABEL, "OutOfMemory");
    for (at_start, expected) in [(&diagnosed, FixState::Fixed), (&alerted(None), FixState::Verifying)] {
        let mut record = applied(at_start);
        check(&mut record, &diagnosed, 0..=1);
        assert_eq!(check(&mut record, &diagnosed, 1..=4), expected);
    }
}

#[test]
fn recovered_signals_prove_despite_silence() {
    for (signal, before, after, expected) in [
        (Signal::SuccessRatio, 0.9, 1.0, FixState::Fixed),
        (Signal::LatencyP90, 3.0, 0.1, FixState::Fixed),
        (Signal::SuccessRatio, 0.9, 0.92, FixState::Inconclusive),
        (Signal::SuccessRatio, 1.0, 1.0, FixState::Inconclusive),
    ] {
        let (issue, mut record) = (alerted(None), applied(&alerted(None)));
        let time = |step: i64| noon() + SignedDuration::from_secs(step * 30);
        for step in 0..=40 {
            let mut observed = observed(&issue, time(step));
            for earlier in -6..=step {
                let (time, value) = (time(earlier), if earlier <= 0 { before } else { after });
                (observed.cluster.signals).add(&record.incident.problem, signal, Point { time, value });
            }
            let (now, observed) = (observed.time, Some(&observed));
            with(&issue, 0, |incident| {
                if record.state() == FixState::Verifying {
                    Incident {
                        observed,
                        now,
                        ..incident
                    }
                    .check_proof(&mut record, Some(&Progress::Done));
                }
            });
        }
        assert_eq!(record.state(), expected, "{before} -> {after}: {}", record.message);
    }
}

#[test]
fn declared_incident_gets_evidence_without_proposal() {
    let declared = alerted(None).labelled(CAUSE_LABEL, opsdeck_domain::incidents::record::origin::DECLARED_CAUSE);
    let observed = observed(&declared, noon());
    let write = observed.alerts.of(&declared).unwrap().next_write(&declared, None);
    let write = format!("{write:?}");
    assert!(write.contains("shop:2") && !write.contains("hunter"), "{write}");
    assert!(with(&declared, 0, |incident| incident.next_proposals().is_err()));
}

#[test]
fn victim_of_later_problem_keeps_its_rollout() {
    let (issue, mut cluster) = (alerted(None), Cluster::default());
    add_workload(&mut cluster, "checkout");
    let lines = ["panic: assignment to entry in nil map".to_owned()];
    let mut finding = opsdeck_diagnosis::diagnose_log(Default::default(), &lines, &Default::default()).unwrap();
    finding.affected = vec![IncidentRef::of(&issue).problem];
    for (minutes, has_rollback) in [(-6, false), (-600, true)] {
        finding.since = Some(at(minutes));
        let evidence = AlertEvidence::collect([&*issue].into_iter(), &cluster, noon());
        let evidence = evidence.sparing_victims(std::slice::from_ref(&finding));
        assert_eq!(evidence.of(&issue).unwrap().rollback.is_some(), has_rollback);
    }
}

#[test]
fn only_proven_restart_is_offered_again() {
    let issue = alerted(None);
    let mut record = applied(&issue);
    let earlier = json!({"name": record.incident.name, "resolvedAt": "", "resolution": ""});
    let earlier = serde_json::from_value(earlier).unwrap();
    for (action, state, is_offered) in [
        ("RestartDeployment", FixState::Fixed, true),
        ("RestartDeployment", FixState::Failed, false),
        ("RollbackDeployment", FixState::Fixed, false),
    ] {
        record.proposal.actions[0].action = action.into();
        fixtures::force_state(&mut record, state);
        let offered = opsdeck_domain::fixes::earlier::proven_restart(&issue, &earlier, [&record].into_iter());
        assert_eq!(offered.is_some(), is_offered, "{action} {state:?}");
    }
}
