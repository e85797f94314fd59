//! Plays incidents through sequences of events, and checks after each that all surfaces agree.

mod world;

use crate::{agents::call, test_app::VIEWER};
use jiff::SignedDuration;
use opsdeck_api::{
    fix::FixState,
    incident::{IncidentItem, Stage, unresolved},
    notification::EventKind,
    remediation::RemediationItem,
};
use opsdeck_domain::{
    formats::duration,
    monitoring::slo::{downtime, plan::Plan},
    notifications::texts::message::Subject,
};
use opsdeck_resources::{PostMortem, ServiceLevelObjectiveSpec};
use proptest::prelude::*;
use regex::Regex;
use serde_json::{Value, from_value, json};
use std::{collections::BTreeMap, sync::LazyLock};
use world::{Event, World};

const WINDOW: SignedDuration = SignedDuration::from_hours(30 * 24);

struct Test {
    world: World,
    /// The entries that the page of each incident has shown.
    timelines: BTreeMap<String, Vec<String>>,
}

impl Test {
    async fn new() -> Self {
        Self {
            world: World::new().await,
            timelines: BTreeMap::new(),
        }
    }

    async fn play(&mut self, events: &[Event]) {
        for event in events {
            let seconds = if let Event::Wait(seconds) = event { *seconds } else { 7 };
            if self.world.wait(seconds) {
                self.check().await;
            }
            if self.world.play(*event) {
                self.check().await;
            }
        }
    }

    async fn api(&self, path: &str) -> Value {
        let request = self.world.app.get(&format!("/api/v1{path}"));
        request.key(VIEWER).expect_ok().await.json()
    }

    async fn page(&self, path: &str) -> String {
        self.world.app.get(path).key(VIEWER).expect_ok().await.text
    }

    /// Returns the incidents, newest first.
    async fn incidents(&self) -> Vec<IncidentItem> {
        from_value(self.api("/incidents").await["items"].take()).unwrap()
    }

    async fn check(&mut self) {
        let incidents = self.incidents().await;
        let fixes: Vec<RemediationItem> =
            from_value(self.api("/remediations?pageSize=100").await["items"].take()).unwrap();
        for (position, incident) in incidents.iter().enumerate() {
            let own = fixes.iter().filter(|fix| fix.issue_ref == incident.name);
            self.check_stage(incident, own.filter_map(|fix| fix.fix_state).collect());
            self.check_readers(incident).await;
            // Nothing happens to the older ones but the end of their fixes.
            if position == 0 || !self.timelines.contains_key(&incident.name) {
                self.check_page(incident).await;
            }
        }
        self.check_lists(&incidents, &fixes).await;
        self.check_figures(&incidents, &fixes).await;
    }

    /// Compares the status with the real state of the workload and of the fixes.
    fn check_stage(&self, incident: &IncidentItem, fixes: Vec<FixState>) {
        use FixState::{Applying, Approved, Undoing, Verifying, WaitingForApproval};
        let has = |states: &[FixState]| fixes.iter().any(|state| states.contains(state));
        let expected = match incident.state.as_str() {
            "Resolved" => Stage::Resolved,
            "Failed" => Stage::Closed,
            _ if self.world.broken_since.is_none() => Stage::Recovering,
            _ if has(&[Applying, Verifying, Undoing]) => Stage::Applying,
            _ if has(&[WaitingForApproval, Approved]) => Stage::FixReady,
            _ => Stage::Broken,
        };
        let status = &incident.status;
        assert_eq!(status.stage, expected);
        assert_eq!(status.ended_at.is_some(), expected >= Stage::Recovering);
        assert_eq!(status.duration_seconds >= Some(0), status.ended_at.is_some());
    }

    /// Checks the item, the agents, the SLA, the messages and the post-mortem.
    async fn check_readers(&self, incident: &IncidentItem) {
        let (name, status) = (&incident.name, &incident.status);
        assert_eq!(self.api(&format!("/incidents/{name}")).await["spec"], json!(incident));

        let arguments = json!({"problem": name, "namespace": "shop"});
        let problem = call(&self.world.app, VIEWER, "get_problem", &arguments).await.unwrap();
        let until = if status.closed_early { &None } else { &status.ended_at };
        assert_eq!(
            json!([problem["stage"], problem["since"], problem["until"]]),
            json!([status.stage, status.began_at, until])
        );

        let progress = self.api(&format!("/incidents/{name}/notifications")).await;
        match progress["spec"]["sla"]["resolution"]["state"].as_str() {
            Some("running" | "warning") => assert_eq!(status.ended_at, None),
            Some("met") => assert!(status.duration_seconds.is_some()),
            Some("breached") => assert!(status.duration_seconds.is_none_or(|seconds| seconds >= 600)),
            state => assert_eq!((state, status.stage), (None, Stage::Closed)),
        }

        let length = (status.duration_seconds).map(|seconds| duration::format(SignedDuration::from_secs(seconds)));
        let length = if status.problem_persists {
            Some(String::new())
        } else {
            length
        };
        // A message and a post-mortem are written at the resolution, before a later recovery.
        let is_verified = incident.ending.is_some_and(|ending| ending.is_verified());
        let is_length = |text: &String| Some(text) == length.as_ref() || (text.is_empty() && !is_verified);
        for (_, message) in self.world.messages.iter().filter(|(about, _)| about == name) {
            let Subject::Incident(event, facts) = &message.subject else {
                panic!("not about an incident: {message:?}");
            };
            if *event == EventKind::Resolved {
                assert!(is_length(&facts.outage), "{message:?} {length:?}");
            }
            // A fix can succeed in an incident that a person keeps open.
            let is_over = status.ended_at.is_some() || *event == EventKind::FixSucceeded;
            assert_eq!(facts.is_over, is_over, "{message:?}");
            assert!(!is_over || facts.impact.is_empty(), "{message:?}");
        }

        let postmortem = self.world.app.object::<PostMortem>("shop", &format!("pm-{name}"));
        let is_fix_running = self
            .world
            .plan_in(&[FixState::Applying, FixState::Verifying, FixState::Undoing])
            .is_some();
        if status.stage == Stage::Resolved && !is_fix_running {
            let written = postmortem.unwrap().status.clone().unwrap();
            assert!(is_length(&written.duration), "{written:?} {length:?}");
            assert_eq!(
                written.duration.is_empty(),
                written.summary.contains("had not ended"),
                "{written:?}"
            );
        }
    }

    async fn check_page(&mut self, incident: &IncidentItem) {
        let page = self.page(&format!("/incidents/shop/{}", incident.name)).await;
        let stage = incident.status.stage;
        assert_eq!(texts(&page, r#"<span class="state"#, "</span>")[0], label(incident));
        // While the problem lasts, the path takes the place of the sentence.
        let headline = texts(&page, r#"<p class="lead"#, "</p>")
            .into_iter()
            .next()
            .unwrap_or_default();
        let has_only_path = stage < Stage::Recovering && page.contains(r#"aria-label="Path""#) && headline.is_empty();
        assert_eq!(headline.is_empty(), has_only_path, "{page}");
        assert_eq!(headline.contains("went away"), stage == Stage::Recovering, "{headline}");
        assert_eq!(
            headline.starts_with("Fix "),
            stage == Stage::Applying && !has_only_path,
            "{headline}"
        );

        let page = self
            .page(&format!("/incidents/shop/{}?tab=timeline&events=all", incident.name))
            .await;
        let list = &page[page.find(r#"<ol class="events""#).unwrap()..];
        let list = list[..list.find("</ol>").unwrap()].replace("<time datetime=\"", "<entry>");
        let mut entries = texts(&list, "<entry", "</li>");
        // Opsdeck dates a recovery and a relapse afterwards, and a short recovery is none.
        entries.retain(|entry| !entry.contains("Recovered") && !entry.contains("Problem came back"));
        let shown = self.timelines.insert(incident.name.clone(), entries.clone());
        let shown = shown.unwrap_or_default();
        // Entries of the same second have the order of cause and effect.
        let (old, new): (Vec<_>, Vec<_>) = entries.iter().cloned().partition(|entry| shown.contains(entry));
        assert_eq!(old, shown, "{entries:#?}");
        let time = |entry: &String| entry[..20].to_owned();
        assert!(
            new.iter().all(|entry| Some(time(entry)) >= shown.last().map(time)),
            "{entries:#?}"
        );
    }

    async fn check_lists(&self, incidents: &[IncidentItem], fixes: &[RemediationItem]) {
        let states = |page: &str| texts(page, r#"<span class="state"#, "</span>");
        let rows = states(&self.page("/incidents?sort=-creationTimestamp").await);
        assert_eq!(rows, incidents.iter().map(label).collect::<Vec<_>>());
        let expected = fixes.iter().map(|fix| fix.fix_state.unwrap().label());
        let rows = states(&self.page("/remediations?sort=-creationTimestamp&waiting=all").await);
        assert_eq!(rows, expected.collect::<Vec<_>>());

        let open: Vec<_> = incidents.iter().filter(|incident| incident.is_open()).collect();
        let wallboard = self.page("/wallboard").await;
        assert_eq!(wallboard.matches(" · Critical in shop").count(), open.len());
        for incident in &open {
            assert!(wallboard.contains(&format!("{} · Critical", label(incident))));
        }
        let listed = self.api(&unresolved().on("/incidents")).await;
        assert_eq!(listed["items"], json!(open));
        let problems = call(&self.world.app, VIEWER, "list_problems", &json!({})).await;
        assert_eq!(problems.unwrap()["problems"].as_array().unwrap().len(), open.len());
    }

    /// Checks the analytics and the objective.
    async fn check_figures(&self, incidents: &[IncidentItem], fixes: &[RemediationItem]) {
        let summary = &self.api("/analytics/summary").await["spec"];
        let open = incidents.iter().filter(|incident| incident.is_open());
        assert_eq!(summary["openIssues"], open.count());
        let have_run = fixes.iter().filter(|fix| fix.started_at.is_some());
        assert_eq!(summary["totalRemediations"], have_run.count());

        let resolved = incidents
            .iter()
            .filter(|it| it.status.stage == Stage::Resolved && !it.status.closed_early);
        let lengths: Vec<_> = resolved.filter_map(|it| it.status.duration_seconds).collect();
        let total = lengths.iter().sum::<i64>() as f64;
        let days = self.api("/analytics/mttr").await;
        let of_day = |day: &Value| day["value"].as_f64().unwrap() * day["count"].as_f64().unwrap();
        let mttr: f64 = days["items"].as_array().unwrap().iter().map(of_day).sum();
        assert_eq!(mttr.round(), total);
        let report = &self
            .api(&format!("/analytics/compliance?from={}", self.world.start))
            .await["spec"]["IncidentMetrics"];
        let mttr = report["MTTR"].as_f64().unwrap() / 1e9;
        assert_eq!(
            ((mttr * lengths.len() as f64).round(), &report["MTTD"]),
            (total, &json!(0))
        );

        let spec = json!({
            "serviceName": "checkout", "enabled": true, "target": {"percentage": 99.9, "window": "30d"},
            "indicator": {"type": "availability", "metricSource": "issues"},
        });
        let (spec, issues): (ServiceLevelObjectiveSpec, _) = (from_value(spec).unwrap(), self.world.issues());
        let plan = Plan::new(&spec, false).unwrap();
        let readings = downtime::readings(&spec, &plan, issues.iter().map(|issue| &**issue), self.world.now);
        let down = ((1.0 - readings[&WINDOW]) * WINDOW.as_secs_f64()).round() as i64;
        if !self.world.is_overruled {
            assert_eq!(down, self.world.downtime.as_secs());
        }
        let lengths = incidents.iter().map(|incident| incident.status.duration_seconds);
        assert!(lengths.sum::<Option<i64>>().is_none_or(|total| total == down));
    }
}

/// Returns the word that pages show for an incident.
fn label(incident: &IncidentItem) -> &str {
    match (incident.status.stage, incident.state.as_str()) {
        (Stage::Broken, "Escalated") => "Escalated",
        _ => incident.status.label(),
    }
}

/// Returns the text of each element that starts with `tag`.
fn texts(html: &str, tag: &str, end: &str) -> Vec<String> {
    static MARKUP: LazyLock<Regex> = LazyLock::new(|| Regex::new("<[^>]*>").unwrap());
    let contents = html.split(tag).skip(1).map(|rest| rest.split_once('>').unwrap().1);
    let contents = contents.map(|rest| MARKUP.replace_all(rest.split_once(end).unwrap().0, ""));
    contents.map(|text| text.trim().to_owned()).collect()
}

fn event() -> impl Strategy<Value = Event> {
    use Event::*;
    let of_people = vec![Reject, RequestUndo, Acknowledge, Unacknowledge, Resolve, Reopen];
    prop_oneof![
        40 => prop::sample::select(vec![Approve, Apply, Judge]),
        24 => prop::sample::select(vec![Break, Serve, Propose]),
        18 => prop::sample::select(of_people),
        8 => prop::sample::select(vec![Wait(40), Wait(130), Wait(700)]),
        2 => prop::sample::select(vec![Wait(90_000), ImportFailed]),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 12, max_shrink_iters: 200, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow: renders the pages after each of hundreds of events"]
    fn surfaces_agree_after_random_events(events in prop::collection::vec(event(), 0..70)) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.unwrap().block_on(async {
            let mut test = Test::new().await;
            test.play(&[Event::Break]).await;
            test.play(&events).await;
        });
    }
}

#[tokio::test]
async fn outage_ends_when_pods_serve() {
    use Event::*;
    let mut test = Test::new().await;
    for (events, stage) in [
        (&[ImportFailed, Break][..], Stage::Broken),
        (&[Propose, Reject, Propose], Stage::FixReady),
        (&[Approve, Apply], Stage::Applying),
        (&[Serve, Wait(60)], Stage::Recovering),
        (&[Break], Stage::Applying),
        (&[Serve, Wait(130), Judge], Stage::Resolved),
        (&[RequestUndo, Approve, Apply], Stage::Resolved),
    ] {
        test.play(events).await;
        assert_eq!(test.incidents().await[0].status.stage, stage, "{events:?}");
    }
    let incident = test.incidents().await.remove(0);
    assert_eq!(incident.status.duration_seconds, Some(6 * 7 + 7));
    let timeline = test.timelines[&incident.name].join("\n");
    for entry in [
        "Fix rejected by ines: Change 1",
        "Fix completed: Change 2",
        "Fix undone: Change 2",
    ] {
        assert!(timeline.contains(entry), "{entry} in {timeline}");
    }
}
