//! The fields of a status besides the conditions: phases, states, flags and errors.

use jiff::Timestamp;
use serde_json::Value;

use super::{
    DynamicObject, Level, Problem,
    json::{items, members, text, time},
    words::Words,
};

/// The last words in the names of fields that hold a state.
const STATE_FIELDS: &[&str] = &["phase", "state", "status", "health", "compliant", "robustness"];
/// States that name a failure only if they stand alone, unlike in `OfflineMigration`.
const FAILED_STATES: &[&str] = &["abnormal", "critical", "lost", "offline", "red"];
/// Fields that are false while an object does not work.
const FLAG_FIELDS: &[&str] = &["ready", "healthy", "readyToUse"];
/// Fields that are empty while an object works.
const ERROR_FIELDS: &[&str] = &[
    "failureMessage",
    "errorMessage",
    "errMsg",
    "errorDescription",
    "error",
    "errorReason",
    "problems",
];
const LAST_ERROR_FIELDS: &[&str] = &["lastError", "lastErrorMessage"];
/// Fields that explain the state next to them.
const MESSAGE_FIELDS: &[&str] = &[
    "message",
    "reason",
    "failureReason",
    "description",
    "errors",
    "validationErrors",
];
const END_FIELDS: &[&str] = &[
    "completionTime",
    "completionTimestamp",
    "finishedAt",
    "stoppedAt",
    "endTime",
];
/// The last words of the kinds that record a task.
const RUN_KINDS: &[&str] = &[
    "backup",
    "build",
    "challenge",
    "download",
    "experiment",
    "job",
    "order",
    "request",
    "restore",
    "revision",
    "run",
    "snapshot",
    "upload",
    "workflow",
];
/// States in deeper objects are about details.
const MAX_DEPTH: usize = 2;

/// Returns whether an object records a task that runs once. It keeps its last status for ever.
pub(super) fn is_run(object: &DynamicObject) -> bool {
    let kind = Words::new(&object.kind);
    let is_schedule = kind.contains(&["cron", "scheduled", "scaled"]) || !object.spec["schedule"].is_null();
    !is_schedule && (kind.ends_with(RUN_KINDS) || end_time(&object.status).is_some())
}

fn end_time(status: &Value) -> Option<Timestamp> {
    END_FIELDS.iter().find_map(|field| time(&status[*field]))
}

/// Returns the fields of an object that hold a state, with their values.
fn states(parent: &Value) -> impl Iterator<Item = (&str, &str)> {
    let strings = members(parent).filter_map(|(field, value)| Some((field, value.as_str()?)));
    strings.filter(|(field, _)| {
        let field = Words::new(field);
        field.ends_with(STATE_FIELDS) && !field.starts_with(&["previous", "desired"])
    })
}

pub(super) fn is_paused(status: &Value) -> bool {
    // Other fields are about a feature, as in `backupStatus: Disabled`.
    let fields = ["phase", "state", "status", "printableStatus", "lifecycleState"];
    fields
        .iter()
        .any(|field| Words::new(text(&status[*field])).is_deliberate())
}

pub(super) fn is_finished(status: &Value) -> bool {
    const FINISHED: &[&str] = &["succeeded", "successful", "completed", "complete"];
    ["phase", "state"]
        .iter()
        .any(|field| Words::new(text(&status[*field])).is_one_of(FINISHED))
}

pub(super) fn is_good(status: &Value) -> bool {
    let is_good = |field: &&str| Words::new(text(&status[*field])).is_single_good();
    ["phase", "state", "status"].iter().any(is_good) || FLAG_FIELDS.iter().any(|field| status[*field] == true)
}

/// Returns the problems of a status. `is_good` tells whether the object also reports success.
pub(super) fn problems(object: &DynamicObject, is_good: bool) -> Vec<Problem> {
    let status = &object.status;
    let mut problems = Vec::new();
    add_bad_states(status, "", 0, is_good, &mut problems);
    if !is_run(object) {
        problems.extend(failed_item(status, "", 0));
    }
    if !is_good {
        problems.extend(error(status));
        problems.extend(false_flag(status));
        problems.extend(first_phase(object));
    }
    problems
}

fn add_bad_states(parent: &Value, path: &str, depth: usize, is_good: bool, problems: &mut Vec<Problem>) {
    for (field, state) in states(parent) {
        // The state of a part does not outweigh that of the whole object. A phase often describes
        // only the work of the controller, and `health` the system that it runs.
        let counts = |level: &Level| !is_good || depth == 0 || (*level == Level::Failed && field == "health");
        if let Some(level) = level(state).filter(counts) {
            let since = end_time(parent).or_else(|| time(&parent["lastTransitionTime"]));
            let problem = Problem::new(level, format!("{path}{field} is {state}"), message(parent), since);
            problems.push(problem.partial(depth > 0));
        }
    }
    let children = members(parent).filter(|(field, child)| depth < MAX_DEPTH && child.is_object() && is_current(field));
    for (field, child) in children {
        add_bad_states(child, &format!("{path}{field}."), depth + 1, is_good, problems);
    }
}

/// Returns whether a part of a status has a state that names a failure.
pub(super) fn has_failed(parent: &Value) -> bool {
    states(parent).any(|(_, state)| level(state) >= Some(Level::NotReady) || state.starts_with("Not"))
}

/// Returns the name of an item of a list in the status, or else its position.
pub(super) fn item_name(item: &Value, position: usize) -> String {
    let name = ["name", "id", "type"].iter().find_map(|field| item[*field].as_str());
    match (item["kind"].as_str(), name) {
        // The objects of one application often share their name.
        (Some(kind), Some(name)) => format!("{kind}/{name}"),
        (None, Some(name)) => name.into(),
        (_, None) => position.to_string(),
    }
}

/// Returns the first item of a list that has failed and tells why, such as a task of a connector.
fn failed_item(parent: &Value, path: &str, depth: usize) -> Option<Problem> {
    let has_verdict = depth > 0 || states(parent).next().is_some() || has_conditions(parent);
    let mut current =
        members(parent).filter(|(field, value)| (value.is_array() || value.is_object()) && is_current(field));
    current.find_map(|(list, value)| {
        if value.is_object() && depth == 0 {
            return failed_item(value, &format!("{list}."), 1);
        }
        items(value).iter().enumerate().find_map(|(position, item)| {
            let error = first_error(item["trace"].as_str().unwrap_or_default());
            // Beside a verdict on the whole object, a list can be that of earlier attempts. A stack
            // trace is only kept while its task is down.
            let error = if error.is_empty() && !has_verdict {
                message(item).into()
            } else {
                error
            };
            if error.is_empty() || end_time(item).is_some() {
                return None;
            }
            let (field, state) = states(item).find(|(_, state)| level(state) == Some(Level::Failed))?;
            let state = format!("{path}{list}[{}].{field} is {state}", item_name(item, position));
            Some(Problem::new(Level::Failed, state, &error, None).partial(true))
        })
    })
}

/// Returns the first line of a message. Of a stack trace, adds the innermost cause.
pub(super) fn first_error(message: &str) -> String {
    let mut lines = message.lines().map(str::trim);
    let first = lines.next().unwrap_or_default();
    match lines.rfind(|line| line.starts_with("Caused by: ")) {
        Some(cause) => format!("{first} {cause}"),
        None => first.into(),
    }
}

/// Returns whether a status has conditions. OLM lists the earlier phases under that name.
fn has_conditions(status: &Value) -> bool {
    items(&status["conditions"])
        .iter()
        .any(|condition| condition["type"].is_string())
}

/// Returns whether a nested object describes the present. The latest reconciliation does.
fn is_current(field: &str) -> bool {
    ["lastOperation", "lastUpdate"].contains(&field)
        || !Words::new(field).contains(&["last", "previous", "history", "nodes", "conditions"])
}

fn level(state: &str) -> Option<Level> {
    let state = Words::new(state);
    if state.is_failure() || state.is_one_of(FAILED_STATES) {
        Some(Level::Failed)
    } else if state.is_negated_good() || state.is_one_of(&["orphaned"]) {
        Some(Level::NotReady)
    } else {
        state
            .ends_with(&["warning", "warn", "yellow"])
            .then_some(Level::Warning)
    }
}

fn message(parent: &Value) -> &str {
    let mut fields = ERROR_FIELDS.iter().chain(MESSAGE_FIELDS);
    fields.find_map(|field| message_in(&parent[*field])).unwrap_or_default()
}

/// Reads a string, the first item of a list, or an object with a message.
fn message_in(value: &Value) -> Option<&str> {
    let value = items(value).first().unwrap_or(value);
    let message = value.as_str().or_else(|| value["message"].as_str());
    message.filter(|message| !message.is_empty())
}

fn error(status: &Value) -> Option<Problem> {
    // The last error stays after a success, which a state or a condition would tell.
    let has_state = has_conditions(status) || states(status).next().is_some();
    let last_errors: &[&str] = if has_state { &[] } else { LAST_ERROR_FIELDS };
    ERROR_FIELDS.iter().chain(last_errors).find_map(|field| {
        let message = message_in(&status[*field])?;
        let since = time(&status[*field]["time"]);
        Some(Problem::new(Level::Failed, format!("{field} is set"), message, since))
    })
}

/// Returns a problem for a flag such as `ready`, unless conditions tell more.
fn false_flag(status: &Value) -> Option<Problem> {
    let mut parents = [("", status), ("health.", &status["health"])].into_iter();
    let state = parents.find_map(|(path, parent)| {
        let field = FLAG_FIELDS.iter().find(|field| parent[**field] == false)?;
        Some(format!("{path}{field} is false"))
    })?;
    let problem = Problem::new(Level::Progressing, state, message(status), None);
    items(&status["conditions"]).is_empty().then_some(problem)
}

/// Returns a problem if an object has not left its first phase since it was created.
fn first_phase(object: &DynamicObject) -> Option<Problem> {
    const FIRST_PHASES: &[&str] = &["pending", "creating", "provisioning", "initializing"];
    let status = &object.status;
    let (field, state) = states(status).find(|(_, state)| Words::new(state).is_one_of(FIRST_PHASES))?;
    // After a change, the time at which the phase began is unknown.
    let is_unchanged = object.metadata.generation.is_none_or(|generation| generation <= 1);
    if !is_unchanged || has_conditions(status) {
        return None;
    }
    let since = object.created()?;
    let state = format!("{field} is {state}");
    Some(Problem::new(Level::Progressing, state, message(status), Some(since)))
}
