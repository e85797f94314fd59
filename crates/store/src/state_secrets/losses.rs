//! Compares the copy of a Secret with the data that has taken its place.

use crate::{
    document::Document,
    fixes::Control,
    source::kubernetes::api_keys::{ADMIN_KEY_ENTRY, KEYS_ENTRY},
};
use k8s_openapi::{ByteString, api::core::v1::Secret};
use opsdeck_domain::{
    incidents::{evidence::log_rules::stored::StoredRules, lifecycle::lost_state::Loss},
    notifications::{channels::SharedState, silences::stored::StoredSilences},
};

/// Leaves out what the server rebuilds by itself, such as counters.
pub(super) fn between(old: &Secret, new: &Secret) -> Vec<Loss> {
    let mut losses = Vec::new();
    for (name, loss) in [(KEYS_ENTRY, Loss::ApiKeys), (ADMIN_KEY_ENTRY, Loss::AdminKey)] {
        if entry(old, name).is_some_and(|old| Some(old) != entry(new, name)) {
            losses.push(loss);
        }
    }

    let [before, after] = [old, new].map(document::<Control>);
    if before.record_key().is_some() && before.signer() != after.signer() {
        losses.push(Loss::SigningKey);
    }
    // Several people can have frozen one scope.
    let frozen = std::collections::BTreeSet::from_iter(before.freezes.into_iter().map(|freeze| freeze.namespace));
    let ended = frozen
        .into_iter()
        .filter(|namespace| after.freezes.iter().all(|other| other.namespace != *namespace));
    losses.extend(ended.map(Loss::Freeze));

    let [before, after] = [old, new].map(|secret| document::<StoredSilences>(secret).silences);
    let silences = before.iter().filter(|it| after.iter().all(|other| other.id != it.id));
    let count = silences.count();
    losses.extend((count > 0).then_some(Loss::Silences(count)));

    let [before, after] = [old, new].map(|secret| document::<StoredRules>(secret).rules);
    let count = before.iter().filter(|rule| !after.contains(rule)).count();
    losses.extend((count > 0).then_some(Loss::LogRules(count)));

    let [before, after] = [old, new].map(|secret| document::<SharedState>(secret).acting_since);
    if before.is_some() && before != after {
        losses.push(Loss::Channels);
    }
    losses
}

fn entry<'a>(secret: &'a Secret, name: &str) -> Option<&'a ByteString> {
    secret.data.as_ref()?.get(name)
}

fn document<D: Document>(secret: &Secret) -> D {
    let parsed = entry(secret, D::ENTRY).and_then(|json| serde_json::from_slice(&json.0).ok());
    parsed.unwrap_or_default()
}
