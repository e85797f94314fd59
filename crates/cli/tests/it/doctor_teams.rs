//! The verdicts of the installation check on a team.

use jiff::Timestamp;
use opsdeck_api::{
    Role,
    access::{Grant, Grants, Team},
    doctor::CheckState::{self, Failed, Warning, Works},
    notification::Attempt,
};
use opsdeck_domain::{
    access::principal::{Creator, Principal},
    approvals::approver::{of_created_key, of_principal},
    maintenance::doctor::teams::Setup,
    notifications::channels::{Definition, FileChannel, Installation, SharedState},
};
use opsdeck_resources::ApprovalPolicy;
use serde_json::json;

fn operator(namespaces: &[&str]) -> Grants {
    Grants(vec![Grant {
        role: Role::Operator,
        namespaces: Some(namespaces.iter().map(ToString::to_string).collect()),
    }])
}

fn setup<'a>() -> Setup<'a> {
    Setup {
        namespaces: Some(vec!["bank", "shop", "shop-eu"]),
        own_namespace: "opsdeck",
        ..Setup::default()
    }
}

/// Returns the results whose message has these words.
fn results(setup: &Setup<'_>, namespaces: &[&str], words: &str) -> Vec<(CheckState, String)> {
    let team = Team {
        name: "payments".into(),
        grants: operator(namespaces),
    };
    let all = setup.check(&team).into_iter();
    let all = all.map(|it| (it.state, it.message.to_string()));
    all.filter(|(_, message)| message.contains(words)).collect()
}

fn states(results: &[(CheckState, String)]) -> Vec<CheckState> {
    results.iter().map(|(state, _)| *state).collect()
}

#[test]
fn misspelled_namespace_fails() {
    for (namespaces, state) in [
        (["shop", "shop-*"], Works),
        (["shpo", "shop"], Failed),
        (["shop", "x-*"], Warning),
    ] {
        assert_eq!(states(&results(&setup(), &namespaces, "namespace")), [state]);
    }
    assert_eq!(states(&results(&Setup::default(), &["shop"], "namespaces")), [Warning]);
}

#[test]
fn critical_incident_needs_working_channel() {
    for (rule, is_accepted, expected) in [
        ("scope: [shop, shop-*]", Some(true), &[Works][..]),
        ("scope: [shop, shop-*]", None, &[Warning]),
        ("scope: [shop, shop-*]", Some(false), &[Failed]),
        ("scope: [shop]", Some(true), &[Works, Failed]),
        ("scope: [bank]", Some(true), &[Failed, Failed]),
        ("severities: [low]", Some(true), &[Failed, Failed]),
    ] {
        let channel: FileChannel = serde_saphyr::from_str(&format!("{{name: chat, {rule}}}")).unwrap();
        let (channel, installation) = (Definition::File(&channel), Installation::default());
        let mut state = SharedState::default();
        installation.reconcile(&mut state, &[channel], Timestamp::UNIX_EPOCH, Timestamp::UNIX_EPOCH);
        if let Some(accepted) = is_accepted {
            let (at, answer) = (String::new(), "An answer.".into());
            state.add_attempt("chat", &Attempt { at, accepted, answer });
        }
        let setup = Setup {
            routes: &[installation.route(channel, &state).unwrap()],
            channels: &[installation.status(channel, Ok("slack.example".into()), &state)],
            ..setup()
        };
        let results = results(&setup, &["shop", "shop-*"], "critical");
        assert_eq!(states(&results), expected, "{rule}: {results:?}");
    }
}

fn policy(namespace: &str, rules: &str) -> ApprovalPolicy {
    let rules: serde_json::Value = serde_saphyr::from_str(rules).unwrap();
    let policy = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "ApprovalPolicy",
        "metadata": {"name": "changes", "namespace": namespace}, "spec": {"enabled": true, "rules": rules},
    });
    serde_json::from_value(policy).unwrap()
}

fn listed(name: &str, namespace: &str) -> (String, Grants) {
    (of_principal(&Principal::key(name)), operator(&[namespace]))
}

fn created(name: &str) -> (String, Grants) {
    let key = Principal {
        creator: Some(Creator {
            name: "admin".into(),
            id: None,
        }),
        ..Principal::key(name)
    };
    (of_created_key(&key).unwrap(), operator(&["shop"]))
}

const QUORUM: &str = "[{name: two, mode: quorum, requiredApprovers: 2, match: {}}]";

#[test]
fn keys_of_one_admin_miss_quorum() {
    let policy = policy("shop", QUORUM);
    let mut setup = Setup {
        policies: vec![&policy],
        voters: vec![
            listed("admin", "*"),
            created("ana"),
            created("bo"),
            listed("cy", "bank"),
        ],
        ..setup()
    };
    let verdict = |setup: &Setup<'_>| results(setup, &["shop"], "shop/changes").remove(0);
    let (state, message) = verdict(&setup);
    assert_eq!(state, Failed);
    assert!(
        message.contains("1 of 2") && message.contains("have one vote"),
        "{message}"
    );
    setup.voters.push(listed("di", "shop"));
    assert_eq!(verdict(&setup).0, Warning);
    setup.voters.push(listed("ed", "shop"));
    assert_eq!(verdict(&setup).0, Works);
    (setup.voters, setup.groups) = (Vec::new(), operator(&["shop"]));
    assert_eq!(verdict(&setup).0, Works);
}

#[test]
fn only_applying_rules_are_judged() {
    let shadowed = QUORUM.replace('[', "[{name: all, mode: auto, match: {}}, ");
    let foreign = QUORUM.replace("match: {}", "match: {namespaces: [bank]}");
    for (namespace, rules, count) in [
        ("opsdeck", QUORUM, 1),
        ("bank", QUORUM, 0),
        ("shop", &shadowed, 0),
        ("opsdeck", &foreign, 0),
    ] {
        let policy = policy(namespace, rules);
        let setup = Setup {
            policies: vec![&policy],
            ..setup()
        };
        assert_eq!(results(&setup, &["shop"], "ApprovalPolicy").len(), count, "{rules}");
    }
}

#[test]
fn required_sign_in_needs_a_group() {
    let mut policy = policy("shop", QUORUM);
    policy.metadata.annotations = Some([("opsdeck.io/require-sign-in".into(), "true".into())].into());
    let setup = Setup {
        policies: vec![&policy],
        voters: ["a", "b", "c"].map(|name| listed(name, "shop")).into(),
        groups: operator(&["bank"]),
        ..setup()
    };
    assert_eq!(states(&results(&setup, &["shop"], "requires single sign-on")), [Failed]);
}
