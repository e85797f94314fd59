//! The commands that print a manifest: `opsdeck crds`, `opsdeck openapi` and `opsdeck rbac`.

use super::{drills::DrillScopeArgs, instances::InstanceScopeArgs, print, remediation::RightsArgs};
use crate::config;
use axum::BoxError;
use clap::{Args, builder::NonEmptyStringValueParser};
use opsdeck_cluster::{
    Permissions, argo_sync_manifests, chaos_manifests, code_fix_manifests, fleet_manifests, group_manifests,
    hub_manifests, instance_manifests, rbac_manifests, remediation_manifests,
};
use opsdeck_code_fixes::settings::require_dedicated;
use opsdeck_remediation::Rights;
use opsdeck_server::rest;

#[derive(Debug, Args)]
pub struct RbacArgs {
    /// Namespace of the server and the operator.
    #[arg(long, default_value = "chatcli-system")]
    pub namespace: String,
    /// Print only the read-only account with which a hub watches this cluster.
    #[arg(long, conflicts_with_all = ["fleet_secrets", "watch_namespaces"])]
    pub hub: bool,
    /// Allow reading these Secrets, which have the kubeconfigs of other clusters.
    #[arg(long, value_name = "NAME,…", value_delimiter = ',', value_parser = NonEmptyStringValueParser::new())]
    pub fleet_secrets: Vec<String>,
    /// Omit the permissions that incident detection needs.
    #[arg(long)]
    pub no_diagnosis: bool,
    /// Allow listing ConfigMaps, to remember and show their changes.
    #[arg(long, conflicts_with = "no_diagnosis")]
    pub config_maps: bool,
    /// Allow listing Secrets and ConfigMaps. The permission covers the values of Secrets. Opsdeck
    /// requests only their metadata and, if it may apply all fixes, Helm releases.
    #[arg(long, conflicts_with = "no_diagnosis")]
    pub secret_metadata: bool,
    /// Allow listing all API groups, to check every custom resource. The permission covers Secrets.
    #[arg(long, conflicts_with = "no_diagnosis")]
    pub all_groups: bool,
    /// Allow deleting old objects, for --keep-incidents and --keep-audit-events.
    #[arg(long)]
    pub retention: bool,
    /// Limit the permissions to these namespaces [default: all].
    #[arg(long, value_name = "NAMESPACE,…", value_delimiter = ',')]
    pub watch_namespaces: Vec<String>,
    #[command(flatten)]
    pub remediation: RightsArgs,
    /// Allow reverting custom resources in these API groups. Needs --remediation all.
    #[arg(long, value_name = "GROUP,…", value_delimiter = ',')]
    pub remediation_groups: Vec<String>,
    /// Allow syncing the Argo CD Applications of these namespaces. The permission covers their
    /// specs.
    #[arg(long, value_name = "NAMESPACE,…", value_delimiter = ',')]
    pub argo_sync_namespaces: Vec<String>,
    /// Allow running the Jobs of coding agents in this namespace. Only the Helm chart has its
    /// NetworkPolicy.
    #[arg(long, value_name = "NAMESPACE")]
    pub code_fix_namespace: Option<String>,
    #[command(flatten)]
    pub instances: InstanceScopeArgs,
    #[command(flatten)]
    pub drills: DrillScopeArgs,
}

pub fn print_crds() -> Result<(), BoxError> {
    print(&opsdeck_resources::crd_manifests())?;
    Ok(())
}

pub fn print_openapi() -> Result<(), BoxError> {
    print(&(serde_json::to_string_pretty(&rest::document(""))? + "\n"))?;
    Ok(())
}

fn check_groups(args: &RbacArgs) -> Result<(), config::ConfigError> {
    let refuse = |reason: &str| Err(config::ConfigError(format!("--remediation-groups {reason}")));
    for group in &args.remediation_groups {
        if !group.contains('.') || args.remediation.remediation != Rights::All {
            return refuse("needs --remediation all, and groups such as postgresql.cnpg.io");
        }
        // The role would cover all resources of the group, such as roles or certificate requests.
        if group.ends_with(".k8s.io") {
            return refuse(&format!(
                "takes only groups of operators, but {group} belongs to Kubernetes"
            ));
        }
    }
    Ok(())
}

pub fn print_rbac(args: &RbacArgs) -> Result<(), BoxError> {
    let namespace = config::parse_namespace(&args.namespace, "--namespace")?;
    if args.hub {
        print(&hub_manifests(&namespace))?;
        return Ok(());
    }
    let watched = config::parse_namespaces(&args.watch_namespaces)?;
    let fixed = args.remediation.namespaces()?;
    let fixed = if fixed.is_empty() { &watched } else { &fixed };
    check_groups(args)?;
    let synced = (args.argo_sync_namespaces.iter()).map(|name| config::parse_namespace(name, "--argo-sync-namespaces"));
    let synced: Vec<_> = synced.collect::<Result<_, _>>()?;
    let work = (args.code_fix_namespace.as_ref()).map(|name| config::parse_namespace(name, "--code-fix-namespace"));
    let work = work.transpose()?;
    if let Some(work) = &work {
        require_dedicated(work, &namespace)
            .map_err(|shared| config::ConfigError(format!("--code-fix-namespace: {shared}")))?;
    }
    let permissions = Permissions {
        diagnosis: !args.no_diagnosis,
        config_maps: args.config_maps,
        secret_metadata: args.secret_metadata,
        all_groups: args.all_groups,
        retention: args.retention,
    };
    let manifests = [
        rbac_manifests(&namespace, &watched, permissions),
        remediation_manifests(&namespace, fixed, args.remediation.remediation),
        group_manifests(&namespace, fixed, &args.remediation_groups),
        fleet_manifests(&namespace, &args.fleet_secrets),
        argo_sync_manifests(&namespace, &synced),
        chaos_manifests(&namespace, &Vec::from_iter(args.drills.namespaces(&watched)?)),
        code_fix_manifests(&namespace, work),
        instance_manifests(
            &namespace,
            &args.instances.namespaces(&watched)?,
            &args.instances.grants()?,
        ),
    ]
    .concat();
    print(&manifests)?;
    Ok(())
}
