name: setup
description: Installs Rust and Node.js, and restores the tools and compiled dependencies of the job.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
      with:
        node-version: 24
    - name: Use the conda and the browser of the runner
      shell: bash
      run: |
        echo "$CONDA/condabin" >>"$GITHUB_PATH"
        echo CHROMIUM=/usr/bin/google-chrome >>"$GITHUB_ENV"
    # The key of the build cache contains the version of the compiler.
    - run: scripts/tools.sh rust
      shell: bash
    - uses: Swatinem/rust-cache@c19371144df3bb44fab255c43d04cbc2ab54d1c4 # v2.9.1
      with:
        save-if: ${{ github.ref == 'refs/heads/main' }}
    - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ~/.cache/opsdeck/tools
        key: tools-${{ github.job }}-${{ hashFiles('Cargo.lock', 'scripts/env.sh', '*/*requirements.txt') }}
        restore-keys: tools-${{ github.job }}-
