//! RBAC manifests for the server's service account. The Helm chart uses the same rules.

use crate::journal::shard_names;
use opsdeck_instances::{WatchGrant, binding_names};
use opsdeck_remediation::Rights;
use std::collections::BTreeSet;

const CONSOLE_RULES: &str = include_str!("../../../deploy/chart/files/console-rules.yaml");
const APPROVAL_RULES: &str = include_str!("../../../deploy/chart/files/approvals-rules.yaml");
const DIAGNOSIS_RULES: &str = include_str!("../../../deploy/chart/files/diagnosis-rules.yaml");
const CONFIG_MAP_RULES: &str = include_str!("../../../deploy/chart/files/config-maps-rules.yaml");
const SECRET_METADATA_RULES: &str = include_str!("../../../deploy/chart/files/secret-metadata-rules.yaml");
const ALL_GROUPS_RULES: &str = include_str!("../../../deploy/chart/files/all-groups-rules.yaml");
const RETENTION_RULES: &str = include_str!("../../../deploy/chart/files/retention-rules.yaml");
const WORKLOAD_RULES: &str = include_str!("../../../deploy/chart/files/remediation-workloads-rules.yaml");
const CONFIGURATION_RULES: &str = include_str!("../../../deploy/chart/files/remediation-all-rules.yaml");
const RESTORE_RULES: &str = include_str!("../../../deploy/chart/files/remediation-configmaps-rules.yaml");
const NODE_RULES: &str = include_str!("../../../deploy/chart/files/remediation-nodes-rules.yaml");
const ADMISSION_RULES: &str = include_str!("../../../deploy/chart/files/remediation-admission-rules.yaml");
const GROUP_RULES: &str = include_str!("../../../deploy/chart/files/remediation-groups-rules.yaml");
const ARGO_SYNC_RULES: &str = include_str!("../../../deploy/chart/files/argo-sync-rules.yaml");
const CHAOS_RULES: &str = include_str!("../../../deploy/chart/files/chaos-rules.yaml");
const CODE_FIX_RULES: &str = include_str!("../../../deploy/chart/files/code-fixes-rules.yaml");
const INSTANCE_RULES: &str = include_str!("../../../deploy/chart/files/instances-rules.yaml");
const INSTANCE_CLUSTER_RULES: &str = include_str!("../../../deploy/chart/files/instances-cluster-rules.yaml");
const INSTANCE_BINDING_RULES: &str = include_str!("../../../deploy/chart/files/instances-binding-rules.yaml");
const INSTANCE_CLEANUP_RULES: &str = include_str!("../../../deploy/chart/files/instances-cleanup-rules.yaml");
const WATCHER_RULES: &str = include_str!("../../../deploy/chart/files/instances-watcher-rules.yaml");
/// API keys, in the namespace of the server.
const KEY_RULES: &str = r#"- apiGroups: [""]
  resources: [secrets]
  resourceNames: [chatcli-operator-secrets]
  verbs: [get]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [chatcli-operator-config]
  verbs: [get]
"#;
/// Elects the replica that runs the controllers, and checks whether the ChatCLI operator runs.
const LEADER_RULES: &str = "- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [opsdeck-diagnosis]
  verbs: [get, patch]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  resourceNames: [chatcli-operator-lock]
  verbs: [get]
";
/// A hub's rights in a member.
const HUB_RULES: &str = r#"- apiGroups: [""]
  resources: [namespaces, nodes]
  verbs: [list]
- apiGroups: [platform.chatcli.io]
  resources: [issues, remediationplans]
  verbs: [list, watch]
"#;
/// Tells a hub whether Opsdeck runs in the member.
const HUB_LEASE_RULES: &str = "- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get]}\n";
const ALL_USERS: &str = "{apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:authenticated'}";

/// The permissions that a server can run without.
#[derive(Clone, Copy, Debug, Default)]
pub struct Permissions {
    pub diagnosis: bool,
    /// Listing ConfigMaps with their values.
    pub config_maps: bool,
    /// Listing Secrets and ConfigMaps. RBAC cannot limit that to their metadata.
    pub secret_metadata: bool,
    /// Listing every kind, which includes Secrets.
    pub all_groups: bool,
    /// Deleting closed incidents and audit events.
    pub retention: bool,
}

/// Returns the manifests for a server in `namespace`.
///
/// With `watched` namespaces, the cluster-wide permissions are granted in these namespaces only.
/// Those for incidents are also granted in `namespace`, which has the incidents about nodes.
pub fn rbac_manifests(namespace: &str, watched: &[String], permissions: Permissions) -> String {
    let mut documents = vec![format!(
        "apiVersion: v1\nkind: ServiceAccount\nmetadata:\n  name: opsdeck\n  namespace: {namespace}\n"
    )];
    let mut own_rules = [KEY_RULES, LEADER_RULES].concat();
    let freezes = format!("opsdeck-fixes.{namespace}.freezes");
    own_rules.push_str(&config_map_rule(&freezes, "get, patch"));
    // The state of the notification channels; the journal of audited writes; the key that signs
    // fixes and records, and the freezes.
    let secrets = ["opsdeck-notifications", "opsdeck-audit", "opsdeck-fixes"].map(|name| vec![name.to_owned()]);
    let memory = permissions.diagnosis.then(|| shard_names("opsdeck-memory"));
    for names in secrets.into_iter().chain(memory) {
        own_rules.push_str(&format!(
            "- apiGroups: [\"\"]\n  resources: [secrets]\n  resourceNames: [{}]\n  verbs: [get, patch]\n",
            names.join(", ")
        ));
        let secret =
            |name| format!("apiVersion: v1\nkind: Secret\nmetadata:\n  name: {name}\n  namespace: {namespace}\n");
        documents.extend(names.iter().map(secret));
    }
    documents.push(role("Role", "opsdeck", Some(namespace), &own_rules));
    documents.push(binding("Role", "opsdeck", Some(namespace), namespace));
    let roles = [
        ("opsdeck-console", CONSOLE_RULES, true),
        ("opsdeck-approvals", APPROVAL_RULES, true),
        ("opsdeck-diagnosis", DIAGNOSIS_RULES, permissions.diagnosis),
        ("opsdeck-config-maps", CONFIG_MAP_RULES, permissions.config_maps),
        (
            "opsdeck-secret-metadata",
            SECRET_METADATA_RULES,
            permissions.secret_metadata,
        ),
        ("opsdeck-all-groups", ALL_GROUPS_RULES, permissions.all_groups),
        ("opsdeck-retention", RETENTION_RULES, permissions.retention),
    ];
    let mut with_own = watched.to_vec();
    if !watched.is_empty() && !watched.iter().any(|name| name == namespace) {
        with_own.push(namespace.to_owned());
    }
    for (name, rules, _) in roles.into_iter().filter(|(.., is_granted)| *is_granted) {
        let reads_values = [CONFIG_MAP_RULES, SECRET_METADATA_RULES, ALL_GROUPS_RULES].contains(&rules);
        let scopes = if reads_values { watched } else { &with_own };
        documents.extend(grant(name, rules, scopes, namespace));
    }
    // The copy of the freezes. `opsdeck fix` finds its name in the permissions of its user.
    documents.push(format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {freezes}\n  namespace: {namespace}\n"
    ));
    documents.extend(grant_to(
        ALL_USERS,
        "opsdeck-freezes",
        &config_map_rule(&freezes, "get"),
        &with_own,
    ));
    documents.join("---\n")
}

fn config_map_rule(name: &str, verbs: &str) -> String {
    format!("- apiGroups: [\"\"]\n  resources: [configmaps]\n  resourceNames: [{name}]\n  verbs: [{verbs}]\n")
}

/// Returns further manifests, with the rights to apply fixes in the `allowed` namespaces or in all.
pub fn remediation_manifests(namespace: &str, allowed: &[String], rights: Rights) -> String {
    let roles = [
        (
            "opsdeck-remediation-workloads",
            WORKLOAD_RULES,
            Rights::Workloads,
            allowed,
        ),
        ("opsdeck-remediation-all", CONFIGURATION_RULES, Rights::All, allowed),
        ("opsdeck-remediation-nodes", NODE_RULES, Rights::All, &[]),
    ];
    let admission = ("opsdeck-remediation-admission", ADMISSION_RULES, Rights::All, allowed);
    let roles = roles.into_iter().chain(allowed.is_empty().then_some(admission));
    let restore = ("opsdeck-remediation-configmaps", RESTORE_RULES, rights, allowed);
    let roles = roles.chain((rights == Rights::ConfigMaps).then_some(restore));
    let granted = roles.filter(|(_, _, needed, _)| *needed <= rights);
    let documents = granted.flat_map(|(name, rules, _, scopes)| grant(name, rules, scopes, namespace));
    documents.flat_map(|document| ["---\n".to_owned(), document]).collect()
}

/// Returns further manifests, with the rights to fix the custom resources of some API groups.
pub fn group_manifests(namespace: &str, allowed: &[String], groups: &[String]) -> String {
    if groups.is_empty() {
        return String::new();
    }
    let rules = GROUP_RULES.replace("[API_GROUPS]", &format!("{groups:?}"));
    let documents = grant("opsdeck-remediation-groups", &rules, allowed, namespace);
    format!("---\n{}", documents.join("---\n"))
}

/// Returns further manifests, with the right to sync the Applications of the `allowed` namespaces.
pub fn argo_sync_manifests(namespace: &str, allowed: &[String]) -> String {
    grant_if_listed("opsdeck-argo-sync", ARGO_SYNC_RULES, allowed, namespace)
}

/// Returns further manifests, with the rights to run drills in the `allowed` namespaces.
pub fn chaos_manifests(namespace: &str, allowed: &[String]) -> String {
    grant_if_listed("opsdeck-chaos", CHAOS_RULES, allowed, namespace)
}

/// Returns further manifests, with the rights to run coding agents in the namespace `work`.
pub fn code_fix_manifests(namespace: &str, work: Option<String>) -> String {
    grant_if_listed("opsdeck-code-fixes", CODE_FIX_RULES, work.as_slice(), namespace)
}

fn grant_if_listed(name: &str, rules: &str, allowed: &[String], namespace: &str) -> String {
    if allowed.is_empty() {
        return String::new();
    }
    let documents = grant(name, rules, allowed, namespace);
    format!("---\n{}", documents.join("---\n"))
}

/// Returns further manifests, with the rights to run the Instances of the `managed` namespaces.
pub fn instance_manifests(namespace: &str, managed: &BTreeSet<String>, grants: &[WatchGrant]) -> String {
    if managed.is_empty() {
        return String::new();
    }
    let mut documents = vec![role("ClusterRole", "chatcli-watcher", None, WATCHER_RULES)];
    let mut add = |name, rules: &str, scopes: &[String]| documents.extend(grant(name, rules, scopes, namespace));
    add("opsdeck-instances", INSTANCE_RULES, &Vec::from_iter(managed.clone()));
    add("opsdeck-instances-cluster", INSTANCE_CLUSTER_RULES, &[]);
    let grants: Vec<_> = grants.iter().filter(|it| managed.contains(&it.namespace)).collect();
    // An empty list of names would stand for all bindings.
    if !grants.is_empty() {
        let names = grants.iter().flat_map(|it| binding_names(&it.namespace, &it.name));
        let names: BTreeSet<_> = names.map(|name| format!("{name:?}")).collect();
        let names = Vec::from_iter(names).join(", ");
        let mut targets: BTreeSet<_> = grants.iter().map(|it| it.target.clone()).collect();
        if grants.iter().any(|it| it.is_cluster_wide()) {
            targets.clear();
        }
        let named = |rules: &str| rules.replace("BINDING_NAMES", &names);
        add(
            "opsdeck-instances-binding",
            &named(INSTANCE_BINDING_RULES),
            &Vec::from_iter(targets),
        );
        add("opsdeck-instances-cleanup", &named(INSTANCE_CLEANUP_RULES), &[]);
    }
    documents
        .iter()
        .flat_map(|document| ["---\n", document.as_str()])
        .collect()
}

/// Returns further manifests, with a hub's right to read the kubeconfigs of its members.
pub fn fleet_manifests(namespace: &str, secrets: &[String]) -> String {
    if secrets.is_empty() {
        return String::new();
    }
    let rules = format!("- apiGroups: [\"\"]\n  resources: [secrets]\n  resourceNames: {secrets:?}\n  verbs: [get]\n");
    let role = role("Role", "opsdeck-fleet", Some(namespace), &rules);
    let binding = binding("Role", "opsdeck-fleet", Some(namespace), namespace);
    format!("---\n{role}---\n{binding}")
}

/// Returns the manifests for a member: the account with which a hub reads it, and its token.
pub fn hub_manifests(namespace: &str) -> String {
    const NAME: &str = "opsdeck-hub";
    let object = |kind| format!("apiVersion: v1\nkind: {kind}\nmetadata:\n  name: {NAME}\n  namespace: {namespace}\n");
    let token = format!(
        "{}  annotations: {{kubernetes.io/service-account.name: {NAME}}}\ntype: kubernetes.io/service-account-token\n",
        object("Secret")
    );
    let (mut documents, hub) = (vec![object("ServiceAccount"), token], account(NAME, namespace));
    documents.extend(grant_to(&hub, NAME, HUB_RULES, &[]));
    documents.push(role("Role", NAME, Some(namespace), HUB_LEASE_RULES));
    documents.push(binding_to(&hub, "Role", NAME, Some(namespace)));
    documents.join("---\n")
}

/// Returns a ClusterRole with its bindings in `scopes`, or in the whole cluster if there are none.
fn grant(name: &str, rules: &str, scopes: &[String], account_namespace: &str) -> Vec<String> {
    grant_to(&account("opsdeck", account_namespace), name, rules, scopes)
}

fn grant_to(subject: &str, name: &str, rules: &str, scopes: &[String]) -> Vec<String> {
    let bind = |scope| binding_to(subject, "ClusterRole", name, scope);
    let mut documents = vec![role("ClusterRole", name, None, rules)];
    documents.extend(scopes.is_empty().then(|| bind(None)));
    documents.extend(scopes.iter().map(|scope| bind(Some(scope.as_str()))));
    documents
}

fn role(kind: &str, name: &str, namespace: Option<&str>, rules: &str) -> String {
    format!("{}rules:\n{rules}", header(kind, name, namespace))
}

/// Binds a role to the service account in `account_namespace`.
fn binding(role: &str, name: &str, namespace: Option<&str>, account_namespace: &str) -> String {
    binding_to(&account("opsdeck", account_namespace), role, name, namespace)
}

fn account(name: &str, namespace: &str) -> String {
    format!("{{kind: ServiceAccount, name: {name}, namespace: {namespace}}}")
}

fn binding_to(subject: &str, role: &str, name: &str, namespace: Option<&str>) -> String {
    let kind = if namespace.is_some() {
        "RoleBinding"
    } else {
        "ClusterRoleBinding"
    };
    format!(
        "{}roleRef: {{apiGroup: rbac.authorization.k8s.io, kind: {role}, name: {name}}}\n\
         subjects: [{subject}]\n",
        header(kind, name, namespace)
    )
}

fn header(kind: &str, name: &str, namespace: Option<&str>) -> String {
    let namespace = namespace.map_or_else(String::new, |namespace| format!("  namespace: {namespace}\n"));
    format!("apiVersion: rbac.authorization.k8s.io/v1\nkind: {kind}\nmetadata:\n  name: {name}\n{namespace}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_diagnosis::{Visitor, WELL_KNOWN_GROUPS, visit_kinds};
    use opsdeck_resources::Kind;
    use serde_json::{Value, json};

    fn documents(watched: &[String]) -> Vec<Value> {
        serde_saphyr::from_multiple(&rbac_manifests("ops", watched, Permissions::default())).unwrap()
    }

    /// Checks that a role allows watching each kind.
    struct RoleChecker(Vec<Value>);

    impl Visitor for RoleChecker {
        fn visit<K: opsdeck_diagnosis::BuiltInKind>(&mut self) {
            let is_allowed = self.0.iter().any(|rule| {
                let resources = rule["resources"].as_array().unwrap();
                rule["apiGroups"] == json!([K::GROUP]) && resources.contains(&json!(K::URL_PATH_SEGMENT))
            });
            assert!(is_allowed, "diagnosis-rules.yaml does not allow watching {}", K::KIND);
        }
    }

    #[test]
    fn diagnosis_role_allows_every_kind() {
        visit_kinds(&mut RoleChecker(serde_saphyr::from_str(DIAGNOSIS_RULES).unwrap()));
    }

    #[test]
    fn diagnosis_role_allows_well_known_groups() {
        let rules: Vec<Value> = serde_saphyr::from_str(DIAGNOSIS_RULES).unwrap();
        let rule = rules.iter().find(|rule| rule["resources"] == json!(["*"])).unwrap();
        assert_eq!(rule["apiGroups"], json!(WELL_KNOWN_GROUPS));
        assert_eq!(rule["verbs"], json!(["list", "watch"]));
    }

    #[test]
    fn diagnosis_role_allows_no_secrets() {
        let rules: Vec<Value> = serde_saphyr::from_str(DIAGNOSIS_RULES).unwrap();
        let has_any =
            |list: &Value, names: &[&str]| names.iter().any(|name| list.as_array().unwrap().contains(&json!(name)));
        for rule in rules.iter().filter(|rule| has_any(&rule["apiGroups"], &["", "*"])) {
            assert!(!has_any(&rule["resources"], &["secrets", "configmaps", "*"]), "{rule}");
        }
    }

    /// `get` on `nodes/proxy` allows commands in any container.
    #[test]
    fn no_role_allows_the_node_proxy() {
        let chart = concat!(env!("CARGO_MANIFEST_DIR"), "/../../deploy/chart");
        for directory in ["files", "templates"] {
            for entry in std::fs::read_dir(format!("{chart}/{directory}")).unwrap() {
                let path = entry.unwrap().path();
                let text = std::fs::read_to_string(&path).unwrap_or_default();
                let lines: Vec<_> = text.lines().filter(|line| !line.starts_with('#')).collect();
                let text = lines.join("\n");
                for resource in ["nodes/proxy", "nodes/*", "*/proxy"] {
                    assert!(!text.contains(resource), "{}", path.display());
                }
                if !path.to_string_lossy().ends_with("-rules.yaml") || !text.contains('*') {
                    continue;
                }
                for rule in serde_saphyr::from_str::<Vec<Value>>(&text).unwrap() {
                    let has = |list: &str, name: &str| rule[list].as_array().unwrap().contains(&json!(name));
                    let has_all_core_resources =
                        has("resources", "*") && (has("apiGroups", "") || has("apiGroups", "*"));
                    assert!(
                        !has_all_core_resources || rule["verbs"] == json!(["list", "watch"]),
                        "{rule}"
                    );
                }
            }
        }
    }

    #[test]
    fn role_allows_watching_every_kind() {
        let documents = documents(&[]);
        let role = documents
            .iter()
            .find(|document| document["kind"] == "ClusterRole")
            .unwrap();
        let rules = role["rules"].as_array().unwrap();
        for kind in Kind::ALL {
            let (group, _) = kind.api_version().rsplit_once('/').unwrap_or_default();
            let is_allowed = rules.iter().any(|rule| {
                let has_kind = |resource: &Value| resource == kind.plural();
                rule["apiGroups"] == json!([group])
                    && rule["resources"].as_array().unwrap().iter().any(has_kind)
                    && rule["verbs"] == json!(["get", "list", "watch"])
            });
            assert!(is_allowed, "console-rules.yaml does not allow watching {kind}");
        }
    }

    #[test]
    fn watched_namespaces_get_role_bindings() {
        let documents = documents(&["edge".into(), "shop".into()]);
        let bindings: Vec<_> = (documents.iter())
            .filter(|document| document["subjects"][0]["kind"] == "ServiceAccount")
            .inspect(|binding| assert_eq!(binding["subjects"][0]["namespace"], "ops"))
            .map(|binding| {
                (
                    binding["kind"].as_str().unwrap(),
                    binding["metadata"]["namespace"].as_str().unwrap(),
                )
            })
            .collect();
        assert_eq!(
            bindings,
            ["ops", "edge", "shop", "ops", "edge", "shop", "ops"].map(|namespace| ("RoleBinding", namespace))
        );
    }
}
