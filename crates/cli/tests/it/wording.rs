//! The words and the language in which pages show the fixes of the preview.

use crate::{
    objects::issue,
    preview::{get, preview},
    test_app::TestApp,
};
use opsdeck_testkit::{client, process::ServerProcess, wait::wait_until};
use serde_json::json;
use std::{net::SocketAddr, process::Command};

const TITLE: &str = "booking-api: out of memory";

#[tokio::test]
async fn fix_is_shown_in_readers_words() {
    let mut command = Command::new(preview().get_program());
    let server = ServerProcess::start(command.args(["preview", "--samples", "own"])).await;
    let first = |list: &str| get(server.address, &format!("/api/v1/{list}q=booking")).body["items"][0].clone();
    let lists = ["approvals?", "remediations?", "audit?type=remediation_proposed&"];
    wait_until("the lists have the title", async || {
        lists.iter().all(|list| first(list)["issueTitle"] == TITLE)
    })
    .await;
    let approval = first("approvals?");
    let [incident, approval] = [&approval["issue"], &approval].map(|it| it["name"].as_str().unwrap());

    fix_is_translated(server.address, incident, approval);
    diagnosis_is_translated(server.address, incident);
    lists_are_translated(server.address, incident, approval);
    search_has_one_row(server.address, approval);
    audit_has_no_storage_names(server.address);
    pages_have_no_english(server.address, incident, approval);
    refusal_is_translated(server.address, incident);
    persons_text_stays(server.address, incident).await;
}

#[tokio::test]
async fn translated_error_has_values_of_english_one() {
    let keys = "[{key: shop, role: admin, namespaces: [shop]}]";
    let app = TestApp::with_keys(vec![issue("vault", "bank")], keys).await;
    for (name, shown) in [
        ("vault", "vault"),
        ("password=hunter2", "password=***"),
        ("The%20pod%20failed.%20It%20is%20not", "The pod failed. It is not"),
    ] {
        let message = async |query: &str| {
            let response = app
                .get(&format!("/api/v1/incidents/{name}{query}"))
                .key("shop")
                .send()
                .await;
            response.assert_error(404, "not_found")
        };
        assert_eq!(
            message("").await,
            format!("issue not found: there is no {shown} in any namespace")
        );
        let portuguese = message("?lang=pt-BR").await;
        assert!(
            portuguese.ends_with(&format!(" não encontrado: não há {shown} em nenhum namespace")),
            "{portuguese}"
        );
    }
}

#[tokio::test]
async fn bulk_and_field_errors_are_translated() {
    let app = TestApp::with_keys(vec![issue("oom", "shop")], "[{key: all, role: admin}]").await;
    let refused = app
        .post("/incidents/oom/comment?lang=pt-BR", "all", r#"{"text": ""}"#)
        .await
        .json();
    assert_eq!(
        [&refused["message"], &refused["fields"][0]["message"]],
        ["text é obrigatório"; 2]
    );
    let body = r#"{"action": "unsnooze", "items": [{"namespace": "shop", "name": "gone"}]}"#;
    let bulk = app.post("/incidents/bulk?lang=pt-BR", "all", body).await;
    assert!(bulk.text.contains("não há gone no namespace shop"), "{}", bulk.text);
}

fn in_portuguese(path: &str) -> String {
    let separator = if path.contains('?') { '&' } else { '?' };
    format!("{path}{separator}lang=pt-BR")
}

/// Returns the text nodes of a Portuguese page, without the data for its scripts.
fn shown(server: SocketAddr, path: &str) -> Vec<String> {
    let page = get(server, &in_portuguese(path));
    assert_eq!(page.status, 200, "{path}");
    let nodes = page.text.split('<').filter(|node| !node.starts_with("script"));
    nodes.filter_map(|node| Some(node.split_once('>')?.1.into())).collect()
}

fn pages_have_no_english(server: SocketAddr, incident: &str, approval: &str) {
    let lists = ["/", "/incidents", "/approvals", "/remediations", "/insights", "/audit"];
    let objects = [
        format!("/incidents/travel/{incident}"),
        format!("/approvals/travel/{approval}"),
        format!("/insights/travel/{incident}-insight"),
    ];
    let tabs = [
        "changes",
        "evidence",
        "timeline",
        "timeline&events=all",
        "why",
        "details",
    ];
    let tabs = tabs.map(|tab| format!("/incidents/travel/{incident}?tab={tab}"));
    for path in lists.into_iter().chain(objects.iter().chain(&tabs).map(String::as_str)) {
        let mut english = shown(server, path);
        english.retain(|text| {
            ["The ", " the ", " is ", " of ", "Roll back"]
                .iter()
                .any(|word| text.contains(word))
        });
        // The log of the container is a quote.
        english.retain(|text| !text.contains("Z INFO "));
        assert!(english.is_empty(), "{path}: {english:?}");
    }
}

fn refusal_is_translated(server: SocketAddr, incident: &str) {
    let headers = [
        ("x-api-key", "preview"),
        ("accept-language", "pt-BR"),
        ("sec-fetch-site", "same-origin"),
        ("content-type", "application/x-www-form-urlencoded"),
    ];
    let form = format!("act=/incidents/{incident}/comment?namespace=travel&text=&next=/incidents/travel/{incident}");
    let page = client::send(server, "POST", "/act", &headers, &form).unwrap().text;
    assert!(page.contains(" é obrigatório."), "{page}");
}

async fn persons_text_stays(server: SocketAddr, incident: &str) {
    // The catalog has this sentence.
    let body = r#"{"resolution": "A disk is full."}"#;
    let path = format!("/api/v1/incidents/{incident}/resolve");
    client::send(server, "POST", &path, &[("x-api-key", "preview")], body).unwrap();
    let item = || get(server, &format!("/api/v1/postmortems?issue={incident}&lang=pt-BR")).body["items"][0].clone();
    wait_until("the post-mortem is written", async || item()["generatedAt"].is_string()).await;
    let summary = item()["summary"].as_str().unwrap().to_owned();
    assert!(
        summary.starts_with(TITLE) && summary.ends_with("\nResolved by preview: A disk is full."),
        "{summary}"
    );
    let page = shown(
        server,
        &format!("/postmortems/travel/{}", item()["name"].as_str().unwrap()),
    )
    .concat();
    for text in [
        "booking-api: falta de memória. Começou em ",
        "Começou depois que kubectl-set alterou Deployment booking-api: contêiner api",
        "Resolvido por preview: A disk is full.",
        "Alterado: Deployment booking-api, contêiner api: limite de memória",
        "Deployment booking-api foi afetado.",
    ] {
        assert!(page.contains(text), "{text} in {page}");
    }
    assert!(!shown(server, "/audit").concat().contains("disco"));
}

fn fix_is_translated(server: SocketAddr, incident: &str, approval: &str) {
    let fix =
        |query| get(server, &format!("/api/v1/incidents/{incident}/fixes{query}")).body["spec"]["items"][0].clone();
    let (english, portuguese) = (fix(""), fix("?lang=pt-BR"));
    assert_eq!(
        portuguese["reason"],
        "O problema começou após a alteração de limite de memória."
    );
    for text in [
        "/message",
        "/availability",
        "/undo",
        "/success/0",
        "/success/1",
        "/warnings/0",
    ] {
        assert_ne!(english.pointer(text), portuguese.pointer(text), "{text}");
    }
    for data in ["/approval", "/commands", "/operations/0/diff"] {
        assert_eq!(english.pointer(data), portuguese.pointer(data), "{data}");
    }
    for path in [
        format!("/incidents/travel/{incident}"),
        format!("/approvals/travel/{approval}"),
    ] {
        let page = get(server, &format!("{path}?lang=pt-BR")).text;
        assert!(
            page.contains(">Reverter Deployment booking-api para a revisão 11<"),
            "{path}"
        );
    }
}

fn diagnosis_is_translated(server: SocketAddr, incident: &str) {
    let report = |query| get(server, &format!("/api/v1/incidents/{incident}/diagnosis{query}")).body["spec"].take();
    let (english, portuguese) = (report(""), report("?lang=pt-BR"));
    for text in ["/cause", "/fix/text", "/changes/0/summary", "/evidence/0/source"] {
        assert_ne!(english.pointer(text), portuguese.pointer(text), "{text}");
    }
    for data in ["/fix/command", "/evidence/1/text", "/events", "/log"] {
        assert_eq!(english.pointer(data), portuguese.pointer(data), "{data}");
    }
    let page = get(server, &format!("/incidents/travel/{incident}?lang=pt-BR")).text;
    assert!(page.contains("precisa de mais memória do que seu limite"));
    for page in [page, get(server, "/incidents?lang=pt-BR").text] {
        assert!(page.contains(">booking-api: falta de memória<"));
    }
}

fn lists_are_translated(server: SocketAddr, incident: &str, approval: &str) {
    let cause = "precisa de mais memória do que seu limite";
    let title = "Reverter Deployment booking-api para a revisão 11";
    for (path, text) in [
        ("/", cause),
        ("/incidents", cause),
        ("/remediations", title),
        (&format!("/approvals/travel/{approval}"), ">O problema começou após"),
        (
            &format!("/incidents/travel/{incident}?tab=timeline&events=all"),
            &format!(": {title}"),
        ),
    ] {
        // Without `waiting`, the list of fixes leaves out those that wait for approval.
        let filter = if path == "/remediations" { "&waiting=all" } else { "" };
        let page = get(server, &(in_portuguese(path) + filter));
        assert!(page.text.contains(text), "{path}");
    }
    let instance = get(server, "/api/v1/instances").body["items"][0].take();
    let [namespace, name] = ["namespace", "name"].map(|member| instance[member].as_str().unwrap());
    let page = get(server, &format!("/instances/{namespace}/{name}?lang=pt-BR")).text;
    assert!(page.contains(">Secret chatcli-jwt, chave public.pem<"), "{page}");
    let fleet = get(server, "/api/v1/fleet/incidents").body;
    assert_eq!(fleet["items"][0]["cluster"], "Sample data");
}

fn search_has_one_row(server: SocketAddr, approval: &str) {
    let search = |query: &str| get(server, &format!("/api/v1/search?q={query}")).body;
    // Only the approval has the second word.
    for words in ["booking", "booking+RollbackDeployment"] {
        let found = search(&format!("{words}&group=incident"));
        assert_eq!(
            json!([found["metadata"]["totalCount"], found["items"][0]["title"]]),
            json!([1, TITLE])
        );
    }
    assert_eq!(
        search(&format!("{approval}&group=incident"))["items"][0]["name"],
        approval
    );
    assert_ne!(search("booking")["metadata"]["totalCount"], 1);
}

fn audit_has_no_storage_names(server: SocketAddr) {
    let page = get(server, "/audit?actor=remediation-controller").text;
    for text in ["<b>Fix proposed<", "Fix in travel", &format!(">{TITLE}<")] {
        assert!(page.contains(text), "{text}");
    }
    assert!(!page.contains(">message="));
    assert_eq!(get(server, "/api/v1/audit?actor=nobody").body["items"], json!([]));
}
