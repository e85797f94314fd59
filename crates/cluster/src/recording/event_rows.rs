//! Events without their objects: the tables of `kubectl get events` and `kubectl events`, and the
//! end of a description.

use super::{
    describe::events::{Event, duration},
    kinds::KINDS,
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

/// Returns the events of an output, each with its object if the text names it.
pub(super) fn read<'a>(output: &Output<'a>) -> Vec<(Option<ResourceRef>, Event<'a>)> {
    let namespace = output.namespace().unwrap_or_default();
    let mut rows: Vec<_> = output.lines.iter().filter_map(|line| parse(line, namespace)).collect();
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
pub(super) fn parse<'a>(line: &'a str, namespace: &str) -> Option<(Option<ResourceRef>, Event<'a>)> {
    let is_age = |word: &&str| duration(word).is_some() || matches!(*word, "<unknown>" | "<invalid>");
    let words: Vec<_> = line.split_whitespace().collect();
    let position = words.iter().position(|word| matches!(*word, "Normal" | "Warning"))?;
    let (before, &[type_, reason, next, ..]) = words.split_at(position) else {
        return None;
    };
    if before.is_empty() {
        return Some((None, Event::parse(line).filter(|_| is_age(&next))?));
    }
    let column = before.iter().take(2).position(is_age)?;
    let namespace = if column == 1 { before[0] } else { namespace };
    let object = next
        .split_once('/')
        .filter(|(kind, _)| kind.starts_with(char::is_alphabetic));
    let object = object.map(|(kind, name)| {
        let known = KINDS.iter().find(|known| known.name.eq_ignore_ascii_case(kind));
        let kind = known.map_or(kind, |known| known.name);
        ResourceRef::new(kind, if kind == "Node" { "" } else { namespace }, name)
    });
    let rest = line
        .split_once(type_)?
        .1
        .split_once(if object.is_some() { next } else { reason })?
        .1;
    // `-o wide` and older versions print further columns around the message.
    let message = rest.split("   ").max_by_key(|cell| cell.split_whitespace().count())?;
    let age = duration(before[column]).unwrap_or_default();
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
