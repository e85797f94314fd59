//! The runs of a container, as the status of its pod tells them.

use jiff::Timestamp;
use serde_json::Value;

/// The reason why a log does not continue without a break.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Interruption {
    Restart {
        number: i64,
        exit_code: i64,
    },
    /// The kubelet keeps only one ended run.
    LostRuns,
    /// The kubelet serves only the newest file of a log, and does not tell of a rotation.
    LateStart,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Run {
    pub started: Timestamp,
    pub finished: Option<Timestamp>,
    pub exit_code: i64,
    /// The restarts before this run.
    pub restarts: i64,
}

/// Returns the runs whose logs the kubelet serves, newest first. The first is the requested one.
pub(super) fn served_runs(pod: &Value, container: &str, previous: bool) -> Vec<Run> {
    let lists = ["containerStatuses", "initContainerStatuses"].map(|list| pod["status"][list].as_array());
    let Some(status) = lists.into_iter().flatten().flatten().find(|it| it["name"] == container) else {
        return Vec::new();
    };
    let restarts = status["restartCount"].as_i64().unwrap_or_default();
    let (state, last) = (&status["state"], &status["lastState"]["terminated"]);
    let runs = match run(&state["running"], restarts).or_else(|| run(&state["terminated"], restarts)) {
        // A container that waits for its restart has the same log with and without `previous`.
        None => [run(last, restarts), None],
        Some(_) if previous => [run(last, restarts - 1), None],
        current => [current, run(last, restarts - 1)],
    };
    runs.into_iter().flatten().collect()
}

fn run(state: &Value, restarts: i64) -> Option<Run> {
    let time = |name: &str| state[name].as_str()?.parse::<Timestamp>().ok();
    // A container that could not start has the time 0.
    let started = time("startedAt").filter(|time| *time > Timestamp::UNIX_EPOCH);
    Some(Run {
        started: started.or(time("finishedAt"))?,
        finished: time("finishedAt"),
        exit_code: state["exitCode"].as_i64().unwrap_or_default(),
        restarts,
    })
}
