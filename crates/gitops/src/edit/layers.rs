//! Finds the layer that decides a field: a manifest, a patch, or a setting of Kustomize.

use super::{
    Miss, Place, Search,
    image::{Image, Override},
    values,
};
use crate::{
    differences::{key, text},
    sources::{
        build::{Layer, Resource, without_hash},
        chart::Chart,
        spot::Spot,
    },
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::{
    FieldChange, PathSegment,
    fields::{self, keys},
};
use serde_json::Value;

/// Fields that have this value in the cluster if the manifest leaves them out.
const DEFAULTS: [(&str, &str); 9] = [
    ("backoffLimit", "6"),
    ("failureThreshold", "3"),
    ("imagePullPolicy", "IfNotPresent"),
    ("periodSeconds", "10"),
    ("replicas", "1"),
    ("scheme", "HTTP"),
    ("successThreshold", "1"),
    ("terminationGracePeriodSeconds", "30"),
    ("timeoutSeconds", "1"),
];

/// A layer that sets the field, or can set it.
enum Setter<'a> {
    Value {
        spot: Spot,
        is_shared: bool,
    },
    Image(&'a Spot),
    Chart(&'a Chart),
    /// A base that Opsdeck cannot read.
    Base(&'a Phrase),
    Obstacle(Phrase),
}

/// The effects of the layers on one field.
#[derive(Default)]
struct Trace<'a> {
    /// The last setter wins.
    setters: Vec<Setter<'a>>,
    /// The uppermost spot that can take the field if no layer sets it.
    vacancy: Option<Spot>,
    /// The repositories that the image has had.
    repositories: Vec<String>,
}

pub(super) fn place(search: &Search<'_>, resource: &Resource) -> Result<Place, Miss> {
    let (path, mut trace) = (&search.field.path, Trace::default());
    for (index, layer) in resource.layers.iter().enumerate() {
        match layer {
            Layer::Manifest { root, is_shared } => trace.add_value(root, path, *is_shared),
            Layer::Operation { entry, is_shared } => trace.add_operation(search, resource, entry, *is_shared),
            Layer::Image(entry) => trace.add_image(search.field, entry),
            Layer::Replicas(entry) if *path == keys("spec.replicas") => trace.add_value(entry, &keys("count"), false),
            Layer::Replicas(_) => {}
            Layer::Generator(entry, _) => trace.setters.push(Setter::Obstacle(phrase!(
                "Kustomize generates the object from {}. Revert the commit, or edit the generator by hand",
                entry.location()
            ))),
            Layer::Chart(chart) => trace.setters.push(Setter::Chart(chart)),
            Layer::Unknown(reason) if index == 0 => trace.setters.push(Setter::Base(reason)),
            Layer::Unknown(reason) => trace.setters.push(Setter::Obstacle(reason.clone())),
        }
    }
    trace.place(search)
}

/// Returns whether the cluster's value is what a manifest without the field leads to.
pub(super) fn is_unset(field: &FieldChange) -> bool {
    field.from.as_ref().is_none_or(|from| {
        let mut defaults = DEFAULTS.iter();
        defaults.any(|(name, default)| field.path.last() == Some(&key(name)) && text(from) == *default)
    })
}

impl<'a> Trace<'a> {
    /// Adds a layer that has the field at `path` below `root`.
    fn add_value(&mut self, root: &Spot, path: &[PathSegment], is_shared: bool) {
        let spot = root.at(path);
        let mut parents = (1..=path.len()).map(|end| root.at(&path[..end]));
        if parents.any(|parent| (parent.exists() && !parent.is_set()) || parent.get("$patch").is_set()) {
            *self = Self::default();
        }
        // A patch without the container is for something else.
        let parents = &path[..path.len().saturating_sub(1)];
        let item = parents
            .iter()
            .rposition(|segment| !matches!(segment, PathSegment::Key(_)));
        let required = item.map_or(parents.len().min(1), |index| index + 1);
        if spot.is_set() {
            self.repositories = Vec::from_iter(spot.text().map(|image| Image::parse(image).repository.to_owned()));
            self.setters.push(Setter::Value { spot, is_shared });
        } else if !is_shared && (root.at(&path[..required]).exists() || (item.is_none() && self.vacancy.is_none())) {
            self.vacancy = Some(spot);
        }
    }

    fn add_operation(&mut self, search: &Search<'_>, resource: &Resource, entry: &Spot, is_shared: bool) {
        let (path, value, operation) = (&search.field.path, entry.get("value"), entry.string("op"));
        let tokens: Vec<_> = entry.string("path").unwrap_or_default().split('/').skip(1).collect();
        let is_on_path = tokens
            .iter()
            .zip(path)
            .enumerate()
            .all(|(depth, (token, segment))| match segment {
                PathSegment::Key(name) => token.replace("~1", "/").replace("~0", "~") == *name,
                PathSegment::Index(index) => token.parse() == Ok(*index),
                PathSegment::Item { key, value: name } if depth + 1 == tokens.len() && value.is_set() => {
                    value.string(key) == Some(&text(name))
                }
                PathSegment::Item { .. } => {
                    position(search, resource, &path[..=depth]).is_some_and(|index| token.parse() == Ok(index))
                }
            });
        match (operation, path.get(tokens.len()..)) {
            _ if !is_on_path || operation == Some("test") => {}
            (Some("add" | "replace"), Some(rest)) if !rest.is_empty() || search.field.to.is_some() => {
                *self = Self::default();
                self.add_value(&value, rest, is_shared);
            }
            _ => self.setters.push(Setter::Obstacle(phrase!(
                "the JSON patch at {} changes it. Edit the patch by hand",
                entry.location()
            ))),
        }
    }

    fn add_image(&mut self, field: &FieldChange, entry: &'a Spot) {
        let Some((from, _)) = Image::change(field) else { return };
        let Override { name, image } = Override::of(entry);
        // The entry of an owner replaces that of the kustomization with the same name.
        let is_from_owner = entry.path.len() > 2;
        let applies = match self.repositories.last() {
            Some(_) if is_from_owner => self.repositories.iter().any(|earlier| earlier == name),
            Some(current) => current == name,
            None => image.repository == from.repository,
        };
        if applies {
            self.repositories.extend([name, image.repository].map(str::to_owned));
            self.setters.push(Setter::Image(entry));
        }
    }

    fn place(mut self, search: &Search<'_>) -> Result<Place, Miss> {
        let field = search.field;
        let vacancy = self.vacancy.take().filter(|_| field.to.is_some());
        let vacancy = vacancy.map(|spot| Place::new(spot, field.to.clone()));
        match self.setters.pop() {
            Some(Setter::Value { spot, is_shared }) => self.replace(field, spot, is_shared),
            Some(Setter::Image(entry)) => match Override::of(entry).before_rename(field) {
                Some(field) => self.place(&Search {
                    field: &field,
                    ..*search
                }),
                None => Override::place(entry, field),
            },
            Some(Setter::Chart(chart)) => values::place(search, chart),
            Some(Setter::Base(reason)) => vacancy
                .filter(|place| place.writes.iter().all(|(spot, _)| (search.is_own)(spot)))
                .ok_or_else(|| Miss::Differs(phrase!("no patch sets it, and {reason}"))),
            Some(Setter::Obstacle(reason)) => Err(Miss::Uncertain(reason)),
            None => vacancy.filter(|_| is_unset(field)).ok_or_else(|| {
                Miss::Differs("no manifest or patch of the object has the field, so something else sets it".into())
            }),
        }
    }

    fn replace(&self, field: &FieldChange, spot: Spot, is_shared: bool) -> Result<Place, Miss> {
        let has = |value: &Option<Value>| value.as_ref().is_some_and(|value| spot.node().describes(value));
        if !has(&field.from) {
            let plain_name = field.from.as_ref().and_then(Value::as_str).and_then(without_hash);
            return Err(match plain_name.zip(spot.text()) {
                Some((name, written)) if name.contains(written) => Miss::Uncertain(
                    "Kustomize derives this name from the content of a generator. Change that content instead".into(),
                ),
                _ => Miss::mismatch(&spot, has(&field.to)),
            });
        }
        if let (None, Some(Setter::Value { spot: lower, .. })) = (&field.to, self.setters.last()) {
            return Err(Miss::uncovers(&spot, lower));
        }
        Ok(Place {
            warning: is_shared.then(|| phrase!("The patch at {} can select other objects, too.", spot.location())),
            ..Place::new(spot, field.to.clone())
        })
    }
}

/// Returns the index of the item at `path`, in the cluster or else in the manifest.
fn position(search: &Search<'_>, resource: &Resource, path: &[PathSegment]) -> Option<usize> {
    let (live, (item, list)) = (search.target.live, path.split_last()?);
    match (fields::get(live, path), resource.layers.first()?) {
        (Some(own), _) => fields::get(live, list)?
            .as_array()?
            .iter()
            .position(|other| other == own),
        (None, Layer::Manifest { root, .. }) => root.at(list).node().position(item),
        _ => None,
    }
}
