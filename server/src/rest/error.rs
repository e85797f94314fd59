//! The error type of the API. The client gets a message, and the log gets the cause.

use super::translation::translate;
use crate::{
    auth::authentication::AuthError,
    http::{headers::quoted, payload::BodyError, rate_limits::RateLimited},
};
use axum::{
    BoxError,
    response::{IntoResponse, Response},
};
use http::{HeaderName, HeaderValue, StatusCode, header};
use jiff::Timestamp;
use opsdeck_api::{API_VERSION, ErrorBody, FieldError, Phrase, Reason, approval::voter, phrase};
use opsdeck_app::Language;
use opsdeck_controllers::remediation::FixError;
use opsdeck_domain::{
    approvals::vote::VoteError,
    fixes::runbook_edits,
    incidents::people::triage::{AlreadyResolved, SnoozeError, TriageError},
    postmortem::PostMortemError,
    storage::planned_write::ChangedBy,
};
use opsdeck_resources::{Invalid, moment};
use opsdeck_store::{catalog::SortError, source::WriteError};
use std::{any::Any, sync::Arc};

/// An error response. `middleware` writes the body, which contains the request id.
#[derive(Clone, Debug)]
pub struct Error(Box<Details>);

#[derive(Clone, Debug)]
struct Details {
    status: StatusCode,
    reason: Reason,
    message: Phrase,
    by: Option<String>,
    at: Option<String>,
    plan_hash: Option<String>,
    question: Option<String>,
    /// The invalid fields, each with its message.
    fields: Vec<(String, Phrase)>,
    header: Option<(HeaderName, HeaderValue)>,
    cause: Option<Arc<dyn std::error::Error + Send + Sync>>,
}

// === impl Error ===

impl Error {
    const KIND_RETRY_SECONDS: u32 = 10;
    const SOURCE_RETRY_SECONDS: u32 = 5;

    fn new(status: StatusCode, reason: Reason, message: impl Into<Phrase>) -> Self {
        Self(Box::new(Details {
            status,
            reason,
            message: message.into(),
            by: None,
            at: None,
            plan_hash: None,
            question: None,
            fields: Vec::new(),
            header: None,
            cause: None,
        }))
    }

    pub fn invalid(field: &str, message: impl Into<Phrase>) -> Self {
        let message = message.into();
        let mut error = Self::new(StatusCode::BAD_REQUEST, Reason::Invalid, message.clone());
        error.0.fields.push((field.to_owned(), message));
        error
    }

    pub fn unauthorized(message: impl Into<Phrase>) -> Self {
        Self::new(StatusCode::UNAUTHORIZED, Reason::Unauthorized, message)
    }

    pub fn forbidden(message: impl Into<Phrase>) -> Self {
        Self::new(StatusCode::FORBIDDEN, Reason::Forbidden, message)
    }

    pub fn not_found(message: impl Into<Phrase>) -> Self {
        Self::new(StatusCode::NOT_FOUND, Reason::NotFound, message)
    }

    pub fn method_not_allowed(message: impl Into<Phrase>) -> Self {
        Self::new(StatusCode::METHOD_NOT_ALLOWED, Reason::MethodNotAllowed, message)
    }

    /// Objects with this name exist in several namespaces.
    pub fn ambiguous<'a>(noun: &str, name: &str, namespaces: impl Iterator<Item = &'a str>) -> Self {
        let namespaces = namespaces.collect::<Vec<_>>().join(", ");
        let message = phrase!("{noun:tr} {name} exists in several namespaces ({namespaces}): add ?namespace=");
        Self::new(StatusCode::CONFLICT, Reason::Ambiguous, message)
    }

    /// Logs the message of a panic, which may contain anything, and hides it from the client.
    pub fn panic(payload: &(dyn Any + Send)) -> Self {
        let message = payload.downcast_ref::<String>().map(String::as_str);
        let message = message.or_else(|| payload.downcast_ref::<&str>().copied());
        Self::internal(std::io::Error::other(format!("panic: {}", message.unwrap_or_default())))
    }

    /// Somebody else changed the object at the same time.
    pub fn conflict(changed_by: Option<ChangedBy>) -> Self {
        let (by, at) = changed_by.map_or((None, None), |change| (Some(change.by), change.at));
        let name = by.as_ref().map_or_else(|| phrase!("somebody else"), Phrase::verbatim);
        let message = phrase!("{name} changed the object at the same time; reload it and try again");
        Self::not_possible(message).with_change(by, at)
    }

    /// An object with the same name has replaced the requested one.
    pub fn replaced() -> Self {
        Self::not_possible("the object was deleted and recreated; reload it")
    }

    /// The state of the object or of the installation does not allow the operation.
    pub fn not_possible(message: impl Into<Phrase>) -> Self {
        Self::new(StatusCode::CONFLICT, Reason::Conflict, message)
    }

    /// The write needs a confirmation, which is a repeated request with this id.
    pub fn question(id: String, message: Phrase) -> Self {
        let mut error = Self::new(StatusCode::CONFLICT, Reason::Question, message);
        error.0.question = Some(id);
        error
    }

    /// Converts the error of a change to a document whose refusals are `R`, such as the silences.
    pub fn not_stored<R: std::error::Error + Copy + Into<Phrase> + 'static>(entry: &str, error: BoxError) -> Self {
        if let Some(refusal) = error.downcast_ref::<R>() {
            return Self::not_possible(*refusal);
        }
        // Trying again would not help.
        if error.is::<serde_json::Error>() {
            let message = phrase!("the stored {entry} is damaged: ask an admin to repair or remove it");
            return Self::new(StatusCode::INTERNAL_SERVER_ERROR, Reason::Internal, message).with_cause(error);
        }
        WriteError::Unavailable(error).into()
    }

    /// Adds the operation to the message: `failed to resolve: …`.
    #[must_use]
    pub fn failing_to(mut self, infinitive: &str) -> Self {
        self.0.message = phrase!("failed to {infinitive:tr}: {}", self.0.message);
        self
    }

    /// Turns the error into a 503, for clients that retry nothing else.
    #[must_use]
    pub fn into_retryable(mut self) -> Self {
        (self.0.status, self.0.reason) = (StatusCode::SERVICE_UNAVAILABLE, Reason::Unavailable);
        self.retry_after(Self::SOURCE_RETRY_SECONDS)
    }

    /// Adds the author and the time of the conflicting change.
    fn with_change(mut self, by: Option<String>, at: Option<Timestamp>) -> Self {
        (self.0.by, self.0.at) = (by, at.map(moment::format));
        self
    }

    /// The objects of a kind cannot be read.
    pub fn kind_unavailable(message: impl Into<Phrase>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, Reason::KindUnavailable, message)
            .retry_after(Self::KIND_RETRY_SECONDS)
    }

    /// The caller has too many requests in progress.
    pub fn too_many(message: impl Into<Phrase>) -> Self {
        Self::new(StatusCode::TOO_MANY_REQUESTS, Reason::RateLimited, message).retry_after(Self::SOURCE_RETRY_SECONDS)
    }

    /// The request may succeed in a few seconds.
    pub fn unavailable(message: impl Into<Phrase>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, Reason::Unavailable, message).retry_after(Self::SOURCE_RETRY_SECONDS)
    }

    /// The object does not match its schema.
    fn unprocessable(causes: Vec<Invalid>) -> Self {
        let texts = causes.iter().map(|cause| phrase!("{}: {}", cause.field, cause.message));
        let mut error = Self::new(
            StatusCode::UNPROCESSABLE_ENTITY,
            Reason::Invalid,
            Phrase::join(texts, "; "),
        );
        error.0.fields = causes
            .into_iter()
            .map(|Invalid { field, message }| (field, message))
            .collect();
        error
    }

    fn with_cause(mut self, cause: BoxError) -> Self {
        self.0.cause = Some(Arc::from(cause));
        self
    }

    /// Asks for a bearer token (RFC 6750). `cause` is the reason why a token is invalid.
    fn with_challenge(mut self, cause: Option<&str>) -> Self {
        let details = cause.map(|cause| format!(r#", error="invalid_token", error_description={}"#, quoted(cause)));
        let challenge = format!(r#"Bearer realm="opsdeck"{}"#, details.unwrap_or_default());
        self.0.header = challenge.try_into().ok().map(|value| (header::WWW_AUTHENTICATE, value));
        self
    }

    fn retry_after(mut self, seconds: u32) -> Self {
        self.0.header = Some((header::RETRY_AFTER, seconds.into()));
        self
    }

    /// An unexpected error. The cause is logged with the request id.
    pub fn internal(cause: impl std::error::Error + Send + Sync + 'static) -> Self {
        let message = "internal error; the log has details for this request id";
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, Reason::Internal, message).with_cause(Box::new(cause))
    }

    pub fn status(&self) -> StatusCode {
        self.0.status
    }

    pub fn reason(&self) -> Reason {
        self.0.reason
    }

    pub fn message(&self) -> &str {
        &self.0.message
    }

    pub fn phrase(&self) -> &Phrase {
        &self.0.message
    }

    /// Returns who changed the object, after a conflict.
    pub fn by(&self) -> Option<&str> {
        self.0.by.as_deref()
    }

    /// Logs errors that have a cause in the server.
    pub fn log(&self, request_id: &str) {
        if let Some(cause) = &self.0.cause {
            tracing::error!(request.id = request_id, status = self.0.status.as_u16(), error = %cause, "request failed");
        }
    }

    pub fn body(&self, request_id: &str, language: Language) -> ErrorBody {
        let fields = self.0.fields.iter().map(|(field, message)| FieldError {
            field: field.clone(),
            message: translate(message, language),
        });
        ErrorBody {
            api_version: API_VERSION.into(),
            kind: "Error".into(),
            error: self.0.status.canonical_reason().unwrap_or_default().into(),
            code: self.0.status.as_u16(),
            message: translate(&self.0.message, language),
            reason: Some(self.0.reason),
            by: self.0.by.clone(),
            at: self.0.at.clone(),
            plan_hash: self.0.plan_hash.clone(),
            question: self.0.question.clone(),
            fields: fields.collect(),
            request_id: Some(request_id.to_owned()),
        }
    }
}

impl From<AuthError> for Error {
    fn from(error: AuthError) -> Self {
        let message = error.phrase();
        match error {
            AuthError::CrossSite
            | AuthError::CrossSiteToken
            | AuthError::CallerChanged
            | AuthError::AlertsOnly
            | AuthError::NoRole(_) => Self::forbidden(message),
            AuthError::NoKeysConfigured | AuthError::Missing | AuthError::Invalid => Self::unauthorized(message),
            AuthError::Expired(at) => Self::unauthorized(message).with_change(None, Some(at)),
            AuthError::MissingToken | AuthError::SessionExpired { .. } | AuthError::AccessChanged => {
                Self::unauthorized(message).with_challenge(None)
            }
            AuthError::InvalidToken(cause) => Self::unauthorized(message).with_challenge(Some(&cause)),
            AuthError::ProviderUnavailable(_) => Self::unavailable(message),
            AuthError::RateLimited(limited) => limited.into(),
        }
    }
}

impl From<RateLimited> for Error {
    fn from(limited: RateLimited) -> Self {
        Self::too_many(limited.to_string()).retry_after(limited.retry_after())
    }
}

impl From<BodyError> for Error {
    fn from(error: BodyError) -> Self {
        let reason = match error {
            BodyError::TooLarge(_) => Reason::TooLarge,
            BodyError::Timeout => Reason::Timeout,
            BodyError::Incomplete => Reason::Invalid,
        };
        Self::new(error.status(), reason, error)
    }
}

impl From<SortError> for Error {
    fn from(error: SortError) -> Self {
        Self::invalid("sort", error)
    }
}

impl From<SnoozeError> for Error {
    fn from(error: SnoozeError) -> Self {
        Self::invalid("duration", phrase!("invalid duration: {error:tr}"))
    }
}

impl From<AlreadyResolved> for Error {
    fn from(resolved: AlreadyResolved) -> Self {
        Self::new(StatusCode::CONFLICT, Reason::AlreadyResolved, resolved.to_string())
            .with_change(resolved.by, resolved.at)
    }
}

impl From<TriageError> for Error {
    fn from(refusal: TriageError) -> Self {
        match refusal {
            TriageError::AlreadyResolved(resolved) => resolved.into(),
            TriageError::NotStored(_) | TriageError::TeamNotStored(_) => Self::not_possible(refusal.phrase()),
            TriageError::NothingToUndo(_) => Self::new(StatusCode::CONFLICT, Reason::NothingToUndo, refusal.phrase()),
        }
    }
}

impl From<runbook_edits::MaskedValueReturned> for Error {
    fn from(hidden: runbook_edits::MaskedValueReturned) -> Self {
        let message = hidden.phrase();
        Self::invalid(&hidden.field, message)
    }
}

impl From<PostMortemError> for Error {
    fn from(refusal: PostMortemError) -> Self {
        let (status, reason) = match refusal {
            PostMortemError::Invalid(field, message) => return Self::invalid(field, message),
            PostMortemError::Outdated => (StatusCode::CONFLICT, Reason::Conflict),
            PostMortemError::PartlyHidden(_) => (StatusCode::FORBIDDEN, Reason::Forbidden),
            PostMortemError::HumanActionRequired => (StatusCode::CONFLICT, Reason::HumanActionRequired),
            PostMortemError::NoActionRequired => (StatusCode::BAD_REQUEST, Reason::Invalid),
        };
        Self::new(status, reason, refusal.phrase())
    }
}

impl From<VoteError> for Error {
    fn from(refusal: VoteError) -> Self {
        let message = refusal.phrase();
        let conflict = |reason| Self::new(StatusCode::CONFLICT, reason, &message);
        match refusal {
            VoteError::AlreadyDecided { by, at, .. } => conflict(Reason::AlreadyDecided).with_change(by, at),
            VoteError::AlreadyVoted { approver, at } | VoteError::NamesakeVoted { approver, at } => {
                conflict(Reason::AlreadyVoted).with_change(Some(voter(&approver).to_owned()), at)
            }
            VoteError::Expired { at } => conflict(Reason::Expired).with_change(None, at),
            VoteError::PlanChanged { hash } | VoteError::HashRequired { hash } => {
                let mut error = conflict(Reason::PlanChanged);
                error.0.plan_hash = Some(hash);
                error
            }
            VoteError::SharedVote(_) => Self::not_possible(message),
            VoteError::Withdrawn(_) => conflict(Reason::PlanChanged),
            VoteError::OwnProposal
            | VoteError::SharedProposal(_)
            | VoteError::AgentCredentials
            | VoteError::SignInRequired => Self::forbidden(message),
        }
    }
}

impl From<Invalid> for Error {
    fn from(Invalid { field, message }: Invalid) -> Self {
        Self::invalid(&field, message)
    }
}

impl From<FixError> for Error {
    fn from(error: FixError) -> Self {
        match error {
            FixError::Invalid(invalid) => invalid.into(),
            FixError::NotFound(message) => Self::not_found(message),
            FixError::NotPossible(message) => Self::not_possible(message),
            FixError::NothingToUndo(message) => Self::new(StatusCode::CONFLICT, Reason::NothingToUndo, message),
            FixError::Replaced => Self::replaced(),
            FixError::Unavailable(message) => Self::unavailable(message),
            FixError::Vote(error) => error.into(),
            FixError::Write(error) => error.into(),
        }
    }
}

impl From<WriteError> for Error {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::NotFound(at) => Self::not_found(phrase!(
                "{:tr} not found: there is no {} in namespace {}",
                at.kind,
                at.name,
                at.namespace
            )),
            WriteError::Exists(at) => Self::new(
                StatusCode::CONFLICT,
                Reason::Exists,
                phrase!("{} {} already exists in namespace {}", at.kind, at.name, at.namespace),
            ),
            WriteError::Conflict(..) => Self::conflict(None),
            WriteError::Invalid { field, message } => Self::unprocessable(vec![Invalid { field, message }]),
            WriteError::Rejected(causes) => Self::unprocessable(causes),
            WriteError::NoNamespace(namespace) => Self::not_found(phrase!("there is no namespace {namespace}")),
            WriteError::ForbiddenByCluster(cause) => Self::new(
                StatusCode::FORBIDDEN,
                Reason::ForbiddenByCluster,
                "the cluster denied the write: this server's service account lacks the permission",
            )
            .with_cause(cause),
            WriteError::KindUnavailable(kind) => {
                Self::kind_unavailable(phrase!("the kind {kind} is not installed in the cluster"))
            }
            WriteError::Timeout(at) => Self::new(
                StatusCode::GATEWAY_TIMEOUT,
                Reason::Timeout,
                phrase!(
                    "timeout while writing {}: it may have succeeded, check before you try again",
                    at.name
                ),
            ),
            WriteError::Damaged(at, cause) => Self::new(
                StatusCode::INTERNAL_SERVER_ERROR,
                Reason::Internal,
                phrase!("{at} is damaged in the store and cannot be changed: replace it with `opsdeck import`"),
            )
            .with_cause(cause),
            WriteError::DatabaseLost(reason) => Self::unavailable(phrase!("writes are not possible: {reason:tr}")),
            WriteError::Unavailable(cause) => {
                Self::unavailable("writes are not possible at the moment; try again in a few seconds").with_cause(cause)
            }
        }
    }
}

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        let mut response = self.0.status.into_response();
        if let Some((name, value)) = self.0.header.clone() {
            response.headers_mut().insert(name, value);
        }
        response.extensions_mut().insert(self);
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_resources::{Address, Kind};

    fn issue() -> Address {
        Address::new(Kind::Issue, "shop", "checkout-oom")
    }

    #[test]
    fn write_errors_have_status_and_reason() {
        for (error, status, reason) in [
            (WriteError::NotFound(issue()), 404, Reason::NotFound),
            (WriteError::NoNamespace("shop".into()), 404, Reason::NotFound),
            (WriteError::Exists(issue()), 409, Reason::Exists),
            (WriteError::Conflict(issue(), Box::default()), 409, Reason::Conflict),
            (
                WriteError::ForbiddenByCluster("denied".into()),
                403,
                Reason::ForbiddenByCluster,
            ),
            (WriteError::KindUnavailable(Kind::Issue), 503, Reason::KindUnavailable),
            (WriteError::Timeout(issue()), 504, Reason::Timeout),
        ] {
            let error = Error::from(error);
            assert_eq!(error.status().as_u16(), status, "{error:?}");
            assert_eq!(error.reason(), reason, "{error:?}");
        }
    }

    #[test]
    fn message_names_operation_and_object() {
        let error = Error::from(WriteError::NotFound(issue())).failing_to("resolve");
        let expected = "failed to resolve: Issue not found: there is no checkout-oom in namespace shop";
        assert_eq!(error.message(), expected);
    }

    #[test]
    fn rejected_write_lists_all_fields() {
        let invalid = |field: &str| Invalid {
            field: field.into(),
            message: "Required value".into(),
        };
        let causes = vec![invalid("spec.steps"), invalid("spec.trigger.severity")];
        let error = Error::from(WriteError::Rejected(causes));
        assert_eq!(error.status(), StatusCode::UNPROCESSABLE_ENTITY);
        let fields: Vec<_> = error
            .body("", Language::English)
            .fields
            .into_iter()
            .map(|error| error.field)
            .collect();
        assert_eq!(fields, ["spec.steps", "spec.trigger.severity"]);
    }

    #[test]
    fn damaged_object_is_not_retried() {
        let cause = WriteError::Damaged("Issue a in namespace b".into(), "EOF at line 1".into());
        let error = Error::from(cause);
        assert!(!error.message().contains("EOF"), "{}", error.message());
        let response = error.into_response();
        assert_eq!(response.status(), StatusCode::INTERNAL_SERVER_ERROR);
        assert!(!response.headers().contains_key(header::RETRY_AFTER));
    }

    #[test]
    fn damaged_document_is_named() {
        let cause = serde_json::from_str::<u8>("{").unwrap_err();
        let error = Error::not_stored::<opsdeck_domain::notifications::silences::stored::Refusal>(
            "silences.json",
            cause.into(),
        );
        assert!(error.message().contains("silences.json is damaged"), "{error:?}");
        assert!(!error.into_response().headers().contains_key(header::RETRY_AFTER));
    }

    #[test]
    fn unavailable_store_hides_cause() {
        let error = Error::from(WriteError::Unavailable("disk full on /var/lib".into()));
        assert!(!error.message().contains("disk"), "{}", error.message());
        let response = error.into_response();
        assert_eq!(response.status(), StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(response.headers()[header::RETRY_AFTER], "5");
    }
}
