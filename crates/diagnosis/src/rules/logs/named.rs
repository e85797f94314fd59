//! Objects for which a failing program asks the API server in vain.

use std::collections::BTreeMap;

use opsdeck_api::phrase;

use crate::{Cause, Finding, Fix, ResourceRef, index::Index, metadata::name};

/// Looks up the object that the error of each finding misses. The workloads that miss the same one
/// become effects of the first.
pub(crate) fn explain_missing_objects(index: &Index<'_>, findings: &mut [Finding]) {
    let mut groups = BTreeMap::<_, Vec<&mut Finding>>::new();
    for finding in findings {
        if let Some(object) = missing_object(index, finding) {
            groups.entry(object).or_default().push(finding);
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
        for finding in group {
            finding.detail = phrase!("{} It needs {object}, which does not exist.", finding.detail.trim_end());
            finding.fix = Some(Fix::new(&text).list(&object.namespace, &[&object.kind.to_lowercase()]));
            finding.consequence_of.push(object.clone());
            finding
                .consequence_of
                .extend((finding.resource != first).then(|| first.clone()));
        }
    }
}

/// Reads `jobs.batch "migrate" not found`, and confirms that the cluster has no such object.
fn missing_object(index: &Index<'_>, finding: &Finding) -> Option<ResourceRef> {
    if !matches!(
        finding.cause,
        Cause::ApplicationCrash | Cause::InitContainerFailed | Cause::ProbeFailed
    ) {
        return None;
    }
    let line = finding
        .evidence
        .iter()
        .find(|it| it.is_from_log())?
        .text
        .replace('\\', "");
    let (before, wanted) = line.split_once("\" not found")?.0.rsplit_once(" \"")?;
    let word = before.rsplit([' ', '"']).next()?.split('.').next()?.to_lowercase();
    let kinds = [
        "ConfigMap",
        "DaemonSet",
        "Deployment",
        "Job",
        "Secret",
        "Service",
        "StatefulSet",
    ];
    let kind = kinds
        .into_iter()
        .find(|kind| kind.eq_ignore_ascii_case(word.trim_end_matches('s')))?;
    let (cluster, namespace) = (index.cluster, finding.resource.namespace.as_str());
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
