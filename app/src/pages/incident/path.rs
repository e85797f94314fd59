//! The drawn path of an incident: change, cause, affected objects and routes. A dashed box is
//! inferred.

use super::{
    colleague,
    graph::{fix_times, of_incident},
    sentence::duration,
};
use crate::{
    base::client::{Api, ApiError},
    components::{
        data::resource::use_api_with,
        details::path::{are_callers, steps},
        text::{
            format::{
                capitalize, format_certainty, format_percent, image_tags, join_names, plural, resource_label,
                resource_name,
            },
            link::{external_link, is_workload, object_path, resource_href, use_object_name},
            time::{Ago, MINUTE, parse_time, short_time_view},
            title::headline,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    ResourceRef,
    dependency::{PathRole, PathStep, Relation},
    diagnosis::{Blame, Certainty, IncidentChange, IncidentDiagnosis},
    fix::Fix,
    graph::IncidentSeries,
    incident::{ALERT_CAUSE, IncidentItem, SLO_CAUSE},
    member::{IncidentMember, IncidentMembers, common_image},
    postmortem::{IncidentPicture, PostMortemItem},
};

const TEAM_RULE_CAUSE: &str = "TeamRuleMatched";
const MAX_NAMED: usize = 3;

/// The parts of the path that depend on the rest of the page.
#[derive(Clone, Copy, Default)]
pub(super) struct Ending<'a> {
    /// The error stands right below the path.
    pub has_error: bool,
    pub fix: Option<&'a Fix>,
}

/// None if no cause is known. The alerts of an incident stand for its cause.
pub(super) fn path(incident: &IncidentItem, diagnosis: &IncidentDiagnosis, ending: Ending<'_>) -> Option<AnyView> {
    if diagnosis.cause.is_empty() || incident.cause == ALERT_CAUSE {
        return None;
    }
    let change = diagnosis.changes.first().filter(|it| it.blame.is_some());
    let effects = [(PathRole::Affected, diagnosis.affected_count), (PathRole::Route, 0)].map(|(role, total)| {
        let steps = steps(&diagnosis.path, role);
        // The title names the namespace once, if all affected objects are in the same other one.
        let home = steps.first().map_or("", |it| it.resource.namespace.as_str());
        let is_all = total <= steps.len() && steps.iter().all(|it| it.resource.namespace == home);
        let is_named =
            role == PathRole::Affected && is_all && (incident.is_share() || crosses_teams(incident, diagnosis));
        let home = if is_named { home } else { &incident.resource.namespace };
        let mut boxes = Vec::from_iter(
            steps
                .iter()
                .take(MAX_NAMED)
                .map(|it| effect(it, home, incident, diagnosis)),
        );
        let more = total.max(steps.len()) - boxes.len();
        boxes.extend((more > 0).then(|| view! { <p class="stop is-affected">{tr_format!("{} more", more)}</p> }));
        if let (PathRole::Affected, Some(count)) = (role, diagnosis.affected_elsewhere) {
            let text = plural(count as u64, "workload of another team", "workloads of other teams");
            boxes.push(view! { <p class="stop is-affected">{text}</p> });
        }
        let title = match role {
            PathRole::Route => tr("Routes"),
            _ if is_named => &tr_format!("Affected, in {}", home),
            _ if are_callers(&steps) => tr("Affected callers"),
            _ => tr("Affected objects"),
        };
        // A shared incident has a table of its workloads.
        (!boxes.is_empty() && (incident.shared.is_none() || is_outside(diagnosis))).then(|| column(title, boxes))
    });
    Some(view! {
        <ol class="path" class:over=incident.status.ended_at.is_some() aria-label=tr("Path")>
            {change.map(|it| change_column(it, incident))} {cause_column(incident, diagnosis, ending.has_error)}
            {Vec::from(effects)} {ending.fix.map(fix_column)}
        </ol>
    })
}

/// Returns whether the user may see only the effects of the problem.
pub(super) fn is_outside(diagnosis: &IncidentDiagnosis) -> bool {
    !diagnosis.path.is_empty() && steps(&diagnosis.path, PathRole::Cause).is_empty()
}

/// Returns whether the path names each workload of a share, and a table would add nothing.
pub(super) fn names_all(diagnosis: &IncidentDiagnosis, members: &IncidentMembers) -> bool {
    let is_plain = |member: &IncidentMember| member.fix.is_none() && member.recovered_at.is_none();
    is_outside(diagnosis) && members.items.len() <= MAX_NAMED && members.items.iter().all(is_plain)
}

/// Returns whether a cause in one namespace affects objects in another.
fn crosses_teams(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> bool {
    let (own, affected) = (&incident.resource.namespace, steps(&diagnosis.path, PathRole::Affected));
    let is_foreign = |step: &&PathStep| !step.resource.namespace.is_empty() && step.resource.namespace != *own;
    !own.is_empty() && affected.iter().any(is_foreign)
}

/// Renders boxes of equal height, with an arrow to each from the column before.
fn column(title: &str, boxes: Vec<AnyView>) -> AnyView {
    let count = boxes.len();
    let arrows = (0..count).map(|index| format!("M0 {count}C1 {count} 1 {0} 2 {0}", 2 * index + 1));
    view! {
        <li>
            <h2>{title.to_owned()}</h2>
            <div class="stops">
                <svg viewBox=format!("0 0 2 {}", 2 * count) preserveAspectRatio="none" aria-hidden="true">
                    <path d=String::from_iter(arrows) />
                </svg>
                {boxes}
            </div>
        </li>
    }
}

fn change_column(change: &IncidentChange, incident: &IncidentItem) -> AnyView {
    let is_suspect = change.blame == Some(Blame::Time);
    let by = change.manager.as_ref().map(|manager| tr_format!(", by {}", manager));
    let subject = match incident.shared.as_ref().filter(|_| incident.resource.is_group()) {
        Some(shared) => view! { <b class="name">{plural(shared.count as u64, "workload", "workloads")}</b> },
        None => name(&change.resource, &incident.resource.namespace),
    };
    let image = |value: &Option<String>| common_image([(change.field.as_str(), value.as_deref())]);
    let images = image(&change.from)
        .zip(image(&change.to))
        .filter(|(old, new)| old != new && incident.resource.is_group());
    let summary = match (images, image_tags(&change.field, [&change.from, &change.to])) {
        (Some((old, new)), _) => format!("{old} → {new}"),
        (None, Some((old, new))) => tr_format!("image {} → ", old) + new,
        (None, None) => change.summary.to_string(),
    };
    let stop = view! {
        <div class="stop is-change" class:inferred=is_suspect>
            {subject}
            <p class="mono brief" title=change.summary.to_string()>{summary}</p>
            <p class="dim">{change.time.as_deref().and_then(parse_time).map(short_time_view)} {by}</p>
        </div>
    };
    column(tr(if is_suspect { "Suspected change" } else { "Change" }), vec![stop])
}

fn fix_column(fix: &Fix) -> AnyView {
    let approvers = fix.approval.iter().flat_map(|it| &it.approved_by).map(String::as_str);
    let approvers = join_names(&approvers.collect::<Vec<_>>());
    let stop = view! {
        <div class="stop is-fix">
            <a class="name" href="#fix" rel="external">{fix.title.clone()}</a>
            <p class="dim">{tr_format!("Proposed by {}", fix.proposed_by)} {fix.applied_at.clone().map(|at| view! { ", " {tr("applied")} " " <Ago at=at /> })}</p>
            {(!approvers.is_empty()).then(|| view! { <p class="dim">{tr_format!("Approved by {}", approvers)}</p> })}
        </div>
    };
    column(tr("Fix"), vec![stop])
}

fn cause_column(incident: &IncidentItem, diagnosis: &IncidentDiagnosis, has_error: bool) -> AnyView {
    // The words of a person can blame any object, so the box shows only what fails.
    let is_stated =
        incident.cause == TEAM_RULE_CAUSE || incident.correction.as_ref().is_some_and(|it| it.cause.is_some());
    // The report of an SLO has its measurements, and names no cause.
    let title = tr(if incident.cause == SLO_CAUSE {
        "Error budget"
    } else if diagnosis.certainty == Some(Certainty::Unknown) || incident.is_symptom() || is_stated {
        "Problem"
    } else {
        "Cause"
    });
    let is_rated = !incident.cause.is_empty() && !incident.is_symptom();
    let certainty = (is_rated && !is_stated).then(|| format_certainty(diagnosis.certainty, diagnosis.confidence.0));
    // The text of the diagnosis is in the present tense.
    let text = match incident.status.ended_at {
        Some(_) if is_rated => headline(incident),
        _ => diagnosis.cause.clone(),
    };
    let replicas = diagnosis.replicas.filter(|_| incident.status.ended_at.is_none());
    let replicas = replicas.map(|it| it.ready.to_string() + &tr_format!("/{} ready", it.desired));
    let is_suspect = matches!(diagnosis.certainty, Some(Certainty::Likely | Certainty::Unknown));
    let subject = if is_outside(diagnosis) {
        view! { <b class="name">{tr("Outside your namespaces")}</b> }
    } else if incident.resource.is_group() {
        view! { <b class="name">{group_name(incident, diagnosis)}</b> }
    } else {
        name(&incident.resource, &incident.resource.namespace)
    };
    let time = |text: &str| parse_time(text).map(short_time_view);
    let age = match &incident.status.ended_at {
        Some(end) if has_error && !incident.status.closed_early => {
            Some(view! { " · " {time(&incident.status.began_at)} " – " {time(end)} })
        }
        Some(_) => None,
        None => Some(view! { " · " {tr("failing")} {duration(incident, diagnosis)} }),
    };
    let mut fact = diagnosis.evidence.first();
    fact.take_if(|_| has_error);
    let failed = (has_error && incident.status.ended_at.is_some()).then(|| failed_requests(incident, diagnosis));
    let stop = view! {
        <section class="stop is-cause" class:inferred=is_suspect class:outside=is_outside(diagnosis) aria-label=title>
            {subject}
            <span class="dim">{Vec::from_iter(certainty.into_iter().chain(replicas)).join(" · ")} {age}</span>
            <p class="pre">{text} {measured_at(incident, diagnosis)}</p>
            {failed.flatten().map(|text| view! { <p class="dim">{text}</p> })}
            {fact.map(|fact| view! { <pre class="quote" title=capitalize(&fact.source)><span class="brief">{fact.text.clone()}</span></pre> })}
            {diagnosis.link.as_ref().and_then(|url| external_link(url, tr("Open the runbook")))}
        </section>
    };
    if crosses_teams(incident, diagnosis) && !is_outside(diagnosis) {
        return column(&tr_format!("{}, in {}", title, incident.resource.namespace), vec![stop]);
    }
    column(title, vec![stop])
}

/// Names the image that has broken a group, or else its first workloads.
fn group_name(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> String {
    let blamed = diagnosis.changes.iter().filter(|it| it.blame.is_some());
    let image = common_image(blamed.map(|it| (it.field.as_str(), it.to.as_deref())));
    image.unwrap_or_else(|| match &incident.shared {
        Some(shared) if shared.count > shared.workloads.len() => shared.workloads.join(", ") + ", …",
        Some(shared) => shared.workloads.join(", "),
        None => headline(incident),
    })
}

fn success_ratio<'a>(incident: &IncidentItem, diagnosis: &'a IncidentDiagnosis) -> Option<&'a IncidentSeries> {
    let mut series = diagnosis.graph.iter().flat_map(|graph| &graph.series);
    series.find(|it| it.resource == incident.resource && it.signal == "success_ratio")
}

fn failed_requests(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> Option<String> {
    let worst = success_ratio(incident, diagnosis)?
        .worst
        .filter(|worst| worst.0 < 1.0)?;
    Some(tr_format!(
        "Up to {} of requests failed.",
        format_percent(1.0 - worst.0)
    ))
}

/// Dates the text of the diagnosis if the replicas or the share of failed requests are newer.
pub(super) fn measured_at(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> Option<AnyView> {
    let checked_at = parse_time(diagnosis.checked_at.as_deref()?)?;
    let graph = success_ratio(incident, diagnosis).and(diagnosis.graph.as_ref());
    let has_newer_share = graph.and_then(|it| parse_time(&it.until)) > Some(checked_at + MINUTE);
    ((has_newer_share || diagnosis.updated_at.is_some()) && incident.status.ended_at.is_none())
        .then(|| view! { " " <span class="dim">"(" {tr("as of ")} {short_time_view(checked_at)} ")"</span> })
}

fn effect(step: &PathStep, home: &str, incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> AnyView {
    let is_inferred = step.role == PathRole::Route || step.relation == Some(Relation::FailsWith);
    // The arrows join columns, so a box names the object through which the problem reaches it.
    let needed = |step: &PathStep| (diagnosis.path.iter()).find(|it| Some(&it.resource) == step.depends_on.as_ref());
    let passed = needed(step).filter(|it| it.role == PathRole::Route);
    let via = needed(passed.unwrap_or(step));
    let via = via.filter(|it| it.role == PathRole::Affected || step.role == PathRole::Route);
    let mut series = diagnosis.graph.iter().flat_map(|graph| &graph.series);
    let ratio = series.find(|it| it.resource == step.resource && it.signal == "success_ratio");
    let failed = ratio.and_then(|it| it.latest.filter(|_| incident.status.ended_at.is_none()));
    let notes = [
        (!is_workload(&step.resource)).then(|| step.resource.kind.clone()),
        via.map(|it| tr_format!("via {}", it.resource.name)),
        failed.map(|ratio| tr_format!("{} fail", format_percent(1.0 - ratio.0))),
    ];
    view! {
        <div class="stop is-affected" class:inferred=is_inferred>
            {name(&step.resource, home)}
            {colleague::is_own(&step.resource, incident).then(|| view! { <span class="tag">{tr("Yours")}</span> })}
            {is_inferred.then(|| view! { <span class="vh">{tr("inferred")}</span> })}
            <span class="dim">{Vec::from_iter(notes.into_iter().flatten()).join(", ")}</span>
        </div>
    }
}

/// Leaves out the namespace `home`.
fn name(object: &ResourceRef, home: &str) -> AnyView {
    let name = if object.namespace.is_empty() || object.namespace == home {
        resource_name(object).to_owned()
    } else {
        format!("{}/{}", object.namespace, resource_name(object))
    };
    match resource_href(object) {
        Some(page) => view! { <a class="name" href=page title=resource_label(object)>{name}</a> },
        None => view! { <b class="name" title=resource_label(object)>{name}</b> },
    }
}

/// Renders the path and the graph of the incident whose post-mortem the page shows.
pub(crate) fn of_post_mortem() -> AnyView {
    let object = use_object_name();
    let key = move || object.with(|(namespace, name)| object_path("/postmortems", namespace, name, ""));
    use_api_with(key, |api, key, _| load(api, key)).view_or_empty(|it: IncidentPicture| {
        let path = path(&it.incident, &it.diagnosis, Ending::default()).filter(|_| !it.incident.cause.is_empty());
        view! { {path} {of_incident(&it.incident, &it.diagnosis, &it.fix_times)} }
    })
}

/// Prefers the incident, which also has the other namespaces that the user may see.
async fn load(api: Api, post_mortem: String) -> Result<IncidentPicture, ApiError> {
    let item: PostMortemItem = api.spec(&post_mortem).await?;
    let path = |route| object_path("/incidents", &item.namespace, &item.issue_ref, route);
    let Ok(incident) = api.spec(&path("")).await else {
        return Ok(*item.picture.unwrap_or_default());
    };
    Ok(IncidentPicture {
        incident,
        diagnosis: api.spec(&path("/diagnosis")).await?,
        fix_times: fix_times(&api.spec(&path("/fixes")).await?),
    })
}
