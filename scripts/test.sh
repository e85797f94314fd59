#!/usr/bin/env bash
# test.sh STAGE…: runs the stages in order and stops at the first failure. Prints durations and test
# counts.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

export INSTA_UPDATE=no
log=$ROOT/target/test
mkdir -p "$log"
rm -f "$log"/*

format() {
  cargo fmt --all --check
  shellcheck --external-sources scripts/*.sh .ci/run
  if command -v actionlint >/dev/null; then actionlint .github/workflows/*.yml; fi
  npm run --silent --prefix end2end types
  node scripts/check-translations.mjs
}

# The Rust tests render the chart with different values.
chart() {
  scripts/chart-readme.sh | diff deploy/chart/README.md - || die "run: scripts/chart-readme.sh >deploy/chart/README.md"
  if command -v helm >/dev/null; then helm lint --strict --quiet deploy/chart; fi
}

bundle() {
  scripts/bundle.sh
  node scripts/bundle-size.mjs
}

# Two commands, because the features of the server build and the browser build exclude each other.
lint() {
  cargo clippy --workspace --all-targets --locked -- -D warnings
  cargo clippy --package opsdeck-app --features hydrate --target wasm32-unknown-unknown --locked -- -D warnings
}

rust() {
  INSTA_SNAPSHOT_REFERENCES_FILE=$log/snapshots cargo test --workspace --locked --no-fail-fast 2>&1 | tee "$log/rust"
  find "$ROOT/api" "$ROOT/app" "$ROOT/server" -name '*.snap' | sort >"$log/stored"
  [ -s "$log/stored" ] || return 0
  sort -u "$log/snapshots" | comm -13 - "$log/stored" >"$log/unreferenced"
  [ ! -s "$log/unreferenced" ] || die "unused snapshots, delete them: $(tr '\n' ' ' <"$log/unreferenced")"
}

# Uses the binary of the Rust tests: other features would compile most crates again.
server() {
  cargo test --workspace --locked --no-run
  export OPSDECK_BIN=$TARGET/debug/opsdeck
}

conformance() {
  server
  scripts/conformance.sh
}

contract() {
  server
  scripts/contract.sh
}

e2e() {
  server
  # shellcheck disable=SC2086 # several arguments
  npm run --silent --prefix end2end test -- ${ARGS:-} 2>&1 | tee "$log/e2e"
}

real_node() {
  local reason
  if ! reason=$(scripts/node.sh --check 2>&1); then
    durations+=("== SKIPPED the tests on a real node: ${reason#opsdeck: }")
    return
  fi
  [ -n "${OPSDECK_BIN:-}" ] || server
  PYTHONPATH=$TOOLS/contract-$CONTRACT PYTHONDONTWRITEBYTECODE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 \
    scripts/node.sh python3 -m pytest -p no:cacheprovider --verbose --exitfirst --tb=short \
    --durations=0 deploy/tests 2>&1 | tee "$log/node"
}

shots() {
  server
  npm run --silent --prefix end2end shots
}

# count passed|failed: sums up the totals that cargo, pytest and Playwright print.
count() {
  cat "$log/rust" "$log/e2e" "$log/node" 2>/dev/null | awk -v word="$1" '
    /^test result:|^=+ [0-9]/ { for (i = 2; i <= NF; i++) if ($i ~ "^" word) sum += $(i - 1) }
    $1 ~ /^[0-9]+$/ && $2 == word && NF <= 3 { sum += $1 }
    END { print sum + 0 }'
}

summary() {
  local status=$?
  printf '%s\n' "${durations[@]}"
  if [ $status != 0 ]; then
    say "$stage FAILED after $((SECONDS - start)) s"
    # Repeats the first error, so that the end of the output explains the failure.
    cat "$log/rust" "$log/e2e" 2>/dev/null | grep . | grep -E -m 1 -A 14 '^---- .* ----$|^  1\) ' || true
  fi
  echo "$(count passed) passed, $(count failed) failed"
  exit $status
}

stage=tools start=$SECONDS durations=()
trap summary EXIT
for stage in tools "$@"; do
  start=$SECONDS
  say "$stage"
  if [ "$stage" = tools ]; then scripts/tools.sh test; else "$stage"; fi
  durations+=("$(printf '== %-12s %4d s' "$stage" $((SECONDS - start)))")
done
