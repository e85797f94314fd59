//! The shared incident of the preview: its members, their fixes, and the share of one team.

mod acknowledgements;
mod lists;
mod states;

use crate::preview::{VIEWER_KEY, binary};
use opsdeck_testkit::{
    client::{self, TestResponse},
    mcp,
    process::ServerProcess,
    wait::wait_until,
};
use serde_json::{Value, json};
use std::process::Command;

const ADMIN: &str = "preview";
/// An operator of the namespace `analytics`.
const TEAM: &str = "preview-team";
const SHARE_TITLE: &str = "logship 2.0 broke 2 workloads in analytics";
/// Only the whole incident has these words.
const FOREIGN: [&str; 6] = ["messaging", "inbox", "/digest", "\"digest\"", "broke 4", "2 namespaces"];

struct Preview(ServerProcess);

impl Preview {
    async fn start() -> Self {
        let args = ["preview", "--samples", "own", "--rate-limit-key", "100000"];
        Self(ServerProcess::start(Command::new(binary()).args(args)).await)
    }

    async fn with_fixes() -> Self {
        let preview = Self::start().await;
        wait_until("each member has a fix", async || preview.members(ADMIN)["waiting"] == 4).await;
        // The controller creates the request of a waiting fix a moment later.
        for member in items(&preview.members(ADMIN)) {
            let (namespace, name) = (&member["fix"]["namespace"], &member["fix"]["approval"]["name"]);
            let path = format!("/api/v1/approvals/{}?namespace={}", text(name), text(namespace));
            wait_until(&path, async || preview.send(ADMIN, "GET", &path, "").status == 200).await;
        }
        preview
    }

    fn send(&self, key: &str, method: &str, path: &str, body: &str) -> TestResponse {
        client::send(self.0.address, method, path, &[("x-api-key", key)], body).unwrap()
    }

    #[track_caller]
    fn get(&self, key: &str, path: &str) -> TestResponse {
        let response = self.send(key, "GET", path, "");
        assert_eq!(response.status, 200, "{path}: {}", response.text);
        response
    }

    /// Returns the only shared incident that a key lists.
    fn incident(&self, key: &str) -> Value {
        let list = self.get(key, "/api/v1/incidents?pageSize=100").body;
        let shared = Vec::from_iter(items(&list).iter().filter(|it| it["shared"].is_object()));
        assert_eq!(shared.len(), 1, "{list}");
        shared[0].clone()
    }

    fn members(&self, key: &str) -> Value {
        self.get(key, &route(&self.incident(key), "/members")).body["spec"].take()
    }

    /// Returns the sorted names of the members whose fix has no approval. It reads the votes,
    /// because the controller changes the state of a fix a moment later.
    fn unapproved(&self) -> Vec<String> {
        let members = self.members(ADMIN);
        let unapproved = (items(&members).iter()).filter(|it| it["fix"]["approval"]["approvedBy"] == json!([]));
        let mut names: Vec<_> = unapproved.map(|it| text(&it["resource"]["name"]).to_owned()).collect();
        names.sort();
        names
    }

    /// Returns the item of a bulk approval for the fix of a workload.
    fn vote(&self, workload: &str) -> Value {
        let members = self.members(ADMIN);
        let member = items(&members).iter().find(|it| it["resource"]["name"] == workload);
        let fix = &member.unwrap()["fix"];
        json!({"namespace": fix["namespace"], "name": fix["approval"]["name"], "planHash": fix["approval"]["planHash"]})
    }

    fn approve(&self, key: &str, votes: &[Value]) -> TestResponse {
        let body = json!({"items": votes, "approver": "Ana"});
        self.send(key, "POST", "/api/v1/approvals/bulk", &body.to_string())
    }

    fn call(&self, key: &str, tool: &str, arguments: &Value) -> Value {
        let headers = [("x-api-key", key), ("accept", mcp::ACCEPT)];
        let response = client::send(self.0.address, "POST", "/mcp", &headers, &mcp::call(tool, arguments));
        mcp::answer(&response.unwrap().body).unwrap()
    }

    /// Returns standard output, followed by standard error.
    #[track_caller]
    fn run(&self, key: &str, line: &str) -> String {
        let mut command = Command::new(binary());
        command.env_clear().env("OPSDECK_API_KEY", key);
        command.env("OPSDECK_SERVER", format!("http://{}", self.0.address));
        let output = command.args(line.split(' ')).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        // Long lines are wrapped.
        Vec::from_iter(printed.split_whitespace()).join(" ")
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn items(list: &Value) -> &[Value] {
    list["items"].as_array().unwrap()
}

fn route(incident: &Value, part: &str) -> String {
    let [name, namespace] = ["name", "namespace"].map(|key| text(&incident[key]));
    format!("/api/v1/incidents/{name}{part}?namespace={namespace}")
}

#[track_caller]
fn assert_only_own(source: &str, answer: &str) {
    let found = FOREIGN.into_iter().find(|word| answer.contains(word));
    assert_eq!(found, None, "{source}: {answer}");
}

#[tokio::test]
async fn members_have_team_state_and_fix() {
    let preview = Preview::with_fixes().await;
    let members = preview.members(VIEWER_KEY);
    assert_eq!([&members["down"], &members["waiting"], &members["owners"]], [4, 4, 2]);
    assert_eq!(preview.unapproved(), ["clickstream", "digest", "inbox", "statements"]);
    for member in items(&members) {
        let is_of_data = member["resource"]["namespace"] == "analytics";
        assert_eq!(member["owner"], if is_of_data { "data" } else { "platform" });
        assert!(member["recoveredAt"].is_null(), "{member}");
        assert_eq!(member["replicas"], json!({"ready": 0, "desired": 1}));
        assert_eq!(
            member["error"],
            r#"FATAL config: unknown field "flush_ms" in /etc/logship.yaml"#
        );
        let title = format!("Roll back logship in {} to 1.9", text(&member["resource"]["name"]));
        assert_eq!(member["fix"]["title"], title);
    }
    // This fix has a remark, so it follows those that can be selected in bulk.
    let last_page = route(&preview.incident(ADMIN), "/members") + "&pageSize=3&page=2";
    let last_page = preview.get(ADMIN, &last_page).body["spec"].take();
    assert_eq!((items(&last_page).len(), &last_page["down"]), (1, &json!(4)));
    assert_eq!(last_page["items"][0]["resource"]["name"], "statements");
}

#[tokio::test]
async fn bulk_approval_refuses_each_fix_alone() {
    let preview = Preview::with_fixes().await;
    let mut votes = ["statements", "inbox", "clickstream"].map(|name| preview.vote(name));
    assert_eq!(preview.approve(VIEWER_KEY, &votes).status, 403);
    votes[0]["planHash"] = votes[2]["planHash"].clone();
    let result = preview.approve(TEAM, &votes).body;
    let codes = Vec::from_iter(items(&result).iter().map(|it| it["code"].as_u64().unwrap()));
    assert_eq!(codes, [409, 404, 200], "{result}");
    assert_eq!(preview.unapproved(), ["digest", "inbox", "statements"]);
}

#[tokio::test]
async fn share_recovers_before_other_teams() {
    let preview = Preview::with_fixes().await;
    let votes = ["clickstream", "statements"].map(|name| preview.vote(name));
    assert_eq!(preview.approve(TEAM, &votes).body["metadata"]["succeeded"], 2);
    wait_until("the team has recovered", async || preview.members(TEAM)["down"] == 0).await;
    assert_eq!(preview.members(ADMIN)["down"], 2);
    let summary = preview.incident(TEAM)["causeSummary"].take();
    assert_eq!(summary, "These workloads failed after a change.");
    assert_eq!(preview.incident(ADMIN)["description"], "logship 2.0 broke 4 workloads");
}

#[tokio::test]
async fn admin_lists_no_share() {
    let preview = Preview::start().await;
    let whole = preview.incident(ADMIN);
    assert_eq!(whole["description"], "logship 2.0 broke 4 workloads");
    assert_eq!(whole["shared"]["count"], 4);
    for path in [
        "/",
        "/incidents",
        "/wallboard",
        "/api/v1/overview",
        "/api/v1/incidents?format=csv",
        "/api/v1/aiinsights?pageSize=100",
        "/api/v1/search?q=logship",
    ] {
        let answer = preview.get(ADMIN, path).text;
        assert!(!answer.contains(SHARE_TITLE), "{path}");
        assert!(!answer.contains(text(&preview.incident(TEAM)["name"])), "{path}");
    }
}

#[tokio::test]
async fn link_of_share_opens_whole_incident() {
    let preview = Preview::start().await;
    let (whole, share) = (preview.incident(ADMIN), preview.incident(TEAM));
    let page = |it: &Value| format!("/incidents/{}/{}?tab=why", text(&it["namespace"]), text(&it["name"]));
    let response = preview.send(ADMIN, "GET", &page(&share), "");
    assert_eq!(response.status, 303);
    assert_eq!(response.header("location"), Some(page(&whole).as_str()));
    assert_eq!(
        preview.get(ADMIN, &route(&share, "")).body["spec"]["name"],
        whole["name"]
    );
    assert_eq!(
        preview.send(ADMIN, "POST", &route(&share, "/resolve"), "{}").status,
        404
    );
    assert_only_own("why", &preview.get(TEAM, &page(&share)).text);
}

#[tokio::test]
async fn shared_incident_is_named_by_content() {
    let preview = Preview::start().await;
    let whole = preview.incident(ADMIN);
    let overview = preview.get(ADMIN, "/api/v1/overview").body;
    let lanes = overview["spec"]["activity"]["incidents"].as_array().unwrap();
    assert!(lanes.iter().any(|it| it["title"] == whole["description"]), "{overview}");
    let page = format!("/incidents/{}/{}", text(&whole["namespace"]), text(&whole["name"]));
    let html = preview.get(ADMIN, &page).text;
    assert!(html.contains(r#"<b class="name">logship 2.0"#), "{html}");
    let html = preview.get(ADMIN, &format!("{page}?tab=timeline")).text;
    assert!(html.contains("Timeline · logship 2.0 broke 4 workloads"), "{html}");
    let shown = preview.run(ADMIN, &format!("show {}", text(&whole["name"])));
    assert!(shown.contains(", 4 workloads, began"), "{shown}");
}

#[tokio::test]
async fn member_lists_its_own_change() {
    let preview = Preview::start().await;
    for (key, count) in [(ADMIN, 4), (TEAM, 2)] {
        let name = preview.incident(key)["name"].take();
        let list = preview.get(key, "/api/v1/workloads?health=Failing").body;
        let members: Vec<_> = items(&list)
            .iter()
            .filter(|it| it["incident"]["name"] == name)
            .collect();
        assert_eq!(members.len(), count, "{list}");
        for member in members {
            assert_eq!(member["lastChange"]["resource"]["name"], member["name"]);
        }
    }
}

#[tokio::test]
async fn workload_page_links_its_incident() {
    let preview = Preview::start().await;
    for key in [ADMIN, TEAM] {
        let list = preview
            .get(key, "/api/v1/workloads?health=Failing&health=Affected")
            .body;
        assert!(items(&list).len() >= 2, "{list}");
        for workload in items(&list) {
            let path = |base, it: &Value| format!("/{base}/{}/{}", text(&it["namespace"]), text(&it["name"]));
            let page = path("workloads", workload) + "?kind=Deployment";
            let html = preview.get(key, &page).text;
            assert!(html.contains(&path("incidents", &workload["incident"])), "{page}");
            assert!(!html.contains("No incidents."), "{page}");
        }
    }
}

#[tokio::test]
async fn team_lists_only_its_share() {
    let preview = Preview::start().await;
    let share = preview.incident(TEAM);
    assert_eq!([&share["description"], &share["namespace"]], [SHARE_TITLE, "analytics"]);
    assert_eq!(share["shared"]["count"], 2);
    assert_eq!(share["shared"]["workloads"], json!(["clickstream", "statements"]));
    assert!(text(&share["shared"]["error"]).contains("flush_ms"), "{share}");
    assert_eq!(preview.members(TEAM)["down"], 2);
    for path in [
        "/",
        "/incidents",
        "/wallboard",
        &format!("/incidents/analytics/{}", text(&share["name"])),
        "/api/v1/incidents",
        "/api/v1/incidents?format=csv",
        "/api/v1/overview",
    ] {
        let answer = preview.get(TEAM, path).text;
        let is_shown = answer.contains(text(&share["name"])) || answer.contains(SHARE_TITLE);
        assert!(is_shown, "{path}: {answer}");
        assert_only_own(path, &answer);
    }
    for line in ["incidents", "show clickstream"] {
        let output = preview.run(TEAM, line);
        assert!(output.contains("logship 2.0 broke 2"), "{line}: {output}");
        assert_only_own(line, &output);
    }
}

#[tokio::test]
async fn no_route_of_share_names_others() {
    let preview = Preview::with_fixes().await;
    let (whole, share) = (preview.incident(ADMIN), preview.incident(TEAM));
    let reads = crate::openapi_validation::readable_paths().into_iter();
    for part in reads.filter_map(|path| path.strip_prefix("/incidents/{name}")) {
        let response = preview.send(TEAM, "GET", &route(&share, part), "");
        assert_ne!(response.status, 500, "{part}: {}", response.text);
        assert_only_own(part, &response.text);
    }
    for list in ["approvals", "remediations", "aiinsights", "audit", "workloads"] {
        assert_only_own(list, &preview.get(TEAM, &format!("/api/v1/{list}?pageSize=100")).text);
    }
    let hidden = preview.send(TEAM, "GET", &route(&whole, "/members"), "");
    assert_eq!(hidden.status, 404);
    assert!(hidden.text.contains("incident not found"), "{}", hidden.text);
    assert_eq!(preview.send(TEAM, "POST", &route(&share, "/resolve"), "{}").status, 403);
}

#[tokio::test]
async fn agent_lists_workloads_in_its_scope() {
    let preview = Preview::start().await;
    let problem = |key| {
        let incident = preview.incident(key);
        let arguments = json!({"problem": incident["name"], "namespace": incident["namespace"]});
        preview.call(key, "get_problem", &arguments)
    };
    let (whole, share) = (problem(ADMIN), problem(TEAM));
    assert_eq!(
        [&whole, &share].map(|it| it["workloads"].as_array().unwrap().len()),
        [4, 2]
    );
    assert!(
        share["workloads"].to_string().contains("analytics/clickstream: down"),
        "{share}"
    );
    let listed = preview.call(TEAM, "list_problems", &json!({})).to_string();
    assert!(listed.contains(text(&preview.incident(TEAM)["name"])), "{listed}");
    assert_only_own("MCP", &format!("{listed} {share}"));
}

#[tokio::test]
async fn terminal_approves_plain_fixes_together() {
    let preview = Preview::with_fixes().await;
    let whole = preview.incident(ADMIN);
    let name = text(&whole["name"]);
    let shown = preview.run(ADMIN, &format!("show {name}"));
    assert!(
        shown.contains("messaging/inbox: down, 0/1 ready, team platform"),
        "{shown}"
    );
    preview.run(ADMIN, &format!("approve {name} --dry-run"));
    assert_eq!(preview.unapproved().len(), 4);
    let output = preview.run(ADMIN, &format!("approve {name} --yes"));
    assert_eq!(output.matches("your approval is recorded").count(), 3, "{output}");
    assert!(output.contains("opsdeck approve statements -n analytics"), "{output}");
    assert_eq!(preview.unapproved(), ["statements"]);
}

#[tokio::test]
async fn terminal_approves_only_the_named_workload() {
    let preview = Preview::with_fixes().await;
    assert_only_own("approve", &preview.run(TEAM, "approve statements --yes"));
    preview.run(ADMIN, "approve inbox -n messaging --yes");
    assert_eq!(preview.unapproved(), ["clickstream", "digest"]);
}

/// Returns the lines of the short history of an incident.
fn history(preview: &Preview, key: &str, incident: &Value) -> Vec<String> {
    let events = preview
        .get(key, &(route(incident, "/events") + "&machinery=false&pageSize=100"))
        .body;
    items(&events)
        .iter()
        .map(|event| text(&event["text"]).to_owned())
        .collect()
}

#[tokio::test]
#[ignore = "slow: waits for the proof of a fix"]
async fn history_and_postmortem_have_member_fixes() {
    const WORKLOADS: [&str; 4] = ["clickstream", "statements", "digest", "inbox"];
    let preview = Preview::with_fixes().await;
    let (whole, share) = (preview.incident(ADMIN), preview.incident(TEAM));
    preview.send(
        ADMIN,
        "POST",
        &route(&whole, "/comment"),
        r#"{"text": "Ask messaging"}"#,
    );
    wait_until("all are approved", async || {
        let waiting = preview.unapproved();
        preview.approve(ADMIN, &Vec::from_iter(waiting.iter().map(|name| preview.vote(name))));
        waiting.is_empty()
    })
    .await;
    let count = |lines: &[String], start: &str| lines.iter().filter(|line| line.starts_with(start)).count();
    let is_done = async || count(&history(&preview, ADMIN, &whole), "Fix completed: Roll back logship") == 4;
    wait_until("all fixes have worked", is_done).await;
    let of_team = history(&preview, TEAM, &share);
    for step in ["Fix proposed: ", "Fix applied: ", "Fix completed: "] {
        assert_eq!(count(&of_team, step), 2, "{step} in {of_team:#?}");
    }
    assert_only_own(
        "events",
        &preview.get(TEAM, &(route(&share, "/events") + "&pageSize=100")).text,
    );

    preview.send(ADMIN, "POST", &route(&whole, "/resolve"), "{}");
    let path = format!("/api/v1/postmortems/pm-{}?namespace=default", text(&whole["name"]));
    let summary = || preview.send(ADMIN, "GET", &path, "").body["spec"]["events"].is_array();
    wait_until("the post-mortem is written", async || summary()).await;
    let markdown = preview.run(ADMIN, &format!("postmortem {}", text(&whole["number"])));
    let shown = preview.run(ADMIN, &format!("show {}", text(&whole["number"])));
    let problem = preview.call(
        ADMIN,
        "get_problem",
        &json!({"problem": whole["name"], "namespace": "default"}),
    );
    assert!(
        markdown.contains("It began after kubectl-set changed 4 workloads: container logship"),
        "{markdown}"
    );
    assert!(
        markdown.contains("Affected workloads (4): Deployment analytics/clickstream, "),
        "{markdown}"
    );
    for name in WORKLOADS {
        let title = format!("Roll back logship in {name} to 1.9");
        for part in [
            format!("Fix: {title}. Approved by preview."),
            format!("Fix approved by preview: {title}"),
        ] {
            assert!(markdown.contains(&part), "{part} in {markdown}");
        }
        for view in [&markdown, &shown, &problem["history"].to_string()] {
            assert!(view.contains(&format!("Fix completed: {title}")), "{title} in {view}");
        }
    }
}

#[tokio::test]
async fn vote_on_new_fix_awaits_its_request() {
    let preview = Preview::start().await;
    wait_until("each member has a fix", async || preview.members(ADMIN)["waiting"] == 4).await;
    let vote = preview.vote("digest");
    let mut unknown = vote.clone();
    unknown["name"] = json!("approval-unknown");
    let result = preview.approve(ADMIN, &[vote, unknown]).body;
    assert_eq!(result["metadata"]["succeeded"], 1, "{result}");
    assert_eq!(result["items"][1]["code"], 404, "{result}");
}

#[tokio::test]
async fn undo_after_resolution_names_its_incident() {
    let preview = Preview::with_fixes().await;
    let (whole, vote) = (preview.incident(ADMIN), preview.vote("digest"));
    assert_eq!(preview.approve(ADMIN, &[vote]).status, 200);
    let fix = || {
        let members = preview.get(ADMIN, &route(&whole, "/members")).body["spec"].take();
        items(&members)
            .iter()
            .find(|member| member["resource"]["name"] == "digest")
            .unwrap()["fix"]
            .clone()
    };
    wait_until("the fix has worked", async || fix()["state"] == "Fixed").await;
    let path =
        |part: &str, fix: &Value| format!("/api/v1/remediations/{}{part}?namespace=messaging", text(&fix["name"]));
    let applied = fix();
    let resolved = preview.send(ADMIN, "POST", &route(&whole, "/resolve"), "{}").body;
    let is_later = async || jiff::Timestamp::now().to_string()[..19] > text(&resolved["spec"]["resolvedAt"])[..19];
    wait_until("the next second", is_later).await;

    let undo = preview.send(ADMIN, "POST", &path("/undo", &applied), "{}").body["spec"].take();
    let applied = preview.get(ADMIN, &path("/fix", &applied)).body["spec"].take();
    assert_eq!(
        (&applied["canUndo"], &applied["pendingUndo"]),
        (&json!(false), &undo["name"])
    );
    assert_eq!(fix()["name"], undo["name"], "the table offers the undo");
    let approval = format!(
        "/api/v1/approvals/{}?namespace=messaging",
        text(&undo["approval"]["name"])
    );
    assert_eq!(
        preview.get(ADMIN, &approval).body["spec"]["issue"]["name"],
        whole["name"]
    );
    // The undo shares its row with the fixes of the other members, until those are withdrawn.
    let list = || preview.get(ADMIN, "/approvals").text;
    wait_until("the undo has a row", async || list().contains(text(&undo["title"]))).await;
    assert!(!list().contains("of part."));
    let proposed = format!("Fix proposed by preview: {}", text(&undo["title"]));
    assert!(history(&preview, ADMIN, &whole).contains(&proposed));
}
