//! Tells whether a remedy undoes one edit or several.

use opsdeck_diagnosis::{Change, Finding, Remedy};
use std::collections::BTreeSet;

/// Returns whether a remedy undoes changes that were not written together.
pub(super) fn undoes_several(remedy: &Remedy, finding: &Finding) -> bool {
    match remedy {
        Remedy::Revert { resource, fields, .. } if fields.len() > 1 => {
            let changes = finding.changes.iter().filter(|it| it.resource == *resource);
            let undone: Vec<_> = changes
                .filter(|it| fields.iter().any(|(field, _)| *field == it.field))
                .collect();
            // A finding lists only its likeliest changes, and an unlisted one can have any time.
            let has_unlisted = fields
                .iter()
                .any(|(field, _)| undone.iter().all(|it| it.field != *field));
            has_unlisted || has_several_times(undone)
        }
        Remedy::Rollback { workload, revision, .. } => match finding.revision {
            Some(current) if *workload == finding.resource => current - revision > 1,
            _ => {
                let is_of_template = |it: &&Change| it.resource == *workload && it.field.contains(".template.");
                has_several_times(finding.changes.iter().filter(is_of_template))
            }
        },
        _ => false,
    }
}

fn has_several_times<'a>(changes: impl IntoIterator<Item = &'a Change>) -> bool {
    let times: BTreeSet<_> = changes.into_iter().filter_map(|it| it.time).collect();
    times.len() > 1
}
