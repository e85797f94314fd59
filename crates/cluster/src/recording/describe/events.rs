//! The table of events at the end of a description.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

pub(crate) const MAX_MESSAGE_LINES: usize = 12;

pub(crate) struct Event<'a> {
    pub type_: &'a str,
    pub reason: &'a str,
    pub age: SignedDuration,
    /// The age of the first of the repetitions.
    pub first_age: SignedDuration,
    pub count: i32,
    pub message: String,
}

impl<'a> Event<'a> {
    /// Reads the rows. kubectl prints the later lines of a message as they are.
    pub(crate) fn parse_table(lines: impl Iterator<Item = &'a String>) -> Vec<Self> {
        let mut events: Vec<Self> = Vec::new();
        for line in lines {
            if let Some(event) = Self::parse(line) {
                events.push(event);
            } else if let Some(last) = events
                .last_mut()
                .filter(|last| last.message.lines().count() < MAX_MESSAGE_LINES)
            {
                last.message.extend(["\n", line.trim()]);
            }
        }
        events
    }

    /// Reads `Warning  BackOff  5m (x12 over 1h)  kubelet  Back-off restarting failed container`.
    pub(crate) fn parse(line: &'a str) -> Option<Self> {
        let word = |text: &'a str| text.trim_start().split_once([' ', '\t']);
        let (type_, rest) = word(line).filter(|(type_, _)| matches!(*type_, "Normal" | "Warning"))?;
        let (reason, rest) = word(rest)?;
        let (age, rest) = word(rest)?;
        let repeated = rest.strip_prefix("(x").and_then(|rest| {
            let (repeats, rest) = rest.split_once(')')?;
            let (count, first_age) = repeats.split_once(" over ")?;
            Some((count.parse().ok()?, first_age, rest))
        });
        let (count, first_age, rest) = repeated.unwrap_or((1, age, rest));
        let rest = rest.trim();
        // The source can be empty, or `kubelet, node-1`. Web pages reduce gaps to one space.
        let source_end = if line.trim().contains("  ") {
            rest.find("  ")
        } else {
            rest.match_indices(' ')
                .map(|(end, _)| end)
                .find(|end| !rest[..*end].ends_with(','))
        };
        let message = rest[source_end.unwrap_or(0)..].trim().to_owned();
        // The age is `<unknown>` or `<invalid>` if the time is missing or in the future.
        let [age, first_age] = [age, first_age].map(|age| duration(age).unwrap_or_default());
        Some(Self {
            type_,
            reason,
            age,
            first_age,
            count,
            message,
        })
    }

    pub(crate) fn time(&self, now: Timestamp) -> Option<Timestamp> {
        now.checked_sub(self.age).ok()
    }

    pub(crate) fn to_json(&self, object: &Value, number: usize, now: Timestamp) -> Value {
        let (kind, metadata) = (&object["kind"], &object["metadata"]);
        let (name, namespace) = (metadata["name"].as_str().unwrap_or_default(), &metadata["namespace"]);
        json!({
            "apiVersion": "v1", "kind": "Event",
            "metadata": {"name": format!("{name}.{}.{number}", self.reason), "namespace": namespace},
            "involvedObject": {"apiVersion": object["apiVersion"], "kind": kind, "namespace": namespace, "name": name},
            "type": self.type_, "reason": self.reason, "message": self.message, "count": self.count,
            "firstTimestamp": now.checked_sub(self.first_age).ok(), "lastTimestamp": self.time(now),
        })
    }
}

/// Parses an age such as `2d5h` or `9m2s`.
pub(crate) fn duration(text: &str) -> Option<SignedDuration> {
    const UNITS: [(char, i64); 5] = [('s', 1), ('m', 60), ('h', 3600), ('d', 86_400), ('y', 365 * 86_400)];
    let mut parts = text.split_inclusive(char::is_alphabetic);
    parts.try_fold(SignedDuration::ZERO, |sum, part| {
        let (number, unit) = UNITS
            .iter()
            .find_map(|(unit, seconds)| Some((part.strip_suffix(*unit)?, seconds)))?;
        sum.checked_add(SignedDuration::from_secs(i64::from(number.parse::<u32>().ok()?) * unit))
    })
}

#[cfg(test)]
mod tests {
    use super::Event;

    #[test]
    fn message_keeps_its_later_lines() {
        let table = [
            "  Type  Reason",
            "  Warning  FailedMount  7s  kubelet  exit status 32",
            "Output: busy",
        ]
        .map(String::from);
        assert_eq!(
            Event::parse_table(table.iter())[0].message,
            "exit status 32\nOutput: busy"
        );
    }
}
