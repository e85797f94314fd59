//! The values for coding agents, the namespace that they create, and its check by the doctor.

use super::{environment, has_kind, objects, of_kind, permissions};
use crate::{
    detection::create,
    gitea::{BRANCH, Gitea},
    helm::{CHART, helm, render, run_helm},
    rbac::{NAMESPACE, create_token},
    server::{KEYS, MIRA, TestServer},
    testbed::{ADMIN, TestCluster, wait_until},
};
use k8s_openapi::api::{
    batch::v1::Job,
    core::v1::{Namespace, Pod, ResourceQuota},
    networking::v1::NetworkPolicy,
    rbac::v1::RoleBinding,
};
use kube::{
    Api,
    api::{DeleteParams, ListParams, PostParams},
};
use opsdeck_cluster::jobs::Jobs;
use opsdeck_code_fixes::{
    job::{self, RUN_LABEL, Server},
    settings::Settings,
};
use opsdeck_testkit::model::{KEY, ModelStandIn, NAME};
use serde_json::{Value, json};
use std::{fs, path::Path};
use tempfile::NamedTempFile;

const WORK: &str = "opsdeck-work";
const URL: &str = "https://git.example/acme/checkout";

/// Returns valid values with one agent, merged with `changes`.
fn values(changes: &Value) -> String {
    let mut values = json!({
        "permissions": {"codeFixes": true},
        "model": {"url": "https://llm.example.com/v1/messages", "name": "large"},
        "gitops": {"secrets": ["git"]},
        "codeFixes": {"agents": [agent(&json!({}))]},
    });
    json_patch::merge(&mut values, changes);
    values.to_string()
}

fn agent(changes: &Value) -> Value {
    let mut agent = json!({"namespaces": ["shop"], "url": URL, "image": "agent:1", "command": "fix"});
    json_patch::merge(&mut agent, changes);
    agent
}

fn with_agent(changes: &Value) -> Value {
    json!({"codeFixes": {"agents": [agent(changes)]}})
}

/// Returns `OPSDECK_CODE_FIXES` as the kubelet passes it to the server.
fn variable(objects: &[Value]) -> String {
    let found = environment(objects).into_iter().find(|it| it.0 == "OPSDECK_CODE_FIXES");
    let parts = Vec::from_iter(found.unwrap().1.split("$$"));
    assert!(!parts.iter().any(|part| part.contains("$(")), "{parts:?}");
    parts.join("$")
}

fn settings(values: &str) -> Settings {
    Settings::parse(&variable(&objects(values))).unwrap()
}

fn named<'a>(objects: &'a [Value], kind: &str, name: &str) -> &'a Value {
    let is_wanted = |it: &&Value| it["kind"] == kind && it["metadata"]["name"] == name;
    objects.iter().find(is_wanted).unwrap()
}

#[test]
#[ignore = "needs helm"]
fn agents_are_off_by_default() {
    for values in ["{}", "{codeFixes: null, permissions: {codeFixes: null}}"] {
        let objects = objects(values);
        assert!(!has_kind(&objects, "Namespace"));
        let text = json!(objects).to_string();
        assert!(!text.contains("code-fixes") && !text.contains("CODE_FIXES"), "{values}");
    }
}

#[test]
#[ignore = "needs helm"]
fn server_reads_every_value_of_agent() {
    let command = "fix \"$(OPSDECK_HEARTBEAT_URL)\" $$ $$$HOME <a &&\n  echo 'é\\n'\n";
    let mut changes = with_agent(&json!({
        "branch": "release/2", "paths": ["src"], "command": command, "model": "small", "tokens": 2_000_000,
        "resources": {"requests": {"cpu": 0.5}, "limits": {"cpu": 2, "memory": "4Gi"}},
        "scheduling": {"runtimeClassName": "gvisor", "tolerations": [{"operator": "Exists"}]},
    }));
    changes["image"] = json!({"tag": "7", "pullSecrets": [{"name": "registry"}]});
    let settings = settings(&values(&changes));
    assert_eq!((&*settings.namespace, &*settings.image), (WORK, "opsdeck:7"));
    assert_eq!(settings.image_pull_secrets, ["registry"]);
    let agent = settings.agent_at("shop", URL).unwrap();
    assert_eq!((&*agent.command, &*agent.grant.branch), (command, "release/2"));
    assert_eq!((agent.model.as_deref(), agent.tokens), (Some("small"), 2_000_000));
    assert_eq!(agent.grant.paths, ["src"]);
    assert_eq!(json!(agent.resources)["limits"], json!({"cpu": "2", "memory": "4Gi"}));
    assert_eq!(json!(agent.scheduling)["runtimeClassName"], "gvisor");
}

#[test]
#[ignore = "needs helm"]
fn values_of_guide_become_agents() {
    let guide = include_str!("../../../../../docs/how-to/code-fixes.md");
    let blocks = guide.split("```").filter_map(|it| it.strip_prefix("yaml\n"));
    let programs = blocks.map(|block| {
        let mut changes: Value = serde_saphyr::from_str(block).unwrap();
        if changes["codeFixes"].is_null() {
            changes["codeFixes"] = json!({"agents": []});
        }
        let command = settings(&values(&changes))
            .select("shop", None)
            .unwrap()
            .command
            .clone();
        command.split(' ').next().unwrap().to_owned()
    });
    assert_eq!(Vec::from_iter(programs), ["claude", "codex", "claude"]);
}

#[test]
#[ignore = "needs helm"]
fn team_lends_agent_its_repository() {
    let other = "https://git.example/acme/bank";
    let agent = json!({"image": "bank:1", "command": "fix"});
    let teams = json!({"bank": {"namespaces": ["bank", "cards"], "repository": other, "agent": agent}});
    let settings = settings(&values(&json!({"teams": teams})));
    assert_eq!(settings.agent_at("cards", other).unwrap().image, "bank:1");
    assert!(settings.agent_at("shop", URL).is_some() && settings.agent_at("shop", other).is_none());
}

#[test]
#[ignore = "needs helm"]
fn pods_of_agents_reach_one_port() {
    let changes = json!({"service": {"type": "LoadBalancer", "port": 80}});
    let objects = objects(&values(&changes));
    let pod = &of_kind(&objects, "Deployment")["spec"]["template"];
    let service = named(&objects, "Service", "opsdeck-code-fixes");
    let host = Settings::parse(&variable(&objects)).unwrap().service;
    assert_eq!(host, "opsdeck-code-fixes.ops.svc");
    assert_eq!(service["spec"]["type"], "ClusterIP");
    assert_eq!(service["spec"]["selector"], pod["metadata"]["labels"]);
    let ports = service["spec"]["ports"].as_array().unwrap();
    assert_eq!(Vec::from_iter(ports.iter().map(|it| it["port"].clone())), [8091, 8090]);
    for port in ports {
        let same = json!({"name": port["targetPort"], "containerPort": port["port"]});
        assert!(
            pod["spec"]["containers"][0]["ports"]
                .as_array()
                .unwrap()
                .contains(&same)
        );
    }

    let namespace = |name| json!({"matchLabels": {"kubernetes.io/metadata.name": name}});
    let server =
        json!({"namespaceSelector": namespace("ops"), "podSelector": {"matchLabels": pod["metadata"]["labels"]}});
    let egress = json!([{"to": [server], "ports": [{"port": 8091, "protocol": "TCP"}]}]);
    let policy = named(&objects, "NetworkPolicy", "opsdeck-code-fixes");
    let expected = json!({"podSelector": {}, "policyTypes": ["Ingress", "Egress"], "egress": egress});
    assert_eq!(
        (&policy["metadata"]["namespace"], &policy["spec"]),
        (&json!(WORK), &expected)
    );
    let rule =
        json!({"ports": [{"port": "code-fixes", "protocol": "TCP"}], "from": [{"namespaceSelector": namespace(WORK)}]});
    let ingress = named(&objects, "NetworkPolicy", "opsdeck")["spec"]["ingress"].as_array();
    assert!(ingress.unwrap().contains(&rule));

    let without_own = super::objects(&values(&json!({"networkPolicy": {"enabled": false}})));
    assert_eq!(of_kind(&without_own, "NetworkPolicy"), policy);
}

#[test]
#[ignore = "needs helm"]
fn rights_for_jobs_match_rbac_command() {
    let with = |is_on| permissions(&objects(&format!("permissions: {{codeFixes: {is_on}}}")));
    let printed = opsdeck_cluster::code_fix_manifests(NAMESPACE, Some(WORK.into()));
    let printed: Vec<Value> = serde_saphyr::from_multiple(&printed).unwrap();
    assert_eq!(printed[1]["metadata"]["namespace"], WORK);
    assert_eq!(&with(true) - &with(false), permissions(&printed));
}

#[test]
#[ignore = "needs helm"]
fn incomplete_setup_of_agents_is_refused() {
    let in_namespace = |name| json!({"codeFixes": {"namespace": name}});
    let team = |team| json!({"teams": {"bank": team}});
    let of_team = json!({"image": "a", "command": "b"});
    let foreign = json!({"image": "a", "command": "b", "namespaces": ["other"]});
    let taken = "belongs to Opsdeck, Kubernetes or a team";
    for (changes, message) in [
        (json!({"permissions": null}), "set permissions.codeFixes"),
        (json!({"permissions": {"diagnosis": false}}), "enable both"),
        (json!({"model": null}), "set model.url"),
        (json!({"gitops": null}), "gitops.secrets"),
        (json!({"watchNamespaces": ["edge"]}), "add it to watchNamespaces"),
        (in_namespace("ops"), taken),
        (in_namespace("shop"), taken),
        (in_namespace("kube-system"), taken),
        (team(json!({"namespaces": ["*-work"]})), taken),
        (
            team(json!({"namespaces": ["a"], "agent": of_team})),
            "needs a repository",
        ),
        (
            team(json!({"namespaces": ["a-*"], "repository": URL, "agent": of_team})),
            "teams.bank.agent.namespaces cannot cover the wildcard",
        ),
        (
            team(json!({"namespaces": ["a"], "repository": URL, "agent": foreign})),
            "contains other",
        ),
        (
            team(json!({"namespaces": ["shop"], "repository": URL, "agent": of_team})),
            "two coding agents",
        ),
        (with_agent(&json!({"url": null})), "url"),
        (with_agent(&json!({"path": ["src"]})), "path"),
        (with_agent(&json!({"namespaces": ["shop-*"]})), "namespaces"),
        (with_agent(&json!({"tokens": 5000})), "tokens"),
        (with_agent(&json!({"paths": ["src/**"]})), "paths"),
        (with_agent(&json!({"paths": ["../src"]})), "paths"),
        (
            with_agent(&json!({"resources": {"limits": {"memory": "2GB"}}})),
            "memory",
        ),
        (with_agent(&json!({"scheduling": {"hostNetwork": true}})), "hostNetwork"),
    ] {
        let error = render("opsdeck", "ops", &values(&changes)).expect_err(message);
        assert!(error.contains(message), "{changes}: {error}");
    }
}

#[test]
#[ignore = "needs helm"]
fn quiet_time_reaches_the_server() {
    assert!(environment(&objects("gitops: {quietTime: 7d}")).contains(&("OPSDECK_FIX_QUIET_TIME", "7d")));
}

/// Installs the chart, and returns a token of the server and its settings.
async fn install(cluster: &TestCluster, values: &str) -> (String, String) {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, values).unwrap();
    let path = file.path().to_str().unwrap();
    run_helm(
        cluster,
        &["install", "opsdeck", CHART, "--create-namespace", "-f", path],
    );
    let token = create_token(&cluster.client(ADMIN).await, Value::Null).await;
    let jobs = Jobs::new(cluster.client(&token).await, WORK);
    wait_until("the role is granted", async || {
        let empty = jobs.try_create(json!({"metadata": {"name": "empty"}})).await;
        empty.unwrap_err().to_string().contains("is invalid")
    })
    .await;
    (token, variable(&render("opsdeck", NAMESPACE, values).unwrap()))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: installs the chart"]
async fn work_namespace_admits_pod_of_run() {
    let cluster = TestCluster::start().await;
    let admin = cluster.client(ADMIN).await;
    cluster.create_namespace("existing").await;
    let mut command = helm();
    command.env("KUBECONFIG", cluster.kubeconfig(ADMIN));
    command.args(["install", "opsdeck", CHART, "--set=permissions.codeFixes=true"]);
    let refused = command.arg("--set=codeFixes.namespace=existing").output().unwrap();
    let error = String::from_utf8_lossy(&refused.stderr);
    assert!(error.contains("The namespace existing exists already"), "{error}");

    let (token, settings) = install(&cluster, &values(&json!({"admission": {"enabled": true}}))).await;
    let controllers = cluster.start_controllers();
    let quotas = Api::<ResourceQuota>::namespaced(admin.clone(), WORK);
    let quota = async || json!(quotas.get("opsdeck-code-fixes").await.unwrap().status);
    wait_until("the quota applies", async || quota().await["used"]["pods"] == "0").await;
    let settings = Settings::parse(&settings).unwrap();
    let [port, dashboard] = [8091, 8090].map(|port| ([127, 0, 0, 1], port).into());
    let manifest = job::sample(&settings.agents[0], &settings, Server { port, dashboard });
    let own = cluster.client(&token).await;
    let jobs = Jobs::new(own.clone(), WORK);
    jobs.create(manifest.clone()).await.unwrap();
    wait_until("the Job has its pod", async || {
        jobs.list(RUN_LABEL).await.unwrap().1.len() == 1
    })
    .await;
    jobs.end(manifest["metadata"]["name"].as_str().unwrap()).await.unwrap();

    let mut elsewhere = manifest.clone();
    elsewhere["metadata"]["namespace"] = "existing".into();
    let error = Jobs::new(own, "existing").create(elsewhere).await.unwrap_err();
    assert!(error.to_string().contains("cannot create resource"), "{error}");
    let mut as_root = manifest["spec"]["template"].clone();
    as_root["metadata"] = json!({"name": "root"});
    as_root["spec"]["securityContext"]["runAsUser"] = 0.into();
    let (pods, as_root) = (
        Api::<Pod>::namespaced(admin.clone(), WORK),
        serde_json::from_value(as_root).unwrap(),
    );
    let error = pods.create(&PostParams::default(), &as_root).await.unwrap_err();
    assert!(error.to_string().contains("violates PodSecurity"), "{error}");

    // Without controllers, the namespace stays in the state in which its pods would still run.
    drop(controllers);
    run_helm(&cluster, &["uninstall", "opsdeck"]);
    let namespace = Api::<Namespace>::all(admin.clone()).get(WORK).await.unwrap();
    assert!(namespace.metadata.deletion_timestamp.is_some());
    let policies = Api::<NetworkPolicy>::namespaced(admin, WORK);
    assert!(policies.get_opt("opsdeck-code-fixes").await.unwrap().is_some());
}

async fn serve(kubeconfig: &Path, settings: &str, service: &str, model: &ModelStandIn) -> TestServer {
    let mut settings: Value = serde_json::from_str(settings).unwrap();
    settings["service"] = service.into();
    let mut command = TestServer::command(kubeconfig);
    command.args(["--git-secrets=git", "--code-fix-listen=127.0.0.1:0"]);
    command.args(["--model-url", &model.url(), "--model", NAME]);
    command.env("OPSDECK_WATCH_NAMESPACES", "shop,bank,edge");
    command.env("OPSDECK_MODEL_KEY", KEY);
    command.env("OPSDECK_CODE_FIXES", settings.to_string());
    let server = TestServer::run(command, KEYS).await;
    server.wait_until_ready().await;
    server
}

/// Returns a line for each check of the agents.
fn doctor(server: &TestServer) -> String {
    let report = server.post(MIRA, "/api/v1/doctor", "").body;
    let checks = report["spec"]["checks"].as_array().unwrap().iter();
    let lines = checks.filter(|it| it["part"] == "agents").map(|check| {
        let [name, state, message] = ["name", "state", "message"].map(|member| check[member].as_str().unwrap());
        format!("{name} {state}: {message}")
    });
    Vec::from_iter(lines).join("\n")
}

#[track_caller]
fn assert_lines(report: &str, lines: &[&str]) {
    for line in lines {
        assert!(report.contains(line), "{line} in:\n{report}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow: runs Gitea"]
async fn doctor_names_each_fault_of_agents() {
    let (gitea, cluster) = (Gitea::start_empty(10).await, TestCluster::start().await);
    let (url, model) = (gitea.repository_url(), ModelStandIn::start());
    let above_limit = json!({"requests": {"memory": "2Gi"}, "limits": {"memory": "1Gi"}});
    let agents = [
        json!({"url": url}),
        json!({"url": url, "namespaces": ["bank"], "branch": "gone", "resources": above_limit}),
        json!({"url": url.replace("/deploy", "/other"), "namespaces": ["edge"]}),
    ];
    // The diagnosis may list the Jobs of all namespaces that it watches.
    let watched = ["shop", "bank", "edge"];
    for namespace in watched {
        cluster.create_namespace(namespace).await;
    }
    let changes = json!({"watchNamespaces": watched, "codeFixes": {"agents": agents.each_ref().map(agent)}});
    let (token, settings) = install(&cluster, &values(&changes)).await;
    let (admin, kubeconfig) = (cluster.client(ADMIN).await, cluster.kubeconfig(&token));
    let metadata = json!({"namespace": NAMESPACE, "name": "git"});
    let secret = json!({"metadata": metadata, "stringData": {"url": url, "token": gitea.token}});
    create(&admin, "Secret", "v1", secret).await;

    let server = serve(&kubeconfig, &settings, "127.0.0.1", &model).await;
    let report = doctor(&server);
    assert_lines(
        &report,
        &[
            "works: Opsdeck relays only /v1/chat/completions",
            "works: The Service 127.0.0.1 has the address",
            "opsdeck-work works: Opsdeck can list the Jobs",
            "opsdeck-work warning: Only a run proves that the cluster enforces the NetworkPolicy",
            &format!("(shop) works: The token can read the branch {BRANCH}."),
            "(shop) works: The repository has its issues turned on",
            "(shop) works: The cluster accepts the Job",
            "has no branch gone. Correct the agent's branch",
            "(bank) failed: The dry run of the Job failed",
            "must be less than or equal to memory limit",
            "(edge) failed",
        ],
    );
    let failures = report.lines().filter(|line| line.contains(" failed: "));
    assert_eq!(failures.count(), 3, "{report}");
    let jobs = Api::<Job>::namespaced(admin.clone(), WORK);
    assert_eq!(jobs.list(&ListParams::default()).await.unwrap().items, []);
    drop(server);

    assert_eq!(gitea.call("PATCH", "", &json!({"has_issues": false})).status, 200);
    let (bindings, name) = (
        Api::<RoleBinding>::namespaced(admin, WORK),
        format!("{NAMESPACE}:opsdeck:code-fixes"),
    );
    bindings.delete(&name, &DeleteParams::default()).await.unwrap();
    // The resolver refuses an empty label without asking a name server.
    let server = serve(&kubeconfig, &settings, "no..name", &model).await;
    assert_lines(
        &doctor(&server),
        &[
            "failed: Opsdeck cannot resolve the name of its Service no..name",
            "opsdeck-work failed: Opsdeck cannot list the Jobs",
            "has no issues",
        ],
    );
}
