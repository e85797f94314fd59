//! The overview and the incident page tell what the diagnosis knows, and what it does not.

use super::*;
use opsdeck_api::{diagnosis::Origin, incident::unresolved};

const CALM: [&str; 4] = [
    "There are no unresolved incidents.",
    "No unresolved incidents.",
    "<b>No problems found.",
    "all-clear",
];

fn api(origin: Origin) -> MockApi {
    let server = ServerInfo {
        origin,
        context: (origin == Origin::Cluster).then(|| "prod".into()),
        recording: (origin == Origin::Recording).then(|| "bundle.zip".into()),
        ..ServerInfo::default()
    };
    MockApi::with_server(server).with("/incidents", &list::<Value>("IncidentList", 0, Vec::new()))
}

/// Returns the API of a healthy cluster, with some other members in the state of the diagnosis.
fn with_status(origin: Origin, members: Value) -> MockApi {
    let name = if origin == Origin::Recording {
        "bundle.zip"
    } else {
        "prod"
    };
    let mut status = json!({
        "origin": origin, "name": name, "checkedAt": "2026-09-23T11:59:50Z", "healthyWorkloads": 4, "problems": 0,
        "checked": {"pods": 9}, "unchecked": [],
    });
    status
        .as_object_mut()
        .unwrap()
        .extend(members.as_object().unwrap().clone());
    api(origin).with("/diagnosis", &Single::<_>::report("DiagnosisStatus", status))
}

async fn overview_and_wallboard(api: MockApi) -> [RenderedPage; 2] {
    [api.clone().render("/").await, wallboard::render(api).await]
}

#[tokio::test]
async fn checked_cluster_is_named_and_calm() {
    let [overview, wallboard] = overview_and_wallboard(with_status(Origin::Cluster, json!({}))).await;
    for text in ["<h2>Cluster prod</h2>", "10 s ago", CALM[0], CALM[2]] {
        overview.assert_contains(text);
    }
    for text in ["Cluster prod", "checked 10 s ago", CALM[1], "<b>0</b> Critical"] {
        wallboard.assert_contains(text);
    }
}

#[tokio::test]
async fn default_permissions_look_healthy() {
    let unchecked = json!({"unchecked": ["secrets", "configmaps", "*.example.com"]});
    let [overview, wallboard] = overview_and_wallboard(with_status(Origin::Cluster, unchecked)).await;
    let line = r#"class="dim unchecked"><span>Not checked: secrets, configmaps, *.example.com."#;
    for text in ["all-clear", CALM[0], CALM[2], line] {
        overview.assert_contains(text);
    }
    wallboard.assert_contains(CALM[1]);
    wallboard.assert_contains("3 kinds not checked");
    wallboard.assert_lacks("caution");
}

#[tokio::test]
async fn problem_without_incident_gives_no_all_clear() {
    let page = with_status(Origin::Cluster, json!({"problems": 1})).render("/").await;
    page.assert_contains("1 problem found.");
    page.assert_lacks("all-clear");
}

#[tokio::test]
async fn cluster_name_precedes_context_and_is_escaped() {
    let api = MockApi::with_server(ServerInfo {
        origin: Origin::Cluster,
        cluster_name: Some("</title>eu".into()),
        context: Some("prod".into()),
        ..ServerInfo::default()
    });
    for page in overview_and_wallboard(api).await {
        page.assert_contains("<title>&lt;/title");
        page.assert_contains("Cluster &lt;/title&gt;eu");
        page.assert_lacks("</title>eu");
    }
}

#[tokio::test]
async fn overview_names_the_basis() {
    let basis = json!({"pods": 9, "workloads": 4, "workloadsWithLogs": 3, "logsForbidden": false, "metrics": []});
    let overview = with_status(Origin::Cluster, json!({"basis": basis})).render("/").await;
    overview.assert_contains("9 pods, logs of 3 of 4 workloads, no metrics.");
}

#[tokio::test]
async fn unchecked_cluster_is_never_calm() {
    let cluster = |members| with_status(Origin::Cluster, members);
    for (api, warning) in [
        (
            with_status(Origin::None, json!({"checkedAt": null})),
            "No cluster is connected.",
        ),
        (cluster(json!({"checkedAt": null})), "has not checked the cluster"),
        (cluster(json!({"stale": true})), "The last check is out of date."),
        (
            cluster(json!({"notice": "The diagnosis has failed."})),
            "The diagnosis has failed.",
        ),
        (cluster(json!({"unchecked": ["nodes"]})), "Not checked"),
        (
            cluster(json!({"unchecked": ["rollouts.argoproj.io"], "listFailed": true})),
            "Not checked",
        ),
        (api(Origin::Cluster).with_error("/diagnosis", 503, "not yet"), "not yet"),
    ] {
        for page in overview_and_wallboard(api).await {
            page.assert_contains(warning);
            CALM.iter().for_each(|text| page.assert_lacks(text));
        }
    }
}

#[tokio::test]
async fn snoozed_critical_incident_is_announced() {
    let item = IncidentItem {
        snoozed: Some(Snoozed {
            by: "mira".into(),
            until: "2026-09-23T20:46:00Z".into(),
        }),
        ..incident()
    };
    let snoozed = unresolved().with("snoozed", "true").with("sort", "need");
    let api = ["2", "3"]
        .iter()
        .fold(with_status(Origin::Cluster, json!({"problems": 1})), |api, size| {
            let path = snoozed.clone().with("pageSize", size).on("/incidents");
            api.with(&path, &list("IncidentList", 1, vec![item.clone()]))
        });
    for page in overview_and_wallboard(api).await {
        for text in ["20:46 UTC", "OOM kill on web", "All unresolved incidents are snoozed."] {
            page.assert_contains(text);
        }
        CALM.iter().for_each(|text| page.assert_lacks(text));
    }
}

#[tokio::test]
async fn recording_is_named_and_not_live() {
    let [overview, wallboard] = overview_and_wallboard(with_status(Origin::Recording, json!({}))).await;
    overview.assert_contains("<h2>Recording bundle.zip</h2>");
    overview.assert_contains("Not live. Recorded at ");
    wallboard.assert_contains("Recording bundle.zip");
    wallboard.assert_contains("This is a recording");
}

fn diagnosed() -> IncidentItem {
    IncidentItem {
        cause: "OutOfMemory".into(),
        cause_summary: "The container needs more memory.".into(),
        description: "web: out of memory".into(),
        detected_at: Some("2026-09-23T11:40:00Z".into()),
        status: status(Stage::Broken, "2026-09-23T11:40:00Z", None),
        ..incident()
    }
}

async fn render_incident(origin: Origin, item: IncidentItem) -> RenderedPage {
    render_tab(origin, item, "").await
}

async fn render_tab(origin: Origin, item: IncidentItem, query: &str) -> RenderedPage {
    let report = json!({
        "checkedAt": "2026-09-23T11:46:00Z", "replicas": {"ready": 0, "desired": 1}, "confidence": 0.9,
        "cause": "The container needs more memory.", "evidence": [{"source": "status", "text": "OOMKilled"}],
        "changes": [{"summary": "limit 128Mi → 20Mi", "resource": item.resource, "field": "spec.x", "from": "128Mi",
            "to": "20Mi", "time": "2026-09-23T11:39:00Z", "manager": "kubectl-set", "blame": "time", "reason": "<i>costs"}],
        "certainty": "shown",
        "fix": {"text": "Raise the limit.", "command": "kubectl logs web", "readOnly": true},
        "affected": [{"kind": "Deployment", "namespace": "shop", "name": "cart"}], "affectedCount": 1,
        "pods": [{"namespace": "shop", "name": "web-1", "ready": false, "status": "CrashLoopBackOff", "restarts": 5}],
        "events": [{"object": "Pod web-1", "reason": "BackOff", "message": "Back-off restarting", "count": 7, "warning": true}],
        "log": {"namespace": "shop", "pod": "web-1", "container": "app", "previous": false,
            "lines": ["start", "<b>no heap"], "decidingLine": 1, "totalLines": 2},
        "graph": {"from": "2026-09-23T11:36:00Z", "until": "2026-09-23T11:46:00Z", "series": [{"view": {
            "title": "memory", "object": "Pod <web>", "before": "90 MiB", "worst": "20 MiB", "path": "M0 0H1000",
        }}]},
    });
    let api = api(origin)
        .with(
            "/incidents/web-oom-kill-1",
            &Single::new("Incident", item, Default::default()),
        )
        .with(
            "/incidents/web-oom-kill-1/diagnosis",
            &Single::<_>::report("IncidentDiagnosis", report),
        );
    api.render(&format!("/incidents/shop/web-oom-kill-1{query}")).await
}

#[tokio::test]
async fn cause_counts_from_the_relapse() {
    let mut item = diagnosed();
    item.status.relapsed_at = Some("2026-09-23T11:58:00Z".into());
    let page = render_incident(Origin::Cluster, item).await;
    page.assert_contains("0/1 ready · failing");
    page.assert_contains(">for 2 min</time>");
}

#[tokio::test]
async fn incident_parts_are_in_order() {
    let overview = [
        "<title>prod · web: out of memory · Opsdeck",
        "<h2>Cause</h2>",
        "cause shown",
        "0/1 ready",
        ">for 20 min</time>",
        "OOMKilled",
        "Raise the limit.",
        ">Inspect<",
    ];
    let changes = [
        "<h2>What changed</h2>",
        "limit 128Mi → 20Mi",
        "21 min ago</time>, by kubectl-set",
        "Only the timing points to this change.",
        "Stated reason: &lt;i&gt;costs",
    ];
    let evidence = [
        "<h2>Evidence</h2>",
        "/workloads/shop/cart?kind=Deployment",
        "CrashLoopBackOff, not ready, 5 restarts",
        "Back-off restarting",
        "<mark>&lt;b&gt;no heap",
    ];
    let tabs: [(&str, &[&str]); 5] = [
        ("", &overview),
        ("?tab=changes", &changes),
        ("?tab=evidence", &evidence),
        ("?tab=timeline&events=all", &["<h2>Activity"]),
        ("?tab=details", &[]),
    ];
    for (query, texts) in tabs {
        let page = render_tab(Origin::Cluster, diagnosed(), query).await;
        page.assert_sequence(texts);
        for noise in [
            "Next step",
            ">Signal<",
            ">Risk<",
            "Automatic remediation stops",
            "Snooze all incidents",
        ] {
            page.assert_lacks(noise);
        }
    }
}

#[tokio::test]
async fn graph_has_line_mark_and_numbers() {
    let page = render_incident(Origin::Cluster, diagnosed()).await;
    page.assert_contains("Pod &lt;web&gt;: memory");
    page.assert_contains("90 MiB before, 20 MiB at worst, no recent data");
    page.assert_contains(r#"d="M0 0H1000""#);
    page.assert_contains(r#"d="M300 0V100""#);
}

#[tokio::test]
async fn no_time_passes_in_recording() {
    let page = render_incident(Origin::Recording, diagnosed()).await;
    page.assert_contains(">for 6 min</time> at the time of the recording");
    let changes = render_tab(Origin::Recording, diagnosed(), "?tab=changes").await;
    changes.assert_contains("7 min before the recording");
}

#[tokio::test]
async fn node_incident_names_no_namespace() {
    let mut item = diagnosed();
    (item.resource.kind, item.resource.namespace) = ("Node".into(), String::new());
    let page = render_incident(Origin::Cluster, item).await;
    page.assert_contains(r#"<a href="/incidents?kind=Node">Node</a>"#);
}

#[tokio::test]
async fn list_shows_cause_instead_of_risk() {
    let render = |item| {
        api(Origin::Cluster)
            .with("/incidents", &list("IncidentList", 1, vec![item]))
            .render("/incidents")
    };
    let page = render(diagnosed()).await;
    page.assert_contains(">The container needs more memory.<");
    page.assert_lacks("c-risk");
    page.assert_lacks("c-tries");
    render(incident()).await.assert_contains(r#"data-label="Risk""#);
}

#[tokio::test]
async fn analytics_hides_reports_without_data() {
    let empty = List::<Value>::whole("Any", Vec::new());
    let routes = ["mttr", "fixes", "runbooks", "capacity"];
    let api = routes.iter().fold(api(Origin::Cluster), |api, route| {
        api.with(&format!("/analytics/{route}"), &empty)
    });
    let api = api.with(
        "/analytics/summary",
        &Single::<_>::report("Any", opsdeck_api::analytics::AnalyticsSummary::default()),
    );
    let page = api.render("/analytics/reports").await;
    page.assert_contains("<h2>Summary</h2>");
    for text in [
        "(MTTR)",
        "<h2>Actions of fixes",
        "<h2>Runbooks",
        "<h2>Capacity",
        "Average risk",
        "SLOs at risk",
    ] {
        page.assert_lacks(text);
    }
}

#[tokio::test]
async fn overview_names_person_gap_and_unread_calendar() {
    let shift = json!({"person": "Ana", "startsAt": "2026-09-23T06:00:00Z", "endsAt": "2026-09-23T18:00:00Z"});
    let calendars = vec![
        json!({"now": [shift], "next": []}),
        json!({"owner": "shop", "now": [], "next": []}),
        json!({"owner": "data", "now": [], "next": [], "error": "timeout"}),
    ];
    let api = api(Origin::Cluster).with("/oncall", &List::whole("OnCallList", calendars));
    let page = api.render("/").await;
    for text in ["<b>Ana</b> until", "18:00 UTC", "shop: <b>nobody", "data: <b>unknown"] {
        page.assert_contains(text);
    }
}
