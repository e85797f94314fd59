//! JSON for responses.

use opsdeck_domain::masking;
use serde::Serialize;

/// Serializes without HTML escaping. Escapes U+2028 and U+2029 like Go's encoder.
pub fn to_bytes<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    escape_line_separators(&serde_json::to_string(value).expect("API types serialize without errors"))
}

fn escape_line_separators(json: &str) -> Vec<u8> {
    let json = json.replace('\u{2028}', "\\u2028").replace('\u{2029}', "\\u2029");
    json.into_bytes()
}

/// Serializes a value and masks the credentials in its texts.
pub fn to_masked_bytes<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    mask(to_bytes(value))
}

/// Masks the credentials in serialized JSON.
pub fn mask(json: Vec<u8>) -> Vec<u8> {
    let json = String::from_utf8(json).expect("JSON is UTF-8");
    masking::text(&json).into_owned().into_bytes()
}

#[cfg(test)]
mod tests {
    use super::{mask, to_bytes};

    #[test]
    fn line_separators_are_escaped_but_not_html() {
        let json = to_bytes("<a>&\u{2028}b\u{2029}é");
        assert_eq!(json, "\"<a>&\\u2028b\\u2029é\"".as_bytes());
    }

    #[test]
    fn masking_keeps_members_and_their_order() {
        let json = br#"{"z":"a \"quoted\" password=x\n","a":[1,"Bearer abcdefgh"],"k:":"v"}"#;
        let expected = br#"{"z":"a \"quoted\" password=***\n","a":[1,"Bearer ***"],"k:":"v"}"#;
        assert_eq!(mask(json.to_vec()), expected);
    }
}
