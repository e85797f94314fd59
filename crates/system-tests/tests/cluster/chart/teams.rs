//! The value `teams`, and the settings that it becomes.

use super::{environment, objects, of_kind};
use crate::helm::render;
use k8s_openapi::ByteString;
use serde_json::{Value, json};
use std::{fs, process::Command};

/// The values that all teams share.
const INSTALLATION: &str = "
publicUrl: https://ops.example.com
oidc: {issuer: https://sso.example.com, clientId: opsdeck}
gitops: {secrets: [git]}
notifications: {pager: {secretName: pager}}
";

fn of_guide() -> Vec<Value> {
    let guide = include_str!("../../../../../docs/how-to/teams.md");
    let entry = guide.split("```").find_map(|it| it.strip_prefix("yaml\n")).unwrap();
    objects(&format!("{INSTALLATION}{entry}"))
}

fn variable<'a>(objects: &'a [Value], name: &str) -> &'a str {
    let found = environment(objects).into_iter().find(|it| it.0 == name);
    found.map_or("", |(_, value)| value)
}

fn file(objects: &[Value], name: &str) -> String {
    let object = objects.iter().find(|it| it["data"][name].is_string()).unwrap();
    let content = object["data"][name].clone();
    if object["kind"] == "ConfigMap" {
        return serde_json::from_value(content).unwrap();
    }
    String::from_utf8(serde_json::from_value::<ByteString>(content).unwrap().0).unwrap()
}

fn parsed(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap()
}

#[test]
#[ignore = "needs helm"]
fn entry_of_guide_becomes_settings() {
    let (objects, own) = (of_guide(), ["shop", "shop-*"]);
    let groups = json!([
        {"team": "payments", "group": "/payments", "role": "operator", "namespaces": own},
        {"team": "payments", "group": "/payments", "role": "commenter"},
    ]);
    assert_eq!(parsed(&file(&objects, "groups.yaml")), groups);
    let severities = ["critical"];
    let channels = json!({
        "pager": {"type": "pagerduty", "secretName": "pager", "severities": severities},
        "payments-pager": {"type": "pagerduty", "secretName": "pager-payments", "severities": severities, "scope": own},
        "payments-slack": {"type": "slack", "secretName": "slack-payments", "scope": own},
    });
    assert_eq!(parsed(&file(&objects, "channels.yaml")), channels);
    let url = "https://github.com/acme/checkout";
    for (name, expected) in [
        (
            "OPSDECK_ISSUE_REPOSITORIES",
            json!([{"namespaces": own, "url": url, "default": true}]),
        ),
        ("OPSDECK_SOURCE_CODE", json!([{"namespaces": ["shop"], "url": url}])),
        ("OPSDECK_CHANNEL_SECRETS", json!("pager,pager-payments,slack-payments")),
    ] {
        assert_eq!(parsed(variable(&objects, name)), expected);
    }
    let role = objects
        .iter()
        .find(|it| it["metadata"]["name"] == "ops:opsdeck:channel-secrets");
    let readable = &role.unwrap()["rules"][0]["resourceNames"];
    assert_eq!(*readable, json!(["pager", "pager-payments", "slack-payments"]));
}

#[test]
#[ignore = "needs helm"]
fn server_accepts_files_of_teams() {
    let (objects, directory) = (of_guide(), tempfile::tempdir().unwrap());
    for name in ["groups.yaml", "channels.yaml"] {
        fs::write(directory.path().join(name), file(&objects, name)).unwrap();
    }
    let output = Command::new(crate::OPSDECK)
        .args(["config", "check", "--source=embedded"])
        .args(["--slack-channels-dir=.", "--oidc-groups-file=groups.yaml"])
        .current_dir(&directory)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
#[ignore = "needs helm"]
fn team_gets_nothing_it_does_not_name() {
    let objects = objects(
        "{gitops: {secrets: [git]}, teams: {a: {namespaces: [a], repository: 'https://git.example/acme/a'}, b: null}}",
    );
    let grants = json!([{"team": "a", "role": "operator", "namespaces": ["a"]}]);
    assert_eq!(parsed(&file(&objects, "groups.yaml")), grants);
    assert_eq!(
        variable(&objects, "OPSDECK_OIDC_GROUPS_FILE"),
        "/etc/opsdeck/groups/groups.yaml"
    );
    assert_eq!(variable(&objects, "OPSDECK_REMEDIATION"), "none");
    for name in ["OPSDECK_SOURCE_CODE", "OPSDECK_SLACK_CHANNELS_DIR"] {
        assert_eq!(variable(&objects, name), "", "{name}");
    }
}

#[test]
#[ignore = "needs helm"]
fn fixes_only_add_namespaces() {
    for (permissions, level, namespaces, granted) in [
        ("{}", "workloads", "shop", "shop"),
        ("{remediationNamespaces: [unused]}", "workloads", "shop", "shop"),
        ("{remediation: configmaps}", "configmaps", "*,shop", ""),
        (
            "{remediation: all, remediationNamespaces: [edge]}",
            "all",
            "edge,shop",
            "edge,shop",
        ),
        (
            "{remediation: all, remediationNamespaces: ['*', kube-system]}",
            "all",
            "*,kube-system,shop",
            "",
        ),
    ] {
        let teams = "{a: {namespaces: [shop, shop-*], fixes: [shop]}, b: {namespaces: [bank], fixes: false}}";
        let objects = objects(&format!("{{permissions: {permissions}, teams: {teams}}}"));
        assert_eq!(variable(&objects, "OPSDECK_REMEDIATION"), level);
        assert_eq!(variable(&objects, "OPSDECK_REMEDIATION_NAMESPACES"), namespaces);
        assert_eq!(variable(&objects, "OPSDECK_TEAM_NAMESPACES"), "shop,shop-*,bank");
        let bindings = objects
            .iter()
            .filter(|it| it["roleRef"]["name"] == "ops:opsdeck:remediation-workloads");
        let bound = bindings.map(|it| it["metadata"]["namespace"].as_str().unwrap_or_default());
        assert_eq!(Vec::from_iter(bound).join(","), granted, "{permissions}");
    }
}

#[test]
#[ignore = "needs helm"]
fn star_grants_fixes_in_watched_namespaces() {
    let objects =
        objects("{watchNamespaces: [a, b], permissions: {remediation: workloads, remediationNamespaces: ['*']}}");
    let bindings = objects
        .iter()
        .filter(|it| it["roleRef"]["name"] == "ops:opsdeck:remediation-workloads");
    assert_eq!(
        Vec::from_iter(bindings.map(|it| &it["metadata"]["namespace"])),
        ["a", "b"]
    );
}

#[test]
#[ignore = "needs helm"]
fn separate_values_work_beside_teams() {
    let objects = objects(
        "
notifications: {secrets: [own], slack: {channels: {shop: {secretName: shop, namespaces: [shop]}}}}
gitops: {secrets: [git], sourceCode: [{namespaces: [a], url: 'https://git.example/acme/a', paths: [src]}]}
teams: {a: {namespaces: [a], slack: {secretName: chat}, repository: 'https://git.example/acme/a', sourceCode: true}}
",
    );
    assert_eq!(
        parsed(&file(&objects, "channels.yaml"))["shop"],
        json!({"namespaces": ["shop"]})
    );
    assert_eq!(variable(&objects, "OPSDECK_CHANNEL_SECRETS"), "own,chat");
    let grants = json!([{"namespaces": ["a"], "url": "https://git.example/acme/a", "paths": ["src"]}]);
    assert_eq!(parsed(variable(&objects, "OPSDECK_SOURCE_CODE")), grants);
    // A mounted Secret that is missing would keep the pods from starting.
    let volumes = of_kind(&objects, "Deployment")["spec"]["template"]["spec"]["volumes"].to_string();
    assert!(volumes.contains("shop.url") && !volumes.contains("chat"), "{volumes}");
}

#[test]
#[ignore = "needs helm"]
fn mistake_is_refused_with_its_team() {
    for (entry, others, message) in [
        ("{namespaces: [a], slak: {secretName: a}}", "", "slak"),
        ("{namespace: [a]}", "", "namespaces"),
        ("{namespaces: [Shop]}", "", "Shop"),
        ("{namespaces: [a], pager: {secret: a}}", "", "secretName"),
        (
            "{namespaces: [a], pager: {secretName: a, type: pagerdty}}",
            "",
            "pagerduty",
        ),
        ("{namespaces: [a], seesOtherTeams: 'no'}", "", "seesOtherTeams"),
        ("{namespaces: [a, a-*], fixes: true}", "", "wildcard a-*"),
        ("{namespaces: [a-*], fixes: [b]}", "", "contains b"),
        ("{namespaces: [a], sourceCode: true}", "", "needs a repository"),
        (
            "{namespaces: [a], repository: 'https://git.example/a/b'}",
            "",
            "gitops.secrets",
        ),
        ("{namespaces: [a], groups: [a]}", "", "oidc.issuer"),
        ("{namespaces: [a]}", "watchNamespaces: [b]", "watchNamespaces"),
        (
            "{namespaces: [a], slack: {secretName: a}}",
            "notifications: {slack: {channels: {billing-slack: {secretName: b}}}}",
            "rename it",
        ),
    ] {
        let error = render("opsdeck", "ops", &format!("teams: {{billing: {entry}}}\n{others}")).expect_err(entry);
        assert!(error.contains("billing") && error.contains(message), "{entry}: {error}");
    }
}
