//! The page `/wallboard`: a summary for a screen that a team reads from a distance. It needs no
//! input. A short script refreshes it, so it does not load the WebAssembly bundle.

use crate::{
    Language,
    base::{
        access::limit_of,
        client::{ApiError, ServerApi},
        page::{Assets, PageContext},
    },
    components::{
        details::{
            badge::{StateLabel, severity_class},
            cluster_name::cluster_name,
            path::{short_path, stops},
        },
        fixes::approval::{approval_count, cautions, title},
        frame::source_label,
        installation::diagnosis::{failure, has_gaps, outside_cause},
        text::{
            format::{format_count, person_name, plural, signal_label},
            time::{DAY, end_of_age, format_age, format_rfc3339, format_time, format_utc, parse_time, short_time},
            title::headline,
        },
    },
    pages::overview::{incidents::diagnosis_path, map},
    tr, tr_format, view,
};
use leptos::{prelude::*, reactive::computed::ScopedFuture};
use opsdeck_api::{
    List, Role, Single,
    approval::ApprovalItem,
    diagnosis::{DiagnosisStatus, IncidentDiagnosis, Origin},
    incident::{IncidentItem, active, unresolved},
    kinds::SEVERITY,
    overview::Overview,
};
use serde::de::IgnoredAny;

const SCRIPT: &str = include_str!("wallboard.js");

/// Numbers of entries that fit on the screen.
const MAX_INCIDENTS: usize = 4;
const MAX_SNOOZED: &str = "2";
/// `wallboard.css` hides those for which the map leaves no room.
const MAX_APPROVALS: &str = "8";
const MAX_NAMESPACES: usize = 12;
const MAX_NAMED_KINDS: usize = 3;

/// Time before the end of the session from which the page asks to sign in again.
const SESSION_WARNING: i64 = 3 * DAY;

/// Loads the data and renders the whole page. `nonce` is the nonce of its script.
pub async fn wallboard(
    api: &ServerApi,
    page: &PageContext,
    assets: &Assets,
    language: Language,
    nonce: &str,
) -> String {
    let owner = Owner::new();
    let html = owner.with(|| {
        provide_context(language);
        provide_context(page.clone());
        ScopedFuture::new(render(api, page, assets, nonce))
    });
    html.await
}

async fn render(api: &ServerApi, page: &PageContext, assets: &Assets, nonce: &str) -> String {
    let diagnosis = api.get::<Single<DiagnosisStatus>>("/diagnosis").await;
    let diagnosis = diagnosis.map(|response| response.spec);
    let is_checked = diagnosis.as_ref().is_ok_and(|status| failure(status).is_none());
    let mut counts = Vec::new();
    for (severity, label) in SEVERITY.choices() {
        let query = active().with("severity", severity).with("pageSize", "1");
        let list = api.get::<List<IgnoredAny>>(&query.on("/incidents")).await;
        // Without a diagnosis, zero would be a false all-clear.
        counts.push((
            *severity,
            tr(label),
            total(&list).filter(|total| is_checked || *total > 0),
        ));
    }
    let snoozed = unresolved().with("snoozed", "true").with("sort", "need");
    let snoozed = snoozed.with("pageSize", MAX_SNOOZED).on("/incidents");
    let snoozed = api.get::<List<IncidentItem>>(&snoozed).await;
    counts.push(("needs", tr("Snoozed"), total(&snoozed)));
    let mut warnings = warnings(&diagnosis, &snoozed, page.now);
    let user = page.session.clone().unwrap_or_default();
    let is_limited = user.grants.cluster_role().is_none();
    let mut cluster_map =
        (api.get::<Single<Overview>>("/overview").await).map_or_else(|_| Overview::default(), |it| it.spec);
    // The incidents name the workloads, and the screen has no room to repeat them.
    cluster_map.named.clear();
    let is_silenced = cluster_map.workloads.has_only_silenced_problems();
    if is_limited && !is_silenced && counts.iter().all(|(_, _, count)| *count == Some(0)) {
        let outside = diagnosis.as_ref().ok().and_then(outside_cause);
        warnings.extend(outside.map(|text| view! { <p class="alarm">{text}</p> }));
    }
    // The line with the namespaces needs as much room as a warning.
    let room = MAX_INCIDENTS
        .saturating_sub(warnings.len() + usize::from(is_limited))
        .max(1);
    let incidents = active().with("sort", "need").with("pageSize", &room.to_string());
    let incidents = api.get::<List<IncidentItem>>(&incidents.on("/incidents")).await;
    let mut paths = Vec::new();
    for incident in incidents.iter().flat_map(|list| &list.items) {
        let diagnosis = api.get::<Single<IncidentDiagnosis>>(&diagnosis_path(incident)).await;
        paths.push(diagnosis.map(|it| stops(&it.spec)).unwrap_or_default());
    }
    let mut paths = paths.iter().map(short_path);
    let no_incidents = match total(&snoozed) {
        Some(1..) => tr("All unresolved incidents are snoozed."),
        Some(0) if warnings.is_empty() && is_silenced => tr("Only silenced problems remain."),
        Some(0) if warnings.is_empty() => tr("No unresolved incidents."),
        _ => tr("No incident is known, but there may be undetected problems."),
    };
    let approvals = format!("/approvals?state=Pending&expired=false&sort=need&pageSize={MAX_APPROVALS}");
    let approvals = api.get::<List<ApprovalItem>>(&approvals).await;
    counts.push(("needs", tr("To approve"), total(&approvals)));

    let now = page.now;
    let disconnected_at = user.server.data_as_of.as_deref().and_then(parse_time);
    let class = match disconnected_at {
        Some(_) => "wallboard old",
        None => "wallboard",
    };
    // The session of a person is renewed without any input.
    let session_end = user
        .expires_at
        .as_deref()
        .filter(|_| user.person.is_none())
        .and_then(parse_time);
    let coverage = limit_of(&user.grants, Role::Viewer).map(|namespaces| {
        view! { <p class="coverage">{tr_format!("Only these namespaces: {}", namespaces)}</p> }
    });
    let session_warning = session_end.filter(|end| end - now < SESSION_WARNING).map(|end| {
        let text = tr_format!(
            "This wallboard stops in {}, when its session expires.",
            format_age(end - now)
        );
        view! { <p>{text}</p> }
    });
    let cluster = cluster_name(&user.server).map_or_else(String::new, |name| format!("{name} · "));
    let (base, Assets(assets)) = (&page.base, assets);
    let html = view! {
        <html lang=Language::current().tag() data-theme=page.theme.attribute()>
            <head>
                <meta charset="utf-8" />
                <meta name="viewport" content="width=device-width, initial-scale=1" />
                <meta name="color-scheme" content="light dark" />
                <title>{cluster + tr("Wallboard · Opsdeck")}</title>
                <link rel="icon" href=format!("{base}/favicon.svg") type="image/svg+xml" />
                <link rel="stylesheet" href=format!("{base}/{assets}/main.css") />
                // The query makes browsers load the file again after an update.
                <link rel="stylesheet" href=format!("{base}/wallboard.css?{assets}") />
                <noscript>
                    <meta http-equiv="refresh" content="10" />
                </noscript>
                <script type="module" nonce=nonce.to_owned() inner_html=SCRIPT></script>
            </head>
            <body class=class>
                <header>
                    <h1>{tr("Unresolved incidents")}</h1>
                    {data_time(now, disconnected_at)}
                    {coverage}
                </header>
                <main>
                    <ul class="counts">{counts.into_iter().map(count_tile).collect_view()}</ul>
                    <section>
                        <h2>{tr("Most urgent")}</h2>
                        {warnings}
                        {entries(incidents, no_incidents, |item| incident_entry(&item, paths.next().flatten(), now))}
                        <h2>{source_label(&user)}</h2>
                        <p>{diagnosis.ok().and_then(|status| diagnosis_summary(&status, now))}</p>
                        {session_warning}
                    </section>
                    <section class="beside">
                        {map::workloads(&cluster_map, MAX_NAMESPACES)}
                        <h2>{tr("Fix ready")}</h2>
                        {entries(approvals, tr("No fix is ready."), |item| approval_entry(&item, now))}
                    </section>
                </main>
            </body>
        </html>
    };
    // The markers for hydration would be text in the title. Other text has its `<` escaped.
    format!("<!DOCTYPE html>{}", html.to_html().replace("<!>", ""))
}

fn total<T>(list: &Result<List<T>, ApiError>) -> Option<u64> {
    list.as_ref().ok().map(|list| list.metadata.total_count)
}

/// Returns the reasons why the numbers can look better than the cluster is.
fn warnings(
    diagnosis: &Result<DiagnosisStatus, ApiError>,
    snoozed: &Result<List<IncidentItem>, ApiError>,
    now: i64,
) -> Vec<AnyView> {
    let of_diagnosis = match diagnosis {
        Ok(status) => diagnosis_warning(status),
        Err(error) => Some((
            "alarm",
            tr_format!("The diagnosis could not be loaded: {}.", error.message),
        )),
    };
    let snoozed = snoozed.iter().flat_map(|list| &list.items);
    let critical = snoozed.filter(|incident| incident.severity == "critical");
    let of_snoozes = critical.filter_map(|incident| {
        let until = short_time(parse_time(&incident.snoozed.as_ref()?.until)?, now);
        let text = tr_format!("Critical, snoozed until {} UTC: {}", until, headline(incident));
        Some(("alarm", text))
    });
    let warnings = of_diagnosis.into_iter().chain(of_snoozes);
    warnings
        .map(|(class, text)| view! { <p class=class>{text}</p> })
        .collect()
}

/// Returns the class and the text of a warning.
fn diagnosis_warning(status: &DiagnosisStatus) -> Option<(&'static str, String)> {
    if let Some(failure) = failure(status) {
        return Some(("alarm", failure.to_owned()));
    }
    let text = match status.unchecked.len() {
        _ if status.origin == Origin::Recording => tr("This is a recording, not the present state.").to_owned(),
        _ if !has_gaps(status) => return None,
        1..=MAX_NAMED_KINDS => tr_format!("Not checked: {}.", status.unchecked.join(", ")),
        count => tr_format!("Not checked: {}.", plural(count as u64, "kind", "kinds")),
    };
    Some(("caution", text))
}

/// Shows when the data was read. The script adds the age. `wallboard.css` shows the warning when
/// the data is old.
fn data_time(now: i64, disconnected_at: Option<i64>) -> AnyView {
    let at = disconnected_at.unwrap_or(now);
    let warning = match disconnected_at {
        Some(_) => tr("Cluster not reachable. "),
        None => tr("Out of date. "),
    };
    view! {
        <p class="updated">
            <b>{warning}</b>
            {tr("Data from ")}
            <time id="data-time" datetime=format_rfc3339(at) title=format_utc(at) data-ago=tr("{} ago") data-age=(now - at).to_string()>
                {format!("{} UTC", format_time(at))}
            </time>
        </p>
    }
}

fn count_tile((class, label, count): (&'static str, &'static str, Option<u64>)) -> AnyView {
    let class = if count == Some(0) { "" } else { class };
    let count = count.map_or_else(|| "?".to_owned(), format_count);
    view! {
        <li class=class>
            <b>{count}</b>
            " "
            {label}
        </li>
    }
}

/// Renders a list, or the reason why it is empty.
fn entries<T>(list: Result<List<T>, ApiError>, empty: &'static str, entry: impl FnMut(T) -> AnyView) -> AnyView {
    match list {
        Ok(list) if list.items.is_empty() => view! { <p>{empty}</p> },
        Ok(list) => view! { <ul class="entries">{list.items.into_iter().map(entry).collect_view()}</ul> },
        Err(error) => view! { <p>{tr_format!("Could not be loaded: {}.", error.message)}</p> },
    }
}

fn incident_entry(incident: &IncidentItem, path: Option<AnyView>, now: i64) -> AnyView {
    let status = &incident.status;
    let age = parse_time(status.relapsed_at.as_ref().unwrap_or(&status.began_at))
        .map(|at| format_age(end_of_age(at).unwrap_or(now) - at));
    let acknowledged = match &incident.acknowledged {
        Some(acknowledged) => tr_format!("acknowledged by {}", person_name(&acknowledged.by)),
        None => tr("not acknowledged").to_owned(),
    };
    let stage = StateLabel::incident_status(&incident.status, &incident.state);
    let resource = &incident.resource;
    let severity = signal_label(&incident.severity);
    let place = match resource.namespace.is_empty() && !incident.cause.is_empty() {
        true => format!("{severity}, {}, {acknowledged}", resource.kind),
        false => tr_format!("{} in {}, {}", severity, incident.namespace, acknowledged),
    };
    view! {
        <li class=severity_class(&incident.severity)>
            <b>{headline(incident)}</b>
            <span>{age}</span>
            <p>{format!("{} · {place}", stage.text())}</p>
            {path}
        </li>
    }
}

fn approval_entry(approval: &ApprovalItem, now: i64) -> AnyView {
    let expires_at = approval.expires_at.as_deref().and_then(parse_time);
    let time_left = expires_at.map(|at| tr_format!("{} left", format_age(at - now)));
    view! {
        <li class="needs">
            <b>{title(approval)}</b>
            <span>{time_left}</span>
            <p>{tr_format!("{} in {}", approval_count(approval), approval.namespace)}</p>
            {cautions(approval)}
        </li>
    }
}

/// Returns what the diagnosis has found: `2 problems, checked 8 s ago`.
fn diagnosis_summary(status: &DiagnosisStatus, now: i64) -> Option<String> {
    let checked_at = parse_time(status.checked_at.as_ref()?)?;
    let when = match status.origin {
        Origin::Cluster => tr_format!("checked {} ago", format_age(now - checked_at)),
        Origin::Recording => tr_format!("recorded at {}", format_utc(checked_at)),
        Origin::None | Origin::Sample => return None,
    };
    let unchecked = match status.unchecked.len() {
        0 => String::new(),
        count => tr_format!(", {} not checked", plural(count as u64, "kind", "kinds")),
    };
    let problems = plural(status.problems as u64, "problem", "problems");
    Some(format!("{problems}{unchecked}, {when}"))
}
