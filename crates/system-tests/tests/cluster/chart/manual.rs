//! Runs the manual's commands that change or delete something, with helm and an API server.

use crate::{
    helm::{CHART, helm},
    testbed::TestCluster,
};
use opsdeck_resources::API_VERSION;
use serde_json::json;
use std::{env, fs, os::unix::fs::symlink, path::Path, process::Output};
use tempfile::TempDir;

const INSTALL: &str = include_str!("../../../../../docs/how-to/install.md");
const NOTIFICATIONS: &str = include_str!("../../../../../docs/how-to/notifications.md");
const OPERATIONS: &str = include_str!("../../../../../docs/how-to/operations.md");
const UPGRADE: &str = include_str!("../../../../../docs/how-to/upgrade.md");

const TEAMS: &str = "
image: {repository: registry.example.com/opsdeck}
teams:
  payments: {namespaces: [shop], fixes: true, slack: {secretName: slack-payments}}
  search: {namespaces: [search], fixes: true, slack: {secretName: slack-search}}
";

/// A shell in a checkout, whose cluster has a release with two teams.
struct Terminal {
    cluster: TestCluster,
    checkout: TempDir,
}

impl Terminal {
    async fn start() -> Self {
        let terminal = Self {
            cluster: TestCluster::start().await,
            checkout: TempDir::new().unwrap(),
        };
        for namespace in ["opsdeck", "shop", "search"] {
            terminal.cluster.create_namespace(namespace).await;
        }
        let checkout = terminal.checkout.path();
        symlink(Path::new(CHART).parent().unwrap(), checkout.join("deploy")).unwrap();
        fs::write(checkout.join("values.yaml"), TEAMS).unwrap();
        terminal.run("helm install opsdeck deploy/chart --namespace opsdeck --values values.yaml");
        terminal
    }

    /// Goes on after an error, as a shell does with pasted lines. No pod starts, so nothing waits.
    fn paste(&self, commands: &str) -> Output {
        let commands = commands.replace(" --wait", "");
        let script = format!("set +e; PATH=$PATH:$MORE_PATH; helm() {{ \"$HELM\" \"$@\"; }}\n{commands}");
        let mut shell = self.cluster.shell(&script);
        shell.env("HELM", helm().get_program());
        shell.env("MORE_PATH", env::var_os("PATH").unwrap());
        shell.current_dir(&self.checkout).output().unwrap()
    }

    #[track_caller]
    fn run(&self, commands: &str) -> String {
        let output = self.paste(commands);
        assert!(output.status.success(), "{commands}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Returns everything that gives a team or Opsdeck a right, with the decoded channels.
    fn settings(&self) -> String {
        self.run(
            "kubectl get deployments,configmaps,roles,clusterroles,rolebindings --all-namespaces --output yaml \
               --selector app.kubernetes.io/instance=opsdeck &&
             kubectl get secrets --namespace opsdeck --selector app.kubernetes.io/instance=opsdeck \
               --output go-template='{{range .items}}{{range .data}}{{base64decode .}}{{end}}{{end}}'",
        )
    }

    /// Creates an incident of Opsdeck, and an incident and a policy of others.
    async fn add_objects(&self) {
        self.run("kubectl wait customresourcedefinitions --all --for condition=Established");
        let object = |kind: &str, name: &str, manager: &str, spec| {
            let labels = json!({"app.kubernetes.io/managed-by": manager});
            let metadata = json!({"name": name, "namespace": "shop", "labels": labels});
            json!({"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec})
        };
        let resource = json!({"kind": "Deployment", "name": "web", "namespace": "shop"});
        let issue = json!({"severity": "high", "source": "webhook", "resource": resource, "description": "Slow"});
        let rules = json!([{"name": "all", "mode": "manual", "match": {}}]);
        let objects = vec![
            object("Issue", "own", "opsdeck", issue.clone()),
            object("Issue", "foreign", "chatcli-operator", issue),
            object(
                "ApprovalPolicy",
                "changes",
                "Helm",
                json!({"enabled": true, "rules": rules}),
            ),
        ];
        self.cluster.create_objects(objects).await;
    }

    #[track_caller]
    fn assert_only_own_incident_is_gone(&self) {
        let left = self.run("kubectl get issues,approvalpolicies -n shop --output jsonpath={.items[*].metadata.name}");
        assert_eq!(left, "foreign changes");
    }
}

/// Returns the first block of commands that contains `text`.
fn block<'a>(page: &'a str, text: &str) -> &'a str {
    let mut blocks = page.split("```").filter_map(|block| block.strip_prefix("sh\n"));
    blocks.find(|block| block.contains(text)).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver and helm"]
async fn upgrade_removes_team_and_keeps_pager() {
    let upgrade = block(UPGRADE, "helm upgrade");
    assert_eq!(block(INSTALL, "helm upgrade"), upgrade);
    let terminal = Terminal::start().await;
    terminal.run(block(NOTIFICATIONS, "notifications.pager.secretName"));
    let may_fix = |namespace: &str| {
        let account = "system:serviceaccount:opsdeck:opsdeck";
        let question = format!("kubectl auth can-i patch deployments --namespace {namespace} --as {account}");
        terminal.paste(&question).status.success()
    };
    assert!(may_fix("search") && terminal.settings().contains("slack-search"));

    // An editor that fails leaves the release as it is.
    assert!(!terminal.paste(&format!("EDITOR=false\n{upgrade}")).status.success());
    // The team is the last value in the file.
    let editor = r#"edit() { sed '/^  search:/,$d' "$1" > edited && mv edited "$1"; }; EDITOR=edit"#;
    terminal.run(&format!("{editor}\n{upgrade}"));

    let settings = terminal.settings();
    assert!(!settings.contains("search"), "{settings}");
    for kept in ["pagerduty", "slack-payments", "registry.example.com/opsdeck"] {
        assert!(settings.contains(kept), "{kept}: {settings}");
    }
    assert!(may_fix("shop") && !may_fix("search"));
    assert_eq!(terminal.run("cat values.yaml"), TEAMS);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver and helm"]
async fn uninstall_deletes_only_own_incidents() {
    let terminal = Terminal::start().await;
    terminal.add_objects().await;
    terminal.run("helm uninstall opsdeck --namespace opsdeck");
    let (_, section) = OPERATIONS.split_once("## Uninstall").unwrap();
    terminal.run(&format!("echo y | {{\n{}}}", block(section, "kubectl")));
    terminal.assert_only_own_incident_is_gone();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs kube-apiserver and helm"]
async fn going_back_keeps_values_and_backup() {
    let terminal = Terminal::start().await;
    terminal.add_objects().await;
    let secrets = "kubectl get secrets opsdeck-fixes opsdeck-keys -n opsdeck --output jsonpath={.items[*].data}";
    let fill =
        r#"kubectl patch secrets opsdeck-fixes opsdeck-keys -n opsdeck -p '{"stringData": {"control.json": "1"}}'"#;
    terminal.run(fill);
    let stored = terminal.run(secrets);
    // Without the files of a backup, a restore must not empty the Secrets.
    terminal.paste(&format!(
        "opsdeck() {{ false; }}\n{}",
        block(OPERATIONS, "opsdeck import")
    ));
    assert_eq!(terminal.run(secrets), stored);

    let back_up = format!("opsdeck() {{ false; }}\n{}", block(OPERATIONS, "opsdeck export"));
    let go_back = format!("echo y | {{\n{}}}", block(UPGRADE, "helm uninstall"));
    terminal.run(&back_up);
    terminal.run(&go_back);
    terminal.assert_only_own_incident_is_gone();

    // The release is gone, so both fail the second time.
    let saved = || terminal.run("cat fixes-key.txt api-keys.json release-values.yaml");
    let before = saved();
    assert!(
        before.contains("control.json") && before.contains("slack-search"),
        "{before}"
    );
    assert!(!terminal.paste(&back_up).status.success() && !terminal.paste(&go_back).status.success());
    assert_eq!(saved(), before);
}
