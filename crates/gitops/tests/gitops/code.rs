//! Source code on the stand-ins. The cluster tests use a real Gitea.

mod frames;
mod grants;
pub(crate) mod history;
mod limits;

use crate::{
    forges::assert_error,
    registration::registration,
    stand_in::{self, Forge, TOKEN},
};
use history::id;
use opsdeck_api::workload::source::{SourceCommits, SourceFile};
use opsdeck_gitops::{
    code::{Code, Release},
    edit::Files,
    forge::{Kind, Login, Repository},
};
use opsdeck_outgoing::Client;
use serde_json::json;
use std::sync::{Arc, Mutex};

const KINDS: [Kind; 2] = [Kind::GitHub, Kind::GitLab];
const CART: &str = "shop/cart.py";
const COMMITS: &[&[(&str, &str)]] = &[
    &[(CART, "def total():\n    return 1\n"), ("billing/rates.py", "1")],
    &[(CART, "def total():\n    return 1 / 0\n"), ("billing/rates.py", "2")],
    &[("billing/rates.py", "3")],
    &[("shop/main.py", "total()\n")],
];

async fn open(kind: Kind, commits: &[&[(&str, &str)]]) -> Code {
    open_with_forge(kind, commits).await.0
}

/// Grants the directory `shop`. One further commit is on no branch, like that of a fork.
async fn open_with_forge(kind: Kind, commits: &[&[(&str, &str)]]) -> (Code, Arc<Mutex<Forge>>) {
    let (url, forge) = stand_in::start(kind, Files::new()).await;
    {
        let (mut forge, mut files) = (forge.lock().unwrap(), Files::new());
        forge.commits.clear();
        for changes in commits.iter().copied().chain([&[(CART, "of a fork")][..]]) {
            files.extend(changes.iter().map(|&(path, text)| (path.into(), text.into())));
            forge.commits.push(files.clone());
        }
        forge.branches.insert("main".into(), commits.len() - 1);
        forge.is_linear = true;
    }
    let registration = registration(json!({"url": url, "paths": ["shop"]})).unwrap();
    let client = Client::new(Vec::new(), |_| Ok(None)).unwrap();
    let repository = Repository::connect(client, registration, Login::Token(TOKEN.into())).await;
    (Code::open(repository.unwrap()).await.unwrap(), forge)
}

fn release(commit: &str) -> Release {
    Release {
        tag: None,
        number: None,
        commit: Some(commit.into()),
    }
}

async fn file(code: &Code, commit: &str, frame: &str) -> SourceFile {
    let file = code.file(&release(commit), frame, None).await;
    file.unwrap().mask(Arc::default())
}

async fn commits(code: &Code, [from, to]: [usize; 2], frame: Option<&str>, page: usize) -> SourceCommits {
    let commits = code
        .commits(Some(&release(&id(from))), &release(&id(to)), frame, page)
        .await;
    commits.unwrap().mask(&Arc::default())
}

fn titles(list: &SourceCommits) -> Vec<&str> {
    list.commits.iter().map(|commit| commit.title.as_str()).collect()
}

#[tokio::test]
async fn file_is_read_at_running_commit() {
    for kind in KINDS {
        let file = file(&open(kind, COMMITS).await, &id(0), "/app/shop/cart.py:2").await;
        assert_eq!(file.lines, ["1: def total():", "2:     return 1"]);
        assert!(file.notices.is_empty(), "{file:?}");
    }
}

#[tokio::test]
async fn release_contains_only_its_history() {
    for kind in KINDS {
        let code = open(kind, COMMITS).await;
        for (released, expected) in [
            (id(0), Some(false)),
            (id(1), Some(true)),
            (id(3), Some(true)),
            ("f".repeat(40), None),
            ("latest".into(), None),
        ] {
            assert_eq!(
                code.contains(&release(&released), &id(1)).await,
                Ok(expected),
                "{released}"
            );
        }
    }
}

#[tokio::test]
async fn stack_trace_marks_its_commit() {
    let frames = ["/app/billing/rates.py", "/app/shop/cart.py"].map(|file| format!("  File \"{file}\", line 2, in f"));
    let trace = opsdeck_diagnosis::read_stack_trace(&frames).unwrap();
    for kind in KINDS {
        let code = open(kind, COMMITS).await;
        let read = code.trace(&trace, Some(&release(&id(0))), &release(&id(3))).await;
        let found = read.unwrap().mask(&trace, &Arc::default());
        let marks = found
            .commits
            .iter()
            .map(|it| (&*it.title, it.touches.as_ref().and_then(|it| it.line)));
        assert_eq!(marks.collect::<Vec<_>>(), [("Change 3", None), ("Change 1", Some(2))]);
        let [top] = &found.frames[..] else { panic!("{found:?}") };
        assert!(
            top.url
                .as_ref()
                .unwrap()
                .ends_with(&format!("/blob/{}/shop/cart.py#L2", id(3)))
        );
        assert_eq!(top.lines[1].text, "    return 1 / 0");
        assert!(found.branch.unwrap().has_failing_line);

        // The newest commit could have other lines.
        let read = code.trace(&trace, None, &release(&id(COMMITS.len()))).await;
        let found = read.unwrap().mask(&trace, &Arc::default());
        assert!(found.frames.is_empty() && found.notices[0].contains("opsdeck.io/commit"));
    }
}

#[tokio::test]
async fn unknown_commit_shows_head_and_advice() {
    for kind in KINDS {
        let code = open(kind, COMMITS).await;
        for commit in ["", "main", "../../other/commits/0000001", "abcdef0", &id(COMMITS.len())] {
            let file = file(&code, commit, CART).await;
            assert_eq!(file.lines[1], "2:     return 1 / 0");
            let notice = &file.notices[0];
            assert!(notice.contains("shows 3, the newest of main"), "{notice}");
            assert!(notice.contains("annotation opsdeck.io/commit"), "{notice}");
        }
        let list = commits(&code, [COMMITS.len(), 1], None, 1).await;
        assert_eq!(titles(&list), ["Change 1", "Change 0"]);
        assert!(list.notices[0].starts_with("The earlier commit is unknown"));
    }
}

#[tokio::test]
async fn files_and_diffs_stay_within_paths() {
    for kind in KINDS {
        let (code, running) = (open(kind, COMMITS).await, release(&id(3)));
        let list = commits(&code, [0, 3], None, 1).await;
        assert_eq!(titles(&list), ["Change 3", "Change 1"]);
        let diff = [
            "# shop/cart.py",
            "1: def total():",
            "-2:     return 1",
            "+2:     return 1 / 0",
        ];
        assert_eq!(list.commits[1].diff, diff);
        let of_file = commits(&code, [0, 3], Some("cart.py"), 1).await;
        assert_eq!(of_file.commits, list.commits[1..]);
        for path in ["billing/rates.py", "shop/../billing/rates.py", "/rates.py"] {
            let expected = "The files are: shop/cart.py, shop/main.py.";
            assert_error(code.file(&running, path, None).await, expected);
            assert_error(code.commits(None, &running, Some(path), 1).await, expected);
        }
    }
}

#[tokio::test]
async fn rollback_lists_the_removed_commits() {
    for kind in KINDS {
        let list = commits(&open(kind, COMMITS).await, [2, 0], None, 1).await;
        assert_eq!(titles(&list), ["Change 1"]);
        assert!(list.notices[0].contains("rollback"));
    }
}

#[tokio::test]
async fn planted_credentials_stay_masked() {
    for (path, text) in [
        ("shop/a.py", "DB_PASSWORD = \"VALUE\"\nlogin(user, \"VALUE\")\n"),
        ("shop/a.py", "found = os.getenv('STRIPE_KEY', 'VALUE')\n"),
        ("shop/a.py", "db = connect(\"postgres://shop:VALUE@db/shop\")\n"),
        ("shop/a.ts", "const signingSecret: string = `VALUE`;\n"),
        ("shop/a.rs", "const API_TOKEN: &str = \"VALUE\";\n"),
        ("shop/a.rs", "let password = String::from(\"VALUE\");\n"),
        (
            "shop/a.go",
            "client := New(Options{Region: \"eu\", Secret: \"VALUE\"})\n",
        ),
        ("shop/a.ts", "const signingSecret: string =\n  'VALUE';\n"),
        ("shop/a.py", "DB_PASSWORD = (\r\n    \"VALUE\"\r\n)\r\n"),
        ("shop/.env", "SIGNING_KEY=VALUE\n"),
        ("shop/a.yaml", "kind: Secret\nstringData:\n  first: VALUE\n"),
    ] {
        let [old, new] = ["plantedold", "plantednew"].map(|value| text.replace("VALUE", value));
        let code = open(Kind::GitHub, &[&[(CART, "")], &[(path, &old)], &[(path, &new)]]).await;
        let (file, list) = (file(&code, &id(2), path).await, commits(&code, [0, 2], None, 1).await);
        for shown in [format!("{file:?}"), format!("{list:?}")] {
            assert!(shown.contains("***") && !shown.contains("planted"), "{shown}");
        }
        assert!(list.commits[0].diff[1].starts_with("Only masked values"), "{list:?}");
    }
}

#[tokio::test]
async fn file_is_masked_before_the_cut() {
    let body = format!("{}\n", "planted0".repeat(8)).repeat(100);
    let key = format!("-----BEGIN PRIVATE KEY-----\n{body}-----END PRIVATE KEY-----");
    let text = format!("PEM = \"\"\"\n{key}\n\"\"\"\ntoken = read(path)\n");
    let code = open(Kind::GitHub, &[&[(CART, &text)]]).await;
    let file = file(&code, &id(0), "cart.py:50").await;
    assert_eq!(file.lines, ["104: \"\"\"", "105: token = read(path)"]);
}

#[tokio::test]
async fn file_full_of_credentials_is_withheld() {
    let lines: Vec<_> = (0..150).map(|n| format!("password = 'planted{n:01000}'")).collect();
    let text = lines.join("\n");
    let code = open(Kind::GitHub, &[&[(CART, "")], &[(CART, &text)]]).await;
    let file = file(&code, &id(1), CART).await;
    assert!(file.lines.is_empty() && file.notices[0].contains("too many credentials"));
    let list = commits(&code, [0, 1], None, 1).await;
    assert_eq!(list.commits[0].diff, ["# shop/cart.py (too many credentials to mask)"]);
}

#[tokio::test]
async fn answers_are_bounded() {
    let texts: Vec<_> = (0..32).map(|number| format!("line {number}\n").repeat(150)).collect();
    let (long, huge) = ("x ".repeat(1000), "x".repeat(600_000));
    let mut changes: Vec<_> = texts.iter().map(|text| vec![(CART, text.as_str())]).collect();
    changes.push(vec![("shop/long.js", &long), ("shop/huge.js", &huge)]);
    let code = open(Kind::GitHub, &changes.iter().map(Vec::as_slice).collect::<Vec<_>>()).await;

    let lines = file(&code, &id(1), "cart.py:100").await.lines;
    assert_eq!((lines.len(), lines[0].as_str()), (60, "71: line 1"));
    assert!(file(&code, &id(32), "long.js").await.lines[0].len() < 510);
    assert_error(
        code.file(&release(&id(32)), "huge.js", None).await,
        "larger than 512 KiB",
    );

    let list = commits(&code, [0, 31], None, 2).await;
    assert_eq!((list.total, list.commits.len(), list.next_page), (30, 5, Some(3)));
    assert!(titles(&list)[0] == "Change 26" && list.notices[0].contains("newest 30"));
    assert!(list.commits[0].diff[201].starts_with("… and 100 more lines"));
    assert!(commits(&code, [0, 31], None, usize::MAX).await.commits.is_empty());
}
