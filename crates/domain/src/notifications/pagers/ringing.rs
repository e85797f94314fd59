//! Tells which alerts of an incident the present acknowledgements stop, and who can stop the rest.
//!
//! The leader sends its requests a moment after an acknowledgement. So this module asks the same
//! [`Situation`] as the leader, and does not wait for the stored state of an alert to change.

use super::need::{self, Need, Situation};
use crate::{
    incidents::record::{
        impact::{self, Impact},
        status::is_open,
        team_responses,
    },
    notifications::{
        events::{Incident, affected},
        record::{
            DeliveryRecord,
            alert::{AlertState, Pager, PagerAlert},
        },
        routing::{route::Route, takes_ends},
        silences::Silences,
    },
};
use jiff::Timestamp;
use opsdeck_resources::Issue;
use std::{cell::OnceCell, collections::BTreeSet, sync::Arc};

/// The state of all pagers. One value serves many incidents, and reads the others only if needed.
pub struct PagerStates<'a> {
    /// The believed Issues of all namespaces, or at least the open and the merged ones.
    issues: Box<dyn Fn() -> Vec<&'a Issue> + 'a>,
    routes: &'a [Route],
    silences: &'a Silences,
    own_namespace: &'a str,
    now: Timestamp,
    /// The Issues that are open or have merged.
    holders: OnceCell<Vec<&'a Issue>>,
    /// The channel and the key of each summary that rings for an open incident.
    ringing_summaries: OnceCell<BTreeSet<(String, String)>>,
}

/// The alerts of one incident in one channel.
#[derive(Debug)]
pub struct ChannelAlert<'a> {
    pub route: &'a Route,
    pub audience: AlertAudience,
    pub state: Ringing,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum AlertAudience {
    /// The channel has the incident itself.
    Owner {
        /// The channel is also responsible for other namespaces than that of the cause.
        needs_others: bool,
    },
    /// The channel knows only that these namespaces are affected.
    Affected(Vec<String>),
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Ringing {
    No,
    Yes,
    /// This incident is acknowledged, but its summary has another one that is not.
    ForOtherIncident,
}

impl std::fmt::Debug for PagerStates<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("PagerStates").finish_non_exhaustive()
    }
}

impl<'a> PagerStates<'a> {
    pub fn new(
        issues: impl Fn() -> Vec<&'a Issue> + 'a,
        routes: &'a [Route],
        silences: &'a Silences,
        own_namespace: &'a str,
        now: Timestamp,
    ) -> Self {
        Self {
            issues: Box::new(issues),
            routes,
            silences,
            own_namespace,
            now,
            holders: OnceCell::new(),
            ringing_summaries: OnceCell::new(),
        }
    }

    /// Returns the channels that have an alert for an incident, or for one that has merged into it.
    pub fn of(&self, issue: &Issue) -> Vec<ChannelAlert<'a>> {
        let issue = self.as_paged(issue);
        let (incident, record) = (self.incident(&issue), DeliveryRecord::of(&issue));
        let lasting = incident.merged.iter().filter(|merged| impact::is_merged(merged));
        let merged: Vec<_> = lasting
            .map(|merged| {
                let incident = Incident {
                    root: is_open(&issue).then_some(&*issue),
                    ..Incident::new(merged, self.silences, self.own_namespace)
                };
                (incident, DeliveryRecord::of(merged))
            })
            .collect();
        let alert = |route: &'a Route| {
            let holders = [(&incident, &record)]
                .into_iter()
                .chain(merged.iter().map(|(it, record)| (it, record)));
            let states =
                holders.filter_map(|(holder, record)| Some((holder.issue, self.state(holder, record, route)?)));
            let (holder, state) = states.max_by_key(|(_, state)| (*state == Ringing::Yes, *state != Ringing::No))?;
            let audience = match record.pagers.get(&route.id) {
                Some(pager) => audience(&incident, route, pager),
                None if holder.spec.resource.namespace == issue.spec.resource.namespace => {
                    AlertAudience::Owner { needs_others: false }
                }
                None => AlertAudience::Affected(vec![holder.spec.resource.namespace.clone()]),
            };
            Some(ChannelAlert { route, audience, state })
        };
        self.routes
            .iter()
            .filter(|route| takes_ends(route))
            .filter_map(alert)
            .collect()
    }

    /// Returns None if the channel has no alert that an acknowledgement can change.
    fn state(&self, incident: &Incident<'_>, record: &DeliveryRecord, route: &Route) -> Option<Ringing> {
        let pager = record.pagers.get(&route.id)?;
        if self.rings(incident, record, route, pager)? {
            return Some(Ringing::Yes);
        }
        let rings_for_others = |key: String| self.ringing_summaries().contains(&(route.id.clone(), key));
        if summary_key(pager).is_some_and(rings_for_others) {
            return Some(Ringing::ForOtherIncident);
        }
        Some(Ringing::No)
    }

    fn rings(&self, incident: &Incident<'_>, record: &DeliveryRecord, route: &Route, pager: &Pager) -> Option<bool> {
        let can_ring = |alert: &&PagerAlert| !matches!(alert.state, AlertState::Refused { .. });
        let (first, further) = (
            pager.alert.as_ref().filter(can_ring),
            pager.further.as_ref().filter(can_ring),
        );
        let situation = Situation::of(incident, record, (route, pager), true, self.now);
        let need = situation.need(self.now);
        let lasts = pager.is_notice || is_open(incident.issue) || impact::is_merged(incident.issue);
        if first.or(further).is_none() || !lasts || need == Need::End {
            return None;
        }
        let is_unanswered = |alert: &PagerAlert| alert.state != AlertState::Acknowledged;
        let first_rings =
            first.is_some_and(|it| need == Need::Page || (need != Need::Acknowledged && is_unanswered(it)));
        Some(first_rings || (further.is_some_and(is_unanswered) && !situation.answers_further(pager)))
    }

    fn ringing_summaries(&self) -> &BTreeSet<(String, String)> {
        self.ringing_summaries.get_or_init(|| {
            let mut keys = BTreeSet::new();
            for issue in self.holders().iter().filter(|issue| is_open(issue)) {
                let record = DeliveryRecord::of(issue);
                for route in self.routes {
                    if let Some(pager) = record.pagers.get(&route.id)
                        && let Some(key) = summary_key(pager)
                        && self.rings(&self.incident(&self.as_paged(issue)), &record, route, pager) == Some(true)
                    {
                        keys.insert((route.id.clone(), key));
                    }
                }
            }
            keys
        })
    }

    fn as_paged(&self, issue: &Issue) -> Arc<Issue> {
        (self.silences).capped(impact::with_found_severity(Arc::new(issue.clone())), self.now)
    }

    fn incident<'b>(&'b self, issue: &'b Issue) -> Incident<'b> {
        let (incident, impact) = (
            Incident::new(issue, self.silences, self.own_namespace),
            Impact::of(issue),
        );
        if impact.spread.is_none() && impact.merge.is_none() {
            return incident;
        }
        let holders: &'b [&'b Issue] = self.holders();
        incident.with_others(|| holders.iter().copied())
    }

    fn holders(&self) -> &[&'a Issue] {
        self.holders.get_or_init(|| {
            let mut issues = (self.issues)();
            let has_merged = |impact: Impact| impact.merge.is_some() || impact.former_merge.is_some();
            issues.retain(|issue| is_open(issue) || has_merged(Impact::of(issue)));
            issues
        })
    }
}

fn summary_key(pager: &Pager) -> Option<String> {
    let key = &pager.alert.as_ref()?.key;
    key.batch().map(|_| key.id())
}

fn audience(incident: &Incident<'_>, route: &Route, pager: &Pager) -> AlertAudience {
    let issue = incident.issue;
    if !pager.is_notice {
        let namespaces = need::concern(issue, &[], route).namespaces;
        let needs_others = namespaces.iter().any(|it| *it != issue.spec.resource.namespace);
        return AlertAudience::Owner { needs_others };
    }
    let objects = affected::objects(&Impact::of(issue).spread.unwrap_or_default(), route);
    let all = BTreeSet::from_iter(objects.into_iter().map(|object| object.namespace));
    // A pager that several teams share waits only for those that have not acknowledged.
    let is_waiting = |namespace: &&String| team_responses::acknowledgement(issue, namespace).is_none();
    let waiting = Vec::from_iter(all.iter().filter(is_waiting).cloned());
    AlertAudience::Affected(if waiting.is_empty() {
        Vec::from_iter(all)
    } else {
        waiting
    })
}
