//! The facts that an approver reads beside the diff of a fix.

use crate::ResourceRef;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A text or a piece of work that came with the suspected change, or after it.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FixRemark {
    pub kind: RemarkKind,
    /// The place of a text, or the sentences about a Job or an init container.
    pub source: String,
    #[schema(format = DateTime)]
    pub time: Option<String>,
    /// Untrusted text on one line, with secrets masked. Can be empty.
    pub quote: String,
    /// Null if the object is outside the namespaces of the caller.
    pub object: Option<ResourceRef>,
    /// The caller lacks the rights for the quote, or for the whole remark.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub withheld: bool,
    /// Present if the quote is the reason of a model.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<ModelRemark>,
}

/// The part of a model's remark that every reader of the fix may see.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ModelRemark {
    pub stance: Stance,
    /// Name of the investigation.
    pub run: String,
    /// The page of the investigation, relative to the dashboard.
    pub path: String,
}

/// The remarks of models are shown in this order.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum Stance {
    Opposes,
    Suggests,
    Supports,
}

impl FixRemark {
    /// Returns None unless the remark is that of a model.
    pub fn stance(&self) -> Option<Stance> {
        self.model.as_ref().map(|model| model.stance)
    }
}

/// The origin of a remark. Remarks are shown in this order.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum RemarkKind {
    /// A text by a person: an annotation, a comment, a note or the description of a Helm release.
    Note,
    Model,
    /// Callers or callees that have changed in the same deploy. The quote can be the command that
    /// undoes all of it.
    Deploy,
    Event,
    Job,
    InitContainer,
    Log,
    /// A kind of a later release is read as this one.
    #[serde(other)]
    Other,
}

/// A cost of a fix besides its diff.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FixEffect {
    pub kind: EffectKind,
    /// A clause that continues "It also", such as `replaces 2 pods, one at a time`.
    pub text: String,
}

/// The gravest kind comes first.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum EffectKind {
    DataLoss,
    Downtime,
    OtherEdits,
    EndedPods,
    /// A kind of a later release is read as this one.
    #[serde(other)]
    Other,
}
