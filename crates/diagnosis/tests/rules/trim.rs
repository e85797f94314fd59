//! Watches trim the objects of a live cluster. That must not change any finding.

use jiff::Timestamp;
use opsdeck_diagnosis::{
    BuiltInKind, Cluster, Diagnosis, ObjectList, Visitor, lean::Pod, shrink_config_metadata, shrink_pod,
    shrink_replica_set, trim_config_metadata, visit_kinds,
};
use opsdeck_resources::built_in::Json as _;
use opsdeck_testkit::contradictions::{Statement, contradictions};
use serde_json::json;
use std::sync::Arc;

/// Diagnoses a cluster, and checks that its trimmed objects give the same findings.
#[track_caller]
pub(crate) fn diagnose(cluster: &Cluster, now: Timestamp) -> Diagnosis {
    let [complete, trimmed] = [cluster, &trimmed(cluster)].map(|cluster| opsdeck_diagnosis::diagnose(cluster, now));
    assert_eq!(complete.findings, trimmed.findings, "a rule reads a trimmed field");
    for finding in &complete.findings {
        crate::agreement::check(finding, cluster);
        assert_eq!(
            contradictions(Statement::Finding(&json!(finding))),
            [""; 0],
            "{finding:#?}"
        );
        crate::safety::check(finding);
        crate::translation::check(finding);
    }
    complete
}

pub(crate) fn trimmed(cluster: &Cluster) -> Cluster {
    let mut trimmer = Trimmer(cluster.clone());
    visit_kinds(&mut trimmer);
    for object in &mut trimmer.0.dynamic_objects {
        Arc::make_mut(object).trim();
    }
    shrink(&mut trimmer.0);
    trimmer.0
}

/// Removes what the watches of a large cluster leave out, too.
fn shrink(cluster: &mut Cluster) {
    let mut pods = cluster.pods.to_vec();
    for pod in &mut pods {
        let mut names = cluster.deployments.iter().flat_map(|it| &it.metadata.name);
        if names.any(|name| pod.metadata.name.as_ref().is_some_and(|it| it.starts_with(name))) {
            shrink_pod(Arc::make_mut(pod), []);
        }
    }
    if cluster.pods.is_known() {
        cluster.pods.retain(|_| false);
        cluster.pods.extend(pods);
    }
    if cluster.replica_sets.is_known() {
        let mut sets = cluster.replica_sets.to_vec();
        sets.iter_mut().map(Arc::make_mut).for_each(shrink_replica_set);
        cluster.replica_sets.retain(|_| false);
        cluster.replica_sets.extend(sets);
    }
    for list in [&mut cluster.secrets, &mut cluster.config_maps]
        .into_iter()
        .filter(|it| it.is_known())
    {
        let mut objects = list.to_vec();
        for object in objects.iter_mut().map(Arc::make_mut) {
            trim_config_metadata(object);
            shrink_config_metadata(object);
        }
        list.retain(|_| false);
        list.extend(objects);
    }
}

#[test]
fn replicas_share_only_an_equal_spec() {
    let replica = |node: &str, proxy: &str| {
        let containers = json!([{"name": "app", "image": "web:1"}, {"name": "proxy", "image": proxy}]);
        Pod::from_value(&json!({"spec": {"nodeName": node, "containers": containers}})).unwrap()
    };
    let first = replica("a", "proxy:1");
    for (proxy, is_shared) in [("proxy:1", true), ("proxy:2", false)] {
        let mut second = replica("b", proxy);
        shrink_pod(&mut second, [&first]);
        let [own, other] = [&second, &first].map(|it| it.spec.as_ref().unwrap());
        assert_eq!(Arc::ptr_eq(own, other), is_shared);
        let spec = &second.to_value()["spec"];
        assert_eq!([&spec["nodeName"], &spec["containers"][1]["image"]], ["b", proxy]);
    }
}

struct Trimmer(Cluster);

impl Visitor for Trimmer {
    fn visit<K: BuiltInKind>(&mut self) {
        if K::list(&self.0).is_known() {
            let mut objects = K::list(&self.0).to_vec();
            objects.iter_mut().for_each(|object| Arc::make_mut(object).trim());
            for mut revision in objects.iter().filter_map(|object| object.to_old_revision()) {
                if let Some(earlier) = self.0.old_replica_sets.last() {
                    revision.share(earlier);
                }
                self.0.old_replica_sets.extend([Arc::new(revision)]);
            }
            objects.retain(|object| object.to_old_revision().is_none());
            let list = K::list_mut(&mut self.0);
            *list = ObjectList::default();
            list.extend(objects);
        }
    }
}
