//! The known problem behind an alert or a declaration.

use crate::incidents::record::{origin, status::is_open};
use opsdeck_api::{diagnosis::RelatedIncident, incident::NUMBER_LABEL};
use opsdeck_diagnosis::Finding;
use opsdeck_resources::{Issue, Typed as _};

/// Returns the findings that are about the object of an alert or a declaration, or affect it.
pub fn findings<'a>(issue: &Issue, all: &'a [Finding]) -> impl Iterator<Item = &'a Finding> + use<'a> {
    let is_symptom = is_open(issue) && (origin::is_from_alert(issue) || origin::is_declared(issue));
    let object = origin::problem(issue);
    all.iter()
        .filter(move |it| is_symptom && it.is_relevant() && it.concerns().any(|other| other.key() == object.key()))
}

/// Returns the open incident of a finding.
pub fn incident_of<'a>(finding: &Finding, mut issues: impl Iterator<Item = &'a Issue>) -> Option<RelatedIncident> {
    let issue = issues
        .find(|it| is_open(it) && origin::is_diagnosed(it) && origin::problem(it).key() == finding.resource.key())?;
    Some(RelatedIncident {
        namespace: issue.namespace().to_owned(),
        name: issue.name().to_owned(),
        number: issue.label(NUMBER_LABEL).unwrap_or(issue.name()).to_owned(),
        title: issue.spec.description.to_string(),
    })
}
