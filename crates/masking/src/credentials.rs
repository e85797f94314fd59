//! The values that are masked somewhere in an object, so that they can be masked everywhere else.

use crate::{
    MASK, assignments::EXPLANATIONS, cut_off, escapes::Unescaped, files::secret_settings, is_sensitive_name,
    is_sensitive_variable, json_value, manifests::secret_values, names::is_choice, pieces, private_keys::is_marker,
};
use aho_corasick::{AhoCorasick, AhoCorasickKind};
use opsdeck_resources::limits;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fmt,
    ops::Range,
    sync::{Arc, OnceLock},
};

/// Shorter values would match ordinary numbers and words, so only their own field is masked.
pub(crate) const MIN_LENGTH: usize = 4;
/// Shorter values are masked only as whole words.
const MIN_LENGTH_WITHIN_WORD: usize = 8;
/// Every page shows these members. If a variable could mask them, a proposer could hide a new image
/// from the approvers.
pub(crate) const PUBLIC_MEMBERS: [&str; 4] = ["image", "kind", "name", "namespace"];
/// Settings and sample passwords that errors use as words.
const COMMON_WORDS: [&str; 6] = ["disabled", "enabled", "password", "required", "secret", "token"];
/// Bounds the memory that the objects of a tenant can take.
const MAX_SHARED_BYTES: usize = 128 * 1024;
/// JSON in a string can have JSON in its own strings, and each layer adds 128 levels of recursion.
const MAX_JSON_LAYERS: usize = 4;
/// A real ConfigMap has no longer key, but JSON in a string can have one with many values.
const MAX_KEY_BYTES: usize = 253;

/// The credentials of one object, for the set of its namespace.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Candidates {
    found: Credentials,
    /// The texts of the [`PUBLIC_MEMBERS`].
    public: String,
}

/// Serialized in clear. `Debug` shows no value.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(transparent)]
pub struct Credentials {
    values: BTreeSet<String>,
    #[serde(skip)]
    searcher: OnceLock<Option<AhoCorasick>>,
}

impl Candidates {
    /// Leaves out words, ports, paths and placeholders, which explain the errors of other
    /// workloads.
    pub fn of(object: &Value) -> Self {
        Self {
            found: Credentials::new(shortest(find(object).iter().filter(|value| !is_common(value)))),
            public: public_texts(object),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.found.is_empty()
    }
}

impl Credentials {
    /// Finds the credentials of Kubernetes objects, or of parts of them.
    pub fn of<'a>(objects: impl IntoIterator<Item = &'a Value>) -> Self {
        let (mut found, mut public) = (BTreeSet::new(), String::new());
        for object in objects {
            found.extend(find(object));
            public += &public_texts(object);
        }
        Self::unless_public(found, &public)
    }

    pub fn of_namespace(objects: &[&Candidates]) -> Self {
        let found = BTreeSet::from_iter(objects.iter().flat_map(|object| &object.found.values));
        let public = String::from_iter(objects.iter().map(|object| object.public.as_str()));
        Self::unless_public(shortest(found), &public)
    }

    pub(crate) fn unless_public(mut found: BTreeSet<String>, public: &str) -> Self {
        let pieces = Vec::from_iter(
            found
                .iter()
                .flat_map(|value| pieces::random_pieces(value))
                .map(str::to_owned),
        );
        let starts = Vec::from_iter(found.iter().filter_map(|value| cut_off::marked_start(value)));
        found.extend(pieces.into_iter().chain(starts));
        found.retain(|value| value.len() >= MIN_LENGTH);
        let public = Self::new(found.clone()).within(public).values;
        // Commands and errors quote JSON, and JSON within JSON.
        let forms = found.difference(&public).flat_map(|value| {
            let once = escaped(value);
            [value.clone(), escaped(&once), once.replace('\'', r"'\''"), once]
        });
        Self::new(forms.collect())
    }

    /// Finds the credentials in configuration files.
    pub fn of_files<'a>(texts: impl IntoIterator<Item = &'a str>) -> Self {
        Self::unless_public(texts.into_iter().flat_map(find_in_file).collect(), "")
    }

    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// Returns the length of all values. Their searcher takes a multiple of it.
    pub fn byte_count(&self) -> usize {
        self.values.iter().map(String::len).sum()
    }

    /// Returns the union. It keeps the searcher if `other` adds nothing.
    pub fn and(self: Arc<Self>, other: &Self) -> Arc<Self> {
        match other.values.is_subset(&self.values) {
            true => self,
            false => Arc::new(Self::new(&self.values | &other.values)),
        }
    }

    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        Self::new(&self.values - &other.values)
    }

    /// Leaves out the credentials that would mask a name or an image of the objects.
    #[must_use]
    pub fn without_public<'a>(&self, objects: impl IntoIterator<Item = &'a Value>) -> Self {
        self.without(&self.within(&String::from_iter(objects.into_iter().map(public_texts))))
    }

    /// Masks a text that repeats one of these credentials, and leaves any other as it is.
    pub fn mask_repeats(&self, text: &mut String) {
        if self.matches(text).next().is_some() || !cut_off::find(text, &self.values).is_empty() {
            *text = self.mask(text);
        }
    }

    /// Returns the credentials that occur in a text.
    #[must_use]
    pub fn within(&self, text: &str) -> Self {
        let mut found: BTreeSet<_> = self.matches(text).map(|range| &text[range]).collect();
        for (_, start) in cut_off::find(text, &self.values) {
            found.insert(start.as_str());
        }
        Self::new(found.into_iter().map(str::to_owned).collect())
    }

    /// Masks these credentials in a text, and those with a known shape.
    pub fn mask(&self, text: &str) -> String {
        crate::tokens::ignoring_colors(text, |text| self.mask_plain(text).into()).into_owned()
    }

    fn mask_plain(&self, text: &str) -> String {
        if !self.is_empty() && self.searcher().is_none() {
            return MASK.to_owned();
        }
        let mut ranges = self.merged_matches(text);
        if !self.is_empty()
            && let Some(unescaped) = Unescaped::of(text)
        {
            let found = self.merged_matches(&unescaped.text).into_iter();
            ranges.extend(found.map(|range| unescaped.original_range(range)));
        }
        let masked = crate::tokens::mask_shapes(&crate::replace_ranges(text, ranges)).into_owned();
        pieces::mask(text, &masked).unwrap_or(masked)
    }

    fn merged_matches(&self, text: &str) -> Vec<Range<usize>> {
        // Matches arrive in the order of their ends, and can overlap.
        let mut ranges: Vec<Range<usize>> = Vec::new();
        for mut range in self.matches(text) {
            while let Some(earlier) = ranges.pop_if(|earlier| earlier.end >= range.start) {
                range.start = range.start.min(earlier.start);
            }
            ranges.push(range);
        }
        ranges.extend(cut_off::find(text, &self.values).into_iter().map(|(range, _)| range));
        ranges
    }

    /// Masks the sensitive fields of an object, and these credentials in all other fields.
    pub fn mask_json(&self, object: &mut Value) {
        json_value(object);
        crate::policy::replace_texts("", object, &|_, text| self.mask(text));
    }

    fn new(values: BTreeSet<String>) -> Self {
        Self {
            values,
            searcher: OnceLock::new(),
        }
    }

    /// Returns None without values, or if they exceed the limits of the searcher.
    fn searcher(&self) -> Option<&AhoCorasick> {
        // The default for few values takes hundreds of bytes for each of their bytes.
        let kind = Some(AhoCorasickKind::ContiguousNFA);
        let build = || AhoCorasick::builder().kind(kind).build(&self.values).ok();
        (!self.is_empty()).then(|| self.searcher.get_or_init(build).as_ref())?
    }

    fn matches<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Range<usize>> {
        let found = (self.searcher().into_iter()).flat_map(move |searcher| searcher.find_overlapping_iter(text));
        found.map(|found| found.range()).filter(move |range| {
            let is_word = !text[..range.start].ends_with(char::is_alphanumeric)
                && !text[range.end..].starts_with(char::is_alphanumeric);
            is_word || range.len() >= MIN_LENGTH_WITHIN_WORD
        })
    }
}

impl PartialEq for Credentials {
    fn eq(&self, other: &Self) -> bool {
        self.values == other.values
    }
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Credentials({})", self.values.len())
    }
}

/// Returns whether a change leaves a credential or a copy of it, but removes the reason to mask
/// it, such as the name of its variable.
pub fn unmasks(before: &Value, after: &Value) -> bool {
    let count = |object: &Value, value: &str| {
        let mut count = 0;
        visit_texts("", object, &mut |_, text| count += text.matches(value).count());
        count
    };
    let shown = |object: &Value| {
        let mut shown = object.clone();
        Credentials::of([object]).mask_json(&mut shown);
        shown
    };
    let (shown_before, shown_after) = (shown(before), shown(after));
    // Otherwise two changes could show a credential, with the name of a choice between them.
    let lost = &(&find(before) - &find(after)) | &(&choices(before) - &choices(after));
    lost.iter().any(|value| {
        // A short value, such as `true`, can stand in another field by chance.
        let is_same_secret = value.len() >= MIN_LENGTH_WITHIN_WORD || count(after, value) == count(before, value);
        is_same_secret && count(&shown_after, value) > count(&shown_before, value)
    })
}

fn choices(value: &Value) -> BTreeSet<String> {
    let mut found: BTreeSet<_> = value.as_array().into_iter().flatten().flat_map(choices).collect();
    for (name, member) in value.as_object().into_iter().flatten() {
        found.extend(choice(value, name).map(str::to_owned));
        found.extend(choices(member));
    }
    found
}

/// Returns a member of an object, or the value of a variable, if it only selects an implementation.
fn choice<'a>(object: &'a Value, member: &str) -> Option<&'a str> {
    let name = if member == "value" {
        object["name"].as_str()?
    } else {
        member
    };
    object[member].as_str().filter(|value| is_choice(name, value))
}

fn shortest<'a>(values: impl IntoIterator<Item = &'a String>) -> BTreeSet<String> {
    let (mut values, mut bytes) = (Vec::from_iter(values), 0);
    values.sort_by_key(|value| value.len());
    values.retain(|value| {
        bytes += value.len();
        bytes <= MAX_SHARED_BYTES
    });
    values.into_iter().cloned().collect()
}

pub(crate) fn is_common(value: &str) -> bool {
    (COMMON_WORDS.iter().chain(EXPLANATIONS)).any(|word| value.eq_ignore_ascii_case(word))
        || value.parse::<u16>().is_ok()
        || (value.starts_with('/') && !value.contains(char::is_uppercase))
        || value.starts_with("${")
}

pub(crate) fn public_texts(object: &Value) -> String {
    let mut public = String::new();
    visit_texts("", object, &mut |name, text| {
        if PUBLIC_MEMBERS.contains(&name) {
            public.extend([text, "\n"]);
        }
    });
    public
}

pub(crate) fn find_in_file(text: &str) -> BTreeSet<String> {
    let values = Vec::from_iter(secret_settings(text).chain(secret_values(text)));
    find(&json!({"text": text, "password": values}))
}

pub(crate) fn find(object: &Value) -> BTreeSet<String> {
    find_in_layer(object, 0)
}

fn find_in_layer(object: &Value, layer: usize) -> BTreeSet<String> {
    let (mut masked, mut found) = (object.clone(), BTreeSet::new());
    json_value(&mut masked);
    compare(object, &masked, layer, &mut found);
    if object["kind"] == "ConfigMap" {
        // Pods can read each key as a variable or as a file.
        visit_texts("", &object["data"], &mut |key, text| {
            let key = &key[..key.floor_char_boundary(MAX_KEY_BYTES)];
            let variable = Some(text.trim())
                .filter(|it| !it.contains('\n') && is_sensitive_variable(key, it) && !is_choice(key, it));
            found.extend(secret_settings(text).chain(variable).map(str::to_owned));
        });
    }
    found.retain(|value| !value.contains(MASK) && !matches!(value.as_str(), "" | "true" | "false" | "null"));
    // Without its markers, another key would not be recognized.
    found.retain(|value| !is_marker(value));
    found
}

/// Adds the texts that `masked` lacks.
fn compare(value: &Value, masked: &Value, layer: usize, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(members) => {
            // Every pod has this volume, and it holds only the settings of a token.
            for (name, member) in members.iter().filter(|(name, _)| *name != "serviceAccountToken") {
                if choice(value, name).is_none() {
                    compare(member, &masked[name], layer, found);
                }
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                compare(item, &masked[index], layer, found);
            }
        }
        Value::String(text) => {
            for part in masked_parts(text, masked.as_str().unwrap_or_default()) {
                // A diff shows a text line by line.
                let lines = part.lines().map(str::trim);
                found.extend(
                    lines
                        .filter(|line| line.len() >= MIN_LENGTH_WITHIN_WORD)
                        .map(str::to_owned),
                );
                found.insert(part.trim().to_owned());
            }
            if layer < MAX_JSON_LAYERS
                && let Some(embedded) = limits::json_object(text)
            {
                found.extend(find_in_layer(&embedded, layer + 1));
            } else if text.contains('\n') {
                found.extend(text.lines().filter_map(sensitive_setting).map(str::to_owned));
            }
        }
        Value::Number(_) | Value::Bool(_) | Value::Null => {}
    }
}

/// Returns the parts of a text in whose place `masked` has the mask.
pub(crate) fn masked_parts<'a>(text: &'a str, masked: &str) -> Vec<&'a str> {
    let Some(((start, _), (_, end))) = masked.split_once(MASK).zip(masked.rsplit_once(MASK)) else {
        return Vec::new();
    };
    let Some(mut rest) = text.strip_prefix(start).and_then(|rest| rest.strip_suffix(end)) else {
        return Vec::new();
    };
    let between = masked.get(start.len() + MASK.len()..masked.len() - end.len());
    let mut parts = Vec::new();
    for kept in between.unwrap_or_default().split_terminator(MASK) {
        if let Some((part, after)) = rest.split_once(kept) {
            parts.push(part);
            rest = after;
        }
    }
    parts.push(rest);
    parts
}

/// Returns the value of a line such as `password: x` or `token = "x"` in a configuration file.
fn sensitive_setting(line: &str) -> Option<&str> {
    const PUNCTUATION: [char; 5] = [' ', '\t', '"', '\'', ','];
    let (name, value) = line.split_once([':', '='])?;
    let (name, value) = (name.trim_matches(PUNCTUATION), value.trim_matches(PUNCTUATION));
    (!name.contains(' ') && is_sensitive_name(name) && !is_choice(name, value)).then_some(value)
}

/// Calls `visit` for every text below `value`, with the name of its member.
pub(crate) fn visit_texts(name: &str, value: &Value, visit: &mut impl FnMut(&str, &str)) {
    match value {
        Value::Object(members) => members
            .iter()
            .for_each(|(name, member)| visit_texts(name, member, visit)),
        Value::Array(items) => items.iter().for_each(|item| visit_texts(name, item, visit)),
        Value::String(text) => visit(name, text),
        Value::Number(_) | Value::Bool(_) | Value::Null => {}
    }
}

fn escaped(text: &str) -> String {
    let json = Value::from(text).to_string();
    json[1..json.len() - 1].to_owned()
}
