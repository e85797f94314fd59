//! The waits of a fix with a pull request.

use super::*;
use opsdeck_resources::IssueState;

fn opened() -> FixRecord {
    let allowed = settings(Rights::Workloads, Mode::Approve);
    let [mut record, _] = waited(&allowed, &allowed, noon());
    record.add_pull_request(opened_at_noon(), &mira(), noon());
    record
}

fn next(record: &FixRecord, review: Option<Review>, state: IssueState, minutes: i64) -> FixRecord {
    let mut issue = opsdeck_resources::Issue::clone(&fixtures::incident());
    issue.metadata.uid = Some(String::new());
    issue.status.get_or_insert_default().state = state;
    let allowed = settings(Rights::Workloads, Mode::Approve);
    let incident = Incident {
        subject: Some(FixSubject::Incident(&issue)),
        ..Incident::without_subject(&allowed, None, noon() + SignedDuration::from_mins(minutes))
    };
    pull_request::next(&stored(record.clone(), 1), review, None, &incident)
}

#[test]
fn indirect_revert_waits_for_its_effect() {
    let mut revert = opened();
    revert.proposal.revert = Some(Default::default());
    let synced = |is_direct| next(&revert, Some(Review::Synced { is_direct }), IssueState::Detected, 0);
    assert_eq!(synced(true).state(), FixState::Verifying);
    for (state, minutes, expected) in [
        (IssueState::Detected, 9, FixState::WaitingForMerge),
        (IssueState::Detected, 10, FixState::Verifying),
        (IssueState::Resolved, 1, FixState::Verifying),
    ] {
        assert_eq!(next(&synced(false), None, state, minutes).state(), expected);
    }
}

#[test]
fn closing_is_retried_for_ten_minutes() {
    let failed = next(&opened(), Some(Review::Unknown("502".into())), IssueState::Resolved, 0);
    for (review, state, minutes, has_ended, message) in [
        (Review::Open, IssueState::Resolved, 9, false, "tries to close"),
        (Review::StillNeeded, IssueState::Resolved, 99, false, "stays open"),
        (Review::Closed, IssueState::Resolved, 9, true, "is closed"),
        (Review::Open, IssueState::Resolved, 10, true, "still open"),
        (Review::Open, IssueState::Detected, 10, false, "waits for its merge"),
    ] {
        let record = next(&failed, Some(review), state, minutes);
        assert_eq!(record.has_ended(), has_ended);
        assert!(record.message.contains(message), "{}", record.message);
    }
}
