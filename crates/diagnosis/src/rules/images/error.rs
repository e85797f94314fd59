//! Reads the pull errors of containerd, CRI-O and Docker.

use crate::logs::messages::Messages;

/// The reason why a pull fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
pub(super) enum PullError {
    InvalidName,
    /// CRI-O refuses a name without a registry.
    ShortName,
    PolicyNever,
    NotFound,
    Platform,
    OldFormat,
    Signature,
    LoginRejected,
    Denied,
    /// The registry does not tell whether the repository exists.
    DeniedOrMissing,
    RateLimit,
    KubeletRateLimit,
    NoSpace,
    DamagedStore,
    /// A proxy or a mirror answers with a web page.
    WebPage,
    Certificate,
    PlainHttp,
    UnknownHost,
    ServerError,
    Network,
    Unknown,
    /// Neither the status nor an event has the error.
    Unreported,
}

impl PullError {
    pub(super) fn classify(message: &str) -> Self {
        Self::all(message).first().copied().unwrap_or(Self::Unknown)
    }

    /// Returns each error that a message names, the deciding one first.
    pub(super) fn all(message: &str) -> Vec<Self> {
        // Images and URLs can contain any word.
        let is_address = |word: &str| word.starts_with('"') || (word.contains('/') && word.contains(['.', ':']));
        let words = message.split(' ').map(|word| if is_address(word) { ":" } else { word });
        let text = words.collect::<Vec<_>>().join(" ");
        Messages::ImagePulls.classes(&text)
    }
}
