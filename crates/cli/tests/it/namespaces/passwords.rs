//! Types a password of the team into every text of every write.
//! `crate::passwords` checks the reads.

use super::{
    FOREIGN, OWN, api_key,
    calls::{SendCall as _, calls},
    objects::OPEN_INCIDENT,
    recording::PASSWORD,
    world::World,
};
use crate::openapi_validation::{DOCUMENT, operations};
use jiff::Timestamp;
use opsdeck_domain::postmortem::{editing, follow_ups};
use opsdeck_resources::{ApprovalRequest, AuditEvent, Issue, PostMortem, RemediationPlan, Typed as _};
use opsdeck_store::catalog::{Indexed, Snapshot};
use opsdeck_testkit::calls::{Call, MARKER};
use serde::Serialize;
use serde_json::{Value, json};

/// The members in which people write what they like.
const TEXTS: &str = "advice cause comments impact note notes overrideRootCause owner reason resolution rootCause \
                     summary text title";
/// The members that hold a name, an id or a time, and the description of a runbook, which is code.
const OTHERS: &str = "acknowledgedBy action approver assignee channel description due duration endsAt expiresAt \
                      expiresIn explanation followUp hash id maxSeverity name namespace node planHash previousDue \
                      previousOwner providedBy replaces repository reviewer revision runbook severity startsAt team \
                      url verdict workload";
/// These need a Git server, or a post-mortem that asks for the action of a person.
const REFUSED: [&str; 5] = [
    "POST /incidents/{name}/code-fixes",
    "POST /incidents/{name}/issue",
    "POST /postmortems/{name}/ack-human-action",
    "POST /postmortems/{name}/code-fixes",
    "POST /postmortems/{name}/issue",
];

/// Returns the members with free text. Panics if a member is in neither list.
fn texts(method: &str, path: &str) -> Vec<&'static str> {
    let body = &DOCUMENT["paths"][path][method.to_lowercase()]["requestBody"];
    let reference = body["content"]["application/json"]["schema"]["$ref"].as_str();
    let schema = reference.and_then(|it| DOCUMENT.pointer(it.trim_start_matches('#')));
    let mut texts = Vec::new();
    for (name, member) in schema.and_then(|it| it["properties"].as_object()).into_iter().flatten() {
        let is_in = |list: &str| list.split(' ').any(|it| it == name);
        if is_in(TEXTS) {
            texts.push(name.as_str());
        } else if member["type"].to_string().contains("string") {
            assert!(is_in(OTHERS), "{path}: add {name} to TEXTS or OTHERS");
        }
    }
    texts
}

fn all<K: Indexed + Serialize>(snapshot: &Snapshot) -> Value {
    snapshot.objects::<K>().map(|object| json!(object)).collect()
}

fn stored(world: &World) -> String {
    let snapshot = world.app.catalog().snapshot();
    let documents = json!([snapshot.silences().all, snapshot.log_rules().all, world.freezes()]);
    let objects = [
        all::<Issue>(&snapshot),
        all::<PostMortem>(&snapshot),
        all::<RemediationPlan>(&snapshot),
        all::<ApprovalRequest>(&snapshot),
        all::<AuditEvent>(&snapshot),
    ];
    json!([documents, objects]).to_string()
}

/// Adapts the example of the document to the objects of the team.
fn acceptable_body(call: &Call, world: &World) -> Value {
    let mut body: Value = serde_json::from_str(&call.body).unwrap();
    if body["filter"].is_object() {
        return json!({"action": "resolve", "filter": body["filter"]});
    }
    let snapshot = world.app.catalog().snapshot();
    let postmortem = snapshot.objects::<PostMortem>().next().unwrap();
    if body["id"].is_string() {
        body["id"] = follow_ups::list(postmortem).remove(0).id.into();
    }
    if body["revision"].is_string() {
        body["revision"] = editing::revision(postmortem).into();
    }
    body
}

/// Returns whether the server has accepted a request. Each operation gets a new server, because an
/// earlier one could close its objects.
async fn plant(operation: &str, members: &[&str]) -> bool {
    let world = World::new(false, Timestamp::now()).await;
    if operation.ends_with("/unfreeze") {
        let body = json!({"namespace": OWN}).to_string();
        world.app.post("/fix-settings/freeze", "operator", &body).await;
    }
    let is_wanted = |call: &Call| call.operation == operation && !call.target.contains(MARKER);
    let mut is_accepted = false;
    for call in calls(&world).into_iter().filter(is_wanted) {
        for member in members {
            let mut body = acceptable_body(&call, &world);
            if let Some(item) = body.pointer_mut("/items/0").filter(|it| it["planHash"].is_string()) {
                let target = format!("/api/v1/approvals/{}?namespace={OWN}", item["name"].as_str().unwrap());
                let approval = world.app.get(&target).key("operator").expect_ok().await.json();
                item["planHash"] = approval["spec"]["planHash"].clone();
            }
            body[member] = format!("Login with {PASSWORD} fails").into();
            let call = Call {
                body: body.to_string(),
                ..call.clone()
            };
            let answer = call.send(&world, api_key("operator")).await;
            if answer.status.is_success() {
                is_accepted = true;
                assert!(!answer.body.contains(PASSWORD), "{call:?}: {}", answer.body);
            }
        }
    }
    assert!(!stored(&world).contains(PASSWORD), "{operation} stores the password");
    is_accepted
}

#[tokio::test]
async fn no_write_stores_a_typed_password() {
    let mut refused = Vec::new();
    for (method, path) in operations() {
        let (operation, members) = (format!("{method} {path}"), texts(method.as_str(), path));
        if !members.is_empty() && !plant(&operation, &members).await {
            refused.push(operation);
        }
    }
    refused.sort();
    assert_eq!(refused, REFUSED, "these requests test nothing");
}

#[tokio::test]
async fn commenter_is_masked_with_own_passwords() {
    let world = World::new(true, Timestamp::now()).await;
    let snapshot = world.app.catalog().snapshot();
    let foreign = snapshot
        .objects::<Issue>()
        .find(|it| it.namespace() == FOREIGN)
        .unwrap();
    let target = format!("/incidents/{}/comment?namespace={FOREIGN}", foreign.name());
    let body = json!({"text": format!("Login with {PASSWORD} fails")}).to_string();
    assert_eq!(world.app.post(&target, "colleague", &body).await.status, 200);
    assert!(!stored(&world).contains(PASSWORD));
    // This key only comments in the password's namespace, where a mask would confirm its guess.
    let body = json!({"text": PASSWORD}).to_string();
    let target = format!("/incidents/{OPEN_INCIDENT}/comment?namespace={OWN}");
    assert!(world.app.post(&target, "mixed", &body).await.text.contains(PASSWORD));
}
