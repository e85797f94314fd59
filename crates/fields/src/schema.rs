//! The maps and keyed lists of Kubernetes, by the names of their fields.

const MAPS: &[&str] = &[
    "annotations",
    "data",
    "hard",
    "labels",
    "limits",
    "matchLabels",
    "metadata",
    "nodeSelector",
    "requests",
    "resources",
];

/// For each list: the field that identifies an item for people, and the fields by which a strategic
/// merge patch merges the list. Other lists have names, and are replaced.
const LISTS: &[(&str, &str, &[&str])] = &[
    ("containers", "name", &["name"]),
    ("env", "name", &["name"]),
    ("hostAliases", "name", &["ip"]),
    ("imagePullSecrets", "name", &["name"]),
    ("initContainers", "name", &["name"]),
    ("ports", "name", &["containerPort", "port"]),
    ("taints", "key", &[]),
    ("tolerations", "key", &[]),
    ("topologySpreadConstraints", "name", &["topologyKey"]),
    ("volumeMounts", "mountPath", &["mountPath"]),
    ("volumes", "name", &["name"]),
];
/// Fields that identify the items of any list, and always hold text.
pub(crate) const TEXT_KEYS: [&str; 2] = ["name", "key"];
/// Fields that identify items for people if neither the key of the list nor the position does.
pub(crate) const FALLBACK_KEYS: [&str; 4] = ["port", "containerPort", "host", "path"];

/// Returns whether a field is a map for which the API server makes no difference between empty and
/// absent.
pub fn is_map(field: &str) -> bool {
    MAPS.contains(&field)
}

pub(crate) fn item_key(list: &str) -> &'static str {
    LISTS.iter().find(|row| row.0 == list).map_or("name", |row| row.1)
}

pub(crate) fn merge_keys(list: &str) -> &'static [&'static str] {
    LISTS.iter().find(|row| row.0 == list).map_or(&[], |row| row.2)
}
