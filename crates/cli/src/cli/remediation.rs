//! The flags that tell a server which fixes it may apply.

use super::values::{parse_proof_timeout, parse_quiet_time, parse_soak_time};
use crate::config::{ConfigError, parse_namespace};
use clap::{
    Args,
    builder::{PossibleValuesParser, TypedValueParser},
};
use jiff::SignedDuration;
use opsdeck_domain::fixes::{Mode, protected::ProtectedNamespaces};
use opsdeck_remediation::Rights;
use opsdeck_resources::is_dns_label;
use std::collections::BTreeSet;

/// The entry of `--remediation-namespaces` for all namespaces that are not protected.
const OTHERS: &str = "*";

#[derive(Debug, Args)]
pub struct RemediationArgs {
    #[command(flatten)]
    pub rights: RightsArgs,
    /// Namespaces of teams, or patterns such as `shop-*`. They get fixes only if
    /// --remediation-namespaces names them [default: none].
    #[arg(
        long,
        env = "OPSDECK_TEAM_NAMESPACES",
        value_name = "NAMESPACE,…",
        value_delimiter = ','
    )]
    pub team_namespaces: Vec<String>,
    /// Only suggest fixes (observe), wait for an approval (approve), or apply rule-based fixes
    /// automatically unless they need human review (auto).
    #[arg(
        long,
        env = "OPSDECK_REMEDIATION_MODE",
        value_name = "MODE",
        default_value = "approve",
        value_parser = one_of(Mode::ALL, Mode::as_str)
    )]
    pub remediation_mode: Mode,
    /// How long the workload must stay healthy before a fix counts as verified.
    #[arg(long, env = "OPSDECK_SOAK_TIME", default_value = "2m", value_parser = parse_soak_time)]
    pub soak_time: SignedDuration,
    /// Undo a fix if it has not resolved the problem within this time.
    #[arg(long, env = "OPSDECK_PROOF_TIMEOUT", default_value = "5m", value_parser = parse_proof_timeout)]
    pub proof_timeout: SignedDuration,
    /// Fixes per hour that may run without a person's approval.
    #[arg(long, env = "OPSDECK_MAX_AUTOMATIC_FIXES", value_name = "N", default_value_t = 5)]
    pub max_automatic_fixes: u32,
    /// Secret that stores the freezes and the signing key for fixes, in the namespace of the
    /// server.
    #[arg(
        long,
        env = "OPSDECK_FIXES_SECRET",
        value_name = "NAME",
        default_value = "opsdeck-fixes"
    )]
    pub fixes_secret: String,
    /// Secrets with the URL and the token of a Git server, in the namespace of the server.
    #[arg(long, env = "OPSDECK_GIT_SECRETS", value_name = "NAME,…", value_delimiter = ',')]
    pub git_secrets: Vec<String>,
    /// Repositories in which people may open issues, as a JSON list of `namespaces`, `url`,
    /// `labels` and `assignees`. Needs --git-secrets [default: none].
    #[arg(long, env = "OPSDECK_ISSUE_REPOSITORIES", value_name = "JSON")]
    pub issue_repositories: Option<String>,
    /// How long a fault must stay away after the deploy of a linked pull request, before Opsdeck
    /// closes its issue.
    #[arg(long, env = "OPSDECK_FIX_QUIET_TIME", value_name = "DURATION", default_value = "24h", value_parser = parse_quiet_time)]
    pub fix_quiet_time: SignedDuration,
    /// Repositories whose code models, agents and operators may read, as a JSON list of
    /// `namespaces`, `url` and `paths`. Needs --git-secrets [default: none].
    #[arg(long, env = "OPSDECK_SOURCE_CODE", value_name = "JSON")]
    pub source_code: Option<String>,
}

#[derive(Debug, Args)]
pub struct RightsArgs {
    /// Objects that fixes may change. `configmaps` includes workloads. `all` adds nodes, Secrets,
    /// policies and commands in containers.
    #[arg(
        long,
        env = "OPSDECK_REMEDIATION",
        value_name = "RIGHTS",
        default_value = "none",
        value_parser = rights()
    )]
    pub remediation: Rights,
    /// Namespaces in which fixes are applied. `*` stands for all that are watched, except `kube-*`
    /// and those of Opsdeck and of teams [default: *].
    #[arg(
        long,
        env = "OPSDECK_REMEDIATION_NAMESPACES",
        value_name = "NAMESPACE,…",
        value_delimiter = ','
    )]
    pub remediation_namespaces: Vec<String>,
}

impl RemediationArgs {
    /// `own` has the namespaces of this installation.
    pub(crate) fn protected(&self, own: Vec<String>) -> Result<ProtectedNamespaces, ConfigError> {
        let patterns = self.team_namespaces.iter().map(|pattern| pattern.trim());
        let teams = Vec::from_iter(patterns.filter(|pattern| !pattern.is_empty()).map(str::to_owned));
        // A pattern that can match nothing would protect nothing.
        if let Some(invalid) = teams.iter().find(|pattern| !is_dns_label(&pattern.replace('*', "a"))) {
            return Err(ConfigError(format!("--team-namespaces: invalid namespace {invalid:?}")));
        }
        Ok(ProtectedNamespaces::new(own, teams, self.rights.named()?))
    }
}

impl RightsArgs {
    /// Returns the namespaces that the rights must cover. An empty list stands for all.
    pub fn namespaces(&self) -> Result<Vec<String>, ConfigError> {
        let named = self.named()?;
        let has_others = self.remediation_namespaces.iter().any(|name| name.trim() == OTHERS);
        Ok(if has_others { Vec::new() } else { named })
    }

    /// Returns the named namespaces without blanks and duplicates.
    fn named(&self) -> Result<Vec<String>, ConfigError> {
        let names: BTreeSet<_> = self.remediation_namespaces.iter().map(|name| name.trim()).collect();
        let names = names.into_iter().filter(|name| !name.is_empty() && *name != OTHERS);
        names
            .map(|name| parse_namespace(name, "--remediation-namespaces"))
            .collect()
    }
}

pub(super) fn rights() -> impl TypedValueParser<Value = Rights> {
    one_of(
        [Rights::None, Rights::Workloads, Rights::ConfigMaps, Rights::All],
        Rights::name,
    )
}

fn one_of<T: Copy + Default + Send + Sync + 'static, const N: usize>(
    values: [T; N],
    name: fn(T) -> &'static str,
) -> impl TypedValueParser<Value = T> {
    let find = move |text: String| values.into_iter().find(|value| name(*value) == text);
    PossibleValuesParser::new(values.map(name)).map(move |text| find(text).unwrap_or_default())
}
