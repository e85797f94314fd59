//! The namespaces of Kubernetes, of Opsdeck and of teams get fixes only if they are named.

use super::{fix, settings, waited};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::fixes::{FixState, Mode, Settings, protected::ProtectedNamespaces};
use opsdeck_remediation::{ObjectRef, Operation, PreparedFix, Request, Rights, Risk};
use opsdeck_testkit::fixtures::noon;

fn with_named(named: &[&str]) -> Settings {
    let texts = |names: &[&str]| Vec::from_iter(names.iter().map(ToString::to_string));
    let protected = ProtectedNamespaces::new(texts(&["opsdeck"]), texts(&["shop", "shop-*"]), texts(named));
    Settings {
        protected: Some(protected),
        ..settings(Rights::All, Mode::Auto)
    }
}

fn changing(target: ResourceRef, object: ObjectRef, request: Request) -> PreparedFix {
    let operation = Operation {
        object,
        request,
        ..Operation::default()
    };
    PreparedFix {
        target,
        operations: vec![operation],
        ..fix(Risk::Low)
    }
}

#[test]
fn refusal_names_the_value_to_set() {
    let system = "permissions.remediationNamespaces in the Helm chart (--remediation-namespaces), beside *";
    for (namespace, value) in [
        ("kube-system", system),
        ("kube-node-lease", system),
        ("opsdeck", system),
        ("shop-prod", "teams.NAME.fixes"),
    ] {
        let workload = ResourceRef::new("Deployment", namespace, "web");
        for target in [workload, ResourceRef::new("Namespace", "", namespace)] {
            let refusal = with_named(&["shop"]).obstacle(&target).unwrap();
            assert!(refusal.contains(namespace) && refusal.contains(value), "{refusal}");
            assert_eq!(with_named(&[namespace]).obstacle(&target), None);
        }
    }
    for namespace in ["shop", "bank", "kubecost", "opsdeck-demo"] {
        assert!(with_named(&["shop"]).covers(namespace), "{namespace}");
    }
}

#[test]
fn only_drain_reaches_protected_pods() {
    let pod = || ObjectRef::new("Pod", "kube-system", "coredns");
    let node = || ResourceRef::new("Node", "", "one");
    let is_allowed = |target, request| with_named(&[]).obstacle_to(&changing(target, pod(), request)).is_none();
    assert!(is_allowed(node(), Request::Evict));
    assert!(!is_allowed(node(), Request::default()));
    assert!(!is_allowed(
        ResourceRef::new("Deployment", "bank", "api"),
        Request::Evict
    ));
}

#[test]
fn waiting_fix_ends_with_its_permission() {
    let (named, unnamed) = (with_named(&["shop"]), with_named(&[]));
    let [waiting, withdrawn] = waited(&named, &unnamed, noon());
    assert_eq!(waiting.state(), FixState::WaitingForApproval);
    assert_eq!(withdrawn.state(), FixState::Withdrawn);
    let [suggested, _] = waited(&unnamed, &unnamed, noon());
    assert_eq!((suggested.state(), suggested.approval), (FixState::Suggested, None));
}
