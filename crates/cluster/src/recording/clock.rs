//! Estimates when a recording was made.

use super::{layout, object::Outline};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{MAX_SIGNAL_AGE, Signals};
use serde_json::Value;

/// The kubelet updates the status of its node at least this often.
const MAX_QUIET_TIME: SignedDuration = SignedDuration::from_mins(5);
/// Fields of a status with a time in the past, besides `last…Time`. Others, such as the
/// `renewalTime` of a certificate, are in the future.
const PAST_TIMES: &[&str] = &[
    "completionTime",
    "finishedAt",
    "reconciledAt",
    "refreshTime",
    "startTime",
    "startedAt",
];

#[derive(Default)]
pub(super) struct Clock {
    /// The time of the diagnosis in a recording by Opsdeck, and whether it is a lower limit.
    pub exact: Option<(Timestamp, bool)>,
    pub newest: Option<Timestamp>,
    /// The newest of the times that a cluster renews even if nothing changes.
    heartbeat: Option<Timestamp>,
    is_stated: bool,
    /// True if only the events of some objects were recorded, without their ages.
    pub has_selected_events: bool,
    /// The time in the last line of each log.
    log_times: Vec<Timestamp>,
}

impl Clock {
    /// Adds the time at which the recording says that it was made.
    pub(super) fn add_stated_time(&mut self, time: Option<Timestamp>) {
        self.is_stated |= time.is_some();
        self.newest = self.newest.max(time);
    }

    pub(super) fn add_signals(&mut self, signals: &Signals) {
        let times = signals.iter().filter_map(|(_, _, series)| Some(series.last()?.time));
        let mut times: Vec<_> = times.collect();
        times.sort_unstable();
        // One mistyped time would make all other data look old.
        let Some(&median) = times.get(times.len().saturating_sub(1) / 2) else {
            return;
        };
        let time = times
            .into_iter()
            .rfind(|time| time.duration_since(median) <= MAX_SIGNAL_AGE);
        self.newest = self.newest.max(time);
        self.heartbeat = self.heartbeat.max(time);
    }

    pub(super) fn add_log(&mut self, lines: &[String]) {
        let time = lines.last().and_then(|line| layout::time_of_line(line));
        self.log_times.extend(time);
    }

    pub(super) fn add_object(&mut self, built_in_kind: Option<&str>, object: &Outline) {
        if let Some(metadata) = &object.metadata {
            self.add_time(&metadata.creation_timestamp);
            for fields in metadata.managed_fields.iter().flatten() {
                self.add_time(&fields.time);
            }
        }
        self.add_status(&object.status);
        match built_in_kind {
            Some("Event") => {
                let repeated = &object.series["lastObservedTime"];
                for time in [&object.event_time, &object.last_timestamp, repeated] {
                    self.add_heartbeat(time);
                }
            }
            Some("Node") => {
                let conditions = object.status["conditions"].as_array().into_iter().flatten();
                // The status is Unknown after the heartbeats have stopped.
                for ready in conditions.filter(|it| it["type"] == "Ready" && it["status"] != "Unknown") {
                    self.add_heartbeat(&ready["lastHeartbeatTime"]);
                }
            }
            _ => {}
        }
    }

    pub(super) fn add_heartbeat(&mut self, time: &Value) {
        self.add_time(time);
        self.heartbeat = self.heartbeat.max(parse(time));
    }

    fn add_time(&mut self, time: &Value) {
        self.newest = self.newest.max(parse(time));
    }

    fn add_status(&mut self, status: &Value) {
        match status {
            Value::Object(members) => {
                for (key, value) in members {
                    if (key.starts_with("last") && key.ends_with("Time")) || PAST_TIMES.contains(&key.as_str()) {
                        self.add_time(value);
                    } else {
                        self.add_status(value);
                    }
                }
            }
            Value::Array(items) => items.iter().for_each(|item| self.add_status(item)),
            _ => {}
        }
    }

    /// Returns the newest time in the recording. The objects of a quiet cluster change only every
    /// few minutes, but applications write logs. Log times far after the last change are ignored.
    pub(super) fn time(&self) -> Timestamp {
        if let Some((time, _)) = self.exact {
            return time;
        }
        let newest = self.newest.unwrap_or_else(Timestamp::now);
        let log_times = self.log_times.iter().copied();
        let recent = log_times.filter(|time| time.duration_since(newest) < MAX_QUIET_TIME);
        recent.fold(newest, Timestamp::max)
    }

    /// Returns whether the recording can have been made long after [`Clock::time`].
    pub(super) fn is_lower_limit(&self) -> bool {
        let times = self.newest.zip(self.heartbeat);
        let has_heartbeat = !self.has_selected_events
            && times.is_some_and(|(newest, beat)| newest.duration_since(beat) <= MAX_QUIET_TIME);
        self.exact
            .map_or(!self.is_stated && !has_heartbeat, |(_, is_lower_limit)| is_lower_limit)
    }
}

fn parse(time: &Value) -> Option<Timestamp> {
    time.as_str()?.parse().ok()
}
