//! Gives a symptom that only knows that pods fail the reason that another object reports: the
//! owner, the record of a storage driver, or an object that a message names.

use opsdeck_api::{Phrase, phrase};

use crate::{
    clues::objects::{self, Detail, Link, Message},
    facts::{Index, metadata::any_owner},
    logs::{built_in, judge, messages::Messages},
    model::{
        Cause, Evidence, ResourceRef, Symptom,
        clue::{Specificity, Weight},
    },
};

pub(super) fn add(index: &Index<'_>, symptoms: &mut [Symptom]) {
    let mut records: Vec<(ResourceRef, ResourceRef)> = Vec::new();
    for symptom in symptoms.iter_mut().filter(|it| it.is_relevant() && may_gain(index, it)) {
        let messages = objects::around(index, &symptom.resource, symptom.start());
        let Some(reason) = messages.into_iter().find(|message| explains(message, symptom)) else {
            continue;
        };
        let object = reason.fact.evidence.object.clone();
        match reason.link {
            // The team of the claim gets the incident, and not that of the driver's namespace.
            Link::Volume => records.push((object, symptom.resource.clone())),
            Link::Named | Link::Child | Link::Referenced => symptom.consequence_of.push(object),
            Link::Own | Link::Owner => {}
        }
        adopt(symptom, reason);
    }
    if records.is_empty() {
        return;
    }
    for symptom in symptoms {
        let users = records.iter().filter(|(record, _)| *record == symptom.resource);
        symptom.consequence_of.extend(users.map(|(_, user)| user.clone()));
    }
}

fn is_of_volume(cause: Cause) -> bool {
    matches!(
        cause,
        Cause::ProvisioningFailed | Cause::VolumeMountFailed | Cause::VolumePending | Cause::VolumeResizeFailed
    )
}

/// Returns whether the cause leaves the reason open, and no log gives it.
fn may_gain(index: &Index<'_>, symptom: &Symptom) -> bool {
    let is_general = matches!(
        symptom.cause,
        Cause::ApplicationCrash | Cause::InitContainerFailed | Cause::ProbeFailed | Cause::StartupProbeFailed
    );
    // Only an operator can know why the program of its pods fails.
    let has_operator = || {
        let metadata = index.workload(&symptom.resource).and_then(|workload| workload.metadata);
        !symptom.resource.group.is_empty() || metadata.and_then(any_owner).is_some()
    };
    let is_general = is_general && has_operator();
    let has_others = !index.cluster.dynamic_objects.is_empty();
    let is_open = symptom.cause == Cause::UnknownCause || (has_others && (is_general || is_of_volume(symptom.cause)));
    let is_error = |line: &Evidence| {
        let traits = judge::message(&line.text);
        traits.weight >= Weight::Error && traits.specificity > Specificity::Vague
    };
    is_open
        && symptom.fix.as_ref().is_some_and(|fix| fix.remedies.is_empty())
        && !symptom.evidence.iter().filter(|it| it.is_from_log()).any(is_error)
}

fn explains(message: &Message, symptom: &Symptom) -> bool {
    let evidence = &message.fact.evidence;
    let is_custom = !evidence.object.group.is_empty();
    if message.link == Link::Volume {
        return message.detail > Detail::Vague;
    }
    if is_of_volume(symptom.cause) {
        return is_custom && message.link != Link::Owner && message.link != Link::Own && message.detail > Detail::Plain;
    }
    if symptom.cause == Cause::UnknownCause {
        return message.detail > Detail::Plain;
    }
    // An operator also reports that it cannot reach the pods that fail.
    is_custom && message.detail == Detail::Cause && !built_in::is_connection_error(&evidence.text)
}

fn adopt(symptom: &mut Symptom, reason: Message) {
    let quote = reason.fact.evidence.at(reason.fact.last_time);
    let is_custom = !quote.object.group.is_empty();
    let own_table = is_of_volume(symptom.cause).then_some(Messages::Provisioning);
    let text = own_table.and_then(|table| table.advice(&quote.text));
    let text = if is_custom {
        text.or_else(|| advice(&quote.text))
    } else {
        built_in::remedy(&quote.text)
    };
    if let Some(fix) = &mut symptom.fix {
        let object = &quote.object;
        match text {
            Some(text) => fix.text = Phrase::from(text),
            None if is_custom => fix.text = phrase!("Correct what {object} reports."),
            None => {}
        }
    }
    // The rule can have quoted the same message with its reason in front.
    let is_same = |known: &Evidence| known.text.contains(quote.text.as_str());
    match symptom.evidence.iter().position(is_same) {
        Some(position) => symptom.evidence[..=position].rotate_right(1),
        None => symptom.evidence.insert(0, quote),
    }
}

/// Returns the next step for an error that a controller reports.
pub(super) fn advice(error: &str) -> Option<&'static str> {
    (Messages::ControllerConnections.advice(error)).or_else(|| built_in::remedy(error))
}
