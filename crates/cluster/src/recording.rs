//! Reads recorded clusters: the output of kubectl, support bundles of troubleshoot.sh, and the
//! must-gather of OpenShift.
//!
//! A recording is read as a stream, so that only its trimmed objects are in memory. `input` unpacks
//! the files, `split` cuts each file into objects and logs, `file` parses these, and `collector`
//! adds them to the cluster. A part that cannot be read is skipped with a warning. `writer` writes
//! the archive of `opsdeck record`.

mod clock;
mod collector;
mod command;
mod command_errors;
mod compression;
mod coverage;
mod describe;
mod event_rows;
mod excerpt;
mod file;
mod findings;
mod frame;
mod input;
mod kinds;
mod layout;
mod logs;
mod loose;
mod manifest;
mod masks;
mod mend;
mod node_logs;
mod object;
mod prefixes;
mod reader;
mod recoveries;
mod repair;
mod signals;
mod split;
mod text;
mod transcript;
mod upgrade;
mod warnings;
mod writer;
mod yaml;

pub use self::{
    excerpt::Excerpt,
    input::{Content, Input},
    writer::write,
};
use self::{kinds::KINDS, reader::Reader};
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_diagnosis::{Cluster, DNS_NAMESPACE, LogRules, ResourceRef};
use opsdeck_remediation::WorkloadKind;
use std::{
    collections::BTreeMap,
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

/// Bytes that are read from one recording after it was unpacked.
const MAX_SIZE: u64 = 1 << 30;
/// The kinds whose absence hides most problems, most important first.
const MAIN_KINDS: &[&str] = &[
    "pods",
    "events",
    "nodes",
    "persistentvolumeclaims",
    WorkloadKind::Job.plural(),
    "services",
    WorkloadKind::Deployment.plural(),
    WorkloadKind::StatefulSet.plural(),
    WorkloadKind::DaemonSet.plural(),
    WorkloadKind::CronJob.plural(),
    "ingresses",
    "storageclasses",
];

/// The objects of a recorded cluster.
#[derive(Debug, Default)]
pub struct Recording {
    /// The name of the file or folder.
    pub name: String,
    pub cluster: Cluster,
    /// The namespace of [`Self::select_namespace`].
    pub namespace: Option<String>,
    /// The newest time in the recording.
    pub time: Timestamp,
    /// The tables and logs that were pasted beside the objects.
    pub excerpt: Excerpt,
    /// The number of objects that the diagnosis cannot judge, by kind.
    pub skipped: BTreeMap<String, usize>,
    /// Files, objects and fields that could not be read. The last line counts those not listed.
    pub warnings: Vec<String>,
    /// True if a file or an object was skipped, and not only a field.
    pub has_damage: bool,
    /// True if an archive could not be read to its end.
    pub is_truncated: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum RecordingError {
    #[error("cannot read {0}: {1}")]
    Io(PathBuf, #[source] io::Error),
    #[error("{0} is damaged: {1}")]
    Damaged(PathBuf, String),
    #[error(
        "{0} contains no recorded objects; expected the output of `kubectl get … -o yaml` or `kubectl describe`, a \
         log, a support bundle or a must-gather, without other archives in it. Remove manifests from pasted text"
    )]
    Empty(PathBuf),
    #[error("{0} is empty")]
    Blank(PathBuf),
    #[error("{0} has only tables or logs, and no objects. `opsdeck diagnose -f` prints what they show")]
    Excerpt(PathBuf, Box<Excerpt>),
    #[error("{0} has only signals. Add the objects with a further -f, or put both into one folder")]
    OnlySignals(PathBuf),
    #[error("{0} is too large: a recording may have 1 GiB after it was unpacked")]
    TooLarge(PathBuf),
    #[error("the recording has no objects in the namespace {0}")]
    UnknownNamespace(String),
}

/// Reads a file, an archive, a folder, or standard input if the path is `-`.
pub fn read(path: &Path) -> Result<Recording, RecordingError> {
    Input::open(path)?.read()
}

/// Reads several paths as one recording, such as objects and their signals.
pub fn read_all(paths: &[impl AsRef<Path>], rules: LogRules) -> Result<Recording, RecordingError> {
    read_with(paths, Reader::with_rules(rules))
}

/// Like [`read_all`], and also keeps [`Cluster::whole_objects`].
pub fn read_whole(paths: &[impl AsRef<Path>], rules: LogRules) -> Result<Recording, RecordingError> {
    read_with(paths, Reader::with_rules(rules).keeping_whole_objects())
}

fn read_with(paths: &[impl AsRef<Path>], mut reader: Reader) -> Result<Recording, RecordingError> {
    // Messages about the whole recording name the first path.
    let mut first = None;
    for path in paths {
        Input::open(path.as_ref())?.add_to(&mut reader)?;
        first.get_or_insert_with(|| reader.root.clone());
    }
    reader.root = first.unwrap_or_default();
    reader.finish()
}

impl Recording {
    /// Returns the kinds that rules read and that the recording lacks, the most important first.
    pub fn missing_kinds(&self) -> Vec<&'static str> {
        let missing = KINDS.iter().filter(|kind| (kind.is_missing)(&self.cluster));
        let mut missing: Vec<_> = missing.map(|kind| kind.plural).collect();
        let rank = |kind: &str| MAIN_KINDS.iter().position(|main| *main == kind);
        missing.sort_by_key(|kind| rank(kind).unwrap_or(MAIN_KINDS.len()));
        let configs = [
            ("configmaps", &self.cluster.config_maps),
            ("secrets", &self.cluster.secrets),
        ];
        let configs = configs.iter().filter(|(_, list)| !list.is_known() && list.is_empty());
        missing.extend(configs.map(|(plural, _)| *plural));
        missing
    }

    /// Removes the objects of all other namespaces, except for those of the cluster DNS.
    pub fn select_namespace(&mut self, namespace: &str) -> Result<(), RecordingError> {
        let cluster = &mut self.cluster;
        let is_inside = |metadata: &ObjectMeta| metadata.namespace.as_deref() == Some(namespace);
        let mut names = cluster.namespaces.iter().map(|object| object.metadata.name.as_deref());
        let is_found = names.any(|name| name == Some(namespace))
            || KINDS.iter().any(|kind| (kind.has_objects_in)(cluster, namespace))
            || cluster.secrets.iter().any(|secret| is_inside(secret))
            || cluster.dynamic_objects.iter().any(|object| is_inside(&object.metadata));
        if !is_found {
            return Err(RecordingError::UnknownNamespace(namespace.to_owned()));
        }
        for kind in KINDS.iter() {
            (kind.select_namespace)(cluster, namespace);
        }
        cluster.secrets.retain(is_inside);
        (cluster.config_maps).retain(|map| is_inside(map) || map.namespace.as_deref() == Some(DNS_NAMESPACE));
        if namespace != DNS_NAMESPACE {
            cluster.use_dns_as_context();
        }
        cluster.config_hosts.retain(|config, _| config.namespace == namespace);
        let dns: Vec<_> = cluster
            .measurable_objects()
            .filter(|it| it.namespace == DNS_NAMESPACE)
            .collect();
        let is_kept =
            |object: &ResourceRef| ["", namespace].contains(&object.namespace.as_str()) || dns.contains(object);
        cluster.log_counts.retain(is_kept);
        cluster.signals.retain(is_kept);
        let others = &mut cluster.dynamic_objects;
        others.retain(|object| object.metadata.namespace.is_none() || is_inside(&object.metadata));
        Arc::make_mut(&mut cluster.whole_objects).retain(|object, _| ["", namespace].contains(&&*object.namespace));
        self.namespace = Some(namespace.to_owned());
        Ok(())
    }
}
