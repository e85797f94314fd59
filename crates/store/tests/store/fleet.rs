//! A hub's view of its members, and the kubeconfigs that it accepts.

use jiff::Timestamp;
use opsdeck_api::{fleet::FleetIncident, incident::Stage};
use opsdeck_cluster::client::member_client;
use opsdeck_domain::{
    fleet::{Failure, Health, Member, Mirror as _, Reason, View, registration, silence},
    storage::stored::keys::CHANGES,
};
use opsdeck_resources::{ClusterRegistration, Issue, PlanState, Verb, issue::CAUSE_LABEL};
use opsdeck_store::{
    catalog::Catalog,
    fleet::{Fleet, MemberHandle},
};
use opsdeck_testkit::fixtures::{Fixture, at, cluster, incident, noon, plan, texts};
use serde_json::json;
use std::sync::Arc;

const URL: &str = "opsdeck.io/dashboard-url";
const IMAGE: &str = "spec.template.spec.containers[app].image";

fn add(fleet: &Fleet, name: &str, issues: &[Fixture<Issue>]) -> MemberHandle {
    let member = fleet.add(&cluster(name).annotated(URL, "https://ops.example/base/"), noon());
    member.update(|member| {
        issues.iter().for_each(|issue| member.incidents.insert(Some(issue)));
        member.set_current(noon());
    });
    member
}

fn view(fleet: &Fleet, own: Vec<Fixture<Issue>>) -> Arc<View> {
    let catalog = Catalog::new(1);
    catalog.apply(own.into_iter().map(Fixture::object).collect(), noon());
    fleet.view(&catalog.snapshot())
}

fn items(view: &View) -> Vec<FleetIncident> {
    view.open().iter().map(|row| view.item(row)).collect()
}

fn after_change(workload: &str, field: &str, to: &str) -> Fixture<Issue> {
    let resource = json!({"kind": "Deployment", "namespace": "shop", "name": workload});
    let changes = json!([{"resource": resource, "field": field, "from": "1", "to": to}]);
    incident().annotated(CHANGES, &changes.to_string())
}

#[test]
fn same_cause_and_workload_form_group() {
    let crash = |name: &str| incident().named(name).labelled(CAUSE_LABEL, "OOMKilled");
    let fleet = Fleet::new("hub");
    add(&fleet, "east", &[crash("a").critical()]);
    add(
        &fleet,
        "other-workload",
        &["b", "c"].map(|name| crash(name).on("Deployment", "cart")),
    );
    add(
        &fleet,
        "other-cause",
        &[crash("d").labelled(CAUSE_LABEL, "ImageNotFound")],
    );
    add(&fleet, "resolved", &[crash("e").resolved()]);
    add(&fleet, "itself", &[crash("own")]);
    let view = view(&fleet, vec![crash("own")]);
    let names: Vec<_> = items(&view).into_iter().map(|item| item.name).collect();
    assert_eq!(names, ["a", "own", "d", "b", "c"]);
    let groups = view.status().groups;
    assert_eq!((groups.len(), &*groups[0].severity), (1, "critical"));
    assert_eq!(groups[0].clusters, ["hub", "east"]);
    assert_eq!(view.group_count(), 1);
}

#[test]
fn only_earlier_equal_change_has_failed() {
    let (before, after) = ("2026-09-23T11:00:00Z", "2026-09-23T13:00:00Z");
    for (field, [own, other], workload, at, expected) in [
        (IMAGE, ["web:2", "web:2"], "cart", before, 1),
        (IMAGE, ["web:2", "web:3"], "web", before, 0),
        (IMAGE, ["web:2", "web:2"], "web", after, 0),
        ("spec.replicas", ["0", "0"], "web", before, 1),
        ("spec.replicas", ["0", "0"], "cart", before, 0),
        ("data.password", ["***", "***"], "web", before, 0),
    ] {
        let fleet = Fleet::new("hub");
        add(
            &fleet,
            "staging",
            &[after_change(workload, field, other).created(at).resolved()],
        );
        let view = view(&fleet, vec![after_change("web", field, own).named("own")]);
        let items = items(&view);
        assert_eq!(view.cascade_count(), expected, "{field} {other} {workload} {at}");
        assert_eq!(
            items[0].failed_elsewhere.len(),
            expected,
            "{field} {other} {workload} {at}"
        );
    }
}

#[test]
fn waiting_fix_sets_stage() {
    let fleet = Fleet::new("hub");
    let member = add(&fleet, "east", &[incident(), incident().named("other")]);
    member.update(|member| member.fixes.insert(Some(&plan().state(PlanState::WaitingApproval))));
    let stages: Vec<_> = items(&view(&fleet, Vec::new())).iter().map(|item| item.stage).collect();
    assert_eq!(stages, [Stage::FixReady, Stage::Broken]);
}

#[test]
fn crowded_namespace_displaces_no_other() {
    let mut issues = vec![incident().named("mild").in_namespace("bank")];
    issues.extend((0..2005).map(|number| incident().named(&format!("i-{number}")).critical()));
    let fleet = Fleet::new("hub");
    add(&fleet, "east", &issues);
    let items = items(&view(&fleet, Vec::new()));
    assert_eq!((items.len(), &*items[1999].name), (2000, "mild"));
}

#[test]
fn member_data_is_bounded_and_masked() {
    let mut issues: Vec<_> = (0..2005)
        .map(|number| incident().named(&format!("i-{number}")))
        .collect();
    let text = format!("password=hunter2 {}", "long ".repeat(5000));
    issues.push(
        incident()
            .named("../../settings")
            .critical()
            .with(|issue| issue.spec.description = text.into()),
    );
    let fleet = Fleet::new("hub");
    add(&fleet, "east", &issues);
    let view = view(&fleet, Vec::new());
    let (items, east) = (items(&view), &view.status().clusters[1]);
    assert_eq!((east.open_incidents, east.incomplete), (2000, true));
    assert!(items[0].description.starts_with("password=***") && items[0].description.len() < 300);
    assert_eq!(items[0].url, None);
    assert_eq!(
        items[1].url.as_deref(),
        Some("https://ops.example/base/incidents/shop/i-0")
    );
}

#[test]
fn dashboard_url_must_be_plain_http() {
    for url in [
        "javascript:void(0)",
        "//ops.example",
        "https://a:b@ops.example",
        "https://ops.example?a",
        "https://",
    ] {
        let member = Member::new(&cluster("east").annotated(URL, url), noon());
        assert_eq!(member.cluster("east").url, None, "{url}");
    }
}

/// A member with its registration, whose status is stored after each step as the leader does.
struct Watched {
    stored: ClusterRegistration,
    member: Member,
    now: Timestamp,
}

impl Watched {
    fn new(stored: &ClusterRegistration, now: Timestamp) -> Self {
        let (member, stored) = (Member::new(stored, now), stored.clone());
        Self { stored, member, now }
    }

    fn store(&mut self) {
        let change = registration::status_change(&self.stored, &self.member);
        if let Some(Verb::PatchStatus(mut patch)) = change.map(|change| change.verb) {
            (patch["status"].as_object_mut().unwrap()).retain(|_, value| !value.is_null());
            self.stored.status = serde_json::from_value(patch["status"].take()).unwrap();
        }
    }

    fn check(&mut self) {
        self.member.set_checked(Health::default(), self.now);
        self.store();
    }

    fn list(&mut self) {
        self.check();
        self.member.set_current(self.now);
        self.store();
    }

    /// Returns the name of the incident that the failure opens.
    fn fail(&mut self, reason: Reason) -> Option<String> {
        self.member.set_failed(Failure::new(reason, "refused"), self.now);
        self.store();
        let change = silence::open(&self.stored, &self.member, &[], self.now).pop();
        change.map(|change| change.address.name)
    }

    fn lose_four_watches(&mut self) -> Option<String> {
        let [.., last] = [Reason::Watch; 4].map(|reason| {
            self.list();
            self.fail(reason)
        });
        last
    }

    fn is_connected(&self) -> bool {
        self.stored.status.as_ref().is_some_and(|status| status.connected)
    }
}

#[test]
fn status_has_counts_and_unready_nodes() {
    let mut east = Watched::new(&cluster("east"), noon());
    east.list();
    let health = Health {
        version: "v1.34.1".into(),
        nodes: 3,
        unready_nodes: 1,
        namespaces: 7,
    };
    east.member.set_checked(health, noon());
    east.store();
    let status = east.stored.status.unwrap();
    assert_eq!(
        (&*status.kubernetes_version, status.node_count, status.namespace_count),
        ("v1.34.1", 3, 7)
    );
    let reasons = Vec::from_iter(status.conditions.iter().map(|it| &*it.reason));
    assert_eq!(reasons, ["HealthCheckPassed", "NodesNotReady"]);
}

#[test]
fn fourth_failure_of_member_opens_incident() {
    use Reason::{Hub, Kubeconfig, Nodes, NotGranted};
    for (reasons, expected) in [
        ([Nodes; 5], Some(3)),
        ([NotGranted, NotGranted, NotGranted, NotGranted, Kubeconfig], None),
        ([Nodes, Nodes, Nodes, NotGranted, Nodes], None),
        ([Nodes, Nodes, Hub, Hub, Hub], None),
    ] {
        let mut east = Watched::new(&cluster("east"), noon());
        let opened = reasons.iter().position(|reason| east.fail(*reason).is_some());
        assert_eq!(opened, expected, "{reasons:?}");
    }
}

#[test]
fn idle_lease_fails_despite_clock_skew() {
    let after = |seconds: i64| noon() + jiff::SignedDuration::from_secs(seconds);
    for skew in [-3600, 0, 3600] {
        let mut east = Member::new(&cluster("east"), noon());
        for (renewed, now, is_alive) in [
            (Some(0), 0, true),
            (Some(29), 30, true),
            (Some(29), 50, true),
            (Some(29), 60, false),
            (Some(74), 75, true),
            (None, 105, true),
            (None, 135, false),
        ] {
            let checked = east.check_lease(renewed.map(|at: i64| after(at + skew)), after(now));
            assert_eq!(checked.is_ok(), is_alive, "{skew} {now}");
        }
    }
}

#[test]
fn list_without_watch_ends_no_outage() {
    let mut east = Watched::new(&cluster("east"), noon());
    let resolves = |east: &Watched| silence::resolve(&incident(), Some(&east.member), noon()).is_some();
    assert!(east.lose_four_watches().is_some());
    east.list();
    assert_eq!((east.is_connected(), resolves(&east)), (false, false));
    east.check();
    assert_eq!((east.is_connected(), resolves(&east)), (true, true));
    assert_eq!(east.fail(Reason::Watch), None);
    assert!(east.member.is_first_failure() && east.is_connected());
}

#[test]
fn outage_keeps_its_name_after_restart() {
    let mut first = Watched::new(&cluster("east"), noon());
    let name = first.lose_four_watches().unwrap();
    let mut second = Watched::new(&first.stored, at("2026-09-23T13:00:00Z"));
    assert_eq!(second.lose_four_watches().unwrap(), name);
    second.list();
    second.check();
    assert_ne!(second.lose_four_watches().unwrap(), name);
}

#[test]
fn member_without_grant_is_not_shown() {
    let fleet = Fleet::new("hub");
    for (name, first) in [("east", Reason::Watch), ("west", Reason::NotGranted)] {
        add(&fleet, name, &[]).update(|member| {
            member.set_failed(Failure::new(first, "refused"), noon());
            member.set_failed(Failure::new(Reason::Hub, "timeout"), noon());
        });
    }
    let view = view(&fleet, Vec::new());
    assert_eq!(view.status().clusters.len(), 2);
    assert_eq!(["east", "west"].map(|name| view.is_member_stale(name)), [true, false]);
}

#[test]
fn own_incidents_can_be_stale() {
    let fleet = Fleet::new("hub");
    let stale_since = || items(&view(&fleet, vec![incident()])).remove(0).stale_since;
    assert_eq!(stale_since(), None);
    fleet.set_own_stale_since(Some(noon()));
    fleet.publish(noon());
    assert_eq!(stale_since().as_deref(), Some("2026-09-23T12:00:00Z"));
}

#[test]
fn check_interval_is_at_most_30s() {
    for (text, seconds) in [("", 30), ("10m", 30), ("5s", 5)] {
        let east = cluster("east").with(|east| east.spec.health_check_interval = text.into());
        assert_eq!(registration::check_interval(&east).as_secs(), seconds);
    }
}

#[test]
fn secret_must_name_its_registration() {
    for (value, expected) in [("shop/west, shop/east", true), ("edge/east", false), ("east", false)] {
        let annotations = texts(&[(registration::BINDING, value)]);
        assert_eq!(registration::is_bound(&cluster("east"), &annotations), expected);
    }
}

#[test]
fn invalid_kubeconfig_names_its_line() {
    let error = member_client(b"current-context: a\nusers: hunter2: b\n")
        .err()
        .expect("an error");
    assert!(error.contains("at line 2, ") && !error.contains("hunter2"), "{error}");
}

/// Sends no request.
#[test]
fn kubeconfig_with_other_fields_is_refused() {
    let error = |cluster: &str, user: &str| {
        let text = format!(
            "current-context: a\ncontexts: [{{name: a, context: {{cluster: a, user: a}}}}]\n\
             clusters: [{{name: a, cluster: {{{cluster}}}}}]\nusers: [{{name: a, user: {{{user}}}}}]"
        );
        let error = member_client(text.as_bytes()).err().expect("an error");
        assert!(!error.contains("hunter2"), "{error}");
        error
    };
    let (server, token) = ("server: 'https://member.invalid'", "token: hunter2");
    for field in [
        "exec",
        "auth-provider",
        "tokenFile",
        "client-certificate",
        "client-key",
        "as",
        "password",
    ] {
        assert!(error(server, &format!("{token}, {field}: hunter2")).contains(&format!("field {field} ")));
    }
    for field in ["proxy-url", "certificate-authority", "insecure-skip-tls-verify"] {
        assert!(error(&format!("{server}, {field}: true"), token).contains(&format!("field {field} ")));
    }
    for url in ["http://member.invalid", "https://a:hunter2@member.invalid"] {
        assert!(error(&format!("server: '{url}'"), token).contains("https URL"));
    }
    assert!(error(server, "").contains("needs a token"));
    assert!(error(server, "token: 'hunter2").contains("YAML"));
}

#[test]
fn many_fixes_displace_no_other_namespace() {
    let fleet = Fleet::new("hub");
    add(&fleet, "east", &[incident()]).update(|member| {
        member.fixes.insert(Some(&plan().state(PlanState::WaitingApproval)));
        for number in 0..2005 {
            let other = plan().named(&format!("p-{number}")).in_namespace("bank");
            member.fixes.insert(Some(&other.state(PlanState::Executing)));
        }
        assert!(member.is_incomplete());
    });
    assert_eq!(items(&view(&fleet, Vec::new()))[0].stage, Stage::FixReady);
}
