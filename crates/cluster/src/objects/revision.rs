//! Frees the parsed form of an old revision, which is several times as large as its text.

use opsdeck_diagnosis::OldRevision;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A server copies its objects every few seconds, so a parsed form stays for about an hour.
const MAX_PARSED_COPIES: u16 = 500;

/// An old revision in a watch. Without this, each workload that has ever had a problem would keep
/// its revisions parsed until they are deleted.
pub(super) struct KeptRevision(Mutex<State>);

struct State {
    revision: Arc<OldRevision>,
    parsed_copies: u16,
}

impl KeptRevision {
    pub(super) fn new(revision: OldRevision) -> Self {
        Self(Mutex::new(State {
            revision: Arc::new(revision),
            parsed_copies: 0,
        }))
    }

    pub(super) fn get(&self) -> Arc<OldRevision> {
        self.lock().revision.clone()
    }

    /// Returns the revision for a diagnosis.
    pub(super) fn copy(&self) -> Arc<OldRevision> {
        let mut state = self.lock();
        state.parsed_copies += u16::from(state.revision.is_parsed());
        if state.parsed_copies >= MAX_PARSED_COPIES {
            state.revision = Arc::new(state.revision.unparsed());
            state.parsed_copies = 0;
        }
        state.revision.clone()
    }

    /// Uses the memory of another revision for all that is equal.
    pub(super) fn share(&mut self, other: &Self) {
        let other = other.get();
        Arc::make_mut(&mut self.lock().revision).share(&other);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use k8s_openapi::api::apps::v1::ControllerRevision;

    #[test]
    fn parsed_form_is_freed_later() {
        let kept = KeptRevision::new(OldRevision::new(&ControllerRevision {
            revision: 7,
            ..ControllerRevision::default()
        }));
        assert_eq!(kept.copy().get().revision, 7);
        assert!((1..MAX_PARSED_COPIES).all(|_| kept.copy().is_parsed()));
        assert!(!kept.copy().is_parsed());
        assert_eq!(kept.copy().get().revision, 7);
    }
}
