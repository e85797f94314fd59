//! Operations that pages offer, by role and by state of the object.

use super::*;

#[tokio::test]
async fn forms_require_operator_role() {
    let api = |role: &str| {
        let user = WhoAmI {
            identity: "sre-mira".into(),
            role: role.into(),
            grants: role.parse().map(Grants::cluster_wide).unwrap_or_default(),
            ..WhoAmI::default()
        };
        MockApi::default()
            .with("/whoami", &Single::<_>::report("WhoAmI", user))
            .with(
                "/incidents/web-oom-kill-1",
                &Single::new("Incident", incident(), Default::default()),
            )
            .with(
                "/approvals/approval-1",
                &Single::new("ApprovalRequest", approval(), Default::default()),
            )
    };
    let page = api("operator").render("/incidents/shop/web-oom-kill-1").await;
    for path in ["acknowledge", "snooze", "resolve"] {
        page.assert_contains(&format!(r#"value="/incidents/web-oom-kill-1/{path}?namespace=shop""#));
    }
    page.assert_contains(r##"action="/act#"##);
    page.assert_contains("Closes the incident on Deployment web in shop.");
    page.assert_lacks("End snooze");
    let page = api("viewer").render("/incidents/shop/web-oom-kill-1").await;
    page.assert_contains("Operators and admins may acknowledge, snooze and resolve.");
    page.assert_lacks(r##"action="/act#"##);

    let page = api("admin").render("/approvals/shop/approval-1").await;
    page.assert_contains("Approve as sre-mira");
    page.assert_contains("Yours is the last one needed: the fix runs immediately.");
    page.assert_contains(r#"name="planHash" value="9f3c21""#);
    page.assert_contains(r#"name="approver" value="sre-mira""#);
    let page = api("viewer").render("/approvals/shop/approval-1").await;
    page.assert_contains("Only operators can approve or reject.");
    page.assert_lacks(r##"action="/act#"##);
}

#[tokio::test]
async fn closed_objects_have_no_forms() {
    let own_vote = Vote {
        approver: "Mira (api-key: sre-mira)".into(),
        decision: "approved".into(),
        ..Vote::default()
    };
    let expired = ApprovalItem {
        expired: true,
        ..approval()
    };
    let decided = ApprovalItem {
        state: "Rejected".into(),
        votes: vec![Vote {
            approver: "tomasz (api-key: sre-tomasz)".into(),
            decision: "rejected".into(),
            ..Vote::default()
        }],
        ..approval()
    };
    let voted = ApprovalItem {
        votes: vec![own_vote],
        ..approval()
    };
    for (item, reason) in [
        (expired, "The fix will not run."),
        (decided, "Rejected by sre-tomasz. The fix will not run."),
        (voted, "You have approved this fix. Each API key has one vote."),
    ] {
        let single = Single::new("ApprovalRequest", item, Default::default());
        let page = MockApi::signed_in().with("/approvals/approval-1", &single);
        let page = page.render("/approvals/shop/approval-1").await;
        page.assert_contains(reason);
        page.assert_lacks("/approve?");
    }
    let resolved = IncidentItem {
        state: "Resolved".into(),
        status: resolved_status(),
        ..incident()
    };
    let single = Single::new("Incident", resolved, Default::default());
    let page = MockApi::signed_in().with("/incidents/web-oom-kill-1", &single);
    let page = page.render("/incidents/shop/web-oom-kill-1").await;
    page.assert_contains("/reopen?");
    for path in ["/acknowledge?", "/snooze?", "/resolve?", "/bulk"] {
        page.assert_lacks(path);
    }
}

fn resolved_status() -> IncidentStatus {
    status(
        Stage::Resolved,
        "2026-09-23T11:48:00Z",
        Some(("2026-09-23T11:58:00Z", 600)),
    )
}

#[tokio::test]
async fn resolved_incident_shows_who_resolved_it() {
    let resolved = IncidentItem {
        resolved_by: Some("sre-tomasz".into()),
        state: "Resolved".into(),
        status: resolved_status(),
        resolution: "Rolled back".into(),
        resolved_at: Some("2026-09-23T11:58:00Z".into()),
        ..incident()
    };
    let single = Single::new("Incident", resolved, Default::default());
    let api = MockApi::signed_in().with("/incidents/web-oom-kill-1", &single);
    let page = api.render("/incidents/shop/web-oom-kill-1").await;
    page.assert_contains("Resolved by sre-tomasz after 10 min.");
    page.assert_contains("<p>by sre-tomasz</p>");
    page.assert_contains("Rolled back");
}

#[tokio::test]
async fn incidents_can_be_selected_by_operators() {
    let mut item = incident();
    let number = ("platform.chatcli.io/inc-id".to_owned(), "INC-7".to_owned());
    item.labels.extend([number]);
    let viewer = WhoAmI {
        role: "viewer".into(),
        grants: Grants::cluster_wide(Role::Viewer),
        ..WhoAmI::default()
    };
    let api = MockApi::signed_in().with("/incidents", &list("IncidentList", 60, vec![item]));
    let page = api.clone().render("/incidents?severity=critical").await;
    page.assert_contains("OOM kill on web</a>");
    page.assert_contains("INC-7");
    page.assert_contains(r#"name="items" value="shop=web-oom-kill-1""#);
    page.assert_contains("All 60 incidents that match the filters");
    let filter = "?severity=critical&amp;snoozed=false&amp;chaos=false&amp;to=2026-09-23T12:00:00Z";
    page.assert_contains(&format!(r#"name="filter" value="{filter}""#));
    let api = api.with("/whoami", &Single::<_>::report("WhoAmI", viewer));
    api.render("/incidents").await.assert_lacks(r#"name="items""#);
}

async fn render_approval(item: ApprovalItem) -> RenderedPage {
    let response = Single::new("ApprovalRequest", item, Default::default());
    let api = MockApi::signed_in().with("/approvals/approval-1", &response);
    api.render("/approvals/shop/approval-1").await
}

#[tokio::test]
async fn vote_with_colleagues_name_shows_key() {
    let vote = |approver: &str| Vote {
        approver: approver.into(),
        decision: "approved".into(),
        ..Vote::default()
    };
    let item = ApprovalItem {
        state: "Approved".into(),
        approved_by: "mira, mira (api-key: sre-ops), x auto-policy (api-key: ana)".into(),
        votes: vec![
            vote("mira"),
            vote("mira (api-key: sre-ops)"),
            vote("x auto-policy (api-key: ana)"),
        ],
        ..approval()
    };
    let page = render_approval(item).await;
    page.assert_contains("Approved by mira, sre-ops and ana.");
    page.assert_contains("<b>sre-ops</b> (typed name: mira)");
}

#[tokio::test]
async fn two_votes_with_one_key_count_once() {
    let vote = |name: &str| Vote {
        approver: format!("{name} (api-key: sre-tomasz)"),
        decision: "approved".into(),
        ..Vote::default()
    };
    let item = ApprovalItem {
        votes: vec![vote("tomasz"), vote("tom")],
        ..approval()
    };
    let page = render_approval(item).await;
    page.assert_contains("1 of 2 approvals");
    page.assert_contains("/approve?");
}

#[tokio::test]
async fn reached_quorum_needs_no_approval() {
    let item = ApprovalItem {
        given: 2,
        missing: 0,
        change_window: Some(Default::default()),
        ..approval()
    };
    let page = render_approval(item).await;
    page.assert_contains("Approved, waiting for the change window.");
    page.assert_lacks("last one needed");
    page.assert_lacks("/approve?");
}

#[tokio::test]
async fn state_determines_offered_operations() {
    let incident = IncidentItem {
        acknowledged: Some(Acknowledged::default()),
        snoozed: Some(Snoozed::default()),
        ..incident()
    };
    let post_mortem = |state: &str, requires_action| PostMortemItem {
        name: format!("pm-{state}"),
        namespace: "shop".into(),
        state: state.into(),
        requires_human_action: requires_action,
        ..PostMortemItem::default()
    };
    let api = MockApi::signed_in()
        .with(
            "/incidents/web-oom-kill-1",
            &Single::new("Incident", incident, Default::default()),
        )
        .with(
            "/postmortems",
            &list(
                "PostMortemList",
                4,
                vec![
                    post_mortem("Open", true),
                    post_mortem("InReview", false),
                    post_mortem("Closed", false),
                ],
            ),
        );
    let page = api.render("/incidents/shop/web-oom-kill-1").await;
    let text = page.text();
    let offers = |path: &str| text.contains(&format!("value=\"{path}?namespace=shop\""));
    for (path, offered) in [
        ("/incidents/web-oom-kill-1/acknowledge", false),
        ("/incidents/web-oom-kill-1/unacknowledge", true),
        ("/incidents/web-oom-kill-1/snooze", true),
        ("/incidents/web-oom-kill-1/unsnooze", true),
        ("/postmortems/pm-Open/ack-human-action", true),
        ("/postmortems/pm-Open/review", true),
        ("/postmortems/pm-Open/close", false),
        ("/postmortems/pm-InReview/ack-human-action", false),
        ("/postmortems/pm-InReview/review", false),
        ("/postmortems/pm-InReview/close", true),
        ("/postmortems/pm-Closed/review", true),
        ("/postmortems/pm-Closed/close", false),
    ] {
        assert_eq!(offers(path), offered, "{path}");
    }
}
