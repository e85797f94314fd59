//! Tells the author of an Issue that it has no effect.

use super::status::is_open;
use crate::{
    access::tenancy::{is_believed, refusal},
    storage::object::annotate,
};
use opsdeck_resources::{Change, Issue, Typed as _};
use serde_json::json;

/// Annotation of an open Issue with the reason why it has no effect.
const IGNORED: &str = "opsdeck.io/ignored";

/// Returns the write that tells the author of an Issue whether it is ignored, or None if the Issue
/// says so already.
pub fn explain(issue: &Issue, own_namespace: &str) -> Option<Change> {
    let reason = (!is_believed(issue, own_namespace)).then(|| refusal("spec.resource", own_namespace));
    let is_outdated = is_open(issue) && issue.annotation(IGNORED) != reason.as_deref();
    is_outdated.then(|| annotate(issue, json!({ IGNORED: reason })))
}
