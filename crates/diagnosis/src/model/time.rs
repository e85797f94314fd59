//! The durations that are Opsdeck's own choice, and arithmetic with the times of a cluster.
//!
//! A duration that describes Kubernetes or another program stays beside its rule.

use jiff::{SignedDuration, Timestamp};

/// A row of the table in `docs/reference/times.md`.
#[derive(Clone, Copy, Debug)]
pub struct NamedTime {
    /// The name of the constant.
    pub name: &'static str,
    /// The value of the constant.
    pub value: SignedDuration,
    /// The doc comment of the constant.
    pub meaning: &'static str,
}

macro_rules! named_times {
    ($($(#[doc = $line:literal])+ $name:ident = $value:expr;)+) => {
        $($(#[doc = $line])+ pub(crate) const $name: SignedDuration = $value;)+

        /// The durations that decide on waits, joins and holds, from the shortest to the longest.
        pub const NAMED_TIMES: &[NamedTime] = &[$(NamedTime {
            name: stringify!($name),
            value: $name,
            meaning: concat!($($line),+).trim_ascii(),
        }),+];
    };
}

named_times! {
    /// How long Opsdeck waits for a root cause to appear before it reports a likely symptom.
    FIRST_WAIT = SignedDuration::from_secs(6);
    /// Grace period for a pod start, an error or a deploy's write that comes later than expected.
    MARGIN = SignedDuration::from_secs(30);
    /// How long Opsdeck waits for more evidence before an uncertain conclusion, such as proposing a
    /// restart as a last resort.
    EVIDENCE_WAIT = SignedDuration::from_secs(45);
    /// A Service whose pods fail again within `RECOVERY_TIME` is reported once its total downtime
    /// reaches this value.
    FLAPPING_DOWNTIME = SignedDuration::from_secs(45);
    /// Writes and log lines within this window count as one action by a person or a pipeline.
    SAME_STEP = SignedDuration::from_mins(1);
    /// A container that has run this long counts as started, so a later crash is not a startup
    /// failure.
    WORKING_TIME = SignedDuration::from_mins(1);
    /// A failing probe is reported, with its log, within this time. Reports about the pod's clients
    /// are held until then.
    PROBE_REPORT_TIME = SignedDuration::from_secs(75);
    /// Grace period for an unresponsive node to come back, and for a client to recover from a short
    /// outage.
    RETURN_TIME = SignedDuration::from_secs(90);
    /// When many workloads fail at once, each waits at most this long for its log to be read, because
    /// the log can show a shared cause.
    LOG_QUEUE_TIME = SignedDuration::from_secs(90);
    /// A Service that has lost its last ready pod is reported after this time at the latest, unless
    /// the pod moves to another node. That leaves ten seconds to page within two minutes.
    MAX_LOSS_TIME = SignedDuration::from_secs(110);
    /// Clients get this long to recover once their server is ready, and node agents once their node
    /// is ready.
    RECOVERY_TIME = SignedDuration::from_mins(2);
    /// Pods that have waited for a node get this long to be scheduled once the node is ready again.
    SCHEDULING_TIME = SignedDuration::from_secs(150);
    /// Failures that begin within this window count as simultaneous, and can share a cause.
    SAME_START = SignedDuration::from_mins(5);
    /// Hooks, migrations, Jobs and notes within this window count as part of a release, and can put
    /// a fix for that release on hold. A new application gets at most this long to start.
    RELEASE_TIME = SignedDuration::from_mins(10);
    /// How long a change or a disruption can be blamed for failures, such as the missed runs of a
    /// CronJob whose pods were removed.
    EFFECT_TIME = SignedDuration::from_mins(15);
    /// How long a cordoned node may be down, as long as no Service goes down with it.
    MAINTENANCE_TIME = SignedDuration::from_mins(30);
    /// A release counts as new for this long. A new preview environment that has never served
    /// traffic does not page anyone.
    NEW_RELEASE_AGE = SignedDuration::from_hours(24);
}

/// The clocks of nodes and API servers differ, and one release writes several objects.
pub(crate) const TIME_TOLERANCE: SignedDuration = SignedDuration::from_secs(10);

/// Adds a duration to a time. Saturates instead of overflowing.
pub(crate) fn after(time: Timestamp, duration: SignedDuration) -> Timestamp {
    time.checked_add(duration).unwrap_or(Timestamp::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn named_times_keep_their_order() {
        assert!(NAMED_TIMES.is_sorted_by_key(|time| time.value));
    }

    #[test]
    fn waits_leave_time_to_page() {
        for wait in [
            FIRST_WAIT,
            EVIDENCE_WAIT,
            PROBE_REPORT_TIME,
            RETURN_TIME,
            LOG_QUEUE_TIME,
        ] {
            assert!(wait < MAX_LOSS_TIME, "{wait:#}");
        }
        assert!(MAX_LOSS_TIME + TIME_TOLERANCE <= SignedDuration::from_secs(120));
    }
}
