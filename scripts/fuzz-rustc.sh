#!/usr/bin/env bash
# fuzz-rustc.sh RUSTC ARGUMENT…: compiles a crate of the workspace with the coverage counters of
# libFuzzer. Dependencies get none, so Cargo reuses those of the tests.
exec "$@" -C passes=sancov-module -C llvm-args=-sanitizer-coverage-level=3 \
  -C llvm-args=-sanitizer-coverage-inline-8bit-counters -C llvm-args=-sanitizer-coverage-pc-table \
  -L "dependency=$LIBFUZZER" --extern "libfuzzer_sys=$LIBFUZZER/liblibfuzzer_sys.rlib"
