//! The sources of an object, as its Application, Kustomization or HelmRelease names them.

mod argo_cd;
mod artifacts;
pub(crate) mod build;
pub(crate) mod chart;
mod feed;
mod flux;
mod foreign;
mod formats;
pub(crate) mod kustomize;
mod ownership;
mod patches;
pub(crate) mod paths;
mod references;
pub(crate) mod spot;
pub(crate) mod target;
mod trust;

pub use feed::Feed;

use crate::{Error, edit::Files, refuse};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_remediation::{ObjectRef, PathSegment, Query, Selector, WorkloadKind, application};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Limits the chain of Applications that define Applications.
const MAX_PARENTS: usize = 3;
const OWNER_KINDS: [&str; 6] = [
    "Application.argoproj.io",
    "Kustomization.kustomize.toolkit.fluxcd.io",
    "HelmRelease.helm.toolkit.fluxcd.io",
    "GitRepository.source.toolkit.fluxcd.io",
    "ExternalArtifact.source.toolkit.fluxcd.io",
    "ArtifactGenerator.source.extensions.fluxcd.io",
];

/// An object with the owners that deploy it.
#[derive(Clone, Debug)]
pub struct Sources {
    pub object: ObjectRef,
    pub owner: Owner,
    pub(crate) live: Value,
    /// The owner of `owner`, then its owner, and so on.
    parents: Vec<Owner>,
    /// All other owners in the cluster.
    others: Vec<Owner>,
}

/// An Application, a Kustomization of Flux, or a HelmRelease.
#[derive(Clone, Debug)]
pub struct Owner {
    pub reference: ObjectRef,
    pub checkouts: Vec<Checkout>,
    /// The name of the ApplicationSet that generates the Application.
    pub generator: Option<String>,
    /// The HelmRelease is not ready, so a healthy workload can be the result of its rollback.
    pub has_failed: bool,
    /// Describes a source of Flux that is not in Git.
    outside: Option<Phrase>,
    /// The namespace of the Argo CD that syncs the Application.
    controller_namespace: Option<String>,
    sources: Vec<Source>,
    /// The objects that the owner has deployed to this cluster.
    members: Vec<ObjectRef>,
    /// Metadata and spec, which has the inline values and patches.
    manifest: Value,
}

/// A repository at one branch, as one owner reads it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Checkout {
    pub owner: ObjectRef,
    /// The Application or GitRepository that has the URL.
    pub named_by: ObjectRef,
    /// In any notation of Git, without a password.
    pub url: String,
    pub revision: Revision,
    /// The commit that was last applied, or found to change nothing.
    pub synced: Option<String>,
    /// Oldest first.
    pub history: Vec<Deployed>,
    /// Set while the commits are hydrated ones, in which this file names the dry commit.
    pub hydrator_file: Option<String>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Revision {
    DefaultBranch,
    /// Under Argo CD, the name can also be that of a tag.
    Branch(String),
    /// A commit, a tag or a range of versions.
    Pinned(String),
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Deployed {
    pub commit: String,
    /// The start of the sync.
    pub at: Timestamp,
}

/// The files of one commit.
#[derive(Clone, Debug, Default)]
pub struct Tree {
    pub paths: BTreeSet<String>,
    /// The files that were read. None stands for a link, or a large or binary file.
    pub texts: BTreeMap<String, Option<String>>,
}

/// A directory or chart that an owner renders.
#[derive(Clone, Debug)]
struct Source {
    renderer: Renderer,
    directory: Location,
    /// Later files win.
    value_files: Vec<Location>,
    /// The path of the source's settings in the manifest of the owner.
    settings: Vec<PathSegment>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Renderer {
    ArgoCd,
    Kustomization,
    HelmRelease,
}

#[derive(Clone, Debug)]
struct Location {
    /// The index among the owner's checkouts. None outside of Git.
    checkout: Option<usize>,
    path: String,
}

// === impl Sources ===

impl Sources {
    /// Returns the queries whose results [`Sources::of`] needs.
    pub fn queries(object: &Value) -> Vec<Query> {
        let list = |kind, namespace: &str, labels: String| Query::List {
            kind,
            namespace: namespace.to_owned(),
            selector: Selector::Labels(labels),
        };
        let mut queries = Vec::new();
        if application::claim(object).is_some() || flux::claim(object).is_some() {
            queries.extend(OWNER_KINDS.map(|kind| list(kind, "", String::new())));
        }
        if let Some(labels) = flux::release_selector(object) {
            let namespace = string(object, "/metadata/namespace");
            queries.extend(
                WorkloadKind::names(WorkloadKind::has_revisions).map(|kind| list(kind, namespace, labels.clone())),
            );
        }
        queries
    }

    /// Returns None unless the object names an owner, and that owner has deployed the object.
    /// Either alone is a claim that a tenant can write.
    pub fn of(object: &Value, cluster: &[Value]) -> Result<Option<Self>, Error> {
        let read = |owner: &Value| match string(owner, "/kind") {
            "Application" => Some(argo_cd::application(owner, &ObjectRef::of(object))),
            "Kustomization" => Some(flux::kustomization(owner, cluster)),
            "HelmRelease" => Some(flux::helm_release(owner, object, cluster)),
            _ => None,
        };
        let mut others: Vec<_> = cluster.iter().filter_map(read).collect();
        let Some(owner) = take_owner(object, &mut others)? else {
            return Ok(None);
        };
        let mut parents: Vec<Owner> = Vec::new();
        while parents.len() < MAX_PARENTS
            && let Some(parent) = take_owner(&parents.last().unwrap_or(&owner).manifest, &mut others)?
        {
            parents.push(parent);
        }
        Ok(Some(Self {
            object: ObjectRef::of(object),
            owner,
            live: object.clone(),
            parents,
            others,
        }))
    }

    /// Returns the repositories of the owner and its parents, the likeliest place of a value first.
    pub fn checkouts(&self) -> Vec<&Checkout> {
        let mut all: Vec<_> = self.chain().flat_map(|owner| owner.checkouts.iter().rev()).collect();
        // The Kustomization of a HelmRelease has its values, and a history of commits.
        all.sort_by_key(|checkout| checkout.owner.kind == "HelmRelease");
        let mut distinct: Vec<&Checkout> = Vec::new();
        for checkout in all {
            if !distinct.iter().any(|other| other.is_same(checkout)) {
                distinct.push(checkout);
            }
        }
        distinct
    }

    /// Describes the sources that no checkout has.
    pub fn unfollowed(&self) -> Vec<Phrase> {
        let mut found = Vec::new();
        for owner in self.chain() {
            let locations = owner
                .sources
                .iter()
                .flat_map(|it| it.value_files.iter().chain([&it.directory]));
            found.extend(
                locations
                    .filter(|it| it.checkout.is_none())
                    .map(|it| owner.describe_outside(&it.path)),
            );
            let generated = |name: &String| phrase!("the ApplicationSet {name} generates {}", owner.reference);
            found.extend(owner.generator.as_ref().map(generated));
        }
        found
    }

    /// Returns whether the object is a Kustomization that only reports a problem of its workloads.
    pub(crate) fn fails_health_check(&self) -> bool {
        (items(&self.live, "/status/conditions").iter()).any(|it| it["reason"] == "HealthCheckFailed")
    }

    /// Returns whether the object comes from a chart in a registry, which reads no further files.
    pub(crate) fn has_remote_chart(&self) -> bool {
        self.owner.reference.kind != "Kustomization" && self.owner.checkouts.is_empty()
    }

    /// Returns whether a commit reaches the object in one sync, without a further controller.
    pub fn is_direct(&self) -> bool {
        self.parents.is_empty() && self.owner.reference.kind != "HelmRelease"
    }

    /// Returns the owner and then its parents. A position in this chain is called a level.
    pub(crate) fn chain(&self) -> impl Iterator<Item = &Owner> {
        [&self.owner].into_iter().chain(&self.parents)
    }
}

fn take_owner(object: &Value, owners: &mut Vec<Owner>) -> Result<Option<Owner>, Error> {
    let reference = ObjectRef::of(object);
    let is_owner = |owner: &mut Owner| {
        let is_named = application::names(object, &owner.reference) || flux::names(object, &owner.reference);
        is_named && owner.has_member(&reference)
    };
    let mut found: Vec<_> = owners.extract_if(.., is_owner).collect();
    match found.as_slice() {
        [first, second, ..] => refuse(phrase!(
            "Both {} and {} list {reference} as their own. Remove it from one of them.",
            first.reference,
            second.reference
        )),
        _ => Ok(found.pop()),
    }
}

// === impl Owner ===

impl Owner {
    fn new(object: &Value) -> Self {
        let parts = ["apiVersion", "kind", "metadata", "spec"].map(|name| (name, object[name].clone()));
        Self {
            reference: ObjectRef::of(object),
            checkouts: Vec::new(),
            generator: None,
            has_failed: false,
            outside: None,
            controller_namespace: None,
            sources: Vec::new(),
            members: Vec::new(),
            manifest: parts.into_iter().collect(),
        }
    }

    fn describe_outside(&self, path: &str) -> Phrase {
        (self.outside.clone()).unwrap_or_else(|| phrase!("{} reads \"{path}\" from outside of Git", self.reference))
    }

    pub(crate) fn has_member(&self, object: &ObjectRef) -> bool {
        self.members.iter().any(|member| is_same_object(member, object))
    }
}

// === impl Checkout ===

impl Checkout {
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.revision == other.revision && paths::repository(&self.url) == paths::repository(&other.url)
    }

    /// Also accepts the default branch for a named one, because only the server knows its name.
    fn can_be_same(&self, other: &Self) -> bool {
        let has_branch = match (&self.revision, &other.revision) {
            (Revision::DefaultBranch, Revision::Branch(_)) | (Revision::Branch(_), Revision::DefaultBranch) => true,
            (own, other) => own == other,
        };
        has_branch && paths::repository(&self.url) == paths::repository(&other.url)
    }
}

impl From<Files> for Tree {
    fn from(files: Files) -> Self {
        Self {
            paths: files.keys().cloned().collect(),
            texts: files.into_iter().map(|(path, text)| (path, Some(text))).collect(),
        }
    }
}

impl Deployed {
    fn new(revision: &str, time: &str) -> Option<Self> {
        let (commit, at) = (commit(revision)?, time.parse().ok()?);
        Some(Self { commit, at })
    }
}

/// Returns the hash in `HASH`, `main@sha1:HASH` or `main/HASH`.
fn commit(revision: &str) -> Option<String> {
    let hash = revision.rsplit([':', '/']).next()?;
    (hash.len() >= 7 && hash.bytes().all(|byte| byte.is_ascii_hexdigit())).then(|| hash.to_owned())
}

/// Reads a reference of Flux, such as `sourceRef`, of an object in `namespace`.
fn reference(value: &Value, namespace: &str) -> ObjectRef {
    let namespace = optional(value, "/namespace").unwrap_or(namespace);
    ObjectRef::new(string(value, "/kind"), namespace, string(value, "/name"))
}

fn find<'a>(cluster: &'a [Value], object: &ObjectRef) -> Option<&'a Value> {
    cluster
        .iter()
        .find(|it| it["kind"] == object.kind && is_same_object(&ObjectRef::of(it), object))
}

fn is_same_object(a: &ObjectRef, b: &ObjectRef) -> bool {
    (&a.kind, &a.namespace, &a.name) == (&b.kind, &b.namespace, &b.name)
}

/// Returns the text at a JSON pointer, unless it is empty.
fn optional<'a>(object: &'a Value, pointer: &str) -> Option<&'a str> {
    object.pointer(pointer)?.as_str().filter(|text| !text.is_empty())
}

fn string<'a>(object: &'a Value, pointer: &str) -> &'a str {
    optional(object, pointer).unwrap_or_default()
}

fn items<'a>(object: &'a Value, pointer: &str) -> &'a [Value] {
    let list = object.pointer(pointer).and_then(Value::as_array);
    list.map_or(&[], Vec::as_slice)
}
