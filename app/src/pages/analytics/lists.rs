//! The causes, workloads, deploys, follow-ups and silences that a review should look at.

use crate::{
    components::{
        charts::chart::StackedBar,
        details::figures::collapsed,
        incidents::follow_up::follow_up,
        lists::filter::of_resource,
        text::{
            format::{capitalize, field_label, format_count, format_percent, plural, resource_name},
            link::{href, object_href},
            time::Ago,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Silence,
    analytics::{CauseCount, DeployCount, FindingCounts, NoisyResource, OpenFollowUp, Review},
};

const MAX_UNFOLDED: usize = 4;

/// `page` is the query of the page, whose filters the links keep.
pub(super) fn lists(review: &Review, page: &Query) -> AnyView {
    let filters = page.pairs().filter(|(name, _)| matches!(*name, "owner" | "namespace"));
    let filters = filters.fold(Query::default(), |all, (name, value)| all.and(name, value));
    let incidents = filters
        .clone()
        .with("snoozed", "all")
        .with("range", &format!("{}d", review.days));
    let most = review.repeated_causes.first().map_or(0, |it| it.incidents);
    let causes = review
        .repeated_causes
        .iter()
        .map(|it| cause(it, most, review.periods.len() > 1, &incidents));
    let (noisy, unit) = noisiest(&review.noisiest, &incidents);
    let deploys = review.deploys.iter().map(|it| deploys(it, &filters));
    let mut follow_ups: Vec<_> = review.open_follow_ups.iter().map(open_follow_up).collect();
    if review.open_follow_up_count > follow_ups.len() {
        follow_ups.push(view! { <li><a class="go" href=href("/postmortems")>{tr("All post-mortems")}</a></li> });
    }
    let open = tr_format!("{}, overdue first", format_count(review.open_follow_up_count as u64));
    view! {
        <div class="rankings">
            {list(tr("Repeated causes"), tr("incidents"), "ranking", causes.collect())}
            {list(tr("Noisiest workloads"), unit, "ranking", noisy)}
            {list(tr("Failed deploys by owner"), tr("last 7 days"), "ranking", deploys.collect())}
            {list(tr("Findings of the model"), tr("as people judged them"), "ranking", findings(review.findings))}
            {list(tr("Open follow-ups"), &open, "follow-ups", follow_ups)}
            {list(tr("Long silences"), tr("end"), "ranking", review.long_silences.iter().map(silence).collect())}
        </div>
    }
}

fn list(title: &'static str, note: &str, class: &'static str, mut rows: Vec<AnyView>) -> Option<AnyView> {
    if rows.is_empty() {
        return None;
    }
    let rest = rows.split_off(MAX_UNFOLDED.min(rows.len()));
    let more = tr_format!("{} more", rest.len());
    let rest = (!rest.is_empty()).then(|| collapsed(&more, view! { <ul class=class>{rest}</ul> }));
    Some(view! {
        <section class="panel" aria-label=title>
            <header><h2>{title}</h2> <span class="dim">{note.to_owned()}</span></header>
            <ul class=class>{rows}</ul>
            {rest}
        </section>
    })
}

/// `parts` are the class and the count of each part of the bar.
fn row(
    link: String,
    [name, detail]: [String; 2],
    parts: Vec<(&'static str, u64)>,
    [figure, note]: [String; 2],
) -> AnyView {
    let label = figure.clone();
    view! {
        <li>
            <div><a href=link>{name}</a> <p>{detail}</p></div>
            <StackedBar parts=parts label=label />
            <div class="num"><b>{figure}</b> <p>{note}</p></div>
        </li>
    }
}

fn cause(count: &CauseCount, most: u64, has_earlier: bool, incidents: &Query) -> AnyView {
    let name = (count.title.as_ref()).map_or_else(|| field_label(&count.cause), |title| capitalize(tr(title)));
    let list = match &count.title {
        Some(_) => incidents.clone().with("cause", &name),
        None => incidents.clone().with("q", &count.cause),
    };
    let earlier = if has_earlier {
        tr_format!("was {}", format_count(count.earlier))
    } else {
        String::new()
    };
    row(
        href(&list.on("/incidents")),
        [name, count.names.join(", ")],
        vec![
            ("incidents", count.incidents),
            ("rest", most.saturating_sub(count.incidents)),
        ],
        [format_count(count.incidents), earlier],
    )
}

/// Returns the rows and their unit. Without any page, they count incidents.
fn noisiest(all: &[NoisyResource], incidents: &Query) -> (Vec<AnyView>, &'static str) {
    let has_pages = all.iter().any(|it| it.pages > 0);
    let measure = |it: &NoisyResource| if has_pages { it.pages } else { it.incidents };
    let most = all.first().map_or(0, measure);
    let rows = all.iter().filter(|it| measure(it) > 0).map(|it| {
        let (count, night, object) = (measure(it), it.pages_at_night, &it.resource);
        let mut details = vec![if object.namespace.is_empty() {
            object.kind.clone()
        } else {
            object.namespace.clone()
        }];
        details.extend((night > 0).then(|| tr_format!("{} at night", format_count(night))));
        let class = if has_pages { "pages" } else { "incidents" };
        row(
            href(&of_resource(incidents.clone(), object).on("/incidents")),
            [resource_name(object).to_owned(), details.join(" · ")],
            vec![
                ("critical", night),
                (class, count.saturating_sub(night)),
                ("rest", most.saturating_sub(count)),
            ],
            [format_count(count), String::new()],
        )
    });
    (
        rows.collect(),
        if has_pages { tr("pages sent") } else { tr("incidents") },
    )
}

fn deploys(count: &DeployCount, filters: &Query) -> AnyView {
    let query = filters
        .clone()
        .with("owner", count.owner.as_deref().unwrap_or_default())
        .with("since", "7d");
    let query = query.with("verdict", if count.failed > 0 { "Failed" } else { "" });
    let detail = tr_format!(
        "{} of {}",
        format_count(count.failed),
        plural(count.total, "deploy", "deploys")
    );
    row(
        href(&query.on("/changes")),
        [count.owner.clone().unwrap_or_else(|| tr("No owner").to_owned()), detail],
        vec![
            ("critical", count.failed),
            ("", count.total.saturating_sub(count.failed)),
        ],
        [
            format_percent(count.failed as f64 / count.total.max(1) as f64),
            String::new(),
        ],
    )
}

fn findings(counts: FindingCounts) -> Vec<AnyView> {
    let total = counts.correct + counts.wrong + counts.unjudged;
    if total == 0 {
        return Vec::new();
    }
    let row = |label: &'static str, class: &'static str, count: u64| {
        let parts = vec![(class, count), ("rest", total - count)];
        view! { <li><div>{label}</div> <StackedBar parts=parts label=format_count(count) /> <div class="num"><b>{format_count(count)}</b></div></li> }
    };
    vec![
        row(tr("Named the cause"), "incidents", counts.correct),
        row(tr("Wrong"), "critical", counts.wrong),
        row(tr("Not judged"), "", counts.unjudged),
    ]
}

fn open_follow_up(open: &OpenFollowUp) -> AnyView {
    let note = view! {
        {open.overdue.then(|| view! { " · " <b class="overdue">{tr("overdue")}</b> })} " · "
        <a class="go" href=object_href("/postmortems", &open.namespace, &open.post_mortem)>{tr("Post-mortem")}</a>
    };
    follow_up(&open.namespace, &open.post_mortem, &open.follow_up, note)
}

fn silence(silence: &Silence) -> AnyView {
    let end = silence
        .ends_at
        .clone()
        .map_or_else(|| tr("no end").into_any(), |at| view! { <Ago at=at /> });
    view! { <li><div><a href=href("/silences")>{silence.reason.clone()}</a> <p>{silence.selectors()}</p></div> <div class="num">{end}</div></li> }
}
