//! The logs of the pods of an incident.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{Phrase, Single, log::PodLog, phrase};
use opsdeck_cluster::log_reader::{Interruption, LogError, RawLog};
use opsdeck_domain::{
    incidents::evidence::{
        errors,
        logs::{self, LogChoice},
    },
    masking::Unmasked,
    shares::AnyIncident,
};
use opsdeck_resources::{AIInsight, Issue};

/// More than a response shows, so that the start of a credential with several lines is included.
const TAIL_LINES: usize = 400;
const FILTERED_LINES: usize = 2000;

const NO_READER: &str = "Opsdeck reads no live cluster";
const NO_ROLE: &str = "live logs need the operator role in this namespace";
const BUSY: &str = "too many logs are being read at the same time; try again";
const RESOLVED: &str = "the incident is resolved";
const ONLY_END: &str = "Earlier lines are missing, because only the end of this log was read.";
const CUT: &str = "The newest lines are missing, because the lines of this log are very long.";
const LOST_RUNS: &str = "The logs of earlier runs are not available.";
const ROTATED: &str = "The node may have rotated earlier lines away.";

/// Get the log of a pod of an incident
///
/// For an open incident, operators of its namespace get the current log; with `--mcp`, viewers
/// do too. Otherwise, and if that fails, the response has the part that the diagnosis has stored.
/// The default is the log that the diagnosis quotes.
#[utoipa::path(
    get,
    path = "/incidents/{name}/logs",
    params(
        ("pod" = Option<String>, Query, description = "One of the pods in the diagnosis of the incident."),
        ("container" = Option<String>, Query),
        ("previous" = Option<bool>, Query, description = "Selects the run before the last restart."),
        ("filter" = Option<String>, Query, description = "Text to find in the last 2000 lines, in any case."),
        ("lines" = Option<u64>, Query, minimum = 1, description = "50 by default, and at most 200."),
    ),
    responses((status = 200, body = Single<PodLog>)),
)]
pub(crate) async fn get_incident_logs(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    request.require_synced::<AIInsight>()?;
    let snapshot = request.snapshot();
    let incident = request.find_incident(&snapshot, &name)?.incident();
    let mut report = incident.report_with_logs(
        snapshot.unredacted_insight_of(incident),
        &request.scope(),
        &request.scope_of_logs(),
    );
    errors::mask_stored(&mut report, |namespace| request.app.credentials(namespace));
    let choice = LogChoice {
        pod: request.params.get("pod"),
        container: request.params.get("container"),
        previous: request.params.flag("previous"),
    };
    let lines = request.params.positive_integer("lines").unwrap_or(logs::DEFAULT_LINES);
    let filter = request.params.get("filter").unwrap_or_default().to_owned();
    let tail = if filter.is_empty() { TAIL_LINES } else { FILTERED_LINES };
    let mut log = logs::select(&report, incident.namespace(), incident.is_open(), choice).map_err(not_found)?;
    let (mut lacks_start, mut gaps) = (false, Vec::<Phrase>::new());
    let (text, credentials) = match read_current(&request, incident, &log, tail).await {
        Ok(current) => {
            lacks_start = current.lacks_start;
            gaps.extend(current.interruptions.into_iter().map(describe));
            gaps.extend(current.is_cut.then(|| CUT.into()));
            (log.container, log.containers) = (current.container, current.containers);
            (current.text, current.credentials)
        }
        Err(error) => {
            log.notice = Some(phrase!("These lines were stored by the diagnosis, because {error}."));
            let stored = logs::stored(&report, &log).or_else(|| recorded(&request, incident.namespace(), &mut log));
            let stored = stored.map(|text| (Unmasked::from(text.as_str()), Default::default()));
            stored.ok_or_else(|| match error {
                LogError::Missing(cause) => {
                    not_found(phrase!("{cause}, and the diagnosis has not stored this log either"))
                }
                LogError::Unavailable(cause) => Error::unavailable(phrase!("the log cannot be read: {cause}")),
            })?
        }
    };
    let namespace = incident.namespace().to_owned();
    let respond = move |request: &ApiRequest| {
        let credentials = request.app.credentials(&namespace).and(&credentials);
        log.lines = logs::masked_end(&text, &filter, lines, &credentials);
        if lacks_start && log.lines.len() < lines.min(logs::DEFAULT_LINES) {
            gaps.push(ONLY_END.into());
        }
        if !gaps.is_empty() {
            log.notice = Some(Phrase::join(gaps, " "));
        }
        Ok(request.with_warnings(request.json(&Single::<_, ()>::report("PodLog", log))?))
    };
    request.run_blocking(respond).await
}

async fn read_current(
    request: &ApiRequest,
    incident: AnyIncident<'_>,
    log: &PodLog,
    lines: usize,
) -> Result<RawLog, LogError> {
    let (namespace, container) = (incident.namespace(), log.container.as_deref());
    match &request.app.logs {
        None => Err(LogError::Missing(NO_READER.into())),
        // The pods of a StatefulSet keep their names, so an old incident would give lasting access.
        Some(_) if !incident.is_open() => Err(LogError::Missing(RESOLVED.into())),
        Some(_) if !request.may_read_logs(namespace) => Err(LogError::Missing(NO_ROLE.into())),
        Some(reader) => {
            let turn = request.app.load_limits.logs.acquire(&request.team(), namespace).await;
            let _turn = turn.ok_or_else(|| LogError::Unavailable(BUSY.into()))?;
            let read = |lines| reader.read(namespace, &log.pod, container, log.previous, lines);
            match read(lines).await? {
                // The size limit cuts the newest lines, which matter more than a long search.
                long if long.is_cut && lines > TAIL_LINES => read(TAIL_LINES).await,
                whole => Ok(whole),
            }
        }
    }
}

/// Returns a log of a recording, to a caller who could also get it from the page of its workload.
fn recorded(request: &ApiRequest, namespace: &str, log: &mut PodLog) -> Option<String> {
    let app = &request.app;
    if app.logs.is_some() || app.log_simulator.is_some() || !app.workload_logs || !request.may_read_manifests(namespace)
    {
        return None;
    }
    let observed = app.observed()?;
    let logs = &observed.cluster.logs;
    let found = logs.containers().find(|it| {
        it.namespace == namespace
            && it.pod == log.pod
            && log.container.as_ref().is_none_or(|name| *name == it.container)
    })?;
    log.container = Some(found.container.clone());
    logs.timed_text(found, log.previous).filter(|text| !text.is_empty())
}

fn describe(interruption: Interruption) -> Phrase {
    match interruption {
        Interruption::Restart { number, exit_code } => phrase!(
            "The container terminated with exit code {exit_code}, before restart {number}. \
             Earlier lines are in the log of the previous container."
        ),
        Interruption::LostRuns => LOST_RUNS.into(),
        Interruption::LateStart => ROTATED.into(),
    }
}

fn not_found(cause: impl Into<Phrase>) -> Error {
    Error::not_found(phrase!("log not found: {}", cause.into()))
}
