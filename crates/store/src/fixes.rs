//! Reads and writes the records of fixes. Handlers and the controller share one [`FixStore`].

pub mod commands;
mod control;
mod freeze_copy;
pub mod installation;
mod lost;
mod server_freezes;

pub use control::Control;
pub use freeze_copy::FreezeCopy;
pub use server_freezes::{Search, ServerFreezes};

use crate::{
    catalog::{Indexed, Selection, Snapshot},
    document::Location,
    lock,
    source::{BoxError, WriteError, kubernetes::HIDDEN_ANNOTATIONS},
    writer::Writer,
};
use opsdeck_api::{Phrase, access::Scope, phrase};
use opsdeck_cluster::ClusterAccess;
use opsdeck_domain::{
    drills,
    fixes::{FixRecord, ForbiddenTransition, Plan, Settings, signature::Signer},
    storage::stored,
};
use opsdeck_resources::{
    ActionType, Address, Change, Kind, Object, RemediationPlan, ResourceRef, Typed as _, Verb, manifest,
};
use serde_json::{Value, json};
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, OnceLock},
    time::Duration,
};
use tokio::{sync::RwLock, time::timeout};
use tokio_util::sync::CancellationToken;

const CONTROL_TIMEOUT: Duration = Duration::from_secs(1);
const ANNOTATIONS: &str = "metadata.annotations";
const NO_CLUSTER: &str = "Opsdeck proposes no fixes, because this server watches no cluster. Use `opsdeck fix`, or \
                          start `opsdeck serve` with a kubeconfig.";

/// The API keys of the server.
pub trait ApiKeys: std::fmt::Debug + Send + Sync {
    fn state(&self, fingerprint: &str) -> KeyState;
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeyState {
    Listed,
    /// The key may be revoked, or this replica may lack the current list.
    Missing,
    Revoked,
}

#[derive(Debug)]
pub struct FixStore {
    pub settings: Settings,
    /// Tells why this server has no controller for fixes.
    pub off_reason: Option<&'static str>,
    /// Selects the cluster for `opsdeck fix`. None unless the dashboard is read-only.
    pub read_only_access: Option<ClusterAccess>,
    /// In the preview, the only namespace that has objects to change.
    pub simulated_namespace: Option<&'static str>,
    /// The namespaces that the server watches. Empty for all.
    pub watched: Vec<String>,
    /// Drills share the signing key and the freezes.
    pub drills: drills::Settings,
    /// Held for reading from the check for a freeze until the end of the write.
    pub writes_in_progress: RwLock<()>,
    /// None unless the freezes are in a Secret.
    pub freeze_copy: Option<FreezeCopy>,
    /// None unless this is the server of `opsdeck mcp`, which runs beside those of the cluster.
    pub server_freezes: Option<ServerFreezes>,
    /// Cancelled when the process only finishes its running fixes, and starts no other.
    pub closing: CancellationToken,
    api_keys: OnceLock<Box<dyn ApiKeys>>,
    location: Location<Control>,
    /// The control as last read.
    control: Mutex<Option<Control>>,
    verified: Mutex<Verified>,
}

/// The plans with a valid record at one revision of the catalog.
#[derive(Debug, Default)]
struct Verified {
    revision: u64,
    signer: Option<Signer>,
    plans: Arc<[Plan]>,
    lost: lost::LostPlans,
}

impl FixStore {
    pub fn new(settings: Settings, location: Location<Control>) -> Self {
        Self {
            settings,
            off_reason: None,
            read_only_access: None,
            simulated_namespace: None,
            watched: Vec::new(),
            drills: drills::Settings::default(),
            writes_in_progress: RwLock::default(),
            freeze_copy: None,
            server_freezes: None,
            closing: CancellationToken::new(),
            api_keys: OnceLock::new(),
            location,
            control: Mutex::default(),
            verified: Mutex::default(),
        }
    }

    /// Lets the approval of an API key end with the key. Only the first call has an effect.
    pub fn follow_keys(&self, keys: impl ApiKeys + 'static) {
        self.api_keys.get_or_init(|| Box::new(keys));
    }

    pub fn key_state(&self, fingerprint: &str) -> KeyState {
        self.api_keys
            .get()
            .map_or(KeyState::Listed, |keys| keys.state(fingerprint))
    }

    /// Returns a store that has no fixes and accepts none.
    pub fn off(reason: &'static str) -> Self {
        Self {
            off_reason: Some(reason),
            ..Self::new(Settings::default(), Location::default())
        }
    }

    /// Returns the command that fixes the object of an incident, if the dashboard is read-only.
    pub fn command_for(&self, object: &ResourceRef) -> Option<String> {
        let flags = self.read_only_access.as_ref()?.flags();
        let ResourceRef { kind, name, namespace } = object;
        Some(commands::fix_command_for(kind, namespace, name) + &flags)
    }

    /// Tells why the preview accepts no proposals in a namespace.
    pub fn why_not_simulated(&self, namespace: &str) -> Option<Phrase> {
        let simulated = self.simulated_namespace.filter(|simulated| *simulated != namespace)?;
        Some(phrase!(
            "The preview accepts proposals only in the namespace {simulated}."
        ))
    }

    /// Returns whether there can be writes that a freeze must stop.
    pub fn changes_workloads(&self) -> bool {
        self.settings.applies_fixes() || !self.drills.namespaces.is_empty()
    }

    /// Returns the control as last read. None until it has been read once.
    pub fn control(&self) -> Option<Control> {
        lock(&self.control).clone()
    }

    /// Reads the control from its location.
    pub async fn refresh(&self) -> Result<Control, BoxError> {
        self.change_control(|_| {}).await
    }

    /// Reads the freezes, so that every replica shows a new one at once. The last known ones stay
    /// if the cluster does not respond soon, which the controller reports.
    pub async fn try_refresh(&self) {
        let _ = timeout(CONTROL_TIMEOUT, self.refresh()).await;
    }

    /// Reads the signing key, unless it is known.
    pub async fn load_key(&self) {
        if self.control().is_none() {
            self.try_refresh().await;
        }
    }

    /// Changes the control conditionally. `change` is called again after a conflict.
    pub async fn change_control(&self, change: impl Fn(&mut Control) + Sync) -> Result<Control, BoxError> {
        let control = Control::update(&self.location, change).await?;
        *lock(&self.control) = Some(control.clone());
        Ok(control)
    }

    /// Updates the copy of the freezes. Any replica can repeat this.
    pub async fn copy_freezes(&self) {
        if let Some(copy) = &self.freeze_copy
            && let Err(error) = copy.write(self).await
        {
            tracing::warn!(%error, %copy, "the freezes are not copied for opsdeck fix, retrying");
        }
    }

    /// Creates the audit events that wait in the control. Any replica can repeat this.
    pub async fn write_pending_events(&self, writer: &Writer) -> Result<(), BoxError> {
        for event in self.control().unwrap_or_default().pending_events {
            let address = manifest::address(&event).map_err(WriteError::from)?;
            let change = Change::unconditional(address, Verb::Create(event.clone()));
            match writer.write(change).await {
                Ok(_) | Err(WriteError::Exists(_)) => {}
                Err(error @ (WriteError::Rejected(_) | WriteError::Invalid { .. } | WriteError::NoNamespace(_))) => {
                    tracing::error!(%error, "the audit event of a freeze cannot be stored");
                }
                Err(error) => return Err(error.into()),
            }
            let remove = |control: &mut Control| control.pending_events.retain(|other| *other != event);
            self.change_control(remove).await?;
        }
        Ok(())
    }

    /// Returns the plans of the snapshot that have a valid record, oldest first.
    pub fn plans(&self, snapshot: &Snapshot) -> Arc<[Plan]> {
        if *snapshot.scope() != Scope::Cluster {
            // The cache is shared with the controller, so it must have the plans of all namespaces.
            let (all, visible) = (
                self.plans(&snapshot.with_scope(Scope::Cluster)),
                snapshot.table::<RemediationPlan>(),
            );
            let is_visible = |plan: &&Plan| visible.get(plan.object.namespace(), plan.object.name()).is_some();
            return all.iter().filter(is_visible).cloned().collect();
        }
        let signer = self.control().map(|control| control.signer());
        let revision = snapshot.revision_of(Kind::RemediationPlan);
        let mut verified = lock(&self.verified);
        // The result for a newer snapshot is kept: an older record must not come back.
        if verified.revision < revision || verified.signer != signer {
            let known = verified.plans.iter().filter(|_| verified.signer == signer);
            let known: HashMap<_, _> = known.map(|plan| (&plan.object.metadata.uid, plan)).collect();
            let rows = snapshot.table::<RemediationPlan>().iter();
            let read = rows.filter_map(|row| {
                let previous = known.get(&row.object.metadata.uid).copied();
                verify(&row.object, previous, signer.as_ref()?)
            });
            let mut plans: Vec<_> = read.collect();
            plans.sort_by_key(|plan| plan.record.proposed_at);
            let plans: Arc<[Plan]> = plans.into();
            let before = std::mem::replace(&mut verified.plans, plans.clone());
            if verified.signer == signer {
                verified.lost.update(&before, &plans);
            }
            (verified.revision, verified.signer) = (revision, signer);
        }
        verified.plans.clone()
    }

    pub fn plan(&self, snapshot: &Snapshot, namespace: &str, name: &str) -> Option<Plan> {
        let is_named = |plan: &&Plan| plan.object.name() == name && plan.object.namespace() == namespace;
        self.plans(snapshot).iter().find(is_named).cloned()
    }

    /// Creates a plan whose dry run is yet to come.
    pub async fn create(
        &self,
        writer: &Writer,
        address: Address,
        attempt: usize,
        record: FixRecord,
    ) -> Result<Plan, WriteError> {
        let signer = self.signer()?;
        let change = signer.create(address, attempt, &record).map_err(not_storable)?;
        written_plan(write(writer, change).await?, &signer, record)
    }

    /// Replaces the record, on the condition that the plan has not changed.
    pub async fn store(
        &self,
        writer: &Writer,
        plan: &RemediationPlan,
        mut record: FixRecord,
    ) -> Result<Plan, WriteError> {
        log_forbidden_transition(&mut record);
        let signer = self.signer()?;
        let change = signer.store(plan, &record).map_err(not_storable)?;
        let change = without_bulky_metadata(change, plan);
        let written = match write(writer, change.clone()).await {
            Err(error) if is_full(&error) => write(writer, without_foreign_annotations(change, plan)).await,
            written => written,
        };
        written_plan(written?, &signer, record)
    }

    /// Returns the plan that a conflict has shown, which the catalog can lack for a while. None if
    /// another plan has replaced `previous`, or if it has no valid record.
    pub fn plan_after_conflict(&self, previous: &Plan, stored: Value) -> Result<Option<Plan>, WriteError> {
        let object = parse_plan(stored)?;
        if object.metadata.uid != previous.object.metadata.uid {
            return Ok(None);
        }
        Ok(verify(&object, Some(previous), &self.signer()?))
    }

    /// Tells why a plan has no fix, if its record is signed but this release cannot read it.
    pub fn why_unreadable(&self, plan: &RemediationPlan) -> Option<Phrase> {
        self.control()?.signer().read(plan).err()?;
        Some(phrase!(
            "Another release of Opsdeck has stored the fix {}, and this one cannot read it. Upgrade Opsdeck to \
             continue it, or delete the plan.",
            plan.name()
        ))
    }

    /// Tells why the incident gets no proposal, if one of its fixes is unreadable and can be
    /// running.
    pub fn why_incident_waits(&self, snapshot: &Snapshot, namespace: &str, name: &str) -> Option<Phrase> {
        let plans = of_incident::<RemediationPlan>(snapshot, namespace, name).into_iter();
        let mut open = plans.filter(|plan| plan.status.as_ref().is_none_or(|status| status.completed_at.is_none()));
        open.find_map(|plan| self.why_unreadable(plan))
    }

    fn signer(&self) -> Result<Signer, WriteError> {
        let signer = self.control().map(|control| control.signer());
        signer.ok_or_else(|| WriteError::Unavailable("the key that signs fixes has not been read".into()))
    }
}

impl Default for FixStore {
    fn default() -> Self {
        Self::off(NO_CLUSTER)
    }
}

/// Logs the change of state that a record has ignored, and clears it.
pub fn log_forbidden_transition(record: &mut FixRecord) {
    if let Some(ForbiddenTransition { from, to }) = record.forbidden_transition.take() {
        let (incident, object) = (&record.incident.name, &record.proposal.target);
        tracing::error!(incident, %object, ?from, ?to, "ignored a forbidden transition of a fix: report this defect");
    }
}

/// Returns the objects of a kind that belong to an incident.
pub fn of_incident<'a, K: Indexed>(snapshot: &'a Snapshot, namespace: &str, name: &str) -> Vec<&'a K> {
    let selection = Selection::default()
        .filter("namespace", [namespace])
        .filter("issue", [name]);
    let rows = snapshot.table::<K>().matching(&selection);
    rows.map(|row| &*row.object).collect()
}

/// `previous` is an earlier version of the same plan.
fn verify(object: &Arc<RemediationPlan>, previous: Option<&Plan>, signer: &Signer) -> Option<Plan> {
    if let Some(previous) = previous.filter(|previous| Arc::ptr_eq(&previous.object, object)) {
        return Some(previous.clone());
    }
    // An earlier record must not replace an unreadable one.
    let (record, is_intact) = match signer.read(object).ok()? {
        Some(record) => (Arc::new(record), true),
        None => {
            // After more than one change of the spec, this replica may have missed valid records.
            // One that has ended runs nothing, and must not be forgotten.
            let generation = |plan: &RemediationPlan| plan.metadata.generation.unwrap_or_default();
            let allowed = |previous: &Plan| generation(&previous.object) + i64::from(previous.is_intact);
            let is_usable = |previous: &&Plan| previous.record.has_ended() || generation(object) <= allowed(previous);
            (previous.filter(is_usable)?.record.clone(), false)
        }
    };
    Some(Plan {
        object: object.clone(),
        record,
        is_intact,
    })
}

async fn write(writer: &Writer, change: Change) -> Result<Value, WriteError> {
    match writer.write(change.clone()).await {
        Err(error @ WriteError::Rejected(_)) if !is_full(&error) => writer.write(for_older_schema(change)).await,
        written => written,
    }
}

/// Returns the plan with the record as it was stored, which can be shorter than `sent`.
fn written_plan(written: Value, signer: &Signer, sent: FixRecord) -> Result<Plan, WriteError> {
    let object = parse_plan(written)?;
    Ok(Plan {
        record: Arc::new(signer.verify(&object).unwrap_or(sent)),
        object,
        is_intact: true,
    })
}

fn parse_plan(stored: Value) -> Result<Arc<RemediationPlan>, WriteError> {
    let stored = Object::parse(Kind::RemediationPlan, stored)?;
    Ok(RemediationPlan::of(&stored).expect("parsed as this kind").clone())
}

fn not_storable(error: stored::WriteError) -> WriteError {
    WriteError::Invalid {
        field: ANNOTATIONS.into(),
        message: error.phrase(),
    }
}

fn is_full(error: &WriteError) -> bool {
    matches!(error, WriteError::Rejected(causes) if causes.iter().any(|cause| cause.field == ANNOTATIONS))
}

/// Removes the annotations with which an editor of the plan could stop its fix.
fn without_foreign_annotations(mut change: Change, plan: &RemediationPlan) -> Change {
    tracing::warn!(plan = %change.address, "the plan is full, removing the annotations besides its record");
    if let Verb::Patch(patch) = &mut change.verb
        && let Some(annotations) = patch["metadata"]["annotations"].as_object_mut()
    {
        let keys = plan.metadata.annotations.iter().flatten().map(|(key, _)| key.as_str());
        for key in keys.chain(HIDDEN_ANNOTATIONS) {
            annotations.entry(key).or_insert(Value::Null);
        }
    }
    change
}

/// Labels, finalizers and owners have no limit but that of etcd for the whole object.
fn without_bulky_metadata(mut change: Change, plan: &RemediationPlan) -> Change {
    const MAX_BYTES: usize = 64 * 1024;
    let metadata = &plan.metadata;
    let size = json!([metadata.labels, metadata.finalizers, metadata.owner_references])
        .to_string()
        .len();
    if let (true, Verb::Patch(patch)) = (size > MAX_BYTES, &mut change.verb) {
        let patch = &mut patch["metadata"];
        (patch["finalizers"], patch["ownerReferences"]) = (Value::Null, Value::Null);
        for (key, _) in metadata.labels.iter().flatten() {
            if patch["labels"].get(key).is_none() {
                patch["labels"][key] = Value::Null;
            }
        }
    }
    change
}

/// The schemas of the ChatCLI operator lack `RevertField`. The record keeps the real action.
fn for_older_schema(mut change: Change) -> Change {
    if let Verb::Create(plan) | Verb::Patch(plan) = &mut change.verb {
        let actions = plan["spec"]["actions"].as_array_mut().into_iter().flatten();
        for action in actions.filter(|action| action["type"] == ActionType::RevertField.as_str()) {
            action["type"] = ActionType::Custom.as_str().into();
        }
    }
    change
}

#[cfg(test)]
mod tests {
    use super::{ClusterAccess, FixStore, ResourceRef};

    #[test]
    fn command_names_object_and_cluster() {
        let object = ResourceRef {
            kind: "Deployment".into(),
            name: "web".into(),
            namespace: "shop".into(),
        };
        let mut store = FixStore::default();
        assert_eq!(store.command_for(&object), None);
        store.read_only_access = Some(ClusterAccess {
            kubeconfig: None,
            context: Some("prod eu".into()),
            ..ClusterAccess::default()
        });
        let command = store.command_for(&object).unwrap();
        assert_eq!(command, "opsdeck fix deployment/web -n shop --context 'prod eu'");
    }
}
