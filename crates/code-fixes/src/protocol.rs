//! The requests of a run's pod, and the tokens for them.

use opsdeck_domain::storage::{cipher::Cipher, object::uid};
use opsdeck_resources::{AIInsight, Address, Kind, Typed as _};
use serde::{Deserialize, Serialize};

/// Takes a [`ClaimRequest`], and returns the task as text.
pub const CLAIM_PATH: &str = "/run/claim";
/// Returns the repository as a tar archive with gzip.
pub const ARCHIVE_PATH: &str = "/run/archive";
/// Takes an [`Upload`].
pub const RESULT_PATH: &str = "/run/result";
/// JSON needs six bytes for a control character.
pub const MAX_UPLOAD_BYTES: usize = 512 << 10;
pub const MAX_SUMMARY_BYTES: usize = 4 << 10;

/// The containers that a token is for. Neither token works in the place of the other.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Holder {
    /// `fetch` and `collect`.
    Opsdeck,
    Agent,
}

/// The content of a token, which only the signing key can produce.
#[derive(Debug, Deserialize, Serialize)]
pub struct Token {
    namespace: String,
    name: String,
    uid: String,
}

#[derive(Debug, Deserialize, Serialize)]
pub struct ClaimRequest {
    /// The UID of the pod.
    pub pod: String,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
pub struct Upload {
    pub summary: String,
    /// Ends after the first file beyond the limit.
    pub files: Vec<ChangedFile>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct ChangedFile {
    pub path: String,
    pub change: Change,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Change {
    Added(String),
    Edited(Vec<LineEdit>),
    Deleted,
    /// A link, a special file, or a file that is binary or too large, before or after the change.
    NotText,
    /// The edits exceed the limit of a patch.
    TooLarge,
}

/// Replaces lines of a file. The edits of a file are in order, and do not overlap.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct LineEdit {
    /// From 0.
    pub start: usize,
    pub removed: usize,
    /// With the line breaks.
    pub added: String,
}

impl Holder {
    fn purpose(self) -> &'static str {
        match self {
            Self::Opsdeck => "token of the pod",
            Self::Agent => "token of the agent",
        }
    }
}

impl Token {
    pub fn issue(object: &AIInsight, holder: Holder, cipher: &Cipher) -> String {
        let token = Self {
            namespace: object.namespace().to_owned(),
            name: object.name().to_owned(),
            uid: uid(object).to_owned(),
        };
        cipher.encrypt(holder.purpose(), &token)
    }

    pub fn verify(text: &str, holder: Holder, cipher: &Cipher) -> Option<Self> {
        cipher.decrypt(holder.purpose(), text)
    }

    pub fn address(&self) -> Address {
        Address::new(Kind::AIInsight, &self.namespace, &self.name)
    }

    /// Returns false for a later object of the same name.
    pub fn is_for(&self, object: &AIInsight) -> bool {
        self.uid == uid(object)
    }
}
