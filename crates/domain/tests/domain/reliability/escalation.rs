use super::world::{World, minute, scoped};
use jiff::SignedDuration;
use opsdeck_domain::{
    incidents::{people::triage::Triage, record::impact::with_found_severity},
    notifications::{
        reminder::{self, Audience, Scoped, escalation},
        routing::route::Route,
    },
    storage::stored::keys,
};
use opsdeck_resources::{ChannelType, EscalationPolicy, EscalationPolicyStatus, Typed as _};
use opsdeck_testkit::fixtures::incident;
use serde_json::{Value, json};
use std::sync::Arc;

const LEVEL: &str = "platform.chatcli.io/escalation-level";

pub(crate) fn policy(namespace: &str, name: &str, mut spec: Value) -> Scoped<EscalationPolicy> {
    let target = |kind, name| json!({"type": kind, "name": name});
    spec["levels"] = json!([
        {"name": "on-call", "timeoutMinutes": 10, "targets": [target("oncall", "primary")]},
        {"name": "team", "timeoutMinutes": 20, "targets": [target("channel", "chat")], "notifyChannels": ["pager"]},
        {"name": "managers", "targets": [target("team", "sre"), target("user", "bo")], "repeatIntervalMinutes": 30},
    ]);
    scoped(namespace, name, spec)
}

pub(crate) fn world() -> World {
    let mut world = World::new();
    world.policies.escalations = vec![policy("shop", "night", json!({}))];
    world
}

fn route(name: &str, namespace: &str) -> Route {
    Route {
        id: name.into(),
        name: name.into(),
        kind: ChannelType::Webhook,
        policy: None,
        namespaces: Some(vec![namespace.into()]),
        rules: Vec::new(),
        throttle: None,
        templates: Default::default(),
        since: minute(0),
        sent_about_deleted: Vec::new(),
        owners: Vec::new(),
        has_buttons: false,
        groups_pages: true,
        installation: String::new(),
        settings: String::new(),
    }
}

fn store_status(world: &mut World) -> EscalationPolicyStatus {
    let status = escalation::status(&world.policies.escalations[0], &[&world.tracked()], &[], world.now);
    Arc::make_mut(&mut world.policies.escalations[0].object).status = Some(status.clone());
    status
}

#[test]
fn failed_incident_is_not_escalated() {
    let mut world = world();
    world.run_until(5);
    world.patch(json!({"status": {"state": "Failed"}}));
    world.run_until(95);
    assert_eq!(world.minutes(), [0]);
    assert!(reminder::progress(&world.issue).escalation.unwrap().stopped);
}

#[test]
fn levels_advance_and_the_last_repeats() {
    let mut world = world();
    world.run_until(95);
    assert_eq!(
        world.messages(),
        [
            "0 Not acknowledged. Level 1 of 3 (on-call): oncall primary",
            "10 Not acknowledged within 10m. Level 2 of 3 (team)",
            "30 Not acknowledged within 20m. Level 3 of 3 (managers): team sre, user bo",
            "60 Still not acknowledged. Level 3 of 3 (managers): team sre, user bo",
            "90 Still not acknowledged. Level 3 of 3 (managers): team sre, user bo",
        ]
    );
    let [first, second] = [&world.sent[0], &world.sent[1]].map(|sent| (sent.is_first_level, &sent.audience));
    assert_eq!(first, (true, &Audience::Rules));
    assert_eq!(
        second,
        (false, &Audience::Channels(vec!["chat".into(), "pager".into()]))
    );
    assert_eq!((world.issue.annotation(LEVEL), world.audits.len()), (Some("2"), 3));
}

#[test]
fn acknowledgement_stops_until_it_is_removed() {
    let mut world = world();
    world.act(15, Triage::Acknowledge);
    assert_eq!(reminder::reminders(&world.issue), []);
    assert!(reminder::progress(&world.issue).escalation.unwrap().stopped);
    world.act(100, Triage::Unacknowledge);
    world.run_until(125);
    assert_eq!(world.minutes(), [0, 10, 100, 120]);
    assert_eq!(world.sent[2].text, "No longer acknowledged. Level 2 of 3 (team)");
}

#[test]
fn snooze_restarts_the_time_of_the_level() {
    let mut world = world();
    world.act(9, Triage::Snooze(SignedDuration::from_mins(60)));
    world.run_until(80);
    assert_eq!(world.minutes(), [0, 79]);
}

#[test]
fn reopened_incident_starts_at_first_level() {
    let mut world = world();
    world.act(15, Triage::Resolve(String::new()));
    assert_eq!(world.issue.annotation(LEVEL), None);
    world.act(50, Triage::Reopen("back".into()));
    world.run_until(65);
    assert_eq!(world.minutes(), [0, 10, 50, 60]);
    assert!(world.sent[2].is_first_level);
}

#[test]
fn past_time_causes_no_burst() {
    let mut world = world();
    world.patch(json!({"status": {"state": "Detected", "detectedAt": minute(-5000)}}));
    world.now = minute(600);
    world.run_until(605);
    world.now = minute(900);
    world.run_until(925);
    assert_eq!(world.minutes(), [600, 900, 920]);
}

#[test]
fn chaos_and_imported_incidents_never_escalate() {
    let periods = serde_json::json!([[minute(0), minute(200)]]).to_string();
    let chaos = incident()
        .raised_by_experiment("pod-kill")
        .annotated(keys::DRILLED, &periods);
    for issue in [chaos, incident().annotated(keys::IMPORTED_AT, "2026-09-23T12:00:00Z")] {
        let mut world = world();
        world.issue = (*issue).clone();
        world.run_until(100);
        assert_eq!(world.issue, *issue);
    }
}

#[test]
fn level_of_the_operator_is_continued() {
    let mut world = world();
    world.annotate(LEVEL, "1");
    world.annotate("platform.chatcli.io/escalation-policy", "night");
    world.run_until(25);
    assert_eq!(world.minutes(), [20]);
    assert_eq!(world.issue.annotation(LEVEL), Some("2"));
}

#[test]
fn nearest_matching_policy_wins() {
    let critical = || json!({"severities": ["critical"]});
    let of_owner = |name, owner: &str| {
        let mut policy = policy("shop", name, json!({}));
        Arc::make_mut(&mut policy.object).metadata.annotations =
            Some([("opsdeck.io/owners".into(), owner.into())].into());
        policy
    };
    let mut by_preference = vec![
        of_owner("zz-owner", "data, pay"),
        policy("shop", "z-severity", critical()),
        policy(
            "shop",
            "y-default",
            json!({"severities": ["low"], "defaultPolicy": true}),
        ),
        policy("opsdeck", "x-cluster", critical()),
        policy("opsdeck", "w-any", json!({})),
    ];
    let never = [
        of_owner("a-other-owner", "data"),
        policy("media", "a-elsewhere", critical()),
        policy("shop", "a-low", json!({"severities": ["low"]})),
        policy("shop", "a-disabled", json!({"enabled": false})),
        scoped("shop", "a-empty", critical()),
    ];
    loop {
        let mut world = World::new();
        world.patch(json!({"metadata": {"labels": {"opsdeck.io/owner": "pay"}}}));
        world.policies.escalations = [&never[..], &by_preference].concat();
        world.settle();
        let chosen = world.issue.annotation("platform.chatcli.io/escalation-policy");
        assert_eq!(chosen, by_preference.first().map(|policy| policy.object.name()));
        if chosen.is_none() {
            break;
        }
        by_preference.remove(0);
    }
}

#[test]
fn namespace_policy_leaves_nodes_to_the_cluster() {
    let mut world = world();
    world
        .policies
        .escalations
        .push(policy("opsdeck", "platform", json!({})));
    world.patch(json!({"spec": {"resource": {"kind": "Node", "name": "one", "namespace": ""}}}));
    world.settle();
    assert_eq!(
        reminder::progress(&world.issue).escalation.unwrap().policy.name,
        "platform"
    );
}

#[test]
fn changed_policy_is_followed() {
    let mut world = world();
    world.run_until(35);
    let levels = &mut Arc::make_mut(&mut world.policies.escalations[0].object).spec.levels;
    levels.truncate(1);
    world.run_until(100);
    assert_eq!(world.issue.annotation(LEVEL), Some("0"));
    world.policies.escalations.clear();
    world.settle();
    assert_eq!((world.issue.annotation(LEVEL), world.sent.len()), (None, 3));
}

#[test]
fn endless_repeats_keep_the_record_small() {
    let mut world = world();
    world.run_until(3000);
    assert_eq!(
        (world.sent.len(), reminder::progress(&world.issue).reminders.len()),
        (102, 20)
    );
}

#[test]
fn total_counts_each_escalation_once() {
    let mut world = world();
    world.act(15, Triage::Acknowledge);
    let status = store_status(&mut world);
    let active = &status.active_escalations[0];
    assert_eq!((active.current_level, &*active.acknowledged_by), (1, "ana"));
    assert_eq!(store_status(&mut world), status);

    world.act(20, Triage::Unacknowledge);
    world.act(21, Triage::Resolve(String::new()));
    let status = store_status(&mut world);
    assert_eq!((status.total_escalations, status.active_escalations.len()), (1, 0));
    assert!(!world.tracked().is_needed(&world.policies));

    // The leader dies between the write of the incident and that of the total.
    world.act(22, Triage::Reopen("back".into()));
    world.act(23, Triage::Resolve(String::new()));
    assert!(world.tracked().is_needed(&world.policies));
    assert_eq!(store_status(&mut world).total_escalations, 2);
    assert_eq!(store_status(&mut world).total_escalations, 2);
}

#[test]
fn condition_names_the_problem() {
    let reason = |policy: &Scoped<EscalationPolicy>, pager_namespace| {
        let routes = [route("chat", "shop"), route("pager", pager_namespace)];
        escalation::status(policy, &[], &routes, minute(0))
            .conditions
            .remove(0)
            .reason
    };
    let valid = policy("shop", "night", json!({}));
    assert_eq!(reason(&valid, "shop"), "Valid");
    assert_eq!(reason(&valid, "media"), "UnknownChannel");
    assert_eq!(reason(&scoped("shop", "empty", json!({})), "shop"), "InvalidLevels");
    let hasty = json!({"levels": [{"name": "a", "timeoutMinutes": 0}, {"name": "b"}]});
    assert_eq!(reason(&scoped("shop", "hasty", hasty), "shop"), "InvalidLevels");
}

#[test]
fn label_of_drill_silences_no_escalation() {
    let (mut plain, mut labelled) = (world(), world());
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

/// Returns an incident that a policy for critical ones escalates.
fn shared_cause(affects_others: bool) -> World {
    let mut world = World::new();
    world.policies.escalations = vec![policy("opsdeck", "night", json!({"severities": ["critical"]}))];
    let ended_at = (!affects_others).then(|| minute(0));
    let spread = json!({"severity": "critical", "isOfTenant": true, "namespaces": {"bank": []}, "endedAt": ended_at});
    world.annotate(keys::IMPACT, &json!({"spread": spread}).to_string());
    world
}

#[test]
fn snooze_keeps_outage_of_others_escalating() {
    for (affects_others, expected) in [(true, vec![0, 10, 30]), (false, vec![0])] {
        let mut world = shared_cause(affects_others);
        world.act(1, Triage::Snooze(SignedDuration::from_hours(24)));
        world.run_until(35);
        assert_eq!(world.minutes(), expected);
    }
}

#[test]
fn lower_severity_keeps_outage_of_others_escalating() {
    for (affects_others, expected) in [(true, vec![0, 10, 30]), (false, vec![0])] {
        let mut world = shared_cause(affects_others);
        world.run_until(1);
        let correction = json!({"severity": "low", "originalSeverity": "critical", "by": "ana", "at": minute(1)});
        world.annotate(keys::CORRECTION, &correction.to_string());
        world.patch(json!({"spec": {"severity": "low"}}));
        world.issue = Arc::unwrap_or_clone(with_found_severity(Arc::new(world.issue.clone())));
        world.run_until(35);
        assert_eq!(world.minutes(), expected);
    }
}
