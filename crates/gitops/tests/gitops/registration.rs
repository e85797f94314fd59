//! The choice of the repository, and of its token.

use crate::credentials::credential;
use opsdeck_diagnosis::ResourceRef;
use opsdeck_gitops::{
    forge::{Kind, Login},
    registration::{Registration, select},
};
use opsdeck_resources::SourceRepository;
use secrecy::ExposeSecret as _;
use serde_json::{Value, from_value, json};

const URL: &str = "https://git.test/acme/deploy.git";

/// `resource` is `kind/namespace/name`.
pub(crate) fn repository(namespace: &str, name: &str, resource: &str, mut spec: Value) -> SourceRepository {
    let parts: Vec<_> = resource.split('/').collect();
    spec["resource"] = json!({"kind": parts[0], "namespace": parts[1], "name": parts[2]});
    spec["secretRef"] = "git".into();
    from_value(json!({"metadata": {"namespace": namespace, "name": name}, "spec": spec})).unwrap()
}

pub(crate) fn registration(spec: Value) -> Result<Registration, opsdeck_gitops::Error> {
    Registration::new(&repository("opsdeck", "deploy", "*/shop/*", spec))
}

fn selected(repositories: &[(&str, &str)]) -> String {
    let named = |(namespace, resource): &(&str, &str)| repository(namespace, resource, resource, json!({"url": URL}));
    let repositories: Vec<_> = repositories.iter().map(named).collect();
    let target: ResourceRef = from_value(json!({"kind": "Deployment", "namespace": "shop", "name": "web"})).unwrap();
    select(repositories.iter(), "opsdeck", &target).map_or_else(|error| error.to_string(), |found| found.name.unwrap())
}

#[test]
fn most_specific_registration_wins() {
    let all =
        ["*/*/*", "*/shop/*", "Deployment/shop/web", "Deployment/shop/cart"].map(|resource| ("opsdeck", resource));
    assert_eq!(selected(&all), "Deployment/shop/web");
    assert_eq!(selected(&all[..2]), "*/shop/*");
    assert_eq!(selected(&all[..1]), "*/*/*");
    assert!(selected(&all[3..]).starts_with("No repository is registered"));
    assert!(selected(&[all[1], all[1]]).starts_with("Several SourceRepositories"));
}

#[test]
fn other_namespaces_cannot_register() {
    assert!(selected(&[("shop", "Deployment/shop/web")]).contains("in the namespace opsdeck"));
}

#[test]
fn secret_must_name_the_repository() {
    let registration = registration(json!({"url": URL})).unwrap();
    for (allowed, expected) in [
        ("https://git.test/acme/deploy\n", true),
        ("https://GIT.test/acme/", true),
        ("https://git.test", true),
        ("", false),
        ("http://git.test", false),
        ("https://git.test:8443", false),
        ("https://git.tes", false),
        ("https://git.test/ac", false),
        ("https://git.test/acme/other", false),
    ] {
        let login = credential(&[("url", allowed), ("token", "abc\n")]).login(&registration.url);
        let has_token = matches!(login, Ok(Login::Token(token)) if token.expose_secret() == "abc");
        assert_eq!(has_token, expected, "{allowed}");
    }
}

#[test]
fn invalid_urls_are_refused_unquoted() {
    for url in [
        "git@git.test:acme/deploy.git",
        "ssh://git.test/acme/deploy",
        "https://ana:hunter2@git.test/acme/deploy",
        "https://git.test/acme",
        "https://git.test/acme/../other/deploy",
        "https://git.test/acme/%2e%2e/deploy",
        "https://git.test/acme/deploy?token=hunter2",
    ] {
        let error = registration(json!({"url": url})).unwrap_err().to_string();
        assert!(
            error.contains("needs a spec.url") && !error.contains("git.test"),
            "{url}: {error}"
        );
    }
}

#[test]
fn public_services_are_known_by_host() {
    for (url, api) in [
        (
            "https://github.com/acme/deploy.git",
            Some("https://api.github.com/repos/acme/deploy"),
        ),
        (
            "https://acme.ghe.com/acme/deploy",
            Some("https://api.acme.ghe.com/repos/acme/deploy"),
        ),
        (
            "https://gitlab.com/acme/ops/deploy",
            Some("https://gitlab.com/api/v4/projects/acme%2Fops%2Fdeploy"),
        ),
        (
            "https://codeberg.org/acme/deploy/",
            Some("https://codeberg.org/api/v1/repos/acme/deploy"),
        ),
        ("https://github.com.test/acme/deploy", None),
    ] {
        let url = registration(json!({"url": url})).unwrap().url;
        assert_eq!(Kind::of(&url).map(|kind| kind.api_url(&url)).as_deref(), api);
    }
}
