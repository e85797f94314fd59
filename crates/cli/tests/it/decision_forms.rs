//! The action forms of the pages, without JavaScript.

use crate::{
    agents::with_recording,
    objects::issue,
    test_app::{KEYS, OPERATOR, TestApp, TestResponse, VIEWER, access_control},
};
use http::Method;
use opsdeck_resources::{ApprovalRequest, Issue};
use opsdeck_server::{auth::authentication::AccessControl, http::rate_limits::RateLimits};
use serde_json::{Value, json};

const PAGE: &str = "/incidents/shop/checkout-oom";

fn approval_request() -> Value {
    json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "ApprovalRequest",
        "metadata": {"name": "ask", "namespace": "shop", "creationTimestamp": jiff::Timestamp::now().to_string()},
        "spec": {
            "issueRef": {"name": "checkout-oom"}, "remediationPlanRef": "", "policyRef": "p", "ruleName": "r",
            "requestedActions": [{"type": "DeletePod", "params": {"pod": "checkout-1"}}],
            "requester": "chatcli-operator", "timeoutMinutes": 30, "requiredApprovers": 2,
        },
    })
}

async fn app() -> TestApp {
    TestApp::with_approval_controller(vec![issue("checkout-oom", "shop"), approval_request()], KEYS).await
}

pub(crate) async fn submit(app: &TestApp, cookie: &str, site: &str, body: &str) -> TestResponse {
    let request = app
        .request(Method::POST, "/act")
        .header("content-type", "application/x-www-form-urlencoded")
        .header("sec-fetch-site", site)
        .header("cookie", cookie);
    request.body(body.to_owned()).send().await
}

pub(crate) fn form(act: &str, next: &str, rest: &str) -> String {
    let escaped = act.replace('/', "%2F").replace('?', "%3F").replace('=', "%3D");
    format!("act={escaped}&next={}{rest}", next.replace('/', "%2F"))
}

#[tokio::test]
async fn form_of_another_caller_is_refused() {
    let app = app().await;
    let (operator, viewer) = (app.sign_in(OPERATOR).await, app.sign_in(VIEWER).await);
    let whoami = async |cookie: &str| {
        let whoami = app.get("/api/v1/whoami").header("cookie", cookie).expect_ok().await;
        whoami.json()["spec"]["keyId"].as_str().unwrap_or_default().to_owned()
    };
    let acknowledge = async |caller: &str| {
        let rest = format!("&caller={caller}");
        let form = form("/incidents/checkout-oom/acknowledge?namespace=shop", PAGE, &rest);
        submit(&app, &operator, "same-origin", &form).await
    };
    let response = acknowledge(&whoami(&viewer).await).await;
    assert_eq!(response.status, 403);
    assert!(
        response
            .text
            .contains("Somebody else has signed in since this page was opened")
    );
    assert_eq!(app.audit_events().len(), 0);
    let own = whoami(&operator).await;
    assert!(
        response.text.contains(&format!("name=\"caller\" value=\"{own}\"")),
        "the page is rendered for the current caller"
    );
    assert_eq!(acknowledge(&own).await.status, 303);
}

#[tokio::test]
async fn next_page_confirms_the_action_once() {
    let app = app().await;
    let cookie = app.sign_in(OPERATOR).await;
    let acknowledge = form("/incidents/checkout-oom/acknowledge?namespace=shop", PAGE, "");
    let done = submit(&app, &cookie, "same-origin", &acknowledge).await;
    assert_eq!((done.status.as_u16(), done.header("location")), (303, Some(PAGE)));
    let cookie_header = done.header("set-cookie").expect("a cookie for the next page");
    assert!(
        cookie_header.contains("HttpOnly") && cookie_header.contains("SameSite=Lax"),
        "{cookie_header}"
    );
    let page = app
        .get(PAGE)
        .header("cookie", &format!("{cookie}; {}", done.cookie()))
        .expect_ok()
        .await;
    assert!(page.text.contains("Acknowledged.") && page.text.contains("Unacknowledge"));
    let cleared = page.header("set-cookie").expect("the cookie is deleted");
    assert!(
        cleared.starts_with("opsdeck_done=;") && cleared.contains("Max-Age=0"),
        "{cleared}"
    );
    let again = app.get(PAGE).header("cookie", &cookie).expect_ok().await;
    assert!(!again.text.contains("Acknowledged."));
    let [event] = &*app.audit_events() else {
        panic!("one event")
    };
    assert_eq!(
        (&*event.spec.event_type, &*event.spec.actor.name),
        ("issue_acknowledged", "sre-mira")
    );
}

#[tokio::test]
async fn cross_site_and_viewer_forms_are_refused() {
    let app = app().await;
    let resolve = form("/incidents/checkout-oom/resolve?namespace=shop", PAGE, "&resolution=x");
    let cookie = app.sign_in(OPERATOR).await;
    for site in ["cross-site", "same-site", "none"] {
        assert_eq!(
            submit(&app, &cookie, site, &resolve).await.status.as_u16(),
            403,
            "{site}"
        );
    }
    let viewer = app.sign_in(VIEWER).await;
    let response = submit(&app, &viewer, "same-origin", &resolve).await;
    assert_eq!(response.status.as_u16(), 403);
    assert!(response.text.contains("Not done. "), "the page says so");
    let signed_out = submit(&app, "", "same-origin", &resolve).await;
    assert_eq!(signed_out.status.as_u16(), 401);
    assert!(signed_out.text.contains("name=\"key\""), "the page asks for a key");
    let issue = app.object::<Issue>("shop", "checkout-oom").expect("the incident");
    assert!(issue.status.is_none() && app.audit_events().is_empty());
}

#[tokio::test]
async fn refused_form_keeps_its_values() {
    let app = app().await;
    let cookie = app.sign_in(OPERATOR).await;
    let snooze = |length: &str| {
        let rest = format!("&duration={length}");
        form("/incidents/checkout-oom/snooze?namespace=shop", PAGE, &rest)
    };
    let response = submit(&app, &cookie, "same-origin", &snooze("tomorrow")).await;
    assert_eq!(response.status.as_u16(), 400);
    for shown in [
        "Invalid duration: use a number with a unit",
        "value=\"tomorrow\"",
        "id=\"snooze-checkout-oom\" open",
    ] {
        assert!(response.text.contains(shown), "{shown}");
    }
    let done = submit(&app, &cookie, "same-origin", &snooze("90m")).await;
    assert_eq!(done.status.as_u16(), 303);
    assert_eq!(app.audit_events().len(), 1);
}

#[tokio::test]
async fn bulk_form_shows_result_for_each_incident() {
    let objects = ["a", "b", "c"].map(|name| issue(name, "shop"));
    let app = TestApp::with_objects(objects.to_vec()).await;
    let cookie = app.sign_in(OPERATOR).await;
    let send = |fields: &str| {
        let body = form("/incidents/bulk", "/incidents?snoozed=all", fields);
        let (app, cookie) = (&app, &cookie);
        async move { submit(app, cookie, "same-origin", &body).await }
    };
    // The checkbox in the header of the table has the names of several incidents.
    let response = send("&items=shop%3Da%26shop%3Dgone&items=shop%3Db&duration=2h&action=snooze").await;
    assert_eq!(response.status, 200);
    for shown in [
        "2 of 3 incidents updated",
        "Issue not found: there is no gone in namespace shop.",
        "Snoozed for ",
    ] {
        assert!(response.text.contains(shown), "{shown}");
    }
    assert_eq!(app.total("/api/v1/incidents?snoozed=true").await, 2);
    let response = send("&items=shop%3Da&all=true&filter=%3Fsnoozed%3Dfalse&action=acknowledge").await;
    assert!(response.text.contains("1 of 1 incidents updated"));
    assert_eq!(app.total("/api/v1/incidents?acknowledged=true&snoozed=false").await, 1);
    let response = send("&action=acknowledge").await;
    assert!(response.text.contains("No incidents selected."));
}

#[tokio::test]
async fn vote_on_changed_plan_is_refused() {
    let app = app().await;
    let page = "/approvals/shop/ask";
    let cookie = app.sign_in(OPERATOR).await;
    let approve = |hash: &str| {
        let rest = format!("&approver=Mira&label.reason=Reason&reason=seen+%3Cit%3E%3C%2Ftextarea%3E&planHash={hash}");
        form("/approvals/ask/approve?namespace=shop", page, &rest)
    };
    let response = submit(&app, &cookie, "same-origin", &approve("0000000000000000")).await;
    assert_eq!(response.status.as_u16(), 409);
    assert!(response.text.contains("The fix has changed since you opened the form"));
    assert!(
        response.text.contains("seen &lt;it>&lt;/textarea></textarea>"),
        "the reason is kept"
    );
    assert!(
        !response.text.contains("id=\"approve-ask\" open"),
        "the form is closed, so that the user reads the new plan"
    );
    let read = app.get("/api/v1/approvals/ask").key(VIEWER).expect_ok().await.json();
    let hash = read["spec"]["planHash"].as_str().expect("a hash");
    assert!(response.text.contains(&format!("name=\"planHash\" value=\"{hash}\"")));
    assert_eq!(
        submit(&app, &cookie, "same-origin", &approve(hash))
            .await
            .status
            .as_u16(),
        303
    );
    let again = submit(&app, &cookie, "same-origin", &approve(hash)).await;
    assert_eq!(again.status.as_u16(), 409);
    assert!(again.text.contains("You have already voted at "), "names the time");
    assert!(again.text.contains("Not sent: "), "the reason is kept");
    assert!(
        again
            .text
            .contains("readonly rows=\"3\">seen &lt;it>&lt;/textarea></textarea>")
    );
    let stored = app.object::<ApprovalRequest>("shop", "ask").expect("the request");
    assert_eq!(stored.status.as_ref().expect("a vote").decisions.len(), 1);
    assert_eq!(app.audit_events().len(), 1);
}

#[tokio::test]
async fn expired_session_shows_typed_text() {
    let app = app().await;
    let page = "/approvals/shop/ask";
    let reject = form(
        "/approvals/ask/reject?namespace=shop",
        page,
        "&approver=Mira&label.reason=Reason&reason=%3C%2Ftextarea%3E%3Cb%3Enot+now&planHash=0000000000000000",
    );
    let response = submit(&app, "", "same-origin", &reject).await;
    assert_eq!(response.status.as_u16(), 401);
    assert!(response.text.contains("Not sent: the session has ended"));
    assert!(
        response.text.contains(">&lt;/textarea>&lt;b>not now</textarea>"),
        "the reason is escaped"
    );
    assert!(response.text.contains("API key"), "the page has the sign-in form");
    assert!(app.audit_events().is_empty());
}

#[tokio::test]
async fn form_at_rate_limit_keeps_its_text() {
    let access = AccessControl {
        limits: RateLimits::new(2.try_into().unwrap(), 2.try_into().unwrap()),
        ..access_control(KEYS, "")
    };
    let app = TestApp::from_app(with_recording(access).await, None);
    let cookie = app.sign_in(OPERATOR).await;
    app.get("/api/v1/incidents").key(OPERATOR).expect_ok().await;
    let silence = form("/silences", "/silences", "&label.reason=Reason&reason=Load+%3Cb%3Etest");
    let response = submit(&app, &cookie, "same-origin", &silence).await;
    assert_eq!(response.status.as_u16(), 429);
    for shown in [">Load &lt;b&gt;test<", r#"name="act" value="/silences""#, "Send again"] {
        assert!(response.text.contains(shown), "{shown}: {}", response.text);
    }
}

#[tokio::test]
async fn form_with_endless_fields_returns_413() {
    let response = submit(&app().await, "", "same-origin", &"a&".repeat(100_000)).await;
    assert_eq!(response.status.as_u16(), 413);
}

#[tokio::test]
async fn form_calls_only_the_api() {
    let app = TestApp::with_base_path(vec![issue("checkout-oom", "shop")], KEYS, "/ops").await;
    let cookie = app.sign_in(OPERATOR).await;
    let send = |act: &'static str, next: &'static str| {
        let request = app
            .request(Method::POST, "/ops/act")
            .header("content-type", "application/x-www-form-urlencoded")
            .header("sec-fetch-site", "same-origin")
            .header("cookie", &cookie);
        request.body(form(act, next, "")).send()
    };
    for act in ["", "x", "/../../healthz", "//evil.example/", "/incidents", "/no/such"] {
        let response = send(act, "/ops/incidents").await;
        assert!(response.status.is_client_error(), "{act}: {}", response.status);
        assert_eq!(response.header("set-cookie"), None, "{act}");
    }
    let done = send("/incidents/checkout-oom/acknowledge?namespace=shop", "//evil.example").await;
    assert_eq!((done.status.as_u16(), done.header("location")), (303, Some("/ops/")));
    assert!(
        done.header("set-cookie")
            .is_some_and(|cookie| cookie.contains("Path=/ops/"))
    );
    assert_eq!(app.state.metrics.requests.panics.get(), 0);
}
