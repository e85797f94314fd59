//! A post-mortem for a limited key. It outlives its incident, so only its content tells what is
//! foreign.

use super::{
    content::{ALSO_AFFECTED, CHANGED},
    story::{self, CHANGE_ENTRY},
};
use crate::{
    incidents::evidence::{
        redaction::{contains, mask, scope_of},
        report::parse_resource,
    },
    storage::object::is_managed,
};
use opsdeck_api::access::Scope;
use opsdeck_resources::{PostMortem, ResourceRef, post_mortem::PostMortemStatus};

/// Removes the affected objects and the changes of other namespaces.
pub fn redacted(postmortem: &PostMortem) -> Option<PostMortem> {
    let (stored, scope) = (postmortem.status.as_ref()?, scope_of(postmortem));
    let mut status = stored.clone();
    status.blast_radius.retain(|affected| {
        let ResourceRef { kind, namespace, name } = &affected.resource;
        contains(&scope, kind, namespace, name)
    });
    // The ChatCLI operator derives the chain from the incidents of all namespaces.
    status.cascade_chain.clear();
    if is_managed(postmortem) {
        limit_texts(&mut status, &postmortem.spec.resource, &scope);
    }
    if status == *stored {
        return None;
    }
    let mut copy = postmortem.clone();
    let results = status.actions_executed.iter().map(|action| &action.detail);
    let texts: Vec<_> = results
        .chain([&status.summary, &status.root_cause, &status.impact])
        .collect();
    if let Some(record) = story::limited(postmortem, |sentence| texts.iter().any(|text| text.contains(sentence))) {
        copy.metadata
            .annotations
            .get_or_insert_default()
            .insert(story::RECORD.key.into(), record);
    }
    copy.status = Some(status);
    Some(copy)
}

fn limit_texts(status: &mut PostMortemStatus, subject: &ResourceRef, scope: &Scope) {
    // Older releases wrote all objects without their namespace, so those count as foreign.
    let starts_with_own_object = |text: &str| {
        let object = text.split(',').next().and_then(parse_resource);
        object.is_some_and(|object| {
            let is_subject = object.namespace.is_empty() && object.kind == subject.kind && object.name == subject.name;
            is_subject || contains(scope, &object.kind, &object.namespace, &object.name)
        })
    };
    let mut parts = status.root_cause.split(CHANGED);
    let cause = parts.next().into_iter();
    let own: Vec<_> = cause
        .chain(parts.filter(|change| starts_with_own_object(change)))
        .collect();
    status.root_cause = own.join(CHANGED);
    if let Some((impact, rest)) = status.impact.split_once(ALSO_AFFECTED) {
        // A person can have added text after the list.
        let end = [". ", ".\n"].iter().filter_map(|end| rest.find(end)).min();
        let (list, added) = rest.split_at(end.map_or(rest.len(), |end| end + 1));
        let objects = list.trim_end_matches('.').split(", ");
        let own: Vec<_> = objects.filter(|object| starts_with_own_object(object)).collect();
        status.impact = match own.is_empty() {
            true => format!("{impact}{added}"),
            false => format!("{impact}{ALSO_AFFECTED}{}.{added}", own.join(", ")),
        };
    }
    (status.timeline).retain(|entry| entry.kind != CHANGE_ENTRY || starts_with_own_object(&entry.detail));
    let entries = status.timeline.iter_mut().map(|entry| &mut entry.detail);
    let results = status.actions_executed.iter_mut().map(|action| &mut action.detail);
    let texts = [&mut status.summary, &mut status.root_cause, &mut status.impact];
    let lists = status.lessons_learned.iter_mut().chain(&mut status.prevention_actions);
    mask(entries.chain(results).chain(texts).chain(lists), scope);
}
