//! Parses and formats timestamps. Accepts all years of RFC 3339, and writes a format that every
//! client can read.

use jiff::Timestamp;
use serde::{Deserialize as _, Deserializer, de::Error as _};
use serde_json::Value;
use std::borrow::Cow;

/// Go's zero time, which upstream uses for missing times.
pub const GO_ZERO: Timestamp = Timestamp::constant(-62_135_596_800, 0);

/// Start of year 0, the earliest timestamp without a sign.
const MIN: Timestamp = Timestamp::constant(-62_167_219_200, 0);

/// Maximum number of out-of-range timestamps in an object that are handled individually.
const MAX_CLAMPED: usize = 64;

/// Parses a timestamp. Timestamps outside of jiff's range are clamped, because "9999-12-31" often
/// means "never".
pub fn parse(text: &str) -> Option<Timestamp> {
    match text.parse() {
        Ok(at) => Some(MIN.max(at)),
        Err(_) => is_after_max(text).then_some(Timestamp::MAX),
    }
}

/// Formats as RFC 3339 in UTC with whole seconds, like the ChatCLI operator.
pub fn format(at: Timestamp) -> String {
    MIN.max(at).strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

/// Formats as RFC 3339 in UTC with fractional seconds.
pub fn format_exact(at: Timestamp) -> String {
    MIN.max(at).to_string()
}

/// Deserializes a timestamp like [`parse`].
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Timestamp>, D::Error> {
    let text = Option::<Cow<'de, str>>::deserialize(deserializer)?;
    text.map(|text| parse(&text).ok_or_else(|| D::Error::custom("is not an RFC 3339 time")))
        .transpose()
}

/// Returns the clamped timestamp for a timestamp that is out of range.
fn clamped(text: &str) -> Option<String> {
    let is_before_min = || {
        ["0000-01-01", "-"].iter().any(|start| text.starts_with(start))
            && text.parse().is_ok_and(|at: Timestamp| at < MIN)
    };
    (is_after_max(text) || is_before_min()).then(|| parse(text).map(format_exact))?
}

/// Clamps out-of-range timestamps in fields with a timestamp type. Other fields are returned
/// unchanged by the API.
pub(super) fn clamp_timestamps(value: &mut Value, is_valid: fn(&Value) -> bool) {
    if !has_out_of_range(value) {
        return;
    }
    let mut originals = Vec::new();
    clamp_all(value, "", &mut originals);
    for (pointer, text) in originals.into_iter().take(MAX_CLAMPED) {
        let put = |value: &mut Value, text: &str| {
            value
                .pointer_mut(&pointer)
                .map_or(Value::Null, |slot| std::mem::replace(slot, text.into()))
        };
        let clamped = put(value, "");
        if is_valid(value) {
            put(value, &text);
        } else {
            put(value, clamped.as_str().unwrap_or_default());
        }
    }
}

fn has_out_of_range(value: &Value) -> bool {
    match value {
        Value::Object(members) => members.values().any(has_out_of_range),
        Value::Array(items) => items.iter().any(has_out_of_range),
        Value::String(text) => clamped(text).is_some(),
        _ => false,
    }
}

/// Clamps out-of-range timestamps. `originals` receives the JSON pointer and the original text of
/// each.
fn clamp_all(value: &mut Value, at: &str, originals: &mut Vec<(String, String)>) {
    match value {
        Value::Object(members) => {
            for (name, member) in members {
                let name = name.replace('~', "~0").replace('/', "~1");
                clamp_all(member, &format!("{at}/{name}"), originals);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                clamp_all(item, &format!("{at}/{index}"), originals);
            }
        }
        Value::String(text) => {
            if let Some(clamped) = clamped(text) {
                originals.push((at.to_owned(), std::mem::replace(text, clamped)));
            }
        }
        _ => {}
    }
}

/// Returns whether the timestamp is in the last hours of year 9999, which jiff cannot represent.
fn is_after_max(text: &str) -> bool {
    let in_9998 = || {
        let rest = text.strip_prefix("9999-12-3")?;
        format!("9998-12-3{rest}").parse::<Timestamp>().ok()
    };
    in_9998().is_some() && text.parse::<Timestamp>().is_err()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn end_of_year_9999_is_valid() {
        for text in [
            "9999-12-31T23:59:59Z",
            "9999-12-30T23:00:00.5Z",
            "9999-12-31T23:59:59+02:00",
            "9999-12-31T23:59:59-12:00",
        ] {
            assert_eq!(parse(text), Some(Timestamp::MAX), "{text}");
        }
        assert_eq!(format(Timestamp::MAX), "9999-12-30T22:00:00Z");
        assert_eq!(
            parse("9999-12-30T12:00:00Z").map(format).as_deref(),
            Some("9999-12-30T12:00:00Z")
        );
        for text in [
            "9999-12-32T23:59:59Z",
            "9999-12-31",
            "9999-12-31T25:00:00Z",
            "9999-12-3",
            "",
            "soon",
        ] {
            assert_eq!(parse(text), None, "{text}");
        }
    }

    #[test]
    fn negative_years_are_clamped() {
        let before: Timestamp = "0000-01-01T00:00:00+02:00".parse().unwrap();
        for shown in [format(before), format_exact(before), format(Timestamp::MIN)] {
            assert_eq!(shown, "0000-01-01T00:00:00Z");
        }
        assert_eq!(parse("0000-01-01T00:00:00+02:00"), Some(MIN));
        assert_eq!(format("0001-01-01T00:00:00Z".parse().unwrap()), "0001-01-01T00:00:00Z");
    }

    proptest! {
        #[test]
        fn formatting_round_trips(second in -377_705_023_201_i64..=253_402_207_200, nanosecond in 0..1_000_000_000_i32) {
            let at = Timestamp::new(second, nanosecond).unwrap_or(Timestamp::MAX);
            let (whole, exact) = (format(at), format_exact(at));
            prop_assert!(whole.len() == 20 && whole.as_bytes()[0].is_ascii_digit(), "{whole}");
            prop_assert_eq!(parse(&exact), Some(MIN.max(at)));
            prop_assert_eq!(parse(&whole).map(|at| at.as_second()), Some(MIN.max(at).as_nanosecond().div_euclid(1_000_000_000) as i64));
        }
    }
}
