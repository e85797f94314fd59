# shellcheck shell=bash disable=SC2154 # test.sh sets $arguments, $log and $stage.
# Sourced by test.sh: the stages. Each is a function, and has an entry in `tools_of`.

DOCS='CHANGELOG.md CONTRIBUTING.md README.md conformance/README.md deploy/chart/README.md developers/ docs/ samples/README.md'

# tools_of STAGE: prints the groups of tools.sh that a stage needs. Fails for an unknown stage.
tools_of() {
  case $1 in
    format | clippy) echo lint_rust ;;
    lint_shell) echo shellcheck ;;
    lint_workflows) echo actionlint ;;
    # mypy needs the types of the MCP client.
    lint_python) echo lint_python agents ;;
    chart_readme) ;;
    chart) echo helm ;;
    bundle) echo dev_bundle ;;
    build) echo rust ;;
    embed | static) echo build ;;
    rust | slow_rust) echo rust rust_tests ;;
    cluster | slow_cluster | scenarios | overload) echo rust cluster ;;
    alerting | argo_cd | model | in_pod) echo rust cluster "$1" ;;
    conformance) echo python curl ;;
    lint_js | agents | contract) echo "$1" ;;
    script_tests) echo contract git ;;
    e2e | slow_e2e | all_e2e | every_page | shots) echo browser ;;
    dev_loop) echo browser trunk git ;;
    archive | size) echo curl nodejs ;;
    tutorial | real_node | shops | timeline) echo node contract agents browser ;;
    code_fixes) echo coding_agents "$(tools_of tutorial)" ;;
    image) echo build "$(tools_of tutorial)" ;;
    upgrade) echo previous_release "$(tools_of tutorial)" ;;
    *) return 1 ;;
  esac
}

# docs_of STAGE: prints the parts of $DOCS that the tests of a stage read.
docs_of() {
  case $1 in
    rust) echo "$DOCS" ;;
    slow_rust | shops) echo docs/how-to/verify.md ;;
    cluster) echo docs/how-to/{chatcli,code-fixes,install,notifications,operations,silences,teams,upgrade}.md ;;
    chart_readme) echo deploy/chart/README.md ;;
    alerting) echo docs/how-to/prometheus.md ;;
    tutorial | image) echo docs/tutorial/{first-fix,team}.md ;;
    upgrade) echo docs/tutorial/{first-fix,team}.md docs/how-to/upgrade.md ;;
    real_node) echo docs/tutorial/{first-fix,team}.md docs/how-to/{clusters,install,operations,sign-in,upgrade}.md conformance/README.md ;;
  esac
}

# Later stages need the output of these stages, so an earlier pass does not replace them.
is_build() { [[ $1 = bundle || $1 = build || $1 = embed ]]; }

is_rust_group() { [[ $1 = slow_rust || $(tools_of "$1") = *cluster* ]]; }

# --- Lints

format() {
  cargo fmt --all --check
  cargo fmt --manifest-path scripts/bindgen/Cargo.toml --check
}

lint_shell() { shellcheck --external-sources scripts/*.sh .ci/run; }

lint_workflows() { actionlint .github/workflows/*.yml; }

lint_python() {
  local packages sources
  packages=$(python_packages scripts/lint-requirements.txt)
  "$packages/bin/ruff" check --quiet
  "$packages/bin/ruff" format --quiet --diff
  # Ruff lists the files, so that ruff.toml holds the only list of excluded ones.
  sources=$("$packages/bin/ruff" check --quiet --show-files | sed "s|^$ROOT/||" |
    awk '/\.py$/ && !/(^|\/)(tests\/|test_[^\/]*$|conftest\.py$)/')
  [ -z "$sources" ] || PYTHONPATH=$packages:$(python_packages contract/agents-requirements.txt) \
    xargs python3 -m mypy <<<"$sources"
}

lint_js() {
  oxlint --deny-warnings
  node scripts/check-types.mjs
  npm run --silent --prefix end2end types
  node scripts/check-translations.mjs
}

chart_readme() {
  scripts/chart-readme.sh | diff deploy/chart/README.md - || die "run: scripts/chart-readme.sh >deploy/chart/README.md"
}

# The cluster tests render the chart with different values.
chart() { helm lint --strict --quiet deploy/chart; }

# The features of the server build and the browser build exclude each other.
# With a low priority, because `make test-system` runs tests with deadlines at the same time.
clippy() {
  # The build script would otherwise build the bundle once more.
  OPSDECK_EMBED_BUNDLE=false nice cargo clippy --workspace --all-targets --locked -- -D warnings
  # --all-targets leaves out a target with `test = false`.
  OPSDECK_EMBED_BUNDLE=false nice cargo clippy --workspace --test cluster --locked -- -D warnings
  nice cargo clippy --package opsdeck-app --features hydrate --target wasm32-unknown-unknown --profile wasm-dev \
    --locked -- -D warnings
}

# --- Builds

bundle() { [ "${OPSDECK_EMBED_BUNDLE:-}" = true ] || scripts/bundle.sh dev; }

# With --examples, Cargo uses the features of the tests. Others would compile most crates again.
build() { cargo build --locked --workspace --bins --examples; }

# Builds a debug binary that contains the release bundle, unless OPSDECK_BIN names a binary.
embed() {
  finish_background
  [ -z "${OPSDECK_BIN:-}" ] || return 0
  # Stays set, because Cargo compiles the server again when this variable changes.
  export OPSDECK_EMBED_BUNDLE=true
  build
  # A copy, because the next build replaces the binary.
  export OPSDECK_BIN=$TARGET/embedded/opsdeck
  mkdir -p "$TARGET/embedded"
  install "$TARGET/debug/opsdeck" "$OPSDECK_BIN"
}

# --- Tests

rust() {
  # The browser tests run at the same time. They have one worker, so a wait for a core delays them all.
  nice cargo test --workspace --locked --no-run
  INSTA_SNAPSHOT_REFERENCES_FILE=$log/snapshots cargo test --workspace --locked --no-fail-fast 2>&1 | tee "$log/rust.log"
  find "$ROOT"/{app,crates,server} -name '*.snap' ! -path '*/tests/cluster/*' | sort >"$log/stored"
  [ -s "$log/stored" ] || return 0
  sort -u "$log/snapshots" | comm -13 - "$log/stored" >"$log/unreferenced"
  [ ! -s "$log/unreferenced" ] || die "unused snapshots, delete them: $(tr '\n' ' ' <"$log/unreferenced")"
}

slow_rust() {
  scripts/ignored-tests.sh all slow ${arguments[@]+"${arguments[@]}"} 2>&1 | tee "$log/$stage.log"
}

# cluster_tests GROUP THREADS: runs a group of the binary `cluster`.
cluster_tests() {
  scripts/ignored-tests.sh cluster "$1" ${arguments[@]+"${arguments[@]}"} --test-threads "$2" 2>&1 | tee "$log/$stage.log"
}

# More threads than cores, because most of these tests wait for timers.
cluster() { cluster_tests cluster 4; }

slow_cluster() { cluster_tests slow 4; }

# Scenarios that run at the same time share their API server. With all at once, two cores are so
# busy that a diagnosis lags many seconds behind the steps of a test.
scenarios() { cluster_tests scenarios 12; }

# These tests wait for minutes, until an outage has begun and ended.
overload() { cluster_tests overload 4; }

alerting() { cluster_tests alerting 8; }

# Alone, because on a busy machine Gitea responds later than Opsdeck waits.
argo_cd() {
  finish_background
  cluster_tests argo_cd 2
}

model() { cluster_tests model 1; }

in_pod() { cluster_tests in_pod 1; }

conformance() { scripts/conformance.sh; }

agents() { scripts/agents.sh; }

contract() { scripts/contract.sh; }

script_tests() {
  PYTHONPATH=$(python_packages contract/requirements.txt) PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 \
    python3 -m pytest -p no:cacheprovider scripts/tests ${arguments[@]+"${arguments[@]}"} 2>&1 | tee "$log/$stage.log"
}

# browser_tests SCRIPT: runs a script of end2end/package.json.
browser_tests() {
  CHROMIUM=$(find_chromium) OPSDECK_BIN=${OPSDECK_BIN:-$TARGET/debug/opsdeck} \
    npm run --silent --prefix end2end "$1" -- ${arguments[@]+"${arguments[@]}"} 2>&1 | tee "$log/$stage.log"
}

e2e() { browser_tests core; }

slow_e2e() { browser_tests slow; }

# Both in one run, because ARGS can select tests in only one of them.
all_e2e() { browser_tests test; }

every_page() { browser_tests every-page; }

# Alone, because it compiles the dashboard and the server twice.
dev_loop() {
  finish_background
  CARGO_TARGET_DIR=$TARGET OPSDECK_CACHE=${TOOLS%/*} browser_tests dev-loop
}

shots() { browser_tests shots; }

archive() {
  local file
  file=$(scripts/dist.sh "$OPSDECK_BIN" "$TARGET/embedded")
  scripts/test-archive.sh "$file"
}

size() (
  # shellcheck source=scripts/server.sh
  source scripts/server.sh
  start_server preview --no-simulation
  node scripts/bundle-size.mjs "$address"
)

# node_tests ARGUMENT…: runs pytest beside a new node.
node_tests() {
  PYTHONPATH=$(python_packages contract/requirements.txt):$(python_packages contract/agents-requirements.txt) \
    CHROMIUM=$(find_chromium) OPSDECK_BIN=${OPSDECK_BIN:-$TARGET/debug/opsdeck} PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 \
    scripts/node.sh python3 -m pytest -p no:cacheprovider --verbose --exitfirst --tb=short \
    --durations=0 "$@" ${arguments[@]+"${arguments[@]}"} 2>&1 | tee "$log/$stage.log"
}

tutorial() { node_tests deploy/tests/test_tutorial.py; }

real_node() {
  node_tests deploy/tests --ignore deploy/tests/shops --ignore deploy/tests/timeline \
    --ignore deploy/tests/code_fixes --ignore deploy/tests/test_upgrade.py
}

# Builds the binary of the image, unless OPSDECK_STATIC_BIN names one. With a low priority, because
# `make test-all` runs tests with deadlines at the same time.
static() {
  [ -z "${OPSDECK_STATIC_BIN:-}" ] || return 0
  nice -n 19 make build-static
}

# Runs the tutorials with the binary of the image.
image() {
  local binary=${OPSDECK_STATIC_BIN:-$TARGET/dist/opsdeck}
  static
  ! needs_libraries "$binary" || die "$binary needs shared libraries, which the image lacks: use make build-static"
  OPSDECK_BIN=$binary node_tests deploy/tests/test_tutorial.py
}

# Builds the previous release once, unless OPSDECK_PREVIOUS_BIN names its binary.
upgrade() {
  OPSDECK_PREVIOUS_BIN=${OPSDECK_PREVIOUS_BIN:-$TOOLS/opsdeck-$PREVIOUS_RELEASE/opsdeck} \
    node_tests deploy/tests/test_upgrade.py
}

# Without capture, so that a run that passes prints the memory of the server too.
code_fixes() {
  SYSTEM_FILES=$TOOLS/shop-$SHOP_PROGRAMS CODEX_FILES=$TOOLS/codex-$CODEX CLAUDE_FILES=$TOOLS/claude-code-$CLAUDE_CODE \
    node_tests deploy/tests/code_fixes --capture no
}

# Alone, because a stage that takes the CPU makes healthy shops slow, which Opsdeck reports.
shops() {
  finish_background
  node_tests deploy/tests/shops
}

# Alone, for the same reason. Without capture, so that a run that passes prints its table too.
timeline() {
  finish_background
  node_tests deploy/tests/timeline --capture no
}
