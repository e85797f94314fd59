//! A fix after its dry run: the exact requests that people approve and the executor sends.

use opsdeck_api::{
    Phrase, Phrased, Phrases,
    approval::DiffLine,
    phrase,
    remark::{EffectKind, FixEffect},
};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_fields::FieldChange;
use opsdeck_masking::Credentials;
use opsdeck_resources::shared::Action;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

/// The requests of a list of actions, resolved against the cluster. It is stored as JSON with its
/// plan, so it never contains the values of a Secret.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PreparedFix {
    /// For example "Roll back web to 2.7.0".
    pub title: String,
    /// The object that the actions refer to.
    pub target: ResourceRef,
    /// Empty for an undo.
    pub actions: Vec<Action>,
    /// In the order of execution.
    pub operations: Vec<Operation>,
    /// False if the dry run was not allowed. The diffs then lack defaults and webhooks.
    pub is_checked_by_server: bool,
    pub risk: Risk,
    /// The gravest reason why no policy and no mode may approve the fix.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub caution: Option<Caution>,
    /// The diff switches authentication off. Opsdeck does not propose such a fix by itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_authentication: bool,
    /// A changed object had the annotation `opsdeck.io/hold` at the dry run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_held: bool,
    /// The rights that the operations need.
    pub rights: Rights,
    /// Tells how many replicas keep serving.
    pub availability: Option<String>,
    /// The gravest comes first. Fixes of earlier releases have none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub effects: Vec<FixEffect>,
    /// The conditions of success, one sentence each.
    pub success: Vec<String>,
    pub is_reversible: bool,
    /// Tells how the fix is undone, or why it cannot be.
    pub undo: String,
    /// Commands that make the same change.
    pub commands: Vec<String>,
    pub undo_commands: Vec<String>,
    pub manager: Option<Manager>,
    /// The tool that deploys one of the objects, also if it would not revert the fix.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<HelmRelease>,
    pub warnings: Vec<String>,
    /// The credentials of the objects that occur in the actions, requests, diffs or commands.
    #[serde(default, skip_serializing_if = "Credentials::is_empty")]
    pub credentials: Credentials,
    #[serde(default, skip_serializing_if = "Phrases::is_empty")]
    pub phrases: Phrases,
}

/// One request to the API server.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Operation {
    /// For example "Delete pod web-0".
    pub title: String,
    pub object: ObjectRef,
    /// Empty if the request creates the object.
    pub uid: String,
    /// Identifies the object and its spec at the dry run. A change of status leaves it as it is.
    pub fingerprint: String,
    /// The fingerprint of a patched workload that outlasts scaling and restarts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lasting_fingerprint: Option<String>,
    /// Absent if an earlier operation of the fix writes the object.
    pub version: Option<Version>,
    pub request: Request,
    /// The changes after defaults and webhooks, if they differ from those of the request.
    pub stored: Option<Vec<FieldChange>>,
    /// Not masked.
    pub diff: Vec<DiffLine>,
    pub wait: Wait,
    pub check: Check,
    pub is_reversible: bool,
    /// The manifest with which an undo creates the deleted object again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted: Option<Value>,
}

/// Reveals that a field was changed and restored, so that no approval is used twice.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Version {
    pub generation: Option<i64>,
    /// The field managers of the patched fields, each with the time of its last write.
    pub writers: Vec<String>,
}

/// The state that the earlier operations must reach before an operation starts.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub enum Wait {
    #[default]
    Nothing,
    /// The controllers have seen their patches.
    Observed,
    /// Their checks have passed.
    Proven,
}

/// The condition under which an operation has worked.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub enum Check {
    #[default]
    Written,
    Observed,
    Rollout,
    Autoscaler,
    JobComplete,
    JobRunning,
    JobIdle,
    ClaimResized,
    ClaimReplaced,
    Gone,
    /// The pod is gone, and this controller has all its pods again.
    Replaced(ObjectRef),
    Output,
    /// Argo CD has finished the sync. The operation only asks for it, and changes no manifest.
    Synced,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", tag = "verb")]
pub enum Request {
    Patch {
        fields: Vec<FieldChange>,
    },
    /// Copies all keys of another Secret of the namespace. They are read when the request is sent.
    #[serde(rename_all = "camelCase")]
    CopySecret {
        source: String,
        source_fingerprint: String,
    },
    Create {
        manifest: Value,
    },
    Delete {
        force: bool,
    },
    Evict,
    Exec {
        container: String,
        command: Vec<String>,
    },
}

impl Default for Request {
    fn default() -> Self {
        Self::Patch { fields: Vec::new() }
    }
}

#[derive(Clone, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ObjectRef {
    pub api_version: String,
    pub kind: String,
    /// Empty for cluster-scoped objects.
    pub namespace: String,
    pub name: String,
}

opsdeck_api::words! {
    #[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
    #[serde(rename_all = "lowercase")]
    pub enum Risk: name {
        #[default]
        Low = "low",
        /// Users can notice it for a moment.
        Medium = "medium",
        /// It can lose capacity or data, or reaches beyond the workload.
        High = "high",
    }
}

/// A reason why a fix needs a person.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub enum Caution {
    /// No revision has the value, or Opsdeck does not know its effect.
    UnprovenValue,
    /// The fix can lift a restriction that somebody has set on purpose.
    Guard,
    /// The fix replaces an image that has run.
    Migration,
}

opsdeck_api::words! {
    /// The objects that Opsdeck may change. Each level includes the ones before it.
    #[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
    #[serde(rename_all = "lowercase")]
    pub enum Rights: name {
        #[default]
        None = "none",
        /// Workloads with their pods, Services and autoscalers.
        Workloads = "workloads",
        ConfigMaps = "configmaps",
        /// Also nodes, other configuration, and commands in containers.
        All = "all",
    }
}

/// The tool that applies an object from a source of its own.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Manager {
    pub tool: Tool,
    /// Name of the Application, Kustomization or release.
    pub name: String,
    /// Tells when the tool reverts a direct change.
    pub warning: String,
    #[serde(default, skip_serializing_if = "Phrases::is_empty")]
    pub phrases: Phrases,
}

opsdeck_api::words! {
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
    pub enum Tool: name {
        ArgoCd = "Argo CD",
        Flux = "Flux",
        Helm = "Helm",
    }
}

/// The Helm release of a changed object.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct HelmRelease {
    pub namespace: String,
    pub name: String,
    /// Somebody has written the changed fields after Helm.
    pub is_edited: bool,
}

/// The reason why actions cannot run. Nothing was changed.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, Phrased, thiserror::Error)]
#[error("{reason}")]
pub struct Refusal {
    /// Says what is wrong and what to do.
    pub reason: Phrase,
    /// A command that a person can run instead.
    pub command: Option<String>,
    /// An undo would write nothing, because the cluster does not have the values of the fix.
    #[serde(skip)]
    pub is_needless: bool,
}

/// The state of the proof that belongs to an action, such as the end of a rollout.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Progress {
    /// For example "1 of 3 replicas are updated and ready".
    Pending(Phrase),
    Done,
    /// Waiting does not help. For example, the new Job has failed.
    Failed(Phrase),
    /// Somebody else has changed a written field or deleted the object.
    Overwritten(Phrase),
}

impl PreparedFix {
    /// Returns the SHA-256 of everything that an approval covers, in hex: objects, fingerprints,
    /// requests and diffs.
    pub fn hash(&self) -> String {
        // The fingerprint implies the lasting one, which the hashes of earlier releases lack.
        let mut operations = self.operations.clone();
        operations.iter_mut().for_each(|it| it.lasting_fingerprint = None);
        digest(json!(operations))
    }

    pub fn destroys_data(&self) -> bool {
        self.effects.iter().any(|effect| effect.kind == EffectKind::DataLoss)
    }

    /// Returns whether both fixes start with the same request, and patch the same objects. The
    /// actions do not tell, because the number of a revision changes with each rollback.
    pub fn is_same_change(&self, other: &Self) -> bool {
        let [own, other] = [self, other].map(|fix| {
            let patches = fix
                .operations
                .iter()
                .filter(|it| matches!(it.request, Request::Patch { .. }));
            let first = fix.operations.first().map(|it| (&it.object, &it.request));
            (first, Vec::from_iter(patches.map(|it| &it.object)))
        });
        own == other
    }

    /// Takes the warnings of the same actions, resolved just before the write. Returns the reason
    /// why the approval does not cover them.
    ///
    /// Texts are not compared, because releases word them differently.
    pub fn update_warnings(&mut self, current: &Self, is_automatic: bool) -> Option<Phrase> {
        let is_graver = current.caution > self.caution || current.risk > self.risk;
        let has_owner = |fix: &Self| fix.manager.is_some() || fix.owner.is_some();
        let may_have_migrated = |fix: &Self| fix.caution == Some(Caution::Migration);
        let ends_authentication = |fix: &Self| fix.ends_authentication;
        let dangers: [fn(&Self) -> bool; 5] = [
            has_owner,
            may_have_migrated,
            Self::destroys_data,
            ends_authentication,
            |fix| fix.is_held,
        ];
        if (is_automatic && is_graver) || dangers.iter().any(|has| has(current) && !has(self)) {
            return Some(phrase!("The fix has a new warning, so it needs a new approval."));
        }
        for warning in &current.warnings {
            if !self.warnings.contains(warning) {
                self.warnings.push(self.phrases.add(current.phrases.get(warning)));
            }
        }
        None
    }

    /// Keeps the credentials that the fix contains, and masks them in its sentences.
    pub fn set_credentials(&mut self, of_objects: &Credentials) {
        let titles = self.operations.iter_mut().map(|operation| &mut operation.title);
        let sentences = titles.chain([&mut self.title, &mut self.undo]);
        for text in sentences.chain(&mut self.success).chain(&mut self.warnings) {
            *text = of_objects.mask(text);
        }
        let sentences = [&self.title, &self.undo]
            .into_iter()
            .chain(&self.availability)
            .chain(self.effects.iter().map(|effect| &effect.text))
            .chain(&self.warnings);
        let titles = self.operations.iter().map(|operation| &operation.title);
        self.phrases.retain(sentences.chain(&self.success).chain(titles));
        let mut texts = json!([self.actions, self.operations]).to_string();
        let lines = self.operations.iter().flat_map(|operation| &operation.diff);
        let params = self.actions.iter().flat_map(|action| action.params.values());
        let commands = self.commands.iter().chain(&self.undo_commands);
        let unescaped = lines.map(|line| &line.text).chain(params).chain(commands);
        texts.extend(unescaped.flat_map(|text| ["\n", text.as_str()]));
        self.credentials = of_objects.within(&texts);
    }
}

impl Refusal {
    pub fn new(reason: impl Into<Phrase>) -> Self {
        Self {
            reason: reason.into(),
            command: None,
            is_needless: false,
        }
    }
}

/// Returns the SHA-256 of a value in hex.
pub(crate) fn digest(mut value: Value) -> String {
    value.sort_all_objects();
    hex::encode(Sha256::digest(value.to_string()))
}
