//! The planted credentials, and the search for them.
//!
//! In the YAML files, `«env»` becomes the credential of the place `env`, and `seen-env-here` is the
//! harmless marker beside it. `$NAME` is a value that only the run knows.

use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine as _};
use jiff::Timestamp;
use regex::Regex;
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
};

/// Joins the halves of a credential, each of which counts as a leak. They have only letters and
/// digits, so JSON, URLs, HTML, CSV and Markdown encode them as they are.
const SEPARATOR: char = '!';
/// A restore needs the real values of Opsdeck's own resources.
const IN_BACKUP: [&str; 2] = ["channel-key", "runbook"];
const CONTEXT_BYTES: usize = 80;

pub(super) struct Plants {
    seed: u64,
    /// By place.
    credentials: BTreeMap<String, String>,
    variables: BTreeMap<&'static str, String>,
}

/// All texts that have left Opsdeck.
#[derive(Default)]
pub(super) struct Exits(Mutex<Vec<Output>>);

struct Output {
    exit: String,
    request: String,
    text: String,
}

impl Exits {
    pub(super) fn add(&self, exit: &str, request: &str, text: String) {
        let (exit, request) = (exit.to_owned(), request.to_owned());
        self.0.lock().unwrap().push(Output { exit, request, text });
    }
}

impl Plants {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            seed,
            credentials: BTreeMap::new(),
            variables: BTreeMap::new(),
        }
    }

    /// Adds a credential that another program has chosen.
    pub(super) fn add(&mut self, place: &str, credential: &str) {
        self.credentials.insert(place.to_owned(), credential.to_owned());
    }

    pub(super) fn set(&mut self, variable: &'static str, value: String) {
        self.variables.insert(variable, value);
    }

    /// Fills in the placeholders of a YAML file, and parses it.
    pub(super) fn load(&mut self, template: &str) -> Value {
        let mut parts = template.split('«');
        let mut text = parts.next().unwrap().to_owned();
        for part in parts {
            let (place, rest) = part.split_once('»').unwrap();
            let credential = self.generate(place);
            self.add(place, &credential);
            text.extend([credential.as_str(), rest]);
        }
        self.set("$NOW", Timestamp::now().to_string());
        for (variable, value) in &self.variables {
            text = text.replace(*variable, value);
        }
        serde_saphyr::from_str(&text).unwrap()
    }

    /// Returns a weak password such as `kizecn03!sneffo71`, which only its place reveals as one.
    fn generate(&self, place: &str) -> String {
        let hash = Sha256::digest(format!("{} {place}", self.seed));
        let half = |bytes: &[u8]| -> String {
            let letters = bytes[..6].iter().map(|byte| b'a' + byte % 26);
            let digits = bytes[6..].iter().map(|byte| b'0' + byte % 10);
            letters.chain(digits).map(char::from).collect()
        };
        format!("{}{SEPARATOR}{}", half(&hash[..8]), half(&hash[8..16]))
    }

    /// Returns a line for each leak, and for each marker that an exit lacks or must not show.
    pub(super) fn judge(&self, exits: &Exits) -> Vec<String> {
        let outputs = exits.0.lock().unwrap();
        let mut leaks = self.find(&outputs);
        let mut faults = Vec::new();
        for place in IN_BACKUP {
            if leaks.remove(&(place, "backup")).is_none() {
                faults.push(format!("the backup lacks the real value of {place}"));
            }
        }
        for ((place, exit), example) in leaks {
            faults.push(format!("the credential of {place} leaks to {exit}: {example}"));
        }
        faults.extend(self.wrong_markers(&outputs));
        faults
    }

    /// Returns the first occurrence for each place and exit.
    fn find<'a>(&'a self, outputs: &'a [Output]) -> BTreeMap<(&'a str, &'a str), String> {
        let mut places = BTreeMap::<String, &str>::new();
        for (place, credential) in &self.credentials {
            let forms = credential.split(SEPARATOR).flat_map(encodings);
            places.extend(forms.map(|form| (form, place.as_str())));
        }
        let forms: Vec<_> = places.keys().map(|form| regex::escape(form)).collect();
        let pattern = Regex::new(&forms.join("|")).unwrap();
        let mut found = BTreeMap::new();
        for Output { exit, request, text } in outputs {
            for hit in pattern.find_iter(text) {
                let start = text.floor_char_boundary(hit.start().saturating_sub(CONTEXT_BYTES));
                let example = || format!("{request} has {:?}", &text[start..hit.end()]);
                let key = (places[hit.as_str()], exit.as_str());
                found.entry(key).or_insert_with(example);
            }
        }
        found
    }

    fn wrong_markers(&self, outputs: &[Output]) -> Vec<String> {
        // Markdown escapes the hyphens.
        let pattern = Regex::new(r"seen\\*-([a-z\\-]+?)\\*-here").unwrap();
        let mut seen = BTreeSet::<(String, String)>::new();
        for Output { exit, text, .. } in outputs {
            let markers = pattern.captures_iter(text);
            seen.extend(markers.map(|marker| (exit.clone(), marker[1].replace('\\', ""))));
        }
        let expected: Value = serde_saphyr::from_str(include_str!("markers.yaml")).unwrap();
        let names = |list: &Value| serde_json::from_value::<Vec<String>>(list.clone()).unwrap();
        let (mut faults, mut listed) = (Vec::new(), names(&expected["hidden"]));
        for (exit, places) in expected["shown"].as_object().unwrap() {
            for place in names(places) {
                if !seen.contains(&(exit.clone(), place.clone())) {
                    faults.push(format!("{exit} lacks the marker of {place}"));
                }
                listed.push(place);
            }
        }
        for (exit, places) in expected["withheld"].as_object().unwrap() {
            for place in names(places) {
                if seen.contains(&(exit.clone(), place.clone())) {
                    faults.push(format!("{exit} shows the marker of {place}"));
                }
            }
        }
        let unlisted = self.credentials.keys().filter(|place| !listed.contains(place));
        faults.extend(unlisted.map(|place| format!("add {place} to markers.yaml")));
        faults
    }
}

/// Returns a word, and its base64 at each of the three positions in a longer text. The characters
/// that depend on its neighbors are left out.
fn encodings(word: &str) -> Vec<String> {
    let mut forms = vec![word.to_owned()];
    for (prefix, shared) in [("", 0), (" ", 2), ("  ", 3)] {
        let encoded = BASE64_STANDARD_NO_PAD.encode(format!("{prefix}{word}"));
        forms.push(encoded[shared..encoded.len() - 1].to_owned());
    }
    forms
}
