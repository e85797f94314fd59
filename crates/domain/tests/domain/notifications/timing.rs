//! Retries and storms.

use jiff::SignedDuration;
use opsdeck_domain::notifications::pacing::{Next, StormLimit, retry_delay};
use opsdeck_testkit::fixtures::noon;
use std::collections::BTreeSet;

/// Returns the second and the number of incidents of each message. `events` has the second and the
/// incident of each event.
fn messages(events: &[(i64, u32)]) -> Vec<(i64, usize)> {
    let (mut limit, mut waiting, mut sent) = (StormLimit::default(), BTreeSet::new(), Vec::new());
    for second in 0..1200 {
        let now = noon() + SignedDuration::from_secs(second);
        waiting.extend(
            events
                .iter()
                .filter(|(at, _)| *at == second)
                .map(|(_, incident)| *incident),
        );
        while !waiting.is_empty() {
            match limit.next(waiting.iter(), SignedDuration::from_mins(1), now) {
                Next::WaitUntil(_) => break,
                Next::Message => {
                    limit.sent_message(waiting.pop_first().unwrap(), now);
                    sent.push((second, 1));
                }
                Next::Summary => {
                    limit.sent_summary(waiting.len(), now);
                    sent.push((second, std::mem::take(&mut waiting).len()));
                }
            }
        }
    }
    sent
}

#[test]
fn storm_has_at_most_ten_messages() {
    for resolved_after in [1, 60, 130, 240] {
        let events =
            |incident: u32| [0, 2, resolved_after].map(|delay| (i64::from(incident) * 60 / 500 + delay, incident));
        let sent = messages(&(0..500).flat_map(events).collect::<Vec<_>>());
        assert!(sent.len() <= 10, "{sent:?}");
        assert_eq!(sent[..5], [(0, 1); 5]);
        assert_eq!(sent[5].0, 10);
    }
}

#[test]
fn single_messages_return_after_the_storm() {
    let mut events: Vec<_> = (0..50).map(|incident| (0, incident)).collect();
    events.push((400, 50));
    assert_eq!(messages(&events)[5..], [(10, 45), (400, 1)]);
}

#[test]
fn one_incident_is_no_storm() {
    let events: Vec<_> = (0..8).map(|second| (second, 1)).collect();
    assert_eq!(messages(&events), (0..8).map(|second| (second, 1)).collect::<Vec<_>>());
}

#[test]
fn retry_delay_grows_with_the_outage() {
    let seconds = SignedDuration::from_secs;
    for (failing_for, requested, expected) in [(0, None, 1), (60, None, 15), (7200, None, 30), (0, Some(90), 90)] {
        assert_eq!(
            retry_delay(seconds(failing_for), requested.map(seconds)),
            seconds(expected)
        );
    }
}
