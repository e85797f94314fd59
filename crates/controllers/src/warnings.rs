//! Finds the problems of the installation.

use crate::{
    notifications::Directory,
    retention::{self, usage},
    runtime::Statuses,
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, phrase,
    retention::Usage,
    warning::{Warning, WarningKind},
};
use opsdeck_domain::{
    access::tenancy,
    drills, fixes,
    incidents::{
        evidence::log_rules,
        record::{origin, status::is_open},
    },
    maintenance::{records, retention::usage::is_high},
    monitoring::slo,
    notifications::{
        silences,
        warnings::{MAX_WARNINGS, Refusal},
    },
    storage::object,
};
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{ApprovalPolicy, ChaosExperiment, ServiceLevelObjective, Typed as _};
use opsdeck_store::{
    catalog::{Mark, Snapshot},
    log_rules::RuleStore,
    silences::SilenceStore,
    source::{Source, memory},
};

const SET_RETENTION: &str = "Old objects will soon be a burden for etcd. Set `--keep-incidents` and \
                             `--keep-audit-events`, or `retention.incidents` and `retention.auditEvents` in the chart.";
const SHORTEN_RETENTION: &str = "Old objects will soon be a burden for etcd. Shorten `--keep-incidents` and \
                                 `--keep-audit-events`, or `retention.incidents` and `retention.auditEvents` in the \
                                 chart.";
const NOT_SIGNED: &str = "Everybody who may edit an Issue can forge its deliveries and explanations, because Opsdeck \
                          cannot use the Secret of `--fixes-secret` or `--notifications-secret`. Upgrade the Helm \
                          chart, or apply the output of `opsdeck rbac`.";

/// The state of one replica of the server.
#[derive(OpaqueDebug)]
pub struct Replica<'a> {
    pub pod: String,
    pub snapshot: &'a Snapshot,
    pub source: &'a dyn Source,
    pub stores_in_cluster: bool,
    pub controllers: &'a Statuses,
    pub fixes: &'a fixes::Settings,
    pub notifications: &'a Directory,
    pub retention: &'a retention::Settings,
    pub log_rules: &'a RuleStore,
    pub silences: &'a SilenceStore,
    pub access_problems: Vec<Phrase>,
    pub memory_problem: Option<Phrase>,
    pub now: Timestamp,
}

pub fn of(replica: &Replica<'_>) -> Vec<Warning> {
    let mut warnings = Vec::new();
    let problem = replica.controllers.fallback.problem();
    warnings.extend(problem.map(|reason| warning(WarningKind::Controller, reason.explanation())));
    warnings.extend(
        replica
            .access_problems
            .iter()
            .map(|message| access_warning(replica, message)),
    );
    warnings.extend(
        replica
            .memory_problem
            .clone()
            .map(|message| warning(WarningKind::Controller, message)),
    );
    warnings.extend(paging_warnings(replica));
    warnings.extend(storage_warning(replica));
    warnings.extend(silence_warning(replica));
    warnings.extend(rule_warning(replica));
    warnings.extend(damage_warnings(replica));
    warnings.extend(namespace_warning(replica));
    warnings.extend(refusal_warnings(replica.snapshot));
    warnings.extend(objective_warning(replica));
    warnings.extend(query_warning(replica));
    warnings.extend(drill_warning(replica));
    warnings.extend(node_policy_warning(replica));
    warnings.extend(oversized_warning(replica));
    warnings.extend(set_aside_warning(replica));
    warnings.extend(record_warnings(replica));
    warnings
}

fn warning(kind: WarningKind, message: Phrase) -> Warning {
    Warning {
        kind,
        message,
        pod: String::new(),
        usage: None,
    }
}

fn access_warning(replica: &Replica<'_>, message: &Phrase) -> Warning {
    Warning {
        pod: replica.pod.clone(),
        ..warning(WarningKind::Access, message.clone())
    }
}

/// Names the senders and the pagers whose requests are refused.
fn paging_warnings(replica: &Replica<'_>) -> Vec<Warning> {
    let refusals = replica.notifications.refusals(replica.snapshot, replica.now);
    let (alerts, pages): (Vec<_>, Vec<_>) = refusals.iter().partition(|it| matches!(it, Refusal::Alerts { .. }));
    let mut warnings = Vec::new();
    for (kind, refusals) in [(WarningKind::Alerts, alerts), (WarningKind::Channel, pages)] {
        warnings.extend(refusals.iter().take(MAX_WARNINGS).map(|it| warning(kind, it.phrase())));
    }
    warnings
}

fn silence_warning(replica: &Replica<'_>) -> Option<Warning> {
    let snapshot = replica.snapshot;
    let (author, count) = silences::stored::crowding_author(&snapshot.silences().all, replica.now)?;
    let message = phrase!(
        "The room for silences is nearly used up, so teams can add only a few. {author} has created {count} of them. \
         End those that are not needed."
    );
    Some(warning(WarningKind::Controller, message))
}

fn rule_warning(replica: &Replica<'_>) -> Option<Warning> {
    let snapshot = replica.snapshot;
    let (author, count) = log_rules::stored::crowding_author(&snapshot.log_rules().all)?;
    let message = phrase!(
        "The room for log rules is nearly used up, so teams can add only a few. {author} has saved {count} of them. \
         Delete those that are not needed, or move them to `--rules`."
    );
    Some(warning(WarningKind::Controller, message))
}

fn damage_warnings(replica: &Replica<'_>) -> impl Iterator<Item = Warning> + use<> {
    let damaged = [
        replica.log_rules.is_damaged().then_some(opsdeck_store::log_rules::FILE),
        replica.silences.is_damaged().then_some(opsdeck_store::silences::FILE),
    ];
    damaged.into_iter().flatten().map(|name| {
        let message = phrase!(
            "Opsdeck has found {name} damaged, and can neither read nor change it. Restore or delete it. The log of \
             the server names its place."
        );
        warning(WarningKind::Controller, message)
    })
}

fn namespace_warning(replica: &Replica<'_>) -> Option<Warning> {
    let snapshot = replica.snapshot;
    let own = snapshot.own_namespace();
    let message = if replica.source.lacks_own_namespace() {
        phrase!(
            "Opsdeck may not read the Issues of its namespace {own}, so it cannot store incidents about nodes or \
             alerts without a namespace. Apply the output of `opsdeck rbac` again."
        )
    } else if replica.stores_in_cluster && !replica.controllers.report().operator_active {
        let issues = snapshot.issues_with(&[Mark::Open]);
        let mut ignored = issues.filter(|issue| !snapshot.believes(issue));
        let newest = ignored.next()?;
        phrase!(
            "Opsdeck ignores open Issues about objects outside their namespace: {} in all, such as {}/{}. They get \
             no report, fix or notification. Resolve them, or create them beside their object or in {own}.",
            ignored.count() + 1,
            newest.namespace(),
            newest.name()
        )
    } else {
        return None;
    };
    Some(warning(WarningKind::Namespace, message))
}

/// Names the open incidents that the cluster has refused to store beside their object.
pub(crate) fn refusal_warnings(snapshot: &Snapshot) -> impl Iterator<Item = Warning> + use<> {
    let open = snapshot.believed_issues_with(&[Mark::Open]);
    let mut displaced = open.filter_map(origin::displaced_from);
    let displaced = displaced.next().map(|namespace| {
        phrase!(
            "Namespace {namespace} is missing or refuses new Issues, so Opsdeck stores its incidents in {}. They \
             page, but get no fix. Check its quotas and admission policies. Open incidents stored this way: {}.",
            snapshot.own_namespace(),
            displaced.count() + 1
        )
    });
    let mut kept = (snapshot.issues_with(&[Mark::Open])).filter(|issue| memory::is_in_memory(&issue.metadata));
    let kept = kept.next().map(|newest| {
        phrase!(
            "The cluster has refused to store open incidents: {} in all, such as {}. They page from memory, and a \
             restart loses them. The log of the server has the reason.",
            kept.count() + 1,
            newest.address()
        )
    });
    let messages = displaced.into_iter().chain(kept);
    messages.map(|message| warning(WarningKind::Namespace, message))
}

fn objective_warning(replica: &Replica<'_>) -> Option<Warning> {
    let snapshot = replica.snapshot;
    let own = snapshot.own_namespace();
    let mut objectives = snapshot.objects::<ServiceLevelObjective>();
    let foreign = objectives.find(|it| !tenancy::has_say(it.namespace(), &slo::incidents::resource(it), own))?;
    let message = phrase!(
        "{} is about an object outside its namespace, so it is not measured and opens no incident. Create it beside \
         its object or in {own}.",
        foreign.address()
    );
    replica
        .stores_in_cluster
        .then(|| warning(WarningKind::Namespace, message))
}

fn query_warning(replica: &Replica<'_>) -> Option<Warning> {
    let snapshot = replica.snapshot;
    let mut narrowed = snapshot.objects::<ServiceLevelObjective>().filter(|objective| {
        (objective.status.iter()).any(|it| object::find(&it.conditions, slo::status::NARROWED).is_some())
    });
    let (first, count) = (narrowed.next()?.address(), narrowed.count() + 1);
    let advice = slo::status::NARROWED_ADVICE;
    let message = phrase!("Objectives that may miss outages: {count} in all, such as {first}. {advice:tr}");
    Some(warning(WarningKind::Namespace, message))
}

fn drill_warning(replica: &Replica<'_>) -> Option<Warning> {
    let snapshot = replica.snapshot;
    let (policies, own) = (Vec::from_iter(snapshot.objects()), snapshot.own_namespace());
    let mut experiments = snapshot.objects::<ChaosExperiment>();
    let waiting = experiments.find(|it| drills::approval::waits_unexpectedly(it, &policies, own))?;
    let message = phrase!(
        "Each run of {} needs a vote, and fails without one. Set safetyChecks.requireApproval to confirm that, \
         or add an auto rule for the action Custom to an ApprovalPolicy.",
        waiting.address()
    );
    Some(warning(WarningKind::Namespace, message))
}

fn node_policy_warning(replica: &Replica<'_>) -> Option<Warning> {
    let (settings, snapshot) = (replica.fixes, replica.snapshot);
    let policies = snapshot.objects::<ApprovalPolicy>();
    let (misplaced, own) = (
        fixes::misplaced_node_policy(policies, settings)?,
        &settings.own_namespace,
    );
    let message = phrase!(
        "{} does not apply to fixes of nodes, so one vote approves them. Create an ApprovalPolicy for nodes in {own}.",
        misplaced.address()
    );
    Some(warning(WarningKind::Namespace, message))
}

fn set_aside_warning(replica: &Replica<'_>) -> Option<Warning> {
    let objects = replica.controllers.set_aside();
    let (controller, object) = objects.first()?;
    let message = phrase!(
        "The controller {controller} has failed three times on {object}, and skips it. Objects set aside: {}. The \
         log of the server has the reason. Correct or delete the object.",
        objects.len()
    );
    Some(warning(WarningKind::Controller, message))
}

fn oversized_warning(replica: &Replica<'_>) -> Option<Warning> {
    let objects = replica.snapshot.oversized();
    let message = phrase!(
        "Opsdeck ignores objects that need too much memory: {} in all, such as {}. They stay in the cluster and in \
         exports. Shorten or delete them, or raise the memory limit.",
        objects.len(),
        objects.first()?
    );
    Some(warning(WarningKind::Controller, message))
}

fn storage_warning(replica: &Replica<'_>) -> Option<Warning> {
    if !replica.stores_in_cluster {
        return None;
    }
    let total: Usage = usage(replica.snapshot).into_iter().map(|(_, usage)| usage).sum();
    let (periods, is_dry_run) = (replica.retention.periods, replica.retention.is_dry_run);
    let is_set = periods.incidents.is_some() && periods.audit_events.is_some() && !is_dry_run;
    let message = if is_set { SHORTEN_RETENTION } else { SET_RETENTION };
    is_high(total).then(|| Warning {
        usage: Some(total),
        ..warning(WarningKind::Storage, message.into())
    })
}

/// Names one open incident for each kind of problem, so that their number cannot fill the page.
fn record_warnings(replica: &Replica<'_>) -> impl Iterator<Item = Warning> + use<> {
    let (snapshot, signing) = (replica.snapshot, replica.source.signing());
    let mut open = snapshot.issues_with(&[Mark::Open]);
    let unreadable = open.find_map(|issue| {
        let error = records::unreadable(issue, snapshot.insight_of(issue))?;
        let address = issue.address();
        Some(phrase!(
            "{address}: {error:tr}. Opsdeck leaves it as it is, and still sends messages."
        ))
    });
    let mut ignored = signing.into_iter().flat_map(|signing| signing.with_ignored_records());
    let ignored = ignored.find(|at| snapshot.get(&at.namespace, &at.name).is_some_and(is_open));
    let ignored = ignored.map(|address| {
        phrase!("{address} has records that Opsdeck has not signed, and ignores. Check who may edit this Issue.")
    });
    let unsigned = signing
        .filter(|signing| signing.is_refused())
        .map(|_| Phrase::from(NOT_SIGNED));
    [unsigned, ignored, unreadable]
        .into_iter()
        .flatten()
        .map(|message| warning(WarningKind::Records, message))
}
