//! Events without their objects: the tables of `kubectl get events` and `kubectl events`, and the
//! end of a description.

use super::{
    describe::events::{Event, MAX_MESSAGE_LINES, duration},
    kinds::Kind,
    text::Output,
};
use opsdeck_diagnosis::ResourceRef;

/// A field that tells the kind of a description which is cut, or is not read as an object.
const KIND_FIELDS: [(&str, &str); 5] = [
    ("Node:", "Pod"),
    ("Access Modes:", "PersistentVolumeClaim"),
    ("Min replicas:", "HorizontalPodAutoscaler"),
    ("Session Affinity:", "Service"),
    ("Rules:", "Ingress"),
];

/// An event, with its object if the text names it.
type Row<'a> = (Option<ResourceRef>, Event<'a>);

/// Returns the events and the other lines. The message of a warning can go on in the next lines.
pub(super) fn partition<'a>(mut lines: &'a [String], namespace: &str) -> (Vec<Row<'a>>, Vec<&'a String>) {
    let (mut rows, mut others) = (Vec::new(), Vec::new());
    while let Some(line) = lines.split_off_first() {
        let Some((object, mut event)) = parse(line, namespace) else {
            others.push(line);
            continue;
        };
        let goes_on = |line: &&String| line.contains(char::is_lowercase) && parse(line, "").is_none();
        let (more, rest) = lines.split_at(lines.iter().take_while(goes_on).count());
        if event.type_ == "Warning" && more.len() < MAX_MESSAGE_LINES {
            event.message.extend(more.iter().flat_map(|line| [" ", line.trim()]));
            lines = rest;
        }
        rows.push((object, event));
    }
    (rows, others)
}

/// Returns the events of an output. Those without an object get the one that the output is about.
pub(super) fn read<'a>(output: &Output<'a>) -> Vec<Row<'a>> {
    let namespace = output.command.namespace().unwrap_or_default();
    let (mut rows, _) = partition(output.lines, namespace);
    let field = |key: &str| {
        output
            .lines
            .iter()
            .find_map(|line| Some(line.trim().strip_prefix(key)?.trim()))
    };
    let described = field("Name:").and_then(|name| {
        let known = KIND_FIELDS.iter().find(|(key, _)| field(key).is_some());
        let kind = known.map(|(_, kind)| *kind).or_else(|| field("Kind:"))?;
        Some(ResourceRef::new(kind, field("Namespace:").unwrap_or(namespace), name))
    });
    let scheduled = rows.iter().find_map(|(_, event)| {
        let pod = event
            .message
            .strip_prefix("Successfully assigned ")?
            .split(' ')
            .next()?;
        let (namespace, name) = pod.split_once('/').unwrap_or((namespace, pod));
        Some(ResourceRef::new("Pod", namespace, name))
    });
    let subject = described.or(scheduled);
    for (object, _) in rows.iter_mut().filter(|(object, _)| object.is_none()) {
        object.clone_from(&subject);
    }
    rows
}

/// Reads a row in the layout of any version of kubectl. `grep` and `tail` drop the header.
pub(super) fn parse<'a>(line: &'a str, namespace: &str) -> Option<Row<'a>> {
    let is_age = |word: &&str| duration(word).is_some() || matches!(*word, "<unknown>" | "<invalid>");
    let words: Vec<_> = line.split_whitespace().collect();
    let position = words.iter().position(|word| matches!(*word, "Normal" | "Warning"))?;
    let (before, &[type_, reason, next, ..]) = words.split_at(position) else {
        return None;
    };
    if before.is_empty() && is_age(&next) {
        return Some((None, Event::parse(line)?));
    }
    // People shorten a row by its age. Then only a reason such as `FailedMount` tells it
    // from a log.
    let is_reason = reason.chars().all(char::is_alphabetic)
        && reason.contains(char::is_lowercase)
        && reason.matches(char::is_uppercase).count() > 1;
    let (namespace, age) = match before {
        [] if is_reason => (namespace, "0s"),
        [age, ..] if is_age(age) => (namespace, *age),
        [namespace, age, ..] if is_age(age) => (*namespace, *age),
        _ => return None,
    };
    let object = next
        .split_once('/')
        .filter(|(kind, _)| kind.starts_with(char::is_alphabetic));
    let object = object.map(|(kind, name)| {
        let kind = &Kind::name_of_type(kind.split('.').next().unwrap_or(kind));
        ResourceRef::new(kind, if kind == "Node" { "" } else { namespace }, name)
    });
    let rest = line
        .split_once(type_)?
        .1
        .split_once(if object.is_some() { next } else { reason })?
        .1;
    // `-o wide` and older versions print further columns around the message.
    let message = rest.split("   ").max_by_key(|cell| cell.split_whitespace().count())?;
    let age = duration(age).unwrap_or_default();
    let event = Event {
        type_,
        reason,
        age,
        first_age: age,
        count: 1,
        message: message.trim().to_owned(),
    };
    Some((object, event))
}
