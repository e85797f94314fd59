//! Lists, reports and the search show a shared incident and its fixes by the same words.

use super::{ADMIN, Preview, TEAM, assert_only_own, items, text};
use serde_json::Value;

impl Preview {
    async fn with_requests() -> Self {
        let preview = Self::with_fixes().await;
        let has_all = async || preview.count("audit?type=approval_requested") == 9;
        super::wait_until("each fix has asked for approval", has_all).await;
        preview
    }

    fn api(&self, key: &str, path: &str) -> Value {
        self.get(key, &format!("/api/v1/{path}")).body
    }

    fn count(&self, list: &str) -> u64 {
        let list = self.api(ADMIN, &format!("{list}&match=shown&strict=true"));
        list["metadata"]["totalCount"].as_u64().unwrap()
    }
}

#[tokio::test]
async fn shared_fixes_show_the_callers_incident() {
    let preview = Preview::with_requests().await;
    for key in [ADMIN, TEAM] {
        let incident = preview.incident(key);
        let fixes = preview.api(key, "remediations?namespace=analytics&q=logship");
        let events = preview.api(key, "audit?namespace=analytics&type=remediation_proposed");
        assert_eq!((items(&fixes).len(), items(&events).len()), (2, 2));
        for item in items(&fixes).iter().chain(items(&events)) {
            assert_eq!(item["issueTitle"], incident["description"]);
        }
        assert_eq!(fixes["items"][0]["sharedIssue"]["name"], incident["name"]);

        let found = preview.api(key, "search?dashboard=true&q=logship");
        assert_eq!(items(&found).len(), 1, "{found}");
        let detail = text(&found["items"][0]["display"]["detail"]);
        assert!(
            detail.starts_with(&format!("{} · analytics", text(&incident["number"]))),
            "{detail}"
        );
    }
    for path in ["/audit", "/remediations?waiting=all", "/search?q=logship"] {
        assert_only_own(path, &preview.get(TEAM, path).text);
    }
}

#[tokio::test]
async fn shared_title_is_translated_everywhere() {
    let preview = Preview::with_requests().await;
    for (path, title) in [
        ("approvals?namespace=messaging", "/issueTitle"),
        ("remediations?namespace=messaging", "/issueTitle"),
        ("audit?namespace=messaging", "/issueTitle"),
        ("search?dashboard=true&q=logship", "/display/label"),
    ] {
        let list = preview.api(ADMIN, &format!("{path}&lang=pt-BR"));
        let title = text(list["items"][0].pointer(title).unwrap());
        assert!(title.starts_with("logship 2.0 quebrou 4"), "{path}: {title}");
    }
}

#[tokio::test]
async fn reports_count_like_their_lists() {
    let preview = Preview::with_requests().await;
    let report = |path: &str| preview.api(ADMIN, &format!("analytics/{path}"))["spec"].take();
    assert_eq!(preview.count("incidents?namespace=messaging"), 1);
    assert_eq!(report("summary?namespace=messaging&match=shown")["totalIssues"], 1);
    assert_eq!(report("summary?namespace=messaging")["totalIssues"], 0);
    for filter in ["namespace=messaging", "owner=data"] {
        let review = report(&format!("review?{filter}&match=shown"));
        assert_eq!(review["periods"][0]["figures"]["incidents"], 1, "{filter}");
    }
    // The preview stores its past events at its start.
    let compliance = report("compliance?namespace=analytics&match=shown");
    let from = text(&compliance["Period"]["Start"]);
    let listed = preview.count(&format!("audit?namespace=analytics&from={from}"));
    assert_eq!(compliance["AuditSummary"]["TotalEvents"], listed, "{compliance}");
}

#[tokio::test]
async fn filters_accept_the_shown_words() {
    let preview = Preview::with_requests().await;
    let number = preview.incident(ADMIN)["number"].take();
    let number = text(&number);
    let serial = number.rsplit('-').next().unwrap();
    for (list, count) in [
        ("incidents?open=true&cause=out+of+memory", 1),
        ("incidents?open=true&cause=Falta+de+mem%C3%B3ria", 1),
        ("incidents?open=true&cause=OutOfMemory", 1),
        ("incidents?cause=database+login+fails", 1),
        ("incidents?cause=nothing", 0),
        ("incidents?q=travel/tickets", 1),
        ("incidents?q=deploy/tickets", 1),
        (&format!("incidents?resource=inbox&q=%23{serial}"), 1),
        ("incidents?q=booking+memoria&lang=pt-BR", 1),
        ("approvals?q=logship", 4),
        (&format!("approvals?q={number}"), 4),
        ("audit?q=Fix+proposed&namespace=messaging", 2),
        ("remediations?stage=FixReady", 9),
        ("remediations?started=true", 0),
    ] {
        assert_eq!(preview.count(list), count, "{list}");
    }
    let found = preview.api(ADMIN, "search?dashboard=true&q=load-generator+image");
    assert!(
        text(&found["items"][0]["display"]["detail"]).ends_with(" · sandbox · Silenced"),
        "{found}"
    );
}
