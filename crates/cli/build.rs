//! Lets the linker fold identical functions in a release binary.
//!
//! Generic code compiles to the same instructions for many types. The flag is not in
//! `.cargo/config.toml`, because `cargo install --git` ignores that file, and GNU ld refuses it.

use std::{env, fs, path::PathBuf, process::Command};

const FOLD: &str = "-Wl,--icf=all";

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if variable("PROFILE") == "release" && can_link_with(FOLD) {
        println!("cargo::rustc-link-arg-bins={FOLD}");
    }
}

/// Links an empty program with the compiler, the linker and the flags of this build.
fn can_link_with(flag: &str) -> bool {
    let out = PathBuf::from(variable("OUT_DIR"));
    let source = out.join("empty.rs");
    if fs::write(&source, "fn main() {}").is_err() {
        return false;
    }
    let mut rustc = Command::new(variable("RUSTC"));
    rustc.arg(source).arg("--out-dir").arg(out);
    rustc.args(["--target", &variable("TARGET"), "-C", &format!("link-arg={flag}")]);
    let flags = variable("CARGO_ENCODED_RUSTFLAGS");
    rustc.args(flags.split('\x1f').filter(|flag| !flag.is_empty()));
    if let Ok(linker) = env::var("RUSTC_LINKER") {
        rustc.args(["-C", &format!("linker={linker}")]);
    }
    rustc.output().is_ok_and(|output| output.status.success())
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}
