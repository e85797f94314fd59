//! The known problem behind an alert or a declaration.

use crate::incidents::record::{origin, status::is_open};
use opsdeck_diagnosis::Finding;
use opsdeck_resources::Issue;

/// Returns the findings that are about the object of an alert or a declaration, or affect it.
pub fn findings<'a>(issue: &Issue, all: &'a [Finding]) -> impl Iterator<Item = &'a Finding> + use<'a> {
    let is_symptom = is_open(issue) && (origin::is_from_alert(issue) || origin::is_declared(issue));
    let object = origin::problem(issue);
    all.iter()
        .filter(move |it| is_symptom && it.is_relevant() && it.concerns().any(|other| other.key() == object.key()))
}
