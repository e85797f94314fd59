//! The review of a period: the figures of the weekly review, with their trends and distributions.

use super::{
    PostMortemFacts, ReportedIncident, Scope,
    reported::NameDigest,
    week::{Page, counted, figures, is_long, is_night, open_follow_ups, pages, repeated_causes, retain_since},
};
use crate::{formats::duration::later, investigations::record, storage::cipher::Cipher};
use foldhash::HashMap;
use jiff::{SignedDuration, Timestamp, Zoned, civil::Date};
use opsdeck_api::{
    Silence,
    analytics::{DayCount, DeployCount, FindingCounts, NoisyResource, Review, ReviewPeriod},
    verdict::{ChangeVerdict, VerdictState},
};
use opsdeck_diagnosis::{Change, ResourceRef};
use opsdeck_resources::{AIInsight, PostMortem, Typed as _};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

const PERIODS: i32 = 8;
const MAX_ITEMS: usize = 20;
const MAX_OWNERS: usize = 100;

/// The objects that the caller may see.
#[derive(Debug, Default)]
pub struct ReviewObjects<'a> {
    pub incidents: Vec<ReportedIncident<'a>>,
    pub postmortems: Vec<(&'a PostMortem, &'a PostMortemFacts)>,
    pub silences: Vec<Silence>,
    /// Those of all owners.
    pub deploys: Vec<DeployCount>,
    /// The objects that store a run.
    pub insights: Vec<&'a AIInsight>,
    /// The key of the runs. None while it cannot be read.
    pub cipher: Option<&'a Cipher>,
}

/// Returns the review of the last `days`. An empty list of owners selects all.
pub fn review(objects: ReviewObjects<'_>, (scope, wanted): (&Scope, &[String]), days: u32, now: &Zoned) -> Review {
    let mut all_owners = BTreeSet::from_iter(objects.deploys.iter().filter_map(|it| it.owner.as_deref()));
    let (mut incidents, mut oldest) = (Vec::with_capacity(objects.incidents.len()), None);
    for reported in objects.incidents.iter().filter(|it| scope.has_namespace_of(*it)) {
        all_owners.extend(reported.facts.owner.as_deref());
        oldest = oldest.into_iter().chain([reported.facts.origin.created]).min();
        if scope.has_owner(wanted, reported) {
            incidents.push(reported.clone());
        }
    }
    let all_owners = all_owners.into_iter().take(MAX_OWNERS).map(str::to_owned).collect();
    let periods = periods(days, oldest, now.timestamp());
    let (open_follow_ups, open_follow_up_count) =
        open_follow_ups(objects.postmortems, &incidents, (scope, wanted), MAX_ITEMS, now);
    retain_since(&mut incidents, periods[periods.len() - 1].start);
    let findings = objects
        .cipher
        .map(|cipher| findings(&objects.insights, cipher, &incidents, &periods[0]));
    let pages = pages(&incidents);
    let describe = |(age, period): (usize, &Range<Timestamp>)| ReviewPeriod {
        figures: figures(&incidents, &pages, period, now),
        unknown_causes: counted(&incidents, period)
            .filter(|it| it.facts.has_unknown_cause)
            .count() as u64,
        dates: if age < 2 {
            dates(&incidents, &pages, period, days, now)
        } else {
            Vec::new()
        },
    };
    let recent: Vec<_> = pages
        .iter()
        .copied()
        .filter(|(at, _)| periods[0].contains(at))
        .collect();
    let mut pages_by_hour = vec![0; 24];
    for (at, _) in &recent {
        pages_by_hour[usize::from(now.time_zone().to_datetime(*at).hour().unsigned_abs())] += 1;
    }
    let is_wanted = |it: &DeployCount| wanted.is_empty() || it.owner.as_ref().is_some_and(|it| wanted.contains(it));
    Review {
        days,
        time_zone: now.time_zone().iana_name().unwrap_or("UTC").to_owned(),
        periods: periods.iter().enumerate().map(describe).collect(),
        pages_by_hour,
        repeated_causes: repeated_causes(&incidents, &periods),
        noisiest: noisiest(counted(&incidents, &periods[0]), &recent, now),
        open_follow_up_count,
        open_follow_ups,
        long_silences: objects
            .silences
            .into_iter()
            .filter(|it| is_long(it, scope))
            .take(MAX_ITEMS)
            .collect(),
        deploys: objects.deploys.into_iter().filter(is_wanted).take(MAX_ITEMS).collect(),
        owners: all_owners,
        findings: findings.unwrap_or_default(),
    }
}

/// Returns at least one period, newest first. One before the oldest incident would look like a
/// quiet one, although Opsdeck may not have run then.
fn periods(days: u32, oldest: Option<Timestamp>, now: Timestamp) -> Vec<Range<Timestamp>> {
    let length = SignedDuration::from_hours(24 * i64::from(days));
    let mut periods = Vec::new();
    let mut end = Timestamp::MAX;
    for number in 1..=PERIODS {
        let start = later(now, -length * number);
        periods.push(start..end);
        if oldest.is_none_or(|oldest| oldest >= start) {
            break;
        }
        end = start;
    }
    periods
}

/// Counts the verdicts in the encrypted runs, because a tenant can write labels and audit events.
fn findings(
    insights: &[&AIInsight],
    cipher: &Cipher,
    incidents: &[ReportedIncident<'_>],
    period: &Range<Timestamp>,
) -> FindingCounts {
    let mut verdicts = HashMap::<_, Vec<_>>::default();
    for object in insights.iter().filter(|it| period.contains(&it.created_or_zero())) {
        if let Some(run) = record::read(object, cipher)
            && let Some(finding) = run.finding
            && period.contains(&run.started_at)
            && run.incident == object.spec.issue_ref.name
        {
            let incident = NameDigest::of(object.namespace(), &object.spec.issue_ref.name);
            verdicts.entry(incident).or_default().push(finding.verdict);
        }
    }
    let mut counts = FindingCounts::default();
    if verdicts.is_empty() {
        return counts;
    }
    for ReportedIncident { facts, .. } in incidents.iter().filter(|it| it.facts.is_counted()) {
        let Some(verdicts) = verdicts.get(&facts.name) else {
            continue;
        };
        for verdict in verdicts {
            match verdict {
                Some(verdict) if verdict.correct => counts.correct += 1,
                Some(_) => counts.wrong += 1,
                None => counts.unjudged += 1,
            }
        }
    }
    counts
}

fn dates(
    incidents: &[ReportedIncident<'_>],
    pages: &[Page<'_>],
    period: &Range<Timestamp>,
    days: u32,
    now: &Zoned,
) -> Vec<DayCount> {
    let date = |at: Timestamp| now.time_zone().to_datetime(at).date();
    let (first, last) = (date(period.start), date(period.end.min(now.timestamp())));
    let step = if days > 7 { 7 } else { 1 };
    let all = std::iter::successors(Some(first), |day| day.tomorrow().ok());
    let mut counts: BTreeMap<Date, [u64; 2]> = all
        .take_while(|day| *day <= last)
        .step_by(step)
        .map(|day| (day, [0; 2]))
        .collect();
    let starts = counted(incidents, period).map(|it| (it.facts.origin.created, 0));
    for (at, column) in starts.chain(
        pages
            .iter()
            .filter(|(at, _)| period.contains(at))
            .map(|(at, _)| (*at, 1)),
    ) {
        if let Some((_, count)) = counts.range_mut(..=date(at)).next_back() {
            count[column] += 1;
        }
    }
    let count = |(day, [incidents, pages]): (Date, [u64; 2])| DayCount {
        date: day.to_string(),
        incidents,
        pages,
    };
    counts.into_iter().map(count).collect()
}

fn noisiest<'a>(
    incidents: impl Iterator<Item = &'a ReportedIncident<'a>>,
    pages: &[Page<'a>],
    now: &Zoned,
) -> Vec<NoisyResource> {
    let mut counts = HashMap::<_, NoisyResource>::default();
    for ReportedIncident { facts, .. } in incidents {
        counts.entry(&facts.subject).or_default().incidents += 1;
    }
    for &(at, facts) in pages {
        let count = counts.entry(&facts.subject).or_default();
        count.pages += 1;
        count.pages_at_night += u64::from(is_night(at, now));
    }
    let mut counts: Vec<_> = counts.into_iter().collect();
    counts.sort_by_key(|(subject, it)| (Reverse((it.pages, it.pages_at_night, it.incidents)), *subject));
    let named = counts
        .into_iter()
        .take(MAX_ITEMS)
        .map(|(resource, count)| NoisyResource {
            resource: resource.resource(),
            ..count
        });
    named.collect()
}

/// Counts the judged writes by owner. Unclear ones are left out, because they can be either.
pub fn deploys<'a>(
    changes: impl Iterator<Item = (&'a Change, &'a ChangeVerdict)>,
    owner_of: impl Fn(&ResourceRef) -> Option<String>,
) -> Vec<DeployCount> {
    let mut writes = BTreeSet::new();
    for (change, verdict) in changes.filter(|(change, _)| change.field.as_str() != "spec.replicas") {
        if matches!(verdict.state, VerdictState::Healthy | VerdictState::Failed) {
            // The fields of one write share its verdict.
            writes.insert((&change.resource, &verdict.since, verdict.state));
        }
    }
    let mut counts = BTreeMap::<_, [u64; 2]>::new();
    for (object, _, state) in writes {
        let [total, failed] = counts.entry(owner_of(object)).or_default();
        *total += 1;
        *failed += u64::from(state == VerdictState::Failed);
    }
    let mut all: Vec<_> = counts
        .into_iter()
        .map(|(owner, [total, failed])| DeployCount { owner, total, failed })
        .collect();
    all.sort_by_key(|it| Reverse((it.failed * 1000 / it.total, it.total)));
    all
}
