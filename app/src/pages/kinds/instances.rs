//! Instances: the ChatCLI servers that Opsdeck or the ChatCLI operator runs.

mod checklist;
pub(crate) mod runner;

use super::{Cell, Effects, KindView, ObjectView, convert};
use crate::{
    components::{
        data::resource::{ApiResource, quiet_transition, use_api, use_count},
        details::{
            badge::StateLabel,
            condition::{Conditions, chain, first_problem, problem_label},
            field::{date, faint, mono, plain, state, words},
            figures::collapsed,
            health::pips,
            panel::{panel, titled_panel},
        },
        text::format::{format_count, join_names, plural},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List, Phrase,
    instance::{DrivesAiops, INSTANCES, InstanceDetail, InstanceItem, Tls},
};
use std::collections::BTreeMap;

pub(super) static VIEW: KindView = KindView {
    controller: Some(runner::CONTROLLER),
    row: |item, effects| Ok(row(&convert(item)?, effects)),
    page: |object, effects| Ok(page(&convert(&object.spec)?, effects)),
    above: Some(overview),
    empty_hint: "An Instance is a ChatCLI server. The settings show who runs them. Opsdeck finds and fixes problems without one.",
    ..KindView::new(&INSTANCES, "Instance", "Instances")
};

fn row(item: &InstanceItem, effects: &Effects) -> Vec<Cell> {
    let problem = first_problem(item).map(|condition| problem_label(condition).into_any());
    let runner = runner::of(effects, &item.namespace).map(tr);
    vec![
        Cell::state("shownState", StateLabel::instance(item.ready, item.is_usable())).detail(problem),
        Cell::link("Instance", mono(&item.name)).detail(plain(&item.namespace)),
        Cell::new("Conditions", "", "c-drives", Some(chain(&item.conditions))),
        Cell::new("Model", "model", "c-res", model(item)).detail(plain(&item.provider)),
        Cell::new("Run by", "", "c-fact c-wide", runner.and_then(plain)).only_if(runner.is_some()),
        Cell::new("Drives AIOps", "", "c-drives", words(drives_aiops(item))),
        Cell::new("Replicas", "readyReplicas", "c-tries num", Some(replicas(item))),
        Cell::new("Version", "version", "c-risk", item.version.as_deref().and_then(plain)),
        Cell::age(&item.creation_timestamp),
    ]
}

fn page(detail: &InstanceDetail, effects: &Effects) -> ObjectView {
    let item = &detail.item;
    let runner = runner::of(effects, &item.namespace);
    let is_unattended = runner == Some(runner::NOBODY);
    let drives = view! { {tr(drives_aiops(item))} <p class="faint">{item.drives_aiops_reason.to_string()}</p> };
    ObjectView {
        badges: vec![state(StateLabel::instance(item.ready, item.is_usable()))],
        summary: summary(item, is_unattended),
        actions: Some(runner::actions(item, is_unattended)),
        body: Some(body(detail)),
        facts: vec![
            ("Run by", runner.map(tr).and_then(plain)),
            ("Drives AIOps", Some(drives)),
            ("Replicas", Some(replicas(item))),
            ("Provider", plain(&item.provider)),
            ("Model", model(item)),
            ("Version", item.version.as_deref().and_then(mono)),
            ("Image", detail.image.as_deref().and_then(mono)),
            ("Endpoint", mono(&detail.endpoint)),
            ("TLS", plain(&tls(&detail.tls))),
            ("Probe result since", detail.probed_at.as_deref().and_then(date)),
            ("Created", date(&item.creation_timestamp)),
        ],
        more_facts: Some(entries(&detail.resources)),
        ..ObjectView::default()
    }
}

fn model(item: &InstanceItem) -> Option<AnyView> {
    (item.model.as_deref().and_then(plain)).or_else(|| Some(faint(tr("provider's default"))))
}

fn replicas(item: &InstanceItem) -> AnyView {
    view! { {item.ready_replicas} <span class="faint">{tr_format!("/{} ready", item.replicas)}</span> " " {pips(item.ready_replicas.into(), item.replicas.into())} }
}

fn drives_aiops(item: &InstanceItem) -> &'static str {
    match item.drives_aiops {
        DrivesAiops::Yes => "yes",
        DrivesAiops::No => "no",
        DrivesAiops::Unknown => "unknown",
    }
}

/// Shows how many Instances are ready, and which of them analyzes the incidents.
fn overview() -> AnyView {
    let ready = use_count(|| "/instances?usable=true&pageSize=1".into());
    let instances: ApiResource<List<InstanceItem>> = use_api(|| "/instances?pageSize=100".into());
    quiet_transition(move || async move {
        let (Ok(ready), Ok(list)) = (ready.get().await, instances.get().await) else {
            return ().into_any();
        };
        let ready = format_count(ready);
        let total = plural(list.metadata.total_count, "Instance is", "Instances are");
        let driver = driver(&list);
        view! { <p class="lead">{tr_format!("{} of {} ready. {}.", ready, total, driver)}</p> }
    })
}

fn driver(list: &List<InstanceItem>) -> String {
    let drivers = list.items.iter().filter(|item| item.drives_aiops == DrivesAiops::Yes);
    let drivers: Vec<_> = drivers.map(|item| item.name.as_str()).collect();
    let is_incomplete = list.metadata.total_count > list.items.len() as u64;
    match drivers.as_slice() {
        [] if is_incomplete || list.items.iter().any(|item| item.drives_aiops == DrivesAiops::Unknown) => {
            tr("It is unknown which Instance drives AIOps").to_owned()
        }
        [] => tr("No Instance drives AIOps").to_owned(),
        names => tr_format!("AIOps runs on {}", join_names(names)),
    }
}

fn summary(instance: &InstanceItem, is_unattended: bool) -> String {
    let is_untouched = instance
        .conditions
        .iter()
        .all(|condition| condition.status == "Unknown");
    if is_untouched && is_unattended {
        return tr("Nothing has started this Instance.").to_owned();
    }
    let text = match (first_problem(instance).is_some(), instance.ready) {
        (false, true) => tr("The Instance is ready and all conditions are met."),
        (false, false) => tr("The Instance is not ready, but no condition gives a reason."),
        (true, false) => tr("The Instance is not ready."),
        (true, true) if instance.is_usable() => tr("The pods are ready, but a condition is not met."),
        (true, true) => tr("The pods are ready, but the server cannot be used."),
    };
    text.to_owned()
}

/// Starts with what is wrong or missing, and folds the rest.
fn body(detail: &InstanceDetail) -> AnyView {
    let (problems, others) = detail.item.split_conditions();
    let first = problems.first().map(|it| it.kind.clone());
    let problems = first.is_some().then(|| {
        let list =
            view! { <Conditions conditions=problems first_problem=first commands=detail.fix_commands.clone() /> };
        titled_panel(tr("Problems"), list)
    });
    let others = view! { <Conditions conditions=others first_problem=None commands=Vec::new() /> };
    let conditions = view! { <div class="body stack tight">{chain(&detail.item.conditions)} {collapsed(tr("Details"), others)}</div> };
    let mut settings = detail.settings.clone();
    // The size has a default, and no effect without a volume.
    if !settings.contains_key("persistence.enabled") {
        settings.retain(|path, _| !path.starts_with("persistence."));
    }
    let fold = |title: &str, map: &BTreeMap<String, Phrase>| (!map.is_empty()).then(|| collapsed(title, entries(map)));
    let configuration = (!settings.is_empty() || !detail.env.is_empty()).then(|| {
        let folds = view! { <div class="body stack tight">{fold(tr("Environment"), &detail.env)} {fold(tr("Other settings"), &settings)}</div> };
        panel(tr("Configuration"), tr("secret values are masked"), folds)
    });
    view! {
        {problems}
        {checklist::checklist_panel(&detail.checklist)}
        {panel(tr("Conditions"), tr("each depends on the ones before"), conditions)}
        {configuration}
    }
}

fn entries(map: &BTreeMap<String, impl ToString>) -> AnyView {
    let entries = map
        .iter()
        .map(|(name, value)| view! { <dt>{name.clone()}</dt> <dd>{value.to_string()}</dd> });
    view! { <dl class="facts body mono">{entries.collect_view()}</dl> }
}

fn tls(tls: &Tls) -> String {
    match (tls.enabled, &tls.secret_name, &tls.client_ca_secret_name) {
        (false, ..) => tr("off").into(),
        (true, None, _) => tr("on, without a certificate").into(),
        (true, Some(secret), None) => tr_format!("certificate in Secret {}", secret),
        (true, Some(secret), Some(ca)) => {
            tr_format!(
                "certificate in Secret {}, client certificates signed by {} required",
                secret,
                ca
            )
        }
    }
}
