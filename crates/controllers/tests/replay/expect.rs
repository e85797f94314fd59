//! Compares an outcome with the part `expect` of its timeline.

use super::{
    outcome::Outcome,
    pager::Alert,
    timeline::{Texts, duration, expand},
};
use serde::Deserialize;
use serde_json::json;

/// Each list is complete: a thing that no entry matches is a mismatch.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Expected {
    incidents: Vec<Entry>,
    pages: Vec<Entry>,
    proposals: Vec<Entry>,
    messages: Option<Vec<Entry>>,
    verdicts: Option<Vec<Entry>>,
}

#[derive(Deserialize)]
struct Entry {
    count: Option<usize>,
    #[serde(flatten)]
    fields: Texts,
}

impl Expected {
    /// Returns a line for each difference.
    pub(super) fn mismatches(&self, outcome: &Outcome) -> Result<Vec<String>, String> {
        let mut lines = compare("incident", &self.incidents, outcome.incidents.values().collect())?;
        let pages: Vec<_> = outcome.pagers.alerts.iter().map(Alert::fields).collect();
        lines.extend(compare("page", &self.pages, pages.iter().collect())?);
        lines.extend(compare(
            "proposal",
            &self.proposals,
            outcome.proposals.values().collect(),
        )?);
        if let Some(verdicts) = &self.verdicts {
            lines.extend(compare("verdict", verdicts, outcome.verdicts.values().collect())?);
        }
        if let Some(messages) = &self.messages {
            lines.extend(compare("message", messages, outcome.messages.iter().collect())?);
        }
        Ok(lines)
    }
}

/// Each entry takes the first things that it matches.
fn compare(kind: &str, entries: &[Entry], mut actual: Vec<&Texts>) -> Result<Vec<String>, String> {
    let mut lines = Vec::new();
    for Entry { count, fields } in entries {
        let (wanted, mut found, mut others) = (count.unwrap_or(1), 0, Vec::new());
        for thing in actual {
            match found < wanted && matches(fields, thing).map_err(|error| format!("expect: {kind}: {error}"))? {
                true => found += 1,
                false => others.push(thing),
            }
        }
        actual = others;
        if found < wanted {
            lines.push(format!("missing {kind} ({found} of {wanted}): {}", json!(fields)));
        }
    }
    lines.extend(
        actual
            .iter()
            .map(|thing| format!("unexpected {kind}: {}", json!(thing))),
    );
    Ok(lines)
}

fn matches(expected: &Texts, thing: &Texts) -> Result<bool, String> {
    let mut is_match = true;
    for (name, wanted) in expected {
        let names = || Vec::from_iter(thing.keys().map(String::as_str)).join(", ");
        let fallback = if name == "without" { thing.get("text") } else { None };
        let value = thing
            .get(name)
            .or(fallback)
            .ok_or_else(|| format!("unknown field {name}. Use count, {}", names()))?;
        is_match &= match name.as_str() {
            "text" => value.contains(wanted),
            "without" => wanted.split(", ").all(|word| !value.contains(word)),
            "object" => expand(wanted)?.contains(value),
            "at" | "began" | "ended" | "acknowledged" | "resolved" if wanted != "never" => {
                let (first, last) = wanted.split_once("..").unwrap_or((wanted, wanted));
                let range = duration(first)?..=duration(last)?;
                duration(value).is_ok_and(|time| range.contains(&time))
            }
            _ => value == wanted,
        };
    }
    Ok(is_match)
}
