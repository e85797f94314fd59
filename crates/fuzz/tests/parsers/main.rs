//! Runs the check of each parser on its seeds, and on random mutations of them.

#[cfg(target_os = "linux")]
mod worst_inputs;

use opsdeck_fuzz::{
    Target, agent_archives, agent_requests, agent_responses, agent_settings, agent_uploads, alerts, answers, durations,
    field_paths, git_edits, helm_releases, manifests, recordings,
};
use proptest::{
    collection::vec,
    prelude::*,
    sample::{Index, select},
};

/// Pieces of the syntax of all parsers.
const PIECES: &[&str] = &[
    "", "[", "]", "{", "}", "{\"a\":", "\"", "'", "\\", ".a", ",", ": ", "- ", "\n", "\r", "\t", " ", "#", "&a ", "*a",
    "|", "=", "---\n", "null", "9", "-", "1h", "é", "\u{feff}", "\0",
];

/// Returns a seed in which up to three short ranges are replaced by a repeated piece.
fn mutations(target: &Target) -> impl Strategy<Value = Vec<u8>> + use<> {
    let repeats = prop_oneof![8 => Just(1), 1 => 2..300usize];
    let edit = (any::<Index>(), 0..6usize, select(PIECES), repeats);
    (select((target.seeds)()), vec(edit, 0..4)).prop_map(|(mut bytes, edits)| {
        for (position, length, piece, repeats) in edits {
            let start = position.index(bytes.len() + 1);
            let end = bytes.len().min(start + length);
            bytes.splice(start..end, piece.repeat(repeats).into_bytes());
        }
        bytes
    })
}

macro_rules! properties {
    ($($test:ident: $parser:ident),*) => {
        proptest! {
            #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]
            $(#[test]
            fn $test(bytes in mutations(&$parser::TARGET)) {
                ($parser::TARGET.check)(&bytes);
            })*
        }
    };
}

properties! {
    archives_stay_in_their_folders: agent_archives,
    relayed_requests_are_bounded: agent_requests,
    split_responses_count_alike: agent_responses,
    repositories_lead_to_their_agents: agent_settings,
    uploads_show_each_new_line: agent_uploads,
    alerts_are_counted_and_bounded: alerts,
    answers_stay_in_scope: answers,
    durations_survive_formatting: durations,
    field_paths_give_readable_fixes: field_paths,
    git_edits_change_only_their_value: git_edits,
    helm_releases_stay_within_limits: helm_releases,
    manifests_read_alike_as_json: manifests,
    recordings_read_alike_when_compressed: recordings
}
