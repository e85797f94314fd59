//! Objects for which a failing program asks the API server in vain.

use std::collections::BTreeMap;

use opsdeck_api::{WorkloadKind, phrase};

use crate::{
    facts::{Index, metadata::name},
    model::{Cause, Fix, ResourceRef, Symptom},
};

/// Looks up the object that the error of each symptom misses. The workloads that miss the same one
/// become effects of the first.
pub(crate) fn explain_missing_objects(index: &Index<'_>, symptoms: &mut [Symptom]) {
    let mut groups = BTreeMap::<_, Vec<&mut Symptom>>::new();
    for symptom in symptoms {
        if let Some(object) = missing_object(index, symptom) {
            groups.entry(object).or_default().push(symptom);
        }
    }
    for (object, mut group) in groups {
        group.sort_by_cached_key(|it| {
            (
                !index.cluster.past.has_reported(&it.resource, it.cause),
                it.resource.clone(),
            )
        });
        let first = group[0].resource.clone();
        let text = match object.kind.as_str() {
            "Job" => phrase!(
                "Run the Job {} again and keep it, or remove the wait. A TTL or the policy of a hook deletes a Job that has ended.",
                object.name
            ),
            _ => phrase!("Create {object}, or correct the name that the program asks for."),
        };
        for symptom in group {
            symptom.detail = phrase!("{} It needs {object}, which does not exist.", symptom.detail.trim_end());
            symptom.fix = Some(Fix::new(&text).list(&object.namespace, &[&object.kind.to_lowercase()]));
            symptom.consequence_of.push(object.clone());
            symptom
                .consequence_of
                .extend((symptom.resource != first).then(|| first.clone()));
        }
    }
}

/// Reads `jobs.batch "migrate" not found`, and confirms that the cluster has no such object.
fn missing_object(index: &Index<'_>, symptom: &Symptom) -> Option<ResourceRef> {
    if !matches!(
        symptom.cause,
        Cause::ApplicationCrash | Cause::InitContainerFailed | Cause::ProbeFailed
    ) {
        return None;
    }
    let line = symptom
        .evidence
        .iter()
        .find(|it| it.is_from_log())?
        .text
        .replace('\\', "");
    let (before, wanted) = line.split_once("\" not found")?.0.rsplit_once(" \"")?;
    let word = before.rsplit([' ', '"']).next()?.split('.').next()?.to_lowercase();
    let kind = WorkloadKind::names(WorkloadKind::has_pod_status)
        .chain(["ConfigMap", "Secret", "Service"])
        .find(|kind| kind.eq_ignore_ascii_case(word.trim_end_matches('s')))?;
    let (cluster, namespace) = (index.cluster, symptom.resource.namespace.as_str());
    let lacks_config = || index.configs(kind, namespace).iter().all(|it| name(it) != wanted);
    let is_missing = match kind {
        "Secret" => cluster.secrets.is_known() && lacks_config(),
        "ConfigMap" => cluster.config_maps.is_known() && lacks_config(),
        _ => {
            let mut list = cluster.metadata().find(|list| list.kind == kind)?;
            list.is_known
                && !list
                    .objects
                    .any(|it| name(it) == wanted && it.namespace.as_deref() == Some(namespace))
        }
    };
    let is_name = wanted.chars().all(|c| c.is_ascii_alphanumeric() || "-.".contains(c));
    (is_missing && is_name).then(|| ResourceRef::new(kind, namespace, wanted))
}
