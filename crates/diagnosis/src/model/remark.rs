//! A text or a piece of work that came with a change, or after it.

use jiff::Timestamp;
use opsdeck_api::{Phrase, remark::RemarkKind};

use super::resource::ResourceRef;

/// Something that a person should read before a fix runs. Opsdeck does not know what it means.
#[derive(Clone, Debug, PartialEq)]
pub struct Remark {
    /// Stays the same while the remark develops, as when a Job ends or a line counts on.
    pub id: String,
    pub kind: RemarkKind,
    /// The reporter of an Event. Empty for other kinds.
    pub reporter: String,
    /// The object from which the remark was read.
    pub object: ResourceRef,
    /// The place of a text, or the sentences about a piece of work. It names the object.
    pub source: Phrase,
    /// Masked, and on one line. For a Job or an init container, the end of its log, or nothing.
    pub quote: String,
    /// True if the quote is from the values of a ConfigMap, and no comment in the changed file.
    pub quotes_config_map: bool,
    pub time: Option<Timestamp>,
    /// Its like came with earlier good deploys, or with unchanged neighbors.
    pub is_routine: bool,
}

impl Remark {
    /// Creates a remark without a quote and a time.
    pub fn new(id: String, kind: RemarkKind, object: ResourceRef, source: Phrase) -> Self {
        Self {
            id,
            kind,
            reporter: String::new(),
            object,
            source,
            quote: String::new(),
            quotes_config_map: false,
            time: None,
            is_routine: false,
        }
    }
}
