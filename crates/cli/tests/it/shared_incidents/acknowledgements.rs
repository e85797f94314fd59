//! The acknowledgement of an affected team, through its share and through the whole incident.

use super::{ADMIN, FOREIGN, Preview, TEAM, VIEWER_KEY, items, route, text};
use serde_json::{Value, json};

const COLLEAGUE: &str = "preview-colleague";

fn team(preview: &Preview, key: &str) -> Value {
    let path = route(&preview.incident(key), "/notifications");
    preview.get(key, &path).body["spec"]["team"].take()
}

#[tokio::test]
async fn affected_team_acknowledges_only_for_itself() {
    let preview = Preview::with_fixes().await;
    let send = |key, verb| preview.send(key, "POST", &route(&preview.incident(key), verb), "{}");
    assert_eq!(send(VIEWER_KEY, "/acknowledge").status, 403);
    assert!(team(&preview, VIEWER_KEY).is_null());
    for key in [TEAM, COLLEAGUE] {
        let response = send(key, "/acknowledge");
        assert_eq!(response.status, 200, "{}", response.text);
        let message = text(&response.body["spec"]["result"]["message"]);
        assert!(
            message.starts_with("Acknowledged. This counts only for analytics."),
            "{message}"
        );
        assert!(key == COLLEAGUE || FOREIGN.iter().all(|word| !response.text.contains(word)));
        assert_eq!(team(&preview, TEAM)["acknowledged"]["by"], key);
        assert!(preview.incident(ADMIN)["acknowledged"].is_null());
        assert_eq!(send(key, "/unacknowledge").status, 200);
        assert_eq!(send(key, "/unacknowledge").status, 409);
    }
    assert_eq!(send(ADMIN, "/acknowledge").status, 200);
    assert_ne!(team(&preview, TEAM)["acknowledged"]["by"], ADMIN);
    assert_eq!(send(COLLEAGUE, "/unacknowledge").status, 200);
    assert_eq!(preview.incident(ADMIN)["acknowledged"]["by"], ADMIN);
}

#[tokio::test]
async fn share_keeps_every_acknowledgement() {
    let preview = Preview::with_fixes().await;
    let send = |key, verb| {
        let response = preview.send(key, "POST", &route(&preview.incident(key), verb), "{}");
        assert_eq!(response.status, 200, "{}", response.text);
    };
    send(TEAM, "/acknowledge");
    send(TEAM, "/unacknowledge");
    send(COLLEAGUE, "/acknowledge");
    send(ADMIN, "/acknowledge");
    send(ADMIN, "/unacknowledge");
    send(ADMIN, "/resolve");
    let events = preview.get(TEAM, &(route(&preview.incident(TEAM), "/events") + "&pageSize=100"));
    let lines = items(&events.body).iter().map(|event| text(&event["text"]));
    assert_eq!(
        lines.filter(|line| line.contains("cknowledged")).collect::<Vec<_>>(),
        [
            "Acknowledged by preview-team",
            "Unacknowledged by preview-team",
            "Acknowledged by preview-colleague",
            "Acknowledged by another team",
            "Unacknowledged by another team",
        ]
    );
}

#[tokio::test]
async fn bulk_acknowledgement_tells_its_limit() {
    let preview = Preview::with_fixes().await;
    for key in [TEAM, COLLEAGUE] {
        let incident = preview.incident(key);
        let items = json!([{"namespace": incident["namespace"], "name": incident["name"]}]);
        let send = |action| {
            let body = json!({"action": action, "items": items}).to_string();
            preview.send(key, "POST", "/api/v1/incidents/bulk", &body).body["items"][0].take()
        };
        let item = send("acknowledge");
        assert_eq!(item["code"], 200, "{item}");
        assert!(text(&item["message"]).contains("only for analytics"), "{item}");
        assert_eq!(send("resolve")["code"], 403);
    }
}
