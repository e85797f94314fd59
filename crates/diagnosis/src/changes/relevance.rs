//! Rates how well a change fits a finding.

use super::{Change, config::DATA};
use crate::{
    Cause, Finding, ResourceRef,
    cause::{
        Lack,
        dependencies::{CONTAINERS, NODE_LABELS, REGISTRY, Rollout},
    },
    quantity,
};

/// The fit between a change and a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Relevance {
    Unrelated,
    Possible,
    /// The cause depends on the changed field, or the evidence names it.
    Direct,
}

impl Relevance {
    pub(super) fn if_named(is_named: bool) -> Self {
        if is_named { Self::Direct } else { Self::Possible }
    }
}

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

pub(super) fn relevance(finding: &Finding, change: &Change) -> Relevance {
    if change.is_restart() || is_remedy(finding.cause, change) {
        return Relevance::Unrelated;
    }
    let dependencies = finding.cause.info().changes;
    let names = format!(".{}.", change.field.field_names().collect::<Vec<_>>().join("."));
    let touches = |parts: &[&str]| parts.iter().any(|part| touches(change, &names, part));
    let is_noticed = || change.field == DATA || (names.contains(".template.spec.") && !touches(PLACEMENT));
    if touches(dependencies.direct) {
        Relevance::Direct
    } else if !(touches(dependencies.possible) || (is_general(finding) && is_noticed())) {
        Relevance::Unrelated
    } else if is_in_evidence(finding, change) {
        Relevance::Direct
    } else {
        Relevance::Possible
    }
}

/// Returns whether a change can lead to a cause, given that the problem began with its rollout.
pub(super) fn can_explain(finding: &Finding, change: &Change) -> bool {
    let touches = |names: &[&str]| change.field.touches(names);
    let last = change.field.last_name();
    let rollout = finding.cause.info().changes.rollout;
    relevance(finding, change) > Relevance::Unrelated
        || rollout.is_some_and(|rollout| match rollout {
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
    words.any(|word| word.len() >= MIN_MENTION_LENGTH && !matches!(word, "true" | "false") && mentions(finding, word))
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
