//! The start, the scope and the state of notification channels.

use jiff::Timestamp;
use opsdeck_api::notification::{Attempt, ChannelState};
use opsdeck_domain::notifications::channels::{Definition, Installation, SharedState, warnings};
use opsdeck_resources::NotificationPolicy;
use opsdeck_testkit::fixtures::{at, texts};
use serde_json::{Value, json};

/// The state of a cluster, and the start of the process that leads.
struct Leader {
    installation: Installation,
    state: SharedState,
    started: Timestamp,
}

impl Leader {
    /// Starts at 12:00:00, and has a first round without channels.
    fn start(is_embedded: bool) -> Self {
        let mut leader = Self {
            installation: Installation {
                own_namespaces: vec!["ops".into()],
                is_embedded,
            },
            state: SharedState::default(),
            started: time("12:00:00.7"),
        };
        leader.round(&[], "12:00:01");
        leader
    }

    /// Returns the time of day since when each channel is on.
    fn round(&mut self, channels: &[Definition<'_>], now: &str) -> Vec<String> {
        (self.installation).reconcile(&mut self.state, channels, self.started, time(now));
        let routes = (channels.iter()).filter_map(|channel| self.installation.route(*channel, &self.state));
        routes.map(|route| route.since.strftime("%T%.f").to_string()).collect()
    }

    fn since(&mut self, policy: &NotificationPolicy, now: &str) -> Vec<String> {
        self.round(&Definition::of_policy(policy).collect::<Vec<_>>(), now)
    }
}

fn time(of_day: &str) -> Timestamp {
    at(&format!("2026-09-23T{of_day}Z"))
}

fn policy(created: &str, channels: &[&str]) -> NotificationPolicy {
    let channel = |name| json!({"name": name, "type": "webhook", "config": {"url": "https://a.example"}});
    let channels: Vec<Value> = channels.iter().map(channel).collect();
    serde_json::from_value(json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "NotificationPolicy",
        "metadata": {"name": "p", "namespace": "ops", "generation": 1, "creationTimestamp": time(created)},
        "spec": {"channels": channels, "rules": [{"name": "all", "channels": ["a"]}]},
    }))
    .unwrap()
}

/// Returns a policy whose specification was changed at `changed`, and its status later.
fn changed(mut policy: NotificationPolicy, changed: &str) -> NotificationPolicy {
    let writes = json!([{"time": time(changed)}, {"time": time("23:00:00"), "subresource": "status"}]);
    policy.metadata.generation = Some(2);
    policy.metadata.managed_fields = serde_json::from_value(writes).unwrap();
    policy
}

#[test]
fn new_policy_starts_at_its_creation() {
    let since = Leader::start(false).since(&policy("13:00:00", &["a"]), "13:00:01.2");
    assert_eq!(since, ["13:00:00"]);
}

#[test]
fn older_policy_starts_with_opsdeck() {
    let since = Leader::start(false).since(&policy("11:59:00", &["a"]), "12:00:02");
    assert_eq!(since, ["12:00:00"]);
}

#[test]
fn new_leader_covers_the_time_without_one() {
    let mut leader = Leader::start(false);
    leader.started = time("13:00:15");
    assert_eq!(leader.since(&policy("13:00:00", &["a"]), "13:00:20"), ["13:00:00"]);
    leader.started = time("18:00:00");
    assert_eq!(leader.since(&policy("13:00:00", &["a"]), "18:00:01"), ["13:00:00"]);
}

#[test]
fn policy_seen_late_gets_ten_minutes() {
    let since = Leader::start(false).since(&policy("13:00:00", &["a"]), "18:00:00");
    assert_eq!(since, ["17:50:00"]);
}

#[test]
fn added_channel_starts_at_the_change() {
    let mut leader = Leader::start(false);
    leader.since(&policy("13:00:00", &["a"]), "13:00:00");
    let extended = changed(policy("13:00:00", &["a", "b"]), "13:02:00");
    assert_eq!(leader.since(&extended, "13:02:20"), ["13:00:00", "13:02:00"]);
}

#[test]
fn enabling_again_skips_the_disabled_time() {
    let (mut leader, mut policy) = (Leader::start(false), policy("13:00:00", &["a"]));
    leader.since(&policy, "13:00:00");
    policy.spec.enabled = false;
    assert!(leader.since(&policy, "13:01:00").is_empty());
    policy.spec.enabled = true;
    assert_eq!(leader.since(&changed(policy, "13:02:00"), "13:02:01"), ["13:02:00"]);
}

#[test]
fn takeover_from_operator_restarts_all_channels() {
    let (mut leader, policy) = (Leader::start(false), policy("13:00:00", &["a"]));
    let channels: Vec<_> = Definition::of_policy(&policy).chain([Definition::Flag]).collect();
    leader.round(&channels, "13:00:00");
    leader.state.pause();
    leader.started = time("13:05:00");
    assert_eq!(leader.round(&channels, "13:05:00"), ["13:05:00", "13:05:00"]);
}

#[test]
fn flag_starts_with_its_first_process() {
    let mut leader = Leader::start(false);
    for started in ["13:00:00.9", "14:00:00"] {
        leader.started = time(started);
        assert_eq!(leader.round(&[Definition::Flag], started), ["13:00:00"]);
    }
}

#[test]
fn import_of_other_channels_needs_admin_again() {
    let (mut leader, mut policy) = (Leader::start(true), policy("09:00:00", &["a"]));
    assert!(leader.since(&policy, "12:01:00").is_empty());
    for now in ["12:02:00.5", "12:03:00"] {
        leader.state.enable(&policy, time(now));
        assert_eq!(leader.since(&policy, "12:03:00"), ["12:02:00"]);
    }
    policy.spec.rules.clear();
    assert_eq!(leader.since(&policy, "12:04:00"), ["12:02:00"]);
    let config = &mut policy.spec.channels[0].config;
    config.insert("url".into(), "https://b.example".into());
    assert!(leader.since(&policy, "12:05:00").is_empty());
}

#[test]
fn only_own_namespace_covers_the_cluster() {
    let installation = Leader::start(false).installation;
    assert_eq!(installation.scope_of("ops"), None);
    assert_eq!(installation.scope_of("default").as_deref(), Some("default"));
}

#[test]
fn latest_attempt_decides_the_state() {
    let mut leader = Leader::start(false);
    for (at, accepted, expected) in [
        ("13:00:02", false, ChannelState::Failing),
        ("13:00:01", true, ChannelState::Failing),
        ("13:00:03", true, ChannelState::Ready),
    ] {
        let (at, answer) = (time(at).to_string(), "".into());
        leader.state.add_attempt("slack", &Attempt { at, accepted, answer });
        let status = (leader.installation).status(Definition::Flag, Ok("host".into()), &leader.state);
        assert_eq!(status.state, expected);
    }
}

#[test]
fn mistakes_in_names_are_reported() {
    let mut policy = policy("13:00:00", &["b", "b"]);
    policy.spec.rules[0].channels.push("https://a.example/s3cret".into());
    assert_eq!(Definition::of_policy(&policy).count(), 1);
    let [duplicate, unknown, url] = warnings(&policy).try_into().unwrap();
    assert!(duplicate.starts_with(r#"Several channels have the name "b""#));
    assert!(unknown.starts_with(r#"The rule "all" names the channel "a""#));
    assert!(!url.contains("s3cret"), "{url}");
}

#[test]
fn mistakes_in_throttle_and_templates_are_reported() {
    let mut policy = policy("13:00:00", &["a"]);
    policy.spec.throttle = serde_json::from_value(json!({"deduplicationWindow": "soon"})).unwrap();
    policy.spec.templates = texts(&[("issue_creatd", "x"), ("issue_resolved", "{{.Name}} {{.Nmae}}")]);
    let [window, key, token] = warnings(&policy).try_into().unwrap();
    assert!(window.starts_with(r#"throttle.deduplicationWindow is "soon""#));
    assert!(key.starts_with(r#"The template "issue_creatd" is not used"#));
    assert!(token.contains("unknown placeholder {{.Nmae}}"));
}
