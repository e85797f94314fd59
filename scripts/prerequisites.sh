#!/usr/bin/env bash
# prerequisites.sh GROUP…: checks all that the groups of tools.sh need and cannot install. Lists
# everything that is missing in one message, with the commands that install it. Downloads nothing.
#
# Also runs on macOS: use only Bash 3.2 and POSIX tools.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

# The size of the target folder after each command, with room for the tools and the linker.
RUN_DISK_GB=4
TEST_DISK_GB=7

INSTALL_CONDA='bash <(curl -fsSL https://micro.mamba.pm/install.sh)'
INSTALL_NODEJS='curl -fsSL https://raw.githubusercontent.com/nvm-sh/nvm/v0.40.3/install.sh | bash && . ~/.nvm/nvm.sh && nvm install 26'
# shellcheck disable=SC2016 # The user's shell expands it.
INSTALL_PYTHON='curl -fsSL https://astral.sh/uv/install.sh | sh && export PATH="$HOME/.local/bin:$PATH" && uv python install --default 3.15'
INSTALL_RUST='curl -fsSL https://sh.rustup.rs | sh -s -- -y && . ~/.cargo/env'

NPM_CACHE=${npm_config_cache:-${NPM_CONFIG_CACHE:-$HOME/.npm}}

checked=' ' report=''

# --- Helpers

# missing PROBLEM REMEDY…: adds an entry to the report, once.
missing() {
  # A remedy that downloads an installer needs curl.
  [[ $2 != *'curl -'* ]] || check curl
  [[ $report = *"- $1"$'\n'* ]] || report+="- $1"$'\n'$(printf '    %s\n' "${@:2}")$'\n'
}

check() {
  local group
  for group in "$@"; do
    [[ $checked != *" $group "* ]] || continue
    checked+="$group "
    declare -F "check_$group" >/dev/null || die "unknown group $group: see scripts/prerequisites.sh"
    "check_$group"
  done
}

# at_least VERSION MAJOR.MINOR
at_least() {
  awk -v found="$1" -v wanted="$2" 'BEGIN {
    split(found, f, "."); split(wanted, w, ".")
    exit !(f[1] * 1000 + f[2] >= w[1] * 1000 + w[2])
  }'
}

# package_command PACKAGE [NAME_FOR_APT]: prints the command that installs a package of the system.
package_command() {
  local sudo='sudo '
  ! is_root || sudo=''
  if has apt-get; then
    echo "${sudo}apt-get update && ${sudo}apt-get install ${2:-$1}"
  elif has dnf; then
    echo "${sudo}dnf install $1"
  elif has pacman; then
    echo "${sudo}pacman -S $1"
  elif has brew; then
    echo "brew install $1"
  else
    echo "Install $1 with your system's package manager."
  fi
}

# program COMMAND [PACKAGE]
program() { has "$1" || missing "$1 is not installed." "$(package_command "${2:-$1}")"; }

# Prints the path, or its nearest parent that exists.
existing_part() {
  local path=$1
  until [ -e "$path" ] || [ -L "$path" ]; do path=$(dirname "$path"); done
  echo "$path"
}

# writable FOLDER [VARIABLE]. The variable moves the folder.
writable() {
  local path remedy='Make it writable.'
  path=$(existing_part "$1")
  [ -z "${2:-}" ] || remedy="Make it writable, or choose another folder: export $2=FOLDER"
  { [ -d "$path" ] && [ -w "$path" ]; } || missing "$1 is not writable." "$remedy"
}

# free_disk FOLDER GB VARIABLE. Subtracts the folder's present size, but always requires 1 GB.
free_disk() {
  local gb=$((1024 * 1024)) free used wanted
  free=$(df -Pk "$(existing_part "$1")" 2>/dev/null | awk 'NR == 2 { print $4 }') || return 0
  [ "$free" -lt $(($2 * gb)) ] || return 0
  used=$(du -sk "$1/" 2>/dev/null | cut -f1) || true
  wanted=$(($2 * gb - ${used:-0}))
  [ $wanted -ge $gb ] || wanted=$gb
  [ "$free" -ge $wanted ] || missing "$1 needs $((wanted / 1024)) MB of free disk space, and has $((free / 1024)) MB." \
    "Free some space, or choose another disk: export $3=FOLDER"
}

# --- Needed by several groups

check_run_disk() { free_disk "$TARGET" $RUN_DISK_GB CARGO_TARGET_DIR; }

check_test_disk() { free_disk "$TARGET" $TEST_DISK_GB CARGO_TARGET_DIR; }

# Not part of `rust`, because `cargo install` can build from sources that are read-only.
check_checkout() {
  local path crates=${CARGO_HOME:-$HOME/.cargo}/registry
  writable "$ROOT/target"
  # A run as root leaves such files.
  for path in "$ROOT"/{.passed-stages,end2end/{node_modules,test-results},target/{ruff,site,test}} \
    "$TARGET"/{debug,wasm32-unknown-unknown} "$crates"/{cache,index,src} "$NPM_CACHE/_cacache"; do
    [ ! -e "$path" ] || [ -w "$path" ] ||
      missing "An earlier run has left files of another user in ${path%/*}." "sudo chown -R $(id -u) '${path%/*}'"
  done
  writable "$TARGET" CARGO_TARGET_DIR
  writable "$crates" CARGO_HOME
  [ -d "${TMPDIR:-/tmp}" ] || missing "The temporary folder ${TMPDIR:-/tmp} does not exist." "Create it, or: export TMPDIR=FOLDER"
  writable "${TMPDIR:-/tmp}" TMPDIR
  free_disk "$crates" 1 CARGO_HOME
  free_disk "$TOOLS" 1 XDG_CACHE_HOME
}

check_cache() { writable "$TOOLS" XDG_CACHE_HOME; }

check_curl() { program curl; }

check_git() { program git; }

check_root() { is_root || missing "Some stages need root." "sudo --preserve-env env \"PATH=\$PATH\" \"HOME=\$HOME\" make …"; }

check_apt() {
  check root
  has apt-get || missing "Some stages install programs with apt." "Run them on Debian or Ubuntu."
}

check_conda() {
  check cache
  has micromamba || has conda || missing "Neither micromamba nor conda is installed." "$INSTALL_CONDA"
}

check_nodejs() {
  local version
  check cache
  writable "$NPM_CACHE" npm_config_cache
  version=$(node --version 2>/dev/null) || version=''
  if ! at_least "${version#v}" 26.0; then
    missing "Node.js must be 26 or newer. Found: ${version:-none}." "$INSTALL_NODEJS"
  else
    program npm
  fi
}

check_python() {
  local version
  version=$(python3 --version 2>/dev/null) || version=''
  at_least "${version#Python }" 3.15 || missing "python3 must be 3.15 or newer. Found: ${version:-none}." "$INSTALL_PYTHON"
}

check_pip() {
  check cache python
  ! has python3 || python3 -c 'import pip' 2>/dev/null ||
    missing "python3 has no pip." "python3 -m ensurepip" "On Debian and Ubuntu: sudo apt-get install python3-pip"
}

# --- The groups of tools.sh

check_rust() {
  local version install_cc install_rust=$INSTALL_RUST
  install_cc=$(package_command gcc build-essential)
  [ "$(uname)" != Darwin ] || install_cc='xcode-select --install'
  # The command can exist without the headers, and macOS has it even without a compiler.
  cc -E - <<<'#include <stdio.h>' >/dev/null 2>&1 || missing "No C compiler with its headers is installed." "$install_cc"

  if lacks_toolchain; then
    from_rustup "the toolchain $RUST"
    return
  fi
  version=$("${RUSTC:-rustc}" --version 2>/dev/null | cut -d' ' -f2) || version=''
  if ! has "${CARGO:-cargo}" || ! at_least "$version" "$RUST"; then
    [ -z "${RUSTUP_TOOLCHAIN:-}" ] || install_rust="rustup toolchain install $RUST && export RUSTUP_TOOLCHAIN=$RUST"
    missing "Rust must be $RUST or newer, with Cargo. Found: ${version:-none}." "$install_rust"
  elif ! has_wasm_target; then
    from_rustup "the target wasm32-unknown-unknown"
  fi
}

# from_rustup PART: checks that tools.sh can add a missing part to the toolchain.
from_rustup() {
  if has rustup; then
    writable "${RUSTUP_HOME:-$HOME/.rustup}" RUSTUP_HOME
  else
    missing "Rust lacks $1." "$INSTALL_RUST"
  fi
}

check_lint_rust() {
  check rust
  ! has cargo || lacks_toolchain || has_rust_linters || from_rustup "rustfmt or Clippy"
}

# The programs that the Rust tests start.
check_rust_tests() {
  check rust curl python
  program openssl
  [ "$(uname)" != Linux ] || program prlimit util-linux
}

check_browser() {
  local playwright remedies=()
  check nodejs
  ! find_chromium >/dev/null || return 0
  playwright="npx --yes playwright@$(awk -F'"' '$2 == "@playwright/test" { print $4 }' end2end/package.json)"
  if [ -n "${CHROMIUM:-}" ]; then
    missing "CHROMIUM=$CHROMIUM does not start." "Correct the variable, or unset it."
  elif ! is_root || ! is_debian; then
    ! is_debian || remedies+=("$(package_command chromium '--no-install-recommends chromium-headless-shell')")
    missing "Chromium or Chrome is not installed, or does not start." ${remedies[@]+"${remedies[@]}"} \
      "Without root: $playwright install --only-shell chromium" \
      "If that one lacks libraries: $playwright install-deps chromium" "If you have one elsewhere: export CHROMIUM=PATH"
  fi
}

check_in_pod() {
  check root
  ! is_root || unshare --mount true 2>/dev/null ||
    missing "A simulated pod needs a mount namespace." "Use a virtual machine or a privileged container."
}

check_node() {
  local remedy='Use a Linux virtual machine or a privileged container.'
  check apt cluster curl
  [ -d /proc/sys/net/bridge ] || missing "The node needs a kernel module." "sudo modprobe br_netfilter"
  is_root || return 0
  unshare --net --mount --pid --mount-proc --kill-child true 2>/dev/null ||
    missing "The node needs the permission to create Linux namespaces." "$remedy"
  [ -w /sys/fs/cgroup/cgroup.procs ] || [ -w /sys/fs/cgroup/memory/cgroup.procs ] ||
    missing "The node needs writable cgroups in /sys/fs/cgroup." "$remedy"
}

check_previous_release() {
  [ -z "${OPSDECK_PREVIOUS_BIN:-}" ] || return 0
  check rust cache git
  git cat-file -e "$PREVIOUS_RELEASE" 2>/dev/null || missing "Git lacks $PREVIOUS_RELEASE." "git fetch --unshallow --tags"
}

check_trunk() {
  check dev_bundle curl
  has trunk || has micromamba || has conda ||
    missing "Trunk is not installed." "cargo install --locked trunk@$TRUNK" "With micromamba or conda, it is installed for you."
}

check_fuzz() {
  check rust cache
  program c++ g++
}

check_actionlint() { has actionlint || check conda; }
check_agents() { check pip curl; }
check_alerting() { check apt conda nodejs; }
check_argo_cd() { check conda; }
check_build() { check dev_bundle; }
check_cluster() { check conda git; }
check_coding_agents() { check nodejs; }
check_contract() { check pip curl; }
check_deny() { check rust cache; }
check_dev_bundle() { check rust nodejs; }
check_helm() { has helm || check conda; }
check_lint_js() { check nodejs; }
check_lint_python() { check pip; }
check_model() { check conda pip; }
check_shellcheck() { has shellcheck || check conda; }

check "$@"
if [ -n "$report" ]; then
  printf 'opsdeck: prerequisites are missing. Fix these, and run the command again:\n\n%s\n' "$report" >&2
  exit $UNAVAILABLE
fi
