//! The agents that an admin has set up in `--code-fixes`.

use k8s_openapi::api::core::v1::{Affinity, ResourceRequirements, Toleration};
use opsdeck_api::{Phrase, phrase};
use opsdeck_domain::{fixes::protected::is_of_kubernetes, postmortem::tracker::Rule};
use opsdeck_gitops::{code::grant::Grant, url::RepositoryUrl};
use opsdeck_resources::{StringMap, is_dns_label};
use serde::{Deserialize, Serialize};

pub const DEFAULT_TOKENS: u64 = 1_000_000;
/// One request of an agent reserves about this much.
const MIN_TOKENS: u64 = 100_000;

#[derive(Clone, Debug)]
pub struct Settings {
    /// The namespace of the Jobs.
    pub namespace: String,
    /// The image of Opsdeck.
    pub image: String,
    pub image_pull_secrets: Vec<String>,
    /// The host name of the Service that has the port for the pods, and the dashboard's port.
    pub service: String,
    pub agents: Vec<Agent>,
}

#[derive(Clone, Debug)]
pub struct Agent {
    /// Sorted, and not empty.
    pub namespaces: Vec<String>,
    /// The paths limit what the agent may change. It reads the whole repository.
    pub grant: Grant,
    pub image: String,
    /// A command line for `sh`.
    pub command: String,
    /// Replaces the model of `--model`.
    pub model: Option<String>,
    pub tokens: u64,
    pub resources: Option<ResourceRequirements>,
    pub scheduling: Scheduling,
}

/// Members of the spec of a pod.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Scheduling {
    #[serde(skip_serializing_if = "StringMap::is_empty")]
    node_selector: StringMap,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tolerations: Vec<Toleration>,
    #[serde(skip_serializing_if = "Option::is_none")]
    affinity: Option<Affinity>,
    #[serde(skip_serializing_if = "Option::is_none")]
    runtime_class_name: Option<String>,
}

#[derive(Debug, thiserror::Error)]
pub enum InvalidSettings {
    #[error(transparent)]
    Json(#[from] serde_path_to_error::Error<serde_json::Error>),
    #[error("namespace must be the name of a namespace that only these Jobs use")]
    Namespace,
    #[error(
        "the namespace {0} belongs to Kubernetes or to Opsdeck: choose one that only the Jobs of coding agents use"
    )]
    SharedNamespace(String),
    #[error("image, service and agents must not be empty")]
    Incomplete,
    #[error("agents[{index}]: {problem}")]
    Agent { index: usize, problem: String },
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Document {
    namespace: String,
    image: String,
    #[serde(default)]
    image_pull_secrets: Vec<String>,
    service: String,
    agents: Vec<Entry>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    namespaces: Vec<String>,
    url: String,
    #[serde(default)]
    branch: String,
    #[serde(default)]
    paths: Vec<String>,
    image: String,
    command: String,
    model: Option<String>,
    tokens: Option<u64>,
    resources: Option<ResourceRequirements>,
    #[serde(default)]
    scheduling: Scheduling,
}

/// Refuses a namespace for the Jobs that has other pods. The right to create Jobs there covers
/// their Secrets.
pub fn require_dedicated(namespace: &str, own_namespace: &str) -> Result<(), InvalidSettings> {
    if is_of_kubernetes(namespace) || namespace == "default" || namespace == own_namespace {
        return Err(InvalidSettings::SharedNamespace(namespace.to_owned()));
    }
    Ok(())
}

// === impl Settings ===

impl Settings {
    pub fn parse(json: &str) -> Result<Self, InvalidSettings> {
        let document: Document = serde_path_to_error::deserialize(&mut serde_json::Deserializer::from_str(json))?;
        if !is_dns_label(&document.namespace) {
            return Err(InvalidSettings::Namespace);
        }
        if document.image.trim().is_empty() || document.service.trim().is_empty() || document.agents.is_empty() {
            return Err(InvalidSettings::Incomplete);
        }
        let mut settings = Self {
            namespace: document.namespace,
            image: document.image,
            image_pull_secrets: document.image_pull_secrets,
            service: document.service,
            agents: Vec::new(),
        };
        for (index, entry) in document.agents.into_iter().enumerate() {
            (settings.add(entry)).map_err(|problem| InvalidSettings::Agent { index, problem })?;
        }
        Ok(settings)
    }

    fn add(&mut self, mut entry: Entry) -> Result<(), String> {
        let grant = Grant::new(&entry.url, &entry.branch, &entry.paths)?;
        if entry.namespaces.is_empty() || !entry.namespaces.iter().all(|name| is_dns_label(name)) {
            return Err("namespaces must name each namespace, without *".into());
        }
        for namespace in &entry.namespaces {
            // The team could read the tokens of other teams' runs.
            if *namespace == self.namespace {
                return Err(format!(
                    "{namespace} is the namespace of the Jobs, which no team may use"
                ));
            }
            if self.agent_at(namespace, &entry.url).is_some() {
                return Err(format!("{namespace} has an agent for this repository already"));
            }
        }
        if entry.image.trim().is_empty() || entry.command.trim().is_empty() {
            return Err("image and command must not be empty".into());
        }
        let tokens = entry.tokens.unwrap_or(DEFAULT_TOKENS);
        if tokens < MIN_TOKENS {
            return Err(format!("tokens must be at least {MIN_TOKENS}"));
        }
        entry.namespaces.sort();
        self.agents.push(Agent {
            namespaces: entry.namespaces,
            grant,
            image: entry.image,
            command: entry.command,
            model: entry.model.filter(|name| !name.trim().is_empty()),
            tokens,
            resources: entry.resources,
            scheduling: entry.scheduling,
        });
        Ok(())
    }

    pub fn agent_at(&self, namespace: &str, repository: &str) -> Option<&Agent> {
        self.agents_of(namespace).find(|agent| agent.grant.is_at(repository))
    }

    /// Returns the agent of a workload. `named` is the repository that the workload or its
    /// namespace names, which only chooses among the namespace's agents.
    pub fn select(&self, namespace: &str, named: Option<&str>) -> Result<&Agent, Phrase> {
        let agents: Vec<_> = self.agents_of(namespace).collect();
        match (named, agents.as_slice()) {
            (_, []) => Err(phrase!(
                "The namespace {namespace} has no coding agent. An admin can add one to the chart value \
                 codeFixes.agents."
            )),
            (Some(remote), _) => self.agent_at(namespace, remote).ok_or_else(|| {
                phrase!(
                    "The repository in the annotation opsdeck.io/repository has no coding agent for the namespace \
                     {namespace}. An admin can add one to the chart value codeFixes.agents."
                )
            }),
            (None, [only]) => Ok(only),
            (None, _) => Err(phrase!(
                "The namespace {namespace} has several coding agents. Name the workload's repository in its \
                 annotation opsdeck.io/repository."
            )),
        }
    }

    /// Returns the rules that let each agent's repository have the issues of its runs. They belong
    /// after the `configured` ones, whose labels and assignees they keep.
    pub fn issue_rules(&self, configured: &[Rule]) -> Vec<Rule> {
        let mut rules = Vec::new();
        for agent in &self.agents {
            let url = agent.repository();
            for namespace in &agent.namespaces {
                let applying = configured.iter().rev().filter(|rule| rule.applies_to(namespace));
                let covering = applying.filter_map(|rule| {
                    let allowed = RepositoryUrl::parse(&rule.url)?;
                    allowed.resolve(&url).map(|_| (allowed.segments.len(), rule))
                });
                let closest = covering.max_by_key(|(length, _)| *length);
                rules.push(Rule {
                    namespaces: vec![namespace.clone()],
                    url: url.clone(),
                    default: self.agents_of(namespace).count() == 1,
                    ..closest.map(|(_, rule)| rule.clone()).unwrap_or_default()
                });
            }
        }
        rules
    }

    fn agents_of(&self, namespace: &str) -> impl Iterator<Item = &Agent> {
        (self.agents.iter()).filter(move |agent| agent.namespaces.iter().any(|name| name == namespace))
    }
}

// === impl Agent ===

impl Agent {
    pub fn repository(&self) -> String {
        self.grant.url.to_string()
    }

    /// Returns the name of the queue. The agents of the same namespaces share one.
    pub fn team(&self) -> &str {
        self.namespaces.first().map_or("", String::as_str)
    }
}
