//! The choice of the syncs to revert, the revert in shared files, and its diff.

use jiff::Timestamp;
use opsdeck_diagnosis::{Blame, Change};
use opsdeck_gitops::{
    Error,
    commits::{
        Blobs, Commit, History, Reader,
        suspects::{Clues, Step, select},
    },
    diff,
    edit::Files,
    revert::{Conflict, Version, changes},
    sources::{Deployed, Sources, Tree},
};
use opsdeck_masking::Credentials;
use serde_json::json;

const MANIFESTS: &str = "shop/all.yaml";
const KUSTOMIZATION: &str = "shop/kustomization.yaml";

fn deployment(name: &str, tag: u8, replicas: u8) -> String {
    format!(
        "---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {name}
spec:
  replicas: {replicas}
  template:
    spec:
      containers:
      - name: app
        image: {name}:{tag}
"
    )
}

/// Returns the sources of the Deployment `web`.
fn sources() -> Sources {
    let annotations = json!({"argocd.argoproj.io/tracking-id": "shop:apps/Deployment:shop/web"});
    let live = json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"namespace": "shop", "name": "web", "annotations": annotations},
    });
    let application = json!({
        "apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
        "metadata": {"namespace": "argocd", "name": "shop"},
        "spec": {
            "source": {"repoURL": "https://git.example/acme/deploy", "path": "shop"},
            "destination": {"server": "https://kubernetes.default.svc", "namespace": "shop"},
        },
        "status": {"resources": [{"group": "apps", "kind": "Deployment", "namespace": "shop", "name": "web"}]},
    });
    Sources::of(&live, &[application]).unwrap().unwrap()
}

fn version(path: &str, text: &str) -> Version {
    let sources = sources();
    let mut files = Files::from([(MANIFESTS.into(), deployment("web", 1, 1) + &deployment("cart", 1, 1))]);
    files.insert(path.into(), text.into());
    let tree = Tree::from(files);
    let feed = sources.feed(sources.checkouts()[0], &tree);
    Version { tree, feed }
}

fn revert(path: &str, good: &str, bad: &str, head: &str) -> Result<String, Conflict> {
    match changes(&version(path, good), &version(path, bad)).first() {
        Some(change) => change.revert_in(&version(path, head)).map(Option::unwrap),
        None => Ok(head.into()),
    }
}

#[test]
fn revert_keeps_other_objects_and_commits() {
    let file = |cart, web, replicas| deployment("cart", cart, 1) + &deployment("web", web, replicas);
    let later = deployment("mail", 2, 1);
    let reverted = revert(
        MANIFESTS,
        &file(1, 1, 1),
        &file(2, 2, 1),
        &(later.clone() + &file(2, 2, 3)),
    );
    assert_eq!(reverted, Ok(later + &file(2, 1, 3)));
}

#[test]
fn added_and_removed_neighbours_stay_so() {
    let web = |tag| deployment("web", tag, 1);
    let both = |tag| deployment("cart", 1, 1) + &web(tag);
    assert_eq!(revert(MANIFESTS, &web(1), &both(2), &both(2)), Ok(both(1)));
    assert_eq!(revert(MANIFESTS, &both(1), &web(2), &web(2)), Ok(web(1)));
    let rewritten = |tag| web(tag) + &deployment("cart", 1, 1);
    assert_eq!(
        revert(MANIFESTS, &web(1), &rewritten(2), &rewritten(2)),
        Ok(rewritten(1))
    );
    assert_eq!(revert(MANIFESTS, &rewritten(1), &web(2), &web(2)), Ok(web(1)));
}

#[test]
fn new_list_keeps_entries_of_others() {
    let file = |names: &[&str]| {
        let entries: String = names
            .iter()
            .flat_map(|name| ["- name: ", name, "\n  newTag: v2\n"])
            .collect();
        let key = if names.is_empty() { "" } else { "images:\n" };
        format!("resources:\n- all.yaml\n{key}{entries}")
    };
    for (bad, expected) in [
        (file(&["web"]), file(&[])),
        (file(&["cart"]), file(&["cart"])),
        (file(&["web", "cart"]), file(&["cart"])),
        (file(&["cart", "web"]), file(&["cart"])),
    ] {
        assert_eq!(revert(KUSTOMIZATION, &file(&[]), &bad, &bad), Ok(expected));
    }
}

#[test]
fn later_change_of_same_line_conflicts() {
    let web = |tag| deployment("web", tag, 1);
    assert_eq!(revert(MANIFESTS, &web(1), &web(2), &web(3)), Err(Conflict));
    assert_eq!(revert(MANIFESTS, &web(1), &web(2), &web(1)), Ok(web(1)));
}

#[test]
fn revert_writes_real_credential() {
    let web = |password: &str| {
        let env = format!("        env:\n        - name: DB_PASSWORD\n          value: {password}\n");
        deployment("web", 1, 1) + &env
    };
    let (good, bad) = (web("swordfish"), web("tunafish"));
    assert_eq!(revert(MANIFESTS, &good, &bad, &bad), Ok(good));
}

#[test]
fn diff_shows_keys_without_credentials() {
    let file = |value: &str| {
        format!(
            "other: x\npatch: |\n  env:\n  - name: DB_PASSWORD\n    value: a{value}\nliterals:\n- API_TOKEN=b{value}\n- MODE={value}\n"
        )
    };
    let lines = diff::of_file("a.yaml", &file("old"), &file("new"), &Credentials::default());
    let lines: Vec<_> = lines.iter().map(|line| line.text.trim()).collect();
    assert_eq!(
        lines.join(";"),
        "# a.yaml;patch: |;env:;- name: DB_PASSWORD;***;***;literals:;- API_TOKEN=***;- API_TOKEN=***;- MODE=old;- MODE=new"
    );
}

#[test]
fn diff_masks_patches_but_no_images() {
    let live = Credentials::of([&json!({"env": [{"name": "DB_PASSWORD", "value": "swordfish"}]})]);
    let hash = "9f86d081884c7d659a2feaa0c55ad015";
    let patch = |path: &str| format!("- op: replace\n  path: {path}\n  value");
    for (key, old, new, is_shown) in [
        (patch("/env/0/value"), "Hunter2abc", "Hunter3abc # new", false),
        (patch("/env/0/value"), "swordfish", "sunshine", false),
        (patch("/data/DB_PASSWORD"), "moonlight", "sunshine", false),
        ("smtp".into(), "Hunter2abc", hash, false),
        (patch("/env/0/value"), "info", "debug", true),
        (
            patch("/containers/0/image"),
            "web:1",
            format!("web:{hash}").as_str(),
            true,
        ),
        ("newTag".into(), "1.4.0", hash, true),
        ("ref".into(), "web:1", format!("web:2@sha256:{hash}").as_str(), true),
    ] {
        let lines = diff::of_file("a.yaml", &format!("{key}: {old}\n"), &format!("{key}: {new}\n"), &live);
        let shows = |value: &str| lines.iter().any(|line| line.text.contains(value));
        assert_eq!([old, new].map(shows), [is_shown; 2], "{lines:?}");
    }
}

pub(crate) fn blamed(field: &str, from: &str, to: &str) -> Change {
    Change {
        field: field.into(),
        from: Some(from.into()),
        to: Some(to.into()),
        blame: Some(Blame::Evidence),
        ..Change::default()
    }
}

fn by_hand() -> Vec<Change> {
    vec![Change {
        manager: Some("kubectl-set".into()),
        ..blamed("image", "a", "b")
    }]
}

pub(crate) fn minute(number: i64) -> Timestamp {
    Timestamp::from_second(number * 60).unwrap()
}

fn step(at: i64, key: &str, from: &str, to: &str) -> Step {
    Step {
        selects_artifact: false,
        at: minute(at),
        removed: format!("{key}: {from}\n"),
        added: format!("{key}: {to}\n"),
        is_indirect: true,
    }
}

fn selected(steps: &[Step], change: impl FnOnce(&mut Clues)) -> Vec<usize> {
    let mut clues = Clues {
        onset: minute(600),
        depends_on_config: true,
        ..Clues::default()
    };
    change(&mut clues);
    Vec::from_iter(select(steps, &clues).syncs.into_keys())
}

#[test]
fn later_change_of_other_field_stays() {
    let with = |at, depends_on_config| {
        let steps = [step(at, "mode", "safe", "fast"), step(598, "tag", "1.4", "1.5")];
        selected(&steps, |it| {
            it.changes = vec![blamed("image", "web:1.4", "web:1.5"), blamed("mode", "safe", "fast")];
            it.depends_on_config = depends_on_config;
        })
    };
    assert_eq!(with(601, true), [1]);
    assert_eq!(with(599, false), [1]);
    assert_eq!(with(599, true), [0, 1]);
}

#[test]
fn blamed_value_selects_its_syncs() {
    let steps = [
        step(600, "replicaCount", "1", "2"),
        step(599, "tag", "1.5", "1.6"),
        step(598, "tag", "1.4", "1.5"),
        step(597, "tag", "1.3", "1.4"),
    ];
    let from = |image: &str| selected(&steps, |it| it.changes = vec![blamed("image", image, "web:1.6")]);
    assert_eq!(from("web:1.5"), [1]);
    assert_eq!(from("web:1.4"), [1, 2]);
}

#[test]
fn configuration_is_blamed_at_later_restart() {
    let steps = [
        step(700, "LEVEL", "info", "debug"),
        step(599, "tag", "1.4", "1.5"),
        step(100, "HOST", "db", "db-typo"),
        step(50, "POOL", "5", "10"),
    ];
    let restart = |it: &mut Clues| (it.worked_at, it.began_with_new_pod) = (Some(minute(50)), true);
    assert_eq!(selected(&steps, restart), [1, 2]);
    assert_eq!(selected(&steps, |it| it.evidence = "no host db-typo.".into()), [2]);
    assert!(selected(&steps[2..], |_| {}).is_empty());
}

#[test]
fn unrelated_problem_blames_no_sync() {
    let steps = [step(570, "POOL", "5", "10")];
    assert_eq!(selected(&steps, |_| {}), [0]);
    assert!(selected(&steps, |it| it.worked_at = Some(minute(570))).is_empty());
    assert!(selected(&steps, |it| it.changes = by_hand()).is_empty());
    assert!(selected(&steps, |it| it.depends_on_config = false).is_empty());
}

#[test]
fn old_configuration_needs_unexplained_new_pod() {
    let steps = [step(599, "tag", "1.4", "1.5"), step(-20_000, "host", "a", "b")];
    let blamed = |steps: &[Step], is_new: bool| {
        selected(steps, |it| {
            (it.worked_at, it.began_with_new_pod) = (Some(minute(-30_000)), is_new)
        })
    };
    assert_eq!(blamed(&steps, true), [0]);
    assert_eq!(blamed(&steps[1..], true), [0]);
    assert!(blamed(&steps[1..], false).is_empty());
}

#[test]
fn listed_change_yields_to_blamed_one() {
    let steps = [step(599, "mode", "safe", "fast"), step(598, "tag", "1.4", "1.5")];
    let listed = Change {
        blame: None,
        ..blamed("mode", "safe", "fast")
    };
    assert_eq!(
        selected(&steps, |it| it.changes =
            vec![listed, blamed("image", "web:1.4", "web:1.5")]),
        [1]
    );
}

#[test]
fn rewritten_quantity_finds_its_sync() {
    let steps = [step(599, "mode", "safe", "fast"), step(598, "cpu", "1.5", "0.1")];
    assert_eq!(
        selected(&steps, |it| it.changes = vec![blamed("cpu", "1500m", "100m")]),
        [1]
    );
}

#[test]
fn late_record_of_sync_is_weighed() {
    let change = Change {
        time: Some(minute(599)),
        ..blamed("image", "web:1.4", "web:1.5")
    };
    let clues = Clues {
        onset: minute(600),
        changes: vec![change],
        ..Clues::default()
    };
    assert!(select(&[step(604, "tag", "1.4", "1.5")], &clues).syncs[&0].is_some());
}

fn blame_image(clues: &mut Clues) {
    clues.worked_at = Some(minute(0));
    clues.changes = vec![blamed("image", "web:1.4", "web:1.5")];
}

#[test]
fn only_distinctive_quote_clears_blamed_value() {
    for (key, value, evidence, expected) in [
        ("host", "shop.example", "", 0),
        ("LOG_LEVEL", "error", "error: no such table", 0),
        ("level", "ERROR", "level=ERROR no such table", 0),
        ("FORMAT", "table", "no such table", 0),
        ("FORMAT", "table", "unknown FORMAT table", 1),
        ("HOST", "db-typo", "cannot resolve db-typo", 1),
    ] {
        let steps = [step(599, "tag", "1.4", "1.5"), step(500, key, "old", value)];
        let blamed = selected(&steps, |it| {
            blame_image(it);
            it.evidence = evidence.into();
        });
        assert_eq!(blamed, [expected], "{evidence}");
        let by_hand = selected(&steps[1..], |it| {
            (it.changes, it.evidence) = (by_hand(), evidence.into())
        });
        assert_eq!(by_hand.len(), expected, "{evidence}");
    }
}

#[test]
fn relapse_blames_only_values_still_deployed() {
    let relapse = |clues: &mut Clues| {
        blame_image(clues);
        clues.recovered_at = Some(minute(595));
    };
    for repair in ["1.4", "1.6"] {
        let steps = [step(594, "tag", "1.5", repair), step(590, "tag", "1.4", "1.5")];
        assert!(selected(&steps, relapse).is_empty());
        assert_eq!(selected(&steps[1..], relapse), [0]);
    }
}

/// The versions of one file. A commit and its blob have their position as id.
struct Texts(Vec<String>);

impl History for Texts {
    async fn log(&self, commit: &str, _: &str) -> Result<Vec<Commit>, Error> {
        let commits = (1..=commit.parse().unwrap()).rev().map(|number: i64| Commit {
            id: number.to_string(),
            parents: vec![(number - 1).to_string()],
            author: "Ana".into(),
            title: "Release".into(),
            time: minute(number),
            ..Commit::default()
        });
        Ok(commits.collect())
    }

    async fn blobs(&self, commit: &str) -> Result<Blobs, Error> {
        Ok([(MANIFESTS.into(), Some(commit.into()))].into())
    }

    async fn text(&self, blob: &str) -> Result<Option<String>, Error> {
        Ok(self.0.get(blob.parse::<usize>().unwrap()).cloned())
    }
}

#[tokio::test]
async fn copies_of_one_blob_are_limited() {
    struct Copies;
    impl History for Copies {
        async fn log(&self, _: &str, _: &str) -> Result<Vec<Commit>, Error> {
            Ok(Vec::new())
        }

        async fn blobs(&self, _: &str) -> Result<Blobs, Error> {
            let copy = |number| (format!("{MANIFESTS}.{number}.yaml"), Some("blob".into()));
            Ok((0..300).map(copy).collect())
        }

        async fn text(&self, _: &str) -> Result<Option<String>, Error> {
            Ok(Some("- a:\n".repeat(1000)))
        }
    }
    let sources = sources();
    let mut reader = Reader::new(&Copies, &sources, sources.checkouts()[0]);
    let error = reader.edit(&Default::default(), "0").await.unwrap_err();
    assert!(error.to_string().contains("500000 values"), "{error}");
}

#[tokio::test]
async fn own_commit_is_found_among_others() {
    let tags = [(1, 1), (2, 1), (2, 2), (3, 3), (3, 4), (3, 5), (4, 5)];
    let texts = tags.map(|(web, cart)| deployment("web", web, 1) + &deployment("cart", cart, 1));
    let (sources, texts) = (sources(), Texts(texts.into()));
    let clues = Clues {
        onset: minute(5),
        changes: vec![blamed("image", "web:2", "web:3")],
        ..Clues::default()
    };
    for history in [&[0, 1, 4, 5][..], &[]] {
        let mut checkout = sources.checkouts()[0].clone();
        checkout.synced = Some("5".into());
        checkout.history.extend(history.iter().map(|&number: &i64| Deployed {
            commit: number.to_string(),
            at: minute(number),
        }));
        let mut reader = Reader::new(&texts, &sources, &checkout);
        let blame = reader.blame(&clues).await.unwrap();
        assert_eq!(
            Vec::from_iter(blame.commits.iter().map(|it| it.commit.id.as_str())),
            ["3"]
        );
        let files = reader.revert(&blame.ranges, "5").await.unwrap().files;
        assert_eq!(
            files[MANIFESTS],
            Some(deployment("web", 2, 1) + &deployment("cart", 5, 1))
        );
        assert_eq!(
            reader.revert(&blame.ranges, "6").await.unwrap_err().to_string(),
            "The revert conflicts with later changes of shop/all.yaml. Commit 6 by Ana: Release. Edit the file by hand."
        );
    }
}

#[tokio::test]
async fn second_bad_commit_joins_the_revert() {
    let (sources, texts) = (sources(), Texts([1, 2, 3].map(|tag| deployment("web", tag, 1)).into()));
    let mut checkout = sources.checkouts()[0].clone();
    checkout.synced = Some("2".into());
    let clues = Clues {
        onset: minute(2),
        changes: vec![blamed("image", "web:1", "web:2"), blamed("image", "web:1", "web:3")],
        ..Clues::default()
    };
    let mut reader = Reader::new(&texts, &sources, &checkout);
    let ranges = reader.blame(&clues).await.unwrap().ranges;
    let files = reader.revert(&ranges, "2").await.unwrap().files;
    assert_eq!(files[MANIFESTS], Some(deployment("web", 1, 1)));
}

#[tokio::test]
async fn password_of_namespace_is_masked() {
    let manifest = |tag, note| deployment("web", 0, 1).replace("web:0", &format!("web:{tag} # use {note}"));
    let (sources, texts) = (sources(), Texts(vec![manifest(1, "swordfish"), manifest(2, "nothing")]));
    let mut checkout = sources.checkouts()[0].clone();
    checkout.synced = Some("1".into());
    let clues = Clues {
        onset: minute(1),
        changes: vec![blamed("image", "web:1", "web:2")],
        ..Clues::default()
    };
    let mut reader = Reader::new(&texts, &sources, &checkout);
    reader.namespace_credentials = Credentials::of_files(["password: swordfish", "token: web:1"]).into();
    let blame = reader.blame(&clues).await.unwrap();
    for diff in [reader.revert(&blame.ranges, "1").await.unwrap().diff, blame.diff] {
        assert!(
            diff.iter().any(|line| line.text.ends_with("web:1 # use ***")),
            "{diff:?}"
        );
    }
}

#[test]
fn ingress_is_no_configuration_of_pods() {
    let chart = |path: &str, text: String| {
        let files = Files::from([
            ("shop/Chart.yaml".into(), "name: web\n".into()),
            ("shop/templates/web.yaml".into(), deployment("web", 1, 1)),
            (format!("shop/{path}"), text),
        ]);
        let (sources, tree) = (sources(), Tree::from(files));
        let feed = sources.feed(sources.checkouts()[0], &tree);
        Version { tree, feed }
    };
    for (path, start, expected) in [
        ("values.yaml", "ingress", false),
        ("values.yaml", "database", true),
        ("templates/other.yaml", "kind: Ingress\nspec", false),
        ("templates/other.yaml", "kind: ConfigMap\ndata", true),
    ] {
        let [good, bad] = ["a", "b"].map(|host| chart(path, format!("{start}:\n  host: {host}\n")));
        let is_config = changes(&good, &bad).iter().any(|it| it.is_outside("Deployment"));
        assert_eq!(is_config, expected, "{start}");
    }
}

#[tokio::test]
async fn reordered_objects_are_refused() {
    let texts = Texts(vec![
        deployment("web", 1, 1) + &deployment("cart", 1, 1),
        deployment("cart", 2, 1) + &deployment("web", 2, 1),
    ]);
    let sources = sources();
    let mut reader = Reader::new(&texts, &sources, sources.checkouts()[0]);
    let refusal = reader.revert(&[("0".into(), "1".into())], "1").await.unwrap_err();
    assert!(refusal.to_string().starts_with("Opsdeck cannot separate"), "{refusal}");
}
