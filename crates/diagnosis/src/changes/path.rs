//! Paths of fields, such as `spec.containers[app].resources.limits.memory`.
//!
//! Brackets hold the name of a list item, another identifying field (`[port=80]`), a position
//! (`[0]`), or a key of a map that is not a plain word (`[app.kubernetes.io/name]`).

/// One step of a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Segment<'a> {
    Field(&'a str),
    /// The text between brackets.
    Item(&'a str),
}

impl<'a> Segment<'a> {
    pub(crate) fn text(self) -> &'a str {
        let (Self::Field(text) | Self::Item(text)) = self;
        text
    }
}

pub(crate) fn segments(path: &str) -> impl Iterator<Item = Segment<'_>> {
    let mut rest = path;
    std::iter::from_fn(move || {
        rest = rest.trim_start_matches('.');
        if let Some(bracketed) = rest.strip_prefix('[') {
            let item;
            (item, rest) = bracketed.split_once(']').unwrap_or((bracketed, ""));
            return Some(Segment::Item(item));
        }
        let field;
        (field, rest) = rest.split_at(rest.find(['.', '[']).unwrap_or(rest.len()));
        (!field.is_empty()).then_some(Segment::Field(field))
    })
}

/// Returns the names of the fields of a path, without the list items.
pub(super) fn field_names(path: &str) -> impl Iterator<Item = &str> {
    segments(path).filter_map(|segment| match segment {
        Segment::Field(name) => Some(name),
        Segment::Item(_) => None,
    })
}

/// Returns the path of a field of an object, or of a key of a map.
pub(crate) fn child(path: &str, key: &str) -> String {
    if !key.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_') {
        format!("{path}[{key}]")
    } else if path.is_empty() {
        key.into()
    } else {
        format!("{path}.{key}")
    }
}

/// Returns the key that follows a field, such as the name of the variable after `env`.
pub(crate) fn key_after<'a>(path: &'a str, field: &str) -> Option<&'a str> {
    let mut rest = segments(path).skip_while(|segment| *segment != Segment::Field(field));
    rest.nth(1).map(Segment::text)
}
