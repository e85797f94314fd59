//! The name of an Instance, as flags and messages have it.

use opsdeck_resources::is_dns_label;
use std::{fmt, str::FromStr};

/// Namespace and name of an Instance.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub struct InstanceName {
    pub namespace: String,
    pub name: String,
}

impl InstanceName {
    pub fn new(namespace: &str, name: &str) -> Self {
        Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }
}

impl FromStr for InstanceName {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.trim().split_once('/') {
            Some((namespace, name)) if is_dns_label(namespace) && is_dns_label(name) => Ok(Self::new(namespace, name)),
            _ => Err("expected NAMESPACE/NAME, such as chatcli/main"),
        }
    }
}

impl fmt::Display for InstanceName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}
