//! A shared incident with more workloads than one page of its table has.

use super::{
    lab::{Case, Lab, text},
    workloads::{self, deployment},
};
use crate::{server::MIRA, testbed::wait_until};
use serde_json::{Value, json};

const WORKLOADS: usize = 23;
const PAGE_SIZE: usize = 20;

#[ignore = "slow: breaks and repairs 23 workloads"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_approvals_repair_23_workloads() {
    let lab = Lab::start(1, &[]).await;
    let case = lab.case("many").await;
    let names = Vec::from_iter((0..WORKLOADS).map(|number| format!("web-{number:02}")));
    for name in &names {
        case.apply("Deployment", deployment(name, true)).await;
    }
    for name in &names {
        case.wait_for("Deployment", name, "/status/readyReplicas", json!(1))
            .await;
    }
    let edited = json!({"name": "app", "image": "shop:bad", "env": [{"name": "PLAN", "value": "gold"}]});
    for name in &names {
        case.patch_container(name, edited.clone()).await;
    }

    // The fixes that wait come first, so the first page has the rest after the first approval.
    for waiting in [WORKLOADS, WORKLOADS - PAGE_SIZE] {
        let is_complete = async || first_page(&case)["waiting"] == waiting;
        wait_until("the other workloads have a waiting fix", is_complete).await;
        let page = first_page(&case);
        assert_eq!(page["metadata"]["totalCount"], WORKLOADS);
        let fixes = page["items"].as_array().unwrap().iter().map(|member| &member["fix"]);
        let mut votes = Vec::new();
        for fix in fixes.filter(|fix| fix["state"] == "WaitingForApproval") {
            let approval = &fix["approval"];
            let path = format!("/approvals/{}", text(&approval["name"]));
            wait_until("the request exists", async || case.get(&path).status == 200).await;
            votes
                .push(json!({"namespace": case.namespace, "name": approval["name"], "planHash": approval["planHash"]}));
        }
        let result = case.post(MIRA, "/approvals/bulk", json!({"items": votes, "approver": "Mira"}));
        assert_eq!(
            result.body["metadata"]["succeeded"],
            waiting.min(PAGE_SIZE),
            "{result:?}"
        );
    }
    for name in &names {
        let is_repaired = async || workloads::image(&case.object("Deployment", name).await) == "shop:good";
        wait_until("the workload is rolled back", is_repaired).await;
    }
}

/// Returns null until the shared incident is open.
fn first_page(case: &Case<'_>) -> Value {
    let list = case.lab.servers()[0].get("/api/v1/incidents?kind=Change&kind=Error&open=true");
    let Some(name) = list.body["items"][0]["name"].as_str() else {
        return Value::Null;
    };
    case.get(&format!("/incidents/{name}/members")).body["spec"].take()
}
