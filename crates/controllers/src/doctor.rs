//! Tries the parts of an installation that the server uses only during an incident.

pub use crate::remediation::access::check::repositories;

use crate::explanations::Explainer;
use jiff::Timestamp;
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SelfSubjectAccessReview};
use kube::{Api, api::PostParams};
use opsdeck_api::{
    Phrase,
    doctor::{
        CheckState::{Failed, Off, Warning, Works},
        CheckedPart, PartCheck,
    },
    phrase,
};
use opsdeck_cluster::executor::Executor;
use opsdeck_domain::{incidents::explanations::budget, maintenance::doctor::GRANT};
use opsdeck_model::step::{Step, Turn};
use opsdeck_remediation::Rights;
use opsdeck_store::fixes::FixStore;

/// Each level of rights with one resource that it may patch. A role grants the others with it.
const SAMPLES: [(Rights, &str, &str); 3] = [
    (Rights::Workloads, "apps", "deployments"),
    (Rights::ConfigMaps, "", "configmaps"),
    (Rights::All, "", "secrets"),
];

/// Asks the API server whether it grants the rights that the settings promise.
pub async fn fix_rights(executor: Option<&Executor>, store: &FixStore) -> Vec<PartCheck> {
    let settings = &store.settings;
    let result = |name: &str, state, message: Phrase| vec![CheckedPart::Rights.check(name, state, message)];
    if store.simulated_namespace.is_some() {
        return result("", Works, phrase!("The preview simulates fixes."));
    }
    let Some(executor) = executor.filter(|_| settings.rights >= Rights::Workloads) else {
        return result(
            "",
            Off,
            phrase!("Fixes change no cluster. Set `permissions.remediation`."),
        );
    };
    let reviews = Api::<SelfSubjectAccessReview>::all(executor.client.clone());
    let mut namespaces = settings.namespaces.clone();
    namespaces.extend(settings.namespaces.is_empty().then(String::new));
    for namespace in namespaces {
        for (_, group, resource) in Vec::from_iter(SAMPLES.into_iter().filter(|it| it.0 <= settings.rights)) {
            let mut review = SelfSubjectAccessReview::default();
            review.spec.resource_attributes = Some(ResourceAttributes {
                verb: Some("patch".into()),
                group: Some(group.into()),
                resource: Some(resource.into()),
                namespace: Some(namespace.clone()),
                ..ResourceAttributes::default()
            });
            match reviews.create(&PostParams::default(), &review).await {
                Ok(review) if review.status.as_ref().is_some_and(|it| it.allowed) => {}
                Ok(_) => {
                    return result(
                        &namespace,
                        Failed,
                        phrase!("Fixes may not patch {resource}. {GRANT:tr}"),
                    );
                }
                Err(error) => return result("", Failed, Phrase::verbatim(error)),
            }
        }
    }
    result("", Works, phrase!("The cluster grants the rights for fixes."))
}

/// Takes two steps, because some vendors refuse only the request that returns a tool's result.
pub async fn model(explainer: Option<&Explainer>, now: Timestamp) -> Vec<PartCheck> {
    const NO_CALL: &str = "The model answers, but has called no tool. Investigations need another `model.name`.";
    let Some(explainer @ Explainer { model, settings, .. }) = explainer else {
        return vec![CheckedPart::Model.check("", Off, "Set `model.url` and `model.name`.")];
    };
    let result = |state, message: Phrase| vec![CheckedPart::Model.check(model.name(), state, message)];
    let mut turns = Vec::new();
    loop {
        let prompt = model.trial(&turns);
        let tokens = prompt.max_tokens();
        let reservation = match explainer.budget.reserve(tokens, settings.daily_tokens, now).await {
            Ok(Some(reservation)) => reservation,
            Ok(None) => return result(Warning, budget::used_up(tokens)),
            Err(error) => return result(Failed, Phrase::verbatim(error)),
        };
        let reply = model.step(&prompt).await;
        let spent = reply.usage.map_or(0, |it| it.input_tokens + it.output_tokens);
        explainer.correct_budget(reservation, spent).await;
        match reply.answer {
            Err(error) => return result(Failed, error.phrase()),
            Ok(_) if !prompt.has_tools() => return result(Works, "The model answers.".into()),
            Ok(_) if !turns.is_empty() => {
                return result(Works, "The model calls a tool, and accepts its result.".into());
            }
            Ok(Step { call: None, .. }) => return result(Warning, NO_CALL.into()),
            Ok(Step { said, call }) => {
                let result = "pong".into();
                turns.push(Turn { said, call, result });
            }
        }
    }
}
