//! Limits for the texts that a tenant or a repository can write.
//!
//! A limit on bytes is not enough: five bytes can become a map of 600, and an alias repeats a value
//! of any size. `developers/security.md` lists the parsers.

use opsdeck_api::Phrased;
use serde_json::Value;
use std::{iter::Sum, ops::Sub};

/// Applies to one file, or to one entry of a ConfigMap. Keys count as values.
pub const MAX_VALUES: usize = 100_000;
/// Twice the size of the largest ConfigMap.
const MAX_EXPANDED_BYTES: usize = 2 << 20;
/// serde_json refuses further levels, but its error does not name the limit.
const MAX_DEPTH: usize = 127;

/// The size of parsed data, or the room that is left for it.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Size {
    /// Keys count as values.
    pub values: usize,
    pub bytes: usize,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq, thiserror::Error)]
#[error("the input has too many values, or its aliases repeat too much")]
pub struct TooLarge;

impl Size {
    pub fn of(value: &Value) -> Self {
        let own = Self::of_text(value.as_str().unwrap_or_default());
        let items = value.as_array().into_iter().flatten().map(Self::of);
        let members = value.as_object().into_iter().flatten();
        let members = members.flat_map(|(key, value)| [Self::of_text(key), Self::of(value)]);
        items.chain(members).chain([own]).sum()
    }

    pub(crate) fn of_text(text: &str) -> Self {
        Self {
            values: 1,
            bytes: text.len(),
        }
    }

    /// Subtracts `used` from this room. After an error, the room is unchanged.
    pub fn spend(&mut self, used: Self) -> Result<(), TooLarge> {
        if used.values > self.values || used.bytes > self.bytes {
            return Err(TooLarge);
        }
        *self = *self - used;
        Ok(())
    }
}

impl Sub for Size {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self {
            values: self.values - other.values,
            bytes: self.bytes - other.bytes,
        }
    }
}

impl Sum for Size {
    fn sum<I: Iterator<Item = Self>>(parts: I) -> Self {
        parts.fold(Self::default(), |sum, part| Self {
            values: sum.values + part.values,
            bytes: sum.bytes + part.bytes,
        })
    }
}

/// Returns the options for serde-saphyr, whose defaults let 3 KB of aliases grow to 140 MB.
pub fn yaml_options() -> serde_saphyr::Options {
    serde_saphyr::options! {
        budget: serde_saphyr::budget! { max_nodes: MAX_VALUES, max_total_scalar_bytes: MAX_EXPANDED_BYTES },
    }
}

/// Parses a text that is a JSON object with at most [`MAX_VALUES`] values.
pub fn json_object(text: &str) -> Option<Value> {
    if !text.trim_start().starts_with('{') || JsonShape::of(text).values > MAX_VALUES {
        return None;
    }
    serde_json::from_str(text).ok()
}

/// The limit that an input exceeds.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Exceeded {
    #[error("it is larger than {0} MiB")]
    Mebibytes(usize),
    #[error("it has more than {0} keys and values")]
    Values(usize),
    #[error("it has more than {0} levels")]
    Depth(usize),
}

/// Returns the number of values of a JSON text that is cheap enough to parse. Allocates nothing.
pub fn check_json(json: &[u8], max_values: usize) -> Result<usize, Exceeded> {
    let shape = JsonShape::of(json);
    if shape.values > max_values {
        return Err(Exceeded::Values(max_values));
    }
    if shape.depth > MAX_DEPTH {
        return Err(Exceeded::Depth(MAX_DEPTH));
    }
    Ok(shape.values)
}

/// The cost of parsing a JSON text.
#[derive(Clone, Copy, Debug)]
pub struct JsonShape {
    pub values: usize,
    pub depth: usize,
}

impl JsonShape {
    /// Counts the punctuation that comes before a key or a value.
    pub fn of(text: &(impl AsRef<[u8]> + ?Sized)) -> Self {
        let mut shape = Self { values: 1, depth: 0 };
        let (mut bytes, mut is_quoted, mut depth) = (text.as_ref().iter().copied(), false, 0_usize);
        while let Some(byte) = bytes.next() {
            match byte {
                b'\\' => _ = bytes.next(),
                b'"' => is_quoted = !is_quoted,
                _ if is_quoted => {}
                b'{' | b'[' => {
                    depth += 1;
                    shape.values += 1;
                    shape.depth = shape.depth.max(depth);
                }
                b'}' | b']' => depth = depth.saturating_sub(1),
                b',' | b':' => shape.values += 1,
                _ => {}
            }
        }
        shape
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn checked_depth_is_that_of_parser() {
        let nested = |levels: usize| "[".repeat(levels) + &"]".repeat(levels);
        assert!(nested(MAX_DEPTH).parse::<Value>().is_ok());
        assert!(check_json(nested(MAX_DEPTH).as_bytes(), MAX_VALUES).is_ok());
        assert!(nested(MAX_DEPTH + 1).parse::<Value>().is_err());
        let error = check_json(nested(MAX_DEPTH + 1).as_bytes(), MAX_VALUES).unwrap_err();
        assert_eq!(error.to_string(), "it has more than 127 levels");
    }

    #[test]
    fn json_limit_ignores_quoted_punctuation() {
        let list = |length| json!({"a\",:[": vec![1; length]}).to_string();
        assert_eq!(
            Size::of(&json_object(&list(MAX_VALUES - 3)).unwrap()).values,
            MAX_VALUES
        );
        assert_eq!(json_object(&list(MAX_VALUES - 2)), None);
    }
}
