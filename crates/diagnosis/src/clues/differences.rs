//! How the failing pods differ from the healthy ones, and what was different just before.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, diagnosis::EvidenceOrigin, phrase};

use super::subject::{Subject, Traffic};
use crate::{
    facts::{
        Index, Workload,
        config::{UsedConfig, used_config},
        event::{event_time, has_reason},
        lean::Pod,
        metadata::{created, label, name},
        pod::{self, containers, has_restarted, is_active, node_name},
        stores::is_store,
    },
    model::{
        Cause, Evidence, ResourceRef, Signal,
        clue::{Fact, Novelty, Place, Specificity, Traits},
        time::TIME_TOLERANCE,
    },
};

/// One pod differs from the others in its node, whatever the cause is.
const MIN_PODS_IN_ONE_PLACE: usize = 2;
const ZONE_LABEL: &str = "topology.kubernetes.io/zone";
/// Clients can need this long to notice that their server was replaced.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(10);
/// Clients already fail while the new pod of their server starts.
const MAX_LEAD: SignedDuration = SignedDuration::from_mins(2);
/// The first pod of a workload starts within this time.
const FIRST_START_TIME: SignedDuration = SignedDuration::from_secs(90);
/// `sha256:` and twelve digits.
const SHORT_DIGEST_LENGTH: usize = 19;

pub(super) fn facts(index: &Index<'_>, subject: &Subject<'_, '_>) -> Vec<Fact> {
    let callees = subject.callees.iter();
    let mut facts: Vec<Fact> = callees.filter_map(|it| new_callee(it, subject)).collect();
    facts.extend(subject.traffic.and_then(|traffic| rise(subject, traffic)));
    if !subject.failing.is_empty() && !subject.healthy.is_empty() {
        facts.extend(updates(index, subject));
        let differences = [template(subject), place(index, subject)].into_iter().flatten();
        facts.extend(differences.map(|text| difference(subject.workload.resource.clone(), text, None)));
    }
    facts
}

fn difference(object: ResourceRef, text: Phrase, time: Option<Timestamp>) -> Fact {
    let traits = Traits {
        novelty: Novelty::NotInHealthyPods,
        ..Traits::default()
    };
    let evidence = Evidence::new(EvidenceOrigin::Other, object, "comparison of the pods", text);
    Fact::new(evidence.at(time), traits)
}

/// Returns the value that all failing pods share, if each healthy pod has another one.
fn only_of_failing<'a>(subject: &Subject<'_, 'a>, read: impl Fn(&'a Pod) -> Option<&'a str>) -> Option<&'a str> {
    let value = read(subject.failing.first()?)?;
    let is_shared = subject.failing.iter().all(|pod| read(pod) == Some(value));
    let mut others = subject.healthy.iter().map(|pod| read(pod));
    (is_shared && others.all(|other| other.is_some_and(|other| other != value))).then_some(value)
}

fn template(subject: &Subject<'_, '_>) -> Option<Phrase> {
    if let Some(revision) = only_of_failing(subject, pod::revision) {
        return Some(phrase!("Only the pods of the template {revision} fail."));
    }
    // The same tag can stand for another image on each pull.
    containers(subject.failing.first()?).find_map(|container| {
        let container = &container.status.name;
        let digest = only_of_failing(subject, |pod| {
            let same = containers(pod).find(|other| other.status.name == *container)?;
            Some(same.status.image_id.rsplit_once('@')?.1)
        })?;
        let digest = digest.get(..SHORT_DIGEST_LENGTH).unwrap_or(digest);
        Some(phrase!(
            "Only the failing pods run the container {container} with the image digest {digest}."
        ))
    })
}

pub(super) fn place<'a>(index: &Index<'a>, subject: &Subject<'_, 'a>) -> Option<Phrase> {
    let count = subject.failing.len();
    if count < MIN_PODS_IN_ONE_PLACE || subject.healthy.is_empty() {
        return None;
    }
    if let Some(node) = only_of_failing(subject, node_name) {
        return Some(phrase!(
            "All {count} failing pods run on the node {node}, and no healthy one does."
        ));
    }
    let zone = only_of_failing(subject, |pod| label(&index.node(node_name(pod)?)?.metadata, ZONE_LABEL))?;
    Some(phrase!(
        "All {count} failing pods run in the zone {zone}, and no healthy one does."
    ))
}

/// Returns the updates that only the failing pods have read.
fn updates(index: &Index<'_>, subject: &Subject<'_, '_>) -> Vec<Fact> {
    let changes = UsedConfig::of(index, subject.workload, Cause::UnknownCause).changes;
    let mut updates: Vec<_> = changes
        .into_iter()
        .filter_map(|it| Some((it.resource, it.time?)))
        .collect();
    // Opsdeck may not read Secrets by default, but the operator that writes one reports it.
    for secret in used_config(subject.workload).filter(|object| object.kind == "Secret") {
        if updates.iter().any(|(changed, _)| *changed == secret) {
            continue;
        }
        for writer in index.dynamic_named(&secret.name) {
            let writes = (writer.summary().links.as_ref()).is_some_and(|it| it.secret.as_ref() == Some(&secret));
            let writer = writer.resource();
            let mut events = index.events_of(&writer).iter();
            let time = events
                .find(|it| has_reason(it, &["Updated"]))
                .and_then(|it| event_time(it));
            if writes && let Some(time) = time {
                updates.push((writer, time));
            }
        }
    }
    let divides = |time: Timestamp| {
        let start = |pod: &Pod| pod::started_at(pod).or_else(|| last_start(pod));
        subject.start.duration_since(time) >= -TIME_TOLERANCE
            && subject
                .failing
                .iter()
                .all(|pod| start(pod).is_some_and(|start| start >= time))
            && subject
                .healthy
                .iter()
                .all(|pod| start(pod).is_some_and(|start| start < time))
    };
    let dividing = updates.into_iter().filter(|(_, time)| divides(*time));
    let facts = dividing.map(|(object, time)| {
        let text = phrase!("Only the failing pods have started after the update of {object}.");
        let mut fact = difference(object, text, Some(time));
        fact.traits.specificity = Specificity::Reason;
        fact
    });
    facts.collect()
}

/// Returns the start of the last run that has ended, or else the creation of the pod.
fn last_start(pod: &Pod) -> Option<Timestamp> {
    let starts = containers(pod).filter_map(|container| Some(container.terminated()?.started_at.as_ref()?.0));
    starts.max().or_else(|| created(&pod.metadata))
}

/// Reports a callee with a pod that has started just before the problem.
pub(super) fn new_callee(callee: &Workload<'_>, subject: &Subject<'_, '_>) -> Option<Fact> {
    // The first start of an application replaces nothing.
    let installed = created(callee.metadata?)?;
    let is_near = |time: Timestamp| {
        (-MAX_LEAD..=MAX_DELAY).contains(&subject.start.duration_since(time))
            && time.duration_since(installed) > FIRST_START_TIME
    };
    let active = || callee.pods.iter().copied().filter(|pod| is_active(pod));
    let starts = active().filter_map(|pod| Some((pod::started_at(pod)?, pod)));
    let (time, pod) = starts
        .filter(|(time, _)| is_near(*time))
        .max_by_key(|(time, _)| *time)?;
    let (object, pod_name) = (&callee.resource, name(&pod.metadata));
    // A further replica beside older ones replaces nothing either.
    let are_all_new = active().all(|pod| pod::started_at(pod).is_none_or(is_near));
    let mut text = if has_restarted(pod) {
        phrase!("The pod {pod_name} of {object} was restarted.")
    } else if are_all_new {
        phrase!("The pods of {object} were replaced.")
    } else {
        return None;
    };
    let mut traits = Traits {
        novelty: Novelty::JustBefore,
        place: Place::Callee,
        ..Traits::default()
    };
    if is_store(callee) && !has_persistent_volume(callee, pod) {
        text = phrase!("{text} It has no persistent volume, so it can have lost its data.");
        traits.specificity = Specificity::Reason;
    }
    let evidence = Evidence::new(EvidenceOrigin::Other, object.clone(), phrase!("pods of {object}"), text);
    Some(Fact::new(evidence.at(Some(time)), traits))
}

fn has_persistent_volume(workload: &Workload<'_>, pod: &Pod) -> bool {
    // Only the pods of a StatefulSet name its claims, and running pods keep no other volume.
    let of_template = workload.template.and_then(|template| template.spec.as_ref());
    let mut volumes =
        (pod.spec.as_deref().into_iter().chain(of_template)).flat_map(|spec| spec.volumes.iter().flatten());
    of_template.is_none()
        || volumes.any(|it| {
            it.persistent_volume_claim.is_some() || it.host_path.is_some() || it.nfs.is_some() || it.csi.is_some()
        })
}

fn rise(subject: &Subject<'_, '_>, traffic: Traffic) -> Option<Fact> {
    if !traffic.has_risen() {
        return None;
    }
    let [before, after] = [traffic.before, traffic.after].map(|rate| Signal::Requests.unit().format(rate));
    let text = phrase!("The requests have risen from {before} to {after}.");
    let traits = Traits {
        novelty: Novelty::JustBefore,
        ..Traits::default()
    };
    let evidence = Evidence::signal(subject.workload.resource.clone(), text);
    Some(Fact::new(evidence.at(traffic.rise), traits))
}
