//! The finding of a model on the pages of its incident and its run.

use super::*;
use opsdeck_api::{
    incident::Correction,
    investigation::{IncidentInvestigations, Investigation, InvestigationStep},
};

const PAGE: &str = "/incidents/shop/web-oom-kill-1";
const OBJECTION: &str = "The model advises against the waiting fix.";
const REVIEW: &str = "Review its fix: Stop Job export";

struct Case {
    role: Role,
    incident: IncidentItem,
    run: Value,
    fix: Value,
}

impl Case {
    fn new() -> Self {
        let finding = json!({
            "cause": "The <b>export</b> holds a lock.",
            "quotes": [{"text": "held by 4870", "step": 1, "tool": "search_logs", "subject": "db"}],
            "advice": "Ask the data team.",
            "suggestion": {"summary": "Stop Job export"},
            "stance": {"fix": "restart", "opposes": true, "reason": "A restart loses the queue."},
        });
        let step = filled::<InvestigationStep>(json!({"result": "held by 4870\n".repeat(60)}));
        Self {
            role: Role::Operator,
            incident: incident(),
            run: filled::<Investigation>(json!({
                "name": "run-1", "namespace": "shop", "incident": "web-oom-kill-1", "ending": "Concluded",
                "steps": [step], "finding": finding,
            })),
            fix: filled::<Fix>(json!({"name": "restart", "state": "WaitingForApproval"})),
        }
    }

    /// Returns the content of a page, without the data for its scripts.
    async fn render(&self, page: &str) -> RenderedPage {
        let user = WhoAmI {
            role: self.role.as_str().into(),
            grants: Grants::cluster_wide(self.role),
            ..WhoAmI::default()
        };
        let path = "/incidents/web-oom-kill-1";
        let runs = filled::<IncidentInvestigations>(json!({"items": [self.run]}));
        let fixes = filled::<IncidentFixes>(json!({"acceptsProposals": true, "items": [self.fix]}));
        let api = MockApi::default()
            .with("/whoami", &Single::<_>::report("WhoAmI", user))
            .with(
                path,
                &Single::new("Incident", self.incident.clone(), Default::default()),
            )
            .with(&format!("{path}/investigations"), &json!({"spec": runs}))
            .with(&format!("{path}/fixes"), &json!({"spec": fixes}));
        let mut page = api.render(page).await;
        page.html.truncate(page.html.find("</main>").unwrap());
        page
    }
}

#[track_caller]
fn assert_order(page: &RenderedPage, texts: &[&str]) {
    let html = page.text();
    let positions: Vec<_> = texts.iter().map(|text| html.find(text).expect(text)).collect();
    assert!(positions.is_sorted(), "{positions:?} in {html}");
}

#[tokio::test]
async fn finding_leads_with_objection_and_quote() {
    let texts = [
        "can be wrong",
        "The &lt;b&gt;export",
        OBJECTION,
        "A restart loses the queue.",
        "held by 4870",
        "/investigations?run=run-1#step-1",
        "Whole finding",
        "Ask the data team.",
        "/investigations/run-1/fix?namespace=shop",
        REVIEW,
        "This is the cause",
        r#"id="fix""#,
    ];
    assert_order(&Case::new().render(PAGE).await, &texts);
}

#[tokio::test]
async fn words_beyond_eighty_are_folded() {
    let mut case = Case::new();
    case.run["finding"]["cause"] = "word ".repeat(35).into();
    assert_order(
        &case.render(PAGE).await,
        &["loses the queue", "Whole finding", "held by 4870"],
    );
}

#[tokio::test]
async fn missing_and_rejected_quotes_are_named() {
    let mut case = Case::new();
    case.run["finding"] = json!({"cause": "A lock.", "rejectedQuotes": 2});
    assert_order(&case.render(PAGE).await, &["Unverified: no quote", "no such text: 2"]);
}

#[tokio::test]
async fn objection_ends_with_its_fix() {
    let mut case = Case::new();
    case.fix["endedAt"] = "2026-09-23T11:59:00Z".into();
    case.render(PAGE).await.assert_lacks(OBJECTION);
}

#[tokio::test]
async fn viewer_gets_stance_and_link() {
    let mut case = Case::new();
    case.role = Role::Viewer;
    case.render(PAGE).await.assert_lacks("/verdict");
    case.run["finding"] = json!({"hidden": true, "stance": {"fix": "restart", "opposes": true}});
    let page = case.render(PAGE).await;
    assert_order(&page, &["All steps", "Its words can quote logs", OBJECTION]);
    page.assert_lacks("Unverified");
}

#[tokio::test]
async fn wrong_finding_is_folded() {
    let mut case = Case::new();
    case.run["finding"]["verdict"] = json!({"correct": false, "by": "ana"});
    let page = case.render(PAGE).await;
    assert_order(
        &page,
        &["marked as wrong</summary>", "holds a lock", "Take the verdict back"],
    );
    page.assert_lacks(REVIEW);
}

#[tokio::test]
async fn stated_cause_folds_all_but_objection() {
    let mut case = Case::new();
    case.incident.correction = Some(Correction {
        cause: Some("A full disk".into()),
        ..Correction::default()
    });
    assert_order(
        &case.render(PAGE).await,
        &["A full disk", OBJECTION, "s finding</summary>", "holds a lock"],
    );
}

#[tokio::test]
async fn confirmed_finding_is_stated_once() {
    let mut case = Case::new();
    case.run["finding"]["cause"] = "A full disk".into();
    case.run["finding"]["verdict"] = json!({"correct": true, "by": "ana"});
    case.incident.correction = Some(Correction {
        cause: Some("A full disk".into()),
        confirms_finding: true,
        by: "ana".into(),
        ..Correction::default()
    });
    let page = case.render(PAGE).await;
    page.assert_contains("Confirmed by ana");
    page.assert_lacks("Corrected by");
    assert_eq!(page.text().matches("A full disk").count(), 1);
}

#[tokio::test]
async fn running_run_is_one_line() {
    let mut case = Case::new();
    case.run = filled::<Investigation>(json!({"message": "Waits for the model."}));
    assert_order(
        &case.render(PAGE).await,
        &["Waits for the model.", "Show the steps", r#"id="fix""#],
    );
}

#[tokio::test]
async fn run_page_opens_the_quoted_step() {
    let page = Case::new().render(&format!("{PAGE}/investigations")).await;
    assert_order(
        &page,
        &[
            "holds a lock",
            "Ask the data team.",
            r#"id="step-1""#,
            "Result for the model</h3>",
        ],
    );
}

#[tokio::test]
async fn card_with_labels_has_eighty_words() {
    let long = "word ".repeat(30);
    for (cause, quotes) in [(5, 3), (25, 3), (40, 3), (40, 0)] {
        let mut case = Case::new();
        let finding = &mut case.run["finding"];
        finding["cause"] = "word ".repeat(cause).into();
        finding["quotes"] = vec![json!({"text": long}); quotes].into();
        finding["suggestion"]["summary"] = json!(long);
        finding["rejectedQuotes"] = 1.into();
        let html = case.render(PAGE).await.text();
        let card = html.split_once("model-finding").unwrap().1;
        let card = card.split_once("</section>").unwrap().0;
        let open = [
            card.split_once("</summary>").unwrap().0,
            card.rsplit_once("</details>").unwrap().1,
        ]
        .concat();
        let texts = open.split('<').filter_map(|part| Some(part.split_once('>')?.1));
        let words = texts
            .flat_map(str::split_whitespace)
            .filter(|it| it.contains(char::is_alphanumeric));
        assert!((50..=80).contains(&words.count()), "{open}");
    }
}
