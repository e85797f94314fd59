//! The title of an incident.

use crate::components::text::format::signal_label;
use crate::{tr, tr_format};
use opsdeck_api::incident::IncidentItem;

/// Returns a title such as "checkout-api: image not found" or "OOM kill on checkout-api".
pub(crate) fn headline(incident: &IncidentItem) -> String {
    if incident.is_symptom() {
        incident.description.to_string()
    } else if !incident.cause.is_empty() {
        translate_title(&incident.description)
    } else if incident.signal_type.is_empty() {
        tr_format!("Incident on {}", incident.resource.name)
    } else {
        tr_format!("{} on {}", signal_label(&incident.signal_type), incident.resource.name)
    }
}

/// Translates the title of a diagnosed incident, which is stored as `NAME: TITLE OF THE CAUSE`.
pub(crate) fn translate_title(title: &str) -> String {
    match title.split_once(": ") {
        Some((name, cause)) => format!("{name}: {}", tr(cause)),
        None => title.to_owned(),
    }
}
