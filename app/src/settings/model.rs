//! The language model that explains incidents, and its budget.

use super::{Data, Feature, fact};
use crate::{
    components::{copy::with_code, format::format_count},
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Single, explanation::ModelSettings};

pub(super) fn section() -> AnyView {
    let settings = Data::current().model;
    settings.view_or_error(tr("the settings"), |Single { spec, .. }| match spec.model.clone() {
        Some(model) => facts(model, spec),
        None => first_step(),
    })
}

fn first_step() -> AnyView {
    view! {
        <p>{tr("No model is configured, so Opsdeck sends nothing to one. Where the rules find no cause, a model can suggest one.")}</p>
        <p>{with_code(tr("Name an OpenAI-compatible endpoint. If it needs a key, add `model.key.secretName` or `--model-key-file`."))}</p>
        {Feature::MODEL.view()}
    }
}

fn facts(model: String, settings: ModelSettings) -> AnyView {
    let asked = match settings.automatic {
        true if settings.all_incidents => tr("On request, and automatically for every diagnosed incident"),
        true => tr("On request, and automatically for findings without a known cause"),
        false => tr("Only on request"),
    };
    let [used, budget] = [settings.used_tokens, settings.daily_tokens].map(format_count);
    let budget = view! { {tr_format!("{} of {} tokens used today", used, budget)} <p>{tr("The budget starts again at 00:00 UTC.")}</p> };
    view! {
        <dl class="facts">
            {fact(tr("Model"), model)}
            {settings.endpoint.map(|endpoint| fact(tr("Endpoint"), view! { <code>{endpoint}</code> }))}
            {fact(tr("Asked"), asked)}
            {fact(tr("Budget"), budget)}
        </dl>
        <p class="dim">{tr("The model gets the finding, changes, events and logs, with recognized secrets masked. A fix that it suggests always needs the approval of a person.")}</p>
        <p class="dim">{with_code(tr("The flags are `--model-automatic` and `--model-daily-tokens`. In the Helm chart, see the values under `model`."))}</p>
    }
}
