//! The questions that a write asks with the header `X-Opsdeck-Ask`, and what it keeps.

use crate::operations::{run, start};
use opsdeck_api::request::ASK_HEADER;
use opsdeck_testkit::{
    client::{self, TestResponse},
    process::ServerProcess,
    wait::wait_until,
};
use serde_json::{Value, json};

const ADMIN: &str = "preview";
const OPERATOR: &str = "preview-operator";
const FREEZE: &str = "/fix-settings/freeze";

struct Preview(ServerProcess);

impl Preview {
    /// An empty `confirmed` leaves the header out.
    fn post(&self, key: &str, confirmed: &str, path: &str, body: &Value) -> TestResponse {
        let mut headers = vec![("x-api-key", key)];
        headers.extend((!confirmed.is_empty()).then_some((ASK_HEADER, confirmed)));
        client::send(
            self.0.address,
            "POST",
            &format!("/api/v1{path}"),
            &headers,
            &body.to_string(),
        )
        .unwrap()
    }

    fn get(&self, path: &str) -> Value {
        let response = client::send(
            self.0.address,
            "GET",
            &format!("/api/v1{path}"),
            &[("x-api-key", ADMIN)],
            "",
        );
        response.unwrap().body
    }

    /// Returns the id and the text of the question.
    #[track_caller]
    fn ask(&self, path: &str, body: &Value) -> [String; 2] {
        let response = self.post(ADMIN, "true", path, body);
        response.assert_error(409, "question");
        ["question", "message"].map(|member| response.body[member].as_str().unwrap().to_owned())
    }

    #[track_caller]
    fn save(&self, key: &str, confirmed: &str, path: &str, body: &Value) -> Value {
        let mut response = self.post(key, confirmed, path, body);
        assert!(response.status < 300, "{path}: {response:?}");
        response.body["spec"].take()
    }

    fn incident(&self, workload: &str, route: &str) -> String {
        let list = self.get("/incidents?namespace=travel");
        let mut items = list["items"].as_array().unwrap().iter();
        let incident = items.find(|it| it["resource"]["name"] == workload).unwrap();
        format!(
            "/incidents/{}{route}?namespace=travel",
            incident["name"].as_str().unwrap()
        )
    }
}

fn silence(mut selectors: Value, duration: &str) -> Value {
    (selectors["reason"], selectors["duration"]) = ("Tests".into(), duration.into());
    selectors
}

fn runbook(namespace: &str) -> Value {
    let trigger = json!({"signalType": "latency", "severity": "low", "resourceKind": "Deployment"});
    let steps = json!([{"name": "Restart", "action": "RestartDeployment"}]);
    json!({"name": "restart", "namespace": namespace, "trigger": trigger, "steps": steps})
}

#[tokio::test]
async fn unknown_name_is_saved_after_confirmation() {
    let preview = Preview(start().await);
    let declared =
        |namespace, workload: Option<&str>| json!({"title": "Slow", "namespace": namespace, "workload": workload});
    let silenced = |selectors| silence(selectors, "1h");
    for (path, body, meant) in [
        ("/incidents/declare", declared("travle", None), "travel"),
        ("/incidents/declare", declared("travel", Some("loyality")), "loyalty"),
        ("/silences", silenced(json!({"namespace": "travle"})), "travel"),
        ("/silences", silenced(json!({"workload": "itinerery"})), "itinerary"),
        (FREEZE, json!({"namespace": "bilings"}), "billing"),
        ("/runbooks", runbook("travle"), "travel"),
        (
            "/keys",
            json!({"name": "ci", "role": "viewer", "namespaces": ["shop", "trav*", "shoop"]}),
            "shop",
        ),
    ] {
        let [id, text] = preview.ask(path, &body);
        assert!(text.ends_with(&format!(". Did you mean {meant}?")), "{text}");
        assert_eq!(text.matches('?').count(), 1, "{text}");
        let [same_id, translated] = preview.ask(&format!("{path}?lang=pt-BR"), &body);
        assert!(same_id == id && translated.starts_with("Não "), "{translated}");
        preview.save(ADMIN, &id, path, &body);
    }
    let [_, text] = preview.ask("/silences", &silenced(json!({"node": "absent"})));
    assert_eq!(text, "There is no node absent. Is the name correct?");
    assert_eq!(
        preview.get("/silences?namespace=travle")["items"]
            .as_array()
            .unwrap()
            .len(),
        1
    );

    preview.save(
        ADMIN,
        "true",
        "/incidents/declare",
        &declared("travel ", Some("loyalty ")),
    );
    preview.save(ADMIN, "true", "/runbooks", &runbook("default"));
    preview.save(ADMIN, "", "/incidents/declare", &declared("nowhere", None));
}

#[tokio::test]
async fn question_suggests_no_foreign_name() {
    let preview = Preview(start().await);
    let key = json!({"name": "team", "role": "operator", "namespaces": ["travle"]});
    let key = preview.save(ADMIN, "", "/keys", &key)["key"].take();
    let post = |namespace| {
        let body = silence(json!({"namespace": namespace}), "1h");
        preview.post(key.as_str().unwrap(), "true", "/silences", &body)
    };
    let own = post("travle");
    assert!(own.status == 409 && !own.text.contains("travel"), "{own:?}");
    assert_eq!([post("travel").status, post("absent").status], [403, 403]);

    let [own, existing, absent] = ["travle", "travel", "absent"].map(|namespace| {
        let body = silence(json!({"namespace": namespace}), "1h");
        preview.post(key.as_str().unwrap(), "", "/silences", &body)
    });
    assert!(own.status == 400 && !own.text.contains("travel"), "{own:?}");
    assert_eq!([existing.status, absent.status], [403, 403]);
}

#[tokio::test]
async fn silence_of_misspelled_namespace_is_refused() {
    let preview = Preview(start().await);
    let stored = || preview.get("/silences?namespace=travle")["metadata"]["totalCount"].take();
    let mut body = silence(json!({"namespace": "travle"}), "1h");
    let refused = preview.post(OPERATOR, "", "/silences", &body);
    refused.assert_error(400, "invalid");
    for part in ["Did you mean travel?", "allowUnknownNamespace=true"] {
        assert!(refused.text.contains(part), "{refused:?}");
    }
    let line = "silence -n travle --for 1h --reason Load";
    let [_, error] = run(&preview.0, OPERATOR, line, 2);
    assert!(error.contains("Did you mean travel?"), "{error}");
    assert_eq!(stored(), 0);

    run(&preview.0, OPERATOR, &format!("{line} --allow-unknown-namespace"), 0);
    let meant = preview.save(OPERATOR, "", "/silences?allowUnknownNamespace=true", &body);
    // An edit does not ask for the same name again.
    (body["replaces"], body["duration"]) = (meant["id"].clone(), "2h".into());
    preview.save(OPERATOR, "", "/silences", &body);
    assert_eq!(stored(), 2);
    preview.save(
        OPERATOR,
        "",
        "/silences",
        &silence(json!({"namespace": "travel"}), "1h"),
    );
}

#[tokio::test]
async fn proposal_asks_before_withdrawing_fix() {
    let preview = Preview(start().await);
    let path = preview.incident("booking-api", "/fixes");
    let newest = || preview.get(&path)["spec"]["items"][0].take();
    let proposal = |limit| json!({"actions": [{"type": "AdjustResources", "params": {"memory_limit": limit}}]});
    let waiting = newest();
    let [_, both] = preview.ask(&path, &proposal("512"));
    assert!(both.contains("Did you mean 512Mi? This proposal withdraws"), "{both}");
    let [id, text] = preview.ask(&path, &proposal("1Gi"));
    assert!(text.contains(waiting["title"].as_str().unwrap()), "{text}");
    assert_eq!(newest()["name"], waiting["name"]);

    // The confirmation is for the fix that the question has named.
    preview.save(OPERATOR, "", &path, &proposal("2Gi"));
    let is_withdrawn = async || preview.get(&path)["spec"]["items"][1]["state"] == "Withdrawn";
    wait_until("the first fix is withdrawn", is_withdrawn).await;
    let late = preview.post(ADMIN, &id, &path, &proposal("1Gi"));
    late.assert_error(409, "question");
    preview.save(ADMIN, late.body["question"].as_str().unwrap(), &path, &proposal("1Gi"));
}

#[tokio::test]
async fn shorter_silence_needs_confirmation() {
    let preview = Preview(start().await);
    let lasting = |duration| silence(json!({"namespace": "travel"}), duration);
    let end = || preview.get("/silences?namespace=travel")["items"][0]["endsAt"].take();
    preview.save(ADMIN, "true", "/silences", &lasting("1d"));
    let week = preview.save(ADMIN, "true", "/silences", &lasting("7d"));
    let [id, text] = preview.ask("/silences", &lasting("1h"));
    assert!(text.contains("ends in 7 days"), "{text}");
    assert_eq!(end(), week["endsAt"]);
    let hour = preview.save(ADMIN, &id, "/silences", &lasting("1h"));
    assert_eq!(end(), hour["endsAt"]);
}

#[tokio::test]
async fn edit_asks_before_undoing_an_extension() {
    let preview = Preview(start().await);
    let shown = preview.save(
        ADMIN,
        "true",
        "/silences",
        &silence(json!({"namespace": "travel"}), "1h"),
    );
    let (id, end) = (shown["id"].as_str().unwrap(), shown["endsAt"].as_str().unwrap());
    // A form sends the end without its seconds.
    let end = format!("{}:00Z", &end[..16]);
    let edit = json!({"namespace": "travel", "reason": "Tests", "replaces": id, "endsAt": end});
    preview.save(ADMIN, "true", "/silences", &edit);
    preview.save(
        OPERATOR,
        "true",
        &format!("/silences/{id}/extend"),
        &json!({"duration": "7d"}),
    );
    let [id, text] = preview.ask("/silences", &edit);
    assert!(text.contains("ends in 7 days"), "{text}");
    preview.save(ADMIN, &id, "/silences", &edit);
}

#[tokio::test]
async fn silence_in_wrong_year_is_stopped() {
    let preview = Preview(start().await);
    let mut body = json!({"namespace": "travel", "reason": "Tests", "endsAt": "2207-01-01T00:00:00Z"});
    let [id, text] = preview.ask("/silences", &body);
    assert!(text.ends_with("Silence for that long?"), "{text}");
    body["replaces"] = preview.save(ADMIN, &id, "/silences", &body)["id"].take();
    preview.save(ADMIN, "true", "/silences", &body);

    let past = silence(json!({"namespace": "travel", "startsAt": "2020-01-01T00:00:00Z"}), "1h");
    let refused = preview.post(ADMIN, "true", "/silences", &past);
    assert!(refused.text.contains("choose a later start"), "{refused:?}");
}

#[tokio::test]
async fn cause_of_a_colleague_needs_confirmation() {
    let preview = Preview(start().await);
    for (workload, route) in [("tickets", "/cause"), ("loyalty", "/correct")] {
        let path = preview.incident(workload, route);
        for own in ["Ful disk", "Full disk"] {
            preview.save(OPERATOR, "true", &path, &json!({"cause": own}));
        }
        let body = json!({"cause": "Expired key"});
        let [id, text] = preview.ask(&path, &body);
        assert!(
            text.starts_with("preview-operator has named the cause “Full disk”"),
            "{text}"
        );
        assert_eq!(
            preview.save(ADMIN, &id, &path, &body)["correction"]["cause"],
            "Expired key"
        );
    }
}

#[tokio::test]
async fn doubtful_log_rule_needs_confirmation() {
    let preview = Preview(start().await);
    let path = preview.incident("tickets", "/cause");
    let rule = |text, advice| json!({"cause": "Old series", "recognize": true, "text": text, "advice": advice});
    let [_, text] = preview.ask(&path, &rule("the airline expcts series", "Wait"));
    assert!(text.starts_with("No stored line"), "{text}");
    preview.save(
        OPERATOR,
        "true",
        &path,
        &rule("the airline expects series", "Restart it"),
    );
    let [_, text] = preview.ask(&path, &rule("the airline expects series", "Wait"));
    assert!(text.ends_with("Replace that rule?"), "{text}");
    let rules = preview.get("/log-rules")["items"].take();
    assert!(rules[0]["advice"] == "Restart it" && rules[1].is_null(), "{rules}");
}

#[tokio::test]
async fn second_freeze_keeps_first_reason() {
    let preview = Preview(start().await);
    for (key, reason) in [(ADMIN, "Relase"), (ADMIN, "Release"), (OPERATOR, "Migration")] {
        preview.save(key, "true", FREEZE, &json!({"namespace": "travel", "reason": reason}));
    }
    let freezes = || preview.get("/fix-settings")["spec"]["freezes"].take();
    let reasons = Vec::from_iter(freezes().as_array().unwrap().iter().map(|it| it["reason"].clone()));
    assert_eq!(reasons, ["Release", "Migration"]);

    let (path, body) = ("/fix-settings/unfreeze", json!({"namespace": "travel"}));
    let [id, _] = preview.ask(path, &body);
    preview.save(ADMIN, &id, path, &body);
    assert_eq!(freezes(), json!([]));
}

#[tokio::test]
async fn likely_mistake_in_triage_is_stopped() {
    let preview = Preview(start().await);
    let [snooze, assign] = ["/snooze", "/assign"].map(|route| preview.incident("loyalty", route));
    let [_, text] = preview.ask(&snooze, &json!({"duration": "9999h"}));
    assert!(text.contains("417 days"), "{text}");
    preview.save(ADMIN, "true", &snooze, &json!({"duration": "7d"}));

    let blank = json!({"assignee": " "});
    preview
        .post(ADMIN, "true", &assign, &blank)
        .assert_error(400, "invalid");
    preview.save(ADMIN, "true", &assign, &json!({"assignee": "Ana"}));
    assert_eq!(preview.ask(&assign, &blank)[1], "The assignee is empty. Unassign Ana?");

    let approval = preview.get("/approvals?namespace=travel")["items"][0]["name"].take();
    let reject = format!("/approvals/{}/reject?namespace=travel", approval.as_str().unwrap());
    preview
        .post(ADMIN, "true", &reject, &json!({"reason": "  "}))
        .assert_error(400, "invalid");
}
