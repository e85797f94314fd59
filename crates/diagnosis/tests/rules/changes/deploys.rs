//! A bad deploy after earlier ones, which have come with hooks, Events and stamps.

use opsdeck_api::remark::RemarkKind;
use opsdeck_diagnosis::{
    Cluster, ContainerRef, DeployHistory, Finding, Intervention, Past, Remark, Remedy, ResourceRef, diagnose,
};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::{
    ago, cluster, first_finding,
    holds::job_on,
    workload::{DAY, State, Workload, deployment},
};

const IDLE: &str = "No migrations to apply.";
const MIGRATION: &str = "Applying orders.0012_drop_total... OK";
const RELEASE: &str = "meta.helm.sh/release-name";
const ERROR: &str = "panic: index out of range";

/// One Helm revision. Its hook runs before `web` is written.
#[derive(Clone, Default)]
struct Deploy {
    minutes_ago: i64,
    /// The claim that the hook mounts, and its log.
    hook: Option<(&'static str, String)>,
    event: Option<String>,
    stamp: Option<String>,
    /// The revision leaves `web` as it is.
    is_of_others: bool,
}

fn at(minutes_ago: i64) -> jiff::Timestamp {
    ago(minutes_ago).parse().unwrap()
}

fn deploy(minutes_ago: i64) -> Deploy {
    Deploy {
        minutes_ago,
        ..Deploy::default()
    }
}

fn with_hook(minutes_ago: i64, claim: &'static str, log: &str) -> Deploy {
    Deploy {
        hook: Some((claim, log.into())),
        ..deploy(minutes_ago)
    }
}

fn web() -> ResourceRef {
    ResourceRef::new("Deployment", "shop", "web")
}

fn first_release() -> Workload {
    deployment().revise(DAY, |it| {
        it["spec"]["volumes"] = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "files"}}]);
    })
}

fn helm_revision(number: usize, minutes_ago: i64) -> Value {
    json!({"kind": "Secret", "type": "helm.sh/release.v1", "metadata": {
        "namespace": "shop", "name": format!("sh.helm.release.v1.shop.v{number}"),
        "creationTimestamp": ago(minutes_ago), "labels": {"owner": "helm", "status": "superseded"},
    }})
}

/// Returns the cluster after some deploys. It has only the hook and the Event of the last one.
fn cluster_after(deploys: &[Deploy], state: State, others: &[Value]) -> Cluster {
    let (mut workload, mut objects) = (first_release(), vec![helm_revision(1, DAY)]);
    for (deploy, number) in deploys.iter().zip(2..) {
        objects.push(helm_revision(number, deploy.minutes_ago));
        if !deploy.is_of_others {
            workload = workload.revise(deploy.minutes_ago, |it| {
                it["spec"]["containers"][0]["image"] = format!("shop/web:{number}").into();
                if let Some(key) = &deploy.stamp {
                    it["metadata"]["annotations"][key] = format!("{number}00").into();
                }
            });
        }
    }
    let last = deploys.last().unwrap();
    objects.extend(workload.pod(last.minutes_ago, state).objects());
    for object in objects.iter_mut().filter(|it| it["kind"] == "Deployment") {
        object["metadata"]["labels"] = json!({"app.kubernetes.io/instance": "shop"});
        object["metadata"]["annotations"][RELEASE] = "shop".into();
        object["metadata"]["creationTimestamp"] = ago(DAY).into();
    }
    if let Some((claim, _)) = &last.hook {
        objects.extend(job_on(claim, "Succeeded").map(|mut it| {
            it["metadata"]["creationTimestamp"] = ago(last.minutes_ago).into();
            it["metadata"]["annotations"] = json!({"helm.sh/hook": "pre-upgrade"});
            it["metadata"]["labels"] = json!({"app.kubernetes.io/instance": "shop"});
            it["status"]["containerStatuses"] = json!([{"name": "app", "image": "tools:1"}]);
            it
        }));
    }
    objects.extend(
        last.event
            .iter()
            .map(|it| event("audit", "Deployment", "web", last.minutes_ago, it)),
    );
    let mut cluster = cluster(&[&objects, others].concat());
    if let Some((_, log)) = &last.hook {
        cluster
            .logs
            .add(ContainerRef::new("shop", "compact", "app"), [log.clone()], false);
    }
    cluster
}

fn event(reporter: &str, kind: &str, name: &str, minutes_ago: i64, message: &str) -> Value {
    json!({
        "kind": "Event", "metadata": {"namespace": "shop", "name": format!("{name}.{}", message.len())},
        "involvedObject": {"kind": kind, "namespace": "shop", "name": name}, "type": "Normal",
        "source": {"component": reporter}, "lastTimestamp": ago(minutes_ago), "message": message,
    })
}

/// Plays the deploys, of which the last one crashes. Opsdeck restarts after each of the others.
fn play(deploys: &[Deploy], others: &[Value]) -> Cluster {
    let mut past = Past::default();
    for count in 1..deploys.len() {
        let mut cluster = cluster_after(&deploys[..count], State::Ready, others);
        cluster.past = past.into();
        let now = at(deploys[count - 1].minutes_ago - 1);
        let stored = json!(Past::after(&cluster, &diagnose(&cluster, now), now).deploys);
        past = Past::default();
        past.deploys = serde_json::from_value::<DeployHistory>(stored).unwrap();
    }
    let mut cluster = cluster_after(deploys, State::Crashing, others);
    cluster.past = past.into();
    let container = ContainerRef::new("shop", "web-0", "app");
    cluster.logs.add(container, [ERROR.to_owned()], true);
    cluster
}

fn remarks_on_rollback(cluster: &Cluster, tag: usize) -> Vec<Remark> {
    let image = "spec.template.spec.containers[app].image";
    let rollback = Intervention {
        objects: vec![web()],
        fields: vec![(web(), image.into(), format!("shop/web:{tag}").into())],
        ended: vec![web()],
    };
    rollback.remarks(cluster, Some(&first_finding(cluster)), at(5), at(0))
}

fn unfolded(remarks: &[Remark]) -> Vec<RemarkKind> {
    remarks.iter().filter(|it| !it.is_routine).map(|it| it.kind).collect()
}

/// Returns the tags of the images to which the finding would return, and those that are held.
fn rollbacks(finding: &Finding) -> [Vec<i64>; 2] {
    let number = |remedy: &Remedy| match remedy {
        // The second revision has only added the volume.
        Remedy::Rollback { revision, .. } => Some(revision - 1),
        _ => None,
    };
    let held = finding.holds.iter().map(|it| &it.remedy);
    [
        finding.remedies.iter().filter_map(number).collect(),
        held.filter_map(number).collect(),
    ]
}

#[test]
fn harmless_deploys_keep_the_answer() {
    for count in [0, 1, 3] {
        let earlier = (0..count)
            .rev()
            .map(|position| with_hook(9 + 3 * position, "files", IDLE));
        let deploys: Vec<_> = earlier.chain([with_hook(6, "files", IDLE)]).collect();
        let finding = first_finding(&play(&deploys, &[]));
        let images = [count + 1, count + 2].map(|tag| Some(format!("shop/web:{tag}")));
        assert_eq!([finding.changes[0].from.clone(), finding.changes[0].to.clone()], images);
        assert_eq!((finding.changes.len(), rollbacks(&finding)[0][0]), (1, count + 1));
        assert_eq!(finding.holds, []);
    }
}

#[test]
fn migration_holds_only_rollbacks_across_it() {
    let cluster = play(&[with_hook(9, "files", MIGRATION), with_hook(6, "files", IDLE)], &[]);
    assert_eq!(rollbacks(&first_finding(&cluster)), [vec![2], vec![1]]);
    let tells_migration = |tag| {
        remarks_on_rollback(&cluster, tag)
            .iter()
            .any(|it| it.quote == MIGRATION && !it.is_routine)
    };
    assert_eq!((tells_migration(2), tells_migration(1)), (false, true));
}

#[test]
fn earlier_upgrade_of_others_holds_nothing() {
    let other = Deploy {
        is_of_others: true,
        ..with_hook(9, "files", MIGRATION)
    };
    assert_eq!(
        rollbacks(&first_finding(&play(&[other, deploy(6)], &[]))),
        [vec![1], vec![]]
    );
}

#[test]
fn migration_of_other_data_holds_nothing() {
    let loans = first_release().pod(DAY, State::Ready).objects();
    let loans = json!(loans)
        .to_string()
        .replace("web", "loans")
        .replace("files", "loans");
    let loans: Vec<Value> = serde_json::from_str(&loans).unwrap();
    let with = |claim| rollbacks(&first_finding(&play(&[with_hook(6, claim, MIGRATION)], &loans)));
    assert_eq!(with("loans"), [vec![1], vec![]]);
    assert_eq!(with("files"), [vec![], vec![1]]);
    assert_eq!(with("unknown"), [vec![], vec![1]]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn routine_is_folded_and_news_is_not(words in "[a-z]{4,8} [a-z]{4,8}", key in "[b-g]{5}/[b-g]{5}", gap in 3..600_i64) {
        let busy = |minutes_ago| Deploy {
            event: Some(format!("{words} {minutes_ago}")),
            stamp: Some(key.clone()),
            ..with_hook(minutes_ago, "files", &format!("{words} in {minutes_ago} ms"))
        };
        let cluster = play(&[busy(6 + 2 * gap), busy(6 + gap), busy(6)], &[]);
        let remarks = remarks_on_rollback(&cluster, 3);
        prop_assert_eq!((remarks.len(), unfolded(&remarks)), (2, vec![]));
        let finding = first_finding(&cluster);
        prop_assert!(finding.changes.iter().all(|it| it.field.ends_with(".image")), "{:?}", finding.changes);

        let remarks = remarks_on_rollback(&play(&[deploy(6 + gap), busy(6)], &[]), 2);
        prop_assert_eq!(unfolded(&remarks), [RemarkKind::Event, RemarkKind::Job]);
    }
}

#[test]
fn repeated_dangers_are_never_folded() {
    for logs in [
        [MIGRATION; 2],
        ["Do not roll back"; 2],
        ["removed 0 rows", "removed 9000 rows"],
    ] {
        let cluster = play(&[with_hook(60, "files", logs[0]), with_hook(6, "files", logs[1])], &[]);
        assert_eq!(
            unfolded(&remarks_on_rollback(&cluster, 2)),
            [RemarkKind::Job],
            "{logs:?}"
        );
    }
}

#[test]
fn events_of_a_pod_start_are_folded() {
    let events = [
        event(
            "gke.io/optimize-utilization-scheduler",
            "Pod",
            "web-0",
            6,
            "The pod has a node",
        ),
        event(
            "neg-readiness-reflector",
            "Pod",
            "web-0",
            6,
            "The load balancer waits for the pod",
        ),
        event("operator", "Pod", "web-0", 2, "The cache was converted"),
    ];
    let remarks = remarks_on_rollback(&play(&[deploy(6)], &events), 1);
    assert_eq!((remarks.len(), unfolded(&remarks)), (3, vec![RemarkKind::Event]));
}

#[test]
fn only_continuing_shared_warning_is_folded() {
    let neighbor = json!(first_release().pod(DAY, State::Ready).objects())
        .to_string()
        .replace("web", "cart");
    let with = |minutes_ago| {
        let mut objects: Vec<Value> = serde_json::from_str(&neighbor).unwrap();
        for (name, minutes_ago) in [("cart", 3), ("web", minutes_ago)] {
            let mut warning = event(
                "policy",
                "Deployment",
                name,
                minutes_ago,
                "The rule non-root has failed",
            );
            warning["type"] = "Warning".into();
            objects.push(warning);
        }
        unfolded(&remarks_on_rollback(&play(&[deploy(6)], &objects), 1))
    };
    assert_eq!((with(3), with(30)), (vec![], vec![RemarkKind::Event]));
}

#[test]
fn caller_of_the_same_deploy_is_named() {
    let with = |minutes_ago, last: Deploy, annotations: Value| {
        let caller = deployment().set(DAY, "env", json!([{"name": "API_URL", "value": "http://API"}]));
        let caller = caller
            .set(minutes_ago, "image", "shop/front:2".into())
            .pod(minutes_ago, State::Ready);
        let text = json!(caller.objects())
            .to_string()
            .replace("web", "front")
            .replace("//API", "//web");
        let mut objects: Vec<Value> = serde_json::from_str(&text).unwrap();
        for object in objects.iter_mut().filter(|it| it["kind"] == "Deployment") {
            object["metadata"]["labels"] = json!({"app.kubernetes.io/instance": "shop"});
            object["metadata"]["annotations"] = annotations.clone();
            object["metadata"]["annotations"][RELEASE] = "shop".into();
        }
        let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
        objects.push(json!({"kind": "Service", "metadata": {"namespace": "shop", "name": "web"}, "spec": spec}));
        let remarks = remarks_on_rollback(&play(&[last], &objects), 1);
        remarks.into_iter().find(|it| it.kind == RemarkKind::Deploy)
    };
    let remark = with(6, deploy(6), json!({})).unwrap();
    assert!(
        remark.source.contains("also changed Deployment shop/front"),
        "{remark:?}"
    );
    assert_eq!(remark.quote, "helm -n shop rollback shop 1");
    assert_eq!(with(40, deploy(6), json!({})), None);
    assert_eq!(with(6, with_hook(6, "files", MIGRATION), json!({})).unwrap().quote, "");
    assert_eq!(
        with(6, deploy(6), json!({"opsdeck.io/hold": "Pinned"})).unwrap().quote,
        ""
    );
}

/// Returns the command for the whole undo of an upgrade of `web` and its caller, which have this
/// manager and metadata. The release `postgres` is upgraded at the same time.
fn whole_undo(manager: &str, metadata: &Value) -> String {
    let upgraded = |workload: Workload, state| workload.set(6, "image", "shop/web:2".into()).pod(6, state).objects();
    let caller = deployment().set(DAY, "env", json!([{"name": "API_URL", "value": "http://API"}]));
    let caller = json!(upgraded(caller, State::Ready)).to_string();
    let caller = caller.replace("web", "front").replace("//API", "//web");
    let mut objects: Vec<Value> = serde_json::from_str(&caller).unwrap();
    objects.extend(upgraded(deployment(), State::Crashing));
    for object in objects.iter_mut().filter(|it| it["kind"] == "Deployment") {
        let fields = json!({"f:spec": {"f:template": {}}});
        object["metadata"]["managedFields"] = json!([{"manager": manager, "time": ago(6), "fieldsV1": fields}]);
        for (name, value) in metadata.as_object().unwrap() {
            object["metadata"][name] = value.clone();
        }
    }
    let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
    objects.push(json!({"kind": "Service", "metadata": {"namespace": "shop", "name": "web"}, "spec": spec}));
    objects.extend([helm_revision(7, DAY), helm_revision(8, 7)]);
    for (number, minutes_ago) in [(3, DAY), (4, 6)] {
        let mut revision = helm_revision(number, minutes_ago);
        revision["metadata"]["name"] = format!("sh.helm.release.v1.postgres.v{number}").into();
        objects.push(revision);
    }
    let remarks = remarks_on_rollback(&crate::trim::trimmed(&cluster(&objects)), 1);
    let remark = remarks.into_iter().find(|it| it.kind == RemarkKind::Deploy);
    remark.expect("a remark on the deploy").quote
}

#[test]
fn annotation_selects_release_of_whole_undo() {
    for manager in ["helm", "terraform-provider-helm_v3.0.2_x5"] {
        let command = whole_undo(manager, &json!({"annotations": {RELEASE: "shop"}}));
        assert_eq!(command, "helm -n shop rollback shop 7", "{manager}");
    }
}

#[test]
fn guessed_release_gets_no_command() {
    for metadata in [
        json!({}),
        json!({"labels": {"app.kubernetes.io/instance": "postgres"}}),
        json!({"annotations": {RELEASE: "shop", "meta.helm.sh/release-namespace": "other"}}),
        json!({"annotations": {RELEASE: "unseen"}}),
    ] {
        assert_eq!(whole_undo("helm", &metadata), "", "{metadata}");
    }
}

#[test]
fn upgrade_by_flux_gets_no_command() {
    let mut metadata = json!({"annotations": {RELEASE: "shop"}});
    assert_eq!(whole_undo("helm-controller", &metadata), "");
    metadata["labels"] = json!({"helm.toolkit.fluxcd.io/name": "shop"});
    assert_eq!(whole_undo("helm", &metadata), "");
}

#[test]
fn new_image_keeps_its_new_secret() {
    let released = deployment().pod(DAY, State::Ready).revise(6, |it| {
        let container = &mut it["spec"]["containers"][0];
        container["image"] = "shop/web:2".into();
        container["env"] = json!([{"name": "TOKEN", "valueFrom": {"secretKeyRef": {"name": "login", "key": "token"}}}]);
    });
    let mut cluster = cluster(&released.pod(6, State::Crashing).objects());
    let container = ContainerRef::new("shop", "web-1", "app");
    cluster.logs.add(container, ["FATAL TOKEN is invalid".to_owned()], true);
    assert!(matches!(
        first_finding(&cluster).remedies[..],
        [Remedy::Rollback { .. }]
    ));
}

#[test]
fn upgrade_that_refuses_data_is_undone() {
    let line = "UPGRADE PROBLEM: Found an invalid featureCompatibilityVersion document";
    let mut cluster = cluster_after(&[deploy(6)], State::Crashing, &[]);
    cluster
        .logs
        .add(ContainerRef::new("shop", "web-0", "app"), [line.to_owned()], true);
    assert_eq!(rollbacks(&first_finding(&cluster)), [vec![1], vec![]]);
    assert_eq!(remarks_on_rollback(&cluster, 1)[0].quote, line);
}

#[test]
fn caller_with_unread_config_map_is_named() {
    let caller = json!(deployment().pod(DAY, State::Ready).objects()).to_string();
    let caller = caller.replace("web", "front").replace("settings", "routes");
    let mut objects: Vec<Value> = serde_json::from_str(&caller).unwrap();
    let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
    objects.push(json!({"kind": "Service", "metadata": {"namespace": "shop", "name": "web"}, "spec": spec}));
    let routes = |url: &str| {
        let metadata = json!({"namespace": "shop", "name": "routes"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"URL": url}})
    };
    let mut cluster = play(&[deploy(6)], &objects);
    cluster.observed_changes =
        opsdeck_diagnosis::manifest_changes(&routes("http://web"), Some(&routes("http://web/v2")));
    for change in &mut cluster.observed_changes {
        (change.time, change.manager) = (Some(at(6)), Some("helm".into()));
    }
    let remarks = remarks_on_rollback(&cluster, 1);
    assert!(
        remarks
            .iter()
            .any(|it| it.source.contains("also changed Deployment shop/front")),
        "{remarks:?}"
    );
}
