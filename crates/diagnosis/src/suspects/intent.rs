//! Keeps the remedies from undoing what people have meant.

use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::built_in::Json;

use super::{relevance::relevance, search::Search, smallest, suspect::Suspect};
use crate::{
    changes::{Fit, topics::Topic},
    facts::Workload,
    graph::Relation,
    model::{Change, Remedy, Reopening, ResourceRef, Signal, access::is_credential, settings::Setting, text::names},
    rules::is_store,
};

/// Parts of a stated reason that rule out the earlier credential.
const LEAKS: [&str; 4] = ["compromis", "expos", "leak", "revok"];
/// A shorter value is in a template by chance.
const MIN_CREDENTIAL_LENGTH: usize = 6;

impl<'a> Search<'_, 'a> {
    /// Marks the changes that protect something, and removes the remedies that undo them.
    pub(super) fn keep_protections(&self, suspect: &mut Suspect) {
        if matches!(suspect.remedies.first(), Some(Remedy::Restart { .. })) {
            return;
        }
        for change in suspect.changes.iter_mut().chain(&mut suspect.also_undone) {
            change.reason = self.reason(change);
            change.protects = self.protects(change, suspect.facts.splits_pods);
        }
        suspect
            .changes
            .extend(suspect.also_undone.extract_if(.., |change| change.protects));
        let all = suspect.changes.iter().chain(&suspect.also_undone);
        let (protections, mut others): (Vec<_>, Vec<_>) = all.partition(|change| change.protects);
        if protections.is_empty() {
            return;
        }
        if self.is_refusal() {
            suspect.facts.fit = Fit::Direct;
            suspect.remedies.clear();
            suspect.changes.sort_by_key(|change| !change.protects);
            return;
        }
        // The return to an earlier generated ConfigMap takes back all of its keys.
        if others.iter().any(|it| it.is_of_template()) && protections.iter().any(|it| it.resource.kind == "ConfigMap") {
            suspect.remedies.clear();
            return;
        }
        others.retain(|change| protections.iter().all(|it| it.field != change.field));
        // The same release can also have a fault.
        others.retain(|change| change.is_of_template() && relevance(self.symptom, change) > Fit::Possible);
        suspect.remedies.retain(|remedy| match remedy {
            Remedy::Revert { fields, .. } => fields
                .iter()
                .all(|(field, _)| protections.iter().all(|it| it.field != *field)),
            _ => false,
        });
        suspect.remedies.extend(smallest::revert(&others, Vec::new()));
    }

    pub(super) fn advice_on_protection(&self, change: &Change) -> Phrase {
        let (subject, object) = (change.subject(), &change.resource);
        let fact = match change.reopened_by_undo() {
            Some(Reopening::AcceptedCredential | Reopening::Credential) => {
                phrase!(
                    "The change to the {subject} of {object} has replaced a credential, so Opsdeck does not propose to undo it."
                )
            }
            _ => phrase!(
                "The change to the {subject} of {object} restricts access, so Opsdeck does not propose to undo it."
            ),
        };
        let servers = self.readers_of(object);
        let failing = self
            .symptom
            .concerns()
            .filter(|it| it.namespace == object.namespace && it.has_rollouts());
        let clients = failing.filter(|it| servers.iter().all(|server| server.resource != **it));
        match names(clients) {
            _ if !self.is_refusal() => phrase!("{fact} Check that change, and that the clients have the credential."),
            Some(clients) => phrase!("{fact} Give the refused client the credential. The failing ones are: {clients}."),
            None => phrase!("{fact} Give the refused client the credential."),
        }
    }

    fn is_refusal(&self) -> bool {
        self.topic == Some(Topic::Login) || self.symptom.signals.iter().any(|(_, it)| *it == Signal::RejectedRatio)
    }

    /// `has_never_served` is true while only pods with the earlier value work.
    fn protects(&self, change: &Change, has_never_served: bool) -> bool {
        let readers = || self.readers_of(&change.resource).into_iter();
        let reason = change.reason.as_deref().unwrap_or_default().to_lowercase();
        match change.reopened_by_undo() {
            Some(Reopening::Authentication) => true,
            _ if LEAKS.iter().any(|word| reason.contains(word)) && Topic::Login.concerns(change) => true,
            Some(_) if has_never_served => false,
            Some(Reopening::AcceptedCredential) => true,
            Some(Reopening::Credential) => readers().any(|reader| self.is_replaced(reader, change)),
            // The rules of access can be in any syntax, or in an object that Opsdeck cannot read.
            None => {
                change.field.touches(&["args", "command", "data", "envFrom", "volumes"])
                    && self.topic == Some(Topic::Login)
                    && !has_never_served
                    && readers().any(|reader| self.refuses(reader))
            }
        }
    }

    /// Returns whether the serving side has replaced a credential, as opposed to only a client.
    fn is_replaced(&self, changed: &Workload<'a>, change: &Change) -> bool {
        let index = self.index;
        let [old, new] = change.settings();
        let holds = |other: &ResourceRef, settings: &[Setting]| {
            let spec = index.workload(other).and_then(Workload::spec);
            let template = spec.map(|spec| spec.to_value().to_string()).unwrap_or_default();
            let mut values = settings.iter().filter(|it| is_credential(it)).map(|it| &it.value);
            values.any(|value| value.len() >= MIN_CREDENTIAL_LENGTH && template.contains(value))
        };
        let servers = self.dependencies(changed);
        let callers = index.callers(&changed.resource).into_iter();
        let mut callers = callers.filter(|it| it.namespace == changed.resource.namespace);
        !servers.iter().any(|server| holds(server, &old))
            && (servers.iter().any(|server| holds(server, &new))
                || callers.any(|caller| holds(caller, &old))
                || self.refuses(changed))
    }

    /// Returns whether the errors fit a workload that refuses its clients, and not one that
    /// is refused.
    pub(super) fn refuses(&self, workload: &Workload<'a>) -> bool {
        let (symptom, own) = (self.symptom, &workload.resource);
        let is_own =
            |object: &ResourceRef| object == own || workload.pods.iter().any(|pod| ResourceRef::of(*pod) == *object);
        let line = symptom.evidence.iter().find(|fact| fact.is_from_log());
        let calls_nobody = self.index.needs(own, Relation::Calls).is_empty() && symptom.blames.is_none();
        !workload.services.is_empty()
            && (is_store(workload)
                || line.is_some_and(|line| {
                    !is_own(&line.object) && self.dependencies(workload).iter().all(|it| *it != symptom.resource)
                })
                || symptom.signals.contains(&(own.clone(), Signal::RejectedRatio))
                || (calls_nobody && symptom.cause.is_measured()))
    }

    fn readers_of(&self, object: &ResourceRef) -> Vec<&Workload<'a>> {
        let readers = self.index.users(object, Relation::Reads).iter().chain([object]);
        readers.filter_map(|it| self.index.workload(it)).collect()
    }
}
