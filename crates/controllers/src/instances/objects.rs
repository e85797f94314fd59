//! Makes the stored objects of an Instance equal to the desired ones.

use super::{
    fields,
    requests::{Failure, Requests, note},
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_api::phrase;
use opsdeck_cluster::instances::{Claim, ObjectKey, Resource, Write, claim_on};
use opsdeck_instances::{Desired, InstanceName, ObjectKind, Problem};
use serde::Deserialize as _;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The objects that were read in this reconciliation. None for one that does not exist.
pub(super) type Stored = BTreeMap<ObjectKey, Option<Value>>;

/// Applies the objects that differ, and keeps `stored` current. Returns the problem that has
/// stopped it, if that concerns an object that the pods need.
pub(super) async fn apply(
    requests: &mut Requests<'_>,
    desired: &Desired,
    stored: &mut Stored,
    problems: &mut Vec<Problem>,
) -> Result<Option<Problem>, Failure> {
    // All names are checked first, so that no binding names the ServiceAccount of somebody else.
    let (mut free, mut blocker) = (Vec::new(), None);
    for object in &desired.objects {
        let key = ObjectKey::of(object.kind(), object.metadata());
        if !stored.contains_key(&key) {
            stored.insert(key.clone(), requests.read(&key).await?);
        }
        let found = stored.get(&key).and_then(Option::as_ref);
        match found.and_then(|found| obstacle(requests.instance, &key, found)) {
            Some(problem) => {
                blocker = blocker.or(is_needed_by_pods(requests.instance, &key).then(|| problem.clone()));
                problems.push(problem);
            }
            None => free.push((key, fields::with_hash(json!(object)))),
        }
    }
    if blocker.is_some() {
        return Ok(blocker);
    }
    for (key, manifest) in free {
        let found = stored.get(&key).cloned().flatten();
        // The pods can use a claim that may not grow.
        let is_usable = found.is_some() && is_claim(&key);
        match note(apply_one(requests, &key, manifest, found).await, problems)? {
            Some(applied) => drop(stored.insert(key, Some(applied))),
            None if is_needed_by_pods(requests.instance, &key) && !is_usable => return Ok(problems.last().cloned()),
            None => {}
        }
    }
    Ok(None)
}

/// Deletes those of the candidates that the Instance owns. Returns whether all of them are gone.
pub(super) async fn delete(
    requests: &mut Requests<'_>,
    candidates: Vec<ObjectKey>,
    problems: &mut Vec<Problem>,
) -> Result<bool, Failure> {
    let mut are_gone = true;
    for key in candidates {
        let Some(found) = requests.read::<Value>(&key).await? else {
            continue;
        };
        let is_owned = claim(requests.instance, &found).is_some_and(|claim| !claim.is_orphan);
        if is_owned && !is_being_deleted(&found) {
            let deleted = requests.write(&key, Write::Delete(version(&found))).await;
            are_gone &= note(deleted, problems)?.is_some();
        }
    }
    Ok(are_gone)
}

/// Returns None if the object does not belong to this Instance.
pub(super) fn claim(instance: &InstanceName, object: &Value) -> Option<Claim> {
    let metadata = ObjectMeta::deserialize(&object["metadata"]).ok()?;
    claim_on(&metadata).filter(|claim| claim.instance == *instance)
}

async fn apply_one(
    requests: &mut Requests<'_>,
    key: &ObjectKey,
    manifest: Value,
    stored: Option<Value>,
) -> Result<Value, Failure> {
    let Some(mut stored) = stored else {
        return requests.write(key, Write::Apply(manifest, None)).await;
    };
    if let Some(owner) = new_owner(&manifest, &stored) {
        confirm_owner(requests, owner).await?;
    }
    if differs_in_immutable_field(&manifest, &stored) {
        requests.write(key, Write::Delete(version(&stored))).await?;
        // A finalizer can keep the object.
        return match requests.read::<Value>(key).await? {
            Some(_) => Err(Failure::Outdated),
            None => requests.write(key, Write::Apply(manifest, None)).await,
        };
    }
    if let Some(patch) = fields::take_over(&manifest, &stored) {
        stored = requests.write(key, Write::Patch(patch, version(&stored))).await?;
    }
    if fields::is_applied(&manifest, &stored) {
        return Ok(stored);
    }
    requests.write(key, Write::Apply(manifest, version(&stored))).await
}

/// Returns the UID of the Instance if the apply makes it the owner of a stored object.
fn new_owner<'a>(manifest: &'a Value, stored: &Value) -> Option<&'a Value> {
    let uid = manifest.pointer("/metadata/ownerReferences/0/uid")?;
    let mut owners = stored["metadata"]["ownerReferences"].as_array().into_iter().flatten();
    owners.all(|owner| owner["uid"] != *uid).then_some(uid)
}

/// The cached Instance can be older than `kubectl delete --cascade=orphan`. If it adopted its
/// objects again, Kubernetes would delete them, and the data of the claim.
async fn confirm_owner(requests: &Requests<'_>, uid: &Value) -> Result<(), Failure> {
    let InstanceName { namespace, name } = requests.instance;
    let current = requests
        .read(&ObjectKey::new(Resource::INSTANCE, namespace, name))
        .await?;
    let may_own = current.is_some_and(|current| may_own(&current, uid));
    may_own.then_some(()).ok_or(Failure::Outdated)
}

fn may_own(instance: &Value, uid: &Value) -> bool {
    instance["metadata"]["uid"] == *uid && !is_being_deleted(instance)
}

/// Returns the reason why a stored object must not be applied over.
fn obstacle(instance: &InstanceName, key: &ObjectKey, stored: &Value) -> Option<Problem> {
    if claim(instance, stored).is_none() {
        let message = phrase!("{key} exists and does not belong to this Instance. Rename the Instance or the object.");
        return Some(Problem::new("NameTaken", message));
    }
    // A deleted claim stays for as long as the pods run, and must not stop their updates.
    (is_being_deleted(stored) && !is_claim(key)).then(|| {
        let message = phrase!("{key} is being deleted. It is created again when its finalizers are done.");
        Problem::new("ObjectTerminating", message)
    })
}

fn is_claim(key: &ObjectKey) -> bool {
    key.resource == ObjectKind::PersistentVolumeClaim.into()
}

fn is_needed_by_pods(instance: &InstanceName, key: &ObjectKey) -> bool {
    use ObjectKind::{NetworkPolicy, PodDisruptionBudget, ServiceMonitor};
    let is_extra = matches!(
        key.resource.owned_kind(),
        Some(NetworkPolicy | PodDisruptionBudget | ServiceMonitor)
    );
    !is_extra && key.namespace == instance.namespace
}

/// Compares the role of a binding, and whether a Service is headless.
fn differs_in_immutable_field(manifest: &Value, stored: &Value) -> bool {
    let is_headless = |object: &Value| object["spec"]["clusterIP"] == "None";
    let role = |object: &Value| ["kind", "name"].map(|field| object["roleRef"][field].clone());
    is_headless(manifest) != is_headless(stored) || role(manifest) != role(stored)
}

fn is_being_deleted(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

fn version(object: &Value) -> Option<String> {
    object["metadata"]["resourceVersion"].as_str().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_current_instance_adopts() {
        let owned_by = |uid: &str| json!({"metadata": {"ownerReferences": [{"uid": uid}]}});
        let (manifest, uid) = (owned_by("1"), json!("1"));
        assert_eq!(new_owner(&manifest, &owned_by("1")), None);
        assert_eq!(new_owner(&manifest, &owned_by("0")), Some(&uid));
        assert_eq!(new_owner(&manifest, &json!({"metadata": {}})), Some(&uid));
        assert!(may_own(&json!({"metadata": {"uid": "1"}}), &uid));
        for metadata in [
            json!({"uid": "2"}),
            json!({"uid": "1", "deletionTimestamp": "2026-09-23T12:00:00Z"}),
        ] {
            assert!(!may_own(&json!({ "metadata": metadata }), &uid), "{metadata}");
        }
    }
}
