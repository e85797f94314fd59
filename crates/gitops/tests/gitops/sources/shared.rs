//! Layouts in which several services have their tags in the definition of one owner.

use super::*;

/// The names of the services with their tags.
pub(super) type Tags<'a> = [(&'a str, &'a str)];
pub(super) type Layout = fn(&Tags<'_>) -> (Sources, Files);

pub(super) const LAYOUTS: [Layout; 4] = [app_list, tag_files, flux_images, flux_variables];

fn each(tags: &Tags<'_>, template: &str) -> String {
    let fill = |(name, tag): &(&str, &str)| {
        template
            .replace("NAME", name)
            .replace("VARIABLE", &name.replace('-', "_"))
            .replace("TAG", tag)
    };
    tags.iter().map(fill).collect()
}

fn parent_chart(tags: &Tags<'_>, item: &str, template: &str) -> (Sources, Files) {
    let mut cluster = with_parent(application("web", json!({"path": "chart"})));
    let members = tags
        .iter()
        .map(|(name, _)| json!({"kind": "Application", "namespace": "argocd", "name": name}));
    cluster[1]["status"]["resources"] = members.collect();
    let values = format!("stage: production\ncopyTo: staging\napps:\n{}", each(tags, item));
    let files = [
        ("chart/Chart.yaml", "name: service\n"),
        ("apps/Chart.yaml", "name: apps\n"),
        ("apps/values.yaml", &values),
        ("apps/templates/apps.yaml", template),
    ];
    (
        under_argo(&cluster),
        files.map(|(path, text)| (path.to_owned(), text.to_owned())).into(),
    )
}

pub(super) fn app_list(tags: &Tags<'_>) -> (Sources, Files) {
    parent_chart(tags, "- name: NAME\n  level: info\n  tag: 'TAG'\n", "tag: {{ .tag }}\n")
}

pub(super) fn tag_files(tags: &Tags<'_>) -> (Sources, Files) {
    let template = r#"tag: {{ $.Files.Get (printf "tags/%s/%s" $.Values.stage .name) }}"#;
    let (sources, mut files) = parent_chart(tags, "- name: NAME\n  level: info\n  calls: cart\n", template);
    files.extend(
        tags.iter()
            .map(|(name, tag)| (format!("apps/tags/production/{name}"), format!("{tag}\n"))),
    );
    files.insert("apps/tags/staging/web".into(), "1.9\n".into());
    (sources, files)
}

fn kustomization(tags: &Tags<'_>, spec: &str, tag: &str) -> (Sources, Files) {
    let mut cluster = flux("prod", "");
    let mut parent = flux("cluster", "flux_apps_kustomize.toolkit.fluxcd.io_Kustomization").remove(0);
    parent["metadata"]["name"] = "root".into();
    let entries = tags
        .iter()
        .map(|(name, _)| json!({"id": format!("shop_{name}_apps_Deployment")}));
    cluster[0]["status"]["inventory"]["entries"] = entries.collect();
    cluster[0]["metadata"]["labels"] = flux_labels("kustomize", "flux", "root");
    let settings: Value = serde_saphyr::from_str(spec).unwrap();
    for name in ["images", "postBuild"] {
        cluster[0]["spec"][name] = settings[name].clone();
    }
    cluster.push(parent);
    let definition = format!(
        "kind: Kustomization\nmetadata: {{name: apps}}\nspec:\n{}",
        indented(spec, 2)
    );
    let manifests = each(tags, &format!("---\n{}", manifest(tag, "64Mi").replace("web", "NAME")));
    let files = [
        ("cluster/apps.yaml".into(), definition),
        ("prod/all.yaml".into(), manifests),
    ];
    (under_flux(&cluster), files.into())
}

pub(super) fn flux_images(tags: &Tags<'_>) -> (Sources, Files) {
    let images = each(tags, "- name: registry.test:5000/acme/NAME\n  newTag: 'TAG'\n");
    kustomization(tags, &format!("images:\n{images}"), "latest")
}

pub(super) fn flux_variables(tags: &Tags<'_>) -> (Sources, Files) {
    let variables = each(tags, "    VARIABLE: 'TAG'\n");
    kustomization(
        tags,
        &format!("postBuild:\n  substitute:\n{variables}"),
        "${VARIABLE:=latest}",
    )
}
