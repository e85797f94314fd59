//! Connects the language model, and opens its budget.

use super::{aiops, source::Opened};
use crate::{
    cli::explanations::Backend,
    config::{Config, ConfigError},
};
use opsdeck_controllers::explanations::Explainer;
use opsdeck_model::Model;
use opsdeck_store::explanations::BudgetStore;
use std::sync::Arc;

/// File name of the used tokens, beside the embedded store.
const BUDGET_FILE: &str = "model.json";

/// Returns None if no model is configured.
pub(super) async fn open(config: &Config, opened: &Opened) -> Result<Option<Arc<Explainer>>, ConfigError> {
    let Some(explanations) = &config.explanations else {
        return Ok(None);
    };
    let model = match &explanations.backend {
        Backend::Endpoint(model) => Model::clone(model),
        Backend::Instance => instance_model(config).await?,
    };
    // Every installation may write this Secret, so a model needs no further permission.
    let secret = &config.notifications.secret;
    let location = opened.location(config, BUDGET_FILE, secret).await?;
    Ok(Some(Arc::new(Explainer {
        model,
        settings: explanations.settings,
        budget: BudgetStore::new(location),
    })))
}

async fn instance_model(config: &Config) -> Result<Model, ConfigError> {
    let instance = aiops::named_instance(config).await?;
    let instance = instance.ok_or_else(|| ConfigError("--model-from-instance requires --aiops-instance".into()))?;
    Ok(Model::instance(&instance.name().to_string(), move || {
        let instance = instance.clone();
        async move {
            let resolved = instance.resolve().await?;
            Ok(resolved.target)
        }
    }))
}
