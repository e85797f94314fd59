//! The command `opsdeck logs`.

mod printed;

use self::printed::Printed;
use super::{
    CommonArgs,
    client::{Client, Refusal, in_namespace},
    names::{find_incident, find_workload, is_incident_number, workload_name},
    warn,
};
use crate::cli::{
    fix::FixFormat,
    print,
    terminal::{BOLD, PLAIN, RED, Text, YELLOW},
};
use axum::BoxError;
use clap::Args;
use http::StatusCode;
use opsdeck_api::{
    Query, ResourceRef,
    diagnosis::IncidentDiagnosis,
    stored_log::IncidentLog,
    workload::logs::{LogEntry, LogEntryLevel, WorkloadLogs},
};
use serde_json::json;
use std::time::Duration;
use tokio::time::sleep;

const FOLLOW_INTERVAL: Duration = Duration::from_secs(3);
/// The most that the API returns.
const FOLLOW_RECORDS: &str = "500";

#[derive(Debug, Args)]
pub struct LogsArgs {
    /// Name of the workload, kind and name such as StatefulSet/db, or the number of its incident.
    #[arg(value_parser = workload_name)]
    workload: String,
    #[command(flatten)]
    common: CommonArgs,
    /// Only this pod. Can be repeated [default: up to ten pods, failing ones first].
    #[arg(long, value_name = "NAME")]
    pod: Vec<String>,
    /// Container to read [default: the failing container, or else the main one].
    #[arg(short, long, value_name = "NAME")]
    container: Option<String>,
    /// Read the logs of the previous container instance.
    #[arg(short, long, conflicts_with = "follow")]
    previous: bool,
    /// Only lines that contain this text, ignoring case.
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Only lines at this level or above.
    #[arg(long, value_parser = ["warning", "error"])]
    level: Option<String>,
    /// Start of the time range: a duration such as 1h, or a time such as 2026-09-23T12:00:00Z.
    #[arg(long, value_name = "TIME")]
    since: Option<String>,
    /// End of the time range, in the same format as --since.
    #[arg(long, value_name = "TIME", conflicts_with = "follow")]
    until: Option<String>,
    /// Number of lines from the end, at most 500.
    #[arg(long, default_value_t = 100, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=500))]
    tail: u16,
    /// Print the patterns of the lines instead, new and severe ones first.
    #[arg(long, conflicts_with = "follow")]
    patterns: bool,
    /// Keep printing new lines.
    #[arg(short, long)]
    follow: bool,
}

pub(super) async fn run(args: &LogsArgs) -> Result<(), BoxError> {
    if args.follow && matches!(args.common.output, FixFormat::Json) {
        return Err("--follow prints only text: leave out --output json".into());
    }
    let (client, _) = Client::connect(&args.common.server).await?;
    let stored = stored_errors(&client, args).await?;
    let (workload, logs) = match read(&client, args).await {
        Ok(read) => read,
        Err(error) if stored.is_empty() || args.follow => return Err(error),
        Err(error) => {
            warn(&format!("only the stored errors are shown: {error}"));
            return (args.common).print(&json!({ "stored": stored }), |text| write_stored(text, &stored));
        }
    };
    warn_of_gaps(&logs, args);
    let mut report = json!(logs);
    if !stored.is_empty() {
        report["stored"] = json!(stored);
    }
    args.common.print(&report, |text| {
        write_stored(text, &stored);
        if !stored.is_empty() && !logs.records.is_empty() {
            text.styled(BOLD, "The present logs:");
        }
        if args.patterns {
            write_patterns(text, &logs);
        } else {
            logs.records.iter().for_each(|record| write_record(text, &logs, record));
        }
    })?;
    if !args.follow {
        return Ok(());
    }
    if !logs.live {
        return Err("the server shows a recording, which gets no new lines".into());
    }
    let target = args.target(&workload, FOLLOW_RECORDS) + "&scan=false";
    follow(&client, &target, &logs).await
}

async fn read(client: &Client, args: &LogsArgs) -> Result<(ResourceRef, WorkloadLogs), BoxError> {
    let workload = find_workload(client, args.common.namespace.as_deref(), &args.workload).await?;
    let logs = client.get(&args.target(&workload, &args.tail.to_string())).await?;
    Ok((workload, logs))
}

/// Returns the errors of the incident that the argument names, unless an option selects lines.
async fn stored_errors(client: &Client, args: &LogsArgs) -> Result<Vec<IncidentLog>, BoxError> {
    let options = [&args.container, &args.search, &args.level, &args.since, &args.until];
    let selects = options.iter().any(|it| it.is_some()) || !args.pod.is_empty() || args.patterns;
    if selects || !is_incident_number(&args.workload) {
        return Ok(Vec::new());
    }
    let incident = find_incident(client, args.common.namespace.as_deref(), &args.workload).await?;
    let target = in_namespace(&format!("/incidents/{}/diagnosis", incident.name), &incident.namespace);
    let diagnosis: IncidentDiagnosis = client.get(&target).await?;
    Ok(diagnosis.logs().filter(|log| log.error.is_some()).cloned().collect())
}

fn write_stored(text: &mut Text, stored: &[IncidentLog]) {
    for log in stored {
        let time = log.error.as_ref().and_then(|error| error.time.as_ref());
        let time = time.map(|time| format!(" at {time}")).unwrap_or_default();
        let state = if log.pod_deleted { " (deleted)" } else { "" };
        text.styled(BOLD, format!("First logged{time} by pod {}{state}:", log.pod));
        text.verbatim("", &log.lines);
    }
}

async fn follow(client: &Client, target: &str, first: &WorkloadLogs) -> Result<(), BoxError> {
    let mut printed = Printed::new(first);
    loop {
        sleep(FOLLOW_INTERVAL).await;
        let logs: WorkloadLogs = match client.get(target).await {
            Err(error) if is_busy(&error) => continue,
            response => response?,
        };
        let (new, mut text) = (printed.take_new(&logs), Text::for_stdout());
        if logs.earlier > 0 && new.len() == logs.records.len() {
            warn("some lines are left out, because the pods write too many. Use --search or --level.");
        }
        for record in new {
            write_record(&mut text, &logs, record);
        }
        if !print(&text.to_string())? {
            return Ok(());
        }
        printed.take_gaps(&logs).iter().for_each(|gap| warn(gap));
    }
}

fn is_busy(error: &BoxError) -> bool {
    let refusal = error.downcast_ref::<Refusal>();
    refusal.is_some_and(|it| it.status == StatusCode::TOO_MANY_REQUESTS)
}

impl LogsArgs {
    fn target(&self, workload: &ResourceRef, records: &str) -> String {
        let ResourceRef { kind, name, namespace } = workload;
        let options = [
            ("container", &self.container),
            ("search", &self.search),
            ("level", &self.level),
            ("since", &self.since),
            ("until", &self.until),
        ];
        let mut query = Query::default()
            .with("namespace", namespace)
            .with("kind", kind)
            .with("lines", records);
        for (parameter, value) in options {
            query = query.with(parameter, value.as_deref().unwrap_or_default());
        }
        for pod in &self.pod {
            query = query.and("pod", pod);
        }
        (query.with("previous", &self.previous.to_string())).on(&format!("/workloads/{name}/logs"))
    }
}

fn warn_of_gaps(logs: &WorkloadLogs, args: &LogsArgs) {
    let (read, pods) = (logs.sources.len(), logs.pod_count);
    logs.notices().iter().for_each(|notice| warn(notice));
    logs.marks.iter().for_each(|mark| warn(&logs.line_of(mark)));
    if let Some(time) = logs.first_match.as_ref().and_then(|it| it.time.as_ref())
        && !args.patterns
    {
        warn(&format!("earlier lines match, too. See the first with --until {time}."));
    }
    if pods == 0 {
        warn("the workload has no pods.");
    } else if logs.total == 0 && !args.follow {
        warn("no line matches.");
    }
    if read < pods && args.pod.is_empty() {
        warn(&format!(
            "these are the logs of {read} of {pods} pods. Choose others with --pod."
        ));
    }
    if let Some(time) = &logs.complete_since {
        warn(&format!("the lines are complete only since {time}."));
    }
}

fn write_record(text: &mut Text, logs: &WorkloadLogs, record: &LogEntry) {
    let style = match record.level {
        Some(LogEntryLevel::Error) => RED,
        Some(LogEntryLevel::Warning) => YELLOW,
        Some(LogEntryLevel::Info) | None => PLAIN,
    };
    for line in logs.lines_of(record) {
        text.styled(style, line);
    }
}

fn write_patterns(text: &mut Text, logs: &WorkloadLogs) {
    for pattern in &logs.patterns {
        let level = pattern.level.map_or("", |level| level.word(pattern.fatal));
        let new = pattern.new_since.as_ref().map(|time| format!(" (new since {time})"));
        let (count, template) = (pattern.count, &pattern.template);
        text.line(format!("{count:>6} {level:<5} {template}{}", new.unwrap_or_default()));
    }
    if logs.pattern_count > logs.patterns.len() {
        text.line(format!("… and {} more", logs.pattern_count - logs.patterns.len()));
    }
}
