//! Builds the browser bundle, so that the binary is complete wherever it is installed.
//!
//! Debug builds in a checkout read `target/site` at run time instead: an edit of the dashboard then
//! needs no new server.

use std::{
    env,
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

/// Set to `false` in `.cargo/config.toml`, which `cargo install --git` does not read.
const EMBED: &str = "OPSDECK_EMBED_BUNDLE";
/// Relative to the root of the workspace.
const INPUTS: [&str; 8] = [
    "Cargo.lock",
    "Cargo.toml",
    "app",
    "crates/api",
    "crates/macros",
    "public",
    "scripts",
    "style",
];

fn main() -> ExitCode {
    println!("cargo::rustc-check-cfg=cfg(embedded_bundle)");
    println!("cargo::rerun-if-env-changed={EMBED}");
    println!("cargo::rerun-if-changed=build.rs");
    if variable("PROFILE") == "debug" && variable(EMBED) == "false" {
        return ExitCode::SUCCESS;
    }
    println!("cargo::rustc-cfg=embedded_bundle");
    for input in INPUTS {
        println!("cargo::rerun-if-changed=../{input}");
    }
    match build_bundle(&PathBuf::from(variable("OUT_DIR"))) {
        Ok(()) => ExitCode::SUCCESS,
        Err(reason) => {
            eprintln!(
                "Cannot build the dashboard: {reason}.\nIt needs Bash, Node.js 26 or newer with npm, and Rust's \
                 WebAssembly target (rustup target add wasm32-unknown-unknown)."
            );
            ExitCode::FAILURE
        }
    }
}

fn build_bundle(out: &Path) -> Result<(), String> {
    // Hydration needs the setting of the server. Its other flags, such as a target CPU, do not
    // apply to WebAssembly.
    let erases_components = env::var_os("CARGO_CFG_ERASE_COMPONENTS").is_some();
    let status = Command::new("bash")
        .args(["../scripts/bundle.sh", "wasm-release"])
        .env("OPSDECK_SITE", out.join("site"))
        // The outer build holds the lock of its own target directory.
        .env("CARGO_TARGET_DIR", out.join("target"))
        .env(
            "CARGO_ENCODED_RUSTFLAGS",
            if erases_components {
                "--cfg=erase_components"
            } else {
                ""
            },
        )
        .env_remove("RUSTC_WORKSPACE_WRAPPER")
        .status()
        .map_err(|error| format!("bash cannot be started: {error}"))?;
    if status.success() {
        Ok(())
    } else {
        Err("scripts/bundle.sh has failed, see above".into())
    }
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}
