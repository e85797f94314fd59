//! Checks a new silence, from the API or from the configuration.

use super::schedule;
use crate::{
    formats::{duration::later, text::clean},
    incidents::{people::triage::snooze_length, record::origin},
};
use jiff::{SignedDuration, Timestamp, Zoned};
use opsdeck_api::{
    Phrase, phrase,
    silence::{Silence, SilenceBody, SilenceWindow},
};
use opsdeck_resources::{Invalid, is_dns_label, moment};
use serde_json::json;
use sha2::{Digest as _, Sha256};

const MAX_REASON_CHARS: usize = 500;
const MAX_NAME_BYTES: usize = 253;
const MAX_LABELS: usize = 8;

/// Returns the silence that a person asks for. A repeated request gets the same id.
pub fn requested(body: &SilenceBody, author: &str, now: Timestamp) -> Result<Silence, Invalid> {
    refuse_blanks(body)?;
    let mut silence = checked(body, author, now)?;
    let may_last = silence.ends_at.is_some() || silence.max_severity.is_some() || silence.window.is_some();
    let message = "the silence needs an end: set endsAt, or a duration such as 2h";
    require(may_last, "endsAt", message)?;
    let is_to_come = now < super::ends_at(&silence);
    if filled(&body.duration).is_some() {
        let message = "startsAt is so far in the past that the silence is over: choose a later start";
        require(is_to_come, "startsAt", message)?;
    }
    require(is_to_come, "endsAt", "endsAt is in the past: choose a later end")?;
    silence.starts_at.get_or_insert(moment::format(now));
    silence.active = super::period(&silence, now).0;
    Ok(silence)
}

/// Returns a silence after an edit. Its author stays if only the times change. A start in the past
/// stays, unless the request has another one.
pub fn edited(old: &Silence, body: &SilenceBody, editor: &str, now: Timestamp) -> Result<Silence, Invalid> {
    let mut silence = requested(body, editor, now)?;
    let has_same_effect = old.selectors() == silence.selectors() && old.max_severity == silence.max_severity;
    if has_same_effect && old.reason == silence.reason {
        silence.author.clone_from(&old.author);
    }
    let has_started = (old.starts_at.as_deref().and_then(moment::parse)).is_some_and(|start| start <= now);
    if has_started && filled(&body.starts_at).is_none() && old.namespace == silence.namespace {
        silence.starts_at.clone_from(&old.starts_at);
    }
    Ok(silence)
}

/// Returns the time that a request adds to the end of a silence.
pub fn extension(silence: &Silence, duration: &str) -> Result<SignedDuration, Invalid> {
    require(
        silence.ends_at.is_some(),
        "duration",
        "the silence has no end, so it needs no extension",
    )?;
    snooze_length(duration).map_err(|error| Invalid::new("duration", phrase!("invalid duration: {error:tr}")))
}

/// Returns a silence of the configuration. It may have ended, so that it stops no restart.
pub fn configured(body: &SilenceBody) -> Result<Silence, Invalid> {
    require(
        body.duration.is_none() || body.starts_at.is_some(),
        "duration",
        "a duration needs startsAt",
    )?;
    require(
        body.replaces.is_none(),
        "replaces",
        "only a request to the API can replace a silence",
    )?;
    let silence = checked(body, "configuration", Timestamp::UNIX_EPOCH)?;
    Ok(Silence {
        configured: true,
        ..silence
    })
}

/// Returns a silence that has only the selectors of a request.
pub fn selectors(body: &SilenceBody) -> Result<Silence, Invalid> {
    let silence = Silence {
        namespace: filled(&body.namespace),
        workload: filled(&body.workload),
        node: filled(&body.node),
        labels: body.labels.clone().unwrap_or_default(),
        cause: filled(&body.cause),
        ..Silence::default()
    };
    let is_text = |it: &String| (1..=MAX_NAME_BYTES).contains(&it.len()) && !it.contains(char::is_control);
    let is_name = |it: &String| is_text(it) && !it.contains(['/', '*', ',']);
    let has_labels = silence.labels.iter().all(|(key, value)| is_text(key) && is_text(value));
    let is_workload = silence.workload.iter().all(is_name);
    let is_namespace = silence.namespace.as_deref().is_none_or(is_dns_label);
    expect(is_namespace, "namespace", "one name, such as shop")?;
    expect(is_workload, "workload", "one name, such as checkout")?;
    expect(silence.node.iter().all(is_name), "node", "one name, such as worker-1")?;
    let is_known = silence.cause.as_deref().is_none_or(origin::is_detectable);
    expect(is_known, "cause", "one such as ImageNotFound or Alert")?;
    let has_labels = has_labels && silence.labels.len() <= MAX_LABELS;
    expect(has_labels, "labels", "up to 8, such as team=shop")?;
    let is_possible = silence.node.is_none() || (silence.namespace.is_none() && silence.workload.is_none());
    let message = "a node has no namespace or workload: remove one of the selectors";
    require(is_possible, "node", message)?;
    let missing = "the silence needs a selector: set namespace, workload, node, labels or cause";
    require(!silence.selectors().is_empty(), "namespace", missing)?;
    Ok(silence)
}

/// An unset variable in a script must not widen a silence.
fn refuse_blanks(body: &SilenceBody) -> Result<(), Invalid> {
    for (field, text) in [
        ("namespace", &body.namespace),
        ("workload", &body.workload),
        ("node", &body.node),
        ("cause", &body.cause),
        ("maxSeverity", &body.max_severity),
    ] {
        let message = phrase!("{field} is empty: give it a value, or leave it out");
        require(text.is_none() || filled(text).is_some(), field, message)?;
    }
    Ok(())
}

fn checked(body: &SilenceBody, author: &str, now: Timestamp) -> Result<Silence, Invalid> {
    let start = time("startsAt", &body.starts_at)?;
    let mut silence = Silence {
        max_severity: filled(&body.max_severity),
        reason: clean(&body.reason).trim().to_owned(),
        author: author.to_owned(),
        starts_at: start.map(moment::format),
        window: body.window.clone(),
        ..selectors(body)?
    };
    require(!silence.reason.is_empty(), "reason", "reason is required")?;
    let is_short = silence.reason.chars().count() <= MAX_REASON_CHARS;
    require(is_short, "reason", "reason is too long: use up to 500 characters")?;
    let is_lower = matches!(silence.max_severity.as_deref(), None | Some("high" | "medium" | "low"));
    expect(is_lower, "maxSeverity", "high, medium or low")?;
    silence.window.iter().try_for_each(check_window)?;
    let end = match (
        time("endsAt", &body.ends_at)?,
        filled(&body.duration).as_deref().map(snooze_length),
    ) {
        (end, None) => end,
        (None, Some(Ok(length))) => Some(later(start.unwrap_or(now), length)),
        (None, Some(Err(error))) => return Err(Invalid::new("duration", phrase!("invalid duration: {error:tr}"))),
        (Some(_), Some(_)) => return Err(Invalid::new("duration", "set either the end or the duration")),
    };
    require(end.is_none() || start < end, "endsAt", "endsAt must be after startsAt")?;
    silence.id = hex::encode(&Sha256::digest(json!(silence).to_string())[..8]);
    silence.ends_at = end.map(moment::format);
    Ok(silence)
}

/// Checks each day alone, because a schedule skips the days that it does not know.
fn check_window(window: &SilenceWindow) -> Result<(), Invalid> {
    let has_days = (1..=7).contains(&window.days.len());
    expect(has_days, "window", "1 to 7 days, such as Sunday")?;
    for day in &window.days {
        let days = vec![day.clone()];
        let checked = schedule(&SilenceWindow { days, ..window.clone() });
        checked.map_err(|error| Invalid::new("window", phrase!("invalid window on {day:.20}: {error}")))?;
    }
    Ok(())
}

fn time(field: &str, text: &Option<String>) -> Result<Option<Timestamp>, Invalid> {
    let in_zone = |text: &str| {
        let zoned = text.parse::<Zoned>().or_else(|_| format!("{text}[UTC]").parse());
        zoned.ok().map(|it| it.timestamp())
    };
    let message = phrase!("invalid {field}: expected a time such as {}", "2026-09-23T22:00:00Z");
    let invalid = || Invalid::new(field, message);
    (filled(text).map(|text| moment::parse(&text).or_else(|| in_zone(&text)).ok_or_else(invalid))).transpose()
}

fn filled(text: &Option<String>) -> Option<String> {
    Some(text.as_ref()?.trim().to_owned()).filter(|text| !text.is_empty())
}

fn require(is_valid: bool, field: &str, message: impl Into<Phrase>) -> Result<(), Invalid> {
    is_valid.then_some(()).ok_or_else(|| Invalid::new(field, message))
}

fn expect(is_valid: bool, field: &str, expected: &str) -> Result<(), Invalid> {
    require(is_valid, field, phrase!("invalid {field}: expected {expected:tr}"))
}
