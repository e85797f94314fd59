//! Finds the causes of problems in a Kubernetes cluster.
//!
//! [`diagnose`] is a pure function of the objects of a [`Cluster`]: it reads no files, no network
//! and no clock. A finding rests on the present state of an object, or on a signal that has
//! changed. Events only explain it.

#![forbid(unsafe_code)]

mod access;
mod address;
mod cause;
mod certainty;
mod changes;
mod claims;
mod cluster;
mod command;
mod commands;
mod credentials;
mod dynamic;
mod event;
mod evidence;
mod expected;
mod finding;
mod graph;
mod groups;
mod health;
mod index;
mod inspection;
mod job;
mod limits;
mod load;
mod metadata;
mod node;
mod objects;
mod old_revision;
mod past;
mod pod;
mod pod_context;
mod profile;
pub mod quantity;
mod rank;
mod readings;
mod recoveries;
mod remedy;
mod rules;
mod scope;
mod screen;
mod selection;
mod selector;
mod settings;
mod settle;
pub mod shares;
mod signals;
mod situation;
mod sources;
mod spelling;
mod standing;
mod table;
mod trends;
mod trim;
mod waiting;
mod weight;
mod workload;

use std::collections::{BTreeMap, HashSet};

use jiff::Timestamp;

pub use crate::{
    access::{Reopening, reopening},
    cause::{Cause, CauseInfo, Sight},
    changes::{
        Change, Drift, Edit, GoodState, LiveObjects, NamespacedKind, ObjectVersion, Release, SuspectRollout,
        changes_between, clean_manifest, list_changes, manifest_changes, tracked_fields,
    },
    cluster::{BuiltInKind, Cluster, ContainerRef, Logs, MetadataList, ObjectList, Visitor, visit_kinds},
    command::{Command, Verb, quote},
    credentials::{ConfigCredentials, CredentialCache},
    dynamic::{DynamicObject, SummarizedObject, WELL_KNOWN_GROUPS},
    evidence::Evidence,
    expected::{Expectation, Reason},
    finding::{Finding, Fix, ResourceRef, Severity},
    graph::{Infrastructure, Webhooks, callers, dependents, named_hosts},
    health::{Census, Concern, Member, census},
    inspection::{Inspection, inspect},
    load::InvalidField,
    metadata::{IGNORE_ANNOTATION, REVISION_ANNOTATION},
    old_revision::OldRevision,
    past::Past,
    pod::{PERMANENT_ERRORS, has_restarted, ready_since},
    profile::{Profile, profile},
    readings::{add_workload_states, log_coverage, nodes_to_sample},
    recoveries::Recoveries,
    remedy::{FIELD_MANAGER, HANDED_OVER, Remedy, written_fields},
    rules::{
        BareEvent, LogRules, diagnose_events, diagnose_log,
        helm::{ReleaseState, release_state},
        is_log, log_translations, matching_message_ids, next_run,
    },
    scope::Scope,
    screen::{Problems, Screen},
    selection::{DNS_LABEL, DNS_NAMESPACE, is_of_cluster_dns, workloads_of_services},
    selector::matches as selects,
    signals::{
        LogCounts, LogTarget, MAX_SIGNAL_AGE, MetricsSource, Point, Priority, Retention, SIGNAL_WINDOW, Series, Signal,
        Signals, Unit, logs_to_sample, workloads_of_pods,
    },
    situation::{EventSummary, PodState, Situation},
    sources::{SourceState, Unread},
    spelling::is_misspelling,
    standing::{Standing, Standings},
    table::Table,
    trends::{MAX_TRENDS, Trend},
    trim::{shrink_config_metadata, shrink_pod, trim_config_metadata},
    weight::{Blame, Certainty, Distance, Facts, Fit, Weight, weigh},
};
use crate::{index::Index, workload::Workload};

/// The result of [`diagnose`].
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Diagnosis {
    /// The problems, most likely root cause first.
    pub findings: Vec<Finding>,
    /// Problems that are younger than their settle time, and in a server those that are expected.
    pub unsettled: Vec<Finding>,
    /// Workloads that lack replicas, but show no problem and still have time to start.
    pub starting: Vec<ResourceRef>,
    /// Objects whose problem has ended, while workloads that it has affected are still starting.
    /// Only [`Recoveries`] knows them.
    pub recovering: Vec<ResourceRef>,
    /// The number of workloads that have all their replicas and no problem.
    pub healthy_workloads: usize,
    /// The healthy workloads of each namespace.
    pub healthy_by_namespace: BTreeMap<String, usize>,
}

/// Returns the problems of a cluster at the time `now`.
pub fn diagnose(cluster: &Cluster, now: Timestamp) -> Diagnosis {
    let index = Index::new(cluster, now);
    let (findings, mut starting) = unranked_findings(&index);
    let mut ranked = rank::rank(&index, findings);
    let is_selected = |resource: &ResourceRef| cluster.is_selected(resource);
    ranked.retain(|finding| is_selected(&finding.resource) || finding.affected.iter().any(is_selected));
    starting.retain(is_selected);
    changes::attach(&index, &mut ranked);
    commands::adapt(&index, &mut ranked);
    situation::attach(&index, &mut ranked);
    graph::path::attach(&index, &mut ranked);
    let ranked = ranked.into_iter();
    let (mut findings, unsettled): (Vec<_>, _) = ranked.partition(|finding| settle::has_settled(&index, finding));
    // The first failure is an estimate, so it decides neither the cause nor the changes.
    for finding in &mut findings {
        finding.since = finding.start();
    }
    let relevant = findings.iter().filter(|finding| finding.is_relevant());
    let unhealthy: HashSet<&ResourceRef> = relevant
        .flat_map(|finding| finding.affected.iter().chain([&finding.resource]))
        .collect();
    let healthy = index
        .workloads
        .iter()
        .filter(|workload| workload.is_batch() || workload.has_all_replicas())
        .filter(|workload| is_selected(&workload.resource) && !unhealthy.contains(&workload.resource));
    let mut healthy_by_namespace = BTreeMap::new();
    for workload in healthy {
        let namespace = workload.resource.namespace.clone();
        *healthy_by_namespace.entry(namespace).or_default() += 1;
    }
    let lacks_replicas = |workload: &Workload<'_>| !workload.is_batch() && !workload.has_all_replicas();
    starting.retain(|resource| !unhealthy.contains(resource) && index.workload(resource).is_some_and(lacks_replicas));
    Diagnosis {
        findings,
        unsettled,
        starting,
        recovering: Vec::new(),
        healthy_workloads: healthy_by_namespace.values().sum(),
        healthy_by_namespace,
    }
}

/// Returns the findings of all rules, and the workloads that still have time to start.
fn unranked_findings(index: &Index<'_>) -> (Vec<Finding>, Vec<ResourceRef>) {
    let mut findings = rules::check(index);
    settle::reveal_undated(index, &mut findings);
    let starting = rules::fallback::add(index, &mut findings);
    rules::standby::lower(index, &mut findings);
    expected::mark(index, &mut findings);
    (findings, starting)
}

/// Returns the containers whose logs can explain a problem, most useful log first.
pub fn containers_to_explain(cluster: &Cluster, now: Timestamp) -> Vec<ContainerRef> {
    // An index of the whole cluster would take almost as long as the diagnosis.
    let mut subset = Cluster {
        nodes: cluster.nodes.clone(),
        jobs: cluster.jobs.clone(),
        ..Cluster::default()
    };
    let pods = cluster
        .pods
        .iter()
        .filter(|pod| !pod::is_ready(pod) || has_restarted(pod));
    subset.pods.extend(pods.cloned());
    // The severity follows from the status of the workload.
    subset.replica_sets = cluster.replica_sets.controllers_of(&subset.pods);
    subset.deployments = cluster.deployments.controllers_of(&subset.replica_sets);
    subset.stateful_sets = cluster.stateful_sets.controllers_of(&subset.pods);
    subset.daemon_sets = cluster.daemon_sets.controllers_of(&subset.pods);
    let containers = rules::containers_to_explain(&Index::new(&subset, now));
    let mut healthy = rules::containers_to_confirm(cluster, now);
    healthy.retain(|container| !containers.contains(container));
    let groups = [containers, healthy].map(|group| shares::take_turns(group, |container| &container.namespace));
    groups.concat()
}
