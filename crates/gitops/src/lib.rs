//! Pull requests that change one value in a Git repository.
//!
//! [`edit`] finds the value in the files and changes it. It is pure, as are [`registration`],
//! [`description`] and [`patch`]. [`forge`] calls GitHub, GitLab and Gitea.
//! [`code`] reads the source code of workloads.

#![forbid(unsafe_code)]

pub mod code;
pub mod commits;
pub mod credential;
pub mod description;
pub mod diff;
pub mod differences;
pub mod edit;
pub mod forge;
mod lines;
pub mod patch;
pub mod registration;
pub mod revert;
mod room;
pub mod sources;
pub mod url;

use opsdeck_api::{Phrase, Phrased};

/// The reason why there is no pull request. The text says what is wrong and what to do.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Error {
    /// A person must change something first.
    #[error("{0}")]
    Refused(Phrase),
    /// A later attempt can succeed.
    #[error("{0}")]
    Unavailable(Phrase),
}

fn refuse<T>(reason: impl Into<Phrase>) -> Result<T, Error> {
    Err(Error::Refused(reason.into()))
}
