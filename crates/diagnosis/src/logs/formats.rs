//! The formats of `log-formats.yaml`, and the matching of their layouts.

use std::sync::LazyLock;

use serde::Deserialize;

use super::times::LoggedTime;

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
    pub times: Vec<TimeShape>,
    pub prefixes: Vec<Format>,
    pub headers: Vec<Format>,
    levels: Levels,
    pub fields: FieldNames,
}

#[derive(Debug, Deserialize)]
pub(super) struct TimeShape {
    pub shape: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct Format {
    layout: Layout,
    level: Option<Level>,
}

#[derive(Debug, Deserialize)]
struct Levels {
    info: Vec<String>,
    warning: Vec<String>,
    error: Vec<String>,
    fatal: Vec<String>,
}

#[derive(Debug, Deserialize)]
pub(super) struct FieldNames {
    pub level: Vec<String>,
    pub time: Vec<String>,
    pub message: Vec<String>,
    pub error: Vec<String>,
}

#[derive(Debug, Deserialize)]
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
    /// Returns the header, if the text starts with the layout.
    pub(super) fn read<'a>(&self, text: &'a str) -> Option<Header<'a>> {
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
        let levels = &FORMATS.levels;
        let lists = [
            (Self::Info, &levels.info),
            (Self::Warning, &levels.warning),
            (Self::Error, &levels.error),
            (Self::Fatal, &levels.fatal),
        ];
        let (level, _) = lists
            .into_iter()
            .find(|(_, names)| position_in(names, name).is_some())?;
        Some(level)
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

/// Returns the position of a name in a list, in any case.
pub(super) fn position_in(names: &[String], name: &str) -> Option<usize> {
    names.iter().position(|listed| listed.eq_ignore_ascii_case(name))
}
