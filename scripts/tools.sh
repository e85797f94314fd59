#!/usr/bin/env bash
# tools.sh GROUP…: checks the groups with prerequisites.sh, and installs their missing tools. It
# never calls sudo, because a stage in the background cannot ask for a password.
# Only root uses apt.
#
# The groups `rust`, `dev_bundle` and `build` also run on macOS: use only Bash 3.2 and POSIX tools.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

CONDA_CLIENT=$(command -v micromamba || command -v conda || true)

# apt_install COMMAND[:PACKAGE]…: installs the packages of missing commands. By default, a package has
# the name of its command.
apt_install() {
  local missing=()
  for entry in "$@"; do has "${entry%:*}" || missing+=("${entry#*:}"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  apt-get update -qq
  say "Installing ${missing[*]}"
  DEBIAN_FRONTEND=noninteractive apt-get install -qq --yes --no-install-recommends "${missing[@]}" >/dev/null
}

# cached NAME COMMAND…: runs COMMAND with a new folder as its last argument and keeps the folder as
# $TOOLS/NAME. The final rename makes parallel and interrupted runs safe.
cached() {
  local name=$1
  shift
  [ ! -d "$TOOLS/$name" ] || return 0
  mkdir -p "$TOOLS"
  (
    say "Installing $name"
    unfinished=$(mktemp -d "$TOOLS/.$name.XXXXXX")
    trap 'rm -rf "$unfinished"' EXIT
    "$@" "$unfinished"
    chmod 755 "$unfinished"
    [ -d "$TOOLS/$name" ] || mv "$unfinished" "$TOOLS/$name"
  )
}

# install_crate ARGUMENT… ROOT. Without optimization: the tools run for seconds, and compiling them
# takes half the time. The settings of a calling build do not apply to the tools.
install_crate() {
  local root=${*: -1}
  env -u CARGO_TARGET_DIR -u CARGO_BUILD_TARGET -u CARGO_BUILD_TARGET_DIR -u CARGO_BUILD_RUSTFLAGS \
    -u CARGO_ENCODED_RUSTFLAGS -u RUSTFLAGS -u RUSTC_WORKSPACE_WRAPPER CARGO_PROFILE_DEV_DEBUG=0 \
    CARGO_PROFILE_DEV_DEBUG_ASSERTIONS=false CARGO_INCREMENTAL=0 PATH="$root/bin:$PATH" \
    "${CARGO:-cargo}" install --debug "${@:1:$#-1}" --root "$root" --target-dir "$root/target"
  rm -rf "$root/target"
}

# unpack_apt_package PACKAGE ROOT. An installation would also start the service of the package.
unpack_apt_package() {
  apt-get update -qq
  (cd "$2" && apt-get download -qq "$1" && dpkg-deb --extract ./*.deb . && rm ./*.deb)
}

install_npm_package() {
  npm install --loglevel=error --no-save --no-audit --no-fund --prefix "$2" "$1"
}

# The tests import few of the modules, so compiling all would take longer than it saves. Two common
# settings of pip would refuse --target.
install_python_packages() {
  PIP_ROOT_USER_ACTION=ignore PIP_USER=0 PIP_REQUIRE_VIRTUALENV=0 python3 -m pip install --quiet --no-input \
    --disable-pip-version-check --no-deps --no-compile --requirement "$1" --target "$2"
}

# install_conda_programs PACKAGE=VERSION… ROOT. Keeps only the programs: they need no libraries
# of the conda environment.
install_conda_programs() {
  local root=${*: -1}
  "$CONDA_CLIENT" create --quiet --yes --no-deps --override-channels --channel conda-forge \
    --prefix "$root/environment" "${@:1:$#-1}"
  mv "$root"/environment/bin/* "$root"
  rm -rf "$root/environment"
}

# from_conda NAME PACKAGE=VERSION…: installs programs from conda-forge as $TOOLS/NAME.
from_conda() { cached "$1" install_conda_programs "${@:2}"; }

# program_from_conda COMMAND VERSION [PACKAGE]. Without a conda client, any installed version will do.
program_from_conda() {
  if [ -z "$CONDA_CLIENT" ] && has "$1"; then return; fi
  from_conda "$1-$2" "${3:-$1}=$2"
}

# from_pypi FILE: installs the packages of a requirements file.
from_pypi() {
  local folder
  folder=$(python_packages "$1")
  cached "${folder##*/}" install_python_packages "$1"
}

for_rust() {
  if lacks_toolchain; then
    say "Installing Rust $RUST"
    rustup toolchain install "$RUST" --no-self-update --profile minimal --component rustfmt,clippy \
      --target wasm32-unknown-unknown
  fi
  # The active toolchain can differ from rust-toolchain.toml, because `cargo install` ignores that file.
  if ! has_wasm_target; then
    say "Installing Rust's target for WebAssembly"
    rustup target add wasm32-unknown-unknown
  fi
}

for_lint_rust() {
  for_rust
  has_rust_linters || rustup component add rustfmt clippy
}

for_dev_bundle() {
  for_rust
  cached "bindgen-$WASM_BINDGEN" install_crate --locked --path scripts/bindgen
  cached "esbuild-$ESBUILD" install_npm_package "esbuild@$ESBUILD"
}

for_build() {
  for_dev_bundle
  cached "binaryen-$BINARYEN" install_npm_package "binaryen@$BINARYEN"
}

install_end2end_packages() {
  cmp -s end2end/package-lock.json end2end/node_modules/.installed && return
  say "Installing the packages of the browser tests"
  npm ci --loglevel=error --no-audit --no-fund --prefix end2end
  cp end2end/package-lock.json end2end/node_modules/.installed
}

for_browser() {
  install_end2end_packages
  find_chromium >/dev/null || apt_install chromium-headless-shell
}

for_lint_js() {
  install_end2end_packages
  cached "oxlint-$OXLINT" install_npm_package "oxlint@$OXLINT"
}

for_lint_python() { from_pypi scripts/lint-requirements.txt; }

for_contract() { from_pypi contract/requirements.txt; }

for_agents() { from_pypi contract/agents-requirements.txt; }

for_shellcheck() { program_from_conda shellcheck "$SHELLCHECK"; }

for_actionlint() { program_from_conda actionlint "$ACTIONLINT"; }

for_helm() { program_from_conda helm "$HELM" kubernetes-helm; }

for_trunk() { program_from_conda trunk "$TRUNK"; }

for_cluster() {
  from_conda "cluster-$KUBERNETES" kubernetes-{client,node,server}"=$KUBERNETES" "etcd=$ETCD" "coredns=$COREDNS"
  for_helm
  from_conda "helm-$HELM_4" "kubernetes-helm=$HELM_4"
  from_conda "kustomize-$KUSTOMIZE" "kustomize=$KUSTOMIZE"
  program_from_conda gitea "$GITEA"
  program_from_conda grpcurl "$GRPCURL"
}

# install_argo_cd ROOT. The package of the command also has the controllers.
install_argo_cd() {
  "$CONDA_CLIENT" create --quiet --yes --override-channels --channel conda-forge --prefix "$1/environment" \
    "argocd-cli=$ARGO_CD" "valkey-server=$VALKEY"
  # Argo CD's image has this script. It prints nothing for an unsigned commit.
  echo '#!/bin/sh' >"$1/environment/bin/git-verify-wrapper.sh"
  chmod 755 "$1/environment/bin/git-verify-wrapper.sh"
}

for_argo_cd() { cached "argo-cd-$ARGO_CD" install_argo_cd; }

for_alerting() {
  from_conda "mailpit-$MAILPIT" "mailpit=$MAILPIT"
  from_conda "prometheus-$PROMETHEUS" "prometheus=$PROMETHEUS"
  cached "standardwebhooks-$STANDARD_WEBHOOKS" install_npm_package "standardwebhooks@$STANDARD_WEBHOOKS"
  cached "victoria-metrics-$VICTORIA_METRICS" unpack_apt_package victoria-metrics
  cached "node-exporter-$NODE_EXPORTER" unpack_apt_package prometheus-node-exporter
  cached "alertmanager-$ALERTMANAGER" unpack_apt_package prometheus-alertmanager
  # This build of Alertmanager reads its templates only from their installed place.
  local templates=/usr/share/prometheus/alertmanager
  [ -f $templates/default.tmpl ] ||
    install -D --mode 644 --target-directory $templates "$TOOLS/alertmanager-$ALERTMANAGER$templates"/*.tmpl
}

# install_llama ROOT. The server needs the libraries of its conda environment.
install_llama() {
  "$CONDA_CLIENT" create --quiet --yes --override-channels --channel conda-forge --prefix "$1/environment" \
    "llama.cpp=$LLAMA_CPP=cpu*"
}

install_test_model() {
  from_pypi scripts/model-requirements.txt
  PYTHONPATH=$(python_packages scripts/model-requirements.txt) HF_HUB_DISABLE_PROGRESS_BARS=1 \
    python3 scripts/test-model.py "HuggingFaceTB/$SMOLLM" "$1" ||
    die "cannot download $SMOLLM: check the access to huggingface.co"
}

for_model() {
  cached "llama-$LLAMA_CPP" install_llama
  cached "model-$SMOLLM" install_test_model
}

# unpack_system ROOT PACKAGE…: unpacks a small Debian system with Python for an image.
unpack_system() {
  local packages=(base-files coreutils dash "${@:2}")
  apt-get update -qq
  mkdir -p "$1/apt/archives/partial"
  # With an empty list of installed packages, apt also downloads all dependencies.
  apt-get install -qq --yes --download-only --no-install-recommends -o Dir::State::status=/dev/null \
    -o Dir::Cache="$1/apt" -o APT::Sandbox::User=root "${packages[@]}" >/dev/null
  for package in "$1"/apt/archives/*.deb; do
    dpkg-deb --fsys-tarfile "$package" | tar --extract --keep-directory-symlink --directory "$1"
  done
  rm -rf "$1"/apt "$1"/usr/share/{doc,i18n,locale,man,perl} "$1"/usr/lib/*/{libLLVM*,libz3*,gconv,perl} \
    "$1"/usr/lib/postgresql/*/lib/{bitcode,llvmjit*}
  printf '%s\n' root:x:0:0::/:/bin/sh nobody:x:65534:65534::/:/bin/sh postgres:x:999:999::/:/bin/sh >"$1/etc/passwd"
  printf '%s\n' root:x:0: nogroup:x:65534: postgres:x:999: >"$1/etc/group"
  # Otherwise, each pod compiles the libraries when it starts.
  chroot "$1" /usr/bin/python3 -m compileall -qq /usr/lib
}

install_shop_programs() {
  unpack_system "$1" gunicorn nginx postgresql python3-psycopg2 python3-redis redis-server
  ln --symbolic --relative "$1"/usr/lib/postgresql/*/bin/{initdb,postgres,psql} "$1/usr/sbin"
}

install_ticket_programs() {
  unpack_system "$1" beanstalkd haproxy lighttpd memcached mosquitto nats-server python3-paho-mqtt python3-pymemcache
}

for_node() {
  for_cluster
  program_from_conda helmfile "$HELMFILE"
  cached "shop-$SHOP_PROGRAMS" install_shop_programs
  [ "${OPSDECK_FAULT_SET:-}" != tickets ] || cached "tickets-$TICKET_PROGRAMS" install_ticket_programs
  apt_install busybox containerd openssl runc ip:iproute2 nft:nftables strip:binutils \
    /usr/lib/cni/bridge:containernetworking-plugins
}

for_coding_agents() {
  cached "claude-code-$CLAUDE_CODE" install_npm_package "@anthropic-ai/claude-code@$CLAUDE_CODE"
  cached "codex-$CODEX" install_npm_package "@openai/codex@$CODEX"
}

# build_previous_release ROOT. Without the dashboard, because the upgrade test uses only the API.
build_previous_release() {
  git archive --prefix source/ "$PREVIOUS_RELEASE" | tar --extract --directory "$1"
  (cd "$1/source" && OPSDECK_EMBED_BUNDLE=false CARGO_INCREMENTAL=0 \
    "${CARGO:-cargo}" build --locked --package opsdeck --target-dir target)
  mv "$1/source/target/debug/opsdeck" "$1"
  rm -rf "$1/source"
}

for_previous_release() {
  [ -z "${OPSDECK_PREVIOUS_BIN:-}" ] || return 0
  for_rust
  cached "opsdeck-$PREVIOUS_RELEASE" build_previous_release
}

# install_libfuzzer ROOT. As a dependency of the workspace, libfuzzer-sys would enable a feature of
# the crate cc, and so compile most other dependencies again.
install_libfuzzer() {
  printf '%s\n' '[workspace]' '[package]' 'name = "tool"' 'edition = "2024"' '[lib]' 'path = "lib.rs"' \
    '[dependencies]' "libfuzzer-sys = '=$LIBFUZZER_SYS'" >"$1/Cargo.toml"
  touch "$1/lib.rs"
  "${CARGO:-cargo}" build --quiet --release --manifest-path "$1/Cargo.toml" --target-dir "$1/target"
  mv "$1"/target/release/build/*/*/out/*.{rlib,rmeta} "$1"
  mv "$1"/liblibfuzzer_sys-*.rlib "$1/liblibfuzzer_sys.rlib"
  rm -rf "$1/target"
}

for_fuzz() {
  for_rust
  cached "libfuzzer-$LIBFUZZER_SYS-$RUST" install_libfuzzer
}

for_deny() {
  for_rust
  cached "cargo-deny-$CARGO_DENY" install_crate cargo-deny --version "$CARGO_DENY" --locked
}

[ $# -gt 0 ] || die "usage: tools.sh $(compgen -A function for_ | cut -c 5- | paste -s -d '|' -)…"
scripts/prerequisites.sh "$@"
for group in "$@"; do
  # Some groups have only prerequisites.
  if declare -F "for_$group" >/dev/null; then "for_$group"; fi
done
