//! An established problem, and the things by which its further clients can be recognized.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};

use super::{Root, failure::Failure, fold::MAX_LEAD, stops, tenants, witnesses::MANY};
use crate::{
    facts::{
        Index, Workload,
        image::is_public_registry,
        stores::{protocols_of_store, spoken_by},
    },
    graph::{
        Edge, Relation,
        errors::{errors_since, is_address, is_host, ports},
        peers::have_same_domain,
    },
    logs::{built_in::connection_fault, pattern::ConnectionFault, protocols::Protocols, servers, wording::Wording},
    model::{
        Cause, FoldReason, Infrastructure, ResourceRef, Severity,
        text::has_word,
        time::{EFFECT_TIME, SAME_START},
    },
    rules::dns,
};

/// A problem with so many affected objects is an outage, as is a workload without a ready pod.
pub(super) const MIN_AFFECTED: usize = 2;
/// The errors of so many affected workloads stand for those of all.
const MAX_COMPARED: usize = 12;
/// Every other server has one of these ports.
const WEB_PORTS: [u16; 2] = [80, 443];

pub(super) struct Outage<'r> {
    pub position: usize,
    pub root: &'r Root,
    pub start: Timestamp,
    /// The root, and then the workloads that it has left without a ready pod.
    lost: Vec<Server>,
    /// The lost servers with their Services, and the other names under which clients know them.
    servers: BTreeSet<ResourceRef>,
    /// The hosts of the routes that have lost their backend. A team can give its route any host,
    /// so they explain only failures that begin with the outage, and have got a response.
    routes: BTreeSet<ResourceRef>,
    /// The affected workloads with their Services.
    affected: BTreeSet<ResourceRef>,
    /// The affected workloads with their errors.
    wordings: Vec<(ResourceRef, Wording)>,
    /// The servers in the errors of the affected workloads, with their ports.
    quoted: Vec<(String, Option<u16>)>,
    /// Each workload needs the cluster DNS, although none has it in its settings.
    is_of_dns: bool,
}

struct Server {
    resource: ResourceRef,
    protocols: Protocols,
    /// It is a workload without a ready pod.
    is_down: bool,
}

impl Server {
    fn of_root(index: &Index<'_>, root: &Root) -> Self {
        let is_down = index.workload(&root.resource).is_some_and(is_down);
        Self {
            resource: root.resource.clone(),
            protocols: protocols_of(index, root),
            is_down: is_down || root.cause == Cause::ScaledToZero,
        }
    }

    fn of_affected(workload: &Workload<'_>) -> Option<Self> {
        (is_down(workload) && !workload.services.is_empty()).then(|| Self {
            resource: workload.resource.clone(),
            protocols: protocols_of_store(workload),
            is_down: true,
        })
    }

    /// A server without a pod refuses nobody, so its clients only mention their login.
    fn fits(&self, failure: &Failure<'_>) -> bool {
        self.protocols.overlap(&failure.protocols) && (self.is_down || !failure.is_refused())
    }
}

impl<'r> Outage<'r> {
    pub(super) fn new(index: &Index<'_>, position: usize, root: &'r Root) -> Option<Self> {
        let workloads = || root.affected.iter().filter_map(|it| index.workload(it));
        let mut lost = vec![Server::of_root(index, root)];
        lost.extend(workloads().filter_map(Server::of_affected));
        let routes = lost_routes(index, &lost);
        // A node explains only its own pods, and the clients of those that were the last ones.
        let is_of_nodes = root.resource.kind == "Node" || root.cause == Cause::NodeGroupUnavailable;
        let is_wide = !is_of_nodes && root.affected.len() >= MIN_AFFECTED;
        let is_established = is_wide || !routes.is_empty() || lost.iter().any(|it| it.is_down);
        // Only its clients tell whether a stopped workload is needed.
        let is_severe = root.severity >= Severity::High || root.cause == Cause::ScaledToZero;
        let is_present = root.is_relevant() && root.expected.is_none() && !root.is_recalled;
        if !is_established || !is_severe || !is_present {
            return None;
        }
        let start = index.cluster.past.start_of(&root.resource, stops::start(index, root))?;
        let with_services = |object: &ResourceRef| {
            let services = index.users(object, Relation::Selects).iter();
            services.chain([object]).cloned().collect::<Vec<_>>()
        };
        let (mut wordings, mut quoted) = (Vec::new(), quoted_servers(root));
        // The workloads on a node have no error in common.
        let compared = if is_of_nodes { 0 } else { MAX_COMPARED };
        for workload in workloads().take(compared) {
            let own = &workload.resource;
            for error in errors_since(index, workload, start) {
                wordings.push((own.clone(), Wording::of(&error, &[own.name.as_str(), &own.namespace])));
                if has_word(&error, &root.resource.name) {
                    quoted.extend(servers::servers(&error));
                }
            }
        }
        let aliases = root.affected.iter().filter(|it| is_host(it)).cloned();
        let servers = lost.iter().flat_map(|it| with_services(&it.resource));
        Some(Self {
            position,
            root,
            start,
            servers: servers.chain(aliases).collect(),
            lost,
            affected: workloads().flat_map(|it| with_services(&it.resource)).collect(),
            routes,
            wordings,
            quoted,
            is_of_dns: dns::is_server(index, &root.resource),
        })
    }

    /// Returns whether the problem of a host or a registry is this one under a different name.
    pub(super) fn has_address_of(&self, other: &Root) -> bool {
        let Some(delay) = other.start().map(|it| it.duration_since(self.start)) else {
            return false;
        };
        let is_route = self.routes.iter().any(|it| it.name == other.resource.name)
            && !is_public_registry(&other.resource)
            && has_reached_router(other.evidence.iter().map(|it| it.text.as_str()));
        let is_ours = is_route || self.has_address(&other.resource);
        is_ours && (-MAX_LEAD..=SAME_START).contains(&delay)
    }

    /// Returns whether the errors of the clients of this named host tell that it has an IP address.
    fn has_address(&self, address: &ResourceRef) -> bool {
        self.is_named_host() && is_ip_address(address) && self.quoted.iter().any(|(name, _)| *name == address.name)
    }

    /// Returns whether no error tells the address of this named host, and a failure has its port.
    fn has_port_of(&self, failure: &Failure<'_>) -> bool {
        let is_quoted = |port: u16| !WEB_PORTS.contains(&port) && self.quoted.iter().any(|(_, it)| *it == Some(port));
        self.is_named_host()
            && failure.blames.as_ref().is_some_and(is_ip_address)
            && !self.quoted.iter().any(|(name, _)| is_address(name))
            && ports(failure).any(|port| is_quoted(port) || self.lost[0].protocols.has_port(port))
    }

    fn is_named_host(&self) -> bool {
        is_host(&self.root.resource) && !is_address(&self.root.resource.name)
    }

    /// Returns the link of a failure whose errors or settings name this outage.
    /// `calls` are the servers in the settings of the client.
    pub(super) fn link(&self, index: &Index<'_>, failure: &Failure<'_>, calls: &[Edge]) -> Option<FoldReason> {
        let (problem, delay) = (failure.problem, failure.start.duration_since(self.start));
        if delay < -MAX_LEAD {
            return None;
        }
        let is_ours = |object: &ResourceRef| self.servers.contains(object) || self.affected.contains(object);
        // A client whose deciding error names another server can still have older errors about this
        // one.
        let names_other = (problem.blames.as_ref()).is_some_and(|it| !is_ours(it) && !is_address(&it.name));
        let errors = failure.errors.iter().take(if names_other { 1 } else { usize::MAX });
        let is_mentioned =
            |server: &ResourceRef| is_host(server) && errors.clone().any(|it| has_word(it, &server.name));
        let is_named = problem.blames.as_ref().is_some_and(is_ours) || self.servers.iter().any(is_mentioned);
        let may_use_route = !self.routes.is_empty() && has_reached_router(failure.errors.iter().map(String::as_str));
        let names_route = || may_use_route && delay <= EFFECT_TIME && self.routes.iter().any(is_mentioned);
        // A server that checks a password works.
        let is_refused_login = problem.cause == Cause::DatabaseAuthenticationFailed;
        let names_address = || delay <= SAME_START && problem.blames.iter().any(|it| self.has_address(it));
        if !is_refused_login && (is_named || names_route() || names_address()) {
            return Some(FoldReason::NamedInError);
        }

        if failure.has_next_fault(index) {
            return None;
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
                .filter(|edge| self.servers.contains(&edge.to) || (may_use_route && self.routes.contains(&edge.to)))
        };
        let can_be_ours = |other: &ResourceRef| {
            let has_port = |edge: &Edge, port| edge.port.map_or(WEB_PORTS.contains(&port), |own| own == port);
            is_address(&other.name) && ports(problem).any(|port| server_calls().any(|edge| has_port(edge, port)))
        };
        if problem.blames.as_ref().is_some_and(|other| !can_be_ours(other)) {
            return None;
        }
        // The deciding line of a client changes while it fails and recovers. But failing
        // requests that only a guess has linked leave when they become critical.
        let is_guessed = problem.cause.is_measured() && problem.guessed_causes.contains(&self.root.resource);
        if failure.former.as_ref() == Some(&self.root.resource) && !is_guessed {
            let is_part = index.cluster.past.parts.contains_key(&problem.resource);
            return Some(if is_part {
                FoldReason::SameError
            } else {
                FoldReason::Dependency
            });
        }
        let is_client = server_calls().next().is_some();
        let is_prompt_client = is_client && delay <= MAX_LEAD && !is_refused_login;
        let names_server = || self.lost.iter().any(|it| failure.names(&it.resource));
        let is_about_server = is_prompt_client && (failure.may_be_about_server() || names_server());
        let is_configured = || self.lost.iter().any(|it| self.is_configured(it, failure, delay));
        let protocols = || Protocols::union(self.lost.iter().map(|it| &it.protocols));
        if (is_about_server || is_configured()) && !failure.is_about_other_store(&protocols()) {
            return Some(FoldReason::Dependency);
        }
        // The same error names a shared error. It tells nothing about the server of its author.
        let is_alike = (is_client || !is_server) && self.has_error_of(failure, delay);
        is_alike.then_some(FoldReason::SameError)
    }

    /// Returns whether the protocol, the words or the time of a failure suggest this outage.
    pub(super) fn may_explain(&self, index: &Index<'_>, failure: &Failure<'_>) -> bool {
        let delay = failure.start.duration_since(self.start);
        let has_no_calls = || index.needs(&failure.resource, Relation::Calls).is_empty();
        delay >= -MAX_LEAD
            && ((delay <= SAME_START && self.has_port_of(failure))
                || self.lost.iter().any(|it| self.may_be_meant(index, it, failure, delay))
                || (failure.blames.is_none() && self.has_error_of(failure, delay))
                || (self.coincides_with(failure) && has_no_calls() && failure.has_lost_unknown_server(index)))
    }

    fn has_error_of(&self, failure: &Failure<'_>, delay: SignedDuration) -> bool {
        // One team must not draw the failures of others into its incident by logging their errors.
        let alike = self.wordings.iter().filter(|(_, it)| failure.has_wording(it));
        let mut witnesses = alike.map(|(author, _)| author).peekable();
        let root = &self.root.resource;
        let is_shared =
            root.namespace.is_empty() && witnesses.peek().is_some() && tenants::is_widespread(root, &self.affected);
        (is_shared || tenants::are_believed(witnesses, &failure.resource)) && delay <= EFFECT_TIME
    }

    /// Returns whether errors name only a kind of server, and the settings have this one for it.
    fn is_configured(&self, server: &Server, failure: &Failure<'_>, delay: SignedDuration) -> bool {
        server.fits(failure)
            && failure.server.as_ref().is_some_and(|it| self.servers.contains(it))
            && delay <= EFFECT_TIME
    }

    /// Returns whether errors that name only a kind of server can be about this one.
    fn may_be_meant(&self, index: &Index<'_>, server: &Server, failure: &Failure<'_>, delay: SignedDuration) -> bool {
        let client = &failure.resource;
        if !server.fits(failure) {
            return false;
        }
        if let Some(configured) = &failure.server {
            return have_same_domain(configured, &server.resource) && delay <= EFFECT_TIME;
        }
        // The address is in a Secret. A team's own server explains nothing in other namespaces.
        let has_other_users = if server.resource == self.root.resource {
            tenants::are_believed(&self.affected, client)
        } else {
            tenants::are_believed(index.callers(&server.resource), client)
        };
        let is_shared = has_other_users || tenants::are_believed([&server.resource], client);
        is_shared && failure.can_mean(index, &server.resource, &server.protocols) && delay <= SAME_START
    }

    /// Returns whether this outage is wide, and began with a failure that names no server.
    fn coincides_with(&self, failure: &Failure<'_>) -> bool {
        let delay = failure.start.duration_since(self.start);
        let root = &self.root.resource;
        let workloads = || {
            self.affected
                .iter()
                .filter(|it| it.kind != "Service" && it.namespace != root.namespace)
        };
        let limit = if workloads().count() >= MANY && !failure.errors.is_empty() {
            SAME_START
        } else {
            MAX_LEAD
        };
        let is_server = self.lost[0].is_down || self.is_of_dns || self.root.cause == Cause::DependencyUnavailable;
        // Each call begins with a lookup, whatever its protocol and its address are.
        let can_be_ours = self.is_of_dns || (failure.protocols.is_empty() && !failure.has_address);
        is_server && can_be_ours && tenants::is_widespread(root, workloads()) && (-MAX_LEAD..=limit).contains(&delay)
    }
}

fn is_ip_address(host: &ResourceRef) -> bool {
    is_host(host) && is_address(&host.name)
}

fn is_down(workload: &Workload<'_>) -> bool {
    workload.is_running() && workload.ready == 0
}

/// Returns the hosts of the routes that lead to the lost servers, and to no ready pod.
fn lost_routes(index: &Index<'_>, lost: &[Server]) -> BTreeSet<ResourceRef> {
    let losses = lost.iter().flat_map(|Server { resource, .. }| {
        let all = index.losses(&resource.namespace).iter();
        all.filter(move |it| {
            it.entrance == *resource || it.services.contains(resource) || it.workloads.contains(resource)
        })
    });
    let hosts = losses.filter(|it| it.period.until.is_none()).flat_map(|it| &it.host);
    hosts.map(|it| Infrastructure::Host.named(it)).collect()
}

/// A router answers for a backend without pods, so a host that takes no connection is elsewhere.
fn has_reached_router<'e>(errors: impl Iterator<Item = &'e str>) -> bool {
    use ConnectionFault::{ConnectTimeout, Refused, UnansweredLookup, Unreachable, Unresolved};
    let mut faults = errors.filter_map(connection_fault);
    !faults.any(|it| {
        matches!(
            it,
            ConnectTimeout | Refused | UnansweredLookup | Unreachable | Unresolved
        )
    })
}

/// Returns the servers in the quoted errors of a problem, with their ports.
fn quoted_servers(problem: &Root) -> Vec<(String, Option<u16>)> {
    problem
        .evidence
        .iter()
        .flat_map(|it| servers::servers(&it.text))
        .collect()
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
