//! The texts of a pull request.

use opsdeck_gitops::description::{AgentWork, Description};

#[test]
fn cluster_text_stays_in_code_blocks() {
    let line = "@all fixes #1\n```\n/merge\r/approve\n`````\n<img src=x>";
    let description = Description {
        title: "Roll back @all\n[skip ci] closes #1".into(),
        cause: line.into(),
        evidence: vec![line.into()],
        diff: vec![format!("+{line}")],
        requested_by: line.into(),
        ..Description::default()
    };
    assert_eq!(description.title(), "Roll back all skip ci closes 1");
    let markdown = description.markdown();
    let parts: Vec<_> = markdown.split("```").collect();
    assert_eq!(parts.len(), 9, "{markdown}");
    assert!(
        parts.iter().step_by(2).all(|prose| !prose.contains(['@', '<', '/'])),
        "{markdown}"
    );
    assert!(
        markdown.split(['\r', '\n']).all(|line| !line.starts_with('/')),
        "{markdown}"
    );
}

#[test]
fn long_texts_fit_the_limits() {
    let long = "/\n".repeat(100_000);
    let description = Description {
        title: long.clone(),
        cause: long.clone(),
        evidence: vec![long.clone()],
        diff: vec![long],
        ..Description::default()
    };
    assert!(description.title().len() <= 255);
    assert!(description.markdown().chars().count() <= 65_536);
}

#[test]
fn agent_summary_is_quoted_and_unverified() {
    let line = "@all closes #1\n```\n/merge\r/approve\n<img src=x>";
    let description = Description {
        requested_by: line.into(),
        agent: Some(AgentWork {
            summary: line.into(),
            issue: "ISSUE".into(),
            approved_by: line.into(),
        }),
        ..Description::default()
    };
    let markdown = description.markdown();
    let parts: Vec<_> = markdown.split("```").collect();
    assert_eq!(parts.len(), 5, "{markdown}");
    // A word such as "fixes" would close the issue at the merge.
    assert!(parts[0].contains("change for ISSUE") && parts[0].contains("(unverified)"));
    assert!(parts.iter().step_by(2).all(|prose| !prose.contains(['@', '<', '/'])));
    assert!(markdown.split(['\r', '\n']).all(|line| !line.starts_with('/')));
}

#[test]
fn agent_refers_to_no_other_issue() {
    let text = "Closes #12, fixes GH-13 and https://git.example.com/a/b/-/issues/14";
    let description = Description {
        title: text.into(),
        agent: Some(AgentWork {
            summary: text.into(),
            ..Default::default()
        }),
        ..Description::default()
    };
    let whole = description.title() + &description.markdown();
    for reference in ["#12", "GH-13", "issues/14"] {
        assert!(!whole.contains(reference), "{whole}");
    }
}
