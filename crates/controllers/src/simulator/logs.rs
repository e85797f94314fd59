//! The logs of the sample cluster. Each second has the same lines in every read.

use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cluster, ResourceRef, Series, Signal, WorkloadPod};
use opsdeck_store::source::sample::{code_error, shop};
use std::{
    fmt::Write as _,
    hash::{DefaultHasher, Hash, Hasher as _},
    sync::LazyLock,
};

const LOG_SECONDS: i64 = 30 * 60;
const PROBE_SECONDS: u64 = 10;
/// The signals have one point in this time.
const SIGNAL_STEP: SignedDuration = SignedDuration::from_mins(1);

static WORKLOADS: LazyLock<Vec<shop::Workload>> = LazyLock::new(shop::workloads);
static LINES: LazyLock<shop::LogLines> = LazyLock::new(shop::log_lines);

/// Returns the log of a ready pod, with the time in front of each line. As many of its requests
/// fail as the signals of its workload tell.
pub fn sample_log(cluster: &Cluster, workload: &ResourceRef, pod: &WorkloadPod, now: Timestamp) -> String {
    let is_old = pod
        .created
        .is_some_and(|created| now.duration_since(created).as_hours() >= 24);
    let routine = if workload.name == shop::STALE && is_old {
        &LINES.stale
    } else {
        LINES.workloads.get(&workload.name).unwrap_or(&LINES.routine)
    };
    // The failures of this workload are in the recorded log of its pod, which no later pod repeats.
    let failure = if workload.name == code_error::WORKLOAD {
        routine
    } else {
        &LINES.failure
    };
    let callee = failing_callee(cluster, workload, now);
    let successes = cluster.series(workload, Signal::SuccessRatio);
    let created = pod.created.unwrap_or_default().as_second();
    let mut log = String::new();
    for second in created.max(now.as_second() - LOG_SECONDS)..now.as_second() {
        let random = |purpose: &str| hash((&pod.name, second, purpose));
        let Ok(time) = Timestamp::from_millisecond(second * 1000 + (random("time") % 1000) as i64) else {
            continue;
        };
        let choices = if second == created {
            &LINES.start
        } else if (second.unsigned_abs() + hash(&pod.name) % PROBE_SECONDS).is_multiple_of(PROBE_SECONDS) {
            &LINES.probe
        } else if ((random("failure") % 100) as f64) < failed_percent(&successes, time) {
            failure
        } else if random("warning").is_multiple_of(150) {
            &LINES.warning
        } else {
            routine
        };
        let Some(template) = choices.get(random("line") as usize % choices.len().max(1)) else {
            continue;
        };
        let text = template
            .replace("$name", &workload.name)
            .replace("$callee", &callee)
            .replace(
                "$id",
                &format!("{}{:05x}", random("digit") % 10, random("id") % 0x10_0000),
            )
            .replace("$ms", &(12 + random("ms") % 190).to_string())
            .replace("$slow", &(600 + random("ms") % 900).to_string())
            .replace("$count", &(1 + random("count") % 40).to_string());
        for line in text.lines() {
            let _ = writeln!(log, "{time:.3} {line}");
        }
    }
    log
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn failed_percent(successes: &Series, time: Timestamp) -> f64 {
    let ratio = successes.within(time - SIGNAL_STEP..=time).mean();
    (1.0 - ratio.unwrap_or(1.0)) * 100.0
}

/// Returns the host of a callee that fails, or else the first one.
fn failing_callee(cluster: &Cluster, workload: &ResourceRef, now: Timestamp) -> String {
    let mut rows = WORKLOADS.iter();
    let row = rows.find(|it| it.namespace == workload.namespace && it.name == workload.name);
    let hosts = row.map_or(&[][..], |it| &it.calls);
    let failing = hosts.iter().find(|host| {
        let (name, namespace) = host.split_once('.').unwrap_or((host, &workload.namespace));
        let callee = ResourceRef::new(&workload.kind, namespace, name);
        failed_percent(&cluster.series(&callee, Signal::SuccessRatio), now) > 0.0
    });
    failing.or(hosts.first()).map_or("database", String::as_str).to_owned()
}
