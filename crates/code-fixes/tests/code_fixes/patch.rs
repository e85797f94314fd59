//! The changes that are refused, and the diff of those that are not.

use crate::{file, patch_of};
use fastrand::Rng;
use opsdeck_api::code_fix::{FileDiff, HunkLine};
use opsdeck_code_fixes::{
    patch::{MAX_CHANGED_BYTES, MAX_FILES, Patch, Refusal, check_paths},
    protocol::{Change, ChangedFile, LineEdit},
};
use opsdeck_gitops::forge::Original;
use opsdeck_masking::Credentials;
use serde_json::json;
use std::sync::Arc;

const PATH: &str = "src/cart.py";

fn check(paths: &[&str], allowed: &[&str]) -> Result<(), Refusal> {
    let files = Vec::from_iter(paths.iter().map(|path| file(path, None, Some("")).0));
    check_paths(&files, &Vec::from_iter(allowed.iter().map(ToString::to_string)))
}

fn refusal(change: Change, original: Original) -> Refusal {
    let path = PATH.into();
    Patch::new(&[(ChangedFile { path, change }, original)], &Arc::default()).unwrap_err()
}

fn lines(diff: &FileDiff) -> impl Iterator<Item = &HunkLine> {
    diff.hunks.iter().flat_map(|hunk| &hunk.lines)
}

#[test]
fn protected_paths_are_refused() {
    for (refusal, paths) in [
        (
            Refusal::CiDefinition as fn(String) -> Refusal,
            ".github/workflows/ci.yml .gitea/workflows/a.yaml .gitlab-ci.yml ci/a.gitlab-ci.yaml src/JENKINSFILE",
        ),
        (
            Refusal::CodeOwners,
            "CODEOWNERS docs/codeowners src/OWNERS src/owners/OWNERS",
        ),
        (Refusal::AgentInstructions, "AGENTS.md src/CLAUDE.local.md a/SKILL.md"),
        (
            Refusal::DependencyManifest,
            "Cargo.toml web/package-lock.json go.sum requirements/dev.txt src/node_modules/a/index.js uv.lock",
        ),
        (
            Refusal::Dotfile,
            ".env .git/config src/.gitattributes src/.husky/pre-commit",
        ),
    ] {
        for path in paths.split(' ') {
            assert_eq!(check(&[path], &[]), Err(refusal(path.into())));
        }
    }
}

#[test]
fn ordinary_paths_are_accepted() {
    let paths = "src/cart.py src/owners/list.html src/agents/run.py src/lock.rs src/package.rs docs/preço.md";
    for path in paths.split(' ').chain(["app/[id]/page one.tsx"]) {
        assert_eq!(check(&[path], &[]), Ok(()));
    }
}

#[test]
fn unusual_paths_are_refused() {
    let long = "a".repeat(251);
    let escaping = [
        "",
        "/etc/passwd",
        "../a",
        "src/../a",
        "src/./a",
        "src//a",
        "src/",
        "src\\a",
        "c:a",
    ];
    let hidden = [
        "Cargo.toml ",
        "Cargo.toml.",
        "a\nb",
        "a\u{202e}yp.txt",
        "a\u{200b}",
        &long,
    ];
    for path in escaping.into_iter().chain(hidden) {
        let Err(Refusal::InvalidPath(shown)) = check(&[path], &[]) else {
            panic!("{path:?}");
        };
        assert!(!shown.contains(['\n', '\u{202e}', '\u{200b}']), "{shown:?}");
    }
}

#[test]
fn allowed_paths_match_whole_names() {
    let allowed = ["src", "tools/run.py"];
    assert_eq!(check(&["src/a/b.py", "tools/run.py"], &allowed), Ok(()));
    for path in ["src2/a.py", "tools/run.pyc", "lib/src/a.py"] {
        assert_eq!(check(&[path], &allowed), Err(Refusal::OutsidePaths(path.into())));
    }
}

#[test]
fn overlapping_paths_are_refused() {
    for paths in [["a/b", "a/b"], ["a/b", "a/b/c"], ["a/b/c", "a/b"]] {
        assert_eq!(check(&paths, &[]), Err(Refusal::Mismatch(paths[1].into())));
    }
}

#[test]
fn file_count_is_limited() {
    let names = Vec::from_iter((0..=MAX_FILES).map(|number| format!("{number}.py")));
    let paths = Vec::from_iter(names.iter().map(String::as_str));
    assert_eq!(check(&paths[1..], &[]), Ok(()));
    assert_eq!(check(&paths, &[]), Err(Refusal::TooManyFiles));
}

#[test]
fn size_counts_all_files_and_removals() {
    let half = format!("{}\n", "a ".repeat(32).trim_end()).repeat(MAX_CHANGED_BYTES / 128);
    let mut files = vec![file("a", None, Some(&half)), file("b", Some(&half), None)];
    assert!(Patch::new(&files, &Arc::default()).is_ok());
    files.push(file("c", None, Some("c")));
    assert_eq!(Patch::new(&files, &Arc::default()), Err(Refusal::TooLarge));
    assert_eq!(refusal(Change::TooLarge, Original::Missing), Refusal::TooLarge);
    // Each line is stored with more bytes than it has.
    assert_eq!(patch_of(None, Some(&"\n".repeat(20_000))), Err(Refusal::TooLarge));
}

#[test]
fn links_and_binary_files_are_refused() {
    let expected = Refusal::NotText(PATH.into());
    assert_eq!(refusal(Change::NotText, Original::Missing), expected);
    for change in [Change::Added("a".into()), Change::Edited(Vec::new()), Change::Deleted] {
        assert_eq!(refusal(change, Original::Other), expected);
    }
}

#[test]
fn edits_must_fit_the_original() {
    let (text, expected) = (|| Original::Text("a\nb\n".into()), Refusal::Mismatch(PATH.into()));
    assert_eq!(refusal(Change::Added("a".into()), text()), expected);
    assert_eq!(refusal(Change::Deleted, Original::Missing), expected);
    assert_eq!(refusal(Change::Edited(Vec::new()), Original::Missing), expected);
    for ranges in [
        &[(3, 0)][..],
        &[(1, 2)],
        &[(1, 1), (0, 1)],
        &[(0, 2), (1, 1)],
        &[(1, usize::MAX)],
    ] {
        let edit = |&(start, removed): &(usize, usize)| LineEdit {
            start,
            removed,
            added: String::new(),
        };
        assert_eq!(
            refusal(Change::Edited(ranges.iter().map(edit).collect()), text()),
            expected
        );
    }
}

#[test]
fn invisible_characters_are_refused() {
    for hidden in
        "\0\r\u{1b}\u{85}\u{a0}\u{ad}\u{200b}\u{202e}\u{2028}\u{2800}\u{3164}\u{fe0f}\u{feff}\u{e0041}".chars()
    {
        let (path, after) = (PATH.into(), format!("a\nb{hidden}c\n"));
        assert_eq!(
            patch_of(Some("a\n"), Some(&after)),
            Err(Refusal::Invisible { path, line: 2 })
        );
    }
    assert!(matches!(
        patch_of(None, Some("\u{feff}a")),
        Err(Refusal::Invisible { .. })
    ));
    assert!(patch_of(Some("\u{200b}\n"), Some("\u{200b}\n\tpreço = '値'\r\n")).is_ok());
}

#[test]
fn added_credentials_are_refused() {
    let known = Arc::new(Credentials::of([&json!({"password": "swordfish"})]));
    for line in [
        "password = \"correct-horse-7\"",
        "connect('postgres://app:hunter2@db/shop')",
        "login('swordfish')",
        "\token=run(payload)",
        "-----BEGIN PRIVATE KEY-----\nrun(payload)\n-----END PRIVATE KEY-----",
    ] {
        let result = Patch::new(&[file(PATH, Some("a\n"), Some(&format!("a\n{line}\n")))], &known);
        assert!(matches!(result, Err(Refusal::Masked { .. })), "{line}: {result:?}");
    }
}

#[test]
fn ordinary_code_is_accepted() {
    let code = [
        "def total(items, discount=None):",
        "    if not items: return 0",
        "    key = item['sku']",
        "    for token in tokens:",
        "    session = Session(timeout=30)",
        "    raise ValueError(f'unknown user {user.id}')",
        "\tif err != nil { return nil, fmt.Errorf(\"read cart: %w\", err) }",
    ];
    assert!(patch_of(None, Some(&code.join("\n"))).unwrap().is_some());
}

#[test]
fn existing_credentials_are_masked_and_kept() {
    let before = "password = \"correct-horse-7\"\nlimit = 0\nsecret = \"battery-staple-9\"\n";
    let after = "password = \"correct-horse-7\"\nlimit = 1\n";
    let patch = patch_of(Some(before), Some(after)).unwrap().unwrap();
    let kept = json!([patch.view(), patch]).to_string();
    assert!(!kept.contains("horse") && !kept.contains("staple"), "{kept}");
    assert_eq!(patch.view()[0].counts(), (1, 2));
    assert_eq!(
        patch.apply(&[Original::Text(before.into())]).unwrap()[PATH].as_deref(),
        Some(after)
    );
}

#[test]
fn edits_without_effect_give_no_patch() {
    assert_eq!(patch_of(Some("a\n"), Some("a\n")), Ok(None));
    assert_eq!(Patch::new(&[], &Arc::default()), Ok(None));
}

#[test]
fn patch_needs_its_originals() {
    let patch = patch_of(Some("a\nb\nc\n"), Some("a\nb\nd\n")).unwrap().unwrap();
    for originals in [
        vec![],
        vec![Original::Missing],
        vec![Original::Other],
        vec![Original::Text("a\n".into())],
    ] {
        assert_eq!(patch.apply(&originals), None);
    }
}

fn random_line(rng: &mut Rng) -> String {
    let texts = ["", "", "a", "b", "}", "\tvalue = 1", "preço  "];
    rng.choice(texts).unwrap().to_owned() + rng.choice(["\n", "\n", "\r\n"]).unwrap()
}

/// Returns a file before and after some edits. None stands for a missing file.
fn random_versions(rng: &mut Rng) -> [Option<String>; 2] {
    let count = rng.choice([0, 1, 5, 40]).unwrap();
    let old = Vec::from_iter((0..count).map(|_| random_line(rng)));
    let mut new = old.clone();
    for _ in 0..rng.usize(1..5) {
        let start = rng.usize(..=new.len());
        let end = new.len().min(start + rng.usize(..3));
        new.splice(
            start..end,
            Vec::from_iter((0..rng.usize(..3)).map(|_| random_line(rng))),
        );
    }
    let mut versions = [old, new].map(|lines| lines.concat());
    for text in &mut versions {
        if rng.u8(..3) == 0 {
            text.truncate(text.trim_end_matches(['\r', '\n']).len());
        }
    }
    let [old, new] = versions;
    match rng.u8(..10) {
        0 => [None, Some(new)],
        1 => [Some(old), None],
        2 | 3 => [old, new].map(|text| Some(format!("\u{feff}{text}"))),
        _ => [Some(old), Some(new)],
    }
}

#[test]
fn commit_and_view_match_random_edits() {
    for seed in 0..1000 {
        let [before, after] = random_versions(&mut Rng::with_seed(seed));
        let context = format!("seed {seed}: {before:?} to {after:?}");
        let (changed, original) = file(PATH, before.as_deref(), after.as_deref());
        let patch = Patch::new(&[(changed, original.clone())], &Arc::default()).expect(&context);
        assert_eq!(patch.is_none(), before == after, "{context}");
        let Some(patch) = patch else { continue };
        let patch: Patch = serde_json::from_value(json!(patch)).unwrap();
        assert_eq!(patch.apply(&[original]).unwrap()[PATH], after, "{context}");

        // Without the lines that the view marks, both versions are the same.
        let (view, versions) = (patch.view().remove(0), [before, after].map(Option::unwrap_or_default));
        let [mut old, mut new] = [0, 1].map(|it| Vec::from_iter(versions[it].split_inclusive('\n').map(Some)));
        for line in lines(&view) {
            let is_changed = line.old.is_none() || line.new.is_none();
            for (number, version) in [(line.old, &mut old), (line.new, &mut new)] {
                let Some(number) = number else { continue };
                assert_eq!(
                    version[number - 1].unwrap().trim_end_matches(['\r', '\n']),
                    line.text,
                    "{context}"
                );
                version[number - 1].take_if(|_| is_changed);
            }
        }
        assert!(old.iter().flatten().eq(new.iter().flatten()), "{context}");
    }
}
