//! Moves each problem that another one explains to the affected objects of its root.

use std::{
    cmp::{Ordering, Reverse},
    collections::HashMap,
};

use jiff::SignedDuration;
use opsdeck_api::{Phrase, WorkloadKind, phrase};

use super::{
    Effect, Root, autoscalers,
    failure::Failure,
    tenants::{self, is_claim},
    vetoes::has_failed_release,
    workers,
};
use crate::{
    changes::releases::fails_after_own_change,
    facts::{
        Index, Workload,
        pod::{is_ready, node_name, ready_since},
        pod_context::needs_check,
        stores::protocols_of_store,
    },
    graph::{
        Relation,
        errors::{has_own_error, is_address, is_host, may_be_of_callee, only_server, target},
    },
    logs::built_in::connection_fault,
    model::{Basis, Cause, Depth, FoldReason, ResourceRef, Severity, time::MARGIN},
    rules::settle::{has_settled, is_premature},
};

/// Explains why workloads that call nothing are affected.
const BLOCKING_WEBHOOK: &str = " As a result, an admission webhook does not answer, and new pods are refused.";
/// Clients can fail this long before the status of their server shows its failure.
pub(super) const MAX_LEAD: SignedDuration = SignedDuration::from_mins(2);
/// Fewer failed connections are routine.
const MIN_REPEATS: usize = 3;

/// Expects the most likely root cause first.
pub(super) fn fold(index: &Index<'_>, problems: Vec<Root>) -> Vec<Root> {
    let (explanations, links): (Vec<_>, Vec<_>) = explanations(index, &problems).into_iter().map(Option::unzip).unzip();
    let explanations = without_hiding(&problems, explanations);
    let roots: Vec<usize> = (0..problems.len())
        .map(|position| root_of(&explanations, &problems, position))
        .collect();
    let mut blocks_webhook = vec![false; problems.len()];
    let mut kept: Vec<Option<Root>> = problems.into_iter().map(Some).collect();
    for (position, root_position) in roots.into_iter().enumerate() {
        if position == root_position {
            continue;
        }
        let effect = kept[position].take();
        let (Some(root), Some(effect), Some(link)) = (&mut kept[root_position], effect, links[position]) else {
            continue;
        };
        let is_webhook = effect.cause == Cause::AdmissionWebhookUnavailable && root.cause != effect.cause;
        if is_webhook && !blocks_webhook[root_position] {
            blocks_webhook[root_position] = true;
            root.symptom.detail = phrase!("{}{BLOCKING_WEBHOOK:tr}", root.detail);
        }
        autoscalers::add_maximum(index, root, &effect);
        absorb(index, root, effect, link);
    }
    kept.into_iter().flatten().collect()
}

/// Makes a problem an effect of another one.
pub(super) fn absorb(index: &Index<'_>, root: &mut Root, effect: Root, link: FoldReason) {
    // The severity is that of the worst effect, but routine work must not raise it.
    if effect.expected.is_none() || root.expected.is_some() {
        root.symptom.severity = root.severity.max(effect.severity);
    }
    // A cause that seems new or harmless must not hide an effect that has lasted.
    if has_settled(index, &effect) {
        root.symptom.is_overdue = true;
        let is_of_client = effect.resource != root.resource && may_be_of_callee(effect.cause);
        let is_covered = is_of_client && root.expected.is_some_and(|it| it.reason.covers_clients());
        if effect.expected.is_none() && !is_covered {
            root.expected = None;
        }
    }
    let is_member = matches!(link, FoldReason::SameChange | FoldReason::SameError);
    if is_member && root.resource.has_parts() && !effect.is_recalled {
        root.add_part(&effect);
    }
    let is_present = !effect.is_recalled && effect.serving_since.is_none();
    let own_facts = || {
        effect
            .evidence
            .iter()
            .filter(|it| it.object.namespace == effect.resource.namespace)
    };
    let fact = own_facts().find(|it| it.is_from_log()).or(own_facts().next());
    root.effects.push(Effect {
        resource: effect.resource.clone(),
        cause: effect.cause,
        severity: effect.severity,
        detail: effect.detail.clone(),
        fact: fact.map(|it| it.text.clone()),
        link,
        failing_since: if is_present { effect.start() } else { None },
    });
    root.effects.extend(effect.effects);

    let (root, effect) = (&mut root.symptom, effect.symptom);
    if root.resource == effect.resource {
        let known: Vec<Phrase> = root.evidence.iter().map(|evidence| evidence.text.clone()).collect();
        let others = effect.evidence.into_iter();
        root.evidence
            .extend(others.filter(|other| !known.contains(&other.text)));
    }
    root.affected.push(effect.resource);
    root.affected.extend(effect.affected);
}

/// Returns for each problem the position of the one that explains it, and the link to that.
fn explanations(index: &Index<'_>, problems: &[Root]) -> Vec<Option<(usize, FoldReason)>> {
    let mut with_effect_on: HashMap<&ResourceRef, Vec<usize>> = HashMap::new();
    // A problem that is not shown must not hide another one.
    let relevant = problems
        .iter()
        .enumerate()
        .filter(|(_, it)| it.is_relevant() && !it.is_recalled);
    for (position, problem) in relevant {
        for resource in [&problem.resource].into_iter().chain(&problem.affected) {
            with_effect_on.entry(resource).or_default().push(position);
        }
    }
    let explanation = |(position, problem): (usize, &Root)| {
        if !problem.is_relevant() {
            return None;
        }
        let first = |objects: &[ResourceRef], fits: &dyn Fn(usize) -> bool| {
            let others = objects.iter().flat_map(|object| {
                let all = with_effect_on.get(object).into_iter().flatten().copied();
                all.filter(move |other| !is_beyond_node(index, &problems[*other], object, problem))
            });
            let others = others.filter(|other| *other != position && fits(*other));
            others
                .filter(|other| !is_independent(index, problem, &problems[*other]))
                .min()
        };
        let is_deeper = |other: usize| match problems[other].cause.info().depth.cmp(&problem.cause.info().depth) {
            Ordering::Greater => true,
            Ordering::Equal if problem.cause == Cause::DependencyUnavailable => true,
            // The failed lookups of clients stay with the failure of the DNS server, also after it.
            Ordering::Equal
                if problem.cause == Cause::DNSResolutionFailed
                    && problem.consequence_of.contains(&problem.resource) =>
            {
                true
            }
            // The runs of a CronJob can fail in different ways. They are one problem.
            Ordering::Equal => {
                problem.resource.kind == "CronJob" && problems[other].resource == problem.resource && other < position
            }
            Ordering::Less => false,
        };
        // A server with ready pods explains only the errors that name it.
        let is_failing =
            |other: usize| problems[other].severity >= Severity::High && problems[other].expected.is_none();
        if let Some(other) = first(std::slice::from_ref(&problem.resource), &is_deeper) {
            return Some((other, FoldReason::DeeperCause));
        }
        if let Some(other) = first(&failed_dependencies(index, problem), &|_| true) {
            return Some((other, FoldReason::Dependency));
        }
        let named = problem.blames.as_ref().map(|server| index.with_backends(server));
        if let Some(other) = first(&named.unwrap_or_default(), &is_failing) {
            return Some((other, FoldReason::NamedInError));
        }
        let has_same_load = |other: usize| autoscalers::explains(index, &problems[other], problem);
        if let Some(other) = first(&autoscalers::partners(index, problem), &has_same_load) {
            return Some((other, FoldReason::SameLoad));
        }
        let has_stopped = |other: usize| workers::explains(index, &problems[other], problem);
        let other = first(&workers::named(index, problem), &has_stopped)?;
        Some((other, FoldReason::Dependency))
    };
    problems.iter().enumerate().map(explanation).collect()
}

/// Returns whether the problem of a node would explain more than its own pods, by way of a workload
/// that has one of them.
fn is_beyond_node(index: &Index<'_>, node: &Root, workload: &ResourceRef, problem: &Root) -> bool {
    let is_of_nodes = node.resource.kind == "Node" || node.cause == Cause::NodeGroupUnavailable;
    if !is_of_nodes {
        return false;
    }
    let Some(workload) = index.workload(workload) else {
        return false;
    };
    let is_own = |name: &str| node.concerns().any(|it| it.key() == ("Node", "", name));
    // The replacements of other workloads start elsewhere, and their peers can lose a quorum.
    let stays = WorkloadKind::runs_per_node(&workload.resource.kind);
    let mut failing = workload
        .pods
        .iter()
        .filter(|pod| !is_ready(pod) && needs_check(index, pod));
    problem.resource.kind == "Node" || (stays && failing.any(|pod| node_name(pod).is_some_and(|it| !is_own(it))))
}

/// Returns whether a problem began while a workload that serves again had no ready pod.
fn began_before_repair(index: &Index<'_>, problem: &Root, repaired: &Root) -> bool {
    let pods = index.workload(&repaired.resource).into_iter().flat_map(|it| &it.pods);
    let times = pods.filter_map(|pod| ready_since(pod)).min().zip(problem.start());
    times.is_some_and(|(ready, start)| start.duration_since(ready) <= MARGIN)
}

/// Returns whether a problem has a reason of its own, although it is linked to another one.
fn is_independent(index: &Index<'_>, problem: &Root, other: &Root) -> bool {
    if has_settled(index, problem) && is_premature(index, other) {
        return true;
    }
    // A stuck rollout beside pods that serve does not make their clients fail.
    let serves = index.workload(&other.resource).is_some_and(|it| it.ready > 0);
    let is_harmless = serves
        && other.severity < Severity::High
        && !may_be_of_callee(other.cause)
        && !began_before_repair(index, problem, other);
    // The logs of one namespace must not end the time that another one has.
    let has_time = problem.expected.is_none() && other.expected.is_some_and(|it| !it.reason.covers_clients());
    if (problem.cause == Cause::DependencyUnavailable && is_harmless) || (is_claim(problem, other) && has_time) {
        return true;
    }
    let is_client = problem.resource != other.resource && may_be_of_callee(problem.cause);
    let outage = index
        .workload(&other.resource)
        .and(index.cluster.past.start_of(&other.resource, other.start()));
    if fails_by_itself(index, problem, other) || (is_client && has_failed_release(index, &problem.resource, outage)) {
        return true;
    }
    let is_foreign = other.resource.namespace != problem.resource.namespace;
    let starts = problem.start().zip(other.start());
    let is_older = starts.is_some_and(|(own, other)| other.duration_since(own) > MAX_LEAD);
    let is_stopped_node = matches!(other.cause, Cause::KubeletUnavailable | Cause::NodeGroupUnavailable);
    let is_far =
        is_claim(problem, other) || is_stopped_node || (is_foreign && other.cause == Cause::DependencyUnavailable);
    is_far && (has_own_error(problem) || (is_older && problem.blames.is_none() && problem.cause != Cause::UnknownCause))
}

/// Returns whether a client has failed at another time than its server, with an unrelated error.
fn fails_by_itself(index: &Index<'_>, client: &Root, server: &Root) -> bool {
    let Some(workload) = index.workload(&server.resource) else {
        return false;
    };
    if client.resource == server.resource || !may_be_of_callee(client.cause) {
        return false;
    }
    let (past, failure) = (&index.cluster.past, Failure::of(index, client));
    if failure.has_next_fault(index) && !failure.names(&server.resource) {
        return true;
    }
    let outage = past.start_of(&server.resource, server.start());
    let is_simultaneous = outage.is_none_or(|it| failure.start.duration_since(it).abs() <= MARGIN);
    let has_belonged = past.roots.get(&client.resource) == Some(&server.resource)
        && !fails_after_own_change(index, &client.resource, client.start().unwrap_or(index.now));
    let is_unrelated = (failure.is_own_crash() && !failure.names(&server.resource))
        || (workload.ready == 0 && failure.is_about_other_store(&protocols_of_store(workload)));
    is_unrelated && !is_simultaneous && !has_belonged
}

/// Drops the links to a less severe problem of another namespace. A team's logs must not raise the
/// severity there, and its outage must not end in an incident that pages nobody.
fn without_hiding(problems: &[Root], explanations: Vec<Option<usize>>) -> Vec<Option<usize>> {
    let links = || explanations.iter().copied().zip(problems);
    let trusted: Vec<_> = links()
        .map(|(other, it)| other.filter(|other| !is_claim(it, &problems[*other])))
        .collect();
    let root = |position| root_of(&trusted, problems, position);
    let mut severities: Vec<_> = problems.iter().map(|problem| problem.severity).collect();
    for (position, problem) in problems.iter().enumerate() {
        severities[root(position)] = severities[root(position)].max(problem.severity);
    }
    // The last problem of the chain can be more severe than the next one.
    let is_covered = |position: usize, other: usize| {
        let last = Some(root_of(&explanations, problems, other)).filter(|last| *last != position);
        severities[root(position)] <= severities[root(other)].max(severities[root(last.unwrap_or(other))])
    };
    let kept = |(position, other): (usize, &Option<usize>)| other.filter(|other| is_covered(position, *other));
    explanations.iter().enumerate().map(kept).collect()
}

/// Returns the objects that a failing workload needs. Leaves out workloads with ready pods.
fn failed_dependencies(index: &Index<'_>, problem: &Root) -> Vec<ResourceRef> {
    let is_effect = matches!(problem.cause.info().depth, Depth::Effect | Depth::Symptom);
    // A pool also runs empty while its database is gone.
    let can_follow =
        (is_effect && problem.cause != Cause::DeletionStuck) || problem.cause == Cause::DatabaseConnectionsExhausted;
    let mut dependencies = problem.consequence_of.clone();
    if can_follow && let Some(workload) = index.workload(&problem.resource) {
        // An error that names one server speaks against those of other teams, and one that names
        // an outside host against all.
        let is_possible = |callee: &ResourceRef| match &problem.blames {
            Some(named) if is_host(named) && !is_address(&named.name) => false,
            Some(_) => tenants::are_believed([&problem.resource], callee),
            None => true,
        };
        dependencies.extend(index.callees(workload).into_iter().filter(is_possible));
        if problem.cause == Cause::InitContainerFailed {
            let jobs = index.needs(&problem.resource, Relation::WaitsFor).into_iter();
            dependencies.extend(jobs.map(|edge| edge.to));
        }
    }
    dependencies.extend(problem.blames.iter().flat_map(|target| index.with_backends(target)));
    if can_follow {
        let ready = dependencies
            .iter()
            .filter_map(|it| index.workload(it))
            .filter(|it| it.ready > 0);
        let behind: Vec<_> = ready.flat_map(|it| unreachable_from(index, it)).collect();
        if !behind.is_empty() && !has_own_error(problem) {
            dependencies.extend(behind);
        }
    }
    // One pod of the network plugin serves each node.
    if problem.cause.info().basis != Basis::Verdict && problem.cause != Cause::NodeNetworkUnavailable {
        dependencies.retain(|resource| index.workload(resource).is_none_or(|workload| workload.ready == 0));
    }
    dependencies
}

/// Returns the workloads that a connection pooler or a proxy keeps failing to reach. Its clients
/// then fail for the lack of those.
fn unreachable_from(index: &Index<'_>, proxy: &Workload<'_>) -> Vec<ResourceRef> {
    let containers = index.cluster.log_counts.containers(&proxy.resource);
    let messages = containers.flat_map(|(_, counts)| counts.messages().map(|(_, it)| it));
    let repeated = messages.filter(|it| it.is_open() && it.goes_on(index.now, MIN_REPEATS));
    let failures = repeated.filter(|it| connection_fault(it.line()).is_some());
    let servers =
        failures.filter_map(|it| target(index, proxy, it.line()).or_else(|| only_server(index, &proxy.resource)));
    let backends = servers.flat_map(|it| index.with_backends(&it));
    backends.filter(|it| index.workload(it).is_some()).collect()
}

/// Follows the explanations of a problem to the last one.
fn root_of(explanations: &[Option<usize>], problems: &[Root], position: usize) -> usize {
    let mut path = vec![position];
    let mut last = position;
    while let Some(next) = explanations[last] {
        // Workloads that need each other fail together. The most likely root cause stays.
        if let Some(start) = path.iter().position(|known| *known == next) {
            let cycle = path[start..].iter().copied();
            let depth = |other: &usize| problems[*other].cause.info().depth;
            return cycle
                .min_by_key(|other| (Reverse(depth(other)), *other))
                .unwrap_or(next);
        }
        path.push(next);
        last = next;
    }
    last
}
