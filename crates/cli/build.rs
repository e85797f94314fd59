//! Finds the commit for `--version`, and the linker flags that make a release binary smaller.
//!
//! The flags are not in `.cargo/config.toml`, because `cargo install --git` ignores that file, and
//! not every system supports them.

use std::{env, fs, path::PathBuf, process::Command};

const FLAGS: [&str; 2] = [
    // Generic code compiles to the same instructions for many types. GNU ld refuses this flag.
    "-Wl,--icf=all",
    // Before glibc 2.36, a program links with this flag, but does not start.
    "-Wl,-z,pack-relative-relocs",
];

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let is_release = variable("PROFILE") == "release";
    let version = variable("CARGO_PKG_VERSION");
    match commit(is_release) {
        Some(commit) => println!("cargo::rustc-env=OPSDECK_VERSION_TEXT={version} ({commit:.8})"),
        None => println!("cargo::rustc-env=OPSDECK_VERSION_TEXT={version}"),
    }
    if !is_release {
        return;
    }
    for flag in FLAGS {
        if works(flag) {
            println!("cargo::rustc-link-arg-bins={flag}");
        }
    }
}

/// The image is built without `.git`, so its commit comes from a variable.
fn commit(is_release: bool) -> Option<String> {
    println!("cargo::rerun-if-env-changed=OPSDECK_COMMIT");
    let given = variable("OPSDECK_COMMIT");
    if !given.is_empty() {
        return Some(given);
    }
    // A debug build would compile this crate and its tests again after each commit.
    if !is_release {
        return None;
    }
    // Unpacked sources can lie inside of another repository.
    if git(&["rev-parse", "--show-prefix"])? != "crates/cli/" {
        return None;
    }
    let reflog = git(&["rev-parse", "--git-path", "logs/HEAD"])?;
    println!("cargo::rerun-if-changed={reflog}");
    git(&["rev-parse", "--verify", "HEAD"])
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    if !output.status.success() {
        return None;
    }
    Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Links a small program with the compiler, the linker and the flags of this build, and runs it.
fn works(flag: &str) -> bool {
    let program = PathBuf::from(variable("OUT_DIR")).join("probe");
    let source = program.with_extension("rs");
    if fs::write(&source, "fn main() { println!(\"works\") }").is_err() {
        return false;
    }
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.arg(source).arg("-o").arg(&program);
    rustc.args(["--target", &variable("TARGET"), "-C", &format!("link-arg={flag}")]);
    let flags = variable("CARGO_ENCODED_RUSTFLAGS");
    rustc.args(flags.split('\x1f').filter(|flag| !flag.is_empty()));
    if let Ok(linker) = env::var("RUSTC_LINKER") {
        rustc.args(["-C", &format!("linker={linker}")]);
    }
    succeeds(&mut rustc) && succeeds(&mut Command::new(program))
}

fn succeeds(command: &mut Command) -> bool {
    command.output().is_ok_and(|output| output.status.success())
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}
