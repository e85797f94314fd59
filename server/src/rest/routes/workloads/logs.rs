//! The logs of all pods of a workload.

mod access;
mod live;

use super::Target;
use crate::rest::{Error, request::ApiRequest, routes::changes::parse_time};
use axum::{
    extract::Path,
    response::{IntoResponse as _, Response},
};
use futures_util::future::join_all;
use http::header;
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Single, phrase,
    workload::logs::{LogEntryLevel, LogSource, WorkloadLogs},
};
use opsdeck_diagnosis::{ContainerRef, WorkloadPod, workload_pods};
use opsdeck_domain::{
    masking::Credentials,
    views::workloads::logs::{LogFilter, Logs, MAX_RECORDS, MAX_SOURCES, SourceLog, SourceRun},
};

const MAX_LISTED_PODS: usize = 50;
const MAX_SEARCH_BYTES: usize = 200;

const BUSY: &str = "too many logs are being read at the same time; try again";
const NOT_RECORDED: &str = "The recording lacks this log.";
const ONLY_PREVIOUS: &str = "Only the log of the previous container has lines.";
const NOT_STARTED: &str = "The container has not started.";
const NO_PREVIOUS: &str = "There is no log of an earlier run.";

/// The logs that a request reads.
struct Choice {
    pods: Vec<WorkloadPod>,
    /// Positions in `pods`, each with a container.
    sources: Vec<(usize, String)>,
    previous: bool,
}

/// Get the logs of a workload
///
/// Reads the last 5 000 lines or 1 MiB of at most 10 pods, masks them, and merges them by time.
/// `search`, `phrase` and `level` also search the earlier lines of the period.
/// It needs the role operator, or agent with `--mcp`. Without `--workload-logs`, it also needs an
/// open incident of the workload.
#[utoipa::path(
    get,
    path = "/workloads/{name}/logs",
    params(
        ("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name."),
        ("pod" = Option<Vec<String>>, Query, description = "The default is all pods, failing ones first."),
        ("container" = Option<String>, Query, description = "The default is the one that fails, or else that of the application."),
        ("previous" = Option<bool>, Query, description = "Selects only the run before the last restart. The default includes it if it has ended within the period."),
        ("search" = Option<String>, Query, description = "Text to find in the masked lines, in any case."),
        ("phrase" = Option<String>, Query, description = "Selects the records that a log rule with this text matches."),
        ("level" = Option<String>, Query, description = "`warning` selects warnings and errors, and `error` only errors."),
        ("pattern" = Option<String>, Query, description = "The id of a pattern."),
        ("since" = Option<String>, Query, description = "A duration such as `1h`, or a time in RFC 3339. The default is 15 minutes, or everything if these have fewer than 100 records."),
        ("until" = Option<String>, Query, description = "A duration or a time, like `since`."),
        ("lines" = Option<u64>, Query, minimum = 1, description = "The number of records: at most 500, which is the default."),
        ("furtherLines" = Option<u64>, Query, minimum = 1, description = "The lines of a record besides its first: at most 50, which is the default."),
        ("scan" = Option<bool>, Query, description = "`false` searches only the ends of the logs, which suits a client that polls."),
        ("skip" = Option<u64>, Query, minimum = 1, description = "Leaves out this many of the newest records."),
        ("skipPatterns" = Option<u64>, Query, minimum = 1, description = "Leaves out this many of the first patterns."),
        ("download" = Option<bool>, Query, description = "Returns the newest 512 KiB of the matching lines as text."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, content((Single<WorkloadLogs> = "application/json"), (String = "text/plain")))),
)]
pub(crate) async fn get_workload_logs(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let choose = move |request: &ApiRequest| {
        let target = Target::find(request, &name)?;
        access::check(request, &target)?;
        let choice = Choice::new(request, &target)?;
        Ok((target, choice))
    };
    let (request, (target, choice)) = request.prepare_blocking(choose).await?;
    let is_live = request.app.logs.is_some();
    let now = if is_live { request.now } else { target.observed.time };
    let filter = filter(&request, now)?;
    let limits = if is_live && live::scans(&request, &filter) {
        &request.app.load_limits.log_scans
    } else {
        &request.app.load_limits.logs
    };
    let permits = limits.acquire(&request.team(), &target.resource.namespace).await;
    let permits = permits.ok_or_else(|| Error::too_many(BUSY))?;
    access::audit(&request, &target).await?;
    let sources = Vec::from_iter(choice.sources.iter().map(|(position, container)| {
        ContainerRef::new(&target.resource.namespace, &choice.pods[*position].name, container)
    }));
    let current = join_all(
        sources
            .iter()
            .map(|of| live::read(&request, of, choice.previous, &filter)),
    )
    .await;
    let mut config_maps = Vec::new();
    // In the terminal, the diagnosis reads ConfigMaps only in the namespaces with errors.
    if let (Some(reader), true) = (&request.app.logs, request.app.is_local) {
        config_maps = reader
            .objects()
            .config_maps(&target.resource.namespace)
            .await
            .unwrap_or_default();
    }
    let mask = move |request: &ApiRequest| {
        let credentials = target.observed.cluster.credentials(&target.resource.namespace);
        let credentials = credentials.and(&Credentials::of_config_maps(&config_maps));
        let logs = Logs::new(choice.logs(request, &target, current, now), credentials, now);
        // The permits also limit the memory for the lines.
        Ok((logs, choice, permits))
    };
    let (request, (logs, choice, permits)) = request.prepare_blocking(mask).await?;
    let (request, logs) = live::search_earlier_lines(request, logs, &sources, &filter).await?;
    let respond = move |request: &ApiRequest| {
        let _permits = permits;
        if request.params.flag("download") == Some(true) {
            let headers = [(header::CONTENT_DISPOSITION, "attachment; filename=\"logs.txt\"")];
            return Ok((headers, logs.text(&filter)).into_response());
        }
        let names = choice.pods.iter().map(|pod| pod.name.clone());
        let page = WorkloadLogs {
            pods: names.take(MAX_LISTED_PODS).collect(),
            pod_count: choice.pods.len(),
            containers: containers(&choice.pods),
            live: is_live || request.app.log_simulator.is_some(),
            ..logs.page(&filter)
        };
        Ok(request.with_warnings(request.json(&Single::<_, ()>::report("WorkloadLogs", page))?))
    };
    request.run_blocking(respond).await
}

fn filter(request: &ApiRequest, now: Timestamp) -> Result<LogFilter, Error> {
    let params = &request.params;
    let time = |name: &str| params.get(name).map(|text| parse_time(name, text, now)).transpose();
    let (since, until) = (time("since")?, time("until")?);
    if until.is_some() && since > until {
        return Err(Error::invalid("since", "the start of the period is after its end"));
    }
    let level = match params.get("level").map(str::to_lowercase).as_deref() {
        None => None,
        Some("warning") => Some(LogEntryLevel::Warning),
        Some("error") => Some(LogEntryLevel::Error),
        Some(_) => return Err(Error::invalid("level", "level must be warning or error")),
    };
    let text = |name: &str| match params.get(name) {
        Some(text) if text.len() > MAX_SEARCH_BYTES => {
            let message = phrase!("{name} is too long: use at most {MAX_SEARCH_BYTES} bytes");
            Err(Error::invalid(name, message))
        }
        text => Ok(text.map(str::to_owned)),
    };
    Ok(LogFilter {
        search: text("search")?.unwrap_or_default(),
        phrase: text("phrase")?,
        level,
        pattern: params.get("pattern").map(Into::into),
        since,
        until,
        skip: params.positive_integer("skip").unwrap_or_default(),
        skip_patterns: params.positive_integer("skipPatterns").unwrap_or_default(),
        max_records: params.positive_integer("lines").unwrap_or(MAX_RECORDS),
        max_further_lines: params.positive_integer("furtherLines"),
    })
}

impl Choice {
    fn new(request: &ApiRequest, target: &Target) -> Result<Self, Error> {
        let pods = workload_pods(&target.observed.cluster, &target.resource, target.observed.time);
        let (wanted_pods, wanted_container) = (request.params.get_all("pod"), request.params.get("container"));
        let mut sources = Vec::new();
        for (position, pod) in pods.iter().enumerate() {
            let mut containers = pod.containers.iter();
            let container = containers.find(|name| wanted_container.is_none_or(|wanted| wanted == name.as_str()));
            if wanted_pods.is_empty() || wanted_pods.contains(&pod.name) {
                sources.extend(container.map(|name| (position, name.clone())));
            }
        }
        if sources.is_empty() && (wanted_container.is_some() || !wanted_pods.is_empty()) {
            return Err(Error::not_found(
                "log not found: the workload has no such pod or container. A pod may have been replaced",
            ));
        }
        sources.truncate(MAX_SOURCES);
        Ok(Self {
            pods,
            sources,
            previous: request.params.flag("previous").unwrap_or_default(),
        })
    }

    /// Returns the log of each source: the one in `current`, or else the stored one.
    fn logs(
        &self,
        request: &ApiRequest,
        target: &Target,
        current: Vec<Option<SourceLog>>,
        now: Timestamp,
    ) -> Vec<SourceLog> {
        let mut logs = Vec::new();
        for ((position, container), current) in self.sources.iter().zip(current) {
            let pod = &self.pods[*position];
            let mut log = current.unwrap_or_else(|| read_stored(request, target, pod, container, self.previous));
            log.source = LogSource {
                pod: pod.name.clone(),
                container: container.clone(),
                age_seconds: pod.created.map(|created| now.duration_since(created).as_secs()),
                notice: log.source.notice,
            };
            logs.push(log);
        }
        logs
    }
}

fn containers(pods: &[WorkloadPod]) -> Vec<String> {
    let mut names: Vec<_> = pods.iter().flat_map(|pod| &pod.containers).collect();
    names.sort();
    names.dedup();
    names.into_iter().cloned().collect()
}

fn read_stored(request: &ApiRequest, target: &Target, pod: &WorkloadPod, container: &str, previous: bool) -> SourceLog {
    let (observed, workload) = (&target.observed, &target.resource);
    let container = ContainerRef::new(&workload.namespace, &pod.name, container);
    let stored = |previous| (observed.cluster.logs.timed_text(&container, previous)).filter(|text| !text.is_empty());
    let text = match (stored(previous), request.app.log_simulator) {
        (Some(text), _) => text,
        _ if !previous && stored(true).is_some() => return missing(ONLY_PREVIOUS),
        (_, None) => return missing(NOT_RECORDED),
        _ if previous && stored(false).is_some() => return missing(NOT_RECORDED),
        _ if previous => return missing(NO_PREVIOUS),
        (_, Some(simulate)) if pod.is_ready => simulate(&observed.cluster, workload, pod, observed.time),
        (_, Some(_)) => return missing(NOT_STARTED),
    };
    SourceLog {
        runs: vec![SourceRun {
            text: text.as_str().into(),
            ..SourceRun::default()
        }],
        ..SourceLog::default()
    }
}

fn missing(notice: impl Into<Phrase>) -> SourceLog {
    let mut log = SourceLog::default();
    log.source.notice = Some(notice.into());
    log
}
