//! File layouts of recorded clusters: support bundles of troubleshoot.sh, the must-gather of
//! OpenShift, and the folders of `kubectl cluster-info dump`.

use super::signals;
use jiff::Timestamp;
use opsdeck_diagnosis::ContainerRef;
use opsdeck_remediation::WorkloadKind;
use std::path::Path;

/// Bytes that are read from the end of each log.
const MAX_LOG_SIZE: u64 = 256 << 10;
pub(super) const MAX_TIMESTAMP_FILE_SIZE: u64 = 1 << 10;
pub(super) const LOG_COUNTS_FILE: &str = "log-counts.json";
const OBJECT_EXTENSIONS: &[&str] = &["dump", "json", "yaml", "yml"];

/// Kinds by the folder or file name in a support bundle. Old versions of troubleshoot.sh write
/// lists whose items have no kind. The folder of a workload has its plural as the name.
const KINDS: &[(&str, &str)] = &[
    ("configmaps", "ConfigMap"),
    ("events", "Event"),
    ("ingress", "Ingress"),
    ("namespaces", "Namespace"),
    ("network-policy", "NetworkPolicy"),
    ("nodes", "Node"),
    ("pod-disruption-budgets", "PodDisruptionBudget"),
    ("pods", "Pod"),
    ("pvcs", "PersistentVolumeClaim"),
    ("pvs", "PersistentVolume"),
    ("resource-quota", "ResourceQuota"),
    ("serviceaccounts", "ServiceAccount"),
    ("services", "Service"),
    ("storage-classes", "StorageClass"),
];

/// The container of a log file.
pub(super) struct LogFile {
    /// The namespace is empty if the path does not contain it.
    pub container: ContainerRef,
    pub is_previous: bool,
}

impl LogFile {
    /// Returns the container that a path names.
    ///
    /// The paths are `…/pods/logs/<namespace>/<pod>/<container>[-previous].log` in a support
    /// bundle, `<collector>/<pod>/<container>[-previous].log` in an older one, and
    /// `…/namespaces/<namespace>/pods/<pod>/<container>/<container>/logs/{current,previous}.log` in
    /// a must-gather.
    pub(super) fn new(path: &Path) -> Option<Self> {
        if path.extension()? != "log" {
            return None;
        }
        let folders: Vec<&str> = path.parent()?.iter().filter_map(|folder| folder.to_str()).collect();
        let file = path.file_stem()?.to_str()?;
        let stem = file.strip_suffix("-previous").unwrap_or(file);
        let (namespace, pod, container, is_previous) = match folders.as_slice() {
            // The file is `previous.insecure.log` if the certificate of the kubelet is invalid.
            [.., "namespaces", namespace, "pods", pod, _, container, "logs"] => {
                (*namespace, *pod, *container, file.starts_with("previous"))
            }
            [.., "pods", "logs", namespace, pod] => (*namespace, *pod, stem, stem != file),
            [.., pod] => ("", *pod, stem, stem != file),
            [] => return None,
        };
        let container = ContainerRef::new(namespace, pod, container);
        Some(Self { container, is_previous })
    }
}

/// Finds a time such as `2026-01-01T12:00:00.5Z` in a line of a log.
pub(super) fn time_of_line(line: &str) -> Option<Timestamp> {
    let words = line.split(|c: char| !c.is_ascii_digit() && !"-:.TZ".contains(c));
    words
        .filter(|word| word.ends_with('Z'))
        .find_map(|word| word.parse().ok())
}

/// Returns whether a file has the times at which a must-gather started and ended.
pub(super) fn is_timestamp_file(path: &Path) -> bool {
    path.ends_with("timestamp")
}

/// Parses a line such as `2026-01-01 13:00:00.5 +0100 CET m=+0.1`.
pub(super) fn time_of_must_gather(line: &str) -> Option<Timestamp> {
    let mut words = line.split(' ');
    let (date, time, offset) = (words.next()?, words.next()?, words.next()?);
    format!("{date}T{time}{offset}").parse().ok()
}

/// Returns whether a file of a recording can contain objects or the log of a container.
pub(super) fn is_relevant(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    let has_objects = has_extension(path, OBJECT_EXTENSIONS);
    let is_dump = has_extension(path, &["txt"]) && name.to_string_lossy().contains("dump");
    let is_known = name == "logs.txt" || name == signals::FILE;
    !is_hidden(path) && (has_objects || is_dump || is_known || is_timestamp_file(path) || LogFile::new(path).is_some())
}

/// Returns whether a file is relevant, or has a name that leaves its content open.
pub(super) fn is_candidate(path: &Path) -> bool {
    is_relevant(path) || !is_hidden(path) && (has_extension(path, &["", "out", "txt"]) || is_packed(path))
}

/// Returns whether a file is an archive, or a compressed file with objects.
pub(super) fn is_packed(path: &Path) -> bool {
    let unpacked = path.with_extension("");
    let has_objects = has_extension(&unpacked, &["tar"]) || has_extension(&unpacked, OBJECT_EXTENSIONS);
    has_extension(path, &["tar", "tgz", "txz", "zip"]) || has_extension(path, &["gz", "xz", "zst"]) && has_objects
}

/// Returns whether a line is among the first ones of an object or list in JSON or YAML.
pub(super) fn is_start_of_object(line: &str) -> bool {
    let line = line.trim_start();
    line.starts_with("apiVersion:") || line.starts_with("\"apiVersion\":")
}

/// macOS adds hidden files with binary content to archives.
fn is_hidden(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    name.as_encoded_bytes().starts_with(b".")
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    let extension = path.extension().unwrap_or_default();
    extensions.iter().any(|known| extension.eq_ignore_ascii_case(known))
}

/// Returns whether a file is in a folder where support bundles or must-gathers keep objects.
pub(super) fn is_in_object_folder(path: &Path) -> bool {
    let folders = ["cluster-resources", "cluster-scoped-resources", "namespaces"];
    path.iter().any(|part| folders.iter().any(|folder| part == *folder))
}

/// Returns how many bytes at the start of a file are not read.
pub(super) fn ignored_bytes(path: &Path, size: u64) -> u64 {
    match LogFile::new(path) {
        Some(_) => size.saturating_sub(MAX_LOG_SIZE),
        None => 0,
    }
}

/// Returns the kind of the objects in a file of a support bundle:
/// `cluster-resources/<kind>/<namespace>.json` or `cluster-resources/<kind>.json`.
pub(super) fn kind_of_file(path: &Path) -> Option<&'static str> {
    // The messages of a collector that has failed.
    if path.file_stem()?.as_encoded_bytes().ends_with(b"-errors") {
        return None;
    }
    let parent = path.parent()?.file_name()?;
    let folder = if parent == "cluster-resources" {
        path.file_stem()?
    } else {
        parent
    };
    if let Some(kind) = WorkloadKind::ALL.into_iter().find(|kind| folder == kind.plural()) {
        return Some(kind.name());
    }
    let (_, kind) = KINDS.iter().find(|(name, _)| folder == *name)?;
    Some(kind)
}

/// Returns the namespace of the objects in `cluster-resources/<kind>/<namespace>.json` of a support
/// bundle, or below `namespaces/<namespace>/` in a must-gather.
pub(super) fn namespace_of_file(path: &Path) -> Option<&str> {
    let folders: Vec<&str> = path.parent()?.iter().filter_map(|folder| folder.to_str()).collect();
    match folders.as_slice() {
        [.., "cluster-resources", _] => path.file_stem()?.to_str(),
        [.., "namespaces", namespace, _] | [.., "namespaces", namespace, _, _] => Some(namespace),
        _ => None,
    }
}
