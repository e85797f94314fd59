//! The facts of the diagnosis that decide who is paged. The record is signed, because it reaches
//! the channels of other teams, and a tenant can edit the rest of its Issue.

use super::{
    ending::{self, Ending},
    responses::ResponseRecord,
    status,
    team_outages::{Team, TeamOutage},
};
use crate::{
    formats::duration::later,
    incidents::record::{correction, origin},
    storage::stored::{RecordKind, keys},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Issue, ResourceRef, Severity};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Has no fixed share of its Issue, because it is written before the other records can grow.
pub(crate) const RECORD: RecordKind<Impact> =
    RecordKind::new(keys::IMPACT, 1, MAX_SPREAD_BYTES + MAX_OUTAGES_BYTES + 11_000);
/// The rest of the record is for the responses of people, and for their closing.
pub(crate) const MAX_SPREAD_BYTES: usize = 6_000;
/// Enough for an outage of its own for each team that fits into a spread.
const MAX_OUTAGES_BYTES: usize = 10 * MAX_SPREAD_BYTES;

/// The healthy time after which an alert ends. Each relapse adds the same time.
pub(crate) const HEALTHY_TIME: SignedDuration = SignedDuration::from_mins(5);
const MAX_COUNTED_RELAPSES: i32 = 5;

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Impact {
    pub old: Option<OldFault>,
    pub spread: Option<Spread>,
    pub merge: Option<Merge>,
    /// The merge that an acknowledged incident had until its root stopped explaining it.
    pub former_merge: Option<Merge>,
    pub closing: Option<Closing>,
    /// A change or a deletion came before the latest recovery.
    pub is_repaired: bool,
    #[serde(skip_serializing_if = "ResponseRecord::is_empty")]
    pub responses: ResponseRecord,
}

/// The extent of a problem that is older than the installation.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub(crate) struct OldFault {
    pub severity: Severity,
    pub affected: usize,
}

/// The extent of a problem at the time at which a person has closed its incident.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub(crate) struct Closing {
    pub at: Timestamp,
    /// Hashes of the other namespaces that were failing.
    pub namespaces: BTreeSet<String>,
}

/// The effect of a root cause on other objects.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Spread {
    /// Hash of the object of the incident.
    pub root: String,
    pub severity: Severity,
    /// A tenant can edit the incident.
    pub is_of_tenant: bool,
    /// The other namespaces, each with the kinds and names of its first affected objects.
    pub namespaces: BTreeMap<String, BTreeSet<(String, String)>>,
    /// The first affected object of each owner.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub owners: BTreeMap<String, ResourceRef>,
    /// By the key of a team, its outage if that differs from the common one.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub outages: BTreeMap<String, TeamOutage>,
    pub ended_at: Option<Timestamp>,
    /// The time since which at most one other namespace is affected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub narrow_since: Option<Timestamp>,
    /// The last time at which the problem has spread anew, which counts as another outage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renewed_at: Option<Timestamp>,
    /// The last time at which the problem has affected others after a recovery.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub returned_at: Option<Timestamp>,
    /// False if a release has written it that stores no rights with an acknowledgement.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub checks_rights: bool,
}

/// The link from an incident to the root cause that explains it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Merge {
    /// The [`Spread::root`] of the other incident.
    pub root: String,
    /// The root is outside the namespace of the merged incident.
    pub is_foreign: bool,
    /// The root is the next cause of the same outage, as after the deletion of a cordoned node.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_same_outage: bool,
    /// The object serves again, while the problem of a foreign root lasts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_recovered: bool,
    pub ended_at: Option<Timestamp>,
}

impl Spread {
    /// Returns the last time at which the problem has become another outage for others, if any.
    pub(crate) fn opened_at(&self) -> Timestamp {
        self.common_outage().opened_at.unwrap_or_default()
    }

    /// Returns all teams that the problem has reached, also those that have recovered.
    pub(crate) fn teams(&self) -> impl Iterator<Item = Team<'_>> {
        let namespaces = self.namespaces.keys().map(|name| Team::Namespace(name));
        namespaces.chain(self.owners.keys().map(|name| Team::Owner(name)))
    }

    /// Returns the outage of the teams that have neither recovered nor returned by themselves.
    pub(crate) fn common_outage(&self) -> TeamOutage {
        TeamOutage {
            opened_at: self.renewed_at.max(self.returned_at),
            is_relapse: self.returned_at > self.renewed_at,
            ended_at: self.ended_at,
        }
    }

    pub(crate) fn outage_of(&self, team: Team<'_>) -> TeamOutage {
        let Some(own) = self.outages.get(&team.key()) else {
            return self.common_outage();
        };
        TeamOutage {
            ended_at: own.ended_at.or(self.ended_at),
            ..*own
        }
    }

    /// Returns the start of the latest outage of a namespace, or zero for its first.
    pub(crate) fn opened_at_in(&self, namespace: &str) -> Timestamp {
        let outage = self.outage_of(Team::Namespace(namespace));
        outage.opened_at.unwrap_or_default()
    }
}

impl Impact {
    pub(crate) fn of(issue: &Issue) -> Self {
        RECORD.read_or_default(issue)
    }

    /// Returns whether the incident of one tenant stands for the present outage of another.
    pub(crate) fn affects_other_tenants(&self) -> bool {
        (self.spread.as_ref()).is_some_and(|it| it.is_of_tenant && it.ended_at.is_none() && !it.namespaces.is_empty())
    }

    pub(crate) fn renewed_at(&self) -> Option<Timestamp> {
        self.spread.as_ref()?.renewed_at
    }

    /// Returns whether the outage continues in another incident.
    pub(crate) fn is_merged(&self) -> bool {
        self.merge.as_ref().is_some_and(|merge| merge.ended_at.is_none())
    }
}

/// Identifies an object without naming it, because tenants can read the records of their Issues.
pub(crate) fn id(object: &opsdeck_diagnosis::ResourceRef) -> String {
    hex::encode(&Sha256::digest(format!("{}/{}/{}", object.kind, object.namespace, object.name))[..12])
}

/// Returns whether an incident has ever been merged into another one.
pub fn was_merged(issue: &Issue) -> bool {
    Impact::of(issue).merge.is_some()
}

/// Returns whether the outage of an incident continues in another one.
pub fn has_joined(issue: &Issue, root: &Issue) -> bool {
    let merge = Impact::of(issue).merge.filter(|it| it.ended_at.is_none());
    merge.is_some_and(|merge| Impact::of(root).spread.is_some_and(|it| it.root == merge.root))
}

/// Returns whether an incident has joined any other one.
pub fn is_merged(issue: &Issue) -> bool {
    Impact::of(issue).is_merged()
}

/// Returns whether a problem is older than the installation, and has not become worse.
pub(crate) fn is_old(issue: &Issue) -> bool {
    // Severities are ordered from critical to low.
    (Impact::of(issue).old).is_some_and(|old| old.severity <= issue.spec.severity)
}

/// Returns whether the notices of an incident are still true, whatever its Issue says.
pub fn affects_other_tenants(issue: &Issue) -> bool {
    Impact::of(issue).affects_other_tenants()
}

/// Returns the incident as escalations and messages see it. While it affects other tenants, it has
/// the severity that Opsdeck has found, and not a lower one that a person has given it.
pub fn with_found_severity(mut issue: Arc<Issue>) -> Arc<Issue> {
    let severity = paged_severity(&issue);
    if severity != issue.spec.severity {
        Arc::make_mut(&mut issue).spec.severity = severity;
    }
    issue
}

pub(crate) fn paged_severity(issue: &Issue) -> Severity {
    let found = correction::found_severity(issue);
    // Severities are ordered from critical to low.
    if found < issue.spec.severity && affects_other_tenants(issue) {
        return found;
    }
    issue.spec.severity.clone()
}

/// Returns until when the alert of a closed incident stays open, so that a relapse pages nobody.
/// That is [`Timestamp::MAX`] while the outage lasts.
pub(crate) fn alert_ends_at(issue: &Issue) -> Option<Timestamp> {
    let impact = Impact::of(issue);
    if impact.is_merged() || impact.affects_other_tenants() {
        return Some(Timestamp::MAX);
    }
    match ending::of(issue)? {
        Ending::Superseded => Some(later(impact.merge?.ended_at?, HEALTHY_TIME)),
        Ending::Recovered if origin::is_diagnosed(issue) && !impact.is_repaired && !is_old(issue) => {
            let outage = status::outage(issue);
            let relapses = i32::try_from(outage.served.len()).ok()?.min(MAX_COUNTED_RELAPSES);
            Some(later(outage.ended_at?, HEALTHY_TIME * (1 + relapses)))
        }
        _ => None,
    }
}
