//! Rates how well a change fits a symptom.

use jiff::SignedDuration;

use super::inert::is_inert;
use crate::{
    changes::{
        Fit,
        topics::{Topic, is_cosmetic, is_setting_named},
    },
    facts::{
        Index, Workload, pod,
        pod_context::needs_check,
        revisions::{self, Revision},
    },
    graph::errors::has_own_error,
    model::{
        Cause, Change, Lack, ResourceRef, Symptom,
        cause::dependencies::{CONTAINERS, NODE_LABELS, REGISTRY, Rollout},
        change::DATA,
        quantity,
    },
};

/// Fields of a pod that an application cannot notice.
const PLACEMENT: &[&str] = &[
    "affinity",
    "imagePullSecrets",
    "nodeName",
    "nodeSelector",
    "priorityClassName",
    "schedulerName",
    "terminationGracePeriodSeconds",
    "tolerations",
    "topologySpreadConstraints",
];
/// Fields that cannot make a program end with an error. A kill by a probe has causes of its own.
const OUTSIDE_OF_PROCESS: &[&str] = &[
    "imagePullPolicy",
    "livenessProbe",
    "preStop",
    "readinessProbe",
    "requests",
    "startupProbe",
];
/// A setting that has worked for this long does not cause an error about something else.
const OFF_TOPIC_TIME: SignedDuration = SignedDuration::from_secs(90);
/// Shorter names and values appear in a text by chance.
const MIN_MENTION_LENGTH: usize = 4;

/// Returns whether anything that the application notices can lead to a symptom.
///
/// That holds for each error that the program itself reports, so recognizing a line of its log
/// never costs the rollback that an unknown line gets.
fn is_general(symptom: &Symptom) -> bool {
    symptom.cause.info().changes.is_general || logging_pod(symptom).is_some()
}

/// Returns the pod in whose log the deciding fact of a symptom is. A line in the log of one
/// namespace must not blame a change in another.
pub(super) fn logging_pod(symptom: &Symptom) -> Option<&ResourceRef> {
    let fact = symptom.evidence.first()?;
    let is_own_pod = fact.object.kind == "Pod" && fact.object.namespace == symptom.resource.namespace;
    (fact.is_from_log() && is_own_pod).then_some(&fact.object)
}

/// Returns whether the content of a ConfigMap or a Secret can lead to a symptom.
pub(super) fn depends_on_config(symptom: &Symptom) -> bool {
    let fields = symptom.cause.info().changes;
    is_general(symptom) || fields.direct.contains(&DATA) || fields.possible.contains(&DATA)
}

pub(super) fn relevance(symptom: &Symptom, change: &Change) -> Fit {
    if change.is_restart() || is_remedy(symptom.cause, change) || is_mere_stamp(symptom, change) {
        return Fit::Unrelated;
    }
    let dependencies = symptom.cause.info().changes;
    let names = format!(".{}.", change.field.field_names().collect::<Vec<_>>().join("."));
    let touches = |parts: &[&str]| parts.iter().any(|part| touches(change, &names, part));
    let is_noticed = || change.field == DATA || (names.contains(".template.spec.") && !touches(PLACEMENT));
    if touches(dependencies.direct) {
        Fit::Direct
    } else if is_inert(symptom, change) || !(touches(dependencies.possible) || (is_general(symptom) && is_noticed())) {
        Fit::Unrelated
    } else if is_in_evidence(symptom, change) || is_setting_named(symptom, change) {
        Fit::Direct
    } else if is_harmless(symptom, change) {
        Fit::Unrelated
    } else {
        by_topic(symptom, change)
    }
}

/// Services and policies select by labels, and an error can name a variable.
fn is_mere_stamp(symptom: &Symptom, change: &Change) -> bool {
    change.is_stamp && !change.field.touches(&["labels"]) && !is_in_evidence(symptom, change)
}

/// Rates a change that the evidence does not name.
pub(super) fn by_topic(symptom: &Symptom, change: &Change) -> Fit {
    let is_program = change.is_of_image() || change.field.touches(&["command", "args"]);
    let fits = match Topic::of(symptom) {
        Some(Topic::Code | Topic::Bug) if is_program && change.resource == symptom.resource => true,
        Some(topic) => !change.is_of_image() && topic.concerns(change),
        None => is_program && change.resource == symptom.resource && has_own_error(symptom),
    };
    if fits { Fit::Topical } else { Fit::Possible }
}

/// Returns whether a change cannot cause the error in the log.
pub(super) fn is_harmless(symptom: &Symptom, change: &Change) -> bool {
    let has_error = Topic::of(symptom).is_some() || has_own_error(symptom);
    let is_exit = matches!(symptom.cause, Cause::ApplicationCrash | Cause::InitContainerFailed);
    // More lines fill a disk, and cost time.
    let can_be_of_log = symptom.cause == Cause::DiskFull || symptom.cause.info().lacks == Lack::Limit;
    let is_only_cosmetic = is_cosmetic(change) && !can_be_of_log && !symptom.mentions("level");
    is_inert(symptom, change)
        || (has_error && ((is_exit && change.field.touches(OUTSIDE_OF_PROCESS)) || is_only_cosmetic))
}

/// Lowers a fit that rests on time alone, if the settings have worked and the error is
/// about others.
pub(super) fn after_healthy_time(symptom: &Symptom, fit: Fit, changes: &[Change], time: Option<SignedDuration>) -> Fit {
    let is_off_topic = Topic::of(symptom).is_some_and(|topic| {
        // New code can leak, or fail to renew a token or a connection.
        let can_leak = !matches!(topic, Topic::Tls | Topic::Address) && changes.iter().any(Change::is_of_image);
        !can_leak && changes.iter().all(|it| it.earlier.is_some() && it.is_of_template())
    });
    if fit == Fit::Possible && is_off_topic && time > Some(OFF_TOPIC_TIME) {
        Fit::Unrelated
    } else {
        fit
    }
}

/// Returns whether a symptom rests on the requests or the errors of pods that are ready.
pub(super) fn is_of_ready_pods(index: &Index<'_>, symptom: &Symptom) -> bool {
    let mut pods = symptom
        .concerns()
        .filter_map(|it| index.workload(it))
        .flat_map(|it| &it.pods);
    let is_ready = |logging: &ResourceRef| {
        pods.any(|pod| ResourceRef::of(*pod) == *logging && pod::is_ready(pod) && !needs_check(index, pod))
    };
    symptom.cause.is_measured() || logging_pod(symptom).is_some_and(is_ready)
}

/// Returns whether a change can lead to a cause, given that the problem began with its rollout.
pub(super) fn can_explain(symptom: &Symptom, change: &Change) -> bool {
    let touches = |names: &[&str]| change.field.touches(names);
    let last = change.field.last_name();
    let rollout = symptom.cause.info().changes.rollout;
    relevance(symptom, change) > Fit::Unrelated
        || rollout
            .filter(|_| !is_harmless(symptom, change) && !change.is_stamp)
            .is_some_and(|rollout| match rollout {
                Rollout::Anything => true,
                Rollout::Image => matches!(last, "image" | "imagePullPolicy" | "containers" | "initContainers"),
                Rollout::Container => touches(&["containers", "initContainers", "securityContext"]),
                Rollout::Volumes => touches(&["volumes"]),
            })
}

/// Returns whether a change concerns a part of a path. `names` is the path without list items.
fn touches(change: &Change, names: &str, part: &str) -> bool {
    match part {
        CONTAINERS => names.ends_with(".containers.") || names.ends_with(".initContainers."),
        NODE_LABELS => names.starts_with(".metadata.labels."),
        REGISTRY => names.ends_with(".image.") && registry(&change.from) != registry(&change.to),
        _ => {
            let key = format!("\"{part}\":");
            names.contains(&format!(".{part}."))
                || [&change.from, &change.to]
                    .into_iter()
                    .flatten()
                    .any(|value| value.contains(&key))
        }
    }
}

fn registry(image: &Option<String>) -> Option<&str> {
    let (host, _) = image.as_ref()?.split_once('/')?;
    host.contains(['.', ':']).then_some(host)
}

/// Returns whether a change of an amount works against a cause, as a higher limit does for a
/// container without enough memory.
fn is_remedy(cause: Cause, change: &Change) -> bool {
    if !change.field.touches(&["limits", "requests", "replicas"]) {
        return false;
    }
    let [from, to] = [&change.from, &change.to].map(|amount| quantity::millicores(amount.as_ref()?));
    match cause.info().lacks {
        Lack::Limit => from.is_some() && (to.is_none() || to > from),
        // A quota also refuses pods without an amount.
        Lack::Room => to.is_some() && to < from,
        Lack::Nothing => false,
    }
}

/// Returns whether the symptom names the changed variable, or quotes the new value.
fn is_in_evidence(symptom: &Symptom, change: &Change) -> bool {
    let key_after = |field| change.field.key_after(field);
    let variable = key_after("env");
    let label = key_after("labels").filter(|_| change.resource.kind == "Node");
    let resource = key_after("requests").filter(|_| symptom.cause == Cause::InsufficientResource);
    // Each message about a container can have its image.
    let value = change.to.as_deref().filter(|_| !change.field.ends_with(".image"));
    let mut words = [variable, label, resource, value].into_iter().flatten();
    words.any(|word| {
        word.len() >= MIN_MENTION_LENGTH
            && !matches!(
                &*word.to_lowercase(),
                "true" | "false" | "error" | "warn" | "warning" | "info"
            )
            && symptom.mentions(word)
    })
}

/// Returns the revisions like [`revisions::of`]. A ready pod proves its revision only if the
/// symptom is about pods of this workload that are not ready.
pub(super) fn revisions_for<'a>(index: &Index<'a>, workload: &Workload<'a>, symptom: &Symptom) -> Vec<Revision<'a>> {
    let is_bystander =
        index.workload(&symptom.resource).is_some() && symptom.concerns().all(|it| *it != workload.resource);
    let tells_nothing = is_bystander || is_of_ready_pods(index, symptom);
    let mut revisions = revisions::of(index, workload);
    for revision in revisions.iter_mut().skip(1) {
        revision.works &= !tells_nothing
            && !index
                .cluster
                .past
                .faults
                .is_failing(&workload.resource, revision.name, index.now);
        // Its pods serve without the problem for which it was blamed.
        revision.was_at_fault &= !revision.works;
    }
    revisions
}
