//! The errors of a failing workload, in a form that can be compared with those of others.

use jiff::Timestamp;

use super::Root;
use crate::{
    changes::{releases::fails_after_own_change, topics::Topic},
    facts::{Index, Workload},
    graph::errors::{is_address, may_be_of_callee, only_server, recent_errors},
    logs::{grouping::signature, sampled::is_about_database, servers::tells_of_absence, wording::Wording},
    model::{Cause, ResourceRef},
};

pub(super) struct Failure<'r> {
    pub problem: &'r Root,
    pub start: Timestamp,
    /// The deciding error comes first.
    pub errors: Vec<String>,
    wordings: Vec<Wording>,
    signature: Option<u64>,
    /// The server that the errors are about.
    server: Option<ResourceRef>,
}

impl<'r> Failure<'r> {
    pub(super) fn of(index: &Index<'_>, problem: &'r Root) -> Self {
        let object = &problem.resource;
        let start = index.cluster.past.start_of(object, problem.start());
        let start = start.unwrap_or(index.now);
        let errors = recent_errors(index, problem);
        let own = [object.name.as_str(), object.namespace.as_str()];
        let of_database = || is_about_database(problem.cause).then(|| only_server(index, object))?;
        Self {
            problem,
            start,
            wordings: errors.iter().map(|it| Wording::of(it, &own)).collect(),
            signature: errors.first().map(|it| signature_without(it, &own)),
            errors,
            server: problem.blames.clone().or_else(of_database),
        }
    }

    /// Returns whether the code of the workload has failed, whatever else fails at the same time.
    fn is_bug(&self) -> bool {
        let topic = self.errors.first().and_then(|it| Topic::of_line(it));
        matches!(topic, Some(Topic::Bug | Topic::Code))
    }

    /// Returns whether the cause can be outside of the workload, because that runs as before.
    pub(super) fn can_be_affected(&self, index: &Index<'_>) -> bool {
        let problem = self.problem;
        let is_of_client = may_be_of_callee(problem.cause)
            || matches!(
                problem.cause,
                Cause::DatabaseAuthenticationFailed | Cause::CertificateUntrusted
            );
        let has_changed = || fails_after_own_change(index, &problem.resource, self.start);
        is_of_client
            && problem.is_relevant()
            && problem.part_of.is_none()
            && index.workload(&problem.resource).is_some_and(Workload::is_running)
            && !self.is_bug()
            && !has_changed()
    }

    pub(super) fn is_like(&self, other: &Self) -> bool {
        !self.has_other_server(other) && other.wordings.iter().any(|it| self.has_wording(it))
    }

    /// Returns whether the deciding errors differ only in numbers and their authors' names.
    pub(super) fn has_same_error(&self, other: &Self) -> bool {
        self.signature.is_some() && self.signature == other.signature && self.server == other.server
    }

    pub(super) fn has_wording(&self, other: &Wording) -> bool {
        self.wordings.iter().any(|own| own.is_like(other))
    }

    /// Each library has its own words for a lost server, so only another topic rules that out.
    pub(super) fn may_be_about_server(&self) -> bool {
        let Some(error) = self.errors.first() else {
            return self.problem.cause != Cause::ApplicationCrash;
        };
        let topic = Topic::of_line(error);
        !matches!(topic, Some(Topic::Login | Topic::Tls))
            && (self.problem.cause != Cause::ApplicationCrash || tells_of_absence(error))
    }

    /// An IP address can be that of any name.
    fn has_other_server(&self, other: &Self) -> bool {
        let servers = self.server.as_ref().zip(other.server.as_ref());
        servers.is_some_and(|(own, other)| own != other && is_address(&own.name) == is_address(&other.name))
    }
}

fn signature_without(error: &str, names: &[&str]) -> u64 {
    let is_name = |word: &&str| names.contains(&word.trim_matches(|c: char| c.is_ascii_punctuation()));
    let others: Vec<&str> = error.split([' ', '"']).filter(|word| !is_name(word)).collect();
    signature(&others.join(" "))
}

/// Groups items, each with at least one other that it is linked to.
pub(super) fn group<T>(items: Vec<T>, are_linked: impl Fn(&T, &T) -> bool) -> Vec<Vec<T>> {
    let mut groups: Vec<Vec<T>> = Vec::new();
    for item in items {
        let linked = groups.extract_if(.., |group| group.iter().any(|it| are_linked(it, &item)));
        let mut joined: Vec<T> = linked.flatten().collect();
        joined.push(item);
        groups.push(joined);
    }
    groups
}
