//! The weekly review: its figures, and its text for messages and the terminal.

use super::{IncidentFacts, Mean, PostMortemFacts, ReportedIncident, Scope, facts::SentPage};
use crate::{
    formats::{
        duration::{self, later},
        text::{clean, shorten},
    },
    incidents::record::ending::Ending,
    postmortem::follow_ups,
};
use foldhash::{HashMap, HashSet};
use jiff::{SignedDuration, Timestamp, Zoned};
use opsdeck_api::{
    ResourceRef, Silence,
    analytics::{CauseCount, DAY_HOURS, OpenFollowUp, RepeatedCause, WeekFigures, WeekReview},
};
use opsdeck_diagnosis::Cause;
use opsdeck_resources::{PostMortem, Typed as _, moment};
use std::{cell::LazyCell, cmp::Reverse, collections::BTreeMap, ops::Range};

const WEEK: SignedDuration = SignedDuration::from_hours(7 * 24);
const MAX_CAUSES: usize = 20;
const MAX_CAUSES_BY_OBJECT: usize = 10;
const MAX_NAMES: usize = 3;
const MAX_FOLLOW_UPS: usize = 100;
const MAX_QUOTED_CHARS: usize = 80;

/// Returns the review of the namespaces of `scope`. An empty list of owners selects all.
pub fn week<'a>(
    incidents: impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
    postmortems: impl IntoIterator<Item = (&'a PostMortem, &'a PostMortemFacts)>,
    mut silences: Vec<Silence>,
    (scope, owners): (&Scope, &[String]),
    now: &Zoned,
) -> WeekReview {
    let mut incidents: Vec<_> = scope
        .of_any_time::<ReportedIncident<'a>>(incidents)
        .filter(|it| it.facts.has_owner(owners))
        .collect();
    let (open_follow_ups, _) = open_follow_ups(postmortems, &incidents, (scope, owners), MAX_FOLLOW_UPS, now);
    let start = later(now.timestamp(), -WEEK);
    let weeks = [start..Timestamp::MAX, later(start, -WEEK)..start];
    retain_since(&mut incidents, weeks[1].start);
    let pages = pages(&incidents);
    silences.retain(|silence| is_long(silence, scope));
    WeekReview {
        time_zone: now.time_zone().iana_name().unwrap_or("UTC").to_owned(),
        this_week: figures(&incidents, &pages, &weeks[0], now),
        last_week: figures(&incidents, &pages, &weeks[1], now),
        causes: repeated_causes(&incidents, &weeks),
        repeated_causes: causes_by_object(&incidents, &weeks),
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
pub(super) type Page<'a> = (Timestamp, &'a IncidentFacts);

/// The summary of a storm is one page.
pub(super) fn pages<'a>(incidents: &'a [ReportedIncident<'a>]) -> Vec<Page<'a>> {
    let (mut pages, mut summaries) = (Vec::new(), HashSet::default());
    for ReportedIncident { facts, .. } in incidents {
        for page in &facts.pages {
            match *page {
                SentPage::Summary(at) if !summaries.insert(at) => {}
                SentPage::Own(at) | SentPage::Summary(at) => pages.push((at, &**facts)),
            }
        }
    }
    pages
}

pub(super) fn is_night(at: Timestamp, now: &Zoned) -> bool {
    !DAY_HOURS.contains(&now.time_zone().to_datetime(at).hour())
}

pub(super) fn figures(
    incidents: &[ReportedIncident<'_>],
    pages: &[Page<'_>],
    week: &Range<Timestamp>,
    now: &Zoned,
) -> WeekFigures {
    let (mut figures, mut repair) = (WeekFigures::default(), Mean::default());
    for ReportedIncident { facts, .. } in created_in(incidents, week) {
        figures.dismissed += u64::from(facts.ending == Some(Ending::Dismissed));
        figures.incidents += u64::from(facts.is_counted());
        if let Some(took) = facts.time_to_repair {
            repair.add(took);
        }
    }
    for (at, _) in pages.iter().filter(|(at, _)| week.contains(at)) {
        figures.pages += 1;
        figures.pages_at_night += u64::from(is_night(*at, now));
    }
    figures.repair_seconds = (repair.count > 0).then(|| repair.seconds().0 as i64);
    figures
}

/// Removes the chaos experiments, and the incidents that have ended before a time. Sorts the
/// others for [`created_in`].
pub(super) fn retain_since(incidents: &mut Vec<ReportedIncident<'_>>, start: Timestamp) {
    incidents.retain(|it| !it.facts.is_chaos && it.facts.resolved_at.is_none_or(|at| at >= start));
    incidents.sort_by_key(|it| Reverse(it.facts.origin.created));
}

/// `incidents` are sorted by their creation, newest first.
fn created_in<'a>(incidents: &'a [ReportedIncident<'a>], period: &Range<Timestamp>) -> &'a [ReportedIncident<'a>] {
    let position = |time| incidents.partition_point(|it| it.facts.origin.created >= time);
    &incidents[position(period.end)..position(period.start)]
}

pub(super) fn counted<'a>(
    incidents: &'a [ReportedIncident<'a>],
    period: &'a Range<Timestamp>,
) -> impl Iterator<Item = &'a ReportedIncident<'a>> {
    created_in(incidents, period).iter().filter(|it| it.facts.is_counted())
}

/// Returns the list that Analytics, the terminal and the weekly message share.
pub(super) fn repeated_causes(incidents: &[ReportedIncident<'_>], periods: &[Range<Timestamp>]) -> Vec<CauseCount> {
    let mut counts = BTreeMap::<&str, CauseCount>::new();
    for (age, period) in periods.iter().take(2).enumerate() {
        for ReportedIncident { facts, .. } in counted(incidents, period) {
            let Some(cause) = &facts.cause else { continue };
            let count = counts.entry(cause).or_default();
            if age > 0 {
                count.earlier += 1;
                continue;
            }
            count.incidents += 1;
            let subject = &facts.subject;
            let has_room = count.names.len() < MAX_NAMES && count.names.iter().all(|it| *it != *subject.name);
            if has_room && !ResourceRef::is_group_kind(&subject.kind) {
                count.names.push(subject.name.to_string());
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

fn causes_by_object(incidents: &[ReportedIncident<'_>], weeks: &[Range<Timestamp>; 2]) -> Vec<RepeatedCause> {
    let mut counts = HashMap::<_, [u64; 2]>::default();
    for (age, week) in weeks.iter().enumerate() {
        for ReportedIncident { facts, .. } in counted(incidents, week) {
            if let Some(cause) = facts.cause.as_deref() {
                counts.entry((&facts.subject, cause)).or_default()[age] += 1;
            }
        }
    }
    let mut counts = Vec::from_iter(counts.into_iter().filter(|(_, [new, old])| *new > 0 && new + old > 1));
    counts.sort_by_key(|(key, counts)| (Reverse(*counts), *key));
    let causes = counts.into_iter().map(|((resource, cause), weeks)| RepeatedCause {
        resource: resource.resource(),
        cause: cause.to_owned(),
        this_week: weeks[0],
        last_week: weeks[1],
    });
    causes.take(MAX_CAUSES_BY_OBJECT).collect()
}

/// Returns the first open follow-ups by date, and the number of all. `incidents` are those of the
/// owners.
pub(super) fn open_follow_ups<'a>(
    postmortems: impl IntoIterator<Item = (&'a PostMortem, &'a PostMortemFacts)>,
    incidents: &[ReportedIncident<'_>],
    (scope, owners): (&Scope, &[String]),
    limit: usize,
    now: &Zoned,
) -> (Vec<OpenFollowUp>, usize) {
    let names = LazyCell::new(|| HashSet::from_iter(incidents.iter().map(|it| it.facts.name)));
    let is_owned = |facts: &PostMortemFacts| owners.is_empty() || names.contains(&facts.incident);
    let (mut all, mut count, today) = (Vec::new(), 0, now.date().to_string());
    for (postmortem, facts) in postmortems {
        if facts.open_follow_ups == 0 || !scope.has_namespace_of(facts) || !is_owned(facts) {
            continue;
        }
        count += facts.open_follow_ups;
        // Without a date, these would follow all that are listed already.
        if all.len() >= limit && !facts.has_due_date {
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
