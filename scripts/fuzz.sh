#!/usr/bin/env bash
# fuzz.sh SECONDS [TARGET…]: fuzzes the targets of crates/fuzz one after the other, by default all.
# Stops at the first finding. The corpus and the findings of each target are in target/fuzz.
# shellcheck source=scripts/env.sh
source "$(dirname "$0")/env.sh"

[[ ${1:-} =~ ^[1-9][0-9]*$ ]] || die "usage: fuzz.sh SECONDS [TARGET…]"
scripts/tools.sh fuzz
LIBFUZZER=$TOOLS/libfuzzer-$LIBFUZZER_SYS-$RUST RUSTC_WORKSPACE_WRAPPER=$ROOT/scripts/fuzz-rustc.sh \
  "${CARGO:-cargo}" build --locked --workspace --example fuzz --features opsdeck-fuzz/libfuzzer
program=$TARGET/debug/examples/fuzz

# Without a target, the program prints the names of all.
names=${*:2}
[ -n "$names" ] || names=$("$program" 2>/dev/null) || true
for name in $names; do
  say "Fuzzing $name for $1 s"
  mkdir -p "$TARGET/fuzz/$name/corpus"
  cd "$TARGET/fuzz/$name"
  # Inputs of 32 KiB are as large as a proposal, and deep enough to overflow a stack.
  OPSDECK_FUZZ_TARGET=$name "$program" -max_total_time="$1" -max_len=32768 -timeout=30 -print_final_stats=1 \
    -print_funcs=0 corpus || die "$name failed: see above, and the input in $PWD"
done
