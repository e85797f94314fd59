//! Finds the causes of problems in a Kubernetes cluster.
//!
//! [`diagnose`] is a pure function of the objects of a [`Cluster`]: it reads no files, no network
//! and no clock. A finding rests on the present state of an object, or on a signal that has
//! changed. Events only explain it.
//!
//! The modules are the stages of a diagnosis. Each imports only those that are declared above it,
//! which `tests/rules/layers.rs` checks. Start reading in `pipeline.rs`.

#![forbid(unsafe_code)]

// The types that all stages share.
mod model;

// What does a line of a log say?
mod logs;

// How have requests, errors and usage developed?
mod signals;

// What was seen, and what could not be read?
mod facts;

// What depends on what?
mod graph;

// What has changed, when and by whom?
mod changes;

// Which facts tell most, and what is ruled out?
mod clues;

// What is wrong with this one object?
mod rules;

// Is that meant to happen, for now?
mod expected;

// Which symptoms share a cause?
mod roots;

// Which change or state explains the root, and how surely?
mod suspects;

// Which remedy comes first, and what must its approver know?
mod remedies;

// What do people and controllers get?
mod report;

// The order of the stages, and what is kept between two runs.
mod pipeline;

// The rules for pasted text.
mod excerpts;

pub use opsdeck_resources::built_in::InvalidField;

pub use crate::facts::sources::is_output;
pub use crate::{
    changes::{
        declared::{LiveObjects, NamespacedKind, Release},
        deploys::{Deploy, DeploySource, MAX_UPGRADE_TIME, deploys},
        edit::Edit,
        failed::{FailureText, failed_fields, lowers_failed_limit, repair_of, sets_failed_value},
        listing::list_changes,
        observed::{ObjectVersion, changes_between, clean_manifest, manifest_changes},
        recent::SuspectRollout,
        weight::{Blame, Certainty, Distance, Facts, Fit, Weight, weigh},
        writes::{Write, WriteKind, list_deploys, writes},
    },
    clues::hints::Hint,
    excerpts::{
        events::{BareEvent, diagnose_events, recent_events},
        join::join_findings,
        log::{diagnose_log, is_log},
        rows::{RowState, diagnose_pod_count},
        table::{Row, Table},
    },
    facts::{
        annotations::HOLD_ANNOTATION,
        cluster::{BuiltInKind, Cluster, MetadataList, ObjectList, Visitor, visit_kinds},
        credentials::{ConfigCredentials, CredentialCache},
        dynamic::{DynamicObject, SummarizedObject, WELL_KNOWN_GROUPS},
        history::DeployHistory,
        lean,
        logs::Logs,
        metadata::{COMMIT_ANNOTATION, IGNORE_ANNOTATION, REPOSITORY_ANNOTATION, REVISION_ANNOTATION},
        old_revision::OldRevision,
        past::{ClientSymptoms, Past},
        pod::{PERMANENT_ERRORS, has_restarted, ready_since},
        readings::{add_workload_states, log_coverage, nodes_to_sample},
        selection::{DNS_LABEL, DNS_NAMESPACE, is_of_cluster_dns, workloads_of_services},
        selector::matches as selects,
        sources::{SourceState, Unread},
        tracked::tracked_fields,
        trim::{shrink_config_metadata, shrink_pod, shrink_replica_set, trim_config_metadata},
        webhooks::Webhooks,
    },
    graph::{call_graph::CallGraph, callers, dependents, mentions::mentions, named_hosts, upstreams::link_calls},
    logs::{
        built_in::log_translations,
        grouping::{LogPattern, LogPatterns, MAX_PATTERNS},
        lines::{Level as LogLevel, MAX_LINE_BYTES, split_time},
        messages::matching_message_ids,
        occurrence::Occurrence,
        origin::ErrorOrigin,
        prohibitions::is_meant_to_stay,
        records::{Record as LogRecord, records as log_records},
        sampled::{has_same_pattern, is_same_error},
        servers::named_server,
        stacks::is_stack_frame,
        team::LogRules,
        traces::{decode as decode_log_fields, read as read_stack_trace},
    },
    model::{
        access::{Reopening, reopening},
        cause::{Cause, CauseInfo, Sight},
        change::{
            CREATED, Change, DELETED,
            drift::{Drift, GoodState},
            overlaps,
        },
        clue::{CheckResult, Clue},
        command::{Command, Verb, quote},
        decision::{Decision, FoldReason, NoRemedyReason, Outcome, WithholdReason},
        evidence::Evidence,
        expectation::{Expectation, Reason},
        fix::Fix,
        note::{Note, NotePlace, first_words},
        quantity,
        remark::Remark,
        remedy::{FIELD_MANAGER, HANDED_OVER, Remedy, written_fields},
        resource::{ContainerRef, Infrastructure, ResourceRef},
        shares,
        signal::{Signal, Unit},
        spelling::{is_misspelling, is_typo},
        symptom::Severity,
        text::{GAP, shorten_middle},
        time::{NAMED_TIMES, NamedTime},
    },
    pipeline::{
        diagnose,
        recoveries::Recoveries,
        scope::Scope,
        screen::{Problems, Screen},
        targets::{LogTarget, Priority, Sampling, leaving_logs, logs_to_sample, workloads_of_pods},
        wanted_logs::containers_to_explain,
    },
    remedies::{holds::Hold, surroundings::Intervention},
    report::{
        Diagnosis, Finding,
        errors::FirstError,
        health::{Census, Concern, Member, census},
        inspection::{Inspection, inspect},
        node::{NodeState, node_state},
        profile::{Profile, profile, workload_images},
        reach::{NewError, Reach, Reaches, Runner},
        situation::{EventSummary, PodState, Situation},
        standing::{Standing, Standings},
        trends::{MAX_TRENDS, Trend},
        workload::{WorkloadPod, WorkloadVersion, used_objects, workload_events, workload_pods, workload_versions},
    },
    roots::Effect,
    rules::{
        helm::{ReleaseState, release_state},
        next_run,
    },
    signals::{
        LogCounts, MAX_LOG_HISTORY, MAX_SIGNAL_AGE, MetricsSource, Point, Retention, SIGNAL_WINDOW, Series, Signals,
        TimedLog,
    },
};
