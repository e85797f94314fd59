//! An established problem, and the things by which its further clients can be recognized.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};

use super::{
    Root,
    failure::Failure,
    fold::MAX_LEAD,
    shared::{MANY, SAME_START},
};
use crate::{
    changes::releases::Release,
    facts::{Index, Workload, service::offered_ports, stores::is_store},
    graph::{
        Edge, Relation, claims,
        errors::{errors_since, is_address, is_host, ports},
        peers::have_same_domain,
    },
    logs::{protocols::Protocols, servers, wording::Wording},
    model::{Cause, FoldReason, Infrastructure, ResourceRef, Severity, text::has_word},
    rules::dns,
};

/// Others follow a problem with so many affected objects, or a workload without a ready pod.
pub(super) const MIN_AFFECTED: usize = 2;
/// The errors of so many affected workloads stand for those of all.
const MAX_COMPARED: usize = 12;
/// The same error can have another cause if it begins later than this.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(15);
/// Every other server has one of these ports.
const WEB_PORTS: [u16; 2] = [80, 443];

pub(super) struct Outage<'r> {
    pub position: usize,
    pub root: &'r Root,
    pub start: Timestamp,
    /// The root is a workload without a ready pod.
    is_down: bool,
    /// The failed server with its Services, and the other names under which clients know it.
    servers: BTreeSet<ResourceRef>,
    /// The hosts of the routes that have lost their backend. A team can give its route any host,
    /// so they explain only failures that begin with the outage.
    routes: BTreeSet<ResourceRef>,
    /// The affected workloads with their Services.
    affected: BTreeSet<ResourceRef>,
    /// The affected workloads with their errors.
    wordings: Vec<(ResourceRef, Wording)>,
    /// The servers in the errors of the affected workloads, with their ports.
    quoted: Vec<(String, Option<u16>)>,
    /// Those of the failed server.
    protocols: Protocols,
    /// Each workload needs the cluster DNS, although none has it in its settings.
    is_of_dns: bool,
}

impl<'r> Outage<'r> {
    pub(super) fn new(index: &Index<'_>, position: usize, root: &'r Root) -> Option<Self> {
        let is_down = index
            .workload(&root.resource)
            .is_some_and(|it| it.is_running() && it.ready == 0);
        let is_established = is_down || root.affected.len() >= MIN_AFFECTED;
        // A node explains only its own pods, and their callers follow those.
        let is_of_nodes = root.resource.kind == "Node" || root.cause == Cause::NodeGroupUnavailable;
        let is_present = root.expected.is_none() && root.part_of.is_none() && root.severity >= Severity::High;
        if !is_established || is_of_nodes || !is_present || !root.is_relevant() {
            return None;
        }
        let start = index.cluster.past.start_of(&root.resource, root.start())?;
        let with_services = |object: &ResourceRef| {
            let services = index.users(object, Relation::Selects).iter();
            services.chain([object]).cloned().collect::<Vec<_>>()
        };
        let workloads = || root.affected.iter().filter_map(|it| index.workload(it));
        let (mut wordings, mut quoted) = (Vec::new(), quoted_servers(root));
        for workload in workloads().take(MAX_COMPARED) {
            let own = &workload.resource;
            for error in errors_since(index, workload, start) {
                wordings.push((own.clone(), Wording::of(&error, &[own.name.as_str(), &own.namespace])));
                if has_word(&error, &root.resource.name) {
                    quoted.extend(servers::servers(&error));
                }
            }
        }
        let aliases = root.affected.iter().filter(|it| is_host(it)).cloned();
        let losses = index.losses(&root.resource.namespace).iter();
        let lost = losses.filter(|it| it.period.until.is_none() && it.workloads.contains(&root.resource));
        let routes = lost.filter_map(|it| Some(Infrastructure::Host.named(it.host.as_ref()?)));
        Some(Self {
            position,
            root,
            start,
            is_down,
            servers: with_services(&root.resource).into_iter().chain(aliases).collect(),
            affected: workloads().flat_map(|it| with_services(&it.resource)).collect(),
            routes: routes.collect(),
            wordings,
            quoted,
            protocols: protocols_of(index, root),
            is_of_dns: dns::is_server(index, &root.resource),
        })
    }

    /// Returns whether the problem of another host is this one under a different name.
    pub(super) fn has_address_of(&self, other: &Root) -> bool {
        let Some(delay) = other.start().map(|it| it.duration_since(self.start)) else {
            return false;
        };
        let is_ours = self.routes.contains(&other.resource) || self.has_address(&other.resource, other);
        is_ours && (-MAX_LEAD..=SAME_START).contains(&delay)
    }

    /// Returns whether an IP address in the errors of a problem is that of this named host. Unless
    /// other errors tell the address of the host, its port decides.
    fn has_address(&self, address: &ResourceRef, problem: &Root) -> bool {
        let host = &self.root.resource;
        if !is_host(host) || is_address(&host.name) || !is_address(&address.name) {
            return false;
        }
        let mut known = self
            .quoted
            .iter()
            .map(|(name, _)| name)
            .filter(|it| is_address(it))
            .peekable();
        if known.peek().is_some() {
            return known.any(|it| *it == address.name);
        }
        let mut ports = quoted_servers(problem).into_iter().filter_map(|(_, port)| port);
        let is_quoted = |port: u16| !WEB_PORTS.contains(&port) && self.quoted.iter().any(|(_, it)| *it == Some(port));
        ports.any(|port| is_quoted(port) || self.protocols.has_port(port))
    }

    /// `calls` are the servers in the settings of the client.
    pub(super) fn link(&self, index: &Index<'_>, failure: &Failure<'_>, calls: &[Edge]) -> Option<FoldReason> {
        let (problem, delay) = (failure.problem, failure.start.duration_since(self.start));
        if delay < -MAX_LEAD {
            return None;
        }
        let is_ours = |object: &ResourceRef| self.servers.contains(object) || self.affected.contains(object);
        let is_mentioned =
            |server: &ResourceRef| is_host(server) && failure.errors.iter().any(|it| has_word(it, &server.name));
        let is_named = problem.blames.as_ref().is_some_and(is_ours) || self.servers.iter().any(is_mentioned);
        let names_route = || delay <= MAX_DELAY && self.routes.iter().any(is_mentioned);
        // A server that checks a password works.
        let is_refused_login = problem.cause == Cause::DatabaseAuthenticationFailed;
        let names_address = || delay <= SAME_START && problem.blames.iter().any(|it| self.has_address(it, problem));
        if !is_refused_login && (is_named || names_route() || names_address()) {
            return Some(FoldReason::NamedInError);
        }

        // The workloads of one error stay together when its server becomes known.
        let former = |workload| index.cluster.past.roots.get(workload).filter(|it| it.is_shared_error());
        let own = former(&problem.resource);
        let is_server = !self.root.resource.is_shared_error();
        if is_server && own.is_some() && self.affected.iter().any(|it| former(it) == own) {
            return Some(FoldReason::SameError);
        }
        if self.is_of_dns && failure.errors.iter().any(|it| dns::tells_of_lookup(it)) {
            return Some(FoldReason::Dependency);
        }

        let server_calls = || {
            calls
                .iter()
                .filter(|edge| self.servers.contains(&edge.to) || self.routes.contains(&edge.to))
        };
        let can_be_ours = |other: &ResourceRef| {
            let has_port = |edge: &Edge, port| edge.port.map_or(WEB_PORTS.contains(&port), |own| own == port);
            is_address(&other.name) && ports(problem).any(|port| server_calls().any(|edge| has_port(edge, port)))
        };
        if problem.blames.as_ref().is_some_and(|other| !can_be_ours(other)) {
            return None;
        }
        // The deciding line of a client changes while it fails and recovers.
        let has_belonged = index.cluster.past.roots.get(&problem.resource) == Some(&self.root.resource);
        let is_prompt_client = server_calls().next().is_some() && delay <= MAX_LEAD && !is_refused_login;
        let is_about_server = is_prompt_client && (failure.may_be_about_server() || failure.names(&self.root.resource));
        if has_belonged || is_about_server || self.is_meant_by(index, failure, delay) {
            return Some(FoldReason::Dependency);
        }

        // One team must not draw the failures of others into its incident by logging their errors.
        let alike = self.wordings.iter().filter(|(_, it)| failure.has_wording(it));
        let mut witnesses = alike.map(|(author, _)| author).peekable();
        let is_shared = self.root.resource.namespace.is_empty() && witnesses.peek().is_some();
        let is_alike = is_shared || claims::are_enough(witnesses, &problem.resource);
        (is_alike && delay <= MAX_DELAY).then_some(FoldReason::SameError)
    }

    /// Returns whether errors that name only a kind of server are about this one.
    fn is_meant_by(&self, index: &Index<'_>, failure: &Failure<'_>, delay: SignedDuration) -> bool {
        // A server without a pod refuses nobody, so its clients only mention their login.
        if !self.protocols.overlap(&failure.protocols) || (failure.is_refused() && !self.is_down) {
            return false;
        }
        if let Some(configured) = &failure.server {
            let is_ours = self.servers.contains(configured) || have_same_domain(configured, &self.root.resource);
            return is_ours && delay <= MAX_DELAY;
        }
        // The address is in a Secret. A team's own server explains nothing in other namespaces.
        let client = &failure.problem.resource;
        let is_shared = claims::are_enough(&self.affected, client) || claims::has_say(&self.root.resource, client);
        let mut neighbors = index.workloads_in(&client.namespace).filter(|it| is_store(it));
        let has_own = neighbors.any(|it| it.resource != self.root.resource && spoken_by(it).overlap(&self.protocols));
        is_shared && !has_own && !failure.has_address && delay <= SAME_START
    }

    /// Returns whether this outage is wide, and began with the loss of an unknown server.
    pub(super) fn coincides_with(&self, failure: &Failure<'_>) -> bool {
        let delay = failure.start.duration_since(self.start);
        let workloads = || {
            self.affected
                .iter()
                .filter(|it| it.kind != "Service" && !claims::has_say(it, &self.root.resource))
        };
        let namespaces: BTreeSet<_> = workloads().map(|it| &it.namespace).collect();
        let limit = if workloads().count() >= MANY {
            SAME_START
        } else {
            MAX_LEAD
        };
        let is_server = self.is_down || self.is_of_dns || self.root.cause == Cause::DependencyUnavailable;
        is_server
            && namespaces.len() > 1
            && (-MAX_LEAD..=limit).contains(&delay)
            && (failure.protocols.is_empty() || self.is_of_dns)
    }

    /// A release during an outage can have a fault of its own.
    pub(super) fn has_released(&self, index: &Index<'_>, client: &ResourceRef) -> bool {
        let duration = index.age(self.start).max(SignedDuration::ZERO);
        let client = index.workload(client);
        client.is_some_and(|it| Release::before(index, it, index.now, duration).is_some())
    }
}

/// Returns the servers in the quoted errors of a problem, with their ports.
fn quoted_servers(problem: &Root) -> Vec<(String, Option<u16>)> {
    problem
        .evidence
        .iter()
        .flat_map(|it| servers::servers(&it.text))
        .collect()
}

fn spoken_by(server: &Workload<'_>) -> Protocols {
    let offered = server.services.iter().flat_map(|it| offered_ports(it));
    let ports = offered.filter_map(|it| u16::try_from(it.port).ok());
    Protocols::named_in(server.image().into_iter().chain([server.resource.name.as_str()])).with_ports(ports)
}

/// Only the errors of its clients tell what an outside host speaks.
fn protocols_of(index: &Index<'_>, root: &Root) -> Protocols {
    if let Some(server) = index.workload(&root.resource) {
        return spoken_by(server);
    }
    if !is_host(&root.resource) && root.resource.kind != "Service" {
        return Protocols::default();
    }
    let quotes = root.evidence.iter().map(|it| it.text.as_str());
    let ports = quoted_servers(root).into_iter().filter_map(|(_, port)| port);
    Protocols::named_in(quotes.chain([root.resource.name.as_str()])).with_ports(ports)
}
