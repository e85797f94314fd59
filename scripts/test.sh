#!/usr/bin/env bash
# test.sh STAGE…: runs the stages in order and stops at the first failure. Prints the duration of
# each stage, its share of the run, and its number of tests. Stages that start a server use the
# binary of `build` or `embed`.
#
# +STAGE,STAGE… runs these stages in the background, beside the following ones, because many tests
# mostly wait for timers. Their output and their failure follow when the current stage has ended.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

export INSTA_UPDATE=no PYTHONDONTWRITEBYTECODE=1
log=$ROOT/target/test
mkdir -p "$log"
rm -f "$log"/*
read -r -a arguments <<<"${ARGS:-}"

# skip REASON: reports the current stage as skipped. CI must run every stage.
skip() {
  [ "${CI:-}" != true ] || die "$stage cannot be skipped with CI=true: $1"
  skipped=$1
  say "SKIPPED: $1"
}

# can COMMAND…: runs a command that installs or checks prerequisites. Skips the stage and fails if
# one is unavailable. Other errors, such as a failed download, end the run.
can() {
  local error status=0
  { error=$("$@" 2>&1 >&3) || status=$?; } 3>&1
  if [ $status = $UNAVAILABLE ]; then
    skip "${error##*opsdeck: }"
    return 1
  fi
  [ $status = 0 ] || die "$* failed: $error"
}

# The lock keeps a stage in the background from using apt at the same time.
need() {
  if command -v flock >/dev/null; then
    can flock --close "$log/tools.lock" scripts/tools.sh "$1"
  else
    can scripts/tools.sh "$1"
  fi
}

# --- Lints

format() {
  need lint_rust || return 0
  cargo fmt --all --check
  cargo fmt --manifest-path scripts/bindgen/Cargo.toml --check
}

lint_shell() {
  need shellcheck || return 0
  shellcheck --external-sources scripts/*.sh .ci/run
}

lint_workflows() {
  need actionlint || return 0
  actionlint .github/workflows/*.yml
}

lint_python() {
  # mypy needs the types of the MCP client.
  { need lint_python && need agents; } || return 0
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
  need lint_js || return 0
  oxlint --deny-warnings
  node scripts/check-types.mjs
  npm run --silent --prefix end2end types
  node scripts/check-translations.mjs
}

# The cluster tests render the chart with different values.
chart() {
  scripts/chart-readme.sh | diff deploy/chart/README.md - || die "run: scripts/chart-readme.sh >deploy/chart/README.md"
  need helm || return 0
  helm lint --strict --quiet deploy/chart
}

# The features of the server build and the browser build exclude each other.
# With a low priority, because `make test-system` runs tests with deadlines at the same time.
clippy() {
  need lint_rust || return 0
  # The build script would otherwise build the bundle once more.
  OPSDECK_EMBED_BUNDLE=false nice cargo clippy --workspace --all-targets --locked -- -D warnings
  # --all-targets leaves out a target with `test = false`.
  OPSDECK_EMBED_BUNDLE=false nice cargo clippy --workspace --test cluster --locked -- -D warnings
  nice cargo clippy --package opsdeck-app --features hydrate --target wasm32-unknown-unknown --profile wasm-dev \
    --locked -- -D warnings
}

# --- Builds

bundle() {
  need dev_bundle || return 0
  [ "${OPSDECK_EMBED_BUNDLE:-}" = true ] || scripts/bundle.sh dev
}

# With --examples, Cargo uses the features of the tests. Others would compile most crates again.
build() {
  scripts/tools.sh rust
  cargo build --locked --workspace --bins --examples
}

# Builds a debug binary that contains the release bundle, unless OPSDECK_BIN names a binary.
embed() {
  [ -z "${OPSDECK_BIN:-}" ] || return 0
  scripts/tools.sh build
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
  scripts/tools.sh rust
  # The browser tests run at the same time. They have one worker, so a wait for a core delays them all.
  nice cargo test --workspace --locked --no-run
  INSTA_SNAPSHOT_REFERENCES_FILE=$log/snapshots cargo test --workspace --locked --no-fail-fast 2>&1 | tee "$log/rust.log"
  find "$ROOT"/{app,crates,server} -name '*.snap' ! -path '*/tests/cluster/*' | sort >"$log/stored"
  [ -s "$log/stored" ] || return 0
  sort -u "$log/snapshots" | comm -13 - "$log/stored" >"$log/unreferenced"
  [ ! -s "$log/unreferenced" ] || die "unused snapshots, delete them: $(tr '\n' ' ' <"$log/unreferenced")"
}

slow_rust() {
  scripts/tools.sh rust
  scripts/ignored-tests.sh all slow ${arguments[@]+"${arguments[@]}"} 2>&1 | tee "$log/$stage.log"
}

# cluster_tests GROUP THREADS: runs a group of the binary `cluster`, or counts it if the stage is skipped.
cluster_tests() {
  local command=(scripts/ignored-tests.sh cluster "$1" ${arguments[@]+"${arguments[@]}"}) number
  if [ -z "$skipped" ] && need cluster; then
    "${command[@]}" --test-threads "$2" 2>&1 | tee "$log/$stage.log"
  else
    number=$("${command[@]}" --list | awk '/: test$/ { sum++ } END { print sum + 0 }')
    skipped="$number tests: $skipped"
  fi
}

# More threads than cores, because most of these tests wait for timers.
cluster() { cluster_tests cluster 4; }

slow_cluster() { cluster_tests slow 4; }

# Scenarios that run at the same time share their API server. With all at once, two cores are so
# busy that a diagnosis lags many seconds behind the steps of a test.
scenarios() { cluster_tests scenarios 12; }

# These tests wait for minutes, until an outage has begun and ended.
overload() { cluster_tests overload 4; }

alerting() {
  need alerting || true
  cluster_tests alerting 8
}

# Alone, because on a busy machine Gitea responds later than Opsdeck waits.
argo_cd() {
  finish_background
  need argo_cd || true
  cluster_tests argo_cd 2
}

model() {
  need model || true
  cluster_tests model 1
}

in_pod() {
  unshare --mount true 2>/dev/null || skip "a simulated pod needs root, for unshare --mount"
  cluster_tests in_pod 1
}

conformance() {
  need python || return 0
  scripts/conformance.sh
}

agents() {
  need agents || return 0
  scripts/agents.sh
}

contract() {
  need contract || return 0
  scripts/contract.sh
}

# browser_tests PROJECT: runs a project of end2end/playwright.config.ts.
browser_tests() {
  need browser || return 0
  CHROMIUM=$(find_chromium) OPSDECK_BIN=${OPSDECK_BIN:-$TARGET/debug/opsdeck} \
    npm run --silent --prefix end2end "$1" -- ${arguments[@]+"${arguments[@]}"} 2>&1 | tee "$log/$stage.log"
}

e2e() { browser_tests test; }

slow_e2e() { browser_tests slow; }

every_page() { browser_tests every-page; }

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
  { can scripts/node.sh --check && need node && need contract && need agents && need browser; } || return 0
  PYTHONPATH=$(python_packages contract/requirements.txt):$(python_packages contract/agents-requirements.txt) \
    CHROMIUM=$(find_chromium) OPSDECK_BIN=${OPSDECK_BIN:-$TARGET/debug/opsdeck} PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 \
    scripts/node.sh python3 -m pytest -p no:cacheprovider --verbose --exitfirst --tb=short \
    --durations=0 "$@" ${arguments[@]+"${arguments[@]}"} 2>&1 | tee "$log/$stage.log"
}

tutorial() { node_tests deploy/tests/test_tutorial.py; }

real_node() { node_tests deploy/tests --ignore deploy/tests/shops --ignore deploy/tests/test_upgrade.py; }

# Builds the binary of the image, unless OPSDECK_STATIC_BIN names one. With a low priority, because
# `make test-all` runs tests with deadlines at the same time.
static() {
  [ -z "${OPSDECK_STATIC_BIN:-}" ] || return 0
  scripts/tools.sh build
  nice -n 19 make build-static
}

# Runs the tutorials with the binary of the image.
image() {
  local binary=${OPSDECK_STATIC_BIN:-$TARGET/dist/opsdeck}
  can scripts/node.sh --check || return 0
  static
  ! needs_libraries "$binary" || die "$binary needs shared libraries, which the image lacks: use make build-static"
  OPSDECK_BIN=$binary node_tests deploy/tests/test_tutorial.py
}

# Builds the previous release once, unless OPSDECK_PREVIOUS_BIN names its binary.
upgrade() {
  can scripts/node.sh --check || return 0
  [ -n "${OPSDECK_PREVIOUS_BIN:-}" ] || need previous_release || return 0
  OPSDECK_PREVIOUS_BIN=${OPSDECK_PREVIOUS_BIN:-$TOOLS/opsdeck-$PREVIOUS_RELEASE/opsdeck} \
    node_tests deploy/tests/test_upgrade.py
}

# Alone, because a stage that takes the CPU makes healthy shops slow, which Opsdeck reports.
shops() {
  finish_background
  node_tests deploy/tests/shops
}

# --- Summary

# count passed|failed FILE…: sums up the totals that cargo, pytest and Playwright print.
count() {
  { cat "${@:2}" 2>/dev/null || true; } | awk -v word="$1" '
    /^test result:|^=+ [0-9]/ { for (i = 2; i <= NF; i++) if ($i ~ "^" word) sum += $(i - 1) }
    $1 ~ /^[0-9]+$/ && $2 == word && NF <= 4 { sum += $1 }
    END { print sum + 0 }'
}

# Stages in the background overlap with others, so the shares can add up to more than 100 %.
print_stages() {
  local name seconds result total=$((SECONDS > 0 ? SECONDS : 1))
  while read -r name seconds result; do
    printf '== %-14s %4d s %3d %%%s\n' "$name" "$seconds" $((100 * seconds / total)) "${result:+  $result}"
  done <"$log/report"
}

summary() {
  local status=$? totals skipped_stages
  [ -z "$background" ] || kill -- "-$background" 2>/dev/null || true
  echo
  print_stages
  if [ $status != 0 ]; then
    stage=$(cat "$log/$lane.stage")
    say "$stage FAILED"
    # Repeats the first error, so that the end of the output explains the failure.
    grep . "$log/$stage.log" 2>/dev/null | grep -E -m 1 -A 14 '^---- .* ----$|^  1\) ' || true
  fi
  totals="$(count passed "$log"/*.log) passed, $(count failed "$log"/*.log) failed"
  skipped_stages=$(awk '$3 == "SKIPPED" { printf " %s", $1 }' "$log/report")
  [ "$skipped_stages" = "" ] || totals+=", SKIPPED:$skipped_stages"
  printf '== %-14s %4d s\n%s\n' total $SECONDS "$totals"
  exit $status
}

# --- Running the stages

run_stage() {
  local start=$SECONDS result=''
  stage=$1 skipped=''
  echo "$stage" >"$log/$lane.stage"
  say "$stage"
  "$stage"
  if [ -n "$skipped" ]; then
    result="SKIPPED $skipped"
  elif [ -f "$log/$stage.log" ]; then
    result="$(count passed "$log/$stage.log") tests"
  fi
  [ "$lane" = foreground ] || result+=" (in the background)"
  echo "$stage $((SECONDS - start)) ${result//$'\n'/ }" >>"$log/report"
}

start_in_background() {
  # Job control gives the stages a process group, by which `summary` can stop them with their servers.
  set -m
  (
    lane=background
    for name in "$@"; do run_stage "$name"; done
  ) >"$log/background.out" 2>&1 </dev/null &
  background=$!
  set +m
}

finish_background() {
  [ -n "$background" ] || return 0
  local status=0
  say "Waiting for the stages in the background"
  wait "$background" || status=$?
  background=''
  cat "$log/background.out"
  [ $status = 0 ] || { lane=background && exit $status; }
}

[ $# -gt 0 ] || die "usage: test.sh STAGE…"
for name in $(tr '+,' '  ' <<<"$*"); do
  declare -F "$name" >/dev/null || die "unknown stage $name: see scripts/test.sh"
done

lane=foreground background=''
touch "$log/report"
trap summary EXIT
for argument in "$@"; do
  if [[ $argument = +* ]]; then
    finish_background
    IFS=, read -r -a names <<<"${argument#+}"
    start_in_background "${names[@]}"
  else
    run_stage "$argument"
    [ -z "$background" ] || kill -0 "$background" 2>/dev/null || finish_background
  fi
done
finish_background
