//! Gives the linker the flags that make a release binary smaller, where they work.
//!
//! They are not in `.cargo/config.toml`, because `cargo install --git` ignores that file, and not
//! every system supports them.

use std::{env, fs, path::PathBuf, process::Command};

const FLAGS: [&str; 2] = [
    // Generic code compiles to the same instructions for many types. GNU ld refuses this flag.
    "-Wl,--icf=all",
    // Before glibc 2.36, a program links with this flag, but does not start.
    "-Wl,-z,pack-relative-relocs",
];

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    if variable("PROFILE") != "release" {
        return;
    }
    for flag in FLAGS {
        if works(flag) {
            println!("cargo::rustc-link-arg-bins={flag}");
        }
    }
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
