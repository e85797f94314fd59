//! Turns the failed writes of a controller into its state.

use super::{Context, Problem};
use opsdeck_store::source::WriteError;

/// Reports the writes of a controller that an installation may lack the permissions for.
#[derive(Debug)]
pub(crate) struct WriteFailures {
    /// Says what cannot be stored, and what to do.
    message: &'static str,
    has_warned: bool,
}

impl WriteFailures {
    pub(crate) fn new(message: &'static str) -> Self {
        Self {
            message,
            has_warned: false,
        }
    }

    /// A missing permission is only logged, once, so that an upgrade of the image alone does not
    /// raise the alert on failing controllers.
    pub(crate) fn report<'a>(&mut self, context: &Context, errors: impl IntoIterator<Item = &'a WriteError>) {
        let mut problem = None;
        for error in errors {
            let (message, detail) = (self.message, error.to_string());
            if !matches!(error, WriteError::ForbiddenByCluster(_)) {
                problem = Some(Problem { message, detail });
            } else if !std::mem::replace(&mut self.has_warned, true) {
                tracing::warn!(detail, "{message}");
            }
        }
        context.report(problem);
    }
}

/// Returns whether somebody else has changed the object, so that the next try needs its new state.
pub(crate) fn is_outdated(error: &WriteError) -> bool {
    matches!(
        error,
        WriteError::Conflict(..) | WriteError::Exists(_) | WriteError::NotFound(_)
    )
}
