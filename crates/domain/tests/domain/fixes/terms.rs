//! The rules that apply to a fix. The diffs are those of the real actions.

use super::{mira, record, settings, stored, with_incident};
use opsdeck_api::policy::REQUIRE_SIGN_IN;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{
    approvals::{evaluate::Outcome, terms::Terms},
    fixes::{
        FixRecord, FixState, FixSubject, IncidentRef, Mode, Origin, incident::Incident, misplaced_node_policy,
        requests::ApprovalContext, view, waiting,
    },
};
use opsdeck_remediation::{DryRun, FixContext, Objects, PreparedFix, Query, Rights, Stop, actions};
use opsdeck_resources::{Action, ActionType as A, ApprovalMode, ApprovalPolicy, Issue, Severity, Typed as _};
use opsdeck_testkit::fixtures::{self, action, noon};
use proptest::{collection::vec, prelude::*, sample::select};
use serde_json::{Value, json};

fn cluster() -> Vec<Value> {
    let template = |image: &str| {
        let containers = json!([{"name": "app", "image": image}]);
        json!({"metadata": {"labels": {"app": "shop"}}, "spec": {"containers": containers}})
    };
    let deployment = |name: &str| {
        json!({
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": "shop", "uid": name},
            "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "shop"}}, "template": template("shop:2")},
        })
    };
    let revision = |number: &str| {
        let metadata = json!({
            "name": format!("checkout-{number}"), "namespace": "shop", "labels": {"app": "shop"},
            "annotations": {"deployment.kubernetes.io/revision": number},
            "ownerReferences": [{"kind": "Deployment", "name": "checkout", "uid": "checkout", "controller": true}],
        });
        let spec = json!({"template": template(&format!("shop:{number}"))});
        json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": metadata, "spec": spec})
    };
    let config = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "rates", "namespace": "shop"}});
    let node =
        json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "one"}, "spec": {"unschedulable": true}});
    vec![
        deployment("checkout"),
        deployment("ledger"),
        revision("1"),
        revision("2"),
        config,
        node,
    ]
}

fn prepare(target: &ResourceRef, actions: &[Action]) -> PreparedFix {
    let context = FixContext {
        namespace: &target.namespace,
        own_namespace: "opsdeck",
        key: "a",
        time: noon(),
        dry_run: true,
        is_from_rules: false,
        cluster: None,
    };
    let mut objects = Objects::default();
    loop {
        let query = match actions::resolve(target, actions, context, &objects) {
            Ok(draft) => {
                let dry_runs = draft.steps.iter().map(|_| DryRun::Accepted).collect();
                return draft.finish(dry_runs).unwrap();
            }
            Err(Stop::Refused(refusal)) => panic!("{refusal}"),
            Err(Stop::Needs(query)) => query,
        };
        let mut found = cluster();
        found.retain(|object| match &query {
            Query::Get(wanted) => object["kind"] == *wanted.kind && object["metadata"]["name"] == *wanted.name,
            Query::List { kind, .. } => object["kind"] == *kind,
        });
        objects.insert(query, Ok(found));
    }
}

fn policy(namespace: &str, rules: Value) -> ApprovalPolicy {
    let metadata = json!({"name": "changes", "namespace": namespace});
    serde_json::from_value(json!({"metadata": metadata, "spec": {"enabled": true, "rules": rules}})).unwrap()
}

fn quorum(selector: Value) -> Value {
    json!({"name": "two", "mode": "quorum", "requiredApprovers": 2, "match": selector})
}

fn auto(actions: &[&str]) -> Value {
    json!({"name": "auto", "mode": "auto", "match": {"actionTypes": actions}})
}

fn set(field: &str, value: &str) -> Action {
    action(A::RevertField, &[("field", field), ("value", value)])
}

fn rollback() -> Action {
    action(A::RollbackDeployment, &[("toRevision", "1")])
}

fn image() -> Action {
    set("spec.template.spec.containers[app].image", "shop:3")
}

fn uncordon() -> Action {
    action(A::UncordonNode, &[("node", "one")])
}

/// An incident with a proposal, by default of the rules and for the incident's own Deployment.
#[derive(Clone, Debug)]
struct Case {
    issue: Issue,
    others: Vec<Issue>,
    record: FixRecord,
    policies: Vec<ApprovalPolicy>,
    mode: Mode,
}

impl Case {
    fn new(actions: &[Action], policies: &[ApprovalPolicy]) -> Self {
        let mut case = Self {
            issue: Issue::clone(&fixtures::incident().with(|issue| issue.metadata.uid = Some(String::new()))),
            others: Vec::new(),
            record: record(Origin::Rules),
            policies: policies.to_vec(),
            mode: Mode::Approve,
        };
        case.record.proposal.actions = actions.to_vec();
        case
    }

    fn on_node(mut self) -> Self {
        let target = &mut self.record.proposal.target;
        (target.kind, target.namespace, target.name) = ("Node".into(), String::new(), "one".into());
        self
    }

    /// Makes the incident one about the node, stored in this namespace.
    fn about_node_in(mut self, namespace: &str) -> Self {
        self.issue.metadata.namespace = Some(namespace.into());
        self.issue.spec.resource = serde_json::from_value(json!({"kind": "Node", "name": "one"})).unwrap();
        self.record.incident = IncidentRef::of(&self.issue);
        self.on_node()
    }

    fn decide<T>(&self, decide: impl Fn(&Incident<'_>) -> T) -> T {
        with_incident(&Vec::from_iter(&self.policies), |incident| {
            decide(&Incident {
                namespace: self.issue.namespace(),
                subject: Some(FixSubject::Incident(&self.issue)),
                open_issues: &Vec::from_iter(self.others.iter().chain([&self.issue])),
                settings: &settings(Rights::All, self.mode),
                ..incident
            })
        })
    }

    fn fix(&self) -> PreparedFix {
        prepare(&self.record.proposal.target, &self.record.proposal.actions)
    }

    fn terms(&self) -> Terms {
        self.decide(|incident| incident.terms(&self.record, &self.fix()))
    }
}

#[test]
fn fix_gets_strictest_rule_of_its_actions() {
    let policies = [policy(
        "shop",
        json!([auto(&["RollbackDeployment"]), quorum(json!({}))]),
    )];
    let alone = Case::new(&[rollback()], &policies).terms();
    assert_eq!((alone.required, alone.allows_automatic), (1, true));
    let both = Case::new(&[rollback(), image()], &policies).terms();
    assert_eq!((both.required, both.allows_automatic), (2, false));
}

#[test]
fn field_gets_rule_of_its_action() {
    let memory = set(
        "spec.template.spec.containers[app].resources",
        r#"{"limits": {"memory": "1Gi"}}"#,
    );
    for (named, action, required) in [
        ("ScaleDeployment", set("spec.replicas", "9"), 2),
        ("ScaleDeployment", image(), 1),
        ("AdjustResources", memory, 2),
        ("RollbackDeployment", image(), 2),
        ("RestartDeployment", image(), 2),
        ("RestartDeployment", rollback(), 1),
    ] {
        let policies = [policy("shop", json!([quorum(json!({"actionTypes": [named]}))]))];
        assert_eq!(Case::new(&[action], &policies).terms().required, required, "{named}");
    }
    let lax_fields = [policy("shop", json!([auto(&["RevertField"]), quorum(json!({}))]))];
    assert_eq!(Case::new(&[image()], &lax_fields).terms().required, 1);
    assert_eq!(Case::new(&[set("spec.replicas", "9")], &lax_fields).terms().required, 2);
}

#[test]
fn severity_is_that_of_the_target() {
    let lax = json!({"name": "low", "mode": "manual", "match": {"severities": ["low"]}});
    let policies = [policy("shop", json!([lax, quorum(json!({}))]))];
    let config = action(A::PatchConfig, &[("configmap", "rates"), ("tax", "0")]);
    for (target, action, own, required) in [
        ("checkout", image(), None, 1),
        ("ledger", image(), None, 2),
        ("ledger", image(), Some(Severity::Low), 1),
        ("ledger", image(), Some(Severity::Critical), 2),
        ("checkout", image(), Some(Severity::Critical), 2),
        ("checkout", config, None, 2),
    ] {
        let mut case = Case::new(&[action], &policies);
        case.issue.spec.severity = Severity::Low;
        (case.record.proposal.origin, case.record.proposal.target.name) = (Origin::Person(mira()), target.into());
        let other = fixtures::incident().on("Deployment", target);
        case.others.extend(
            own.clone()
                .map(|severity| Issue::clone(&other.with(|issue| issue.spec.severity = severity))),
        );
        assert_eq!(case.terms().required, required, "{target} {own:?}");
    }
}

#[test]
fn chosen_severity_lowers_no_quorum() {
    let lax = json!({"name": "low", "mode": "manual", "match": {"severities": ["low"]}});
    let policies = [policy("shop", json!([lax, quorum(json!({}))]))];
    for (target, cause) in [
        ("checkout", "Declared"),
        ("ledger", "Declared"),
        ("checkout", "Alert"),
        ("ledger", "Alert"),
    ] {
        let declared = fixtures::incident()
            .on("Deployment", target)
            .severity(Severity::Low)
            .labelled("app.kubernetes.io/managed-by", "opsdeck")
            .labelled("platform.chatcli.io/cause", cause);
        let mut case = Case::new(&[image()], &policies);
        case.issue.spec.severity = Severity::Low;
        (case.record.proposal.origin, case.record.proposal.target.name) = (Origin::Person(mira()), target.into());
        match target {
            "checkout" => case.issue.metadata.labels.clone_from(&declared.metadata.labels),
            _ => case.others.push(Issue::clone(&declared)),
        }
        assert_eq!(case.terms().required, 2, "{target}");
    }
}

#[test]
fn corrected_severity_lowers_no_quorum() {
    let lax = json!({"name": "low", "mode": "manual", "match": {"severities": ["low"]}});
    let floor = [policy("opsdeck", json!([lax, quorum(json!({}))]))];
    let local = fixtures::policy(ApprovalMode::Manual);
    for (original, required) in [("low", 1), ("critical", 2)] {
        let record = json!({"at": noon(), "by": "mira", "originalSeverity": original, "severity": "low"});
        let mut case = Case::new(&[image()], &floor);
        case.issue.spec.severity = Severity::Low;
        case.issue.metadata.annotations = Some([("opsdeck.io/correction".into(), record.to_string())].into());
        assert_eq!(case.terms().required, required);
        let context = ApprovalContext {
            policy: Some(&local),
            floor: vec![&floor[0]],
            issue: Some(&case.issue),
            ..ApprovalContext::default()
        };
        assert_eq!(context.evaluate(&fixtures::request()).required() == 2, required == 2);
    }
}

#[test]
fn credential_cannot_hide_an_image() {
    let variable = set("spec.template.spec.containers[app].env[A_TOKEN]", "image: shop:3");
    let case = Case::new(&[variable, image()], &[]);
    let record = case.decide(|incident| waiting::prepared(&case.record, Ok(case.fix()), "a".into(), incident));
    let shown = view::fix(&stored(record, 1), &mira()).operations.remove(0).diff;
    assert!(
        shown.iter().any(|line| line.text.trim() == "image: shop:3"),
        "{shown:?}"
    );
}

#[test]
fn floor_applies_in_every_namespace() {
    let mut rule = quorum(json!({}));
    rule["changeWindow"] = json!({"timezone": "UTC", "startHour": 1, "endHour": 2});
    let mut floor = policy("opsdeck", json!([rule]));
    floor.metadata.annotations = Some([(REQUIRE_SIGN_IN.into(), "true".into())].into());
    let terms = Case::new(&[rollback()], &[policy("shop", json!([auto(&[])])), floor.clone()]).terms();
    assert_eq!(
        (terms.required, terms.windows.len(), &*terms.policy),
        (2, 1, "opsdeck/changes")
    );
    assert!(terms.requires_sign_in && !terms.allows_automatic);

    // Also for a request that names a rule of its own.
    let local = fixtures::policy(ApprovalMode::Manual);
    let context = ApprovalContext {
        policy: Some(&local),
        floor: vec![&floor],
        ..ApprovalContext::default()
    };
    let evaluation = context.evaluate(&fixtures::request());
    assert_eq!(
        (evaluation.required(), evaluation.outcome(noon())),
        (2, Outcome::Pending)
    );
    assert!(evaluation.requires_sign_in() && !evaluation.is_window_open(noon()));
}

#[test]
fn auto_rule_of_floor_does_not_spread() {
    for (mode, expected) in [(Mode::Approve, false), (Mode::Auto, true)] {
        let case = Case::new(&[rollback()], &[policy("opsdeck", json!([auto(&[])]))]);
        assert_eq!(Case { mode, ..case }.terms().allows_automatic, expected);
    }
}

#[test]
fn only_own_policies_decide_about_nodes() {
    let rule = json!([auto(&["RevertField", "UncordonNode"])]);
    let (of_tenant, of_admin) = ([policy("shop", rule.clone())], [policy("opsdeck", rule)]);
    let field = || set("spec.unschedulable", "null");
    let (of_fields, label) = (
        [policy("opsdeck", json!([auto(&["RevertField"])]))],
        set("metadata.labels[pool]", "a"),
    );
    for (case, expected) in [
        (Case::new(&[field()], &of_tenant).on_node(), false),
        (Case::new(&[uncordon()], &of_tenant).about_node_in("shop"), false),
        (Case::new(&[field()], &of_admin).on_node(), false),
        (Case::new(&[uncordon()], &of_admin).about_node_in("opsdeck"), true),
        (Case::new(&[label], &of_fields).about_node_in("opsdeck"), false),
    ] {
        assert_eq!(case.terms().allows_automatic, expected, "{:?}", case.record.proposal);
    }
    let blocking = [policy("shop", json!([quorum(json!({}))]))];
    assert_eq!(Case::new(&[field()], &blocking).on_node().terms().required, 1);
}

#[test]
fn misplaced_node_policy_is_found() {
    let (all, drains) = (
        json!([quorum(json!({}))]),
        json!([quorum(json!({"actionTypes": ["DrainNode"]}))]),
    );
    for (policies, rights, expected) in [
        (vec![policy("shop", drains.clone())], Rights::All, true),
        (vec![policy("default", all)], Rights::All, false),
        (vec![policy("shop", drains.clone())], Rights::Workloads, false),
        (
            vec![policy("shop", drains.clone()), policy("opsdeck", drains)],
            Rights::All,
            false,
        ),
    ] {
        let found = misplaced_node_policy(policies.iter(), &settings(rights, Mode::Approve));
        assert_eq!(found.is_some(), expected, "{policies:?}");
    }
}

#[test]
fn tenant_cannot_choose_a_node() {
    let plan = fixtures::plan().with(|plan| (plan.status, plan.metadata.owner_references) = (None, None));
    for (namespace, expected) in [("shop", false), ("opsdeck", true)] {
        let case = Case::new(&[uncordon()], &[]).about_node_in(namespace);
        case.decide(|incident| {
            assert_eq!(incident.is_in_scope(&case.record.proposal), expected);
            assert_eq!(incident.adopt(&plan).is_some(), expected);
            // An earlier release has stored such fixes.
            let waiting = waiting::prepared(&case.record, Ok(case.fix()), "a".into(), incident);
            let state = waiting::next(&stored(waiting, 1), incident).state();
            assert_eq!(state == FixState::Withdrawn, !expected);
        });
    }
    let mut through_workload = Case::new(&[action(A::DrainNode, &[("node", "one")])], &[]);
    through_workload.record.proposal.origin = Origin::Manifest;
    assert!(!through_workload.decide(|incident| incident.is_in_scope(&through_workload.record.proposal)));
}

/// No action takes back the change of another, in this order.
fn all_actions() -> Vec<Action> {
    vec![
        rollback(),
        action(A::RestartDeployment, &[]),
        action(A::ScaleDeployment, &[("replicas", "3")]),
        action(A::AdjustResources, &[("cpu_limit", "2")]),
        action(A::PatchConfig, &[("configmap", "rates"), ("tax", "0")]),
        image(),
        set("spec.replicas", "9"),
        set("spec.minReadySeconds", "5"),
    ]
}

fn any_policy() -> impl Strategy<Value = ApprovalPolicy> {
    let actions = Vec::from_iter(all_actions().into_iter().map(|action| action.action));
    let selector = (
        vec(select(actions), 0..3),
        vec(select(&["critical", "high", "low"][..]), 0..2),
        vec(select(&["Deployment", "ConfigMap"][..]), 0..2),
    );
    let mode = select(&["auto", "auto", "manual", "quorum"][..]);
    let rule = (selector, mode, 0..4, 0..12).prop_map(|((actions, severities, kinds), mode, required, hour)| {
        let selector = json!({"actionTypes": actions, "severities": severities, "resourceKinds": kinds});
        let window = (hour < 3).then(|| json!({"timezone": "UTC", "startHour": hour, "endHour": 20}));
        json!({"name": mode, "mode": mode, "requiredApprovers": required, "match": selector, "changeWindow": window})
    });
    let namespace = select(&["shop", "shop", "opsdeck", "bank"][..]);
    (namespace, vec(rule, 0..4), 0..6).prop_map(|(namespace, rules, sign_in)| {
        let mut policy = policy(namespace, rules.into());
        policy.metadata.annotations = Some([(REQUIRE_SIGN_IN.into(), (sign_in == 0).to_string())].into());
        policy
    })
}

fn any_case() -> impl Strategy<Value = Case> {
    let actions = proptest::sample::subsequence(all_actions(), 2..5);
    let facts = (
        select(&[Mode::Approve, Mode::Auto][..]),
        select(&[Severity::High, Severity::Low][..]),
        any::<bool>(),
    );
    (actions, vec(any_policy(), 0..3), facts).prop_map(|(actions, policies, (mode, severity, is_by_person))| {
        let mut case = Case::new(&actions, &policies);
        (case.mode, case.issue.spec.severity) = (mode, severity);
        if is_by_person {
            case.record.proposal.origin = Origin::Person(mira());
        }
        case
    })
}

/// Returns whether `new` asks people for all that `old` does. A policy excludes the proposer.
fn asks_as_much(new: &Terms, old: &Terms) -> bool {
    new.required >= old.required
        && new.requires_sign_in >= old.requires_sign_in
        && new.policy.is_empty() <= old.policy.is_empty()
        && old.windows.iter().all(|window| new.windows.contains(window))
}

proptest! {
    #[test]
    fn added_action_never_eases_approval(case in any_case(), index in any::<prop::sample::Index>()) {
        let mut fewer = case.clone();
        fewer.record.proposal.actions.remove(index.index(case.record.proposal.actions.len()));
        let (old, new) = (fewer.terms(), case.terms());
        prop_assert!(asks_as_much(&new, &old) && new.allows_automatic <= old.allows_automatic, "{old:?} {new:?}");
    }

    /// The purpose of an `auto` rule is the one exception: it replaces the vote that the mode asks
    /// for in its own namespace, unless any rule objects.
    #[test]
    fn added_policy_never_eases_approval(case in any_case(), added in any_policy()) {
        let mut more = case.clone();
        more.policies.push(added.clone());
        let (old, new) = (case.terms(), more.terms());
        prop_assert!(asks_as_much(&new, &old), "{old:?} {new:?}");
        if new.allows_automatic && !old.allows_automatic {
            prop_assert_eq!(added.namespace(), "shop");
            let mut with_grant = case;
            with_grant.policies.push(policy("shop", json!([{"name": "auto", "mode": "auto", "match": {
                "actionTypes": Vec::from_iter(all_actions().into_iter().map(|action| action.action)),
            }}])));
            prop_assert!(with_grant.terms().allows_automatic, "a rule had objected");
        }
    }
}
