//! Lets a client confirm a write that replaces something, or that looks like a mistake.

use super::{Error, request::ApiRequest};
use http::{HeaderMap, HeaderValue};
use opsdeck_api::{Phrase, request::ASK_HEADER};
use opsdeck_domain::questions::{self, Names, Question};

/// The value of [`ASK_HEADER`]. A client that does not send it gets no questions.
#[derive(Clone, Debug, Default)]
pub(super) struct Confirmation(Option<HeaderValue>);

// === impl Confirmation ===

impl Confirmation {
    pub(super) fn of(headers: &HeaderMap) -> Self {
        Self(headers.get(ASK_HEADER).cloned())
    }

    pub(super) fn is_wanted(&self) -> bool {
        self.0.is_some()
    }

    /// Returns the questions as an error, unless the client has confirmed exactly these.
    ///
    /// A request can confirm only one call. It comes after the checks of the role and the body.
    pub(super) fn require<Q: IntoIterator<Item = Question>>(&self, find: impl FnOnce() -> Q) -> Result<(), Error> {
        let Some(confirmed) = &self.0 else {
            return Ok(());
        };
        let questions = Vec::from_iter(find());
        let id = questions::id(&questions);
        if questions.is_empty() || *confirmed == id {
            return Ok(());
        }
        let texts = questions.into_iter().map(|question| question.text);
        Err(Error::question(id, Phrase::join(texts, " ")))
    }
}

// === impl ApiRequest ===

impl ApiRequest {
    /// Returns the questions about names, among those that the caller may see.
    pub(super) fn check_names<Q: IntoIterator<Item = Question>>(
        &self,
        check: impl FnOnce(&Names<'_>) -> Q,
    ) -> Vec<Question> {
        let (observed, scope) = (self.app.observed(), self.scope());
        match Names::new(observed.as_deref(), &scope) {
            Some(names) => Vec::from_iter(check(&names)),
            None => Vec::new(),
        }
    }
}
