//! The state of the diagnosis: what was checked, and why problems can be missing.

use crate::{
    Session,
    base::access::{has_role, limit},
    components::{
        data::notice::settings_notice,
        details::cluster_name::cluster_name,
        text::{
            format::plural,
            link::{resource_href, workload_tab_href},
            time::{Ago, DateTime},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    diagnosis::{Basis, DiagnosisStatus, ErrorHint, Origin},
};

/// Kinds that the overview counts, as the API names them, with their names on pages.
const CHECKED_KINDS: [(&str, &str, &str); 7] = [
    ("pods", "pod", "pods"),
    ("nodes", "node", "nodes"),
    ("services", "service", "services"),
    ("persistentvolumeclaims", "volume claim", "volume claims"),
    ("jobs", "job", "jobs"),
    ("ingresses", "ingress", "ingresses"),
    ("horizontalpodautoscalers", "autoscaler", "autoscalers"),
];

/// Returns the origin of the data at the time at which the page was loaded.
pub(crate) fn origin() -> Origin {
    let session = expect_context::<RwSignal<Session>>();
    session.with_untracked(|session| session.as_ref().map_or(Origin::None, |user| user.server.origin))
}

/// Returns the reason why new problems are not found, or None if the diagnosis works.
pub(crate) fn failure(status: &DiagnosisStatus) -> Option<&str> {
    match status.origin {
        _ if !status.notice.is_empty() => Some(&status.notice),
        Origin::None => Some(tr("No cluster is connected. Nothing is watched.")),
        _ if status.checked_at.is_none() => Some(tr("Opsdeck has not checked the cluster.")),
        _ if status.stale => Some(tr("The last check is out of date. New problems are not found.")),
        _ => None,
    }
}

/// Returns whether the diagnosis lacks objects that it should have read. The rights to
/// Secrets, ConfigMaps and custom resources (`plural.group`) are optional.
pub(crate) fn has_gaps(status: &DiagnosisStatus) -> bool {
    let is_optional = |kind: &str| matches!(kind, "secrets" | "configmaps") || kind.contains('.');
    status.list_failed || !status.unchecked.iter().all(|kind| is_optional(kind))
}

/// Explains problems without an incident to a user who is limited to namespaces. The incident
/// belongs to the cause, such as a node, so the user may not see it.
pub(crate) fn outside_cause(status: &DiagnosisStatus) -> Option<&'static str> {
    (status.problems > 0)
        .then(|| tr("Your namespaces have problems whose cause may be outside them. Ask an admin of the cluster."))
}

/// Names the cluster or the recording.
pub(crate) fn subject(origin: Origin, name: Option<&str>) -> String {
    match (origin, name) {
        (Origin::None, _) => tr("No cluster").into(),
        (Origin::Sample, _) => tr("Sample data").into(),
        (Origin::Recording, name) => tr_format!("Recording {}", name.unwrap_or_default()),
        (Origin::Cluster, Some(name)) => format!("Cluster {name}"),
        (Origin::Cluster, None) => tr("The cluster in which Opsdeck runs").into(),
    }
}

/// Tells how to get the incidents of a cluster.
pub(crate) fn no_cluster_notice(class: &'static str, text: &str) -> AnyView {
    view! {
        <p class=class>
            <b>{text.to_owned()}</b> {tr(" To watch the cluster of your kubeconfig, run ")} <code>"opsdeck diagnose --web"</code>
            {tr(". To read a recording, run ")} <code>"opsdeck import -f FILE"</code> "."
        </p>
    }
}

/// Warns that new problems are not found. Empty if the diagnosis works.
pub(crate) fn failure_notice(status: &DiagnosisStatus) -> AnyView {
    match (status.origin, failure(status)) {
        (Origin::Sample, _) | (_, None) => ().into_any(),
        (Origin::None, Some(text)) => no_cluster_notice("notice bad", text),
        (_, Some(text)) => view! { <p class="notice bad" role="status">{text.to_owned()}</p> },
    }
}

/// Shows what was checked, and what could not be checked.
pub(crate) fn diagnosis_panel(status: &DiagnosisStatus) -> AnyView {
    match status.origin {
        Origin::None => return ().into_any(),
        Origin::Sample => return no_cluster_notice("notice", tr("These are sample data. No cluster is connected.")),
        Origin::Cluster | Origin::Recording => {}
    }
    let is_recording = status.origin == Origin::Recording;
    let result = status.checked_at.clone().map(|at| {
        let when = match is_recording {
            true => view! { {tr("Not live. Recorded at ")} <DateTime at=at /> },
            false => view! { {tr("Checked ")} <Ago at=at /> },
        };
        let result = view! { <p><b>{result(status)}</b></p> {Vec::from_iter(status.hints.iter().map(hint))} };
        // An old result must not look like the present state.
        let is_current = !status.stale && status.notice.is_empty();
        view! { {is_current.then_some(result)} <p class="dim">{when} ": " {checked(status)}</p> }
    });
    // An import changes the recording while the page is open.
    let title = match expect_context::<RwSignal<Session>>().get_untracked() {
        Ok(user) if !is_recording => subject(status.origin, cluster_name(&user.server)),
        _ => subject(status.origin, status.name.as_deref()),
    };
    view! {
        <section class="panel checked" aria-label=tr("Diagnosis")>
            <h2>{title}</h2>
            {result}
            {unchecked(status)}
        </section>
    }
}

fn result(status: &DiagnosisStatus) -> String {
    let has_unread_logs =
        status.origin == Origin::Cluster && status.basis.as_ref().is_some_and(|it| it.unwatched_workloads() > 0);
    match status.problems {
        0 if !status.hints.is_empty() && (has_gaps(status) || has_unread_logs) => {
            tr("Ready workloads have repeated an error. Not everything was checked.").into()
        }
        0 if !status.hints.is_empty() => tr("Ready workloads have repeated an error. Opsdeck sees no effect.").into(),
        0 if has_gaps(status) || has_unread_logs => tr("Not everything was checked. No problems found.").into(),
        0 if limit(Role::Viewer).is_some() => tr("No problems found in your namespaces.").into(),
        0 => tr("No problems found.").into(),
        count if status.origin == Origin::Cluster => tr_format!(
            "{} found. Alerts and declared incidents are not counted.",
            plural(count as u64, "problem", "problems")
        ),
        count => tr_format!("{} found.", plural(count as u64, "problem", "problems")),
    }
}

fn hint(hint: &ErrorHint) -> AnyView {
    let workload = &hint.resource;
    let href = if has_role(Role::Operator, &workload.namespace) {
        Some(workload_tab_href(workload, "logs", Query::default()))
    } else {
        resource_href(workload)
    };
    view! {
        <p>
            <a class="go" href=href>{format!("{}/{}", workload.namespace, workload.name)}</a> " "
            {tr_format!("has logged one error {} times, last at", hint.count)} " " <DateTime at=hint.last_time.clone() />
        </p>
    }
}

fn checked(status: &DiagnosisStatus) -> String {
    let kinds = CHECKED_KINDS.iter().filter_map(|(kind, one, many)| {
        let count = *status.checked.get(*kind)? as u64;
        (count > 0).then(|| plural(count, one, many))
    });
    let mut parts: Vec<String> = kinds.collect();
    if let Some(basis) = &status.basis {
        parts.push(logs_and_metrics(basis));
        let pass = status.log_pass_seconds.filter(|_| basis.workloads_with_logs > 0);
        parts.extend(pass.map(|seconds| match seconds {
            ..120 => tr_format!("one pass over all logs takes {} s", seconds),
            _ => tr_format!("one pass over all logs takes {} min", seconds.div_ceil(60)),
        }));
    }
    parts.join(", ") + "."
}

pub(crate) fn logs_and_metrics(basis: &Basis) -> String {
    let workloads = plural(basis.workloads as u64, "workload", "workloads");
    let mut text: String = match basis.workloads_with_logs {
        0 if basis.logs_forbidden => tr("no logs").into(),
        0 => tr("no logs of ready pods").into(),
        read => tr_format!("logs of {} of {}", read, workloads),
    };
    if basis.logs_forbidden {
        text += tr(" (permission denied)");
    }
    text = match basis.metrics.is_empty() {
        true => text + tr(", no metrics"),
        false => tr_format!("{}, metrics from {}", text, basis.metrics.join(", ")),
    };
    if basis.metrics_failed {
        text += tr(" (queries to Prometheus failed)");
    }
    text
}

/// Tells which problems cannot be found, because objects are missing or cannot be read.
pub(crate) fn unchecked(status: &DiagnosisStatus) -> Option<AnyView> {
    let kinds = Some(status.unchecked.join(", ")).filter(|kinds| !kinds.is_empty())?;
    let class = if has_gaps(status) {
        "warn unchecked"
    } else {
        "dim unchecked"
    };
    Some(match status.origin {
        Origin::Recording => {
            view! { <p class=class>{tr_format!("Not checked, because the recording lacks them: {}.", kinds)}</p> }
        }
        _ => settings_notice(class, &tr_format!("Not checked: {}.", kinds), "cluster"),
    })
}
