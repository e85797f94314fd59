//! Reads and searches the logs of a live cluster.

use super::{NO_PREVIOUS, missing};
use crate::rest::{Error, request::ApiRequest};
use jiff::Timestamp;
use opsdeck_api::{
    phrase,
    workload::logs::{LogMarkKind, LogSource},
};
use opsdeck_cluster::log_reader::{Interruption, LogPeriod, TimedLog};
use opsdeck_diagnosis::ContainerRef;
use opsdeck_domain::views::workloads::logs::{LogFilter, Logs, Mark, SourceLog, SourceRun};
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The time for the earlier lines of all logs of a request.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(15);

const CUT: &str = "The newest lines are missing, because of a limit or an error of the node.";
const EMPTY: &str = "The container has written nothing, or the node has rotated its log.";
const LATE_START: &str = "The log begins here. The node may have rotated earlier lines away.";
const LOST_RUNS: &str = "The logs of the runs before this time are not available.";

/// Returns None without a live cluster.
pub(super) async fn read(
    request: &ApiRequest,
    container: &ContainerRef,
    previous: bool,
    filter: &LogFilter,
) -> Option<SourceLog> {
    let reader = request.app.logs.as_ref()?;
    let period = LogPeriod {
        since: filter.start(request.now),
        until: if scans(request, filter) { None } else { filter.until },
        can_widen: filter.since.is_none(),
    };
    Some(
        match reader.read_timed(container, previous, period, request.now).await {
            Ok(log) => source_log(log),
            Err(error) if previous && error.to_string().contains("previous terminated container") => {
                missing(NO_PREVIOUS)
            }
            Err(error) => missing(error),
        },
    )
}

pub(super) fn scans(request: &ApiRequest, filter: &LogFilter) -> bool {
    request.params.flag("scan") != Some(false) && filter.is_search()
}

fn source_log(log: TimedLog) -> SourceLog {
    let mut source = LogSource::default();
    if log.runs.iter().any(|run| run.lacks_end) {
        source.notice = Some(CUT.into());
    } else if log.is_empty {
        source.notice = Some(EMPTY.into());
    }
    let runs = log.runs.into_iter().map(|run| SourceRun {
        previous: run.previous,
        text: run.text,
        complete_since: run.complete_since,
    });
    SourceLog {
        source,
        runs: runs.collect(),
        marks: log.interruptions.into_iter().map(mark).collect(),
        credentials: log.credentials,
    }
}

fn mark((time, interruption): (Timestamp, Interruption)) -> Mark {
    let (kind, text) = match interruption {
        Interruption::Restart { number, exit_code } => (
            LogMarkKind::Restart,
            phrase!("The container terminated with exit code {exit_code}, before restart {number}."),
        ),
        Interruption::LostRuns => (LogMarkKind::LostRuns, LOST_RUNS.into()),
        Interruption::LateStart => (LogMarkKind::LateStart, LATE_START.into()),
    };
    Mark { time, kind, text }
}

/// Adds the matching records before the ends of the logs. Holds one window of one log at a time.
pub(super) async fn search_earlier_lines(
    mut request: ApiRequest,
    mut logs: Logs,
    sources: &[ContainerRef],
    filter: &LogFilter,
) -> Result<(ApiRequest, Logs), Error> {
    let (Some(reader), true) = (request.app.logs.clone(), scans(&request, filter)) else {
        return Ok((request, logs));
    };
    let deadline = Instant::now() + SEARCH_TIMEOUT;
    for mut search in logs.searches(filter) {
        let start = reader.scan(&sources[search.source], search.previous, search.rest.clone());
        if let Ok(Some(mut scan)) = timeout_at(deadline, start).await {
            while !search.is_full() && Instant::now() < deadline {
                let Ok(Some(window)) = timeout_at(deadline, scan.next_window()).await else {
                    break;
                };
                let filter = filter.clone();
                let step = move |_: &ApiRequest| {
                    logs.search(&mut search, &window.text, window.period, &filter);
                    Ok((logs, search))
                };
                (request, (logs, search)) = request.prepare_blocking(step).await?;
            }
        }
        logs.finish(&search);
    }
    Ok((request, logs))
}
