//! All records in annotations, and their shares of an Issue.

pub mod signature;
#[cfg(test)]
mod tests;

use crate::{
    alerts,
    approvals::approved_diff,
    explanations::{self, spending},
    incidents::{changes, report, triage},
    notifications::{self, imported},
    reminder,
    stored::{MAX_ANNOTATIONS_BYTES, RecordKind, Unreadable},
};
use opsdeck_resources::{AIInsight, Issue};

/// The records of an Issue that can grow to their limits at any time, as key and bytes.
pub(crate) const FIXED_SHARES: [(&str, usize); 5] = [
    share(&alerts::stored::RECORD),
    share(&notifications::record::RECORD),
    share(&reminder::RECORD),
    share(&changes::RECORD),
    share(&spending::RECORD),
];

/// The rest of an Issue. Explanations get the part that comments and plain annotations leave.
pub(crate) const SHARED_BYTES: usize = {
    let (mut rest, mut index) = (MAX_ANNOTATIONS_BYTES, 0);
    while index < FIXED_SHARES.len() {
        rest -= FIXED_SHARES[index].1;
        index += 1;
    }
    rest
};

/// For the keys, the signature, an acknowledgement and the annotations of other tools.
const PLAIN_BYTES: usize = 6 * 1024;

const _: () = assert!(triage::COMMENTS.max_bytes + explanations::MIN_BYTES + PLAIN_BYTES <= SHARED_BYTES);

const fn share<T>(kind: &RecordKind<T>) -> (&'static str, usize) {
    (kind.key, kind.max_bytes)
}

/// Returns whether responses leave an annotation out, because other routes serve its content.
pub(crate) fn is_internal(key: &str) -> bool {
    let others = [
        report::ANNOTATION,
        approved_diff::RECORD.key,
        imported::ANNOTATION,
        signature::ANNOTATION,
    ];
    others.contains(&key) || FIXED_SHARES.iter().any(|(other, _)| key == *other) || explanations::is_annotation(key)
}

/// Returns the first record of an incident that this release cannot read.
pub fn unreadable(issue: &Issue, insight: Option<&AIInsight>) -> Option<Unreadable> {
    let errors = [
        notifications::record::RECORD.read(issue).err(),
        reminder::RECORD.read(issue).err(),
        alerts::stored::RECORD.read(issue).err(),
        triage::COMMENTS.read(issue).err(),
        changes::RECORD.read(issue).err(),
        spending::RECORD.read(issue).err(),
        explanations::unreadable(issue),
        insight.and_then(|insight| report::RECORD.read(insight).err()),
    ];
    errors.into_iter().flatten().next()
}
