//! Older API versions, custom resources, Secrets and ConfigMaps.

use super::*;
use opsdeck_cluster::recording::{Content, Input};

fn object(api_version: &str, kind: &str, mut fields: Value) -> Value {
    fields["apiVersion"] = api_version.into();
    fields["kind"] = kind.into();
    fields["metadata"]["name"] = "cart".into();
    fields["metadata"]["namespace"] = "shop".into();
    fields
}

#[track_caller]
fn read_object(api_version: &str, kind: &str, fields: Value) -> Recording {
    let recording = read(json_list(&[pod("cart"), object(api_version, kind, fields)]));
    assert_pods(&recording, &["cart"]);
    recording
}

#[test]
fn old_autoscalers_are_converted() {
    let conditions = json!([{"type": "ScalingActive", "status": "False"}]);
    let v1 = json!({
        "metadata": {"annotations": {"autoscaling.alpha.kubernetes.io/conditions": conditions.to_string()}},
        "spec": {"targetCPUUtilizationPercentage": 80},
        "status": {"currentCPUUtilizationPercentage": 95},
    });
    let v2beta1 = json!({
        "spec": {"metrics": [{"type": "Resource", "resource": {"name": "cpu", "targetAverageUtilization": 80}}]},
        "status": {
            "conditions": conditions,
            "currentMetrics": [{"type": "Resource", "resource": {"name": "cpu", "currentAverageUtilization": 95}}],
        },
    });
    let target = json!({"type": "Utilization", "averageUtilization": 80});
    let current = json!({"averageUtilization": 95});
    let v2 = json!({
        "spec": {"metrics": [{"type": "Resource", "resource": {"name": "cpu", "target": target}}]},
        "status": {
            "conditions": conditions,
            "currentMetrics": [{"type": "Resource", "resource": {"name": "cpu", "current": current}}],
        },
    });
    let read = |version, fields| {
        read_object(version, "HorizontalPodAutoscaler", fields)
            .cluster
            .autoscalers
    };
    let expected = read("autoscaling/v2", v2.clone());
    assert_eq!(expected.len(), 1);
    assert_eq!(*read("autoscaling/v1", v1), *expected);
    assert_eq!(*read("autoscaling/v2beta1", v2beta1), *expected);
    assert_eq!(*read("autoscaling/v2beta2", v2), *expected);
}

#[test]
fn old_ingresses_are_converted() {
    let rules = |backend| json!([{"http": {"paths": [{"backend": backend}]}}]);
    let old = json!({"spec": {
        "backend": {"serviceName": "home", "servicePort": "http"},
        "rules": rules(json!({"serviceName": "cart", "servicePort": 80})),
    }});
    let new = json!({"spec": {
        "defaultBackend": {"service": {"name": "home", "port": {"name": "http"}}},
        "rules": rules(json!({"service": {"name": "cart", "port": {"number": 80}}})),
    }});
    let expected = read_object("networking.k8s.io/v1", "Ingress", new).cluster.ingresses;
    assert_eq!(expected.len(), 1);
    for version in ["extensions/v1beta1", "networking.k8s.io/v1beta1"] {
        assert_eq!(
            *read_object(version, "Ingress", old.clone()).cluster.ingresses,
            *expected
        );
    }
}

#[test]
fn events_of_both_apis_count_once() {
    let pod = json!({"kind": "Pod", "name": "cart"});
    let new = json!({"regarding": pod, "note": "failed", "deprecatedCount": 3, "deprecatedLastTimestamp": CREATED});
    let core = json!({"involvedObject": pod, "message": "failed", "count": 3, "lastTimestamp": CREATED});
    let both = [
        object("events.k8s.io/v1", "Event", new),
        object("v1", "Event", core.clone()),
    ];
    assert_eq!(
        *read(json_list(&both)).cluster.events,
        *read_object("v1", "Event", core).cluster.events
    );
}

#[test]
fn beta_versions_are_read() {
    let cron_jobs = read_object("batch/v1beta1", "CronJob", json!({})).cluster.cron_jobs;
    let budgets = read_object("policy/v1beta1", "PodDisruptionBudget", json!({}))
        .cluster
        .disruption_budgets;
    assert_eq!((cron_jobs.len(), budgets.len()), (1, 1));
}

#[test]
fn group_tells_custom_from_built_in() {
    let mut recording = read(json_list(&[
        object("v1", "Service", json!({})),
        object("serving.knative.dev/v1", "Service", json!({"status": {}})),
        object("projectcalico.org/v3", "NetworkPolicy", json!({})),
    ]));
    recording.select_namespace("shop").unwrap();
    let cluster = &recording.cluster;
    assert_eq!(cluster.services.len(), 1);
    assert!(!cluster.network_policies.is_known());
    assert_eq!(cluster.dynamic_objects[0].api_version, "serving.knative.dev/v1");
    assert_eq!(recording.skipped, [("NetworkPolicy".to_owned(), 1)].into());
}

#[test]
fn values_of_configuration_are_dropped() {
    for kind in ["Secret", "ConfigMap"] {
        let fields = json!({"metadata": {"annotations": {"applied": "hunter2"}}, "data": {"password": "hunter2"}});
        let recording = read_object("v1", kind, fields);
        assert_eq!(recording.cluster.secrets.len() + recording.cluster.config_maps.len(), 1);
        assert!(!format!("{recording:?}").contains("hunter2"));
    }
}

#[test]
fn own_resources_make_a_manifest() {
    let is_manifest = |objects: &[Value]| {
        let content = Input::open(file(json_list(objects)).path()).unwrap().read_content();
        matches!(content.unwrap(), Content::Manifest(_))
    };
    let status = json!({"status": {}});
    assert!(is_manifest(&[
        pod("cart"),
        object("platform.chatcli.io/v1alpha1", "Issue", status.clone())
    ]));
    assert!(is_manifest(&[object("v1", "ConfigMap", json!({}))]));
    assert!(!is_manifest(&[object("cert-manager.io/v1", "Certificate", status)]));
}

#[test]
fn miswritten_type_is_reported() {
    for (written, expected) in [
        (
            "apiVersion: v1\nkind: pod",
            "skipped pod shop/bad: its type is unknown. Did you mean kind Pod of",
        ),
        ("apiVersion: v1\nkind: Pods", "kind Pod of apiVersion v1?"),
        ("apiVersion: v1\nkind: Secert", "kind Secret of"),
        ("apiVersion: apps/v1\nkind: Deploymnet", "kind Deployment of"),
        (
            "apiVersion: v1\nkind: Deployment",
            "kind Deployment of apiVersion apps/v1?",
        ),
        ("apiVersion: v1\nKind: Pod", "skipped object shop/bad: it has no kind"),
    ] {
        let bad = yaml_pod("bad").replace("apiVersion: v1\nkind: Pod", written);
        let recording = read(format!("{bad}---\n{}", yaml_pod("cart")));
        assert_warning(&recording, expected);
        assert!(recording.has_damage, "{written}");
    }
}

#[test]
fn unknown_core_kind_counts_as_skipped() {
    let recording = read(json_list(&[pod("cart"), object("v1", "Bodd", json!({"status": {}}))]));
    assert_eq!(recording.skipped, [("Bodd".to_owned(), 1)].into());
}
