//! The body of error responses.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The body of every error response.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ErrorBody {
    pub api_version: String,
    pub kind: String,
    /// Reason phrase of the status code.
    pub error: String,
    pub code: u16,
    /// Message for people. The part before the first colon does not change.
    pub message: String,
    pub reason: Option<Reason>,
    /// User who made the conflicting change. Several users are separated by commas.
    pub by: Option<String>,
    #[schema(format = DateTime)]
    pub at: Option<String>,
    /// Current hash of the plan, for `plan_changed`.
    pub plan_hash: Option<String>,
    /// Id of the question, for `question`. Send it in the `X-Opsdeck-Ask` header to confirm.
    pub question: Option<String>,
    /// Invalid fields, for `invalid`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<FieldError>,
    /// Equals the `X-Request-Id` header of the response.
    pub request_id: Option<String>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FieldError {
    pub field: String,
    pub message: String,
}

/// Machine-readable cause of an error.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    AlreadyDecided,
    AlreadyResolved,
    /// The API key has voted on the approval request before.
    AlreadyVoted,
    Ambiguous,
    Conflict,
    Exists,
    Expired,
    Forbidden,
    ForbiddenByCluster,
    HumanActionRequired,
    Internal,
    Invalid,
    KindUnavailable,
    MethodNotAllowed,
    NotFound,
    NothingToUndo,
    PlanChanged,
    /// The request has an `X-Opsdeck-Ask` header, and needs a confirmation.
    Question,
    RateLimited,
    Timeout,
    TooLarge,
    Unauthorized,
    Unavailable,
    /// A reason that this version does not know.
    #[serde(other)]
    Other,
}
