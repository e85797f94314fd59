//! The parts of an image reference, which Kustomizations and values files keep apart.

use super::{Miss, Place};
use crate::{differences::key, sources::spot::Spot};
use opsdeck_api::phrase;
use opsdeck_remediation::FieldChange;
use serde_json::Value;
use std::fmt;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct Image<'a> {
    /// With the registry.
    pub repository: &'a str,
    pub tag: Option<&'a str>,
    pub digest: Option<&'a str>,
}

impl<'a> Image<'a> {
    pub(crate) fn parse(reference: &'a str) -> Self {
        let (name, digest) = match reference.split_once('@') {
            Some((name, digest)) => (name, Some(digest)),
            None => (reference, None),
        };
        // A colon before a slash starts the port of the registry.
        let tagged = name.rsplit_once(':').filter(|(_, tag)| !tag.contains('/'));
        Self {
            repository: tagged.map_or(name, |(repository, _)| repository),
            tag: tagged.map(|(_, tag)| tag),
            digest,
        }
    }

    /// Returns the old and the new image if the field is an image.
    pub(crate) fn change(field: &'a FieldChange) -> Option<(Self, Self)> {
        let (from, to) = (field.from.as_ref()?.as_str()?, field.to.as_ref()?.as_str()?);
        let is_image = field.path.last() == Some(&key("image"));
        is_image.then(|| (Self::parse(from), Self::parse(to)))
    }

    /// Returns the tag, followed by `@` and the digest if there is one.
    pub(super) fn pinned_tag(self) -> Option<String> {
        let tag = self.tag?;
        Some(self.digest.map_or(tag.to_owned(), |digest| format!("{tag}@{digest}")))
    }

    fn has_version(self) -> bool {
        self.tag.or(self.digest).is_some()
    }
}

impl fmt::Display for Image<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.repository)?;
        self.tag.map_or(Ok(()), |tag| write!(f, ":{tag}"))?;
        self.digest.map_or(Ok(()), |digest| write!(f, "@{digest}"))
    }
}

/// Returns the start of a repository that values leave to another key, or to the chart.
pub(super) fn registry_before<'a>(repository: &'a str, written: &str) -> Option<&'a str> {
    let registry = repository.strip_suffix(written);
    registry.filter(|registry| registry.is_empty() || registry.ends_with('/'))
}

/// An entry of `images`: a mapping in Kustomize and Flux, or `[NAME=]IMAGE` in Argo CD.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Override<'a> {
    /// The repository that the entry applies to.
    pub name: &'a str,
    /// The replacement. Without a tag and a digest, the version stays.
    pub image: Image<'a>,
}

impl<'a> Override<'a> {
    pub(crate) fn of(entry: &'a Spot) -> Self {
        if let Some(text) = entry.text() {
            let (name, image) = text.split_once('=').unwrap_or((text, text));
            let (name, image) = (Image::parse(name).repository, Image::parse(image));
            return Self { name, image };
        }
        let name = Image::parse(entry.string("name").unwrap_or_default()).repository;
        let (tag, digest) = entry.string("newTag").and_then(|tag| tag.split_once('@')).unzip();
        let image = Image {
            repository: entry.string("newName").unwrap_or(name),
            tag: tag.or(entry.string("newTag")),
            digest: digest.or(entry.string("digest")),
        };
        Self { name, image }
    }

    /// Returns the change for the layers below, if the entry sets no part that changes.
    pub(super) fn before_rename(self, field: &FieldChange) -> Option<FieldChange> {
        let (from, to) = Image::change(field)?;
        let repository = self.name;
        let renamed = |image: Image<'_>| Some(Image { repository, ..image }.to_string().into());
        let is_unaffected = !self.image.has_version() && [from.repository, to.repository] == [self.image.repository; 2];
        is_unaffected.then(|| FieldChange {
            path: field.path.clone(),
            from: renamed(from),
            to: renamed(to),
        })
    }

    pub(super) fn place(entry: &'a Spot, field: &FieldChange) -> Result<Place, Miss> {
        let Self { name, image } = Self::of(entry);
        let (from, to) = Image::change(field).ok_or_else(|| Miss::mismatch(entry, false))?;
        if image.repository != from.repository || (image.has_version() && image != from) {
            return Err(Miss::mismatch(entry, image == to));
        }
        let keeps_version = (from.tag, from.digest) == (to.tag, to.digest);
        if !keeps_version && !to.has_version() {
            return Err(Miss::Uncertain(phrase!("{} cannot remove a tag", entry.location())));
        }
        if let Some(text) = entry.text() {
            let is_renamed = text.contains('=') || name != to.repository;
            let text = if is_renamed {
                format!("{name}={to}")
            } else {
                to.to_string()
            };
            return Ok(Place::new(entry.clone(), Some(text.into())));
        }
        let pinned = to
            .pinned_tag()
            .filter(|_| entry.string("newTag").is_some_and(|tag| tag.contains('@')));
        let parts = [
            ("newName", Some(to.repository), from.repository != to.repository),
            ("newTag", pinned.as_deref().or(to.tag), !keeps_version),
            ("digest", to.digest.filter(|_| pinned.is_none()), !keeps_version),
        ];
        let changed = parts
            .into_iter()
            .filter(|(key, new, changes)| *changes && entry.string(key) != *new);
        let writes = changed
            .map(|(key, new, _)| (entry.get(key), new.map(Value::from)))
            .collect();
        Ok(Place { writes, warning: None })
    }
}
