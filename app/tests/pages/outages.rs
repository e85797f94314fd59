//! The outages in the timeline of an incident, and the gaps in its graph.

use super::*;

const FOLDED: &str = r#"<details class="panel outage""#;

/// The incident began at 11:10. `recoveries` are the minutes of each recovery and its relapse.
async fn timeline(recoveries: &[(u8, u8)], report: Value) -> RenderedPage {
    let at = |minute: u8| format!("2026-09-23T11:{minute:02}:00Z");
    let mut item = incident();
    (item.cause, item.status.began_at) = ("Crash".into(), at(10));
    item.status.recoveries = recoveries.iter().map(|&(end, start)| (at(end), at(start))).collect();
    item.status.relapsed_at = recoveries.last().map(|it| at(it.1));
    let event = |minute: u8, outage: usize, kind: &str, text: &str| json!({"at": at(minute), "type": kind, "actor": {"type": "opsdeck"}, "outage": outage, "text": text});
    let mut events = vec![event(10, 1, "started", "Problem started")];
    for (outage, &(end, start)) in (1..).zip(recoveries) {
        events.push(event(end, outage, "recovered", "Recovered"));
        events.push(event(start, outage + 1, "relapsed", "Problem came back"));
    }
    events.reverse();
    let api = MockApi::signed_in()
        .with(
            "/incidents/web-oom-kill-1/events",
            &list("IncidentEventList", 1, events),
        )
        .with("/incidents/web", &json!({"spec": item}))
        .with("/incidents/web/diagnosis", &json!({"spec": report}));
    api.render("/incidents/shop/web?tab=timeline").await
}

#[tokio::test]
async fn each_outage_has_its_own_events() {
    let page = timeline(&[(15, 30)], json!({})).await;
    page.assert_sequence(&[
        "2 outages",
        "<h2>Outage 1</h2>",
        "<b>5 min</b>",
        ">Problem started<",
        ">Recovered<",
        "<h2>Outage 2</h2>",
        "came back after 15 min",
        "<b>ongoing</b>",
        ">Problem came back<",
    ]);
    page.assert_lacks(FOLDED);
}

#[tokio::test]
async fn single_outage_has_no_number() {
    let page = timeline(&[], json!({})).await;
    page.assert_contains("<h2>Outage</h2>");
    page.assert_lacks("came back after");
}

#[tokio::test]
async fn only_two_latest_outages_are_unfolded() {
    let page = timeline(&[(15, 20), (25, 30)], json!({})).await;
    page.assert_sequence(&[FOLDED, "<h2>Outage 1</h2>", "</details>", "<h2>Outage 2</h2>"]);
    assert_eq!(page.text().matches(FOLDED).count(), 1);
}

#[tokio::test]
async fn gap_in_graph_reads_no_data() {
    const LABEL: &str = "<p>no data</p>";
    let with = async |values: Value| {
        let view = json!({"title": "memory", "path": "M0 0H1000"});
        let series = json!({"signal": "memory_bytes", "values": values, "latest": 1.0, "view": view});
        let (from, until) = ("2026-09-23T11:36:00Z", "2026-09-23T11:46:00Z");
        let graph = json!({"from": from, "until": until, "stepSeconds": 120, "series": [series]});
        timeline(&[], json!({"graph": graph})).await
    };
    let page = with(json!([1.0, null, null, null, 1.0])).await;
    page.assert_sequence(&[r#"x="20%""#, r#"width="60%""#, LABEL]);
    let page = with(json!([1.0, 0.0, 0.0, 0.0, 1.0])).await;
    page.assert_contains(r#"d="M0 0H1000""#);
    page.assert_lacks(LABEL);
}
