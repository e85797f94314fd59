//! Escalates the notice to an affected team by that team's own EscalationPolicy.
//!
//! The levels advance until an operator of the team's namespace acknowledges the outage, the team
//! silences its workloads, or they recover.

use super::notices;
use crate::{
    formats::duration::later,
    incidents::{
        lifecycle::imported::is_unconfirmed,
        record::{
            drilled,
            impact::{self, Impact, Spread},
            responses::Concern,
            team_outages::Team,
            team_responses,
        },
    },
    notifications::{
        events::{Incident, affected},
        pagers::{Call, Holders, is_paged},
        record::{DeliveryRecord, NoticeLevel},
        reminder::{Policies, Scoped, escalation},
        routing::{
            problem::RoutedProblem,
            route::{Route, message_id},
            selects_start,
        },
    },
    storage::object::whole_second,
};
use jiff::Timestamp;
use opsdeck_api::{access::Scope, notification::EventKind};
use opsdeck_resources::{
    EscalationPolicy, Issue, ResourceRef, Severity, Typed as _, escalation_policy::EscalationLevel,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

#[derive(Default)]
pub(super) struct Levels {
    /// The time of the next level.
    pub next_at: Option<Timestamp>,
    /// By the id of a pager, the latest level that names it, apart from a first one.
    pub calls: BTreeMap<String, Call>,
}

/// Advances each team by one level at most.
pub(super) fn advance(
    record: &mut DeliveryRecord,
    incident: &Incident<'_>,
    routes: &[Route],
    holders: &Holders,
    now: Timestamp,
) -> Levels {
    let issue = incident.issue;
    // The levels outlast a time without policies or channels, so that nobody is paged again.
    let Some(spread) = Impact::of(issue).spread.filter(|it| it.ended_at.is_none()) else {
        record.notice_levels.clear();
        return Levels::default();
    };
    let is_quiet = is_unconfirmed(issue) || impact::is_old(issue) || drilled::is_drill(issue, now);
    if is_quiet || record.seen.is_silenced || routes.is_empty() {
        return Levels::default();
    }
    // The policies of the whole cluster escalate the root itself.
    let of_team = |policy: &Arc<EscalationPolicy>| Scoped {
        namespace: Some(policy.namespace().to_owned()),
        object: policy.clone(),
    };
    let policies = Policies {
        escalations: incident.escalations.iter().copied().map(of_team).collect(),
        slas: Vec::new(),
    };
    let (mut next_times, mut told, mut calls) = (Vec::new(), BTreeSet::new(), BTreeMap::<_, Call>::new());
    for namespace in spread.namespaces.keys().filter(|_| !policies.is_empty()) {
        let outage = spread.outage_of(Team::Namespace(namespace));
        if outage.ended_at.is_some() {
            continue;
        }
        // An answer in the shared pager acknowledges the root, but must not end a team's escalation.
        let mut own = incident.members().filter(|it| it.spec.resource.namespace == *namespace);
        let is_acknowledged = |joined: &Issue| {
            let concern = Concern {
                issue: joined,
                joined: &[],
                severity: &spread.severity,
                namespaces: vec![namespace.clone()],
                is_cluster_wide: false,
            };
            concern.is_acknowledged()
        };
        if own.any(is_acknowledged) || team_responses::acknowledgement(issue, namespace).is_some() {
            continue;
        }
        let objects = unsilenced_objects(&spread, namespace, incident, &mut next_times, now);
        let mut problems = objects.iter().map(|(object, severity)| RoutedProblem {
            severity,
            ..affected::problem(&spread, object)
        });
        let Some((own, policy)) = problems.find_map(|own| Some((own, policies.escalation_for(own, None)?))) else {
            continue;
        };
        let (key, levels) = (message_id(namespace), &policy.spec.levels);
        let (stored, since) = (record.notice_levels.get(&key).copied(), whole_second(now));
        let stored = stored.filter(|level| Some(level.since) >= outage.opened_at);
        let reached = match stored {
            None => NoticeLevel { level: 0, since },
            Some(stored) if ends_at(stored, levels).is_some_and(|at| at <= now) => NoticeLevel {
                level: stored.level + 1,
                since,
            },
            Some(stored) => stored,
        };
        record.notice_levels.insert(key, reached);
        next_times.extend(ends_at(reached, levels));
        let Some(level) = levels.get(reached.level) else {
            continue;
        };
        for route in audience(level, own, routes) {
            if notices::knows_outage(record, incident, route, holders) || told.contains(&route.id) {
                continue;
            }
            if is_paged(record, route) {
                notices::tell(record, EventKind::Opened, issue, route, holders, now);
                if reached.level > 0 && calls.get(&route.id).is_none_or(|call| call.at < reached.since) {
                    calls.insert(route.id.clone(), Call::of_notice(route, reached.since));
                }
            } else if stored != Some(reached) && reached.level > 0 {
                told.insert(route.id.clone());
                notices::tell(record, EventKind::Escalated, issue, route, holders, now);
            } else if stored != Some(reached) && !record.notices.contains_key(&route.id) {
                notices::tell(record, EventKind::Opened, issue, route, holders, now);
            }
        }
    }
    Levels {
        next_at: next_times.into_iter().min(),
        calls,
    }
}

/// Returns the affected objects of a namespace with their severities, unless they are silenced.
/// Adds the times at which their silences change to `next_times`.
fn unsilenced_objects(
    spread: &Spread,
    namespace: &str,
    incident: &Incident<'_>,
    next_times: &mut Vec<Timestamp>,
    now: Timestamp,
) -> Vec<(ResourceRef, Severity)> {
    let mut objects = Vec::new();
    for object in affected::in_scope(spread, &Scope::Namespaces(vec![namespace.to_owned()])) {
        let effect = incident.silences.on_problem(&object, None, now);
        next_times.extend(effect.changes_at);
        if effect.silenced.is_none() {
            let severity = effect.lowered(&spread.severity);
            objects.push((object, severity.unwrap_or_else(|| spread.severity.clone())));
        }
    }
    objects
}

/// Returns None for the last level.
fn ends_at(reached: NoticeLevel, levels: &[EscalationLevel]) -> Option<Timestamp> {
    let [level, _next, ..] = levels.get(reached.level..)? else {
        return None;
    };
    Some(later(reached.since, escalation::timeout(level)))
}

/// Returns the channels that a level names, or else the team's channels whose rules match.
fn audience<'a>(level: &EscalationLevel, own: RoutedProblem<'_>, routes: &'a [Route]) -> Vec<&'a Route> {
    let names = escalation::channels(level);
    let may_get = |route: &&Route| route.covers(own) && own.has_owner_among(&route.owners);
    let candidates = routes.iter().filter(may_get);
    let (named, mut others): (Vec<_>, Vec<_>) = candidates.partition(|route| names.contains(&route.name));
    if !named.is_empty() {
        return named;
    }
    others.retain(|route| route.namespaces.is_some() && selects_start(route, own));
    others
}
