#!/usr/bin/env bash
# test.sh [--resume|--status] STAGE…: checks the prerequisites of all stages, runs the stages in
# order, and stops at the first failure. Prints the duration of each stage, its share of the run,
# and its number of tests. Stages that start a server use the binary of `build` or `embed`.
#
# +STAGE,STAGE… runs these stages in the background, beside the following ones, because many tests
# mostly wait for timers. Their output and their failure follow when the current stage has ended.
#
# --resume records each pass, and runs only the stages that have not passed on this tree.
# --status lists these stages, and fails if there are any.
# SKIP_STAGES=STAGE,STAGE… leaves stages out.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"
# shellcheck source=scripts/stages.sh
source scripts/stages.sh

export INSTA_UPDATE=no PYTHONDONTWRITEBYTECODE=1
unset INSTA_FORCE_PASS
# Read once, because the stage `embed` sets the variable.
chosen_binary=${OPSDECK_BIN:-}
log=$ROOT/target/test lock=$ROOT/target/test.pid
read -r -a arguments <<<"${ARGS:-}"

# --- Choosing the stages

names_in() { tr '+,\t' '   ' <<<"$*"; }

# contains LIST NAME
contains() { [[ " $1 " = *" $2 "* ]]; }

# Divides the stages into $planned, $skipped and $passed_before.
plan() {
  local name builds=''
  planned='' skipped='' passed_before=''
  for name in $(names_in "$@" "${SKIP_STAGES:-}"); do
    tools_of "$name" >/dev/null || die "unknown stage $name: see scripts/stages.sh"
  done
  for name in $(names_in "$@"); do
    if [ -n "$mode" ] && has_passed "$name" "$start_tree"; then
      passed_before+=" $name"
    elif contains "$(names_in "${SKIP_STAGES:-}")" "$name"; then
      ! is_build "$name" || die "$name cannot be skipped: later stages would test an outdated build"
      [ "${CI:-}" != true ] || die "$name cannot be skipped with CI=true"
      skipped+=" $name"
    elif [ -n "$mode" ] && is_build "$name"; then
      builds+=" $name"
    else
      planned+="$builds $name"
      builds=''
    fi
  done
}

check_prerequisites() {
  local name groups=checkout optional=''
  for name in $planned; do
    groups+=" $(tools_of "$name")"
    is_build "$name" || optional+=" $name"
  done
  # Disk space is in no stage's groups, because each stage checks its groups again when it starts.
  # By then, the run has used some of the space.
  if contains "$groups" rust_tests || contains "$groups" cluster; then
    groups+=" test_disk"
  elif contains "$groups" rust || contains "$groups" build; then
    groups+=" run_disk"
  fi
  # shellcheck disable=SC2086 # One argument for each group.
  scripts/prerequisites.sh $groups && return
  echo "No stage has run. To leave some out, name them: SKIP_STAGES=NAME,NAME" >&2
  echo "The stages are:$optional" >&2
  exit $UNAVAILABLE
}

# Prints the stages that have not passed: in this run, or with --resume on the present tree.
open_stages() {
  local name tree
  [ -z "$mode" ] || tree=$(list_tree)
  for name in $passed_before $planned; do
    if [ -z "$mode" ]; then
      grep -q "^$name " "$log/report" || printf ' %s' "$name"
    else
      is_build "$name" || has_passed "$name" "$tree" || printf ' %s' "$name"
    fi
  done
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

# Stops the stages that still run, and prints the output of a failure in the background.
stop_stages() {
  if [ -n "$background" ] && ! kill -0 "$background" 2>/dev/null && ! wait "$background"; then
    cat "$log/background.out"
    say "$(cat "$log/background.stage") FAILED in the background"
  fi
  [ -z "$background" ] || kill -- "-$background" 2>/dev/null || true
  # SIGTERM reaches only this script.
  pkill -P $$ 2>/dev/null || true
}

summary() {
  local status=$? totals open
  stop_stages
  open=$(open_stages)
  echo
  print_stages
  # After a signal, the status is that of the last finished command.
  if [ $status = 130 ] || [[ $status = 0 && -z $finished ]]; then
    say INTERRUPTED
    status=130
  elif [ $status != 0 ]; then
    stage=$(cat "$log/$lane.stage")
    say "$stage FAILED"
    # Repeats the first error, so that the end of the output explains the failure.
    grep . "$log/$stage.log" 2>/dev/null | grep -E -m 1 -A 14 '^---- .* ----$|^  1\) ' || true
  elif [ -n "$open" ]; then
    [ -z "$mode" ] || say "Files have changed during the run."
    status=1
  elif grep -q ' 0 tests' "$log/report" && [ "$(count passed "$log"/*.log)" = 0 ]; then
    say "ARGS has selected no test."
    status=1
  fi
  [ -z "$passed_before" ] || say "Passed earlier:$passed_before"
  totals="$(count passed "$log"/*.log) passed, $(count failed "$log"/*.log) failed"
  [ -z "${ARGS:-}" ] || totals+=", with ARGS='$ARGS'"
  [ -z "$chosen_binary" ] || totals+=", with OPSDECK_BIN=$chosen_binary"
  [ -z "$skipped" ] || totals+=", SKIPPED:$skipped"
  [ -z "$open" ] || totals+=", STILL OPEN:$open"
  printf '== %-14s %4d s\n%s\n' total $SECONDS "$totals"
  rm -f "$lock"
  exit $status
}

# --- Running the stages

# Two runs in one checkout would share their logs, the bundle and the binary.
take_lock() {
  kill -0 "$(cat "$lock" 2>/dev/null)" 2>/dev/null || rm -f "$lock"
  (set -o noclobber && echo $$ >"$lock") 2>/dev/null ||
    die "process $(cat "$lock") is running tests in this checkout: wait for it. If it is not, delete $lock"
}

install_tools() {
  local command=(scripts/tools.sh)
  # The lock keeps a stage in the background from using apt or npm at the same time.
  ! has flock || command=(flock --close "$log/tools.lock" "${command[@]}")
  [ $# = 0 ] || "${command[@]}" "$@"
}

run_stage() {
  local start=$SECONDS result=''
  stage=$1
  echo "$stage" >"$log/$lane.stage"
  say "$stage"
  # shellcheck disable=SC2046 # One argument for each group.
  install_tools $(tools_of "$stage")
  "$stage"
  [ ! -f "$log/$stage.log" ] || result="$(count passed "$log/$stage.log") tests"
  if [ "$result" = "0 tests" ]; then
    # A filter of Rust tests can match in only one of several groups.
    { [ -n "${ARGS:-}" ] && is_rust_group "$stage"; } || die "$stage has run no test"
  fi
  [ -z "$mode" ] || record_pass "$stage"
  [ "$lane" = foreground ] || result+=" (in the background)"
  echo "$stage $((SECONDS - start)) $result" >>"$log/report"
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

mode=''
if [[ ${1:-} = --resume || ${1:-} = --status ]]; then
  mode=$1
  shift
  # shellcheck source=scripts/passed.sh
  source scripts/passed.sh
fi
[[ ${1:-} = [+a-z]* ]] || die "usage: test.sh [--resume|--status] STAGE…"
plan "$@"
if [ -n "$mode" ]; then
  open=$(open_stages)$skipped
  say "Passed on this tree:${passed_before:- none}"
  say "Still open:${open:- none}"
  [ -n "$open" ] || exit 0
  [ "$mode" != --status ] || exit 1
fi
check_prerequisites

lane=foreground background='' finished=''
mkdir -p "$log"
take_lock
rm -f "$log"/*
touch "$log/report"
trap summary EXIT
trap 'exit 130' HUP INT
for argument in "$@"; do
  names=()
  for name in $(names_in "$argument"); do
    ! contains "$planned" "$name" || names+=("$name")
  done
  [ ${#names[@]} -gt 0 ] || continue
  if [[ $argument = +* ]]; then
    finish_background
    start_in_background "${names[@]}"
  else
    for name in "${names[@]}"; do run_stage "$name"; done
    [ -z "$background" ] || kill -0 "$background" 2>/dev/null || finish_background
  fi
done
finish_background
finished=true
