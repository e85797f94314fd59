//! Tells people how a fix and the owners of its objects affect each other.

use crate::{
    FieldChange, HelmRelease, ObjectRef, Operation, PreparedFix, Request, Tool, application,
    commands::quote,
    draft::Builder,
    fields, leftovers, manager,
    object::{FIELD_MANAGER, Object as _},
    precondition::has_written,
    reads::{Objects, Stop, if_readable},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::{Cluster, release_state};
use serde_json::Value;
use std::collections::BTreeSet;

/// Records the owner of the changed objects, and warns of what it will do.
pub(crate) fn describe(builder: &mut Builder<'_>) -> Result<(), Stop> {
    let mut warnings = Vec::new();
    // The pods of a workload lack the marks of its owner.
    let target = if_readable(builder.target())?;
    let mut objects = builder.steps.iter().map(|step| &step.after).chain(Some(&target));
    builder.fix.owner = objects.find_map(manager::owner).map(Into::into);
    for step in builder.steps.iter().filter(|step| step.is_reverted_by_manager()) {
        if matches!(step.operation.request, Request::Patch { .. }) {
            warnings.extend(leftovers::warning(&step.before, &step.after));
        }
        warnings.extend(keda_warning(&step.live));
        warnings.extend(if_readable(argo_cd_warning(&step.live, builder.objects))?);
        if builder.fix.release.is_none() {
            let writer = last_writer(&step.live, step.operation.stored_changes());
            let is_edited = writer.is_some_and(|name| !name.contains("helm"));
            builder.fix.release = HelmRelease::of(&step.live).map(|release| HelmRelease { is_edited, ..release });
        }
    }
    for warning in warnings {
        builder.warn(warning);
    }
    Ok(())
}

/// Warns of the ConfigMaps that only the `restored` template needs. An owner prunes the earlier
/// outputs of a generator.
pub(crate) fn warn_of_pruning(builder: &mut Builder<'_>, live: &Value, restored: &Value) -> Result<(), Stop> {
    if !manager::has_manifest(live) {
        return Ok(());
    }
    for name in required_config_maps(&restored["spec"]).difference(&required_config_maps(&live["spec"])) {
        let config_map = ObjectRef::new("ConfigMap", live.namespace(), name);
        let state = match builder.objects.find(&config_map) {
            Ok(None) => "no longer exists",
            Err(Stop::Refused(_)) if manager::of(&live["metadata"]).is_some() => {
                "Opsdeck may not read, and which can be pruned already"
            }
            Ok(Some(_)) | Err(Stop::Refused(_)) => continue,
            Err(needs) => return Err(needs),
        };
        builder.warn(phrase!(
            "The revision needs {}, which {}. New pods cannot start without it, so prefer to revert \
             the change at its source.",
            config_map,
            Phrase::from(state)
        ));
    }
    Ok(())
}

fn required_config_maps(value: &Value) -> BTreeSet<&str> {
    match value {
        Value::Array(items) => items.iter().flat_map(required_config_maps).collect(),
        Value::Object(members) => {
            let references = ["configMap", "configMapRef", "configMapKeyRef"].map(|field| &value[field]);
            let required = references.into_iter().filter(|it| it["optional"] != true);
            let names = required.filter_map(|it| it["name"].as_str());
            names.chain(members.values().flat_map(required_config_maps)).collect()
        }
        _ => BTreeSet::new(),
    }
}

fn keda_warning(object: &Value) -> Option<Phrase> {
    let owner = object
        .controller()
        .filter(|owner| owner.text("/apiVersion").starts_with("keda.sh/"))?;
    Some(phrase!(
        "KEDA owns {} and will write its own values back. Change {} {} instead.",
        object.label(),
        owner.kind(),
        owner.text("/name")
    ))
}

fn argo_cd_warning(object: &Value, objects: &Objects) -> Result<Option<Phrase>, Stop> {
    let Some(application) = application::of(object, objects)? else {
        return Ok(None);
    };
    let name = application.name();
    let automated = application.at("/spec/syncPolicy/automated");
    Ok(if automated["selfHeal"] == true && automated["enabled"] != false {
        Some(phrase!(
            "Do not apply this fix directly: the application {} has self-heal, so Argo CD reverts it within \
             seconds. Open a pull request instead.",
            name
        ))
    } else {
        (application.text("/status/operationState/phase") == "Running").then(|| {
            phrase!(
                "Argo CD is syncing the application {}, and can overwrite the fix.",
                name
            )
        })
    })
}

/// Returns the other field manager that has last written near the changed fields.
fn last_writer<'a>(object: &'a Value, changes: &[FieldChange]) -> Option<&'a str> {
    let entries = object.items("/metadata/managedFields").iter();
    let others = entries.filter(|entry| entry["manager"] != FIELD_MANAGER);
    let writers = others.filter(|entry| changes.iter().any(|change| has_written(entry, change)));
    // The times have whole seconds, so they can be equal.
    let last = writers.max_by_key(|entry| (entry.text("/time"), manager::tool_of(entry.text("/manager")).is_some()));
    Some(last?.text("/manager"))
}

// === impl HelmRelease ===

impl HelmRelease {
    /// Returns the release that the annotations of an object name, unless Argo CD or Flux runs Helm.
    pub fn of(object: &Value) -> Option<Self> {
        Self::of_metadata(&object["metadata"])
    }

    pub(crate) fn of_metadata(metadata: &Value) -> Option<Self> {
        let is_of_flux = metadata.has_item("/managedFields", "manager", "helm-controller");
        if is_of_flux || manager::of(metadata)?.tool != Tool::Helm {
            return None;
        }
        let annotations = &metadata["annotations"];
        let namespace = annotations["meta.helm.sh/release-namespace"].as_str();
        Some(Self {
            name: annotations["meta.helm.sh/release-name"].as_str()?.into(),
            namespace: namespace.or(metadata["namespace"].as_str())?.into(),
            is_edited: false,
        })
    }
}

// === impl PreparedFix ===

impl PreparedFix {
    /// Adds the `helm rollback` that can replace the fix. `cluster` has the history of the release
    /// if Opsdeck may list Secrets.
    pub fn advise_on_release(&mut self, cluster: Option<&Cluster>) {
        let Some(release) = &self.release else { return };
        // An object can name a release that its readers may not see.
        let cluster = cluster.filter(|_| release.namespace == self.target.namespace);
        let state = cluster.and_then(|cluster| release_state(cluster, &release.namespace, &release.name));
        let named = format!("-n {} {}", quote(&release.namespace), quote(&release.name));
        if state.as_ref().is_some_and(|state| state.is_pending) {
            self.warnings.push(self.phrases.add(phrase!(
                "Helm is at work on the release {}, or was interrupted. If it still waits, this fix makes it record \
                 the broken revision as deployed. Let it end first.",
                release.name
            )));
        }
        let revision = match state {
            // Without `HELM_DRIVER`, Helm would not find the release.
            Some(state) if state.stored_in.kind != "Secret" => None,
            Some(state) if release.is_edited && !state.is_unfinished => Some(format!(" {}", state.revision)),
            Some(state) => state.earlier_good.map(|revision| format!(" {revision}")),
            None => (!release.is_edited).then(String::new),
        };
        let advice = match release.is_edited {
            true => "To restore the values of the release instead (Helm 4 needs --force-conflicts)",
            false => "If the last upgrade has caused the problem, undo it instead",
        };
        let advice = revision.map(|revision| phrase!("{}: helm rollback {}{}", Phrase::from(advice), named, revision));
        self.warnings.extend(advice.map(|advice| self.phrases.add(advice)));
    }

    /// Tells who has restored the state from before the fix. None if an object has a third state.
    pub fn reversal(&self, objects: &Objects) -> Result<Option<Phrase>, Stop> {
        // Only the last operation on an object is meant to stand.
        for (index, operation) in self.operations.iter().enumerate() {
            let object = &operation.object;
            if self.operations[index + 1..].iter().all(|later| later.object != *object)
                && let Some(live) = objects.find(object)?.filter(|live| is_reverted(operation, live))
            {
                let writer = last_writer(live, operation.stored_changes());
                let who = match (writer.and_then(manager::tool_of), writer) {
                    (Some(tool), _) => Phrase::from(tool),
                    (None, Some(name)) => phrase!("Another client ({})", name),
                    (None, None) => manager::owner(live).unwrap_or("Somebody").into(),
                };
                return Ok(Some(phrase!("{} has reverted the change to {}.", who, object)));
            }
        }
        Ok(None)
    }
}

fn is_reverted(operation: &Operation, live: &Value) -> bool {
    // Argo CD removes the request when the sync ends.
    if operation.check == crate::Check::Synced {
        return false;
    }
    let changes = operation.stored_changes().iter();
    let lost = Vec::from_iter(changes.filter(|change| !change.stands_in(live)));
    let is_old = |change: &&FieldChange| fields::get(live, &change.path) == change.from.as_ref();
    (!lost.is_empty() && lost.iter().all(is_old)) || (operation.deleted.is_some() && live.uid() != operation.uid)
}
