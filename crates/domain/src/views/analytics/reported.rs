//! The types that the facts of all kinds share.
//!
//! A report adds up the facts of many thousand objects. Following a pointer takes longer than
//! anything else that it does with one, so facts keep their short texts inline.

use compact_str::CompactString;
use jiff::Timestamp;
use opsdeck_resources::{Address, Typed};
use sha2::{Digest as _, Sha256};
use std::{ops::Deref, sync::Arc};

/// The facts of an object in a report.
#[derive(Clone, Debug)]
pub enum Reported<'a, F> {
    Kept(&'a F),
    Computed(Arc<F>),
}

/// The values by which a [`super::Scope`] selects an object.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Origin {
    pub(super) created: Timestamp,
    pub(super) namespace: CompactString,
    /// Only for an object that can be in [`super::Shown`].
    pub(super) address: Option<Box<Address>>,
}

pub trait HasOrigin {
    fn origin(&self) -> &Origin;
}

/// Stands for the namespace and the name of an object, to join it with others.
#[derive(Clone, Copy, Debug, Default, Eq, Hash, PartialEq)]
pub(super) struct NameDigest([u64; 2]);

impl<F> Deref for Reported<'_, F> {
    type Target = F;

    fn deref(&self) -> &F {
        match self {
            Self::Kept(facts) => facts,
            Self::Computed(facts) => facts,
        }
    }
}

impl<F: HasOrigin> HasOrigin for Reported<'_, F> {
    fn origin(&self) -> &Origin {
        (**self).origin()
    }
}

impl HasOrigin for Origin {
    fn origin(&self) -> &Origin {
        self
    }
}

impl Origin {
    pub(super) fn of(object: &impl Typed) -> Self {
        Self {
            created: object.created_or_zero(),
            namespace: object.namespace().into(),
            address: None,
        }
    }

    pub fn created(&self) -> Timestamp {
        self.created
    }
}

impl NameDigest {
    pub(super) fn of(namespace: &str, name: &str) -> Self {
        let digest = Sha256::digest(format!("{namespace}/{name}"));
        let (words, _) = digest.as_chunks();
        Self([words[0], words[1]].map(u64::from_le_bytes))
    }
}
