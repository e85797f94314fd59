//! The time and the message of the weekly review.

use super::{
    message::{Message, Subject},
    render::Sender,
};
use crate::notifications::routing::{
    is_pager, pages,
    route::{Route, message_id},
};
use jiff::{
    SignedDuration, Timestamp, Zoned,
    civil::{Time, Weekday},
    fmt::strtime,
};
use opsdeck_resources::{NotificationPolicy, Typed as _};
use std::str::FromStr;

pub(crate) const ANNOTATION: &str = "opsdeck.io/weekly-review";
/// A review that an outage has delayed for longer is left out.
const MAX_DELAY: SignedDuration = SignedDuration::from_hours(24);
const MAX_LINES: usize = 5;

#[derive(Clone, Copy, Debug)]
pub struct Schedule(Weekday, Time);

impl Schedule {
    pub fn of(policy: &NotificationPolicy) -> Option<Result<Self, &'static str>> {
        policy.annotation(ANNOTATION).map(str::parse)
    }

    /// Returns the planned time of the review that may be sent now.
    pub fn due(self, now: &Zoned) -> Option<Timestamp> {
        let day = now.date().tomorrow().ok()?.nth_weekday(-1, self.0).ok()?;
        let at = now.time_zone().to_timestamp(day.to_datetime(self.1)).ok()?;
        (at <= now.timestamp() && now.timestamp().duration_since(at) < MAX_DELAY).then_some(at)
    }
}

impl FromStr for Schedule {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parsed = strtime::parse("%A %H:%M", text).ok();
        let schedule = parsed.and_then(|parsed| Some(Self(parsed.weekday()?, parsed.to_time().ok()?)));
        schedule.ok_or("expected a day and a time such as Monday 09:00")
    }
}

/// Returns None for a channel that wakes somebody.
pub fn message(
    sender: Sender<'_>,
    route: &Route,
    parts: Vec<(&'static str, Vec<String>)>,
    at: Timestamp,
) -> Option<Message> {
    let parts = parts.into_iter().map(|(label, mut lines)| {
        let omitted = lines.split_off(MAX_LINES.min(lines.len())).len();
        lines.extend((omitted > 0).then(|| format!("and {omitted} more")));
        (label, lines.join("\n"))
    });
    let wakes = is_pager(&route.kind) || (pages(route) && !route.rules.is_empty());
    (!wakes).then(|| Message {
        id: message_id(&format!("week/{}/{}/{at}", sender.cluster, route.id)),
        cluster: sender.cluster.to_owned(),
        at,
        title: "Weekly review".into(),
        text: String::new(),
        link: sender.link(&["analytics"]),
        subject: Subject::Review(parts.collect()),
    })
}
