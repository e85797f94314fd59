//! Service accounts that do not exist. An account has rights, so these fixes are only printed.

use opsdeck_api::{Phrase, phrase};

use crate::{
    facts::{Index, address::is_similar, metadata::name},
    model::{Fix, ResourceRef, Verb},
};

/// Returns the detail and the fix for the error of a workload.
pub(super) fn explain(index: &Index<'_>, resource: &ResourceRef, message: &str) -> (Phrase, Fix) {
    let account = message.split("service account ").nth(1).unwrap_or_default();
    let account = account.split(':').next().unwrap_or_default();
    let account = account.rsplit('/').next().unwrap_or_default();
    let detail = phrase!("The pods use the service account {account}, which does not exist.");
    let accounts = index.cluster.service_accounts.in_namespace(&resource.namespace);
    let mut names = accounts.map(|it| name(&it.metadata));
    let similar = names.find(|other| is_similar(other, account));
    let missing = ResourceRef::new("ServiceAccount", &resource.namespace, account);
    let create = Verb::Create("serviceaccount").of(&missing);
    match similar {
        Some(similar) => (
            phrase!("{detail} {similar} has a similar name."),
            Fix::new("Correct serviceAccountName in the workload.")
                .command(Verb::Set("serviceaccount").of(resource).with(&[similar])),
        ),
        None => (detail, Fix::new("Create the service account.").command(create)),
    }
}
