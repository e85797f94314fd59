//! Decides whose objects Opsdeck believes. Whoever may write in a namespace can name any resource
//! in an Issue, a plan or a policy, so such a name is only a claim.

use crate::access::visibility::Visibility;
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{Issue, ResourceRef, Typed as _};

/// Opsdeck's namespace in an embedded store, to which only an admin can add objects.
pub const EMBEDDED_NAMESPACE: &str = "default";

/// Returns whether an object in `namespace` has a say about a resource.
///
/// Opsdeck's namespace belongs to the admin, and has a say about everything. Any other has a say
/// only about itself and its objects, and so never about a node.
pub fn has_say(namespace: &str, resource: &ResourceRef, own_namespace: &str) -> bool {
    namespace == own_namespace || is_in(namespace, resource)
}

/// Returns whether an Issue has a say about its resource. Otherwise it is shown, but has no effect.
pub fn is_believed(issue: &Issue, own_namespace: &str) -> bool {
    has_say(issue.namespace(), &issue.spec.resource, own_namespace)
}

/// Tells why an object has no say about the resource in one of its fields.
pub fn refusal(field: &str, own_namespace: &str) -> Phrase {
    phrase!(
        "{field} is outside the namespace of this object. Create the object in the namespace of its resource, or in \
         {own_namespace}."
    )
}

/// Returns whether a resource is a namespace, or one of its objects.
pub fn is_in(namespace: &str, resource: &ResourceRef) -> bool {
    let names_no_other = resource.namespace.is_empty() || resource.namespace == namespace;
    !namespace.is_empty() && names_no_other && Visibility::of_resource(resource).as_key() == namespace
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_own_namespace_speaks_for_others() {
        for (kind, namespace, name, expected) in [
            ("Deployment", "shop", "web", &["shop", "opsdeck"][..]),
            ("Namespace", "", "shop", &["shop", "opsdeck"]),
            ("Namespace", "default", "shop", &["opsdeck"]),
            ("Node", "", "worker", &["opsdeck"]),
            ("Node", "shop", "worker", &["opsdeck"]),
            ("PersistentVolume", "", "data", &["opsdeck"]),
            ("Deployment", "", "web", &["opsdeck"]),
        ] {
            let resource = crate::storage::object::resource(kind, namespace, name);
            let mut speakers = vec!["", "default", "shop", "opsdeck"];
            speakers.retain(|speaker| has_say(speaker, &resource, "opsdeck"));
            assert_eq!(speakers, expected, "{resource:?}");
        }
    }
}
