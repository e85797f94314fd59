//! Fixes of incidents that an alert has opened.

use super::{
    lab::{Case, WEB, text},
    workloads::deployment,
};
use crate::{
    server::{INES, MIRA},
    testbed::wait_until,
};
use jiff::Timestamp;
use serde_json::{Value, json};

const WAITS_FOR_ALERT: &str = "The change is complete. Opsdeck is waiting for the alert to resolve.";

/// An alert on the Deployment of a case, with its incident.
struct Alert<'a> {
    case: &'a Case<'a>,
    starts_at: Timestamp,
    incident: String,
}

impl<'a> Alert<'a> {
    /// Rolls out the tags one after the other, and then fires.
    async fn after_rollouts(case: &'a Case<'a>, tags: &[&str]) -> Self {
        case.apply("Deployment", deployment(WEB, true)).await;
        let observed = "/status/observedGeneration";
        case.wait_for("Deployment", WEB, observed, json!(1)).await;
        for tag in tags {
            let generation = case.set_image(WEB, tag).await["metadata"]["generation"].take();
            case.wait_for("Deployment", WEB, observed, generation).await;
        }
        let mut alert = Self {
            case,
            starts_at: Timestamp::now(),
            incident: String::new(),
        };
        alert.send("firing", "0001-01-01T00:00:00Z").await;
        let name = || case.get("/incidents").body["items"][0]["name"].clone();
        wait_until("the incident is open", async || name().is_string()).await;
        alert.incident = text(&name());
        alert
    }

    async fn end(&self) {
        self.send("resolved", &Timestamp::now().to_string()).await;
    }

    /// Repeats the request after a 503, as Alertmanager does.
    async fn send(&self, status: &str, ends_at: &str) {
        let alert = json!({
            "status": status,
            "labels": {
                "alertname": "HighLatency", "severity": "critical", "namespace": self.case.namespace, "deployment": WEB,
            },
            "annotations": {"summary": "Responses take 3 s."},
            "startsAt": self.starts_at, "endsAt": ends_at,
        });
        let body = json!({"version": "4", "status": status, "alerts": [alert]}).to_string();
        wait_until("the alert is accepted", async || {
            let response = self.case.lab.servers()[0].post(MIRA, "/api/v1/alerts", &body);
            assert!(matches!(response.status, 200 | 202 | 503), "{response:?}");
            response.status != 503
        })
        .await;
    }

    async fn wait_for_report(&self, is_wanted: impl Fn(&Value) -> bool) -> Value {
        let path = format!("/incidents/{}/diagnosis", self.incident);
        let report = || self.case.get(&path).body["spec"].take();
        wait_until("the report is written", async || is_wanted(&report())).await;
        report()
    }

    /// Approves a fix, and ends the alert when nothing else is missing for the proof.
    async fn prove(&self, fix: &Value) {
        let case = self.case;
        case.approve(INES, fix).await;
        wait_until("the proof waits for the alert", async || {
            text(&case.wait_for_state(fix, "Verifying").await["message"]).starts_with(WAITS_FOR_ALERT)
        })
        .await;
        self.end().await;
        case.wait_for_state(fix, "Fixed").await;
        let resolution = json!(format!("fixed: {}", text(&fix["title"])));
        case.wait_for("Issue", &self.incident, "/status/resolution", resolution)
            .await;
    }
}

pub(super) async fn end_of_alert_proves_rollback(case: &Case<'_>) {
    let alert = Alert::after_rollouts(case, &["slow"]).await;
    let fix = case.proposal(&alert.incident, 1).await;
    assert!(text(&fix["reason"]).contains("Only the timing"), "{fix}");
    let report = alert.wait_for_report(|report| report["fix"].is_object()).await;
    assert_eq!(report["cause"], "Alert HighLatency: Responses take 3 s.");
    assert_eq!(report["changes"][0]["to"], "shop:slow");
    assert_eq!(report["replicas"], json!({"ready": 1, "desired": 1}));

    alert.prove(&fix).await;
    assert_eq!(case.web().await, ("good".into(), 3));
    let postmortem = format!("/postmortems/pm-{}", alert.incident);
    wait_until("the post-mortem names the approver", async || {
        case.get(&postmortem).text.contains("Approved by sre-ines")
    })
    .await;
}

pub(super) async fn end_of_alert_proves_own_proposal(case: &Case<'_>) {
    let alert = Alert::after_rollouts(case, &[]).await;
    let report = alert.wait_for_report(|report| report["replicas"].is_object()).await;
    assert_eq!((&report["fix"], &report["changes"]), (&Value::Null, &json!([])));
    alert.prove(&case.propose_image(&alert.incident, "fast").await).await;
    assert_eq!(case.fixes(&alert.incident).len(), 1);
}

pub(super) async fn end_of_alert_withdraws_proposal(case: &Case<'_>) {
    let alert = Alert::after_rollouts(case, &["slow"]).await;
    let fix = case.proposal(&alert.incident, 1).await;
    alert.end().await;
    let withdrawn = case.wait_for_state(&fix, "Withdrawn").await;
    assert_eq!(withdrawn["message"], "The alert has resolved.");
    assert_eq!(case.web().await, ("slow".into(), 2));
}

pub(super) async fn finding_continues_incident_of_alert(case: &Case<'_>) {
    let alert = Alert::after_rollouts(case, &[]).await;
    case.set_image(WEB, "bad").await;
    let fix = case.proposal(&alert.incident, 1).await;
    case.approve(INES, &fix).await;
    let plan = text(&fix["name"]);
    case.wait_for("RemediationPlan", &plan, "/status/state", json!("Completed"))
        .await;
    let incidents = case.list("Issue").await;
    assert_eq!(incidents.len(), 1);
    assert_eq!(incidents[0]["spec"]["description"], "web: image not found");
    assert_eq!(incidents[0]["status"]["state"], "Detected", "the alert still fires");
}
