# Runs all stages: every night, on request, and before a release.
name: test-all
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions: {}
jobs:
  test-all:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
          # The upgrade test builds the previous release.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      # "Re-run failed jobs" continues with the open stages. Each new run starts with none passed.
      - uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: .passed-stages
          key: passed-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: passed-${{ github.run_id }}-
      - run: sudo modprobe --all br_netfilter overlay
      # With the home folder of the runner, root uses the same toolchain and caches.
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make test-all
        # Less than the limit of the job, so that the passed stages are saved.
        timeout-minutes: 285
      - name: Let the runner save the caches
        if: always()
        run: sudo chown --recursive "$USER" . ~/.cache ~/.cargo ~/.rustup
      - uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        if: failure() || cancelled()
        with:
          path: .passed-stages
          key: passed-${{ github.run_id }}-${{ github.run_attempt }}
  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make test-seeds
