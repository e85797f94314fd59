//! Generated repositories, in which other services and environments have equal values.

use super::*;
use crate::rollback;
use fastrand::Rng;
use std::collections::BTreeSet;

const REPOSITORIES: u64 = 64;
/// Directories get these names at random, so that no name tells whose they are.
const NAMES: [&str; 6] = ["web", "web-production", "production", "shop", "staging", "mailer"];
/// Stand for the values in the files until the winner is known.
const PLACEHOLDERS: [&str; 2] = ["TAG", "MEMORY"];

/// One service in one environment.
struct Deployment {
    /// The weakest file is first. Only that file is shared with the other environments.
    layers: Vec<(String, String)>,
    /// Files without values.
    structure: Vec<(String, String)>,
    sources: Sources,
}

/// Returns values with the tag, the memory limit, both or none.
fn values(has: [bool; 2]) -> String {
    let lines = ["image: {tag: 'TAG'}\n", "resources: {limits: {memory: MEMORY}}\n"];
    let lines = lines.into_iter().zip(has).filter_map(|(line, has)| has.then_some(line));
    lines.chain(["debug: false\n"]).collect()
}

fn patch(has: [bool; 2]) -> String {
    let fields = values(has).replace("{tag: 'TAG'}", &format!("{IMAGE}:TAG"));
    crate::deployment(format!("- name: app\n{}", indented(&fields, 2)).trim_end())
}

fn some(rng: &mut Rng) -> [bool; 2] {
    [rng.bool(), rng.bool()]
}

fn owner_of(rng: &mut Rng, path: &str) -> Sources {
    match rng.bool() {
        true => under_argo(&[application("web", json!({"path": path}))]),
        false => under_flux(&flux(path, "shop_web_apps_Deployment")),
    }
}

fn directory(rng: &mut Rng, service: &str, environment: &str) -> Deployment {
    let path = format!("{service}/{environment}");
    let neighbour = manifest("2.0", "64Mi").replace("name: web", "name: web-2");
    let mut documents = [patch([true; 2]), neighbour];
    rng.shuffle(&mut documents);
    Deployment {
        layers: vec![(format!("{path}/all.yaml"), documents.join("---\n"))],
        structure: Vec::new(),
        sources: owner_of(rng, &path),
    }
}

fn overlay(rng: &mut Rng, service: &str, environment: &str) -> Deployment {
    let (path, [has_tag, has_memory]) = (format!("{service}/{environment}"), some(rng));
    let inline = indented(&patch([false, has_memory]), 4);
    let mut settings =
        format!("resources: [../base]\ncomponents: [part]\npatches:\n- path: a.yaml\n- patch: |\n{inline}");
    if has_tag {
        settings += &format!("images:\n- {{name: {IMAGE}, newTag: 'TAG'}}\n- {{name: db, newTag: '2.0'}}\n");
    }
    Deployment {
        layers: vec![
            (format!("{service}/base/a.yaml"), patch([true; 2])),
            (format!("{path}/part/a.yaml"), patch(some(rng))),
            (format!("{path}/a.yaml"), patch(some(rng))),
            (format!("{path}/kustomization.yaml"), settings),
        ],
        structure: vec![
            (
                format!("{service}/base/kustomization.yaml"),
                "resources: [a.yaml]".into(),
            ),
            (
                format!("{path}/part/kustomization.yaml"),
                "kind: Component\npatches: [{path: a.yaml}]".into(),
            ),
        ],
        sources: owner_of(rng, &path),
    }
}

fn chart(rng: &mut Rng, service: &str, environment: &str) -> Deployment {
    let mut files = [
        format!("{service}/values-{environment}.yaml"),
        format!("env/{environment}/{service}.yaml"),
    ];
    rng.shuffle(&mut files);
    let listed = files
        .clone()
        .map(|file| format!("{}/{file}", ["..", "", "$git"][rng.usize(..3)]));
    let mut owner = application("web", json!({"path": service, "helm": {"valueFiles": listed}}));
    owner["spec"]["sources"] = json!([owner["spec"]["source"], {"repoURL": URL, "ref": "git"}]);
    let mut layers = vec![(format!("{service}/values.yaml"), values([true; 2]))];
    layers.extend(files.map(|file| (file, values(some(rng)))));
    Deployment {
        layers,
        structure: vec![(format!("{service}/Chart.yaml"), "name: web".into())],
        sources: under_argo(&[owner]),
    }
}

fn helm_release(rng: &mut Rng, service: &str, environment: &str) -> Deployment {
    let path = format!("{service}/{environment}");
    let release = |has| {
        format!(
            "kind: HelmRelease\nmetadata: {{name: web}}\nspec:\n  values:\n{}",
            indented(&values(has), 4)
        )
    };
    let settings = "resources: [../a.yaml]\npatches: [{path: a.yaml}]";
    let live = json!({"image": {"tag": "2.0"}, "resources": {"limits": {"memory": "64Mi"}}});
    Deployment {
        layers: vec![
            (format!("{service}/a.yaml"), release([true; 2])),
            (format!("{path}/a.yaml"), release(some(rng))),
        ],
        structure: vec![(format!("{path}/kustomization.yaml"), settings.into())],
        sources: under_release(&path, json!({"values": live})),
    }
}

fn repository(rng: &mut Rng) -> Vec<Deployment> {
    let mut deployments = Vec::new();
    for service in rng.choose_multiple(NAMES, 3) {
        let layout = [directory, overlay, chart, helm_release][rng.usize(..4)];
        for environment in rng.choose_multiple(NAMES, 3) {
            deployments.push(layout(rng, service, environment));
        }
    }
    rng.shuffle(&mut deployments);
    deployments
}

/// Returns all files. The place that wins for the first deployment has `value`.
fn files(deployments: &[Deployment], placeholder: &str, value: &str) -> Files {
    let all = deployments
        .iter()
        .flat_map(|other| other.layers.iter().chain(&other.structure));
    let mut files: Files = all.cloned().collect();
    let (path, text) = deployments[0]
        .layers
        .iter()
        .rfind(|(_, text)| text.contains(placeholder))
        .unwrap();
    files.insert(path.clone(), text.replace(placeholder, value));
    for text in files.values_mut() {
        *text = text.replace("TAG", "2.0").replace("MEMORY", "64Mi");
    }
    files
}

fn borrowed(files: &Files) -> Vec<(&str, &str)> {
    files
        .iter()
        .map(|(path, text)| (path.as_str(), text.as_str()))
        .collect()
}

#[test]
fn only_the_winning_own_place_changes() {
    let fixes = [(rollback(), "«2.0→1.9»"), (more_memory("64Mi"), "«64Mi→1Gi»")];
    for seed in 0..REPOSITORIES {
        let deployments = repository(&mut Rng::with_seed(seed));
        let Deployment {
            layers,
            structure,
            sources,
        } = &deployments[0];
        for (placeholder, (fix, marked)) in PLACEHOLDERS.into_iter().zip(&fixes) {
            assert_edits(sources, fix, &borrowed(&files(&deployments, placeholder, marked)));
            // Now only weaker and foreign places have the value of the cluster.
            let moved_on = files(&deployments, placeholder, "3");
            assert_refused(sources, fix, &borrowed(&moved_on), "has another value");
        }
        let feed = sources.feed(sources.checkouts()[0], &files(&deployments, "TAG", "2.0").into());
        let own: BTreeSet<_> = layers.iter().chain(structure).map(|(path, _)| path.as_str()).collect();
        assert_eq!(BTreeSet::from_iter(feed.paths()), own, "seed {seed}");
    }
}

/// All services get the same release, in random order, commits and syncs.
#[tokio::test]
async fn only_the_own_release_is_reverted() {
    for (seed, layout) in (0..2 * REPOSITORIES).zip(shared::LAYOUTS.into_iter().cycle()) {
        let (mut rng, mut names) = (Rng::with_seed(seed), ["web", "web-admin", "old-web", "cart", "webhook"]);
        rng.shuffle(&mut names);
        let state =
            |released: &[&str]| layout(&names.map(|it| (it, if released.contains(&it) { "2.0" } else { "1.9" })));
        let (mut git, mut syncs, mut bad) = (blame::Repository::new(state(&[])), vec![0], None);
        let mut order = names.to_vec();
        rng.shuffle(&mut order);
        for count in 1..=order.len() {
            if count == order.len() || rng.bool() {
                let id = git.commits.len() as i64;
                git.commits.push(state(&order[..count]).1);
                bad = bad.or(order[..count].contains(&"web").then_some(id));
                syncs.extend((count == order.len() || rng.bool()).then_some(id));
            }
        }
        let outcome = git.judge(&syncs, &blame::new_image()).await;
        order.retain(|name| *name != "web");
        assert_eq!(outcome.named, bad.unwrap().to_string(), "seed {seed}");
        assert_eq!(
            (&*outcome.warnings, outcome.files),
            ("", Some(state(&order).1)),
            "seed {seed}"
        );
    }
}
