//! The page "Open issue".

use crate::MockApi;
use opsdeck_api::{
    Single,
    tracker::{IssueDraft, IssueRepository, TrackedFix, TrackerIssue},
};

async fn render(draft: IssueDraft) -> String {
    let api = MockApi::signed_in().with("/postmortems/web/issue", &Single::<_>::report("IssueDraft", draft));
    api.render("/postmortems/shop/web/issue?followUp=1f").await.html
}

#[tokio::test]
async fn form_warns_of_public_repository() {
    let repository = IssueRepository {
        url: "https://github.com/acme/web".into(),
        public: true,
        labels: vec!["incident".into()],
        assignees: vec!["ana".into()],
    };
    let html = render(IssueDraft {
        text: "</textarea><b>".into(),
        repository: Some(repository),
        ..IssueDraft::default()
    })
    .await;
    for part in [
        "Public: anybody can read it",
        r#"value="/postmortems/web/issue?namespace=shop&amp;followUp=1f""#,
        r#"name="issueLabel.0" value="incident" checked"#,
        r#"name="assignees" value="ana" checked"#,
        "&lt;/textarea>&lt;b>",
    ] {
        assert!(html.contains(part), "{part}: {html}");
    }
}

#[tokio::test]
async fn existing_issue_replaces_form() {
    let issue = TrackerIssue {
        number: 12,
        url: "javascript:alert(1)".into(),
        fix: Some(TrackedFix {
            number: 13,
            url: "javascript:alert(2)".into(),
            message: Some("The deploy has no verdict yet.".into()),
            ..TrackedFix::default()
        }),
        ..TrackerIssue::default()
    };
    let html = render(IssueDraft {
        issue: Some(issue),
        ..IssueDraft::default()
    })
    .await;
    assert!(html.contains("Issue #12") && !html.contains("<textarea"), "{html}");
    assert!(
        html.contains("Pull request #13") && html.contains("no verdict yet"),
        "{html}"
    );
    assert!(!html.contains("href=\"javascript"), "{html}");
}
