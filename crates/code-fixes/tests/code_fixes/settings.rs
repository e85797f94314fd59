//! The JSON of `--code-fixes`.

use crate::{REPOSITORY, agent_of, document, settings, settings_of};
use opsdeck_code_fixes::settings::{DEFAULT_TOKENS, Settings};
use opsdeck_domain::postmortem::tracker::Rule;
use serde_json::{Value, json};

const BILLING: &str = "https://git.example.com/acme/billing";

fn with(mut object: Value, patch: Value) -> Value {
    json_patch::merge(&mut object, &patch);
    object
}

#[track_caller]
fn assert_invalid(document: Value, expected: &str) {
    let error = Settings::parse(&document.to_string()).unwrap_err().to_string();
    assert!(error.contains(expected), "{error}");
}

#[test]
fn omitted_settings_have_defaults() {
    let agent = settings_of(&[with(agent_of("shop"), json!({"model": " "}))])
        .agents
        .remove(0);
    assert_eq!((agent.tokens, &agent.model), (DEFAULT_TOKENS, &None));
    assert!(agent.grant.paths.is_empty() && agent.grant.branch.is_empty());
    assert_eq!(agent.repository(), REPOSITORY);
}

#[test]
fn invalid_agent_names_its_setting() {
    for (patch, expected) in [
        (json!({"namespaces": []}), "namespaces must name"),
        (json!({"namespaces": ["*"]}), "namespaces must name"),
        (json!({"namespaces": ["work"]}), "no team may use"),
        (json!({"namespaces": ["bank"]}), "bank has an agent for this repository"),
        (json!({"url": "https://git.example.com/acme"}), "url must be"),
        (json!({"url": "https://ana:pw@git.example.com/acme/web"}), "url must be"),
        (json!({"branch": "../main"}), "branch must be"),
        (json!({"paths": ["src/../.."]}), "paths must be"),
        (json!({"command": " "}), "image and command"),
        (json!({"image": null}), "missing field `image`"),
        (json!({"tokens": 99_999}), "tokens must be at least"),
        (json!({"env": {}}), "unknown field `env`"),
        (
            json!({"scheduling": {"hostNetwork": true}}),
            "unknown field `hostNetwork`",
        ),
    ] {
        let agents = document(&[agent_of("bank"), with(agent_of("shop"), patch)]);
        assert_invalid(agents.clone(), "agents[1]");
        assert_invalid(agents, expected);
    }
}

#[test]
fn incomplete_settings_are_refused() {
    for (patch, expected) in [
        (json!({"namespace": "Work"}), "namespace must be"),
        (json!({"service": ""}), "must not be empty"),
        (json!({"agents": []}), "must not be empty"),
    ] {
        assert_invalid(with(document(&[agent_of("shop")]), patch), expected);
    }
}

#[test]
fn annotation_chooses_only_among_own_agents() {
    let of_billing = |namespace| with(agent_of(namespace), json!({"url": BILLING}));
    let settings = settings_of(&[agent_of("shop"), of_billing("shop"), of_billing("bank")]);
    let select = |namespace, named| settings.select(namespace, named).map(|agent| agent.repository());
    assert_eq!(select("bank", None).unwrap(), BILLING);
    assert_eq!(select("shop", Some(BILLING)).unwrap(), BILLING);
    assert_eq!(
        select("shop", Some("git@git.example.com:acme/checkout.git")).unwrap(),
        REPOSITORY
    );
    for (namespace, named, expected) in [
        ("shop", None, "has several coding agents"),
        ("bank", Some(REPOSITORY), "The repository in the annotation"),
        (
            "bank",
            Some("https://git.example.com/acme"),
            "The repository in the annotation",
        ),
        ("mail", Some(REPOSITORY), "mail has no coding agent"),
    ] {
        let notice = select(namespace, named).unwrap_err();
        assert!(notice.contains(expected), "{notice}");
    }
}

#[test]
fn same_namespaces_share_a_queue() {
    let agent = |namespaces, url| with(agent_of(""), json!({"namespaces": namespaces, "url": url}));
    let settings = settings_of(&[agent(["shop", "cart"], REPOSITORY), agent(["cart", "shop"], BILLING)]);
    assert_eq!(settings.agents[0].team(), settings.agents[1].team());
}

#[test]
fn issue_rules_keep_closest_labels() {
    let rule = |url: &str, label: &str| Rule {
        namespaces: vec!["sh*".into()],
        url: url.into(),
        labels: vec![label.into()],
        ..Rule::default()
    };
    let configured = [
        rule("https://git.example.com/acme", "owner"),
        rule("https://git.example.com", "server"),
        rule(BILLING, "other"),
    ];
    let rules = settings().issue_rules(&configured);
    let rules = Vec::from_iter(
        rules
            .iter()
            .map(|it| json!([it.namespaces, it.url, it.labels, it.default])),
    );
    assert_eq!(
        rules,
        [
            json!([["shop"], REPOSITORY, ["owner"], true]),
            json!([["bank"], REPOSITORY, [], true])
        ]
    );
}
