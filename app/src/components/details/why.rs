//! The card with the reasons for Opsdeck's decisions.

use crate::components::{
    details::field::{fact_list, non_empty},
    text::{
        copy::with_code,
        time::{parse_time, short_time_view},
    },
};
use crate::{tr, view};
use leptos::prelude::*;
use opsdeck_api::why::{Why, WhyAnswer};

/// Returns None without answers.
pub(crate) fn why_panel(why: &Why) -> Option<AnyView> {
    if why.answers.is_empty() {
        return None;
    }
    let rows = why.answers.iter().map(|it| (tr(it.question.label()), Some(answer(it))));
    let list = fact_list("facts body", rows.collect());
    Some(view! { <section class="panel" aria-label=tr("Why")><header><h2>{tr("Why")}</h2></header> {list}</section> })
}

fn answer(answer: &WhyAnswer) -> AnyView {
    let time = answer
        .at
        .as_deref()
        .and_then(parse_time)
        .map(|at| view! { ", " {short_time_view(at)} });
    let subjects = (!answer.subjects.is_empty()).then(|| view! { <div><b>{answer.subject_list()}</b> {time}</div> });
    let setting = non_empty(&answer.setting).map(|setting| view! { <p>{with_code(setting)}</p> });
    view! { {subjects} {non_empty(&answer.text).map(with_code)} {setting} }
}
