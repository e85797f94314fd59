//! The reports behind Analytics: one section for each report of the API.

mod links;
mod mean_times;

use crate::{
    components::{
        charts::{
            chart::StackedBar,
            incident_chart::{fill_days, incident_chart},
        },
        data::resource::{ApiResource, use_api},
        details::{
            badge::Severity,
            field::{Fact, fact_list},
            figures::{cell, collapsed, table},
        },
        lists::{
            filter::{ChoiceFilter, TextFilter, of_resource, with_split_names},
            period::{invalid_date_notice, period_filters, with_utc_period},
        },
        text::{
            format::{action_label, format_count, format_dollars, format_part, format_percent, resource_label},
            link::{object_href, use_query},
            time::{Ago, Clock, DAY, format_date, format_duration, parse_time, zone_note},
        },
    },
    tr, tr_format, tr_of, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use links::Filters;
use mean_times::{mean_times, monday, weekly_chart};
use opsdeck_api::{
    List, Number, Query, ResourceRef, Single,
    analytics::{
        AnalyticsSummary, CapacityForecast, ComplianceReport, CostSummary, MeanPoint, RemediationStat, TopResource,
        TrendPoint,
    },
};
use serde::de::DeserializeOwned;

const PATH: &str = "/analytics/reports";
/// More bars do not fit on a phone.
const MAX_BARS: usize = 92;

pub(crate) fn reports() -> AnyView {
    let (query, clock) = (use_query(), Clock::provide_server_zone());
    view! {
        <Title text=tr("Reports") />
        <div class="title">
            <h1>{tr("Reports")}</h1>
        </div>
        <div class="chips" role="group" aria-label=tr("Filters")>
            {period_filters(PATH).map(|(_, chip)| chip).collect_view()}
            <TextFilter path=PATH name="namespace" label="Namespace" hint="Exact value" />
            <ChoiceFilter path=PATH name="groupBy" label="Chart" choices=&[("week", "by week")] default="by day" />
            {zone_note()}
        </div>
        {move || query.with(|query| invalid_date_notice(clock, query))}
        <div class="stack">{sections()}</div>
    }
}

fn sections() -> AnyView {
    view! {
        {section("Summary", "summary", |report: Single<AnalyticsSummary>, filters| Some(summary(&report.spec, filters)))}
        {section("New incidents", "trends", |list: List<TrendPoint>, filters| new_incidents(list.items, filters))}
        <div class="two">
            {section("Time to repair (MTTR)", "mttr", |list: List<MeanPoint>, filters| {
                Some(view! { {mean_times(&list.items)?} {weekly_chart(&list.items, filters)} })
            })}
            {section("Time to detect (MTTD)", "mttd", |list: List<MeanPoint>, _| mean_times(&list.items))}
        </div>
        {section("Most affected resources", "top-resources", |list: List<TopResource>, filters| top_resources(&list.items, filters))}
        {section("Actions of fixes", "fixes", |list: List<RemediationStat>, _| {
            let columns = ["Action", "Fixes", "Successful", "Success rate", "Average duration"];
            success_rates(&columns, &list.items, &|action| cell(action_label(action)))
        })}
        {section("Runbooks", "runbooks", |list: List<RemediationStat>, filters| {
            let columns = ["Runbook", "Fixes", "Successful", "Success rate", "Average duration"];
            success_rates(&columns, &list.items, &|name| runbook_link(name, filters))
        })}
        {section("Compliance", "compliance", |report: Single<ComplianceReport>, filters| compliance(&report.spec, filters))}
        {section("Capacity", "capacity", |list: List<CapacityForecast>, _| capacity(list.items))}
        {section("AI cost", "cost", |report: Single<CostSummary>, _| cost(&report.spec))}
    }
}

/// Shows the report of an API route for the filters of the page. `body` returns None for a report
/// without data, which is left out.
fn section<T: DeserializeOwned + 'static>(
    heading: &'static str,
    route: &'static str,
    body: fn(T, &Filters) -> Option<AnyView>,
) -> AnyView {
    let (query, clock, heading) = (use_query(), Clock::current(), tr(heading));
    let report: ApiResource<T> = use_api(move || {
        let query = with_utc_period(clock, with_split_names(&query.get())).with("timeZone", &clock.zone_name());
        query.with("match", "shown").on(&format!("/analytics/{route}"))
    });
    report.view_or_error(heading, move |report| {
        let filters = query.with_untracked(|query| Filters::new(clock, query));
        panel(heading, body(report, &filters))
    })
}

fn panel(heading: &'static str, body: Option<AnyView>) -> AnyView {
    let Some(body) = body else {
        return ().into_any();
    };
    view! {
        <section class="panel report" aria-label=heading>
            <header>
                <h2>{heading}</h2>
            </header>
            {body}
        </section>
    }
}

/// Leaves out the figures of features that are not in use.
fn summary(summary: &AnalyticsSummary, filters: &Filters) -> AnyView {
    let incidents = |query: &str| {
        let query = Query::parse(query).with("snoozed", "all");
        let chaos = query.first("chaos").unwrap_or("all").to_owned();
        filters.in_period("/incidents", query.with("chaos", &chaos))
    };
    let list = |path: &str, query: &str| filters.in_namespaces(path, Query::parse(query));
    let if_any = |count: u64| (count > 0).then(|| format_count(count));
    let part = |part: u64, whole: u64| (whole > 0).then(|| format_part(part, whole));
    let total = summary.total_issues;
    let resolved = part(summary.resolved_issues, total);
    let contained = if_any(summary.contained_issues);
    let critical = part(summary.critical_issues, total);
    let chaos = if_any(summary.chaos_induced_issues);
    let pending = if_any(summary.pending_approvals);
    let fixes = if_any(summary.total_remediations);
    // The list of fixes has no period.
    let fixes = if filters.has_period() {
        (tr("Fixes"), fixes.map(cell))
    } else {
        linked("Fixes", fixes, &list("/remediations", "started=true&waiting=all"))
    };
    let post_mortems = part(summary.post_mortems_requiring_human_action, summary.total_post_mortems);
    let rows = vec![
        linked("Incidents", Some(format_count(total)), &incidents("")),
        linked(tr_of("incidents", "Resolved"), resolved, &incidents("state=Resolved")),
        linked(
            tr_of("incidents", "Contained"),
            contained,
            &incidents("state=Contained"),
        ),
        linked(
            tr_of("incidents", "Critical"),
            critical,
            &incidents("severity=critical"),
        ),
        linked("Chaos experiments", chaos, &incidents("chaos=true")),
        fixes,
        linked("Fix ready", pending, &list("/approvals", "state=Pending")),
        linked(
            "Post-mortems with required actions",
            post_mortems,
            &filters.in_period("/postmortems", Query::default()),
        ),
        linked(
            "SLOs at risk",
            part(summary.slos_at_risk, summary.total_slos),
            &list("/slos", ""),
        ),
    ];
    let note = tr("Reports without data for these filters are not shown.");
    view! { {fact_list("facts body", rows)} <p class="body dim note">{note}</p> }
}

fn new_incidents(mut points: Vec<TrendPoint>, filters: &Filters) -> Option<AnyView> {
    let start = |point: &TrendPoint| parse_time(&format!("{}T00:00:00Z", point.date));
    let by_week = use_query().with_untracked(|query| query.first("groupBy") == Some("week"));
    if by_week {
        // The API counts ISO weeks from 1 January. The first one is that of 4 January.
        for point in &mut points {
            point.date = format_date(monday(start(point)? + 3 * DAY));
        }
    }
    let (first, last) = (start(points.first()?)?, start(points.last()?)?);
    let rows = points.iter().rev().map(|point| {
        let severity = |name| cell(format_count(point.by_severity.get(name).copied().unwrap_or_default()));
        vec![
            cell(point.date.clone()),
            cell(format_count(point.total)),
            severity("critical"),
            severity("high"),
            severity("medium"),
            severity("low"),
        ]
    });
    let table = table(
        &["Start", "Incidents", "Critical", "High", "Medium", "Low"],
        rows.collect(),
    );
    let (bars, days) = if by_week {
        (points, 7)
    } else {
        (fill_days(&points, first, last), 1)
    };
    let link = |midnight| filters.incidents_of_days("chaos=all&snoozed=all", midnight, days);
    let chart = (bars.len() <= MAX_BARS).then(|| incident_chart(&bars, &link));
    Some(view! {
        {chart.map(|chart| view! { <div class="body">{chart}</div> })}
        {collapsed(tr("Show as table"), table)}
    })
}

fn top_resources(resources: &[TopResource], filters: &Filters) -> Option<AnyView> {
    if resources.is_empty() {
        return None;
    }
    let rows = resources.iter().map(|resource| {
        let object = ResourceRef::new(&resource.kind, &resource.namespace, &resource.name);
        let label = resource_label(&ResourceRef::new(&resource.kind, "", &resource.name));
        vec![
            view! {
                <a class="go" href=filters.in_period("/incidents", of_resource(Query::parse("chaos=all&snoozed=all"), &object))>
                    {label}
                </a>
                <span class="faint">{(!resource.namespace.is_empty()).then(|| tr_format!(" in {}", resource.namespace))}</span>
            },
            cell(format_count(resource.incident_count)),
            view! { <Ago at=resource.last_incident.clone() /> },
        ]
    });
    Some(table(&["Resource", "Incidents", "Last incident"], rows.collect()))
}

fn success_rates(
    columns: &[&'static str],
    stats: &[RemediationStat],
    label: &dyn Fn(&str) -> AnyView,
) -> Option<AnyView> {
    if stats.is_empty() {
        return None;
    }
    let rows = stats.iter().map(|action| {
        let results = vec![("good", action.successful), ("bad", action.failed)];
        vec![
            view! { {label(&action.action)} <StackedBar parts=results label=tr("Success rate") /> },
            cell(format_count(action.total)),
            cell(format_count(action.successful)),
            cell(format_percent(action.success_rate.0)),
            cell(known_duration(action.avg_duration.0)),
        ]
    });
    Some(table(columns, rows.collect()))
}

/// Links to a search, because the namespace of the runbook is unknown.
fn runbook_link(name: &str, filters: &Filters) -> AnyView {
    let search = filters.in_namespaces("/runbooks", Query::default().with("q", name));
    view! { <a class="go mono" href=search>{name.to_owned()}</a> }
}

fn compliance(report: &ComplianceReport, filters: &Filters) -> Option<AnyView> {
    let (times, approvals, slas) = (&report.sla_metrics, &report.approval_metrics, &report.incident_slas);
    let (incidents, requests) = (report.incident_metrics.total_incidents, approvals.total_requests);
    if slas.is_empty() && requests == 0 {
        return None;
    }
    let time = |label, nanos: i64| (label, (nanos > 0).then(|| cell(duration(nanos as f64 / 1e9))));
    let of_requests = |label, count| (label, (count > 0).then(|| cell(format_part(count, requests))));
    let late = |count| format_part(count, incidents);
    let mut shown = vec![period(&report.period.start, &report.period.end)];
    if !slas.is_empty() && incidents > 0 {
        shown.extend([
            fact("SLA compliance", percentage(times.compliance_percentage)),
            fact("Late automatic responses", late(times.response_sla_violations)),
            fact("Late resolutions", late(times.resolution_sla_violations)),
            time(tr("Average automatic response time"), times.average_response_time),
            time(tr("Average resolution time"), times.average_resolution_time),
        ]);
    }
    let audit_events = format_count(report.audit_summary.total_events);
    let dates = Query::default()
        .with("from", &report.period.start)
        .with("to", &report.period.end);
    let withdrawn = approvals.withdrawn.unwrap_or_default();
    shown.extend([
        // The list of approvals has no period.
        fact("Approvals", format_count(requests)),
        of_requests(tr("Approved automatically"), approvals.auto_approved),
        of_requests(tr("Approved by people"), approvals.manual_approved),
        of_requests(tr("Rejected"), approvals.rejected),
        of_requests(tr("Expired"), approvals.expired.saturating_sub(withdrawn)),
        of_requests(tr("Withdrawn"), withdrawn),
        time(tr("Average decision time"), approvals.average_decision_time),
        linked(
            "Audit events",
            Some(audit_events),
            &filters.in_namespaces("/audit", dates),
        ),
    ]);
    let rows = slas.iter().map(|sla| {
        let href = object_href("/policies", &sla.namespace, &sla.name) + "?kind=sla";
        vec![
            view! { <a class="go" href=href>{sla.name.clone()}</a> " " <Severity severity=sla.severity.clone() /> },
            cell(sla.response_time.clone()),
            cell(sla.resolution_time.clone()),
            cell(percentage(sla.compliance_percentage)),
            cell(format_count(sla.total_violations.unsigned_abs())),
        ]
    });
    Some(view! {
        {fact_list("facts body", shown)}
        {(!slas.is_empty())
            .then(|| table(&["SLA", "Response", "Resolution", "Compliance", "Violations"], rows.collect()))}
    })
}

/// Shows only the Deployments with advice. Requests within the limits say nothing about the usage.
fn capacity(mut deployments: Vec<CapacityForecast>) -> Option<AnyView> {
    deployments.retain(|it| it.urgency != "none");
    let usage = |limit: i64, share| match limit {
        0 => tr("no limit").to_owned(),
        _ => percentage(share),
    };
    let rows = deployments.iter().map(|it| {
        vec![
            view! {
                {it.resource.name.clone()} <span class="faint">{tr_format!(" in {}", it.resource.namespace)}</span>
                <p>{it.forecast.recommendation.to_string()}</p>
            },
            cell(usage(it.limits.cpu_millicores, it.usage_percentage.cpu)),
            cell(usage(it.limits.memory_bytes, it.usage_percentage.memory)),
            cell(format_count(it.incident_correlation.resource_related_incidents)),
        ]
    });
    let columns = [
        "Deployment",
        "CPU request / limit",
        "Memory request / limit",
        "Incidents",
    ];
    (!deployments.is_empty()).then(|| table(&columns, rows.collect()))
}

fn cost(report: &CostSummary) -> Option<AnyView> {
    let lacks_prices = report.own_model.as_ref().is_some_and(|own| own.cost.is_none());
    let dollars = |amount: Number| match amount.0 {
        // An amount of 0 would say that the model is free.
        0.0 if lacks_prices => tr("no prices are set").to_owned(),
        amount => format_dollars(amount),
    };
    let mut rows = vec![
        period(&report.period_start, &report.period_end),
        fact("Total", dollars(report.total_llm_cost)),
        fact("Per incident", dollars(report.cost_per_incident)),
        fact("Incidents with costs", format_count(report.incident_count)),
    ];
    if let Some(own) = &report.own_model {
        rows.extend([
            fact("Explanations", format_count(own.requests)),
            fact("Their input tokens", format_count(own.input_tokens)),
            fact("Their output tokens", format_count(own.output_tokens)),
            fact("Their cost", dollars(own.cost.unwrap_or_default())),
        ]);
    }
    (report.incident_count > 0).then(|| fact_list("facts body", rows))
}

fn fact(label: &'static str, value: String) -> Fact {
    (tr(label), Some(cell(value)))
}

/// Returns a fact whose value links to a page.
fn linked(label: &'static str, value: Option<String>, url: &str) -> Fact {
    let link = value.map(|value| view! { <a class="go" href=url.to_owned()>{value}</a> });
    (tr(label), link)
}

fn percentage(percent: Number) -> String {
    format_percent(percent.0 / 100.0)
}

fn duration(seconds: f64) -> String {
    if seconds > 0.0 && seconds < 1.0 {
        tr("under 1 s").to_owned()
    } else {
        format_duration(seconds as i64)
    }
}

/// Averages are 0 if there is nothing to average.
fn known_duration(seconds: f64) -> String {
    if seconds > 0.0 {
        duration(seconds)
    } else {
        tr("unknown").to_owned()
    }
}

fn period(start: &str, end: &str) -> Fact {
    let clock = Clock::current();
    let format = |time| parse_time(time).map_or_else(|| tr("unknown").to_owned(), |at| clock.date_and_time(at));
    fact("Period", tr_format!("{} to {}", format(start), format(end)))
}
