//! The errors of a failing workload, in a form that can be compared with those of others.

use std::ops::Deref;

use jiff::{SignedDuration, Timestamp};

use super::{Root, waiting::has_unreadable_crash};
use crate::{
    changes::{
        releases::{Release, fails_after_own_change},
        topics::Topic,
    },
    facts::{
        Index, Workload, metadata,
        stores::{is_store, spoken_by},
    },
    graph::{
        Edge, Relation,
        errors::{has_own_error, is_address, is_host, may_be_of_callee, only_server, recent_errors},
        peers::are_peers,
    },
    logs::{
        grouping::signature,
        protocols::Protocols,
        sampled::is_about_database,
        servers::{has_address, tells_of_absence},
        vocabulary::TERMS,
        wording::Wording,
    },
    model::{Cause, ResourceRef, settings::words, text::has_word, time::EFFECT_TIME},
    rules::dns,
};

pub(crate) struct Failure<'r> {
    pub problem: &'r Root,
    /// The position among all problems. Only [`Self::all`] sets it.
    pub position: usize,
    /// The earliest known start of any problem of the object.
    pub start: Timestamp,
    /// The start that the present state tells.
    pub latest_start: Timestamp,
    /// The root that has explained the failure in the last diagnosis.
    pub former: Option<ResourceRef>,
    /// The release after which the workload has begun to fail.
    pub release: Option<Release>,
    /// The problem is that of the cluster DNS, and stands for those of its clients.
    pub is_of_dns: bool,
    /// The deciding error comes first.
    pub errors: Vec<String>,
    wordings: Vec<Wording>,
    signature: Option<u64>,
    /// The server that the errors are about.
    pub server: Option<ResourceRef>,
    /// Those of the server that the errors are about.
    pub protocols: Protocols,
    pub has_address: bool,
    /// The program has crashed, and its log cannot tell why.
    pub lacks_log: bool,
}

impl Deref for Failure<'_> {
    type Target = Root;

    fn deref(&self) -> &Root {
        self.problem
    }
}

impl<'r> Failure<'r> {
    /// Returns the relevant problems, the earliest first.
    pub(super) fn all(index: &Index<'_>, problems: &'r [Root]) -> Vec<Self> {
        let relevant = problems.iter().enumerate().filter(|(_, it)| it.is_relevant());
        let mut all: Vec<_> = relevant
            .map(|(position, it)| Self {
                position,
                ..Self::of(index, it)
            })
            .collect();
        all.sort_by_key(|it| it.start);
        all
    }

    pub(super) fn of(index: &Index<'_>, problem: &'r Root) -> Self {
        let object = &problem.resource;
        let start = index.cluster.past.start_of(object, problem.start());
        let start = start.unwrap_or(index.now);
        let errors = recent_errors(index, problem);
        let own = [object.name.as_str(), object.namespace.as_str()];
        // The logger of `redis-exporter` names Redis in each line.
        let texts: Vec<String> = errors.iter().map(|it| it.replace(&object.name, "")).collect();
        let protocols = Protocols::named_in(texts.iter().map(String::as_str));
        let of_protocol = || only_server_with(index, object, &protocols);
        let of_database = || is_about_database(problem.cause).then(|| only_server(index, object))?;
        let former = former_root(index, object);
        // A member of a shared change can get a later start, and keeps its release.
        let change = former.as_ref().filter(|it| it.is_shared_change());
        let shared_since = change.and_then(|it| index.cluster.past.start_of(it, None));
        let max_lead = EFFECT_TIME + shared_since.map_or(SignedDuration::ZERO, |it| start.duration_since(it).abs());
        Self {
            problem,
            position: 0,
            lacks_log: has_unreadable_crash(index, problem),
            latest_start: problem.start().unwrap_or(index.now),
            former,
            release: index
                .workload(object)
                .and_then(|it| Release::before(index, it, start, max_lead)),
            is_of_dns: problem.cause == Cause::DNSResolutionFailed
                && !problem.affected.is_empty()
                && object.namespace == dns::reference(index).namespace,
            start,
            wordings: errors.iter().map(|it| Wording::of(it, &own)).collect(),
            signature: errors.first().map(|it| signature_without(it, &own)),
            has_address: errors.iter().any(|it| has_address(it)),
            server: problem.blames.clone().or_else(of_protocol).or_else(of_database),
            protocols,
            errors,
        }
    }

    /// Returns the objects that fail.
    pub(super) fn objects(&self) -> &[ResourceRef] {
        if self.is_of_dns {
            &self.affected
        } else {
            std::slice::from_ref(&self.resource)
        }
    }

    /// Returns whether the code of the workload has failed, whatever else fails at the same time.
    fn is_bug(&self) -> bool {
        let topic = self.errors.first().and_then(|it| Topic::of_line(it));
        matches!(topic, Some(Topic::Bug | Topic::Code))
    }

    /// Returns whether the errors are about a login or a certificate, which a server has checked.
    pub(super) fn is_refused(&self) -> bool {
        let mut topics = self.errors.iter().filter_map(|it| Topic::of_line(it));
        self.cause == Cause::DatabaseAuthenticationFailed || topics.any(|it| matches!(it, Topic::Login | Topic::Tls))
    }

    /// Returns whether a server does not respond, or requests fail, and nothing tells why.
    pub(super) fn has_lost_unknown_server(&self, index: &Index<'_>) -> bool {
        let mut neighbors = index.workloads_in(&self.resource.namespace);
        let is_measured = self.cause.is_measured();
        self.errors.first().map_or(is_measured, |it| tells_of_absence(it))
            && self.server.is_none()
            && !self.is_refused()
            && neighbors.all(|it| !is_store(it) || it.has_all_replicas())
    }

    /// Returns whether errors without an address can be about a store, and about no other one of
    /// the client's namespace.
    pub(super) fn can_mean(&self, index: &Index<'_>, store: &ResourceRef, protocols: &Protocols) -> bool {
        let mut neighbors = index.workloads_in(&self.resource.namespace).filter(|it| is_store(it));
        !self.has_address && !neighbors.any(|it| it.resource != *store && spoken_by(it).overlap(protocols))
    }

    /// Returns whether the cause can be outside of the workload, because that runs as before.
    pub(super) fn can_be_affected(&self, index: &Index<'_>) -> bool {
        let problem = self.problem;
        let has_changed = || fails_after_own_change(index, &problem.resource, self.start);
        is_of_client(problem.cause)
            && problem.is_relevant()
            && index.workload(&problem.resource).is_some_and(Workload::is_running)
            && !self.is_bug()
            && !has_changed()
    }

    /// Returns whether two failures have the same telling words, or the same server and protocol.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let has_same_server = self.server.is_some() && self.server == other.server;
        !self.has_other_server(other)
            && ((has_same_server && self.has_same_protocol(other))
                || other.wordings.iter().any(|it| self.has_wording(it)))
    }

    /// Each team can have its own server, so the same protocol alone links no failures.
    pub(super) fn has_same_protocol(&self, other: &Self) -> bool {
        // An address that leads to no known server can be that of another one.
        let is_comparable =
            |it: &Self| !it.is_refused() && (!it.has_address || it.server.as_ref().is_some_and(is_host));
        self.protocols.are_same_one(&other.protocols)
            && is_comparable(self)
            && is_comparable(other)
            && !self.has_other_server(other)
    }

    /// Returns whether the errors of a driver are not about a lost server with these protocols.
    /// It speaks another one, or reports what a server has answered, such as a duplicate key.
    pub(super) fn is_about_other_store(&self, lost: &Protocols) -> bool {
        if self.protocols.is_empty() || self.blames.is_some() {
            return false;
        }
        let lacks_server = is_about_database(self.cause) && self.cause != Cause::DatabaseAuthenticationFailed;
        let has_answer = !lacks_server && !self.errors.iter().any(|it| tells_of_absence(it));
        has_answer || (!lost.is_empty() && !lost.overlap(&self.protocols))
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
            return self.cause != Cause::ApplicationCrash;
        };
        let topic = Topic::of_line(error);
        !matches!(topic, Some(Topic::Login | Topic::Tls))
            && (self.cause != Cause::ApplicationCrash || tells_of_absence(error))
    }

    pub(super) fn names(&self, server: &ResourceRef) -> bool {
        self.errors.iter().any(|it| has_word(&it.to_lowercase(), &server.name))
    }

    /// Returns whether a program has crashed with errors in which nothing points to a server.
    pub(super) fn is_own_crash(&self) -> bool {
        let is_about_server = |error: &String| tells_of_absence(error) || TERMS.servers.occur_in(&words(error));
        self.cause == Cause::ApplicationCrash
            && has_own_error(self.problem)
            && !self.has_address
            && self.protocols.is_empty()
            && !self.errors.iter().any(is_about_server)
    }

    /// Returns whether a client that had lost its server now crashes with an unrelated error. That
    /// is another fault, which the acknowledgement of the server's outage must not hide.
    pub(super) fn has_next_fault(&self, index: &Index<'_>) -> bool {
        let is_own_bug = || {
            self.cause == Cause::ApplicationCrash
                && self.is_bug()
                && !self.has_address
                && !self.errors.iter().any(|it| tells_of_absence(it))
        };
        index.cluster.past.lost_server.contains(&self.resource) && (self.is_own_crash() || is_own_bug())
    }

    /// An IP address can be that of any name.
    fn has_other_server(&self, other: &Self) -> bool {
        let servers = self.server.as_ref().zip(other.server.as_ref());
        servers.is_some_and(|(own, other)| {
            own != other && !are_peers(own, other) && is_address(&own.name) == is_address(&other.name)
        })
    }
}

/// A further release ends a workload's part in a shared change.
fn former_root(index: &Index<'_>, object: &ResourceRef) -> Option<ResourceRef> {
    let past = &index.cluster.past;
    let revision = index.workload(object).and_then(|it| metadata::revision(it.metadata?));
    match past.parts.get(object) {
        Some((root, earlier)) if root.is_shared_change() && *earlier != revision => None,
        Some((root, _)) => Some(root.clone()),
        None => past.roots.get(object).cloned(),
    }
}

/// Returns whether a server can give its clients this cause, by failing or by refusing them.
pub(super) fn is_of_client(cause: Cause) -> bool {
    may_be_of_callee(cause) || matches!(cause, Cause::DatabaseAuthenticationFailed | Cause::CertificateUntrusted)
}

/// Returns the only server in the settings of a client that speaks one of these protocols.
fn only_server_with(index: &Index<'_>, client: &ResourceRef, protocols: &Protocols) -> Option<ResourceRef> {
    if protocols.is_empty() {
        return None;
    }
    let speaks = |edge: &Edge| {
        let spoken = Protocols::named_in([edge.to.name.as_str(), &edge.field]);
        spoken.with_ports(edge.port).overlap(protocols)
    };
    let calls = index.needs(client, Relation::Calls);
    let mut servers = calls.into_iter().filter(speaks).map(|edge| edge.to);
    let first = servers.next()?;
    servers.all(|it| it == first).then_some(first)
}

fn signature_without(error: &str, names: &[&str]) -> u64 {
    let is_name = |word: &&str| names.contains(&word.trim_matches(|c: char| c.is_ascii_punctuation()));
    let others: Vec<&str> = error.split([' ', '"']).filter(|word| !is_name(word)).collect();
    signature(&others.join(" "))
}
