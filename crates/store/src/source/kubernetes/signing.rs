//! Signs the records in every write of an Issue, and checks them in every Issue that is read. The
//! rest of the server sees only trusted records.

mod upkeep;

use crate::{document::Location, fixes::Control, lock, state_secrets::StateSecrets};
use jiff::Timestamp;
use kube::Client;
use opsdeck_domain::{
    maintenance::{
        records::signature::{Admission, RecordKey, TrustedRecords, is_signed, protect_report, was_signed_before},
        restore::is_unfinished,
    },
    notifications::channels::SharedState,
};
use opsdeck_resources::{Address, Change, Kind, ObjectMeta, Verb};
use std::{
    collections::BTreeMap,
    fmt,
    sync::{
        Mutex, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};
use tokio::{sync::watch, time::Instant};

/// The Secrets with the key, and with the note that all records are signed.
#[derive(Clone, Debug)]
pub struct SigningSecrets {
    pub namespace: String,
    pub fixes: String,
    pub notifications: String,
}

pub struct Signing {
    client: Client,
    started: Instant,
    started_at: Timestamp,
    /// The leader signs all Issues again with a new key, so the catalog soon hides this.
    has_earlier_signatures: AtomicBool,
    control: Location<Control>,
    channels: Location<SharedState>,
    /// None until the API server has responded.
    mode: watch::Sender<Option<Mode>>,
    /// Tells the watches that they have admitted the Issues under rules that no longer apply.
    relist: watch::Sender<()>,
    is_leader: OnceLock<Box<dyn Fn() -> bool + Send + Sync>>,
    issues: Mutex<BTreeMap<Address, Known>>,
}

#[derive(Clone, Debug, Default)]
struct Mode {
    key: Option<RecordKey>,
    /// The leader has signed the records of earlier releases and keys.
    is_required: bool,
    /// One of the Secrets is forbidden or damaged.
    is_refused: bool,
}

/// The latest version of an Issue that this replica has seen.
#[derive(Clone, Default)]
struct Known {
    uid: String,
    /// None from the start of a list until the list has the Issue.
    version: Option<String>,
    records: TrustedRecords,
    admission: Admission,
    /// The time of the last repair, and the pause that follows it.
    repaired: Option<(Instant, Duration)>,
}

impl Signing {
    pub(super) fn new(client: &Client, secrets: &SigningSecrets, copies: &StateSecrets) -> Self {
        Self {
            client: client.clone(),
            started: Instant::now(),
            started_at: Timestamp::now(),
            has_earlier_signatures: AtomicBool::new(false),
            control: Location::secret(client.clone(), &secrets.namespace, &secrets.fixes).kept_by(copies),
            channels: Location::secret(client.clone(), &secrets.namespace, &secrets.notifications).kept_by(copies),
            mode: watch::Sender::new(None),
            relist: watch::Sender::new(()),
            is_leader: OnceLock::new(),
            issues: Mutex::default(),
        }
    }

    /// Lets this replica sign unsigned records and put back changed ones while it leads. A leader
    /// of an earlier release would repeat each message whose record another replica puts back.
    pub fn repair_while(&self, is_leader: impl Fn() -> bool + Send + Sync + 'static) {
        let _ = self.is_leader.set(Box::new(is_leader));
    }

    /// Returns whether records are trusted without a signature, because a Secret cannot be used.
    pub fn is_refused(&self) -> bool {
        let mode = self.mode();
        mode.is_refused && !mode.is_required
    }

    /// Returns whether an Issue was signed before this process started.
    pub fn has_earlier_signatures(&self) -> bool {
        self.has_earlier_signatures.load(Ordering::Relaxed)
    }

    /// Returns the Issues with records that are ignored for the lack of a valid signature.
    pub fn with_ignored_records(&self) -> Vec<Address> {
        let issues = lock(&self.issues);
        let ignored = issues.iter().filter(|(_, known)| known.admission.has_ignored);
        ignored.map(|(address, _)| address.clone()).collect()
    }

    /// Resolves when Issues can be checked. The receiver tells when to list them again.
    pub(super) async fn ready(&self) -> watch::Receiver<()> {
        let _ = self.mode.subscribe().wait_for(Option::is_some).await;
        self.relist.subscribe()
    }

    /// Replaces the records of an Issue by the trusted ones, or checks the report of an AIInsight.
    pub(super) fn admit(&self, address: &Address, metadata: &mut ObjectMeta) {
        if address.kind == Kind::AIInsight {
            if let (Some(key), Some(annotations)) = (self.mode().key, &mut metadata.annotations) {
                key.check_report(address, annotations);
            }
            return;
        }
        if was_signed_before(metadata, self.started_at) {
            self.has_earlier_signatures.store(true, Ordering::Relaxed);
        }
        let (mode, mut issues) = (self.mode(), lock(&self.issues));
        let known = issues.entry(address.clone()).or_default();
        let mut next = match metadata.uid.as_ref() == Some(&known.uid) {
            true => known.clone(),
            false => Known::default(),
        };
        next.uid = metadata.uid.clone().unwrap_or_default();
        next.version.clone_from(&metadata.resource_version);
        next.admission = next.records.admit(metadata, mode.key.as_ref(), mode.is_required);
        // The last write of an import signs the records, and must not conflict with a repair.
        next.admission.needs_write &= !is_unfinished(metadata);
        // The responses to writes and the events of the watch can overtake each other.
        let number = |known: &Known| known.version.as_ref()?.parse::<u64>().ok();
        if number(&next) >= number(known) {
            *known = next;
        }
    }

    pub(super) fn forget(&self, address: &Address) {
        lock(&self.issues).remove(address);
    }

    /// Starts a list of one namespace, or of all. After a restore of etcd, its versions are lower.
    pub(super) fn begin_list(&self, namespace: Option<&str>) {
        let mut issues = lock(&self.issues);
        for (_, known) in issues.iter_mut().filter(|(address, _)| is_in(address, namespace)) {
            known.version = None;
        }
    }

    pub(super) fn end_list(&self, namespace: Option<&str>) {
        lock(&self.issues).retain(|address, known| known.version.is_some() || !is_in(address, namespace));
    }

    /// Adds the signature to a change of signed records.
    pub(super) async fn sign(&self, change: &mut Change) {
        if let (Kind::AIInsight, Verb::Create(object) | Verb::Patch(object)) = (change.address.kind, &mut change.verb) {
            protect_report(&change.address, object, self.key().await.as_ref());
        }
        let (Kind::Issue, Verb::Patch(patch)) = (change.address.kind, &mut change.verb) else {
            return;
        };
        let annotations = patch["metadata"]["annotations"].as_object();
        if !annotations.is_some_and(|all| all.keys().any(|key| is_signed(key))) {
            return;
        }
        let key = self.key().await;
        if let (Some(key), Some(known)) = (key, lock(&self.issues).get(&change.address)) {
            known.records.sign(patch, &known.uid, &key, Timestamp::now());
            // The patch repeats the other records, which must not have changed.
            change.precondition = change.precondition.take().or_else(|| known.version.clone());
        }
    }

    /// Creates the key if there is none yet.
    async fn key(&self) -> Option<RecordKey> {
        let mode = self.mode();
        if mode.key.is_none() && !mode.is_refused {
            self.refresh(true).await;
        }
        self.mode().key
    }

    fn mode(&self) -> Mode {
        self.mode.borrow().clone().unwrap_or_default()
    }
}

impl fmt::Debug for Signing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Signing").field(&self.mode()).finish()
    }
}

fn is_in(address: &Address, namespace: Option<&str>) -> bool {
    namespace.is_none_or(|namespace| address.namespace == namespace)
}
