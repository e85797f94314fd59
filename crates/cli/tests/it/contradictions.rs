//! No sample of the preview contradicts its facts, and the check finds statements that do.

use crate::preview::{get, preview};
use opsdeck_testkit::{
    contradictions::{Statement, contradictions},
    process::ServerProcess,
};
use serde_json::{Value, json};

#[tokio::test]
async fn samples_agree_with_their_facts() {
    let server = ServerProcess::start(preview().args(["--samples", "own"])).await;
    let read = |path: &str| {
        let response = get(server.address, &format!("/api/v1/{path}"));
        assert_eq!(response.status, 200, "{path}");
        response.body
    };
    let list = |path: &str| read(path)["items"].as_array().unwrap().clone();
    let (incidents, postmortems) = (list("incidents?pageSize=100"), list("postmortems?pageSize=100"));
    assert!(incidents.len() > 5);
    for incident in incidents {
        let [name, namespace] = ["name", "namespace"].map(|field| incident[field].as_str().unwrap());
        let part = |part: &str| read(&format!("incidents/{name}/{part}?namespace={namespace}"))["spec"].take();
        let (diagnosis, fixes) = (part("diagnosis"), part("fixes"));
        let mut found = contradictions(Statement::Finding(&diagnosis));
        let (object, changes) = (incident["resource"]["name"].as_str().unwrap(), &diagnosis["changes"]);
        for content in postmortems
            .iter()
            .filter(|it| it["issueRef"] == name)
            .chain([&incident, &fixes])
        {
            found.extend(contradictions(Statement::Text {
                content,
                object,
                changes,
            }));
        }
        assert_eq!(found, [""; 0], "{name}");
    }
}

/// The statements are those of the release fd1759b.
#[test]
fn false_statements_are_found() {
    let ticked = json!({"ruledOut": [{"check": "calls", "text": "All replicas of numbering are ready"}]});
    let healthy = json!({
        "verdict": "Healthy",
        "watched": [{"resource": {"name": "web"}, "isCaller": true, "successRatio": 0.46}],
        "remarks": ["Deployment shop/web: requests fail. Nothing connects it with the change."],
    });
    let texts = [
        json!({"summary": "Recovered, after a change of Deployment shop/checkout: memory limit 512Mi → 64Mi"}),
        json!({"timeline": [{"type": "changed", "detail": "Deployment shop/checkout, container app: image 1 → 2"}]}),
        json!({"message": "Checked: readiness, errors in the logs of 2 workloads, successful requests 36 %."}),
    ];
    let texts = texts.iter().map(|content| Statement::Text {
        content,
        object: "ledger",
        changes: &Value::Null,
    });
    for statement in texts.chain([Statement::Finding(&ticked), Statement::Verdict(&healthy)]) {
        assert_eq!(contradictions(statement).len(), 1, "{statement:?}");
    }
}
