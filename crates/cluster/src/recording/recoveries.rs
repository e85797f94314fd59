//! Finds the objects that fail in one pasted table, and are fine in a later one.

use jiff::SignedDuration;
use opsdeck_diagnosis::{Evidence, Finding, ResourceRef, Row, RowState};
use std::collections::{HashMap, HashSet};

/// After a longer time, a row is rather that of a namesake in another cluster.
const MAX_GAP: SignedDuration = SignedDuration::from_hours(24);

#[derive(Debug, Default)]
pub(super) struct Recoveries {
    /// The age and the restarts in the last failing row of each object.
    failures: HashMap<ResourceRef, (SignedDuration, u32)>,
    recovered: HashSet<ResourceRef>,
}

impl Recoveries {
    pub(super) fn note(&mut self, row: &Row, age: Option<SignedDuration>, state: &RowState) {
        self.recovered.remove(&row.resource);
        // Only the age proves that a table is the later one.
        let Some(age) = age else { return };
        let restarts = row.cell("RESTARTS").and_then(|it| it.split(' ').next()?.parse().ok());
        let restarts = restarts.unwrap_or(0);
        match (state, self.failures.get(&row.resource)) {
            (RowState::Failing(_), _) => {
                self.failures.insert(row.resource.clone(), (age, restarts));
            }
            // A container in a loop is also ready after each restart.
            (RowState::Fine, Some(&(failed_at, count)))
                if restarts <= count && (SignedDuration::ZERO..=MAX_GAP).contains(&age.saturating_sub(failed_at)) =>
            {
                self.recovered.insert(row.resource.clone());
            }
            _ => {}
        }
    }

    /// Returns whether a later row has ended a finding. A ready pod can still log its error.
    pub(super) fn has_ended(&self, finding: &Finding) -> bool {
        !finding.evidence.iter().any(Evidence::is_from_log) && finding.concerns().all(|it| self.recovered.contains(it))
    }
}
