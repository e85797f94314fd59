//! The times in log lines.

use jiff::Timestamp;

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

/// The time of day in an unknown zone. It tells only how far two lines are apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Clock(u32);

impl Clock {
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
        let mut shapes = FORMATS.times.iter().map(|time| time.shape.as_bytes());
        let clock_end = shapes.find(|shape| has_shape(bytes, shape))?.len();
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
        match zone.strip_prefix(' ') {
            Some("UTC" | "GMT") => format!("{local}Z").parse().ok(),
            Some(offset) => format!("{local}{offset}").parse().ok(),
            None if zone.is_empty() => None,
            None => self.text.parse().ok(),
        }
    }
}

fn has_shape(bytes: &[u8], shape: &[u8]) -> bool {
    let fits = |(byte, wanted): (&u8, &u8)| match wanted {
        b'9' => byte.is_ascii_digit(),
        b'a' => byte.is_ascii_alphabetic(),
        b'_' => byte.is_ascii_digit() || *byte == b' ',
        _ => byte == wanted,
    };
    bytes.len() >= shape.len() && bytes.iter().zip(shape).all(fits)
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
