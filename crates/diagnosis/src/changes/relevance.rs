//! Rates how well a change fits a finding.

use jiff::SignedDuration;

use super::{
    Change,
    config::DATA,
    topics::{Topic, is_cosmetic, is_setting_named},
};
use crate::{
    Cause, Finding, Fit, ResourceRef,
    cause::{
        Lack,
        dependencies::{CONTAINERS, NODE_LABELS, REGISTRY, Rollout},
    },
    graph::errors::has_own_error,
    index::Index,
    pod_context::needs_check,
    quantity,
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

/// Returns whether anything that the application notices can lead to a finding.
///
/// That holds for each error that the program itself reports, so recognizing a line of its log
/// never costs the rollback that an unknown line gets.
fn is_general(finding: &Finding) -> bool {
    finding.cause.info().changes.is_general || logging_pod(finding).is_some()
}

/// Returns the pod in whose log the deciding fact of a finding is. A line in the log of one
/// namespace must not blame a change in another.
pub(super) fn logging_pod(finding: &Finding) -> Option<&ResourceRef> {
    let fact = finding.evidence.first()?;
    let is_own_pod = fact.object.kind == "Pod" && fact.object.namespace == finding.resource.namespace;
    (fact.is_from_log() && is_own_pod).then_some(&fact.object)
}

/// Returns whether the content of a ConfigMap or a Secret can lead to a finding.
pub(super) fn depends_on_config(finding: &Finding) -> bool {
    let fields = finding.cause.info().changes;
    is_general(finding) || fields.direct.contains(&DATA) || fields.possible.contains(&DATA)
}

pub(super) fn relevance(finding: &Finding, change: &Change) -> Fit {
    if change.is_restart() || is_remedy(finding.cause, change) {
        return Fit::Unrelated;
    }
    let dependencies = finding.cause.info().changes;
    let names = format!(".{}.", change.field.field_names().collect::<Vec<_>>().join("."));
    let touches = |parts: &[&str]| parts.iter().any(|part| touches(change, &names, part));
    let is_noticed = || change.field == DATA || (names.contains(".template.spec.") && !touches(PLACEMENT));
    if touches(dependencies.direct) {
        Fit::Direct
    } else if !(touches(dependencies.possible) || (is_general(finding) && is_noticed())) {
        Fit::Unrelated
    } else if is_in_evidence(finding, change) || is_setting_named(finding, change) {
        Fit::Direct
    } else if is_harmless(finding, change) {
        Fit::Unrelated
    } else {
        by_topic(finding, change)
    }
}

/// Rates a change that the evidence does not name.
pub(super) fn by_topic(finding: &Finding, change: &Change) -> Fit {
    let is_program = change.is_of_image() || change.field.touches(&["command", "args"]);
    let fits = match Topic::of(finding) {
        Some(Topic::Code | Topic::Bug) if is_program && change.resource == finding.resource => true,
        Some(topic) => !change.is_of_image() && topic.concerns(change),
        None => is_program && change.resource == finding.resource && has_own_error(finding),
    };
    if fits { Fit::Topical } else { Fit::Possible }
}

/// Returns whether a change cannot cause the error in the log.
pub(super) fn is_harmless(finding: &Finding, change: &Change) -> bool {
    let has_error = Topic::of(finding).is_some() || has_own_error(finding);
    let is_exit = matches!(finding.cause, Cause::ApplicationCrash | Cause::InitContainerFailed);
    // More lines fill a disk, and cost time.
    let can_be_of_log = finding.cause == Cause::DiskFull || finding.cause.info().lacks == Lack::Limit;
    has_error
        && ((is_exit && change.field.touches(OUTSIDE_OF_PROCESS))
            || (is_cosmetic(change) && !can_be_of_log && !mentions(finding, "level")))
}

/// Lowers a fit that rests on time alone, if the settings have worked and the error is
/// about others.
pub(super) fn after_healthy_time(finding: &Finding, fit: Fit, changes: &[Change], time: Option<SignedDuration>) -> Fit {
    let is_off_topic = Topic::of(finding).is_some_and(|topic| {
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

/// Returns whether a finding rests on the requests or the errors of pods that are ready.
pub(super) fn is_of_ready_pods(index: &Index<'_>, finding: &Finding) -> bool {
    let mut pods = finding
        .concerns()
        .filter_map(|it| index.workload(it))
        .flat_map(|it| &it.pods);
    let is_ready = |logging: &ResourceRef| {
        pods.any(|pod| ResourceRef::of(*pod) == *logging && crate::pod::is_ready(pod) && !needs_check(index, pod))
    };
    finding.cause.is_measured() || logging_pod(finding).is_some_and(is_ready)
}

/// Returns whether a change can lead to a cause, given that the problem began with its rollout.
pub(super) fn can_explain(finding: &Finding, change: &Change) -> bool {
    let touches = |names: &[&str]| change.field.touches(names);
    let last = change.field.last_name();
    let rollout = finding.cause.info().changes.rollout;
    relevance(finding, change) > Fit::Unrelated
        || rollout
            .filter(|_| !is_harmless(finding, change))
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

/// Returns whether the finding names the changed variable, or quotes the new value.
fn is_in_evidence(finding: &Finding, change: &Change) -> bool {
    let key_after = |field| change.field.key_after(field);
    let variable = key_after("env");
    let label = key_after("labels").filter(|_| change.resource.kind == "Node");
    let resource = key_after("requests").filter(|_| finding.cause == Cause::InsufficientResource);
    // Each message about a container can have its image.
    let value = change.to.as_deref().filter(|_| !change.field.ends_with(".image"));
    let mut words = [variable, label, resource, value].into_iter().flatten();
    words.any(|word| {
        word.len() >= MIN_MENTION_LENGTH
            && !matches!(
                &*word.to_lowercase(),
                "true" | "false" | "error" | "warn" | "warning" | "info"
            )
            && mentions(finding, word)
    })
}

/// Returns whether the texts of a finding contain a word.
pub(super) fn mentions(finding: &Finding, word: &str) -> bool {
    let is_word_part = |c: char| c.is_alphanumeric() || c == '-' || c == '_';
    let evidence = finding.evidence.iter().map(|evidence| &evidence.text);
    evidence.chain([&finding.detail]).any(|text| {
        text.match_indices(word).any(|(start, _)| {
            !text[..start].ends_with(is_word_part) && !text[start + word.len()..].starts_with(is_word_part)
        })
    })
}
