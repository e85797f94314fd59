//! The times in log lines.

use std::array;

use jiff::Timestamp;
use serde::Deserialize;

use super::formats::FORMATS;

/// The length of `11:58:40`.
const CLOCK_BYTES: usize = 8;
const SECONDS_PER_DAY: u32 = 86_400;

/// A time as a program has written it.
#[derive(Clone, Copy, Debug)]
pub(super) struct LoggedTime<'a> {
    text: &'a str,
    /// The end of the whole seconds in `text`.
    clock_end: usize,
    /// The end of the fraction, and the start of the zone.
    fraction_end: usize,
}

/// The way in which a time is written, up to its whole seconds.
#[derive(Debug, Deserialize)]
struct Shape {
    shape: String,
}

/// Tries all shapes at once, because most words at the start of a line are tried.
#[derive(Debug, Deserialize)]
#[serde(try_from = "Vec<Shape>")]
pub(super) struct TimeShapes(Vec<Position>);

/// Sets of shapes, with one bit for each.
#[derive(Debug)]
struct Position {
    /// For each byte, the shapes that allow it here.
    allowing: [u64; 256],
    ending: u64,
}

impl TryFrom<Vec<Shape>> for TimeShapes {
    type Error = &'static str;

    fn try_from(shapes: Vec<Shape>) -> Result<Self, Self::Error> {
        if shapes.len() > u64::BITS as usize {
            return Err("there are more than 64 shapes of times");
        }
        let set_of = |condition: &dyn Fn(&[u8]) -> bool| -> u64 {
            let members = shapes
                .iter()
                .enumerate()
                .filter(|(_, it)| condition(it.shape.as_bytes()));
            members.map(|(bit, _)| 1 << bit).sum()
        };
        let position = |at: usize| Position {
            allowing: array::from_fn(|byte| set_of(&|shape| shape.get(at).is_some_and(|it| fits(byte as u8, *it)))),
            ending: set_of(&|shape| shape.len() == at + 1),
        };
        let longest = shapes.iter().map(|it| it.shape.len()).max().unwrap_or(0);
        Ok(Self((0..longest).map(position).collect()))
    }
}

impl TimeShapes {
    /// Returns the length of the shortest shape with which the text starts.
    fn length_in(&self, text: &[u8]) -> Option<usize> {
        let mut possible = u64::MAX;
        for (at, (position, byte)) in self.0.iter().zip(text).enumerate() {
            possible &= position.allowing[usize::from(*byte)];
            if possible == 0 {
                return None;
            }
            if possible & position.ending != 0 {
                return Some(at + 1);
            }
        }
        None
    }
}

/// The time of day in an unknown zone. It tells only how far two lines are apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Clock(u32);

impl Clock {
    /// Returns the last time before `later` at which a clock in UTC showed this. It can be a
    /// minute after `later`, because threads write their lines out of order.
    pub(super) fn last_before(self, later: Timestamp) -> Option<Timestamp> {
        let latest = later.as_second() + 60;
        let age = (latest - i64::from(self.0)).rem_euclid(SECONDS_PER_DAY.into());
        Timestamp::from_second(latest - age).ok()
    }

    /// Returns the shorter way around the clock, because threads write their lines out of order.
    pub(crate) fn seconds_from(self, other: Self) -> u32 {
        let seconds = self.0.abs_diff(other.0);
        seconds.min(SECONDS_PER_DAY.abs_diff(seconds))
    }
}

impl From<Timestamp> for Clock {
    fn from(time: Timestamp) -> Self {
        Self(time.as_second().rem_euclid(SECONDS_PER_DAY.into()) as u32)
    }
}

impl<'a> LoggedTime<'a> {
    pub(super) fn at_start(text: &'a str) -> Option<Self> {
        let bytes = text.as_bytes();
        let clock_end = FORMATS.times.length_in(bytes)?;
        let fraction_end = clock_end + fraction_length(&bytes[clock_end..]);
        let end = fraction_end + zone_length(&bytes[fraction_end..]);
        Some(Self {
            text: text.get(..end)?,
            clock_end,
            fraction_end,
        })
    }

    pub(super) fn len(self) -> usize {
        self.text.len()
    }

    pub(super) fn clock(self) -> Clock {
        let digits = &self.text.as_bytes()[self.clock_end - CLOCK_BYTES..self.clock_end];
        let number = |start: usize| u32::from(digits[start] - b'0') * 10 + u32::from(digits[start + 1] - b'0');
        Clock(number(0) * 3600 + number(3) * 60 + number(6))
    }

    /// Returns None without a date or a zone. A wrong time would be worse than none.
    pub(super) fn timestamp(self) -> Option<Timestamp> {
        let (local, zone) = self.text.split_at(self.fraction_end);
        // Only a date with a month in digits can be parsed, and a failed parse is slow.
        if !has_shape(local.as_bytes(), b"9999-") {
            return None;
        }
        match zone.strip_prefix(' ') {
            Some("UTC" | "GMT") => format!("{local}Z").parse().ok(),
            Some(offset) => format!("{local}{offset}").parse().ok(),
            None if zone.is_empty() => None,
            None => self.text.parse().ok(),
        }
    }
}

fn has_shape(bytes: &[u8], shape: &[u8]) -> bool {
    bytes.len() >= shape.len() && bytes.iter().zip(shape).all(|(byte, wanted)| fits(*byte, *wanted))
}

fn fits(byte: u8, wanted: u8) -> bool {
    match wanted {
        b'9' => byte.is_ascii_digit(),
        b'a' => byte.is_ascii_alphabetic(),
        b'_' => byte.is_ascii_digit() || byte == b' ',
        _ => byte == wanted,
    }
}

fn fraction_length(bytes: &[u8]) -> usize {
    match bytes {
        [b'.' | b',', first, rest @ ..] if first.is_ascii_digit() => {
            2 + rest.iter().take_while(|byte| byte.is_ascii_digit()).count()
        }
        _ => 0,
    }
}

fn zone_length(bytes: &[u8]) -> usize {
    match bytes {
        [b'Z', ..] => 1,
        [b'+' | b'-', offset @ ..] if has_shape(offset, b"99:99") => 6,
        [b'+' | b'-', offset @ ..] if has_shape(offset, b"9999") => 5,
        [b' ', b'+' | b'-', offset @ ..] if has_shape(offset, b"99:99") => 7,
        [b' ', b'+' | b'-', offset @ ..] if has_shape(offset, b"9999") => 6,
        [b' ', b'U', b'T', b'C', ..] | [b' ', b'G', b'M', b'T', ..] => 4,
        _ => 0,
    }
}
