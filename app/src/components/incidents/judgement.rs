//! The silence and the corrections of an incident, and the forms with which people overrule it.

use crate::{
    base::access::has_role,
    components::{
        form::{Form, FormField, Operation, PostForm, hidden, refusal},
        incidents::object_actions::required_text,
        text::{
            link::{NEW_SILENCE_PAGE, href},
            time::{Ago, Until},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    incident::{Correction, IncidentEnding, IncidentItem},
    kinds::SEVERITY,
    silence::SILENCES_PATH,
};

const MAX_REASON_CHARS: usize = 400;

/// `earlier` is the correction of an earlier incident of this kind.
pub(crate) fn notes(incident: &IncidentItem, earlier: Option<Correction>) -> AnyView {
    let note = |text: AnyView| view! { <p class="notice">{text} ". " <a class="go" href=href(SILENCES_PATH)>{tr("Silences")}</a></p> };
    let silenced = incident.silenced.clone().map(|silenced| match silenced.until {
        Some(until) => view! { {tr("Silenced for ")} <Until at=until passed=tr("no longer") /> },
        None => tr("Silenced").into_any(),
    });
    let capped = (incident.uncapped_severity.as_ref())
        .map(|it| tr_format!("Without its highest severity, this incident would be {}", tr(it)));
    let corrected = match incident.correction.clone() {
        Some(own) if own.is_confirmation() => Some(correction(tr_format!("Confirmed by {}", own.by), own)),
        Some(own) => Some(correction(tr_format!("Corrected by {}", own.by), own)),
        None => earlier.map(|it| correction(tr_format!("{} corrected an earlier incident of this kind", it.by), it)),
    };
    view! { {silenced.map(note)} {capped.map(|text| note(text.into_any()))} {corrected} {offer(incident)} }
}

fn correction(title: String, correction: Correction) -> AnyView {
    let severities = correction.severity.zip(correction.original_severity);
    let severities = severities.filter(|(new, old)| new != old);
    view! {
        <div class="notice">
            <p><b>{title}</b> " " <Ago at=correction.at /></p>
            {correction.cause.map(|cause| view! { <p>{tr("Actual cause")} ": " {cause}</p> })}
            {severities.map(|(new, old)| view! { <p>{tr_format!("Severity: {} instead of {}", tr(&new), tr(&old))}</p> })}
        </div>
    }
}

pub(crate) fn operations(incident: &IncidentItem) -> [Option<Operation>; 2] {
    let dismiss = Form {
        consequence: view! { <p>{tr("Closes the incident as a false alarm, which does not count toward MTTR, SLAs or SLOs.")}</p> },
        fields: vec![required_text("reason", "Why it is a false alarm")],
        button: tr("Dismiss").into(),
    };
    let severity = FormField::select("severity", "Actual severity", SEVERITY.choices()).required();
    let correct = Form {
        consequence: view! { <p>{tr("The next incident of this kind shows your correction.")}</p> },
        fields: vec![severity, FormField::text_area("cause", "Actual cause", "")],
        button: tr("Save correction").into(),
    };
    let is_final = matches!(
        incident.ending,
        Some(IncidentEnding::Dismissed | IncidentEnding::Superseded)
    );
    [
        Operation::with_form("dismiss", "Not an incident", "", dismiss).filter(|_| !is_final),
        Operation::with_form("correct", "Correct", "", correct),
    ]
}

/// Links to the form that silences the problem, or its whole namespace.
pub(crate) fn silence_link(incident: &IncidentItem, is_namespace: bool) -> Option<AnyView> {
    let selectors = incident.silence_selectors().filter(|_| may_silence(incident))?;
    let selectors = selectors
        .iter()
        .filter(|(name, _)| !is_namespace || *name == "namespace");
    let query = selectors.fold(Query::default(), |all, (name, value)| all.with(name, value));
    let query = query.with("incident", &format!("{}/{}", incident.namespace, incident.name));
    let label = match is_namespace {
        true => query.first("namespace").and(Some(tr("Silence the namespace")))?,
        false => tr("Silence"),
    };
    Some(view! { <a class="btn" href=href(&query.on(NEW_SILENCE_PAGE))>{label}</a> })
}

fn may_silence(incident: &IncidentItem) -> bool {
    incident.silenced.is_none() && has_role(Role::Operator, &incident.namespace)
}

fn offer(incident: &IncidentItem) -> Option<AnyView> {
    let selectors = incident.silence_selectors().filter(|_| may_silence(incident))?;
    (incident.ending == Some(IncidentEnding::Dismissed)).then(|| {
        let controls = view! {
            {selectors.iter().map(|&(name, value)| hidden(name, value)).collect_view()}
            {hidden("reason", &String::from_iter(incident.resolution.chars().take(MAX_REASON_CHARS)))}
            {hidden("duration", "7d")}
            <button class="btn go" type="submit">{tr("Silence it for 7 days")}</button>
        };
        view! { {refusal(SILENCES_PATH)} {PostForm::new(SILENCES_PATH).then(SILENCES_PATH).view(controls)} }
    })
}
