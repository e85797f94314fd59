//! The optional fields that limit an API key. Ignoring a misspelled one would widen the key.

/// `name` needs six edits to become `namespaces`.
const MAX_MISSPELLING_EDITS: usize = 3;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Restriction {
    Namespaces,
    Expiry,
    Grants,
}

impl Restriction {
    /// Returns the restriction that the name of an unknown field probably stands for.
    pub(super) fn resembling(field: &str) -> Option<Self> {
        let word = field.to_lowercase().replace(['_', '-', ' '], "");
        // An entry with a misspelled `grants` has no role, so it grants nothing anyway.
        let candidates = [(Self::Namespaces, "ns", "namespace"), (Self::Expiry, "exp", "expir")];
        candidates.into_iter().find_map(|(restriction, abbreviation, stem)| {
            let edits = strsim::osa_distance(&word, &restriction.field().to_lowercase());
            (word == abbreviation || word.contains(stem) || edits <= MAX_MISSPELLING_EDITS).then_some(restriction)
        })
    }

    pub(super) fn field(self) -> &'static str {
        match self {
            Self::Namespaces => "namespaces",
            Self::Expiry => "expiresAt",
            Self::Grants => "grants",
        }
    }

    pub(super) fn example(self) -> &'static str {
        match self {
            Self::Namespaces => "[shop]",
            Self::Expiry => "2027-03-31T00:00:00Z",
            Self::Grants => "[{role: operator, namespaces: [shop]}, {role: commenter}]",
        }
    }
}
