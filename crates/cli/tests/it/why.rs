//! The reasons for decisions in the API, on the pages and in the terminal.

use crate::preview::{VIEWER_KEY, binary, get};
use opsdeck_testkit::process::ServerProcess;
use std::process::Command;

#[tokio::test]
async fn preview_answers_each_question_everywhere() {
    let server = ServerProcess::start(Command::new(binary()).args(["preview", "--samples", "own"])).await;
    let read = |path: &str| get(server.address, path);
    for (workload, question, label) in [
        ("tickets", "notPaged", "Not paged"),
        ("tickets", "noFix", "No fix"),
        ("itinerary", "joined", "Joined"),
    ] {
        let incidents = read(&format!("/api/v1/incidents?namespace=travel&resource={workload}")).body;
        let name = incidents["items"][0]["name"].as_str().unwrap();
        let [english, portuguese] = ["en", "pt-BR"].map(|language| {
            let why = read(&format!("/api/v1/incidents/{name}/why?lang={language}")).body;
            let mut answers = why["spec"]["answers"].as_array().unwrap().iter();
            answers.find(|it| it["question"] == question).expect(question)["text"].clone()
        });
        assert_ne!(english, portuguese);
        for page in [
            format!("/incidents/travel/{name}?tab=why"),
            format!("/workloads/travel/{workload}"),
        ] {
            assert!(read(&page).text.contains(&format!("<dt>{label}<")), "{label} on {page}");
        }
        let mut show = Command::new(binary());
        show.env("OPSDECK_API_KEY", VIEWER_KEY)
            .env("OPSDECK_SERVER", format!("http://{}", server.address));
        let shown = String::from_utf8(show.args(["show", name]).output().unwrap().stdout).unwrap();
        assert!(shown.contains(&format!("{label}: ")), "{shown}");
    }
    let of_client = read("/api/v1/workloads/checkout/why?namespace=shop").body;
    assert_eq!(
        of_client["spec"]["answers"][0]["subjects"][0],
        "Service travel/itinerary"
    );
}
