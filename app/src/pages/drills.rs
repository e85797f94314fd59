//! The drills and their results.

use crate::{
    components::{
        data::{
            notice::EmptyNotice,
            resource::{ApiResource, use_api},
        },
        details::{
            badge::{State, StateLabel, Tone},
            field::fact_list,
            figures::collapsed,
        },
        lists::pager::Pager,
        text::{
            icon::Icon,
            link::{object_href, resource_link, use_query},
            time::{DateTime, format_duration},
        },
    },
    pages::incident::diagnosis::items,
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    List,
    drill::{DrillItem, DrillRun},
};
use std::time::Duration;

const PATH: &str = "/drills";
const RELOAD_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) fn drills() -> AnyView {
    let query = use_query();
    let list: ApiResource<List<DrillItem>> = use_api(move || query.get().on(PATH)).reload_every(RELOAD_INTERVAL);
    view! {
        <Title text=tr("Drills") />
        <div class="title"><h1>{tr("Drills")}</h1></div>
        <div class="stack">{list.view_or_error(tr("the drills"), page)}</div>
    }
}

fn page(list: List<DrillItem>) -> AnyView {
    let (meta, shown) = (list.metadata, list.items.len());
    if meta.total_count == 0 {
        let help = tr("Create a ChaosExperiment in a namespace that an admin has listed in permissions.chaos.");
        return view! { <EmptyNotice why=tr("No drills.")>{help}</EmptyNotice> };
    }
    view! { {list.items.iter().map(drill).collect_view()} <Pager path=PATH meta=meta shown=shown /> }
}

fn drill(item: &DrillItem) -> AnyView {
    let title = format!("{}/{}", item.namespace, item.name);
    let code = |text: &str| (!text.is_empty()).then(|| view! { <code>{text.to_owned()}</code> });
    let mut facts = vec![
        (tr("Type"), code(&item.experiment_type)),
        (tr("Resource"), Some(resource_link(&item.target))),
        (tr("Duration"), code(&item.duration)),
        (tr("Schedule"), code(&item.schedule)),
        (tr("Next run"), item.next_run_at.as_deref().map(time)),
    ];
    facts.extend(
        item.runs
            .first()
            .into_iter()
            .flat_map(|run| results(run, &item.namespace)),
    );
    let earlier = item.runs.iter().skip(1).map(|run| {
        view! {
            <li>
                <p>{state(&run.state)} " " {time(&run.due_at)} " " {run.message.to_string()}</p>
                {fact_list("facts", results(run, &item.namespace))}
            </li>
        }
    });
    let earlier = (item.runs.len() > 1).then(|| collapsed(tr("Earlier runs"), items(earlier.collect())));
    let label = title.clone();
    view! {
        <section class="panel" aria-label=label>
            <header><h2>{title}</h2> {state(&item.state)}</header>
            <div class="body stack"><p>{item.message.to_string()}</p> {fact_list("facts", facts)} {earlier}</div>
        </section>
    }
}

fn results(run: &DrillRun, namespace: &str) -> Vec<(&'static str, Option<AnyView>)> {
    let link = |page, name: &String| view! { <a class="go" href=object_href(page, namespace, name)>{name.clone()}</a> };
    let serving = run.kept_serving.map(|has_served| match has_served {
        true => tr("Yes, at least one pod stayed ready").into_any(),
        false => tr("No: either requests failed, or no pod stayed ready").into_any(),
    });
    let after = |seconds: Option<i64>| {
        let text = seconds.map(|seconds| tr_format!("{} after the start of the fault", format_duration(seconds)));
        (run.kept_serving).map(|_| text.unwrap_or_else(|| tr("Has not happened").into()).into_any())
    };
    vec![
        (tr("Approval"), run.approval.as_ref().map(|it| link("/approvals", it))),
        (tr("Started"), run.started_at.as_deref().map(time)),
        (
            tr("Affected pods"),
            run.kept_serving.map(|_| run.pods_affected.to_string().into_any()),
        ),
        (tr("Kept serving"), serving),
        (tr("Detection"), after(run.detection_seconds)),
        (tr("First message"), after(run.first_message_seconds)),
        (tr("Acknowledgement"), after(run.acknowledgement_seconds)),
        (tr("Recovery"), after(run.recovery_seconds)),
        (tr("Incident"), run.incident.as_ref().map(|it| link("/incidents", it))),
    ]
}

fn time(at: &str) -> AnyView {
    view! { <DateTime at=at.to_owned() /> }
}

fn state(state: &str) -> AnyView {
    let label = match state {
        "Running" => StateLabel::new(Tone::Busy, Icon::Spin, "Running"),
        "Completed" => StateLabel::new(Tone::Good, Icon::Check, "Completed"),
        "Failed" => StateLabel::new(Tone::Bad, Icon::Cross, "Failed"),
        "Aborted" => StateLabel::new(Tone::Neutral, Icon::Ban, "Aborted"),
        _ => StateLabel::new(Tone::Waiting, Icon::Clock, "Pending"),
    };
    view! { <State label=label /> }
}
