//! Reads an Application of Argo CD.

use super::{Checkout, Deployed, Location, Owner, Renderer, Revision, Source, commit, items, optional, paths, string};
use crate::differences::child;
use opsdeck_remediation::{ObjectRef, PathSegment, fields::keys};
use serde_json::Value;

/// Returns the Application that an object names, as `NAME` or `NAMESPACE_NAME`.
pub(super) fn claim(object: &Value) -> Option<&str> {
    let tracking_id = optional(object, "/metadata/annotations/argocd.argoproj.io~1tracking-id");
    tracking_id
        .and_then(|id| id.split(':').next())
        .or(optional(object, "/metadata/labels/argocd.argoproj.io~1instance"))
        .or(optional(object, "/metadata/labels/app.kubernetes.io~1instance"))
}

pub(super) fn names(object: &Value, owner: &ObjectRef) -> bool {
    let is_owner = |claim: &str| claim == owner.name || claim.split_once('_') == Some((&owner.namespace, &owner.name));
    owner.kind == "Application" && claim(object).is_some_and(is_owner)
}

pub(super) fn application(application: &Value) -> Owner {
    let mut owner = Owner::new(application);
    let mut references = items(application, "/metadata/ownerReferences").iter();
    let generator = references.find(|reference| reference["kind"] == "ApplicationSet");
    owner.generator = generator.map(|reference| string(reference, "/name").to_owned());
    if is_this_cluster(&application["spec"]["destination"]) {
        let member = |item| ObjectRef::new(string(item, "/kind"), string(item, "/namespace"), string(item, "/name"));
        owner.members = items(application, "/status/resources").iter().map(member).collect();
    }
    let sources = one_or_many(&application["spec"], "source");
    let in_git: Vec<_> = (0..sources.len()).filter(|index| is_git(&sources[*index])).collect();
    let checkout_of = |index| in_git.iter().position(|other| *other == index);
    for (index, source) in sources.iter().enumerate() {
        owner
            .checkouts
            .extend(is_git(source).then(|| checkout(application, index, source)));
        let path = optional(source, "/chart").or(optional(source, "/path"));
        if path.is_none() && optional(source, "/ref").is_some() {
            continue;
        }
        let directory = paths::join("", path.unwrap_or_default());
        let value_file = |file: &str| {
            let file = file
                .replace(
                    "$ARGOCD_APP_NAMESPACE",
                    string(application, "/spec/destination/namespace"),
                )
                .replace("$ARGOCD_APP_NAME", &owner.reference.name);
            let (index, path) = match file.strip_prefix('$').and_then(|file| file.split_once('/')) {
                Some((name, path)) => (
                    sources.iter().position(|other| other["ref"] == name),
                    paths::join("", path),
                ),
                // A URL can have a token, so it is left out.
                None if file.contains("://") => (None, "a URL".to_owned()),
                None => (Some(index), paths::join(&directory, &file)),
            };
            let checkout = index.and_then(checkout_of).filter(|_| !path.contains('$'));
            Location { checkout, path }
        };
        let value_files = items(source, "/helm/valueFiles").iter().filter_map(Value::as_str);
        owner.sources.push(Source {
            renderer: Renderer::ArgoCd,
            value_files: value_files.map(value_file).collect(),
            directory: Location {
                checkout: checkout_of(index),
                path: directory,
            },
            settings: match items(application, "/spec/sources") {
                [] => keys("spec.source"),
                _ => child(&keys("spec.sources"), PathSegment::Index(index)),
            },
        });
    }
    owner
}

/// An Application for another cluster can list an object with the same name.
fn is_this_cluster(destination: &Value) -> bool {
    match optional(destination, "/server") {
        Some(server) => server.starts_with("https://kubernetes.default.svc"),
        None => optional(destination, "/name").is_none_or(|name| name == "in-cluster"),
    }
}

fn is_git(source: &Value) -> bool {
    optional(source, "/chart").is_none() && optional(source, "/repoURL").is_some_and(|url| !url.starts_with("oci://"))
}

/// Returns the list `NAMEs`, or else the single field `NAME`.
fn one_or_many<'a>(object: &'a Value, name: &str) -> &'a [Value] {
    match items(object, &format!("/{name}s")) {
        [] => object.get(name).map_or(&[], std::slice::from_ref),
        many => many,
    }
}

fn checkout(application: &Value, index: usize, source: &Value) -> Checkout {
    let (url, status) = (string(source, "/repoURL"), &application["status"]);
    let revision_in = |record: &Value| {
        // The position can have had another repository at that time.
        let then = one_or_many(record, "source").get(index);
        let is_same = then.is_none_or(|then| paths::repository(string(then, "/repoURL")) == paths::repository(url));
        commit(one_or_many(record, "revision").get(index)?.as_str()?).filter(|_| is_same)
    };
    let entries = items(status, "/history").iter().filter_map(|entry| {
        let time = optional(entry, "/deployStartedAt").or(optional(entry, "/deployedAt"))?;
        Deployed::new(&revision_in(entry)?, time)
    });
    let mut history: Vec<_> = entries.collect();
    let in_sync = revision_in(&status["sync"]).filter(|_| status["sync"]["status"] == "Synced");
    let synced = in_sync.or_else(|| Some(history.last()?.commit.clone()));
    // A sync that waits for the health of a wave has applied objects, but has no entry yet.
    let operation = &status["operationState"];
    if operation["phase"] != "Succeeded"
        && let Some(commit) = revision_in(&operation["syncResult"])
        && history.last().is_none_or(|last| last.commit != commit)
    {
        history.extend(Deployed::new(&commit, string(operation, "/startedAt")));
    }
    Checkout {
        owner: ObjectRef::of(application),
        named_by: ObjectRef::of(application),
        url: paths::without_credentials(url),
        revision: revision(string(source, "/targetRevision")),
        synced,
        history,
    }
}

fn revision(target: &str) -> Revision {
    let name = target.strip_prefix("refs/heads/").unwrap_or(target);
    let is_commit = commit(name).is_some_and(|hash| hash == name);
    match name {
        "" | "HEAD" => Revision::DefaultBranch,
        _ if is_commit || name.starts_with("refs/") || name.contains(['*', '^', '~', '<', '>', ' ']) => {
            Revision::Pinned(name.to_owned())
        }
        _ => Revision::Branch(name.to_owned()),
    }
}
