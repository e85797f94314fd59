use super::{DAY, minute};
use jiff::SignedDuration;
use opsdeck_api::tracker::{TrackedStage, TrackerIssue};
use opsdeck_domain::{
    fixes::signature::Signer,
    maintenance::retention::{self, Objects, Periods, Reason},
    postmortem::{
        follow_ups,
        tracker::{
            self, LinkError, PullRequestLink, Subject, Tracked,
            decision::{Merge, Progress},
            link_pull_request,
        },
    },
    storage::planned_write::PlannedWrite,
};
use opsdeck_resources::{Issue, PostMortem, StringMap, Typed as _, Verb};
use opsdeck_testkit::fixtures::{incident, postmortem};
use serde_json::{Value, json};

fn signer() -> Signer {
    Signer::new(b"key")
}

fn link(number: u64) -> PullRequestLink {
    PullRequestLink {
        repository: "https://git.test/acme/web".into(),
        number,
        url: format!("https://git.test/acme/web/pulls/{number}"),
        by: "ana".into(),
    }
}

fn annotations(write: PlannedWrite) -> Option<StringMap> {
    let Verb::Patch(mut patch) = write.verb else {
        panic!("the write is no patch");
    };
    serde_json::from_value(patch["metadata"]["annotations"].take()).unwrap()
}

fn opened(subject: &impl Subject, follow_up: &str) -> Tracked {
    let request = Tracked::requested(subject, follow_up, ("Deployment".into(), "web".into()), minute(0));
    request.opened(TrackerIssue::default(), &subject.address(), &signer())
}

/// Returns the record of an issue whose pull request 7 has reached `stage`.
fn followed(subject: &impl Subject, follow_up: &str, stage: TrackedStage) -> Tracked {
    let (mut tracked, at) = (opened(subject, follow_up), Some(minute(10)));
    let progress = Progress {
        stage,
        linked_at: minute(1),
        merge: Some(Merge {
            commit: "c41d7e0".into(),
            at: minute(2),
        }),
        deployed_at: at,
        healthy_at: at,
        quiet_since: at,
        watched_at: at,
        ended_at: at,
    };
    tracked.set_fix(link(7), progress, None, &subject.address(), &signer());
    tracked
}

fn with_record(tracked: &Tracked) -> Issue {
    let mut issue = Issue::clone(&incident().resolved());
    issue.metadata.annotations = annotations(issue.store("", Some(tracked)).unwrap());
    issue
}

fn edited(tracked: &Tracked, pointer: &str, value: Value) -> Tracked {
    let mut stored = json!(tracked);
    *stored.pointer_mut(pointer).unwrap() = value;
    serde_json::from_value(stored).unwrap()
}

/// Returns the record after the link, or None if nothing is written.
fn linked(tracked: &Tracked, number: u64) -> Result<Option<Tracked>, LinkError> {
    let mut issue = with_record(tracked);
    let Some(write) = link_pull_request(&issue, "", &link(number), &signer(), minute(20))? else {
        return Ok(None);
    };
    issue.metadata.annotations = annotations(write);
    Ok(tracker::find(&issue, "").unwrap())
}

#[test]
fn link_keeps_signature_of_issue() {
    let (address, before) = (incident().address(), opened(&*incident(), ""));
    let after = linked(&before, 7).unwrap().unwrap();
    assert_eq!(after.signature, before.signature);
    assert!(after.is_signed(&address, &signer()) && after.has_signed_fix(&address, &signer()));
    let shown = after.issue.as_ref().unwrap().fix.as_ref().unwrap();
    assert_eq!((shown.number, shown.stage), (7, TrackedStage::Linked));
    assert_eq!(linked(&after, 7).unwrap(), None);
}

#[test]
fn other_link_starts_from_the_beginning() {
    let failed = followed(&*incident(), "", TrackedStage::Failed);
    let fix = linked(&failed, 8).unwrap().unwrap().fix.unwrap();
    assert_eq!((fix.link.number, fix.progress), (8, Progress::linked(minute(20))));
}

#[test]
fn link_signs_nothing_forged() {
    let record = followed(&*incident(), "", TrackedStage::Merged);
    let other_issue = edited(&record, "/issue/number", json!(99));
    assert!(matches!(linked(&other_issue, 8), Err(LinkError::NotSigned)));
    let further = edited(&record, "/fix/progress/stage", json!("Deployed"));
    let fix = linked(&further, 7).unwrap().unwrap().fix.unwrap();
    assert_eq!(fix.progress, Progress::linked(minute(20)));
    let deleted = edited(&record, "/issue/state", json!("Deleted"));
    assert!(matches!(linked(&deleted, 8), Err(LinkError::NoIssue)));
}

#[test]
fn signature_covers_each_member_of_fix() {
    fn leaves(pointer: String, value: &Value) -> Vec<(String, Value)> {
        match value.as_object() {
            Some(members) => (members
                .iter()
                .flat_map(|(name, it)| leaves(format!("{pointer}/{name}"), it)))
            .collect(),
            None => vec![(pointer, value.clone())],
        }
    }
    let (address, record) = (incident().address(), followed(&*incident(), "", TrackedStage::Deployed));
    assert!(record.has_signed_fix(&address, &signer()));
    let mut members = leaves("/fix".into(), &json!(record.fix));
    members.push(("/issue/number".into(), json!(0)));
    assert_eq!(members.len(), 15);
    for (pointer, value) in members {
        let other = if value.is_number() {
            json!(99)
        } else {
            json!(minute(99))
        };
        assert!(
            !edited(&record, &pointer, other).has_signed_fix(&address, &signer()),
            "{pointer}"
        );
    }
    assert!(!record.has_signed_fix(&incident().named("other").address(), &signer()));
}

#[test]
fn retention_waits_for_outcome() {
    let reason = |issue: &Issue, postmortems: Vec<&PostMortem>, days: i64| {
        let periods = Periods {
            incidents: Some(SignedDuration::from_mins(7 * DAY)),
            audit_events: None,
        };
        let objects = Objects {
            issues: vec![issue],
            postmortems,
            ..Objects::default()
        };
        let decision = retention::decide(periods, &objects, minute(days * DAY));
        assert_eq!(decision.due.len() + decision.kept.len(), 1);
        decision.kept.first().map(|(_, reason)| *reason)
    };
    for (stage, days, expected) in [
        (TrackedStage::Merged, 20, Some(Reason::FollowedFix)),
        (TrackedStage::NotSeen, 20, None),
        (TrackedStage::Abandoned, 20, None),
        (TrackedStage::Linked, 40, None),
    ] {
        let issue = with_record(&followed(&*incident(), "", stage));
        assert_eq!(reason(&issue, Vec::new(), days), expected, "{stage:?}");
    }
    let mut review = PostMortem::clone(&postmortem());
    review.status.get_or_insert_default().prevention_actions = vec!["Bound the cache".into()];
    let id = follow_ups::list(&review).remove(0).id;
    let record = followed(&review, &id, TrackedStage::Deployed);
    review.metadata.annotations = annotations(review.store(&id, Some(&record)).unwrap());
    assert_eq!(
        reason(&incident().resolved(), vec![&review], 20),
        Some(Reason::FollowedFix)
    );
}
