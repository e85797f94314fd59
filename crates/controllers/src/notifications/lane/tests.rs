use super::*;
use opsdeck_api::notification::{DeliveryState, EventKind};
use opsdeck_channels::InvalidSettings;
use opsdeck_domain::notifications::routing::route::Route;
use opsdeck_resources::ChannelType;
use opsdeck_testkit::fixtures::noon;
use std::time::Duration;

const ACCEPTED: Verdict = Verdict::Accepted { reference: None };
const LIMITED: Verdict = Verdict::Retry {
    after: Some(Duration::from_secs(600)),
};
const UNAVAILABLE: Verdict = Verdict::Retry { after: None };

/// A lane of a pager, with the part of the controller that stores the attempts.
struct Pager {
    lane: Lane,
    now: Timestamp,
    /// The incidents in the order in which the receiver has accepted their messages.
    accepted: Vec<String>,
}

impl Pager {
    /// Starts with this number of waiting messages of low severity.
    fn with_low(count: usize) -> Self {
        let route = Route {
            id: "pager".into(),
            name: "pager".into(),
            kind: ChannelType::Pagerduty,
            policy: None,
            namespaces: None,
            rules: Vec::new(),
            throttle: None,
            templates: Default::default(),
            since: noon(),
            sent_about_deleted: Vec::new(),
            owners: Vec::new(),
            has_buttons: false,
            groups_pages: true,
            installation: String::new(),
            settings: String::new(),
        };
        let channel = Err(InvalidSettings("the test gives the verdicts".into()));
        let mut pager = Self {
            lane: Lane::new(Destination { route, channel }),
            now: noon(),
            accepted: Vec::new(),
        };
        (0..count).for_each(|number| pager.store(&format!("low-{number}"), &Severity::Low, 0));
        pager
    }

    fn store(&mut self, name: &str, severity: &Severity, attempts: u32) {
        let mut record = DeliveryRecord::default();
        record.deliveries.push(Entry {
            held_until: None,
            batch: None,
            alert: None,
            group: None,
            is_grouped: false,
            is_notice: false,
            id: name.into(),
            event: EventKind::Opened,
            subject: Default::default(),
            at: noon(),
            incident_state: Default::default(),
            severity: None,
            channel: "pager".into(),
            kind: ChannelType::Pagerduty,
            state: DeliveryState::Pending,
            attempts,
            attempted_at: None,
            retry_at: None,
            message: "".into(),
        });
        self.lane.set(&("shop".into(), name.into()), &record, severity);
    }

    /// Sends until the receiver has accepted `count` messages. Each round of requests takes 50 ms.
    fn send(&mut self, count: usize, mut respond: impl FnMut(&str, SignedDuration) -> Verdict) {
        while self.accepted.len() < count {
            assert!(self.elapsed() < SignedDuration::from_hours(1), "the lane is blocked");
            let loads = Vec::from_iter(std::iter::from_fn(|| self.lane.take(self.now).ok()));
            self.now += SignedDuration::from_millis(50);
            for load in loads {
                let Load::Message(job) = &load else {
                    panic!("a pager gets no summary")
                };
                let verdict = respond(&job.key.1, self.elapsed());
                self.lane.finish(&load, &verdict, self.now);
                self.lane.release(&job.key);
                match verdict {
                    Verdict::Retry { .. } => self.store(&job.key.1, &job.severity, job.entries[0].attempts + 1),
                    _ => self.accepted.push(job.key.1.clone()),
                }
            }
        }
    }

    /// Waits for the next request, and returns the lane's verdict on its response.
    fn attempt(&mut self, response: Verdict) -> Verdict {
        self.now = self.now.max(self.lane.paused_until.unwrap_or(self.now));
        let load = self.lane.take(self.now).unwrap();
        let (job, verdict) = (&load.jobs()[0], self.lane.judge(response, self.now));
        let retry_at = self.lane.finish(&load, &verdict, self.now);
        self.lane.release(&job.key);
        if retry_at.is_some() {
            self.store(&job.key.1, &job.severity, job.entries[0].attempts + 1);
        }
        verdict
    }

    fn elapsed(&self) -> SignedDuration {
        self.now.duration_since(noon())
    }

    fn place_of(&self, name: &str) -> usize {
        self.accepted.iter().position(|other| other == name).unwrap()
    }
}

#[test]
fn critical_message_stays_first_after_retry() {
    let after = Some(Duration::from_secs(20));
    for (failure, pause) in [(UNAVAILABLE, 1), (Verdict::Retry { after }, 20)] {
        let (mut pager, mut failure) = (Pager::with_low(400), Some(failure));
        pager.store("critical", &Severity::Critical, 0);
        let mut retried_at = None;
        pager.send(401, |name, elapsed| match name {
            "critical" => {
                retried_at = Some(elapsed.as_secs());
                failure.take().unwrap_or(ACCEPTED)
            }
            _ => ACCEPTED,
        });
        // Only the requests that were parallel to the failed one are earlier.
        assert_eq!(pager.place_of("critical"), MAX_PARALLEL_REQUESTS - 1);
        assert_eq!(retried_at, Some(pause));
    }
}

#[test]
fn severity_decides_after_any_outage() {
    for seconds in (1..20).chain([60, 600]) {
        let mut pager = Pager::with_low(400);
        pager.store("high", &Severity::High, 0);
        pager.store("critical", &Severity::Critical, 0);
        let is_over = |elapsed: SignedDuration| elapsed.as_secs() >= seconds;
        pager.send(402, |_, elapsed| if is_over(elapsed) { ACCEPTED } else { UNAVAILABLE });
        // One other message can have found the end of the outage.
        let places = [pager.place_of("critical"), pager.place_of("high")];
        assert!(places[0] <= 1 && places[1] <= 2, "{places:?} after {seconds} s");
    }
}

#[test]
fn rate_limit_admits_critical_message_first() {
    let (mut pager, mut used_second) = (Pager::with_low(400), 0);
    pager.store("critical", &Severity::Critical, 0);
    pager.send(2, |_, elapsed| {
        let is_free = std::mem::replace(&mut used_second, elapsed.as_secs()) < elapsed.as_secs();
        if is_free { ACCEPTED } else { UNAVAILABLE }
    });
    assert_eq!(pager.place_of("critical"), 0);
}

#[test]
fn always_failing_messages_block_no_others() {
    for (broken, max_seconds) in [(1, 15), (20, 300)] {
        let mut pager = Pager::with_low(400);
        (0..broken).for_each(|number| pager.store(&format!("broken-{number}"), &Severity::Critical, 0));
        pager.send(
            400,
            |name, _| if name.starts_with("low") { ACCEPTED } else { UNAVAILABLE },
        );
        assert!(pager.elapsed().as_secs() <= max_seconds, "{:#}", pager.elapsed());
        pager.send(400 + broken, |_, _| ACCEPTED);
    }
}

#[test]
fn edit_does_not_wait_for_summary() {
    let Pager { mut lane, now, .. } = Pager::with_low(2);
    lane.destination.route.kind = ChannelType::Slack;
    lane.storm.sent_summary(100, now);
    lane.waiting.values_mut().next_back().unwrap().1.entries[0].event = EventKind::ApprovalEnded;
    let load = lane.take(now).unwrap();
    assert!(matches!(&load, Load::Message(job) if job.key.1 == "low-1"));
    lane.finish(&load, &ACCEPTED, now);
    assert!(lane.take(now).unwrap_err() > Some(now));
}

#[test]
fn next_term_continues_the_storm() {
    let mut chat = Pager::with_low(20);
    chat.lane.destination.route.kind = ChannelType::Slack;
    chat.send(5, |_, _| ACCEPTED);
    chat.lane.end_term();
    assert_eq!(chat.lane.take(chat.now).unwrap_err(), None);

    for name in ["cart", "web"] {
        chat.store(name, &Severity::Low, 0);
    }
    let due = chat.lane.take(chat.now).unwrap_err().unwrap();
    assert!(matches!(chat.lane.take(due), Ok(Load::Summary(jobs)) if jobs.len() == 2));
}

#[test]
fn later_term_owes_no_summary() {
    let mut chat = Pager::with_low(20);
    chat.lane.destination.route.kind = ChannelType::Slack;
    chat.send(5, |_, _| ACCEPTED);
    assert!(chat.lane.take(chat.now).unwrap_err().is_some());
    chat.lane.end_term();
    for name in ["cart", "web"] {
        chat.store(name, &Severity::Low, 0);
    }
    let load = chat.lane.take(chat.now + SignedDuration::from_hours(1));
    assert!(matches!(load, Ok(Load::Message(_))));
}

#[test]
fn critical_start_passes_chat_summary() {
    let mut chat = Pager::with_low(20);
    chat.lane.destination.route.kind = ChannelType::Slack;
    chat.send(5, |_, _| ACCEPTED);
    assert!(chat.lane.take(chat.now).is_err());
    chat.store("ledger", &Severity::Critical, 0);
    assert!(matches!(chat.lane.take(chat.now), Ok(Load::Message(job)) if job.key.1 == "ledger"));
}

#[test]
fn only_pager_caps_requested_pause() {
    for (kind, seconds) in [(ChannelType::Pagerduty, 60), (ChannelType::Slack, 600)] {
        let mut pager = Pager::with_low(1);
        pager.lane.destination.route.kind = kind;
        pager.attempt(LIMITED);
        pager.attempt(ACCEPTED);
        assert_eq!(pager.elapsed().as_secs(), seconds);
    }
}

#[test]
fn new_page_ends_pause_once() {
    let mut pager = Pager::with_low(1);
    pager.attempt(LIMITED);
    for seconds in [0, 60] {
        pager.store("ledger", &Severity::Critical, 0);
        pager.attempt(LIMITED);
        assert_eq!(pager.elapsed().as_secs(), seconds);
    }
}

#[test]
fn lasting_404_ends_retries_of_chat() {
    let mut chat = Pager::with_low(0);
    chat.lane.destination.route.kind = ChannelType::Slack;
    let retry = |seconds| Verdict::Retry {
        after: Some(Duration::from_secs(seconds)),
    };
    for (minute, response, expected) in [
        (0, Verdict::NotFound, retry(1)),
        (3, Verdict::NotFound, retry(120)),
        (5, Verdict::NotFound, Verdict::Refused),
        (9, Verdict::NotFound, Verdict::Refused),
        // A long silence ends the series, and so does a success.
        (60, Verdict::NotFound, retry(1)),
        (61, ACCEPTED, ACCEPTED),
        (62, Verdict::NotFound, retry(1)),
    ] {
        let now = later(noon(), SignedDuration::from_mins(minute));
        assert_eq!(chat.lane.judge(response, now), expected, "minute {minute}");
    }
}

#[test]
fn pager_retries_404_every_minute() {
    let mut pager = Pager::with_low(1);
    for _ in 0..20 {
        assert!(matches!(pager.attempt(Verdict::NotFound), Verdict::Retry { .. }));
    }
    // The first four attempts are within one minute.
    assert_eq!(pager.elapsed().as_mins(), 16);
}
