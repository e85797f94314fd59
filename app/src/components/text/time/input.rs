//! The field of a form for a date with a time.

use super::{Clock, format_date, format_time, parse_time, zone::offset_name};
use crate::{tr, view};
use leptos::{html, prelude::*};
use opsdeck_api::period::{Bound, to_rfc3339, zone_field};

/// Renders an input in the time zone of the page. [`opsdeck_api::period::form_time`] reads it.
///
/// `value` is empty, an RFC 3339 time, or a text that the input has posted. The label and a hidden
/// field have the offset at the entered date, which can differ from today's.
pub(crate) fn time_input(name: &'static str, label: &'static str, value: &str) -> AnyView {
    let (clock, stored, posted) = (Clock::current(), parse_time(value), value.to_owned());
    let typed = ArcRwSignal::new(stored.is_none().then(|| posted.clone()));
    let shown = move || match stored {
        Some(unix) => {
            let local = clock.to_zone(unix).0;
            format!("{}T{}", format_date(local), &format_time(local)[..5])
        }
        None => posted.clone(),
    };
    let zone = {
        let typed = typed.clone();
        move || {
            let text = typed.get().unwrap_or_default();
            let offset = match to_rfc3339(&text, Bound::From).and_then(|text| parse_time(&text)) {
                Some(local) => local - clock.to_unix(local),
                None => clock.offset(stored.unwrap_or_else(|| clock.now_untracked())),
            };
            offset_name(offset)
        }
    };
    let read = move |input: web_sys::HtmlInputElement| {
        // An unchanged time keeps its offset, also in the hour that is repeated in autumn.
        let is_stored = stored.is_some() && input.value() == input.default_value();
        typed.set((!is_stored).then(|| input.value()));
    };
    let (node, read_at_start) = (NodeRef::<html::Input>::new(), read.clone());
    // The input can have a text from before the hydration, or from an earlier render.
    Effect::new(move || {
        if let Some(input) = node.try_get().flatten() {
            read_at_start(input);
        }
    });
    view! {
        <label class="field time-field">
            <span>{tr(label)} " (" {zone.clone()} ")"</span>
            <input
                type="datetime-local"
                name=name
                value=shown
                node_ref=node
                on:input=move |event| read(event_target(&event))
            />
            <input type="hidden" name=zone_field(name) value=zone />
        </label>
    }
}
