//! All records in annotations.

mod sealing;
pub mod signature;
#[cfg(test)]
mod tests;

use crate::{
    incidents::{
        alerts,
        evidence::report,
        explanations::{self, spending},
        record::{annotations, changes, drilled, impact},
    },
    notifications::{self, reminder},
    storage::stored::{Unreadable, keys::SHARED_BYTES},
};
use opsdeck_resources::{AIInsight, Issue};

/// For the keys, the signature, an acknowledgement and the annotations of other tools.
const PLAIN_BYTES: usize = 6 * 1024;

const _: () = assert!(
    annotations::COMMENTS.max_bytes + drilled::RECORD.max_bytes + explanations::MIN_BYTES + PLAIN_BYTES <= SHARED_BYTES
);

/// Returns the first record of an incident that this release cannot read.
pub fn unreadable(issue: &Issue, insight: Option<&AIInsight>) -> Option<Unreadable> {
    let errors = [
        notifications::record::RECORD.read(issue).err(),
        reminder::RECORD.read(issue).err(),
        alerts::stored::RECORD.read(issue).err(),
        annotations::COMMENTS.read(issue).err(),
        changes::RECORD.read(issue).err(),
        impact::RECORD.read(issue).err(),
        spending::RECORD.read(issue).err(),
        explanations::unreadable(issue),
        insight.and_then(|insight| report::RECORD.read(insight).err()),
    ];
    errors.into_iter().flatten().next()
}
