//! Follows deviations along the calls to the workload where they begin.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};

use super::{
    calls::FailedCalls,
    deviations::Deviations,
    errors::{LoggedError, OtherLines},
    fault::Fault,
};
use crate::{
    changes::{Distance, Facts, Fit, Weight, recent::RecentChanges, topics::Topic, weigh},
    facts::{Index, Workload, metadata::created, pod::ready_since},
    graph::{
        Relation,
        errors::{is_address, is_host},
    },
    logs::{
        built_in,
        sampled::{ends_service, is_fatal_to_requests, team_error},
    },
    model::{Cause, Change, ResourceRef, Severity, remedy::FIELD_MANAGER, settings::words, time::after},
    rules::{is_store, logs, routers::is_router},
};

/// An error that first appears so near the start of rejections speaks against the clients.
const MAX_ERROR_DISTANCE: SignedDuration = SignedDuration::from_secs(30);
/// Deviations that begin within this time of each other can have one cause.
pub(super) const SAME_START: SignedDuration = SignedDuration::from_secs(90);
/// The kubelet can take two minutes to deliver a ConfigMap, and a rollout takes as long.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(4);
/// The usual time until the kubelet has delivered a ConfigMap to a running pod.
const DELIVERY_TIME: SignedDuration = SignedDuration::from_mins(1);
/// The start of a deviation is known to one interval, and the clocks of nodes differ.
const TIME_TOLERANCE: SignedDuration = SignedDuration::from_secs(10);
/// A callee explains the delay of its caller if its own is at least this share of it.
const MIN_DELAY_SHARE: f64 = 0.05;

/// A workload at which deviations begin.
#[derive(Debug)]
pub(super) struct Origin<'i, 'a> {
    pub workload: &'i Workload<'a>,
    /// The workloads whose deviations lead here.
    pub victims: BTreeSet<ResourceRef>,
    /// The callees that have logged errors since the workload changed.
    refusing: BTreeSet<ResourceRef>,
    pub start: Timestamp,
    pub severity: Severity,
    /// The change of the workload shortly before the start.
    pub change: Option<Change>,
    /// A Service on the path that was edited shortly before the start, while no workload changed.
    pub edited_service: Option<ResourceRef>,
    /// The workload has no deviations, but the error of a caller names it.
    pub is_unresponsive: bool,
    /// A change, a lack of CPU or a known error shows that the cause is in this workload.
    pub is_explained: bool,
    /// The failing workloads that only the namespace and the time link to this one.
    pub guessed_causes: Vec<ResourceRef>,
}

/// The deviations of all workloads.
pub(super) struct Trace<'i, 'a> {
    pub index: &'i Index<'a>,
    /// Boxed, because collecting a map holds its values three times.
    pub deviations: BTreeMap<&'i ResourceRef, (&'i Workload<'a>, Box<Deviations<'a>>)>,
    /// The calls that are failing now, by their caller.
    pub calls: BTreeMap<&'i ResourceRef, Vec<FailedCalls<'i, 'a>>>,
}

impl<'i, 'a> Trace<'i, 'a> {
    pub(super) fn new(index: &'i Index<'a>) -> Self {
        let cluster = index.cluster;
        let known = cluster.log_counts.workloads().chain(cluster.log_counts.proxied());
        let known = known.chain(cluster.signals.resources());
        let known: BTreeSet<_> = known.filter(|it| cluster.covers(&it.namespace)).collect();
        let workloads = known.into_iter().filter_map(|resource| index.workload(resource));
        let serving = workloads.filter(|workload| !workload.is_batch() && workload.ready > 0);
        let deviations = serving.map(|workload| {
            (
                &workload.resource,
                (workload, Box::new(Deviations::of(index, workload))),
            )
        });
        let mut trace = Self {
            index,
            deviations: deviations.collect(),
            calls: BTreeMap::new(),
        };
        trace.add_calls();
        trace
    }

    pub(super) fn deviations(&self, resource: &ResourceRef) -> Option<&Deviations<'a>> {
        self.deviations.get(resource).map(|(_, deviations)| &**deviations)
    }

    /// Returns the origins of all deviations that are worth a symptom.
    pub(super) fn origins(&self) -> Vec<Origin<'i, 'a>> {
        let all = self.deviations.values();
        let starts = all.filter_map(|(workload, deviations)| Some((*workload, deviations, deviations.start()?)));
        let starts: Vec<_> = starts.collect();
        if starts.is_empty() {
            return Vec::new();
        }
        let problems: Vec<_> = starts.iter().map(|(w, _, start)| (&w.resource, *start)).collect();
        let changes = RecentChanges::new(self.index, &problems);
        let mut found = Vec::new();
        for (workload, deviations, start) in starts {
            let severity = self.severity(workload, deviations, &changes);
            let Some(severity) = severity.max(self.severity_for_callers(workload)) else {
                continue;
            };
            let mut path = self.path(workload, start, &changes);
            let mut origin = self.follow(path.clone(), start, severity, &changes);
            // The lesser incident of another team pages nobody, so the caller also keeps its own.
            // A router only passes on the failures of its backends.
            if deviations.severity() == Some(Severity::Critical) && origin.severity < severity && !is_router(workload) {
                let is_own = |it: &&&Workload<'a>| it.resource.namespace == workload.resource.namespace;
                path.truncate(path.iter().take_while(is_own).count());
                found.push(self.follow(path, start, severity, &changes));
            }
            origin.victims.extend(self.failing_clients(workload));
            origin.victims.remove(&origin.workload.resource);
            found.push(origin);
        }
        // A changed caller comes first, because it also explains the errors of what it calls.
        found.sort_by_key(|origin| origin.change.is_none());
        let mut origins: Vec<Origin<'i, 'a>> = Vec::new();
        for origin in found {
            let resource = &origin.workload.resource;
            let explains = |known: &&mut Origin<'i, 'a>| {
                known.workload.resource == *resource || (origin.change.is_none() && known.refusing.contains(resource))
            };
            match origins.iter_mut().find(explains) {
                Some(known) => known.absorb(origin),
                None => origins.push(origin),
            }
        }
        origins
    }

    /// Returns None if the deviations of a workload can only support those of another one.
    fn severity(
        &self,
        workload: &'i Workload<'a>,
        own: &Deviations<'a>,
        changes: &RecentChanges<'_, 'a>,
    ) -> Option<Severity> {
        if let Some(severity) = own.severity() {
            return Some(severity);
        }
        let follows_change = |fault: Fault| {
            let callees = self.reached_from(workload).into_iter().filter(|_| fault.has_risen());
            (callees.chain([workload])).any(|suspect| change_before(changes, suspect, fault.start).is_some())
        };
        // A proxy can log its reason once, and then reject everything.
        let follows_error = |fault: Fault| {
            let mut errors = self.index.cluster.log_counts.open_errors(&workload.resource);
            fault.has_risen()
                && errors.any(|it| fault.start.duration_since(it.latest.start).abs() <= MAX_ERROR_DISTANCE)
        };
        if own
            .rejections
            .is_some_and(|fault| follows_change(fault) || follows_error(fault))
        {
            return Some(Severity::High);
        }
        // Where requests are measured and succeed, errors and throttling do no harm.
        let is_harmless = own.has_requests && own.latency.is_none();
        let is_error = own.error.as_ref().is_some_and(|error| {
            let is_fatal = is_fatal_to_requests(&error.pattern.example) && !logs::is_database(workload);
            // An error that is as old as the pod is new if the pod is.
            let is_of_change = || change_before(changes, workload, error.fault.start).is_some();
            let works = || {
                matches!(error.other_lines, OtherLines::Continue)
                    && self.serves_callers(workload)
                    && team_error(
                        self.index.cluster.log_rules.on(&workload.resource),
                        &error.pattern.example,
                    )
                    .is_none()
            };
            // Without an earlier level, only a change tells an error from the usual ones.
            let fills_log = || {
                error.is_dominant
                    && !own.has_requests
                    && !logs::is_database(workload)
                    && !self.serves_callers(workload)
                    && (is_of_change() || self.index.cluster.past.has_measured_problem(&workload.resource))
            };
            ((error.is_new || fills_log())
                && !works()
                && !is_refused_login(workload, error)
                && !self.is_left_to_clients(workload, error))
                || (is_fatal && (error.fault.has_risen() || is_of_change()))
        });
        let is_throttled = own.cpu.is_some_and(|cpu| {
            let has_lower_limit = || (changes.before(workload, cpu.start).0.iter()).any(Change::is_of_cpu_limit);
            !workload.services.is_empty() && (cpu.has_risen() || own.latency.is_some() || has_lower_limit())
        });
        let slows_callers = || {
            let mut slow = self.deviations.values().filter(|(_, other)| other.latency.is_some());
            slow.any(|(caller, _)| (self.reached_from(caller).iter()).any(|other| other.resource == workload.resource))
        };
        let is_reported = (is_error && !is_harmless) || (is_throttled && (!is_harmless || slows_callers()));
        // Without an access log, only the other lines tell whether the program still does its work.
        let error = own
            .error
            .as_ref()
            .filter(|_| is_error && !own.has_requests && !workload.services.is_empty());
        let is_needed = || {
            let services = self.index.users(&workload.resource, Relation::Selects).iter();
            let mut routes = services.flat_map(|service| self.index.users(service, Relation::RoutesTo));
            routes.next().is_some() || !self.index.callers(&workload.resource).is_empty()
        };
        is_reported.then(
            || match error.map(|error| (error.other_lines, &error.pattern.example)) {
                Some((OtherLines::Ended, _)) => Severity::Critical,
                Some((OtherLines::None, line)) if ends_service(line) => Severity::Critical,
                Some((OtherLines::None, _)) if is_needed() => Severity::High,
                Some((OtherLines::Continue, line)) if ends_service(line) => Severity::High,
                _ => Severity::Medium,
            },
        )
    }

    /// Returns whether the measured requests of all callers succeed.
    fn serves_callers(&self, workload: &Workload<'a>) -> bool {
        let callers = self.index.callers(&workload.resource).into_iter();
        let callers = callers.filter(|caller| caller.namespace == workload.resource.namespace);
        let measured: Vec<_> = callers
            .filter_map(|it| self.deviations(it))
            .filter(|it| it.has_requests)
            .collect();
        !measured.is_empty() && measured.iter().all(|it| it.start().is_none())
    }

    /// A database logs the mistakes of any script. Measured requests tell whether they matter.
    fn is_left_to_clients(&self, workload: &Workload<'a>, error: &LoggedError<'_>) -> bool {
        let neighbors = self.index.workloads_in(&workload.resource.namespace);
        let mut deviations = neighbors.filter_map(|other| self.deviations(&other.resource));
        logs::is_database(workload)
            && !is_fatal_to_requests(&error.pattern.example)
            && deviations.any(|other| other.has_requests)
    }

    /// Weighs the change of a workload shortly before the start of the deviations.
    fn weigh_change(
        &self,
        workload: &Workload<'a>,
        fit: Fit,
        start: Timestamp,
        changes: &RecentChanges<'_, 'a>,
    ) -> Option<Weight> {
        let change = change_before(changes, workload, start)?;
        let new_pods = workload.pods.iter().filter(|pod| created(&pod.metadata) >= change.time);
        let ready = new_pods
            .filter_map(|pod| ready_since(pod))
            .filter(|time| *time <= start)
            .min();
        let is_delivered = ready.is_none() && change.resource != workload.resource;
        let delivery = if is_delivered {
            DELIVERY_TIME
        } else {
            SignedDuration::ZERO
        };
        let healthy_time = (start.duration_since(ready.or(change.time)?) - delivery).max(SignedDuration::ZERO);
        let has_deviations = self
            .deviations(&workload.resource)
            .and_then(Deviations::start)
            .is_some();
        let distance = if has_deviations {
            Distance::Own
        } else {
            Distance::Dependency
        };
        let healthy_period = after(start, -healthy_time)..start;
        let has_served = (self.index.cluster).has_called_well(&workload.resource, healthy_period.clone());
        if has_served && self.failing_callee(workload, start).is_some() {
            return None;
        }
        let users = self.index.callers(&workload.resource).into_iter();
        let users = users
            .filter(|it| it.namespace == workload.resource.namespace)
            .chain([&workload.resource]);
        let served = users.map(|it| self.index.cluster.served_time(it, healthy_period.clone()));
        weigh(&Facts {
            served_time: served.max().unwrap_or_default(),
            is_by_opsdeck: change.manager.as_deref() == Some(FIELD_MANAGER),
            ..Facts::new(fit, distance, Some(healthy_time))
        })
    }

    /// Returns the workloads from a victim to the last callee that its deviations lead to.
    fn path(
        &self,
        victim: &'i Workload<'a>,
        start: Timestamp,
        changes: &RecentChanges<'_, 'a>,
    ) -> Vec<&'i Workload<'a>> {
        let weight = |workload: &Workload<'a>| self.weigh_change(workload, Fit::Possible, start, changes);
        let has_cpu_rise = |it: &Workload<'a>| {
            self.deviations(&it.resource)
                .and_then(|own| own.cpu)
                .is_some_and(|cpu| cpu.has_risen())
        };
        let (mut path, mut last) = (vec![victim], victim);
        loop {
            let is_unvisited = |callee: &&Workload<'a>| path.iter().all(|seen| seen.resource != callee.resource);
            let sharing = |called: Vec<&'i Workload<'a>>| {
                let called = called.into_iter().filter(is_unvisited);
                let sharing = called.filter_map(|callee| Some((callee, self.shared_deviations(last, callee, start)?)));
                // Waiting for a slow callee takes no CPU.
                let sharing = sharing.filter(|(callee, own)| {
                    !has_cpu_rise(last) || has_cpu_rise(callee) || own.failures.is_some() || own.error.is_some()
                });
                let strongest = sharing.max_by(|a, b| {
                    (has_cpu_rise(a.0).cmp(&has_cpu_rise(b.0))).then(a.1.strength().total_cmp(&b.1.strength()))
                });
                strongest.map(|(callee, _)| callee)
            };
            let named = self.failed_calls(last).iter().map(|it| it.callee).collect();
            let next = sharing(named).or_else(|| sharing(self.called_by(last))).or_else(|| {
                let best = path.iter().filter_map(|workload| weight(workload)).max();
                let is_open = |callee: &&Workload<'a>| best <= weight_of_deviations() && is_unvisited(callee);
                // A data store often logs nothing about the requests that it refuses.
                let reached = self.reached_from(last);
                let others = reached.iter().copied().filter(is_unvisited);
                let changed = others.filter(|callee| {
                    weight(callee) > best
                        && !self
                            .index
                            .cluster
                            .is_cleared_by_proxy(&last.resource, &callee.resource, start)
                });
                let changed =
                    changed.max_by_key(|it| (weight(it), change_before(changes, it, start).map(|change| change.time)));
                let named = self
                    .silent_upstream(last, start)
                    .or_else(|| self.failing_callee(last, start));
                named.filter(is_open).or(changed).or_else(|| {
                    sharing(reached)
                        .or_else(|| self.refusing_database(last))
                        .filter(is_open)
                })
            });
            let Some(next) = next else { return path };
            path.push(next);
            last = next;
        }
    }

    /// Returns the workload on the path with the weightiest change, or else the last one.
    fn follow(
        &self,
        mut path: Vec<&'i Workload<'a>>,
        start: Timestamp,
        severity: Severity,
        changes: &RecentChanges<'_, 'a>,
    ) -> Origin<'i, 'a> {
        let victim = path[0];
        // A server may restart. Its client must then connect again.
        if let [.., client, server] = path[..]
            && let Some(error) = self.deviations(&client.resource).and_then(|own| own.error.as_ref())
            && Topic::of_line(&error.pattern.example) == Some(Topic::LostConnection)
            && self.shared_deviations(client, server, start).is_none()
            && change_before(changes, server, start).is_some_and(|change| change.is_restart())
        {
            path.pop();
        }
        let last = path.len() - 1;
        let caller = last.checked_sub(1).map(|position| path[position]);
        let is_failing = caller.is_some_and(|caller| self.shared_deviations(caller, path[last], start).is_some());
        let upstream = caller.and_then(|caller| self.silent_upstream(caller, start));
        let is_named = upstream.is_some_and(|upstream| upstream.resource == path[last].resource);
        let answering = caller.and_then(|caller| self.failing_callee(caller, start));
        let has_answered = answering.is_some_and(|callee| callee.resource == path[last].resource);
        let weights = path.iter().enumerate().filter_map(|(position, workload)| {
            let fit = if position == last && (is_failing || is_named || has_answered) {
                Fit::Topical
            } else {
                Fit::Possible
            };
            let weight = self.weigh_change(workload, fit, start, changes)?;
            (position == last || Some(weight) > weight_of_deviations()).then_some((weight, position))
        });
        let changed = weights.max().map(|(_, position)| position);
        let edited = path.iter().enumerate().find_map(|(position, workload)| {
            let is_own = workload.resource.namespace == victim.resource.namespace;
            let service = (is_own && changed.is_none()).then(|| self.edited_service(workload, start, changes))??;
            Some((position, service))
        });
        let (edited_position, edited_service) = edited.unzip();
        let position = changed.or(edited_position).unwrap_or(last);
        let is_unresponsive = position == last && is_named && !is_failing;
        let workload = path[position];
        let own = self.deviations(&workload.resource);
        let is_known = |own: &Deviations<'_>| {
            let error = own.error.as_ref();
            let is_telling =
                |line: &str| is_fatal_to_requests(line) || names_outside_service(self.index, workload, line);
            own.cpu.is_some() || error.is_some_and(|error| is_telling(&error.pattern.example))
        };
        // A tenant's log must not set the start or severity of another namespace's problem.
        let (start, severity) = match own.and_then(|own| own.start().zip(own.severity())) {
            _ if workload.resource.namespace == victim.resource.namespace => (start, severity),
            Some(own) => own,
            None if self.has_confirmed_calls(path[position.saturating_sub(1)], workload) => {
                let own_start = own.and_then(Deviations::start);
                (own_start.unwrap_or(start), severity.min(Severity::High))
            }
            None => (start, severity.min(Severity::High)),
        };
        let has_only_errors = |callee: &&&Workload<'a>| {
            (self.deviations(&callee.resource)).is_some_and(|own| own.latency.is_none() && own.cpu.is_none())
        };
        // A team must not draw the failure of another one into its incident by a change of its own.
        let may_explain = |callee: &&&Workload<'a>| {
            let mut calls = self.failed_calls(workload).iter();
            callee.resource.namespace == workload.resource.namespace
                || calls.any(|it| it.is_believed && it.callee.resource == callee.resource)
        };
        let refusing = path[position + 1..].iter().filter(has_only_errors).filter(may_explain);
        Origin {
            workload,
            victims: path[..position].iter().map(|caller| caller.resource.clone()).collect(),
            refusing: refusing.map(|callee| callee.resource.clone()).collect(),
            start,
            severity,
            change: changed.and_then(|_| change_before(changes, workload, start)),
            is_unresponsive,
            edited_service,
            is_explained: changed.or(edited_position).is_some() || is_unresponsive || own.is_some_and(is_known),
            guessed_causes: Vec::new(),
        }
    }

    /// Returns a Service of a workload or of its callees that was edited just before a time.
    fn edited_service(
        &self,
        workload: &'i Workload<'a>,
        start: Timestamp,
        changes: &RecentChanges<'_, 'a>,
    ) -> Option<ResourceRef> {
        let backends = self.called_by(workload).into_iter().chain([workload]);
        let services = backends
            .flat_map(|backend| &backend.services)
            .map(|service| ResourceRef::of(*service));
        services.chain(self.index.callees(workload)).find(|object| {
            object.kind == "Service"
                && object.namespace == workload.resource.namespace
                && changes.times(object).any(|time| is_shortly_before(time, start))
        })
    }

    /// Returns the deviations of a callee if they can explain those of its caller.
    fn shared_deviations(
        &self,
        caller: &Workload<'_>,
        callee: &Workload<'a>,
        start: Timestamp,
    ) -> Option<&Deviations<'a>> {
        let (outer, inner) = (self.deviations(&caller.resource)?, self.deviations(&callee.resource)?);
        let is_timely = |time: Timestamp| time.duration_since(start).abs() <= SAME_START;
        let delay = outer.latency.map_or(0.0, |latency| latency.amount());
        // Requests do not fail because of a short delay.
        let least = (delay * MIN_DELAY_SHARE).max(if outer.failures.is_some() { 1.0 } else { 0.0 });
        let is_slow = (inner.latency).is_some_and(|l| is_timely(l.start) && l.amount() >= least);
        let is_slow = is_slow
            || (inner.steady_latency).is_some_and(|fault| {
                let is_new = fault.start.duration_since(start).abs() <= TIME_TOLERANCE * 2;
                is_new && delay > 0.0 && fault.now >= delay / 2.0
            });
        let is_failing = inner
            .failures
            .is_some_and(|fault| is_timely(fault.start) || !fault.has_risen());
        let is_throttled = inner.cpu.is_some_and(|cpu| is_timely(cpu.start) || !cpu.has_risen());
        let has_error = inner.error.as_ref().is_some_and(|error| {
            // Without a rise, the error began with the pod, which must then be the newer one.
            let is_new = error.fault.has_risen() || start.duration_since(error.fault.start) <= TIME_TOLERANCE * 2;
            is_timely(error.fault.start) && is_new && !is_refused_login(callee, error)
        });
        (is_slow || is_failing || is_throttled || has_error || self.has_confirmed_calls(caller, callee))
            .then_some(inner)
    }

    /// Joins the origins of a namespace that began together, because not all calls are known. One
    /// that has its own explanation stays apart, and so does one that pages.
    pub(super) fn merge_unexplained(&self, mut origins: Vec<Origin<'i, 'a>>) -> Vec<Origin<'i, 'a>> {
        let strength = |origin: &Origin<'_, '_>| {
            self.deviations(&origin.workload.resource)
                .map_or(0.0, Deviations::strength)
        };
        origins.sort_by(|a, b| (b.is_explained.cmp(&a.is_explained)).then(strength(b).total_cmp(&strength(a))));
        let mut merged: Vec<Origin<'i, 'a>> = Vec::new();
        for mut origin in origins {
            let same = merged.iter_mut().find(|known| {
                known.workload.resource.namespace == origin.workload.resource.namespace
                    && known.start.duration_since(origin.start).abs() <= SAME_START
            });
            match same.filter(|_| !origin.is_explained) {
                Some(known) if origin.severity == Severity::Critical => {
                    origin.guessed_causes.push(known.workload.resource.clone());
                    merged.push(origin);
                }
                Some(known) => {
                    // Only a known call shows that the other start is part of this problem.
                    known.absorb(Origin {
                        start: known.start,
                        change: None,
                        ..origin
                    });
                }
                None => merged.push(origin),
            }
        }
        merged
    }
}

impl Origin<'_, '_> {
    fn absorb(&mut self, other: Self) {
        self.victims.insert(other.workload.resource.clone());
        self.victims.extend(other.victims);
        self.refusing.extend(other.refusing);
        self.victims.remove(&self.workload.resource);
        self.start = self.start.min(other.start);
        self.severity = self.severity.max(other.severity);
        self.is_explained |= other.is_explained;
        self.change = self.change.take().or(other.change);
        self.edited_service = self.edited_service.take().or(other.edited_service);
    }
}

/// Returns the weight of an unchanged callee that fails. The change of a caller must exceed it.
fn weight_of_deviations() -> Option<Weight> {
    weigh(&Facts::new(Fit::Possible, Distance::Own, None))
}

/// Returns whether an error names the vendor of a host in the settings, as `Stripe::APIError` does.
fn names_outside_service(index: &Index<'_>, workload: &Workload<'_>, line: &str) -> bool {
    let (calls, words) = (index.needs(&workload.resource, Relation::Calls), words(line));
    let hosts = calls
        .iter()
        .filter(|edge| is_host(&edge.to) && !is_address(&edge.to.name));
    let mut vendors = hosts.filter_map(|edge| edge.to.name.rsplit('.').nth(1));
    vendors.any(|vendor| words.iter().any(|word| word == vendor))
}

/// A database or a broker that refuses a login works as it should.
pub(super) fn is_refused_login(workload: &Workload<'_>, error: &LoggedError<'_>) -> bool {
    let line = &error.pattern.example;
    (built_in::cause(line) == Some(Cause::DatabaseAuthenticationFailed) || Topic::of_line(line) == Some(Topic::Login))
        && is_store(workload)
}

/// Returns the last change of the template or the configuration of a workload shortly before a
/// time.
fn change_before<'a>(changes: &RecentChanges<'_, 'a>, workload: &Workload<'a>, start: Timestamp) -> Option<Change> {
    let (all, _) = changes.before(workload, start.checked_add(TIME_TOLERANCE).ok()?);
    let mut recent = (all.into_iter()).filter(|change| change.time.is_some_and(|time| is_shortly_before(time, start)));
    recent.find(|change| change.field != "spec.replicas")
}

fn is_shortly_before(time: Timestamp, start: Timestamp) -> bool {
    (-TIME_TOLERANCE..=MAX_DELAY).contains(&start.duration_since(time))
}
