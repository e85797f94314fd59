//! The incident of the preview whose cause no rule knows, the proposals for a workload, and the
//! links to other tools.

use crate::preview::{get, preview};
use opsdeck_api::{
    ResourceRef,
    link::{LinkTemplate, LinkValues},
};
use opsdeck_testkit::{
    client::{self, TestResponse},
    process::ServerProcess,
    wait::wait_until,
};
use serde_json::{Value, json};
use std::process::Command;

const ADMIN: [(&str, &str); 1] = [("x-api-key", "preview")];

struct Preview(ServerProcess);

impl Preview {
    async fn start() -> Self {
        let mut command = Command::new(preview().get_program());
        Self(ServerProcess::start(command.args(["preview", "--samples", "own"])).await)
    }

    fn read(&self, path: &str) -> Value {
        get(self.0.address, &format!("/api/v1/{path}")).body
    }

    fn post(&self, path: &str, body: &Value) -> TestResponse {
        client::send(
            self.0.address,
            "POST",
            &format!("/api/v1/{path}"),
            &ADMIN,
            &body.to_string(),
        )
        .unwrap()
    }

    fn page(&self, path: &str) -> String {
        let response = client::send(self.0.address, "GET", path, &ADMIN, "").unwrap();
        // Leptos marks the places of hydration.
        response.text.replace("<!>", "")
    }

    fn incident(&self) -> String {
        self.read("incidents?resource=tickets")["items"][0]["name"]
            .as_str()
            .unwrap()
            .into()
    }

    /// Approves the fix of a response, and waits until it is in a state.
    async fn approve(&self, proposed: &TestResponse, state: &str) {
        let name = proposed.body["spec"]["name"].as_str().expect(&proposed.text);
        let path = format!("remediations/{name}/fix?namespace=travel");
        // On a busy machine, the response comes before the dry run has ended.
        let is_waiting = async || self.read(&path)["spec"]["state"] == "WaitingForApproval";
        wait_until("the approval request", is_waiting).await;
        let fix = &self.read(&path)["spec"];
        let request = fix["approval"]["name"].as_str().unwrap();
        let vote = json!({"approver": "ana", "planHash": fix["approval"]["planHash"]});
        let voted = self.post(&format!("approvals/{request}/approve?namespace=travel"), &vote);
        assert_eq!(voted.status, 200, "{}", voted.text);
        wait_until(state, async || self.read(&path)["spec"]["state"] == state).await;
    }
}

fn deployment(name: &str) -> Value {
    json!({"kind": "Deployment", "namespace": "travel", "name": name})
}

#[tokio::test]
#[ignore = "slow: waits for the proof"]
async fn restart_of_dependency_ends_unknown_cause() {
    let preview = Preview::start().await;
    let incident = preview.incident();
    let diagnosis = preview.read(&format!("incidents/{incident}/diagnosis"))["spec"].take();
    assert_eq!(diagnosis["certainty"], "unknown");
    let page = preview.page(&format!("/incidents/travel/{incident}"));
    for text in [
        "expects series 42</pre>",
        "tab=logs",
        "% of the limit</dd>",
        "/workloads/travel/numbering",
        "/workloads/travel/tickets/restart?incident=",
        "I know the cause",
        "Add note",
        "3 occurrences from ",
        "The bars show the average, not bursts.",
        "bars show averages",
    ] {
        assert!(page.contains(text), "{text}");
    }
    let evidence = preview.page(&format!("/incidents/travel/{incident}?tab=evidence"));
    for text in [
        "tickets-5d7b9c6f84-x7k2p&amp;kind=Deployment&amp;tab=yaml",
        "href=\"/nodes/worker-eu-02\"",
    ] {
        assert!(evidence.contains(text), "{text}");
    }
    let form = preview.page("/workloads/travel/numbering/restart");
    assert!(form.contains(&format!("value=\"{incident}\"")));

    let path = format!("incidents/{incident}/fixes?namespace=travel");
    let restart = |name| json!({"type": "RestartDeployment", "target": deployment(name)});
    let mixed = preview.post(&path, &json!({"actions": [restart("numbering"), restart("tickets")]}));
    assert_eq!(mixed.body["fields"][0]["field"], "actions[1].target", "{}", mixed.text);
    let proposed = preview.post(&path, &json!({"actions": [restart("numbering")]}));
    assert_eq!(proposed.body["spec"]["target"], deployment("numbering"));
    preview.approve(&proposed, "Fixed").await;
    let state = || preview.read(&format!("incidents/{incident}"))["spec"]["state"].take();
    wait_until("it is resolved", async || state() == "Resolved").await;
}

#[tokio::test]
#[ignore = "slow: waits for the proof of a fix"]
async fn fix_without_incident_is_proven_and_undone() {
    let preview = Preview::start().await;
    let incidents = || preview.read("incidents")["items"].as_array().unwrap().len();
    let (before, path) = (incidents(), "workloads/timetables/fixes?namespace=travel");
    let scale = json!([{"type": "ScaleDeployment", "params": {"replicas": "5"}}]);
    let other = preview.post(path, &json!({"actions": scale, "target": deployment("seat-maps")}));
    assert_eq!(other.status, 400, "{}", other.text);

    let proposed = preview.post(path, &json!({"actions": scale}));
    assert!(
        proposed.body["spec"]["operations"][0]["diff"]
            .to_string()
            .contains("replicas: 5"),
        "{}",
        proposed.text
    );
    preview.approve(&proposed, "Fixed").await;
    let name = proposed.body["spec"]["name"].as_str().unwrap();
    let undo = preview.post(&format!("remediations/{name}/undo?namespace=travel"), &json!({}));
    preview.approve(&undo, "Undone").await;
    let rollback = json!({"actions": [{"type": "RollbackDeployment", "params": {"toRevision": "17"}}]});
    preview.approve(&preview.post(path, &rollback), "Fixed").await;
    assert_eq!(incidents(), before);
}

fn template(url: &str) -> Result<LinkTemplate, serde_json::Error> {
    serde_json::from_value(json!({"title": "Grafana", "url": url}))
}

#[test]
fn link_values_are_encoded() {
    let fill = |url: &str, name: &str| {
        let values = LinkValues {
            workload: &ResourceRef::new("Deployment", "shop", name),
            pod: None,
            from: (1000, "1970-01-01T00:00:01Z".into()),
            to: (2000, "1970-01-01T00:00:02Z".into()),
        };
        template(url).unwrap().fill(&values).map(|link| link.url)
    };
    assert_eq!(
        fill(
            "https://g.example/${namespace}?q={\"app\":\"${workload}\"}&from=${from}&to=${toTime}",
            "a&b/${pod}"
        )
        .unwrap(),
        "https://g.example/shop?q={\"app\":\"a%26b%2F%24%7Bpod%7D\"}&from=1000&to=1970-01-01T00%3A00%3A02Z"
    );
    assert_eq!(fill("https://g.example/${pod}", "web"), None);
    assert_eq!(fill("https://g.example/d/${workload}/x", ".."), None);
}

#[test]
fn invalid_link_template_names_its_fault() {
    for (url, fault) in [
        ("javascript:alert(1)", "must start with https://"),
        ("https://${workload}/x", "needs a host"),
        ("https://me:secret@g.example/", "needs a host"),
        ("https://g.example/${node}", "unknown placeholder: use ${namespace}"),
        ("https://g.example/${pod", "unknown placeholder"),
        ("https://g.example/${kind}/{{pod}}", "has {pod}: write ${pod}"),
    ] {
        let error = template(url).unwrap_err().to_string();
        assert!(error.contains(fault) && !error.contains("secret"), "{error}");
    }
}

#[tokio::test]
async fn saved_rule_explains_sample_problem() {
    let preview = Preview::start().await;
    let path = format!("incidents/{}/cause?namespace=travel", preview.incident());
    let rule = json!({
        "cause": "Old ticket series", "advice": "Restart numbering.", "recognize": true, "text": "expects series",
    });
    let saved = preview.post(&path, &rule);
    assert_eq!(saved.status, 200, "{}", saved.text);
    let advice = || preview.read(&format!("incidents/{}/diagnosis", preview.incident()))["spec"]["fix"].to_string();
    wait_until("the rule applies", async || advice().contains("Restart numbering.")).await;
    assert_eq!(preview.read("incidents?resource=tickets")["metadata"]["totalCount"], 1);
}

#[tokio::test]
async fn declared_incident_gets_evidence() {
    let preview = Preview::start().await;
    let body = json!({"title": "Charged twice", "namespace": "billing", "workload": "payments"});
    let declared = preview.post("incidents/declare", &body);
    let name = declared.body["spec"]["name"].as_str().expect(&declared.text);
    let page = |query: &str| preview.page(&format!("/incidents/billing/{name}{query}"));
    wait_until("it has pods", async || {
        page("?tab=evidence").contains("object=Pod/payments-")
    })
    .await;
    assert!(page("").contains("aria-label=\"Checked\""));
}

#[tokio::test]
async fn declaration_points_to_known_cause() {
    let preview = Preview::start().await;
    let declared = preview.post(
        "incidents/declare",
        &json!({"title": "Charged twice", "namespace": "shop", "workload": "checkout"}),
    );
    let name = declared.body["spec"]["name"].as_str().expect(&declared.text);
    let other = || preview.read(&format!("incidents/{name}/diagnosis"))["spec"]["probablyPartOf"].take();
    wait_until("the cause is linked", async || {
        other()["title"] == "itinerary: service selects no pods"
    })
    .await;
    assert!(
        preview
            .page(&format!("/incidents/shop/{name}"))
            .contains("Probably part of INC-")
    );
    let form = preview.page("/workloads/shop/checkout/scale");
    assert!(form.contains("only in the namespace travel") && !form.contains("name=\"replicas\""));
}

#[tokio::test]
async fn known_cause_keeps_the_buttons() {
    let preview = Preview::start().await;
    let incident = preview.read("incidents?resource=booking-api&namespace=travel")["items"][0]["name"].take();
    let page = preview.page(&format!("/incidents/travel/{}", incident.as_str().unwrap()));
    for text in [
        "/logs\"",
        "booking-api/restart?incident=",
        "booking-api/scale?incident=",
        "I know the cause",
    ] {
        assert!(page.contains(text), "{text}");
    }
}

#[tokio::test]
async fn stated_cause_reaches_issue_and_post_mortem() {
    let preview = Preview::start().await;
    let incident = preview.incident();
    let post = |route: &str, body| {
        let response = preview.post(&format!("incidents/{incident}/{route}?namespace=travel"), &body);
        assert!(response.status < 300, "{route}: {}", response.text);
    };
    post("comment", json!({"text": "The airline has confirmed it."}));
    post(
        "correct",
        json!({"cause": "numbering has a stale series", "severity": "critical"}),
    );
    let draft = preview.page(&format!("/api/v1/incidents/{incident}/issue"));
    assert!(
        draft.contains("has confirmed it") && draft.contains("a stale series"),
        "{draft}"
    );
    let has_request = || preview.read("approvals?state=Pending")["items"][0].is_object();
    wait_until("the controllers run", async || has_request()).await;
    post("resolve", json!({}));
    let cause =
        || preview.read(&format!("postmortems/pm-{incident}?namespace=travel"))["spec"]["rootCause"].to_string();
    wait_until("the post-mortem has the cause", async || {
        cause().contains("a stale series (stated by")
    })
    .await;
}

#[tokio::test]
async fn preview_stops_scaled_workload() {
    let preview = Preview::start().await;
    let action = json!({"type": "ScaleDeployment", "params": {"replicas": "0", "containment": "true"}});
    let proposed = preview.post(
        "workloads/timetables/fixes?namespace=travel",
        &json!({"actions": [action]}),
    );
    assert!(!proposed.text.contains("incident stays open"));
    preview.approve(&proposed, "Verifying").await;
    let replicas = || preview.read("workloads/timetables?namespace=travel")["spec"]["replicas"].take();
    wait_until("it has no replicas", async || {
        replicas() == json!({"ready": 0, "desired": 0})
    })
    .await;
}

#[tokio::test]
async fn review_counts_unknown_causes() {
    let preview = Preview::start().await;
    let counts = || {
        let insights = preview.read("aiinsights?pageSize=100");
        let unknown = insights["items"]
            .as_array()
            .unwrap()
            .iter()
            .filter(|it| it["certainty"] == "unknown");
        let review = preview.read("analytics/review?days=90");
        (
            unknown.count() as u64,
            review["spec"]["periods"][0]["unknownCauses"].as_u64().unwrap(),
        )
    };
    wait_until(
        "both count alike",
        async || matches!(counts(), (listed @ 1.., counted) if listed == counted),
    )
    .await;
}
