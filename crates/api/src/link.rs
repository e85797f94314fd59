//! Links to other tools, such as Grafana, Argo CD or a log store, and their templates.

use crate::ResourceRef;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

const UNRESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const PLACEHOLDERS: [&str; 8] = [
    "namespace",
    "workload",
    "kind",
    "pod",
    "from",
    "to",
    "fromTime",
    "toTime",
];

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ToolLink {
    pub title: String,
    /// An `http` or `https` URL.
    pub url: String,
}

/// A link whose URL has placeholders such as `${namespace}`, and a fixed host.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq)]
#[serde(try_from = "ToolLink")]
pub struct LinkTemplate(ToolLink);

/// The values of the placeholders.
#[derive(Clone, Debug)]
pub struct LinkValues<'a> {
    pub workload: &'a ResourceRef,
    pub pod: Option<&'a str>,
    /// Milliseconds since 1970, and the same time in RFC 3339.
    pub from: (i64, String),
    pub to: (i64, String),
}

impl TryFrom<ToolLink> for LinkTemplate {
    type Error = String;

    fn try_from(link: ToolLink) -> Result<Self, String> {
        if link.title.trim().is_empty() {
            return Err("a link needs a title, such as Grafana".into());
        }
        let refuse = |reason: &str| Err(format!("the url of the link {:?} {reason}", link.title));
        let url = &link.url;
        let Some(rest) = url.strip_prefix("https://").or(url.strip_prefix("http://")) else {
            return refuse("must start with https:// or http://");
        };
        let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
        // Tenants choose the names of workloads, and every viewer gets the link.
        if host.is_empty() || host.contains(['$', '@']) {
            return refuse("needs a host without placeholders and credentials");
        }
        // Without the dollar sign, the link would silently keep the name in place of its value.
        let lacks_dollar = |name: &&str| url.replace("${", "").contains(&format!("{{{name}}}"));
        if let Some(name) = PLACEHOLDERS.into_iter().find(lacks_dollar) {
            return refuse(&format!("has {{{name}}}: write ${{{name}}}"));
        }
        for part in url.split("${").skip(1) {
            let is_known = part
                .split_once('}')
                .is_some_and(|(name, _)| PLACEHOLDERS.contains(&name));
            if !is_known {
                let known = PLACEHOLDERS.map(|name| format!("${{{name}}}")).join(", ");
                return refuse(&format!("has an unknown placeholder: use {known}"));
            }
        }
        Ok(Self(link))
    }
}

impl LinkTemplate {
    pub fn title(&self) -> &str {
        &self.0.title
    }

    /// Returns None if a value is missing, such as the pod of a workload without pods.
    pub fn fill(&self, values: &LinkValues<'_>) -> Option<ToolLink> {
        let mut parts = self.0.url.split("${");
        let mut url = parts.next()?.to_owned();
        for part in parts {
            let (name, rest) = part.split_once('}')?;
            // Browsers resolve `..` in a path, also if it is encoded.
            let value = values.get(name).filter(|value| !value.trim_matches('.').is_empty())?;
            url.extend(utf8_percent_encode(&value, UNRESERVED));
            url.push_str(rest);
        }
        let title = self.0.title.clone();
        Some(ToolLink { title, url })
    }
}

impl LinkValues<'_> {
    fn get(&self, placeholder: &str) -> Option<String> {
        Some(match placeholder {
            "namespace" => self.workload.namespace.clone(),
            "workload" => self.workload.name.clone(),
            "kind" => self.workload.kind.clone(),
            "pod" => self.pod?.to_owned(),
            "from" => self.from.0.to_string(),
            "to" => self.to.0.to_string(),
            "fromTime" => self.from.1.clone(),
            "toTime" => self.to.1.clone(),
            _ => return None,
        })
    }
}
