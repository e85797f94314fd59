//! The language model that explains incidents, and its budget.

use super::{Data, Feature, fact};
use crate::{
    components::text::{copy::with_code, format::format_count},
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

fn runs(settings: &ModelSettings) -> AnyView {
    if let Some(notice) = &settings.runs_notice {
        return view! { <span>{notice.to_string()}</span> };
    }
    let left = match settings.runs_left {
        0 => tr("No run is left today").to_owned(),
        1 => tr("About one run is left today").to_owned(),
        count => tr_format!("About {} runs are left today", format_count(count)),
    };
    let start = if settings.automatic_runs {
        tr("A run starts on request, and by itself if an incident pages or its fix has a remark.")
    } else {
        tr("A run starts only on request. With `--investigation-automatic`, a page starts one.")
    };
    let channels = if settings.words_in_channels {
        tr("Channels get the model's words, unless it has read source code.")
    } else {
        tr(
            "Channels get a link, and whether the model opposes the fix. `--investigation-words-in-channels` adds its words.",
        )
    };
    view! { {left} <p>{with_code(start)}</p> <p>{with_code(channels)}</p> }
}

fn facts(model: String, settings: ModelSettings) -> AnyView {
    let asked = if settings.all_incidents {
        tr("On request, and automatically for every diagnosed incident")
    } else if settings.automatic {
        tr("On request, and automatically for findings without a known cause")
    } else if settings.automatic_runs && settings.runs_notice.is_none() {
        tr("On request, and in automatic runs")
    } else {
        tr("Only on request")
    };
    let runs = runs(&settings);
    let [used, budget] = [settings.used_tokens, settings.daily_tokens].map(format_count);
    let budget = view! { {tr_format!("{} of {} tokens used today", used, budget)} <p>{tr("The budget starts again at 00:00 UTC.")}</p> };
    view! {
        <dl class="facts">
            {fact(tr("Model"), model)}
            {settings.endpoint.map(|endpoint| fact(tr("Endpoint"), view! { <code>{endpoint}</code> }))}
            {fact(tr("Asked"), asked)}
            {fact(tr("Investigations"), runs)}
            {fact(tr("Budget"), budget)}
        </dl>
        <p class="dim">{tr("The model gets the finding, changes, events and logs, with recognized secrets masked. A fix that it suggests always needs the approval of a person.")}</p>
        <p class="dim">{with_code(tr("The flags are `--model-automatic` and `--model-daily-tokens`. In the Helm chart, see the values under `model`."))}</p>
    }
}
