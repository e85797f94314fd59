//! The repositories whose code a namespace may read.
//!
//! Only `--source-code` grants. Annotations and SourceRepositories choose among the grants of their
//! namespace, and can narrow them.

use crate::{
    Error, refuse,
    registration::{is_for_code, normalized_paths, specificity},
    url::RepositoryUrl,
};
use opsdeck_diagnosis::{REPOSITORY_ANNOTATION, ResourceRef};
use opsdeck_resources::{SourceRepository, Typed as _, is_dns_label};
use serde::Deserialize;
use std::path::Path;

/// Each path takes requests of its own.
const MAX_PATHS: usize = 10;
const EXAMPLE: &str = r#"Example: [{"namespaces": ["shop"], "url": "https://github.com/acme/shop"}]"#;
const HOW_TO_GRANT: &str = "An admin can grant a repository in the chart value gitops.sourceCode, or with \
                            --source-code of `opsdeck serve`.";

/// The grants, each with its namespace.
#[derive(Clone, Debug, Default)]
pub struct Grants(Vec<(String, Grant)>);

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Grant {
    pub url: RepositoryUrl,
    /// Empty for the default branch.
    pub branch: String,
    /// Empty for the whole repository.
    pub paths: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    namespaces: Vec<String>,
    url: String,
    #[serde(default)]
    paths: Vec<String>,
}

/// Returns the refusal for a namespace without a grant.
pub fn not_granted(namespace: &str) -> Error {
    Error::Refused(format!("Reading source code is off for the namespace {namespace}. {HOW_TO_GRANT}").into())
}

// === impl Grants ===

impl Grants {
    /// Parses the JSON of `--source-code`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut grants = Self::default();
        if text.trim().is_empty() {
            return Ok(grants);
        }
        let entries: Vec<Entry> = serde_json::from_str(text).map_err(|error| format!("{error}. {EXAMPLE}"))?;
        for (entry, number) in entries.into_iter().zip(1_usize..) {
            let added = grants.add(entry);
            added.map_err(|problem| format!("entry {number}: {problem}. {EXAMPLE}"))?;
        }
        Ok(grants)
    }

    fn add(&mut self, entry: Entry) -> Result<(), String> {
        let grant = Grant::new(&entry.url, "", &entry.paths)?;
        if entry.namespaces.is_empty() || !entry.namespaces.iter().all(|name| is_dns_label(name)) {
            return Err("namespaces must name each namespace, without *".into());
        }
        for namespace in entry.namespaces {
            if self.find(&namespace, &entry.url).is_some() {
                return Err(format!("{namespace} has this repository twice. Join the paths"));
            }
            self.0.push((namespace, grant.clone()));
        }
        Ok(())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn covers(&self, namespace: &str) -> bool {
        self.of(namespace).next().is_some()
    }

    /// Returns the code of a workload. `annotation` is the URL that it or its namespace names.
    pub fn of_workload<'a>(
        &self,
        workload: &ResourceRef,
        annotation: Option<&str>,
        repositories: impl Iterator<Item = &'a SourceRepository>,
        own_namespace: &str,
    ) -> Result<Grant, Error> {
        let namespace = workload.namespace.as_str();
        let mut granted = self.of(namespace);
        let first = granted.next().ok_or_else(|| not_granted(namespace))?;
        let ranked = repositories
            .filter(|repository| [namespace, own_namespace].contains(&repository.namespace()))
            .filter(|repository| is_for_code(repository, own_namespace))
            .filter_map(|repository| {
                let is_of_admin = repository.namespace() == own_namespace;
                Some((
                    (is_of_admin, specificity(repository, workload)?, repository.name()),
                    repository,
                ))
            });
        if let Some((_, repository)) = ranked.max_by_key(|(rank, _)| *rank) {
            return self.narrowed(namespace, repository);
        }
        match annotation {
            // The message leaves out the URL, which can contain a password.
            Some(remote) => self.find(namespace, remote).cloned().ok_or_else(|| {
                Error::Refused(
                    format!(
                        "The repository in the annotation {REPOSITORY_ANNOTATION} is not granted to the namespace \
                     {namespace}. {HOW_TO_GRANT}"
                    )
                    .into(),
                )
            }),
            None if granted.next().is_none() => Ok(first.clone()),
            None => refuse(format!(
                "The namespace {namespace} has several repositories. Name that of the workload in its annotation \
                 {REPOSITORY_ANNOTATION}."
            )),
        }
    }

    /// Returns the code that a SourceRepository stands for.
    pub fn of_repository(&self, repository: &SourceRepository, own_namespace: &str) -> Result<Grant, Error> {
        let (home, named) = (repository.namespace(), repository.spec.resource.namespace.as_str());
        if home == own_namespace {
            let mut all = self.0.iter();
            let any = all.find(|(_, grant)| named == "*" && grant.is_at(&repository.spec.url));
            return self.narrowed(any.map_or(named, |(namespace, _)| namespace), repository);
        }
        if ![home, "*"].contains(&named) {
            return refuse(format!(
                "A SourceRepository counts only for its own namespace. Set spec.resource.namespace to {home}."
            ));
        }
        self.narrowed(home, repository)
    }

    fn narrowed(&self, namespace: &str, repository: &SourceRepository) -> Result<Grant, Error> {
        let (name, spec) = (repository.name(), &repository.spec);
        let invalid =
            |problem: &str| Error::Refused(format!("The SourceRepository {name} is invalid: {problem}.").into());
        let Some(grant) = self.find(namespace, &spec.url) else {
            let mut reason = format!(
                "The repository of the SourceRepository {name} is not granted to the namespace {namespace}. \
                 {HOW_TO_GRANT}"
            );
            if RepositoryUrl::parse(&spec.url).is_none() {
                reason += " Opsdeck uses no SSH and no credentials in a URL: it needs the web address and a token.";
            }
            return refuse(reason);
        };
        // The branch becomes a part of a URL.
        if !spec.branch.is_empty() && !is_plain_path(&spec.branch) {
            return Err(invalid("spec.branch must be the name of a branch"));
        }
        let wanted = checked_paths(&spec.paths).map_err(|problem| invalid(&problem))?;
        let paths = intersection(&grant.paths, &wanted);
        Ok(Grant {
            url: grant.url.clone(),
            branch: spec.branch.clone(),
            paths: paths.ok_or_else(|| invalid("spec.paths is outside the paths in gitops.sourceCode"))?,
        })
    }

    fn of(&self, namespace: &str) -> impl Iterator<Item = &Grant> {
        let own = self.0.iter().filter(move |(granted, _)| granted == namespace);
        own.map(|(_, grant)| grant)
    }

    pub fn find(&self, namespace: &str, remote: &str) -> Option<&Grant> {
        self.of(namespace).find(|grant| grant.is_at(remote))
    }
}

// === impl Grant ===

impl Grant {
    /// Checks the settings of an admin. The error is a clause that names the setting.
    pub fn new(url: &str, branch: &str, paths: &[String]) -> Result<Self, String> {
        let url = RepositoryUrl::parse(url).filter(|url| url.segments.len() >= 2);
        // The branch becomes a part of a URL.
        if !branch.is_empty() && !is_plain_path(branch) {
            return Err("branch must be the name of a branch".into());
        }
        Ok(Self {
            url: url.ok_or("url must be the web address of one repository, without credentials")?,
            branch: branch.to_owned(),
            paths: checked_paths(paths)?,
        })
    }

    /// Returns whether a remote of Git is this repository.
    pub fn is_at(&self, remote: &str) -> bool {
        self.url.resolve(remote.trim()).is_some_and(|url| url.covers(&self.url))
    }
}

fn checked_paths(paths: &[String]) -> Result<Vec<String>, String> {
    let paths = normalized_paths(paths);
    if paths.len() > MAX_PATHS || !paths.iter().all(|path| is_plain_path(path)) {
        return Err(format!(
            "paths must be at most {MAX_PATHS} directories or files, without .. and patterns"
        ));
    }
    Ok(paths)
}

/// Refuses the texts that Git takes as patterns, too.
fn is_plain_path(path: &str) -> bool {
    !path.contains(['*', '?', ':', '\\']) && path.split('/').all(|name| !["", ".", ".."].contains(&name))
}

/// Returns None if no file is within both lists. An empty list stands for all files.
fn intersection(first: &[String], second: &[String]) -> Option<Vec<String>> {
    if first.is_empty() || second.is_empty() {
        return Some([first, second].concat());
    }
    let is_within = |path: &str, others: &[String]| others.iter().any(|other| Path::new(path).starts_with(other));
    let mut paths = [first, second].concat();
    paths.retain(|path| is_within(path, first) && is_within(path, second));
    paths.sort();
    paths.dedup();
    (!paths.is_empty()).then_some(paths)
}
