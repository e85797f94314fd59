//! Chooses the EscalationPolicy and the IncidentSLA of an incident.

use crate::{
    incidents::record::owners,
    notifications::{
        reminder::sla::Terms,
        routing::{
            problem::RoutedProblem,
            route::{Route, covers},
        },
    },
};
use opsdeck_api::notification::PolicyRef;
use opsdeck_resources::{EscalationPolicy, IncidentSLA, Issue, Typed};
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct Scoped<K> {
    pub object: Arc<K>,
    /// The only namespace that the object covers. None for the whole cluster.
    pub namespace: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct Policies {
    pub escalations: Vec<Scoped<EscalationPolicy>>,
    pub slas: Vec<Scoped<IncidentSLA>>,
}

impl<K> Scoped<K> {
    /// Returns whether a channel can get some of the incidents that the object covers.
    pub(crate) fn overlaps(&self, route: &Route) -> bool {
        self.namespace.as_ref().is_none_or(|own| route.scope().contains(own))
    }
}

impl Policies {
    pub fn is_empty(&self) -> bool {
        self.escalations.is_empty() && self.slas.is_empty()
    }

    /// Returns whether the policies differ at most in their status.
    pub fn has_same_rules(&self, other: &Self) -> bool {
        is_same(&self.escalations, &other.escalations, |policy| &policy.spec)
            && is_same(&self.slas, &other.slas, |sla| &sla.spec)
    }

    /// Returns the nearest policy for the severity, or else the default one. `preferred` names a
    /// policy that wins whatever its severities are.
    pub(crate) fn escalation_for(
        &self,
        problem: RoutedProblem<'_>,
        preferred: Option<&str>,
    ) -> Option<&EscalationPolicy> {
        let usable = || {
            let all = self.escalations.iter();
            all.filter(|policy| policy.object.spec.enabled && !policy.object.spec.levels.is_empty())
        };
        let by_name = |policy: &EscalationPolicy| (Some(policy.name()) == preferred).then_some(0);
        let by_severity = |EscalationPolicy { spec, .. }: &EscalationPolicy| {
            let matches = [
                spec.severities.contains(problem.severity),
                spec.default_policy,
                spec.severities.is_empty(),
            ];
            matches.iter().position(|is_match| *is_match)
        };
        nearest(usable(), problem, by_name).or_else(|| nearest(usable(), problem, by_severity))
    }

    pub(crate) fn covers(&self, policy: &EscalationPolicy, namespace: &str) -> bool {
        let own = self
            .escalations
            .iter()
            .find(|it| it.object.namespace() == policy.namespace());
        own.and_then(|it| it.namespace.as_deref())
            .is_none_or(|only| only == namespace)
    }

    /// Returns the nearest valid SLA for the severity.
    pub(crate) fn sla_for(&self, issue: &Issue) -> Option<&IncidentSLA> {
        let applies = |sla: &IncidentSLA| sla.spec.severity == issue.spec.severity && Terms::of(&sla.spec).is_ok();
        nearest(self.slas.iter(), issue.into(), |sla| applies(sla).then_some(0))
    }

    pub(crate) fn sla_named(&self, name: &PolicyRef) -> Option<&IncidentSLA> {
        let mut slas = self.slas.iter().map(|sla| &*sla.object);
        slas.find(|sla| reference(*sla) == *name)
    }
}

fn is_same<K: Typed, S: PartialEq>(old: &[Scoped<K>], new: &[Scoped<K>], spec: fn(&K) -> &S) -> bool {
    let mut pairs = old.iter().zip(new).map(|(old, new)| (&*old.object, &*new.object));
    let identity = |policy: &K| (policy.meta().uid.clone(), owners::of_policy(policy));
    old.len() == new.len() && pairs.all(|(old, new)| identity(old) == identity(new) && spec(old) == spec(new))
}

/// Prefers the namespace of the incident, then its owner, the lowest rank and the first name. An
/// object without a rank does not apply.
fn nearest<'a, K: Typed>(
    objects: impl Iterator<Item = &'a Scoped<K>>,
    problem: RoutedProblem<'_>,
    rank: impl Fn(&K) -> Option<usize>,
) -> Option<&'a K> {
    let covering = objects.filter(|scoped| covers(scoped.namespace.as_deref(), problem));
    let ranked = covering.map(|scoped| &*scoped.object).filter_map(|object| {
        let is_elsewhere = !problem.is_in(object.namespace());
        let owners = Some(owners::of_policy(object)).filter(|owners| problem.has_owner_among(owners))?;
        let distance = (is_elsewhere, owners.is_empty(), rank(object)?);
        Some(((distance, object.name(), object.namespace()), object))
    });
    ranked.min_by_key(|(order, _)| *order).map(|(_, object)| object)
}

pub(crate) fn reference(policy: &impl Typed) -> PolicyRef {
    PolicyRef {
        namespace: policy.namespace().to_owned(),
        name: policy.name().to_owned(),
    }
}
