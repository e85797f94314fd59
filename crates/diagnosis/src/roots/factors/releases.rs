//! The changes that each team rolls out in its own pod template: a version of a chart, a base
//! image, or the same edit.

use jiff::SignedDuration;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::{Phrase, member, phrase};

use super::{Context, Factor, Strength};
use crate::{
    facts::metadata,
    graph::errors::logged_line,
    logs::{grouping::signature, vocabulary::TERMS},
    model::{Change, Fix, ResourceRef, Verb, settings::words},
    roots::{
        Root,
        failure::Failure,
        groups::Group,
        identity::{hash, name_of, numbered},
    },
};

/// Releases that are further apart are separate faults.
const MAX_SPREAD: SignedDuration = SignedDuration::from_hours(6);
const CHART_LABELS: [&str; 2] = ["helm.sh/chart", "chart"];
/// A shorter value is in any line by chance.
const MIN_QUOTED_LENGTH: usize = 8;

pub(crate) fn chart(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let Some(workload) = context.index.workload(&failure.resource) else {
        return Vec::new();
    };
    let is_of_chart = |change: &Change| {
        change
            .field
            .key_after("labels")
            .is_some_and(|key| CHART_LABELS.contains(&key))
    };
    let edits = || changes(failure).iter().filter(|it| !it.is_of_image());
    let of_template = workload.template.and_then(|it| chart_label(it.metadata.as_ref()?));
    let (chart, is_specific) = match (of_template, workload.metadata.and_then(chart_label)) {
        (Some(chart), _) if edits().any(is_of_chart) => (chart, true),
        // No revision keeps the labels of the workload itself, so the edit can be the team's own.
        (None, Some(chart)) if edits().next().is_some() => {
            let is_repeated = context.others(failure).any(|other| have_same_edit(failure, other));
            (chart, is_repeated || edits().any(|it| !it.field.contains(".env")))
        }
        _ => return Vec::new(),
    };
    let detail = phrase!("Workloads fail after their upgrade to the chart {chart}.");
    vec![
        factor(&name_of(&["chart", chart]), is_specific)
            .named(chart)
            .with_detail(detail),
    ]
}

pub(crate) fn image(_: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    if !has_new_image(failure) {
        return Vec::new();
    }
    let is_of_image = part_of_image(failure).is_some()
        || logged_line(failure).is_some_and(|line| TERMS.maybe_of_image.occur_in(&words(line)));
    let detail = "Workloads fail with the same error, each after a change of its own image. The images probably have \
                  the same base image or library.";
    vec![factor("images", is_of_image).with_detail(detail.into())]
}

pub(crate) fn common_image(group: &Group<'_>) -> Option<String> {
    let all = group.members.iter().flat_map(|it| changes(it.failure));
    let images = all.filter(|it| it.is_of_image());
    member::common_image(images.map(|it| (it.field.as_str(), it.to.as_deref())))
}

pub(crate) fn describe_images(_: &Context<'_, '_>, group: &Group<'_>) -> Phrase {
    match common_image(group) {
        Some(image) => phrase!("Workloads are failing with the same error since they got {image}."),
        None => group.factor.detail.clone(),
    }
}

pub(crate) fn edit(_: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let is_setting = |it: &&Change| !it.is_of_image() && it.field.contains(".template.spec.") && it.to.is_some();
    let Some(change) = changes(failure).iter().find(is_setting) else {
        return Vec::new();
    };
    let value = change.to.as_deref().unwrap_or_default();
    let is_quoted = value.len() >= MIN_QUOTED_LENGTH && logged_line(failure).is_some_and(|it| it.contains(value));
    let mut factor = factor("edit", is_quoted);
    factor.object = numbered(&factor.object, hash_of_edit(change));
    vec![factor.with_detail(phrase!(
        "Workloads are failing after the same change to the {}.",
        change.subject()
    ))]
}

fn factor(name: &str, is_specific: bool) -> Factor {
    let strength = if is_specific {
        Strength::Specific
    } else {
        Strength::Witness
    };
    Factor::new(ResourceRef::shared_change("", name), strength)
}

/// Each program fails in its own way under a wrong setting, so the errors can differ.
pub(crate) fn have_same_setting_fault(a: &Failure<'_>, b: &Failure<'_>) -> bool {
    let is_only_setting = !has_new_image(a) && !has_new_image(b) && have_same_edit(a, b);
    let have_same_state = a.errors.is_empty() && b.errors.is_empty() && a.cause == b.cause;
    are_close(a, b) && (is_only_setting || have_same_state || fail_alike(a, b))
}

/// New code has faults of its own, so the errors must be alike. Without one of the logs, the image
/// must be the same.
pub(crate) fn have_same_image_fault(a: &Failure<'_>, b: &Failure<'_>) -> bool {
    let lack_same_part = || part_of_image(a).is_some_and(|part| part_of_image(b) == Some(part));
    let stands_for = |read: &Failure<'_>, unread: &Failure<'_>| {
        unread.lacks_log && !read.errors.is_empty() && have_same_image(read, unread)
    };
    are_close(a, b) && (fail_alike(a, b) || lack_same_part() || stands_for(a, b) || stands_for(b, a))
}

/// Both have failed after the same kind of release, so the protocol of their errors is enough.
fn fail_alike(a: &Failure<'_>, b: &Failure<'_>) -> bool {
    a.is_like(b) || a.has_same_protocol(b) || a.has_same_error(b)
}

fn have_same_image(a: &Failure<'_>, b: &Failure<'_>) -> bool {
    let mut images = changes(a).iter().filter(|it| it.is_of_image() && it.to.is_some());
    images.any(|own| changes(b).iter().any(|other| other.is_of_image() && other.to == own.to))
}

pub(crate) fn fingerprint(first: &Failure<'_>) -> u64 {
    hash(&first.errors.first().map(|it| signature(it)))
}

pub(crate) fn point_to_rollbacks(_: &Context<'_, '_>, group: &Group<'_>, fix: Fix) -> Fix {
    let advice = fix.text.as_str();
    Fix {
        command: group.members.first().map(|it| Verb::Describe.of(&it.failure.resource)),
        ..Fix::new(phrase!("{advice:tr} Each workload keeps its own rollback."))
    }
}

fn changes<'f>(failure: &'f Failure<'_>) -> &'f [Change] {
    failure.release.as_ref().map_or(&[], |it| &it.changes)
}

fn has_new_image(failure: &Failure<'_>) -> bool {
    changes(failure).iter().any(Change::is_of_image)
}

fn have_same_edit(a: &Failure<'_>, b: &Failure<'_>) -> bool {
    let mut edits = changes(a).iter().filter(|it| !it.is_of_image()).map(hash_of_edit);
    edits.any(|edit| changes(b).iter().any(|other| hash_of_edit(other) == edit))
}

fn are_close(a: &Failure<'_>, b: &Failure<'_>) -> bool {
    let releases = a.release.as_ref().zip(b.release.as_ref());
    releases.is_some_and(|(a, b)| a.time.duration_since(b.time).abs() <= MAX_SPREAD)
}

/// Returns the position of the lacking part in `partsOfImage`.
fn part_of_image(problem: &Root) -> Option<usize> {
    let words = words(logged_line(problem)?);
    TERMS.parts_of_image.iter().position(|part| part.occur_in(&words))
}

fn hash_of_edit(change: &Change) -> u64 {
    // Each team has its own name for its container.
    let field = change.field.split_once(']').map_or(&*change.field, |(_, rest)| rest);
    hash(&(field, &change.to))
}

fn chart_label(metadata: &ObjectMeta) -> Option<&str> {
    CHART_LABELS.iter().find_map(|key| metadata::label(metadata, key))
}
