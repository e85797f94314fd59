//! Access to the properties of an iCalendar component.

use ical::{component::IcalComponent, prop::IcalProp, value::IcalValue};

pub(super) fn named<'a>(component: &'a IcalComponent<'a>, name: &'a str) -> impl Iterator<Item = &'a IcalProp<'a>> {
    component.props.iter().filter(move |it| &*it.name == name)
}

/// Returns the text of the first property with a name, or an empty string.
pub(super) fn value<'a>(component: &'a IcalComponent<'_>, name: &str) -> &'a str {
    component.props.iter().find(|it| &*it.name == name).map_or("", text_of)
}

pub(super) fn text_of<'a>(property: &'a IcalProp<'_>) -> &'a str {
    match &property.value {
        IcalValue::Text(text) => &text.0,
        IcalValue::CalAddress(address) => &address.0,
        IcalValue::Recur(rule) => &rule.0,
        _ => "",
    }
}
