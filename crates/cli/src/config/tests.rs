//! Tests of the configuration.

use super::*;

fn cluster_args(kubeconfig: Option<&str>, namespaces: &[&str]) -> ClusterArgs {
    ClusterArgs {
        kubeconfig: kubeconfig.map(PathBuf::from),
        context: None,
        watch_namespaces: namespaces.iter().map(ToString::to_string).collect(),
    }
}

#[test]
fn dev_mode_accepts_values_of_upstream() {
    for value in ["true", "TRUE", "1", "t", " true "] {
        assert!(is_dev_mode(value), "{value}");
    }
    for value in ["", "yes", "on", "enabled", "0", "f", "false"] {
        assert!(!is_dev_mode(value), "{value}");
    }
}

#[test]
fn kubeconfig_selects_the_cluster() {
    assert!(uses_cluster(SourceChoice::Auto, &cluster_args(Some("/k"), &[])).unwrap());
    assert!(uses_cluster(SourceChoice::Kubernetes, &cluster_args(None, &["shop"])).unwrap());
    assert!(!uses_cluster(SourceChoice::Embedded, &cluster_args(None, &[])).unwrap());
}

#[test]
fn cluster_flags_require_cluster_source() {
    for args in [cluster_args(Some("/k"), &[]), cluster_args(None, &["shop"])] {
        let error = uses_cluster(SourceChoice::Embedded, &args).unwrap_err();
        assert!(error.to_string().contains("--source kubernetes"));
    }
}

#[test]
fn namespaces_are_trimmed_and_unique() {
    let parse = |names: &[&str]| parse_namespaces(&cluster_args(None, names).watch_namespaces);
    assert_eq!(parse(&["shop", " edge", "", "shop"]).unwrap(), ["edge", "shop"]);
    assert!(parse(&["a/b"]).unwrap_err().to_string().contains("a/b"));
}

#[test]
fn session_secret_ignores_final_newline() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let read = |content: &str| {
        fs::write(file.path(), content).unwrap();
        read_session_secret(file.path())
    };
    let secret = "0123456789abcdef0123456789abcdef";
    assert_eq!(read(secret).unwrap(), read(&format!("{secret}\n")).unwrap());
    let error = read("short").unwrap_err().to_string();
    assert!(error.contains("has 5 bytes, at least 32 are required"), "{error}");
}
