//! The editor of files, and the pages of changes and workloads on every replica.

use super::{
    lab::{Lab, WEB},
    workloads::deployment,
};
use crate::{
    server::{INES, MIRA},
    testbed::wait_until,
};
use opsdeck_testkit::client;
use serde_json::json;

const LOGIN: &str = "user: shop\npassword: swordfish\n";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: starts several replicas"]
async fn edited_file_appears_on_every_replica() {
    let lab = Lab::start(2, &["--remediation=configmaps"]).await;
    let case = lab.case("editor").await;
    let namespace = &case.namespace;
    let data = json!({"app.conf": "workers 1;\nlisten 80;\n", "login.yaml": LOGIN, "dos.ini": "a=1\r\nb=2\r\n"});
    case.apply("ConfigMap", json!({"metadata": {"name": "settings"}, "data": data}))
        .await;
    let mut web = deployment(WEB, true);
    web["spec"]["template"]["spec"]["volumes"] = json!([{"name": "settings", "configMap": {"name": "settings"}}]);
    case.apply("Deployment", web).await;
    case.wait_for("Deployment", WEB, "/status/readyReplicas", json!(1))
        .await;
    case.report("slow", "Deployment", WEB).await;

    let address = lab.servers()[0].url().trim_start_matches("http://").parse().unwrap();
    let headers = [
        ("x-api-key", MIRA),
        ("sec-fetch-site", "same-origin"),
        ("content-type", "application/x-www-form-urlencoded"),
    ];
    let page = format!("/incidents/{namespace}/slow/fix");
    let submit = |form: &str| client::send(address, "POST", &page, &headers, form).unwrap();
    let form = submit("action=&button=file-settings/app.conf").text;
    for expected in [
        ">workers 1;\nlisten 80;\n</textarea>",
        "size: dos.ini, login.yaml.",
        "configmap/settings",
    ] {
        assert!(form.contains(expected), "{expected} in {form}");
    }
    assert!(!form.contains("swordfish"));
    let step = "button=propose&action=PatchConfig&param.configmap=settings&other.key=app.conf&other.value=";
    assert_eq!(submit(&format!("{step}password+***")).status, 400);
    assert_eq!(
        submit(&format!("{step}workers+4%3B%0D%0Alisten+80%3B%0D%0A")).status,
        303
    );
    case.approve(INES, &case.proposal("slow", 1).await).await;
    case.wait_for(
        "ConfigMap",
        "settings",
        "/data/app.conf",
        json!("workers 4;\nlisten 80;\n"),
    )
    .await;
    assert_eq!(case.object("ConfigMap", "settings").await["data"]["login.yaml"], LOGIN);

    for server in lab.servers() {
        let workload = || server.get(&format!("/api/v1/workloads/{WEB}?namespace={namespace}"));
        wait_until("the replica shows the change", async || {
            workload().text.contains("workers 4;")
        })
        .await;
        assert_eq!(workload().body["spec"]["replicas"]["desired"], 1);
    }
}
