//! The names that people type for a kind.

const SHORT_NAMES: &[(&str, &str)] = &[
    ("cj", "cronjob"),
    ("cm", "configmap"),
    ("deploy", "deployment"),
    ("ds", "daemonset"),
    ("hpa", "horizontalpodautoscaler"),
    ("ing", "ingress"),
    ("limits", "limitrange"),
    ("netpol", "networkpolicy"),
    ("no", "node"),
    ("ns", "namespace"),
    ("pdb", "poddisruptionbudget"),
    ("po", "pod"),
    ("pvc", "persistentvolumeclaim"),
    ("quota", "resourcequota"),
    ("sts", "statefulset"),
    ("svc", "service"),
];

/// Returns whether kubectl takes a word for a kind: its name, plural or short name.
pub fn names_kind(word: &str, kind: &str) -> bool {
    let (word, kind) = (word.to_ascii_lowercase(), kind.to_ascii_lowercase());
    let is_plural_of_y = || (kind.strip_suffix('y')).is_some_and(|stem| word.strip_suffix("ies") == Some(stem));
    matches!(word.strip_prefix(&kind), Some("" | "s" | "es"))
        || is_plural_of_y()
        || SHORT_NAMES.contains(&(&word, &kind))
}

#[cfg(test)]
mod tests {
    use super::names_kind;

    #[test]
    fn names_of_kubectl_are_accepted() {
        for word in ["NetworkPolicy", "networkpolicies", "netpol"] {
            assert!(names_kind(word, "NetworkPolicy"), "{word}");
        }
        assert!(names_kind("ingresses", "Ingress"));
        assert!(!names_kind("serviceaccount", "Service"));
    }
}
