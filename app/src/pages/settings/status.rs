//! The status of each part of the installation, in one line.

use super::{Data, Installation, SECTIONS, fixes::describe_mode, links};
use crate::{
    PageContext,
    base::{access::limit, client::ApiError},
    components::{
        data::resource::quiet_transition,
        details::health::shape,
        incidents::fix::describe_freeze,
        installation::{
            channels::{self, no_own_channel},
            diagnosis::{failure, has_gaps},
        },
        text::{
            copy::with_code,
            format::{capitalize, format_count, plural},
            icon::Icon,
            time::{format_duration, parse_time},
        },
    },
    pages::{kinds::instances::runner, overview::warnings},
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    access::AccessSettings,
    controller::{ControllerReport, ControllerState},
    diagnosis::{DiagnosisStatus, Origin},
    explanation::ModelSettings,
    fix::FixSettings,
    key::KeyList,
    notification::{ChannelState, NotificationSettings},
    on_call::OnCall,
    retention::RetentionSettings,
    warning::WarningKind,
    workload::WorkloadHealth,
};

/// Worst first.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum Level {
    Broken,
    Limited,
    /// The data of the part could not be loaded.
    Unknown,
    Working,
    /// The part is on, and only its use would show whether it works.
    Ready,
    Off,
    /// The section has no status, or the user may not see it.
    Absent,
}

type Status = (Level, String);

pub(super) fn line(id: &'static str, data: Data) -> AnyView {
    quiet_transition(move || async move {
        let (level, text) = status(id, data).await;
        let (mark, word) = match level {
            Level::Broken => (shape(WorkloadHealth::Failing), tr("Broken")),
            Level::Limited => (shape(WorkloadHealth::Affected), tr("Limited")),
            Level::Unknown => (Icon::Question.view(), tr("Unknown")),
            Level::Working => (Icon::Check.view(), tr("Working")),
            Level::Ready => (Icon::Circle.view(), tr("Ready")),
            Level::Off => (shape(WorkloadHealth::Unknown), tr("Off")),
            Level::Absent => (().into_any(), ""),
        };
        view! { <span class=format!("level is-{level:?}")>{mark} {word}</span> <span class="told">{with_code(&text)}</span> }
    })
}

pub(super) fn headline(data: Data) -> AnyView {
    quiet_transition(move || async move {
        let mut levels = Vec::new();
        for &(id, ..) in SECTIONS {
            levels.push(status(id, data).await.0);
        }
        let count = |level, one, many| match levels.iter().filter(|it| **it == level).count() {
            0 => None,
            count => Some(plural(count as u64, one, many) + " "),
        };
        let broken = count(Level::Broken, "part is broken.", "parts are broken.");
        let limited = count(Level::Limited, "part is limited.", "parts are limited.");
        let fine = levels
            .iter()
            .all(|it| *it >= Level::Working)
            .then(|| tr("No component reports a problem."));
        view! { <p class="state-now"><strong>{broken}</strong> {limited} {fine}</p> }
    })
}

/// Returns the worse of a part's own status and of the server's first warning about it.
async fn status(id: &'static str, data: Data) -> Status {
    let own = own_status(id, data)
        .await
        .unwrap_or_else(|error| (Level::Unknown, capitalize(&error.message)));
    let all = data.warnings.get().await.map(|list| list.items).unwrap_or_default();
    let warned = all.iter().find(|it| warnings::section(it) == id).map(|it| {
        let level = if matches!(
            it.kind,
            WarningKind::Access | WarningKind::Alerts | WarningKind::Channel
        ) {
            Level::Broken
        } else {
            Level::Limited
        };
        (level, warnings::text(it))
    });
    warned.filter(|(level, _)| *level < own.0).unwrap_or(own)
}

async fn own_status(id: &'static str, data: Data) -> Result<Status, ApiError> {
    Ok(match id {
        "fixes" => fixes(&data.fixes.get().await?.spec),
        channels::SECTION => notifications(&data.channels.get().await?.spec),
        "on-call" => on_call(&data.calendars.get().await?.items),
        "alerts" => (
            Level::Ready,
            tr("Accepts the alerts of Alertmanager and Grafana.").into(),
        ),
        "metrics" => metrics(&data.diagnosis.get().await?.spec),
        "approval-rules" => match data.policies.get().await?.metadata.total_count {
            0 => (Level::Ready, tr("One operator approves a fix.").into()),
            count => (Level::Ready, plural(count, "approval policy.", "approval policies.")),
        },
        "log-rules" => match data.log_rules.get().await?.items.len() {
            0 => (Level::Ready, tr("Nobody has saved a rule yet.").into()),
            count => (Level::Ready, plural(count as u64, "saved rule.", "saved rules.")),
        },
        links::SECTION => issues_and_links(&Installation::current()),
        "model" => model(&data.model.get().await?.spec),
        "agents" => agents(),
        runner::CONTROLLER => instances(&data.controllers.get().await?.spec),
        "keys" => match data.keys {
            Some(list) => keys(&list.get().await?),
            None => (Level::Absent, tr("Only for admins.").into()),
        },
        "access" => match data.access {
            Some(settings) => access(&settings.get().await?.spec),
            None => (Level::Absent, tr("Your own roles.").into()),
        },
        "retention" => {
            let settings = data.retention.get().await?.spec;
            retention(&settings, &data.controllers.get().await?.spec)
        }
        "cluster" => cluster(&data.diagnosis.get().await?.spec),
        "controllers" => controllers(&data.controllers.get().await?.spec),
        "doctor" => (Level::Absent, tr("Checks each configured component.").into()),
        "kinds" => (Level::Absent, tr("The pages that are not in the navigation.").into()),
        _ => (Level::Absent, String::new()),
    })
}

fn fixes(settings: &FixSettings) -> Status {
    if settings.notice.is_some() || settings.rights == "none" {
        return (Level::Off, tr("Opsdeck changes nothing in the cluster.").into());
    }
    if settings.freezes.is_empty() {
        return (Level::Working, describe_mode(settings).into());
    }
    let freezes = Vec::from_iter(settings.freezes.iter().map(describe_freeze));
    (Level::Limited, freezes.join(" · "))
}

fn notifications(settings: &NotificationSettings) -> Status {
    if !settings.notice.is_empty() {
        return (Level::Off, tr("This server sends no messages.").into());
    }
    if let Some(problem) = settings.channels.iter().find_map(channels::warning) {
        return (Level::Broken, problem);
    }
    if let Some(warning) = settings.warnings.first() {
        return (Level::Limited, warning.to_string());
    }
    let ready: Vec<_> = settings
        .channels
        .iter()
        .filter(|it| it.state == ChannelState::Ready)
        .collect();
    let count = plural(ready.len() as u64, "channel", "channels");
    if ready.iter().any(|it| it.last_delivery.is_some()) {
        (Level::Working, tr_format!("{}. All are working.", count))
    } else if !ready.is_empty() {
        (Level::Ready, tr_format!("{}. Nothing was sent yet.", count))
    } else if limit(Role::Viewer).is_some() {
        (Level::Off, no_own_channel().into())
    } else {
        (
            Level::Off,
            tr("No notification channel is on, so nobody is told about incidents.").into(),
        )
    }
}

fn on_call(calendars: &[OnCall]) -> Status {
    if calendars.is_empty() {
        return (Level::Off, tr("No calendar is set.").into());
    }
    if calendars.iter().any(|it| it.error.is_some()) {
        return (Level::Broken, tr("A calendar cannot be read.").into());
    }
    if calendars.iter().any(|it| it.now.is_empty()) {
        return (Level::Limited, tr("A calendar has nobody on call now.").into());
    }
    if calendars.iter().any(|it| it.warning.is_some()) {
        return (Level::Limited, tr("Events of a calendar are left out.").into());
    }
    let count = plural(calendars.len() as u64, "calendar", "calendars");
    (Level::Working, tr_format!("{}, with somebody on call now.", count))
}

fn metrics(status: &DiagnosisStatus) -> Status {
    match &status.basis {
        Some(basis) if basis.metrics_failed => (Level::Broken, tr("Queries to Prometheus have failed.").into()),
        Some(basis) if !basis.metrics.is_empty() => (Level::Working, tr_format!("From {}.", basis.metrics.join(", "))),
        _ => (Level::Off, tr("No metrics are read.").into()),
    }
}

fn issues_and_links(installation: &Installation) -> Status {
    let mut parts = Vec::new();
    if installation.opens_issues {
        parts.push(tr("Repositories are set up for issues.").to_owned());
    }
    if !installation.links.is_empty() {
        parts.push(tr_format!("Links: {}.", installation.links.join(", ")));
    }
    if parts.is_empty() {
        return (Level::Off, tr("No repository for issues, and no links.").into());
    }
    (Level::Ready, parts.join(" "))
}

fn model(settings: &ModelSettings) -> Status {
    match &settings.model {
        None => (Level::Off, tr("Optional. No data goes to a model.").into()),
        Some(_) if settings.used_tokens >= settings.daily_tokens => {
            (Level::Limited, tr("The tokens for today are used up.").into())
        }
        Some(name) => (Level::Ready, name.clone()),
    }
}

fn agents() -> Status {
    if expect_context::<PageContext>()
        .session
        .is_ok_and(|user| user.server.mcp)
    {
        return (Level::Ready, tr("Agents can connect through MCP.").into());
    }
    (Level::Off, tr("Optional. Agents cannot connect.").into())
}

fn instances(report: &ControllerReport) -> Status {
    let session = expect_context::<PageContext>().session;
    let are_listed = session.is_ok_and(|user| user.server.kinds_in_use.iter().any(|kind| kind == "Instance"));
    // The navigation lists the Instances, which "Off" would contradict.
    let idle = if are_listed { Level::Absent } else { Level::Off };
    let mut all = report.controllers.iter();
    match all.find(|it| it.name == runner::CONTROLLER && !it.namespaces.is_empty()) {
        Some(own) if is_broken(own.state) => (Level::Broken, own.message.to_string()),
        Some(own) => (Level::Working, own.namespaces.join(", ")),
        None if report.operator_active => (idle, tr("Left to the ChatCLI operator").into()),
        None => (idle, tr("Optional. Opsdeck lists Instances, but runs none.").into()),
    }
}

fn keys(list: &KeyList) -> Status {
    let now = expect_context::<PageContext>().now;
    let ends = list.items.iter().filter_map(|it| parse_time(it.expires_at.as_ref()?));
    match (list.items.len() as u64, ends.filter(|end| *end <= now).count() as u64) {
        (0, _) => (Level::Off, tr("No key is set.").into()),
        (count, 0) => (Level::Working, plural(count, "key", "keys") + "."),
        (_, expired) => (
            Level::Limited,
            plural(expired, "key has expired.", "keys have expired."),
        ),
    }
}

fn access(settings: &AccessSettings) -> Status {
    let provider = settings.provider.as_ref();
    if let Some(problem) = settings.problems.first().or(provider.and_then(|it| it.error.as_ref())) {
        return (Level::Broken, capitalize(problem));
    }
    match provider {
        None => (Level::Off, tr("No single sign-on. People use API keys.").into()),
        Some(_) if settings.groups.is_empty() => (
            Level::Limited,
            tr("No group has a role, so nobody can sign in with the provider.").into(),
        ),
        Some(provider) => (Level::Working, tr_format!("Single sign-on with {}.", provider.name)),
    }
}

fn retention(settings: &RetentionSettings, report: &ControllerReport) -> Status {
    let mut all = report.controllers.iter();
    let is_off = settings.dry_run || all.any(|it| it.name == "retention" && it.state == ControllerState::Off);
    match (settings.keep_incidents_seconds, settings.keep_audit_events_seconds) {
        (Some(seconds), _) if !is_off => (
            Level::Working,
            tr_format!("Incidents are kept for {}.", format_duration(seconds)),
        ),
        (None, Some(seconds)) if !is_off => (
            Level::Working,
            tr_format!("Audit events are kept for {}.", format_duration(seconds)),
        ),
        _ => {
            let count = settings.stored.values().map(|it| it.objects).sum();
            (
                Level::Off,
                tr_format!("Nothing is deleted. Stored objects: {}.", format_count(count)),
            )
        }
    }
}

fn cluster(status: &DiagnosisStatus) -> Status {
    if let Some(failure) = failure(status) {
        let level = if status.origin == Origin::None {
            Level::Off
        } else {
            Level::Broken
        };
        return (level, failure.to_owned());
    }
    if status.basis.as_ref().is_some_and(|it| it.logs_forbidden) {
        return (Level::Limited, tr("Opsdeck may not read some logs.").into());
    }
    if status.unchecked.is_empty() {
        return (
            Level::Working,
            tr("The diagnosis reads all kinds that it needs.").into(),
        );
    }
    let level = if has_gaps(status) {
        Level::Limited
    } else {
        Level::Working
    };
    (level, tr_format!("Not checked: {}.", status.unchecked.join(", ")))
}

fn controllers(report: &ControllerReport) -> Status {
    match report.controllers.iter().find(|it| is_broken(it.state)) {
        Some(broken) => (Level::Broken, format!("{}: {}", broken.name, broken.message)),
        None => (Level::Working, tr("None is failing.").into()),
    }
}

fn is_broken(state: ControllerState) -> bool {
    matches!(state, ControllerState::Failing | ControllerState::Blocked)
}
