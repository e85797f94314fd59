//! Checks that only `WorkloadKind` knows the kinds of workload.

use crate::{compatibility::repository_path, links::files_below};
use regex::Regex;
use std::{fs, path::Path};

/// Other kinds are also ordinary words, or the default where no kind is given.
const LITERALS: [&str; 2] = [r#""StatefulSet""#, r#""DaemonSet""#];
const ALLOWED_FILES: [&str; 2] = [
    "crates/api/src/workload_kind.rs",
    // The operator defines the values of its custom resources.
    "crates/resources/src/vocabulary.rs",
];
const TEST_CRATES: [&str; 3] = ["crates/fuzz", "crates/system-tests", "crates/testkit"];

fn is_product_code(path: &Path) -> bool {
    let is_test = path.iter().any(|part| part == "tests" || part == "tests.rs")
        || TEST_CRATES.iter().any(|folder| path.starts_with(folder));
    !is_test && path.extension().is_some_and(|extension| extension == "rs")
}

#[test]
fn only_workload_kind_has_the_literals() {
    let inline_tests = Regex::new(r"(?m)^#\[cfg\(test\)\]\n(pub\S* )?mod \w+ \{").unwrap();
    let mut checked_files = 0;
    let mut found = Vec::new();
    for folder in ["app", "crates", "server"] {
        let root = repository_path(folder);
        for file in files_below(&root) {
            let path = Path::new(folder).join(file.strip_prefix(&root).unwrap());
            if !is_product_code(&path) || ALLOWED_FILES.iter().any(|allowed| path == Path::new(allowed)) {
                continue;
            }
            checked_files += 1;
            let text = fs::read_to_string(&file).unwrap();
            let code = inline_tests.split(&text).next().unwrap_or_default();
            for (index, line) in code.lines().enumerate() {
                if LITERALS.iter().any(|literal| line.contains(literal)) {
                    found.push(format!("{}:{}", path.display(), index + 1));
                }
            }
        }
    }
    assert!(checked_files > 100, "the sources were not found");
    assert!(
        found.is_empty(),
        "use a property or a variant of WorkloadKind in {found:#?}"
    );
}
