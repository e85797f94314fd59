//! The weekly review: its figures, and its text for messages and the terminal.

use super::{Mean, Scope, mean_times::time_to_repair};
use crate::{
    formats::{
        duration::{self, later},
        text::{clean, shorten},
    },
    incidents::record::{
        ending::{self, Ending},
        origin, owners,
        status::is_open,
    },
    notifications::record::{DeliveryRecord, alert::Batch},
    postmortem::follow_ups,
    storage::wire,
};
use jiff::{SignedDuration, Timestamp, Zoned};
use opsdeck_api::{
    Silence,
    analytics::{CauseCount, DAY_HOURS, OpenFollowUp, RepeatedCause, WeekFigures, WeekReview},
};
use opsdeck_diagnosis::Cause;
use opsdeck_resources::{Issue, PostMortem, Typed as _, moment};
use std::{
    cell::LazyCell,
    cmp::Reverse,
    collections::{BTreeMap, HashSet},
    ops::Range,
};

const WEEK: SignedDuration = SignedDuration::from_hours(7 * 24);
const MAX_CAUSES: usize = 20;
const MAX_CAUSES_BY_OBJECT: usize = 10;
const MAX_NAMES: usize = 3;
const MAX_FOLLOW_UPS: usize = 100;
const MAX_QUOTED_CHARS: usize = 80;

/// Returns the review of the namespaces of `scope`. An empty list of owners selects all.
pub fn week<'a>(
    issues: impl IntoIterator<Item = &'a Issue>,
    postmortems: impl IntoIterator<Item = &'a PostMortem>,
    mut silences: Vec<Silence>,
    (scope, owners): (&Scope, &[String]),
    now: &Zoned,
) -> WeekReview {
    let mut issues = Vec::from_iter(scope.in_namespaces(issues).filter(|it| owners::selects(owners, it)));
    let (open_follow_ups, _) = open_follow_ups(scope.in_namespaces(postmortems), &issues, owners, MAX_FOLLOW_UPS, now);
    let start = later(now.timestamp(), -WEEK);
    let weeks = [start..Timestamp::MAX, later(start, -WEEK)..start];
    retain_since(&mut issues, weeks[1].start);
    let pages = pages(&issues);
    silences.retain(|silence| is_long(silence, scope));
    WeekReview {
        time_zone: now.time_zone().iana_name().unwrap_or("UTC").to_owned(),
        this_week: figures(&issues, &pages, &weeks[0], now),
        last_week: figures(&issues, &pages, &weeks[1], now),
        causes: repeated_causes(&issues, &weeks),
        repeated_causes: causes_by_object(&issues, &weeks),
        long_silences: silences,
        open_follow_ups,
    }
}

/// A highest severity and a recurring silence are meant to stay.
pub(super) fn is_long(silence: &Silence, scope: &Scope) -> bool {
    let [start, end] = [&silence.starts_at, &silence.ends_at].map(|at| at.as_deref().and_then(moment::parse));
    (scope.namespaces.is_empty() || silence.namespace.iter().all(|it| scope.namespaces.contains(it)))
        && (silence.active && silence.max_severity.is_none() && silence.window.is_none())
        && start
            .zip(end)
            .is_none_or(|(start, end)| end.duration_since(start) >= WEEK)
}

/// The time of a page, and its incident.
pub(super) type Page<'a> = (Timestamp, &'a Issue);

/// One event on several channels is one page, and so is the summary of a storm.
pub(super) fn pages<'a>(issues: &[&'a Issue]) -> Vec<Page<'a>> {
    let mut pages = BTreeMap::new();
    for &issue in issues {
        let record = DeliveryRecord::of(issue);
        for entry in record.deliveries.iter().filter(|it| it.has_paged(issue)) {
            let summary = entry.batch.map(Batch::due);
            let key = (summary.unwrap_or(entry.at), summary.is_none().then(|| issue.address()));
            pages.entry(key).or_insert(issue);
        }
    }
    pages.into_iter().map(|((at, _), issue)| (at, issue)).collect()
}

pub(super) fn is_night(at: Timestamp, now: &Zoned) -> bool {
    !DAY_HOURS.contains(&now.time_zone().to_datetime(at).hour())
}

pub(super) fn figures(issues: &[&Issue], pages: &[Page<'_>], week: &Range<Timestamp>, now: &Zoned) -> WeekFigures {
    let (mut figures, mut repair) = (WeekFigures::default(), Mean::default());
    for issue in issues.iter().filter(|it| week.contains(&it.created_or_zero())) {
        figures.dismissed += u64::from(ending::of(issue) == Some(Ending::Dismissed));
        figures.incidents += u64::from(is_counted(issue));
        time_to_repair(issue).into_iter().for_each(|took| repair.add(took));
    }
    for (at, _) in pages.iter().filter(|(at, _)| week.contains(at)) {
        figures.pages += 1;
        figures.pages_at_night += u64::from(is_night(*at, now));
    }
    figures.repair_seconds = (repair.count > 0).then(|| repair.seconds().0 as i64);
    figures
}

/// Removes the chaos experiments, and the incidents that have ended before a time.
pub(super) fn retain_since(issues: &mut Vec<&Issue>, start: Timestamp) {
    let ended_at = |issue: &Issue| issue.status.as_ref()?.resolved_at.filter(|_| !is_open(issue));
    issues.retain(|issue| !origin::is_chaos(issue) && ended_at(issue).is_none_or(|at| at >= start));
}

pub(super) fn is_counted(issue: &Issue) -> bool {
    !matches!(ending::of(issue), Some(Ending::Dismissed | Ending::Superseded))
}

pub(super) fn counted<'a>(issues: &'a [&'a Issue], period: &'a Range<Timestamp>) -> impl Iterator<Item = &'a Issue> {
    issues
        .iter()
        .copied()
        .filter(move |it| period.contains(&it.created_or_zero()) && is_counted(it))
}

/// Returns the list that Analytics, the terminal and the weekly message share.
pub(super) fn repeated_causes(issues: &[&Issue], periods: &[Range<Timestamp>]) -> Vec<CauseCount> {
    let mut counts = BTreeMap::<&str, CauseCount>::new();
    for (age, period) in periods.iter().take(2).enumerate() {
        // Declared incidents share a label, not a cause.
        for issue in counted(issues, period).filter(|it| !origin::is_declared(it)) {
            let count = counts
                .entry(origin::cause(issue).unwrap_or(&issue.spec.signal_type))
                .or_default();
            if age > 0 {
                count.earlier += 1;
                continue;
            }
            count.incidents += 1;
            let has_room = count.names.len() < MAX_NAMES && !count.names.contains(&issue.spec.resource.name);
            if has_room && !origin::problem(issue).has_parts() {
                count.names.push(issue.spec.resource.name.clone());
            }
        }
    }
    let mut counts: Vec<_> = counts
        .into_iter()
        .filter(|(_, it)| it.incidents > 0 && it.incidents + it.earlier > 1)
        .collect();
    counts.sort_by_key(|(_, it)| Reverse((it.incidents, it.earlier)));
    let named = counts.into_iter().take(MAX_CAUSES).map(|(cause, count)| CauseCount {
        cause: cause.to_owned(),
        title: Cause::ALL
            .iter()
            .find(|it| it.name() == cause)
            .map(|it| it.title().to_owned()),
        ..count
    });
    named.collect()
}

fn causes_by_object(issues: &[&Issue], weeks: &[Range<Timestamp>; 2]) -> Vec<RepeatedCause> {
    let mut counts = BTreeMap::<_, [u64; 2]>::new();
    // Declared incidents share a label, not a cause.
    for issue in issues.iter().filter(|it| is_counted(it) && !origin::is_declared(it)) {
        if let Some(week) = weeks.iter().position(|week| week.contains(&issue.created_or_zero())) {
            let cause = origin::cause(issue).unwrap_or(&issue.spec.signal_type);
            counts.entry((&issue.spec.resource, cause)).or_default()[week] += 1;
        }
    }
    let mut counts = Vec::from_iter(counts.into_iter().filter(|(_, [new, old])| *new > 0 && new + old > 1));
    counts.sort_by_key(|(_, counts)| Reverse(*counts));
    let causes = counts.into_iter().map(|((resource, cause), weeks)| RepeatedCause {
        resource: wire::resource(resource),
        cause: cause.to_owned(),
        this_week: weeks[0],
        last_week: weeks[1],
    });
    causes.take(MAX_CAUSES_BY_OBJECT).collect()
}

/// Returns the first open follow-ups by date, and the number of all. `issues` are those of the owners.
pub(super) fn open_follow_ups<'a>(
    postmortems: impl Iterator<Item = &'a PostMortem>,
    issues: &[&Issue],
    owners: &[String],
    limit: usize,
    now: &Zoned,
) -> (Vec<OpenFollowUp>, usize) {
    let names = LazyCell::new(|| HashSet::<_>::from_iter(issues.iter().map(|it| (it.namespace(), it.name()))));
    let is_owned = |it: &&PostMortem| owners.is_empty() || names.contains(&(it.namespace(), &*it.spec.issue_ref.name));
    let (mut all, mut unlisted, today) = (Vec::new(), 0, now.date().to_string());
    for postmortem in postmortems.filter(is_owned) {
        // Without a date, these would follow all that are listed already.
        if all.len() >= limit
            && let Some(count) = follow_ups::count_untouched(postmortem)
        {
            unlisted += count;
            continue;
        }
        let open = follow_ups::list(postmortem).into_iter().filter(|it| !it.done);
        all.extend(open.map(|follow_up| OpenFollowUp {
            namespace: postmortem.namespace().to_owned(),
            post_mortem: postmortem.name().to_owned(),
            overdue: follow_up.due.as_ref().is_some_and(|due| *due < today),
            follow_up,
        }));
    }
    let count = all.len() + unlisted;
    all.sort_by_cached_key(|it| (it.follow_up.due.is_none(), it.follow_up.due.clone()));
    all.truncate(limit);
    (all, count)
}

/// Returns the labels and lines of a review, without the empty lists.
pub fn describe_week(review: &WeekReview) -> Vec<(&'static str, Vec<String>)> {
    let both = |text: fn(WeekFigures) -> String| {
        vec![format!(
            "{} (last week: {})",
            text(review.this_week),
            text(review.last_week)
        )]
    };
    let repair = |week: WeekFigures| {
        (week.repair_seconds.map(SignedDuration::from_secs)).map_or_else(|| "none".into(), duration::format)
    };
    let quote = |text: &str| shorten(&clean(text).replace('\n', " "), MAX_QUOTED_CHARS);
    let causes = review.causes.iter().map(|it| {
        let mut problem = it.title.clone().unwrap_or_else(|| it.cause.clone());
        if !it.names.is_empty() {
            problem = format!("{problem} on {}", it.names.join(", "));
        }
        format!("{}: {} (last week: {})", quote(&problem), it.incidents, it.earlier)
    });
    let silences = (review.long_silences.iter()).map(|it| quote(&format!("{}: {}", it.selectors(), it.reason)));
    let follow_ups = review.open_follow_ups.iter().map(|open| {
        let (it, late) = (&open.follow_up, if open.overdue { ", overdue" } else { "" });
        let (owner, due) = (it.owner.as_deref().unwrap_or("no owner"), it.due.as_deref());
        format!(
            "{} ({}, {}{late}) [{}]",
            quote(&it.text),
            quote(owner),
            due.unwrap_or("no date"),
            it.id
        )
    });
    let parts = [
        ("Incidents", both(|week| week.incidents.to_string())),
        ("Pages", both(|week| week.pages.to_string())),
        ("Pages at night", both(|week| week.pages_at_night.to_string())),
        ("Time to repair", both(repair)),
        ("Dismissed incidents", both(|week| week.dismissed.to_string())),
        ("Repeated causes of this week", causes.collect()),
        ("Long silences", silences.collect()),
        ("Open follow-ups", follow_ups.collect()),
    ];
    parts.into_iter().filter(|(_, lines)| !lines.is_empty()).collect()
}
