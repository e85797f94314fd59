//! The errors that an incident keeps, each as it first appeared. A stored error is never replaced.

use crate::{
    formats::text::{printable, shorten},
    masking::Credentials,
};
use opsdeck_api::{
    ResourceRef,
    access::Scope,
    diagnosis::{EvidenceOrigin, IncidentDiagnosis},
    stored_log::{IncidentLog, LoggedError, PodRelease},
};
use opsdeck_diagnosis::{Cluster, FirstError, Occurrence, has_same_pattern, read_stack_trace};
use opsdeck_resources::moment;
use serde_json::json;
use std::{collections::BTreeSet, sync::Arc};

/// The limit for all outages and members of an incident, in JSON.
pub const MAX_BYTES: usize = 32 * 1024;
const MAX_PER_NAMESPACE: usize = 3;
/// The room that an error leaves for each one that can follow.
const RESERVED_BYTES: usize = 4 * 1024;
/// The limits of one namespace among several. The upper one leaves room for those that fail later.
const MIN_NAMESPACE_BYTES: usize = 2 * 1024;
const MAX_NAMESPACE_BYTES: usize = 10 * 1024;
/// Less room has no useful part of an error.
const MIN_LINES_BYTES: usize = 600;
const MAX_END_BYTES: usize = 8 * 1024;
/// A stored error can get a higher count, and the mark `superseded`.
const GROWTH_BYTES: usize = 40;
const MAX_TEXT_CHARS: usize = 300;

/// Masks an error with the credentials of its namespace.
pub(crate) fn mask(error: &mut FirstError, credentials: &Credentials) {
    let mask = |text: &str| credentials.mask(&printable(text));
    Arc::make_mut(&mut error.occurrence).mask(mask);
    error.message = shorten(&mask(&error.message), MAX_TEXT_CHARS);
    for release in error.release.iter_mut().chain(&mut error.earlier_release) {
        let PodRelease { image, commit, .. } = release;
        for text in commit.iter_mut().chain([image]) {
            *text = shorten(&mask(text), MAX_TEXT_CHARS);
        }
    }
}

/// Returns the stored logs with the new errors, which must be masked. Those of the namespace `home`
/// come first. The end of a log is kept only until its namespace has an error.
pub(crate) fn updated(stored: &IncidentDiagnosis, found: &[FirstError], home: &str) -> Vec<IncidentLog> {
    let mut logs: Vec<_> = stored.logs().cloned().collect();
    // A tenant can write the report of its incident.
    while size(&logs) > MAX_BYTES {
        logs.pop();
    }
    let namespaces = found.iter().map(|it| it.container.namespace.as_str());
    let namespaces: BTreeSet<_> = namespaces.chain(stored.logs().map(|it| &*it.namespace)).collect();
    for error in found {
        let namespace = &error.container.namespace;
        let mut own = logs.iter_mut().filter(|log| log.namespace == *namespace);
        if let Some(known) = own.find(|log| has(log, error)).and_then(|log| log.error.as_mut()) {
            known.count = known.count.max(error.count);
            continue;
        }
        let mut next = logs.clone();
        next.retain(|log| log.error.is_some() || log.namespace != *namespace);
        let has_error = next.iter().any(|log| log.namespace == *namespace);
        if has_error && error.occurrence.error.is_empty() {
            continue;
        }
        if let Some(log) = fitted(error, room(&next, namespace, namespaces.len())) {
            next.push(log);
            logs = next;
        }
    }
    for log in &mut logs {
        mark_superseded(log, found);
    }
    logs.sort_by_key(|log| log.namespace != home);
    logs
}

/// Returns whether [`updated`] adds an error.
pub(crate) fn have_news(stored: &IncidentDiagnosis, found: &[FirstError]) -> bool {
    let is_error = |log: &&IncidentLog| log.error.is_some();
    found.iter().any(|error| is_new(stored, error))
        && updated(stored, found, "").iter().filter(is_error).count() > stored.logs().filter(is_error).count()
}

pub(crate) fn is_new(stored: &IncidentDiagnosis, error: &FirstError) -> bool {
    let mut own = stored.logs().filter(|log| log.namespace == error.container.namespace);
    !error.occurrence.error.is_empty() && !own.any(|log| has(log, error))
}

/// Masks the stored logs again, and the facts that quote them. The release that has stored them may
/// have known fewer forms of credentials.
pub fn mask_stored(report: &mut IncidentDiagnosis, credentials_of: impl Fn(&str) -> Arc<Credentials>) {
    for log in report.logs_mut() {
        let credentials = credentials_of(&log.namespace);
        let masked = credentials.mask(&log.lines.join("\n"));
        // The error refers to its lines by their positions.
        log.lines = if masked.split('\n').count() == log.lines.len() {
            masked.split('\n').map(str::to_owned).collect()
        } else {
            log.lines.iter().map(|line| credentials.mask(line)).collect()
        };
        if let Some(error) = &mut log.error {
            error.message = credentials.mask(&error.message);
        }
    }
    // A fact names no namespace, and the mask of another one would confirm a guess.
    let credentials = match Vec::from_iter(BTreeSet::from_iter(report.logs().map(|log| &*log.namespace)))[..] {
        [namespace] => credentials_of(namespace),
        _ => return,
    };
    for fact in report
        .evidence
        .iter_mut()
        .filter(|it| it.origin == Some(EvidenceOrigin::Log))
    {
        credentials.mask_repeats(&mut fact.text);
    }
    for clue in report.clues.iter_mut().filter(|it| it.origin == EvidenceOrigin::Log) {
        credentials.mask_repeats(&mut clue.text);
    }
}

/// Reads the frames of each error. They are not stored, so a later release can read more formats.
pub fn read_traces(report: &mut IncidentDiagnosis) {
    mask_stored(report, |_| Arc::default());
    for log in report.logs_mut().filter(|log| log.error.is_some()) {
        log.trace = read_stack_trace(log.error_lines());
    }
}

/// Returns the last good release before an error. Without its revision, as after the cleanup of old
/// Jobs, that is the image which a suspected change has replaced.
pub fn earlier_release(error: &LoggedError, report: &IncidentDiagnosis) -> Option<PodRelease> {
    let image = &error.release.as_ref()?.image;
    let mut suspects = report
        .changes
        .iter()
        .filter(|it| it.is_suspect() && it.resource == error.workload);
    let replaced = suspects.find(|it| it.field.ends_with(".image") && it.to.as_ref() == Some(image));
    let replaced = replaced.and_then(|change| change.from.clone()).map(|image| PodRelease {
        image,
        ..PodRelease::default()
    });
    error.earlier_release.clone().or(replaced)
}

/// Marks the logs whose pods are gone. A StatefulSet gives a later pod the same name.
pub fn mark_deleted_pods(report: &mut IncidentDiagnosis, cluster: &Cluster) {
    for log in report.logs_mut() {
        let pod = cluster
            .pods
            .find(&opsdeck_diagnosis::ResourceRef::new("Pod", &log.namespace, &log.pod));
        let logged_at = log.error.as_ref().and_then(|it| moment::parse(it.time.as_ref()?));
        let created = pod.and_then(|pod| Some(pod.metadata.creation_timestamp.as_ref()?.0));
        let is_later = created.zip(logged_at).is_some_and(|(created, logged)| created > logged);
        log.pod_deleted = is_later || (pod.is_none() && cluster.pods.is_known_in(&log.namespace));
    }
}

/// Removes the lines around the errors of ready pods, outside the namespaces whose live logs a
/// caller may read. They are about the requests of other users.
pub(crate) fn limit_context(report: &mut IncidentDiagnosis, readable: &Scope) {
    for log in report.logs_mut().filter(|log| !readable.contains(&log.namespace)) {
        let Some(error) = log.error.as_mut().filter(|error| error.while_ready) else {
            continue;
        };
        log.lines.truncate(error.end);
        let removed = log.lines.drain(..error.start.min(log.lines.len())).len();
        (error.start, error.end) = (0, error.end.saturating_sub(removed));
        log.deciding_line = log.deciding_line.and_then(|line| line.checked_sub(removed));
    }
}

/// A finding without errors says nothing about the stored ones.
fn mark_superseded(log: &mut IncidentLog, found: &[FirstError]) {
    let own = found.iter().filter(|it| it.container.namespace == log.namespace);
    let mut own = own.filter(|it| !it.occurrence.error.is_empty()).peekable();
    if own.peek().is_none() {
        return;
    }
    let is_quoted = own.any(|error| has(log, error));
    log.error.iter_mut().for_each(|error| error.superseded = !is_quoted);
}

/// A finding can quote one error by its heading, and later by its exception.
pub(crate) fn has(log: &IncidentLog, error: &FirstError) -> bool {
    let Some(known) = &log.error else {
        return false;
    };
    let (stored, found) = (log.error_lines(), error.occurrence.error.as_slice());
    let place = |lines: &[String]| {
        let trace = read_stack_trace(lines)?;
        Some((trace.top_frame()?.place(), trace.error))
    };
    if let Some((found, stored)) = place(found).and_then(|found| Some((found, place(stored)?))) {
        return found.0 == stored.0 && has_same_pattern(&found.1, &stored.1);
    }
    let quotes = |lines: &[String], text: &str| !text.is_empty() && lines.iter().any(|line| line.contains(text));
    has_same_pattern(&known.message, &error.message) || quotes(stored, &error.message) || quotes(found, &known.message)
}

/// Returns the bytes that the next error of a namespace may take.
fn room(logs: &[IncidentLog], namespace: &str, namespaces: usize) -> usize {
    let own: Vec<_> = logs.iter().filter(|log| log.namespace == namespace).cloned().collect();
    let Some(following) = MAX_PER_NAMESPACE.checked_sub(own.len() + 1) else {
        return 0;
    };
    let free = MAX_BYTES.saturating_sub(size(logs) + logs.len() * GROWTH_BYTES);
    if namespaces == 1 {
        return free.saturating_sub(following * RESERVED_BYTES);
    }
    let share = (MAX_BYTES / namespaces).clamp(MIN_NAMESPACE_BYTES, MAX_NAMESPACE_BYTES);
    free.min(share.saturating_sub(size(&own)))
}

fn fitted(error: &FirstError, room: usize) -> Option<IncidentLog> {
    let mut occurrence = Occurrence::clone(&error.occurrence);
    let mut empty = log(error, &occurrence);
    empty.lines.clear();
    let room = room.checked_sub(size(&[empty]) + GROWTH_BYTES)?;
    let limit = if occurrence.error.is_empty() {
        MAX_END_BYTES
    } else {
        Occurrence::MAX_BYTES
    };
    occurrence.fit(room.min(limit));
    (room >= MIN_LINES_BYTES).then(|| log(error, &occurrence))
}

fn log(first: &FirstError, occurrence: &Occurrence) -> IncidentLog {
    let (container, workload, start) = (&first.container, &first.workload, occurrence.before.len());
    let error = LoggedError {
        workload: ResourceRef::new(&workload.kind, &workload.namespace, &workload.name),
        message: first.message.clone(),
        start,
        end: start + occurrence.error.len(),
        time: first.time.map(moment::format),
        count: first.count,
        superseded: false,
        while_ready: first.while_ready,
        request: occurrence.request.clone(),
        release: first.release.clone(),
        earlier_release: first.earlier_release.clone(),
    };
    // The names in a recording can have any length.
    let name = |text: &str| shorten(&printable(text), MAX_TEXT_CHARS);
    IncidentLog {
        namespace: name(&container.namespace),
        pod: name(&container.pod),
        container: name(&container.container),
        previous: first.is_previous,
        lines: occurrence.lines().cloned().collect(),
        deciding_line: occurrence.deciding_line,
        total_lines: first.total_lines,
        error: (!occurrence.error.is_empty()).then_some(error),
        ..IncidentLog::default()
    }
}

fn size(logs: &[IncidentLog]) -> usize {
    json!(logs).to_string().len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_diagnosis::ContainerRef;

    fn error(namespace: &str, message: &str, frames: usize) -> FirstError {
        let frames = (0..frames).map(|line| format!("\tat shop.Pricing.total({message}.java:{line})"));
        let last = (frames.len() > 1).then(|| "\tat java.lang.Thread.run(Thread.java:840)".to_owned());
        let occurrence = Occurrence {
            before: vec!["GET /orders/ana 200".to_owned(); 20],
            error: [format!("ERROR {message}")]
                .into_iter()
                .chain(frames)
                .chain(last)
                .collect(),
            deciding_line: Some(20),
            ..Occurrence::default()
        };
        FirstError {
            workload: opsdeck_diagnosis::ResourceRef::new("Deployment", namespace, "web"),
            container: ContainerRef::new(namespace, "web-1", "app"),
            is_previous: false,
            while_ready: true,
            message: format!("ERROR {message}"),
            time: None,
            count: 1,
            occurrence: occurrence.into(),
            total_lines: 0,
            release: None,
            earlier_release: None,
        }
    }

    fn add(report: &mut IncidentDiagnosis, found: &[FirstError]) {
        report.set_logs(updated(report, found, "shop"));
    }

    fn messages(report: &IncidentDiagnosis) -> Vec<&str> {
        report.logs().filter_map(IncidentLog::title).collect()
    }

    #[test]
    fn first_three_errors_stay() {
        let mut report = IncidentDiagnosis::default();
        for message in ["one", "two", "one", "three", "four"] {
            add(&mut report, &[error("shop", message, 900)]);
        }
        assert_eq!(messages(&report), ["ERROR one", "ERROR two", "ERROR three"]);
        assert!(size(&report.logs().cloned().collect::<Vec<_>>()) <= MAX_BYTES);
        assert!(!have_news(&report, &[error("shop", "four", 1)]));
        let before = report.clone();
        add(&mut report, &[]);
        assert_eq!(report, before);
    }

    #[test]
    fn later_occurrence_only_counts() {
        let (mut report, mut later) = (IncidentDiagnosis::default(), error("shop", "one", 2));
        add(&mut report, &[error("shop", "one", 2)]);
        (later.container.pod, later.count) = ("web-2".into(), 412);
        assert!(!have_news(&report, std::slice::from_ref(&later)));
        add(&mut report, &[later]);
        let log = report.log.unwrap();
        assert_eq!((&*log.pod, log.error.unwrap().count), ("web-1", 412));
    }

    #[test]
    fn main_error_follows_the_cause() {
        let (mut report, subject) = (
            IncidentDiagnosis::default(),
            ResourceRef::new("Deployment", "shop", "web"),
        );
        for (found, main) in [
            (&["one"][..], "one"),
            (&["two"], "two"),
            (&[], "two"),
            (&["two", "one"], "one"),
        ] {
            let found: Vec<_> = found.iter().map(|message| error("shop", message, 2)).collect();
            add(&mut report, &found);
            assert_eq!(
                report.main_error(&subject).unwrap().title().unwrap(),
                format!("ERROR {main}")
            );
        }
    }

    #[test]
    fn end_of_log_never_replaces_an_error() {
        let (mut report, mut end) = (IncidentDiagnosis::default(), error("shop", "", 0));
        Arc::make_mut(&mut end.occurrence).error.clear();
        add(&mut report, std::slice::from_ref(&end));
        assert_eq!((report.logs().count(), messages(&report).len()), (1, 0));
        add(&mut report, &[error("shop", "one", 2)]);
        add(&mut report, &[end]);
        assert_eq!((report.logs().count(), messages(&report)), (1, vec!["ERROR one"]));
    }

    #[test]
    fn each_namespace_gets_its_share() {
        let namespaces: Vec<_> = (0..15).map(|number| format!("team-{number}")).collect();
        let errors = |namespace: &String| ["one", "two"].map(|message| error(namespace, message, 900));
        let mut found: Vec<_> = namespaces.iter().flat_map(errors).collect();
        found.push(error("shop", "one", 900));
        let logs = updated(&IncidentDiagnosis::default(), &found, "shop");
        assert_eq!((logs.len(), &*logs[0].namespace), (16, "shop"));
        assert!(size(&logs) <= MAX_BYTES);
    }

    #[test]
    fn stored_trace_is_masked_when_read() {
        let lines = |[named, cut, header]: [&str; 3]| {
            vec![
                format!("#0 /app/db.php(7): PDO->__construct('mysql:host=db', 'shop', '{named}')"),
                format!("#1 /app/db.php(9): open('{cut}...')"),
                "'x-api-key': [".to_owned(),
                format!("  '{header}'"),
            ]
        };
        let mut report = IncidentDiagnosis::default();
        add(&mut report, &[error("shop", "one", 1)]);
        report.log.as_mut().unwrap().lines = lines(["swordfish", "correct horse b", "sunshine"]);
        read_traces(&mut report);
        assert_eq!(
            report.log.as_ref().unwrap().lines,
            lines(["***", "correct horse b", "***"])
        );
        let variable = json!({"name": "DB_PASSWORD", "value": "correct horse battery"});
        mask_stored(&mut report, |_| Arc::new(Credentials::of([&variable])));
        assert_eq!(report.log.unwrap().lines, lines(["***"; 3]));
    }

    #[test]
    fn viewer_gets_no_other_requests() {
        let mut report = IncidentDiagnosis::default();
        add(&mut report, &[error("shop", "one", 1)]);
        limit_context(&mut report, &Scope::Namespaces(vec!["shop".into()]));
        assert_eq!(report.log.as_ref().unwrap().lines.len(), 22);
        limit_context(&mut report, &Scope::Namespaces(vec!["bank".into()]));
        let log = report.log.unwrap();
        assert_eq!((log.lines.len(), log.error_lines().len()), (2, 2));
        assert_eq!(log.deciding_line, Some(0));
    }
}
