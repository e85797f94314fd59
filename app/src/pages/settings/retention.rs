//! The periods for which objects are kept, and the numbers of stored objects.

use super::{Data, Installation, fact};
use crate::{
    components::text::{
        copy::{Command, with_code},
        format::format_count,
        time::format_duration,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Single,
    controller::{ControllerReport, ControllerState},
    retention::RetentionSettings,
};

const DRY_RUN: &str = "prune --dry-run --keep-incidents 90d --keep-audit-events 400d";

pub(super) fn section() -> AnyView {
    let settings = Data::current().retention;
    let controllers = Data::current().controllers;
    let is_off = |report: ControllerReport| {
        let mut all = report.controllers.into_iter();
        all.any(|controller| controller.name == "retention" && controller.state == ControllerState::Off)
    };
    view! {
        {controllers.view_or_empty(move |Single { spec, .. }| {
            is_off(spec).then(|| view! { <p>{tr("Retention is off in this server, so it deletes nothing.")}</p> }).into_any()
        })}
        {settings.view_or_error(tr("the settings"), |Single { spec, .. }| facts(&spec))}
        <p class="dim">
            {tr("An incident is deleted with its fixes, approvals and deliveries. Anything open is kept.")} " "
            {with_code(tr("`--keep-incidents` and `--keep-audit-events` set the periods, or `retention.incidents` and `retention.auditEvents` in the chart. This command shows what they would delete:"))}
        </p>
        <Command text=Installation::current().run(DRY_RUN) />
    }
}

fn facts(settings: &RetentionSettings) -> AnyView {
    let count = |kinds: &[&str]| {
        let usages = kinds.iter().filter_map(|kind| settings.stored.get(*kind));
        format_count(usages.map(|usage| usage.objects).sum())
    };
    let line = |kinds: &[&str], seconds: Option<i64>| match seconds {
        Some(seconds) => tr_format!("{} stored, kept for {}", count(kinds), format_duration(seconds)),
        None => tr_format!("{} stored, kept forever", count(kinds)),
    };
    let parts = ["RemediationPlan", "ApprovalRequest", "AIInsight", "Anomaly"];
    let dry_run = tr("This is a dry run: the server only logs what it would delete.");
    let rooms = [&settings.object_room, &settings.change_room].into_iter().flatten();
    let rooms = rooms
        .map(|room| fact(tr("Free space"), with_code(&room.message)))
        .collect_view();
    view! {
        {settings.dry_run.then(|| view! { <p class="warn">{dry_run}</p> })}
        <dl class="facts">
            {fact(tr("Incidents"), line(&["Issue"], settings.keep_incidents_seconds))}
            {fact(tr("Objects of incidents"), line(&parts, settings.keep_incidents_seconds))}
            {fact(tr("Audit events"), line(&["AuditEvent"], settings.keep_audit_events_seconds))}
            {fact(tr("Post-mortems"), line(&["PostMortem"], None))}
            {rooms}
        </dl>
    }
}
