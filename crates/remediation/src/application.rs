//! Decides which Application of Argo CD owns an object.
//!
//! The object must name the Application, and be listed by it. A tenant can write either alone.

use crate::{
    ObjectRef, Selector, manager,
    object::Object as _,
    reads::{Objects, Stop},
};
use serde_json::Value;

/// Returns the Application that an object names, as `NAME` or `NAMESPACE_NAME`.
pub fn claim(object: &Value) -> Option<&str> {
    let places = [
        "/metadata/annotations/argocd.argoproj.io~1tracking-id",
        "/metadata/labels/argocd.argoproj.io~1instance",
        "/metadata/labels/app.kubernetes.io~1instance",
    ];
    let mark = places
        .into_iter()
        .map(|place| object.text(place))
        .find(|mark| !mark.is_empty())?;
    mark.split(':').next()
}

pub fn names(object: &Value, owner: &ObjectRef) -> bool {
    let is_owner = |claim: &str| claim == owner.name || claim.split_once('_') == Some((&owner.namespace, &owner.name));
    owner.kind == "Application" && claim(object).is_some_and(is_owner)
}

/// Returns the objects that an Application has in this cluster.
pub fn members(application: &Value) -> Vec<ObjectRef> {
    let is_here = match application.text("/spec/destination/server") {
        "" => matches!(application.text("/spec/destination/name"), "" | "in-cluster"),
        server => server.starts_with("https://kubernetes.default.svc"),
    };
    let listed = application.items("/status/resources").iter();
    listed.filter(|_| is_here).map(member).collect()
}

/// Reads an entry of a list of resources in the status.
pub fn member(entry: &Value) -> ObjectRef {
    ObjectRef::new(entry.kind(), entry.text("/namespace"), entry.text("/name"))
}

/// Returns None unless exactly one Application owns the object.
pub(crate) fn of<'a>(object: &Value, objects: &'a Objects) -> Result<Option<&'a Value>, Stop> {
    let Some(manager) = manager::argo_cd(&object["metadata"]) else {
        return Ok(None);
    };
    let name = manager.name.rsplit('_').next().unwrap_or_default();
    let by_name = Selector::Fields(format!("metadata.name={name}"));
    let applications = objects.list("Application.argoproj.io", "", by_name)?;
    let own = ObjectRef::new(object.kind(), object.namespace(), object.name());
    let mut owners = (applications.iter()).filter(|it| names(object, &ObjectRef::of(it)) && members(it).contains(&own));
    Ok(owners.next().filter(|_| owners.next().is_none()))
}
