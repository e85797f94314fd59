//! One check for each parser. A check takes any bytes, and panics if the parser panics or breaks an
//! invariant. `tests/parsers` calls it with mutated seeds, and `make fuzz` with libFuzzer.

#![expect(clippy::unwrap_used, reason = "a check fails by panicking")]

pub mod agent_archives;
pub mod agent_requests;
pub mod agent_responses;
pub mod agent_settings;
pub mod agent_uploads;
pub mod alerts;
pub mod answers;
pub mod durations;
pub mod field_paths;
pub mod git_edits;
pub mod helm_releases;
pub mod manifests;
pub mod recordings;

use jiff::Timestamp;

#[derive(Debug)]
pub struct Target {
    pub name: &'static str,
    pub check: fn(&[u8]),
    /// Returns valid inputs, from which mutations start.
    pub seeds: fn() -> Vec<Vec<u8>>,
}

pub const TARGETS: [Target; 13] = [
    agent_archives::TARGET,
    agent_requests::TARGET,
    agent_responses::TARGET,
    agent_settings::TARGET,
    agent_uploads::TARGET,
    alerts::TARGET,
    answers::TARGET,
    durations::TARGET,
    field_paths::TARGET,
    git_edits::TARGET,
    helm_releases::TARGET,
    manifests::TARGET,
    recordings::TARGET,
];

const NOW: Timestamp = Timestamp::constant(1_790_164_800, 0);

fn seeds<T: ToString>(texts: impl IntoIterator<Item = T>) -> Vec<Vec<u8>> {
    texts.into_iter().map(|text| text.to_string().into_bytes()).collect()
}

/// Replaces the relative times of a sample, such as `now-5m`.
fn dated(sample: &str) -> String {
    let relative = regex::Regex::new(r"\bnow[+-][0-9dhms]+").unwrap();
    relative.replace_all(sample, NOW.to_string()).into_owned()
}
