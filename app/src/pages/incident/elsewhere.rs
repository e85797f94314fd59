//! Tells in which other clusters the image or change of an incident has already failed.

use crate::{
    components::field::{list, text},
    tr_format, view,
};
use leptos::prelude::*;
use serde_json::Value;

pub(super) fn notes(diagnosis: &Value) -> Vec<AnyView> {
    let notes = list(diagnosis, "/failedElsewhere").iter().map(|failure| {
        let label = tr_format!("Already failed in {}", text(failure, "/cluster"));
        let link = match text(failure, "/url") {
            "" => label.into_any(),
            url => view! { <a class="go" href=url.to_owned() rel="external">{label}</a> },
        };
        view! { <p class="notice">{link} {format!(" {}", text(failure, "/change"))}</p> }
    });
    notes.collect()
}
