use super::*;
use crate::{
    notifications::reminder::Scoped,
    storage::object::{MANAGED_BY_LABEL, MANAGER},
};
use opsdeck_resources::{
    ApprovalState, IncidentSLA, IssueState, PlanState,
    audit_event::Actor,
    issue::{CAUSE_LABEL, annotation::RECOVERED_AT},
};
use opsdeck_testkit::fixtures::{Fixture, event, incident, insight, noon, objective, plan, postmortem, request};
use std::sync::Arc;

const TEN_DAYS: Periods = Periods {
    incidents: Some(SignedDuration::from_hours(240)),
    audit_events: Some(SignedDuration::from_hours(240)),
};

/// Returns the time this many days after the creation of the fixtures.
fn day(number: i32) -> Timestamp {
    noon() + DAY * number
}

fn closed(on: i32) -> Fixture<Issue> {
    (incident().resolved()).with(|issue| issue.status.as_mut().unwrap().resolved_at = Some(day(on)))
}

fn with_issue(issue: &Issue) -> Objects<'_> {
    Objects {
        issues: vec![issue],
        ..Objects::default()
    }
}

fn parse<T: serde::de::DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).unwrap()
}

/// Returns the names of the objects that are changed, in order.
fn due(objects: &Objects<'_>, on: i32) -> Vec<String> {
    let removals = decide(TEN_DAYS, objects, day(on)).due.into_iter();
    let changes = removals.flat_map(|removal| removal.changes);
    changes.map(|change| change.address.name).collect()
}

fn reason(objects: &Objects<'_>, on: i32) -> Option<Reason> {
    let Decision { due, kept, .. } = decide(TEN_DAYS, objects, day(on));
    assert_eq!(due.len() + kept.len(), 1);
    kept.first().map(|(_, reason)| *reason)
}

fn anomaly(name: &str, issue: Option<&str>, on: i32) -> Anomaly {
    parse(json!({
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": day(on)},
        "spec": {}, "status": {"issueRef": issue.map(|name| json!({"name": name}))},
    }))
}

#[test]
fn incident_goes_first_with_its_objects() {
    let issue = closed(5).with(|issue| issue.metadata.resource_version = Some("7".into()));
    let (plan, request) = (plan().state(PlanState::Failed), request().state(ApprovalState::Expired));
    let (insight, anomaly, postmortem) = (insight(), anomaly("oom", Some("checkout-oom"), 0), postmortem());
    let namesake = incident().in_namespace("edge");
    let objects = Objects {
        issues: vec![&issue, &namesake],
        plans: vec![&plan],
        requests: vec![&request],
        insights: vec![&insight],
        anomalies: vec![&anomaly],
        postmortems: vec![&postmortem],
        ..Objects::default()
    };
    assert_eq!(due(&objects, 15), [""; 0]);
    let names = ["checkout-oom", plan.name(), request.name(), insight.name(), "oom"];
    assert_eq!(due(&objects, 16), names);
    let first = &decide(TEN_DAYS, &objects, day(16)).due[0].changes[0];
    assert_eq!(first.address, issue.address());
    assert_eq!(first.precondition.as_deref(), Some("7"));
    assert!(decide(Periods::default(), &objects, day(9999)).due.is_empty());
}

#[test]
fn only_closed_incidents_are_due() {
    use IssueState::{Analyzing, Contained, Detected, Escalated, Failed, Remediating};
    for state in [Detected, Analyzing, Remediating, Contained, Escalated] {
        assert_eq!(due(&with_issue(&closed(0).state(state)), 99), [""; 0]);
    }
    assert_eq!(due(&with_issue(&incident()), 99), [""; 0]);
    assert_eq!(due(&with_issue(&incident().state(Failed)), 99), ["checkout-oom"]);
}

#[test]
fn later_undo_restarts_the_period() {
    let issue = closed(0);
    let undo =
        (plan().state(PlanState::Completed)).with(|plan| plan.status.as_mut().unwrap().completed_at = Some(day(9)));
    let mut objects = with_issue(&issue);
    objects.plans.push(&undo);
    assert_eq!((due(&objects, 19).len(), due(&objects, 20).len()), (0, 2));
}

#[test]
fn open_work_keeps_incident_and_events() {
    let (issue, waiting, pending) = (closed(0), plan().state(PlanState::WaitingApproval), request());
    let event = event("remediation_proposed").with(|event| event.spec.correlation_id = "checkout-oom".into());
    let mut objects = with_issue(&issue);
    objects.audit_events.push(&event);
    objects.plans.push(&waiting);
    assert_eq!(reason(&objects, 99), Some(Reason::OpenPlan));
    (objects.plans, objects.requests) = (Vec::new(), vec![&*pending]);
    assert_eq!(reason(&objects, 99), Some(Reason::OpenRequest));
    objects.requests.clear();
    assert_eq!(due(&objects, 99), ["checkout-oom", "audit-1"]);
    let open = incident();
    objects.issues = vec![&open];
    assert_eq!(due(&objects, 99), [""; 0]);
}

#[test]
fn unfinished_records_keep_the_incident() {
    let delivery = |state| {
        let entry =
            json!({"id": "1", "event": "resolved", "at": noon(), "channel": "a", "type": "slack", "state": state});
        closed(0).annotated("opsdeck.io/notifications", &json!({"deliveries": [entry]}).to_string())
    };
    let diagnosed = || (closed(0).labelled(MANAGED_BY_LABEL, MANAGER)).labelled(CAUSE_LABEL, "OutOfMemory");
    for (issue, expected) in [
        (delivery("pending"), Some(Reason::Undelivered)),
        (delivery("failed"), None),
        (diagnosed(), Some(Reason::ProblemRemains)),
        (diagnosed().annotated(RECOVERED_AT, "2026-09-24T12:00:00Z"), None),
    ] {
        assert_eq!(reason(&with_issue(&issue), 99), expected, "{:?}", issue.metadata);
    }
}

#[test]
fn objective_keeps_incidents_of_its_window() {
    let objective = objective().with(|objective| {
        let spec = &mut objective.spec;
        (spec.service_name, spec.enabled) = ("checkout".into(), true);
        (spec.target.window, spec.target.percentage) = ("30d".into(), 99.9);
    });
    let (own, other) = (closed(1), closed(1).on("Deployment", "cart"));
    let mut objects = with_issue(&own);
    objects.objectives.push(&objective);
    assert_eq!(reason(&objects, 30), Some(Reason::Objective));
    assert_eq!(reason(&objects, 32), None);
    objects.issues = vec![&other];
    assert_eq!(reason(&objects, 30), None);
}

#[test]
fn sla_keeps_the_incidents_it_averages() {
    let sla: IncidentSLA = parse(json!({"metadata": {"name": "gold", "namespace": "shop", "uid": "1"}, "spec": {}}));
    let clock = json!({"dueAt": noon(), "state": "met", "seconds": 60});
    let policy = json!({"namespace": "shop", "name": "gold"});
    let mut record = json!({"sla": {"policy": policy, "isActive": true, "response": clock, "resolution": clock}});
    let judged =
        |name: &str, record: &Value| (closed(0).named(name)).annotated("opsdeck.io/reminders", &record.to_string());
    let issues: Vec<_> = (0..=100).map(|number| judged(&number.to_string(), &record)).collect();
    let mut objects = Objects {
        issues: issues.iter().map(|issue| &**issue).collect(),
        ..Objects::default()
    };
    objects.policies.slas.push(Scoped {
        object: Arc::new(sla),
        namespace: None,
    });
    assert_eq!(due(&objects, 99), ["100"]);

    record["counts"] = json!([{"policy": "1", "batch": 1, "event": "incident"}]);
    let uncounted = judged("uncounted", &record);
    objects.issues = vec![&uncounted];
    assert_eq!(reason(&objects, 99), Some(Reason::Uncounted));
}

#[test]
fn owned_postmortem_is_detached_first() {
    let owner = |kind, name| json!({"apiVersion": "v1", "kind": kind, "name": name, "uid": name});
    let owners = json!([owner("Issue", "checkout-oom"), owner("ConfigMap", "archive")]);
    let (issue, postmortem) = (
        closed(0),
        postmortem().with(|it| it.metadata.owner_references = parse(owners)),
    );
    let mut objects = with_issue(&issue);
    objects.postmortems.push(&postmortem);
    assert_eq!(due(&objects, 99), ["pm-checkout-oom", "checkout-oom"]);
    let decision = decide(TEN_DAYS, &objects, day(99));
    assert_eq!(decision.counts(), [(Kind::Issue, 1)].into());
    let remaining = json!({"metadata": {"ownerReferences": [owner("ConfigMap", "archive")]}});
    assert!(matches!(&decision.due[0].changes[0].verb, Verb::Patch(patch) if *patch == remaining));
}

#[test]
fn old_objects_without_issue_are_due() {
    let (insight, old, new) = (insight(), anomaly("old", None, 0), anomaly("new", None, 95));
    let owners = json!([{"apiVersion": "v1", "kind": "ChaosExperiment", "name": "kill", "uid": "1"}]);
    let of_experiment =
        (request().state(ApprovalState::Approved)).with(|it| it.metadata.owner_references = parse(owners));
    let objects = Objects {
        insights: vec![&insight],
        anomalies: vec![&new, &old],
        requests: vec![&of_experiment],
        ..Objects::default()
    };
    assert_eq!(due(&objects, 99), ["checkout-oom-insight", "old"]);
}

#[test]
fn sign_outs_and_last_import_stay() {
    let events = [
        event("recording_imported").named("last-import"),
        event("recording_imported").named("import"),
        event("session_ended").named("sign-out"),
    ];
    let objects = Objects {
        audit_events: events.iter().map(|event| &**event).collect(),
        ..Objects::default()
    };
    assert_eq!(due(&objects, 10), [""; 0]);
    assert_eq!(due(&objects, 31), ["import"]);
    assert_eq!(due(&objects, 32), ["sign-out", "import"]);
}

#[test]
fn run_event_is_recognized_later() {
    let change = run_event(&[(Kind::Issue, 2)].into(), TEN_DAYS, Actor::default(), "shop", noon());
    let Verb::Create(manifest) = change.verb else {
        panic!("not a create")
    };
    let details = json!({"issues": "2", "keepIncidents": "10d", "keepAuditEvents": "10d"});
    assert_eq!(manifest["spec"]["details"], details);
    let event = parse(manifest);
    let objects = Objects {
        audit_events: vec![&event],
        ..Objects::default()
    };
    assert_eq!(decide(TEN_DAYS, &objects, day(11)).due[0].subject, Subject::RunEvent);
}

#[test]
fn only_the_operators_finalizer_is_removed() {
    let deleted = |finalizers| json!({"metadata": {"deletionTimestamp": noon(), "finalizers": finalizers}});
    let address = incident().address();
    let change = release(&address, &deleted(json!([ISSUE_FINALIZER, "backup"]))).unwrap();
    assert!(matches!(change.verb, Verb::Patch(patch) if patch["metadata"]["finalizers"] == json!(["backup"])));
    assert!(release(&address, &deleted(json!(["backup"]))).is_none());

    let terminating = |finalizer: &str| {
        closed(0).with(|issue| {
            issue.metadata.deletion_timestamp = parse(json!(noon()));
            issue.metadata.finalizers = Some(vec![finalizer.into()]);
        })
    };
    assert_eq!(due(&with_issue(&terminating(ISSUE_FINALIZER)), 99).len(), 1);
    assert_eq!(due(&with_issue(&terminating("backup")), 99).len(), 0);
}
