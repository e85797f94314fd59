//! Tells whether two errors in different words are of one fault.
//!
//! A database dies. Its client logs "connection refused", and a minute later "timeout".

use std::net::Ipv4Addr;

use super::{
    built_in::cause,
    servers::{named_server, tells_of_absence},
};
use crate::model::Cause;

/// The facts of an error that do not depend on its wording.
#[derive(Debug)]
pub struct ErrorOrigin {
    server: Option<String>,
    /// A server does not serve the program.
    is_of_dependency: bool,
    /// None unless the error names a specific cause.
    cause: Option<Cause>,
}

impl ErrorOrigin {
    /// `lines` are the error with its stack trace.
    pub fn of(message: &str, lines: &[String]) -> Self {
        let cause = cause(message).filter(|cause| !cause.is_general());
        let is_refusal = matches!(
            cause,
            Some(Cause::DatabaseConnectionsExhausted | Cause::DatabaseReadOnly)
        );
        Self {
            server: named_server(lines),
            is_of_dependency: is_refusal || tells_of_absence(message),
            cause,
        }
    }

    /// Returns None if only the words of the errors can tell.
    pub fn is_same(&self, other: &Self) -> Option<bool> {
        let is_same_server = self
            .name()
            .zip(other.name())
            .map(|(one, other)| is_same_name(one, other));
        if self.is_of_dependency && other.is_of_dependency {
            return Some(is_same_server != Some(false));
        }
        // Without a failed call, an address can be that of a caller, and a name part of any URL.
        let fails_call = self.is_of_dependency || other.is_of_dependency;
        if fails_call && self.server.is_some() && (self.server == other.server || is_same_server == Some(true)) {
            return Some(true);
        }
        (self.cause.is_some() && self.cause == other.cause).then_some(true)
    }

    /// A server gets another address with each pod, so only names tell servers apart.
    fn name(&self) -> Option<&str> {
        self.server.as_deref().filter(|it| it.parse::<Ipv4Addr>().is_err())
    }
}

/// A client can write `postgres.data` for `postgres.data.svc.cluster.local`.
fn is_same_name(one: &str, other: &str) -> bool {
    one.split('.').zip(other.split('.')).all(|(one, other)| one == other)
}
