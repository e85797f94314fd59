//! The alerts of a pager, with the states that PagerDuty and Opsgenie share.
//!
//! A trigger opens an alert only if its key has no open one. Any other trigger wakes nobody.

use super::{
    objects::text,
    outcome::{object_name, shown_name},
    timeline::{Texts, show},
};
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::collections::BTreeSet;

/// All times are seconds since the start of the timeline.
#[derive(Default)]
pub(super) struct Pagers {
    pub start: Timestamp,
    pub alerts: Vec<Alert>,
    pub last_request_at: i64,
}

pub(super) struct Alert {
    pub channel: String,
    pub key: String,
    /// The first one has opened the alert.
    pub triggers: Vec<Trigger>,
    pub acknowledged: Option<(i64, Actor)>,
    pub resolved: Option<(i64, Actor)>,
    /// Opsdeck has sent no resolve. It does not learn of that of a person.
    pub is_held: bool,
}

#[derive(Clone, Copy, Eq, PartialEq)]
pub(super) enum Actor {
    Opsdeck,
    Person,
}

pub(super) struct Trigger {
    pub at: i64,
    pub payload: Value,
}

impl Pagers {
    /// Applies an event of PagerDuty, or one from [`super::opsgenie::event`]. Returns a line for the story.
    pub(super) fn receive(&mut self, at: i64, channel: &str, event: &Value) -> String {
        self.last_request_at = at;
        let (key, action) = (text(&event["dedup_key"]), text(&event["event_action"]));
        let trigger = Trigger {
            at,
            payload: event["payload"].clone(),
        };
        let title = trigger.title().to_owned();
        let is_match = |alert: &&mut Alert| alert.channel == channel && alert.key == key;
        if action == "resolve" {
            self.alerts
                .iter_mut()
                .filter(is_match)
                .for_each(|it| it.is_held = false);
        }
        let open = self.alerts.iter_mut().filter(is_match).find(|it| it.resolved.is_none());
        let effect = match (open, action) {
            (None, "trigger" | "create") => {
                self.alerts.push(Alert {
                    channel: channel.into(),
                    key: key.into(),
                    triggers: vec![trigger],
                    acknowledged: None,
                    resolved: None,
                    is_held: true,
                });
                "RINGS"
            }
            (None, _) => "has no alert to",
            (Some(alert), "trigger" | "rewrite") => {
                alert.triggers.push(trigger);
                "repeats"
            }
            (Some(alert), "create") => {
                let payload = alert.triggers[alert.triggers.len() - 1].payload.clone();
                alert.triggers.push(Trigger { at, payload });
                "counts"
            }
            (Some(alert), "acknowledge") => {
                alert.acknowledged.get_or_insert((at, Actor::Opsdeck));
                "gets"
            }
            (Some(alert), "resolve") => {
                alert.resolved = Some((at, Actor::Opsdeck));
                "gets"
            }
            (Some(_), _) => "gets",
        };
        format!("{channel} {effect} {action} {key}: {title}")
    }

    pub(super) fn of<'a>(&'a self, channel: &'a str) -> impl Iterator<Item = &'a Alert> + Clone {
        self.alerts.iter().filter(move |alert| alert.channel == channel)
    }

    /// Returns the newest open alert of a channel that names an object.
    pub(super) fn find(&mut self, channel: &str, object: &str) -> Option<&mut Alert> {
        let mut open = self.alerts.iter_mut().filter(|alert| alert.resolved.is_none());
        open.rfind(|alert| alert.channel == channel && alert.names(object))
    }
}

impl Alert {
    pub(super) fn rings(&self) -> bool {
        self.acknowledged.is_none() && self.resolved.is_none()
    }

    pub(super) fn names(&self, object: &str) -> bool {
        self.triggers.iter().any(|trigger| trigger.names(object))
    }

    pub(super) fn names_any(&self, objects: &BTreeSet<String>) -> bool {
        objects.iter().any(|object| self.names(object))
    }

    pub(super) fn opened_at(&self) -> i64 {
        self.triggers[0].at
    }

    pub(super) fn is_critical(&self) -> bool {
        self.triggers.iter().any(|it| it.payload["severity"] == "critical")
    }

    /// Returns the fields for the expectation `pages`.
    pub(super) fn fields(&self) -> Texts {
        let time = |at: Option<i64>| at.map_or("never".into(), |at| show(SignedDuration::from_secs(at)));
        let first = &self.triggers[0];
        let root = self.triggers.iter().rfind(|it| it.title().starts_with("Cause found"));
        let fields = [
            ("at", time(Some(first.at))),
            ("channel", self.channel.clone()),
            ("key", self.key.clone()),
            ("object", first.object()),
            ("severity", text(&first.payload["class"]).into()),
            ("root", root.map(Trigger::object).unwrap_or_default()),
            ("repeats", (self.triggers.len() - 1).to_string()),
            ("acknowledged", time(self.acknowledged.map(|(at, _)| at))),
            ("resolved", time(self.resolved.map(|(at, _)| at))),
            ("text", format!("{} {}", first.title(), first.payload["custom_details"])),
        ];
        fields.into_iter().map(|(name, value)| (name.into(), value)).collect()
    }
}

impl Trigger {
    pub(super) fn title(&self) -> &str {
        text(&self.payload["summary"])
    }

    /// Empty for a summary of several incidents.
    pub(super) fn object(&self) -> String {
        let name = shown_name(text(&self.payload["component"])).rsplit('/').next();
        object_name(text(&self.payload["group"]), name.unwrap_or_default())
    }

    /// Returns the titles of the incidents in a summary.
    pub(super) fn lines(&self) -> impl Iterator<Item = &str> {
        let lines = self.payload["custom_details"]["incidents"].as_array();
        lines.into_iter().flatten().map(text)
    }

    pub(super) fn is_notice(&self) -> bool {
        self.title().starts_with("Workloads")
    }

    /// Returns whether the trigger is about an object. A server in an error does not count.
    pub(super) fn names(&self, object: &str) -> bool {
        let name = object.rsplit('/').next().unwrap_or_default();
        let is_subject = |title: &str| {
            let subjects = title.split(": ").nth(1).unwrap_or_default();
            subjects.split([',', ' ']).any(|it| it == name || it == object)
        };
        self.object() == object || self.lines().chain([self.title()]).any(is_subject)
    }
}
