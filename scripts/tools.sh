#!/usr/bin/env bash
# Installs missing tools. `tools.sh rust` for the compiler, `build` for building, `test` for all tests,
# `cluster` for helm and a Kubernetes API server, `node` for a node, `deny` for the dependency check.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

CONDA_CLIENT=$(command -v micromamba || command -v conda || true)

require() {
  command -v "$1" >/dev/null || die "$1 is missing: $2"
}

as_root() {
  if [ "$(id -u)" = 0 ]; then
    "$@"
  elif command -v sudo >/dev/null; then
    sudo "$@"
  else
    die "root is needed for: $* (run it as root, or install sudo)"
  fi
}

# apt_install COMMAND[:PACKAGE]…: installs the packages of missing commands. By default, a package has
# the name of its command.
apt_install() {
  local missing=()
  for entry in "$@"; do command -v "${entry%:*}" >/dev/null || missing+=("${entry#*:}"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  command -v apt-get >/dev/null || die "missing: ${missing[*]}: install them with your system's package manager"
  say "Installing ${missing[*]}"
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -qq --yes --no-install-recommends "${missing[@]}" >/dev/null
}

# cached NAME DURATION COMMAND…: runs COMMAND with a new folder as its last argument and keeps the
# folder as $TOOLS/NAME. A lock and the final rename make parallel and interrupted runs safe.
cached() {
  local name=$1 duration=$2
  shift 2
  [ -d "$TOOLS/$name" ] && return
  mkdir -p "$TOOLS"
  (
    flock 9
    [ -d "$TOOLS/$name" ] && exit
    say "Installing $name (once, $duration)"
    unfinished=$(mktemp -d "$TOOLS/.$name.XXXXXX")
    trap 'rm -rf "$unfinished"' EXIT
    "$@" "$unfinished"
    chmod 755 "$unfinished"
    mv "$unfinished" "$TOOLS/$name"
  ) 9>"$TOOLS/.lock"
}

# install_crate NAME VERSION [FLAG…] ROOT. Without optimisation: the tools run for seconds, and
# compiling them takes half the time.
install_crate() {
  local name=$1 version=$2 root=${*: -1}
  env -u CARGO_TARGET_DIR -u RUSTFLAGS CARGO_PROFILE_DEV_DEBUG=0 \
    cargo install --quiet --debug "$name" --version "$version" "${@:3:$#-3}" --root "$root"
}

install_npm_package() {
  npm install --silent --no-save --no-audit --no-fund --prefix "$2" "$1"
}

install_python_packages() {
  PIP_ROOT_USER_ACTION=ignore python3 -m pip install --quiet --disable-pip-version-check --no-deps \
    --requirement "$1" --target "$2"
}

# install_conda_programs PACKAGE=VERSION… ROOT. Keeps only the programs: they are written in Go and
# need no libraries of the conda environment.
install_conda_programs() {
  local root=${*: -1}
  [ -n "$CONDA_CLIENT" ] || die "micromamba is missing: install it, or conda, to download ${*:1:$#-1}"
  "$CONDA_CLIENT" create --quiet --yes --no-deps --override-channels --channel conda-forge \
    --prefix "$root/environment" "${@:1:$#-1}"
  mv "$root"/environment/bin/* "$root"
  rm -rf "$root/environment"
}

for_rust() {
  require cargo "install Rust $RUST from https://rustup.rs"
  if ! [ -d "$(rustc --print sysroot 2>/dev/null)/lib/rustlib/wasm32-unknown-unknown" ]; then
    require rustup "install it from https://rustup.rs, or install Rust's target wasm32-unknown-unknown"
    say "Installing Rust $RUST for WebAssembly (about 1 minute)"
    rustup toolchain install "$RUST" --no-self-update --profile minimal --component rustfmt,clippy \
      --target wasm32-unknown-unknown
  fi
}

for_build() {
  for_rust
  require cc "install a C compiler, on Debian: apt-get install build-essential"
  require node "install Node.js 20 or newer"
  require npm "install npm, which comes with Node.js"
  [ "$(node -p 'parseInt(process.versions.node)')" -ge 20 ] || die "Node.js $(node -v) is too old: install 20 or newer"
  # Without --locked: the lock file of this release names a yanked version.
  cached "wasm-bindgen-$WASM_BINDGEN" "about 1 minute" \
    install_crate wasm-bindgen-cli "$WASM_BINDGEN" --no-default-features --bin wasm-bindgen
  cached "binaryen-$BINARYEN" "a few seconds" install_npm_package "binaryen@$BINARYEN"
  cached "esbuild-$ESBUILD" "a few seconds" install_npm_package "esbuild@$ESBUILD"
}

for_test() {
  for_build
  [ -x "${CHROMIUM:-/usr/bin/chromium}" ] || apt_install chromium
  apt_install shellcheck python3
  python3 -m pip --version >/dev/null 2>&1 || apt_install python3-pip
  cached "contract-$CONTRACT" "about 1 minute" install_python_packages contract/requirements.txt
  if ! cmp -s end2end/package-lock.json end2end/node_modules/.installed; then
    say "Installing the packages of the browser tests"
    npm ci --silent --no-audit --no-fund --prefix end2end
    cp end2end/package-lock.json end2end/node_modules/.installed
  fi
  if [ -n "$CONDA_CLIENT" ] || [ "${CI:-}" = true ]; then
    for_cluster
    cached "actionlint-$ACTIONLINT" "a few seconds" install_conda_programs "actionlint=$ACTIONLINT"
  else
    say "SKIPPING the installation of Kubernetes, helm and actionlint: install micromamba or conda"
  fi
}

for_cluster() {
  cached "cluster-$KUBERNETES" "a few seconds" install_conda_programs \
    kubernetes-{client,node,server}"=$KUBERNETES" "etcd=$ETCD" "coredns=$COREDNS"
  cached "helm-$HELM" "a few seconds" install_conda_programs "kubernetes-helm=$HELM"
}

for_node() {
  for_cluster
  apt_install busybox containerd openssl runc ip:iproute2 nft:nftables strip:binutils \
    /usr/lib/cni/bridge:containernetworking-plugins
}

for_deny() {
  require cargo "install Rust $RUST from https://rustup.rs"
  cached "cargo-deny-$CARGO_DENY" "about 3 minutes" install_crate cargo-deny "$CARGO_DENY" --locked
}

case ${1:-} in
  rust | build | test | deny | cluster | node) "for_$1" ;;
  *) die "usage: tools.sh rust|build|test|deny|cluster|node" ;;
esac
