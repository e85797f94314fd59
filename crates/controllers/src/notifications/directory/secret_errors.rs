//! Tells why the Secret of a channel cannot be used, and what to do.

use opsdeck_api::phrase;
use opsdeck_channels::InvalidSettings;
use opsdeck_domain::notifications::channels::Installation;
use opsdeck_store::notifications::SecretError;

pub(super) fn describe(
    error: SecretError,
    namespace: &str,
    name: &str,
    installation: &Installation,
) -> InvalidSettings {
    let entry = match installation.scope_of(namespace) {
        Some(_) => format!("{namespace}/{name}"),
        None => name.to_owned(),
    };
    InvalidSettings(match error {
        SecretError::NoCluster => "This server has no cluster from which it could read a Secret. Remove secretRef, \
                                   put the settings into config, and import the policy again."
            .into(),
        // The name is left out, because it can be a credential in the wrong place.
        SecretError::InvalidName => "secretRef.name must be the name of a Secret, such as slack-webhook.".into(),
        SecretError::Reserved => {
            phrase!("The Secret {name} belongs to Opsdeck itself. Create another Secret for the channel.")
        }
        SecretError::Missing => phrase!(
            "The Secret {namespace}/{name} does not exist. Create it with the settings of the channel as its keys."
        ),
        SecretError::Unlisted => phrase!(
            "No admin has listed the Secret {namespace}/{name} for channels. Add {entry} to the chart value \
             notifications.secrets, or without the chart to --channel-secrets."
        ),
        SecretError::Forbidden => phrase!(
            "Opsdeck may not read the Secret {namespace}/{name}. Add {entry} to the chart value \
             notifications.secrets. Without the chart, bind this Role to the service account of Opsdeck: \
             `kubectl -n {namespace} create role opsdeck-{name} --verb get --resource secrets \
             --resource-name {name}`"
        ),
        SecretError::Unavailable => {
            phrase!("The API server has not returned the Secret {namespace}/{name} yet. Opsdeck keeps trying.")
        }
    })
}
