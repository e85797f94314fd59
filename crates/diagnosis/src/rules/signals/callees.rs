//! The workloads to which the deviations of a caller can lead.

use std::{collections::BTreeMap, ptr};

use jiff::Timestamp;

use super::{
    increases::{has_fewer_requests, has_more_requests},
    origins::Trace,
};
use crate::{
    facts::{Workload, entrances::ENDPOINT_DELAY, metadata::namespace, pod::containers, service::offered_ports},
    graph::{
        hosts::{self, Host},
        named_hosts,
    },
    logs::{built_in, pattern::ConnectionFault, servers},
    model::{Cause, ResourceRef, time::after},
    rules::{
        dns, logs,
        services::{blocking_policy, named_service},
    },
};

impl<'i, 'a> Trace<'i, 'a> {
    /// Returns the ready workload from which a caller gets no response, according to its error.
    pub(super) fn silent_upstream(&self, caller: &Workload<'a>, start: Timestamp) -> Option<&'i Workload<'a>> {
        let own = self.deviations(&caller.resource).filter(|own| own.cpu.is_none())?;
        let error = own.error.as_ref().filter(|error| !error.is_older_than(start))?;
        let line = &error.pattern.example;
        let is_silent = built_in::connection_fault(line).is_some_and(ConnectionFault::is_of_silent_server);
        if !is_silent || built_in::cause(line).is_some() {
            return None;
        }
        let upstream = self.addressed(caller, line).filter(|upstream| upstream.ready > 0)?;
        if self.was_moving(upstream, start, error.pattern.last_time()) {
            return None;
        }
        // If it serves as before, the fault is in the caller or on the way.
        let has_stalled = has_fewer_requests(self.index, &upstream.resource, start);
        // A saturated server answers as many requests as it can, but too late.
        let is_saturated = has_more_requests(self.index, &caller.resource, start)
            || (self.index.cluster.past).has_reported(&upstream.resource, Cause::TrafficOverload);
        (has_stalled || is_saturated).then_some(upstream)
    }

    /// Returns whether the only replica of a server was being moved from the first to the last
    /// error of a caller. Such errors tell nothing about the new pod.
    pub(super) fn was_moving(&self, server: &Workload<'a>, first: Timestamp, last: Timestamp) -> bool {
        self.index.losses(&server.resource.namespace).iter().any(|loss| {
            let period = loss.period;
            // The errors of a move that took too long stay with the incident of the server.
            let is_routine = period.is_move && period.reported_at.is_none();
            is_routine
                && loss.workloads.contains(&server.resource)
                && after(first, ENDPOINT_DELAY) >= period.since
                && period.until.is_none_or(|ready| last <= after(ready, ENDPOINT_DELAY))
        })
    }

    /// Returns the workload in the caller's namespace whose Service or pod a line names.
    fn addressed(&self, caller: &Workload<'a>, line: &str) -> Option<&'i Workload<'a>> {
        let named = self.named_in(caller, line);
        named.filter(|it| it.resource.namespace == caller.resource.namespace)
    }

    /// Returns the workload whose Service or pod a line names, unless a policy blocks the way.
    pub(super) fn named_in(&self, caller: &Workload<'a>, line: &str) -> Option<&'i Workload<'a>> {
        let index = self.index;
        // A client chooses the path of its request.
        let words = line
            .split(' ')
            .filter(|word| !word.trim_start_matches('"').starts_with('/'));
        let line = Vec::from_iter(words).join(" ");
        let others = |namespace: &str| {
            index
                .workloads_in(namespace)
                .filter(|it| it.resource != caller.resource)
        };
        let (service, port) = match hosts::look_up(index, caller, &line).map(|it| (it.host, it.port)) {
            Some((Host::Service(service), port)) => (service, port),
            // An address without a port can be that of the client.
            Some((Host::Pod(pod), Some(_))) => {
                return others(namespace(&pod.metadata)).find(|it| it.pods.iter().any(|own| ptr::eq(*own, pod)));
            }
            None if servers::servers(&line).is_empty() => {
                let named = named_service(index, caller, &line);
                (
                    named.filter(|it| index.callees(caller).contains(&ResourceRef::of(*it)))?,
                    None,
                )
            }
            _ => return None,
        };
        let is_offered = port.is_none_or(|port| offered_ports(service).any(|it| it.port == i32::from(port)));
        let backend =
            others(namespace(&service.metadata)).find(|it| it.services.iter().any(|own| ptr::eq(*own, service)));
        backend.filter(|_| is_offered && blocking_policy(index, caller, service, port).is_none())
    }

    /// Returns the only database whose driver reports the new error of a workload. Errors with a
    /// known cause have rules of their own.
    pub(super) fn refusing_database(&self, client: &Workload<'a>) -> Option<&'i Workload<'a>> {
        let own = self.deviations(&client.resource).filter(|own| own.cpu.is_none())?;
        let error = own.error.as_ref().filter(|error| error.fault.has_risen())?;
        let line = &error.pattern.example;
        let mut databases = self.called_by(client);
        databases.retain(|callee| logs::is_error_of_database(line, callee));
        if databases.len() > 1 || built_in::cause(line).is_some() {
            return None;
        }
        let (first, last) = (error.fault.start, error.pattern.last_time());
        databases.pop().filter(|it| !self.was_moving(it, first, last))
    }

    /// Returns the callees of a workload, and those behind callees whose requests are not measured.
    pub(super) fn reached_from(&self, caller: &Workload<'a>) -> Vec<&'i Workload<'a>> {
        let (mut reached, mut open) = (BTreeMap::new(), self.called_by(caller));
        while let Some(callee) = open.pop() {
            let is_measured = self.deviations(&callee.resource).is_some_and(|own| own.has_requests);
            if callee.resource != caller.resource && reached.insert(&callee.resource, callee).is_none() && !is_measured
            {
                open.extend(self.called_by(callee));
            }
        }
        reached.into_values().collect()
    }

    /// Returns the workloads that a workload calls, by its configuration and by its log.
    ///
    /// One of another namespace must show a fault itself, unless it is the DNS. A tenant could else
    /// blame any workload, by writing its address into a variable.
    pub(super) fn called_by(&self, workload: &Workload<'a>) -> Vec<&'i Workload<'a>> {
        let index = self.index;
        let mut called = index.callees(workload);
        let error = self.deviations(&workload.resource).and_then(|own| own.error.as_ref());
        let line = error.map(|error| error.pattern.example.as_str());
        // A table or a path can have the name of a Service, so only addresses count.
        let hosts = line.map(|line| {
            if built_in::cause(line).is_some() {
                line.into()
            } else {
                named_hosts(line).join(" ")
            }
        });
        let named = hosts.and_then(|hosts: String| named_service(index, workload, &hosts));
        called.extend(named.into_iter().flat_map(|service| index.with_workloads(service)));
        called.extend(
            line.and_then(|line| self.addressed(workload, line))
                .map(|it| it.resource.clone()),
        );
        // A program that has once ended for the lack of a Service calls that Service.
        let restarted = workload
            .pods
            .iter()
            .copied()
            .flat_map(containers)
            .filter(|it| it.status.restart_count > 0);
        let ends = restarted.filter_map(|it| index.cluster.logs.runs(&it.reference())?[0].last());
        let needed = ends
            .filter(|end| built_in::cause(end).is_some())
            .find_map(|end| named_service(index, workload, end));
        called.extend(needed.into_iter().flat_map(|service| index.with_workloads(service)));
        // The address of a database is usually in a Secret.
        let neighbors = index.workloads_in(&workload.resource.namespace);
        let databases =
            neighbors.filter(|other| error.is_some() && !logs::is_database(workload) && logs::is_database(other));
        called.extend(databases.map(|database| database.resource.clone()));
        // A proxy is as slow as its backends.
        let own = self.deviations(&workload.resource);
        if own.is_some_and(|own| own.latency.is_some() && own.failures.is_none()) {
            let containers = index.cluster.log_counts.containers(&workload.resource);
            let backends = containers.flat_map(|(_, counts)| counts.calls.iter().map(|it| &it.callee));
            let slow = backends.filter(|it| self.deviations(it).is_some_and(|own| own.latency.is_some()));
            called.extend(slow.cloned());
        }
        let has_own_deviations = |other: &ResourceRef| self.deviations(other).is_some_and(|s| s.severity().is_some());
        called.retain(|other| other.namespace == workload.resource.namespace || has_own_deviations(other));
        called.extend(self.failed_calls(workload).iter().map(|it| it.callee.resource.clone()));
        if line.and_then(built_in::cause) == Some(Cause::DNSResolutionFailed) {
            let server = dns::service_of(index, workload);
            called.extend(server.into_iter().flat_map(|it| index.with_workloads(it)));
        }
        called.iter().filter_map(|resource| index.workload(resource)).collect()
    }
}
