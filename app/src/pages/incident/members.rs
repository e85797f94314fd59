//! The table of the workloads of a shared incident, with the form that approves their fixes.

use super::{IncidentDetails, tabs::Tab};
use crate::{
    base::{
        access::{has_role, user_name},
        client::{Api, ApiError},
    },
    components::{
        details::{
            badge::{State, StateLabel, Tone},
            cluster_name::cluster_badge,
            diff::changed_values,
        },
        form::bulk::{approval_checkbox, approval_form, is_approving},
        incidents::fix::{preview, state_label},
        text::{
            format::plural,
            icon::Icon,
            link::{object_href, object_path, optional_link, resource_href, workload_tab_href},
            time::Age,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    bulk::approval_value,
    fix::{Fix, FixState},
    incident::IncidentItem,
    member::{IncidentMember, IncidentMembers, MemberState},
    remark::EffectKind,
};

/// The ticked checkboxes of the page.
#[derive(Clone, Copy)]
pub(super) struct Selection {
    values: RwSignal<Vec<String>>,
    /// The table for which the plain fixes have been ticked. A fix that arrives or changes later
    /// stays unticked, because the user may not have seen it.
    table: StoredValue<String>,
    is_hydrated: RwSignal<bool>,
}

impl Selection {
    pub(super) fn new() -> Self {
        let is_hydrated = RwSignal::new(false);
        Effect::new(move || is_hydrated.set(true));
        Self {
            values: RwSignal::default(),
            table: StoredValue::default(),
            is_hydrated,
        }
    }
}

pub(super) fn page_query(query: &Query) -> String {
    Query::default()
        .with("page", query.first("page").unwrap_or("1"))
        .to_string()
}

/// `key` is the API path of the incident, followed by the page of the table.
pub(super) async fn load(api: Api, key: String) -> Result<IncidentMembers, ApiError> {
    let (path, page) = key.rsplit_once('&').unwrap_or_default();
    let incident: IncidentItem = api.spec(path).await?;
    if incident.shared.is_none() {
        return Ok(IncidentMembers::default());
    }
    let path = object_path("/incidents", &incident.namespace, &incident.name, "/members");
    api.spec(&format!("{path}&{page}")).await
}

pub(super) fn table(details: &IncidentDetails) -> Option<AnyView> {
    let (members, selection) = (&details.members, details.selection);
    let total = Some(members.metadata.total_count as usize).filter(|total| *total > 0)?;
    let offered = Vec::from_iter(
        members
            .items
            .iter()
            .filter_map(|it| Some((it, checkbox_value(it.fix.as_ref()?)?))),
    );
    let key = details.query.on(&details.href(Tab::Overview));
    if !offered.is_empty() && selection.table.get_value() != key {
        let plain = offered
            .iter()
            .filter(|(it, _)| it.fix.as_ref().is_some_and(Fix::is_plain));
        *selection.values.write_untracked() = plain.map(|(_, value)| value.clone()).collect();
        selection.table.set_value(key);
    }
    let has_fixes = members.items.iter().any(|it| it.fix.is_some());
    let has_owners = members.owners > 0 && !details.incident.is_share();
    let rows = members.items.iter().map(|it| row(it, details, has_owners, has_fixes));
    let summary = match (members.down, total - members.down.min(total)) {
        (_, 0) if !details.incident.is_open() => plural(total as u64, "workload", "workloads"),
        (down, 0) => tr_format!("{} down", down),
        (0, recovered) => tr_format!("{} recovered", recovered),
        (down, recovered) => tr_format!("{} affected: {} still down, {} recovered", total, down, recovered),
    };
    let heading = |is_shown: bool, label: &'static str| is_shown.then(|| view! { <th scope="col">{tr(label)}</th> });
    let table = view! {
        <table class="rows">
            <thead><tr>{heading(true, "Workload")} {heading(has_owners, "Team")} {heading(true, "State")} {heading(has_fixes, "Fix")}</tr></thead>
            <tbody>{rows.collect_view()}</tbody>
        </table>
        {pages(details)}
    };
    let offered = Vec::from_iter(
        offered
            .into_iter()
            .map(|(it, value)| (name(it, &details.incident), value)),
    );
    let footer = (!offered.is_empty()).then(|| footer(offered, selection));
    Some(view! {
        <section class="panel members" id=has_fixes.then_some("fix") aria-label=tr("Workloads")>
            <header><h2>{summary}</h2></header>
            {approval_form(view! { {table} {footer} })}
        </section>
    })
}

/// Returns None unless the user may approve the fix.
fn checkbox_value(fix: &Fix) -> Option<String> {
    let approval = fix.waiting_approval().filter(|it| it.vote_refusal.is_none())?;
    has_role(Role::Operator, &fix.namespace)
        .then(|| approval_value(&fix.namespace, &approval.name, &approval.plan_hash))
}

fn name(member: &IncidentMember, incident: &IncidentItem) -> String {
    let resource = &member.resource;
    if resource.namespace == incident.resource.namespace {
        return resource.name.clone();
    }
    format!("{}/{}", resource.namespace, resource.name)
}

fn row(member: &IncidentMember, details: &IncidentDetails, has_owners: bool, has_fixes: bool) -> AnyView {
    let (name, fix) = (name(member, &details.incident), member.fix.as_ref());
    let needs_reading = fix.is_some_and(|it| it.waiting_approval().is_some() && !it.is_plain());
    let checkbox = |label: String| {
        Some(approval_checkbox(
            checkbox_value(fix?)?,
            label,
            details.selection.values,
        ))
    };
    let member_state = member.state(&details.incident);
    let word = member_state.label();
    let state = match member_state {
        MemberState::Recovered => view! { <State label=StateLabel::new(Tone::Good, Icon::Check, word) /> },
        MemberState::DownWhenResolved => view! { <State label=StateLabel::new(Tone::Bad, Icon::Cross, word) /> },
        MemberState::Unknown => view! { <span class="dim">{tr(word)}</span> },
        MemberState::Down => {
            view! { <State label=StateLabel::new(Tone::Bad, Icon::Cross, word) /> " " <Age at=member.since.clone() /> }
        }
    };
    let replicas = member
        .replicas
        .map(|it| it.ready.to_string() + &tr_format!("/{} ready", it.desired));
    let fix_cell = fix.map(|fix| {
        let page = object_href("/remediations", &fix.namespace, &fix.name);
        if needs_reading {
            return folded_fix(fix, page, checkbox(tr_format!("Include the fix of {}", name)));
        }
        let detail = match fix.waiting_approval() {
            Some(approval) => view! { {changed_values(&fix.diff())} {approval.vote_refusal.as_ref().map(|it| view! { <p class="dim">{tr(it).to_owned()}</p> })} },
            None => view! { <State label=state_label(fix) /> },
        };
        let is_down = member_state == MemberState::Down;
        let has_not_helped = fix.ended_at.is_some() && fix.state != FixState::Fixed;
        let outcome = (is_down && has_not_helped).then(|| outcome(fix, member));
        view! { <div class="plain-fix"><a href=page>{fix.title.clone()}</a> <div>{detail}</div></div> {outcome} }
    });
    let tick = if needs_reading {
        Some(Icon::Alert.view())
    } else {
        checkbox(tr_format!("Select {}", name))
    };
    view! {
        <tr class:to-read=needs_reading>
            <td class="c-member"><div>{has_fixes.then(|| view! { <span class="tick">{tick}</span> })} {optional_link(resource_href(&member.resource), name.clone())}</div></td>
            {has_owners.then(|| view! { <td class="c-owner">{member.owner.clone()}</td> })}
            <td class="c-state">{state} " " <span class="dim">{replicas}</span></td>
            {has_fixes.then(|| view! { <td class="c-fix">{fix_cell}</td> })}
        </tr>
    }
}

/// Tells how a fix has ended that has left its workload down, and leads to the next attempt.
fn outcome(fix: &Fix, member: &IncidentMember) -> AnyView {
    let next = optional_link(
        resource_href(&member.resource),
        tr("Open the workload to try another fix.").to_owned(),
    );
    view! { <p class="dim">{fix.message.clone()} " " {next}</p> }
}

/// The checkbox follows what the approver has to read.
fn folded_fix(fix: &Fix, page: String, checkbox: Option<AnyView>) -> AnyView {
    let prompt = match fix.remarks.len() + fix.more_remarks {
        0 if fix.effects.iter().any(|it| it.kind == EffectKind::DataLoss) => tr("Loses data").to_owned(),
        0 => tr("Read the diff first").to_owned(),
        count => tr_format!("Read {} first", plural(count as u64, "remark", "remarks")),
    };
    view! {
        <details class="fix">
            <summary class="plain-fix"><span>{fix.title.clone()}</span> <b>{prompt}</b></summary>
            <div class="stack tight">
                {preview(fix)}
                <p class="links">{checkbox} <a class="go" href=page>{tr("Reject, or see details")}</a></p>
            </div>
        </details>
    }
}

/// `offered` has the name of the workload and the value of each checkbox.
fn footer(offered: Vec<(String, String)>, selection: Selection) -> AnyView {
    let total = offered.len();
    let left_out = Memo::new(move |_| {
        let values = selection.values.get();
        let others = offered.iter().filter(|(_, value)| !values.contains(value));
        selection
            .is_hydrated
            .get()
            .then(|| Vec::from_iter(others.map(|(name, _)| name.clone())))
    });
    let is_sending = is_approving();
    let label = move || match left_out.get() {
        _ if is_sending() => tr("Approving…").to_owned(),
        Some(names) if names.len() < total => {
            tr_format!("Approve {}", plural((total - names.len()) as u64, "fix", "fixes"))
        }
        _ => tr("Approve selected").to_owned(),
    };
    let others = move || {
        let names = left_out.get().filter(|names| !names.is_empty())?;
        Some(tr_format!("Not included: {}.", names.join(", ")) + " ")
    };
    view! {
        <footer id="decision" tabindex="-1">
            <input type="hidden" name="approver" value=user_name() />
            <button class="btn go" type="submit" aria-disabled=move || is_sending().then_some("true")>{label}</button>
            <p class="dim">{others} {tr("Opsdeck verifies each fix separately.")}</p>
            {cluster_badge()}
        </footer>
    }
}

fn pages(details: &IncidentDetails) -> Option<AnyView> {
    let meta = details.members.metadata;
    let last = Some(meta.total_count.div_ceil(meta.page_size.max(1))).filter(|last| *last > 1)?;
    let link = |page: u64, label: &'static str| {
        let target = Query::default()
            .with("page", &page.to_string())
            .on(&details.href(details.tab));
        (1..=last)
            .contains(&page)
            .then(|| view! { <a class="btn" href=target>{tr(label)}</a> })
    };
    Some(view! {
        <div class="pager body"><nav aria-label=tr("Pagination")>
            <span class="dim">{tr_format!("{} of {}", meta.page, last)}</span>
            {link(meta.page.saturating_sub(1).min(last), "Previous")} {link(meta.page + 1, "Next")}
        </nav></div>
    })
}

/// A shared incident has no pods of its own.
pub(super) fn log_links(details: &IncidentDetails) -> Option<AnyView> {
    let row = |member: &IncidentMember| {
        let may_read =
            has_role(Role::Operator, &member.resource.namespace) && resource_href(&member.resource).is_some();
        let logs = may_read.then(|| workload_tab_href(&member.resource, "logs", Query::default()));
        let error = member
            .error
            .clone()
            .map(|line| view! { <pre class="quote">{line}</pre> });
        view! { <li><p>{optional_link(logs, name(member, &details.incident))}</p> {error}</li> }
    };
    let rows = super::diagnosis::items(details.members.items.iter().map(row).collect());
    let panel = super::diagnosis::panel(tr("Logs"), ().into_any(), view! { {rows} {pages(details)} });
    details.incident.shared.is_some().then_some(panel)
}
