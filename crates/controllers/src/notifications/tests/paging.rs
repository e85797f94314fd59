//! Incidents of several namespaces on one pager. Each namespace has the incident `web`.

use super::*;
use jiff::SignedDuration;
use opsdeck_api::{access::Scope, incident::NUMBER_LABEL};
use opsdeck_domain::{
    incidents::{people::triage::Triage, record::origin::DECLARED_CAUSE},
    notifications::routing::route::GROUP_PAGES,
};
use opsdeck_resources::{Address, Change, Issue, Verb};
use opsdeck_store::source::Source as _;
use serde_json::Value;
use tempfile::TempDir;

const PAGERS: [Vendor; 2] = [Vendor::PagerDuty, Vendor::Opsgenie];

struct Case {
    harness: Harness,
    pager: Receiver,
    /// Has the state of the channels, which outlasts a leader.
    folder: TempDir,
    cluster_id: Option<String>,
}

fn address(namespace: &str) -> Address {
    Address::new(Kind::Issue, namespace, "web")
}

impl Case {
    async fn new(vendor: Vendor, setting: &str) -> Self {
        let pager = Receiver::start_in_runtime(vendor);
        let mut channel = json!({"name": "pager", "type": pager.kind(), "config": pager.settings()});
        channel["config"][GROUP_PAGES] = setting.into();
        let rule = json!({"name": "severe", "channels": ["pager"], "severities": ["critical", "high"]});
        let spec = json!({"enabled": true, "rules": [rule], "channels": [channel]});
        let harness = Harness::new(vec![object(Kind::NotificationPolicy, "team", spec)]).await;
        let mut case = Self {
            harness,
            pager,
            folder: TempDir::new().unwrap(),
            cluster_id: Some("first".into()),
        };
        case.lead().await;
        case
    }

    /// Returns a case in which `bank` has paged, and `blog` and `mail` share a summary.
    async fn with_summary(vendor: Vendor) -> Self {
        let case = Self::new(vendor, "").await;
        for namespace in ["bank", "blog", "mail"] {
            case.open(namespace).await;
        }
        case.harness.run_for(30).await;
        assert_eq!(case.alerts(), ["bank Open", "summary Open"]);
        case
    }

    async fn lead(&mut self) {
        let mut directory = directory();
        directory.installation.own_namespaces = vec!["shop".into()];
        directory.cluster_id.clone_from(&self.cluster_id);
        directory.store = ChannelStore::new(Location::file(self.folder.path().join("channels.json")));
        self.harness.start(Notifications {
            directory: Arc::new(directory),
            git_secrets: Vec::new(),
            memory_mark: None,
            escalates: true,
        });
        self.harness.run_for(1).await;
    }

    fn manifest(&self, namespace: &str, severity: &str) -> Value {
        let mut issue = issue("web", severity, self.harness.clock.now());
        issue["metadata"]["namespace"] = namespace.into();
        issue["metadata"]["labels"][NUMBER_LABEL] = format!("INC-{namespace}").into();
        issue["metadata"]["uid"] = format!("{namespace}-{}", self.harness.clock.now().as_second()).into();
        issue["spec"]["resource"]["namespace"] = namespace.into();
        issue
    }

    async fn load(&self, issues: Vec<Value>) {
        self.harness.store.load(issues).await.unwrap();
        self.harness.run_for(1).await;
    }

    async fn open(&self, namespace: &str) {
        self.load(vec![self.manifest(namespace, "high")]).await;
    }

    async fn write(&self, namespace: &str, verb: Verb) {
        let change = Change::unconditional(address(namespace), verb);
        self.harness.store.write(change).await.unwrap();
        self.harness.run_for(2).await;
    }

    async fn set_state(&self, namespace: &str, state: &str) {
        let resolved_at = (state == "Resolved").then(|| self.harness.clock.now());
        let status =
            json!({"state": state, "resolvedAt": resolved_at, "remediationAttempts": 0, "maxRemediationAttempts": 3});
        self.write(namespace, Verb::PatchStatus(json!({ "status": status })))
            .await;
    }

    async fn decide(&self, namespace: &str, action: Triage) {
        let write = action.decide(&self.issue(namespace), "ana", &Scope::Cluster, self.harness.clock.now());
        let write = write.unwrap();
        for verb in [write.verb].into_iter().chain(write.follow_up) {
            self.write(namespace, verb).await;
        }
    }

    async fn edit_policy(&self, spec: Value) {
        let patch = Verb::Patch(json!({ "spec": spec }));
        self.harness.write(Kind::NotificationPolicy, "team", patch).await;
        self.harness.run_for(2).await;
    }

    /// Returns the spec of a policy whose only channel has this name and these settings.
    fn channel(&self, name: &str, config: &Value) -> Value {
        let rule = json!({"name": "severe", "channels": [name], "severities": ["critical", "high"]});
        json!({"rules": [rule], "channels": [{"name": name, "type": self.pager.kind(), "config": config}]})
    }

    async fn skip_minutes(&self, minutes: i64) {
        self.harness.jump(SignedDuration::from_mins(minutes));
        self.harness.run_for(5).await;
    }

    fn issue(&self, namespace: &str) -> Arc<Issue> {
        self.harness
            .catalog
            .snapshot()
            .object::<Issue>(&address(namespace))
            .unwrap()
            .clone()
    }

    /// Returns the namespace in the key of each alert, or else `summary`, with its state.
    fn alerts(&self) -> Vec<String> {
        let name = |key: &str| key.split('-').skip(1).find(|part| !part.is_empty()).unwrap().to_owned();
        let alerts = self.pager.alerts().into_iter();
        alerts
            .map(|alert| format!("{} {:?}", name(&alert.key), alert.state))
            .collect()
    }
}

#[tokio::test(start_paused = true)]
async fn summary_ends_with_its_last_incident() {
    for vendor in PAGERS {
        let mut case = Case::with_summary(vendor).await;
        for namespace in ["bank", "blog", "mail"] {
            assert_eq!(case.alerts()[1], "summary Open");
            case.lead().await;
            case.set_state(namespace, "Resolved").await;
        }
        assert_eq!(case.alerts(), ["bank Resolved", "summary Resolved"]);
    }
}

#[tokio::test(start_paused = true)]
async fn summary_rings_until_all_are_acknowledged() {
    for last in [Triage::Acknowledge, Triage::Resolve(String::new())] {
        let case = Case::with_summary(Vendor::PagerDuty).await;
        case.decide("blog", Triage::Acknowledge).await;
        assert_eq!(case.alerts(), ["bank Open", "summary Open"]);
        case.decide("mail", last).await;
        assert_eq!(case.alerts(), ["bank Open", "summary Acknowledged"]);
    }
}

#[tokio::test(start_paused = true)]
async fn alert_resolved_in_pager_rings_again() {
    for vendor in PAGERS {
        let case = Case::with_summary(vendor).await;
        case.decide("bank", Triage::Acknowledge).await;
        case.pager.resolve_all();
        let before = case.pager.accepted().len();
        case.skip_minutes(14).await;
        assert_eq!(case.pager.accepted().len(), before);
        case.skip_minutes(1).await;
        assert_eq!(case.alerts(), ["bank Resolved", "summary Resolved", "summary Open"]);
        let [request] = &case.pager.accepted()[before..] else {
            panic!("the holders must share one request");
        };
        assert!(
            request.body.contains("(blog)") && request.body.contains("(mail)"),
            "{}",
            request.body
        );
    }
}

#[tokio::test(start_paused = true)]
async fn webhook_gets_one_end_and_no_repetition() {
    let case = Case::new(Vendor::Webhook, "").await;
    case.open("bank").await;
    case.skip_minutes(20).await;
    case.write("bank", Verb::Patch(json!({"spec": {"severity": "critical"}})))
        .await;
    case.set_state("bank", "Resolved").await;
    let events = accepted(&case.pager);
    let second = events[1][0].as_str();
    assert!(second.starts_with("web_"), "{second}");
    let expected = [
        ["web", "opened"],
        [second, "more_severe"],
        ["web", "resolved"],
        [second, "resolved"],
    ];
    assert_eq!(events, expected);
}

#[tokio::test(start_paused = true)]
async fn fifty_incidents_need_two_requests() {
    let case = Case::new(Vendor::PagerDuty, "true").await;
    let namespaces: Vec<_> = (0..50).map(|number| format!("team{number}")).collect();
    case.load(namespaces.iter().map(|it| case.manifest(it, "high")).collect())
        .await;
    case.harness.run_for(31).await;
    let bodies: Vec<_> = case.pager.accepted().into_iter().map(|request| request.body).collect();
    let is_named = |name: &String| {
        [format!("{name}/"), format!("({name})"), format!("-{name}-")]
            .iter()
            .any(|it| bodies.concat().contains(it))
    };
    assert!(bodies.len() == 2 && namespaces.iter().all(is_named), "{bodies:?}");
}

#[tokio::test(start_paused = true)]
async fn sent_alert_takes_no_later_incident() {
    let case = Case::with_summary(Vendor::Opsgenie).await;
    case.open("auth").await;
    case.harness.run_for(60).await;
    assert_eq!(case.alerts(), ["bank Open", "summary Open", "summary Open"]);
    case.skip_minutes(1).await;
    case.open("docs").await;
    assert_eq!(case.alerts()[3], "docs Open");
}

#[tokio::test(start_paused = true)]
async fn some_incidents_wait_for_no_summary() {
    let declared = json!({"metadata": {"labels": {MANAGED_BY_LABEL: MANAGER, CAUSE_LABEL: DECLARED_CAUSE}}});
    for (setting, patch) in [
        ("false", json!({})),
        ("", json!({"spec": {"severity": "critical"}})),
        ("", json!({"metadata": {"annotations": {OWN_CAUSE: "true"}}})),
        ("", declared),
    ] {
        let case = Case::new(Vendor::PagerDuty, setting).await;
        case.open("bank").await;
        let mut issue = case.manifest("blog", "high");
        json_patch::merge(&mut issue, &patch);
        case.load(vec![issue]).await;
        case.harness.run_for(2).await;
        assert_eq!(case.alerts(), ["bank Open", "blog Open"], "{patch}");
    }
}

#[tokio::test(start_paused = true)]
async fn incident_that_ends_before_summary_pages_nobody() {
    let case = Case::new(Vendor::PagerDuty, "").await;
    case.open("bank").await;
    case.open("blog").await;
    case.set_state("blog", "Resolved").await;
    case.harness.run_for(35).await;
    assert_eq!(case.pager.accepted().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn acknowledged_incident_rings_when_worse_or_reopened() {
    for vendor in PAGERS {
        let case = Case::new(vendor, "").await;
        case.open("bank").await;
        case.decide("bank", Triage::Acknowledge).await;
        case.write("bank", Verb::Patch(json!({"spec": {"severity": "critical"}})))
            .await;
        assert_eq!(case.alerts(), ["bank Resolved", "bank Open"]);
        case.decide("bank", Triage::Acknowledge).await;
        case.pager.set_mode(Mode::Status(503));
        case.decide("bank", Triage::Resolve(String::new())).await;
        case.decide("bank", Triage::Reopen(String::new())).await;
        case.pager.set_mode(Mode::Normal);
        case.harness.run_for(45).await;
        assert_eq!(case.alerts()[..2], ["bank Resolved"; 2]);
        assert!(
            matches!(&case.alerts()[2..], [last] if last.ends_with("Open")),
            "{:?}",
            case.alerts()
        );
    }
}

#[tokio::test(start_paused = true)]
async fn refused_requests_follow_corrected_settings() {
    let case = Case::new(Vendor::PagerDuty, "").await;
    let (right, mut wrong) = (json!(case.pager.settings()), json!(case.pager.settings()));
    wrong["routing_key"] = "wrong".into();
    case.edit_policy(case.channel("pager", &wrong)).await;
    case.open("bank").await;
    case.skip_minutes(15).await;
    assert_eq!((case.pager.requests().len(), case.alerts().len()), (2, 0));
    case.edit_policy(case.channel("pager", &right)).await;
    assert_eq!(case.alerts(), ["bank Open"]);

    case.edit_policy(case.channel("pager", &wrong)).await;
    case.set_state("bank", "Resolved").await;
    let refused = case.pager.requests().len();
    case.harness.run_for(60).await;
    assert_eq!(case.pager.requests().len(), refused);
    case.edit_policy(case.channel("pager", &right)).await;
    case.harness.run_for(45).await;
    assert_eq!(case.alerts(), ["bank Resolved"]);
}

#[tokio::test(start_paused = true)]
async fn pause_after_refusals_grows_to_limit() {
    let case = Case::new(Vendor::PagerDuty, "").await;
    case.pager.set_mode(Mode::Status(400));
    case.open("bank").await;
    case.harness.run_for(50).await;
    assert_eq!(case.pager.requests().len(), 3);
    case.skip_minutes(60).await;
    case.skip_minutes(14).await;
    assert_eq!(case.pager.requests().len(), 4);
    case.pager.set_mode(Mode::Normal);
    case.skip_minutes(1).await;
    assert_eq!(case.alerts(), ["bank Open"]);
}

#[tokio::test(start_paused = true)]
async fn alert_ends_when_its_channel_is_back() {
    for name in ["pager", "renamed"] {
        let case = Case::new(Vendor::PagerDuty, "").await;
        let config = json!(case.pager.settings());
        case.edit_policy(case.channel("pager", &config)).await;
        case.open("bank").await;
        case.edit_policy(json!({"enabled": false})).await;
        case.set_state("bank", "Resolved").await;
        case.edit_policy(case.channel(name, &config)).await;
        assert_eq!(case.alerts(), ["bank Open"]);
        case.edit_policy(json!({"enabled": true})).await;
        assert_eq!(case.alerts(), ["bank Resolved"]);
    }
}

#[tokio::test(start_paused = true)]
async fn abandoned_alert_ends_and_hides_nothing() {
    let mut case = Case::new(Vendor::PagerDuty, "").await;
    case.open("bank").await;
    case.decide("bank", Triage::Acknowledge).await;
    case.harness.stop();
    case.write("bank", Verb::Delete).await;
    case.lead().await;
    case.open("bank").await;
    assert_eq!(case.alerts(), ["bank Acknowledged", "bank Open"]);
    case.harness.run_for(45).await;
    assert_eq!(case.alerts(), ["bank Resolved", "bank Open"]);
}

#[tokio::test(start_paused = true)]
async fn leader_without_all_issues_ends_no_alert() {
    let mut case = Case::new(Vendor::PagerDuty, "").await;
    case.open("bank").await;
    case.harness.run_for(2).await;
    case.harness.stop();
    case.write("bank", Verb::Delete).await;
    case.harness.set_faults(|faults| faults.is_loading = true);
    case.lead().await;
    case.harness.run_for(60).await;
    assert_eq!(case.alerts(), ["bank Open"]);
    case.harness.set_faults(|faults| faults.is_loading = false);
    case.harness.run_for(45).await;
    assert_eq!(case.alerts(), ["bank Resolved"]);
}

#[tokio::test(start_paused = true)]
async fn released_group_ends_with_its_last_incident() {
    let case = Case::new(Vendor::PagerDuty, "").await;
    let (channel, mut issues) = ("shop/team/pager", Vec::new());
    let group = json!({"id": "1", "channel": channel, "key": {"namespace": "bank", "name": "web", "pageKey": "plain"}});
    for namespace in ["bank", "blog"] {
        let seen = json!({"phase": "open", "severity": "high"});
        let record = json!({"seen": seen, "events": 1, "followers": [channel], "groups": {"1": {"group": group}}});
        let mut issue = case.manifest(namespace, "high");
        issue["metadata"]["annotations"]["opsdeck.io/notifications"] = record.to_string().into();
        issues.push(issue);
    }
    case.load(issues).await;
    case.skip_minutes(30).await;
    case.set_state("bank", "Resolved").await;
    assert!(case.pager.requests().is_empty());
    case.set_state("blog", "Resolved").await;
    let requests = case.pager.accepted();
    assert_eq!(
        (requests.len(), &requests[0].json["dedup_key"]),
        (1, &json!("chatcli-bank-web"))
    );
}

#[tokio::test(start_paused = true)]
async fn programs_get_identifier_of_shared_error() {
    for (vendor, member) in [
        (Vendor::PagerDuty, "/payload/component"),
        (Vendor::Opsgenie, "/entity"),
        (Vendor::Webhook, "/resource"),
    ] {
        let case = Case::new(vendor, "").await;
        let mut issue = case.manifest("bank", "high");
        issue["spec"]["resource"] = json!({"kind": "Error", "namespace": "bank", "name": "same-error-c2aa72"});
        case.load(vec![issue]).await;
        let request = case.pager.accepted().remove(0);
        assert_eq!(request.json.pointer(member), Some(&json!("Error/same-error-c2aa72")));
        assert_eq!(request.body.matches("c2aa72").count(), 1, "{}", request.body);
    }
}

#[tokio::test(start_paused = true)]
async fn keys_differ_between_clusters() {
    let keys = async |cluster: &str, prefix: &str| {
        let mut case = Case::new(Vendor::PagerDuty, "").await;
        let mut config = json!(case.pager.settings());
        config["dedup_prefix"] = prefix.into();
        case.edit_policy(case.channel("pager", &config)).await;
        case.cluster_id = Some(cluster.into());
        case.lead().await;
        for namespace in ["bank", "blog", "mail"] {
            case.open(namespace).await;
        }
        case.harness.run_for(30).await;
        Vec::from_iter(case.pager.alerts().into_iter().map(|alert| alert.key))
    };
    let (first, second) = (keys("first", "").await, keys("second", "").await);
    assert_eq!((first.len(), second.len()), (2, 2));
    assert!(first.iter().all(|key| !second.contains(key)), "{first:?}");
    // Each case begins without stored state.
    assert_eq!(keys("first", "").await[0], first[0]);
    assert_eq!(keys("first", "eu").await[0], "eu-bank-web");
}

#[tokio::test(start_paused = true)]
async fn later_policy_pages_for_lasting_outage() {
    let narrow = json!({"rules": [{"name": "severe", "channels": ["pager"], "severities": ["critical"]}]});
    for before in [json!({"channels": [], "rules": []}), json!({"enabled": false}), narrow] {
        let case = Case::new(Vendor::PagerDuty, "").await;
        let mut after = case.channel("pager", &json!(case.pager.settings()));
        case.edit_policy(after.clone()).await;
        case.edit_policy(before.clone()).await;
        case.open("bank").await;
        case.skip_minutes(3 * 24 * 60).await;
        assert!(case.alerts().is_empty());
        after["enabled"] = true.into();
        case.edit_policy(after).await;
        assert_eq!(case.alerts(), ["bank Open"], "{before}");
    }
}

#[tokio::test(start_paused = true)]
async fn resolve_waits_after_its_trigger() {
    for vendor in PAGERS {
        let case = Case::new(vendor, "").await;
        case.pager.set_mode(Mode::Status(503));
        case.open("bank").await;
        case.set_state("bank", "Resolved").await;
        case.pager.set_mode(Mode::Normal);
        let mut states = Vec::new();
        for _ in 0..10 {
            case.harness.run_for(1).await;
            states.extend(case.alerts());
        }
        states.dedup();
        assert_eq!(states, ["bank Open", "bank Resolved"]);
    }
}
