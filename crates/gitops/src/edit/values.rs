//! Finds a field in the values of a release, under the names that charts commonly use for it.

use super::{
    Miss, Place, Search,
    image::{Image, registry_before},
    layers::is_unset,
    sections::{self, Rank, Section},
};
use crate::{
    differences::{child, key, text},
    sources::{
        chart::{Chart, Values},
        spot::Spot,
    },
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::{
    FieldChange, PathSegment,
    fields::{self, keys},
};
use serde_json::Value;

/// Names of charts for fields of Kubernetes.
const SYNONYMS: [(&str, &str); 5] = [
    ("replicas", "replicaCount"),
    ("imagePullPolicy", "pullPolicy"),
    ("env", "extraEnv"),
    ("env", "extraEnvVars"),
    ("args", "extraArgs"),
];
const TAG_KEYS: [&str; 2] = ["tag", "imageTag"];
/// Keys of `helm create`, which most charts have kept.
const USUAL_KEYS: [&str; 3] = ["image", "resources", "replicaCount"];

/// The changes of values, relative to a section, that change the field.
type Spelling = Vec<FieldChange>;

/// The signs that a spelling in a section sets the field, the strongest first.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
struct Evidence {
    /// The values or the templates have the key.
    is_shown: bool,
    names: usize,
    /// The value is written directly in the target's section, or in `global`.
    is_explicit: bool,
    rank: Rank,
    is_written: bool,
    is_usable: bool,
}

pub(super) fn place(search: &Search<'_>, chart: &Chart) -> Result<Place, Miss> {
    let merged = chart.merged();
    let (sections, release) = (sections::of(search, &merged), Release { search, chart });
    let mut candidates = Vec::new();
    for section in &sections {
        for spelling in spellings(search.field, section) {
            candidates.extend(
                release
                    .evidence(section, &spelling)
                    .map(|evidence| (evidence, section, spelling)),
            );
        }
    }
    // An equal value in a section with weaker evidence is a coincidence.
    let best = candidates.iter().map(|(evidence, ..)| *evidence).max();
    let (mut places, mut miss) = (Vec::new(), None);
    for (evidence, section, spelling) in candidates {
        if Some(evidence) != best || !evidence.is_usable {
            continue;
        }
        match release.place(section, spelling) {
            Ok(place) => places.push(place),
            Err(Miss::Uncertain(reason)) => return Err(Miss::Uncertain(reason)),
            Err(other) => miss = Some(other),
        }
    }
    match places.len() {
        0 | 1 => places.pop().ok_or_else(|| miss.unwrap_or_else(|| release.not_found())),
        _ => Err(Miss::ambiguous(&places, "Edit the values by hand")),
    }
}

fn is_written(values: &Value, path: &[PathSegment]) -> bool {
    fields::get(values, path).is_some_and(|value| value != "")
}

/// Returns whether the section has the first key of the change, such as an empty `resources`.
fn is_declared(section: &Section<'_>, change: &FieldChange) -> bool {
    matches!(change.path.first(), Some(PathSegment::Key(name)) if section.values.get(name).is_some())
}

struct Release<'a> {
    search: &'a Search<'a>,
    chart: &'a Chart,
}

impl Release<'_> {
    fn evidence(&self, section: &Section<'_>, spelling: &[FieldChange]) -> Option<Evidence> {
        let is_written = spelling.iter().any(|change| is_written(section.values, &change.path));
        let is_declared = spelling.iter().all(|change| is_declared(section, change));
        let is_usable = is_written || spelling.iter().all(|change| self.can_add(section, change));
        (is_usable || is_declared).then(|| Evidence {
            is_shown: is_written || is_declared || self.chart.templates.is_some(),
            names: section.rank.names,
            is_explicit: is_written && (section.rank.is_direct || section.path.starts_with(&keys("global"))),
            rank: section.rank,
            is_written,
            is_usable,
        })
    }

    /// Returns whether the chart would use a key that no values set.
    fn can_add(&self, section: &Section<'_>, change: &FieldChange) -> bool {
        let (Some(PathSegment::Key(first)), Some(_)) = (change.path.first(), &change.to) else {
            return false;
        };
        let (rank, field) = (section.rank, self.search.field);
        let is_image = Image::change(field).is_some();
        let is_in_missing_item = change
            .path
            .iter()
            .rev()
            .skip(1)
            .any(|segment| !matches!(segment, PathSegment::Key(_)));
        let is_image_section = section.path.ends_with(&keys("image"));
        let is_declared = is_declared(section, change);
        let is_own = rank.is_direct || rank.has_image || (rank.names > 0 && is_declared);
        if is_in_missing_item || !is_own || (is_image_section && !is_image) {
            return false;
        }
        match &self.chart.templates {
            Some(templates) => {
                let end = if is_image { change.path.len() } else { 1 };
                let whole = format!(
                    ".Values.{}",
                    fields::text(&[&section.path, &change.path[..end]].concat())
                );
                let is_used = templates.contains(&whole) || (is_declared && templates.contains(&format!(".{first}")));
                is_used && (is_image || is_unset(field))
            }
            None if is_declared => true,
            None if is_image_section => first == "tag",
            None => USUAL_KEYS.contains(&first.as_str()) && !(self.chart.has_dependencies && section.path.is_empty()),
        }
    }

    fn place(&self, section: &Section<'_>, spelling: Spelling) -> Result<Place, Miss> {
        let mut place = Place::default();
        for change in spelling {
            let path = [&section.path[..], &change.path].concat();
            let (values, spot) = match is_written(section.values, &change.path) {
                true => self.winner(&path, &change)?,
                false => {
                    place.warning = self.chart.templates.is_none().then(|| {
                        phrase!(
                            "Opsdeck cannot read the chart. Check that it uses the value {}. That value will also \
                             override later versions of the chart.",
                            fields::text(&path)
                        )
                    });
                    self.vacancy(&path)?
                }
            };
            let value = match (values.prefix == path, change.to) {
                (false, value) => value,
                (true, Some(value)) if !value.is_array() && !value.is_object() => Some(text(&value).into()),
                (true, _) => return Err(Miss::Uncertain(phrase!("the parameter {} sets it", spot.location()))),
            };
            place.writes.push((spot, value));
        }
        Ok(place)
    }

    /// Returns the values that can set a path, the strongest first.
    fn layers(&self, path: &[PathSegment]) -> Vec<&Values> {
        let all = self.chart.values.iter().rev();
        all.filter(|values| path.starts_with(&values.prefix) || values.prefix.starts_with(path))
            .collect()
    }

    fn winner(&self, path: &[PathSegment], change: &FieldChange) -> Result<(&Values, Spot), Miss> {
        let layers = self.layers(path);
        let mut setters =
            (0..layers.len()).filter_map(|index| Some((index, layers[index].at(path).filter(Spot::is_set)?)));
        let (index, spot) = setters.next().ok_or_else(|| self.not_found())?;
        let has = |value: &Option<Value>| value.as_ref().is_some_and(|value| spot.node().describes(value));
        let unread = layers[..index].iter().find_map(|values| values.content.as_ref().err());
        match (unread, setters.next()) {
            (Some(reason), _) if !has(&change.from) || change.to.is_none() => Err(Miss::Uncertain(reason.clone())),
            _ if !has(&change.from) => Err(Miss::mismatch(&spot, has(&change.to))),
            _ if change.to.is_none() && layers[index].is_packaged => Err(packaged()),
            (_, Some((_, lower))) if change.to.is_none() && list_of(path).is_none() => {
                Err(Miss::uncovers(&spot, &lower))
            }
            _ if unread.is_some() || layers[index].is_packaged => self.vacancy(path),
            _ => Ok((layers[index], spot)),
        }
    }

    /// Returns the spot for a new key in the release's own values, above all that can set the key.
    fn vacancy(&self, path: &[PathSegment]) -> Result<(&Values, Spot), Miss> {
        // Helm replaces a list as a whole, so a new item must join the others.
        let whole = list_of(path).unwrap_or(path);
        let mut found = Vec::new();
        let mut miss = Miss::Differs(phrase!(
            "the release has no values of its own in this repository that could take the key {}",
            fields::text(path)
        ));
        for values in self.layers(path) {
            if let Err(reason) = &values.content {
                miss = Miss::Uncertain(reason.clone());
                break;
            }
            let Some((spot, list)) = values.at(path).zip(values.at(whole)) else {
                break;
            };
            if whole != path && !list.node().items().is_empty() {
                found.clear();
            }
            if values.is_packaged {
                miss = packaged();
            } else if (self.search.is_own)(&spot) {
                found.push((values, spot));
            }
            if list.exists() {
                break;
            }
        }
        // Inline values are started only if there is no file.
        let is_new = |values: &Values| {
            values
                .content
                .iter()
                .all(|root| !root.is_set() && !root.path.is_empty())
        };
        found.into_iter().min_by_key(|(values, _)| is_new(values)).ok_or(miss)
    }

    fn not_found(&self) -> Miss {
        let unread = self.chart.values.iter().find_map(|values| values.content.clone().err());
        Miss::Differs(unread.map_or_else(
            || phrase!("no value of the release sets it for this object under a usual name. Edit the chart by hand"),
            Phrase::from,
        ))
    }
}

fn packaged() -> Miss {
    Miss::Uncertain("it stands in the chart, which Flux reads again only with a new version".into())
}

/// Returns the path of the outermost list that a path leads into.
fn list_of(path: &[PathSegment]) -> Option<&[PathSegment]> {
    path.get(
        ..path
            .iter()
            .position(|segment| !matches!(segment, PathSegment::Key(_)))?,
    )
}

/// Returns the ways in which a section can have the field.
fn spellings(field: &FieldChange, section: &Section<'_>) -> Vec<Spelling> {
    if let Some((from, to)) = Image::change(field) {
        return Vec::from_iter(image_spelling(section, from, to).filter(|changes| !changes.is_empty()));
    }
    // Charts leave out the way to the pod and to the container, and the list of a Service's ports.
    let is_after = |index: usize, names: &[&str]| names.iter().any(|name| field.path[index] == key(name));
    let start = (0..field.path.len()).rev().find_map(|index| match index {
        _ if is_after(index, &["containers", "initContainers"]) => Some(index + 2),
        1 if is_after(index, &["ports"]) => Some(index + 2),
        _ => is_after(index, &["spec"]).then_some(index + 1),
    });
    let Some([PathSegment::Key(first), rest @ ..]) = field.path.get(start.unwrap_or_default()..) else {
        return Vec::new();
    };
    let synonyms = SYNONYMS
        .iter()
        .filter(|(name, _)| name == first)
        .map(|(_, synonym)| *synonym);
    let spelling = |name: &str| {
        let mut change = FieldChange {
            path: [&[key(name)], rest].concat(),
            ..field.clone()
        };
        // Variables are often a map instead of a list.
        match (rest, &section.values[name]) {
            ([PathSegment::Item { value: variable, .. }, inner @ ..], Value::Object(_)) => {
                change.path = child(&[key(name)], key(&text(variable)));
                for value in [&mut change.from, &mut change.to].into_iter().flatten() {
                    *value = match inner {
                        [] => value.get("value")?.clone(),
                        _ => (inner == keys("value")).then(|| value.clone())?,
                    };
                }
            }
            ([PathSegment::Item { .. }, ..], Value::Null) => return None,
            _ => {}
        }
        Some(vec![change])
    };
    synonyms.chain([first.as_str()]).filter_map(spelling).collect()
}

/// Changes an image whose registry, repository, tag and digest can be separate values.
fn image_spelling(section: &Section<'_>, from: Image<'_>, to: Image<'_>) -> Option<Spelling> {
    let (values, mut changes) = (section.values, Spelling::new());
    let mut set = |name: &str, from: Option<&str>, to: &str| {
        changes.extend((from.unwrap_or_default() != to).then(|| FieldChange {
            path: keys(name),
            from: from.map(Value::from),
            to: Some(to.into()),
        }));
    };
    let repository = sections::repository(&section.path, values);
    if let Some((name, written)) = repository {
        let own = Image::parse(written).repository;
        let registry = registry_before(from.repository, own)?;
        if own != written {
            set(
                name,
                from.to_string().strip_prefix(registry),
                to.to_string().strip_prefix(registry)?,
            );
            return Some(changes);
        }
        match to.repository.strip_prefix(registry) {
            Some(new) => set(name, Some(own), new),
            None => set(
                "registry",
                Some(registry.strip_suffix('/')?),
                registry_before(to.repository, own)?.strip_suffix('/')?,
            ),
        }
    } else if from.repository != to.repository {
        return None;
    }
    if (from.tag, from.digest) == (to.tag, to.digest) {
        return Some(changes);
    }
    let tag = match TAG_KEYS.into_iter().find(|name| values.get(name).is_some()) {
        Some(name) => name,
        None if section.path.ends_with(&keys("image")) => "tag",
        None if values.get("image").is_none() => "image.tag",
        None => return None,
    };
    let is_pinned = values[tag].as_str().is_some_and(|tag| tag.contains('@'));
    if values.get("digest").is_none() || is_pinned {
        set(tag, from.pinned_tag().as_deref(), &to.pinned_tag()?);
    } else {
        // Many charts leave out the tag if there is a digest.
        if let Some(new) = to.tag {
            set(tag, from.tag.or(values[tag].as_str()), new);
        }
        set("digest", from.digest, to.digest.unwrap_or_default());
    }
    Some(changes)
}
