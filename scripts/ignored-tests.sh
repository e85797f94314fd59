#!/usr/bin/env bash
# ignored-tests.sh BINARY GROUP [FILTER] [FLAG…]: runs the ignored tests of one group. The BINARY
# `all` stands for those of a plain `cargo test`, which leaves out the binary `cluster`.
#
# The attribute of a test names its group: #[ignore = "soak: takes minutes"]. A test without one of
# these groups belongs to `cluster`, so that none is left out by mistake.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

groups='alerting|argo_cd|busy|in_pod|interactive|measure|model|overload|scenarios|slow|soak'
binary=$1 group=$2 filter=''
shift 2
if [ $# -gt 0 ] && [[ $1 != -* ]]; then
  filter=$1
  shift
fi
[ $# = 0 ] || [[ $1 = -* ]] || die "give one filter, not also $1"
tests=(cargo test --quiet --workspace --locked --no-fail-fast)
[ "$binary" = all ] || tests+=(--test "$binary")
tests+=(--)

ignored=$("${tests[@]}" --ignored --list "$filter" | sed -n 's/: test$//p')
[ -n "$ignored" ] || die "no ignored test of $binary contains $filter"
# The test harness prints the attribute only for a test that it does not run.
names=$(xargs "${tests[@]}" --format pretty --exact <<<"$ignored" | awk -v group="$group" -v groups="^($groups):\$" '
  $4 ~ /^ignored/ && ($5 ~ groups ? $5 : "cluster:") == group ":" { print $2 }')
if [ -z "$names" ]; then
  [ -n "$filter" ] || die "$binary has no test of the group $group"
  exit
fi
# shellcheck disable=SC2086 # One argument for each name.
"${tests[@]}" --format pretty --ignored --exact $names "$@"
