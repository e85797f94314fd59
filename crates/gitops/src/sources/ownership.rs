//! Tells whether a line outside the followed sources belongs to an object.
//!
//! Services often release the same tag at the same time, so an equal value proves nothing. The
//! names in the path and in the keys above the line decide, and else the directory.

use super::{Checkout, Owner, Sources, is_same_object, target::words_beside};
use opsdeck_remediation::{ObjectRef, WorkloadKind};
use std::{cmp::Reverse, collections::BTreeSet, path::Path};

/// Keys whose value says what the entries beside them are about.
const NAMING_KEYS: [&str; 3] = ["name", "image", "repository"];

#[derive(Debug)]
pub(crate) struct Ownership<'a> {
    object: &'a ObjectRef,
    /// The name of the object's owner, unless that stands for a whole environment.
    owner: Option<&'a str>,
    /// The names of the other workloads and apps in the cluster.
    others: BTreeSet<&'a str>,
    own_directories: Vec<&'a str>,
    other_directories: Vec<&'a str>,
}

impl Sources {
    /// `opaque` has the directories in which a source of the object can read any file.
    pub(crate) fn ownership<'a>(&'a self, checkout: &Checkout, opaque: &'a [String]) -> Ownership<'a> {
        let is_neighbor = |it: &&ObjectRef| WorkloadKind::has_revisions(&it.kind) && !is_same_object(it, &self.object);
        let is_app = |owner: &&Owner| owner.reference.kind != "Kustomization";
        let members = self.chain().chain(&self.others).flat_map(|owner| &owner.members);
        let apps = self.others.iter().filter(is_app).map(|owner| &owner.reference);
        let is_alone = !self.owner.members.iter().any(|it| is_neighbor(&it));
        let own_directories = directories(&self.owner, checkout).into_iter();
        Ownership {
            object: &self.object,
            owner: (is_alone || is_app(&&self.owner)).then_some(self.owner.reference.name.as_str()),
            others: members
                .filter(is_neighbor)
                .chain(apps)
                .map(|it| it.name.as_str())
                .collect(),
            own_directories: own_directories.chain(opaque.iter().map(String::as_str)).collect(),
            other_directories: self.others.iter().flat_map(|it| directories(it, checkout)).collect(),
        }
    }
}

/// Returns the directories that an owner renders from a checkout, but not the root.
fn directories<'a>(owner: &'a Owner, checkout: &Checkout) -> Vec<&'a str> {
    let is_read = |index: usize| owner.checkouts.get(index).is_some_and(|it| it.can_be_same(checkout));
    let all = owner.sources.iter().map(|source| &source.directory);
    all.filter(|it| it.checkout.is_some_and(is_read) && !it.path.is_empty())
        .map(|it| it.path.as_str())
        .collect()
}

impl Ownership<'_> {
    /// Returns whether the line at `position` of a file belongs to the object.
    pub(crate) fn has_line(&self, path: &str, file: &[&str], position: usize) -> bool {
        let depth = |directories: &[&str]| {
            let above = directories.iter().filter(|it| Path::new(path).starts_with(it));
            above.map(|it| it.len()).max()
        };
        let own_depth = depth(&self.own_directories);
        if depth(&self.other_directories) > own_depth {
            return false;
        }
        let texts = [path].into_iter().chain(names_above(file, position));
        let words = texts.flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && c != '-' && c != '_'));
        let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
        // The most exact name decides, and among equal ones the innermost.
        let votes = words.iter().filter_map(|word| self.vote(word));
        match votes.max_by_key(|(distance, _)| Reverse(*distance)) {
            Some((_, is_own)) => is_own,
            None => own_depth.is_some() || self.owner.is_some_and(|name| words.contains(&name)),
        }
    }

    /// Returns how exactly a word names a workload, and whether that is the object.
    fn vote(&self, word: &str) -> Option<(usize, bool)> {
        let own = distance(&self.object.name, word);
        let other = self.others.iter().filter_map(|name| distance(name, word)).min();
        match (own, other) {
            // Several apps can have a workload of this name, so the name of the app weighs more.
            (Some(0), Some(0)) => Some((1, true)),
            (Some(0), _) => Some((0, true)),
            _ if word == self.object.namespace || own == other => None,
            (Some(own), Some(other)) => Some((own.min(other), own < other)),
            _ => own.or(other).map(|distance| (distance, own.is_some())),
        }
    }
}

/// Returns the number of further words if one name contains the other, as `web-values` does `web`.
fn distance(name: &str, word: &str) -> Option<usize> {
    words_beside(name, word).or_else(|| words_beside(&word.to_lowercase().replace('_', "-"), name))
}

/// Returns the keys that lead to a line, and the names beside them, from the outside to the inside.
fn names_above<'a>(file: &[&'a str], position: usize) -> Vec<&'a str> {
    let indent = |line: &str| line.len() - line.trim_start_matches([' ', '-']).len();
    let (mut names, mut depth, mut is_beside) = (Vec::new(), usize::MAX, false);
    let lines = file.iter().take(position + 1).rev();
    for &line in lines.take_while(|line| !line.starts_with("---")) {
        let entry = line.trim_start_matches([' ', '-']).trim_end();
        if entry.is_empty() || entry.starts_with('#') {
            continue;
        }
        let (key, value) = entry.split_once([':', '=']).unwrap_or((entry, ""));
        if indent(line) < depth {
            (depth, is_beside) = (indent(line), true);
            names.push(key);
        }
        if indent(line) == depth && is_beside {
            names.extend(NAMING_KEYS.contains(&key).then_some(value));
            // The lines above belong to another item of the list.
            is_beside = !line.trim_start().starts_with('-');
        }
    }
    names.reverse();
    names
}
