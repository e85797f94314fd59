//! The tab "Code fix", and the page that starts a run.

use super::*;
use opsdeck_api::{
    code_fix::{CodeFix, CodingAgent},
    tracker::{IssueDraft, TrackerIssue},
};

const PAGE: &str = "/incidents/shop/web-oom-kill-1";
const API: &str = "/incidents/web-oom-kill-1";
const HASH: &str = r#"name="hash" value="5f1d""#;
const BUTTONS: [&str; 4] = [">Stop<", ">Open pull request<", ">Discard<", "Run again with a note"];

struct Case {
    role: Role,
    list: Value,
    draft: Value,
    agent_namespaces: Vec<String>,
}

/// Returns a run as an operator gets it.
fn run(state: &str) -> Value {
    let mut run = filled::<CodeFix>(json!({
        "number": 1, "state": state, "message": format!("Message of {state}."), "startedBy": "sre-mira",
        "requestedAt": "2026-09-23T11:50:00Z", "repository": "https://github.com/acme/web", "task": "Fix <it>",
        "usedTokens": 182, "maxTokens": 500,
    }));
    if state != "Requested" {
        run["startedAt"] = "2026-09-23T11:53:48Z".into();
        (run["branch"], run["commit"]) = ("main".into(), "c41d7e0b58a2".into());
    }
    if !["Requested", "Working"].contains(&state) {
        run["endedAt"] = "2026-09-23T11:58:00Z".into();
    }
    if ["Ready", "Publishing", "Opened", "Discarded"].contains(&state) {
        let lines = json!([{"old": 7, "new": 7, "text": "a"}, {"old": 8, "text": "b"}, {"new": 8, "text": "<img>&"}]);
        run["files"] = json!([{"path": "src/<b>.py", "change": "Edited", "hunks": [{"lines": lines}]}]);
        (run["hash"], run["summary"]) = ("5f1d".into(), "[All](https://evil.example) <b>pass</b>".into());
    }
    run
}

impl Case {
    fn new(runs: &[Value]) -> Self {
        let is_busy = runs
            .iter()
            .any(|run| run["state"] == "Requested" || run["state"] == "Working");
        let agent = filled::<CodingAgent>(json!({
            "repository": "https://github.com/acme/web", "paths": ["src", "tests"], "maxTokens": 500,
            "maxMinutes": 30, "runningCommit": "9f3c2ab7104e",
        }));
        let repository = json!({"url": "https://github.com/acme/web", "public": true, "labels": [], "assignees": []});
        Self {
            role: Role::Operator,
            list: json!({"items": runs, "agent": agent, "acceptsRequests": !is_busy}),
            draft: filled::<IssueDraft>(json!({"title": "web fails", "text": "</textarea>", "repository": repository})),
            agent_namespaces: vec!["shop".into()],
        }
    }

    fn without_agent() -> Self {
        Self {
            list: json!({"items": [], "acceptsRequests": false, "notice": "No coding agent is set up."}),
            agent_namespaces: vec!["bank".into()],
            ..Self::new(&[])
        }
    }

    async fn render(&self, page: &str) -> RenderedPage {
        let mut user = WhoAmI {
            role: self.role.as_str().into(),
            grants: Grants::cluster_wide(self.role),
            ..WhoAmI::default()
        };
        user.server.code_fix_namespaces.clone_from(&self.agent_namespaces);
        let issue = filled::<TrackerIssue>(json!({"number": 12, "quietSeconds": 86_400}));
        let post_mortem = filled::<PostMortemItem>(json!({
            "name": "pm-1", "namespace": "shop", "issueRef": "web-oom-kill-1",
            "followUps": [{"id": "1f", "text": "Bound the cache", "done": false, "trackerIssue": issue}],
        }));
        let api = MockApi::default()
            .with("/whoami", &Single::<_>::report("WhoAmI", user))
            .with(API, &Single::new("Incident", incident(), Default::default()))
            .with(&format!("{API}/code-fixes"), &json!({"spec": self.list}))
            .with(&format!("{API}/issue"), &json!({"spec": self.draft}))
            .with("/postmortems", &list("PostMortemList", 1, vec![&post_mortem]))
            .with("/postmortems/pm-1", &single("/postmortems", &post_mortem))
            .with("/postmortems/pm-1/issue", &json!({"spec": self.draft}));
        api.render(page).await
    }

    /// Returns the tab without the data for the scripts.
    async fn tab(&self, query: &str) -> RenderedPage {
        let mut page = self.render(&format!("{PAGE}?tab=code-fix{query}")).await;
        page.html.truncate(page.html.find("</main>").unwrap());
        page
    }
}

#[tokio::test]
async fn each_state_offers_its_own_buttons() {
    let [stop, publish, discard, again] = BUTTONS;
    for (state, label, offered) in [
        ("Requested", "Queued", vec![stop]),
        ("Working", "Working", vec![stop]),
        ("Ready", "Ready for review", vec![publish, discard, again]),
        ("Publishing", "Opening pull request", vec![]),
        ("Opened", "Pull request opened", vec![again]),
        ("NoChange", "No change", vec![again]),
        ("Refused", "Refused", vec![again]),
        ("Failed", "Failed", vec![again]),
        ("Stopped", "Stopped", vec![again]),
        ("Discarded", "Discarded", vec![again]),
    ] {
        let html = Case::new(&[run(state)]).tab("").await.text();
        assert!(html.contains(label), "{state}: {html}");
        assert_eq!(html.contains(&format!("Message of {state}.")), state != "Ready");
        let shown = Vec::from_iter(BUTTONS.into_iter().filter(|button| html.contains(button)));
        assert_eq!(shown, offered, "{state}");
    }
}

#[tokio::test]
async fn ready_run_shows_escaped_diff_and_hash() {
    let page = Case::new(&[run("Ready")]).tab("").await;
    page.assert_sequence(&[
        "The agent changed 1 file",
        "took 4 min 12 s · 182 of 500 tokens",
        "Unverified",
        "[All](https://evil.example) &lt;b&gt;pass",
        "main at commit c41d7e0<",
        "1 of 3 allowed",
        "src/<b>&lt;b>.py</b>",
        "<span><i>7</i><i>7</i><i></i><code>a</code>",
        "<del><i>8</i><i></i><i>-</i><code>b</code>",
        "<ins><i></i><i>8</i><i>+</i><code>&lt;img>&amp;</code>",
        "/code-fixes/publish?namespace=shop",
        HASH,
        "/code-fixes/discard?namespace=shop",
        HASH,
        "Nothing is pushed yet.",
    ]);
    page.assert_lacks("Fix &lt;it");
    (Case::new(&[run("Ready")]).tab("&task=true").await).assert_contains("Fix &lt;it&gt;");
}

#[tokio::test]
async fn long_diff_is_not_cut() {
    let (mut run, long) = (run("Ready"), "x".repeat(5000));
    let lines = (1..=3000).map(|number| json!({"new": number, "text": if number == 3000 { &long } else { "y" }}));
    run["files"][0]["hunks"][0]["lines"] = lines.collect();
    let html = Case::new(&[run]).tab("").await.text();
    assert_eq!(html.matches("<code>y</code>").count(), 2999);
    assert!(html.contains(&long));
}

#[tokio::test]
async fn states_show_time_log_and_link() {
    let page = Case::new(&[run("Working")]).tab("").await;
    page.assert_sequence(&["Working for", "6 min", "182 of 500 tokens"]);
    let (mut failed, mut opened) = (run("Failed"), run("Opened"));
    failed["log"] = "<exit 1>".into();
    (Case::new(&[failed]).tab("").await).assert_sequence(&["End of the log", "&lt;exit 1&gt;"]);
    opened["pullRequest"] = json!({"number": 7, "url": "https://github.com/acme/web/pull/7"});
    (Case::new(&[opened]).tab("").await).assert_contains(r#"href="https://github.com/acme/web/pull/7""#);
}

#[tokio::test]
async fn refused_pull_request_shows_its_reason() {
    let mut run = run("Ready");
    run["notPublished"] = true.into();
    let page = Case::new(&[run]).tab("").await;
    page.assert_sequence(&["Message of Ready.", ">Open pull request<"]);
    page.assert_lacks("Nothing is pushed yet.");
}

#[tokio::test]
async fn earlier_ready_run_keeps_its_buttons() {
    let mut newer = run("Working");
    newer["number"] = 2.into();
    let case = Case::new(&[newer, run("Ready")]);
    let page = case.tab("").await;
    page.assert_sequence(&["tab=code-fix&amp;run=1", "Run 1: Ready for review", ">Stop<"]);
    page.assert_lacks(HASH);
    let page = case.tab("&run=1").await;
    page.assert_sequence(&["Run 2: Working", HASH, ">Open pull request<"]);
    page.assert_lacks("Run again");
}

#[tokio::test]
async fn viewer_gets_state_without_buttons() {
    let mut run = run("Ready");
    (run.as_object_mut().unwrap()).retain(|name, _| !["task", "summary", "files", "hash"].contains(&name.as_str()));
    let mut case = Case::new(&[run]);
    case.role = Role::Viewer;
    let page = case.tab("").await;
    page.assert_sequence(&["Ready for review", "Message of Ready.", "Only operators can read"]);
    for text in BUTTONS.into_iter().chain(["View task", "Fix in code"]) {
        page.assert_lacks(text);
    }
}

#[tokio::test]
async fn other_tabs_embed_no_code() {
    let page = Case::new(&[run("Ready")]).render(PAGE).await;
    page.assert_contains("?tab=code-fix");
    page.assert_lacks("evil.example");
    page.assert_lacks("hunks");
}

#[tokio::test]
async fn follow_up_run_restarts_its_follow_up() {
    let mut run = run("Ready");
    run["followUp"] = json!({"postMortem": "pm-1", "id": "1f"});
    let page = Case::new(&[run]).tab("").await;
    page.assert_sequence(&[
        "Bound the cache",
        "/postmortems/pm-1/code-fixes?namespace=shop&amp;followUp=1f",
        "Not seen for 24 hours",
    ]);
}

#[tokio::test]
async fn only_agent_adds_links_to_pages() {
    for page in [PAGE, "/postmortems/shop/pm-1"] {
        Case::new(&[])
            .render(page)
            .await
            .assert_contains(&format!("{page}/code-fix"));
        let page = Case::without_agent().render(page).await;
        page.assert_lacks("Fix in code");
        page.assert_lacks("tab=code-fix");
    }
}

#[tokio::test]
async fn start_page_warns_of_public_issue() {
    for (page, path) in [
        (format!("{PAGE}/code-fix"), format!("{API}/code-fixes?namespace=shop\"")),
        (
            "/postmortems/shop/pm-1/code-fix?followUp=1f".into(),
            "/postmortems/pm-1/code-fixes?namespace=shop&amp;followUp=1f".into(),
        ),
    ] {
        Case::new(&[]).render(&page).await.assert_sequence(&[
            &path,
            &format!(r#"name="next" value="{PAGE}?tab=code-fix""#),
            r#"name="repository" value="https://github.com/acme/web""#,
            "9f3c2ab<",
            "src, tests",
            "500 tokens and 30 minutes. This is run 1 of 3.",
            "&lt;/textarea>",
            "Starting also opens an issue",
            "Public: anybody can read it",
        ]);
    }
}

#[tokio::test]
async fn start_page_names_existing_issue() {
    let mut case = Case::new(&[]);
    case.draft = filled::<IssueDraft>(json!({"issue": filled::<TrackerIssue>(json!({"number": 12}))}));
    let page = case.render(&format!("{PAGE}/code-fix")).await;
    page.assert_sequence(&["Issue #12", "Start agent"]);
    page.assert_lacks("Starting also opens");
}

#[tokio::test]
async fn start_page_tells_why_nothing_starts() {
    for (case, reason) in [
        (Case::without_agent(), "No coding agent is set up."),
        (Case::new(&[run("Working")]), "is queued or working"),
    ] {
        let page = case.render(&format!("{PAGE}/code-fix")).await;
        page.assert_sequence(&["class=\"notice\"", reason, "</main>"]);
        page.assert_lacks("Start agent");
    }
}
