//! The formats of `log-formats.yaml`, and the matching of their layouts.

use std::{collections::BTreeMap, iter::repeat, sync::LazyLock};

use serde::{Deserialize, Deserializer};

use super::{
    names::Names,
    times::{LoggedTime, TimeShapes},
};

pub(super) static FORMATS: LazyLock<Formats> = LazyLock::new(|| {
    serde_saphyr::from_str(include_str!("../../log-formats.yaml")).expect("a test reads log-formats.yaml")
});

/// The level that a line states.
#[derive(Clone, Copy, Debug, Deserialize, Hash, PartialEq, Eq, PartialOrd, Ord)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    /// Also debug and trace.
    Info,
    Warning,
    Error,
    Fatal,
}

#[derive(Debug, Deserialize)]
pub(super) struct Formats {
    pub times: TimeShapes,
    pub prefixes: FormatList,
    pub headers: FormatList,
    levels: Names<Level>,
    pub fields: Names<Field>,
}

/// The meaning of a field. Of two messages or errors, the one with the lower rank wins.
#[derive(Clone, Copy, Debug)]
pub(super) enum Field {
    Level,
    Time,
    Message { rank: usize },
    Error { rank: usize },
}

/// Formats in their order of precedence, listed under each byte with which they can start.
#[derive(Debug, Deserialize)]
#[serde(from = "Vec<Format>")]
pub(super) struct FormatList(Vec<Vec<Format>>);

#[derive(Clone, Debug, Deserialize)]
struct Format {
    layout: Layout,
    level: Option<Level>,
}

#[derive(Debug, Deserialize)]
struct FieldNames {
    level: Vec<String>,
    time: Vec<String>,
    message: Vec<String>,
    error: Vec<String>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(try_from = "String")]
struct Layout(Vec<Part>);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    Byte(u8),
    Time,
    Level,
    /// The first letter of a level.
    Letter,
    Number,
    /// The name of a container, which has a number.
    Name,
    /// Up to a space, or to the next character of the layout.
    Word,
    /// Up to the next character of the layout.
    Text,
}

/// The start of a line that a format describes.
#[derive(Clone, Copy, Debug)]
pub(super) struct Header<'a> {
    pub time: Option<LoggedTime<'a>>,
    pub level: Option<Level>,
    pub rest: &'a str,
}

impl<'de> Deserialize<'de> for Names<Level> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let lists = BTreeMap::<Level, Vec<String>>::deserialize(deserializer)?;
        let entries = lists
            .into_iter()
            .flat_map(|(level, names)| names.into_iter().zip(repeat(level)));
        Ok(entries.collect())
    }
}

impl<'de> Deserialize<'de> for Names<Field> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let names = FieldNames::deserialize(deserializer)?;
        let levels = names.level.into_iter().zip(repeat(Field::Level));
        let times = names.time.into_iter().zip(repeat(Field::Time));
        let messages = names.message.into_iter().zip((0..).map(|rank| Field::Message { rank }));
        let errors = names.error.into_iter().zip((0..).map(|rank| Field::Error { rank }));
        Ok(messages.chain(errors).chain(levels).chain(times).collect())
    }
}

impl From<Vec<Format>> for FormatList {
    fn from(formats: Vec<Format>) -> Self {
        let starting_with = |byte: u8| formats.iter().filter(|it| it.can_start_with(byte)).cloned().collect();
        Self((0..=u8::MAX).map(starting_with).collect())
    }
}

impl FormatList {
    /// Returns the header of the first format with which the text starts.
    pub(super) fn read<'a>(&self, text: &'a str) -> Option<Header<'a>> {
        let formats = &self.0[usize::from(*text.as_bytes().first()?)];
        formats.iter().find_map(|format| format.read(text))
    }
}

impl TryFrom<String> for Layout {
    type Error = String;

    fn try_from(layout: String) -> Result<Self, String> {
        let mut parts = Vec::new();
        let mut rest = layout.as_str();
        while let Some((literal, placeholder)) = rest.split_once('{') {
            parts.extend(literal.bytes().map(Part::Byte));
            let (name, after) = placeholder.split_once('}').ok_or("a placeholder has no end")?;
            parts.push(match name {
                "time" => Part::Time,
                "level" => Part::Level,
                "letter" => Part::Letter,
                "number" => Part::Number,
                "name" => Part::Name,
                "word" => Part::Word,
                "text" => Part::Text,
                _ => return Err(format!("unknown placeholder {name}")),
            });
            rest = after;
        }
        parts.extend(rest.bytes().map(Part::Byte));
        Ok(Self(parts))
    }
}

impl Format {
    fn can_start_with(&self, byte: u8) -> bool {
        match self.layout.0.first() {
            Some(Part::Byte(first)) => byte == *first,
            Some(Part::Level) => byte.is_ascii_alphabetic(),
            Some(Part::Letter) => Level::of_letter(byte).is_some(),
            Some(Part::Number) => byte.is_ascii_digit(),
            Some(Part::Name) => byte.is_ascii_lowercase(),
            Some(Part::Time | Part::Word | Part::Text) | None => true,
        }
    }

    /// Returns the header, if the text starts with the layout.
    fn read<'a>(&self, text: &'a str) -> Option<Header<'a>> {
        let parts = &self.layout.0;
        let mut header = Header {
            time: None,
            level: self.level,
            rest: text,
        };
        for (position, part) in parts.iter().enumerate() {
            let rest = header.rest;
            let next = parts.get(position + 1).copied();
            let is_before_next = |byte: u8| next != Some(Part::Byte(byte));
            let length = match *part {
                // Columns are padded. The last space leaves the indentation of the line alone.
                Part::Byte(b' ') if next.is_some() => length_of(rest, |byte| byte == b' ')?,
                // A prefix of an empty line has lost its space.
                Part::Byte(b' ') if rest.is_empty() => 0,
                Part::Byte(byte) => rest
                    .as_bytes()
                    .first()
                    .is_some_and(|first| *first == byte)
                    .then_some(1)?,
                Part::Time => {
                    let time = LoggedTime::at_start(rest)?;
                    header.time = Some(time);
                    time.len()
                }
                Part::Level => {
                    let length = length_of(rest, |byte| byte.is_ascii_alphabetic())?;
                    header.level = Some(Level::named(rest.get(..length)?)?);
                    length
                }
                Part::Letter => {
                    header.level = Some(Level::of_letter(*rest.as_bytes().first()?)?);
                    1
                }
                Part::Number => length_of(rest, |byte| byte.is_ascii_digit())?,
                Part::Name => name_length(rest)?,
                Part::Word => length_of(rest, |byte| byte != b' ' && is_before_next(byte))?,
                Part::Text => length_of(rest, is_before_next).unwrap_or(0),
            };
            header.rest = rest.get(length..)?;
        }
        Some(header)
    }
}

/// Returns the number of bytes at the start that meet a condition, if there is one.
fn length_of(text: &str, condition: impl Fn(u8) -> bool) -> Option<usize> {
    let length = text.bytes().take_while(|byte| condition(*byte)).count();
    (length > 0).then_some(length)
}

fn name_length(text: &str) -> Option<usize> {
    if !text.starts_with(|c: char| c.is_ascii_lowercase()) {
        return None;
    }
    let length = length_of(text, |byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))?;
    text.bytes()
        .take(length)
        .any(|byte| byte.is_ascii_digit())
        .then_some(length)
}

impl Level {
    pub(super) fn named(name: &str) -> Option<Self> {
        FORMATS.levels.get(name)
    }

    pub(super) fn of_letter(letter: u8) -> Option<Self> {
        match letter {
            b'D' | b'I' => Some(Self::Info),
            b'W' => Some(Self::Warning),
            b'E' => Some(Self::Error),
            b'F' => Some(Self::Fatal),
            _ => None,
        }
    }

    /// Reads the numbers of syslog, of pino and Bunyan, and of Monolog.
    pub(super) fn of_number(number: u32) -> Self {
        match number {
            0..=2 | 60..=99 | 500.. => Self::Fatal,
            3 | 50..=59 | 400..=499 => Self::Error,
            4 | 40..=49 | 300..=399 => Self::Warning,
            _ => Self::Info,
        }
    }
}
