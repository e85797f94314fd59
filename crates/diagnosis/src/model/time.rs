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
    /// A failure that can be the effect of another one waits this long for its cause to show.
    FIRST_WAIT = SignedDuration::from_secs(6);
    /// A start, an error or a write of a deploy may be this much later than expected.
    MARGIN = SignedDuration::from_secs(30);
    /// A doubtful conclusion waits this long for more evidence, such as a restart as the last fix.
    EVIDENCE_WAIT = SignedDuration::from_secs(45);
    /// A Service whose pods fail again within `RECOVERY_TIME` is reported once its times without a
    /// ready pod add up to this.
    FLAPPING_DOWNTIME = SignedDuration::from_secs(45);
    /// Writes and log lines within this time belong to one step of a person or a pipeline.
    SAME_STEP = SignedDuration::from_mins(1);
    /// A container that has run for this long has started, so its crash is no failed first start.
    WORKING_TIME = SignedDuration::from_mins(1);
    /// A failing probe is reported, with its log, within this time. Its clients wait for that.
    PROBE_REPORT_TIME = SignedDuration::from_secs(75);
    /// A silent node gets this long to return, and so does a client after a short outage.
    RETURN_TIME = SignedDuration::from_secs(90);
    /// A Service that has lost its last ready pod is reported after this time at the latest, unless
    /// the pod moves to another node. That leaves ten seconds to page within two minutes.
    MAX_LOSS_TIME = SignedDuration::from_secs(110);
    /// Clients get this long to recover once their server is ready, and agents once their node is.
    RECOVERY_TIME = SignedDuration::from_mins(2);
    /// Pods that have waited for a node get this long to be scheduled once it is ready again.
    SCHEDULING_TIME = SignedDuration::from_secs(150);
    /// Failures within this time have begun together, and can share a cause.
    SAME_START = SignedDuration::from_mins(5);
    /// Hooks, migrations, Jobs and notes within this time belong to a release, and can hold its
    /// fix. A new application gets at most this long to start.
    RELEASE_TIME = SignedDuration::from_mins(10);
    /// A change or a disruption explains failures for this long, such as the missed runs of a
    /// CronJob whose pods were removed.
    EFFECT_TIME = SignedDuration::from_mins(15);
    /// A cordoned node may be away for this long, if no Service is lost with it.
    MAINTENANCE_TIME = SignedDuration::from_mins(30);
    /// A release counts as new for this long. A new preview that has never served pages nobody.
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
        for wait in [FIRST_WAIT, EVIDENCE_WAIT, PROBE_REPORT_TIME, RETURN_TIME] {
            assert!(wait < MAX_LOSS_TIME, "{wait:#}");
        }
        assert!(MAX_LOSS_TIME + TIME_TOLERANCE <= SignedDuration::from_secs(120));
    }
}
