//! Grafana's signature of a webhook: the HMAC-SHA256 of the body, as hex digits.
//!
//! The secret is an API key with the role `alerts` whose text the server knows.

use super::keys::{Key, KeySet};
use hmac::Mac as _;
use http::HeaderMap;
use jiff::Timestamp;

pub const HEADER: &str = "x-grafana-alerting-signature";
/// Largest difference between a signed timestamp and the clock of the server.
const TOLERANCE_SECONDS: u64 = 300;
/// Limits the work for a request that nobody has signed.
const MAX_TIMESTAMPS: usize = 3;

/// Returns whether any key can verify a signature.
pub fn is_configured(keys: &KeySet) -> bool {
    keys.iter().any(|key| key.signer.is_some())
}

/// Returns the key that has signed the body, even an expired one. Signatures are compared in
/// constant time.
pub fn verify<'a>(keys: &'a KeySet, headers: &HeaderMap, body: &[u8], now: Timestamp) -> Option<&'a Key> {
    let signature = hex::decode(headers.get(HEADER)?).ok()?;
    // Users choose the name of the header with the timestamp, or send none.
    let timestamps = headers.iter().filter(|(name, _)| name.as_str().ends_with("timestamp"));
    let is_current = |text: &&str| {
        text.parse()
            .is_ok_and(|at| now.as_second().abs_diff(at) <= TOLERANCE_SECONDS)
    };
    let timestamps = timestamps.filter_map(|(_, value)| value.to_str().ok().filter(is_current));
    let prefixes = timestamps.take(MAX_TIMESTAMPS).map(|timestamp| format!("{timestamp}:"));
    let prefixes: Vec<_> = prefixes.chain([String::new()]).collect();
    keys.iter().find(|key| {
        prefixes.iter().any(|prefix| {
            let mac = key
                .signer
                .clone()
                .map(|mac| mac.chain_update(prefix).chain_update(body));
            mac.is_some_and(|mac| mac.verify_slice(&signature).is_ok())
        })
    })
}
