//! The state of the preview's incidents after actions of people, in the API, on pages and in the
//! terminal.

use super::*;

/// One incident of a running preview, whose fix waits for approval.
struct Case {
    preview: Preview,
    item: Value,
}

impl Case {
    async fn new() -> Self {
        let preview = Preview::with_fixes().await;
        let list = preview.get(ADMIN, "/api/v1/incidents?resource=booking-api&state=Detected");
        let case = Self {
            item: items(&list.body)[0].clone(),
            preview,
        };
        case.wait_for_fix("WaitingForApproval").await;
        case
    }

    fn get(&self, part: &str) -> Value {
        self.preview.get(ADMIN, &route(&self.item, part)).body["spec"].take()
    }

    #[track_caller]
    fn post(&self, path: &str, body: Value) -> Value {
        let mut response = self.preview.send(ADMIN, "POST", path, &body.to_string());
        assert_eq!(response.status, 200, "{path}: {}", response.text);
        response.body["spec"].take()
    }

    #[track_caller]
    fn act(&self, part: &str, body: Value) {
        self.post(&route(&self.item, part), body);
    }

    fn page(&self) -> String {
        let path = format!("/incidents/travel/{}", text(&self.item["name"]));
        self.preview.get(ADMIN, &path).text
    }

    fn show(&self) -> String {
        self.preview.run(ADMIN, &format!("show {}", text(&self.item["number"])))
    }

    fn fix(&self, state: &str) -> Option<Value> {
        let fixes = self.get("/fixes");
        items(&fixes).iter().find(|fix| fix["state"] == state).cloned()
    }

    async fn wait_for_fix(&self, state: &str) -> Value {
        wait_until(state, async || self.fix(state).is_some()).await;
        self.fix(state).unwrap()
    }

    async fn approve(&self) {
        // The request can still be missing, or its fix about to be withdrawn, so each try reads it.
        let is_approved = async || {
            let approval = self.wait_for_fix("WaitingForApproval").await["approval"].take();
            let vote = [json!({"namespace": "travel", "name": approval["name"], "planHash": approval["planHash"]})];
            self.preview.approve(ADMIN, &vote).body["metadata"]["succeeded"] == 1
        };
        wait_until("the vote counts", is_approved).await;
    }
}

#[tokio::test]
async fn resolved_share_claims_no_recovery() {
    let preview = Preview::with_fixes().await;
    let repairs = || preview.get(TEAM, "/api/v1/analytics/mttr").body["items"].take();
    let repairs_before = repairs();
    let path = route(&preview.incident(ADMIN), "/resolve");
    assert_eq!(
        preview
            .send(ADMIN, "POST", &path, r#"{"resolution": "inbox can wait"}"#)
            .status,
        200
    );
    let is_resolved = async || preview.incident(TEAM)["status"]["stage"] == "Resolved";
    wait_until("the share is resolved", is_resolved).await;
    let share = preview.incident(TEAM);
    assert_eq!([&share["ending"], &share["resolvedBy"]], ["Manual", "another team"]);
    assert_eq!(share["status"]["problemPersists"], true);
    assert_eq!(preview.members(TEAM)["down"], 2);
    let page = preview
        .get(TEAM, &format!("/incidents/analytics/{}", text(&share["name"])))
        .text;
    assert!(page.contains("Resolved by another team") && page.contains("still present at the last check"));
    assert!(!page.contains("has recovered") && page.contains("Down when resolved"));
    let timeline = format!("/incidents/analytics/{}?tab=timeline", text(&share["name"]));
    assert!(
        preview
            .get(TEAM, &timeline)
            .text
            .contains("still affected when resolved")
    );
    let shown = preview.run(TEAM, &format!("show {}", text(&share["number"])));
    assert!(
        shown.contains("still present") && !shown.contains(", ended "),
        "{shown}"
    );
    let arguments = json!({"problem": share["name"], "namespace": share["namespace"]});
    for answer in [shown, preview.call(TEAM, "get_problem", &arguments).to_string()] {
        assert!(answer.contains("analytics/clickstream: down when resolved"), "{answer}");
    }
    assert_eq!(repairs(), repairs_before);
    assert_only_own("page", &page);
    assert_only_own("item", &share.to_string());
}

#[tokio::test]
async fn share_keeps_a_resolution_after_the_reopening() {
    let preview = Preview::with_fixes().await;
    let whole = preview.incident(ADMIN);
    let note = r#"{"resolution": "inbox can wait", "reason": "inbox cannot wait"}"#;
    for verb in ["/resolve", "/reopen", "/resolve"] {
        assert_eq!(preview.send(ADMIN, "POST", &route(&whole, verb), note).status, 200);
    }
    let path = route(&preview.incident(TEAM), "/events") + "&pageSize=100";
    let changes = || {
        let events = preview.get(TEAM, &path).body;
        assert_only_own("events", &events.to_string());
        let lines = items(&events).iter().map(|event| text(&event["text"]).to_owned());
        lines
            .filter(|line| line.ends_with("by another team"))
            .collect::<Vec<_>>()
    };
    wait_until("the audit events are stored", async || changes().len() == 3).await;
    assert_eq!(
        changes(),
        [
            "Resolved by another team",
            "Reopened by another team",
            "Resolved by another team"
        ]
    );
}

#[tokio::test]
async fn team_gets_its_own_post_mortem() {
    let preview = Preview::start().await;
    let path = route(&preview.incident(ADMIN), "/resolve");
    preview.send(ADMIN, "POST", &path, r#"{"resolution": "inbox can wait"}"#);
    let of_shares = |key: &str| {
        let list = preview.get(key, "/api/v1/postmortems?pageSize=100").body;
        let is_written = |it: &&Value| text(&it["issueRef"]).starts_with("shared_") && it["summary"].is_string();
        Vec::from_iter(items(&list).iter().filter(is_written).cloned())
    };
    let has_summary = async || of_shares(TEAM).iter().any(|it| it["summary"] != "");
    wait_until("the post-mortem is written", has_summary).await;

    let (share, postmortem) = (preview.incident(TEAM), of_shares(TEAM).remove(0));
    assert_eq!(share["postMortem"], postmortem["name"]);
    assert!(text(&postmortem["impact"]).contains("clickstream"), "{postmortem}");
    assert_only_own("post-mortem", &postmortem.to_string());
    let printed = preview.run(TEAM, &format!("postmortem {}", text(&share["number"])));
    assert!(printed.contains(SHARE_TITLE), "{printed}");
    assert_only_own("terminal", &printed);
    let follow_ups = format!("/api/v1/postmortems/{}/follow-ups", text(&postmortem["name"]));
    let added = preview.send(TEAM, "POST", &follow_ups, r#"{"text": "Pin the sidecar"}"#);
    assert!(added.status < 300, "{}", added.text);
    // No key is limited to the namespace `messaging`.
    assert_eq!(of_shares(ADMIN).len(), 1);
}

#[tokio::test]
#[ignore = "slow: waits for the proof of a fix"]
async fn reopened_incident_shows_healthy_workload() {
    let case = Case::new().await;
    case.act("/resolve", json!({}));
    case.act("/reopen", json!({"reason": "It still fails."}));
    assert_eq!(case.get("")["status"]["endedAt"], Value::Null);
    case.approve().await;
    case.wait_for_fix("Fixed").await;
    wait_until("the outage ends", async || {
        case.get("")["status"]["endedAt"].is_string()
    })
    .await;
    let incident = case.get("");
    let status = &incident["status"];
    assert_eq!([&status["stage"], &status["waitsFor"]], ["Recovering", "Resolution"]);
    assert_eq!(incident["reopened"]["reason"], "It still fails.");
    assert!(case.page().contains("stays open until a person resolves it"));
    let shown = case.show();
    assert!(shown.contains("Status: Healthy, waiting for a person") && shown.contains("Cause was: "));
    assert!(!shown.contains("Advice: "), "{shown}");
    case.act("/resolve", json!({}));
    assert_eq!(case.get("")["status"]["problemPersists"], Value::Null);
}

#[tokio::test]
#[ignore = "slow: waits for the proof of a fix"]
async fn early_undo_starts_second_outage() {
    let case = Case::new().await;
    case.approve().await;
    let fix = case.wait_for_fix("Fixed").await;
    wait_until("the fix resolves", async || case.get("")["ending"] == "Fixed").await;
    let path = format!("/api/v1/remediations/{}/undo?namespace=travel", text(&fix["name"]));
    case.post(&path, json!({}));
    case.approve().await;
    wait_until("the outage is back", async || {
        case.get("")["status"]["endedAt"].is_null()
    })
    .await;
    assert_eq!(case.get("")["status"]["recoveries"].as_array().map(Vec::len), Some(1));
    let is_down = async || case.get("/diagnosis")["replicas"]["ready"] == 0;
    wait_until("the report has no ready pod", is_down).await;
    assert!(case.page().contains("2 outages"));
}

#[tokio::test]
#[ignore = "slow: waits for the proof of a fix"]
async fn reopening_of_healthy_workload_starts_no_outage() {
    let case = Case::new().await;
    case.approve().await;
    wait_until("the fix resolves", async || case.get("")["ending"] == "Fixed").await;
    let ended_at = case.get("")["status"]["endedAt"].take();
    let has_served = async || {
        jiff::Timestamp::now().as_second() > text(&ended_at).parse::<jiff::Timestamp>().unwrap().as_second() + 1
    };
    wait_until("the workload has served", has_served).await;
    case.act("/reopen", json!({"reason": "We still need the cause."}));
    wait_until("it waits", async || case.get("")["status"]["waitsFor"] == "Resolution").await;
    let status = case.get("")["status"].take();
    assert_eq!([&status["endedAt"], &status["recoveries"]], [&ended_at, &Value::Null]);
    let events = case.preview.get(ADMIN, &route(&case.item, "/events")).text;
    assert!(
        events.contains(r#""reopened""#) && !events.contains("relapsed"),
        "{events}"
    );
}

#[tokio::test]
async fn resolution_ends_snooze_and_keeps_assignee() {
    let case = Case::new().await;
    case.act("/snooze", json!({"duration": "2h"}));
    case.act("/assign", json!({"assignee": "Mira"}));
    assert!(case.page().contains("Assigned to Mira") && case.page().contains("Snoozed for"));
    case.act("/resolve", json!({"resolution": "Moved the traffic"}));
    assert_eq!(case.get("")["snoozed"], Value::Null);
    let page = case.page();
    assert!(page.contains("<q>Moved the traffic") && page.contains("Assigned to Mira"));
    assert!(!page.contains("Snoozed for") && !case.show().contains("snoozed"));
}

#[tokio::test]
async fn postmortem_translates_its_problem() {
    let case = Case::new().await;
    case.act("/resolve", json!({}));
    assert!(!case.page().contains("<q>Manually"));
    let path = format!(
        "/api/v1/postmortems/pm-{}?namespace=travel&lang=pt-BR",
        text(&case.item["name"])
    );
    let get = || case.preview.send(ADMIN, "GET", &path, "").body["spec"].take();
    wait_until("it is written", async || get()["translations"]["summary"].is_string()).await;
    let postmortem = get();
    assert!(text(&postmortem["title"]).ends_with("booking-api: falta de memória"));
    assert!(text(&postmortem["translations"]["summary"]).starts_with("booking-api: falta de memória. "));
}

#[tokio::test]
async fn approved_fix_waits_for_no_approval() {
    let case = Case::new().await;
    case.post("/api/v1/fix-settings/freeze", json!({"reason": "Sale"}));
    case.approve().await;
    assert!(text(&case.wait_for_fix("Approved").await["message"]).contains("until the freeze ends"));
    let status = case.get("")["status"].take();
    assert_eq!([&status["stage"], &status["waitsFor"]], ["FixReady", "FixStart"]);
    let waiting = format!("/api/v1/remediations?waiting=true&issue={}", text(&case.item["name"]));
    assert_eq!(case.preview.get(ADMIN, &waiting).body["metadata"]["totalCount"], 0);
    for path in ["/?namespace=travel", "/incidents?resource=booking-api"] {
        assert!(case.preview.get(ADMIN, path).text.contains("Fix approved"), "{path}");
    }
    assert!(case.show().contains("Status: Fix approved"));
}
