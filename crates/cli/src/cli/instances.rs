//! The flags of the controller `instances`.

use crate::config::{ConfigError, SourceConfig, parse_namespace};
use clap::Args;
use opsdeck_controllers::instances::Settings;
use opsdeck_instances::WatchGrant;
use opsdeck_store::source::kubernetes::operator_namespace;
use std::{collections::BTreeSet, str::FromStr as _};

const MAX_TAG_CHARS: usize = 128;

#[derive(Debug, Args)]
pub struct InstanceArgs {
    #[command(flatten)]
    pub scope: InstanceScopeArgs,
    /// Image tag for Instances that do not set one [default: latest].
    #[arg(long, env = "OPSDECK_INSTANCE_IMAGE_TAG", value_name = "TAG", value_parser = parse_tag)]
    pub instance_image_tag: Option<String>,
    /// For compatibility with the ChatCLI operator. --instance-image-tag takes precedence.
    #[arg(long, env = "CHATCLI_OPERATOR_APP_VERSION", hide = true, value_name = "TAG")]
    pub operator_app_version: Option<String>,
    /// Address to connect to for every Instance, such as that of a port forward.
    #[arg(long, hide = true, value_name = "HOST:PORT")]
    pub instance_address: Option<String>,
}

/// The flags that decide the permissions.
#[derive(Debug, Args)]
pub struct InstanceScopeArgs {
    /// Namespaces whose Instances Opsdeck runs, in place of the ChatCLI operator [default: none].
    #[arg(
        long,
        env = "OPSDECK_MANAGE_INSTANCES",
        value_name = "NAMESPACE,…",
        value_delimiter = ','
    )]
    pub manage_instances: Vec<String>,
    /// Namespaces that an Instance may watch besides its own. The target * stands for all.
    #[arg(
        long,
        env = "OPSDECK_INSTANCE_WATCH_NAMESPACES",
        value_name = "NAMESPACE/NAME=TARGET,…",
        value_delimiter = ','
    )]
    pub instance_watch_namespaces: Vec<String>,
}

impl InstanceArgs {
    pub fn settings(&self, source: &SourceConfig) -> Result<Settings, ConfigError> {
        let namespaces = match source {
            SourceConfig::Cluster { namespaces, .. } => self.scope.namespaces(namespaces)?,
            _ if self.scope.namespaces(&[])?.is_empty() => BTreeSet::new(),
            _ => return Err(ConfigError("--manage-instances requires --source kubernetes".into())),
        };
        // A value that the operator has accepted must not stop the server.
        let operator_tag = (self.operator_app_version.as_deref()).and_then(|tag| parse_tag(tag).ok());
        Ok(Settings {
            namespaces,
            objects: opsdeck_instances::Settings {
                image_tag: self.instance_image_tag.clone().or(operator_tag),
                grants: self.scope.grants()?,
                own_namespace: Some(operator_namespace()),
            },
            address: self.instance_address.clone(),
        })
    }
}

impl InstanceScopeArgs {
    /// Returns the managed namespaces. They must be among `watched`, unless that is empty.
    pub fn namespaces(&self, watched: &[String]) -> Result<BTreeSet<String>, ConfigError> {
        let parse = |name: &str| match name {
            _ if name.contains('*') => Err(ConfigError(
                "--manage-instances: patterns are not supported. List each namespace".into(),
            )),
            _ if !watched.is_empty() && !watched.iter().any(|watched| watched == name) => Err(ConfigError(format!(
                "--manage-instances: namespace {name} is not watched. Add it to --watch-namespaces"
            ))),
            _ => parse_namespace(name, "--manage-instances"),
        };
        entries(&self.manage_instances).map(parse).collect()
    }

    pub fn grants(&self) -> Result<Vec<WatchGrant>, ConfigError> {
        let invalid = |entry, error| ConfigError(format!("--instance-watch-namespaces: invalid {entry:?}: {error}"));
        let parse = |entry| WatchGrant::from_str(entry).map_err(|error| invalid(entry, error));
        entries(&self.instance_watch_namespaces).map(parse).collect()
    }
}

fn entries(list: &[String]) -> impl Iterator<Item = &str> {
    list.iter().map(|entry| entry.trim()).filter(|entry| !entry.is_empty())
}

fn parse_tag(text: &str) -> Result<String, &'static str> {
    let tag = text.trim();
    let is_word = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let has_valid_characters = tag.starts_with(is_word) && tag.chars().all(|c| is_word(c) || matches!(c, '.' | '-'));
    if has_valid_characters && tag.len() <= MAX_TAG_CHARS {
        Ok(tag.to_owned())
    } else {
        Err("expected an image tag without the repository, such as 1.214.0")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        args: InstanceArgs,
    }

    fn parse(flags: &str) -> Result<InstanceArgs, clap::Error> {
        Command::try_parse_from(["opsdeck"].into_iter().chain(flags.split(' '))).map(|command| command.args)
    }

    fn without_cluster(flags: &str) -> Result<Settings, ConfigError> {
        parse(flags)
            .unwrap()
            .settings(&SourceConfig::Stored { file: "store".into() })
    }

    #[test]
    fn invalid_flags_name_the_fix() {
        for (flags, expected) in [
            ("--manage-instances chat", "requires --source kubernetes"),
            ("--manage-instances *", "List each namespace"),
            ("--manage-instances chat/main", "invalid namespace"),
            ("--instance-watch-namespaces shop", "NAMESPACE/NAME=TARGET"),
        ] {
            let error = without_cluster(flags).unwrap_err().to_string();
            assert!(error.contains(expected), "{flags}: {error}");
        }
        assert!(parse("--instance-image-tag chatcli:1").is_err());
    }

    #[test]
    fn managed_namespace_must_be_watched() {
        let scope = parse("--manage-instances chat,,chat").unwrap().scope;
        assert_eq!(scope.namespaces(&["chat".into()]).unwrap(), ["chat".to_owned()].into());
        let error = scope.namespaces(&["shop".into()]).unwrap_err().to_string();
        assert!(error.contains("Add it to --watch-namespaces"), "{error}");
    }

    #[test]
    fn version_of_operator_is_the_fallback() {
        let tag = |flags| without_cluster(flags).unwrap().objects.image_tag;
        assert_eq!(tag("--operator-app-version 1.2").as_deref(), Some("1.2"));
        assert_eq!(
            tag("--operator-app-version 1.2 --instance-image-tag 3").as_deref(),
            Some("3")
        );
        assert_eq!(tag("--operator-app-version 1+dirty"), None);
    }
}
