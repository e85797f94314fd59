//! The commands that the settings print, with the names of this installation.

use crate::{components::text::copy::Command, tr, view};
use leptos::prelude::*;
use serde::{Deserialize, Serialize};

/// The names under which the server is installed. The server provides them as context.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub struct Installation {
    pub namespace: String,
    pub release: Option<String>,
    pub deployment: Option<String>,
    pub service_url: Option<String>,
    pub key_file: Option<String>,
    /// The titles of the links to other tools.
    pub links: Vec<String>,
    /// An admin has allowed repositories for "Open issue".
    pub opens_issues: bool,
}

/// A feature with the options of `helm upgrade` and of `opsdeck serve` that turn it on. The shell
/// names a `${VARIABLE:?}` that is not set, and then runs nothing.
#[derive(Clone, Copy, Debug)]
pub struct Feature {
    values: &'static [&'static str],
    flags: &'static [&'static str],
}

// === impl Feature ===

impl Feature {
    pub const FIXES: Self = Self {
        values: &["permissions.remediation=workloads"],
        flags: &["--remediation workloads"],
    };
    pub const SLACK: Self = Self {
        values: &[r#"notifications.slack.webhookUrl="${SLACK_WEBHOOK_URL:?}""#],
        flags: &[r#"--slack-webhook-url "${SLACK_WEBHOOK_URL:?}""#],
    };
    pub const SLACK_CHANNEL: Self = Self {
        values: &[r#"notifications.slack.channels."${CHANNEL:?}".webhookUrl="${SLACK_WEBHOOK_URL:?}""#],
        flags: &[],
    };
    pub const MODEL: Self = Self {
        values: &[r#"model.url="${MODEL_URL:?}""#, r#"model.name="${MODEL:?}""#],
        flags: &[r#"--model-url "${MODEL_URL:?}""#, r#"--model "${MODEL:?}""#],
    };
    pub const MCP: Self = Self {
        values: &["mcp.enabled=true"],
        flags: &["--mcp"],
    };
    pub const INSTANCES: Self = Self {
        values: &[r#"permissions.instances="{${INSTANCE_NAMESPACES:?}}""#],
        flags: &[r#"--manage-instances "${INSTANCE_NAMESPACES:?}""#],
    };
    pub const CONFIG_MAPS: Self = Self {
        values: &["permissions.configMaps=true"],
        flags: &[],
    };
    pub const SIGN_ON: Self = Self {
        values: &[
            r#"publicUrl="${PUBLIC_URL:?}""#,
            r#"oidc.issuer="${ISSUER:?}""#,
            r#"oidc.clientId="${CLIENT_ID:?}""#,
            r#""oidc.groups[0].group=${ADMIN_GROUP:?},oidc.groups[0].role=admin""#,
        ],
        flags: &[
            r#"--public-url "${PUBLIC_URL:?}""#,
            r#"--oidc-issuer "${ISSUER:?}""#,
            r#"--oidc-client-id "${CLIENT_ID:?}""#,
            "--oidc-groups-file groups.yaml",
        ],
    };

    /// Renders the command that turns the feature on.
    pub(super) fn view(self) -> Option<AnyView> {
        let installation = Installation::current();
        let command = installation.turn_on(self)?;
        let hint = match installation.release {
            Some(_) => tr(
                "Run it in your checkout, or name your chart. With Argo CD or Flux, set the values in Git. New pods end a port-forward.",
            ),
            None => tr("Keep the other flags of this server."),
        };
        let variables = command.contains("${").then(|| tr("Set the shell variables first. "));
        Some(view! { <Command text=command /> <p class="dim">{variables} {hint}</p> })
    }
}

// === impl Installation ===

impl Installation {
    pub(super) fn current() -> Self {
        use_context().unwrap_or_default()
    }

    /// Returns None if only the chart has the feature, and the server runs without the chart.
    pub fn turn_on(&self, Feature { values, flags }: Feature) -> Option<String> {
        let Some(release) = &self.release else {
            return (!flags.is_empty()).then(|| format!("opsdeck serve {}", flags.join(" \\\n  ")));
        };
        let (release, namespace) = (quote(release), quote(&self.namespace));
        let mut command = format!("helm upgrade {release} deploy/chart -n {namespace} --reset-then-reuse-values");
        for value in values {
            // `--set` would turn a client ID of digits into a number.
            let option = if value.contains('$') { "--set-string " } else { "--set " };
            command.extend([" \\\n  ", option, value]);
        }
        Some(command)
    }

    /// Returns a subcommand, which runs in a pod of the server if there is one.
    pub(super) fn run(&self, arguments: &str) -> String {
        let namespace = quote(&self.namespace);
        match self.deployment.as_deref().map(quote) {
            Some(name) => format!("kubectl -n {namespace} exec deployment/{name} -- /opsdeck {arguments}"),
            None => format!("opsdeck {arguments}"),
        }
    }
}

pub(super) fn quote(word: &str) -> String {
    match word.chars().all(|c| c.is_ascii_alphanumeric() || "-_./".contains(c)) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', r"'\''")),
    }
}
