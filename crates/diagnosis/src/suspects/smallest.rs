//! Divides the changes of an object into the parts to set back, smallest first.

use opsdeck_api::{Phrase, phrase};
use opsdeck_fields::{FieldPath, Step};

use super::relevance::{can_explain, relevance};
use crate::{
    changes::{
        Fit,
        topics::{Topic, is_setting_named},
    },
    model::{Cause, Change, Remedy, ResourceRef, Symptom},
};

/// Fields that are only valid, or only make sense, together.
const COUPLED: &[&[&str]] = &[
    &["command", "args"],
    &["dnsPolicy", "dnsConfig", "hostNetwork"],
    &["serviceAccountName", "serviceAccount"],
    &["livenessProbe"],
    &["readinessProbe"],
    &["startupProbe"],
];

/// Texts up to this length also occur by chance inside of times and addresses.
const MAX_SHORT_LENGTH: usize = 5;
/// Short values that are also ordinary words of a log.
const COMMON_VALUES: &[&str] = &[
    "all", "debug", "error", "false", "fatal", "http", "https", "info", "json", "no", "none", "null", "off", "on",
    "tcp", "text", "trace", "true", "udp", "warn", "yes",
];
const MAX_NAMED_EDITS: usize = 8;

/// Returns the parts of the changes of a pod template: the blamed fields, those about the error,
/// all that can explain it, and everything. The change that fits best comes first in each part.
///
/// An image that is not blamed is only in the last part, because it may have migrated data.
pub(super) fn of_template<'c>(symptom: &Symptom, changes: &'c [Change]) -> Vec<Vec<&'c Change>> {
    let mut all: Vec<_> = changes.iter().filter(|change| !change.is_restart()).collect();
    all.sort_by_key(|change| std::cmp::Reverse((relevance(symptom, change), can_explain(symptom, change))));
    let is_blamed = |change: &Change| {
        // A missing command blames the image only if the command is unchanged.
        relevance(symptom, change) == Fit::Direct && !(change.is_of_image() && symptom.cause == Cause::CommandNotFound)
    };
    // Missing or wrong code is not the fault of just any variable, unless that is gone or a switch.
    let topic = Topic::of(symptom);
    let can_cause = |change: &Change| {
        let is_switch = change
            .to
            .as_deref()
            .is_none_or(|to| matches!(to, "" | "0" | "1" | "true" | "false" | "on" | "off"));
        let is_of_code = topic == Some(Topic::Code) || (topic == Some(Topic::Bug) && !is_switch);
        can_explain(symptom, change) && !(is_of_code && change.field.touches(&["env", "resources"]))
    };
    let is_topical =
        |change: &Change| is_blamed(change) || (!change.is_of_image() && relevance(symptom, change) == Fit::Topical);
    let is_suspect = |change: &Change| is_topical(change) || (!change.is_of_image() && can_cause(change));
    let mut suspects = with_coupled(&all, is_suspect);
    // Each release has new labels and annotations. They do not explain what the rest of it can.
    if suspects
        .iter()
        .all(|it| it.field.contains(".template.metadata.") && relevance(symptom, it) == Fit::Unrelated)
    {
        suspects.clear();
    }
    let mut parts = [
        with_coupled(&all, is_blamed),
        with_coupled(&all, is_topical),
        suspects,
        all,
    ];
    if parts[3].iter().any(|it| it.is_of_image()) {
        for part in parts.iter_mut().filter(|part| starves_new_image(part)) {
            part.clear();
        }
    }
    distinct(parts)
}

/// Returns whether a part takes away a Secret or a ConfigMap that came with an image which stays.
fn starves_new_image(part: &[&Change]) -> bool {
    const REFERENCES: [&str; 4] = ["configMap", "secretKeyRef", "secretName", "secretRef"];
    let adds_reference = |change: &&Change| {
        let [from, to] = change.texts();
        from.is_none() && to.is_some_and(|value| REFERENCES.iter().any(|name| value.contains(name)))
    };
    part.iter().any(adds_reference) && !part.iter().any(|it| it.is_of_image())
}

/// Returns the parts of the changes of another object: those that the evidence names, or else those
/// about its error, and then all.
pub(super) fn of_object<'c>(symptom: &Symptom, changes: &'c [Change]) -> Vec<Vec<&'c Change>> {
    let mut blamed: Vec<_> = changes.iter().filter(|change| is_named(symptom, change)).collect();
    if blamed.is_empty()
        && let Some(topic) = Topic::of(symptom)
    {
        blamed.extend(changes.iter().filter(|change| topic.concerns(change)));
    }
    distinct([blamed, changes.iter().collect()])
}

/// Returns whether the evidence has the key or the new value of a change.
pub(super) fn is_named(symptom: &Symptom, change: &Change) -> bool {
    let key = change.field.steps().last().map(Step::text);
    let mut words = key.into_iter().chain(change.to.as_deref());
    words.any(|word| word.len() > MAX_SHORT_LENGTH && symptom.mentions(word))
        || change
            .to
            .as_deref()
            .is_some_and(|value| is_short_value_logged(symptom, value))
        || is_setting_named(symptom, change)
}

/// Returns whether a log has a short value as a word, a host or a port. A part of a time or of an
/// IP address does not count.
fn is_short_value_logged(symptom: &Symptom, value: &str) -> bool {
    if !(2..=MAX_SHORT_LENGTH).contains(&value.len()) || COMMON_VALUES.contains(&value.to_lowercase().as_str()) {
        return false;
    }
    let is_number = value.starts_with(|c: char| c.is_ascii_digit());
    let is_value = |word: &str| {
        let (host, port) = word.split_once(':').unwrap_or((word, ""));
        let is_host = !is_number && host.split('.').next() == Some(value);
        let is_port = port == value && host.contains(|c: char| !c.is_ascii_digit());
        word == value || is_host || is_port
    };
    let lines = symptom.evidence.iter().filter(|fact| fact.is_from_log());
    let mut words = lines.flat_map(|fact| fact.text.split(|c: char| !c.is_alphanumeric() && !"-_.:/".contains(c)));
    words.any(|word| {
        // The parts of a date are no values, but those of a URL are.
        let parts = if word.contains("://") { usize::MAX } else { 1 };
        word.splitn(parts, '/')
            .any(|part| is_value(part.trim_matches(['.', ':'])))
    })
}

/// Names each edit, so that nobody undoes one without knowing.
fn subjects(changes: &[&Change]) -> Phrase {
    let mut subjects = Vec::new();
    let has_edits = changes.iter().any(|it| !it.is_stamp);
    for subject in changes
        .iter()
        .filter(|it| !(has_edits && it.is_stamp))
        .map(|it| it.subject())
    {
        if !subjects.contains(&subject) {
            subjects.push(subject);
        }
    }
    let others = subjects.len().saturating_sub(MAX_NAMED_EDITS);
    subjects.truncate(MAX_NAMED_EDITS);
    let named = Phrase::join(subjects, " and the ");
    if others == 0 {
        named
    } else {
        phrase!("{named} and {others} more")
    }
}

/// Returns the remedy that sets changes of one object back. None if an earlier value is unknown.
pub(super) fn revert(changes: &[&Change], restarts: Vec<ResourceRef>) -> Option<Remedy> {
    let first = changes.first()?;
    let field = |change: &&Change| Some((change.field.clone(), change.earlier.clone()?));
    let mut fields: Vec<_> = changes.iter().map(field).collect::<Option<_>>()?;
    fields.sort_by(|one, other| one.0.cmp(&other.0));
    fields.dedup();
    Some(Remedy::Revert {
        resource: first.resource.clone(),
        fields,
        subject: subjects(changes),
        restarts,
    })
}

/// Each part contains the one before it.
fn distinct<const N: usize>(parts: [Vec<&Change>; N]) -> Vec<Vec<&Change>> {
    let mut parts: Vec<_> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    parts.dedup_by_key(|part| part.len());
    parts
}

fn with_coupled<'c>(all: &[&'c Change], is_chosen: impl Fn(&Change) -> bool) -> Vec<&'c Change> {
    let chosen = all.iter().filter(|change| is_chosen(change));
    let groups: Vec<_> = chosen.map(|change| group(&change.field)).collect();
    let coupled = all.iter().filter(|change| groups.contains(&group(&change.field)));
    coupled.copied().collect()
}

/// Returns the container and a name that coupled fields share.
fn group(field: &FieldPath) -> (Option<&str>, &str) {
    let last = field.last_name();
    // A mount needs its volume.
    if matches!(last, "volumes" | "volumeMounts") || (last == "name" && field.contains(".volumeMounts[")) {
        return (None, "volumes");
    }
    let key_after = |lists: &[&str]| lists.iter().find_map(|list| field.key_after(list));
    let coupled = COUPLED.iter().find(|names| field.touches(names));
    // A request must not exceed its limit, and a variable or a volume has one source.
    let name = key_after(&["requests", "limits", "env", "volumes"]).or(coupled.map(|names| names[0]));
    (key_after(&["containers", "initContainers"]), name.unwrap_or(field))
}
