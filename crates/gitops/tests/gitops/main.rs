//! Edits of files, and pull requests on stand-ins for GitHub and GitLab.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod archives;
mod charts;
mod code;
mod credentials;
mod description;
mod forges;
mod github_app;
mod issues;
mod manifests;
mod namespaces;
mod patch;
mod registration;
mod reverts;
mod sources;
mod stand_in;

use opsdeck_gitops::edit::{self, Files, Scope};
use opsdeck_remediation::{FieldChange, ObjectRef, Operation, PathSegment, PreparedFix, Request};
use serde_json::Value;

/// The container of the Deployment shop/web.
const CONTAINER: &str = "spec template spec containers name=app";

/// `path` has words: keys, indexes, and `key=value` for items. Null stands for no value.
fn field(path: &str, from: impl Into<Value>, to: impl Into<Value>) -> FieldChange {
    let segment = |word: &str| match (word.split_once('='), word.parse()) {
        (Some((key, value)), _) => PathSegment::Item {
            key: key.into(),
            value: value.parse().unwrap_or_else(|_| value.into()),
        },
        (None, Ok(index)) => PathSegment::Index(index),
        (None, Err(_)) => PathSegment::Key(word.into()),
    };
    let present = |value: Value| Some(value).filter(|value| !value.is_null());
    FieldChange {
        path: path.split(' ').map(segment).collect(),
        from: present(from.into()),
        to: present(to.into()),
    }
}

fn container(path: &str, from: impl Into<Value>, to: impl Into<Value>) -> FieldChange {
    field(&format!("{CONTAINER} {path}"), from, to)
}

fn fix_of(kind: &str, fields: Vec<FieldChange>) -> PreparedFix {
    let object = ObjectRef {
        api_version: "v1".into(),
        kind: kind.into(),
        namespace: "shop".into(),
        name: "web".into(),
    };
    let operation = Operation {
        object,
        request: Request::Patch { fields },
        ..Operation::default()
    };
    PreparedFix {
        operations: vec![operation],
        ..PreparedFix::default()
    }
}

fn fix(field: FieldChange) -> PreparedFix {
    fix_of("Deployment", vec![field])
}

fn rollback() -> PreparedFix {
    fix(container(
        "image",
        "registry.test:5000/acme/web:2.0",
        "registry.test:5000/acme/web:1.9",
    ))
}

/// Returns the text before and after the edits that are marked as `«old→new»`.
fn versions(marked: &str) -> (String, String) {
    let (mut before, mut after) = (String::new(), String::new());
    for part in marked.split(['«', '»']) {
        let (old, new) = part.split_once('→').unwrap_or((part, part));
        before.push_str(old);
        after.push_str(new);
    }
    (before, after)
}

/// Asserts that the fix makes exactly the marked edits.
#[track_caller]
fn assert_edits(fix: &PreparedFix, marked: &[(&str, &str)]) {
    assert_edits_in(Scope::Shared, fix, marked);
}

#[track_caller]
fn assert_edits_in(scope: Scope, fix: &PreparedFix, marked: &[(&str, &str)]) {
    let (mut files, mut expected) = (Files::new(), Files::new());
    for (path, text) in marked {
        let (before, after) = versions(text);
        expected.extend((before != after).then(|| (path.to_string(), after)));
        files.insert(path.to_string(), before);
    }
    assert_eq!(edit::apply(fix, &files, scope), Ok(expected));
}

#[track_caller]
fn assert_refused(fix: &PreparedFix, files: &[(&str, &str)], reason: &str) {
    let files = files.iter().map(|(path, text)| (path.to_string(), versions(text).0));
    let error = edit::apply(fix, &files.collect(), Scope::Shared).unwrap_err();
    assert!(error.to_string().contains(reason), "{error}");
}

/// Returns the manifest of the Deployment with these lines in its list of containers.
fn deployment(containers: &str) -> String {
    let head = "kind: Deployment\napiVersion: apps/v1\nmetadata:\n  name: web\nspec:\n  template:\n    spec:\n";
    format!(
        "{head}      containers:\n      {}\n",
        containers.replace('\n', "\n      ")
    )
}

fn web() -> String {
    deployment("- name: app\n  image: registry.test:5000/acme/web:«2.0→1.9» # pinned")
}
