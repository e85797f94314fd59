//! The answers of a language model about incidents. The controller `explanations` asks it.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Single,
    explanation::{Explanation, IncidentExplanations, ModelSettings},
    phrase,
};
use opsdeck_controllers::{
    explanations::{Explainer, current_id},
    investigations::{run_budget, why_off},
};
use opsdeck_domain::{
    access::audit::AuditAction,
    incidents::{
        evidence::redaction,
        explanations::{self, ExplanationRecord},
    },
    shares,
};
use opsdeck_resources::Issue;

const NO_MODEL: &str = "No model is configured. Start the server with --model-url and --model.";
const PREVIEW: &str = "The preview contacts no model. Start `opsdeck serve` with --model-url and --model.";

/// List the explanations of an incident
///
/// The last three questions to the language model are kept, each with what was sent.
#[utoipa::path(
    get,
    path = "/incidents/{name}/explanations",
    responses((status = 200, body = Single<IncidentExplanations>)),
)]
pub(crate) async fn list_explanations(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    let found = request.find_incident(&request.snapshot(), &name)?.owned();
    let incident = found.incident();
    let records = incident.source_issue().into_iter().flat_map(explanations::records);
    let mut list = IncidentExplanations {
        items: records.map(|record| record.into_item(request.now)).collect(),
        ..IncidentExplanations::default()
    };
    if let Some(explainer) = &request.app.explainer {
        list.model = Some(explainer.model.name().to_owned());
        if let Some(issue) = incident.stored()
            && explanations::existing(issue, &current_id(issue, request.unrestricted_catalog()), request.now).is_none()
        {
            list.notice = request.why_no_question(explainer, issue).await;
            list.accepts_requests = list.notice.is_none();
        } else if incident.stored().is_none() {
            list.notice = Some(shares::only_a_part());
        }
    } else if request.app.about.source == "preview" {
        list.notice = Some(PREVIEW.into());
    }
    request.json(&Single::<_, ()>::report("IncidentExplanations", list))
}

/// Ask the language model about an incident
///
/// The response comes at once, with the pending explanation. The model is asked once for each
/// state of the changes and the tried fixes: a repeated request returns the existing explanation,
/// unless that has failed.
#[utoipa::path(post, path = "/incidents/{name}/explanations", responses((status = 200, body = Single<Explanation>)))]
pub(crate) async fn request_explanation(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let issue = request.find_for_write::<Issue>(&name)?;
    let explainer = request.explainer().map_err(Error::not_possible)?;
    let id = current_id(&issue, request.unrestricted_catalog());
    let record = match explanations::existing(&issue, &id, request.now) {
        Some(existing) => existing,
        None => {
            if let Some(reason) = request.why_no_question(explainer, &issue).await {
                return Err(Error::not_possible(reason));
            }
            let by = Some(request.caller.principal.name.as_str());
            let new = ExplanationRecord::new(&id, explainer.model.name(), by, request.now);
            let record = new.clone();
            let rule = move |issue: &Issue, now: Timestamp| {
                let is_new = explanations::existing(issue, &record.id, now).is_none();
                let write = is_new.then(|| explanations::request(issue, &record)).transpose();
                write.map_err(|error| Error::not_possible(phrase!("The model was not asked: {error:tr}.")))
            };
            let stored = (request.update_object(issue, AuditAction::ExplanationRequested, rule)).await?;
            explanations::existing(&stored, &id, request.now).unwrap_or(new)
        }
    };
    request.json(&Single::<_, ()>::report("Explanation", record.into_item(request.now)))
}

/// Get the language model and its budget
#[utoipa::path(get, path = "/model", responses((status = 200, body = Single<ModelSettings>)))]
pub(crate) async fn get_model(request: ApiRequest) -> Result<Response, Error> {
    let settings = match &request.app.explainer {
        Some(explainer) => ModelSettings {
            model: Some(explainer.model.name().to_owned()),
            endpoint: Some(redaction::text(explainer.model.origin(), &request.scope()).into_owned()),
            automatic: explainer.settings.is_automatic,
            all_incidents: explainer.settings.explains_all,
            daily_tokens: explainer.settings.daily_tokens,
            used_tokens: explainer.budget.read().await.used(request.now),
            runs_left: explainer
                .budget
                .last_read()
                .runs_left(run_budget(explainer), request.now),
            automatic_runs: explainer.settings.starts_runs,
            words_in_channels: explainer.settings.sends_words,
            runs_notice: why_off(&request.fixes()),
        },
        None => ModelSettings::default(),
    };
    request.json(&Single::<_, ()>::report("ModelSettings", settings))
}

impl ApiRequest {
    /// Returns the model, or the reason why there is none.
    pub(in crate::rest) fn explainer(&self) -> Result<&Explainer, &'static str> {
        let is_preview = self.app.about.source == "preview";
        (self.app.explainer.as_deref()).ok_or(if is_preview { PREVIEW } else { NO_MODEL })
    }

    async fn why_no_question(&self, explainer: &Explainer, issue: &Issue) -> Option<Phrase> {
        (explainer.refusal(issue, self.unrestricted_catalog(), &self.app.controllers, self.now)).await
    }
}
