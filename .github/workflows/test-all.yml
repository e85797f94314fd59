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
      - run: sudo modprobe --all br_netfilter overlay
      # With the home folder of the runner, root uses the same toolchain and caches.
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" make test-all
      - name: Let the runner save the caches
        if: always()
        run: sudo chown --recursive "$USER" . ~/.cache ~/.cargo ~/.rustup
