//! The remarks and the effects of a fix, which stand above its buttons.

use crate::{
    components::text::{
        link::href,
        time::{parse_time, short_time_view},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::remark::{EffectKind, FixEffect, FixRemark, RemarkKind};

/// The remarks of a fix or of its approval request.
#[derive(Clone, Copy)]
pub(crate) struct Remarks<'a> {
    pub first: &'a [FixRemark],
    pub more: usize,
    pub further: &'a [FixRemark],
    pub routine: &'a [FixRemark],
}

pub(crate) fn briefing(all: Remarks<'_>, effects: &[FixEffect]) -> AnyView {
    let remarks = all.first;
    let others = (all.more > 0).then(|| view! { <li>{folded(tr_format!("and {} more", all.more), all.further)}</li> });
    let summary = tr_format!("Routine for a deploy: {}", all.routine.len());
    let routine = (!all.routine.is_empty()).then(|| folded(summary, all.routine));
    let remarks = (!remarks.is_empty()).then(|| {
        view! {
            <div class="briefing">
                <b>{tr("Read first")}</b>
                <ul class="remarks" aria-label=tr("Read first")>{remarks.iter().map(remark).collect_view()} {others}</ul>
            </div>
        }
    });
    let effects = (!effects.is_empty()).then(|| {
        view! {
            <div class="impact">
                <span>{tr("Impact")}</span>
                <ul class="effects" aria-label=tr("Impact")>{effects.iter().map(effect).collect_view()}</ul>
            </div>
        }
    });
    view! { {remarks} {routine} {effects} }
}

fn folded(summary: String, remarks: &[FixRemark]) -> AnyView {
    if remarks.is_empty() {
        return view! { <p class="dim">{summary}</p> };
    }
    view! {
        <details class="folded-remarks">
            <summary>{summary}</summary>
            <ul class="remarks">{remarks.iter().map(remark).collect_view()}</ul>
        </details>
    }
}

fn remark(remark: &FixRemark) -> AnyView {
    let source = remark.source.clone();
    let time = remark.time.as_deref().and_then(parse_time).map(short_time_view);
    let quote =
        (!remark.quote.is_empty()).then(|| view! { <blockquote dir="auto">{remark.quote.clone()}</blockquote> });
    if quote.is_some()
        && !matches!(
            remark.kind,
            RemarkKind::Model | RemarkKind::Deploy | RemarkKind::Job | RemarkKind::InitContainer
        )
    {
        return view! { <li>{quote} <p class="dim">{source} {time.is_some().then_some(" · ")} {time}</p></li> };
    }
    let steps = remark.model.as_ref().map(|model| {
        view! { ". " <a class="go" href=href(&model.path)>{tr("Show the steps")}</a> }
    });
    let lacks_role = remark.withheld && remark.object.is_some();
    view! {
        <li>
            <p>{source} {steps}</p>
            {quote}
            {lacks_role.then(|| view! { <p class="dim">{tr("You need the operator role to read its text.")}</p> })}
            {time.map(|time| view! { <p class="dim">{time}</p> })}
        </li>
    }
}

fn effect(effect: &FixEffect) -> AnyView {
    if effect.kind == EffectKind::DataLoss {
        return view! { <li><strong>{effect.text.clone()}</strong></li> };
    }
    view! { <li>{effect.text.clone()}</li> }
}
