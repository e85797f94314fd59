//! Cron jobs that do not start their Jobs.

use cronexpr::{Crontab, FallbackTimezoneOption, ParseOptions, parse_crontab_with};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::batch::v1::{CronJob, CronJobSpec};
use opsdeck_api::phrase;

use crate::{
    facts::{
        Index,
        event::{event_evidence, event_time, has_reason},
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb, time::after},
};

/// With the policy Forbid, a long Job may delay those of a frequent schedule for this long.
const MAX_DELAY_BY_ACTIVE_JOB: SignedDuration = SignedDuration::from_hours(24);
/// If starts are this far apart, the second one is too late to report the first.
const RARE_INTERVAL: SignedDuration = SignedDuration::from_hours(12);
/// The controller starts a Job a few seconds after its scheduled time.
const START_DELAY: SignedDuration = SignedDuration::from_mins(2);
/// Reasons of the controller's warnings about a schedule.
const SCHEDULE_ERRORS: &[&str] = &[
    "InvalidSchedule",
    "UnknownTimeZone",
    "UnparseableSchedule",
    "UnParseableCronJobSchedule",
];
/// Only a machine without a time zone database does not know this zone.
const COMMON_TIME_ZONE: &str = "Europe/London";
/// Schedules with a name.
const NAMED_SCHEDULES: &[(&str, &str)] = &[
    ("@yearly", "0 0 1 1 *"),
    ("@annually", "0 0 1 1 *"),
    ("@monthly", "0 0 1 * *"),
    ("@weekly", "0 0 * * 0"),
    ("@daily", "0 0 * * *"),
    ("@midnight", "0 0 * * *"),
    ("@hourly", "0 * * * *"),
];

pub(super) fn check(index: &Index<'_>, cron_job: &CronJob) -> Option<Symptom> {
    let spec = cron_job.spec.as_ref().filter(|spec| spec.suspend != Some(true))?;
    let status = cron_job.status.as_ref();
    let is_running = status.is_some_and(|status| status.active.iter().flatten().next().is_some());
    let is_blocked = is_running && spec.concurrency_policy.as_deref() == Some("Forbid");
    let created = cron_job.metadata.creation_timestamp.as_ref()?.0;
    let last = last_start(cron_job).unwrap_or(created);
    let Some(schedule) = parse_schedule(&spec.schedule, spec.time_zone.as_deref()) else {
        return check_invalid(index, cron_job, spec);
    };
    let next = |time: Timestamp| start_after(&schedule, time);
    let due = next(last)?;
    let second = next(due)?;
    let interval = second.duration_since(due);
    let has_missed_two = index.now >= after(second, START_DELAY);
    let is_missed = if interval >= RARE_INTERVAL {
        // The last start does not fit after an edit, or if the controller has another time zone.
        let fits = last_start(cron_job).is_none() || next(after(last, SignedDuration::from_secs(-1))) == Some(last);
        let expected = if fits { due } else { due.max(after(last, interval)) };
        index.now >= after(expected, START_DELAY)
    } else {
        // One missed start can be transient.
        has_missed_two && !(is_blocked && index.age(due) < MAX_DELAY_BY_ACTIVE_JOB)
    };
    if !is_missed {
        return None;
    }
    let resource = ResourceRef::of(cron_job);
    let text = |time: Timestamp| time.strftime("%Y-%m-%d %H:%M UTC").to_string();
    let detail = if has_missed_two {
        phrase!("No Job was started at {} and at {}.", text(due), text(second))
    } else {
        phrase!("No Job was started at {}.", text(due))
    };
    let evidence = index.warning(&resource).map(event_evidence);
    let active = status.and_then(|status| status.active.as_ref()?.first()?.name.as_deref());
    let fix = match active.filter(|_| is_blocked) {
        Some(job) => Fix::new(phrase!(
            "The Job {job} does not end, and the policy Forbid allows no other. Delete it, or set \
             activeDeadlineSeconds."
        ))
        .command(Verb::Logs.within(&resource.namespace, &[&format!("job/{job}")])),
        None => Fix::new("Check startingDeadlineSeconds and the controller manager. Start a Job by hand if needed.")
            .describe(&resource),
    };
    let symptom = Symptom::new(Cause::CronJobMissed, resource, Severity::Medium, detail);
    Some(symptom.since(Some(due)).evidence(evidence).fix(fix))
}

fn last_start(cron_job: &CronJob) -> Option<Timestamp> {
    Some(cron_job.status.as_ref()?.last_schedule_time.as_ref()?.0)
}

/// Reports a schedule that the controller cannot use. It accepts more forms than the parser here,
/// such as `@every 1h`, and can know other time zones.
fn check_invalid(index: &Index<'_>, cron_job: &CronJob, spec: &CronJobSpec) -> Option<Symptom> {
    let resource = ResourceRef::of(cron_job);
    let last_start = last_start(cron_job);
    let mut events = index.events_of(&resource).iter();
    let event = events.find(|event| has_reason(event, SCHEDULE_ERRORS) && event_time(event) > last_start);
    let is_known = |zone| parse_schedule("@daily", Some(zone)).is_some();
    let unknown_zone = spec
        .time_zone
        .as_deref()
        .filter(|zone| !is_known(zone) && is_known(COMMON_TIME_ZONE));
    let (field, value, example) = match unknown_zone {
        Some(zone) => ("timeZone", zone, COMMON_TIME_ZONE),
        None => ("schedule", spec.schedule.as_str(), "\"30 4 * * 1-5\""),
    };
    let evidence = match event {
        Some(event) => event_evidence(event),
        None if unknown_zone.is_some() && last_start.is_none() => {
            Evidence::spec(resource.clone(), "timeZone of the CronJob", value)
        }
        None => return None,
    };
    let detail = phrase!("The controller starts no Job, because it cannot use the {field} \"{value}\".");
    let fix = Fix::new(phrase!("Correct the {field}. Example: {example}.")).edit(&resource);
    let symptom = Symptom::new(Cause::CronJobMissed, resource, Severity::Medium, detail);
    Some(symptom.titled("invalid schedule").evidence([evidence]).fix(fix))
}

/// Returns the next start of a CronJob. None if it is suspended, or its schedule is unknown.
pub fn next_run(cron_job: &CronJob, now: Timestamp) -> Option<Timestamp> {
    let spec = cron_job.spec.as_ref().filter(|spec| spec.suspend != Some(true))?;
    let schedule = parse_schedule(&spec.schedule, spec.time_zone.as_deref())?;
    start_after(&schedule, now)
}

fn start_after(schedule: &Crontab, time: Timestamp) -> Option<Timestamp> {
    let time = jiff_of_cronexpr::Timestamp::from_second(time.as_second()).ok()?;
    Timestamp::from_second(schedule.find_next(time).ok()?.timestamp().as_second()).ok()
}

/// Parses a schedule. Without a time zone, the controller uses its own, which is usually UTC.
fn parse_schedule(schedule: &str, time_zone: Option<&str>) -> Option<Crontab> {
    let prefixed = ["CRON_TZ=", "TZ="]
        .iter()
        .find_map(|prefix| schedule.strip_prefix(prefix)?.split_once(' '));
    let (time_zone, schedule) = prefixed.map_or((time_zone, schedule), |(zone, schedule)| (Some(zone), schedule));
    let named = NAMED_SCHEDULES.iter().find(|(name, _)| *name == schedule);
    let schedule = named
        .map_or(schedule, |(_, schedule)| schedule)
        .replace('?', "*")
        .to_uppercase();
    let mut options = ParseOptions::default();
    options.fallback_timezone_option = FallbackTimezoneOption::UTC;
    parse_crontab_with(&format!("{schedule} {}", time_zone.unwrap_or_default()), options).ok()
}
