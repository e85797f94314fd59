# shellcheck shell=bash disable=SC2034
# Sourced by the other scripts: versions and locations of the tools, and output helpers.
set -euo pipefail

# Without symbolic links, as in the paths that Cargo and Ruff print.
ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
cd "$ROOT"
# Without HOME, the tilde stands for the home folder of the account.
export HOME=${HOME:-~}

ACTIONLINT=1.7.12
# Only apt has Alertmanager, in one version per distribution: 0.25 in Debian 12.
ALERTMANAGER=apt
ARGO_CD=3.4.3
BINARYEN=132.0.0
CARGO_DENY=0.20.2
CLAUDE_CODE=2.1.358
CODEX=0.177.4
COREDNS=1.8.4
ESBUILD=0.28.2
ETCD=3.4.16
GITEA=1.25.5
GRPCURL=1.9.3
HELM=3.19.0
HELM_4=4.2.0
HELMFILE=1.5.2
KUBERNETES=1.34.3
KUSTOMIZE=5.8.1
LIBFUZZER_SYS=0.4.13
LIGHTHOUSE=13.9.1
LLAMA_CPP=9222
MAILPIT=1.30.1
# From apt, as Alertmanager: 1.5 in Debian 12.
NODE_EXPORTER=apt
VICTORIA_METRICS=apt
OXLINT=1.101.0
# The commit or tag from which the upgrade test starts. Move it after each release.
export PREVIOUS_RELEASE=9d5894268525b84b7e3a580f1e88495c9ac76175
PROMETHEUS=2.34.0
SHELLCHECK=0.11.0
# The programs come from apt. Raise these numbers after changing their installation in tools.sh.
SHOP_PROGRAMS=1
TICKET_PROGRAMS=1
SMOLLM=SmolLM2-135M-Instruct
STANDARD_WEBHOOKS=1.4.2
TRUNK=0.21.14
VALKEY=9.1.0
RUST=$(awk -F'"' '$1 ~ /^channel/ { print $2 }' rust-toolchain.toml)
# The command must have the same version as the crate.
WASM_BINDGEN=$(awk -F'"' '/^name = / { name = $2 } /^version = / && name == "wasm-bindgen" { print $2 }' Cargo.lock)

# Tools are shared by all checkouts of a user and keyed by version.
TOOLS=${XDG_CACHE_HOME:-$HOME/.cache}/opsdeck/tools
TARGET=${CARGO_TARGET_DIR:-target}
[[ $TARGET = /* ]] || TARGET=$ROOT/$TARGET
# Overrides `build.target-dir` of Cargo's configuration, so that the tests run the new binary.
export CARGO_BUILD_TARGET_DIR=$TARGET
SITE=${OPSDECK_SITE:-$ROOT/target/site}

# The exit status for a prerequisite that the scripts cannot install (EX_UNAVAILABLE of sysexits.h).
UNAVAILABLE=69

PATH=$TOOLS/bindgen-$WASM_BINDGEN/bin:$TOOLS/cargo-deny-$CARGO_DENY/bin:$TOOLS/binaryen-$BINARYEN/node_modules/.bin:$TOOLS/esbuild-$ESBUILD/node_modules/.bin:$PATH
PATH=$TOOLS/actionlint-$ACTIONLINT:$TOOLS/cluster-$KUBERNETES:$TOOLS/gitea-$GITEA:$TOOLS/helm-$HELM:$PATH
PATH=$TOOLS/grpcurl-$GRPCURL:$TOOLS/helmfile-$HELMFILE:$TOOLS/oxlint-$OXLINT/node_modules/.bin:$TOOLS/shellcheck-$SHELLCHECK:$PATH
export PATH=$TOOLS/trunk-$TRUNK:$PATH

say() { printf '%s\n' "== $*"; }

die() {
  printf '%s\n' "opsdeck: $*" >&2
  exit 1
}

has() { command -v "$1" >/dev/null; }

is_root() { [ "$(id -u)" = 0 ]; }

# Of the systems with apt, only Debian has Chromium as a package. Ubuntu has a snap.
is_debian() { has apt-get && grep -qsx ID=debian /etc/os-release; }

# Succeeds if a call of rustc would make rustup download the toolchain, which takes minutes.
lacks_toolchain() {
  [ -z "${RUSTUP_TOOLCHAIN:-}" ] && [ "$(command -v "${RUSTC:-rustc}")" -ef "$(command -v rustup)" ] &&
    [[ $(cd / && rustup toolchain list 2>/dev/null) != *"$RUST"* ]]
}

has_wasm_target() { [ -d "$("${RUSTC:-rustc}" --print sysroot)/lib/rustlib/wasm32-unknown-unknown" ]; }

has_rust_linters() { cargo fmt --version >/dev/null 2>&1 && cargo clippy --version >/dev/null 2>&1; }

# python_packages FILE: prints the folder for the packages of a requirements file. The name changes
# with the file and with the version of Python.
python_packages() {
  echo "$TOOLS/python-$({ cat "$1" && python3 --version; } | cksum | cut -d' ' -f1)"
}

needs_libraries() { [[ $(ldd "$1" 2>/dev/null) = *'=>'* ]]; }

# Prints the first browser that starts.
find_chromium() {
  local name playwright=${XDG_CACHE_HOME:-$HOME/.cache}/ms-playwright
  [ "$(uname)" != Darwin ] || playwright=$HOME/Library/Caches/ms-playwright
  # The headless shell opens pages about a third faster than the whole browser.
  for name in "${CHROMIUM:-chromium-headless-shell}" chromium google-chrome \
    "${PLAYWRIGHT_BROWSERS_PATH:-$playwright}"/chromium_headless_shell-*/*/*headless?shell \
    chromium-browser '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome'; do
    "$name" --version >/dev/null 2>&1 && command -v "$name" && return
    [ -z "${CHROMIUM:-}" ] || break
  done
  return 1
}
