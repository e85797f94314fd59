//! Reads the findings of models from the stored runs.

use crate::{
    investigations::{StoredRun, runs},
    notifications::Directory,
};
use opsdeck_domain::{investigations::record, notifications::events::findings::Announcement};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::catalog::Snapshot;
use std::time::Duration;

/// A new leader can lack the key of the runs for a moment, and no page must wait for it.
pub(super) const KEY_RETRY_DELAY: Duration = Duration::from_secs(5);

/// Returns None if the incident has runs, but their key is not read yet.
pub(super) fn of(
    issue: &Issue,
    snapshot: &Snapshot,
    directory: &Directory,
    with_words: bool,
) -> Option<Vec<Announcement>> {
    let addresses = record::addresses(issue.namespace(), issue.name());
    if addresses.iter().all(|address| snapshot.metadata(address).is_none()) {
        return Some(Vec::new());
    }
    let cipher = directory.fixes.control()?.signer().run_cipher();
    let announce = |stored: &StoredRun| Announcement::of(stored.object.name(), &stored.run, with_words);
    Some(
        runs(issue, snapshot, &cipher)
            .iter()
            .rev()
            .filter_map(announce)
            .collect(),
    )
}
