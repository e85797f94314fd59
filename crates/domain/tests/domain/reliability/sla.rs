use super::{
    escalation::policy,
    world::{World, minute, scoped},
};
use jiff::Timestamp;
use opsdeck_api::{
    incident::CommentKind,
    reminder::DeadlineState::{self, Breached, Met, Running},
};
use opsdeck_domain::{
    access::principal::Principal,
    fixes::{FixRecord, IncidentRef, Origin, Proposed},
    incidents::people::{judgement, triage::Triage},
    notifications::reminder::{self, Audience, sla},
    storage::stored::keys,
};
use opsdeck_resources::{IncidentSLAStatus, Typed as _};
use opsdeck_testkit::fixtures::{at, incident, plan, request};
use serde_json::{Value, json};
use std::sync::Arc;

const VIOLATED: &str = "platform.chatcli.io/sla-violated";

/// Returns an incident with an SLA of 20 minutes and 2 hours, unless `changes` says otherwise.
pub(crate) fn world(changes: Value) -> World {
    let mut spec = json!({"severity": "critical", "responseTime": "20m", "resolutionTime": "2h"});
    (spec.as_object_mut().unwrap()).extend(changes.as_object().unwrap().clone());
    let mut world = World::new();
    world.policies.slas = vec![scoped("opsdeck", "gold", spec)];
    world
}

fn states(world: &World) -> [DeadlineState; 2] {
    let sla = reminder::progress(&world.issue).sla.unwrap();
    [sla.response.state, sla.resolution.state]
}

fn store_status(world: &mut World) -> IncidentSLAStatus {
    let (policies, recent) = (&world.policies, [&world.issue].into_iter());
    let status = sla::status(
        &policies.slas[0],
        &[&world.tracked()],
        recent,
        (policies, &[]),
        world.now,
    );
    Arc::make_mut(&mut world.policies.slas[0].object).status = Some(status.clone());
    status
}

fn proposal(origin: Origin, at: Timestamp) -> String {
    let incident = IncidentRef::of(&incident());
    let target = incident.problem.clone();
    let proposal = Proposed {
        origin,
        target,
        actions: Vec::new(),
        reason: String::new(),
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
    json!(FixRecord::new(incident, proposal, at)).to_string()
}

#[test]
fn warning_and_breach_come_on_time() {
    let mut world = world(json!({"notificationPolicyRef": "managers"}));
    world.run_until(500);
    assert_eq!(
        world.messages(),
        [
            r#"15 Nobody has reacted yet, and 5m of the 20m that the SLA "gold" allows are left."#,
            r#"20 Nobody has reacted within the 20m that the SLA "gold" allows."#,
            r#"90 Not resolved yet, and 30m of the 2h that the SLA "gold" allows are left."#,
            r#"120 Not resolved within the 2h that the SLA "gold" allows."#,
        ]
    );
    assert_eq!(world.sent[1].audience, Audience::Policy("managers".into()));
    assert_eq!(world.issue.annotation(VIOLATED), Some("response,resolution"));
    assert_eq!(world.audits.len(), 2);
}

#[test]
fn comment_of_commenter_is_no_reaction() {
    let mut world = world(json!({}));
    world.act(7, Triage::Comment("any news?".into(), CommentKind::Commenter));
    world.run_until(60);
    assert_eq!(states(&world)[0], Breached);
}

#[test]
fn each_reaction_of_a_person_counts() {
    let actions = [
        Triage::Acknowledge,
        Triage::Comment("looking".into(), CommentKind::Note),
        Triage::Comment("looking".into(), CommentKind::Status),
        Triage::Assign("bo".into()),
        Triage::Resolve(String::new()),
    ];
    let mut worlds = Vec::new();
    for action in actions {
        let mut world = world(json!({}));
        world.act(7, action);
        worlds.push(world);
    }
    let (mut voted, mut proposed) = (world(json!({})), world(json!({})));
    voted.requests = vec![(*request().vote("ana", "rejected", "no", "2026-09-23T12:07:00Z")).clone()];
    let record = proposal(Origin::Person(Principal::key("ana")), minute(7));
    proposed.plans = vec![(*plan().annotated(keys::FIX, &record)).clone()];
    for mut world in worlds.into_iter().chain([voted, proposed]) {
        world.run_until(60);
        assert_eq!((states(&world)[0], world.sent.len()), (Met, 0));
        assert_eq!(store_status(&mut world).average_response_time, "7m");
    }
}

#[test]
fn automation_is_no_reaction() {
    let mut world = world(json!({}));
    world.patch(json!({"status": {"state": "Remediating"}}));
    world.requests = vec![(*request().vote("auto-policy", "approved", "", "2026-09-23T12:01:00Z")).clone()];
    world.plans = vec![(*plan().annotated(keys::FIX, &proposal(Origin::Rules, minute(1)))).clone()];
    world.run_until(20);
    assert_eq!(states(&world), [Breached, Running]);
}

#[test]
fn early_recovery_is_no_breach() {
    let mut world = world(json!({}));
    world.run_until(18);
    world.recover();
    world.run_until(500);
    let status = store_status(&mut world);
    assert_eq!(states(&world), [Met, Met]);
    assert_eq!((status.total_issues_tracked, status.compliance_percentage), (1, 100.0));
    assert_eq!(
        (&*status.average_response_time, &*status.average_resolution_time),
        ("", "18m")
    );
}

#[test]
fn time_while_resolved_does_not_count() {
    let mut world = world(json!({}));
    world.act(10, Triage::Resolve(String::new()));
    world.act(1000, Triage::Reopen("back".into()));
    world.run_until(2000);
    assert_eq!(world.minutes(), [1080, 1110]);
    assert_eq!(store_status(&mut world).total_issues_tracked, 1);
}

#[test]
fn business_hours_follow_daylight_saving() {
    let hours = json!({"timezone": "Europe/Berlin", "startHour": 9, "endHour": 17});
    let spec = json!({"responseTime": "2h", "resolutionTime": "1d", "businessHoursOnly": true, "businessHours": hours});
    let mut world = world(spec);
    // Friday at 16:00 in Berlin. Summer time ends on Sunday.
    world.issue = (*incident().critical().created("2026-10-23T14:00:00Z")).clone();
    world.now = at("2026-10-23T14:00:00Z");
    assert_eq!(world.settle(), Some(at("2026-10-26T08:30:00Z")));
    let sla = reminder::progress(&world.issue).sla.unwrap();
    assert_eq!(sla.response.due_at, "2026-10-26T09:00:00Z");
    assert_eq!(sla.resolution.due_at, "2026-10-28T15:00:00Z");
    world.now = at("2026-10-26T08:45:00Z");
    world.recover();
    world.settle();
    assert_eq!(store_status(&mut world).average_resolution_time, "1h45m");
}

#[test]
fn own_incidents_count_from_their_creation() {
    for (manager, expected) in [("opsdeck", Running), ("others", Breached)] {
        let mut world = world(json!({}));
        world.issue = (*incident().critical().labelled("app.kubernetes.io/managed-by", manager)).clone();
        world.patch(json!({"status": {"state": "Detected", "detectedAt": minute(-30)}}));
        world.settle();
        assert_eq!(states(&world), [expected, Running]);
    }
}

#[test]
fn new_sla_records_old_breaches_silently() {
    let mut world = world(json!({}));
    world.now = minute(30);
    world.run_until(500);
    assert_eq!((states(&world), world.minutes()), ([Breached, Breached], vec![90, 120]));
}

#[test]
fn incident_that_ended_earlier_is_not_judged() {
    let mut world = world(json!({}));
    world.patch(json!({"status": {"state": "Resolved", "detectedAt": minute(-900), "resolvedAt": minute(-90)}}));
    let before = world.issue.clone();
    world.settle();
    assert_eq!(world.issue, before);
}

#[test]
fn breach_during_an_outage_is_recorded() {
    let mut world = world(json!({}));
    world.settle();
    world.now = minute(200);
    world.recover();
    world.settle();
    let status = store_status(&mut world);
    assert_eq!(
        (status.total_violations, status.active_violations, world.sent.len()),
        (2, 0, 0)
    );
    let last = &status.recent_violations[1];
    assert_eq!(
        (&*last.elapsed, &*last.threshold, last.violated_at),
        ("3h20m", "2h", Some(minute(120)))
    );
}

#[test]
fn violation_is_counted_once() {
    let mut world = world(json!({}));
    world.run_until(25);
    let status = store_status(&mut world);
    assert_eq!(
        (
            status.total_violations,
            status.active_violations,
            status.compliance_percentage
        ),
        (1, 1, 0.0)
    );
    assert_eq!(status.conditions[1].reason, "responseViolation");
    world.run_until(30);
    assert_eq!(store_status(&mut world), status);
    world.act(40, Triage::Resolve(String::new()));
    let status = store_status(&mut world);
    assert_eq!((status.total_violations, status.active_violations), (1, 0));
    assert_eq!(status.average_response_time, "40m");
}

#[test]
fn violation_of_the_operator_is_not_recounted() {
    let mut world = world(json!({}));
    world.annotate(VIOLATED, "response");
    world.run_until(60);
    let status = store_status(&mut world);
    assert_eq!(
        (status.total_violations, status.active_violations, world.sent.len()),
        (0, 1, 0)
    );
}

#[test]
fn breach_starts_the_named_escalation() {
    let mut world = world(json!({"escalationPolicyRef": "after-breach"}));
    world.policies.escalations = vec![policy("opsdeck", "after-breach", json!({"severities": ["low"]}))];
    world.run_until(19);
    assert_eq!(reminder::progress(&world.issue).escalation, None);
    world.run_until(30);
    assert_eq!(reminder::progress(&world.issue).escalation.unwrap().level, 2);
}

#[test]
fn invalid_sla_is_a_condition() {
    let hours = json!({"businessHoursOnly": true, "businessHours": {"timezone": "Mars/Olympus"}});
    for (changes, reason, is_judged) in [
        (json!({"resolutionTime": "2d12h"}), "Valid", true),
        (json!({"responseTime": "0s"}), "InvalidDuration", false),
        (json!({"resolutionTime": "soon"}), "InvalidDuration", false),
        (hours, "InvalidBusinessHours", false),
        (json!({"notificationPolicyRef": "typo"}), "UnknownPolicy", true),
    ] {
        let mut world = world(changes);
        world.settle();
        assert_eq!(store_status(&mut world).conditions[0].reason, reason);
        assert_eq!(reminder::progress(&world.issue).sla.is_some(), is_judged, "{reason}");
    }
}

#[test]
fn failed_incident_meets_no_promise() {
    let mut world = world(json!({}));
    world.run_until(5);
    world.patch(json!({"status": {"state": "Failed"}}));
    world.run_until(300);
    let sla = reminder::progress(&world.issue).sla;
    assert!(sla.is_none_or(|sla| [sla.response.state, sla.resolution.state] == [Running; 2]));
}

#[test]
fn breach_waits_for_end_of_drill() {
    let mut world = world(json!({}));
    world.run_until(1);
    let drilled = incident().raised_by_experiment("kill");
    world.issue.metadata.labels.clone_from(&drilled.metadata.labels);
    world.annotate("opsdeck.io/drilled", &json!([[minute(0), minute(30)]]).to_string());
    world.run_until(30);
    assert_eq!(states(&world), [Running, Running]);
    world.issue.metadata.labels.clone_from(&incident().metadata.labels);
    world.run_until(31);
    assert_eq!(states(&world), [Breached, Running]);
    assert_eq!(world.minutes(), [30]);
}

#[test]
fn label_of_drill_silences_no_breach() {
    let (mut plain, mut labelled) = (world(json!({})), world(json!({})));
    labelled
        .issue
        .metadata
        .labels
        .clone_from(&incident().raised_by_experiment("kill").metadata.labels);
    plain.run_until(100);
    labelled.run_until(100);
    assert!(!plain.minutes().is_empty());
    assert_eq!(labelled.minutes(), plain.minutes());
}

#[test]
fn dismissal_takes_back_the_violation() {
    let mut world = world(json!({}));
    world.run_until(30);
    assert_eq!(store_status(&mut world).total_violations, 1);
    let dismissal = judgement::dismiss(&world.issue, "Load test", "mira", world.now).unwrap();
    world.issue = super::world::apply(&world.issue, &dismissal.verb);
    world.settle();
    let status = store_status(&mut world);
    assert_eq!((status.total_issues_tracked, status.total_violations), (0, 0));
}
