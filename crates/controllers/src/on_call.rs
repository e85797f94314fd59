//! The on-call calendars. Every replica reads them in the background, so no page waits for one.

mod calendar;
mod person;
mod properties;
mod recurrence;
mod zones;

use bytes::Bytes;
use calendar::{Schedule, Shift};
use futures_util::future::join_all;
use http::{
    HeaderValue, Request,
    header::{LOCATION, USER_AGENT},
};
use jiff::{Timestamp, Zoned, tz::TimeZone};
use opsdeck_api::{Phrase, access::Scope, on_call, phrase};
use opsdeck_domain::{
    incidents::record::owners,
    notifications::texts::message::{Message, Subject},
};
use opsdeck_macros::OpaqueDebug;
use opsdeck_outgoing::{Client, Limits, pacing::Pacing};
use opsdeck_resources::{StringMap, moment};
use opsdeck_store::lock;
use serde::Deserialize;
use std::{
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use tokio::task::spawn_blocking;
use url::Url;

const READ_INTERVAL: Duration = Duration::from_secs(300);
const FIRST_RETRY: Duration = Duration::from_secs(1);
const MAX_REDIRECTS: usize = 5;
const LIMITS: Limits = Limits {
    timeout: Duration::from_secs(30),
    max_response_bytes: 4 << 20,
};
const MAX_PARSE_TIME: Duration = Duration::from_secs(10);
const MAX_SHOWN_SHIFTS: usize = 5;
const NOT_READ: &str = "The calendar has not been read yet.";

/// The file of `--on-call`, and the shifts that were read.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Calendars {
    calendars: Vec<Calendar>,
    /// By name or e-mail address. Only the admin writes them, so a calendar cannot mention others.
    slack_ids: StringMap,
}

#[derive(Deserialize, OpaqueDebug)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Calendar {
    url: String,
    /// Microsoft 365 can refuse each client that does not name itself like a browser.
    user_agent: Option<String>,
    owner: Option<String>,
    /// The tenants that may see the calendar of an owner. A label of theirs is not enough.
    #[serde(default)]
    namespaces: Vec<String>,
    /// The last shifts that could be read, and the error of the last read.
    #[serde(skip)]
    state: Mutex<Option<(Schedule, Option<Phrase>)>>,
}

/// A calendar at one time.
struct Status {
    present: Vec<Shift>,
    next: Vec<Shift>,
    error: Option<Phrase>,
    warning: Option<Phrase>,
}

impl Calendars {
    /// Returns the first mistake in the file. It quotes no value, because a URL is a credential.
    pub fn mistake(&self) -> Option<&'static str> {
        let is_id = |id: &String| !id.is_empty() && id.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit());
        let mut user_agents = self.calendars.iter().flat_map(|it| &it.user_agent);
        if self.calendars.iter().any(|it| it.url().is_none()) {
            Some("each url must start with https:// or webcal://, and have no user name")
        } else if !(self.calendars.iter().flat_map(|it| &it.owner)).all(|it| owners::is_name(it)) {
            Some("each owner must be the value of a label, such as payments")
        } else if user_agents.any(|it| it.is_empty() || HeaderValue::from_str(it).is_err()) {
            Some("each userAgent must be one line of text")
        } else {
            (!self.slack_ids.values().all(is_id)).then_some("slackIds must have member IDs such as U024BE7LH")
        }
    }

    pub async fn follow(self: Arc<Self>, client: Client, zone: TimeZone) {
        let readers = Vec::from_iter(self.calendars.iter().map(|it| it.follow(&client, &zone)));
        join_all(readers).await;
    }

    pub async fn read(&self, client: &Client, now: &Zoned) {
        join_all(Vec::from_iter(self.calendars.iter().map(|it| it.read(client, now)))).await;
    }

    pub fn list(&self, scope: &Scope, now: Timestamp) -> Vec<on_call::OnCall> {
        let item = |shift: &Shift| on_call::Shift {
            person: shift.person.name.clone(),
            starts_at: moment::format(shift.start),
            ends_at: moment::format(shift.end),
        };
        let calendars = self.calendars.iter().filter(|it| it.is_visible(scope)).map(|calendar| {
            let status = calendar.at(now);
            on_call::OnCall {
                owner: calendar.owner.clone(),
                now: status.present.iter().map(item).collect(),
                next: status.next.iter().take(MAX_SHOWN_SHIFTS).map(item).collect(),
                error: status.error,
                warning: status.warning,
            }
        });
        calendars.collect()
    }

    pub(crate) fn has_owner(&self, owner: &str) -> bool {
        self.calendars.iter().any(|it| it.owner.as_deref() == Some(owner))
    }

    /// Names the people on call in a message about an open incident.
    pub(crate) fn add_to(&self, message: &mut Message, scope: &Scope, now: Timestamp) {
        let Subject::Incident(event, facts) = &mut message.subject else {
            return;
        };
        let owner = Some(&*facts.owner).filter(|owner| self.has_owner(owner));
        let applies = |it: &&Calendar| it.owner.as_deref() == owner && it.is_visible(scope) && !facts.is_over;
        let (mut names, mut mentions) = (Vec::new(), Vec::new());
        for status in self.calendars.iter().filter(applies).map(|it| it.at(now)) {
            for Shift { person, .. } in status.present.iter().take(MAX_SHOWN_SHIFTS) {
                let id = |key: &str| self.slack_ids.iter().find(|it| it.0.eq_ignore_ascii_case(key));
                mentions.extend(id(&person.name).or_else(|| id(&person.email)).map(|it| it.1.clone()));
                names.push(person.name.clone());
            }
            match (status.present.is_empty(), status.error) {
                (true, None) if status.warning.is_some() => {
                    names.push("unknown, an event of the calendar cannot be read".into());
                }
                (true, None) => names.push("nobody, the calendar has a gap".into()),
                (true, Some(_)) => names.push("unknown, the calendar cannot be read".into()),
                (false, error) => names.extend(error.map(|_| "as the calendar was last read".into())),
            }
        }
        facts.on_call = names.join(", ");
        if facts.asks_for_reaction(*event) {
            facts.mentions.extend(mentions);
        }
    }
}

impl Calendar {
    fn url(&self) -> Option<Url> {
        let url = Url::parse(&self.url.replacen("webcal://", "https://", 1)).ok()?;
        (matches!(url.scheme(), "http" | "https") && !url.authority().contains('@')).then_some(url)
    }

    fn is_visible(&self, scope: &Scope) -> bool {
        let is_public = self.owner.is_none() && self.namespaces.is_empty();
        is_public || *scope == Scope::Cluster || self.namespaces.iter().any(|it| scope.contains(it))
    }

    fn at(&self, now: Timestamp) -> Status {
        let state = lock(&self.state).clone();
        let (Schedule { shifts, warning }, error) = state.unwrap_or((Schedule::default(), Some(NOT_READ.into())));
        let (present, next) = (shifts.into_iter().filter(|it| now < it.end)).partition(|it| it.start <= now);
        Status {
            present,
            next,
            error,
            warning,
        }
    }

    async fn follow(&self, client: &Client, zone: &TimeZone) {
        let mut retry = FIRST_RETRY;
        loop {
            self.read(client, &Timestamp::now().to_zoned(zone.clone())).await;
            let is_read = matches!(*lock(&self.state), Some((_, None)));
            tokio::time::sleep(if is_read { READ_INTERVAL } else { retry }).await;
            retry = READ_INTERVAL.min(if is_read { FIRST_RETRY } else { retry * 2 });
        }
    }

    async fn read(&self, client: &Client, now: &Zoned) {
        match self.fetch(client, now.clone()).await {
            Ok(schedule) => *lock(&self.state) = Some((schedule, None)),
            Err(error) => {
                tracing::warn!(owner = self.owner, %error, "cannot read an on-call calendar");
                lock(&self.state).get_or_insert_default().1 = Some(error);
            }
        }
    }

    async fn fetch(&self, client: &Client, now: Zoned) -> Result<Schedule, Phrase> {
        let mut url = self.url().ok_or("The URL is invalid.")?;
        for _ in 0..=MAX_REDIRECTS {
            let mut request = Request::get(url.as_str()).extension(Pacing::polled());
            if let Some(user_agent) = &self.user_agent {
                request = request.header(USER_AGENT, user_agent);
            }
            let response = client
                .send(request.body(Bytes::new()).map_err(Phrase::verbatim)?, LIMITS)
                .await?;
            let target = (response.headers().get(LOCATION)).and_then(|it| url.join(it.to_str().ok()?).ok());
            match (response.status().as_u16(), target) {
                (200, _) => {
                    let read = move || calendar::read(response.body(), &now, Instant::now() + MAX_PARSE_TIME);
                    return Ok(spawn_blocking(read).await.map_err(Phrase::verbatim)??);
                }
                // The path is a credential, so it must stay encrypted.
                (301..=308, Some(target)) if ["https", url.scheme()].contains(&target.scheme()) => url = target,
                (status @ (400 | 403 | 406 | 417 | 500..), _) => {
                    let reason = phrase!(
                        "The calendar responds with status {status}. If its URL works in a browser, set userAgent of \
                         the calendar to that of the browser."
                    );
                    return Err(reason);
                }
                (status, _) => return Err(phrase!("The calendar responds with status {status}. Check its URL.")),
            }
        }
        Err("The calendar redirects too often. Check its URL.".into())
    }
}
