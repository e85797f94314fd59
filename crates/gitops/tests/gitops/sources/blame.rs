//! The commits that are named and reverted in whole repositories.

use super::{shared::*, *};
use crate::reverts::{blamed, minute};
use opsdeck_api::Phrase;
use opsdeck_diagnosis::Change;
use opsdeck_gitops::{
    commits::{Blobs, Commit, History, Reader, Suspect, suspects::Clues},
    sources::Deployed,
};

const TAGS: [(&str, &str); 3] = [("cart", "1.9"), ("web", "1.9"), ("mail", "1.9")];
const VALUES: &str = "apps/values.yaml";
const TAG_FILE: &str = "apps/tags/production/web";

/// A commit has its position as id, and as the minute of its sync.
pub(super) struct Repository {
    sources: Sources,
    pub commits: Vec<Files>,
}

pub(super) struct Outcome {
    /// The ids of the named commits, each with its doubts.
    pub named: String,
    /// All files after the revert.
    pub files: Option<Files>,
    pub warnings: String,
    pub unfollowed: String,
}

impl History for Repository {
    async fn log(&self, commit: &str, path: &str) -> Result<Vec<Commit>, Error> {
        let ids = (1..=commit.parse::<usize>().unwrap()).rev();
        let ids = ids.filter(|&id| self.commits[id].get(path) != self.commits[id - 1].get(path));
        Ok(Vec::from_iter(ids.map(|id| Commit {
            id: id.to_string(),
            parents: vec![(id - 1).to_string()],
            time: minute(id as i64),
            ..Commit::default()
        })))
    }

    async fn blobs(&self, commit: &str) -> Result<Blobs, Error> {
        let files = self.commits[commit.parse::<usize>().unwrap()].clone();
        Ok(files.into_iter().map(|(path, text)| (path, Some(text))).collect())
    }

    async fn text(&self, blob: &str) -> Result<Option<String>, Error> {
        Ok(Some(blob.into()))
    }
}

impl Repository {
    pub(super) fn new((sources, files): (Sources, Files)) -> Self {
        Self {
            sources,
            commits: vec![files],
        }
    }

    pub(super) fn commit(mut self, path: &str, old: &str, new: &str) -> Self {
        self.commits.push(self.head_with(path, old, new));
        self
    }

    pub(super) fn amend(mut self, path: &str, old: &str, new: &str) -> Self {
        *self.commits.last_mut().unwrap() = self.head_with(path, old, new);
        self
    }

    pub(super) fn head_with(&self, path: &str, old: &str, new: &str) -> Files {
        let mut files = self.commits.last().unwrap().clone();
        let text = files.entry(path.into()).or_default();
        assert!(text.contains(old), "{path} lacks {old}");
        *text = text.replacen(old, new, 1);
        files
    }

    /// The problem begins with the last sync.
    pub(super) async fn judge(&self, syncs: &[i64], changes: &[Change]) -> Outcome {
        self.judge_at(*syncs.last().unwrap(), syncs, changes).await
    }

    async fn judge_at(&self, onset: i64, syncs: &[i64], changes: &[Change]) -> Outcome {
        let mut checkout = self.sources.checkouts()[0].clone();
        checkout.history = Vec::from_iter(syncs.iter().map(|&id| Deployed {
            commit: id.to_string(),
            at: minute(id),
        }));
        let clues = Clues {
            onset: minute(onset),
            changes: changes.to_vec(),
            depends_on_config: true,
            ..Clues::default()
        };
        let (mut reader, head) = (Reader::new(self, &self.sources, &checkout), self.commits.len() - 1);
        let blame = reader.blame(&clues).await.unwrap();
        assert_eq!(blame.diff.is_empty(), blame.ranges.is_empty());
        let named = Vec::from_iter(blame.commits.iter().map(describe)).join(", ");
        let (files, warnings) = match reader.revert(&blame.ranges, &head.to_string()).await {
            Ok(changeset) => {
                let mut files = self.commits[head].clone();
                files.extend(changeset.files.into_iter().map(|(path, text)| (path, text.unwrap())));
                (Some(files), Phrase::join(changeset.warnings, " ").to_string())
            }
            Err(error) => (None, error.to_string()),
        };
        let unfollowed = Phrase::join(blame.unfollowed, ", ").to_string();
        Outcome {
            named,
            files,
            warnings,
            unfollowed,
        }
    }
}

impl Outcome {
    #[track_caller]
    pub(super) fn assert(&self, named: &str, files: Option<&Files>) {
        assert_eq!((&*self.named, self.files.as_ref()), (named, files), "{}", self.warnings);
    }
}

fn describe(suspect: &Suspect) -> String {
    let doubts = [
        (suspect.is_by_time_alone(), " by time"),
        (suspect.weight.is_none(), " later"),
        (suspect.protects, " protects"),
        (suspect.is_untraced, " untraced"),
        (suspect.is_secret, " secret"),
    ];
    doubts
        .iter()
        .filter(|it| it.0)
        .fold(suspect.commit.id.clone(), |text, it| text + it.1)
}

pub(super) fn new_image() -> [Change; 1] {
    [blamed("image", &format!("{IMAGE}:1.9"), &format!("{IMAGE}:2.0"))]
}

fn with_generators() -> Repository {
    let generators = "resources: [web.yaml]\nconfigMapGenerator:\n- {name: settings, envs: [web.env]}\n\
                      secretGenerator:\n- {name: login, envs: [login.env]}\n";
    Repository::new((under_flux(&flux("prod", "shop_web_apps_Deployment")), Files::new()))
        .amend("prod/kustomization.yaml", "", generators)
        .amend("prod/web.yaml", "", &manifest("1.9", "64Mi"))
        .amend("prod/web.env", "", "POOL=5\n")
        .amend("prod/login.env", "", "PASSWORD=old\n")
}

#[tokio::test]
async fn printf_leads_to_own_tag_file() {
    let git = Repository::new(tag_files(&TAGS))
        .commit(VALUES, "info", "debug")
        .commit(TAG_FILE, "1.9", "2.0")
        .amend("apps/tags/staging/web", "1.9", "2.0");
    let outcome = git.judge(&[0, 1, 2], &new_image()).await;
    outcome.assert("2", Some(&git.head_with(TAG_FILE, "2.0", "1.9")));
}

#[tokio::test]
async fn unfollowed_value_is_named_without_revert() {
    let git = Repository::new(tag_files(&TAGS))
        .amend("apps/templates/apps.yaml", "$.Files.Get", "include \"read\"")
        .commit(VALUES, "web\n  level: info", "web\n  level: debug")
        .commit(TAG_FILE, "1.9", "2.0")
        .commit("apps/tags/production/cart", "1.9", "2.0");
    for syncs in [&[0, 1, 3][..], &[0, 3]] {
        git.judge(syncs, &new_image()).await.assert("2 untraced", None);
    }
}

#[tokio::test]
async fn changed_secret_blames_no_earlier_commit() {
    let git = with_generators()
        .commit("prod/web.env", "5", "10")
        .commit("prod/login.env", "old", "new");
    let list = |hash| json!([{"configMapRef": {"name": "settings"}}, {"secretRef": {"name": hash}}]).to_string();
    for change in [
        blamed("envFrom[0].secretRef.name", "login-a1", "login-b2"),
        blamed("envFrom", &list("login-a1"), &list("login-b2")),
        blamed("env[PASSWORD].valueFrom.secretKeyRef.name", "old", "new"),
    ] {
        for syncs in [&[0, 1, 2][..], &[0, 2]] {
            git.judge(syncs, std::slice::from_ref(&change)).await.assert("", None);
        }
    }
}

#[tokio::test]
async fn checksum_blames_only_its_own_sync() {
    let git = with_generators()
        .commit("prod/web.env", "5", "10")
        .commit("prod/login.env", "old", "new");
    let reverted = git.head_with("prod/web.env", "10", "5");
    for field in ["annotations[checksum/all]", "envFrom[0].configMapRef.name"] {
        let changes = [blamed(field, "a1", "b2")];
        git.judge(&[0, 1], &changes).await.assert("1 by time", Some(&reverted));
        git.judge(&[0, 1, 2], &changes).await.assert("", None);
    }
    git.judge(&[0, 1], &[]).await.assert("1 by time", Some(&reverted));
}

#[tokio::test]
async fn chart_version_stands_for_its_values() {
    let release = "kind: HelmRelease\nmetadata: {name: web}\nspec:\n  chart:\n    spec:\n      version: 7.1.0\n  \
                   values:\n    level: info\n";
    let git = Repository::new((under_release("prod", json!({})), Files::new()))
        .amend("prod/web.yaml", "", release)
        .commit("prod/web.yaml", "info", "debug")
        .commit("prod/web.yaml", "7.1.0", "8.0.0");
    git.judge(&[0, 2], &new_image())
        .await
        .assert("2 by time", Some(&git.commits[1]));
    git.judge(&[0, 1], &new_image())
        .await
        .assert("1 by time untraced", None);
}

#[tokio::test]
async fn release_of_neighbour_in_same_sync_stays() {
    for layout in LAYOUTS {
        let state = |cart, web| layout(&[("cart", cart), ("web", web)]);
        let mut git = Repository::new(state("1.9", "1.9"));
        git.commits.extend([state("1.9", "2.0").1, state("2.0", "2.0").1]);
        git.judge(&[0, 2], &new_image())
            .await
            .assert("1", Some(&state("2.0", "1.9").1));
    }
}

#[tokio::test]
async fn only_writer_of_value_is_reverted() {
    let git = with_generators()
        .commit("prod/web.yaml", "1.9", "2.0")
        .commit("prod/web.yaml", "64Mi", "96Mi");
    git.judge(&[0, 2], &new_image())
        .await
        .assert("1", Some(&git.head_with("prod/web.yaml", "2.0", "1.9")));
}

#[tokio::test]
async fn shared_line_lists_its_other_users() {
    let variable = Repository::new(flux_variables(&TAGS))
        .amend("prod/all.yaml", "${cart", "${web")
        .commit("cluster/apps.yaml", "web: '1.9", "web: '2.0");
    let image = Repository::new(flux_images(&TAGS))
        .amend("prod/all.yaml", "acme/cart", "acme/web")
        .commit("cluster/apps.yaml", "web\n    newTag: '1.9", "web\n    newTag: '2.0");
    let default = Repository::new(app_list(&TAGS))
        .amend(VALUES, "", "pin: '1.9'\n")
        .commit(VALUES, "pin: '1.9'\n", "");
    for (git, others) in [
        (variable, "Deployment shop/cart"),
        (image, "Deployment shop/cart"),
        (default, "Application argocd/cart, Application argocd/mail"),
    ] {
        let outcome = git.judge(&[0, 1], &new_image()).await;
        outcome.assert("1", Some(&git.commits[0]));
        assert_eq!(outcome.warnings, format!("The revert can also change {others}."));
    }
}

#[tokio::test]
async fn variable_in_generated_file_is_own() {
    let generator = "resources: [all.yaml]\nconfigMapGenerator: [{name: settings, envs: [web.env]}]\n";
    let git = Repository::new(flux_variables(&TAGS))
        .amend("prod/kustomization.yaml", "", generator)
        .amend("prod/web.env", "", "PROTOCOL=${mail}\n")
        .commit("cluster/apps.yaml", "mail: '1.9", "mail: '2.0");
    git.judge(&[0, 1], &[blamed("data.PROTOCOL", "1.9", "2.0")])
        .await
        .assert("1", Some(&git.commits[0]));
}

#[tokio::test]
async fn revert_never_switches_authentication_off() {
    for (marked, protects) in [
        ("env:\n- name: AUTH_ENABLED\n  value: '«false→true»'\n", true),
        ("env:\n- name: AUTH_ENABLED\n  value: '«true→false»'\n", false),
        ("env: [{name: ALLOW_ANONYMOUS, value: «yes→no»}]\n", true),
        ("auth:\n  enabled: «false→true»\n", true),
        ("args:\n- --port=1\n«→- --requirepass=hunter2\n»", true),
        ("env:\n- name: DB_PASSWORD\n  value: «right→wrong»\n", false),
        ("«→securityContext:\n  runAsNonRoot: true\n»", false),
    ] {
        let ((old, new), path) = (versions(marked), "chart/values.yaml");
        let git = Repository::new(app_list(&TAGS))
            .amend(path, "", &old)
            .commit(path, &old, &new);
        let outcome = git.judge(&[0, 1], &[]).await;
        assert_eq!(
            (outcome.named.contains("protects"), outcome.files.is_none()),
            (protects, protects),
            "{marked}"
        );
    }
}

#[tokio::test]
async fn protecting_change_is_only_named() {
    let git = with_generators().commit("prod/web.env", "5", "10");
    for (from, to, named) in [("5", "10", "1 protects"), ("***", "***", "1 by time protects")] {
        let change = Change {
            protects: true,
            ..blamed("data.POOL", from, to)
        };
        git.judge(&[0, 1], &[change]).await.assert(named, None);
    }
}

#[tokio::test]
async fn commit_after_onset_is_only_named() {
    let git = with_generators().commit("prod/web.yaml", "1.9", "2.0");
    git.judge_at(0, &[0, 1], &new_image()).await.assert("1 later", None);
    let checksum = [blamed("annotations[checksum/all]", "a1", "b2")];
    git.judge_at(0, &[0, 1], &checksum).await.assert("1 later", None);
    let git = git.commit("prod/web.yaml", "2.0", "2.1");
    let changes = ["2.0", "2.1"].map(|tag| blamed("image", "1.9", tag));
    let outcome = git.judge_at(1, &[0, 1, 2], &changes).await;
    outcome.assert("2 later, 1", None);
    assert!(outcome.warnings.contains("conflicts"), "{}", outcome.warnings);
}
