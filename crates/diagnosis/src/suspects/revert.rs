//! Chooses the earlier values of fields that can end a problem.

use super::{period::Onset, search::Search, smallest, suspect::Suspect};
use crate::{
    changes::{
        Facts, Fit,
        weight::{MAX_DELAY, PROVEN_AFTER},
    },
    facts::{
        Index, Workload,
        event::event_time,
        metadata::{self, created},
    },
    model::{Cause, Change, Lack, Remedy, Symptom, change::DELETED, quantity, remedy::FIELD_MANAGER},
    rules,
};

const REPLICAS: &str = "spec.replicas";

/// Returns the revert of the update that explains a problem best.
pub(super) fn of_update(search: &Search<'_, '_>, rated: &[(Fit, Change)]) -> Option<Suspect> {
    let (index, symptom) = (search.index, search.symptom);
    let candidates: Vec<_> = rated
        .iter()
        .filter(|(_, change)| change.earlier.is_some() && still_stands(index, change))
        .filter(|(relevance, change)| is_harmful(index, symptom, *relevance, change))
        .collect();
    let (fit, best) = candidates
        .iter()
        .max_by_key(|(relevance, change)| (*relevance, change.time))?;
    let update = candidates
        .iter()
        .filter(|(relevance, change)| relevance == fit && change.resource == best.resource && change.time == best.time);
    let mut update: Vec<_> = update.map(|(_, change)| change).collect();
    update.insert(0, best);
    let is_doubtful = history(index, best).nth(1).is_some_and(|before| {
        let times = before.time.zip(best.time);
        times.is_some_and(|(before, time)| time.duration_since(before) < PROVEN_AFTER)
    });
    let remedy = smallest::revert(&update, Vec::new())?;
    let changes: Vec<_> = update.into_iter().cloned().collect();
    // Quotas and taints have no effect until the next pod is needed.
    let facts = Facts {
        acts_late: true,
        ..search.facts(*fit, &changes)
    };
    Some(Suspect {
        is_doubtful,
        ..Suspect::new(facts, changes, vec![remedy])
    })
}

/// Returns the observed changes of the field of a change, newest first.
fn history<'i>(index: &'i Index<'_>, change: &'i Change) -> impl Iterator<Item = &'i Change> {
    let observed = index.cluster.observed_changes.iter().rev();
    observed.filter(|other| other.resource == change.resource && other.field == change.field)
}

/// Returns whether the value of a change still stands, and was not set by a fix.
fn still_stands(index: &Index<'_>, change: &Change) -> bool {
    let mut observed = index.cluster.observed_changes.iter();
    let last = observed.rfind(|other| other.resource == change.resource);
    change.manager.as_deref() != Some(FIELD_MANAGER)
        && !change.is_of_whole_object()
        && last.is_none_or(|last| last.field != DELETED)
        && history(index, change).next().is_none_or(|newest| newest == change)
}

/// Returns whether a change has the direction and the object that lead to a problem.
fn is_harmful(index: &Index<'_>, symptom: &Symptom, relevance: Fit, change: &Change) -> bool {
    let is_direct = relevance == Fit::Direct;
    let is_own = change.resource == symptom.resource;
    let is_named = || is_own || symptom.mentions(&change.resource.name);
    let is_recent = change.time.is_some_and(|time| index.age(time) <= MAX_DELAY);
    match change.resource.kind.as_str() {
        "Node" => match change.field.key_after("taints").and_then(|id| id.strip_prefix("key=")) {
            Some(taint) => is_direct && change.to.is_some() && symptom.mentions(taint),
            None => is_direct && change.from.is_some() && change.field.starts_with("metadata.labels"),
        },
        "ResourceQuota" => {
            let [from, to] = [&change.from, &change.to].map(|amount| quantity::millicores(amount.as_ref()?));
            is_direct && is_named() && to.is_some() && (from.is_none() || to < from)
        }
        "Service" | "NetworkPolicy" if !is_own => is_recent && is_named() && symptom.resource.kind != "Service",
        "NetworkPolicy" => is_recent,
        "Service" if matches!(symptom.cause, Cause::RequestsFail | Cause::SlowResponses) => is_recent,
        _ if !change.resource.group.is_empty() => false,
        // Replicas have a remedy of their own.
        _ => is_direct && is_own && change.field != REPLICAS,
    }
}

/// Returns the replicas from before a workload was scaled to zero, or beyond what the cluster has
/// room for.
pub(super) fn of_replicas(
    index: &Index<'_>,
    symptom: &Symptom,
    workload: &Workload<'_>,
    onset: Onset,
) -> Option<Remedy> {
    use Cause::ScaledToZero;
    let resource = &workload.resource;
    let mut observed = index.cluster.observed_changes.iter();
    let is_scaling = |change: &&Change| change.resource == *resource && change.field == REPLICAS;
    let mut drifted = index.cluster.drifts.iter().flat_map(|drift| &drift.changes);
    let declared = if symptom.cause == ScaledToZero {
        drifted.find(is_scaling)
    } else {
        None
    };
    let change = observed.rfind(is_scaling).or(declared);
    let (earlier, time) = match change {
        Some(change) if change.manager.as_deref() == Some(FIELD_MANAGER) => return None,
        Some(change) => (
            change.earlier.as_ref()?.as_i64()?.try_into().ok()?,
            change.time.unwrap_or(index.now),
        ),
        None if symptom.cause == ScaledToZero => return None,
        None => last_scale_up(index, workload)?,
    };
    let replicas = match symptom.cause {
        ScaledToZero => earlier,
        cause
            if cause.info().lacks == Lack::Room
                && earlier > 0
                && onset.follows(time, PROVEN_AFTER)
                && index.cluster.autoscalers_of(resource).next().is_none() =>
        {
            // The pods that have found room keep serving.
            Some(workload.ready.max(earlier)).filter(|replicas| *replicas < workload.desired)?
        }
        _ => return None,
    };
    let workload = resource.clone();
    (replicas > 0).then_some(Remedy::Scale { workload, replicas })
}

/// Returns the last change of the replicas if it has raised them, and their earlier number.
pub(super) fn scale_up(index: &Index<'_>, workload: &Workload<'_>) -> Option<(Change, i32)> {
    let unknown = Change::new(workload.resource.clone(), REPLICAS);
    let change = history(index, &unknown).next().cloned().or_else(|| {
        let (earlier, time) = last_scale_up(index, workload).filter(|(earlier, _)| *earlier > 0)?;
        // A rollout scales ReplicaSets, too.
        let rollouts = index
            .replica_sets(&workload.resource)
            .iter()
            .filter_map(|it| created(&it.metadata));
        let is_first = workload.metadata.and_then(metadata::revision) == Some(1);
        (is_first || time.duration_since(rollouts.max()?) > PROVEN_AFTER).then(|| Change {
            from: Some(earlier.to_string()),
            to: Some(workload.desired.to_string()),
            time: Some(time),
            ..unknown.clone()
        })
    })?;
    let earlier = change.from.as_ref()?.parse().ok()?;
    (earlier < workload.desired).then_some((change, earlier))
}

/// Returns the earlier replicas of a Deployment and the time of their change, from its events.
fn last_scale_up(index: &Index<'_>, workload: &Workload<'_>) -> Option<(i32, jiff::Timestamp)> {
    let replica_sets = index.replica_sets(&workload.resource).iter();
    let active = replica_sets.filter(|set| set.spec.as_ref().is_some_and(|spec| spec.replicas != Some(0)));
    // A rollout scales ReplicaSets, too.
    let event = rules::scale_event(index, &workload.resource, "Scaled up").filter(|_| active.count() == 1)?;
    Some((rules::previous_replicas(event)?.try_into().ok()?, event_time(event)?))
}
