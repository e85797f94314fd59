//! Renders the Helm chart, and compares it with the binary.

mod access;
mod admission;
mod code_fixes;
mod commands;
mod instances;
mod manual;
mod operator;
mod teams;

use crate::helm::{render, template};
use clap::CommandFactory as _;
use opsdeck::cli::Cli;
use opsdeck_cluster::{Permissions, rbac_manifests, remediation_manifests};
use opsdeck_diagnosis::LogRules;
use opsdeck_remediation::Rights;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Values that enable every part of the chart.
const EVERYTHING: &str = "
publicUrl: https://ops.example.com/opsdeck/
trustedProxies: [10.0.0.0/8, 192.0.2.1]
ingress: {enabled: true, className: nginx, tlsSecretName: ops-tls}
httpRoute: {enabled: true, parentRefs: [{name: public}]}
tls: {issuerRef: {kind: ClusterIssuer, name: internal}}
monitoring: {podMonitor: true, alerts: true, dashboard: true, labels: {release: prometheus}, tls: true, key: {secretName: a}}
oidc:
  {issuer: https://sso.example.com, clientId: opsdeck, clientSecret: {secretName: sso}, audiences: [cli], name: SSO, contact: SRE,
   groups: [{group: sre, role: admin}]}
retention: {incidents: 90d, auditEvents: 400d}
autoscaling: {enabled: true}
clusterName: production
clusterAliases: ['*', prod-eu-1]
alertmanager: {url: 'http://alertmanager.monitoring'}
notifications: {slack: {secretName: slack, channels: {shop: {secretName: shop}}}, allowedNetworks: [10.96.0.0/12, 'fd00::/8'],
  heartbeat: {secretName: heartbeat, method: POST},
  slackApp: {secretName: app, channel: '#ops', users: [{id: U1, workspace: T1, name: mira, subject: m, role: operator}]}}
prometheus:
  {url: 'http://prometheus.monitoring', token: {secretName: mimir}, tenant: ops, signals: false, monitoringNamespaces: [metrics],
   queries: [{signal: success_ratio, query: orders}]}
rules: [{id: licence, any: [licence has expired], title: licence expired, advice: Renew it.}]
permissions: {instances: [ai]}
instances: {imageTag: 1.214.0, aiops: ai/main, watchNamespaces: {ai/main: [shop]}}
model: {url: 'https://llm.example.com/v1', name: small, key: {secretName: llm}, automatic: true, prices: {input: 1, output: 2}}
mcp: {enabled: true}
admission: {enabled: true, exemptUsers: [backup], exemptGroups: [operators]}
audit: {log: true}
podLabels: {team: ops}
podAnnotations: {note: a}
priorityClassName: high
nodeSelector: {disk: ssd}
tolerations: [{operator: Exists}]
image: {pullSecrets: [{name: registry}]}
env: {OPSDECK_RATE_LIMIT_KEY: 1000000, OPSDECK_LOG: text}
";

fn objects(values: &str) -> Vec<Value> {
    render("opsdeck", "ops", values).unwrap_or_else(|error| panic!("{values}: {error}"))
}

fn of_kind<'a>(objects: &'a [Value], kind: &str) -> &'a Value {
    let found: Vec<_> = objects.iter().filter(|object| object["kind"] == kind).collect();
    assert_eq!(found.len(), 1, "one {kind}");
    found[0]
}

fn has_kind(objects: &[Value], kind: &str) -> bool {
    objects.iter().any(|object| object["kind"] == kind)
}

/// Returns the environment variables of the container. One from a Secret has its name as the value.
fn environment(objects: &[Value]) -> Vec<(&str, &str)> {
    let container = &of_kind(objects, "Deployment")["spec"]["template"]["spec"]["containers"][0];
    let variables = container["env"].as_array().unwrap().iter();
    variables
        .map(|variable| {
            let secret = &variable["valueFrom"]["secretKeyRef"]["name"];
            let value = variable["value"].as_str().or(secret.as_str());
            (variable["name"].as_str().unwrap(), value.unwrap())
        })
        .collect()
}

#[test]
#[ignore = "needs helm"]
fn reading_objects_needs_its_own_value() {
    let is_on = |values: &str| environment(&objects(values)).contains(&("OPSDECK_READ_OBJECTS", "true"));
    assert!(is_on("readObjects: {enabled: true}"));
    assert!(!is_on("{mcp: {enabled: true}, workloadLogs: {enabled: true}}"));
    assert!(!is_on("readObjects: null"));
}

#[test]
#[ignore = "needs helm"]
fn environment_variables_exist() {
    let objects = objects(EVERYTHING);
    let cli = Cli::command();
    let serve = cli.find_subcommand("serve").unwrap();
    let known: BTreeSet<_> = (serve.get_arguments().chain(cli.get_arguments()))
        .filter_map(|flag| flag.get_env()?.to_str())
        .collect();
    let environment = environment(&objects);
    for (name, _) in &environment {
        assert!(known.contains(name), "`opsdeck serve` does not read {name}");
    }
    for expected in [
        ("OPSDECK_PUBLIC_URL", "https://ops.example.com/opsdeck/"),
        ("OPSDECK_BASE_PATH", "/opsdeck"),
        ("OPSDECK_ALL_INTERFACES", "true"),
        ("OPSDECK_TRUSTED_PROXIES", "10.0.0.0/8,192.0.2.1"),
        ("OPSDECK_LOG", "text"),
        ("OPSDECK_LOG_AUDIT_EVENTS", "true"),
        ("OPSDECK_CLUSTER_NAME", "production"),
        ("OPSDECK_CLUSTER_ALIASES", "*,prod-eu-1"),
        ("OPSDECK_SLACK_WEBHOOK_URL", "slack"),
        ("OPSDECK_SLACK_APP_DIR", "/etc/opsdeck/slack-app"),
        ("OPSDECK_HEARTBEAT_METHOD", "POST"),
        ("OPSDECK_ALLOWED_NETWORKS", "10.96.0.0/12,fd00::/8"),
        ("OPSDECK_ALERTMANAGER_URL", "http://alertmanager.monitoring"),
        ("OPSDECK_PROMETHEUS_URL", "http://prometheus.monitoring"),
        ("OPSDECK_PROMETHEUS_TOKEN_FILE", "/etc/opsdeck/prometheus/token"),
        ("OPSDECK_PROMETHEUS_QUERIES_FILE", "/etc/opsdeck/queries/queries.yaml"),
        ("OPSDECK_RULES", "/etc/opsdeck/rules/rules.yaml"),
        ("OPSDECK_RATE_LIMIT_KEY", "1000000"),
    ] {
        assert!(environment.contains(&expected), "{expected:?} in {environment:?}");
    }
}

#[test]
#[ignore = "needs helm"]
fn route_has_timeouts_only_on_request() {
    let timeouts = |values: &str| of_kind(&objects(values), "HTTPRoute")["spec"]["rules"][0]["timeouts"].clone();
    assert_eq!(timeouts(EVERYTHING), Value::Null);
    let values = EVERYTHING.replace("httpRoute: {", "httpRoute: {timeouts: {request: 0s}, ");
    assert_eq!(timeouts(&values), json!({"request": "0s"}));
}

#[test]
#[ignore = "needs helm"]
fn changed_ca_bundle_restarts_pods() {
    let pod = |content: &str| {
        let objects = objects(&format!("extraCaBundle: '-----BEGIN CERTIFICATE-----{content}'"));
        of_kind(&objects, "Deployment")["spec"]["template"].clone()
    };
    let first = pod("a");
    assert_eq!(pod("a"), first);
    assert_ne!(pod("b"), first);
}

#[test]
#[ignore = "needs helm"]
fn changed_rules_need_no_restart() {
    let values = |rest: &str| format!("rules: [{{id: a, any: ['*refused', 'no'], title: 'a: b', {rest}}}]");
    let [first, second] = ["advice: Wait.", "advice: Call."].map(|advice| objects(&values(advice)));
    let pod = &of_kind(&first, "Deployment")["spec"]["template"];
    assert_eq!(*pod, of_kind(&second, "Deployment")["spec"]["template"]);
    // The kubelet does not update a file that is mounted with subPath.
    let mounts = pod["spec"]["containers"][0]["volumeMounts"].as_array().unwrap();
    assert!(mounts.contains(&json!({"name": "rules", "mountPath": "/etc/opsdeck/rules", "readOnly": true})));
    let file = first.iter().find_map(|object| object["data"]["rules.yaml"].as_str());
    assert_eq!(LogRules::parse(file.unwrap().as_bytes()).unwrap().count(), 1);
    assert!(render("opsdeck", "ops", &values("advice: Wait., command: ls")).is_err());
}

#[test]
#[ignore = "needs helm"]
fn selectors_and_ports_match_the_pods() {
    let objects = objects(EVERYTHING);
    let template = &of_kind(&objects, "Deployment")["spec"]["template"];
    let labels = template["metadata"]["labels"].as_object().unwrap();
    for selector in [
        &of_kind(&objects, "Deployment")["spec"]["selector"]["matchLabels"],
        &of_kind(&objects, "Service")["spec"]["selector"],
        &of_kind(&objects, "PodDisruptionBudget")["spec"]["selector"]["matchLabels"],
        &of_kind(&objects, "NetworkPolicy")["spec"]["podSelector"]["matchLabels"],
        &of_kind(&objects, "PodMonitor")["spec"]["selector"]["matchLabels"],
    ] {
        let selector = selector.as_object().unwrap();
        assert!(selector.len() == 2 && selector.iter().all(|(name, value)| labels[name] == *value));
    }
    let container = &template["spec"]["containers"][0];
    let ports: BTreeSet<_> = (container["ports"].as_array().unwrap().iter())
        .map(|port| port["name"].as_str().unwrap())
        .collect();
    let used = [
        &container["startupProbe"]["httpGet"]["port"],
        &container["livenessProbe"]["httpGet"]["port"],
        &container["readinessProbe"]["httpGet"]["port"],
        &of_kind(&objects, "Service")["spec"]["ports"][0]["targetPort"],
        &of_kind(&objects, "PodMonitor")["spec"]["podMetricsEndpoints"][0]["port"],
        &of_kind(&objects, "NetworkPolicy")["spec"]["ingress"][0]["ports"][0]["port"],
        &of_kind(&objects, "NetworkPolicy")["spec"]["ingress"][1]["ports"][0]["port"],
    ];
    assert_eq!(
        used.into_iter()
            .map(|port| port.as_str().unwrap())
            .collect::<BTreeSet<_>>(),
        ports
    );
}

#[test]
#[ignore = "needs helm"]
fn service_monitor_selects_internal_service() {
    let objects = objects("{monitoring: {serviceMonitor: true, alerts: true}, service: {type: NodePort}}");
    let monitor = &of_kind(&objects, "ServiceMonitor")["spec"];
    let selector = monitor["selector"]["matchLabels"].as_object().unwrap();
    let mut selected = objects.clone();
    selected.retain(|object| (selector.iter()).all(|(name, value)| object["metadata"]["labels"][name] == *value));
    let (service, endpoint) = (&of_kind(&selected, "Service")["spec"], &monitor["endpoints"][0]);
    assert_eq!(service["clusterIP"], "None");
    assert_eq!(service["ports"][0]["name"], endpoint["port"]);

    let job = format!("job={}", endpoint["relabelings"][0]["replacement"]);
    let rule = &of_kind(&objects, "PrometheusRule")["spec"]["groups"][0]["rules"][0];
    assert!(rule["expr"].as_str().unwrap().contains(&job), "{job} in {rule}");
}

#[test]
#[ignore = "needs helm"]
fn helm_test_can_run_beside_server() {
    let values = "{image: {pullSecrets: [{name: a}]}, nodeSelector: {disk: ssd}, tolerations: [{operator: Exists}]}";
    let objects = objects(values);
    let server = &of_kind(&objects, "Deployment")["spec"]["template"]["spec"];
    for field in ["imagePullSecrets", "nodeSelector", "tolerations"] {
        assert_eq!(of_kind(&objects, "Pod")["spec"][field], server[field], "{field}");
    }
}

#[test]
#[ignore = "needs helm"]
fn conflicting_values_are_refused() {
    for (values, message) in [
        ("replica: 3", "replica"),
        ("image: {tag: latest}", "image.tag is latest: set a version"),
        ("image: {digest: 'sha256:1'}", "image.digest"),
        ("ingress: {enabled: true}", "The host is missing: set publicUrl"),
        (
            "{publicUrl: 'https://a.example', httpRoute: {enabled: true}}",
            "set httpRoute.parentRefs",
        ),
        (
            "{publicUrl: 'https://a.example/ops', basePath: /deck}",
            r#"basePath is "/deck", but the path of publicUrl is "/ops""#,
        ),
        (
            "{replicas: 1, autoscaling: {enabled: true}}",
            "autoscaling needs at least 2 replicas",
        ),
        ("monitoring: {podMonitor: true, serviceMonitor: true}", "set only one"),
        (
            "{replicas: 6, autoscaling: {enabled: true}}",
            "must be at least replicas",
        ),
        (
            "{publicUrl: 'https://192.0.2.1', ingress: {enabled: true}}",
            "needs a DNS name",
        ),
        (
            &format!("image: {{tag: v1, digest: 'sha256:{:064}'}}", 0),
            "image.tag has no effect",
        ),
        ("image: {repository: 'opsdeck:1'}", "image.repository contains a tag"),
        ("extraCaBundle: ca.crt", "extraCaBundle has no PEM certificate"),
        ("permissions: {remediation: true}", "permissions.remediation"),
        ("permissions: {remediation: all, diagnosis: false}", "enable both"),
        (
            "{permissions: {remediationNamespaces: [shop]}, watchNamespaces: [edge]}",
            "add it to watchNamespaces",
        ),
        (
            "{notifications: {secrets: [edge/pager]}, watchNamespaces: [shop]}",
            "NotificationPolicies in edge",
        ),
        ("notifications: {allowedNetworks: [all]}", "allowedNetworks"),
        ("drainSeconds: 20", "terminationGracePeriodSeconds must be at least 37"),
    ] {
        let rendered = render("opsdeck", "ops", values);
        let error = rendered.expect_err(values);
        assert!(
            error.contains(message) || error.replace('/', ".").contains(message),
            "{values}: {error}"
        );
    }
}

#[test]
#[ignore = "needs helm"]
fn values_of_parent_charts_are_allowed() {
    assert!(!objects("{enabled: true, global: {imageRegistry: registry.example}}").is_empty());
}

#[test]
#[ignore = "needs helm"]
fn same_values_render_the_same_text() {
    assert_eq!(
        template("opsdeck", "ops", EVERYTHING).unwrap(),
        template("opsdeck", "ops", EVERYTHING).unwrap()
    );
}

/// Returns the rules of each role, by the kind of its binding.
fn permissions(objects: &[Value]) -> BTreeSet<String> {
    let bindings = objects.iter().filter(|object| !object["roleRef"].is_null());
    bindings
        .map(|binding| {
            let is_bound = |role: &&Value| {
                role["kind"] == binding["roleRef"]["kind"] && role["metadata"]["name"] == binding["roleRef"]["name"]
            };
            let role = objects.iter().find(is_bound).expect("a role");
            json!([binding["kind"], binding["metadata"]["namespace"], role["rules"]]).to_string()
        })
        .collect()
}

#[test]
#[ignore = "needs helm"]
fn sync_right_matches_rbac_command() {
    let with = |list| {
        permissions(&objects(&format!(
            "permissions: {{remediation: all, argoSyncNamespaces: {list}}}"
        )))
    };
    let printed = opsdeck_cluster::argo_sync_manifests(crate::rbac::NAMESPACE, &["argocd".into()]);
    let printed: Vec<Value> = serde_saphyr::from_multiple(&printed).unwrap();
    assert_eq!(&with("[argocd]") - &with("[]"), permissions(&printed));
}

#[test]
#[ignore = "needs helm"]
fn chaos_rights_match_rbac_command() {
    let with = |list| permissions(&objects(&format!("permissions: {{chaos: {list}}}")));
    let printed = opsdeck_cluster::chaos_manifests(crate::rbac::NAMESPACE, &["shop".into()]);
    let printed: Vec<Value> = serde_saphyr::from_multiple(&printed).unwrap();
    assert_eq!(&with("[shop]") - &with("[]"), permissions(&printed));
}

#[test]
#[ignore = "needs helm"]
fn permissions_match_rbac_command() {
    let namespaces = ["edge".to_owned(), "shop".to_owned()];
    for (diagnosis, secret_metadata, all_groups, watched) in [
        (true, false, false, &[][..]),
        (true, true, false, &namespaces),
        (true, false, true, &[]),
        (false, false, false, &namespaces),
    ] {
        let granted = Permissions {
            diagnosis,
            config_maps: secret_metadata,
            secret_metadata,
            all_groups,
            retention: false,
        };
        let values = json!({
            "apiKeys": {"existingSecret": "chatcli-operator-secrets"},
            "permissions": {
                "diagnosis": diagnosis, "configMaps": granted.config_maps, "secretMetadata": secret_metadata,
                "allGroups": all_groups,
            },
            "watchNamespaces": watched,
        });
        let objects = objects(&values.to_string());
        let printed = serde_saphyr::from_multiple(&rbac_manifests("ops", watched, granted)).unwrap();
        assert_eq!(permissions(&objects), permissions(&printed));
    }
}

#[test]
#[ignore = "needs helm"]
fn remediation_rights_match_rbac_command() {
    let granted = Permissions {
        diagnosis: true,
        ..Permissions::default()
    };
    for (name, rights, namespaces) in [
        ("workloads", Rights::Workloads, &[][..]),
        ("configmaps", Rights::ConfigMaps, &["shop".to_owned()]),
        ("all", Rights::All, &["shop".to_owned()]),
    ] {
        let values = json!({
            "apiKeys": {"existingSecret": "chatcli-operator-secrets"},
            "permissions": {"remediation": name, "remediationNamespaces": namespaces},
        });
        let printed = rbac_manifests("ops", &[], granted) + &remediation_manifests("ops", namespaces, rights);
        let printed = serde_saphyr::from_multiple(&printed).unwrap();
        assert_eq!(permissions(&objects(&values.to_string())), permissions(&printed));
    }
}

#[test]
#[ignore = "needs helm"]
fn secrets_are_listed_only_on_request() {
    for (values, expected) in [
        ("{}", 0),
        ("permissions: {configMaps: true}", 0),
        ("permissions: {secretMetadata: true, allGroups: true}", 2),
        (
            "permissions: {secretMetadata: true, allGroups: true, diagnosis: false}",
            0,
        ),
    ] {
        let objects = objects(values);
        let rules = objects.iter().filter_map(|role| role["rules"].as_array()).flatten();
        let has = |list: &Value, name: &str| list.as_array().unwrap().iter().any(|item| item == name || item == "*");
        let listing = rules
            .filter(|rule| has(&rule["apiGroups"], "") && has(&rule["resources"], "secrets"))
            .filter(|rule| has(&rule["verbs"], "list"));
        assert_eq!(listing.count(), expected, "{values}");
    }
}

#[test]
#[ignore = "needs helm"]
fn openshift_assigns_the_user() {
    let default = template("opsdeck", "ops", "{}").unwrap();
    let openshift = template("opsdeck", "ops", "openshift: true").unwrap();
    for setting in ["runAsUser: ", "runAsGroup: ", "fsGroup: "] {
        assert!(default.contains(setting) && !openshift.contains(setting), "{setting}");
    }
    assert_eq!(openshift.matches("runAsNonRoot: true").count(), 2);
    assert!(openshift.contains("{port: 5353, protocol: UDP}") && !default.contains("port: 5353"));
}

#[test]
#[ignore = "needs helm"]
fn releases_share_no_objects() {
    let identities = |release, namespace| {
        let objects = render(release, namespace, "crds: {install: false}").unwrap();
        let identity = |object: &Value| {
            let metadata = &object["metadata"];
            format!("{} {} {}", object["kind"], metadata["namespace"], metadata["name"])
        };
        objects.iter().map(identity).collect::<BTreeSet<_>>()
    };
    let first = identities("opsdeck", "ops");
    for (release, namespace) in [("opsdeck", "edge"), ("second", "ops")] {
        assert!(
            first.is_disjoint(&identities(release, namespace)),
            "{release} in {namespace}"
        );
    }
}

#[test]
#[ignore = "needs helm"]
fn lease_is_named_after_release() {
    let objects = objects("fullnameOverride: edge");
    assert!(environment(&objects).contains(&("OPSDECK_LEASE", "edge-diagnosis")));
    let rules = of_kind(&objects, "Role")["rules"].as_array().unwrap();
    assert!(
        rules
            .iter()
            .any(|rule| rule["resourceNames"] == json!(["edge-diagnosis"]))
    );
}

#[test]
#[ignore = "needs helm"]
fn crds_are_kept_by_default() {
    let policy = |values| {
        let objects = objects(values);
        let crds: Vec<_> = objects
            .iter()
            .filter(|object| object["kind"] == "CustomResourceDefinition")
            .collect();
        assert_eq!(crds.len(), 17);
        crds[0]["metadata"]["annotations"]["helm.sh/resource-policy"].clone()
    };
    let default = policy("{}");
    assert_eq!((default, policy("crds: {keep: false}")), (json!("keep"), Value::Null));
    let without = objects("crds: {install: false}");
    assert!(!has_kind(&without, "CustomResourceDefinition"));
}

#[test]
#[ignore = "needs helm"]
fn single_replica_has_no_budget() {
    let objects = objects("replicas: 1");
    assert!(!has_kind(&objects, "PodDisruptionBudget"));
}

#[test]
#[ignore = "needs helm"]
fn empty_peer_list_allows_nobody() {
    let objects = objects("networkPolicy: {clients: [], metrics: []}");
    assert_eq!(of_kind(&objects, "NetworkPolicy")["spec"]["ingress"], Value::Null);
}

#[test]
#[ignore = "needs helm"]
fn existing_secret_is_only_read() {
    let objects = objects("apiKeys: {existingSecret: team-keys}");
    let secrets = objects.iter().filter(|object| object["kind"] == "Secret");
    let names = secrets.filter_map(|secret| secret["metadata"]["name"].as_str());
    let (memory, names): (Vec<_>, Vec<_>) = names.partition(|name| name.starts_with("opsdeck-memory-"));
    assert_eq!(memory, opsdeck_cluster::journal::shard_names("opsdeck-memory"));
    assert_eq!(names, ["opsdeck-audit", "opsdeck-fixes", "opsdeck-notifications"]);
    let environment = environment(&objects);
    assert!(environment.contains(&("OPSDECK_API_KEYS_SECRET", "team-keys")));
    assert!(environment.contains(&("OPSDECK_CREATE_ADMIN_KEY", "false")));
    let secrets = &of_kind(&objects, "Role")["rules"][0];
    assert_eq!(
        (&secrets["resourceNames"], &secrets["verbs"]),
        (&json!(["team-keys"]), &json!(["get"]))
    );
}

#[test]
#[ignore = "needs helm"]
fn git_secrets_open_the_git_ports() {
    let egress = |values| of_kind(&objects(values), "NetworkPolicy")["spec"]["egress"][1].clone();
    assert_eq!(egress("gitops: {ports: [3000]}"), Value::Null);
    let ports = json!({"ports": [{"port": 3000, "protocol": "TCP"}]});
    assert_eq!(egress("gitops: {secrets: [git], ports: [3000]}"), ports);
}

#[test]
#[ignore = "needs helm"]
fn ports_of_receivers_are_open() {
    for (values, expected) in [
        ("notifications: null", &[6443, 443, 25, 465, 587, 53, 53][..]),
        ("notifications: {ports: []}", &[6443, 53, 53]),
        (
            "notifications: {ports: []}\nalertmanager: {url: 'http://am'}",
            &[6443, 80, 9093, 53, 53],
        ),
        (
            "notifications: {ports: [8080]}\nprometheus: {url: 'https://prometheus/a:1'}",
            &[6443, 8080, 443, 9090, 53, 53],
        ),
    ] {
        let objects = objects(&format!("{values}\nnetworkPolicy: {{apiServerPorts: [6443]}}"));
        let ports = of_kind(&objects, "NetworkPolicy")["spec"]["egress"][0]["ports"].as_array();
        let ports: Vec<_> = ports.unwrap().iter().map(|port| port["port"].clone()).collect();
        assert_eq!(ports, expected, "{values}");
    }
}

#[test]
#[ignore = "needs helm"]
fn channel_secrets_are_granted_by_name() {
    let objects = objects("notifications: {secrets: [pager, shop/mail, ops/teams]}");
    assert!(environment(&objects).contains(&("OPSDECK_CHANNEL_SECRETS", "pager,shop/mail,ops/teams")));
    let is_for_channels = |object: &&Value| object["metadata"]["name"] == "ops:opsdeck:channel-secrets";
    let describe = |object: &Value| {
        let (kind, names) = (&object["kind"], &object["rules"][0]["resourceNames"]);
        json!([kind, object["metadata"]["namespace"], names])
    };
    let found: Value = objects.iter().filter(is_for_channels).map(describe).collect();
    let expected = json!([
        ["Role", "ops", ["pager", "teams"]],
        ["Role", "shop", ["mail"]],
        ["RoleBinding", "ops", null],
        ["RoleBinding", "shop", null],
    ]);
    assert_eq!(found, expected);
}

/// `helm upgrade --reuse-values` does not add the defaults of new values.
#[test]
#[ignore = "needs helm"]
fn values_of_earlier_releases_still_render() {
    let unset = "{openshift: null, remediation: null, gitops: null, oidc: null, retention: null, \
        monitoring: {key: null, tls: null, tlsConfig: null}, \
        clusterName: null, clusterAliases: null, notifications: null, prometheus: null, \
        instances: null, model: null, mcp: null, admission: null, audit: null, permissions: {instances: null, \
        approvals: null, secretMetadata: null, allGroups: null, remediation: null, remediationNamespaces: null}}";
    assert_eq!(of_kind(&objects(unset), "Service"), of_kind(&objects("{}"), "Service"));
}

#[test]
#[ignore = "needs helm"]
fn gke_gets_no_binding_for_everybody() {
    for (flags, is_bound) in [
        ("--kube-version=1.34.0", true),
        ("--kube-version=1.34.0 --api-versions=networking.gke.io/v1", false),
    ] {
        let output = crate::helm::helm()
            .args(["template", crate::helm::CHART])
            .args(flags.split(' '))
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        assert_eq!(
            String::from_utf8_lossy(&output.stdout).contains("system:authenticated"),
            is_bound,
            "{flags}"
        );
    }
}
