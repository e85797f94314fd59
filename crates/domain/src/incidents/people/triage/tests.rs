//! Tests actions on incidents of every state.

use super::*;
use json_patch::merge;
use opsdeck_resources::{Kind, Object, issue::annotation};
use opsdeck_testkit::fixtures::{Fixture, at, incident, noon, texts};
use proptest::prelude::*;
use serde_json::{Value, json};

/// Applies a planned write to an incident.
fn after(issue: &Issue, write: PlannedWrite) -> Issue {
    let mut object = serde_json::to_value(issue).unwrap();
    match write.verb {
        Verb::Patch(patch) => {
            assert_eq!(members(&patch), ["metadata"], "nothing but annotations");
            assert_eq!(members(&patch["metadata"]), ["annotations"]);
            merge(&mut object, &patch);
        }
        Verb::PatchStatus(patch) => {
            assert_eq!(members(&patch), ["status"]);
            merge(&mut object, &patch);
        }
        other => panic!("an incident is changed, not {other:?}"),
    }
    if let Some(then) = write.follow_up {
        let Verb::Patch(annotations) = then else {
            panic!("annotations, not {then:?}")
        };
        assert_eq!(members(&annotations), ["metadata"]);
        merge(&mut object, &annotations);
    }
    let Ok(Object::Issue(issue)) = Object::parse(Kind::Issue, object) else {
        panic!("still an issue")
    };
    (*issue).clone()
}

fn members(value: &Value) -> Vec<&str> {
    value.as_object().unwrap().keys().map(String::as_str).collect()
}

fn annotations_of(issue: &Issue) -> Vec<(&str, &str)> {
    let annotations = issue.metadata.annotations.iter().flatten();
    annotations.map(|(key, value)| (key.as_str(), value.as_str())).collect()
}

#[test]
fn acknowledge_replaces_annotations() {
    let seen = after(&incident(), acknowledge(&incident(), "ana", noon()));
    assert_eq!(
        annotations_of(&seen),
        [
            ("aiops.chatcli.io/acknowledged", "true"),
            ("aiops.chatcli.io/acknowledged-at", "2026-09-23T12:00:00Z"),
            ("aiops.chatcli.io/acknowledged-by", "ana"),
        ]
    );
    let again = acknowledge(&seen, "ben", at("2026-09-23T12:01:00Z"));
    assert_eq!(again.details, texts(&[("inPlaceOf", "ana")]));
    let seen = after(&seen, again);
    assert_eq!(
        last_changed_by(&seen),
        Some(ChangedBy {
            by: "ben".into(),
            at: Some(at("2026-09-23T12:01:00Z")),
        })
    );
}

#[test]
fn snooze_replaces_annotations() {
    let long = snooze(&incident(), SignedDuration::from_hours(8), "ana", noon());
    assert_eq!(long.details, texts(&[("until", "2026-09-23T20:00:00Z")]));
    let quiet = after(&incident(), long);
    let quiet = after(&quiet, snooze(&quiet, SignedDuration::from_secs(1), "ben", noon()));
    assert_eq!(
        annotations_of(&quiet),
        [
            ("aiops.chatcli.io/snoozed-by", "ben"),
            ("aiops.chatcli.io/snoozed-until", "2026-09-23T12:00:01Z"),
        ]
    );
}

#[test]
fn invalid_snooze_duration_is_rejected() {
    assert_eq!(snooze_length("1h30m"), Ok(SignedDuration::from_mins(90)));
    assert_eq!(snooze_length("2562047h"), Ok(SignedDuration::from_hours(2_562_047)));
    for (text, refusal) in [
        ("", SnoozeError::Invalid),
        ("1 month", SnoozeError::Invalid),
        ("30", SnoozeError::Invalid),
        ("1h or so", SnoozeError::Invalid),
        ("0", SnoozeError::NotPositive),
        ("-5m", SnoozeError::NotPositive),
    ] {
        assert_eq!(snooze_length(text), Err(refusal), "{text}");
    }
}

#[test]
fn resolve_writes_status_and_annotations() {
    let write = resolve(&incident(), "", "ana", noon()).unwrap();
    assert_eq!(
        write.details,
        texts(&[("attempts", "0"), ("resolution", "Manually resolved via dashboard")])
    );
    let Verb::PatchStatus(patch) = &write.verb else {
        panic!("of the status")
    };
    assert_eq!(
        *patch,
        json!({"status": {
            "state": "Resolved", "resolution": "Manually resolved via dashboard", "resolvedAt": "2026-09-23T12:00:00Z",
            "remediationAttempts": 0, "maxRemediationAttempts": 0,
            "conditions": [{
                "type": "opsdeck.io/Ended", "status": "True", "reason": "Manual", "message": "",
                "lastTransitionTime": "2026-09-23T12:00:00Z",
            }],
        }})
    );
    assert_eq!(
        annotations_of(&after(&incident(), write)),
        [
            ("aiops.chatcli.io/manual-resolution", "true"),
            ("aiops.chatcli.io/resolved-at", "2026-09-23T12:00:00Z"),
            ("aiops.chatcli.io/resolved-by", "ana"),
        ]
    );
}

#[test]
fn second_resolve_is_rejected() {
    let over = incident().resolved();
    assert_eq!(
        resolve(&over, "again", "ben", noon()).unwrap_err(),
        AlreadyResolved { by: None, at: None }
    );
    let contained = over
        .annotated("platform.chatcli.io/resolved-by", "human-action-after-containment")
        .with(|issue| issue.status.get_or_insert_default().resolved_at = Some(noon()));
    assert_eq!(
        resolve(&contained, "again", "ben", noon()).unwrap_err(),
        AlreadyResolved {
            by: Some("human-action-after-containment".into()),
            at: Some(noon()),
        }
    );
}

#[test]
fn reopen_restores_state_before_resolution() {
    for (before, expected) in [
        (incident(), IssueState::Detected),
        (incident().state(IssueState::Contained), IssueState::Contained),
        (incident().state(IssueState::Failed), IssueState::Detected),
    ] {
        let over = after(&before, resolve(&before, "fixed", "ana", noon()).unwrap());
        let write = reopen(&over, "still down", "ben", noon()).unwrap();
        let details = [
            ("reason", "still down"),
            ("resolution", "fixed"),
            ("resolvedBy", "ana"),
            ("state", expected.as_str()),
        ];
        assert_eq!(write.details, texts(&details));
        let reopened = after(&over, write);
        let status = reopened.status.clone().unwrap();
        assert_eq!((status.state, status.resolved_at), (expected, None));
        assert_eq!(status.resolution, "");
        assert_eq!(
            annotations_of(&reopened),
            [
                ("aiops.chatcli.io/reopen-reason", "still down"),
                ("aiops.chatcli.io/reopened-at", "2026-09-23T12:00:00Z"),
                ("aiops.chatcli.io/reopened-by", "ben"),
            ]
        );
        let again = after(&reopened, resolve(&reopened, "", "ana", noon()).unwrap());
        assert_eq!(again.annotation(annotation::REOPENED_BY), None);
    }
}

#[test]
fn undo_without_effect_is_rejected() {
    let undone = |issue: &Issue, what: Triage| {
        what.decide(issue, "ben", &opsdeck_api::access::Scope::Cluster, noon())
            .map(|_| ())
    };
    let seen = Err(TriageError::NothingToUndo("acknowledged"));
    let quiet = Err(TriageError::NothingToUndo("snoozed"));
    assert_eq!(undone(&incident(), Triage::Unacknowledge), seen);
    assert_eq!(undone(&incident(), Triage::Unsnooze), quiet);
    let open = Err(TriageError::NothingToUndo("resolved"));
    assert_eq!(undone(&incident(), Triage::Reopen("still down".into())), open);
    let (past, future) = ("2026-09-23T12:00:00Z", "2026-09-23T12:00:01Z");
    for (until, outcome) in [(past, quiet.clone()), ("soon", quiet), (future, Ok(()))] {
        let snoozed = incident().annotated(annotation::SNOOZED_UNTIL, until);
        assert_eq!(undone(&snoozed, Triage::Unsnooze), outcome, "{until}");
    }
    for (word, outcome) in [("false", seen), (" TRUE ", Ok(()))] {
        let marked = incident().annotated(annotation::ACKNOWLEDGED, word);
        assert_eq!(undone(&marked, Triage::Unacknowledge), outcome, "{word}");
    }
}

#[test]
fn reopened_foreign_incident_excludes_closed_time() {
    let (open, [end, relapse]) = (
        incident().state(IssueState::Detected),
        [30, 600].map(SignedDuration::from_mins),
    );
    let over = after(&open, resolve(&open, "fixed", "ana", noon() + end).unwrap());
    let reopened = after(&over, reopen(&over, "again", "ana", noon() + relapse).unwrap());
    let over = after(
        &reopened,
        resolve(&reopened, "", "ana", noon() + relapse + end).unwrap(),
    );
    assert_eq!(status::outage(&over).duration(), Some(end * 2));
}

#[test]
fn undo_is_audited() {
    let seen = after(&incident(), acknowledge(&incident(), "ana", noon()));
    let quiet = after(&seen, snooze(&seen, SignedDuration::from_hours(1), "ana", noon()));
    assert_eq!(
        unacknowledge(&quiet).unwrap().details,
        texts(&[("acknowledgedBy", "ana"), ("acknowledgedAt", "2026-09-23T12:00:00Z")])
    );
    assert_eq!(
        unsnooze(&quiet, noon()).unwrap().details,
        texts(&[("snoozedBy", "ana"), ("snoozedUntil", "2026-09-23T13:00:00Z")])
    );
}

fn incidents() -> impl Strategy<Value = Fixture<Issue>> {
    let states = prop::sample::select(vec![
        "",
        "Detected",
        "Analyzing",
        "Remediating",
        "Contained",
        "Escalated",
        "Failed",
    ]);
    (prop::option::of((states, any::<bool>(), 0..9i32)), any::<bool>()).prop_map(|(status, marked)| {
        let mut issue = incident();
        if marked {
            issue = issue
                .annotated("team", "shop")
                .annotated(annotation::ACKNOWLEDGED_BY, "zoe");
        }
        issue.with(|issue| {
            if let Some((state, human, attempts)) = status {
                let status = issue.status.get_or_insert_default();
                status.state = state.into();
                status.requires_human_action = human;
                status.required_action = "scale back".into();
                status.remediation_attempts = attempts;
            }
        })
    })
}

fn moments() -> impl Strategy<Value = Timestamp> {
    (0..4_000_000_000i64, 0..1_000_000_000i32).prop_map(|(seconds, nanos)| Timestamp::new(seconds, nanos).unwrap())
}

proptest! {
    #[test]
    fn resolve_keeps_other_fields(issue in incidents(), how in "\\PC{0,20}", by in "[a-z]{1,8}", now in moments()) {
        let over = after(&issue, resolve(&issue, &how, &by, now).unwrap());
        let (before, status) = (issue.status.clone().unwrap_or_default(), over.status.clone().unwrap());
        prop_assert_eq!(status.state, IssueState::Resolved);
        prop_assert_eq!(&status.resolution, if how.is_empty() { opsdeck_api::incident::DEFAULT_RESOLUTION } else { &how });
        prop_assert_eq!(status.requires_human_action, before.requires_human_action);
        prop_assert_eq!(status.required_action, before.required_action);
        prop_assert_eq!(status.remediation_attempts, before.remediation_attempts);
        prop_assert_eq!(&over.spec, &issue.spec);
        let second = resolve(&over, "again", "somebody else", now).unwrap_err();
        prop_assert_eq!(second.by, Some(by));
        let closed_at = status::closed_at(&issue).unwrap_or(now);
        prop_assert_eq!(second.at.map(moment::format), Some(moment::format(closed_at)));
    }

    #[test]
    fn acknowledge_and_snooze_are_independent(issue in incidents(), by in "[a-z]{1,8}", now in moments(), seconds in 1..2_592_000i64) {
        let seen = after(&issue, acknowledge(&issue, &by, now));
        let quiet = after(&seen, snooze(&seen, SignedDuration::from_secs(seconds), &by, now));
        prop_assert_eq!((&quiet.spec, &quiet.status), (&issue.spec, &issue.status));
        prop_assert_eq!(quiet.annotation(annotation::ACKNOWLEDGED_BY), Some(&*by));
        let before = annotations_of(&issue);
        for (key, value) in before.iter().filter(|(key, _)| !key.starts_with("aiops.chatcli.io/")) {
            prop_assert_eq!(quiet.annotation(key), Some(*value));
        }
        let until: Timestamp = quiet.annotation(annotation::SNOOZED_UNTIL).unwrap().parse().unwrap();
        prop_assert_eq!(until.as_second() - now.as_second(), seconds);
    }

    /// Undoing acknowledge and snooze restores the incident.
    #[test]
    fn undo_restores_incident(issue in incidents(), by in "[a-z]{1,8}", now in moments(), seconds in 1..2_592_000i64) {
        let seen = after(&issue, acknowledge(&issue, &by, now));
        let quiet = after(&seen, snooze(&seen, SignedDuration::from_secs(seconds + 1), &by, now));
        let loud = after(&quiet, unsnooze(&quiet, now).unwrap());
        let undone = after(&loud, unacknowledge(&loud).unwrap());
        let ours = annotations_of(&undone).into_iter().filter(|(key, _)| key.starts_with("aiops.chatcli.io/")).count();
        prop_assert_eq!(ours, 0);
        prop_assert_eq!((&undone.spec, &undone.status), (&issue.spec, &issue.status));
        prop_assert_eq!(undone.annotation("team"), issue.annotation("team"));
    }

    #[test]
    fn positive_durations_are_accepted(minutes in -100_000..100_000i64) {
        let taken = snooze_length(&format!("{minutes}m"));
        prop_assert_eq!(taken.is_ok(), minutes > 0);
    }
}

#[test]
fn resolving_failed_incident_keeps_its_end() {
    let failed = incident().created("2026-07-25T12:00:00Z").state(IssueState::Failed);
    let write = resolve(&failed, "", "ana", noon()).unwrap();
    let Verb::PatchStatus(patch) = write.verb else {
        panic!("not a status: {:?}", write.verb);
    };
    assert_eq!(patch["status"]["resolvedAt"], "2026-07-25T12:00:00Z");
}

#[test]
fn time_before_reopening_is_no_outage() {
    let (recovery, later) = (
        noon() + SignedDuration::from_mins(5),
        noon() + SignedDuration::from_hours(96),
    );
    let over = (incident().state(IssueState::Resolved)).annotated(annotation::RECOVERED_AT, &recovery.to_string());
    let reopened = after(&over, reopen(&over, "again", "ben", later).unwrap());
    assert_eq!(annotations::served_periods(&reopened), [(recovery, later)]);
}
