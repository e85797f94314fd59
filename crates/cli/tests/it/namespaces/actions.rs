//! Changes by limited callers: fixes, freezes, channels and alerts.

use super::{
    FOREIGN, MARKER, OWN,
    calls::{SendCall as _, calls},
    objects::{OPEN_INCIDENT, RESOLVED_INCIDENT},
    world::World,
};
use crate::{
    alerts::{SIGNATURE, sign},
    namespace_access::single_sign_on,
    test_app::{ADMIN, OPERATOR, TestResponse},
};
use http::Method;
use jiff::Timestamp;
use opsdeck_domain::{fixes::FixState, incidents::record::responses};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_server::auth::authentication::AccessControl;
use opsdeck_testkit::calls::alert;
use opsdeck_testkit::oidc::Provider;
use serde_json::{Value, json};

const GROUPS: &str = "
- {group: shop, role: viewer, namespaces: [shop]}
- {group: bank, role: admin, namespaces: [bank-*]}
";

async fn post(world: &World, target: &str, key: &str, body: Value) -> TestResponse {
    let body = body.to_string();
    world.with_controller(world.app.post(target, key, &body)).await
}

#[tokio::test]
async fn admin_elsewhere_changes_nothing_as_viewer() {
    let provider = Provider::start();
    let with_provider = |access| AccessControl {
        single_sign_on: Some(single_sign_on(&provider, GROUPS)),
        ..access
    };
    let world = World::with_access(true, Timestamp::now(), with_provider).await;
    let token = provider.token(json!({"sub": "ana", "groups": ["shop", "bank"]}));
    let bearer = format!("Bearer {token}");
    let versions = |namespace: &str| {
        let mut versions = world.versions();
        versions.retain(|object, _| object.namespace == namespace);
        versions
    };
    let acknowledged = || {
        let snapshot = world.app.catalog().snapshot();
        let own = snapshot.objects::<Issue>().filter(|it| it.namespace() == OWN);
        own.filter(|it| responses::is_acknowledged(it)).count()
    };
    let (mut viewed, administered, by_owner) = (versions(OWN), versions(FOREIGN), acknowledged());
    for call in calls(&world).into_iter().filter(|call| !call.method.is_safe()) {
        let status = call.send(&world, ("authorization", &bearer)).await.status;
        assert!(!status.is_server_error() && status != 401, "{call:?}: {status}");
        // An affected team acknowledges for itself, which the incident of the cause stores.
        if call.operation.ends_with("acknowledge") {
            viewed = versions(OWN);
        }
        assert!(versions(OWN) == viewed && acknowledged() == by_owner, "{call:?}");
        let mut frozen = world.freezes().into_iter().map(|freeze| freeze.namespace);
        assert!(frozen.all(|name| name.as_deref() == Some(FOREIGN)), "{call:?}");
        assert!(world.own_receiver.requests().is_empty(), "{call:?}");
        let enables_own_policy = call.target.ends_with(&format!("able?namespace={OWN}"));
        assert!(!enables_own_policy || status == 403, "{call:?}");
    }
    assert_ne!(versions(FOREIGN), administered);
}

#[tokio::test]
async fn node_action_needs_cluster_wide_role() {
    let world = World::new(false, Timestamp::now()).await;
    let propose = format!("/incidents/{OPEN_INCIDENT}/fixes");
    let actions = json!([{"type": "CordonNode", "params": {"node": "one"}}]);
    let trigger = json!({"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"});
    let steps = json!([{"name": "Cordon", "action": "CordonNode", "params": {"node": "one"}}]);
    let runbook = json!({"name": "cordon", "namespace": OWN, "trigger": trigger, "steps": steps});
    assert_eq!(post(&world, "/runbooks", OPERATOR, runbook).await.status, 201);
    for body in [json!({"actions": actions}), json!({"runbook": "cordon"})] {
        let message = post(&world, &propose, "admin", body)
            .await
            .assert_error(403, "forbidden");
        assert!(message.ends_with("the agent role for the whole cluster"), "{message}");
    }

    let fix = post(&world, &propose, OPERATOR, json!({"actions": actions}))
        .await
        .json()["spec"]
        .take();
    let (plan, approval) = (fix["name"].as_str().unwrap(), &fix["approval"]);
    let approve = format!(
        "/approvals/{}/approve?namespace={OWN}",
        approval["name"].as_str().unwrap()
    );
    let vote = json!({"approver": "Ana", "planHash": approval["planHash"]});
    for target in [&approve, &format!("/remediations/{plan}/undo?namespace={OWN}")] {
        (post(&world, target, "admin", vote.clone()).await).assert_error(404, "not_found");
    }
    assert_eq!(post(&world, &approve, ADMIN, vote).await.status, 200);
}

#[tokio::test]
async fn limited_operator_fixes_own_workload() {
    let world = World::new(true, Timestamp::now()).await;
    let propose = format!("/incidents/{OPEN_INCIDENT}/fixes");
    let actions = json!([{"type": "RestartDeployment"}]);
    let target = json!({"kind": "Deployment", "namespace": FOREIGN, "name": "storefront-web"});
    let foreign = post(
        &world,
        &propose,
        "operator",
        json!({"actions": actions, "target": target}),
    )
    .await;
    assert_eq!(foreign.status, 400, "{}", foreign.text);

    let fix = post(&world, &propose, "operator", json!({"actions": actions}))
        .await
        .json()["spec"]
        .take();
    let approve = format!(
        "/approvals/{}/approve?namespace={OWN}",
        fix["approval"]["name"].as_str().unwrap()
    );
    let vote = json!({"approver": "Ana", "planHash": fix["approval"]["planHash"]});
    let undo = format!("/remediations/{RESOLVED_INCIDENT}-restart/undo?namespace={OWN}");
    for (target, body) in [(approve, vote), (undo, json!({}))] {
        let response = post(&world, &target, "admin", body).await;
        assert_eq!(response.status, 200, "{}", response.text);
    }
}

#[tokio::test]
async fn proven_fix_is_saved_as_runbook() {
    let world = World::new(true, Timestamp::now()).await;
    let save = format!("/remediations/{RESOLVED_INCIDENT}-restart/runbook?namespace={OWN}");
    (post(&world, &save, "operator", json!({})).await).assert_error(409, "conflict");
    let app = &world.app.state;
    let plans = app.fixes.plans(&world.app.catalog().snapshot());
    for plan in plans.iter().filter(|plan| plan.record.has_ended()) {
        let mut record = (*plan.record).clone();
        opsdeck_testkit::fixtures::force_state(&mut record, FixState::Fixed);
        app.fixes.store(&app.writer, &plan.object, record).await.unwrap();
    }
    (post(&world, &save, "viewer", json!({})).await).assert_error(403, "forbidden");
    let saved = post(&world, &save, "operator", json!({})).await;
    assert_eq!(saved.status, 201, "{}", saved.text);
    assert_eq!(saved.json()["spec"]["steps"][0]["action"], "RestartDeployment");
    assert_eq!(post(&world, &save, "operator", json!({})).await.status, 409);
}

#[tokio::test]
async fn only_cluster_wide_role_freezes_cluster() {
    let world = World::new(true, Timestamp::now()).await;
    let (freeze, unfreeze) = ("/fix-settings/freeze", "/fix-settings/unfreeze");
    (post(&world, freeze, "admin", json!({})).await).assert_error(403, "forbidden");
    assert_eq!(post(&world, freeze, OPERATOR, json!({})).await.status, 200);
    (post(&world, unfreeze, "admin", json!({})).await).assert_error(403, "forbidden");
    let settings = post(&world, freeze, "operator", json!({"namespace": OWN})).await.json()["spec"].take();
    let frozen = settings["freezes"].as_array().unwrap().iter();
    let frozen: Value = frozen.map(|freeze| freeze["namespace"].clone()).collect();
    assert_eq!((frozen, &settings["namespaces"]), (json!([null, OWN]), &json!([OWN])));
}

#[tokio::test]
async fn limited_admin_uses_only_own_channels() {
    let world = World::new(true, Timestamp::now()).await;
    let enable = format!("/notifications/policies/sre-main/enable?namespace={OWN}");
    let channels = post(&world, &enable, "admin", json!({})).await.json()["spec"]["channels"].take();
    let [channel] = channels.as_array().unwrap().as_slice() else {
        panic!("{channels}");
    };
    let test = async |id: &Value| post(&world, "/notifications/test", "admin", json!({"channel": id})).await;
    assert_eq!(test(&channel["id"]).await.json()["spec"]["accepted"], true);
    test(&"slack".into()).await.assert_error(404, "not_found");
}

#[tokio::test]
async fn limited_sender_stores_only_own_alerts() {
    let mut node = alert(OWN.into());
    node["alerts"][0]["labels"] = json!({"alertname": "Hot", "namespace": OWN, "node": MARKER});
    let webhooks = [alert(FOREIGN.into()), alert(Value::Null), node, alert(OWN.into())];
    let world = World::new(true, Timestamp::now()).await;
    let body = |status| json!({"status": status, "alerts": webhooks.each_ref().map(|webhook| &webhook["alerts"][0])});
    let counts = |response: TestResponse| {
        let receipt = response.json()["spec"].take();
        ["joined", "repeated", "resolved", "ignored"].map(|count| receipt[count].as_u64().unwrap())
    };

    let response = post(&world, "/alerts", "alerts", body("firing")).await;
    let receipt = response.json()["spec"].take();
    assert_eq!(receipt["incidents"], json!([{"namespace": OWN, "name": OPEN_INCIDENT}]));
    assert!(receipt["warnings"][0].as_str().unwrap().contains("(3 in this request)"));
    assert_eq!(counts(response), [1, 0, 0, 3]);

    // The foreign incidents now have alerts with the same fingerprints.
    assert_eq!(counts(post(&world, "/alerts", OPERATOR, body("firing")).await)[3], 0);
    let ends = body("resolved").to_string();
    let signed = world.app.request(Method::POST, "/api/v1/alerts");
    let signed = signed.header(SIGNATURE, &sign("alerts", &ends)).body(ends);
    assert_eq!(counts(signed.expect_ok().await), [0, 0, 1, 3]);
    assert_eq!(
        counts(post(&world, "/alerts", OPERATOR, body("resolved")).await),
        [0, 0, 3, 1]
    );
}
