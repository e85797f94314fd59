//! The order and the labels of a message that people read: in Slack, in Teams, or as a mail.
//!
//! A card says what is broken, for whom and why, and then what can be done. An update says only
//! what is new.

use crate::content::{Field, field, other_changes_label, unless_in};
use opsdeck_api::{ResourceRef, diagnosis::Certainty, incident::Stage, notification::EventKind};
use opsdeck_domain::{
    incidents::record::status::CLOSED_STATES,
    notifications::texts::message::{FixStage, IncidentFacts, Message},
};

/// Returns whether the readers of a channel need only the news of an event.
pub(crate) fn is_update(event: EventKind, incident: &IncidentFacts) -> bool {
    match event {
        // Another outage can have another cause.
        EventKind::Opened | EventKind::Reopened | EventKind::CauseFound => false,
        EventKind::Commented | EventKind::Acknowledged => true,
        _ => incident.has_card,
    }
}

/// Returns the parts of the line below the title of a card.
pub(crate) fn facts(incident: &IncidentFacts, message: &Message) -> Vec<Field> {
    let state = match incident.waits_for {
        _ if CLOSED_STATES.contains(&incident.state) => "",
        Some(waits_for) => waits_for.label(),
        None if incident.is_over => Stage::Recovering.label(),
        None => "",
    };
    let mut facts = vec![field(("", incident.severity.to_string()))];
    facts.extend(place(incident, message));
    facts.extend(
        [
            ("", state.to_owned()),
            ("Owner", incident.owner.clone()),
            ("On call", incident.on_call.clone()),
            ("Acknowledged by", incident.acknowledged_by.clone()),
        ]
        .map(field),
    );
    facts
}

pub(crate) fn update_facts(event: EventKind, incident: &IncidentFacts, message: &Message) -> Vec<Field> {
    let mut facts = place(incident, message);
    if incident.asks_for_reaction(event) {
        facts.push(field(("On call", incident.on_call.clone())));
    }
    facts
}

/// Returns the object, the cluster and the number, by which readers tell incidents apart.
fn place(incident: &IncidentFacts, message: &Message) -> Vec<Field> {
    let object = &incident.resource;
    let is_named = ResourceRef::is_group_kind(&object.kind) || message.title.contains(&object.name);
    let object = match (is_named, object.namespace.as_str()) {
        (true, "") => String::new(),
        (true, namespace) => format!("namespace {namespace}"),
        (false, "") => format!("{} {}", object.kind, object.name),
        (false, namespace) => format!("{} {namespace}/{}", object.kind, object.name),
    };
    // A name without a namespace is only the key of an alert.
    let id = if incident.number.is_empty() && !incident.namespace.is_empty() {
        &incident.name
    } else {
        &incident.number
    };
    [object, message.cluster.clone(), id.clone()]
        .map(|value| field(("", value)))
        .to_vec()
}

/// Returns the paragraphs of a card, up to its fix.
pub(crate) fn details(incident: &IncidentFacts, message: &Message) -> Vec<Field> {
    // The cause is in the present tense.
    let cause = if incident.is_over { "" } else { &incident.cause }.to_owned();
    let cause_label = match incident.certainty {
        _ if incident.is_cause_corrected => "Diagnosis before the correction",
        Some(Certainty::Unknown) => "Cause unknown",
        Some(Certainty::Likely) => "Likely cause",
        Some(Certainty::Shown) | None => "Cause",
    };
    let description = unless_in(&[&message.title, &message.text, &cause], &incident.description);
    let evidence = unless_in(&[&cause], &incident.evidence);
    let mut details = [
        ("", description),
        ("Impact", incident.impact.clone()),
        ("Affects", incident.affected.clone()),
        ("Outage", incident.outage.clone()),
        ("Correction", unless_in(&[&message.text], &incident.correction)),
        (cause_label, cause),
        ("Evidence", evidence),
        ("Clues", incident.clues.join("\n")),
        ("What changed", incident.changes.join("\n")),
    ]
    .map(field)
    .to_vec();
    details.push((other_changes_label(incident), incident.other_changes.join("\n")));
    details.extend([("", incident.unchecked.clone()), ("", incident.background.clone())].map(field));
    details.extend(fix(incident, message));
    details
}

pub(crate) fn update_details(event: EventKind, incident: &IncidentFacts, message: &Message) -> Vec<Field> {
    use EventKind as E;
    let mut details = vec![field(("Outage", incident.outage.clone()))];
    match event {
        E::MoreSevere => details.extend(
            [
                ("Impact", incident.impact.clone()),
                ("Affects", incident.affected.clone()),
                ("Correction", unless_in(&[&message.text], &incident.correction)),
                ("", incident.background.clone()),
            ]
            .map(field),
        ),
        E::ApprovalWaiting | E::ApprovalExpiring | E::FixSucceeded | E::FixFailed | E::FixUndone | E::Resolved => {
            details.extend(fix(incident, message));
        }
        _ => {}
    }
    details
}

fn fix(incident: &IncidentFacts, message: &Message) -> [Field; 2] {
    let label = match incident.fix_stage {
        FixStage::Advice => "Next step",
        FixStage::Proposed => "Proposed fix",
        FixStage::Approved => "Approved fix",
        FixStage::Applied => "Fix",
    };
    [
        (label, unless_in(&[&message.text], &incident.fix)),
        ("Approved by", incident.approved_by.clone()),
    ]
    .map(field)
}
