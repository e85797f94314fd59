//! Follows the recovery and the return of each team that a root affects.

use super::RECOVERY_TIME;
use crate::incidents::{
    evidence::observation::Observation,
    record::{
        impact::{HEALTHY_TIME, Spread},
        owners::Owners,
        team_outages::{Team, TeamOutage},
    },
};
use jiff::Timestamp;
use opsdeck_diagnosis::{Finding, ResourceRef};
use std::collections::{BTreeMap, BTreeSet};

/// The state of a team's affected workloads in one diagnosis.
#[derive(Clone, Copy, Debug)]
enum Condition {
    /// None if the start of the failure is unknown.
    Failing(Option<Timestamp>),
    Starting,
    Serving,
}

/// Returns the [`Spread::outages`] of `next`, which continues `former`.
pub(super) fn outages(
    (former, next): (&Spread, &Spread),
    finding: Option<&Finding>,
    owners: &Owners<'_>,
    observation: Observation<'_>,
    now: Timestamp,
) -> BTreeMap<String, TeamOutage> {
    let failing = finding.map(|it| failing_teams(it, owners)).unwrap_or_default();
    let starting: BTreeSet<_> = (observation.diagnosis.starting.iter())
        .flat_map(|workload| named_teams(next, workload))
        .collect();
    let (known, common) = (BTreeSet::from_iter(former.teams()), next.common_outage());
    let mut outages = BTreeMap::new();
    for team in next.teams() {
        let condition = match failing.get(&team) {
            Some(since) => Condition::Failing(*since),
            None if starting.contains(&team) => Condition::Starting,
            None => Condition::Serving,
        };
        let stored = if known.contains(&team) {
            former.outage_of(team)
        } else {
            common
        };
        let outage = follow(stored, condition, next.returned_at > former.returned_at, now);
        if outage != common {
            outages.insert(team.key(), outage);
        }
    }
    outages
}

/// `has_returned` is true if the whole problem affects others again.
fn follow(outage: TeamOutage, condition: Condition, has_returned: bool, now: Timestamp) -> TeamOutage {
    let (since, ended_at) = match (condition, outage.ended_at) {
        (Condition::Failing(since), Some(ended_at)) => (since, ended_at),
        (Condition::Serving, None) => {
            return TeamOutage {
                ended_at: Some(now),
                ..outage
            };
        }
        (Condition::Failing(_) | Condition::Starting, None) | (Condition::Starting | Condition::Serving, Some(_)) => {
            return outage;
        }
    };
    // The start of a crash loop can lie before the recovery.
    let failed_at = since.filter(|since| *since > ended_at).unwrap_or(now);
    if failed_at.duration_since(ended_at) < RECOVERY_TIME && !has_returned {
        return TeamOutage {
            ended_at: None,
            ..outage
        };
    }
    TeamOutage {
        opened_at: Some(now),
        is_relapse: now.duration_since(ended_at) < HEALTHY_TIME,
        ended_at: None,
    }
}

/// Returns the teams with a workload that still fails, each with the earliest known start.
fn failing_teams<'a>(finding: &'a Finding, owners: &'a Owners<'_>) -> BTreeMap<Team<'a>, Option<Timestamp>> {
    let foreign: BTreeSet<_> = finding.foreign_objects().collect();
    let effects = finding.effects.iter();
    let starts: BTreeMap<_, _> = effects
        .filter_map(|it| Some((&it.resource, it.failing_since?)))
        .collect();
    let mut teams = BTreeMap::<_, Option<Timestamp>>::new();
    for object in finding.affected.iter().filter(|it| !finding.has_released(it)) {
        let namespace = foreign.contains(object).then_some(Team::Namespace(&object.namespace));
        for team in namespace.into_iter().chain(owners.of(object).map(Team::Owner)) {
            let since = teams.entry(team).or_default();
            *since = since.iter().chain(starts.get(object)).min().copied();
        }
    }
    teams
}

/// Returns the teams for which a spread names a workload. The rollout of any other workload must
/// not prolong their outage.
fn named_teams<'a>(spread: &'a Spread, workload: &'a ResourceRef) -> impl Iterator<Item = Team<'a>> {
    let mut names = spread.namespaces.get(&workload.namespace).into_iter().flatten();
    let is_named = names.any(|(kind, name)| *kind == workload.kind && *name == workload.name);
    let owners = (spread.owners.iter())
        .filter(|(_, first)| (&*first.kind, &*first.namespace, &*first.name) == workload.key())
        .map(|(owner, _)| Team::Owner(owner));
    owners.chain(is_named.then_some(Team::Namespace(&workload.namespace)))
}
