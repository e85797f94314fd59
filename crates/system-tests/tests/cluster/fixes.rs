//! Fixes from the proposal to the undo, with the permissions of `opsdeck rbac --remediation`.

mod agents;
mod alerts;
mod automatic_runs;
mod backup;
mod command;
mod credentials;
mod drills;
mod emptied_secrets;
mod explanations;
mod failover;
mod forgery;
mod inputs;
mod investigations;
mod lab;
mod many_members;
mod notifications;
mod owners;
mod pages;
mod protected;
mod races;
mod slack;
mod steering;
mod suggestions;
mod takeover;
mod team;
pub(crate) mod workloads;

use crate::{
    leadership::operator_lease,
    server::{INES, MIRA, TOMASZ},
    shared::scenarios,
    testbed::{TestCluster, wait_until},
};
use agents::{
    local_agent_respects_freeze, local_fix_outlives_end_of_input, local_fix_outlives_sigkill,
    local_fix_outlives_sigterm, person_approves_fix_of_local_agent,
};
use alerts::{
    end_of_alert_proves_own_proposal, end_of_alert_proves_rollback, end_of_alert_withdraws_proposal,
    finding_continues_incident_of_alert,
};
use backup::restored_fixes_are_readable_and_ended;
use drills::{drill_needs_real_vote_once, drill_respects_budget_and_freeze, unlisted_drill_does_nothing};
use explanations::{command_confirms_each_fix_of_model, command_offers_fix_of_finding};
use forgery::{
    edited_advice_is_not_verified, forged_status_runs_nothing, hand_made_plan_needs_real_vote,
    old_record_is_not_replayed,
};
use inputs::{annotated_vote_gets_one_event, page_proposes_containment, runbook_contains_incident_until_undo};
use jiff::{SignedDuration, Timestamp, tz::TimeZone};
use lab::{Case, Lab, WEB, text};
use owners::{
    failed_release_remains, pending_release_remains, reverted_fix_fails_command, reverted_fix_offers_pull_request,
};
use serde_json::json;
use takeover::{anomalies_open_one_incident, hand_made_issue_gets_proposal};
use team::{
    command_approves_only_shown_diff, command_of_tenant_respects_freeze, command_respects_freeze_and_reports,
    command_respects_rejection, command_starts_fix_before_next_answer, show_explains_missing_incident,
};
use workloads::deployment;

const REQUESTED: [&str; 2] = ["remediation_proposed", "approval_requested"];
const APPLIED: [&str; 4] = [REQUESTED[0], REQUESTED[1], "approval_voted", "remediation_applied"];

scenarios! {
    Lab = Lab::start(2, &[drills::LISTED, "--chaos-image=opsdeck:1", ]), Lab::case;
    rollback_is_proven_and_undone_on_request,
    useless_fixes_are_undone_and_escalated,
    returning_problem_is_escalated,
    undo_keeps_change_of_person,
    changed_object_gets_new_request,
    bulk_approval_applies_each_read_fix,
    rejected_proposal_does_not_return,
    recovery_withdraws_proposal,
    quorum_excludes_proposer,
    deleted_policy_frees_request,
    window_delays_fix,
    freeze_holds_back_fix_and_undo,
    status_of_old_generation_proves_nothing,
    runbook_is_offered,
    edited_advice_is_not_verified,
    runbook_contains_incident_until_undo,
    page_proposes_containment,
    annotated_vote_gets_one_event,
    failed_release_remains,
    pending_release_remains,
    reverted_fix_fails_command,
    reverted_fix_offers_pull_request,
    forged_status_runs_nothing,
    hand_made_plan_needs_real_vote,
    old_record_is_not_replayed,
    drill_needs_real_vote_once,
    drill_respects_budget_and_freeze,
    unlisted_drill_does_nothing,
    anomalies_open_one_incident,
    hand_made_issue_gets_proposal,
    restored_fixes_are_readable_and_ended,
    end_of_alert_proves_rollback,
    end_of_alert_proves_own_proposal,
    end_of_alert_withdraws_proposal,
    finding_continues_incident_of_alert,
    person_approves_fix_of_local_agent,
    local_agent_respects_freeze,
    local_fix_outlives_end_of_input,
    local_fix_outlives_sigterm,
    local_fix_outlives_sigkill,
    command_respects_rejection,
    command_respects_freeze_and_reports,
    command_of_tenant_respects_freeze,
    command_starts_fix_before_next_answer,
    command_approves_only_shown_diff,
    show_explains_missing_incident,
    command_confirms_each_fix_of_model,
    command_offers_fix_of_finding,
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn automatic_fixes_keep_their_limits() {
    let args = [
        "--remediation-mode",
        "auto",
        "--max-automatic-fixes",
        "2",
        "--remediation-namespaces",
        "a,b,c,d",
        drills::LISTED,
    ];
    let lab = Lab::start(1, &args).await;
    let (unlisted, by_person) = (lab.case("unlisted").await, lab.case("d").await);
    let incident = unlisted.break_web().await;
    let suggested = unlisted.wait_for_fix(&format!("{incident}-plan-1"), "Suggested").await;
    assert!(text(&suggested["message"]).contains("permissions.remediationNamespaces"));
    assert!(text(&suggested["commands"][0]).starts_with("kubectl"), "{suggested}");
    assert!(unlisted.list("ApprovalRequest").await.is_empty());

    lab.remove_from_schemas("RevertField").await;
    by_person.apply("Deployment", deployment(WEB, false)).await;
    by_person.report("slow", "Deployment", WEB).await;
    let proposal = by_person.propose_image("slow", "new").await;

    let request = text(&proposal["approval"]["name"]);
    by_person
        .wait_for(
            "ApprovalRequest",
            &request,
            "/spec/requestedActions/0/type",
            json!("Custom"),
        )
        .await;

    let cases = [lab.case("a").await, lab.case("b").await, lab.case("c").await];
    let incidents = futures_util::future::join_all(cases.iter().map(Case::break_web)).await;
    let all = || {
        cases
            .iter()
            .zip(&incidents)
            .flat_map(|(case, incident)| case.fixes(incident))
    };
    wait_until("two fixes have run, and one waits", async || {
        let limited = all().filter(|fix| text(&fix["message"]).contains("limit of 2 automatic fixes"));
        limited.count() == 1 && all().filter(|fix| fix["appliedAt"].is_string()).count() == 2
    })
    .await;
    let applied = all().find(|fix| fix["appliedAt"].is_string()).unwrap();
    assert_eq!(applied["approval"]["approvedBy"], json!(["auto-policy"]));
    by_person.wait_for_state(&proposal, "WaitingForApproval").await;
    assert_eq!([by_person.web().await.1, unlisted.web().await.1], [1, 2]);
    assert!(
        lab.servers()[0]
            .metrics()
            .contains("opsdeck_fixes{state=\"Suggested\"} 1")
    );

    // The count does not depend on the plans.
    let mut waiting = None;
    for (case, incident) in cases.iter().zip(&incidents) {
        if case.fixes(incident)[0]["appliedAt"].is_string() {
            let plans = workloads::api(&lab.client, "RemediationPlan", Some(&case.namespace));
            plans
                .delete_collection(&Default::default(), &Default::default())
                .await
                .unwrap();
        } else {
            waiting = Some((case, incident));
        }
    }
    let (case, incident) = waiting.unwrap();
    case.wait_for_diagnoses(2).await;
    assert!(text(&case.fixes(incident)[0]["message"]).contains("limit of 2 automatic fixes"));

    by_person.approve(INES, &proposal).await;
    by_person.wait_for_state(&proposal, "Verifying").await;
    operator_pauses_fixes(&by_person).await;
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn embedded_store_keeps_fixes_across_restart() {
    let directory = tempfile::TempDir::new().unwrap();
    let args = ["--data-dir", directory.path().to_str().unwrap()];
    let lab = Lab::start_in(TestCluster::start().await, 1, &args).await;
    let case = lab.case("shop").await;
    let fix = case.proposal(&case.break_web().await, 1).await;
    assert_eq!(
        case.lab.servers()[0]
            .post(INES, "/api/v1/fix-settings/freeze", "{}")
            .status,
        200
    );
    case.approve(INES, &fix).await;
    lab.replace_server(0).await;
    case.wait_for_state(&fix, "Approved").await;
    assert_eq!(case.web().await.1, 2);
    assert_eq!(
        case.lab.servers()[0]
            .post(INES, "/api/v1/fix-settings/unfreeze", "{}")
            .status,
        200
    );
    case.wait_for_state(&fix, "Fixed").await;
    assert_eq!(case.web().await, ("good".into(), 3));
}

/// The ChatCLI operator handles plans and post-mortems while it holds its Lease.
async fn operator_pauses_fixes(case: &Case<'_>) {
    operator_lease(&case.lab.cluster, SignedDuration::ZERO).await;
    let fixes = || case.get("/incidents/slow/fixes").body["spec"].take();
    wait_until("the controller is paused", async || fixes()["notice"].is_string()).await;
    assert!(text(&fixes()["notice"]).contains("ChatCLI operator"));
    let drills = case.lab.case("drills").await;
    drills.prepare_drills().await;
    drills.drill("kill", json!({})).await;
    // Creation times have whole seconds, and the pause must last beyond this one.
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    let body = json!({"actions": [{"type": "RestartDeployment"}]});
    case.post(INES, "/incidents/slow/fixes", body)
        .assert_error(409, "conflict");

    let resolve_critical = async |name: &str| {
        case.report(name, "Deployment", name).await;
        let now = format!("{:.0}", Timestamp::now());
        let status = json!({"state": "Resolved", "resolvedAt": now, "remediationAttempts": 0});
        let issue = json!({"metadata": {"name": name}, "spec": {"severity": "critical"}, "status": status});
        case.apply("Issue", issue).await;
    };
    resolve_critical("beside").await;
    case.wait_for_diagnoses(1).await;
    assert_eq!(case.list("PostMortem").await, Vec::<serde_json::Value>::new());
    operator_lease(&case.lab.cluster, SignedDuration::from_hours(1)).await;
    wait_until("the pause has ended", async || fixes()["notice"].is_null()).await;
    drills.expect_drill("kill", "Aborted", "create it again", 2).await;
    resolve_critical("alone").await;
    case.wait_for("PostMortem", "pm-alone", "/status/state", json!("Open"))
        .await;
}

async fn rollback_is_proven_and_undone_on_request(case: &Case<'_>) {
    let incident = case.break_web().await;
    let fix = case.proposal(&incident, 1).await;
    let added = |fix: &serde_json::Value| {
        let lines = fix["operations"][0]["diff"].as_array().unwrap().iter();
        let added = lines.filter(|line| line["change"] == "added");
        added.map(|line| text(&line["text"])).collect::<String>()
    };
    assert!(added(&fix).contains("shop:good"), "{fix}");
    assert_eq!(
        (&fix["proposedBy"], &fix["checkedByServer"]),
        (&json!("opsdeck"), &json!(true))
    );
    assert_eq!(case.web().await, ("bad".into(), 2));

    case.approve(INES, &fix).await;
    let fixed = case.wait_for_state(&fix, "Fixed").await;
    assert_eq!(case.web().await, ("good".into(), 3));
    assert_eq!(fixed["operations"][0]["diff"], fix["operations"][0]["diff"]);
    case.assert_audited(&fix, &[&APPLIED[..], &["remediation_completed"]].concat())
        .await;
    case.wait_for(
        "RemediationPlan",
        &text(&fix["name"]),
        "/status/state",
        json!("Completed"),
    )
    .await;
    let status = &case.object("Issue", &incident).await["status"];
    assert_eq!(
        (&status["state"], &status["remediationAttempts"]),
        (&json!("Resolved"), &json!(1))
    );
    assert_eq!(status["resolution"], format!("fixed: {}", text(&fix["title"])));
    let request = format!("/approvals/{}", text(&fix["approval"]["name"]));
    assert_eq!(case.get(&request).body["spec"]["state"], "Approved");
    assert!(case.get(&format!("{request}/diff")).text.contains("shop:bad"));
    let action = "/status/actionsExecuted/0/action";
    case.wait_for(
        "PostMortem",
        &format!("pm-{incident}"),
        action,
        json!("RollbackDeployment"),
    )
    .await;

    let path = format!("/remediations/{}/undo", text(&fix["name"]));
    let undo = case.post(INES, &path, json!({})).body["spec"].take();
    let undo = case.wait_for_state(&undo, "WaitingForApproval").await;
    assert!(added(&undo).contains("shop:bad"), "{undo}");
    case.post(INES, &path, json!({})).assert_error(409, "nothing_to_undo");
    case.approve(INES, &undo).await;
    case.wait_for_state(&fix, "Undone").await;
    assert_eq!(case.web().await, ("bad".into(), 4));
    case.wait_for("Issue", &incident, "/status/state", json!("Detected"))
        .await;
}

async fn useless_fixes_are_undone_and_escalated(case: &Case<'_>) {
    let incident = case.break_web().await;
    let replaced = case.proposal(&incident, 1).await;
    for (tag, line, status) in [("bad-2", "approve", 0), ("bad-3", "approve --wait", 1)] {
        let fix = case.propose_image(&incident, tag).await;
        // Until then, two fixes wait, and the command asks which one is meant.
        case.wait_for_state(&replaced, "Withdrawn").await;
        let mut terminal = team::ask_in_terminal(case, line, &incident).await;
        terminal.type_line("y");
        case.wait_for("Issue", &incident, "/status/state", json!("Remediating"))
            .await;
        let failed = case.wait_for_state(&fix, "Failed").await;
        assert!(text(&failed["message"]).ends_with("The change was undone."), "{failed}");
        assert_eq!(terminal.exit_code().await, Some(status), "{}", terminal.screen());
        assert_eq!(case.web().await.0, "bad");
        let steps = [&APPLIED[..], &["remediation_reverted", "remediation_failed"]].concat();
        case.assert_audited(&fix, &steps).await;
        case.wait_for(
            "RemediationPlan",
            &text(&fix["name"]),
            "/status/state",
            json!("RolledBack"),
        )
        .await;
    }
    case.wait_for("Issue", &incident, "/status/state", json!("Escalated"))
        .await;
    case.settle(&incident).await;
    assert!(
        case.fixes(&incident)
            .iter()
            .all(|fix| fix["endedAt"].is_string() && fix["state"] != "Fixed")
    );
    assert_eq!(case.list("Issue").await.len(), 1);
}

async fn returning_problem_is_escalated(case: &Case<'_>) {
    let incident = case.break_web().await;
    for number in 1..=2 {
        let fix = case.proposal(&incident, number).await;
        assert_eq!(fix["history"].is_string(), number == 2, "{fix}");
        case.approve(INES, &fix).await;
        case.wait_for(
            "RemediationPlan",
            &text(&fix["name"]),
            "/status/state",
            json!("Completed"),
        )
        .await;
        case.set_image(WEB, "bad").await;
    }
    case.wait_for("Issue", &incident, "/status/state", json!("Escalated"))
        .await;
    case.wait_for_diagnoses(1).await;
    assert_eq!(case.fixes(&incident).len(), 2);
}

async fn undo_keeps_change_of_person(case: &Case<'_>) {
    let incident = case.break_web().await;
    let fix = case.propose_image(&incident, "bad-2").await;
    case.approve(MIRA, &fix).await;
    case.wait_for_state(&fix, "Verifying").await;
    case.set_image(WEB, "bad-own").await;
    case.wait_for_state(&fix, "Inconclusive").await;
    let undo = case.post(MIRA, &format!("/remediations/{}/undo", text(&fix["name"])), json!({}));
    case.wait_for_state(&undo.body["spec"], "Refused").await;
    assert_eq!(case.web().await, ("bad-own".into(), 4));
}

async fn changed_object_gets_new_request(case: &Case<'_>) {
    // The longest name that an incident can have.
    let incident = &"i".repeat(253);
    case.apply("Deployment", deployment(WEB, false)).await;
    case.report(incident, "Deployment", WEB).await;
    let fix = case.propose_image(incident, "new").await;
    case.set_image(WEB, "other").await;
    case.vote(MIRA, &fix, "approve").await;
    case.wait_for_state(&fix, "Withdrawn").await;
    wait_until("there is a new request", async || {
        case.fixes(incident)[0]["state"] == "WaitingForApproval"
    })
    .await;
    let renewed = case.fixes(incident).remove(0);
    assert!(renewed["operations"].to_string().contains("shop:other"), "{renewed}");
    assert_eq!(renewed["approval"]["approvedBy"], json!([]));
    assert_eq!(case.web().await, ("other".into(), 2));

    let status = json!({"metadata": {"name": WEB}, "status": {"replicas": 1}});
    case.apply("Deployment", status).await;
    case.approve(MIRA, &renewed).await;
    case.wait_for_state(&renewed, "Verifying").await;
    assert_eq!(case.web().await, ("new".into(), 3));
}

async fn bulk_approval_applies_each_read_fix(case: &Case<'_>) {
    let (mut fixes, mut votes) = (Vec::new(), Vec::new());
    for name in ["cart", "search", "stale"] {
        case.apply("Deployment", deployment(name, false)).await;
        case.report(name, "Deployment", name).await;
        let fix = case.propose_image(name, "new").await;
        let approval = &fix["approval"];
        let path = format!("/approvals/{}", text(&approval["name"]));
        wait_until("the request exists", async || case.get(&path).status == 200).await;
        votes.push(json!({"namespace": case.namespace, "name": approval["name"], "planHash": approval["planHash"]}));
        fixes.push(fix);
    }
    votes[2]["planHash"] = votes[0]["planHash"].clone();
    let result = case.post(MIRA, "/approvals/bulk", json!({"items": votes, "approver": "Mira"}));
    let codes = [0, 1, 2].map(|index| result.body["items"][index]["code"].as_u64());
    assert_eq!(codes, [200, 200, 409].map(Some), "{result:?}");

    let image = "/spec/template/spec/containers/0/image";
    for name in ["cart", "search"] {
        case.wait_for("Deployment", name, image, json!("shop:new")).await;
    }
    case.wait_for_state(&fixes[2], "WaitingForApproval").await;
    assert_eq!(workloads::image(&case.object("Deployment", "stale").await), "shop:good");
}

async fn rejected_proposal_does_not_return(case: &Case<'_>) {
    let incident = case.break_web().await;
    let fix = case.proposal(&incident, 1).await;
    assert_eq!(case.vote(INES, &fix, "reject").await.status, 200);
    case.wait_for_state(&fix, "Rejected").await;
    case.vote(MIRA, &fix, "approve")
        .await
        .assert_error(409, "already_decided");
    case.wait_for_diagnoses(2).await;
    assert_eq!(case.fixes(&incident).len(), 1);
    assert_eq!(case.web().await.1, 2);
}

async fn recovery_withdraws_proposal(case: &Case<'_>) {
    let incident = case.break_web().await;
    let fix = case.proposal(&incident, 1).await;
    // The image has been pushed.
    let container = json!({"name": "app", "image": case.image("bad"), "imageID": "", "ready": true, "restartCount": 0, "state": {"running": {}}});
    let status = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [container]});
    case.apply("Pod", json!({"metadata": {"name": "web-bad"}, "status": status}))
        .await;
    let withdrawn = case.wait_for_state(&fix, "Withdrawn").await;
    assert_eq!(withdrawn["message"], "The problem is gone.");
    case.vote(MIRA, &fix, "approve").await.assert_error(409, "plan_changed");
    case.wait_for(
        "ApprovalRequest",
        &text(&fix["approval"]["name"]),
        "/status/state",
        json!("Expired"),
    )
    .await;
}

async fn quorum_excludes_proposer(case: &Case<'_>) {
    case.policy(json!({"name": "two", "mode": "quorum", "requiredApprovers": 2, "match": {}}))
        .await;
    let incident = case.break_web().await;
    let fix = case.propose_image(&incident, "new").await;
    let request = text(&fix["approval"]["name"]);
    case.vote(MIRA, &fix, "approve").await.assert_error(403, "forbidden");
    case.approve(INES, &fix).await;
    case.vote(INES, &fix, "approve")
        .await
        .assert_error(409, "already_voted");

    case.apply(
        "ApprovalRequest",
        json!({"metadata": {"name": request}, "spec": {"requiredApprovers": 1}}),
    )
    .await;
    case.wait_for("ApprovalRequest", &request, "/spec/requiredApprovers", json!(2))
        .await;
    case.settle(&incident).await;
    assert_eq!(case.web().await.1, 2);

    case.approve(TOMASZ, &fix).await;
    case.wait_for_state(&fix, "Fixed").await;
    case.wait_for("ApprovalPolicy", "changes", "/status/totalApproved", json!(1))
        .await;
}

async fn deleted_policy_frees_request(case: &Case<'_>) {
    case.policy(json!({"name": "two", "mode": "quorum", "requiredApprovers": 2, "match": {}}))
        .await;
    let incident = case.break_web().await;
    let fix = case.propose_image(&incident, "new").await;
    let request = text(&fix["approval"]["name"]);
    case.approve(INES, &fix).await;
    let policies = workloads::api(&case.lab.client, "ApprovalPolicy", Some(&case.namespace));
    policies.delete("changes", &Default::default()).await.unwrap();
    case.wait_for("ApprovalRequest", &request, "/spec/requiredApprovers", json!(1))
        .await;
    case.settle(&incident).await;
    assert_eq!(case.web().await.1, 2);

    case.approve(MIRA, &fix).await;
    case.wait_for_state(&fix, "Fixed").await;
}

async fn window_delays_fix(case: &Case<'_>) {
    let rule = |hours: i8| {
        let hour = |offset: i8| (Timestamp::now().to_zoned(TimeZone::UTC).hour() + hours + offset).rem_euclid(24);
        let days = [
            "Monday",
            "Tuesday",
            "Wednesday",
            "Thursday",
            "Friday",
            "Saturday",
            "Sunday",
        ];
        let window = json!({"timezone": "UTC", "allowedDays": days, "startHour": hour(0), "endHour": hour(3)});
        json!({"name": "night", "mode": "manual", "match": {"resourceKinds": ["deployment"]}, "changeWindow": window})
    };
    case.policy(rule(6)).await;
    let fix = case.proposal(&case.break_web().await, 1).await;
    case.approve(INES, &fix).await;
    assert!(case.wait_for_state(&fix, "Approved").await["until"].is_string());
    assert_eq!(case.web().await.1, 2);
    case.policy(rule(-1)).await;
    case.wait_for_state(&fix, "Fixed").await;
}

async fn freeze_holds_back_fix_and_undo(case: &Case<'_>) {
    let switch = |path: &str| {
        let response = case.post(INES, path, json!({"reason": "\u{1b}[2Jre\0lease"}));
        assert_eq!(response.status, 200, "{response:?}");
    };
    let misspelled = case.post(INES, "/fix-settings/freeze", json!({"namespaces": "shop"}));
    assert_eq!(misspelled.status, 400, "{misspelled:?}");
    assert!(misspelled.text.contains("unknown field `namespaces`"), "{misspelled:?}");
    let incident = case.break_web().await;
    let fix = case.propose_image(&incident, "bad-2").await;
    switch("/fix-settings/freeze");
    for server in case.lab.servers() {
        assert!(server.get("/api/v1/fix-settings").text.contains(&case.namespace));
    }
    case.approve(MIRA, &fix).await;
    let held = case.wait_for_state(&fix, "Approved").await;
    assert!(text(&held["message"]).starts_with("sre-ines has frozen"), "{held}");
    assert!(text(&held["message"]).contains("(release)"), "{held}");
    assert_eq!(case.web().await.1, 2);

    switch("/fix-settings/unfreeze");
    case.wait_for_state(&fix, "Verifying").await;
    switch("/fix-settings/freeze");
    wait_until("the undo is held back", async || {
        let fix = case.wait_for_state(&fix, "Undoing").await;
        text(&fix["message"]).contains("frozen")
    })
    .await;
    assert_eq!(case.web().await, ("bad-2".into(), 3));
    switch("/fix-settings/unfreeze");
    case.wait_for_state(&fix, "Failed").await;
    assert_eq!(case.web().await, ("bad".into(), 4));
}

async fn status_of_old_generation_proves_nothing(case: &Case<'_>) {
    let mut web = deployment(WEB, false);
    web["status"] = json!({"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1, "availableReplicas": 1});
    case.apply("Deployment", web).await;
    case.report("slow", "Deployment", WEB).await;
    case.report("errors", "Deployment", WEB).await;
    let first = case.propose_image("slow", "new").await;
    case.approve(MIRA, &first).await;
    case.wait_for_state(&first, "Verifying").await;

    let second = case.propose(MIRA, "errors", "RestartDeployment", json!({}));
    let second = case.wait_for_state(&second, "WaitingForApproval").await;
    case.approve(MIRA, &second).await;
    let held = case.wait_for_state(&second, "Approved").await;
    assert!(text(&held["message"]).contains("slow-plan-1"), "{held}");
    case.wait_for_diagnoses(3).await;
    case.wait_for_state(&first, "Verifying").await;
    assert_eq!(case.web().await.1, 2);
}

async fn runbook_is_offered(case: &Case<'_>) {
    let trigger = json!({"signalType": "image_pull_error", "severity": "high", "resourceKind": "Deployment"});
    let spec = json!({"trigger": trigger, "steps": [{"name": "Scale", "action": "ScaleDeployment", "params": {"replicas": "2"}}]});
    case.apply("Runbook", json!({"metadata": {"name": "scale"}, "spec": spec}))
        .await;
    let path = format!("/incidents/{}/fixes", case.break_web().await);
    wait_until("the runbook is offered", async || {
        case.get(&path).body["spec"]["runbooks"] == json!(["scale"])
    })
    .await;
    let fix = case.post(INES, &path, json!({"runbook": "scale"})).body["spec"].take();
    assert_eq!(
        fix["actions"],
        json!([{"type": "ScaleDeployment", "params": {"replicas": "2"}}])
    );

    let scale = |replicas: &str| json!([{"type": "ScaleDeployment", "params": {"replicas": replicas}}]);
    let elsewhere = json!({"kind": "Deployment", "namespace": "kube-system", "name": "dns"});
    for (body, field) in [
        (json!({}), "actions"),
        (json!({"runbook": "missing"}), "runbook"),
        (json!({"actions": [{"type": "Reboot"}]}), "actions[0].type"),
        (json!({"actions": scale("many")}), "actions[0].params.replicas"),
        (json!({"actions": scale("2"), "target": elsewhere}), "target"),
        (
            json!({"actions": scale("2"), "target": {"kind": "Node", "namespace": "", "name": "one"}}),
            "target",
        ),
    ] {
        let response = case.post(INES, &path, body);
        assert_eq!(
            (response.status, &response.body["fields"][0]["field"]),
            (400, &json!(field)),
            "{response:?}"
        );
    }
}

#[ignore = "needs etcd and kube-apiserver"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn team_cannot_approve_its_own_quota() {
    let lab = Lab::start(1, &["--remediation=all"]).await;
    let case = lab.case("team").await;
    case.apply(
        "ResourceQuota",
        json!({"metadata": {"name": "pods"}, "spec": {"hard": {"pods": "1"}}}),
    )
    .await;
    case.report("full", "ResourceQuota", "pods").await;
    let fix = case.propose(
        "team-lead",
        "full",
        "RevertField",
        json!({"field": "spec.hard.pods", "value": "9"}),
    );
    let fix = case.wait_for_state(&fix, "WaitingForApproval").await;
    let refused = case.vote("team-lead", &fix, "approve").await;
    assert!(
        refused.status == 403 && refused.text.contains("whole cluster"),
        "{refused:?}"
    );
    case.approve(INES, &fix).await;
}
