//! Recognizes plain prohibitions. They can only add caution: any other text is a remark.

use serde::Deserialize;

use super::messages::Messages;

/// A thing that a text can forbid.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
pub(crate) enum Act {
    Undo,
    Start,
    Restart,
}

pub(crate) fn forbidden_by(text: &str) -> Vec<Act> {
    let spelled_out = text
        .to_lowercase()
        .replace('’', "'")
        .replace("n't", " not")
        .replace('-', " ");
    let words: Vec<&str> = spelled_out.split_whitespace().collect();
    Messages::Prohibitions.classes(&words.join(" "))
}

/// Returns whether the message of a commit forbids its revert.
pub fn is_meant_to_stay(message: &str) -> bool {
    forbidden_by(message).contains(&Act::Undo)
}
