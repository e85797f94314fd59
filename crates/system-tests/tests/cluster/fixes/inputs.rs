//! Runbooks, containment and votes, as users of the ChatCLI operator write them.

use super::{
    lab::{Case, WEB, text},
    workloads::deployment,
};
use crate::{
    server::{INES, MIRA},
    testbed::wait_until,
};
use opsdeck_testkit::client;
use serde_json::json;

pub(super) async fn runbook_contains_incident_until_undo(case: &Case<'_>) {
    let trigger = json!({"signalType": "deploy_failing", "severity": "low", "resourceKind": "Deployment"});
    let step = json!({"name": "Stop", "action": "ScaleDeployment", "params": {"replicas": "0", "containment": "true"}});
    let incident = case.break_web().await;
    let of_rules = case.proposal(&incident, 1).await;
    case.apply(
        "Runbook",
        json!({"metadata": {"name": "stop"}, "spec": {"trigger": trigger, "steps": [step]}}),
    )
    .await;
    assert_eq!(case.vote(INES, &of_rules, "reject").await.status, 200);
    let fix = case.proposal(&incident, 2).await;
    assert_eq!(
        [&fix["proposedBy"], &fix["reason"]],
        ["runbook", "Steps of the runbook stop."]
    );
    assert_eq!(case.web().await.1, 2);

    case.approve(INES, &fix).await;
    assert_eq!(case.wait_for_state(&fix, "Inconclusive").await["contained"], true);
    case.wait_for(
        "RemediationPlan",
        &text(&fix["name"]),
        "/status/state",
        json!("Completed"),
    )
    .await;
    let status = case.object("Issue", &incident).await["status"].take();
    assert_eq!(
        (&status["state"], &status["requiresHumanAction"]),
        (&json!("Contained"), &json!(true))
    );
    assert_eq!(case.object("Deployment", WEB).await["spec"]["replicas"], 0);
    let timeline = format!("/incidents/{}/{incident}?tab=timeline&events=all", case.namespace);
    (case.lab.servers()[0].wait_until(&timeline, |page| page.text.contains(">Contained: "))).await;
    let events = case.list("AuditEvent").await;
    assert!(
        events
            .iter()
            .any(|event| event["spec"]["eventType"] == "issue_contained")
    );

    let undo = case.post(INES, &format!("/remediations/{}/undo", text(&fix["name"])), json!({}));
    case.approve(
        INES,
        &case.wait_for_state(&undo.body["spec"], "WaitingForApproval").await,
    )
    .await;
    case.wait_for("Issue", &incident, "/status/state", json!("Detected"))
        .await;
    assert_eq!(
        case.object("Issue", &incident).await["status"].get("requiredAction"),
        None
    );
    assert_eq!(case.object("Deployment", WEB).await["spec"]["replicas"], 1);
}

pub(super) async fn page_proposes_containment(case: &Case<'_>) {
    case.apply("Deployment", deployment(WEB, true)).await;
    case.wait_for("Deployment", WEB, "/status/readyReplicas", json!(1))
        .await;
    case.report("slow", "Deployment", WEB).await;
    let address = case.lab.servers()[0]
        .url()
        .trim_start_matches("http://")
        .parse()
        .unwrap();
    let headers = [
        ("x-api-key", MIRA),
        ("sec-fetch-site", "same-origin"),
        ("content-type", "application/x-www-form-urlencoded"),
    ];
    let page = format!("/incidents/{}/slow/fix", case.namespace);
    let send = |method, form| client::send(address, method, &page, &headers, form).unwrap();
    wait_until("the page has the button", async || {
        send("GET", "").text.contains("Propose to stop it")
    })
    .await;
    assert_eq!(send("POST", "action=&button=stop").status, 303);
    let fix = case.proposal("slow", 1).await;
    assert_eq!(
        [&fix["title"], &fix["risk"]],
        ["Scale Deployment web to 0 replicas", "high"]
    );
    assert!(text(&fix["warnings"][0]).contains("repairs nothing"), "{fix}");
}

pub(super) async fn annotated_vote_gets_one_event(case: &Case<'_>) {
    case.apply("Deployment", deployment(WEB, false)).await;
    case.report("slow", "Deployment", WEB).await;
    let fix = case.propose_image("slow", "new").await;
    let name = text(&fix["approval"]["name"]);
    case.wait_for("ApprovalRequest", &name, "/status/state", json!("Pending"))
        .await;
    for vote in ["platform.chatcli.io/approve", "platform.chatcli.io/reject"] {
        // Without the mark, the request looks as after a crash between the two writes.
        let annotations = json!({vote: "mira:why not", "opsdeck.io/vote-ignored": null});
        case.apply(
            "ApprovalRequest",
            json!({"metadata": {"name": name, "annotations": annotations}}),
        )
        .await;
        wait_until("the vote is answered", async || {
            case.object("ApprovalRequest", &name).await["metadata"]["annotations"]["opsdeck.io/vote-ignored"]
                .is_string()
        })
        .await;
    }
    let events = case.list("Event").await;
    assert_eq!((events.len(), text(&events[0]["involvedObject"]["name"])), (1, name));
    assert!(text(&events[0]["message"]).contains("`opsdeck approve`"));
    assert_eq!(
        case.wait_for_state(&fix, "WaitingForApproval").await["approval"]["approvedBy"],
        json!([])
    );
}
