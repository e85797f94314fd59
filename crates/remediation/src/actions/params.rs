//! The parameters of actions, and their validation.

use super::{ActionSpec, ParamError};
use crate::object::put;
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::quantity;
use opsdeck_resources::StringMap;
use serde_json::Value;

#[derive(Debug)]
pub struct Param {
    pub name: &'static str,
    pub label: &'static str,
    pub is_required: bool,
    pub example: &'static str,
    /// The allowed values. Empty for free text.
    pub choices: &'static [&'static str],
    /// The kind of the object that the parameter names, if the action changes that object instead
    /// of its target.
    pub subject: Option<&'static str>,
    /// The action needs at least one of the parameters with this flag.
    is_alternative: bool,
    format: Format,
    /// The path of the field that gets the value.
    pub(super) field: Option<&'static str>,
}

#[derive(Clone, Copy, Debug)]
enum Format {
    Text,
    Number { min: u32 },
    NumberOrText,
    Quantity,
    Bytes,
    Revision,
}

/// The values of the parameters of an action.
#[derive(Clone, Copy, Debug)]
pub(super) struct Input<'a> {
    spec: &'a ActionSpec,
    values: &'a StringMap,
    pub(super) time: &'a str,
}

// === impl Param ===

impl Param {
    pub(super) const fn text(name: &'static str, label: &'static str, example: &'static str) -> Self {
        Self {
            name,
            label,
            is_required: false,
            example,
            choices: &[],
            subject: None,
            is_alternative: false,
            format: Format::Text,
            field: None,
        }
    }

    pub(super) const fn number(name: &'static str, label: &'static str, min: u32, example: &'static str) -> Self {
        Self::text(name, label, example).format(Format::Number { min })
    }

    /// A percentage or the name of a port stays text.
    pub(super) const fn number_or_text(name: &'static str, label: &'static str, example: &'static str) -> Self {
        Self::text(name, label, example).format(Format::NumberOrText)
    }

    pub(super) const fn quantity(name: &'static str, label: &'static str, example: &'static str) -> Self {
        Self::text(name, label, example).format(Format::Quantity)
    }

    pub(super) const fn revision(name: &'static str, label: &'static str) -> Self {
        Self::text(name, label, "previous").format(Format::Revision)
    }

    pub(super) const fn choice(name: &'static str, label: &'static str, choices: &'static [&'static str]) -> Self {
        Self {
            choices,
            ..Self::text(name, label, "")
        }
    }

    pub(super) const fn bytes(name: &'static str, label: &'static str, example: &'static str) -> Self {
        Self::text(name, label, example).format(Format::Bytes)
    }

    pub(super) const fn subject(name: &'static str, kind: &'static str) -> Self {
        Self {
            subject: Some(kind),
            ..Self::text(name, kind, "")
        }
    }

    pub(super) const fn required(mut self) -> Self {
        self.is_required = true;
        self
    }

    pub(super) const fn alternative(mut self) -> Self {
        self.is_alternative = true;
        self
    }

    pub(super) const fn sets(mut self, field: &'static str) -> Self {
        self.field = Some(field);
        self
    }

    const fn format(mut self, format: Format) -> Self {
        self.format = format;
        self
    }

    /// Returns whether the parameter accepts any text.
    pub fn is_free_text(&self) -> bool {
        matches!(self.format, Format::Text) && self.choices.is_empty()
    }

    /// Returns the unit of the example of a size, such as `Mi`. None for other parameters.
    pub fn usual_unit(&self) -> Option<&'static str> {
        let unit = self.example.trim_start_matches(|c: char| c.is_ascii_digit());
        matches!(self.format, Format::Bytes).then_some(unit)
    }

    fn error(&self, value: Option<&str>) -> Option<ParamError> {
        let error = |message, detail: &[&str]| {
            Some(ParamError::new(
                self.name,
                message,
                &[&[self.name][..], detail].concat(),
            ))
        };
        let Some(value) = value else {
            return error("Enter a value for {}.", &[]).filter(|_| self.is_required);
        };
        match (self.format, value.parse::<u32>()) {
            (Format::Number { .. }, Err(_)) => error("{} must be a whole number.", &[]),
            (Format::Number { min }, Ok(number)) if number < min => {
                error("{} must be at least {}.", &[&min.to_string()])
            }
            (Format::Quantity | Format::Bytes, _) if !self.format.accepts_quantity(value) => {
                error("{} must be a quantity such as {}.", &[self.example])
            }
            (Format::Revision, Err(_)) if !matches!(value, "previous" | "healthy") => {
                error("{} must be previous, healthy or a number.", &[])
            }
            _ if !self.choices.is_empty() && !self.choices.contains(&value) => {
                error("{} must be one of: {}.", &[&self.choices.join(", ")])
            }
            _ => None,
        }
    }
}

// === impl Format ===

impl Format {
    /// Kubernetes accepts `512m` as half a byte, but people mean `512Mi`.
    fn accepts_quantity(self, text: &str) -> bool {
        let (size, is_typo) = match self {
            Self::Bytes => (quantity::bytes(text), text.ends_with('m')),
            _ => (quantity::millicores(text), false),
        };
        !is_typo && size.is_some_and(|size| (0..i64::MAX).contains(&size))
    }
}

// === impl ActionSpec ===

impl ActionSpec {
    /// Returns the parameters that make the action fail on any cluster.
    pub fn param_errors(&self, values: &StringMap) -> Vec<ParamError> {
        let input = Input::new(self, values, "");
        let params = self.params.iter();
        let mut errors: Vec<_> = params.filter_map(|param| param.error(input.get(param.name))).collect();
        let alternatives = self.params.iter().filter(|param| param.is_alternative);
        let alternatives: Vec<_> = alternatives.map(|param| param.name).collect();
        if let Some(first) = alternatives.first()
            && alternatives.iter().all(|name| input.get(name).is_none())
            && input.others().next().is_none()
        {
            errors.push(ParamError::new(
                first,
                "Set at least one of: {}.",
                &[&alternatives.join(", ")],
            ));
        }
        if input.number("replicas") == Some(0) && input.get("containment") != Some("true") {
            errors.push(ParamError::new(
                "containment",
                "Set containment to true to allow 0 replicas.",
                &[],
            ));
        }
        let bounds = input.number("minReplicas").zip(input.number("maxReplicas"));
        if bounds.is_some_and(|(min, max)| min > max) {
            errors.push(ParamError::new(
                "maxReplicas",
                "maxReplicas must be at least minReplicas.",
                &[],
            ));
        }
        errors
    }
}

// === impl Input ===

impl<'a> Input<'a> {
    pub(super) fn new(spec: &'a ActionSpec, values: &'a StringMap, time: &'a str) -> Self {
        Self { spec, values, time }
    }

    /// Returns a value as it was entered. It can be empty.
    pub(super) fn verbatim(self, name: &str) -> Option<&'a str> {
        self.values
            .get(name)
            .filter(|_| self.is_known(name))
            .map(String::as_str)
    }

    /// Returns a value unless it is blank.
    pub(super) fn get(self, name: &str) -> Option<&'a str> {
        self.verbatim(name).map(str::trim).filter(|value| !value.is_empty())
    }

    pub(super) fn text(self, name: &str) -> &'a str {
        self.get(name).unwrap_or_default()
    }

    pub(super) fn number(self, name: &str) -> Option<u32> {
        self.get(name)?.parse().ok()
    }

    /// Returns the parameters with free names, without their prefix.
    pub(super) fn others(self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let others = self.values.iter().filter(move |(name, _)| !self.is_known(name));
        others.filter_map(move |(name, value)| Some((name.strip_prefix(self.spec.other_params?)?, value.as_str())))
    }

    pub(super) fn unknown_names(self) -> impl Iterator<Item = &'a String> {
        let is_other = move |name: &str| self.spec.other_params.is_some_and(|prefix| name.starts_with(prefix));
        self.values
            .keys()
            .filter(move |name| !self.is_known(name) && !is_other(name))
    }

    fn is_known(self, name: &str) -> bool {
        self.spec.params.iter().any(|param| param.name == name)
    }

    /// Writes each value into the field of its parameter. Returns for example "partition to 2".
    pub(super) fn write_fields(self, object: &mut Value) -> Vec<Phrase> {
        let written = self.spec.params.iter().filter_map(|param| {
            let (field, text) = (param.field?, self.get(param.name)?);
            let is_numeric = matches!(param.format, Format::Number { .. } | Format::NumberOrText);
            let number = self.number(param.name).filter(|_| is_numeric);
            put(object, field, number.map_or_else(|| text.into(), Value::from));
            Some(phrase!("{} to {}", param.name, text))
        });
        written.collect()
    }
}
